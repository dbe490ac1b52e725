//! Says why the agents did not form a cluster, in their own words, and with the line in the user's files.

use rehearse_cluster::local::UpError;
use rehearse_cluster::local::as_written::blocking_rule;
use rehearse_hcl::source::Site;
use rehearse_nomad::cause_of_end;
use rehearse_nomad::companion::Product;
use rehearse_nomad::finding::{RunFinding, RunFindingKind};
use rehearse_nomad::spec::{AgentName, Role, closed_line};
use rehearse_plan::aws::AgentConfigEntry;
use rehearse_plan::lists::joined;

use super::ConfigurationBoot;
use super::agent::{BootedAgent, with_earlier_failures};
use super::doubts::is_unknown_key;
use super::downloaded::value_wrong_by_itself;
use crate::recording::{BootSymptom, FailedStart, UnformedCluster};
use crate::verdict::{BootFinding as _, problem};

/// Keys on which agents must agree, and whether that includes the clients.
const SHARED: &[(&str, bool)] = &[
    ("tls.rpc", true),
    ("server.encrypt", false),
    ("server.bootstrap_expect", false),
    ("acl.enabled", false),
];
/// Parts of lines that are about this rehearsal, or only a consequence.
const NOISE: &[&str] = &[
    "consul",
    "Consul",
    "vault",
    "plugin",
    "fingerprint",
    "driver_mgr",
    "cgroup",
    "http:",
    "No cluster leader",
    "mTLS is not",
    "heartbeat timeout",
    "nomad.autopilot",
];
/// Words in the agents' errors, each with a key that the error does not name.
const ABOUT: &[(&str, &str)] = &[
    ("x509", "tls.cert_file"),
    ("certificate", "tls.cert_file"),
    ("introduction", "server.client_introduction.enforcement"),
    ("advertise", "bind_addr"),
    ("data directory", "data_dir"),
];
/// Errors that every version of Consul gives, each with its key. Others may come from the version that runs here.
const OF_EVERY_CONSUL: &[(&str, &str)] = &[
    ("data_dir cannot be empty", "consul agent"),
    ("requires 'server = true'", "bootstrap_expect"),
    ("encrypt has invalid key", "encrypt"),
    ("invalid ip address", "_addr"),
];
const LINE_MAX: usize = 300;

impl ConfigurationBoot {
    /// Returns why the agents did not come up.
    pub fn judge(&self, start: &FailedStart) -> RunFinding {
        let (finding, doubt) = match &start.symptom {
            BootSymptom::NomadEnded { agent, log } => self.cause_of_end(agent, log, start),
            BootSymptom::NotReady(seen) => (
                self.why_no_cluster(&start.cluster, seen),
                self.doubt_about_joining(start),
            ),
            BootSymptom::ConsulEnded { name, log } => self.end_of_consul(name, log),
        };
        let doubt = doubt.or_else(|| self.introduction_token());
        let finding = finding.with_findings_of_lint(&self.flaws);
        let finding = finding.with_findings_of_lint(&self.guesses_of_lint);
        let finding = finding.followed_by(format!("\n  judged by: {}", start.engine.label()));
        self.unknown_images
            .weigh(finding.excused_by(doubt))
            .hiding(&self.secrets)
    }

    fn end_of_consul(&self, name: &str, log: &str) -> (RunFinding, Option<String>) {
        let cause = complaint(log).unwrap_or_else(|| shortened(log));
        let text = format!("`{name}` does not start: {cause}");
        let agent = self
            .all()
            .find(|agent| name == format!("consul.{}", agent.machine.name));
        match (
            agent,
            OF_EVERY_CONSUL.iter().find(|(part, _)| log.contains(part)),
        ) {
            (Some(agent), Some((_, key))) => (
                problem(&agent.machine, text, &agent.lines.with(key)),
                agent.boot.skipped_part().or(agent.boot.unanswered()),
            ),
            _ => (
                RunFindingKind::Problem
                    .with(text)
                    .after("with this version, which `--consul-version` changes, "),
                Some("your version of Consul".to_owned()),
            ),
        }
    }

    fn why_no_cluster(&self, cluster: &str, seen: &UnformedCluster) -> RunFinding {
        let mut closed = seen.closed_ports.clone();
        if self.servers().count() <= 1 {
            let between_servers = closed_line(Role::Server, Role::Server, &[]);
            closed.retain(|line| !line.starts_with(&between_servers));
        }
        let is_open = blocking_rule(&closed).is_empty();
        if is_open {
            closed.clear();
        }
        let mut unready = seen.unready.clone();
        unready.missing.truncate(1);
        let error = UpError::NotReady {
            cluster: cluster.to_owned(),
            unready,
            closed,
            told: seen.ec2_answers.clone(),
            agent: None,
            log: String::new(),
            kept: false,
            is_ephemeral: false,
        };
        let finding = RunFindingKind::Problem.with(error.to_string());
        if is_open {
            // Any machine may lack what the others need of it.
            let machines = self.all().map(|agent| &agent.machine);
            return machines.fold(self.with_details(finding, seen), RunFinding::on);
        }
        match &self.group {
            Some(site) => finding.with_line("look at the security group".to_owned(), site),
            None => finding,
        }
        .on_any_image()
    }

    /// Returns why an agent ended, and what is missing here that may explain it.
    fn cause_of_end(
        &self,
        name: &AgentName,
        log: &str,
        start: &FailedStart,
    ) -> (RunFinding, Option<String>) {
        let agent = &self.agents[name];
        let cause = cause_of_end::cause(log).unwrap_or_else(|| shortened(log));
        let setting = agent.blamed(&cause);
        let files = agent.machine.agent.paths().into_iter();
        let file = files.min_by_key(|path| !cause.contains(path));
        let place = match &setting {
            Some(setting) => setting.site.clone(),
            None => file.map_or_else(|| agent.place_of_start(), |path| agent.lines.with(path)),
        };
        let is_made_up = agent.boot.made_up.is_in(&cause);
        let text = format!("Nomad does not start on `{name}`: {cause}");
        let finding = problem(&agent.machine, text, &place);
        let mut finding = with_earlier_failures(finding, agent, None);
        if let Some(setting) = &setting
            && (is_unknown_key(setting, start) || value_wrong_by_itself(setting, &cause).is_some())
        {
            finding = finding.on_any_image();
        }
        if let Some((path, mode)) = agent.closed_path() {
            let user = &agent.start.user;
            let command = format!("chmod {mode:o} {mode:04o} {path}");
            let text =
                format!("the user `{user}` may not read {path}, which has the mode {mode:04o}");
            finding = finding.with_line(text, &agent.lines.like(&command));
        }
        let made_up = is_made_up.then(|| "a value that only AWS knows".to_owned());
        let restart = agent.late_change().map(|_| super::late::RESTART.to_owned());
        let doubt = agent.doubt(start, setting.as_ref()).or(made_up).or(restart);
        (finding, doubt)
    }

    fn introduction_token(&self) -> Option<String> {
        let has_one = self.agents.values().any(|agent| {
            let text = agent.machine.user_data.words().as_str().to_lowercase();
            text.replace('-', "_").contains("intro_token")
        });
        has_one.then(|| "an introduction token".to_owned())
    }

    fn doubt_about_joining(&self, start: &FailedStart) -> Option<String> {
        for agent in self.agents.values() {
            if let Some(doubt) = agent.doubt(start, None) {
                return Some(doubt);
            }
            if agent.machine.agent.has_consul
                && !self.runs_consul()
                && !agent.joins().is_empty()
                && self.contradiction().is_none()
            {
                return Some("Consul, through which it may join instead,".to_owned());
            }
            for name in agent.joined_names() {
                if name.contains('.')
                    && !name.ends_with(".consul")
                    && !agent.is_defined(&name, &self.defined_names)
                {
                    return Some(format!("a DNS record for `{name}`"));
                }
            }
            let is_quiet = agent.text("log_level").is_some_and(|level| {
                ["warn", "error", "off"].contains(&level.to_lowercase().as_str())
            });
            let is_closed = agent
                .text("addresses.http")
                .or(agent.text("bind_addr"))
                .is_some_and(|address| address.starts_with("127."));
            if is_quiet && is_closed {
                return Some("a way to its API, or a log at level `INFO`,".to_owned());
            }
        }
        None
    }

    /// Adds lines with what the agent and a server logged, and with the setting to look at.
    fn with_details(&self, mut finding: RunFinding, seen: &UnformedCluster) -> RunFinding {
        let blamed = &seen.agent;
        let servers = self.agents.iter().filter(|(_, agent)| agent.is_server());
        let others = servers
            .map(|(name, _)| name)
            .filter(|name| Some(*name) != blamed.as_ref());
        let names: Vec<&AgentName> = blamed.iter().chain(others).take(2).collect();
        let consul = Product::Consul.on(names.first().copied());
        let mut logged = String::new();
        for name in names.iter().copied().chain([&consul]) {
            if let Some(log) = seen.logs.get(name)
                && let Some(complaint) = complaint(log)
            {
                logged += &format!("\n  `{name}` logged: {complaint}");
            }
        }
        let agents: Vec<&BootedAgent> = names.iter().map(|name| &self.agents[*name]).collect();
        if let Some((cause, place)) = self.likely_cause(&agents, &logged) {
            finding = finding.with_line(cause, &place);
        }
        finding.text += &logged;
        let Some(agent) = agents.first() else {
            return finding;
        };
        with_earlier_failures(finding.on(&agent.machine), agent, None)
    }

    /// Returns what probably keeps these agents apart, or else the setting to look at.
    fn likely_cause(&self, agents: &[&BootedAgent], logged: &str) -> Option<(String, Site)> {
        let change = agents.iter().find_map(|agent| agent.late_change());
        if let Some(cause) = change.or_else(|| self.contradiction()) {
            return Some(cause);
        }
        let named = agents.iter().find_map(|agent| agent.about(logged));
        let mut joins = agents.iter().flat_map(|agent| agent.join_settings().rev());
        let setting = named.or_else(|| joins.next().cloned())?;
        Some((format!("look at `{}`", setting.key), setting.site))
    }

    /// Returns a setting that does not fit the other agents, or the names that exist.
    fn contradiction(&self) -> Option<(String, Site)> {
        for (name, agent) in &self.agents {
            for &(key, with_clients) in SHARED {
                if let Some(other) = self.differs_from(agent, key, with_clients)
                    && let Some(place) = agent.place_of(key)
                {
                    let text = format!("`{key}` differs between `{name}` and `{other}`");
                    return Some((text, place));
                }
            }
            if agent.is_server() && !self.servers().any(BootedAgent::starts_election) {
                let place = agent.lines.with("bootstrap_expect");
                let text = "no server has a `bootstrap_expect` above 0".to_owned();
                return Some((text, place));
            }
            if let Some(shared) = self.shared_name(agent)
                && let Some(place) = agent.place_of("name")
            {
                let text = format!("several servers have the name `{shared}`");
                return Some((text, place));
            }
            for joined in agent.joined_names() {
                if !agent.is_defined(&joined, &self.defined_names)
                    && let Some(setting) = agent.join_settings().next_back().cloned()
                    && let Some(place) = agent.place_of(&setting.key)
                {
                    let text = format!("nothing in the configuration defines the name `{joined}`");
                    return Some((text, place));
                }
            }
        }
        None
    }

    /// Returns another agent that must have the same value for this key, but has not.
    fn differs_from(
        &self,
        agent: &BootedAgent,
        key: &str,
        with_clients: bool,
    ) -> Option<&AgentName> {
        let value = |agent: &BootedAgent| agent.text(key).filter(|text| text != "false");
        for (name, other) in &self.agents {
            let must_agree = with_clients || agent.is_server() && other.is_server();
            if must_agree && value(other) != value(agent) {
                return Some(name);
            }
        }
        None
    }
}

impl BootedAgent {
    fn starts_election(&self) -> bool {
        self.text("server.bootstrap_expect")
            .is_some_and(|count| count != "0")
    }

    fn place_of(&self, key: &str) -> Option<Site> {
        Some(self.machine.agent.get(key)?.site)
    }

    /// Returns the setting of which an error repeats most.
    fn blamed(&self, error: &str) -> Option<AgentConfigEntry> {
        let error_words = error.to_lowercase().replace('_', " ");
        let score = |setting: &AgentConfigEntry| {
            let parts = setting
                .key
                .split('.')
                .filter(|part| !["server", "client", "enabled", "config"].contains(part));
            let named: usize = parts
                .filter(|part| error_words.contains(&part.replace('_', " ")))
                .map(str::len)
                .sum();
            let value = setting
                .value
                .to_text()
                .filter(|text| text.len() > 3 && error.contains(text));
            named + value.map_or(0, |text| text.len())
        };
        let settings = self.machine.agent.settings().into_iter().rev();
        settings
            .filter(|setting| score(setting) > 0)
            .max_by_key(score)
            .or_else(|| self.about(error))
    }

    fn about(&self, text: &str) -> Option<AgentConfigEntry> {
        ABOUT
            .iter()
            .filter(|(word, _)| text.contains(word))
            .find_map(|(_, key)| self.machine.agent.get(key))
    }
}

/// Returns the first error in a log, or else the first warning.
fn complaint(log: &str) -> Option<String> {
    // Long values follow in lines of their own.
    let log = log.replace("\n  error=\n", " ").replace("\n  | ", " ");
    let lines = log
        .lines()
        .filter(|line| !NOISE.iter().any(|noise| line.contains(noise)));
    let levels = [
        "[ERROR]",
        "\"@level\":\"error\",",
        "[WARN]",
        "\"@level\":\"warn\",",
    ];
    for level in levels {
        if let Some((_, message)) = lines.clone().find_map(|line| line.split_once(level)) {
            return Some(shortened(message));
        }
    }
    None
}

fn shortened(text: &str) -> String {
    format!("{:.LINE_MAX$}", joined(text.split_whitespace(), " "))
}
