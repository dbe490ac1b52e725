//! Compares a file with the table of everything that Nomad accepts: names, labels, repeated blocks, and
//! the types of values. This includes parts that the simulated agent ignores.

use hcl_edit::structure::{Attribute, Block, Body, Structure};
use rehearse_hcl::nearest;

use super::Problem;
use super::fields::{Field, Fields, Form, fields};
use super::reader::{Reader, start_of};
use super::types::Type;

/// Checks a file, in which `dynamic` blocks must already be expanded.
pub(super) fn check(reader: &Reader<'_>, body: &Body) {
    let mut path = vec!["file"];
    check_block(reader, &mut path, 0, body);
}

/// Returns the name of the last block in a path, for messages.
pub(super) fn block_name(path: &[&str]) -> String {
    match path {
        ["file"] | [] => "a job file".to_owned(),
        [.., name] => format!("`{name}`"),
    }
}

fn check_block<'b>(reader: &Reader<'_>, path: &mut Vec<&'b str>, start: usize, body: &'b Body) {
    let Some(known) = fields(path) else {
        return;
    };
    let mut seen = Vec::new();
    for structure in body.iter() {
        let (name, at) = match structure {
            Structure::Attribute(attribute) => (attribute.key.as_str(), start_of(&attribute.key)),
            Structure::Block(block) => (block.ident.as_str(), start_of(&block.ident)),
        };
        let Some(field) = known.get(name) else {
            report_unknown(reader, path, known, name, at);
            continue;
        };
        if !repeats(&field.form) {
            if seen.contains(&name) {
                let what = block_name(path);
                reader.report(at, format!("only one `{name}` block is allowed in {what}"));
            }
            seen.push(name);
        }
        match structure {
            Structure::Attribute(attribute) => check_attribute(reader, field, attribute),
            Structure::Block(block) => check_nested_block(reader, path, field, block),
        }
    }
    for (name, field) in known {
        let required = matches!(field.form, Form::Attribute { required: true, .. });
        if required && !body.has_attribute(name) {
            let what = block_name(path);
            let message = format!("missing required attribute `{name}` in {what}");
            reader.report(start, message);
        }
    }
}

fn repeats(form: &Form) -> bool {
    matches!(form, Form::Block { repeats: true, .. })
}

fn report_unknown(reader: &Reader<'_>, path: &[&str], known: &Fields, name: &str, at: usize) {
    let near = nearest(name, known.keys().copied());
    let hint = near.map_or(String::new(), |near| format!(" (did you mean `{near}`?)"));
    let kind = Problem::UnknownName {
        within: path.last().map(|name| (*name).to_owned()),
    };
    let what = block_name(path);
    reader.report_as(kind, at, format!("unknown `{name}` in {what}{hint}"));
}

/// Checks `name = value`.
fn check_attribute(reader: &Reader<'_>, field: &Field, attribute: &Attribute) {
    let name = attribute.key.as_str();
    let (value_type, nullable) = match &field.form {
        Form::Attribute {
            value, nullable, ..
        } => (*value, *nullable),
        // Check it as a map.
        Form::Keys {
            attribute: true, ..
        } => (Type::Map, true),
        Form::Block { .. } | Form::Keys { .. } => {
            let text = format!("`{name}` is a block: remove the `=`");
            return reader.report(start_of(&attribute.key), text);
        }
    };
    check_value(reader, attribute, value_type, nullable);
}

/// Checks an attribute's value.
fn check_value(reader: &Reader<'_>, attribute: &Attribute, value_type: Type, nullable: bool) {
    if value_type == Type::CheckedElsewhere {
        return;
    }
    let value = match reader.evaluator.eval(&attribute.value) {
        Ok(value) => value,
        Err(why) => return reader.report_failure(&attribute.value, why),
    };
    let checked = match value.is_null() {
        true if nullable || value_type.allows_null() => Ok(()),
        true => Err("null is not allowed: leave it out".to_owned()),
        false => value_type.check(&value),
    };
    if let Err(why) = checked {
        let text = format!("`{}`: {why}", attribute.key.as_str());
        reader.report(start_of(&attribute.value), text);
    }
}

/// Checks `name { ... }`.
fn check_nested_block<'b>(
    reader: &Reader<'_>,
    path: &mut Vec<&'b str>,
    field: &Field,
    block: &'b Block,
) {
    let name = block.ident.as_str();
    let at = start_of(&block.ident);
    let needs_label = matches!(field.form, Form::Block { label: true, .. });
    match block.labels.as_slice() {
        [] if needs_label => reader.report(at, format!("`{name}` needs a name in quotes")),
        [_, second, ..] if needs_label => {
            let text = format!("`{name}` takes one name: remove `{}`", second.as_str());
            reader.report(start_of(second), text);
        }
        [first, ..] if !needs_label => {
            let text = format!("`{name}` takes no name: remove `{}`", first.as_str());
            reader.report(start_of(first), text);
        }
        _ => {}
    }
    match &field.form {
        Form::Attribute { .. } => {
            let text = format!("`{name}` is not a block: write `{name} = ...`");
            reader.report(at, text);
        }
        Form::Block { .. } => {
            path.push(name);
            check_block(reader, path, at, &block.body);
            path.pop();
        }
        Form::Keys { value, .. } => check_keys(reader, name, *value, &block.body),
    }
}

/// Checks a block that allows any keys.
fn check_keys(reader: &Reader<'_>, name: &str, value_type: Type, body: &Body) {
    for structure in body.iter() {
        match structure {
            Structure::Attribute(attribute) => {
                check_value(reader, attribute, value_type, value_type.allows_null())
            }
            Structure::Block(block) if value_type == Type::Any => {
                check_keys(reader, name, value_type, &block.body)
            }
            Structure::Block(block) => {
                let text = format!("`{name}` holds attributes only");
                reader.report(start_of(&block.ident), text);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{errors, with_parts};

    /// Errors of Nomad's parser, including those in blocks that the simulator ignores.
    #[test]
    fn the_form_of_every_block_is_checked() {
        for (group, task, expected) in [
            (
                "restart = {\n attempts = 0\n }",
                "",
                "3,1: `restart` is a block: remove the `=`",
            ),
            (
                "",
                "config \"docker\" {\n }",
                "6,8: `config` takes no name: remove `docker`",
            ),
            ("volume {\n }", "", "3,1: `volume` needs a name in quotes"),
            (
                "ephemeral_disk {\n }\nephemeral_disk {\n }",
                "",
                "5,1: only one `ephemeral_disk` block is allowed in `group`",
            ),
            (
                "count {\n }",
                "",
                "3,1: `count` is not a block: write `count = ...`",
            ),
            (
                "",
                "lifecycle {\n }",
                "6,1: missing required attribute `hook` in `lifecycle`",
            ),
            (
                "",
                "artifact {\n source = [\"a\"]\n }",
                "7,11: `source`: expected a string, found a list",
            ),
            (
                "volume \"v\" {\n read_only = \"yes\"\n }",
                "",
                "4,14: `read_only`: expected `true` or `false`, found `\"yes\"`",
            ),
            (
                "ephemeral_disk {\n size = \"1GB\"\n }",
                "",
                "4,9: `size`: expected a whole number, found `\"1GB\"`",
            ),
            (
                "service {\n check_restart {\n grace = \"1d\"\n }\n }",
                "",
                "5,10: `grace`: `1d` is not a duration, expected one like `30s`, `5m` or `1h30m`",
            ),
            (
                "service {\n port = null\n }",
                "",
                "4,9: `port`: null is not allowed: leave it out",
            ),
            (
                "",
                "env = {\n A = [1]\n }",
                "6,7: `env`: `A`: expected a string, found a list",
            ),
            (
                "",
                "meta {\n a {\n }\n }",
                "7,2: `meta` holds attributes only",
            ),
        ] {
            let found = errors(&with_parts(group, task));
            assert!(
                found.iter().any(|message| message == expected),
                "{expected}: {found:#?}"
            );
        }
    }
}
