//! Replaces volumes that no client has by Docker volumes, for containers. A host volume belongs to one
//! client. A volume of a storage plugin is shared by the whole cluster, so that a task finds its data on any
//! client.

use rehearse_tools::docker::SHARED_VOLUME;
use serde_json::{Value, json};

use super::json::{list, list_mut, text};
use super::tasks::DOCKER;
use super::{ClusterFeatures, Notes};

/// Returns whether a client has a group's volume.
pub(super) fn exists_on_client(volume: &Value, features: &ClusterFeatures) -> bool {
    text(volume, "Type") == "host" && features.volumes.contains(text(volume, "Source"))
}

/// Removes the volumes of a group that no client has.
pub(super) fn fit(group: &mut Value, features: &ClusterFeatures, notes: &mut Notes) {
    let place = text(group, "Name").to_owned();
    let Some(Value::Object(volumes)) = group.get_mut("Volumes") else {
        return;
    };
    let mut missing = serde_json::Map::new();
    volumes.retain(|name, volume| {
        let stays = exists_on_client(volume, features);
        if !stays {
            missing.insert(name.clone(), volume.clone());
        }
        stays
    });
    for task in list_mut(group, "Tasks") {
        let of_task = format!("{place}.{}", text(task, "Name"));
        let Some(Value::Array(mounts)) = task.get_mut("VolumeMounts") else {
            continue;
        };
        let mut others = Vec::new();
        mounts.retain(|mount| match missing.get(text(mount, "Volume")) {
            Some(volume) => {
                others.push((mount.clone(), volume.clone()));
                false
            }
            None => true,
        });
        // Tasks without a container that need a volume were already replaced, and the replacement does not
        // need it.
        if text(task, "Driver") != DOCKER {
            continue;
        }
        for (mount, volume) in others {
            add_docker_volume(task, &mount, &volume, &of_task, notes);
        }
    }
}

/// Gives a container another volume.
fn add_docker_volume(
    task: &mut Value,
    mount: &Value,
    volume: &Value,
    place: &str,
    notes: &mut Notes,
) {
    let (name, source) = (text(mount, "Volume"), text(volume, "Source"));
    let keep = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let mut new: String = source.chars().map(keep).collect();
    let sharing = if text(volume, "Type") == "host" {
        "separate for each client"
    } else {
        new.insert_str(0, SHARED_VOLUME);
        "shared by all clients"
    };
    if volume["PerAlloc"] == true {
        new.push_str("-${NOMAD_ALLOC_INDEX}");
    }
    notes.add(
        place,
        format!("volume `{name}`: replaced by an empty one, {sharing}"),
    );
    let read_only = mount["ReadOnly"] == true || volume["ReadOnly"] == true;
    let new = json!({
        "type": "volume",
        "source": new,
        "target": text(mount, "Destination"),
        "readonly": read_only,
    });
    let config = &mut task["Config"];
    let mut all = list(config, "mount").to_vec();
    if config["mount"].is_object() {
        all.push(config["mount"].clone());
    }
    all.push(new);
    config["mount"] = json!(all);
}
