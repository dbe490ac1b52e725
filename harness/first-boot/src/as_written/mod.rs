//! Boots a configuration as it is written: each agent starts only if its machine's user data started it, with the files,
//! options and user that this left. The result is the verdict of `rehearse up --from`.
//!
//! Failures are judged only by what `crate::recording` can store. `tested.rs` has the rule for "ready", and `image.rs`
//! that for "would not come up". A new rule needs a case in `harness/tests/docker/as_written/mistakes.rs`.

mod absent;
mod after_start;
mod agent;
mod assumed;
mod consul;
pub(crate) mod consul_settings;
mod consul_state;
mod distro;
mod doubts;
mod downloaded;
mod explain;
mod files;
mod firewall;
mod image;
mod keys;
mod late;
mod lines;
mod network;
mod prepare;
mod public;
mod service;
mod start;
mod system;
mod tested;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use rehearse_cluster::engine::companion::CompanionError;
use rehearse_cluster::local::{ClusterRecord, UpError};
use rehearse_hcl::source::Site;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::AgentName;
use rehearse_plan::aws::{
    AwsCluster, CloudInitScript, PackerImage, PlaceholderMatcher, PlannedMachine, TextOrigins,
    parts,
};
use rehearse_plan::lint;
use rehearse_terraform::TerraformConfiguration;

use self::agent::BootedAgent;
use self::consul::Consul;
pub(crate) use self::image::UnknownImages;
pub(crate) use self::lines::UserDataLines;
pub(crate) use self::start::{command_of, preparation};
pub(crate) use self::system::{MachineSystem, distro_of, sh_and_awk};
use crate::container::BootedWithDisk;
use crate::disk::MachineDisk;
use crate::recording::{BootSymptom, FailedStart, UnformedCluster};
use crate::verdict::{BootFinding as _, problem};

/// One machine's boot as written, with the inputs that are needed to judge it: its system, region and user data.
#[derive(Clone)]
pub(crate) struct FinishedBoot {
    pub ran: BootedWithDisk,
    pub made_up: PlaceholderMatcher,
    pub consul: Option<consul_settings::ConsulSettings>,
    pub system: Option<MachineSystem>,
    /// Whether it ran on an imitation of the machine's own image.
    pub has_guessed_image: bool,
    /// Whether it ran in a container image that the user has named.
    pub has_named_container: bool,
    /// The Packer template that ran before it.
    pub image: Option<Arc<PackerImage>>,
    pub region: String,
    pub steps: Vec<CloudInitScript>,
    /// The keys of its `#cloud-config` that the quick boot does not read.
    pub unread_keys: Vec<String>,
    pub unread_part: Option<String>,
    /// Why `write_files` fails on a public image.
    pub early_owner: Option<String>,
}

impl FinishedBoot {
    pub(crate) fn disk(&self) -> &MachineDisk {
        &self.ran.disk
    }

    /// If it has stopped at a list of commands that cloud-init rejects, returns why.
    fn refusal(&self) -> Option<String> {
        let (_, command) = self.ran.first.line.as_ref()?;
        self.steps.iter().find_map(|step| step.refusal_at(command))
    }

    /// Returns whether the agent has all the settings that it has on AWS, unless an image that is not known adds some.
    pub(crate) fn has_all_settings(&self) -> bool {
        let has_started = self.ran.is_well() || crate::starts_agent(&self.ran);
        has_started && self.skipped_part().is_none()
    }

    /// Returns the lines that the shims have noted in a file.
    fn notes(&self, name: &str) -> std::str::Lines<'_> {
        self.disk().noted(name).lines()
    }

    fn has_note(&self, name: &str) -> bool {
        self.notes(name).next().is_some()
    }
}

/// The boot of a Terraform configuration as it is written, once all its machines have started their agents.
#[derive(Clone)]
pub struct ConfigurationBoot {
    /// Parts that `lint` finds broken, and without which the machines have started their agents.
    pub(crate) flaws: Vec<RunFinding>,
    /// The other errors of `lint` about the start, which are only shown.
    pub(crate) guesses_of_lint: Vec<RunFinding>,
    /// What `lint` says against the start, and no boot can show.
    pub(crate) doubt_of_lint: Option<RunFinding>,
    unknown_images: UnknownImages,
    agents: BTreeMap<AgentName, BootedAgent>,
    /// The machines that only run a server of Consul.
    consul_servers: BTreeMap<AgentName, BootedAgent>,
    defined_names: Vec<Option<String>>,
    consul: Consul,
    /// The place of the servers' security group.
    group: Option<Site>,
    has_network_acls: bool,
    secrets: RunSecrets,
    /// The cluster, and the keys that it forced.
    started: OnceLock<(ClusterRecord, BTreeSet<String>)>,
    logs: OnceLock<BTreeMap<AgentName, String>>,
}

impl ConfigurationBoot {
    /// `boots` has the machines by their addresses. If several have a problem, a fatal one comes first.
    pub(crate) fn new(
        configuration: &TerraformConfiguration,
        aws: &AwsCluster,
        dir: &Path,
        boots: &BTreeMap<String, Arc<FinishedBoot>>,
        of_consul: &[PlannedMachine],
        unknown_images: &UnknownImages,
    ) -> Result<Self, RunFinding> {
        let (places, outside) = (TextOrigins::of(configuration, dir), outside(configuration));
        let has_version = lint::nomad_version(configuration, aws).is_some();
        let (mut agents, mut problems) = (BTreeMap::new(), Vec::new());
        let secrets = aws.secrets_for_output(configuration);
        let mut consul_servers = BTreeMap::new();
        for (at, machine) in aws.machines.iter().chain(of_consul).enumerate() {
            let Some(boot) = boots.get(&machine.address) else {
                problems.push(without_boot(machine, &places));
                continue;
            };
            let agent = BootedAgent::new(machine, boot, &places, outside.clone(), has_version);
            if at >= aws.machines.len() {
                problems.extend(agent.consul_refused());
                consul_servers.insert(AgentName(machine.name.to_string()), agent);
                continue;
            }
            problems.extend(image::nomad_of_unknown_image(&agent));
            match agent.started().and_then(BootedAgent::without_late_changes) {
                Ok(agent) => {
                    problems.extend(agent.read_only_data());
                    problems.extend(agent.consul_refused().or(agent.missing_licence()));
                    problems.extend(agent.program_in_run());
                    problems.extend(agent.closed_by_firewall(aws));
                    // If that is only a doubt, the agents may still show more.
                    problems.extend(
                        agent
                            .failure_after_start()
                            .filter(|problem| unknown_images.weigh(problem.clone()).is_fatal()),
                    );
                    agents.insert(AgentName(machine.name.to_string()), agent);
                }
                Err(problem) => problems.push(problem),
            }
        }
        if problems.is_empty() {
            problems.extend(refused_together(configuration, aws, &agents));
        }
        if let Some(problem) = problems
            .into_iter()
            .map(|problem| unknown_images.weigh(problem))
            .min_by_key(|problem| !problem.is_fatal())
        {
            return Err(problem.hiding(&secrets));
        }
        let mut kinds = configuration.resources.iter().map(|all| &all.id.kind);
        let mut groups = aws.machines.iter().flat_map(|machine| &machine.groups);
        Ok(Self {
            flaws: Vec::new(),
            guesses_of_lint: Vec::new(),
            doubt_of_lint: None,
            unknown_images: unknown_images.clone(),
            has_network_acls: kinds.any(|kind| kind.contains("network_acl")),
            consul: Consul::LeftOut(format!(
                "it needs real Nomad, and no {}",
                UserOption::NoConsul
            )),
            consul_servers,
            agents,
            defined_names: network::defined_names(configuration),
            group: groups.find_map(|name| aws.groups.get(name)).cloned(),
            secrets,
            started: OnceLock::new(),
            logs: OnceLock::new(),
        })
    }

    /// Returns what was seen of a start that has failed, or the error itself if it is not about the agents.
    pub fn observe(&self, error: UpError) -> Result<FailedStart, UpError> {
        let Some((record, _)) = self.started.get() else {
            return Err(error);
        };
        let symptom = match error {
            // Higher codes come from a shell or a signal.
            UpError::Died {
                agent,
                code: ..126,
                log,
                ..
            } => BootSymptom::NomadEnded { agent, log },
            UpError::NotReady {
                agent,
                unready,
                closed,
                told,
                ..
            } => BootSymptom::NotReady(UnformedCluster {
                unready,
                agent,
                closed_ports: closed,
                ec2_answers: told,
                logs: self.logs.get().cloned().unwrap_or_default(),
            }),
            UpError::Companion(CompanionError::Ended { name, log, .. }) => {
                BootSymptom::ConsulEnded {
                    name: name.to_string(),
                    log,
                }
            }
            error => return Err(error),
        };
        let adoption = record.spec.adoption.as_ref();
        Ok(FailedStart {
            cluster: record.spec.name.clone(),
            engine: record.engine.clone(),
            version: record.version.clone(),
            wanted_version: adoption.and_then(|adoption| adoption.version.as_ref()?.theirs.clone()),
            region: record.spec.region.clone(),
            symptom,
        })
    }

    /// Returns whether the cluster has asked for the agents' files.
    pub fn has_started(&self) -> bool {
        self.started.get().is_some()
    }

    /// Returns why the verdict is "cannot tell", even if the agents form a cluster.
    pub(crate) fn doubt_after_start(&self) -> Option<RunFinding> {
        let problem = self.agents.values().find_map(|agent| {
            agent
                .failure_after_start()
                .or_else(|| agent.doubt_about_success())
        });
        let of_agent = problem.map(|problem| self.unknown_images.weigh(problem));
        let of_part = self.flaws.first().cloned().map(failing_part);
        let doubt = self.doubt_of_lint.clone().or(of_agent).or(of_part)?;
        Some(doubt.hiding(&self.secrets))
    }
}

/// Returns the doubt about a cluster whose agents do not need a part that fails. Its jobs may.
fn failing_part(mut flaw: RunFinding) -> RunFinding {
    flaw.kind = RunFindingKind::Doubt;
    flaw.after("its agents start, but a part of it fails: ")
}

fn refused_together(
    configuration: &TerraformConfiguration,
    aws: &AwsCluster,
    agents: &BTreeMap<AgentName, BootedAgent>,
) -> Option<RunFinding> {
    let problem = agents
        .values()
        .find_map(|agent| agent.binds_public_address(aws))
        .or_else(|| keys::refused(configuration, &Vec::from_iter(agents.values())))?;
    let mut boots = agents.values().map(|agent| &agent.boot);
    let doubt = boots.find_map(|boot| boot.skipped_step().or(boot.download_for_settings()));
    Some(problem.on_any_image().excused_by(doubt))
}

/// A value that only AWS knows can make user data invalid, such as a certificate that is not indented.
fn without_boot(machine: &PlannedMachine, places: &TextOrigins) -> RunFinding {
    let (name, data) = (&machine.name, &machine.user_data);
    let text = data.stood_in.as_deref().unwrap_or_default();
    match parts::ignored_with_lines(text).first() {
        Some((what, line)) if machine.is_stock => {
            let text = format!(
                "cloud-init on `{name}` does not run {what}{}",
                places.mention(text, *line)
            );
            problem(machine, text, &data.site)
        }
        _ => RunFindingKind::Doubt
            .with(format!("what sets up `{name}` does not run here"))
            .on(machine),
    }
}

/// Returns a part of the configuration that may change machines in a way that does not happen here.
fn outside(configuration: &TerraformConfiguration) -> Option<String> {
    configuration.resources.iter().find_map(|resource| {
        let runs_commands = ["aws_ssm_association", "ssh_resource", "ansible_playbook"]
            .contains(&resource.id.kind.as_str());
        // A machine's own provisioners run here. Those of other resources may have another order on AWS.
        let mut provisioners = resource.provisioners.iter().zip(&resource.provisioned);
        let reaches_machines = provisioners.any(|((kind, _), arguments)| {
            let texts =
                String::from_iter(arguments.values().map(|value| value.to_json().to_string()));
            let has_tool = ["ansible", "ssh ", "scp ", "ssm ", "hashi-up"]
                .iter()
                .any(|tool| texts.contains(tool));
            has_tool
                || match kind.as_str() {
                    "local-exec" => texts.contains(".sh") || texts.contains("sed "),
                    "file" | "remote-exec" => resource.id.kind != "aws_instance",
                    _ => true,
                }
        });
        (runs_commands || reaches_machines)
            .then(|| format!("a real run of the commands of `{}`", resource.address))
    })
}
