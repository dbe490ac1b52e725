//! The end of a start: marks the cluster as complete, keeps it for inspection, or removes it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::owner::now_secs;

use super::Attempt;
use crate::docker::{DockerError, labels};
use crate::local::folder::StartPhase;
use crate::local::{lifecycle, reaper};
use crate::progress::ProgressEvent;

/// After this time, a sweep removes a cluster of `run` or `soak` if it cannot find out whether its process is running.
/// Most soaks have ended by then, and the clusters of killed jobs do not fill a build server yet.
const RUN_MAX: Duration = Duration::from_hours(6);

impl Attempt<'_> {
    /// Marks the cluster as complete, with a volume in Docker, so that `sweep` does not remove it.
    pub(super) async fn mark(&self) -> Result<(), DockerError> {
        let mut tags = self.common.labels.clone();
        tags.insert(labels::READY.to_owned(), "true".to_owned());
        if self.request.ephemeral {
            // Another machine cannot find out whether this process is running.
            let until = now_secs() + RUN_MAX.as_secs();
            tags.insert(labels::EXPIRES.to_owned(), until.to_string());
        }
        self.docker
            .create_volume(&self.common.marker(), &tags)
            .await
    }

    /// Keeps the cluster as it is, for inspection.
    pub(super) async fn keep(&self) {
        if !self.began.load(Ordering::Relaxed) {
            return;
        }
        let marked = self.mark().await;
        let written = self.folder.read().and_then(|mut record| {
            record.phase = StartPhase::Kept;
            self.folder.write(&record)
        });
        if let Err(error) = marked {
            self.progress.note(error);
        }
        if let Err(error) = written {
            self.progress.note(error);
        }
    }

    /// Removes everything that this start has created. Errors of the removal are only printed, because they must not
    /// hide the first error. `sweep` removes the rest.
    pub(super) async fn undo(&self) {
        if !self.began.load(Ordering::Relaxed) {
            return;
        }
        let docker = self.docker.as_ref();
        // A second Ctrl-C ends the command without waiting for this.
        if self.reaper.is_none() && self.environment.is_program {
            let run = &self.common.run;
            reaper::watch(self.request, run, self.environment, docker, self.progress);
        }
        self.progress.report(ProgressEvent::TearingDown {
            cluster: self.spec.name.clone(),
        });
        if let Err(error) = lifecycle::remove_run(docker, &self.common.run).await {
            let error = with_causes(&error);
            let text = format!("could not remove everything: {error}; run `rehearse sweep`");
            self.progress.note(text);
        }
        let ours = self
            .folder
            .read()
            .is_ok_and(|record| record.run == self.common.run);
        if ours && let Err(error) = self.folder.remove() {
            self.progress.note(error);
        }
    }
}
