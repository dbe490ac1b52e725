//! `rehearse logs`.

use std::process::ExitCode;

use futures::StreamExt as _;
use nomad_harness::failure::Failure;

use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// Print the logs of agents.
#[derive(clap::Args)]
pub struct LogsArgs {
    /// The cluster, and its agents [default: all].
    #[arg(value_name = names::CLUSTER_AND_AGENTS)]
    names: Vec<String>,
    #[command(flatten)]
    by_option: names::ClusterOption,
    /// Keep printing new lines.
    #[arg(short, long)]
    follow: bool,
    /// Only the last lines of each agent.
    #[arg(short = 'n', long, value_name = "LINES")]
    tail: Option<usize>,
}

/// Runs the command. With several agents, each line begins with the agent's name.
pub async fn run(args: LogsArgs, context: &Context) -> Result<ExitCode, Failure> {
    let selected = context.selection(&args.names, args.by_option.cluster.as_ref())?;
    let cluster = context.open_any(selected.cluster).await?;
    let agents = cluster.named_with_companions(&selected.agents)?;
    let several = agents.len() > 1;
    let width = agents
        .iter()
        .map(|agent| agent.as_str().len())
        .max()
        .unwrap_or(0);
    let docker = cluster.docker();
    let streams = agents.iter().map(|agent| {
        let log = docker.logs(cluster.container(agent), args.tail, args.follow);
        let head = if several {
            format!("{agent:<width$} | ", agent = agent.as_str())
        } else {
            String::new()
        };
        log.map(move |piece| (head.clone(), piece)).boxed()
    });
    let mut all = if args.follow {
        futures::stream::select_all(streams).boxed()
    } else {
        futures::stream::iter(streams).flatten().boxed()
    };
    while let Some((head, piece)) = all.next().await {
        let piece = piece?;
        let text = String::from_utf8_lossy(piece.bytes());
        let lines: String = text
            .split_inclusive('\n')
            .map(|line| format!("{head}{line}"))
            .collect();
        if !output::document(&lines) {
            break;
        }
    }
    Ok(ExitCode::SUCCESS)
}
