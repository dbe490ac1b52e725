//! Finds the files that a run created or changed in the container.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The content of larger files is not read.
const TEXT_MAX: u64 = 256 * 1024;
/// Folders whose content is ignored.
const IGNORED: &[&str] = &[
    "/rehearse",
    "/proc",
    "/sys",
    "/dev",
    "/run",
    "/tmp",
    "/var/tmp",
    "/var/log",
    "/var/cache",
    "/var/run",
];

/// A file that the user data wrote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BootFile {
    pub path: String,
    /// Its mode, e.g. `0640`.
    pub mode: String,
    /// `USER:GROUP`.
    pub owner: String,
    /// Its size in bytes.
    pub bytes: u64,
    /// SHA-256 of its content.
    pub sha256: String,
    /// Its text; `None` if it is large or not text.
    #[serde(skip)]
    pub text: Option<String>,
    /// Whether it is a shim for a program.
    pub program: bool,
}

/// Files by their paths.
pub(super) type Files = BTreeMap<String, BootFile>;

/// Returns the paths to download: everything that was added or changed, except for paths in `before`. A
/// new folder is downloaded as a whole.
pub(super) fn roots(changed: &[String], before: &BTreeSet<String>) -> Vec<String> {
    let kept: BTreeSet<&String> = changed
        .iter()
        .filter(|path| !crate::disk::is_in(path, IGNORED) && !before.contains(*path))
        .collect();
    // The engine also lists the parent folders. Only download the deepest paths.
    let mut deepest = Vec::new();
    for &path in &kept {
        let below = format!("{path}/");
        if !kept.iter().any(|other| other.starts_with(&below)) {
            deepest.push(path.clone());
        }
    }
    deepest
}

#[cfg(test)]
impl BootFile {
    pub(super) fn empty(path: &str) -> Self {
        Self {
            path: path.to_owned(),
            mode: "0644".to_owned(),
            owner: "root:root".to_owned(),
            bytes: 0,
            sha256: String::new(),
            text: None,
            program: false,
        }
    }
}

/// The names of users and groups, by their IDs.
#[derive(Debug, Default)]
pub(super) struct Names {
    users: BTreeMap<u64, String>,
    groups: BTreeMap<u64, String>,
}

impl Names {
    pub(super) fn new(passwd: &str, group: &str) -> Self {
        Self {
            users: passwd.lines().filter_map(number_and_name).collect(),
            groups: group.lines().filter_map(number_and_name).collect(),
        }
    }

    fn owner(&self, user: u64, group: u64) -> String {
        let name =
            |names: &BTreeMap<_, _>, id: u64| names.get(&id).cloned().unwrap_or(id.to_string());
        format!("{}:{}", name(&self.users, user), name(&self.groups, group))
    }
}

/// Parses a line of `/etc/passwd` or `/etc/group`.
fn number_and_name(line: &str) -> Option<(u64, String)> {
    let mut fields = line.split(':');
    let name = fields.next()?.to_owned();
    Some((fields.nth(1)?.parse().ok()?, name))
}

/// Returns the content of a file in an archive with full paths.
pub(super) fn member(tar: &[u8], path: &str) -> Option<Vec<u8>> {
    let mut archive = tar::Archive::new(tar);
    let wanted = std::path::Path::new(path.trim_start_matches('/'));
    let mut entries = archive.entries().ok()?.flatten();
    let mut entry = entries.find(|entry| entry.path().is_ok_and(|path| path == wanted))?;
    let mut bytes = Vec::new();
    entry.read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// Returns the files of an archive that the engine created for `root`. The paths in it begin with the
/// last part of `root`.
pub(super) fn unpack(root: &str, tar: &[u8], names: &Names) -> std::io::Result<Vec<BootFile>> {
    let parent = crate::disk::parent(root);
    let mut files = Vec::new();
    let mut archive = tar::Archive::new(tar);
    for entry in archive.entries()? {
        let mut entry = entry?;
        if !entry.header().entry_type().is_file() {
            continue;
        }
        let path = format!("{parent}/{}", entry.path()?.display());
        let header = entry.header();
        let mode = header.mode()? & 0o7777;
        let owner = names.owner(header.uid()?, header.gid()?);
        let mut content = Vec::new();
        entry.read_to_end(&mut content)?;
        let bytes = content.len() as u64;
        let digest = Sha256::digest(&content);
        let text = String::from_utf8(content)
            .ok()
            .filter(|_| bytes <= TEXT_MAX)
            .map(|text| crate::paths::from_container(&text));
        files.push(BootFile {
            path,
            mode: format!("{mode:04o}"),
            owner,
            bytes,
            sha256: hex::encode(digest),
            program: text.as_deref() == Some(super::shims::SHIM),
            text,
        });
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_deepest_paths_outside_ignored_folders_are_downloaded() {
        let paths = |list: &[&str]| {
            list.iter()
                .map(|path| (*path).to_owned())
                .collect::<Vec<_>>()
        };
        let changed = paths(&[
            "/etc",
            "/etc/nomad.d",
            "/etc/nomad.d/nomad.hcl",
            "/tmp/x",
            "/usr",
            "/usr/bin",
            "/usr/bin/curl",
            "/opt/nomad",
            "/run",
        ]);
        let before = BTreeSet::from([
            "/usr/bin/curl".to_owned(),
            "/usr/bin".to_owned(),
            "/usr".to_owned(),
        ]);
        assert_eq!(
            roots(&changed, &before),
            ["/etc/nomad.d/nomad.hcl", "/opt/nomad"]
        );
    }

    #[test]
    fn modes_and_owners_come_from_the_archive() {
        let mut tar = tar::Builder::new(Vec::new());
        let mut header = tar::Header::new_gnu();
        header.set_size(2);
        header.set_mode(0o100_640);
        header.set_uid(7);
        header.set_gid(0);
        tar.append_data(&mut header, "nomad.d/a.hcl", &b"x\n"[..])
            .unwrap();
        let tar = tar.into_inner().unwrap();
        let names = Names::new(
            "root:x:0:0::/:/bin/sh\nnomad:x:7:7::/:/bin/sh\n",
            "root:x:0:\n",
        );
        let files = unpack("/etc/nomad.d", &tar, &names).unwrap();
        assert_eq!(files[0].path, "/etc/nomad.d/a.hcl");
        assert_eq!(
            (files[0].mode.as_str(), files[0].owner.as_str()),
            ("0640", "nomad:root")
        );
        assert_eq!(files[0].text.as_deref(), Some("x\n"));
        assert_eq!(unpack("/", &tar, &names).unwrap()[0].path, "/nomad.d/a.hcl");
        assert_eq!(member(&tar, "/nomad.d/a.hcl").as_deref(), Some(&b"x\n"[..]));
        assert_eq!(member(&tar, "/nomad.d"), None);
    }
}
