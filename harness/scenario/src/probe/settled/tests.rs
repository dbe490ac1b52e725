use std::collections::BTreeSet;

use rehearse_nomad::client::types::{
    ClientStatus, DeploymentStatus, DesiredStatus, Eligibility, EvalStatus, JobStatus,
};
use serde_json::{Value, json};

use super::known::{Fix, KNOWN_BUGS, KnownBug};
use super::last_seen::LastSeen;
use super::objects::{Presence, Scheduler, SettledProbeJob};
use super::rules::{self, RULES, SchedulerRule, is_in_progress};
use super::view::{Fit, View};
use super::wanted::{State, Wanted};
use crate::probe::health::AllocationCheckStatus;

fn first_broken(view: &View, job: &SettledProbeJob) -> Option<(SchedulerRule, String)> {
    rules::first_broken(view, job, &Wanted::of(view, job))
}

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
                "Name": "a", "Count": 2, "ReschedulePolicy": { "Unlimited": true },
                "Services": [{ "Provider": "nomad" }],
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
    view.allocations[1].stub.client_status = status.to_owned().into();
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
const LOST: Change = |view| end_one(view, "lost");
const BLOCK: Change = |view| {
    view.evaluations[0].status = EvalStatus::Blocked;
    view.evaluations[0].failed_tg_allocs = parsed(json!({ "a": {} }));
};
const PENDING: Change = |view| view.evaluations[0].status = EvalStatus::Pending;
const FAULT: Change = |view| view.faulty = ["n1".into()].into();
const UNKNOWN: Change = |view| view.allocations[1].stub.client_status = ClientStatus::Unknown;
const INELIGIBLE: Change =
    |view| view.nodes[1].info.scheduling_eligibility = Eligibility::Ineligible;
const SYSTEM: Change = |view| {
    view.jobs[0].scheduler = Scheduler::System;
    view.fits
        .insert((view.jobs[0].name(), "a".into(), "n1".into()), Fit::Room);
};
const SMALL: Change = |view| view.jobs[0].task_groups[0].tasks[0].resources = json!({ "CPU": 100 });
const FINISH: Change = |view| {
    let events =
        json!([{ "Type": "Started" }, { "Type": "Terminated", "Details": { "exit_code": "0" } }]);
    view.allocations[1].stub.task_states =
        parsed(json!({ "main": { "State": "dead", "Events": events } }));
};
const KILL: Change = |view| {
    let events = json!([{ "Type": "Started" }, { "Type": "Killing" }]);
    view.allocations[1].stub.task_states =
        parsed(json!({ "main": { "State": "dead", "Events": events } }));
};
/// No node can run the second group.
const SECOND_GROUP: Change = |view| {
    let group = json!({ "Name": "gpu", "Count": 1, "Tasks": [{ "Driver": "none" }] });
    view.jobs[0].task_groups.push(parsed(group));
};
const PURGED: Change =
    |view| view.jobs[0] = SettledProbeJob::absent(view.jobs[0].name(), Presence::Purged);
const NOTHING_RUNS: Change = |view| view.allocations.clear();
const BATCH: Change = |view| view.jobs[0].scheduler = Scheduler::Batch;
const DEPLOYING: Change = |view| view.deployments[0].status = DeploymentStatus::Running;
const SAME_NAME: Change = |view| view.allocations[1].stub.name = "web.a[0]".into();
const OLD: Change = |view| view.allocations[1].stub.job_version = 0;
const FOLLOW_UP: Change = |view| {
    view.evaluations[0].wait = 1;
    view.allocations[1].followup_eval_id = "e0".into();
};
/// `a0` is a healthy canary beside `a1`, the only old allocation.
const CANARY: Change = |view| {
    view.jobs[0].task_groups[0].count = 1;
    view.jobs[0].task_groups[0].update = parsed(json!({ "Canary": 1 }));
    view.deployments[0].status = DeploymentStatus::Running;
    view.deployments[0].task_groups = parsed(
        json!({ "a": { "DesiredCanaries": 1, "HealthyAllocs": 1, "PlacedCanaries": ["a0"] } }),
    );
    view.allocations[0].stub.deployment_status = parsed(json!({ "Healthy": true, "Canary": true }));
    view.allocations[1].stub.job_version = 0;
};
const AUTO_PROMOTE: Change =
    |view| view.jobs[0].task_groups[0].update = parsed(json!({ "Canary": 1, "AutoPromote": true }));

const UNPLACED: Change = |view| {
    let eval = &mut view.evaluations[0];
    eval.triggered_by = "job-register".into();
    eval.failed_tg_allocs = parsed(json!({ "a": {} }));
};

const PLANTED: &[(SchedulerRule, &[Change])] = &[
    (SchedulerRule::Clients, &[FAULT]),
    (SchedulerRule::Clients, &[UNKNOWN]),
    (
        SchedulerRule::Clients,
        &[|view| view.allocations[0].stub.desired_status = DesiredStatus::Stop],
    ),
    (
        SchedulerRule::Drain,
        &[|view| view.nodes[0].info.drain = true],
    ),
    (SchedulerRule::Evaluations, &[PENDING]),
    (SchedulerRule::Names, &[SAME_NAME]),
    (SchedulerRule::Blocked, &[FAIL, BLOCK]),
    (SchedulerRule::Deployment, &[DEPLOYING]),
    (
        SchedulerRule::Deployment,
        &[|view| view.deployments[0].status = DeploymentStatus::Failed],
    ),
    (SchedulerRule::Deployment, &[CANARY, AUTO_PROMOTE]),
    (
        SchedulerRule::Health,
        &[|view| {
            drop(
                view.checks
                    .insert("a1".into(), AllocationCheckStatus::Fail("503".into())),
            )
        }],
    ),
    (
        SchedulerRule::Health,
        &[|view| {
            view.allocations[1].stub.task_states = parsed(json!({ "main": { "State": "pending" } }))
        }],
    ),
    (
        SchedulerRule::Health,
        &[FAIL, |view| view.jobs[0].scheduler = Scheduler::Sysbatch],
    ),
    // A wait excuses only the allocations that it explains.
    (SchedulerRule::Count, &[SECOND_GROUP, FAIL]),
    (SchedulerRule::Version, &[SECOND_GROUP, OLD]),
    (SchedulerRule::Count, &[CANARY, LOST]),
    (
        SchedulerRule::Count,
        &[FAIL, |view| {
            view.deployments[0].status = DeploymentStatus::Paused
        }],
    ),
    // An old allocation has the tasks of its own version.
    (
        SchedulerRule::Health,
        &[CANARY, |view| {
            view.allocations[1].own_group =
                parsed(json!({ "Name": "a", "Tasks": [{ "Name": "former" }] }));
            view.allocations[1].stub.task_states =
                parsed(json!({ "former": { "State": "pending" } }));
        }],
    ),
    (
        SchedulerRule::Count,
        &[CANARY, FAULT, UNKNOWN, SMALL, |view| {
            view.allocations[1].stub.job_version = 1;
            view.allocations[1].deployment_id = Some("earlier".into());
        }],
    ),
    (SchedulerRule::Count, &[CANARY, FAULT, UNKNOWN, SMALL]),
    (
        SchedulerRule::Count,
        &[CANARY, |view| {
            view.allocations[0].stub.client_status = ClientStatus::Lost
        }],
    ),
    (
        SchedulerRule::Count,
        &[FAIL, INELIGIBLE, |view| {
            view.jobs[0].task_groups[0].reschedule_policy.unlimited = false
        }],
    ),
    (SchedulerRule::Count, &[BATCH, COMPLETE, KILL]),
    (SchedulerRule::Count, &[BATCH, COMPLETE, FINISH, OLD]),
    (SchedulerRule::Count, &[PURGED]),
    (SchedulerRule::Services, &[PURGED, NOTHING_RUNS]),
    (
        SchedulerRule::Status,
        &[PURGED, NOTHING_RUNS, |view| {
            view.registrations.clear();
            view.jobs[0].presence = Presence::Missing;
        }],
    ),
    // The same ID in another namespace is another job.
    (
        SchedulerRule::Count,
        &[
            |view| view.allocations[1].stub.namespace = "shop".into(),
            SMALL,
        ],
    ),
    (SchedulerRule::Count, &[FAIL]),
    (SchedulerRule::Count, &[COMPLETE]),
    (SchedulerRule::Count, &[FAIL, SYSTEM]),
    (SchedulerRule::Count, &[FAIL, BATCH]),
    (SchedulerRule::Count, &[FAULT, UNKNOWN, SMALL]),
    (SchedulerRule::Timers, &[PENDING, FOLLOW_UP]),
    (
        SchedulerRule::Count,
        &[|view| view.jobs[0].task_groups[0].count = 1],
    ),
    (SchedulerRule::Count, &[|view| view.jobs[0].stop = true]),
    (SchedulerRule::Version, &[OLD]),
    (SchedulerRule::Placement, &[UNPLACED]),
    (
        SchedulerRule::Constraints,
        &[|view| view.jobs[0].datacenters = vec!["dc2".into()]],
    ),
    (
        SchedulerRule::Constraints,
        &[|view| {
            view.jobs[0].constraints = parsed(
                json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "n0" }]),
            )
        }],
    ),
    (
        SchedulerRule::Constraints,
        &[|view| {
            view.jobs[0].constraints = parsed(json!([{ "Operand": "distinct_hosts" }]));
            view.allocations[1].stub.node_id = "n0".into();
        }],
    ),
    (
        SchedulerRule::Capacity,
        &[|view| add_task(view, "poststart")],
    ),
    (
        SchedulerRule::Services,
        &[|view| view.registrations.truncate(1)],
    ),
    (
        SchedulerRule::Services,
        &[|view| {
            view.registrations
                .push(parsed(json!({ "JobID": "web", "AllocID": "gone" })))
        }],
    ),
    (
        SchedulerRule::Status,
        &[|view| view.jobs[0].status = JobStatus::Dead],
    ),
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
            matches!(
                rule,
                SchedulerRule::Clients | SchedulerRule::Drain | SchedulerRule::Evaluations
            ),
            "case {case}"
        );
    }
    let planted = BTreeSet::from_iter(PLANTED.iter().map(|(rule, _)| *rule));
    assert_eq!(planted, RULES.into());
}

#[test]
fn what_nomad_is_right_to_do_breaks_no_rule() {
    let no_node = Some("a node for its group `a`");
    let cases: [(Option<&str>, &[Change]); 16] = [
        (None, &[]),
        (None, &[SYSTEM, SAME_NAME]),
        (None, &[SYSTEM, FAIL, INELIGIBLE]),
        (None, &[SYSTEM, COMPLETE, |view| view.fits.clear()]),
        (
            no_node,
            &[SYSTEM, COMPLETE, |view| {
                view.fits.values_mut().for_each(|fit| *fit = Fit::Exhausted)
            }],
        ),
        (Some("a node for its group `gpu`"), &[SECOND_GROUP]),
        (
            Some("a promotion"),
            &[CANARY, SMALL, |view| view.jobs[0].task_groups[0].count = 3],
        ),
        (
            Some("its deployment to be resumed"),
            &[OLD, |view| {
                view.deployments[0].status = DeploymentStatus::Paused
            }],
        ),
        (None, &[BATCH, COMPLETE, FINISH]),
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
                view.evaluations[0].failed_tg_allocs =
                    parsed(json!({ "a": { "DimensionExhausted": { "disk": 1 } } }))
            }],
        ),
        (Some("a promotion"), &[CANARY, SAME_NAME]),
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
        let wanted = Wanted::of(&view, &view.jobs[0]);
        let waits = Vec::from_iter(wanted.waits().iter().map(ToString::to_string));
        assert_eq!(waits, Vec::from_iter(awaited), "case {case}");
    }
}

#[test]
fn a_group_of_any_scheduler_that_waits_has_either_run_or_not() {
    let never_run = |changes: &[Change]| {
        let view = changed(changes);
        let job = &view.jobs[0];
        Wanted::of(&view, job).never_run(&view, job).join(" ")
    };
    let elsewhere: Change = |view| {
        view.jobs[0].datacenters = vec!["dc2".into()];
        view.fits.clear();
    };
    let remembered: Change = |view| {
        let mut last_seen = LastSeen::default();
        last_seen.exchange_with(&mut healthy());
        last_seen.exchange_with(view);
    };
    let counted: Change = |view| view.jobs[0].groups_with_ended = ["a".into()].into();
    let submitted_again: Change = |view| view.jobs[0].create_index = 1;
    let sysbatch: Change = |view| view.jobs[0].scheduler = Scheduler::Sysbatch;

    for scheduler in [SMALL, BATCH, SYSTEM, sysbatch] {
        let nowhere = [scheduler, elsewhere, NOTHING_RUNS];
        let with = |more: &[Change]| never_run(&[&nowhere[..], more].concat());
        assert_eq!(with(&[]), "a");
        assert_eq!(with(&[remembered]), "");
        assert_eq!(with(&[counted]), "");
        assert_eq!(with(&[submitted_again, remembered]), "a");
        assert_eq!(with(&[|view| view.jobs[0].task_groups[0].count = 0]), "");
    }
    assert_eq!(never_run(&[SECOND_GROUP]), "gpu");
    assert_eq!(never_run(&[FAIL, BLOCK, INELIGIBLE]), "");
}

#[test]
fn finished_work_that_garbage_collection_has_removed_is_named() {
    let mut view = changed(&[BATCH, COMPLETE, FINISH]);
    let mut last_seen = LastSeen::default();
    last_seen.exchange_with(&mut view);
    assert!(view.removed.is_empty());

    view.allocations.pop();
    last_seen.exchange_with(&mut view);
    let (rule, text) = first_broken(&view, &view.jobs[0]).expect("Nomad would run it again");
    assert_eq!(rule, SchedulerRule::Count);
    assert!(text.contains("`web.a[1]` was last seen complete"), "{text}");
}

#[test]
fn an_allocation_whose_checks_cannot_be_read_neither_works_nor_is_broken() {
    let view = changed(&[|view| {
        drop(
            view.checks
                .insert("a1".into(), AllocationCheckStatus::Unknown("EOF".into())),
        )
    }]);
    assert_eq!(first_broken(&view, &view.jobs[0]), None);
    let wanted = Wanted::of(&view, &view.jobs[0]);
    assert!(
        wanted
            .states()
            .any(|state| matches!(state, State::Unknown(_)))
    );
}

#[test]
fn each_bug_is_known_by_its_name_and_has_a_fix_or_a_scenario() {
    for bug in KNOWN_BUGS {
        let named = KnownBug::named(&bug.to_string());
        assert_eq!(named.map(KnownBug::title), Some(bug.title()));
        if let Fix::Unknown(name, _) = bug.fix {
            crate::scenario::chosen(&[name.to_owned()], "missing".as_ref()).unwrap();
        }
    }
}

#[test]
fn a_known_bug_is_named_only_with_its_evidence_and_on_its_versions() {
    let named = |version: &str, changes: &[Change]| {
        let view = changed(changes);
        let (rule, _) = first_broken(&view, &view.jobs[0]).expect("a violation");
        match super::known::identify(&version.parse().unwrap(), rule, &view, &view.jobs[0])?.fix {
            Fix::In(_, pull) => Some(pull),
            Fix::Unknown(..) => None,
        }
    };
    // The pull request, an affected version, a violation, and what shows that this bug is its cause.
    let cases: [(u32, &str, &[Change], Change); 8] = [
        (27499, "1.11.2", &[SYSTEM, COMPLETE], |view| {
            view.allocations[1].stub.desired_status = DesiredStatus::Stop
        }),
        (
            27516,
            "1.9.7",
            &[|view| view.jobs[0].status = JobStatus::Pending],
            |view| view.jobs.push(parsed(json!({ "ID": "web-2" }))),
        ),
        (25923, "1.9.7", &[PENDING, FOLLOW_UP], |view| {
            view.allocations[1].stub.task_states = parsed(
                json!({ "main": { "State": "running", "Events": [{ "Type": "Reconnected" }] } }),
            )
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
                view.allocations[1].stub.client_status = ClientStatus::Failed
            }],
            |view| view.allocations[1].stub.client_status = ClientStatus::Lost,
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
    let cases: [(&str, &[Change], Change); 7] = [
        ("`auto_promote` hangs", &[CANARY, AUTO_PROMOTE], |view| {
            let mut drained = view.allocations[0].clone();
            (drained.stub.id, drained.next_allocation) = ("a2".into(), "a0".into());
            drained.stub.client_status = ClientStatus::Complete;
            view.allocations.insert(0, drained);
            let state = view.deployments[0].task_groups.get_mut("a").unwrap();
            state.placed_canaries.push("a2".into());
        }),
        ("issues/8671", &[CANARY, LOST], UNPLACED),
        ("issues/16644", &[CANARY, FAULT, LOST, SMALL], UNKNOWN),
        (
            "as it starts",
            &[DEPLOYING, |view| {
                view.allocations[0].stub.deployment_status = parsed(json!({ "Healthy": false }))
            }],
            |view| view.deployments[0].create_index = 1,
        ),
        ("is not replaced", &[FAIL], |view| {
            view.deployments[0].modify_index = 1
        }),
        (
            "never placed",
            &[DEPLOYING, OLD, SMALL, |view| {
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
