//! Checks data that leaves the process as bytes and must be the same on all architectures: hashes,
//! encrypted gossip, and JSON. The results are compared with published examples.

use aes_gcm::aead::{Aead as _, KeyInit as _, Payload};
use aes_gcm::{Aes256Gcm, Nonce};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{Found, same};

/// SHA-256 of `abc` (the example of FIPS 180-4).
const ABC: &str = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

/// Checks that SHA-256 has the published result.
pub(super) fn hashes() -> Found {
    same(
        "sha256",
        &ABC.to_owned(),
        &hex::encode(Sha256::digest(b"abc")),
    )?;
    Ok("sha256".to_owned())
}

/// Checks that AES-256-GCM has the published result (McGrew and Viega's test case 14: all zero).
pub(super) fn sealing() -> Found {
    let cipher = Aes256Gcm::new(&[0; 32].into());
    let sealed = cipher
        .encrypt(&Nonce::from([0; 12]), Payload::from([0; 16].as_slice()))
        .map_err(|error| error.to_string())?;
    let expected = "cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919";
    same("aes-256-gcm", &expected.to_owned(), &hex::encode(sealed))?;
    Ok("aes-256-gcm".to_owned())
}

/// Checks that numbers do not change in JSON: an index with more than 53 bits, a fraction, and a
/// negative number.
pub(super) fn json() -> Found {
    let value = json!({"index": u64::MAX - 1, "offset": i64::MIN, "score": 0.1, "name": "z\u{e9}"});
    let text = value.to_string();
    let expected =
        r#"{"index":18446744073709551614,"name":"zé","offset":-9223372036854775808,"score":0.1}"#;
    same("text", &expected, &text.as_str())?;
    let read: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    same("value", &value, &read)?;
    Ok(format!("{} bytes", text.len()))
}
