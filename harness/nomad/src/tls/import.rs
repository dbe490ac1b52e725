//! Opens an authority that another program may have created, for `rehearse pki rotate`.

use rcgen::{Issuer, KeyPair};
use time::OffsetDateTime;

use super::{CertificateAndKey, CertificateAuthority, SEC1_HEAD, TlsError};

impl CertificateAuthority {
    /// Opens an existing authority, created here or by `nomad tls ca create`. The certificates that it
    /// signs are valid from `now` on.
    ///
    /// Fails if the files do not contain an authority with a P-256 key.
    pub fn of_pair(
        region: &str,
        pair: CertificateAndKey,
        now: OffsetDateTime,
    ) -> Result<Self, TlsError> {
        let failed = |source| TlsError {
            what: "CA from its files".to_owned(),
            source,
        };
        let key = key_of_pem(&pair.key).map_err(failed)?;
        let issuer = Issuer::from_ca_cert_pem(&pair.certificate, key).map_err(failed)?;
        Ok(Self {
            pair,
            region: region.to_owned(),
            issuer,
            now,
        })
    }
}

/// Parses a P-256 key in the format of `sec1_pem` and `nomad tls`. The library only supports PKCS #8,
/// so the key is converted.
fn key_of_pem(pem: &str) -> Result<KeyPair, rcgen::Error> {
    const HEAD: [u8; 36] = [
        0x30, 0x81, 0x87, 0x02, 0x01, 0x00, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d,
        0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07, 0x04, 0x6d, 0x30,
        0x6b, 0x02, 0x01, 0x01, 0x04, 0x20,
    ];
    let body: String = pem
        .lines()
        .filter(|line| !line.starts_with("-----"))
        .collect();
    let der = base64::Engine::decode(&base64::engine::general_purpose::STANDARD, body.trim())
        .map_err(|_| rcgen::Error::CouldNotParseKeyPair)?;
    if !pem.contains("BEGIN EC PRIVATE KEY") {
        return KeyPair::try_from(der);
    }
    // The parts of SEC 1 are the head, the private number, the curve and the public point. Each has a
    // fixed length for this curve.
    let parts =
        (der.len() == 121 && der.starts_with(&SEC1_HEAD)).then(|| (&der[7..39], &der[51..]));
    let (number, point) = parts.ok_or(rcgen::Error::CouldNotParseKeyPair)?;
    KeyPair::try_from([HEAD.as_slice(), number, point].concat())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::tests::{authority, handshake, server};

    #[test]
    fn a_reopened_authority_signs_certificates_that_are_trusted() {
        let first = authority("eu");
        let again =
            CertificateAuthority::of_pair("eu", first.pair().clone(), OffsetDateTime::now_utc());
        let again = again.unwrap();
        let (old, new) = (
            first.cli_leaf().unwrap(),
            again.agent_leaf(&server()).unwrap(),
        );
        let ca = &first.pair().certificate;
        handshake(ca, &new, &old, "server.eu.nomad").unwrap();
        let other = authority("eu");
        let mixed = CertificateAndKey {
            certificate: ca.clone(),
            key: other.pair().key.clone(),
        };
        let wrong = CertificateAuthority::of_pair("eu", mixed, OffsetDateTime::now_utc()).unwrap();
        let leaf = wrong.agent_leaf(&server()).unwrap();
        assert!(handshake(ca, &leaf, &old, "server.eu.nomad").is_err());
        let broken = CertificateAndKey {
            certificate: ca.clone(),
            key: "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n".to_owned(),
        };
        assert!(CertificateAuthority::of_pair("eu", broken, OffsetDateTime::now_utc()).is_err());
    }
}
