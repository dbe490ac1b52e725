use std::collections::BTreeSet;

use nomad_harness::prelude::*;

use crate::{PROGRAM, shop};

#[tokio::test]
async fn a_rollout_loses_no_request() -> TestResult {
    let cluster = Cluster::builder().nomad_version("1.11.3").start().await?;
    let job = Job::file("jobs/shop.nomad.hcl").program("shop", env!("CARGO_BIN_EXE_shop"));
    let shop = cluster.deploy(&job).await?;
    let traffic = shop.traffic("http", "/orders").await?;
    shop.roll_out(job.var("version", 2)).await?;
    assert_eq!(traffic.stop().await?.lost(), 0);
    Ok(())
}

async fn a_single_shop() -> TestResult<(Cluster, Deployment)> {
    let cluster = Cluster::builder().servers(1).clients(1).start().await?;
    let shop = cluster.deploy(shop().var("count", 1)).await?;
    Ok((cluster, shop))
}

#[tokio::test]
async fn a_single_instance_is_away_when_its_client_dies() -> TestResult {
    let (_cluster, shop) = tokio::spawn(a_single_shop()).await??;
    let url = format!("http://{}/orders", shop.load_balancer("http").await?);
    let traffic = shop.traffic("http", "/orders").await?;
    reqwest::get(&url).await?.error_for_status()?;
    shop.instances().await?[0].client().kill().await?;
    assert!(traffic.stop().await?.lost() > 0);
    assert!(reqwest::get(&url).await.is_err());
    Ok(())
}

#[tokio::test]
async fn a_panic_ends_the_deployment_with_its_message() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let error = cluster
        .deploy(shop().var("currency", ""))
        .await
        .unwrap_err();
    println!("{error}");
    for text in ["the configuration has no currency", "src/main.rs:"] {
        assert!(error.to_string().contains(text));
    }
    Ok(())
}

#[tokio::test]
async fn one_address_reaches_all_instances() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let shop = cluster.deploy(shop()).await?;
    let url = format!("http://{}/health", shop.load_balancer("http").await?);
    let mut answers = BTreeSet::new();
    for instance in shop.instances().await? {
        answers.insert(reqwest::get(&url).await?.text().await?);
        let own = reqwest::get(format!("http://{}/health", instance.address("http").await?));
        assert_eq!(own.await?.text().await?, instance.id());
    }
    assert_eq!(answers.len(), 2);
    assert!(shop.exec("shop", &["env"]).await?.contains("CURRENCY=EUR"));
    assert!(shop.changes().concat().contains("example.com/shop:1"));
    let wrong_path = shop.traffic("shop", "/oders").await?.stop().await?;
    assert!(wrong_path.answered() == 0 && wrong_path.lost() >= 2);
    for error in [
        shop.url("htpp").await.unwrap_err(),
        shop.load_balancer("htpp").await.unwrap_err(),
    ] {
        assert!(error.to_string().contains("did you mean `http`"), "{error}");
    }
    drop(cluster);
    let error = shop.instances().await.unwrap_err();
    assert!(error.to_string().contains("was dropped"), "{error}");
    Ok(())
}

#[tokio::test]
async fn the_address_outlives_a_rollout_with_a_canary() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let job = Job::file("jobs/kiosk.nomad.hcl").program("shop", PROGRAM);
    let kiosk = cluster.deploy(&job).await?;
    let url = format!("http://{}/version", kiosk.load_balancer("http").await?);
    let error = kiosk.roll_out(&job).await.unwrap_err();
    assert!(error.to_string().contains("has not changed"), "{error}");
    let rollout = async move { kiosk.roll_out(job.var("version", 2)).await };
    let kiosk = tokio::spawn(rollout).await??;
    assert_eq!(reqwest::get(url).await?.text().await?, "2");
    assert_eq!(kiosk.logs("shop").await?, "version 2 starts\n");
    let command = ["sh", "-c", "cd local && echo $VERSION; exit 3"];
    let error = kiosk.exec("shop", &command).await.unwrap_err();
    assert!(error.to_string().contains("exited with 3: 2"), "{error}");
    Ok(())
}

#[tokio::test]
async fn an_invoice_has_the_currency_of_the_day() -> TestResult {
    let cluster = Cluster::builder().shared().await?;
    let job = Job::file("jobs/invoice.nomad.hcl")
        .program("invoice", PROGRAM)
        .fact("exec");
    let path = "nomad/jobs/invoice";
    let invoice = cluster
        .deploy(job.nomad_var(path, "currency", "EUR"))
        .await?;
    cluster.set_nomad_var(path, "currency", "CHF").await?;
    assert_eq!(invoice.dispatch(&[("items", "3")], None).await?, "15 CHF\n");
    let error = invoice.dispatch(&[("items", "x")], None).await.unwrap_err();
    assert!(error.to_string().contains("InvalidDigit"), "{error}");
    Ok(())
}
