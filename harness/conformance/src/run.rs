//! Runs the cases on a cluster: first those that can run at the same time, then the others one by one. Cases that only
//! wait run beside all of them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::stream::{self, Stream, StreamExt as _};
use semver::Version;

use super::case::{Broken, Case};
use super::fixture::Fixture;
use super::score::{Kept, Outcome, Score};
use crate::directory::Directory;
use crate::target::{Capability, Target};
use crate::time_scale::TimeScale;
use rehearse_nomad::interrupt::Interrupt;

/// Time limit for one case.
const CASE_MAX: Duration = Duration::from_secs(90);

/// How to run the suite.
#[derive(Clone, Debug)]
pub struct Options {
    /// Only run cases whose name or section contains one of these texts. Empty for all cases.
    pub filter: Vec<String>,
    /// How many cases to run at the same time, at least 1.
    pub parallel: usize,
    /// The certificate of the cluster's authority, as PEM. The cases about TLS fail without it.
    pub authority: String,
    /// The clients' datacenter.
    pub datacenter: String,
    /// The region.
    pub region: String,
    /// Factor for all time limits, at least 1. For slow machines and emulated agents.
    pub patience: u32,
    /// When it is raised, running cases clean up, and no further case starts.
    pub interrupt: Interrupt,
}

impl Default for Options {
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

/// Runs the cases on a cluster, and calls `report` with each outcome.
///
/// `version` is the version of Nomad that the cluster runs or simulates. It decides which laws apply.
pub async fn run(
    target: &dyn Target,
    cases: &[Case],
    version: &Version,
    options: &Options,
    report: impl Fn(&Outcome),
) -> Score {
    let is_selected = |case: &&Case| {
        options.filter.is_empty() || options.filter.iter().any(|text| case.is_named(text))
    };
    let selected: Vec<&Case> = cases.iter().filter(is_selected).collect();
    let checker = Checker {
        time_scale: target.engine().time_scale,
        directory: Directory::of(target),
        version,
        options,
        share_an_address: !target.engine().simulated
            && target.lacks(Capability::Isolate).await.is_some(),
        run: uuid::Uuid::new_v4().simple().to_string()[..6].to_owned(),
    };
    let selected = selected.into_iter().enumerate();
    let (background, others): (Vec<_>, Vec<_>) = selected.partition(|(_, case)| case.in_background);
    let (alone, together) = others.into_iter().partition(|(_, case)| case.alone);
    let background = checker.check_all(background, usize::MAX);
    let together = checker.check_all(together, options.parallel.max(1));
    let others = together.chain(checker.check_all(alone, 1));
    let mut ended = std::pin::pin!(stream::select(background, others));
    let mut outcomes: Vec<(usize, Outcome)> = Vec::new();
    while let Some((number, outcome)) = ended.next().await {
        report(&outcome);
        outcomes.push((number, outcome));
    }
    outcomes.sort_by_key(|(number, _)| *number);
    Score {
        engine: target.engine().clone(),
        version: version.to_string(),
        outcomes: outcomes.into_iter().map(|(_, outcome)| outcome).collect(),
    }
}

/// Data that all cases of a run share.
struct Checker<'s> {
    directory: Directory,
    version: &'s Version,
    options: &'s Options,
    /// Whether all clients have the address 127.0.0.1, which real Nomad finds if it runs as a process.
    share_an_address: bool,
    /// How much faster than normal the cluster's timers run.
    time_scale: TimeScale,
    run: String,
}

impl Checker<'_> {
    /// Checks these cases, this many at the same time.
    fn check_all<'c>(
        &'c self,
        cases: Vec<(usize, &'c Case)>,
        parallel: usize,
    ) -> impl Stream<Item = (usize, Outcome)> + 'c {
        let checks = cases.into_iter();
        stream::iter(checks.map(|(number, case)| self.check(number, case)))
            .buffer_unordered(parallel)
    }

    async fn check(&self, number: usize, case: &Case) -> (usize, Outcome) {
        let outcome = |kept, took: Duration, left| Outcome {
            name: case.name,
            section: case.section,
            kept,
            took_ms: took.as_millis(),
            left,
        };
        let address = (case.needs_own_addresses && self.share_an_address)
            .then(|| "only if each client has its own address, as in containers".to_owned());
        if let Some(why) = case.exempt(self.version).or(address) {
            return (
                number,
                outcome(Kept::Exempt { why }, Duration::ZERO, Vec::new()),
            );
        }
        if self.options.interrupt.is_raised() {
            let why = "interrupted".to_owned();
            return (
                number,
                outcome(Kept::No { seen: why }, Duration::ZERO, Vec::new()),
            );
        }
        let start = Instant::now();
        let fixture = Arc::new(Fixture::new(
            self.directory.clone(),
            self.version.clone(),
            self.options,
            self.time_scale,
            format!("conformance-{}-{number}", self.run),
        ));
        let limit = CASE_MAX * self.options.patience;
        let checked = tokio::select! {
            biased;
            () = self.options.interrupt.raised() => Err(Broken::new("interrupted")),
            checked = tokio::time::timeout(limit, (case.check)(&fixture)) => match checked {
                Ok(checked) => checked,
                Err(_) => Err(Broken::new(format!("no result within {limit:?}"))),
            },
        };
        let took = start.elapsed();
        let left = fixture.clean_up().await;
        let kept = match checked {
            Ok(()) => Kept::Yes,
            Err(Broken {
                seen,
                not_simulated: true,
            }) => Kept::NotSimulated { seen },
            Err(Broken { seen, .. }) => Kept::No { seen },
        };
        (number, outcome(kept, took, left))
    }
}
