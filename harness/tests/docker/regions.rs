//! Clusters with several regions. Simulated agents do not support them.

use std::time::Duration;

use nomad_harness::{ClusterBuilder, Rehearsal};
use rehearse_cluster::cluster::{BuilderInternals as _, StartError};
use rehearse_cluster::local::UpError;

use super::Sandbox;
use crate::needs::find;

crate::tests! {
    simulated_agents_refuse_several_regions: [Agents],
    two_regions_of_nomad_itself_are_federated_and_share_tokens: [Docker, Nomad],
    up_fails_with_a_clear_error_if_the_replication_token_is_wrong: [Docker, Nomad, Nightly],
}

/// How long to wait for a token that must not be copied to another region. Normally this takes a second.
const TOO_LONG: Duration = Duration::from_secs(30);

const ROTATION: &str = r#"scenario "rotation" {
  description = "a step reaches the agents of all regions"
  needs {
    servers = 1
    clients = 1
  }
  rotate_certificate {
    on = everyone
  }
}
"#;

/// Returns a cluster of real Nomad with one server in each of two regions.
fn of_nomad(sandbox: &Sandbox) -> ClusterBuilder {
    let builder = sandbox.builder().engine_request(find::nomad_engine());
    builder
        .servers(1)
        .clients(1)
        .region("east")
        .federated_with(["west"])
}

async fn simulated_agents_refuse_several_regions() {
    let sandbox = Sandbox::without_docker().await;
    let asked = [
        "up",
        "two",
        "--engine",
        "simulator",
        "--region",
        "east,west",
    ];
    let (code, _, err) = sandbox.run(&asked).await;
    assert_eq!(code, 2, "{err}");
    assert!(
        err.contains("cannot federate the regions `east`, `west`: use real Nomad"),
        "{err}"
    );
    sandbox.assert_nothing_left("two").await;
    let reports = sandbox.folder.path().join("reports").display().to_string();
    let asked = [
        "run",
        "two-regions",
        "--engine",
        "simulator",
        "--report",
        &reports,
    ];
    let (code, out, err) = sandbox.run(&asked).await;
    assert_eq!(code, 31, "a skipped scenario is not a success\n{err}");
    let reason = "skipped: `two-regions`: scenario `two-regions` needs `federation`";
    assert!(out.contains(reason), "{out}");
    assert!(out.contains("simulated agents support one region"), "{out}");
}

async fn two_regions_of_nomad_itself_are_federated_and_share_tokens() {
    let sandbox = Sandbox::new().await;
    let builder = of_nomad(&sandbox);
    let cluster = builder.start().await.unwrap();
    let name = cluster.name().to_owned();
    for (agent, other, node) in [
        ("server-1", "west", "west-client-1"),
        ("west-server-1", "east", "client-1"),
    ] {
        let api = cluster.agent(agent).unwrap().api();
        let nodes = api.in_region(other).nodes().await.unwrap();
        let names: Vec<_> = nodes.iter().map(|node| node.name.as_str()).collect();
        assert_eq!(names, [node], "as `{agent}` says of {other}");
        let members = api.members().await.unwrap();
        assert_eq!((members.members.len(), members.own().count()), (2, 1));
        let own = api.nodes().await.unwrap();
        assert_ne!(own[0].name, node);
    }
    assert_eq!(cluster.leader().await.unwrap().name().as_str(), "server-1");

    let file = sandbox.folder.path().join("rotation.scenario.hcl");
    std::fs::write(&file, ROTATION).unwrap();
    let rotation = Rehearsal::new(file.display().to_string());
    drop(rotation.verify_on(&cluster).await.unwrap());

    cluster.tear_down().await.unwrap();
    sandbox.assert_nothing_left(&name).await;
}

async fn up_fails_with_a_clear_error_if_the_replication_token_is_wrong() {
    let sandbox = Sandbox::new().await;
    let builder = of_nomad(&sandbox);
    let wrong = uuid::Uuid::new_v4().to_string();
    let builder = builder.name("astray").set("acl.replication_token", wrong);
    let error = builder.timeout(TOO_LONG).start().await.unwrap_err();
    let StartError::Up(UpError::NotReady { unready, .. }) = &error else {
        panic!("{error}");
    };
    let missing: Vec<_> = unready.missing.iter().map(ToString::to_string).collect();
    let token = "region `west`: every server has received the management token from the first region: `west-server-1`: HTTP 40";
    assert!(
        missing.iter().any(|entry| entry.starts_with(token)),
        "{missing:#?}"
    );
    sandbox.assert_nothing_left("astray").await;
}
