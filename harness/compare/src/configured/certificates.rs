//! Finds the certificates of a live cluster that expire soon. They are judged by themselves, and never compared.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::inventory::{ChainLink, Inventory};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::cluster::ComparedCluster;
use super::entries::on_machines;
use crate::outcome::{Area, Comparison, Kind, Row};
use crate::side::{ComparisonSide, InventoryFile, is_live};
use crate::tolerance::Acceptance;

/// How long before its expiry a certificate fails a comparison.
const NOTICE: Duration = Duration::days(30);

/// Returns the key that accepts its expiry, and its name.
fn names(kind: ChainLink) -> (&'static str, &'static str) {
    match kind {
        ChainLink::Leaf => ("certificates.leaf", "the certificate"),
        ChainLink::Intermediate => ("certificates.intermediate", "an intermediate CA"),
        ChainLink::Ca => ("certificates.ca", "the CA"),
    }
}

pub(super) fn keys() -> [String; 3] {
    [ChainLink::Leaf, ChainLink::Intermediate, ChainLink::Ca].map(|kind| names(kind).0.to_owned())
}

/// Returns the newest inventory of a live cluster, with the number of its side.
fn newest(sides: &[ComparisonSide]) -> Option<(usize, Cow<'_, Inventory>)> {
    let mut all = Vec::new();
    for (number, side) in sides.iter().enumerate() {
        match &side.inventory {
            // The others may be from before a renewal.
            Some(InventoryFile::NotWritten) => return None,
            Some(InventoryFile::Written(inventory)) => {
                all.push((number, Cow::Borrowed(&**inventory)))
            }
            None => {}
        }
        let live = side.reports().filter(|report| is_live(&report.engine));
        let with_inventory = live.filter(|report| report.configuration.is_some());
        let last = with_inventory.max_by_key(|report| &report.started_at);
        all.extend(last.and_then(|report| Some((number, Cow::Owned(report.to_inventory()?)))));
    }
    all.retain(|(_, inventory)| is_live(&inventory.engine));
    all.into_iter()
        .max_by(|(_, left), (_, right)| left.taken_at.cmp(&right.taken_at))
}

impl Comparison {
    /// Counts from the time of the inventory, so that stored results keep their verdict.
    pub(super) fn check_certificates(&mut self, sides: &[ComparisonSide], acceptance: &Acceptance) {
        let Some((side, inventory)) = newest(sides) else {
            return;
        };
        let taken_at = OffsetDateTime::parse(&inventory.taken_at, &Rfc3339)
            .unwrap_or_else(|_| OffsetDateTime::now_utc());
        let mut by_day: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for seen in &inventory.certificates {
            let expires_at = seen.expiry.expires_at;
            if expires_at - taken_at <= NOTICE {
                let day = (expires_at.date(), expires_at > taken_at, seen.expiry.kind);
                by_day.entry(day).or_default().extend(&seen.agents);
            }
        }
        if by_day.is_empty() {
            return;
        }

        let cluster = ComparedCluster::read(&inventory, false);
        for ((date, is_valid, link), agents) in by_day {
            let (key, name) = names(link);
            let kind = if acceptance.accepts(key) {
                Kind::Accepted
            } else {
                Kind::Expiring
            };
            let verb = if is_valid { "expires" } else { "has expired" };
            let why = format!("in {}, it {verb} on {date}", self.label(side));
            let mut row = Row::new(kind, Area::Configuration, name).because(why);
            row.keys.push(key.to_owned());
            if agents.is_empty() {
                row.machines = Some("the cluster's address".to_owned());
            }
            let agents = agents
                .iter()
                .filter_map(|name| cluster.agent_named(name.as_str()));
            let indexes = BTreeSet::from_iter(agents.map(|agent| agent.index));
            self.rows.push(on_machines(row, &cluster, &indexes));
        }
    }
}
