//! Reads a configuration from its files: evaluates it in rounds, until its modules have each other's values.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use rehearse_hcl::eval::EvalError;
use rehearse_hcl::provenance::Provenance;
use rehearse_hcl::value::Why;

use crate::collector::ResourceCollector;
use crate::definition::{DefinitionError, ModuleDefinition};
use crate::fetched::DownloadedModules;
use crate::instance::{DefinitionCache, ModuleInstance, SharedModuleState};
use crate::order::EarlyValues;
use crate::remote_state::OtherStates;
use crate::requirements::requirements;
use crate::variables::{self, VariableError, VariableInputs};
use crate::{
    ConfigurationInput, TerraformConfiguration, TerraformDiagnostic, assumptions, index, limits,
    one_per_line, workspace,
};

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
/// Fails if it is not a configuration, has syntax errors, or lacks values. The error contains all problems.
pub fn read(dir: &Path, inputs: &VariableInputs) -> Result<TerraformConfiguration, ReadError> {
    read_nested(dir, inputs, 0)
}

/// Reads a configuration at the end of a chain of `depth` others, each of which reads the outputs of the next one.
pub(crate) fn read_nested(
    dir: &Path,
    inputs: &VariableInputs,
    depth: usize,
) -> Result<TerraformConfiguration, ReadError> {
    let definition = Rc::new(ModuleDefinition::read(dir)?);
    let given = variables::gather(&definition, dir, inputs);
    if !given.errors.is_empty() {
        return Err(ReadError::Variables(given.errors));
    }
    let folders = Folders {
        definitions: Rc::new(DefinitionCache::default()),
        other_states: Rc::new(OtherStates::at_depth(depth)),
        provenance: Arc::default(),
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
            .filter(|part| part.cause.why == Why::Cycle);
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
fn undeclared_remarks(
    given: &variables::RootVariables,
) -> impl Iterator<Item = TerraformDiagnostic> {
    given
        .undeclared
        .iter()
        .map(|(name, site)| TerraformDiagnostic {
            message: format!(
                "a value for variable `{name}` has no effect, because it is not declared"
            ),
            site: site.clone(),
        })
}

/// What was read in the folders. All rounds share it.
struct Folders {
    definitions: Rc<DefinitionCache>,
    other_states: Rc<OtherStates>,
    provenance: Arc<Provenance>,
}

/// Returns what the modules share in one round.
fn shared_state(
    dir: &Path,
    inputs: &VariableInputs,
    folders: &Folders,
    previous_values: EarlyValues,
) -> Result<SharedModuleState, ReadError> {
    let assumptions = assumptions::parse(&inputs.assumptions)?;
    for (address, attributes) in &assumptions {
        for (name, value) in attributes {
            let written = &folders.provenance.written;
            written.add_value(&format!("{address}.{name}"), value);
        }
    }
    Ok(SharedModuleState {
        dir: dir.to_owned(),
        assumptions,
        read_files: RefCell::default(),
        invalid_counts: RefCell::default(),
        sensitive_values: RefCell::default(),
        workspace: workspace::selected(
            dir,
            inputs.data_dir.as_deref(),
            inputs.workspace.as_deref(),
        ),
        random_placeholders: inputs.random_placeholders,
        downloaded_modules: DownloadedModules::read(&workspace::data_folder(
            dir,
            inputs.data_dir.as_deref(),
        )),
        instance_count: limits::InstanceCounter::default(),
        definitions: Rc::clone(&folders.definitions),
        other_states: Rc::clone(&folders.other_states),
        provenance: Arc::clone(&folders.provenance),
        previous_values,
        needed_early: RefCell::default(),
        instances: RefCell::default(),
    })
}

/// Evaluates a configuration once. Also returns the values that were needed before they were computed.
fn evaluate_once(
    dir: &Path,
    inputs: &VariableInputs,
    definition: &Rc<ModuleDefinition>,
    given: &variables::RootVariables,
    folders: &Folders,
    previous_values: EarlyValues,
) -> Result<(TerraformConfiguration, EarlyValues), ReadError> {
    let shared = Rc::new(shared_state(dir, inputs, folders, previous_values)?);
    let variables = given.variables.clone();
    let root = ModuleInstance::root(Rc::clone(&shared), Rc::clone(definition), variables);
    let invalid =
        variables::check_conditions(definition, &root.scope(), &shared.provenance.written);
    // If missing values are allowed, an invalid default value is not an error.
    let (default_errors, invalid): (Vec<_>, Vec<_>) = invalid
        .into_iter()
        .partition(|error| inputs.missing_is_unknown && root.concerns_default_value(error));
    if !invalid.is_empty() {
        return Err(ReadError::Variables(invalid));
    }
    let mut collector = ResourceCollector::default();
    collector.add_module(&root);
    for error in default_errors {
        collector.add_default_error(error);
    }
    collector.add_files(&shared.read_files.take());
    let mut refused = shared.invalid_counts.take();
    // Each instance of a module has the same error.
    refused.dedup();
    if !refused.is_empty() {
        return Err(ReadError::Refused(refused));
    }
    collector.remarks.extend(undeclared_remarks(given));
    let names = definition.outputs.keys();
    let outputs: BTreeMap<_, _> = names
        .filter_map(|name| Some((name.clone(), root.output(name)?)))
        .collect();
    for (name, value) in &outputs {
        let site = &definition.outputs[name].site;
        collector.add_errors_in(&format!("output.{name}"), value, site);
    }
    // A placeholder has no type.
    if !inputs.random_placeholders {
        let resources = collector.resources.iter();
        collector
            .unevaluated
            .extend(resources.flat_map(crate::arguments::refused));
    }
    collector.unevaluated.sort();
    collector.unevaluated.dedup();
    let needed_early = root.values_needed_early();
    let configuration = TerraformConfiguration {
        basis: ConfigurationInput::Files,
        outputs,
        workspace: Some(shared.workspace.clone()),
        providers: collector.providers,
        requirements: requirements(definition, &root),
        variables: root.variables.clone(),
        sensitive_values: shared.sensitive_values.take(),
        resources: collector.resources,
        unevaluated: collector.unevaluated,
        remarks: collector.remarks,
        sources: collector.sources,
        provenance: Arc::clone(&shared.provenance),
        index: index::ResourceIndex::default(),
    };
    Ok((configuration, needed_early))
}

#[cfg(test)]
mod tests;
