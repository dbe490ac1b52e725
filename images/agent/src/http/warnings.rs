//! Nomad's warnings about a job that it accepts anyway (`Warnings` in the responses for registering,
//! planning and validating a job).

use rehearse_jobspec::jobspec::warnings::{promotes_only_some, without_shutdown_delay};
use rehearse_jobspec::types::Job;
use rehearse_jobspec::version;
use semver::Version;

/// Returns the warnings about a job.
pub(super) fn of(job: &Job) -> Vec<String> {
    let mut warnings = Vec::new();
    if version::followed() >= Version::new(2, 0, 1) {
        warnings.extend(job.task_groups.iter().flat_map(without_shutdown_delay));
    }
    if promotes_only_some(job) {
        let text = "auto_promote must be true for all groups to enable automatic promotion";
        warnings.push(text.to_owned());
    }
    if job.periodic.as_ref().is_some_and(|p| !p.spec.is_empty()) {
        let text = "cron is deprecated and may be removed in a future release. Use crons instead";
        warnings.push(text.to_owned());
    }
    warnings
}

/// Joins the warnings as Nomad does; empty if there are none.
pub(super) fn joined(warnings: &[String]) -> String {
    let noun = match warnings.len() {
        0 => return String::new(),
        1 => "warning",
        _ => "warnings",
    };
    let lines: String = warnings
        .iter()
        .map(|warning| format!("\n* {warning}"))
        .collect();
    format!("{} {noun}:\n{lines}", warnings.len())
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::version::follow_in_this_test;

    use super::*;
    use crate::scheduler::world;

    #[test]
    fn a_missing_shutdown_delay_causes_a_warning_from_2_0_1_on() {
        let service = "service {\n provider = \"nomad\"\n name = \"web\"\n port = \"http\"\n}\n";
        let job = world::job(1, "1", service);
        let expected = "1 warning:\n\n* group \"web\" defines services, but neither the group nor any of its tasks have shutdown_delay set";
        assert_eq!(joined(&of(&job)), expected);
        let waits = world::job(1, "1", &format!("shutdown_delay = \"5s\"\n{service}"));
        assert_eq!(of(&waits), Vec::<String>::new());
        follow_in_this_test(2, 0, 0);
        assert_eq!(joined(&of(&job)), "");
    }
}
