//! Parses a script: the file, the `scenario` block and its steps.

mod settings;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hcl_edit::Span as _;
use hcl_edit::structure::{Attribute, Block, Body, Structure};
use rehearse_hcl::text;
use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_nomad::spelling::suggest;
use rehearse_nomad::target::Capability;
use rehearse_nomad::time_scale::TimeScale;
use semver::VersionReq;

use super::Scenario;
use super::problem::{ScenarioProblem, ScriptError};
use super::reader::Reader;

/// The arguments of a scenario.
const SCENARIO_KEYS: [&str; 2] = ["description", "tolerates"];
/// The blocks of a scenario that are not steps.
pub(crate) const OTHER_BLOCKS: [&str; 2] = ["needs", "incident"];
/// The arguments of `needs`.
const NEEDS_KEYS: [&str; 6] = [
    "servers",
    "clients",
    "regions",
    "capabilities",
    "nomad",
    "max_time_scale",
];

/// Parses a script. `file` is its name in messages, `folder` is where its job files are searched (`None` for
/// a built-in script), and `given` contains the values of its variables.
///
/// Fails with [`ScriptError`] with all problems.
pub fn read(
    file: &str,
    text: &str,
    folder: Option<&Path>,
    given: &BTreeMap<String, String>,
) -> Result<Scenario, ScriptError> {
    parse(file, text, folder, given).scenario
}

/// All that reading a script finds.
pub struct ParsedScript {
    pub scenario: Result<Scenario, ScriptError>,
    /// What looks wrong, but can run.
    pub warnings: Vec<ScenarioProblem>,
    /// The warnings about settings that no agent takes.
    pub wrong_settings: Vec<ScenarioProblem>,
}

fn parse(
    file: &str,
    text: &str,
    folder: Option<&Path>,
    given: &BTreeMap<String, String>,
) -> ParsedScript {
    let mut reader = Reader {
        file,
        text: rehearse_hcl::without_mark(text),
        folder,
        ..Reader::default()
    };
    let (scenario, mut problems) = match text::parse_body(reader.text) {
        Ok(body) => (reader.parse_file(&body, given), reader.problems),
        Err(error) => (None, vec![ScenarioProblem::syntax(file, error)]),
    };
    problems.sort();
    problems.dedup();
    let scenario = scenario.filter(|_| problems.is_empty());
    ParsedScript {
        scenario: scenario.ok_or(ScriptError { problems }),
        warnings: [reader.wrong_settings.clone(), reader.warnings].concat(),
        wrong_settings: reader.wrong_settings,
    }
}

impl super::ScenarioSource {
    /// Like [`Self::read`], with the warnings.
    pub fn parse(&self, given: &BTreeMap<String, String>) -> ParsedScript {
        parse(&self.file, &self.text, self.folder.as_deref(), given)
    }

    /// Returns the line at which a step begins. `index` is its position in [`Scenario::steps`].
    pub fn line_of_step(&self, index: usize) -> Option<usize> {
        let source = rehearse_hcl::without_mark(&self.text);
        let body = text::parse_body(source).ok()?;
        let blocks = body.get_blocks("scenario").next()?.body.blocks();
        let mut steps = blocks.filter(|block| !OTHER_BLOCKS.contains(&block.ident.as_str()));
        let span = steps.nth(index)?.ident.span();
        Some(ScenarioProblem::at(&self.file, source, span, "").line)
    }
}

impl Reader<'_> {
    fn parse_file(&mut self, body: &Body, given: &BTreeMap<String, String>) -> Option<Scenario> {
        let mut scenarios = Vec::new();
        // Variables can be declared after their use.
        for block in body.get_blocks("variable") {
            self.parse_variable(block, given);
        }
        for structure in body {
            match structure {
                Structure::Block(block) if block.ident.as_str() == "variable" => {}
                Structure::Block(block) if block.ident.as_str() == "scenario" => {
                    scenarios.push(block);
                }
                Structure::Block(block)
                    if block.ident.as_str() == "job" && !body.has_blocks("scenario") =>
                {
                    let message = "this is a job, not a scenario: use `rehearse job test FILE`, or `rehearse job run FILE` on a running cluster";
                    return self.refuse(block.ident.span(), message);
                }
                Structure::Block(block) => {
                    let name = block.ident.as_str();
                    self.add_unknown(block.ident.span(), "block", name, &["scenario", "variable"]);
                }
                Structure::Attribute(attribute) => {
                    let name = attribute.key.as_str();
                    self.add_problem(
                        attribute.key.span(),
                        format!(
                            "unknown argument `{name}` (expected `scenario \"NAME\" {{ ... }}`, \
                             `variable \"NAME\" {{ ... }}`)"
                        ),
                    );
                }
            }
        }
        for other in scenarios.iter().skip(1) {
            let message = "a file can only contain one scenario: this is the second";
            self.add_problem(other.ident.span(), message);
        }
        match scenarios.first() {
            Some(block) => self.parse_scenario(block),
            None => self.refuse(None, "expected `scenario \"NAME\" { ... }`"),
        }
    }

    fn parse_scenario(&mut self, block: &Block) -> Option<Scenario> {
        let name = self.parse_label(block, "the scenario's name");
        if let Some((name, place)) = &name {
            let is_legal = name
                .chars()
                .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
            if name.is_empty() || !is_legal {
                let message = format!(
                    "invalid scenario name `{name}`: use lower-case letters, digits and dashes"
                );
                self.add_problem(place.clone(), message);
            }
            let file_name = Path::new(self.file).file_name().unwrap_or_default();
            let file_name = file_name.to_string_lossy();
            if let Some(stem) = file_name.strip_suffix(super::ENDING)
                && stem != name
            {
                let message =
                    format!("the scenario `{name}` must be named after its file, `{stem}`");
                self.add_problem(place.clone(), message);
            }
        }
        let mut scenario = Scenario::new(name.map(|(name, _)| name).unwrap_or_default(), "");
        let missing = "`scenario` needs a `description`: what it shows, in a sentence";
        scenario.description = self.parse_text(block, "description", missing);
        scenario.tolerates = self.parse_tolerated_loss(block);
        let incidents = block.body.get_blocks("incident");
        scenario.incidents = incidents.map(|block| self.parse_incident(block)).collect();
        for needs in block.body.get_blocks("needs") {
            self.parse_needs(needs, &mut scenario);
        }
        (self.servers, self.clients) = (scenario.servers, scenario.clients);
        self.regions.clone_from(&scenario.regions);
        self.check_keys(block, "`scenario`", &SCENARIO_KEYS);
        scenario.steps = self.parse_steps(&block.body, &OTHER_BLOCKS);
        let exact = scenario.exact_cluster();
        scenario.servers = exact.servers.unwrap_or(scenario.servers);
        scenario.clients = exact.clients.unwrap_or(scenario.clients);
        let has_steps = block.body.blocks().any(|inner| {
            !OTHER_BLOCKS.contains(&inner.ident.as_str()) && inner.ident.as_str() != "cluster"
        });
        if !has_steps {
            let message = "the scenario has no steps, so it would prove nothing";
            self.add_problem(block.ident.span(), message);
        }
        for started in std::mem::take(&mut self.running) {
            let message = "this is never stopped and checked: add `stop {}` after it";
            self.add_problem(started.place, message);
        }
        scenario.variables = self.variables.values().cloned().collect();
        Some(scenario)
    }

    fn parse_needs(&mut self, block: &Block, scenario: &mut Scenario) {
        self.refuse_label(block);
        self.check_keys(block, "`needs`", &NEEDS_KEYS);
        for structure in &block.body {
            let Structure::Attribute(attribute) = structure else {
                self.add_problem(structure.span(), "`needs` cannot contain blocks");
                continue;
            };
            match attribute.key.as_str() {
                "servers" => self.parse_agent_count(attribute, &mut scenario.servers),
                "clients" => self.parse_agent_count(attribute, &mut scenario.clients),
                "regions" => scenario.regions = self.parse_regions(attribute),
                "capabilities" => scenario.capabilities = self.parse_capabilities(attribute),
                "nomad" => scenario.nomad = self.parse_nomad_version(attribute),
                "max_time_scale" => scenario.max_time_scale = self.parse_time_scale(attribute),
                _ => {}
            }
        }
    }

    fn parse_agent_count(&mut self, attribute: &Attribute, count: &mut usize) {
        let value = self.evaluate(&attribute.value);
        let number = value.as_ref().and_then(|value| value.as_u64());
        match number.and_then(|number| usize::try_from(number).ok()) {
            Some(number) => *count = number,
            None if value.is_none() => {}
            None => {
                let name = attribute.key.as_str();
                let message = format!("`{name}` takes a whole number");
                self.add_problem(attribute.value.span(), message);
            }
        }
    }

    fn parse_regions(&mut self, attribute: &Attribute) -> Vec<String> {
        let place = attribute.value.span();
        let value = self.evaluate(&attribute.value);
        let names = value.as_ref().and_then(|value| value.as_array());
        let texts = names.into_iter().flatten();
        let texts = texts.map(|name| name.as_str().map(str::to_owned));
        let names: Vec<String> = texts.collect::<Option<_>>().unwrap_or_default();
        let [first, further @ ..] = names.as_slice() else {
            let message = "`regions` takes a list of names, e.g. `[\"east\", \"west\"]`";
            self.add_problem(place, message);
            return names;
        };
        let mut spec = ClusterSpec::new("regions", Arch::Amd64);
        (spec.clients, spec.region) = (0, first.clone());
        spec.further_regions = further.to_vec();
        if let Err(invalid) = spec.validate() {
            for problem in invalid.problems {
                self.add_problem(place.clone(), problem.to_string());
            }
        }
        names
    }

    fn parse_capabilities(&mut self, attribute: &Attribute) -> BTreeSet<Capability> {
        let mut found = BTreeSet::new();
        let Some(items) = attribute.value.as_array() else {
            let message = "`capabilities` takes a list, e.g. `[\"pause\"]`";
            self.add_problem(attribute.value.span(), message);
            return found;
        };
        let words: Vec<_> = Capability::ALL
            .iter()
            .map(|capability| capability.word())
            .collect();
        for item in items {
            let value = self.evaluate(item).unwrap_or_default();
            let word = value.as_str().unwrap_or_default();
            match Capability::ALL
                .iter()
                .copied()
                .find(|capability| capability.word() == word)
            {
                Some(capability) => drop(found.insert(capability)),
                None => {
                    let hint = suggest(word, words.iter().map(String::as_str));
                    self.add_problem(item.span(), format!("unknown capability `{word}`{hint}"));
                }
            }
        }
        found
    }

    fn parse_nomad_version(&mut self, attribute: &Attribute) -> Option<VersionReq> {
        let value = self.evaluate(&attribute.value)?;
        let text = value.as_str().unwrap_or_default();
        match VersionReq::parse(text) {
            Ok(wanted) if !text.is_empty() => Some(wanted),
            _ => {
                let message = "`nomad` takes a version in quotes, e.g. `\">= 1.7\"`";
                self.refuse(attribute.value.span(), message)
            }
        }
    }

    fn parse_time_scale(&mut self, attribute: &Attribute) -> Option<TimeScale> {
        let value = self.evaluate(&attribute.value)?;
        let number = value.as_u64().and_then(|number| u32::try_from(number).ok());
        let scale = number.and_then(|number| TimeScale::new(number).ok());
        if scale.is_none() {
            let message = "`max_time_scale` takes a whole number from 1 to 100";
            self.add_problem(attribute.value.span(), message);
        }
        scale
    }
}
