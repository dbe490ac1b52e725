//! A job that was fitted to a cluster, and what must be said about its changes.

use std::time::Duration;

use rehearse_diagnosis::{Explanation, JobsOutsideRun, WatchedJobs};
use rehearse_job::adapt::{self, Assumption, ChangeKind, ClusterFeatures, FittedJob, JobChange};
use rehearse_job::{JobSettingLocations, ScenarioJob};
use rehearse_nomad::companion::Product;
use rehearse_nomad::escape;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::secrets::RunSecrets;

use super::UserJob;
use super::launch::{JobCluster, JobInputs};
use crate::failure::Failure;

/// One of the user's jobs after it was fitted to a cluster, with the warnings about it.
#[derive(Clone)]
pub struct FittedUserJob {
    pub fitted: FittedJob,
    pub(crate) lines: JobSettingLocations,
    /// The warnings of `job check`, and those about the change of `--since`.
    pub(crate) remarks: Vec<RunFinding>,
    /// What the user has chosen to mock on its cluster.
    pub(crate) chosen_mocks: Vec<Product>,
    /// Whether a test has put its own programs into it.
    pub(crate) has_programs_of_test: bool,
}

/// Returns for each job what a run would find wrong before it starts, as far as that needs no cluster. A mistake is a
/// problem only if no other job could make up for it.
pub fn flaws(jobs: &[UserJob]) -> Vec<Vec<RunFinding>> {
    let features = ClusterFeatures::default();
    let lines = Vec::from_iter(jobs.iter().map(UserJob::lines));
    let mut fitted = Vec::new();
    for UserJob { file, .. } in jobs {
        let parsed = file.parsed();
        fitted.push(parsed.map(|job| job.fitted(&features)).unwrap_or_default());
    }
    adapt::check_services(
        &mut Vec::from_iter(&mut fitted),
        &features,
        &|index, setting_path| lines[index].outline.place(setting_path).to_owned(),
    );
    let mut flaws = Vec::new();
    for (fitted, lines) in fitted.into_iter().zip(lines) {
        let job = FittedUserJob {
            fitted,
            lines,
            remarks: Vec::new(),
            chosen_mocks: Vec::new(),
            has_programs_of_test: false,
        };
        let mistakes = job.changes(ChangeKind::Mistake);
        let changes = mistakes.chain(job.changes(ChangeKind::Warning));
        // `job check` has its own finding for a driver, because it may be told the plugins of the clients.
        let changes = changes.filter(|change| change.spot.path() != "driver");
        flaws.push(Vec::from_iter(changes.map(|change| {
            let is_certain = change.other_place.as_ref().is_none_or(String::is_empty);
            let kind = if change.kind == ChangeKind::Mistake && is_certain {
                RunFindingKind::Problem
            } else {
                RunFindingKind::Warning
            };
            kind.with(&change.what).at(job.place(change))
        })));
    }
    flaws
}

impl FittedUserJob {
    pub(crate) fn has_containers(&self) -> bool {
        adapt::has_containers(&self.fitted.written)
    }

    fn place(&self, change: &JobChange) -> &str {
        self.lines.outline.place(&change.spot)
    }

    fn facts(&self) -> impl Iterator<Item = (&JobChange, &Assumption)> {
        self.fitted
            .changes
            .all()
            .iter()
            .filter_map(|change| match &change.kind {
                ChangeKind::Assumption(fact) => Some((change, fact)),
                _ => None,
            })
    }

    /// Returns what ran as a stand-in, and the assumptions that the user has not confirmed, each at its first place.
    fn doubts(&self, given: &JobInputs) -> Vec<RunFinding> {
        let (mut named, mut findings) = (Vec::new(), Vec::new());
        for (change, fact) in self.facts() {
            if !fact.is_confirmed_by(&given.production.facts) && !named.contains(&fact) {
                named.push(fact);
                let place = self.place(change);
                let stand_in = fact.stand_in(self.fitted.id(), place, &self.chosen_mocks);
                findings.push(stand_in.unwrap_or_else(|| fact.finding(place)));
            }
        }
        findings
    }

    /// Returns its doubts as the user's criteria judge them, for a job that starts outside of a scenario.
    pub fn judged_doubts(&self, given: &JobInputs) -> Vec<RunFinding> {
        let mut findings = self.doubts(given);
        given.criteria.apply(&mut findings);
        findings
    }

    /// Adds a warning for each assumption that its old version did not need. That one shows what production has.
    pub(crate) fn warn_of_new_assumptions(&mut self, old: Option<&Self>, given: &JobInputs) {
        let old = old.map(|old| &old.fitted);
        for (setting_path, fact) in self.fitted.new_assumptions(old) {
            if !fact.is_confirmed_by(&given.production.facts) {
                let mut warning = fact.finding(self.lines.outline.place(&setting_path));
                warning.kind = RunFindingKind::Warning;
                self.remarks.push(warning.after("the change assumes that "));
            }
        }
    }

    /// A value that was made up for a variable is not the user's mistake.
    fn is_about_made_up_value(&self, mistake: &JobChange) -> bool {
        self.facts().any(|(_, fact)| match fact {
            Assumption::JobVariable(name, value) => {
                mistake.quotes(value) && self.lines.outline.uses_variable(&mistake.spot, name)
            }
            _ => false,
        })
    }

    fn changes(&self, kind: ChangeKind) -> impl Iterator<Item = &JobChange> {
        let all = self.fitted.changes.all().iter();
        all.filter(move |change| change.kind == kind && !self.is_about_made_up_value(change))
    }

    fn finding(&self, kind: RunFindingKind, change: &JobChange) -> RunFinding {
        kind.with(&change.what)
            .naming(self.place(change))
            .at_all(&change.other_place)
    }

    pub fn mistakes(&self) -> Vec<RunFinding> {
        self.changes(ChangeKind::Mistake)
            .map(|change| {
                self.finding(RunFindingKind::Problem, change)
                    .of_job(self.fitted.id())
            })
            .collect()
    }

    /// Puts what was replaced beside the job's lines, where a diagnosis finds it.
    pub(crate) fn collect_substitutes(&mut self) {
        self.lines.substitutes = self.fitted.substitutes(&self.lines.outline);
    }

    pub fn warnings(&self) -> Vec<RunFinding> {
        let own = self
            .changes(ChangeKind::Warning)
            .map(|change| self.finding(RunFindingKind::Warning, change));
        own.chain(self.remarks.iter().cloned()).collect()
    }

    /// Returns all that a report must say about the job, except for its mistakes.
    pub(crate) fn findings(&self, given: &JobInputs) -> impl Iterator<Item = RunFinding> {
        let mut findings = self.warnings();
        findings.extend(self.doubts(given));
        for difference in self.fitted.changes.differences() {
            findings.push(RunFindingKind::Changed.with(difference.to_string()));
        }
        findings
            .into_iter()
            .map(|finding| finding.of_job(self.fitted.id()))
    }

    /// With `--pull never`, the images of this machine are all that exist. So if a task has its image, the next
    /// version's must be here, too.
    pub(crate) fn check_image_after(&mut self, first: &FittedJob) {
        let replaced: Vec<_> = self
            .facts()
            .filter_map(|(change, fact)| match fact {
                Assumption::Program(why)
                    if !first
                        .stand_ins
                        .iter()
                        .any(|task| task == change.spot.owner())
                        && first.has_task(change.spot.owner()) =>
                {
                    Some((change.spot.clone(), why.clone()))
                }
                _ => None,
            })
            .collect();
        for (setting_path, why) in replaced {
            self.fitted.changes.mistake(
                setting_path,
                format!("the old version runs, but the new one lacks {why}"),
            );
        }
    }

    /// Refuses stand-ins, if the job must not have any.
    pub(crate) fn check(&self, given: &JobInputs) -> Result<(), Failure> {
        let mut problems = Vec::new();
        for (change, fact) in self.facts() {
            if let (Assumption::Program(why), Some(rule)) = (fact, given.no_stand_ins) {
                problems.push(format!(
                    "{}: task `{}` cannot run its own program here, and {rule}: {why}",
                    self.place(change),
                    change.spot.owner()
                ));
            }
        }
        if problems.is_empty() || !self.mistakes().is_empty() {
            return Ok(());
        }
        Err(Failure::in_files(
            problems.iter().map(|problem| (escape::line(problem), None)),
        ))
    }

    /// Returns why the job has failed. It was registered `since` ago, unless it has a mistake.
    pub async fn explain(
        &self,
        site: &JobCluster<'_>,
        secrets: &RunSecrets,
        since: Duration,
    ) -> Option<Explanation> {
        let mut secrets = secrets.clone();
        crate::secrets::add_names(&mut secrets, &self.fitted.job);
        Box::pin(self.on(site, &secrets).explain_start(since)).await
    }

    /// Describes it for a watcher or a diagnosis.
    pub(super) fn on<'a>(
        &'a self,
        site: &JobCluster<'a>,
        secrets: &'a RunSecrets,
    ) -> JobsOutsideRun<'a> {
        let job = ScenarioJob::new(self.fitted.job.clone(), None, &[], 1)
            .with_lines(self.lines.clone(), JobSettingLocations::default());
        JobsOutsideRun {
            target: site.target,
            namespace: self.fitted.namespace(),
            watched: WatchedJobs {
                mistakes: self.mistakes(),
                ends_at_panic: self.has_programs_of_test,
                ..WatchedJobs::one(job)
            },
            secrets,
        }
    }
}
