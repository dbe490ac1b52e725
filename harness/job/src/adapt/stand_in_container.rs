//! The stand-in for a container that lacks only its image. It keeps the driver and the `config`, so that a client judges
//! them as it would with the image. Only what depends on the image's content, or on the task's files, is changed.

use std::collections::BTreeSet;

use regex::{Captures, regex};
use serde_json::{Value, json};

use super::tasks::PROGRAM;
use crate::json::{change_texts, field_texts, list, list_mut, remove_fields, text};

/// The settings that name something that only the real image has, or that only its program would use.
const UNUSED_SETTINGS: &[&str] = &["Artifacts", "Schedule", "Secrets", "User", "VolumeMounts"];
/// The value of a variable that only production has. It is valid as an address, a name and a part of a path.
const PLACEHOLDER: &str = "127.0.0.1";
/// Mounts are moved here. In their own place, they could hide the program, or put a file over a directory.
const MOUNTS: &str = "/stand-in";

/// Puts the built-in program in front of the task's own words, which it ignores.
pub(super) fn replace_program(task: &mut Value, image: &str, args: &[String]) {
    remove_fields(task, UNUSED_SETTINGS);
    if task["Resources"].is_object() {
        remove_fields(&mut task["Resources"], &["Devices", "NUMA"]);
    }

    let config = &mut task["Config"];
    let mut words = vec![json!(PROGRAM)];
    words.extend(args.iter().map(|arg| json!(arg)));
    words.push(json!("--"));
    words.extend_from_slice(list(config, "entrypoint"));
    config["entrypoint"] = words.into();
    config["image"] = json!(image);
    for group in list_mut(config, "group_add") {
        // Docker looks a name up in the image.
        if group
            .as_str()
            .is_some_and(|name| name.parse::<u32>().is_err())
        {
            *group = json!("0");
        }
    }
}

/// Tells it the labels of the ports on which it must listen.
pub(super) fn pass_ports(config: &mut Value, labels: &str) {
    let mut options = vec![json!("-ports"), json!(labels)];
    if text(config, "network_mode") != "host" {
        options.push(json!("-mapped"));
    }
    if let Some(Value::Array(words)) = config.get_mut("entrypoint")
        && let Some(end) = words.iter().position(|word| word == "--")
    {
        words.splice(end..end, options);
    }
}

/// Makes the `config` independent of the image's files, and of what the stand-in lacks of the `written` task.
pub(super) fn fit(task: &mut Value, written: &Value) {
    let kept = BTreeSet::from_iter(field_texts(task, "Templates", "DestPath"));
    let mut lost = Vec::from_iter(list(written, "Templates"));
    lost.retain(|template| !kept.contains(text(template, "DestPath")));
    let lacks_files = !lost.is_empty() || !list(written, "Artifacts").is_empty();
    let lacks_variables = lost.iter().any(|template| template["Envvars"] == true);

    let is_missing = |name: &str| match name.split_once('.') {
        Some(("meta" | "secret", _)) => true,
        Some(("attr", attribute)) => attribute.contains("platform."),
        Some(_) => false,
        None => lacks_variables && !name.starts_with("NOMAD_") && written["Env"][name].is_null(),
    };
    change_texts(&mut task["Config"], &|text| {
        let replace = |found: &Captures<'_>| {
            let value = if is_missing(&found[1]) {
                PLACEHOLDER
            } else {
                &found[0]
            };
            value.to_owned()
        };
        regex!(r"\$\{([\w.-]+)\}")
            .replace_all(text, replace)
            .into_owned()
    });
    move_mounts(&mut task["Config"], lacks_files);
}

fn move_mounts(config: &mut Value, lacks_files: bool) {
    for volume in list_mut(config, "volumes") {
        let mut parts = Vec::from_iter(
            volume
                .as_str()
                .unwrap_or_default()
                .split(':')
                .map(str::to_owned),
        );
        if let Some(target) = parts.get_mut(1) {
            *target = moved(target);
            *volume = json!(parts.join(":"));
        }
    }
    for key in ["mount", "mounts"] {
        let mounts = match config.get_mut(key) {
            Some(Value::Array(mounts)) => mounts.as_mut_slice(),
            Some(mount) => std::slice::from_mut(mount),
            None => continue,
        };
        for mount in mounts
            .iter_mut()
            .filter(|mount| mount["target"].is_string())
        {
            mount["target"] = json!(moved(text(mount, "target")));
            // Docker refuses a source that does not exist. Outside of the task's folder, a stand-in may have had to write it.
            let source = text(mount, "source");
            let may_be_missing =
                lacks_files || source.starts_with("..") || source.contains(PLACEHOLDER);
            if mount["type"] == "bind" && !source.starts_with('/') && may_be_missing {
                mount["source"] = json!("local");
            }
        }
    }
}

/// Returns the new target of a mount. Targets that Docker refuses stay so: `/`, a relative one, and the same one twice.
fn moved(target: &str) -> String {
    let inside = target.trim_matches('/');
    if !target.starts_with('/') || inside.is_empty() {
        return target.to_owned();
    }
    format!("{MOUNTS}/{}", inside.replace('/', "_"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fitted(written: &Value) -> Value {
        let mut task = json!({ "Config": written["Config"] });
        fit(&mut task, written);
        task["Config"].take()
    }

    #[test]
    fn only_variables_that_cannot_exist_here_get_a_placeholder() {
        let args = ["${meta.a}", "${NOMAD_PORT_a}", "${OWN}", "${OTHER}"];
        let mut task = json!({ "Config": { "args": args }, "Env": { "OWN": "a" } });
        let mut expected = json!([PLACEHOLDER, "${NOMAD_PORT_a}", "${OWN}", "${OTHER}"]);
        assert_eq!(fitted(&task)["args"], expected);

        task["Templates"] = json!([{ "DestPath": "local/env", "Envvars": true }]);
        expected[3] = json!(PLACEHOLDER);
        assert_eq!(fitted(&task)["args"], expected);
    }

    #[test]
    fn a_mount_hides_nothing_of_the_image_and_needs_no_download() {
        let mount = json!({ "type": "bind", "source": "local/site", "target": "/usr/local/" });
        let config =
            json!({ "volumes": ["local/a:/lib:ro", "local/b:relative"], "mount": [mount] });
        let mut task = json!({ "Config": config });
        let expected = json!({
            "volumes": ["local/a:/stand-in/lib:ro", "local/b:relative"],
            "mount": [{ "type": "bind", "source": "local/site", "target": "/stand-in/usr_local" }],
        });
        assert_eq!(fitted(&task), expected);

        task["Artifacts"] = json!([{ "RelativeDest": "local/site" }]);
        assert_eq!(fitted(&task)["mount"][0]["source"], "local");
    }
}
