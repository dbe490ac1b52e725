//! Finds the file from which a job was rendered, so that messages name the lines that the user can edit.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use rehearse_plan::job_check::searchable_text;

use crate::job_test::tree_copy::TreeCopy;

/// A larger file is not searched for a job.
const BYTES_MAX: u64 = 1 << 20;

/// A file with a job, as it was before the command ran.
pub(super) struct JobTemplate {
    pub(super) path: PathBuf,
    pub(super) text: String,
}

impl JobTemplate {
    pub(super) fn all_in(copy: &TreeCopy) -> Vec<Self> {
        let mut templates = Vec::new();
        for path in copy.files().unwrap_or_default() {
            let file = path.metadata();
            if file.is_ok_and(|file| file.is_file() && file.len() <= BYTES_MAX)
                && let Some(text) = searchable_text(&path)
                && super::printed::has_job(&text)
            {
                templates.push(Self { path, text });
            }
        }
        templates
    }

    /// Returns the share of lines that it has in common with a job, in thousandths. `None` if the job has less than a
    /// third of its lines.
    pub(super) fn likeness(&self, job: &str) -> Option<usize> {
        let own = BTreeSet::from_iter(self.text.lines().map(str::trim));
        let rendered = BTreeSet::from_iter(job.lines().map(str::trim));
        let common = own.intersection(&rendered).count();
        (common * 3 >= own.len()).then(|| common * 1000 / own.union(&rendered).count())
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
    use super::*;

    #[test]
    fn a_loop_does_not_shift_the_lines_after_it() {
        let template = JobTemplate {
            path: PathBuf::new(),
            text: "job {\n[[ range . ]]\n[[ . ]]\n[[ end ]]\ngroup {\ncount = [[ .n ]]\n"
                .to_owned(),
        };
        let job = "job {\na\nb\nc\nd\ngroup {\ncount = 2\n";
        assert_eq!(template.lines_of(job)[5..], [5, 6]);
    }
}
