//! `rehearse compare NAME --with DIR`: compares the agents' configuration of a local cluster with a Terraform
//! configuration for AWS.

use std::path::Path;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use rehearse_cluster::local::LocalCluster;
use rehearse_first_boot::from_terraform::{BootResults, assume_roles, take_out_others};
use rehearse_nomad::spec::{self, Substitution};
use rehearse_plan::aws::{self, AwsCluster, MergedAgentConfig};
use rehearse_plan::lint;
use rehearse_scenario::compare::config::{
    self, ComparedAgentConfig, ComparedSetting, ConfigDifference, ConfigFileComparison,
    LocalSettings, SourcedValue,
};
use rehearse_scenario::compare::drifts;
use rehearse_scenario::runner;
use rehearse_terraform::TerraformConfiguration;

use crate::context::Context;
use crate::options::values::ValueArgs;
use crate::print::output::{self, OutputFormat};

/// Returns what a comparison of configuration files cannot cover.
fn not_covered(cluster: &LocalCluster) -> Vec<String> {
    let spec = &cluster.record().spec;
    let closed = spec
        .adoption
        .as_ref()
        .is_some_and(|search| !search.filters.is_empty());
    let groups = if closed {
        "security groups: this cluster has the rules from the time when it was created, which may have changed \
             since"
    } else {
        "security groups: here every agent reaches every other on every port (check them with rehearse lint DIR)"
    };
    let mut not_covered = vec![
        groups.to_owned(),
        "subnets, tags, disks, the metadata service, instance roles, images: they exist only on AWS"
            .to_owned(),
    ];
    if !cluster.engine_info().time_scale.is_one() {
        not_covered.push(
            "predicted times: timers run faster here than configured (--time-scale)".to_owned(),
        );
    }
    not_covered
}

/// Runs the command.
pub async fn run(
    name: &str,
    dir: &Path,
    values: &ValueArgs,
    html: Option<&Path>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let (configuration, mut aws, _) =
        values
            .values()?
            .read_counted(dir, true, context.host().printer)?;
    assume_roles(&mut aws, dir);
    let left_out = take_out_others(&mut aws, dir);
    let cluster = context.open(name).await?;
    let not_executed = execute_user_data(&cluster, (dir, values), &mut aws, context).await?;
    aws.count_out();
    let spec = &cluster.record().spec;
    let other_regions = spec
        .adoption
        .as_ref()
        .and_then(|_| aws.keep_region_of_cluster(&spec.region));
    let here = agents_here(&cluster).await?;
    let (there, without_agent) = agents_on_aws(&aws);
    let local = match spec.adoption {
        Some(_) => LocalSettings::Adopted,
        None => LocalSettings::Presets,
    };
    let mut outcome = config::compare(&here, local, &there, &|agent, key| {
        known_reason(&cluster, agent, key)
    });
    outcome.not_compared.extend(without_agent);
    outcome.not_compared.extend(left_out);
    outcome.not_compared.extend(other_regions);
    outcome.not_executed = not_executed;
    outcome.not_executed.extend(aws::not_downloaded(&aws));
    outcome.not_compared.extend(not_covered(&cluster));
    add_version(&cluster, &configuration, &aws, &mut outcome);
    add_architecture(&cluster, &aws, &mut outcome);
    let label = cluster.engine_info().label();
    let sides = format!("here: {label}; on AWS: {}", dir.display());
    match context.format {
        OutputFormat::Json => output::json(&outcome),
        OutputFormat::Text => {
            output::line(&sides);
            output::text(drifts::to_text(&outcome).trim_end());
        }
    }
    if let Some(path) = html {
        let page = drifts::to_html(&outcome, &sides);
        runner::write_whole(path, &page).map_err(Failure::environment)?;
    }
    output::add_to_build_summary(&drifts::to_markdown(&outcome, &sides));
    Ok(outcome.verdict().exit_with_findings().into())
}

/// If the cluster was created with `up --from`, executes user data that has changed since then, as `up` did, so that
/// both sides were read in the same way. Returns what could not be executed.
async fn execute_user_data(
    cluster: &LocalCluster,
    (dir, values): (&Path, &ValueArgs),
    aws: &mut AwsCluster,
    context: &Context,
) -> Result<Vec<String>, Failure> {
    if cluster.record().spec.adoption.is_none() {
        return Ok(Vec::new());
    }
    let mut results = BootResults::read(cluster.folder());
    // The configuration may have got another image since then.
    let changed_image = aws.name_images(&results.named_images, dir).err();
    values.values()?.prepare_user_data(dir, aws)?;
    let bench = context.workbench().await?;
    let summary = bench.read_agent_files(aws, dir, &mut results).await?;
    Ok(Vec::from_iter(
        summary.not_executed.into_iter().chain(changed_image),
    ))
}

fn settings(files: &MergedAgentConfig) -> Vec<ComparedSetting> {
    let settings = files.settings().into_iter();
    settings
        .map(|setting| ComparedSetting {
            value: setting.value.to_json(),
            place: Some(setting.site.to_string()),
            key: setting.key,
        })
        .collect()
}

async fn agents_here(cluster: &LocalCluster) -> Result<Vec<ComparedAgentConfig>, Failure> {
    if cluster.as_written().is_some() {
        return Err(Failure::input(
            "`--with` needs a cluster that was started without `--as-written`",
        ));
    }
    let mut agents = Vec::new();
    for record in &cluster.record().agents {
        let text = cluster.configuration(&record.plan.name).await?;
        let path = format!("{}:/etc/nomad.d/nomad.hcl", record.plan.name);
        let files = MergedAgentConfig::of(&[(path, text)]);
        // An unreadable file must not look like an empty configuration.
        if let Some(file) = files.unreadable.first() {
            return Err(Failure::environment(format!(
                "cannot parse `{}`: {}",
                file.path, file.reason
            )));
        }
        agents.push(ComparedAgentConfig {
            name: record.plan.name.to_string(),
            role: record.plan.role,
            settings: settings(&files),
        });
    }
    Ok(agents)
}

/// Returns the agents on AWS, and a note about each machine without one.
fn agents_on_aws(aws: &AwsCluster) -> (Vec<ComparedAgentConfig>, Vec<String>) {
    let mut agents = Vec::new();
    let mut notes = Vec::new();
    for machine in &aws.machines {
        match machine.role.filter(|_| !machine.agent.is_empty()) {
            Some(role) => agents.push(ComparedAgentConfig {
                name: machine.name.known().cloned().unwrap_or_default(),
                role,
                settings: settings(&machine.agent),
            }),
            None => notes.push(format!(
                "`{}` ({}): its user data contains no configuration of an agent",
                machine.address, machine.site
            )),
        }
    }
    (agents, notes)
}

/// Returns the reason for a difference that `up --from` made on purpose.
fn known_reason(cluster: &LocalCluster, agent: &ComparedAgentConfig, key: &str) -> Option<String> {
    let adoption = cluster.record().spec.adoption.as_ref()?;
    let adopted = adoption
        .agents
        .iter()
        .find(|adopted| adopted.name.as_str() == agent.name)?;
    let change = adopted
        .substitutions
        .iter()
        .find(|change| change.key == key)?;
    Some(change.why.clone())
}

/// Returns why another version runs here, if `up --from` already noticed it.
fn known_version_reason(found: Option<&Substitution>, version: &str) -> Option<String> {
    let found = found.filter(|found| found.theirs.as_deref() == Some(version))?;
    Some(found.why.clone())
}

fn sourced(value: impl ToString, place: Option<String>) -> SourcedValue {
    let value = Some(value.to_string());
    SourcedValue { value, place }
}

fn add_version(
    cluster: &LocalCluster,
    configuration: &TerraformConfiguration,
    aws: &AwsCluster,
    outcome: &mut ConfigFileComparison,
) {
    let here = cluster.record().version.to_string();
    let Some((version, site)) = lint::nomad_version(configuration, aws) else {
        outcome
            .not_compared
            .push("Nomad's version: not found in the configuration".to_owned());
        return;
    };
    if version.to_string() == here {
        outcome.alike += 1;
        return;
    }
    let adoption = cluster.record().spec.adoption.as_ref();
    let found = adoption.and_then(|adoption| adoption.version.as_ref());
    let declared = known_version_reason(found, &version.to_string());
    outcome.differences.push(ConfigDifference {
        key: "Nomad's version".to_owned(),
        agents: Vec::new(),
        here: sourced(here, None),
        there: sourced(version, Some(site.to_string())),
        declared,
    });
}

fn add_architecture(cluster: &LocalCluster, aws: &AwsCluster, outcome: &mut ConfigFileComparison) {
    let here = cluster.record().spec.arch;
    let Some(there) = aws.arch().filter(|there| *there != here) else {
        return;
    };
    let why = if here == spec::Arch::S390x {
        "AWS has no s390x machines"
    } else {
        "on AWS it depends on the instance type, here on this machine"
    };
    outcome.differences.push(ConfigDifference {
        key: "architecture".to_owned(),
        agents: Vec::new(),
        here: sourced(here, None),
        there: sourced(there, None),
        declared: Some(why.to_owned()),
    });
}

#[cfg(test)]
mod tests {
    use rehearse_terraform::{VariableInputs, read};

    use super::*;

    #[test]
    fn a_version_difference_is_known_only_if_up_noticed_the_same_one() {
        let found = Substitution {
            key: "Nomad's version".to_owned(),
            why: "another one is at hand".to_owned(),
            theirs: Some("1.8.3".to_owned()),
            ours: None,
            place: None,
        };
        assert!(known_version_reason(Some(&found), "1.8.3").is_some());
        assert_eq!(known_version_reason(Some(&found), "1.9.0"), None);
        assert_eq!(known_version_reason(None, "1.8.3"), None);
    }

    #[test]
    fn an_autoscaling_group_has_one_agent_for_each_machine() {
        let scratch = tempfile::tempdir().unwrap();
        let text = r##"
resource "aws_launch_template" "server" {
  user_data = base64encode("#!/bin/sh\ncat > /etc/nomad.d/a.hcl <<'X'\nserver {\n  enabled = true\n}\nX\n")
}
resource "aws_autoscaling_group" "server" {
  desired_capacity = 3
  launch_template {
    id = aws_launch_template.server.id
  }
}
"##;
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let mut aws = AwsCluster::of(&configuration, scratch.path());
        aws.count_out();
        let (agents, notes) = agents_on_aws(&aws);
        assert_eq!((agents.len(), notes.len()), (3, 0));
    }
}
