//! `rehearse lint --validate`: asks the real Terraform or OpenTofu, which has the providers' schemas.

use std::path::{Path, PathBuf};
use std::process::Command;

use rehearse_hcl::source::Site;
use rehearse_nomad::environment::Environment;
use rehearse_plan::lint::{self, LintFinding};
use serde::Deserialize;

/// The JSON output of `terraform validate` or `tofu validate`.
#[derive(Deserialize)]
struct TerraformValidateOutput {
    diagnostics: Vec<Diagnostic>,
}

#[derive(Deserialize)]
struct Diagnostic {
    severity: String,
    summary: String,
    #[serde(default)]
    detail: String,
    range: Option<Range>,
}

#[derive(Deserialize)]
struct Range {
    filename: PathBuf,
    start: Position,
}

#[derive(Deserialize)]
struct Position {
    line: usize,
    column: usize,
}

/// Returns its errors, or why it could not check the folder. It downloads nothing.
pub(super) fn findings(dir: &Path, environment: &Environment) -> Result<Vec<LintFinding>, String> {
    let mut names = ["terraform", "tofu"];
    if dir
        .join(".terraform/providers/registry.opentofu.org")
        .exists()
    {
        names.reverse();
    }
    let program = names
        .into_iter()
        .find_map(|name| environment.find_program(name));
    let output = Command::new(program.ok_or("neither `terraform` nor `tofu` is on PATH")?)
        .args(["validate", "-json"])
        .env("CHECKPOINT_DISABLE", "1")
        .current_dir(dir)
        .output()
        .map_err(|error| error.to_string())?;
    let answer: TerraformValidateOutput = serde_json::from_slice(&output.stdout)
        .map_err(|_| format!("it gave no result, and ended with {}", output.status))?;
    let rule = lint::rules()
        .find(|rule| rule.id == "configuration-refused")
        .expect("the rule exists");
    let mut findings = Vec::new();
    for diagnostic in answer.diagnostics {
        let (summary, detail, range) = (diagnostic.summary, diagnostic.detail, diagnostic.range);
        if diagnostic.severity != "error" {
            continue;
        }
        // Diagnostics have no codes. Those about missing providers have no place.
        let Some(range) = range.filter(|_| summary != "Module not installed") else {
            let summary = summary.lines().next().unwrap_or_default();
            return Err(format!(
                "{summary} (run `terraform init -backend=false`, which needs no account)"
            ));
        };
        let site = Site {
            file: dir.join(range.filename),
            line: range.start.line,
            column: range.start.column,
        };
        findings.push(LintFinding {
            rule: rule.id,
            severity: rule.severity,
            effect: rule.effect,
            in_file: Some(site.clone()),
            site,
            message: format!("{summary}: {}", detail.lines().next().unwrap_or_default()),
            why: rule.why,
            mend: rule.mend,
        });
    }
    Ok(findings)
}
