//! `artifacts`: serves the files that `rehearse` has downloaded for the jobs of a closed cluster. A request for
//! `/KEY/NAME` gets the file `KEY`. Nomad needs the name only to choose how it unpacks the file.

use std::path::Path;
use std::process::ExitCode;

use axum::Router;
use axum::http::{StatusCode, Uri};

use crate::workload::{listen, run_task, say};

pub const FOLDER: &str = "/var/lib/rehearse-artifacts";
pub const PORT: u16 = 8080;
/// It prints this when it accepts connections.
pub const READY: &str = "serving artifacts";

/// Runs the program, which takes no arguments.
pub(crate) fn run(_args: &[String]) -> ExitCode {
    run_task(Ok(()), "usage: artifacts", async |()| {
        let Some(listener) = listen(PORT).await else {
            return ExitCode::FAILURE;
        };
        say(READY);
        let _ended = axum::serve(listener, Router::new().fallback(answer)).await;
        ExitCode::FAILURE
    })
}

async fn answer(uri: Uri) -> Result<Vec<u8>, StatusCode> {
    let key = uri.path().split('/').nth(1).unwrap_or_default();
    if !key.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Err(StatusCode::NOT_FOUND);
    }
    let content = tokio::fs::read(Path::new(FOLDER).join(key)).await;
    content.or(Err(StatusCode::NOT_FOUND))
}
