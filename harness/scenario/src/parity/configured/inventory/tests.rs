use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use serde_json::json;

use super::*;
use crate::inventory::expected::always_differs;
use crate::inventory::flatten::flatten;
use crate::inventory::{WITHOUT_RUN, of_machine};
use crate::parity::side::{Run, Side};
use crate::parity::{Comparison, Tolerances, compare, to_text};
use crate::report::Verdict;
use crate::spec::AgentName;

/// Responses of Nomad 1.11.3, from an agent that is both server and client.
fn recorded() -> Value {
    serde_json::from_str(include_str!("responses.json")).unwrap()
}

/// Returns a dry run of three clients, of which one has given the responses `changed`.
fn side(kind: &str, changed: &Value, odd_one: u16) -> Side {
    static USUAL: std::sync::LazyLock<[Settings; 2]> =
        std::sync::LazyLock::new(|| settings(&recorded()));
    fn settings(responses: &Value) -> [Settings; 2] {
        let known = crate::agent_config::parse_agent_self(&json!({ "config": responses["agent"] }));
        [
            known.unwrap().settings,
            of_machine(responses["agent"].clone(), responses["node"].clone()),
        ]
    }
    let odd = settings(changed);
    let [configuration, machines] = [0, 1].map(|part| {
        let clients = (1..=3).map(|number| {
            (
                Role::Client,
                number,
                if number == odd_one { &odd } else { &*USUAL },
            )
        });
        let server = [
            Settings::new(),
            [(VERSION.to_owned(), json!("1.11.3"))].into(),
        ];
        let agents = [(Role::Server, 1, &server)].into_iter().chain(clients);
        Configuration::of(
            agents
                .map(|(role, number, own)| {
                    (
                        AgentName::new(role, number),
                        role,
                        Ok((own[part].clone(), Vec::new())),
                    )
                })
                .collect(),
        )
    });
    let mut cluster = changed.clone();
    cluster
        .as_object_mut()
        .unwrap()
        .retain(|part, _| part != "agent" && part != "node");
    let mut report = crate::report::tests::report(Verdict::Skipped);
    (report.engine.kind, report.engine.simulated) = (kind.to_owned(), false);
    report.configuration = Some(configuration);
    let inventory = Some(Details {
        down: Vec::new(),
        cluster: flatten(&cluster),
        machines,
        not_read: BTreeMap::new(),
    });
    let run = Run {
        report,
        findings: Vec::new(),
        inventory,
        timeline: None,
    };
    Side {
        name: format!("{kind}{odd_one}"),
        runs: [(WITHOUT_RUN.to_owned(), vec![run])].into(),
    }
}

fn compared(here: Side, there: Side) -> Comparison {
    compare(&[here, there], &Tolerances::default())
}

fn changed(change: impl FnOnce(&mut Value)) -> Value {
    let mut responses = recorded();
    change(&mut responses);
    responses
}

/// Collects the JSON pointers of all fields that are not on the list of expected differences.
fn fields(pointer: &str, value: &Value, found: &mut Vec<String>) {
    if always_differs(&pointer.trim_start_matches('/').replace('/', ".")) {
        return;
    }
    match value {
        Value::Object(all) => all
            .iter()
            .for_each(|(name, field)| fields(&format!("{pointer}/{name}"), field, found)),
        Value::Array(all) => all
            .iter()
            .take(1)
            .for_each(|item| fields(&format!("{pointer}/0"), item, found)),
        Value::Null => {}
        _ => found.push(pointer.to_owned()),
    }
}

#[test]
fn a_change_of_any_field_is_reported_unless_it_is_expected() {
    let (mut rng, mut pointers) = (StdRng::seed_from_u64(1), Vec::new());
    fields("", &recorded(), &mut pointers);
    assert!(pointers.len() > 250, "{}", pointers.len());
    let before = side("aws", &recorded(), 0);
    assert_eq!(
        compared(before.clone(), side("aws", &recorded(), 1)).exit_code(),
        0
    );
    pointers.retain(|pointer| {
        let after = changed(|responses| {
            let field = responses.pointer_mut(pointer).unwrap();
            *field = match &*field {
                Value::Bool(flag) => json!(!flag),
                Value::Number(_) => json!(rng.random_range(70_000..80_000)),
                _ => json!(format!("{}s", rng.random_range(70_000..80_000))),
            };
        });
        let odd_one = rng.random_range(1..=3);
        let is_of_machine = pointer.starts_with("/agent/") || pointer.starts_with("/node/");
        let drifts = compared(before.clone(), side("aws", &after, odd_one)).drifts;
        !drifts
            .iter()
            .any(|drift| !is_of_machine || drift.of.ends_with(&format!(" of client-{odd_one}")))
    });
    assert_eq!(pointers, [""; 0], "these changes were not reported");
}

#[test]
fn one_cause_is_one_difference_from_a_local_cluster() {
    type Change = fn(&mut Value);
    let cases: [(&str, Change); 5] = [
        ("node.Drivers.raw_exec of client-2", |all| {
            all["node"]["Drivers"]["raw_exec"]["Detected"] = json!(false)
        }),
        ("agent.Client.NewInNomad3 of client-2", |all| {
            all["agent"]["Client"]["NewInNomad3"] = json!(1)
        }),
        ("node.Attributes.kernel.version of client-2", |all| {
            all["node"]["Attributes"]["kernel.version"] = json!("4")
        }),
        ("namespace.team", |all| {
            all["namespace"]
                .as_array_mut()
                .unwrap()
                .push(json!({ "Name": "team", "Quota": "a" }))
        }),
        ("version of client-2", |all| {
            all["agent"]["Version"]["Version"] = json!("1.9.7");
            all["agent"]["RPC"].take();
            all["node"]["NodeMaxAllocs"].take();
        }),
    ];
    for (expected, change) in cases {
        let drifts = compared(
            side("binary", &recorded(), 0),
            side("aws", &changed(change), 2),
        )
        .drifts;
        assert_eq!(
            Vec::from_iter(drifts.iter().map(|drift| &drift.of)),
            [expected]
        );
    }
}

#[test]
fn an_outlier_on_both_sides_is_named() {
    let odd = changed(|all| all["agent"]["Client"]["GCMaxAllocs"] = json!(7));
    let text = to_text(&compared(side("aws", &odd, 1), side("aws", &odd, 2)));
    assert!(
        text.lines().next().unwrap().ends_with("; 1 outlier"),
        "{text}"
    );
    assert!(
        text.contains("client.gc_max_allocs of client-2 is 7, and 50 on the others"),
        "{text}"
    );
}

#[test]
fn what_was_not_read_is_never_no_differences() {
    let gaps: [fn(&mut Option<Details>); 2] = [
        |inventory| *inventory = None,
        |inventory| {
            drop(
                inventory
                    .as_mut()
                    .unwrap()
                    .not_read
                    .insert("scheduler".into(), "HTTP 500".into()),
            )
        },
    ];
    for gap in gaps {
        let mut live = side("aws", &recorded(), 1);
        gap(&mut live.runs.get_mut(WITHOUT_RUN).unwrap()[0].inventory);
        let comparison = compared(side("aws", &recorded(), 0), live);
        let text = to_text(&comparison);
        assert!(
            !text.contains("no differences") && text.contains("\nnot read: "),
            "{text}"
        );
        assert_eq!(comparison.exit_code(), 31);
    }
}

#[test]
fn no_secret_is_stored() {
    let config = json!({
        "Consuls": [{ "Name": "default", "Token": "hunter2", "Auth": "me:hunter2" }],
        "Server": { "LicenseEnv": "hunter2", "OIDCIssuer": "https://me:hunter2@example.org" },
        "Client": { "IntroToken": "hunter2", "Options": { "mine": "hunter2" } },
        "Plugins": [{ "Name": "own", "Args": ["hunter2"], "Config": { "login": [{ "pin": "hunter2" }] } }],
    });
    let stored = of_machine(
        config,
        json!({ "SecretID": "hunter2", "Meta": { "db": "hunter2" } }),
    );
    assert!(
        stored.len() == 9 && !json!(stored).to_string().contains("hunter2"),
        "{stored:?}"
    );
}

#[test]
fn another_machine_is_no_drift() {
    let other = changed(|all| {
        for name in ["unique.hostname", "cpu.modelname"] {
            all["node"]["Attributes"][name] = json!("other");
        }
    });
    assert_eq!(
        compared(side("aws", &recorded(), 0), side("aws", &other, 2)).exit_code(),
        0
    );
}
