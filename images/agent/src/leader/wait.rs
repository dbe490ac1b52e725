//! Waits until one of the leader's tasks has something to do.

use std::time::Duration;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::clock;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::http::Context;
use crate::state::State;

/// The maximum time until the clock is checked again.
const IDLE: Duration = Duration::from_secs(3600);

/// Waits until the `relevant` part of the state differs from `seen`, or the time is reached. Returns
/// false if the server stops.
pub(super) async fn wait_for_change<T: PartialEq>(
    ctx: &Context,
    applied: &mut watch::Receiver<u64>,
    wake_at: Option<Nanos>,
    seen: T,
    relevant: fn(&State) -> T,
) -> bool {
    let wake = wake_at.map_or(IDLE, |at| {
        let nanos = u64::try_from(at - clock::now()).unwrap_or(0);
        Duration::from_nanos(nanos).min(IDLE)
    });
    let change = async {
        while relevant(&ctx.consensus.snapshot()) == seen {
            if applied.changed().await.is_err() {
                return false;
            }
        }
        true
    };
    !matches!(timeout(wake, change).await, Ok(false))
}
