//! Refuses the variables with our prefix that nothing reads: whoever sets one expects an effect.

use clap::Command;
use nomad_harness::failure::Failure;
use nomad_harness::settings::{self, PREFIX};
use rehearse_hcl::nearest;
use rehearse_nomad::escape;

use super::NAMED;

/// Variables that set no option. They are for this program, for the one in containers, for the commands that it runs,
/// and for the project's tests and scripts.
const OTHERS: &[&str] = &[
    NAMED,
    rehearse_jobspec::TIME_SCALE,
    rehearse_tools::docker::ENGINE_VERSION,
    rehearse_jobspec::version::ANNOUNCED,
    rehearse_jobspec::version::FOLLOWED,
    rehearse_cluster::cluster::KEEP_CLUSTER,
    rehearse_nomad::environment::DOCKER_SOCKET,
    "REHEARSE_AGENT",
    "REHEARSE_APT_TIMEOUT",
    "REHEARSE_CACHE",
    "REHEARSE_DOCUMENTS_SHOW",
    "REHEARSE_HISTORY_SEED",
    "REHEARSE_INSIDE",
    "REHEARSE_MOTO",
    "REHEARSE_MUTATIONS",
    "REHEARSE_MUTATIONS_SEED",
    "REHEARSE_PHASE",
    "REHEARSE_PLANT",
    "REHEARSE_RELEASE_KEY_ADDRESS",
    "REHEARSE_REQUIRE",
    "REHEARSE_SUPERVISOR",
    "REHEARSE_TERRAFORM_PLUGINS",
    "REHEARSE_UPDATE_DOCS",
    "REHEARSE_USER",
];

/// The beginnings of more such variables.
const FAMILIES: &[&str] = &[
    "REHEARSE_INSTANCES_",
    "REHEARSE_INTERNAL_",
    "REHEARSE_SERVICE_",
    "REHEARSE_TEST_",
];

/// Checks the variables that are set, each with its value.
pub fn check(
    command: &Command,
    variables: impl Iterator<Item = (String, String)>,
) -> Result<(), Failure> {
    let options = settings::options_below(command, &[]);
    let of_options = options
        .iter()
        .filter_map(|(path, _, arg)| settings::variable(path, arg));
    let known = Vec::from_iter(of_options.chain(OTHERS.iter().map(ToString::to_string)));

    let mut problems = Vec::new();
    for (name, value) in variables.filter(|(_, value)| !value.is_empty()) {
        let is_known =
            known.contains(&name) || FAMILIES.iter().any(|start| name.starts_with(start));
        // This is a number of clusters, but its name suggests job files.
        let is_mistaken = name == "REHEARSE_JOBS" && value.parse::<u16>().is_err();
        if let Some(rest) = name.strip_prefix(PREFIX)
            && (!is_known || is_mistaken)
        {
            let advice = advice(rest, command, &known);
            let problem = format!("the variable `{name}` sets nothing: {advice}");
            problems.push((escape::line(&problem), None));
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Failure::in_files(problems))
}

/// `name` is without the prefix, which would make all names similar.
fn advice(name: &str, command: &Command, known: &[String]) -> String {
    let as_variable = |key: &str| PREFIX.to_owned() + &key.to_uppercase();
    let is_upper_case = name == name.to_uppercase();
    if is_upper_case
        && let Some(advice) = settings::advice(&name.to_lowercase(), command, &[], as_variable)
    {
        return advice;
    }

    let names = known.iter().filter_map(|known| known.strip_prefix(PREFIX));
    match nearest(&name.to_uppercase(), names) {
        Some(near) => format!("did you mean `{PREFIX}{near}`?"),
        None => "unset it, or give it another prefix if it is your own".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use clap::CommandFactory as _;
    use rehearse_nomad::listing::{self, ListingDepth};

    use super::*;
    use crate::Cli;

    #[test]
    fn a_variable_that_sets_nothing_is_an_error_that_says_what_to_use() {
        for (name, advice) in [
            ("ENGIN", "`REHEARSE_ENGINE`"),
            ("engine", "`REHEARSE_ENGINE`"),
            ("KEEP_FAILED", "use `REHEARSE_KEEP`"),
            ("NOTES", "use `REHEARSE_VERBOSE`"),
            ("ALL", "use `REHEARSE_VERBOSE`"),
            ("JOB_WITHIN", "use `REHEARSE_JOB_TIMEOUT`"),
            ("WITHIN", "`job { run { timeout = ... } }`"),
            ("ON", "`run { cluster = ... }`"),
            ("JOBS", "`lint { job = ... }`"),
            ("FAIL_ON", "`job { fail_on = ... }`"),
            // They change live clusters, or end all containers.
            ("YES", "confirmation"),
            ("RESTART_ENGINE_WITH", "confirmation"),
            ("OF_ANOTHER_TOOL_ALTOGETHER", "unset it"),
        ] {
            let names = ["HOME".to_owned(), format!("{PREFIX}{name}")];
            let variables = names.into_iter().map(|name| (name, "a".to_owned()));
            let failure = check(&Cli::command(), variables).expect_err(name);
            let text = failure.text();
            assert!(text.contains(advice) && !text.contains("HOME"), "{text}");
        }
    }

    #[test]
    fn every_variable_that_the_project_names_is_accepted() {
        let top = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let mut names = Vec::new();
        for directory in ".ci .github/workflows ci docs harness images".split(' ') {
            for path in listing::files(&top.join(directory), ListingDepth::All).unwrap() {
                if path.ends_with("settings/variables.rs") {
                    continue;
                }
                let text = std::fs::read_to_string(path).unwrap_or_default();
                let found = regex::regex!("REHEARSE_[A-Z][A-Z_]*").find_iter(&text);
                names.extend(found.map(|name| name.as_str().to_owned()));
            }
        }
        assert!(names.iter().any(|name| name == "REHEARSE_MOTO"));
        let variables = names.into_iter().map(|name| (name, "1".to_owned()));
        let result = check(&Cli::command(), variables);
        assert_eq!(result.map_err(|failure| failure.text()), Ok(()));
    }

    #[test]
    fn variables_of_options_do_not_collide_with_other_variables() {
        for (path, _, arg) in settings::options_below(&Cli::command(), &[]) {
            let name = settings::variable(&path, arg).unwrap_or_default();
            let is_other =
                OTHERS.contains(&&*name) || FAMILIES.iter().any(|start| name.starts_with(start));
            // Agents get the value of `--time-scale` in the same variable.
            assert!(!is_other || name == rehearse_jobspec::TIME_SCALE, "{name}");
        }
    }
}
