//! Tasks that run as containers on this machine's Docker engine. They get no access to the machine itself.

use rehearse_nomad::agent_config::MODES_RESTRICTED;
use rehearse_tools::docker::{allows_capability, allows_security_option};
use serde_json::{Value, json};

use super::tasks::{DOCKER, PROGRAM};
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath, WithheldParts};
use crate::json::{all_tasks, list, list_mut, push, remove_fields, strings, text};

/// Settings that affect more than the container, that have no meaning on a single machine, or that another
/// machine may not support.
const UNSUPPORTED_SETTINGS: &[&str] = &[
    "advertise_ipv6_address",
    "cgroupns",
    "cpuset_cpus",
    "devices",
    "ipv4_address",
    "ipv6_address",
    "load",
    "mac_address",
    "network_aliases",
    "oom_score_adj",
    "runtime",
    "storage_opt",
    "userns_mode",
    "uts_mode",
    "volume_driver",
];
/// Settings that only say how to get the image, which already exists here. Removing them also keeps passwords
/// out of the servers and reports.
const IMAGE_SETTINGS: &[&str] = &[
    "auth",
    "auth_soft_fail",
    "container_exists_attempts",
    "force_pull",
    "image_pull_timeout",
    "isolation",
];
/// The name of the task that owns a group's network.
pub const NETWORK_TASK: &str = "rehearse-network";

/// Credentials for an image.
#[derive(Clone, PartialEq, Eq)]
pub struct TaskImageLogin {
    pub user: String,
    /// The password. It is only sent to the registry.
    pub password: String,
}

/// An image that a job's containers need.
#[derive(Clone, PartialEq, Eq)]
pub struct TaskImage {
    /// Its name as a client gives it to Docker.
    pub name: String,
    /// Whether a part of its name is a placeholder, so that no registry may be asked for it.
    pub is_made_up: bool,
    /// The credentials from the job's `auth` block, unless a part of that is a placeholder.
    pub login: Option<TaskImageLogin>,
}

/// Returns the first block with this name. The API uses an object or a list of objects.
fn block<'v>(config: &'v Value, name: &str) -> &'v Value {
    match &config[name] {
        Value::Array(blocks) => blocks.first().unwrap_or(&Value::Null),
        other => other,
    }
}

impl TaskImageLogin {
    /// Returns whether only a client knows it, because it uses a variable of the task.
    pub fn is_of_client(&self) -> bool {
        self.user.contains("${") || self.password.contains("${")
    }
}

fn login(config: &Value) -> TaskImageLogin {
    let auth = block(config, "auth");
    TaskImageLogin {
        user: text(auth, "username").to_owned(),
        password: text(auth, "password").to_owned(),
    }
}

/// Returns whether a task of `job` runs in a container.
pub fn has_containers(job: &Value) -> bool {
    all_tasks(job).any(|(_, task)| is_container(task))
}

/// Returns the images of a job's containers without duplicates.
pub(super) fn images(job: &Value, withheld: &WithheldParts) -> Vec<TaskImage> {
    let mut job = job.clone();
    resolve_images(&mut job);
    let mut images: Vec<TaskImage> = Vec::new();
    for (place, task) in all_tasks(&job).filter(|(_, task)| is_container(task)) {
        let config = &task["Config"];
        let name = text(config, "image");
        if name.is_empty() || name.contains("${") {
            continue;
        }
        let is_withheld = withheld.logins.contains(&place.owner);
        let login = Some(login(config)).filter(|login| !login.user.is_empty() && !is_withheld);
        match images.iter_mut().find(|image| image.name == name) {
            // A task without a login cannot rely on the client's pull for another one.
            Some(first) if login.is_none() => {
                first.login.take_if(|first| first.is_of_client());
            }
            Some(first) if first.login.is_none() => {
                first.login = login.filter(|login| !login.is_of_client())
            }
            Some(_) => {}
            None => images.push(TaskImage {
                name: name.to_owned(),
                is_made_up: withheld.images.contains(name),
                login,
            }),
        }
    }
    images
}

/// Gives all images the names that a client would use.
pub(super) fn resolve_images(job: &mut Value) {
    let of_job = job["Meta"].clone();
    for group in list_mut(job, "TaskGroups") {
        let of_group = group["Meta"].clone();
        for task in list_mut(group, "Tasks") {
            if let Some(image) = image_of(task, &of_group, &of_job) {
                task["Config"]["image"] = json!(image);
            }
        }
    }
}

/// Returns a task's image with the values of `meta` and `env`, and without the `https://` that Nomad's driver removes.
pub(super) fn image_of(task: &Value, group_meta: &Value, job_meta: &Value) -> Option<String> {
    let mut image = task["Config"]["image"].as_str()?.to_owned();
    for (prefix, values) in [
        ("", &task["Env"]),
        ("NOMAD_META_", &task["Meta"]),
        ("NOMAD_META_", group_meta),
        ("NOMAD_META_", job_meta),
    ] {
        for (name, value) in values.as_object().into_iter().flatten() {
            image = image.replace(
                &format!("${{{prefix}{name}}}"),
                value.as_str().unwrap_or_default(),
            );
        }
    }
    Some(image.strip_prefix("https://").unwrap_or(&image).to_owned())
}

/// Returns why no client can get a container's image.
pub(super) fn wrong_image(task: &Value, features: &ClusterFeatures) -> Option<String> {
    let image = text(&task["Config"], "image");
    if features.unknown_images.contains(image) && task["Config"]["load"].is_null() {
        return Some(format!(
            "the registry says that the image `{image}` does not exist"
        ));
    }
    let has_shell_variable = image.contains('$') && !image.contains("${");
    if image.is_empty() {
        return Some("the task has no `image`".to_owned());
    } else if image.contains("{{") || has_shell_variable {
        return Some(format!(
            "`{image}` is from a template: render the file first, or use `rehearse job test --render COMMAND`"
        ));
    }
    let is_template = image.contains("${") || image.contains("[[");
    (!is_template && !is_image_name(image))
        .then(|| format!("`{image}` is not a valid name of an image"))
}

/// Returns why a container cannot run here; `None` if it can.
pub(super) fn obstacle(task: &Value, features: &ClusterFeatures) -> Option<String> {
    let config = &task["Config"];
    let image = text(config, "image");
    if image.contains("${") {
        return Some("the image is only known to its client".to_owned());
    }
    if config["privileged"] == true {
        return Some("clients run no privileged containers".to_owned());
    }
    if task["CSIPluginConfig"].is_object() {
        return Some("a storage plugin needs the devices of its client".to_owned());
    }
    if !is_image_name(image) {
        return Some("this is not a valid image name".to_owned());
    }
    let why = features.no_image.get(image)?;
    Some(format!("the image is not available ({why})"))
}

/// Returns the image for the stand-in of a task that has an obstacle, if it lacks nothing but its own image. Simulated
/// agents are no judges of a `config`.
pub(super) fn image_of_stand_in<'f>(
    task: &Value,
    features: &'f ClusterFeatures,
) -> Option<&'f str> {
    let image = text(&task["Config"], "image");
    let lacks_only_image = is_container(task)
        && features.offers(DOCKER)
        && task["Config"]["privileged"] != true
        && !task["CSIPluginConfig"].is_object()
        && (is_image_name(image) || image.contains("${"));
    let own_image = features.own_image.as_deref();
    own_image.filter(|_| lacks_only_image && !features.is_simulated())
}

/// Returns whether Docker accepts a text as the name of an image.
fn is_image_name(image: &str) -> bool {
    let name = image.split('@').next().unwrap_or(image);
    let (host, path) = match name.split_once('/') {
        Some((host, path)) if host.contains(['.', ':']) || host == "localhost" => (host, path),
        _ => ("", name),
    };
    let path = path.split(':').next().unwrap_or(path);
    let starts = image.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '[');
    starts
        && !host.contains(' ')
        && image
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "._-/:@[]".contains(c))
        && !path.contains(char::is_uppercase)
}

fn is_container(task: &Value) -> bool {
    task["Driver"] == DOCKER
}

fn containers(group: &Value) -> impl Iterator<Item = &Value> {
    let tasks = list(group, "Tasks").iter();
    tasks.filter(|task| is_container(task))
}

pub(super) fn containers_mut(group: &mut Value) -> impl Iterator<Item = &mut Value> {
    let tasks = list_mut(group, "Tasks").iter_mut();
    tasks.filter(|task| is_container(task))
}

/// Records the changes to the `config` of one container.
struct ConfigChanges<'c> {
    spot: JobSettingPath,
    all: &'c mut Changes,
}

impl ConfigChanges<'_> {
    fn assume(&mut self, key: &str, fact: Assumption, what: impl Into<String>) {
        self.all.assume(self.spot.join(key), fact, what);
    }

    /// Records that a setting was not tested, and what happens in its place.
    fn untested(&mut self, key: &str, what: &str) {
        let fact = Assumption::DockerOption(key.to_owned());
        self.assume(key, fact, format!("`{key}`: {what}"));
    }
}

/// Removes the settings that clients do not support for containers.
pub(super) fn fit(group: &mut Value, features: &ClusterFeatures, changes: &mut Changes) {
    let of = text(group, "Name").to_owned();
    for task in containers_mut(group) {
        let setting_path = JobSettingPath::new(&format!("{of}.{}", text(task, "Name")), "config");
        let changes = &mut ConfigChanges {
            spot: setting_path,
            all: changes,
        };
        let login = login(&task["Config"]);
        let is_pulled_by_client = login.is_of_client();
        if features.withheld.logins.contains(&changes.spot.owner) {
            remove_fields(&mut task["Config"], &["auth"]);
            changes.all.harmless(
                &changes.spot.owner,
                "`auth`: left out, because a part of it is a placeholder",
            );
        }
        if !login.user.is_empty() {
            changes.assume("auth", Assumption::Login(login.user), "");
        }
        if !task["Config"]["pid_mode"].is_null()
            && features.oldest_nomad() >= Some(MODES_RESTRICTED)
            && !features.is_adopted()
        {
            changes.assume(
                "pid_mode",
                Assumption::DockerOption("pid_mode".to_owned()),
                "",
            );
        }
        let Value::Object(config) = &mut task["Config"] else {
            continue;
        };
        config.retain(|key, value| {
            if UNSUPPORTED_SETTINGS.contains(&key.as_str()) && !value.is_null() {
                changes.untested(key, "left out, because it depends on the client's machine");
                return false;
            }
            let is_for_pull =
                IMAGE_SETTINGS.contains(&key.as_str()) && !(is_pulled_by_client && key == "auth");
            // A setting that is off stays: any change replaces the allocations of `nomad job run`.
            if is_for_pull && !matches!(value, Value::Null | Value::Bool(false)) {
                let what = format!("`{key}`: left out, because the image is already here");
                changes.all.harmless(&changes.spot.owner, what);
                return false;
            }
            true
        });
        let config = &mut task["Config"];
        remove_rights(config, features, changes);
        replace_modes(config, changes);
    }
}

/// Removes the capabilities and security options that containers of clients cannot have. The program starts
/// without them, and only fails where it needs them.
fn remove_rights(config: &mut Value, features: &ClusterFeatures, changes: &mut ConfigChanges<'_>) {
    for key in ["cap_add", "security_opt"] {
        let Value::Array(entries) = &mut config[key] else {
            continue;
        };
        entries.retain(|entry| {
            let name = entry.as_str().unwrap_or_default();
            let is_kept = match key {
                "cap_add" => allows_capability(name) && !driver_refuses(name, features),
                _ => allows_security_option(name),
            };
            if !is_kept {
                let what = format!(
                    "`{name}` is left out, because it gives access to the client's machine"
                );
                changes.untested(key, &what);
            }
            is_kept
        });
    }
}

/// Nomad's driver itself refuses `net_raw`, unless the client's configuration allows it.
fn driver_refuses(capability: &str, features: &ClusterFeatures) -> bool {
    !features.is_simulated()
        && capability.to_ascii_lowercase().trim_start_matches("cap_") == "net_raw"
}

fn replace_modes(config: &mut Value, changes: &mut ConfigChanges<'_>) {
    let mode = text(config, "network_mode").to_owned();
    let is_known = matches!(mode.as_str(), "" | "bridge" | "default" | "host" | "none");
    if !is_known && !mode.starts_with("container:") {
        let what = format!("network `{mode}`: replaced by the cluster's network");
        let setting_path = changes.spot.join("network_mode");
        changes
            .all
            .assume(setting_path, Assumption::Network(mode), what);
        config["network_mode"] = Value::Null;
    }
    if text(config, "ipc_mode") == "host" {
        changes.untested("ipc_mode", "replaced by a separate namespace");
        config["ipc_mode"] = Value::Null;
    }
    let kind = ["type", "driver"]
        .iter()
        .find_map(|key| block(config, "logging")[*key].as_str());
    let kind = kind.filter(|kind| !matches!(*kind, "json-file" | "local" | "none"));
    if let Some(kind) = kind {
        let what = format!("its output is stored locally, and not sent with `{kind}`");
        changes.untested("logging", &what);
        config["logging"] = Value::Null;
    }
    if let Value::Object(config) = config {
        // Nomad would refuse a null as a value of the wrong type.
        config.retain(|_, value| !value.is_null());
    }
}

/// How many of a group's tasks are containers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ContainerShare {
    None,
    /// The only task of the group.
    Alone,
    /// All of several tasks.
    All,
    /// Some of several tasks.
    Some,
}

pub(super) fn container_share(group: &Value) -> ContainerShare {
    match (containers(group).count(), list(group, "Tasks").len()) {
        (0, _) => ContainerShare::None,
        (_, 1) => ContainerShare::Alone,
        (some, all) if some == all => ContainerShare::All,
        _ => ContainerShare::Some,
    }
}

/// Returns whether the group's first container has `network_mode = "host"`.
pub(super) fn first_uses_client_network(group: &Value) -> bool {
    let first = containers(group).next();
    first.is_some_and(|task| text(&task["Config"], "network_mode") == "host")
}

/// Opens ports of the group's first container.
pub(super) fn publish_ports(group: &mut Value, labels: Vec<String>) {
    let Some(task) = containers_mut(group).next().filter(|_| !labels.is_empty()) else {
        return;
    };
    let mut all = list(&task["Config"], "ports").to_vec();
    let new = labels.into_iter().map(Value::String);
    let new: Vec<Value> = new.filter(|label| !all.contains(label)).collect();
    all.extend(new);
    task["Config"]["ports"] = json!(all);
}

/// Adds a container that only owns the group's network, as Nomad does in mode `bridge`, and makes the others
/// use that network. It is a sidecar, so it starts before them and ends after them.
pub(super) fn add_network_task(group: &mut Value, image: &str) {
    let mut hosts = Vec::new();
    for task in list_mut(group, "Tasks") {
        hosts.extend_from_slice(list(&task["Config"], "extra_hosts"));
        let network = format!("container:{NETWORK_TASK}-${{NOMAD_ALLOC_ID}}");
        task["Config"]["network_mode"] = json!(network);
        remove_fields(&mut task["Config"], &["ports", "extra_hosts"]);
    }
    let mut holder = json!({
        "Name": NETWORK_TASK,
        "Driver": DOCKER,
        "Config": { "image": image, "entrypoint": [PROGRAM, "data", "keep"], "init": true },
        "Lifecycle": { "Hook": "prestart", "Sidecar": true },
        "Resources": { "CPU": 10, "MemoryMB": 32 },
    });
    if !hosts.is_empty() {
        holder["Config"]["extra_hosts"] = json!(hosts);
    }
    if let Value::Array(tasks) = &mut group["Tasks"] {
        tasks.insert(0, holder);
    }
}

/// Moves a group's containers into their client's network. They can reach each other there, too.
pub(super) fn use_client_network(group: &mut Value) {
    for task in containers_mut(group) {
        task["Config"]["network_mode"] = json!("host");
    }
}

/// Returns the port in the container to which `port_map` maps a port of the task; 0 if it maps none. Also publishes
/// the port.
pub(super) fn publish_mapped_port(task: &mut Value, label: &str) -> i64 {
    if !is_container(task) {
        return 0;
    }
    publish_port(task, label);
    block(&task["Config"], "port_map")[label]
        .as_i64()
        .unwrap_or(0)
}

pub(super) fn publish_port(task: &mut Value, label: &str) {
    if !strings(&task["Config"], "ports").contains(&label) {
        push(&mut task["Config"]["ports"], json!(label));
    }
}

/// Removes a task's `port_map` before its own network is moved to the group, or if Nomad ignores it. Otherwise it stays,
/// so that the task fails as it would in production.
pub(super) fn remove_port_map(task: &mut Value) {
    let config = &task["Config"];
    let mapped = block(config, "port_map").as_object();
    let is_ignored =
        mapped.is_none_or(serde_json::Map::is_empty) || !list(config, "ports").is_empty();
    if is_ignored || !list(&task["Resources"], "Networks").is_empty() {
        remove_fields(&mut task["Config"], &["port_map"]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(config: &Value) -> Value {
        json!({ "Name": "g", "Tasks": [{ "Name": "t", "Driver": "docker", "Config": config }] })
    }

    #[test]
    fn settings_that_need_the_machine_are_replaced_or_removed() {
        let mut group = group(&json!({
            "image": "a",
            "devices": [{ "host_path": "/dev/x" }],
            "cap_add": ["chown", "SYS_PTRACE"],
            "security_opt": ["no-new-privileges", "seccomp=unconfined"],
            "network_mode": "weave",
            "logging": [{ "type": "loki" }],
        }));
        let mut changes = Changes::default();
        fit(&mut group, &ClusterFeatures::default(), &mut changes);
        let expected = json!({
            "image": "a",
            "cap_add": ["chown"],
            "security_opt": ["no-new-privileges"],
        });
        assert_eq!(group["Tasks"][0]["Config"], expected);
        assert_eq!(changes.all().len(), 5, "{changes:#?}");
    }

    #[test]
    fn a_setting_for_the_pull_is_kept_or_listed() {
        let mut group = group(&json!({ "auth_soft_fail": false, "force_pull": true }));
        let mut changes = Changes::default();
        fit(&mut group, &ClusterFeatures::default(), &mut changes);
        let kept = json!({ "auth_soft_fail": false });
        assert_eq!(group["Tasks"][0]["Config"], kept);
        let listed = Vec::from_iter(changes.differences().into_iter().map(|one| one.what));
        let expected = "`force_pull`: left out, because the image is already here";
        assert_eq!(listed, [expected]);
    }

    #[test]
    fn a_storage_plugin_cannot_run_as_a_container() {
        let why = |plugin| {
            let task = json!({ "Config": { "image": "a" }, "CSIPluginConfig": plugin });
            obstacle(&task, &ClusterFeatures::default())
        };
        assert!(why(json!({ "ID": "ebs" })).is_some());
        assert_eq!(why(Value::Null), None);
    }

    #[test]
    fn invalid_image_names_are_recognized() {
        for (image, is_one) in [
            ("nginx", true),
            ("Registry.example.com:5000/a/b_c:V1-x", true),
            ("a/b@sha256:abc", true),
            ("<account>.dkr.ecr.amazonaws.com/a", false),
            ("Nginx", false),
            ("", false),
            ("[[ .image ]]", false),
        ] {
            assert_eq!(is_image_name(image), is_one, "{image}");
        }
    }

    #[test]
    fn an_image_that_was_not_rendered_gets_the_option_that_renders_it() {
        for (image, is_unrendered) in [
            ("$CI_IMAGE_TAG", true),
            ("web:{{ tag }}", true),
            ("web:${meta.tag}", false),
            ("Not An Image", false),
        ] {
            let task = json!({ "Config": { "image": image } });
            let problem = wrong_image(&task, &ClusterFeatures::default()).unwrap_or_default();
            assert_eq!(problem.contains("--render"), is_unrendered, "{image}");
        }
    }

    #[test]
    fn a_password_from_a_template_is_left_to_the_client() {
        let auth = json!([{ "username": "u", "password": "${PASSWORD}" }]);
        let mut group = group(&json!({ "image": "a", "auth": auth }));
        fit(
            &mut group,
            &ClusterFeatures::default(),
            &mut Changes::default(),
        );
        assert_eq!(group["Tasks"][0]["Config"]["auth"], auth);
    }

    #[test]
    fn passwords_are_removed_from_the_job() {
        let config = json!({ "image": "a", "auth": [{ "username": "u", "password": "hunter2" }] });
        let images = images(
            &json!({ "TaskGroups": [group(&config)] }),
            &WithheldParts::default(),
        );
        let login = images[0].login.as_ref().expect("the job has one");
        assert_eq!(
            (login.user.as_str(), login.password.as_str()),
            ("u", "hunter2")
        );
        let mut group = group(&config);
        fit(
            &mut group,
            &ClusterFeatures::default(),
            &mut Changes::default(),
        );
        assert!(!group.to_string().contains("hunter2"), "{group}");
    }
}
