//! Tests of the comparison of reported configurations.

mod certificates;
mod inventories;
mod local_copies;
mod plain_values;
mod twins;

use rehearse_nomad::agent_config::{self, ServerSecrets};
use rehearse_nomad::spec::{Adopted, AgentName, Arch, ClusterSpec, Role, Substitution};
use rehearse_scenario::report::{AgentReport, Configured, NotRead, Report, Verdict};
use serde_json::{Value, json};

use super::super::Tolerances;
use super::super::json::Drift;
use super::super::tests::{compare, compared, reason_not_compared, report, side};
use super::pair::NEVER_IN_REPORTS;
use super::*;

/// Returns the configuration of three servers and a client, with these settings in addition to the usual
/// ones.
fn configuration(server: &[(&str, Value)], client: &[(&str, Value)]) -> Configuration {
    let group = |role, count, usual: &[(&str, Value)], own: &[(&str, Value)]| Configured {
        role,
        names: (1..=count)
            .map(|number| AgentName::new(role, number))
            .collect(),
        settings: usual
            .iter()
            .chain(own)
            .map(|(key, value)| ((*key).to_owned(), value.clone()))
            .collect(),
        inert: Vec::new(),
    };
    let usual = [("region", json!("global")), ("tls.http", json!(true))];
    Configuration {
        agents: vec![
            group(Role::Server, 3, &usual, server),
            group(Role::Client, 1, &usual, client),
        ],
        not_read: Vec::new(),
    }
}

fn run(configuration: Configuration) -> Report {
    let mut changed = report("a", 2000.0);
    changed.configuration = Some(configuration);
    changed
}

fn run_with_server_settings(settings: &[(&str, Value)]) -> Report {
    run(configuration(settings, &[]))
}

fn drifts(comparison: &Comparison) -> Vec<String> {
    let mut lines = Vec::new();
    for drift in comparison.drifts() {
        let area = format!("{:?}", drift.area).to_lowercase();
        lines.push(format!(
            "{area}: {}: {} | {}",
            drift.of, drift.here, drift.there
        ));
    }
    lines
}

#[test]
fn the_same_configuration_is_not_drift() {
    let one = run_with_server_settings(&[("server.heartbeat_grace", json!("30s"))]);
    // The other side uses Nomad's defaults, and another unit for the same duration.
    let other = run_with_server_settings(&[
        ("server.heartbeat_grace", json!("0.5m")),
        ("server.raft_multiplier", json!(1)),
        ("server.enable_event_broker", json!(true)),
    ]);
    let comparison = compared(&[one], &[other]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    assert_eq!(comparison.exit() as u8, 0);
    // Five keys, five timers, and the numbers of servers and clients.
    assert_eq!(comparison.settings, 12, "{comparison:#?}");
    assert!(
        comparison
            .to_text()
            .contains("compared: 1 scenario, 12 settings. ")
    );
    // Settings that are not in the reports are listed as not compared.
    let left = reason_not_compared(&comparison, NEVER_IN_REPORTS);
    assert!(left.contains("expected to differ"), "{left}");
}

#[test]
fn a_different_setting_and_its_timers_are_drift() {
    let one = run_with_server_settings(&[("server.heartbeat_grace", json!("10s"))]);
    let other = run_with_server_settings(&[("server.heartbeat_grace", json!("30s"))]);
    let comparison = compared(&[one], &[other]);
    assert_eq!(
        drifts(&comparison),
        [
            "configuration: server.heartbeat_grace of server-1..3: 10s | 30s",
            "timers: a client that stops answering is down after: 20 to 30 s | 40 to 50 s",
        ]
    );
    assert_eq!(comparison.exit() as u8, 40);
    let expected = "server.heartbeat_grace of server-1..3: 10s in `one`, 30s in `two`";
    for form in [comparison.to_text(), comparison.to_markdown()] {
        assert!(form.contains(expected), "{form}");
        assert!(form.contains("40 to 50 s"), "{form}");
    }
    assert!(
        comparison
            .to_html()
            .contains("<td class=\"drift\">40 to 50 s")
    );
    assert!(comparison.to_html().contains("<td>10s</td><td>30s</td>"));
    let json = rehearse_scenario::report::to_json(&comparison);
    assert_eq!(
        crate::schema::schema_errors(&json, "comparison"),
        Vec::<String>::new()
    );
}

#[test]
fn one_agent_that_differs_is_named() {
    let one = configuration(&[("server.num_schedulers", json!(2))], &[]);
    let mut other = one.clone();
    let odd = other.agents[0].names.remove(1);
    let mut settings = other.agents[0].settings.clone();
    settings.insert("server.num_schedulers".to_owned(), json!(0));
    other.agents.push(Configured {
        role: Role::Server,
        names: vec![odd],
        settings,
        inert: Vec::new(),
    });
    let comparison = compared(&[run(one)], &[run(other)]);
    assert_eq!(
        drifts(&comparison),
        ["configuration: server.num_schedulers of server-2: 2 | 0"]
    );
}

#[test]
fn gossip_encryption_on_only_one_side_is_drift() {
    let one = run_with_server_settings(&[("server.encrypt", json!("set"))]);
    let comparison = compared(&[one], &[run_with_server_settings(&[])]);
    assert_eq!(
        drifts(&comparison),
        ["configuration: server.encrypt of server-1..3: set | not set"]
    );
}

#[test]
fn a_report_without_a_configuration_is_listed_as_not_compared() {
    let comparison = compared(&[run_with_server_settings(&[])], &[report("a", 9000.0)]);
    assert_eq!(comparison.settings, 0);
    assert!(
        reason_not_compared(&comparison, "configuration and timers")
            .contains("not recorded in `two`")
    );
    assert_eq!(comparison.drifts().len(), 1, "the measure");
    let mut skipped = report("a", 2000.0);
    skipped.verdict = Verdict::Skipped;
    let comparison = compared(&[run_with_server_settings(&[])], &[skipped]);
    assert!(
        reason_not_compared(&comparison, "configuration and timers").contains("skipped in `two`")
    );
}

#[test]
fn a_key_on_one_side_without_a_known_default_is_not_compared() {
    let one = run_with_server_settings(&[
        ("server.num_schedulers", json!(2)),
        ("server.job_max_priority", json!(200)),
    ]);
    let comparison = compared(&[one], &[run_with_server_settings(&[])]);
    assert_eq!(
        drifts(&comparison),
        ["configuration: server.job_max_priority of server-1..3: 200 | 100"]
    );
    let why = reason_not_compared(&comparison, "server.num_schedulers of server-1..3");
    assert_eq!(
        why,
        "it is not comparable: 2 in `one`, not set in `two`: Nomad's default is unknown"
    );
}

#[test]
fn different_defaults_of_two_versions_are_not_drift() {
    let denied = |words: &[&str], version: &str| {
        let key = "client.template.function_denylist";
        let mut report = run(configuration(&[], &[(key, json!(words))]));
        version.clone_into(&mut report.engine.version);
        report
    };
    let one = denied(&["plugin"], "1.1.2");
    let other = denied(&["plugin", "writeToFile"], "1.8.3");
    let comparison = compared(std::slice::from_ref(&one), &[other]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    let of = "client.template.function_denylist of client-1";
    assert!(reason_not_compared(&comparison, of).contains("the defaults of two versions"));
    // A value that is not the default of any version was configured.
    let comparison = compared(std::slice::from_ref(&one), &[denied(&["mine"], "1.8.3")]);
    assert_eq!(comparison.drifts().len(), 1);
    // A version cannot have two defaults.
    let same = denied(&["plugin", "writeToFile"], "1.1.2");
    assert_eq!(compared(&[one], &[same]).drifts().len(), 1);
}

#[test]
fn settings_that_the_simulator_ignores_are_not_compared() {
    let mut simulated = run_with_server_settings(&[
        ("server.job_gc_interval", json!("1m")),
        ("telemetry.prometheus_metrics", json!(true)),
    ]);
    let inert = ["server.job_gc_interval", "telemetry"].map(str::to_owned);
    simulated.configuration.as_mut().unwrap().agents[0].inert = inert.to_vec();
    let comparison = compared(&[simulated], &[run_with_server_settings(&[])]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    assert_eq!(
        reason_not_compared(&comparison, "settings"),
        "it is not comparable: set, but ignored by the simulator in `one`: server.job_gc_interval, telemetry.prometheus_metrics"
    );
}

#[test]
fn timers_of_different_time_scales_are_shown_but_not_compared() {
    let one = run_with_server_settings(&[("server.raft_multiplier", json!(2))]);
    let mut other = one.clone();
    other.engine.time_scale = "10".parse().expect("a scale");
    let comparison = compared(&[one], &[other.clone()]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    assert!(reason_not_compared(&comparison, "timers").contains("(1 and 10)"));
    assert!(!comparison.to_html().contains("class=\"drift\""));
    let text = comparison.to_detailed_text();
    assert!(
        text.contains(
            "predicted: a leader that stops answering is replaced after 2 to 4 s in `one`, 0.2 to 0.4 s in `two`"
        ),
        "{text}"
    );
    let comparison = compared(&[other.clone()], &[other]);
    assert!(
        comparison
            .to_detailed_text()
            .contains("is replaced after 0.2 to 0.4 s on all sides")
    );
}

#[test]
fn an_agent_that_was_not_read_does_not_change_the_agent_count() {
    let mut unread = configuration(&[], &[]);
    let agent = unread.agents[0].names.remove(0);
    unread.not_read.push(NotRead {
        agent,
        why: "no reply within 10s".to_owned(),
    });
    let comparison = compared(&[run_with_server_settings(&[])], &[run(unread)]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    assert_eq!(
        reason_not_compared(&comparison, "configuration of server-1"),
        "it was not recorded in `two`: no reply within 10s"
    );
}

#[test]
fn a_different_number_of_servers_is_drift() {
    let mut larger = configuration(&[], &[]);
    larger.agents[0].names.push(AgentName::new(Role::Server, 4));
    let comparison = compared(&[run_with_server_settings(&[])], &[run(larger)]);
    assert_eq!(drifts(&comparison), ["configuration: servers: 3 | 4"]);
}

#[test]
fn drift_in_only_some_scenarios_names_them() {
    let slow = [("server.raft_multiplier", json!(5))];
    let named = |scenario: &str, settings: &[(&str, Value)]| {
        let mut changed = run_with_server_settings(settings);
        changed.scenario = scenario.to_owned();
        changed
    };
    let one = [named("a", &[]), named("b", &[])];
    let comparison = compared(&one, &[named("a", &slow), named("b", &slow)]);
    assert_eq!(
        drifts(&comparison)[0],
        "configuration: server.raft_multiplier of server-1..3: 1 | 5"
    );
    let comparison = compared(&one, &[named("a", &[]), named("b", &slow)]);
    assert_eq!(
        drifts(&comparison)[0],
        "configuration: server.raft_multiplier of server-1..3 (b): 1 | 5"
    );
}

#[test]
fn every_side_is_compared_with_the_first() {
    let of = |grace: &str| {
        side(&[run_with_server_settings(&[(
            "server.heartbeat_grace",
            json!(grace),
        )])])
    };
    let comparison = compare(&[of("10s"), of("10s"), of("20s")], &Tolerances::default());
    let sides: Vec<_> = comparison
        .drifts()
        .iter()
        .map(|drift| drift.sides)
        .collect();
    assert_eq!(sides, [(0, 2), (0, 2)]);
    assert_eq!(comparison.timers[2].spans.len(), 3);
}

#[test]
fn a_different_configuration_is_drift_even_if_no_run_was_conclusive() {
    let of = |settings: &[(&str, Value)]| {
        let mut changed = run_with_server_settings(settings);
        changed.verdict = Verdict::Inconclusive;
        changed
    };
    let same = compared(&[of(&[])], &[of(&[])]);
    assert_eq!(same.exit() as u8, 31);
    assert!(
        same.to_text()
            .starts_with("inconclusive: no verdict could be compared; what was read agrees in the configuration; 2 parts not read\n")
    );
    let slow = [("server.raft_multiplier", json!(5))];
    assert_eq!(compared(&[of(&[])], &[of(&slow)]).exit() as u8, 40);
}

#[test]
fn settings_that_only_one_side_reported_do_not_count_as_compared() {
    let comparison = compared(
        &[run_with_server_settings(&[])],
        &[run(Configuration::default())],
    );
    assert_eq!(comparison.settings, 0);
}

/// Returns a run whose clients report the ports and drivers of the files that `rehearse` writes for a network.
/// On a loopback network, the agents are plain processes.
fn run_in(network: &str, set: &[(&str, &str)]) -> Report {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    let owned = |(key, value): &(&str, &str)| ((*key).to_owned(), (*value).to_owned());
    spec.set.extend(set.iter().map(owned));
    let plan = spec.plan(network.parse().unwrap());
    let secrets = ServerSecrets {
        gossip_key: "",
        replication_token: None,
    };
    let (mut agents, mut answers) = (Vec::new(), Vec::new());
    for client in plan.iter().filter(|agent| agent.role == Role::Client) {
        let version = "1.11.3".parse().unwrap();
        let file = agent_config::render(&spec, &plan, client, &version, secrets).unwrap();
        let setting = |line: &str| {
            let (key, value) = line.trim().split_once(" = ")?;
            let key = match key {
                "min_dynamic_port" | "max_dynamic_port" => format!("client.{key}"),
                "\"driver.allowlist\"" => "client.options.driver.allowlist".to_owned(),
                _ => return None,
            };
            Some((key, serde_json::from_str(value).unwrap()))
        };
        let settings = file.lines().filter_map(setting).collect();
        answers.push((client.name.clone(), client.role, Ok((settings, Vec::new()))));
        agents.push(AgentReport {
            name: client.name.clone(),
            role: client.role,
            arch: Arch::Amd64,
            emulated: false,
        });
    }
    let mut changed = run(Configuration::of(answers));
    changed.agents = agents;
    changed
}

#[test]
fn what_rehearse_sets_differently_for_processes_is_not_drift() {
    let (docker, processes) = ("10.84.3.0/24", "127.84.3.0/24");
    let comparison = compared(&[run_in(docker, &[])], &[run_in(processes, &[])]);
    assert_eq!(drifts(&comparison), Vec::<String>::new());
    let why = reason_not_compared(&comparison, "client.min_dynamic_port of client-2..3");
    assert!(
        why.contains("20000 in `one`, 24000, 28000 in `two`: rehearse sets"),
        "{why}"
    );
    // Values of the user are still compared, on either side.
    for (key, value) in [
        ("client.max_dynamic_port", "30000"),
        ("client.options.driver.allowlist", "exec"),
    ] {
        for (changed, other) in [(docker, processes), (processes, docker)] {
            let comparison = compared(&[run_in(other, &[])], &[run_in(changed, &[(key, value)])]);
            let is_found = |drift: &Drift| drift.of.starts_with(key) && drift.there == value;
            assert!(comparison.drifts().iter().any(is_found), "{comparison:#?}");
        }
    }
}

/// Returns a report as it is read from a file that has these notes, and no findings.
fn stored_with_notes(report: &Report, notes: &[String]) -> Report {
    let mut stored = json!(report);
    stored["notes"] = json!(notes);
    stored["findings"].take();
    serde_json::from_value(stored).unwrap()
}

fn live(configuration: Configuration) -> Report {
    let mut report = run(configuration);
    report.engine.kind = "aws".to_owned();
    report
}

/// Returns a run with ACLs, which `--from` has switched on for these agents.
fn run_from(changed: &[&str]) -> Report {
    let with_acl = [("acl.enabled", json!(true))];
    let configuration = configuration(&with_acl, &with_acl);
    let changes =
        [("acl.enabled", None), ("consul.token", Some("\"hush\""))].map(|(key, theirs)| {
            Substitution {
                key: key.to_owned(),
                theirs: theirs.map(str::to_owned),
                ours: Some("true".to_owned()),
                why: String::new(),
                place: None,
            }
        });
    let mut agents = Vec::new();
    let groups = configuration.agents.iter();
    for (agent, role) in groups.flat_map(|group| group.names.iter().map(|name| (name, group.role)))
    {
        let is_changed = changed.iter().any(|name| agent.0.starts_with(name));
        agents.push(Adopted {
            name: agent.clone(),
            role,
            is_client: false,
            host: String::new(),
            by_consul: false,
            settings: Vec::new(),
            substitutions: if is_changed {
                changes.to_vec()
            } else {
                Vec::new()
            },
        });
    }
    let mut changed = run(configuration);
    changed.findings = agent_config::originals::findings(&agents, &[]);
    changed
}

#[test]
fn a_live_cluster_is_compared_with_the_settings_from_before_from() {
    let new = run_from(&["server", "client"]);
    let local = [stored_with_notes(&new, &new.notes())];
    assert_eq!(
        local[0].notes(),
        [
            "before `--from` changed them, acl.enabled was not set on all agents; consul.token was \"set\" on all agents"
        ]
    );
    let [without_acl, with_acl] = [false, true].map(|enabled| {
        let settings = [("acl.enabled", json!(enabled))];
        [live(configuration(&settings, &settings))]
    });
    for comparison in [
        compared(&local, &without_acl),
        compared(&without_acl, &local),
    ] {
        assert_eq!(comparison.drifts(), []);
        assert!(comparison.warnings()[0].contains("own values of acl.enabled, "));
    }
    assert_eq!(compared(&local, &with_acl).exit() as u8, 40);
    // The other agents have ACLs because the configuration says so.
    for (changed, others) in [
        (&[][..], "client-1, server-1..3"),
        (&["server"], "client-1"),
        // Any of the live servers may be the one that should have none.
        (&["client", "server-1"], "server-1..3"),
    ] {
        assert_eq!(
            drifts(&compared(&[run_from(changed)], &without_acl)),
            [format!(
                "configuration: acl.enabled of {others}: true | false"
            )]
        );
    }
}

#[test]
fn the_numbers_of_live_agents_do_not_matter() {
    let in_pools = |pools: [&str; 3]| {
        let answers = (1..).zip(pools).map(|(number, pool)| {
            let settings = [("client.node_pool".to_owned(), json!(pool))];
            (
                AgentName::new(Role::Client, number),
                Role::Client,
                Ok((settings.into(), Vec::new())),
            )
        });
        Configuration::of(answers.collect())
    };
    let local = [run(in_pools(["gpu", "web", "web"]))];
    assert_eq!(
        compared(&local, &[live(in_pools(["web", "web", "gpu"]))]).drifts(),
        []
    );
    assert_eq!(
        drifts(&compared(&local, &[live(in_pools(["gpu", "web", "gpu"]))])),
        [
            "configuration: clients.gpu: 1 | 2",
            "configuration: clients.web: 2 | 1"
        ]
    );
    // Its counterpart in the local run is `client-1`.
    let note = "in Nomad, client-1 is `ip-1`, client-3 is `ip-3`".to_owned();
    let odd = stored_with_notes(&live(in_pools(["web", "web", "big"])), &[note]);
    assert_eq!(
        drifts(&compared(&local, &[odd]))[2..],
        ["configuration: client.node_pool of client-3 (`ip-3`): gpu | big"]
    );
}

#[test]
fn a_block_on_one_side_is_drift() {
    for (key, value) in [
        ("client.drain_on_shutdown.deadline", json!("1m")),
        ("client.options.driver.denylist", json!("exec")),
        ("plugin.docker.config.allow_privileged", json!(true)),
        ("plugin.exec.config.no_pivot_root", json!(true)),
        ("plugin.java.config.default_pid_mode", json!("host")),
    ] {
        let sides = [configuration(&[], &[]), configuration(&[], &[(key, value)])].map(run);
        let found = drifts(&compared(&sides[..1], &sides[1..]));
        assert!(
            found.iter().any(|drift| drift.contains(key)),
            "{key}: {found:?}"
        );
    }
}

#[test]
fn a_host_volume_on_one_side_is_drift_and_comes_before_the_notes() {
    let volume = [("client.host_volume.data.read_only", json!(false))];
    let mut sides = [
        run(configuration(&[], &[])),
        run(configuration(&[], &volume)),
    ];
    for side in &mut sides {
        side.engine.simulated = false;
    }
    let mut comparison = compared(&sides[..1], &sides[1..]);
    assert_eq!(
        drifts(&comparison),
        ["configuration: client.host_volume.data of client-1: not set | present"]
    );
    comparison.notes.push(Note::new("CHANGED", "a notice"));
    for form in [
        comparison.to_text(),
        comparison.to_html(),
        comparison.to_markdown(),
    ] {
        assert!(
            form.find("host_volume").unwrap() < form.find("a notice").unwrap(),
            "{form}"
        );
    }

    sides[0].engine.simulated = true;
    assert_eq!(drifts(&compared(&sides[..1], &sides[1..])), [""; 0]);
}
