//! Boots a Terraform configuration in a test.

use futures::future::BoxFuture;
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _, disclose};
use rehearse_cluster::local::ClusterRequest;
use rehearse_cluster::{Cluster, ClusterBuilder};
use rehearse_nomad::spec::Role;
use rehearse_scenario::runner::UserAgentConfig;

use super::test_host::{TestHost, for_test, print};
use crate::Failure;
pub use crate::from::Terraform;
use crate::from::differences;
#[cfg(feature = "scenarios")]
use crate::runs::NewClusters;
use crate::up::{self, ReadyCluster};

impl Terraform {
    /// Runs the user data of each machine, boots the agents as they are written, and returns their cluster when it is
    /// ready. It prints what was tested, and what was not.
    ///
    /// # Errors
    /// If the cluster would not come up on AWS, with the cause and its line. Also if that cannot be told.
    pub async fn boot(&self) -> Result<Cluster, Failure> {
        self.boot_with(Cluster::builder()).await
    }

    /// Like [`Terraform::boot`]. The builder chooses the programs, e.g. a version of Nomad, or Consul.
    ///
    /// # Errors
    /// As for [`Terraform::boot`].
    pub async fn boot_with(&self, builder: ClusterBuilder) -> Result<Cluster, Failure> {
        for_test(self.start_boxed(builder)).await
    }

    fn start_boxed(&self, builder: ClusterBuilder) -> BoxFuture<'_, Result<Cluster, Failure>> {
        Box::pin(self.start_for_test(builder))
    }

    async fn start_for_test(&self, builder: ClusterBuilder) -> Result<Cluster, Failure> {
        let test = TestHost::new(builder.into_setup()?);
        refuse_own_agents(&test.setup.request)?;
        let ReadyCluster { cluster, coverage } = Box::pin(up::start(
            test.setup.request.clone(),
            Some(self),
            None,
            &test.host(),
        ))
        .await?;
        let cluster = test.setup.adopt(cluster);
        let coverage = coverage.expect("it has a configuration");
        let adoption = cluster.inner().record().spec.adoption.as_ref();
        let tested = differences::tested(adoption.expect("it has agents"), &coverage, true);
        print(&tested);
        for assumed in &coverage.assumed {
            disclose(&format!("assumed: {}", assumed.text));
        }
        Ok(cluster)
    }

    /// Runs the user data, from which the clusters of a rehearsal are then booted. Returns its agents' files.
    #[cfg(feature = "scenarios")]
    pub(super) async fn boot_for_runs(
        &self,
        new: &mut NewClusters,
        test: &TestHost,
    ) -> Result<Vec<UserAgentConfig>, Failure> {
        refuse_own_agents(&test.setup.request)?;
        Box::pin(new.boot(self, &test.host())).await
    }
}

fn refuse_own_agents(request: &ClusterRequest) -> Result<(), Failure> {
    if request
        .fixed_count(Role::Server)
        .or(request.fixed_count(Role::Client))
        .is_some()
    {
        return Err(Failure::input(
            "the Terraform configuration decides how many agents there are: leave out `servers` and `clients`",
        ));
    }
    if !request.client_data.is_empty() {
        return Err(Failure::input(
            "the Terraform configuration decides what the clients have: call `host_volume` and `client_files` on a `Job`",
        ));
    }
    Ok(())
}
