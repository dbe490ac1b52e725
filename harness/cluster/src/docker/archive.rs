//! Creates images with one layer, in the format of `docker save`, and loads them with `docker load`.
//! Only this works the same on every engine and image store: `import` ignores the platform before
//! Engine 23, a build needs a builder, and the classic store refuses OCI layouts.
//!
//! The bytes depend only on the content (no times, a fixed order), so that their hash can be the tag.
//! The archive is streamed, because it may not fit into memory.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures::stream::BoxStream;
use rehearse_nomad::spec::Arch;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tar::EntryType::{Directory, Regular};

use super::Labels;

/// Size of the pieces that are sent to the engine, in bytes.
const CHUNK: usize = 256 * 1024;
/// How many pieces may wait for the engine.
const CHUNKS_WAITING_MAX: usize = 4;

/// Where the content of a file comes from.
#[derive(Clone, Debug)]
pub enum ArchiveContent {
    Text(String),
    /// Bytes that are included in this program.
    Bytes(&'static [u8]),
    /// A file on this machine.
    File(PathBuf),
}

/// What is at a path in the image.
#[derive(Clone, Debug)]
enum Kind {
    Folder,
    File(ArchiveContent),
    Link(String),
}

#[derive(Clone, Debug)]
struct Entry {
    path: String,
    mode: u32,
    owner: u32,
    kind: Kind,
}

/// The content of an image.
#[derive(Clone, Debug)]
pub struct ImageRecipe {
    /// Its architecture.
    pub arch: Arch,
    /// Environment of its processes, `KEY=VALUE`.
    pub env: Vec<String>,
    pub labels: Labels,
    /// The image below it, by ID; `None` for an image from scratch.
    pub base: Option<String>,
    entries: Vec<Entry>,
}

impl ImageRecipe {
    /// Returns an empty image.
    pub fn new(arch: Arch) -> Self {
        Self {
            arch,
            env: Vec::new(),
            labels: Labels::new(),
            base: None,
            entries: Vec::new(),
        }
    }

    /// Adds a folder; `path` is absolute. Missing parent folders are added; they belong to root and are
    /// readable by all.
    pub fn folder(&mut self, path: &str, mode: u32, owner: u32) {
        self.add(path, mode, owner, Kind::Folder);
    }

    /// Adds a file that belongs to root.
    pub fn file(&mut self, path: &str, mode: u32, content: ArchiveContent) {
        self.add(path, mode, 0, Kind::File(content));
    }

    /// Adds a symbolic link.
    pub(crate) fn link(&mut self, path: &str, target: &str) {
        self.add(path, 0o777, 0, Kind::Link(target.to_owned()));
    }

    /// Returns whether the image has this path. It has no leading slash.
    #[cfg(test)]
    pub(crate) fn has(&self, path: &str) -> bool {
        self.entries.iter().any(|entry| entry.path == path)
    }

    fn add(&mut self, path: &str, mode: u32, owner: u32, kind: Kind) {
        let path = path.trim_start_matches('/');
        for (at, _) in path.match_indices('/') {
            let parent = &path[..at];
            if !self.entries.iter().any(|entry| entry.path == parent) {
                self.entries.push(Entry {
                    path: parent.to_owned(),
                    mode: 0o755,
                    owner: 0,
                    kind: Kind::Folder,
                });
            }
        }
        self.entries.retain(|entry| entry.path != path);
        self.entries.push(Entry {
            path: path.to_owned(),
            mode,
            owner,
            kind,
        });
    }

    /// Returns a hash that changes when the size or time of any file changes. It is much faster than
    /// reading all files, and enough to recognize an image that was made on this machine.
    ///
    /// Fails if a file does not exist or cannot be accessed.
    pub(crate) fn fingerprint(&self) -> io::Result<String> {
        use std::os::unix::fs::MetadataExt as _;
        let mut hash = Sha256::new();
        hash.update(format!("1 {} {:?} {:?}", self.arch, self.env, self.labels));
        hash.update(self.base.as_deref().unwrap_or_default());
        for entry in &self.entries {
            hash.update(format!(
                "\n{} {:o} {} ",
                entry.path, entry.mode, entry.owner
            ));
            match &entry.kind {
                Kind::Folder => {}
                Kind::Link(target) => hash.update(target),
                Kind::File(ArchiveContent::Text(text)) => hash.update(text),
                Kind::File(ArchiveContent::Bytes(bytes)) => hash.update(bytes),
                Kind::File(ArchiveContent::File(path)) => {
                    let meta = std::fs::metadata(path).map_err(|error| named(path, &error))?;
                    // A new file may get the inode of a removed one. The time of the last change would show that, too,
                    // but each hard link changes it, and every cluster of processes makes some.
                    let created = meta
                        .created()
                        .map_err(|_| (meta.ctime(), meta.ctime_nsec()));
                    let identity = (meta.dev(), meta.ino(), created);
                    hash.update(format!(
                        "{identity:?} {} {:?}",
                        meta.size(),
                        meta.modified()?
                    ));
                }
            }
        }
        Ok(hex::encode(hash.finalize()))
    }

    /// Reads all files and determines the image's name: `REPOSITORY:HASH-ARCHITECTURE`.
    pub fn seal(self, repository: &str) -> io::Result<ImageArchive> {
        let mut counter = Counter {
            hash: ring::digest::Context::new(&ring::digest::SHA256),
            bytes: 0,
        };
        self.write_layer(&mut counter)?;
        let layer = hex::encode(counter.hash.finish());
        let config = json!({
            "architecture": self.arch.to_string(),
            "os": "linux",
            "created": "1970-01-01T00:00:00Z",
            "config": { "Env": self.env, "Labels": self.labels },
            "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{layer}")] },
            "history": [{
                "created": "1970-01-01T00:00:00Z",
                "created_by": "rehearse",
                "comment": self.base.as_ref().map(|base| format!("on {base}")),
            }],
        })
        .to_string();
        let digest = hex::encode(Sha256::digest(&config));
        Ok(ImageArchive {
            name: format!("{repository}:{}-{}", &digest[..12], self.arch),
            config,
            digest,
            layer_bytes: counter.bytes,
            recipe: self,
        })
    }

    fn write_layer(&self, out: impl Write) -> io::Result<()> {
        use std::os::unix::fs::MetadataExt as _;
        let mut tar = tar::Builder::new(out);
        // A program with many names, e.g. busybox or the coreutils of Ubuntu, is stored once.
        let mut stored = std::collections::HashMap::new();
        for entry in &self.entries {
            let mut header = owned_header(entry.mode, entry.owner);
            match &entry.kind {
                Kind::Folder => {
                    header.set_entry_type(Directory);
                    tar.append_data(&mut header, format!("{}/", entry.path), io::empty())?;
                }
                Kind::Link(target) => {
                    header.set_entry_type(tar::EntryType::Symlink);
                    tar.append_link(&mut header, &entry.path, target)?;
                }
                Kind::File(ArchiveContent::Text(text)) => {
                    header.set_size(text.len() as u64);
                    tar.append_data(&mut header, &entry.path, text.as_bytes())?;
                }
                Kind::File(ArchiveContent::Bytes(bytes)) => {
                    header.set_size(bytes.len() as u64);
                    tar.append_data(&mut header, &entry.path, *bytes)?;
                }
                Kind::File(ArchiveContent::File(path)) => {
                    let file = std::fs::File::open(path).map_err(|error| named(path, &error))?;
                    let meta = file.metadata().map_err(|error| named(path, &error))?;
                    let identity = (meta.dev(), meta.ino(), entry.mode);
                    if let Some(first) = stored.get(&identity) {
                        header.set_entry_type(tar::EntryType::Link);
                        tar.append_link(&mut header, &entry.path, first)?;
                        continue;
                    }
                    stored.insert(identity, &entry.path);
                    let size = meta.len();
                    header.set_size(size);
                    // If the file grows in the meantime, the rest of the archive must stay valid.
                    let file = io::Read::take(file, size);
                    tar.append_data(&mut header, &entry.path, file)?;
                }
            }
        }
        tar.finish()
    }
}

/// An image with its final name, ready to be sent.
#[derive(Debug)]
pub struct ImageArchive {
    name: String,
    config: String,
    digest: String,
    layer_bytes: u64,
    recipe: ImageRecipe,
}

impl ImageArchive {
    /// Returns the image's name with its tag.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the size of the archive in bytes, without headers.
    pub(crate) fn size(&self) -> u64 {
        self.layer_bytes
    }

    /// Writes the archive.
    ///
    /// Fails if a file can no longer be read, or has changed since it was hashed.
    pub(crate) fn write(&self, out: impl Write) -> io::Result<()> {
        let config_name = format!("{}.json", self.digest);
        let manifest = json!([{
            "Config": config_name,
            "RepoTags": [self.name],
            "Layers": ["layer.tar"],
        }])
        .to_string();
        let mut tar = tar::Builder::new(out);
        for (name, text) in [("manifest.json", &manifest), (&config_name, &self.config)] {
            tar.append_data(&mut header(0o644, text.len() as u64), name, text.as_bytes())?;
        }
        // The layer is written directly, because the builder would need it as a reader.
        let mut layer = header(0o644, self.layer_bytes);
        layer.set_path("layer.tar")?;
        layer.set_cksum();
        let out = tar.get_mut();
        out.write_all(layer.as_bytes())?;
        self.recipe.write_layer(&mut *out)?;
        let beyond = self.layer_bytes % 512;
        if beyond > 0 {
            let padding = usize::try_from(512 - beyond).expect("less than 512");
            out.write_all(&[0; 512][..padding])?;
        }
        tar.finish()
    }

    /// Returns the archive as a stream, which is written on its own thread.
    pub(crate) fn stream(self) -> BoxStream<'static, io::Result<Bytes>> {
        self.pieces(|archive, out| archive.write(out))
    }

    /// Returns only the files as a stream in tar format. They are put on top of a base image.
    pub fn layer(self) -> BoxStream<'static, io::Result<Bytes>> {
        self.pieces(|archive, out| archive.recipe.write_layer(out))
    }

    /// Returns the image's content.
    pub fn recipe(&self) -> &ImageRecipe {
        &self.recipe
    }

    fn pieces(
        self,
        write: fn(&Self, &mut dyn Write) -> io::Result<()>,
    ) -> BoxStream<'static, io::Result<Bytes>> {
        let (sender, mut receiver) = tokio::sync::mpsc::channel(CHUNKS_WAITING_MAX);
        tokio::task::spawn_blocking(move || {
            let mut pieces = io::BufWriter::with_capacity(CHUNK, Pieces(sender.clone()));
            let outcome = write(&self, &mut pieces).and_then(|()| pieces.flush());
            if let Err(error) = outcome {
                // If the engine refused the rest, the receiver is gone, and the engine has reported
                // why.
                drop(sender.blocking_send(Err(error)));
            }
        });
        Box::pin(futures::stream::poll_fn(move |cx| receiver.poll_recv(cx)))
    }
}

fn header(mode: u32, size: u64) -> tar::Header {
    let mut header = tar::Header::new_gnu();
    header.set_mode(mode);
    header.set_mtime(0);
    header.set_size(size);
    header
}

fn owned_header(mode: u32, owner: u32) -> tar::Header {
    let mut header = header(mode, 0);
    header.set_uid(owner.into());
    header.set_gid(owner.into());
    header
}

/// Sends everything that is written to it.
struct Pieces(tokio::sync::mpsc::Sender<io::Result<Bytes>>);

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0
            .blocking_send(Ok(Bytes::copy_from_slice(bytes)))
            .map_err(|_| io::Error::from(io::ErrorKind::BrokenPipe))?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Hashes and counts everything that is written to it.
struct Counter {
    /// Unlike `sha2`, `ring` is fast without optimisation, as in users' tests.
    hash: ring::digest::Context,
    bytes: u64,
}

impl Write for Counter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.hash.update(bytes);
        self.bytes += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Adds a path to the message of an error.
pub(crate) fn named(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("`{}`: {error}", path.display()))
}

/// Returns the text of a file that was downloaded from a container, if it is a plain file.
pub(crate) fn downloaded_text(archive: &[u8]) -> Option<String> {
    String::from_utf8(downloaded(archive)?).ok()
}

pub(crate) fn downloaded(archive: &[u8]) -> Option<Vec<u8>> {
    let (mut archive, mut bytes) = (tar::Archive::new(archive), Vec::new());
    let mut file = archive.entries().ok()?.next()?.ok()?;
    io::Read::read_to_end(&mut file, &mut bytes).ok()?;
    file.header().entry_type().is_file().then_some(bytes)
}

/// Returns a tar archive of files that need not be text.
pub(crate) fn of_files<'a>(
    owner: u32,
    mode: u32,
    files: impl IntoIterator<Item = (&'a str, &'a [u8])>,
) -> Bytes {
    pack(
        owner,
        files
            .into_iter()
            .map(|(path, data)| (path.to_owned(), mode, Regular, data)),
    )
}

/// Returns a tar archive of files and folders, for a container that was not started yet. Everything
/// belongs to `owner`.
pub(crate) fn upload(owner: u32, folders: &[(&str, u32)], files: &[(String, &str)]) -> Bytes {
    let folders = folders
        .iter()
        .map(|(path, mode)| (format!("{path}/"), *mode, Directory, &[][..]));
    let files = files
        .iter()
        .map(|(path, text)| (path.clone(), 0o600, Regular, text.as_bytes()));
    pack(owner, folders.chain(files))
}

fn pack<'a>(
    owner: u32,
    entries: impl Iterator<Item = (String, u32, tar::EntryType, &'a [u8])>,
) -> Bytes {
    let mut tar = tar::Builder::new(Vec::new());
    for (path, mode, entry_type, data) in entries {
        let mut header = owned_header(mode, owner);
        header.set_entry_type(entry_type);
        header.set_size(data.len() as u64);
        let path = path.trim_start_matches('/');
        tar.append_data(&mut header, path, data)
            .expect("a vector takes any tar, and the paths are short");
    }
    let bytes = tar.into_inner().expect("a vector takes any tar");
    bytes.into()
}

/// A file or a link, owned by root, to copy into a container that was not started yet.
#[derive(Clone, Debug)]
pub struct ArchiveMember {
    path: String,
    mode: u32,
    kind: Kind,
}

impl ArchiveMember {
    pub fn file(path: impl Into<String>, mode: u32, text: &str) -> Self {
        Self {
            path: path.into(),
            mode,
            kind: Kind::File(ArchiveContent::Text(text.to_owned())),
        }
    }

    /// Returns a symbolic link.
    pub fn link(path: impl Into<String>, target: &str) -> Self {
        Self {
            path: path.into(),
            mode: 0o777,
            kind: Kind::Link(target.to_owned()),
        }
    }
}

/// Returns a tar archive of these members. Parent folders must be in the image, or the engine creates
/// them.
pub fn bundle(members: &[ArchiveMember]) -> Bytes {
    let mut tar = tar::Builder::new(Vec::new());
    for member in members {
        let mut header = header(member.mode, 0);
        let path = member.path.trim_start_matches('/');
        let written = match &member.kind {
            Kind::Link(target) => {
                header.set_entry_type(tar::EntryType::Symlink);
                tar.append_link(&mut header, path, target)
            }
            Kind::File(ArchiveContent::Text(text)) => {
                header.set_size(text.len() as u64);
                tar.append_data(&mut header, path, text.as_bytes())
            }
            _ => unreachable!("members are files of text, or links"),
        };
        written.expect("a vector takes any tar");
    }
    tar.into_inner().expect("a vector takes any tar").into()
}

/// Returns a tar archive of files that only root may read, by their absolute paths.
pub(crate) fn bundle_private(
    files: &std::collections::BTreeMap<PathBuf, Vec<u8>>,
) -> io::Result<Bytes> {
    let mut tar = tar::Builder::new(Vec::new());
    for (path, content) in files {
        let mut header = header(0o600, content.len() as u64);
        let path = path.strip_prefix("/").unwrap_or(path);
        tar.append_data(&mut header, path, &content[..])?;
    }
    Ok(tar.into_inner()?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recipe(program: &Path) -> ImageRecipe {
        let mut recipe = ImageRecipe::new(Arch::S390x);
        recipe.folder("/tmp", 0o1777, 0);
        recipe.file(
            "/bin/program",
            0o755,
            ArchiveContent::File(program.to_owned()),
        );
        recipe.file(
            "/etc/passwd",
            0o644,
            ArchiveContent::Text("root:x:0:0\n".to_owned()),
        );
        recipe
    }

    fn program(folder: &Path, bytes: &[u8]) -> PathBuf {
        let path = folder.join("program");
        std::fs::write(&path, bytes).unwrap();
        path
    }

    #[test]
    fn the_same_content_has_the_same_name() {
        let folder = tempfile::tempdir().unwrap();
        let path = program(folder.path(), b"one");
        let name = |path: &Path| {
            let archive = recipe(path).seal("rehearse/agent").unwrap();
            archive.name().to_owned()
        };
        let first = name(&path);
        assert!(
            first.starts_with("rehearse/agent:") && first.ends_with("-s390x"),
            "{first}"
        );
        let print = recipe(&path).fingerprint().unwrap();
        assert_eq!(name(&path), first);
        assert_eq!(recipe(&path).fingerprint().unwrap(), print);
        let path = program(folder.path(), b"two!");
        assert_ne!(name(&path), first);
        assert_ne!(recipe(&path).fingerprint().unwrap(), print);
    }

    #[tokio::test]
    async fn the_streamed_layer_has_the_hash_in_the_configuration() {
        use futures::TryStreamExt as _;
        let folder = tempfile::tempdir().unwrap();
        let content = vec![7; 700_001];
        let path = program(folder.path(), &content);
        let archive = recipe(&path).seal("rehearse/agent").unwrap();
        let config: serde_json::Value = serde_json::from_str(&archive.config).unwrap();
        let pieces: Vec<Bytes> = archive.stream().try_collect().await.unwrap();
        let bytes = pieces.concat();
        let mut outer = tar::Archive::new(bytes.as_slice());
        let mut layer = Vec::new();
        let mut names = Vec::new();
        for entry in outer.entries().unwrap() {
            let mut entry = entry.unwrap();
            names.push(entry.path().unwrap().display().to_string());
            layer.clear();
            io::Read::read_to_end(&mut entry, &mut layer).unwrap();
        }
        assert_eq!(names[0], "manifest.json");
        assert_eq!(names[2], "layer.tar");
        let expected = config.pointer("/rootfs/diff_ids/0").unwrap();
        assert_eq!(
            expected,
            &format!("sha256:{}", hex::encode(Sha256::digest(&layer)))
        );
        let mut inner = tar::Archive::new(layer.as_slice());
        let inside: Vec<String> = inner
            .entries()
            .unwrap()
            .map(|entry| entry.unwrap().path().unwrap().display().to_string())
            .collect();
        assert_eq!(
            inside,
            ["tmp/", "bin/", "bin/program", "etc/", "etc/passwd"]
        );
    }

    #[test]
    fn a_program_with_many_names_is_stored_once() {
        let folder = tempfile::tempdir().unwrap();
        let program = folder.path().join("coreutils");
        std::fs::write(&program, vec![0; 1 << 20]).unwrap();
        let mut recipe = ImageRecipe::new(Arch::Amd64);
        for number in 0..56 {
            let name = folder.path().join(number.to_string());
            std::fs::hard_link(&program, &name).unwrap();
            recipe.file(
                &format!("/usr/bin/{number}"),
                0o755,
                ArchiveContent::File(name),
            );
        }
        assert!(recipe.seal("x").unwrap().size() < 2 << 20);
    }

    #[test]
    fn a_missing_file_is_named_in_the_error() {
        let error = recipe(Path::new("/nonexistent/program"))
            .seal("x")
            .unwrap_err();
        assert!(
            error.to_string().contains("/nonexistent/program"),
            "{error}"
        );
    }
}
