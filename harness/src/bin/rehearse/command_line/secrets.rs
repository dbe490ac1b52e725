//! Decides which values of options are secret.

use std::path::Path;

use nomad_harness::from::values::secret_variables;
use nomad_harness::runs::ScenarioSelection;
use nomad_harness::secrets::{add_from_file, add_header, is_public_header};
use rehearse_hcl::encoding::read_text;
use rehearse_nomad::secrets::{MASK, RunSecrets, is_secret_name, password_in};

use super::effect::{CommandInvocation, is_in};
use super::repeat::changed_options;
use super::settings::PresetOption;

/// Returns the values that reports must not contain. Names and paths stay, so that the run can be repeated.
pub fn of(invocation: &CommandInvocation) -> RunSecrets {
    let configuration = invocation.chosen_configuration();
    let sensitive = configuration.map(secret_variables).unwrap_or_default();
    let mut secrets = RunSecrets::default();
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
        let (name, value) = text.split_once('=').unwrap_or_default();
        secrets.add_public(option);
        match meaning(option, name, invocation) {
            "var" if sensitive.iter().any(|known| known == name) => secrets.add(value),
            option => add_option(&mut secrets, option, &text),
        }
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
    } else if is_in("vault-secret nomad-var consul-key job-var", option) {
        secrets.add_public(name);
    }
    match option {
        "vault-secret" | "nomad-var" | "consul-key" | "job-var" => secrets.add(value),
        "request-header" => add_header(secrets, text),
        // The other values of these become the agents' settings, which `compare` must see.
        "var" | "assume" | "set" if is_secret_name(name) => secrets.add(value),
        // The command itself reports a file that cannot be read. A pipe can be read only once.
        "var-file" if Path::new(text).is_file() => {
            add_from_file(secrets, &read_text(text.as_ref()).unwrap_or_default());
        }
        _ => secrets.add(password_in(text).unwrap_or_default()),
    }
}

/// Replaces the secrets in the values of `rehearse.hcl` and the environment. These are the values that a `rerun:` line
/// leaves out.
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
            "var" => "job-var",
            option => option,
        };
        for text in &mut preset.values {
            *text = match (start_before_secret(option, text, &known), password_in(text)) {
                (None, _) => continue,
                // The rest of a URL shows which server it is.
                (Some(""), Some(password)) => {
                    known.hidden(&text.replace(&format!(":{password}@"), &format!(":{MASK}@")))
                }
                (Some(start), _) => format!("{start}{MASK}"),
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
    let (name, _) = text.split_once('=').unwrap_or_default();
    let option = match meaning(option, name, invocation) {
        // Terraform's values are treated like those of jobs.
        "var" if invocation.chosen_configuration().is_some() => "job-var",
        option => option,
    };
    start_before_secret(option, text, known)
}

fn start_before_secret<'t>(option: &str, text: &'t str, known: &RunSecrets) -> Option<&'t str> {
    let separator = if option == "request-header" { ':' } else { '=' };
    let (name, value) = text.split_once(separator).unwrap_or(("", text));
    let is_count_or_switch = value.parse::<u8>().is_ok() || value.parse::<bool>().is_ok();
    let is_harmless = is_count_or_switch && !is_secret_name(name);
    let has_password = password_in(text).is_some();
    let is_secret = match option {
        "vault-secret" | "nomad-var" => true,
        "consul-key" | "job-var" | "assume" => !is_harmless,
        "var" | "set" => is_secret_name(name) || has_password || known.are_in(value),
        "request-header" => !is_public_header(name),
        "check" | "render" | "request" | "request-expect" if known.are_in(text) => return Some(""),
        _ => return has_password.then_some(""),
    };
    (is_secret && !value.is_empty()).then(|| &text[..text.len() - value.len()])
}

/// For `job test`, a `--var` that no scenario declares is a `--job-var`.
fn meaning<'o>(option: &'o str, name: &str, invocation: &CommandInvocation) -> &'o str {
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
