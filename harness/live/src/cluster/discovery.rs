//! Finds out which account is used, which machines of the outputs exist, whether they may be changed,
//! and which of them Systems Manager can reach. It changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::escape;
use rehearse_nomad::spec::AgentName;
use serde::Serialize;

use super::attachment::{AttachedAgent, AwsClusterDescription};
use crate::aws::{AwsClient, AwsError, Ec2Instance};

/// An agent and its machine.
#[derive(Clone, Debug)]
pub struct AgentMachine {
    /// The agent in the outputs.
    pub agent: AttachedAgent,
    /// The machine; `None` if AWS has none with this ID.
    pub instance: Option<Ec2Instance>,
    /// Why the machine must not be changed; `None` if it may be.
    pub refusal: Option<String>,
}

/// What AWS reports about a cluster's machines: the account in use, which machines exist, and which of them Systems
/// Manager can reach.
#[derive(Clone, Debug)]
pub struct MachineDiscovery {
    /// The account ID.
    pub account: String,
    /// The identity that is used.
    pub caller: String,
    /// All agents.
    pub machines: Vec<AgentMachine>,
    /// The machines that Systems Manager can reach, or why this is unknown.
    pub reached: Result<BTreeSet<String>, String>,
}

/// Some machines must not be changed.
#[derive(Debug, thiserror::Error)]
#[error("refusing to change cluster `{name}`: {}", .reasons.join("; "))]
pub struct Refused {
    pub name: String,
    /// The reason for each agent.
    pub reasons: Vec<String>,
}

impl Refused {
    /// Returns a hint for the user.
    pub(crate) fn hint(&self) -> String {
        "terraform plan    # shows whether the outputs are up to date; only machines of the state, with \
            the cluster's tag, are ever changed"
            .to_owned()
    }
}

/// Collects the information.
pub(crate) async fn discover(
    attachment: &AwsClusterDescription,
    aws: &AwsClient,
) -> Result<MachineDiscovery, AwsError> {
    let caller = aws.caller().await?;
    let mut found = instances(attachment, aws).await?;
    for agent in &attachment.agents {
        if found.contains_key(&agent.instance_id) {
            continue;
        }
        // The machine does not have the tag, or does not exist.
        match aws
            .instances(std::slice::from_ref(&agent.instance_id))
            .await
        {
            Ok(instances) => found.extend(by_id(instances)),
            Err(error) if error.is_no_such_instance() => {}
            Err(error) => return Err(error),
        }
    }
    let (mut machines, mut ids) = (Vec::new(), Vec::new());
    for agent in &attachment.agents {
        let instance = found.remove(&agent.instance_id);
        let refusal = match &instance {
            None => Some(format!("AWS has no `{}`", agent.instance_id)),
            Some(instance) => mismatch(instance, attachment),
        };
        machines.push(AgentMachine {
            agent: agent.clone(),
            instance,
            refusal,
        });
        ids.push(agent.instance_id.clone());
    }
    let reached = aws
        .reached_by_ssm(&ids)
        .await
        .map_err(|error| error.to_string());
    Ok(MachineDiscovery {
        account: caller.account,
        caller: caller.arn,
        machines,
        reached,
    })
}

/// Returns the machines with the cluster's tag by their IDs, or those of its agents if it has no tag.
pub(crate) async fn instances(
    attachment: &AwsClusterDescription,
    aws: &AwsClient,
) -> Result<BTreeMap<String, Ec2Instance>, AwsError> {
    let (key, value) = &attachment.tag;
    let found = if key.is_empty() {
        aws.existing_instances(&attachment.instance_ids()).await?
    } else {
        aws.instances_with_tag(key, value).await?
    };
    Ok(by_id(found).collect())
}

fn by_id(machines: Vec<Ec2Instance>) -> impl Iterator<Item = (String, Ec2Instance)> {
    let machines = machines.into_iter();
    machines.map(|machine| (machine.id.clone(), machine))
}

/// Returns why a machine is not one that the outputs describe; `None` if it is.
pub(crate) fn mismatch(
    instance: &Ec2Instance,
    attachment: &AwsClusterDescription,
) -> Option<String> {
    let (key, value) = &attachment.tag;
    let id = &instance.id;
    let Some(expected) = attachment
        .agents
        .iter()
        .find(|agent| agent.instance_id == *id)
    else {
        return Some(format!("`{id}` is not a machine in the Terraform outputs"));
    };
    if instance.state.is_gone() {
        return Some(format!("`{id}` is {}", instance.state));
    }
    match instance.tags.get(key) {
        _ if key.is_empty() => {}
        Some(is) if is == value => {}
        Some(is) => {
            return Some(format!(
                "`{id}` has the tag `{key}={is}`, expected `{value}`"
            ));
        }
        None => return Some(format!("`{id}` does not have the tag `{key}={value}`")),
    }
    match instance.private_ip {
        Some(is) if is != expected.private_ip => Some(format!(
            "`{id}` has the address {is}, expected {} (from the outputs)",
            expected.private_ip
        )),
        _ => None,
    }
}

impl MachineDiscovery {
    /// Returns the reasons why machines must not be changed.
    pub(crate) fn refusals(&self) -> Vec<String> {
        self.machines
            .iter()
            .filter_map(|machine| self.refusal(&machine.agent.name))
            .collect()
    }

    /// Returns why the machine of an agent must not be changed, if there is a reason.
    pub fn refusal(&self, agent: &AgentName) -> Option<String> {
        let machine = self
            .machines
            .iter()
            .find(|machine| machine.agent.name == *agent)?;
        Some(format!("`{agent}`: {}", machine.refusal.as_ref()?))
    }

    /// Returns the machine of an agent, if it may be changed.
    pub(crate) fn instance(&self, agent: &AgentName) -> Option<&Ec2Instance> {
        let machine = self
            .machines
            .iter()
            .find(|machine| machine.agent.name == *agent)?;
        machine
            .instance
            .as_ref()
            .filter(|_| machine.refusal.is_none())
    }

    /// Returns why Systems Manager cannot be used here; `None` if it can reach all machines.
    pub fn without_ssm(&self) -> Option<String> {
        match &self.reached {
            Err(why) => Some(format!(
                "cannot find out which machines Systems Manager can reach: {why}"
            )),
            Ok(reached) => {
                let missing = self
                    .machines
                    .iter()
                    .filter(|machine| !reached.contains(&machine.agent.instance_id))
                    .map(|machine| format!("`{}`", machine.agent.name));
                let missing: Vec<String> = missing.collect();
                let all = missing.join(", ");
                (!missing.is_empty()).then(|| format!("Systems Manager cannot reach {all}"))
            }
        }
    }

    /// `scripts` is what runs scripts on the machines, or why nothing can.
    pub(crate) fn text_with(
        &self,
        attachment: &AwsClusterDescription,
        scripts: Result<&str, String>,
    ) -> String {
        let (key, value) = &attachment.tag;
        let mut lines = vec![
            format!(
                "cluster  `{}`, Nomad {}, in {}",
                attachment.name, attachment.nomad_version, attachment.aws_region
            ),
            format!("account  {} ({})", self.account, self.caller),
        ];
        if !key.is_empty() {
            lines.push(format!("tag      {key}={value}"));
        }
        for row in self.rows() {
            let line = format!(
                "{:<10} {:<20} {:<13} {:<15} {:<15} {}",
                row.agent, row.instance_id, row.state, row.private_ip, row.public_ip, row.touch
            );
            lines.push(line.trim_end().to_owned());
        }
        let actions = "actions  stop, start, reboot, terminate (EC2)";
        match scripts {
            Ok(way) => lines.push(format!("{actions}; kill, pause, isolate ({way})")),
            Err(why) => {
                lines.push(actions.to_owned());
                lines.push(format!("absent   kill, pause, isolate: {why}"));
            }
        }
        escape::joined(&lines) + "\n"
    }

    /// Returns the rows of a table.
    pub fn rows(&self) -> Vec<Row> {
        self.machines.iter().map(row).collect()
    }
}

fn row(machine: &AgentMachine) -> Row {
    let instance = machine.instance.as_ref();
    let public_ip = instance.and_then(|instance| instance.public_ip);
    Row {
        agent: machine.agent.name.to_string(),
        instance_id: machine.agent.instance_id.clone(),
        state: instance.map_or("-".to_owned(), |instance| instance.state.to_string()),
        private_ip: machine.agent.private_ip.to_string(),
        public_ip: public_ip.map_or("-".to_owned(), |ip| ip.to_string()),
        touch: match &machine.refusal {
            None => "may be touched".to_owned(),
            Some(why) => format!("refused: {why}"),
        },
    }
}

/// A row of the table.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    pub agent: String,
    /// The machine.
    pub instance_id: String,
    pub state: String,
    /// Its private address.
    pub private_ip: String,
    /// Its public address.
    pub public_ip: String,
    /// Whether it may be changed.
    pub touch: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aws::InstanceState;

    #[test]
    fn only_machines_of_the_outputs_with_the_clusters_tag_may_be_changed() {
        let ids: Vec<String> = (1..=2).map(|number| format!("i-0{number}")).collect();
        let outputs = crate::cluster::attachment::tests::outputs(&ids).to_string();
        let attachment = AwsClusterDescription::read(&outputs, "cluster.json").unwrap();
        let machine = |id: &str, tags: &[(&str, &str)]| Ec2Instance {
            id: id.to_owned(),
            state: InstanceState::Running,
            private_ip: Some([10, 0, 1, 10].into()),
            public_ip: None,
            architecture: "x86_64".to_owned(),
            instance_type: "t3.small".to_owned(),
            zone: "us-east-2a".to_owned(),
            tags: tags
                .iter()
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
                .collect(),
        };
        let mine = ("rehearse-cluster", "demo");
        assert_eq!(mismatch(&machine("i-01", &[mine]), &attachment), None);
        for (machine, expected) in [
            (
                machine("i-0f", &[mine]),
                "is not a machine in the Terraform outputs",
            ),
            (machine("i-01", &[]), "does not have the tag"),
            (
                machine("i-01", &[("rehearse-cluster", "other")]),
                "expected `demo`",
            ),
            (machine("i-02", &[mine]), "from the outputs"),
        ] {
            let why = mismatch(&machine, &attachment).unwrap_or_default();
            assert!(why.contains(expected), "{why}");
        }
    }
}
