//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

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

pub(crate) mod in_cluster {
    #[doc(hidden)]
    pub use rehearse_nomad::journal::JournalError;
}
