//! Stands in for `boot.rs` without the feature `terraform`.
//!
//! The type stays, because the compiler would not name the feature for one that is missing from `prelude::*`.

use rehearse_scenario::runner::UserAgentConfig;

use super::test_host::TestHost;
use crate::Failure;
#[cfg(feature = "scenarios")]
use crate::runs::NewClusters;

/// A Terraform configuration. Only the feature `terraform` can create one.
#[derive(Clone)]
pub enum Terraform {}

/// No type has this trait.
#[diagnostic::on_unimplemented(
    message = "`Terraform` needs the feature `terraform` of `nomad-harness`",
    label = "add that feature in Cargo.toml"
)]
pub trait NeedsFeature {
    fn never(self) -> Terraform;
}

impl Terraform {
    /// A call does not compile without the feature `terraform`.
    pub fn folder(dir: impl NeedsFeature) -> Self {
        dir.never()
    }

    #[cfg(feature = "scenarios")]
    pub(super) async fn boot_for_runs(
        &self,
        _: &mut NewClusters,
        _: &TestHost,
    ) -> Result<Vec<UserAgentConfig>, Failure> {
        match *self {}
    }
}
