//! Runs scripts as root on machines: with Systems Manager where it reaches them, and otherwise with `ssh`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt as _, stream};
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;

use super::{AwsTimeouts, LiveMachines, MachineError};
use crate::attach::{Ssh, SshHost};
use crate::aws::{AwsClient, Ec2Instance, InstanceState, SsmInvocation};
use crate::cluster::{AgentMachine, MachineDiscovery};

/// The limit of AWS for the machines of one command.
const MACHINES_PER_COMMAND: usize = 50;
/// How many machines are waited for at the same time. AWS throttles more.
pub(in crate::cluster) const AT_ONCE: usize = 8;

/// How scripts reach the machines.
#[derive(Clone, Default)]
pub(crate) struct ScriptTransport {
    /// The IDs of the machines that need `ssh`.
    ssh: BTreeMap<String, Arc<Ssh>>,
    /// The agents that scripts do not reach, and why.
    pub(crate) unreached: BTreeMap<AgentName, String>,
    /// An agent from whose machine the connections of `ssh` come.
    pub(crate) jump_host: Option<AgentName>,
}

impl ScriptTransport {
    /// Tries `ssh` on the machines that Systems Manager does not reach.
    pub(crate) async fn find(discovery: &MachineDiscovery, ssh: &Arc<Ssh>) -> Self {
        let mut shell = Self::default();
        let Some(without_ssm) = discovery.without_ssm() else {
            return shell;
        };
        let reached = discovery.reached.clone().unwrap_or_default();
        let others = discovery
            .machines
            .iter()
            .filter(|machine| !reached.contains(&machine.agent.instance_id));
        let logins = others.clone().map(async |AgentMachine { agent, .. }| {
            match discovery.instance(&agent.name) {
                Some(machine) if machine.state == InstanceState::Running => {
                    let login = ssh.login(&SshHost::of(machine)).await;
                    let login = login
                        .map_err(|error| format!("`ssh` to `{}` fails: {error}", agent.name))?;
                    Ok((machine.id.clone(), login))
                }
                _ => Err(format!("`ssh` was not tried on `{}`", agent.name)),
            }
        });
        for (login, machine) in join_all(logins).await.into_iter().zip(others) {
            match login {
                Ok((id, login)) => {
                    shell.ssh.insert(id, ssh.clone());
                    let mut agents = discovery.machines.iter().map(|machine| &machine.agent);
                    if let Some(agent) =
                        agents.find(|agent| Some(agent.private_ip) == login.comes_from)
                    {
                        shell.jump_host = Some(agent.name.clone());
                    }
                }
                Err(why) => {
                    shell
                        .unreached
                        .insert(machine.agent.name.clone(), format!("{without_ssm}; {why}"));
                }
            }
        }
        shell
    }

    /// Returns what runs the scripts, or why they do not reach all machines.
    pub(crate) fn way(&self) -> Result<&'static str, String> {
        match self.unreached.values().next() {
            Some(problem) => Err(problem.clone()),
            None if self.ssh.is_empty() => Ok("Systems Manager"),
            None => Ok("ssh"),
        }
    }
}

impl LiveMachines {
    /// Runs a script that only reads on many machines, with as few commands as possible. Returns what each has printed.
    pub(in crate::cluster) async fn read_all(
        &self,
        machines: &[&Ec2Instance],
        script: &str,
    ) -> Vec<Result<String, MachineError>> {
        let script_runner = &self.script_runner;
        let mut ids: Vec<&str> = machines.iter().map(|machine| machine.id.as_str()).collect();
        ids.retain(|id| !script_runner.uses_ssh(id));
        let mut commands = BTreeMap::new();
        for ids in ids.chunks(MACHINES_PER_COMMAND) {
            // AWS refuses the whole command for the sake of one machine. Each then gets its own.
            if let Ok(command) = script_runner
                .aws
                .send_to_all(ids, script, script_runner.seconds())
                .await
            {
                commands.extend(ids.iter().map(|id| (*id, command.clone())));
            }
        }
        let outputs = stream::iter(machines).map(async |machine| {
            let ended = match commands.get(machine.id.as_str()) {
                Some(command) => script_runner.wait_for(command, &machine.id).await?,
                None => script_runner.run_to_end(machine, script).await?,
            };
            Ok(successful(ended, machine)?.output)
        });
        outputs.buffered(AT_ONCE).collect().await
    }

    /// Cancels the commands whose end this computer has not seen.
    pub async fn cancel_commands(&self) {
        let script_runner = &self.script_runner;
        for file in script_runner
            .pending
            .read_dir()
            .into_iter()
            .flatten()
            .flatten()
        {
            script_runner
                .cancel(&file.file_name().to_string_lossy())
                .await;
        }
    }

    pub(in crate::cluster) fn shell(&self) -> &ScriptTransport {
        &self.script_runner.shell
    }

    /// Runs a script on an agent's machine. It is an error if the script fails.
    pub(crate) async fn run(
        &self,
        agent: &AgentName,
        script: &str,
    ) -> Result<SsmInvocation, MachineError> {
        let machine = self.machine(agent).await?;
        self.script_runner.run(&machine, script).await
    }

    /// Runs a script on an agent's machine and returns its result, even if it fails.
    pub(crate) async fn exec(
        &self,
        agent: &AgentName,
        script: &str,
    ) -> Result<SsmInvocation, MachineError> {
        let machine = self.machine(agent).await?;
        self.script_runner.run_to_end(&machine, script).await
    }
}

fn successful(ended: SsmInvocation, machine: &Ec2Instance) -> Result<SsmInvocation, MachineError> {
    if ended.status == "Success" {
        return Ok(ended);
    }
    let message = [&ended.errors, &ended.output]
        .into_iter()
        .find_map(|text| text.lines().next_back())
        .unwrap_or("no output");
    Err(MachineError::Script {
        instance_id: machine.id.clone(),
        status: ended.status.clone(),
        code: ended.code,
        said: message.to_owned(),
    })
}

/// Runs scripts on the machines of a live cluster. An async task can own a copy.
#[derive(Clone)]
pub(in crate::cluster) struct ScriptRunner {
    pub(super) aws: Arc<AwsClient>,
    pub(super) waits: AwsTimeouts,
    pub(super) shell: ScriptTransport,
    /// A folder with an empty file for each command that is on its way, named after its ID.
    pub(super) pending: PathBuf,
}

impl ScriptRunner {
    pub(super) fn uses_ssh(&self, id: &str) -> bool {
        self.shell.ssh.contains_key(id)
    }

    fn seconds(&self) -> u64 {
        self.waits.script.as_secs().max(1)
    }

    /// Runs a script. It is an error if the script fails.
    pub(in crate::cluster) async fn run(
        &self,
        machine: &Ec2Instance,
        script: &str,
    ) -> Result<SsmInvocation, MachineError> {
        successful(self.run_to_end(machine, script).await?, machine)
    }

    async fn run_to_end(
        &self,
        machine: &Ec2Instance,
        script: &str,
    ) -> Result<SsmInvocation, MachineError> {
        let id = &machine.id;
        if let Some(ssh) = self.shell.ssh.get(id) {
            let ran = ssh
                .run_as_root(&SshHost::of(machine), script, self.waits.script)
                .await;
            return ran.map_err(|error| MachineError::Script {
                instance_id: id.clone(),
                status: "Undeliverable".to_owned(),
                code: -1,
                said: error.to_string(),
            });
        }
        let command = self.aws.send_command(id, script, self.seconds()).await?;
        let file = self.file_of(&command);
        // Without the file, a fault that arrives late still lacks its permit.
        drop(std::fs::create_dir_all(&self.pending).and_then(|()| std::fs::write(&file, "")));
        let ended = self.wait_for(&command, id).await;
        match ended {
            Ok(_) => drop(std::fs::remove_file(file)),
            Err(_) => self.cancel(&command).await,
        }
        ended
    }

    fn file_of(&self, command: &str) -> PathBuf {
        self.pending.join(command.replace('/', "-"))
    }

    async fn cancel(&self, command: &str) {
        if let Err(error) = self.aws.cancel_command(command).await {
            tracing::warn!("cannot cancel the command {command}: {error}");
        }
        drop(std::fs::remove_file(self.file_of(command)));
    }

    async fn wait_for(&self, command: &str, id: &str) -> Result<SsmInvocation, MachineError> {
        let what = format!("the script on `{id}` has run");
        let interval = self.waits.interval.min(Duration::from_millis(500));
        let ended = poll::eventually(self.waits.script, interval, &what, || async {
            match self.aws.command(command, id).await {
                Ok(Some(invocation)) if invocation.is_over() => PollOutcome::Done(invocation),
                Ok(Some(invocation)) => {
                    PollOutcome::NotYet(format!("its status is `{}`", invocation.status))
                }
                Ok(None) => PollOutcome::NotYet("Systems Manager does not know it yet".to_owned()),
                Err(error) if error.is_passing() => PollOutcome::NotYet(error.to_string()),
                Err(error) => PollOutcome::Never(error.to_string()),
            }
        });
        Ok(ended.await?)
    }
}
