//! Tests of drains with the scheduler's test world: the real state and scheduler, and simulated
//! clients.

use rehearse_jobspec::types::{AllocClientStatus, DrainStatus, NodeEligibility};

use super::*;
use crate::scheduler::world::{World, from_hcl, job};

const HOUR: Nanos = 3600 * SECOND;

fn drain(world: &mut World, node: &str, deadline: Nanos, ignore_system_jobs: bool) {
    let now = world.now;
    world.write(Command::NodeDrain {
        id: node.to_owned(),
        change: DrainChange::Set {
            strategy: DrainStrategy {
                deadline,
                ignore_system_jobs,
                force_deadline: if deadline > 0 { now + deadline } else { 0 },
                started_at: now,
            },
            accessor_id: "operator".to_owned(),
            meta: None,
        },
        now,
        evals: Vec::new(),
    });
}

/// Runs the drainer once. Returns how many allocations it moves.
fn advance_once(world: &mut World) -> usize {
    let wanted = advance(&world.state, world.now);
    if wanted.moves.is_empty() && wanted.complete.is_empty() {
        return 0;
    }
    let command = command(&world.state, &wanted, world.now);
    world.write(command);
    wanted.moves.len()
}

fn live_on(world: &World, node: &str) -> usize {
    let allocs = world.state.allocs_of_node(node);
    allocs.filter(|a| !a.client_status.is_terminal()).count()
}

fn is_draining(world: &World, node: &str) -> bool {
    world.state.nodes[node].drain
}

fn last_event(world: &World, node: &str) -> String {
    let events = &world.state.nodes[node].events;
    events.last().expect("there are events").message.clone()
}

/// Returns a world with a service of three healthy allocations on one node, and a second empty node.
fn crowded(extra: &str) -> World {
    let mut world = World::with_nodes(1);
    world.register(&job(3, "1", extra));
    world.settle_healthy();
    world.add_node("n2");
    world
}

#[test]
fn allocations_of_a_service_move_one_by_one() {
    let mut world = crowded("");
    drain(&mut world, "n1", HOUR, false);
    for left in [2, 1, 0] {
        assert_eq!(advance_once(&mut world), 1);
        assert_eq!(advance_once(&mut world), 0, "max_parallel is 1");
        world.settle();
        assert_eq!(
            advance_once(&mut world),
            0,
            "the health of the replacement is still unknown"
        );
        assert_eq!(live_on(&world, "n1"), left);
        for alloc in world.wanted() {
            world.set_health(&alloc.id, true);
        }
    }
    advance_once(&mut world);
    assert!(!is_draining(&world, "n1"));
    assert_eq!(last_event(&world, "n1"), "Node drain complete");
    let node = &world.state.nodes["n1"];
    assert_eq!(node.scheduling_eligibility, NodeEligibility::Ineligible);
    let last = node.last_drain.as_ref().expect("it is stored");
    assert_eq!(
        (last.status, last.accessor_id.as_str()),
        (DrainStatus::Complete, "operator")
    );
    assert_eq!(live_on(&world, "n2"), 3);
}

#[test]
fn max_parallel_limits_how_many_allocations_move_at_once() {
    let mut world = crowded("migrate {\n max_parallel = 2\n }");
    drain(&mut world, "n1", HOUR, false);
    assert_eq!(advance_once(&mut world), 2);
}

#[test]
fn an_empty_node_is_drained_at_once() {
    let mut world = World::with_nodes(1);
    drain(&mut world, "n1", 0, false);
    assert!(is_draining(&world, "n1"));
    advance_once(&mut world);
    assert!(!is_draining(&world, "n1"));
}

#[test]
fn at_the_deadline_all_allocations_are_moved() {
    let mut world = crowded("");
    drain(&mut world, "n1", HOUR, false);
    advance_once(&mut world);
    let wanted = advance(&world.state, world.now);
    assert_eq!(wanted.wake_at, Some(world.now + HOUR));
    world.now += HOUR;
    assert_eq!(advance_once(&mut world), 2);
    let events = &world.state.nodes["n1"].events;
    let details = events.last().and_then(|e| e.details.clone());
    assert_eq!(details.expect("details")["deadline_reached"], "true");
    world.settle();
    assert_eq!(live_on(&world, "n1"), 0);
}

#[test]
fn a_forced_drain_does_not_wait() {
    let mut world = crowded("");
    drain(&mut world, "n1", -1, false);
    assert_eq!(advance_once(&mut world), 3);
    assert!(!is_draining(&world, "n1"));
}

#[test]
fn without_a_deadline_batch_jobs_are_not_stopped() {
    let mut world = crowded("");
    drain(&mut world, "n1", 0, false);
    advance_once(&mut world);
    world.now += 1000 * HOUR;
    assert_eq!(advance_once(&mut world), 0);
    assert!(is_draining(&world, "n1"));
}

const BATCH_JOB: &str = r#"
job "sums" {
  type = "batch"
  group "sums" {
    task "sum" {
      driver = "raw_exec"
      config { command = "/bin/sum" }
    }
  }
}
"#;

const SYSTEM_JOB: &str = r#"
job "logs" {
  type = "system"
  group "logs" {
    task "log" {
      driver = "raw_exec"
      config { command = "/bin/log" }
    }
  }
}
"#;

#[test]
fn batch_jobs_are_not_moved_until_they_are_done() {
    let mut world = World::with_nodes(1);
    world.register(&from_hcl(BATCH_JOB));
    world.settle();
    drain(&mut world, "n1", HOUR, false);
    assert_eq!(advance_once(&mut world), 0);
    assert!(is_draining(&world, "n1"));
    let mut done = Allocation::clone(&world.wanted()[0]);
    done.client_status = AllocClientStatus::Complete;
    world.report(done);
    advance_once(&mut world);
    assert!(!is_draining(&world, "n1"));
}

#[test]
fn system_jobs_leave_last() {
    let mut world = crowded("");
    world.register(&from_hcl(SYSTEM_JOB));
    world.settle();
    let system = |world: &World| {
        let allocs = world.state.allocs_of_node("n1");
        let mut logs = allocs.filter(|a| a.job_id == "logs");
        logs.next().map(|a| is_marked(a)).expect("it is placed")
    };
    drain(&mut world, "n1", HOUR, false);
    for _ in 0..3 {
        advance_once(&mut world);
        assert!(!system(&world));
        world.settle_healthy();
        for alloc in world.wanted() {
            world.set_health(&alloc.id, true);
        }
    }
    advance_once(&mut world);
    assert!(system(&world));
    world.settle();
    assert_eq!(live_on(&world, "n1"), 0);
}

#[test]
fn ignored_system_jobs_are_not_stopped() {
    let mut world = World::with_nodes(1);
    world.register(&from_hcl(SYSTEM_JOB));
    world.settle();
    drain(&mut world, "n1", HOUR, true);
    assert_eq!(advance_once(&mut world), 0);
    assert!(!is_draining(&world, "n1"));
    assert_eq!(live_on(&world, "n1"), 1);
}

#[test]
fn close_deadlines_are_handled_together() {
    let mut world = World::with_nodes(2);
    world.register(&from_hcl(
        &BATCH_JOB.replace("group \"sums\" {", "group \"sums\" {\n count = 6"),
    ));
    world.settle();
    for node in ["n1", "n2"] {
        assert!(live_on(&world, node) > 0, "both nodes have work");
    }
    drain(&mut world, "n1", 60 * SECOND, false);
    drain(&mut world, "n2", 64 * SECOND, false);
    world.now += 59 * SECOND;
    assert_eq!(advance_once(&mut world), 0);
    world.now += SECOND;
    advance_once(&mut world);
    assert!(!is_draining(&world, "n1") && !is_draining(&world, "n2"));
}
