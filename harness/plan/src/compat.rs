//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use std::path::Path;

use rehearse_terraform::VariableInputs;

use crate::aws::AwsCluster;

impl AwsCluster {
    /// The former name of [`fill_in_placeholders`](Self::fill_in_placeholders).
    #[doc(hidden)]
    pub fn stand_in(&mut self, dir: &Path, inputs: &VariableInputs) {
        self.fill_in_placeholders(dir, inputs);
    }
}

pub(crate) mod in_aws {
    #[doc(hidden)]
    pub use crate::aws::MachineComparison as Witness;
    #[doc(hidden)]
    pub use crate::aws::{
        AgentConfigEntry as Setting, CloudInitScript as Step, InstanceMetadataOptions as Metadata,
        MachineVolume as Disk, MergedAgentConfig as AgentFiles, PackerImage as Image,
        PlannedMachine as Machine, ProvisioningStep as Setup, RuleDirection as Direction,
        RulePeer as Peer, SecurityGroupRule as Rule, TerraformFact as Fact,
        TerraformSecrets as Secrets, TextOrigins as Places, UnparsedAgentFile as Unreadable,
        UserDataRollout as Rollout,
    };
}

pub(crate) mod in_aws_user_data_parts {
    #[doc(hidden)]
    pub use crate::aws::parts::UserDataPart as Part;
}

pub(crate) mod in_job_check {
    #[doc(hidden)]
    pub use crate::job_check::{CheckOptions as Ground, FilePosition as Place};
    #[doc(hidden)]
    pub use crate::job_check::{
        CheckedJobFile as Checked, JobFileReadError as FileError, JobFinding as Finding,
        JobFindingSeverity as Severity, JobFindingSubject as About,
    };
}

pub(crate) mod in_lint {
    #[doc(hidden)]
    pub use crate::job_check::{JobFileError, JobFileToCheck as JobFile};
    #[doc(hidden)]
    pub use crate::lint::{LintFinding as Finding, LintImpact as Effect, LintSeverity as Severity};
}
