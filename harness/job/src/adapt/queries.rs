//! What the templates of a job ask Nomad, Consul and Vault for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rehearse_jobspec::template::{self, Call};
use rehearse_jobspec::types::Template;
use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::remedy::UserOption;
use serde_json::Value;

use super::template_data::{known_env, service_name};
use super::{Assumption, Changes, ClusterFeatures, FittedJob, JobSettingPath, has_word};
use crate::json::{blocks, field_texts, list, services, tasks, text, text_or};

/// A function call in one of a task's `template` blocks.
pub struct TemplateQuery<'j> {
    pub call: Call,
    pub template: Arc<Template>,
    pub block: JobSettingPath,
    pub group: &'j str,
    pub task: &'j Value,
}

/// Returns the calls in all templates of a job.
pub fn of_job(job: &Value) -> Vec<TemplateQuery<'_>> {
    in_namespace(job, DEFAULT_NAMESPACE)
}

/// Like [`of_job`], for a job that may run outside of `default`. A path can contain `NOMAD_NAMESPACE`.
pub(super) fn in_namespace<'j>(job: &'j Value, namespace: &str) -> Vec<TemplateQuery<'j>> {
    let mut queries = Vec::new();
    for group in list(job, "TaskGroups") {
        for (setting_path, task) in tasks(group) {
            let group = text(group, "Name");
            let env = known_env(task, namespace, text(job, "ID"), group);
            for (block, written) in blocks(task, &setting_path, "Templates", "template") {
                let template: Arc<Template> =
                    Arc::new(serde_json::from_value(written.clone()).unwrap_or_default());
                for call in calls_of(&template, &env) {
                    queries.push(TemplateQuery {
                        call,
                        template: Arc::clone(&template),
                        block: block.clone(),
                        group,
                        task,
                    });
                }
            }
        }
    }
    queries
}

/// Returns the calls of a template. An argument that depends on where the task runs is empty.
fn calls_of(template: &Template, env: &BTreeMap<String, String>) -> Vec<Call> {
    /// The beginnings of the variables that have a value only once a client has the allocation.
    const SET_BY_CLIENT: [&str; 8] = [
        "node.unique.",
        "node.datacenter",
        "attr.unique.hostname",
        "attr.unique.network.",
        "NOMAD_ALLOC_ID",
        "NOMAD_ALLOC_NAME",
        "NOMAD_SHORT_ALLOC_ID",
        "NOMAD_DC",
    ];
    let known = |name: &str| env.get(name).cloned();
    let on_some_client = |name: &str| {
        let is_set = SET_BY_CLIENT.iter().any(|start| name.starts_with(start));
        known(name).or(is_set.then(|| "1".to_owned()))
    };

    let mut calls = template::survey(template, &known).unwrap_or_default();
    for other in template::survey(template, &on_some_client).unwrap_or_default() {
        let Some(call) = calls.iter_mut().find(|call| call.span == other.span) else {
            continue;
        };
        for (argument, on_client) in call.arguments.iter_mut().zip(other.arguments) {
            if *argument != on_client {
                argument.clear();
            }
        }
    }
    calls
}

/// Returns the keys that templates read from the variable or the secret that an assumption is about.
pub(super) fn keys_for(fact: &Assumption, queries: &[TemplateQuery<'_>]) -> BTreeSet<String> {
    let (Assumption::Variable(path) | Assumption::Secret(path)) = fact else {
        return BTreeSet::new();
    };
    let own = queries.iter().filter(|query| query.path() == path);
    own.flat_map(|query| query.items().into_iter().map(|(key, _)| key))
        .collect()
}

impl TemplateQuery<'_> {
    /// Returns the path or the name that it asks for. It is empty if only a client knows it.
    pub fn path(&self) -> &str {
        let arguments = &self.call.arguments;
        let argument = if self.call.function == "nomadService" {
            arguments.last()
        } else {
            arguments.first()
        };
        argument
            .and_then(|path| path.split(['?', '@', '|', '~']).next())
            .unwrap_or_default()
            .trim()
    }

    pub fn spot(&self) -> JobSettingPath {
        self.block.with_text(self.path())
    }

    pub(super) fn reads_vault_without_token(&self) -> bool {
        matches!(self.call.function.as_str(), "secret" | "pkiCert") && self.task["Vault"].is_null()
    }

    pub(super) fn asks_consul(&self) -> bool {
        let of_others = ["nomad", "secret", "pki"];
        !of_others
            .iter()
            .any(|start| self.call.function.starts_with(start))
    }

    /// Returns whether it asks Consul, although its task has no identity there.
    pub fn needs_consul_token_of_client(&self) -> bool {
        let mut identities = field_texts(self.task, "Identities", "Name");
        self.asks_consul() && !identities.any(|name| name.starts_with("consul_"))
    }

    /// Returns whether the task learns of a change without a restart.
    pub fn reloads(&self) -> bool {
        matches!(self.template.change_mode.as_str(), "signal" | "script")
    }

    /// Returns the mount that has only the template's file. A template replaces its file, which the mount does not follow.
    pub fn stale_mount(&self) -> Option<JobSettingPath> {
        let (source, _) = mounts_of_file(self.task, &self.template.dest_path).next()?;
        Some(JobSettingPath::new(&self.block.owner, "config").with_text(source))
    }

    /// Returns the service that it asks for, if the template itself names one.
    pub(crate) fn service(&self) -> Option<&str> {
        let (text, path) = (&self.template.embedded_tmpl, self.path());
        let is_after = |quote| text.contains(&format!("{quote}{path}"));
        let is_named = !path.is_empty() && ['"', '`'].into_iter().any(is_after);
        (is_named && matches!(self.call.function.as_str(), "nomadService" | "service"))
            .then(|| service_name(self.path()))
            // The agents register these themselves.
            .filter(|name| {
                self.call.function != "service"
                    || !["consul", "nomad", "nomad-client"].contains(name)
            })
    }

    /// Returns whether the template tests for a key or a path, or has a default for it.
    pub(super) fn is_optional(&self, name: &str) -> bool {
        const TESTS: [&str; 6] = [
            "if",
            "or",
            "sprig_default",
            "sprig_hasKey",
            "keyExists",
            "nomadVarExists",
        ];
        let opening = Some(self.template.left_delim.as_str())
            .filter(|own| !own.is_empty())
            .unwrap_or("{{");
        let closing = Some(self.template.right_delim.as_str())
            .filter(|own| !own.is_empty())
            .unwrap_or("}}");
        let mut actions = self
            .template
            .embedded_tmpl
            .split(opening)
            .filter_map(|part| Some(part.split_once(closing)?.0));
        actions.any(|action| {
            let is_tested = action
                .split([' ', '(', '|'])
                .any(|word| TESTS.contains(&word))
                || has_word(action, "with") && !has_word(action, &self.call.function);
            is_tested && has_word(action, name)
        })
    }
}

/// Returns the source and the target of each mount that has only this file of a task.
pub fn mounts_of_file<'t>(
    task: &'t Value,
    path: &str,
) -> impl Iterator<Item = (&'t str, &'t str)> + use<'t> {
    let config = &task["Config"];
    let volumes = list(config, "volumes").iter().filter_map(|volume| {
        let mut parts = volume.as_str()?.split(':');
        Some((parts.next()?, parts.next()?))
    });
    let mounts = ["mount", "mounts"]
        .into_iter()
        .flat_map(|key| list(config, key))
        .map(|mount| (text(mount, "source"), text(mount, "target")));
    let file = path
        .replace("${NOMAD_TASK_DIR}", "local")
        .replace("${NOMAD_SECRETS_DIR}", "secrets");
    volumes.chain(mounts).filter(move |(source, _)| {
        source.trim_start_matches("./") == file.trim_start_matches(['.', '/'])
    })
}

pub const STALE_MOUNT: &str =
    "a file that is mounted alone keeps its old content when its template changes";

/// Returns the place of each template of a task that does not parse, and the reason.
pub fn syntax_errors(task: &Value, setting_path: &JobSettingPath) -> Vec<(JobSettingPath, String)> {
    let mut errors = Vec::new();
    for (block, written) in blocks(task, setting_path, "Templates", "template") {
        let template: Template = serde_json::from_value(written.clone()).unwrap_or_default();
        errors.extend(template::syntax_error(&template).map(|why| (block.join("data"), why)));
    }
    errors
}

/// Checks that the task of each template gets a token for its secrets, and can see what it is told to reload.
pub(super) fn check_templates(job: &Value, changes: &mut Changes) {
    for query in of_job(job) {
        if let Some(mount) = query.stale_mount().filter(|_| query.reloads()) {
            changes.warn(mount, format!("{STALE_MOUNT}: mount its directory"));
        }
        if query.reads_vault_without_token() {
            let why = format!(
                "a template reads `{}` from Vault, but the task has no `vault` block, so it gets no token",
                query.path()
            );
            if may_need_no_token(&query.call) {
                changes.warn(
                    query.spot(),
                    why + ": this works only for an unauthenticated path",
                );
            } else {
                changes.mistake(query.spot(), why);
            }
        }
    }
}

/// Returns whether a call may be for one of Vault's unauthenticated paths, such as a CA's certificate.
pub(super) fn may_need_no_token(call: &Call) -> bool {
    let is_kv_v2 = !call.answer["Data"]["data"].is_null();
    if call.function != "secret" || is_kv_v2 {
        return false;
    }
    let path = call.arguments.first().map_or("", String::as_str);
    match Vec::from_iter(path.trim_matches('/').split('/'))[..] {
        // Only a client knows an empty one.
        [""]
        | [_, .., "cert", "ca" | "ca_chain" | "crl" | "delta-crl"]
        | [_, .., "issuer", _, "json" | "crl"]
        | [_, .., ".well-known", _]
        | ["sys", "health" | "leader" | "seal-status"]
        | ["auth", .., "login"]
        | ["auth", .., "login", _] => true,
        [_, .., "cert", serial] => serial
            .split([':', '-'])
            .all(|byte| u8::from_str_radix(byte, 16).is_ok()),
        _ => false,
    }
}

/// Returns the name of a service as its client registers it.
pub(crate) fn registered_name(
    service: &Value,
    job: &Value,
    namespace: &str,
    setting_path: &JobSettingPath,
) -> String {
    let (group, task) = setting_path
        .owner
        .split_once('.')
        .unwrap_or((&setting_path.owner, ""));
    let mut name = text(service, "Name").to_owned();
    let named_task = serde_json::json!({ "Name": task });
    for (variable, value) in known_env(&named_task, namespace, text(job, "ID"), group) {
        name = name.replace(&format!("${{{variable}}}"), &value);
    }
    name.replace("${JOB}", text(job, "ID"))
        .replace("${TASKGROUP}", group)
        .replace("${TASK}", task)
}

/// A service of one of the user's jobs.
struct Registration {
    name: String,
    is_in_nomad: bool,
    is_in_mesh: bool,
    namespace: String,
    tags: String,
    place: String,
}

/// Checks that each service that a template asks for is registered where the template looks. `place` returns the place
/// of a setting in the job with this position.
pub fn check_services(
    jobs: &mut [&mut FittedJob],
    features: &ClusterFeatures,
    place: &dyn Fn(usize, &JobSettingPath) -> String,
) {
    let (mut registered, mut has_gateway) = (Vec::new(), false);
    let mut catalog = features.services.clone();
    for (index, fitted) in jobs.iter().enumerate() {
        let job = &fitted.written;
        for (setting_path, service) in list(job, "TaskGroups").iter().flat_map(services) {
            has_gateway |= !service["Connect"]["Gateway"]["Terminating"].is_null();
            let name = registered_name(service, job, fitted.namespace(), &setting_path);
            catalog
                .entry(name.clone())
                .or_default()
                .insert(fitted.namespace().to_owned());
            registered.push(Registration {
                name,
                is_in_nomad: service["Provider"] == "nomad",
                is_in_mesh: !service["Connect"].is_null(),
                namespace: namespace(job).to_owned(),
                tags: format!("{}{}", service["Tags"], service["CanaryTags"]),
                place: place(index, &setting_path.join("provider")),
            });
        }
    }
    for job in jobs {
        if !features.has_consul() {
            warn_of_other_namespaces(job, &catalog);
        }
        let (written, changes) = (&job.written, &mut job.changes);
        let here = namespace(&job.job);
        for (setting_path, name) in super::upstreams::destinations(written) {
            let named = registered.iter().filter(|service| service.name == name);
            match named.max_by_key(|service| service.is_in_mesh) {
                None => changes.assume(setting_path, Assumption::Service(name.to_owned()), ""),
                Some(service) if !service.is_in_mesh && !has_gateway => {
                    let place = &service.place;
                    let why = format!(
                        "the service `{name}` ({place}) has no `sidecar_service`, so this upstream reaches nothing"
                    );
                    changes.conflict(true, setting_path, place, why);
                }
                Some(_) => {}
            }
        }
        for query in in_namespace(written, here) {
            let Some(name) = query.service() else {
                continue;
            };
            let named = registered.iter().filter(|service| service.name == name);
            let reasons: Option<Vec<_>> = named
                .map(|service| Some((service, service.why_not_found(&query, namespace(written))?)))
                .collect();
            match reasons.as_deref() {
                Some([(service, why), ..]) => changes.conflict(
                    // In place of Consul, Nomad's own catalog would find it.
                    !features.has_consul()
                        && (!service.is_in_nomad || query.call.function == "service"),
                    query.spot(),
                    &service.place,
                    format!("{why}, so the template finds nothing"),
                ),
                Some([]) if !catalog.get(name).is_some_and(|all| all.contains(here)) => {
                    changes.assume(query.spot(), Assumption::Service(name.to_owned()), "")
                }
                _ => {}
            }
        }
    }
}

pub(super) fn namespace(job: &Value) -> &str {
    text_or(job, "Namespace", DEFAULT_NAMESPACE)
}

impl Registration {
    fn why_not_found(&self, query: &TemplateQuery<'_>, namespace: &str) -> Option<String> {
        let (Self { name, place, .. }, function) = (self, &query.call.function);
        if self.is_in_nomad != (function == "nomadService") {
            let (asked, used) = if self.is_in_nomad {
                ("Consul", "Nomad")
            } else {
                ("Nomad", "Consul")
            };
            return Some(format!(
                "`{function}` looks for `{name}` in {asked}, but it is registered in {used} ({place})"
            ));
        }
        if self.is_in_nomad && self.namespace != namespace {
            return Some(format!(
                "`{function}` looks only in the namespace `{namespace}`, but `{name}` is in `{}` ({place})",
                self.namespace
            ));
        }
        let (tag, _) = query.path().rsplit_once('.')?;
        let has_tag = self.tags.contains(&format!("\"{tag}\"")) || self.tags.contains("${");
        (!has_tag).then(|| format!("the service `{name}` has no tag `{tag}` ({place})"))
    }
}

/// Returns the Consul services that the templates and upstreams of a job look for.
fn wanted_consul_services(job: &Value, namespace: &str) -> Vec<(JobSettingPath, String)> {
    let mut wanted = Vec::new();
    for (setting_path, name) in super::upstreams::destinations(job) {
        wanted.push((setting_path, name.to_owned()));
    }
    for query in in_namespace(job, namespace) {
        if let Some(name) = query.service()
            && query.asks_consul()
        {
            wanted.push((query.spot(), name.to_owned()));
        }
    }
    wanted
}

/// Returns the other namespace that has all registered services which a job looks for in Consul.
///
/// Consul finds the services of all Nomad namespaces. Nomad's own catalog, which replaces it, does not.
pub(super) fn namespace_of_consul_services<'f>(
    job: &Value,
    features: &'f ClusterFeatures,
) -> Option<&'f String> {
    if features.has_consul() {
        return None;
    }
    let here = namespace(job);
    let providers: Vec<&BTreeSet<String>> = wanted_consul_services(job, here)
        .iter()
        .filter_map(|(_, name)| features.services.get(name))
        .collect();
    if providers.iter().all(|namespaces| namespaces.contains(here)) {
        return None;
    }

    features.namespaces.iter().find(|other| {
        providers
            .iter()
            .all(|namespaces| namespaces.contains(*other))
    })
}

/// Warns of the Consul services that a job cannot find, because no single namespace has them all yet.
fn warn_of_other_namespaces(job: &mut FittedJob, catalog: &BTreeMap<String, BTreeSet<String>>) {
    let here = namespace(&job.job);
    for (setting_path, name) in wanted_consul_services(&job.written, here) {
        if catalog.get(&name).is_some_and(|all| !all.contains(here)) {
            let why = format!(
                "the service `{name}` is in another namespace, where it is found only with {}",
                UserOption::Consul
            );
            job.changes.warn(setting_path, why);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_path_that_depends_on_the_client_is_unknown() {
        for (variable, path) in [
            ("node.unique.id", ""),
            ("NOMAD_ALLOC_ID", ""),
            ("NOMAD_TASK_NAME", "certs/t/pem"),
            ("UNSET", "certs//pem"),
        ] {
            let data = format!(r#"{{{{ key (env "{variable}" | printf "certs/%s/pem") }}}}"#);
            let task = json!({ "Name": "t", "Templates": [{ "EmbeddedTmpl": data }] });
            let job = json!({ "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
            assert_eq!(of_job(&job)[0].path(), path, "{variable}");
        }
    }
}
