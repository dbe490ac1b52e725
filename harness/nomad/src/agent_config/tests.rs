use super::*;
use crate::spec::Arch;

const SECRETS: ServerSecrets<'static> = ServerSecrets {
    gossip_key: "cmVoZWFyc2UgcmVoZWFyc2UgcmVoZWFyc2UgcmVoZWE=",
    replication_token: None,
};

fn text(role: Role, version: &str, set: &[(&str, &str)]) -> Result<String, ConfigError> {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    for (key, value) in set {
        spec.set.insert((*key).to_owned(), (*value).to_owned());
    }
    let plan = spec.plan("10.84.3.0/24".parse().unwrap());
    let agent = plan.iter().find(|a| a.role == role).unwrap();
    render(&spec, &plan, agent, &version.parse().unwrap(), SECRETS)
}

#[test]
fn a_server_of_the_middle_version() {
    insta::assert_snapshot!(text(Role::Server, "1.8.3", &[]).unwrap());
}

#[test]
fn a_client_of_the_middle_version() {
    insta::assert_snapshot!(text(Role::Client, "1.8.3", &[]).unwrap());
}

#[test]
fn the_oldest_version_differs_only_in_unsupported_keys() {
    let lines = |version: &str, role| -> Vec<String> {
        let text = text(role, version, &[]).unwrap();
        text.lines().map(|line| line.trim().to_owned()).collect()
    };
    assert_eq!(lines("1.1.2", Role::Server), lines("1.8.3", Role::Server));
    let old = lines("1.1.2", Role::Client);
    let missing: Vec<String> = lines("1.8.3", Role::Client)
        .into_iter()
        .filter(|line| !old.contains(line))
        .collect();
    assert_eq!(
        missing,
        [
            "disk_total_mb = 20480",
            "disk_free_mb = 20480",
            "alloc_mounts_dir = \"/opt/nomad/data/alloc_mounts\""
        ]
    );
}

#[test]
fn the_newest_version_gets_the_same_keys() {
    for role in [Role::Server, Role::Client] {
        let middle = text(role, "1.8.3", &[]).unwrap();
        assert_eq!(text(role, "1.11.0", &[]).unwrap(), middle);
        // Nomad ignores it with a warning since 1.11.1.
        let newest = middle.replace("  disk_free_mb = 20480\n", "");
        assert_eq!(text(role, "2.0.3", &[]).unwrap(), newest);
        assert_eq!(
            text(role, "2.0.4", &[]).unwrap(),
            text(role, "2.0.5", &[]).unwrap()
        );
    }
}

/// Real Nomad 2.0.5 has run with this file, and no test repeats that. So a change of the file needs a run on that
/// version: `ci/nightly.sh --nomad PATH`.
#[test]
fn a_client_of_nomad_2_gets_the_file_that_has_run() {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    (spec.servers, spec.clients) = (1, 1);
    let plan = spec.plan("10.212.252.0/24".parse().unwrap());
    let written = render(&spec, &plan, &plan[1], &Version::new(2, 0, 5), SECRETS).unwrap();
    // That run did not have these keys. They are as old as the oldest version that we support.
    let thresholds = "  gc_disk_usage_threshold = 100\n  gc_inode_usage_threshold = 100\n";
    assert_eq!(
        written.replace(thresholds, ""),
        include_str!("snapshots/accepted-client.hcl")
    );
}

#[test]
fn the_users_settings_replace_those_for_nomad_2() {
    let own = [
        (CLIENT_CONSUL_TOKEN, "false"),
        ("plugin.docker.config.allowed_modes.pid", "[]"),
    ];
    let written = text(Role::Client, "2.0.5", &own).unwrap();
    for (key, value) in [("use_client_consul_token = ", "false"), ("pid = ", "[]")] {
        let values = written
            .lines()
            .filter_map(|line| line.trim().strip_prefix(key));
        assert_eq!(Vec::from_iter(values), [value]);
    }
}

#[test]
fn additional_regions_join_all_servers_and_copy_the_access_control() {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    (spec.servers, spec.clients) = (1, 1);
    spec.region = "east".to_owned();
    spec.further_regions = vec!["west".to_owned()];
    let plan = spec.plan("10.84.3.0/24".parse().unwrap());
    let secrets = ServerSecrets {
        replication_token: Some("a-management-token"),
        ..SECRETS
    };
    let text = |number: usize| {
        let version = "1.8.3".parse().unwrap();
        render(&spec, &plan, &plan[number], &version, secrets).unwrap()
    };
    let has = |text: &str, line: &str| text.lines().any(|written| written.trim() == line);
    let (east, west, east_client, west_client) = (text(0), text(1), text(2), text(3));
    for (text, own, other) in [(&east, "east", 221), (&west, "west", 11)] {
        assert!(has(text, &format!("region = \"{own}\"")), "{text}");
        assert!(has(text, "authoritative_region = \"east\""), "{text}");
        assert!(has(text, "bootstrap_expect = 1"), "{text}");
        assert!(
            has(text, &format!("retry_join = [\"10.84.3.{other}:4648\"]")),
            "{text}"
        );
        assert!(
            text.contains(&format!("/{own}-server-nomad.pem\"")),
            "{text}"
        );
    }
    assert!(
        has(&west, "replication_token = \"a-management-token\""),
        "{west}"
    );
    for (text, server) in [(&east_client, 11), (&west_client, 221)] {
        assert!(
            has(text, &format!("servers = [\"10.84.3.{server}:4647\"]")),
            "{text}"
        );
    }
    for text in [east, east_client, west_client] {
        assert!(!text.contains("replication_token"), "{text}");
    }
}

#[test]
fn settings_are_only_written_for_the_role_that_uses_them() {
    let set = [
        ("server.raft_multiplier", "2"),
        ("client.meta.rack.row", "r1"),
        ("client.options.driver.allowlist", "raw_exec"),
        ("plugin.raw_exec.config.enabled", "false"),
        ("log_level", "DEBUG"),
        ("server.enabled_schedulers", "[\"service\"]"),
    ];
    let server = text(Role::Server, "1.8.3", &set).unwrap();
    assert!(server.contains("  raft_multiplier = 2\n"), "{server}");
    assert!(server.contains("  enabled_schedulers = [\"service\"]\n"));
    assert!(server.contains("\nlog_level = \"DEBUG\"\n"));
    assert!(!server.contains("meta"));
    let client = text(Role::Client, "1.8.3", &set).unwrap();
    assert!(
        client.contains("  meta = {\n    \"rack.row\" = \"r1\"\n  }\n"),
        "{client}"
    );
    assert!(client.contains("    \"driver.allowlist\" = \"raw_exec\"\n"));
    assert!(client.contains("    enabled = false\n"));
    assert!(!client.contains("raft_multiplier"));
}

#[test]
fn the_written_file_can_be_parsed() {
    for role in [Role::Server, Role::Client] {
        let text = text(role, "1.8.3", &[("client.meta.quote", "a\"b\\c")]).unwrap();
        let read: serde_json::Value = ::hcl::from_str(&text).unwrap();
        let expected = (role == Role::Client).then_some("a\"b\\c");
        assert_eq!(read["client"]["meta"]["quote"].as_str(), expected, "{text}");
    }
}

#[test]
fn all_invalid_settings_are_reported() {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    for key in [
        "server.failover_heartbeat_ttl",
        "server.raft_multiplyer",
        "heartbeat_grace",
        "client",
        "tls.rpc",
        "plugin.raw_exec",
        "tls_prefer_server_cipher_suites",
        "plugin.raw_exec.config.no_cgroups",
    ] {
        spec.set.insert(key.to_owned(), "1".to_owned());
    }
    let errors = |version: &str| {
        let errors = check_settings(&spec, &version.parse().unwrap()).unwrap_err();
        let lines: Vec<String> = errors.iter().map(ToString::to_string).collect();
        lines.join("\n")
    };
    insta::assert_snapshot!(errors("1.1.2"));
    insta::assert_snapshot!(errors("1.8.0"));
    assert!(errors("1.0.9").starts_with("Nomad 1.0.9 is too old"));
}

#[test]
fn agents_with_loopback_addresses_have_separate_addresses_and_ports() {
    let spec = ClusterSpec::new("demo", Arch::Amd64);
    let plan = spec.plan("127.84.3.0/24".parse().unwrap());
    let text = |number: usize| {
        render(&spec, &plan, &plan[number], &Version::new(1, 8, 3), SECRETS).unwrap()
    };
    assert!(text(0).contains("bind_addr = \"127.84.3.11\""));
    // The default, 127.0.0.1:8500, would be the user's own Consul.
    assert!(text(0).contains("address = \"unix:///dev/null\""));
    let ports = [(3, "20000", "23999"), (5, "28000", "31999")];
    for (number, first, last) in ports {
        let text = text(number);
        assert!(text.contains("network_interface = \"lo\""), "{text}");
        assert!(
            text.contains(&format!("min_dynamic_port = {first}\n")),
            "{text}"
        );
        assert!(
            text.contains(&format!("max_dynamic_port = {last}\n")),
            "{text}"
        );
    }
}

#[test]
fn an_agent_has_settings_of_its_own() {
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    let settings = [
        ("datacenter", "oslo"),
        ("client.node_pool", "gpu"),
        ("client.meta.rack", "1"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let second = AgentName::new(Role::Client, 2);
    spec.agent_settings.insert(second, settings.into());
    let plan = spec.plan("10.84.3.0/24".parse().unwrap());
    let text = |name: &str, version: &str| {
        let agent = plan
            .iter()
            .find(|agent| agent.name.as_str() == name)
            .unwrap();
        render(&spec, &plan, agent, &version.parse().unwrap(), SECRETS).unwrap()
    };
    let own = text("client-2", "1.8.3");
    for line in [
        "datacenter = \"oslo\"",
        "node_pool = \"gpu\"",
        "\"rack\" = \"1\"",
    ] {
        assert!(own.contains(line), "{line}: {own}");
    }
    assert!(text("client-1", "1.8.3").contains("datacenter = \"dc1\""));
    // Agents of a version without node pools also start.
    assert!(!text("client-2", "1.5.0").contains("node_pool"));
}
