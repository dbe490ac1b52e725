//! Finds the file from which a job was rendered, so that messages name the lines that the user can edit.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use rehearse_plan::job_check::searchable_text;

use crate::job_test::tree_copy::TreeCopy;

/// A larger file is not searched for a job.
const BYTES_MAX: u64 = 1 << 20;

/// A line that more files have says little about which of them a job comes from.
const RARE_LINE_FILES_MAX: usize = 16;

/// A file with a job, as it was before the command ran.
pub(super) struct JobTemplate {
    pub(super) path: PathBuf,
    pub(super) text: String,
    /// Its different lines, without indentation.
    lines: BTreeSet<String>,
}

/// The files with jobs in a copy.
#[derive(Default)]
pub(super) struct JobTemplates {
    /// Sorted by their paths.
    all: Vec<JobTemplate>,
    /// The positions of the files that have a line.
    by_line: HashMap<String, Vec<usize>>,
}

impl JobTemplates {
    pub(super) fn in_copy(copy: &TreeCopy) -> Self {
        let mut all = Vec::new();
        for path in copy.files().unwrap_or_default() {
            let file = path.metadata();
            if file.is_ok_and(|file| file.is_file() && file.len() <= BYTES_MAX)
                && let Some(text) = searchable_text(&path)
                && super::printed::has_job(&text)
            {
                all.push(JobTemplate::new(path, text));
            }
        }
        Self::new(all)
    }

    fn new(mut all: Vec<JobTemplate>) -> Self {
        all.sort_by(|one, other| one.path.cmp(&other.path));
        let mut by_line: HashMap<String, Vec<usize>> = HashMap::new();
        for (index, template) in all.iter().enumerate() {
            for line in &template.lines {
                by_line.entry(line.clone()).or_default().push(index);
            }
        }
        Self { all, by_line }
    }

    pub(super) fn all(&self) -> &[JobTemplate] {
        &self.all
    }

    pub(super) fn at(&self, path: &Path) -> Option<&JobTemplate> {
        let found = self
            .all
            .binary_search_by(|template| template.path.as_path().cmp(path));
        found.ok().map(|index| &self.all[index])
    }

    /// Returns the template that is most like a job. Among equals, it is the first with the highest `rank`.
    pub(super) fn most_like<R: Ord>(
        &self,
        job: &str,
        rank: impl Fn(&Path) -> R,
    ) -> Option<&JobTemplate> {
        let lines = different_lines(job);
        let best_of = |positions: BTreeSet<usize>| {
            let templates = positions.into_iter().rev().map(|index| &self.all[index]);
            let similar =
                templates.filter_map(|template| Some((template, template.likeness(&lines)?)));
            let best = similar.max_by_key(|(template, likeness)| (*likeness, rank(&template.path)));
            best.map(|(template, _)| template)
        };
        best_of(self.with_rare_line(&lines)).or_else(|| best_of((0..self.all.len()).collect()))
    }

    /// Returns the positions of the files that have one of a job's rare lines, such as that with its ID. Their number
    /// does not grow with that of all files.
    fn with_rare_line(&self, job: &BTreeSet<String>) -> BTreeSet<usize> {
        let files = job.iter().filter_map(|line| self.by_line.get(line));
        let rare = files.filter(|files| files.len() <= RARE_LINE_FILES_MAX);
        rare.flatten().copied().collect()
    }
}

fn different_lines(text: &str) -> BTreeSet<String> {
    text.lines().map(|line| line.trim().to_owned()).collect()
}

impl JobTemplate {
    fn new(path: PathBuf, text: String) -> Self {
        let lines = different_lines(&text);
        Self { path, text, lines }
    }

    /// Returns the share of lines that it has in common with a job, in thousandths. `None` if the job has less than a
    /// third of its lines.
    fn likeness(&self, job: &BTreeSet<String>) -> Option<usize> {
        let common = self.lines.intersection(job).count();
        let all = self.lines.len() + job.len() - common;
        (common * 3 >= self.lines.len()).then(|| common * 1000 / all)
    }

    /// Returns its line for each line of a job, from 1. A line that it has not exactly once follows the one before.
    pub(super) fn lines_of(&self, job: &str) -> Vec<usize> {
        let count = self.text.lines().count();
        if job.lines().count() == count {
            return (1..=count).collect();
        }

        let mut numbers: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (number, line) in (1..).zip(self.text.lines()) {
            numbers.entry(line.trim()).or_default().push(number);
        }
        let mut lines = Vec::new();
        let mut number = 0;
        for line in job.lines().map(str::trim) {
            number = match numbers.get(line).map(Vec::as_slice) {
                Some([only]) if !line.is_empty() => *only,
                _ => count.min(number + 1),
            };
            lines.push(number);
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    fn text(id: &str, tag: &str) -> String {
        format!("job \"{id}\" {{\ngroup {{\ntask {{\ntag = {tag}\n}}\n")
    }

    fn templates(count: usize) -> JobTemplates {
        let template = |id: String| JobTemplate::new(PathBuf::from(&id), text(&id, "@TAG@"));
        JobTemplates::new(
            (0..count)
                .map(|number| template(format!("j{number}")))
                .collect(),
        )
    }

    #[test]
    fn a_job_is_compared_with_its_own_file_and_not_with_all() {
        let compared = Cell::new(0);
        let templates = templates(500);
        let found = templates.most_like(&text("j321", "1"), |_| compared.update(|count| count + 1));
        assert_eq!(found.unwrap().path, Path::new("j321"));
        assert_eq!(compared.get(), 1);
    }

    #[test]
    fn a_job_without_a_rare_line_gets_the_first_of_the_best_files() {
        let templates = templates(50);
        let found = templates.most_like(&text("other", "1"), |path| path != Path::new("j0"));
        assert_eq!(found.unwrap().path, Path::new("j1"));
    }

    #[test]
    fn a_loop_does_not_shift_the_lines_after_it() {
        let text = "job {\n[[ range . ]]\n[[ . ]]\n[[ end ]]\ngroup {\ncount = [[ .n ]]\n";
        let template = JobTemplate::new(PathBuf::new(), text.to_owned());
        let job = "job {\na\nb\nc\nd\ngroup {\ncount = 2\n";
        assert_eq!(template.lines_of(job)[5..], [5, 6]);
    }
}
