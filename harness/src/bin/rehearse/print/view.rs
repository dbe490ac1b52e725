//! Shows progress on standard error: one changing line on a terminal, plain lines elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use indicatif::{HumanBytes, ProgressBar};
use rehearse_cluster::progress::{ProgressEvent, ProgressReporter};
use rehearse_nomad::escape;
use rehearse_nomad::mutex::lock;

use crate::print::output;

/// How much is said about the start and the removal of a cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ProgressDetail {
    /// The program of the agents, and notes.
    Brief,
    /// A log also gets the conditions that a new cluster has met, and its removal.
    Conditions,
    /// All that, and the known bugs and vulnerabilities of Nomad's version.
    Advisories,
}

/// Shows progress until it is dropped.
pub struct ProgressView {
    bar: Option<ProgressBar>,
    progress: ProgressReporter,
}

impl ProgressView {
    /// Starts to show progress.
    pub fn new() -> Self {
        Self::showing(ProgressDetail::Conditions)
    }

    /// Starts to show progress in this detail.
    pub fn showing(detail: ProgressDetail) -> Self {
        let has_details = detail != ProgressDetail::Brief;
        let bar = output::live_line();
        let shown = bar.clone();
        let (waiting, download) = (Mutex::new(BTreeMap::new()), Mutex::new(0));
        let progress = ProgressReporter::new(move |event| match &shown {
            Some(bar) => changing(bar, &waiting, event),
            None if has_details || !is_detail(&event) => plain(&download, &event),
            None => {}
        });
        let progress = progress.with_advisories(detail == ProgressDetail::Advisories);
        Self { bar, progress }
    }
}

impl AsRef<ProgressReporter> for ProgressView {
    fn as_ref(&self) -> &ProgressReporter {
        &self.progress
    }
}

impl Drop for ProgressView {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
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

fn is_detail(event: &ProgressEvent) -> bool {
    match event {
        ProgressEvent::Met { .. } | ProgressEvent::TearingDown { .. } => true,
        ProgressEvent::Engine { label, arch, .. } => is_repeated(&format!("{label} for {arch}")),
        _ => false,
    }
}

fn changing(bar: &ProgressBar, waiting: &Mutex<BTreeMap<String, String>>, event: ProgressEvent) {
    let mut waiting = lock(waiting);
    match event {
        ProgressEvent::Engine {
            label,
            arch,
            reason,
        } => output::progress(&format!("engine: {label} for {arch}: {reason}")),
        ProgressEvent::Note(note) if is_repeated(&note) => {}
        ProgressEvent::Note(note) => output::progress(&format!("note: {note}")),
        ProgressEvent::Download { received, total } => {
            bar.set_message(download_text(received, total))
        }
        ProgressEvent::Image { name, bytes } => bar.set_message(image_text(&name, bytes)),
        ProgressEvent::Started { agent } => bar.set_message(format!("started {agent}")),
        ProgressEvent::Waiting { condition, seen } => {
            waiting.insert(condition, seen);
        }
        ProgressEvent::Met { condition, .. } => {
            waiting.remove(&condition);
        }
        ProgressEvent::TearingDown { cluster } => {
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

fn plain(download: &Mutex<u64>, event: &ProgressEvent) {
    match event {
        ProgressEvent::Engine {
            label,
            arch,
            reason,
        } => output::progress(&format!("engine: {label} for {arch}: {reason}")),
        ProgressEvent::Note(note) if is_repeated(note) => {}
        ProgressEvent::Note(note) => output::progress(&format!("note: {note}")),
        ProgressEvent::Download { received, total } => {
            // One line for each 10 % or 10 MB, so that logs stay short.
            let tenth = total.map_or(received / 10_000_000, |total| received * 10 / total.max(1));
            let mut printed = lock(download);
            if tenth != *printed {
                *printed = tenth;
                output::progress(&download_text(*received, *total));
            }
        }
        ProgressEvent::Image { name, bytes } => output::progress(&image_text(name, *bytes)),
        ProgressEvent::Met { condition, after } => {
            output::progress(&format!("{:>5.1} s  {condition}", after.as_secs_f64()));
        }
        ProgressEvent::TearingDown { cluster } => {
            output::progress(&format!("removing cluster `{cluster}`"))
        }
        ProgressEvent::Started { .. } | ProgressEvent::Waiting { .. } => {}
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
