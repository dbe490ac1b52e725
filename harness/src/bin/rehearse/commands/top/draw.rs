//! Draws the state of a cluster on a terminal. At 80 columns everything is shown; narrower terminals show the most
//! important columns.

use crossterm::style::{ContentStyle, Stylize as _};

use super::columns::{Column, fit, shorten};
use super::line::StyledLine;
use super::state::ClusterState;
use crate::print::output::wrap;

/// Maximum number of deployments to show, the newest first.
const DEPLOYMENTS: usize = 4;
/// Maximum number of finished allocations to show, the newest first. The others are only counted.
const FINISHED: usize = 5;
/// Number of events that `--once` prints.
const EVENTS: usize = 12;
/// Height of a section's title.
const TITLE: usize = 1;

/// Columns of the agents. The platform is left out first.
const AGENTS: [Column; 6] = [
    column(12, None),
    column(12, None),
    column(16, Some(1)),
    column(10, Some(3)),
    column(11, Some(2)),
    column(0, None),
];
/// Columns of the allocations. The ID is left out first.
const ALLOCATIONS: [Column; 6] = [
    column(0, None),
    column(8, Some(1)),
    column(9, Some(3)),
    column(3, Some(2)),
    column(21, None),
    column(9, None),
];
/// Columns of the deployments.
const DEPLOYMENT: [Column; 4] = [
    column(24, None),
    column(10, Some(1)),
    column(12, None),
    column(0, None),
];

const fn column(min_width: usize, left_out: Option<u8>) -> Column {
    Column {
        min_width,
        left_out,
    }
}

/// Returns the height of a section with this number of rows.
fn section_height(count: usize) -> usize {
    count + TITLE
}

/// The room for a section, in columns and lines.
#[derive(Clone, Copy)]
struct Area {
    width: usize,
    height: usize,
}

/// Returns the lines that fill a terminal. The last one also shows the available keys.
pub fn screen(state: &ClusterState, width: usize, height: usize) -> Vec<StyledLine> {
    let mut lines = all(state, width, height);
    if let Some(last) = lines.pop() {
        lines.push(last.with_right(StyledLine::new(" q: quit ", plain().dim()), width));
    }
    lines
}

/// Returns `height` lines of `width` columns.
fn all(state: &ClusterState, width: usize, height: usize) -> Vec<StyledLine> {
    let mut lines = head_of(state, width);
    let heights = section_heights(state, height.saturating_sub(lines.len()));
    let sections = [agents, allocations, deployments_of, events];
    for (section, height) in sections.into_iter().zip(heights) {
        let end = lines.len() + height;
        lines.extend(section(Area { width, height }, state));
        lines.resize(end, StyledLine::default());
    }
    lines.resize(height, StyledLine::default());
    let fitted = lines.into_iter().map(|line| line.fitted(width, " "));
    fitted.collect()
}

/// Returns the heights of the sections for agents, allocations, deployments and events. If there is little room,
/// agents come first, then some of the running allocations and deployments, and finished ones last.
fn section_heights(state: &ClusterState, available: usize) -> [usize; 4] {
    let running = state
        .deployments
        .iter()
        .filter(|deployment| deployment.status == "running");
    let wanted = [
        section_height(state.agents.len()),
        section_height(allocations_shown(state)),
        section_height(state.deployments.len().clamp(1, DEPLOYMENTS)),
        usize::MAX,
    ];
    let minimum = [
        wanted[0],
        wanted[1].min(4),
        match running.count() {
            0 => 0,
            count => section_height(count.min(DEPLOYMENTS)),
        },
        3,
    ];
    let mut left = available;
    let mut heights = minimum.map(|minimum| {
        let height = minimum.min(left);
        left -= height;
        height
    });
    for (height, wanted) in heights.iter_mut().zip(wanted) {
        let more = (wanted - *height).min(left);
        // A title without rows would be useless.
        if *height == 0 && more == 1 {
            continue;
        }
        *height += more;
        left -= more;
    }
    heights
}

/// Returns what [`all`] draws as text, high enough for everything except old events.
pub fn text(state: &ClusterState, width: usize) -> String {
    let rows = [
        state.agents.len(),
        allocations_shown(state),
        state.deployments.len().clamp(1, DEPLOYMENTS),
        state.events.len().clamp(1, EVENTS),
    ];
    let head = head_of(state, width).len();
    let height = head + rows.map(section_height).iter().sum::<usize>();
    let lines = all(state, width, height.max(13));
    let lines: Vec<String> = lines
        .iter()
        .map(|line| line.text().trim_end().to_owned())
        .collect();
    lines.join("\n").trim_end().to_owned()
}

/// The lines above the sections.
fn head_of(state: &ClusterState, width: usize) -> Vec<StyledLine> {
    let name = StyledLine::new(&state.cluster, plain().bold()).with("  ", plain());
    let left = match &state.leader {
        Some(leader) => name.with(&format!("leader {leader}"), plain()),
        None => name.with("no leader", style(true)),
    };
    let mut lines = vec![left.with_right(StyledLine::new(&state.time, plain()), width)];
    // On separate lines, so that the word SIMULATED is never cut off.
    let engine = wrap(&state.engine, width.max(1));
    lines.extend(engine.iter().map(|text| StyledLine::new(text, plain())));
    lines
}

/// Returns the number of lines for allocations: all live ones, and some finished ones.
fn allocations_shown(state: &ClusterState) -> usize {
    let (live, finished): (Vec<_>, Vec<_>) =
        state.allocations.iter().partition(|alloc| alloc.is_live);
    // One more line for the number of those that are not shown.
    (live.len() + finished.len().min(FINISHED + 1)).max(1)
}

fn title_line(title: &str, area: Area) -> StyledLine {
    StyledLine::new(title, plain().bold()).fitted(area.width, "─")
}

fn plain() -> ContentStyle {
    ContentStyle::new()
}

fn style(has_problem: bool) -> ContentStyle {
    if has_problem {
        plain().dark_red()
    } else {
        plain()
    }
}

/// Draws a section with a table. Each row has its cells, and whether it is shown in red. If there is not enough room,
/// columns and the last rows are left out, and the rows are counted.
fn section(
    area: Area,
    title: &str,
    columns: &[Column],
    rows: Vec<(Vec<String>, bool)>,
) -> Vec<StyledLine> {
    let (cells, has_problem): (Vec<Vec<String>>, Vec<bool>) = rows.into_iter().unzip();
    let shown = fit(columns, &cells, area.width);
    let height = area.height.saturating_sub(TITLE);
    let mut lines = vec![title_line(title, area)];
    for (row, has_problem) in cells.iter().zip(has_problem).take(height) {
        lines.push(row_line(row, &shown, has_problem));
    }
    if cells.len() > height && height > 0 {
        lines[height] = StyledLine::new(&format!("… {} more", cells.len() - height + 1), plain());
    }
    lines
}

/// `shown` has the index and the width of each column that fits.
fn row_line(cells: &[String], shown: &[(usize, usize)], has_problem: bool) -> StyledLine {
    let mut line = StyledLine::default();
    for (index, &(column, width)) in shown.iter().enumerate() {
        let cell = match column {
            0 => StyledLine::new(&shorten(&cells[column], width), style(has_problem)),
            _ => StyledLine::new(&cells[column], style(has_problem)),
        };
        // The last column gets the remaining width.
        line = if index + 1 == shown.len() {
            line.followed_by(cell)
        } else {
            line.followed_by(cell.fitted(width, " ")).with(" ", plain())
        };
    }
    line
}

fn agents(area: Area, state: &ClusterState) -> Vec<StyledLine> {
    let title = match &state.error {
        None => "Agents ".to_owned(),
        Some(error) => format!("Agents (some information is missing: {error}) "),
    };
    let rows = state.agents.iter().map(|agent| {
        let cells = [
            &agent.name,
            &agent.process,
            &agent.platform,
            &agent.status,
            &agent.role,
            &agent.health,
        ];
        (cells.map(Clone::clone).to_vec(), agent.has_problem)
    });
    section(area, &title, &AGENTS, rows.collect())
}

fn allocations(area: Area, state: &ClusterState) -> Vec<StyledLine> {
    let running = state
        .allocations
        .iter()
        .filter(|deployment| deployment.status.starts_with("running"));
    let title = format!(
        "Allocations: {} of {} running ",
        running.count(),
        state.allocations.len()
    );
    let rows = state.allocations.iter().map(|alloc| {
        let cells = [
            alloc.name.clone(),
            alloc.id.clone(),
            alloc.node.clone(),
            format!("v{}", alloc.version),
            alloc.status.clone(),
            alloc.health.clone(),
        ];
        (cells.to_vec(), alloc.has_problem)
    });
    section(area, &title, &ALLOCATIONS, rows.collect())
}

fn deployments_of(area: Area, state: &ClusterState) -> Vec<StyledLine> {
    let rows = state.deployments.iter().map(|deployment| {
        let cells = [
            deployment.job.clone(),
            format!("version {}", deployment.version),
            deployment.status.clone(),
            deployment.groups.clone(),
        ];
        (cells.to_vec(), deployment.has_problem)
    });
    section(area, "Deployments ", &DEPLOYMENT, rows.collect())
}

/// Draws the last events that fit, the newest last.
fn events(area: Area, state: &ClusterState) -> Vec<StyledLine> {
    let room = area.height.saturating_sub(TITLE);
    let mut lines = vec![title_line("Events ", area)];
    for text in &state.events[state.events.len().saturating_sub(room)..] {
        lines.push(StyledLine::new(text, plain()));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::super::state::{TopAgent, TopAllocation, TopDeployment};
    use super::*;

    fn agent(name: &str, process: &str, rest: [&str; 3], has_problem: bool) -> TopAgent {
        let [status, role, health] = rest.map(str::to_owned);
        TopAgent {
            name: name.to_owned(),
            process: process.to_owned(),
            platform: "amd64".to_owned(),
            status,
            role,
            health,
            has_problem,
        }
    }

    fn state() -> ClusterState {
        let allocation = |n: u64, status: &str, health: &str| TopAllocation {
            name: format!("a-service-with-a-long-name.web[{n}]"),
            id: format!("0123456{n}"),
            node: "client-1".to_owned(),
            version: n,
            status: status.to_owned(),
            health: health.to_owned(),
            is_live: status.starts_with("running"),
            has_problem: status == "failed",
        };
        ClusterState {
            cluster: "demo".to_owned(),
            engine: "SIMULATED agent (follows Nomad 1.8.3)".to_owned(),
            time: "12:34:56 UTC".to_owned(),
            leader: Some("server-2".to_owned()),
            error: None,
            agents: vec![
                agent(
                    "server-1",
                    "exited (137)",
                    ["alive", "follower", "not healthy"],
                    true,
                ),
                agent("server-2", "running", ["alive", "leader", "healthy"], false),
                agent(
                    "client-1",
                    "running",
                    ["ready", "eligible", "2 allocations"],
                    false,
                ),
            ],
            allocations: vec![
                allocation(0, "running", "healthy"),
                allocation(1, "running, stopping", "healthy"),
                allocation(2, "failed", "unhealthy"),
            ],
            deployments: vec![TopDeployment {
                job: "a-service-with-a-long-name".to_owned(),
                version: 1,
                status: "running".to_owned(),
                groups: "web 1 of 3 healthy".to_owned(),
                has_problem: false,
            }],
            events: (1..20)
                .map(|n| {
                    format!(
                        "{n:>6}  evaluation 0123456{} (job-register): complete",
                        n % 10
                    )
                })
                .collect(),
        }
    }

    #[test]
    fn everything_is_shown_at_80_columns() {
        insta::assert_snapshot!(text(&state(), 80));
    }

    #[test]
    fn only_some_finished_allocations_are_shown() {
        let mut state = state();
        let over = TopAllocation {
            status: "complete".to_owned(),
            is_live: false,
            ..state.allocations[0].clone()
        };
        state.allocations.extend(vec![over; 40]);
        let text = text(&state, 80);
        // The failed allocation also counts as finished.
        assert!(text.contains("Allocations: 2 of 43 running"), "{text}");
        assert_eq!(text.matches("complete").count(), 4 + EVENTS, "{text}");
        assert!(text.contains("… 36 more"), "{text}");
    }

    #[test]
    fn names_and_health_are_shown_at_60_columns() {
        let mut state = state();
        for (agent, name) in state
            .agents
            .iter_mut()
            .zip(["east", "north-west", "north-west-2"])
        {
            agent.platform = "s390x (emulated)".to_owned();
            agent.name = format!("{name}-{}", agent.name);
        }
        let text = text(&state, 60);
        for health in ["not healthy", " healthy", "2 allocations"] {
            assert!(text.contains(health), "{text}");
        }
        insta::assert_snapshot!(text);
    }

    #[test]
    fn on_15_rows_running_allocations_are_shown_and_finished_deployments_are_not() {
        let mut state = state();
        state.agents = [state.agents.clone(), state.agents].concat();
        state.deployments[0].status = "successful".to_owned();
        let shown: String = screen(&state, 80, 15)
            .iter()
            .map(StyledLine::text)
            .collect();
        for part in ["Allocations: 2 of 3", "stopping", "Events", "q: quit"] {
            assert!(shown.contains(part), "{part}: {shown}");
        }
        assert!(!shown.contains("Deployments"), "{shown}");
    }

    #[test]
    fn hidden_rows_are_counted_and_problems_are_red() {
        let mut state = state();
        state.allocations = vec![state.allocations[2].clone(); 30];
        state.leader = None;
        let lines = all(&state, 80, 14);
        let quoted = lines.iter().map(|line| format!("\"{}\"\n", line.text()));
        insta::assert_snapshot!(quoted.collect::<String>());
        let is_red = |line: &StyledLine, name: &str| {
            line.to_string()
                .starts_with(&format!("{}", name.dark_red()))
        };
        crossterm::style::force_color_output(true);
        assert!(is_red(&lines[3], "server-1"), "{}", lines[3]);
        assert_eq!(lines[4].to_string(), lines[4].text());
    }

    #[test]
    fn terminals_of_all_sizes_are_filled_exactly() {
        for (width, height) in [(0, 0), (1, 1), (1, 40), (12, 3), (33, 9), (200, 60)] {
            let lines = screen(&state(), width, height);
            let widths: Vec<usize> = lines
                .iter()
                .map(|line| line.text().chars().count())
                .collect();
            assert_eq!(widths, vec![width; height]);
        }
    }
}
