//! Finds out why the default release of Nomad is too old for a command, which then gets the newest known one. Each reason
//! continues "choosing Nomad X instead of the default, Y, because".

use rehearse_cluster::engine::{DEFAULT_VERSION, release};
use rehearse_nomad::agent_config::fault;
use rehearse_plan::job_check::{self, CheckOptions, JobFinding, JobFindingSeverity};
use rehearse_scenario::runner::UserAgentConfig;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{Step, Submit};
use semver::Version;

/// `check` returns the findings of `job check` for a version. A mistake that the newest version rejects, too, is no reason.
pub fn for_job(check: impl Fn(&Version) -> Vec<JobFinding>) -> Option<String> {
    let mut errors = check(&DEFAULT_VERSION);
    errors.retain(|finding| finding.severity == JobFindingSeverity::Error);
    if errors.is_empty() {
        return None;
    }

    for remaining in check(&release::newest()) {
        if remaining.severity == JobFindingSeverity::Error {
            errors.retain(|error| error.place != remaining.place);
        }
    }
    let error = errors.first()?;
    let (file, line, message) = (&error.file, error.place?.line, &error.message);
    Some(rehearse_nomad::escape::line(&format!(
        "that rejects line {line} of {file}: {message}"
    )))
}

/// Looks at its `needs`, and at the jobs and settings of its steps.
pub fn for_scenario(scenario: &Scenario) -> Option<String> {
    if !scenario.runs_on(&release::newest()) {
        return None;
    }
    if let Some(wanted) = &scenario.nomad
        && !scenario.runs_on(&DEFAULT_VERSION)
    {
        return Some(format!("scenario `{}` needs Nomad {wanted}", scenario.name));
    }
    scenario.all_steps().into_iter().find_map(for_step)
}

fn for_step(step: &Step) -> Option<String> {
    let Submit { name, hcl, .. } = match step {
        Step::Submit(submit) => submit,
        Step::Configure(change) => return change.keys().find_map(for_setting),
        _ => return None,
    };
    for_job(|version| {
        let options = CheckOptions {
            version: Some(version.clone()),
            ..CheckOptions::default()
        };
        job_check::check(&format!("job `{name}`"), hcl, &options).findings
    })
}

/// Looks at the files that the user data of `--from` has written.
pub fn for_agents(agents: &[UserAgentConfig]) -> Option<String> {
    let mut keys = agents.iter().flat_map(UserAgentConfig::keys);
    keys.find_map(|key| for_setting(&key))
}

fn for_setting(key: &str) -> Option<String> {
    if fault(key, Some(&DEFAULT_VERSION)).is_none()
        || fault(key, Some(&release::newest())).is_some()
    {
        return None;
    }
    Some(rehearse_nomad::escape::line(&format!(
        "that lacks the setting `{key}`"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_built_in_scenario_needs_a_version_that_has_never_run() {
        for scenario in rehearse_scenario::scenario::built_in() {
            assert_eq!(for_scenario(&scenario), None);
        }
    }

    #[test]
    fn only_a_key_that_a_later_version_may_have_is_a_reason() {
        for (text, is_reason) in [
            ("http_disable_http2 = true", true),
            ("client { selinux { enabled = true } }", true),
            ("quantum_scheduling = true", true),
            ("acl { enabeld = true }", false),
            ("server { retry_join = [] }", false),
        ] {
            let agent = UserAgentConfig {
                name: "a".to_owned(),
                files: vec![("/etc/nomad.d/a.hcl".to_owned(), text.to_owned())],
            };
            assert_eq!(for_agents(&[agent]).is_some(), is_reason, "{text}");
        }
    }
}
