//! A sealed Vault runs, but refuses every request.

use rehearse_nomad::companion::Companion;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, ControlError, Target, Unsupported};
use serde_json::json;

use super::{Effect, FaultWord, Victims, failure};

fn find(target: &dyn Target, name: &AgentName) -> Option<Companion> {
    target
        .companions()
        .into_iter()
        .find(|companion| companion.name == *name)
}

pub(super) const WORD: FaultWord = FaultWord {
    name: "seal",
    about: "seals Vault, which then rejects every request",
    needs: Some(Capability::Vault),
    victims: Victims::Vault,
    takes_down: false,
    inject: |target, name, _| Box::pin(inject(target, name)),
    // Starting Vault unseals it, also if it runs.
    heal: |target, name| target.start(name),
    effect: Effect::Traced(|target, name| Box::pin(trace(target, name))),
};

async fn inject(target: &dyn Target, name: &AgentName) -> Result<(), ControlError> {
    let vault = find(target, name).ok_or_else(|| failure(target, name, "seal", Unsupported))?;
    let sealed = vault.put("sys/seal", &json!({})).await.map(drop);
    sealed.map_err(|error| failure(target, name, "seal", error))
}

async fn trace(target: &dyn Target, name: &AgentName) -> Option<String> {
    let status = find(target, name)?.get("sys/seal-status").await.ok()?;
    (status["sealed"] == true).then(|| "sealed".to_owned())
}
