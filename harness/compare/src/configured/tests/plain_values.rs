//! Compares inventories with plain values, also with those that have checksums.

use std::collections::BTreeMap;

use rehearse_nomad::exit::Exit;
use rehearse_nomad::inventory::InventoryFormat;
use rehearse_nomad::setting::ValueStorage::{Checksums, Plain};
use rehearse_nomad::setting::{ValueStorage, as_checksum};
use serde_json::{Value, json};

use super::inventories::{
    LIVE, client, inventory, keys, outcome, stored_as, with_dropped_settings,
};
use crate::outcome::Kind;
use crate::{Comparison, Gate};

const PAIRS: [[ValueStorage; 2]; 4] = [
    [Plain, Plain],
    [Plain, Checksums],
    [Checksums, Plain],
    [Checksums, Checksums],
];

fn compared([first, second]: [ValueStorage; 2], before: &[Value], after: &[Value]) -> Comparison {
    let runs = [
        stored_as(first, LIVE, before),
        stored_as(second, LIVE, after),
    ];
    outcome(runs.each_ref(), &[], Gate::All)
}

fn with_role(role: &str) -> Value {
    client(&[("/node/Meta/role", json!(role))])
}

#[test]
fn the_way_of_storing_changes_no_verdict() {
    let plugin = |config: Value| json!([{ "Name": "own", "Config": config }]);
    let arguments = |all: Value| json!([{ "Name": "own", "Args": all }]);
    let namespace = |text: &str| json!([{ "Name": "web", "Description": text }]);
    for (pointer, before, after) in [
        ("/node/Meta/role", json!("web"), json!("db")),
        ("/node/Meta/retention", json!("24h"), json!("1440m")),
        ("/node/Meta/gpu", json!("present"), json!("absent")),
        ("/node/Meta/flag", json!("set"), json!("unset")),
        ("/node/Meta/zone", json!("(unknown)"), json!("a")),
        ("/node/Meta/zone", json!(as_checksum("a")), json!("a")),
        ("/node/Meta/login", json!("token=a"), json!("none")),
        (
            "/agent/Plugins",
            plugin(json!({ "limit": 4.0 })),
            plugin(json!({ "limit": 5 })),
        ),
        (
            "/agent/Plugins",
            arguments(json!(["b", "a"])),
            arguments(json!(["a", "b"])),
        ),
        ("/namespace", namespace("ours"), namespace("theirs")),
    ] {
        let [before, after] = [before, after].map(|value| [client(&[(pointer, value)])]);
        for pair in PAIRS {
            let exits = [&before, &after].map(|other| compared(pair, &before, other).exit());
            assert_eq!(exits, [Exit::Passed, Exit::Findings], "{pointer} {pair:?}");
        }
    }
}

#[test]
fn a_whole_inventory_equals_its_checksums() {
    let clients = [with_dropped_settings()];
    for pair in PAIRS {
        let outcome = compared(pair, &clients, &clients);
        assert_eq!(outcome.exit(), Exit::Passed, "{}", outcome.to_text());
    }
}

#[test]
fn drift_shows_each_value_that_a_side_has() {
    let before = [with_role("web"), with_role("web")];
    let after = [with_role("web"), with_role("db")];
    let text = compared([Checksums, Plain], &before, &after).to_text();
    assert!(
        text.contains("client.meta.role of client-2: web in `a`, db in `b`"),
        "{text}"
    );
}

#[test]
fn the_checksums_of_earlier_releases_are_understood() {
    let clients = [client(&[("/node/Meta/connect.log_level", json!("info"))])];
    let mut old = inventory(LIVE, &clients);
    let details = old.details.as_mut().unwrap();
    details.format = InventoryFormat::first();
    details.machines.agents[0].settings.insert(
        "node.Meta.connect.log_level".to_owned(),
        json!("a value with checksum 08b1"),
    );
    let new = stored_as(Plain, LIVE, &clients);
    assert_eq!(
        keys(&outcome([&old, &new], &[], Gate::All), Kind::Drift),
        [""; 0]
    );
}

#[test]
fn two_values_with_one_checksum_are_no_drift() {
    let mut seen = BTreeMap::new();
    let mut roles = (0..).map(|number| format!("role-{number}"));
    let colliding =
        roles.find_map(|role| Some([seen.insert(as_checksum(&role), role.clone())?, role]));
    let clients = colliding.unwrap().map(|role| with_role(&role));
    for pair in PAIRS {
        assert_eq!(compared(pair, &clients, &clients).exit(), Exit::Passed);
    }

    let swapped = [clients[1].clone(), clients[0].clone()];
    assert_eq!(
        compared([Plain, Plain], &clients, &swapped).exit(),
        Exit::Findings
    );
}

#[test]
fn a_plain_value_stays_text_in_each_output() {
    let after = [with_role("<script>\u{1b}[2J\nnext")];
    let outcome = compared([Plain, Plain], &[with_role("web")], &after);
    assert_eq!(outcome.exit(), Exit::Findings);
    for output in [outcome.to_detailed_text(), outcome.to_markdown()] {
        assert!(
            !output.contains('\u{1b}') && !output.contains("\nnext"),
            "{output}"
        );
    }
    assert!(!outcome.to_html().contains("<script>\u{1b}"));
}
