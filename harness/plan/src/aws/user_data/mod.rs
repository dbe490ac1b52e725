//! The user data that a machine gets.

mod accounts;
pub(super) mod agent_files;
pub(super) mod branches;
pub(crate) mod cloud_config;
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
pub(crate) mod unread;
pub(super) mod words;
pub(super) mod yaml;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rehearse_hcl::source::Site;
use rehearse_hcl::value::{Unknown, Value, Why};
use rehearse_hcl::written::WrittenForms;
use sha1::Digest as _;

use super::machines::UserData;
use super::machines::definition::MachineDefinition;

/// Attributes with user data. If only one is configured, the provider sets the other: to null in a
/// state, to "known after apply" in a plan.
pub(super) const USER_DATA: &[&str] = &["user_data", "user_data_base64"];

/// How compressed data begins.
const GZIP: &[u8] = &[0x1f, 0x8b];

/// Returns the user data that a machine gets.
pub(super) fn user_data(
    definition: &MachineDefinition<'_>,
    machine: &Site,
    forms: &WrittenForms,
) -> UserData {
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
    let (given, unknown) = match value {
        Some(Value::String(text)) => (Some(text), Vec::new()),
        Some(Value::Unknown(reason)) => (reason.partial, reason.causes),
        _ => (None, Vec::new()),
    };
    let is_known = unknown.is_empty();
    let mut data = UserData {
        text: None,
        written: None,
        run: None,
        sent: None,
        sha1: None,
        is_refused: false,
        unknown,
        stood_in: None,
        files: Vec::new(),
        unread: Vec::new(),
        site,
    };
    let Some(given) = given else {
        return data;
    };
    let bytes = STANDARD.decode(&given).ok();
    let sent = bytes.as_ref().map_or(given.len(), Vec::len);
    let is_plain = bytes.is_none();
    let is_zipped = bytes.is_some_and(|bytes| bytes.starts_with(GZIP));
    let text = decoded(&given);
    // Before version 6.0, the provider stores this digest instead of the text.
    if text.len() == 40 && text.chars().all(|c| c.is_ascii_hexdigit()) {
        data.sha1 = (is_known && !is_zipped).then_some(text);
        return data;
    }
    data.written = Some(
        forms
            .of(&given)
            .map_or_else(|| text.clone(), |form| decoded(&form)),
    );
    let run = branches::without_dead_branches(&text);
    (data.files, data.unread) = parts::read(&run);
    data.sha1 = (is_known && !is_zipped).then(|| sha1(&text));
    data.is_refused = takes_base64 && is_plain && is_known;
    (data.text, data.run, data.sent) = (Some(text), Some(run), Some(sent));
    data
}

/// Launch templates and `user_data_base64` require base64. cloud-init decompresses what is in it.
fn decoded(given: &str) -> String {
    let text = STANDARD.decode(given).ok().and_then(|bytes| {
        if bytes.starts_with(GZIP) {
            super::gunzip(&bytes)
        } else {
            String::from_utf8(bytes).ok()
        }
    });
    text.unwrap_or_else(|| given.to_owned())
}

pub(super) fn sha1(text: &str) -> String {
    let digest = sha1::Sha1::digest(text);
    hex::encode(digest)
}
