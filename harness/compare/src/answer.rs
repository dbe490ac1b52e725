//! The sentences about a comparison of runs that all formats share: the answer, the names of the sides, and
//! the differences.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use rehearse_nomad::lists::counted;
use rehearse_scenario::report::Verdict;

use super::outcome::{Area, Comparison, Kind, Row};
use super::runs::ScenarioRow;
use super::table::is_conclusive;
use super::verdict::Gate;

/// What readers may expect in an inventory, and do not get.
const NEVER_COMPARED: &str = "ACL policies, roles and auth methods, registered jobs, variables, AMIs, \
                              instance types, firewalls, unit files";

/// How the verdicts of a scenario compare.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Agreement {
    Passed,
    Failed,
    Differs,
    /// A side has no verdict that proves anything.
    Unproved,
}

fn agreement(row: &ScenarioRow) -> Agreement {
    let [first, others @ ..] = row.verdicts.as_slice() else {
        return Agreement::Unproved;
    };
    match first {
        _ if !is_conclusive(*first) || others.is_empty() => Agreement::Unproved,
        _ if others
            .iter()
            .any(|other| is_conclusive(*other) && other != first) =>
        {
            Agreement::Differs
        }
        _ if others.iter().any(|other| other != first) => Agreement::Unproved,
        Some(Verdict::Passed) => Agreement::Passed,
        _ => Agreement::Failed,
    }
}

impl Comparison {
    /// Returns the first line: the verdict and the answer.
    pub(super) fn headline(&self) -> String {
        format!("{}: {}", self.verdict(), self.answer())
    }

    /// Returns the answer in one line, e.g. `all 15 verdicts agree; 3 differences`.
    pub(crate) fn answer(&self) -> String {
        let verdicts = self.about_verdicts();
        let others = self
            .all(Kind::Drift)
            .filter(|row| row.area != Area::Verdict);
        let noun = match self.count(Agreement::Differs) {
            0 => "difference",
            _ => "other difference",
        };
        let unread = self.unread().count();
        let (differences, and) = match others.count() {
            0 if unread > 0 => ("what was read agrees".to_owned(), "apart from"),
            0 => (format!("no {noun}s"), "apart from"),
            count => (counted(count, noun), "plus"),
        };
        let mut excused = Vec::new();
        if let known @ 1.. = self.known_differences() {
            excused.push(counted(known, "known one"));
        }
        if let unsure @ 1.. = self.all(Kind::Chance).count() {
            excused.push(format!("{unsure} that may be chance"));
        }
        if let accepted @ 1.. = self.all(Kind::Accepted).count() {
            excused.push(format!("{accepted} accepted"));
        }
        let mut answer = match (self.compared, self.settings) {
            (0, 0) if self.scenarios.is_empty() => "nothing could be compared".to_owned(),
            (0, 0) => verdicts,
            (0, _) if self.scenarios.is_empty() => match self.gate {
                Gate::Verdicts => format!("{verdicts}; {differences} in the inventories"),
                Gate::All if self.is_partly_simulated() => {
                    format!("a side is simulated; {differences} in the main settings")
                }
                Gate::All => format!("{differences} in the inventories"),
            },
            (0, _) => format!("{verdicts}; {differences} in the configuration"),
            _ => format!("{verdicts}; {differences}"),
        };
        if !excused.is_empty() {
            answer += &format!(", {and} {}", excused.join(" and "));
        }
        for row in self.all(Kind::Unavailable) {
            answer += &format!("; {}", row.subject());
        }
        if let outliers @ 1.. = self.all(Kind::Outlier).count() {
            answer += &format!("; {}", counted(outliers, "outlier"));
        }
        if unread > 0 {
            answer += &format!("; {} not read", counted(unread, "part"));
        }
        if let secrets @ 1.. = self.all(Kind::Redacted).count() {
            answer += &format!("; {} not compared", counted(secrets, "secret value"));
        }
        if let others @ 1.. = self.all(Kind::NotComparable).count() {
            answer += &format!("; {} not comparable", counted(others, "item"));
        }
        if self.has(Kind::Expiring) {
            answer = format!("certificates must be renewed; {answer}");
        }
        match self.about_soaks() {
            Some(soaks) => format!("{soaks}; {answer}"),
            None => answer,
        }
    }

    fn count(&self, wanted: Agreement) -> usize {
        let rows = self.scenarios.iter();
        rows.filter(|row| agreement(row) == wanted).count()
    }

    fn about_verdicts(&self) -> String {
        if self.compared == 0 {
            return "no verdict could be compared".to_owned();
        }
        let (sides, left_out) = match self.sides.len() {
            2 => ("both", "could not be compared"),
            _ => ("all", "could not be compared on all sides"),
        };
        let failed = self.count(Agreement::Failed);
        let agree = self.count(Agreement::Passed) + failed;
        let failures = match failed {
            0 => String::new(),
            _ => format!(" ({failed} failed on {sides} sides)"),
        };
        if agree == self.scenarios.len() {
            return match agree {
                1 => format!("the verdicts agree{failures}"),
                2 => format!("both verdicts agree{failures}"),
                _ => format!("all {agree} verdicts agree{failures}"),
            };
        }
        let verb = |count, verb: &str| format!("{verb}{}", if count == 1 { "s" } else { "" });
        let differ = self.count(Agreement::Differs);
        let parts = [
            (agree, verb(agree, "agree") + &failures),
            (differ, verb(differ, "differ")),
            (self.count(Agreement::Unproved), left_out.to_owned()),
        ];
        let parts = parts.into_iter().filter(|(count, _)| *count > 0);
        let parts = parts.enumerate().map(|(at, (count, words))| match at {
            0 => format!("{} {words}", counted(count, "verdict")),
            _ => format!("{count} {words}"),
        });
        parts.collect::<Vec<_>>().join(", ")
    }

    /// Returns how much was compared.
    pub(super) fn extent(&self) -> String {
        let is_compared = |row: &&ScenarioRow| match row.verdicts.split_first() {
            Some((first, others)) => {
                is_conclusive(*first) && others.iter().copied().any(is_conclusive)
            }
            None => false,
        };
        let runs = match self.scenarios.iter().filter(is_compared).count() {
            0 => "no run".to_owned(),
            count => counted(count, "scenario"),
        };
        let settings = counted(self.settings, "setting");
        format!("{runs}, {settings}. Never compared: {NEVER_COMPARED}")
    }

    /// Returns what a side ran on, and for an inventory, its cluster and its time.
    pub(super) fn about_side(&self, side: usize) -> String {
        let ground = &self.sides[side].ground;
        let Some(origin) = self.inventories.iter().find(|origin| origin.side == side) else {
            return ground.clone();
        };
        let up_to_seconds: String = origin.started_at.chars().take(19).collect();
        format!(
            "{ground}, cluster {}, read at {up_to_seconds}Z",
            origin.cluster
        )
    }

    /// Returns a short name for each side: its path without the parts that all paths begin or end with.
    pub(super) fn labels(&self) -> Vec<String> {
        let paths = self.sides.iter().map(|side| Path::new(&side.name));
        let mut paths: Vec<Vec<Component<'_>>> =
            paths.map(|path| path.components().collect()).collect();
        // First from the end, and then from the beginning.
        for _ in 0..2 {
            while let Some(last) = paths.first().and_then(|path| path.last().copied())
                && paths
                    .iter()
                    .all(|path| path.len() > 1 && path.ends_with(&[last]))
            {
                paths
                    .iter_mut()
                    .for_each(|path| path.truncate(path.len() - 1));
            }
            paths.iter_mut().for_each(|path| path.reverse());
        }
        if paths.iter().collect::<BTreeSet<_>>().len() < paths.len() {
            return (1..=paths.len()).map(|at| format!("side {at}")).collect();
        }
        let paths = paths.iter().map(|path| path.iter().collect::<PathBuf>());
        paths.map(|path| path.display().to_string()).collect()
    }

    /// Returns the short name of a side, as it is written in a sentence.
    pub(super) fn label(&self, side: usize) -> String {
        format!("`{}`", self.labels()[side])
    }

    /// Returns a row's values with the names of their sides, and its reason.
    pub(super) fn explain(&self, row: &Row) -> String {
        let values = row.values.iter().map(|[here, there]| {
            format!(
                "{here} in {}, {there} in {}",
                self.label(0),
                self.label(row.side)
            )
        });
        Vec::from_iter(values.chain(row.why.clone())).join(": ")
    }

    /// Returns a row in one line.
    pub(super) fn describe(&self, row: &Row) -> String {
        self.describe_as(row.subject(), row)
    }

    /// Like [`Self::describe`], without what Nomad and AWS call the machines.
    pub(super) fn describe_briefly(&self, row: &Row) -> String {
        self.describe_as(row.subject_on(row.machines.as_deref()), row)
    }

    fn describe_as(&self, subject: String, row: &Row) -> String {
        match self.explain(row) {
            none if none.is_empty() => subject,
            explanation => format!("{subject}: {explanation}"),
        }
    }

    /// Returns the lines of the block for `rehearse.hcl` that accepts all differences that can be accepted.
    pub(super) fn accepting_block(&self) -> Vec<String> {
        let rows = self
            .all(Kind::Drift)
            .chain(self.all(Kind::Expiring))
            .chain(self.unread());
        let keys = BTreeSet::from_iter(rows.flat_map(|row| &row.keys));
        if keys.is_empty() {
            return Vec::new();
        }
        let mut lines = vec!["compare {".to_owned(), "  tolerance = [".to_owned()];
        for tolerance in self
            .tolerances
            .iter()
            .cloned()
            .chain(keys.iter().map(|key| format!("{key}=free")))
        {
            let literal = serde_json::Value::from(rehearse_hcl::without_templates(&tolerance));
            lines.push(format!("    {literal},"));
        }
        lines.extend(["  ]", "}"].map(str::to_owned));
        lines
    }
}
