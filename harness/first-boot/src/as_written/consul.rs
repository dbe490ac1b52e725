//! Runs the Consul agents that the machines start, with their own files. It is all of them or none.

use std::sync::LazyLock;

use regex::{Regex, regex};
use rehearse_cluster::backend::as_written::OwnConsul;
use rehearse_cluster::backend::companions::CompanionRequest;
use rehearse_nomad::agent_config::Forced;
use rehearse_nomad::spec::{CloudJoin, ClusterSpec};
use rehearse_shell::Words;

use super::agent::Agent;
use super::files::{OWNER, add_folders};
use super::{AsWritten, start};
use crate::disk::{Content, Disk, Entry};
use crate::{Call, Kind};

const FORCED_FILE: &str = "/etc/rehearse/consul.hcl";
/// The containers share a kernel, whose ID would be that of every node.
const FORCED: &str = "disable_update_check = true\ndisable_host_node_id = true\n";

/// A setting or an option with an absolute path.
static PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"([a-z_-]+)"?\s*[=:\n]\s*"?(/[^"\s]+)"#).expect("a valid pattern")
});

/// Whether the machines' Consul runs here.
pub(super) enum Consul {
    NotGiven,
    /// The reason.
    LeftOut(String),
    /// With the answers of AWS that it needs.
    Runs(Option<CloudJoin>),
}

impl AsWritten {
    /// Plans to run the machines' Consul, unless it needs something that is not here.
    pub(crate) fn add_consul(&mut self, cloud: Option<CloudJoin>) {
        let server = regex!(r#"(?m)\bserver"?\s*[=:]\s*"?true|^--?(server|dev)(=true)?$"#);
        let texts: Option<Vec<String>> = self.agents.values().map(Agent::consul_settings).collect();
        let mut calls = self.agents.values().flat_map(|agent| &agent.boot.ran.calls);
        let has_made_up =
            |agent: &Agent| agent.is_made_up(&agent.consul_settings().unwrap_or_default());
        let why = match (texts.map(|texts| texts.join("\n")), &cloud) {
            (None, _) => "not every machine starts it with a command or a unit".to_owned(),
            (Some(all), _) if !server.is_match(Words::of_file(&all).as_str()) => {
                "its servers are on other machines".to_owned()
            }
            _ if self.agents.values().any(has_made_up) => {
                "its files have values that only AWS knows".to_owned()
            }
            _ if calls.any(sets_up_consul) => "the scripts set it up while it runs".to_owned(),
            (_, Some(CloudJoin::Replaced(why))) => {
                format!("its searches get no answer here, because {why}")
            }
            _ => return self.consul = Consul::Runs(cloud),
        };
        self.consul = Consul::LeftOut(why);
    }

    pub(crate) fn runs_consul(&self) -> bool {
        matches!(self.consul, Consul::Runs(_))
    }

    /// Returns what this boot needs of what the user has asked for.
    #[must_use]
    pub fn cluster(
        &self,
        spec: &ClusterSpec,
        given: &CompanionRequest,
    ) -> (ClusterSpec, CompanionRequest) {
        let (mut spec, mut companions) = (spec.clone(), CompanionRequest::default());
        if let (Consul::Runs(cloud), Some(adoption)) = (&self.consul, &mut spec.adoption) {
            adoption.cloud.clone_from(cloud);
            companions.consul.clone_from(&given.consul);
        }
        (spec, companions)
    }
}

impl Agent {
    /// Returns the options of its Consul, a line for each, and the text of the files that these lead to.
    fn consul_settings(&self) -> Option<String> {
        let disk = &self.boot.ran.disk;
        let options = start::of_consul(disk)?.join("\n");
        let configuration = text_of_named_files(disk, &options);
        Some(options + &configuration + &text_of_named_files(disk, &configuration))
    }

    /// Returns its Consul agent, which may use all of the machine's files.
    pub(super) fn own_consul(&self, mut disk: Disk, here: &Forced<'_>) -> Option<OwnConsul> {
        for entry in disk.entries.values_mut() {
            (entry.user, entry.mode) = (OWNER, entry.mode | 0o700);
        }
        for found in PATH
            .captures_iter(&self.consul_settings()?)
            .filter(|found| found[1].contains("data"))
        {
            let path = disk.resolve(&found[2]);
            add_folders(&mut disk, &path, OWNER);
        }
        disk.entries.insert(
            FORCED_FILE.to_owned(),
            Entry::new(0o600, OWNER, Content::Text(FORCED.to_owned())),
        );
        let mut arguments: Vec<String> = start::of_consul(&self.boot.ran.disk)?
            .iter()
            .map(|word| self.localize(word, here))
            .collect();
        // The user data of a group runs only once here, so its machines would have the same name.
        arguments.extend([
            format!("-node={}", here.agent.name),
            format!("-config-file={FORCED_FILE}"),
        ]);
        // Anyone who may use Docker can read a container's arguments.
        if let Some(at) = arguments
            .iter()
            .position(|word| word.trim_start_matches('-').split('=').next() == Some("encrypt"))
        {
            let option = arguments.remove(at);
            let key = option
                .split_once('=')
                .map_or_else(|| arguments.remove(at), |(_, key)| key.to_owned());
            disk.entries.get_mut(FORCED_FILE)?.content =
                Content::Text(format!("{FORCED}encrypt = {key:?}\n"));
        }
        Some(OwnConsul {
            files: disk.archive().into(),
            arguments,
        })
    }
}

/// Returns whether a call changes the ACLs or the members of a running Consul.
fn sets_up_consul(call: &Call) -> bool {
    call.kind == Kind::Agent
        && (call.program == "consul" || call.line().contains(":850"))
        && ["acl", "join"]
            .iter()
            .any(|word| call.line().contains(word))
}

/// Returns the lines of the files and folders that options or settings name, without comments. Each follows a line break.
fn text_of_named_files(disk: &Disk, settings: &str) -> String {
    let mut paths = Vec::new();
    for captures in PATH.captures_iter(settings) {
        let (key, path) = (&captures[1], &captures[2]);
        if key.ends_with("file") || key.ends_with("config-dir") {
            paths.extend(disk.names(path).iter().map(|name| format!("{path}/{name}")));
            paths.push(path.to_owned());
        }
    }
    paths
        .iter()
        .filter_map(|path| disk.text(path))
        .flat_map(str::lines)
        .filter(|line| !line.trim_start().starts_with(['#', '/']))
        .flat_map(|line| ["\n", line])
        .collect()
}
