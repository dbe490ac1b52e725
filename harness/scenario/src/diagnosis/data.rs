//! Data that did not move with its allocation.

use serde::Deserialize;
use serde_json::Value;

use super::{Finding, Group, Seen, problem};
use crate::adapt::{path_in_task_dir, volume_of_client};
use crate::nomad::{Api, ApiError, Query, segment};
use crate::own_job::{Setting, list_field, text_field};

/// How many folders of an allocation are listed.
const FOLDERS_MAX: usize = 12;
/// How many files are named.
const FILES_MAX: usize = 3;
/// The endings of files and folders that nobody misses.
const NO_DATA: [&str; 6] = [".lock", ".log", ".pid", ".sock", ".tmp", "__pycache__"];

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Entry {
    name: String,
    is_dir: bool,
    size: u64,
}

/// Returns some files that the tasks have written into the folders that Nomad can move. `groups` are the versions of the
/// allocation's group.
pub(super) async fn written_files(
    api: Api,
    alloc: &str,
    groups: [&Value; 2],
) -> Result<Vec<String>, ApiError> {
    let (mut folders, mut of_nomad) = (vec!["alloc/data".to_owned()], Vec::new());
    for task in groups.iter().flat_map(|group| list_field(group, "Tasks")) {
        let local = format!("{}/local", text_field(task, "Name"));
        for path in list_field(task, "Templates")
            .iter()
            .map(|template| text_field(template, "DestPath"))
        {
            of_nomad.push(match path.rsplit_once("/data/") {
                Some((_, rest)) if path_in_task_dir(path).is_none() => format!("alloc/data/{rest}"),
                _ => format!("{local}/{}", path_in_task_dir(path).unwrap_or(path)),
            });
        }
        // Nothing tells downloaded files from written ones.
        if list_field(task, "Artifacts").is_empty() && !folders.contains(&local) {
            folders.push(local);
        }
    }
    let (path, mut files) = (format!("client/fs/ls/{}", segment(alloc)), Vec::new());
    for next in 0..FOLDERS_MAX {
        let Some(folder) = folders.get(next).cloned() else {
            break;
        };
        let entries = match api
            .get::<Option<Vec<Entry>>>(&path, &Query::default().param("path", &folder))
            .await
        {
            Ok(reply) => reply.value.unwrap_or_default(),
            Err(error) if error.status().is_some() => continue,
            Err(error) => return Err(error),
        };
        for entry in entries
            .iter()
            .filter(|entry| !NO_DATA.iter().any(|end| entry.name.ends_with(end)))
        {
            let path = format!("{folder}/{}", entry.name);
            if entry.is_dir {
                folders.push(path)
            } else if entry.size > 0 && !of_nomad.contains(&path) {
                files.push(path)
            }
        }
    }
    files.truncate(FILES_MAX);
    Ok(files)
}

/// Describes the first allocation of a group whose replacement did not get its data.
pub(super) fn left_behind(seen: &Seen, group: &Group<'_>) -> Option<Finding> {
    group.allocations.iter().find_map(|old| {
        let mut later = group
            .allocations
            .iter()
            .filter(|alloc| alloc.name == old.name && alloc.created_ms > old.created_ms);
        let new = later.next().filter(|_| old.stop_ms.is_some() && group.job.is_service())?;
        let (name, written) = (&old.name, group.version(new).group(group.name));
        let (disk, is_same_node) = (&written["EphemeralDisk"], new.node == old.node);
        let is_lost = !is_same_node && seen.struck_ms(old).is_some();
        let has_moved = disk["Migrate"] == true && !is_lost || disk["Sticky"] == true && is_same_node;
        if !old.files.is_empty() && !has_moved {
            let place = group.place(new, &Setting::EphemeralDisk);
            let files = old.files.join("`, `");
            let mut text = format!("data was lost: `{name}` had written `{files}`, and its replacement started without them");
            let remedy = if is_lost {
                text += &format!(": they were only on `{}`", old.node);
                "keep them in a database, or on shared storage"
            } else {
                "use a volume, or add `ephemeral_disk { migrate = true }` to its group"
            };
            return Some(problem(text).with_remedy(": ", remedy).naming(place));
        }
        let volume = list_field(written, "Tasks").iter().find_map(volume_of_client).filter(|_| !is_same_node)?;
        let text = format!(
            "data may be lost: `{name}` moved from `{}` to `{}`, but what it had written to `{volume}` stayed behind",
            old.node, new.node
        );
        Some(problem(text).naming(group.place(new, &Setting::HostVolume)))
    })
}
