//! Continues deployments: calls the pure function of the deployment watcher after each change and at
//! its deadlines.

use std::time::Duration;

use rehearse_jobspec::clock;

use super::commit;
use super::wait::wait_for_change;
use crate::deployments;
use crate::http::Context;
use crate::state::{State, Table};

/// How long Nomad collects changes before it applies them
/// (`deploymentwatcher.CrossDeploymentUpdateBatchDuration`).
const BATCH: Duration = Duration::from_millis(250);

pub(super) async fn run(ctx: Context) {
    let mut applied = ctx.consensus.applied();
    loop {
        applied.borrow_and_update();
        let state = ctx.consensus.snapshot();
        let now = clock::now();
        let advance = deployments::advance(&state, now);
        let seen = relevant(&state);
        drop(state);
        for command in advance.commands {
            commit(&ctx, command).await;
        }
        if !wait_for_change(&ctx, &mut applied, advance.wake_at, seen, relevant).await {
            return;
        }
        // This also limits how often it runs if there is always something to do.
        clock::sleep(clock::scaled(BATCH)).await;
    }
}

/// Returns the part of the state that matters here. This includes evaluations, because one that is
/// already running may not have seen the latest changes.
fn relevant(state: &State) -> [u64; 4] {
    [Table::Deployments, Table::Allocs, Table::Jobs, Table::Evals]
        .map(|table| state.index_of(table))
}
