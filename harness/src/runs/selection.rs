//! Finds and reads the scenarios that the user has named.

use std::collections::BTreeMap;
use std::path::Path;

use super::SCENARIO_FOLDER;
use crate::causes::with_causes;
use crate::escape;
use crate::failure::Failure;
use crate::scenario::{self, Problem, Scenario, Script};

/// Names, patterns or paths of scenarios, and the values of their variables.
#[derive(Clone, Default)]
pub struct Selection {
    pub patterns: Vec<String>,
    pub values: BTreeMap<String, String>,
    /// Whether they get the user's jobs, to which every scenario can send requests.
    pub has_jobs: bool,
}

fn refusal(problems: &[Problem], scripts: &[Script]) -> Failure {
    Failure::of_problems(problems, |file| {
        let script = scripts.iter().find(|script| script.file == file)?;
        Some(script.text.as_str())
    })
    .hint("rehearse scenario new NAME    # writes an example that works")
}

impl Selection {
    /// Returns each scenario with the argument that names it on the command line. Reports all problems at once. The
    /// values may also set the variables `of_terraform`.
    pub fn read(&self, of_terraform: &[String]) -> Result<Vec<(String, Scenario)>, Failure> {
        let scripts = self.find()?;
        let mut scenarios = Vec::new();
        let mut problems: Vec<Problem> = Vec::new();
        for script in &scripts {
            match script.read(&self.values) {
                Ok(scenario) => scenarios.push(scenario),
                Err(error) => problems.extend(error.problems),
            }
        }
        if !problems.is_empty() {
            return Err(refusal(&problems, &scripts));
        }
        self.add_request_rate(&mut scenarios)?;
        self.refuse_unknown(&scenarios, of_terraform)?;
        Ok(scripts.iter().map(argument).zip(scenarios).collect())
    }

    /// Fails if a script has a setting that no agent takes, and then reports all other problems, too.
    pub fn refuse_wrong_settings(&self) -> Result<(), Failure> {
        // `read` says why scripts are not found.
        let scripts = self.find().unwrap_or_default();
        let mut problems = Vec::new();
        for script in &scripts {
            problems.extend(script.wrong_settings(&self.values));
        }
        if problems.is_empty() {
            return Ok(());
        }
        for script in &scripts {
            if let Err(error) = script.read(&self.values) {
                problems.extend(error.problems);
            }
        }
        problems.sort();
        problems.dedup();
        Err(refusal(&problems, &scripts))
    }

    /// Returns whether the group `app` is named, and not a scenario of the user's with that name.
    pub fn has_app(&self) -> bool {
        self.patterns.iter().any(|pattern| pattern == scenario::APP)
            && !Path::new(SCENARIO_FOLDER)
                .join(format!("{}{}", scenario::APP, scenario::ENDING))
                .exists()
    }

    fn add_request_rate(&self, scenarios: &mut [Scenario]) -> Result<(), Failure> {
        let Some((name, text)) = self
            .values
            .get_key_value("requests")
            .filter(|_| self.has_jobs)
        else {
            return Ok(());
        };
        for scenario in scenarios.iter_mut().filter(|scenario| {
            scenario
                .variables
                .iter()
                .all(|variable| variable.name != *name)
        }) {
            let Ok(rate @ 1..=1000) = text.parse::<u32>() else {
                return Err(Failure::input(
                    "`--var requests`: expected a number from 1 to 1000",
                ));
            };
            scenario.variables.push(scenario::Variable {
                name: name.clone(),
                of: "number".to_owned(),
                description: "Requests per second to your jobs.".to_owned(),
                value: Some(rate.into()),
            });
        }
        Ok(())
    }

    pub fn find(&self) -> Result<Vec<Script>, Failure> {
        scenario::chosen(&self.patterns, Path::new(SCENARIO_FOLDER)).map_err(|errors| {
            let messages: Vec<_> = errors.iter().map(|error| with_causes(error)).collect();
            Failure::input(messages.join("\n")).hint("rehearse scenario list")
        })
    }

    /// Returns an error if a variable does not exist in any of the scenarios: its name is probably misspelt.
    fn refuse_unknown(
        &self,
        scenarios: &[Scenario],
        of_terraform: &[String],
    ) -> Result<(), Failure> {
        let known: Vec<_> = scenarios
            .iter()
            .flat_map(|scenario| scenario.variables.iter())
            .map(|variable| variable.name.as_str())
            .chain(of_terraform.iter().map(String::as_str))
            .collect();
        let owners = if of_terraform.is_empty() {
            "none of the selected scenarios"
        } else {
            "neither the configuration nor a selected scenario"
        };
        let unknown: Vec<_> = self
            .values
            .iter()
            .filter(|(name, _)| !known.contains(&name.as_str()))
            .map(|(name, _)| {
                let hint = crate::grammar::suggest(name, known.iter().copied());
                format!("{owners} has a variable `{name}`{hint}")
            })
            .collect();
        if unknown.is_empty() {
            return Ok(());
        }
        Err(Failure::input(escape::joined(&unknown)))
    }
}

/// Returns the argument that names a scenario on the command line: its name, or the path of its file if that is in
/// another folder.
fn argument(script: &Script) -> String {
    match &script.folder {
        Some(folder) if folder != Path::new(SCENARIO_FOLDER) => script.file.clone(),
        _ => script.name.clone(),
    }
}
