//! Adapts steps to clusters with faster timers and to slow agents. Scripts contain times as on a normal Nomad
//! cluster. They are converted here.

use rehearse_nomad::slowness::EmulationSlowdown;
use rehearse_nomad::time_scale::TimeScale;

use super::{AddedStep, Step, StepContext, When};
use crate::probe::Condition;

/// Measurements whose name ends like this are times. The others are counts, which do not depend on the time
/// scale.
const MILLIS: &str = "_ms";

impl StepContext<'_> {
    /// Returns the factor by which upper limits of time get shorter.
    pub(crate) fn scale_of_limits(&self) -> TimeScale {
        if self.inputs.is_patient {
            TimeScale::default()
        } else {
            self.target.engine().time_scale
        }
    }

    /// Returns a step with the times of this run.
    pub(crate) fn with_own_times(&self, step: &Step) -> Step {
        let (engine, mut step) = (self.target.engine(), step.clone());
        step.adapt(engine.time_scale, self.scale_of_limits(), engine.slowness);
        step
    }
}

impl Step {
    /// Returns the step with its times adapted to a time scale and to the speed of the agents.
    pub fn in_time_of(&self, scale: TimeScale, slowness: EmulationSlowdown) -> Self {
        let mut step = self.clone();
        step.adapt(scale, scale, slowness);
        step
    }

    fn adapt(&mut self, scale: TimeScale, of_limits: TimeScale, slowness: EmulationSlowdown) {
        let allowed = |limit| slowness.allowed(of_limits.allowed(limit));
        match self {
            Self::Expect {
                that: Condition::OwnJob { expected, .. },
                limit,
                ..
            } => {
                // The user's programs are no faster, so their grace is not shortened.
                let lost = expected
                    .grace
                    .saturating_sub(of_limits.allowed(expected.grace));
                *limit = limit.map(allowed) + lost;
            }
            Self::Expect { limit, .. } => *limit = limit.map(allowed),
            Self::PromoteWhenHealthy { within, .. } => *within = allowed(*within),
            Self::Hold { lasting, .. } | Self::Never { lasting, .. } => {
                *lasting = scale.watched(*lasting);
            }
            Self::Cluster(cluster) => {
                if let Some(AddedStep::Expect { when, time, .. }) = cluster.carried.as_deref_mut() {
                    *time = match when {
                        When::Eventually | When::Within => allowed(*time),
                        When::Throughout | When::Never => scale.watched(*time),
                    };
                }
            }
            Self::SkipTime { by } => *by = scale.exact(*by),
            Self::Call(call) | Self::CallAndSave { call, .. } => {
                call.within = call.within.map(allowed)
            }
            Self::Measure {
                name,
                at_most,
                at_least,
            } if name.ends_with(MILLIS) => {
                *at_most = at_most.map(|limit| slowness.allowed_ms(of_limits.allowed_ms(limit)));
                *at_least = at_least.map(|limit| scale.exact_ms(limit));
            }
            Self::Parallel { steps }
            | Self::ForEach { steps, .. }
            | Self::InRegion { steps, .. } => {
                steps
                    .iter_mut()
                    .for_each(|step| step.adapt(scale, of_limits, slowness));
            }
            // The other steps have no times. The deadline of a drain is not changed, because the clock of the
            // cluster already runs faster.
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn times_get_shorter_and_counts_stay() {
        let scale = TimeScale::new(10).unwrap();
        let hold = |seconds| Step::Hold {
            that: None,
            lasting: Duration::from_secs(seconds),
        };
        let limit = |name: &str, most| Step::Measure {
            name: name.to_owned(),
            at_most: Some(most),
            at_least: None,
        };
        let all = |seconds, millis| Step::Parallel {
            steps: vec![
                hold(seconds),
                limit("gap_ms", millis),
                limit("requests_lost", 300_000.0),
            ],
        };
        let here = |scale, slowness| all(60, 300_000.0).in_time_of(scale, slowness);
        assert_eq!(here(scale, EmulationSlowdown::default()), all(6, 30_000.0));
        let eight = EmulationSlowdown::of_ratio(8.0);
        assert_eq!(here(TimeScale::default(), eight), all(60, 2_400_000.0));
        assert_eq!(here(scale, eight), all(6, 240_000.0));
    }
}
