//! `rehearse job logs`.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::try_join_all;
use nomad_harness::failure::Failure;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::client::{Api, ApiError, Stream, cause};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::spec::AgentName;

use super::run::{locate, servers};
use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// Print what a job's tasks have written to standard output and standard error.
///
/// Shows the newest allocation of each instance. With several outputs, each line begins with its
/// allocation and task.
#[derive(clap::Args)]
#[command(after_help = "Example:
  rehearse job logs whoami
  rehearse job logs whoami --task server -n 20 -f")]
pub struct JobLogsArgs {
    /// The job, as `ID` or `ID@NAMESPACE`.
    job: String,
    /// The cluster.
    #[arg(long, value_name = "NAME", default_value = names::default_cluster())]
    cluster: String,
    /// Only this task.
    #[arg(long, value_name = "TASK")]
    task: Option<String>,
    /// Keep printing new lines.
    #[arg(short, long)]
    follow: bool,
    /// Only the last lines of each output.
    #[arg(short = 'n', long, value_name = "LINES")]
    tail: Option<usize>,
}

/// Runs the command.
pub async fn run(args: JobLogsArgs, context: &Context) -> Result<ExitCode, Failure> {
    let servers = servers(&args.cluster, context).await?;
    let (name, servers) = locate(&args.job, &servers).await?;
    let id = &name.id;
    let read = |api: Api| async move { api.job_allocations(id).await };
    let allocs = servers.ask_leader(read).await?;
    let newest = allocs.iter().max_by_key(|alloc| alloc.create_index);
    let why = newest.and_then(cause::of);
    let outputs = outputs(allocs, args.task.as_deref());
    if outputs.is_empty() {
        let what = args
            .task
            .map_or_else(String::new, |task| format!(" `{task}`"));
        let why = why.map_or_else(String::new, |why| format!(": {why}"));
        let problem = format!("no task{what} of job `{}` has started{why}", args.job);
        let hint = format!("rehearse job status {}", args.job);
        return Err(Failure::input_line(&problem).hint(escape::line(&hint)));
    }
    let printed = outputs.iter().map(|log| log.print_all(&servers, &args));
    try_join_all(printed).await?;
    Ok(ExitCode::SUCCESS)
}

/// Standard output or standard error of a task.
struct Output {
    alloc: String,
    client: AgentName,
    task: String,
    stream: Stream,
    /// Prefix of each line.
    prefix: String,
}

/// Returns the outputs of the newest allocation of each instance.
fn outputs(mut allocs: Vec<AllocStub>, task: Option<&str>) -> Vec<Output> {
    allocs.sort_by_key(|alloc| alloc.create_index);
    let newest: BTreeMap<String, AllocStub> = allocs
        .into_iter()
        .map(|alloc| (alloc.name.clone(), alloc))
        .collect();
    let mut outputs = Vec::new();
    for alloc in newest.values() {
        let started = alloc.task_states.iter();
        let started = started.filter(|(name, state)| {
            let has_started = state
                .events
                .iter()
                .any(|event| event.event_type == "Started");
            has_started && task.is_none_or(|task| task == *name)
        });
        for (name, _) in started {
            for (stream, suffix) in [(Stream::Stdout, ""), (Stream::Stderr, " stderr")] {
                outputs.push(Output {
                    alloc: alloc.id.clone(),
                    client: AgentName(alloc.node_name.clone()),
                    task: name.clone(),
                    stream,
                    prefix: escape::line(&format!("{} {name}{suffix}", alloc.name)) + " | ",
                });
            }
        }
    }
    outputs
}

impl Output {
    /// Prints the existing lines and, with `--follow`, new ones.
    async fn print_all(
        &self,
        servers: &AgentDirectory,
        args: &JobLogsArgs,
    ) -> Result<(), ApiError> {
        let read =
            |api: Api| async move { api.task_output(&self.alloc, &self.task, self.stream).await };
        let text = self.ask(servers, read).await?;
        let begin = args.tail.map_or(0, |lines| last_lines(&text, lines));
        if !self.print(&text[begin..]) || !args.follow {
            return Ok(());
        }
        let printed = AtomicUsize::new(text.len());
        self.ask(servers, |api| self.follow(api, &printed)).await
    }

    /// Prefers the task's client, because a server that forwards the call waits for all other servers, even one that is
    /// cut off. A client that loses its server during the call responds with an empty log, so it must have one first.
    async fn ask<T, Response>(
        &self,
        agents: &AgentDirectory,
        call: impl Fn(Api) -> Response,
    ) -> Result<T, ApiError>
    where
        Response: Future<Output = Result<T, ApiError>>,
    {
        if let Some(client) = agents.get(&self.client)
            && agents.wait_for_client(client).await
        {
            return call(client.api.clone()).await;
        }
        agents.ask_leader(call).await
    }

    /// Prints the lines after the first `printed` bytes, and adds to that number.
    async fn follow(&self, api: Api, printed: &AtomicUsize) -> Result<(), ApiError> {
        let offset = printed.load(Ordering::Relaxed);
        let print_new = |body: &[u8]| {
            let from = printed.load(Ordering::Relaxed) - offset;
            // Only complete lines: the rest of the last one has not arrived yet.
            let end = body.iter().rposition(|byte| *byte == b'\n');
            let end = end.map_or(from, |end| end + 1).max(from);
            printed.store(offset + end, Ordering::Relaxed);
            !self.print(&body[from..end])
        };
        api.follow_task_output(&self.alloc, &self.task, self.stream, offset, print_new)
            .await
    }

    /// Prints lines. Returns false if the pipe was closed.
    fn print(&self, text: &[u8]) -> bool {
        let text = String::from_utf8_lossy(text);
        let lines = text.lines().map(|line| format!("{}{line}\n", self.prefix));
        let lines: String = lines.collect();
        lines.is_empty() || output::document(&lines)
    }
}

/// Returns the position at which the last `lines` lines begin.
fn last_lines(text: &[u8], lines: usize) -> usize {
    let body = text.strip_suffix(b"\n").unwrap_or(text);
    let mut ends = body
        .iter()
        .enumerate()
        .rev()
        .filter(|(_, byte)| **byte == b'\n');
    match lines {
        0 => text.len(),
        lines => ends.nth(lines - 1).map_or(0, |(at, _)| at + 1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_breaks_in_names_are_escaped() {
        let allocation = serde_json::from_value(serde_json::json!({
            "ID": "1",
            "Name": "job.a\n::error::forged\u{1b}[2J[0]",
            "TaskStates": { "t\n::warning::x": { "Events": [{ "Type": "Started" }] } },
        }));
        let found = outputs(vec![allocation.unwrap()], None);
        assert_eq!(
            found[0].prefix,
            r"job.a\n::error::forged\u{1b}[2J[0] t\n::warning::x | "
        );
        assert_eq!(found.len(), 2);
    }

    #[test]
    fn the_last_lines_are_counted_from_the_end() {
        let text = b"one\ntwo\nthree\n";
        for (lines, rest) in [
            (0, ""),
            (1, "three\n"),
            (2, "two\nthree\n"),
            (9, "one\ntwo\nthree\n"),
        ] {
            let from = last_lines(text, lines);
            assert_eq!(std::str::from_utf8(&text[from..]).unwrap(), rest);
        }
        assert_eq!(last_lines(b"one\ntwo", 1), 4);
    }
}
