//! Reads a Terraform configuration without Terraform, providers, network or AWS account.
//!
//! Why not use the plan of Terraform? With the real provider, it only contains a SHA-1 of the user data,
//! and it requires the provider, credentials and the network. The configuration's files are sufficient
//! to determine the machines with their roles, firewall rules and complete user data. Everything that
//! cannot be determined is listed with its address, place and reason. Nothing is guessed.
//!
//! Not supported: `moved` and `import` (they do not change the result).

mod assumptions;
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
mod remote_state;
pub mod resource;
pub mod variables;
pub mod workspace;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde::Serialize;

use self::definition::{Definition, DefinitionError};
use self::eval::fault;
use self::fetched::DownloadedModules;
use self::instance::{CalledModule, DefinitionCache, Expanded, ModuleInstance, SharedState};
use self::order::{EarlyValues, is_cycle};
use self::remote_state::OtherStates;
use self::source::{Site, Source};
use self::value::{Cause, Unknown, Value, Why};

#[doc(hidden)]
pub use rehearse_hcl::functions;
pub use rehearse_hcl::{Field, Number, Type, eval, source, value};

pub use self::eval::EvalError;
#[expect(deprecated, reason = "the old name stays available")]
pub use self::plan_json::read_told;
pub use self::plan_json::{PlanJsonError, STANDARD_INPUT, read_plan_json, read_stream, read_text};
pub use self::private_files::is_private as is_private_file;
pub use self::resource::{Key, Resource};
pub use self::variables::{Inputs, Variable, VariableError, VariableOption};

/// The old name of [`PlanJsonError`].
#[deprecated(note = "use `PlanJsonError`")]
pub type ToldError = PlanJsonError;

/// The input from which a configuration was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Basis {
    /// Its own files, evaluated here.
    Files,
    /// A plan of Terraform.
    Plan,
    /// A state of Terraform, which lists the existing resources.
    State,
    /// The plan of a test with mocked providers.
    Test,
}

/// A configuration.
#[derive(Debug)]
pub struct Configuration {
    /// The input from which it was read.
    pub basis: Basis,
    /// Variables of the root module.
    pub variables: BTreeMap<String, Variable>,
    /// Every instance of every resource and data source, in all modules.
    pub resources: Vec<Resource>,
    /// Outputs of the root module.
    pub outputs: BTreeMap<String, Value>,
    /// `provider` blocks, starting with those of the root module.
    pub providers: Vec<Provider>,
    /// The workspace, if the input was the configuration's own files.
    pub workspace: Option<String>,
    /// `required_version` and the required providers.
    pub requirements: Requirements,
    /// Parts that could not be evaluated, with the reason.
    pub unevaluated: Vec<Unevaluated>,
    /// Warnings and errors that a plan of Terraform would also contain.
    pub remarks: Vec<Remark>,
    /// Syntax that current versions of Terraform reject, but that is accepted here. Most of it is for version 0.11.
    pub outdated: Vec<Remark>,
    /// The files that were read.
    pub sources: Vec<std::sync::Arc<Source>>,
    index: index::Index,
}

impl Configuration {
    /// Returns the errors that would prevent Terraform from creating anything, without duplicates. For a
    /// configuration in the syntax of Terraform 0.11, returns only those about undeclared names and missing arguments
    /// of modules, because that version refuses these, too.
    #[must_use]
    pub fn refused(&self) -> Vec<&Unevaluated> {
        let is_refused = |part: &&Unevaluated| {
            let cause = &part.cause;
            let is_missing =
                cause.what.starts_with("there is no ") || cause.what.contains("` has no value");
            let is_outdated = |one: &Remark| one.message == cause.what && one.site == cause.site;
            cause.why == Why::Error
                && (self.outdated.is_empty()
                    || (is_missing && !self.outdated.iter().any(is_outdated)))
        };
        let mut refused: Vec<&Unevaluated> = Vec::new();
        for part in self.unevaluated.iter().filter(is_refused) {
            if !refused.iter().any(|other| other.cause == part.cause) {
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
pub struct Requirements {
    /// `required_version`, with its place.
    pub terraform: Option<(String, Site)>,
    /// Provider, version constraint if any, and its place.
    pub providers: BTreeMap<String, (Option<String>, Site)>,
    /// Provider, and its version in the lock file of the configuration.
    pub locked: BTreeMap<String, String>,
    /// Where they should be added: the `terraform` block of the root module, or the beginning of its first file.
    pub site: Option<Site>,
}

/// A part that was not evaluated.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Unevaluated {
    /// Its address, e.g. `aws_instance.server[0].ami`.
    pub address: String,
    /// The reason, with the place that causes it.
    pub cause: Cause,
    /// The place of the part itself.
    pub site: Site,
}

impl Unevaluated {
    /// Returns whether this is a module that is not downloaded yet, not a value that depends on one.
    #[must_use]
    pub fn is_absent_module(&self) -> bool {
        self.cause.why == Why::RemoteModule && self.site == self.cause.site
    }
}

/// A warning or error that Terraform would also report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Remark {
    /// The message.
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

/// Why a configuration cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// Its files cannot be read.
    #[error(transparent)]
    Definition(#[from] DefinitionError),
    /// Its variables have errors. Contains all of them.
    #[error("{}", one_per_line(.0))]
    Variables(Vec<VariableError>),
    /// An assumption cannot be parsed.
    #[error(transparent)]
    Assumption(#[from] EvalError),
    /// `count` or `for_each` has an invalid value. Terraform would not create a plan.
    #[error("{}", one_per_line(.0))]
    Refused(Vec<EvalError>),
}

/// Reads the configuration in `dir` with the given values.
///
/// # Errors
///
/// If it is not a configuration, has syntax errors, or lacks values. The error contains all problems.
pub fn read(dir: &Path, inputs: &Inputs) -> Result<Configuration, ReadError> {
    read_nested(dir, inputs, 0)
}

/// Reads a configuration at the end of a chain of `depth` others, each of which reads the outputs of the next one.
fn read_nested(dir: &Path, inputs: &Inputs, depth: usize) -> Result<Configuration, ReadError> {
    let definition = Rc::new(Definition::read(dir)?);
    let given = variables::gather(&definition, dir, inputs);
    if !given.errors.is_empty() {
        return Err(ReadError::Variables(given.errors));
    }
    let folders = Folders {
        definitions: Rc::new(DefinitionCache::default()),
        other_states: Rc::new(OtherStates::at_depth(depth)),
    };
    let mut previous_values = EarlyValues::default();
    let mut previous_cycles = usize::MAX;
    let mut round = 1;
    loop {
        let (configuration, needed_early) =
            evaluate_once(dir, inputs, &definition, &given, &folders, previous_values)?;
        let cycles = configuration
            .unevaluated
            .iter()
            .filter(|part| is_cycle(&part.cause));
        let cycles = cycles.count();
        let is_resolved = cycles == 0 && round > 1;
        let is_stuck = cycles >= previous_cycles;
        if needed_early.is_empty() || is_resolved || is_stuck || round == ROUNDS_MAX {
            return Ok(configuration);
        }
        (previous_values, previous_cycles) = (needed_early, cycles);
        round += 1;
    }
}

/// The maximum number of rounds for a configuration whose modules use each other's values. Each round resolves
/// one more step of such a chain.
const ROUNDS_MAX: usize = 5;

/// Returns remarks about values for variables that are not declared.
fn undeclared_remarks(given: &variables::Given) -> impl Iterator<Item = Remark> {
    given.undeclared.iter().map(|(name, site)| Remark {
        message: format!("a value for variable `{name}` has no effect, because it is not declared"),
        site: site.clone(),
    })
}

/// What was read in other folders. All rounds share it.
struct Folders {
    definitions: Rc<DefinitionCache>,
    other_states: Rc<OtherStates>,
}

/// Evaluates a configuration once. Also returns the values that were needed before they were computed.
fn evaluate_once(
    dir: &Path,
    inputs: &Inputs,
    definition: &Rc<Definition>,
    given: &variables::Given,
    folders: &Folders,
    previous_values: EarlyValues,
) -> Result<(Configuration, EarlyValues), ReadError> {
    let workspace =
        workspace::selected(dir, inputs.data_dir.as_deref(), inputs.workspace.as_deref());
    let shared = Rc::new(SharedState {
        dir: dir.to_owned(),
        assumptions: assumptions::parse(&inputs.assumptions)?,
        read_files: RefCell::default(),
        invalid_counts: RefCell::default(),
        accepted_mistakes: RefCell::default(),
        workspace: workspace.clone(),
        random_placeholders: inputs.random_placeholders,
        downloaded_modules: DownloadedModules::read(&workspace::data_folder(
            dir,
            inputs.data_dir.as_deref(),
        )),
        instance_count: limits::InstanceCounter::default(),
        definitions: Rc::clone(&folders.definitions),
        other_states: Rc::clone(&folders.other_states),
        previous_values,
        needed_early: RefCell::default(),
        instances: RefCell::default(),
    });
    let variables = given.variables.clone();
    let root = ModuleInstance::root(Rc::clone(&shared), Rc::clone(definition), variables);
    let invalid = variables::check_conditions(definition, &root.scope());
    // If missing values are allowed, an invalid default value is not an error.
    let (default_errors, invalid): (Vec<_>, Vec<_>) = invalid
        .into_iter()
        .partition(|error| inputs.missing_is_unknown && root.concerns_default_value(error));
    if !invalid.is_empty() {
        return Err(ReadError::Variables(invalid));
    }
    let mut collector = Collector::default();
    collector.add_module(&root);
    for error in default_errors {
        collector.add_default_error(error);
    }
    collector.add_files(&shared.read_files.take());
    let mut outdated = Vec::new();
    for (address, error) in shared.accepted_mistakes.take() {
        let site = error.site.clone();
        outdated.push(to_remark(&error));
        collector.add_error(&address, error, &site);
    }
    let mut refused = shared.invalid_counts.take();
    // Each instance of a module has the same error.
    refused.dedup();
    if !refused.is_empty() {
        return Err(ReadError::Refused(refused));
    }
    collector.remarks.extend(undeclared_remarks(given));
    let names = definition.outputs.keys();
    let outputs = names
        .filter_map(|name| Some((name.clone(), root.output(name)?)))
        .collect();
    collector.unevaluated.sort();
    collector.unevaluated.dedup();
    let needed_early = root.values_needed_early();
    let configuration = Configuration {
        basis: Basis::Files,
        outputs,
        workspace: Some(workspace),
        providers: collector.providers,
        requirements: requirements(definition, &root),
        variables: root.variables.clone(),
        resources: collector.resources,
        unevaluated: collector.unevaluated,
        remarks: collector.remarks,
        outdated,
        sources: collector.sources,
        index: index::Index::default(),
    };
    Ok((configuration, needed_early))
}

fn to_remark(error: &EvalError) -> Remark {
    Remark {
        message: error.message.clone(),
        site: error.site.clone(),
    }
}

#[derive(Default)]
struct Collector {
    resources: Vec<Resource>,
    unevaluated: Vec<Unevaluated>,
    remarks: Vec<Remark>,
    providers: Vec<Provider>,
    sources: Vec<std::sync::Arc<Source>>,
}

impl Collector {
    fn add_module(&mut self, instance: &ModuleInstance) {
        self.providers.extend(providers(instance));
        self.sources
            .extend(instance.definition.sources.iter().cloned());
        for (path, reason) in &instance.definition.unread {
            let site = Site::start_of(path);
            let cause = Cause {
                why: Why::Unread,
                what: (*reason).to_owned(),
                site: site.clone(),
            };
            self.unevaluated.push(Unevaluated {
                address: path.display().to_string(),
                cause,
                site,
            });
        }
        for (word, site) in &instance.definition.unknown {
            let cause = Cause {
                why: Why::Unread,
                what: format!("a block of type `{word}`"),
                site: site.clone(),
            };
            self.unevaluated.push(Unevaluated {
                address: format!("{}{word}", instance.prefix),
                cause,
                site: site.clone(),
            });
        }
        for (id, declared) in &instance.definition.resources {
            let address = format!("{}{}", instance.prefix, id.address());
            match instance.resource(id, &declared.site) {
                Ok(expanded) => {
                    if let Expanded::Unknown(unknown) = expanded.as_ref() {
                        self.add_unknown(&format!("{address}[*]"), unknown, &declared.site);
                    }
                    for resource in expanded.instances() {
                        self.add_resource(resource);
                    }
                }
                Err(error) => self.add_error(&address, error, &declared.site),
            }
        }
        for (name, declared) in &instance.definition.modules {
            let address = format!("{}module.{name}", instance.prefix);
            match instance.module(name, &declared.site) {
                Ok(expanded) => {
                    if let Expanded::Unknown(unknown) = expanded.as_ref() {
                        self.add_unknown(&format!("{address}[*]"), unknown, &declared.site);
                    }
                    for child in expanded.instances() {
                        match child {
                            CalledModule::Read(instance) => self.add_module(instance),
                            CalledModule::NotRead(unknown) => {
                                self.add_unknown(&address, unknown, &declared.site)
                            }
                        }
                    }
                }
                Err(error) => self.add_error(&address, error, &declared.site),
            }
        }
    }

    fn add_resource(&mut self, resource: &Resource) {
        for (name, value) in &resource.value.attributes {
            let mut unknowns = Vec::new();
            value.unknowns(&mut unknowns);
            for unknown in unknowns {
                self.add_unknown(
                    &format!("{}.{name}", resource.address),
                    &unknown,
                    &resource.site_of(name),
                );
            }
        }
        for (message, site) in &resource.lifecycle.failed {
            self.remarks.push(Remark {
                message: format!("{}: {message}", resource.address),
                site: site.clone(),
            });
        }
        self.resources.push(resource.clone());
    }

    /// Adds the error of a default value that violates the variable's own condition.
    fn add_default_error(&mut self, error: VariableError) {
        if let VariableError::Invalid {
            name,
            message,
            site,
        } = error
        {
            self.add_error(&format!("var.{name}"), fault(site.clone(), message), &site);
        }
    }

    /// Adds files that functions read, so that their lines can be found.
    fn add_files(&mut self, files: &BTreeSet<PathBuf>) {
        let is_known = |path: &Path| self.sources.iter().any(|source| source.path == path);
        let new: Vec<_> = files
            .iter()
            .filter(|path| !is_known(path))
            .filter_map(|path| Source::read(path).ok())
            .collect();
        self.sources.extend(new);
    }

    fn add_unknown(&mut self, address: &str, unknown: &Unknown, site: &Site) {
        self.unevaluated
            .extend(unknown.causes.iter().map(|cause| Unevaluated {
                address: address.to_owned(),
                cause: cause.clone(),
                site: site.clone(),
            }));
    }

    fn add_error(&mut self, address: &str, error: EvalError, site: &Site) {
        let cause = Cause {
            why: error.why,
            what: error.message,
            site: error.site,
        };
        self.unevaluated.push(Unevaluated {
            address: address.to_owned(),
            cause,
            site: site.clone(),
        });
    }
}

/// Returns the providers that a module configures itself.
fn providers(module: &ModuleInstance) -> Vec<Provider> {
    let declared = module.definition.providers.iter();
    let configured =
        declared.filter(|one| module.prefix.is_empty() || provider::is_configured(&one.item));
    configured
        .map(|declared| {
            let evaluated = resource::evaluate(declared, &module.scope());
            let name = declared.item.labels.first().map(|label| label.as_str());
            Provider {
                name: name.unwrap_or_default().to_owned(),
                address: format!("{}{}", module.prefix, provider::name_of(&declared.item)),
                attributes: evaluated.attributes,
                sites: evaluated.sites,
                site: declared.site.clone(),
            }
        })
        .collect()
}

/// Returns the providers' versions in `.terraform.lock.hcl`, which `terraform init` keeps.
fn locked_versions(dir: &Path) -> BTreeMap<String, String> {
    let source = Source::read(&dir.join(".terraform.lock.hcl")).ok();
    let body = source.and_then(|source| source::parse_body(&source).ok());
    let blocks = body
        .into_iter()
        .flat_map(hcl_edit::structure::Body::into_blocks);
    let version = |block: hcl_edit::structure::Block| {
        // `registry.terraform.io/hashicorp/aws`
        let name = block
            .labels
            .first()?
            .as_str()
            .rsplit('/')
            .next()?
            .to_owned();
        let version = block.body.get_attribute("version")?.value.as_str()?;
        Some((name, version.to_owned()))
    };
    blocks.filter_map(version).collect()
}

fn requirements(definition: &Definition, root: &ModuleInstance) -> Requirements {
    let block = definition.settings.first().map(|declared| &declared.site);
    let file = definition
        .sources
        .first()
        .map(|source| Site::start_of(&source.path));
    let mut requirements = Requirements {
        site: block.cloned().or(file),
        locked: locked_versions(&definition.dir),
        ..Requirements::default()
    };
    for declared in &definition.settings {
        let site_of = |key: &hcl_edit::Decorated<hcl_edit::Ident>| {
            declared.origin.site(hcl_edit::Span::span(key))
        };
        if let Some(version) = declared.item.body.get_attribute("required_version") {
            let text = resource::eval_or_unknown(&version.value, &declared.origin, &root.scope())
                .to_text();
            requirements.terraform = text.map(|text| (text, site_of(&version.key)));
        }
        for block in declared.item.body.get_blocks("required_providers") {
            for attribute in block.body.attributes() {
                // `configuration_aliases` cannot be evaluated. Only the version is used.
                let value =
                    resource::eval_or_unknown(&attribute.value, &declared.origin, &root.scope());
                let version = value
                    .as_str()
                    .map(str::to_owned)
                    .or_else(|| value.attribute("version").and_then(Value::to_text));
                requirements.providers.insert(
                    attribute.key.value().to_string(),
                    (version, site_of(&attribute.key)),
                );
            }
        }
    }
    requirements
}

#[cfg(test)]
mod tests {
    use crate::{Configuration, Inputs, read};

    fn configuration(text: &str) -> Configuration {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let template = "curl -w %{http_code} ${more}";
        std::fs::write(dir.path().join("check.tpl"), template).unwrap();
        read(dir.path(), &Inputs::default()).unwrap()
    }

    #[test]
    fn syntax_of_terraform_0_11_is_accepted_and_reported() {
        let text = r##"
variable "names" {
  type    = "list"
  default = ["a", "b"]
}
resource "aws_instance" "node" {
  count = 2
  tags {
    "Name" = "${element(var.names, count.index)}"
  }
}
resource "aws_eip" "one" {
  name = "${terraform.env}-${count.index}"
}
resource "aws_elb" "all" {
  instances = ["${var.names}", "c"]
  zones     = "${list("x", "y")}"
  first     = "${aws_instance.node.tags["Name"]}"
}
data "template_file" "check" {
  template = "${file("check.tpl")}"
  vars {
    more = "d"
  }
}
output check.text { value = "${data.template_file.check.rendered}" }
"##;
        let read = configuration(text);
        let all = read.resource("aws_elb.all").unwrap();
        let field = |name: &str| all.field(name).unwrap().to_json();
        assert_eq!(field("instances"), serde_json::json!(["a", "b", "c"]));
        assert_eq!(field("zones"), serde_json::json!(["x", "y"]));
        assert_eq!(field("first"), "a");
        let one = read.resource("aws_eip.one").unwrap();
        assert_eq!(one.field("name").unwrap().to_json(), "default-0");
        let check = read.outputs["check_text"].to_text();
        assert_eq!(check.as_deref(), Some("curl -w %{http_code} d"));
        let messages: Vec<&str> = read
            .outdated
            .iter()
            .map(|one| one.message.as_str())
            .collect();
        for part in [
            "write `type = list` without quotes",
            "write `Name` without quotes",
            "a list in a list",
            "no function `list`",
            "write `aws_instance.node[0]`",
            "a name cannot contain a dot",
            "write `tags = {`",
            "now `terraform.workspace`",
        ] {
            assert!(
                messages.iter().any(|one| one.contains(part)),
                "{part}: {messages:#?}"
            );
        }
    }

    /// Reads a configuration from files, given as path and text.
    fn files(all: &[(&str, &str)]) -> Configuration {
        let dir = tempfile::tempdir().unwrap();
        for (path, text) in all {
            let path = dir.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        read(dir.path(), &Inputs::default()).unwrap()
    }

    #[test]
    fn undeclared_names_are_refused_beside_outdated_syntax() {
        let text = |name: &str| {
            format!(
                "variable \"a\" {{\n  default = \"x\"\n}}\nresource \"aws_eip\" \"a\" {{\n  name = \"${{list(\"a\", \"b\")}}\"\n  size = \"${{var.{name}}}\"\n}}\n"
            )
        };
        assert!(configuration(&text("a")).refused().is_empty());
        let read = configuration(&text("b"));
        let refused = read.refused().into_iter();
        let refused: Vec<&str> = refused.map(|part| part.cause.what.as_str()).collect();
        assert_eq!(refused, ["there is no variable `b`"]);
    }

    #[test]
    fn a_missing_argument_of_a_module_is_refused_beside_outdated_syntax() {
        let main = "module \"a\" {\n  source = \"./a\"\n  b = \"${list(1)}\"\n}\n";
        let module = "variable \"b\" {\n  type = \"list\"\n}\nvariable \"size\" {}\n";
        let other = "variable \"c\" {\n  type = \"list\"\n  default = []\n}\n";
        let read = files(&[("main.tf", main), ("c.tf", other), ("a/main.tf", module)]);
        assert!(!read.outdated.is_empty());
        let refused = read.refused();
        assert_eq!(refused.len(), 1, "{refused:?}");
        assert!(refused[0].cause.what.ends_with("`size` has no value"));
    }

    #[test]
    fn only_terraform_0_11_converts_between_numbers_and_conditions() {
        let text = r#"
variable "on" { default = true }
variable "one" { default = 1 }
resource "aws_eip" "a" { count = "${var.on}" }
resource "aws_eip" "b" { count = "${1 - var.on}" }
resource "aws_eip" "c" { count = "${var.one ? 2 : 0}" }
"#;
        let read = configuration(text);
        let made = read.resources.iter().map(|one| one.address.as_str());
        let expected = ["aws_eip.a[0]", "aws_eip.c[0]", "aws_eip.c[1]"];
        assert_eq!(made.collect::<Vec<_>>(), expected);
        assert_eq!(read.outdated.len(), 3, "{:?}", read.outdated);
        let current = format!("{text}locals {{\n  a = var.on\n}}\n").replace("count =", "size =");
        let current = configuration(&current);
        assert!(current.refused()[0].cause.what.contains("takes numbers"));
    }

    #[test]
    fn a_reference_may_begin_with_the_word_resource() {
        let text = r#"
resource "aws_eip" "a" {
  name = "x"
}
output "name" { value = resource.aws_eip.a.name }
"#;
        let read = configuration(text);
        assert_eq!(read.outputs["name"].to_text().as_deref(), Some("x"));
    }

    #[test]
    fn mistakes_in_references_are_reported_with_the_solution() {
        let text = r#"
variable "size" { default = { dev = 1, prod = 3 } }
variable "index" { default = 1 }
resource "aws_eip" "a" {
  size  = var.size[terraform.workspace]
  index = "${index}"
  name  = "${name}"
}
"#;
        let read = configuration(text);
        let all: Vec<&str> = read
            .unevaluated
            .iter()
            .map(|part| part.cause.what.as_str())
            .collect();
        for part in [
            "The workspace is `default`: select another one, e.g. with `TF_WORKSPACE=dev`",
            "there is no `index`: write `var.index`",
            "write `$${name}`",
        ] {
            assert!(all.iter().any(|one| one.contains(part)), "{part}: {all:#?}");
        }
    }

    #[test]
    fn modules_can_use_independent_values_of_each_other() {
        let main = r#"
module "net" {
  source = "./net"
  group  = local.group
}
locals {
  group = module.app.group
}
module "app" {
  source = "./app"
  vpc    = module.net.vpc
  again  = module.net.back
}
module "empty" {
  source = "./empty"
}
output "seen" {
  value = "${module.net.back} ${module.app.vpc} ${module.app.again}"
}
"#;
        let net = "variable \"group\" {}\noutput \"vpc\" {\n  value = \"v\"\n}\noutput \"back\" {\n  value = var.group\n}\n";
        let app = "variable \"vpc\" {}\nvariable \"again\" {}\noutput \"group\" {\n  value = \"g\"\n}\noutput \"vpc\" {\n  value = var.vpc\n}\noutput \"again\" {\n  value = var.again\n}\nresource \"aws_instance\" \"a\" {\n  ami = var.again\n}\n";
        let read = files(&[
            ("main.tf", main),
            ("net/main.tf", net),
            ("app/main.tf", app),
            ("empty/README.md", ""),
        ]);
        assert_eq!(read.unevaluated, [], "a module may have no files");
        assert_eq!(read.outputs["seen"].to_text().as_deref(), Some("g v g"));
        let cycle = "locals {\n  a = local.b\n  b = local.a\n}\nresource \"aws_instance\" \"a\" {\n  ami = local.a\n}\n";
        let read = files(&[("main.tf", cycle)]);
        assert!(read.unevaluated[0].cause.what.contains("depends on itself"));
    }

    #[test]
    fn a_missing_file_may_be_beside_the_one_that_names_it() {
        let read = files(&[
            ("main.tf", "module \"a\" {\n  source = \"./a\"\n}\n"),
            (
                "a/main.tf",
                "resource \"aws_eip\" \"a\" {\n  name = file(\"b.txt\")\n}\n",
            ),
            ("a/b.txt", ""),
        ]);
        let what = &read.unevaluated[0].cause.what;
        assert!(
            what.contains("b.txt`, but there is `") && what.ends_with("a/b.txt`"),
            "{what}"
        );
    }

    #[test]
    fn a_folder_for_terragrunt_is_named_as_such() {
        let dir = tempfile::tempdir().unwrap();
        let error = || {
            read(dir.path(), &Inputs::default())
                .unwrap_err()
                .to_string()
        };
        std::fs::write(dir.path().join("a.pkr.hcl"), "build {}\n").unwrap();
        assert!(error().contains("is not a Terraform configuration"));
        let text = "include \"root\" {\n  path = find_in_parent_folders()\n}\n";
        std::fs::write(dir.path().join("live.hcl"), text).unwrap();
        assert!(error().contains("run `terragrunt init`"), "{}", error());
    }

    #[test]
    fn current_configurations_must_use_current_syntax() {
        let dir = tempfile::tempdir().unwrap();
        let text = "resource \"aws_instance\" \"a\" {\n  ami = var.a\n  \"b\" = 1\n}\n";
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let error = read(dir.path(), &Inputs::default())
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("main.tf:3:3: write `b` without quotes"),
            "{error}"
        );
    }
}
