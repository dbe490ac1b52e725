//! The user data that a machine gets.

mod accounts;
pub(super) mod agent_files;
pub(super) mod branches;
pub mod cloud_config;
pub(super) mod downloads;
pub(crate) mod jinja;
pub(super) mod made_up;
pub(super) mod mime;
mod only_prints;
pub mod parts;
pub(super) mod placeholders;
pub(super) mod places;
mod replaced;
pub(super) mod script;
pub(crate) mod services;
pub(super) mod steps;
pub(super) mod unit;
pub(super) mod words;
pub(super) mod yaml;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha1::Digest as _;

use super::machines::UserData;
use super::machines::definition::MachineDefinition;
use crate::terraform::source::Site;
use crate::terraform::value::{Unknown, Value, Why};

/// Attributes with user data. If only one is configured, the provider sets the other: to null in a
/// state, to "known after apply" in a plan.
pub(super) const USER_DATA: &[&str] = &["user_data", "user_data_base64"];

/// Returns the user data that a machine gets.
pub(super) fn user_data(definition: &MachineDefinition<'_>, machine: &Site) -> UserData {
    let (value, site) = match (
        definition.first_that_sets(USER_DATA),
        &definition.external_template,
    ) {
        (Some((block, first)), _) => {
            let name = USER_DATA
                .iter()
                .find(|name| matches!(block.field(name), Some(Value::String(_))))
                .unwrap_or(&first);
            (block.field(name).cloned(), block.site_of(name))
        }
        (None, Some((named, site))) => {
            let unknown = Unknown::of(Why::Elsewhere, named.clone(), site.clone());
            (Some(Value::Unknown(unknown)), site.clone())
        }
        (None, None) => {
            let block = definition.blocks.first();
            (None, block.map_or(machine, |block| &block.site).clone())
        }
    };
    let takes_base64 = definition
        .first_that_sets(USER_DATA)
        .is_some_and(|(block, _)| block.id.kind == "aws_launch_template");
    let mut unknown = Vec::new();
    let text = match value {
        Some(Value::String(text)) => Some(DecodedUserData::of(&text)),
        Some(Value::Unknown(reason)) => {
            unknown = reason.causes;
            reason.partial.map(|text| DecodedUserData::of(&text))
        }
        _ => None,
    };
    let plain = text
        .as_ref()
        .is_some_and(|text| text.plain && !text.text.is_empty());
    let zipped = text.as_ref().is_some_and(|text| text.zipped);
    let sent = text.as_ref().map(|text| text.sent);
    let text = text.map(|text| text.text);
    // Before version 6.0, the provider stores this digest instead of the text.
    let digest_only = text
        .as_deref()
        .is_some_and(|text| text.len() == 40 && text.chars().all(|c| c.is_ascii_hexdigit()));
    let known = text.as_deref().filter(|_| unknown.is_empty() && !zipped);
    let sha1 = known.map(|text| {
        if digest_only {
            text.to_owned()
        } else {
            sha1(text)
        }
    });
    let text = text.filter(|_| !digest_only);
    let run = text.as_deref().map(branches::without_dead_branches);
    let (files, unread) = run.as_deref().map(parts::read).unwrap_or_default();
    UserData {
        text,
        run,
        sent: sent.filter(|_| !digest_only),
        sha1,
        is_refused: takes_base64 && plain && unknown.is_empty() && !digest_only,
        unknown,
        stood_in: None,
        files,
        unread,
        site,
    }
}

pub(super) fn sha1(text: &str) -> String {
    let digest = sha1::Sha1::digest(text);
    hex::encode(digest)
}

/// User data in the form that cloud-init gets.
struct DecodedUserData {
    text: String,
    /// Whether it was compressed. cloud-init decompresses it.
    zipped: bool,
    /// Its size in bytes without base64. If it is compressed, this is the compressed size.
    sent: usize,
    /// Whether it was given without base64.
    plain: bool,
}

impl DecodedUserData {
    /// Decodes base64, which launch templates and `user_data_base64` require.
    fn of(given: &str) -> Self {
        let plain = given.starts_with('#') || given.contains(char::is_whitespace);
        let bytes = STANDARD.decode(given).ok().filter(|_| !plain);
        let zipped = bytes
            .as_deref()
            .is_some_and(|bytes| bytes.starts_with(&[0x1f, 0x8b]));
        let is_base64 = bytes.is_some();
        let sent = bytes.as_ref().map_or(given.len(), Vec::len);
        let text = bytes.and_then(|bytes| {
            if zipped {
                super::gunzip(&bytes)
            } else {
                String::from_utf8(bytes).ok()
            }
        });
        Self {
            text: text.unwrap_or_else(|| given.to_owned()),
            plain: !is_base64,
            zipped,
            sent,
        }
    }
}
