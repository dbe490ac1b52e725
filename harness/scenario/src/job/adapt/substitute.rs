//! What a task gets here in place of the real thing. If it then does not start, that says nothing about its job.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::json::{all_tasks, list};
use super::{Assumption, ChangeKind, FittedJob, JobChange, JobSourceMap, is_stand_in, queries};

/// The steps of a task's start, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum TaskStartStage {
    /// It gets its memory.
    Limits,
    /// Its settings are checked, and its templates are written.
    Templates,
    /// Its driver creates it.
    Driver,
    /// Its artifacts are downloaded, and its program runs.
    Program,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Substitute {
    /// The task or the group that gets it; empty for the whole job.
    owner: String,
    /// The first stage that can fail because of it.
    stage: TaskStartStage,
    /// What was replaced, and how the user supplies it.
    pub(crate) finding: RunFinding,
    /// Identify it in any version of the job, without a place. A secret has one for each of its items.
    #[serde(default)]
    pub(crate) keys: Vec<String>,
}

impl Substitute {
    fn for_programs(finding: RunFinding) -> Self {
        Self {
            owner: String::new(),
            stage: TaskStartStage::Program,
            keys: vec![finding.text.clone()],
            finding,
        }
    }

    /// Returns the substitute for a job whose programs do not run here, although this one needs them.
    pub fn missing_job(id: &str) -> Self {
        let text = format!("it needs the job `{id}`, whose programs do not run here");
        Self::for_programs(RunFindingKind::Substitute.with(text))
    }

    /// Returns the substitute for a host outside of the cluster: a name that did not resolve, or else a refused connection.
    pub(crate) fn closed_network(name: Option<&str>, is_of_client: bool) -> Self {
        let network = if is_of_client {
            "the closed network of its client"
        } else {
            "its closed network"
        };
        let text = match name {
            Some(name) => format!("`{name}` did not resolve in {network}"),
            None => format!("{network} refused a connection to the outside"),
        };
        let remedy = format!(
            "If it needs that host, add `--allow-host {}`",
            rehearse_nomad::escape::shell(name.unwrap_or("HOST"))
        );
        Self::for_programs(
            RunFindingKind::Substitute
                .with(text)
                .with_remedy(". ", remedy),
        )
    }

    /// Returns whether it stands for this service, which no job registers.
    pub fn is_for_service(&self, name: &str) -> bool {
        self.keys == [missing_service(name)]
    }

    /// Returns whether it can make a task, such as `web.server`, fail at this stage.
    pub(crate) fn can_break(&self, task: &str, stage: TaskStartStage) -> bool {
        let is_own = self.owner.is_empty()
            || task == self.owner
            || task.starts_with(&format!("{}.", self.owner));
        is_own && self.stage <= stage
    }
}

/// Returns the first stage that can fail because an assumption was made; `None` if the task gets all that it would get
/// in production.
#[rustfmt::skip]
fn first_stage(fact: &Assumption, change: &JobChange) -> Option<TaskStartStage> {
    use Assumption::*;
    let is_for_task = change.spot.owner.contains('.');
    match fact {
        JobVariable(..) => Some(TaskStartStage::Limits),
        Size("memory", _) if !change.what.is_empty() => Some(TaskStartStage::Limits),
        Variable(_) | Secret(_) | Key(_) | Vault | VaultEngine(_) | Service(_) | Rendered | Download | HostPath(_) | NotSimulated(_) => Some(TaskStartStage::Templates),
        Consul | Connect if is_for_task => Some(TaskStartStage::Templates),
        DockerOption(_) | Storage(_) if change.what.is_empty() => None,
        DockerOption(_) | Storage(_) | Network(_) | FreePort(_) | Exec | User(_) | Owner(_) => Some(TaskStartStage::Driver),
        Program(_) | Connect | Dns | Check(_) => Some(TaskStartStage::Program),
        // The empty volume is a change of its own. And where a service is registered does not matter to its own task.
        HostVolume(_) | Consul => None,
        Enterprise | Hcl1 | Region(_) | Namespace(_) | Datacenter(_) | NodePool(_) | Constraint(_) | Clients(_) | Size(..) | SeparateJobs(_) => None,
        Route(_) | Login(_) | ImageArch(_) | Chroot(_) | ConsulToken | VaultRole(_) | Policy(..) => None,
    }
}

fn missing_service(name: &str) -> String {
    format!("none of these jobs has the service `{name}`")
}

impl JobChange {
    fn substitute(
        &self,
        outline: &JobSourceMap,
        queries: &[queries::TemplateQuery<'_>],
    ) -> Option<Substitute> {
        let (stage, option) = match &self.kind {
            ChangeKind::Assumption(fact) => (first_stage(fact, self)?, fact.option()),
            ChangeKind::EmptyVolume(option) => (TaskStartStage::Driver, option.clone()),
            ChangeKind::Harmless | ChangeKind::Warning | ChangeKind::Mistake => return None,
        };
        let text = match &self.kind {
            ChangeKind::Assumption(Assumption::Service(name)) => missing_service(name),
            ChangeKind::Assumption(fact) if self.what.is_empty() => {
                format!("it works only if {}", fact.statement())
            }
            _ => self.what.clone(),
        };
        let mut keys = vec![text.clone()];
        if let ChangeKind::Assumption(
            fact @ (Assumption::Variable(path) | Assumption::Secret(path)),
        ) = &self.kind
        {
            let items = queries::keys_for(fact, queries);
            keys.extend(items.iter().map(|item| format!("{path}:{item}")));
        }
        let mut finding = RunFindingKind::Substitute
            .with(text)
            .naming(outline.place(&self.spot));
        if let Some(option) = option {
            finding = finding.with_remedy(". ", format!("To test it, add `{option}`"));
        }
        let owner = match self.kind {
            // The other tasks may need its program.
            ChangeKind::Assumption(Assumption::Program(_)) => String::new(),
            _ => self.spot.owner.clone(),
        };
        Some(Substitute {
            owner,
            stage,
            finding,
            keys,
        })
    }
}

/// Returns whether a task's own program has no network namespace of its own.
pub(crate) fn runs_in_client_network(task: &Value) -> bool {
    !is_stand_in(task) && (task["Driver"] != "docker" || task["Config"]["network_mode"] == "host")
}

impl FittedJob {
    /// Returns whether a program, or the download of an artifact, connects from a client's own network.
    pub fn uses_client_network(&self) -> bool {
        all_tasks(&self.job)
            .any(|(_, task)| runs_in_client_network(task) || !list(task, "Artifacts").is_empty())
    }

    /// Returns all that its tasks get in place of the real thing. `--fact` changes nothing about that.
    pub fn substitutes(&self, outline: &JobSourceMap) -> Vec<Substitute> {
        let (changes, queries) = (self.changes.all().iter(), queries::of_job(&self.job));
        let mut all =
            Vec::from_iter(changes.filter_map(|change| change.substitute(outline, &queries)));
        for query in queries {
            let function = query.call.function.as_str();
            if query.path().is_empty() && matches!(function, "key" | "nomadVar" | "secret") {
                let text = format!(
                    "only a client knows what `{function}` reads, so it got no placeholder"
                );
                all.push(Substitute {
                    stage: TaskStartStage::Templates,
                    keys: vec![text.clone()],
                    finding: RunFindingKind::Substitute
                        .with(text)
                        .naming(outline.place(&query.block)),
                    owner: query.block.owner,
                });
            }
        }
        all
    }
}
