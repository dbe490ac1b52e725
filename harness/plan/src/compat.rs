//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use std::path::Path;

use rehearse_terraform::Inputs;

use crate::aws::AwsCluster;

impl AwsCluster {
    /// The former name of [`fill_in_placeholders`](Self::fill_in_placeholders).
    #[doc(hidden)]
    pub fn stand_in(&mut self, dir: &Path, inputs: &Inputs) {
        self.fill_in_placeholders(dir, inputs);
    }
}

pub(crate) mod in_aws {
    #[doc(hidden)]
    pub use crate::aws::MachineComparison as Witness;
}

pub(crate) mod in_job_check {
    #[doc(hidden)]
    pub use crate::job_check::{CheckOptions as Ground, Position as Place};
}

pub(crate) mod in_lint {
    #[doc(hidden)]
    pub use crate::job_check::{JobFile, JobFileError};
}
