//! What each run of a plan is for.

use rehearse_job::StoppedGroups;
use rehearse_scenario::scenario::{JOB_RESTART, JOB_START, JOB_STOP, JOB_TEMPLATE, Scenario};

/// What a run is for, and the jobs that it disturbs.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub enum RunPurpose {
    /// It is not one of `app`.
    #[default]
    Alone,
    Start,
    Rollout(Vec<String>),
    /// The stop of one allocation of the new version.
    Stop(StoppedGroups, Vec<String>),
    Restart(Vec<String>),
    Templates(Vec<String>),
    /// A fault on a node of these jobs.
    NodeFault(Vec<String>),
    Failover,
}

impl RunPurpose {
    /// Returns the purpose whose built-in scenario this is, if that has no steps of its own. It names no jobs.
    pub(crate) fn of_scenario(scenario: &Scenario) -> Option<Self> {
        let purpose = match scenario.name.as_str() {
            JOB_START => Self::Start,
            JOB_STOP => Self::Stop(StoppedGroups::All, Vec::new()),
            JOB_RESTART => Self::Restart(Vec::new()),
            JOB_TEMPLATE => Self::Templates(Vec::new()),
            _ => return None,
        };
        // A scenario of the user may have the same name.
        scenario.has_built_in_steps().then_some(purpose)
    }

    pub fn aims(&self) -> &[String] {
        match self {
            Self::Rollout(jobs)
            | Self::Stop(_, jobs)
            | Self::Restart(jobs)
            | Self::Templates(jobs)
            | Self::NodeFault(jobs) => jobs,
            Self::Alone | Self::Start | Self::Failover => &[],
        }
    }

    /// Keeps some of its jobs. Returns whether the run is still needed.
    pub fn retain(&mut self, keep: impl Fn(&String) -> bool) -> bool {
        match self {
            Self::Rollout(jobs)
            | Self::Stop(_, jobs)
            | Self::Restart(jobs)
            | Self::Templates(jobs)
            | Self::NodeFault(jobs) => {
                jobs.retain(keep);
                !jobs.is_empty()
            }
            Self::Alone | Self::Start | Self::Failover => true,
        }
    }
}
