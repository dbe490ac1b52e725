//! The ways in which a run can fail, and which of them a busy machine can explain.

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepFailureKind {
    /// Something did not happen in time, or was not there yet.
    TooLate,
    /// An agent or a task did not answer.
    NoAnswer,
    /// A leader, a node or an instance was given up, as it is after late heartbeats or checks.
    GivenUp,
    /// An answer or an output is not the expected one.
    WrongAnswer,
    /// Nomad refuses a request or a file.
    Refused,
    /// A step names something that the cluster does not have.
    NotFound,
    /// Something happened that must never happen, e.g. a lost write, or two leaders in one term.
    BrokenPromise,
    /// A task cannot start, or finds no node.
    CannotRun,
    /// A job's own settings or program cause the failure.
    MistakeInJob,
    /// The new version of a job is the same as the old one.
    NothingChanged,
}

impl StepFailureKind {
    /// Returns whether the same run could have passed on a calm machine.
    pub fn load_can_explain(self) -> bool {
        match self {
            Self::TooLate | Self::NoAnswer | Self::GivenUp => true,
            Self::WrongAnswer
            | Self::Refused
            | Self::NotFound
            | Self::BrokenPromise
            | Self::CannotRun
            | Self::MistakeInJob
            | Self::NothingChanged => false,
        }
    }
}
