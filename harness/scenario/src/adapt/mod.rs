//! Adapts the jobs of users to a cluster that does not offer everything that they need.
//!
//! The files are not changed. Missing parts are replaced: a driver by the built-in workload, Consul services
//! by Nomad's own, a bridge network by the clients' network. Each replacement is reported as a
//! [`Difference`], so that it is clear what a result proves.

mod companions;
mod containers;
mod features;
mod job_file;
pub(crate) mod json;
mod left_out;
mod missing_parts;
mod networks;
mod places;
mod programs;
mod provided;
mod services;
mod shape;
mod tasks;
mod template_data;
mod together;
mod upstreams;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use rehearse_jobspec::RAW_EXEC_NOT_SIMULATED;
use rehearse_jobspec::jobspec::{self, JobFileBlock, JobspecError, Values};
use rehearse_jobspec::types;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use companions::fill_companions;
pub use containers::{Image, Login};
pub use features::ClusterFeatures;
pub use job_file::{JobFile, Prepared, prepare, written_api_job};
pub use provided::{create_given_variables, create_variables, remove_variables};
pub use shape::Shape;
pub use template_data::Variables;
pub use together::fit_together;

pub(crate) use containers::NETWORK_TASK;
pub(crate) use programs::path_in_task_dir;
pub(crate) use tasks::is_stand_in;
pub(crate) use volumes::volume_of_client;

use job_file::Content;
use json::{list_mut, text};

/// A difference between the job on the cluster and its file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// The group, or group and task, e.g. `web.server`; empty for the whole job.
    pub place: String,
    /// A description of the difference.
    pub what: String,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.place.as_str() {
            "" => f.write_str(&self.what),
            place => write!(f, "`{place}`: {}", self.what),
        }
    }
}

/// Collects the differences, and knows the line numbers of constraints in the file.
#[derive(Debug, Default)]
struct Notes(Vec<Difference>, Lines);

/// Line numbers of constraints, by their place and their number in it.
#[derive(Clone, Debug, Default)]
struct Lines(BTreeMap<(String, usize), usize>);

impl Lines {
    fn of(source: &str, file: &JobFileBlock) -> Self {
        let mut lines = Self::default();
        let Some(job) = file.block("job") else {
            return lines;
        };
        lines.add_constraints("", job, source);
        for group in job.blocks("group") {
            lines.add_constraints(group.label(), group, source);
            for task in group.blocks("task") {
                let place = format!("{}.{}", group.label(), task.label());
                lines.add_constraints(&place, task, source);
            }
        }
        lines
    }

    fn add_constraints(&mut self, place: &str, of: &JobFileBlock, source: &str) {
        for (number, constraint) in of.blocks("constraint").enumerate() {
            let before = source.get(..constraint.at).unwrap_or_default();
            let line = before.matches('\n').count() + 1;
            self.0.insert((place.to_owned(), number), line);
        }
    }

    /// Returns the line number as the end of a message, e.g. ` (line 3)`.
    fn line_suffix(&self, place: &str, number: usize) -> String {
        let line = self.0.get(&(place.to_owned(), number));
        line.map_or_else(String::new, |line| format!(" (line {line})"))
    }
}

impl Notes {
    fn add(&mut self, place: &str, what: impl Into<String>) {
        let one = Difference {
            place: place.to_owned(),
            what: what.into(),
        };
        // Two checks of a service may have the same difference.
        if !self.0.contains(&one) {
            self.0.push(one);
        }
    }
}

/// A job that the cluster can run.
#[derive(Clone, Debug, PartialEq)]
pub struct AdaptedJob {
    /// The job in the API's format.
    pub job: Value,
    /// The differences from its file.
    pub differences: Vec<Difference>,
    /// Tasks that are replaced by the built-in workload, e.g. `web.server`.
    pub stand_ins: Vec<String>,
    /// Nomad variables that its templates need, with values for those that do not exist.
    pub variables: Variables,
}

/// A parsed job that is not adapted to a cluster yet.
#[derive(Clone, Debug)]
pub struct ParsedJob {
    job: Value,
    /// The file, and its parts that simulated agents ignore; `None` if Nomad itself parsed it.
    content: Option<Arc<Content>>,
    /// Line numbers of its constraints.
    lines: Lines,
}

/// Parses a job's file for simulated agents. Parts that they ignore are removed, and reported by
/// [`ParsedJob::fit`].
///
/// # Errors
/// All errors for which Nomad itself would refuse the file.
pub fn read(source: &str, values: &Values) -> Result<ParsedJob, Vec<JobspecError>> {
    let content = Content::parse(rehearse_jobspec::without_mark(source), values);
    Arc::new(content.map_err(|error| vec![error])?).for_simulator()
}

impl ParsedJob {
    /// Uses a job that Nomad has parsed.
    #[must_use]
    pub fn of(mut job: Value) -> Self {
        json::drop_nulls(&mut job);
        Self {
            job,
            content: None,
            lines: Lines::default(),
        }
    }

    /// Adds line numbers from the job's file.
    #[must_use]
    pub fn of_file(mut self, source: &str, values: &Values) -> Self {
        if let Ok(content) = Content::parse(source, values) {
            self.lines = Lines::of(source, &content.blocks);
        }
        self
    }

    /// Returns the programs that its tasks call on their clients. The caller must check which of them are
    /// missing there.
    #[must_use]
    pub fn programs(&self) -> BTreeSet<String> {
        tasks::programs(&self.job)
    }

    /// Returns the images of its containers. The caller must check which of them are not available.
    #[must_use]
    pub fn images(&self) -> Vec<Image> {
        containers::images(&self.job)
    }

    /// Adapts it to a cluster.
    #[must_use]
    pub fn fit(self, features: &ClusterFeatures) -> AdaptedJob {
        let mut adapted = fit(self.job, self.lines, features);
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
            let ignored_notes = left_out::list_ignored_parts(
                &file.text,
                &file.body,
                &file.problems,
                &adapted.stand_ins,
            );
            adapted.differences.extend(ignored_notes);
        }
        adapted
    }
}

/// Returns the names of the variables that a job's file declares.
#[must_use]
pub fn variables(source: &str) -> BTreeSet<String> {
    JobFile::read(source, |_| Values::default()).declared
}

/// Returns the job as it would be sent to Nomad, with all defaults.
fn canonical_json(job: &types::Job) -> Value {
    let mut job = job.clone();
    jobspec::canonicalize(&mut job);
    json!(job)
}

/// Adapts a job in the API's format to a cluster.
fn fit(mut job: Value, lines: Lines, features: &ClusterFeatures) -> AdaptedJob {
    let mut notes = Notes(Vec::new(), lines);
    let (mut stand_ins, mut variables) = (Vec::new(), Variables::new());
    let eligible = places::fit_job(&mut job, features, &mut notes);
    let (id, kind) = (text(&job, "ID").to_owned(), text(&job, "Type").to_owned());
    let whole = json!({ "Type": kind, "Constraints": job["Constraints"], "NodePool": "all" });
    for group in list_mut(&mut job, "TaskGroups") {
        let replaced = tasks::replace_unavailable_tasks(
            group,
            (&id, &kind),
            features,
            &mut notes,
            &mut variables,
        );
        containers::fit(group, features, &mut notes);
        networks::fit(group, &replaced, features, &mut notes);
        upstreams::fit(group, &replaced, features, &mut notes);
        services::fit(group, &replaced, features, &mut notes);
        tasks::pass_ports(group, &replaced);
        let host_volumes = volumes::fit(group, features, &mut notes);
        places::fit_group(group, &eligible, &mut notes);
        volumes::bind_to_clients(group, (&whole, &host_volumes), &eligible, &mut notes);
        let name = text(group, "Name");
        stand_ins.extend(replaced.iter().map(|task| format!("{name}.{task}")));
    }
    AdaptedJob {
        job,
        differences: notes.0,
        stand_ins,
        variables,
    }
}

#[cfg(test)]
mod tests;
