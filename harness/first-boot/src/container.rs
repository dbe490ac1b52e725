//! Runs user data in a container, twice.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Instant;

use futures::TryStreamExt as _;
use rehearse_cluster::docker::archive::{self, ArchiveMember};
use rehearse_cluster::docker::{
    AgentRuntime, ContainerPlan, DockerError, DockerErrorKind as Trouble, labels,
};
use rehearse_cluster::engine::gateway::PackageGateway;
use rehearse_plan::lists::joined;
use rehearse_shell::file_name;

use super::disk::MachineDisk;
use super::files::{self, BootFile, Files, Names};
use super::recording::StoredBootedWithDisk;
use super::scripts::BootScripts;
use super::second_run::compare_runs;
use super::shims::{REPLACED, SHIM, WRAPPED};
use super::trace::{self, FailedCommand, LastLine};
use super::{
    Again, BootError, BootOptions, BootableMachine, BootedMachine, ScriptEnd, ScriptRun, WentOn,
    as_written, log, missing, real,
};
use crate::paths::{for_container, from_container};
use crate::user_data;

/// The search path for programs. The shims come first.
const PATH: &str =
    "PATH=/rehearse/shims:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The number of output lines that are kept.
const KEPT_LINES: usize = 12;
/// The number of output lines that are searched for missing programs.
const SEARCHED_LINES: usize = 2000;

/// What the machine's image contains.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ImageContent {
    /// The usual programs.
    Usual,
    /// The result of its Packer template.
    Template,
    /// Also Consul and Vault.
    Consul,
    /// Also Nomad, with its user and folders.
    Nomad,
}

/// A [`BootedMachine`], with the disk that the user data left. Only this crate may see the disk.
#[derive(Clone, serde::Serialize, serde::Deserialize)]
#[serde(from = "StoredBootedWithDisk", into = "StoredBootedWithDisk")]
pub(crate) struct BootedWithDisk {
    pub booted: BootedMachine,
    /// Empty unless it ran for its agent.
    pub disk: MachineDisk,
}

impl std::ops::Deref for BootedWithDisk {
    type Target = BootedMachine;

    fn deref(&self) -> &BootedMachine {
        &self.booted
    }
}

/// Runs the user data in a new container, and removes the container. With a gateway, the image is a real distribution.
pub(super) async fn boot_once(
    docker: &dyn AgentRuntime,
    subject: &BootableMachine,
    options: &BootOptions,
    image_content: ImageContent,
    gateway: Option<&PackageGateway>,
) -> Result<BootedWithDisk, BootError> {
    let image: &[_] = match &subject.image {
        Some(image) if image_content == ImageContent::Template => &image.setup,
        _ => &[],
    };
    let boot_scripts = BootScripts::new(image, &subject.user_data, &subject.setup);
    let unique = uuid::Uuid::new_v4().simple().to_string();
    let command = ["/bin/sh", "/rehearse/boot.sh"].map(str::to_owned).to_vec();
    let plan = ContainerPlan {
        env: vec![PATH.to_owned()],
        user: "0".to_owned(),
        hostname: subject.hostname(),
        labels: labels::of_tool(&options.run),
        ..ContainerPlan::alone(
            format!("rehearse-boot-{}", &unique[..12]),
            options.image.clone(),
            options.platform.clone(),
            command,
        )
    };
    let id = docker.create_container(&plan).await?;
    let mut container = Container {
        docker,
        id: &id,
        scripts: &boot_scripts,
        options,
        image_content,
        gateway,
        missed: Mutex::default(),
        results: Vec::new(),
    };
    let outcome = container.run_twice(subject).await;
    let disk = container.disk();
    docker.remove_container(&id).await?;
    let mut booted = outcome?;
    booted.add_missing_notes();
    booted.hide(&subject.secrets);
    Ok(BootedWithDisk {
        booted,
        disk: disk?,
    })
}

struct Container<'a> {
    docker: &'a dyn AgentRuntime,
    id: &'a str,
    scripts: &'a BootScripts,
    options: &'a BootOptions,
    image_content: ImageContent,
    gateway: Option<&'a PackageGateway>,
    /// What the gateway could not fetch.
    missed: Mutex<BTreeSet<String>>,
    /// The archive with the files of the last run. It is empty if the run was killed before writing it.
    results: Vec<u8>,
}

impl Container<'_> {
    async fn run_twice(&mut self, subject: &BootableMachine) -> Result<BootedMachine, BootError> {
        self.docker
            .upload(self.id, archive::bundle(&self.uploads(subject)))
            .await?;
        let first = self.run().await?;
        self.prepare_service().await?;
        let files = self.files().await?;
        let again = if self.options.again && first.end == ScriptEnd::Exited(0) {
            let second = self.run().await?;
            if second.end == ScriptEnd::Exited(0) {
                let after = self.files().await?;
                compare_runs(&files, &after, &self.calls().await?)
            } else {
                Again::Fails(second)
            }
        } else {
            Again::NotTried
        };
        Ok(BootedMachine {
            machine: subject.label.clone(),
            calls: self.calls().await?,
            first,
            again,
            files: files.into_values().collect(),
            unread: user_data::unsupported(&subject.user_data),
            notes: user_data::notes(&subject.user_data),
        })
    }

    fn disk(&self) -> std::io::Result<MachineDisk> {
        let mut disk = MachineDisk::read(
            &files::member(&self.results, "/rehearse/disk.tar").unwrap_or_default(),
        )?;
        let missed = self.missed.lock().expect("the lock is not poisoned");
        if !missed.is_empty() && !disk.entries.is_empty() {
            disk.write("/rehearse/unfetched", 0o600, 0, joined(missed.iter(), "\n"));
        }
        Ok(disk)
    }

    /// Does what systemd does before it starts the agent.
    async fn prepare_service(&mut self) -> Result<(), BootError> {
        let Some(script) = as_written::preparation(&self.disk()?) else {
            return Ok(());
        };
        let files = archive::bundle(&[ArchiveMember::file("/rehearse/prepare.sh", 0o600, &script)]);
        self.docker.upload(self.id, files).await?;
        if let ScriptEnd::OverTime(_) = self.run_to_end().await? {
            // Without a disk, there is no verdict.
            self.results.clear();
        }
        Ok(())
    }

    /// Starts the container, waits until it ends or its time is over, and fetches its results.
    async fn run_to_end(&mut self) -> Result<ScriptEnd, DockerError> {
        self.docker.start_container(self.id).await?;
        let end = match tokio::time::timeout(self.options.limit, self.wait()).await {
            Ok(code) => ScriptEnd::Exited(code?),
            Err(_) => {
                self.docker.kill_container(self.id).await?;
                self.docker.wait_container(self.id).await?;
                ScriptEnd::OverTime(self.options.limit.as_secs())
            }
        };
        self.results = self.download("/rehearse/results.tar").await?;
        Ok(end)
    }

    /// Serves the container's downloads until it ends, and returns its exit code.
    async fn wait(&self) -> Result<i64, DockerError> {
        if let Some(gateway) = self.gateway
            && let Err(error) = gateway.serve(self.docker, self.id, &self.missed).await
            // It has ended already.
            && error.trouble != Trouble::Conflict
        {
            return Err(error);
        }
        self.docker.wait_container(self.id).await
    }

    fn uploads(&self, subject: &BootableMachine) -> Vec<ArchiveMember> {
        let text = |path: &str, mode: u32, text: &str| {
            ArchiveMember::file(format!("/rehearse/{path}"), mode, text)
        };
        let mut uploads = vec![
            text("boot.sh", 0o755, include_str!("boot.sh")),
            text("collect.sh", 0o644, include_str!("collect.sh")),
            text("trace.sh", 0o644, include_str!("trace.sh")),
            text("ulimit.sh", 0o644, include_str!("ulimit.sh")),
            text("shim", 0o755, SHIM),
            text("run", 0o644, "0\n"),
            text("log", 0o666, ""),
            text("trace", 0o666, ""),
            text("steps", 0o666, ""),
            text("part", 0o644, ""),
            text("programs", 0o644, "dash gawk\n"),
            text("arch", 0o644, &subject.arch),
            text("failures", 0o666, ""),
            text("services/.keep", 0o644, ""),
            text("enabled/.keep", 0o644, ""),
        ];
        if self.options.started_is_enough {
            uploads.push(text("started-is-enough", 0o644, ""));
            // These runs are for the agent's configuration, and the image may contain a part of it.
            uploads.push(text("collect-image-config", 0o644, ""));
        }
        match self.image_content {
            ImageContent::Usual | ImageContent::Template => {}
            ImageContent::Consul => uploads.push(text("preinstalled", 0o644, "consul vault\n")),
            ImageContent::Nomad => {
                uploads.push(text("preinstalled", 0o644, "nomad consul vault\n"));
            }
        }
        let answers = subject.answers.iter();
        uploads.extend(answers.map(|(path, answer)| text(path, 0o644, answer)));
        for part in &self.scripts.parts {
            uploads.push(text(
                &format!("parts/{}", part.name),
                0o755,
                &part.for_container(),
            ));
            uploads.push(text(&format!("flags/{}", part.name), 0o644, &part.flags));
        }
        for file in &self.scripts.files {
            uploads.push(text(&file.path, file.mode, &for_container(&file.text)));
        }
        uploads.extend(match self.gateway {
            Some(_) => real::uploads(subject, self.scripts),
            None => shim_links(),
        });
        uploads
    }

    async fn run(&mut self) -> Result<ScriptRun, DockerError> {
        let started = Instant::now();
        let end = self.run_to_end().await?;
        let endless_waits = self.read_state("endless").await?;
        let end = match end {
            ScriptEnd::Exited(_) if !endless_waits.is_empty() => {
                ScriptEnd::OverTime(waited_seconds(&endless_waits) as u64)
            }
            end => end,
        };
        let millis = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let timed_out = matches!(end, ScriptEnd::OverTime(_)) && endless_waits.is_empty();
        let mut output = self.output(timed_out).await?;
        let missing_files = self.read_state("missing-files").await?;
        let programs = output.iter().filter_map(|line| missing::program(line));
        let files = missing_files.lines().map(str::to_owned);
        let missing_names = programs.chain(files).collect();
        let output = output.split_off(output.len().saturating_sub(KEPT_LINES));
        let failures = trace::failures(&self.read_state("failures").await?);
        let last = match end {
            // A here-document without an end swallows the rest of the script, which then succeeds.
            ScriptEnd::Exited(0) => trace::breaks_grammar(&output).then_some(LastLine::Running),
            _ if timed_out => Some(LastLine::Running),
            _ => Some(LastLine::Ended),
        };
        let line = match last {
            Some(last) => self.last_line(last, &output, &failures).await?,
            None => None,
        };
        let mut went_on = self.ignored_failures(&failures);
        // The failure that ended the script was not ignored.
        went_on.retain(|failure| Some(failure.line) != line.as_ref().map(|(at, _)| *at));
        Ok(ScriptRun {
            end,
            millis,
            line,
            went_on,
            said: output,
            lacking: missing_names,
        })
    }

    /// Returns the lines of the output up to the first failure, without the trace.
    async fn output(&self, timed_out: bool) -> Result<Vec<String>, DockerError> {
        let mut bytes = Vec::new();
        let mut log = self.docker.logs(self.id, Some(SEARCHED_LINES), false);
        while let Some(chunk) = log.try_next().await? {
            bytes.extend_from_slice(chunk.bytes());
        }
        let mut text = String::from_utf8_lossy(&bytes).into_owned();
        if timed_out {
            // The output of `sh` is only printed when it ends, so read it from its file.
            text += &self.read_state("stderr").await?;
        }
        let text = from_container(&text);
        // The output after this marker belongs to other commands.
        let text = text.split("+rehearse::failed\n").next().unwrap_or_default();
        let lines = text.lines().filter(|line| !trace::is_trace_line(line));
        Ok(lines.map(str::to_owned).collect())
    }

    /// Returns the commands that failed without ending the script.
    fn ignored_failures(&self, failures: &[FailedCommand]) -> Vec<WentOn> {
        let mut ignored = Vec::new();
        for failure in failures {
            let Some(part) = self.scripts.part(&failure.part) else {
                continue;
            };
            let (line, text) = part.source_line(failure.line);
            let code = failure.code;
            let went_on = WentOn { line, text, code };
            // In a loop, the same line may fail many times.
            if !ignored.contains(&went_on) {
                ignored.push(went_on);
            }
        }
        ignored
    }

    /// Returns the last executed line, as a line of the user data.
    async fn last_line(
        &self,
        last: LastLine,
        output: &[String],
        failures: &[FailedCommand],
    ) -> Result<Option<(usize, String)>, DockerError> {
        let prefix = if last == LastLine::Ended {
            "failed."
        } else {
            ""
        };
        let part = self.read_state(&format!("{prefix}part")).await?;
        let name = file_name(part.trim());
        // If an `sh` script did not end, its trace is part of its output.
        let mut trace = self.read_state(&format!("{prefix}trace")).await?;
        if last == LastLine::Running {
            trace += &self.read_state("stderr").await?;
        }
        let Some(part) = self.scripts.part(name) else {
            return Ok(None);
        };
        let line = trace::rejected_line(output, name).or_else(|| {
            let traced = trace::last_line(&trace, part, last)?;
            if trace::ends_trace(&part.source_line(traced).1) {
                trace::last_failure(failures, name).filter(|_| last == LastLine::Ended)
            } else {
                Some(traced)
            }
        });
        Ok(line.map(|line| part.source_line(line)))
    }

    /// Returns the content of a file below `/rehearse` in the container; empty if it does not exist.
    async fn read_state(&self, name: &str) -> Result<String, DockerError> {
        self.read_text(&format!("/rehearse/{name}")).await
    }

    async fn read_text(&self, path: &str) -> Result<String, DockerError> {
        let bytes = if self.results.is_empty() {
            self.download(path).await?
        } else {
            files::member(&self.results, path).unwrap_or_default()
        };
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Returns the content of a file in the container; empty if it does not exist.
    async fn download(&self, path: &str) -> Result<Vec<u8>, DockerError> {
        let tar = self.archive_of(path).await?;
        Ok(files::member(&tar, file_name(path)).unwrap_or_default())
    }

    /// The archive is empty for what does not exist or cannot be downloaded, such as broken links and sockets.
    async fn archive_of(&self, path: &str) -> Result<Vec<u8>, DockerError> {
        match self.docker.download(self.id, path).await {
            Err(error) if error.trouble == Trouble::NotFound => Ok(Vec::new()),
            result => result.map(Vec::from),
        }
    }

    async fn calls(&self) -> Result<Vec<log::ShimCall>, DockerError> {
        Ok(log::read(&self.read_state("log").await?))
    }

    async fn files(&self) -> Result<Files, BootError> {
        let names = Names::new(
            &self.read_text("/etc/passwd").await?,
            &self.read_text("/etc/group").await?,
        );
        let changed = if self.results.is_empty() {
            self.changed_files(&names).await?
        } else {
            files::unpack("/", &self.results, &names)?
        };
        let ignored = [
            "/etc/passwd",
            "/etc/group",
            "/etc/hosts",
            "/etc/hostname",
            "/etc/resolv.conf",
        ];
        let mut kept = Files::new();
        for file in changed {
            if !ignored.contains(&file.path.as_str()) && !file.path.starts_with("/rehearse/") {
                kept.insert(file.path.clone(), file);
            }
        }
        Ok(kept)
    }

    /// Asks the engine which files changed, and downloads each.
    async fn changed_files(&self, names: &Names) -> Result<Vec<BootFile>, BootError> {
        let changed = self.docker.changes(self.id).await?;
        let mut found = Vec::new();
        for root in files::roots(&changed, &shim_paths()) {
            let tar = self.archive_of(&root).await?;
            found.extend(files::unpack(&root, &tar, names)?);
        }
        Ok(found)
    }
}

fn shim_links() -> Vec<ArchiveMember> {
    let names = REPLACED.iter().chain(WRAPPED);
    let paths = names.map(|name| format!("/rehearse/shims/{name}"));
    paths
        .chain(replaced_programs())
        .map(|path| ArchiveMember::link(path, "/rehearse/shim"))
        .collect()
}

/// Some scripts start a program with its full path, or set their own search path.
fn replaced_programs() -> impl Iterator<Item = String> {
    let paths = |name| [format!("/usr/bin/{name}"), format!("/usr/sbin/{name}")];
    REPLACED.iter().flat_map(paths)
}

/// Returns the paths of the shims and their folders, which exist before the first run.
fn shim_paths() -> BTreeSet<String> {
    let folders = ["/usr", "/usr/bin", "/usr/sbin"].map(str::to_owned);
    replaced_programs().chain(folders).collect()
}

/// Returns how long a script would have waited, from the arguments of `sleep` in its calls.
pub(super) fn waited_seconds(waits: &str) -> f64 {
    let mut seconds = 0.0;
    for word in waits.split_whitespace() {
        let (number, unit) = match word.find(|c: char| c.is_ascii_alphabetic()) {
            Some(unit_start) => word.split_at(unit_start),
            None => (word, "s"),
        };
        let unit = match unit {
            "m" => 60.0,
            "h" => 3600.0,
            "d" => 86400.0,
            _ => 1.0,
        };
        seconds += number.parse::<f64>().unwrap_or_default() * unit;
    }
    seconds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_of_sleep_are_added_up() {
        assert_eq!(waited_seconds("5\n0.5\n1m 2s\n$X\n"), 67.5);
    }
}
