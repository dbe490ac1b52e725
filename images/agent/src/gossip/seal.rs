//! Encrypts datagrams with the cluster's key: AES-GCM with a random nonce for each datagram, and
//! AES-128, 192 or 256 depending on the length of the key, as in memberlist. Datagrams that cannot be
//! decrypted are ignored.

use aes_gcm::aead::consts::U12;
use aes_gcm::aead::{Aead, AeadCore, OsRng};
use aes_gcm::aes::Aes192;
use aes_gcm::{Aes128Gcm, Aes256Gcm, AesGcm, KeyInit, Nonce};

/// The length of the nonce, which precedes the encrypted text.
const NONCE: usize = 12;

/// The key has the wrong length.
#[derive(Debug, thiserror::Error)]
#[error("gossip key has {0} bytes: expected 16, 24 or 32")]
pub(crate) struct KeyError(pub usize);

/// A cluster's key.
#[derive(Clone)]
pub(crate) struct Seal(Cipher);

#[derive(Clone)]
enum Cipher {
    Aes128(Box<Aes128Gcm>),
    Aes192(Box<AesGcm<Aes192, U12>>),
    Aes256(Box<Aes256Gcm>),
}

impl std::fmt::Debug for Seal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Seal")
    }
}

impl Seal {
    /// Creates a cipher with this key.
    ///
    /// Fails if it does not have 16, 24 or 32 bytes.
    pub(crate) fn new(key: &[u8]) -> Result<Self, KeyError> {
        let wrong = |_| KeyError(key.len());
        let cipher = match key.len() {
            16 => Cipher::Aes128(Box::new(Aes128Gcm::new_from_slice(key).map_err(wrong)?)),
            24 => Cipher::Aes192(Box::new(AesGcm::new_from_slice(key).map_err(wrong)?)),
            32 => Cipher::Aes256(Box::new(Aes256Gcm::new_from_slice(key).map_err(wrong)?)),
            other => return Err(KeyError(other)),
        };
        Ok(Self(cipher))
    }

    /// Encrypts a datagram.
    pub(super) fn encrypt(&self, plain: &[u8]) -> Option<Vec<u8>> {
        let nonce = Aes256Gcm::generate_nonce(&mut OsRng);
        let sealed = match &self.0 {
            Cipher::Aes128(cipher) => cipher.encrypt(&nonce, plain),
            Cipher::Aes192(cipher) => cipher.encrypt(&nonce, plain),
            Cipher::Aes256(cipher) => cipher.encrypt(&nonce, plain),
        };
        let sealed = sealed.ok()?;
        Some([nonce.as_slice(), &sealed].concat())
    }

    /// Decrypts a datagram; `None` if it was not encrypted with this key.
    pub(super) fn decrypt(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, text) = sealed.split_at_checked(NONCE)?;
        let nonce = Nonce::from_slice(nonce);
        let plain = match &self.0 {
            Cipher::Aes128(cipher) => cipher.decrypt(nonce, text),
            Cipher::Aes192(cipher) => cipher.decrypt(nonce, text),
            Cipher::Aes256(cipher) => cipher.decrypt(nonce, text),
        };
        plain.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_key_decrypts() {
        for length in [16, 24, 32] {
            let seal = Seal::new(&vec![7; length]).unwrap();
            let sealed = seal.encrypt(b"hello").unwrap();
            assert_ne!(
                seal.encrypt(b"hello").unwrap(),
                sealed,
                "each nonce is used once"
            );
            assert_eq!(seal.decrypt(&sealed).unwrap(), b"hello");
            let other = Seal::new(&vec![8; length]).unwrap();
            assert!(other.decrypt(&sealed).is_none());
            let mut damaged = sealed.clone();
            *damaged.last_mut().unwrap() ^= 1;
            assert!(seal.decrypt(&damaged).is_none());
        }
        assert!(Seal::new(&[1; 31]).is_err());
    }
}
