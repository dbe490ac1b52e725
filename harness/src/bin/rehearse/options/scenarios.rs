//! The arguments that name scenarios.

use std::path::Path;

use nomad_harness::failure::Failure;
use nomad_harness::runs::{SCENARIO_FOLDER, ScenarioSelection, SelectedScenarios};
use rehearse_nomad::listing::ListingDepth;
use rehearse_scenario::scenario::{self, Scenario};
use rehearse_terraform::VariableOption;

use super::values::variable;
use crate::command_line::tips::LONG_DASHES;
use crate::print::output;

/// Options that select scenarios and set their variables.
#[derive(Default, clap::Args)]
pub struct ScenarioArgs {
    /// Names, patterns such as `'leader-*'`, files or directories, `app` to test your jobs, `outages` for real outages,
    /// or `bugs` for Nomad's known bugs [default: all but the bugs].
    #[arg(value_name = "PATTERN", value_parser = pattern)]
    patterns: Vec<String>,
    #[command(flatten)]
    variables: VariableArgs,
}

#[derive(Default, clap::Args)]
#[group(skip)]
pub struct VariableArgs {
    /// Set a variable of the scenarios. May be repeated.
    #[arg(long = "var", value_name = "NAME=VALUE", value_parser = variable)]
    vars: Vec<VariableOption>,
}

fn pattern(text: &str) -> Result<String, &'static str> {
    let is_path = std::path::Path::new(text).exists();
    if !is_path && text.starts_with(LONG_DASHES) {
        return Err("it begins with a long dash");
    }
    if !is_path && text.contains(',') {
        return Err("separate scenarios with blanks, not with commas");
    }
    Ok(text.to_owned())
}

impl VariableArgs {
    pub fn selection(&self, patterns: Vec<String>, has_jobs: bool) -> ScenarioSelection {
        let pairs = self.vars.iter().filter_map(|option| match option {
            VariableOption::Var(name, value) => Some((name.clone(), value.clone())),
            VariableOption::File(_) => None,
        });
        ScenarioSelection {
            has_jobs,
            patterns,
            values: pairs.collect(),
        }
    }
}

impl ScenarioArgs {
    /// Returns whether all scenarios are selected, because none was named.
    pub fn is_all(&self) -> bool {
        self.patterns.is_empty()
    }

    /// Finds and reads the scenarios. Reports all problems at once.
    pub fn read(&self) -> Result<Vec<Scenario>, Failure> {
        self.scenarios(&self.scripts()?)
    }

    /// Like [`Self::read`], and refuses settings that no agent takes.
    pub fn check(&self) -> Result<Vec<Scenario>, Failure> {
        let scripts = self.selection(false).parse();
        if let Ok(scripts) = &scripts {
            scripts.refuse_wrong_settings()?;
        }
        self.name_left_out();
        self.scenarios(&scripts.inspect(print_warnings)?)
    }

    /// Finds and reads the scripts, and prints the warnings about them.
    pub fn scripts(&self) -> Result<SelectedScenarios, Failure> {
        self.name_left_out();
        self.selection(false).parse().inspect(print_warnings)
    }

    fn scenarios(&self, scripts: &SelectedScenarios) -> Result<Vec<Scenario>, Failure> {
        let named = self.selection(false).scenarios(scripts, &[])?.into_iter();
        Ok(named.map(|(_, scenario)| scenario).collect())
    }

    /// Names the scenarios that are left out of the selected folders.
    fn name_left_out(&self) {
        let default = self.is_all().then_some(SCENARIO_FOLDER);
        for folder in self.patterns.iter().map(String::as_str).chain(default) {
            // A folder `app` usually has the application's code.
            if folder != scenario::APP {
                output::each_message(&scenario::left_out(Path::new(folder), ListingDepth::Top));
            }
        }
    }

    pub fn selection(&self, has_jobs: bool) -> ScenarioSelection {
        self.variables.selection(self.patterns.clone(), has_jobs)
    }
}

fn print_warnings(scripts: &SelectedScenarios) {
    for (script, read) in &scripts.all {
        for warning in read.warnings.iter().filter(|_| script.folder.is_some()) {
            output::message(&format!("warning: {warning}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_for_an_unknown_variable_is_refused() {
        let which = ScenarioArgs {
            patterns: vec!["leader-failover".to_owned()],
            variables: VariableArgs {
                vars: vec![VariableOption::Var("writs".to_owned(), "1".to_owned())],
            },
        };
        assert!(which.read().is_err());
        assert!(variable("writes").is_err());
    }
}
