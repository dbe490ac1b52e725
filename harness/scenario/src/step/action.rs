//! What each kind of step implements, and how a [`Step`] passes questions on to it.

use std::fmt;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rehearse_nomad::target::Capability;

use super::time_scale::RunTimes;
use super::{Step, StepContext, StepError, with_action};
use crate::fault::Fault;
use crate::pick::AgentSelector;

/// A kind of step. `Display` is its description in logs and reports.
pub(super) trait Action: Clone + fmt::Display {
    /// Whether it disturbs the cluster, so that it can be the reason why a scenario fails. `soak --shrink` tries to leave
    /// out such steps.
    const DISTURBS: bool = false;
    /// A fault that was injected half-way could not be healed, and steps that contain others stop by themselves.
    const CAN_BE_INTERRUPTED: bool = true;
    /// Whether it changes its [`jobs`](Self::jobs), so that later probes need newer evidence about them.
    const CHANGES_JOBS: bool = false;

    /// Runs it. Returns what was observed at the end.
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError>;

    /// Returns what the cluster must have. On any other, the scenario is skipped.
    fn needs(&self) -> Vec<Capability> {
        Vec::new()
    }

    /// Returns the IDs of all jobs that it refers to. A scenario ignores the user's jobs if one of its steps still
    /// refers to the sample job after they have replaced it.
    fn jobs(&self) -> Vec<String> {
        Vec::from_iter(self.clone().job_mut().cloned())
    }

    /// Returns the job that a script names. The step runs in that job's namespace, with the bare ID.
    fn job_mut(&mut self) -> Option<&mut String> {
        None
    }

    /// Returns its choice of agents. It is adapted if the scenario runs with the user's jobs.
    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        None
    }

    /// Converts the times of its script to those of a run.
    fn adapt_times(&mut self, _times: RunTimes) {}

    /// Returns whether it has a time limit that load does not stretch.
    fn states_limit(&self) -> bool {
        false
    }

    /// Returns whether the run continues if it fails.
    fn is_optional(&self) -> bool {
        false
    }

    /// Returns whether it leaves the cluster with other settings or servers.
    fn reconfigures(&self) -> bool {
        false
    }

    /// Returns the steps inside.
    fn inner(&self) -> &[Step] {
        &[]
    }

    fn inner_mut(&mut self) -> &mut [Step] {
        &mut []
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        with_action!(self, action => write!(f, "{action}"))?;
        if self.is_optional() {
            f.write_str(", if possible")?;
        }
        Ok(())
    }
}

impl Step {
    pub(super) fn run<'a>(
        &'a self,
        context: &'a StepContext<'_>,
    ) -> BoxFuture<'a, Result<String, StepError>> {
        with_action!(self, action => action.run(context).boxed())
    }

    /// Returns the capabilities that the step and those inside it need.
    pub(crate) fn needs(&self) -> Vec<Capability> {
        let mut needs = with_action!(self, action => action.needs());
        needs.extend(self.inner().iter().flat_map(Self::needs));
        needs
    }

    /// Returns the IDs of the jobs that the step itself refers to, also by its choice of agents.
    pub fn jobs(&self) -> Vec<String> {
        let mut jobs = Vec::new();
        if let Some(agents) = self.agents() {
            jobs.extend(agents.job().map(str::to_owned));
        }
        jobs.extend(with_action!(self, action => action.jobs()));
        jobs
    }

    /// Returns the job that the step names.
    pub fn job_mut(&mut self) -> Option<&mut String> {
        with_action!(self, action => action.job_mut())
    }

    /// Returns the step's choice of agents, if it has one.
    pub fn agents(&self) -> Option<AgentSelector> {
        self.clone().agents_mut().cloned()
    }

    pub fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        with_action!(self, action => action.agents_mut())
    }

    pub(super) fn adapt_times(&mut self, times: RunTimes) {
        with_action!(self, action => action.adapt_times(times));
        for step in self.inner_mut() {
            step.adapt_times(times);
        }
    }

    pub(super) fn states_limit(&self) -> bool {
        with_action!(self, action => action.states_limit())
    }

    pub(super) fn is_optional(&self) -> bool {
        with_action!(self, action => action.is_optional())
    }

    /// Returns whether it or a step inside leaves the cluster with other settings or servers.
    pub fn configures(&self) -> bool {
        with_action!(self, action => action.reconfigures())
            || self.inner().iter().any(Self::configures)
    }

    /// Returns the steps inside.
    pub fn inner(&self) -> &[Self] {
        with_action!(self, action => action.inner())
    }

    pub fn inner_mut(&mut self) -> &mut [Self] {
        with_action!(self, action => action.inner_mut())
    }

    /// Returns the fault of a step `inject`.
    pub fn injected(&self) -> Option<Fault> {
        match self {
            Self::Inject(inject) => Some(inject.fault),
            _ => None,
        }
    }
}
