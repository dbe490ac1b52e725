//! Takes a snapshot of the servers' state and restores it, either into the same cluster or into one that lost
//! its state. Such a cluster does not know our token. So its ACL system is first bootstrapped, which creates
//! a token; the snapshot then replaces it.

use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use rehearse_nomad::client::{Api, ApiError, Token};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::PollOutcome;
use serde::Serialize;

use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::failure_kind::StepFailureKind;
use crate::grammar::Topic;

/// How long restoring may take. A cluster without state must first elect a leader.
const RESTORED_WITHIN: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const SNAPSHOT: StepSyntax = StepSyntax {
    name: "snapshot",
    topic: Topic::Servers,
    about: "takes a snapshot of the servers' state, for `restore`",
    example: "snapshot {}",
    build: |_| Step::Snapshot(Snapshot),
    ..StepSyntax::USUAL
};

pub(super) const RESTORE: StepSyntax = StepSyntax {
    name: "restore",
    topic: Topic::Servers,
    about: "restores the last snapshot; if the servers have lost everything, ACLs are bootstrapped \
            first, and the snapshot brings back the old tokens",
    example: "restore {}",
    build: |_| Step::Restore(Restore),
    ..StepSyntax::USUAL
};

/// The step `snapshot`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Snapshot;

impl fmt::Display for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("take a snapshot")
    }
}

impl Action for Snapshot {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let take = |api: Api| async move { api.snapshot().await };
        let snapshot = write(context, "taking a snapshot", Resend::Always, take).await?;
        // The first bytes of a gzip file. A server that fails half-way sends something else.
        if !snapshot.starts_with(&[0x1f, 0x8b]) {
            return Err(StepFailureKind::WrongAnswer.error(format!(
                "the snapshot ({} bytes) is not a gzip archive",
                snapshot.len()
            )));
        }
        let seen = format!("{} bytes", snapshot.len());
        context.lock().snapshot = Some(snapshot.into());
        Ok(seen)
    }
}

/// The step `restore`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Restore;

impl fmt::Display for Restore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("restore the snapshot")
    }
}

impl Action for Restore {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let Some(snapshot) = context.lock().snapshot.clone() else {
            return Err(StepError::inconclusive("there is no snapshot to restore"));
        };
        let agents = context.untouched();
        let what = "restoring the snapshot";
        // A cluster can only be bootstrapped once, so the token is kept for the next attempt.
        let bootstrap_token = Mutex::new(None);
        let seen = context
            .wait(context.allowed(RESTORED_WITHIN), INTERVAL, what, || async {
                let mut last = "no server to ask".to_owned();
                for entry in agents.servers() {
                    match restore_or_bootstrap(&entry.api, &snapshot, &bootstrap_token).await {
                        Ok(seen) => return PollOutcome::Done(seen),
                        Err(error) => last = error.to_string(),
                    }
                }
                PollOutcome::NotYet(last)
            })
            .await?;
        context.disturb_servers();
        Ok(seen)
    }
}

/// Restores a snapshot. If the cluster does not know our token, bootstraps its ACL system first.
async fn restore_or_bootstrap(
    api: &Api,
    snapshot: &[u8],
    bootstrap_token: &Mutex<Option<Token>>,
) -> Result<String, ApiError> {
    match api.restore(snapshot).await {
        Ok(()) => return Ok("restored".to_owned()),
        Err(error) if error.is_unknown_token() => {}
        Err(error) => return Err(error),
    }
    let known = lock(bootstrap_token).clone();
    let token = match known {
        Some(token) => token,
        None => api.without_token().acl_bootstrap(None).await?.secret_id,
    };
    *lock(bootstrap_token) = Some(token.clone());
    api.with_token(token).restore(snapshot).await?;
    Ok("restored into an empty cluster".to_owned())
}
