//! Options that name a Terraform configuration and the values of its variables.

use std::path::PathBuf;

use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::parser::ValueSource;
use nomad_harness::failure::Failure;
use nomad_harness::from::values::TerraformValues;
use rehearse_plan::aws::AwsCluster;
use rehearse_terraform::{TerraformConfiguration, VariableOption};

use crate::print::terminal::TerminalPrinter;

/// A configuration and its values.
#[derive(clap::Args)]
pub struct SourceArgs {
    /// Directory of the configuration, or a file with the output of `terraform show -json` or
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
    /// While user data runs, serve downloads of this address from this file. The end of the
    /// address is enough. May be repeated.
    #[arg(long = "download", value_name = "ADDRESS=FILE")]
    downloads: Vec<String>,
}

impl SourceArgs {
    /// Reads the configuration, and the cluster that it describes.
    pub fn read(
        &self,
        missing_is_unknown: bool,
    ) -> Result<(TerraformConfiguration, AwsCluster), Failure> {
        self.values
            .values()?
            .read(&self.dir, missing_is_unknown, &TerminalPrinter::DETAILED)
    }
}

impl ValueArgs {
    /// Drops each `--var` with another name: for `run`, those are variables of scenarios.
    pub fn keep_variables(&mut self, names: &[String]) {
        self.options.0.retain(|option| match option {
            VariableOption::Var(name, _) => names.contains(name),
            VariableOption::File(_) => true,
        });
    }

    pub fn values(&self) -> Result<TerraformValues, Failure> {
        Ok(TerraformValues {
            options: self.options.0.clone(),
            assumptions: pairs(&self.assumptions)?,
            downloads: pairs(&self.downloads)?,
        })
    }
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

/// The text is not repeated: it may be the secret alone.
pub const NOT_A_PAIR: &str = "an option that takes `NAME=VALUE` has a text without `=`";

pub fn variable(text: &str) -> Result<VariableOption, String> {
    let (name, value) = text.split_once('=').ok_or(NOT_A_PAIR)?;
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

/// Splits `NAME=VALUE` texts. A name can be an address whose key contains `=`, e.g. `x["a=b"].ami`, so this splits at
/// the first `=` after the last key.
pub fn pairs(texts: &[String]) -> Result<Vec<(String, String)>, Failure> {
    let mut pairs = Vec::new();
    for text in texts {
        let key_end = text.rfind("\"]").map_or(0, |end| end + 2);
        let equals = match text[key_end..].find('=') {
            Some(offset) => Some(key_end + offset),
            None => text.find('='),
        };
        let Some(equals) = equals else {
            return Err(Failure::input(NOT_A_PAIR));
        };
        pairs.push((text[..equals].to_owned(), text[equals + 1..].to_owned()));
    }
    Ok(pairs)
}

/// Splits the values of `--boot-image` into the container image, and the pairs of an image's ID and its name.
pub fn boot_images(values: &[String]) -> (Option<String>, Vec<(String, String)>) {
    let mut container = None;
    let mut named = Vec::new();
    for value in values {
        // The address of an image may have a `=` in a key.
        match value.rsplit_once('=') {
            Some((id, name)) => named.push((id.to_owned(), name.to_owned())),
            None => container = Some(value.clone()),
        }
    }
    (container, named)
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
}
