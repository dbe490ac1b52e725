//! The user's browser.

use std::path::Path;
use std::process::Stdio;

/// Opens a file in the browser. Returns whether there is one.
pub async fn show(page: &Path) -> bool {
    let program = if cfg!(target_os = "macos") {
        "open"
    } else {
        "xdg-open"
    };
    let shown = tokio::process::Command::new(program)
        .arg(page)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .await;
    shown.is_ok_and(|status| status.success())
}
