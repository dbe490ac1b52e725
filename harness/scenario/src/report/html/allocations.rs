//! Shows the allocations of a run: a row in the timeline for each, the output of their tasks, and all task events.

use rehearse_nomad::escape::html as escaped;

use super::format_ms;
use super::lanes::{dot_at, lane};
use super::legend::{Legend, Symbol};
use super::scale::Scale;
use super::tables::{folded, section, table, table_row};
use crate::report::allocations::ReportedAllocation;

pub(super) fn lanes(scale: Scale, all: &[ReportedAllocation], legend: &mut Legend) -> String {
    all.iter().map(|alloc| row(scale, alloc, legend)).collect()
}

fn row(scale: Scale, alloc: &ReportedAllocation, legend: &mut Legend) -> String {
    let end = alloc.ended_ms().unwrap_or(scale.end_ms);
    let stop = alloc.stop_ms.unwrap_or(end).min(end);
    let mut inside = String::new();
    if let Some(start) = alloc.started_ms() {
        let stop = stop.max(start);
        let healthy = alloc
            .healthy_ms
            .filter(|_| !alloc.is_unhealthy)
            .map(|at| at.clamp(start, stop));
        let symbol = if alloc.is_unhealthy {
            Symbol::Unhealthy
        } else {
            Symbol::Running
        };
        inside += &scale.bar(legend.add(symbol), start, healthy.unwrap_or(stop));
        if let Some(healthy) = healthy {
            inside += &scale.bar(legend.add(Symbol::Healthy), healthy, stop);
        }
        if stop < end {
            inside += &scale.bar(legend.add(Symbol::Stopping), stop, end);
        }
    }
    for (name, task) in &alloc.tasks {
        let lives = task.lives();
        for (life, next) in lives.iter().zip(lives.iter().skip(1)) {
            if let Some(end) = life.end {
                let class = legend.add(Symbol::WaitsForRestart);
                inside += &scale.bar(class, end.at_ms, next.start.at_ms);
            }
        }
        for life in lives {
            let events = [
                (Some(life.start), false),
                (life.request, false),
                (life.end, life.has_crashed),
            ];
            for (event, is_crash) in events {
                let symbol = if is_crash {
                    Symbol::Crash
                } else {
                    Symbol::Change
                };
                if let Some(event) = event {
                    let text = format!("{name}: {}", event.message);
                    inside += &dot_at(scale, legend.add(symbol), event.at_ms, &text);
                }
            }
        }
    }
    let (name, node) = (escaped(&alloc.name), escaped(&alloc.node));
    lane(
        &format!("{name}<small>version {}, {node}</small>", alloc.version),
        "allocation",
        &inside,
    )
}

pub(super) fn outputs(all: &[ReportedAllocation]) -> String {
    let mut inside = String::new();
    for alloc in all {
        for (name, task) in &alloc.tasks {
            let Some(lines) = &task.output else { continue };
            let output = if lines.is_empty() {
                "(no output)".to_owned()
            } else {
                lines.join("\n")
            };
            inside.push_str(&format!(
                "<code>{}</code> of <code>{}</code>, version {}, on <code>{}</code>\n<pre>{}</pre>\n",
                escaped(name),
                escaped(&alloc.name),
                alloc.version,
                escaped(&alloc.node),
                escaped(&output)
            ));
        }
    }
    section("Last output of the tasks", &inside)
}

pub(super) fn events(all: &[ReportedAllocation]) -> String {
    let mut rows = Vec::new();
    for alloc in all {
        for (name, task) in &alloc.tasks {
            for event in &task.events {
                let at = format_ms(event.at_ms);
                let cells = [
                    &at,
                    &alloc.name,
                    &alloc.node,
                    name,
                    &event.kind,
                    &event.message,
                ];
                rows.push((event.at_ms, table_row(&cells.map(|cell| escaped(cell)))));
            }
        }
    }
    if rows.is_empty() {
        return String::new();
    }
    rows.sort_by(|row, other| row.0.total_cmp(&other.0));
    let count = rows.len();
    let rows: String = rows.into_iter().map(|(_, row)| row).collect();
    let head = ["at", "allocation", "node", "task", "event", "message"];
    folded(&format!("{count} task events"), &table(&head, &rows))
}
