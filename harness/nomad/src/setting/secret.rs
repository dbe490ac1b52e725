//! Recognises the settings of agents that hold secrets. Nomad's API returns them like all others, so their origin says
//! nothing.

use crate::spelling::snake_case;

/// Returns whether a setting with this name may hold a secret, so that its value must not be shown.
pub fn is_secret_name(name: &str) -> bool {
    const ANYWHERE: &[&str] = &[
        "apikey",
        "credential",
        "licence",
        "license",
        "passphrase",
        "passw",
        "secret",
        "token",
    ];
    const WORDS: &[&str] = &["auth", "key", "keys"];
    const ENDINGS: &[&str] = &[
        "auth",
        "authorization",
        "cookie",
        "encrypt",
        "key",
        "pass",
        "pwd",
        "secret_id",
    ];
    /// The place, the name or the lifetime of a secret is not secret.
    const ABOUT_A_SECRET: &[&str] = &[
        "arn",
        "arns",
        "dir",
        "enabled",
        "file",
        "helper",
        "id",
        "ids",
        "interval",
        "length",
        "method",
        "name",
        "names",
        "path",
        "prefix",
        "threshold",
        "ttl",
        "version",
    ];
    let name = snake_case(name);
    let mut words = name.split(|letter: char| !letter.is_alphabetic());
    let last_word = name.rsplit('_').next().unwrap_or_default();
    // Capital letters in the middle of a word must not hide it.
    let letters = name.replace('_', "");
    let mentions_secret = ANYWHERE.iter().any(|part| letters.contains(part))
        || words.any(|word| WORDS.contains(&word));
    ENDINGS.iter().any(|ending| name.ends_with(ending))
        || mentions_secret && !ABOUT_A_SECRET.contains(&last_word)
}

/// Returns whether a text looks as if it held a secret, whatever its own name is.
pub(super) fn may_contain_secret(text: &str) -> bool {
    let lower_case = text.to_lowercase();
    lower_case.contains("bearer ")
        || lower_case.contains("private key")
        || text.split_whitespace().any(may_be_address_with_login)
        || names_secret_part(text)
}

fn may_be_address_with_login(word: &str) -> bool {
    match word.split_once('@') {
        Some((before, after)) => before.contains(':') && !after.starts_with("sha256:"),
        None => word.contains("://") && word.contains('?'),
    }
}

/// Returns whether a text has a part such as `--token`, `password=` or `"api_key":`.
fn names_secret_part(text: &str) -> bool {
    let ends_name = |letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter);
    let options = text.split(ends_name).filter(|word| word.starts_with('-'));
    let assigned = text.split_inclusive(['=', ':']).filter_map(|piece| {
        let before = piece.strip_suffix(['=', ':'])?;
        before.trim_end_matches(ends_name).rsplit(ends_name).next()
    });
    options.chain(assigned).any(is_secret_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_recognised_in_any_spelling_of_its_name() {
        for name in [
            "api_key",
            "APIKey",
            "x-api-key",
            "key2",
            "SecretID",
            "dbPassWord",
            "PGPASS",
            "auth_header",
            "LicenseEnv",
        ] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in [
            "author",
            "keyspace",
            "key_name",
            "TokenTTL",
            "RootKeyGCInterval",
            "tls.key_file",
        ] {
            assert!(!is_secret_name(name), "{name}");
        }
    }
}
