//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Reads a Terraform configuration without Terraform, providers, network or AWS account.
//!
//! Why not use the plan of Terraform? With the real provider, it only contains a SHA-1 of the user data,
//! and it requires the provider, credentials and the network. The configuration's files are sufficient
//! to determine the machines with their roles, firewall rules and complete user data. Everything that
//! cannot be determined is listed with its address, place and reason. Nothing is guessed.
//!
//! Not supported: `moved` and `import` (they do not change the result).

mod address;
mod arguments;
mod assumptions;
mod collector;
mod data;
pub mod definition;
mod fetched;
mod files;
mod index;
mod instance;
mod json;
mod limits;
mod order;
mod plan_json;
mod private_files;
mod provider;
mod read;
mod remote_state;
mod requirements;
pub mod resource;
pub mod variables;
pub mod workspace;

use std::collections::BTreeMap;

use rehearse_hcl::provenance::Provenance;
use rehearse_hcl::source::{Site, Source};
use rehearse_hcl::value::{Cause, Value, Why};
use serde::Serialize;

pub use self::address::without_keys;
pub use self::plan_json::{PlanJsonError, STANDARD_INPUT, read_plan_json, read_stream, read_text};
pub use self::private_files::is_private as is_private_file;
pub use self::read::{ReadError, read};
pub use self::resource::{InstanceKey, Resource};
pub use self::variables::{TerraformVariable, VariableError, VariableInputs, VariableOption};

/// The input from which a configuration was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ConfigurationInput {
    /// Its own files, evaluated here.
    Files,
    /// A plan of Terraform.
    Plan,
    /// A state of Terraform, which lists the existing resources.
    State,
    /// The plan of a test with mocked providers.
    Test,
}

/// The resources, variables, outputs and providers of a Terraform configuration, read from its files or from a plan,
/// state or test.
#[derive(Debug)]
pub struct TerraformConfiguration {
    /// The input from which it was read.
    pub basis: ConfigurationInput,
    /// Variables of the root module.
    pub variables: BTreeMap<String, TerraformVariable>,
    /// What Terraform hides besides those: the sensitive variables of other modules, or the attributes that its own
    /// output marks.
    pub sensitive_values: Vec<Value>,
    /// Every instance of every resource and data source, in all modules.
    pub resources: Vec<Resource>,
    /// Outputs of the root module.
    pub outputs: BTreeMap<String, Value>,
    /// `provider` blocks, starting with those of the root module.
    pub providers: Vec<Provider>,
    /// The workspace, if the input was the configuration's own files.
    pub workspace: Option<String>,
    /// `required_version` and the required providers.
    pub requirements: VersionRequirements,
    /// Parts that could not be evaluated, with the reason.
    pub unevaluated: Vec<UnevaluatedPart>,
    /// Warnings and errors that a plan of Terraform would also contain.
    pub remarks: Vec<TerraformDiagnostic>,
    /// The files that were read.
    pub sources: Vec<std::sync::Arc<Source>>,
    provenance: std::sync::Arc<Provenance>,
    index: index::ResourceIndex,
}

impl TerraformConfiguration {
    /// Returns where its texts come from. For the output of Terraform, it has only the values of the variables.
    pub fn provenance(&self) -> &std::sync::Arc<Provenance> {
        &self.provenance
    }

    /// Returns the errors that would prevent Terraform from creating anything, without duplicates.
    pub fn refused(&self) -> Vec<&UnevaluatedPart> {
        let mut refused: Vec<&UnevaluatedPart> = Vec::new();
        for part in &self.unevaluated {
            let cause = &part.cause;
            if cause.why.is_error() && !refused.iter().any(|other| other.cause == *cause) {
                refused.push(part);
            }
        }
        refused
    }
}

/// A `provider` block.
#[derive(Debug)]
pub struct Provider {
    /// Its type, e.g. `aws`.
    pub name: String,
    /// The name that resources use: `aws`, `aws.eu` with an alias, `module.a.aws` in a module.
    pub address: String,
    /// Its arguments.
    pub attributes: BTreeMap<String, Value>,
    /// The place of each argument.
    pub sites: BTreeMap<String, Site>,
    /// The place of the block.
    pub site: Site,
}

/// The required versions of Terraform and of providers.
#[derive(Debug, Default)]
pub struct VersionRequirements {
    /// `required_version`, with its place.
    pub terraform: Option<(String, Site)>,
    /// Provider, version constraint if any, and its place.
    pub providers: BTreeMap<String, (Option<String>, Site)>,
    /// Provider, and its version in the lock file of the configuration.
    pub locked: BTreeMap<String, String>,
}

/// A part of a Terraform configuration that was not evaluated.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct UnevaluatedPart {
    /// Its address, e.g. `aws_instance.server[0].ami`.
    pub address: String,
    /// The reason, with the place that causes it.
    pub cause: Cause,
    /// The place of the part itself.
    pub site: Site,
}

impl UnevaluatedPart {
    /// Returns whether this is a module that is not downloaded yet, not a value that depends on one.
    pub fn is_absent_module(&self) -> bool {
        self.cause.why == Why::RemoteModule && self.site == self.cause.site
    }
}

/// A warning or error that Terraform would also report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TerraformDiagnostic {
    pub message: String,
    /// The place.
    pub site: Site,
}

/// Returns one line for each problem. Line breaks inside of a problem are escaped.
fn one_per_line(problems: &[impl ToString]) -> String {
    let lines = problems
        .iter()
        .map(|problem| problem.to_string().replace('\n', "\\n"));
    lines.collect::<Vec<_>>().join("\n")
}
