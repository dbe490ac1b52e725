//! Finds the line of a job's file that the message of a failed task names. It never changes a verdict.

use std::cmp::Reverse;

use rehearse_job::adapt::{JobSettingPath, queries};
use rehearse_job::json::{blocks, text};
use rehearse_nomad::finding::RunFinding;

use crate::instance::{Instance, InstanceTask};
use crate::problem;

impl Instance<'_> {
    /// Returns the line that the output of a crashed task names.
    pub(crate) fn clue(&self, task: &str) -> Option<RunFinding> {
        let task = self.tasks().find(|other| other.name == task)?;
        self.clue_in_line_number(&task).or_else(|| {
            let (word, places) = self.line_named_in(task.seen.last_line()?, &task.spot)?;
            let text = format!("its output names `{word}` ({})", places.join(", "));
            Some(problem(text).at_all(places))
        })
    }

    fn clue_in_line_number(&self, task: &InstanceTask<'_>) -> Option<RunFinding> {
        let output = task.seen.output.as_ref()?;

        let place = output
            .iter()
            .rev()
            .take(4)
            .filter(|line| !line.starts_with(' '))
            .find_map(|line| self.template_line(task, line, true))?;
        Some(problem("its output names a line of a template").naming(place))
    }

    /// Finds the line of a template that a message names by its number: as it was rendered, or as it is written.
    pub(crate) fn template_line(
        &self,
        task: &InstanceTask<'_>,
        message: &str,
        is_rendered: bool,
    ) -> Option<&str> {
        let mut templates = blocks(task.written, &task.spot, "Templates", "template");
        templates.retain(|(setting_path, template)| {
            self.outline().has(setting_path) && !(is_rendered && template["Envvars"] == true)
        });
        templates.iter().find_map(|(setting_path, template)| {
            // A program knows the file by the name under which it is mounted.
            let path = text(template, "DestPath");
            let targets = queries::mounts_of_file(task.written, path).map(|(_, target)| target);
            let names = targets
                .chain([path])
                .filter_map(|path| path.rsplit('/').next());
            let names = Vec::from_iter(names.map(regex::escape)).join("|");
            let mut pattern = format!(r"\b(?:{names})(?::|\W.*?\bline |.*template: :)(\d+)");
            if templates.len() == 1 {
                pattern += r"|(?:yaml: line |file, at line |template: :)(\d+)";
            }
            let found = regex::Regex::new(&pattern).ok()?.captures(message)?;
            let number: usize = found.get(1).or(found.get(2))?.as_str().parse().ok()?;
            let ((place, _), above) = self
                .outline()
                .template_lines(setting_path)
                .get(..number)?
                .split_last()?;
            let moves_lines = |line: &str| {
                ["{{-", "-}}", "{{ range", "{{range", "{{ if", "{{if", "[["]
                    .iter()
                    .any(|mark| line.contains(mark))
            };
            (!is_rendered || !above.iter().any(|(_, line)| moves_lines(line)))
                .then_some(place.as_str())
        })
    }

    /// Finds the longest name, path or address of a message that a task's block has, too. Returns it with its places.
    pub(crate) fn line_named_in<'m>(
        &self,
        message: &'m str,
        task: &JobSettingPath,
    ) -> Option<(&'m str, Vec<&str>)> {
        let quoted = ['"', '\'', '`']
            .into_iter()
            .flat_map(|quote| message.split(quote).skip(1).step_by(2));
        let plain = message
            .split(|letter: char| letter.is_whitespace() || "\"'`()[]<>,;=\\".contains(letter))
            .map(|word| word.trim_end_matches([':', '.']));
        let mut words: Vec<&str> = plain
            .filter(|word| {
                word.contains(['/', ':', '_', '.', '$'])
                    || word.starts_with('-')
                    || word.chars().all(|letter| letter.is_ascii_uppercase())
            })
            .chain(quoted)
            .chain(message.rsplit_once(": ").map(|(_, last)| last))
            .collect();
        words.extend(
            words
                .clone()
                .iter()
                .flat_map(|word| word.split('/'))
                .filter(|part| part.contains(['.', ':'])),
        );
        words.sort_by_key(|word| Reverse(word.len()));
        words
            .into_iter()
            .filter(|word| word.len() > 3 && !word.starts_with("HTTP"))
            .find_map(|word| {
                let places = self.outline().search(&task.with_text(word));
                matches!(places.len(), 1 | 2).then_some((word, places))
            })
    }
}
