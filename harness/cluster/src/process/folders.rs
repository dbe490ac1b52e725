//! Translates the paths of an agent's container to folders on this machine. Configurations, commands
//! and files use the paths of a container; only this file translates them.

use std::path::{Path, PathBuf};
use std::{fs, io};

use rehearse_nomad::agent_config::{CONFIG_DIR, DATA_DIR, HOME_DIR};
use rehearse_nomad::spec::Role;
use rehearse_tools::processes::{ensure_short_alloc_dir, short_alloc_dir};

use super::store::StoredProcess;
use super::{ProcessRuntime, namespaces};
use crate::docker::labels;
use crate::engine::{BUILT_IN, NOMAD};

pub(super) struct AgentFolders {
    /// Path in a container and path on this machine, the longest first.
    pairs: Vec<(String, PathBuf)>,
    /// If the volumes have their own disks: the path at which this process sees them, and the folder of
    /// the volumes.
    disks: Option<(PathBuf, PathBuf)>,
}

impl AgentFolders {
    pub(super) fn new(folder: &Path, plan: &StoredProcess) -> Self {
        let volumes_folder = folder.with_file_name("volumes");
        let disks = plan.disk.and_then(|_| namespaces::disks(folder.parent()?));
        let disks = disks.map(|disks| (disks, volumes_folder.clone()));
        let volumes = plan
            .volumes
            .iter()
            .map(|(name, path)| (path.clone(), volumes_folder.join(name)));
        let own = [
            (CONFIG_DIR, "config"),
            (HOME_DIR, "home"),
            (BUILT_IN, "bin/rehearse-agent"),
            (NOMAD, "bin/nomad"),
        ];
        let own = own.map(|(inside, name)| (inside.to_owned(), folder.join(name)));
        let mut pairs: Vec<_> = volumes.chain(own).collect();
        pairs.sort_by_key(|(inside, _)| std::cmp::Reverse(inside.len()));
        Self { pairs, disks }
    }

    /// Returns the path at which this process can open a file of the container; `None` if only
    /// containers have it.
    pub(super) fn file(&self, inside: &str) -> Option<PathBuf> {
        let path = self.path(inside)?;
        Some(match &self.disks {
            Some((disks, kept)) if path.starts_with(kept) => {
                disks.join(path.strip_prefix("/").unwrap_or(&path))
            }
            _ => path,
        })
    }

    /// Returns the translated path; `None` if only containers have it.
    pub(super) fn path(&self, inside: &str) -> Option<PathBuf> {
        self.pairs.iter().find_map(|(folder, here)| {
            let rest = Path::new(inside).strip_prefix(folder).ok()?;
            // `join` with an empty path would add a slash.
            Some(if rest.as_os_str().is_empty() {
                here.clone()
            } else {
                here.join(rest)
            })
        })
    }

    /// Translates a word of a command.
    pub(super) fn word(&self, word: &str) -> String {
        self.path(word)
            .map_or_else(|| word.to_owned(), |path| path.display().to_string())
    }

    /// Translates a configuration. Each path in it is a whole quoted value, or begins one.
    pub(super) fn here(&self, configuration: &str) -> String {
        let pairs = self.pairs.iter();
        replaced(
            configuration,
            pairs.map(|(inside, here)| (inside.clone(), quoted(here))),
        )
    }

    /// The opposite of [`AgentFolders::here`].
    pub(super) fn inside(&self, configuration: &str) -> String {
        let pairs = self.pairs.iter();
        replaced(
            configuration,
            pairs.map(|(inside, here)| (quoted(here), inside.clone())),
        )
    }
}

/// Gives a client of real Nomad an `alloc_dir` in which the sockets of the Task API fit. On a disk of a fixed size, it
/// keeps the default, because a full disk must also hit the tasks.
pub(super) fn shorten_alloc_dir(folder: &Path, plan: &StoredProcess) -> io::Result<()> {
    let is_client = labels::get(&plan.labels, labels::ROLE) == Some(&Role::Client.to_string());
    if !is_client || plan.disk.is_some() {
        return Ok(());
    }
    let data_dir = AgentFolders::new(folder, plan).path(DATA_DIR);
    let (Some(run), Some(data_dir)) = (folder.parent(), data_dir) else {
        return Ok(());
    };
    let alloc_dir = ensure_short_alloc_dir(run, &data_dir)?.unwrap_or(data_dir.join("alloc"));

    // Nomad reads this file before the main one, so a setting of the user wins.
    let setting = format!("client {{\n  alloc_dir = \"{}\"\n}}\n", quoted(&alloc_dir));
    fs::write(folder.join("config/alloc.hcl"), setting)
}

impl ProcessRuntime {
    /// Returns why the `alloc_dir` of a client of real Nomad is too long for the sockets of the Task API.
    pub(crate) fn why_alloc_dir_is_long(&self, client: &str) -> Option<&'static str> {
        let (folder, plan) = self.agent("look at", client).ok()?;
        if plan.disk.is_some() {
            return Some("its data have a fixed size");
        }
        let data_dir = AgentFolders::new(&folder, &plan).path(DATA_DIR)?;
        if short_alloc_dir(&data_dir).is_some() || !data_dir.join("alloc").is_dir() {
            return None;
        }
        Some(
            "has no directory in `/var/tmp` or `/tmp` (they may be `noexec`, or an earlier rehearse created it)",
        )
    }
}

/// Returns a path as it is written between quotes in HCL.
fn quoted(path: &Path) -> String {
    let text = path.display().to_string();
    text.replace('\\', "\\\\").replace('"', "\\\"")
}

/// Replaces paths at the beginning of quoted values. Each value is replaced once, because the new text
/// may itself contain a path from the list.
fn replaced(text: &str, pairs: impl Iterator<Item = (String, String)> + Clone) -> String {
    let mut text = text.to_owned();
    for (number, (from, _)) in pairs.clone().enumerate() {
        text = text.replace(&format!("\"{from}/"), &format!("\"\0{number}\0/"));
        text = text.replace(&format!("\"{from}\""), &format!("\"\0{number}\0\""));
    }
    for (number, (_, to)) in pairs.enumerate() {
        text = text.replace(&format!("\0{number}\0"), &to);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place() -> AgentFolders {
        let plan = StoredProcess {
            volumes: vec![("data-1".to_owned(), "/opt/nomad/data".to_owned())],
            ..StoredProcess::default()
        };
        AgentFolders::new(Path::new("/s/run/a"), &plan)
    }

    #[test]
    fn a_path_is_found_in_the_innermost_folder() {
        let place = place();
        for (inside, here) in [
            ("/opt/nomad/data", "/s/run/volumes/data-1"),
            ("/opt/nomad/data/server/x", "/s/run/volumes/data-1/server/x"),
            ("/opt/nomad/other", "/s/run/a/home/other"),
            ("/etc/nomad.d/tls", "/s/run/a/config/tls"),
            (
                "/usr/local/bin/rehearse-agent",
                "/s/run/a/bin/rehearse-agent",
            ),
            ("/usr/local/bin/other", "/usr/local/bin/other"),
            ("/opt/nomadic", "/opt/nomadic"),
            ("-config", "-config"),
        ] {
            assert_eq!(place.word(inside), here);
        }
    }

    #[test]
    fn a_configuration_is_translated_and_back() {
        let text = "data_dir = \"/opt/nomad/data\"\nca = \"/etc/nomad.d/tls/ca.pem\"\nx = \"see /etc/nomad.d\"\n";
        let here = place().here(text);
        assert_eq!(
            here,
            "data_dir = \"/s/run/volumes/data-1\"\nca = \"/s/run/a/config/tls/ca.pem\"\nx = \"see /etc/nomad.d\"\n"
        );
        assert_eq!(place().inside(&here), text);
    }

    #[test]
    fn a_path_is_translated_only_once() {
        let place = AgentFolders::new(
            Path::new("/opt/nomad/state/run/a"),
            &StoredProcess::default(),
        );
        let here = place.here("data_dir = \"/opt/nomad/x\"\nca = \"/etc/nomad.d\"\n");
        assert_eq!(
            here,
            "data_dir = \"/opt/nomad/state/run/a/home/x\"\nca = \"/opt/nomad/state/run/a/config\"\n"
        );
    }
}
