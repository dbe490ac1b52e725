//! The Terraform configuration of `run --from`, from which clusters are created.

use futures::future::BoxFuture;
use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::ClusterSpec;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::Step;

use crate::failure::Failure;
use crate::host::CallingProgram;

/// A configuration whose user data has run.
pub struct BootedConfiguration {
    pub(super) spec: ClusterSpec,
    pub(super) origin: Vec<RunFinding>,
    pub(super) secrets: RunSecrets,
    pub(super) boot: Box<dyn Boot>,
}

/// What runs need to know of a boot. Its types exist only with the feature `terraform`.
pub(super) trait Boot: Send + Sync {
    /// Starts the agents with their machines' files, and judges that.
    fn start<'a>(
        &'a self,
        request: &'a ClusterRequest,
        host: &'a CallingProgram<'a>,
        interrupt: &'a Interrupt,
    ) -> BoxFuture<'a, Result<LocalCluster, Failure>>;
    /// Returns what a report must say about the boot, because the cluster's folder is removed.
    fn findings(&self, cluster: &LocalCluster) -> Vec<RunFinding>;
}

/// Returns whether a scenario checks the user's agent files with the next version of Nomad.
pub fn checks_agent_files(scenario: &Scenario) -> bool {
    scenario
        .steps
        .iter()
        .any(|step| matches!(step, Step::AfterUpgrade(_)))
}

/// Returns whether a scenario runs on the cluster of `--from`. The others get servers without clients, for a snapshot
/// or to check an upgrade.
pub fn runs_on_configuration(scenario: &Scenario, has_snapshot: bool) -> bool {
    scenario.clients > 0 || !(has_snapshot || checks_agent_files(scenario))
}
