use serde_json::{Value, json};

use super::allowed::ALLOWED;
use super::*;
use crate::spec::Arch;

const VERSION: Version = Version::new(1, 11, 3);

fn agent(name: &str, role: &str) -> Value {
    json!({ "name": name, "role": role, "arch": "amd64", "emulated": false })
}

/// Returns the twin of one server and of groups of clients, each with its size, main settings and other settings.
fn twin_of(server: &Value, groups: &[(usize, Value, Value)]) -> Twin {
    let mut agents = vec![agent("s", "server")];
    let mut main = vec![json!({ "role": "server", "names": ["s"], "settings": server })];
    let mut rest = vec![json!({ "role": "server", "names": ["s"], "settings": {} })];
    for (index, (size, settings, machine)) in groups.iter().enumerate() {
        let names = Vec::from_iter((0..*size).map(|number| format!("c{index}-{number}")));
        agents.extend(names.iter().map(|name| agent(name, "client")));
        main.push(json!({ "role": "client", "names": names, "settings": settings }));
        rest.push(json!({ "role": "client", "names": names, "settings": machine }));
    }
    let file = json!({
        "agents": agents,
        "schema": 1, "cluster": "prod", "started_at": "",
        "engine": { "kind": "nomad", "version": "1.11.3+ent", "simulated": false },
        "configuration": { "agents": main },
        "inventory": { "cluster": {}, "machines": { "agents": rest }, "not_read": {} },
    });
    Twin::of(OriginalCluster::parse("prod", &file.to_string()).unwrap())
}

fn of_classes(sizes: &[usize]) -> Twin {
    let groups = sizes.iter().enumerate().map(|(class, size)| {
        (
            *size,
            json!({ "client.node_class": class.to_string() }),
            json!({}),
        )
    });
    twin_of(&json!({}), &Vec::from_iter(groups))
}

fn classes(twin: &Twin, count: u16) -> String {
    twin.clients(count)
        .iter()
        .map(|group| group.class.as_str())
        .collect()
}

fn spec_for(twin: &Twin) -> ClusterSpec {
    let mut spec = ClusterSpec::new("twin", Arch::Amd64);
    spec.servers = 1;
    spec.clients = twin.client_count();
    spec
}

fn settings_of(twin: &Twin, spec: &ClusterSpec, agent: &str) -> Value {
    json!(twin.agent_settings(spec)[&AgentName(agent.to_owned())])
}

fn notes(twin: &Twin) -> String {
    let omissions = twin.omissions(&spec_for(twin), &VERSION);
    Vec::from_iter(omissions.notes()).join("\n")
}

#[test]
fn each_placement_gets_up_to_three_clients_and_the_largest_come_first() {
    let twin = of_classes(&[1, 900, 2]);
    assert_eq!(twin.client_count(), 6);
    assert_eq!(classes(&twin, 6), "120121");
    assert_eq!(classes(&twin, 8), "12012111");
    assert_eq!(classes(&of_classes(&[1]), 3), "000");

    let mut sizes = vec![5; 13];
    sizes[3] = 1;
    let twin = of_classes(&sizes);
    assert_eq!(twin.client_count(), 12);
    let note = twin.left_out_placements(&spec_for(&twin)).unwrap();
    assert!(
        note.ends_with("(raise `--clients`): dc1/default/3 (1 node)"),
        "{note}"
    );
}

#[test]
fn only_needed_groups_start_unless_they_have_too_few_nodes() {
    let mut twin = of_classes(&[900, 90, 1]);
    twin.need(vec![1], 1);
    assert_eq!(
        (twin.client_count(), classes(&twin, 3).as_str()),
        (2, "111")
    );

    let mut twin = of_classes(&[900, 90, 1]);
    twin.need(vec![2], 1);
    assert_eq!((twin.client_count(), classes(&twin, 2).as_str()), (1, "20"));
}

#[test]
fn every_allowed_key_is_one_of_nomad() {
    for (_, block, names) in ALLOWED {
        for name in names.split_whitespace() {
            let key = format!("{block}{name}");
            assert!(Key::find(&key).is_some(), "{key}");
        }
    }
}

#[test]
fn values_get_the_form_of_files_and_the_users_own_win() {
    let server = json!({ "server.heartbeat_grace": "30s", "server.raft_multiplier": 4, "datacenter": "east" });
    let main = json!({ "client.host_volume.db.read_only": true, "client.memory_total_mb": 512 });
    let rest = json!({
        "agent.Client.TemplateConfig.Wait.Min": 5_000_000_000_u64,
        "agent.Client.NodeMaxAllocs": 0,
        "agent.Plugins.docker.Config.gc.0.image": false,
        "node.Meta.rack": "7",
    });
    let twin = twin_of(&server, &[(1, main, rest)]);
    assert_eq!(twin.original.version, Some(VERSION));
    assert_eq!(twin.original.groups[0].memory_mb, Some(512));

    let mut spec = spec_for(&twin);
    let expected = json!({
        "client.host_volume.db.path": "\"/opt/nomad/data/volumes/db\"",
        "client.host_volume.db.read_only": "true",
        "client.memory_total_mb": "512",
        "client.meta.rack": "7",
        "client.template.wait.min": "\"5s\"",
        "plugin.docker.config.gc.image": "false",
    });
    assert_eq!(settings_of(&twin, &spec, "client-1"), expected);

    spec.set
        .insert("server.raft_multiplier".to_owned(), "1".to_owned());
    spec.datacenter = "west".to_owned();
    let expected = json!({ "autopilot.min_quorum": "0", "server.heartbeat_grace": "\"30s\"" });
    assert_eq!(settings_of(&twin, &spec, "server-1"), expected);
}

#[test]
fn no_address_path_privilege_or_secret_is_copied() {
    let hostile = json!({
        "client.artifact.disable_filesystem_isolation": true,
        "client.gc_interval": "1m\"\nplugin_dir = \"/HIDDEN",
        "client.gc_max_allocs": "{ HIDDEN }",
        "client.host_volume.../../etc.read_only": false,
        "client.host_volume.etc.path": "/HIDDEN",
        "client.meta.${": "HIDDEN",
        "client.meta.api_token": "HIDDEN",
        "client.meta.connect.sidecar_image": "HIDDEN",
        "client.meta.consul": "HIDDEN.example:8500",
        "client.meta.ip": "HIDDEN=192.0.2.1",
        "client.meta.open": "${HIDDEN",
        "client.meta.role": "a value with checksum b348",
        "client.meta.url": "https://HIDDEN.example",
        "client.node_pool": "HIDDEN pool",
        "client.options.docker.endpoint": "tcp://HIDDEN",
        "client.servers": ["HIDDEN"],
        "client.template.disable_file_sandbox": true,
        "consul.address": "HIDDEN",
        "keyring.transit.address": "HIDDEN",
        "plugin.docker.config.allow_privileged": true,
        "plugin_dir": "/HIDDEN",
        "telemetry.statsd_address": "HIDDEN",
        "vault.enabled": true,
    });
    let twin = twin_of(&json!({}), &[(1, hostile, json!({}))]);
    assert_eq!(settings_of(&twin, &spec_for(&twin), "client-1"), json!({}));

    let notes = notes(&twin);
    assert!(!notes.contains("HIDDEN"), "{notes}");
    for expected in [
        "--plain-values`): client.meta.role",
        "(secret): client.meta.api_token",
        "plugin.docker.config.allow_privileged",
        "keyring.transit.address",
    ] {
        assert!(notes.contains(expected), "{expected}\n{notes}");
    }
}

#[test]
fn a_released_inventory_lacks_only_what_its_target_chose() {
    let text = include_str!("../../../tests/stored/80f090ea/inventory.json");
    let twin = Twin::of(OriginalCluster::parse("prod", text).unwrap());
    let expected = "not copied (they may need other machines, files or privileges): client.max_dynamic_port, \
                    client.min_dynamic_port\nnot copied (the twin has its own): client.options.driver.allowlist, \
                    node.Drivers.docker";
    assert_eq!(notes(&twin), expected);
}

#[test]
fn a_server_with_a_node_also_gives_a_client_of_that_size() {
    let capacity = json!({ "cpu_mhz": 9000, "memory_mb": 700, "reserved_cpu_mhz": 0, "reserved_memory_mb": 200 });
    let node = json!({ "role": "server", "names": ["s"], "settings": { "node.Drivers.docker.Healthy": true } });
    let file = json!({
        "agents": [agent("s", "server")],
        "schema": 1, "cluster": "prod", "started_at": "",
        "engine": { "kind": "nomad", "version": "1.11.3", "simulated": false },
        "configuration": { "agents": [], "not_read": [{ "agent": "s", "why": "no route" }] },
        "inventory": { "cluster": {}, "machines": { "agents": [node] }, "not_read": {}, "capacity": { "s": capacity } },
    });
    let twin = Twin::of(OriginalCluster::parse("prod", &file.to_string()).unwrap());
    assert_eq!(twin.original.groups[0].memory_mb, Some(500));

    let expected = json!({
        "client.cpu_total_compute": "9000",
        "client.memory_total_mb": "700",
        "client.reserved.memory": "200",
    });
    assert_eq!(settings_of(&twin, &spec_for(&twin), "client-1"), expected);
}

#[test]
fn the_configurations_of_an_original_lack_the_defaults_and_the_other_role() {
    let server = json!({
        "server.enabled": true, "client.enabled": false, "client.gc_max_allocs": 50,
        "telemetry.collection_interval": "1s", "consul.allow_unauthenticated": true,
    });
    let client = json!({ "client.enabled": true, "consul.allow_unauthenticated": false });
    let driver = json!({ "agent.Plugins.raw_exec.Config.no_cgroups": true });
    let twin = twin_of(&server, &[(2, client, driver)]);
    let expected = [
        (Role::Server, json!({ "server": { "enabled": true } })),
        (
            Role::Client,
            json!({
                "client": { "enabled": true },
                "consul": { "allow_unauthenticated": false },
                "plugin": { "raw_exec": { "config": { "no_cgroups": true } } },
            }),
        ),
    ];
    assert_eq!(twin.original.configurations(), expected);
}
