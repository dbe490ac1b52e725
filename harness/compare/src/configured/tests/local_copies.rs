//! Compares a copy from `--from` with a live cluster.

use rehearse_nomad::agent_config::originals;
use rehearse_nomad::exit::Exit;
use rehearse_nomad::inventory::Inventory;
use serde_json::{Value, json};

use super::inventories::{LIVE, client, inventory, keys, outcome};
use crate::outcome::{Kind, Row};
use crate::{Comparison, Gate};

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

fn running(version: &str, cni_path: &str) -> Value {
    client(&[
        ("/agent/Version/Version", json!(version)),
        ("/agent/Client/CNIPath", json!(cni_path)),
    ])
}

fn copy(files: Option<&str>, clients: &[Value]) -> Inventory {
    let version = files.map(|version| version.parse().unwrap());
    let mut run = inventory("binary", clients);
    run.findings.push(originals::version(version.as_ref()));
    run
}

#[test]
fn the_version_of_the_files_counts_and_not_the_one_that_ran() {
    let live = [running("1.11.3", "/new")];
    let older_files = against_live(&copy(Some("1.8.3"), &live), &live);
    assert_eq!(keys(&older_files, Kind::Drift), ["version"]);
    assert!(
        older_files
            .to_text()
            .contains("1.8.3 in `a`, 1.11.3 in `b`")
    );

    // The other path may be the default of the version that ran.
    for files in [Some("1.11.3"), Some("1.11.3+ent"), None] {
        let outcome = against_live(&copy(files, &[running("1.9.7", "/old")]), &live);
        assert_eq!(outcome.exit(), Exit::Passed, "{}", outcome.to_text());
        let is_open = subjects(&outcome, Kind::NotComparable).contains(&"version".to_owned());
        assert_eq!(is_open, files.is_none());
    }
}

#[test]
fn live_agents_must_have_one_version_even_if_the_files_name_none() {
    let live = [running("1.11.3", "/a"), running("1.9.7", "/a")];
    let outcome = against_live(&copy(None, &live[..1]), &live);
    assert_eq!(subjects(&outcome, Kind::Drift), ["version of client-2"]);
}

#[test]
fn only_a_namespace_or_pool_that_a_copy_lacks_is_not_comparable() {
    let with = |namespaces: Value, pools: Value| {
        [client(&[("/namespace", namespaces), ("/node_pool", pools)])]
    };
    let local = with(
        json!([{ "Name": "default" }, { "Name": "lost" }]),
        json!([{ "Name": "default" }]),
    );
    let live = with(
        json!([{ "Name": "default", "Quota": "a" }, { "Name": "team", "Quota": "a" }]),
        json!([{ "Name": "default" }, { "Name": "batch" }]),
    );
    let outcome = against_live(&copy(Some("1.11.3"), &local), &live);
    assert_eq!(
        keys(&outcome, Kind::Drift),
        ["namespace.default.Quota", "namespace.lost"]
    );
    let mut open = subjects(&outcome, Kind::NotComparable);
    open.retain(|name| name.starts_with("namespace") || name.starts_with("node_pool"));
    assert_eq!(open, ["namespace.team", "node_pool.batch"]);

    let nightly = against_live(&inventory(LIVE, &local), &live);
    assert!(keys(&nightly, Kind::Drift).contains(&"namespace.team".to_owned()));
}
