//! Reads the keys of Nomad's agent configuration that have an effect here.

mod resolve;

use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rehearse_jobspec::config::hcl::Block;
use rehearse_jobspec::version;
use rehearse_tools::cloud;
use rehearse_tools::connection::TlsSettings;
use semver::Version;

use super::reader::{ConfigRemarks, Reader};
use super::{AutopilotOptions, ClientOptions, ServerOptions};

/// The values in the files, before defaults are added and values are compared with each other.
#[derive(Debug, Default)]
pub(super) struct Raw {
    name: Option<String>,
    region: Option<String>,
    datacenter: Option<String>,
    data_dir: Option<String>,
    log_level: Option<String>,
    bind_addr: Option<String>,
    ports: Trio<u16>,
    addresses: Trio<String>,
    advertise: Trio<String>,
    server: Option<(bool, ServerOptions)>,
    client: Option<(bool, ClientOptions)>,
    acl_enabled: bool,
    tls: TlsSettings,
    autopilot: AutopilotOptions,
    raw_exec: bool,
}

#[derive(Debug, Default)]
struct Trio<T> {
    http: Option<T>,
    rpc: Option<T>,
    serf: Option<T>,
}

/// Reads the top level of the configuration.
pub(super) fn read(block: &Block, findings: &mut ConfigRemarks) -> Raw {
    let mut r = Reader::new(block, "", findings);
    let mut raw = Raw {
        name: r.text("name"),
        region: r.text("region"),
        datacenter: r.text("datacenter"),
        data_dir: r.text("data_dir"),
        log_level: r.text("log_level"),
        bind_addr: r.text("bind_addr"),
        ports: r.block("ports", ports).unwrap_or_default(),
        addresses: r.block("addresses", texts).unwrap_or_default(),
        advertise: r.block("advertise", texts).unwrap_or_default(),
        server: r.block("server", server),
        client: r.block("client", client),
        acl_enabled: r.block("acl", acl).unwrap_or_default(),
        tls: r.block("tls", tls).unwrap_or_default(),
        autopilot: r.block("autopilot", autopilot).unwrap_or_default(),
        raw_exec: false,
    };
    let mut raw_exec = false;
    r.labelled("plugin", |label, r| plugin(label, r, &mut raw_exec));
    raw.raw_exec = raw_exec;
    // These have no effect here, but their keys are checked.
    for block in ["telemetry", "consul", "vault", "ui", "limits", "reporting"] {
        r.block(block, |_| ());
    }
    r.finish();
    raw
}

fn ports(r: &mut Reader<'_>) -> Trio<u16> {
    Trio {
        http: r.port("http"),
        rpc: r.port("rpc"),
        serf: r.port("serf"),
    }
}

fn texts(r: &mut Reader<'_>) -> Trio<String> {
    Trio {
        http: r.text("http"),
        rpc: r.text("rpc"),
        serf: r.text("serf"),
    }
}

fn acl(r: &mut Reader<'_>) -> bool {
    r.flag("enabled").unwrap_or(false)
}

fn tls(r: &mut Reader<'_>) -> TlsSettings {
    let mut file = |key| r.text(key).map(PathBuf::from).unwrap_or_default();
    let (ca_file, cert_file, key_file) = (file("ca_file"), file("cert_file"), file("key_file"));
    TlsSettings {
        http: r.flag("http").unwrap_or(false),
        rpc: r.flag("rpc").unwrap_or(false),
        verify_server_hostname: r.flag("verify_server_hostname").unwrap_or(false),
        verify_https_client: r.flag("verify_https_client").unwrap_or(false),
        ca_file,
        cert_file,
        key_file,
        region: String::new(),
    }
}

fn autopilot(r: &mut Reader<'_>) -> AutopilotOptions {
    AutopilotOptions {
        cleanup_dead_servers: r.flag("cleanup_dead_servers"),
        last_contact_threshold: r.duration("last_contact_threshold"),
        max_trailing_logs: r.count("max_trailing_logs"),
        min_quorum: r.count("min_quorum"),
        server_stabilization_time: r.duration("server_stabilization_time"),
    }
}

fn plugin(label: &str, r: &mut Reader<'_>, raw_exec: &mut bool) {
    r.inert(&["args"]);
    if label != "raw_exec" {
        // Other drivers are not simulated, so their settings have no effect.
        r.inert(&["config"]);
        return;
    }
    r.block("config", |r| {
        if version::followed() >= Version::new(1, 9, 2) {
            r.inert(&["denied_host_uids", "denied_host_gids"]);
        }
        if version::followed() >= Version::new(1, 10, 0) {
            r.inert(&["denied_envvars"]);
        }
        *raw_exec = r.flag("enabled").unwrap_or(false);
    });
}

/// Returns the servers to join, from `server_join` and the older keys.
fn join(r: &mut Reader<'_>) -> Vec<String> {
    let mut all = Vec::new();
    let mut read = |r: &mut Reader<'_>| {
        r.inert(&["retry_interval", "retry_max"]);
        for key in ["retry_join", "start_join"] {
            for address in r.texts(key).unwrap_or_default() {
                if let Some(problem) = discovery(&address) {
                    r.problem(key, &problem);
                }
                all.push(address);
            }
        }
    };
    read(r);
    r.block("server_join", &mut read);
    all
}

/// Returns what is wrong with a join text for a cloud.
fn discovery(text: &str) -> Option<String> {
    if !text.contains('=') {
        return None;
    }
    match cloud::arguments(text) {
        Ok(arguments)
            if arguments
                .get("provider")
                .is_some_and(|provider| provider == "aws") =>
        {
            None
        }
        Ok(_) => Some(format!(
            "discovery by `{text}` is not simulated: `provider=aws` is, and addresses"
        )),
        Err(error) => Some(error.to_string()),
    }
}

fn server(r: &mut Reader<'_>) -> (bool, ServerOptions) {
    let raft_protocol = r.count("raft_protocol").unwrap_or(3);
    if raft_protocol != 3 {
        r.problem("raft_protocol", "expected 3, the only one since Nomad 1.4");
    }
    let raft_multiplier = match r.count("raft_multiplier").unwrap_or(1) {
        0 => 1,
        few @ 1..=10 => u32::try_from(few).unwrap_or(1),
        _ => {
            r.problem("raft_multiplier", "expected 1 to 10");
            1
        }
    };
    let encrypt = r.text("encrypt").and_then(|text| encrypt(&text, r));
    let options = ServerOptions {
        bootstrap_expect: r.count("bootstrap_expect").unwrap_or(0),
        encrypt,
        join: join(r),
        raft_multiplier,
        raft_snapshot_threshold: r.count("raft_snapshot_threshold").unwrap_or(8192).max(16),
        raft_trailing_logs: r.count("raft_trailing_logs").unwrap_or(10240),
        heartbeat_grace: r
            .duration("heartbeat_grace")
            .unwrap_or(Duration::from_secs(10)),
        min_heartbeat_ttl: r
            .duration("min_heartbeat_ttl")
            .unwrap_or(Duration::from_secs(10)),
        max_heartbeats_per_second: r.float("max_heartbeats_per_second").unwrap_or(50.0),
        failover_heartbeat_ttl: r
            .duration("failover_heartbeat_ttl")
            .unwrap_or(Duration::from_secs(300)),
        scheduler: r.block("default_scheduler_config", scheduler),
    };
    (r.flag("enabled").unwrap_or(false), options)
}

fn encrypt(text: &str, r: &mut Reader<'_>) -> Option<Vec<u8>> {
    let key = STANDARD
        .decode(text)
        .ok()
        .filter(|key| matches!(key.len(), 16 | 24 | 32));
    if key.is_none() {
        // The message does not contain the key, because it is a secret.
        r.problem("encrypt", "expected 16, 24 or 32 bytes in standard base64");
    }
    key
}

fn scheduler(r: &mut Reader<'_>) -> serde_json::Value {
    let mut config = serde_json::Map::new();
    if let Some(algorithm) = r.text("scheduler_algorithm") {
        if !matches!(algorithm.as_str(), "binpack" | "spread") {
            r.problem("scheduler_algorithm", "expected `binpack` or `spread`");
        }
        config.insert("SchedulerAlgorithm".to_owned(), algorithm.into());
    }
    for (key, name) in [
        (
            "memory_oversubscription_enabled",
            "MemoryOversubscriptionEnabled",
        ),
        ("reject_job_registration", "RejectJobRegistration"),
        ("pause_eval_broker", "PauseEvalBroker"),
    ] {
        if let Some(flag) = r.flag(key) {
            config.insert(name.to_owned(), flag.into());
        }
    }
    let preemption = r.block("preemption_config", |r| {
        let mut config = serde_json::Map::new();
        for (key, name) in [
            ("system_scheduler_enabled", "SystemSchedulerEnabled"),
            ("sysbatch_scheduler_enabled", "SysBatchSchedulerEnabled"),
            ("batch_scheduler_enabled", "BatchSchedulerEnabled"),
            ("service_scheduler_enabled", "ServiceSchedulerEnabled"),
        ] {
            if let Some(flag) = r.flag(key) {
                config.insert(name.to_owned(), flag.into());
            }
        }
        config
    });
    if let Some(preemption) = preemption {
        config.insert("PreemptionConfig".to_owned(), preemption.into());
    }
    config.into()
}

fn client(r: &mut Reader<'_>) -> (bool, ClientOptions) {
    let mut servers = r.texts("servers").unwrap_or_default();
    servers.extend(join(r));
    let options = ClientOptions {
        servers,
        node_class: r.text("node_class").unwrap_or_default(),
        node_pool: r.text("node_pool").unwrap_or_else(|| "default".to_owned()),
        meta: r.map("meta").unwrap_or_default(),
        options: r.map("options").unwrap_or_default(),
        network_interface: r.text("network_interface").filter(|name| !name.is_empty()),
        cpu_total_compute: r.count("cpu_total_compute").filter(|mhz| *mhz > 0),
        memory_total_mb: r.count("memory_total_mb").filter(|mib| *mib > 0),
        min_dynamic_port: r.port("min_dynamic_port").unwrap_or(20_000),
        max_dynamic_port: r.port("max_dynamic_port").unwrap_or(32_000),
    };
    if options.min_dynamic_port > options.max_dynamic_port {
        r.problem("min_dynamic_port", "expected at most `max_dynamic_port`");
    }
    (r.flag("enabled").unwrap_or(false), options)
}
