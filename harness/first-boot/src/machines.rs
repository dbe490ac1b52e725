//! Runs the user data of all machines of a configuration, for `rehearse plan --run`.

use std::collections::BTreeMap;
use std::path::Path;

use futures::StreamExt as _;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_hcl::value::Cause;
use rehearse_nomad::remedy::UserOption;
use rehearse_plan::aws::AwsCluster;
use serde::Serialize;

use crate::{
    BootError, BootOptions, BootableMachine, BootedMachine, boot, nothing_to_run, subjects,
};

/// Number of machines whose user data runs at the same time.
pub(crate) const PARALLEL: usize = 6;

/// The result for all machines.
#[derive(Serialize)]
#[non_exhaustive]
pub struct BootedMachines {
    /// The image in which the user data ran.
    pub image: String,
    pub booted: Vec<BootedMachine>,
    /// Machines whose user data was not run, with the reason.
    pub not_run: Vec<String>,
    /// Values in the user data that only AWS knows.
    made_up: Vec<String>,
    #[serde(skip)]
    pub made_up_note: Option<String>,
    /// Whether a script failed, cloud-init would ignore one, or none could run.
    #[serde(skip)]
    pub fails: bool,
}

/// Runs the user data of every machine of the configuration in `dir`. `show` gets the results in their order.
pub async fn boot_machines(
    cluster: &AwsCluster,
    dir: &Path,
    docker: &dyn AgentRuntime,
    options: &BootOptions,
    show: impl Fn(&BootedMachine),
) -> Result<BootedMachines, BootError> {
    let (subjects, mut not_run) = subjects(cluster, dir);
    let (mut to_run, mut ignored) = (Vec::new(), Vec::new());
    for subject in merge_equal(subjects) {
        match nothing_to_run(&subject.user_data).filter(|_| subject.is_bare()) {
            Some(why) => ignored.push(format!(
                "`{}`: its user data has nothing to run: {why}",
                subject.label
            )),
            None => to_run.push(subject),
        }
    }
    let runs = to_run.iter().map(|subject| boot(docker, subject, options));
    let mut runs = futures::stream::iter(Vec::from_iter(runs)).buffered(PARALLEL);
    let mut booted = Vec::new();
    while let Some(machine) = runs.next().await {
        if let Ok(machine) = &machine {
            show(machine);
        }
        booted.push(machine);
    }
    // All runs have gone on after an error, because each removes its own container.
    let booted: Vec<_> = booted.into_iter().collect::<Result<_, _>>()?;
    let fails = !ignored.is_empty() || booted.is_empty() || booted.iter().any(BootedMachine::fails);
    not_run.extend(ignored);
    let made_up = made_up(cluster);
    Ok(BootedMachines {
        image: options.image.clone(),
        booted,
        not_run,
        made_up_note: made_up_note(&made_up),
        made_up: made_up.into_iter().map(|cause| cause.what).collect(),
        fails,
    })
}

/// Merges machines with the same user data into one, with all their names.
fn merge_equal(subjects: Vec<(usize, BootableMachine)>) -> Vec<BootableMachine> {
    let mut different: Vec<BootableMachine> = Vec::new();
    for (_, subject) in subjects {
        let same = different.iter_mut().find(|other| {
            other.user_data == subject.user_data
                && other.setup == subject.setup
                && other.arch == subject.arch
        });
        match same {
            Some(known) => known.label = format!("{}, {}", known.label, subject.label),
            None => different.push(subject),
        }
    }
    different
}

/// Returns the values in the user data that only AWS knows, and that were made up.
pub(crate) fn made_up(cluster: &AwsCluster) -> Vec<Cause> {
    let machines = cluster.machines.iter().map(|machine| &machine.user_data);
    let stood_in = machines.filter(|data| data.stood_in.is_some());
    let causes = stood_in.flat_map(|data| &data.unknown);
    let different: BTreeMap<&str, &Cause> = causes.map(|cause| (&*cause.what, cause)).collect();
    different.into_values().cloned().collect()
}

/// Returns a note about values that only AWS knows.
pub(crate) fn made_up_note(made_up: &[Cause]) -> Option<String> {
    let (mut values, mut files) = (Vec::new(), Vec::new());
    for cause in made_up {
        if let Some(file) = cause.missing_file() {
            files.push(format!("`{}`", file.display()));
        } else if cause.what.contains(char::is_whitespace) {
            files.push(cause.what.clone());
        } else {
            values.push(format!("`{}`", cause.what));
        }
    }
    let mut notes = Vec::new();
    if !values.is_empty() {
        notes.push(format!(
            "values that only AWS knows got placeholders: {} (set them with {})",
            values.join(", "),
            UserOption::Assume.with("ADDRESS=VALUE")
        ));
    }
    if !files.is_empty() {
        notes.push(format!(
            "the content of files that are not here is a placeholder: {}",
            files.join(", ")
        ));
    }
    (!notes.is_empty()).then(|| notes.join("; "))
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    fn subjects_of(text: &str) -> (Vec<(usize, BootableMachine)>, Vec<String>) {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path();
        std::fs::write(dir.join("main.tf"), text).unwrap();
        let configuration = read(dir, &VariableInputs::default()).unwrap();
        subjects(&AwsCluster::of(&configuration, dir), dir)
    }

    #[test]
    fn machines_with_the_same_name_are_shown_with_their_addresses() {
        let text = r##"
resource "aws_instance" "server" {
  count     = 2
  user_data = "#!/bin/sh\n"
  tags      = { Name = "server" }
}
resource "aws_instance" "client" {
  user_data = "#!/bin/sh\n"
  tags      = { Name = "client" }
}
"##;
        let (subjects, _) = subjects_of(text);
        let labels: Vec<&str> = subjects
            .iter()
            .map(|(_, subject)| subject.label.as_str())
            .collect();
        assert_eq!(
            labels,
            [
                "server (aws_instance.server[0])",
                "server (aws_instance.server[1])",
                "client"
            ]
        );
    }

    #[test]
    fn the_same_user_data_runs_once_for_all_its_machines() {
        let text = r##"
resource "aws_instance" "server" {
  count     = 2
  user_data = "#!/bin/sh\n"
  tags      = { Name = "server-${count.index + 1}" }
}
resource "aws_instance" "client" {
  user_data = "#!/bin/bash\n"
  tags      = { Name = "client" }
}
resource "aws_eip" "a" {}
resource "aws_instance" "other" {
  user_data = "${aws_eip.a.id} ${aws_eip.a.public_ip}"
}
"##;
        let (subjects, left_out) = subjects_of(text);
        let subjects = merge_equal(subjects);
        let labels: Vec<&str> = subjects
            .iter()
            .map(|subject| subject.label.as_str())
            .collect();
        assert_eq!(labels, ["server-1, server-2", "client"]);
        let all = "`aws_eip.a.id` and `aws_eip.a.public_ip` (known after apply)";
        assert!(left_out[0].contains(all), "{left_out:?}");
    }
}
