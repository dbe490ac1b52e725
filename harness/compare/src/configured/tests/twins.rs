//! Compares a twin with its original.

use rehearse_nomad::exit::Exit;
use rehearse_nomad::finding::{RunFindingKind, RunFindingSubject};
use rehearse_nomad::inventory::{AgentReport, Configured, Inventory};
use rehearse_nomad::setting::ValueStorage;
use rehearse_nomad::spec::{AgentName, Arch, ClusterSpec, Role};
use rehearse_nomad::twin::{OriginalCluster, Twin};
use serde_json::{Value, json};

use super::inventories::{LIVE, LOCAL, client, inventory, keys, outcome, stored_as};
use crate::outcome::Kind;
use crate::schema::schema_errors;
use crate::{Comparison, Gate};

const KILL_TIMEOUT: &str = "/agent/Client/MaxKillTimeout";

/// Returns five clients, of which a twin copies three, and not their metadata or their path for CNI.
fn machines() -> Vec<Value> {
    let machine = |number| {
        client(&[
            ("/machine", json!(format!("ip-{number}"))),
            ("/node/Meta/box", json!(format!("box-{number}"))),
            ("/agent/Client/CNIPath", json!("/theirs")),
            (KILL_TIMEOUT, json!("40s")),
        ])
    };
    (1..=5).map(machine).collect()
}

/// Returns a client of their twin.
fn copy(changes: &[(&str, Value)]) -> Value {
    let own = [
        (KILL_TIMEOUT, json!("40s")),
        ("/agent/Client/Options/driver.allowlist", json!("raw_exec")),
    ];
    client(&[&own, changes].concat())
}

/// Adds a server, and the list of agents.
fn completed(mut inventory: Inventory) -> Inventory {
    let server = Configured {
        role: Role::Server,
        names: vec![AgentName::new(Role::Server, 1)],
        settings: [].into(),
        inert: Vec::new(),
    };
    let machines = &mut inventory.details.as_mut().unwrap().machines;
    machines.agents.insert(0, server.clone());
    inventory.configuration.agents.insert(0, server);
    for group in &inventory.configuration.agents {
        inventory
            .agents
            .extend(group.names.iter().map(|name| AgentReport {
                name: name.clone(),
                role: group.role,
                arch: Arch::Amd64,
                emulated: false,
            }));
    }
    inventory
}

/// Returns the inventory of a twin whose clients gave these responses. `choose` has the user's options.
fn twin(clients: &[Value], choose: impl Fn(&mut ClusterSpec)) -> Inventory {
    let file = completed(stored_as(ValueStorage::Checksums, "nomad", &machines())).into_json();
    twin_of(&file, clients, choose)
}

fn twin_of(file: &str, clients: &[Value], choose: impl Fn(&mut ClusterSpec)) -> Inventory {
    let twin = Twin::of(OriginalCluster::parse("prod", file).unwrap());
    let mut spec = ClusterSpec::new("twin", Arch::Amd64);
    spec.servers = 1;
    spec.clients = twin.client_count();
    choose(&mut spec);

    let mut taken = completed(inventory(LOCAL, clients));
    taken.cluster = spec.name.clone();
    taken.twin = Some(Box::new(twin.origin(&spec, &[].into(), Vec::new())));
    Inventory::parse("twin", &taken.into_json()).unwrap()
}

fn true_twin() -> Inventory {
    twin(&vec![copy(&[]); 3], |_| {})
}

/// Unlike the inventory of the twin's original, this one has the instances.
fn on_aws(machines: &[Value]) -> Inventory {
    let mut live = completed(inventory(LIVE, machines));
    live.cluster = "found-on-aws".to_owned();
    live.taken_at = "2030-01-01T00:00:00Z".to_owned();
    for (number, finding) in live.findings.iter_mut().enumerate() {
        assert_eq!(finding.kind, RunFindingKind::Machine);
        let instance = RunFindingSubject::Machine(format!("i-{number}"));
        finding.subjects.push(instance);
    }
    live
}

fn compared(first: &Inventory, second: &Inventory) -> Comparison {
    outcome([first, second], &[], Gate::All)
}

#[test]
fn what_a_twin_has_not_copied_is_no_drift() {
    let (mut twin, live) = (true_twin(), on_aws(&machines()));
    for outcome in [compared(&twin, &live), compared(&live, &twin)] {
        assert_eq!(outcome.exit(), Exit::Passed, "{}", outcome.to_text());
        assert!(outcome.to_text().contains("is a twin of `prod`"));
    }

    twin.twin = None;
    let drift = keys(&compared(&twin, &live), Kind::Drift);
    for key in ["clients", "client.cni_path", "client.meta.box"] {
        assert!(drift.iter().any(|own| own == key), "{key}: {drift:?}");
    }
}

#[test]
fn a_later_change_on_any_machine_of_the_original_is_drift() {
    let twin = true_twin();
    for (block, field, value, key) in [
        ("/node/Meta", "box", "another", "client.meta.box"),
        ("/node/Meta", "new", "a", "client.meta.new"),
        (
            "/agent/Client",
            "CNIPath",
            "/opt/cni/bin",
            "client.cni_path",
        ),
        (
            "/agent/Client",
            "MaxKillTimeout",
            "41s",
            "client.max_kill_timeout",
        ),
        (
            "/node/Attributes",
            "kernel.version",
            "7",
            "node.Attributes.kernel.version",
        ),
    ] {
        // The first has a copy, and the last has none.
        for number in [1, 5] {
            let mut changed = machines();
            changed[number - 1].pointer_mut(block).unwrap()[field] = json!(value);
            let outcome = compared(&twin, &on_aws(&changed));
            let text = outcome.to_text();
            assert_eq!(keys(&outcome, Kind::Drift), [key], "{text}");
            assert!(
                text.contains(&format!("{key} of client-{number}")),
                "{text}"
            );
        }
    }

    let fewer = compared(&twin, &on_aws(&machines()[..4]));
    assert_eq!(keys(&fewer, Kind::Drift), ["clients"]);
}

#[test]
fn what_the_user_has_changed_on_a_twin_is_drift() {
    let live = on_aws(&machines());
    let drift = |twin: Inventory| keys(&compared(&twin, &live), Kind::Drift);

    let with_option = vec![copy(&[("/agent/Client/CNIPath", json!("/mine"))]); 3];
    let set = |spec: &mut ClusterSpec| {
        spec.set = [("client.cni_path".to_owned(), "/mine".to_owned())].into();
    };
    assert_eq!(drift(twin(&with_option, set)), ["client.cni_path"]);
    assert_eq!(
        drift(twin(&vec![copy(&[]); 3], |spec| spec.servers = 3)),
        ["servers"]
    );

    for (pointer, value, key) in [
        (KILL_TIMEOUT, json!("41s"), "client.max_kill_timeout"),
        (KILL_TIMEOUT, Value::Null, "client.max_kill_timeout"),
        (
            "/scheduler/SchedulerAlgorithm",
            json!("spread"),
            "scheduler.SchedulerAlgorithm",
        ),
    ] {
        let clients = [copy(&[(pointer, value)]), copy(&[]), copy(&[])];
        assert_eq!(drift(twin(&clients, |_| {})), [key]);
    }
}

#[test]
fn a_twin_that_was_not_read_proves_nothing() {
    let silent = copy(&[("/agent", Value::Null)]);
    let mut twin = completed(inventory(LOCAL, &[copy(&[]), copy(&[]), silent]));
    twin.twin = true_twin().twin;
    let outcome = compared(&twin, &on_aws(&machines()));
    assert_eq!(keys(&outcome, Kind::NotRead), ["not_read.twin"]);
}

#[test]
fn against_another_local_cluster_a_twin_has_its_own_values() {
    let local = completed(inventory(LOCAL, &vec![copy(&[]); 3]));
    let local = Inventory {
        cluster: "another".to_owned(),
        ..local
    };
    let outcome = compared(&true_twin(), &local);
    assert_eq!(outcome.exit(), Exit::Passed, "{}", outcome.to_text());
}

#[test]
fn the_report_of_a_twin_has_no_plain_values_of_its_original() {
    let file = completed(stored_as(ValueStorage::Plain, "nomad", &machines())).into_json();
    assert!(file.contains("box-5"));
    let with_box = |number| copy(&[("/node/Meta/box", json!(format!("box-{number}")))]);
    let twin = twin_of(&file, &[1, 2, 3].map(with_box), |_| {});

    let mut report = crate::tests::report("failover", 1.0);
    report.add_inventory(twin);
    let text = serde_json::to_string(&report).unwrap();
    assert!(!text.contains("box-5"), "{text}");
    assert_eq!(text.matches("/theirs").count(), 1, "{text}");
    assert_eq!(schema_errors(&text, "result"), Vec::<String>::new());

    let outcome = compared(&report.to_inventory().unwrap(), &on_aws(&machines()));
    assert_eq!(outcome.exit(), Exit::Passed, "{}", outcome.to_text());
}
