//! Signs new certificates with the same authority, before the old ones expire. Old and new ones trust
//! each other, so the agents can be updated one by one.
//!
//! The authority and the gossip key stay the same. Every agent must trust a new authority before the
//! first one uses a certificate of it, and a running cluster changes its gossip key with
//! `nomad operator gossip keyring`. Neither can be done with files alone.

use std::io;
use std::path::{Path, PathBuf};

use rehearse_nomad::tls::{
    CA_FILE, CA_KEY_FILE, CertificateAndKey, CertificateAuthority, LeafKind, TlsError, leaf_files,
};
use time::OffsetDateTime;

use super::inspect::refusal;
use super::{folder_of, io_error, sign, write};
use crate::pki::CreateError;

/// Why the certificates were not renewed.
#[derive(Debug, thiserror::Error)]
pub enum RotateError {
    /// Files of the authority cannot be read.
    #[error("cannot read `{}`, which is needed to sign certificates", path.display())]
    Authority {
        path: PathBuf,
        /// The error of the operating system.
        #[source]
        source: io::Error,
    },
    /// The folder belongs to another region.
    #[error("`{}` has no certificate of region `{region}`: expected `{}`", dir.display(), file.display())]
    Region {
        dir: PathBuf,
        region: String,
        /// The file that was expected.
        file: PathBuf,
    },
    /// Agents would refuse certificates that this authority signs now.
    #[error("agents would reject the new certificates, so nothing was changed: {why}")]
    Refused {
        /// The problem with the first of them.
        why: String,
    },
    /// A certificate could not be signed.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// A file could not be written.
    #[error(transparent)]
    Write(#[from] CreateError),
}

/// Signs new certificates for servers, clients and the command line, valid from `now` on, and returns
/// their files. All new files are written before the first old one is replaced. If it was interrupted,
/// run it again.
///
/// Fails if the folder contains no authority of `rehearse` or `nomad tls`, or belongs to another region, or if a file
/// cannot be written.
pub fn rotate(dir: &Path, region: &str, now: OffsetDateTime) -> Result<Vec<PathBuf>, RotateError> {
    let pair = CertificateAndKey {
        certificate: read_authority_file(dir, CA_FILE)?,
        key: read_authority_file(dir, CA_KEY_FILE)?,
    };
    let authority = CertificateAuthority::of_pair(region, pair, now)?;
    let server = dir
        .join(folder_of(LeafKind::Server))
        .join(leaf_files(region, LeafKind::Server).0);
    if !server.is_file() {
        return Err(RotateError::Region {
            dir: dir.to_owned(),
            region: region.to_owned(),
            file: server,
        });
    }
    let mut files = Vec::new();
    for kind in [LeafKind::Server, LeafKind::Client, LeafKind::Cli] {
        let pair = sign(&authority, kind)?;
        let (certificate, key) = leaf_files(region, kind);
        let folder = dir.join(folder_of(kind));
        let signed = &authority.pair().certificate;
        if let Some(why) = refusal(signed, &pair.certificate, kind, region, now) {
            return Err(RotateError::Refused { why });
        }
        files.push((folder.join(certificate), pair.certificate));
        files.push((folder.join(key), pair.key));
    }
    for (path, text) in &files {
        let new_path = new_path_of(path);
        // Left by an interrupted rotation.
        drop(std::fs::remove_file(&new_path));
        write(&new_path, text)?;
    }
    for (path, _) in &files {
        std::fs::rename(new_path_of(path), path).map_err(io_error(path))?;
    }
    Ok(files.into_iter().map(|(path, _)| path).collect())
}

fn read_authority_file(dir: &Path, name: &str) -> Result<String, RotateError> {
    let path = dir.join("ca").join(name);
    std::fs::read_to_string(&path).map_err(|source| RotateError::Authority { path, source })
}

fn new_path_of(path: &Path) -> PathBuf {
    path.with_extension("pem.new")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pki::{create, inspect};

    #[test]
    fn only_certificates_are_renewed_and_their_authority_stays() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        let now = OffsetDateTime::now_utc();
        create(&dir, "eu", now).unwrap();
        let read = |name: &str| std::fs::read_to_string(dir.join(name)).unwrap();
        let kept = [
            "ca/nomad-agent-ca.pem",
            "ca/nomad-agent-ca-key.pem",
            "gossip.key",
        ];
        let before: Vec<String> = kept.iter().map(|name| read(name)).collect();
        let leaf = read("servers/eu-server-nomad.pem");
        std::fs::write(dir.join("servers/eu-server-nomad.pem.new"), "half").unwrap();
        let later = now + time::Duration::days(200);
        let files = rotate(&dir, "eu", later).unwrap();
        assert_eq!(files.len(), 6);
        let after: Vec<String> = kept.iter().map(|name| read(name)).collect();
        assert_eq!(before, after);
        assert_ne!(leaf, read("servers/eu-server-nomad.pem"));
        let report = inspect(&dir, "eu", later);
        assert!(report.is_sound(), "{:?}", report.findings);
        let ends = report.certificates.iter().filter(|found| !found.authority);
        assert!(ends.clone().count() == 3 && ends.clone().all(|found| !found.not_after.is_empty()));
        assert!(!dir.join("servers/eu-server-nomad.pem.new").exists());
    }

    #[test]
    fn nothing_changes_without_the_key_or_for_another_region() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        let now = OffsetDateTime::now_utc();
        create(&dir, "eu", now).unwrap();
        let leaf = std::fs::read(dir.join("cli/eu-cli-nomad.pem")).unwrap();
        assert!(matches!(
            rotate(&dir, "global", now),
            Err(RotateError::Region { .. })
        ));
        // The key of another cluster's authority, then an authority that has expired.
        let (key, other) = (
            dir.join("ca/nomad-agent-ca-key.pem"),
            scratch.path().join("other"),
        );
        let own = std::fs::read(&key).unwrap();
        create(&other, "eu", now).unwrap();
        std::fs::copy(other.join("ca/nomad-agent-ca-key.pem"), &key).unwrap();
        let refused = |at| matches!(rotate(&dir, "eu", at), Err(RotateError::Refused { .. }));
        assert!(refused(now));
        std::fs::write(&key, own).unwrap();
        assert!(refused(now + time::Duration::days(20_000)));
        std::fs::remove_file(&key).unwrap();
        assert!(matches!(
            rotate(&dir, "eu", now),
            Err(RotateError::Authority { .. })
        ));
        assert_eq!(
            leaf,
            std::fs::read(dir.join("cli/eu-cli-nomad.pem")).unwrap()
        );
    }
}
