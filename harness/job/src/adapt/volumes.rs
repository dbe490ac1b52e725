//! Replaces volumes that no client has by Docker volumes, for containers. The host volume of a single instance exists on
//! one client, so it can only run there. A volume of a storage plugin is shared by the whole cluster, so that a task
//! finds its data on any client.

use std::borrow::Cow;

use rehearse_nomad::agent_config::place_of_copy;
use rehearse_nomad::remedy::UserOption;
use rehearse_tools::docker::{SHARED_VOLUME, SUBSTITUTE_VOLUME};
use serde_json::{Value, json};

use super::constraints::GROUP_WIDE;
use super::folders::is_copy;
use super::places::candidates;
use super::sizes::{canaries, has_static_port};
use super::tasks::{DOCKER, is_stand_in};
use super::{Assumption, Changes, ClusterFeatures, JobProfile, JobSettingPath};
use crate::json::{count, field_texts, list, list_mut, push, text};

/// Returns whether a client has a group's volume.
pub(super) fn exists_on_client(volume: &Value, features: &ClusterFeatures) -> bool {
    text(volume, "Type") == "host" && features.volumes.contains_key(text(volume, "Source"))
}

/// The host volumes of a twin lack production's data, so a job gets the usual substitutes. Returns the cluster without
/// its volumes, as if the user had named their clients.
pub(super) fn of_twin<'f>(job: &Value, features: &'f ClusterFeatures) -> Cow<'f, ClusterFeatures> {
    if !features.is_twin() {
        return Cow::Borrowed(features);
    }
    let mut features = features.clone();
    let used = JobProfile::of(job).volumes;
    for (name, mut clients) in std::mem::take(&mut features.volumes) {
        clients.retain(|client| features.nodes.iter().any(|node| node.name == *client));
        if used.contains(&name) && !clients.is_empty() {
            let named = features.production.volume_clients.entry(name);
            named.or_insert_with(|| Vec::from_iter(clients));
        }
    }
    Cow::Owned(features)
}

/// Returns a twin with only the clients that have all these volumes, if there are any.
pub(super) fn clients_of_twin<'f>(
    volumes: &[Value],
    features: &'f ClusterFeatures,
) -> Cow<'f, ClusterFeatures> {
    if !features.is_twin() {
        return Cow::Borrowed(features);
    }
    let mut with_volumes = features.clone();
    for volume in volumes {
        if let Some(named) = features
            .production
            .volume_clients
            .get(text(volume, "Source"))
        {
            with_volumes.nodes.retain(|node| named.contains(&node.name));
        }
    }
    if with_volumes.nodes.is_empty() {
        return Cow::Borrowed(features);
    }
    Cow::Owned(with_volumes)
}

/// Removes the volumes of a group that no client has. Returns the host volumes among them.
pub(super) fn fit(
    group: &mut Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> Vec<Value> {
    let place = text(group, "Name").to_owned();
    let Some(Value::Object(volumes)) = group.get_mut("Volumes") else {
        return Vec::new();
    };
    let mut missing = serde_json::Map::new();
    volumes.retain(|name, volume| {
        let stays = exists_on_client(volume, features);
        if !stays {
            missing.insert(name.clone(), volume.clone());
        }
        stays
    });
    for (name, volume) in &missing {
        note_missing(group, name, volume, features, changes);
    }
    for task in list_mut(group, "Tasks") {
        let of_task = format!("{place}.{}", text(task, "Name"));
        let Some(Value::Array(mounts)) = task.get_mut("VolumeMounts") else {
            continue;
        };
        let is_missing = |mount: &mut Value| missing.contains_key(text(mount, "Volume"));
        let others: Vec<Value> = mounts.extract_if(.., is_missing).collect();
        // Tasks without a container that need a volume were already replaced, and the replacement does not
        // need it.
        if text(task, "Driver") != DOCKER {
            continue;
        }
        for mount in others {
            let volume = &missing[text(&mount, "Volume")];
            let new = docker_mount(&mount, volume, &of_task, features, changes);
            push(&mut task["Config"]["mount"], new);
        }
    }
    missing
        .into_values()
        .filter(|volume| volume["Type"] == "host")
        .collect()
}

fn note_missing(
    group: &Value,
    name: &str,
    volume: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let setting_path = JobSettingPath::new(text(group, "Name"), "volume").join(name);
    let count = count(group);
    let source = text(volume, "Source").to_owned();
    let fact = match text(volume, "Type") {
        "host" => Assumption::HostVolume(source.clone()),
        _ => Assumption::Storage(source.clone()),
    };
    if volume["Type"] != "host" {
        if volume["AccessMode"] == "single-node-writer" && count > 1 && volume["PerAlloc"] != true {
            changes.mistake(setting_path.join("access_mode"), format!("only one of the {count} instances can claim the volume `{source}`: use `per_alloc`"));
        }
        if volume["AccessMode"] == "single-node-writer"
            && has_canary(group)
            && volume["ReadOnly"] != true
        {
            changes.mistake(setting_path.join("access_mode"), format!("a `canary` cannot claim the volume `{source}` while the old instance has it, so no rollout ends"));
        }
        changes.assume(setting_path.join("source"), fact, "");
    } else if !features.production.volume_clients.contains_key(&source)
        && !features.production.files.contains_key(&source)
    {
        if features.is_adopted() {
            let hint = rehearse_nomad::spelling::suggest(
                &source,
                features.volumes.keys().map(String::as_str),
            );
            changes.mistake(setting_path.join("source"), format!(
                "none of your clients has the host volume `{source}`{hint}. If you create it later, add {}",
                UserOption::HostVolume.with(format!("{source}=CLIENTS"))
            ));
        } else {
            changes.assume(setting_path.join("source"), fact, "");
        }
    }
}

/// Lets a group run only on the clients that have its host volumes. Unless the user has named them, a single instance
/// that writes gets one client. All others get all clients: with fewer, a drain or a canary would find no node.
pub(super) fn bind_to_clients(
    group: &mut Value,
    (job, volumes): (&Value, &[Value]),
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let needs_other_clients = features.has_several_instances(job, group)
        || text(job, "Type").starts_with("sys")
        || is_distinct(job) && list(job, "TaskGroups").len() > 1;
    let volume_clients = &features.production.volume_clients;
    let ids = candidates(job, group, features);
    let nodes = features.nodes.iter().filter(|node| ids.contains(&node.id));
    let mut names: Vec<String> = nodes.map(|node| node.name.clone()).collect();
    names.sort();
    for volume in volumes {
        if let Some(named) = volume_clients.get(text(volume, "Source")) {
            names.retain(|name| named.contains(name));
        }
    }
    for volume in volumes {
        let source = text(volume, "Source");
        let clients = match volume_clients.get(source) {
            Some(named) => named.join(","),
            None if needs_other_clients || volume["ReadOnly"] == true => continue,
            None => names.last().cloned().unwrap_or_default(),
        };
        if clients.is_empty() {
            continue;
        }
        let what = format!(
            "host volume `{source}`: on {clients} ({} changes that)",
            UserOption::HostVolume.with(format!("{source}=CLIENTS"))
        );
        changes.harmless(text(group, "Name"), what);
        let constraint = json!({ "LTarget": "${node.unique.name}", "Operand": "set_contains_any", "RTarget": clients });
        push(&mut group["Constraints"], constraint);
    }
}

fn group_key(job: &Value, group: &Value) -> [String; 2] {
    [text(job, "ID"), text(group, "Name")].map(str::to_owned)
}

fn has_canary(group: &Value) -> bool {
    canaries(group) > 0
}

fn is_distinct(job_or_group: &Value) -> bool {
    field_texts(job_or_group, "Constraints", "Operand").any(|operand| GROUP_WIDE.contains(&operand))
}

impl ClusterFeatures {
    /// A canary does not count if another version of the group has none: a change does not move a host volume.
    fn has_several_instances(&self, job: &Value, group: &Value) -> bool {
        count(group) > 1
            || has_canary(group) && !self.single_groups.contains(&group_key(job, group))
    }

    /// Notes the host volumes to which several instances of a job may write on one client. These then have the same
    /// data on all clients and for all jobs, like a network file system. Call it for the old version of a job first.
    pub fn share_volumes_of(&mut self, job: &Value) {
        for group in list(job, "TaskGroups") {
            if count(group) == 1 && !has_canary(group) {
                self.single_groups.insert(group_key(job, group));
            }

            let is_apart = is_distinct(job) || is_distinct(group) || has_static_port(group);
            if !self.has_several_instances(job, group)
                || is_apart
                || text(job, "Type").starts_with("sys")
            {
                continue;
            }
            for (_, volume) in group["Volumes"].as_object().into_iter().flatten() {
                let source = text(volume, "Source");
                if volume["ReadOnly"] != true
                    && !self.production.volume_clients.contains_key(source)
                {
                    self.shared_volumes.insert(source.to_owned());
                }
            }
        }
    }
}

/// Returns the mounts of the volumes to which a container can write.
pub fn writable_volumes(task: &Value) -> impl Iterator<Item = &Value> {
    let mounts = list(&task["Config"], "mount")
        .iter()
        .chain(list(&task["Config"], "mounts"));
    let has_data = !is_stand_in(task);
    mounts.filter(move |mount| {
        has_data && (mount["type"] == "volume" || is_copy(mount)) && mount["readonly"] != true
    })
}

/// Returns the folder of one that stays with its client.
pub fn volume_of_client(task: &Value) -> Option<&str> {
    let on_client =
        writable_volumes(task).find(|mount| !text(mount, "source").starts_with(SHARED_VOLUME))?;
    Some(text(on_client, "target"))
}

/// Returns the mount that gives a container another volume.
fn docker_mount(
    mount: &Value,
    volume: &Value,
    owner: &str,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> Value {
    let (name, source) = (text(mount, "Volume"), text(volume, "Source"));
    let mut new = json!({
        "type": "volume",
        "target": text(mount, "Destination"),
        "readonly": mount["ReadOnly"] == true || volume["ReadOnly"] == true,
    });
    let (is_host, is_per_alloc) = (volume["Type"] == "host", volume["PerAlloc"] == true);
    let can_be_filled = is_host && !is_per_alloc;
    if can_be_filled && features.production.files.contains_key(source) {
        changes.harmless(owner, format!("volume `{name}`: a copy of your files"));
        (new["type"], new["source"]) = (json!("bind"), json!(place_of_copy(source)));
        return new;
    }
    let (prefix, sharing) = if is_host && !features.shared_volumes.contains(source) {
        (SUBSTITUTE_VOLUME, "on its client")
    } else {
        (SHARED_VOLUME, "shared by all clients")
    };
    let plain = source.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    let index = if is_per_alloc {
        "-${NOMAD_ALLOC_INDEX}"
    } else {
        ""
    };
    new["source"] = json!(format!("{prefix}{plain}{index}"));
    changes.empty_volume(
        JobSettingPath::new(owner, "volume_mount"),
        can_be_filled.then(|| super::assumption::client_files(source)),
        format!("volume `{name}`: replaced by an empty one, {sharing}"),
    );
    new
}
