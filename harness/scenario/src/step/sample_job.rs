//! Submits a job that is described by a few traits. It is built for the cluster's version of Nomad, so that one scenario
//! runs on a version with a bug and on the one that fixes it.

use rehearse_nomad::target::Capability;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, KeywordArguments, Topic};

pub(crate) const GROUPS: [&str; 2] = ["a", "b"];
const SECOND: u64 = 1_000_000_000;
const SMALL_CPU: u64 = 20;

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "sample_job",
    topic: Topic::Jobs,
    about: "on a local cluster of real Nomad, submits a job whose tasks only sleep, or a new version of it. Its timers \
            are short, and what the version of Nomad lacks is left out",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Text, "its ID"),
        ArgumentSyntax::optional(
            "type",
            ArgumentType::Choice(&["service", "system", "batch", "periodic"]),
            "default: `\"service\"`. A periodic job runs only at `force_periodic`",
        ),
        ArgumentSyntax::optional("count", ArgumentType::Count, "of the group `a`; default: 1"),
        ArgumentSyntax::optional(
            "second_group",
            ArgumentType::Flag,
            "`true`: there is also a group `b`, with one small task and no constraint",
        ),
        ArgumentSyntax::optional(
            "release",
            ArgumentType::Count,
            "an environment variable, so a change is a destructive update",
        ),
        ArgumentSyntax::optional(
            "tag",
            ArgumentType::Count,
            "a service tag, so a change is an in-place update",
        ),
        ArgumentSyntax::optional(
            "cpu",
            ArgumentType::Rate,
            "MHz for each task of `a`; default: 20",
        ),
        ArgumentSyntax::optional("max_parallel", ArgumentType::Rate, "in updates; default: 1"),
        ArgumentSyntax::optional(
            "canary",
            ArgumentType::Count,
            "how many canaries; for a system job, on how many thirds of the nodes",
        ),
        ArgumentSyntax::optional(
            "auto_promote",
            ArgumentType::Flag,
            "`true`: healthy canaries are promoted",
        ),
        ArgumentSyntax::optional(
            "restarts",
            ArgumentType::Flag,
            "`true`: a task that exits is restarted; default: it is rescheduled",
        ),
        ArgumentSyntax::optional(
            "disconnect",
            ArgumentType::Choice(&[
                "best_score",
                "keep_original",
                "keep_replacement",
                "no_replacement",
            ]),
            "allocations outlast an hour without their client's heartbeats, with this strategy",
        ),
        ArgumentSyntax::optional(
            "lifecycle",
            ArgumentType::Choice(&["prestart", "sidecar", "poststart", "poststop"]),
            "`a` has a second task of this kind",
        ),
        ArgumentSyntax::optional(
            "distinct_hosts",
            ArgumentType::Flag,
            "`true`: `a` has this constraint",
        ),
        ArgumentSyntax::optional(
            "only_on",
            ArgumentType::Text,
            "a constraint of `a`: a regular expression for node names",
        ),
        ArgumentSyntax::optional(
            "prefers",
            ArgumentType::Text,
            "an affinity of `a`: a node's name",
        ),
    ],
    example: "sample_job {\n  job   = \"web\"\n  count = 3\n}",
    build: |statement| Step::SampleJob(SampleJob::of(&statement.args)),
    ..StepSyntax::USUAL
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JobType {
    #[default]
    Service,
    System,
    Batch,
    Periodic,
}

/// Whether Nomad replaces a sample job's allocation on a disconnected client, and which one it keeps when the client
/// returns.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DisconnectStrategy {
    BestScore,
    KeepOriginal,
    KeepReplacement,
    NoReplacement,
}

/// The `lifecycle` hook of a task in a sample job.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SampleTaskLifecycle {
    Prestart,
    Sidecar,
    Poststart,
    Poststop,
}

/// Its fields are serialized as the arguments of [`FORM`].
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct SampleJob {
    pub(crate) job: String,
    #[serde(rename = "type")]
    pub(crate) job_type: JobType,
    pub(crate) count: Option<u64>,
    pub(crate) second_group: bool,
    pub(crate) release: Option<u64>,
    pub(crate) tag: Option<u64>,
    pub(crate) cpu: Option<u64>,
    pub(crate) max_parallel: Option<u64>,
    pub(crate) canary: Option<u64>,
    pub(crate) auto_promote: bool,
    pub(crate) restarts: bool,
    pub(crate) disconnect: Option<DisconnectStrategy>,
    pub(crate) lifecycle: Option<SampleTaskLifecycle>,
    pub(crate) distinct_hosts: bool,
    pub(crate) only_on: Option<String>,
    pub(crate) prefers: Option<String>,
}

impl Action for SampleJob {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let version = context
            .target
            .engine()
            .version
            .parse()
            .map_err(StepError::inconclusive)?;
        super::submit::register(context, &self.job, &self.for_api(&version)).await
    }

    /// The plan for a live cluster cannot announce the job, and only local clusters can add clients.
    fn needs(&self) -> Vec<Capability> {
        vec![Capability::RealNomad, Capability::AddClient]
    }

    fn jobs(&self) -> Vec<String> {
        vec![self.job.clone()]
    }
}

impl SampleJob {
    fn of(args: &KeywordArguments) -> Self {
        Self {
            job: args.text("job"),
            job_type: args.opt_choice("type").unwrap_or_default(),
            count: args.opt_count("count"),
            second_group: args.is_on("second_group"),
            release: args.opt_count("release"),
            tag: args.opt_count("tag"),
            cpu: args.opt_count("cpu"),
            max_parallel: args.opt_count("max_parallel"),
            canary: args.opt_count("canary"),
            auto_promote: args.is_on("auto_promote"),
            restarts: args.is_on("restarts"),
            disconnect: args.opt_choice("disconnect"),
            lifecycle: args.opt_choice("lifecycle"),
            distinct_hosts: args.is_on("distinct_hosts"),
            only_on: args.opt_text("only_on"),
            prefers: args.opt_text("prefers"),
        }
    }

    /// Returns the arguments that are set, apart from the ID, with their values in HCL.
    pub(crate) fn traits(&self) -> Vec<(&'static str, String)> {
        let fields = json!(self);
        let all = FORM.args[1..]
            .iter()
            .map(|arg| (arg.name, &fields[arg.name]));
        let set = all.filter(|(_, value)| !matches!(value, Value::Null | Value::Bool(false)));
        set.map(|(name, value)| (name, value.to_string())).collect()
    }

    fn is_batch(&self) -> bool {
        matches!(self.job_type, JobType::Batch | JobType::Periodic)
    }

    fn for_api(&self, version: &Version) -> Value {
        let mut groups = vec![self.group(GROUPS[0], version)];
        if self.second_group {
            let plain = Self {
                count: None,
                cpu: None,
                canary: self.canary.map(|canary| canary.min(1)),
                lifecycle: None,
                distinct_hosts: false,
                only_on: None,
                prefers: None,
                ..self.clone()
            };
            groups.push(plain.group(GROUPS[1], version));
        }
        let mut job = json!({ "ID": self.job, "Type": self.job_type, "Datacenters": ["*"], "TaskGroups": groups });
        if self.job_type == JobType::Periodic {
            job["Type"] = json!(JobType::Batch);
            job["Periodic"] = json!({ "Spec": "0 0 29 2 *", "SpecType": "cron" });
        }
        job
    }

    fn group(&self, name: &str, version: &Version) -> Value {
        const NODE: &str = "${node.unique.name}";
        let mut constraints = Vec::new();
        if self.distinct_hosts {
            constraints.push(json!({ "Operand": "distinct_hosts", "RTarget": "true" }));
        }
        if let Some(pattern) = &self.only_on {
            constraints.push(json!({ "LTarget": NODE, "Operand": "regexp", "RTarget": pattern }));
        }
        // Nomad never reschedules a system job.
        let attempts = if self.restarts || self.job_type == JobType::System {
            100
        } else {
            0
        };
        let mut group = json!({
            "Name": name,
            "Count": self.count.unwrap_or(1),
            "Constraints": constraints,
            "Tasks": self.tasks(),
            "EphemeralDisk": { "SizeMB": 10 },
            "RestartPolicy": { "Attempts": attempts, "Delay": SECOND, "Interval": 600 * SECOND, "Mode": "fail" },
            "Services": [{ "Name": "sample", "Provider": "nomad", "Tags": [format!("tag-{}", self.tag.unwrap_or(0))] }],
            "Update": self.update(version),
        });
        if let Some(node) = &self.prefers {
            group["Affinities"] =
                json!([{ "LTarget": NODE, "Operand": "=", "RTarget": node, "Weight": 100 }]);
        }
        if self.job_type != JobType::System {
            group["ReschedulePolicy"] = json!({ "Unlimited": true, "Attempts": 0, "Interval": 0, "Delay": 5 * SECOND, "DelayFunction": "constant" });
        }
        if self.job_type == JobType::Service {
            group["Migrate"] = json!({ "HealthCheck": "task_states", "MinHealthyTime": SECOND });
        }
        let hour = 3600 * SECOND;
        match self.disconnect {
            None => {}
            Some(_) if (version.major, version.minor) < (1, 8) => {
                group["MaxClientDisconnect"] = json!(hour)
            }
            Some(DisconnectStrategy::NoReplacement) => {
                group["Disconnect"] = json!({ "LostAfter": hour, "Replace": false })
            }
            Some(strategy) => {
                group["Disconnect"] =
                    json!({ "LostAfter": hour, "Replace": true, "Reconcile": strategy })
            }
        }
        group
    }

    fn update(&self, version: &Version) -> Value {
        let canary = self.canary.unwrap_or(0);
        let canary = match self.job_type {
            JobType::Service => canary,
            JobType::System if (version.major, version.minor) >= (1, 11) => canary.min(3) * 33,
            _ => return Value::Null,
        };
        json!({
            "MaxParallel": self.max_parallel.unwrap_or(1),
            "Canary": canary,
            "AutoPromote": self.auto_promote && canary > 0,
            "HealthCheck": "task_states",
            "MinHealthyTime": SECOND,
            "HealthyDeadline": 30 * SECOND,
            // A deployment that waits for a node must not fail, because nothing would be placed afterwards.
            "ProgressDeadline": 3600 * SECOND,
        })
    }

    fn tasks(&self) -> Vec<Value> {
        const FOREVER: &str = "1000000";
        let mut tasks = vec![self.task("main", if self.is_batch() { "4" } else { FOREVER })];
        if let Some(lifecycle) = self.lifecycle {
            let (hook, is_sidecar) = match lifecycle {
                SampleTaskLifecycle::Prestart => ("prestart", false),
                SampleTaskLifecycle::Sidecar => ("prestart", true),
                SampleTaskLifecycle::Poststart => ("poststart", true),
                SampleTaskLifecycle::Poststop => ("poststop", false),
            };
            let mut task = self.task(hook, if is_sidecar { FOREVER } else { "0" });
            task["Lifecycle"] = json!({ "Hook": hook, "Sidecar": is_sidecar });
            tasks.push(task);
        }
        tasks
    }

    fn task(&self, name: &str, seconds: &str) -> Value {
        json!({
            "Name": name,
            "Driver": "raw_exec",
            "Config": { "command": "sleep", "args": [seconds] },
            "Env": { "RELEASE": self.release.unwrap_or(0).to_string() },
            "Resources": { "CPU": self.cpu.unwrap_or(SMALL_CPU), "MemoryMB": 64 },
            // A process that collects logs would double the cost of a start.
            "LogConfig": { "Disabled": true, "MaxFiles": 1, "MaxFileSizeMB": 1 },
        })
    }
}

impl std::fmt::Display for SampleJob {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let traits = self
            .traits()
            .into_iter()
            .map(|(name, value)| format!("{name} = {value}"));
        write!(
            f,
            "submit `{}` with {}",
            self.job,
            rehearse_nomad::lists::joined(traits)
        )
    }
}
