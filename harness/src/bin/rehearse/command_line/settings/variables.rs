//! Refuses a variable that is named after an option but sets none: whoever sets it expects an effect. Other variables
//! with our prefix may be the user's own.

use clap::Command;
use nomad_harness::failure::Failure;
use nomad_harness::settings::{self, PREFIX};
use rehearse_nomad::escape;

/// Checks the variables that are set, each with its value.
pub fn check(
    command: &Command,
    variables: impl Iterator<Item = (String, String)>,
) -> Result<(), Failure> {
    let options = settings::options_below(command, &[]);
    let known = options
        .iter()
        .filter_map(|(path, _, arg)| settings::variable(path, arg));
    let known = Vec::from_iter(known);

    let mut problems = Vec::new();
    for (name, _) in variables.filter(|(_, value)| !value.is_empty()) {
        if let Some(rest) = name.strip_prefix(PREFIX)
            && !known.contains(&name)
            && let Some(advice) = settings::advice(&rest.to_lowercase(), command, &[])
        {
            let problem = format!("the variable `{name}` sets nothing: {advice}");
            problems.push((escape::line(&problem), None));
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Failure::in_files(problems))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::Cli;

    #[test]
    fn a_variable_that_sets_nothing_is_an_error_that_says_what_to_use() {
        for (name, advice) in [
            ("ALL", "`config { all = ... }`"),
            ("FAIL_ON", "`lint { fail_on = ... }`"),
            // They change live clusters, or end all containers.
            ("YES", "confirmation"),
            ("RESTART_ENGINE_WITH", "confirmation"),
        ] {
            let names = ["HOME".to_owned(), format!("{PREFIX}{name}")];
            let variables = names.into_iter().map(|name| (name, "a".to_owned()));
            let failure = check(&Cli::command(), variables).expect_err(name);
            let text = failure.text();
            assert!(text.contains(advice) && !text.contains("HOME"), "{text}");
        }
    }

    #[test]
    fn a_variable_of_the_users_own_is_left_alone() {
        let names = ["BIN", "VERSION", "PHASE", "SERVICE_WEB", "ENGINE"];
        let variables = names.map(|name| (format!("{PREFIX}{name}"), "a".to_owned()));
        let result = check(&Cli::command(), variables.into_iter());
        assert_eq!(result.map_err(|failure| failure.text()), Ok(()));
    }

    #[test]
    fn variables_of_options_do_not_collide_with_other_variables() {
        let others = [
            super::super::NAMED,
            rehearse_jobspec::version::ANNOUNCED,
            rehearse_jobspec::version::FOLLOWED,
            rehearse_cluster::cluster::KEEP_CLUSTER,
            rehearse_nomad::environment::DOCKER_SOCKET,
            "REHEARSE_AGENT",
            "REHEARSE_CACHE",
            "REHEARSE_PHASE",
            "REHEARSE_PLANT",
            "REHEARSE_REQUIRE",
        ];
        for (path, _, arg) in settings::options_below(&Cli::command(), &[]) {
            let name = settings::variable(&path, arg).unwrap_or_default();
            assert!(!others.contains(&&*name), "{name}");
        }
    }
}
