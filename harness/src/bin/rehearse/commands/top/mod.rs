//! `rehearse top`: shows a cluster live on a terminal.
//!
//! `query` collects a [`state::ClusterState`] every second, and `draw` draws it. Drawing depends on nothing else, so
//! tests can compare it with snapshots. Events arrive over Nomad's event stream.

mod columns;
mod draw;
mod events;
mod line;
mod query;
mod screen;
mod state;

use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use nomad_harness::failure::Failure;
use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::directory::AgentDirectory;

use crate::context::Context;
use crate::options::names;
use crate::print::output;
use crate::signals;
use events::RecentEvents;
use screen::Screen;

/// How often the state is updated.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long `--once` waits for recent events.
const EVENTS_WAIT: Duration = Duration::from_millis(400);
/// Width of the output if it is not a terminal.
const WIDTH: usize = 80;

/// Watch a cluster live: agents, nodes, allocations, deployments, events. Press `q` to quit.
#[derive(clap::Args)]
pub struct TopArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
    /// Print once, and exit.
    #[arg(long)]
    once: bool,
}

/// Runs the command.
pub async fn run(args: TopArgs, context: &Context) -> Result<ExitCode, Failure> {
    let name = context.cluster_name(&args.cluster)?;
    let name = context.or_only_cluster(name);
    let cluster = context.open(&name).await?;
    let servers = AgentDirectory::of(&cluster).of_region(None);
    let events = Arc::new(Mutex::new(RecentEvents::default()));
    if args.once {
        if let Ok(server) = servers.wait_for_server().await {
            let stream = events::read_stream(server.into_value().api.clone(), &events);
            // A stream has no end, so this ends with the timeout.
            drop(tokio::time::timeout(EVENTS_WAIT, stream).await);
        }
        let state = query::cluster_state(&cluster, &events).await;
        let width = output::terminal_columns().unwrap_or(WIDTH);
        output::text(&draw::text(&state, width));
        return Ok(ExitCode::SUCCESS);
    }
    if !std::io::stdout().is_terminal() {
        return Err(Failure::input("standard output is not a terminal").hint("rehearse top --once"));
    }
    let listener = tokio::spawn({
        let events = events.clone();
        async move { events::follow(&servers, &events).await }
    });
    let screen = Screen::open().map_err(Failure::environment)?;
    let outcome = tokio::select! {
        outcome = show(&cluster, &events, screen) => outcome,
        () = signals::interrupted() => Ok(()),
    };
    listener.abort();
    outcome.map(|()| ExitCode::SUCCESS)
}

async fn show(
    cluster: &LocalCluster,
    events: &Mutex<RecentEvents>,
    mut screen: Screen,
) -> Result<(), Failure> {
    let mut keys = keys();
    let mut clock = tokio::time::interval(INTERVAL);
    clock.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut state = None;
    loop {
        tokio::select! {
            _ = clock.tick() => state = Some(query::cluster_state(cluster, events).await),
            key = keys.recv() => match key {
                Some(Key::Quit) | None => return Ok(()),
                Some(Key::Redraw) => {}
            },
        }
        if let Some(state) = &state {
            let drawn = screen.draw(|width, height| draw::screen(state, width, height));
            drawn.map_err(Failure::environment)?;
        }
    }
}

/// A key or event that needs a reaction.
enum Key {
    Quit,
    Redraw,
}

/// Reads the keyboard on a separate thread, which ends with the process.
fn keys() -> tokio::sync::mpsc::Receiver<Key> {
    let (sender, receiver) = tokio::sync::mpsc::channel(8);
    std::thread::spawn(move || {
        while let Ok(event) = event::read() {
            let key = match event {
                Event::Key(key) if key.kind == KeyEventKind::Press => {
                    let ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
                    match key.code {
                        KeyCode::Char('q') | KeyCode::Esc => Key::Quit,
                        KeyCode::Char('c') if ctrl => Key::Quit,
                        _ => continue,
                    }
                }
                Event::Resize(..) => Key::Redraw,
                _ => continue,
            };
            if sender.blocking_send(key).is_err() {
                return;
            }
        }
    });
    receiver
}
