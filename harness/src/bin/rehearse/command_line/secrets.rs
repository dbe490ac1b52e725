//! Decides which values of options are secret.

use nomad_harness::runs::ScenarioSelection;
use nomad_harness::secrets::{add_header, is_public_header};
use rehearse_nomad::secrets::{MASK, RunSecrets, with_hosts_only};
use rehearse_nomad::setting::SettingPath;
use serde_json::Value;

use super::effect::{CommandInvocation, is_in};
use super::repeat::changed_options;
use super::settings::PresetOption;

/// Returns the values that reports must not contain. Names and paths stay, so that the run can be repeated. The values
/// of Terraform's variables come from its configuration.
pub fn of(invocation: &CommandInvocation) -> RunSecrets {
    let mut secrets = invocation.job_secrets.clone();
    // A `--var` may have given its value to a step.
    for scenario in &invocation.scenarios {
        secrets.add_all(&scenario.secrets());
    }
    for pattern in [
        invocation.values("patterns"),
        invocation.values("job_files"),
    ]
    .concat()
    {
        secrets.add_public(&pattern.to_string_lossy());
    }
    for (option, text) in changed_options(invocation) {
        let text = text.unwrap_or_default();
        secrets.add_public(option);
        add_option(&mut secrets, meaning(option, &text, invocation), &text);
    }
    secrets
}

fn add_option(secrets: &mut RunSecrets, option: &str, text: &str) {
    let (name, value) = text.split_once('=').unwrap_or_default();
    if is_in(
        "job client-files job-var-file var-file from new-version nomad-binary cluster",
        option,
    ) {
        secrets.add_public(text);
    }
    match option {
        "vault-secret" | "nomad-var" | "consul-key" | "job-var" => {
            secrets.add_public(name);
            secrets.add(value);
        }
        "request-header" => add_header(secrets, text),
        "set" => secrets.add_setting(name, value),
        "releases" | "program" if !text.contains("://") => {
            secrets.add_urls_in(&format!("https://{text}"));
        }
        "releases" | "program" => secrets.add_whole_urls_in(text),
        _ => secrets.add_urls_in(text),
    }
}

/// Replaces the secrets in the values of `rehearse.hcl` and the environment. Of a URL, only the host is left.
pub fn hide_in_presets(presets: &mut [PresetOption]) {
    let mut known = RunSecrets::default();
    for preset in presets.iter() {
        for text in &preset.values {
            add_option(&mut known, &preset.option, text);
        }
    }

    for preset in presets {
        // Without a command line, any `--var` may be one of Terraform or of a job.
        let option = match preset.option.as_str() {
            "var" | "old-var" | "with-var" => "job-var",
            option => option,
        };
        for text in &mut preset.values {
            *text = match start_before_secret(option, text) {
                Some(start) => format!("{start}{MASK}"),
                None => known.hidden(&with_hosts_only(text)),
            };
        }
    }
}

/// Returns the start of an option's value, if the rest must not be repeated. Here, a secret may have any length.
pub fn text_before_secret<'t>(
    option: &str,
    text: &'t str,
    invocation: &CommandInvocation,
    known: &RunSecrets,
) -> Option<&'t str> {
    let option = match meaning(option, text, invocation) {
        // Terraform's values are treated like those of jobs.
        "var" if invocation.chosen_configuration().is_some() => "job-var",
        "var" if sets_secret_of_scenario(text, invocation) => "job-var",
        option => option,
    };
    let start = start_before_secret(option, text).filter(|start| {
        // Reports show the image of a task anyway.
        option != "job-var" || !known.is_name(&text[start.len()..])
    });
    start.or_else(|| {
        let name = text
            .split_inclusive('=')
            .next()
            .filter(|_| is_in("var set", option));
        let name = name.filter(|name| !known.are_in(name));
        known.are_in(text).then(|| name.unwrap_or_default())
    })
}

fn sets_secret_of_scenario(text: &str, invocation: &CommandInvocation) -> bool {
    let (name, _) = text.split_once('=').unwrap_or_default();
    let mut variables = invocation.scenarios.iter().flat_map(|it| &it.variables);
    variables.any(|variable| {
        variable.name == name
            && variable.is_secret
            && matches!(variable.value, Some(Value::String(_)))
    })
}

/// Returns the start of an option's value, if the option itself makes the rest a secret.
fn start_before_secret<'t>(option: &str, text: &'t str) -> Option<&'t str> {
    if option == "render" {
        return Some("");
    }

    let separator = if option == "request-header" { ':' } else { '=' };
    let (name, value) = text.split_once(separator).unwrap_or(("", text));
    let is_count_or_switch = value.parse::<u8>().is_ok() || value.parse::<bool>().is_ok();
    let is_secret = match option {
        "vault-secret" | "nomad-var" => true,
        "consul-key" | "job-var" | "assume" => !is_count_or_switch,
        "set" => {
            let setting = SettingPath::parse(name);
            setting.is_secret() || setting.is_free_form() && !is_count_or_switch
        }
        "request-header" => !is_public_header(name),
        _ => false,
    };
    (is_secret && !value.is_empty()).then(|| &text[..text.len() - value.len()])
}

/// For `job test`, a `--var` that no scenario declares is a `--job-var`.
fn meaning<'o>(option: &'o str, text: &str, invocation: &CommandInvocation) -> &'o str {
    let (name, _) = text.split_once('=').unwrap_or_default();
    if option == "old-var"
        || option == "var"
            && invocation.name == "job test"
            && !ScenarioSelection::app_variables().contains(name)
    {
        "job-var"
    } else {
        option
    }
}
