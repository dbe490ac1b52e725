//! A single fault of `lever`. It is planned, bound and guarded as a scenario with one step, but is not healed.

use std::time::Duration;

use rehearse_live::cluster::{LiveMachines, MachineError};
use rehearse_nomad::client::Api;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::guard::{Lease, LiveRunGuard};
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{Inject, Step};

use super::{LiveSession, PlannedRun};
use crate::failure::Failure;
use crate::runs::ScenarioRun;

/// The fault may have hit the leader, and the lease can be given back only to the next one.
const RELEASED_WITHIN: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(250);

/// What `lever` can do to a machine.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum LeverFault {
    Stop,
    Reboot,
    Terminate,
    Kill,
    Pause,
    Isolate,
}

impl LeverFault {
    /// Returns whether EC2 does it to the whole machine. That needs no script.
    pub(super) fn is_by_ec2(self) -> bool {
        matches!(self, Self::Stop | Self::Reboot | Self::Terminate)
    }

    /// Returns the fault of scenarios that does the same to Nomad.
    fn for_nomad(self) -> Fault {
        match self {
            Self::Stop | Self::Reboot | Self::Terminate => Fault::Stop,
            Self::Kill => Fault::Kill,
            Self::Pause => Fault::Pause,
            Self::Isolate => Fault::Isolate,
        }
    }

    async fn inject(self, machines: &LiveMachines, agent: &AgentName) -> Result<(), MachineError> {
        machines.keep_faults();
        match self {
            Self::Stop => machines.stop(agent).await,
            Self::Reboot => machines.reboot(agent).await,
            Self::Terminate => machines.terminate(agent).await,
            Self::Kill => machines.kill(agent).await,
            Self::Pause => machines.pause(agent).await,
            Self::Isolate => {
                let others = machines.attachment().agents.iter();
                let others = others.filter(|other| other.name != *agent);
                let peers = Vec::from_iter(others.map(|other| other.private_ip));
                machines.isolate(agent, &peers).await
            }
        }
    }
}

/// A fault of `lever` on one machine.
pub struct Lever {
    pub fault: LeverFault,
    pub agent: AgentName,
    /// Names the fault and the ID of the machine. Only a dry run with the same title binds it.
    pub title: String,
}

impl LiveSession<'_> {
    /// Plans the fault. This changes nothing in the cluster.
    pub async fn plan_lever(&mut self, lever: &Lever) -> Result<PlannedRun, Failure> {
        let mut scenario = Scenario::new(&lever.title, "").then(Step::Inject(Inject::new(
            lever.fault.for_nomad(),
            AgentSelector::Named(vec![lever.agent.clone()]),
        )));
        (scenario.servers, scenario.clients) = (1, 0);

        self.lever = Some(lever.fault);
        let run = ScenarioRun::alone(scenario, lever.title.clone(), 0);
        let plan = self.plan_all(&[run]).await?.remove(0);
        match plan.why_skipped() {
            Some(why) => Err(Failure::input_line(&format!(
                "cannot {}: {why}",
                lever.title
            ))),
            None => Ok(plan),
        }
    }

    /// Injects the fault if the guard allows it. Returns a warning if the lease could not be given back.
    pub async fn pull_lever(
        &self,
        lever: &Lever,
        plan: PlannedRun,
    ) -> Result<Option<String>, Failure> {
        let Some(machines) = self.cluster.machines() else {
            return Err(Failure::input("`lever` needs `--target aws`"));
        };

        let lease = self.take_lease("lever").await?;
        let guard = LiveRunGuard::new(lease.clone(), plan.others, plan.limits);
        let injected = self.inject_guarded(lever, &guard, machines).await;
        let warning = release(&lease).await;
        injected.map(|()| warning)
    }

    async fn inject_guarded(
        &self,
        lever: &Lever,
        guard: &LiveRunGuard,
        machines: &LiveMachines,
    ) -> Result<(), Failure> {
        let Lever { fault, agent, .. } = lever;
        guard
            .check_single_fault(self.target(), fault.for_nomad(), agent)
            .await
            .map_err(|refusal| Failure::input_line(&refusal.to_string()))?;
        fault.inject(machines, agent).await?;

        let api = self.target().api(agent);
        if matches!(fault, LeverFault::Reboot | LeverFault::Terminate) && !api.is_shared() {
            wait_for_end(&api, agent, machines.waits().agent).await?;
        }
        Ok(())
    }
}

/// EC2 reboots or terminates a machine some time after the request. Until then, the guard of the next fault would take
/// its agent for a healthy one.
async fn wait_for_end(api: &Api, agent: &AgentName, within: Duration) -> Result<(), Failure> {
    let what = format!("EC2 ends `{agent}`");
    let ended = poll::eventually(within, INTERVAL, &what, || async {
        match api.agent_self().await {
            Err(error) if error.status().is_none() => PollOutcome::Done(()),
            _ => PollOutcome::NotYet("it still responds".to_owned()),
        }
    });
    ended.await.map_err(Failure::environment)
}

async fn release(lease: &Lease) -> Option<String> {
    let released = poll::eventually(RELEASED_WITHIN, INTERVAL, "a leader", || async {
        match lease.release().await {
            Ok(()) => PollOutcome::Done(()),
            Err(error) => PollOutcome::NotYet(error.to_string()),
        }
    });
    let error = released.await.err()?;
    Some(super::lease_stays(error.last_seen()))
}
