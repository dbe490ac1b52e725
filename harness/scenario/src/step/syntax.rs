//! The syntax of a step in a script: a block with the name of the step, a label for some steps, and the
//! arguments of the step and its label.

use super::Step;
use crate::fault::Fault;
use crate::grammar::{ArgumentSyntax, KeywordArguments, Topic};
use crate::probe::Condition;
use crate::workload::Workload;

/// The syntax of a kind of step.
pub struct StepSyntax {
    /// The block's type.
    pub name: &'static str,
    /// Where the reference lists it.
    pub topic: Topic,
    /// What it does, in one sentence.
    pub about: &'static str,
    /// The kind of its label.
    pub label: BlockLabelKind,
    /// Its own arguments, without those of its label.
    pub args: &'static [ArgumentSyntax],
    /// Which arguments depend on each other.
    pub choice: ArgumentDependency,
    /// Whether it contains other steps.
    pub steps: bool,
    /// An example as it could be in a script.
    pub example: &'static str,
    /// Creates the step from a block that was already checked.
    pub build: fn(ParsedStepBlock) -> Step,
}

impl StepSyntax {
    /// A block without a label, arguments or steps inside. Each form sets the last five fields itself.
    pub(super) const USUAL: Self = Self {
        label: BlockLabelKind::None,
        args: &[],
        choice: ArgumentDependency::Free,
        steps: false,
        name: "",
        topic: Topic::Checks,
        about: "",
        example: "",
        build: |_| unreachable!("the tests build the example of every form"),
    };
}

/// What a block's label contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BlockLabelKind {
    /// It has no label.
    None,
    /// The name of a probe. The block also has the probe's arguments.
    Probe,
    /// The name of a fault.
    Fault,
    /// The name of a workload. The block also has the workload's arguments.
    Workload,
    /// The name of a measurement of an earlier step.
    Measure,
    /// The name of a region.
    Region,
}

/// Which arguments depend on each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ArgumentDependency {
    /// None.
    Free,
    /// Only one of these may be given.
    AtMostOne(&'static [&'static str]),
    /// At least one of these must be given.
    AtLeastOne(&'static [&'static str]),
}

/// The parsed label of a block.
#[derive(Clone, Debug, PartialEq)]
pub enum BlockLabel {
    /// A probe with its arguments.
    Probe(Condition),
    Fault(Fault),
    /// A workload with its arguments.
    Workload(Workload),
    /// The name of a measurement.
    Measure(String),
    /// The name of a region.
    Region(String),
}

/// A block that was parsed and checked.
#[derive(Clone, Debug, Default)]
pub struct ParsedStepBlock {
    /// Its parsed label.
    pub object: Option<BlockLabel>,
    /// Its own arguments.
    pub args: KeywordArguments,
    /// The steps that it contains.
    pub steps: Vec<Step>,
}

macro_rules! objects {
    ($($get:ident, $variant:ident, $of:ty;)*) => {$(
        pub(crate) fn $get(&self) -> $of {
            match &self.object {
                Some(BlockLabel::$variant(value)) => value.clone(),
                other => panic!("the reader rules out {other:?} here"),
            }
        }
    )*};
}

impl ParsedStepBlock {
    objects! {
        probe, Probe, Condition;
        fault, Fault, Fault;
        workload, Workload, Workload;
        measure, Measure, String;
        region, Region, String;
    }
}
