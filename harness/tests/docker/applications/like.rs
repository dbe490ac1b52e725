//! `job test --like`: the inventory decides whether production would place a job.

use rehearse_nomad::spec::Arch;
use serde_json::json;

use super::assert_line;
use super::folders::add;
use super::mistakes::{Change, SINGLE};
use super::results::{SIMULATED, commit};
use crate::Sandbox;

crate::tests! {
    a_job_that_no_real_node_takes_fails_also_if_it_did_before: [Agents],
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
    assert!(!text.contains("assum"), "{text}");

    commit(&sandbox);
    write_job("memory = 1200");
    let (code, text) = test_change(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["\"web:invalid\","]);
}
