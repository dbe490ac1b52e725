//! Predicts from the timers in each side's configuration how long it takes until the loss of a leader or
//! client is noticed.

use std::time::Duration;

use rehearse_nomad::spec::Role;
use rehearse_scenario::report::{Configuration, Configured};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::defaults::default_of;

/// The shortest and longest time, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The shortest time.
    pub least_ms: u64,
    /// The longest time.
    pub most_ms: u64,
}

impl std::fmt::Display for Span {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [least, most] = [self.least_ms, self.most_ms]
            .map(|ms| f64::from(u32::try_from(ms).unwrap_or(u32::MAX)) / 1000.0);
        if self.least_ms == self.most_ms {
            return write!(f, "{most} s");
        }
        write!(f, "{least} to {most} s")
    }
}

impl Span {
    fn new(least_ms: u64, most_ms: u64) -> Self {
        Self { least_ms, most_ms }
    }

    /// Converts both times.
    pub(super) fn map(self, time: impl Fn(Duration) -> Duration) -> Self {
        let of =
            |ms| u64::try_from(time(Duration::from_millis(ms)).as_millis()).unwrap_or(u64::MAX);
        Self::new(of(self.least_ms), of(self.most_ms))
    }
}

/// The prediction for one side. The outer value is `None` if it has no agent of the role, the inner one if a
/// timer cannot be read.
type Predicted = Option<Option<Span>>;

/// Returns all events with the prediction for each side. The first agent of each role stands for all.
pub(super) fn predict(sides: &[&Configuration]) -> Vec<(&'static Rule, Vec<Predicted>)> {
    let mut rows = Vec::new();
    for rule in WINDOWS {
        let mut spans: Vec<Predicted> = Vec::new();
        for side in sides {
            let agent = side.agents.iter().find(|agent| agent.role == rule.role);
            spans.push(agent.map(rule.span));
        }
        // Events that happen on no side are left out.
        let never_happens = spans
            .iter()
            .all(|span| matches!(span, None | Some(Some(Span { most_ms: 0, .. }))));
        if !never_happens {
            rows.push((rule, spans));
        }
    }
    rows
}

/// An event, the role whose configuration determines the time, and the calculation.
pub(super) struct Rule {
    pub what: &'static str,
    keys: &'static [&'static str],
    role: Role,
    span: fn(&Configured) -> Option<Span>,
}

impl Rule {
    pub(super) fn reads(&self, key: &str) -> bool {
        self.keys.iter().any(|own| key.starts_with(own))
    }
}

const WINDOWS: &[Rule] = &[
    Rule {
        what: "a leader that stops answering is replaced after",
        role: Role::Server,
        keys: &["server.raft_multiplier"],
        span: leader_replaced,
    },
    Rule {
        what: "a leader without contact to the others steps down after",
        role: Role::Server,
        keys: &["server.raft_multiplier"],
        span: leader_steps_down,
    },
    Rule {
        what: "a client that stops answering is down after",
        role: Role::Server,
        keys: &["server.min_heartbeat_ttl", "server.heartbeat_grace"],
        span: client_down,
    },
    Rule {
        what: "a client that stopped answering together with the leader is down after",
        role: Role::Server,
        keys: &["server.failover_heartbeat_ttl"],
        span: client_down_with_leader,
    },
    Rule {
        what: "a task that does not stop is killed after at most",
        role: Role::Client,
        keys: &["client.max_kill_timeout"],
        span: task_killed,
    },
    Rule {
        what: "a client that is shut down drains for at most",
        role: Role::Client,
        keys: &["client.drain_on_shutdown"],
        span: client_drains,
    },
];

/// `HeartbeatTimeout` (1 s) times `raft_multiplier`, plus a random time up to the same length
/// (hashicorp/raft).
fn leader_replaced(server: &Configured) -> Option<Span> {
    let timeout = 1000 * multiplier(server)?;
    Some(Span::new(timeout, 2 * timeout))
}

/// `LeaderLeaseTimeout` (500 ms) times `raft_multiplier`.
fn leader_steps_down(server: &Configured) -> Option<Span> {
    let lease = 500 * multiplier(server)?;
    Some(Span::new(lease, 2 * lease))
}

/// `min_heartbeat_ttl` plus a random time up to the same length, plus `heartbeat_grace` (nomad/heartbeat.go).
/// With 500 or more clients, `max_heartbeats_per_second` makes it longer.
fn client_down(server: &Configured) -> Option<Span> {
    let ttl = millis(server, "server.min_heartbeat_ttl")?;
    let grace = millis(server, "server.heartbeat_grace")?;
    Some(Span::new(ttl + grace, 2 * ttl + grace))
}

/// A new leader gives every client `failover_heartbeat_ttl`, 5 minutes by default.
fn client_down_with_leader(server: &Configured) -> Option<Span> {
    let ttl = millis(server, "server.failover_heartbeat_ttl")?;
    Some(Span::new(ttl, ttl))
}

/// `max_kill_timeout` is the upper limit, even if the task has a longer `kill_timeout`
/// (client/allocrunner/taskrunner).
fn task_killed(client: &Configured) -> Option<Span> {
    let limit = millis(client, "client.max_kill_timeout")?;
    Some(Span::new(limit, limit))
}

/// The deadline of `drain_on_shutdown`, one hour by default. Without this block, nothing is drained
/// (client/config/drain.go).
fn client_drains(client: &Configured) -> Option<Span> {
    let block = "client.drain_on_shutdown.";
    let deadline = "client.drain_on_shutdown.deadline";
    let is_set = client.settings.keys().any(|key| key.starts_with(block));
    let limit = match (is_set, value(client, deadline)) {
        (false, _) => 0,
        (true, None) => 3_600_000,
        (true, Some(_)) => millis(client, deadline)?,
    };
    Some(Span::new(limit, limit))
}

/// In Nomad, 0 means the default.
fn multiplier(server: &Configured) -> Option<u64> {
    let value = value(server, "server.raft_multiplier")?;
    let text = value.as_str().map(str::parse).and_then(Result::ok);
    value.as_u64().or(text).map(|times| times.max(1))
}

fn millis(server: &Configured, key: &str) -> Option<u64> {
    let value = value(server, key)?;
    let nanos = rehearse_hcl::duration::parse(value.as_str()?).ok()?;
    u64::try_from(nanos / 1_000_000).ok()
}

/// Returns the value of a key, or Nomad's default.
fn value(agent: &Configured, key: &str) -> Option<Value> {
    agent.settings.get(key).cloned().or_else(|| default_of(key))
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::AgentName;
    use serde_json::json;

    use super::*;

    fn server(settings: &[(&str, Value)]) -> Configuration {
        let settings = settings.iter().cloned();
        let settings = settings.map(|(key, value)| (key.to_owned(), value));
        let answer = Ok((settings.collect(), Vec::new()));
        Configuration::of(vec![(
            AgentName::new(Role::Server, 1),
            Role::Server,
            answer,
        )])
    }

    #[test]
    fn the_timers_predict_when_a_loss_is_noticed() {
        let slow = server(&[
            ("server.raft_multiplier", json!("5")),
            ("server.heartbeat_grace", json!("1m")),
            ("server.failover_heartbeat_ttl", json!(300)),
        ]);
        let mut predictions = Vec::new();
        for (_, spans) in predict(&[&server(&[]), &slow]) {
            let [here, there] =
                [0, 1].map(|side| spans[side].unwrap().map(|span| span.to_string()));
            predictions.push(format!("{} | {}", here.unwrap(), there.unwrap_or_default()));
        }
        let expected = [
            "1 to 2 s | 5 to 10 s",
            "0.5 to 1 s | 2.5 to 5 s",
            "20 to 30 s | 70 to 80 s",
            // A number without a unit is not a valid duration, so the time is not known.
            "300 s | ",
        ];
        assert_eq!(predictions, expected);
    }
}
