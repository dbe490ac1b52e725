//! The reasons why a machine could not be changed.

use rehearse_nomad::journal::JournalError;
use rehearse_nomad::poll::PollError;
use rehearse_nomad::spec::AgentName;

use super::super::discovery::Refused;
use crate::aws::AwsError;

/// Why an action on a machine failed.
#[derive(Debug, thiserror::Error)]
pub enum MachineError {
    /// The machine must not be changed.
    #[error(transparent)]
    Refused(#[from] Refused),
    /// The cluster has no agent with this name.
    #[error("there is no agent `{agent}` (there are {known})")]
    NoAgent {
        agent: AgentName,
        /// The names of all agents.
        known: String,
    },
    /// The journal cannot be written.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// AWS returned an error.
    #[error(transparent)]
    Aws(#[from] AwsError),
    /// Waiting for it has failed.
    #[error(transparent)]
    Waited(#[from] PollError),
    /// The script on the machine failed.
    #[error("the script on `{instance_id}` ended with status `{status}`, exit code {code}: {said}")]
    Script {
        instance_id: String,
        /// The status in Systems Manager.
        status: String,
        /// The exit code.
        code: i64,
        /// The last line of its output.
        said: String,
    },
    /// This can only be done with Nomad's API.
    #[error("the node of `{agent}` can only be made eligible by Nomad")]
    ByNomad { agent: AgentName },
    /// A terminated machine cannot be started again.
    #[error("`{agent}` was terminated, which cannot be undone here")]
    Terminated { agent: AgentName },
}

impl MachineError {
    /// Returns a hint for the user.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Refused(error) => Some(error.hint()),
            Self::Aws(error) => error.hint(),
            Self::Terminated { .. } => {
                Some("terraform apply    # creates a new machine".to_owned())
            }
            _ => None,
        }
    }
}
