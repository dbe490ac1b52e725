//! `cluster-upgrade` with `--like`.

use rehearse_scenario::report::Verdict;
use serde_json::{Value, json};

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    one_server_of_nomad_itself_is_upgraded_with_the_inventorys_settings: [Nightly, Docker, Versions],
    two_servers_of_nomad_itself_are_upgraded_with_the_inventorys_settings: [Nightly, Docker, Versions],
}

async fn upgrade(servers: usize) {
    let sandbox = Sandbox::new().await;
    let text = include_str!("../../fixtures/inventories/two-zones.json");
    let mut inventory: Value = serde_json::from_str(text).unwrap();
    inventory["agents"]
        .as_array_mut()
        .unwrap()
        .drain(servers..3);
    let groups = inventory["configuration"]["agents"].as_array_mut().unwrap();
    groups.remove(1);
    groups[0]["names"].as_array_mut().unwrap().truncate(servers);
    let of_servers = &mut inventory["inventory"]["machines"]["agents"][0];
    of_servers["names"]
        .as_array_mut()
        .unwrap()
        .truncate(servers);
    of_servers["settings"]["agent.Consuls.default.AllowUnauthenticated"] = json!(false);
    let path = sandbox.folder.path().join("prod.json");
    std::fs::write(&path, inventory.to_string()).unwrap();

    let [old, new] = ["1.9.7", "1.11.3"].map(|version| find::nomad_of(version).unwrap());
    let like = format!("--like={}", path.display());
    let args = ["cluster-upgrade", &like, "--upgrade-to", &new];
    let report = super::run(&sandbox, &old, &args, Verdict::Passed).await;
    assert_eq!(report.agents.len(), servers);
    let mut notes = report.notes();
    notes.retain(|note| note.contains("`inventory:"));
    let [of_servers, of_clients] = &notes[..] else {
        panic!("{notes:?}");
    };
    assert!(of_servers.ends_with("`allow_unauthenticated` in `inventory:servers`"));
    assert!(of_clients.ends_with("`disk_free_mb`, in `inventory:clients`"));
}

async fn one_server_of_nomad_itself_is_upgraded_with_the_inventorys_settings() {
    upgrade(1).await;
}

async fn two_servers_of_nomad_itself_are_upgraded_with_the_inventorys_settings() {
    upgrade(2).await;
}
