//! `rehearse up --from`: turns a Terraform configuration into the specification of a local cluster. `steps.rs` has the
//! steps in their order. Between its two halves, the machines' user data is executed.

mod agents;
mod configured_elsewhere;
mod coverage;
mod joining;
mod left_out;
mod no_agent;
mod results;
mod steps;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::{Adoption, ClusterSpec, Role, Substitution};
use rehearse_plan::aws::{
    AwsCluster, PlannedMachine, adopt, cloud_join_with_consul, joined_by_script,
};
use rehearse_plan::lint;
use rehearse_terraform::{TerraformConfiguration, VariableInputs};

use crate::as_written::{ConfigurationBoot, FinishedBoot, MachineSystem, UnknownImages};
use crate::recording::BootRecording;
use crate::verdict::BootFinding as _;

pub use self::agents::read_agent_files;
use self::configured_elsewhere::assume_roles;
pub use self::coverage::ConfigurationCoverage;
use self::left_out::take_out_others;
pub use self::results::BootResults;
pub use self::summary::BootSummary;

/// The options of `rehearse up --from`.
pub struct FromOptions<'a> {
    /// The folder of the configuration, or the file with Terraform's output.
    pub dir: &'a Path,
    /// The values with which the folder is read again, with placeholders for what only AWS knows. `None` for a file.
    pub inputs: Option<VariableInputs>,
    pub leave_out: &'a [String],
    pub only_region: Option<&'a str>,
    pub static_join: bool,
    /// Whether the machines' Consul agents may run.
    pub has_consul: bool,
}

/// Why a configuration gives no local cluster.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FromError {
    #[error(
        "this cluster would not start on AWS: Terraform rejects its configuration: {}",
        reasons.join("\n  and: ")
    )]
    Refused { dir: PathBuf, reasons: Vec<String> },
    /// Its agents would not find each other.
    #[error("{}", .0.verdict())]
    NoJoin(RunFinding),
    /// It does not come up as it is written, or that cannot be told.
    #[error("{}", .0.verdict())]
    Boot(RunFinding),
    /// An option names a machine or a region that it does not have.
    #[error("{0}")]
    WrongOption(String),
    /// It has no machine that runs Nomad.
    #[error("{}", lines.join("\n  "))]
    NoCluster { dir: PathBuf, lines: Vec<String> },
}

impl FromError {
    /// Returns a command that helps.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Refused { dir, .. } | Self::NoCluster { dir, .. } => {
                Some(format!("rehearse lint {}", dir.display()))
            }
            Self::NoJoin(finding) => finding.remedy.clone(),
            Self::Boot(finding) if finding.is_fatal() => None,
            Self::Boot(_) => Some("rehearse inventory --target nomad --report prod; rehearse up --like prod    # a twin of a cluster that exists".to_owned()),
            Self::WrongOption(_) => None,
        }
    }
}

/// A Terraform configuration that is being turned into a local cluster.
pub struct ClusterDraft<'a> {
    options: FromOptions<'a>,
    configuration: TerraformConfiguration,
    aws: AwsCluster,
    /// What the user must know about how it was read.
    notes: Vec<String>,
    /// Why AWS would refuse a machine, or that a module is missing.
    finding: Option<RunFinding>,
    /// The scripts and parts of user data that `lint` finds broken.
    broken_parts: Vec<RunFinding>,
    advice: Vec<String>,
    /// The other errors of `lint` about the start. They are shown beside the result of the boot, and never change it.
    guesses: Vec<RunFinding>,
    /// The paths of the agents' files that are made up. Nothing is said about their content.
    made_up_files: BTreeSet<String>,
    /// What the user data did, by the addresses of the machines.
    boots: BTreeMap<String, Arc<FinishedBoot>>,
    /// The machines that run a server of Consul, but no Nomad.
    consul_servers: Vec<PlannedMachine>,
    /// Whether `--leave-out` names a server.
    lacks_servers: bool,
}

impl<'a> ClusterDraft<'a> {
    /// Takes the steps before user data is executed. `notes` are those from reading the configuration.
    pub fn new(
        configuration: TerraformConfiguration,
        aws: AwsCluster,
        notes: Vec<String>,
        options: FromOptions<'a>,
    ) -> Result<Self, FromError> {
        let mut draft = Self {
            options,
            configuration,
            aws,
            notes,
            finding: None,
            broken_parts: Vec::new(),
            advice: Vec::new(),
            guesses: Vec::new(),
            made_up_files: BTreeSet::new(),
            boots: BTreeMap::new(),
            consul_servers: Vec::new(),
            lacks_servers: false,
        };
        steps::before_boot(&mut draft)?;
        Ok(draft)
    }

    /// Returns the machines, for [`read_agent_files`].
    pub fn machines(&mut self) -> &mut AwsCluster {
        &mut self.aws
    }

    /// Returns what messages and reports must not contain.
    pub fn secrets(&self) -> RunSecrets {
        self.aws.secrets_for_output(&self.configuration)
    }

    /// Returns the version of Nomad that the configuration installs, if its text shows that.
    pub fn nomad_version(&self) -> Option<semver::Version> {
        lint::nomad_version(&self.configuration, &self.aws).map(|(version, _)| version)
    }

    /// Returns the empty results for [`read_agent_files`]. `image` is the user's image for user data.
    pub fn results(&self, image: Option<String>) -> BootResults {
        let mut results = BootResults {
            image,
            ..BootResults::default()
        };
        for machine in self.aws.machines.iter().filter(|_| results.image.is_none()) {
            let system = MachineSystem::of(&self.configuration, machine);
            results
                .systems
                .extend(system.map(|system| (machine.address.clone(), system)));
        }
        results
    }

    /// Takes the steps after user data was executed, and fills the specification with the agents.
    pub fn finish(
        mut self,
        mut booted: BootSummary,
        spec: &mut ClusterSpec,
    ) -> Result<(ConfigurationCoverage, ConfigurationBoot), FromError> {
        self.boots = std::mem::take(&mut booted.boots);
        self.made_up_files = std::mem::take(&mut booted.made_up_files);
        let elsewhere = std::mem::take(&mut booted.configured_elsewhere);
        let denied = booted.denied(&self.aws);
        self.notes.extend(booted.lines());
        steps::after_boot(&mut self)?;
        let all = self.aws.machines.iter().chain(&self.consul_servers);
        let unknown_images = UnknownImages::of(all, &self.boots);
        if let Some(finding) = self.finding.take_if(|finding| finding.is_fatal()) {
            self.finding = Some(unknown_images.weigh(finding));
        }
        let mut machines = self.as_written(&unknown_images);
        self.check_that_agents_were_seen(&elsewhere, machines.as_ref().err())?;
        if let Err(problem) = &machines
            && problem.is_fatal()
        {
            return Err(FromError::Boot(problem.clone()));
        }
        if let Ok(machines) = &mut machines
            && self.options.has_consul
            && self
                .aws
                .machines
                .iter()
                .any(|machine| machine.agent.has_consul)
            && let Some(all) = self.adopt_with_consul()
        {
            machines.add_consul(all);
        }
        let joined = joined_by_script(&self.aws);
        let obstacles = self.obstacles(machines.as_ref().ok(), denied, joined.is_some());
        if !obstacles.is_empty() {
            machines = Err(self.verdict(&obstacles, &machines, &unknown_images)?);
        }
        // The errors of a failed boot's settings must not hide the verdict.
        let mut adoption = match (self.adopt(spec), &machines) {
            (Err(_), Err(problem)) if !problem.places.is_empty() || !obstacles.is_empty() => {
                return Err(FromError::Boot(problem.clone()));
            }
            (adoption, _) => adoption?,
        };
        let machines = machines.map_err(FromError::Boot)?;
        adoption.joined = joined;
        self.apply_static_join(&mut adoption);
        let mut coverage = ConfigurationCoverage::of(&self.aws);
        coverage.add_guesses_of_lint(self.guesses);
        coverage.advice = self.advice;
        spec.adoption = Some(adoption);
        Ok((coverage, machines))
    }

    /// No agent starts in place of one whose configuration was not seen. `problem` is what the boot has found.
    fn check_that_agents_were_seen(
        &self,
        elsewhere: &BTreeMap<String, String>,
        problem: Option<&RunFinding>,
    ) -> Result<(), FromError> {
        let unseen = self.aws.machines.iter().find(|machine| {
            let has_failed = machine.role.is_some() && machine.agent.failed.is_some();
            has_failed && self.boots.contains_key(&machine.address)
                || elsewhere.contains_key(&machine.address)
        });
        let Some(machine) = unseen else {
            return Ok(());
        };

        let text = match elsewhere.get(&machine.address) {
            Some(by) => format!("the agent of `{}` is configured by {by}", machine.name),
            None => format!("the boot of `{}` leaves no agent", machine.name),
        };
        Err(FromError::Boot(match problem {
            Some(problem) if elsewhere.contains_key(&machine.address) && !problem.is_fatal() => {
                problem.clone().followed_by(format!("\n  {text}"))
            }
            Some(problem) => problem.clone(),
            None => RunFindingKind::Doubt.with(text).on(machine),
        }))
    }

    /// Returns the machines that have started their agents, or why they have not.
    fn as_written(&self, unknown_images: &UnknownImages) -> Result<ConfigurationBoot, RunFinding> {
        if let Some(finding) = self.finding.as_ref().filter(|finding| finding.is_fatal()) {
            return Err(finding.clone());
        }
        let machines = ConfigurationBoot::new(
            &self.configuration,
            &self.aws,
            self.options.dir,
            &self.boots,
            &self.consul_servers,
            unknown_images,
        );
        match machines {
            Ok(mut machines) => {
                machines.flaws.clone_from(&self.broken_parts);
                machines.guesses_of_lint.clone_from(&self.guesses);
                machines.doubt_of_lint.clone_from(&self.finding);
                Ok(machines)
            }
            Err(problem) => Err(problem
                .with_findings_of_lint(&self.broken_parts)
                .with_findings_of_lint(&self.guesses)),
        }
    }

    /// Gives the verdict of a recorded boot of this configuration. It needs no container.
    pub fn judge(
        mut self,
        recording: BootRecording,
        spec: &mut ClusterSpec,
    ) -> Result<(), FromError> {
        let mut results = self.results(None);
        results.recording = recording;
        let booted = agents::summarize(&mut self.aws, self.options.dir, &results);
        let machines = self.finish(booted, spec)?.1;
        let failed_start = results.recording.failed_start.as_ref();
        let problem = failed_start.map(|start| machines.judge(start));
        match problem.or_else(|| machines.doubt_after_start()) {
            Some(problem) => Err(FromError::Boot(problem)),
            None => Ok(()),
        }
    }

    /// Returns the agents, and after them Consul's servers as if they were clients.
    fn adopt_with_consul(&mut self) -> Option<Adoption> {
        let count = self.aws.machines.len();
        let region = self.aws.machines.first()?.region_of_nomad();
        let text = format!("region = {region:?}\nclient {{\n  enabled = true\n}}\n");
        for mut machine in self.consul_servers.clone() {
            machine.agent.add(&[(String::new(), text.clone())]);
            machine.role = Some(Role::Client);
            self.aws.machines.push(machine);
        }
        let agents = adopt(&self.configuration, &self.aws, self.options.dir);
        let cloud = cloud_join_with_consul(&self.configuration, &self.aws);
        self.aws.machines.truncate(count);
        let mut adoption = Adoption {
            cloud,
            ..agents.ok()?.adoption
        };
        self.apply_static_join(&mut adoption);
        Some(adoption)
    }

    /// Returns the agents, and gives the specification their numbers, region and datacenter.
    fn adopt(&self, spec: &mut ClusterSpec) -> Result<Adoption, FromError> {
        let dir = self.options.dir;
        let agents = adopt(&self.configuration, &self.aws, dir).map_err(|error| {
            let lines = std::iter::once(error.to_string()).chain(self.notes.iter().cloned());
            let lines = Vec::from_iter(lines);
            if self.aws.machines.is_empty() && !self.configuration.may_lack("aws_") {
                let dir = dir.to_owned();
                return FromError::NoCluster { dir, lines };
            }
            FromError::Boot(RunFindingKind::Doubt.with(lines.join("\n  ")))
        })?;
        let mut adoption = agents.adoption;
        adoption.reading.clone_from(&self.notes);
        let version = lint::nomad_version(&self.configuration, &self.aws).or_else(|| {
            let machine = self.aws.machines.last()?;
            Some((
                self.boots.get(&machine.address)?.nomad_version()?,
                machine.image.site()?.clone(),
            ))
        });
        adoption.version = version.map(|(version, site)| Substitution {
            key: "Nomad's version".to_owned(),
            why: format!(
                "this machine has another version (use {} for the same one)",
                UserOption::NomadVersion.with(&version)
            ),
            theirs: Some(version.to_string()),
            ours: None,
            place: Some(site.to_string()),
        });
        let number = |role: Role| {
            let of_role = adoption.agents.iter().filter(|agent| agent.role == role);
            u16::try_from(of_role.count()).unwrap_or(u16::MAX)
        };
        (spec.servers, spec.clients) = (number(Role::Server), number(Role::Client));
        (spec.region, spec.datacenter) = (agents.region, agents.datacenter);
        Ok(adoption)
    }
}
