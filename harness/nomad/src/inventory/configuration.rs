//! The configuration that the agents of a run reported. Agents with the same role and configuration are
//! combined.

use std::collections::{BTreeMap, HashMap};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::spec::{AgentName, Role};

/// The agents' configuration, with the keys of Nomad's configuration files. It contains no secrets, and no
/// settings that differ for each agent, e.g. names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Configuration {
    /// Groups of agents with the same configuration, servers first.
    pub agents: Vec<Configured>,
    /// Agents whose configuration could not be read.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub not_read: Vec<NotRead>,
}

/// Agents with the same role and configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Configured {
    /// Server or client.
    pub role: Role,
    pub names: Vec<AgentName>,
    /// The settings, including the defaults that Nomad reports, by their keys, e.g. `server.heartbeat_grace`.
    /// A missing key is not set, or does not exist in this version.
    pub settings: BTreeMap<String, Value>,
    /// Keys and blocks of their files that they ignore. Only simulated agents report these.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub inert: Vec<String>,
}

impl Configured {
    /// Returns whether a setting has an effect on the agents.
    pub fn has_effect(&self, key: &str) -> bool {
        let mut ends = key.match_indices('.').map(|(at, _)| at).chain([key.len()]);
        // The key itself or a block that contains it may be ignored.
        !ends.any(|end| self.inert.iter().any(|inert| *inert == key[..end]))
    }
}

/// An agent whose configuration could not be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotRead {
    /// Its name.
    pub agent: AgentName,
    /// The reason.
    pub why: String,
}

/// The answer of one agent: its settings and those that it ignores, or the reason why it did not answer.
pub type Answer = Result<(BTreeMap<String, Value>, Vec<String>), String>;

impl Configuration {
    /// Combines the answers of all agents, and keeps their order.
    pub fn of(answers: Vec<(AgentName, Role, Answer)>) -> Self {
        let mut all = Self::default();
        let mut positions = HashMap::new();
        for (name, role, answer) in answers {
            match answer {
                Ok(content) => {
                    let position = *positions.entry((role, content)).or_insert(all.agents.len());
                    if position == all.agents.len() {
                        all.agents.push(Configured {
                            role,
                            names: Vec::new(),
                            settings: BTreeMap::new(),
                            inert: Vec::new(),
                        });
                    }
                    all.agents[position].names.push(name);
                }
                Err(why) => all.not_read.push(NotRead { agent: name, why }),
            }
        }
        for ((_, (settings, inert)), position) in positions {
            all.agents[position].settings = settings;
            all.agents[position].inert = inert;
        }
        all
    }
}

/// Returns a short list of names, in which consecutive numbers are combined, e.g. `server-1..3, web`.
pub fn ranges<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    // The first name of each range, and its prefix and last number.
    let mut parts: Vec<(&str, Option<(&str, u32)>)> = Vec::new();
    for name in names {
        let numbered = split_number(name);
        match (parts.last_mut(), numbered) {
            (Some((_, Some((stem, last)))), Some((next_stem, number)))
                if *stem == next_stem && number == *last + 1 =>
            {
                *last = number;
            }
            _ => parts.push((name, numbered)),
        }
    }
    let written = parts.into_iter().map(|(name, end)| match end {
        Some((stem, last)) if name != format!("{stem}-{last}") => format!("{name}..{last}"),
        _ => name.to_owned(),
    });
    written.collect::<Vec<_>>().join(", ")
}

/// Splits a name such as `client-2` into its stem and its number.
fn split_number(name: &str) -> Option<(&str, u32)> {
    let (stem, number) = name.rsplit_once('-')?;
    if number.starts_with('0') || !number.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Some((stem, number.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn answer(grace: &str) -> Answer {
        let settings = [("server.heartbeat_grace".to_owned(), json!(grace))];
        Ok((settings.into(), Vec::new()))
    }

    #[test]
    fn agents_with_the_same_role_and_configuration_are_combined() {
        let server = |number| AgentName::new(Role::Server, number);
        let all = Configuration::of(vec![
            (server(1), Role::Server, answer("10s")),
            (server(2), Role::Server, answer("42s")),
            (server(3), Role::Server, answer("10s")),
            (server(4), Role::Server, Err("no response".to_owned())),
            (AgentName::new(Role::Client, 1), Role::Client, answer("10s")),
        ]);
        let names = |group: &Configured| ranges(group.names.iter().map(AgentName::as_str));
        let groups: Vec<String> = all.agents.iter().map(names).collect();
        assert_eq!(groups, ["server-1, server-3", "server-2", "client-1"]);
        assert_eq!(all.not_read[0].why, "no response");
    }

    #[test]
    fn keys_in_an_ignored_block_have_no_effect() {
        let group = Configured {
            role: Role::Client,
            names: Vec::new(),
            settings: BTreeMap::new(),
            inert: vec!["telemetry".to_owned(), "client.gc_interval".to_owned()],
        };
        for (key, has) in [
            ("telemetry.prometheus_metrics", false),
            ("client.gc_interval", false),
            ("client.gc_max_allocs", true),
            ("telemetries", true),
        ] {
            assert_eq!(group.has_effect(key), has, "{key}");
        }
    }

    #[test]
    fn consecutive_numbers_are_combined_into_a_range() {
        let short_list = |names: &[&str]| ranges(names.iter().copied());
        assert_eq!(
            short_list(&["server-1", "server-2", "server-3"]),
            "server-1..3"
        );
        assert_eq!(
            short_list(&["server-1", "server-3", "client-1"]),
            "server-1, server-3, client-1"
        );
        assert_eq!(
            short_list(&["a-9", "a-10", "web", "b-01"]),
            "a-9..10, web, b-01"
        );
        assert_eq!(short_list(&[]), "");
    }
}
