//! The cells as a child pipeline of GitLab.

use rehearse_nomad::escape;
use serde_json::{Value, json};

use super::MatrixCell;

const REPORTS: &str = "target/rehearsals";

/// Returns a job for each cell, and one that merges their reports. `options` select the same cells again.
pub fn pipeline(cells: &[MatrixCell], options: &str) -> Value {
    let options = format!("{options} --report {REPORTS}");
    let mut pipeline = json!({
        "stages": ["cells", "merge"],
        // Without a rule, a child pipeline has no jobs for a merge request.
        "workflow": { "rules": [{ "when": "always" }] },
        "merge": {
            "stage": "merge",
            "when": "always",
            "script": [format!("rehearse matrix merge {options}")],
            "artifacts": { "when": "always", "paths": [REPORTS], "reports": { "junit": format!("{REPORTS}/junit.xml") } },
        },
    });
    for cell in cells.iter().rev() {
        let name = &cell.name;
        pipeline[name] = json!({
            "stage": "cells",
            "script": [format!("rehearse matrix run {} {options}", escape::shell(name))],
            "artifacts": { "when": "always", "paths": [format!("{REPORTS}/{name}")] },
        });
        if cell.has_own_runner {
            for job in [name, "merge"] {
                pipeline[job]["tags"] = json!([cell.runner]);
            }
        }
    }
    pipeline
}
