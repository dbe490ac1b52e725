//! Gives the sample jobs of a built-in scenario names that no other run has.

use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::step::{ApiCallStep, Step};
use serde_json::Value;

/// Adds a suffix wherever a step refers to a job. The cluster adds it to the jobs that are submitted.
pub(super) fn add_suffix(steps: &mut [Step], suffix: &str) {
    for step in steps {
        add_suffix(step.inner_mut(), suffix);
        if let Some(job) = step.job_mut() {
            *job += suffix;
        }
        let agents = match step {
            Step::Call(call) => {
                add_in_call(call, suffix);
                call.at.as_mut()
            }
            Step::Expect(expect) => expect.that.agents_mut(),
            _ => step.agents_mut(),
        };
        if let Some(AgentSelector::NodeRunning { job } | AgentSelector::ConsulBeside { job }) =
            agents
        {
            *job += suffix;
        }
    }
}

fn add_in_call(call: &mut ApiCallStep, suffix: &str) {
    const JOB_PATH: &str = "/v1/job/";
    if let Some(rest) = call.path.strip_prefix(JOB_PATH) {
        let end = JOB_PATH.len() + rest.find(['/', '?']).unwrap_or(rest.len());
        call.path.insert_str(end, suffix);
    }
    if let Some(Value::String(id)) = call.check.get_mut("ID") {
        *id += suffix;
    }
    if let Some(Value::String(id)) = call
        .body
        .as_mut()
        .and_then(|body| body.pointer_mut("/Job/ID"))
    {
        *id += suffix;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_names_of_the_jobs_change() {
        for mut scenario in rehearse_scenario::scenario::built_in() {
            let before = format!("{:?}", scenario.steps);
            add_suffix(&mut scenario.steps, "-a1b2c3");
            let after = format!("{:?}", scenario.steps);
            assert_eq!(after.replace("-a1b2c3", ""), before, "{}", scenario.name);
            for old in [
                "job: \"whoami\"",
                "/v1/job/whoami\"",
                "/v1/job/whoami?",
                "/v1/job/whoami/",
            ] {
                assert!(!after.contains(old), "{}: {old}", scenario.name);
            }
        }
    }
}
