//! Removes a run's secrets from its results, before they are printed or written.

use serde_json::Value;

use crate::report::Report;
use crate::report::allocations::Allocation;
use crate::secrets::RunSecrets;

pub(super) fn in_report(secrets: &RunSecrets, report: &mut Report) {
    for text in report
        .reason
        .iter_mut()
        .chain(&mut report.again)
        .chain(&mut report.notes)
    {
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
            if let Value::String(text) = value {
                secrets.hide(text);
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
