use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::rules::{RULES, Rule, first_broken, is_in_progress, waits_for};
use super::view::{Scheduler, View};

fn parsed<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

/// A service with two allocations of 600 MHz, on two nodes that offer 1000 MHz.
fn healthy() -> View {
    let resources = |cpu| json!({ "Cpu": { "CpuShares": cpu }, "Memory": { "MemoryMB": cpu } });
    let nodes = ["n0", "n1"].map(|name| json!({
        "ID": name, "Name": name, "Datacenter": "dc1", "Status": "ready", "SchedulingEligibility": "eligible",
        "Drivers": { "raw_exec": { "Healthy": true } },
        "NodeResources": resources(1500), "ReservedResources": resources(500),
    }));
    let allocations = [0, 1].map(|index| json!({
        "ID": format!("a{index}"), "Name": format!("web.a[{index}]"), "JobID": "web", "JobVersion": 1, "TaskGroup": "a",
        "NodeID": format!("n{index}"), "NodeName": format!("n{index}"),
        "DesiredStatus": "run", "ClientStatus": "running", "DeploymentStatus": { "Healthy": true },
        "AllocatedResources": { "Tasks": { "main": resources(600) } },
    }));
    parsed(json!({
        "jobs": [{
            "ID": "web", "Type": "service", "Status": "running", "Version": 1, "Datacenters": ["*"],
            "TaskGroups": [{
                "Name": "a", "Count": 2, "Services": [{ "Provider": "nomad" }],
                "Tasks": [{ "Name": "main", "Driver": "raw_exec", "Resources": { "CPU": 600 } }],
            }],
        }],
        "nodes": nodes,
        "allocations": allocations,
        "deployments": [{ "JobID": "web", "JobVersion": 1, "Status": "successful" }],
        "evaluations": [{ "ID": "e0", "JobID": "web", "Status": "complete" }],
        "registrations": [{ "JobID": "web", "AllocID": "a0" }, { "JobID": "web", "AllocID": "a1" }],
    }))
}

type Change = fn(&mut View);

fn changed(changes: &[Change]) -> View {
    let mut view = healthy();
    changes.iter().for_each(|change| change(&mut view));
    view
}

fn end_one(view: &mut View, status: &str) {
    view.allocations[1].stub.client_status = status.into();
    view.registrations.pop();
}

fn add_task(view: &mut View, hook: &str) {
    let allocated = &mut view.allocations[0].allocated_resources;
    allocated
        .tasks
        .insert(hook.into(), allocated.tasks["main"].clone());
    allocated
        .task_lifecycles
        .insert(hook.into(), parsed(json!({ "Hook": hook })));
}

const FAIL: Change = |view| end_one(view, "failed");
const COMPLETE: Change = |view| end_one(view, "complete");
const BLOCK: Change = |view| view.evaluations[0].info.status = "blocked".into();
const PENDING: Change = |view| view.evaluations[0].info.status = "pending".into();
const FAULT: Change = |view| view.faulty = ["n1".into()].into();
const UNKNOWN: Change = |view| view.allocations[1].stub.client_status = "unknown".into();
const INELIGIBLE: Change = |view| view.nodes[1].info.scheduling_eligibility = "ineligible".into();
const SYSTEM: Change = |view| view.jobs[0].scheduler = Scheduler::System;
const BATCH: Change = |view| view.jobs[0].scheduler = Scheduler::Batch;
const DEPLOYING: Change = |view| view.deployments[0].status = "running".into();
const SAME_NAME: Change = |view| view.allocations[1].stub.name = "web.a[0]".into();
const OLD: Change = |view| view.allocations[1].stub.job_version = 0;
const FOLLOW_UP: Change = |view| {
    view.evaluations[0].wait = 1;
    view.allocations[1].followup_eval_id = "e0".into();
};
const CANARY: Change = |view| {
    view.jobs[0].task_groups[0].update = parsed(json!({ "Canary": 1 }));
    view.deployments[0].task_groups =
        parsed(json!({ "a": { "DesiredCanaries": 1, "HealthyAllocs": 1 } }));
};

const UNPLACED: Change = |view| {
    let eval = &mut view.evaluations[0].info;
    eval.triggered_by = "job-register".into();
    eval.failed_tg_allocs = parsed(json!({ "a": {} }));
};

const PLANTED: &[(Rule, &[Change])] = &[
    (Rule::Clients, &[FAULT]),
    (Rule::Clients, &[UNKNOWN]),
    (
        Rule::Clients,
        &[|view| view.allocations[0].stub.desired_status = "stop".into()],
    ),
    (Rule::Drain, &[|view| view.nodes[0].info.drain = true]),
    (Rule::Evaluations, &[PENDING]),
    (Rule::Names, &[SAME_NAME]),
    (Rule::Blocked, &[FAIL, BLOCK]),
    (Rule::Deployment, &[DEPLOYING]),
    (
        Rule::Deployment,
        &[|view| view.deployments[0].status = "failed".into()],
    ),
    (
        Rule::Deployment,
        &[DEPLOYING, CANARY, |view| {
            view.jobs[0].task_groups[0]
                .update
                .as_mut()
                .unwrap()
                .auto_promote = true
        }],
    ),
    (Rule::Count, &[FAIL]),
    (Rule::Count, &[COMPLETE]),
    (Rule::Count, &[FAIL, SYSTEM]),
    (Rule::Count, &[FAIL, BATCH]),
    (
        Rule::Count,
        &[FAULT, UNKNOWN, |view| {
            view.jobs[0].task_groups[0].tasks[0].resources = json!({ "CPU": 100 })
        }],
    ),
    (Rule::Timers, &[PENDING, FOLLOW_UP]),
    (Rule::Count, &[|view| view.jobs[0].task_groups[0].count = 1]),
    (Rule::Count, &[|view| view.jobs[0].stop = true]),
    (Rule::Version, &[OLD]),
    (Rule::Placement, &[UNPLACED]),
    (
        Rule::Constraints,
        &[|view| view.jobs[0].datacenters = vec!["dc2".into()]],
    ),
    (
        Rule::Constraints,
        &[|view| {
            view.jobs[0].constraints = parsed(
                json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "n0" }]),
            )
        }],
    ),
    (
        Rule::Constraints,
        &[|view| {
            view.jobs[0].constraints = parsed(json!([{ "Operand": "distinct_hosts" }]));
            view.allocations[1].stub.node_id = "n0".into();
        }],
    ),
    (Rule::Capacity, &[|view| add_task(view, "poststart")]),
    (Rule::Services, &[|view| view.registrations.truncate(1)]),
    (
        Rule::Services,
        &[|view| {
            view.registrations
                .push(parsed(json!({ "JobID": "web", "AllocID": "gone" })))
        }],
    ),
    (Rule::Status, &[|view| view.jobs[0].status = "dead".into()]),
];

#[test]
fn each_rule_finds_its_planted_violations() {
    for (case, (rule, changes)) in PLANTED.iter().enumerate() {
        let view = changed(changes);
        let found = first_broken(&view, &view.jobs[0]);
        assert_eq!(
            found.as_ref().map(|found| found.0),
            Some(*rule),
            "case {case}: {found:?}"
        );
        assert_eq!(
            is_in_progress(&view, &view.jobs[0]),
            matches!(rule, Rule::Clients | Rule::Drain | Rule::Evaluations),
            "case {case}"
        );
    }
    let planted = BTreeSet::from_iter(PLANTED.iter().map(|(rule, _)| *rule));
    assert_eq!(planted, RULES.map(|(rule, _)| rule).into());
}

#[test]
fn what_nomad_is_right_to_do_breaks_no_rule() {
    let no_node = Some("a node for its group `a`");
    let cases: [(Option<&str>, &[Change]); 11] = [
        (None, &[]),
        (None, &[SYSTEM, SAME_NAME]),
        (None, &[SYSTEM, FAIL, INELIGIBLE]),
        (None, &[BATCH, COMPLETE]),
        (None, &[|view| add_task(view, "prestart")]),
        (
            None,
            &[PENDING, |view| {
                view.evaluations[0].wait_until = "2030-01-01T00:00:00Z".into()
            }],
        ),
        (no_node, &[FAIL, BLOCK, INELIGIBLE, UNPLACED]),
        (
            no_node,
            &[BLOCK, |view| view.jobs[0].task_groups[0].count = 3],
        ),
        (
            no_node,
            &[FAIL, BLOCK, |view| {
                view.evaluations[0].info.failed_tg_allocs =
                    parsed(json!({ "a": { "DimensionExhausted": { "disk": 1 } } }))
            }],
        ),
        (Some("a promotion"), &[DEPLOYING, CANARY, OLD, SAME_NAME]),
        (
            Some("`n1` to reconnect"),
            &[FAULT, UNKNOWN, |view| {
                view.jobs[0].task_groups[0].tasks[0].resources = json!({ "CPU": 100 });
                view.jobs[0].task_groups[0].disconnect = json!({ "Replace": false });
            }],
        ),
    ];
    for (case, (awaited, changes)) in cases.into_iter().enumerate() {
        let view = changed(changes);
        assert_eq!(first_broken(&view, &view.jobs[0]), None, "case {case}");
        assert_eq!(
            waits_for(&view, &view.jobs[0]).as_deref(),
            awaited,
            "case {case}"
        );
    }
}

#[test]
fn a_known_bug_is_named_only_with_its_evidence_and_on_its_versions() {
    let named = |version: &str, changes: &[Change]| {
        let view = changed(changes);
        let (rule, _) = first_broken(&view, &view.jobs[0]).expect("a violation");
        Some(
            super::known::identify(&version.parse().unwrap(), rule, &view, &view.jobs[0])?
                .fix
                .as_ref()?
                .1,
        )
    };
    // The pull request, an affected version, a violation, and what shows that this bug is its cause.
    let cases: [(u32, &str, &[Change], Change); 8] = [
        (27499, "1.11.2", &[SYSTEM, COMPLETE], |view| {
            view.allocations[1].stub.desired_status = "stop".into()
        }),
        (
            27516,
            "1.9.7",
            &[|view| view.jobs[0].status = "pending".into()],
            |view| view.jobs.push(parsed(json!({ "ID": "web-2" }))),
        ),
        (25923, "1.9.7", &[PENDING, FOLLOW_UP], |view| {
            view.allocations[1].stub.task_states =
                parsed(json!({ "main": { "Events": [{ "Type": "Reconnected" }] } }))
        }),
        (
            24297,
            "1.7.7",
            &[|view| view.nodes[0].reserved_resources["Cpu"]["CpuShares"] = json!(1000)],
            |view| add_task(view, "poststart"),
        ),
        (25850, "1.9.7", &[UNPLACED], SYSTEM),
        (
            27497,
            "1.11.2",
            &[SYSTEM, DEPLOYING, |view| {
                view.deployments[0].task_groups = parsed(json!({ "a": { "HealthyAllocs": 2 } }))
            }],
            |view| view.deployments[0].task_groups = parsed(json!({ "a": { "HealthyAllocs": 1 } })),
        ),
        (
            26424,
            "1.9.7",
            &[INELIGIBLE, |view| {
                view.allocations[1].stub.client_status = "failed".into()
            }],
            |view| view.allocations[1].stub.client_status = "lost".into(),
        ),
        (
            20590,
            "1.6.3",
            &[|view| view.registrations.truncate(1)],
            |view| view.registrations[0].alloc_id = "gone".into(),
        ),
    ];
    for (pull, affected, violation, evidence) in cases {
        let both = [violation, &[evidence]].concat();
        assert_eq!(
            [
                named(affected, &both),
                named(affected, violation),
                named("1.11.3", &both)
            ],
            [Some(pull), None, None]
        );
    }
}

#[test]
fn a_bug_without_a_fix_is_named_only_with_its_evidence() {
    let named = |changes: &[Change]| {
        let view = changed(changes);
        let (rule, _) = first_broken(&view, &view.jobs[0]).expect("a violation");
        super::known::identify(&semver::Version::new(1, 11, 3), rule, &view, &view.jobs[0])
            .map(ToString::to_string)
    };
    let cases: [(&str, &[Change], Change); 5] = [
        (
            "as it fails",
            &[DEPLOYING, FAIL, |view| {
                view.allocations[1].stub.deployment_status = None
            }],
            |view| view.deployments[0].create_index = 1,
        ),
        (
            "as it starts",
            &[DEPLOYING, |view| {
                view.allocations[0].stub.deployment_status = parsed(json!({ "Healthy": false }))
            }],
            |view| view.deployments[0].create_index = 1,
        ),
        ("is not replaced", &[COMPLETE], |view| {
            view.allocations[1].stub.client_status = "failed".into()
        }),
        (
            "never placed",
            &[DEPLOYING, OLD, |view| {
                view.deployments[0].task_groups = parsed(json!({ "a": { "DesiredCanaries": 1 } }))
            }],
            |view| view.allocations = healthy().allocations,
        ),
        (
            "purged job",
            &[|view| {
                view.registrations[0] =
                    parsed(json!({ "JobID": "web", "AllocID": "gone", "NodeID": "n2" }))
            }],
            |view| {
                view.nodes
                    .push(parsed(json!({ "ID": "n2", "Status": "disconnected" })))
            },
        ),
    ];
    for (title, violation, evidence) in cases {
        assert_eq!(named(violation), None, "{title}");
        let bug = named(&[violation, &[evidence]].concat());
        assert!(
            bug.as_ref().is_some_and(|bug| bug.contains(title)),
            "{title}: {bug:?}"
        );
    }
}
