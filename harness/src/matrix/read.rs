//! Reads `matrix.hcl`. Every name in it is checked, and all problems are reported at once, each with
//! its position.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use hcl_edit::Span as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::{Attribute, Block, Body, Structure};
use rehearse_cluster::engine::release;
use rehearse_nomad::accept::Acceptance;
use rehearse_nomad::escape;
use rehearse_nomad::spec::Arch;
use semver::Version;

use super::{CellTrigger, Group, MatrixCell, expand};

/// The keys of a block. Outside of the blocks, they are defaults.
const KEYS: [&str; 8] = [
    "when",
    "engine",
    "versions",
    "archs",
    "emulated",
    "scenarios",
    "options",
    "accept",
];

fn keys() -> String {
    KEYS.map(|key| format!("`{key}`")).join(", ")
}

/// A problem in the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Line, from 1.
    pub line: usize,
    /// Column, from 1, in characters.
    pub column: usize,
    /// What is wrong, and what was expected.
    pub message: String,
}

/// The file is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", lines(file, problems))]
pub struct MatrixError {
    /// The file's name.
    pub file: String,
    /// All problems, in the file's order.
    pub problems: Vec<Problem>,
}

fn lines(file: &str, problems: &[Problem]) -> String {
    let mut lines = Vec::new();
    for problem in problems {
        lines.push(format!(
            "{file}:{}:{}: {}",
            problem.line, problem.column, problem.message
        ));
    }
    escape::joined(&lines)
}

/// Reads and expands a matrix. `scenarios` are the names of all existing scenarios. `selects_scenarios` tells
/// whether a word is a group, a pattern or a path of scenarios.
///
/// Fails with [`MatrixError`], with every problem.
pub fn read(
    file: &str,
    text: &str,
    scenarios: &[String],
    selects_scenarios: fn(&str) -> bool,
) -> Result<Vec<MatrixCell>, MatrixError> {
    let text = rehearse_hcl::without_mark(text);
    let body = rehearse_hcl::text::parse_body(text).map_err(|error| MatrixError {
        file: file.to_owned(),
        problems: vec![Problem {
            line: error.line,
            column: error.column,
            message: error.message,
        }],
    })?;
    let mut reader = Reader {
        text,
        defaults: &body,
        scenarios,
        selects_scenarios,
        problems: Vec::new(),
    };
    let groups = reader.file(&body);
    let runners = reader.runners(&body);
    let cells: Vec<_> = groups
        .iter()
        .flat_map(|group| expand(group, runners.as_ref()))
        .collect();
    reader.check_cells(&cells);
    if reader.problems.is_empty() {
        Ok(cells)
    } else {
        let mut problems = reader.problems;
        problems.sort_by_key(|problem| (problem.line, problem.column));
        // A default is checked for each block.
        problems.dedup();
        Err(MatrixError {
            file: file.to_owned(),
            problems,
        })
    }
}

struct Reader<'a> {
    text: &'a str,
    defaults: &'a Body,
    scenarios: &'a [String],
    selects_scenarios: fn(&str) -> bool,
    problems: Vec<Problem>,
}

impl<'a> Reader<'a> {
    fn attribute(&self, block: &'a Block, key: &str) -> Option<&'a Attribute> {
        block
            .body
            .get_attribute(key)
            .or(self.defaults.get_attribute(key))
    }

    fn problem(&mut self, span: Option<Range<usize>>, message: impl fmt::Display) {
        let placed = rehearse_scenario::scenario::ScenarioProblem::at(
            "",
            self.text,
            span,
            message.to_string(),
        );
        self.problems.push(Problem {
            line: placed.line,
            column: placed.column,
            message: placed.message,
        });
    }

    fn file(&mut self, body: &'a Body) -> Vec<Group> {
        let mut groups = Vec::new();
        for structure in body {
            match structure {
                Structure::Block(block) if block.ident.as_str() == "cells" => {
                    groups.extend(self.group(block));
                }
                Structure::Attribute(attribute) if attribute.key.as_str() == "runners" || KEYS.contains(&attribute.key.as_str()) => {}
                other => self.problem(
                    other.span(),
                    format!("unknown entry (expected `cells \"NAME\" {{ ... }}`, `runners = {{ ... }}`, or one of {})", keys()),
                ),
            }
        }
        if groups.is_empty() && self.problems.is_empty() {
            self.problem(None, "no `cells \"NAME\" { ... }`: nothing would run");
        }
        groups
    }

    fn runners(&mut self, body: &Body) -> Option<BTreeMap<Arch, String>> {
        let mut runners = BTreeMap::new();
        let attribute = body.get_attribute("runners")?;
        let Some(object) = attribute.value.as_object() else {
            self.problem(attribute.value.span(), "expected `{ ARCH = \"LABEL\" }`");
            return Some(runners);
        };
        for (key, value) in object {
            let word = match key {
                ObjectKey::Ident(word) => word.as_str(),
                ObjectKey::Expression(word) => word.as_str().unwrap_or_default(),
            };
            match (word.parse::<Arch>(), value.expr().as_str()) {
                (Ok(arch), Some(label)) => drop(runners.insert(arch, label.to_owned())),
                (Err(error), _) => self.problem(key.span(), error),
                (Ok(_), None) => self.problem(value.expr().span(), "expected a label in quotes"),
            }
        }
        Some(runners)
    }

    fn group(&mut self, block: &'a Block) -> Option<Group> {
        let Some(name) = block.labels.first().filter(|_| block.labels.len() == 1) else {
            self.problem(block.span(), "expected one name: `cells \"NAME\" { ... }`");
            return None;
        };
        let name = name.as_str().to_owned();
        for structure in &block.body {
            let known = structure
                .as_attribute()
                .is_some_and(|attribute| KEYS.contains(&attribute.key.as_str()));
            if !known {
                self.problem(
                    structure.span(),
                    format!("unknown entry (expected {})", keys()),
                );
            }
        }
        let problems = self.problems.len();
        let mut when = self.words(block, "when", false, |word| {
            let found = CellTrigger::ALL.iter().find(|(name, _)| *name == word);
            found
                .map(|(_, occasion)| *occasion)
                .ok_or_else(|| format!("unknown trigger `{word}` (expected `change` or `nightly`)"))
        });
        if when.is_empty() {
            when = CellTrigger::ALL.map(|(_, occasion)| occasion).to_vec();
        }
        let read_arch = |word: &str| word.parse::<Arch>().map_err(|e| e.to_string());
        let archs = match self.attribute(block, "archs") {
            Some(_) => self.words(block, "archs", false, read_arch),
            None => vec![Arch::Amd64],
        };
        let emulated = self.words(block, "emulated", false, read_arch);
        if let Some(arch) = emulated.iter().find(|arch| !archs.contains(arch))
            && let Some(own) = block.body.get_attribute("emulated")
        {
            self.problem(
                own.value.span(),
                format!("`{arch}` is in `emulated`, but not in `archs`"),
            );
        }
        let engine = self.engine(block);
        let versions = self.versions(block, &engine, &archs);
        let scenarios = self.scenarios(block);
        let mut options = self.words(block, "options", false, |word| {
            super::run::check_written_option(word).map(|()| word.to_owned())
        });
        options.extend(self.words(block, "accept", false, |word| {
            word.parse()
                .map(|entry: Acceptance| format!("--accept={entry}"))
        }));
        let has_names = self.attribute(block, "scenarios").is_some();
        (self.problems.len() == problems).then_some(Group {
            name,
            when,
            engine,
            versions,
            archs,
            emulated,
            options,
            has_names,
            scenarios,
        })
    }

    fn scenarios(&mut self, block: &'a Block) -> Vec<String> {
        let (all, selects_scenarios) = (self.scenarios, self.selects_scenarios);
        let named = self.words(block, "scenarios", false, |word| {
            if all.iter().any(|name| name == word) || selects_scenarios(word) {
                return Ok(word.to_owned());
            }
            let hint = rehearse_nomad::spelling::suggest(word, all.iter().map(String::as_str));
            Err(format!("unknown scenario `{word}`{hint}"))
        });
        if named.is_empty() {
            self.scenarios.to_vec()
        } else {
            named
        }
    }

    /// Reads a list of words and converts each with `find`.
    fn words<T>(
        &mut self,
        block: &'a Block,
        key: &str,
        required: bool,
        find: impl Fn(&str) -> Result<T, String>,
    ) -> Vec<T> {
        let Some(attribute) = self.attribute(block, key) else {
            if required {
                self.problem(block.span(), format!("`{key}` is missing"));
            }
            return Vec::new();
        };
        let items: Option<Vec<(&Expression, &str)>> = attribute.value.as_array().and_then(|list| {
            list.iter()
                .map(|item| Some((item, item.as_str()?)))
                .collect()
        });
        let Some(items) = items.filter(|items| !items.is_empty()) else {
            self.problem(attribute.value.span(), "expected a list: [\"...\"]");
            return Vec::new();
        };
        let mut found = Vec::new();
        for (item, word) in items {
            match find(word) {
                Ok(value) => found.push(value),
                Err(message) => self.problem(item.span(), message),
            }
        }
        found
    }

    fn engine(&mut self, block: &'a Block) -> String {
        match self.attribute(block, "engine") {
            None => return "release".to_owned(),
            Some(attribute) => match attribute.value.as_str() {
                Some(word @ ("simulator" | "release" | "binary")) => return word.to_owned(),
                _ => self.problem(
                    attribute.value.span(),
                    "unknown engine (expected `release`, `binary` or `simulator`)",
                ),
            },
        }
        String::new()
    }

    fn versions(&mut self, block: &'a Block, engine: &str, archs: &[Arch]) -> Vec<Version> {
        if engine == "simulator" {
            if let Some(own) = block.body.get_attribute("versions") {
                self.problem(own.span(), "`versions` is not for the engine `simulator`");
            }
            return Vec::new();
        }
        self.words(block, "versions", true, |word| {
            let version: Version = word
                .parse()
                .map_err(|_| format!("invalid version `{word}` (expected e.g. `1.8.4`)"))?;
            if engine == "binary" {
                return Ok(version);
            }
            for &arch in archs {
                release::available(&version, arch).map_err(|error| error.to_string())?;
            }
            if !release::is_known(&version) {
                let nearest = release::nearest(&version);
                return Err(format!(
                    "unknown Nomad release line `{version}`; the nearest known version is {nearest}"
                ));
            }
            Ok(version)
        })
    }

    fn check_cells(&mut self, cells: &[MatrixCell]) {
        for (at, cell) in cells.iter().enumerate() {
            let name = &cell.name;
            if cells[..at].iter().any(|other| other.name == *name) {
                let message =
                    format!("two cells are called `{name}`: give the groups different names");
                self.problem(None, message);
            }
        }
        for cell in cells.iter().filter(|cell| cell.runner.is_empty()) {
            let name = &cell.name;
            let message =
                format!("cell `{name}` has no runner: its architecture is missing in `runners`");
            self.problem(None, message);
        }
    }
}
