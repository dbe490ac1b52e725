//! The data that rules check.

use std::collections::{BTreeMap, BTreeSet};

use regex::regex;
use rehearse_hcl::source::Site;
use rehearse_nomad::spec::Role;
use rehearse_shell::{ScriptWords, file_name};
use rehearse_terraform::TerraformConfiguration;
use semver::Version;

use super::{Hit, commands, jobs};
use crate::aws::{AwsCluster, PlannedMachine, UnreadPart};
use crate::job_check::{self, JobFileToCheck};
use crate::lists::quoted;

/// A configuration, and the cluster that it describes.
pub(super) struct Subject<'a> {
    pub configuration: &'a TerraformConfiguration,
    pub cluster: &'a AwsCluster,
    /// Nomad's version according to the configuration: from a variable, or from any machine's user data.
    pub version: Option<FoundVersion>,
    /// The version from a variable, which applies to all machines.
    common_version: Option<FoundVersion>,
    /// The findings about the job files.
    pub jobs: Vec<job_check::JobFinding>,
    pub has_job_files: bool,
    /// Whether other machines than the known servers may be servers, too.
    pub has_open_roles: bool,
}

/// A version, and where it is set.
#[derive(Clone, Debug)]
pub(super) struct FoundVersion {
    pub version: Version,
    pub enterprise: bool,
    pub site: Site,
}

impl FoundVersion {
    pub(super) fn with_edition(&self) -> Version {
        let edition = if self.enterprise { "ent" } else { "" };
        Version {
            build: edition.parse().expect("it is valid build metadata"),
            ..self.version.clone()
        }
    }
}

impl<'a> Subject<'a> {
    pub(super) fn new(
        configuration: &'a TerraformConfiguration,
        cluster: &'a AwsCluster,
        jobs: &[JobFileToCheck],
    ) -> Self {
        let common_version = variable_version(configuration);
        let version = common_version
            .clone()
            .or_else(|| cluster.machines.iter().find_map(script_version));
        let has_job_files = !jobs.is_empty();
        let jobs = jobs::findings(jobs, configuration, cluster, version.as_ref());
        Self {
            configuration,
            cluster,
            version,
            common_version,
            jobs,
            has_job_files,
            has_open_roles: cluster.machines.iter().any(may_be_server),
        }
    }

    /// Returns the machines whose known settings are final. A file that cannot be read may have more.
    pub(super) fn partly_configured(&self) -> impl Iterator<Item = &'a PlannedMachine> {
        self.machines()
            .iter()
            .filter(|machine| machine.agent.edited.is_empty())
    }

    pub(super) fn machines(&self) -> &'a [PlannedMachine] {
        &self.cluster.machines
    }

    pub(super) fn of_role(&self, role: Role) -> Vec<&'a PlannedMachine> {
        self.cluster.of_role(role).collect()
    }

    /// Returns the machines whose agent configuration is completely known.
    pub(super) fn configured(&self) -> impl Iterator<Item = &'a PlannedMachine> {
        self.machines()
            .iter()
            .filter(|machine| machine.agent.is_known())
    }

    /// Reports the problems of each machine at its user data.
    pub(super) fn in_user_data<I: IntoIterator<Item: Into<String>>>(
        &self,
        problems: impl Fn(&'a PlannedMachine) -> I,
    ) -> Vec<Hit> {
        per_machine(self.machines(), |machine| {
            let problems = problems(machine).into_iter();
            problems.map(|problem| (machine.user_data.site.clone(), problem))
        })
    }

    /// Reports the problem of each completely known agent: at the first of `keys` that it sets, or else at its file.
    pub(super) fn in_settings<T: Into<String>>(
        &self,
        keys: &[&str],
        problem: impl Fn(&'a PlannedMachine) -> Option<T>,
    ) -> Vec<Hit> {
        per_machine(self.configured(), |machine| {
            let setting = keys.iter().find_map(|key| machine.agent.get(key));
            let site = setting.map_or_else(|| agent_site(machine), |setting| setting.site);
            Some((site, problem(machine)?))
        })
    }

    /// Returns the number of machines with a role, if known.
    pub(super) fn number_of(&self, role: Role) -> Option<usize> {
        number(&self.of_role(role))
    }

    /// Returns the servers of each region, and their number if it is known. Each region is a separate cluster.
    pub(super) fn clusters(&self) -> Vec<(Vec<&'a PlannedMachine>, Option<usize>)> {
        let mut regions: BTreeMap<[String; 2], Vec<&PlannedMachine>> = BTreeMap::new();
        for server in self.of_role(Role::Server) {
            let own = server.agent.text("region");
            let region = [own.unwrap_or_default(), server.region.to_string()];
            regions.entry(region).or_default().push(server);
        }
        let clusters = regions.into_values();
        clusters
            .map(|servers| {
                (
                    servers.clone(),
                    number(&servers).filter(|_| !self.has_open_roles),
                )
            })
            .collect()
    }

    /// Returns the version of a machine's agent: from its own user data, or the one for all machines.
    /// The user data of other machines does not matter.
    pub(super) fn version_of(&self, machine: &PlannedMachine) -> Option<FoundVersion> {
        script_version(machine).or_else(|| self.common_version.clone())
    }

    /// Returns the version of a machine's agent if it is known and older than this one.
    pub(super) fn version_before(
        &self,
        machine: &PlannedMachine,
        limit: Version,
    ) -> Option<Version> {
        let version = self.version_of(machine)?.version;
        (version < limit).then_some(version)
    }
}

fn number(machines: &[&PlannedMachine]) -> Option<usize> {
    let counts = machines
        .iter()
        .map(|machine| machine.count.known().copied());
    counts.sum()
}

/// Returns whether user data seems to configure or start an agent. A bastion may install Nomad for its command line.
pub(super) fn starts_agent(machine: &PlannedMachine) -> bool {
    let ways = ["nomad agent", "/etc/nomad", "run-nomad", "systemctl"];
    machine.user_data.words().mention_with("nomad", &ways)
}

/// Returns whether only the machine knows if its agent is a server.
fn may_be_server(machine: &PlannedMachine) -> bool {
    let agent = &machine.agent;
    if machine.is_server() || agent.executed || agent.is_known() && agent.is_off("server.enabled") {
        return false;
    }
    let enabled = regex!(r#"\bserver"?[\s:=]*\{[^}]*\benabled\W*(\w+)"#);
    let files = machine.user_data.files.iter();
    let mut values = files
        .filter(|file| file.path.contains("nomad"))
        .flat_map(|file| enabled.captures_iter(&file.content));
    values.any(|value| &value[1] != "false") || machine.role.is_none() && starts_agent(machine)
}

/// Words that may be between `nomad` and `version` in the name of a variable with Nomad's own version.
/// Other words, e.g. in `nomad_autoscaler_version`, mean another program.
const ALLOWED_WORDS: &[&str] = &[
    "agent",
    "apt",
    "binary",
    "client",
    "deb",
    "ent",
    "enterprise",
    "package",
    "release",
    "rpm",
    "server",
];

pub(super) fn names_nomads_version(name: &str) -> bool {
    let rest = name.split_once("nomad").map_or("", |(_, rest)| rest);
    rest.split_once("version").is_some_and(|(between, _)| {
        let mut words = between.split(['_', '-']);
        words.all(|word| word.is_empty() || ALLOWED_WORDS.contains(&word))
    })
}

fn variable_version(configuration: &TerraformConfiguration) -> Option<FoundVersion> {
    let mut named: Vec<_> = configuration
        .variables
        .iter()
        .filter(|(name, _)| names_nomads_version(name))
        .collect();
    named.sort_by_key(|(name, _)| *name != "nomad_version");
    named.into_iter().find_map(|(_, variable)| {
        let text = variable.value.to_text()?;
        let plain = text.trim_start_matches('v').split(['+', '-']).next()?;
        let version = Version::parse(plain).ok()?;
        Some(FoundVersion {
            version,
            enterprise: text.contains("+ent"),
            site: variable.site.clone(),
        })
    })
}

fn script_version(machine: &PlannedMachine) -> Option<FoundVersion> {
    // `nomad=1.8.3-1`, `nomad_1.8.3`, `NOMAD_VERSION=1.8.3`, `nomad/1.8.3+ent`.
    let version_pattern = regex!(
        r#"(?i)\bnomad(?:[_-]?version|-enterprise)?["']?[=_/ :]+["']?v?(?<version>\d+\.\d+\.\d+)(?<ent>\+ent)?"#
    );
    let words = machine.user_data.words();
    let found = version_pattern.captures(words.installing())?;
    let version = Version::parse(&found["version"]).ok()?;
    Some(FoundVersion {
        version,
        enterprise: found.name("ent").is_some(),
        site: machine.user_data.site.clone(),
    })
}

/// Returns one hit for each place. Machines that share a block share its finding.
pub(super) fn per_place<'m>(
    hits: impl IntoIterator<Item = (&'m PlannedMachine, Site, String)>,
) -> Vec<Hit> {
    let mut places: BTreeMap<(Site, String), Vec<&PlannedMachine>> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    for (machine, site, message) in hits {
        if seen.insert((std::ptr::from_ref(machine), site.clone(), message.clone())) {
            places.entry((site, message)).or_default().push(machine);
        }
    }
    let mut hits = Vec::new();
    for ((site, message), machines) in places {
        let names = Vec::from_iter(machines.iter().map(|machine| machine.label().clone()));
        hits.push(Hit {
            machines: Vec::from_iter(machines.iter().map(|machine| machine.address.clone())),
            ..Hit::new(&site, format!("{}: {message}", list_names(&names)))
        });
    }
    hits
}

/// Like [`per_place`], with the places and messages that `problems` returns for each machine.
pub(super) fn per_machine<'m, T: Into<String>, I: IntoIterator<Item = (Site, T)>>(
    machines: impl IntoIterator<Item = &'m PlannedMachine>,
    mut problems: impl FnMut(&'m PlannedMachine) -> I,
) -> Vec<Hit> {
    per_place(machines.into_iter().flat_map(|machine| {
        let problems = problems(machine).into_iter();
        problems.map(move |(site, message)| (machine, site, message.into()))
    }))
}

/// Returns up to three names, and the number of others.
pub(super) fn list_names(names: &[String]) -> String {
    match names.len() {
        ..=3 => quoted(names),
        count => format!("{} and {} more", quoted(&names[..3]), count - 3),
    }
}

/// Returns whether a text from a machine's user data may contain a variable of the shell, or an unknown value.
pub(super) fn is_filled_in(machine: &PlannedMachine, text: &str) -> bool {
    if machine.agent.executed {
        return crate::aws::PlaceholderMatcher::of(machine).is_in(text);
    }
    text.contains('$') || machine.user_data.may_be_unknown(text)
}

/// Returns whether a machine downloads files into the folder of its agent's configuration.
pub(super) fn downloads_settings(machine: &PlannedMachine) -> bool {
    let download = regex!(
        r"(?m)\b(?:s3 (?:sync|cp)|curl|wget)\b.*/nomad\.d(?:/?(?:\s|$)|/[\w-]+\.(?:hcl|json)\b)"
    );
    download.is_match(&commands::all_commands(machine))
}

/// Returns whether a machine's user data certainly does not write a file that the agent reads. Parts that
/// only the shell knows may write it: a variable in a path, a whole folder, or a program from the image.
pub(super) fn is_never_written(machine: &PlannedMachine, path: &str) -> bool {
    let data = &machine.user_data;
    if data.run.is_none() || machine.agent.executed {
        return false;
    }
    let unread_is_harmless = data.unread.iter().all(UnreadPart::is_about_accounts);
    if !path.starts_with('/') || is_filled_in(machine, path) || !unread_is_harmless {
        return false;
    }
    // The agent's own configuration contains the path, but does not write the file.
    let paths = machine.agent.paths();
    let own: ScriptWords = data
        .files
        .iter()
        .filter(|file| paths.contains(&file.path.as_str()))
        .map(|file| ScriptWords::of_file(&file.content))
        .collect();
    let (own, words) = (BTreeSet::from_iter(own.lines()), data.words());
    let mut commands = words.lines().filter(|line| !own.contains(line));
    !commands.any(|command| may_write(command, path))
}

/// Returns whether a command may write a file. If a loop waits for one, something else must create it.
fn may_write(command: &str, path: &str) -> bool {
    let mut words = command
        .split_whitespace()
        .skip_while(|word| *word == "sudo");
    let Some(program) = words.next() else {
        return false;
    };
    let read_only_programs = [
        "mkdir", "chmod", "chown", "ls", "test", "[", "[[", "useradd", "adduser", "path:",
    ];
    if program == "install" && words.clone().any(|word| word == "-d") {
        return false;
    }
    let name = path.rsplit('/').next().unwrap_or(path);
    if program == "path:" {
        return words.any(|word| file_name(word) == name);
    }
    // The agent and the settings for its command line only use the file.
    let starts_agent = command.contains(" agent ") && command.contains(" -config");
    let settings = ["NOMAD_CACERT=", "NOMAD_CLIENT_CERT=", "NOMAD_CLIENT_KEY="];
    let only_uses_file = starts_agent || settings.iter().any(|setting| command.contains(setting));
    if read_only_programs.contains(&program) || only_uses_file || program.ends_with("/nomad") {
        return false;
    }
    // Programs and scripts with unknown effects, and unknown text.
    let unknown_programs = [
        "bash",
        "sh",
        "source",
        ".",
        "ansible-playbook",
        "ansible-pull",
        "vault",
    ];
    let system_folders = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];
    let by_path = program.starts_with(['/', '$', '<']) || program.starts_with("./");
    if unknown_programs.contains(&program)
        || (by_path
            && !system_folders
                .iter()
                .any(|folder| program.starts_with(folder)))
    {
        return true;
    }
    let end = name.rsplit_once('.').map_or(name, |(_, end)| end);
    let end = format!(".{end}");
    let parts = command.split(|c: char| c.is_whitespace() || "\"'=<>()`,:".contains(c));
    parts.filter(|part| !part.is_empty()).any(|part| {
        if file_name(part) == name {
            return true;
        }
        let Some(first_unknown) = part.find(['$', '*', '?', '{', '}']) else {
            return part.starts_with('/') && is_in_folder(path, part);
        };
        let folder = part[..first_unknown]
            .rsplit_once('/')
            .map_or("", |(folder, _)| folder);
        part.ends_with(&end)
            || (part.starts_with('/') && !folder.is_empty() && is_in_folder(path, folder))
    })
}

fn is_in_folder(path: &str, folder: &str) -> bool {
    path.strip_prefix(folder.trim_end_matches('/'))
        .is_some_and(|rest| rest.starts_with('/'))
}

/// Returns the place for findings about a machine's agent: its configuration file, or else its user data.
pub(super) fn agent_site(machine: &PlannedMachine) -> Site {
    machine
        .agent
        .site()
        .unwrap_or_else(|| machine.user_data.site.clone())
}

#[cfg(test)]
mod tests {
    use super::names_nomads_version;

    #[test]
    fn versions_of_other_programs_are_not_used() {
        for name in [
            "nomad_version",
            "nomad-version",
            "server_nomad_version",
            "nomad_ent_version",
        ] {
            assert!(names_nomads_version(name), "{name}");
        }
        for name in [
            "nomad_autoscaler_version",
            "nomad_driver_podman_version",
            "consul_version",
        ] {
            assert!(!names_nomads_version(name), "{name}");
        }
    }
}
