//! Injects a fault outside of a scenario. It stays until it is healed.

use std::sync::Arc;

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::TimelineRecorder;

use crate::fault::Fault;
use crate::pick::AgentSelector;
use crate::step::journal::{RunChange, RunJournal};
use crate::step::{ActiveFaults, StepContext, StepError, inject_and_check};

/// Injects a fault, records it in the cluster's journal, and checks its effect. Returns the agents.
///
/// Fails if no agent can be chosen, or the fault has no effect. What was changed until then is in the journal.
pub async fn inject_and_keep(
    target: &dyn Target,
    fault: Fault,
    on: &AgentSelector,
) -> Result<Vec<AgentName>, StepError> {
    let journal = target
        .journal()
        .map(|path| RunJournal::open(&path))
        .transpose()?;
    let active_faults = ActiveFaults::default();
    for entry in journal.iter().flat_map(RunJournal::remaining).rev() {
        if let RunChange::Inject { fault, agent } = entry.change {
            active_faults.add(fault, &agent);
        }
    }
    let mut context = StepContext::new(
        target,
        TimelineRecorder::new(None),
        active_faults,
        rand::random(),
    );
    if matches!(on, AgentSelector::Named(_)) {
        context.agents = context.everywhere();
    }
    inject_and_check(&context.journaled(journal.map(Arc::new)), fault, on).await
}
