//! Runs the cases on a cluster: first those that can run at the same time, then the others one by one. Cases that only
//! wait run beside all of them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::stream::{self, Stream, StreamExt as _};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::interrupt::Interrupt;
use rehearse_nomad::poll::rest;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentState, Capability, Target};
use rehearse_nomad::time_scale::TimeScale;
use semver::Version;

use super::case::{ConformanceCase, ConformanceFailure};
use super::fixture::Fixture;
use super::score::{CaseOutcome, CaseVerdict, ConformanceScore};
use super::watch::Watch;

/// Time limit for one case.
const CASE_MAX: Duration = Duration::from_secs(90);
/// Time limit for cleaning up after an agent has ended. Without a leader, each request takes 5 s.
const LAST_CLEAN_UP_MAX: Duration = Duration::from_secs(10);

/// How to run the conformance suite.
#[derive(Clone, Debug)]
pub struct ConformanceOptions {
    /// Only run cases whose name or section contains one of these texts. Empty for all cases.
    pub filter: Vec<String>,
    /// How many cases to run at the same time, at least 1.
    pub parallel: usize,
    /// The certificate of the cluster's authority, as PEM. The cases about TLS fail without it.
    pub authority: String,
    /// The clients' datacenter.
    pub datacenter: String,
    pub region: String,
    /// Factor for all time limits, at least 1. For slow machines and emulated agents.
    pub patience: u32,
    /// When it is raised, running cases clean up, and no further case starts.
    pub interrupt: Interrupt,
}

impl Default for ConformanceOptions {
    fn default() -> Self {
        Self {
            filter: Vec::new(),
            parallel: 6,
            authority: String::new(),
            datacenter: "dc1".to_owned(),
            region: "global".to_owned(),
            patience: 1,
            interrupt: Interrupt::never(),
        }
    }
}

/// A run of the conformance suite that ended early, and so says nothing about the cluster as a whole.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ConformanceAborted {
    /// The agent that no longer runs, and its state; `None` after an interrupt.
    pub agent: Option<(AgentName, AgentState)>,
    /// The laws that were checked before.
    pub checked: ConformanceScore,
    /// The other laws. They are neither kept nor broken, and what their cases created may be left.
    pub unchecked: Vec<ConformanceCase>,
}

/// Runs the cases on a cluster, and calls `report` with each outcome.
///
/// `version` is the version of Nomad that the cluster runs or simulates. It decides which laws apply.
///
/// Fails with [`ConformanceAborted`] after an interrupt, and as soon as an agent does not run.
pub async fn check(
    target: &dyn Target,
    cases: &[ConformanceCase],
    version: &Version,
    options: &ConformanceOptions,
    report: impl Fn(&CaseOutcome),
) -> Result<ConformanceScore, Box<ConformanceAborted>> {
    let is_selected = |case: &&ConformanceCase| {
        options.filter.is_empty() || options.filter.iter().any(|text| case.is_named(text))
    };
    let selected: Vec<&ConformanceCase> = cases.iter().filter(is_selected).collect();
    let checker = Checker::new(target, version, options).await;
    let mut outcomes = BTreeMap::new();
    let checking = async {
        let mut ended = std::pin::pin!(checker.check_in_order(&selected));
        while let Some((number, outcome)) = ended.next().await {
            outcomes.extend(outcome.inspect(&report).map(|outcome| (number, outcome)));
        }
    };
    checker.watch.during(checking).await;
    let unchecked = selected.iter().enumerate();
    let unchecked = unchecked.filter(|(number, _)| !outcomes.contains_key(number));
    let unchecked: Vec<ConformanceCase> = unchecked.map(|(_, case)| **case).collect();
    let checked = ConformanceScore {
        engine: target.engine().clone(),
        version: version.to_string(),
        outcomes: outcomes.into_values().collect(),
    };
    match checker.watch.lost() {
        None if unchecked.is_empty() => Ok(checked),
        agent => Err(Box::new(ConformanceAborted {
            agent,
            checked,
            unchecked,
        })),
    }
}

fn outcome(case: &ConformanceCase, kept: CaseVerdict) -> CaseOutcome {
    CaseOutcome {
        name: case.name,
        section: case.section,
        kept,
        took_ms: 0,
        left: Vec::new(),
    }
}

/// Data that all cases of a run share.
struct Checker<'s> {
    directory: AgentDirectory,
    watch: Watch<'s>,
    version: &'s Version,
    options: &'s ConformanceOptions,
    /// Whether all clients have the address 127.0.0.1, which real Nomad finds if it runs as a process.
    share_an_address: bool,
    /// How much faster than normal the cluster's timers run.
    time_scale: TimeScale,
    run: String,
}

impl<'s> Checker<'s> {
    async fn new(
        target: &'s dyn Target,
        version: &'s Version,
        options: &'s ConformanceOptions,
    ) -> Self {
        Self {
            time_scale: target.engine().time_scale,
            directory: AgentDirectory::of(target),
            watch: Watch::new(target),
            version,
            options,
            share_an_address: !target.engine().simulated
                && target.lacks(Capability::Isolate).await.is_some(),
            run: uuid::Uuid::new_v4().simple().to_string()[..6].to_owned(),
        }
    }

    /// Checks the cases. Returns the position of each with its outcome, which is `None` if it was not checked.
    fn check_in_order<'c>(
        &'c self,
        cases: &[&'c ConformanceCase],
    ) -> impl Stream<Item = (usize, Option<CaseOutcome>)> + 'c {
        let cases = cases.iter().copied().enumerate();
        let (background, others): (Vec<_>, Vec<_>) =
            cases.partition(|(_, case)| case.in_background);
        let (alone, together) = others.into_iter().partition(|(_, case)| case.alone);
        let together = self.check_all(together, self.options.parallel.max(1));
        let others = together.chain(self.check_all(alone, 1));
        stream::select(self.check_all(background, usize::MAX), others)
    }

    /// Checks these cases, this many at the same time.
    fn check_all<'c>(
        &'c self,
        cases: Vec<(usize, &'c ConformanceCase)>,
        parallel: usize,
    ) -> impl Stream<Item = (usize, Option<CaseOutcome>)> + 'c {
        let check = move |(number, case)| async move { (number, self.check(number, case).await) };
        stream::iter(cases.into_iter().map(check)).buffer_unordered(parallel)
    }

    /// Returns the reason if a law does not apply to this cluster.
    fn exempt(&self, case: &ConformanceCase) -> Option<String> {
        let address = (case.needs_own_addresses && self.share_an_address)
            .then(|| "only if each client has its own address, as in containers".to_owned());
        let is_single = |role: &Role| self.directory.of_role(*role).count() == 1;
        let single = case.needs_several.filter(is_single);
        let single = single.map(|role| format!("only with more than one {role}"));
        case.exempt(self.version).or(address).or(single)
    }

    async fn check(&self, number: usize, case: &ConformanceCase) -> Option<CaseOutcome> {
        if let Some(why) = self.exempt(case) {
            return Some(outcome(case, CaseVerdict::Exempt { why }));
        }
        let start = Instant::now();
        let fixture = Fixture::new(
            self.directory.clone(),
            self.version.clone(),
            self.options,
            self.time_scale,
            format!("conformance-{}-{number}", self.run),
        );
        let limit = CASE_MAX * self.options.patience;
        let checked = tokio::select! {
            biased;
            () = self.options.interrupt.raised() => None,
            () = self.watch.loses_one() => None,
            checked = tokio::time::timeout(limit, (case.check)(&fixture)) => Some(
                checked.unwrap_or_else(|_| Err(ConformanceFailure::new(format!("no result within {limit:?}")))),
            ),
        };
        let took_ms = start.elapsed().as_millis();
        let left = self.clean_up(&fixture).await?;
        let checked = checked?;
        // A failure says nothing about the law if an agent has ended.
        if (checked.is_err() || !left.is_empty()) && !self.watch.all_run().await {
            return None;
        }
        let kept = match checked {
            Ok(()) => CaseVerdict::Yes,
            Err(ConformanceFailure {
                seen,
                not_simulated: true,
            }) => CaseVerdict::NotSimulated { seen },
            Err(ConformanceFailure { seen, .. }) => CaseVerdict::No { seen },
        };
        Some(CaseOutcome {
            took_ms,
            left,
            ..outcome(case, kept)
        })
    }

    /// Cleans up after a case, and returns what is left. `None` if that takes too long after an agent has ended.
    async fn clean_up(&self, fixture: &Fixture) -> Option<Vec<String>> {
        let given_up = async {
            self.watch.loses_one().await;
            rest(LAST_CLEAN_UP_MAX).await;
        };
        tokio::select! {
            left = fixture.clean_up() => Some(left),
            () = given_up => None,
        }
    }
}
