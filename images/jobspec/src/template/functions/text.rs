//! The functions of templates that work on texts.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use super::super::survey::Trace;
use super::super::value::Value;
use super::content_placeholder;

pub(super) fn call_text(name: &str, arguments: &[Value]) -> Result<Option<Value>, String> {
    let found = match (name, arguments) {
        ("parseJSON", [value]) => {
            if let Some(placeholder) = content_placeholder(value, Trace::json_content) {
                return Ok(Some(placeholder));
            }
            let text = value.text();
            let text = if text.is_empty() { "{}" } else { &text };
            let parsed: Json = serde_json::from_str(text).map_err(|e| format!("parseJSON: {e}"))?;
            return Ok(Some(Value::from(parsed)));
        }
        ("base64Decode" | "base64URLDecode", [value]) => {
            if let Some(placeholder) = content_placeholder(value, Trace::base64_content) {
                return Ok(Some(placeholder));
            }
            let engine = if name == "base64Decode" {
                STANDARD
            } else {
                URL_SAFE
            };
            let decoded = engine
                .decode(value.text())
                .map_err(|e| format!("{name}: {e}"))?;
            String::from_utf8(decoded).map_err(|e| format!("{name}: {e}"))?
        }
        ("base64Encode", [text]) => STANDARD.encode(text.text()),
        ("base64URLEncode", [text]) => URL_SAFE.encode(text.text()),
        ("toJSON", [value]) => value.json().to_string(),
        ("toJSONPretty", [value]) => {
            serde_json::to_string_pretty(&value.json()).map_err(|e| e.to_string())?
        }
        ("sha256Hex", [text]) => {
            let digest = Sha256::digest(text.text());
            hex::encode(digest)
        }
        ("print", all) => all.iter().map(Value::text).collect(),
        ("println", all) => {
            let all: Vec<String> = all.iter().map(Value::text).collect();
            all.join(" ") + "\n"
        }
        ("printf", [format, rest @ ..]) => sprintf(&format.text(), rest),
        ("regexMatch", [pattern, text]) => {
            return Ok(Some(Value::Bool(regex(pattern)?.is_match(&text.text()))));
        }
        ("regexReplaceAll", [pattern, new, text]) => {
            let text = text.text();
            regex(pattern)?
                .replace_all(&text, new.text().as_str())
                .into_owned()
        }
        ("sprig_default", [default, value]) => {
            if value.is_true() {
                return Ok(Some(value.clone()));
            } else {
                return Ok(Some(default.clone()));
            }
        }
        (_, [text]) => match convert_text(name, &text.text()) {
            Some(text) => text,
            None => return Ok(None),
        },
        (_, [part, text]) => match convert_text_with(name, part, &text.text()) {
            Some(text) => text,
            None => return Ok(None),
        },
        ("replaceAll", [old, new, text]) => text.text().replace(&old.text(), &new.text()),
        _ => return Ok(None),
    };
    Ok(Some(Value::Text(found)))
}

fn convert_text(name: &str, text: &str) -> Option<String> {
    Some(match name {
        "toUpper" | "sprig_upper" => text.to_uppercase(),
        "toLower" | "sprig_lower" => text.to_lowercase(),
        "toTitle" => {
            let mut before = ' ';
            let upper = |c: char| {
                let first = !std::mem::replace(&mut before, c).is_alphanumeric();
                if first { c.to_ascii_uppercase() } else { c }
            };
            text.chars().map(upper).collect()
        }
        "trimSpace" | "sprig_trim" => text.trim().to_owned(),
        "sprig_nospace" => text.split_whitespace().collect(),
        "sprig_quote" | "js" => Json::from(text).to_string(),
        "html" => text
            .replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('>', "&gt;")
            .replace('"', "&#34;"),
        _ => return None,
    })
}

fn convert_text_with(name: &str, part: &Value, text: &str) -> Option<String> {
    let wanted = part.text();
    Some(match name {
        "trim" => text.trim_matches(|c| wanted.contains(c)).to_owned(),
        "trimPrefix" => text
            .strip_prefix(wanted.as_str())
            .unwrap_or(text)
            .to_owned(),
        "trimSuffix" => text
            .strip_suffix(wanted.as_str())
            .unwrap_or(text)
            .to_owned(),
        "indent" => {
            #[allow(
                clippy::cast_possible_truncation,
                clippy::cast_sign_loss,
                reason = "as Go does"
            )]
            let blanks = " ".repeat(part.number().unwrap_or(0.0).clamp(0.0, 1000.0) as usize);
            let lines: Vec<String> = text
                .split('\n')
                .map(|line| format!("{blanks}{line}"))
                .collect();
            lines.join("\n")
        }
        _ => return None,
    })
}

fn regex(pattern: &Value) -> Result<regex::Regex, String> {
    rehearse_hcl::pattern::compile(&pattern.text())
}

/// Formats like Go's `Sprintf`, as far as templates need it: `%s`, `%q`, `%d`, `%v`, `%f` and `%%`, with widths.
fn sprintf(format: &str, values: &[Value]) -> String {
    let mut out = String::new();
    let mut values = values.iter();
    let mut rest = format;
    while let Some(at) = rest.find('%') {
        out.push_str(&rest[..at]);
        let inner = &rest[at + 1..];
        let length = inner.find(|c: char| c.is_ascii_alphabetic() || c == '%');
        let Some(length) = length else {
            rest = &rest[at..];
            break;
        };
        let (options, verb) = (&inner[..length], &inner[length..=length]);
        rest = &inner[length + 1..];
        if verb == "%" {
            out.push('%');
            continue;
        }
        let Some(value) = values.next() else {
            out.push_str(&format!("%!{verb}(MISSING)"));
            continue;
        };
        let text = match verb {
            "q" => Json::from(value.text()).to_string(),
            "f" | "g" => {
                let places = options
                    .split_once('.')
                    .and_then(|(_, places)| places.parse().ok());
                format!("{:.*}", places.unwrap_or(6), value.number().unwrap_or(0.0))
            }
            _ => value.text(),
        };
        let width = options.split('.').next().unwrap_or_default();
        let fill = if width.starts_with('0') { '0' } else { ' ' };
        let left = width.starts_with('-');
        let width: usize = width.trim_start_matches('-').parse().unwrap_or(0).min(1000);
        let missing = width.saturating_sub(text.chars().count());
        let blanks: String = std::iter::repeat_n(fill, missing).collect();
        out.push_str(&if left { text + &blanks } else { blanks + &text });
    }
    out + rest
}
