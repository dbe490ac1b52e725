//! Tasks that cannot run here, e.g. because no client has their driver, are replaced by the built-in
//! workload.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use rehearse_hcl::nearest;
use rehearse_jobspec::types::Template;
use rehearse_nomad::remedy::UserOption;
use serde_json::{Value, json};

use super::containers::NETWORK_TASK;
use super::volumes::exists_on_client;
use super::{
    Assumption, Changes, ClusterFeatures, JobSettingPath, containers, exec, programs,
    stand_in_container, template_data,
};
use crate::json::{
    all_tasks, field_texts, list, list_mut, network_ports, remove_fields, strings, text,
    unknown_port,
};

/// The driver that the clients of every cluster have.
pub(super) const RAW_EXEC: &str = "raw_exec";
/// The driver for containers.
pub(super) const DOCKER: &str = "docker";
/// The path of the built-in program on clients.
pub(super) const PROGRAM: &str = "/usr/local/bin/rehearse-agent";
/// Its first argument, if it replaces a program.
const STAND_IN: &str = "stand-in";
/// The key in the `meta` of a stand-in that has a hash of what it replaces.
const REPLACES: &str = "rehearse_replaces";
/// Settings that only the task's own program would use.
const UNUSED_SETTINGS: &[&str] = &[
    "Actions",
    "Artifacts",
    "CSIPluginConfig",
    "Kind",
    "ScalingPolicies",
    "Schedule",
    "Secrets",
    "User",
    "VolumeMounts",
];
/// Settings that a stand-in without a container keeps only if it has templates.
const FOR_TEMPLATES: &[&str] = &["Consul", "Identities", "Identity", "Templates", "Vault"];
/// Resources other than processor and memory.
const OTHER_RESOURCES: &[&str] = &["Cores", "Devices", "MemoryMaxMB", "NUMA", "SecretsMB"];

/// The processor time that a task gets by default.
const USUAL_MHZ: u64 = 100;

/// Nomad's drivers, and plugins with similar names.
const DRIVERS: [&str; 7] = [DOCKER, RAW_EXEC, "exec", "exec2", "java", "podman", "qemu"];

/// Records the mistakes of a task that a stand-in or another driver would hide.
fn check_task(
    task: &Value,
    setting_path: &JobSettingPath,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let driver = text(task, "Driver");
    if let Some(known) = nearest(driver, DRIVERS).filter(|known| {
        *known != driver && known.len().abs_diff(driver.len()) < 2 && !features.offers(driver)
    }) {
        changes.mistake(
            setting_path.join("driver"),
            format!("Nomad has no driver `{driver}` (did you mean `{known}`?)"),
        );
    }
    if driver == DOCKER
        && let Some(why) = containers::wrong_image(task, features)
    {
        changes.mistake(setting_path.join("config.image"), why);
    }
    if driver == RAW_EXEC && !list(task, "VolumeMounts").is_empty() {
        changes.mistake(
            setting_path.join("volume_mount"),
            "the driver `raw_exec` cannot mount volumes",
        );
    }
    if driver == RAW_EXEC && features.is_off_in_production("plugin.raw_exec.config.enabled") {
        changes.mistake(
            setting_path.join("driver"),
            "none of your clients enables the driver `raw_exec`",
        );
    }
    if driver == "exec" {
        exec::check(task, setting_path, changes);
    }
}

/// Records a port label with which a container would not start. Its stand-in would.
fn check_published_ports(
    task: &Value,
    group: &Value,
    setting_path: &JobSettingPath,
    changes: &mut Changes,
) {
    let is_container = [DOCKER, "podman"].contains(&text(task, "Driver"));
    // The driver ignores `ports` if the group has none, or a network namespace of its own.
    let network = &group["Networks"][0];
    let is_published_by_driver =
        matches!(text(network, "Mode"), "" | "host") && network_ports(network).next().is_some();
    if is_container
        && is_published_by_driver
        && let Some(label) = unknown_port(group, task)
    {
        let why = format!("its group has no port `{label}`, so the container cannot start");
        changes.mistake(setting_path.join("config.ports"), why);
    }
}

/// Returns the setting because of which a task cannot run its own program here, and the reason.
fn obstacle(
    task: &Value,
    group: &Value,
    features: &ClusterFeatures,
) -> Option<(&'static str, String)> {
    let driver = text(task, "Driver");
    if !features.offers(driver) && driver != "exec" {
        let why = features.no_containers.iter().filter(|_| driver == DOCKER);
        let why: String = why.map(|why| format!(" ({why})")).collect();
        return Some((
            "driver",
            format!("no client has the driver `{driver}`{why}"),
        ));
    }
    if driver == DOCKER {
        let setting = if task["Config"]["privileged"] == true {
            "config.privileged"
        } else {
            "config.image"
        };
        return Some((setting, containers::obstacle(task, features)?));
    }
    let mut called = programs::called_programs(task);
    // Nomad cannot start a command that contains its arguments. A stand-in would hide that mistake.
    if programs::first_of_several_words(task)
        .is_some_and(|word| !needs_download(word, &Value::Null) && !features.missing.contains(word))
    {
        called.remove(text(&task["Config"], "command"));
    }
    let missing = called.into_iter().find(|program| {
        features.missing.contains(program) && needs_download(&format!("local/{program}"), task)
            || lacks_artifacts(group, features) && needs_download(program, task)
    });
    if let Some(program) = missing {
        return Some((
            "config.command",
            format!(
                "clients do not have `{program}` ({} adds programs)",
                UserOption::BaseImage
            ),
        ));
    }
    // A program without a container uses the files of its client, where no volume can be added.
    let mut mounts = field_texts(task, "VolumeMounts", "Volume");
    let volume = mounts.find(|name| !exists_on_client(&group["Volumes"][*name], features))?;
    Some((
        "volume_mount",
        format!("clients do not have its volume `{volume}`"),
    ))
}

/// Returns whether a group has files in production that are not downloaded here.
fn lacks_artifacts(group: &Value, features: &ClusterFeatures) -> bool {
    let tasks = list(group, "Tasks").iter();
    let mut artifacts = tasks.flat_map(|task| list(task, "Artifacts"));
    artifacts.any(|artifact| {
        features.never_downloads() || features.withheld.artifacts.contains(artifact)
    })
}

/// Returns whether a program must be downloaded as an artifact, because it is in the task's own folder and no
/// template creates it there.
fn needs_download(program: &str, task: &Value) -> bool {
    let own = program.starts_with('$') || program.starts_with("/alloc/");
    let is_own = own || programs::path_in_task_dir(program).is_some();
    let is_own = is_own || program.contains('/') && !program.starts_with('/');
    let name = programs::path_in_task_dir(program).unwrap_or(program);
    let mut written = field_texts(task, "Templates", "DestPath");
    is_own && !written.any(|path| programs::path_in_task_dir(path).unwrap_or(path) == name)
}

/// Returns the programs that a job's tasks call on their clients.
pub(super) fn programs(job: &Value) -> BTreeSet<String> {
    let mut called = BTreeSet::new();
    for (_, task) in all_tasks(job) {
        if [RAW_EXEC, "exec"].contains(&text(task, "Driver")) {
            called.extend(programs::called_programs(task));
            called.extend(programs::first_of_several_words(task).map(str::to_owned));
        }
    }
    called.retain(|program| !needs_download(program, &Value::Null));
    called
}

/// Replaces the tasks that cannot run here, and adapts the others. Returns the names of the replaced ones.
pub(super) fn replace_unavailable_tasks(
    group: &mut Value,
    job: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> Vec<String> {
    let kind = text(job, "Type");
    let of = text(group, "Name").to_owned();
    let written = group.clone();
    let has_main_task = list(group, "Tasks").iter().any(is_main);
    let mut replaced = Vec::new();
    for task in list_mut(group, "Tasks") {
        let name = text(task, "Name").to_owned();
        let place = format!("{of}.{name}");
        let setting_path = JobSettingPath::new(&place, "");
        check_task(task, &setting_path, features, changes);
        let Some((setting, why)) = obstacle(task, &written, features) else {
            template_data::fit(task, (job, &of), features, changes);
            exec::fit(task, &setting_path, features, changes);
            remove_unavailable_files(task, &setting_path, &written, features, changes);
            continue;
        };
        check_published_ports(task, &written, &setting_path, changes);
        let why = format!("{}: {why}", program_name(task));
        let what = format!("{why}, so the built-in web server replaces it");
        changes.assume(setting_path.join(setting), Assumption::Program(why), what);
        let original = task.clone();
        let image = containers::image_of_stand_in(task, features);
        replace_with_workload(task, image, kind, has_main_task);
        template_data::fit(task, (job, &of), features, changes);
        remove_unavailable_files(task, &setting_path, &written, features, changes);
        if image.is_some() {
            stand_in_container::fit(task, &original);
        }
        replaced.push(name);
    }
    // A Consul gateway has no task in the file. Nomad creates one that runs Envoy.
    if list(group, "Tasks").is_empty() {
        let name = "gateway";
        changes.assume(
            JobSettingPath::new(&of, "service.connect"),
            Assumption::Program("a Consul gateway".to_owned()),
            "Consul gateway: replaced by the built-in web server",
        );
        let resources = json!({ "CPU": 100, "MemoryMB": 64 });
        let mut task =
            json!({ "Name": name, "Driver": "docker", "Config": {}, "Resources": resources });
        replace_with_workload(&mut task, None, kind, true);
        group["Tasks"] = json!([task]);
        replaced.push(name.to_owned());
    }
    replaced
}

/// Leaves a stand-in the templates that need no other file, so that Nomad shows whether it can write them.
fn keep_templates(task: &mut Value) {
    if let Some(Value::Array(all)) = task.get_mut("Templates") {
        all.retain(|entry| {
            let template: Template = serde_json::from_value(entry.clone()).unwrap_or_default();
            !template.embedded_tmpl.is_empty() && !rehearse_jobspec::template::reads_file(&template)
        });
    }
    for template in list_mut(task, "Templates") {
        // Only the task's own program has the script, and knows the signal.
        if matches!(text(template, "ChangeMode"), "script" | "signal") {
            template["ChangeMode"] = json!("noop");
        }
        remove_fields(template, &["ChangeScript", "ChangeSignal", "Gid", "Uid"]);
    }
}

/// Removes artifacts that must not be downloaded, and templates that simulated agents cannot create.
fn remove_unavailable_files(
    task: &mut Value,
    setting_path: &JobSettingPath,
    group: &Value,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    if features.never_downloads() && !list(task, "Artifacts").is_empty() {
        let what = "artifacts: left out, because downloads are off";
        changes.assume(setting_path.join("artifact"), Assumption::Download, what);
        remove_fields(task, &["Artifacts"]);
    }
    remove_withheld_artifacts(task, setting_path, features, changes);
    let written =
        BTreeSet::from_iter(field_texts(task, "Templates", "DestPath").map(str::to_owned));
    let Some(Value::Array(all)) = task.get_mut("Templates") else {
        return;
    };
    all.retain(|entry| {
        let source = text(entry, "SourcePath");
        let needs_download = !source.is_empty() && !written.contains(source);
        let in_allocation = ["/alloc/", "/local/", "/secrets/"];
        let is_of_client = needs_download
            && source.starts_with('/')
            && !in_allocation
                .iter()
                .any(|folder| source.starts_with(folder));
        let (why, fact) = if is_of_client {
            let why = format!("clients do not have `{source}`");
            (why, Assumption::HostPath(source.to_owned()))
        } else if needs_download && lacks_artifacts(group, features) {
            let why = "its content would have to be downloaded".to_owned();
            (why, Assumption::Download)
        } else if features.is_simulated()
            && let Ok(template) = serde_json::from_value::<Template>(entry.clone())
            && let Some(what) = rehearse_jobspec::template::not_simulated(&template)
        {
            let why = format!("simulated agents have no {what}");
            (why, Assumption::NotSimulated(what))
        } else {
            return true;
        };
        let to = text(entry, "DestPath");
        changes.assume(
            setting_path.with_text(to),
            fact,
            format!("template `{to}`: left out: {why}"),
        );
        false
    });
}

fn remove_withheld_artifacts(
    task: &mut Value,
    setting_path: &JobSettingPath,
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let Some(Value::Array(all)) = task.get_mut("Artifacts") else {
        return;
    };
    for (index, artifact) in std::mem::take(all).into_iter().enumerate() {
        if features.withheld.artifacts.contains(&artifact) {
            let what = "an artifact: left out, because its request would contain a placeholder";
            let place = setting_path.join(&format!("artifact[{index}]"));
            changes.assume(place, Assumption::WithheldDownload, what);
        } else {
            all.push(artifact);
        }
    }
}

/// Returns a short name of the program that the task would run.
fn program_name(task: &Value) -> String {
    let config = &task["Config"];
    let known = ["image", "command", "jar_path", "class", "image_path"];
    match known.iter().find_map(|key| config[*key].as_str()) {
        Some(program) => format!("`{program}`"),
        None => format!("its `{}` program", text(task, "Driver")),
    }
}

/// Returns whether a task has no `lifecycle` hook.
fn is_main(task: &Value) -> bool {
    task["Lifecycle"]["Hook"].as_str().is_none_or(str::is_empty)
}

/// Returns whether a task of an adapted job is a stand-in.
pub fn is_stand_in(task: &Value) -> bool {
    let config = &task["Config"];
    task["Meta"][REPLACES].is_string()
        || config["command"] == PROGRAM && config["args"][0] == STAND_IN
}

/// Returns a hash of what a stand-in leaves out of a task. So Nomad replaces it whenever it would replace the task.
fn fingerprint(task: &Value) -> String {
    let mut config = task["Config"].clone();
    remove_fields(&mut config, &["auth"]);
    let mut hasher = DefaultHasher::new();
    let unused = UNUSED_SETTINGS.iter().chain(FOR_TEMPLATES);
    let unused = unused.map(|name| &task[*name]);
    for value in unused.chain([&config, &task["Driver"]]) {
        value.to_string().hash(&mut hasher);
    }
    format!("{:016x}", hasher.finish())
}

/// With an `image`, the task stays a container.
fn replace_with_workload(task: &mut Value, image: Option<&str>, kind: &str, has_main_task: bool) {
    // Without these characters, the client does not try to replace `${...}`.
    let version = program_name(task).replace(['`', '$', '{', '}'], "");
    let mut args = vec![STAND_IN.to_owned(), "-version".to_owned(), version];
    let is_batch = matches!(kind, "batch" | "sysbatch");
    let is_main = is_main(task);
    let is_one_time_hook = !is_main && task["Lifecycle"]["Sidecar"] != true;
    // If a service has no main task, its hooks are the service itself, so they do not end.
    if is_batch && is_main || is_one_time_hook && (is_batch || has_main_task) {
        args.push("-exits".to_owned());
    }
    if let signal @ ("SIGHUP" | "SIGUSR1" | "SIGUSR2") = text(task, "KillSignal") {
        args.extend(["-end-on".to_owned(), signal.to_owned()]);
    }
    task["Meta"][REPLACES] = json!(fingerprint(task));
    keep_templates(task);
    match image {
        Some(image) => stand_in_container::replace_program(task, image, &args),
        None => replace_with_process(task, &args),
    }
}

fn replace_with_process(task: &mut Value, args: &[String]) {
    task["Driver"] = json!(RAW_EXEC);
    task["Config"] = json!({ "command": PROGRAM, "args": args });
    remove_fields(task, UNUSED_SETTINGS);
    if list(task, "Templates").is_empty() {
        remove_fields(task, FOR_TEMPLATES);
    }
    if task["Resources"].is_object() {
        remove_fields(&mut task["Resources"], OTHER_RESOURCES);
        // A task with `cores` has no value for its processor time.
        if task["Resources"]["CPU"].as_u64().unwrap_or(0) == 0 {
            task["Resources"]["CPU"] = json!(USUAL_MHZ);
        }
    }
}

/// Returns the tasks of a group that run their own program.
pub(super) fn kept_tasks<'g>(group: &'g Value, replaced: &[String]) -> Vec<&'g Value> {
    let is_kept = |task: &&Value| replaced.iter().all(|name| name != text(task, "Name"));
    without_network_task(group).filter(is_kept).collect()
}

fn without_network_task(group: &Value) -> impl Iterator<Item = &Value> {
    let tasks = list(group, "Tasks").iter();
    tasks.filter(|task| task["Name"] != NETWORK_TASK)
}

/// Tells each replaced task the ports of its group on which it must listen.
pub(super) fn pass_ports(group: &mut Value, written: &Value, replaced: &[String]) {
    let mut owners = port_owners(group, written, replaced);
    let labels: Vec<String> = network_ports(&group["Networks"][0])
        .map(|port| text(port, "Label").to_owned())
        .collect();
    // If the first long-running task was replaced, it listens on the ports that no service uses.
    let has_main_task = list(group, "Tasks").iter().any(is_main);
    let stays =
        |task: &&Value| is_main(task) || task["Lifecycle"]["Sidecar"] == true || !has_main_task;
    let first = without_network_task(group).find(stays);
    let first = first.map(|task| text(task, "Name").to_owned());
    if let Some(first) = first.filter(|name| replaced.contains(name)) {
        for label in &labels {
            owners.entry(label.clone()).or_insert(first.clone());
        }
    }
    for task in list_mut(group, "Tasks") {
        let name = text(task, "Name").to_owned();
        let own = labels
            .iter()
            .filter(|label| owners.get(*label) == Some(&name));
        let own: Vec<&str> = own.map(String::as_str).collect();
        if !replaced.contains(&name) || own.is_empty() {
            continue;
        }
        if task["Driver"] == DOCKER {
            stand_in_container::pass_ports(&mut task["Config"], &own.join(","));
        } else if let Value::Array(args) = &mut task["Config"]["args"] {
            args.extend([json!("-ports"), json!(own.join(","))]);
        }
    }
}

/// Returns which task listens on each port, according to the services and the published ports of containers. If several
/// tasks use the same port, a replaced task takes precedence.
fn port_owners(group: &Value, written: &Value, replaced: &[String]) -> BTreeMap<String, String> {
    // The task that owns the network has taken over the `ports` of the others.
    let has_network_task = field_texts(group, "Tasks", "Name").any(|name| name == NETWORK_TASK);
    let with_ports = if has_network_task { written } else { group };
    let mut uses = Vec::new();
    for task in list(with_ports, "Tasks") {
        for label in strings(&task["Config"], "ports") {
            uses.push((label, text(task, "Name")));
        }
    }
    for task in list(group, "Tasks") {
        for label in list(task, "Services").iter().flat_map(ports_of_service) {
            uses.push((label, text(task, "Name")));
        }
    }
    for service in list(group, "Services") {
        for label in ports_of_service(service) {
            uses.push((label, text(service, "TaskName")));
        }
    }
    let mut owners = BTreeMap::new();
    for of_replaced in [true, false] {
        for &(label, task) in &uses {
            let is_replaced = replaced.iter().any(|name| name == task);
            if is_replaced == of_replaced && !label.is_empty() && !task.is_empty() {
                owners.entry(label.to_owned()).or_insert(task.to_owned());
            }
        }
    }
    owners
}

/// Returns the labels of the ports that a service and its checks use.
fn ports_of_service(service: &Value) -> impl Iterator<Item = &str> {
    field_texts(service, "Checks", "PortLabel").chain([text(service, "PortLabel")])
}
