//! Sums up what the tries of a case have done to each group.

use std::collections::BTreeMap;

use rehearse_nomad::lists::tally;

use super::attempt::{Attempt, Shortfall};
use super::census::Census;
use super::result::{CapacityCase, CapacityEvent, EffectKind, GroupEffect, GroupName};
use super::stored::{Doubt, Scheduler};

const NO_ATTEMPT: &str = "the scheduler has not looked for a place, as it may during a deployment";
const HELD_ROOM: &str =
    "instances that were stopped keep their room here, because no client reports their end";
const DRAINED_BATCH: &str =
    "a drain stops batch work at its deadline, and Nomad 1.11 and later do not replace it then";

/// The census, and what is known of its limits.
pub(super) struct Effects<'e> {
    pub census: &'e Census,
    /// Whether instances were stopped on the copy before any try.
    pub holds_room: bool,
    /// Whether the loss may be a drain, after which Nomad does not replace batch work.
    pub may_end_batch: bool,
}

impl Effects<'_> {
    /// `lost` are positions in the census.
    pub fn case(&self, event: CapacityEvent, lost: &[usize], attempts: &[Attempt]) -> CapacityCase {
        let mut all = BTreeMap::<(GroupName, EffectKind), GroupEffect>::new();
        for effect in attempts.iter().flat_map(|attempt| self.of_one(attempt)) {
            all.entry((effect.name.clone(), effect.kind))
                .and_modify(|earlier| {
                    earlier.tries += 1;
                    earlier.instances = earlier.instances.max(effect.instances);
                })
                .or_insert(effect);
        }

        let moving = self.census.moving(lost).map(|instance| &instance.group);
        for (name, instances) in tally(moving) {
            let is_batch = self.census.groups[name].scheduler == Scheduler::Batch;
            let reason = match self.doubt(name) {
                Some(doubt) => doubt.reason(),
                None if is_batch && self.may_end_batch => DRAINED_BATCH,
                None => continue,
            };
            let effect = self.effect(name, EffectKind::Unjudged, instances, reason.to_owned());
            let effect = all.entry((name.clone(), effect.kind)).or_insert(effect);
            effect.instances = instances;
            effect.tries = attempts.len();
        }
        CapacityCase {
            event,
            tries: attempts.len(),
            servers: None,
            effects: all.into_values().collect(),
        }
    }

    fn of_one(&self, attempt: &Attempt) -> Vec<GroupEffect> {
        let mut all = Vec::new();
        for (name, &instances) in &attempt.preempted {
            all.push(self.effect(name, EffectKind::Preempted, instances, String::new()));
        }
        for (name, shortfall) in &attempt.down {
            let (kind, reason) = self.explain(name, shortfall, attempt);
            all.push(self.effect(name, kind, shortfall.instances, reason));
        }
        all
    }

    fn explain(
        &self,
        name: &GroupName,
        shortfall: &Shortfall,
        attempt: &Attempt,
    ) -> (EffectKind, String) {
        let is_preempted = attempt.preempted.contains_key(name);
        let Some(refusal) = &shortfall.refusal else {
            let (kind, why) = match self.doubt(name) {
                _ if is_preempted => (EffectKind::Unplaced, "it is preempted"),
                Some(doubt) => (EffectKind::Unjudged, doubt.reason()),
                None => (EffectKind::Unjudged, NO_ATTEMPT),
            };
            return (kind, why.to_owned());
        };

        let reason = refusal.reason.clone();
        let doubted = |why| (EffectKind::Unjudged, format!("{why}; here: {reason}"));
        if self.doubt(name) == Some(Doubt::CsiVolume) {
            doubted(Doubt::CsiVolume.reason())
        } else if !refusal.lacks_room {
            (EffectKind::Pinned, reason)
        } else if (self.holds_room || attempt.holds_room) && !is_preempted {
            doubted(HELD_ROOM)
        } else {
            (EffectKind::Unplaced, reason)
        }
    }

    fn doubt(&self, name: &GroupName) -> Option<Doubt> {
        self.census.groups.get(name)?.doubt
    }

    pub fn effect(
        &self,
        name: &GroupName,
        kind: EffectKind,
        instances: usize,
        reason: String,
    ) -> GroupEffect {
        let group = self.census.groups.get(name);
        GroupEffect {
            name: name.clone(),
            kind,
            instances,
            of: group.map_or(0, |group| group.instances),
            tries: 1,
            reason,
            accepted: false,
        }
    }
}
