//! The default values of Nomad's configuration.

use serde_json::{Value, json};

/// Returns a key's default (`nomad/config.go`, `command/agent/config.go`); `None` if it depends on the
/// machine or the version, or is not known here.
pub(super) fn default_of(key: &str) -> Option<Value> {
    Some(match key {
        "region" => json!("global"),
        "datacenter" => json!("dc1"),
        "bind_addr" => json!("0.0.0.0"),
        "log_level" => json!("INFO"),
        "ports.http" => json!(4646),
        "ports.rpc" => json!(4647),
        "ports.serf" => json!(4648),
        "acl.token_ttl" | "acl.policy_ttl" | "acl.role_ttl" => json!("30s"),
        "limits.https_handshake_timeout" | "limits.rpc_handshake_timeout" => json!("5s"),
        "limits.http_max_conns_per_client" | "limits.rpc_max_conns_per_client" => json!(100),
        "telemetry.collection_interval" => json!("1s"),
        "autopilot.cleanup_dead_servers" => json!(true),
        "autopilot.last_contact_threshold" => json!("200ms"),
        "autopilot.max_trailing_logs" => json!(250),
        "autopilot.min_quorum" => json!(0),
        "autopilot.server_stabilization_time" => json!("10s"),
        "disable_update_check"
        | "enable_debug"
        | "leave_on_interrupt"
        | "leave_on_terminate"
        | "acl.enabled"
        | "tls.http"
        | "tls.rpc"
        | "tls.verify_server_hostname"
        | "tls.verify_https_client"
        | "tls.rpc_upgrade_mode"
        | "telemetry.prometheus_metrics"
        | "telemetry.publish_allocation_metrics"
        | "telemetry.publish_node_metrics"
        | "vault.enabled"
        | "vault.tls_skip_verify"
        | "plugin.docker.config.allow_privileged"
        | "plugin.exec.config.no_pivot_root"
        | "plugin.raw_exec.config.enabled"
        | "plugin.raw_exec.config.no_cgroups" => json!(false),
        "plugin.java.config.default_pid_mode" => json!("private"),
        _ => return server_default(key).or_else(|| client_default(key)),
    })
}

fn server_default(key: &str) -> Option<Value> {
    Some(match key.strip_prefix("server.")? {
        "raft_multiplier" => json!(1),
        "heartbeat_grace" | "min_heartbeat_ttl" => json!("10s"),
        "max_heartbeats_per_second" => json!(50.0),
        "failover_heartbeat_ttl" | "job_gc_interval" => json!("5m"),
        "eval_gc_threshold" | "deployment_gc_threshold" => json!("1h"),
        "job_gc_threshold" => json!("4h"),
        "node_gc_threshold" | "batch_eval_gc_threshold" => json!("24h"),
        "event_buffer_size" => json!(100),
        "raft_snapshot_threshold" => json!(8192),
        "raft_snapshot_interval" => json!("2m"),
        "raft_trailing_logs" => json!(10240),
        "job_default_priority" => json!(50),
        "job_max_priority" => json!(100),
        "job_tracked_versions" => json!(6),
        "enable_event_broker"
        | "search.fuzzy_enabled"
        | "default_scheduler_config.preemption_config.system_scheduler_enabled" => json!(true),
        "default_scheduler_config.scheduler_algorithm" => json!("binpack"),
        "rejoin_after_leave"
        | "plan_rejection_tracker.enabled"
        | "raft_boltdb.no_freelist_sync"
        | "default_scheduler_config.memory_oversubscription_enabled"
        | "default_scheduler_config.reject_job_registration"
        | "default_scheduler_config.pause_eval_broker"
        | "default_scheduler_config.preemption_config.batch_scheduler_enabled"
        | "default_scheduler_config.preemption_config.service_scheduler_enabled"
        | "default_scheduler_config.preemption_config.sysbatch_scheduler_enabled" => json!(false),
        _ => return None,
    })
}

fn client_default(key: &str) -> Option<Value> {
    Some(match key.strip_prefix("client.")? {
        "node_class" => json!(""),
        "node_pool" => json!("default"),
        "max_kill_timeout" => json!("30s"),
        "min_dynamic_port" => json!(20_000),
        "max_dynamic_port" => json!(32_000),
        "gc_interval" => json!("1m"),
        "gc_parallel_destroys" => json!(2),
        "gc_disk_usage_threshold" => json!(80),
        "gc_inode_usage_threshold" => json!(70),
        "gc_max_allocs" => json!(50),
        "reserved.cpu" | "reserved.memory" | "reserved.disk" => json!(0),
        "reserved.cores" | "reserved.reserved_ports" => json!(""),
        "disable_remote_exec" | "template.disable_file_sandbox" => json!(false),
        _ => return None,
    })
}

/// Returns whether a missing key has a known meaning: there is no default, and the feature is off.
pub(super) fn is_off_if_absent(key: &str) -> bool {
    let blocks = ["client.drain_on_shutdown.", "client.options.driver."];
    key == "server.encrypt" || blocks.iter().any(|block| key.starts_with(block))
}

/// Defaults that differ between versions. If two sides with different versions have two of these values, the
/// key may not have been configured at all.
const DEFAULTS_BY_VERSION: &[(&str, &[&[&str]])] = &[(
    "client.template.function_denylist",
    &[
        &["plugin"],
        &["plugin", "writeToFile"],
        &["executeTemplate", "plugin", "writeToFile"],
    ],
)];

/// Returns whether all values may be the defaults of the sides' versions.
pub(super) fn may_be_defaults<'a>(key: &str, mut values: impl Iterator<Item = &'a str>) -> bool {
    let Some((_, defaults)) = DEFAULTS_BY_VERSION
        .iter()
        .find(|(changed, _)| *changed == key)
    else {
        return false;
    };
    values.all(|value| {
        let value: Value = serde_json::from_str(value).unwrap_or_default();
        defaults.iter().any(|default| json!(default) == value)
    })
}
