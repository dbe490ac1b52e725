//! Reads a Terraform configuration with the values of its variables. Like Terraform, this also reads the environment
//! (`TF_VAR_NAME`, `TF_CLI_ARGS`, `TF_WORKSPACE`, `TF_DATA_DIR`).

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use rehearse_hcl::encoding::read_text;
use rehearse_hcl::source::Site;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::escape;
use rehearse_nomad::exit::Exit;
use rehearse_plan::aws::{AwsCluster, affects_output};
use rehearse_plan::lists::quoted;
use rehearse_terraform::definition::{DefinitionError, ModuleDefinition};
use rehearse_terraform::{
    ReadError, TerraformConfiguration, VariableError, VariableInputs, VariableOption,
};

use crate::excerpt::Excerpts;
use crate::failure::Failure;
use crate::host::{Printer, terraform_environment};

/// The option that sets a variable, as messages name it.
const VAR: &str = "--var";
/// The hint about missing values.
const SET_VALUES: &str = "--var NAME=VALUE, or --var-file FILE";

/// The values for a configuration.
#[derive(Clone, Default)]
pub struct TerraformValues {
    /// The later one wins.
    pub options: Vec<VariableOption>,
    /// Values that only AWS knows, by their addresses.
    pub assumptions: Vec<(String, String)>,
    /// Addresses that user data downloads, each with the file that answers.
    pub downloads: Vec<(String, String)>,
}

/// Returns whether a path names JSON that Terraform printed, and not a folder.
pub fn is_terraform_output(path: &Path) -> bool {
    path.is_file() || path == Path::new("-")
}

/// Returns the names of the variables that can be set in a configuration.
pub fn declared_variables(dir: &Path) -> Result<Vec<String>, Failure> {
    if is_terraform_output(dir) {
        return Ok(Vec::new());
    }
    let definition = ModuleDefinition::read(dir)
        .map_err(|error| unreadable(&ReadError::Definition(error), VAR))?;
    Ok(definition.variables.into_keys().collect())
}

impl TerraformValues {
    /// Reads the configuration in a folder, or a file that Terraform printed.
    pub fn read(
        &self,
        dir: &Path,
        missing_is_unknown: bool,
        printer: &dyn Printer,
    ) -> Result<(TerraformConfiguration, AwsCluster), Failure> {
        let configuration = if is_terraform_output(dir) {
            read_terraform_output(dir)?
        } else {
            read_files(dir, self.inputs(dir, missing_is_unknown)?, printer)?
        };
        let cluster = AwsCluster::of(&configuration, dir);
        Ok((configuration, cluster))
    }

    /// Reads the configuration in a folder like [`read`](Self::read). If AWS decides how many machines there are, uses a
    /// typical number, and returns a note about it.
    pub fn read_counted(
        &self,
        dir: &Path,
        printer: &dyn Printer,
    ) -> Result<(TerraformConfiguration, AwsCluster, Vec<String>), Failure> {
        let (mut configuration, mut cluster) = self.read(dir, false, printer)?;
        let mut notes = Vec::new();
        if dir.is_dir() {
            let inputs = self.inputs(dir, true)?;
            notes = cluster.assume_unknown_lists(&mut configuration, dir, &inputs);
        }
        Ok((configuration, cluster, notes))
    }

    /// Fills in made-up values where the user data of a cluster contains values that only AWS knows, so that it can
    /// be executed. `dir` is the folder from which the cluster was read.
    pub fn prepare_user_data(&self, dir: &Path, cluster: &mut AwsCluster) -> Result<(), Failure> {
        if let Some(inputs) = self.inputs_for_placeholders(dir)? {
            cluster.fill_in_placeholders(dir, &inputs);
        }
        self.add_downloads(cluster)
    }

    /// Returns the values with which a folder is read again with placeholders. Terraform's output cannot be.
    pub(crate) fn inputs_for_placeholders(
        &self,
        dir: &Path,
    ) -> Result<Option<VariableInputs>, Failure> {
        dir.is_dir().then(|| self.inputs(dir, true)).transpose()
    }

    /// Adds the files of `--download`.
    pub(crate) fn add_downloads(&self, cluster: &mut AwsCluster) -> Result<(), Failure> {
        for (address, file) in self.downloads.clone() {
            let text = read_text(Path::new(&file));
            let text =
                text.map_err(|error| Failure::input(format!("cannot read `{file}`: {error}")))?;
            cluster.available_downloads.push((address, text));
        }
        Ok(())
    }

    /// Returns the values for the configuration in `dir`.
    fn inputs(&self, dir: &Path, missing_is_unknown: bool) -> Result<VariableInputs, Failure> {
        let mut options = options_of_environment(dir)?;
        options.extend(self.options.iter().cloned());
        Ok(VariableInputs {
            options,
            environment: terraform_environment(),
            assumptions: self.assumptions.clone(),
            missing_is_unknown,
            workspace: named_workspace(),
            data_dir: data_dir(),
            ..VariableInputs::default()
        })
    }
}

/// Reads a configuration's files. A variable without a value is an error only if the machines depend on it.
fn read_files(
    dir: &Path,
    inputs: VariableInputs,
    printer: &dyn Printer,
) -> Result<TerraformConfiguration, Failure> {
    let error = match rehearse_terraform::read(dir, &inputs) {
        Ok(configuration) => return Ok(configuration),
        Err(error) => error,
    };
    let ReadError::Variables(errors) = &error else {
        return Err(unreadable(&error, VAR));
    };
    let names: BTreeSet<String> = errors.iter().filter_map(missing_name).cloned().collect();
    let inputs = VariableInputs {
        missing_is_unknown: true,
        ..inputs
    };
    let all_are_missing = names.len() == errors.len();
    let configuration =
        if all_are_missing && let Ok(without) = rehearse_terraform::read(dir, &inputs) {
            without
        } else {
            return Err(with_example(unreadable(&error, VAR), dir, &names));
        };
    let (needed, others): (BTreeSet<String>, BTreeSet<String>) = names
        .into_iter()
        .partition(|name| affects_output(&configuration, name));
    if !others.is_empty() {
        let others = quoted(others);
        printer.message(&format!(
            "note: variables without a value, not needed here: {others}"
        ));
    }
    if needed.is_empty() {
        return Ok(configuration);
    }
    let errors = errors
        .iter()
        .filter(|error| missing_name(error).is_some_and(|name| needed.contains(name)))
        .cloned()
        .collect();
    let failure = unreadable(&ReadError::Variables(errors), VAR);
    Err(with_example(failure, dir, &needed))
}

fn is_syntax(error: &VariableError) -> bool {
    matches!(error, VariableError::Syntax(_))
}

fn missing_name(error: &VariableError) -> Option<&String> {
    match error {
        VariableError::Missing { name, .. } => Some(name),
        _ => None,
    }
}

/// Reports the variables without a value that matter, because what depends on them is not checked.
pub fn report_missing(missing: &BTreeSet<String>, dir: &Path, printer: &dyn Printer) {
    if missing.is_empty() {
        return;
    }
    printer.message(&format!(
        "warning: not everything is checked, because variables have no value: {}",
        quoted(missing)
    ));
    let hint = example(dir, missing).unwrap_or_else(|| SET_VALUES.to_owned());
    printer.message(&format!("  hint: {hint}"));
}

/// If a file beside the configuration has values for the missing variables, names it in the hint.
fn with_example(failure: Failure, dir: &Path, missing: &BTreeSet<String>) -> Failure {
    match example(dir, missing) {
        Some(hint) => failure.hint(hint),
        None => failure,
    }
}

/// Returns the option for a file beside the configuration that has values for missing variables.
fn example(dir: &Path, missing: &BTreeSet<String>) -> Option<String> {
    let found = rehearse_terraform::variables::examples(dir).into_iter();
    let found = found.map(|(path, has)| (missing.intersection(&has).count(), path));
    let best = found.max_by_key(|(has, path)| (*has, std::cmp::Reverse(path.clone())));
    let (has, path) = best.filter(|(has, _)| *has > 0)?;
    let has = if has == missing.len() {
        "has all of them".to_owned()
    } else {
        format!("has {has} of {}", missing.len())
    };
    Some(format!("{VAR}-file {}    # {has}", path.display()))
}

/// Returns the workspace that the environment names.
pub fn named_workspace() -> Option<String> {
    let named = std::env::var("TF_WORKSPACE").ok();
    named.filter(|name| !name.is_empty())
}

/// Returns Terraform's data folder, if the environment names another one than `.terraform`.
pub fn data_dir() -> Option<PathBuf> {
    let named = std::env::var_os("TF_DATA_DIR").filter(|name| !name.is_empty());
    named.map(PathBuf::from)
}

/// Returns the options that the environment adds to `terraform plan`. `TF_CLI_ARGS` comes last, so it wins. Paths are
/// relative to the folder of the configuration.
fn options_of_environment(dir: &Path) -> Result<Vec<VariableOption>, Failure> {
    let mut options = Vec::new();
    for name in ["TF_CLI_ARGS_plan", "TF_CLI_ARGS"] {
        let Ok(text) = std::env::var(name) else {
            continue;
        };
        let words = shlex::split(&text)
            .ok_or_else(|| Failure::input(format!("`{name}` has a quote that is not closed")))?;
        options.extend(variable_options(&words, dir));
    }
    Ok(options)
}

/// Returns the options that set variables: `-var a=b` or `-var-file=FILE`, with one `-` or two.
fn variable_options(words: &[String], dir: &Path) -> Vec<VariableOption> {
    let mut options = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        let word = word.strip_prefix('-').unwrap_or_default();
        let word = word.strip_prefix('-').unwrap_or(word);
        let (name, value) = match word.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (word, None),
        };
        if !["var", "var-file"].contains(&name) {
            continue;
        }
        let Some(value) = value.or_else(|| words.next().map(String::as_str)) else {
            break;
        };
        options.push(match value.split_once('=') {
            Some((of, value)) if name == "var" => {
                VariableOption::Var(of.to_owned(), value.to_owned())
            }
            _ => VariableOption::File(dir.join(value)),
        });
    }
    options
}

/// Reads JSON that Terraform printed, from a file or, for `-`, from standard input.
pub fn read_terraform_output(path: &Path) -> Result<TerraformConfiguration, Failure> {
    let read = if path == Path::new("-") {
        rehearse_terraform::read_stream(
            std::io::stdin(),
            Path::new(rehearse_terraform::STANDARD_INPUT),
        )
    } else {
        rehearse_terraform::read_plan_json(path)
    };
    read.map_err(|error| Failure::new(Exit::WrongInput, error.hint(), error))
}

/// Returns the error for a configuration that cannot be read, with one line for each problem. `option` is the name of
/// the option that sets a variable in the current command.
pub fn unreadable(error: &ReadError, option: &str) -> Failure {
    let mut excerpts = Excerpts::default();
    let mut excerpt_at = |site: &Site| excerpts.of_file(&site.file, site.line, site.column);
    // Errors about variables have no excerpt: their files contain values, which may be secrets.
    let problems: Vec<(String, Option<String>)> = match error {
        ReadError::Definition(DefinitionError::Syntax(errors)) => errors
            .iter()
            .map(|error| (error.to_string(), excerpt_at(&error.site)))
            .collect(),
        ReadError::Refused(errors) => errors
            .iter()
            .map(|error| (error.to_string(), excerpt_at(&error.site)))
            .collect(),
        ReadError::Variables(errors) => errors
            .iter()
            .map(|error| (error.to_string(), None))
            .collect(),
        ReadError::Definition(error) => vec![(with_causes(error), None)],
        ReadError::Assumption(error) => vec![(error.to_string(), None)],
    };
    let problems = problems.into_iter();
    let failure = Failure::in_files(
        problems.map(|(text, excerpt)| (escape::line(&text.replace(VAR, option)), excerpt)),
    );
    match error {
        // No value mends a wrong declaration.
        ReadError::Variables(errors) if errors.iter().all(is_syntax) => failure,
        ReadError::Variables(_) | ReadError::Refused(_) => {
            failure.hint(format!("{option} NAME=VALUE, or {option}-file FILE"))
        }
        ReadError::Definition(DefinitionError::Empty { .. }) => failure
            .hint("name the directory of the root module; for job files, use `rehearse job check`"),
        ReadError::Definition(_) | ReadError::Assumption(_) => failure,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variable_options_are_found_among_other_terraform_options() {
        let words = [
            "-input=false",
            "-var",
            "a=b=c",
            "--var-file=prod.tfvars",
            "-no-color",
            "-var=x=1",
        ];
        let words = words.map(str::to_owned);
        let var = |name: &str, value: &str| VariableOption::Var(name.to_owned(), value.to_owned());
        let file = VariableOption::File("aws/prod.tfvars".into());
        let expected = [var("a", "b=c"), file, var("x", "1")];
        assert_eq!(variable_options(&words, Path::new("aws")), expected);
        assert_eq!(variable_options(&words[1..2], Path::new("aws")), []);
    }
}
