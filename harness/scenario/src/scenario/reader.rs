//! The state that all parts of the parser share: the text, the problems found so far, and what earlier steps
//! of the script provide for later ones.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use hcl_edit::Span as _;
use hcl_edit::structure::Block;
use rehearse_hcl::source::Origin;
use rehearse_nomad::spelling::suggest;

use super::ScenarioVariable;
use super::job_file::JobFacts;
use super::network_faults::{Chosen, NetworkFault};
use super::problem::ScenarioProblem;
use crate::fault::Fault;

/// A position in the text.
pub(super) type Span = Option<Range<usize>>;

/// A script that is being parsed.
#[derive(Default)]
pub(super) struct Reader<'a> {
    pub(super) file: &'a str,
    pub(super) text: &'a str,
    /// The text, for the positions of errors in expressions.
    pub(super) origin: OnceCell<Origin>,
    /// Where job files are searched; `None` for a built-in script.
    pub(super) folder: Option<&'a Path>,
    pub(super) problems: Vec<ScenarioProblem>,
    /// What looks wrong, but can run.
    pub(super) warnings: Vec<ScenarioProblem>,
    /// Settings that no agent takes. They are not among the problems, because a run may skip this scenario.
    pub(super) wrong_settings: Vec<ScenarioProblem>,
    pub(super) variables: BTreeMap<String, ScenarioVariable>,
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
    pub(super) injected: Vec<Fault>,
    /// A fault that all servers currently have, and that prevents them from answering.
    pub(super) silenced_by: Option<Fault>,
    /// The names of the values that were saved so far, and whether the current step may use them.
    pub(super) saved: (BTreeSet<String>, bool),
    /// Whether there was a step so far.
    pub(super) has_steps: bool,
    /// Whether a snapshot was taken so far.
    pub(super) snapshot: bool,
    /// The agents of the last step that chose any.
    pub(super) last: Option<Chosen>,
    /// The agents of each `for_each` block that contains the current step.
    pub(super) each: Vec<Option<Chosen>>,
    pub(super) network_faults: Vec<NetworkFault>,
}

/// A running workload.
pub(super) struct Started {
    pub(super) place: Span,
    pub(super) takes: Vec<String>,
}

impl Reader<'_> {
    pub(super) fn add_problem(&mut self, place: Span, message: impl Into<String>) {
        let problem = ScenarioProblem::at(self.file, self.text, place, message);
        self.problems.push(problem);
    }

    /// Reports a problem that leaves no value.
    pub(super) fn refuse<T>(&mut self, place: Span, message: impl Into<String>) -> Option<T> {
        self.add_problem(place, message);
        None
    }

    /// Reports a word that is not among the known ones, with a suggestion.
    pub(super) fn add_unknown(&mut self, place: Span, what: &str, word: &str, known: &[&str]) {
        let hint = suggest(word, known.iter().copied());
        self.add_problem(place, format!("unknown {what} `{word}`{hint}"));
    }

    /// Reports the unknown arguments of a block. `owner` is its name in messages.
    pub(super) fn check_keys(&mut self, block: &Block, owner: &str, known: &[&str]) {
        for attribute in block.body.attributes() {
            let name = attribute.key.as_str();
            if !known.contains(&name) {
                let hint = suggest(name, known.iter().copied());
                let message = format!("unknown argument `{name}` of {owner}{hint}");
                self.add_problem(attribute.key.span(), message);
            }
        }
    }

    /// Reports the blocks inside one that takes only arguments.
    pub(super) fn refuse_blocks(&mut self, block: &Block) {
        for inner in block.body.blocks() {
            let message = format!("`{}` cannot contain blocks", block.ident.as_str());
            self.add_problem(inner.ident.span(), message);
        }
    }

    /// Parses a required text. `missing` is the message if the block lacks it.
    pub(super) fn parse_text(&mut self, block: &Block, name: &str, missing: &str) -> String {
        let Some(attribute) = block.body.get_attribute(name) else {
            self.add_problem(block.ident.span(), missing);
            return String::new();
        };
        let value = self.evaluate(&attribute.value).unwrap_or_default();
        let text = value.as_str().unwrap_or_default().trim();
        if text.is_empty() {
            let message = format!("`{name}` takes a quoted string");
            self.add_problem(attribute.value.span(), message);
        }
        text.to_owned()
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
