//! Tests of the steps that contain others, and of those that check and measure.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};

use rehearse_nomad::target::Capability;

use super::*;
use crate::probe::{NodesProbe, VotersProbe};
use crate::runner::ClusterFate;

#[tokio::test(flavor = "multi_thread")]
async fn for_each_runs_its_steps_for_one_agent_after_the_other() {
    let target = fake(Defects::default()).await;
    let steps = vec![Step::ForEach(ForEach {
        agents: AgentSelector::Followers,
        steps: vec![
            Step::Restart(Restart {
                on: AgentSelector::Each,
                stop: StopOptions::default(),
            }),
            expect(Condition::Voters(VotersProbe { healthy: None }), PATIENCE),
        ],
    })];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert_eq!(
        target.calls(),
        [
            "stop server-2",
            "start server-2",
            "stop server-3",
            "start server-3",
        ]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_knows_no_leader_is_not_a_healthy_voter() {
    let target = fake(Defects::default()).await;
    let cluster = target.cluster.clone();
    let request = RunRequest {
        listener: Some(Arc::new(move |event| {
            let unaware = match event.kind {
                TimelineEventKind::StepStarted => Some(AgentName::new(Role::Server, 3)),
                TimelineEventKind::StepFailed => None,
                _ => return,
            };
            lock(&cluster).unaware = unaware;
        })),
        ..RunRequest::with_seed(1)
    };
    let voters = expect(
        Condition::Voters(VotersProbe { healthy: None }),
        UNTIL_ANSWERED,
    );
    let report = run(&scenario(vec![voters]), &target, request).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    let message = reason(&report);
    assert!(message.contains("but"), "{message}");
    assert!(
        message.contains("`server-3` reports no leader"),
        "{message}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_heartbeat_after_the_begin_of_the_step_counts() {
    let target = fake(Defects::default()).await;
    let cluster = target.cluster.clone();
    let (began, mut begins) = tokio::sync::mpsc::unbounded_channel();
    let request = on_event(TimelineEventKind::StepStarted, move || {
        began.send(()).unwrap()
    });
    let first = lock(&cluster).last_heartbeat;
    tokio::spawn(async move {
        begins.recv().await;
        loop {
            rehearse_nomad::poll::rest(OUTAGE).await;
            lock(&cluster).last_heartbeat = Instant::now();
        }
    });
    let report = run(
        &scenario(vec![Step::WaitForHeartbeats(WaitForHeartbeats)]),
        &target,
        request,
    )
    .await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert_ne!(
        lock(&target.cluster).last_heartbeat,
        first,
        "it did not wait"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn only_throughout_counts_a_client_that_has_sent_no_heartbeat_since_its_fault() {
    let all_ready = || {
        Condition::Nodes(NodesProbe {
            ready: Some(3.into()),
        })
    };
    let cut_off = || {
        Step::Inject(Inject::new(
            Fault::Isolate,
            AgentSelector::Named(vec![AgentName::new(Role::Client, 1)]),
        ))
    };
    let watch = Step::Expect(Expect::new(
        all_ready(),
        When::Throughout,
        Duration::from_millis(1),
    ));
    let report = run_on(&fake(Defects::default()).await, vec![cut_off(), watch]).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let warning = "warning: \"expect 3 nodes ready and eligible\" has passed, but `client-1` has sent no new heartbeat";
    assert_eq!(report.notes(), [warning]);

    let target = fake(Defects::default()).await;
    let cluster = target.cluster.clone();
    // From then on, the last heartbeat is always as new as the request for it.
    let request = on_event(TimelineEventKind::Injected, move || {
        lock(&cluster).last_heartbeat = Instant::now() + Duration::from_hours(1);
    });
    let steps = vec![cut_off(), expect(all_ready(), PATIENCE)];
    let report = run(&scenario(steps), &target, request).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert_eq!(report.steps[1].seen, "3 nodes ready");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_step_inside_for_each_ends_the_run() {
    let target = fake(Defects::default()).await;
    let steps = vec![Step::ForEach(ForEach {
        agents: AgentSelector::Followers,
        steps: vec![
            Step::Inject(Inject::new(Fault::Pause, AgentSelector::Each)),
            impossible(),
        ],
    })];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert_eq!(target.calls(), ["pause server-2", "resume server-2"]);
    assert_eq!(report.steps.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_knows_the_instances_when_its_step_has_passed() {
    let target = fake(Defects::default()).await;
    let (cluster, passed) = (target.cluster.clone(), AtomicU32::new(0));
    let request = on_event(TimelineEventKind::StepPassed, move || {
        let state = match passed.fetch_add(1, Ordering::Relaxed) {
            1 => AgentState::Gone,
            _ => AgentState::Running,
        };
        lock(&cluster)
            .states
            .values_mut()
            .for_each(|slot| *slot = state.clone());
    });
    let steps = vec![
        submit(),
        start(load()),
        more("requests", 10),
        Step::StopAll(StopAll),
    ];
    let report = run(&scenario(steps), &target, request).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert!(measured(&report, "requests_answered") > 0.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn parallel_waits_for_all_steps_and_reports_the_worst() {
    let target = fake(Defects::default()).await;
    let begun = Instant::now();
    let steps = vec![Step::Parallel(Parallel {
        steps: vec![hold(400), hold(400), impossible()],
    })];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(begun.elapsed() >= Duration::from_millis(400));
}

#[tokio::test(flavor = "multi_thread")]
async fn parallel_runs_all_steps_at_the_same_time() {
    let target = fake(Defects::default()).await;
    // The first step passes only after the second one.
    let one_is_gone = expect(
        Condition::Nodes(NodesProbe {
            ready: Some(2.into()),
        }),
        PATIENCE,
    );
    let kill = Step::Inject(Inject::new(
        Fault::Kill,
        AgentSelector::Named(vec![AgentName::new(Role::Client, 1)]),
    ));
    let steps = vec![one_is_gone, kill];
    let report = run_on(&target, vec![Step::Parallel(Parallel { steps })]).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interruption_also_ends_nested_steps() {
    let target = fake(Defects::default()).await;
    let (interrupter, interrupt) = Interrupt::new();
    let request = RunRequest {
        interrupt,
        ..on_event(TimelineEventKind::Injected, move || interrupter.interrupt())
    };
    let script = scenario(vec![Step::Parallel(Parallel {
        steps: vec![inject(Fault::Kill, 2), hold(60_000)],
    })]);
    let report = run(&script, &target, request).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert_eq!(reason(&report), "interrupted");
    assert_eq!(target.calls(), ["kill server-2", "start server-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn never_fails_as_soon_as_the_condition_is_true() {
    let target = fake(Defects::default()).await;
    let never = |that| Step::Expect(Expect::new(that, When::Never, Duration::from_millis(300)));
    let report = run_on(
        &target,
        vec![never(Condition::Nodes(NodesProbe {
            ready: Some(99.into()),
        }))],
    )
    .await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let report = run_on(&target, vec![never(Condition::Leader)]).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(
        reason(&report).contains("`server-1` is the leader"),
        "{report:?}"
    );

    // There is no agent left that could answer.
    let mut steps: Vec<Step> = (1..=3).map(|server| inject(Fault::Kill, server)).collect();
    steps.push(never(Condition::Nodes(NodesProbe {
        ready: Some(99.into()),
    })));
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
    assert!(reason(&report).contains("none can be asked"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn if_every_server_has_a_fault_those_that_still_answer_are_asked() {
    let target = fake(Defects::default()).await;
    let with_all = |fault| {
        let mut steps: Vec<Step> = (1..=3).map(|server| inject(fault, server)).collect();
        steps.push(expect(Condition::Leader, 5_000));
        steps
    };
    let report = run_on(&target, with_all(Fault::Isolate)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    // If no agent answers, nothing is proved.
    let report = run_on(&target, with_all(Fault::Kill)).await;
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
    let message = reason(&report);
    assert!(message.contains("none can be asked"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lower_limit_is_checked() {
    let target = fake(Defects::default()).await;
    let script = |least: f64| {
        vec![
            submit(),
            start(load()),
            more("requests", 10),
            Step::StopAll(StopAll),
            Step::Measure(Measure {
                name: "requests_answered".into(),
                at_most: None,
                at_least: Some(least),
            }),
        ]
    };
    let report = run_on(&target, script(1.0)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let report = run_on(&target, script(1e9)).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(reason(&report).contains("expected at least"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn last_also_chooses_agents_with_a_fault() {
    let target = fake(Defects::default()).await;
    let steps = vec![
        Step::Inject(Inject::new(Fault::Pause, AgentSelector::Follower)),
        Step::Inject(Inject::new(Fault::Isolate, AgentSelector::Last)),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let calls = target.calls();
    let agent_of = |call: &str| call.split(' ').nth(1).unwrap_or_default().to_owned();
    assert_eq!(agent_of(&calls[0]), agent_of(&calls[1]), "{calls:?}");
    assert_ne!(agent_of(&calls[0]), "server-1", "that one leads");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_passes_only_with_the_expected_answer() {
    let target = fake(Defects::default()).await;
    let call = |status, path: &str, value: serde_json::Value| {
        vec![Step::Call(ApiCallStep {
            method: "GET".into(),
            path: "/v1/operator/raft/configuration".into(),
            body: None,
            at: Some(AgentSelector::Leader),
            token: TokenSent::None,
            certificate: ClientCertificateChoice::Own,
            status,
            contains: None,
            check: [(path.to_owned(), value)].into(),
            within: None,
            save: BTreeMap::new(),
        })]
    };
    let verdict_of = async |steps| run_on(&target, steps).await.verdict;
    let voter = "Servers[*].Voter";
    assert_eq!(
        verdict_of(call(Some(200), voter, true.into())).await,
        Verdict::Passed
    );
    for steps in [
        call(Some(403), voter, true.into()),
        call(Some(200), voter, false.into()),
        call(Some(200), "Servers[9].Voter", true.into()),
        call(None, voter, true.into()),
    ] {
        assert_eq!(verdict_of(steps).await, Verdict::Failed);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scenario_is_skipped_if_nomad_is_too_old() {
    let target = fake(Defects::default()).await;
    let mut script = scenario(vec![hold(1)]);
    script.nomad = Some(">= 1.7".parse().expect("a range of versions"));
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
    assert!(reason(&report).contains("needs Nomad >=1.7"), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_does_not_know_the_token_yet_is_skipped() {
    let target = fake(Defects::default()).await;
    lock(&target.cluster).just_started = Some((AgentName::new(Role::Server, 1), "jobs/parse"));
    let report = run_on(&target, vec![submit()]).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_waits_until_a_server_knows_the_token() {
    let target = fake(Defects::default()).await;
    // Each of the three servers refuses twice.
    lock(&target.cluster).defects.refuses_token_at = Some(("jobs/parse", 6));
    let report = run_on(&target, vec![submit()]).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispatch_is_repeated_after_a_lost_leader_if_nomad_deduplicates_it() {
    let defects = Defects {
        lose_leader: Some(2),
        ..Defects::default()
    };
    for (version, verdict) in [("1.1.2", Verdict::Inconclusive), ("1.1.3", Verdict::Passed)] {
        let mut target = fake(defects).await;
        target.set_version(version);
        let dispatch = Step::Dispatch(Dispatch {
            job: "resize".to_owned(),
            meta: BTreeMap::new(),
            payload: None,
            times: 3,
            paced: false,
        });
        let report = run_on(&target, vec![dispatch]).await;
        assert_eq!(report.verdict, verdict, "{version}: {report:?}");
        if verdict == Verdict::Passed {
            let children = lock(&target.cluster).children.clone();
            assert_eq!(children.len(), 3);
            assert!(children.values().all(|evaluated| *evaluated));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scenario_is_skipped_above_its_highest_time_scale() {
    let mut target = fake(Defects::default()).await;
    let mut script = scenario(vec![hold(1)]);
    script.max_time_scale = Some("2".parse().expect("a time scale"));
    target.set_time_scale("2");
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    target.set_time_scale("3");
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
    let message = "runs at time scale 2 at most; cluster `fake` runs at 3";
    assert!(reason(&report).contains(message), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn notes_of_the_target_and_the_options_are_in_the_report() {
    let mut target = fake(Defects::default()).await;
    target.notes = vec!["not what it stands for".to_owned()];
    let request = RunRequest {
        findings: vec![RunFindingKind::Note.with("not as was asked for")],
        ..RunRequest::with_seed(1)
    };
    let report = run(&scenario(vec![hold(1)]), &target, request).await;
    assert_eq!(
        report.notes(),
        ["not what it stands for", "not as was asked for"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgraded_cluster_is_not_used_again() {
    let mut target = fake(Defects::default()).await;
    let script = scenario(vec![Step::ForEach(ForEach {
        agents: AgentSelector::Followers,
        steps: vec![Step::Upgrade(Upgrade {
            on: AgentSelector::Each,
            stop: StopOptions::default(),
        })],
    })]);
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
    assert!(reason(&report).contains("--upgrade-to"), "{report:?}");
    assert_eq!(target.calls(), [] as [&str; 0]);
    target.capabilities.insert(Capability::Upgrade);
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let calls = [
        "stop server-2",
        "upgrade server-2",
        "stop server-3",
        "upgrade server-3",
    ];
    assert_eq!(target.calls(), calls);
    assert!(!report.cluster_fit, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_engine_is_restarted_once_and_servers_are_started_first() {
    let mut target = fake(Defects::default()).await;
    let script = scenario(vec![
        Step::Inject(Inject::new(Fault::RestartEngine, AgentSelector::Everyone)),
        Step::Heal(Heal {
            fault: Fault::RestartEngine,
            of: None,
        }),
    ]);
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Skipped, "{report:?}");
    let why = reason(&report);
    assert!(why.contains("--restart-engine-with '"), "{why}");
    assert_eq!(target.calls(), [] as [&str; 0]);
    target.capabilities.insert(Capability::RestartEngine);
    let report = run(&script, &target, RunRequest::with_seed(1)).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert_eq!(
        target.calls(),
        [
            "restart engine",
            "start server-3",
            "start server-2",
            "start server-1",
            "start client-3",
            "start client-2",
            "start client-1",
        ]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_report_contains_the_configuration_of_agents_that_answered() {
    let target = fake(Defects::default()).await;
    let report = run_on(&target, vec![hold(300)]).await;
    let configuration = report.configuration.as_ref().expect("it was read");
    assert_eq!(configuration.not_read, []);
    let groups: Vec<(Role, usize)> = configuration
        .agents
        .iter()
        .map(|group| (group.role, group.names.len()))
        .collect();
    assert_eq!(
        groups,
        [(Role::Server, 3), (Role::Client, 3)],
        "{configuration:?}"
    );
    assert_eq!(configuration.agents[0].settings["datacenter"], "dc1");
    assert_eq!(
        configuration.agents[1].settings["client.max_kill_timeout"],
        "30s"
    );
    assert!(!crate::report::to_json(&report).contains("hush"));
    // An agent that hangs is listed as not read.
    lock(&target.cluster).hanging = Some(AgentName::new(Role::Client, 2));
    let report = run_on(&target, vec![impossible()]).await;
    let configuration = report.configuration.expect("the others were read");
    let unread = &configuration.not_read[0];
    assert_eq!(unread.agent.as_str(), "client-2");
    assert!(unread.why.ends_with("within 5s"), "{}", unread.why);
    assert_eq!(configuration.agents[1].names.len(), 2);
}

#[tokio::test]
async fn a_patient_test_keeps_the_written_limits_but_not_the_waits() {
    let mut target = fake(Defects::default()).await;
    target.set_time_scale("5");
    for (is_patient, limit) in [(false, 18_000), (true, 90_000)] {
        let mut request = RunRequest::default();
        request.test.is_patient = is_patient;
        let mut context = StepContext::without_run(&target);
        context.inputs = request.step_inputs();
        assert_eq!(
            context.with_own_times(&expect(Condition::Leader, 90_000)),
            expect(Condition::Leader, limit)
        );
        assert_eq!(context.with_own_times(&hold(10_000)), hold(2_000));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_from_before_the_run_counts_only_on_a_cluster_that_was_started_for_it() {
    let text = "scenario \"t\" {\ndescription = \"a\"\nexpect \"log\" {\non = \"client-1\"\ncontains = \"joined\"\nwithin = \"1s\"\n}\n}";
    let read = crate::scenario::read("t.hcl", text, None, &BTreeMap::new()).unwrap();
    for (cluster_fate, expected) in [
        (ClusterFate::Stays, Verdict::Failed),
        (ClusterFate::Replaceable, Verdict::Passed),
    ] {
        let mut target = fake(Defects::default()).await;
        target.capabilities.insert(Capability::RealNomad);
        // The clock of this agent is ahead.
        target.log = Some("2099-01-01T00:00:00.000Z [INFO]  client: joined\n".to_owned());
        let request = RunRequest {
            cluster_fate,
            ..RunRequest::with_seed(1)
        };
        let report = run(&scenario(read.steps.clone()), &target, request).await;
        assert_eq!(report.verdict, expected, "{report:?}");
    }
}
