//! Tests behaviour that depends on the version of Nomad that is simulated.

use rehearse_jobspec::types::{
    AllocClientStatus, Allocation, DeploymentStatus, DesiredTransition, EvalTrigger, Job, JobStatus,
};
use rehearse_jobspec::version::follow_in_this_test;

use super::super::world::{World, from_hcl, job};
use crate::state::Command;

fn system(version: &str, update: &str) -> Job {
    from_hcl(&format!(
        r#"
job "whoami" {{
  type = "system"
  update {{
    {update}
  }}
  group "web" {{
    task "server" {{
      driver = "raw_exec"
      config {{
        command = "/bin/server"
      }}
      env {{
        VERSION = "{version}"
      }}
    }}
  }}
}}
"#
    ))
}

fn batch() -> Job {
    let mut batch = from_hcl(
        r#"
job "whoami" {
  type = "batch"
  group "web" {
    task "work" {
      driver = "raw_exec"
      config {
        command = "/bin/work"
      }
    }
  }
}
"#,
    );
    batch.priority = 50;
    batch
}

/// Returns the versions of all running allocations.
fn versions(world: &World) -> Vec<u64> {
    let mut versions: Vec<_> = world.wanted().iter().map(|a| a.job_version()).collect();
    versions.sort_unstable();
    versions
}

#[test]
fn a_changed_job_replaces_allocations_that_wait_to_be_rescheduled() {
    for followed in [(1, 8, 0), (2, 0, 5)] {
        follow_in_this_test(followed.0, followed.1, followed.2);
        let late =
            "reschedule {\n delay = \"1h\"\n delay_function = \"constant\"\n unlimited = true\n}";
        let mut world = World::with_nodes(3);
        world.register(&job(2, "broken", late));
        world.settle();
        for alloc in world.wanted() {
            world.fail(&alloc.id);
        }
        world.settle();
        let waits = |a: &Allocation| a.client_status == AllocClientStatus::Failed;
        assert!(world.state.allocs.values().all(|a| waits(a)));
        world.register(&job(2, "fixed", late));
        world.settle_healthy();
        assert_eq!(versions(&world), [1, 1]);
        assert_eq!(world.deployment().status, DeploymentStatus::Successful);
    }
}

#[test]
fn a_job_that_waits_with_its_deployment_is_running_from_2_0_1_on() {
    for (patch, status) in [(0, JobStatus::Pending), (1, JobStatus::Running)] {
        follow_in_this_test(2, 0, patch);
        let mut world = World::with_nodes(0);
        world.register(&job(1, "1", ""));
        world.settle();
        assert_eq!(world.state.job("default", "whoami").unwrap().status, status);
    }
}

#[test]
fn other_affinities_are_updated_in_place_from_1_10_0_on() {
    let affinity = "affinity {\n attribute = \"${attr.rack}\"\n value = \"r-n2\"\n}";
    for (minor, replaced) in [(9, true), (10, false)] {
        follow_in_this_test(1, minor, 0);
        let mut world = World::with_nodes(2);
        world.register(&job(1, "1", ""));
        world.settle_healthy();
        let before = world.wanted()[0].id.clone();
        world.register(&job(1, "1", affinity));
        world.settle_healthy();
        assert_eq!(world.wanted()[0].id != before, replaced);
    }
}

/// Drains the only allocation of a batch job like the leader does. Returns how many allocations run
/// after the job was evaluated this many times.
fn allocs_after_drain(disables_placement: Option<bool>, evaluations: usize) -> usize {
    let mut world = World::with_nodes(2);
    let job = batch();
    world.register(&job);
    world.settle();
    let eval = world.eval(&job, EvalTrigger::NodeDrain);
    let ids = world.wanted().iter().map(|a| a.id.clone()).collect();
    world.write(Command::AllocTransition {
        ids,
        transition: DesiredTransition {
            migrate: Some(true),
            migrate_disable_placement: disables_placement,
            ..DesiredTransition::default()
        },
        evals: vec![eval],
        now: world.now,
    });
    world.settle();
    for _ in 1..evaluations {
        world.evaluate(&job);
        world.settle();
    }
    world.wanted().len()
}

#[test]
fn drained_batch_allocations_end_permanently_from_2_0_4_on() {
    assert_eq!(allocs_after_drain(None, 1), 1);
    assert_eq!(allocs_after_drain(Some(true), 1), 0);
    assert_eq!(allocs_after_drain(Some(true), 2), 0);
    follow_in_this_test(2, 0, 3);
    assert_eq!(allocs_after_drain(Some(true), 1), 0);
    assert_eq!(allocs_after_drain(Some(true), 2), 1);
}

#[test]
fn a_smaller_count_stops_failed_allocations_too_from_2_0_4_on() {
    let late =
        "reschedule {\n delay = \"1h\"\n delay_function = \"constant\"\n unlimited = true\n}";
    for (patch, running) in [(3, 1), (4, 2)] {
        follow_in_this_test(2, 0, patch);
        let mut world = World::with_nodes(3);
        world.register(&job(3, "1", late));
        world.settle_healthy();
        let last = world.wanted().last().unwrap().id.clone();
        world.fail(&last);
        world.settle();
        world.register(&job(2, "1", late));
        world.settle_healthy();
        assert_eq!(world.wanted().len(), running, "2.0.{patch}");
    }
}

#[test]
fn system_jobs_are_deployed_from_1_11_0_on() {
    let mut world = World::with_nodes(3);
    world.register(&system("1", ""));
    world.settle();
    assert_eq!(world.deployment().status, DeploymentStatus::Running);
    assert_eq!(world.deployment().task_groups["web"].desired_total, 3);
    world.settle_healthy();
    assert_eq!(world.deployment().status, DeploymentStatus::Successful);
    // They are replaced one after the other, as soon as the previous one is healthy.
    world.register(&system("2", ""));
    for expected in [[0, 0, 1], [0, 1, 1], [1, 1, 1]] {
        world.settle();
        assert_eq!(versions(&world), expected);
        let placed = world.allocs_without_health();
        assert_eq!(placed.len(), 1);
        world.set_health(&placed[0], true);
    }
    world.settle();
    assert_eq!(world.deployment().status, DeploymentStatus::Successful);
    assert_eq!(world.deployment().job_version, 1);
    // A node that is added later gets its allocation without a deployment.
    world.add_node("n4");
    world.evaluate(&system("2", ""));
    world.settle();
    assert_eq!(versions(&world), [1, 1, 1, 1]);
    assert_eq!(world.state.deployments.len(), 2);
    follow_in_this_test(1, 10, 5);
    let mut world = World::with_nodes(3);
    world.register(&system("1", ""));
    world.settle();
    assert!(world.state.deployments.is_empty());
}

#[test]
fn canaries_of_a_system_job_are_a_percentage_and_wait_for_promotion() {
    let update = "max_parallel = 2\n canary = 50";
    let mut world = World::with_nodes(4);
    world.register(&system("1", update));
    world.settle_healthy();
    world.register(&system("2", update));
    world.settle_healthy();
    assert_eq!(versions(&world), [0, 0, 1, 1]);
    let deployment = world.deployment();
    assert_eq!(deployment.task_groups["web"].placed_canaries.len(), 2);
    assert!(
        deployment
            .status_description
            .contains("requires manual promotion")
    );
    let eval = Some(world.eval(&system("2", update), EvalTrigger::DeploymentWatcher));
    world.write(Command::DeploymentPromote {
        id: deployment.id.clone(),
        groups: None,
        eval,
        now: world.now,
    });
    world.settle_healthy();
    assert_eq!(versions(&world), [1, 1, 1, 1]);
    assert_eq!(world.deployment().status, DeploymentStatus::Successful);
}

#[test]
fn a_failed_deployment_of_a_system_job_leaves_later_versions_without_one() {
    let mut world = World::with_nodes(3);
    world.register(&system("1", ""));
    world.settle_healthy();
    world.register(&system("2", ""));
    world.settle();
    let placed = world.allocs_without_health();
    world.fail(&placed[0]);
    world.settle();
    assert_eq!(world.deployment().status, DeploymentStatus::Failed);
    world.register(&system("3", ""));
    world.settle_healthy();
    assert_eq!(world.state.deployments.len(), 2);
    let newest = versions(&world).into_iter().filter(|v| *v == 2).count();
    assert_eq!(newest, 1, "one evaluation replaces one allocation");
}

#[test]
fn from_1_10_1_on_a_rescheduled_allocation_has_no_description() {
    for (patch, expected) in [(0, "alloc was rescheduled because it failed"), (1, "")] {
        follow_in_this_test(1, 10, patch);
        let mut world = World::with_nodes(2);
        world.register(&job(1, "1", ""));
        world.settle_healthy();
        let failed = world.wanted()[0].id.clone();
        world.fail(&failed);
        world.settle();
        world.now += 30 * rehearse_jobspec::types::SECOND;
        world.settle();
        let failed = &world.state.allocs[&failed];
        assert!(!failed.next_allocation.is_empty());
        assert_eq!(failed.desired_description, expected);
    }
}
