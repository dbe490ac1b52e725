//! `job test --like`: the inventory decides whether production would place a job, and a twin in full judges its room.

use rehearse_nomad::spec::Arch;
use serde_json::json;

use super::assert_line;
use super::folders::add;
use super::mistakes::{Change, MORE, SINGLE};
use super::results::{SIMULATED, commit};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    a_job_that_no_real_node_takes_fails_also_if_it_did_before: [Agents],
    a_drain_without_room_fails_on_a_full_twin: [Agents],
    an_instance_without_a_node_is_only_reported_on_other_clusters: [Agents],
    a_drain_without_room_fails_on_a_full_twin_of_nomad_itself: [Docker, Nomad, Nightly],
}

const IN_EU: Change = ("update {", "datacenters = [\"eu\"]\n  update {");

/// Writes the inventory of a large group in `us` and a small one in `eu`.
fn write_inventory(sandbox: &Sandbox) {
    let agent = |name: &str, role: &str| json!({ "name": name, "role": role, "arch": Arch::host(), "emulated": false });
    let mut agents = vec![agent("server", "server")];
    agents.extend(["a", "b", "c"].map(|name| agent(name, "client")));
    let inventory = json!({
        "agents": agents,
        "schema": 1, "cluster": "prod", "started_at": "",
        "engine": { "kind": "nomad", "version": "1.11.3", "simulated": false },
        "configuration": { "agents": [
            { "role": "server", "names": ["server"], "settings": {} },
            { "role": "client", "names": ["a", "b"], "settings": { "datacenter": "us" } },
            { "role": "client", "names": ["c"], "settings": { "datacenter": "eu", "client.memory_total_mb": 1000 } },
        ] },
    });
    let folder = sandbox.folder.path().join("prod");
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(folder.join("inventory.json"), inventory.to_string()).unwrap();
}

/// Returns the exit code and all output. No option names a number of clients.
async fn test_change(sandbox: &Sandbox) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command.args(["job", "test", "jobs", "--like=prod", "--since=HEAD"]);
    command.args(SIMULATED).current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

async fn a_job_that_no_real_node_takes_fails_also_if_it_did_before() {
    let sandbox = Sandbox::without_docker().await;
    write_inventory(&sandbox);
    let write_job = |resources: &str| {
        let resources = format!("resources {{ {resources} }}");
        add(&sandbox, "web", &[SINGLE, IN_EU, ("# more", &resources)]);
    };
    write_job("memory = 900");
    commit(&sandbox);

    write_job("memory = 1100");
    let (code, text) = test_change(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &[
            "failed: ",
            "`memory = 1100`",
            "`eu` have at most 1000",
            "web.nomad:33",
        ],
    );
    assert_line(&text, &["no client for", "us/default"]);
    assert_line(&text, &["room was not judged for `web`", "run capacity"]);
    assert!(!text.contains("assum"), "{text}");

    commit(&sandbox);
    write_job("memory = 1200");
    let (code, text) = test_change(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["\"web:invalid\","]);
}

/// Three instances that each fill most of a client with 1000 MiB.
const TIGHT: [Change; 3] = [
    ("count          = 2", "count = 3"),
    (
        "update {",
        "migrate { min_healthy_time = \"1s\" }\n  update {",
    ),
    (MORE, "resources { memory = 700 }"),
];
const SMALL_CLIENTS: [&str; 3] = [
    "--servers=1",
    "--clients=3",
    "--set=client.memory_total_mb=1000",
];
const UNPLACED: &str = "no node for 1 of the 3 instances of `api.g`";

async fn output(sandbox: &Sandbox, words: &[&[&str]]) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command.args(words.concat());
    command.current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

async fn drain(sandbox: &Sandbox, options: &[&[&str]]) -> (i32, String) {
    let run = [
        "run",
        "node-drain",
        "--job=jobs/api.nomad",
        "--var=requests=10",
    ];
    output(sandbox, &[&run, &options.concat()]).await
}

/// Takes the inventory of a cluster on which the job just fits, and drains a client of its twin.
async fn drain_full_twin(sandbox: &Sandbox, engine: &[&str]) {
    add(sandbox, "api", &TIGHT);
    let name = format!("tight-{:08x}", rand::random::<u32>());
    let mut texts = Vec::new();
    for words in [
        &[&["up", &name][..], &SMALL_CLIENTS, engine][..],
        &[&["inventory", &name, "--report=prod"]],
        &[&["job", "run", "jobs/api.nomad", "--cluster", &name]],
        &[&["down", &name]],
    ] {
        texts.push(output(sandbox, words).await);
    }
    for (code, text) in texts {
        assert!(code == 0 && !text.contains("it gets"), "{text}");
    }

    let (code, text) = drain(sandbox, &[&["--like=prod"], engine]).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &[UNPLACED, "2 exhausted: memory", "api.nomad:"]);
    assert_line(&text, &["api:unplaced"]);
    assert!(!text.contains("room is not judged"), "{text}");
}

async fn a_drain_without_room_fails_on_a_full_twin() {
    drain_full_twin(&Sandbox::without_docker().await, &SIMULATED[..2]).await;
}

async fn a_drain_without_room_fails_on_a_full_twin_of_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let engine = ["--engine=binary", &binary];
    drain_full_twin(&sandbox, &engine).await;

    let (code, text) = drain(&sandbox, &[&["--like=prod", "--clients=2"], &engine]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["room was not judged for `api`", "run capacity"]);
}

async fn an_instance_without_a_node_is_only_reported_on_other_clusters() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "api", &TIGHT);
    let (code, text) = drain(&sandbox, &[&SMALL_CLIENTS, &SIMULATED[..2]]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(
        &text,
        &["warning: ", UNPLACED, "exhausted: memory", "run capacity"],
    );
}
