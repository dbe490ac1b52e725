//! Compares the order of events, without their times and without random names: the leader is a different
//! server in each run. There are several separate orders, because only events that depend on each other have
//! a fixed order.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::timeline::{ReportedAgentState, Timeline, TimelineEventKind};
use rehearse_scenario::report::windows::leaderless;

use super::chance::{SOME_ARE_ALIKE, WAS_BUSY};
use super::side::Run;

const LEADERS: &str = "leaders";
const NEVER_LOST: &str = "never lost";
const LEADS_AGAIN: &str = "leads again";

/// The orders to compare, by their names.
pub(super) type Orders = BTreeMap<String, Vec<String>>;

/// Returns the orders of a run. Some of them need a timeline.
pub(super) fn orders_of(run: &Run) -> Orders {
    let mut orders = Orders::new();
    let steps = run.report.steps.iter();
    let steps = steps.map(|step| format!("step {} {}", step.number, step.verdict));
    orders.insert("steps".to_owned(), steps.collect());
    if let Some(timeline) = &run.timeline {
        orders.insert("faults".to_owned(), faults(timeline));
        if !timeline.stretches.is_empty() {
            orders.insert(LEADERS.to_owned(), leaders(timeline));
        }
    }
    orders
}

/// Returns the order in which faults were injected and healed. Simultaneous events are sorted, because it
/// does not matter which of several agents comes first.
fn faults(timeline: &Timeline) -> Vec<String> {
    let mut order: Vec<String> = Vec::new();
    let mut together: Vec<String> = Vec::new();
    let mut before = None;
    for event in &timeline.events {
        let verb = match event.kind {
            TimelineEventKind::Injected => "injected",
            TimelineEventKind::Healed => "healed",
            TimelineEventKind::AgentDied => "died",
            _ => continue,
        };
        if before != Some(event.kind) {
            together.sort();
            order.append(&mut together);
        }
        before = Some(event.kind);
        let what = if event.kind == TimelineEventKind::AgentDied {
            "an agent"
        } else {
            &event.detail
        };
        together.push(format!("{what} {verb}"));
    }
    together.sort();
    order.append(&mut together);
    order
}

/// Returns whether the leadership was lost, and whether there was a leader again. The number of times is
/// compared as a measurement, because it depends on chance: there may be split votes.
fn leaders(timeline: &Timeline) -> Vec<String> {
    let lost = leaderless(timeline);
    // A short period without a leader is only seen if a sample was taken during it. So a change of the leader
    // also counts as a loss.
    let leaders = timeline
        .stretches
        .iter()
        .filter(|stretch| stretch.standing == ReportedAgentState::Leader);
    let leaders: BTreeSet<_> = leaders.map(|stretch| &stretch.agent).collect();
    if lost.is_empty() && leaders.len() < 2 {
        return vec![NEVER_LOST.to_owned()];
    }
    let end = if lost.last().is_none_or(|last| last.end.is_some()) {
        LEADS_AGAIN
    } else {
        "no leader at the end"
    };
    vec!["lost".to_owned(), end.to_owned()]
}

/// Returns why different orders of two sides may be chance; `None` if they cannot be.
pub(super) fn doubt(what: &str, sides: [&[Run]; 2]) -> Option<&'static str> {
    if what != LEADERS {
        return None;
    }
    let mut endings = [BTreeSet::new(), BTreeSet::new()];
    let mut only_load_cost_leaders = true;
    for (runs, endings) in sides.into_iter().zip(&mut endings) {
        for run in runs {
            let Some(ending) = orders_of(run).get_mut(LEADERS).and_then(Vec::pop) else {
                continue;
            };
            only_load_cost_leaders &=
                ending == NEVER_LOST || (ending == LEADS_AGAIN && run.was_busy());
            endings.insert(ending);
        }
    }
    if !endings[0].is_disjoint(&endings[1]) {
        return Some(SOME_ARE_ALIKE);
    }
    only_load_cost_leaders.then_some(WAS_BUSY)
}

/// Returns the first difference between two orders, described for each side; `None` if there is none.
pub(super) fn first_difference(events: &[String], other: &[String]) -> Option<(String, String)> {
    if events == other {
        return None;
    }
    let same = events.iter().zip(other).take_while(|(a, b)| a == b).count();
    Some((describe_event(events, same), describe_event(other, same)))
}

/// Names the event at an index, and the one before it.
fn describe_event(events: &[String], index: usize) -> String {
    let event = events.get(index).map_or("nothing more", String::as_str);
    match index {
        0 => event.to_owned(),
        _ => format!("{event} (after {})", events[index - 1]),
    }
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::spec::{AgentName, Role};
    use rehearse_nomad::timeline::TimelineEvent;

    use super::*;

    fn timeline(events: &[(TimelineEventKind, u16)]) -> Timeline {
        let event = |&(kind, number): &(TimelineEventKind, u16)| TimelineEvent {
            at_ms: 0.0,
            wall: String::new(),
            agent: Some(AgentName::new(Role::Server, number)),
            kind,
            detail: "kill".into(),
        };
        Timeline {
            events: events.iter().map(event).collect(),
            ..Timeline::default()
        }
    }

    #[test]
    fn the_order_depends_on_the_events_but_not_on_the_agents() {
        let order = faults(&timeline(&[
            (TimelineEventKind::Injected, 1),
            (TimelineEventKind::Healed, 1),
        ]));
        let other = faults(&timeline(&[
            (TimelineEventKind::Injected, 3),
            (TimelineEventKind::Healed, 3),
        ]));
        assert_eq!(first_difference(&order, &other), None);
        let longer = faults(&timeline(&[(TimelineEventKind::Injected, 1)]));
        let (here, there) = first_difference(&order, &longer).expect("they part");
        assert_eq!(here, "kill healed (after kill injected)");
        assert_eq!(there, "nothing more (after kill injected)");
    }
}
