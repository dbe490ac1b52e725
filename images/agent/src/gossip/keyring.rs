//! The gossip keys of this server. The first key encrypts, and all of them can decrypt.
//!
//! They are stored in `serf.keyring` like in Serf: a JSON list of base64 texts with the primary key
//! first. If this file exists, `encrypt` in the configuration is ignored.

use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::{KeyError, Seal};

/// Why a keyring cannot be used or stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeyringError {
    /// A key in the file is not valid.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The file is not a keyring, or cannot be read or written.
    #[error("cannot use the keyring `{path}`: {problem}")]
    File { path: PathBuf, problem: String },
}

/// The keys of a server.
#[derive(Clone)]
pub(crate) struct Keyring {
    /// The primary key is the first one. The list is never empty.
    keys: Vec<(Vec<u8>, Seal)>,
    file: Option<PathBuf>,
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Keyring of {}", self.keys.len())
    }
}

impl Keyring {
    /// Returns a keyring with one key, which is not stored.
    ///
    /// Fails if the key does not have 16, 24 or 32 bytes.
    pub(crate) fn of(key: &[u8]) -> Result<Self, KeyError> {
        Ok(Self {
            keys: vec![(key.to_vec(), Seal::new(key)?)],
            file: None,
        })
    }

    /// Opens the keyring in `file`. If it does not exist, it is created with the key of the
    /// configuration.
    ///
    /// Fails if the file or a key in it is not valid.
    pub(crate) fn open(file: &Path, configured: &[u8]) -> Result<Self, KeyringError> {
        let fresh = Self::of(configured)?;
        let refused = |problem: String| KeyringError::File {
            path: file.to_owned(),
            problem,
        };
        let mut ring = match std::fs::read_to_string(file) {
            Ok(text) => {
                let ring = Self::parse(&text).map_err(refused)?;
                if ring.keys[0].0 != configured {
                    tracing::warn!(target: "nomad", "keyring exists but -encrypt given, using keyring");
                }
                ring
            }
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => fresh,
            Err(e) => return Err(refused(e.to_string())),
        };
        ring.file = Some(file.to_owned());
        ring.save().map_err(refused)?;
        Ok(ring)
    }

    fn parse(text: &str) -> Result<Self, String> {
        let texts: Vec<String> = serde_json::from_str(text).map_err(|e| e.to_string())?;
        let mut keys = Vec::new();
        for text in texts {
            let key = STANDARD.decode(text).map_err(|e| e.to_string())?;
            let seal = Seal::new(&key).map_err(|e| e.to_string())?;
            keys.push((key, seal));
        }
        if keys.is_empty() {
            return Err("it has no key".to_owned());
        }
        Ok(Self { keys, file: None })
    }

    /// Writes the file atomically. Only its owner can read it.
    fn save(&self) -> Result<(), String> {
        let Some(file) = &self.file else {
            return Ok(());
        };
        let text = serde_json::to_string(&self.list()).expect("texts are JSON");
        let fresh = file.with_extension("keyring.new");
        let write = || -> std::io::Result<()> {
            let mut options = std::fs::OpenOptions::new();
            options.write(true).create(true).truncate(true).mode(0o600);
            options.open(&fresh)?.write_all(text.as_bytes())?;
            std::fs::rename(&fresh, file)
        };
        write().map_err(|e| e.to_string())
    }

    /// Returns the keys in base64, with the primary key first.
    pub(crate) fn list(&self) -> Vec<String> {
        self.keys
            .iter()
            .map(|(key, _)| STANDARD.encode(key))
            .collect()
    }

    /// Performs `list`, `install`, `use` or `remove` with a key in base64. The errors are those of
    /// Serf.
    ///
    /// Fails if the key is not valid or missing, or if the primary key would be removed.
    pub(crate) fn order(&mut self, verb: &str, key: &str) -> Result<Vec<String>, String> {
        if verb != "list" {
            let key = STANDARD.decode(key).map_err(|e| e.to_string())?;
            self.change(verb, &key)?;
            self.save()?;
        }
        Ok(self.list())
    }

    fn change(&mut self, verb: &str, key: &[u8]) -> Result<(), String> {
        let place = self.keys.iter().position(|(held, _)| held == key);
        match (verb, place) {
            ("install", Some(_)) => {}
            ("install", None) => {
                let seal = Seal::new(key);
                let seal = seal.map_err(|_| "key size must be 16, 24 or 32 bytes".to_owned())?;
                self.keys.push((key.to_vec(), seal));
            }
            ("use", Some(place)) => {
                let primary = self.keys.remove(place);
                self.keys.insert(0, primary);
            }
            ("use", None) => return Err("requested key is not in the keyring".to_owned()),
            ("remove", Some(0)) => {
                return Err("removing the primary key is not allowed".to_owned());
            }
            ("remove", Some(place)) => drop(self.keys.remove(place)),
            // As in Serf, removing a missing key is not an error.
            ("remove", None) => {}
            (other, _) => return Err(format!("unknown keyring operation `{other}`")),
        }
        Ok(())
    }

    /// Encrypts a datagram with the primary key.
    pub(super) fn encrypt(&self, plain: &[u8]) -> Option<Vec<u8>> {
        self.keys[0].1.encrypt(plain)
    }

    /// Decrypts a datagram with any of the keys.
    pub(super) fn decrypt(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        self.keys.iter().find_map(|(_, seal)| seal.decrypt(sealed))
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn text(key: u8) -> String {
        STANDARD.encode([key; 32])
    }

    #[test]
    fn keys_can_be_rotated_with_install_use_and_remove() {
        let mut ring = Keyring::of(&[1; 32]).unwrap();
        let old = ring.encrypt(b"old").unwrap();
        assert_eq!(ring.order("install", &text(2)).unwrap(), [text(1), text(2)]);
        assert_eq!(
            ring.order("remove", &text(1)).unwrap_err(),
            "removing the primary key is not allowed"
        );
        assert_eq!(ring.order("use", &text(2)).unwrap(), [text(2), text(1)]);
        assert_eq!(ring.decrypt(&old).unwrap(), b"old");
        assert_eq!(ring.order("remove", &text(1)).unwrap(), [text(2)]);
        assert!(ring.decrypt(&old).is_none());
        assert_eq!(
            ring.order("use", &text(3)).unwrap_err(),
            "requested key is not in the keyring"
        );
        assert!(
            ring.order("install", "AAAA")
                .unwrap_err()
                .contains("16, 24 or 32")
        );
    }

    #[test]
    fn the_file_has_priority_over_the_configuration_and_is_private() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("serf.keyring");
        let mut ring = Keyring::open(&file, &[1; 32]).unwrap();
        ring.order("install", &text(2)).unwrap();
        ring.order("use", &text(2)).unwrap();
        let again = Keyring::open(&file, &[1; 32]).unwrap();
        assert_eq!(again.list(), [text(2), text(1)]);
        let mode = std::fs::metadata(&file).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        std::fs::write(&file, "[]").unwrap();
        let problem = Keyring::open(&file, &[1; 32]).unwrap_err().to_string();
        assert!(problem.contains("serf.keyring"), "{problem}");
    }
}
