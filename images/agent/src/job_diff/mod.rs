//! The differences between two versions of a job by field, as shown by `nomad job plan` and
//! `nomad job history -p`.
//!
//! The versions are compared as JSON. Blocks that Nomad does not compare (`spread`, `migrate`,
//! `lifecycle`, a task's `restart`) are not compared here either.

mod fields;
mod objects;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use rehearse_jobspec::types::Job;
use serde::Serialize;
use serde_json::{Value, json};

use crate::scheduler::DesiredUpdates;
pub(crate) use fields::{FieldDiff, Kind};
use fields::{differences, simple_fields};
pub(crate) use objects::ObjectDiff;
use objects::{
    diff_all_values, diff_fields, diff_networks, diff_object, diff_services, diff_templates,
    diff_texts, diff_unnamed, elements, non_empty, with_defaults,
};

/// A job before and after a change.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobDiff {
    #[serde(rename = "Type")]
    pub kind: Kind,
    #[serde(rename = "ID")]
    pub id: String,
    pub fields: Option<Vec<FieldDiff>>,
    pub objects: Option<Vec<ObjectDiff>>,
    pub task_groups: Option<Vec<GroupDiff>>,
}

/// A group before and after a change.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct GroupDiff {
    #[serde(rename = "Type")]
    pub kind: Kind,
    pub name: String,
    pub fields: Option<Vec<FieldDiff>>,
    pub objects: Option<Vec<ObjectDiff>>,
    pub tasks: Option<Vec<TaskDiff>>,
    /// How many allocations are created, destroyed, ...
    pub updates: Option<BTreeMap<&'static str, usize>>,
}

/// A task before and after a change.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct TaskDiff {
    #[serde(rename = "Type")]
    pub kind: Kind,
    pub name: String,
    pub fields: Option<Vec<FieldDiff>>,
    pub objects: Option<Vec<ObjectDiff>>,
    /// The consequences of the change.
    pub annotations: Option<Vec<&'static str>>,
}

/// Fields that the servers set, or that contain the state of the job.
const IGNORED: &[&str] = &[
    "ID",
    "Status",
    "StatusDescription",
    "Version",
    "Stable",
    "CreateIndex",
    "ModifyIndex",
    "JobModifyIndex",
    "SubmitTime",
    "Payload",
];

/// Optional times of a group. They are only included if the group existed before.
const OPTIONAL_TIMES: &[&str] = &[
    "MaxClientDisconnect",
    "ShutdownDelay",
    "StopAfterClientDisconnect",
];

impl JobDiff {
    /// Returns the differences between the previous version and `new`.
    pub(crate) fn of(old: Option<&Job>, new: &Job) -> Self {
        let (before, after) = (json!(old), json!(new));
        let (old_flat, new_flat) = (
            simple_fields(&before, IGNORED),
            simple_fields(&after, IGNORED),
        );
        let mut found = Self {
            kind: Kind::Added,
            id: new.id.clone(),
            fields: non_empty(differences(&old_flat, &new_flat, false)),
            objects: non_empty(diff_job_objects(&before, &after)),
            task_groups: non_empty(diff_by_name(
                &before["TaskGroups"],
                &after["TaskGroups"],
                diff_group,
            )),
        };
        if old.is_some() {
            let objects = found.objects.iter().flatten().map(|object| object.kind);
            let groups = found.task_groups.iter().flatten().map(|group| group.kind);
            let same = objects.chain(groups).all(|kind| kind == Kind::None);
            found.kind = if same && found.fields.is_none() {
                Kind::None
            } else {
                Kind::Edited
            };
        }
        found
    }

    /// Adds what the scheduler would do for the job.
    pub(crate) fn annotate(&mut self, desired: &BTreeMap<String, DesiredUpdates>) {
        for group in self.task_groups.iter_mut().flatten() {
            if let Some(desired) = desired.get(&group.name) {
                group.updates = Some(counts(desired));
            }
            let count = group.fields.iter_mut().flatten();
            for field in count.filter(|field| field.name == "Count") {
                let number = |text: &str| text.parse::<i64>().unwrap_or(0);
                let more = number(&field.new) > number(&field.old);
                field.annotations = Some(vec![if more { CREATE } else { DESTROY }]);
            }
            let kind = group.kind;
            for task in group.tasks.iter_mut().flatten() {
                task.annotate(kind);
            }
        }
    }
}

const CREATE: &str = "forces create";
const DESTROY: &str = "forces destroy";
const IN_PLACE: &str = "forces in-place update";
const DESTRUCTIVE: &str = "forces create/destroy update";

fn counts(desired: &DesiredUpdates) -> BTreeMap<&'static str, usize> {
    let all = [
        ("ignore", desired.ignore),
        ("create", desired.place),
        ("migrate", desired.migrate),
        ("destroy", desired.stop),
        ("canary", desired.canary),
        ("in-place update", desired.in_place_update),
        ("create/destroy update", desired.destructive_update),
    ];
    all.into_iter().filter(|(_, count)| *count != 0).collect()
}

impl TaskDiff {
    fn annotate(&mut self, group: Kind) {
        if self.kind == Kind::None {
            return;
        }
        let whole_group = matches!(group, Kind::Added | Kind::Deleted);
        let what = match self.kind {
            Kind::Added if whole_group => CREATE,
            Kind::Deleted if whole_group => DESTROY,
            _ if self.is_destructive() => DESTRUCTIVE,
            _ => IN_PLACE,
        };
        self.annotations = Some(vec![what]);
    }

    fn is_destructive(&self) -> bool {
        let mut fields = self.fields.iter().flatten();
        let mut objects = self.objects.iter().flatten();
        let is_in_place =
            |object: &ObjectDiff| matches!(object.name, "Service" | "Constraint" | "LogConfig");
        fields.any(|field| field.name != "KillTimeout") || !objects.all(is_in_place)
    }
}

fn diff_job_objects(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    let mut found = Vec::new();
    let changed = |object: &ObjectDiff| object.kind != Kind::None;
    let datacenters = diff_texts("Datacenters", &old["Datacenters"], &new["Datacenters"]);
    found.extend(datacenters.filter(changed));
    found.extend(diff_conditions(old, new));
    let periodic = (&old["Periodic"], &new["Periodic"]);
    found.extend(diff_object("Periodic", periodic, &[], true, |old, new| {
        let specs = diff_texts("Specs", &old["Specs"], &new["Specs"]);
        specs.filter(changed).into_iter().collect()
    }));
    let launched = (&old["ParameterizedJob"], &new["ParameterizedJob"]);
    found.extend(diff_object(
        "ParameterizedJob",
        launched,
        &[],
        true,
        |old, new| {
            let set = |name| diff_texts(name, &old[name], &new[name]);
            [set("MetaOptional"), set("MetaRequired")]
                .into_iter()
                .flatten()
                .collect()
        },
    ));
    found
}

/// Returns the differences of `constraint` and `affinity`, which jobs, groups and tasks can have.
fn diff_conditions(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    let mut found = diff_unnamed(&old["Constraints"], &new["Constraints"], |old, new| {
        diff_fields("Constraint", old, new, &[])
    });
    found.extend(diff_unnamed(
        &old["Affinities"],
        &new["Affinities"],
        |old, new| diff_fields("Affinity", old, new, &[]),
    ));
    found
}

/// Compares groups or tasks, ordered by their names.
fn diff_by_name<T>(old: &Value, new: &Value, compare: impl Fn(&Value, &Value) -> T) -> Vec<T> {
    let (old, new) = (elements(old), elements(new));
    let names = old
        .iter()
        .chain(new)
        .filter_map(|item| item["Name"].as_str());
    let named = |list: &[Value], name: &str| {
        let mut all = list.iter();
        all.find(|item| item["Name"] == name)
            .cloned()
            .unwrap_or_default()
    };
    let names: BTreeSet<&str> = names.collect();
    names
        .into_iter()
        .map(|name| compare(&named(old, name), &named(new, name)))
        .collect()
}

fn kind_and_name(old: &Value, new: &Value) -> (Kind, String) {
    let kind = match (old, new) {
        (Value::Null, _) => Kind::Added,
        (_, Value::Null) => Kind::Deleted,
        (old, new) if old == new => Kind::None,
        _ => Kind::Edited,
    };
    let present = if new.is_null() { old } else { new };
    (
        kind,
        present["Name"].as_str().unwrap_or_default().to_owned(),
    )
}

fn diff_group(old: &Value, new: &Value) -> GroupDiff {
    let (kind, name) = kind_and_name(old, new);
    let excluded = [&["Name"], OPTIONAL_TIMES].concat();
    let (mut old_flat, mut new_flat) =
        (simple_fields(old, &excluded), simple_fields(new, &excluded));
    if !old.is_null() && !new.is_null() {
        for time in OPTIONAL_TIMES {
            for (flat, group) in [(&mut old_flat, old), (&mut new_flat, new)] {
                if let Some(nanos) = group[*time].as_i64() {
                    flat.insert((*time).to_owned(), nanos.to_string());
                }
            }
        }
    }
    GroupDiff {
        kind,
        name,
        fields: non_empty(differences(&old_flat, &new_flat, false)),
        objects: non_empty(diff_group_objects(old, new)),
        tasks: non_empty(diff_by_name(&old["Tasks"], &new["Tasks"], diff_task)),
        updates: None,
    }
}

fn diff_group_objects(old: &Value, new: &Value) -> Vec<ObjectDiff> {
    let mut found = diff_conditions(old, new);
    let pair = |name: &str, defaults: &Value| {
        (
            with_defaults(&old[name], defaults),
            with_defaults(&new[name], defaults),
        )
    };
    let (a, b) = pair("RestartPolicy", &json!({ "RenderTemplates": false }));
    found.extend(diff_fields("RestartPolicy", &a, &b, &[]));
    let (a, b) = pair("ReschedulePolicy", &json!({}));
    found.extend(diff_fields("ReschedulePolicy", &a, &b, &[]));
    // All groups have the same value.
    let disk = json!({ "Sticky": false, "SizeMB": 300, "Migrate": false });
    let disk_of = |group: &Value| {
        if group.is_null() {
            Value::Null
        } else {
            disk.clone()
        }
    };
    found.extend(diff_fields(
        "EphemeralDisk",
        &disk_of(old),
        &disk_of(new),
        &[],
    ));
    found.extend(diff_fields(
        "Update",
        &old["Update"],
        &new["Update"],
        &["Stagger"],
    ));
    found.extend(diff_all_values(
        "Disconnect",
        &old["Disconnect"],
        &new["Disconnect"],
        true,
    ));
    found.extend(diff_networks(&old["Networks"], &new["Networks"]));
    let scaling = (&old["Scaling"], &new["Scaling"]);
    found.extend(diff_object(
        "Scaling",
        scaling,
        &["Type"],
        false,
        |old, new| {
            let policy = diff_all_values("Policy", &old["Policy"], &new["Policy"], false);
            policy.into_iter().collect()
        },
    ));
    found.extend(diff_services(&old["Services"], &new["Services"]));
    found
}

fn diff_task(old: &Value, new: &Value) -> TaskDiff {
    let (kind, name) = kind_and_name(old, new);
    let flat = |task: &Value| simple_fields(task, &["Name", "Config"]);
    let mut found = diff_conditions(old, new);
    found.extend(diff_all_values(
        "Config",
        &old["Config"],
        &new["Config"],
        true,
    ));
    let defaults = json!({ "Cores": 0, "MemoryMaxMB": 0, "IOPS": 0 });
    let resources = |task: &Value| with_defaults(&task["Resources"], &defaults);
    let (a, b) = (resources(old), resources(new));
    found.extend(diff_object("Resources", (&a, &b), &[], true, |old, new| {
        diff_networks(&old["Networks"], &new["Networks"])
    }));
    let logs = |task: &Value| with_defaults(&task["LogConfig"], &json!({ "Disabled": false }));
    found.extend(diff_fields("LogConfig", &logs(old), &logs(new), &[]));
    let payload = "DispatchPayload";
    found.extend(diff_fields(payload, &old[payload], &new[payload], &[]));
    found.extend(diff_services(&old["Services"], &new["Services"]));
    found.extend(diff_templates(&old["Templates"], &new["Templates"]));
    TaskDiff {
        kind,
        name,
        fields: non_empty(differences(&flat(old), &flat(new), false)),
        objects: non_empty(found),
        annotations: None,
    }
}
