use nomad_harness::prelude::*;

use crate::{PROGRAM, shop};

async fn error_of(job: Job) -> TestResult<String> {
    let cluster = Cluster::builder().shared().await?;
    Ok(format!("{:?}", cluster.deploy(job).await.unwrap_err()))
}

#[tokio::test]
async fn a_mistake_in_the_file_has_its_line() -> TestResult {
    let error = error_of(Job::file("jobs/misspelt.nomad.hcl")).await?;
    assert!(
        error.contains("jobs/misspelt.nomad.hcl") && error.contains(".hcl:3"),
        "{error}"
    );
    Ok(())
}

#[tokio::test]
async fn a_misspelt_variable_is_refused() -> TestResult {
    let error = error_of(shop().var("verison", 2)).await?;
    assert!(error.contains("did you mean `version`"), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_stand_in_for_a_missing_image_is_an_error() -> TestResult {
    let error = error_of(Job::file("jobs/shop.nomad.hcl")).await?;
    assert!(
        error.contains(r#".accept("shop:stand-in")"#) && error.contains("`Job::program`"),
        "{error}"
    );
    Ok(())
}

#[tokio::test]
async fn our_program_gets_nothing_that_is_made_up() -> TestResult {
    let error = error_of(Job::file("jobs/invoice.nomad.hcl").program("invoice", PROGRAM)).await?;
    for hint in [
        r#"Job::nomad_var("nomad/jobs/invoice""#,
        r#"Job::fact("exec")"#,
    ] {
        assert!(error.contains(hint) && !error.contains("`--"), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_program_needs_its_task_and_must_be_for_linux() -> TestResult {
    let error = error_of(shop().program("shoop", PROGRAM)).await?;
    assert!(error.contains("did you mean `shop`"), "{error}");
    let error = error_of(shop().program("shop", "image.sh")).await?;
    assert!(error.contains("-unknown-linux-"), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_failed_task_leaves_its_output_but_not_its_password() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let job = Job::file("jobs/migrate.nomad.hcl").var("password", "battery-staple");
    let error = cluster.deploy(job).await.unwrap_err().to_string();
    let logs = cluster.log_folder().to_owned();
    drop(cluster);
    for text in [
        error,
        std::fs::read_to_string(logs.join("job-migrate.log"))?,
    ] {
        assert!(text.contains("cannot log in with (secret)"), "{text}");
    }
    Ok(())
}

#[tokio::test]
#[ignore = "it fails, to show what that looks like"]
async fn by_an_error() -> TestResult {
    let cluster = Cluster::builder().servers(1).clients(1).start().await?;
    let job = Job::file("jobs/migrate.nomad.hcl").var("password", "battery-staple");
    cluster.deploy(job).await?;
    Ok(())
}

#[tokio::test]
#[ignore = "it fails, to show what that looks like"]
async fn by_a_panic() -> TestResult {
    tracing_subscriber::fmt()
        .with_max_level(tracing_subscriber::filter::LevelFilter::DEBUG)
        .with_test_writer()
        .init();
    let cluster = Cluster::builder().servers(1).clients(1).start().await?;
    assert_eq!(cluster.api().await?.nodes().await?.len(), 2);
    Ok(())
}
