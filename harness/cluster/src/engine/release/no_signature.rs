//! Replaces `signature.rs` if the feature `openpgp` is off: no signature is accepted.

/// Signatures cannot be checked.
#[derive(Debug, thiserror::Error)]
pub enum SignatureError {
    /// The feature `openpgp` is off.
    #[error("signatures cannot be checked: the feature `openpgp` of `rehearse-cluster` is off")]
    NoOpenPgp,
}

impl SignatureError {
    pub(super) fn is_mismatch(&self) -> bool {
        false
    }

    pub(super) fn is_revocation(&self) -> bool {
        false
    }

    pub(super) fn is_of_another_signer(&self) -> bool {
        false
    }

    pub(super) fn is_caused_by_mirror(&self) -> bool {
        false
    }
}

/// Cannot be created.
#[derive(Debug)]
pub struct ReleaseKey;

impl ReleaseKey {
    /// Always fails.
    pub fn read(_file: &[u8], _pinned: &str, _now: u32) -> Result<Self, SignatureError> {
        Err(SignatureError::NoOpenPgp)
    }

    /// Always fails.
    pub fn verify(&self, _data: &[u8], _signature: &[u8]) -> Result<(), SignatureError> {
        Err(SignatureError::NoOpenPgp)
    }
}
