//! Finds the agents whose value of one setting differs. Machines come and go, so the values of two sides are compared by
//! how often they occur, and only a machine that is on both sides with itself.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::lists::{first_few, tally};

use super::cluster::{ComparedAgent, MachineNames, Reading};

pub(super) type Cell<'a> = (&'a ComparedAgent<'a>, &'a Reading);

/// The values of a setting in one group of peers.
#[derive(Clone)]
pub(super) struct Columns<'a> {
    /// The agents whose value is known.
    pub sides: [Vec<Cell<'a>>; 2],
    /// How many others each side has. They may have any value.
    pub unknown: [usize; 2],
    /// See [`super::peers::Peers::lacking`].
    pub lacking: Option<usize>,
    /// Whether agents with the same name are the same machine.
    pub share_names: bool,
    /// The side whose machines the reader would change.
    pub preferred: usize,
}

pub(super) struct Difference {
    /// The side of the agents.
    pub side: usize,
    pub agents: Vec<usize>,
    pub values: [String; 2],
    /// If one side has no value: what to say in place of the values, when a whole block is like that.
    pub presence: Option<[&'static str; 2]>,
}

/// Returns the values in the order of their agents.
fn summary(cells: &[Cell<'_>]) -> String {
    let mut seen = BTreeSet::new();
    first_few(
        3,
        cells
            .iter()
            .map(|(_, value)| value.text())
            .filter(|text| seen.insert(*text)),
    )
}

fn indexes(cells: &[Cell<'_>]) -> Vec<usize> {
    cells.iter().map(|(agent, _)| agent.index).collect()
}

pub(super) fn is_unset(cells: &[Cell<'_>]) -> bool {
    cells.iter().all(|(_, value)| **value == Reading::Unset)
}

fn presence(is_unset: [bool; 2]) -> Option<[&'static str; 2]> {
    let words = is_unset.map(|is_unset| if is_unset { "not set" } else { "set" });
    is_unset.contains(&true).then_some(words)
}

impl<'a> Columns<'a> {
    pub fn cells(&self) -> impl Iterator<Item = &Cell<'a>> {
        self.sides.iter().flatten()
    }

    pub fn contains(&self, wanted: &Reading) -> bool {
        self.cells().any(|(_, value)| *value == wanted)
    }

    fn is_uniform(&self) -> bool {
        self.cells()
            .zip(self.cells().skip(1))
            .all(|(left, right)| left.1 == right.1)
    }

    /// Returns the columns of some agents. The values of the others count as unknown.
    pub fn only(&self, is_kept: impl Fn(&Cell<'a>) -> bool) -> Self {
        let mut columns = self.clone();
        for side in 0..2 {
            columns.sides[side].retain(&is_kept);
            columns.unknown[side] += self.sides[side].len() - columns.sides[side].len();
        }
        columns
    }

    /// Like [`Self::only`], for a kind of agent that both sides have, e.g. one version of Nomad. Only as many are unknown
    /// as may have changed their kind.
    pub fn subset(&self, is_kept: impl Fn(&Cell<'a>) -> bool) -> Self {
        let mut columns = self.only(is_kept);
        for side in 0..2 {
            let fewer = columns.sides[1 - side]
                .len()
                .saturating_sub(columns.sides[side].len());
            columns.unknown[side] = columns.unknown[side].min(self.unknown[side] + fewer);
        }
        columns
    }

    /// Returns columns that only say who has the setting.
    pub fn presence(&self) -> Self {
        let mut columns = self.clone();
        for (_, value) in columns.sides.iter_mut().flatten() {
            if **value != Reading::Unset {
                *value = &Reading::Redacted;
            }
        }
        columns
    }

    /// Returns the columns of the machines that are on both sides.
    pub fn same_machines(&self) -> Self {
        let machines = [0, 1].map(|side| self.by_machine(side));
        self.only(|(agent, _)| {
            machines
                .iter()
                .all(|side| side.contains_key(&agent.machine))
        })
    }

    fn by_machine(&self, side: usize) -> BTreeMap<MachineNames<'a>, &'a Reading> {
        // Nomad lets several nodes have one name.
        let counts = self
            .sides
            .each_ref()
            .map(|cells| tally(cells.iter().map(|(agent, _)| agent.machine)));
        let named = self.sides[side]
            .iter()
            .map(|(agent, value)| (agent.machine, *value));
        named
            .filter(|(name, _)| {
                self.share_names && counts.iter().all(|side| side.get(name) == Some(&1))
            })
            .collect()
    }

    pub fn difference(&self) -> Option<Difference> {
        if self.sides.iter().any(Vec::is_empty) || self.is_uniform() {
            return None;
        }
        let odd = [0, 1].map(|side| self.odd_ones(side));
        let side = [self.preferred, 1 - self.preferred]
            .into_iter()
            .find(|side| !odd[*side].is_empty())?;
        let mut shown = odd.clone();
        if odd[1 - side].is_empty() {
            let odd_values = BTreeSet::from_iter(odd[side].iter().map(|(_, value)| value));
            shown[1 - side].extend(
                self.sides[1 - side]
                    .iter()
                    .filter(|(_, value)| !odd_values.contains(value)),
            );
        }
        Some(Difference {
            side,
            agents: indexes(&odd[side]),
            values: shown.each_ref().map(|cells| summary(cells)),
            presence: presence(shown.each_ref().map(|cells| is_unset(cells))),
        })
    }

    /// Returns the agents of a side whose value the other side does not explain.
    fn odd_ones(&self, side: usize) -> Vec<Cell<'a>> {
        let other = 1 - side;
        let counts = self
            .sides
            .each_ref()
            .map(|cells| tally(cells.iter().map(|(_, value)| *value)));
        let at_most =
            |side: usize, value| counts[side].get(value).unwrap_or(&0) + self.unknown[side];
        let has_none_in_common = counts[side]
            .keys()
            .all(|value| !counts[other].contains_key(value));
        let has_lost_some = counts[other]
            .iter()
            .any(|(value, count)| *count > at_most(side, *value));
        let sizes = [0, 1].map(|side| self.sides[side].len() + self.unknown[side]);
        let counterparts = self.by_machine(other);
        let mut odd = self.sides[side].clone();
        odd.retain(|(agent, value)| {
            if let Some(counterpart) = counterparts.get(&agent.machine) {
                return counterpart != value;
            }
            let (here, there) = (counts[side][value], at_most(other, *value));
            let is_new = has_none_in_common || here > there && !counts[other].contains_key(value);
            // A group that only grows has more agents with each of its values.
            let share_has_doubled = here * sizes[other] > 2 * there * sizes[side];
            match self.lacking {
                Some(lacking) => lacking == other && is_new,
                None => is_new || here > there && (has_lost_some || share_has_doubled),
            }
        });
        odd
    }

    /// Returns the agents of a side that lack what their peers have, or else those without the most usual value.
    pub fn disagreement(&self, side: usize) -> Option<Difference> {
        let mut groups: BTreeMap<_, Vec<Cell<'a>>> = BTreeMap::new();
        for cell @ (agent, _) in &self.sides[side] {
            groups
                .entry((&agent.placement, &agent.version))
                .or_default()
                .push(*cell);
        }
        let (mut usual, mut odd) = (Vec::new(), Vec::new());
        for cells in groups.values() {
            let counts = tally(cells.iter().map(|(_, value)| *value));
            let (most_usual, _) = counts
                .iter()
                .max_by_key(|(value, count)| (***value != Reading::Unset, **count))?;
            if counts.len() > 1 {
                usual.extend(cells.iter().filter(|(_, value)| value == most_usual));
                odd.extend(cells.iter().filter(|(_, value)| value != most_usual));
            }
        }
        let mut difference = Difference::on_one_side(side, &odd)?;
        difference.values[side] += &format!(" (the others: {})", summary(&usual));
        Some(difference)
    }

    /// Returns the only agent that differs from at least two others. The first value is its own, the second theirs.
    pub fn outlier(&self) -> Option<Difference> {
        let cells = &self.sides[self.preferred];
        if self.lacking.is_some() || self.unknown != [0; 2] || cells.len() < 3 || self.is_uniform()
        {
            return None;
        }
        let counts = tally(cells.iter().map(|(_, value)| *value));
        let (usual, _) = counts
            .into_iter()
            .find(|(_, count)| count + 1 == cells.len())?;
        let (agent, own) = cells.iter().find(|(_, value)| *value != usual)?;
        Some(Difference {
            side: self.preferred,
            agents: vec![agent.index],
            values: [*own, usual].map(|value| value.text().to_owned()),
            presence: presence([*own, usual].map(|value| *value == Reading::Unset)),
        })
    }
}

impl Difference {
    /// Returns a difference of these agents that needs no value of the other side; `None` if there are none.
    pub fn on_one_side(side: usize, cells: &[Cell<'_>]) -> Option<Self> {
        let mut presence = [Reading::Unknown.text(); 2];
        presence[side] = "not set (the others: set)";
        let mut values = presence.map(str::to_owned);
        values[side] = summary(cells);
        let presence = is_unset(cells).then_some(presence);
        (!cells.is_empty()).then(|| Self {
            side,
            agents: indexes(cells),
            values,
            presence,
        })
    }
}
