//! Replaces the proxy of Consul Connect by a small program that forwards plain connections.

use serde_json::{Value, json};

use super::containers::NETWORK_TASK;
use super::tasks::{DOCKER, PROGRAM, kept_tasks};
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath};
use crate::json::{change_texts, list, list_mut, services, text};

/// The name of the task that replaces the proxy.
pub const PROXY_TASK: &str = "rehearse-upstreams";

/// An upstream service, and the local port on which it is expected.
struct Upstream {
    service: String,
    port: u64,
}

fn upstreams(group: &Value) -> Vec<Upstream> {
    let all = services(group)
        .flat_map(|(_, service)| list(&service["Connect"]["SidecarService"]["Proxy"], "Upstreams"));
    let mut found: Vec<Upstream> = Vec::new();
    for upstream in all {
        let port = upstream["LocalBindPort"].as_u64().unwrap_or(0);
        if port != 0 && !found.iter().any(|known| known.port == port) {
            let service = text(upstream, "DestinationName").to_owned();
            found.push(Upstream { service, port });
        }
    }
    found
}

/// Returns the services of its own datacenter that a job reaches through upstreams.
pub(super) fn destinations(job: &Value) -> Vec<(JobSettingPath, &str)> {
    let mut found = Vec::new();
    for (setting_path, service) in list(job, "TaskGroups").iter().flat_map(services) {
        for upstream in list(&service["Connect"]["SidecarService"]["Proxy"], "Upstreams") {
            let name = text(upstream, "DestinationName");
            if text(upstream, "Datacenter").is_empty()
                && text(upstream, "DestinationPeer").is_empty()
            {
                found.push((setting_path.join("connect").with_text(name), name));
            }
        }
    }
    found
}

/// Returns whether a group's programs use upstream services.
pub(super) fn has_upstreams(group: &Value) -> bool {
    !upstreams(group).is_empty()
}

/// Adds the task that forwards connections, if the group still has a program of its own. `network` is the
/// network mode of its containers; without containers, the client's network is used.
pub(super) fn fit(
    group: &mut Value,
    replaced: &[String],
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let all = upstreams(group);
    if all.is_empty() {
        return;
    }
    // The `config` of a stand-in may use the variables, too.
    set_env(group, &all);
    let kept_tasks = kept_tasks(group, replaced);
    if kept_tasks.is_empty() {
        return;
    }
    let network = kept_tasks
        .into_iter()
        .find(|task| text(task, "Driver") == DOCKER)
        .map(|task| text(&task["Config"], "network_mode").to_owned());
    let place = text(group, "Name").to_owned();
    let names: Vec<&str> = all
        .iter()
        .map(|upstream| upstream.service.as_str())
        .collect();
    let names = names.join("`, `");
    changes.assume(
        JobSettingPath::new(&place, "service.connect"),
        Assumption::Connect,
        format!("Consul Connect to `{names}`: plain connections"),
    );
    let task = proxy_task(&all, network, features);
    if let Value::Array(tasks) = &mut group["Tasks"] {
        // It comes after the task that owns the network, if there is one.
        let at = tasks
            .iter()
            .take_while(|task| text(task, "Name") == NETWORK_TASK);
        tasks.insert(at.count(), task);
    }
}

/// Returns the task that forwards the ports of upstreams. `network` is the `network_mode` of the group's containers.
fn proxy_task(
    upstreams: &[Upstream],
    network: Option<String>,
    features: &ClusterFeatures,
) -> Value {
    let function = if features.has_consul() {
        "service"
    } else {
        "nomadService"
    };
    let (mut templates, mut pairs) = (Vec::new(), Vec::new());
    for upstream in upstreams {
        let (name, port) = (json!(upstream.service), upstream.port);
        templates.push(json!({
            "DestPath": format!("local/upstream-{port}"),
            "EmbeddedTmpl": format!("{{{{ range {function} {name} }}}}{{{{ .Address }}}}:{{{{ .Port }}}}\n{{{{ end }}}}"),
            "ChangeMode": "noop",
        }));
        pairs.push(format!("{port}=${{NOMAD_TASK_DIR}}/upstream-{port}"));
    }
    let args = json!([
        "stand-in",
        "-version",
        "Consul Connect",
        "-upstreams",
        pairs.join(",")
    ]);
    let (driver, config) = match (network, &features.own_image) {
        (Some(network), Some(image)) => {
            let config = json!({ "image": image, "entrypoint": [PROGRAM], "args": args, "network_mode": network });
            (DOCKER, config)
        }
        _ => ("raw_exec", json!({ "command": PROGRAM, "args": args })),
    };
    json!({
        "Name": PROXY_TASK,
        "Driver": driver,
        "Config": config,
        "Templates": templates,
        "Lifecycle": { "Hook": "prestart", "Sidecar": true },
        "Resources": { "CPU": 10, "MemoryMB": 64 },
    })
}

/// Sets the environment variables that Nomad sets for tasks with a Connect sidecar.
fn set_env(group: &mut Value, all: &[Upstream]) {
    for task in list_mut(group, "Tasks") {
        if !task["Env"].is_object() {
            task["Env"] = json!({});
        }
        for upstream in all {
            let name = upstream.service.replace(['-', '.'], "_");
            let (ip, port) = ("127.0.0.1", upstream.port.to_string());
            for (part, value) in [
                ("ADDR", &*format!("{ip}:{port}")),
                ("IP", ip),
                ("PORT", &port),
            ] {
                // Nomad fills in `env` in a random order, so one of its variables cannot rely on another.
                for name in [&name, &upstream.service] {
                    let variable = format!("${{NOMAD_UPSTREAM_{part}_{name}}}");
                    for field in ["Env", "Config"] {
                        change_texts(&mut task[field], &|text| text.replace(&variable, value));
                    }
                }
                task["Env"][format!("NOMAD_UPSTREAM_{part}_{name}")] = json!(value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upstream_services_are_reachable_on_a_local_address() {
        let upstream = json!({ "DestinationName": "count-api", "LocalBindPort": 8080 });
        let connect = json!({ "SidecarService": { "Proxy": { "Upstreams": [upstream] } } });
        let group = json!({
            "Name": "dashboard",
            "Services": [{ "Name": "count-dashboard", "Connect": connect }],
            "Tasks": [{ "Name": "app", "Driver": "docker", "Config": { "image": "a", "network_mode": "container:x" } }],
        });
        let features = ClusterFeatures {
            own_image: Some("own:1".to_owned()),
            ..ClusterFeatures::default()
        };
        let mut adapted = group.clone();
        adapted["Tasks"] = json!([{ "Name": NETWORK_TASK, "Driver": "docker" }, group["Tasks"][0]]);
        fit(&mut adapted, &[], &features, &mut Changes::default());
        let [_, proxy, app] = list(&adapted, "Tasks") else {
            panic!("one more task: {adapted:#}");
        };
        assert_eq!(
            app["Env"]["NOMAD_UPSTREAM_ADDR_count_api"],
            "127.0.0.1:8080"
        );
        assert_eq!(proxy["Config"]["network_mode"], "container:x");
        let args = proxy["Config"]["args"].to_string();
        assert!(
            args.contains("8080=${NOMAD_TASK_DIR}/upstream-8080"),
            "{args}"
        );
        let text = proxy["Templates"][0]["EmbeddedTmpl"]
            .as_str()
            .expect("a template");
        assert!(
            text.starts_with("{{ range nomadService \"count-api\" }}"),
            "{text}"
        );
        // The built-in workload does not use upstream services.
        let mut replaced = group.clone();
        fit(
            &mut replaced,
            &["app".to_owned()],
            &features,
            &mut Changes::default(),
        );
        assert_eq!(list(&replaced, "Tasks").len(), 1);
    }
}
