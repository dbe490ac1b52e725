//! HashiCorp's releases of Nomad: downloads, verifies, unpacks and caches them.
//!
//! Only one fingerprint in this file is trusted. The OpenPGP key with that fingerprint has signed
//! `nomad_<v>_SHA256SUMS`, which contains the SHA-256 of the zip file. So any mirror can be used, even
//! with plain HTTP. The key comes from a file of the user, from the cache, or from this program. It is
//! downloaded only if those are out of date. `signature.rs` says which copies are accepted.
//!
//! A cached release needs no network. If several processes need the same release, they wait for each
//! other with a lock file. An interrupted download continues where it stopped, in the same call or in a
//! later one.
//!
//! Not supported: a list of trusted checksums, as an alternative to OpenPGP.

mod catalog;
mod download;
mod fetch;
#[cfg(not(feature = "openpgp"))]
mod no_signature;
#[cfg(feature = "openpgp")]
mod signature;
#[cfg(all(test, feature = "openpgp"))]
mod tests;
mod unpack;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;
use semver::Version;

use crate::engine::DEFAULT_VERSION;
pub(crate) use catalog::last_patches;
pub use catalog::{Unavailable, available, is_known, nearest, newest};
pub use download::DownloadError;
pub(crate) use download::{ReleaseClient, shown as printable};
#[cfg(not(feature = "openpgp"))]
use no_signature as signature;
pub use signature::SignatureError;
pub use unpack::UnpackError;

/// Where HashiCorp publishes releases.
pub(crate) const RELEASES: &str = "https://releases.hashicorp.com";

/// Where HashiCorp publishes its release key.
pub(crate) const KEY_ADDRESS: &str = "https://www.hashicorp.com/.well-known/pgp-key.txt";

/// Fingerprint of the key that signs all of HashiCorp's releases (HCSEC-2021-12; issued again
/// under the same fingerprint in 2026, HCSEC-2026-03).
pub(crate) const FINGERPRINT: &str = "C874011F0AB405110D02105534365D9472D7468F";

/// Where releases come from, and where they are cached.
#[derive(Clone, Debug)]
pub struct ReleaseSource {
    /// Base address: `BASE/nomad/<v>/nomad_<v>_linux_<arch>.zip`. It may contain `user:password@`.
    pub base: String,
    /// The folder of the cache; `None` if the user has no home folder.
    pub cache: Option<PathBuf>,
    /// A file with the release key, which has priority over all other copies.
    pub key_file: Option<PathBuf>,
    /// Address of the release key. It is only used if all other copies are out of date.
    pub key_address: String,
    /// The fingerprint of the trusted key, in upper-case hexadecimal.
    pub fingerprint: String,
    /// How long connecting may take.
    pub connect_timeout: Duration,
    /// How long a server may send nothing.
    pub stall_timeout: Duration,
    /// How long to wait for another process that downloads the same release.
    pub lock_timeout: Duration,
}

/// The current stage of a download.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DownloadStage {
    /// Another process downloads the same release.
    Waiting,
    /// Checksums, signature and key are downloaded and checked.
    Verifying,
    /// The zip file is being downloaded.
    Downloading,
    /// The zip file's checksum is checked and the program unpacked.
    Unpacking,
}

/// The progress of a download.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DownloadProgress {
    /// The current stage.
    pub stage: DownloadStage,
    /// Bytes of the zip file received so far, including earlier attempts.
    pub received: u64,
    /// Size of the zip file in bytes, if the server reported it.
    pub total: Option<u64>,
}

/// Receives the progress of a download.
pub type OnProgress<'a> = &'a (dyn Fn(DownloadProgress) + Sync);

/// Why a release is not available.
#[derive(Debug, thiserror::Error)]
pub enum ReleaseError {
    /// The version is known not to exist, or is not supported.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    #[error("Nomad `{version}` does not exist at {base} (404); known versions near it: {nearest}")]
    NoSuchVersion {
        /// The requested version.
        version: Version,
        /// The base address.
        base: String,
        /// The nearest known versions.
        nearest: String,
    },
    #[error("Nomad `{version}` does not exist for `{arch}` at {base}, only for {others}")]
    NotBuilt {
        /// The requested version.
        version: Version,
        /// The requested architecture.
        arch: Arch,
        /// The base address.
        base: String,
        /// The architectures that exist.
        others: String,
    },
    #[error("the checksums of version `{version}` at {base} have no signature")]
    NoSignature {
        /// The requested version.
        version: Version,
        /// The base address.
        base: String,
    },
    /// The key cannot be used, or did not make the signature.
    #[error("cannot verify the checksums with the key from {origin}")]
    Untrusted {
        /// Where the key comes from.
        origin: String,
        #[source]
        source: Box<SignatureError>,
    },
    /// The user's key file cannot be read.
    #[error("cannot read the release key `{}`", .path.display())]
    KeyFile {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("HashiCorp's release key is needed to check the download{}", .cached.as_ref().map(|why| format!("; the cached copy cannot be used ({why})")).unwrap_or_default())]
    NoKey {
        /// Why the cached copy cannot be used.
        cached: Option<Box<SignatureError>>,
        /// Why the key cannot be downloaded.
        #[source]
        source: DownloadError,
    },
    /// The zip file does not have the signed checksum.
    #[error("`{file}` from {base} has SHA-256 `{seen}`, expected `{expected}`")]
    WrongSum {
        /// Name of the zip file.
        file: String,
        /// The base address.
        base: String,
        /// The signed checksum.
        expected: String,
        /// The checksum of the file.
        seen: String,
    },
    /// The program cannot be unpacked.
    #[error(transparent)]
    Unpack(#[from] UnpackError),
    /// A file cannot be downloaded.
    #[error(transparent)]
    Download(#[from] DownloadError),
    #[error("there is no cache directory: neither `XDG_CACHE_HOME` nor a home directory is set")]
    NoCache,
    /// The cache cannot be used.
    #[error("cannot {action} `{}`", .path.display())]
    Disk {
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("another process has been fetching the same release for {}s (lock `{}`)", .waited.as_secs(), .path.display())]
    Locked {
        /// The lock file.
        path: PathBuf,
        /// How long it was waited for.
        waited: Duration,
    },
}

impl ReleaseError {
    /// Returns whether the server lacks a release that `rehearse` chooses by itself, and that therefore exists.
    pub fn is_gap_in_mirror(&self) -> bool {
        matches!(self, Self::NoSuchVersion { version, .. } if [DEFAULT_VERSION, newest()].contains(version))
    }

    /// Returns the command that fixes it, if there is one.
    pub(crate) fn hint(&self) -> Option<String> {
        const ANOTHER_KEY: &str = "curl -o key.asc https://www.hashicorp.com/.well-known/pgp-key.txt    # then --release-key key.asc";
        let mirror = UserOption::Releases.with("URL").in_command("up");
        let another_mirror = format!("{mirror}    # another mirror");
        let hint = match self {
            Self::Unavailable(unavailable) => unavailable.hint(),
            Self::NoSuchVersion { .. } if self.is_gap_in_mirror() => another_mirror,
            Self::NoSuchVersion { .. } => UserOption::NomadVersion
                .with(DEFAULT_VERSION)
                .in_command("up"),
            Self::NotBuilt { arch, .. } => format!(
                "{}    # a self-compiled Nomad; or {}",
                UserOption::NomadBinary
                    .with(format!("{arch}=PATH"))
                    .in_command("up"),
                UserOption::Engine.with("simulator").in_hint()
            ),
            Self::Untrusted { source, .. } if source.is_caused_by_mirror() => another_mirror,
            Self::Untrusted { .. } => ANOTHER_KEY.to_owned(),
            Self::KeyFile { .. } | Self::NoKey { .. } => ANOTHER_KEY.to_owned(),
            Self::NoSignature { .. } | Self::WrongSum { .. } => another_mirror,
            Self::Unpack(UnpackError::Zip { .. } | UnpackError::TooLarge { .. }) => another_mirror,
            Self::Download(
                DownloadError::Stalled { received: 1.., .. }
                | DownloadError::Broken { received: 1.., .. },
            ) => "rehearse up ...    # run it again: the download continues where it stopped"
                .to_owned(),
            Self::Download(DownloadError::NoRoots { .. }) => {
                "sudo apt-get install ca-certificates    # or: export SSL_CERT_FILE=PEM".to_owned()
            }
            Self::Download(DownloadError::Disk { source, .. })
            | Self::Unpack(UnpackError::Disk { source, .. })
            | Self::Disk { source, .. } => disk_hint(source)?,
            Self::Download(error) if error.is_untrusted() => {
                "export SSL_CERT_FILE=PEM    # your CA's certificate".to_owned()
            }
            Self::Download(_) => {
                format!(
                    "{}, or {}, or put `nomad` on your PATH",
                    UserOption::NomadBinary.with("PATH").in_hint(),
                    UserOption::Releases.with("MIRROR").in_hint()
                )
            }
            Self::NoCache => "export XDG_CACHE_HOME=DIR".to_owned(),
            Self::Locked { .. } => return None,
        };
        if matches!(self, Self::Download(_) | Self::NoKey { .. }) || self.is_gap_in_mirror() {
            return Some(format!(
                "{hint}. For simulated agents, set REHEARSE_ENGINE=simulator"
            ));
        }
        Some(hint)
    }
}

fn disk_hint(error: &io::Error) -> Option<String> {
    match error.kind() {
        io::ErrorKind::StorageFull => Some("df -h    # the disk is full".to_owned()),
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            Some("export XDG_CACHE_HOME=DIR    # a directory that you can write to".to_owned())
        }
        _ => None,
    }
}
