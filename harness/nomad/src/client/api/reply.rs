//! Reads the headers and the JSON of replies.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{ApiError, Call};
use crate::client::query::Reply;

/// Reads the status, and the headers of Nomad's replies to reads.
pub(super) fn without_body(response: &reqwest::Response) -> Reply<()> {
    let text = |name: &str| response.headers().get(name)?.to_str().ok();
    let number = |name: &str| text(name)?.parse::<u64>().ok();
    Reply {
        value: (),
        index: number("x-nomad-index"),
        known_leader: text("x-nomad-knownleader").map(|value| value == "true"),
        last_contact: number("x-nomad-lastcontact").map(Duration::from_millis),
        status: response.status().as_u16(),
    }
}

pub(super) fn header_texts(headers: &reqwest::header::HeaderMap) -> BTreeMap<String, String> {
    let mut texts = BTreeMap::new();
    for (name, value) in headers {
        let text = String::from_utf8_lossy(value.as_bytes());
        texts.insert(name.as_str().to_owned(), text.into_owned());
    }
    texts
}

/// How to treat `null` in a reply. Go encodes an empty list as `null`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Nulls {
    Kept,
    Absent,
}

pub(super) fn decode<T: DeserializeOwned>(
    call: &Call,
    reply: Reply<Vec<u8>>,
    nulls: Nulls,
) -> Result<Reply<T>, ApiError> {
    decode_edited(call, reply, nulls, |_| {})
}

/// Like [`decode`], but `edit` may change the JSON first.
pub(super) fn decode_edited<T: DeserializeOwned>(
    call: &Call,
    reply: Reply<Vec<u8>>,
    nulls: Nulls,
    edit: impl FnOnce(&mut Value),
) -> Result<Reply<T>, ApiError> {
    let bytes = &reply.value;
    let undecodable = |error: serde_json::Error| ApiError::Decode {
        call: call.clone(),
        reason: error.to_string(),
        body: String::from_utf8_lossy(bytes).chars().take(200).collect(),
    };
    let mut value: Value = if bytes.iter().all(u8::is_ascii_whitespace) {
        Value::Null
    } else {
        serde_json::from_slice(bytes).map_err(undecodable)?
    };
    if nulls == Nulls::Absent {
        rehearse_jobspec::drop_nulls(&mut value);
    }
    edit(&mut value);
    let value = serde_json::from_value(value).map_err(undecodable)?;
    Ok(reply.map(|_| value))
}
