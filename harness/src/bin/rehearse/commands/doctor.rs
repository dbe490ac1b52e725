//! `rehearse doctor`: shows what this machine can do, what is missing, what does not work because of it, and how to
//! fix it.

use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::docker::remove_labelled;
use rehearse_cluster::doctor::{self, DoctorFinding, DoctorSeverity};
use rehearse_cluster::local::watch_containers;
use rehearse_nomad::exit::Exit;

use crate::context::Context;
use crate::print::output::{self, OutputFormat, wrap};
use crate::signals::interrupted;

/// Width of the table.
const COLUMNS: usize = 80;
/// Width of the level and the subject.
const HEAD: usize = 22;
/// Indentation of the lines with consequences and commands.
const INDENT: usize = 7;

/// Test what this machine can do, and show what is missing and how to fix it.
///
/// Starts and removes small containers. Exit code 10 if no cluster can start here.
#[derive(clap::Args)]
pub struct DoctorArgs {}

/// Runs the command.
pub async fn run(_: DoctorArgs, context: &Context) -> Result<ExitCode, Failure> {
    let run = format!("doctor-{}", std::process::id());
    let evidence = tokio::select! {
        evidence = doctor::look(&context.environment, &run) => evidence,
        () = interrupted() => {
            if let Err(warning) = watch_containers(&run, &context.environment) {
                output::message(&format!("warning: {warning}"));
            }
            let docker = context.docker().await?;
            remove_labelled(docker.as_ref(), doctor::LABEL, &run).await?;
            return Ok(Exit::Interrupted.into());
        }
    };
    let mut findings = doctor::judge(&evidence);
    if doctor::can_start(&findings) {
        let (docker, interrupt) = (context.docker().await?, Box::pin(interrupted()));
        let Some(network) = doctor::test_network(&context.environment, docker, interrupt).await
        else {
            return Ok(Exit::Interrupted.into());
        };
        findings.extend(network);
    }
    match context.format {
        OutputFormat::Json => output::json(&as_json(&findings)),
        OutputFormat::Text => output::text(&as_table(&findings)),
    }
    let can_start = doctor::can_start(&findings);
    Ok(output::exit_if(!can_start, Exit::MachineProblem))
}

fn as_json(findings: &[DoctorFinding]) -> serde_json::Value {
    serde_json::json!({
        "can_start": doctor::can_start(findings),
        "findings": findings,
    })
}

fn as_table(findings: &[DoctorFinding]) -> String {
    let mut lines = Vec::new();
    for finding in findings {
        let head = format!(" {:<5} {:<14}", finding.level.word(), finding.subject);
        let found = wrap(&finding.found, COLUMNS - HEAD);
        for (at, line) in found.iter().enumerate() {
            let head = if at == 0 { head.as_str() } else { "" };
            lines.push(format!("{head:<HEAD$}{line}"));
        }
        if let Some(cost) = &finding.cost {
            for line in wrap(&format!("effect: {cost}"), COLUMNS - INDENT) {
                lines.push(format!("{:INDENT$}{line}", ""));
            }
        }
        if let Some(command) = &finding.mend {
            // Not wrapped, so that it can be copied.
            lines.push(format!("{:INDENT$}$ {command}", ""));
        }
    }
    lines.push(String::new());
    lines.push(summary(findings));
    lines.join("\n")
}

fn summary(findings: &[DoctorFinding]) -> String {
    let mut counted = Vec::new();
    for level in [
        DoctorSeverity::Ok,
        DoctorSeverity::Note,
        DoctorSeverity::Warn,
        DoctorSeverity::Fail,
    ] {
        let count = findings
            .iter()
            .filter(|finding| finding.level == level)
            .count();
        if count > 0 {
            counted.push(format!("{count} {}", level.word()));
        }
    }
    let verdict = if doctor::can_start(findings) {
        "clusters can start on this machine"
    } else {
        "clusters cannot start on this machine"
    };
    format!("{verdict} ({})", counted.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(level: DoctorSeverity) -> DoctorFinding {
        DoctorFinding {
            subject: "net-admin".to_owned(),
            level,
            found: "a container with NET_ADMIN is rejected: unable to apply caps: operation not \
                    permitted: unknown"
                .to_owned(),
            cost: Some("scenarios that disturb the network are skipped".to_owned()),
            mend: Some("sudo something".to_owned()),
        }
    }

    #[test]
    fn the_table_fits_a_terminal_and_ends_with_the_result() {
        let table = as_table(&[finding(DoctorSeverity::Warn), finding(DoctorSeverity::Fail)]);
        assert!(
            table.lines().all(|line| line.chars().count() <= COLUMNS),
            "{table}"
        );
        assert!(
            table.starts_with(" warn  net-admin      a container with NET_ADMIN"),
            "{table}"
        );
        assert!(table.contains("\n       $ sudo something\n"), "{table}");
        assert!(
            table.ends_with("clusters cannot start on this machine (1 warn, 1 fail)"),
            "{table}"
        );
    }

    #[test]
    fn the_json_tells_whether_a_cluster_can_start() {
        let json = as_json(&[finding(DoctorSeverity::Note)]);
        assert_eq!(json["can_start"], true);
        assert_eq!(json["findings"][0]["level"], "note");
        assert_eq!(json["findings"][0]["mend"], "sudo something");
    }
}
