//! Judges the boot of the Terraform configuration of `run --from`.

use std::collections::BTreeSet;
use std::sync::{Arc, Once};

use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_cluster::progress::ProgressReporter;
use rehearse_first_boot::as_written::ConfigurationBoot;
use rehearse_first_boot::from_terraform::ConfigurationCoverage;
use rehearse_first_boot::verdict::BootFinding as _;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_scenario::runner::UserAgentConfig;

use super::from::{Boot, BootedConfiguration};
use super::{NewClusters, differences};
use crate::failure::Failure;
use crate::from::{ExecutedConfiguration, Terraform, as_written};
use crate::host::{CallingProgram, Printer};

struct JudgedBoot {
    /// The machines, if scenarios run on them instead of the secured cluster.
    as_written: Option<Arc<ConfigurationBoot>>,
    coverage: ConfigurationCoverage,
    described: Once,
}

impl NewClusters {
    /// Judges the boot of a configuration, from which the clusters are then created. Returns its agents' files.
    pub async fn boot(
        &mut self,
        terraform: &Terraform,
        keep: bool,
        host: &CallingProgram<'_>,
    ) -> Result<Vec<UserAgentConfig>, Failure> {
        let mut request = self.for_run(keep);
        let mut source = ExecutedConfiguration::read(terraform, &mut request, host).await?;
        let booted = source.boot(terraform, &request, host).await;
        let name = &request.spec.name;
        if booted.is_err() && keep && host.root().cluster(name).exists() {
            host.printer.message(&format!(
                "kept: cluster `{name}` (rehearse logs {name}; rehearse down {name})"
            ));
        }
        if let Some(cluster) = booted? {
            cluster.tear_down(&ProgressReporter::silent()).await?;
        }
        self.request.why_newer = request.why_newer;
        self.from = Some(BootedConfiguration {
            spec: request.spec,
            origin: request.origin,
            boot: Box::new(JudgedBoot {
                as_written: source.machines.ok().filter(|machines| machines.is_kept),
                coverage: source.coverage,
                described: Once::new(),
            }),
        });
        Ok(source.agent_files)
    }
}

impl Boot for JudgedBoot {
    fn adapt(&self, request: &mut ClusterRequest) {
        if let Some(machines) = &self.as_written {
            *request = as_written(request, machines);
        }
    }

    fn describe(&self, cluster: &LocalCluster, printer: &dyn Printer) {
        let Some(adoption) = &cluster.record().spec.adoption else {
            return;
        };
        self.described.call_once(|| {
            let mut coverage = self.coverage.clone().with_engine(cluster.record());
            // The result of the run has the warning.
            coverage.problem = None;
            if let Some(why) = coverage.why_not_ready() {
                printer.progress(&format!("the cluster has started, but {why}"));
            }
            for line in differences::tested(adoption, &coverage, printer.is_verbose()).lines() {
                printer.progress(line);
            }
        });
    }

    fn findings(&self, cluster: &LocalCluster) -> Vec<RunFinding> {
        let Some(adoption) = &cluster.record().spec.adoption else {
            return vec![
                RunFindingKind::Note.with("these servers do not have the settings of `--from`"),
            ];
        };
        let coverage = self.coverage.clone().with_engine(cluster.record());
        let mut findings = Vec::from_iter(coverage.problem.map(as_warning));
        let changes = adoption
            .agents
            .iter()
            .flat_map(|agent| &agent.substitutions);
        let keys: BTreeSet<&str> = changes.map(|change| change.key.as_str()).collect();
        if !keys.is_empty() {
            let keys = Vec::from_iter(keys).join(", ");
            findings.push(RunFindingKind::Note.with(format!("changed here: {keys}")));
        }
        [findings, coverage.assumed, coverage.not_tested].concat()
    }
}

/// The user has allowed a boot that fails, so it does not fail the run. A warning has one line.
fn as_warning(mut problem: RunFinding) -> RunFinding {
    problem.text = Vec::from_iter(problem.verdict().lines().map(str::trim)).join("; ");
    problem.kind = RunFindingKind::Warning;
    problem
}
