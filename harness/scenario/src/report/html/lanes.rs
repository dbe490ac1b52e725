//! The timeline of a run: one row for the steps, one for each agent, one for the deployments, one for each
//! allocation and two for each workload. All have the same time axis. Faults are marked across all rows.

use std::collections::BTreeSet;

use rehearse_nomad::escape::html as escaped;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{
    AgentStatePeriod, ReportedAgentState, Timeline, TimelineEvent, TimelineEventKind,
};

use super::scale::{Scale, format_mark};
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
    let mut html = String::from("<section class=\"card\">\n<h2>Timeline</h2>\n");
    html.push_str(LEGEND);
    html.push_str("<div class=\"chart\">\n");
    html.push_str(&overlay(scale, &faults, timeline));
    html.push_str(&axis(scale));
    html.push_str(&lane("steps", "acts", &steps(scale, report)));
    for agent in agents(report, timeline) {
        html.push_str(&agent_lane(scale, &agent, timeline, &faults));
    }
    let deployments = timeline.of(TimelineEventKind::Deployment);
    let marks: String = deployments.map(|event| dot(scale, event)).collect();
    if !marks.is_empty() {
        html.push_str(&lane("deployments", "marks", &marks));
    }
    html.push_str(&allocations::lanes(scale, all));
    for series in &timeline.series {
        html.push_str(&charts::lanes(scale, series));
    }
    html.push_str("</div>\n</section>\n");
    html
}

const LEGEND: &str = "<p class=\"legend\"><span><i class=\"leader\"></i>leader</span>\
    <span><i class=\"follower\"></i>follower</span>\
    <span><i class=\"ready\"></i>ready</span>\
    <span><i class=\"ineligible\"></i>ineligible</span>\
    <span><i class=\"no-leader\"></i>reports no leader</span>\
    <span><i class=\"silent\"></i>silent or down</span>\
    <span><i class=\"fault\"></i>fault</span>\
    <span><i class=\"leaderless\"></i>no leader</span></p>\n\
    <p class=\"legend\"><span><i class=\"running\"></i>allocation is healthy</span>\
    <span><i class=\"unchecked\"></i>runs, not called healthy</span>\
    <span><i class=\"unhealthy\"></i>is unhealthy</span>\
    <span><i class=\"stopping\"></i>is being stopped</span>\
    <span><i class=\"waiting\"></i>task waits for its restart</span>\
    <span><i class=\"dot\"></i>another leader, or a change of an allocation or task</span>\
    <span><i class=\"dot reach\"></i>agent stops or starts to respond</span>\
    <span><i class=\"dot died\"></i>agent or task crashes</span>\
    <span><i class=\"dot deployment\"></i>deployment changes</span></p>\n";

/// Returns what is drawn across all rows: the grid, the faults, and the periods without a leader.
fn overlay(scale: Scale, faults: &[FaultWindow], timeline: &Timeline) -> String {
    let mut html = String::from("<div class=\"overlay\">\n");
    for seconds in scale.marks() {
        let left = scale.position(seconds * 1_000.0);
        html.push_str(&format!("<i class=\"line\" style=\"left:{left:.3}%\"></i>"));
    }
    for fault in faults {
        html += &scale.bar("band fault", fault.from_ms, fault.to_ms);
    }
    for gap in leaderless(timeline) {
        let to_ms = gap.end.map_or(scale.end_ms, |(at, _)| at);
        html += &scale.bar("band leaderless", gap.from_ms, to_ms);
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
) -> String {
    let mut inside = String::new();
    for stretch in timeline
        .stretches
        .iter()
        .filter(|stretch| stretch.agent == *agent)
    {
        inside.push_str(&standing_bar(scale, stretch));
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
            inside.push_str(&dot(scale, event));
        }
    }
    lane(&escaped(agent.as_str()), "agent", &inside)
}

fn standing_bar(scale: Scale, stretch: &AgentStatePeriod) -> String {
    let (class, words) = match stretch.standing {
        ReportedAgentState::Leader => ("leader", "leads"),
        ReportedAgentState::Follower => ("follower", "follows"),
        ReportedAgentState::NoLeader => ("no-leader", "reports no leader"),
        ReportedAgentState::Silent => ("silent", "does not respond"),
        ReportedAgentState::Ready => ("ready", "ready"),
        ReportedAgentState::Ineligible => ("ineligible", "ineligible"),
        ReportedAgentState::Down => ("silent", "down"),
    };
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

fn dot(scale: Scale, event: &TimelineEvent) -> String {
    let class = match event.kind {
        TimelineEventKind::AgentDied => "dot died",
        TimelineEventKind::Reachability => "dot reach",
        TimelineEventKind::Deployment => "dot deployment",
        _ => "dot",
    };
    dot_at(scale, class, event.at_ms, &event.detail)
}

pub(super) fn dot_at(scale: Scale, class: &str, at_ms: f64, text: &str) -> String {
    format!(
        "<i class=\"{class}\" style=\"left:{:.3}%\" title=\"{}: {}\"></i>",
        scale.position(at_ms),
        format_ms(at_ms),
        escaped(text),
    )
}
