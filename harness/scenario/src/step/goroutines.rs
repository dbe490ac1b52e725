//! Saves the goroutines of an agent that does not end after SIGTERM. They show what it waits for.

use std::path::Path;
use std::time::Duration;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::{Api, Exchange};
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::ControlError;

use super::{StepContext, StepError};
use crate::failure_kind::StepFailureKind;
use crate::files::write_whole;

/// How long before the kill they are read. The target kills the agent, and does not wait for us.
const BEFORE_KILL: Duration = Duration::from_secs(10);

/// Waits for `stop`, which kills the agent after `limit`. If it does, the error says where the goroutines are.
pub(super) async fn save_if_killed(
    context: &StepContext<'_>,
    agent: &AgentName,
    limit: Duration,
    stop: impl Future<Output = Result<(), ControlError>>,
) -> Result<(), StepError> {
    let target = context.target;
    // Simulated agents have no goroutines, and reading them would briefly freeze an agent of the user.
    let is_own_nomad =
        !target.engine().simulated && !target.is_live() && target.agent(agent).is_some();
    let Some(folder) = context.inputs.folder_path.as_ref().filter(|_| is_own_nomad) else {
        return Ok(stop.await?);
    };
    let read = async {
        let mut text = read(&target.api(agent)).await?;
        context.recorder.secrets().hide(&mut text);
        Ok(text)
    };
    let file = folder.join(format!("{agent}.goroutines.txt"));
    stop_and_save(stop, limit, Box::pin(read), &file).await
}

async fn stop_and_save(
    stop: impl Future<Output = Result<(), ControlError>>,
    limit: Duration,
    read: impl Future<Output = Result<String, String>>,
    file: &Path,
) -> Result<(), StepError> {
    let mut goroutines = Err("it did not respond in time".to_owned());
    let read_late = async {
        poll::rest(limit - BEFORE_KILL.min(limit / 2)).await;
        goroutines = read.await;
        futures::future::pending().await
    };
    let stopped = tokio::select! {
        stopped = stop => stopped,
        never = read_late => never,
    };
    let error = match stopped {
        Err(error) if error.was_killed() => with_causes(&error),
        other => return Ok(other?),
    };
    let saved =
        goroutines.and_then(|text| write_whole(file, &text).map_err(|error| with_causes(&error)));
    Err(StepFailureKind::TooLate.error(match saved {
        Ok(()) => format!("{error}; its goroutines are in `{}`", file.display()),
        Err(why) => format!("{error}; its goroutines could not be saved: {why}"),
    }))
}

async fn read(api: &Api) -> Result<String, String> {
    let request = Exchange::new("GET", "agent/pprof/goroutine?debug=2");
    let answer = api.timeout(BEFORE_KILL).exchange(&request).await;
    match answer.map_err(|error| error.to_string())? {
        answer if answer.status == 200 => Ok(answer.text()),
        answer => Err(format!("it responded with status {}", answer.status)),
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use rehearse_nomad::target::{Killed, STOP_WITHIN};

    use super::*;

    /// Stops an agent that would end after `takes`, and answers after `answers` unless it is gone by then. Returns the
    /// error, the saved file, and whether the agent was asked.
    async fn stop(limit: Duration, takes: u64, answers: u64) -> (String, Option<String>, bool) {
        let takes = Duration::from_secs(takes);
        let stop = async {
            poll::rest(takes.min(limit)).await;
            if takes < limit {
                return Ok(());
            }
            Err(ControlError {
                action: "cleanly stop",
                agent: "`server-1`".to_owned(),
                source: Box::new(Killed(limit)),
            })
        };
        let was_asked = Cell::new(false);
        let read = async {
            was_asked.set(true);
            poll::rest(Duration::from_secs(answers)).await;
            Ok("goroutine 1".to_owned())
        };
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("saved.txt");
        let error = match stop_and_save(stop, limit, read, &file).await {
            Ok(()) => String::new(),
            Err(StepError::Failed { why, .. }) => why,
            Err(error) => panic!("{error:?}"),
        };
        (error, std::fs::read_to_string(file).ok(), was_asked.get())
    }

    #[tokio::test(start_paused = true)]
    async fn the_goroutines_are_saved_before_the_kill_and_the_error_names_their_file() {
        for limit in [STOP_WITHIN, Duration::from_secs(3)] {
            let (error, saved, _) = stop(limit, 1000, 1).await;
            assert!(
                error.contains("was killed; its goroutines are in"),
                "{error}"
            );
            assert!(error.ends_with("saved.txt`"), "{error}");
            assert_eq!(saved.as_deref(), Some("goroutine 1"));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_agent_that_ends_in_time_leaves_no_file() {
        assert_eq!(stop(STOP_WITHIN, 5, 1).await, (String::new(), None, false));
        assert_eq!(stop(STOP_WITHIN, 89, 1).await, (String::new(), None, true));
    }

    #[tokio::test(start_paused = true)]
    async fn the_kill_does_not_wait_for_the_goroutines() {
        let (error, saved, _) = stop(STOP_WITHIN, 1000, 1000).await;
        assert!(error.ends_with("it did not respond in time"), "{error}");
        assert_eq!(saved, None);
    }
}
