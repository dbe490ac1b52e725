//! Tests what must hold before "passed", although no step asks for it.

use super::*;
use crate::fake::AfterStart;
use crate::probe::VotersProbe;

const FSM_ERROR: &str = "[ERROR] nomad.fsm: UpsertJob failed: error=\"conflicting index\"\n";

fn restart(server: u16) -> Step {
    Step::Restart(Restart {
        on: AgentSelector::Named(vec![AgentName::new(Role::Server, server)]),
        stop: StopOptions::default(),
    })
}

async fn with_defect(defect: Option<AfterStart>) -> FakeTarget {
    let mut target = fake(Defects {
        after_start: defect,
        ..Defects::default()
    })
    .await;
    target.log = Some(match defect {
        Some(AfterStart::Panics) => "panic: failed to apply request\n".to_owned(),
        _ => FSM_ERROR.to_owned(),
    });
    target
}

/// Returns a request for a cluster that a command has started for several runs.
fn request(last_check_within: u64) -> RunRequest {
    let mut request = RunRequest {
        cluster_fate: ClusterFate::Replaceable,
        ..RunRequest::default()
    };
    request.test.load = Some(HostProblems::calm());
    request.test.last_check_within = Some(Duration::from_millis(last_check_within));
    request
}

async fn run_last(target: &FakeTarget, steps: Vec<Step>, limit: u64) -> Report {
    let request = RunRequest {
        cluster_fate: ClusterFate::Removed,
        ..request(limit)
    };
    run_plain(&scenario(steps), target, request).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_the_last_step_has_started_must_work_and_agree() {
    let cases = [
        (None, PATIENCE, ""),
        (Some(AfterStart::Panics), PATIENCE, "panic: failed to apply"),
        (Some(AfterStart::Hangs), UNTIL_ANSWERED, "`server-2` works"),
        (Some(AfterStart::StaysBehind), UNTIL_ANSWERED, "their log"),
        (
            Some(AfterStart::SkipsLastWrite),
            PATIENCE,
            "the job `whoami`: `server-2` has it from index 11, and the leader has it from index 12; \
             `server-2` has logged: nomad.fsm: UpsertJob failed",
        ),
    ];
    let runs = cases.map(|(defect, limit, wanted)| async move {
        let target = with_defect(defect).await;
        let report = run_last(&target, vec![submit(), submit(), restart(2)], limit).await;
        let verdict = match defect {
            Some(_) => Verdict::Failed,
            None => Verdict::Passed,
        };
        assert_eq!(report.verdict, verdict, "{defect:?}: {report:?}");
        assert!(reason(&report).contains(wanted), "{defect:?}: {report:?}");
    });
    futures::future::join_all(runs).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_stays_behind_does_not_pass_where_the_scenario_may_be_the_cause() {
    let target = with_defect(Some(AfterStart::StaysBehind)).await;
    let mut context = StepContext::without_run(&target);
    context.inputs = request(UNTIL_ANSWERED).step_inputs();
    context.bootstraps_itself = true;
    for step in [submit(), submit(), restart(2)] {
        let position = crate::step::StepPosition::new(1, 1);
        step.play(&context, position).await.unwrap();
    }

    let outcome = crate::step::last_check::run(&context).await;
    let is_inconclusive = matches!(outcome, Err(crate::step::StepError::Inconclusive { .. }));
    assert!(is_inconclusive, "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn servers_that_disagree_are_the_cause_of_a_step_that_waits_in_vain() {
    let target = with_defect(Some(AfterStart::SkipsLastWrite)).await;
    let steps = vec![submit(), submit(), restart(2), impossible()];
    let report = run_last(&target, steps, PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(
        reason(&report).starts_with("the servers disagree"),
        "{report:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_servers_are_compared_before_the_next_one_is_restarted() {
    let target = with_defect(Some(AfterStart::SkipsLastWrite)).await;
    let voters = expect(Condition::Voters(VotersProbe { healthy: None }), PATIENCE);
    let steps = vec![submit(), submit(), restart(2), voters, restart(1)];
    let report = run_last(&target, steps, PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert_eq!(target.calls(), ["stop server-2", "start server-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn writes_during_the_comparison_are_no_difference() {
    let target = with_defect(None).await;
    let voters = || expect(Condition::Voters(VotersProbe { healthy: None }), PATIENCE);
    let writer = start(Workload::Writer { rate: 200 });
    let steps = vec![writer, more("writes", 5), restart(2), voters(), voters()];
    let report = run_last(&target, steps, PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_ends_without_a_majority_says_what_was_not_tested() {
    let target = with_defect(None).await;
    let steps = vec![restart(2), inject(Fault::Kill, 1), inject(Fault::Kill, 3)];
    let report = run_last(&target, steps, PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert!(report.notes().concat().contains("not tested"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_after_sigterm_fails_the_run() {
    let mut target = fake(Defects {
        panics_at_stop: true,
        ..Defects::default()
    })
    .await;
    target.log = Some("panic: close of closed channel\n".to_owned());
    let report = run_last(&target, vec![restart(2)], PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(reason(&report).contains("closed channel"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_whose_leader_was_cut_off_is_not_used_again() {
    for (steps, is_fit) in [
        (vec![inject(Fault::Isolate, 1)], false),
        (vec![inject(Fault::Pause, 1)], false),
        (
            vec![inject(Fault::Isolate, 2), inject(Fault::Isolate, 3)],
            false,
        ),
        (vec![inject(Fault::Isolate, 2)], true),
        (vec![inject(Fault::Kill, 1)], true),
    ] {
        let target = fake(Defects::default()).await;
        let report = run_plain(&scenario(steps), &target, request(PATIENCE)).await;
        assert_eq!(report.verdict, Verdict::Passed, "{:?}", report);
        assert_eq!(report.cluster_fit, is_fit, "{:?}", report);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_refusal_of_the_job_passes_a_step_that_expects_one() {
    for (job, verdict) in [
        ("answer-400", Verdict::Passed),
        ("answer-500", Verdict::Passed),
        ("accepted", Verdict::Failed),
        ("answer-501", Verdict::Skipped),
    ] {
        let step = Step::Submit(Submit {
            own: None,
            name: job.into(),
            hcl: format!("job \"{job}\" {{}}"),
            refused: true,
            to: None,
        });
        let target = fake(Defects::default()).await;
        let report = run_on(&target, vec![step]).await;
        assert_eq!(report.verdict, verdict, "{job}: {report:?}");
        assert!(lock(&target.cluster).jobs.is_empty(), "{job}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_fault_makes_a_run_inconclusive_unless_its_steps_are_over() {
    let inject = |fault| {
        Step::Inject(Inject::new(
            fault,
            AgentSelector::Named(vec![AgentName::new(Role::Server, 2)]),
        ))
    };
    let mut steps = vec![inject(Fault::Isolate), inject(Fault::Stop)];
    let target = with_defect(Some(AfterStart::LosesFault)).await;
    let report = run_last(&target, steps.clone(), PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");

    steps.push(Step::Heal(Heal {
        fault: Fault::Stop,
        of: None,
    }));
    let target = with_defect(Some(AfterStart::LosesFault)).await;
    let report = run_last(&target, steps, PATIENCE).await;
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
    let cause = "the fault has ended with the stop of its machine";
    assert!(reason(&report).contains(cause), "{report:?}");
}
