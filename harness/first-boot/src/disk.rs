//! The files, folders and links of a machine after its user data has run, with their owners. They contain secrets.

use std::collections::BTreeMap;
use std::io::{self, Read as _};

use serde::{Deserialize, Serialize};

use crate::paths::from_container;

/// How many links a path may pass, as in Linux.
const LINKS_MAX: usize = 40;

/// The files, folders and links of a machine after its user data has run. They may contain secrets.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct MachineDisk {
    /// By absolute path.
    pub entries: BTreeMap<String, DiskEntry>,
}

/// A file, folder or link on a machine's disk, with its mode and owner.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct DiskEntry {
    pub mode: u32,
    pub user: u64,
    pub group: u64,
    pub content: DiskFileContent,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum DiskFileContent {
    Folder,
    Link(String),
    /// Empty if the file is not text.
    Text(String),
}

impl DiskEntry {
    pub fn new(mode: u32, owner: u64, content: DiskFileContent) -> Self {
        Self {
            mode,
            user: owner,
            group: owner,
            content,
        }
    }
}

impl MachineDisk {
    pub fn read(tar: &[u8]) -> io::Result<Self> {
        let mut disk = Self::default();
        for entry in tar::Archive::new(tar).entries()? {
            let mut entry = entry?;
            let target = entry.link_name()?.unwrap_or_default().display().to_string();
            let content = match entry.header().entry_type() {
                tar::EntryType::Directory => DiskFileContent::Folder,
                tar::EntryType::Symlink => DiskFileContent::Link(target),
                tar::EntryType::Link => DiskFileContent::Link(format!("/{target}")),
                _ => {
                    let mut bytes = Vec::new();
                    entry.read_to_end(&mut bytes)?;
                    DiskFileContent::Text(from_container(
                        &String::from_utf8(bytes).unwrap_or_default(),
                    ))
                }
            };
            let (header, path) = (entry.header(), entry.path()?.display().to_string());
            let mut file = DiskEntry::new(header.mode()? & 0o1777, header.uid()?, content);
            file.group = header.gid()?;
            disk.entries
                .insert(format!("/{}", path.trim_matches('/')), file);
        }
        Ok(disk)
    }

    /// Returns the path without links, `.` and `..`.
    pub fn resolve(&self, path: &str) -> String {
        let mut rest: Vec<&str> = path.rsplit('/').collect();
        let (mut found, mut links) = (String::new(), 0);
        while let Some(name) = rest.pop() {
            let next = format!("{found}/{name}");
            match (name, self.entries.get(&next).map(|entry| &entry.content)) {
                ("" | ".", _) => {}
                ("..", _) => found.truncate(parent(&found).len()),
                (_, Some(DiskFileContent::Link(target))) if links < LINKS_MAX => {
                    links += 1;
                    rest.extend(target.rsplit('/'));
                    if target.starts_with('/') {
                        found.clear();
                    }
                }
                _ => found = next,
            }
        }
        found
    }

    pub fn get(&self, path: &str) -> Option<&DiskEntry> {
        self.entries.get(&self.resolve(path))
    }

    /// Adds or replaces a file.
    pub fn write(&mut self, path: &str, mode: u32, owner: u64, text: impl Into<String>) {
        let file = DiskEntry::new(mode, owner, DiskFileContent::Text(text.into()));
        self.entries.insert(path.to_owned(), file);
    }

    /// Adds a folder, unless the path exists.
    pub fn add_folder(&mut self, path: &str, owner: u64) {
        let folder = DiskEntry::new(0o755, owner, DiskFileContent::Folder);
        self.entries.entry(path.to_owned()).or_insert(folder);
    }

    pub fn text(&self, path: &str) -> Option<&str> {
        match &self.get(path)?.content {
            DiskFileContent::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns what the shims have noted in a file.
    pub fn noted(&self, name: &str) -> &str {
        self.text(&format!("/rehearse/{name}"))
            .unwrap_or_default()
            .trim()
    }

    /// Returns the names in a folder.
    pub fn names(&self, folder: &str) -> Vec<&str> {
        let start = self.resolve(folder) + "/";
        let below = self
            .entries
            .range(start.clone()..)
            .map_while(|(path, _)| path.strip_prefix(&start));
        below.filter(|name| !name.contains('/')).collect()
    }

    /// Returns the number of a name in `/etc/passwd` or `/etc/group`.
    pub fn id(&self, file: &str, name: &str) -> Option<u64> {
        let mut lines = self.text(file)?.lines();
        let line = lines.find(|line| line.split(':').next() == Some(name));
        line.map_or(Some(name), |line| line.split(':').nth(2))?
            .parse()
            .ok()
    }

    /// Returns a tar archive. What cannot be in one, such as a name with a null, is left out.
    pub fn archive(&self) -> Vec<u8> {
        let mut tar = tar::Builder::new(Vec::new());
        for (path, entry) in &self.entries {
            let (kind, data) = match &entry.content {
                DiskFileContent::Folder => (tar::EntryType::Directory, ""),
                DiskFileContent::Link(_) => (tar::EntryType::Symlink, ""),
                DiskFileContent::Text(text) => (tar::EntryType::Regular, text.as_str()),
            };
            let (mut header, path) = (tar::Header::new_gnu(), path.trim_start_matches('/'));
            header.set_entry_type(kind);
            header.set_mode(entry.mode);
            header.set_uid(entry.user);
            header.set_gid(entry.group);
            header.set_size(data.len() as u64);
            drop(match &entry.content {
                DiskFileContent::Link(target) => tar.append_link(&mut header, path, target),
                _ => tar.append_data(&mut header, path, data.as_bytes()),
            });
        }
        tar.into_inner().expect("a vector takes any tar")
    }
}

/// Returns the folder of a path; an empty text for the root.
pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

/// Returns whether a path is one of these, or in one of them.
pub(crate) fn is_in(path: &str, folders: &[&str]) -> bool {
    folders
        .iter()
        .any(|folder| std::path::Path::new(path).starts_with(folder))
}
