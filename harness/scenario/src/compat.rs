//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use crate::report::Verdict;
#[doc(hidden)]
pub use crate::{compare as parity, job::adapt, job::adapt as stand_in, job_test as own_job};

impl Verdict {
    /// The old name of [`Verdict::combine`].
    #[deprecated(note = "renamed to `combine`")]
    #[must_use]
    pub fn of_all(verdicts: impl IntoIterator<Item = Self>) -> Self {
        Self::combine(verdicts)
    }
}

pub(crate) mod in_compare {
    #[doc(hidden)]
    pub use crate::compare::ComparisonSide as Side;
}

pub(crate) mod in_compare_config {
    use crate::compare::config::SourcedValue;
    #[doc(hidden)]
    pub use crate::compare::config::{
        ComparedAgentConfig as Agent, ComparedSetting as Setting, ConfigDifference as Difference,
        ConfigFileComparison as Configurations,
    };

    /// The old name of [`SourcedValue`].
    #[deprecated(note = "use `SourcedValue`")]
    pub type Said = SourcedValue;
}

pub(crate) mod in_grammar {
    #[doc(hidden)]
    pub use crate::grammar::{
        ArgumentPresence as Need, ArgumentSyntax as Arg, ArgumentType as Type,
        ArgumentValue as Value, Keyword as Word, KeywordArguments as Args,
        MeasurementDefinition as Number, ScenarioJobText as JobText,
    };
    #[doc(hidden)]
    pub use rehearse_hcl::nearest;
    #[doc(hidden)]
    pub use rehearse_nomad::spelling::suggest;
}

pub(crate) mod in_job_adapt {
    use std::collections::BTreeSet;

    use rehearse_jobspec::jobspec::Values;
    use rehearse_nomad::client::{Api, ApiError};
    use serde_json::Value;

    use crate::job::adapt::provided::{self, read_variable, record_and_grant, write_variable};
    use crate::job::adapt::{
        ClusterFeatures, FittedJob, JobDifference, NomadVariables, ParsedJob,
        create_given_variables, fit_to_each_other, items,
    };
    #[doc(hidden)]
    pub use crate::job::adapt::{
        ClusterShape as Shape, JobDifference as Difference, NomadVariables as Variables,
        PreparedJobFile as Prepared, TaskImage as Image, TaskImageLogin as Login,
    };

    /// A job that the cluster can run.
    #[derive(Clone, Debug, PartialEq)]
    pub struct AdaptedJob {
        /// The job in the API's format.
        pub job: Value,
        /// The differences from its file.
        pub differences: Vec<JobDifference>,
        /// Tasks that are replaced by the built-in workload, e.g. `web.server`.
        pub stand_ins: Vec<String>,
        /// Nomad variables that its templates need, with values for those that do not exist.
        pub variables: NomadVariables,
    }

    impl ParsedJob {
        /// Has no effect: `JobSourceMap` has the lines of a file.
        #[must_use]
        pub fn of_file(self, _source: &str, _values: &Values) -> Self {
            self
        }

        /// Adapts it to a cluster.
        #[must_use]
        pub fn fit(self, features: &ClusterFeatures) -> AdaptedJob {
            let fitted = self.fitted(features);
            AdaptedJob {
                variables: provided::needed_variables(&fitted.job),
                differences: fitted.changes.differences(),
                job: fitted.job,
                stand_ins: fitted.stand_ins,
            }
        }
    }

    /// Like [`fit_to_each_other`], without the types of the changes.
    pub fn fit_together(jobs: &mut [(String, &mut AdaptedJob)], features: &ClusterFeatures) {
        let mut fitted: Vec<_> = jobs
            .iter()
            .map(|(_, adapted)| FittedJob {
                job: adapted.job.clone(),
                stand_ins: adapted.stand_ins.clone(),
                ..FittedJob::default()
            })
            .collect();
        fit_to_each_other(
            &mut Vec::from_iter(jobs.iter().map(|(file, _)| file.as_str()).zip(&mut fitted)),
            features,
        );
        for ((_, adapted), fitted) in jobs.iter_mut().zip(fitted) {
            adapted.job = fitted.job;
            adapted.differences.extend(fitted.changes.differences());
        }
    }

    /// Creates the variables that are missing, and lets the job read them. Values in `given` are always set. Unlike
    /// `provide_variables`, it does not say what it assumes.
    ///
    /// # Errors
    /// [`ApiError`].
    pub async fn create_variables(
        api: &Api,
        adapted: &mut AdaptedJob,
        given: &NomadVariables,
    ) -> Result<(), ApiError> {
        let mut created = BTreeSet::new();
        for (path, read) in &adapted.variables {
            let (before, read) = (read_variable(api, path).await?, items::of_texts(read));
            if items::is_made_up(&before, &read) {
                let mut items = before.clone();
                items::add_made_up(&mut items, read);
                if items != before {
                    write_variable(api, path, &items).await?;
                }
                created.insert(path.clone());
            }
        }
        let mut needed = given.clone();
        needed.retain(|path, _| adapted.variables.contains_key(path));
        create_given_variables(api, &needed).await?;
        record_and_grant(api, &mut adapted.job, created.clone(), &created).await
    }
}

pub(crate) mod in_job_test {
    #[doc(hidden)]
    pub use crate::job::OwnService;
    #[doc(hidden)]
    pub use crate::job::ScenarioJob as OwnJob;
}

pub(crate) mod in_pick {
    #[doc(hidden)]
    pub use crate::pick::AgentSelector as Pick;
}

pub(crate) mod in_probe {
    #[doc(hidden)]
    pub use crate::probe::HttpCheck as Request;
}

pub(crate) mod in_probe_service {
    #[doc(hidden)]
    pub use crate::probe::service::AllocAddress as Place;
}

pub(crate) mod in_report {
    //! The formats of reports that come without their findings.

    use rehearse_nomad::timeline::Timeline;

    use crate::job_test::report::{JobOutcomes, JobTestTable};
    use crate::report::{FullReport, Report, html, junit, markdown, text};

    fn full<'r>(reports: impl IntoIterator<Item = &'r Report>) -> Vec<FullReport> {
        reports.into_iter().cloned().map(Into::into).collect()
    }

    /// Returns a table of several runs, with details of those that did not pass.
    #[must_use]
    pub fn summary(reports: &[Report]) -> String {
        text::terminal_summary(&full(reports), false)
    }

    /// Returns a test suite with a test case for each report.
    #[must_use]
    pub fn to_junit(reports: &[Report]) -> String {
        junit::junit_suite(&full(reports))
    }

    /// Returns a table of the runs, and a table with the measurements of each.
    #[must_use]
    pub fn to_markdown(reports: &[Report]) -> String {
        let reports = full(reports);
        let outcomes = JobOutcomes::of(&reports);
        let job_table = JobTestTable::new(&outcomes, &reports).map(|table| table.markdown());
        markdown::markdown_summary(&reports, job_table.as_deref())
    }

    /// Returns the page of one run.
    #[must_use]
    pub fn to_html(report: &Report, timeline: &Timeline) -> String {
        html::run_page(&report.clone().into(), timeline)
    }

    /// Returns a page for several runs, each with the address of its own page if it has one.
    #[must_use]
    pub fn to_index(runs: &[(&Report, Option<String>)]) -> String {
        let (reports, addresses): (Vec<_>, Vec<_>) = runs.iter().cloned().unzip();
        let reports = full(reports);
        let runs = Vec::from_iter(reports.iter().zip(addresses));
        let outcomes = JobOutcomes::of(&reports);
        let job_table = JobTestTable::new(&outcomes, &reports).map(|table| table.render(&runs));
        html::index_page(&runs, job_table.as_ref())
    }
}

pub(crate) mod in_runner {
    use rehearse_nomad::journal::JournalError;
    use rehearse_nomad::target::Target;

    use super::in_step_journal::change;
    #[doc(hidden)]
    pub use crate::runner::{ReportFolder as Folder, ReportFolderError as FolderError};
    use crate::runner::{UndoScope, undo_leftovers};
    use crate::step::journal::JournalChange;
    #[doc(hidden)]
    pub use rehearse_nomad::interrupt::{Interrupt, Interrupter};

    /// The result.
    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    pub struct Undone {
        /// The changes that were undone.
        pub undone: Vec<JournalChange>,
        /// The changes that could not be undone.
        pub left: Vec<JournalChange>,
        /// The reasons.
        pub notes: Vec<String>,
    }

    /// Undoes the changes, the newest first. This can be repeated.
    ///
    /// # Errors
    /// [`JournalError`]; it is `Busy` while a run is in progress. Nothing is changed then.
    pub async fn undo_remaining_changes(
        target: &dyn Target,
        extent: UndoScope<'_>,
    ) -> Result<Undone, JournalError> {
        let outcome = undo_leftovers(target, extent).await?;
        Ok(Undone {
            undone: outcome.undone.into_iter().filter_map(change).collect(),
            left: outcome.left.into_iter().filter_map(change).collect(),
            notes: outcome.notes,
        })
    }
}

pub(crate) mod in_scenario {
    #[doc(hidden)]
    pub use crate::scenario::{
        RealIncident as Incident, ScenarioProblem as Problem, ScenarioSource as Script,
        ScenarioVariable as Variable,
    };
}

pub(crate) mod in_shrink {
    #[doc(hidden)]
    pub use crate::shrink::ShrinkableScript as Steps;
}

pub(crate) mod in_soak {
    #[doc(hidden)]
    pub use crate::soak::SoakPlan as Plan;
}

pub(crate) mod in_step {
    use rehearse_nomad::spec::AgentName;

    use crate::fault::Fault;
    #[doc(hidden)]
    pub use crate::step::StepPosition as Place;
    use crate::step::{ActiveFault, ActiveFaults};
    #[doc(hidden)]
    pub use crate::step::{
        ActiveFaults as Ledger, ApiCallStep as Call, ArgumentDependency as Choice,
        BlockLabel as Object, BlockLabelKind as Label, CheckPhase as Phase,
        ClientCertificateChoice as Certificate, JobToRemove as Left, ParsedStepBlock as Statement,
        StepContext as Scene, StepSyntax as Form,
    };

    /// A fault on an agent.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Injection {
        /// The fault.
        pub fault: Fault,
        /// The agent.
        pub agent: AgentName,
    }

    impl ActiveFaults {
        /// Records a fault that is about to be injected.
        pub fn enter(&self, fault: Fault, agent: &AgentName) {
            self.add(fault.into(), agent);
        }

        /// Removes the newest entry of a fault that was healed.
        pub fn strike(&self, healed: &Injection) {
            let (fault, agent) = (healed.fault.into(), healed.agent.clone());
            self.remove(&ActiveFault { fault, agent });
        }

        /// Returns the active faults, the oldest first.
        #[must_use]
        pub fn entries(&self) -> Vec<Injection> {
            self.active().into_iter().filter_map(injection).collect()
        }
    }

    fn injection(ActiveFault { fault, agent }: ActiveFault) -> Option<Injection> {
        fault.released().map(|fault| Injection { fault, agent })
    }
}

pub(crate) mod in_step_journal {
    //! These types can hold only a released fault, so their functions leave the added faults out.

    use std::path::Path;

    use rehearse_nomad::journal::{JournalError, NumberedJournalEntry};
    use serde::{Deserialize, Serialize};

    use crate::step::journal::{JournalChange, RunChange, RunEntry, RunJournal, left_by_dead_runs};
    #[doc(hidden)]
    pub use crate::step::journal::{JournalChange as Change, RunJournal as Journal};

    pub(super) fn change(change: RunChange) -> Option<JournalChange> {
        match change {
            RunChange::Inject { fault, agent } => {
                let fault = fault.released()?;
                Some(JournalChange::Inject { fault, agent })
            }
            RunChange::SubmitTo {
                id, region, before, ..
            } => Some(JournalChange::Submit { id, region, before }),
            RunChange::Other(change) => Some(change),
        }
    }

    fn entry(entry: RunEntry) -> Option<Entry> {
        let RunEntry { number, at, .. } = entry;
        change(entry.change).map(|change| Entry { number, at, change })
    }

    /// A line of the journal.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub struct Entry {
        /// Its number, starting at 1.
        pub number: u64,
        /// When it was written, in UTC.
        pub at: String,
        /// The change.
        #[serde(flatten)]
        pub change: JournalChange,
    }

    impl NumberedJournalEntry for Entry {
        fn number(&self) -> u64 {
            self.number
        }
    }

    impl RunJournal {
        /// Returns the changes that are not undone yet, the newest first.
        #[must_use]
        pub fn not_undone(&self) -> Vec<Entry> {
            self.remaining().into_iter().filter_map(entry).collect()
        }
    }

    /// Returns the changes that were not undone by runs whose processes ended, the newest first.
    ///
    /// # Errors
    /// [`JournalError`].
    pub fn changes_of_dead_runs(path: &Path) -> Result<Vec<Entry>, JournalError> {
        let left = left_by_dead_runs(path)?;
        Ok(left.into_iter().filter_map(entry).collect())
    }
}

pub(crate) mod in_workload {
    #[doc(hidden)]
    pub use crate::workload::{
        HttpLoad as Load, RunningWorkload as Running, WorkloadOutcome as Outcome,
    };
}
