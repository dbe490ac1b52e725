//! Finds the line of any setting in a job's file.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_nomad::finding::FileLocation;
use rehearse_shell::without_comment;
use serde::{Deserialize, Serialize};

/// The path to a setting of a job, a group or a task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobSettingPath {
    /// The group, or group and task, e.g. `web.server`; empty for the whole job.
    pub owner: String,
    /// Names of blocks and of an attribute, e.g. `template[1].perms`.
    path: String,
    /// A text of the line that is meant, if the setting has several lines.
    text: String,
}

impl JobSettingPath {
    pub fn new(owner: &str, path: &str) -> Self {
        Self {
            owner: owner.to_owned(),
            path: path.replace("[0]", ""),
            text: String::new(),
        }
    }

    /// Returns the declaration of a variable of the file.
    pub fn of_variable(name: &str) -> Self {
        Self::default().with_text(&format!("\"{name}\""))
    }

    pub fn owner(&self) -> &str {
        &self.owner
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns a block inside of this one, whose type is `outer`. `index` counts the blocks of its type.
    pub(super) fn of_block(&self, outer: &str, kind: &str, label: &str, index: usize) -> Self {
        match (outer, kind) {
            ("job", "group") => Self::new(label, ""),
            ("job", "task") => Self::new(&format!("{label}.{label}"), ""),
            ("group", "task") => Self::new(&format!("{}.{label}", self.owner), ""),
            _ if label.is_empty() => self.join(&format!("{kind}[{index}]")),
            _ => self.join(&format!("{kind}.{label}")),
        }
    }

    /// Returns a setting inside of this one.
    pub fn join(&self, path: &str) -> Self {
        Self::new(
            &self.owner,
            format!("{}.{path}", self.path).trim_start_matches('.'),
        )
    }

    pub fn with_text(&self, text: &str) -> Self {
        Self {
            text: text.to_owned(),
            ..self.clone()
        }
    }
}

impl fmt::Display for JobSettingPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{}.{}", self.owner, self.path).trim_matches('.'))
    }
}

/// The lines of a job's file, and the one at which each setting begins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobSourceMap {
    file: String,
    /// The place of each line, such as `web.nomad.hcl:5`, and its text.
    lines: Vec<(String, String)>,
    /// Positions in `lines`, by the owner and the path of a [`JobSettingPath`].
    settings: BTreeMap<String, BTreeMap<String, usize>>,
    /// The places and the lines of each file that `file("...")` reads, by the place of that call.
    #[serde(default)]
    included: BTreeMap<String, Vec<(String, String)>>,
    /// If the job was rendered: the lines that the user has written, by their places. Only these may be shown.
    #[serde(default)]
    pub written: Option<BTreeMap<String, String>>,
}

impl JobSourceMap {
    /// `place` returns the place of a line, which starts at 1.
    pub(crate) fn read(
        file: &str,
        text: &str,
        blocks: Option<&JobFileBlock>,
        place: &dyn Fn(usize) -> String,
    ) -> Self {
        let mut outline = Self {
            file: file.to_owned(),
            ..Self::default()
        };
        let Some(job) = blocks.and_then(|file| file.block("job")) else {
            return outline;
        };
        outline.lines = with_places(text, place);
        for (place, line) in &outline.lines {
            outline
                .included
                .extend(included_lines(file, line).map(|lines| (place.clone(), lines)));
        }
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
        outline.add(&JobSettingPath::default(), job, &line_ends);
        outline
    }

    fn add(&mut self, setting_path: &JobSettingPath, block: &JobFileBlock, line_ends: &[usize]) {
        let attributes = block
            .attribute_places()
            .map(|(name, at)| (setting_path.join(name).path, at));
        let settings = self.settings.entry(setting_path.owner.clone()).or_default();
        for (path, at) in attributes.chain([(setting_path.path.clone(), block.at)]) {
            settings.insert(path, line_ends.partition_point(|end| *end < at));
        }
        for (index, inner) in block
            .blocks_by_type()
            .flat_map(|blocks| blocks.iter().enumerate())
        {
            let inner_spot = setting_path.of_block(&block.name, &inner.name, inner.label(), index);
            self.add(&inner_spot, inner, line_ends);
        }
    }

    pub fn has(&self, setting_path: &JobSettingPath) -> bool {
        self.settings
            .get(&setting_path.owner)
            .is_some_and(|settings| settings.contains_key(&setting_path.path))
    }

    /// Returns the lines of a setting, or of the block in which it would be.
    fn range(&self, setting_path: &JobSettingPath) -> Option<Range<usize>> {
        let settings = self.settings.get(&setting_path.owner)?;
        let mut path = setting_path.path.as_str();
        while !path.is_empty() && !settings.contains_key(path) {
            path = path.rsplit_once('.').map_or("", |(outer, _)| outer);
        }
        let (start, inside) = (*settings.get(path)?, format!("{path}."));
        let mut end = self.lines.len();
        for (owner, settings) in &self.settings {
            for (other, line) in settings.iter().filter(|(_, line)| **line > start) {
                if *owner != setting_path.owner || !(path.is_empty() || other.starts_with(&inside))
                {
                    end = end.min(*line);
                }
            }
        }
        Some(start..end)
    }

    /// Returns the places of the lines of a setting that have its text.
    pub fn search(&self, setting_path: &JobSettingPath) -> Vec<&str> {
        self.places_with(
            self.range(setting_path).unwrap_or_default(),
            &setting_path.text,
        )
    }

    /// Returns the first place at which one of these blocks has a text.
    pub fn first_in(&self, blocks: &[JobSettingPath], text: &str) -> Option<&str> {
        let mut setting_paths = blocks.iter().map(|block| block.with_text(text));
        setting_paths.find_map(|setting_path| self.search(&setting_path).first().copied())
    }

    /// Returns whether the block around a setting may get a value from this variable of the file.
    pub fn uses_variable(&self, setting_path: &JobSettingPath, name: &str) -> bool {
        let block = JobSettingPath::new(
            &setting_path.owner,
            setting_path.path.split('.').next().unwrap_or_default(),
        );
        [&format!("var.{name}"), "local."]
            .iter()
            .any(|text| !self.search(&block.with_text(text)).is_empty())
    }

    fn places_with(&self, range: Range<usize>, text: &str) -> Vec<&str> {
        let lines = self.lines.get(range).unwrap_or_default().iter();
        let lines = lines.flat_map(|line| {
            std::iter::once(line).chain(self.included.get(&line.0).into_iter().flatten())
        });
        let found = lines.filter(|(_, line)| {
            let code = without_comment(line);
            !code.is_empty() && has_word(code, text)
        });
        found.map(|(place, _)| place.as_str()).collect()
    }

    /// Returns the place of a setting, such as `web.nomad.hcl:5`.
    pub fn place(&self, setting_path: &JobSettingPath) -> &str {
        let mut found = self.search(setting_path);
        if found.is_empty() && !setting_path.text.is_empty() {
            // The text may be that of a variable or a local value.
            found = self.places_with(
                0..self
                    .range(&JobSettingPath::default())
                    .unwrap_or_default()
                    .start,
                &setting_path.text,
            );
            found.extend(self.search(&setting_path.with_text("")));
        }
        match found.first() {
            Some(place) => place,
            None if self.file.is_empty() => FileLocation::NO_FILE,
            None => &self.file,
        }
    }

    /// Returns the places and the lines of a template's text.
    pub fn template_lines(&self, template: &JobSettingPath) -> &[(String, String)] {
        let range = self.range(&template.join("data")).unwrap_or_default();
        match self.lines.get(range).and_then(<[_]>::split_first) {
            Some(((_, first), rest)) if first.contains("<<") => rest,
            Some(((place, _), _)) => self.included.get(place).map_or(&[], Vec::as_slice),
            None => &[],
        }
    }

    /// Returns the line that the user has written at a place.
    pub fn line_at(&self, place: &FileLocation) -> Option<&str> {
        let place = place.to_string();
        match &self.written {
            Some(written) => written.get(&place).map(String::as_str),
            None => self
                .lines
                .iter()
                .find(|(at, _)| *at == place)
                .map(|(_, line)| line.as_str()),
        }
    }
}

/// Returns whether a text contains another one, and not only as a part of a longer name or number.
pub fn has_word(text: &str, word: &str) -> bool {
    let is_in_name = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.match_indices(word).any(|(at, _)| {
        let continues_name = word.starts_with(is_in_name) && text[..at].ends_with(is_in_name);
        let is_continued =
            word.ends_with(is_in_name) && text[at + word.len()..].starts_with(is_in_name);
        !continues_name && !is_continued
    })
}

fn included_lines(job: &str, line: &str) -> Option<Vec<(String, String)>> {
    let (name, _) = without_comment(line)
        .split_once(" file(\"")?
        .1
        .split_once('"')?;
    let paths = [name.into(), std::path::Path::new(job).with_file_name(name)];
    let is_small = |file: std::fs::Metadata| file.is_file() && file.len() < 1 << 20;
    let path = paths
        .iter()
        .find(|path| path.metadata().is_ok_and(is_small))?;
    let text = std::fs::read_to_string(path).ok()?;
    let path = path.display();
    Some(with_places(&text, &|number| format!("{path}:{number}")))
}

fn with_places(text: &str, place: &dyn Fn(usize) -> String) -> Vec<(String, String)> {
    let lines = (1..).zip(text.lines().map(str::to_owned));
    lines.map(|(number, line)| (place(number), line)).collect()
}
