//! Creates the request for a task's container from the driver's `config` block.

use std::collections::BTreeMap;
use std::path::Path;

use rehearse_jobspec::driver_options::{DOCKER_NOT_SIMULATED, DOCKER_SIMULATED};
use rehearse_jobspec::types::AllocatedPort;
use serde_json::{Map, Value, json};

/// Returns what is wrong with a `config` block.
pub(crate) fn config_problem(config: Option<&Map<String, Value>>) -> Option<String> {
    let mut keys = config.into_iter().flat_map(Map::keys);
    let problem = match keys.find(|key| !DOCKER_SIMULATED.contains(&key.as_str())) {
        // Simulated agents only have networks of groups.
        Some(key) if key == "port_map" && config.is_some_and(|config| !config.contains_key("ports")) => {
            return Some("'port_map' cannot map group network ports, use 'ports' instead".to_owned());
        }
        Some(key) if DOCKER_NOT_SIMULATED.contains(&key.as_str()) => {
            format!("Not simulated: The argument {key:?} of driver docker.")
        }
        Some(key) => format!("Invalid label: No argument or block type is named {key:?}."),
        None if config.is_none_or(|config| text(config, "image").is_empty()) => {
            "Missing required argument: The argument \"image\" is required, but no definition was found.".to_owned()
        }
        None => return None,
    };
    Some(rehearse_jobspec::multierror(&[
        "failed to parse config: ".to_owned(),
        problem,
    ]))
}

/// Data for a task's container in addition to the `config` block, in which all variables are already replaced.
pub(crate) struct ContainerContext<'a> {
    /// Its environment.
    pub env: &'a BTreeMap<String, String>,
    /// Its user; empty for the image's default.
    pub user: &'a str,
    /// The allocation's ID.
    pub alloc: &'a str,
    pub ports: &'a [AllocatedPort],
    /// MHz.
    pub cpu: i64,
    /// MiB.
    pub memory: i64,
    /// The folder that the group's tasks share.
    pub shared: &'a Path,
    /// Its own folder.
    pub dir: &'a Path,
}

fn text<'v>(config: &'v Map<String, Value>, key: &str) -> &'v str {
    config.get(key).and_then(Value::as_str).unwrap_or_default()
}

fn list_option<'v>(config: &'v Map<String, Value>, key: &str) -> Vec<&'v Value> {
    match config.get(key) {
        Some(Value::Array(items)) => items.iter().collect(),
        None | Some(Value::Null) => Vec::new(),
        Some(single) => vec![single],
    }
}

/// Returns the entries of a block. It may be an object or a list of objects.
fn block_entries(config: &Map<String, Value>, key: &str) -> Map<String, Value> {
    let blocks = list_option(config, key)
        .into_iter()
        .filter_map(Value::as_object);
    let pairs = blocks.flatten().map(|(key, value)| {
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        (key.clone(), json!(text))
    });
    pairs.collect()
}

impl ContainerContext<'_> {
    /// Returns the request that creates the container.
    pub(crate) fn request(&self, config: &Map<String, Value>) -> Value {
        let command = config.get("command").filter(|command| !command.is_null());
        let command: Vec<&Value> = command
            .into_iter()
            .chain(list_option(config, "args"))
            .collect();
        let entrypoint = list_option(config, "entrypoint");
        let env = self.env.iter().map(|(key, value)| format!("{key}={value}"));
        let mut labels = block_entries(config, "labels");
        labels.insert("com.hashicorp.nomad.alloc_id".to_owned(), json!(self.alloc));
        let published = self.port_bindings(config);
        let exposed = published.keys().map(|key| (key.clone(), json!({})));
        let exposed: Map<String, Value> = exposed.collect();
        let healthcheck = list_option(config, "healthchecks")
            .into_iter()
            .any(|block| block["disable"] == true);
        json!({
            "Image": config.get("image"),
            "User": self.user,
            "Env": env.collect::<Vec<_>>(),
            "Cmd": (!command.is_empty()).then_some(command),
            "Entrypoint": (!entrypoint.is_empty()).then_some(entrypoint),
            "Hostname": text(config, "hostname"),
            "WorkingDir": text(config, "work_dir"),
            "Tty": is_true(config, "tty"),
            "OpenStdin": is_true(config, "interactive"),
            "Labels": labels,
            "ExposedPorts": exposed,
            "Healthcheck": healthcheck.then(|| json!({ "Test": ["NONE"] })),
            "HostConfig": self.host_config(config, published),
        })
    }

    fn host_config(&self, config: &Map<String, Value>, published: Map<String, Value>) -> Value {
        let mib = |megabytes: i64| megabytes.max(0) * 1024 * 1024;
        let hard_limit = config
            .get("memory_hard_limit")
            .and_then(Value::as_i64)
            .filter(|mib| *mib > 0);
        let limit = mib(hard_limit.unwrap_or(self.memory));
        let mut dropped_capabilities = list_option(config, "cap_drop");
        let net_raw = json!("net_raw");
        let added_capabilities = list_option(config, "cap_add");
        if !added_capabilities.iter().any(|capability| {
            capability
                .as_str()
                .is_some_and(|name| name.to_lowercase().ends_with("net_raw"))
        }) {
            // This is Nomad's default since 1.1.
            dropped_capabilities.push(&net_raw);
        }
        let option = |key: &str| config.get(key).cloned().unwrap_or_default();
        let options = [
            ("CapAdd", "cap_add"),
            ("CpusetCpus", "cpuset_cpus"),
            ("Dns", "dns_servers"),
            ("DnsOptions", "dns_options"),
            ("DnsSearch", "dns_search_domains"),
            ("ExtraHosts", "extra_hosts"),
            ("GroupAdd", "group_add"),
            ("Init", "init"),
            ("IpcMode", "ipc_mode"),
            ("PidMode", "pid_mode"),
            ("PidsLimit", "pids_limit"),
            ("Privileged", "privileged"),
            ("ReadonlyRootfs", "readonly_rootfs"),
            ("SecurityOpt", "security_opt"),
            ("ShmSize", "shm_size"),
        ];
        let options = options
            .into_iter()
            .map(|(name, key)| (name.to_owned(), option(key)));
        let mut host: Map<String, Value> = options.filter(|(_, value)| !value.is_null()).collect();
        let mode = match text(config, "network_mode") {
            "" => "default",
            mode => mode,
        };
        let mounts = ["mount", "mounts"].into_iter();
        let mounts = mounts.flat_map(|key| list_option(config, key));
        let mounts: Vec<Value> = mounts.map(|mount| self.mount(mount)).collect();
        let more = json!({
            "Binds": self.binds(config),
            "CapDrop": dropped_capabilities,
            "CpuShares": self.cpu,
            "LogConfig": { "Type": "json-file", "Config": { "max-file": "2", "max-size": "2m" } },
            "Memory": limit,
            "MemoryReservation": hard_limit.map_or(0, |_| mib(self.memory)),
            "MemorySwap": limit,
            "Mounts": mounts,
            "NetworkMode": mode,
            "PortBindings": published,
            "StorageOpt": block_entries(config, "storage_opt"),
            "Sysctls": block_entries(config, "sysctl"),
            "Ulimits": ulimits(config),
        });
        if let Value::Object(more) = more {
            host.extend(more);
        }
        Value::Object(host)
    }

    /// Returns the ports that the task lists, by their port in the container.
    fn port_bindings(&self, config: &Map<String, Value>) -> Map<String, Value> {
        let named = list_option(config, "ports");
        let mut published = Map::new();
        for port in self
            .ports
            .iter()
            .filter(|port| named.iter().any(|label| **label == port.label))
        {
            let to = if port.to > 0 {
                port.to
            } else {
                i64::from(port.value)
            };
            for transport in ["tcp", "udp"] {
                let binding = json!({ "HostIp": port.host_ip, "HostPort": port.value.to_string() });
                let at = published
                    .entry(format!("{to}/{transport}"))
                    .or_insert_with(|| json!([]));
                if let Value::Array(bindings) = at {
                    bindings.push(binding);
                }
            }
        }
        published
    }

    fn binds(&self, config: &Map<String, Value>) -> Vec<String> {
        let task_binds = [
            (self.shared.to_owned(), "/alloc"),
            (self.dir.join("local"), "/local"),
            (self.dir.join("secrets"), "/secrets"),
        ];
        let task_binds = task_binds
            .iter()
            .map(|(from, to)| format!("{}:{to}", from.display()));
        let volumes = list_option(config, "volumes")
            .into_iter()
            .filter_map(Value::as_str);
        task_binds
            .chain(volumes.map(|volume| self.absolute_path(volume)))
            .collect()
    }

    /// Returns an absolute path. Relative paths are in the task's folder.
    fn absolute_path(&self, path: &str) -> String {
        if path.starts_with('/') {
            path.to_owned()
        } else {
            self.dir.join(path).display().to_string()
        }
    }

    fn mount(&self, block: &Value) -> Value {
        let kind = block["type"].as_str().unwrap_or("volume");
        let source = block["source"].as_str().unwrap_or_default();
        let first_block = |name: &str| match &block[name] {
            Value::Array(blocks) => blocks.first().cloned().unwrap_or_default(),
            other => other.clone(),
        };
        let tmpfs = first_block("tmpfs_options");
        let volume = first_block("volume_options");
        json!({
            "Type": kind,
            "Target": block["target"],
            "Source": if kind == "bind" { self.absolute_path(source) } else { source.to_owned() },
            "ReadOnly": block["readonly"] == true,
            "TmpfsOptions": (kind == "tmpfs").then(|| json!({
                "SizeBytes": tmpfs["size"].as_i64().unwrap_or(0),
                "Mode": tmpfs["mode"].as_i64().unwrap_or(0),
            })),
            "VolumeOptions": (kind == "volume").then(|| json!({ "NoCopy": volume["no_copy"] == true })),
        })
    }
}

fn is_true(config: &Map<String, Value>, key: &str) -> bool {
    config
        .get(key)
        .is_some_and(|value| *value == true || *value == "true")
}

/// Parses limits such as `nofile = "2048:4096"`: soft and hard limit.
fn ulimits(config: &Map<String, Value>) -> Vec<Value> {
    let limit = |(name, value): (String, Value)| {
        let value = value.as_str().unwrap_or_default().to_owned();
        let (soft, hard) = value.split_once(':').unwrap_or((&value, &value));
        let number = |text: &str| text.trim().parse::<i64>().ok();
        Some(json!({ "Name": name, "Soft": number(soft)?, "Hard": number(hard)? }))
    };
    block_entries(config, "ulimit")
        .into_iter()
        .filter_map(limit)
        .collect()
}

/// Returns the credentials for a registry from the `auth` block; `None` if there is none.
pub(crate) fn login(config: &Map<String, Value>) -> Option<Value> {
    let auth = block_entries(config, "auth");
    let field = |key: &str| auth.get(key).cloned().unwrap_or_else(|| json!(""));
    (!auth.is_empty()).then(|| {
        json!({ "username": field("username"), "password": field("password"), "email": field("email"), "serveraddress": field("server_address") })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(config: Value) -> Value {
        let env = BTreeMap::from([("A".to_owned(), "b".to_owned())]);
        let port = AllocatedPort {
            label: "http".to_owned(),
            value: 20_001,
            to: 80,
            host_ip: "10.0.0.21".to_owned(),
        };
        let given = ContainerContext {
            env: &env,
            user: "nobody",
            alloc: "a1",
            ports: &[port],
            cpu: 100,
            memory: 64,
            shared: Path::new("/d/alloc/a1/alloc"),
            dir: Path::new("/d/alloc/a1/t"),
        };
        given.request(config.as_object().expect("an object"))
    }

    #[test]
    fn a_container_request_is_the_same_as_nomads() {
        let request = request(json!({
            "image": "nginx", "command": "run", "args": ["-v"], "ports": ["http"], "volumes": ["local/x:/x", "/srv:/srv"],
            "labels": [{ "team": "red" }], "ulimit": { "nofile": "10:20" }, "network_mode": "bridge",
        }));
        assert_eq!(
            (&request["Cmd"], &request["Env"]),
            (&json!(["run", "-v"]), &json!(["A=b"]))
        );
        assert_eq!(request["Labels"]["team"], "red");
        let host = &request["HostConfig"];
        let binds = json!([
            "/d/alloc/a1/alloc:/alloc",
            "/d/alloc/a1/t/local:/local",
            "/d/alloc/a1/t/secrets:/secrets",
            "/d/alloc/a1/t/local/x:/x",
            "/srv:/srv",
        ]);
        assert_eq!(host["Binds"], binds);
        assert_eq!(
            host["PortBindings"]["80/tcp"],
            json!([{ "HostIp": "10.0.0.21", "HostPort": "20001" }])
        );
        assert_eq!(host["Memory"], 64 * 1024 * 1024);
        assert_eq!(
            host["Ulimits"],
            json!([{ "Name": "nofile", "Soft": 10, "Hard": 20 }])
        );
    }

    #[test]
    fn config_errors_name_the_invalid_option() {
        for (config, expected) in [
            (json!({}), "\"image\" is required"),
            (
                json!({ "image": "a", "port_map": [{ "http": 80 }] }),
                "use 'ports' instead",
            ),
            (json!({ "image": "a", "imge": 1 }), "is named \"imge\""),
            (
                json!({ "image": "a", "devices": [] }),
                "Not simulated: The argument \"devices\"",
            ),
        ] {
            let message = config_problem(config.as_object()).expect("it is wrong");
            assert!(message.contains(expected), "{message}");
        }
        assert_eq!(config_problem(json!({ "image": "a" }).as_object()), None);
    }

    #[test]
    fn credentials_are_not_in_the_request() {
        let config = json!({ "image": "a", "auth": [{ "username": "u", "password": "hunter2" }] });
        assert!(!request(config.clone()).to_string().contains("hunter2"));
        let login = login(config.as_object().expect("an object")).expect("there is one");
        assert_eq!(login["password"], "hunter2");
    }
}
