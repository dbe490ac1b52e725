//! Opens an authority from its files, to sign more certificates for an existing cluster.

use rcgen::{
    BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256,
};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, PrivateSec1KeyDer};
use time::OffsetDateTime;

use super::{CertificateAndKey, CertificateAuthority, TlsError, named};

/// The bytes of a P-256 key in PKCS #8 before its private number, and between that and its public point
/// (RFC 5208, RFC 5915).
const HEAD: [u8; 36] = [
    0x30, 0x81, 0x87, 0x02, 0x01, 0x00, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02,
    0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07, 0x04, 0x6d, 0x30, 0x6b, 0x02,
    0x01, 0x01, 0x04, 0x20,
];
const POINT: [u8; 5] = [0xa1, 0x44, 0x03, 0x42, 0x00];

impl CertificateAuthority {
    /// Opens an authority that [`CertificateAuthority::new`] has created for `region`. The certificates that it
    /// signs are valid from `now` on.
    ///
    /// Fails if the files do not contain such an authority.
    pub fn reopen(
        region: &str,
        pair: CertificateAndKey,
        now: OffsetDateTime,
    ) -> Result<Self, TlsError> {
        let failed = |source| TlsError {
            what: "certificate authority from its files".to_owned(),
            source,
        };
        let key = key(&pair.key).ok_or_else(|| failed(rcgen::Error::CouldNotParseKeyPair))?;
        let name = common_name(&pair.certificate)
            .ok_or_else(|| failed(rcgen::Error::CouldNotParseCertificate))?;
        let mut params = CertificateParams::default();
        params.distinguished_name = named(&name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![
            KeyUsagePurpose::KeyCertSign,
            KeyUsagePurpose::CrlSign,
            KeyUsagePurpose::DigitalSignature,
        ];
        Ok(Self {
            pair,
            region: region.to_owned(),
            issuer: Issuer::new(params, key),
            now,
        })
    }
}

/// Reads a subject in the format of `named`: one set, whose only attribute is the common name.
fn common_name(pem: &str) -> Option<String> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).ok()?;
    let mut store = RootCertStore::empty();
    store.add(der).ok()?;

    let names = yasna::parse_der(&store.roots.first()?.subject, |set| {
        set.collect_set_of(|attribute| {
            attribute.read_sequence(|fields| {
                fields.next().read_oid()?;
                fields.next().read_utf8string()
            })
        })
    });
    names.ok()?.pop()
}

/// Parses a key in the format of `sec1_pem`, which has the number and the point at fixed positions.
fn key(pem: &str) -> Option<KeyPair> {
    let der = PrivateSec1KeyDer::from_pem_slice(pem.as_bytes()).ok()?;
    let sec1 = der.secret_sec1_der();
    let (number, point) = (sec1.get(7..39)?, sec1.get(56..121)?);
    let pkcs8 = [&HEAD, number, &POINT, point].concat();
    let der = PrivatePkcs8KeyDer::from(pkcs8);
    KeyPair::from_pkcs8_der_and_sign_algo(&der, &PKCS_ECDSA_P256_SHA256).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::tests::{handshake, server};

    #[test]
    fn certificates_of_a_reopened_authority_are_trusted() {
        let now = OffsetDateTime::now_utc();
        let first = CertificateAuthority::new("global", now).unwrap();
        let again = CertificateAuthority::reopen("global", first.pair().clone(), now).unwrap();
        let (old, new) = (
            first.cli_leaf().unwrap(),
            again.agent_leaf(&server()).unwrap(),
        );
        let ca = &first.pair().certificate;
        handshake(ca, &new, &old, "server.global.nomad").unwrap();
        // Certificates of another authority with the same name are refused.
        let foreign = CertificateAuthority::new("global", now)
            .unwrap()
            .cli_leaf()
            .unwrap();
        handshake(ca, &new, &foreign, "server.global.nomad").unwrap_err();
        let past = now - time::Duration::days(366);
        let expired = CertificateAuthority::reopen("global", first.pair().clone(), past).unwrap();
        let expired = expired.cli_leaf().unwrap();
        handshake(ca, &new, &expired, "server.global.nomad").unwrap_err();
    }

    #[test]
    fn other_files_are_refused() {
        let now = OffsetDateTime::now_utc();
        let pair = CertificateAuthority::new("global", now)
            .unwrap()
            .pair()
            .clone();
        let broken = CertificateAndKey {
            key: "no key".to_owned(),
            ..pair.clone()
        };
        assert!(CertificateAuthority::reopen("global", broken, now).is_err());
        let broken = CertificateAndKey {
            certificate: String::new(),
            ..pair
        };
        assert!(CertificateAuthority::reopen("global", broken, now).is_err());
    }
}
