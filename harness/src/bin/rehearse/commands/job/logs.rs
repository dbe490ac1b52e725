//! `rehearse job logs`.

use std::collections::BTreeMap;
use std::ops::Range;
use std::process::ExitCode;
use std::sync::Mutex;

use futures::future::try_join_all;
use nomad_harness::failure::Failure;
use rehearse_nomad::client::types::AllocStub;
use rehearse_nomad::client::{Api, ApiError, Stream, cause};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::spec::AgentName;

use super::run::{locate, servers};
use crate::context::Context;
use crate::options::names;
use crate::print::output;

/// A longer line is printed as several, so that an output without line breaks does not fill the memory.
const LINE_BYTES_MAX: usize = 1 << 20;
/// How much is read first in the search for the last lines.
const TAIL_BYTES: u64 = 64 << 10;
/// The most that this search reads at a time.
const TAIL_BYTES_MAX: u64 = 4 << 20;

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
    print_all(&outputs, &servers, &args).await?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the existing lines of one output after the other and, with `--follow`, new ones as they come.
async fn print_all(
    outputs: &[Output],
    servers: &AgentDirectory,
    args: &JobLogsArgs,
) -> Result<(), ApiError> {
    let parts = outputs
        .iter()
        .map(|output| output.ask(servers, move |api| output.wanted_part(api, args.tail)));
    let parts = try_join_all(parts).await?;

    for (output, (api, part)) in outputs.iter().zip(&parts) {
        if !output.print_part(api, part.clone()).await? {
            return Ok(());
        }
    }

    if args.follow {
        let all = outputs.iter().zip(&parts);
        try_join_all(all.map(|(output, (_, part))| output.follow(servers, part.end))).await?;
    }
    Ok(())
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
    /// Returns which bytes to print of the output so far, and the agent that has answered.
    async fn wanted_part(
        &self,
        api: Api,
        tail: Option<usize>,
    ) -> Result<(Api, Range<u64>), ApiError> {
        let length = api
            .task_output_length(&self.alloc, &self.task, self.stream)
            .await?;
        if length == 0 {
            // Only this request fails for a task whose logs are turned off.
            self.read(&api, 0..0, |_| true).await?;
        }
        let begin = match tail {
            Some(lines) => last_lines(length, lines, |part| self.bytes(&api, part)).await?,
            None => 0,
        };
        Ok((api, begin..length))
    }

    /// Passes a part of the output to `enough`, piece by piece, until that returns true.
    async fn read(
        &self,
        api: &Api,
        part: Range<u64>,
        mut enough: impl FnMut(&[u8]) -> bool + Send,
    ) -> Result<(), ApiError> {
        let mut left = usize::try_from(part.end - part.start).unwrap_or(usize::MAX);
        api.read_task_output(&self.alloc, &self.task, self.stream, part.start, |piece| {
            let piece = &piece[..piece.len().min(left)];
            left -= piece.len();
            enough(piece) || left == 0
        })
        .await
    }

    async fn bytes(&self, api: &Api, part: Range<u64>) -> Result<Vec<u8>, ApiError> {
        let mut bytes = Vec::new();
        let keep = |piece: &[u8]| {
            bytes.extend_from_slice(piece);
            false
        };
        self.read(api, part, keep).await?;
        Ok(bytes)
    }

    /// Returns false if the pipe was closed.
    async fn print_part(&self, api: &Api, part: Range<u64>) -> Result<bool, ApiError> {
        let mut lines = Lines::after(part.start);
        let mut is_open = true;
        while is_open && lines.position < part.end {
            let from = lines.position;
            let print = |piece: &[u8]| {
                is_open = self.print(&lines.add(piece));
                !is_open
            };
            match self.read(api, from..part.end, print).await {
                // A long output, or a pager, takes more time than one request has.
                Err(ApiError::TimedOut { .. }) if lines.position > from => {}
                Err(error) => return Err(error),
                Ok(()) => break,
            }
        }
        Ok(is_open && self.print(&lines.unfinished))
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

    /// Prints the lines after the first `from` bytes as they come.
    async fn follow(&self, servers: &AgentDirectory, from: u64) -> Result<(), ApiError> {
        let lines = &Mutex::new(Lines::after(from));
        let follow = |api: Api| async move {
            let from = lock(lines).position;
            let print = |piece: &[u8]| !self.print(&lock(lines).add(piece));
            api.follow_task_output(&self.alloc, &self.task, self.stream, from, print)
                .await
        };
        self.ask(servers, follow).await
    }

    /// Prints lines. Returns false if the pipe was closed.
    fn print(&self, text: &[u8]) -> bool {
        let text = String::from_utf8_lossy(text);
        let mut lines = String::new();
        for line in text.lines() {
            lines.extend([self.prefix.as_str(), line, "\n"]);
        }
        lines.is_empty() || output::document(&lines)
    }
}

/// Joins the pieces of an output to lines.
struct Lines {
    /// Where the next piece begins in the output.
    position: u64,
    unfinished: Vec<u8>,
}

impl Lines {
    fn after(position: u64) -> Self {
        Self {
            position,
            unfinished: Vec::new(),
        }
    }

    /// Returns the lines that a piece completes.
    fn add(&mut self, piece: &[u8]) -> Vec<u8> {
        self.position += piece.len() as u64;
        let known = self.unfinished.len();
        self.unfinished.extend_from_slice(piece);

        let end = match piece.iter().rposition(|byte| *byte == b'\n') {
            Some(line_break) => known + line_break + 1,
            None if self.unfinished.len() > LINE_BYTES_MAX => {
                // The last character may be incomplete.
                let last = self.unfinished.utf8_chunks().last();
                self.unfinished.len() - last.map_or(0, |chunk| chunk.invalid().len())
            }
            None => return Vec::new(),
        };
        let rest = self.unfinished.split_off(end);
        std::mem::replace(&mut self.unfinished, rest)
    }
}

/// Returns the position at which the last lines of an output begin. It reads backwards, part by part.
async fn last_lines<Part: Future<Output = Result<Vec<u8>, ApiError>>>(
    length: u64,
    mut lines: usize,
    read: impl Fn(Range<u64>) -> Part,
) -> Result<u64, ApiError> {
    if lines == 0 {
        return Ok(length);
    }

    // A line break in the last byte begins no line.
    let mut end = length.saturating_sub(1);
    let mut size = TAIL_BYTES;
    while end > 0 {
        let begin = end.saturating_sub(size);
        let mut bytes = &read(begin..end).await?[..];
        while let Some(line_break) = bytes.iter().rposition(|byte| *byte == b'\n') {
            lines -= 1;
            if lines == 0 {
                return Ok(begin + line_break as u64 + 1);
            }
            bytes = &bytes[..line_break];
        }
        end = begin;
        size = TAIL_BYTES_MAX.min(size * 8);
    }
    Ok(0)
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

    /// Returns the last lines of a text, and how many bytes were read to find them.
    async fn tail(text: &str, lines: usize) -> (&str, usize) {
        let count = Mutex::new(0);
        let read = |part: Range<u64>| {
            let bytes = &text.as_bytes()[part.start as usize..part.end as usize];
            *lock(&count) += bytes.len();
            std::future::ready(Ok(bytes.to_vec()))
        };
        let from = last_lines(text.len() as u64, lines, read).await.unwrap();
        (&text[from as usize..], count.into_inner().unwrap())
    }

    #[tokio::test]
    async fn the_last_lines_are_counted_from_the_end() {
        for (lines, rest) in [
            (0, ""),
            (1, "three\n"),
            (2, "two\nthree\n"),
            (9, "one\ntwo\nthree\n"),
        ] {
            assert_eq!(tail("one\ntwo\nthree\n", lines).await.0, rest);
        }
        assert_eq!(tail("one\ntwo", 1).await.0, "two");

        let long = "line\n".repeat(200_000);
        assert_eq!(tail(&long, 1).await, ("line\n", TAIL_BYTES as usize));
        assert_eq!(tail(&long, 150_000).await.0.len(), 5 * 150_000);
    }

    #[test]
    fn a_line_waits_for_its_end_unless_it_is_too_long() {
        let mut lines = Lines::after(10);
        assert_eq!(lines.add(b"on"), b"");
        assert_eq!(lines.add(b"e\ntwo\nth"), b"one\ntwo\n");
        assert_eq!(lines.position, 20);

        let long = "ö".repeat(LINE_BYTES_MAX);
        let printed = lines.add(&long.as_bytes()[..=LINE_BYTES_MAX]);
        assert!(printed.starts_with("thö".as_bytes()) && printed.ends_with("ö".as_bytes()));
        assert_eq!(lines.unfinished, "ö".as_bytes()[..1]);
    }
}
