//! Tests which failures a slow machine can explain, and what is skipped instead of failed.

use std::collections::BTreeMap;

use serde_json::json;

use super::*;
use crate::probe::{AllocationsProbe, NodesProbe, VotersProbe};
use crate::step::StepPosition;

fn wait_for(that: Condition, when: When, time: Duration) -> Step {
    Step::Expect(Expect::new(that, when, time))
}

fn submit_text(hcl: &str) -> Step {
    Step::Submit(Submit {
        own: None,
        name: "mine".into(),
        hcl: hcl.into(),
        to: None,
        refused: false,
    })
}

fn call(path: &str, token: TokenSent, status: u16) -> Step {
    Step::Call(ApiCallStep {
        method: "GET".into(),
        path: format!("/v1/{path}"),
        body: None,
        at: None,
        token,
        certificate: ClientCertificateChoice::Own,
        status: Some(status),
        contains: None,
        check: BTreeMap::new(),
        within: None,
        save: BTreeMap::new(),
    })
}

fn running(job: &str) -> Step {
    let that = Condition::Allocations(AllocationsProbe {
        job: job.into(),
        running: 9.into(),
        nodes: None,
        per_node: None,
    });
    expect(that, UNTIL_ANSWERED)
}

/// Runs steps of which the last one fails, and returns whether a slow machine could be the reason.
async fn load_explains(steps: &[Step]) -> bool {
    let target = fake(Defects::default()).await;
    let context = StepContext::new(
        &target,
        TimelineRecorder::new(None),
        ActiveFaults::default(),
        1,
    );
    let (last, before) = steps.split_last().expect("there is a step");
    for step in before {
        step.play(&context, StepPosition::new(1, 2))
            .await
            .expect("it passes");
    }
    match last.play(&context, StepPosition::new(2, 2)).await {
        Err(crate::step::StepError::Failed { timed, .. }) => timed,
        other => panic!("`{last}` did not fail: {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn load_explains_a_time_that_is_too_long_but_not_one_that_is_too_short() {
    let measured = Step::Expect(Expect {
        measured_as: Some("leader_ms".into()),
        ..Expect::new(Condition::Leader, When::Within, Duration::from_secs(10))
    });
    let limit = |at_most, at_least| {
        Step::Measure(Measure {
            name: "leader_ms".into(),
            at_most,
            at_least,
        })
    };
    assert!(load_explains(&[measured.clone(), limit(Some(0.0), None)]).await);
    assert!(!load_explains(&[measured, limit(Some(30e3), Some(25e3))]).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn load_explains_a_task_that_is_late_but_not_one_that_cannot_start() {
    assert!(load_explains(&[submit(), running("whoami")]).await);
    let broken = submit_text("job \"cannot-start\" {}");
    assert!(!load_explains(&[broken, running("cannot-start")]).await);
    assert!(!load_explains(&[running("never-submitted")]).await);
    assert!(!load_explains(&[inject(Fault::Kill, 9)]).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn load_does_not_explain_an_invalid_request_or_a_stranger_who_is_let_in() {
    assert!(load_explains(&[call("answer-429", TokenSent::Management, 200)]).await);
    assert!(!load_explains(&[call("answer-400", TokenSent::Management, 200)]).await);
    assert!(!load_explains(&[call("nodes", TokenSent::None, 403)]).await);
    assert!(!load_explains(&[submit_text("job \"answer-400\" {}")]).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_that_is_not_simulated_skips_the_scenario() {
    let call = call("answer-501", TokenSent::Management, 200);
    for step in [call, submit_text("job \"answer-501\" {}")] {
        let report = run_on(&fake(Defects::default()).await, vec![step, impossible()]).await;
        assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
        assert!(
            reason(&report).contains("run it on real Nomad"),
            "{report:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_is_not_simulated_skips_the_scenario_before_its_first_fault() {
    let hcl = r#"job "a" {
      group "g" {
        ephemeral_disk { sticky = true }
        task "t" {
          driver = "raw_exec"
          config { command = "/bin/true" }
        }
      }
    }"#;
    let target = fake(Defects::default()).await;
    let report = run_on(&target, vec![inject(Fault::Kill, 1), submit_text(hcl)]).await;
    assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
    assert!(reason(&report).contains("`ephemeral_disk`"), "{report:?}");
    assert_eq!(target.calls(), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_that_registers_containers_does_not_pass_without_the_docker_proxy() {
    for (id, driver, status, verdict) in [
        ("web", "docker", 200, Verdict::Inconclusive),
        ("web", "raw_exec", 200, Verdict::Passed),
        ("answer-403", "docker", 403, Verdict::Passed),
    ] {
        let Step::Call(mut register) = call("jobs", TokenSent::Management, status) else {
            panic!("it is a call");
        };
        let group = json!({ "Tasks": [{ "Driver": driver }] });
        register.method = "PUT".into();
        register.body = Some(json!({ "Job": { "ID": id, "TaskGroups": [group] } }));
        let target = fake(Defects {
            proxy_is_dead: true,
            ..Defects::default()
        })
        .await;
        let report = run_on(&target, vec![Step::Call(register)]).await;
        assert_eq!(report.steps[0].verdict, Verdict::Passed, "{report:?}");
        assert_eq!(report.verdict, verdict, "{report:?}");
    }
}

#[test]
fn a_reason_begins_with_the_agent_that_died() {
    let inconclusive = StepsResult::Inconclusive {
        why: "why not".into(),
    };
    for (result, verdict) in [
        (failed(true), Verdict::Inconclusive),
        (failed(false), Verdict::Failed),
        (inconclusive, Verdict::Inconclusive),
    ] {
        let result = result.after_death("it died".into());
        assert_eq!(result.verdict(), verdict);
        let (StepsResult::Failed { why, .. } | StepsResult::Inconclusive { why }) = result else {
            panic!("it has a reason");
        };
        assert!(
            why.starts_with("it died") && why.ends_with("why not"),
            "{why}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fault_without_effect_makes_the_run_inconclusive() {
    let heal = |fault| Step::Heal(Heal { fault, of: None });
    let cases = [
        Fault::Kill,
        Fault::Stop,
        Fault::Restart,
        Fault::Pause,
        Fault::Isolate,
    ]
    .map(|fault| (fault, vec![inject(fault, 2)]));
    let healed = (
        Fault::Detach,
        vec![inject(Fault::Detach, 2), heal(Fault::Detach)],
    );
    let runs = cases
        .into_iter()
        .chain([healed])
        .map(|(fault, steps)| async move {
            let target = fake(Defects {
                ignores_faults: true,
                ..Defects::default()
            })
            .await;
            let report = run(&scenario(steps), &target, RunRequest::with_seed(1)).await;
            assert_eq!(report.verdict, Verdict::Inconclusive, "{fault}: {report:?}");
            let reason = report.reason.unwrap();
            assert!(
                reason.starts_with(&format!("`{fault}` had no effect on `server-2`")),
                "{reason}"
            );
        });
    futures::future::join_all(runs).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_effect_counts_even_if_it_takes_long_to_look_at_it() {
    let target = fake(Defects {
        shows_network_slowly: true,
        ..Defects::default()
    })
    .await;
    let steps = vec![inject(Fault::Detach, 2)];
    let report = run(&scenario(steps), &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_busy_machine_changes_only_the_verdicts_that_it_can_explain() {
    for (step, verdict) in [
        (hold(1), Verdict::Passed),
        (
            wait_for(
                Condition::Nodes(NodesProbe {
                    ready: Some(99.into()),
                }),
                When::Eventually,
                Duration::from_secs(1),
            ),
            Verdict::Failed,
        ),
        (
            call("answer-404", TokenSent::Management, 200),
            Verdict::Failed,
        ),
        (
            Step::Expect(Expect::new(
                Condition::Nodes(NodesProbe {
                    ready: Some(99.into()),
                }),
                When::Throughout,
                Duration::from_secs(1),
            )),
            Verdict::Inconclusive,
        ),
        (submit_text("job \"answer-400\" {}"), Verdict::Failed),
    ] {
        let target = fake(Defects::default()).await;
        let report = run_under(
            HostProblems::busy(),
            &scenario(vec![step]),
            &target,
            RunRequest::with_seed(1),
        )
        .await;
        assert_eq!(report.verdict, verdict, "{report:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_busy_machine_gets_more_patience_but_never_passes_a_limit_that_it_has_missed() {
    let time = Duration::from_secs(2);
    let cases = [
        (HostProblems::calm(), When::Within, Verdict::Failed),
        (HostProblems::calm(), When::Eventually, Verdict::Failed),
        (HostProblems::busy(), When::Within, Verdict::Inconclusive),
        (HostProblems::busy(), When::Eventually, Verdict::Passed),
    ];
    let runs = cases.map(|(load, when, verdict)| async move {
        let target = fake(Defects::default()).await;
        let cluster = target.cluster.clone();
        let mut request = RunRequest::with_seed(1);
        // The server recovers only when the time is over.
        request.listener = Some(Arc::new(move |event| match event.kind {
            TimelineEventKind::StepStarted => {
                lock(&cluster).unaware = Some(AgentName::new(Role::Server, 3))
            }
            TimelineEventKind::Note | TimelineEventKind::StepFailed => {
                lock(&cluster).unaware = None
            }
            _ => {}
        }));
        let all_vote = scenario(vec![wait_for(
            Condition::Voters(VotersProbe { healthy: None }),
            when,
            time,
        )]);
        let report = run_under(load, &all_vote, &target, request).await;
        assert_eq!(report.verdict, verdict, "{when:?}: {report:?}");
    });
    futures::future::join_all(runs).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn half_the_speed_excuses_a_missed_limit_and_nothing_else() {
    let target = fake(Defects::default()).await;
    let measure = |at_most, at_least| {
        Step::Measure(Measure {
            name: "leader_ms".into(),
            at_most,
            at_least,
        })
    };
    let watch = Step::Expect(Expect::new(
        Condition::Nodes(NodesProbe {
            ready: Some(99.into()),
        }),
        When::Throughout,
        Duration::from_secs(1),
    ));
    for (slowdown, step, is_excused) in [
        (1.9, impossible(), false),
        (2.0, impossible(), true),
        (2.0, measure(Some(0.0), None), true),
        (2.0, measure(None, Some(1e9)), false),
        (2.0, watch, false),
    ] {
        let context = StepContext::without_run(&target);
        context.load.add(slowdown);
        let measured = Step::Expect(Expect {
            measured_as: Some("leader_ms".into()),
            ..Expect::new(
                Condition::Leader,
                When::Eventually,
                Duration::from_millis(PATIENCE),
            )
        });
        measured
            .play(&context, StepPosition::new(1, 2))
            .await
            .unwrap();
        step.play(&context, StepPosition::new(2, 2))
            .await
            .unwrap_err();
        let load = HostProblems::calm().or_busy(context.slowdown_when_late());
        let has_excuse = load.busy.is_some() && !context.has_stayed_wrong();
        assert_eq!(has_excuse, is_excused, "{slowdown}: {step}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_that_does_not_reach_its_client_is_not_the_jobs_failure() {
    for (words, verdict) in [
        ("No path to node", Verdict::Passed),
        ("Unknown allocation", Verdict::Inconclusive),
    ] {
        let defects = Defects {
            refuses_restart: Some(words),
            ..Defects::default()
        };
        let restart = Step::Disturb(crate::step::Disturbance {
            job: "restarted".into(),
            groups: vec!["web".into()],
            templates: Vec::new(),
            within: Duration::from_millis(PATIENCE),
        });
        let report = run_on(&fake(defects).await, vec![restart]).await;
        assert_eq!(report.verdict, verdict, "{report:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_of_a_native_agent_fails_the_run_and_is_quoted_without_its_request() {
    let panic = "panic: failed to apply request: []byte{0x3e, 0x86}\n";
    for (log, is_emulated, verdict) in [
        (panic, false, Verdict::Failed),
        (panic, true, Verdict::Inconclusive),
        ("fatal error: out of memory\n", false, Verdict::Inconclusive),
    ] {
        let mut target = fake(Defects::default()).await;
        target.log = Some(log.to_owned());
        if is_emulated {
            target.emulate();
        }
        let ended = AgentState::Exited {
            code: 2,
            oom_killed: false,
        };
        let request = set_client_2_state(&target, ended);
        let report = run(&scenario(vec![hold(PATIENCE)]), &target, request).await;
        assert_eq!(report.verdict, verdict, "{report:?}");
        assert!(!format!("{report:?}").contains("0x3e"), "{report:?}");
    }
}
