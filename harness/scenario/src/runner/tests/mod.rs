//! Tests of the runner and the workloads on a fake cluster.

use std::sync::Arc;
use std::time::{Duration, Instant};

use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::load::LoadHistory;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentState, Capability};

use super::machine::LoadMeter;
use super::*;
use crate::fake::{Defects, FakeTarget, lock};
use crate::fault::Fault;
use crate::files::PAGE;
use crate::pick::AgentSelector;
use crate::probe::{Condition, NodesProbe};
use crate::step::{
    ActiveFaults, ApiCallStep, Check, CheckPhase, ClientCertificateChoice, Dispatch, Expect,
    ForEach, Heal, Hold, Inject, Measure, Parallel, Restart, Start, Step, StepError, StepPosition,
    StopAll, StopOptions, Submit, TokenSent, Upgrade, WaitForHeartbeats, When,
};
use crate::workload::Workload;

mod blame;
mod findings;
mod last_check;
mod steps;

const HCL: &str = "job \"whoami\" {}";
const OUTAGE: Duration = Duration::from_millis(700);
/// The limit of a step that must pass, in milliseconds. A test that passes does not wait for it.
const PATIENCE: u64 = 60_000;
/// The limit of a step that must fail, but get an answer first, in milliseconds.
const UNTIL_ANSWERED: u64 = 3_000;

fn hold(millis: u64) -> Step {
    Step::Hold(Hold {
        lasting: Duration::from_millis(millis),
    })
}

fn expect(that: Condition, millis: u64) -> Step {
    Step::Expect(Expect::new(
        that,
        When::Within,
        Duration::from_millis(millis),
    ))
}

/// Waits until there were so many more `writes` or `requests`.
fn more(counter: &str, count: u64) -> Step {
    wait_for_answer(&format!("more/{counter}/{count}"))
}

fn wait_for_answer(path: &str) -> Step {
    Step::Call(ApiCallStep {
        method: "GET".into(),
        path: format!("/v1/{path}"),
        body: None,
        at: None,
        token: TokenSent::Management,
        certificate: ClientCertificateChoice::Own,
        status: Some(200),
        contains: None,
        check: Default::default(),
        within: Some(Duration::from_millis(PATIENCE)),
        save: Default::default(),
    })
}

fn impossible() -> Step {
    expect(
        Condition::Nodes(NodesProbe {
            ready: Some(99.into()),
        }),
        250,
    )
}

fn inject(fault: Fault, server: u16) -> Step {
    Step::Inject(Inject::new(
        fault,
        AgentSelector::Named(vec![AgentName::new(Role::Server, server)]),
    ))
}

fn start(workload: Workload) -> Step {
    Step::Start(Start { workload })
}

fn load() -> Workload {
    Workload::Load {
        job: "whoami".into(),
        port: "http".into(),
        rate: 100,
        tolerant: false,
    }
}

fn submit() -> Step {
    Step::Submit(Submit {
        own: None,
        name: "whoami".into(),
        hcl: HCL.into(),
        to: None,
        refused: false,
    })
}

fn scenario(steps: Vec<Step>) -> Scenario {
    steps
        .into_iter()
        .fold(Scenario::new("test", "a law"), Scenario::then)
}

async fn fake(defects: Defects) -> FakeTarget {
    FakeTarget::start(OUTAGE, defects).await
}

struct Unwatched;

#[async_trait::async_trait]
impl StepWatcher for Unwatched {
    async fn start(&mut self, _: &StepContext<'_>) {}

    async fn play(
        &mut self,
        context: &StepContext<'_>,
        step: &Step,
        position: StepPosition,
    ) -> Result<String, StepError> {
        step.play(context, position).await
    }

    async fn stop(&mut self, _: &StepContext<'_>, _: Option<&Step>) {}
}

/// Goes through the phases of a run, and judges its recording without a diagnosis.
pub(super) async fn run_plain(
    scenario: &Scenario,
    target: &dyn Target,
    request: RunRequest,
) -> Report {
    let phases = async {
        let mut run = Run::new(scenario, target, request);
        if let Some(mut started) = run.start().await {
            let recording = started.play(&mut Unwatched).await;
            let report = &mut *started.report;
            (report.verdict, report.reason) =
                recording.verdict_of(recording.result(), &mut report.findings);
            started.clean_up(true).await;
        }
        run.finish(&[]).await
    };
    spent::accounted(Box::pin(phases)).await
}

/// Runs a scenario as on a calm machine, whatever else this one is doing.
async fn run(scenario: &Scenario, target: &dyn Target, request: RunRequest) -> Report {
    run_under(HostProblems::calm(), scenario, target, request).await
}

async fn run_under(
    load: HostProblems,
    scenario: &Scenario,
    target: &dyn Target,
    mut request: RunRequest,
) -> Report {
    request.test.load = Some(load);
    request.test.effect_within = Some(crate::fake::EFFECT_WITHIN);
    run_plain(scenario, target, request).await
}

async fn run_on(target: &FakeTarget, steps: Vec<Step>) -> Report {
    run(&scenario(steps), target, RunRequest::with_seed(1)).await
}

/// Returns a folder for a run, and the temporary folder that contains it.
fn own_folder() -> (tempfile::TempDir, ReportFolder) {
    let parent = tempfile::tempdir().expect("a folder of our own");
    let folder = ReportFolder::create(parent.path(), "test").expect("it can be written");
    (parent, folder)
}

fn measured(report: &Report, name: &str) -> f64 {
    let found = report.measures.iter().find(|measure| measure.name == name);
    found.expect("it was measured").value
}

fn reason(report: &Report) -> &str {
    report.reason.as_deref().unwrap_or_default()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_timeout_is_never_success() {
    let target = fake(Defects::default()).await;
    let step = expect(
        Condition::Nodes(NodesProbe {
            ready: Some(99.into()),
        }),
        UNTIL_ANSWERED,
    );
    let report = run_on(&target, vec![step]).await;
    assert_eq!(report.verdict, Verdict::Failed);
    assert!(reason(&report).contains("not within 3s"), "{report:?}");
    assert!(
        reason(&report).contains("`client-1` ready eligible"),
        "{report:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_job_is_restored_after_the_run() {
    let target = fake(Defects::default()).await;
    let api = target.api(&AgentName::new(Role::Server, 1));
    let own = serde_json::json!({ "ID": "whoami", "TaskGroups": [{ "Name": "mine", "Count": 2 }] });
    api.register(&own).await.unwrap();
    let report = run_on(&target, vec![submit()]).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let job = api.job("whoami").await.unwrap();
    assert_eq!(job.task_groups[0].name, "mine");
    let note = "`whoami` existed before the run: registered it again as it was";
    assert_eq!(report.notes(), [note]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_may_not_be_replaced_is_left_alone() {
    let target = fake(Defects::default()).await;
    let api = target.api(&AgentName::new(Role::Server, 1));
    api.register(&serde_json::json!({ "ID": "whoami" }))
        .await
        .unwrap();
    let before = api.job("whoami").await.unwrap();
    let request = RunRequest {
        replaceable_jobs: Some(vec!["another".to_owned()]),
        ..RunRequest::default()
    };
    let report = run_plain(&scenario(vec![submit()]), &target, request).await;
    assert!(reason(&report).contains("left alone"), "{report:?}");
    assert_eq!(api.job("whoami").await.unwrap(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_file_of_a_run_contains_a_secret() {
    let mut target = fake(Defects::default()).await;
    target.log = Some("cannot log in with OpenSesame42\n".to_owned());
    let (_parent, folder) = own_folder();
    let path = folder.path().to_owned();
    let request = RunRequest {
        folder: Some(
            folder.with_repeat_command("rehearse run --check 'echo OpenSesame42'".to_owned()),
        ),
        findings: vec![RunFindingKind::Note.with("a note on OpenSesame42")],
        ..RunRequest::with_seed(1)
    };
    let mut request = RunRequest {
        command_variables: Some([].into()),
        ..request
    };
    request.secrets.add("OpenSesame42");
    let check = Step::Check(Check::in_phase(
        "echo OpenSesame42; false",
        CheckPhase::Before,
    ));
    let _report = run_plain(&scenario(vec![check]), &target, request).await;
    for file in ["result.json", "timeline.json", PAGE, "server-1.log"] {
        let text = std::fs::read_to_string(path.join(file)).unwrap();
        assert!(
            text.contains("(secret)") && !text.contains("Sesame"),
            "{file}: {text}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn healing_happens_in_reverse_order_on_failure() {
    let target = fake(Defects::default()).await;
    let steps = vec![
        inject(Fault::Pause, 2),
        inject(Fault::Isolate, 3),
        inject(Fault::Kill, 1),
        impossible(),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Failed);
    assert_eq!(
        target.calls(),
        [
            "pause server-2",
            "isolate server-3",
            "kill server-1",
            "start server-1",
            "heal server-3",
            "resume server-2",
        ]
    );
    assert!(report.cluster_fit, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unexpectedly_dead_agent_is_inconclusive() {
    let target = fake(Defects::default()).await;
    let oom = AgentState::Exited {
        code: 137,
        oom_killed: true,
    };
    let request = set_client_2_state(&target, oom);
    let report = run(&scenario(vec![hold(60_000)]), &target, request).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(
        reason(&report).contains("`client-2` was killed by the kernel (out of memory)"),
        "{report:?}"
    );
    assert!(!report.cluster_fit);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failure_after_an_agent_died_is_inconclusive() {
    let target = fake(Defects::default()).await;
    let request = set_client_2_state(&target, AgentState::Gone);
    let report = run(&scenario(vec![impossible()]), &target, request).await;
    assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
}

#[tokio::test]
async fn a_slow_disk_only_explains_failures_caused_by_time() {
    for (result, verdict) in [
        (failed(true), Verdict::Inconclusive),
        (failed(false), Verdict::Failed),
        (StepsResult::Passed, Verdict::Passed),
    ] {
        let recorder = TimelineRecorder::new(None);
        let (began, mut begins) = tokio::sync::mpsc::unbounded_channel();
        let slow = move || {
            // The receiver may already be gone.
            let _heard = began.send(());
            disk::tests::block_for(Duration::from_millis(1100));
            Ok(())
        };
        let meter = LoadMeter::Measuring {
            heartbeat: heartbeat::Heartbeat::start(recorder.clone()),
            strain: strain::Strain::start(recorder.clone(), LoadHistory::default()),
            disk: Some(disk::Disk::start_with(
                Duration::from_millis(1),
                recorder,
                slow,
            )),
        };
        begins.recv().await.expect("it writes");
        let mut notes = Vec::new();
        let mut load = meter.stop().await;
        // This machine may really be busy.
        load.stall = None;
        load.busy = None;
        let recording = RunRecording {
            obstacle: None,
            has_stayed_wrong: false,
            steps: result,
            load,
        };
        let (judged, reason) = recording.verdict_of(recording.result(), &mut notes);
        assert_eq!(judged, verdict);
        // A result that stays has the problem in its notes.
        let is_noted = notes.iter().any(|note| note.text.contains("disk was slow"));
        assert_eq!(is_noted, verdict != Verdict::Inconclusive, "{notes:?}");
        if let (Verdict::Inconclusive, Some(why)) = (verdict, reason) {
            let start = "why not. This machine's disk was slow (writing one block took ";
            assert!(why.starts_with(start), "{why}");
        }
    }
}

fn failed(timed: bool) -> StepsResult {
    let why = "why not".to_owned();
    StepsResult::Failed { why, timed }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hanging_agent_makes_a_failure_inconclusive_only_if_it_is_emulated() {
    for emulated in [true, false] {
        let mut target = fake(Defects::default()).await;
        if emulated {
            target.emulate();
        }
        let cluster = target.cluster.clone();
        let request = on_event(TimelineEventKind::StepStarted, move || {
            lock(&cluster).hanging = Some(AgentName::new(Role::Client, 2));
        });
        let report = run(&scenario(vec![impossible()]), &target, request).await;
        if emulated {
            assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
            let hangs = "emulated `client-2` (s390x) is running but does not respond";
            assert!(reason(&report).starts_with(hangs), "{report:?}");
        } else {
            assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_emulator_is_reported_for_a_dead_emulated_agent() {
    for emulated in [true, false] {
        let mut target = fake(Defects::default()).await;
        target.log = Some("exec /usr/local/bin/nomad: exec format error\n".to_owned());
        if emulated {
            target.emulate();
        }
        let ended = AgentState::Exited {
            code: 255,
            oom_killed: false,
        };
        let request = set_client_2_state(&target, ended);
        let report = run(&scenario(vec![hold(PATIENCE)]), &target, request).await;
        assert_eq!(report.verdict, Verdict::Inconclusive, "{report:?}");
        let expected = if emulated {
            "`client-2` on s390x (emulated) exited with code 255 (its emulator did \
                 not start it: rehearse doctor)"
        } else {
            "`client-2` exited with code 255"
        };
        assert_eq!(reason(&report), expected);
    }
}

/// Changes the state of a client during the first step.
fn set_client_2_state(target: &FakeTarget, state: AgentState) -> RunRequest {
    let cluster = target.cluster.clone();
    on_event(TimelineEventKind::StepStarted, move || {
        let client = AgentName::new(Role::Client, 2);
        lock(&cluster).states.insert(client, state.clone());
    })
}

/// Calls a function for every event of a kind.
fn on_event(kind: TimelineEventKind, what: impl Fn() + Send + Sync + 'static) -> RunRequest {
    RunRequest {
        listener: Some(Arc::new(move |event| {
            if event.kind == kind {
                what();
            }
        })),
        ..RunRequest::with_seed(1)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_run_is_healed_and_inconclusive() {
    let target = fake(Defects::default()).await;
    let (interrupter, interrupt) = Interrupt::new();
    let request = RunRequest {
        interrupt,
        ..on_event(TimelineEventKind::Injected, move || interrupter.interrupt())
    };
    let script = scenario(vec![inject(Fault::Kill, 2), hold(60_000)]);
    let report = run(&script, &target, request).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert_eq!(reason(&report), "interrupted");
    assert_eq!(target.calls(), ["kill server-2", "start server-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_panic_in_a_step_heals_the_cluster_and_is_inconclusive() {
    let target = fake(Defects {
        panics: Some("pause"),
        ..Defects::default()
    })
    .await;
    let steps = vec![inject(Fault::Kill, 2), inject(Fault::Pause, 3)];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(reason(&report).contains("a bug in this program"));
    assert_eq!(target.calls(), ["kill server-2", "start server-2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_network_fault_on_an_agent_is_refused() {
    let target = fake(Defects::default()).await;
    let steps = vec![inject(Fault::Isolate, 2), inject(Fault::Partition, 2)];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(reason(&report).contains("`server-2` still has the network fault `isolate`"));
    let steps = vec![inject(Fault::Isolate, 2), inject(Fault::Isolate, 3)];
    assert_eq!(run_on(&target, steps).await.verdict, Verdict::Passed);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_heal_may_follow_a_step_that_has_ended_another_fault() {
    let target = fake(Defects::default()).await;
    let heal = |fault: Fault| Step::Heal(Heal { fault, of: None });
    let mut steps = vec![
        inject(Fault::Pause, 2),
        inject(Fault::Kill, 2),
        heal(Fault::Kill),
        hold(1),
    ];
    let report = run_on(&target, steps.clone()).await;
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(reason(&report).contains("healing `kill` has ended the fault `pause` of `server-2`"));

    steps.insert(3, heal(Fault::Pause));
    assert_eq!(run_on(&target, steps).await.verdict, Verdict::Passed);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scenario_that_needs_a_missing_capability_is_skipped() {
    let mut target = fake(Defects::default()).await;
    target.capabilities.remove(&Capability::Pause);
    let report = run_on(&target, vec![inject(Fault::Pause, 1)]).await;
    assert_eq!(report.verdict, Verdict::Skipped);
    assert!(reason(&report).contains("needs `pause`"), "{report:?}");
    assert_eq!(target.calls(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn remaining_effects_of_a_fault_make_the_cluster_unfit() {
    for residue in [false, true] {
        let defects = Defects {
            residue,
            ..Defects::default()
        };
        let target = fake(defects).await;
        let report = run_on(&target, vec![inject(Fault::Isolate, 2)]).await;
        assert_eq!(report.cluster_fit, !residue);
        let is_reported = report
            .notes()
            .iter()
            .any(|n| n.contains("`blackhole 10.0.0.0/24` is new"));
        assert_eq!(is_reported, residue, "{report:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leaderless_window_is_measured_within_20_ms() {
    let target = fake(Defects::default()).await;
    let lateness = Lateness::start();
    let steps = vec![
        start(Workload::LeaderWatch),
        hold(300),
        Step::Inject(Inject::new(Fault::Kill, AgentSelector::Leader)),
        expect(Condition::Leader, PATIENCE),
        Step::StopAll(StopAll),
        Step::Measure(Measure {
            name: "leaderless_ms".into(),
            at_most: Some(5_000.0),
            at_least: None,
        }),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let (lost, won) = lock(&target.cluster)
        .actual_outage_times
        .expect("the leader was killed");
    let actual = millis(won - lost);
    let measured_ms = measured(&report, "leaderless_ms");
    // If this machine delays the test, the delay is included in the measurement.
    let allowed = 20.0 + lateness.worst();
    assert!(
        (measured_ms - actual).abs() <= allowed,
        "measured {measured_ms} ms, the truth is {actual} ms, allowed are {allowed} ms"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_elects_no_leader_fails() {
    let defects = Defects {
        no_election: true,
        ..Defects::default()
    };
    let target = fake(defects).await;
    let steps = vec![
        start(Workload::LeaderWatch),
        hold(100),
        inject(Fault::Kill, 1),
        hold(300),
        Step::StopAll(StopAll),
    ];
    // The health check at the end needs a leader. Without one, it would wait for a whole minute.
    let cluster = target.cluster.clone();
    let request = on_event(TimelineEventKind::StepFailed, move || {
        lock(&cluster).leader = Some(AgentName::new(Role::Server, 2));
    });
    let report = run(&scenario(steps), &target, request).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(reason(&report).contains("no server became leader after `server-1`"));
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_failure_faults_are_healed_before_workloads_read_back() {
    let defects = Defects {
        no_election: true,
        ..Defects::default()
    };
    let target = fake(defects).await;
    let steps = vec![
        start(Workload::Writer { rate: 60 }),
        more("writes", 10),
        inject(Fault::Kill, 1),
        expect(Condition::Leader, 300),
        Step::StopAll(StopAll),
    ];
    let cluster = target.cluster.clone();
    let request = on_event(TimelineEventKind::Healed, move || {
        lock(&cluster).leader = Some(AgentName::new(Role::Server, 2));
    });
    let report = run(&scenario(steps), &target, request).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    // Without a leader, each attempt to read the data back would take 15 s and fail.
    let unread = |note: &String| note.contains("reading back");
    assert!(!report.notes().iter().any(unread), "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn acknowledged_writes_that_survive_a_failover_pass() {
    let target = fake(Defects::default()).await;
    let report = run_on(&target, writes_over_a_failover()).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert!(measured(&report, "writes_acknowledged") > 10.0);
    let gap = measured(&report, "write_gap_ms");
    assert!(gap >= millis(OUTAGE) - 60.0, "the gap is the outage: {gap}");
    assert!(
        lock(&target.cluster).jobs.is_empty(),
        "the writer tidies up"
    );
}

/// Writes while `server-2` refuses the token, until the event `accepts_at`.
async fn write_with_a_refused_token(accepts_at: TimelineEventKind) -> Report {
    let target = fake(Defects::default()).await;
    let cluster = target.cluster.clone();
    lock(&cluster).just_started = Some((AgentName::new(Role::Server, 2), "jobs"));
    let request = on_event(accepts_at, move || lock(&cluster).just_started = None);
    let writer = Workload::Writer { rate: 50 };
    let steps = vec![start(writer), more("writes", 40), Step::StopAll(StopAll)];
    run(&scenario(steps), &target, request).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_goes_to_another_server_while_one_does_not_know_the_token_yet() {
    let report = write_with_a_refused_token(TimelineEventKind::Reachability).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert!(measured(&report, "writes_failed") >= 1.0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_keeps_refusing_the_token_is_not_hidden_by_the_others() {
    let report = write_with_a_refused_token(TimelineEventKind::Measured).await;
    assert_ne!(report.verdict, Verdict::Passed, "{report:?}");
    let expected = "`server-2` keeps rejecting the token";
    assert!(reason(&report).contains(expected), "{report:?}");
}

/// Returns a cluster that acknowledges a write but does not store it.
async fn cluster_that_loses_a_write() -> FakeTarget {
    fake(Defects {
        lose_write: Some(17),
        ..Defects::default()
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_acknowledged_write_fails_the_run() {
    let target = cluster_that_loses_a_write().await;
    // A busy machine would excuse anything that is only late.
    let script = scenario(writes_over_a_failover());
    let report = run_under(
        HostProblems::busy(),
        &script,
        &target,
        RunRequest::with_seed(1),
    )
    .await;
    let failed = report.steps.last().expect("it has run");
    assert_eq!(
        failed.step,
        Step::StopAll(StopAll).to_string(),
        "{report:?}"
    );
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_write_is_reported_before_a_timeout() {
    let target = cluster_that_loses_a_write().await;
    let steps = vec![
        start(Workload::Writer { rate: 60 }),
        more("writes", 30),
        impossible(),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(!reason(&report).contains("not within"), "{report:?}");
    let late = report
        .notes()
        .iter()
        .any(|note| note.contains("not within"));
    assert!(late, "{report:?}");
}

fn writes_over_a_failover() -> Vec<Step> {
    vec![
        start(Workload::Writer { rate: 60 }),
        more("writes", 30),
        inject(Fault::Kill, 1),
        expect(Condition::Leader, PATIENCE),
        more("writes", 30),
        Step::Heal(Heal {
            fault: Fault::Kill,
            of: None,
        }),
        Step::StopAll(StopAll),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_that_answers_throughout_passes() {
    let target = fake(Defects::default()).await;
    let steps = vec![
        submit(),
        start(load()),
        more("requests", 30),
        Step::StopAll(StopAll),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    assert!(measured(&report, "requests_answered") > 10.0, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_lost_at_a_running_instance_fails() {
    let defects = Defects {
        service_fails_after: Some(10),
        ..Defects::default()
    };
    let target = fake(defects).await;
    let steps = vec![
        submit(),
        start(load()),
        more("requests", 30),
        Step::StopAll(StopAll),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Failed, "{report:?}");
    assert!(
        reason(&report).contains("of the requests to `whoami` failed; the first"),
        "{report:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_finds_its_instances_although_a_server_is_behind() {
    let defects = Defects {
        first_server_is_behind: true,
        ..Defects::default()
    };
    let target = fake(defects).await;
    let steps = vec![
        submit(),
        start(load()),
        more("requests", 10),
        Step::StopAll(StopAll),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_lost_at_a_stopping_instance_is_lost_until_that_is_accepted() {
    let entry = rehearse_nomad::accept::ConcernKind::LostRequests.of("whoami");
    for (accepted, verdict) in [(vec![], Verdict::Failed), (vec![entry], Verdict::Passed)] {
        let defects = Defects {
            service_fails_after: Some(10),
            failing_instances_are_stopping: true,
            ..Defects::default()
        };
        let target = fake(defects).await;
        let none_lost = Step::Measure(Measure {
            name: "requests_lost".to_owned(),
            at_most: Some(0.0),
            at_least: None,
        });
        let mut scenario = Scenario::new("test", "");
        scenario.steps = vec![
            submit(),
            start(load()),
            hold(UNTIL_ANSWERED),
            Step::StopAll(StopAll),
            none_lost,
        ];
        let mut request = RunRequest::default();
        request.test.load = Some(HostProblems::default());
        request.criteria.accepted = accepted;

        let report = run_plain(&scenario, &target, request).await;
        assert_eq!(report.verdict, verdict, "{report:?}");
        assert!(measured(&report, "requests_lost") >= 1.0, "{report:?}");
        let notes = report.notes().concat();
        assert!(notes.contains("whoami:lost-requests`"), "{notes}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_run_folder_contains_the_results_but_no_token() {
    let target = fake(Defects::default()).await;
    let (_parent, folder) = own_folder();
    let path = folder.path().to_owned();
    let request = RunRequest {
        folder: Some(folder),
        ..RunRequest::with_seed(7)
    };
    let report = run(&scenario(vec![impossible()]), &target, request).await;
    let read = |name: &str| std::fs::read_to_string(path.join(name)).expect("it was written");
    let back: Report = serde_json::from_str(&read("result.json")).expect("our own words");
    assert_eq!(back, report);
    assert!(read("timeline.json").contains("step-failed"));
    assert!(read("report.html").contains("<h2>Timeline</h2>"));
    for (file, of) in [("result.json", "result"), ("timeline.json", "timeline")] {
        assert_eq!(
            crate::report::schema::schema_errors(&read(file), of),
            Vec::<String>::new()
        );
    }
    assert_eq!(read("server-1.log"), "the log of server-1\n");
    for entry in std::fs::read_dir(&path).expect("it is there") {
        let text = std::fs::read_to_string(entry.expect("an entry").path()).expect("text");
        assert!(!text.contains("secret"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gap_in_writing_is_measured_within_20_ms() {
    let target = fake(Defects::default()).await;
    let lateness = Lateness::start();
    let steps = vec![
        // There is a write every 5 ms, so the last one may be up to 5 ms before the outage.
        start(Workload::Writer { rate: 200 }),
        more("writes", 30),
        inject(Fault::Kill, 1),
        expect(Condition::Leader, PATIENCE),
        more("writes", 30),
        Step::Heal(Heal {
            fault: Fault::Kill,
            of: None,
        }),
        Step::StopAll(StopAll),
    ];
    let report = run_on(&target, steps).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    let (lost, won) = lock(&target.cluster)
        .actual_outage_times
        .expect("the leader was killed");
    let actual = millis(won - lost);
    let measured_ms = measured(&report, "write_gap_ms");
    // If this machine delays the test, the delay is included in the measurement, at its start and at its end.
    let allowed = 20.0 + 5.0 + 2.0 * lateness.worst();
    assert!(
        (measured_ms - actual).abs() <= allowed,
        "measured {measured_ms} ms, the truth is {actual} ms, allowed are {allowed} ms"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_timeline_contains_leaders_and_workload_results() {
    let target = fake(Defects::default()).await;
    let (_parent, folder) = own_folder();
    let path = folder.path().join("timeline.json");
    let request = RunRequest {
        folder: Some(folder),
        ..RunRequest::with_seed(1)
    };
    let _report = run(&scenario(writes_over_a_failover()), &target, request).await;
    let text = std::fs::read_to_string(path).expect("it was written");
    let timeline: rehearse_nomad::timeline::Timeline =
        serde_json::from_str(&text).expect("our own words");
    let lost = crate::report::windows::leaderless(&timeline);
    assert_eq!(lost.len(), 1, "{:?}", timeline.stretches);
    assert_eq!(lost[0].old, AgentName::new(Role::Server, 1));
    assert!(lost[0].end.is_some());
    let [writes] = timeline.series.as_slice() else {
        panic!("one workload: {:?}", timeline.series);
    };
    assert!(
        writes.slices.iter().any(|slice| slice.failed > 0),
        "the outage is seen"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_report_is_written_elsewhere_if_its_folder_fails() {
    let target = fake(Defects::default()).await;
    let (_parent, folder) = own_folder();
    let path = folder.path().to_owned();
    // Simulates a full disk: nothing can be written to the folder.
    let gone = path.clone();
    let block = move || {
        std::fs::remove_dir_all(&gone).expect("it is there");
        std::fs::write(&gone, "").expect("the place is free");
    };
    let request = RunRequest {
        folder: Some(folder),
        ..on_event(TimelineEventKind::StepPassed, block)
    };
    let report = run(&scenario(vec![hold(10)]), &target, request).await;
    let place = report.evidence.clone().expect("another place took it");
    assert!(!place.starts_with(&path.display().to_string()), "{place}");
    assert!(
        report
            .notes()
            .iter()
            .any(|note| note.contains("cannot write")),
        "{report:?}"
    );
    let kept = std::path::Path::new(&place);
    let text = std::fs::read_to_string(kept.join("result.json")).expect("it was written");
    let back: Report = serde_json::from_str(&text).expect("our own words");
    assert_eq!(back, report);
    std::fs::remove_dir_all(kept).expect("it is there");
}

#[tokio::test(flavor = "multi_thread")]
async fn after_the_time_limit_steps_up_to_the_last_stop_are_skipped() {
    let target = fake(Defects::default()).await;
    let steps = vec![
        inject(Fault::Pause, 2),
        hold(10),
        Step::Heal(Heal {
            fault: Fault::Pause,
            of: None,
        }),
        // Steps after the healing that wait for the cluster are not part of the fault.
        hold(1),
        inject(Fault::Pause, 3),
        hold(60_000),
        Step::StopAll(StopAll),
        hold(1),
    ];
    let request = RunRequest {
        until: Some(Duration::from_millis(1)),
        ..RunRequest::with_seed(1)
    };
    let report = run(&scenario(steps), &target, request).await;
    assert_eq!(report.verdict, Verdict::Passed, "{report:?}");
    // The fault is healed according to the schedule. Only then the time limit is applied.
    let ran: Vec<_> = report.steps.iter().map(|step| step.number).collect();
    assert_eq!((ran, report.steps_left_out), (vec![1, 2, 3, 4, 7, 8], 2));
}

/// The longest time by which a timer was late on this machine.
struct Lateness(
    tokio::task::JoinHandle<()>,
    std::sync::Arc<std::sync::Mutex<Duration>>,
);

impl Lateness {
    fn start() -> Self {
        let worst = std::sync::Arc::new(std::sync::Mutex::new(Duration::ZERO));
        let seen = worst.clone();
        let task = tokio::spawn(async move {
            loop {
                let start = Instant::now();
                rehearse_nomad::poll::rest(Duration::from_millis(5)).await;
                let late = start.elapsed().saturating_sub(Duration::from_millis(5));
                let mut worst = seen.lock().unwrap();
                *worst = (*worst).max(late);
            }
        });
        Self(task, worst)
    }

    fn worst(&self) -> f64 {
        self.0.abort();
        millis(*self.1.lock().unwrap())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_server_is_asked_only_once_by_all_directories_of_a_cluster() {
    use rehearse_nomad::directory::{AgentDirectory, MaybeStale};
    let target = fake(Defects::default()).await;
    let asked = &std::sync::Mutex::new(Vec::new());
    let nodes = |api: rehearse_nomad::client::Api| async move {
        rehearse_nomad::mutex::lock(asked).push(api.addr().to_owned());
        api.timeout(Duration::from_secs(1)).nodes().await
    };
    let first = AgentDirectory::of(&target).all()[0].clone();
    AgentDirectory::of(&target).ask(nodes).await.unwrap();
    lock(&target.cluster).hanging = Some(first.info.name);
    for _ in 0..3 {
        let read = AgentDirectory::of(&target)
            .read_or_stale(Duration::from_secs(1), nodes)
            .await;
        assert!(matches!(read, Ok(MaybeStale::Consistent(_))), "{read:?}");
        AgentDirectory::of(&target).ask(nodes).await.unwrap();
    }
    let times = rehearse_nomad::mutex::lock(asked)
        .iter()
        .filter(|addr| *addr == first.api.addr())
        .count();
    assert_eq!(times, 2);

    lock(&target.cluster).leader = None;
    let read = AgentDirectory::of(&target)
        .read_or_stale(Duration::from_secs(1), nodes)
        .await;
    assert!(matches!(read, Ok(MaybeStale::Stale(_))), "{read:?}");
    AgentDirectory::of(&target).ask(nodes).await.unwrap_err();
}
