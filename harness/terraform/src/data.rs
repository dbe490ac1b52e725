//! Computes the results of data sources that need no request: they only depend on their arguments.

use std::collections::BTreeMap;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rehearse_hcl::encoding::{self, TEXT_BYTES_MAX};
use rehearse_hcl::eval::Scope;
use rehearse_hcl::functions::cleaned;
use rehearse_hcl::provenance::Provenance;
use rehearse_hcl::render;
use rehearse_hcl::source::{Origin, Site};
use rehearse_hcl::template::Style;
use rehearse_hcl::value::{Unknown, Value, Why};

/// Returns whether a resource only computes a text, like the data source of the same type.
pub(super) fn is_template(kind: &str) -> bool {
    ["template_file", "template_cloudinit_config"].contains(&kind)
}

/// Adds the results of a data source, if they can be computed here.
pub(super) fn add_computed_result(
    kind: &str,
    attributes: &mut BTreeMap<String, Value>,
    dir: &Path,
    site: &Site,
    provenance: &Provenance,
) {
    let computed = match kind {
        "template_file" => Some(("rendered", template_file(attributes, dir, site, provenance))),
        "cloudinit_config" | "template_cloudinit_config" => {
            let rendered = cloudinit_config(attributes, site, provenance);
            add_written_form(&rendered, attributes, site, provenance);
            Some(("rendered", rendered))
        }
        "local_file" => attributes
            .get("filename")
            .and_then(Value::to_text)
            .and_then(|path| {
                let path = dir.join(path);
                let text =
                    String::from_utf8(encoding::read_bytes(&path, TEXT_BYTES_MAX).ok()?).ok()?;
                provenance.add_file(&text, &cleaned(&path));
                Some(("content", Value::String(text)))
            }),
        "null_data_source" => attributes
            .get("inputs")
            .cloned()
            .map(|inputs| ("outputs", inputs)),
        _ => None,
    };
    if let Some((name, value)) = computed {
        attributes.entry(name.to_owned()).or_insert(value);
    }
}

/// Records how the result of `cloudinit_config` reads without the values of variables.
fn add_written_form(
    rendered: &Value,
    attributes: &BTreeMap<String, Value>,
    site: &Site,
    provenance: &Provenance,
) {
    let mut written = attributes.clone();
    if let Some(parts) = written.get_mut("part") {
        *parts = provenance.written.of_value(parts);
    }
    let form = cloudinit_config(&written, site, &Provenance::default());
    let [text, form] = [rendered, &form].map(|value| match value {
        Value::Unknown(unknown) => unknown.partial.clone(),
        value => value.to_text(),
    });
    if let (Some(text), Some(form)) = (text, form) {
        provenance.written.add(&text, &form);
    }
}

/// Returns an argument of a part, unless it is empty. An unknown one gives its known text, and is added to `unknowns`.
fn part_text(part: &Value, name: &str, unknowns: &mut Vec<Unknown>) -> Option<String> {
    match part.attribute(name)? {
        Value::Unknown(unknown) => {
            unknowns.push(unknown.clone());
            Some(unknown.in_part())
        }
        value => value.to_text().filter(|text| !text.is_empty()),
    }
}

/// Evaluates `data "cloudinit_config"`, which combines its parts into a MIME message. By default, the message
/// is compressed and in base64. The text is the same as with the real provider, but not the compressed bytes.
fn cloudinit_config(
    attributes: &BTreeMap<String, Value>,
    site: &Site,
    provenance: &Provenance,
) -> Value {
    for setting in ["part", "gzip", "base64_encode", "boundary"] {
        if let Some(Value::Unknown(unknown)) = attributes.get(setting) {
            return Value::Unknown(unknown.clone());
        }
    }
    let flag = |name: &str| attributes.get(name).and_then(Value::as_bool) != Some(false);
    let boundary = attributes.get("boundary").and_then(Value::to_text);
    let boundary = boundary.unwrap_or_else(|| "MIMEBOUNDARY".to_owned());
    let mut text = format!(
        "Content-Type: multipart/mixed; boundary=\"{boundary}\"\nMIME-Version: 1.0\r\n\r\n"
    );
    let mut unknowns = Vec::new();
    let mut contents = Vec::new();
    let parts = attributes.get("part").and_then(Value::elements);
    for (index, part) in parts.unwrap_or_default().iter().enumerate() {
        let separator = if index == 0 { "" } else { "\r\n" };
        text.push_str(&format!("{separator}--{boundary}\r\n"));
        if let Some(name) = part_text(part, "filename", &mut unknowns) {
            text.push_str(&format!(
                "Content-Disposition: attachment; filename=\"{name}\"\r\n"
            ));
        }
        let kind = part_text(part, "content_type", &mut unknowns)
            .unwrap_or_else(|| "text/plain".to_owned());
        text.push_str(&format!(
            "Content-Transfer-Encoding: 7bit\r\nContent-Type: {kind}\r\nMime-Version: 1.0\r\n"
        ));
        if let Some(merge) = part_text(part, "merge_type", &mut unknowns) {
            text.push_str(&format!("X-Merge-Type: {merge}\r\n"));
        }
        text.push_str("\r\n");
        let content = part_text(part, "content", &mut unknowns).unwrap_or_default();
        text.push_str(&content);
        contents.push(content);
    }
    text.push_str(&format!("\r\n--{boundary}--\r\n"));
    let contents: Vec<&str> = contents.iter().map(String::as_str).collect();
    provenance.add_combined(&text, &contents);
    let rendered = encode(text, flag("gzip"), flag("base64_encode"), site);
    if unknowns.is_empty() {
        return rendered;
    }
    let mut unknown = Unknown::joined("a cloudinit_config", &unknowns);
    unknown.partial = rendered.to_text();
    Value::Unknown(unknown)
}

fn encode(text: String, gzip: bool, base64: bool, site: &Site) -> Value {
    match (gzip, base64) {
        (true, true) => match rehearse_hcl::functions::gzip(&text) {
            Ok(bytes) => Value::String(STANDARD.encode(bytes)),
            Err(error) => Value::Unknown(Unknown::of(Why::Error, error.to_string(), site.clone())),
        },
        (false, true) => Value::String(STANDARD.encode(text)),
        (false, false) => Value::String(text),
        (true, false) => {
            let what = "a cloudinit_config with gzip and without base64_encode";
            Value::Unknown(Unknown::of(Why::Error, what, site.clone()))
        }
    }
}

/// Evaluates `data "template_file"`, which older configurations use instead of the function `templatefile`.
fn template_file(
    attributes: &BTreeMap<String, Value>,
    dir: &Path,
    site: &Site,
    provenance: &Provenance,
) -> Value {
    let text = match attributes.get("template") {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Unknown(unknown)) => return Value::Unknown(unknown.clone()),
        _ => {
            return Value::Unknown(Unknown::of(
                Why::Error,
                "a template_file without template",
                site.clone(),
            ));
        }
    };
    let vars = attributes
        .get("vars")
        .and_then(Value::attributes)
        .cloned()
        .unwrap_or_default();
    let length = text.len();
    let written = provenance.of(&text);
    let origin = Origin::of_value(text, &site.file, written);
    let scope = Scope::new(None, dir).recording(provenance);
    match render(&origin, length, Style::Plain, &scope.with(&vars)) {
        Ok(value) => value,
        Err(error) => Value::Unknown(Unknown::of(Why::Error, error.message, site.clone())),
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    fn rendered_config(settings: &[(&str, Value)], contents: &[Value]) -> Value {
        let part = |content: &Value| {
            let kind = Value::string("text/x-shellscript");
            let members = [("content_type", kind), ("content", content.clone())];
            Value::Object(members.map(|(name, value)| (name.to_owned(), value)).into())
        };
        let parts = Value::Tuple(contents.iter().map(part).collect());
        let owned = |(name, value): &(&str, Value)| ((*name).to_owned(), value.clone());
        let mut attributes: BTreeMap<String, Value> = settings.iter().map(owned).collect();
        attributes.insert("part".to_owned(), parts);
        let site = Site::start_of(Path::new("main.tf"));
        let (dir, provenance) = (Path::new("."), Provenance::default());
        add_computed_result("cloudinit_config", &mut attributes, dir, &site, &provenance);
        attributes.remove("rendered").unwrap()
    }

    #[test]
    fn cloudinit_config_renders_the_same_message_as_the_provider() {
        let plain = [
            ("gzip", Value::Bool(false)),
            ("base64_encode", Value::Bool(false)),
        ];
        let script = Value::string("#!/bin/sh\n");
        let text = "Content-Type: multipart/mixed; boundary=\"MIMEBOUNDARY\"\nMIME-Version: 1.0\r\n\r\n--MIMEBOUNDARY\r\nContent-Transfer-Encoding: 7bit\r\nContent-Type: text/x-shellscript\r\nMime-Version: 1.0\r\n\r\n#!/bin/sh\n\r\n--MIMEBOUNDARY--\r\n";
        assert_eq!(
            rendered_config(&plain, std::slice::from_ref(&script)),
            Value::string(text)
        );
        assert_eq!(
            rendered_config(&plain[..1], std::slice::from_ref(&script)),
            Value::string(STANDARD.encode(text))
        );
        let zipped = rendered_config(&[], std::slice::from_ref(&script));
        let gunzip = |archive: &str| {
            let bytes = STANDARD.decode(archive).unwrap();
            let mut text = String::new();
            flate2::read::GzDecoder::new(bytes.as_slice())
                .read_to_string(&mut text)
                .unwrap();
            text
        };
        assert_eq!(gunzip(zipped.as_str().unwrap()), text);
        let site = Site::start_of(Path::new("main.tf"));
        let unknown_content = Value::Unknown(Unknown::of(Why::AfterApply, "aws_eip.a.id", site));
        let Value::Unknown(unknown) = rendered_config(&[], &[script, unknown_content]) else {
            panic!("a part is not known");
        };
        assert_eq!(unknown.causes[0].what, "aws_eip.a.id");
        assert!(gunzip(&unknown.partial.unwrap()).contains("#!/bin/sh"));
    }
}
