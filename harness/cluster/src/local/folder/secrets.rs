//! The secrets in a folder: keys, certificates, tokens and the licence.

use std::path::PathBuf;

use rehearse_nomad::client::Token;
use rehearse_nomad::tls::{self, CertificateAndKey, CertificateAuthority, LeafKind};

use super::{ClusterFolder, ClusterFolderError, private_file, private_folder};

/// The file with the licence, in the cluster's folder.
const LICENSE_FILE: &str = "license.hclic";
const RELAY_FILE: &str = "relay.json";

/// The port of a cluster's relay on 127.0.0.1, and the secret that it asks for.
#[derive(serde::Serialize, serde::Deserialize)]
pub(in crate::local) struct RelayAccess {
    pub port: u16,
    pub secret: String,
}

impl ClusterFolder {
    pub(in crate::local) fn write_relay(
        &self,
        access: &RelayAccess,
    ) -> Result<(), ClusterFolderError> {
        let text = serde_json::to_string(access).expect("a number and a text are JSON");
        private_file(&self.path.join(RELAY_FILE), &text)
    }

    /// Returns `None` if the cluster has no relay.
    pub(in crate::local) fn read_relay(&self) -> Option<RelayAccess> {
        serde_json::from_str(&self.read_text(&self.path.join(RELAY_FILE)).ok()?).ok()
    }

    /// Writes the secrets that exist before the agents start.
    pub(crate) fn write_secrets(
        &self,
        region: &str,
        authority: &CertificateAuthority,
        cli: &CertificateAndKey,
        gossip_key: &str,
    ) -> Result<(), ClusterFolderError> {
        let tls = self.tls_folder();
        private_folder(&tls)?;
        private_file(&tls.join(tls::CA_KEY_FILE), &authority.pair().key)?;
        self.write_cli(region, &authority.pair().certificate, cli)?;
        self.write_gossip_key(gossip_key)
    }

    pub(in crate::local) fn write_cli(
        &self,
        region: &str,
        authority: &str,
        cli: &CertificateAndKey,
    ) -> Result<(), ClusterFolderError> {
        let files = self.cli_files(region);
        private_file(&files.ca, authority)?;
        private_file(&files.certificate, &cli.certificate)?;
        private_file(&files.key, &cli.key)
    }

    /// Writes the licence.
    pub(crate) fn write_license(&self, text: &str) -> Result<(), ClusterFolderError> {
        private_file(&self.path.join(LICENSE_FILE), text)
    }

    /// Reads the licence; `None` if the cluster has none.
    pub(crate) fn read_license(&self) -> Result<Option<String>, ClusterFolderError> {
        let path = self.path.join(LICENSE_FILE);
        path.exists().then(|| self.read_text(&path)).transpose()
    }

    pub(crate) fn write_gossip_key(&self, key: &str) -> Result<(), ClusterFolderError> {
        private_file(&self.path.join("gossip.key"), key)
    }

    pub(crate) fn read_gossip_key(&self) -> Result<String, ClusterFolderError> {
        self.read_text(&self.path.join("gossip.key"))
    }

    /// Reads the authority with its key.
    pub(crate) fn read_authority(&self) -> Result<CertificateAndKey, ClusterFolderError> {
        let tls = self.tls_folder();
        Ok(CertificateAndKey {
            certificate: self.read_text(&tls.join(tls::CA_FILE))?,
            key: self.read_text(&tls.join(tls::CA_KEY_FILE))?,
        })
    }

    /// Writes the management token.
    pub(crate) fn write_token(&self, token: &Token) -> Result<(), ClusterFolderError> {
        private_file(&self.token_file(), token.secret())
    }

    /// Reads the management token.
    pub(crate) fn read_token(&self) -> Result<Token, ClusterFolderError> {
        self.read_text(&self.token_file()).map(Token::new)
    }

    /// Returns whether there is a management token.
    pub(crate) fn has_token(&self) -> bool {
        self.token_file().exists()
    }

    /// Reads the certificates that a client needs: the authority's, and the command line's with its
    /// key.
    pub fn read_cli(
        &self,
        region: &str,
    ) -> Result<(String, CertificateAndKey), ClusterFolderError> {
        let files = self.cli_files(region);
        Ok((
            self.read_text(&files.ca)?,
            CertificateAndKey {
                certificate: self.read_text(&files.certificate)?,
                key: self.read_text(&files.key)?,
            },
        ))
    }

    /// Returns the path of the file with the management token.
    pub(crate) fn token_file(&self) -> PathBuf {
        self.path.join("management.token")
    }

    /// Returns the paths of the files that command lines need.
    pub fn cli_files(&self, region: &str) -> CliFiles {
        let (certificate, key) = tls::leaf_files(region, LeafKind::Cli);
        let tls = self.tls_folder();
        CliFiles {
            ca: tls.join(tls::CA_FILE),
            certificate: tls.join(certificate),
            key: tls.join(key),
        }
    }

    fn tls_folder(&self) -> PathBuf {
        self.path.join("tls")
    }
}

/// The files that command lines need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CliFiles {
    /// The authority's certificate.
    pub ca: PathBuf,
    /// The command line's certificate.
    pub certificate: PathBuf,
    pub key: PathBuf,
}
