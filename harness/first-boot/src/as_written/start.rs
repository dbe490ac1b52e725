//! How a machine starts its agent: with a command of its script, or with a unit of systemd.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use crate::disk::Disk;
use crate::{Kind, log};

/// In the order in which systemd searches them.
const UNIT_FOLDERS: [&str; 3] = [
    "/etc/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
const PROGRAM_FOLDERS: [&str; 4] = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"];

static VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$\{(\w+)\}").expect("a valid pattern"));

#[derive(Clone, Default)]
pub(super) struct Start {
    /// From `agent` on.
    pub arguments: Vec<String>,
    pub user: String,
    pub group: Option<String>,
    pub folder: String,
    pub environment: BTreeMap<String, String>,
    /// A key of its unit that prepares something, and has no effect here.
    pub skipped: Option<&'static str>,
}

/// Why no agent is started.
pub(super) enum NoStart {
    Never,
    OnlyEnabled,
    /// systemd refuses it: the reason, and a text in the line that is to blame.
    Refused(String, String),
    /// Something starts it that does not run here.
    Unknown(String),
}

/// `with_enabled`: whether units that are only enabled start, too, because the machine boots after that.
pub(super) fn find(disk: &Disk, with_enabled: bool) -> Result<Start, NoStart> {
    let calls = log::read(disk.noted("log"));
    if let Some(call) = calls
        .iter()
        .rfind(|call| call.kind == Kind::Start && call.program == "nomad")
    {
        let by_installer = || NoStart::Unknown("an installer that is imitated here".to_owned());
        let (user, folder) = disk
            .noted("started-by")
            .split_once(' ')
            .ok_or_else(by_installer)?;
        return Ok(Start {
            arguments: call.words.clone(),
            user: user.to_owned(),
            folder: folder.to_owned(),
            ..Start::default()
        });
    }
    let reboots = calls.iter().any(|call| {
        ["reboot", "shutdown"].contains(&call.program.as_str())
            || call.words.iter().any(|word| word == "reboot")
    });
    let (mut started, enabled) = (
        disk.names("/rehearse/services"),
        disk.names("/rehearse/enabled"),
    );
    if with_enabled || reboots {
        started.extend(&enabled);
    }
    let mut units = started.iter().filter_map(|name| Unit::read(disk, name));
    if let Some(unit) = units.find(Unit::is_nomads) {
        return unit.start(disk);
    }
    let has_init_script = ["/etc/init/nomad.conf", "/etc/init.d/nomad"]
        .iter()
        .any(|path| disk.get(path).is_some());
    Err(if has_init_script {
        NoStart::Unknown("an init script".to_owned())
    } else if started.contains(&"nomad") {
        NoStart::Refused(
            "there is no unit `nomad.service`".to_owned(),
            "systemctl".to_owned(),
        )
    } else if enabled.contains(&"nomad") {
        NoStart::OnlyEnabled
    } else {
        NoStart::Never
    })
}

/// Returns the arguments with which the machine starts Consul, from `agent` on.
pub(super) fn of_consul(disk: &Disk) -> Option<Vec<String>> {
    let direct = log::read(disk.noted("log"))
        .into_iter()
        .rfind(|call| call.kind == Kind::Start && call.program == "consul");
    let mut units = disk
        .names("/rehearse/services")
        .into_iter()
        .filter_map(|name| Unit::read(disk, name));
    direct.map(|call| call.words).or_else(|| {
        units.find_map(|unit| {
            let words = words(unit.all("ExecStart").last()?, &unit.environment(disk));
            (words.first()?.ends_with("consul") && words.get(1)? == "agent")
                .then(|| words[1..].to_vec())
        })
    })
}

/// Returns a unit that the script writes and starts, and that may prepare the agent or start it.
pub(super) fn other_unit(disk: &Disk) -> Option<&str> {
    disk.names("/rehearse/services").into_iter().find(|name| {
        let is_agent = ["consul", "vault", "docker"].contains(name);
        !is_agent && Unit::read(disk, name).is_some_and(|unit| !unit.is_nomads())
    })
}

struct Unit {
    name: String,
    values: BTreeMap<String, Vec<String>>,
}

impl Unit {
    /// Reads a unit with its drop-in files.
    fn read(disk: &Disk, name: &str) -> Option<Self> {
        let name = if name.contains('.') {
            name.to_owned()
        } else {
            format!("{name}.service")
        };
        let main = UNIT_FOLDERS
            .iter()
            .find_map(|folder| disk.text(&format!("{folder}/{name}")))?;
        let mut texts = vec![main];
        for folder in UNIT_FOLDERS
            .iter()
            .rev()
            .map(|folder| format!("{folder}/{name}.d"))
        {
            let files = disk
                .names(&folder)
                .into_iter()
                .filter(|file| file.ends_with(".conf"));
            texts.extend(files.filter_map(|file| disk.text(&format!("{folder}/{file}"))));
        }
        let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (key, value) in texts
            .join("\n")
            .replace("\\\n", " ")
            .lines()
            .filter_map(|line| line.split_once('='))
        {
            let all = values.entry(key.trim().to_owned()).or_default();
            match value.trim() {
                "" => all.clear(),
                value => all.push(value.to_owned()),
            }
        }
        Some(Self { name, values })
    }

    fn all(&self, key: &str) -> impl Iterator<Item = &str> {
        self.values
            .get(key)
            .into_iter()
            .flatten()
            .map(String::as_str)
    }

    fn is_nomads(&self) -> bool {
        self.name == "nomad.service"
            || self
                .all("ExecStart")
                .any(|command| command.contains("nomad agent"))
    }

    fn refuse(&self, key: &str, value: &str, problem: &str) -> NoStart {
        NoStart::Refused(
            format!("`{}` has `{key}={value}`, {problem}", self.name),
            format!("{key}={value}"),
        )
    }

    fn start(&self, disk: &Disk) -> Result<Start, NoStart> {
        self.check_needs(disk)?;
        let commands: Vec<&str> = self.all("ExecStart").collect();
        let [command] = commands[..] else {
            let problem = format!(
                "`{}` needs one `ExecStart`, but has {}",
                self.name,
                commands.len()
            );
            return Err(NoStart::Refused(problem, "ExecStart".to_owned()));
        };
        let environment = self.environment(disk);
        let mut arguments = words(command.trim_start_matches(['-', '+']), &environment);
        let program = if arguments.is_empty() {
            String::new()
        } else {
            arguments.remove(0)
        };
        if program.rsplit('/').next() != Some("nomad") || command.contains('%') {
            return Err(NoStart::Unknown(format!("`{program}` in `{}`", self.name)));
        }
        let mut places = std::iter::once(program.clone())
            .chain(PROGRAM_FOLDERS.map(|folder| format!("{folder}/{program}")));
        match places.find_map(|path| disk.get(&path)) {
            None => return Err(self.refuse("ExecStart", &program, "which does not exist")),
            Some(file) if file.mode & 0o111 == 0 => {
                return Err(self.refuse("ExecStart", &program, "which is not executable"));
            }
            Some(_) => {}
        }
        let skipped = [
            "ExecStartPre",
            "StateDirectory",
            "LogsDirectory",
            "RuntimeDirectory",
            "AmbientCapabilities",
            "SupplementaryGroups",
        ];
        Ok(Start {
            arguments,
            user: self.all("User").last().unwrap_or("root").to_owned(),
            group: self.all("Group").last().map(str::to_owned),
            folder: self
                .all("WorkingDirectory")
                .filter(|path| path.starts_with('/'))
                .last()
                .unwrap_or("/")
                .to_owned(),
            environment,
            skipped: skipped
                .into_iter()
                .find(|key| self.all(key).next().is_some()),
        })
    }

    /// Checks the accounts, files and units that it names.
    fn check_needs(&self, disk: &Disk) -> Result<(), NoStart> {
        let missing = |key, value| Err(self.refuse(key, value, "which does not exist"));
        for (key, file) in [("User", "/etc/passwd"), ("Group", "/etc/group")] {
            if let Some(name) = self
                .all(key)
                .last()
                .filter(|name| *name != "docker" && disk.id(file, name).is_none())
            {
                return missing(key, name);
            }
        }
        for key in [
            "EnvironmentFile",
            "WorkingDirectory",
            "ConditionFileNotEmpty",
            "ConditionPathExists",
            "ConditionDirectoryNotEmpty",
        ] {
            // Other paths may belong to the system.
            let is_own = |path: &&str| {
                path.starts_with('/') && path.contains("nomad") && !path.contains(['%', '*'])
            };
            if let Some(path) = self
                .all(key)
                .filter(is_own)
                .find(|path| disk.get(path).is_none())
            {
                return missing(key, path);
            }
        }
        let is_missing =
            |units: &&str| units.contains("consul.service") && Self::read(disk, "consul").is_none();
        match self.all("Requires").find(is_missing) {
            Some(units) => Err(self.refuse("Requires", units, "but Consul has no unit")),
            None => Ok(()),
        }
    }

    fn environment(&self, disk: &Disk) -> BTreeMap<String, String> {
        let own = self.all("Environment").filter_map(shlex::split).flatten();
        let files = self
            .all("EnvironmentFile")
            .filter_map(|path| disk.text(path.trim_start_matches('-')));
        let pairs = own.chain(files.flat_map(str::lines).map(str::to_owned));
        let split = |pair: String| {
            let (name, value) = pair.split_once('=')?;
            Some((
                name.trim().to_owned(),
                value.trim().trim_matches(['"', '\'']).to_owned(),
            ))
        };
        pairs.filter_map(split).collect()
    }
}

/// Splits a command as systemd does: `$NAME` becomes several words, and `${NAME}` stays in its word.
fn words(command: &str, environment: &BTreeMap<String, String>) -> Vec<String> {
    let value = |name: &str| environment.get(name).cloned().unwrap_or_default();
    let expand = |word: String| match word.strip_prefix('$').filter(|name| !name.starts_with('{')) {
        Some(name) => shlex::split(&value(name)).unwrap_or_default(),
        None => vec![
            VARIABLE
                .replace_all(&word, |found: &Captures<'_>| value(&found[1]))
                .into_owned(),
        ],
    };
    shlex::split(command)
        .into_iter()
        .flatten()
        .flat_map(expand)
        .collect()
}
