//! Recognises the names of secrets.

/// Returns whether a name, e.g. of a variable, suggests a secret strongly enough for `lint` to report it.
/// Whether a value may be shown is another question, which `is_secret_name` answers.
pub fn names_a_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    // The path, the identifier or the lifetime of a secret is not secret.
    let harmless = [
        "_file", "_path", "_arn", "_id", "_name", "_version", "public", "_length", "_dir",
        "enabled", "_prefix", "_ttl", "create_",
    ];
    let words = [
        "secret",
        "token",
        "password",
        "private_key",
        "license",
        "licence",
        "gossip_key",
        "encrypt_key",
        "encryption_key",
    ];
    !harmless.iter().any(|word| name.contains(word)) && words.iter().any(|word| name.contains(word))
}
