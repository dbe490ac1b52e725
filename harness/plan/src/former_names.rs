//! Released functions that have another name now. Other aliases stand at their old paths.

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
