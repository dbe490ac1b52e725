//! Options that name a Terraform configuration and the values of its variables. Like Terraform, this also reads the
//! environment (`TF_VAR_NAME`, `TF_CLI_ARGS`, `TF_WORKSPACE`, `TF_DATA_DIR`).

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::parser::ValueSource;
use nomad_harness::causes::with_causes;
use nomad_harness::escape;
use nomad_harness::excerpt::Excerpts;
use nomad_harness::failure::Failure;
use nomad_harness::terraform::aws::{AwsCluster, affects_output, names_a_secret};
use nomad_harness::terraform::definition::{Definition, DefinitionError};
use nomad_harness::terraform::source::Site;
use nomad_harness::terraform::value::Value;
use nomad_harness::terraform::{
    self, Configuration, Inputs, ReadError, VariableError, VariableOption,
};

use super::output;

/// The option that sets a variable, as messages name it.
const VAR: &str = "--var";
/// The hint about missing values.
const SET_VALUES: &str = "--var NAME=VALUE, or --var-file FILE";

/// A configuration and its values.
#[derive(clap::Args)]
pub struct SourceArgs {
    /// Folder of the configuration, or a file with the output of `terraform show -json` or
    /// `terraform test -json -verbose`; `-` reads standard input.
    #[arg(default_value = ".", value_name = "DIR")]
    pub dir: PathBuf,
    #[command(flatten)]
    pub values: ValueArgs,
}

/// The values for a configuration.
#[derive(Default, clap::Args)]
pub struct ValueArgs {
    #[command(flatten)]
    options: Ordered,
    /// A value that only AWS knows, e.g. `data.aws_ami.ubuntu.id=ami-1`. May be repeated.
    #[arg(long = "assume", value_name = "ADDRESS=VALUE")]
    assumptions: Vec<String>,
    /// While user data runs, answer downloads of this address with this file. The end of the
    /// address is enough. May be repeated.
    #[arg(long = "download", value_name = "ADDRESS=FILE")]
    downloads: Vec<String>,
}

impl SourceArgs {
    /// Reads the configuration, and the cluster that it describes.
    pub fn read(&self, missing_is_unknown: bool) -> Result<(Configuration, AwsCluster), Failure> {
        self.values.read(&self.dir, missing_is_unknown)
    }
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
    let definition =
        Definition::read(dir).map_err(|error| unreadable(&ReadError::Definition(error), VAR))?;
    Ok(definition.variables.into_keys().collect())
}

/// Returns the variables of a configuration whose values must not be in a report.
pub fn secret_variables(dir: &Path) -> Vec<String> {
    let mut variables = Definition::read(dir)
        .map(|definition| definition.variables)
        .unwrap_or_default();
    variables.retain(|name, block| {
        let name = name.to_lowercase();
        block.argument("sensitive").is_some()
            || names_a_secret(&name)
            || name.ends_with("key")
            || name.ends_with("license")
    });
    variables.into_keys().collect()
}

impl ValueArgs {
    /// Drops each `--var` with another name: for `run`, those are variables of scenarios.
    pub fn keep_variables(&mut self, names: &[String]) {
        self.options.0.retain(|option| match option {
            VariableOption::Var(name, _) => names.contains(name),
            VariableOption::File(_) => true,
        });
    }

    /// Reads the configuration in a folder, or a file that Terraform printed.
    pub fn read(
        &self,
        dir: &Path,
        missing_is_unknown: bool,
    ) -> Result<(Configuration, AwsCluster), Failure> {
        let configuration = if is_terraform_output(dir) {
            read_terraform_output(dir)?
        } else {
            read_files(dir, self.inputs(dir, missing_is_unknown)?)?
        };
        let cluster = AwsCluster::of(&configuration, dir);
        Ok((configuration, cluster))
    }

    /// Reads the configuration in a folder like [`read`](Self::read). If AWS decides how many machines there are, uses a
    /// typical number, and returns a note about it.
    pub fn read_counted(
        &self,
        dir: &Path,
        missing_is_unknown: bool,
    ) -> Result<(Configuration, AwsCluster, Vec<String>), Failure> {
        let (mut configuration, mut cluster) = self.read(dir, missing_is_unknown)?;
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
    pub fn inputs_for_placeholders(&self, dir: &Path) -> Result<Option<Inputs>, Failure> {
        dir.is_dir().then(|| self.inputs(dir, true)).transpose()
    }

    /// Adds the files of `--download`.
    pub fn add_downloads(&self, cluster: &mut AwsCluster) -> Result<(), Failure> {
        for (address, file) in pairs(&self.downloads)? {
            let text = std::fs::read_to_string(&file);
            let text =
                text.map_err(|error| Failure::input(format!("cannot read `{file}`: {error}")))?;
            cluster.available_downloads.push((address, text));
        }
        Ok(())
    }

    /// Returns the values for the configuration in `dir`.
    fn inputs(&self, dir: &Path, missing_is_unknown: bool) -> Result<Inputs, Failure> {
        let text = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let mut options = options_of_environment(dir)?;
        options.extend(self.options.0.iter().cloned());
        Ok(Inputs {
            options,
            environment: terraform_environment(),
            assumptions: pairs(&self.assumptions)?,
            missing_is_unknown,
            workspace: text("TF_WORKSPACE"),
            data_dir: data_dir(),
            ..Inputs::default()
        })
    }
}

/// Reads a configuration's files. A variable without a value is an error only if the machines depend on it.
fn read_files(dir: &Path, inputs: Inputs) -> Result<Configuration, Failure> {
    let error = match terraform::read(dir, &inputs) {
        Ok(configuration) => return Ok(configuration),
        Err(error) => error,
    };
    let ReadError::Variables(errors) = &error else {
        return Err(unreadable(&error, VAR));
    };
    let missing = |error: &VariableError| match error {
        VariableError::Missing { name, .. } => Some(name.clone()),
        _ => None,
    };
    let names: BTreeSet<String> = errors.iter().filter_map(missing).collect();
    let inputs = Inputs {
        missing_is_unknown: true,
        ..inputs
    };
    let without = (names.len() == errors.len()).then(|| terraform::read(dir, &inputs));
    let Some(Ok(configuration)) = without else {
        return Err(with_example(unreadable(&error, VAR), dir, &names));
    };
    let (needed, others): (BTreeSet<String>, BTreeSet<String>) = names
        .into_iter()
        .partition(|name| affects_output(&configuration, name));
    if !others.is_empty() {
        let others: Vec<String> = others.iter().map(|name| format!("`{name}`")).collect();
        let others = others.join(", ");
        output::message(&format!(
            "note: variables without a value, not needed here: {others}"
        ));
    }
    if needed.is_empty() {
        return Ok(configuration);
    }
    let is_needed =
        |error: &&VariableError| missing(error).is_some_and(|name| needed.contains(&name));
    let errors = errors.iter().filter(is_needed).cloned().collect();
    let failure = unreadable(&ReadError::Variables(errors), VAR);
    Err(with_example(failure, dir, &needed))
}

/// Reports the variables without a value that matter, because what depends on them is not checked.
pub fn report_missing(configuration: &Configuration, dir: &Path) {
    let variables = configuration.variables.iter();
    let missing = variables.filter(|(name, variable)| {
        let unknown = matches!(variable.value, Value::Unknown(_));
        unknown && affects_output(configuration, name)
    });
    let missing: BTreeSet<String> = missing.map(|(name, _)| name.clone()).collect();
    if missing.is_empty() {
        return;
    }
    let names: Vec<String> = missing.iter().map(|name| format!("`{name}`")).collect();
    output::message(&format!(
        "warning: not everything is checked, because variables have no value: {}",
        names.join(", ")
    ));
    let hint = example(dir, &missing).unwrap_or_else(|| SET_VALUES.to_owned());
    output::message(&format!("  hint: {hint}"));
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
    let found = terraform::variables::examples(dir).into_iter();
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

/// `--var` and `--var-file`, in the order of the command line: the later one wins.
#[derive(Default)]
struct Ordered(Vec<VariableOption>);

#[derive(clap::Args)]
struct VariableArgs {
    /// Set a variable. May be repeated; of `--var` and `--var-file`, the later one wins.
    #[arg(long = "var", value_name = "NAME=VALUE", value_parser = variable)]
    vars: Vec<VariableOption>,
}

#[derive(clap::Args)]
struct VariableFileArgs {
    /// File with values of variables. May be repeated.
    #[arg(long = "var-file", value_name = "FILE", value_parser = variable_file())]
    var_files: Vec<VariableOption>,
}

pub fn variable(text: &str) -> Result<VariableOption, String> {
    let (name, value) = text
        .split_once('=')
        .ok_or_else(|| format!("`{text}` is not of the form `NAME=VALUE`"))?;
    Ok(VariableOption::Var(name.to_owned(), value.to_owned()))
}

/// A parser that also accepts paths that are not UTF-8.
fn variable_file() -> impl TypedValueParser<Value = VariableOption> {
    PathBufValueParser::new().map(VariableOption::File)
}

impl clap::Args for Ordered {
    fn augment_args(mut command: clap::Command) -> clap::Command {
        // `run` already has `--var`, which also sets the variables of scenarios.
        if command.get_arguments().all(|arg| arg.get_id() != "vars") {
            command = VariableArgs::augment_args(command);
        }
        VariableFileArgs::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

impl clap::FromArgMatches for Ordered {
    fn from_arg_matches(matches: &clap::ArgMatches) -> Result<Self, clap::Error> {
        let mut all = Vec::new();
        for name in ["vars", "var_files"] {
            // Values from `rehearse.hcl` or the environment sort before those of the command line.
            let given = matches.value_source(name) == Some(ValueSource::CommandLine);
            let places = matches.indices_of(name).into_iter().flatten();
            let values = matches.get_many::<VariableOption>(name);
            let values = places.zip(values.into_iter().flatten());
            all.extend(values.map(|(place, value)| ((given, place), value.clone())));
        }
        all.sort_by_key(|(place, _)| *place);
        Ok(Self(all.into_iter().map(|(_, value)| value).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &clap::ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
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

/// Returns the values of Terraform variables in the environment (`TF_VAR_NAME`).
pub fn terraform_environment() -> BTreeMap<String, String> {
    // Not `vars`, which panics if any variable is not UTF-8.
    let named = |(name, value): (OsString, OsString)| {
        let name = name.into_string().ok()?;
        let name = name.strip_prefix("TF_VAR_")?.to_owned();
        Some((name, value.into_string().ok()?))
    };
    std::env::vars_os().filter_map(named).collect()
}

/// Splits `NAME=VALUE` texts. A name can be an address whose key contains `=`, e.g. `x["a=b"].ami`, so this splits at
/// the first `=` after the last key.
pub fn pairs(texts: &[String]) -> Result<Vec<(String, String)>, Failure> {
    let split = |text: &String| {
        let quoted = text.rfind("\"]").map_or(0, |end| end + 2);
        let equals = text[quoted..]
            .find('=')
            .map(|at| quoted + at)
            .or_else(|| text.find('='));
        let pair = equals.map(|at| (text[..at].to_owned(), text[at + 1..].to_owned()));
        pair.ok_or_else(|| Failure::input(format!("`{text}` is not of the form `NAME=VALUE`")))
    };
    texts.iter().map(split).collect()
}

/// Reads JSON that Terraform printed, from a file or, for `-`, from standard input.
pub fn read_terraform_output(path: &Path) -> Result<Configuration, Failure> {
    let read = if path == Path::new("-") {
        terraform::read_stream(std::io::stdin(), Path::new(terraform::STANDARD_INPUT))
    } else {
        terraform::read_plan_json(path)
    };
    read.map_err(|error| {
        let hint = error.hint();
        let failure = Failure::input(error);
        match hint {
            Some(hint) => failure.hint(hint),
            None => failure,
        }
    })
}

/// Returns the error for a configuration that cannot be read, with one line for each problem. `option` is the name of
/// the option that sets a variable in the current command.
pub fn unreadable(error: &ReadError, option: &str) -> Failure {
    let mut excerpts = Excerpts::default();
    let mut at = |site: &Site| excerpts.of_file(&site.file, site.line, site.column);
    // Errors about variables have no excerpt: their files contain values, which may be secrets.
    let problems: Vec<(String, Option<String>)> = match error {
        ReadError::Definition(DefinitionError::Syntax(errors)) => errors
            .iter()
            .map(|one| (one.to_string(), at(&one.site)))
            .collect(),
        ReadError::Refused(errors) => errors
            .iter()
            .map(|one| (one.to_string(), at(&one.site)))
            .collect(),
        ReadError::Variables(errors) => errors.iter().map(|one| (one.to_string(), None)).collect(),
        ReadError::Definition(error) => vec![(with_causes(error), None)],
        ReadError::Assumption(error) => vec![(error.to_string(), None)],
    };
    let problems = problems.into_iter();
    let failure = Failure::in_files(
        problems.map(|(text, excerpt)| (escape::line(&text.replace(VAR, option)), excerpt)),
    );
    match error {
        ReadError::Variables(_) | ReadError::Refused(_) => {
            failure.hint(format!("{option} NAME=VALUE, or {option}-file FILE"))
        }
        ReadError::Definition(_) | ReadError::Assumption(_) => failure,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_addresses_may_contain_equals_signs() {
        let split = |text: &str| pairs(&[text.to_owned()]).unwrap().remove(0);
        assert_eq!(split("name=a=b"), ("name".to_owned(), "a=b".to_owned()));
        let (address, value) = split("aws_instance.x[\"a=b\"].ami=ami-1");
        assert_eq!(
            (address.as_str(), value.as_str()),
            ("aws_instance.x[\"a=b\"].ami", "ami-1")
        );
        assert!(pairs(&["name".to_owned()]).is_err());
    }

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
