//! Reads configurations in JSON syntax (`.tf.json`), which are usually generated. JSON is almost valid
//! HCL, so it is parsed as one HCL object, whose members are then converted to blocks and arguments.

use std::ops::Range;
use std::sync::Arc;

use hcl_edit::expr::Expression;
use hcl_edit::structure::{Attribute, Block, Body, Structure};
use hcl_edit::{Ident, Span};
use rehearse_hcl::source::{Origin, Site, Source, SyntaxError, parse_value};
use rehearse_hcl::{duplicates, text as hcl_text};

/// Types of top-level blocks, with the number of their labels.
const LABEL_COUNTS: &[(&str, usize)] = &[
    ("data", 2),
    ("ephemeral", 2),
    ("locals", 0),
    ("module", 1),
    ("output", 1),
    ("provider", 1),
    ("resource", 2),
    ("terraform", 0),
    ("variable", 1),
];

/// Names of nested blocks. In JSON, blocks and arguments look the same.
const NESTED_BLOCKS: &[&str] = &[
    "backend",
    "block_device_mappings",
    "condition",
    "content",
    "default_tags",
    "ebs",
    "ebs_block_device",
    "egress",
    "filter",
    "iam_instance_profile",
    "ingress",
    "inline_policy",
    "instance_refresh",
    "launch_template",
    "launch_template_specification",
    "lifecycle",
    "metadata_options",
    "mixed_instances_policy",
    "network_interfaces",
    "override",
    "part",
    "placement",
    "precondition",
    "principals",
    "required_providers",
    "root_block_device",
    "statement",
    "tag",
    "tag_specifications",
    "validation",
];

/// Nested blocks with a label.
const LABELLED_NESTED_BLOCKS: &[&str] = &["dynamic", "provisioner"];

/// Parses a file. Returns its blocks, and the text to which their spans refer.
pub(super) fn parse_body(source: &Arc<Source>) -> Result<(Body, Origin), SyntaxError> {
    let error_at = |line: usize, column: usize, message: String| SyntaxError {
        site: Site {
            file: source.path.clone(),
            line: line.max(1),
            column: column.max(1),
        },
        message,
    };
    if let Err(error) = serde_json::from_str::<serde::de::IgnoredAny>(&source.text) {
        let reason = error.to_string();
        let reason = reason.split(" at line ").next().unwrap_or_default();
        return Err(error_at(error.line(), error.column(), reason.to_owned()));
    }
    let start = source.text.len() - source.text.trim_start().len();
    let value = parse_value(source, start)?;
    let origin = Origin::whole(Arc::clone(source)).inner(start);
    if !matches!(value, Expression::Object(_)) {
        return Err(error_at(1, 1, "expected an object of blocks".to_owned()));
    }
    let mut blocks = Vec::new();
    for (word, value) in members(&value, &origin) {
        let known = LABEL_COUNTS.iter().find(|(known, _)| *known == word);
        let labels = known.map_or(0, |(_, labels)| *labels);
        add_blocks(&word, &[], labels, &value, &origin, &mut blocks);
    }
    let blocks = blocks.into_iter().map(Structure::Block);
    Ok((blocks.collect(), origin))
}

/// Returns the members of an object, without comments.
fn members(value: &Expression, origin: &Origin) -> Vec<(String, Expression)> {
    let Expression::Object(items) = value else {
        return Vec::new();
    };
    let named = items.iter().filter_map(|(key, value)| {
        let name = duplicates::plain(key, origin)?;
        (name != "//").then(|| (name, value.expr().clone()))
    });
    named.collect()
}

/// Adds the blocks in a value. The first `labels` levels of objects contain the labels. A list at any
/// level means several blocks.
fn add_blocks(
    word: &str,
    outer_labels: &[String],
    labels: usize,
    value: &Expression,
    origin: &Origin,
    blocks: &mut Vec<Block>,
) {
    if let Expression::Array(items) = value {
        for item in items {
            add_blocks(word, outer_labels, labels, item, origin, blocks);
        }
        return;
    }
    if labels > 0 {
        for (label, value) in members(value, origin) {
            let outer_labels = [outer_labels, &[label]].concat();
            add_blocks(word, &outer_labels, labels - 1, &value, origin, blocks);
        }
        return;
    }
    let mut block = Block::new(Ident::new_sanitized(word));
    block.labels = outer_labels
        .iter()
        .map(|label| label.as_str().into())
        .collect();
    let mut nested_blocks = Vec::new();
    for (name, value) in members(value, origin) {
        let nested = matches!(value, Expression::Object(_) | Expression::Array(_));
        if nested && word != "locals" && LABELLED_NESTED_BLOCKS.contains(&name.as_str()) {
            add_blocks(&name, &[], 1, &value, origin, &mut nested_blocks);
        } else if nested && word != "locals" && NESTED_BLOCKS.contains(&name.as_str()) {
            add_blocks(&name, &[], 0, &value, origin, &mut nested_blocks);
        } else {
            let value = if word == "variable" && name == "type" {
                parse_quoted_type(value)
            } else {
                value
            };
            let argument = Attribute::new(Ident::new_sanitized(&name), value);
            block.body.push(argument);
        }
    }
    for nested in nested_blocks {
        block.body.push(nested);
    }
    blocks.push(block);
}

/// Parses the type of a variable, which is in quotes in JSON: `"list(string)"`.
fn parse_quoted_type(value: Expression) -> Expression {
    let parsed = value
        .as_str()
        .and_then(|text| hcl_text::parse_expr(text).ok());
    parsed.unwrap_or(value)
}

/// Returns the place of a block. Blocks from JSON have none, so this is the place of their first value.
pub(super) fn span(block: &Block) -> Option<Range<usize>> {
    let mut attributes = block.body.attributes();
    block
        .span()
        .or_else(|| block.ident.span())
        .or_else(|| attributes.find_map(|attribute| attribute.value.span()))
        .or_else(|| block.body.blocks().find_map(span))
}

#[cfg(test)]
mod tests {
    use crate::{VariableInputs, read};

    #[test]
    fn json_is_read_like_equivalent_hcl() {
        let dir = tempfile::tempdir().unwrap();
        let text = r#"
{
  "//": "written by a program",
  "provider": { "aws": [{ "region": "eu-west-1" }, { "alias": "b", "region": "eu-west-2" }] },
  "variable": { "names": { "type": "list(string)", "default": ["a", "b"] } },
  "locals": { "tag": { "join": "x" } },
  "resource": {
    "aws_instance": {
      "server": {
        "count": "${length(var.names)}",
        "provider": "aws.b",
        "tags": "${merge(local.tag, { Name = var.names[count.index] })}",
        "metadata_options": { "http_tokens": "required" },
        "lifecycle": { "ignore_changes": ["ami"] }
      }
    }
  },
  "output": { "name": { "value": "${aws_instance.server[1].tags.Name}" } }
}
"#;
        std::fs::write(dir.path().join("main.tf.json"), text).unwrap();
        let read = read(dir.path(), &VariableInputs::default()).unwrap();
        assert_eq!(
            read.outputs["name"].as_str(),
            Some("b"),
            "{:?}",
            read.unevaluated
        );
        let [first, second] = read.resources.as_slice() else {
            panic!("{:?}", read.resources);
        };
        assert_eq!(second.address, "aws_instance.server[1]");
        let tokens = first.field("metadata_options[0].http_tokens");
        assert_eq!(tokens.and_then(|value| value.as_str()), Some("required"));
        assert_eq!(
            (
                first.provider.as_str(),
                first.lifecycle.ignore_changes.len()
            ),
            ("aws.b", 1)
        );
        assert_eq!(first.site_of("tags").line, 12);
    }

    #[test]
    fn json_errors_name_the_line_and_column() {
        let dir = tempfile::tempdir().unwrap();
        let refused = |text: &str| {
            std::fs::write(dir.path().join("main.tf.json"), text).unwrap();
            read(dir.path(), &VariableInputs::default())
                .unwrap_err()
                .to_string()
        };
        let error = refused("{\n  \"resource\": }");
        assert!(
            error.ends_with("main.tf.json:2:15: expected value"),
            "{error}"
        );
        assert!(refused("[]").ends_with("expected an object of blocks"));
    }
}

#[cfg(test)]
mod duplicate_key_tests {
    use crate::{VariableInputs, read};

    fn output(object: &str) -> Result<serde_json::Value, String> {
        let dir = tempfile::tempdir().unwrap();
        let text = format!("output \"x\" {{\n  value = {object}\n}}\n");
        std::fs::write(dir.path().join("main.tf"), text).unwrap();
        let read =
            read(dir.path(), &VariableInputs::default()).map_err(|error| error.to_string())?;
        Ok(read.outputs["x"].to_json())
    }

    #[test]
    fn the_last_value_of_a_duplicate_key_is_used() {
        for (object, expected) in [
            (
                "{ region = 1, version = 2, region = 3 }",
                r#"{"region":3,"version":2}"#,
            ),
            (
                "{ a = 1, a = 2, a = 3, ab = 4, ab = 5 }",
                r#"{"a":3,"ab":5}"#,
            ),
            ("{ \"x y\" = 1, \"x y\" = 2 }", r#"{"x y":2}"#),
            ("{ region = 1, \"region\" = 2 }", r#"{"region":2}"#),
            (
                "{ inner = { key = 1, key = 2 }, key = 3 }",
                r#"{"inner":{"key":2},"key":3}"#,
            ),
            ("\"${{ k = 1, k = 2 }.k}\"", "2"),
        ] {
            assert_eq!(output(object).unwrap().to_string(), expected, "{object}");
        }
        let many = |number: usize| format!("{{ {} }}", "key = 1, ".repeat(number));
        assert_eq!(output(&many(100)).unwrap().to_string(), r#"{"key":1}"#);
        let refused = output(&many(200)).unwrap_err();
        assert!(refused.contains("unique object key"), "{refused}");
    }
}
