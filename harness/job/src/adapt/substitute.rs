//! What a task gets here in place of the real thing. If it then does not start, that says nothing about its job.

use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::remedy::UserOption;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Assumption, ChangeKind, FittedJob, JobChange, JobSourceMap, is_stand_in, queries};
use crate::json::{all_tasks, list};
use crate::stage::TaskStage;

/// What a substitute changes for a task. That decides which failures it can explain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Effect {
    /// Any setting may differ, also the limit of its memory.
    Settings,
    /// Its templates read other values.
    TemplateData,
    /// One of its volumes is empty.
    VolumeData,
    /// It can stop at this stage, or at any later one.
    From(TaskStage),
}

/// How a task has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskFailure {
    OutOfMemory,
    /// Its `config` does not fit the driver's schema, and uses no variable that a template could set.
    Schema,
    /// Its driver has refused a `config` that takes nothing from a template or a volume.
    Config,
    At(TaskStage),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Substitute {
    /// The task or the group that gets it; empty for the whole job.
    owner: String,
    effect: Effect,
    /// What was replaced, and how the user supplies it.
    pub finding: RunFinding,
    /// Identify it in any version of the job, without a place. A secret has one for each of its items.
    #[serde(default)]
    pub keys: Vec<String>,
}

impl Substitute {
    fn for_programs(finding: RunFinding) -> Self {
        Self {
            owner: String::new(),
            effect: Effect::From(TaskStage::Started),
            keys: vec![finding.text.clone()],
            finding,
        }
    }

    /// Returns the substitute for a job whose programs do not run here, although this one needs them.
    pub fn missing_job(id: &str) -> Self {
        let text = format!("it needs the job `{id}`, whose programs do not run here");
        Self::for_programs(RunFindingKind::Substitute.with(text))
    }

    /// Returns the substitute for a key, a variable or a secret for which a template has waited in vain.
    pub fn missing_data(fact: &Assumption) -> Self {
        let text = format!("it works only if {}", fact.statement());
        let mut finding = RunFindingKind::Substitute.with(text);
        if let Some(option) = fact.option() {
            finding = finding.with_remedy(". ", format!("To test it, add {option}"));
        }
        Self::for_programs(finding)
    }

    /// Returns the substitute for a host outside of the cluster: a name that did not resolve, or else a refused connection.
    pub fn closed_network(name: Option<&str>, is_of_client: bool) -> Self {
        let network = if is_of_client {
            "the closed network of its client"
        } else {
            "its closed network"
        };
        let text = match name {
            Some(name) => format!("`{name}` did not resolve in {network}"),
            None => format!("{network} refused a connection to the outside"),
        };
        let host = name.unwrap_or("HOST");
        let remedy = format!(
            "A cluster that is started with {} reaches the real host. For `job test`, \
             `supporting_job \"FILE\" {{ hosts = {{ \"{host}\" = \"SERVICE\" }} }}` in rehearse.hcl starts a substitute",
            UserOption::AllowHost.with_quoted(host)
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

    /// Returns whether it can make a task, such as `web.server`, fail in this way.
    pub fn can_explain(&self, task: &str, failure: TaskFailure) -> bool {
        let is_own = self.owner.is_empty()
            || task == self.owner
            || task.starts_with(&format!("{}.", self.owner));
        let fits = match (self.effect, failure) {
            (Effect::Settings, _) => true,
            (_, TaskFailure::OutOfMemory | TaskFailure::Schema) => false,
            (Effect::TemplateData | Effect::VolumeData, TaskFailure::Config) => false,
            (Effect::TemplateData, TaskFailure::At(_)) => true,
            (Effect::VolumeData, TaskFailure::At(stage)) => stage >= TaskStage::Prepared,
            (Effect::From(first), TaskFailure::Config) => first <= TaskStage::Prepared,
            (Effect::From(first), TaskFailure::At(stage)) => first <= stage,
        };
        is_own && fits
    }
}

/// Returns `None` if, despite an assumption, the task gets all that it would get in production.
#[rustfmt::skip]
fn effect_of(fact: &Assumption, change: &JobChange) -> Option<Effect> {
    use Assumption::*;
    let is_for_task = change.spot.owner.contains('.');
    match fact {
        JobVariable(..) => Some(Effect::Settings),
        Size("memory", _) if !change.what.is_empty() => Some(Effect::Settings),
        Variable(_) | Secret(_) | Key(_) | Vault | VaultEngine(_) | Service(_) => Some(Effect::TemplateData),
        Consul | Connect if is_for_task => Some(Effect::TemplateData),
        Rendered | Download | WithheldDownload | HostPath(_) | NotSimulated(_) => Some(Effect::From(TaskStage::Placed)),
        DockerOption(_) | Storage(_) if change.what.is_empty() => None,
        DockerOption(_) | Storage(_) | Network(_) | FreePort(_) | Exec | User(_) | Owner(_) => Some(Effect::From(TaskStage::Prepared)),
        Program(_) | Connect | Dns | Check(_) => Some(Effect::From(TaskStage::Started)),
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
        let (effect, option) = match &self.kind {
            ChangeKind::Assumption(fact) => (effect_of(fact, self)?, fact.option()),
            ChangeKind::EmptyVolume(option) => (Effect::VolumeData, option.clone()),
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
            finding = finding.with_remedy(". ", format!("To test it, add {option}"));
        }
        let owner = match self.kind {
            // The other tasks may need its program.
            ChangeKind::Assumption(Assumption::Program(_)) => String::new(),
            _ => self.spot.owner.clone(),
        };
        Some(Substitute {
            owner,
            effect,
            finding,
            keys,
        })
    }
}

/// Returns whether a task's own program has no network namespace of its own.
pub fn runs_in_client_network(task: &Value) -> bool {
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
                    effect: Effect::TemplateData,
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
