//! Determines which versions of Nomad accept the names in a job file.

use hcl_edit::Span as _;
use hcl_edit::expr::Expression;
use hcl_edit::structure::{Body, Structure};
use hcl_edit::visit::{Visit, visit_expr};
use rehearse_jobspec::jobspec::fields::{Field, Form, Release, fields};
use semver::Version;

use super::FindingLog;

/// Records the versions for a whole file. Names that no version knows are reported by the parser.
pub(super) fn record_versions(body: &Body, log: &mut FindingLog<'_>) {
    record_block(&mut vec!["file"], body, log);
    let variables = body.get_blocks("variable");
    for kind in variables.filter_map(|block| block.body.get_attribute("type")) {
        InexactTypes(log).visit_expr(&kind.value);
    }
}

/// Records the parts of a variable's type that allow values of several types.
struct InexactTypes<'l, 'a>(&'l mut FindingLog<'a>);

impl Visit for InexactTypes<'_, '_> {
    fn visit_expr(&mut self, node: &Expression) {
        let what = match node {
            Expression::Variable(name) if name.as_str() == "any" => "the type `any`",
            Expression::FuncCall(call) if call.name.name.as_str() == "optional" => {
                "`optional` in a type"
            }
            _ => return visit_expr(self, node),
        };
        let at = node.span().map_or(0, |span| span.start);
        self.0.needs_version(at, what, &Version::new(2, 1, 0));
    }
}

pub(super) fn version([major, minor, patch]: Release) -> Version {
    Version::new(major, minor, patch)
}

fn record_block<'b>(path: &mut Vec<&'b str>, body: &'b Body, log: &mut FindingLog<'_>) {
    let Some(known) = fields(path) else {
        return;
    };
    for structure in body.iter() {
        let (name, span, inner) = match structure {
            Structure::Attribute(a) => (a.key.as_str(), a.key.span(), None),
            Structure::Block(b) if b.ident.as_str() == "dynamic" => {
                // The number of blocks that it creates does not matter here.
                let Some(label) = b.labels.first() else {
                    continue;
                };
                let content = b.body.get_blocks("content").next();
                let content = content.map(|content| &content.body);
                (label.as_str(), b.ident.span(), content)
            }
            Structure::Block(b) => (b.ident.as_str(), b.ident.span(), Some(&b.body)),
        };
        let Some(Field { form, first, last }) = known.get(name) else {
            continue;
        };
        let start = span.map_or(0, |span| span.start);
        let what = format!("`{name}` in `{}`", path.last().copied().unwrap_or_default());
        if let (Some(&"template"), "data", Some(data)) =
            (path.last(), name, structure.as_attribute())
        {
            record_functions(start, &data.value.to_string(), log);
        }
        if let Some(first) = first {
            log.needs_version(start, &what, &version(*first));
        }
        if let Some(last) = last {
            log.accepted_until(start, &what, &version(*last));
        }
        if let (Some(inner), Form::Block { .. }) = (inner, form) {
            path.push(name);
            record_block(path, inner, log);
            path.pop();
        }
    }
}

/// The template functions, after `sprig_`, that clients have up to Nomad 1.10.1.
const REMOVED_FUNCTIONS: [&str; 14] = [
    "date",
    "dateInZone",
    "dateModify",
    "env",
    "expandenv",
    "getHostByName",
    "htmlDate",
    "htmlDateInZone",
    "randAlpha",
    "randAlphaNum",
    "randAscii",
    "randBytes",
    "randNumeric",
    "uuidv4",
];

fn record_functions(start: usize, template: &str, log: &mut FindingLog<'_>) {
    let actions = template
        .split("{{")
        .skip(1)
        .filter_map(|part| part.split("}}").next())
        .filter(|action| !action.contains("/*"));
    for word in actions.flat_map(|action| action.split([' ', '(', ')', '|'])) {
        if let Some(name) = word.strip_prefix("sprig_")
            && REMOVED_FUNCTIONS.contains(&name)
        {
            let what = format!("the template function `{word}`");
            log.on_clients(|log| log.accepted_until(start, &what, &Version::new(1, 10, 1)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_function_is_refused_once_clients_lack_it() {
        for (data, patch, is_refused) in [
            ("{{ sprig_uuidv4 }}", 1, false),
            ("{{ sprig_uuidv4 }}", 2, true),
            ("sprig_uuidv4", 2, false),
        ] {
            let text = format!(
                "job \"a\" {{\ntask \"t\" {{\ndriver = \"docker\"\nconfig {{ image = \"a\" }}\ntemplate {{\ndestination = \"a\"\ndata = \"{data}\"\n}}\n}}\n}}"
            );
            let options = crate::job_check::CheckOptions {
                version: Some(Version::new(1, 10, patch)),
                ..Default::default()
            };
            assert_eq!(
                crate::job_check::check("a", &text, &options).is_refused(),
                is_refused,
                "{data}"
            );
        }
    }
}
