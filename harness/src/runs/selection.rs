//! Finds and reads the scenarios that the user has named.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use rehearse_job_test::JobTestMode;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::escape;
use rehearse_scenario::scenario::{self, ParsedScript, Scenario, ScenarioProblem, ScenarioSource};

use super::SCENARIO_FOLDER;
use crate::failure::Failure;
use crate::job_test::JobsUnderTest;

/// Names, patterns or paths of scenarios, and the values of their variables.
#[derive(Clone, Default)]
pub struct ScenarioSelection {
    pub patterns: Vec<String>,
    pub values: BTreeMap<String, String>,
    /// Whether they get the user's jobs, to which every scenario can send requests.
    pub has_jobs: bool,
}

/// The scripts of the selected scenarios, each with the result of parsing it.
pub struct SelectedScenarios {
    pub all: Vec<(ScenarioSource, ParsedScript)>,
}

impl SelectedScenarios {
    /// Fails if a script has a setting that no agent takes, and then reports all other problems, too.
    pub fn refuse_wrong_settings(&self) -> Result<(), Failure> {
        let all = self.all.iter();
        let mut problems = Vec::from_iter(all.flat_map(|(_, read)| read.wrong_settings.clone()));
        if problems.is_empty() {
            return Ok(());
        }
        problems.extend(self.split().1);
        problems.sort();
        problems.dedup();
        Err(self.refusal(&problems))
    }

    /// Returns the valid scenarios, and the problems of the others.
    fn split(&self) -> (Vec<Scenario>, Vec<ScenarioProblem>) {
        let (mut scenarios, mut problems) = (Vec::new(), Vec::new());
        for (_, read) in &self.all {
            match read.scenario.clone() {
                Ok(scenario) => scenarios.push(scenario),
                Err(error) => problems.extend(error.problems),
            }
        }
        (scenarios, problems)
    }

    fn refusal(&self, problems: &[ScenarioProblem]) -> Failure {
        Failure::of_problems(problems, |file| {
            let (script, _) = self.all.iter().find(|(script, _)| script.file == file)?;
            Some(script.text.as_str())
        })
        .hint("rehearse scenario new NAME    # writes an example that works")
    }
}

impl ScenarioSelection {
    fn of_app(values: BTreeMap<String, String>) -> Self {
        Self {
            patterns: scenario::APP_SCENARIOS.map(str::to_owned).to_vec(),
            values,
            has_jobs: true,
        }
    }

    /// Returns the names of the variables that the scenarios of `job test` declare.
    pub fn app_variables() -> BTreeSet<String> {
        // A broken scenario is reported when it is selected.
        let scripts = Self::of_app(BTreeMap::new()).parse();
        let scenarios = scripts.iter().flat_map(|scripts| scripts.split().0);
        let variables = scenarios.flat_map(|scenario| scenario.variables);
        variables.map(|variable| variable.name).collect()
    }

    /// Selects the scenarios of `job test`, with the values that are not only for the jobs.
    pub fn for_job_test(
        values: BTreeMap<String, String>,
        jobs_under_test: &JobsUnderTest,
    ) -> Result<Self, Failure> {
        let jobs = Vec::from_iter(
            jobs_under_test
                .files
                .jobs
                .iter()
                .chain(&jobs_under_test.next_versions),
        );
        let of_jobs = BTreeSet::from_iter(jobs.iter().flat_map(|job| &job.file.declared));
        let may_have_others = jobs_under_test.may_have_other_variables(&jobs);
        let of_scenarios = Self::app_variables();
        let (mut kept, mut unknown) = (BTreeMap::new(), Vec::new());
        for (name, value) in values {
            if of_scenarios.contains(&name) {
                // A job's variable of the same name may have another type.
                let alone = Self::of_app([(name.clone(), value.clone())].into());
                if !of_jobs.contains(&name) || alone.scenarios(&alone.parse()?, &[]).is_ok() {
                    kept.insert(name, value);
                }
            } else if !of_jobs.contains(&name) && !may_have_others {
                let known = of_scenarios.iter().chain(of_jobs.iter().copied());
                let hint = rehearse_nomad::spelling::suggest(
                    &name,
                    BTreeSet::from_iter(known.map(String::as_str)),
                );
                unknown.push(format!(
                    "`--var {name}=...`: no job declares this variable{hint}"
                ));
            }
        }
        if unknown.is_empty() {
            return Ok(Self::of_app(kept));
        }
        Err(Failure::input(escape::joined(&unknown)))
    }

    /// Finds and reads the scripts.
    pub fn parse(&self) -> Result<SelectedScenarios, Failure> {
        let mut all = Vec::new();
        for script in self.find()? {
            let read = script.parse(&self.values);
            all.push((script, read));
        }
        Ok(SelectedScenarios { all })
    }

    /// Returns each scenario with the argument that names it on the command line. Reports all problems at once. The
    /// values may also set the variables `of_terraform`.
    pub fn scenarios(
        &self,
        scripts: &SelectedScenarios,
        of_terraform: &[String],
    ) -> Result<Vec<(String, Scenario)>, Failure> {
        let (mut scenarios, problems) = scripts.split();
        if !problems.is_empty() {
            return Err(scripts.refusal(&problems));
        }
        self.add_request_rate(&mut scenarios)?;
        self.refuse_unknown(&scenarios, of_terraform)?;
        let arguments = scripts.all.iter().map(|(script, _)| argument(script));
        Ok(arguments.zip(scenarios).collect())
    }

    /// Returns [`JobTestMode::App`] if the group `app` is named, and not a scenario of the user's with that name.
    pub fn mode(&self) -> JobTestMode {
        let own = Path::new(SCENARIO_FOLDER).join(format!("{}{}", scenario::APP, scenario::ENDING));
        if self.patterns.iter().any(|pattern| pattern == scenario::APP) && !own.exists() {
            JobTestMode::App
        } else {
            JobTestMode::Scenario
        }
    }

    fn add_request_rate(&self, scenarios: &mut [Scenario]) -> Result<(), Failure> {
        const NAME: &str = "requests";
        let Some(text) = self.values.get(NAME).filter(|_| self.has_jobs) else {
            return Ok(());
        };
        for Scenario { variables, .. } in scenarios {
            if variables.iter().any(|variable| variable.name == NAME) {
                continue;
            }
            let Ok(rate @ 1..=1000) = text.parse::<u32>() else {
                return Err(Failure::input(
                    "`--var requests`: expected a number from 1 to 1000",
                ));
            };
            variables.push(scenario::ScenarioVariable {
                name: NAME.to_owned(),
                of: "number".to_owned(),
                description: "Requests per second to your jobs.".to_owned(),
                value: Some(rate.into()),
                is_secret: false,
            });
        }
        Ok(())
    }

    pub(crate) fn find(&self) -> Result<Vec<ScenarioSource>, Failure> {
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
        let known: BTreeSet<_> = scenarios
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
        let mut unknown = Vec::new();
        for name in self.values.keys() {
            if !known.contains(&name.as_str()) {
                let hint = rehearse_nomad::spelling::suggest(name, known.iter().copied());
                unknown.push(format!("{owners} has a variable `{name}`{hint}"));
            }
        }
        if unknown.is_empty() {
            return Ok(());
        }
        Err(Failure::input(escape::joined(&unknown)))
    }
}

/// Returns the argument that names a scenario on the command line: its name, or the path of its file if that is in
/// another folder.
fn argument(script: &ScenarioSource) -> String {
    match &script.folder {
        Some(folder) if folder != Path::new(SCENARIO_FOLDER) => script.file.clone(),
        _ => script.name.clone(),
    }
}
