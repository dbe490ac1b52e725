//! Released functions that have another name now. Other aliases stand at their old paths.

use rehearse_nomad::spec::AgentName;

use crate::cluster::{LeverError, Machines};

impl Machines {
    /// The old name of [`Machines::record_drain`].
    ///
    /// # Errors
    /// [`LeverError`].
    pub async fn node_goes(&self, agent: &AgentName, draining: bool) -> Result<(), LeverError> {
        self.record_drain(agent, draining).await
    }
}
