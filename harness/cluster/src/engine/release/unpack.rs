//! Unpacks the program from a verified zip file into the cache, with a record that describes it.
//!
//! A program is used from the cache if its record exists and contains the program's exact length. Both
//! files are renamed into place, so an interrupted process never leaves files that look complete.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// Name of the record.
const RECORD: &str = "release.json";

/// Size limit for the unpacked program. Nomad has 90 to 250 MB, but a zip file can contain anything.
const LARGEST: u64 = 2 << 30;

/// Describes a cached program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// SHA-256 of the zip file, as signed by HashiCorp.
    pub(super) zip_sha256: String,
    /// SHA-256 of the program.
    pub(super) sha256: String,
    /// Length of the program in bytes.
    pub(super) length: u64,
    /// Fingerprint of the key that signed the checksums.
    pub(super) key: String,
}

/// Why the program cannot be unpacked.
#[derive(Debug, thiserror::Error)]
pub enum UnpackError {
    #[error("`{}` is not a valid zip file", .path.display())]
    Zip {
        path: PathBuf,
        /// The error of the library.
        #[source]
        source: zip::result::ZipError,
    },
    #[error("the program in `{}` is larger than the limit of {LARGEST} bytes", .path.display())]
    TooLarge {
        /// The zip file.
        path: PathBuf,
    },
    /// A file could not be read or written.
    #[error("cannot unpack to `{}`", .path.display())]
    Disk {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// Returns the program in a folder of the cache, if it is complete.
pub(super) fn cached(folder: &Path, name: &str) -> Option<PathBuf> {
    let record: Record = serde_json::from_slice(&fs::read(folder.join(RECORD)).ok()?).ok()?;
    let program = folder.join(name);
    let metadata = fs::metadata(&program).ok()?;
    (metadata.is_file() && metadata.len() == record.length).then_some(program)
}

/// Computes a file's SHA-256 in lower-case hexadecimal.
pub(super) fn sha256(path: &Path) -> io::Result<String> {
    let mut hash = Sha256::new();
    let mut file = BufReader::with_capacity(1 << 16, File::open(path)?);
    while let chunk = file.fill_buf()?
        && !chunk.is_empty()
    {
        hash.update(chunk);
        let length = chunk.len();
        file.consume(length);
    }
    Ok(hex::encode(hash.finalize()))
}

/// Unpacks the program into its folder, makes it executable and writes its record.
pub(super) fn unpack(
    zip: &Path,
    name: &str,
    folder: &Path,
    zip_sha256: &str,
    key: &str,
) -> Result<PathBuf, UnpackError> {
    let program = folder.join(name);
    let fresh = folder.join(format!("{name}.{}.tmp", uuid::Uuid::new_v4().simple()));
    let outcome = write_program(zip, name, &fresh).and_then(|(sha256, length)| {
        let record = Record {
            zip_sha256: zip_sha256.to_owned(),
            sha256,
            length,
            key: key.to_owned(),
        };
        fs::rename(&fresh, &program).map_err(disk(&program))?;
        write_record(folder, &record).map_err(disk(&folder.join(RECORD)))
    });
    if outcome.is_err() {
        // The file may not exist. The first error is the one to report.
        fs::remove_file(&fresh).ok();
    }
    outcome.map(|()| program)
}

fn write_program(zip: &Path, name: &str, to: &Path) -> Result<(String, u64), UnpackError> {
    let unreadable = |source| UnpackError::Zip {
        path: zip.to_owned(),
        source,
    };
    let file = File::open(zip).map_err(disk(zip))?;
    let mut archive = zip::ZipArchive::new(file).map_err(unreadable)?;
    let mut entry = archive.by_name(name).map_err(unreadable)?;
    let mut out = File::create_new(to).map_err(disk(to))?;
    let (mut hash, mut length) = (Sha256::new(), 0u64);
    let mut buffer = vec![0; 1 << 16];
    loop {
        // An error here is always caused by the zip file, never by writing to the disk.
        let read = entry
            .read(&mut buffer)
            .map_err(|source| unreadable(source.into()))?;
        if read == 0 {
            break;
        }
        length += read as u64;
        if length > LARGEST {
            return Err(UnpackError::TooLarge {
                path: zip.to_owned(),
            });
        }
        hash.update(&buffer[..read]);
        out.write_all(&buffer[..read]).map_err(disk(to))?;
    }
    out.set_permissions(fs::Permissions::from_mode(0o755))
        .map_err(disk(to))?;
    out.sync_all().map_err(disk(to))?;
    Ok((hex::encode(hash.finalize()), length))
}

fn disk(path: &Path) -> impl FnOnce(io::Error) -> UnpackError {
    move |source| UnpackError::Disk {
        path: path.to_owned(),
        source,
    }
}

fn write_record(folder: &Path, record: &Record) -> io::Result<()> {
    let fresh = folder.join(format!("{RECORD}.{}.tmp", uuid::Uuid::new_v4().simple()));
    fs::write(&fresh, serde_json::to_vec_pretty(record)?)?;
    fs::rename(&fresh, folder.join(RECORD))
}
