//! The syntax of a step in a script: a block with the name of the step, a label for some steps, and the
//! arguments of the step and its label.

use crate::fault::{AnyFault, Fault};
use crate::grammar::{Arg, Args};
use crate::probe::{ADDED_PROBES, AnyProbe, Condition};
use crate::workload::Workload;

use super::Step;

/// The syntax of a kind of step.
pub struct Form {
    /// The block's type.
    pub name: &'static str,
    /// What it does, in one sentence.
    pub about: &'static str,
    /// The kind of its label.
    pub label: Label,
    /// Its own arguments, without those of its label.
    pub args: &'static [Arg],
    /// Which arguments depend on each other.
    pub choice: Choice,
    /// Whether it contains other steps.
    pub steps: bool,
    /// An example as it could be in a script.
    pub example: &'static str,
    /// Creates the step from a block that was already checked.
    pub build: fn(Statement) -> Step,
}

impl Form {
    /// A block without a label, arguments or steps inside. Each form sets the last four fields itself.
    pub(super) const USUAL: Self = Self {
        label: Label::None,
        args: &[],
        choice: Choice::Free,
        steps: false,
        name: "",
        about: "",
        example: "",
        build: |_| unreachable!("the tests build the example of every form"),
    };
}

/// What a block's label contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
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
pub enum Choice {
    /// None.
    Free,
    /// Exactly one of these must be given.
    ExactlyOne(&'static [&'static str]),
    /// At least one of these must be given.
    AtLeastOne(&'static [&'static str]),
}

/// The parsed label of a block.
#[derive(Clone, Debug, PartialEq)]
pub enum Object {
    /// A probe with its arguments.
    Probe(Condition),
    /// A fault.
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
pub struct Statement {
    /// Its parsed label.
    pub object: Option<Object>,
    /// Its own arguments.
    pub args: Args,
    /// The steps that it contains.
    pub steps: Vec<Step>,
}

macro_rules! objects {
    ($($get:ident, $variant:ident, $of:ty;)*) => {$(
        pub(super) fn $get(&self) -> $of {
            match &self.object {
                Some(Object::$variant(value)) => value.clone(),
                other => panic!("the reader rules out {other:?} here"),
            }
        }
    )*};
}

impl Statement {
    /// The key of the label in `args`. [`Object`] cannot hold an added fault or probe.
    pub(crate) const LABEL: &str = "(label)";

    pub(crate) fn fault(&self) -> AnyFault {
        if let Some(Object::Fault(fault)) = self.object {
            return fault.into();
        }
        AnyFault::named(&self.args.text(Self::LABEL)).expect("the reader has found it")
    }

    pub(crate) fn probe(&self) -> AnyProbe {
        if let Some(Object::Probe(condition)) = &self.object {
            return AnyProbe::Released(condition.clone());
        }
        let label = self.args.text(Self::LABEL);
        let word = ADDED_PROBES.iter().find(|word| word.name == label);
        (word.expect("the reader has found it").build)(&self.args)
    }

    objects! {
        workload, Workload, Workload;
        measure, Measure, String;
        region, Region, String;
    }
}
