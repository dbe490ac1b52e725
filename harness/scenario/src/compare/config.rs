//! Compares the configuration files of two clusters' agents key by key, with the positions of the values.
//! What the table of expected differences explains is listed with the reason, but is not drift.

use std::collections::BTreeSet;

use rehearse_nomad::secrets::password_in;
use rehearse_nomad::setting::SettingPath;
use rehearse_nomad::setting::expected::ExpectedDifferenceScope;
use rehearse_nomad::spec::Role;
use serde::Serialize;
use serde_json::Value as Json;

use super::configured::{BLOCKS, Reading};
use super::defaults::default_of;
use super::windows;
pub use super::windows::{Span, Window};
use crate::report::Verdict;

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

    fn reading(&self, path: &SettingPath, key: &str) -> Reading {
        self.value(key)
            .map_or(Reading::Unset, |value| Reading::of(path, &value))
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
    /// Returns the result. Without a key that was compared, nothing is proved.
    pub fn verdict(&self) -> Verdict {
        let alike = (self.alike > 0).then_some(Verdict::Passed);
        let unknown = self.not_executed.iter().map(|_| Verdict::Inconclusive);
        let drifts = self.drifts().map(|_| Verdict::Failed);
        Verdict::combine(alike.into_iter().chain(unknown).chain(drifts))
    }

    /// Returns the differences that are drift.
    pub(crate) fn drifts(&self) -> impl Iterator<Item = &ConfigDifference> {
        self.differences
            .iter()
            .filter(|difference| difference.declared.is_none())
    }
}

/// Where the settings of a local cluster come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalSettings {
    /// `rehearse` has chosen them.
    Presets,
    /// `--from` has taken them from the user's files.
    Adopted,
}

/// Returns why a setting of a local cluster is expected to differ from the user's files, whose values come second.
fn why_expected(
    path: &SettingPath,
    readings: &[Reading; 2],
    local: LocalSettings,
) -> Option<&'static str> {
    use ExpectedDifferenceScope as Scope;

    let is_set_on_both = !readings.contains(&Reading::Unset);
    if is_set_on_both && path.is_secret() {
        return Some("secrets are not compared");
    }
    // A volume may have nothing but a path, which may differ.
    if !is_set_on_both && path.is_in_any(BLOCKS) {
        return None;
    }

    let expected = path.expected()?;
    let has_presets = local == LocalSettings::Presets;
    let applies = match expected.scope {
        Scope::Always | Scope::Host => true,
        Scope::Preset | Scope::Device => has_presets,
        Scope::Measured | Scope::Target => has_presets && readings[1] == Reading::Unset,
        _ => false,
    };
    applies.then_some(expected.why)
}

/// Compares the agents of a local cluster with those of a configuration. Agents with the same name are compared with
/// each other, otherwise those with the same position among the agents of their role. `declared` returns why a key of
/// an agent cannot be the same.
pub fn compare(
    here: &[ComparedAgentConfig],
    local: LocalSettings,
    there: &[ComparedAgentConfig],
    declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
) -> ConfigFileComparison {
    let mut outcome = compare_settings(here, local, there, declared);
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
    local: LocalSettings,
    there: &[ComparedAgentConfig],
    declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
) -> ConfigFileComparison {
    let mut outcome = ConfigFileComparison::default();
    for agent in here {
        match counterpart(agent, here, there) {
            Some(counterpart) => compare_agent(agent, local, counterpart, declared, &mut outcome),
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
    local: LocalSettings,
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
        let path = SettingPath::parse(key);
        let readings = [agent, counterpart].map(|side| side.reading(&path, key));
        // Each cluster has its own gossip key, but it is drift if only one side has any.
        let have_gossip_keys = key == "server.encrypt" && !readings.contains(&Reading::Unset);
        if have_gossip_keys || readings[0] == readings[1] {
            outcome.alike += 1;
            continue;
        }
        let reason = why_expected(&path, &readings, local);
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
        let has_login = text.contains("secret_access_key") || password_in(&text).is_some();
        if has_login || SettingPath::parse(key).is_secret() {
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

    fn compare_presets(
        here: &[ComparedAgentConfig],
        there: &[ComparedAgentConfig],
        declared: &dyn Fn(&ComparedAgentConfig, &str) -> Option<String>,
    ) -> ConfigFileComparison {
        compare(here, LocalSettings::Presets, there, declared)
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
        let outcome = compare_presets(&[here], &[there], &nothing_declared);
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
        failed: 2 keys match, 1 drift, 0 declared differences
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
        let outcome = compare_presets(
            std::slice::from_ref(&here),
            &[agent("x", &[])],
            &nothing_declared,
        );
        assert_eq!(outcome.drifts().count(), 0, "{outcome:#?}");
        assert_eq!(outcome.differences.len(), 2);
        let outcome = compare_presets(
            &[agent("server-1", &[("log_level", json!("DEBUG"))])],
            &[agent("x", &[])],
            &|_, key| (key == "log_level").then(|| "asked for".to_owned()),
        );
        assert_eq!(
            outcome.differences[0].declared.as_deref(),
            Some("asked for")
        );
    }

    /// Returns whether a key is drift on a cluster with presets, and on one of `--from`. Null is not set.
    fn is_drift(key: &str, here: Json, there: Json) -> [bool; 2] {
        let [here, there] = [here, there].map(|value| match value {
            Json::Null => [agent("a", &[])],
            value => [agent("a", &[(key, value)])],
        });
        [LocalSettings::Presets, LocalSettings::Adopted].map(|local| {
            let outcome = compare(&here, local, &there, &nothing_declared);
            let text = super::super::drifts::to_text(&outcome);
            assert!(!text.contains("hunter2"), "{text}");
            outcome.drifts().next().is_some()
        })
    }

    #[test]
    fn the_table_of_expected_differences_decides() {
        for (key, here, there) in [
            ("consul.server_service_name", json!("nomad"), json!("other")),
            ("consul.token", Json::Null, json!("hunter2")),
            ("client.options.user.denylist", Json::Null, json!("root")),
            (
                "client.options.driver.allowlist",
                json!("raw_exec"),
                json!("docker"),
            ),
            ("client.memory_total_mb", json!(4096), json!(1024)),
            (
                "client.meta.proxy",
                json!("a"),
                json!("http://me:hunter2@proxy"),
            ),
            ("client.host_volume.data.path", Json::Null, json!("/data")),
            ("plugin.own.args", json!(["a", "b"]), json!(["b", "a"])),
        ] {
            assert_eq!(is_drift(key, here, there), [true; 2], "{key}");
        }
        for (key, here, there) in [
            ("consul.auto_advertise", json!(false), json!(true)),
            ("client.memory_total_mb", json!(4096), Json::Null),
            ("client.network_interface", json!("eth0"), json!("ens5")),
            ("disable_update_check", json!(true), Json::Null),
        ] {
            assert_eq!(is_drift(key, here, there), [false, true], "{key}");
        }
        for (key, here, there) in [
            ("consul.address", Json::Null, json!("consul:8500")),
            ("consul.token", json!("a"), json!("hunter2")),
            ("client.alloc_mounts_dir", json!("/a"), Json::Null),
            ("client.host_volume.data.path", json!("/a"), json!("/data")),
            (
                "server.enabled_schedulers",
                json!(["batch", "service"]),
                json!(["service", "batch"]),
            ),
            ("server.heartbeat_grace", json!("60s"), json!("1m")),
            ("server.max_heartbeats_per_second", Json::Null, json!("50")),
        ] {
            assert_eq!(is_drift(key, here, there), [false; 2], "{key}");
        }
    }

    #[test]
    fn every_agent_is_compared_if_only_some_names_match() {
        let here = [agent("server-0", &[]), agent("server-1", &[])];
        let there = [
            agent("server-1", &[]),
            agent("server-2", &[("log_level", json!("WARN"))]),
        ];
        assert_eq!(
            compare_presets(&here, &there, &nothing_declared)
                .drifts()
                .count(),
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
        let outcome = compare_presets(&here, &there, &nothing_declared);
        assert_eq!(outcome.not_compared.len(), 1);
        let keys: Vec<&str> = outcome.drifts().map(|drift| drift.key.as_str()).collect();
        assert_eq!(keys, ["log_level", "servers"]);
    }
}
