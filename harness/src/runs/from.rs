//! The Terraform configuration of `run --from`, from which clusters are created.

use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::spec::ClusterSpec;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::Step;

use crate::host::Printer;

/// A configuration whose boot has been judged.
pub struct BootedConfiguration {
    pub(super) spec: ClusterSpec,
    pub(super) origin: Vec<RunFinding>,
    pub(super) boot: Box<dyn Boot>,
}

/// What runs need to know of a boot. Its types exist only with the feature `terraform`.
pub(super) trait Boot: Send + Sync {
    /// Changes the request for a cluster, if scenarios run on the machines as they are written.
    fn adapt(&self, request: &mut ClusterRequest);
    /// Shows how a cluster differs from the configuration, unless that was shown for an earlier one.
    fn describe(&self, cluster: &LocalCluster, printer: &dyn Printer);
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
