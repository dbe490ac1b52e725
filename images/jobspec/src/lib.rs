//! Internal to `nomad-harness`: any release may change this crate.
//!
//! Nomad's jobs without a running agent: their types, job files, templates, schedules and constraints.
//!
//! Checks of job files on the host and the simulated agent both use it. It contains no network code.

pub mod clock;
pub mod config;
pub mod constraint;
pub mod driver_options;
mod hcl1_tokens;
pub mod jobspec;
pub mod periodic;
pub mod relay;
pub mod template;
pub mod types;
pub mod version;
pub mod wildcard;

/// The path of the program in containers. Jobs use it.
pub const BUILT_IN: &str = "/usr/local/bin/rehearse-agent";

/// The placeholder for a text that may be a secret. Programs check the length of keys, so it has 32 hexadecimal digits.
/// It begins with a letter, so that it also works as a name.
pub const SECRET_PLACEHOLDER: &str = "facade0123456789abcdef0123456789";
/// The placeholder for a name, or for a part of one. Nomad limits the length of some.
pub const NAME_PLACEHOLDER: &str = "made-up";

/// Environment variable with the factor by which Nomad's own timers run faster.
pub const TIME_SCALE: &str = "REHEARSE_TIME_SCALE";

/// Options in the `config` block of `raw_exec` that Nomad supports, but the simulator does not.
pub const RAW_EXEC_NOT_SIMULATED: &[&str] = &[
    "cgroup_v1_override",
    "cgroup_v2_override",
    "denied_envvars",
    "oom_score_adj",
    "work_dir",
];

/// Formats several errors like Go's `multierror`.
pub fn multierror(errors: &[String]) -> String {
    let noun = if errors.len() == 1 { "error" } else { "errors" };
    let mut text = format!("{} {noun} occurred:", errors.len());
    for error in errors {
        text.push_str("\n\t* ");
        text.push_str(error);
    }
    text.push_str("\n\n");
    text
}

/// Removes all nulls. For the API, a null means the same as a missing value.
pub fn drop_nulls(value: &mut serde_json::Value) {
    match value {
        serde_json::Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        serde_json::Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(drop_nulls);
        }
        _ => {}
    }
}
