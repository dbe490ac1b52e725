//! Boots the Terraform configuration of `run --from`, for each cluster that the runs need.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use futures::future::BoxFuture;
use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_cluster::progress::ProgressReporter;
use rehearse_first_boot::from_terraform::ConfigurationCoverage;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::remedy::UserOption;
use rehearse_scenario::runner::UserAgentConfig;

use super::NewClusters;
use super::from::{Boot, BootedConfiguration};
use crate::failure::Failure;
use crate::from::{BootedCluster, ExecutedConfiguration, Terraform, differences};
use crate::host::{CallingProgram, Printer};

struct Machines {
    source: ExecutedConfiguration,
    /// That of the first cluster.
    coverage: OnceLock<ConfigurationCoverage>,
}

impl NewClusters {
    /// Runs the user data of a configuration, from which the clusters are then booted. Returns its agents' files.
    pub async fn boot(
        &mut self,
        terraform: &Terraform,
        host: &CallingProgram<'_>,
    ) -> Result<Vec<UserAgentConfig>, Failure> {
        let mut request = self.for_run(false);
        let mut source = ExecutedConfiguration::read(terraform, &mut request, host).await?;
        let agent_files = std::mem::take(&mut source.agent_files);
        self.request.why_newer = request.why_newer;
        self.from = Some(BootedConfiguration {
            spec: request.spec,
            origin: request.origin,
            secrets: source.secrets.clone(),
            boot: Box::new(Machines {
                source,
                coverage: OnceLock::new(),
            }),
        });
        Ok(agent_files)
    }
}

impl Machines {
    async fn boot(
        &self,
        request: &ClusterRequest,
        host: &CallingProgram<'_>,
        interrupt: &Interrupt,
    ) -> Result<LocalCluster, Failure> {
        let booted = self.source.boot(request, host, || interrupt.raised()).await;
        let name = &request.spec.name;
        if booted.is_err() && request.keep && host.root().cluster(name).exists() {
            host.printer.message(&format!(
                "kept: cluster `{name}` (rehearse logs {name}; rehearse down {name})"
            ));
        }

        let BootedCluster { cluster, coverage } = booted?;
        if cluster
            .as_written()
            .is_some_and(|api| api.is_judged_by_logs)
        {
            cluster.tear_down(&ProgressReporter::silent()).await?;
            let why = "the agents form a cluster, but no scenario can run, because their API is closed to this computer";
            return Err(Failure::not_passed(Exit::Inconclusive, why.to_owned()));
        }
        self.coverage.get_or_init(|| {
            describe(&cluster, &coverage, host.printer);
            coverage
        });
        Ok(cluster)
    }
}

/// Shows how a cluster differs from the configuration.
fn describe(cluster: &LocalCluster, coverage: &ConfigurationCoverage, printer: &dyn Printer) {
    if let Some(why) = coverage.why_not_ready() {
        printer.progress(&format!("the cluster has started, but {why}"));
    }
    if let Some(adoption) = &cluster.record().spec.adoption {
        for line in differences::tested(adoption, coverage, printer.is_verbose()).lines() {
            printer.progress(line);
        }
    }
}

impl Boot for Machines {
    fn start<'a>(
        &'a self,
        request: &'a ClusterRequest,
        host: &'a CallingProgram<'a>,
        interrupt: &'a Interrupt,
    ) -> BoxFuture<'a, Result<LocalCluster, Failure>> {
        Box::pin(self.boot(request, host, interrupt))
    }

    fn findings(&self, cluster: &LocalCluster) -> Vec<RunFinding> {
        let (Some(adoption), Some(coverage)) =
            (&cluster.record().spec.adoption, self.coverage.get())
        else {
            return vec![RunFindingKind::Note.with(format!(
                "these servers do not have the settings of {}",
                UserOption::From
            ))];
        };
        let agents = adoption.agents.iter();
        let changes = agents.flat_map(|agent| &agent.substitutions);
        let keys = BTreeSet::from_iter(changes.map(|change| change.key.as_str()));
        let keys = Vec::from_iter(keys).join(", ");
        let changed = RunFindingKind::Note.with(format!("changed here: {keys}"));
        [&[changed][..], &coverage.assumed, &coverage.not_tested].concat()
    }
}
