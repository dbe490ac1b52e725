//! Finds the machines of a cluster on AWS: in the outputs of `terraform/`, in any state, or by a tag.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use rehearse_nomad::spec::{AgentName, Role};
use serde_json::Value;

use super::agents::LiveAgents;
use super::entrance::enter;
use super::nomad_cluster::running_machine;
use super::state::Managed;
use super::{
    ApiCredentials, AttachError, AttachedCluster, DiscoveredCluster, Intent, LiveClusterFolder,
    NomadCluster, OperatorAccess, Ssh, ask,
};
use crate::aws::{AwsClient, AwsError, Ec2Instance, GROUP_TAG};
use crate::cluster::attachment::{access, outputs_in, parse};
use crate::cluster::{
    AttachedAgent, AwsClusterDescription, AwsTimeouts, LiveCluster, LiveMachines, MachineDiscovery,
    MachineJournal, ScriptTransport, discover,
};

/// Where to find the machines. With both parts, a machine of the state must also have the tag.
pub struct MachineSearch {
    pub description: Option<TerraformDescription>,
    pub tag: Option<(String, String)>,
    /// Whether to keep the machines on which Nomad lists no agent, under their IDs. A fault may be the reason.
    pub is_for_healing: bool,
}

pub(super) enum Described {
    /// They name each agent and its machine, as those of `terraform/` do.
    Outputs(Box<AwsClusterDescription>),
    /// Null if there is only a tag.
    State(Value),
}

impl MachineSearch {
    pub(super) fn described(&self) -> Result<Described, AttachError> {
        let Some(TerraformDescription { text, file, .. }) = &self.description else {
            return Ok(Described::State(Value::Null));
        };
        let document = parse(text, file)?;
        if self.tag.is_none()
            && outputs_in(&document)["cluster"]["value"]["cluster_tag"].is_object()
        {
            return Ok(Described::Outputs(Box::new(AwsClusterDescription::read(
                text, file,
            )?)));
        }
        Ok(Described::State(document))
    }
}

/// A state or outputs of Terraform.
pub struct TerraformDescription {
    pub text: String,
    /// The file's name in messages.
    pub file: String,
    /// The cluster's name, unless the outputs have one.
    pub name: String,
}

/// The EC2 machines of a live cluster, and the means to reach them.
pub struct AttachedMachines {
    pub attachment: AwsClusterDescription,
    pub aws: Arc<AwsClient>,
    pub discovery: MachineDiscovery,
    pub folder: LiveClusterFolder,
    /// Whether the outputs name each agent and its machine, as those of `terraform/` do.
    pub is_declared: bool,
    /// The private addresses of all its machines, also of those that are left alone.
    pub addresses: BTreeSet<Ipv4Addr>,
    operator: OperatorAccess,
    ssh: Arc<Ssh>,
    shell: ScriptTransport,
    /// What Nomad said, if the agents could not be found without it.
    survey: Option<DiscoveredCluster>,
}

impl AttachedMachines {
    /// Finds the machines, and which of them may be changed.
    pub async fn find(
        source: &MachineSearch,
        operator: &OperatorAccess,
    ) -> Result<Self, AttachError> {
        match source.described()? {
            Described::Outputs(attachment) => Self::declared(*attachment, operator).await,
            Described::State(state) => Self::searched(source, &state, operator).await,
        }
    }

    async fn declared(
        attachment: AwsClusterDescription,
        operator: &OperatorAccess,
    ) -> Result<Self, AttachError> {
        let operator = operator.without_address();
        let aws = operator.aws(&attachment.aws_region)?;
        let discovery = discover(&attachment, &aws).await?;
        let own = folder_named(&attachment.name, &discovery.account, &aws, &operator);
        let ids = attachment
            .instance_ids()
            .into_iter()
            .map(str::to_owned)
            .collect();
        let known = LiveClusterFolder::of_machines(&ids, own.0.clone());
        let folder = if known.has_changes() && !own.has_changes() {
            known
        } else {
            own
        };
        let (ssh, agents) = (operator.ssh(&folder)?, attachment.agents.iter());
        Ok(Self {
            shell: ScriptTransport::find(&discovery, &ssh).await,
            addresses: agents.map(|agent| agent.private_ip).collect(),
            attachment,
            aws: Arc::new(aws),
            discovery,
            folder,
            is_declared: true,
            operator,
            ssh,
            survey: None,
        })
    }

    async fn searched(
        source: &MachineSearch,
        document: &Value,
        operator: &OperatorAccess,
    ) -> Result<Self, AttachError> {
        let Found {
            mut attachment,
            aws,
            account,
            machines,
        } = search(source, document, operator, Intent::Change).await?;
        let ids: BTreeSet<String> = machines.iter().map(|machine| machine.id.clone()).collect();
        let first = ids.first().map_or("", String::as_str);
        let folder =
            LiveClusterFolder::of_machines(&ids, folder_named(first, &account, &aws, operator).0);
        let ssh = operator.ssh(&folder)?;
        // Nomad may not answer until the changes are undone.
        let (live_agents, discovered) = match folder.record_of_changes()? {
            Some(record) => (record.roster, None),
            None => match survey(&attachment, &machines, &folder, &ssh, operator).await {
                Ok(mut discovered) => {
                    discovered.roster.number_agents(folder.names()?, &ids);
                    (discovered.roster.clone(), Some(discovered))
                }
                Err(AttachError::Environment { .. }) if source.is_for_healing => {
                    (LiveAgents::default(), None)
                }
                Err(error) => return Err(error),
            },
        };
        attachment.nomad_version = live_agents.version();
        attachment.agents = attached_agents(&live_agents, &machines);
        if source.is_for_healing {
            attachment.agents.extend(unlisted(&live_agents, &machines));
        }
        let discovery = discover(&attachment, &aws).await?;
        let addresses = machines.iter().filter_map(|machine| machine.private_ip);
        Ok(Self {
            shell: ScriptTransport::find(&discovery, &ssh).await,
            attachment,
            aws: Arc::new(aws),
            discovery,
            folder,
            is_declared: false,
            addresses: addresses.collect(),
            operator: operator.clone(),
            ssh,
            survey: discovered,
        })
    }

    /// Opens the heal journal, and returns the machines for changes.
    pub fn machines(&self) -> Result<LiveMachines, AttachError> {
        let journal = MachineJournal::open(&self.folder.machine_journal())?;
        let machines = LiveMachines::new(
            self.attachment.clone(),
            self.aws.clone(),
            AwsTimeouts::default(),
            journal,
        );
        Ok(machines.with_shell(self.shell.clone()))
    }

    /// Finds a machine by its agent's name or by its ID. One whose agent is down has the name that it last had.
    pub fn machine_called(&self, name: &AgentName) -> Result<Option<&AttachedAgent>, AttachError> {
        if let Some(agent) = self.attachment.agent(name) {
            return Ok(Some(agent));
        }

        let names = match &self.survey {
            Some(discovered) => discovered.roster.names(),
            None => self.folder.names()?,
        };
        Ok(self.attachment.agents.iter().find(|agent| {
            agent.instance_id == name.as_str() || names.get(&agent.instance_id) == Some(name)
        }))
    }

    /// Returns why no script can run on an agent's machine; `None` if one can.
    pub fn without_scripts(&self, agent: &AgentName) -> Option<String> {
        self.shell.unreached.get(agent).cloned()
    }

    /// Returns the list of machines, for users.
    pub fn text(&self) -> String {
        self.discovery.text_with(&self.attachment, self.shell.way())
    }

    /// Asks Nomad for the agents on the machines. All must run.
    pub async fn survey(&mut self) -> Result<DiscoveredCluster, AttachError> {
        if let Some(discovered) = self.survey.take() {
            return Ok(discovered);
        }
        let mut machines = Vec::new();
        for agent in &self.attachment.agents {
            machines.push(running_machine(&self.discovery, &agent.name)?.clone());
        }
        let mut discovered = survey(
            &self.attachment,
            &machines,
            &self.folder,
            &self.ssh,
            &self.operator,
        )
        .await?;
        discovered.roster.name_agents_as_in(&self.attachment)?;
        self.attachment.nomad_version = discovered.roster.version();
        Ok(discovered)
    }

    /// Like [`Self::survey`], after machines were healed. They may have new addresses, and only the `needed` agents
    /// must be there.
    pub async fn survey_again(
        &self,
        needed: &[AgentName],
    ) -> Result<DiscoveredCluster, AttachError> {
        let now = discover(&self.attachment, &self.aws).await?;
        let mut attachment = self.attachment.clone();
        let machines: Vec<_> = attachment
            .agents
            .iter()
            .filter_map(|agent| now.instance(&agent.name))
            .cloned()
            .collect();
        let mut operator = self.operator.clone();
        if let Some(address) = operator.variables.get("NOMAD_ADDR")
            && is_former_address(address, &machines, &self.folder)
        {
            operator.variables.remove("NOMAD_ADDR");
        }
        let mut discovered =
            survey(&attachment, &machines, &self.folder, &self.ssh, &operator).await?;
        let running = discovered.roster.machine_ids();
        attachment
            .agents
            .retain(|agent| running.contains(&agent.instance_id) || needed.contains(&agent.name));
        for agent in &mut attachment.agents {
            if discovered.server_on(&agent.instance_id).is_some() {
                agent.role = Role::Server;
            }
        }
        attachment.agents.sort_by_key(|agent| agent.role);
        discovered.roster.name_agents_as_in(&attachment)?;
        Ok(discovered)
    }

    /// Joins the machines and the agents, and finds out which faults work.
    pub async fn live(&self, machines: LiveMachines, nomad: NomadCluster) -> AttachedCluster {
        let mut cluster = LiveCluster::of(machines, &self.discovery, nomad);
        cluster.inspect(&self.discovery).await;
        AttachedCluster::Aws(Box::new(cluster))
    }
}

/// Returns whether a URL has the public address that a machine had before its stop. A stranger may have it now.
fn is_former_address(url: &str, machines: &[Ec2Instance], folder: &LiveClusterFolder) -> bool {
    let ip = reqwest::Url::parse(url)
        .ok()
        .and_then(|url| url.host_str()?.parse().ok());
    let (Some(ip), Ok(Some(record))) = (ip, folder.record()) else {
        return false;
    };
    record
        .roster
        .agents
        .iter()
        .any(|agent| agent.public_ip == Some(ip))
        && machines.iter().all(|machine| machine.public_ip != Some(ip))
}

fn folder_named(
    name: &str,
    account: &str,
    aws: &AwsClient,
    operator: &OperatorAccess,
) -> LiveClusterFolder {
    let mut path = MachineJournal::place(
        &operator.environment.state_root,
        account,
        aws.region(),
        name,
    );
    path.pop();
    LiveClusterFolder(path)
}

/// The machines of a state or a tag. There is at least one.
pub(super) struct Found {
    /// It has no agents yet.
    pub(super) attachment: AwsClusterDescription,
    pub(super) aws: AwsClient,
    account: String,
    pub(super) machines: Vec<Ec2Instance>,
}

pub(super) async fn search(
    source: &MachineSearch,
    state: &Value,
    operator: &OperatorAccess,
    intent: Intent,
) -> Result<Found, AttachError> {
    let managed = Managed::of(state);
    let attachment = without_agents(source, state, &managed, operator)?;
    let aws = operator.aws(&attachment.aws_region)?;
    let account = aws.caller().await?.account;
    let machines = candidates(&managed, source.tag.as_ref(), &aws, intent).await?;
    if machines.is_empty() {
        let problem = format!(
            "the account {account} has none of these machines in {}",
            aws.region()
        );
        return Err(AttachError::input(
            problem,
            "aws ec2 describe-instances    # check AWS_PROFILE and AWS_REGION",
        ));
    }
    Ok(Found {
        attachment,
        aws,
        account,
        machines,
    })
}

/// Returns what is known about a cluster before AWS and Nomad are asked.
fn without_agents(
    source: &MachineSearch,
    document: &Value,
    managed: &Managed,
    operator: &OperatorAccess,
) -> Result<AwsClusterDescription, AttachError> {
    const HINT: &str = "give the state (`terraform show -json | rehearse ... --attach -`), or `--attach-tag KEY=VALUE`";
    let name = match (&source.description, &source.tag) {
        (Some(description), None) if managed.is_empty() => {
            let problem = format!(
                "`{}` has no `aws_instance` and no `aws_autoscaling_group`",
                description.file
            );
            return Err(AttachError::input(problem, HINT));
        }
        (Some(description), _) => description.name.clone(),
        (None, Some((_, value))) => value.clone(),
        (None, None) => {
            return Err(AttachError::input(
                "`--target aws` needs `--attach FILE` or `--attach-tag`",
                HINT,
            ));
        }
    };
    let region = match managed.regions.len() {
        1 => managed.regions.first().cloned(),
        _ => crate::aws::region(&operator.environment.aws).map_err(AwsError::from)?,
    };
    let Some(region) = region else {
        return Err(AttachError::input(
            "the cluster's AWS region is not known",
            "export AWS_REGION=eu-central-1",
        ));
    };
    Ok(AwsClusterDescription {
        name,
        aws_region: region,
        nomad_version: String::new(),
        tag: source.tag.clone().unwrap_or_default(),
        agents: Vec::new(),
        access: access(outputs_in(document)),
    })
}

/// Returns the machines that may run an agent of the cluster.
async fn candidates(
    managed: &Managed,
    tag: Option<&(String, String)>,
    aws: &AwsClient,
    intent: Intent,
) -> Result<Vec<Ec2Instance>, AttachError> {
    let ids: Vec<&str> = managed.instances.iter().map(String::as_str).collect();
    let mut machines = aws.existing_instances(&ids).await?;
    for group in &managed.groups {
        let members = aws.instances_with_tag(GROUP_TAG, group).await?.into_iter();
        machines.extend(members.filter(|machine| !managed.instances.contains(&machine.id)));
    }
    if let Some((key, value)) = tag {
        if managed.is_empty() {
            machines = aws.instances_with_tag(key, value).await?;
        }
        // AWS takes `*` in a value as a pattern.
        machines.retain(|machine| machine.tags.get(key) == Some(value));
    }
    machines.retain(|machine| !machine.state.is_gone());
    if machines.len() > intent.machines_max() {
        let problem = format!(
            "{} machines were found, and the limit is {}",
            machines.len(),
            intent.machines_max()
        );
        return Err(AttachError::input(
            problem,
            "--attach-tag KEY=VALUE    # a tag that only the cluster has",
        ));
    }
    Ok(machines)
}

fn attached_agents(live_agents: &LiveAgents, machines: &[Ec2Instance]) -> Vec<AttachedAgent> {
    let mut agents = Vec::new();
    for agent in &live_agents.agents {
        let instance_id = agent.host().id;
        let machine = machines.iter().find(|machine| machine.id == instance_id);
        agents.push(AttachedAgent {
            name: agent.name.clone(),
            role: agent.role,
            instance_id,
            private_ip: machine
                .and_then(|machine| machine.private_ip)
                .unwrap_or(agent.address),
        });
    }
    agents
}

/// Returns the machines that have no known agent. They count as clients until Nomad says otherwise.
fn unlisted(live_agents: &LiveAgents, machines: &[Ec2Instance]) -> Vec<AttachedAgent> {
    let listed = live_agents.machine_ids();
    let others = machines
        .iter()
        .filter(|machine| !listed.contains(&machine.id));
    let agents = others.filter_map(|machine| {
        Some(AttachedAgent {
            name: AgentName(machine.id.clone()),
            role: Role::Client,
            instance_id: machine.id.clone(),
            private_ip: machine.private_ip?,
        })
    });
    agents.collect()
}

/// Asks Nomad for its agents, and matches them with these machines.
async fn survey(
    attachment: &AwsClusterDescription,
    machines: &[Ec2Instance],
    folder: &LiveClusterFolder,
    ssh: &Arc<Ssh>,
    operator: &OperatorAccess,
) -> Result<DiscoveredCluster, AttachError> {
    let mut keys = ApiCredentials::read(&attachment.access, &operator.variables)?;
    let (api, entrance) = enter(machines, &keys, Some(ssh)).await?;
    let mut live_agents = ask(&api.read_only(), &mut keys, Intent::Change).await?;
    live_agents.match_with(machines)?;
    Ok(DiscoveredCluster {
        name: attachment.name.clone(),
        api,
        folder: folder.clone(),
        machines: Some(machines.to_vec()),
        roster: live_agents,
        keys,
        ssh: ssh.clone(),
        _entrance: entrance,
    })
}
