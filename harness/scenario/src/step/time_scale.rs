//! Adapts steps to clusters with faster timers and to slow agents. Scripts contain times as on a normal Nomad
//! cluster. They are converted here.

use std::time::Duration;

use rehearse_nomad::slowness::EmulationSlowdown;
use rehearse_nomad::time_scale::TimeScale;

use super::{Step, StepContext};

/// How the times of a script change in a run.
#[derive(Clone, Copy)]
pub(super) struct RunTimes {
    /// The factor by which the cluster's timers are faster.
    pub(super) scale: TimeScale,
    /// The factor by which upper limits get shorter.
    pub(super) scale_of_limits: TimeScale,
    slowness: EmulationSlowdown,
}

impl RunTimes {
    /// Converts an upper limit.
    pub(super) fn limit(self, limit: Duration) -> Duration {
        self.slowness.allowed(self.scale_of_limits.allowed(limit))
    }

    /// Converts an upper limit in milliseconds.
    pub(super) fn limit_ms(self, limit: f64) -> f64 {
        self.slowness
            .allowed_ms(self.scale_of_limits.allowed_ms(limit))
    }

    /// Converts the time for which a step watches the cluster.
    pub(super) fn watched(self, time: Duration) -> Duration {
        self.scale.watched(time)
    }
}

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
        let engine = self.target.engine();
        let mut step = step.clone();
        step.adapt_times(RunTimes {
            scale: engine.time_scale,
            scale_of_limits: self.scale_of_limits(),
            slowness: engine.slowness,
        });
        step
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::{Hold, Measure, Parallel};

    #[test]
    fn times_get_shorter_and_counts_stay() {
        let scale = TimeScale::new(10).unwrap();
        let hold = |seconds| {
            Step::Hold(Hold {
                lasting: Duration::from_secs(seconds),
            })
        };
        let limit = |name: &str, most| {
            Step::Measure(Measure {
                name: name.to_owned(),
                at_most: Some(most),
                at_least: None,
            })
        };
        let all = |seconds, millis| {
            Step::Parallel(Parallel {
                steps: vec![
                    hold(seconds),
                    limit("gap_ms", millis),
                    limit("requests_lost", 300_000.0),
                ],
            })
        };
        let here = |scale, slowness| {
            let mut step = all(60, 300_000.0);
            step.adapt_times(RunTimes {
                scale,
                scale_of_limits: scale,
                slowness,
            });
            step
        };
        assert_eq!(here(scale, EmulationSlowdown::default()), all(6, 30_000.0));
        let eight = EmulationSlowdown::of_ratio(8.0);
        assert_eq!(here(TimeScale::default(), eight), all(60, 2_400_000.0));
        assert_eq!(here(scale, eight), all(6, 240_000.0));
    }
}
