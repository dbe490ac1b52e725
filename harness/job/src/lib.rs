//! Internal to `nomad-harness`: any release may change this crate.
//!
//! The user's jobs as data: their versions, services and source lines. [`adapt`] reads a job file, and fits it to a
//! cluster.

pub mod adapt;
pub mod endpoint;
mod forced_replacement;
pub mod http_check;
pub mod json;
mod locations;
mod name;
pub mod observed;
pub mod stage;

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::endpoint::ServiceEndpoint;
pub use self::endpoint::request_of;
pub use self::locations::GroupSetting;
pub use self::locations::JobSettingLocations;
pub use self::name::JobName;
pub use self::stage::JobStages;
use crate::adapt::{NETWORK_TASK, is_stand_in};
use crate::json::{all_tasks, count, field_texts, list, list_mut, services, text};

/// Nomad's defaults for `min_healthy_time` and `kill_timeout`, in nanoseconds.
const DEFAULT_MIN_HEALTHY_NANOS: u64 = 10_000_000_000;
pub const DEFAULT_KILL_TIMEOUT_NANOS: u64 = 5_000_000_000;

/// The `min_healthy_time` of an old version that only has to pass its checks.
const BRIEF_NANOS: u64 = 1_000_000;

/// Nomad's default for `healthy_deadline`.
const DEFAULT_HEALTHY_DEADLINE: Duration = Duration::from_mins(5);

/// A service of a job, and how to check it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnService {
    /// Its name; if no service is registered for the port, the name of the port.
    pub name: String,
    pub job: String,
    /// The label of its port.
    pub port: String,
    /// The path for HTTP requests; without it, only the port is checked.
    pub path: Option<String>,
}

impl OwnService {
    /// Returns the name of a measurement of this service in the report, because there may be several
    /// services.
    pub fn measure_name(&self, name: &str) -> String {
        let label = if self.name == self.job {
            self.job.clone()
        } else {
            format!("{}_{}", self.job, self.name)
        };
        format!("{}_{name}", as_word(&label))
    }
}

/// Returns a text as a part of the name of a measurement or a variable.
pub fn as_word(text: &str) -> String {
    text.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

/// When the tasks of a job run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobKind {
    Service,
    System,
    Batch,
    Periodic,
    /// It is only registered. So is a periodic job that is disabled.
    Parameterized,
    /// A parameterized job that the run dispatches once.
    Dispatched,
}

impl JobKind {
    /// Returns whether its tasks run in jobs that it starts.
    pub fn has_children(self) -> bool {
        matches!(self, Self::Periodic | Self::Dispatched)
    }
}

/// The allocations that a job must have, and the checks that they must pass.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExpectedAllocations {
    pub kind: JobKind,
    /// The number of instances of each group.
    pub counts: Vec<(String, usize)>,
    pub has_deployments: bool,
    /// Whether a batch job must have finished, and not only begun.
    #[serde(default)]
    pub must_end: bool,
    /// The services whose checks must pass.
    pub endpoints: Vec<ServiceEndpoint>,
    /// How long after its start an instance is given to open the ports that have no check, or a batch job to end.
    #[serde(default)]
    pub grace: Duration,
}

/// One version of a user's job, with the places of its settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UserJobVersion {
    /// In the API's format.
    pub job: Value,
    pub lines: JobSettingLocations,
}

impl UserJobVersion {
    fn without_lines(job: Value) -> Self {
        Self {
            job,
            lines: JobSettingLocations::default(),
        }
    }

    /// Returns a group in the API's format.
    pub fn group(&self, name: &str) -> &Value {
        named(self.groups(), name)
    }

    pub fn groups(&self) -> &[Value] {
        list(&self.job, "TaskGroups")
    }

    /// Returns the `update` blocks of the groups that have instances.
    fn updates(&self) -> impl Iterator<Item = &Value> {
        let groups = self.groups().iter().filter(|group| count(group) > 0);
        groups.map(|group| &group["Update"])
    }

    pub fn stand_ins(&self) -> usize {
        all_tasks(&self.job)
            .filter(|(_, task)| is_stand_in(task))
            .count()
    }

    pub fn substitute_keys(&self) -> impl Iterator<Item = &String> {
        self.lines
            .substitutes
            .iter()
            .flat_map(|substitute| &substitute.keys)
    }

    pub fn has_own_program(&self, group: &str) -> bool {
        let mut tasks = list(self.group(group), "Tasks").iter();
        tasks.any(|task| !is_stand_in(task) && task["Name"] != NETWORK_TASK)
    }

    pub fn task(&self, group: &str, name: &str) -> &Value {
        named(list(self.group(group), "Tasks"), name)
    }
}

fn named<'v>(all: &'v [Value], name: &str) -> &'v Value {
    let found = all.iter().find(|entry| entry["Name"] == name);
    found.unwrap_or(&Value::Null)
}

/// Why a job starts in its version from before the change of `--since`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OldVersionUse {
    /// The new version is rolled out over it.
    Rollout,
    /// It only shows how far the new version must get, and is removed before that starts.
    Comparison,
}

/// A choice among a job's groups. A group that pauses, such as a database, may make requests to the others fail, so
/// these are stopped in different runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub enum StoppedGroups {
    #[default]
    All,
    /// Those with several instances or with canaries, which promise to lose no request in a deployment.
    Redundant,
    Single,
}

/// A job that a scenario must watch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScenarioJob {
    pub id: String,
    pub first: UserJobVersion,
    /// The version that a rollout uses, if the user has given one.
    pub next: Option<UserJobVersion>,
    pub kind: JobKind,
    pub endpoints: Vec<ServiceEndpoint>,
    /// How many instances run. If the job runs on every client, this is the number of clients.
    pub instances: usize,
    /// How long it may take to replace all its instances one after the other.
    pub replacement_time: Duration,
    /// The IDs of the jobs whose services it uses.
    #[serde(default)]
    pub needs: Vec<String>,
    #[serde(default)]
    pub template_changes: Vec<crate::adapt::TemplateChange>,
    /// The groups of a system job that were seen running on only one client.
    #[serde(default)]
    on_one_client: Vec<String>,
    /// Is set if its first version is from before the change of `--since`.
    #[serde(default)]
    pub old_version: Option<OldVersionUse>,
    /// How far that version has got in an earlier run.
    #[serde(default)]
    pub old_stages: Option<JobStages>,
    /// With `--since`: whether one crash decides. Either the old version is skipped, or it has started without any.
    #[serde(default)]
    pub ends_at_first_crash: bool,
    /// The keys of the substitutes with which its first version has worked in an earlier run.
    #[serde(default)]
    pub worked_with: BTreeSet<String>,
}

impl ScenarioJob {
    /// Reads the details of a job in the API's format. `stand_ins` are the tasks that are replaced by the
    /// built-in workload. `next` is the version that a rollout uses; by default, only the job's metadata
    /// changes. A group gets new allocations if `next` changes how they start or stop.
    pub fn new(job: Value, mut next: Option<Value>, stand_ins: &[String], clients: usize) -> Self {
        if let Some(next) = &mut next {
            forced_replacement::replace_changed_groups(&job, next);
        }

        let kind = match text(&job, "Type") {
            _ if !job["ParameterizedJob"].is_null() => JobKind::Parameterized,
            _ if job["Periodic"]["Enabled"] == false => JobKind::Parameterized,
            _ if !job["Periodic"].is_null() => JobKind::Periodic,
            "batch" | "sysbatch" => JobKind::Batch,
            "system" => JobKind::System,
            _ => JobKind::Service,
        };
        let (mut instances, mut total_time) = (0, Duration::ZERO);
        for group in list(&job, "TaskGroups") {
            let of_group = match kind {
                JobKind::System => clients,
                _ => count(group),
            };
            instances += of_group;
            total_time += replacement_time(group, of_group);
        }
        Self {
            id: text(&job, "ID").to_owned(),
            kind,
            endpoints: endpoint::of_job(&job, stand_ins),
            instances,
            replacement_time: total_time,
            needs: Vec::new(),
            template_changes: Vec::new(),
            on_one_client: Vec::new(),
            old_version: None,
            old_stages: None,
            ends_at_first_crash: false,
            worked_with: BTreeSet::new(),
            next: next.map(UserJobVersion::without_lines),
            first: UserJobVersion::without_lines(job),
        }
    }

    /// Adds the places of its settings, and of those of its next version.
    pub fn with_lines(mut self, first: JobSettingLocations, next: JobSettingLocations) -> Self {
        self.first.lines = first;
        if let Some(version) = &mut self.next {
            version.lines = next;
        }
        self
    }

    /// Returns whether it runs until it is stopped, so that its services can be watched.
    pub fn is_service(&self) -> bool {
        matches!(self.kind, JobKind::Service | JobKind::System)
    }

    /// Returns the job after a rollout, as far as it was given.
    pub fn last(&self) -> &UserJobVersion {
        self.next.as_ref().unwrap_or(&self.first)
    }

    pub fn is_system(&self) -> bool {
        self.kind == JobKind::System
    }

    pub fn has_next(&self) -> bool {
        self.next.is_some()
    }

    /// Shortens the start of the version that a change replaces, which is not under test. Its `min_healthy_time` stays if
    /// no check shows that it works, or if its crash during the rollout could be due to another group's new version.
    pub fn hurry_old_version(&mut self) {
        if let [group] = list_mut(&mut self.first.job, "TaskGroups")
            && group["Update"].is_object()
            && matches!(text(&group["Update"], "HealthCheck"), "" | "checks")
            && services(group).any(|(_, service)| !list(service, "Checks").is_empty())
        {
            group["Update"]["MinHealthyTime"] = BRIEF_NANOS.into();
            check_every_second(group);
            list_mut(group, "Tasks")
                .iter_mut()
                .for_each(check_every_second);
        }
    }

    /// Returns for how long the old version would have had to stay healthy, if [`Self::hurry_old_version`] has spared it.
    pub fn skipped_healthy_time(&self) -> Option<Duration> {
        let nanos = |version: &UserJobVersion| {
            version.groups().first()?["Update"]["MinHealthyTime"].as_u64()
        };
        let usual = nanos(self.next.as_ref()?).unwrap_or(DEFAULT_MIN_HEALTHY_NANOS);
        (nanos(&self.first)? == BRIEF_NANOS).then(|| Duration::from_nanos(usual))
    }

    /// Forgets the next version. With `is_rolled_out`, that one runs from now on.
    pub fn end_rollout(&mut self, is_rolled_out: bool, clients: usize) {
        self.old_version = None;
        if let Some(next) = self.next.take()
            && is_rolled_out
        {
            *self = Self {
                endpoints: self.endpoints_of(&next.job),
                needs: std::mem::take(&mut self.needs),
                old_stages: self.old_stages.take(),
                template_changes: std::mem::take(&mut self.template_changes),
                ..Self::new(next.job, None, &[], clients)
                    .with_lines(next.lines, JobSettingLocations::default())
            };
        }
    }

    /// Returns the services of its next version. One that must answer now must do so then.
    fn endpoints_of(&self, next: &Value) -> Vec<ServiceEndpoint> {
        let mut endpoints = endpoint::of_job(next, &[]);
        for new in &mut endpoints {
            new.is_optional &= self
                .endpoints
                .iter()
                .all(|old| old.is_optional || old.service != new.service);
        }
        endpoints
    }

    /// Returns whether a group has one instance. That promises to come back with its data, not to answer all the time.
    pub fn is_single(&self, group: &str) -> bool {
        self.kind == JobKind::Service && count(self.first.group(group)) == 1
    }

    /// Records the groups of a system job that run on only one client.
    pub fn set_groups_on_one_client(&mut self, groups: Vec<String>) {
        self.on_one_client = groups;
    }

    /// Returns whether no other instance of a group can answer while one is replaced.
    pub fn runs_alone(&self, group: &str) -> bool {
        self.is_single(group) || self.on_one_client.iter().any(|name| name == group)
    }

    pub fn single_groups(&self) -> impl Iterator<Item = &str> {
        field_texts(&self.first.job, "TaskGroups", "Name").filter(|name| self.is_single(name))
    }

    /// Returns whether a group with one instance runs a program of the user. The restart of a stand-in shows nothing.
    pub fn is_worth_restarting(&self) -> bool {
        let mut singles = self.single_groups();
        singles.any(|group| self.last().has_own_program(group))
    }

    pub fn has_canary(&self, group: &str) -> bool {
        self.last().group(group)["Update"]["Canary"].as_u64() > Some(0)
    }

    /// Returns how long Nomad lets its instances take to become healthy, one after the other.
    pub fn time_to_start(&self) -> Duration {
        let groups = self.first.groups().iter().chain(self.last().groups());
        groups
            .map(healthy_deadline)
            .max()
            .unwrap_or_default()
            .saturating_mul(u32::try_from(self.instances).unwrap_or(u32::MAX))
    }

    /// Returns its version before or after its rollout.
    fn version(&self, is_updated: bool) -> &UserJobVersion {
        if is_updated { self.last() } else { &self.first }
    }

    /// Returns whether Nomad creates a deployment for it, before or after its rollout.
    pub fn has_deployment(&self, is_updated: bool) -> bool {
        let mut updates = self.version(is_updated).updates();
        self.kind == JobKind::Service && updates.any(|update| update["MaxParallel"] != 0)
    }

    /// Lets the run dispatch a parameterized job, if that requires no input.
    pub fn allow_dispatch(&mut self) {
        let parameters = &self.first.job["ParameterizedJob"];
        if parameters.is_object()
            && parameters["Payload"] != "required"
            && list(parameters, "MetaRequired").is_empty()
            && self.first.job["Periodic"].is_null()
        {
            self.kind = JobKind::Dispatched;
        }
    }

    /// Returns the groups of which `job-stop` stops an allocation. How a stand-in stops shows nothing.
    pub fn groups_to_stop(&self, which: StoppedGroups) -> Vec<String> {
        let mut names = Vec::new();
        for group in self.last().groups() {
            let name = text(group, "Name");
            let pauses = !self.is_system() && count(group) == 1 && !self.has_canary(name);
            let is_chosen = match which {
                StoppedGroups::All => true,
                StoppedGroups::Redundant => !pauses,
                StoppedGroups::Single => pauses,
            };
            if is_chosen && count(group) > 0 && self.last().has_own_program(name) {
                names.push(name.to_owned());
            }
        }
        names
    }

    /// Returns the highest number of instances that can be replaced at the same time, according to its file.
    pub fn max_parallel(&self) -> u64 {
        let all = self
            .last()
            .updates()
            .filter_map(|update| update["MaxParallel"].as_u64());
        all.max().unwrap_or(1).max(1)
    }

    /// Returns how long after a service has moved a template may still restart or signal one of its tasks.
    pub fn template_delay(&self) -> Option<Duration> {
        // Nomad's default for both `wait.min` and `splay`.
        const DEFAULT: Duration = Duration::from_secs(5);
        const LONGEST: Duration = Duration::from_secs(30);
        const RESTART: Duration = Duration::from_secs(3);
        let time = |value: &Value| value.as_u64().map_or(DEFAULT, Duration::from_nanos);
        let mut longest = None;
        for template in all_tasks(&self.last().job).flat_map(|(_, task)| list(task, "Templates")) {
            let text = text(template, "EmbeddedTmpl").to_lowercase();
            if template["ChangeMode"] != "noop"
                && (text.is_empty() || text.replace(".service.", "").contains("service"))
            {
                let delay = time(&template["Wait"]["Min"]) + time(&template["Splay"]) + RESTART;
                longest = longest.max(Some(delay.min(LONGEST)));
            }
        }
        longest
    }

    pub fn has_canaries_to_promote(&self) -> bool {
        self.last()
            .updates()
            .any(|update| update["Canary"].as_u64() > Some(0) && update["AutoPromote"] != true)
    }

    /// Returns what must run before or after its rollout. With `answering`, its checks must pass, too.
    pub fn expected(&self, is_updated: bool, answering: bool) -> ExpectedAllocations {
        let version = self.version(is_updated);
        let groups = version.groups().iter();
        let endpoints = if !answering {
            Vec::new()
        } else if is_updated && self.next.is_some() {
            self.endpoints_of(&version.job)
        } else {
            self.endpoints.clone()
        };
        ExpectedAllocations {
            kind: self.kind,
            counts: groups
                .map(|group| (text(group, "Name").to_owned(), count(group)))
                .collect(),
            has_deployments: self.has_deployment(is_updated),
            must_end: false,
            grace: Duration::ZERO,
            endpoints,
        }
    }
}

pub fn is_poststop(task: &Value) -> bool {
    task["Lifecycle"]["Hook"] == "poststop"
}

/// Gives the checks of a group or a task the shortest `interval` that Nomad allows, unless their failures restart it.
fn check_every_second(owner: &mut Value) {
    let services = list_mut(owner, "Services").iter_mut();
    for service in services.filter(|service| service["CheckRestart"].is_null()) {
        for check in list_mut(service, "Checks") {
            if check["CheckRestart"].is_null() && check["Type"] != "script" {
                check["Interval"] = 1_000_000_000.into();
            }
        }
    }
}

pub fn healthy_deadline(group: &Value) -> Duration {
    group["Update"]["HealthyDeadline"]
        .as_u64()
        .filter(|nanos| *nanos > 0)
        .map_or(DEFAULT_HEALTHY_DEADLINE, Duration::from_nanos)
}

/// Returns how long it takes to replace a group's instances one after the other, according to the job's file.
fn replacement_time(group: &Value, count: usize) -> Duration {
    let healthy_times = ["Update", "Migrate"].map(|block| {
        group[block]["MinHealthyTime"]
            .as_u64()
            .unwrap_or(DEFAULT_MIN_HEALTHY_NANOS)
    });
    let stop_times = list(group, "Tasks").iter().map(|task| {
        let kill_timeout = task["KillTimeout"]
            .as_u64()
            .unwrap_or(DEFAULT_KILL_TIMEOUT_NANOS);
        kill_timeout + task["ShutdownDelay"].as_u64().unwrap_or(0)
    });
    let per_instance = healthy_times.into_iter().max().unwrap_or(0)
        + stop_times.max().unwrap_or(0)
        + group["ShutdownDelay"].as_u64().unwrap_or(0);
    Duration::from_nanos(per_instance) * u32::try_from(count).unwrap_or(u32::MAX)
}
