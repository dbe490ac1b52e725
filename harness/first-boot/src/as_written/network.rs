//! A machine's network: its interface, the names that it can look up, and how its agent finds the servers.

use std::net::Ipv4Addr;

use regex::regex;
use rehearse_nomad::agent_config::AdoptedAgent;
use rehearse_nomad::spec::{Adopted, Adoption, Role};
use rehearse_plan::lint::{JoinObstacle, JoinObstacleKind};
use rehearse_shell::ScriptWords;
use rehearse_terraform::TerraformConfiguration;

use super::ConfigurationBoot;
use super::agent::BootedAgent;
use crate::subjects::hostname;

/// Returns the first parts of the names that the configuration adds to DNS; `None` for one that is not known.
pub(super) fn defined_names(configuration: &TerraformConfiguration) -> Vec<Option<String>> {
    let records = configuration.resources.iter().filter(|resource| {
        resource.id.kind.ends_with("_record") || resource.id.kind == "aws_service_discovery_service"
    });
    records
        .map(|record| Some(record.text("name")?.split('.').next()?.to_owned()))
        .collect()
}

impl ConfigurationBoot {
    /// Returns what did not run here, and may remove an obstacle on AWS.
    pub(crate) fn doubt_about_obstacle(&self, obstacle: &JoinObstacle) -> Option<String> {
        // An image may have a setting that is missing here, but does not correct a wrong one.
        let lacks_setting = matches!(
            (obstacle.kind, obstacle.finding.places.first()),
            (JoinObstacleKind::Region, _) | (JoinObstacleKind::Address, None)
        );
        let boots = self.agents.values().map(|agent| &agent.boot);
        boots
            .filter(|boot| lacks_setting || !boot.has_guessed_image)
            .find_map(|boot| boot.skipped_part())
            .or(self.unknown_images.missing().filter(|_| lacks_setting))
    }
}

impl BootedAgent {
    /// Returns the interface that its settings name, if the machine's own is not known.
    pub fn assumed_interface(&self) -> Option<String> {
        let interface_pattern = regex!(r"\b(?:eth0|en[spX]\d[0-9s]{0,5})\b");
        let texts = self
            .settings()
            .filter_map(|setting| setting.value.to_text());
        let of_consul = self.boot.consul.iter().flat_map(|own| own.values(|_| true));
        let named = texts
            .chain(of_consul.map(str::to_owned))
            .find_map(|text| Some(interface_pattern.find(&text)?.as_str().to_owned()));
        named.filter(|_| self.known_interface().is_none())
    }

    fn known_interface(&self) -> Option<&'static str> {
        self.boot.system?.interface
    }

    pub fn interface(&self) -> String {
        self.assumed_interface()
            .unwrap_or_else(|| self.known_interface().unwrap_or("ens5").to_owned())
    }

    /// Returns whether it finds the servers through something that is not here, such as Consul.
    pub fn needs_addresses(
        &self,
        adopted: &Adopted,
        adoption: &Adoption,
        runs_consul: bool,
    ) -> bool {
        let mut others = adoption
            .agents
            .iter()
            .filter(|other| other.name != adopted.name);
        let is_alone =
            adopted.role == Role::Server && others.all(|other| other.role != Role::Server);
        let has_unanswered_join = self.joins().iter().any(|text| {
            if text.contains('=') {
                adoption.answered().is_none()
            } else {
                self.is_made_up(text)
            }
        });
        let by_consul =
            adopted.by_consul && !runs_consul && self.may_have_consul() && self.joins_only_itself();
        !is_alone
            && (adoption.joined.is_some()
                || by_consul
                || has_unanswered_join
                || crate::agent::joins_later(&self.boot.ran))
    }

    pub fn joins_only_itself(&self) -> bool {
        self.joins()
            .iter()
            .all(|text| text.starts_with("127.") || text.starts_with("localhost"))
    }

    fn may_have_consul(&self) -> bool {
        let may_be_hidden =
            self.machine.agent.has_remote_consul() || self.boot.hidden_part().is_some();
        self.machine.agent.has_consul || self.joins().is_empty() && may_be_hidden
    }

    /// Returns the names that it joins, except those of its hosts file and those that AWS gives to machines.
    pub fn joined_names(&self) -> Vec<String> {
        let own = ScriptWords::of_file(self.disk().text("/etc/hosts").unwrap_or_default());
        let mut names = Vec::new();
        for join in self.joins() {
            let host = join.split(':').next().unwrap_or_default();
            if is_name(host)
                && !host.starts_with("ip-")
                && own.as_str().split_whitespace().all(|word| word != host)
            {
                names.push(host.to_owned());
            }
        }
        names
    }

    /// Returns those of the joined names that exist on AWS.
    pub fn defined_names(&self, defined: &[Option<String>]) -> Vec<String> {
        let mut names = self.joined_names();
        names.retain(|name| self.is_defined(name, defined));
        names
    }

    pub fn is_defined(&self, name: &str, defined: &[Option<String>]) -> bool {
        let has_record = defined.iter().any(|record| {
            record
                .as_deref()
                .is_none_or(|first| first == "*" || name.split('.').next() == Some(first))
        });
        has_record
            || self.is_made_up(name)
            || name.ends_with(".consul") && self.machine.agent.has_consul
    }

    /// Returns its hosts file. A name that the configuration defines leads to all servers.
    pub fn hosts(
        &self,
        here: &AdoptedAgent<'_>,
        defined: &[Option<String>],
    ) -> Vec<(String, Ipv4Addr)> {
        let mut hosts = Vec::new();
        let own = self.localize(self.disk().text("/etc/hosts").unwrap_or_default(), here);
        for line in own.lines().filter_map(|line| line.split('#').next()) {
            let mut words = line.split_whitespace();
            if let Some(Ok(address)) = words.next().map(str::parse) {
                hosts.extend(words.map(|name| (name.to_owned(), address)));
            }
        }
        let names = self.defined_names(defined);
        let domains = [
            String::new(),
            ".ec2.internal".to_owned(),
            format!(".{}.compute.internal", self.boot.region),
        ];
        for other in here.plan {
            let own = domains.iter().map(|end| hostname(other.address) + end);
            let shared = names.iter().filter(|_| other.role == Role::Server).cloned();
            hosts.extend(own.chain(shared).map(|name| (name, other.address)));
        }
        hosts.retain(|(name, _)| is_name(name));
        hosts
    }

    /// Puts the containers' addresses, and the names that follow from them, in the place of the machines'.
    pub fn localize(&self, text: &str, here: &AdoptedAgent<'_>) -> String {
        let name_pattern = regex!(r"\bip-(\d+-\d+-\d+-\d+)");
        let with_names = name_pattern.replace_all(text, |name: &regex::Captures<'_>| {
            hostname(here.with_addresses(&name[1].replace('-', ".")))
        });
        here.with_addresses(&with_names)
    }

    pub fn localize_all(&self, words: &[String], here: &AdoptedAgent<'_>) -> Vec<String> {
        words.iter().map(|word| self.localize(word, here)).collect()
    }
}

fn is_name(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_alphabetic())
        && text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
}
