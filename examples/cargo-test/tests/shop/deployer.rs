use std::collections::BTreeMap;

use nomad_harness::prelude::*;

/// The tool under test. It creates a team's namespace, and registers a job there.
async fn onboard_team(env: &BTreeMap<&str, String>) -> TestResult {
    let namespace = r#"{ "Name": "team-a" }"#;
    let job = include_str!("../../jobs/greeter.json");
    for (path, body) in [("namespace/team-a", namespace), ("jobs", job)] {
        let url = format!("{}/v1/{path}", env["NOMAD_ADDR"]);
        let request = reqwest::Client::new().post(url).body(body);
        let response = request.bearer_auth(&env["NOMAD_TOKEN"]).send().await?;
        response.error_for_status()?;
    }
    Ok(())
}

#[tokio::test]
async fn a_new_team_gets_a_greeter_at_the_edge() -> TestResult {
    let builder = Cluster::builder().servers(1).clients(2);
    let builder = builder.set_for("client-2", "client.node_class", "edge");
    let cluster = builder.start().await?;
    onboard_team(&cluster.proxy_env()?).await?;

    let greeter = cluster.job("greeter@team-a").await?;
    greeter.settled().await?;
    let instances = greeter.instances().await?;
    assert_eq!(instances[0].client().name().as_str(), "client-2");
    let command = ["sh", "-c", "echo $NOMAD_NAMESPACE; exit 1"];
    let output = greeter.exec_output("greeter", &command).await?;
    assert_eq!((output.code(), output.stdout()), (1, "team-a\n"));
    Ok(())
}
