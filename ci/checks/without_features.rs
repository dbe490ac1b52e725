//! The tests of a crate that turns on no feature of the library, or only `scenarios`. `features.sh` runs them.

use nomad_harness::prelude::*;

fn on_nomad() -> ClusterBuilder {
    Cluster::builder().engine(EngineKind::Binary).servers(1)
}

#[tokio::test]
async fn a_shared_cluster_runs_a_sample_job_in_a_closed_network() -> TestResult {
    let cluster = on_nomad().closed_network(&[]).shared().await?;
    cluster.deploy(Job::file("jobs/whoami.nomad.hcl")).await?;
    Ok(())
}

#[tokio::test]
async fn agents_run_as_processes() -> TestResult {
    let cluster = on_nomad().as_processes().start().await?;
    cluster.deploy(Job::file("jobs/whoami.nomad.hcl")).await?;
    Ok(())
}

#[tokio::test]
async fn simulated_agents_name_their_feature() {
    let builder = Cluster::builder().engine(EngineKind::Simulator);
    let error = builder.start().await.err().expect("it is refused");
    assert!(error.to_string().contains("feature `simulator`"), "{error}");
}

#[cfg(feature = "scenarios")]
mod with_scenarios {
    use super::*;

    #[tokio::test]
    async fn a_scenario_passes() -> TestResult {
        let builder = Cluster::builder().engine(EngineKind::Binary);
        let rehearsal = Rehearsal::new("leader-failover").cluster(builder);
        rehearsal.verify().await?;
        Ok(())
    }

    #[tokio::test]
    async fn the_jobs_of_a_terraform_configuration_name_their_feature() {
        let rehearsal = Rehearsal::new("app").cluster(on_nomad());
        let error = rehearsal.job(Job::file("infra")).run().await.unwrap_err();
        assert!(error.to_string().contains("feature `terraform`"), "{error}");
    }
}
