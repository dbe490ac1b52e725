// Written by ci/public_api.py. Do not edit.
use crate::any;
use ::rehearse_terraform::{Basis as _, Configuration as _, EvalError as _, Field as _, Inputs as _, Key as _, Number as _, PlanJsonError as _, Provider as _, ReadError as _, Remark as _, Requirements as _, Resource as _, STANDARD_INPUT as _, ToldError as _, Type as _, Unevaluated as _, Variable as _, VariableError as _, VariableOption as _, definition as _, eval as _, functions as _, is_private_file as _, provenance as _, read as _, read_plan_json as _, read_stream as _, read_text as _, read_told as _, resource as _, source as _, value as _, variables as _, without_keys as _, workspace as _};
use ::rehearse_terraform::definition::{Declared as _, Definition as _, DefinitionError as _, ResourceId as _};
use ::rehearse_terraform::eval::{EvalError as _, Evaluated as _, Found as _, Names as _, Scope as _, eval as _, eval_code as _, fault as _, text_of as _, unsupported_error as _};
use ::rehearse_terraform::functions::{cleaned as _, from_json as _, gzip as _, reads_files as _};
use ::rehearse_terraform::provenance::{LineSites as _, Provenance as _};
use ::rehearse_terraform::resource::{CONNECTION_HOST as _, Key as _, Lifecycle as _, Resource as _};
use ::rehearse_terraform::source::{Code as _, Origin as _, Site as _, Source as _, SyntaxError as _, parse_body as _, parse_expression as _, parse_value as _};
use ::rehearse_terraform::value::{Cause as _, ResourceValue as _, Unknown as _, Value as _, Why as _};
use ::rehearse_terraform::variables::{Given as _, Inputs as _, PLACEHOLDER as _, Variable as _, VariableError as _, VariableOption as _, check_conditions as _, examples as _, gather as _};
use ::rehearse_terraform::workspace::{DEFAULT as _, StateError as _, data_folder as _, selected as _, state_file as _};
fn Basis(it: &rehearse_terraform::Basis) {
    match it {
        rehearse_terraform::Basis::Files {  } => { }
        rehearse_terraform::Basis::Plan {  } => { }
        rehearse_terraform::Basis::State {  } => { }
        rehearse_terraform::Basis::Test {  } => { }
    }
}
fn Basis_Traits() where rehearse_terraform::Basis: Clone + Copy + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Configuration(it: &rehearse_terraform::Configuration) {
    match it {
        rehearse_terraform::Configuration { basis: a0, variables: a1, resources: a2, outputs: a3, providers: a4, workspace: a5, requirements: a6, unevaluated: a7, remarks: a8, outdated: a9, sources: a10, .. } => {
            let _: &rehearse_terraform::Basis = a0;
            let _: &std::collections::BTreeMap<String, rehearse_terraform::Variable> = a1;
            let _: &Vec<rehearse_terraform::Resource> = a2;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::value::Value> = a3;
            let _: &Vec<rehearse_terraform::Provider> = a4;
            let _: &Option<String> = a5;
            let _: &rehearse_terraform::Requirements = a6;
            let _: &Vec<rehearse_terraform::Unevaluated> = a7;
            let _: &Vec<rehearse_terraform::Remark> = a8;
            let _: &Vec<rehearse_terraform::Remark> = a9;
            let _: &Vec<std::sync::Arc<rehearse_hcl::source::Source>> = a10; }
    }
}
fn Configuration_resource(a0: &rehearse_terraform::Configuration, a1: &str) { let _: Option<&rehearse_terraform::Resource> = rehearse_terraform::Configuration::resource(a0, a1); }
fn Configuration_resources_of_type(a0: &rehearse_terraform::Configuration, a1: &str) { let _: &dyn Iterator<Item = &rehearse_terraform::Resource> = &rehearse_terraform::Configuration::resources_of_type(a0, a1); }
fn Configuration_provenance(a0: &rehearse_terraform::Configuration) { let _: &std::sync::Arc<rehearse_hcl::provenance::Provenance> = rehearse_terraform::Configuration::provenance(a0); }
fn Configuration_refused(a0: &rehearse_terraform::Configuration) { let _: Vec<&rehearse_terraform::Unevaluated> = rehearse_terraform::Configuration::refused(a0); }
fn Configuration_Traits() where rehearse_terraform::Configuration: Send + Sync + std::fmt::Debug {}
fn Inputs(it: &rehearse_terraform::Inputs) {
    match it {
        rehearse_terraform::Inputs { var_files: a0, vars: a1, options: a2, environment: a3, assumptions: a4, missing_is_unknown: a5, random_placeholders: a6, workspace: a7, data_dir: a8 } => {
            let _: &Vec<std::path::PathBuf> = a0;
            let _: &Vec<(String, String)> = a1;
            let _: &Vec<rehearse_terraform::VariableOption> = a2;
            let _: &std::collections::BTreeMap<String, String> = a3;
            let _: &Vec<(String, String)> = a4;
            let _: &bool = a5;
            let _: &bool = a6;
            let _: &Option<String> = a7;
            let _: &Option<std::path::PathBuf> = a8; }
    }
}
fn Inputs_Traits() where rehearse_terraform::Inputs: Clone + Default + Send + Sync + std::fmt::Debug {}
fn Key(it: &rehearse_terraform::Key) {
    match it {
        rehearse_terraform::Key::Index { 0: a0 } => {
            let _: &usize = a0; }
        rehearse_terraform::Key::Name { 0: a0 } => {
            let _: &String = a0; }
    }
}
fn Key_Traits() where rehearse_terraform::Key: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::fmt::Display {}
fn PlanJsonError(it: &rehearse_terraform::PlanJsonError) {
    match it {
        rehearse_terraform::PlanJsonError::Io { path: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_terraform::PlanJsonError::Syntax { path: a0, line: a1, column: a2, message: a3 } => {
            let _: &std::path::PathBuf = a0;
            let _: &usize = a1;
            let _: &usize = a2;
            let _: &String = a3; }
        rehearse_terraform::PlanJsonError::Other { path: a0, found: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &&'static str = a1; }
        rehearse_terraform::PlanJsonError::Stored { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_terraform::PlanJsonError::Format { path: a0, found: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
        rehearse_terraform::PlanJsonError::Empty { path: a0 } => {
            let _: &std::path::PathBuf = a0; }
    }
}
fn PlanJsonError_hint(a0: &rehearse_terraform::PlanJsonError) { let _: Option<String> = rehearse_terraform::PlanJsonError::hint(a0); }
fn PlanJsonError_Traits() where rehearse_terraform::PlanJsonError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn Provider(it: &rehearse_terraform::Provider) {
    match it {
        rehearse_terraform::Provider { name: a0, address: a1, attributes: a2, sites: a3, site: a4 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::value::Value> = a2;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::source::Site> = a3;
            let _: &rehearse_hcl::source::Site = a4; }
    }
}
fn Provider_Traits() where rehearse_terraform::Provider: Send + Sync + std::fmt::Debug {}
fn ReadError(it: &rehearse_terraform::ReadError) {
    match it {
        rehearse_terraform::ReadError::Definition { 0: a0 } => {
            let _: &rehearse_terraform::definition::DefinitionError = a0; }
        rehearse_terraform::ReadError::Variables { 0: a0 } => {
            let _: &Vec<rehearse_terraform::VariableError> = a0; }
        rehearse_terraform::ReadError::Assumption { 0: a0 } => {
            let _: &rehearse_hcl::eval::EvalError = a0; }
        rehearse_terraform::ReadError::Refused { 0: a0 } => {
            let _: &Vec<rehearse_hcl::eval::EvalError> = a0; }
    }
}
fn ReadError_Traits() where rehearse_terraform::ReadError: From<rehearse_hcl::eval::EvalError> + From<rehearse_terraform::definition::DefinitionError> + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn Remark(it: &rehearse_terraform::Remark) {
    match it {
        rehearse_terraform::Remark { message: a0, site: a1 } => {
            let _: &String = a0;
            let _: &rehearse_hcl::source::Site = a1; }
    }
}
fn Remark_Traits() where rehearse_terraform::Remark: Clone + Eq + PartialEq + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Requirements(it: &rehearse_terraform::Requirements) {
    match it {
        rehearse_terraform::Requirements { terraform: a0, providers: a1, locked: a2, site: a3 } => {
            let _: &Option<(String, rehearse_hcl::source::Site)> = a0;
            let _: &std::collections::BTreeMap<String, (Option<String>, rehearse_hcl::source::Site)> = a1;
            let _: &std::collections::BTreeMap<String, String> = a2;
            let _: &Option<rehearse_hcl::source::Site> = a3; }
    }
}
fn Requirements_Traits() where rehearse_terraform::Requirements: Default + Send + Sync + std::fmt::Debug {}
fn Resource(it: &rehearse_terraform::Resource) {
    match it {
        rehearse_terraform::Resource { address: a0, id: a1, key: a2, value: a3, sites: a4, lifecycle: a5, provisioners: a6, provider: a7, provisioned: a8, site: a9 } => {
            let _: &String = a0;
            let _: &rehearse_terraform::definition::ResourceId = a1;
            let _: &Option<rehearse_terraform::Key> = a2;
            let _: &std::sync::Arc<rehearse_hcl::value::ResourceValue> = a3;
            let _: &std::collections::BTreeMap<String, rehearse_hcl::source::Site> = a4;
            let _: &rehearse_terraform::resource::Lifecycle = a5;
            let _: &Vec<(String, rehearse_hcl::source::Site)> = a6;
            let _: &String = a7;
            let _: &Vec<std::collections::BTreeMap<String, rehearse_hcl::value::Value>> = a8;
            let _: &rehearse_hcl::source::Site = a9; }
    }
}
fn Resource_field(a0: &rehearse_terraform::Resource, a1: &str) { let _: Option<&rehearse_hcl::value::Value> = rehearse_terraform::Resource::field(a0, a1); }
fn Resource_site_of(a0: &rehearse_terraform::Resource, a1: &str) { let _: rehearse_hcl::source::Site = rehearse_terraform::Resource::site_of(a0, a1); }
fn Resource_Traits() where rehearse_terraform::Resource: Clone + Send + Sync + std::fmt::Debug {}
fn STANDARD_INPUT() { let _: &&str = &rehearse_terraform::STANDARD_INPUT; }
fn ToldError() { let _: &rehearse_terraform::PlanJsonError = &*any::<&rehearse_terraform::ToldError>(); }
fn Unevaluated(it: &rehearse_terraform::Unevaluated) {
    match it {
        rehearse_terraform::Unevaluated { address: a0, cause: a1, site: a2 } => {
            let _: &String = a0;
            let _: &rehearse_hcl::value::Cause = a1;
            let _: &rehearse_hcl::source::Site = a2; }
    }
}
fn Unevaluated_is_absent_module(a0: &rehearse_terraform::Unevaluated) { let _: bool = rehearse_terraform::Unevaluated::is_absent_module(a0); }
fn Unevaluated_Traits() where rehearse_terraform::Unevaluated: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + serde::Serialize + std::fmt::Debug {}
fn Variable(it: &rehearse_terraform::Variable) {
    match it {
        rehearse_terraform::Variable { value: a0, site: a1, declared: a2, sensitive: a3, default: a4, kind: a5 } => {
            let _: &rehearse_hcl::value::Value = a0;
            let _: &rehearse_hcl::source::Site = a1;
            let _: &rehearse_hcl::source::Site = a2;
            let _: &bool = a3;
            let _: &bool = a4;
            let _: &rehearse_hcl::Type = a5; }
    }
}
fn Variable_Traits() where rehearse_terraform::Variable: Clone + Send + Sync + std::fmt::Debug {}
fn VariableError(it: &rehearse_terraform::VariableError) {
    match it {
        rehearse_terraform::VariableError::Missing { name: a0, expected: a1, description: a2, site: a3 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &Option<String> = a2;
            let _: &rehearse_hcl::source::Site = a3; }
        rehearse_terraform::VariableError::Type { name: a0, message: a1, site: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::source::Site = a2; }
        rehearse_terraform::VariableError::Invalid { name: a0, message: a1, site: a2 } => {
            let _: &String = a0;
            let _: &String = a1;
            let _: &rehearse_hcl::source::Site = a2; }
        rehearse_terraform::VariableError::Undeclared { name: a0, nearest: a1, site: a2 } => {
            let _: &String = a0;
            let _: &Option<String> = a1;
            let _: &rehearse_hcl::source::Site = a2; }
        rehearse_terraform::VariableError::Syntax { 0: a0 } => {
            let _: &rehearse_hcl::eval::EvalError = a0; }
        rehearse_terraform::VariableError::Unreadable { path: a0, message: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
    }
}
fn VariableError_Traits() where rehearse_terraform::VariableError: Clone + Eq + From<rehearse_hcl::eval::EvalError> + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn VariableOption(it: &rehearse_terraform::VariableOption) {
    match it {
        rehearse_terraform::VariableOption::Var { 0: a0, 1: a1 } => {
            let _: &String = a0;
            let _: &String = a1; }
        rehearse_terraform::VariableOption::File { 0: a0 } => {
            let _: &std::path::PathBuf = a0; }
    }
}
fn VariableOption_Traits() where rehearse_terraform::VariableOption: Clone + Eq + PartialEq + Send + Sync + std::fmt::Debug {}
fn definition_Declared<T>(it: &rehearse_terraform::definition::Declared<T>) {
    match it {
        rehearse_terraform::definition::Declared { item: a0, origin: a1, site: a2, overrides: a3 } => {
            let _: &T = a0;
            let _: &rehearse_hcl::source::Origin = a1;
            let _: &rehearse_hcl::source::Site = a2;
            let _: &Vec<rehearse_terraform::definition::Declared<T>> = a3; }
    }
}
fn definition_Declared_argument(a0: &rehearse_terraform::definition::Declared<hcl_edit::structure::Block>, a1: &str) { let _: Option<(&hcl_edit::structure::Attribute, &rehearse_hcl::source::Origin)> = rehearse_terraform::definition::Declared::<hcl_edit::structure::Block>::argument(a0, a1); }
fn definition_Declared_layers(a0: &rehearse_terraform::definition::Declared<hcl_edit::structure::Block>) { let _: _ = rehearse_terraform::definition::Declared::<hcl_edit::structure::Block>::layers(a0); }
fn definition_Declared_blocks<'a>(a0: &'a rehearse_terraform::definition::Declared<hcl_edit::structure::Block>, a1: &'a str) { let _: Vec<(&'a hcl_edit::structure::Block, &'a rehearse_hcl::source::Origin)> = rehearse_terraform::definition::Declared::<hcl_edit::structure::Block>::blocks(a0, a1); }
fn definition_Definition(it: &rehearse_terraform::definition::Definition) {
    match it {
        rehearse_terraform::definition::Definition { dir: a0, sources: a1, variables: a2, locals: a3, resources: a4, modules: a5, outputs: a6, providers: a7, settings: a8, unread: a9, unknown: a10, outdated: a11, is_outdated: a12 } => {
            let _: &std::path::PathBuf = a0;
            let _: &Vec<std::sync::Arc<rehearse_hcl::source::Source>> = a1;
            let _: &std::collections::BTreeMap<String, rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a2;
            let _: &std::collections::BTreeMap<String, rehearse_terraform::definition::Declared<hcl_edit::expr::Expression>> = a3;
            let _: &std::collections::BTreeMap<rehearse_terraform::definition::ResourceId, rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a4;
            let _: &std::collections::BTreeMap<String, rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a5;
            let _: &std::collections::BTreeMap<String, rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a6;
            let _: &Vec<rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a7;
            let _: &Vec<rehearse_terraform::definition::Declared<hcl_edit::structure::Block>> = a8;
            let _: &Vec<(std::path::PathBuf, &'static str)> = a9;
            let _: &Vec<(String, rehearse_hcl::source::Site)> = a10;
            let _: &Vec<(rehearse_hcl::source::Site, String)> = a11;
            let _: &bool = a12; }
    }
}
fn definition_Definition_read(a0: &std::path::Path) { let _: Result<rehearse_terraform::definition::Definition, rehearse_terraform::definition::DefinitionError> = rehearse_terraform::definition::Definition::read(a0); }
fn definition_Definition_Traits() where rehearse_terraform::definition::Definition: Default + Send + Sync + std::fmt::Debug {}
fn definition_DefinitionError(it: &rehearse_terraform::definition::DefinitionError) {
    match it {
        rehearse_terraform::definition::DefinitionError::Unreadable { dir: a0, source: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &std::io::Error = a1; }
        rehearse_terraform::definition::DefinitionError::Empty { dir: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_terraform::definition::DefinitionError::Terragrunt { dir: a0 } => {
            let _: &std::path::PathBuf = a0; }
        rehearse_terraform::definition::DefinitionError::Syntax { 0: a0 } => {
            let _: &Vec<rehearse_hcl::source::SyntaxError> = a0; }
    }
}
fn definition_DefinitionError_Traits() where rehearse_terraform::ReadError: From<rehearse_terraform::definition::DefinitionError>, rehearse_terraform::definition::DefinitionError: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn definition_ResourceId(it: &rehearse_terraform::definition::ResourceId) {
    match it {
        rehearse_terraform::definition::ResourceId { data: a0, ephemeral: a1, kind: a2, name: a3 } => {
            let _: &bool = a0;
            let _: &bool = a1;
            let _: &String = a2;
            let _: &String = a3; }
    }
}
fn definition_ResourceId_address(a0: &rehearse_terraform::definition::ResourceId) { let _: String = rehearse_terraform::definition::ResourceId::address(a0); }
fn definition_ResourceId_Traits() where rehearse_terraform::definition::ResourceId: Clone + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash {}
fn is_private_file(a0: &str) { let _: bool = rehearse_terraform::is_private_file(a0); }
fn read(a0: &std::path::Path, a1: &rehearse_terraform::Inputs) { let _: Result<rehearse_terraform::Configuration, rehearse_terraform::ReadError> = rehearse_terraform::read(a0, a1); }
fn read_plan_json(a0: &std::path::Path) { let _: Result<rehearse_terraform::Configuration, rehearse_terraform::PlanJsonError> = rehearse_terraform::read_plan_json(a0); }
fn read_stream(a0: impl std::io::Read, a1: &std::path::Path) { let _: Result<rehearse_terraform::Configuration, rehearse_terraform::PlanJsonError> = rehearse_terraform::read_stream(a0, a1); }
fn read_text(a0: &std::sync::Arc<rehearse_hcl::source::Source>) { let _: Result<rehearse_terraform::Configuration, rehearse_terraform::PlanJsonError> = rehearse_terraform::read_text(a0); }
fn read_told(a0: &std::path::Path) { let _: Result<rehearse_terraform::Configuration, rehearse_terraform::PlanJsonError> = rehearse_terraform::read_told(a0); }
fn resource_CONNECTION_HOST() { let _: &&str = &rehearse_terraform::resource::CONNECTION_HOST; }
fn resource_Lifecycle(it: &rehearse_terraform::resource::Lifecycle) {
    match it {
        rehearse_terraform::resource::Lifecycle { ignore_changes: a0, create_before_destroy: a1, prevent_destroy: a2, failed: a3 } => {
            let _: &Vec<String> = a0;
            let _: &bool = a1;
            let _: &bool = a2;
            let _: &Vec<(String, rehearse_hcl::source::Site)> = a3; }
    }
}
fn resource_Lifecycle_Traits() where rehearse_terraform::resource::Lifecycle: Clone + Default + PartialEq + Send + Sync + std::fmt::Debug {}
fn variables_Given(it: &rehearse_terraform::variables::Given) {
    match it {
        rehearse_terraform::variables::Given { variables: a0, errors: a1, undeclared: a2 } => {
            let _: &std::collections::BTreeMap<String, rehearse_terraform::Variable> = a0;
            let _: &Vec<rehearse_terraform::VariableError> = a1;
            let _: &Vec<(String, rehearse_hcl::source::Site)> = a2; }
    }
}
fn variables_Given_Traits() where rehearse_terraform::variables::Given: Default + Send + Sync + std::fmt::Debug {}
fn variables_PLACEHOLDER() { let _: &&str = &rehearse_terraform::variables::PLACEHOLDER; }
fn variables_check_conditions(a0: &rehearse_terraform::definition::Definition, a1: &rehearse_hcl::eval::Scope<'_>) { let _: Vec<rehearse_terraform::VariableError> = rehearse_terraform::variables::check_conditions(a0, a1); }
fn variables_examples(a0: &std::path::Path) { let _: Vec<(std::path::PathBuf, std::collections::BTreeSet<String>)> = rehearse_terraform::variables::examples(a0); }
fn variables_gather(a0: &rehearse_terraform::definition::Definition, a1: &std::path::Path, a2: &rehearse_terraform::Inputs) { let _: rehearse_terraform::variables::Given = rehearse_terraform::variables::gather(a0, a1, a2); }
fn without_keys(a0: &str) { let _: String = rehearse_terraform::without_keys(a0); }
fn workspace_DEFAULT() { let _: &&str = &rehearse_terraform::workspace::DEFAULT; }
fn workspace_StateError(it: &rehearse_terraform::workspace::StateError) {
    match it {
        rehearse_terraform::workspace::StateError::Elsewhere { dir: a0, backend: a1 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1; }
        rehearse_terraform::workspace::StateError::Name { workspace: a0 } => {
            let _: &String = a0; }
        rehearse_terraform::workspace::StateError::None { dir: a0, workspace: a1, file: a2 } => {
            let _: &std::path::PathBuf = a0;
            let _: &String = a1;
            let _: &std::path::PathBuf = a2; }
    }
}
fn workspace_StateError_hint(a0: &rehearse_terraform::workspace::StateError) { let _: &'static str = rehearse_terraform::workspace::StateError::hint(a0); }
fn workspace_StateError_Traits() where rehearse_terraform::workspace::StateError: Clone + Eq + PartialEq + Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {}
fn workspace_data_folder(a0: &std::path::Path, a1: Option<&std::path::Path>) { let _: std::path::PathBuf = rehearse_terraform::workspace::data_folder(a0, a1); }
fn workspace_selected(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: Option<&str>) { let _: String = rehearse_terraform::workspace::selected(a0, a1, a2); }
fn workspace_state_file(a0: &std::path::Path, a1: Option<&std::path::Path>, a2: &str) { let _: Result<std::path::PathBuf, rehearse_terraform::workspace::StateError> = rehearse_terraform::workspace::state_file(a0, a1, a2); }
