//! The part of the runs that a worker takes.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use crate::runs::ScenarioRun;

/// A worker's part of the runs. `1/4` means every fourth run, beginning with the second; `1/4:3,7,8` means
/// the same, but counts only the runs with these numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerShare {
    index: usize,
    count: usize,
    /// The runs that are still to be done; `None` means all.
    rest: Option<Rest>,
}

/// The numbers of some runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rest(pub BTreeSet<usize>);

impl fmt::Display for Rest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&rehearse_plan::lists::joined(&self.0, ","))
    }
}

impl FromStr for Rest {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.split(',')
            .map(str::parse)
            .collect::<Result<_, _>>()
            .map(Self)
    }
}

impl FromStr for WorkerShare {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::parse(text).ok_or_else(|| {
            "expected INDEX/COUNT, e.g. `0/4` for the first of four workers".to_owned()
        })
    }
}

impl WorkerShare {
    /// Returns this worker's runs.
    pub fn of(&self, runs: Vec<ScenarioRun>) -> Vec<ScenarioRun> {
        runs.into_iter()
            .enumerate()
            .filter(|(number, _)| {
                self.rest
                    .as_ref()
                    .is_none_or(|rest| rest.0.contains(number))
            })
            .skip(self.index)
            .step_by(self.count)
            .map(|(_, run)| run)
            .collect()
    }

    fn parse(text: &str) -> Option<Self> {
        let (share, rest) = match text.split_once(':') {
            Some((share, rest)) => (share, Some(rest.parse().ok()?)),
            None => (text, None),
        };
        let (index, count) = share.split_once('/')?;
        let (index, count) = (index.parse().ok()?, count.parse().ok()?);
        (index < count).then_some(Self { index, count, rest })
    }
}

#[cfg(test)]
mod tests {
    use rehearse_scenario::scenario::Scenario;

    use super::*;

    fn runs(seeds: std::ops::Range<u64>) -> Vec<ScenarioRun> {
        let run = |seed| ScenarioRun::alone(Scenario::new("s", ""), "s".to_owned(), seed);
        seeds.map(run).collect()
    }

    #[test]
    fn each_run_belongs_to_exactly_one_worker() {
        let mut taken = Vec::new();
        for index in 0..3 {
            let share: WorkerShare = format!("{index}/3").parse().unwrap();
            taken.extend(share.of(runs(0..10)).into_iter().map(|run| run.seed));
        }
        assert_eq!(taken, [0, 3, 6, 9, 1, 4, 7, 2, 5, 8]);
        for wrong in ["3/3", "1", "a/b", "0/0", "-1/2", "0/1:", "0/1:a"] {
            assert!(wrong.parse::<WorkerShare>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn the_rest_of_the_runs_is_divided_in_the_same_way() {
        let rest = Rest([1, 4, 5, 8].into());
        let share = |index| format!("{index}/2:{rest}").parse::<WorkerShare>().unwrap();
        let taken = |index| -> Vec<u64> {
            let runs = share(index).of(runs(10..20));
            runs.into_iter().map(|run| run.seed).collect()
        };
        assert_eq!((taken(0), taken(1)), (vec![11, 15], vec![14, 18]));
    }
}
