//! Rules about how the agent is started: its configuration files, its user, and the programs that it needs.

use regex::regex;
use rehearse_nomad::spec::{Arch, Role};
use rehearse_shell::{Pipeline, ShellCommand, ShellScript};
use semver::Version;

use super::subject::{Subject, agent_site, is_filled_in, per_machine};
use super::{Hit, LintImpact, LintSeverity, Rule, commands};
use crate::aws::services::{self, SystemdService, config_paths};
use crate::aws::{PlannedMachine, ProvisioningStep, arch_of, edits};

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "package-configuration-left",
        severity: LintSeverity::Error,
        effect: LintImpact::Start,
        why: "the package `nomad` installs `/etc/nomad.d/nomad.hcl`, which makes each machine a separate server and client. The agent reads it together with your files",
        mend: "write your configuration to `/etc/nomad.d/nomad.hcl`, or remove that file before the agent starts",
        check: |subject| subject.in_settings(&[], package_file),
    },
    Rule {
        id: "client-not-root",
        severity: LintSeverity::Error,
        effect: LintImpact::Jobs,
        why: "a client creates directories, networks and cgroups for its tasks, and uses Docker. Without root, most drivers do not work, and no job is placed",
        mend: "in the clients' systemd unit, remove `User=`, or set `User=root`",
        check: not_root,
    },
    Rule {
        id: "client-cpu-not-detected",
        severity: LintSeverity::Warning,
        effect: LintImpact::Jobs,
        why: "on arm64 machines of AWS, Nomad 1.7 and later get the speed of the CPU from `dmidecode`, which Amazon Linux 2023 lacks. Without it, a client is ready, but no job is placed on it",
        mend: "install `dmidecode` before the agent starts, or set `cpu_total_compute` in the block `client`",
        check: cpu_not_detected,
    },
];

/// Returns whether a command installs a Nomad package. HashiCorp's packages contain a configuration file.
fn is_install(line: &str) -> bool {
    regex!(r"\b(?:apt-get|apt|dnf|yum)\b.*\binstall\b.*[\s/]nomad(?:-enterprise)?(?:[=\s]|-\d|$)")
        .is_match(line)
}

const PACKAGE_FOLDER: &str = "/etc/nomad.d";
/// The configuration file of the package.
pub(super) const PACKAGE_FILE: &str = "/etc/nomad.d/nomad.hcl";

pub(super) fn installs_package(machine: &PlannedMachine) -> bool {
    package_install(machine).is_some()
}

fn package_install(machine: &PlannedMachine) -> Option<String> {
    commands::installing(machine, &commands::PACKAGE_MANAGERS)
        .into_iter()
        .find(|line| is_install(line))
}

/// Returns whether a machine installs Nomad's package and leaves its configuration file as it is. With it, the agent is
/// server and client, and `bootstrap_expect` is 1.
pub(super) fn keeps_package_file(machine: &PlannedMachine) -> bool {
    let Some(install) = package_install(machine) else {
        return false;
    };
    let data = &machine.user_data;
    let scripts = commands::all_scripts(data);
    !install.contains("--no-conf")
        && !data.files.iter().any(|file| file.path == PACKAGE_FILE)
        && !scripts
            .iter()
            .flat_map(|script| &script.pipelines)
            .any(|pipeline| !pipeline.has_no_effect() && may_avoid_package_file(pipeline))
}

fn may_avoid_package_file(pipeline: &Pipeline) -> bool {
    edits(pipeline, PACKAGE_FILE)
        || pipeline.commands.iter().any(|command| {
            may_change_package_file(pipeline, command) || may_name_other_files(command)
        })
}

fn may_change_package_file(pipeline: &Pipeline, command: &ShellCommand) -> bool {
    let readers = [
        "cat", "chgrp", "chmod", "chown", "cp", "grep", "head", "ls", "nomad", "stat", "tail",
        "test", "touch", "wc", "[", "[[",
    ];
    let names = |path: &str| {
        command
            .operands()
            .any(|word| pipeline.may_name(word.trim_end_matches('/'), path))
    };
    if names(PACKAGE_FOLDER) {
        let copies_file = command.runs(&["cp", "mv", "install"]) && names("$ANYWHERE/nomad.hcl");
        let moves_folder =
            command.program() == "mv" && command.operands().next() == Some(PACKAGE_FOLDER);
        return copies_file
            || moves_folder
            || command.runs(&["rm", "rsync", "tar", "unzip"])
            || command.has(&["-delete", "sync"]);
    }
    names(PACKAGE_FILE) && !command.prints() && !readers.contains(&command.program())
}

/// Returns whether a command starts the agent without the package's file, or may write such a command into its unit.
fn may_name_other_files(command: &ShellCommand) -> bool {
    if let Some(paths) = config_paths(&command.words) {
        return !paths
            .iter()
            .any(|path| [PACKAGE_FOLDER, PACKAGE_FILE].contains(&path.trim_end_matches('/')));
    }
    command
        .words
        .iter()
        .any(|word| word.contains("-config") && word.contains("/nomad"))
}

fn package_file(machine: &PlannedMachine) -> Option<String> {
    let paths = machine.agent.paths();
    let own = paths.first()?;
    let uses_other_files = paths
        .iter()
        .all(|path| path.starts_with("/etc/nomad.d/") && *path != PACKAGE_FILE);
    let other_role = match machine.role {
        Some(Role::Client) => "a server",
        _ => "a client",
    };
    (uses_other_files && keeps_package_file(machine)).then(|| {
        format!("`{PACKAGE_FILE}` from the package is still there beside `{own}`, and makes the machine {other_role}, too")
    })
}

fn not_root(subject: &Subject<'_>) -> Vec<Hit> {
    per_machine(subject.of_role(Role::Client), |machine| {
        let user = user(machine).filter(|user| user != "root" && user != "0")?;
        // A user with access to Docker can at least use that driver.
        let adds_user = regex!("usermod|gpasswd|adduser");
        let with_docker = machine.user_data.words().lines().any(|line| {
            line.contains("docker") && line.contains(&user) && adds_user.is_match(line)
        });
        (!with_docker).then(|| (agent_site(machine), format!("the client runs as `{user}`")))
    })
}

/// Returns the user in the unit that starts the agent, if it sets one.
fn user(machine: &PlannedMachine) -> Option<String> {
    let service = services::written(&machine.user_data.files)
        .into_iter()
        .find(SystemdService::is_agent)?;
    if service.is_edited || machine.agent.executed {
        return None;
    }
    let user = service.unit.last("User")?.to_owned();
    (!is_filled_in(machine, &user)).then_some(user)
}

fn cpu_not_detected(subject: &Subject<'_>) -> Vec<Hit> {
    per_machine(subject.machines(), |machine| {
        // Older versions have a table of AWS's instance types.
        if !machine.runs_tasks()
            || !may_be_arm64(machine)
            || machine.agent.is_empty()
            || sets_cpu(machine)
            || subject
                .version_before(machine, Version::new(1, 7, 0))
                .is_some()
        {
            return None;
        }
        let message = if machine.agent.is_on("client.cpu_disable_dmidecode") {
            "this arm64 client offers 0 MHz: it sets `cpu_disable_dmidecode`, but not `cpu_total_compute`"
        } else if installs_dmidecode(machine) {
            return None;
        } else {
            "this arm64 client neither installs `dmidecode` nor sets `cpu_total_compute`: unless its image contains that program, it offers 0 MHz"
        };
        Some((agent_site(machine), message))
    })
}

fn may_be_arm64(machine: &PlannedMachine) -> bool {
    let mut types = machine
        .other_types
        .iter()
        .chain(machine.instance_type.known());
    types.any(|name| arch_of(name) == Some(Arch::Arm64))
}

/// Returns whether the speed of the processors may be configured. With 0, Nomad detects it.
fn sets_cpu(machine: &PlannedMachine) -> bool {
    if let Some(setting) = machine.agent.get("client.cpu_total_compute") {
        return setting.value.to_text().as_deref() != Some("0");
    }
    let is_known = machine.agent.edited.is_empty() && machine.agent.unreadable.is_empty();
    !is_known && machine.user_data.words().mention(&["cpu_total_compute"])
}

/// Returns whether the user data or a provisioner installs `dmidecode`.
fn installs_dmidecode(machine: &PlannedMachine) -> bool {
    let dmidecode = regex!(r"\binstall\b.*\bdmidecode\b");
    let mut scripts = vec![commands::all_commands(machine)];
    let provisioned = machine.setup.iter().filter_map(ProvisioningStep::text);
    scripts.extend(provisioned.map(|text| ShellScript::read(text).expanded()));
    for line in scripts.iter().flat_map(|script| script.lines()) {
        // HashiCorp's package for apt recommends it.
        let is_recommended =
            is_install(line) && line.contains("apt") && !line.contains("--no-install-recommends");
        if is_recommended || dmidecode.is_match(line) {
            return true;
        }
    }
    false
}
