//! The driver `exec` needs a client that runs as root, so its tasks run with `raw_exec` here. This checks what their
//! user and their chroot would forbid. The rules were read in Nomad's source.

use std::path::Path;

use rehearse_shell::file_name;
use serde_json::{Value, json};

use super::programs::called_programs;
use super::tasks::RAW_EXEC;
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath, has_word};
use crate::json::{
    blocks, change_texts, field_texts, list_mut, program_inputs, remove_fields, text, text_or,
};

/// The folders of the default `chroot_env`, and those that Nomad adds.
const IN_CHROOT: [&str; 11] = [
    "/alloc", "/bin", "/etc", "/lib", "/lib32", "/lib64", "/local", "/sbin", "/secrets", "/tmp",
    "/usr",
];
/// The folders that `exec` has in the root of its file system, and the variables with their paths.
const FOLDERS: [(&str, &str); 3] = [
    ("/local", "NOMAD_TASK_DIR"),
    ("/secrets", "NOMAD_SECRETS_DIR"),
    ("/alloc", "NOMAD_ALLOC_DIR"),
];

pub(super) fn check(task: &Value, setting_path: &JobSettingPath, changes: &mut Changes) {
    let user = text_or(task, "User", "nobody");
    for (setting_path, template) in blocks(task, setting_path, "Templates", "template") {
        if user != "root" && is_only_for_root(template) && is_opened(template, task) {
            let (file, mode) = (text(template, "DestPath"), text(template, "Perms"));
            changes.mistake(setting_path.join("perms"), format!("the task cannot read `{file}`: `exec` runs it as `{user}`, and the file belongs to root and has mode {mode}. Set `uid`, or other `perms`"));
        }
    }
    for program in called_programs(task) {
        let mut visible = IN_CHROOT
            .into_iter()
            .chain(field_texts(task, "VolumeMounts", "Destination"))
            .chain(field_texts(task, "Templates", "DestPath"));
        if program.starts_with('/')
            && !visible.any(|folder| Path::new(&program).starts_with(folder))
        {
            changes.assume(
                setting_path.with_text(&program),
                Assumption::Chroot(program),
                "",
            );
        }
    }
}

fn is_only_for_root(template: &Value) -> bool {
    let mode = u32::from_str_radix(text(template, "Perms"), 8).unwrap_or(0o644);
    let has_user = template["Uid"].as_i64() > Some(0);
    let has_group = template["Gid"].as_i64() > Some(0);
    mode & 0o004 == 0 && !has_user && !(has_group && mode & 0o040 != 0)
}

/// Returns whether the task names a template's file. Nomad itself makes the file of `command` readable.
fn is_opened(template: &Value, task: &Value) -> bool {
    let name = format!("/{}", file_name(text(template, "DestPath")));
    template["Envvars"] != true
        && !text(&task["Config"], "command").ends_with(&name)
        && program_inputs(task)
            .iter()
            .any(|input| has_word(input, &name))
}

/// Lets a task without a container run on a client that is not root.
pub(super) fn fit(
    task: &mut Value,
    setting_path: &JobSettingPath,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    if task["Driver"] == "exec" && !features.offers("exec") {
        changes.assume(
            setting_path.join("driver"),
            Assumption::Exec,
            format!("driver `exec`: its program runs without isolation (`{RAW_EXEC}`)"),
        );
        task["Driver"] = json!(RAW_EXEC);
        // The client refuses any other setting that the two drivers do not share.
        remove_fields(
            &mut task["Config"],
            &["cap_add", "cap_drop", "ipc_mode", "pid_mode"],
        );
        change_texts(&mut task["Config"], &replace_in_value);
        change_texts(&mut task["Env"], &replace_in_value);
        list_mut(task, "Templates")
            .iter_mut()
            .for_each(replace_in_template);
    }
    let user = text(task, "User").to_owned();
    if task["Driver"] == RAW_EXEC && !user.is_empty() {
        changes.assume(
            setting_path.join("user"),
            Assumption::User(user),
            "`user`: it runs as the user of its client",
        );
        task["User"] = json!("");
    }
    let is_container = task["Driver"] != RAW_EXEC;
    for (index, template) in list_mut(task, "Templates").iter_mut().enumerate() {
        if let Some(id) = template["Uid"].as_u64().or(template["Gid"].as_u64()) {
            let what = format!(
                "template `{}`: everybody may read it, because only root can give a file away",
                text(template, "DestPath")
            );
            let block = setting_path.join(&format!("template[{index}]"));
            changes.assume(block.join("uid"), Assumption::Owner(id), what);
            remove_fields(template, &["Uid", "Gid"]);
            if is_container {
                template["Perms"] = json!("0755");
            }
        }
    }
}

fn replace_in_value(text: &str) -> String {
    replace_folders(text, true, |variable| format!("${{{variable}}}"))
}

/// Changes only the text between the template's actions.
fn replace_in_template(template: &mut Value) {
    if !matches!(text(template, "LeftDelim"), "" | "{{") {
        return;
    }
    let mut changed = String::new();
    for part in text(template, "EmbeddedTmpl").split_inclusive("}}") {
        let (plain, action) = part.split_at(part.find("{{").unwrap_or(part.len()));
        changed += &replace_folders(plain, changed.is_empty(), |variable| {
            format!("{{{{ env \"{variable}\" }}}}")
        });
        changed += action;
    }
    template["EmbeddedTmpl"] = json!(changed);
}

/// `is_start` is whether nothing precedes the text.
fn replace_folders(text: &str, is_start: bool, reference: fn(&str) -> String) -> String {
    let mut text = text.to_owned();
    for (folder, variable) in FOLDERS {
        let path = reference(variable);
        if is_start && Path::new(&text).starts_with(folder) {
            text = text.replacen(folder, &path, 1);
        }
        for before in [" ", "=", "\"", "'", ">", "<", "\n"] {
            text = text.replace(&format!("{before}{folder}/"), &format!("{before}{path}/"));
        }
    }
    text
}
