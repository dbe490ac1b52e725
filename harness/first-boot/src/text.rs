//! Formats the result of a first boot as readable text.

use std::collections::BTreeMap;

use rehearse_nomad::escape::EscapedLines;

use super::{Again, BootedMachine, ScriptEnd, ScriptRun, ShimCall, ShimCallKind};
use crate::container::waited_seconds;

/// The maximum number of calls of each kind that are listed. The others are only counted.
const CALLS_SHOWN: usize = 8;

/// Returns the result as text.
pub fn render(booted: &BootedMachine) -> String {
    let mut text = EscapedLines::default();
    write(booted, &mut text).expect("writing to memory does not fail");
    text.into_text()
}

fn write(booted: &BootedMachine, text: &mut EscapedLines) -> std::fmt::Result {
    writeln!(
        text,
        "{}: user data {}",
        booted.machine,
        ended(&booted.first)
    )?;
    if booted.is_well() {
        writeln!(text, "  second run   {}", second_run(&booted.again))?;
    } else {
        for line in &booted.first.said {
            writeln!(text, "    | {line}")?;
        }
    }
    for failure in booted.first.went_on.iter().take(CALLS_SHOWN) {
        let (line, command, code) = (failure.line, &failure.text, failure.code);
        writeln!(
            text,
            "  continued     after line {line} failed with exit code {code}: `{command}`"
        )?;
    }
    if let more @ 1.. = booted.first.went_on.len().saturating_sub(CALLS_SHOWN) {
        writeln!(text, "                and after {more} more")?;
    }
    write_files(booted, text)?;
    write_calls(booted, text)?;
    for unread in &booted.unread {
        writeln!(text, "  not run: {unread}")?;
    }
    for note in &booted.notes {
        writeln!(text, "  note: {note}")?;
    }
    Ok(())
}

fn write_files(booted: &BootedMachine, text: &mut EscapedLines) -> std::fmt::Result {
    if booted.files.is_empty() {
        return Ok(());
    }
    let title = if booted.is_well() {
        "files"
    } else {
        "files until then"
    };
    writeln!(text, "  {title}")?;
    for file in &booted.files {
        let description = if file.program {
            "simulated program".to_owned()
        } else {
            format!("{} bytes", file.bytes)
        };
        writeln!(
            text,
            "    {} {:<15} {}  {description}",
            file.mode, file.owner, file.path
        )?;
    }
    Ok(())
}

fn write_calls(booted: &BootedMachine, text: &mut EscapedLines) -> std::fmt::Result {
    let mut kinds: BTreeMap<ShimCallKind, Vec<&ShimCall>> = BTreeMap::new();
    for call in booted.calls.iter().filter(|call| call.run == 1) {
        kinds.entry(call.kind).or_default().push(call);
    }
    for (kind, calls) in kinds {
        writeln!(text, "  {}", heading(kind))?;
        if kind == ShimCallKind::Wait {
            let (mut times, mut seconds) = (0, 0.0);
            for call in calls {
                times += call.times;
                seconds += waited_seconds(&call.words.join(" ")) * call.times as f64;
            }
            writeln!(text, "    {times} times, {seconds} s in all")?;
            continue;
        }
        for call in calls.iter().take(CALLS_SHOWN) {
            writeln!(text, "    {}", call.line())?;
        }
        if let more @ 1.. = calls.len().saturating_sub(CALLS_SHOWN) {
            writeln!(text, "    and {more} more")?;
        }
    }
    Ok(())
}

/// Returns how a run ended, and how long it took.
pub(crate) fn ended(run: &ScriptRun) -> String {
    let took = run.millis as f64 / 1000.0;
    outcome_and_duration(run, &format!(" after {took:.1} s"))
}

/// Returns how a run ended, without its duration, so that equal failures of several machines can be combined.
pub(crate) fn outcome(run: &ScriptRun) -> String {
    outcome_and_duration(run, "")
}

/// Returns how a run ended. `took` is a text about its duration, or empty.
fn outcome_and_duration(run: &ScriptRun, took: &str) -> String {
    let location = run.line.as_ref().map_or_else(String::new, |(line, text)| {
        format!(" in line {line}: `{text}`")
    });
    match run.end {
        ScriptEnd::Exited(0) => format!("succeeded{took}"),
        ScriptEnd::Exited(code) => format!("failed with exit code {code}{took}{location}"),
        ScriptEnd::OverTime(limit) => format!("did not end within {limit} s{location}"),
    }
}

fn second_run(again: &Again) -> String {
    match again {
        Again::Harmless => "harmless: no file changes, no service is restarted".to_owned(),
        Again::Changes { files, restarts } => {
            let mut parts = Vec::new();
            if !files.is_empty() {
                parts.push(format!("changes {}", files.join(", ")));
            }
            if !restarts.is_empty() {
                parts.push(format!("does {}", restarts.join(", ")));
            }
            parts.join("; ")
        }
        Again::Fails(run) => ended(run),
        Again::NotTried => "not tried".to_owned(),
    }
}

fn heading(kind: ShimCallKind) -> &'static str {
    match kind {
        ShimCallKind::Install => "would install",
        ShimCallKind::Download => "would download",
        ShimCallKind::Unpack => "would unpack",
        ShimCallKind::Verify => "would verify",
        ShimCallKind::Account => "would create or change accounts",
        ShimCallKind::Service => "would call the service manager",
        ShimCallKind::Start => "would start, without the service manager",
        ShimCallKind::Cloud => "would call AWS (secrets are placeholders here)",
        ShimCallKind::Agent => "would call the agent, which does not run here",
        ShimCallKind::Wait => "would wait",
        ShimCallKind::Machine => "would read or change the machine's settings",
    }
}
