//! The files and folders of a client that a task uses. It gets the copy of `--client-files`, or else a substitute.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rehearse_nomad::agent_config::{self, place_of_copy};
use rehearse_tools::docker::SUBSTITUTE_VOLUME;
use serde_json::{Value, json};

use super::containers::containers_mut;
use super::template_data::known_env;
use super::{Assumption, Changes, JobSettingPath, ProductionFacts};
use crate::json::{list_mut, push, remove_fields, text};

/// Folders in which a program expects files of the machine, not its own data.
const SYSTEM_FOLDERS: &[&str] = &[
    "/boot", "/dev", "/etc", "/lib", "/proc", "/run", "/sys", "/usr", "/var/run",
];
/// The variables that differ between the instances of a group, and that may be a part of a volume's name.
const OF_INSTANCE: [&str; 2] = ["${NOMAD_ALLOC_INDEX}", "${NOMAD_ALLOC_ID}"];

/// Returns whether a mount of an adapted job is such a copy.
pub(super) fn is_copy(mount: &Value) -> bool {
    agent_config::is_copy(Path::new(text(mount, "source")))
}

impl ProductionFacts {
    /// Returns the file of this machine that the user has given for a path of the clients.
    fn original_of(&self, path: &str) -> Option<PathBuf> {
        // The innermost target comes last.
        self.files.iter().rev().find_map(|(target, local)| {
            let rest = Path::new(path).strip_prefix(target).ok()?;
            let is_plain = rest.iter().all(|part| part != "..");
            is_plain.then(|| local.iter().chain(rest).collect())
        })
    }
}

/// Replaces the variables in a text whose values are the same for all instances of a task.
pub(super) fn resolve(written: &str, job: &Value, group: &Value, task: &Value) -> String {
    // Jobs of different namespaces may all run in `default` here, but must not share a folder.
    let namespace = super::queries::namespace(job);
    let mut values: BTreeMap<_, _> =
        known_env(task, namespace, text(job, "ID"), text(group, "Name"));
    values.remove("NOMAD_ALLOC_INDEX");
    for owner in [job, group, task] {
        for (name, value) in owner["Meta"].as_object().into_iter().flatten() {
            let value = value.as_str().unwrap_or_default().to_owned();
            values.insert(format!("NOMAD_META_{name}"), value);
        }
    }
    let mut resolved = written.to_owned();
    for (name, value) in values {
        resolved = resolved.replace(&format!("${{{name}}}"), &value);
    }
    resolved
}

/// Puts the text of a given file into each template that reads it from the client. Nomad would look only in the task's
/// folder.
pub(super) fn embed_templates(group: &mut Value, production: &ProductionFacts) {
    for task in list_mut(group, "Tasks") {
        for template in list_mut(task, "Templates") {
            let source = text(template, "SourcePath");
            if source.starts_with('/')
                && let Some(file) = production.original_of(source)
                && !file.is_symlink()
                && let Ok(content) = std::fs::read_to_string(file)
            {
                template["EmbeddedTmpl"] = json!(content);
                remove_fields(template, &["SourcePath"]);
            }
        }
    }
}

/// Replaces what the containers of a group mount of their client, and of other machines.
pub(super) fn fit(
    group: &mut Value,
    job: &Value,
    production: &ProductionFacts,
    changes: &mut Changes,
) {
    let written = group.clone();
    for task in containers_mut(group) {
        let owner = format!("{}.{}", text(&written, "Name"), text(task, "Name"));
        let as_written = task.clone();
        let mut mounts = Mounts {
            spot: JobSettingPath::new(&owner, "config"),
            resolve: &|source| resolve(source, job, &written, &as_written),
            production,
            changes,
        };
        let config = &mut task["Config"];
        if config.is_object() {
            mounts.remove_volume_drivers(config);
            mounts.replace_paths(config);
        }
    }
}

/// What is needed to replace the mounts of one container.
struct Mounts<'m> {
    spot: JobSettingPath,
    resolve: &'m dyn Fn(&str) -> String,
    production: &'m ProductionFacts,
    changes: &'m mut Changes,
}

impl Mounts<'_> {
    /// With options for its driver, a volume could be on another machine, e.g. in a network file system, or could be any
    /// folder of this machine.
    fn remove_volume_drivers(&mut self, config: &mut Value) {
        for key in ["mount", "mounts"] {
            if config[key].is_object() {
                config[key] = json!([config[key]]);
            }
            for mount in list_mut(config, key) {
                let options = match mount.get_mut("volume_options") {
                    Some(Value::Array(blocks)) => blocks.first_mut(),
                    other => other,
                };
                let options = options.and_then(Value::as_object_mut);
                let driver = options.and_then(|options| options.remove("driver_config"));
                if driver.is_some_and(|driver| !driver.is_null()) {
                    let source = text(mount, "source").to_owned();
                    self.changes.assume(
                        self.spot.with_text(&source),
                        Assumption::Storage(source.clone()),
                        format!("volume `{source}` has options for its driver: replaced by an empty volume"),
                    );
                    mount["source"] = json!(format!("{SUBSTITUTE_VOLUME}{source}"));
                }
            }
        }
    }

    fn replace_paths(&mut self, config: &mut Value) {
        let mut mounts = Vec::new();
        if let Value::Array(volumes) = &mut config["volumes"] {
            volumes.retain(|volume| {
                let mut parts = volume.as_str().unwrap_or_default().split(':');
                let (Some(source), Some(target)) = (parts.next(), parts.next()) else {
                    return true;
                };
                let is_of_client = (self.resolve)(source).starts_with('/');
                if is_of_client {
                    let read_only = parts.next().is_some_and(|end| end.contains("ro"));
                    mounts.extend(self.replace_path(source, target, read_only));
                }
                !is_of_client
            });
        }
        for key in ["mount", "mounts"] {
            if let Value::Array(all) = &mut config[key] {
                all.retain(|mount| {
                    let source = text(mount, "source");
                    let is_of_client =
                        mount["type"] == "bind" && (self.resolve)(source).starts_with('/');
                    if is_of_client {
                        let read_only = mount["readonly"] == true;
                        let target = text(mount, "target");
                        mounts.extend(self.replace_path(source, target, read_only));
                    }
                    !is_of_client
                });
            }
        }
        for mount in mounts {
            push(&mut config["mount"], mount);
        }
        if let Value::Object(config) = config {
            // Nomad would refuse a null as a value of the wrong type.
            config.retain(|_, value| !value.is_null());
        }
    }

    /// Returns the mount that replaces one of a client's path; `None` if it is left out.
    fn replace_path(&mut self, written: &str, target: &str, read_only: bool) -> Option<Value> {
        let path = (self.resolve)(written);
        let mount = |kind: &str, source: String| json!({ "type": kind, "source": source, "target": target, "readonly": read_only });
        let original = self.production.original_of(&path);
        if original.is_some_and(|original| original.exists()) {
            let what = format!("`{path}` of the client: a copy of your files");
            self.changes.harmless(self.spot.owner(), what);
            return Some(mount("bind", place_of_copy(&path)));
        }
        let (setting_path, fact) = (
            self.spot.with_text(written),
            Assumption::HostPath(path.clone()),
        );
        let of_machine = SYSTEM_FOLDERS
            .iter()
            .any(|folder| Path::new(&path).starts_with(folder));
        let is_file = path
            .rsplit('/')
            .next()
            .is_some_and(|last| last.trim_start_matches('.').contains('.'));
        if of_machine || is_file || path == "/" {
            let what = format!("`{path}` of the client: left out");
            self.changes.assume(setting_path, fact, what);
            return None;
        }
        let what = format!("`{path}` of the client: replaced by an empty volume");
        self.changes.assume(setting_path, fact, what);
        Some(mount("volume", volume_name(&path)))
    }
}

/// Returns the name of the volume that replaces a folder.
fn volume_name(path: &str) -> String {
    let letters = path.trim_end_matches('/').chars();
    let mut name = format!("{SUBSTITUTE_VOLUME}path");
    name.extend(letters.map(|letter| match letter {
        '/' => '.',
        _ if letter.is_ascii_alphanumeric() || letter == '_' => letter,
        _ => '-',
    }));
    for variable in OF_INSTANCE.iter().filter(|name| path.contains(*name)) {
        name += &format!("-{variable}");
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the `config` of a container in the job `id`, and the number of changes.
    fn fitted(id: &str, config: &Value, production: &ProductionFacts) -> (Value, usize) {
        let task = json!({ "Name": "t", "Driver": "docker", "Config": config });
        let mut group = json!({ "Name": "g", "Tasks": [task] });
        let mut changes = Changes::default();
        fit(&mut group, &json!({ "ID": id }), production, &mut changes);
        (group["Tasks"][0]["Config"].take(), changes.all().len())
    }

    #[test]
    fn folders_of_the_machine_are_replaced_and_its_files_are_left_out() {
        let config = json!({
            "volumes": ["local/conf:/conf", "/srv/db:/db:ro", "/var/run/docker.sock:/var/run/docker.sock", "/etc/localtime:/etc/localtime"],
            "mounts": [
                { "type": "bind", "source": "/data", "target": "/d" },
                { "type": "tmpfs", "target": "/t" },
                { "source": "nfs", "target": "/n", "volume_options": [{ "driver_config": [{ "options": [{ "type": "nfs" }] }] }] },
            ],
        });
        let volume = |source: &str, target: &str, read_only| json!({ "type": "volume", "source": source, "target": target, "readonly": read_only });
        let expected = json!({
            "volumes": ["local/conf:/conf"],
            "mounts": [
                { "type": "tmpfs", "target": "/t" },
                { "source": "substitute.nfs", "target": "/n", "volume_options": [{}] },
            ],
            "mount": [volume("substitute.path.srv.db", "/db", true), volume("substitute.path.data", "/d", false)],
        });
        assert_eq!(
            fitted("j", &config, &ProductionFacts::default()),
            (expected, 5)
        );
    }

    #[test]
    fn tasks_share_a_volume_only_if_they_would_share_the_folder() {
        let name = |job: &str, path: &str| {
            let config = json!({ "volumes": [format!("{path}:/db")] });
            fitted(job, &config, &ProductionFacts::default()).0["mount"][0]["source"].take()
        };
        let of_job = "/srv/${NOMAD_JOB_NAME}";
        assert_ne!(name("shop", of_job), name("wiki", of_job));
        assert_eq!(name("shop", of_job), name("backup", "/srv/shop/"));
        assert_ne!(name("a", "/srv/a-b"), name("a", "/srv/a/b"));
        let of_instance = name("a", "/srv/${NOMAD_ALLOC_INDEX}").to_string();
        assert!(
            of_instance.contains("${NOMAD_ALLOC_INDEX}"),
            "{of_instance}"
        );
    }

    #[test]
    fn only_what_the_given_folder_has_is_mounted_from_its_copy() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("redis.conf"), "").unwrap();
        let mut production = ProductionFacts::default();
        production.files.insert("/srv".into(), folder.path().into());
        let volumes = ["/srv/redis.conf:/a", "/srv/db:/b", "/srv/../etc:/c"];
        let (config, _) = fitted("j", &json!({ "volumes": volumes }), &production);
        let copies = Vec::from_iter(config["mount"].as_array().unwrap().iter().map(is_copy));
        assert_eq!(copies, [true, false, false]);
    }
}
