//! Adapts the jobs of users to a cluster that does not offer everything that they need.
//!
//! The files are not changed. Missing parts are replaced: a driver by the built-in workload, Consul services
//! by Nomad's own, a bridge network by the clients' network. Each replacement has a [`ChangeKind`], so that it is
//! clear what a result proves.
//!
//! `substitute.rs` lists what a task gets in place of the real thing.
//! `withheld.rs` keeps placeholders from registries and other servers.
//! With `--like`, `real_nodes.rs` first asks the inventory whether production would take the job, and `room.rs`
//! whether the twin can judge its room.

mod addresses;
mod assumption;
mod change;
mod companions;
mod constraints;
mod containers;
mod exec;
mod features;
mod folders;
mod given_texts;
pub(crate) mod items;
mod job_file;
mod left_out;
mod malformed;
mod missing_parts;
mod networks;
mod new_assumptions;
mod nomad_reading;
mod own_program;
mod places;
mod profile;
mod programs;
pub(crate) mod provided;
pub mod queries;
mod real_nodes;
mod requirement;
mod room;
mod services;
mod shape;
mod sizes;
mod source_map;
mod stand_in_container;
mod substitute;
mod tasks;
mod template_change;
mod template_data;
mod together;
mod upstreams;
mod volumes;
mod withheld;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use rehearse_jobspec::jobspec::{self, JobspecError, Values};
use rehearse_jobspec::{RAW_EXEC_NOT_SIMULATED, types};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use assumption::Assumption;
pub use change::{ChangeKind, Changes, JobChange};
pub use companions::{fill_companions, place_secrets};
pub use containers::{TaskImage, TaskImageLogin, has_containers};
pub use features::{ClusterFeatures, ProductionFacts};
pub use job_file::{ParsedJobFile, written_api_job};
pub use nomad_reading::NomadReading;
pub use profile::JobProfile;
pub use provided::{create_given_variables, provide_variables, remove_variables, write_policy};
pub use queries::check_services;
pub use shape::ClusterShape;
pub use source_map::{JobSettingPath, JobSourceMap};
pub use substitute::Substitute;
pub use template_change::TemplateChange;
pub use template_data::NomadVariables;
pub use together::fit_to_each_other;
pub use withheld::WithheldParts;

pub use assumption::STAND_INS;
pub use containers::NETWORK_TASK;
pub use programs::path_in_task_dir;
pub use source_map::has_word;
pub use substitute::{TaskFailure, runs_in_client_network};
pub use tasks::is_stand_in;
pub use upstreams::PROXY_TASK;
pub use volumes::{volume_of_client, writable_volumes};

use crate::json::{self, all_tasks, list_mut, text};
use given_texts::JobOrigins;
use job_file::Content;

/// A difference between the job on the cluster and its file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobDifference {
    /// The group, or group and task, e.g. `web.server`; empty for the whole job.
    pub place: String,
    /// A description of the difference.
    pub what: String,
}

impl fmt::Display for JobDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place.as_str() {
            "" => f.write_str(&self.what),
            place => write!(f, "`{place}`: {}", self.what),
        }
    }
}

/// A job that the cluster can run, with the type of each change.
#[derive(Clone, Debug, Default)]
pub struct FittedJob {
    /// The job in the API's format.
    pub job: Value,
    /// The job before any change.
    pub written: Value,
    pub changes: Changes,
    /// Tasks that are replaced by the built-in workload, e.g. `web.server`.
    pub stand_ins: Vec<String>,
    /// The groups whose clients on a twin are the nodes that they have in production.
    pub(crate) on_real_nodes: BTreeSet<String>,
}

impl FittedJob {
    /// Takes a name such as `web.server`.
    pub fn has_task(&self, name: &str) -> bool {
        all_tasks(&self.job).any(|(setting_path, _)| setting_path.owner == name)
    }

    /// Returns whether any of its tasks is not a stand-in.
    pub fn has_own_program(&self) -> bool {
        all_tasks(&self.written).count() > self.stand_ins.len()
    }

    /// Returns the place of each task that names this image.
    pub fn paths_of_image(&self, image: &str) -> Vec<JobSettingPath> {
        let mut job = self.written.clone();
        containers::resolve_images(&mut job);
        all_tasks(&job)
            .filter(|(_, task)| task["Config"]["image"] == image)
            .map(|(setting_path, _)| setting_path.join("config.image"))
            .collect()
    }

    pub fn id(&self) -> &str {
        text(&self.job, "ID")
    }

    /// Returns the namespace in which the job runs here.
    pub fn namespace(&self) -> &str {
        queries::namespace(&self.job)
    }

    /// Returns the place and the source of each artifact that needs no headers, and the setting that has the source.
    pub fn artifacts_mut(&mut self) -> Vec<(JobSettingPath, String, &mut Value)> {
        let (job, mut found) = (self.job.clone(), Vec::new());
        let groups = list_mut(&mut self.job, "TaskGroups").iter_mut();
        for (group, same_group) in groups.zip(json::list(&job, "TaskGroups")) {
            let tasks = list_mut(group, "Tasks").iter_mut();
            for (task, (setting_path, same_task)) in tasks.zip(json::tasks(same_group)) {
                for (index, artifact) in list_mut(task, "Artifacts").iter_mut().enumerate() {
                    let headers = artifact["GetterHeaders"].as_object();
                    if headers.is_none_or(serde_json::Map::is_empty) {
                        let source = text(artifact, "GetterSource");
                        let source = folders::resolve(source, &job, same_group, same_task);
                        let setting_path = setting_path.join(&format!("artifact[{index}].source"));
                        found.push((setting_path, source, &mut artifact["GetterSource"]));
                    }
                }
            }
        }
        found
    }
}

/// A parsed job that is not adapted to a cluster yet.
#[derive(Clone, Debug)]
pub struct ParsedJob {
    job: Value,
    /// The file, and its parts that simulated agents ignore; `None` if Nomad itself parsed it.
    content: Option<Arc<Content>>,
    /// What was changed to parse the file.
    changes: Changes,
    origins: Arc<JobOrigins>,
}

/// Parses a job's file for simulated agents. Parts that they ignore are removed, and reported by
/// [`ParsedJob::fitted`].
///
/// Fails with all errors for which Nomad itself would refuse the file.
pub fn read(source: &str, values: &Values) -> Result<ParsedJob, Vec<JobspecError>> {
    let content = Content::parse(rehearse_hcl::without_mark(source), values);
    Arc::new(content.map_err(|error| vec![error])?).for_simulator(Changes::default())
}

impl ParsedJob {
    /// Uses a job that Nomad has parsed.
    pub fn of(mut job: Value) -> Self {
        rehearse_jobspec::drop_nulls(&mut job);
        Self {
            job,
            content: None,
            changes: Changes::default(),
            origins: Arc::default(),
        }
    }

    /// Returns the job for Nomad's validation: as written, but without what only production has.
    pub fn to_validate(&self, features: &ClusterFeatures) -> Value {
        let mut job = self.job.clone();
        json::remove_fields(
            &mut job,
            &["Multiregion", "Namespace", "NodePool", "Region"],
        );
        for group in list_mut(&mut job, "TaskGroups") {
            json::remove_fields(group, &["Consul"]);
            for task in list_mut(group, "Tasks") {
                json::remove_fields(task, &["Consul", "Schedule"]);
                json::remove_fields(&mut task["Resources"], &["NUMA"]);
                if !features.has_vault() {
                    json::remove_fields(task, &["Vault", "Secrets"]);
                }
            }
        }
        job
    }

    /// Returns the programs that its tasks call on their clients. The caller must check which of them are
    /// missing there.
    pub fn programs(&self) -> BTreeSet<String> {
        tasks::programs(&self.job)
    }

    /// Returns the images of its containers. The caller must check which of them are not available.
    pub fn images(&self, withheld: &WithheldParts) -> Vec<TaskImage> {
        containers::images(&self.job, withheld)
    }

    /// Adapts the job to a cluster.
    pub fn fitted(self, features: &ClusterFeatures) -> FittedJob {
        let mut adapted = fit(self.job, self.changes, features);
        if features.is_simulated()
            && let Ok(mut job) = serde_json::from_value::<types::Job>(adapted.job.clone())
        {
            // Simulated agents know these, but refuse them.
            job.all_at_once = false;
            let tasks = job
                .task_groups
                .iter_mut()
                .flat_map(|group| &mut group.tasks);
            let tasks = tasks.filter(|task| task.driver == "raw_exec");
            for config in tasks.filter_map(|task| task.config.as_mut()) {
                config.retain(|key, _| !RAW_EXEC_NOT_SIMULATED.contains(&key.as_str()));
            }
            // This removes everything that simulated agents do not know.
            adapted.job = json!(job);
        }
        if let Some(file) = self.content {
            left_out::list_ignored_parts(&file, &mut adapted);
        }
        adapted
    }
}

/// Returns the job as it would be sent to Nomad, with all defaults.
fn canonical_json(job: &types::Job) -> Value {
    let mut job = job.clone();
    jobspec::canonicalize(&mut job);
    json!(job)
}

/// Adapts a job in the API's format to a cluster.
fn fit(mut job: Value, mut changes: Changes, features: &ClusterFeatures) -> FittedJob {
    let (written, mut stand_ins) = (job.clone(), Vec::new());
    let mut on_real_nodes = BTreeSet::new();
    real_nodes::check(&written, &features.production, &mut changes);
    let features = &*volumes::of_twin(&written, features);
    containers::resolve_images(&mut job);
    queries::check_templates(&job, &mut changes);
    companions::assume_consul_token(&job, features, &mut changes);
    let eligible = places::fit_job(&mut job, features, &mut changes);
    let whole = json!({ "ID": job["ID"], "Namespace": job["Namespace"], "Type": text(&job, "Type"), "Constraints": job["Constraints"], "NodePool": "all", "TaskGroups": job["TaskGroups"] });
    for group in list_mut(&mut job, "TaskGroups") {
        let written_group = group.clone();
        addresses::fit(group, &mut changes);
        folders::embed_templates(group, &features.production);
        let replaced = tasks::replace_unavailable_tasks(group, &whole, features, &mut changes);
        containers::fit(group, features, &mut changes);
        folders::fit(group, &written, &features.production, &mut changes);
        networks::fit(group, &replaced, features, &mut changes);
        upstreams::fit(group, &replaced, features, &mut changes);
        services::fit(group, &replaced, features, &mut changes);
        tasks::pass_ports(group, &written_group, &replaced);
        let host_volumes = volumes::fit(group, features, &mut changes);
        let with_volumes = volumes::clients_of_twin(&host_volumes, &eligible);
        if places::fit_group(group, &written, &with_volumes, &mut changes) {
            on_real_nodes.insert(text(group, "Name").to_owned());
        }
        volumes::bind_to_clients(group, (&whole, &host_volumes), &eligible, &mut changes);
        malformed::restore(group, &written_group);
        let name = text(group, "Name");
        stand_ins.extend(replaced.iter().map(|task| format!("{name}.{task}")));
    }
    FittedJob {
        job,
        written,
        changes,
        stand_ins,
        on_real_nodes,
    }
}

#[cfg(test)]
mod real_nodes_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod withheld_tests;
