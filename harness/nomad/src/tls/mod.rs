//! Creates one certificate authority for each cluster, and one certificate for each agent. They have
//! the same format as those of `nomad tls` (`helper/tlsutil/generate.go`), so the same files work with
//! every version. The command `nomad tls` itself only exists since 1.4.5 and 1.5.0. No input or output
//! happens here.

#[cfg(feature = "cli")]
mod import;
mod reopen;

use std::net::Ipv4Addr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, SanType, SerialNumber,
};
use time::{Duration, OffsetDateTime};

use crate::spec::{AgentPlan, Role};

/// The authority's certificate.
pub const CA_FILE: &str = "nomad-agent-ca.pem";
/// The authority's key.
pub const CA_KEY_FILE: &str = "nomad-agent-ca-key.pem";

/// Validity of the authority (`nomad tls ca create -days`, by default 1825).
const CA_LIFE: Duration = Duration::days(1825);
/// Validity of other certificates (`nomad tls cert create -days`, by default 365).
const LEAF_LIFE: Duration = Duration::days(365);
/// Certificates are valid from this long before their creation, because the clock of the virtual
/// machine that runs the containers may be slower.
const CLOCK_LAG_MAX: Duration = Duration::hours(1);
/// The first bytes of a P-256 key in SEC 1 (RFC 5915): a structure of 119 bytes, version 1, a number of
/// 32 bytes.
const SEC1_HEAD: [u8; 7] = [0x30, 0x77, 0x02, 0x01, 0x01, 0x04, 0x20];

/// Why a certificate could not be created.
#[derive(Debug, thiserror::Error)]
#[error("cannot create the {what}")]
pub struct TlsError {
    what: String,
    #[source]
    source: rcgen::Error,
}

/// The user of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeafKind {
    /// A server, which may use Raft.
    Server,
    Client,
    /// The command line and this harness. The certificate contains only names.
    Cli,
}

impl LeafKind {
    fn as_str(self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Client => "client",
            Self::Cli => "cli",
        }
    }
}

impl From<Role> for LeafKind {
    fn from(role: Role) -> Self {
        match role {
            Role::Server => Self::Server,
            Role::Client => Self::Client,
        }
    }
}

/// Returns the names of the files with the certificate and the key, as `nomad tls cert create` uses
/// them.
pub fn leaf_files(region: &str, kind: LeafKind) -> (String, String) {
    let stem = format!("{region}-{}-nomad", kind.as_str());
    (format!("{stem}.pem"), format!("{stem}-key.pem"))
}

/// A certificate and its private key, as PEM files. The key is SEC 1 (`EC PRIVATE KEY`).
#[derive(Clone)]
pub struct CertificateAndKey {
    pub certificate: String,
    /// The private key. It is a secret.
    pub key: String,
}

impl std::fmt::Debug for CertificateAndKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pair")
            .field("certificate", &self.certificate)
            .finish_non_exhaustive()
    }
}

/// The authority of a cluster, which can sign certificates.
pub struct CertificateAuthority {
    pair: CertificateAndKey,
    region: String,
    issuer: Issuer<'static, KeyPair>,
    now: OffsetDateTime,
}

impl CertificateAuthority {
    /// Creates a new authority for the agents of `region`, valid from `now` on.
    ///
    /// Fails if the system has no random numbers.
    pub fn new(region: &str, now: OffsetDateTime) -> Result<Self, TlsError> {
        let failed = |source| TlsError {
            what: "certificate authority".to_owned(),
            source,
        };
        let key = new_key().map_err(failed)?;
        let serial = serial();
        let mut params = CertificateParams::default();
        params.distinguished_name =
            named(&format!("Nomad Agent CA {}", u128::from_be_bytes(serial)));
        params.serial_number = Some(SerialNumber::from_slice(&serial));
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![
            KeyUsagePurpose::KeyCertSign,
            KeyUsagePurpose::CrlSign,
            KeyUsagePurpose::DigitalSignature,
        ];
        params.not_before = now - CLOCK_LAG_MAX;
        params.not_after = now + CA_LIFE;
        let certificate = params.self_signed(&key).map_err(failed)?;
        let pair = CertificateAndKey {
            certificate: certificate.pem(),
            key: sec1_pem(&key),
        };
        Ok(Self {
            pair,
            region: region.to_owned(),
            issuer: Issuer::new(params, key),
            now,
        })
    }

    /// Returns the authority's own certificate and key.
    pub fn pair(&self) -> &CertificateAndKey {
        &self.pair
    }

    /// Creates an agent's certificate. It contains the name of its role in its region, its own name,
    /// `localhost` and its address.
    ///
    /// Fails if the system has no random numbers.
    pub fn agent_leaf(&self, agent: &AgentPlan) -> Result<CertificateAndKey, TlsError> {
        let mut addresses = vec![Ipv4Addr::LOCALHOST, agent.address];
        // Certificates for a real cluster contain no other address.
        addresses.dedup();
        let region = agent.region.as_deref().unwrap_or(&self.region);
        self.leaf(region, agent.role.into(), agent.name.as_str(), &addresses)
    }

    /// Creates the certificate for command lines and this harness.
    ///
    /// Fails if the system has no random numbers.
    pub fn cli_leaf(&self) -> Result<CertificateAndKey, TlsError> {
        self.leaf(&self.region, LeafKind::Cli, "", &[])
    }

    fn leaf(
        &self,
        region: &str,
        kind: LeafKind,
        own: &str,
        addresses: &[Ipv4Addr],
    ) -> Result<CertificateAndKey, TlsError> {
        let role = kind.as_str();
        let name = format!("{role}.{region}.nomad");
        let mut names = vec![name.clone()];
        // `nomad tls` also adds the name for `global` to servers and clients of other regions.
        if region != "global" && kind != LeafKind::Cli {
            names.push(format!("{role}.global.nomad"));
        }
        if !own.is_empty() {
            names.extend([own.to_owned(), "localhost".to_owned()]);
        }
        // Agents are clients and servers of connections, so both usages are needed.
        let usages = [
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        self.sign(&name, names, addresses, &usages)
            .map_err(|source| TlsError {
                what: format!("certificate of `{name}`"),
                source,
            })
    }

    /// Creates the certificate for another server than Nomad, with these names.
    ///
    /// Fails if the system has no random numbers, or a name is invalid.
    pub fn server_leaf(&self, names: Vec<String>) -> Result<CertificateAndKey, TlsError> {
        let name = names.first().cloned().unwrap_or_default();
        let signed = self.sign(&name, names, &[], &[ExtendedKeyUsagePurpose::ServerAuth]);
        signed.map_err(|source| TlsError {
            what: format!("certificate of `{name}`"),
            source,
        })
    }

    /// Creates the certificate of Consul or Vault, for both ends of a connection. It is also valid on this machine.
    pub fn companion_leaf(
        &self,
        names: &[&str],
        address: Ipv4Addr,
    ) -> Result<CertificateAndKey, TlsError> {
        let all = names
            .iter()
            .chain(&["localhost"])
            .map(|name| (*name).to_owned())
            .collect();
        let usages = [
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        let signed = self.sign(names[0], all, &[Ipv4Addr::LOCALHOST, address], &usages);
        signed.map_err(|source| TlsError {
            what: format!("certificate of `{}`", names[0]),
            source,
        })
    }

    fn sign(
        &self,
        name: &str,
        names: Vec<String>,
        addresses: &[Ipv4Addr],
        usages: &[ExtendedKeyUsagePurpose],
    ) -> Result<CertificateAndKey, rcgen::Error> {
        let mut params = CertificateParams::new(names)?;
        for &address in addresses {
            params
                .subject_alt_names
                .push(SanType::IpAddress(address.into()));
        }
        params.distinguished_name = named(name);
        params.serial_number = Some(SerialNumber::from_slice(&serial()));
        params.key_usages = vec![
            KeyUsagePurpose::DigitalSignature,
            KeyUsagePurpose::KeyEncipherment,
        ];
        params.extended_key_usages = usages.to_vec();
        params.use_authority_key_identifier_extension = true;
        params.not_before = self.now - CLOCK_LAG_MAX;
        params.not_after = self.now + LEAF_LIFE;
        let key = new_key()?;
        let certificate = params.signed_by(&key, &self.issuer)?;
        Ok(CertificateAndKey {
            certificate: certificate.pem(),
            key: sec1_pem(&key),
        })
    }
}

/// Returns a new key for the gossip of Nomad or Consul.
pub fn new_gossip_key() -> String {
    STANDARD.encode(rand::random::<[u8; 32]>())
}

/// Returns a new ECDSA P-256 key, because Nomad's TLS code refuses Ed25519.
fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// Returns 128 random bits. The highest bit is 0, because the number must be positive.
fn serial() -> [u8; 16] {
    let mut serial: [u8; 16] = rand::random();
    serial[0] &= 0x7f;
    serial
}

fn named(common_name: &str) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    name.push(DnType::CommonName, common_name);
    name
}

/// Formats a P-256 key like `nomad tls`: SEC 1, with the PEM label `EC PRIVATE KEY`.
///
/// `rcgen` only writes PKCS #8, so the private number is taken from there. For a single curve, the SEC
/// 1 structure has a fixed format (RFC 5915). OpenSSL and Go require the curve and the public point in
/// it.
fn sec1_pem(key: &KeyPair) -> String {
    const CURVE: [u8; 12] = [
        0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07,
    ];
    const POINT: [u8; 5] = [0xa1, 0x44, 0x03, 0x42, 0x00];
    let pkcs8 = key.serialized_der();
    let number = pkcs8
        .windows(SEC1_HEAD.len() - 2)
        .position(|window| window == &SEC1_HEAD[2..])
        .and_then(|at| pkcs8.get(at + 5..at + 37))
        .expect("a P-256 key in PKCS #8 has version 1 and a number of 32 bytes inside");
    let der = [&SEC1_HEAD, number, &CURVE, &POINT, key.public_key_raw()].concat();
    debug_assert_eq!(der.len(), 121, "RFC 5915 for P-256");
    let text = STANDARD.encode(der);
    let mut pem = String::from("-----BEGIN EC PRIVATE KEY-----\n");
    for chunk in text.as_bytes().chunks(64) {
        pem.push_str(std::str::from_utf8(chunk).expect("base64 is ASCII"));
        pem.push('\n');
    }
    pem.push_str("-----END EC PRIVATE KEY-----\n");
    pem
}

/// Returns the cryptography for all TLS connections.
#[expect(
    deprecated,
    reason = "it lacks post-quantum algorithms, but `aws-lc-rs` is too large for the agent program"
)]
pub fn provider() -> std::sync::Arc<rustls::crypto::CryptoProvider> {
    std::sync::Arc::new(rustls::crypto::ring::default_provider())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{AgentName, Arch};

    pub(super) fn authority(region: &str) -> CertificateAuthority {
        CertificateAuthority::new(region, OffsetDateTime::now_utc()).unwrap()
    }

    pub(super) fn server() -> AgentPlan {
        AgentPlan {
            name: AgentName::new(Role::Server, 1),
            role: Role::Server,
            region: None,
            address: Ipv4Addr::new(10, 84, 3, 11),
            arch: Arch::Amd64,
        }
    }

    /// Does a TLS handshake in memory. The client expects `name` in the server's certificate.
    pub(super) fn handshake(
        ca: &str,
        listener: &CertificateAndKey,
        dialler: &CertificateAndKey,
        name: &str,
    ) -> Result<(), rustls::Error> {
        use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject as _};
        let provider = crate::tls::provider();
        let chain = |pair: &CertificateAndKey| {
            vec![CertificateDer::from_pem_slice(pair.certificate.as_bytes()).unwrap()]
        };
        let key =
            |pair: &CertificateAndKey| PrivateKeyDer::from_pem_slice(pair.key.as_bytes()).unwrap();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(ca.as_bytes()).unwrap())?;
        let roots = std::sync::Arc::new(roots);
        let verifier = rustls::server::WebPkiClientVerifier::builder_with_provider(
            roots.clone(),
            provider.clone(),
        )
        .build()
        .unwrap();
        let server = rustls::ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain(listener), key(listener))?;
        let client = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain(dialler), key(dialler))?;
        let name = ServerName::try_from(name.to_owned()).unwrap();
        let mut client = rustls::ClientConnection::new(client.into(), name)?;
        let mut server = rustls::ServerConnection::new(server.into())?;
        for _ in 0..4 {
            let mut wire = Vec::new();
            client.write_tls(&mut wire).unwrap();
            server.read_tls(&mut wire.as_slice()).unwrap();
            server.process_new_packets()?;
            let mut wire = Vec::new();
            server.write_tls(&mut wire).unwrap();
            client.read_tls(&mut wire.as_slice()).unwrap();
            client.process_new_packets()?;
        }
        assert!(!client.is_handshaking() && !server.is_handshaking());
        Ok(())
    }

    #[test]
    fn an_agents_certificate_contains_its_role_name_and_address() {
        let authority = authority("global");
        let agent = authority.agent_leaf(&server()).unwrap();
        let cli = authority.cli_leaf().unwrap();
        for name in [
            "server.global.nomad",
            "server-1",
            "localhost",
            "127.0.0.1",
            "10.84.3.11",
        ] {
            handshake(&authority.pair().certificate, &agent, &cli, name).unwrap();
        }
        for name in ["client.global.nomad", "server-2", "10.84.3.12"] {
            handshake(&authority.pair().certificate, &agent, &cli, name).unwrap_err();
        }
    }

    #[test]
    fn the_certificate_of_another_server_contains_only_its_names() {
        let authority = authority("global");
        let names = ["ec2.us-east-2.amazonaws.com", "ec2.us-east-1.amazonaws.com"];
        let leaf = authority
            .server_leaf(names.map(str::to_owned).into())
            .unwrap();
        let cli = authority.cli_leaf().unwrap();
        for name in names {
            handshake(&authority.pair().certificate, &leaf, &cli, name).unwrap();
        }
        for name in ["server.global.nomad", "ec2.eu-west-1.amazonaws.com"] {
            handshake(&authority.pair().certificate, &leaf, &cli, name).unwrap_err();
        }
    }

    #[test]
    fn certificates_of_another_cluster_are_refused() {
        let (ours, theirs) = (authority("global"), authority("global"));
        let agent = ours.agent_leaf(&server()).unwrap();
        let foreign = theirs.cli_leaf().unwrap();
        let name = "server.global.nomad";
        handshake(&ours.pair().certificate, &agent, &foreign, name).unwrap_err();
        handshake(&theirs.pair().certificate, &agent, &foreign, name).unwrap_err();
    }

    #[test]
    fn certificates_have_the_format_of_nomad_tls() {
        use x509_parser::prelude::{FromDer as _, X509Certificate, parse_x509_pem};
        let authority = authority("eu");
        let (_, pem) = parse_x509_pem(authority.pair().certificate.as_bytes()).unwrap();
        let (_, ca) = X509Certificate::from_der(&pem.contents).unwrap();
        assert!(ca.is_ca());
        assert!(ca.subject().to_string().starts_with("CN=Nomad Agent CA "));
        let usage = ca.key_usage().unwrap().unwrap().value;
        assert!(usage.key_cert_sign() && usage.crl_sign() && usage.digital_signature());

        let leaf = authority.agent_leaf(&server()).unwrap();
        assert!(leaf.key.starts_with("-----BEGIN EC PRIVATE KEY-----\n"));
        let (_, pem) = parse_x509_pem(leaf.certificate.as_bytes()).unwrap();
        let (_, leaf) = X509Certificate::from_der(&pem.contents).unwrap();
        assert_eq!(leaf.issuer(), ca.subject());
        let usage = leaf.key_usage().unwrap().unwrap().value;
        assert!(usage.digital_signature() && usage.key_encipherment());
        let extended = leaf.extended_key_usage().unwrap().unwrap().value;
        assert!(extended.server_auth && extended.client_auth);
        let san = leaf.subject_alternative_name().unwrap().unwrap().value;
        let names: Vec<String> = san.general_names.iter().map(ToString::to_string).collect();
        assert_eq!(
            names,
            [
                "DNSName(server.eu.nomad)",
                "DNSName(server.global.nomad)",
                "DNSName(server-1)",
                "DNSName(localhost)",
                "IPAddress(7f:00:00:01)",
                "IPAddress(0a:54:03:0b)",
            ]
        );
    }

    #[test]
    fn one_authority_signs_for_all_regions_and_regions_are_distinguished() {
        let authority = authority("east");
        let west = AgentPlan {
            region: Some("west".to_owned()),
            ..server()
        };
        let (ca, west) = (
            &authority.pair().certificate,
            authority.agent_leaf(&west).unwrap(),
        );
        let east = authority.agent_leaf(&server()).unwrap();
        // A server connects to one of another region, which must not count as one of its own.
        handshake(ca, &west, &east, "server.west.nomad").unwrap();
        handshake(ca, &west, &east, "server.east.nomad").unwrap_err();
        handshake(ca, &east, &west, "server.east.nomad").unwrap();
    }

    #[test]
    fn files_have_the_same_names_as_with_nomad_tls() {
        let names = leaf_files("global", LeafKind::Server);
        assert_eq!(names.0, "global-server-nomad.pem");
        assert_eq!(names.1, "global-server-nomad-key.pem");
        assert_eq!(leaf_files("eu", LeafKind::Cli).0, "eu-cli-nomad.pem");
    }
}
