//! Completes the text of a job before it is sent to a cluster. Servers do not know the values of
//! variables (before Nomad 1.6, their parser accepts none), and they do not read files.

use hcl::Value;
use hcl_edit::expr::{Expression, FuncCall};
use hcl_edit::structure::Body;
use hcl_edit::template::{Interpolation, StringTemplate};
use hcl_edit::visit::{Visit, visit_block, visit_expr, visit_func_call};
use hcl_edit::visit_mut::{VisitMut, visit_expr_mut};
use rehearse_hcl::functions::reads_files;
use rehearse_hcl::text;

use super::reader::Reader;
use super::variables::{self, Values};
use super::{JobspecError, dynamic};

/// Sets the given values as defaults of their variables, and replaces functions that read files with
/// their results. A text without either is returned unchanged.
///
/// Fails if the syntax, a variable, or a function that reads files is wrong. The cluster checks everything else.
pub fn complete(source: &str, values: &Values) -> Result<String, Vec<JobspecError>> {
    let source = rehearse_hcl::without_mark(source);
    let mut body = text::parse_job(source).map_err(|error| vec![error.into()])?;
    let has_file_calls = FileCallFinder::finds_in(|finder| finder.visit_body(&body));
    let mut reader = Reader::on_client(source);
    let known = variables::evaluate_variables(&mut reader, &body, values);
    if has_file_calls {
        reader.evaluator.declare("var", known.clone());
        variables::evaluate_locals(&mut reader, &body);
    }
    let mut is_expanded = false;
    if FileCallFinder::finds_in(|finder| visit_dynamic_blocks(finder, &body)) {
        body = dynamic::expand(&mut reader, &body);
        is_expanded = true;
    }
    let sets_defaults = set_defaults(&mut body, values, &known);
    if has_file_calls {
        replace_file_calls(&reader, &mut body, is_expanded);
    }
    let errors = reader.into_errors();
    if let (true, Err(error)) = (has_file_calls || sets_defaults, text::parse_body(source)) {
        // The parser removed a duplicate key, so the text cannot be written correctly.
        return Err(vec![error.into()]);
    }
    match errors.is_empty() {
        true if has_file_calls || sets_defaults => Ok(body.to_string()),
        true => Ok(source.to_owned()),
        false => Err(errors),
    }
}

pub(super) fn has_file_calls(expression: &Expression) -> bool {
    FileCallFinder::finds_in(|finder| finder.visit_expr(expression))
}

/// Visits only `dynamic` blocks.
fn visit_dynamic_blocks(finder: &mut FileCallFinder, body: &Body) {
    for block in body.blocks() {
        match block.ident.as_str() {
            "dynamic" => visit_block(finder, block),
            _ => visit_dynamic_blocks(finder, &block.body),
        }
    }
}

fn literal(value: Value) -> Expression {
    let mut expression = hcl::Expression::from(value).into();
    MarkerSplitter.visit_expr_mut(&mut expression);
    expression
}

/// `hcl-edit` does not escape a `${` or `%{` that follows `$` or `%`, as in a shell script's `$${name}`. So such a text is
/// written as a template of pieces, in which the marker comes first.
struct MarkerSplitter;

impl VisitMut for MarkerSplitter {
    fn visit_expr_mut(&mut self, node: &mut Expression) {
        let Some(text) = node.as_str() else {
            return visit_expr_mut(self, node);
        };
        let windows = text.as_bytes().windows(3).enumerate();
        let markers =
            windows.filter(|(_, bytes)| matches!(bytes, [b'$' | b'%', b'$' | b'%', b'{']));
        let mut cuts = vec![0];
        cuts.extend(markers.map(|(index, _)| index + 1));
        if cuts.len() > 1 {
            cuts.push(text.len());
            let pieces = cuts
                .windows(2)
                .map(|cut| Interpolation::new(&text[cut[0]..cut[1]]));
            *node = StringTemplate::from_iter(pieces).into();
        }
    }
}

/// Sets the defaults. Returns whether there were any to set.
fn set_defaults(body: &mut Body, given: &Values, known: &hcl::Map<String, Value>) -> bool {
    let mut any = false;
    for block in body.blocks_mut() {
        let names: Vec<String> = match block.ident.as_str() {
            "variable" => block
                .labels
                .iter()
                .take(1)
                .map(|label| label.as_str().to_owned())
                .collect(),
            "variables" => block
                .body
                .attributes()
                .map(|attribute| attribute.key.as_str().to_owned())
                .collect(),
            _ => continue,
        };
        let is_single = block.ident.as_str() == "variable";
        for name in names.iter().filter(|name| given.has_value(name)) {
            let Some(value) = known.get(name) else {
                continue;
            };
            let key = if is_single { "default" } else { name };
            let value = literal(value.clone());
            any = true;
            match block.body.get_attribute_mut(key) {
                Some(mut attribute) => *attribute.value_mut() = value,
                None => block.body.push(hcl_edit::structure::Attribute::new(
                    hcl_edit::Ident::new(key),
                    value,
                )),
            }
        }
    }
    any
}

/// Replaces expressions that read files with their values. If `dynamic` blocks were expanded, also
/// replaces expressions that use their elements.
fn replace_file_calls(reader: &Reader<'_>, body: &mut Body, is_expanded: bool) {
    for mut attribute in body.attributes_mut() {
        let value = attribute.value_mut();
        let uses_element = is_expanded && reader.evaluator.uses_element(value);
        if !has_file_calls(value) && !uses_element {
            continue;
        }
        match reader.evaluator.eval(value) {
            Ok(known) => *value = literal(known),
            // The cluster may support the function that is not simulated.
            Err(_) => FileCallReplacer { reader }.visit_expr_mut(value),
        }
    }
    for block in body.blocks_mut() {
        replace_file_calls(reader, &mut block.body, is_expanded);
    }
}

/// Replaces only the single calls in an expression.
struct FileCallReplacer<'r> {
    reader: &'r Reader<'r>,
}

impl VisitMut for FileCallReplacer<'_> {
    fn visit_expr_mut(&mut self, node: &mut Expression) {
        let is_file_call = match node {
            Expression::FuncCall(call) => reads_files(call.name.name.as_str()),
            _ => false,
        };
        if !is_file_call {
            return visit_expr_mut(self, node);
        }
        match self.reader.evaluator.eval(node) {
            Ok(value) => *node = literal(value),
            Err(why) => self.reader.report_failure(node, why),
        }
    }
}

/// Searches for calls of functions that read files.
struct FileCallFinder {
    found: bool,
}

impl FileCallFinder {
    fn finds_in(visit: impl FnOnce(&mut Self)) -> bool {
        let mut finder = Self { found: false };
        visit(&mut finder);
        finder.found
    }
}

impl Visit for FileCallFinder {
    fn visit_expr(&mut self, node: &Expression) {
        if !self.found {
            visit_expr(self, node);
        }
    }

    fn visit_func_call(&mut self, node: &FuncCall) {
        self.found |= reads_files(node.name.name.as_str());
        visit_func_call(self, node);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::super::parse;
    use super::super::tests::{errors, with_parts};
    use super::*;

    #[test]
    fn a_file_keeps_what_looks_like_an_escaped_marker() {
        let script = "echo $${HOME} 100%${UNIT} $$${x} %%{y} ${z}$";
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, script).unwrap();
        let meta = format!("meta = {{\n a = file(\"{}\")\n }}", file.path().display());

        let sent = complete(&with_parts(&meta, ""), &Values::default()).unwrap();

        let job =
            parse(&sent, &BTreeMap::new()).unwrap_or_else(|errors| panic!("{errors:#?}\n{sent}"));
        assert_eq!(job.task_groups[0].meta.as_ref().unwrap()["a"], script);
    }

    #[test]
    fn files_are_read_before_a_job_is_sent() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = scratch.path().display();
        for (name, text) in [("a.conf", "port=${NOMAD_PORT_a}\n\"x\""), ("b.conf", "b")] {
            std::fs::write(scratch.path().join(name), text).unwrap();
        }
        let text = with_parts(
            &format!("meta = {{\n a = file(\"{folder}/a.conf\")\n b = \"${{attr.b}}\"\n }}"),
            &format!(
                "dynamic \"template\" {{\n for_each = fileset(\"{folder}\", \"*.conf\")\n content {{\n destination = \"local/${{template.value}}\"\n data = file(\"{folder}/${{template.value}}\")\n }}\n }}"
            ),
        );
        let refused = errors(&text);
        assert!(
            refused
                .iter()
                .all(|message| message.contains("servers do not read files")),
            "{refused:#?}"
        );
        let sent = complete(&text, &Values::default()).unwrap();
        let job =
            parse(&sent, &BTreeMap::new()).unwrap_or_else(|errors| panic!("{errors:#?}\n{sent}"));
        let group = &job.task_groups[0];
        let meta = group.meta.as_ref().unwrap();
        assert_eq!(meta["a"], "port=${NOMAD_PORT_a}\n\"x\"");
        assert_eq!(meta["b"], "${attr.b}");
        let templates = group.tasks[0].templates.as_ref().unwrap();
        let made: Vec<_> = templates
            .iter()
            .map(|t| (t.dest_path.as_str(), t.embedded_tmpl.as_str()))
            .collect();
        assert_eq!(
            made,
            [
                ("local/a.conf", "port=${NOMAD_PORT_a}\n\"x\""),
                ("local/b.conf", "b")
            ]
        );
        // A text without variables and files is not changed.
        let plain = with_parts("", "");
        assert_eq!(complete(&plain, &Values::default()), Ok(plain.clone()));
        std::fs::remove_file(scratch.path().join("a.conf")).unwrap();
        let missing = complete(&text, &Values::default()).unwrap_err();
        assert!(
            missing[0].message.contains("there is no file"),
            "{missing:?}"
        );
    }
}
