//! Data that templates need, but that the cluster does not have. Vault secrets and Consul keys get made-up
//! values in the form that the template expects. Consul services are replaced by Nomad services. Nomad
//! variables are created before the job is registered.

use std::collections::BTreeMap;

use rehearse_jobspec::template::{self, Call};
use rehearse_jobspec::types::Template;
use semver::Version;
use serde_json::{Value, json};

use super::queries::may_need_no_token;
use super::{Assumption, Changes, ClusterFeatures, JobSettingPath};
use crate::json::{list_mut, push, remove_fields, text};

/// The items of each Nomad variable, by the variable's path.
pub type NomadVariables = BTreeMap<String, BTreeMap<String, String>>;

/// Fields of a service's instance that Nomad services also have.
const INSTANCE_FIELDS: &[&str] = &[
    "Address",
    "Datacenter",
    "ID",
    "Name",
    "Node",
    "Port",
    "Tags",
];
/// The first version of Nomad with its own services.
const SERVICES_SINCE: Version = Version::new(1, 3, 0);
/// The value of made-up secrets.
pub(super) const MADE_UP: &str = rehearse_jobspec::SECRET_PLACEHOLDER;

/// Returns the environment variables of a task that are known before it is placed.
pub(super) fn known_env(
    task: &Value,
    namespace: &str,
    job: &str,
    group: &str,
) -> BTreeMap<String, String> {
    let own = task["Env"].as_object().into_iter().flatten();
    let own = own.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())));
    let own = own.filter(|(_, value)| !value.contains("${"));
    let names = [
        ("NOMAD_JOB_ID", job),
        ("NOMAD_JOB_NAME", job),
        ("NOMAD_GROUP_NAME", group),
        ("NOMAD_TASK_NAME", text(task, "Name")),
        ("NOMAD_NAMESPACE", namespace),
        ("NOMAD_REGION", "global"),
        ("NOMAD_ALLOC_INDEX", "0"),
    ];
    let names = names.map(|(key, value)| (key.to_owned(), value.to_owned()));
    own.chain(names).collect()
}

/// Changes the templates of a task.
pub(super) fn fit(
    task: &mut Value,
    (job, group): (&Value, &str),
    features: &ClusterFeatures,
    changes: &mut Changes,
) {
    let setting_path = JobSettingPath::new(&format!("{group}.{}", text(task, "Name")), "");
    let env = known_env(task, super::queries::namespace(job), text(job, "ID"), group);
    let lacks_token = features.has_vault() && task["Vault"].is_null();
    for (index, written) in list_mut(task, "Templates").iter_mut().enumerate() {
        let Ok(mut template) = serde_json::from_value::<Template>(written.clone()) else {
            continue;
        };
        let calls = template::survey(&template, &|name| env.get(name).cloned()).unwrap_or_default();
        let block = setting_path.join(&format!("template[{index}]"));
        // Start with the last call, so that the positions of the others stay valid.
        for call in calls.iter().rev() {
            if lacks_token && may_need_no_token(call) || has_given_response(call, features) {
                let new = response_without_vault(call, &block, features, changes);
                template
                    .embedded_tmpl
                    .replace_range(call.span.clone(), &new);
                continue;
            }
            let Some(new) = replacement(call, &template, features) else {
                continue;
            };
            let (new, answer) = match new {
                Replacement::AsksNomad(new) => (new, "asks Nomad"),
                Replacement::Mock(new) => (new, "gets a mock response"),
            };
            template
                .embedded_tmpl
                .replace_range(call.span.clone(), &new);
            let function = call.function.as_str();
            let path = call.arguments.first().cloned().unwrap_or_default();
            let what = format!("`{function} \"{path}\"` in a template: {answer}");
            let fact = match function {
                "secret" | "secrets" | "pkiCert" if features.has_vault() => {
                    Assumption::VaultEngine(path)
                }
                "secret" | "secrets" | "pkiCert" => Assumption::Vault,
                _ if features.has_consul() => Assumption::Connect,
                _ => Assumption::Consul,
            };
            changes.assume(block.with_text(function), fact, what);
        }
        written["EmbeddedTmpl"] = json!(template.embedded_tmpl);
    }
    replace_vault(task, features, &setting_path, changes);
}

/// Returns whether the user has given the response to a call that only another of Vault's engines could answer.
pub(super) fn has_given_response(call: &Call, features: &ClusterFeatures) -> bool {
    let is_write =
        call.function == "pkiCert" || call.function == "secret" && call.arguments.len() > 1;
    let mut paths = call.arguments.iter().take(1);
    is_write && paths.any(|path| features.production.secrets.contains_key(path))
}

/// Returns the text that replaces a call that Vault would deny here, where all paths are in key/value stores.
fn response_without_vault(
    call: &Call,
    block: &JobSettingPath,
    features: &ClusterFeatures,
    changes: &mut Changes,
) -> String {
    let path = call.arguments.first().cloned().unwrap_or_default();
    let what = format!("`secret \"{path}\"` in a template");
    if let Some(given) = features.production.secrets.get(&path) {
        changes.harmless(&block.owner, format!("{what}: gets your values"));
        // `pkiCert` also has its fields at the top.
        let mut response = json!(given);
        response["Data"] = json!(given);
        return parse_json_call(&response);
    }
    let what = format!("{what}: gets a mock response");
    changes.assume(block.with_text("secret"), Assumption::Secret(path), what);
    made_up_secret(call)
}

fn made_up_secret(call: &Call) -> String {
    if call.answer.is_object() {
        parse_json_call(&call.answer)
    } else {
        parse_json_call(&json!({ "Data": {} }))
    }
}

/// Returns a text as a Go string literal.
fn go_string(text: &str) -> String {
    json!(text).to_string()
}

fn parse_json_call(answer: &Value) -> String {
    format!("parseJSON {}", go_string(&answer.to_string()))
}

/// The text that takes the place of a call.
enum Replacement {
    AsksNomad(String),
    Mock(String),
}

/// Returns `None` if the call stays.
fn replacement(
    call: &Call,
    template: &Template,
    features: &ClusterFeatures,
) -> Option<Replacement> {
    const EMPTY_LIST: &str = "parseJSON \"[]\"";
    let is_answered = match call.function.as_str() {
        // More arguments make it a write, e.g. for a certificate. Vault has only key/value stores here.
        "secret" | "secrets" => features.has_vault() && call.arguments.len() < 2,
        "pkiCert" | "connect" | "caLeaf" | "caRoots" => false,
        _ => features.has_consul(),
    };
    if is_answered {
        return None;
    }
    let mock = match call.function.as_str() {
        "secret" | "pkiCert" => made_up_secret(call),
        "key" => go_string(&made_up_key(call, template)),
        "keyOrDefault" => written_argument(call, template, 1)
            .unwrap_or("\"\"")
            .to_owned(),
        "keyExists" | "keyExistsGet" => "false".to_owned(),
        "service" => match nomad_service_call(call, template, features) {
            Some(new) => return Some(Replacement::AsksNomad(new)),
            None => EMPTY_LIST.to_owned(),
        },
        "nomadVar" | "nomadService" | "nomadServices" | "nomadVarExists" | "nomadVarList"
        | "nomadVarListSafe" => return None,
        "node" => parse_json_call(&call.answer),
        _ => EMPTY_LIST.to_owned(),
    };
    Some(Replacement::Mock(mock))
}

/// Returns the call of `nomadService` that replaces one of `service`, if that is possible.
fn nomad_service_call(
    call: &Call,
    template: &Template,
    features: &ClusterFeatures,
) -> Option<String> {
    let last = call.argument_spans.last();
    let piped = last.is_none_or(|argument| argument.end < call.span.end);
    let has_services = features
        .oldest_nomad()
        .is_none_or(|version| version >= SERVICES_SINCE);
    let has_fields = call
        .fields
        .iter()
        .all(|field| INSTANCE_FIELDS.contains(&field.as_str()));
    if piped || !has_services || !has_fields {
        return None;
    }
    let name = match written_argument(call, template, 0) {
        Some(written) if written.starts_with(['"', '`']) => go_string(service_name(
            call.arguments.first().map_or("", String::as_str),
        )),
        written => written.unwrap_or("\"\"").to_owned(),
    };
    Some(format!("nomadService {name}"))
}

fn written_argument<'t>(call: &Call, template: &'t Template, index: usize) -> Option<&'t str> {
    let span = call.argument_spans.get(index)?;
    template.embedded_tmpl.get(span.clone())
}

/// Returns a value for a key of Consul. In a template of environment variables, a key on a line of its own contains
/// `NAME=value` lines.
pub(super) fn made_up_key(call: &Call, template: &Template) -> String {
    let before = template
        .embedded_tmpl
        .get(..call.span.start)
        .unwrap_or_default();
    if template.envvars && !before.rsplit('\n').next().unwrap_or_default().contains('=') {
        format!("EXAMPLE={MADE_UP}")
    } else {
        call.answer.as_str().unwrap_or(MADE_UP).to_owned()
    }
}

/// Returns the name in `tag.name@datacenter~near|filter`.
pub(super) fn service_name(query: &str) -> &str {
    let name = query.split(['@', '~', '|', '?']).next().unwrap_or(query);
    name.rsplit('.').next().unwrap_or(name)
}

/// Adds a made-up Vault token to a task that needs one.
fn replace_vault(
    task: &mut Value,
    features: &ClusterFeatures,
    setting_path: &JobSettingPath,
    changes: &mut Changes,
) {
    if task["Vault"].is_null() || features.has_vault() {
        return;
    }
    let what = "Vault: its token is a placeholder";
    changes.assume(setting_path.join("vault"), Assumption::Vault, what);
    if task["Vault"]["Env"] != false {
        if !task["Env"].is_object() {
            task["Env"] = json!({});
        }
        task["Env"]["VAULT_TOKEN"] = json!(MADE_UP);
    }
    let file = json!({
        "DestPath": "secrets/vault_token",
        "EmbeddedTmpl": MADE_UP,
        "ChangeMode": "noop",
    });
    push(&mut task["Templates"], file);
    remove_fields(task, &["Vault"]);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn adapted(templates: &[&str]) -> (Value, Vec<String>, NomadVariables) {
        let template = |text: &&str| json!({ "EmbeddedTmpl": text, "DestPath": "local/a" });
        let templates: Vec<Value> = templates.iter().map(template).collect();
        let mut task = json!({ "Name": "t", "Vault": { "Env": true }, "Templates": templates });
        let mut changes = Changes::default();
        fit(
            &mut task,
            (&json!({ "ID": "web" }), "g"),
            &ClusterFeatures::default(),
            &mut changes,
        );
        let job = json!({ "ID": "web", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
        let variables = crate::adapt::provided::needed_variables(&job);
        let notes_as_text = changes
            .differences()
            .iter()
            .map(ToString::to_string)
            .collect();
        (task, notes_as_text, variables)
    }

    #[test]
    fn calls_to_vault_and_consul_are_replaced_by_made_up_values() {
        for (text, expected) in [
            (
                "{{ with secret \"kv/web\" }}{{ .Data.data.password }}{{ end }}",
                "{{ with parseJSON \"{\\\"Data\\\":{\\\"data\\\":{\\\"password\\\":\\\"MADE_UP\\\"}}}\" }}{{ .Data.data.password }}{{ end }}",
            ),
            (
                "a={{ key \"a/b\" }} {{ keyOrDefault \"c\" \"5\" }}",
                "a={{ \"MADE_UP\" }} {{ \"5\" }}",
            ),
            (
                "{{ range service \"http.db@dc2|any\" }}{{ .Address }}:{{ .Port }}{{ end }}",
                "{{ range nomadService \"db\" }}{{ .Address }}:{{ .Port }}{{ end }}",
            ),
            (
                "{{ range service \"db\" }}{{ .NodeAddress }}{{ end }}",
                "{{ range parseJSON \"[]\" }}{{ .NodeAddress }}{{ end }}",
            ),
            (
                "{{ range $t, $s := services | byTag }}{{ $t }}{{ end }}",
                "{{ range $t, $s := parseJSON \"[]\" }}{{ $t }}{{ end }}",
            ),
            ("{{ env \"A\" }}", "{{ env \"A\" }}"),
        ] {
            let (task, _, _) = adapted(&[text]);
            let expected = expected.replace("MADE_UP", MADE_UP);
            assert_eq!(task["Templates"][0]["EmbeddedTmpl"], expected);
        }
    }

    #[test]
    fn a_key_on_a_line_of_its_own_becomes_a_variable() {
        let text = "A={{ key \"a\" }}\n{{ key \"b\" }}\n";
        let template = json!({ "EmbeddedTmpl": text, "DestPath": "local/a", "Envvars": true });
        let mut task = json!({ "Name": "t", "Templates": [template] });
        let mut changes = Changes::default();
        fit(
            &mut task,
            (&json!({ "ID": "web" }), "g"),
            &ClusterFeatures::default(),
            &mut changes,
        );
        let expected =
            "A={{ \"MADE_UP\" }}\n{{ \"EXAMPLE=MADE_UP\" }}\n".replace("MADE_UP", MADE_UP);
        assert_eq!(task["Templates"][0]["EmbeddedTmpl"], expected);
    }

    #[test]
    fn variables_of_templates_are_collected_with_their_keys() {
        let (task, notes_as_text, variables) = adapted(&[
            "{{ with nomadVar \"nomad/jobs/web\" }}{{ .user }}{{ .password.Value }}{{ end }}",
            "{{ with nomadVar (print \"nomad/jobs/\" (env \"NOMAD_JOB_ID\") \"/x\") }}{{ range .Tuples }}{{ .K }}{{ end }}{{ end }}",
        ]);
        let made = |keys: &[&str]| -> BTreeMap<String, String> {
            let made = keys
                .iter()
                .map(|key| ((*key).to_owned(), MADE_UP.to_owned()));
            made.collect()
        };
        let expected = NomadVariables::from([
            ("nomad/jobs/web".to_owned(), made(&["password", "user"])),
            ("nomad/jobs/web/x".to_owned(), made(&[])),
        ]);
        assert_eq!(variables, expected);
        assert!(task["Vault"].is_null());
        assert_eq!(task["Env"]["VAULT_TOKEN"], MADE_UP);
        assert_eq!(notes_as_text, ["`g.t`: Vault: its token is a placeholder",]);
    }
}
