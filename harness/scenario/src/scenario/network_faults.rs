//! Finds steps that may give an agent a second network fault, which makes a run inconclusive.

use rehearse_nomad::spec::Role;

use super::ScenarioProblem;
use super::reader::{Reader, Span};
use crate::fault::Fault;
use crate::pick::{AgentSelector, has_role};

/// The agents of a step. For `last` and `each`, it is the choice that they repeat.
#[derive(Clone)]
pub(super) struct Chosen {
    pick: AgentSelector,
    region: Option<String>,
    /// How many faults were injected before. A pick avoids their agents, unless it names them.
    faults_before: usize,
    /// If it is the `each` of a loop: how many loops are around the step.
    each_of: Option<usize>,
}

/// A network fault that is not healed yet, on the agents of one role.
pub(super) struct NetworkFault {
    fault: Fault,
    /// Counted from 1, among all faults.
    number: usize,
    role: Role,
    on: Chosen,
    place: Span,
}

impl NetworkFault {
    fn may_be_on(&self, chosen: &Chosen) -> bool {
        let may_overlap = chosen.region == self.on.region && chosen.pick.may_choose(self.role);
        match (&self.on.pick, &chosen.pick) {
            (AgentSelector::Named(own), AgentSelector::Named(names)) => names
                .iter()
                .any(|name| has_role(name, self.role) && own.contains(name)),
            (_, AgentSelector::Named(_)) => may_overlap,
            _ => may_overlap && self.number > chosen.faults_before,
        }
    }
}

impl Reader<'_> {
    /// `None` stands for an invalid pick.
    pub(super) fn remember_pick(&mut self, pick: Option<AgentSelector>) {
        self.last = match pick {
            Some(AgentSelector::Last) => return,
            Some(AgentSelector::Each) => self.each.last().cloned().flatten(),
            pick => Some(Chosen {
                pick: pick.unwrap_or(AgentSelector::Named(Vec::new())),
                region: self.region.clone(),
                faults_before: self.injected.len(),
                each_of: None,
            }),
        };
    }

    /// Records the fault of an `inject` that was just parsed.
    pub(super) fn add_network_fault(&mut self, fault: Fault, place: Span) {
        let Some(on) = self.last.clone() else { return };
        if let Some(first) = self
            .network_faults
            .iter()
            .find(|first| first.may_be_on(&on))
        {
            self.warn_of_second(first.fault, place.clone());
        }
        for role in [Role::Server, Role::Client] {
            if on.pick.may_choose(role) {
                self.network_faults.push(NetworkFault {
                    fault,
                    number: self.injected.len(),
                    role,
                    on: on.clone(),
                    place: place.clone(),
                });
            }
        }
    }

    /// Enters a `for_each` over the agents that were chosen last.
    pub(super) fn begin_loop(&mut self) {
        let each_of = Some(self.each.len() + 1);
        self.last = self.last.take().map(|last| Chosen { each_of, ..last });
        self.each.push(self.last.clone());
    }

    /// Leaves it. A fault that it has not healed is still there in its next round, which only a name does not avoid.
    pub(super) fn end_loop(&mut self) {
        let depth = self.each.len();
        let Some(Some(each)) = self.each.pop() else {
            return;
        };
        let repeated = self.network_faults.iter().find(|active| {
            let is_inside = active.number > each.faults_before;
            is_inside
                && matches!(active.on.pick, AgentSelector::Named(_))
                && active.on.each_of != Some(depth)
        });
        if let Some(active) = repeated {
            self.warn_of_second(active.fault, active.place.clone());
        }
    }

    fn warn_of_second(&mut self, first: Fault, place: Span) {
        let message = format!(
            "an agent of this step may still have the network fault `{first}`, and a second one makes the run inconclusive: `heal` it first"
        );
        self.warnings
            .push(ScenarioProblem::at(self.file, self.text, place, message));
    }

    pub(super) fn heal_network_fault(&mut self, fault: Fault, of: Option<Role>) {
        self.network_faults
            .retain(|active| active.fault != fault || of.is_some_and(|role| role != active.role));
    }
}
