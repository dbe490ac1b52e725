//! What the number of servers and the places of the agents decide: `tolerates`, zones, and the picks by location.

use nomad_harness::access::nomad_variables;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_nomad::target::Target as _;
use serde_json::{Value, json};

use super::Sandbox;
use super::needs::{MUST_PASS, find};

crate::tests! {
    a_zone_with_most_servers_fails_and_a_single_zone_proves_nothing: [Agents],
    two_servers_fail_the_failover_but_no_job: [Agents, Variant],
    a_live_cluster_with_one_server_fails_the_failover_without_a_step: [Agents],
    agents_are_picked_by_their_datacenter_pool_and_class: [Agents],
    too_few_zones_and_servers_fail_on_nomad_itself: [Nightly, Agents, Versions],
    a_server_in_each_zone_passes_on_nomad_itself_1_9: [Nightly, Agents, Versions],
    a_server_in_each_zone_passes_on_nomad_itself_1_11: [Nightly, Agents, Versions],
}

const ZONE_A_IS_FATAL: &str =
    "zone `zone-a`, which has 2 of its 3 servers (`server-1`, `server-2`)";
const TWO_ARE_TOO_FEW: &str =
    "the cluster has 2 servers, so it has no leader after the loss of one";

/// Writes an inventory of Nomad 1.11.3 with a server in each of these datacenters, and returns the option for its twin.
/// It has two clients in `zone-a`, and two in `zone-b`.
fn twin_with(sandbox: &Sandbox, datacenters: &[&str], change: fn(&mut Value)) -> String {
    let text = include_str!("../fixtures/inventories/two-zones.json");
    let mut inventory: Value = serde_json::from_str(text).unwrap();
    let agents = inventory["agents"].as_array_mut().unwrap();
    agents.drain(datacenters.len()..3);
    let names = &mut inventory["inventory"]["machines"]["agents"][0]["names"];
    names.as_array_mut().unwrap().truncate(datacenters.len());

    let groups = inventory["configuration"]["agents"].as_array_mut().unwrap();
    let mut server = groups[0].clone();
    groups.retain(|group| group["role"] == "client");
    for (index, datacenter) in datacenters.iter().enumerate() {
        server["names"] = json!([format!("server-{}", index + 1)]);
        server["settings"]["datacenter"] = json!(datacenter);
        groups.push(server.clone());
    }
    change(&mut inventory);

    std::fs::write(
        sandbox.folder.path().join("prod.json"),
        inventory.to_string(),
    )
    .unwrap();
    "--like=prod.json".to_owned()
}

/// Checks the exit code of a command, and a part of its output.
async fn expect(sandbox: &Sandbox, args: &[&str], code: i32, part: &str) {
    let mut command = sandbox.rehearse(args);
    command.envs(MUST_PASS);
    let (actual, out, err) = sandbox.texts(command).await;
    assert!(
        actual == code && out.contains(part),
        "{args:?}: {actual}\n{out}\n{err}"
    );
}

async fn a_zone_with_most_servers_fails_and_a_single_zone_proves_nothing() {
    let sandbox = Sandbox::new();
    let like = twin_with(&sandbox, &["zone-a", "zone-a", "zone-b"], |_| {});
    expect(&sandbox, &["run", "zone-loss", &like], 30, ZONE_A_IS_FATAL).await;

    let in_one = ["run", "zone-loss", &like, "--datacenter=east"];
    expect(&sandbox, &in_one, 31, "all agents are in `east`").await;

    // The datacenter `zone-a` spans two availability zones, so its servers may be in either.
    let like = twin_with(&sandbox, &["zone-a", "zone-b", "zone-c"], |inventory| {
        inventory["inventory"]["zones"] = json!({ "client-1": "eu-1a", "client-2": "eu-1b" });
    });
    let unknown = "cannot tell that of server-1";
    expect(&sandbox, &["run", "zone-loss", &like], 31, unknown).await;
    sandbox.assert_nothing_left().await;
}

async fn two_servers_fail_the_failover_but_no_job() {
    let sandbox = Sandbox::new();
    let like = twin_with(&sandbox, &["zone-a", "zone-b"], |_| {});
    let run = ["run", "leader-failover", &like];
    expect(&sandbox, &run, 30, TWO_ARE_TOO_FEW).await;

    let job = sandbox.folder.path().join("slow.nomad.hcl");
    let text = include_str!("../checks/slow.nomad.hcl").replace("dc1", "zone-a");
    std::fs::write(job, text).unwrap();
    let test = ["job", "test", "slow.nomad.hcl", &like, "--time-scale=10"];
    expect(&sandbox, &test, 0, TWO_ARE_TOO_FEW).await;
    sandbox.assert_nothing_left().await;
}

async fn a_live_cluster_with_one_server_fails_the_failover_without_a_step() {
    let sandbox = Sandbox::new();
    let cluster = sandbox.builder().servers(1).clients(0);
    let cluster = cluster.start().await.unwrap();
    let target = cluster.target();
    let server = &target.agents()[0];
    let api = target.api(&server.name);
    let servers = api.members().await.unwrap().members;
    let mark = json!({ "Name": "rehearse-faults-global", "Description": servers[0].tags["id"] });
    api.post_value("namespace/rehearse-faults-global", &mark)
        .await
        .unwrap();
    let run = async |more: &[&str]| {
        let mut command = sandbox.rehearse(&["run", "leader-failover", "--target=nomad"]);
        command.args(more).envs(nomad_variables(target, server));
        sandbox.texts(command).await
    };

    let (_, out, err) = run(&[]).await;
    assert!(
        out.contains("It injects nothing, and fails"),
        "{out}\n{err}"
    );
    let (code, out, err) = run(&["--yes", "--format=json"]).await;
    assert_eq!(code, 30, "{out}\n{err}");
    let reports: Value = serde_json::from_str(&out).expect(&err);
    assert_eq!(reports[0]["steps"], json!([]));
    cluster.tear_down().await.unwrap();
}

async fn agents_are_picked_by_their_datacenter_pool_and_class() {
    let sandbox = Sandbox::new();
    let like = twin_with(&sandbox, &["zone-a", "zone-b", "zone-c"], |inventory| {
        let settings = &mut inventory["configuration"]["agents"][1]["settings"];
        settings["client.node_pool"] = json!("gpu");
        settings["client.node_class"] = json!("spot");
        inventory["inventory"]["machines"]["agents"][2]["settings"]["node.NodePool"] = json!("gpu");
    });
    let mut steps = String::new();
    for pick in [
        r#"datacenter("zone-a")"#,
        r#"node_pool("gpu")"#,
        r#"node_class("spot")"#,
        r#"node_pool("typo")"#,
    ] {
        steps += &format!("for_each {{\nagents = {pick}\nhold {{\nlasting = \"1ms\"\n}}\n}}\n");
    }
    let text = format!("scenario \"picks\" {{\ndescription = \"a\"\n{steps}}}\n");
    std::fs::write(sandbox.folder.path().join("picks.scenario.hcl"), text).unwrap();

    let run = ["run", "picks.scenario.hcl", &like, "--format=json"];
    let (_, out, err) = sandbox.run(&run).await;
    let reports: Value = serde_json::from_str(&out).expect(&err);
    let steps = reports[0]["steps"].as_array().expect(&err);
    let seen = Vec::from_iter(steps.iter().map(|step| step["seen"].as_str().unwrap()));
    let expected = [
        "done for `client-1`, `client-3`, `server-1`",
        "done for `client-2`, `client-4`",
        "done for `client-2`, `client-4`",
        "no agent matches all agents of the node pool `typo`; there are `default`, `gpu`",
    ];
    assert_eq!(seen, expected);
    sandbox.assert_nothing_left().await;
}

fn binary_of(version: &str) -> String {
    format!("--nomad-binary={}", find::nomad_of(version).unwrap())
}

async fn too_few_zones_and_servers_fail_on_nomad_itself() {
    let sandbox = Sandbox::new();
    for binary in ["1.9.7", "1.11.3"].map(binary_of) {
        let like = twin_with(&sandbox, &["zone-a", "zone-a", "zone-b"], |_| {});
        let run = ["run", "zone-loss", &like, "--engine=binary", &binary];
        expect(&sandbox, &run, 30, ZONE_A_IS_FATAL).await;

        let like = twin_with(&sandbox, &["zone-a", "zone-b"], |_| {});
        let run = ["run", "leader-failover", &like, "--engine=binary", &binary];
        expect(&sandbox, &run, 30, TWO_ARE_TOO_FEW).await;
    }
}

async fn a_server_in_each_zone_passes_on(version: &str) {
    let sandbox = Sandbox::new();
    let like = twin_with(&sandbox, &["zone-a", "zone-b", "zone-c"], |_| {});
    let mut run = sandbox.rehearse(&["run", "zone-loss", &like, "--engine=binary"]);
    run.args([&binary_of(version), "--format=json"])
        .envs(MUST_PASS);
    // Three zones take longer than a command of the sandbox may.
    let output = run.output().await.unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{log}");

    let reports: Value = serde_json::from_slice(&output.stdout).unwrap();
    let seen = reports[0]["steps"][4]["seen"].as_str().unwrap();
    for zone in [
        "zone `zone-a` (`client-1`, `client-3`, `server-1`)",
        "zone `zone-b` (`client-2`, `client-4`, `server-2`)",
        "zone `zone-c` (`server-3`)",
    ] {
        assert!(seen.contains(zone), "{seen}");
    }
}

async fn a_server_in_each_zone_passes_on_nomad_itself_1_9() {
    a_server_in_each_zone_passes_on("1.9.7").await;
}

async fn a_server_in_each_zone_passes_on_nomad_itself_1_11() {
    a_server_in_each_zone_passes_on("1.11.3").await;
}
