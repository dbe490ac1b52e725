use nomad_harness::prelude::*;

#[tokio::test]
async fn a_killed_leader_is_replaced_and_answers_after_its_start() -> TestResult {
    let builder = Cluster::builder().nomad_version("1.11.3");
    let cluster = builder.clients(1).start().await?;
    let old = cluster.leader().await?;
    old.kill().await?;
    assert_ne!(cluster.leader().await?.name(), old.name());
    old.start().await?;
    old.api().stale().leader().await?;
    Ok(())
}

#[tokio::test]
async fn a_partitioned_leader_is_replaced_and_votes_again() -> TestResult {
    let builder = Cluster::builder().nomad_version("1.11.3");
    let cluster = builder.clients(1).start().await?;
    let old = cluster.leader().await?;
    old.isolate().await?;
    assert_ne!(cluster.leader().await?.name(), old.name());
    cluster.heal().await?;
    assert_eq!(old.api().peers().await?.len(), 3);
    Ok(())
}

#[tokio::test]
async fn the_api_is_not_that_of_a_frozen_server() -> TestResult {
    let cluster = Cluster::builder().clients(1).start().await?;
    cluster.leader().await?.pause().await?;
    assert_eq!(cluster.api().await?.nodes().await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_drain_moves_the_shop() -> TestResult {
    let cluster = Cluster::builder().servers(1).start().await?;
    let shop = cluster.deploy(crate::shop().var("count", 1)).await?;
    let instance = shop.instances().await?.remove(0);
    let client = instance.client();
    cluster.drain(client).await?;
    shop.settled().await?;
    assert_ne!(shop.instances().await?[0].client().name(), client.name());
    Ok(())
}

#[tokio::test]
async fn a_plain_http_client_outlives_the_leader() -> TestResult {
    let cluster = Cluster::builder().nomad_version("1.11.3").start().await?;
    let env = cluster.proxy_env()?;
    let jobs = format!("{}/v1/jobs", env["NOMAD_ADDR"]);
    assert_eq!(reqwest::get(&jobs).await?.status(), 403);
    cluster.leader().await?.kill().await?;
    cluster.leader().await?;
    let request = reqwest::Client::new()
        .get(&jobs)
        .bearer_auth(&env["NOMAD_TOKEN"]);
    assert_eq!(request.send().await?.status(), 200);
    Ok(())
}

#[tokio::test]
async fn a_healed_client_gets_work_again() -> TestResult {
    let cluster = Cluster::builder().servers(1).clients(1).start().await?;
    let client = cluster.clients().next().unwrap();
    cluster.inject(Fault::Ineligible, client).await?;
    client.kill().await?;
    cluster.heal().await?;
    cluster.deploy("jobs/migrate.nomad.hcl").await?;
    Ok(())
}
