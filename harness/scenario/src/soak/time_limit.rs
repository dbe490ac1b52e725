//! Ends a soak between two rounds. The first round is always complete: without it, the run would prove nothing.

use std::time::Duration;

use crate::step::{Step, StepContext};

pub(crate) struct TimeLimit<'a> {
    steps: &'a [Step],
    until: Duration,
    /// The steps from here on judge the workloads. A scheduler soak has none.
    last_stop: Option<usize>,
    has_had_fault: bool,
    is_over: bool,
}

impl<'a> TimeLimit<'a> {
    pub(crate) fn new(steps: &'a [Step], until: Duration) -> Self {
        Self {
            steps,
            until,
            last_stop: steps
                .iter()
                .rposition(|step| matches!(step, Step::StopAll(_))),
            has_had_fault: false,
            is_over: false,
        }
    }

    /// Returns whether the step at this index is left out. It must be asked for each step, in their order.
    pub(crate) fn skips(&mut self, context: &StepContext<'_>, index: usize) -> bool {
        if self.has_had_fault
            && self.begins_round(index)
            && context.recorder.elapsed() >= self.until
            && context.ledger.active().is_empty()
        {
            self.is_over = true;
        }
        if matches!(self.steps[index], Step::Inject(_) | Step::Heal(_)) {
            self.has_had_fault = true;
        }
        self.is_over && self.last_stop.is_none_or(|stop| index < stop)
    }

    fn begins_round(&self, index: usize) -> bool {
        match self.last_stop {
            Some(_) => matches!(self.steps[index], Step::Inject(_)),
            None => self.steps[..index].last().is_some_and(Step::keeps_going),
        }
    }
}
