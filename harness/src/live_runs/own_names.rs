//! Gives the sample jobs of a built-in scenario names that no other run has.

use rehearse_scenario::step::Step;
use serde_json::Value;

/// Adds a suffix wherever a step refers to a job. The cluster adds it to the jobs that are submitted.
pub(super) fn add_suffix(steps: &mut [Step], suffix: &str) {
    for step in steps {
        if let Step::Parallel { steps }
        | Step::ForEach { steps, .. }
        | Step::InRegion { steps, .. } = step
        {
            add_suffix(steps, suffix);
            continue;
        }
        let before = serde_json::json!(step);
        let mut after = before.clone();
        add_in(&mut after, suffix);
        if after != before {
            *step = serde_json::from_value(after)
                .expect("a test does this with all built-in scenarios");
        }
    }
}

fn add_in(value: &mut Value, suffix: &str) {
    const JOB_PATH: &str = "/v1/job/";
    for (key, field) in value.as_object_mut().into_iter().flatten() {
        match (key.as_str(), field) {
            ("job" | "ID", Value::String(id)) => *id += suffix,
            ("path", Value::String(path)) => {
                if let Some(rest) = path.strip_prefix(JOB_PATH) {
                    let end = JOB_PATH.len() + rest.find(['/', '?']).unwrap_or(rest.len());
                    path.insert_str(end, suffix);
                }
            }
            (_, field) => add_in(field, suffix),
        }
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
