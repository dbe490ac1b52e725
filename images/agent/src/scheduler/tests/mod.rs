mod followed;

use std::collections::{BTreeMap, BTreeSet};

use rehearse_jobspec::types::{
    AllocClientStatus, AllocDesiredStatus, Allocation, DeploymentStatus, DesiredTransition,
    EvalStatus, EvalTrigger, Job, NodeStatus, SECOND,
};

use super::world::{World, from_hcl, job};
use super::*;
use crate::state::Command;

#[test]
fn a_job_gets_its_count_with_the_lowest_names_on_different_nodes() {
    let mut world = World::with_nodes(3);
    world.register(&job(3, "1", ""));
    world.settle_healthy();
    assert_eq!(
        world.names(),
        ["whoami.web[0]", "whoami.web[1]", "whoami.web[2]"]
    );
    let nodes: BTreeSet<_> = world.wanted().iter().map(|a| a.node_id.clone()).collect();
    assert_eq!(nodes.len(), 3);
    let first = &world.wanted()[0];
    assert_eq!(first.ports.len(), 1);
    assert!((20_000..=20_100).contains(&first.ports[0].value));
    assert_eq!((first.cpu, first.memory_mb), (100, 100));
    let metrics = first.metrics.as_ref().expect("placements are explained");
    assert_eq!(
        metrics.nodes_available,
        BTreeMap::from([("dc1".to_owned(), 3)])
    );
    assert!(metrics.score_meta_data.is_some());
}

#[test]
fn the_same_evaluation_of_the_same_snapshot_gives_the_same_plan() {
    let mut world = World::with_nodes(3);
    world.register(&job(3, "1", ""));
    let eval = world.evals(EvalStatus::Pending)[0].clone();
    let (a, b) = (
        process(&world.state, &eval, world.now),
        process(&world.state, &eval, world.now),
    );
    assert_eq!(a.plan, b.plan);
    let later = process(&world.state, &eval, world.now + 1);
    assert_ne!(a.plan, later.plan);
}

#[test]
fn evaluating_again_changes_nothing() {
    let mut world = World::with_nodes(3);
    let job = job(3, "1", "");
    world.register(&job);
    world.settle_healthy();
    let outcome = world.evaluate(&job);
    assert!(outcome.is_noop(), "{:#?}", outcome.plan);
    assert_eq!(outcome.evals.len(), 1);
    assert_eq!(outcome.evals[0].status, EvalStatus::Complete);
}

#[test]
fn an_update_replaces_at_most_max_parallel_allocations_at_a_time() {
    for max_parallel in 1..=3_i64 {
        let mut world = World::with_nodes(4);
        let update = format!("update {{\n max_parallel = {max_parallel}\n }}");
        world.register(&job(5, "1", &update));
        world.settle_healthy();
        world.register(&job(5, "2", &update));
        let mut passes = 0;
        loop {
            world.settle();
            let good = world.wanted().iter().filter(|a| is_healthy(a)).count();
            let unavailable = 5 - i64::try_from(good).expect("small");
            assert!(
                unavailable <= max_parallel,
                "{unavailable} of {max_parallel} are away"
            );
            let Some(next) = world.allocs_without_health().into_iter().next() else {
                break;
            };
            world.set_health(&next, true);
            passes += 1;
        }
        assert_eq!(passes, 5, "each is replaced once");
        assert!(world.wanted().iter().all(|a| a.job_version() == 1));
        assert_eq!(world.deployment().status, DeploymentStatus::Successful);
    }
}

fn is_healthy(alloc: &Allocation) -> bool {
    let health = alloc.deployment_status.as_ref().and_then(|s| s.healthy);
    alloc.client_status == AllocClientStatus::Running && health == Some(true)
}

#[test]
fn a_replaced_allocation_keeps_its_name_and_knows_its_predecessor() {
    let mut world = World::with_nodes(3);
    world.register(&job(2, "1", ""));
    world.settle_healthy();
    let before = world.wanted();
    world.register(&job(2, "2", ""));
    world.settle_healthy();
    let after = world.wanted();
    assert_eq!(world.names(), ["whoami.web[0]", "whoami.web[1]"]);
    for (old, new) in before.iter().zip(&after) {
        assert_eq!(new.previous_allocation, old.id);
        let old = &world.state.allocs[&old.id];
        assert_eq!(old.next_allocation, new.id);
        assert_eq!(old.desired_description, reconcile::UPDATING);
        assert_eq!(old.client_status, AllocClientStatus::Complete);
    }
}

#[test]
fn a_change_of_count_is_made_in_place() {
    let mut world = World::with_nodes(3);
    world.register(&job(2, "1", ""));
    world.settle_healthy();
    let before: BTreeSet<_> = world.wanted().iter().map(|a| a.id.clone()).collect();
    world.register(&job(4, "1", ""));
    world.settle_healthy();
    let after: BTreeSet<_> = world.wanted().iter().map(|a| a.id.clone()).collect();
    assert_eq!(after.len(), 4);
    assert!(after.is_superset(&before), "running ones stay");
    assert!(world.wanted().iter().all(|a| a.job_version() == 1));

    world.register(&job(1, "1", ""));
    world.settle_healthy();
    assert_eq!(world.names(), ["whoami.web[0]"], "the highest go first");
}

#[test]
fn a_lost_allocation_is_replaced() {
    let mut world = World::with_nodes(3);
    world.register(&job(3, "1", ""));
    world.settle_healthy();
    let lost = world.wanted()[1].clone();
    world.set_node_status(&lost.node_id, NodeStatus::Down);
    world.settle_healthy();
    assert_eq!(world.names().len(), 3);
    assert!(world.wanted().iter().all(|a| a.node_id != lost.node_id));
    let old = &world.state.allocs[&lost.id];
    assert_eq!(old.client_status, AllocClientStatus::Lost);
    assert_eq!(old.desired_status, AllocDesiredStatus::Stop);
    assert_eq!(old.desired_description, reconcile::LOST);
    let new = world.wanted().into_iter().find(|a| a.name == lost.name);
    assert_eq!(
        new.expect("it has a successor").previous_allocation,
        lost.id
    );
    // If a node is lost, but the job's version is the same, no deployment is created.
    assert_eq!(world.state.deployments.len(), 1);
}

#[test]
fn a_full_cluster_blocks_the_evaluation_until_there_is_room() {
    let mut world = World::with_nodes(1);
    world.register(&job(12, "1", ""));
    world.settle_healthy();
    assert_eq!(world.names().len(), 10, "1000 MiB hold ten of 100");
    let blocked = world.evals(EvalStatus::Blocked);
    assert_eq!(blocked.len(), 1);
    assert_eq!(blocked[0].triggered_by, EvalTrigger::QueuedAllocs);
    let complete = world.evals(EvalStatus::Complete);
    let parent = complete
        .iter()
        .find(|e| e.blocked_eval == blocked[0].id)
        .expect("one evaluation made the blocked one");
    assert_eq!(parent.queued_allocations["web"], 2);
    let failed = &parent.failed_tg_allocs["web"];
    assert_eq!((failed.nodes_exhausted, failed.coalesced_failures), (1, 1));
    let dimensions = failed
        .dimension_exhausted
        .as_ref()
        .expect("what was missing");
    assert_eq!(dimensions["cpu"], 1);

    // Nothing changed, so it stays blocked with the same ID.
    world.unblock();
    assert_eq!(world.evals(EvalStatus::Blocked)[0].id, blocked[0].id);
    world.add_node("n2");
    world.unblock();
    world.settle_healthy();
    assert_eq!(world.names().len(), 12);
    assert!(world.evals(EvalStatus::Blocked).is_empty());
}

#[test]
fn a_stopping_allocation_uses_its_resources_until_its_client_reports_the_end() {
    let mut world = World::with_nodes(1);
    let first = job(10, "1", "");
    world.register(&first);
    world.settle_healthy();
    world.stop(&first);
    world.schedule();
    let mut other = job(1, "1", "");
    other.id = "other".to_owned();
    world.register(&other);
    world.schedule();
    assert_eq!(world.evals(EvalStatus::Blocked).len(), 1);
    world.run_clients();
    world.unblock();
    assert!(world.evals(EvalStatus::Blocked).is_empty());
}

#[test]
fn the_old_allocation_keeps_running_if_there_is_no_node_for_its_replacement() {
    let mut world = World::with_nodes(1);
    world.register(&job(2, "1", ""));
    world.settle_healthy();
    let mut bigger = job(2, "2", "");
    let task = &mut bigger.task_groups[0].tasks[0];
    task.resources.as_mut().expect("it has resources").memory_mb = 2000;
    world.register(&bigger);
    world.settle_healthy();
    assert_eq!(world.names().len(), 2);
    assert!(world.wanted().iter().all(|a| a.job_version() == 0));
    assert_eq!(world.evals(EvalStatus::Blocked).len(), 1);
}

#[test]
fn a_stopped_job_stops_everything_and_cancels_its_deployment() {
    let mut world = World::with_nodes(2);
    let job = job(2, "1", "");
    world.register(&job);
    world.settle();
    world.stop(&job);
    world.settle();
    assert!(world.wanted().is_empty());
    let deployment = world.deployment();
    assert_eq!(deployment.status, DeploymentStatus::Cancelled);
    assert_eq!(
        deployment.status_description,
        "Cancelled because job is stopped"
    );
    assert!(
        world
            .state
            .allocs
            .values()
            .all(|a| a.desired_description == reconcile::NOT_NEEDED)
    );
}

#[test]
fn a_failed_allocation_is_replaced_on_another_node_after_a_delay() {
    let mut world = World::with_nodes(3);
    world.register(&job(1, "1", ""));
    world.settle_healthy();
    let failed = world.wanted()[0].clone();
    world.fail(&failed.id);
    world.settle();
    assert!(world.wanted().is_empty(), "it waits for 30 s");
    let follow = world.evals(EvalStatus::Pending);
    assert_eq!(follow.len(), 1);
    assert_eq!(follow[0].triggered_by, EvalTrigger::AllocFailure);
    assert_eq!(follow[0].wait_until, world.now + 30 * SECOND);
    assert_eq!(
        world.state.allocs[&failed.id].followup_eval_id,
        follow[0].id
    );
    // Another evaluation does not create a second delayed one.
    world.evaluate(&job(1, "1", ""));
    assert_eq!(world.evals(EvalStatus::Pending).len(), 1);

    world.now += 30 * SECOND;
    world.settle();
    let new = world.wanted()[0].clone();
    assert_eq!(new.previous_allocation, failed.id);
    let [event] = new.reschedules.as_slice() else {
        panic!("{:?}", new.reschedules);
    };
    assert_eq!(event.reschedule_time, world.now);
    assert_eq!(event.prev_alloc_id, new.previous_allocation);
    assert_ne!(new.node_id, failed.node_id, "its old node is penalised");
    assert_eq!(
        world.state.allocs[&failed.id].desired_status,
        AllocDesiredStatus::Stop
    );
    assert_eq!(world.state.deployments.len(), 1);
}

#[test]
fn a_migrating_allocation_is_replaced() {
    let mut world = World::with_nodes(3);
    let job = job(2, "1", "");
    world.register(&job);
    world.settle_healthy();
    let moved = world.wanted()[0].clone();
    let eval = world.eval(&job, EvalTrigger::NodeDrain);
    world.write(Command::AllocTransition {
        ids: vec![moved.id.clone()],
        transition: DesiredTransition {
            migrate: Some(true),
            ..DesiredTransition::default()
        },
        evals: vec![eval],
        now: world.now,
    });
    world.settle();
    assert_eq!(world.names(), ["whoami.web[0]", "whoami.web[1]"]);
    let old = &world.state.allocs[&moved.id];
    assert_eq!(old.desired_description, reconcile::MIGRATING);
    assert_eq!(old.client_status, AllocClientStatus::Complete);
}

#[test]
fn a_batch_allocation_that_succeeded_is_never_replaced() {
    let text = r#"
job "whoami" {
  type = "batch"
  group "web" {
    count = 2
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
    }
  }
}
"#;
    let mut world = World::with_nodes(1);
    let job = from_hcl(text);
    world.register(&job);
    world.settle();
    assert!(world.state.deployments.is_empty(), "batch jobs have none");
    for alloc in world.wanted() {
        let mut report = Allocation::clone(&alloc);
        report.client_status = AllocClientStatus::Complete;
        world.report(report);
    }
    assert!(world.evaluate(&job).is_noop());
    assert_eq!(world.state.allocs.len(), 2);
}

#[test]
fn constraints_and_drivers_decide_where_a_job_may_run() {
    let mut world = World::with_nodes(2);
    let on_n2 = "constraint {\n attribute = \"${attr.rack}\"\n value = \"r-n2\"\n }";
    world.register(&job(2, "1", on_n2));
    world.settle_healthy();
    assert!(world.wanted().iter().all(|a| a.node_id == "n2"));

    let mut world = World::with_nodes(2);
    let nowhere = "constraint {\n attribute = \"${attr.rack}\"\n value = \"r9\"\n }";
    world.register(&job(1, "1", nowhere));
    world.settle();
    let failed = world.evals(EvalStatus::Complete)[0].failed_tg_allocs["web"].clone();
    assert_eq!((failed.nodes_evaluated, failed.nodes_filtered), (2, 2));
    let filtered = failed.constraint_filtered.expect("by a constraint");
    assert_eq!(filtered["${attr.rack} = r9"], 2);
}

#[test]
fn distinct_hosts_never_share_a_node() {
    let mut world = World::with_nodes(2);
    world.register(&job(3, "1", "constraint {\n distinct_hosts = true\n }"));
    world.settle_healthy();
    let nodes: BTreeSet<_> = world.wanted().iter().map(|a| a.node_id.clone()).collect();
    assert_eq!((world.names().len(), nodes.len()), (2, 2));
    assert_eq!(world.evals(EvalStatus::Blocked).len(), 1);
}

#[test]
fn affinities_and_spreads_influence_the_choice_of_nodes() {
    let mut world = World::with_nodes(4);
    let near = "affinity {\n attribute = \"${attr.rack}\"\n value = \"r-n3\"\n weight = 100\n }";
    world.register(&job(1, "1", near));
    world.settle_healthy();
    assert_eq!(world.wanted()[0].node_id, "n3");

    let mut world = World::with_nodes(4);
    let even = "spread {\n attribute = \"${attr.rack}\"\n }";
    world.register(&job(8, "1", even));
    world.settle_healthy();
    let mut counts = BTreeMap::new();
    for alloc in world.wanted() {
        *counts.entry(alloc.node_id.clone()).or_insert(0) += 1;
    }
    assert!(counts.values().all(|n| *n == 2), "{counts:?}");
}

#[test]
fn a_static_port_is_assigned_once_per_node() {
    let mut fixed = job(3, "1", "");
    let network = &mut fixed.task_groups[0].networks.as_mut().expect("a network")[0];
    let mut port = network.dynamic_ports.take().expect("a port").remove(0);
    port.value = 8080;
    network.reserved_ports = Some(vec![port]);
    let mut world = World::with_nodes(2);
    world.register(&fixed);
    world.settle_healthy();
    assert_eq!(world.names().len(), 2);
    let complete = world.evals(EvalStatus::Complete);
    let failed = complete.iter().find_map(|e| e.failed_tg_allocs.get("web"));
    let dimensions = failed.and_then(|f| f.dimension_exhausted.clone());
    let dimensions = dimensions.expect("ports are exhausted");
    assert_eq!(dimensions["network: reserved port collision http=8080"], 2);
}

const SYSTEM: &str = r#"
job "whoami" {
  type = "system"
  group "web" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/agent"
      }
    }
  }
}
"#;

#[test]
fn a_system_job_runs_once_on_every_node() {
    let mut world = World::with_nodes(3);
    let job = from_hcl(SYSTEM);
    world.register(&job);
    world.settle();
    let nodes: BTreeSet<_> = world.wanted().iter().map(|a| a.node_id.clone()).collect();
    assert_eq!((world.names().len(), nodes.len()), (3, 3));
    assert!(world.names().iter().all(|n| n == "whoami.web[0]"));

    world.add_node("n4");
    world.evaluate(&job);
    assert_eq!(world.names().len(), 4);

    world.set_node_status("n1", NodeStatus::Down);
    world.settle();
    assert_eq!(world.names().len(), 3, "a lost one has no replacement");
    let lost = world
        .state
        .allocs_of_node("n1")
        .next()
        .expect("it was there");
    assert_eq!(lost.client_status, AllocClientStatus::Lost);

    world.stop(&job);
    world.settle();
    assert!(world.wanted().is_empty());
}

/// Returns what registering `job` would change, without registering it. For this, the job
/// is evaluated in a copy of the state.
fn dry_run(state: &State, job: &Job, now: Nanos) -> Outcome {
    let mut planned = state.clone();
    let mut job = job.clone();
    let key = State::job_key(&job.namespace, &job.id);
    if let Some(old) = planned.jobs.get(&key) {
        job.version = old.version + 1;
        job.create_index = old.create_index;
    } else {
        job.create_index = state.index + 1;
    }
    job.modify_index = state.index + 1;
    let eval = Evaluation {
        id: "dry-run".to_owned(),
        namespace: job.namespace.clone(),
        job_id: job.id.clone(),
        priority: job.priority,
        eval_type: job.job_type,
        status: EvalStatus::Pending,
        ..Evaluation::default()
    };
    planned.jobs.insert(key, std::sync::Arc::new(job));
    process(&planned, &eval, now)
}

#[test]
fn a_dry_run_says_what_would_happen_and_changes_nothing() {
    let mut world = World::with_nodes(3);
    world.register(&job(3, "1", ""));
    world.settle_healthy();
    let before = world.state.index;
    let outcome = dry_run(&world.state, &job(4, "2", ""), world.now);
    let web = outcome.desired["web"];
    assert_eq!((web.place, web.destructive_update, web.ignore), (1, 0, 3));
    assert_eq!(world.state.index, before);
    let outcome = dry_run(&world.state, &job(3, "2", ""), world.now);
    assert_eq!(outcome.desired["web"].destructive_update, 1);
}

/// The answers of Nomad 1.6.5 with one node to `PUT /v1/job/pl/plan`, for changes of a running job. The
/// first entry is the job.
const REAL_PLANS: &str = include_str!("../plans-of-nomad-1.6.5.json");

#[derive(serde::Deserialize)]
struct RealPlan {
    case: String,
    job: serde_json::Value,
    desired: BTreeMap<String, BTreeMap<String, usize>>,
    failed: Vec<String>,
}

/// Later versions, which the simulator imitates, do not accept `host` as a network mode.
const CHANGED_SINCE: &[&str] = &["network mode"];

#[test]
fn changes_of_a_job_are_classified_as_by_nomad() {
    // Use the oldest supported version, because the record does not contain the changes of 1.10.0.
    rehearse_jobspec::version::follow_in_this_test(1, 8, 0);
    let plans: Vec<RealPlan> = serde_json::from_str(REAL_PLANS).expect("JSON");
    let read = |plan: &RealPlan| {
        let mut job: Job = serde_json::from_value(plan.job.clone()).expect(&plan.case);
        rehearse_jobspec::jobspec::canonicalize(&mut job);
        job
    };
    let mut world = World::with_nodes(1);
    world.add_attribute("n1", "kernel.name", "linux");
    world.register(&read(&plans[0]));
    world.settle_healthy();
    let mut wrong = Vec::new();
    for plan in plans.iter().skip(1) {
        if CHANGED_SINCE.contains(&plan.case.as_str()) {
            continue;
        }
        let outcome = if plan.case == "nothing" {
            world.evaluate(&read(plan))
        } else {
            dry_run(&world.state, &read(plan), world.now)
        };
        let found: BTreeMap<String, BTreeMap<String, usize>> = outcome
            .desired
            .iter()
            .map(|(group, updates)| {
                let counts = serde_json::to_value(updates).expect("it is JSON");
                let counts: BTreeMap<String, usize> =
                    serde_json::from_value(counts).expect("they are numbers");
                let counted = counts.into_iter().filter(|(_, n)| *n > 0);
                (group.clone(), counted.collect())
            })
            .collect();
        let failed: Vec<String> = outcome.evals[0].failed_tg_allocs.keys().cloned().collect();
        if (&found, &failed) != (&plan.desired, &plan.failed) {
            wrong.push(format!(
                "{}: expected {:?} {:?}, found {found:?} {failed:?}",
                plan.case, plan.desired, plan.failed
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns a service with `count` allocations that may be unknown for one minute.
fn job_with_disconnect(count: i64, extra: &str) -> Job {
    job(
        count,
        "1",
        &format!("disconnect {{\n lost_after = \"60s\"\n {extra}\n }}"),
    )
}

/// Like [`just_disconnected`], after the default `reschedule` delay.
fn disconnect_first_node(job: &Job) -> (World, String) {
    let (mut world, id) = just_disconnected(job);
    world.now += 30 * SECOND;
    world.settle();
    (world, id)
}

/// Creates a cluster with one healthy allocation, then disconnects its node and adds another one.
/// Returns the allocation's ID.
fn just_disconnected(job: &Job) -> (World, String) {
    let mut world = World::with_nodes(1);
    world.register(job);
    world.settle_healthy();
    world.add_node("n2");
    world.set_node_status("n1", NodeStatus::Disconnected);
    world.settle();
    let original = world
        .state
        .allocs_of_node("n1")
        .next()
        .expect("it is placed");
    let id = original.id.clone();
    (world, id)
}

/// Reconnects the node. Its client reports that the allocation is running.
fn reconnect(world: &mut World, id: &str) {
    world.set_node_status("n1", NodeStatus::Ready);
    world.settle();
    let mut report = Allocation::clone(&world.state.allocs[id]);
    report.client_status = AllocClientStatus::Running;
    world.report(report);
    let job = world
        .state
        .job("default", "whoami")
        .expect("it is there")
        .clone();
    world.evaluate(&job);
    world.settle();
}

#[test]
fn before_1_11_2_an_allocation_on_a_disconnected_node_is_unknown_and_replaced_at_once() {
    rehearse_jobspec::version::follow_in_this_test(1, 11, 1);
    let (world, id) = just_disconnected(&job_with_disconnect(1, ""));
    let original = &world.state.allocs[&id];
    assert_eq!(original.client_status, AllocClientStatus::Unknown);
    assert_eq!(original.desired_status, AllocDesiredStatus::Run);
    let follow = &world.state.evals[&original.followup_eval_id];
    assert_eq!(follow.triggered_by, EvalTrigger::MaxDisconnectTimeout);
    assert_eq!(follow.wait_until, world.now + 60 * SECOND);
    let replacement = world
        .state
        .allocs_of_node("n2")
        .next()
        .expect("it is replaced");
    assert_eq!(replacement.previous_allocation, id);
    assert_eq!(replacement.name, original.name);
}

#[test]
fn an_unknown_allocation_is_replaced_once_after_the_reschedule_delay() {
    for ((minor, patch), block) in [
        ((11, 2), "disconnect {\n lost_after = \"60s\"\n }"),
        ((9, 7), "max_client_disconnect = \"60s\""),
    ] {
        rehearse_jobspec::version::follow_in_this_test(1, minor, patch);
        let job = job(1, "1", block);
        let (mut world, id) = just_disconnected(&job);
        for (seconds, replacements) in [(28, 0), (2, 1), (10, 1), (30, 1)] {
            world.now += seconds * SECOND;
            world.settle();
            let placed = world.state.allocs_of_node("n2").count();
            assert_eq!(placed, replacements, "{block}");
            let stored = world.state.job("default", "whoami").unwrap().clone();
            let other = world.evaluate(&stored);
            assert!(other.plan.placements.is_empty(), "{block}");
        }
        let replacement = world.state.allocs_of_node("n2").next().unwrap();
        assert_eq!(replacement.reschedules[0].prev_alloc_id, id);
    }
}

#[test]
fn an_unknown_allocation_is_not_replaced_if_that_is_no_longer_needed() {
    let changes: [fn(&mut World, &str); 2] = [reconnect, |world, _| {
        world.register(&job_with_disconnect(0, ""));
    }];
    for change in changes {
        let (mut world, id) = just_disconnected(&job_with_disconnect(1, ""));
        change(&mut world, &id);
        world.now += 30 * SECOND;
        world.settle();
        assert_eq!(world.state.allocs_of_node("n2").count(), 0);
    }
}

#[test]
fn without_reschedule_attempts_an_unknown_allocation_is_replaced_only_when_it_is_lost() {
    let blocks = "disconnect {\n lost_after = \"60s\"\n }\n reschedule {\n attempts = 0\n unlimited = false\n }";
    let (mut world, _) = disconnect_first_node(&job(1, "1", blocks));
    assert_eq!(world.state.allocs_of_node("n2").count(), 0);
    world.now += 30 * SECOND;
    world.settle();
    assert_eq!(world.state.allocs_of_node("n2").count(), 1);
}

#[test]
fn an_unknown_allocation_is_lost_after_its_time_limit() {
    let (mut world, id) = disconnect_first_node(&job_with_disconnect(1, ""));
    world.now += 60 * SECOND;
    world.settle();
    let original = &world.state.allocs[&id];
    assert_eq!(original.client_status, AllocClientStatus::Lost);
    assert_eq!(original.desired_status, AllocDesiredStatus::Stop);
    assert_eq!(world.wanted().len(), 1);
}

#[test]
fn without_a_disconnect_block_an_allocation_is_lost_immediately() {
    let (world, id) = disconnect_first_node(&job(1, "1", ""));
    assert_eq!(
        world.state.allocs[&id].client_status,
        AllocClientStatus::Lost
    );
    assert_eq!(world.wanted().len(), 1);
}

#[test]
fn after_a_reconnect_one_allocation_is_kept_as_configured() {
    for (rule, stays) in [
        ("", true),
        ("reconcile = \"keep_original\"", true),
        ("reconcile = \"keep_replacement\"", false),
        ("reconcile = \"best_score\"", true),
    ] {
        let (mut world, id) = disconnect_first_node(&job_with_disconnect(1, rule));
        reconnect(&mut world, &id);
        let wanted = world.wanted();
        assert_eq!(wanted.len(), 1, "{rule}");
        assert_eq!(wanted[0].id == id, stays, "{rule}");
        assert_eq!(wanted[0].unknown_since, 0, "{rule}");
    }
}

/// Two nodes are disconnected one after the other, so the work moves from the first one to the next.
#[test]
fn a_replacement_that_never_ran_gives_way_to_the_original() {
    let (mut world, id) = disconnect_first_node(&job_with_disconnect(1, ""));
    let replacement = world.state.allocs[&id].next_allocation.clone();
    let mut waits = Allocation::clone(&world.state.allocs[&replacement]);
    waits.client_status = AllocClientStatus::Pending;
    world.report(waits);
    world.set_node_status("n2", NodeStatus::Disconnected);
    world.settle();
    let replacement = &world.state.allocs[&replacement];
    assert_eq!(replacement.client_status, AllocClientStatus::Lost);
    world.set_node_status("n2", NodeStatus::Ready);
    world.settle();
    assert_eq!(world.wanted().len(), 1, "it is replaced once");
    reconnect(&mut world, &id);
    let wanted = world.wanted();
    assert_eq!(wanted.len(), 1);
    assert_eq!(wanted[0].id, id);
}

#[test]
fn an_allocation_that_must_not_be_replaced_stays_unknown() {
    let (mut world, id) = disconnect_first_node(&job_with_disconnect(1, "replace = false"));
    assert_eq!(
        world.state.allocs[&id].client_status,
        AllocClientStatus::Unknown
    );
    assert_eq!(world.state.allocs_of_node("n2").count(), 0);
    reconnect(&mut world, &id);
    assert_eq!(world.wanted().len(), 1);
    assert_eq!(world.wanted()[0].id, id);
}
