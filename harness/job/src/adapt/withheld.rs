//! Keeps placeholders on this machine. A registry may lock an account after wrong passwords, and a made-up host or name
//! may belong to a stranger. So a login, an image's name or an artifact is used only if all its parts are the user's.
//!
//! Each `${...}` is followed to where a client would get it: `env`, `meta`, a `secret` block, or a template.

use std::cell::RefCell;
use std::collections::BTreeSet;

use rehearse_jobspec::jobspec::DEFAULT_TAG;
use rehearse_jobspec::template;
use rehearse_jobspec::types::Template;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::companion::{Companion, Product, SecretError};
use serde_json::{Value, json};

use super::given_texts::{GivenTexts, named_texts};
use super::items::{Items, is_marked};
use super::provided::read_variable;
use super::queries::{self, TemplateQuery};
use super::template_data::{has_given_response, made_up_key};
use super::{ClusterFeatures, ParsedJob, containers};
use crate::json::{list, tasks, text};

/// The parts of one job that contain a placeholder, and would be sent to another machine.
#[derive(Clone, Default)]
pub struct WithheldParts {
    /// The tasks that pull as without `auth`, such as `web.server`.
    pub(super) logins: BTreeSet<String>,
    /// The images for which no registry is asked.
    pub(super) images: BTreeSet<String>,
    /// The artifacts that are left out, in the API's format.
    pub artifacts: Vec<Value>,
}

impl std::fmt::Debug for WithheldParts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // An artifact may also contain a real secret.
        f.debug_struct("WithheldParts").finish_non_exhaustive()
    }
}

impl ParsedJob {
    /// Finds the parts that must not leave this machine. The cluster is asked only about those that use a template or a
    /// `secret` block.
    pub async fn parts_to_withhold(
        &self,
        api: &Api,
        companions: &[Companion],
        features: &ClusterFeatures,
    ) -> Result<WithheldParts, ApiError> {
        let stores = Stores {
            job: self,
            api,
            companions,
            features,
        };
        let mut withheld = WithheldParts::default();
        for group in list(&self.job, "TaskGroups") {
            for (place, task) in tasks(group) {
                let scope = TaskScope {
                    job: &self.job,
                    group,
                    task,
                    given: &self.origins.given,
                    features,
                };
                if !stores.is_given(&scope, &task["Config"]["auth"]).await? {
                    withheld.logins.insert(place.owner);
                }
                withheld.images.extend(self.image_with_placeholder(&scope));
                for artifact in list(task, "Artifacts") {
                    let sent = json!({
                        "source": artifact["GetterSource"],
                        "headers": artifact["GetterHeaders"],
                        "options": artifact["GetterOptions"],
                    });
                    if !stores.is_given(&scope, &sent).await? {
                        withheld.artifacts.push(artifact.clone());
                    }
                }
            }
        }
        Ok(withheld)
    }

    /// A made-up version gives the tag that Docker would ask for without one.
    fn image_with_placeholder(&self, scope: &TaskScope<'_>) -> Option<String> {
        let written = scope.task["Config"]["image"].as_str()?;
        let image = containers::image_of(scope.task, &scope.group["Meta"], &self.job["Meta"])?;
        let given = match image.rsplit_once(':') {
            Some((repository, DEFAULT_TAG)) if !repository.contains(DEFAULT_TAG) => {
                &self.origins.given_with_tags
            }
            _ => &self.origins.given,
        };
        let scope = TaskScope { given, ..*scope };
        scope
            .trace("image", written, &mut Trace::default())
            .is_err()
            .then_some(image)
    }
}

/// A text depends on a placeholder, or on something that may be one.
struct MadeUp;

/// What was found while the variables in a text were followed.
#[derive(Default)]
struct Trace {
    variables: BTreeSet<String>,
    /// The templates whose data is in the text.
    templates: Vec<Template>,
}

/// A task, with all that its variables can come from.
#[derive(Clone, Copy)]
struct TaskScope<'j> {
    job: &'j Value,
    group: &'j Value,
    task: &'j Value,
    given: &'j GivenTexts,
    features: &'j ClusterFeatures,
}

impl TaskScope<'_> {
    /// Follows the value of an attribute.
    fn trace(&self, attribute: &str, value: &str, trace: &mut Trace) -> Result<(), MadeUp> {
        if !self.given.has(attribute, value) {
            return Err(MadeUp);
        }
        let variable = regex::regex!(r#"^\s*(?:env\["([^"]*)"\]|([\w.-]+))\s*\}"#);
        for interpolation in value.split("${").skip(1) {
            // Any other expression may use any variable.
            let (_, [name]) = variable.captures(interpolation).ok_or(MadeUp)?.extract();
            self.trace_variable(name, trace)?;
        }
        Ok(())
    }

    fn trace_variable(&self, name: &str, trace: &mut Trace) -> Result<(), MadeUp> {
        if !trace.variables.insert(name.to_owned()) {
            return Ok(());
        }
        if let Some(key) = name.strip_prefix("NOMAD_META_") {
            return self.trace_meta(key, trace);
        }
        match name.split_once('.') {
            Some(("meta", _))
                if self.features.is_adopted()
                    || self.features.is_made_up(&format!("client.{name}")) =>
            {
                Err(MadeUp)
            }
            Some(("meta" | "attr" | "node", _)) => Ok(()),
            Some(("secret", item)) => {
                trace.templates.extend(self.template_for_secret(item));
                Ok(())
            }
            // Vault is a mock or a local one.
            _ if name == "VAULT_TOKEN" && !self.task["Vault"].is_null() => Err(MadeUp),
            _ if name.starts_with("NOMAD_") => Ok(()),
            _ => self.trace_environment(name, trace),
        }
    }

    /// Nomad also has each key in upper case.
    fn trace_meta(&self, key: &str, trace: &mut Trace) -> Result<(), MadeUp> {
        for owner in [self.task, self.group, self.job] {
            let mut meta = named_texts("", &owner["Meta"]).into_iter();
            if let Some((key, value)) = meta.find(|(own, _)| own.eq_ignore_ascii_case(key)) {
                return self.trace(&key, &value, trace);
            }
        }
        Ok(())
    }

    fn trace_environment(&self, name: &str, trace: &mut Trace) -> Result<(), MadeUp> {
        let own = self.task["Env"][name].as_str();
        if let Some(value) = own {
            self.trace(name, value, trace)?;
        }

        let written = list(self.task, "Templates").iter().cloned();
        let mut templates =
            Vec::from_iter(written.filter_map(|one| serde_json::from_value::<Template>(one).ok()));
        templates.retain(|template| template.envvars);
        // Otherwise its name may be in the data of any of them.
        let sets_it = |template: &Template| template.embedded_tmpl.contains(&format!("{name}="));
        if own.is_some() || templates.iter().any(sets_it) {
            templates.retain(sets_it);
        }
        for template in &templates {
            self.trace_template(template, name, trace)?;
        }
        Ok(())
    }

    fn trace_template(
        &self,
        whole: &Template,
        name: &str,
        trace: &mut Trace,
    ) -> Result<(), MadeUp> {
        let template = without_other_variables(whole, name);
        let has_unknown_text = whole.embedded_tmpl.is_empty() || template::reads_file(&template);
        if has_unknown_text || !self.given.has("data", &whole.embedded_tmpl) {
            return Err(MadeUp);
        }

        let used = RefCell::new(Vec::new());
        let record = |name: &str| {
            used.borrow_mut().push(name.to_owned());
            None
        };
        template::survey(&template, &record).map_err(|_| MadeUp)?;
        for name in used.into_inner() {
            self.trace_variable(&name, trace)?;
        }
        trace.templates.push(template);
        Ok(())
    }

    /// Returns a template that reads the same as `${secret.BLOCK.KEY}`.
    fn template_for_secret(&self, item: &str) -> Option<Template> {
        let (name, key) = item.split_once('.')?;
        let block = list(self.task, "Secrets")
            .iter()
            .find(|block| block["Name"] == name)?;
        let (function, items) = match text(block, "Provider") {
            "nomad" => ("nomadVar", "."),
            "vault" if block["Config"]["engine"] == "kv_v2" => ("secret", ".Data.data"),
            "vault" => ("secret", ".Data"),
            _ => return None,
        };
        let (path, key) = (&block["Path"], json!(key));
        let text =
            format!("{{{{ with {function} {path} }}}}{{{{ index {items} {key} }}}}{{{{ end }}}}");
        serde_json::from_value(json!({ "EmbeddedTmpl": text })).ok()
    }
}

/// Removes the lines that set other variables, as far as the rest is still a template.
fn without_other_variables(whole: &Template, name: &str) -> Template {
    let assignment = regex::regex!(r"(?m)^[ \t]*(?:export +)?(\w+) *=.*$");
    let lines = Vec::from_iter(assignment.captures_iter(&whole.embedded_tmpl));
    let mut rest = whole.clone();
    // Start with the last line, so that the positions of the others stay valid.
    for line in lines.iter().rev().filter(|line| &line[1] != name) {
        let mut shorter = rest.clone();
        shorter
            .embedded_tmpl
            .replace_range(line.get_match().range(), "");
        if template::syntax_error(&shorter).is_none() {
            rest = shorter;
        }
    }
    rest
}

/// Where the templates of a job get their data.
struct Stores<'s> {
    job: &'s ParsedJob,
    api: &'s Api,
    companions: &'s [Companion],
    features: &'s ClusterFeatures,
}

impl Stores<'_> {
    /// Returns whether all texts in some settings of a task are the user's.
    async fn is_given(&self, scope: &TaskScope<'_>, settings: &Value) -> Result<bool, ApiError> {
        let mut trace = Trace::default();
        for (attribute, value) in named_texts("", settings) {
            if scope.trace(&attribute, &value, &mut trace).is_err() {
                return Ok(false);
            }
        }
        if trace.templates.is_empty() {
            return Ok(true);
        }

        let fitted = self.job.clone().fitted(self.features);
        let mut task = scope.task.clone();
        task["Templates"] = json!(trace.templates);
        let group = json!({ "Name": scope.group["Name"], "Tasks": [task] });
        let job = json!({ "ID": fitted.id(), "TaskGroups": [group] });
        let api = self.api.in_namespace(fitted.namespace());
        for query in queries::in_namespace(&job, fitted.namespace()) {
            if !self.has_given_answer(&api, &query).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn has_given_answer(
        &self,
        api: &Api,
        query: &TemplateQuery<'_>,
    ) -> Result<bool, ApiError> {
        let (call, path) = (&query.call, query.path());
        Ok(match call.function.as_str() {
            // These say where something runs, or whether it exists.
            "service" | "nomadService" | "keyExists" | "nomadVarExists" => true,
            // No field of the answer is used.
            "nomadVar" | "secret" if !call.answer.is_object() => true,
            _ if path.is_empty() => false,
            _ if has_given_response(call, self.features) => true,
            "nomadVar" => {
                let stored = read_variable(api, path).await?;
                query.reads_only_given(&stored, &self.features.production.variables)
            }
            "secret" if self.features.has_vault() => self.has_given_secret(query).await?,
            "key" | "keyOrDefault" if self.features.has_consul() => {
                self.has_given_key(query).await?
            }
            _ => false,
        })
    }

    async fn has_given_secret(&self, query: &TemplateQuery<'_>) -> Result<bool, ApiError> {
        let Some(vault) = self.companion(Product::Vault) else {
            return Ok(false);
        };
        let given = &self.features.production.secrets;
        let look = |stored: &mut Items| query.reads_only_given(stored, given);
        match vault.change_secret(query.path(), query.store(), look).await {
            Ok(is_given) => Ok(is_given),
            Err(SecretError::Api(error)) => Err(error),
            // It is reported as a mistake of the template.
            Err(_) => Ok(false),
        }
    }

    async fn has_given_key(&self, query: &TemplateQuery<'_>) -> Result<bool, ApiError> {
        let Some(consul) = self.companion(Product::Consul) else {
            return Ok(false);
        };
        let path = query.path();
        if self
            .features
            .production
            .consul_keys
            .iter()
            .any(|key| key == path)
        {
            return Ok(true);
        }
        let made_up = made_up_key(&query.call, &query.template);
        let stored = consul.key(path).await?;
        Ok(stored.is_some_and(|value| value != made_up && !is_marked(&value.into())))
    }

    fn companion(&self, product: Product) -> Option<&Companion> {
        self.companions
            .iter()
            .find(|companion| companion.product == product)
    }
}
