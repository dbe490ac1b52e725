//! Compares scheduler soaks by the rules that they broke. Most are races, so a rule that only one side has broken is no
//! drift, and one that a side has not broken is only "not seen" there.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::lists::counted;
use rehearse_scenario::probe::settled::{KnownBug, SchedulerRule};
use rehearse_scenario::report::Verdict;
use serde::Serialize;

use super::outcome::Comparison;
use super::side::{ComparisonSide, Run};
use super::table::is_conclusive;

/// A known bug, or the other failures of a rule.
#[derive(Clone, Debug, Serialize)]
pub(super) struct BrokenRule {
    rules: BTreeSet<SchedulerRule>,
    #[serde(skip_serializing_if = "Option::is_none")]
    known_bug: Option<String>,
    /// Whether each failure of these rules was compared with the known bugs.
    #[serde(skip)]
    is_compared: bool,
    sides: Vec<Sighting>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case", tag = "result")]
enum Sighting {
    Seen {
        seeds: BTreeSet<u64>,
        of: usize,
    },
    NotSeen {
        of: usize,
    },
    /// Nomad's changelog has the fix for the side's version.
    Fixed {
        version: String,
    },
    NoSoak,
}

/// Leaves out those that prove nothing.
fn soaks(side: &ComparisonSide) -> impl Iterator<Item = &Run> + Clone {
    side.runs.values().flatten().filter(|run| {
        run.is_scheduler_soak()
            && (is_conclusive(Some(run.report.verdict))
                || !run.report.scheduler.violations.is_empty())
    })
}

/// Returns `None` unless there is a soak. Those without a known bug come first.
pub(super) fn broken_rules(sides: &[ComparisonSide]) -> Option<Vec<BrokenRule>> {
    sides.iter().flat_map(soaks).next()?;
    let mut found = BTreeMap::<_, (BTreeSet<SchedulerRule>, Vec<BTreeSet<u64>>)>::new();
    for (number, side) in sides.iter().enumerate() {
        for run in soaks(side) {
            let violations = run.report.scheduler.violations.iter();
            let mut failures = Vec::from_iter(
                violations.map(|found| (Some(found.rule), found.known_bug.as_deref())),
            );
            if failures.is_empty() && run.report.verdict == Verdict::Failed {
                failures.push((None, None));
            }
            for (rule, bug) in failures {
                let bug = bug.map(|name| {
                    KnownBug::named(name)
                        .map_or(name, |bug| bug.title())
                        .to_owned()
                });
                let rule_without_bug = rule.filter(|_| bug.is_none());
                let (rules, seeds) = found.entry((bug, rule_without_bug)).or_default();
                rules.extend(rule);
                seeds.resize(sides.len(), BTreeSet::new());
                seeds[number].insert(run.report.seed);
            }
        }
    }
    let (mut all, runs) = (Vec::new(), sides.iter().flat_map(soaks));
    for ((known_bug, _), (rules, seeds)) in found {
        let bug = known_bug.as_deref().and_then(KnownBug::named);
        let sides = sides
            .iter()
            .zip(seeds)
            .map(|(side, seeds)| Sighting::of(side, seeds, bug));
        let is_compared = runs
            .clone()
            .flat_map(|run| &run.report.scheduler.violations)
            .all(|found| !found.not_compared || !rules.contains(&found.rule));
        all.push(BrokenRule {
            is_compared,
            rules,
            sides: sides.collect(),
            known_bug,
        });
    }
    Some(all)
}

impl Sighting {
    fn of(side: &ComparisonSide, seeds: BTreeSet<u64>, bug: Option<&KnownBug>) -> Self {
        let of = BTreeSet::from_iter(soaks(side).map(|run| run.report.seed)).len();
        let fix = bug.and_then(KnownBug::fixed_in).filter(|fix| {
            let mut versions = soaks(side).map(|run| run.report.engine.version.parse());
            versions.all(|version: Result<semver::Version, _>| {
                version.is_ok_and(|version| version >= **fix)
            })
        });
        match fix {
            _ if of == 0 => Self::NoSoak,
            _ if !seeds.is_empty() => Self::Seen { seeds, of },
            Some(version) => Self::Fixed {
                version: version.to_string(),
            },
            None => Self::NotSeen { of },
        }
    }

    fn is_seen(&self) -> bool {
        matches!(self, Self::Seen { .. })
    }
}

impl std::fmt::Display for Sighting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Seen { seeds, of } => write!(f, "{} of {}", seeds.len(), counted(*of, "seed")),
            Self::NotSeen { of } => write!(f, "not seen with {}", counted(*of, "seed")),
            Self::Fixed { version } => write!(f, "fixed since {version}"),
            Self::NoSoak => f.write_str("no soak"),
        }
    }
}

impl BrokenRule {
    pub(super) fn bug(&self) -> Option<&'static KnownBug> {
        KnownBug::named(self.known_bug.as_ref()?)
    }

    pub(super) fn title(&self) -> String {
        let rules = rehearse_nomad::lists::quoted(&self.rules);
        match &self.known_bug {
            Some(title) => format!("{title} ({rules})"),
            None if self.rules.is_empty() => {
                "a failure that is no broken rule, such as a crash".to_owned()
            }
            None if self.is_compared => format!("{rules}, like no known bug"),
            None => rules,
        }
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = String> {
        self.sides.iter().map(ToString::to_string)
    }
}

impl Comparison {
    /// Returns the beginning of the answer, if there is a soak.
    pub(super) fn about_soaks(&self) -> Option<String> {
        let broken = self.broken_rules.as_ref()?;
        let mut parts = Vec::new();
        for side in (0..self.sides.len()).rev() {
            let seen = broken.iter().filter(|rule| rule.sides[side].is_seen());
            let only_here = seen
                .clone()
                .filter(|rule| rule.sides.iter().filter(|side| side.is_seen()).count() == 1);
            let (kinds, label) = (counted(seen.count(), "kind"), self.label(side));
            parts.push(match only_here.count() {
                0 => format!("{kinds} in {label}"),
                only_here => format!("{kinds} in {label} ({only_here} only there)"),
            });
        }
        parts.reverse();
        Some(format!("scheduler failures: {}", parts.join(", ")))
    }

    pub(super) fn broken_rule_lines(&self) -> impl Iterator<Item = String> {
        self.broken_rules.iter().flatten().map(|rule| {
            let cells = rule.cells().enumerate();
            let cells = cells.map(|(side, cell)| format!("{cell} in {}", self.label(side)));
            format!("{}: {}", rule.title(), rehearse_nomad::lists::joined(cells))
        })
    }
}
