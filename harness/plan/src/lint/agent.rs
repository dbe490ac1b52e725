//! Rules about how the agent is started: its configuration files and its user.

use std::sync::LazyLock;

use regex::Regex;

use super::subject::{Subject, agent_site, is_filled_in, per_place};
use super::{Effect, Hit, Rule, Severity, commands};
use crate::spec::Role;
use crate::terraform::aws::Machine;

pub(super) const RULES: &[Rule] = &[
    Rule {
        id: "package-configuration-left",
        severity: Severity::Error,
        effect: Effect::Start,
        why: "the package `nomad` installs `/etc/nomad.d/nomad.hcl`, which makes each machine a separate server and client. The agent reads it together with your files",
        mend: "write your configuration to `/etc/nomad.d/nomad.hcl`, or remove that file before the agent starts",
        check: package_file,
    },
    Rule {
        id: "client-not-root",
        severity: Severity::Error,
        effect: Effect::Jobs,
        why: "a client creates folders, networks and cgroups for its tasks, and uses Docker. Without root, most drivers do not work, and no job is placed",
        mend: "in the clients' systemd unit, remove `User=`, or set `User=root`",
        check: not_root,
    },
];

/// The installation of a Nomad package. HashiCorp's packages contain a configuration file.
static PACKAGE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"\b(?:apt-get|apt|dnf|yum)\b.*\binstall\b.*[\s/]nomad(?:-enterprise)?(?:[=\s;&-]|$)",
    )
    .expect("a valid pattern")
});
/// The user in a systemd unit.
static USER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)^\s*User\s*=\s*(?<user>\S+)").expect("a valid pattern"));
static STARTS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?m)^\s*ExecStart\s*=.*nomad\s+agent\b").expect("a valid pattern")
});

/// The configuration file of the package.
pub(super) const PACKAGE_FILE: &str = "/etc/nomad.d/nomad.hcl";

pub(super) fn installs_package(machine: &Machine) -> bool {
    commands::all_commands(machine)
        .lines()
        .any(|line| PACKAGE.is_match(line))
}

/// Returns whether a machine installs Nomad's package and leaves its configuration file as it is. With it, the agent is
/// server and client, and `bootstrap_expect` is 1.
pub(super) fn keeps_package_file(machine: &Machine) -> bool {
    let run = machine.user_data.run.as_deref().unwrap_or_default();
    let all = commands::all_commands(machine);
    let Some(install) = all.lines().find(|line| PACKAGE.is_match(line)) else {
        return false;
    };
    // Ignore scripts that mention the file, or that fill or empty the folder.
    let changes = [
        "nomad.d/nomad.hcl",
        "/etc/nomad.d/*",
        "rm -rf /etc/nomad.d",
        " -config",
    ];
    !install.contains("--no-conf") && !changes.iter().any(|one| run.contains(one))
}

fn package_file(subject: &Subject<'_>) -> Vec<Hit> {
    per_place(subject.configured().into_iter().filter_map(|machine| {
        let paths = machine.agent.paths();
        let folder = "/etc/nomad.d/";
        let uses_other_files = paths
            .iter()
            .all(|path| path.starts_with(folder) && *path != PACKAGE_FILE);
        let other_role = match machine.role {
            Some(Role::Client) => "a server",
            _ => "a client",
        };
        (uses_other_files && keeps_package_file(machine)).then(|| {
            let own = paths.first().copied().unwrap_or_default();
            let message =
                format!("`{PACKAGE_FILE}` from the package is still there beside `{own}`, and makes the machine {other_role}, too");
            (machine, agent_site(machine), message)
        })
    }))
}

fn not_root(subject: &Subject<'_>) -> Vec<Hit> {
    per_place(
        subject
            .of_role(Role::Client)
            .into_iter()
            .filter_map(|machine| {
                let user = user(machine)?;
                let run = machine.user_data.run.as_deref().unwrap_or_default();
                // A user with access to Docker can at least use that driver.
                let with_docker = run.lines().any(|line| {
                    line.contains("docker")
                        && line.contains(&user)
                        && ["usermod", "gpasswd", "adduser"]
                            .iter()
                            .any(|one| line.contains(one))
                });
                (!["root", "0"].contains(&user.as_str()) && !with_docker).then(|| {
                    let message = format!("the client runs as `{user}`");
                    (machine, agent_site(machine), message)
                })
            }),
    )
}

/// Returns the user in the unit that starts the agent, if it sets one.
fn user(machine: &Machine) -> Option<String> {
    let units = machine.user_data.files.iter();
    let mut units = units.filter(|file| file.path.contains("/systemd/") && file.edited.is_none());
    let unit = units.find(|file| STARTS.is_match(&file.content))?;
    let user = USER.captures(&unit.content)?["user"].to_owned();
    (!is_filled_in(machine, &user)).then_some(user)
}
