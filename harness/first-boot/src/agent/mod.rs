//! Finds the agent's configuration among the files that exist after the first boot.

use std::collections::BTreeMap;

use regex::regex;
use rehearse_plan::aws::{SystemdUnit, config_options};
use rehearse_shell::ScriptWords;

use super::container::BootedWithDisk;
use super::{BootedMachine, ShimCallKind, as_written, in_container};

/// The default folder with the agent's configuration.
const DEFAULT_FOLDER: &str = "/etc/nomad.d";
/// The commands of a service manager that start a service, now or at the next boot.
pub(crate) const STARTS: &[&str] = &["start", "restart", "enable", "reload-or-restart"];

/// Returns the files of the agent's configuration, as path and text, in the order in which the agent reads them.
///
/// These are the files that the agent's systemd unit or start command names with `-config`. By default,
/// these are the files in `/etc/nomad.d`. Other options of the command line are returned as an
/// additional file, which comes last.
pub(crate) fn agent_files(booted: &BootedMachine) -> Vec<(String, String)> {
    let commands = start_commands(booted);
    let mut paths = Vec::from_iter(commands.iter().flat_map(|words| config_options(words)));
    if paths.is_empty() {
        paths.push(DEFAULT_FOLDER.to_owned());
    }
    files_of(booted, &paths, &commands)
}

impl BootedWithDisk {
    /// Like [`agent_files`], but assumes nothing if the disk shows how the agent starts.
    pub(crate) fn agent_files(&self) -> Vec<(String, String)> {
        match as_written::command_of(&self.disk) {
            Some((words, paths)) => files_of(self, &paths, &[words]),
            None => agent_files(self),
        }
    }
}

fn files_of(
    booted: &BootedMachine,
    paths: &[String],
    commands: &[Vec<String>],
) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = Vec::new();
    for config_path in paths {
        let mut files = Vec::new();
        for file in &booted.files {
            if is_read(&file.path, config_path) {
                files.extend(file.text.clone().map(|text| (file.path.clone(), text)));
            }
        }
        files.sort();
        files.retain(|file| !found.contains(file));
        found.extend(files);
    }
    let options = options_file(commands, addresses_set_later(booted));
    if !options.is_empty() {
        found.push(("the agent's command line".to_owned(), options));
    }
    found
}

/// Returns whether an agent that is started with `-config PATH` reads a file. Subfolders are ignored.
pub(crate) fn is_read(path: &str, config_path: &str) -> bool {
    let config_path = config_path.trim_end_matches('/');
    if path == config_path {
        return true;
    }
    let inside = path
        .strip_prefix(config_path)
        .and_then(|rest| rest.strip_prefix('/'));
    inside.is_some_and(|name| {
        (name.ends_with(".hcl") || name.ends_with(".json"))
            && !name.contains('/')
            && !name.starts_with(['.', '#'])
    })
}

/// Returns whether the agent runs after the first boot: it is started, or its service is enabled.
pub(crate) fn starts_agent(booted: &BootedMachine) -> bool {
    starts_agent_of(booted, "nomad")
}

/// The configuration file of HashiCorp's package, as `shims/packages.sh` writes it.
pub(crate) const PACKAGE_CONFIGURATION: &str = r#"data_dir  = "/opt/nomad/data"
bind_addr = "0.0.0.0"

server {
  enabled          = true
  bootstrap_expect = 1
}

client {
  enabled = true
  servers = ["127.0.0.1"]
}
"#;

/// Returns whether Nomad's package is installed, but its agent is neither configured nor started.
pub(crate) fn is_only_installed(booted: &BootedMachine) -> bool {
    !starts_agent(booted) && matches!(&agent_files(booted)[..], [(_, text)] if is_of_package(text))
}

/// The real file also has comments.
pub(crate) fn is_of_package(text: &str) -> bool {
    ScriptWords::of_file(text).as_str() == ScriptWords::of_file(PACKAGE_CONFIGURATION).as_str()
}

/// Returns whether one of an agent's files has a key `enabled`. They may be invalid.
pub(crate) fn enables_anything(files: &[(String, String)]) -> bool {
    files
        .iter()
        .any(|(_, text)| ScriptWords::of_file(text).mention(&["enabled"]))
}

/// Returns whether the agent of a program, e.g. of Consul, runs after the first boot.
pub(crate) fn starts_agent_of(booted: &BootedMachine, program: &str) -> bool {
    let is_match = |word: &str| {
        let word = word.strip_suffix(".service").unwrap_or(word);
        word.strip_prefix(program)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(['-', '_']))
    };
    starts_service(booted, is_match)
        || !started_by_scripts(booted, program).is_empty()
        || in_container::is_started_by_compose(booted, program)
}

/// Returns the command lines of the agents of `program` that the scripts start directly, without a service.
fn started_by_scripts(booted: &BootedMachine, program: &str) -> Vec<Vec<String>> {
    booted
        .calls_of(ShimCallKind::Start)
        .filter(|call| call.program == program)
        .map(|call| call.words.clone())
        .chain(in_container::agent_commands(booted, program))
        .collect()
}

/// Returns the cloud auto-join strings of Consul's agent. Strings that the machine
/// changes later are omitted.
pub(crate) fn consul_joins(booted: &BootedMachine) -> Vec<String> {
    // A quoted cloud auto-join string, e.g. `"provider=aws tag_key=a"`.
    let cloud_join = regex!(
        r#""(?<a>(?:[^"\\\n]|\\.)*provider=(?:[^"\\\n]|\\.)*)"|'(?<b>[^'\n]*provider=[^'\n]*)'"#
    );
    let texts = booted
        .files
        .iter()
        .filter(|file| file.path.contains("consul") && !file.program)
        .filter_map(|file| file.text.as_deref());
    let mut joins = Vec::new();
    for line in ScriptWords::from_iter(texts.map(ScriptWords::of_file)).lines() {
        for captures in cloud_join.captures_iter(line) {
            if let Some(join) = captures.name("a").or(captures.name("b")) {
                joins.push(join.as_str().replace("\\\"", "\""));
            }
        }
    }
    for word in started_by_scripts(booted, "consul").iter().flatten() {
        if let Some(start) = word.find("provider=") {
            joins.push(word[start..].to_owned());
        }
    }
    joins.retain(|join| !join.contains(['$', '<']));
    joins.sort();
    joins.dedup();
    joins
}

/// Returns whether the Consul agent on the machine denies the requests of the Nomad agent: its default ACL policy is
/// `deny`, and no setting gives Nomad a token. Scripts that call `consul acl` may change that.
pub(crate) fn consul_denies(booted: &BootedMachine) -> bool {
    // A setting that gives a token to Nomad's requests: in Consul's configuration, in Nomad's, or in the environment.
    let token = regex!(
        r#"(?s)tokens"?\s*[=:]?\s*\{[^}]*\bdefault"?\s*[=:]|\bacl_token"?\s*[=:]|\bconsul"?\s*[=:]?\s*\{[^}]*\btoken"?\s*[=:]|CONSUL_HTTP_TOKEN|allow_unauthenticated"#
    );
    let deny_policy = regex!(r#"default_policy"?\s*[=:]\s*"deny""#);
    let files = booted.files.iter().filter(|file| !file.program);
    let texts = files.filter_map(|file| file.text.as_deref());
    let words: ScriptWords = texts.map(ScriptWords::of_file).collect();
    deny_policy.is_match(words.as_str())
        && !token.is_match(words.as_str())
        && !words.mention(&["consul acl"])
        && !booted.calls.iter().any(changes_consul_acls)
}

fn changes_consul_acls(call: &super::ShimCall) -> bool {
    let words = call.words.join(" ");
    words.contains("acl") && (call.program == "consul" || words.contains("8500"))
}

/// Returns the commands that start the agent, split into words. An image may contain a unit for servers and another for
/// clients: if one is started, the others are ignored.
fn start_commands(booted: &BootedMachine) -> Vec<Vec<String>> {
    let started = started_by_scripts(booted, "nomad").into_iter();
    let all_units = booted.files.iter().filter_map(|file| {
        let (_, unit) = file.path.split_once("/systemd/system/")?;
        let mut commands = unit_commands(file.text.as_deref()?);
        // The package's command is the default, and any other replaces it.
        commands.retain(|words| {
            !file.path.contains("/lib/")
                || *words != ["/usr/bin/nomad", "agent", "-config", DEFAULT_FOLDER]
        });
        (!commands.is_empty()).then_some((unit, commands))
    });
    let (used, unused): (Vec<_>, Vec<_>) =
        all_units.partition(|(unit, _)| starts_service(booted, |word| is_unit(word, unit)));
    let units = if used.is_empty() { unused } else { used };
    let commands = units.into_iter().flat_map(|(_, commands)| commands);
    started.chain(commands).collect()
}

/// Returns whether a word of `systemctl` names the unit with this file name.
fn is_unit(word: &str, file_name: &str) -> bool {
    word.strip_suffix(".service").unwrap_or(word) == file_name.trim_end_matches(".service")
}

/// Returns whether a command of the first run starts or enables a service whose name `is_match` accepts.
fn starts_service(booted: &BootedMachine, is_match: impl Fn(&str) -> bool) -> bool {
    booted
        .calls_of(ShimCallKind::Service)
        .any(|call| call.has_any(STARTS) && call.words.iter().any(|word| is_match(word)))
}

/// Options of `nomad agent`, with the keys of the configuration that they set. Those with `[]` accept
/// several values.
const OPTIONS: &[(&str, &str)] = &[
    ("server", "server.enabled"),
    ("client", "client.enabled"),
    ("acl-enabled", "acl.enabled"),
    ("bootstrap-expect", "server.bootstrap_expect"),
    ("bind", "bind_addr"),
    ("data-dir", "data_dir"),
    ("dc", "datacenter"),
    ("encrypt", "server.encrypt"),
    ("join", "server.server_join.start_join[]"),
    ("log-level", "log_level"),
    ("network-interface", "client.network_interface"),
    ("node", "name"),
    ("node-class", "client.node_class"),
    ("node-pool", "client.node_pool"),
    ("region", "region"),
    ("retry-join", "server.server_join.retry_join[]"),
    ("servers", "client.servers[]"),
];

/// What `nomad agent -dev` sets: one agent is the only server, and also a client.
const DEV_MODE: &[(&str, &str)] = &[
    ("server.enabled", "true"),
    ("server.bootstrap_expect", "1"),
    ("client.enabled", "true"),
];

/// Returns whether scripts tell the running agent where the servers are.
pub(crate) fn joins_later(booted: &BootedMachine) -> bool {
    !addresses_set_later(booted).is_empty()
}

/// Returns the options of commands, and more values of keys, as a configuration file.
pub(crate) fn options_file(commands: &[Vec<String>], more: Vec<(&str, String)>) -> String {
    let mut settings: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for words in commands {
        let mut words = words.iter().peekable();
        while let Some(word) = words.next() {
            let Some(flag) = word.strip_prefix('-') else {
                continue;
            };
            let flag = flag.trim_start_matches('-');
            let (name, value) = flag.split_once('=').unwrap_or((flag, ""));
            if ["dev", "dev-connect", "dev-consul", "dev-vault"].contains(&name) {
                for &(key, value) in DEV_MODE {
                    settings.insert(key, vec![value.to_owned()]);
                }
                continue;
            }
            let Some((_, key)) = OPTIONS.iter().find(|(known, _)| *known == name) else {
                continue;
            };
            let next = words.next_if(|next| {
                !key.ends_with(".enabled") && !flag.contains('=') && !next.starts_with('-')
            });
            let value = next.map_or(value, String::as_str);
            let value = if value.is_empty() { "true" } else { value };
            settings
                .entry(key)
                .or_default()
                .extend(value.split(',').map(str::to_owned));
        }
    }
    for (key, address) in more {
        settings.entry(key).or_default().push(address);
    }
    settings
        .iter()
        .map(|(key, values)| setting_text(key, values))
        .collect()
}

/// Returns a setting as HCL, inside its blocks. A key that ends with `[]` gets all values, and others get the last.
fn setting_text(key: &str, values: &[String]) -> String {
    if let Some((block, inner)) = key.split_once('.') {
        return format!("{block} {{\n{}}}\n", setting_text(inner, values));
    }
    let quoted: Vec<String> = values.iter().map(|value| format!("{value:?}")).collect();
    let last = values.last().map_or("", String::as_str);
    let is_plain = last.parse::<u32>().is_ok() || last.parse::<bool>().is_ok();
    let value = match (key.ends_with("[]"), is_plain) {
        (true, _) => format!("[{}]", quoted.join(", ")),
        (false, true) => last.to_owned(),
        (false, false) => quoted.last().cloned().unwrap_or_default(),
    };
    format!("{} = {value}\n", key.trim_end_matches("[]"))
}

/// Returns the addresses that scripts pass to the running agent with `nomad server join` and
/// `nomad node config -update-servers`. Each has the key of the configuration with the same effect.
fn addresses_set_later(booted: &BootedMachine) -> Vec<(&'static str, String)> {
    let mut addresses = Vec::new();
    for call in booted
        .calls_of(ShimCallKind::Agent)
        .filter(|call| call.program == "nomad")
    {
        let words: Vec<&str> = call.words.iter().map(String::as_str).collect();
        let (key, rest) = match words.as_slice() {
            ["server", "join", rest @ ..] | ["server-join", rest @ ..] => {
                ("server.server_join.start_join[]", rest)
            }
            ["node", "config", rest @ ..] | ["client-config", rest @ ..]
                if rest.contains(&"-update-servers") =>
            {
                ("client.servers[]", rest)
            }
            _ => continue,
        };
        addresses.extend(operands(rest).iter().map(|at| (key, (*at).to_owned())));
    }
    addresses
}

/// Options of Nomad's commands that take no value.
const SWITCHES: &[&str] = &[
    "-update-servers",
    "-tls-skip-verify",
    "-no-color",
    "-force-color",
];

/// Returns the words of a command that are neither options nor their values.
fn operands<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let mut found = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        if !word.starts_with('-') {
            found.push(*word);
        } else if !word.contains('=') && !SWITCHES.contains(word) {
            words.next();
        }
    }
    found
}

/// Returns the commands of a systemd unit that start Nomad's agent, split into words.
fn unit_commands(unit: &str) -> Vec<Vec<String>> {
    let unit = SystemdUnit::parse([unit]);
    let mut commands = Vec::new();
    for command in unit.all("ExecStart") {
        // Splitting again also finds the agent in `sh -c '...'`.
        let words = SystemdUnit::words(command, &unit.environment(|_| None)).join(" ");
        let words: Vec<String> = words
            .split_whitespace()
            .filter(|word| !word.starts_with("-node=%"))
            .map(str::to_owned)
            .collect();
        if let Some(words) = in_container::agent_command(&words, "nomad") {
            commands.push(words);
        } else if rehearse_plan::aws::config_paths(&words).is_some() {
            commands.push(words);
        }
    }
    commands
}

#[cfg(test)]
mod tests;
