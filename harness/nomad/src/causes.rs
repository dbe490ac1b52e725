//! Formats an error and its causes in one line.

/// Returns the texts of an error and its causes, separated by colons.
pub fn with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        text.push_str(&format!(": {inner}"));
        cause = inner.source();
    }
    text
}

/// Returns an error, its causes and a hint, each on its own line. A test prints the `Debug` form of the error that it
/// returns, so the errors that tests get use this.
pub fn in_lines(error: &dyn std::error::Error, hint: Option<&str>) -> String {
    let mut text = error.to_string();
    let mut printed = text.clone();
    let mut cause = error.source();
    while let Some(current) = cause {
        let message = current.to_string();
        // Some errors contain the text of their cause.
        if !printed.contains(&message) {
            text.push_str(&format!("\n  cause: {message}"));
        }
        printed = message;
        cause = current.source();
    }
    if let Some(hint) = hint {
        text.push_str(&format!("\n  hint: {hint}"));
    }
    text
}
