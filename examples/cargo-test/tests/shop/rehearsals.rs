use nomad_harness::prelude::*;

#[tokio::test]
async fn a_rollout_of_the_shop_loses_no_request() -> TestResult {
    let rehearsal = Rehearsal::new("job-rollout").job("jobs/web.nomad.hcl");
    let report = rehearsal.request("http://web/").run().await?;
    assert!(report.measure("rollout_ms")? < 120_000.0);
    Ok(())
}

#[tokio::test]
async fn a_comparison_finds_another_setting() -> TestResult {
    let rehearsal = Rehearsal::new("mutual-tls-refusals");
    let first = rehearsal
        .run_on(&Cluster::builder().shared().await?)
        .await?;
    let other = Cluster::builder().set("server.heartbeat_grace", "25s");
    let second = rehearsal.cluster(other).run().await?;
    compare(&first, &second, Gate::Verdicts)?;
    let drift = compare(&first, &second, Gate::All).unwrap_err();
    assert!(drift.to_string().contains("heartbeat_grace"), "{drift}");
    Ok(())
}

#[tokio::test]
async fn a_skipped_scenario_is_an_error() {
    let rehearsal = Rehearsal::new("follower-dies").cluster(Cluster::builder().servers(1));
    let error = rehearsal.run().await.unwrap_err();
    assert!(error.to_string().contains("is skipped"), "{error}");
}

#[tokio::test]
async fn a_scenario_that_would_not_run_the_job_is_an_error() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let rehearsal = Rehearsal::new("acl-default-deny").job("jobs/web.nomad.hcl");
    let error = rehearsal.run_on(&cluster).await.unwrap_err();
    assert!(
        error.to_string().contains("would not run your jobs"),
        "{error}"
    );
    Ok(())
}
