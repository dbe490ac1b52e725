use nomad_harness::prelude::*;

#[tokio::test]
async fn the_shop_answers_after_the_leader_has_died() -> TestResult {
    let cluster = Cluster::builder().start().await?;
    let job = Job::file("jobs/web.nomad.hcl").var("greeting", "welcome");
    let web = cluster.deploy(job).await?;
    cluster.leader().await?.kill().await?;
    let page = reqwest::get(web.url("http").await?).await?;
    assert_eq!(page.text().await?, "welcome");
    Ok(())
}

#[tokio::test]
async fn changes_of_the_job_are_named_and_a_wrong_port_is_refused() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let web = cluster.deploy("jobs/web.nomad.hcl").await?;
    assert!(web.changes().concat().contains("eu-west-1a"), "{web:?}");
    let error = web.url("htpp").await.unwrap_err();
    assert!(error.to_string().contains("did you mean `http`"), "{error}");
    Ok(())
}
