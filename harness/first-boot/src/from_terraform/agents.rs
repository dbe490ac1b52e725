//! Executes user data to get the configuration files that it writes for the agents.

use std::collections::BTreeSet;
use std::path::Path;

use futures::StreamExt as _;
use rehearse_cluster::docker::AgentRuntime;
use rehearse_plan::aws::{AwsCluster, PlaceholderMatcher, PlannedMachine, sets_up_nomad, words_of};

use super::no_agent::{NoAgent, NoAgents};
use super::summary::BootSummary;
use super::{BootResults, configured_elsewhere};
use crate::as_written::consul_settings::ConsulSettings;
use crate::as_written::{FinishedBoot, MachineSystem};
use crate::attempts::{ImageGuess, boot_and_guess};
use crate::container::{BootedWithDisk, ImageContent, boot_once};
use crate::machines::{PARALLEL, made_up};
use crate::recording::UserDataRun;
use crate::subjects::subjects_and_skipped;
use crate::{BootError, BootOptions, BootableMachine};

/// Executes the user data of every machine, and uses the agent's configuration files that it
/// writes. Only if it has nothing to run does the machine keep the configuration that was found in its text.
pub async fn read_agent_files(
    cluster: &mut AwsCluster,
    dir: &Path,
    results: &mut BootResults,
    docker: &dyn AgentRuntime,
    options: &BootOptions,
) -> Result<BootSummary, BootError> {
    let (subjects, _) = subjects_and_skipped(cluster, dir);
    let mut runs = Vec::new();
    for (at, subject) in &subjects {
        let address = cluster.machines[*at].address.clone();
        if nothing_to_run(subject).is_none() {
            let results = &*results;
            runs.push(async move {
                let run = run_user_data(docker, subject, options, results, &address).await;
                run.map(|run| (address, run))
            });
        }
    }
    // All runs go on after an error, because each removes its own container.
    let runs: Vec<_> = futures::stream::iter(runs)
        .buffered(PARALLEL)
        .collect()
        .await;
    results.recording.machines = runs.into_iter().collect::<Result<_, _>>()?;
    Ok(summarize(cluster, dir, results))
}

/// Gives the machines the agents that their recorded user data has set up.
pub(super) fn summarize(
    cluster: &mut AwsCluster,
    dir: &Path,
    results: &BootResults,
) -> BootSummary {
    let (subjects, mut left_out) = subjects_and_skipped(cluster, dir);
    let mut summary = BootSummary {
        made_up: made_up(cluster),
        ..BootSummary::default()
    };
    let mut others = Vec::new();
    let mut no_agents = NoAgents::new();
    for (at, subject) in &subjects {
        let machine = &mut cluster.machines[*at];
        let address = machine.address.clone();
        if let Some(boot) = first_boot(results, machine, subject) {
            summary.boots.insert(address.clone(), boot.into());
        }
        let outcome = match recorded_agent(results, &address, subject) {
            // The machine only has Nomad for its command line.
            Ok(agent) if agent.is_only_installed && machine.may_run_another_program() => {
                Err(NoAgent::NoConfiguration {
                    missing: BTreeSet::new(),
                    has_own_image: false,
                })
            }
            other => other,
        };
        match outcome {
            Ok(agent) => summary.take_over(agent, machine, subject),
            Err(why) => {
                let boot = summary.boots.get(&address);
                if let Some(boot) = boot {
                    // Nothing that was guessed from the text stays.
                    machine.booted(&[]);
                    machine.agent.has_consul = crate::starts_agent_of(&boot.ran, "consul");
                    machine.agent.consul_joins = crate::consul_joins(&boot.ran);
                } else if !machine.agent.is_empty() {
                    summary.not_executed.push(format!("`{address}`: its configuration was taken from the text of its user data: {why}"));
                }
                if runs_no_agent(machine, subject, &why) {
                    if boot.is_some_and(|boot| boot.is_consul_server()) {
                        machine.role = None;
                        continue;
                    }
                    others.push(address);
                }
                machine.agent.failed = Some(why.to_string());
                no_agents.insert(machine.address.clone(), why);
            }
        }
    }
    let configured = configured_elsewhere::find(cluster, dir, &no_agents, &summary);
    summary.configured_elsewhere.extend(configured);
    let elsewhere = &summary.configured_elsewhere;
    // A script that fails still gets its line.
    summary
        .boots
        .retain(|address, boot| !boot.ran.is_well() || !elsewhere.contains_key(address));
    left_out.retain(|(address, _)| !elsewhere.contains_key(address));
    others.retain(|address| !elsewhere.contains_key(address));
    // If no machine has an agent, the configuration is wrong, so none is left out.
    if summary.executed > 0 || !elsewhere.is_empty() {
        cluster
            .machines
            .retain(|machine| !others.contains(&machine.address));
        let note = "left out: its user data sets up no Nomad agent";
        for address in others {
            summary.notes.push((address, note.to_owned()));
        }
    }
    summary
        .not_executed
        .extend(left_out.into_iter().map(|(_, line)| line));
    summary
}

fn nothing_to_run(subject: &BootableMachine) -> Option<NoAgent> {
    let why = crate::nothing_to_run(&subject.user_data).filter(|_| subject.is_bare())?;
    Some(NoAgent::NothingToRun(why))
}

fn recorded_agent(
    results: &BootResults,
    address: &str,
    subject: &BootableMachine,
) -> Result<AgentSetup, NoAgent> {
    match results.recording.machines.get(address) {
        Some(run) => agent_after(run, subject),
        None => Err(nothing_to_run(subject).unwrap_or(NoAgent::NotRecorded)),
    }
}

fn first_boot(
    results: &BootResults,
    machine: &PlannedMachine,
    subject: &BootableMachine,
) -> Option<FinishedBoot> {
    let address = &machine.address;
    let run = results.recording.machines.get(address)?;
    if run.ran.disk.entries.is_empty() {
        return None;
    }
    let disk = &run.ran.disk;
    let image = subject
        .image
        .clone()
        .filter(|_| !disk.noted("image").is_empty());
    Some(FinishedBoot {
        ran: run.ran.clone(),
        made_up: PlaceholderMatcher::of(machine),
        consul: ConsulSettings::read(disk),
        system: results
            .systems
            .get(address)
            .copied()
            .or(MachineSystem::of_template(subject).filter(|_| !disk.noted("absent").is_empty())),
        has_guessed_image: run.guess.is_some() && image.is_none(),
        has_named_container: results.image.is_some(),
        image,
        region: subject.region.clone(),
        steps: rehearse_plan::aws::steps(&subject.user_data),
        unread_keys: crate::user_data::unread_keys(&subject.user_data),
        early_owner: crate::user_data::notes(&subject.user_data)
            .into_iter()
            .next(),
        unread_part: crate::user_data::unread_part(&subject.user_data),
    })
}

/// Returns whether a machine runs another program than Nomad, if `why` is the reason why its user data set up no agent.
fn runs_no_agent(machine: &PlannedMachine, subject: &BootableMachine, why: &NoAgent) -> bool {
    machine.may_run_another_program()
        && (why.is_silent() || !sets_up_nomad(&words_of(&subject.user_data)))
}

/// The configuration of the agent that user data has set up.
pub(super) struct AgentSetup {
    /// Its configuration files.
    pub files: Vec<(String, String)>,
    /// Whether a Consul agent runs on the same machine.
    pub has_consul: bool,
    /// How that Consul agent finds others in the cloud.
    pub consul_joins: Vec<String>,
    /// Whether that Consul agent denies the Nomad agent's requests.
    pub consul_denies: bool,
    /// Whether Nomad is installed, but the machine does not use it.
    pub is_only_installed: bool,
    /// Whether one of its files is made up, in place of one from its image or from an installer.
    pub is_configured_by_image: bool,
    /// Notes about the execution.
    pub notes: Vec<String>,
}

/// Executes the user data of a machine. Nothing is assumed about a public image.
async fn run_user_data(
    docker: &dyn AgentRuntime,
    subject: &BootableMachine,
    options: &BootOptions,
    results: &BootResults,
    address: &str,
) -> Result<UserDataRun, BootError> {
    let (system, real) = (results.systems.get(address), results.real.as_ref());
    if system.is_none() && real.is_none() {
        let (ran, guess) = boot_and_guess(docker, subject, options).await?;
        return Ok(user_data_run(ran, guess));
    }
    let on_system = system.map_or_else(|| subject.clone(), |system| system.apply(subject));
    let mut own_options = options.clone();
    if let Some(real) = real {
        own_options = real.options(address, options);
    } else if let Some(image) = &results.image_with_nomad {
        own_options.image.clone_from(image);
    }
    let gateway = real.map(|real| &real.gateway);
    let content = ImageContent::Usual;
    let ran = boot_once(docker, &on_system, &own_options, content, gateway).await?;
    Ok(user_data_run(ran, None))
}

fn user_data_run(ran: BootedWithDisk, guess: Option<ImageGuess>) -> UserDataRun {
    let made_up = Vec::from_iter(ran.disk.noted("made-up-files").lines());
    let files = ran.agent_files();
    UserDataRun {
        has_usual_files: files
            .iter()
            .any(|(path, _)| made_up.contains(&path.as_str())),
        guess: guess.map(|guess| guess.to_string()),
        ran,
    }
}

fn agent_after(run: &UserDataRun, subject: &BootableMachine) -> Result<AgentSetup, NoAgent> {
    let booted = &run.ran.booted;
    let starts = crate::starts_agent(booted);
    let files = run.ran.agent_files();
    let ended = crate::outcome(&booted.first);
    // The files that it has written before a failure are still the user's settings.
    let has_own_files = crate::agent::enables_anything(&files) && !crate::is_only_installed(booted);
    if !booted.is_well() && (!starts || files.is_empty()) && !has_own_files {
        return Err(NoAgent::Failed {
            ended,
            missing: crate::all_missing(booted),
        });
    }
    let missing = crate::missing_agent_files(booted);
    // What the user data adds to a file of its image is not the whole configuration.
    let is_part = !missing.is_empty() && !crate::agent::enables_anything(&files);
    if files.is_empty() || is_part {
        return Err(NoAgent::NoConfiguration {
            missing,
            has_own_image: !subject.is_stock,
        });
    }
    let mut notes = Vec::from_iter(run.guess.clone());
    if !booted.is_well() {
        notes.push(format!("its user data {ended}"));
    }
    Ok(AgentSetup {
        files,
        has_consul: crate::starts_agent_of(booted, "consul"),
        consul_joins: crate::consul_joins(booted),
        consul_denies: crate::consul_denies(booted),
        is_only_installed: crate::is_only_installed(booted)
            || booted.is_well()
                && !starts
                && !subject.is_agent
                && crate::starts_agent_of(booted, "consul"),
        is_configured_by_image: run.has_usual_files,
        notes,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_for_nomad_sets_up_no_agent() {
        let sets_up_nomad = |text| sets_up_nomad(&words_of(text));
        assert!(!sets_up_nomad(
            "#!/bin/sh\ncertbot --nginx\necho 'upstream nomad_backend' > /etc/nginx/a\n"
        ));
        assert!(sets_up_nomad("#!/bin/sh\napt-get install -y nomad\n"));
        assert!(sets_up_nomad("systemctl enable --now nomad"));
    }
}
