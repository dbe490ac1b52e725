//! Starts one cluster, for `rehearse up` and for tests.

use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_first_boot::from_terraform::ConfigurationCoverage;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};

use crate::deploy::{UserJobFiles, read_for_new_cluster};
use crate::failure::Failure;
use crate::from::{BootedCluster, ExecutedConfiguration, Terraform};
use crate::host::CallingProgram;
use crate::ignored_settings;

/// A cluster that is ready.
pub struct ReadyCluster {
    pub cluster: LocalCluster,
    /// What the boot of its Terraform configuration has tested.
    pub coverage: Option<ConfigurationCoverage>,
}

impl ReadyCluster {
    /// Returns the findings of the kind [`RunFindingKind::Assumed`] of its configuration's boot.
    pub fn assumptions(&self) -> impl Iterator<Item = &RunFinding> {
        let all = self.coverage.iter().flat_map(|coverage| &coverage.assumed);
        all.filter(|finding| finding.kind == RunFindingKind::Assumed)
    }
}

/// Starts a cluster that fits the jobs. With a configuration, it is the one that its machines form.
pub async fn start(
    mut request: ClusterRequest,
    from: Option<&Terraform>,
    jobs: Option<&UserJobFiles>,
    host: &CallingProgram<'_>,
) -> Result<ReadyCluster, Failure> {
    let mut source = None;
    if let Some(terraform) = from {
        source = Some(ExecutedConfiguration::read(terraform, &mut request, host).await?);
    }
    if let Some(jobs) = jobs {
        read_for_new_cluster(&jobs.all(), &request, host).await?;
        jobs.adapt_cluster(&mut request);
        request.why_newer = request.why_newer.or_else(|| jobs.why_newer_nomad([]));
    }
    let (cluster, coverage) = match source {
        Some(source) => {
            let BootedCluster { cluster, coverage } =
                source.boot(&request, host, host.interrupted).await?;
            (cluster, Some(coverage))
        }
        None => {
            request.validate()?;
            let docker = host.connect(&request).await?;
            let view = host.printer.view();
            let interrupted = (host.interrupted)();
            let started = request.start(host.environment, docker, (*view).as_ref(), interrupted);
            (started.await?, None)
        }
    };
    for warning in ignored_settings::warnings(&cluster).await {
        host.printer.message(&format!("warning: {warning}"));
    }
    Ok(ReadyCluster { cluster, coverage })
}
