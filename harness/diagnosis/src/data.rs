//! Data that did not move with its allocation.

use std::path::Path;

use rehearse_job::GroupSetting;
use rehearse_job::adapt::{is_stand_in, path_in_task_dir, volume_of_client, writable_volumes};
use rehearse_job::json::{field_texts, list, text};
use rehearse_nomad::client::{Api, ApiError, Query, segment};
use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use rehearse_scenario::report::allocations::ReportedAllocation;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::symptom::JobSymptom;

use crate::instance::Instance;
use crate::{Diagnosis, Group, RunObservations, fixable, problem};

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
pub(crate) async fn written_files(
    api: Api,
    alloc: &str,
    groups: [&Value; 2],
) -> Result<Vec<String>, ApiError> {
    let (mut folders, mut of_nomad) = (vec!["alloc/data".to_owned()], Vec::new());
    for task in groups.iter().flat_map(|group| list(group, "Tasks")) {
        let local = format!("{}/local", text(task, "Name"));
        for path in field_texts(task, "Templates", "DestPath") {
            of_nomad.push(match path.rsplit_once("/data/") {
                Some((_, rest)) if path_in_task_dir(path).is_none() => format!("alloc/data/{rest}"),
                _ => format!("{local}/{}", path_in_task_dir(path).unwrap_or(path)),
            });
        }
        // Nothing tells downloaded files from written ones.
        if list(task, "Artifacts").is_empty() && !folders.contains(&local) {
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

/// What a task has written into its container, which Nomad replaces at each restart.
#[derive(Serialize, Deserialize)]
pub(crate) struct Unsaved {
    task: String,
    path: String,
    /// The folder of one of its volumes, if all of them are empty.
    empty_volume: Option<String>,
}

impl Unsaved {
    pub(crate) fn has_empty_volume(&self) -> bool {
        self.empty_volume.is_some()
    }
}

/// Returns whether a path has a name that programs use for what must last.
fn looks_like_data(path: &str) -> bool {
    const NAMES: [&str; 9] = [
        "aof", "chunks", "data", "database", "db", "rdb", "sqlite", "sqlite3", "wal",
    ];
    path.starts_with("/var/lib/")
        || path
            .split(['/', '.', '-', '_'])
            .any(|word| NAMES.contains(&word))
}

/// Returns whether a path is in one of the usual places for temporary files, logs and caches.
fn is_temporary(path: &str) -> bool {
    // The entry points of many images, such as that of nginx, write their configuration to `/etc` at each start.
    const TREES: [&str; 4] = ["/dev", "/etc", "/run", "/var/run"];
    const FOLDERS: [&str; 7] = [
        ".cache",
        "__pycache__",
        "cache",
        "log",
        "logs",
        "temp",
        "tmp",
    ];
    TREES.iter().any(|tree| Path::new(path).starts_with(tree))
        || path.split('/').any(|name| FOLDERS.contains(&name))
        || NO_DATA.iter().any(|end| path.ends_with(end))
}

/// Returns whether a container of the group has a volume that it may write to.
pub(crate) fn has_writable_volume(group: &Value) -> bool {
    let mut tasks = list(group, "Tasks").iter();
    tasks.any(|task| writable_volumes(task).next().is_some())
}

pub(crate) async fn unsaved(
    target: &dyn Target,
    alloc: &ReportedAllocation,
    group: &Value,
) -> Option<Unsaved> {
    let client = &AgentName(alloc.node.clone());
    for written in list(group, "Tasks") {
        if written["Driver"] != "docker" || is_stand_in(written) {
            continue;
        }
        let task = text(written, "Name").to_owned();
        let container = &format!("{task}-{}", alloc.id);
        let mut paths = target.unsaved_paths(client, container).await;
        paths.retain(|path| !is_temporary(path));
        paths.sort_by_key(|path| !looks_like_data(path));
        for path in paths.into_iter().take(FOLDERS_MAX) {
            if target.is_empty_path(client, container, &path).await != Some(false) {
                continue;
            }
            let mut empty_volume = None;
            for volume in Vec::from_iter(writable_volumes(written)) {
                let folder = text(volume, "target");
                let is_empty = target.is_empty_path(client, container, folder).await == Some(true);
                empty_volume = is_empty.then(|| folder.to_owned());
                if !is_empty {
                    break;
                }
            }
            return Some(Unsaved {
                task,
                path,
                empty_volume,
            });
        }
    }
    None
}

/// Describes data that a group has lost. That fails it if the user's check has missed it, or if its file shows that
/// it should have kept it.
pub(crate) fn lost(seen: &RunObservations, group: &Group<'_>) -> Option<Diagnosis> {
    let in_container = group
        .iter()
        .filter(|alloc| !group.is_from_before_change(alloc))
        .find_map(|alloc| lost_with_container(&Instance { seen, group, alloc }));
    let (finding, fails) = left_behind(seen, group)
        .into_iter()
        .chain(in_container)
        .max_by_key(|(_, fails)| *fails)?;
    let fails = fails || seen.has_failed_check;
    let finding = if fails {
        finding.after("data was lost: ")
    } else {
        finding
    };
    let lost = Diagnosis::new(&group.job.id, finding, fails);
    Some(lost.showing(JobSymptom::LostData))
}

fn lost_with_container(instance: &Instance<'_>) -> Option<(RunFinding, bool)> {
    let Instance { seen, group, alloc } = instance;
    let Unsaved {
        task,
        path,
        empty_volume,
    } = seen.unsaved.get(&alloc.id)?.as_ref()?;
    alloc
        .tasks
        .get(task)?
        .lives()
        .iter()
        .find(|life| life.request.is_some())?;
    let version = group.version(alloc);
    let is_data = empty_volume.is_some() || looks_like_data(path);
    let mut lost = format!(
        "`{}` had written `{path}`, which ends with its container",
        alloc.name
    );
    let setting_path = group.task_spot(task);
    let volumes = writable_volumes(version.task(group.name, task));
    let folders = Vec::from_iter(volumes.map(|volume| text(volume, "target")));
    let outer = folders
        .iter()
        .find(|folder| Path::new(path).starts_with(folder));
    let nearest = outer.copied().or(empty_volume.as_deref());
    let (remedy, place, is_promised) = if let Some(folder) = nearest.or(folders.first().copied()) {
        lost += &if outer.is_some() {
            format!(", because the image has a `VOLUME` there, inside of the one at `{folder}`")
        } else if empty_volume.is_some() {
            format!(", while its volume at `{folder}` stayed empty")
        } else {
            format!(", and not to its volume at `{folder}`")
        };
        let place = instance.place(&setting_path.with_text(folder));
        ("mount the volume where the program writes", place, is_data)
    } else if group.written(alloc)["EphemeralDisk"]["Sticky"] == true && alloc.files.is_empty() {
        let remedy = "write to `/alloc/data`, which its `ephemeral_disk` keeps";
        (
            remedy,
            group.place(alloc, &GroupSetting::EphemeralDisk),
            true,
        )
    } else {
        ("mount a volume there", instance.place(&setting_path), false)
    };
    // The next version may be the one that mends it.
    let fails = is_data && is_promised && (!group.job.has_next() || group.is_updated(alloc));
    (is_data || is_promised).then_some((fixable(lost, remedy, place), fails))
}

/// Describes the first allocation of a group whose replacement did not get its data.
fn left_behind(seen: &RunObservations, group: &Group<'_>) -> Option<(RunFinding, bool)> {
    group.allocations.iter().find_map(|old| {
        let mut later = group.iter().filter(|alloc| alloc.follows(old));
        let new = later
            .next()
            .filter(|_| old.stop_ms.is_some() && group.job.is_service())?;
        let (name, written) = (&old.name, group.version(new).group(group.name));
        let (disk, is_same_node) = (&written["EphemeralDisk"], new.node == old.node);
        let is_lost = !is_same_node && seen.struck_ms(old).is_some();
        let has_moved =
            disk["Migrate"] == true && !is_lost || disk["Sticky"] == true && is_same_node;
        if !old.files.is_empty() && !has_moved {
            let place = group.place(new, &GroupSetting::EphemeralDisk);
            let files = old.files.join("`, `");
            let mut text =
                format!("`{name}` had written `{files}`, and its replacement started without them");
            let remedy = if is_lost {
                text += &format!(": they were only on `{}`", old.node);
                "keep them in a database, or on shared storage"
            } else {
                "use a volume, or add `ephemeral_disk { migrate = true }` to its group"
            };
            // Several tasks, and downloads, also use this folder for what is made at each start.
            let is_own =
                matches!(list(written, "Tasks"), [task] if list(task, "Artifacts").is_empty());
            let fails = is_own
                && group.job.is_single(group.name)
                && old.files.iter().any(|file| looks_like_data(file));
            return Some((fixable(text, remedy, place), fails));
        }
        let volume = list(written, "Tasks")
            .iter()
            .find_map(volume_of_client)
            .filter(|_| !is_same_node)?;
        let text = format!(
            "`{name}` moved from `{}` to `{}`, but what it had written to `{volume}` stayed behind",
            old.node, new.node
        );
        Some((
            problem(text).naming(group.place(new, &GroupSetting::HostVolume)),
            false,
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_usual_places_for_temporary_files_are_excused() {
        for path in [
            "/tmp/index.html",
            "/run/nginx.pid",
            "/var/cache/nginx/proxy_temp/1",
            "/var/log/nginx/access",
            "/etc/nginx/conf.d/default.conf",
            "/usr/lib/python3.11/http/__pycache__/server.cpython-311.pyc",
            "/home/app/.cache/pip/http",
        ] {
            assert!(is_temporary(path), "{path}");
        }
        for path in [
            "/app/uploads/photo-18034.jpg",
            "/app/uploads/cache.jpg",
            "/home/dev/orders",
            "/srv/run/results.csv",
        ] {
            assert!(!is_temporary(path), "{path}");
        }
    }
}
