//! Events that are reported while a cluster starts or stops.

use std::sync::Arc;
use std::time::Duration;

use rehearse_nomad::advisories;
use rehearse_nomad::spec::AgentName;
use semver::Version;

/// An event that reports the progress of a cluster's start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgressEvent {
    /// The agents' program was chosen.
    Engine {
        /// The program's name, as every output shows it.
        label: String,
        /// Its architecture.
        arch: rehearse_nomad::spec::Arch,
        /// Why it was chosen.
        reason: String,
    },
    /// A release is being downloaded.
    Download {
        /// Bytes received so far.
        received: u64,
        /// Bytes of the whole file, if known.
        total: Option<u64>,
    },
    /// An image is being loaded into the engine.
    Image {
        name: String,
        /// Its size in bytes, if it was made on this machine.
        bytes: Option<u64>,
    },
    /// An agent's container runs.
    Started { agent: AgentName },
    /// A condition for readiness is not met yet.
    Waiting {
        /// Its name.
        condition: String,
        /// The current state.
        seen: String,
    },
    /// A condition for readiness is met.
    Met {
        /// Its name.
        condition: String,
        /// Time since the start.
        after: Duration,
    },
    /// A leftover was removed, or there is a warning.
    Note(String),
    /// The cluster is being removed.
    TearingDown { cluster: String },
}

/// Passes progress events to a listener.
#[derive(Clone)]
pub struct ProgressReporter {
    listener: Arc<dyn Fn(ProgressEvent) + Send + Sync>,
    wants_advisories: bool,
}

impl std::fmt::Debug for ProgressReporter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Progress(..)")
    }
}

impl ProgressReporter {
    /// Calls `listener` for each event.
    pub fn new(listener: impl Fn(ProgressEvent) + Send + Sync + 'static) -> Self {
        Self {
            listener: Arc::new(listener),
            wants_advisories: true,
        }
    }

    /// Chooses whether the known bugs and vulnerabilities of Nomad's version are reported.
    pub fn with_advisories(self, wants_advisories: bool) -> Self {
        Self {
            wants_advisories,
            ..self
        }
    }

    /// Returns a reporter that passes on only the events that `is_wanted` accepts.
    pub fn filtered(
        &self,
        is_wanted: impl Fn(&ProgressEvent) -> bool + Send + Sync + 'static,
    ) -> Self {
        let listener = self.listener.clone();
        let filtered = Self::new(move |event| {
            if is_wanted(&event) {
                listener(event);
            }
        });
        filtered.with_advisories(self.wants_advisories)
    }

    /// Ignores all events.
    pub fn silent() -> Self {
        Self::new(drop)
    }

    /// Reports an event to the listener.
    pub(crate) fn report(&self, event: ProgressEvent) {
        (self.listener)(event);
    }

    pub(crate) fn advisories(&self, version: &Version) {
        if !self.wants_advisories {
            return;
        }

        for caution in advisories::cautions(version) {
            self.note(caution);
        }
    }

    pub(crate) fn note(&self, text: impl ToString) {
        self.report(ProgressEvent::Note(text.to_string()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_keeps_the_choice_about_advisories() {
        for wants_advisories in [true, false] {
            let (sender, events) = std::sync::mpsc::channel();
            let progress = ProgressReporter::new(move |event| sender.send(event).unwrap());
            let filtered = progress
                .with_advisories(wants_advisories)
                .filtered(|_| true);
            filtered.advisories(&Version::new(1, 11, 3));
            assert_eq!(events.try_recv().is_ok(), wants_advisories);
        }
    }
}
