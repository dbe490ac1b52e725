//! Downloads a release into the cache.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rehearse_nomad::environment::{path_variable, text_variable};
use rehearse_nomad::files;
use rehearse_nomad::spec::Arch;
use semver::Version;

use super::catalog::{available, nearest};
use super::download::{DownloadError, ReleaseClient, shown};
use super::signature::{ReleaseKey, SignatureError};
use super::unpack::{self, UnpackError};
use super::{
    DownloadProgress, DownloadStage, FINGERPRINT, KEY_ADDRESS, OnProgress, RELEASES, ReleaseError,
    ReleaseSource,
};

/// Size limit for checksums, signature and key in bytes. The real files have 1 to 16 KiB.
const SMALL_FILE_MAX: usize = 1 << 20;

/// HashiCorp's public key, valid until 2030-03-01. Like every other copy, it must have the trusted fingerprint.
pub(super) const INCLUDED_KEY: &[u8] = include_bytes!("hashicorp.asc");

/// HashiCorp also publishes the signature with the key's short ID in its name.
const SHORT_KEY_ID: &str = "72D7468F";

const NOMAD: &str = "nomad";

impl ReleaseSource {
    /// Reads the settings from the environment: `REHEARSE_RELEASES` (base address, for mirrors),
    /// `REHEARSE_RELEASE_KEY` (a file), `REHEARSE_RELEASE_KEY_ADDRESS`, `XDG_CACHE_HOME`.
    pub(crate) fn from_env() -> Self {
        let cache = path_variable("XDG_CACHE_HOME")
            .filter(|cache| cache.is_absolute())
            .or_else(|| std::env::home_dir().map(|home| home.join(".cache")));
        Self {
            base: text_variable("REHEARSE_RELEASES").unwrap_or_else(|| RELEASES.to_owned()),
            cache: cache.map(|cache| cache.join("rehearse")),
            key_file: path_variable("REHEARSE_RELEASE_KEY"),
            key_address: text_variable("REHEARSE_RELEASE_KEY_ADDRESS")
                .unwrap_or_else(|| KEY_ADDRESS.to_owned()),
            fingerprint: FINGERPRINT.to_owned(),
            connect_timeout: Duration::from_secs(10),
            stall_timeout: Duration::from_secs(30),
            lock_timeout: Duration::from_mins(15),
        }
    }

    /// Returns the program of a release if it is in the cache. Does not use the network.
    pub(crate) fn cached(&self, version: &Version, arch: Arch) -> Option<PathBuf> {
        self.cached_product(NOMAD, version, arch)
    }

    /// Returns the cached versions for an architecture, oldest first.
    pub(crate) fn cached_versions(&self, arch: Arch) -> Vec<Version> {
        let folder = self.releases_of(NOMAD).ok();
        let entries = folder.and_then(|folder| fs::read_dir(folder).ok());
        let mut versions: Vec<Version> = entries
            .into_iter()
            .flatten()
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
            .filter(|version| self.cached(version, arch).is_some())
            .collect();
        versions.sort();
        versions
    }

    /// Like [`Self::cached`], for Consul or Vault.
    pub(crate) fn cached_product(
        &self,
        name: &'static str,
        version: &Version,
        arch: Arch,
    ) -> Option<PathBuf> {
        unpack::cached(&self.folder(name, version, arch).ok()?, name)
    }

    /// Checks that a server answers at the base address, within the connect timeout.
    ///
    /// Fails with [`ReleaseError::Download`] if there is no answer, or the server refuses or reports an internal error.
    pub(crate) async fn reachable(&self) -> Result<(), ReleaseError> {
        let fetcher = ReleaseClient::new(self.connect_timeout, self.connect_timeout)?;
        let mut url = format!("{}/nomad/", self.base());
        let mut status = fetcher.reachable(&url).await?;
        // A mirror may refuse only to list its folders, but a filtering proxy also refuses files.
        if is_refusal(status) {
            let version = crate::engine::DEFAULT_VERSION;
            url.push_str(&format!("{version}/nomad_{version}_SHA256SUMS"));
            status = fetcher.reachable(&url).await?;
        }
        if status.is_server_error() || is_refusal(status) {
            return Err(ReleaseError::Download(DownloadError::Status {
                url: shown(&url),
                status,
            }));
        }
        Ok(())
    }

    /// Returns the program of a release from the cache, or downloads and verifies it.
    ///
    /// If the future is dropped, the download stops. The next call continues it.
    ///
    /// Fails with [`ReleaseError`], which has a [hint](ReleaseError::hint).
    pub(crate) async fn fetch(
        &self,
        version: &Version,
        arch: Arch,
        progress: OnProgress<'_>,
    ) -> Result<PathBuf, ReleaseError> {
        available(version, arch)?;
        self.fetch_product(NOMAD, version, arch, progress).await
    }

    /// Does the same for any of HashiCorp's programs.
    pub(crate) async fn fetch_product(
        &self,
        name: &'static str,
        version: &Version,
        arch: Arch,
        progress: OnProgress<'_>,
    ) -> Result<PathBuf, ReleaseError> {
        let folder = self.folder(name, version, arch)?;
        if let Some(program) = unpack::cached(&folder, name) {
            return Ok(program);
        }
        let _lock = self.lock(&folder, progress).await?;
        if let Some(program) = unpack::cached(&folder, name) {
            return Ok(program);
        }
        at(progress, DownloadStage::Verifying);
        let fetcher = ReleaseClient::new(self.connect_timeout, self.stall_timeout)?;
        let sums = self.verified_sums(&fetcher, name, version).await?;
        let file = format!("{name}_{version}_linux_{arch}.zip");
        let expected = sum_of(&sums, &file).ok_or_else(|| ReleaseError::NotBuilt {
            version: version.clone(),
            arch,
            base: shown(self.base()),
            others: linux_builds(&sums, name, version),
        })?;
        // The name contains the checksum, so that the partial file of another zip is never continued.
        let part = folder.join(format!("{file}.{}.part", &expected[..16]));
        let url = format!("{}/{name}/{version}/{file}", self.base());
        self.download_zip(&fetcher, &url, &part, &expected, progress)
            .await?;
        let (zip, to, key) = (part.clone(), folder, self.fingerprint.clone());
        let program = blocking(move || unpack::unpack(&zip, name, &to, &expected, &key)).await;
        // The zip file is no longer needed, or cannot be used. After a disk error it is kept for the
        // next attempt.
        if !matches!(program, Err(UnpackError::Disk { .. })) {
            fs::remove_file(&part).map_err(disk("remove", &part))?;
        }
        Ok(program?)
    }

    /// Downloads the zip file and checks its checksum. If the checksum is wrong and the file consists
    /// of several transfers, it is downloaded once more from the beginning.
    async fn download_zip(
        &self,
        fetcher: &ReleaseClient,
        url: &str,
        part: &Path,
        expected: &str,
        progress: OnProgress<'_>,
    ) -> Result<(), ReleaseError> {
        loop {
            let resumed = part.exists();
            fetcher
                .to_file(url, part, &|received, total| {
                    progress(DownloadProgress {
                        stage: DownloadStage::Downloading,
                        received,
                        total,
                    });
                })
                .await?;
            at(progress, DownloadStage::Unpacking);
            let zip = part.to_owned();
            let seen = blocking(move || unpack::sha256(&zip))
                .await
                .map_err(disk("read", part))?;
            if seen == expected {
                return Ok(());
            }
            fs::remove_file(part).map_err(disk("remove", part))?;
            if !resumed {
                return Err(ReleaseError::WrongSum {
                    file: url.rsplit('/').next().unwrap_or(url).to_owned(),
                    base: shown(self.base()),
                    expected: expected.to_owned(),
                    seen,
                });
            }
        }
    }

    /// Returns the checksums of a version, after verifying their signature.
    async fn verified_sums(
        &self,
        fetcher: &ReleaseClient,
        name: &str,
        version: &Version,
    ) -> Result<String, ReleaseError> {
        let base = format!(
            "{}/{name}/{version}/{name}_{version}_SHA256SUMS",
            self.base()
        );
        let sums = match fetcher.get_small(&base, SMALL_FILE_MAX).await {
            Err(DownloadError::NotFound { .. }) => {
                return Err(ReleaseError::NoSuchVersion {
                    version: version.clone(),
                    base: shown(self.base()),
                    nearest: nearest(version),
                });
            }
            outcome => outcome?,
        };
        for url in [format!("{base}.sig"), format!("{base}.{SHORT_KEY_ID}.sig")] {
            let signature = match fetcher.get_small(&url, SMALL_FILE_MAX).await {
                Err(DownloadError::NotFound { .. }) => continue,
                outcome => outcome?,
            };
            self.check_signature(fetcher, &sums, &signature).await?;
            return Ok(String::from_utf8_lossy(&sums).into_owned());
        }
        Err(ReleaseError::NoSignature {
            version: version.clone(),
            base: shown(self.base()),
        })
    }

    /// Checks the signature with the user's key file, or else with the cached key, the included one, or a
    /// downloaded one.
    async fn check_signature(
        &self,
        fetcher: &ReleaseClient,
        sums: &[u8],
        signature: &[u8],
    ) -> Result<(), ReleaseError> {
        // OpenPGP counts seconds in 32 bits.
        let now = u32::try_from(rehearse_nomad::owner::now_secs()).unwrap_or(u32::MAX);
        let verify = |key: &[u8]| -> Result<(), Box<SignatureError>> {
            let key = ReleaseKey::read(key, &self.fingerprint, now)?;
            Ok(key.verify(sums, signature)?)
        };
        if let Some(path) = &self.key_file {
            let key = fs::read(path).map_err(|source| ReleaseError::KeyFile {
                path: path.clone(),
                source,
            })?;
            return verify(&key)
                .map_err(|source| untrusted(format!("`{}`", path.display()), source));
        }
        let cache_file = self.cache()?.join("release-key.asc");
        let cached = match fs::read(&cache_file).ok().map(|key| verify(&key)) {
            Some(Ok(())) => return Ok(()),
            // If the signature does not match, another copy of the key cannot change that.
            Some(Err(source)) if source.is_mismatch() => {
                return Err(untrusted(format!("`{}`", cache_file.display()), source));
            }
            Some(Err(reason)) => Some(reason),
            None => None,
        };
        if !cached.as_ref().is_some_and(|reason| reason.is_revocation()) {
            match verify(INCLUDED_KEY) {
                Ok(()) => return Ok(()),
                // Only a newer copy of the key can help in the other cases: this one has expired, or lacks a subkey.
                Err(source) if source.is_caused_by_mirror() => {
                    return Err(untrusted("this program".to_owned(), source));
                }
                Err(source) if source.is_of_another_signer() => {
                    let newer = fetcher.get_small(&self.key_address, SMALL_FILE_MAX).await;
                    return match newer.ok().map(|key| verify(&key)) {
                        Some(Ok(())) => Ok(()),
                        _ => Err(untrusted("this program".to_owned(), source)),
                    };
                }
                Err(_) => {}
            }
        }
        let key = fetcher
            .get_small(&self.key_address, SMALL_FILE_MAX)
            .await
            .map_err(|source| ReleaseError::NoKey { cached, source })?;
        if ReleaseKey::read(&key, &self.fingerprint, now).is_ok() {
            fs::write(&cache_file, &key).map_err(disk("write", &cache_file))?;
        }
        verify(&key).map_err(|source| untrusted(shown(&self.key_address), source))
    }

    async fn lock(&self, folder: &Path, progress: OnProgress<'_>) -> Result<File, ReleaseError> {
        fs::create_dir_all(folder).map_err(disk("create", folder))?;
        // Never remove this file: two processes could then lock two different files with the same name.
        let path = folder.join(".lock");
        let file = File::create(&path).map_err(disk("create", &path))?;
        let since = Instant::now();
        let first = std::sync::Once::new();
        let waiting = || {
            first.call_once(|| at(progress, DownloadStage::Waiting));
            if let Some(received) = received_in(folder) {
                progress(DownloadProgress {
                    stage: DownloadStage::Downloading,
                    received,
                    total: None,
                });
            }
        };
        match files::lock_within(&file, self.lock_timeout, waiting).await {
            Ok(true) => Ok(file),
            Ok(false) => Err(ReleaseError::Locked {
                path,
                waited: since.elapsed(),
            }),
            Err(source) => Err(disk("lock", &path)(source)),
        }
    }

    fn cache(&self) -> Result<&Path, ReleaseError> {
        self.cache.as_deref().ok_or(ReleaseError::NoCache)
    }

    fn releases_of(&self, name: &str) -> Result<PathBuf, ReleaseError> {
        let mut releases = self.cache()?.join("releases");
        if name != NOMAD {
            releases.push(name);
        }
        Ok(releases)
    }

    fn folder(&self, name: &str, version: &Version, arch: Arch) -> Result<PathBuf, ReleaseError> {
        Ok(self.releases_of(name)?.join(format!("{version}/{arch}")))
    }

    fn base(&self) -> &str {
        self.base.trim_end_matches('/')
    }
}

fn at(progress: OnProgress<'_>, stage: DownloadStage) {
    progress(DownloadProgress {
        stage,
        received: 0,
        total: None,
    });
}

/// Returns how many bytes of the zip file another process has downloaded.
fn received_in(folder: &Path) -> Option<u64> {
    let mut files = fs::read_dir(folder).ok()?.flatten();
    let part = files.find(|file| file.path().extension().is_some_and(|end| end == "part"))?;
    Some(part.metadata().ok()?.len())
}

fn is_refusal(status: reqwest::StatusCode) -> bool {
    matches!(status.as_u16(), 401 | 403 | 407)
}

fn untrusted(origin: String, source: Box<SignatureError>) -> ReleaseError {
    ReleaseError::Untrusted { origin, source }
}

fn disk(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> ReleaseError {
    move |source| ReleaseError::Disk {
        action,
        path: path.to_owned(),
        source,
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    tokio::task::spawn_blocking(work)
        .await
        .expect("reading and unpacking do not panic")
}

/// Finds a file's checksum in the output of `sha256sum`.
fn sum_of(sums: &str, file: &str) -> Option<String> {
    sums.lines()
        .filter_map(|line| line.split_once(char::is_whitespace))
        .find(|(_, name)| name.trim_start().trim_start_matches('*') == file)
        .map(|(sum, _)| sum.to_ascii_lowercase())
        .filter(|sum| sum.len() == 64 && sum.bytes().all(|digit| digit.is_ascii_hexdigit()))
}

/// Lists the architectures in the checksums.
fn linux_builds(sums: &str, name: &str, version: &Version) -> String {
    let prefix = format!("{name}_{version}_linux_");
    let builds: Vec<String> = sums
        .split_whitespace()
        .filter_map(|word| word.strip_prefix(&prefix)?.strip_suffix(".zip"))
        .map(|arch| format!("`{arch}`"))
        .collect();
    if builds.is_empty() {
        "other systems".to_owned()
    } else {
        builds.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checksum_is_found_only_by_the_complete_name() {
        let sum = "a".repeat(64);
        let sums =
            format!("{sum}  nomad_1.8.3_linux_amd64.zip\nshort  nomad_1.8.3_linux_arm64.zip\n");
        assert_eq!(sum_of(&sums, "nomad_1.8.3_linux_amd64.zip"), Some(sum));
        assert_eq!(sum_of(&sums, "nomad_1.8.3_linux_arm64.zip"), None);
        assert_eq!(sum_of(&sums, "linux_amd64.zip"), None);
    }
}
