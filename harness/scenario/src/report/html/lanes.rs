//! The timeline of a run: one row for the steps, one for each agent, one for the deployments, one for each
//! allocation and two for each workload. All have the same time axis. Faults are marked across all rows.

use std::collections::BTreeSet;

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{
    AgentStatePeriod, ReportedAgentState, Timeline, TimelineEvent, TimelineEventKind,
};

use super::legend::{Legend, Symbol};
use super::scale::{Scale, format_mark};
use super::tables::section;
use super::{allocations, charts, format_ms};
use crate::report::Report;
use crate::report::allocations::ReportedAllocation;
use crate::report::windows::{FaultWindow, fault_windows, leaderless};

pub(super) fn timeline(report: &Report, timeline: &Timeline, all: &[ReportedAllocation]) -> String {
    if timeline.events.is_empty() && timeline.stretches.is_empty() {
        return String::new();
    }
    let last = timeline.events.last().map_or(0.0, |event| event.at_ms);
    let scale = Scale::new(report.took_ms.max(last));
    let faults = fault_windows(timeline, scale.end_ms);

    let mut legend = Legend::default();
    let mut html = overlay(scale, &faults, timeline, &mut legend);
    html.push_str(&axis(scale));
    html.push_str(&lane("steps", "acts", &steps(scale, report)));
    for agent in agents(report, timeline) {
        html.push_str(&agent_lane(scale, &agent, timeline, &faults, &mut legend));
    }
    let deployments = timeline.of(TimelineEventKind::Deployment);
    let marks: String = deployments
        .map(|event| dot(scale, event, &mut legend))
        .collect();
    if !marks.is_empty() {
        html.push_str(&lane("deployments", "marks", &marks));
    }
    html.push_str(&allocations::lanes(scale, all, &mut legend));
    for series in &timeline.series {
        html.push_str(&charts::lanes(scale, series));
    }

    let chart = format!("<div class=\"chart\">\n{html}</div>\n");
    section("Timeline", &(legend.html() + &chart))
}

/// Returns what is drawn across all rows: the grid, the faults, and the periods without a leader.
fn overlay(
    scale: Scale,
    faults: &[FaultWindow],
    timeline: &Timeline,
    legend: &mut Legend,
) -> String {
    let mut html = String::from("<div class=\"overlay\">\n");
    for seconds in scale.marks() {
        let left = scale.position(seconds * 1_000.0);
        html.push_str(&format!("<i class=\"line\" style=\"left:{left:.3}%\"></i>"));
    }
    for fault in faults {
        let class = format!("band {}", legend.add(Symbol::Fault));
        html += &scale.bar(&class, fault.from_ms, fault.to_ms);
    }
    for gap in leaderless(timeline) {
        let to_ms = gap.end.map_or(scale.end_ms, |(at, _)| at);
        let class = format!("band {}", legend.add(Symbol::Leaderless));
        html += &scale.bar(&class, gap.from_ms, to_ms);
    }
    html.push_str("\n</div>\n");
    html
}

fn axis(scale: Scale) -> String {
    let mut marks = String::new();
    for seconds in scale.marks() {
        let (left, label) = (scale.position(seconds * 1_000.0), format_mark(seconds));
        marks += &format!("<span style=\"left:{left:.3}%\">{label}</span>");
    }
    lane("", "axis", &marks)
}

/// Returns a row with its label.
pub(super) fn lane(label: &str, class: &str, inside: &str) -> String {
    format!(
        "<div class=\"row {class}\"><div class=\"label\">{label}</div>\
         <div class=\"track\">{inside}</div></div>\n"
    )
}

fn steps(scale: Scale, report: &Report) -> String {
    report
        .steps
        .iter()
        .map(|step| {
            let to_ms = step.started_ms + step.took_ms;
            format!(
                "<i class=\"step {}\" style=\"{}\" title=\"{}. {} ({})\"><span>{}</span></i>",
                step.verdict,
                scale.span(step.started_ms, to_ms),
                step.number,
                escaped(&step.step),
                format_ms(step.took_ms),
                step.number,
            )
        })
        .collect()
}

/// Returns the agents in the order of the report; if it has none, those in the timeline.
fn agents(report: &Report, timeline: &Timeline) -> Vec<AgentName> {
    if !report.agents.is_empty() {
        return report
            .agents
            .iter()
            .map(|agent| agent.name.clone())
            .collect();
    }
    let mut names = BTreeSet::new();
    names.extend(timeline.events.iter().flat_map(|event| &event.agent));
    names.extend(timeline.stretches.iter().map(|stretch| &stretch.agent));
    names.into_iter().cloned().collect()
}

fn agent_lane(
    scale: Scale,
    agent: &AgentName,
    timeline: &Timeline,
    faults: &[FaultWindow],
    legend: &mut Legend,
) -> String {
    let mut inside = String::new();
    for stretch in timeline
        .stretches
        .iter()
        .filter(|stretch| stretch.agent == *agent)
    {
        inside.push_str(&standing_bar(scale, stretch, legend));
    }
    for fault in faults.iter().filter(|fault| fault.agent == *agent) {
        inside.push_str(&format!(
            "<i class=\"in\" style=\"{}\" title=\"{} from {} to {}\">{}</i>",
            scale.span(fault.from_ms, fault.to_ms),
            escaped(&fault.fault),
            format_ms(fault.from_ms),
            format_ms(fault.to_ms),
            escaped(&fault.fault),
        ));
    }
    for event in &timeline.events {
        let is_worth_a_dot = matches!(
            event.kind,
            TimelineEventKind::LeaderSeen
                | TimelineEventKind::Reachability
                | TimelineEventKind::Allocation
                | TimelineEventKind::AgentDied
        );
        if is_worth_a_dot && event.agent.as_ref() == Some(agent) {
            inside.push_str(&dot(scale, event, legend));
        }
    }
    lane(&escaped(agent.as_str()), "agent", &inside)
}

fn standing_bar(scale: Scale, stretch: &AgentStatePeriod, legend: &mut Legend) -> String {
    let (symbol, words) = match stretch.standing {
        ReportedAgentState::Leader => (Symbol::Leader, "leads"),
        ReportedAgentState::Follower => (Symbol::Follower, "follows"),
        ReportedAgentState::NoLeader => (Symbol::ReportsNoLeader, "reports no leader"),
        ReportedAgentState::Silent => (Symbol::Silent, "does not respond"),
        ReportedAgentState::Ready => (Symbol::Ready, "ready"),
        ReportedAgentState::Ineligible => (Symbol::Ineligible, "ineligible"),
        ReportedAgentState::Down => (Symbol::Silent, "down"),
    };
    let class = legend.add(symbol);
    let wide = scale.position(stretch.to_ms) - scale.position(stretch.from_ms) > 9.0;
    let label = if wide && stretch.standing == ReportedAgentState::Leader {
        "<span>leader</span>"
    } else {
        ""
    };
    format!(
        "<i class=\"is {class}\" style=\"{}\" title=\"{words}, {} to {}\">{label}</i>",
        scale.span(stretch.from_ms, stretch.to_ms),
        format_ms(stretch.from_ms),
        format_ms(stretch.to_ms),
    )
}

fn dot(scale: Scale, event: &TimelineEvent, legend: &mut Legend) -> String {
    let symbol = match event.kind {
        TimelineEventKind::AgentDied => Symbol::Crash,
        TimelineEventKind::Reachability => Symbol::Reachability,
        TimelineEventKind::Deployment => Symbol::Deployment,
        _ => Symbol::Change,
    };
    dot_at(scale, legend.add(symbol), event.at_ms, &event.detail)
}

pub(super) fn dot_at(scale: Scale, class: &str, at_ms: f64, text: &str) -> String {
    format!(
        "<i class=\"{class}\" style=\"left:{:.3}%\" title=\"{}: {}\"></i>",
        scale.position(at_ms),
        format_ms(at_ms),
        escaped(text),
    )
}
