//! Compares the configuration files of two clusters' agents key by key, with the positions of the values.
//! Some values cannot be the same on both sides. They are listed with the reason, but are not drift.

use std::collections::BTreeSet;

use rehearse_hcl::duration;
use rehearse_nomad::setting::SettingPath;
use rehearse_nomad::spec::Role;
use serde::Serialize;
use serde_json::Value as Json;

use super::defaults::default_of;
use super::windows;
pub use super::windows::{Span, Window};
pub use crate::compat::in_compare_config::*;

/// An agent's configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct ComparedAgentConfig {
    pub name: String,
    pub role: Role,
    /// Its settings. If a key is set twice, the last value counts.
    pub settings: Vec<ComparedSetting>,
}

impl ComparedAgentConfig {
    fn setting(&self, key: &str) -> Option<&ComparedSetting> {
        self.settings.iter().rfind(|setting| setting.key == key)
    }

    /// Returns the value of a key, or Nomad's default.
    pub(super) fn value(&self, key: &str) -> Option<Json> {
        match self.setting(key) {
            Some(setting) => Some(setting.value.clone()),
            None => default_of(key),
        }
    }
}

/// A key of an agent's configuration, with its value.
#[derive(Clone, Debug, PartialEq)]
pub struct ComparedSetting {
    /// Its path, separated by dots.
    pub key: String,
    pub value: Json,
    /// The file and line that set it.
    pub place: Option<String>,
}

/// A key with different values on both sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ConfigDifference {
    /// Its path, separated by dots.
    pub key: String,
    /// The affected agents, with their names on the first side.
    pub agents: Vec<String>,
    /// The value on the first side. A default of Nomad has no position.
    pub here: SourcedValue,
    /// The value on the other side.
    pub there: SourcedValue,
    /// Why the value cannot be the same. If this is set, the difference is not drift.
    pub declared: Option<String>,
}

/// The value of one side.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SourcedValue {
    /// The value as in the file; `None` if the key is not set and has no default.
    pub value: Option<String>,
    /// The file and line.
    pub place: Option<String>,
}

/// The result of comparing the agents' configuration files of two sides.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ConfigFileComparison {
    /// The number of keys with the same value, for all agents together.
    pub alike: usize,
    /// The keys with different values.
    pub differences: Vec<ConfigDifference>,
    /// The times that follow from the timers of both sides.
    pub windows: Vec<Window>,
    /// What was not compared, with the reasons.
    pub not_compared: Vec<String>,
    /// Machines of the other side whose user data was not executed, with the reasons. Their configuration was
    /// determined by reading the scripts, as far as possible.
    pub not_executed: Vec<String>,
}

impl ConfigFileComparison {
    /// Returns the differences that are drift.
    pub fn drifts(&self) -> impl Iterator<Item = &ConfigDifference> {
        self.differences
            .iter()
            .filter(|difference| difference.declared.is_none())
    }
}

/// Returns why a key is always different on a cluster that was created on this machine.
fn why_always_different(key: &str) -> Option<&'static str> {
    Some(match key {
        "data_dir" => "the data is in the container's volume",
        "tls.ca_file" | "tls.cert_file" | "tls.key_file" => "each cluster has its own certificates",
        "client.servers" => "clients find servers in their own network",
        "limits.http_max_conns_per_client" => "here, all requests come from one address",
        "client.network_interface" => "the container has only one",
        "client.cpu_total_compute"
        | "client.memory_total_mb"
        | "client.disk_total_mb"
        | "client.disk_free_mb" => "here, all clients have the same value",
        _ if key.starts_with("advertise.") => "each cluster has its own addresses",
        _ if key.starts_with("client.options.") => "there is no cloud here, and tasks use raw_exec",
        _ if key.starts_with("consul.") => "there is no Consul here",
        _ if key.contains("retry_join") || key.contains("start_join") => {
            "servers are found in their own network"
        }
        _ => return None,
    })
}

/// Compares the agents of two sides. Agents with the same name are compared with each other, otherwise those
/// with the same position among the agents of their role. `declared` returns why a key of an agent cannot be
/// the same.
#[must_use]
pub fn compare(
    here: &[ComparedAgentConfig],
    there: &[ComparedAgentConfig],
    declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
) -> ConfigFileComparison {
    let mut outcome = compare_settings(here, there, declared);
    outcome.windows = windows::predict(here, there);
    for role in [Role::Server, Role::Client] {
        let [count_here, count_there] =
            [here, there].map(|side| side.iter().filter(|agent| agent.role == role).count());
        if count_here != count_there {
            outcome.differences.push(ConfigDifference {
                key: format!("{role}s"),
                agents: Vec::new(),
                here: count_value(count_here),
                there: count_value(count_there),
                declared: None,
            });
        }
    }
    outcome.differences.sort_by(|difference, other| {
        (&difference.declared, &difference.key).cmp(&(&other.declared, &other.key))
    });
    outcome
}

/// Compares only the settings of corresponding agents.
fn compare_settings(
    here: &[ComparedAgentConfig],
    there: &[ComparedAgentConfig],
    declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
) -> ConfigFileComparison {
    let mut outcome = ConfigFileComparison::default();
    for agent in here {
        match counterpart(agent, here, there) {
            Some(counterpart) => compare_agent(agent, counterpart, declared, &mut outcome),
            None => outcome.not_compared.push(format!(
                "`{}`: no such {} exists there",
                agent.name, agent.role
            )),
        }
    }
    for agent in there {
        if !here
            .iter()
            .any(|candidate| counterpart(candidate, here, there) == Some(agent))
        {
            outcome.not_compared.push(format!(
                "`{}` (there): no such {} exists here",
                agent.name, agent.role
            ));
        }
    }
    outcome
}

fn count_value(count: usize) -> SourcedValue {
    SourcedValue {
        value: Some(count.to_string()),
        place: None,
    }
}

/// Returns the agent with the same name. Those without one are paired in order, so that none is used twice.
fn counterpart<'a>(
    agent: &ComparedAgentConfig,
    here: &[ComparedAgentConfig],
    there: &'a [ComparedAgentConfig],
) -> Option<&'a ComparedAgentConfig> {
    if let Some(same_name) = namesake(agent, there) {
        return Some(same_name);
    }
    let position = here
        .iter()
        .filter(|ours| ours.role == agent.role && namesake(ours, there).is_none())
        .position(|ours| ours.name == agent.name)?;
    there
        .iter()
        .filter(|theirs| theirs.role == agent.role && namesake(theirs, here).is_none())
        .nth(position)
}

fn namesake<'a>(
    agent: &ComparedAgentConfig,
    others: &'a [ComparedAgentConfig],
) -> Option<&'a ComparedAgentConfig> {
    others
        .iter()
        .find(|other| other.role == agent.role && other.name == agent.name)
}

fn compare_agent(
    agent: &ComparedAgentConfig,
    counterpart: &ComparedAgentConfig,
    declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
    outcome: &mut ConfigFileComparison,
) {
    let settings = agent.settings.iter().chain(&counterpart.settings);
    let keys: BTreeSet<&str> = settings.map(|setting| setting.key.as_str()).collect();
    for key in keys {
        // Different names are not a difference.
        if key == "name" {
            continue;
        }
        let values = [agent.value(key), counterpart.value(key)];
        let same = match &values {
            // Each cluster has its own gossip key, but it is drift if only one side has any.
            [Some(own), Some(other)] => key == "server.encrypt" || are_equivalent(own, other),
            [own, other] => own == other,
        };
        if same {
            outcome.alike += 1;
            continue;
        }
        let reason = match values {
            [Some(_), Some(_)] if SettingPath::parse(key).is_secret() => {
                Some("secrets are not compared")
            }
            _ => why_always_different(key),
        };
        let difference = ConfigDifference {
            key: key.to_owned(),
            agents: vec![agent.name.clone()],
            here: sourced_value(agent, key),
            there: sourced_value(counterpart, key),
            declared: declared(agent, key).or(reason.map(str::to_owned)),
        };
        add_difference(difference, &mut outcome.differences);
    }
}

/// Returns a value as it is shown, with the place that sets it. A secret is only shown as `set`.
fn sourced_value(agent: &ComparedAgentConfig, key: &str) -> SourcedValue {
    let shown = agent.value(key).map(|value| {
        let text = value.to_string();
        // Join addresses can contain credentials of a cloud account.
        if SettingPath::parse(key).is_secret() || text.contains("secret_access_key") {
            "set".to_owned()
        } else {
            text
        }
    });
    SourcedValue {
        value: shown,
        place: agent.setting(key).and_then(|setting| setting.place.clone()),
    }
}

/// Adds a difference. Agents with the same difference are combined.
fn add_difference(difference: ConfigDifference, into: &mut Vec<ConfigDifference>) {
    let known = into.iter_mut().find(|known| {
        known.key == difference.key
            && known.here.value == difference.here.value
            && known.there.value == difference.there.value
    });
    match known {
        Some(known) => known.agents.extend(difference.agents),
        None => into.push(difference),
    }
}

/// Returns whether Nomad reads both values in the same way. It also accepts numbers and booleans as texts,
/// and durations in any unit.
fn are_equivalent(first: &Json, other: &Json) -> bool {
    if let (Some(first), Some(other)) = (as_nanos(first), as_nanos(other)) {
        return first == other;
    }
    first == other || (plain_text(first).is_some() && plain_text(first) == plain_text(other))
}

fn as_nanos(value: &Json) -> Option<i64> {
    duration::parse(value.as_str()?).ok()
}

/// Returns a single value as text that is the same with and without quotes.
fn plain_text(value: &Json) -> Option<String> {
    match value {
        Json::Number(number) => number.as_f64().map(|number| number.to_string()),
        Json::Bool(value) => Some(value.to_string()),
        Json::String(text) => match text.parse::<f64>() {
            Ok(number) => Some(number.to_string()),
            Err(_) => Some(text.clone()),
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn agent(name: &str, settings: &[(&str, Json)]) -> ComparedAgentConfig {
        ComparedAgentConfig {
            name: name.to_owned(),
            role: Role::Server,
            settings: settings
                .iter()
                .map(|(key, value)| ComparedSetting {
                    key: (*key).to_owned(),
                    value: value.clone(),
                    place: Some(format!("{name}.hcl:1")),
                })
                .collect(),
        }
    }

    fn nothing_declared(_: &ComparedAgentConfig, _: &str) -> Option<String> {
        None
    }

    #[test]
    fn a_different_value_is_drift_with_its_position() {
        let here = agent(
            "server-1",
            &[
                ("server.encrypt", json!("x")),
                ("acl.enabled", json!(true)),
                ("server.raft_multiplier", json!(1)),
            ],
        );
        let there = agent("a", &[("acl.enabled", json!("true"))]);
        let outcome = compare(&[here], &[there], &nothing_declared);
        let drifts: Vec<_> = outcome.drifts().collect();
        assert_eq!(
            drifts.len(),
            1,
            "defaults and texts are read as Nomad reads them: {outcome:#?}"
        );
        assert_eq!(drifts[0].key, "server.encrypt");
        assert_eq!(
            drifts[0].here.value.as_deref(),
            Some("set"),
            "no secret is shown"
        );
        assert_eq!(drifts[0].here.place.as_deref(), Some("server-1.hcl:1"));
        assert_eq!(outcome.alike, 2);
        insta::assert_snapshot!(super::super::drifts::to_text(&outcome), @r"
        predicted: a leader that stops answering is replaced after 1 to 2 s on both sides
        predicted: a leader without contact to the others steps down after 0.5 to 1 s on both sides
        predicted: a client that stops answering is down after 20 to 30 s on both sides
        predicted: a client that stopped answering together with the leader is down after 300 s on both sides
        drift: server.encrypt of server-1: set (server-1.hcl:1) here, not set there
        2 keys match, 1 drift, 0 declared differences
        ");
    }

    #[test]
    fn expected_differences_are_not_drift() {
        let here = agent(
            "server-1",
            &[
                ("advertise.http", json!("10.0.0.1")),
                ("data_dir", json!("/a")),
            ],
        );
        let outcome = compare(
            std::slice::from_ref(&here),
            &[agent("x", &[])],
            &nothing_declared,
        );
        assert_eq!(outcome.drifts().count(), 0, "{outcome:#?}");
        assert_eq!(outcome.differences.len(), 2);
        let outcome = compare(
            &[agent("server-1", &[("log_level", json!("DEBUG"))])],
            &[agent("x", &[])],
            &|_, key| (key == "log_level").then(|| "asked for".to_owned()),
        );
        assert_eq!(
            outcome.differences[0].declared.as_deref(),
            Some("asked for")
        );
    }

    #[test]
    fn every_agent_is_compared_if_only_some_names_match() {
        let here = [agent("server-0", &[]), agent("server-1", &[])];
        let there = [
            agent("server-1", &[]),
            agent("server-2", &[("log_level", json!("WARN"))]),
        ];
        assert_eq!(
            compare(&here, &there, &nothing_declared).drifts().count(),
            1
        );
    }

    #[test]
    fn agents_are_compared_by_role_and_missing_ones_are_reported() {
        let here = [
            agent("server-1", &[("log_level", json!("WARN"))]),
            agent("server-2", &[("log_level", json!("WARN"))]),
        ];
        let there = [agent("web-a", &[])];
        let outcome = compare(&here, &there, &nothing_declared);
        assert_eq!(outcome.not_compared.len(), 1);
        let keys: Vec<&str> = outcome.drifts().map(|drift| drift.key.as_str()).collect();
        assert_eq!(keys, ["log_level", "servers"]);
    }
}
