//! The runs that a cluster has had. One of them may have left damage that only a later one shows.

use rehearse_nomad::escape;
use rehearse_scenario::scenario::Scenario;

use super::ScenarioRun;
use super::reporter::counted;

/// The runs on one cluster, the oldest first.
#[derive(Default)]
pub(super) struct History {
    runs: Vec<ScenarioRun>,
}

impl History {
    pub fn add(&mut self, run: ScenarioRun) {
        self.runs.push(run);
    }

    /// Returns the note for a run that does not pass; `None` if the cluster is new.
    pub fn note(&self) -> Option<String> {
        if self.runs.is_empty() {
            return None;
        }
        let names = Vec::from_iter(self.runs.iter().map(|run| run.scenario.name.clone()));
        Some(format!(
            "earlier scenarios on this cluster, which may have affected it: {}",
            counted(&names)
        ))
    }

    /// Returns the command that repeats these runs, and then `run`. `options` returns the options that scenarios need.
    pub fn command(&self, run: &ScenarioRun, options: &dyn Fn(&[&Scenario]) -> String) -> String {
        let all = Vec::from_iter(self.runs.iter().chain([run]));
        let options = options(&Vec::from_iter(all.iter().map(|run| &run.scenario)));
        let mut runs = Vec::from_iter(all.iter().map(|run| (run.name_in_command(), run.seed)));
        // The runs of `app` have one name.
        runs.dedup();
        let mut names = Vec::new();
        for (name, _) in &runs {
            if !names.contains(name) {
                names.push(*name);
            }
        }
        let seeds = match repetitions(&runs, &names) {
            Some(times @ 2..) => format!("--seed {} --repeat {times}", runs[0].1),
            _ => {
                // A command has one seed for all its scenarios. That of the last run matters most.
                names.retain(|name| *name != run.name_in_command());
                names.push(run.name_in_command());
                format!("--seed {}", run.seed)
            }
        };
        let names = Vec::from_iter(names.into_iter().map(escape::shell)).join(" ");
        let aim = run.aim_option(&options);
        format!(
            "{} run {names} {seeds}{options}{aim}",
            crate::host::program()
        )
    }
}

/// Returns the value of `--repeat` with which these scenarios begin with exactly these runs, if there is one.
fn repetitions(runs: &[(&str, u64)], names: &[&str]) -> Option<usize> {
    let mut seed = runs.first()?.1;
    for repetition in runs.chunks(names.len()) {
        let planned = names.iter().map(|name| (*name, seed));
        if planned
            .zip(repetition)
            .any(|(planned, run)| planned != *run)
        {
            return None;
        }
        seed = seed.wrapping_add(1);
    }
    Some(runs.len().div_ceil(names.len()))
}

#[cfg(test)]
mod tests {
    use rehearse_job_test::RunPurpose;

    use super::*;

    fn run((name, seed): (&str, u64)) -> ScenarioRun {
        ScenarioRun::alone(Scenario::new(name, ""), name.to_owned(), seed)
    }

    fn history(runs: &[(&str, u64)]) -> History {
        History {
            runs: runs.iter().copied().map(run).collect(),
        }
    }

    #[test]
    fn the_command_runs_the_earlier_scenarios_first() {
        for (earlier, last, expected) in [
            (
                &[("b", 7), ("my a", 7)][..],
                ("c", 7),
                "b 'my a' c --seed 7",
            ),
            (&[("a", 7), ("a", 8)], ("a", 9), "a --seed 7 --repeat 3"),
            (&[("a", 7), ("b", 7)], ("a", 8), "a b --seed 7 --repeat 2"),
            // The cluster was replaced in between, or the runs were spread over several.
            (&[("b", 7), ("a", 8)], ("b", 8), "a b --seed 8"),
            (&[("soak-7", 7)], ("soak-8", 8), "soak-7 soak-8 --seed 8"),
        ] {
            let options = |scenarios: &[&Scenario]| format!(" --of {}", scenarios.len());
            assert_eq!(
                history(earlier).command(&run(last), &options),
                format!("rehearse run {expected} --of {}", earlier.len() + 1)
            );
        }
    }

    #[test]
    fn the_runs_of_an_application_are_repeated_by_their_group() {
        let mut history = history(&[("job-start", 7)]);
        history.runs[0].part = RunPurpose::Start;
        let mut last = run(("job-restart", 7));
        last.part = RunPurpose::Restart(vec!["web".to_owned()]);
        let command = history.command(&last, &|_| String::new());
        assert_eq!(command, "rehearse run app --seed 7 --aim web");
    }

    #[test]
    fn only_a_used_cluster_has_a_note() {
        assert_eq!(history(&[]).note(), None);
        let note = history(&[("a", 7), ("b", 7), ("a", 8)]).note().unwrap();
        assert!(note.ends_with(": a (2 times), b"), "{note}");
    }
}
