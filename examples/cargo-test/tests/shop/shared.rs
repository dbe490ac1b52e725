use nomad_harness::prelude::*;

/// Each of these tests leaves a job and a variable behind, and must not find those of the others.
async fn finds_a_clean_cluster() -> TestResult<Cluster> {
    let cluster = Cluster::builder().shared().await?;
    let api = cluster.api().await?;
    assert_eq!(api.jobs_with_prefix("").await?, [""; 0]);
    let left = api.get_value("var/shop", &Default::default()).await;
    assert_eq!(left.err().and_then(|error| error.status()), Some(404));
    for agent in cluster.agents() {
        agent.api().leader().await?;
    }
    let job = Job::file("jobs/migrate.nomad.hcl").nomad_var("shop", "open", true);
    cluster.deploy(job).await?;
    Ok(cluster)
}

macro_rules! small_tests {
    ($($name:ident)*) => {$(
        #[tokio::test]
        async fn $name() -> TestResult {
            finds_a_clean_cluster().await.map(drop)
        }
    )*};
}

small_tests!(small_0 small_1 small_2 small_3 small_4 small_5 small_6 small_7 small_8 small_9);

#[tokio::test]
async fn a_fault_is_not_passed_on() -> TestResult {
    let cluster = finds_a_clean_cluster().await?;
    cluster.clients().next().unwrap().kill().await?;
    drop(cluster);
    finds_a_clean_cluster().await?;
    Ok(())
}

#[tokio::test]
async fn a_test_without_a_fault_passes_its_cluster_on() -> TestResult {
    let builder = Cluster::builder().name("only-ours").servers(1).clients(1);
    let token = builder
        .clone()
        .shared()
        .await?
        .env()
        .await?
        .remove("NOMAD_TOKEN");
    assert!(builder.shared().await?.env().await?.remove("NOMAD_TOKEN") == token);
    Ok(())
}
