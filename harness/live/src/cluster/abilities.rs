//! Finds out which faults work on a cluster's machines, without changing them.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;

use super::{Discovery, Machines, NEED_SSM, capabilities, scripts};
use crate::aws::GROUP_TAG;
use crate::spec::AgentName;
use crate::target::Capability;

/// What can be done to the machines.
#[derive(Default)]
pub(super) struct Abilities {
    pub(super) capabilities: BTreeSet<Capability>,
    /// The capabilities that other live clusters have, and why this one does not.
    pub(super) lacking: BTreeMap<Capability, String>,
    /// Why EC2 must not stop the machines.
    pub(super) why_machines_stay_on: Option<String>,
    /// The agents whose machines have no Python; `None` if that is not known.
    pub(super) without_python: Option<Vec<AgentName>>,
}

/// What [`scripts::INSPECT`] printed on each machine.
struct Inspection(Vec<(AgentName, String)>);

impl Inspection {
    async fn of(machines: &Machines) -> Result<Self, String> {
        machines.shell().way()?;
        let agents = machines.attachment().agents.iter();
        let runs =
            agents.map(
                async |agent| match machines.run(&agent.name, scripts::INSPECT).await {
                    Ok(ran) => Ok((agent.name.clone(), ran.output)),
                    Err(error) => Err(format!(
                        "no script runs as root on `{}`: {error}",
                        agent.name
                    )),
                },
            );
        let outputs: Result<_, _> = join_all(runs).await.into_iter().collect();
        outputs.map(Self)
    }

    /// Returns the agents whose machines did not print this word.
    fn without(&self, word: &str) -> Vec<AgentName> {
        let lacking = self
            .0
            .iter()
            .filter(|(_, output)| !output.lines().any(|line| line == word));
        lacking.map(|(agent, _)| agent.clone()).collect()
    }
}

impl Abilities {
    /// Returns what works if the machines are like those of `terraform/`.
    pub(super) fn assumed(without_scripts: Option<String>) -> Self {
        let mut abilities = Self {
            capabilities: capabilities(true),
            ..Self::default()
        };
        if let Some(why) = without_scripts {
            abilities.remove(&NEED_SSM, &why);
        }
        abilities
    }

    pub(super) async fn inspect(machines: &Machines, discovery: &Discovery) -> Self {
        let mut abilities = Self::assumed(None);
        abilities.capabilities.insert(Capability::KeepTasks);
        abilities.why_machines_stay_on = why_ec2_must_not_stop(machines, discovery).await;
        match Inspection::of(machines).await {
            Ok(inspection) => abilities.take_in(&inspection),
            Err(why) => {
                abilities.remove(&NEED_SSM, &why);
                abilities.remove(&[Capability::KeepTasks], &why);
            }
        }
        if let Some(agent) = &machines.shell().jump_host {
            let why = format!("`ssh` reaches the other machines through `{agent}`");
            abilities.remove(&[Capability::Isolate], &why);
            abilities.why_machines_stay_on = Some(why);
        }
        if let Some(why) = abilities.why_machines_stay_on.clone()
            && !abilities.capabilities.contains(&Capability::KeepTasks)
        {
            abilities.remove(&[Capability::StopStart], &why);
        }
        abilities
    }

    fn take_in(&mut self, inspection: &Inspection) {
        self.without_python = Some(inspection.without("python"));
        if let Some(agent) = inspection.without("active").first() {
            let why = format!("on `{agent}`, Nomad does not run as the systemd service `nomad`");
            self.remove(
                &[Capability::Kill, Capability::Pause, Capability::KeepTasks],
                &why,
            );
        }
        if let Some(agent) = inspection.without("enabled").first() {
            let why = format!(
                "the service `nomad` is not enabled on `{agent}`, so it would not start after a boot"
            );
            self.why_machines_stay_on = Some(why);
        }
    }

    fn remove(&mut self, capabilities: &[Capability], why: &str) {
        for capability in capabilities {
            self.capabilities.remove(capability);
            self.lacking.insert(*capability, why.to_owned());
        }
    }
}

async fn why_ec2_must_not_stop(machines: &Machines, discovery: &Discovery) -> Option<String> {
    for machine in discovery
        .seen
        .iter()
        .filter_map(|seen| seen.instance.as_ref())
    {
        if let Some(group) = machine.tags.get(GROUP_TAG) {
            return Some(format!(
                "the autoscaling group `{group}` would terminate a stopped machine"
            ));
        }
    }
    let (aws, ids) = (machines.aws(), machines.attachment().instance_ids());
    if aws.has_spot_instance(&ids).await.unwrap_or(false) {
        return Some("a spot instance may not start again".to_owned());
    }
    let error = aws.may_stop_and_start(&ids).await.err()?;
    Some(error.to_string())
}
