//! What an agent reports about itself and the other agents.

use rehearse_nomad::spec::Role;
use serde_json::{Value, json};

use super::acl::{AGENT_READER, denied, get, may_read, read_with};
use super::answer::{Expect as _, ExpectJson as _, items, missing_keys, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "Agent";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(all_servers_are_members_and_alive),
    law!(a_members_tags_are_strings_with_its_role_and_location),
    law!(a_client_gets_the_members_from_a_server),
    law!(an_agent_reports_its_version),
    law!(an_agent_shows_its_configuration_without_the_gossip_key),
    law!(an_agents_statistics_are_strings),
    law!(exactly_one_server_reports_that_it_is_the_leader),
    law!(a_client_reports_its_node_and_its_servers),
    law!(reading_an_agent_needs_the_right_to_read_agents),
    law!(only_clients_list_their_servers),
    law!(joining_needs_an_address),
    law!(joining_a_member_again_joins_one).needs_several(Role::Server),
    law!(forcing_a_member_to_leave_needs_its_name),
    law!(metrics_are_gauges_counters_and_samples),
    law!(prometheus_metrics_are_refused_unless_configured),
    law!(the_monitor_refuses_an_unknown_level),
    law!(reading_a_host_needs_the_right_to_read_agents),
    law!(the_schedulers_are_listed).since(1, 2, 4),
];

async fn all_servers_are_members_and_alive(fixture: &Fixture) -> ConformanceResult {
    let members = fixture.read("agent/members").await?;
    let names = texts(&members["Members"], "Name");
    let servers = fixture.directory.servers();
    let expected: Vec<String> = servers
        .map(|server| format!("{}.{}", server.info.name, fixture.region))
        .collect();
    for name in &expected {
        ensure!(names.contains(&name.as_str()), "{name} is not in {names:?}")?;
    }
    ensure!(names.len() == expected.len(), "got {names:?}")?;
    let states = texts(&members["Members"], "Status");
    ensure!(states.iter().all(|s| *s == "alive"), "got {states:?}")?;
    members.must_have("ServerRegion", &fixture.region)
}

async fn a_members_tags_are_strings_with_its_role_and_location(
    fixture: &Fixture,
) -> ConformanceResult {
    let members = fixture.read("agent/members").await?;
    ensure!(!items(&members["Members"]).is_empty(), "got {members}")?;
    for member in items(&members["Members"]) {
        let tags = &member["Tags"];
        let keys = [
            "role", "region", "dc", "build", "raft_vsn", "id", "port", "rpc_addr",
        ];
        let lacking = missing_keys(tags, &keys);
        ensure!(
            lacking.is_empty(),
            "the tags do not have {lacking:?}: {tags}"
        )?;
        let all = tags.as_object().into_iter().flatten();
        ensure!(all.clone().all(|(_, tag)| tag.is_string()), "got {tags}")?;
        tags.must_have("role", "nomad")?;
        tags.must_have("port", "4647")?;
        tags.must_have("raft_vsn", "3")?;
        let build = tags["build"].as_str().unwrap_or_default();
        ensure!(
            build.starts_with(&fixture.version.to_string()),
            "expected build {}, got {tags}",
            fixture.version
        )?;
    }
    Ok(())
}

async fn a_client_gets_the_members_from_a_server(fixture: &Fixture) -> ConformanceResult {
    let client = fixture.first(Role::Client)?;
    let seen = read_with(&client.api, "agent/members").await?;
    let count = items(&seen["Members"]).len();
    ensure!(count == fixture.directory.servers().count(), "got {seen}")?;
    let own = client.info.name.as_str();
    ensure!(seen["ServerName"] != own, "a client responded by itself")
}

async fn of_role(fixture: &Fixture, role: Role) -> Result<Value, ConformanceFailure> {
    read_with(&fixture.first(role)?.api, "agent/self").await
}

async fn an_agent_reports_its_version(fixture: &Fixture) -> ConformanceResult {
    for role in [Role::Server, Role::Client] {
        let own = of_role(fixture, role).await?;
        let version = &own["config"]["Version"]["Version"];
        // A suffix such as `-rc.1` or `+ent` has a field of its own.
        let semver::Version {
            major,
            minor,
            patch,
            ..
        } = fixture.version;
        ensure!(
            *version == json!(format!("{major}.{minor}.{patch}")),
            "a {role} tells {version}"
        )?;
        ensure!(own["config"]["Region"] == fixture.region, "got {own}")?;
        ensure!(
            own["config"]["Datacenter"] == fixture.datacenter,
            "got {own}"
        )?;
    }
    Ok(())
}

async fn an_agent_shows_its_configuration_without_the_gossip_key(
    fixture: &Fixture,
) -> ConformanceResult {
    for role in [Role::Server, Role::Client] {
        let own = of_role(fixture, role).await?;
        let config = &own["config"];
        ensure!(
            config["NodeName"] == fixture.first(role)?.info.name.as_str(),
            "a {role} is named {}",
            config["NodeName"]
        )?;
        for (place, is) in [
            ("/Server/Enabled", role == Role::Server),
            ("/Client/Enabled", role == Role::Client),
        ] {
            let value = config.pointer(place);
            ensure!(
                value == Some(&json!(is)),
                "{place} of a {role} is {value:?}"
            )?;
        }
        // Some durations are numbers in nanoseconds, others are strings.
        for place in [
            "/Server/HeartbeatGrace",
            "/Server/MinHeartbeatTTL",
            "/ACL/TokenTTL",
            "/Client/GCInterval",
            "/Autopilot/LastContactThreshold",
            "/Autopilot/MinQuorum",
            "/Limits/HTTPMaxConnsPerClient",
            "/Ports/Serf",
        ] {
            let value = config.pointer(place);
            let is = value.is_some_and(serde_json::Value::is_u64);
            ensure!(is, "{place} of a {role} is {value:?}")?;
        }
        for place in [
            "/Server/EvalGCThreshold",
            "/Client/MaxKillTimeout",
            "/Limits/RPCHandshakeTimeout",
        ] {
            let value = config.pointer(place);
            let is = value.is_some_and(serde_json::Value::is_string);
            ensure!(is, "{place} of a {role} is {value:?}")?;
        }
        let key = &config["Server"]["EncryptKey"];
        ensure!(key.is_null(), "a {role} tells a gossip key")?;
    }
    let own = of_role(fixture, Role::Server).await?;
    let encrypted = own["stats"]["serf"]["encrypted"].as_str();
    let is = matches!(encrypted, Some("true" | "false"));
    ensure!(is, "whether gossip is encrypted is {encrypted:?}")
}

async fn an_agents_statistics_are_strings(fixture: &Fixture) -> ConformanceResult {
    let own = of_role(fixture, Role::Server).await?;
    let stats = &own["stats"];
    for (part, keys) in [
        (
            "nomad",
            ["leader", "leader_addr", "bootstrap", "known_regions"],
        ),
        ("raft", ["state", "term", "commit_index", "applied_index"]),
    ] {
        stats[part].must_have_keys_in(stats, &format!("`{part}`"), &keys)?;
    }
    let parts = stats.as_object().into_iter().flatten();
    for (part, figures) in parts {
        let figures = figures.as_object().into_iter().flatten();
        let texts = figures.clone().all(|(_, figure)| figure.is_string());
        ensure!(texts, "`{part}` has statistics that are not strings")?;
    }
    Ok(())
}

async fn exactly_one_server_reports_that_it_is_the_leader(fixture: &Fixture) -> ConformanceResult {
    let (mut leading, mut states) = (0, Vec::new());
    for server in fixture.directory.servers() {
        let own = read_with(&server.api, "agent/self").await?;
        let stats = &own["stats"];
        leading += usize::from(stats["nomad"]["leader"] == "true");
        let state = stats["raft"]["state"].as_str().unwrap_or_default();
        states.push(state.to_owned());
    }
    let leaders = states.iter().filter(|state| *state == "Leader").count();
    let followers = states.iter().filter(|state| *state == "Follower").count();
    ensure!(leading == 1 && leaders == 1, "{leading} lead: {states:?}")?;
    ensure!(followers + 1 == states.len(), "got {states:?}")
}

async fn a_client_reports_its_node_and_its_servers(fixture: &Fixture) -> ConformanceResult {
    let own = of_role(fixture, Role::Client).await?;
    let client = &own["stats"]["client"];
    let keys = [
        "node_id",
        "known_servers",
        "num_allocations",
        "last_heartbeat",
        "heartbeat_ttl",
    ];
    client.must_have_keys_in(&own, "it", &keys)?;
    let age = client["last_heartbeat"].as_str().unwrap_or_default();
    let age = rehearse_hcl::duration::parse(age);
    ensure!(age.is_ok(), "the time since the last heartbeat: {age:?}")?;
    let node = fixture.first_node().await?;
    ensure!(client["node_id"] == node, "expected {node}, got {client}")
}

async fn reading_an_agent_needs_the_right_to_read_agents(fixture: &Fixture) -> ConformanceResult {
    let anonymous = fixture.api()?.without_token();
    denied(&anonymous, get("agent/self")).await?;
    let reader = fixture.with_rules("reader", AGENT_READER).await?;
    may_read(&reader, "agent/self").await
}

async fn only_clients_list_their_servers(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("agent/servers").await?;
    answer.refused(501, "Invalid method")?;
    let client = fixture.first(Role::Client)?;
    let known = read_with(&client.api, "agent/servers").await?;
    let expected = fixture.directory.servers().count();
    known.must_have_items(expected)?;
    for server in items(&known) {
        let address = server.as_str().unwrap_or_default();
        let is = fixture.directory.at(address).is_some();
        ensure!(is, "{address} is not one of the servers")?;
    }
    Ok(())
}

async fn joining_needs_an_address(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.put("agent/join", &json!({})).await?;
    answer.refused(400, "missing address to join")
}

async fn joining_a_member_again_joins_one(fixture: &Fixture) -> ConformanceResult {
    let other = fixture.directory.servers().nth(1);
    let other = other.ok_or_else(|| ConformanceFailure::new("there is no second server"))?;
    let path = format!("agent/join?address={}", other.info.address);
    let joined = fixture.write(&path, &json!({})).await?;
    joined.must_have("num_joined", 1)?;
    joined.must_have("error", "")
}

async fn forcing_a_member_to_leave_needs_its_name(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.put("agent/force-leave", &json!({})).await?;
    answer.refused(400, "missing node to force leave")
}

async fn metrics_are_gauges_counters_and_samples(fixture: &Fixture) -> ConformanceResult {
    // They are those of the last interval, which may be empty just after the start.
    let has_gauges = |metrics: &Value| !items(&metrics["Gauges"]).is_empty();
    let metrics = fixture.wait_for("gauges", "metrics", has_gauges).await?;
    let keys = ["Timestamp", "Gauges", "Points", "Counters", "Samples"];
    let lacking = missing_keys(&metrics, &keys);
    ensure!(lacking.is_empty(), "the metrics do not have {lacking:?}")?;
    let gauges = items(&metrics["Gauges"]);
    let named = gauges.iter().all(|gauge| {
        let name = gauge["Name"].as_str().unwrap_or_default();
        name.starts_with("nomad.") && gauge["Value"].is_number()
    });
    ensure!(named, "not every gauge is `nomad.…` with a number")
}

async fn prometheus_metrics_are_refused_unless_configured(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("metrics?format=prometheus").await?;
    answer.refused(415, "Prometheus is not enabled")
}

async fn the_monitor_refuses_an_unknown_level(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("agent/monitor?log_level=loud").await?;
    answer.refused(400, "Unknown log level: loud")
}

async fn reading_a_host_needs_the_right_to_read_agents(fixture: &Fixture) -> ConformanceResult {
    let anonymous = fixture.api()?.without_token();
    denied(&anonymous, get("agent/host")).await?;
    let host = fixture.read("agent/host").await?;
    host.must_have_keys_as("it", &["OS", "Network", "Environment", "Disk"])
}

async fn the_schedulers_are_listed(fixture: &Fixture) -> ConformanceResult {
    let own = fixture.read("agent/schedulers").await?;
    let workers = items(&own["schedulers"]);
    ensure!(!workers.is_empty(), "no worker: {own}")?;
    let config = fixture.read("agent/schedulers/config").await?;
    ensure!(config["num_schedulers"] == workers.len(), "got {config}")?;
    for agent in workers.iter().chain([&config]) {
        for kind in ["service", "batch", "system", "sysbatch", "_core"] {
            let has = items(&agent["enabled_schedulers"])
                .iter()
                .any(|scheduler| scheduler == kind);
            ensure!(has, "`{kind}` is not in {agent}")?;
        }
    }
    // The leader pauses some of its workers.
    let one_works = workers.iter().any(|worker| worker["status"] == "Started");
    ensure!(one_works, "got {own}")
}
