//! Certificates and the gossip key of a cluster on AWS, in a folder on the operator's machine. Layout
//! and names are those of `nomad tls`, so each tool can read the other's files.
//!
//! ```text
//! pki/ca/nomad-agent-ca.pem           the authority, with its key, which never leaves this folder
//! pki/servers/global-server-nomad.pem ... and -key.pem
//! pki/clients/global-client-nomad.pem
//! pki/cli/global-cli-nomad.pem
//! pki/gossip.key
//! pki/.gitignore                      keeps the whole folder out of Git
//! ```
//!
//! All agents of a role share one certificate: machines are replaced often, and Nomad checks only the
//! role's name.

mod inspect;
mod rotate;
mod tfvars;

use std::fs::{File, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::net::Ipv4Addr;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use rehearse_nomad::spec::{AgentName, AgentPlan, Arch, Role};
use rehearse_nomad::tls::{
    CA_FILE, CA_KEY_FILE, CertificateAndKey, CertificateAuthority, LeafKind, TlsError, leaf_files,
    new_gossip_key,
};
use time::OffsetDateTime;

pub use self::inspect::{Certificate, PkiFinding, PkiReport, inspect};
pub use self::rotate::{RotateError, rotate};
pub use self::tfvars::{TfvarsError, has_tfvar, read_tfvar, write_tfvars};

/// Name of the file with the gossip key.
pub(crate) const GOSSIP_FILE: &str = "gossip.key";

/// Why the folder could not be created.
#[derive(Debug, thiserror::Error)]
pub enum CreateError {
    /// The folder is not empty: a new authority would disconnect running agents.
    #[error("`{}` already exists, and may have a CA that agents trust", .0.display())]
    Exists(PathBuf),
    /// The region's name cannot be used in certificates.
    #[error("invalid region `{0}`: use lower-case letters, digits and dashes, e.g. `global`")]
    Region(String),
    /// A certificate could not be made.
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("cannot write `{}`", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The error of the operating system.
        #[source]
        source: io::Error,
    },
}

/// Checks a network from which operators reach the cluster's API, by the rules of the variable
/// `operator_cidrs` in `terraform/`.
///
/// Fails if it is not a valid network, or covers the whole internet.
pub fn operator_network(text: &str) -> Result<(), String> {
    match rehearse_nomad::spec::parse_network(text).map(|network| network.prefix_len()) {
        None => Err("expected a network in CIDR notation, e.g. `198.51.100.7/32`".to_owned()),
        Some(0) => {
            Err("a network of length 0 opens the cluster's API to the whole internet".to_owned())
        }
        Some(_) => Ok(()),
    }
}

/// Returns the folder for a kind of certificate.
pub(crate) fn folder_of(kind: LeafKind) -> &'static str {
    match kind {
        LeafKind::Server => "servers",
        LeafKind::Client => "clients",
        LeafKind::Cli => "cli",
    }
}

/// Creates the folder with a new authority, its certificates and a gossip key, valid from `now` on. If
/// it fails, no folder is left.
///
/// Fails if the folder is not empty, the region's name is invalid, or a file cannot be written.
pub fn create(dir: &Path, region: &str, now: OffsetDateTime) -> Result<(), CreateError> {
    let has_valid_characters = region
        .chars()
        .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
    if region.is_empty() || region.starts_with('-') || !has_valid_characters {
        return Err(CreateError::Region(region.to_owned()));
    }
    let occupied = std::fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some());
    if occupied || dir.is_file() {
        return Err(CreateError::Exists(dir.to_owned()));
    }
    let partial = partial_path(dir);
    let made = fill(&partial, region, now).and_then(|()| {
        // An empty folder is replaced.
        std::fs::rename(&partial, dir).map_err(io_error(dir))
    });
    if made.is_err() {
        drop(std::fs::remove_dir_all(&partial));
    }
    made
}

fn partial_path(dir: &Path) -> PathBuf {
    let name = dir.file_name().unwrap_or_default().to_string_lossy();
    dir.with_file_name(format!(".{name}.partial-{}", std::process::id()))
}

fn fill(dir: &Path, region: &str, now: OffsetDateTime) -> Result<(), CreateError> {
    let authority = CertificateAuthority::new(region, now)?;
    folder(dir)?;
    // The folder is new, so this hides no file of the user.
    write(&dir.join(".gitignore"), "*\n")?;
    write_pair(&dir.join("ca"), (CA_FILE, CA_KEY_FILE), authority.pair())?;
    for kind in [LeafKind::Server, LeafKind::Client, LeafKind::Cli] {
        let pair = sign(&authority, kind)?;
        let (certificate, key) = leaf_files(region, kind);
        write_pair(&dir.join(folder_of(kind)), (&certificate, &key), &pair)?;
    }
    write(&dir.join(GOSSIP_FILE), &format!("{}\n", new_gossip_key()))
}

/// Signs a certificate. That of agents is for all of a role: it contains the role's name, and no address of a machine.
fn sign(authority: &CertificateAuthority, kind: LeafKind) -> Result<CertificateAndKey, TlsError> {
    let role = match kind {
        LeafKind::Server => Role::Server,
        LeafKind::Client => Role::Client,
        LeafKind::Cli => return authority.cli_leaf(),
    };
    authority.agent_leaf(&AgentPlan {
        name: AgentName(role.to_string()),
        role,
        region: None,
        address: Ipv4Addr::LOCALHOST,
        arch: Arch::Amd64,
    })
}

fn write_pair(
    dir: &Path,
    (certificate, key): (&str, &str),
    pair: &CertificateAndKey,
) -> Result<(), CreateError> {
    folder(dir)?;
    write(&dir.join(certificate), &pair.certificate)?;
    write(&dir.join(key), &pair.key)
}

fn folder(dir: &Path) -> Result<(), CreateError> {
    std::fs::create_dir_all(dir).map_err(io_error(dir))?;
    std::fs::set_permissions(dir, Permissions::from_mode(0o700)).map_err(io_error(dir))
}

/// Writes a new file that only its owner can read, also while it is being written.
pub(super) fn write(path: &Path, text: &str) -> Result<(), CreateError> {
    let mut file: File = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)
        .map_err(io_error(path))?;
    file.write_all(text.as_bytes())
        .and_then(|()| file.sync_all())
        .map_err(io_error(path))
}

fn io_error(path: &Path) -> impl FnOnce(std::io::Error) -> CreateError {
    move |source| CreateError::Io {
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        std::fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn operator_networks_follow_the_rules_of_terraform() {
        for good in ["198.51.100.7/32", "10.0.0.0/8", "2001:db8::/32"] {
            assert_eq!(operator_network(good), Ok(()), "{good}");
        }
        for (bad, why) in [
            ("foo", "expected a network in CIDR notation"),
            ("10.0.0.1", "expected a network"),
            ("10.0.0.0/33", "expected a network"),
            ("10.0.0/8", "expected a network"),
            ("10.0.0.0/+8", "expected a network"),
            ("0.0.0.0/0", "whole internet"),
            ("::/0", "whole internet"),
        ] {
            let error = operator_network(bad).unwrap_err();
            assert!(error.contains(why), "{bad}: {error}");
        }
    }

    #[test]
    fn the_folder_is_private_and_has_the_names_of_nomad_tls() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        create(&dir, "eu", OffsetDateTime::now_utc()).unwrap();
        for name in [
            "ca/nomad-agent-ca.pem",
            "ca/nomad-agent-ca-key.pem",
            "servers/eu-server-nomad.pem",
            "servers/eu-server-nomad-key.pem",
            "clients/eu-client-nomad.pem",
            "clients/eu-client-nomad-key.pem",
            "cli/eu-cli-nomad.pem",
            "cli/eu-cli-nomad-key.pem",
            "gossip.key",
        ] {
            assert_eq!(mode(&dir.join(name)), 0o600, "{name}");
        }
        assert_eq!(mode(&dir), 0o700);
        assert_eq!(mode(&dir.join("ca")), 0o700);
        let left: Vec<_> = std::fs::read_dir(scratch.path()).unwrap().collect();
        assert_eq!(left.len(), 1, "nothing partial is left");
    }

    #[test]
    fn an_authority_is_never_overwritten() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        create(&dir, "global", OffsetDateTime::now_utc()).unwrap();
        let before = std::fs::read(dir.join("ca/nomad-agent-ca.pem")).unwrap();
        assert!(matches!(
            create(&dir, "global", OffsetDateTime::now_utc()),
            Err(CreateError::Exists(_))
        ));
        assert_eq!(
            std::fs::read(dir.join("ca/nomad-agent-ca.pem")).unwrap(),
            before
        );
        assert!(matches!(
            create(
                &scratch.path().join("x"),
                "EU west",
                OffsetDateTime::now_utc()
            ),
            Err(CreateError::Region(_))
        ));
    }

    #[test]
    fn an_empty_folder_is_filled() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().join("pki");
        std::fs::create_dir(&dir).unwrap();
        create(&dir, "global", OffsetDateTime::now_utc()).unwrap();
        assert!(dir.join("gossip.key").is_file());
    }
}
