use nomad_harness::prelude::*;

#[tokio::test]
async fn the_machines_form_a_cluster() -> TestResult {
    let builder = Cluster::builder().nomad_version("1.11.3");
    let cluster = Terraform::folder("infra").boot_with(builder).await?;
    assert_eq!(cluster.api().await?.nodes().await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_server_that_is_never_started_is_found() {
    let infra = Terraform::folder("infra").var("start", "enable");
    let error = infra.boot().await.unwrap_err();
    assert!(error.to_string().contains("server.sh.tpl:14"), "{error}");
}
