//! Verifies the OpenPGP signature of a release's checksums.
//!
//! Only the *fingerprint* of the key is trusted. The key itself can come from anywhere.
//! These are the rules and their reasons:
//!
//! * Copies of the same key differ only in their self-signatures. For example, the copy of
//!   HashiCorp's key from 2021 expired on 2026-04-18. It was issued again with the same fingerprint,
//!   valid until 2030-03-01. If a file contains several copies, the newest valid self-signature counts.
//! * An *expired* copy is refused, even for signatures that were made before it expired: an attacker
//!   with a stolen old key can write any date into a signature, and a new copy is easy to download.
//!   (GnuPG accepts such signatures with exit code 0, so it is easy to miss that the key expired.)
//! * A *subkey* may sign (as with HashiCorp's key) if the primary key has bound it for signing, it has
//!   signed this binding in return, it was not revoked, and it was valid at the time of the signature.
//!   HashiCorp retired a subkey in 2022, and its earlier signatures are still valid.
//! * If the primary key is *revoked*, no signature is accepted, whatever the reason.
//! * MD5, SHA-1 and RIPEMD-160 are not accepted.

use pgp::composed::{Deserializable, DetachedSignature, SignedPublicKey, SignedPublicSubKey};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{Signature, SignatureType};
use pgp::types::{KeyDetails, Tag, Timestamp};

/// Why a signature or its key is refused.
#[derive(Debug, thiserror::Error)]
pub enum SignatureError {
    #[error("this is not an OpenPGP public key")]
    NotAKey(#[source] Option<pgp::errors::Error>),
    /// The file contains other keys.
    #[error("the key is `{}`, expected `{pinned}`", .seen.join("`, `"))]
    OtherKey {
        /// Fingerprints of the keys in the file.
        seen: Vec<String>,
        /// The fingerprint that is trusted.
        pinned: String,
    },
    #[error("the key `{pinned}` was revoked by its owner")]
    Revoked {
        /// The key's fingerprint.
        pinned: String,
    },
    /// This copy of the key has expired.
    #[error(
        "this copy of the key `{pinned}` expired on {on}; get a newer copy with the same fingerprint"
    )]
    Expired {
        /// The key's fingerprint.
        pinned: String,
        /// The day, e.g. `2026-04-18`.
        on: String,
    },
    #[error("this copy of the key `{pinned}` has no valid self-signature")]
    NoSelfSignature {
        /// The key's fingerprint.
        pinned: String,
    },
    #[error("this is not a detached OpenPGP signature")]
    NotASignature(#[source] Option<pgp::errors::Error>),
    #[error("the signature uses {hash}, which is not secure")]
    WeakHash {
        /// The hash's name.
        hash: String,
    },
    /// The signature was made by another key.
    #[error(
        "the signature was made by `{issuer}`, which is neither the key `{pinned}` nor a subkey of it"
    )]
    ByAnother {
        /// The key that made it, according to the signature.
        issuer: String,
        /// The key's fingerprint.
        pinned: String,
    },
    /// The subkey does not belong to the primary key, or is not (or no longer) allowed to sign.
    #[error("the subkey `{subkey}` that made the signature may not sign for `{pinned}`: {reason}")]
    BadSubkey {
        /// The subkey's fingerprint.
        subkey: String,
        /// The primary key's fingerprint.
        pinned: String,
        reason: &'static str,
    },
    #[error("the signature by `{signer}` does not match the file")]
    Mismatch {
        /// Fingerprint of the key or subkey.
        signer: String,
        /// The error of the library.
        #[source]
        source: pgp::errors::Error,
    },
}

impl SignatureError {
    /// Returns whether the signature was made for other data, or by another key with the same name.
    pub(super) fn is_mismatch(&self) -> bool {
        matches!(self, Self::Mismatch { .. })
    }

    pub(super) fn is_revocation(&self) -> bool {
        matches!(self, Self::Revoked { .. })
    }

    /// Returns whether the key is valid, but does not cover the signer.
    pub(super) fn is_of_another_signer(&self) -> bool {
        matches!(self, Self::ByAnother { .. } | Self::BadSubkey { .. })
    }

    /// Returns whether the problem is in the downloaded files, not in the key. Another mirror may have
    /// correct files.
    pub(super) fn is_caused_by_mirror(&self) -> bool {
        matches!(
            self,
            Self::Mismatch { .. } | Self::NotASignature(_) | Self::WeakHash { .. }
        )
    }
}

/// All copies of the trusted key, checked to be valid now.
#[derive(Debug)]
pub struct ReleaseKey {
    copies: Vec<SignedPublicKey>,
    pinned: String,
}

impl ReleaseKey {
    /// Reads a key file: armoured (with one or more blocks) or binary.
    ///
    /// `pinned` is the full fingerprint in upper-case hexadecimal, `now` seconds since 1970.
    ///
    /// Fails if it contains no key, only other keys, or an expired or revoked copy.
    pub fn read(file: &[u8], pinned: &str, now: u32) -> Result<Self, SignatureError> {
        let keys = parse_keys(file)?;
        let seen: Vec<String> = keys.iter().map(hex).collect();
        let copies: Vec<SignedPublicKey> =
            keys.into_iter().filter(|key| hex(key) == pinned).collect();
        if copies.is_empty() {
            return Err(SignatureError::OtherKey {
                seen,
                pinned: pinned.to_owned(),
            });
        }
        let key = Self {
            copies,
            pinned: pinned.to_owned(),
        };
        key.check_usable(now)?;
        Ok(key)
    }

    /// Checks a detached signature of `data`.
    ///
    /// Fails if the signature was not made by the trusted key or by one of its signing subkeys, or if the data were
    /// changed.
    pub fn verify(&self, data: &[u8], signature: &[u8]) -> Result<(), SignatureError> {
        let signature = parse_signature(signature)?;
        let hash = signature.hash_alg();
        if !hash.is_some_and(is_strong) {
            return Err(SignatureError::WeakHash {
                hash: hash.map_or_else(|| "an unknown hash".to_owned(), |hash| hash.to_string()),
            });
        }
        let primary = &self.copies[0];
        if is_issued_by(&signature, primary) {
            return signature
                .verify(&primary.primary_key, data)
                .map_err(|source| mismatch(primary, source));
        }
        let made = signature.created().map_or(0, Timestamp::as_secs);
        let mut candidates = self.copies.iter().flat_map(|copy| &copy.public_subkeys);
        let Some(subkey) = candidates.find(|subkey| is_issued_by(&signature, *subkey)) else {
            return Err(SignatureError::ByAnother {
                issuer: issuer(&signature),
                pinned: self.pinned.clone(),
            });
        };
        self.check_subkey(&hex(subkey), made)?;
        signature
            .verify(&subkey.key, data)
            .map_err(|source| mismatch(subkey, source))
    }

    fn check_usable(&self, now: u32) -> Result<(), SignatureError> {
        for copy in &self.copies {
            let revoked = copy
                .details
                .revocation_signatures
                .iter()
                .any(|signature| signature.verify_key(&copy.primary_key).is_ok());
            if revoked {
                return Err(SignatureError::Revoked {
                    pinned: self.pinned.clone(),
                });
            }
        }
        let newest = self
            .copies
            .iter()
            .flat_map(self_signatures)
            .max_by_key(|signature| signature.created().map_or(0, Timestamp::as_secs))
            .ok_or_else(|| SignatureError::NoSelfSignature {
                pinned: self.pinned.clone(),
            })?;
        match expiry(&self.copies[0], newest) {
            Some(end) if end <= now => Err(SignatureError::Expired {
                pinned: self.pinned.clone(),
                on: day(end),
            }),
            _ => Ok(()),
        }
    }

    /// Checks that a subkey was allowed to sign for the primary key at a certain time, according to the
    /// newest valid binding in any copy.
    fn check_subkey(&self, fingerprint: &str, at: u32) -> Result<(), SignatureError> {
        let bad = |reason| SignatureError::BadSubkey {
            subkey: fingerprint.to_owned(),
            pinned: self.pinned.clone(),
            reason,
        };
        let primary = &self.copies[0].primary_key;
        let valid: Vec<(&SignedPublicSubKey, &Signature)> = self
            .copies
            .iter()
            .flat_map(|copy| &copy.public_subkeys)
            .filter(|subkey| hex(*subkey) == fingerprint)
            .flat_map(|subkey| {
                subkey
                    .signatures
                    .iter()
                    .map(move |signature| (subkey, signature))
            })
            .filter(|(subkey, signature)| {
                signature
                    .verify_subkey_binding(primary, &subkey.key)
                    .is_ok()
            })
            .collect();
        if valid
            .iter()
            .any(|(_, signature)| signature.typ() == Some(SignatureType::SubkeyRevocation))
        {
            return Err(bad("it was revoked"));
        }
        let Some((subkey, binding)) = valid
            .iter()
            .max_by_key(|(_, signature)| signature.created().map_or(0, Timestamp::as_secs))
        else {
            return Err(bad("the primary key did not bind it"));
        };
        if !binding.key_flags().sign() {
            return Err(bad("it is not bound for signing"));
        }
        let bound_back = binding.embedded_signature().is_some_and(|back| {
            back.verify_primary_key_binding(&subkey.key, primary)
                .is_ok()
        });
        if !bound_back {
            return Err(bad("it did not bind itself to the primary key"));
        }
        match expiry(*subkey, binding) {
            Some(end) if end <= at => Err(bad("it had expired when the signature was made")),
            _ => Ok(()),
        }
    }
}

/// Returns the valid signatures that the key has made for itself.
fn self_signatures(copy: &SignedPublicKey) -> impl Iterator<Item = &Signature> {
    let key = &copy.primary_key;
    let direct = copy
        .details
        .direct_signatures
        .iter()
        .filter(|signature| signature.verify_key(key).is_ok());
    let certified = copy.details.users.iter().flat_map(|user| {
        user.signatures
            .iter()
            .filter(|signature| signature.typ() != Some(SignatureType::CertRevocation))
            .filter(|signature| {
                signature
                    .verify_certification(key, Tag::UserId, &user.id)
                    .is_ok()
            })
    });
    direct.chain(certified)
}

/// Returns when a key expires according to one signature, in seconds since 1970; `None` for never.
fn expiry(key: &impl KeyDetails, signature: &Signature) -> Option<u32> {
    let lifetime = signature.key_expiration_time()?.as_secs()?;
    Some(key.created_at().as_secs().saturating_add(lifetime))
}

fn is_strong(hash: HashAlgorithm) -> bool {
    matches!(
        hash,
        HashAlgorithm::Sha256
            | HashAlgorithm::Sha384
            | HashAlgorithm::Sha512
            | HashAlgorithm::Sha3_256
            | HashAlgorithm::Sha3_512
    )
}

/// Returns whether the signature names this key as its issuer. A signature without an issuer is assumed
/// to be made by the primary key.
fn is_issued_by(signature: &Signature, key: &impl KeyDetails) -> bool {
    let fingerprints = signature.issuer_fingerprint();
    if !fingerprints.is_empty() {
        return fingerprints.contains(&&key.fingerprint());
    }
    let ids = signature.issuer_key_id();
    ids.is_empty() || ids.contains(&&key.legacy_key_id())
}

fn issuer(signature: &Signature) -> String {
    let mut fingerprints = signature.issuer_fingerprint().into_iter();
    if let Some(fingerprint) = fingerprints.next() {
        return hex::encode_upper(fingerprint.as_bytes());
    }
    let id = signature.issuer_key_id().into_iter().next();
    id.map_or_else(
        || "an unknown key".to_owned(),
        |id| id.to_string().to_uppercase(),
    )
}

fn mismatch(signer: &impl KeyDetails, source: pgp::errors::Error) -> SignatureError {
    SignatureError::Mismatch {
        signer: hex(signer),
        source,
    }
}

fn parse_keys(file: &[u8]) -> Result<Vec<SignedPublicKey>, SignatureError> {
    const BEGIN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
    if file.first().is_none_or(|first| first & 0x80 != 0) {
        return collect(SignedPublicKey::from_bytes_many(file));
    }
    // The library reads only the first block of a file.
    let text = std::str::from_utf8(file).map_err(|_| SignatureError::NotAKey(None))?;
    let mut keys = Vec::new();
    for (at, _) in text.match_indices(BEGIN) {
        let block = SignedPublicKey::from_string_many(&text[at..]);
        keys.extend(collect(block.map(|(keys, _)| keys))?);
    }
    if keys.is_empty() {
        return Err(SignatureError::NotAKey(None));
    }
    Ok(keys)
}

type Parsed<'a, T> = Box<dyn Iterator<Item = pgp::errors::Result<T>> + 'a>;

fn collect(
    keys: pgp::errors::Result<Parsed<'_, SignedPublicKey>>,
) -> Result<Vec<SignedPublicKey>, SignatureError> {
    let keys: Vec<SignedPublicKey> = keys
        .and_then(Iterator::collect)
        .map_err(|source| SignatureError::NotAKey(Some(source)))?;
    if keys.is_empty() {
        return Err(SignatureError::NotAKey(None));
    }
    Ok(keys)
}

fn parse_signature(bytes: &[u8]) -> Result<Signature, SignatureError> {
    let (parsed, _) = DetachedSignature::from_reader_single(bytes)
        .map_err(|source| SignatureError::NotASignature(Some(source)))?;
    let signature = parsed.signature;
    // A text signature would ignore changed line ends. All other types are not for files.
    if signature.typ() != Some(SignatureType::Binary) {
        return Err(SignatureError::NotASignature(None));
    }
    Ok(signature)
}

fn hex(key: &impl KeyDetails) -> String {
    hex::encode_upper(key.fingerprint().as_bytes())
}

fn day(at: u32) -> String {
    time::OffsetDateTime::from_unix_timestamp(i64::from(at))
        .expect("32 bits of seconds are within the calendar")
        .date()
        .to_string()
}
