//! The certificates of this agent. They can be reloaded while it is running.
//!
//! As in Nomad, one certificate is used for HTTPS and RPC. Both sides of all RPC connections check that
//! the other certificate was signed by an authority in `ca_file`. With `verify_server_hostname`,
//! outgoing RPC also checks the name `server.<region>.nomad`. With `verify_https_client`, HTTPS
//! requires a client certificate.

use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, ServerConfig,
    SignatureScheme,
};

use crate::plant::{self, Plant};

/// The settings in the block `tls` that connections need.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsSettings {
    /// Use HTTPS instead of HTTP.
    pub http: bool,
    /// Use mutual TLS for RPC.
    pub rpc: bool,
    /// Outgoing RPC verifies `server.<region>.nomad`, and Raft requires this name from callers.
    pub verify_server_hostname: bool,
    /// HTTPS requires a client certificate.
    pub verify_https_client: bool,
    /// The PEM file of the authority.
    pub ca_file: PathBuf,
    /// The PEM file of this agent's certificate.
    pub cert_file: PathBuf,
    /// The PEM file of its key.
    pub key_file: PathBuf,
    /// The region, for the verified name.
    pub region: String,
}

/// Why the settings cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("cannot read `{key}` file `{path}`")]
    Read {
        /// The configuration key of the file.
        key: &'static str,
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    /// The content of a file is not valid.
    #[error("`{key}` file `{path}`: {problem}")]
    Content {
        /// The configuration key of the file.
        key: &'static str,
        path: PathBuf,
        problem: String,
    },
    /// The certificate does not match the key, or the authority is not valid.
    #[error("certificate `{path}` cannot be used: {source}")]
    Unusable {
        path: PathBuf,
        #[source]
        source: rustls::Error,
    },
}

impl TlsError {
    /// Returns whether the authority's file is the one that cannot be used.
    pub fn is_of_authority(&self) -> bool {
        matches!(self, Self::Read { key, .. } | Self::Content { key, .. } if *key == "ca_file")
    }
}

/// The content of the files.
#[derive(Debug)]
struct Material {
    /// The trusted authorities.
    roots: Arc<RootCertStore>,
    rpc: Arc<ServerConfig>,
    https: Arc<ServerConfig>,
    client: Arc<ClientConfig>,
}

/// The certificates of this agent that are currently used.
#[derive(Debug)]
pub struct Tls {
    settings: TlsSettings,
    current: RwLock<Arc<Material>>,
}

impl Tls {
    /// Reads the files.
    ///
    /// Fails if a file is missing or not valid, or if Nomad does not support its key (Ed25519).
    pub fn load(settings: TlsSettings) -> Result<Self, TlsError> {
        let roots = Arc::new(read_roots(&settings.ca_file)?);
        let current = RwLock::new(Arc::new(Material::read(&settings, roots)?));
        Ok(Self { settings, current })
    }

    /// Reads the files again. New connections then use the new certificates. After an error, the old
    /// ones are still used.
    pub fn reload(&self) -> Result<(), TlsError> {
        let mut roots = Arc::new(read_roots(&self.settings.ca_file)?);
        if plant::is(Plant::AuthorityNotReloaded) {
            roots = Arc::clone(&self.material().roots);
        }
        let fresh = Arc::new(Material::read(&self.settings, roots)?);
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = fresh;
        Ok(())
    }

    pub(crate) fn settings(&self) -> &TlsSettings {
        &self.settings
    }

    /// Returns the configuration for incoming RPC, which requires a client certificate.
    pub(super) fn rpc(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.material().rpc)
    }

    /// Returns the configuration for incoming HTTPS.
    pub(super) fn https(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.material().https)
    }

    /// Returns the configuration for outgoing RPC.
    pub(crate) fn client(&self) -> Arc<ClientConfig> {
        Arc::clone(&self.material().client)
    }

    /// Returns the name that must be in servers' certificates.
    pub(crate) fn server_name(&self) -> String {
        format!("server.{}.nomad", self.settings.region)
    }

    fn material(&self) -> Arc<Material> {
        Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Material {
    fn read(settings: &TlsSettings, roots: Arc<RootCertStore>) -> Result<Self, TlsError> {
        let provider = provider();
        let chain = read_chain("cert_file", &settings.cert_file)?;
        let key = read_key(&settings.key_file)?;
        let unusable = |source| TlsError::Unusable {
            path: settings.cert_file.clone(),
            source,
        };
        let server = |ask_client: bool| -> Result<Arc<ServerConfig>, TlsError> {
            let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
                .with_safe_default_protocol_versions()
                .map_err(unusable)?;
            let builder = if ask_client {
                builder.with_client_cert_verifier(client_verifier(settings, &roots, &provider)?)
            } else {
                builder.with_no_client_auth()
            };
            let config = builder
                .with_single_cert(chain.clone(), key.clone_key())
                .map_err(unusable)?;
            Ok(Arc::new(config))
        };
        let verifier = ServerVerifier::new(settings, &roots, &provider)?;
        let client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(unusable)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_auth_cert(chain.clone(), key.clone_key())
            .map_err(unusable)?;
        Ok(Self {
            rpc: server(true)?,
            https: server(settings.verify_https_client && !not_asked())?,
            client: Arc::new(client),
            roots,
        })
    }
}

fn client_verifier(
    settings: &TlsSettings,
    roots: &Arc<RootCertStore>,
    provider: &Arc<CryptoProvider>,
) -> Result<Arc<dyn rustls::server::danger::ClientCertVerifier>, TlsError> {
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), Arc::clone(provider));
    let verifier = if not_asked() {
        // Servers still send their own certificates, because Raft requires them.
        verifier.allow_unauthenticated()
    } else {
        verifier
    };
    verifier.build().map_err(|e| bad_ca(&settings.ca_file, &e))
}

fn not_asked() -> bool {
    plant::is(Plant::NoClientCertificate)
}

fn bad_ca(path: &Path, problem: &impl std::fmt::Display) -> TlsError {
    TlsError::Content {
        key: "ca_file",
        path: path.to_owned(),
        problem: problem.to_string(),
    }
}

fn read_file(key: &'static str, path: &Path) -> Result<Vec<u8>, TlsError> {
    std::fs::read(path).map_err(|source| TlsError::Read {
        key,
        path: path.to_owned(),
        source,
    })
}

fn read_chain(key: &'static str, path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let pem = read_file(key, path)?;
    let content = |problem: String| TlsError::Content {
        key,
        path: path.to_owned(),
        problem,
    };
    let chain = CertificateDer::pem_slice_iter(&pem)
        .collect::<Result<Vec<_>, _>>()
        .map_err(|e| content(e.to_string()))?;
    if chain.is_empty() {
        return Err(content("expected a PEM certificate, found none".to_owned()));
    }
    Ok(chain)
}

fn read_roots(path: &Path) -> Result<RootCertStore, TlsError> {
    let mut roots = RootCertStore::empty();
    for certificate in read_chain("ca_file", path)? {
        roots.add(certificate).map_err(|e| bad_ca(path, &e))?;
    }
    Ok(roots)
}

fn read_key(path: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    let pem = read_file("key_file", path)?;
    let content = |problem: String| TlsError::Content {
        key: "key_file",
        path: path.to_owned(),
        problem,
    };
    let key = PrivateKeyDer::from_pem_slice(&pem).map_err(|error| match error {
        pem::Error::NoItemsFound => content("expected a PEM private key, found none".to_owned()),
        error => content(error.to_string()),
    })?;
    let signer =
        rustls::crypto::ring::sign::any_supported_type(&key).map_err(|e| content(e.to_string()))?;
    // Nomad's TLS code only supports RSA and ECDSA (helper/tlsutil/config.go).
    if signer.algorithm() == rustls::SignatureAlgorithm::ED25519 {
        return Err(content(
            "unsupported signature algorithm Ed25519".to_owned(),
        ));
    }
    Ok(key)
}

/// Verifies the chains of servers' certificates. Names are only verified with `verify_server_hostname`.
#[derive(Debug)]
struct ServerVerifier {
    chain: Arc<WebPkiServerVerifier>,
    names: bool,
}

impl ServerVerifier {
    fn new(
        settings: &TlsSettings,
        roots: &Arc<RootCertStore>,
        provider: &Arc<CryptoProvider>,
    ) -> Result<Self, TlsError> {
        let chain =
            WebPkiServerVerifier::builder_with_provider(Arc::clone(roots), Arc::clone(provider))
                .build()
                .map_err(|e| bad_ca(&settings.ca_file, &e))?;
        Ok(Self {
            chain,
            names: settings.verify_server_hostname,
        })
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let verdict =
            self.chain
                .verify_server_cert(end_entity, intermediates, server_name, ocsp, now);
        // The chain is verified before the name, so if only the name is wrong, the chain is valid.
        match verdict {
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) if !self.names => Ok(ServerCertVerified::assertion()),
            other => other,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chain.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chain.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}

/// Returns the cryptography for all TLS connections.
#[expect(
    deprecated,
    reason = "it lacks post-quantum algorithms, but `aws-lc-rs` is too large for the agent program"
)]
pub(crate) fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
