//! A module with the values of its variables. Everything in it is computed when it is needed.

mod calls;
mod expansion;
mod names;
mod resources;
mod shared;

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use rehearse_hcl::eval::{EvalError, Scope, eval, fault};
use rehearse_hcl::order::compute;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Unknown, Value};

use super::definition::{ModuleDefinition, ResourceId};
use super::order::{EvaluationCache, ModulePart};
use super::provider::{self, Providers};
use super::resource::{Resource, eval_or_unknown};
use super::variables::{TerraformVariable, VariableError};

pub(super) use self::expansion::ExpandedInstances;
pub(super) use self::shared::{DefinitionCache, SharedModuleState};

/// A module with values.
pub(super) struct ModuleInstance {
    pub shared: Rc<SharedModuleState>,
    pub definition: Rc<ModuleDefinition>,
    /// Prefix of its addresses: `""` for the root module, or e.g. `module.nomad.`.
    pub prefix: String,
    /// Its folder, as in `path.module`.
    pub path: String,
    pub variables: BTreeMap<String, TerraformVariable>,
    /// The addresses of its providers in the whole configuration, and their regions.
    pub providers: Providers,
    depth: usize,
    locals: EvaluationCache<String, Rc<Value>>,
    resources: EvaluationCache<ResourceId, Rc<ExpandedInstances<Resource>>>,
    modules: EvaluationCache<String, Rc<ExpandedInstances<CalledModule>>>,
    /// The values of resources and modules for other expressions.
    cached_values: RefCell<HashMap<ModulePart, Rc<Value>>>,
}

/// The address and folder of a module.
struct ModuleLocation {
    prefix: String,
    path: String,
    depth: usize,
}

/// A called module, or why it was not read.
#[derive(Clone)]
pub(super) enum CalledModule {
    Read(Rc<ModuleInstance>),
    NotRead(Unknown),
}

impl ModuleInstance {
    pub(super) fn root(
        shared: Rc<SharedModuleState>,
        definition: Rc<ModuleDefinition>,
        variables: BTreeMap<String, TerraformVariable>,
    ) -> Self {
        let location = ModuleLocation {
            prefix: String::new(),
            path: ".".to_owned(),
            depth: 0,
        };
        Self::new(
            shared,
            definition,
            location,
            variables,
            Providers::default(),
        )
    }

    fn new(
        shared: Rc<SharedModuleState>,
        definition: Rc<ModuleDefinition>,
        location: ModuleLocation,
        variables: BTreeMap<String, TerraformVariable>,
        passed: Providers,
    ) -> Self {
        for (name, variable) in &variables {
            // The call of a module has its other values, or takes them from other variables.
            if variable.default || location.depth == 0 {
                let written = &shared.provenance.written;
                written.add_value(&format!("var.{name}"), &variable.value);
            }
        }
        // Default values were evaluated before there was a record of places, so they are evaluated again.
        let scope = Scope::new(None, &shared.dir).recording(&shared.provenance);
        for (name, declared) in &definition.variables {
            if variables.get(name).is_some_and(|variable| variable.default)
                && let Some((default, origin)) = declared.argument("default")
            {
                drop(eval(&default.value, origin, &scope));
            }
        }
        Self {
            shared,
            providers: passed.with_configured_in(&definition, &location.prefix),
            definition,
            prefix: location.prefix,
            path: location.path,
            variables,
            depth: location.depth,
            locals: EvaluationCache::default(),
            resources: EvaluationCache::default(),
            modules: EvaluationCache::default(),
            cached_values: RefCell::default(),
        }
    }

    pub(super) fn scope(&self) -> Scope<'_> {
        Scope::new(Some(self), &self.shared.dir).recording(&self.shared.provenance)
    }

    /// Returns whether an error is about a variable that has its default value.
    pub(super) fn concerns_default_value(&self, error: &VariableError) -> bool {
        match error {
            VariableError::Invalid { name, .. } => self
                .variables
                .get(name)
                .is_some_and(|variable| variable.default),
            _ => false,
        }
    }

    /// Returns a local value. It is computed once.
    pub(super) fn local(&self, name: &str, site: &Site) -> Result<Rc<Value>, EvalError> {
        let Some(declared) = self.definition.locals.get(name) else {
            let message = format!("there is no local value `{name}`");
            return Err(fault(site.clone(), message));
        };
        let name = name.to_owned();
        compute(&mut &*self, ModulePart::Local(name.clone()));
        self.locals
            .get(&name, &format!("local.{name}"), &declared.site)
    }

    /// Returns the instances of a resource. They are computed once.
    pub(super) fn resource(
        &self,
        id: &ResourceId,
        site: &Site,
    ) -> Result<Rc<ExpandedInstances<Resource>>, EvalError> {
        let Some(declared) = self.definition.resources.get(id) else {
            let message = format!("there is no `{}`", id.address());
            return Err(fault(site.clone(), message));
        };
        compute(&mut &*self, ModulePart::Resource(id.clone()));
        self.resources.get(id, &id.address(), &declared.site)
    }

    /// Returns the instances of a called module. They are computed once.
    pub(super) fn module(
        &self,
        name: &str,
        site: &Site,
    ) -> Result<Rc<ExpandedInstances<CalledModule>>, EvalError> {
        let Some(declared) = self.definition.modules.get(name) else {
            let message = format!("there is no module `{name}`");
            return Err(fault(site.clone(), message));
        };
        let name = name.to_owned();
        compute(&mut &*self, ModulePart::Module(name.clone()));
        self.modules
            .get(&name, &format!("module.{name}"), &declared.site)
    }

    /// Returns the region of a provider, if the configuration sets it. `provider` is its name in this module.
    pub(super) fn region(&self, provider: &str) -> Option<Value> {
        let own = self
            .definition
            .providers
            .iter()
            .find(|block| provider::name_of(&block.item) == provider)
            .filter(|block| {
                // An empty block only declares that the caller passes a provider.
                self.depth == 0 || provider::is_configured(&block.item)
            });
        let Some(own) = own else {
            return self.providers.region(provider);
        };
        let (region, origin) = own.argument("region")?;
        Some(eval_or_unknown(&region.value, origin, &self.scope()))
    }

    pub(super) fn output(&self, name: &str) -> Option<Value> {
        let declared = self.definition.outputs.get(name)?;
        let (value, origin) = declared.argument("value")?;
        Some(eval_or_unknown(&value.value, origin, &self.scope()))
    }

    fn outputs(&self) -> Value {
        Value::Object(
            self.definition
                .outputs
                .keys()
                .filter_map(|name| Some((name.clone(), self.output(name)?)))
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use crate::{VariableInputs, read};

    /// Returns the output of a configuration with a module that returns its region.
    fn region(provider: &str, call: &str, data: &str) -> Option<String> {
        let dir = tempfile::tempdir().unwrap();
        let main = format!(
            "{provider}\nmodule \"m\" {{\n  source = \"./m\"\n  {call}\n}}\noutput \"region\" {{\n  value = module.m.region\n}}\n"
        );
        let module = format!(
            "data \"aws_region\" \"here\" {{\n  {data}\n}}\noutput \"region\" {{\n  value = data.aws_region.here.name\n}}\n"
        );
        std::fs::create_dir(dir.path().join("m")).unwrap();
        std::fs::write(dir.path().join("main.tf"), main).unwrap();
        std::fs::write(dir.path().join("m/main.tf"), module).unwrap();
        let configuration = read(dir.path(), &VariableInputs::default()).unwrap();
        configuration.outputs["region"].to_text()
    }

    #[test]
    fn aws_region_returns_the_region_of_its_provider() {
        let provider = "provider \"aws\" {\n  region = \"eu-west-1\"\n}";
        assert_eq!(region(provider, "", "").as_deref(), Some("eu-west-1"));
        for (provider, call, data) in [
            ("", "", ""),
            (provider, "providers = { aws = aws.other }", ""),
            (provider, "", "name = \"us-east-1\""),
            (provider, "", "provider = aws.other"),
            (
                "provider \"aws\" {\n  alias = \"other\"\n  region = \"eu-west-1\"\n}",
                "",
                "",
            ),
        ] {
            let found = region(provider, call, data);
            assert_ne!(
                found.as_deref(),
                Some("eu-west-1"),
                "{provider} {call} {data}"
            );
        }
    }
}
