//! Why a server refuses something, without the values that it quotes.

use std::collections::BTreeSet;

use rehearse_nomad::client::{Api, ApiError, Exchange};
use serde_json::{Value, json};

use super::one_line;

/// The fields of a job whose texts may appear in a report.
const PUBLIC: [&str; 8] = [
    "ID",
    "Name",
    "Namespace",
    "Label",
    "PortLabel",
    "Driver",
    "Type",
    "Provider",
];
/// The fields whose keys are the user's, and may have any name.
const FREE: [&str; 4] = ["Env", "Meta", "Config", "Header"];

/// Returns the answer, or the server's message. Nomad has no separate status for a job that it refuses.
pub(super) async fn ask(api: &Api, request: Exchange) -> Result<Result<Value, String>, ApiError> {
    let answer = api.exchange(&request).await?;
    let (status, body) = (answer.status, answer.text());
    if status == 200 {
        return Ok(Ok(serde_json::from_str(&body).unwrap_or_default()));
    }
    let error = ApiError::Status {
        call: answer.call,
        status,
        body: body.clone(),
    };
    if error.is_of_this_server() {
        Err(error)
    } else {
        Ok(Err(body))
    }
}

/// Hides what a message quotes from a stored object, except names.
pub(super) fn without_values(stored: &Value, message: &str) -> String {
    let (mut values, mut names, mut open) =
        (Vec::new(), BTreeSet::new(), vec![("", false, stored)]);
    while let Some((key, is_free, value)) = open.pop() {
        match value {
            Value::String(text) if PUBLIC.contains(&key) && !is_free => {
                names.extend([text.as_str()])
            }
            Value::String(text) => values.push(text.as_str()),
            Value::Array(items) => open.extend(items.iter().map(|item| (key, is_free, item))),
            Value::Object(all) => open.extend(
                all.iter()
                    .map(|(name, item)| (name.as_str(), is_free || FREE.contains(&key), item)),
            ),
            _ => {}
        }
    }
    values.retain(|value| !names.contains(value));
    values.sort_by_key(|value| std::cmp::Reverse(value.len()));
    let mut parts = Vec::new();
    for (index, part) in message.split('"').enumerate() {
        let is_quoted = index % 2 == 1;
        let is_value = is_quoted
            && !names.contains(part)
            && values
                .iter()
                .any(|value| value.contains(part) || json!(value).to_string().contains(part));
        parts.push(if is_value { "(value)" } else { part });
    }
    let message = parts.join("\"");
    // Short words, such as `restart`, are also those of the message.
    let unusual = values.iter().filter(|value| {
        value.len() > 11
            || value.len() > 5
                && !value
                    .chars()
                    .all(|character| character.is_ascii_lowercase())
    });
    one_line(&unusual.fold(message, |message, value| message.replace(value, "(value)")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_keeps_the_names_of_a_job_and_loses_its_values() {
        let stored = json!({ "ID": "invoices", "Env": { "Name": "Open-Sesame", "URL": "db://me:abc@host" } });
        let message = "1 error occurred:\n\t* Job \"invoices\": bad Open-Sesame, bad \"abc\"";
        assert_eq!(
            without_values(&stored, message),
            "Job \"invoices\": bad (value), bad \"(value)\""
        );
    }
}
