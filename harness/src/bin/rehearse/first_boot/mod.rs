//! Executes user data in containers, for `rehearse plan --run`, and for `rehearse up --from`, which needs the
//! configuration files that it writes.

mod configured_elsewhere;
mod left_out;
mod no_agent;
mod results;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use futures::StreamExt as _;
use nomad_harness::boot::{self, BootError, Booted, End, Subject, Terms};
use nomad_harness::causes;
use nomad_harness::docker::{DockerEngine, labels, remove_labelled};
use nomad_harness::engine;
use nomad_harness::spec::Arch;
use nomad_harness::terraform::aws::{AwsCluster, Machine};
use nomad_harness::terraform::value::Cause;
use serde::{Deserialize, Serialize};

pub use self::configured_elsewhere::assume_roles;
pub use self::left_out::take_out_others;
use self::no_agent::{NoAgent, NoAgents};
pub use self::results::BootResults;
use self::summary::{BootSummary, made_up_note, merge_notes};
use super::Context;
use super::failure::Failure;
use super::output::{self, Format};
use super::signals;
use super::view::View;
use rehearse_nomad::exit::Exit;

/// Time limit for user data if only the agent's configuration is needed. A script that only waits ends much earlier, so
/// this is for a busy machine.
const LIMIT: Duration = Duration::from_secs(90);
/// Exit code of a script that was killed because it waited too long: 128 + SIGKILL.
const KILLED: i64 = 137;
/// Number of machines whose user data runs at the same time.
const PARALLEL: usize = 3;

/// The result for all machines.
#[derive(Serialize)]
struct Outcome {
    /// The image in which the user data ran.
    image: String,
    /// Machines whose user data was run.
    booted: Vec<Booted>,
    /// Machines whose user data was not run, with the reason.
    not_run: Vec<String>,
    /// Values in the user data that only AWS knows, and that were made up.
    made_up: Vec<String>,
}

/// How to run user data.
pub struct BootOptions<'a> {
    /// The image to use, if the user named one.
    pub image: Option<&'a str>,
    /// Time limit for a script.
    pub limit: Duration,
    /// Run each script a second time.
    pub again: bool,
}

/// Runs the user data of every machine of the configuration in `dir`, and prints the results.
pub async fn run(
    cluster: &AwsCluster,
    dir: &Path,
    options: BootOptions<'_>,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let (subjects, mut not_run) = boot::subjects(cluster, dir);
    let subjects = merge_equal(subjects);
    let (mut to_run, mut ignored) = (Vec::new(), Vec::new());
    for subject in &subjects {
        match boot::nothing_to_run(&subject.user_data).filter(|_| subject.is_bare()) {
            Some(why) => ignored.push(format!(
                "`{}`: its user data has nothing to run: {why}",
                subject.label
            )),
            None => to_run.push(subject),
        }
    }
    let some_ignored = !ignored.is_empty();
    not_run.extend(ignored);
    let docker = context.docker().await?;
    let view = View::new();
    let terms = terms(&options, docker.as_ref(), context, &view).await?;
    drop(view);
    let show = |booted: &Booted| {
        if context.format == Format::Text {
            output::lines(&boot::render(booted));
        }
    };
    let runs = boot_all(docker.as_ref(), &to_run, &terms, show);
    let booted = unless_interrupted(docker.as_ref(), &terms.run, runs).await??;
    let fails = some_ignored || booted.is_empty() || booted.iter().any(Booted::fails);
    let made_up = made_up(cluster);
    let outcome = Outcome {
        image: terms.image.clone(),
        booted,
        not_run,
        made_up: made_up.iter().map(|cause| cause.what.clone()).collect(),
    };
    match context.format {
        Format::Json => output::json(&outcome),
        Format::Text => {
            for reason in &outcome.not_run {
                output::line(&format!("not run: {reason}"));
            }
            if let Some(line) = made_up_note(&made_up) {
                output::line(&line);
            }
            output::line(&format!(
                "{} run in `{}`, without network: downloads and secrets are made up",
                outcome.booted.len(),
                outcome.image
            ));
        }
    }
    Ok(if fails {
        Exit::Failed.into()
    } else {
        ExitCode::SUCCESS
    })
}

/// Merges machines with the same user data into one, with all their names.
fn merge_equal(subjects: Vec<(usize, Subject)>) -> Vec<Subject> {
    let mut different: Vec<Subject> = Vec::new();
    for (_, subject) in subjects {
        let same = |one: &&mut Subject| {
            (&one.user_data, &one.setup, &one.arch)
                == (&subject.user_data, &subject.setup, &subject.arch)
        };
        let known = different.iter_mut().find(same);
        match known {
            Some(known) => known.label = format!("{}, {}", known.label, subject.label),
            None => different.push(subject),
        }
    }
    different
}

/// Runs the user data of several machines, some of them at the same time. Prints the results in order.
async fn boot_all(
    docker: &dyn DockerEngine,
    subjects: &[&Subject],
    terms: &Terms,
    show: impl Fn(&Booted),
) -> Result<Vec<Booted>, BootError> {
    let runs = subjects
        .iter()
        .map(|subject| boot::boot(docker, subject, terms));
    let mut runs = futures::stream::iter(runs).buffered(PARALLEL);
    let mut booted = Vec::new();
    while let Some(one) = runs.next().await {
        let one = one?;
        show(&one);
        booted.push(one);
    }
    Ok(booted)
}

/// Runs a future that creates containers. After an interrupt, removes them and returns an error.
async fn unless_interrupted<T>(
    docker: &dyn DockerEngine,
    run: &str,
    work: impl Future<Output = T>,
) -> Result<T, Failure> {
    tokio::select! {
        done = work => Ok(done),
        () = signals::interrupted() => {
            remove_labelled(docker, labels::RUN, run).await?;
            Err(Failure::interrupted())
        }
    }
}

/// Prepares the image, and returns how to run user data.
async fn terms(
    options: &BootOptions<'_>,
    docker: &dyn DockerEngine,
    context: &Context,
    view: &View,
) -> Result<Terms, Failure> {
    let arch = Arch::host()
        .ok_or_else(|| Failure::environment("this machine's architecture is not supported"))?;
    let environment = &context.environment;
    let image =
        engine::workbench(options.image, arch, environment, docker, view.progress()).await?;
    Ok(Terms {
        image,
        platform: arch.platform(),
        limit: options.limit,
        run: format!("boot-{}", std::process::id()),
        again: options.again,
        started_is_enough: false,
    })
}

/// Returns the values in the user data that only AWS knows, and that were made up.
fn made_up(cluster: &AwsCluster) -> Vec<Cause> {
    let machines = cluster.machines.iter().map(|machine| &machine.user_data);
    let stood_in = machines.filter(|data| data.stood_in.is_some());
    let causes = stood_in.flat_map(|data| &data.unknown);
    let different: BTreeMap<&str, &Cause> = causes.map(|cause| (&*cause.what, cause)).collect();
    different.into_values().cloned().collect()
}

/// Executes the user data of every machine that is not in `results`, and uses the agent's configuration files that it
/// writes. If user data cannot be executed, or fails before it starts the agent, the machine keeps the
/// configuration that was found in the text of its user data. Fails if it is interrupted.
pub async fn read_agent_files(
    cluster: &mut AwsCluster,
    dir: &Path,
    results: &mut BootResults,
    docker: &dyn DockerEngine,
    context: &Context,
    view: &View,
) -> Result<BootSummary, Failure> {
    let options = BootOptions {
        image: results.image.as_deref(),
        limit: LIMIT,
        again: false,
    };
    let terms = match terms(&options, docker, context, view).await {
        Ok(terms) => Terms {
            started_is_enough: true,
            ..terms
        },
        Err(failure) => return Ok(BootSummary::not_executed(&failure)),
    };
    for machine in &mut cluster.machines {
        let text = machine.user_data.run.as_deref();
        machine.agent.has_consul |= text.is_some_and(starts_consul);
    }
    let (subjects, mut left_out) = boot::subjects_and_skipped(cluster, dir);
    let outcomes = boot_agents(docker, &subjects, &terms, results).await?;
    let mut summary = BootSummary {
        made_up: made_up(cluster),
        ..BootSummary::default()
    };
    let mut failed = Vec::new();
    let mut others = Vec::new();
    let mut no_agents = NoAgents::new();
    for ((at, subject), outcome) in subjects.iter().zip(outcomes) {
        let machine = &mut cluster.machines[*at];
        let address = machine.address.clone();
        match outcome.and_then(|agent| agent_of(machine, agent)) {
            Ok(agent) => summary.take_over(agent, machine, subject),
            Err(why) => {
                if runs_no_agent(machine, subject, &why) {
                    others.push(address.clone());
                }
                // If the text contains no configuration either, the error for this machine has the reason.
                if !machine.agent.paths().is_empty() {
                    let note = format!(
                        "its configuration was taken from the text of its user data: {why}"
                    );
                    failed.push((address, note));
                }
                machine.agent.failed = Some(why.to_string());
                no_agents.insert(machine.address.clone(), why);
            }
        }
    }
    let configured = configured_elsewhere::configure_others(cluster, dir, &no_agents, &mut summary);
    left_out.retain(|(address, _)| !configured.contains(address));
    failed.retain(|(address, _)| !configured.contains(address));
    others.retain(|address| !configured.contains(address));
    // If no machine has an agent, the configuration is wrong, so none is left out.
    if summary.executed > 0 || !configured.is_empty() {
        let is_other = |address: &String| others.contains(address);
        failed.retain(|(address, _)| !is_other(address));
        cluster
            .machines
            .retain(|machine| !is_other(&machine.address));
        let note = "left out: its user data sets up no Nomad agent";
        let others = others.into_iter();
        summary
            .notes
            .extend(others.map(|address| (address, note.to_owned())));
    }
    let left_out = left_out
        .iter()
        .map(|(address, why)| format!("`{address}`: {why}"));
    summary.not_executed = left_out.chain(merge_notes(failed)).collect();
    Ok(summary)
}

/// Executes the user data of each machine that is not in `results`, and adds it there.
async fn boot_agents(
    docker: &dyn DockerEngine,
    subjects: &[(usize, Subject)],
    terms: &Terms,
    results: &mut BootResults,
) -> Result<Vec<Result<BootedAgent, NoAgent>>, Failure> {
    let known = &*results;
    let runs = subjects.iter().map(|(_, subject)| async move {
        match known.get(subject, terms) {
            Some(agent) => Ok(agent),
            None => boot_agent(docker, subject, terms).await,
        }
    });
    let all = futures::stream::iter(runs).buffered(PARALLEL).collect();
    let outcomes: Vec<Result<BootedAgent, NoAgent>> =
        unless_interrupted(docker, &terms.run, all).await?;
    for ((_, subject), outcome) in subjects.iter().zip(&outcomes) {
        if let Ok(agent) = outcome {
            results.add(subject, terms, agent);
        }
    }
    Ok(outcomes)
}

/// Returns the agent, unless the machine only has Nomad for its command line.
fn agent_of(machine: &Machine, agent: BootedAgent) -> Result<BootedAgent, NoAgent> {
    match agent.is_only_installed && machine.may_run_another_program() {
        true => Err(NoAgent::NoConfiguration {
            missing: BTreeSet::new(),
            has_own_image: false,
        }),
        false => Ok(agent),
    }
}

/// Returns whether a machine runs another program than Nomad, if `why` is the reason why its user data set up no agent.
fn runs_no_agent(machine: &Machine, subject: &Subject, why: &NoAgent) -> bool {
    machine.may_run_another_program() && (why.is_silent() || !sets_up_nomad(&subject.user_data))
}

/// Returns whether user data seems to install, configure or start Nomad. A proxy in front of Nomad only names it.
fn sets_up_nomad(user_data: &str) -> bool {
    let ways = [
        "nomad agent",
        "/etc/nomad",
        "systemctl",
        "service ",
        "install",
    ];
    user_data
        .lines()
        .any(|line| line.contains("nomad") && ways.iter().any(|way| line.contains(way)))
}

/// Returns whether user data that could not be executed starts Consul's agent.
fn starts_consul(user_data: &str) -> bool {
    let ways = ["systemctl", "service ", "consul agent", "run-consul"];
    let mut lines = user_data.lines().map(str::trim_start);
    let starts = |line: &str| {
        line.contains("start")
            || line.contains("enable")
            || line.contains("agent")
            || line.contains("run-")
    };
    lines.any(|line| {
        !line.starts_with('#')
            && line.contains("consul")
            && starts(line)
            && ways.iter().any(|way| line.contains(way))
    })
}

/// The agent that user data has set up.
#[derive(Clone, Serialize, Deserialize)]
pub struct BootedAgent {
    /// Its configuration files.
    pub files: Vec<(String, String)>,
    /// Whether a Consul agent runs on the same machine.
    pub has_consul: bool,
    /// How that Consul agent finds others in the cloud.
    pub consul_joins: Vec<String>,
    /// Whether that Consul agent denies the Nomad agent's requests.
    pub consul_denies: bool,
    /// Whether Nomad is installed, but neither configured nor started.
    #[serde(default)]
    pub is_only_installed: bool,
    /// Notes about the execution.
    pub notes: Vec<String>,
}

/// Executes the user data of a machine, and returns its agent.
async fn boot_agent(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
) -> Result<BootedAgent, NoAgent> {
    if let Some(why) = boot::nothing_to_run(&subject.user_data).filter(|_| subject.is_bare()) {
        return Err(NoAgent::NothingToRun(why.to_string()));
    }
    let booted = boot::boot(docker, subject, terms)
        .await
        .map_err(|error| NoAgent::NotRun(causes::with_causes(&error)))?;
    let starts = boot::starts_agent(&booted);
    let files = boot::agent_files(&booted);
    let ended = boot::outcome(&booted.first);
    // A failure after the agent was started does not matter: the agent keeps running.
    if !booted.is_well() && (!starts || files.is_empty()) {
        return Err(NoAgent::Failed {
            ended,
            missing: boot::all_missing(&booted),
        });
    }
    let missing = boot::missing_agent_files(&booted);
    // What the user data adds to a file of its image is not the whole configuration.
    let is_part = !missing.is_empty() && !files.iter().any(|(_, text)| text.contains("enabled"));
    if files.is_empty() || is_part {
        return Err(NoAgent::NoConfiguration {
            missing,
            has_own_image: !subject.is_stock,
        });
    }
    let mut notes: Vec<String> = booted
        .notes
        .iter()
        .filter(|note| note.contains(boot::RUNS_AS))
        .cloned()
        .collect();
    match booted.first.end {
        End::Exited(0) => {}
        End::Exited(KILLED) => notes.push(
            "after starting the agent, its user data waited for something that does not exist here"
                .to_owned(),
        ),
        _ => notes.push(format!("after starting the agent, its user data {ended}")),
    }
    if !starts && subject.user_data.contains("nomad") {
        notes.push("its user data does not start the agent: its image must do that".to_owned());
    }
    Ok(BootedAgent {
        files,
        has_consul: boot::starts_agent_of(&booted, "consul"),
        consul_joins: boot::consul_joins(&booted),
        consul_denies: boot::consul_denies(&booted),
        is_only_installed: boot::is_only_installed(&booted),
        notes,
    })
}

#[cfg(test)]
mod tests {
    use nomad_harness::terraform::{Inputs, read};

    use super::*;

    #[test]
    fn machines_with_the_same_name_are_shown_with_their_addresses() {
        let scratch = tempfile::tempdir().unwrap();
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
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &Inputs::default()).unwrap();
        let (subjects, _) = boot::subjects(
            &AwsCluster::of(&configuration, scratch.path()),
            scratch.path(),
        );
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
    fn user_data_that_starts_consul_is_recognized() {
        assert!(starts_consul("#!/bin/sh\nsystemctl enable --now consul\n"));
        assert!(starts_consul(
            "nohup consul agent -config-dir /etc/consul.d &\n"
        ));
        assert!(!starts_consul(
            "# systemctl start consul\nsystemctl start nomad\n"
        ));
        assert!(!starts_consul("echo 'address = consul.example.com' > a\n"));
    }

    #[test]
    fn a_proxy_for_nomad_sets_up_no_agent() {
        assert!(!sets_up_nomad(
            "#!/bin/sh\ncertbot --nginx\necho 'upstream nomad_backend' > /etc/nginx/a\n"
        ));
        assert!(sets_up_nomad("#!/bin/sh\napt-get install -y nomad\n"));
        assert!(sets_up_nomad("systemctl enable --now nomad"));
    }

    #[test]
    fn the_same_user_data_runs_once_for_all_its_machines() {
        let scratch = tempfile::tempdir().unwrap();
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
        std::fs::write(scratch.path().join("main.tf"), text).unwrap();
        let configuration = read(scratch.path(), &Inputs::default()).unwrap();
        let (subjects, left_out) = boot::subjects(
            &AwsCluster::of(&configuration, scratch.path()),
            scratch.path(),
        );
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
