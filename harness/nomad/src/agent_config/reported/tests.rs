//! Tests which parts of an agent's reported configuration are read.

use rehearse_jobspec::config::keys::{Key, OTHER_KEYS};

use super::*;

/// `agent/self` of a server with Nomad 1.1.2, written after `command/agent/agent_endpoint.go` and
/// `config.go`. Few settings are set. It contains a secret in every place where one is possible, even
/// where Nomad redacts it.
fn server() -> Value {
    serde_json::from_str(include_str!("server.json")).expect("it is JSON")
}

/// The same for a client, with the settings that the simulator ignores.
fn client() -> Value {
    serde_json::from_str(include_str!("client.json")).expect("it is JSON")
}

#[test]
fn a_servers_settings_are_converted_to_the_keys_of_files() {
    let reported = parse_agent_self(&server()).expect("it is a configuration");
    for (key, value) in [
        ("server.heartbeat_grace", json!("42s")),
        ("server.raft_multiplier", json!(5)),
        ("server.eval_gc_threshold", json!("1h30m")),
        ("server.num_schedulers", json!(0)),
        ("server.enabled_schedulers", json!(["batch", "service"])),
        ("server.encrypt", json!("set")),
        ("autopilot.last_contact_threshold", json!("200ms")),
        ("autopilot.min_quorum", json!(3)),
        ("acl.token_ttl", json!("1m30s")),
        ("limits.rpc_max_conns_per_client", json!(0)),
        ("tls.verify_https_client", json!(true)),
        ("ports.serf", json!(4648)),
        ("leave_on_terminate", json!(false)),
    ] {
        assert_eq!(reported.settings.get(key), Some(&value), "{key}");
    }
    for unset in [
        "server.min_heartbeat_ttl",
        "server.job_gc_interval",
        "server.deploy_query_rate_limit",
        "autopilot.cleanup_dead_servers",
        "vault.enabled",
        "client.max_kill_timeout",
        "server.failover_heartbeat_ttl",
    ] {
        assert_eq!(reported.settings.get(unset), None, "{unset}");
    }
}

#[test]
fn only_the_settings_of_clients_are_read_from_a_client() {
    let reported = parse_agent_self(&client()).expect("it is a configuration");
    for (key, value) in [
        ("client.cpu_total_compute", json!(4000)),
        ("client.gc_interval", json!("1m")),
        ("client.gc_disk_usage_threshold", json!(80)),
        ("client.reservable_cores", json!("0-1")),
        ("client.options.driver.allowlist", json!("raw_exec")),
        ("client.host_volume.data.read_only", json!(true)),
        (
            "client.template.function_denylist",
            json!(["plugin", "writeToFile"]),
        ),
        ("plugin.raw_exec.config.enabled", json!(true)),
        ("plugin.docker.config.allow_privileged", json!(true)),
    ] {
        assert_eq!(reported.settings.get(key), Some(&value), "{key}");
    }
    assert!(
        !reported.settings.contains_key("server.enable_event_broker"),
        "{reported:?}"
    );
    assert_eq!(
        reported.inert,
        ["client.gc_interval", "telemetry.prometheus_metrics"]
    );
}

#[test]
fn secrets_and_settings_of_a_single_agent_are_not_read() {
    for answer in [server(), client()] {
        assert!(answer.to_string().contains("PLANTED"));
        let reported = parse_agent_self(&answer).expect("it is a configuration");
        let text = format!("{reported:?}");
        for hidden in ["PLANTED", "10.20.0.2", "/opt/nomad", "server-1", "/c/"] {
            assert!(!text.contains(hidden), "{hidden}: {text}");
        }
    }
}

#[test]
fn every_key_exists_in_nomads_files() {
    let rows = AGENT.iter().chain(SERVER).chain(CLIENT);
    for (key, _, _) in rows.flat_map(Part::rows) {
        let other = OTHER_KEYS.iter().any(|known| known.path == key);
        assert!(Key::find(&key).is_some() || other, "{key}");
    }
}

#[test]
fn replies_without_a_configuration_are_ignored() {
    for answer in [
        json!({}),
        json!({ "config": null }),
        json!("Permission denied"),
    ] {
        assert_eq!(parse_agent_self(&answer), None, "{answer}");
    }
}

#[test]
fn durations_are_formatted_as_in_files() {
    for (nanos, text) in [
        (10_000_000_000, "10s"),
        (300_000_000_000, "5m"),
        (3_600_000_000_000, "1h"),
        (5_400_000_000_000, "1h30m"),
        (90_000_000_000, "1m30s"),
        (36_000_000_000_000, "10h"),
        (200_000_000, "200ms"),
    ] {
        assert_eq!(format_duration(nanos), json!(text));
    }
}
