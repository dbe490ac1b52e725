//! Asks every server for the leader every 20 ms, and determines from the answers how long there was no
//! leader.
//!
//! A period without a leader starts when the old leader last reported its own leadership. It ends when any
//! server first reports another leader, or when the old one leads again after others had reported no leader.
//! Both times are between two samples, and the middle is used. So each is exact to half an interval, and the
//! length of the period to 20 ms, if the servers answer within the interval.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rehearse_nomad::directory::AgentWithApi;
use rehearse_nomad::lists::counted;
use rehearse_nomad::measure::Measure;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{TimelineEventKind, millis};
use tokio::sync::oneshot;
use tokio::time::MissedTickBehavior;

use super::{Workload, WorkloadContext, WorkloadOutcome};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{Keyword, MeasurementDefinition};

/// The syntax in scripts.
pub(super) const WORD: Keyword<Workload> = Keyword {
    name: "leader_watch",
    about: "asks every server for the leader, every 20 ms",
    args: &[],
    takes: &[
        MeasurementDefinition {
            name: "leaderless_ms",
            about: "longest time without a leader, or without a response from any server",
        },
        MeasurementDefinition {
            name: "leader_changes",
            about: "how often another server took over",
        },
    ],
    build: |_| Workload::LeaderWatch,
};

/// How often each server is asked.
const INTERVAL: Duration = Duration::from_millis(20);
/// After this time, a server counts as not answering.
const ANSWER_WITHIN: Duration = Duration::from_millis(200);

/// If no server answers for longer than this, there is no leader. Followers give theirs up after the same time.
const SILENT_MAX: Duration = Duration::from_secs(1);

/// The answer of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
enum View {
    /// This agent is the leader.
    Leader(AgentName),
    /// There is no leader, or one that does not belong to the cluster.
    NoLeader,
    /// It did not answer.
    Silent,
}

/// A period in which a server always gave the same answer.
#[derive(Clone, Debug)]
struct Stretch {
    view: View,
    first: Instant,
    last: Instant,
    /// Whether it was silent because a step had halted it. Followers name such a leader until their timers run out.
    was_halted: bool,
}

/// A period without a leader.
#[derive(Clone, Debug, PartialEq)]
struct Window {
    from: Instant,
    old: AgentName,
    /// When it ended, and the new leader; `None` if it did not end.
    end: Option<(Instant, AgentName)>,
}

pub(super) async fn run(
    context: WorkloadContext,
    not_ready: oneshot::Sender<()>,
) -> WorkloadOutcome {
    // It is dropped when each of the first servers has been asked once.
    let servers = context.agents().servers().count();
    let mut not_ready = Vec::from_iter(std::iter::repeat_n(Arc::new(not_ready), servers));
    let logs = context.watch_each_server(|server| sample(&context, server, not_ready.pop()));
    let logs = logs.await.into_iter().collect();
    evaluate(&logs, context.allowed(ANSWER_WITHIN))
}

async fn sample(
    context: &WorkloadContext,
    server: AgentWithApi,
    mut not_ready: Option<Arc<oneshot::Sender<()>>>,
) -> (AgentName, Vec<Stretch>) {
    let name = server.info.name.clone();
    let api = server.api.stale().timeout(context.allowed(ANSWER_WITHIN));
    let mut log: Vec<Stretch> = Vec::new();
    let mut ticks = tokio::time::interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let stopped = context.stopped();
    tokio::pin!(stopped);
    loop {
        // Ask once more at the end, so that this has seen everything that the step before has seen.
        let last = tokio::select! {
            biased;
            () = &mut stopped => true,
            _ = ticks.tick() => false,
        };
        let view = parse_answer(context, api.leader().await);
        let was_halted = view == View::Silent && context.ledger.is_halted(&name);
        let now = Instant::now();
        match log.last_mut() {
            Some(stretch) if stretch.view == view => {
                stretch.last = now;
                stretch.was_halted |= was_halted;
            }
            _ => {
                record_change(context, &name, &log, &view);
                log.push(Stretch {
                    view,
                    first: now,
                    last: now,
                    was_halted,
                });
            }
        }
        drop(not_ready.take());
        if last {
            return (name, log);
        }
    }
}

fn parse_answer(
    context: &WorkloadContext,
    answer: Result<Option<String>, rehearse_nomad::client::ApiError>,
) -> View {
    match answer {
        Ok(Some(address)) => match context.agents().at(&address) {
            Some(leader) => View::Leader(leader.info.name.clone()),
            None => View::NoLeader,
        },
        Ok(None) => View::NoLeader,
        // An error message means that the server runs, but not that there is a leader.
        Err(error) if error.status().is_some() => View::NoLeader,
        Err(_) => View::Silent,
    }
}

/// Records an answer that differs from the one before. If a server did not answer for a while and then gives
/// the same answer as before, only its reachability is recorded.
fn record_change(context: &WorkloadContext, server: &AgentName, log: &[Stretch], view: &View) {
    let mut earlier = log.iter().rev();
    let before = earlier.next().map(|stretch| &stretch.view);
    let record = |kind, words: String| context.recorder.record(kind, Some(server), words);
    let before = match before {
        Some(View::Silent) => {
            record(TimelineEventKind::Reachability, "responds again".to_owned());
            earlier.next().map(|stretch| &stretch.view)
        }
        before => before,
    };
    match view {
        View::Silent => record(
            TimelineEventKind::Reachability,
            "does not respond".to_owned(),
        ),
        same if Some(same) == before => {}
        View::Leader(leader) => record(
            TimelineEventKind::LeaderSeen,
            format!("reports `{leader}` as leader"),
        ),
        View::NoLeader => record(
            TimelineEventKind::LeaderSeen,
            "reports no leader".to_owned(),
        ),
    }
}

fn evaluate(logs: &BTreeMap<AgentName, Vec<Stretch>>, answer_within: Duration) -> WorkloadOutcome {
    let windows = windows(logs, answer_within);
    let mut outcome = WorkloadOutcome::default();
    let (mut longest, mut changes) = (Duration::ZERO, 0);
    for window in &windows {
        match &window.end {
            Some((end, new)) => {
                longest = longest.max(end.saturating_duration_since(window.from));
                changes += usize::from(*new != window.old);
            }
            None => {
                let end = end_of_watch(logs).unwrap_or(window.from);
                longest = longest.max(end.saturating_duration_since(window.from));
                let what = format!("no server became leader after `{}`", window.old);
                outcome.breaches.push(StepFailureKind::TooLate.breach(what));
            }
        }
    }
    match (first_leader(logs), first_report_of_no_leader(logs)) {
        (None, _) => {
            let start = logs.values().flatten().map(|stretch| stretch.first).min();
            if let Some((start, end)) = start.zip(end_of_watch(logs)) {
                longest = end - start;
            }
            let what = "there was no leader at any time during the watch".to_owned();
            outcome.breaches.push(StepFailureKind::TooLate.breach(what));
        }
        // There was no leader when the watch started.
        (Some((_, led)), Some(without)) => {
            longest = longest.max(led.saturating_duration_since(without));
        }
        (Some(_), None) => {}
    }
    outcome.measures = vec![
        Measure::new("leaderless_ms", millis(longest)),
        Measure::count("leader_changes", changes),
    ];
    outcome.summary = format!(
        "{}, at most {:.0} ms without a leader",
        counted(changes, "leader change"),
        millis(longest)
    );
    outcome
}

fn end_of_watch(logs: &BTreeMap<AgentName, Vec<Stretch>>) -> Option<Instant> {
    logs.values().flatten().map(|stretch| stretch.last).max()
}

/// Returns when a server first reported that there is no leader.
fn first_report_of_no_leader(logs: &BTreeMap<AgentName, Vec<Stretch>>) -> Option<Instant> {
    let without = logs.values().flatten();
    let without = without.filter(|stretch| stretch.view == View::NoLeader);
    without.map(|stretch| stretch.first).min()
}

/// Returns the first server that reported its own leadership.
fn first_leader(logs: &BTreeMap<AgentName, Vec<Stretch>>) -> Option<(AgentName, Instant)> {
    logs.iter()
        .filter_map(|(name, log)| {
            let own = log.iter().find(|stretch| reports_leader(stretch, name))?;
            Some((name.clone(), own.first))
        })
        .min_by_key(|(_, first)| *first)
}

fn reports_leader(stretch: &Stretch, who: &AgentName) -> bool {
    stretch.view == View::Leader(who.clone())
}

fn windows(logs: &BTreeMap<AgentName, Vec<Stretch>>, answer_within: Duration) -> Vec<Window> {
    let mut found = Vec::new();
    let Some((mut leader, mut since)) = first_leader(logs) else {
        return found;
    };
    while let Some((lost, next)) = find_leadership_end(&logs[&leader], &leader, since) {
        let another = first_report_of_another_leader(logs, &leader, lost);
        let again = logs[&leader]
            .iter()
            .find(|stretch| stretch.first > lost && reports_leader(stretch, &leader))
            .map(|stretch| stretch.first);
        let from = lost + (next - lost).min(INTERVAL) / 2;
        let another = another.filter(|(at, _)| again.is_none_or(|again| *at <= again));
        let Some((at, new)) = another.or(again.map(|again| (again, leader.clone()))) else {
            // The watch ended here. If only the leader's own API did not answer, there was still a leader.
            if was_missing(logs, &leader, (lost, None), answer_within) {
                found.push(Window {
                    from,
                    old: leader,
                    end: None,
                });
            }
            break;
        };
        // If the same server leads again, perhaps only its API was slow.
        if new != leader || was_missing(logs, &leader, (lost, Some(at)), answer_within) {
            found.push(Window {
                from,
                old: leader,
                end: Some((at.max(from), new.clone())),
            });
        }
        leader = new;
        since = at;
    }
    found
}

/// Returns when the leader last reported its own leadership, and when it first gave another answer.
fn find_leadership_end(
    log: &[Stretch],
    leader: &AgentName,
    since: Instant,
) -> Option<(Instant, Instant)> {
    // If others report a new leader, it reports itself one sample later, unless it loses the leadership
    // before.
    let place = log
        .iter()
        .position(|stretch| stretch.last >= since && reports_leader(stretch, leader))?;
    let next = log.get(place + 1)?;
    Some((log[place].last, next.first))
}

fn first_report_of_another_leader(
    logs: &BTreeMap<AgentName, Vec<Stretch>>,
    old: &AgentName,
    after: Instant,
) -> Option<(Instant, AgentName)> {
    let mut first: Option<(Instant, AgentName)> = None;
    for log in logs.values() {
        for (place, stretch) in log.iter().enumerate() {
            let View::Leader(new) = &stretch.view else {
                continue;
            };
            if new == old || stretch.first <= after {
                continue;
            }
            let before = place.checked_sub(1).map_or(stretch.first, |p| log[p].last);
            let at = stretch.first - (stretch.first - before).min(INTERVAL) / 2;
            if first.as_ref().is_none_or(|(earliest, _)| at < *earliest) {
                first = Some((at, new.clone()));
            }
        }
    }
    first
}

/// Returns whether the cluster had no leader between these times, in which the old leader did not report its own
/// leadership.
///
/// This is certain if a step had halted the old leader, or if that reported no leader itself. If only other servers
/// reported none, they may have been cut off. In that case, at least one server has named the old leader all the time.
/// If no server answers, there is no leader that anybody could use.
fn was_missing(
    logs: &BTreeMap<AgentName, Vec<Stretch>>,
    leader: &AgentName,
    (from, until): (Instant, Option<Instant>),
    answer_within: Duration,
) -> bool {
    let is_in_period = |stretch: &Stretch| {
        stretch.last >= from && until.is_none_or(|until| stretch.first <= until)
    };
    if logs[leader]
        .iter()
        .any(|stretch| stretch.was_halted && is_in_period(stretch))
    {
        return true;
    }
    let mut answers = BTreeMap::new();
    for (name, log) in logs {
        let in_period = log
            .iter()
            .filter(|stretch| stretch.view != View::Silent && is_in_period(stretch));
        answers.insert(name, in_period.cloned().collect::<Vec<_>>());
    }
    let reports = answers
        .values()
        .flatten()
        .filter(|stretch| stretch.view == View::NoLeader);
    let Some(last_report) = reports.map(|stretch| stretch.last).max() else {
        let end = end_of_watch(logs);
        let answered = answers.values().flatten();
        return longest_silence(answered, from, until.or(end)) > SILENT_MAX + answer_within;
    };
    let last_report = until.map_or(last_report, |until| until.min(last_report));
    if let Some(own_log) = answers.get(leader)
        && own_log.iter().any(|stretch| stretch.view == View::NoLeader)
    {
        return true;
    }
    let was_named_all_the_time = answers.iter().any(|(name, log)| {
        *name != leader
            && log.iter().all(|stretch| reports_leader(stretch, leader))
            && log
                .last()
                .is_some_and(|stretch| stretch.last + answer_within >= last_report)
    });
    !was_named_all_the_time
}

/// Returns the longest time between `from` and `until` outside of these periods.
fn longest_silence<'a>(
    answered: impl Iterator<Item = &'a Stretch>,
    from: Instant,
    until: Option<Instant>,
) -> Duration {
    let mut periods: Vec<_> = answered.map(|answer| (answer.first, answer.last)).collect();
    periods.extend(until.map(|until| (until, until)));
    periods.sort();
    let (mut longest, mut since) = (Duration::ZERO, from);
    for (first, last) in periods {
        longest = longest.max(first.saturating_duration_since(since));
        since = since.max(last);
    }
    longest
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::Role;

    use super::*;

    fn server(number: u16) -> AgentName {
        AgentName::new(Role::Server, number)
    }

    /// A server's number, and its answers with their start and end in milliseconds.
    type ServerAnswers<'a> = (u16, &'a [(u64, u64, View)]);

    /// Creates logs from `(from ms, to ms, view)`, as if there were samples every 20 ms.
    fn logs(base: Instant, all: &[ServerAnswers<'_>]) -> BTreeMap<AgentName, Vec<Stretch>> {
        let at = |ms| base + Duration::from_millis(ms);
        let stretch = |(from, to, view): &(u64, u64, View)| Stretch {
            view: view.clone(),
            first: at(*from),
            last: at(*to),
            was_halted: false,
        };
        all.iter()
            .map(|(number, parts)| (server(*number), parts.iter().map(stretch).collect()))
            .collect()
    }

    fn led_by(number: u16) -> View {
        View::Leader(server(number))
    }

    #[test]
    fn a_leaderless_window_lasts_from_the_last_report_of_the_old_leader_to_the_first_of_the_new() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (1, &[(0, 1000, led_by(1)), (1010, 9000, View::Silent)]),
                (
                    2,
                    &[
                        (0, 2500, led_by(1)),
                        (2520, 3480, View::NoLeader),
                        (3500, 9000, led_by(3)),
                    ],
                ),
                (
                    3,
                    &[
                        (0, 2500, led_by(1)),
                        (2520, 3460, View::NoLeader),
                        (3480, 9000, led_by(3)),
                    ],
                ),
            ],
        );
        let windows = windows(&logs, ANSWER_WITHIN);
        assert_eq!(windows.len(), 1);
        let (end, new) = windows[0].end.clone().expect("a new leader");
        assert_eq!(new, server(3));
        assert_eq!(end - windows[0].from, Duration::from_millis(3470 - 1005));
    }

    #[test]
    fn a_halted_leader_is_missing_until_the_end_although_its_followers_name_it() {
        for (was_halted, leaderless_ms) in [(true, 8995.0), (false, 0.0)] {
            let of_leader = [(0, 1000, led_by(1)), (1010, 10_000, View::Silent)];
            let mut logs = logs(
                Instant::now(),
                &[(1, &of_leader), (2, &[(0, 10_000, led_by(1))])],
            );
            logs.get_mut(&server(1)).unwrap()[1].was_halted = was_halted;
            let outcome = evaluate(&logs, ANSWER_WITHIN);
            assert_eq!(outcome.measures[0].value, leaderless_ms);
            assert_eq!(outcome.breaches.is_empty(), !was_halted);
        }
    }

    #[test]
    fn a_leader_whose_api_is_slow_for_a_moment_still_leads() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (
                    1,
                    &[
                        (0, 1000, led_by(1)),
                        (1200, 1200, View::Silent),
                        (1220, 5000, led_by(1)),
                    ],
                ),
                (2, &[(0, 5000, led_by(1))]),
            ],
        );
        assert_eq!(windows(&logs, ANSWER_WITHIN), []);
    }

    #[test]
    fn a_leader_that_is_silent_at_the_end_is_not_lost_while_others_report_it() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (1, &[(0, 4800, led_by(1)), (4980, 5000, View::Silent)]),
                (2, &[(0, 5000, led_by(1))]),
            ],
        );
        assert_eq!(evaluate(&logs, ANSWER_WITHIN).breaches, []);
    }

    #[test]
    fn a_leader_that_is_elected_again_after_others_reported_none_was_missing() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (
                    1,
                    &[
                        (0, 1000, led_by(1)),
                        (1020, 3000, View::Silent),
                        (3020, 5000, led_by(1)),
                    ],
                ),
                (
                    2,
                    &[
                        (0, 2500, led_by(1)),
                        (2520, 3000, View::NoLeader),
                        (3020, 5000, led_by(1)),
                    ],
                ),
            ],
        );
        assert_eq!(windows(&logs, ANSWER_WITHIN).len(), 1);
    }

    #[test]
    fn a_watch_that_begins_without_a_leader_counts_the_time_until_there_is_one() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (1, &[(0, 2980, View::NoLeader), (3000, 5000, led_by(1))]),
                (2, &[(0, 3020, View::NoLeader), (3040, 5000, led_by(1))]),
            ],
        );
        let outcome = evaluate(&logs, ANSWER_WITHIN);
        assert_eq!(outcome.breaches, []);
        assert!((outcome.measures[0].value - 3000.0).abs() < 0.01);
    }

    #[test]
    fn a_cluster_that_stays_without_a_leader_is_a_failure() {
        let base = Instant::now();
        let logs = logs(
            base,
            &[
                (1, &[(0, 1000, led_by(1)), (1020, 9000, View::Silent)]),
                (2, &[(0, 2500, led_by(1)), (2520, 9000, View::NoLeader)]),
            ],
        );
        assert_eq!(evaluate(&logs, ANSWER_WITHIN).breaches.len(), 1);
    }

    #[test]
    fn a_slow_leader_still_leads_while_only_a_server_that_is_cut_off_reports_none() {
        let base = Instant::now();
        let cut_off = [(0, 1000, View::NoLeader), (3020, 5000, led_by(1))];
        let follower = [(0, 5000, led_by(1))];
        let slow_at_the_end = [(0, 900, led_by(1)), (920, 5000, View::Silent)];
        let slow_for_a_while = [
            (0, 900, led_by(1)),
            (920, 2000, View::Silent),
            (2020, 5000, led_by(1)),
        ];
        for leader in [&slow_at_the_end[..], &slow_for_a_while] {
            let logs = logs(base, &[(1, leader), (2, &cut_off), (3, &follower)]);
            assert_eq!(windows(&logs, ANSWER_WITHIN), []);
        }
    }

    #[test]
    fn a_leader_that_gave_up_was_missing_even_if_a_follower_did_not_notice() {
        let base = Instant::now();
        let gave_up = [
            (0, 900, led_by(1)),
            (920, 1100, View::NoLeader),
            (1120, 5000, led_by(1)),
        ];
        let logs = logs(base, &[(1, &gave_up), (2, &[(0, 5000, led_by(1))])]);
        assert_eq!(windows(&logs, ANSWER_WITHIN).len(), 1);
    }

    #[test]
    fn a_server_that_stopped_answering_does_not_prove_a_leader() {
        let base = Instant::now();
        let stopped = [(0, 1000, led_by(1)), (1020, 9000, View::Silent)];
        let follower = [(0, 2500, led_by(1)), (2520, 9000, View::NoLeader)];
        let logs = logs(base, &[(1, &stopped), (2, &follower), (3, &stopped)]);
        assert_eq!(evaluate(&logs, ANSWER_WITHIN).breaches.len(), 1);
    }
}
