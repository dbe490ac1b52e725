//! Injects a fault outside of a scenario. It stays until it is healed.

use std::sync::Arc;

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::Recorder;

use crate::fault::AnyFault;
use crate::pick::Pick;
use crate::step::journal::{Journal, RunChange};
use crate::step::{Ledger, Scene, StepError, inject_and_check};

/// Injects a fault, records it in the cluster's journal, and checks its effect. Returns the agents.
///
/// # Errors
/// If no agent can be chosen, or the fault has no effect. What was changed until then is in the journal.
pub async fn inject_and_keep(
    target: &dyn Target,
    fault: AnyFault,
    on: &Pick,
) -> Result<Vec<AgentName>, StepError> {
    let journal = target
        .journal()
        .map(|path| Journal::open(&path))
        .transpose()?;
    let ledger = Ledger::default();
    for entry in journal.iter().flat_map(Journal::remaining).rev() {
        if let RunChange::Inject { fault, agent } = entry.change {
            ledger.add(fault, &agent);
        }
    }
    let mut scene = Scene::new(target, Recorder::new(None), ledger, rand::random());
    if matches!(on, Pick::Named(_)) {
        scene.agents = scene.everywhere();
    }
    inject_and_check(&scene.journaled(journal.map(Arc::new)), fault, on).await
}
