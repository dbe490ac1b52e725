//! Runs user data in a container, twice.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;
use std::sync::Mutex;
use std::time::Instant;

use futures::TryStreamExt as _;

use super::files::{self, BootFile, Names};
use super::lacking::missing;
use super::log::{self, Kind};
use super::runnable::{self, Program, here, there};
use super::stand_ins::{SEEN, SHIM, TAKEN};
use super::trace::{self, Failure, Last};
use super::{Again, BootError, Booted, End, Run, Subject, Terms, WentOn};
use rehearse_cluster::docker::archive::{self, Member};
use rehearse_cluster::docker::{ContainerPlan, DockerEngine, DockerError, Trouble, labels};

/// The search path for programs. The stand-ins come first.
const PATH: &str =
    "PATH=/rehearse/shims:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// How many lines of the output are kept.
const SAID_LINES: usize = 12;
/// How many lines of the output are searched for missing programs.
const READ_LINES: usize = 2000;

/// What the machine's image contains.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Brings {
    /// The usual programs.
    Usual,
    /// The result of its Packer template.
    Template,
    /// Also Consul and Vault.
    Consul,
    /// Also Nomad, with its user and folders.
    Nomad,
    /// Also usual configuration files of the agent.
    Agent,
}

/// Runs the user data in a new container, and removes the container.
pub(super) async fn boot_once(
    docker: &dyn DockerEngine,
    subject: &Subject,
    terms: &Terms,
    brings: Brings,
) -> Result<Booted, BootError> {
    let image = subject
        .image
        .as_ref()
        .filter(|_| brings == Brings::Template);
    let image = image.map_or_else(Vec::new, |image| image.setup.clone());
    let program = Program::new(&image, &subject.user_data, &subject.setup);
    let unique = uuid::Uuid::new_v4().simple().to_string();
    let command = ["/bin/sh", "/rehearse/boot.sh"].map(str::to_owned).to_vec();
    let plan = ContainerPlan {
        env: vec![PATH.to_owned()],
        user: "0".to_owned(),
        hostname: subject.hostname(),
        labels: labels::of_tool(&terms.run),
        ..ContainerPlan::alone(
            format!("rehearse-boot-{}", &unique[..12]),
            terms.image.clone(),
            terms.platform.clone(),
            command,
        )
    };
    let id = docker.create_container(&plan).await?;
    let container = Container {
        docker,
        id: &id,
        program: &program,
        terms,
        brings,
        left: Mutex::default(),
    };
    let outcome = container.twice(subject).await;
    docker.remove_container(&id).await?;
    let mut booted = outcome?;
    booted.unread = runnable::unread(&subject.user_data);
    booted.notes = runnable::notes(&subject.user_data);
    booted.note_missing();
    booted.hide(&subject.secrets.and_of(&subject.user_data));
    Ok(booted)
}

struct Container<'a> {
    docker: &'a dyn DockerEngine,
    id: &'a str,
    program: &'a Program,
    terms: &'a Terms,
    brings: Brings,
    /// The archive with the files of the last run. It is empty if the run was ended before writing it.
    left: Mutex<Vec<u8>>,
}

type Files = BTreeMap<String, BootFile>;

impl Container<'_> {
    async fn twice(&self, subject: &Subject) -> Result<Booted, BootError> {
        self.docker
            .upload(self.id, archive::bundle(&self.members(subject)))
            .await?;
        let first = self.run().await?;
        let files = self.files().await?;
        let again = if self.terms.again && first.end == End::Exited(0) {
            let second = self.run().await?;
            if second.end == End::Exited(0) {
                let after = self.files().await?;
                difference(&files, &after, &self.calls().await?)
            } else {
                Again::Fails(second)
            }
        } else {
            Again::NotTried
        };
        Ok(Booted {
            machine: subject.label.clone(),
            calls: self.calls().await?,
            first,
            again,
            files: files.into_values().collect(),
            unread: Vec::new(),
            notes: Vec::new(),
        })
    }

    fn members(&self, subject: &Subject) -> Vec<Member> {
        let text = |path: &str, mode: u32, text: &str| {
            Member::file(format!("/rehearse/{path}"), mode, text)
        };
        let mut members = vec![
            text("boot.sh", 0o755, include_str!("boot.sh")),
            text("trace.sh", 0o644, include_str!("trace.sh")),
            text("ulimit.sh", 0o644, include_str!("ulimit.sh")),
            text("shim", 0o755, SHIM),
            text("run", 0o644, "0\n"),
            text("log", 0o666, ""),
            text("trace", 0o666, ""),
            text("steps", 0o666, ""),
            text("part", 0o644, ""),
            text("arch", 0o644, &subject.arch),
            text("failures", 0o666, ""),
            text("services/.keep", 0o644, ""),
            text("enabled/.keep", 0o644, ""),
        ];
        if self.terms.started_is_enough {
            members.push(text("started-is-enough", 0o644, ""));
            // These runs are for the agent's configuration, and the image may contain a part of it.
            members.push(text("collect-image-config", 0o644, ""));
        }
        match self.brings {
            Brings::Usual | Brings::Template => {}
            Brings::Consul => members.push(text("with", 0o644, "consul vault\n")),
            Brings::Nomad | Brings::Agent => {
                members.push(text("with", 0o644, "nomad consul vault\n"));
            }
        }
        let answers = subject.answers.iter();
        members.extend(answers.map(|(path, said)| text(path, 0o644, said)));
        for part in &self.program.scripts {
            members.push(text(&format!("parts/{}", part.name), 0o755, &part.here()));
            members.push(text(&format!("flags/{}", part.name), 0o644, &part.flags));
        }
        for put in &self.program.files {
            for (path, content) in &put.files {
                let mode = if content.starts_with("#!") {
                    0o755
                } else {
                    0o644
                };
                let path = format!("put/{}/{path}", put.number);
                members.push(text(&path, mode, &here(content)));
            }
        }
        let link = |at: String| Member::link(at, "/rehearse/shim");
        members.extend(
            TAKEN
                .iter()
                .chain(SEEN)
                .map(|name| link(format!("/rehearse/shims/{name}"))),
        );
        // Some scripts start a program with its complete path, or set their own search path.
        for folder in ["/usr/bin", "/usr/sbin"] {
            members.extend(TAKEN.iter().map(|name| link(format!("{folder}/{name}"))));
        }
        members
    }

    async fn run(&self) -> Result<Run, DockerError> {
        let began = Instant::now();
        self.docker.start_container(self.id).await?;
        let end = match tokio::time::timeout(self.terms.limit, self.docker.wait_container(self.id))
            .await
        {
            Ok(code) => End::Exited(code?),
            Err(_) => {
                self.docker.kill_container(self.id).await?;
                self.docker.wait_container(self.id).await?;
                End::OverTime(self.terms.limit.as_secs())
            }
        };
        let left = self.download("/rehearse/left.tar").await?;
        *self.left.lock().expect("nobody panicked") = left;
        let endless = self.own("endless").await?;
        let end = match end {
            End::Exited(_) if !endless.is_empty() => End::OverTime(waited_seconds(&endless)),
            end => end,
        };
        let millis = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        let mut said = Vec::new();
        let mut log = self.docker.logs(self.id, Some(READ_LINES), false);
        while let Some(piece) = log.try_next().await? {
            said.extend_from_slice(piece.bytes());
        }
        let mut said = String::from_utf8_lossy(&said).into_owned();
        if matches!(end, End::OverTime(_)) && endless.is_empty() {
            // The output of `sh` is only printed when it ends, so read it from its file.
            said += &self.own("said").await?;
        }
        // The output after this mark belongs to other commands.
        let said = there(&said);
        let said = said.split("+rehearse::failed\n").next().unwrap_or_default();
        let said: Vec<&str> = said
            .lines()
            .filter(|line| !trace::is_of_trace(line))
            .collect();
        let absent = self.own("absent").await?;
        let lacking = said.iter().filter_map(|line| missing(line));
        let lacking = lacking.chain(absent.lines().map(str::to_owned)).collect();
        let said = said[said.len().saturating_sub(SAID_LINES)..]
            .iter()
            .map(|line| (*line).to_owned())
            .collect::<Vec<String>>();
        let failures = trace::failures(&self.own("failures").await?);
        let last = match end {
            End::Exited(0) => None,
            End::OverTime(_) if endless.is_empty() => Some(Last::Running),
            End::Exited(_) | End::OverTime(_) => Some(Last::Ended),
        };
        let line = match last {
            Some(last) => self.line(last, &said, &failures).await?,
            None => None,
        };
        let mut went_on = self.went_on(&failures);
        // The command that ended the script is not one of those after which it continued.
        went_on.retain(|one| Some(one.line) != line.as_ref().map(|(at, _)| *at));
        Ok(Run {
            end,
            millis,
            line,
            went_on,
            said,
            lacking,
        })
    }

    /// Returns the commands that failed without ending the script.
    fn went_on(&self, failures: &[Failure]) -> Vec<WentOn> {
        let locate = |failure: &Failure| {
            let (line, text) = self.program.script(&failure.part)?.place(failure.line);
            let code = failure.code;
            Some(WentOn { line, text, code })
        };
        let mut found: Vec<WentOn> = Vec::new();
        for failure in failures.iter().filter_map(locate) {
            // In a loop, the same line may fail many times.
            if !found.contains(&failure) {
                found.push(failure);
            }
        }
        found
    }

    /// Returns the last executed line, as a line of the user data.
    async fn line(
        &self,
        last: Last,
        said: &[String],
        failures: &[Failure],
    ) -> Result<Option<(usize, String)>, DockerError> {
        let before = if last == Last::Ended { "failed." } else { "" };
        let part = self.own(&format!("{before}part")).await?;
        let name = part
            .trim()
            .rsplit('/')
            .next()
            .unwrap_or_default()
            .to_owned();
        // If a script of `sh` did not end, its trace is part of its output.
        let mut trace = self.own(&format!("{before}trace")).await?;
        if last == Last::Running {
            trace += &self.own("said").await?;
        }
        let Some(part) = self.program.script(&name) else {
            return Ok(None);
        };
        let line = trace::refused(said, &name).or_else(|| {
            let traced = trace::last_line(&trace, part, last)?;
            match trace::ends_trace(&part.place(traced).1) {
                true => trace::last_failure(failures, &name).filter(|_| last == Last::Ended),
                false => Some(traced),
            }
        });
        Ok(line.map(|line| part.place(line)))
    }

    /// Returns the content of a file below `/rehearse` in the container; empty if it does not exist.
    async fn own(&self, name: &str) -> Result<String, DockerError> {
        self.text(&format!("/rehearse/{name}")).await
    }

    async fn text(&self, path: &str) -> Result<String, DockerError> {
        let left = files::member(&self.left.lock().expect("nobody panicked"), path);
        let bytes = match left {
            Some(bytes) => bytes,
            None if self.has_left() => Vec::new(),
            None => self.download(path).await?,
        };
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Returns whether the last run left an archive.
    fn has_left(&self) -> bool {
        !self.left.lock().expect("nobody panicked").is_empty()
    }

    /// Returns the content of a file in the container; empty if it does not exist.
    async fn download(&self, path: &str) -> Result<Vec<u8>, DockerError> {
        let tar = match self.docker.download(self.id, path).await {
            Ok(tar) => tar,
            Err(error) if error.trouble == Trouble::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let mut bytes = Vec::new();
        let mut archive = tar::Archive::new(tar.as_ref());
        for entry in archive.entries().into_iter().flatten().flatten() {
            let mut entry = entry;
            // If the archive is truncated, use the available part.
            drop(entry.read_to_end(&mut bytes));
        }
        Ok(bytes)
    }

    async fn calls(&self) -> Result<Vec<log::Call>, DockerError> {
        Ok(log::read(&self.own("log").await?))
    }

    async fn files(&self) -> Result<Files, BootError> {
        let names = Names::new(
            &self.text("/etc/passwd").await?,
            &self.text("/etc/group").await?,
        );
        let found = match self.has_left() {
            true => files::unpack("/", &self.left.lock().expect("nobody panicked"), &names)?,
            false => self.changed_files(&names).await?,
        };
        let is_own = |file: &BootFile| {
            let own = [
                "/etc/passwd",
                "/etc/group",
                "/etc/hosts",
                "/etc/hostname",
                "/etc/resolv.conf",
            ];
            own.contains(&file.path.as_str()) || file.path.starts_with("/rehearse/")
        };
        let kept = found.into_iter().filter(|file| !is_own(file));
        Ok(kept.map(|file| (file.path.clone(), file)).collect())
    }

    /// Asks the engine which files changed, and downloads each.
    async fn changed_files(&self, names: &Names) -> Result<Vec<BootFile>, BootError> {
        let changed = self.docker.changes(self.id).await?;
        let mut found = Vec::new();
        for root in files::roots(&changed, &put_before()) {
            let tar = match self.docker.download(self.id, &root).await {
                Ok(tar) => tar,
                // Broken links and sockets cannot be downloaded.
                Err(error) if error.trouble == Trouble::NotFound => continue,
                Err(error) => return Err(error.into()),
            };
            found.extend(files::unpack(&root, &tar, names)?);
        }
        Ok(found)
    }
}

/// Returns the paths that exist before the first run because the stand-ins are there.
fn put_before() -> BTreeSet<String> {
    let folders = ["/usr/bin", "/usr/sbin"];
    let links = folders
        .iter()
        .flat_map(|folder| TAKEN.iter().map(move |name| format!("{folder}/{name}")));
    let parents = folders
        .iter()
        .chain(&["/usr"])
        .map(|path| (*path).to_owned());
    links.chain(parents).collect()
}

/// Returns how long a script would have waited, from the arguments of `sleep` in its calls.
fn waited_seconds(waits: &str) -> u64 {
    let seconds = |word: &str| -> f64 {
        let (number, unit) = match word.find(|c: char| c.is_ascii_alphabetic()) {
            Some(at) => word.split_at(at),
            None => (word, "s"),
        };
        let unit = match unit {
            "m" => 60.0,
            "h" => 3600.0,
            "d" => 86400.0,
            _ => 1.0,
        };
        number.parse::<f64>().unwrap_or_default() * unit
    };
    waits.split_whitespace().map(seconds).sum::<f64>() as u64
}

fn difference(first: &Files, second: &Files, calls: &[log::Call]) -> Again {
    let same = |file: &BootFile, other: &BootFile| {
        (&file.mode, &file.owner, &file.sha256) == (&other.mode, &other.owner, &other.sha256)
    };
    let paths: BTreeSet<&String> = first.keys().chain(second.keys()).collect();
    let files: Vec<String> = paths
        .into_iter()
        .filter(|path| match (first.get(*path), second.get(*path)) {
            (Some(one), Some(other)) => !same(one, other),
            _ => true,
        })
        .cloned()
        .collect();
    let restarts: Vec<String> = calls
        .iter()
        .filter(|call| {
            let mut words = call.words.iter();
            let restarts = words.any(|word| word == "restart" || word == "stop");
            call.run == 2 && (call.kind == Kind::Start || (call.kind == Kind::Service && restarts))
        })
        .map(log::Call::line)
        .collect();
    if files.is_empty() && restarts.is_empty() {
        Again::Harmless
    } else {
        Again::Changes { files, restarts }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_are_counted_in_the_time_of_the_script() {
        assert_eq!(waited_seconds("5\n0.5\n1m 2s\n$X\n"), 67);
    }

    #[test]
    fn a_second_run_is_harmless_only_if_nothing_is_other() {
        let file = |mode: &str, sum: &str| BootFile {
            path: "/etc/a".to_owned(),
            mode: mode.to_owned(),
            owner: "root:root".to_owned(),
            bytes: 1,
            sha256: sum.to_owned(),
            text: None,
            program: false,
        };
        let map = |file: BootFile| Files::from([(file.path.clone(), file)]);
        let first = map(file("0600", "a"));
        assert_eq!(difference(&first, &first, &[]), Again::Harmless);
        for other in [map(file("0600", "b")), map(file("0644", "a")), Files::new()] {
            assert!(
                matches!(difference(&first, &other, &[]), Again::Changes { files, .. } if files == ["/etc/a"])
            );
        }
        let restart = log::read(
            "1\u{1f}service\u{1f}systemctl\u{1f}restart\u{1f}nomad\u{1e}2\u{1f}service\u{1f}systemctl\u{1f}restart\u{1f}nomad\u{1e}",
        );
        assert!(
            matches!(difference(&first, &first, &restart), Again::Changes { restarts, .. } if restarts.len() == 1)
        );
        assert_eq!(difference(&first, &first, &restart[..1]), Again::Harmless);
        let second_agent = log::read("2\u{1f}start\u{1f}nomad\u{1f}agent\u{1e}");
        assert!(
            matches!(difference(&first, &first, &second_agent), Again::Changes { restarts, .. } if restarts == ["nomad agent"])
        );
    }
}
