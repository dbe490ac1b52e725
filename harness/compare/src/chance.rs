//! Decides whether a difference beyond its tolerance can be chance. Nomad's timers are random, and a machine is
//! sometimes busy, so two runs on the same cluster often differ by more than a factor of 2.

use rehearse_nomad::lists::counted;
use rehearse_nomad::timeline::TimelineEventKind;

use super::outcome::Note;
use super::side::{Run, is_live, median};
use super::tolerance::Tolerance;

/// With this many runs on each side, their spread shows what chance does.
const ENOUGH_RUNS: usize = 3;
/// One in this many values may be an outlier.
const VALUES_PER_OUTLIER: usize = 6;
/// How far apart two elections can be with `raft_multiplier` 1. Followers miss the leader after 1 to 3 s, and each
/// split vote adds 1 to 2 s.
const ELECTION_SPREAD_MS: f64 = 5_000.0;
/// How far apart other times can be. A client's heartbeat is due after 10 to 20 s, autopilot may or may not wait
/// 10 s for a server, and an agent tries to join every 30 s.
const TIMER_SPREAD_MS: f64 = 30_000.0;
/// How many times as far apart they can be on a busy machine.
const BUSY_FACTOR: f64 = 3.0;

const ELECTION: &str = "leaderless_ms";
pub(super) const SOME_ARE_ALIKE: &str = "some runs of the two sides are alike";
pub(super) const WAS_BUSY: &str = "the machine was busy";

pub(super) fn is_time(name: &str) -> bool {
    name.ends_with("_ms") || is_percentile(name)
}

pub(super) fn is_percentile(name: &str) -> bool {
    name.contains("_ms_p")
}

/// The runs of two sides whose medians of a measurement are further apart than tolerated.
pub(super) struct Samples<'a> {
    pub(super) name: &'a str,
    /// The runs of the side with the lower median.
    pub(super) low: &'a [Run],
    pub(super) high: &'a [Run],
}

impl Samples<'_> {
    /// Returns why the runs do not prove a difference; `None` if they do.
    pub(super) fn doubt(&self, tolerance: Tolerance) -> Option<String> {
        let low = self.values(self.low);
        let high = self.values(self.high);
        let nearest_high = *high.get(high.len() / VALUES_PER_OUTLIER)?;
        let nearest_low = *low.iter().nth_back(low.len() / VALUES_PER_OUTLIER)?;
        let gap = nearest_high - nearest_low;
        let slack = tolerance.slack();
        // A few requests decide a percentile, so it varies more than other times.
        let percentiles_are_close =
            is_percentile(self.name) && tolerance.broken_by(nearest_low, nearest_high).is_none();
        if gap <= slack.unwrap_or(0.0) || percentiles_are_close {
            return Some(SOME_ARE_ALIKE.to_owned());
        }
        // A count that chance does not affect.
        let slack = slack?;
        let delay = self.fault_delay_ms();
        if gap <= slack + delay {
            return Some(format!(
                "a fault on the live cluster took {:.1} s",
                delay / 1000.0
            ));
        }
        // Load only makes things slower, so it does not matter on the other side.
        let calm = self.high.iter().filter(|run| !run.was_busy()).count();
        // Timers decide how long an election takes: 2.0 to 3.1 s were measured with and without load.
        let is_busy = self.name != ELECTION && calm < self.high.len().min(ENOUGH_RUNS);
        // A command's own runs cost each other only some seconds.
        let has_other_load = is_busy && self.high.iter().any(|run| run.report.runs_beside == 0);
        let spread = self.spread() * if has_other_load { BUSY_FACTOR } else { 1.0 };
        let runs = low.len().min(high.len());
        if gap > spread + delay {
            None
        } else if is_busy {
            Some(WAS_BUSY.to_owned())
        } else {
            (runs < ENOUGH_RUNS).then(|| format!("{} cannot tell", counted(runs, "run")))
        }
    }

    /// Returns one value for each run that has the measurement, in ascending order.
    fn values(&self, runs: &[Run]) -> Vec<f64> {
        let mut values: Vec<f64> = runs
            .iter()
            .filter_map(|run| median(std::slice::from_ref(run), self.name))
            .collect();
        values.sort_by(f64::total_cmp);
        values
    }

    /// Returns how far apart chance can take the values of two single runs.
    fn spread(&self) -> f64 {
        let Some(run) = self.low.first() else {
            return 0.0;
        };
        let scale = run.report.engine.time_scale;
        if self.name == ELECTION {
            scale.exact_ms(ELECTION_SPREAD_MS) * raft_multiplier(run)
        } else if is_time(self.name) {
            scale.exact_ms(TIMER_SPREAD_MS)
        } else if counts_lost_requests(self.name) {
            f64::INFINITY
        } else {
            // A count of leaders: an election may have to be repeated.
            1.0
        }
    }

    /// Returns how long the slowest fault on a live side took. A step's time begins when the fault is confirmed, which
    /// can be that much after its effect. The times of workloads do not depend on this.
    fn fault_delay_ms(&self) -> f64 {
        if !self.name.ends_with("_ms") || self.name.ends_with("_gap_ms") || self.name == ELECTION {
            return 0.0;
        }
        let mut longest: f64 = 0.0;
        for run in self
            .low
            .iter()
            .chain(self.high)
            .filter(|run| is_live(&run.report.engine))
        {
            let events = run.timeline.iter().flat_map(|timeline| &timeline.events);
            for fault in events.filter(|event| {
                matches!(
                    event.kind,
                    TimelineEventKind::Injected | TimelineEventKind::Healed
                )
            }) {
                let step =
                    run.report.steps.iter().find(|step| {
                        (0.0..=step.took_ms).contains(&(fault.at_ms - step.started_ms))
                    });
                longest = longest.max(step.map_or(0.0, |step| step.took_ms));
            }
        }
        longest
    }
}

fn counts_lost_requests(name: &str) -> bool {
    name.ends_with("requests_lost")
}

/// If both sides lose requests, their number depends on how long the outage happens to last. So it is compared like
/// a time.
pub(super) fn widened(tolerance: Tolerance, name: &str, values: [f64; 2]) -> Tolerance {
    if counts_lost_requests(name) && values.iter().all(|value| *value > 0.0) {
        return Tolerance::ratio(2.0, 0.0);
    }
    tolerance
}

fn raft_multiplier(run: &Run) -> f64 {
    let groups = run
        .report
        .configuration
        .iter()
        .flat_map(|configuration| &configuration.agents);
    groups
        .filter_map(|group| group.settings.get("server.raft_multiplier")?.as_f64())
        .fold(1.0, f64::max)
}

/// Returns the warning that explains these differences.
pub(super) fn warning() -> Note {
    let advice = format!("run both sides with `--repeat {ENOUGH_RUNS}` or more on an idle machine");
    Note::new(
        "UNSURE",
        format!("A difference that may be chance is not drift. To find out, {advice}."),
    )
}
