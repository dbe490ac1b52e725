//! Lists the parts that were not read. Their keys are narrow, so that a tolerance for one gap accepts no new one:
//! `not_read.scheduler`, `not_read.configuration.servers` or `not_read.node.clients.POOL.CLASS.NAME`.

use std::collections::BTreeSet;

use rehearse_nomad::lists::first_few;
use rehearse_nomad::spec::Role;
use rehearse_scenario::report::{NotRead, ranges};

use super::cluster::{ComparedAgent, ComparedCluster};
use super::pair::Pair;
use crate::outcome::{Area, Kind, Row};

const NOT_READ: &str = "not_read";

/// An agent of which a part was not read.
struct Gap<'a> {
    unread: &'a NotRead,
    /// The key to suggest: that of the agent's group if the whole group was not read, and otherwise its own.
    key: String,
}

impl Pair<'_> {
    /// Adds a part that is stored in Raft.
    pub fn add_unread_part(&mut self, part: &str, why: &str, label: &str) {
        let key = format!("{NOT_READ}.{part}");
        let kind = if self.acceptance.accepts(&key) {
            Kind::Accepted
        } else {
            Kind::NotRead
        };
        let mut row = gap_row(kind, part, label, why);
        row.keys.push(key.clone());
        self.rows.push(row);
        self.keys.seen.insert(key);
    }

    pub fn add_unread_agents(
        &mut self,
        part: &str,
        unread: &[NotRead],
        cluster: &ComparedCluster<'_>,
        label: &str,
    ) {
        let unread_names = BTreeSet::from_iter(unread.iter().map(|unread| unread.agent.as_str()));
        let read_groups: BTreeSet<String> = cluster
            .agents
            .iter()
            .filter(|agent| agent.role.is_some() && !unread_names.contains(agent.name))
            .filter_map(group_of)
            .collect();

        let (mut accepted, mut open) = (Vec::new(), Vec::new());
        for unread in unread {
            let agent = cluster.agent_named(unread.agent.as_str());
            let name = agent.map_or(unread.agent.as_str(), |agent| agent.machine.node);
            let group = agent.and_then(group_of);
            let group_key = format!(
                "{NOT_READ}.{part}.{}",
                group.as_deref().unwrap_or("clients")
            );
            let own_key = format!("{group_key}.{name}");
            let is_whole_group = group.is_some_and(|group| !read_groups.contains(&group));
            let key = if is_whole_group {
                group_key
            } else {
                own_key.clone()
            };
            if self.acceptance.accepts(&own_key) {
                accepted.push(Gap { unread, key });
            } else {
                open.push(Gap { unread, key });
            }
            self.keys.seen.insert(own_key);
        }

        let kind = if self.has_whole_inventories() {
            Kind::NotRead
        } else {
            Kind::NotRecorded
        };
        self.rows.extend(row_of_agents(kind, part, label, &open));
        self.rows
            .extend(row_of_agents(Kind::Accepted, part, label, &accepted));
    }
}

/// Returns `None` for a client whose pool and class are not known.
fn group_of(agent: &ComparedAgent<'_>) -> Option<String> {
    if agent.role == Some(Role::Server) {
        return Some("servers".to_owned());
    }
    Some(match agent.placement.as_ref()? {
        (pool, Some(class)) => format!("clients.{pool}.{class}"),
        (pool, None) => format!("clients.{pool}"),
    })
}

fn row_of_agents(kind: Kind, part: &str, label: &str, gaps: &[Gap<'_>]) -> Option<Row> {
    if gaps.is_empty() {
        return None;
    }
    let reasons = BTreeSet::from_iter(gaps.iter().map(|gap| &gap.unread.why));
    let keys = BTreeSet::from_iter(gaps.iter().map(|gap| gap.key.clone()));
    Some(Row {
        machines: Some(ranges(gaps.iter().map(|gap| gap.unread.agent.as_str()))),
        keys: Vec::from_iter(keys),
        ..gap_row(kind, part, label, &first_few(2, reasons))
    })
}

fn gap_row(kind: Kind, part: &str, label: &str, why: &str) -> Row {
    // The other kinds already say it.
    let what = if kind == Kind::Accepted {
        "not read "
    } else {
        ""
    };
    Row::new(kind, Area::Configuration, part).because(format!("{what}in {label}: {why}"))
}
