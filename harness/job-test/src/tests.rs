//! Tests scenarios whose sample service is replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use regex::Regex;
use rehearse_job::ScenarioJob;
use rehearse_job::http_check::{HttpCheck, PortCheck};
use rehearse_scenario::grammar::{ArgumentPresence, ArgumentSyntax, ArgumentType, Keyword};
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::probe::{Condition, PROBES};
use rehearse_scenario::scenario::{Scenario, built_in_scripts};
use rehearse_scenario::step::{Measure, Register, Step};
use rehearse_scenario::workload::load::AllowedRequestLoss;
use serde_json::{Value, json};

use super::*;
use crate::steps::binding::SAMPLE_JOB;

fn scenario(name: &str) -> Scenario {
    let all = built_in_scripts();
    let script = all.iter().find(|script| script.name == name);
    let script = script.expect("it is in the library");
    script.read(&BTreeMap::new()).expect("it is right")
}

fn shop() -> ScenarioJob {
    let check = json!({ "Type": "http", "Path": "/health" });
    let job = json!({
        "ID": "shop",
        "Type": "service",
        "TaskGroups": [{
            "Name": "web",
            "Count": 4,
            "Update": { "MaxParallel": 2, "MinHealthyTime": 1_000_000_000_u64 },
            "Networks": [{ "DynamicPorts": [{ "Label": "http" }, { "Label": "admin" }] }],
            "Services": [{ "Name": "shop", "PortLabel": "http", "Checks": [check] }],
            "Tasks": [{ "Name": "server", "KillTimeout": 20_000_000_000_u64 }],
        }],
    });
    ScenarioJob::new(job, None, &[], 3)
}

#[test]
fn a_user_job_replaces_the_sample_with_limits_from_its_own_file() {
    let shop = shop();
    assert_eq!(
        shop.replacement_time,
        Duration::from_secs(120),
        "10 s of a migration, 20 s to end"
    );
    let rollout =
        replace_sample_service(&scenario("job-rollout"), &[shop]).expect("it has a service");
    let shown = serde_json::to_string(&rollout.steps).expect("plain data");
    assert!(!shown.contains(SAMPLE_JOB), "{shown}");
    let registered = rollout.steps.iter().filter_map(|step| match step {
        Step::Register(Register { job, .. }) => Some(&job["Meta"]),
        _ => None,
    });
    let registered: Vec<_> = registered.collect();
    assert_eq!(
        registered,
        [&Value::Null, &json!({ "rehearse_rollout": "2" })]
    );
    let loads = rollout.steps.iter().filter_map(|step| match step {
        Step::Load(start) => Some(start.load.to_string()),
        _ => None,
    });
    assert_eq!(
        loads.collect::<Vec<_>>(),
        [
            "50 health checks/s of `shop`",
            "50 health checks/s of `shop: admin`"
        ]
    );
    let most = rollout.steps.iter().find_map(|step| match step {
        Step::Measure(Measure { name, at_most, .. }) if name == "replacing_most" => *at_most,
        _ => None,
    });
    assert_eq!(most, Some(2.0));
    let lost = rollout.steps.iter().filter_map(|step| match step {
        Step::Measure(Measure { name, at_most, .. }) if name.ends_with("requests_lost") => {
            Some((name.as_str(), *at_most))
        }
        _ => None,
    });
    // The port `admin` has no check. If it is asked, its load sets the limit.
    let expected = [("shop_requests_lost", Some(0.0))];
    assert_eq!(lost.collect::<Vec<_>>(), expected);
}

#[test]
fn a_drain_targets_a_node_of_the_user_job_and_extends_its_deadline() {
    let drained =
        replace_sample_service(&scenario("node-drain"), &[shop()]).expect("it has a service");
    let on = drained.steps.iter().find_map(|step| match step {
        Step::Drain(drain) => Some((drain.on.clone(), drain.deadline)),
        _ => None,
    });
    let job = "shop".to_owned();
    let expected = (
        AgentSelector::NodeRunning { job },
        Some(Duration::from_secs(240 + 4 * 300)),
    );
    assert_eq!(on, Some(expected));
}

#[test]
fn built_in_scenarios_watch_the_user_job_or_say_why_not() {
    let mut refused = Vec::new();
    for script in built_in_scripts() {
        let scenario = script.read(&BTreeMap::new()).expect("it is right");
        match replace_sample_service(&scenario, &[shop()]) {
            Ok(adapted) => {
                let steps = serde_json::to_string(&adapted.steps).expect("plain data");
                assert!(!steps.contains(SAMPLE_JOB), "{}: {steps}", script.name);
            }
            Err(why) => {
                assert!(why.contains("your jobs"), "{why}");
                refused.push(script.name);
            }
        }
    }
    let expected = [
        "acl-default-deny",
        "autopilot-cleanup",
        "backlog-beyond-capacity",
        "batch-periodic-dispatch",
        "blue-green",
        "canary-fails-auto-revert",
        "canary-promote",
        "capacity",
        "client-reboots-offline",
        "clock-jumps",
        "cluster-upgrade",
        "gossip-key-rotation",
        "job-revert",
        "mutual-tls-refusals",
        "periodic-over-failover",
        "progress-deadline",
        "scale-up-down",
        "secret-changes",
        "server-upgrade",
        "servers-replaced",
        "servers-replaced-new-first",
        "spread-and-constraints",
        "system-job-and-new-client",
        "thousand-dispatches",
        "two-regions",
        "upgrade-and-back",
        "upgrade-keeps-everything",
        "wrong-gossip-key",
        "disconnect-and-reconcile",
    ];
    assert_eq!(refused, expected);
}

#[test]
fn a_scenario_that_cannot_use_other_jobs_is_refused() {
    for (name, why) in [
        ("mutual-tls-refusals", "does not submit the sample service"),
        ("wrong-gossip-key", "it ignores your jobs"),
    ] {
        let refused = replace_sample_service(&scenario(name), &[shop()]).expect_err(name);
        assert!(refused.contains(why), "{refused}");
    }
}

#[test]
fn a_check_is_asked_with_its_own_port_method_headers_and_protocol() {
    let check = json!({
        "Type": "tcp", "Protocol": "https", "PortLabel": "admin", "Path": "ping", "Method": "head",
        "Header": { "Host": ["shop.test"] },
    });
    let mut job = shop().first.job;
    job["TaskGroups"][0]["Services"][0]["Checks"] = json!([check]);
    let endpoints = ScenarioJob::new(job, None, &[], 3).endpoints;
    assert_eq!(endpoints.len(), 1, "the port of a check is no service");
    let endpoint = &endpoints[0];
    let mut request = HttpCheck::get("/ping");
    (request.tls, request.method) = (true, "HEAD".to_owned());
    request
        .headers
        .push(("Host".to_owned(), "shop.test".to_owned()));
    assert_eq!(endpoint.check_port, "admin");
    assert_eq!(endpoint.check, PortCheck::Http(request));
}

#[test]
fn every_scenario_that_disturbs_clients_sends_requests() {
    let loss = |name: &str| {
        let steps = replace_sample_service(&scenario(name), &[shop()])
            .expect(name)
            .steps;
        let first = steps
            .iter()
            .position(|step| step.disturbs() || step.inner().iter().any(Step::disturbs))
            .expect("it has a fault");
        steps[..first].iter().find_map(|step| match step {
            Step::Load(start) => Some(start.load.loss),
            _ => None,
        })
    };
    for name in [
        "client-loss",
        "client-loss-after-failover",
        "client-reconnects",
        "zone-loss",
        "broken-reload",
    ] {
        assert_eq!(loss(name), Some(AllowedRequestLoss::NoGap), "{name}");
    }
    for name in [
        "all-clients-restart",
        "cluster-stop-start",
        "cold-start-of-everything",
    ] {
        assert_eq!(loss(name), Some(AllowedRequestLoss::Any), "{name}");
    }
    assert_eq!(loss("node-drain"), Some(AllowedRequestLoss::Nothing));
}

#[test]
fn a_system_job_may_pause_in_its_rollout_only_if_it_has_one_client() {
    let losses = |on_one_client: &[&str]| {
        let mut job = shop().first.job;
        job["Type"] = json!("system");
        let mut job = ScenarioJob::new(job, None, &[], 3);
        job.set_groups_on_one_client(on_one_client.iter().map(ToString::to_string).collect());
        let rollout = replace_sample_service(&scenario("job-rollout"), &[job]).unwrap();
        let first = rollout.steps.iter().find_map(|step| match step {
            Step::Load(start) => Some(start.load.loss),
            _ => None,
        });
        first.unwrap()
    };
    assert_ne!(losses(&[]), AllowedRequestLoss::Any);
    assert_eq!(losses(&["web"]), AllowedRequestLoss::Any);
}

#[test]
fn several_jobs_are_measured_by_name_and_checked_around_the_fault_of_one() {
    let job = |id: &str, kind: &str| {
        let mut job = shop().first.job;
        (job["ID"], job["Type"]) = (json!(id), json!(kind));
        job["TaskGroups"][0]["Services"][0]["Name"] = json!(id);
        ScenarioJob::new(job, None, &[], 3)
    };
    let mut scenario_jobs = ScenarioJobs {
        jobs: vec![
            job("a", "service"),
            job("b", "service"),
            job("migrate", "batch"),
        ],
        requests: vec![UserRequest::parse("http://a/orders", &[], None).unwrap()],
        check: Some("./test".to_owned()),
        aim: Some("b".to_owned()),
        ..ScenarioJobs::default()
    };
    assert_eq!(scenario_jobs.check_names(), Ok(()));
    let steps = scenario_jobs
        .put_into(&scenario("client-loss"))
        .unwrap()
        .steps;
    let mut lines = steps.iter().map(ToString::to_string);
    for wanted in [
        "register your job `migrate`",
        "check with `./test`",
        "20 requests/s to `a`: `GET /orders`",
        "kill a node running `b`",
        "heal kill",
        "check with `./test`",
        "stop the workloads",
    ] {
        assert!(lines.any(|line| line.contains(wanted)), "{wanted}");
    }
    let shown = serde_json::to_string(&steps).unwrap();
    assert!(shown.contains("\"a_deploy_ms\"") && shown.contains("\"b_deploy_ms\""));
    scenario_jobs.aim = Some("migrate".to_owned());
    assert!(
        scenario_jobs
            .check_names()
            .unwrap_err()
            .starts_with("`--aim`")
    );
}

#[test]
fn a_request_that_cannot_be_sent_is_refused() {
    for (url, header, why) in [
        ("web/orders", "A: b", "such as"),
        ("ftp://web/", "A: b", "such as"),
        ("http://web:80/", "A: b", "without a port"),
        ("http://web/", "Host", "`NAME: VALUE`"),
        ("http://web/", "A b: c", "not the name of a header"),
    ] {
        let refused = UserRequest::parse(url, &[header.to_owned()], None).expect_err(url);
        assert!(refused.contains(why), "{refused}");
    }
}

/// Returns the steps with a job of the user, or why the script ignores it.
fn with_shop(text: &str) -> Result<Vec<Step>, String> {
    let read = rehearse_scenario::scenario::read("t.hcl", text, None, &BTreeMap::new());
    let scenario = read.unwrap_or_else(|error| panic!("{error}\n{text}"));
    let scenario_jobs = ScenarioJobs {
        jobs: vec![shop()],
        check: Some("./test".to_owned()),
        ..ScenarioJobs::default()
    };
    Ok(scenario_jobs.put_into(&scenario)?.steps)
}

/// Puts a prefix before the names of the scenario, its measurements and its variables.
fn renamed(text: &str, prefix: &str, declaration: &Regex) -> String {
    let mut new = text.to_owned();
    for found in declaration.captures_iter(text) {
        let (whole, [name]) = found.extract();
        // This variable also sets the rate of the user's requests.
        if name != "requests" {
            new = new.replace(whole, &whole.replacen('"', &format!("\"{prefix}"), 1));
            new = new.replace(
                &format!("measure \"{name}\""),
                &format!("measure \"{prefix}{name}\""),
            );
        }
    }
    new.replace("var.", &format!("var.{prefix}"))
        .replace(&format!("var.{prefix}requests"), "var.requests")
}

#[test]
fn free_names_comments_and_line_breaks_do_not_change_what_happens_to_the_users_job() {
    let declaration = Regex::new(r#"(?:scenario|variable|measured_as *=) "([\w-]+)""#).unwrap();
    let mut rng = StdRng::seed_from_u64(1);
    for script in built_in_scripts() {
        let prefix = ["whoamiq", "qwhoamiclient", "qwhoami2"]
            .choose(&mut rng)
            .unwrap();
        let mut text = String::new();
        for line in renamed(&script.text, prefix, &declaration).lines() {
            let ends = [
                "\n",
                "\r\n",
                "\n\n",
                " # job = \"whoami\"\n",
                "\n/* builtin.whoami */\n",
            ];
            text.extend([line, ends.choose(&mut rng).unwrap()]);
        }
        assert_eq!(
            format!("{:?}", with_shop(&text)).replace(prefix, ""),
            format!("{:?}", with_shop(&script.text)),
            "{text}"
        );
    }
}

fn after_sample(name: &str, steps: &str) -> Result<Vec<Step>, String> {
    let steps = steps.replace("; ", "\n");
    with_shop(&format!(
        "scenario \"{name}\" {{\ndescription = \"a\"\nsubmit {{ job = builtin.whoami }}\n{steps}\n}}"
    ))
}

#[test]
fn only_a_reference_to_the_sample_job_keeps_the_users_job_out() {
    for step in [
        r#"exec {; on = leader; command = ["whoami"]; }"#,
        r#"check { command = "./test-whoami" }"#,
        r#"call {; path = "/v1/var/whoami"; contains = "whoami"; }"#,
        r#"call { path = "/v1/job/not-whoami" }"#,
        r#"secret {; path = "kv/whoami"; values = {}; }"#,
        "submit { job = builtin.whoami-exec }",
        r#"inject "kill" { on = node_running("whoami") }"#,
    ] {
        assert_eq!(after_sample("t", step).err(), None);
    }
    for step in [
        r#"call { path = "/v1/job/whoami/versions" }"#,
        r#"call { path = "/v1/evaluations?stale&job=whoami" }"#,
        r#"call {; path = "/v1/jobs"; check = { "[0].ID" = "whoami" }; }"#,
        r#"call {; path = "/v1/jobs"; contains = "\"ID\":\"whoami\""; }"#,
        r#"call {; path = "/v1/nodes"; at = node_running("whoami"); }"#,
        r#"put_variable {; path = "nomad/jobs/whoami/web"; items = {}; }"#,
        r#"expect "registered" {; service = "whoami"; instances = 1; never = "1s"; }"#,
        r#"expect "log" {; on = node_running("whoami"); contains = "a"; never = "1s"; }"#,
        r#"parallel {; dispatch {; job = "whoami"; paced = true; }; }"#,
        "submit { job = builtin.whoami-v2-fails }",
    ] {
        assert!(after_sample("t", step).is_err(), "{step}");
    }
}

#[test]
fn a_fault_is_aimed_and_healed_whatever_the_scenario_is_called() {
    for name in ["t", rehearse_scenario::scenario::JOB_START] {
        let steps = after_sample(name, r#"inject "kill" { on = node_running("whoami") }"#).unwrap();
        let faults = steps.iter().filter(|step| step.disturbs());
        assert_eq!(
            Vec::from_iter(faults.map(ToString::to_string)),
            ["kill a node running `shop`", "heal kill"]
        );
    }
}

#[test]
fn a_job_with_the_name_of_the_sample_job_fits_the_same_scenarios_as_any_other() {
    let mut same_name = shop().first.job;
    same_name["ID"] = json!(SAMPLE_JOB);
    let same_name = [ScenarioJob::new(same_name, None, &[], 3)];
    let mut fitting = 0;
    for scenario in rehearse_scenario::scenario::built_in() {
        let fits = replace_sample_service(&scenario, &[shop()]).is_ok();
        let result = replace_sample_service(&scenario, &same_name).map(drop);
        assert_eq!(result.is_ok(), fits, "{}: {result:?}", scenario.name);
        fitting += usize::from(fits);
    }
    assert!(fitting > 10, "{fitting}");
}

/// Returns different values for an argument of a probe. The first one fits the sample job.
fn values_of(argument: &ArgumentSyntax) -> Vec<String> {
    let values: &[&str] = match argument.of {
        ArgumentType::Job => &["\"whoami\""],
        ArgumentType::ExactCount { .. } => &["3", "2", "5"],
        ArgumentType::Count => &["1", "2", "3"],
        ArgumentType::Port => &["\"http\""],
        ArgumentType::Text if argument.name == "service" => &["\"whoami\""],
        ArgumentType::Text => &["\"1\"", "\"2\""],
        ArgumentType::Flag => &["true", "false"],
        ArgumentType::Agents => &["node_running(\"whoami\")"],
        ArgumentType::Choice(words) => {
            return words.iter().map(|word| format!("{word:?}")).collect();
        }
        other => panic!("`{}` needs values of the type {other:?}", argument.name),
    };
    values.iter().map(ToString::to_string).collect()
}

/// Returns the bodies of a probe's block with all combinations of its arguments, and of bounds in place of a count.
fn bodies_of(probe: &Keyword<Condition>) -> Vec<String> {
    let mut bodies = vec![String::new()];
    for argument in probe.args {
        let values = values_of(argument).into_iter();
        let mut lines =
            Vec::from_iter(values.map(|value| format!("{} = {value}\n", argument.name)));
        if matches!(argument.of, ArgumentType::ExactCount { .. }) {
            lines.extend(["at_least = 3\n", "at_most = 3\n"].map(str::to_owned));
        }
        if argument.need != ArgumentPresence::Required {
            lines.push(String::new());
        }
        bodies = bodies
            .iter()
            .flat_map(|body| lines.iter().map(move |line| format!("{body}{line}")))
            .collect();
    }
    bodies
}

/// If two different checks of the sample job become the same one, an argument or the whole probe was lost.
#[test]
fn each_probe_is_asked_of_the_users_job_with_all_its_arguments_or_not_at_all() {
    let mut without_deployments = shop().first.job;
    without_deployments["Type"] = json!("system");
    for job in [shop(), ScenarioJob::new(without_deployments, None, &[], 3)] {
        let mut replaced: Vec<(Condition, Condition)> = Vec::new();
        let mut asked = BTreeSet::new();
        for probe in PROBES {
            let is_about_job = |argument: &ArgumentSyntax| {
                matches!(argument.of, ArgumentType::Job | ArgumentType::Agents)
                    || argument.name == "service"
            };
            if !probe.args.iter().any(is_about_job) {
                continue;
            }
            for body in bodies_of(probe)
                .iter()
                .filter(|body| body.contains(SAMPLE_JOB))
            {
                let text = format!(
                    "scenario \"t\" {{\ndescription = \"a\"\nsubmit {{ job = builtin.whoami }}\nexpect {:?} {{\n{body}}}\n}}",
                    probe.name
                );
                let read =
                    rehearse_scenario::scenario::read("t.hcl", &text, None, &BTreeMap::new());
                let scenario = read.unwrap_or_else(|error| panic!("{error}\n{text}"));
                let last_check =
                    |scenario: &Scenario| scenario.steps[1].condition().unwrap().clone();
                let written = last_check(&scenario);
                let Ok(adapted) = replace_sample_service(&scenario, std::slice::from_ref(&job))
                else {
                    continue;
                };

                let check = last_check(&adapted);
                assert_eq!(check.job(), Some("shop"), "{text}");
                // Without deployments, a successful one means that all instances run.
                if matches!(&written, Condition::Deployment(_)) && !job.has_deployment(false) {
                    assert!(!body.contains("failed"), "{text}");
                } else {
                    for (other, _) in replaced.iter().filter(|(_, other)| *other == check) {
                        assert_eq!(*other, written, "both have become \"{check}\"");
                    }
                    replaced.push((written, check));
                }
                asked.insert(probe.name);
            }
        }
        let expected = [
            "allocations",
            "consul_services",
            "deployment",
            "same_allocations",
            "service",
        ];
        assert_eq!(asked, expected.into());
    }
}

#[test]
fn only_the_version_that_the_sample_job_would_have_can_be_asked_of_the_users_job() {
    const UPDATE: &str = "submit { job = builtin.whoami-v2 }";
    const FAILS: &str = r#"expect "deployment" {; job = "whoami"; status = "failed"; }"#;
    for (before, version, can_be_asked) in [
        (&[][..], 1, true),
        (&[], 2, false),
        (&[UPDATE], 1, false),
        (&[UPDATE], 2, true),
        (&[UPDATE, FAILS], 2, false),
    ] {
        let steps = format!(
            r#"{}; expect "service" {{; job = "whoami"; port = "http"; instances = 3; version = "{version}"; }}"#,
            before.join("; ")
        );
        assert_eq!(after_sample("t", &steps).is_ok(), can_be_asked, "{steps}");
    }
}

#[test]
fn the_start_of_jobs_has_the_steps_that_its_script_shows() {
    let script = rehearse_scenario::scenario::chosen(&["job-start".to_owned()], "none".as_ref());
    let script = script.unwrap().remove(0).read(&BTreeMap::new()).unwrap();
    let mut second = shop();
    second.id = "second".to_owned();

    for jobs in [vec![shop()], vec![shop(), second]] {
        let jobs = ScenarioJobs {
            jobs,
            only_starts: true,
            ..ScenarioJobs::default()
        };
        assert_eq!(
            steps::planned::start(&jobs),
            steps::script::steps(&jobs, &script, 0)
        );
    }
}
