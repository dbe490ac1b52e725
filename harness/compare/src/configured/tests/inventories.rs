//! Compares whole inventories, which are made from recorded responses.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use rand::{RngExt as _, SeedableRng as _};
use rehearse_jobspec::config::keys::Key;
use rehearse_nomad::agent_config::parse_agent_self;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{self, RunFindingSubject};
use rehearse_nomad::inventory::{Inventory, InventoryDetails, InventoryFormat};
use rehearse_nomad::setting::{SettingPath, ValueStorage};
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_scenario::inventory::flatten::{flatten, of_machine};
use rehearse_scenario::report::Configuration;
use serde_json::{Value, json};

use crate::outcome::{Kind, Row};
use crate::schema::schema_errors;
use crate::side::{ComparisonSide, InventoryFile};
use crate::{Comparison, Gate, Tolerances};

pub(super) const LIVE: &str = "aws";
pub(super) const LOCAL: &str = "binary";

/// Responses of Nomad 1.11.3, from an agent that is both server and client.
static RECORDED: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_str(include_str!(
        "../../../../scenario/src/inventory/responses.json"
    ))
    .unwrap()
});

/// Returns the few parts of these responses that most tests need, with changes by their JSON pointers.
pub(super) fn client(changes: &[(&str, Value)]) -> Value {
    let mut responses = json!({
        "agent": { "Client": { "Enabled": true, "CNIPath": "/opt/cni/bin" }, "Version": { "Version": "1.11.3" } },
        "node": { "Drivers": RECORDED["node"]["Drivers"], "Attributes": { "kernel.version": "6", "nomad.version": "1.11.3" }, "NodePool": "default" },
        "scheduler": { "SchedulerAlgorithm": "binpack" },
    });
    for (pointer, value) in changes {
        set(&mut responses, pointer, value.clone());
    }
    responses
}

fn set(responses: &mut Value, pointer: &str, value: Value) {
    *pointer
        .split('/')
        .skip(1)
        .fold(responses, |parent, name| &mut parent[name]) = value;
}

/// Returns the inventory of clients that gave these responses. The first also has those about the cluster.
pub(super) fn inventory(kind: &str, clients: &[Value]) -> Inventory {
    stored_as(ValueStorage::Checksums, kind, clients)
}

pub(super) fn stored_as(storage: ValueStorage, kind: &str, clients: &[Value]) -> Inventory {
    let (mut main, mut rest, mut findings) = (Vec::new(), Vec::new(), Vec::new());
    for (number, responses) in (1..).zip(clients) {
        let name = AgentName::new(Role::Client, number);
        let known =
            parse_agent_self(&json!({ "config": responses["agent"] })).ok_or("no route".to_owned());
        main.push((
            name.clone(),
            Role::Client,
            known.map(|known| (known.settings, Vec::new())),
        ));
        let settings = of_machine(
            responses["agent"].clone(),
            responses["node"].clone(),
            storage,
        );
        rest.push((name.clone(), Role::Client, Ok((settings, Vec::new()))));
        if let Some(node) = responses["machine"].as_str() {
            let machine = finding::RunFindingKind::Machine
                .with("")
                .about(RunFindingSubject::Machine(name.0));
            findings.push(machine.about(RunFindingSubject::Machine(node.to_owned())));
        }
    }
    let parts = ["scheduler", "autopilot", "namespace", "node_pool"];
    let mut inventory = Inventory {
        findings,
        configuration: Configuration::of(main),
        ..Inventory::default()
    };
    inventory.engine.kind = kind.to_owned();
    inventory.engine.version = "1.8.3".to_owned();
    let details = InventoryDetails {
        cluster: flatten(
            &Value::from_iter(parts.map(|part| (part, clients[0][part].clone()))),
            storage,
        ),
        machines: Configuration::of(rest),
        ..InventoryDetails::default()
    };
    inventory.details = Some(details);
    inventory
}

/// Returns the same clients on machines with other names.
fn replaced(clients: &[Value]) -> Vec<Value> {
    let mut clients = clients.to_vec();
    for (number, client) in clients.iter_mut().enumerate() {
        client["machine"] = json!(format!("new-{number}"));
    }
    clients
}

pub(super) fn outcome([first, second]: [&Inventory; 2], added: &[&str], gate: Gate) -> Comparison {
    let sides = [("a", first), ("b", second)].map(|(name, inventory)| ComparisonSide {
        inventory: Some(InventoryFile::Written(Box::new(inventory.clone()))),
        ..ComparisonSide::named(name)
    });
    compare_sides(&sides, added, gate)
}

fn compare_sides(sides: &[ComparisonSide], added: &[&str], gate: Gate) -> Comparison {
    let mut tolerances = Tolerances::default();
    for text in added {
        tolerances.add(text).unwrap();
    }
    Comparison::of(sides, &tolerances, gate)
}

/// Returns a side with one run, which has taken this inventory and measured this time.
fn side_with_run(inventory: &Inventory, leaderless_ms: f64) -> ComparisonSide {
    let mut report = crate::tests::report("failover", leaderless_ms);
    report.engine = inventory.engine.clone();
    report.add_inventory(inventory.clone());
    crate::tests::side(&[report])
}

/// Compares with a live cluster of any size.
fn against_live(first: &Inventory, live: &[Value]) -> Comparison {
    outcome(
        [first, &inventory(LIVE, live)],
        &["clients=free"],
        Gate::All,
    )
}

fn subjects(outcome: &Comparison, kind: Kind) -> Vec<String> {
    outcome.all(kind).map(Row::subject).collect()
}

pub(super) fn keys(outcome: &Comparison, kind: Kind) -> Vec<String> {
    outcome.all(kind).flat_map(|row| row.keys.clone()).collect()
}

/// Collects the JSON pointers of all fields that are not on the list of expected differences.
fn fields(pointer: &str, path: &SettingPath, value: &Value, found: &mut Vec<String>) {
    match value {
        _ if !path.is_stored() => {}
        Value::Object(all) => {
            for (name, field) in all {
                fields(
                    &format!("{pointer}/{name}"),
                    &path.child(name),
                    field,
                    found,
                );
            }
        }
        Value::Array(all) if !all.is_empty() => {
            fields(&format!("{pointer}/0"), &path.child("0"), &all[0], found)
        }
        Value::Null | Value::Array(_) => {}
        _ => found.push(pointer.to_owned()),
    }
}

/// Returns only the field at a pointer, and what says which object it belongs to.
fn pruned(value: &Value, pointer: &str) -> Value {
    let (name, rest) = pointer.split_once('/').unwrap_or((pointer, ""));
    match value {
        Value::Object(all) => Value::from_iter(all.iter().filter_map(|(key, field)| {
            let is_needed = ["agent", "Client", "Server", "Enabled", "Name", "Detected"]
                .contains(&key.as_str());
            (key == name || is_needed)
                .then(|| (key, pruned(field, if key == name { rest } else { "" })))
        })),
        Value::Array(all) => json!([pruned(&all[0], rest)]),
        leaf => leaf.clone(),
    }
}

#[test]
fn a_change_of_any_field_on_any_number_of_agents_is_reported() {
    let (mut rng, mut pointers) = (StdRng::seed_from_u64(1), Vec::new());
    fields("", &SettingPath::default(), &RECORDED, &mut pointers);
    assert!(pointers.len() > 250, "{}", pointers.len());
    pointers.retain(|pointer| {
        let mut clients = vec![pruned(&RECORDED, &pointer[1..]); rng.random_range(1..=4)];
        let before = inventory(LIVE, &clients);
        let value = match RECORDED.pointer(pointer).unwrap() {
            Value::Bool(flag) => json!(!flag),
            Value::Number(_) => json!(rng.random_range(70_000..80_000)),
            _ => json!(format!("{}s", rng.random_range(70_000..80_000))),
        };
        let count = rng.random_range(1..=clients.len());
        for client in &mut clients[..count] {
            *client.pointer_mut(pointer).unwrap() = value.clone();
        }
        if rng.random() {
            clients = replaced(&clients);
        }
        against_live(&before, &clients).exit() != Exit::Findings
    });
    assert_eq!(pointers, [""; 0], "these changes were not reported");
}

/// Returns clients in two pools and two classes, with settings that vary within them.
fn random_cluster(seed: u64, names: [&str; 2]) -> Vec<Value> {
    let mut rng = StdRng::seed_from_u64(seed);
    Vec::from_iter((0..rng.random_range(1..8)).map(|number| {
        client(&[
            ("/machine", json!(format!("{}-{number}", names[0]))),
            ("/node/NodePool", json!(names.choose(&mut rng))),
            ("/node/NodeClass", json!(names.choose(&mut rng))),
            ("/node/Meta/zone", json!(["a", "b"].choose(&mut rng))),
            ("/agent/Client/GCMaxAllocs", json!(rng.random_range(1..3))),
            (
                "/agent/Client/HostVolumes",
                json!([{ "Name": names[0], "ReadOnly": false }]),
            ),
            (
                "/namespace",
                json!([{ "Name": names[0], "Quota": "small" }]),
            ),
            (
                "/node_pool",
                json!([{ "Name": names[1], "Description": "ours" }]),
            ),
        ])
    }))
}

#[test]
fn a_cluster_equals_itself_in_any_order_and_on_new_machines() {
    for seed in 0..30 {
        let mut clients = random_cluster(seed, ["web", "db"]);
        let first = inventory([LIVE, LOCAL][usize::from(seed % 2 == 0)], &clients);
        clients.shuffle(&mut StdRng::seed_from_u64(seed));
        for second in [
            first.clone(),
            inventory(LIVE, &clients),
            inventory(LIVE, &replaced(&clients)),
        ] {
            let outcome = outcome([&first, &second], &[], Gate::All);
            assert_eq!(
                outcome.exit(),
                Exit::Passed,
                "{seed}: {}",
                outcome.to_text()
            );
        }
    }
}

#[test]
fn the_paths_from_which_nomad_2_has_read_its_configuration_are_no_drift() {
    let started_with = |path: &str| [client(&[("/agent/ConfigPaths", json!([path]))])];
    let local = inventory(LOCAL, &started_with("/etc/nomad.d"));
    let outcome = against_live(&local, &started_with("/opt/nomad/config"));
    assert_eq!(subjects(&outcome, Kind::Drift), [""; 0]);
}

#[test]
fn names_change_no_verdict() {
    let awkward = [
        "auth", "keycloak", "secrets", "Name", "ID", "Meta", "config", "set", "present", "log_dir",
        "0",
    ];
    let changes = [
        ("/namespace/0/Quota", json!("large")),
        ("/node_pool/0/Description", json!("theirs")),
        ("/agent/Client/HostVolumes/0/ReadOnly", json!(true)),
        ("/agent/Client/GCMaxAllocs", json!(7)),
    ];
    for (seed, name) in (0..).zip(awkward) {
        let [plain, renamed] =
            [["web", "db"], [name, awkward[(seed + 1) % awkward.len()]]].map(|names| {
                let mut clients = random_cluster(seed as u64, names);
                let before = inventory(LIVE, &clients);
                for (pointer, value) in &changes {
                    *clients[0].pointer_mut(pointer).unwrap() = value.clone();
                }
                against_live(&before, &clients).answer()
            });
        assert!(plain.starts_with("4 differences"), "{plain}");
        assert_eq!(plain, renamed, "{name}");
    }
}

#[test]
fn another_class_hides_no_drift_however_far_it_spreads() {
    let without_driver = |class| {
        client(&[
            ("/node/NodeClass", json!(class)),
            ("/node/Drivers", json!({})),
        ])
    };
    let healthy = client(&[("/node/NodeClass", json!("web"))]);
    let before = [vec![healthy.clone(); 4], vec![without_driver("db"); 2]].concat();
    for (kind, count) in [LIVE, LOCAL]
        .into_iter()
        .flat_map(|kind| (1..=5).map(move |count| (kind, count)))
    {
        let after = [
            vec![without_driver("web"); count],
            vec![healthy.clone(); 5 - count],
            vec![without_driver("db"); 2],
        ];
        let outcome = against_live(&inventory(kind, &before), &replaced(&after.concat()));
        let drifts = subjects(&outcome, Kind::Drift);
        let range = if count == 1 {
            String::new()
        } else {
            format!("..{count}")
        };
        assert!(
            drifts.len() == 1
                && drifts[0].starts_with(&format!("node.Drivers.raw_exec of client-1{range} (")),
            "{drifts:?}"
        );
        assert_eq!(keys(&outcome, Kind::Accepted), ["clients.default.web"]);
    }
}

#[test]
fn growth_is_no_drift_but_a_spreading_value_is() {
    let clients = |paths: &str| {
        Vec::from_iter(paths.chars().map(|path| match path {
            '?' => client(&[("/agent", Value::Null)]),
            path => client(&[("/agent/Client/CNIPath", json!(path))]),
        }))
    };
    for (before, after, expected) in [
        ("aab", "aabb", Exit::Passed),
        ("aab", "aaaaaaab", Exit::Passed),
        ("aab", "abbb", Exit::Findings),
        ("aaaab", "aaaabbbb", Exit::Findings),
        ("aab", "aa", Exit::Findings),
        ("aab", "aa?", Exit::Inconclusive),
        ("aaa", "ab?", Exit::Findings),
        ("a??", "b??", Exit::Findings),
    ] {
        let outcome = against_live(
            &inventory(LIVE, &clients(before)),
            &replaced(&clients(after)),
        );
        assert_eq!(
            outcome.exit(),
            expected,
            "{before} {after}: {}",
            outcome.to_text()
        );
    }
}

#[test]
fn metadata_of_each_machine_is_compared_only_on_the_same_machine() {
    let clients = |ids: [u8; 3]| ids.map(|id| client(&[("/node/Meta/instance", json!(id))]));
    let (before, after) = (inventory(LIVE, &clients([1, 2, 3])), clients([1, 2, 4]));
    assert_eq!(
        subjects(&against_live(&before, &after), Kind::Drift),
        ["client.meta.instance of client-3"]
    );
    assert_eq!(
        keys(
            &against_live(&before, &replaced(&after)),
            Kind::NotComparable
        ),
        ["client.meta.instance"]
    );
}

#[test]
fn a_new_machine_may_have_its_own_interface_but_a_common_one_must_not_change() {
    let clients = |names: &[&str]| {
        Vec::from_iter(
            names
                .iter()
                .map(|name| client(&[("/agent/Client/NetworkInterface", json!(name))])),
        )
    };
    for (before, after, expected) in [
        (&["enx1"][..], ["enx1", "enx2"], Exit::Passed),
        (&["enx1"], ["docker0", "enx2"], Exit::Findings),
        (&["ens5", "ens5"], ["docker0", "docker0"], Exit::Findings),
    ] {
        assert_eq!(
            against_live(&inventory(LIVE, &clients(before)), &clients(&after)).exit(),
            expected,
            "{after:?}"
        );
    }
}

#[test]
fn an_excuse_for_one_agent_does_not_cover_its_peers() {
    let proxy = |url: &str| client(&[("/node/Meta/proxy", json!(url))]);
    let login = proxy("http://me:hush@proxy");
    let runs = |version: &str, path: &str| {
        client(&[
            ("/agent/Version/Version", json!(version)),
            ("/agent/Client/CNIPath", json!(path)),
        ])
    };
    let in_pool = |pool: &str, role: &str| {
        client(&[
            ("/node/NodePool", json!(pool)),
            ("/node/Meta/role", json!(role)),
        ])
    };
    for (before, last, key) in [
        (
            [login, proxy("a"), proxy("a")],
            proxy("b"),
            "client.meta.proxy",
        ),
        (
            [
                runs("1.11.3", "/new"),
                runs("1.9.7", "/old"),
                runs("1.9.7", "/old"),
            ],
            runs("1.9.7", "/typo"),
            "client.cni_path",
        ),
        (
            [(); 3].map(|()| runs("1.11.2", "/new")),
            runs("1.11.3", "/typo"),
            "client.cni_path",
        ),
        (
            ["a", "b", "c"].map(|name| in_pool(name, name)),
            in_pool("c", "typo"),
            "client.meta.role",
        ),
    ] {
        let after = replaced(&[before[0].clone(), before[1].clone(), last]);
        let outcome = against_live(&inventory(LIVE, &before), &after);
        assert!(
            keys(&outcome, Kind::Drift).contains(&key.to_owned()),
            "{key}: {}",
            outcome.to_detailed_text()
        );
    }
}

#[test]
fn a_controller_may_move_but_a_pool_must_keep_a_node() {
    let controller = client(&[("/node/CSIControllerPlugins/ebs", json!({ "Healthy": true }))]);
    let batch = client(&[("/node/NodePool", json!("batch"))]);
    let before = inventory(LIVE, &[controller.clone(), client(&[]), batch]);
    let after = [client(&[]), controller, client(&[])];
    assert_eq!(
        keys(&against_live(&before, &after[..2]), Kind::Drift),
        ["ready.batch"]
    );
    assert_eq!(
        keys(&against_live(&before, &after), Kind::Drift),
        ["ready.batch", "client.node_pool"]
    );
}

#[test]
fn a_bare_wildcard_accepts_no_setting() {
    let runs = inventories_with(Kind::Drift);
    assert_eq!(
        outcome(runs.each_ref(), &["*=free"], Gate::All).exit(),
        Exit::Findings
    );
}

#[test]
fn one_cause_is_one_difference_from_a_local_cluster() {
    let local = inventory(LOCAL, &[client(&[])]);
    let older = json!({ "Version": { "Version": "1.9.7" }, "Client": { "Enabled": true, "CNIPath": "/old" } });
    for (expected, pointer, value) in [
        (
            "node.Drivers.raw_exec of client-1",
            "/node/Drivers/raw_exec/Detected",
            json!(false),
        ),
        (
            "client.new_in_nomad3 of client-1",
            "/agent/Client/NewInNomad3",
            json!(1),
        ),
        (
            "node.Attributes.kernel.version of client-1",
            "/node/Attributes/kernel.version",
            json!("4"),
        ),
        (
            "namespace.team",
            "/namespace",
            json!([{ "Name": "team", "Quota": "a" }]),
        ),
        ("version of client-1", "/agent", older),
    ] {
        let outcome = against_live(
            &local,
            &[client(&[(pointer, value)]), client(&[]), client(&[])],
        );
        assert_eq!(subjects(&outcome, Kind::Drift), [expected]);
    }
    let unhealthy = client(&[(
        "/node/Drivers/exec",
        json!({ "Detected": true, "Healthy": false }),
    )]);
    assert_eq!(
        keys(&against_live(&local, &[unhealthy]), Kind::Drift),
        ["node.Drivers.exec.Healthy"]
    );
}

#[test]
fn missing_cni_plugins_are_one_entry_or_listed_as_not_compared() {
    let mut with_cni = client(&[]);
    for plugin in ["bridge", "dhcp", "loopback", "portmap"] {
        with_cni["node"]["Attributes"][format!("plugins.cni.version.{plugin}")] = json!("v1.6.0");
    }
    let local = inventory(LOCAL, &[client(&[])]);
    let live = [client(&[]), client(&[]), with_cni.clone()];
    for first in [&local, &inventory(LIVE, &vec![with_cni; 3])] {
        assert_eq!(
            subjects(&against_live(first, &live), Kind::Drift),
            [
                "node.Attributes.plugins.cni.version.* (bridge, dhcp, loopback and 1 more) of client-1..2"
            ]
        );
    }
    let text = against_live(&local, &live[..2]).to_detailed_text();
    assert!(
        text.contains("\nnot compared: node.Attributes.plugins.cni: "),
        "{text}"
    );
}

/// Settings that a local cluster lacks, and the responses of the recorded agent when it has them. Each secret is `hunter2`.
pub(super) fn with_dropped_settings() -> Value {
    let mut responses = RECORDED.clone();
    let changed: BTreeMap<String, Value> =
        serde_json::from_str(include_str!("dropped.json")).unwrap();
    responses.as_object_mut().unwrap().extend(changed);
    responses
}

#[test]
fn settings_have_their_names_from_configuration_files() {
    let stored = of_machine(
        with_dropped_settings()["agent"].take(),
        Value::Null,
        ValueStorage::Checksums,
    );
    let mut names = Vec::from_iter(
        stored
            .keys()
            .map(|key| SettingPath::parse(key).name().to_owned()),
    );
    names.retain(|name| !Key::is_known(name));
    assert_eq!(
        names,
        ["dev_mode", "vault.connection_retry_intv", "version"],
        "no file can set these"
    );
}

#[test]
fn no_secret_is_stored() {
    let config = json!({
        "ACL": { "ReplicationToken": "hunter2" },
        "Consuls": [{ "Name": "default", "Token": "hunter2", "Auth": "me:hunter2" }],
        "Vaults": [{ "Name": "default", "Token": "hunter2", "Addr": "https://hunter2@example.org" }],
        "Server": { "EncryptKey": "hunter2", "LicenseEnv": "hunter2", "LicensePath": "hunter2", "RetryJoin": ["secret_access_key=hunter2"] },
        "Client": { "IntroToken": "hunter2", "Options": { "mine": "hunter2" } },
        "KEKProviders": [{ "Name": "", "Provider": "awskms", "Config": { "secret_key": "hunter2", "pin": "hunter2" } }],
        "HTTPAPIResponseHeaders": { "X-Mine": "hunter2" },
        "Plugins": [{ "Name": "own", "Args": ["hunter2"], "Config": { "login": [{ "Name": "hunter2" }] } }],
        "Telemetry": { "CirconusAPIToken": "hunter2", "CirconusCheckSubmissionURL": "https://example.org/hunter2" },
    });
    let node = json!({ "SecretID": "hunter2", "Meta": { "db": "hunter2" } });
    for config in [config, with_dropped_settings()["agent"].take()] {
        assert!(config.to_string().contains("hunter2"));
        let stored = of_machine(config, node.clone(), ValueStorage::Checksums);
        assert!(
            stored.len() >= 19 && !json!(stored).to_string().contains("hunter2"),
            "{stored:?}"
        );
    }
}

#[test]
fn what_the_first_format_lacks_is_no_drift() {
    let mut old = inventory(LIVE, &[client(&[])]);
    let new = [client(&[
        ("/agent/Client/NetworkInterface", json!("ens5")),
        ("/node/Meta/Name", json!("a")),
    ])];
    let expected = ["client.meta.Name", "client.network_interface"];
    assert_eq!(keys(&against_live(&old, &new), Kind::Drift), expected);
    old.details.as_mut().unwrap().format = InventoryFormat::first();
    assert_eq!(
        subjects(&against_live(&old, &new), Kind::NotComparable),
        expected
    );
}

#[test]
fn the_printed_block_accepts_the_differences_and_no_others() {
    let changes = [
        ("/node/Meta/a=\"${b}\"", json!("b")),
        ("/namespace", json!([{ "Name": "search" }])),
        ("/agent/Client/MaxKillTimeout", json!("1s")),
    ];
    let mut after = vec![client(&changes); 2];
    let before = inventory(LIVE, &[client(&[])]);
    let text = against_live(&before, &after).to_detailed_text();
    let file: Value = hcl::from_str(&text[text.find("# To accept").unwrap()..]).unwrap();
    let block = Vec::from_iter(
        file["compare"]["tolerance"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(Value::as_str),
    );
    let judged = |after: &[Value], added: &[&str]| {
        outcome([&before, &inventory(LIVE, after)], added, Gate::All)
    };
    assert_eq!(
        judged(&after, &block).answer(),
        "no differences in the inventories, apart from 5 accepted"
    );
    set(&mut after[1], "/node/Meta/zone", json!("b"));
    assert_eq!(
        keys(&judged(&after, &block), Kind::Drift),
        ["client.meta.zone"]
    );

    let added = [
        "node.Meta.*=free",
        "name*=free",
        "client.meta.zone=exact",
        "clinets=free",
        "clients=3",
        "*=free",
    ];
    let outcome = judged(&after, &added);
    assert_eq!(
        keys(&outcome, Kind::Drift),
        ["clients", "client.max_kill_timeout", "client.meta.zone"]
    );
    let warnings = outcome.warnings();
    assert!(
        warnings.len() == 3
            && warnings[0].contains("`clinets`")
            && warnings[1].contains("`clients`")
            && warnings[2].contains("`*`"),
        "{warnings:?}"
    );
}

/// Returns two inventories whose comparison has a row of a kind. Only runs can have one of [`Kind::Chance`].
fn inventories_with(kind: Kind) -> [Inventory; 2] {
    let mut clients = vec![client(&[]); 3];
    match kind {
        Kind::Outlier => set(&mut clients[0], "/agent/Client/GCMaxAllocs", json!(7)),
        Kind::Redacted => clients.fill(client(&[("/agent/Client/IntroToken", json!("hush"))])),
        _ => {}
    }
    let first = inventory(
        if kind == Kind::NotComparable {
            LOCAL
        } else {
            LIVE
        },
        &clients,
    );
    match kind {
        Kind::Drift => set(&mut clients[0], "/agent/Client/GCMaxAllocs", json!(7)),
        Kind::Accepted => clients.push(client(&[])),
        Kind::NotRead => drop(clients[0]["scheduler"].take()),
        _ => {}
    }
    let mut second = inventory(LIVE, &clients);
    match kind {
        Kind::NotRead => {
            second.details.as_mut().unwrap().not_read =
                [("scheduler".into(), "HTTP 500".into())].into()
        }
        Kind::NotRecorded => second.details = None,
        _ => {}
    }
    [first, second]
}

#[test]
fn each_kind_of_row_agrees_with_each_gate_in_every_output() {
    // The exit codes with the gates `verdicts` and `all`: for runs, and for inventories alone.
    for (kind, words, codes) in [
        (Kind::Drift, "1 difference", &[0, 40, 31, 40][..]),
        (Kind::Accepted, "1 accepted", &[0, 0, 31, 0]),
        (Kind::Chance, "1 that may be chance", &[0, 0]),
        (Kind::Outlier, "1 outlier", &[0, 0, 31, 0]),
        (Kind::NotRead, "1 part not read", &[0, 31, 31, 31]),
        (Kind::NotRecorded, "1 part not read", &[0, 0, 31, 31]),
        (
            Kind::Redacted,
            "1 secret value not compared",
            &[0, 0, 31, 0],
        ),
        (Kind::NotComparable, " not comparable", &[0, 0, 31, 0]),
        (Kind::LeftOut, "no differences", &[0, 0, 31, 0]),
    ] {
        let gates = [Gate::Verdicts, Gate::All];
        let cases = [true, false]
            .into_iter()
            .flat_map(|with_runs| gates.map(|gate| (with_runs, gate)));
        for ((with_runs, gate), &code) in cases.zip(codes) {
            let [first, second] = &inventories_with(kind);
            let outcome = if with_runs {
                let time = if kind == Kind::Chance { 5000.0 } else { 2000.0 };
                let sides = [side_with_run(first, 2000.0), side_with_run(second, time)];
                compare_sides(&sides, &["clients=free"], gate)
            } else {
                outcome([first, second], &["clients=free"], gate)
            };
            let (answer, text, page) = (
                outcome.answer(),
                outcome.to_detailed_text(),
                outcome.to_html(),
            );
            let verdict = match code {
                0 => "passed",
                31 => "inconclusive",
                _ => "failed",
            };
            let headline = format!("{verdict}: {answer}");
            assert_eq!(outcome.exit() as u8, code, "{kind:?} {gate:?}: {text}");
            assert!(
                answer.contains(words)
                    && text.starts_with(&headline)
                    && page.contains(&answer[1..]),
                "{text}"
            );
            assert!(
                outcome
                    .to_markdown()
                    .starts_with(&format!("### {headline}\n"))
            );
            assert!(page.contains(&format!("hero {verdict}")), "{page}");
            assert_eq!(json!(outcome)["verdict"], verdict);
            let row = outcome.all(kind).next().unwrap();
            let name = row.name.rsplit(' ').next().unwrap();
            for output in [
                &text,
                &page,
                &outcome.to_markdown(),
                &json!(outcome).to_string(),
            ] {
                assert!(output.contains(name), "{name}: {output}");
            }
            let errors = schema_errors(&json!(outcome).to_string(), "comparison");
            assert_eq!(errors, [""; 0]);
        }
    }
}

#[test]
fn every_output_says_which_cluster_an_inventory_is_of_and_when_it_was_taken() {
    let mut runs = inventories_with(Kind::LeftOut);
    runs[1].cluster = "elsewhere".to_owned();
    runs[1].taken_at = "2026-03-04T05:06:07.123Z".to_owned();
    let outcome = outcome(runs.each_ref(), &[], Gate::All);
    let page = outcome.to_html();
    for output in [&outcome.to_text(), &outcome.to_markdown(), &page] {
        assert!(
            output.contains("cluster elsewhere, read at 2026-03-04T05:06:07Z"),
            "{output}"
        );
    }
    assert_eq!(json!(outcome)["inventories"][1]["cluster"], "elsewhere");
    assert!(page.contains("<title>Comparison of inventories"), "{page}");
    assert!(page.contains("<summary>What the timers predict"), "{page}");
}

#[test]
fn simulated_agents_do_not_vouch_for_a_live_cluster() {
    let [mut simulated, live] = inventories_with(Kind::NotComparable);
    simulated.engine.simulated = true;
    simulated.details = None;
    let outcome = outcome([&simulated, &live], &[], Gate::All);
    assert_eq!(outcome.exit(), Exit::Inconclusive);
}

#[test]
fn each_setting_is_shown_once_and_so_are_the_names_of_its_machines() {
    let cluster = |path: &str, speed: u32| {
        let clients = ["a", "b"].map(|pool| {
            client(&[
                ("/machine", json!(format!("ip-{pool}"))),
                ("/node/NodePool", json!(pool)),
                ("/agent/Client/NodePool", json!(pool)),
                ("/agent/Client/CNIPath", json!(format!("/{path}-{pool}"))),
                ("/agent/Client/NetworkSpeed", json!(speed)),
            ])
        });
        inventory(LIVE, &clients)
    };
    let text = outcome([&cluster("old", 1), &cluster("new", 2)], &[], Gate::All).to_text();
    let expected = "\
drift: client.cni_path of client-1..2: /old-a, /old-b in `a`, /new-a, /new-b in `b`
drift: client.network_speed of client-1..2: 1 in `a`, 2 in `b`
    client-1..2: `ip-a`, `ip-b`
";
    assert!(text.contains(expected), "{text}");
}

#[test]
fn a_setting_that_raft_has_from_the_files_is_one_difference() {
    let cluster = |in_files: u32, in_raft: u32| {
        let mut cluster = inventory(LIVE, &[client(&[("/autopilot/MinQuorum", json!(in_raft))])]);
        let settings = &mut cluster.configuration.agents[0].settings;
        settings.insert("autopilot.min_quorum".to_owned(), json!(in_files));
        cluster
    };
    let drift = |changed| {
        keys(
            &outcome([&cluster(2, 2), &changed], &[], Gate::All),
            Kind::Drift,
        )
    };

    assert_eq!(drift(cluster(3, 3)), ["autopilot.min_quorum"]);
    assert_eq!(drift(cluster(2, 3)), ["autopilot.MinQuorum"]);
    assert_eq!(drift(cluster(3, 5)).len(), 2);
}
