use nomad_harness::prelude::*;

#[tokio::test]
async fn the_variables_choose_what_runs() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    if std::env::var_os("REHEARSE_NOMAD_BINARY").is_some() {
        assert_eq!(cluster.engine().kind, "binary");
    } else {
        assert_eq!(cluster.engine().kind, std::env::var("REHEARSE_ENGINE")?);
    }
    Ok(())
}

#[tokio::test]
async fn the_code_wins() -> TestResult {
    let builder = Cluster::builder().engine(EngineKind::Simulator);
    let cluster = builder
        .nomad_version("1.9.7")
        .servers(1)
        .clients(0)
        .start()
        .await?;
    assert_eq!(
        cluster.engine().label(),
        "SIMULATED agent (follows Nomad 1.9.7)"
    );
    Ok(())
}

#[tokio::test]
async fn an_error_reads_well_with_debug() {
    let builder = Cluster::builder().nomad_binary("no/nomad");
    let error = builder.start().await.unwrap_err();
    assert!(
        format!("{error:?}").starts_with(&error.to_string()),
        "{error:?}"
    );
    assert!(error.to_string().contains("no/nomad"), "{error}");
}
