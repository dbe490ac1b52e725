//! Follows a registered job until it works, or has failed. The watcher of runs ends the wait when that is certain.

use std::sync::Mutex;
use std::time::Duration;

use rehearse_nomad::client::{Api, ApiError, Exchange, segment};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::secrets::RunSecrets;
use tokio::sync::Notify;

use super::launch::{JobCluster, Launched};
use super::progress::{JobProgress, Stage};
use super::{FittedUserJob, allocations};

/// The pause before a stream is opened again, and between two reads of the checks, which cause no events.
const INTERVAL: Duration = Duration::from_millis(250);

/// How a job has fared that was followed after its registration.
#[derive(Debug)]
pub enum FollowedJobResult {
    /// All allocations work, or have finished their work.
    Succeeded,
    /// The canaries are healthy, and the user must promote them.
    WaitsForPromotion,
    /// The deployment or an allocation failed, or could not be placed.
    Failed {
        reason: String,
        /// The last line about the failure that was printed.
        last_seen: Option<String>,
    },
    /// There is no result, for this reason.
    Unknown(String),
}

struct Follower<'a> {
    servers: &'a AgentDirectory,
    launched: &'a Launched,
    print: &'a (dyn Fn(&str) + Sync),
    progress: Mutex<JobProgress>,
    has_changed: Notify,
    /// What the last look at the allocations has found wrong.
    flaw: Mutex<Option<String>>,
}

/// Follows a job for at most `within`, and passes a line about each change to `print`. The result may contain secrets.
pub async fn follow(
    site: &JobCluster<'_>,
    job: &FittedUserJob,
    launched: &Launched,
    within: Duration,
    print: &(dyn Fn(&str) + Sync),
) -> FollowedJobResult {
    let follower = Follower {
        servers: &site.servers.in_namespace(&launched.name.namespace),
        launched,
        print,
        progress: Mutex::new(JobProgress::of(&launched.job, &launched.reply)),
        has_changed: Notify::new(),
        flaw: Mutex::default(),
    };
    let secrets = RunSecrets::default();
    let mut watch = job.on(site, &secrets);
    watch.watched.first_version = launched.job.version;
    let waiting = async {
        tokio::select! {
            biased;
            stage = follower.wait_for_result() => Ok(stage),
            error = follower.read_events() => Err(error.to_string()),
            () = poll::rest(within) => Err(follower.why_late(within).await),
        }
    };
    let stage = match Box::pin(watch.wait(waiting)).await {
        Some(Ok(stage)) => stage,
        Some(Err(why)) => return FollowedJobResult::Unknown(why),
        None => Stage::Failed,
    };

    match stage {
        Stage::Placed { .. } => FollowedJobResult::Succeeded,
        Stage::WaitsForPromotion => FollowedJobResult::WaitsForPromotion,
        Stage::Failed => {
            let last_seen = lock(&follower.progress).cause.take();
            match follower.reason().await {
                Some(reason) => FollowedJobResult::Failed { reason, last_seen },
                None => FollowedJobResult::Failed {
                    reason: last_seen.unwrap_or_else(|| "Nomad gives no reason".to_owned()),
                    last_seen: None,
                },
            }
        }
    }
}

impl Follower<'_> {
    /// Returns [`Stage::Placed`] only when the allocations work.
    async fn wait_for_result(&self) -> Stage {
        loop {
            if let Some(stage) = self.result().await {
                return stage;
            }
            tokio::select! {
                () = self.has_changed.notified() => {}
                () = poll::rest(INTERVAL) => {}
            }
        }
    }

    async fn result(&self) -> Option<Stage> {
        let stage = lock(&self.progress).stage()?;
        let Stage::Placed { is_deployed } = stage else {
            return Some(stage);
        };

        let allocs = lock(&self.progress).allocations();
        let look = allocations::look(self.servers, &self.launched.whole, &allocs, is_deployed);
        let (result, flaw) = match look.await {
            Ok(PollOutcome::Done(())) => return Some(stage),
            Ok(PollOutcome::Never(flaw)) => (Some(Stage::Failed), flaw),
            Ok(PollOutcome::NotYet(flaw) | PollOutcome::Silent(flaw)) => (None, flaw),
            Err(error) => (None, error.to_string()),
        };
        *lock(&self.flaw) = Some(flaw);
        result
    }

    async fn why_late(&self, within: Duration) -> String {
        let last_seen = lock(&self.progress).last_seen().unwrap_or_default();
        let reason = self.reason().await.map(|reason| format!("; {reason}"));
        format!(
            "no result within {within:?}{last_seen}{}",
            reason.unwrap_or_default()
        )
    }

    async fn reason(&self) -> Option<String> {
        let reasons = allocations::reasons(self.servers, &self.launched.job.id).await;
        reasons.or_else(|| lock(&self.flaw).take())
    }

    /// Ends only with an error that no other server would avoid.
    async fn read_events(&self) -> ApiError {
        loop {
            match self.servers.ask_leader(|api| self.read_stream(api)).await {
                Err(error) if !error.is_retryable() => return error,
                _ => poll::rest(INTERVAL).await,
            }
        }
    }

    /// Reads the events since the registration, until the stream ends or shows that Nomad has started nothing.
    async fn read_stream(&self, api: Api) -> Result<(), ApiError> {
        let id = &self.launched.job.id;
        let topics =
            ["Evaluation", "Allocation", "Deployment"].map(|topic| format!("topic={topic}:{id}"));
        let index = lock(&self.progress).restart_stream();
        let namespace = segment(api.namespace());
        let path = format!(
            "event/stream?{}&namespace={namespace}&index={index}",
            topics.join("&")
        );
        let read = |body: &[u8]| {
            let mut progress = lock(&self.progress);
            self.report(&progress.read(body));
            progress.has_started_nothing()
        };
        api.exchange_until(&Exchange::new("GET", &path), read)
            .await?;

        if lock(&self.progress).has_started_nothing() {
            let deployment = api.latest_deployment(id).await?;
            let allocs = api.job_allocations(id).await?;
            self.report(&lock(&self.progress).add_existing(deployment, &allocs));
        }
        Ok(())
    }

    fn report(&self, lines: &[String]) {
        for line in lines {
            (self.print)(line);
        }
        self.has_changed.notify_one();
    }
}
