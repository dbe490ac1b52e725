//! Where a job's file has the settings that decide how it survives a fault.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_jobspec::jobspec::JobFileBlock;
use rehearse_nomad::finding::FileLocation;
use serde::{Deserialize, Serialize};

use super::adapt::{JobSourceMap, ParsedJobFile, Substitute};

/// A setting of a group. Some belong to a task or a service, whose name they have.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum GroupSetting {
    Count,
    ShutdownDelay,
    EphemeralDisk,
    MinHealthyTime,
    HealthCheck,
    MaxParallel,
    Affinity,
    Constraint,
    HostVolume,
    Service,
    Check(String),
    Task(String),
    KillTimeout(String),
    Memory(String),
    Template(String),
}

/// The places of a job's settings, such as `web.nomad.hcl:5`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobSettingLocations {
    file: String,
    groups: BTreeMap<String, GroupLines>,
    #[serde(default)]
    pub outline: JobSourceMap,
    /// What its tasks get in place of the real thing.
    #[serde(default)]
    pub substitutes: Vec<Substitute>,
    /// The groups for which the cluster has production's room, so that their instances must find a node after a fault.
    #[serde(default)]
    pub groups_with_real_room: BTreeSet<String>,
    /// The file and its variables, as `nomad job run` sends them beside the job. They may contain secrets.
    #[serde(skip)]
    pub submission: serde_json::Value,
}

/// The place of a group, and those of the settings that it has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct GroupLines {
    place: String,
    settings: Vec<(GroupSetting, String)>,
}

impl GroupLines {
    fn of(&self, wanted: &GroupSetting) -> Option<&str> {
        let (_, place) = self
            .settings
            .iter()
            .rfind(|(setting, _)| setting == wanted)?;
        Some(place)
    }
}

impl JobSettingLocations {
    /// Reads a job's file. `place` returns the place of a line, which starts at 1.
    pub fn read(file: &str, content: &ParsedJobFile, place: &dyn Fn(usize) -> String) -> Self {
        let text = &content.text;
        let outline = JobSourceMap::read(file, text, content.blocks(), place);
        let ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
        let place = |offset: usize| place(ends.partition_point(|end| *end < offset) + 1);
        let mut groups = BTreeMap::new();
        for job in content
            .blocks()
            .into_iter()
            .flat_map(|file| file.blocks("job"))
        {
            for group in job.blocks("group") {
                let found = settings(job, group).into_iter();
                let found = found.filter_map(|(setting, at)| Some((setting, place(at?))));
                let lines = GroupLines {
                    place: place(group.at),
                    settings: found.collect(),
                };
                groups.insert(group.label().to_owned(), lines);
            }
        }
        Self {
            file: file.to_owned(),
            groups,
            outline,
            ..Self::default()
        }
    }

    pub fn has(&self, group: &str, setting: &GroupSetting) -> bool {
        self.groups
            .get(group)
            .is_some_and(|lines| lines.of(setting).is_some())
    }

    /// Returns the place of a setting, or of the block in which it would be.
    pub fn of(&self, group: &str, setting: &GroupSetting) -> &str {
        match self.groups.get(group) {
            Some(lines) => lines.of(setting).unwrap_or(&lines.place),
            None if self.file.is_empty() => FileLocation::NO_FILE,
            None => &self.file,
        }
    }
}

/// Returns the offsets of a group's settings.
fn settings(job: &JobFileBlock, group: &JobFileBlock) -> Vec<(GroupSetting, Option<usize>)> {
    let owners: Vec<_> = std::iter::once(group).chain(group.blocks("task")).collect();
    let services: Vec<_> = owners
        .iter()
        .flat_map(|owner| owner.blocks("service"))
        .collect();
    let delay = owners.iter().find(|owner| owner.has("shutdown_delay"));
    let host_volume = group
        .blocks("volume")
        .find(|volume| volume.text("type").as_deref() == Some("host"));
    let count = group.has("count").then(|| group.place("count"));
    // A block of the group, or else of the job.
    let block = |name: &str| Some(group.block(name).or(job.block(name))?.at);
    let update = |name: &str| update_place(job, group, name);
    let mut found = vec![
        (GroupSetting::Count, count),
        (
            GroupSetting::ShutdownDelay,
            delay.map(|owner| owner.place("shutdown_delay")),
        ),
        (GroupSetting::EphemeralDisk, block("ephemeral_disk")),
        (GroupSetting::MinHealthyTime, update("min_healthy_time")),
        (GroupSetting::HealthCheck, update("health_check")),
        (GroupSetting::MaxParallel, update("max_parallel")),
        (GroupSetting::Affinity, block("affinity")),
        (GroupSetting::Constraint, block("constraint")),
        (
            GroupSetting::HostVolume,
            host_volume.map(|volume| volume.at),
        ),
        (
            GroupSetting::Service,
            services.first().map(|service| service.at),
        ),
    ];
    for service in services {
        let name = service.text("name").unwrap_or_default();
        let at = service
            .block("check")
            .map_or(service.at, |check| check.place("path"));
        found.push((GroupSetting::Check(name), Some(at)));
    }
    for task in group.blocks("task") {
        found.extend(task_settings(task));
    }
    found
}

fn task_settings(task: &JobFileBlock) -> [(GroupSetting, Option<usize>); 4] {
    let name = task.label().to_owned();
    let kill_timeout = task.place("kill_timeout");
    let memory = task
        .block("resources")
        .map_or(task.at, |resources| resources.place("memory"));
    let template = restarting_template(task).unwrap_or(task.at);
    [
        (GroupSetting::Task(name.clone()), Some(task.at)),
        (GroupSetting::KillTimeout(name.clone()), Some(kill_timeout)),
        (GroupSetting::Memory(name.clone()), Some(memory)),
        (GroupSetting::Template(name), Some(template)),
    ]
}

/// Returns the place of a setting of `update`, or else of the block to which it could be added.
fn update_place(job: &JobFileBlock, group: &JobFileBlock, name: &str) -> Option<usize> {
    let blocks: Vec<_> = group.blocks("update").chain(job.blocks("update")).collect();
    let with_setting = blocks.iter().find(|update| update.has(name));
    Some(with_setting.or(blocks.first())?.place(name))
}

/// Returns the offset of the template that most likely has restarted a task. Nomad does not say which one it was.
fn restarting_template(task: &JobFileBlock) -> Option<usize> {
    for wanted in ["service", "{{", ""] {
        for template in task.blocks("template") {
            let mode = template.text("change_mode");
            let data = template.text("data").unwrap_or_default().to_lowercase();
            if matches!(mode.as_deref(), Some("" | "restart")) && data.contains(wanted) {
                return Some(template.at);
            }
        }
    }
    None
}
