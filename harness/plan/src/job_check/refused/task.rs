//! Checks the parts of tasks other than services: files, secrets, identities, logs.

use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::{JobFileBlock, escapes};

use super::group::Group;
use super::{ValidationResult, filled, resources, services};

/// The default number of log files of a task, and the size of each in MB.
const LOG_FILES: i64 = 10;
const LOG_FILE_MB: i64 = 10;

/// The maximum length of the name of an identity, a secret or an action.
const NAME_MAX: usize = 128;

pub(super) fn validate(group: &Group<'_>, task: &JobFileBlock, verdict: &mut ValidationResult) {
    validate_logs(group, task, verdict);
    for artifact in task.blocks("artifact") {
        validate_artifact(artifact, verdict);
    }
    for template in task.blocks("template") {
        validate_template(template, verdict);
    }
    if let Some(block) = task.block("vault") {
        validate_vault(block, verdict);
    }
    if let Some(consul) = task.block("consul") {
        validate_consul(group, consul, verdict);
    }
    if let Some(plugin) = task.block("csi_plugin") {
        validate_csi_plugin(plugin, verdict);
    }
    if let Some(lifecycle) = task.block("lifecycle") {
        let has_no_hook = lifecycle.str("hook") == Some("");
        let wrong = has_no_hook && lifecycle.bool("sidecar") == Some(true);
        verdict.refuse_if(wrong, lifecycle.at, "`lifecycle` needs a `hook`");
    }
    if let Some(schedule) = task.block("schedule") {
        verdict.refuse_without_enterprise(schedule.at, "`schedule`");
    }
    validate_identities(task, verdict);
    validate_actions(task, verdict);
    validate_secrets(group, task, verdict);
    for block in task.blocks("resources") {
        resources::validate(block, verdict);
    }
}

/// Returns the networks that a task defines in the old way.
pub(super) fn networks(task: &JobFileBlock) -> impl Iterator<Item = &JobFileBlock> {
    let resources = task.blocks("resources");
    resources.flat_map(|block| block.blocks("network"))
}

/// Checks that a task's logs fit on its disk.
fn validate_logs(group: &Group<'_>, task: &JobFileBlock, verdict: &mut ValidationResult) {
    let block = task.block("logs");
    let number = |name, default| block.map_or(Some(default), |block| block.int(name, default));
    let (Some(disk), Some(files), Some(size)) = (
        group.disk(),
        number("max_files", LOG_FILES),
        number("max_file_size", LOG_FILE_MB),
    ) else {
        return;
    };
    let logs = files.saturating_mul(size);
    let ephemeral = group.block.block("ephemeral_disk");
    let at = block.or(ephemeral).map_or(task.at, |block| block.at);
    let message = format!(
        "log storage ({logs} MB) must be less than requested disk capacity ({disk} MB): \
         `max_files` times `max_file_size` in `logs`, and `size` in `ephemeral_disk`"
    );
    verdict.refuse_if(disk <= logs, at, message);
}

fn validate_artifact(artifact: &JobFileBlock, verdict: &mut ValidationResult) {
    if artifact.str("source") == Some("") {
        let message = "source must be specified in `artifact`";
        verdict.refuse(artifact.place("source"), message);
    }
    verdict.one_of(artifact, "mode", &["", "any", "file", "dir"], |mode| {
        format!("invalid artifact mode {mode:?}; must be one of: any, file, dir")
    });
    if artifact.str("destination").is_some_and(escapes) {
        let message = "destination escapes allocation directory";
        verdict.refuse(artifact.place("destination"), message);
    }
    if let Some(checksum) = artifact.map("options").get("checksum")
        && let Some(wrong) = checksum_error(checksum, verdict)
    {
        let at = artifact
            .block("options")
            .map(|block| block.place("checksum"));
        verdict.refuse(at.unwrap_or_else(|| artifact.place("options")), wrong);
    }
}

/// Returns what is wrong with a checksum. Checksums with variables are not checked.
fn checksum_error(text: &str, verdict: &ValidationResult) -> Option<String> {
    if text.contains("${") {
        return None;
    }
    let text = text.trim();
    let Some((kind, value)) = text.split_once(':') else {
        return Some(format!(
            "invalid checksum `{text}`: write its type before it, e.g. `sha256:...`"
        ));
    };
    let digits = match kind {
        "md5" => 32,
        "sha1" => 40,
        "sha256" => 64,
        "sha512" => 128,
        "file" => {
            let message = "a checksum of the type `file` needs Nomad 2.0.6 or later";
            return (!verdict.since(&[(2, 0, 6)])).then(|| message.to_owned());
        }
        _ => {
            let known = "use md5, sha1, sha256 or sha512";
            return Some(format!("invalid type `{kind}` of a checksum: {known}"));
        }
    };
    let is_hex = value.bytes().all(|byte| byte.is_ascii_hexdigit());
    (!is_hex || value.len() != digits)
        .then(|| format!("invalid {kind} checksum `{value}`: expected {digits} hexadecimal digits"))
}

fn validate_template(template: &JobFileBlock, verdict: &mut ValidationResult) {
    if template.str("change_mode") == Some("script") {
        let script = template.block("change_script");
        let has_command = script.is_some_and(|script| script.str("command") != Some(""));
        let message = "`change_mode = \"script\"` needs a `change_script` with a `command`";
        let wrong = !has_command && verdict.since(&[(1, 3, 5)]);
        verdict.refuse_if(wrong, template.place("change_mode"), message);
    }
    if let Some(wait) = template.block("wait")
        && wait.has("min")
        && wait.has("max")
    {
        let longer = wait.duration("min", 0).zip(wait.duration("max", 0));
        let message = "`min` in `wait` is more than `max`";
        let is_applicable = verdict.since(&[(1, 2, 4)]);
        let wrong = longer.is_some_and(|(min, max)| min > max);
        verdict.refuse_if(is_applicable && wrong, wait.place("min"), message);
    }
}

/// Checks `vault` of a task, or of a group or job, from which tasks inherit it.
pub(super) fn validate_vault(vault: &JobFileBlock, verdict: &mut ValidationResult) {
    let no_signal = vault.has("change_signal") && vault.str("change_signal") == Some("");
    validate_change_mode(vault, "vault", no_signal, verdict);
    if !verdict.since(&[(1, 7, 0)]) {
        let policies = vault.texts("policies");
        let message = "`vault` needs `policies` before Nomad 1.7.0";
        let wrong = policies.is_some_and(|policies| policies.is_empty());
        verdict.refuse_if(wrong, vault.at, message);
    }
    if !verdict.since(&[(1, 10, 0)]) {
        let policies = vault.texts("policies").unwrap_or_default();
        let message = "`policies` of `vault` must not contain `root`";
        let wrong = policies.iter().any(|policy| policy == "root");
        verdict.refuse_if(wrong, vault.place("policies"), message);
    }
    services::validate_cluster(vault, "Vault", verdict);
    if filled(vault, "namespace").is_some() {
        verdict.refuse_without_enterprise(vault.place("namespace"), "a `namespace` of Vault");
    }
}

fn validate_consul(group: &Group<'_>, consul: &JobFileBlock, verdict: &mut ValidationResult) {
    services::validate_cluster(consul, "Consul", verdict);
    let partition = |block| filled(block, "partition");
    let of_group = group.block.block("consul").and_then(partition);
    if let (Some(own), Some(of_group)) = (partition(consul), of_group)
        && own != of_group
    {
        let message = format!(
            "`partition` is `{own}` here and `{of_group}` in the group's `consul`: they must be the same"
        );
        verdict.refuse(consul.place("partition"), message);
    }
}

fn validate_csi_plugin(plugin: &JobFileBlock, verdict: &mut ValidationResult) {
    if plugin.str("id") == Some("") {
        verdict.refuse(plugin.place("id"), "`csi_plugin` needs an `id`");
    }
    let known = ["node", "controller", "monolith"];
    verdict.one_of(plugin, "type", &known, |kind| {
        format!("invalid type `{kind}` of `csi_plugin`: use node, controller or monolith")
    });
    if let (Some(outer), Some(inner)) = (
        plugin.text("mount_dir"),
        plugin.text("stage_publish_base_dir"),
    ) {
        let outer = if outer.is_empty() { "/csi" } else { &outer };
        let message =
            format!("`stage_publish_base_dir` must not be within `mount_dir` (`{outer}`)");
        let is_applicable = verdict.since(&[(1, 5, 12), (1, 6, 5), (1, 7, 2)]);
        let wrong = std::path::Path::new(&inner).starts_with(outer);
        let at = plugin.place("stage_publish_base_dir");
        verdict.refuse_if(is_applicable && wrong, at, message);
    }
}

/// Returns whether a name only contains letters, digits and these other characters, and is not too long.
fn is_name(name: &str, others: &str) -> bool {
    (1..=NAME_MAX).contains(&name.len())
        && name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || others.contains(c))
}

fn validate_identities(task: &JobFileBlock, verdict: &mut ValidationResult) {
    // In earlier versions, nothing in an identity can be wrong.
    if !verdict.since(&[(1, 7, 0)]) {
        return;
    }
    let mut defaults = 0;
    for identity in task.blocks("identity") {
        let Some(name) = identity.text("name") else {
            continue;
        };
        let is_default = matches!(name.as_str(), "" | "default");
        defaults += i32::from(is_default);
        let message = "a task can have only one identity without a name";
        verdict.refuse_if(is_default && defaults > 1, identity.at, message);
        let message = format!(
            "invalid name `{name}` of an identity: use letters, digits, dashes and underscores, up to {NAME_MAX}"
        );
        let wrong = !is_default && !is_name(&name, "-_");
        verdict.refuse_if(wrong, identity.place("name"), message);
        let audiences = identity.texts("aud").unwrap_or_default();
        let message = "an audience in `aud` must not be empty";
        let wrong = !is_default && audiences.iter().any(String::is_empty);
        verdict.refuse_if(wrong, identity.place("aud"), message);
        let ttl = identity.duration("ttl", 0).unwrap_or(0);
        let at = identity.place("ttl");
        verdict.refuse_if(ttl < 0, at, "`ttl` must not be less than 0");
        let message = "`ttl` needs an identity with a `name`: the default one does not expire";
        verdict.refuse_if(ttl > 0 && is_default, at, message);
        let has_path = filled(identity, "filepath").is_some();
        let message = "`filepath` needs `file = true`";
        let wrong = has_path && identity.bool("file") == Some(false);
        verdict.refuse_if(wrong, identity.place("filepath"), message);
        if let Some(signal) = identity.str("change_signal") {
            validate_change_mode(identity, "identity", signal.is_empty(), verdict);
            if let Some("" | "noop" | "restart") = identity.str("change_mode") {
                let message = "`change_signal` needs `change_mode = \"signal\"`";
                verdict.refuse_if(!signal.is_empty(), identity.place("change_signal"), message);
            }
        }
    }
}

fn validate_change_mode(
    block: &JobFileBlock,
    kind: &str,
    no_signal: bool,
    verdict: &mut ValidationResult,
) {
    let known = ["", "noop", "restart", "signal"];
    verdict.one_of(block, "change_mode", &known, |mode| {
        format!("invalid `change_mode` `{mode}` of `{kind}`: use noop, restart or signal")
    });
    if no_signal && block.str("change_mode") == Some("signal") {
        let message = "`change_mode = \"signal\"` needs a `change_signal`";
        verdict.refuse(block.place("change_mode"), message);
    }
}

fn validate_actions(task: &JobFileBlock, verdict: &mut ValidationResult) {
    let mut seen = BTreeSet::new();
    for action in task.blocks("action") {
        let name = action.label();
        verdict.require(action, "command", "`action` needs a `command`");
        let wrong = name.is_empty()
            || name.len() > NAME_MAX
            || name.contains(|c: char| c == '\0' || c.is_ascii_whitespace());
        let message =
            format!("invalid name `{name}` of an action: up to {NAME_MAX} characters, no spaces");
        verdict.refuse_if(wrong, action.at, message);
        let message = format!("the task has another action `{name}`");
        verdict.refuse_if(!seen.insert(name), action.at, message);
    }
}

fn validate_secrets(group: &Group<'_>, task: &JobFileBlock, verdict: &mut ValidationResult) {
    let own: Vec<_> = task.blocks("secret").collect();
    let of_group: Vec<_> = group.block.blocks("secret").collect();
    // Nomad then adds the task's secrets twice, and rejects the duplicates.
    if let Some(first) = own.first().filter(|_| !of_group.is_empty()) {
        let message = "a task cannot have a `secret` if its group also has one";
        verdict.refuse(first.at, message);
    }
    let owners = [task, group.block, group.job];
    let has_vault = owners.iter().any(|owner| owner.block("vault").is_some());
    let mut seen = BTreeSet::new();
    let of_job = group.job.blocks("secret");
    for secret in own.into_iter().chain(of_group).chain(of_job) {
        let name = secret.label();
        let message = format!("the task has another secret `{name}`");
        verdict.refuse_if(!seen.insert(name), secret.at, message);
        let message = format!(
            "invalid name `{name}` of a secret: use letters, digits and underscores, up to {NAME_MAX}"
        );
        verdict.refuse_if(!is_name(name, "_"), secret.at, message);
        for field in ["provider", "path"] {
            let is_empty = secret.str(field) == Some("");
            let message = format!("`secret` needs a `{field}`");
            verdict.refuse_if(is_empty, secret.place(field), message);
        }
        let Some(provider) = secret.text("provider") else {
            continue;
        };
        let message = "a secret of provider vault needs a `vault` block in the task";
        let wrong = provider == "vault" && !has_vault;
        verdict.refuse_if(wrong, secret.place("provider"), message);
        let other = match provider.as_str() {
            "nomad" | "vault" => "env",
            _ => "config",
        };
        let message = format!("`{other}` cannot be used with the provider {provider}");
        verdict.refuse_if(!secret.map(other).is_empty(), secret.at, message);
    }
}
