//! The state that all parts of the parser share: the text, the problems found so far, and what earlier steps
//! of the script provide for later ones.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use hcl_edit::Span as _;
use hcl_edit::structure::Block;
use rehearse_hcl::source::{Origin, Source};

use super::Variable;
use super::job_file::JobFacts;
use super::problem::Problem;
use crate::fault::AnyFault;

/// A position in the text.
pub(super) type Span = Option<Range<usize>>;

/// A script that is being parsed.
pub(super) struct Reader<'a> {
    pub(super) file: &'a str,
    pub(super) text: &'a str,
    /// The text, for the positions of errors in expressions.
    pub(super) origin: Origin,
    /// Where job files are searched; `None` for a built-in script.
    pub(super) folder: Option<&'a Path>,
    pub(super) problems: Vec<Problem>,
    /// What looks wrong, but can run.
    pub(super) warnings: Vec<Problem>,
    /// Settings that no agent takes. They are not among the problems, because a run may skip this scenario.
    pub(super) wrong_settings: Vec<Problem>,
    pub(super) variables: BTreeMap<String, Variable>,
    /// The number of servers and clients in the script's `needs`.
    pub(super) servers: usize,
    pub(super) clients: usize,
    /// The regions in the script's `needs`.
    pub(super) regions: Vec<String>,
    /// The region of the current steps.
    pub(super) region: Option<String>,
    /// The jobs submitted so far.
    pub(super) jobs: BTreeMap<String, JobFacts>,
    /// Whether a job's file could not be read. Then missing jobs are not reported.
    pub(super) jobs_unknown: bool,
    /// Whether a workload's name is wrong. Then missing measurements are not reported.
    pub(super) workload_unknown: bool,
    /// The measurements taken so far.
    pub(super) measures: BTreeSet<String>,
    /// The running workloads, and the measurements that they provide when they are stopped.
    pub(super) running: Vec<Started>,
    /// The faults injected so far.
    pub(super) injected: Vec<AnyFault>,
    /// A fault that all servers currently have, and that prevents them from answering.
    pub(super) silenced_by: Option<AnyFault>,
    /// The names of the values that were saved so far, and whether the current step may use them.
    pub(super) saved: (BTreeSet<String>, bool),
    /// Whether there was a step so far.
    pub(super) has_steps: bool,
    /// Whether a snapshot was taken so far.
    pub(super) snapshot: bool,
    /// Whether a step has chosen agents so far.
    pub(super) has_picked: bool,
    /// How many `for_each` blocks contain the current step.
    pub(super) for_each_depth: usize,
}

/// A running workload.
pub(super) struct Started {
    pub(super) place: Span,
    pub(super) takes: Vec<String>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(file: &'a str, text: &'a str, folder: Option<&'a Path>) -> Self {
        Self {
            file,
            text,
            origin: Origin::whole(Arc::new(Source::new(file, text))),
            folder,
            problems: Vec::new(),
            warnings: Vec::new(),
            wrong_settings: Vec::new(),
            variables: BTreeMap::new(),
            servers: 3,
            clients: 3,
            regions: Vec::new(),
            region: None,
            jobs: BTreeMap::new(),
            jobs_unknown: false,
            workload_unknown: false,
            measures: BTreeSet::new(),
            running: Vec::new(),
            injected: Vec::new(),
            silenced_by: None,
            saved: Default::default(),
            has_steps: false,
            snapshot: false,
            has_picked: false,
            for_each_depth: 0,
        }
    }

    pub(super) fn add_problem(&mut self, place: Span, message: impl Into<String>) {
        let problem = Problem::at(self.file, self.text, place, message);
        self.problems.push(problem);
    }

    /// Reports a problem that leaves no value.
    pub(super) fn refuse<T>(&mut self, place: Span, message: impl Into<String>) -> Option<T> {
        self.add_problem(place, message);
        None
    }

    /// Returns the single label that a block must have.
    pub(super) fn parse_label(&mut self, block: &Block, what: &str) -> Option<(String, Span)> {
        let name = block.ident.as_str();
        match block.labels.as_slice() {
            [label] => Some((label.as_str().to_owned(), label.span())),
            [] => self.refuse(
                block.ident.span(),
                format!("`{name}` needs a label, {what}: `{name} \"...\" {{ }}`"),
            ),
            [_, second, ..] => {
                let place = second.span();
                self.refuse(place, format!("`{name}` takes one label only, {what}"))
            }
        }
    }

    /// Reports a problem if a block has a label.
    pub(super) fn refuse_label(&mut self, block: &Block) {
        if let Some(label) = block.labels.first() {
            let name = block.ident.as_str();
            self.add_problem(
                label.span(),
                format!(
                    "`{name}` takes no label: `{name} {{ }}`, without `\"{}\"`",
                    label.as_str()
                ),
            );
        }
    }
}
