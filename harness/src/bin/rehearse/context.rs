//! What every command gets: the environment, the settings, and ways to find and open a cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use nomad_harness::failure::Failure;
use nomad_harness::from::user_data::UserDataHost;
use nomad_harness::host::CallingProgram;
use nomad_harness::runs::{ClusterSource, NewClusters};
use rehearse_cluster::docker::{self, Docker};
use rehearse_cluster::local::{
    ClusterFolderError, LifecycleError, LocalCluster, LocalClusterState, StateRoot, check, list,
};
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_scenario::runner::{TestInputs, UndoScope};

use crate::cleanup;
use crate::command_line::settings;
use crate::leftovers;
use crate::live::Where;
use crate::options::cluster::ClusterArgs;
use crate::options::names::{self, AgentSelection, ParsedNames};
use crate::print::output::{self, OutputFormat};
use crate::print::terminal::TerminalPrinter;

/// Data that every command gets.
pub struct Context {
    pub environment: Environment,
    pub format: OutputFormat,
    pub settings: settings::ProjectSettings,
    pub invocation: crate::command_line::effect::CommandInvocation,
    /// The same with the presets that have no effect. Those that are secrets must still be hidden.
    pub as_given: crate::command_line::effect::CommandInvocation,
    /// The options of this command that are needed to repeat a run.
    pub repeat_options: String,
    pub test: TestInputs,
}

/// Returns a variable of the environment, unless it is empty.
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

impl Context {
    pub async fn docker(&self) -> Result<Arc<Docker>, Failure> {
        let docker = docker::connect(&self.environment).await?;
        let timeout = self.invocation.get("timeout");
        Ok(Arc::new(docker.waiting_at_least(timeout)))
    }

    pub fn host(&self) -> CallingProgram<'_> {
        CallingProgram {
            environment: &self.environment,
            printer: &TerminalPrinter::DETAILED,
            interrupted: || Box::pin(crate::signals::interrupted()),
            test: &self.test,
        }
    }

    pub async fn workbench(&self) -> Result<UserDataHost<'_>, Failure> {
        Ok(UserDataHost {
            docker: self.docker().await?,
            pull: self.invocation.get("pull").unwrap_or_default(),
            host: self.host(),
        })
    }

    /// Returns the secrets in the options of the command.
    pub fn secrets(&self) -> RunSecrets {
        crate::command_line::secrets::of(&self.as_given)
    }

    /// Stores the secrets that the `rerun:` lines refer to.
    pub fn store_rerun_secrets(&self) {
        let secrets = &self.invocation.rerun_secrets;
        if let Err(error) = secrets.store(&self.environment.state_root) {
            output::message(&format!(
                "warning: cannot store the secrets of `rerun:`: {error}"
            ));
        }
    }

    /// Returns what the user has accepted, and what they demand.
    pub fn criteria(&self) -> Criteria {
        // Whoever adds the entry that a message prints keeps those of the file. The parser has checked them all.
        let of_file = self.settings.values(&self.invocation.name, "accept");
        let given = self.invocation.values("accept");
        let texts = given.iter().filter_map(|text| text.to_str());
        let texts = texts.chain(of_file.iter().map(String::as_str));
        let entries = texts.filter_map(|text| text.parse().ok());
        Criteria {
            accepted: Vec::from_iter(BTreeSet::from_iter(entries)),
            added: Vec::new(),
            is_strict: self.invocation.has("strict"),
            requires_requests: self.invocation.has("require-requests"),
        }
    }

    pub fn root(&self) -> StateRoot {
        StateRoot::new(&self.environment.state_root)
    }

    /// Returns the name of the cluster to use: the positional argument, if it was typed, else the value of
    /// `--cluster`, the environment or `rehearse.hcl`.
    pub fn cluster_name(&self, args: &names::ClusterName) -> Result<String, Failure> {
        // In a step of the tour, the invocation is that of `tour`, in which the name need not be typed.
        let is_given = self.invocation.is_typed("name") || args.name != names::default_cluster();
        let positional = is_given.then(|| args.name.clone());
        self.cluster_name_from(positional, args.by_option.cluster.as_ref())
    }

    pub fn cluster_name_from(
        &self,
        positional: Option<String>,
        option: Option<&String>,
    ) -> Result<String, Failure> {
        match (positional, option.filter(|name| !name.is_empty())) {
            (Some(name), Some(option))
                if self.invocation.is_typed("cluster") && *option != name =>
            {
                let problem =
                    format!("two clusters are named, `{name}` and `{option}`: name only one");
                Err(Failure::input(problem))
            }
            (Some(name), _) => Ok(name),
            (None, Some(option)) => Ok(option.clone()),
            (None, None) => Ok(names::default_cluster().to_owned()),
        }
    }

    /// Returns the cluster and the agents that the command line names.
    pub fn selection(
        &self,
        names: &[String],
        option: Option<&String>,
    ) -> Result<AgentSelection, Failure> {
        let typed = option.filter(|_| self.invocation.is_typed("cluster"));
        let likely = if let Some(name) = typed {
            name.clone()
        } else if let Some(name) = names.iter().find(|name| self.root().cluster(name).exists()) {
            name.clone()
        } else {
            self.or_only_cluster(self.cluster_name_from(None, option)?)
        };
        let mut adopted = self.adopted_agents(&likely);
        // An agent that is named like its cluster needs `--cluster`.
        adopted.retain(|agent| typed.is_some() || *agent != likely);
        let ParsedNames { cluster, agents } = names::parse(names, &adopted)?;
        Ok(AgentSelection {
            cluster: self.cluster_name_from(cluster, option)?,
            agents,
        })
    }

    /// Returns the names of a cluster's agents if they come from a Terraform configuration.
    fn adopted_agents(&self, cluster: &str) -> Vec<String> {
        let record = self.root().cluster(cluster).read().ok();
        let adoption = record.and_then(|record| record.spec.adoption);
        let agents = adoption.into_iter().flat_map(|adoption| adoption.agents);
        agents.map(|agent| agent.name.0).collect()
    }

    /// If no cluster was named and exactly one exists, returns that one instead of `name`. For commands that
    /// show a cluster or run jobs on it.
    pub fn or_only_cluster(&self, name: String) -> String {
        let is_typed = self.invocation.is_typed("name") || self.invocation.is_typed("cluster");
        let is_named = is_typed || name != names::DEFAULT;
        if is_named || self.root().cluster(&name).exists() {
            return name;
        }
        match self.root().clusters().as_deref() {
            Ok([only]) => only.name().to_owned(),
            _ => name,
        }
    }

    /// Checks that a cluster with this name exists and that its keys can be read.
    pub async fn check_exists(&self, name: &str) -> Result<(), Failure> {
        match self.root().cluster(name).read() {
            Ok(_) => Ok(()),
            Err(error @ ClusterFolderError::Absent { .. }) => {
                let other_folder = self.in_other_state_folder(name).await;
                Err(other_folder.unwrap_or_else(|| error.into()))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the error for a cluster that runs on the engine but was created with another state folder.
    /// Returns `None` if there is no such cluster, or if Docker does not answer.
    pub async fn in_other_state_folder(&self, name: &str) -> Option<Failure> {
        let docker = self.engine_of(name).await.ok()?;
        let clusters = list(docker.as_ref(), &self.root()).await.ok()?;
        let found = clusters.into_iter().find(|cluster| cluster.name == name)?;
        let (name, folder) = (name.to_owned(), found.folder?);
        Some(match found.health {
            LocalClusterState::Broken { missing } => {
                LifecycleError::Broken { name, missing }.into()
            }
            _ => LifecycleError::Elsewhere { name, folder }.into(),
        })
    }

    /// Checks that no part of a cluster was removed without `rehearse`.
    pub async fn check_complete(&self, name: &str) -> Result<(), Failure> {
        let engine = self.engine_of(name).await?;
        Ok(check(name, engine.as_ref(), &self.root()).await?)
    }

    /// Opens a cluster for a run, or to undo what a run left behind. Fails if a part of it is missing.
    pub async fn open_complete(&self, name: &str) -> Result<LocalCluster, Failure> {
        self.check_complete(name).await?;
        self.check_exists(name).await?;
        let docker = self.engine_of(name).await?;
        let mut cluster = LocalCluster::open(name, &self.root(), docker).await?;
        cluster.check_reach().await?;
        cluster.keep_journal();
        cleanup::set_goal(format!("cluster `{name}` is restored"));
        Ok(cluster)
    }

    /// Returns the cluster `on`, or the description of the clusters to create. Fails if the options make no sense.
    pub async fn cluster_source(
        &self,
        on: Option<String>,
        args: &ClusterArgs,
        target: Option<Where>,
        is_demonstration: bool,
    ) -> Result<ClusterSource, Failure> {
        if let Some(name) = on {
            let cluster = self.open_complete(&name).await?;
            args.check_network_of(&cluster, &self.invocation).await?;
            // Two runs at the same time would blame the cluster for each other's faults.
            let lock = self.root().lock(&name)?;
            leftovers::undo(&cluster, UndoScope::All, &[]).await?;
            return Ok(ClusterSource::Existing {
                name,
                engine: cluster.docker().clone(),
                _lock: lock,
            });
        }
        let request = self.cluster_request(args, target, is_demonstration).await?;
        request.validate()?;
        Ok(ClusterSource::New {
            engine: self.host().connect(&request).await?,
            new: Box::new(NewClusters::like(request)),
        })
    }

    /// Opens a cluster by name, or the only existing one if none was named.
    pub async fn open_any(&self, name: String) -> Result<LocalCluster, Failure> {
        self.open(&self.or_only_cluster(name)).await
    }

    /// Opens an existing cluster. Prints a warning if a killed run left faults or jobs on it.
    pub async fn open(&self, name: &str) -> Result<LocalCluster, Failure> {
        self.check_exists(name).await?;
        leftovers::warn(&self.root().cluster(name));
        let docker = self.engine_of(name).await?;
        Ok(LocalCluster::open(name, &self.root(), docker).await?)
    }
}
