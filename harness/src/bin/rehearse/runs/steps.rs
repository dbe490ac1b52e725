//! Prints what happens during runs. A terminal gets one live line for each running scenario, and keeps only faults and
//! failures. Logs get every step.

use clap::builder::FalseyValueParser;
use nomad_harness::escape;
use nomad_harness::report;
use nomad_harness::target::Target;
use nomad_harness::timeline::{Kind, Listener};

use crate::output;

/// How much a terminal shows.
#[derive(Clone, Copy, Default, clap::Args)]
pub struct StepArgs {
    /// Print every step, also on a terminal.
    #[arg(long, short, value_parser = FalseyValueParser::new())]
    verbose: bool,
}

impl StepArgs {
    /// Returns a listener that prints the events of a run. `mixed` is whether other runs print at the same time.
    pub(super) fn listener(self, scenario: &str, cluster: &dyn Target, mixed: bool) -> Listener {
        let (engine, agents) = (cluster.engine().clone(), cluster.agents().to_vec());
        let live = (!self.verbose).then(output::live_line).flatten();
        let prefix = match mixed || live.is_some() {
            true => escape::line(&format!("{scenario:<20} ")),
            false => String::new(),
        };
        Box::new(move |event| {
            let Some(line) = report::live_line(&engine, &agents, event) else {
                return;
            };
            let line = format!("{prefix}{line}");
            match (&live, event.kind) {
                (Some(live), Kind::RunStarted | Kind::StepStarted) => live.set_message(line),
                (Some(_), Kind::StepPassed | Kind::LeaderSeen | Kind::Workload | Kind::Note) => {}
                (Some(live), Kind::RunEnded) => {
                    live.finish_and_clear();
                    output::progress(&line);
                }
                _ => output::progress(&line),
            }
        })
    }
}
