//! Keeps the scenario's own names of measurements, which scripts read, if several jobs give them a prefix.

use rehearse_job::{ScenarioJob, as_word};
use rehearse_nomad::measure::Measure;
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{Expect, Step, WatchRollout};
use rehearse_scenario::workload::rollout::{HEALTHY_LEAST, REPLACING_MOST};

/// Adds `deploy_ms` for `web_deploy_ms`, if `web` is the first job that has this measurement.
pub(crate) fn add_plain_measures(
    jobs: &[ScenarioJob],
    scenario: &Scenario,
    measures: &mut Vec<Measure>,
) {
    if jobs.iter().filter(|job| job.is_service()).count() < 2 {
        return;
    }
    for step in scenario.all_steps() {
        match step {
            Step::Expect(Expect {
                that,
                measured_as: Some(name),
                ..
            }) => {
                let job = that.job();
                let prefix = format!("{}_", as_word(job.unwrap_or_default()));
                add_without_prefix(measures, name, &prefix);
            }
            Step::WatchRollout(WatchRollout { prefix, .. }) => {
                for name in [HEALTHY_LEAST, REPLACING_MOST] {
                    add_without_prefix(measures, &format!("{prefix}{name}"), prefix);
                }
            }
            _ => {}
        }
    }
}

/// The copy has no limits, so that a failure is reported once.
fn add_without_prefix(measures: &mut Vec<Measure>, name: &str, prefix: &str) {
    if let Some(plain) = name.strip_prefix(prefix)
        && measures.iter().all(|measure| measure.name != plain)
        && let Some(measure) = measures.iter().find(|measure| measure.name == name)
    {
        measures.push(Measure::new(plain, measure.value));
    }
}
