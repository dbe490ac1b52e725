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
    DefaultRelease(DEFAULT_VERSION).too_old_for_job(check)
}

/// Looks at its `needs`, and at the jobs and settings of its steps.
pub fn for_scenario(scenario: &Scenario) -> Option<String> {
    DefaultRelease(DEFAULT_VERSION).too_old_for_scenario(scenario)
}

/// Looks at the files that the user data of `--from` has written.
pub fn for_agents(agents: &[UserAgentConfig]) -> Option<String> {
    DefaultRelease(DEFAULT_VERSION).too_old_for_agents(agents)
}

/// While it is also the newest known release, there is never a reason. So the tests take an older one.
struct DefaultRelease(Version);

impl DefaultRelease {
    fn too_old_for_job(&self, check: impl Fn(&Version) -> Vec<JobFinding>) -> Option<String> {
        let mut errors = check(&self.0);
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

    fn too_old_for_scenario(&self, scenario: &Scenario) -> Option<String> {
        if !scenario.runs_on(&release::newest()) {
            return None;
        }
        if let Some(wanted) = &scenario.nomad
            && !scenario.runs_on(&self.0)
        {
            return Some(format!("scenario `{}` needs Nomad {wanted}", scenario.name));
        }
        let mut steps = scenario.all_steps().into_iter();
        steps.find_map(|step| self.too_old_for_step(step))
    }

    fn too_old_for_step(&self, step: &Step) -> Option<String> {
        let Submit { name, hcl, .. } = match step {
            Step::Submit(submit) => submit,
            Step::Configure(change) => {
                return change.keys().find_map(|key| self.too_old_for_setting(key));
            }
            _ => return None,
        };
        self.too_old_for_job(|version| {
            let options = CheckOptions {
                version: Some(version.clone()),
                ..CheckOptions::default()
            };
            job_check::check(&format!("job `{name}`"), hcl, &options).findings
        })
    }

    fn too_old_for_agents(&self, agents: &[UserAgentConfig]) -> Option<String> {
        let mut keys = agents.iter().flat_map(UserAgentConfig::keys);
        keys.find_map(|key| self.too_old_for_setting(&key))
    }

    fn too_old_for_setting(&self, key: &str) -> Option<String> {
        if fault(key, Some(&self.0)).is_none() || fault(key, Some(&release::newest())).is_some() {
            return None;
        }
        Some(rehearse_nomad::escape::line(&format!(
            "that lacks the setting `{key}`"
        )))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use rehearse_scenario::scenario;

    use super::*;

    const OLDER: DefaultRelease = DefaultRelease(Version::new(2, 0, 5));

    #[test]
    fn no_built_in_scenario_needs_a_version_that_has_never_run() {
        for scenario in scenario::built_in() {
            assert_eq!(for_scenario(&scenario), None);
        }
    }

    #[test]
    fn a_scenario_needs_a_newer_nomad_for_its_version_its_jobs_or_its_settings() {
        let folder = tempfile::tempdir().unwrap();
        // Before 2.0.6, the shortest delay is 5 s.
        for (name, delay) in [("old", "5s"), ("new", "1s")] {
            let task = "task \"a\" {\ndriver = \"raw_exec\"\nconfig { command = \"/bin/true\" }\n}";
            let job = format!(
                "job \"a\" {{\ngroup \"a\" {{\nreschedule {{ delay = \"{delay}\" }}\n{task}\n}}\n}}"
            );
            std::fs::write(folder.path().join(format!("{name}.nomad.hcl")), job).unwrap();
        }

        for (block, expected) in [
            (r#"needs { nomad = ">= 2.1" }"#, Some("needs Nomad >=2.1")),
            (r#"submit { job = "old.nomad.hcl" }"#, None),
            (
                r#"submit { job = "new.nomad.hcl" }"#,
                Some("line 3 of job `new`"),
            ),
            (
                "configure {\non = leader\nset = { http_disable_http2 = \"true\" }\n}",
                Some("`http_disable_http2`"),
            ),
        ] {
            let text = format!(
                "scenario \"a\" {{\ndescription = \"a\"\n{block}\nexpect \"leader\" {{ within = \"9s\" }}\n}}"
            );
            let scenario = scenario::read("a", &text, Some(folder.path()), &BTreeMap::new());
            let reason = OLDER.too_old_for_scenario(&scenario.unwrap());
            match expected {
                Some(part) => assert!(reason.expect(block).contains(part), "{block}"),
                None => assert_eq!(reason, None),
            }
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
            let reason = OLDER.too_old_for_agents(&[agent]);
            assert_eq!(reason.is_some(), is_reason, "{text}");
        }
    }
}
