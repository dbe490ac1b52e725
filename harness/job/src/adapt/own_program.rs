//! Lets a task run a program that the user has just built, in place of its image or its download.

use regex::{Captures, regex};
use rehearse_nomad::spelling::suggest;
use rehearse_shell::{SHELLS, file_name};
use serde_json::{Value, json};

use super::ParsedJob;
use super::programs::{called_programs, path_in_task_dir, template_of};
use super::tasks::{DOCKER, RAW_EXEC};
use crate::json::{all_tasks, list, list_mut, remove_fields, text};

impl ParsedJob {
    /// Finds the tasks called `TASK` or `GROUP.TASK`. Returns the long name of each, and whether it is a container.
    pub fn tasks_for_program(&self, name: &str) -> Result<Vec<(String, bool)>, String> {
        let (mut found, mut others) = (Vec::new(), Vec::new());
        for (setting_path, task) in all_tasks(&self.job) {
            match text(task, "Driver") {
                _ if task["Name"] != name && setting_path.owner != name => {
                    others.push(text(task, "Name"))
                }
                driver @ (DOCKER | RAW_EXEC | "exec") => {
                    found.push((setting_path.owner, driver == DOCKER))
                }
                driver => {
                    return Err(format!(
                        "its driver is `{driver}`, not `docker`, `raw_exec` or `exec`"
                    ));
                }
            }
        }
        if found.is_empty() {
            return Err(format!("the job has no such task{}", suggest(name, others)));
        }
        Ok(found)
    }

    /// Lets the task `GROUP.TASK` run the program at this path of an image, or of its client.
    pub fn use_program(
        &mut self,
        owner: &str,
        path: &str,
        image: Option<&str>,
    ) -> Result<(), String> {
        for group in list_mut(&mut self.job, "TaskGroups") {
            let name = text(group, "Name").to_owned();
            for task in list_mut(group, "Tasks") {
                if format!("{name}.{}", text(task, "Name")) == owner {
                    let old = put_into(task, path, image)?;
                    let what = format!(
                        "your program `{}` runs in place of `{old}`",
                        file_name(path)
                    );
                    self.changes.harmless(owner, what);
                }
            }
        }
        Ok(())
    }
}

/// Returns the image or the program that the task had.
fn put_into(task: &mut Value, path: &str, image: Option<&str>) -> Result<String, String> {
    let (config, name) = (task["Config"].clone(), file_name(path));
    let entrypoint = list(&config, "entrypoint");
    let words = entrypoint
        .iter()
        .chain(config.get("command"))
        .chain(list(&config, "args"));
    let mut words = Vec::from_iter(words.cloned());
    let first = words
        .first()
        .and_then(Value::as_str)
        .unwrap_or_default()
        .to_owned();
    let is_script = SHELLS.contains(&file_name(&first)) || template_of(task, &first).is_some();
    // Otherwise, the words are arguments for the image's own entry point.
    let names_program = task["Driver"] != DOCKER
        || !entrypoint.is_empty()
        || file_name(&first) == name
        || text(&config, "command").starts_with(['/', '.', '$']);
    let old = if is_script {
        replace_in_scripts(task, &mut words, path).ok_or_else(|| {
            format!("it starts `{first}`, which calls no path that ends with `/{name}`")
        })?
    } else if names_program && !words.is_empty() {
        words[0] = json!(path);
        first
    } else {
        words.insert(0, json!(path));
        path.to_owned()
    };
    if let Some(Value::Array(artifacts)) = task.get_mut("Artifacts")
        && (!old.starts_with('/') || path_in_task_dir(&old).is_some())
    {
        let has_several = artifacts.len() > 1;
        let download = artifacts.iter().position(|artifact| {
            !has_several || file_name(text(artifact, "GetterSource")).contains(file_name(&old))
        });
        if let Some(at) = download {
            artifacts.remove(at);
        }
    }
    let mut new = config.as_object().cloned().ok_or("it has no `config`")?;
    new.insert("command".to_owned(), words.remove(0));
    new.insert("args".to_owned(), words.into());
    task["Config"] = new.into();
    if let Some(image) = image {
        remove_fields(&mut task["Config"], &["entrypoint", "auth", "load"]);
        task["Config"]["image"] = json!(image);
        return Ok(config["image"]
            .as_str()
            .ok_or("it has no `image`")?
            .to_owned());
    }
    // Its libraries are beside it.
    let mut env = task["Env"].as_object().cloned().unwrap_or_default();
    env.entry("LD_LIBRARY_PATH")
        .or_insert(json!(path.strip_suffix(name)));
    task["Env"] = env.into();
    Ok(old)
}

/// Returns the path by which the task's scripts have called the program.
fn replace_in_scripts(task: &mut Value, words: &mut [Value], path: &str) -> Option<String> {
    let config = json!({ "command": words[0], "args": words[1..] });
    let called = called_programs(&json!({ "Config": config, "Templates": task["Templates"] }));
    let templates = list_mut(task, "Templates").iter_mut();
    let templates = templates.filter_map(|template| template.get_mut("EmbeddedTmpl"));
    let mut old = None;
    for script in words[1..].iter_mut().chain(templates) {
        let Value::String(script) = script else {
            continue;
        };
        let new = regex!(r"[\w${}.-]*/[\w./-]+").replace_all(script, |found: &Captures<'_>| {
            let word = &found[0];
            if file_name(word) != file_name(path)
                || !called.contains(word) && path_in_task_dir(word).is_none()
            {
                return word.to_owned();
            }
            old = Some(word.to_owned());
            let before = &script[..found.get(0).map_or(0, |all| all.start())];
            if path.contains(char::is_whitespace) && !before.ends_with(['"', '\'']) {
                format!("\"{path}\"")
            } else {
                path.to_owned()
            }
        });
        *script = new.into_owned();
    }
    old
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_keeps_its_arguments_however_it_names_its_program() {
        for mut config in [
            json!({ "args": ["serve"] }),
            json!({ "command": "serve" }),
            json!({ "command": "/app/server", "args": ["serve"] }),
            json!({ "args": ["shop", "serve"] }),
            json!({ "entrypoint": ["server"], "command": "serve" }),
        ] {
            config["image"] = json!("old");
            let mut task = json!({ "Driver": "docker", "Config": config });
            assert_eq!(
                put_into(&mut task, "/new/shop", Some("new")).unwrap(),
                "old"
            );
            assert_eq!(
                task["Config"],
                json!({ "image": "new", "command": "/new/shop", "args": ["serve"] })
            );
        }
    }

    #[test]
    fn a_script_calls_the_new_program_and_only_its_download_is_left_out() {
        let with_script = |script: &str| {
            json!({
                "Driver": "raw_exec",
                "Config": { "command": "/bin/sh", "args": ["-c", script] },
                "Artifacts": [{ "GetterSource": "s3://shop/prices" }, { "GetterSource": "s3://shop/shop.zip" }],
            })
        };
        let mut task = with_script("chmod +x local/shop && exec local/shop /etc/shop");
        put_into(&mut task, "/new/shop", None).unwrap();
        assert_eq!(
            task["Config"]["args"][1],
            "chmod +x /new/shop && exec /new/shop /etc/shop"
        );
        assert_eq!(
            task["Artifacts"],
            json!([{ "GetterSource": "s3://shop/prices" }])
        );
        let mut task = with_script("chmod +x 'local/shop' && exec local/shop");
        put_into(&mut task, "/My Work/shop", None).unwrap();
        assert_eq!(
            task["Config"]["args"][1],
            r#"chmod +x '/My Work/shop' && exec "/My Work/shop""#
        );
        put_into(&mut with_script("sleep 9 /etc/shop"), "/new/shop", None).unwrap_err();
    }
}
