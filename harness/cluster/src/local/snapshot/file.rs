//! Reads and checks a file of `nomad operator snapshot save`: a compressed tar archive with the state in MessagePack.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::Path;

use ring::digest::{Context, SHA256};
use semver::Version;

use super::SnapshotError;

/// The file is held in memory, and so is the state by each server.
const FILE_MAX: u64 = 1 << 30;
const STATE_MAX: u64 = 8 << 30;
const CHUNK: u64 = 1 << 20;
/// Longer than a key with its text.
const OVERLAP: usize = 512;
/// Keys of a job and of a node's attributes, each after the byte with its length.
const KEYS: [&[u8]; 2] = [b"\xa6Region", b"\xadnomad.version"];

/// Consul has the same kind of archive, but its state begins with this.
const CONSUL_HEADER: &[u8] = b"\x81\xa9LastIndex";

/// The state of a real cluster, with its secrets.
pub struct Snapshot {
    pub(super) bytes: Vec<u8>,
    /// The region of its jobs, if it has any.
    pub(super) region: Option<String>,
    /// The version that most of its nodes have. It does not record that of its servers.
    pub(super) version: Option<Version>,
}

impl Snapshot {
    pub fn read(path: &Path) -> Result<Self, SnapshotError> {
        Self::read_and_check(path).map_err(|source| SnapshotError::File {
            path: path.to_owned(),
            source,
        })
    }

    fn read_and_check(path: &Path) -> io::Result<Self> {
        let bytes = read_archive(if path == Path::new("-") {
            Path::new("/dev/stdin")
        } else {
            path
        })?;
        // The errors of `tar` quote the content.
        let [region, version] = check(&bytes)
            .unwrap_or(Err("it is damaged or cut short"))
            .map_err(io::Error::other)?;
        Ok(Self {
            bytes,
            region,
            version: version.and_then(|text| text.parse().ok()),
        })
    }
}

/// Backups are often compressed a second time.
fn read_archive(path: &Path) -> io::Result<Vec<u8>> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    const OTHERS: [(&[u8], &str); 4] = [
        (b"\xfd7zXZ", "xz"),
        (b"\x28\xb5\x2f\xfd", "zstd"),
        (b"BZh", "bzip2"),
        (b"PK\x03\x04", "zip"),
    ];
    let file = std::fs::File::open(path)?;
    let bytes = read_within_limit(file.metadata()?.len(), file)?;
    if let Some((_, program)) = OTHERS.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err(io::Error::other(format!(
            "it is compressed with {program}: unpack it first"
        )));
    }
    if !bytes.starts_with(&GZIP) {
        return Err(io::Error::other("it is not a snapshot"));
    }
    let mut start = [0; 2];
    if flate2::read::GzDecoder::new(&bytes[..])
        .read_exact(&mut start)
        .is_ok()
        && start == GZIP
    {
        return read_within_limit(0, flate2::read::GzDecoder::new(&bytes[..]));
    }
    Ok(bytes)
}

/// `size` is 0 if it is not known.
fn read_within_limit(size: u64, source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if size > FILE_MAX || source.take(FILE_MAX + 1).read_to_end(&mut bytes)? as u64 > FILE_MAX {
        return Err(io::Error::other("it is larger than 1 GiB"));
    }
    Ok(bytes)
}

/// The most frequent text of each of [`KEYS`].
type Texts = [Option<String>; 2];

fn check(bytes: &[u8]) -> io::Result<Result<Texts, &'static str>> {
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(bytes));
    let (mut state, mut sums) = (None, String::new());
    for entry in archive.entries()?.take(3) {
        let mut entry = entry?;
        match &entry.path_bytes().to_vec()[..] {
            _ if entry.size() > STATE_MAX => return Ok(Err("its state is larger than 8 GiB")),
            b"state.bin" => {
                let mut start = Vec::new();
                entry
                    .by_ref()
                    .take(CONSUL_HEADER.len() as u64)
                    .read_to_end(&mut start)?;
                if start == CONSUL_HEADER {
                    return Ok(Err("it is a snapshot of Consul, not of Nomad"));
                }
                state = Some(scan(start.chain(entry))?);
            }
            b"SHA256SUMS" => sums = io::read_to_string(entry.take(CHUNK))?,
            _ => {}
        }
    }
    io::copy(&mut archive.into_inner().take(CHUNK), &mut io::sink())?;
    Ok(match state {
        None => Err("it is not a snapshot: it has no `state.bin`"),
        Some((sum, texts)) if sums.contains(&sum) => Ok(texts),
        Some(_) => Err("it is damaged: its checksum is wrong"),
    })
}

/// Also returns the checksum.
fn scan(mut state: impl Read) -> io::Result<(String, Texts)> {
    let (mut hash, mut buffer) = (Context::new(&SHA256), Vec::new());
    let mut counts: [BTreeMap<String, usize>; 2] = Default::default();
    loop {
        let is_last = state.by_ref().take(CHUNK).read_to_end(&mut buffer)? == 0;
        let end = buffer
            .len()
            .saturating_sub(if is_last { 0 } else { OVERLAP });
        for (key, counts) in KEYS.iter().zip(&mut counts) {
            let starts = (0..end).filter(|at| buffer[*at] == key[0]);
            for text in starts.filter_map(|at| text_at(buffer[at..].strip_prefix(*key)?)) {
                *counts.entry(text.to_owned()).or_default() += 1;
            }
        }
        hash.update(buffer.drain(..end).as_slice());
        if is_last {
            return Ok((
                hex::encode(hash.finish()),
                counts.map(|all| Some(all.into_iter().max_by_key(|(_, count)| *count)?.0)),
            ));
        }
    }
}

fn text_at(bytes: &[u8]) -> Option<&str> {
    let (length, rest) = match bytes {
        [first @ 0xa1..=0xbf, rest @ ..] => (first - 0xa0, rest),
        [0xd9, length, rest @ ..] | [0xda, 0, length, rest @ ..] => (*length, rest),
        _ => return None,
    };
    std::str::from_utf8(rest.get(..length.into())?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut packed = Vec::new();
        flate2::read::GzEncoder::new(bytes, flate2::Compression::fast())
            .read_to_end(&mut packed)
            .unwrap();
        packed
    }

    fn snapshot(state: &[u8]) -> Vec<u8> {
        let (sum, _) = scan(state).unwrap();
        gzip(&crate::docker::archive::of_files(
            0,
            0o600,
            [("/state.bin", state), ("/SHA256SUMS", sum.as_bytes())],
        ))
    }

    #[test]
    fn a_backup_is_read_or_the_message_says_what_it_is() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, gzip(&snapshot(b"\x80"))).unwrap();
        assert_eq!(
            Snapshot::read(file.path()).unwrap().bytes,
            snapshot(b"\x80")
        );
        for (bytes, why) in [
            (snapshot(CONSUL_HEADER), "of Consul"),
            (b"\xfd7zXZ".to_vec(), "with xz: unpack it"),
        ] {
            std::fs::write(&file, bytes).unwrap();
            let error =
                rehearse_nomad::causes::with_causes(&Snapshot::read(file.path()).err().unwrap());
            assert!(error.contains(why), "{error}");
        }
    }
}
