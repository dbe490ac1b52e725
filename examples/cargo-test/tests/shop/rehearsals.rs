use nomad_harness::FindingKind;
use nomad_harness::prelude::*;

use crate::{PROGRAM, shop};

#[tokio::test]
#[ignore = "it takes minutes"]
async fn the_shop_keeps_what_its_file_promises() -> TestResult {
    let builder = Cluster::builder().nomad_version("1.11.3");
    let app = Rehearsal::new("app").cluster(builder).job(shop());
    let outcome = app.request("http://shop/orders").verify().await?;
    assert_eq!(outcome.reports[1].measure("shop_requests_lost")?, 0.0);
    Ok(())
}

fn orders_of(customer: &str) -> Rehearsal {
    Rehearsal::new("job-start")
        .job(shop())
        .request("http://shop/orders")
        .header("Customer", customer)
        .expect_text("for Bob")
}

#[tokio::test]
async fn customers_get_their_own_orders() -> TestResult {
    let cluster = Cluster::builder().servers(1).clients(1).start().await?;
    let error = orders_of("Bob")
        .aim("shoop")
        .run_on(&cluster)
        .await
        .unwrap_err();
    assert!(error.to_string().contains("`Rehearsal::aim`"), "{error}");
    let outcome = tokio::spawn(async move { orders_of("Bob").verify_on(&cluster).await }).await??;
    let mut findings = outcome.findings.iter();
    assert!(findings.any(|found| found.kind == FindingKind::Changed && found.jobs == ["shop"]));
    Ok(())
}

#[tokio::test]
#[ignore = "it waits 30 s for the right answer"]
async fn a_wrong_answer_is_a_finding() -> TestResult {
    let outcome = orders_of("Ada").expect(Verdict::Failed).verify().await?;
    let mut findings = outcome.findings.iter();
    let cause = findings.find(|found| found.kind == FindingKind::Cause);
    assert!(cause.unwrap().text.contains("for Ada"), "{cause:?}");
    Ok(())
}

#[tokio::test]
#[ignore = "it starts a cluster of its own"]
async fn a_failed_check_fails_the_rehearsal() -> TestResult {
    let rehearsal = orders_of("Bob").check("echo the till is $((1 + 1)) short; false");
    let error = rehearsal.verify().await.unwrap_err();
    assert!(error.to_string().contains("the till is 2 short"), "{error}");
    Ok(())
}

#[tokio::test]
#[ignore = "it starts a cluster of its own"]
async fn the_till_runs_where_its_volume_is() -> TestResult {
    let cluster = Cluster::builder().servers(1).start().await?;
    let job = Job::file("jobs/till.nomad.hcl").host_volume("receipts", &["client-2"]);
    let till = cluster.deploy(job.program("shop", PROGRAM)).await?;
    let instances = till.instances().await?;
    let clients = Vec::from_iter(
        instances
            .iter()
            .map(|instance| instance.client().name().to_string()),
    );
    assert_eq!(clients, ["client-2"; 3]);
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
    let rehearsal = Rehearsal::new("acl-default-deny").job(shop());
    let error = rehearsal.run_on(&cluster).await.unwrap_err();
    assert!(
        error.to_string().contains("would not run your jobs"),
        "{error}"
    );
    Ok(())
}
