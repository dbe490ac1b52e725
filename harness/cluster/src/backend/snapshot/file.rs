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
        let read = || {
            let (file, mut bytes) = (std::fs::File::open(path)?, Vec::new());
            if file.metadata()?.len() > FILE_MAX {
                return Err(io::Error::other("it is larger than 1 GiB"));
            }
            file.take(FILE_MAX).read_to_end(&mut bytes)?;
            if !bytes.starts_with(&[0x1f, 0x8b]) {
                return Err(io::Error::other("it is not a snapshot"));
            }
            // The errors of `tar` quote the content.
            let [region, version] = check(&bytes)
                .unwrap_or(Err("it is damaged or cut short"))
                .map_err(io::Error::other)?;
            Ok(Self {
                bytes,
                region,
                version: version.and_then(|text| text.parse().ok()),
            })
        };
        read().map_err(|source| SnapshotError::File {
            path: path.to_owned(),
            source,
        })
    }
}

/// The most frequent text of each of [`KEYS`].
type Texts = [Option<String>; 2];

fn check(bytes: &[u8]) -> io::Result<Result<Texts, &'static str>> {
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(bytes));
    let (mut state, mut sums) = (None, String::new());
    for entry in archive.entries()?.take(3) {
        let entry = entry?;
        match &entry.path_bytes().to_vec()[..] {
            _ if entry.size() > STATE_MAX => return Ok(Err("its state is larger than 8 GiB")),
            b"state.bin" => state = Some(scan(entry)?),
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
