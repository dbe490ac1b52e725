//! The parts of a job that Nomad supports, but the simulator does not.

/// Its message is a noun phrase.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum UnsimulatedPart {
    /// An attribute or a block, with the type of the block around it.
    #[error("`{name}` in `{block}`")]
    Field { name: String, block: String },
    #[error("a check of a service whose provider is not Nomad")]
    CheckOfOtherProvider,
    #[error("check protocol `{0}`")]
    CheckProtocol(String),
    #[error("a second `network` block")]
    SecondNetwork,
    #[error("network mode `{0}`")]
    NetworkMode(String),
    /// What [`crate::template::not_simulated`] has found.
    #[error("{0}")]
    Template(String),
}

impl UnsimulatedPart {
    pub(super) fn field(name: &str, block: &str) -> Self {
        Self::Field {
            name: name.to_owned(),
            block: block.to_owned(),
        }
    }
}
