//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use rehearse_nomad::spec::AgentName;

use crate::cluster::{LiveMachines, MachineError};

impl LiveMachines {
    /// The old name of [`LiveMachines::record_drain`].
    ///
    /// # Errors
    /// [`MachineError`].
    pub async fn node_goes(&self, agent: &AgentName, draining: bool) -> Result<(), MachineError> {
        self.record_drain(agent, draining).await
    }
}

pub(crate) mod in_aws {
    #[doc(hidden)]
    pub use crate::aws::{
        AwsClient as Aws, AwsRetryPolicy as Patience, Ec2Instance as Instance,
        SsmInvocation as Invocation,
    };
}

pub(crate) mod in_cluster {
    #[doc(hidden)]
    pub use crate::cluster::ApiConnectError as AccessError;
    #[doc(hidden)]
    pub use crate::cluster::{
        ApiCredentialFiles as Access, AwsClusterDescription as Attachment, AwsTimeouts as Waits,
        LiveMachines as Machines, MachineChange as Done, MachineDiscovery as Discovery,
        MachineError as LeverError, MachineJournal as Journal, MachineJournalEntry as Entry,
    };
    #[doc(hidden)]
    pub use rehearse_nomad::journal::JournalError;
}
