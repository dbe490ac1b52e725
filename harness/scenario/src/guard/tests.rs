//! Tests of the guard on a fake cluster.

use futures::future::join_all;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rehearse_job::JobName;
use rehearse_nomad::client::Api;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::{AgentState, Target as _};
use rehearse_nomad::timeline::TimelineRecorder;

use super::*;
use crate::fake::{self, Defects, FakeTarget, Live};
use crate::fault::Fault;
use crate::pick::AgentSelector;
use crate::probe::{Condition, DrainedProbe};
use crate::step::inputs::StepInputs;
use crate::step::{ActiveFaults, Expect, Inject, StepPosition, When, heal_all};

struct Cluster {
    target: FakeTarget,
    api: Api,
    folder: tempfile::TempDir,
}

impl Cluster {
    async fn start() -> Self {
        let target = FakeTarget::start(Duration::ZERO, Defects::default()).await;
        fake::lock(&target.cluster).live = Some(Live::default());
        Self {
            api: target.api(&AgentName::new(Role::Server, 1)),
            target,
            folder: tempfile::tempdir().unwrap(),
        }
    }

    fn with<T>(&self, edit: impl FnOnce(&mut Live) -> T) -> T {
        edit(fake::lock(&self.target.cluster).live.as_mut().unwrap())
    }

    async fn lease(&self, who: &str, purpose: LeasePurpose) -> Result<Arc<Lease>, LeaseError> {
        Lease::take(&self.api, &AgentDirectory::of(&self.target), who, purpose).await
    }

    async fn begin_run(&self, limits: DryRunLimits, seed: u64) -> StepContext<'_> {
        let lease = self.lease("a run", LeasePurpose::Run).await.unwrap();
        let file = self.folder.path().join("changes.json");
        lease.continue_with(ChangesToUndo::new("abc", "default"), file);
        let before = ExistingJobs::take(&self.api).await.unwrap();
        let mut context = StepContext::new(
            &self.target,
            TimelineRecorder::new(None),
            ActiveFaults::default(),
            seed,
        );
        context.inputs = Arc::new(StepInputs {
            guard: Some(LiveRunGuard::new(lease, before, limits)),
            ..StepInputs::default()
        });
        context
    }

    /// Returns what a plan allows: for a named scenario all jobs that are there, and otherwise only free nodes.
    fn plan(&self, is_named: bool) -> DryRunLimits {
        let mut limits = DryRunLimits {
            region: "global".to_owned(),
            ..DryRunLimits::default()
        };
        for (id, node) in self.with(|live| live.team.clone()) {
            if is_named {
                let namespace = "team".to_owned();
                limits.announced.insert(JobName { namespace, id });
            } else {
                limits.spared.insert(node);
            }
        }
        limits
    }

    /// Tries to kill a client, and returns the one that was hit. It does not wait until the guard gives up on an
    /// unhealthy cluster, but only until that has looked again and again.
    async fn kill_any_client(&self, context: &StepContext<'_>) -> Option<AgentName> {
        let (calls, enough) = (
            self.target.calls().len(),
            self.with(|live| live.node_lists) + 5,
        );
        let keeps_looking = async {
            while self.with(|live| live.node_lists) < enough {
                poll::rest(Duration::from_millis(10)).await;
            }
        };
        tokio::select! {
            _ = inject(context, Fault::Kill, AgentSelector::Any(Role::Client)) => {}
            () = keeps_looking => {}
        }
        let call = self.target.calls().get(calls)?.clone();
        Some(AgentName(call.strip_prefix("kill ").unwrap().to_owned()))
    }

    /// Returns a run that has drained `client-1`, and whose lease a colleague has removed since.
    async fn stopped_run(&self) -> StepContext<'_> {
        let context = self.begin_run(self.plan(true), 1).await;
        inject(
            &context,
            Fault::Drain,
            AgentSelector::Named(vec![client(1)]),
        )
        .await
        .unwrap();
        self.with(|live| live.variables.remove(LEASE)).unwrap();
        context
    }
}

fn client(number: u16) -> AgentName {
    AgentName::new(Role::Client, number)
}

async fn inject(
    context: &StepContext<'_>,
    fault: Fault,
    on: AgentSelector,
) -> Result<String, StepError> {
    let step = Step::Inject(Inject::new(fault, on));
    step.play(context, StepPosition::new(1, 1)).await
}

/// Undoes what is left in the lease, and gives it back.
async fn end(guard: &LiveRunGuard, agents: &AgentDirectory) {
    guard.reopen_nodes(agents, &BTreeSet::new()).await.unwrap();
    guard.lease.release().await.unwrap();
}

#[tokio::test]
async fn a_run_that_is_stopped_undoes_its_own_drain_and_leaves_no_variable() {
    let cluster = Cluster::start().await;
    let context = cluster.stopped_run().await;
    assert_eq!(heal_all(&context).await, [""; 0]);
    end(context.guard().unwrap(), &context.agents).await;
    cluster.with(|live| assert_eq!((live.ineligible.len(), live.variables.len()), (0, 0)));
}

#[tokio::test]
async fn heal_finds_a_drain_without_the_lease_and_the_run_does_not_undo_it_again() {
    let cluster = Cluster::start().await;
    let asleep = cluster.stopped_run().await;
    let next = cluster.lease("the next run", LeasePurpose::Run).await;
    assert!(matches!(next, Err(LeaseError::Leftovers(_))));
    let copy = ChangesToUndo::read(&cluster.folder.path().join("changes.json"));
    assert!(copy.unwrap().unwrap().is_in_nomad);

    let lease = cluster.lease("heal", LeasePurpose::Heal).await.unwrap();
    end(
        &LiveRunGuard::new(lease, ExistingJobs::default(), DryRunLimits::default()),
        &asleep.agents,
    )
    .await;
    cluster.with(|live| assert_eq!((live.ineligible.len(), live.variables.len()), (0, 0)));

    cluster.with(|live| live.ineligible.insert(client(1)));
    assert_eq!(heal_all(&asleep).await, [""; 0]);
    end(asleep.guard().unwrap(), &asleep.agents).await;
    cluster.with(|live| assert_eq!((live.ineligible.len(), live.variables.len()), (1, 0)));
}

/// Returns how many of three faults were injected.
async fn faults_while_the_cluster_changes(seed: u64) -> usize {
    let (cluster, mut rng) = (Cluster::start().await, StdRng::seed_from_u64(seed));
    for number in 0..rng.random_range(0..3) {
        let node = client(rng.random_range(1..=3));
        cluster.with(|live| live.team.insert(format!("old-{number}"), node));
    }
    let (is_named, was_skipped) = (rng.random(), rng.random_ratio(1, 8));
    let shown = DryRunPlan::new(&cluster.plan(is_named), was_skipped);
    let (mut late, mut is_healthy) = (BTreeSet::new(), true);
    // Between the dry run and `--yes`, a job may end, and another one may start.
    if rng.random() {
        cluster.with(|live| live.team.remove("old-0"));
    }
    if rng.random_ratio(1, 3) {
        let node = client(rng.random_range(1..=3));
        cluster.with(|live| live.team.insert("database".to_owned(), node.clone()));
        late.insert(node);
    }
    let mut limits = cluster.plan(is_named);
    limits.spared.extend(shown.spared.clone());
    if shown.exceeded_by(&limits).is_some() {
        assert!(
            was_skipped || !late.is_empty(),
            "seed {seed}: nothing was new"
        );
        return 0;
    }
    assert!(!was_skipped, "seed {seed}: the dry run had skipped it");
    let context = cluster.begin_run(limits.clone(), seed).await;
    for turn in 0..3 {
        let node = client(rng.random_range(1..=3));
        match rng.random_range(0..6) {
            0..3 => {
                cluster.with(|live| live.team.insert(format!("late-{turn}"), node.clone()));
                late.insert(node);
            }
            3 => {
                cluster.with(|live| live.ineligible.insert(node));
                is_healthy = false;
            }
            4 if !context.ledger.ever_touched().contains(&node) => {
                fake::lock(&cluster.target.cluster)
                    .states
                    .insert(node, AgentState::Gone);
                is_healthy = false;
            }
            _ => {}
        }
        let Some(hit) = cluster.kill_any_client(&context).await else {
            assert!(
                !is_healthy || !late.is_empty(),
                "seed {seed}: nothing spoke against the fault"
            );
            return turn;
        };
        assert!(is_healthy, "seed {seed}: a node was out of use");
        assert!(!late.contains(&hit), "seed {seed}: {hit} ran a new job");
        assert!(
            !limits.spared.contains(&hit),
            "seed {seed}: {hit} was spared"
        );
        assert_eq!(heal_all(&context).await, [""; 0]);
    }
    3
}

#[tokio::test]
async fn nothing_outside_the_plan_is_hit_however_the_cluster_changes() {
    let faults = join_all((0..60).map(faults_while_the_cluster_changes)).await;
    assert_eq!(BTreeSet::from_iter(faults), [0, 1, 2, 3].into());
}

#[tokio::test]
async fn a_job_that_started_after_the_plan_is_named_and_followed() {
    let cluster = Cluster::start().await;
    let context = cluster.begin_run(cluster.plan(true), 1).await;
    cluster.with(|live| live.team.insert("db".to_owned(), client(1)));
    let refused = inject(
        &context,
        Fault::Drain,
        AgentSelector::Named(vec![client(1)]),
    )
    .await;
    let why = refused.unwrap_err().to_string();
    assert!(
        why.ends_with("on client-1: `db` (namespace `team`)"),
        "{why}"
    );
    let findings = context.guard().unwrap().state().others.findings();
    assert_eq!(findings[0].text, "0 of 1 lost an allocation");
}

#[tokio::test]
async fn no_fault_begins_after_the_mark_was_removed() {
    let cluster = Cluster::start().await;
    let context = cluster.begin_run(cluster.plan(true), 1).await;
    cluster.with(|live| live.is_unmarked = true);

    let refused = inject(&context, Fault::Kill, AgentSelector::Leader).await;
    let why = refused.unwrap_err().to_string();
    assert!(why.contains("the cluster's mark was not found"), "{why}");
    assert_eq!(cluster.target.calls(), [""; 0]);
}

#[tokio::test]
async fn before_the_quorum_is_risked_each_server_must_name_the_leader_itself() {
    let cluster = Cluster::start().await;
    let context = cluster.begin_run(cluster.plan(true), 1).await;
    let guard = context.guard().unwrap();
    let Ok(shared) = context
        .agents
        .with_clients(|api| Ok::<_, std::convert::Infallible>(api.shared()));
    assert!(ServerProof::Response.ask(&shared).await.is_ok());
    assert!(ServerProof::OwnResponse.ask(&shared).await.is_err());

    // Autopilot still calls this server healthy.
    fake::lock(&cluster.target.cluster).unaware = Some(AgentName::new(Role::Server, 3));
    let for_client = guard.look_at_health(&context, false).await;
    assert!(matches!(for_client, PollOutcome::Done(())));
    let for_server = guard.look_at_health(&context, true).await;
    assert!(
        matches!(for_server, PollOutcome::NotYet(seen) if seen == "`server-3` knows no leader")
    );
}

#[tokio::test]
async fn a_node_that_is_not_as_before_is_a_difference_at_the_end() {
    let cluster = Cluster::start().await;
    let context = cluster.begin_run(cluster.plan(true), 1).await;
    let guard = context.guard().unwrap();
    assert_eq!(guard.wait_until_restored(&context).await, None);
    cluster.with(|live| live.ineligible.insert(client(2)));
    let difference = guard.wait_until_restored(&context).await.unwrap();
    assert_eq!(difference, "the node of `client-2` is ready and ineligible");
}

#[tokio::test]
async fn a_drain_that_waits_for_another_job_is_inconclusive() {
    for (node, is_excused) in [(1, true), (2, false)] {
        let cluster = Cluster::start().await;
        cluster.with(|live| live.team.insert("db".to_owned(), client(node)));
        let context = cluster.begin_run(cluster.plan(true), 1).await;
        inject(
            &context,
            Fault::Drain,
            AgentSelector::Named(vec![client(1)]),
        )
        .await
        .unwrap();
        let never = Step::Expect(Expect::new(
            Condition::Drained(DrainedProbe { nodes: 3.into() }),
            When::Within,
            Duration::from_secs(3),
        ));
        let error = never
            .play(&context, StepPosition::new(1, 1))
            .await
            .unwrap_err();
        let names_job = matches!(&error, StepError::Inconclusive { why } if why.contains("`db`"));
        assert_eq!(names_job, is_excused, "{error}");
    }
}

#[tokio::test]
async fn a_lease_that_looks_expired_is_not_taken_while_it_is_renewed() {
    // By the clock of the fake cluster, each variable was written in 1970.
    let cluster = Cluster::start().await;
    let first = cluster.lease("a run", LeasePurpose::Run).await.unwrap();
    let second = cluster.lease("another run", LeasePurpose::Run).await;
    assert!(matches!(second, Err(LeaseError::Held(_))));
    first.release().await.unwrap();
}
