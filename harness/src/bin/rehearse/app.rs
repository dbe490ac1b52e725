//! What `job test` and `run app` have in common, besides the library's code.

use std::path::Path;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::job_test::JobsUnderTest;
use nomad_harness::runs::Reporter;
use rehearse_nomad::escape;

use crate::context::Context;
use crate::print::output;
use crate::print::terminal::{self, TerminalPrinter};

/// How many other changed files are named.
const NAMED_MAX: usize = 10;

/// Names what has changed since the commit of `--since`.
pub fn show_changes(watched: &JobsUnderTest) {
    let mut others = watched.other_changed_files().to_vec();
    if others.len() > NAMED_MAX {
        let more = others.split_off(NAMED_MAX).len();
        others.push(format!("and {more} more"));
    }
    for (words, names) in [
        ("changed", watched.changed()),
        ("deleted", watched.deleted().to_vec()),
        ("changed, but skipped", watched.changed_but_skipped()),
        ("changed, but not read", watched.unfollowed()),
        ("other changed files", others),
    ] {
        if !names.is_empty() {
            output::progress(&escape::line(&format!("{words}: {}", names.join(", "))));
        }
    }
}

/// Ends a command for which `--since` has left no job to run.
pub fn finish_without_run(
    watched: &JobsUnderTest,
    reports: &Path,
    context: &Context,
) -> Result<ExitCode, Failure> {
    if !watched.unfollowed().is_empty() {
        let jobs = watched.outcomes(context.criteria());
        let reporter = Reporter::for_jobs(
            jobs,
            reports,
            &[],
            context.secrets(),
            TerminalPrinter::DETAILED,
        );
        return terminal::finish(reporter, Ok(Vec::new()), context);
    }

    // Later steps of a CI job expect the files.
    Reporter::open(reports, &[], context.secrets(), TerminalPrinter::DETAILED);
    let why = if watched.has_changes_without_run() {
        "no job that can run here has changed"
    } else if watched.deleted().is_empty() {
        "no job has changed"
    } else {
        "no other job names a service of the deleted ones"
    };
    match context.format {
        output::OutputFormat::Json => output::json(&[(); 0]),
        output::OutputFormat::Text => {
            output::line(&format!("{why}, so there is nothing to rehearse"))
        }
    }
    Ok(ExitCode::SUCCESS)
}
