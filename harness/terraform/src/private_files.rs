//! Recognizes files that each user must provide, because no repository contains them: keys, certificates and licenses.

/// Endings of such files.
const ENDINGS: &[&str] = &[
    ".cer", ".crt", ".csr", ".hclic", ".key", ".lic", ".p12", ".pem", ".pfx", ".pub",
];
/// Words in the names of other such files.
const WORDS: &[&str] = &[
    "credential",
    "id_dsa",
    "id_ecdsa",
    "id_ed25519",
    "id_rsa",
    "license",
    "password",
    "secret",
    "token",
];
/// Endings of files with code, whatever their name is.
const CODE: &[&str] = &[
    ".hcl", ".j2", ".json", ".py", ".service", ".sh", ".tf", ".tftpl", ".tpl", ".yaml", ".yml",
];

/// Returns whether the file at a path is one that each user must provide.
pub fn is_private(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
    let ends_with_any = |endings: &[&str]| endings.iter().any(|end| name.ends_with(end));
    let has_word = WORDS.iter().any(|word| name.contains(word));
    ends_with_any(ENDINGS) || (has_word && !ends_with_any(CODE))
}

#[cfg(test)]
mod tests {
    use super::is_private;

    #[test]
    fn keys_and_licenses_are_private_and_scripts_are_not() {
        for path in [
            "nomad.hclic",
            "certs/ca.pem",
            "~/.ssh/id_rsa",
            "license.txt",
        ] {
            assert!(is_private(path), "{path}");
        }
        for path in ["server.sh", "license.sh", "pem/config.hcl", "token.tpl"] {
            assert!(!is_private(path), "{path}");
        }
    }
}
