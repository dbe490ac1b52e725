use nomad_harness::prelude::*;

async fn redis_beside(cluster: &Cluster) -> TestResult<ContainerAsync<GenericImage>> {
    let redis = GenericImage::new("localhost/rehearse-test/debian", "13")
        .with_wait_for(WaitFor::message_on_stdout("Ready to accept connections"))
        .with_cmd(["/usr/bin/redis-server", "--protected-mode", "no"]);
    Ok(redis.with_network(cluster.network()?).start().await?)
}

#[tokio::test]
async fn a_job_reaches_redis_unless_that_is_cut_off() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let redis = redis_beside(&cluster).await?;
    let ping = Job::file("jobs/ping.nomad.hcl").var("redis", redis.get_bridge_ip_address().await?);
    cluster.cut_off(redis.id()).await?;
    let error = cluster.deploy(&ping).await.unwrap_err();
    assert!(error.to_string().contains("Could not connect"), "{error}");
    cluster.heal().await?;
    cluster.deploy(ping.var("attempt", 2)).await?;
    Ok(())
}

#[tokio::test]
async fn the_cluster_can_be_removed_before_redis() -> TestResult {
    let cluster = Cluster::builder().servers(1).clients(0).start().await?;
    let redis = redis_beside(&cluster).await?;
    cluster.tear_down().await?;
    assert!(redis.is_running().await?);
    Ok(())
}
