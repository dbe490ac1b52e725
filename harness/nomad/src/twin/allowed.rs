//! The settings that a twin may copy. An inventory is not trusted, so none of them names another machine, a file or a
//! program, or gives tasks more access than `up` does.

use std::net::IpAddr;

use rehearse_hcl::duration;
use rehearse_jobspec::wildcard::Wildcards;
use serde_json::Value;

use super::omissions::Omission;
use super::original::StoredText;
use crate::agent_config::format_duration;
use crate::secrets::password_in;

const TEXT_BYTES_MAX: usize = 1024;

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    Flag,
    Number,
    Duration,
    Text,
    Texts,
}

/// Each type with a block, and the keys in that block.
#[rustfmt::skip]
pub(super) const ALLOWED: &[(Form, &str, &str)] = &[
    (Form::Flag, "", "enable_debug leave_on_interrupt leave_on_terminate log_include_location disable_anonymous_signature"),
    (Form::Text, "", "datacenter log_level"),
    (Form::Duration, "acl.", "token_ttl policy_ttl role_ttl token_min_expiration_ttl token_max_expiration_ttl"),
    (Form::Number, "limits.", "rpc_max_conns_per_client"),
    (Form::Duration, "limits.", "https_handshake_timeout rpc_handshake_timeout"),
    (Form::Flag, "telemetry.", "prometheus_metrics publish_allocation_metrics publish_node_metrics disable_hostname \
        use_node_name filter_default include_alloc_metadata_in_metrics"),
    (Form::Duration, "telemetry.", "collection_interval in_memory_collection_interval in_memory_retention_period"),
    (Form::Texts, "telemetry.", "prefix_filter"),
    (Form::Flag, "ui.", "enabled"),
    (Form::Text, "ui.label.", "text text_color background_color"),

    (Form::Flag, "autopilot.", "cleanup_dead_servers"),
    (Form::Number, "autopilot.", "max_trailing_logs min_quorum"),
    (Form::Duration, "autopilot.", "last_contact_threshold server_stabilization_time"),
    (Form::Flag, "server.", "rejoin_after_leave enable_event_broker plan_rejection_tracker.enabled search.fuzzy_enabled \
        raft_boltdb.no_freelist_sync"),
    (Form::Number, "server.", "raft_multiplier num_schedulers max_heartbeats_per_second event_buffer_size \
        deploy_query_rate_limit raft_snapshot_threshold raft_trailing_logs job_default_priority job_max_priority \
        job_tracked_versions job_max_count plan_rejection_tracker.node_threshold search.limit_query \
        search.limit_results search.min_term_length"),
    (Form::Duration, "server.", "node_gc_threshold job_gc_interval job_gc_threshold eval_gc_threshold \
        batch_eval_gc_threshold deployment_gc_threshold csi_volume_claim_gc_threshold acl_token_gc_threshold \
        heartbeat_grace min_heartbeat_ttl failover_heartbeat_ttl raft_snapshot_interval root_key_gc_interval \
        root_key_gc_threshold root_key_rotation_threshold plan_rejection_tracker.node_window start_timeout"),
    (Form::Text, "server.", "job_max_source_size raft_logstore.backend default_scheduler_config.scheduler_algorithm"),
    (Form::Texts, "server.", "enabled_schedulers"),
    (Form::Flag, "server.default_scheduler_config.", "memory_oversubscription_enabled reject_job_registration \
        pause_eval_broker preemption_config.batch_scheduler_enabled preemption_config.service_scheduler_enabled \
        preemption_config.sysbatch_scheduler_enabled preemption_config.system_scheduler_enabled"),

    (Form::Flag, "client.", "disable_remote_exec nomad_service_discovery drain_on_shutdown.force \
        drain_on_shutdown.ignore_system_jobs"),
    (Form::Number, "client.", "network_speed cpu_total_compute memory_total_mb reserved.cpu reserved.memory \
        reserved.disk gc_parallel_destroys gc_max_allocs node_max_allocs artifact.decompression_file_count_limit"),
    (Form::Duration, "client.", "max_kill_timeout gc_interval drain_on_shutdown.deadline"),
    (Form::Text, "client.", "node_class node_pool meta.* reserved.reserved_ports"),
    (Form::Duration, "client.artifact.", "gcs_timeout git_timeout hg_timeout http_read_timeout s3_timeout"),
    (Form::Text, "client.artifact.", "decompression_size_limit http_max_size"),
    (Form::Number, "client.template.", "consul_retry.attempts nomad_retry.attempts vault_retry.attempts"),
    (Form::Duration, "client.template.", "block_query_wait max_stale wait.min wait.max wait_bounds.min wait_bounds.max \
        consul_retry.backoff consul_retry.max_backoff nomad_retry.backoff nomad_retry.max_backoff vault_retry.backoff \
        vault_retry.max_backoff"),
    (Form::Text, "client.options.docker.", "cleanup.container cleanup.image cleanup.image.delay"),
    (Form::Flag, "plugin.docker.config.", "disable_log_collection gc.container gc.image gc.dangling_containers.enabled \
        gc.dangling_containers.dry_run"),
    (Form::Number, "plugin.docker.config.", "pids_limit"),
    (Form::Duration, "plugin.docker.config.", "pull_activity_timeout infra_image_pull_timeout gc.image_delay \
        gc.dangling_containers.period gc.dangling_containers.creation_grace"),
    (Form::Texts, "plugin.docker.config.", "extra_labels"),
];

impl Form {
    /// Returns `None` for a key that is not copied.
    pub fn of(key: &str) -> Option<Self> {
        // These choose the images that Nomad runs beside tasks.
        if key.starts_with("client.meta.connect.") {
            return None;
        }
        let (form, ..) = ALLOWED.iter().find(|(_, block, names)| {
            key.strip_prefix(block).is_some_and(|name| {
                let mut allowed = names.split_whitespace();
                allowed.any(|allowed| Wildcards::Star.matches(allowed, name))
            })
        })?;
        Some(*form)
    }

    /// Returns the value for a stored one. As JSON, it is also an expression of HCL.
    pub fn convert(self, stored: &Value) -> Result<Value, Omission> {
        let text = match StoredText::of(stored) {
            StoredText::Plain(text) if password_in(&text).is_none() => text,
            StoredText::Checksum(_) => return Err(Omission::Checksum),
            _ => return Err(Omission::Secret),
        };
        let is_safe_text = |value: &Value| value.as_str().is_some_and(is_safe);
        let converted = match (self, stored) {
            (Self::Flag, _) => text.parse().ok().map(Value::Bool),
            (Self::Number, _) => text.parse().ok().map(Value::Number),
            (Self::Duration, Value::Number(nanos)) => {
                nanos.as_i64().map(|nanos| format_duration(nanos).into())
            }
            (Self::Duration, _) => duration::parse(&text).is_ok().then(|| text.into()),
            (Self::Text, _) => is_safe_text(stored).then(|| stored.clone()),
            (Self::Texts, Value::Array(items)) => {
                items.iter().all(is_safe_text).then(|| stored.clone())
            }
            (Self::Texts, _) => None,
        };
        converted.ok_or(Omission::Invalid)
    }
}

/// Returns whether a text stays one text in Nomad's files, and leads no task to another machine.
fn is_safe(text: &str) -> bool {
    is_literal(text) && !has_address(text)
}

/// After `${`, a quote does not end a string in HCL 1.
pub(super) fn is_literal(text: &str) -> bool {
    text.len() <= TEXT_BYTES_MAX
        && !text.contains("${")
        && !text.contains("%{")
        && !text.contains(char::is_control)
}

fn has_address(text: &str) -> bool {
    let is_separator = |letter: char| !letter.is_alphanumeric() && !".:-_".contains(letter);
    text.contains("://")
        || text.split(is_separator).any(|word| {
            let is_with_port = word.rsplit_once(':').is_some_and(|(host, port)| {
                !host.is_empty() && port.len() > 1 && port.parse::<u16>().is_ok()
            });
            is_with_port || word.parse::<IpAddr>().is_ok()
        })
}
