//! Shows progress on standard error: one changing line on a terminal, plain lines elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use indicatif::{HumanBytes, ProgressBar};
use rehearse_cluster::progress::{Event, Progress};
use rehearse_nomad::escape;
use rehearse_scenario::mutex::lock;

use crate::print::output;

/// Shows progress until it is dropped.
pub struct View {
    bar: Option<ProgressBar>,
    progress: Progress,
}

impl View {
    /// Starts to show progress.
    pub fn new() -> Self {
        Self::with_details(true)
    }

    /// Without details, a log does not get each condition that a new cluster has met.
    pub fn with_details(has_details: bool) -> Self {
        let bar = output::live_line();
        let shown = bar.clone();
        let (waiting, download) = (Mutex::new(BTreeMap::new()), Mutex::new(0));
        let progress = Progress::new(move |event| match &shown {
            Some(bar) => changing(bar, &waiting, event),
            None if has_details || !matches!(event, Event::Met { .. }) => plain(&download, &event),
            None => {}
        });
        Self { bar, progress }
    }
}

impl AsRef<Progress> for View {
    fn as_ref(&self) -> &Progress {
        &self.progress
    }
}

impl Drop for View {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
        if let Some(annotation) = rehearse_cluster::engine::take_annotation() {
            output::print_message(&annotation);
        }
    }
}

static PRINTED_NOTES: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// A command may start many clusters, but prints each note once.
fn is_repeated(note: &str) -> bool {
    !lock(&PRINTED_NOTES).insert(note.to_owned())
}

/// Returns whether the start of a cluster has printed this note.
pub(super) fn was_printed(note: &str) -> bool {
    lock(&PRINTED_NOTES).contains(note)
}

fn changing(bar: &ProgressBar, waiting: &Mutex<BTreeMap<String, String>>, event: Event) {
    let mut waiting = lock(waiting);
    match event {
        Event::Engine {
            label,
            arch,
            reason,
        } => bar.println(escape::line(&format!(
            "engine: {label} for {arch}: {reason}"
        ))),
        Event::Note(note) if is_repeated(&note) => {}
        Event::Note(note) => bar.println(escape::line(&format!("note: {note}"))),
        Event::Download { received, total } => bar.set_message(download_text(received, total)),
        Event::Image { name, bytes } => bar.set_message(image_text(&name, bytes)),
        Event::Started { agent } => bar.set_message(format!("started {agent}")),
        Event::Waiting { condition, seen } => {
            waiting.insert(condition, seen);
        }
        Event::Met { condition, .. } => {
            waiting.remove(&condition);
        }
        Event::TearingDown { cluster } => {
            waiting.clear();
            bar.set_message(format!("removing {cluster}"));
        }
    }
    if let Some((condition, seen)) = waiting.first_key_value() {
        let more = match waiting.len() - 1 {
            0 => String::new(),
            more => format!(" (+{more})"),
        };
        bar.set_message(escape::line(&format!("waiting: {condition}: {seen}{more}")));
    }
}

fn plain(download: &Mutex<u64>, event: &Event) {
    match event {
        Event::Engine {
            label,
            arch,
            reason,
        } => output::progress(&format!("engine: {label} for {arch}: {reason}")),
        Event::Note(note) if is_repeated(note) => {}
        Event::Note(note) => output::progress(&format!("note: {note}")),
        Event::Download { received, total } => {
            // One line for each 10 % or 10 MB, so that logs stay short.
            let tenth = total.map_or(received / 10_000_000, |total| received * 10 / total.max(1));
            let mut printed = lock(download);
            if tenth != *printed {
                *printed = tenth;
                output::progress(&download_text(*received, *total));
            }
        }
        Event::Image { name, bytes } => output::progress(&image_text(name, *bytes)),
        Event::Met { condition, after } => {
            output::progress(&format!("{:>5.1} s  {condition}", after.as_secs_f64()));
        }
        Event::TearingDown { cluster } => {
            output::progress(&format!("removing cluster `{cluster}`"))
        }
        Event::Started { .. } | Event::Waiting { .. } => {}
    }
}

fn download_text(received: u64, total: Option<u64>) -> String {
    let total = total.map_or(String::new(), |total| format!(" of {}", HumanBytes(total)));
    format!("download: {}{total}", HumanBytes(received))
}

fn image_text(name: &str, bytes: Option<u64>) -> String {
    match bytes {
        Some(bytes) => format!("making image {name} ({})", HumanBytes(bytes)),
        None => format!("pulling image {name}"),
    }
}
