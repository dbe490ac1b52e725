//! Finds the values in an agent's configuration that `nomad config validate` refuses. The source is what Nomad 1.11.3
//! answers; the test `agent_files` compares both. The rule for `allowed_modes`, which a client checks at its start, is
//! from the source of Nomad 2.0.5.

use std::collections::BTreeMap;

use super::hcl::{Block, Value};

/// The values of a configuration by their dotted keys; `None` for one that is not known.
pub type Settings = BTreeMap<String, Option<Value>>;

#[derive(Clone, Copy)]
enum Type {
    Flag,
    Integer,
    Number,
    List,
    Duration,
    Path,
    Ports,
    Size,
    Datacenter,
    NodePool,
    OneOf(&'static str),
}

/// Each type, with the ends of its keys.
const TYPES: &[(Type, &str)] = &[
    (
        Type::Flag,
        "enabled enable_syslog enable_debug log_json log_include_location leave_on_interrupt leave_on_terminate \
         disable_update_check disable_anonymous_signature rejoin_after_leave non_voting_server enable_event_broker \
         http_disable_http2 http_disable_websocket_origin_check \
         memory_oversubscription_enabled reject_job_registration pause_eval_broker batch_scheduler_enabled \
         service_scheduler_enabled sysbatch_scheduler_enabled system_scheduler_enabled fuzzy_enabled \
         no_freelist_sync read_only cpu_disable_dmidecode no_host_uuid disable_remote_exec disable_file_sandbox \
         disable_artifact_inspection disable_filesystem_isolation nomad_service_discovery force ignore_system_jobs \
         bind_wildcard_default_host_network bridge_network_hairpin_mode exit_on_failure gc_volumes_on_node_gc \
         tls.http tls.rpc verify_server_hostname verify_https_client rpc_upgrade_mode cleanup_dead_servers \
         disable_upgrade_migration enable_custom_upgrades enable_redundancy_zones prometheus_metrics \
         publish_allocation_metrics publish_node_metrics disable_hostname use_node_name filter_default show_cli_hints",
    ),
    (
        Type::Integer,
        "ports.http ports.rpc ports.serf log_rotate_bytes log_rotate_max_files bootstrap_expect raft_protocol \
         raft_multiplier num_schedulers retry_max node_threshold event_buffer_size limit_query limit_results \
         min_term_length raft_snapshot_threshold raft_trailing_logs job_default_priority job_max_priority \
         job_tracked_versions job_max_count network_speed cpu_total_compute memory_total_mb disk_total_mb \
         disk_free_mb reserved.cpu reserved.disk reserved.memory min_dynamic_port max_dynamic_port client_min_port \
         client_max_port gc_max_allocs gc_parallel_destroys attempts retry_attempts decompression_file_count_limit \
         dynamic_user_max dynamic_user_min node_max_allocs max_trailing_logs min_quorum http_max_conns_per_client \
         rpc_max_conns_per_client accept_backlog",
    ),
    (
        Type::Number,
        "max_heartbeats_per_second deploy_query_rate_limit gc_disk_usage_threshold gc_inode_usage_threshold",
    ),
    (
        Type::List,
        "retry_join start_join client.servers enabled_schedulers function_blacklist function_denylist \
         filesystem_isolation_extra_paths prefix_filter datadog_tags allowed_metadata_keys_in_metrics",
    ),
    (
        Type::Duration,
        "retry_interval heartbeat_grace min_heartbeat_ttl failover_heartbeat_ttl node_window default_identity_ttl \
         max_identity_ttl gc_interval block_query_wait backoff max_backoff max_stale wait.max wait.min \
         wait_bounds.max wait_bounds.min gcs_timeout git_timeout hg_timeout http_read_timeout s3_timeout token_ttl \
         policy_ttl role_ttl token_min_expiration_ttl token_max_expiration_ttl last_contact_threshold \
         server_stabilization_time collection_interval in_memory_collection_interval in_memory_retention_period \
         consul.timeout ttl connection_write_timeout keep_alive_interval stream_close_timeout stream_open_timeout",
    ),
    (
        Type::Path,
        "data_dir plugin_dir state_dir alloc_dir alloc_mounts_dir host_volumes_dir host_volume_plugin_dir",
    ),
    (Type::Ports, "reserved_ports"),
    (Type::Size, "http_max_size decompression_size_limit"),
    (Type::Datacenter, "datacenter"),
    (Type::NodePool, "client.node_pool"),
    (Type::OneOf("binpack, spread"), "scheduler_algorithm"),
    (Type::OneOf("ipv4, ipv6"), "preferred_address_family"),
];

/// Blocks whose keys the user chooses, and keys that Nomad reads less strictly than others with their name.
const UNCHECKED: &str = "plugin. keyring. http_api_response_headers. client.meta. client.options. client.chroot_env. \
                         server.data_dir vault.enabled";
const KEYRINGS: &str = "aead, awskms, azurekeyvault, gcpckms, transit";

impl Type {
    fn of(key: &str) -> Option<Self> {
        if UNCHECKED.split(' ').any(|prefix| key.starts_with(prefix))
            || key.contains(".extra_claims.")
        {
            return None;
        }
        let is_end = |end: &str| {
            key.strip_suffix(end)
                .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        };
        Some(
            TYPES
                .iter()
                .find(|(_, ends)| ends.split(' ').any(is_end))?
                .0,
        )
    }

    fn accepts(self, value: &Value) -> bool {
        let Some(text) = text_of(value) else {
            return matches!(self, Self::List);
        };
        match self {
            Self::Flag => ["true", "false", "1", "0"].contains(&text.to_lowercase().as_str()),
            Self::Integer => text.parse::<i64>().is_ok() || text.starts_with("0x"),
            Self::Number => matches!(value, Value::Number(_)),
            Self::List => false,
            Self::Size => is_size(&text),
            _ if text.is_empty() => true,
            Self::Duration => rehearse_hcl::duration::parse(&text).is_ok(),
            Self::Path => text.starts_with(['/', '\\']) || text.get(1..2) == Some(":"),
            Self::Ports => text.split(',').all(is_port_range),
            Self::Datacenter => !text.contains('*'),
            Self::NodePool => {
                let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
                text != "all" && text.len() <= 128 && text.chars().all(is_allowed)
            }
            Self::OneOf(words) => words.split(", ").any(|word| word == text),
        }
    }

    fn expected(self) -> String {
        let what = match self {
            Self::Flag => "`true` or `false`",
            Self::Integer => "a whole number",
            Self::Number => "a number without quotes",
            Self::List => "a list, in `[ ]`",
            Self::Duration => "a duration like `10s` or `1m30s`; the largest unit is `h`",
            Self::Path => "an absolute path",
            Self::Ports => "ports like `22,8000-8080`",
            Self::Size => "a size like `100MB`",
            Self::Datacenter => "a name without `*`",
            Self::NodePool => "up to 128 letters, digits, `-` and `_`, and not `all`",
            Self::OneOf(words) => return format!("expected one of: {words}"),
        };
        format!("expected {what}")
    }
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(flag) => Some(flag.to_string()),
        Value::List(_) | Value::Block(_) => None,
    }
}

fn is_size(text: &str) -> bool {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit() || ".,".contains(c));
    let name = unit.trim().to_lowercase();
    let prefix = name.trim_end_matches('b').trim_end_matches('i');
    unit != text && ["", "k", "m", "g", "t", "p", "e"].contains(&prefix)
}

fn is_port_range(text: &str) -> bool {
    let text = text.trim();
    let (from, to) = text.split_once('-').unwrap_or((text, text));
    matches!((from.parse::<u16>(), to.parse()), (Ok(from), Ok(to)) if 0 < from && from <= to)
}

/// Returns the settings of a parsed file.
pub fn settings_of(block: &Block) -> Settings {
    let mut all = Settings::new();
    for item in &block.items {
        match &item.value {
            Value::Block(inner) if inner.items.is_empty() => all.extend([(item.key.clone(), None)]),
            Value::Block(inner) => {
                let inner = settings_of(inner).into_iter();
                all.extend(inner.map(|(key, value)| (format!("{}.{key}", item.key), value)));
            }
            value => all.extend([(item.key.clone(), Some(value.clone()))]),
        }
    }
    all
}

/// Returns what is expected, if a value does not have the type of its key.
pub fn wrong_type(key: &str, value: &Value) -> Option<String> {
    let kind = Type::of(key)?;
    (!kind.accepts(value)).then(|| kind.expected())
}

/// Returns what is expected, if an entry of `allowed_modes` is no mode that Docker knows for this namespace.
fn wrong_modes(namespace: &str, value: &Value) -> Option<String> {
    let (known, may_name_container): (&[&str], bool) = match namespace {
        "pid" => (&["host"], true),
        "ipc" => (&["host", "private", "shareable", "none"], true),
        "userns" | "uts" => (&["host"], false),
        _ => return None,
    };
    let Value::List(modes) = value else {
        return None;
    };
    let is_valid = |mode: String| match mode.strip_prefix("container:") {
        Some("") => namespace == "ipc",
        Some(_) => may_name_container,
        None => mode.is_empty() || known.contains(&mode.as_str()),
    };
    if modes.iter().filter_map(text_of).all(is_valid) {
        return None;
    }
    let container = if may_name_container {
        ", container:NAME"
    } else {
        ""
    };
    Some(format!(
        "expected only these modes: {}{container}",
        known.join(", ")
    ))
}

/// Returns each key with a wrong value, and what is expected. Values may be secrets, so they are not repeated.
pub fn wrong_values(settings: &Settings) -> Vec<(&str, String)> {
    let number = |key: &str| {
        text_of(settings.get(key)?.as_ref()?)?
            .parse::<u32>()
            .ok()
            .filter(|port| *port > 0)
    };
    let problem = |key: &str, value: Option<&Value>| {
        if let Some(kind) = key
            .strip_prefix("keyring.")
            .and_then(|rest| rest.split('.').next())
        {
            let is_known = KEYRINGS.split(", ").any(|known| known == kind) || kind.contains('$');
            return (!is_known)
                .then(|| format!("expected one of these kinds of keyring: {KEYRINGS}"));
        }
        if let Some(volume) = key.strip_prefix("client.host_volume.") {
            let name = volume
                .strip_suffix(".read_only")
                .or((!volume.contains('.')).then_some(volume));
            if name.is_some_and(|name| {
                !settings.contains_key(&format!("client.host_volume.{name}.path"))
            }) {
                return Some("the volume has no `path`".to_owned());
            }
        }
        if key == "client.min_dynamic_port"
            && number("client.max_dynamic_port").is_some_and(|max| number(key) > Some(max))
        {
            return Some("expected at most `max_dynamic_port`".to_owned());
        }
        if let Some(namespace) = key.strip_prefix("plugin.docker.config.allowed_modes.") {
            return wrong_modes(namespace, value?);
        }
        wrong_type(key, value?)
    };
    let all = settings.iter();
    all.filter_map(|(key, value)| Some((key.as_str(), problem(key, value.as_ref())?)))
        .collect()
}
