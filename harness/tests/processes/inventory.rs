//! `rehearse inventory` on a local cluster, beside a dry run.

use nomad_harness::access::nomad_variables;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::client::Query;
use rehearse_nomad::target::Target as _;
use serde_json::{Value, json};

use super::Sandbox;

crate::tests! {
    the_command_and_a_dry_run_store_the_same_agents_also_ineligible_ones: [Agents],
}

async fn the_command_and_a_dry_run_store_the_same_agents_also_ineligible_ones() {
    let sandbox = Sandbox::new();
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(2)
        .start()
        .await
        .unwrap();
    let target = cluster.target();
    let server = &target.agents()[0];
    let api = target.api(&server.name);
    let path = format!("node/{}/eligibility", api.nodes().await.unwrap()[0].id);
    let body = json!({ "Eligibility": "ineligible" });
    api.put::<Value>(&path, &Query::default(), &body)
        .await
        .unwrap();
    let mut files = Vec::new();
    for words in [
        &["inventory", target.name()][..],
        &["inventory", "--target=nomad"],
        &["run", "job-rollout", "--target=nomad"],
    ] {
        let report = tempfile::tempdir().unwrap();
        let mut command = sandbox.rehearse(words);
        command
            .arg("--report")
            .arg(report.path())
            .envs(nomad_variables(target, server));
        let output = sandbox.output(command).await;
        let says_simulated = String::from_utf8_lossy(&output.stdout).contains("SIMULATED");
        assert!(output.status.success() && says_simulated, "{output:?}");
        let file = std::fs::read(report.path().join("inventory.json")).unwrap();
        files.push(serde_json::from_slice::<Value>(&file).unwrap());
    }
    for file in &files {
        assert_eq!(file["agents"].as_array().unwrap().len(), 3);
        assert_eq!(file["configuration"], files[0]["configuration"]);
    }
    cluster.tear_down().await.unwrap();
}
