//! Determines periods of time from a timeline: when each fault was active, and when there was no leader.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{AgentStatePeriod, ReportedAgentState, Timeline, TimelineEventKind};

/// A fault on an agent, from its injection until it was healed.
#[derive(Clone, Debug, PartialEq)]
pub struct FaultWindow {
    pub agent: AgentName,
    /// The fault, as described in its event.
    pub fault: String,
    /// When it was injected.
    pub from_ms: f64,
    /// When it was healed, or the end of the run.
    pub to_ms: f64,
}

/// A period without a leader, after there was one.
#[derive(Clone, Debug, PartialEq)]
pub struct Leaderless {
    /// When the old leader was first seen without leadership.
    pub from_ms: f64,
    /// The old leader.
    pub old: AgentName,
    /// When there was a leader again, and its name; `None` if there was none.
    pub end: Option<(f64, AgentName)>,
}

/// Returns the faults of a run, the oldest first.
pub(crate) fn fault_windows(timeline: &Timeline, end_ms: f64) -> Vec<FaultWindow> {
    let mut windows: Vec<(FaultWindow, bool)> = Vec::new();
    for event in &timeline.events {
        let Some(agent) = &event.agent else { continue };
        match event.kind {
            TimelineEventKind::Injected => {
                let window = FaultWindow {
                    agent: agent.clone(),
                    fault: event.detail.clone(),
                    from_ms: event.at_ms,
                    to_ms: end_ms,
                };
                windows.push((window, false));
            }
            TimelineEventKind::Healed => {
                let open = windows.iter_mut().rfind(|(window, is_healed)| {
                    !is_healed && window.agent == *agent && window.fault == event.detail
                });
                if let Some((window, is_healed)) = open {
                    window.to_ms = event.at_ms;
                    *is_healed = true;
                }
            }
            _ => {}
        }
    }
    windows.into_iter().map(|(window, _)| window).collect()
}

/// Returns the periods without a leader, the oldest first. They are as exact as the intervals at which the
/// runner asked the servers.
pub fn leaderless(timeline: &Timeline) -> Vec<Leaderless> {
    let mut leaderships: Vec<&AgentStatePeriod> = timeline
        .stretches
        .iter()
        .filter(|stretch| stretch.standing == ReportedAgentState::Leader)
        .collect();
    leaderships.sort_by(|a, b| a.from_ms.total_cmp(&b.from_ms));
    let end_ms = timeline
        .stretches
        .iter()
        .fold(0.0, |end: f64, stretch| end.max(stretch.to_ms));
    let mut found = Vec::new();
    let mut leaderships = leaderships.into_iter().peekable();
    while let Some(leadership) = leaderships.next() {
        let next = leaderships.peek();
        let until = next.map_or(end_ms, |next| next.from_ms);
        if until <= leadership.to_ms {
            continue;
        }
        let same = next.is_none_or(|next| next.agent == leadership.agent);
        // If a leader was only slow to answer, and no server reported that there was no leader, it did not
        // lose the leadership.
        if same && !reported_no_leader(timeline, leadership.to_ms, until) {
            continue;
        }
        found.push(Leaderless {
            from_ms: leadership.to_ms,
            old: leadership.agent.clone(),
            end: next.map(|next| (next.from_ms, next.agent.clone())),
        });
    }
    found
}

fn reported_no_leader(timeline: &Timeline, from_ms: f64, to_ms: f64) -> bool {
    timeline.stretches.iter().any(|stretch| {
        stretch.standing == ReportedAgentState::NoLeader
            && stretch.from_ms <= to_ms
            && stretch.to_ms >= from_ms
    })
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::timeline::TimelineEvent;

    use super::*;

    fn server(number: u16) -> AgentName {
        AgentName::new(rehearse_nomad::spec::Role::Server, number)
    }

    fn stretch(
        number: u16,
        standing: ReportedAgentState,
        from_ms: f64,
        to_ms: f64,
    ) -> AgentStatePeriod {
        AgentStatePeriod {
            agent: server(number),
            standing,
            from_ms,
            to_ms,
        }
    }

    fn leaderless_periods(stretches: Vec<AgentStatePeriod>) -> Vec<Leaderless> {
        leaderless(&Timeline {
            stretches,
            ..Timeline::default()
        })
    }

    #[test]
    fn the_time_between_two_leaders_is_leaderless() {
        let found = leaderless_periods(vec![
            stretch(1, ReportedAgentState::Leader, 0.0, 1000.0),
            stretch(1, ReportedAgentState::Silent, 1000.0, 5000.0),
            stretch(2, ReportedAgentState::NoLeader, 2000.0, 3000.0),
            stretch(2, ReportedAgentState::Leader, 3000.0, 5000.0),
        ]);
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].from_ms, 1000.0);
        assert_eq!(found[0].end, Some((3000.0, server(2))));
    }

    #[test]
    fn a_leader_that_was_only_slow_to_answer_was_not_lost() {
        let slow = vec![
            stretch(1, ReportedAgentState::Leader, 0.0, 1000.0),
            stretch(1, ReportedAgentState::Silent, 1000.0, 1500.0),
            stretch(1, ReportedAgentState::Leader, 1500.0, 5000.0),
        ];
        assert_eq!(leaderless_periods(slow.clone()), []);
        let mut given_up = slow;
        given_up.push(stretch(2, ReportedAgentState::NoLeader, 1200.0, 1400.0));
        assert_eq!(leaderless_periods(given_up).len(), 1);
    }

    #[test]
    fn a_fault_that_was_never_healed_lasts_to_the_end() {
        let event = |at_ms, kind, number| TimelineEvent {
            at_ms,
            wall: String::new(),
            agent: Some(server(number)),
            kind,
            detail: "kill".into(),
        };
        let timeline = Timeline {
            events: vec![
                event(1.0, TimelineEventKind::Injected, 1),
                event(2.0, TimelineEventKind::Injected, 2),
                event(3.0, TimelineEventKind::Healed, 1),
            ],
            ..Timeline::default()
        };
        let windows = fault_windows(&timeline, 9.0);
        let ends: Vec<_> = windows.iter().map(|window| window.to_ms).collect();
        assert_eq!(ends, [3.0, 9.0]);
    }
}
