//! Runs the Consul agents that the machines start, with their own files. It is all of them or none.

use std::sync::LazyLock;

use regex::{Regex, regex};
use rehearse_cluster::backend::as_written::OwnConsul;
use rehearse_cluster::backend::companions::CompanionRequest;
use rehearse_nomad::agent_config::Forced;
use rehearse_nomad::finding::Finding;
use rehearse_nomad::spec::{Adoption, CloudJoin, ClusterSpec};
use rehearse_nomad::tls::Authority;
use rehearse_shell::Words;

use super::agent::Agent;
use super::files::{OWNER, add_folders};
use super::{AsWritten, BootWithInputs, start};
use crate::Kind;
use crate::disk::{Content, Disk, Entry};
use crate::verdict::problem;

const FORCED_FILE: &str = "/etc/rehearse/consul.hcl";
/// The containers share a kernel, whose ID would be that of every node. They start at once, so a first try may fail.
const FORCED: &str =
    "disable_update_check = true\ndisable_host_node_id = true\nretry_interval = \"1s\"\n";

/// A setting or an option with an absolute path.
static PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"([a-z_-]+)"?\s*[=:\n]\s*"?(/[^"\s]+)"#).expect("a valid pattern")
});

/// Whether the machines' Consul runs here.
pub(super) enum Consul {
    /// The reason.
    LeftOut(String),
    /// With the machines that only run its servers as the last clients, and the answers of AWS that it needs.
    Runs(Box<Adoption>),
}

impl AsWritten {
    /// Plans to run the machines' Consul, unless it needs something that is not here.
    pub(crate) fn add_consul(&mut self, machines: Adoption) {
        let why = match &machines.cloud {
            _ if self
                .all()
                .any(|agent| agent.boot.consul_settings().is_none()) =>
            {
                "not every machine starts it with a command or a unit".to_owned()
            }
            _ if !self.all().any(|agent| agent.boot.is_consul_server()) => {
                "no machine of this configuration starts its servers".to_owned()
            }
            _ if self.all().any(|agent| agent.asks_consul("join")) => {
                "the scripts join its agents while they run".to_owned()
            }
            _ if self.all().any(Agent::has_unknown_consul_join) => {
                "it joins names that do not resolve here".to_owned()
            }
            Some(CloudJoin::Replaced(why)) => {
                format!("its searches get no answer here, because {why}")
            }
            _ => return self.consul = Consul::Runs(Box::new(machines)),
        };
        self.leave_out_consul(why);
    }

    /// Lets the next start do without the machines' Consul.
    pub fn leave_out_consul(&mut self, why: String) {
        self.consul = Consul::LeftOut(why);
        (self.started, self.logs) = Default::default();
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Agent> {
        self.agents.values().chain(self.consul_servers.values())
    }

    /// Returns whether its tokens are made up, or come from requests that no Consul has answered here.
    pub(super) fn lacks_consul_tokens(&self) -> bool {
        self.all().any(|agent| {
            agent.asks_consul("acl")
                || agent.has_made_up_consul_value(&[
                    "token",
                    "agent =",
                    "default",
                    "master",
                    "management",
                ])
                || agent
                    .text("consul.token")
                    .is_some_and(|token| agent.is_made_up(&token))
        })
    }

    #[must_use]
    pub fn runs_consul(&self) -> bool {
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
        if let (Consul::Runs(machines), Some(adoption)) = (&self.consul, &mut spec.adoption) {
            adoption.cloud.clone_from(&machines.cloud);
            adoption.agents.clone_from(&machines.agents);
            adoption.filters.clone_from(&machines.filters);
            spec.clients += self.consul_servers.len() as u16;
            companions.consul.clone_from(&given.consul);
        }
        (spec, companions)
    }
}

impl BootWithInputs {
    pub(crate) fn is_consul_server(&self) -> bool {
        let server = regex!(r#"(?m)\bserver"?\s*[=:]\s*"?true|^--?(server|dev)(=true)?$"#);
        self.consul_settings()
            .is_some_and(|text| server.is_match(&text))
    }

    /// Returns the options of its Consul, a line for each, and the text of the files that these lead to.
    pub(super) fn consul_settings(&self) -> Option<String> {
        let disk = &self.ran.disk;
        let options = start::of_consul(disk)?.join("\n");
        let files = named_files(disk, &options);
        let words: Words = files
            .iter()
            .filter_map(|path| disk.text(path))
            .map(Words::of_file)
            .collect();
        Some(format!("{options}\n{}", words.as_str()))
    }
}

impl Agent {
    fn asks_consul(&self, topic: &str) -> bool {
        self.boot.ran.calls.iter().any(|call| {
            let is_request =
                call.line().contains(":850") && call.line().contains(&format!("/{topic}/"));
            call.kind == Kind::Agent
                && (is_request || call.program == "consul" && call.has_word(topic))
        })
    }

    fn has_made_up_consul_value(&self, keys: &[&str]) -> bool {
        let settings = self.boot.consul_settings().unwrap_or_default();
        settings
            .lines()
            .any(|line| self.is_made_up(line) && keys.iter().any(|key| line.contains(key)))
    }

    /// Names of hosts do not resolve here.
    fn has_unknown_consul_join(&self) -> bool {
        let name = regex!(r#"join["\s=:\[]+[a-z][\w.:-]*["\n]"#);
        self.boot
            .consul_settings()
            .is_some_and(|text| name.is_match(&text))
    }

    /// Returns why no version of Consul starts on this machine.
    pub(super) fn consul_refused(&self) -> Option<Finding> {
        let (boot, disk) = (&self.boot, self.disk());
        let unit = start::unit_of_consul(disk).map(|unit| unit.check_accounts_and_files());
        let (why, place) = if let Some(Err(start::NoStart::Refused(why, setting))) = unit {
            (why, self.lines.with(setting.split_once('=')?.1))
        } else {
            let mut files = named_files(disk, &start::of_consul(disk)?.join("\n")).into_iter();
            files.find_map(|path| {
                let line = boot
                    .wrong_line(&path)
                    .filter(|line| !self.is_made_up(line))?;
                let text = disk.text(&path)?;
                let number = text.lines().position(|other| other == line)? + 1;
                Some((
                    format!("it cannot parse line {number} of {path}"),
                    self.lines.source_of(text, number)?,
                ))
            })?
        };
        let text = format!("Consul does not start on `{}`: {why}", self.machine.name);
        (boot.ran.is_well() && boot.skipped_part().or(boot.unanswered()).is_none())
            .then(|| problem(&self.machine, text, &place))
    }

    /// Replaces made-up certificates with one that fits every agent.
    fn fill_in_consul_certificates(
        &self,
        disk: &mut Disk,
        here: &Forced<'_>,
        authority: &Authority,
    ) -> Option<()> {
        let settings = self.boot.consul_settings()?;
        let value = |pattern: &Regex| Some(pattern.captures(&settings)?.get(1)?.as_str());
        let datacenter = value(regex!(r#"\bdatacenter["\s=:]+([\w-]+)"#)).unwrap_or("dc1");
        let domain = value(regex!(r#"\bdomain["\s=:]+([\w.-]+)"#)).unwrap_or("consul");
        let leaf = authority
            .companion_leaf(
                &[&format!("server.{datacenter}.{domain}")],
                here.agent.address,
            )
            .ok()?;
        for found in PATH.captures_iter(&settings) {
            let text = match &found[1] {
                "ca_file" => &authority.pair().certificate,
                "cert_file" => &leaf.certificate,
                "key_file" => &leaf.key,
                _ => continue,
            };
            if self
                .disk()
                .text(&found[2])
                .is_some_and(|own| self.is_made_up(own))
            {
                disk.entries.insert(
                    disk.resolve(&found[2]),
                    Entry::new(0o600, OWNER, Content::Text(text.clone())),
                );
            }
        }
        Some(())
    }

    /// Returns its Consul agent, which may use all of the machine's files.
    pub(super) fn own_consul(
        &self,
        mut disk: Disk,
        here: &Forced<'_>,
        authority: &Authority,
        lacks_tokens: bool,
    ) -> Option<OwnConsul> {
        self.fill_in_consul_certificates(&mut disk, here, authority);
        for entry in disk.entries.values_mut() {
            (entry.user, entry.mode) = (OWNER, entry.mode | 0o700);
        }
        for found in PATH
            .captures_iter(&self.boot.consul_settings()?)
            .filter(|found| found[1].contains("data"))
        {
            let path = disk.resolve(&found[2]);
            add_folders(&mut disk, &path, OWNER);
        }
        let mut forced = FORCED.to_owned();
        if lacks_tokens {
            forced += "acl { enabled = false }\n";
        }
        let mut key = None;
        let mut arguments: Vec<String> = start::of_consul(self.disk())?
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
            key = Some(
                option
                    .split_once('=')
                    .map_or_else(|| arguments.remove(at), |(_, key)| key.to_owned()),
            );
        }
        if self.has_made_up_consul_value(&["encrypt"])
            || key.as_ref().is_some_and(|key| self.is_made_up(key))
        {
            key = Some(super::prepare::NEW_KEY.to_owned());
        }
        forced.extend(key.map(|key| format!("encrypt = {key:?}\n")));
        disk.entries.insert(
            FORCED_FILE.to_owned(),
            Entry::new(0o600, OWNER, Content::Text(forced)),
        );
        Some(OwnConsul {
            files: disk.archive().into(),
            arguments,
        })
    }
}

/// Returns the configuration files that options name.
fn named_files(disk: &Disk, options: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for found in PATH
        .captures_iter(options)
        .filter(|found| found[1].contains("config"))
    {
        let named = disk.resolve(&found[2]);
        paths.extend(
            disk.entries
                .keys()
                .filter(|path| crate::agent::is_read(path, &named))
                .cloned(),
        );
    }
    paths
}
