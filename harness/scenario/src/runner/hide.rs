//! Removes a run's secrets from its results, before they are printed or written.

use serde_json::Value;

use crate::finding::{Finding, Subject};
use crate::report::FullReport;
use crate::report::allocations::Allocation;
use crate::secrets::RunSecrets;

pub(super) fn in_report(secrets: &RunSecrets, full: &mut FullReport) {
    let FullReport { report, findings } = full;
    in_findings(secrets, findings);
    for text in report.reason.iter_mut().chain(&mut report.again) {
        secrets.hide(text);
    }
    for step in &mut report.steps {
        secrets.hide(&mut step.step);
        secrets.hide(&mut step.seen);
    }
    for agent in report
        .configuration
        .iter_mut()
        .flat_map(|all| &mut all.agents)
    {
        for value in agent.settings.values_mut() {
            in_value(secrets, value);
        }
    }
}

fn in_value(secrets: &RunSecrets, value: &mut Value) {
    match value {
        Value::String(text) => secrets.hide(text),
        Value::Array(items) => items.iter_mut().for_each(|item| in_value(secrets, item)),
        Value::Object(items) => items.values_mut().for_each(|item| in_value(secrets, item)),
        _ => {}
    }
}

pub(super) fn in_findings(secrets: &RunSecrets, findings: &mut [Finding]) {
    for finding in findings {
        for text in finding.remedy.iter_mut().chain([&mut finding.text]) {
            secrets.hide(text);
        }
        finding
            .subjects
            .retain(|subject| !matches!(subject, Subject::Fact(fact) if secrets.are_in(fact)));
        for subject in &mut finding.subjects {
            match subject {
                Subject::Job(name) => secrets.hide(name),
                Subject::Setting {
                    value: Some(value), ..
                } => in_value(secrets, value),
                _ => {}
            }
        }
    }
}

pub(crate) fn in_allocations(secrets: &RunSecrets, allocations: &mut [Allocation]) {
    for task in allocations
        .iter_mut()
        .flat_map(|alloc| alloc.tasks.values_mut())
    {
        let messages = task.events.iter_mut().map(|event| &mut event.message);
        for text in messages.chain(task.output.iter_mut().flatten()) {
            secrets.hide(text);
        }
    }
}
