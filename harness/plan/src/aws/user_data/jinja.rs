//! Renders user data that begins with `## template: jinja`, as cloud-init does with the data of its machine.

use std::collections::BTreeMap;

use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{Environment, UndefinedBehavior, Value};
use regex::regex;
use rehearse_nomad::spec::PLACEHOLDER;
use serde_json::{Map, Value as Json, json};

use super::parts::template_content;
use super::yaml::SyntaxError;

/// How many instructions a template may execute.
const FUEL: u64 = 1_000_000;
/// The parser limits nesting, but not chains such as `a + b + ...` or of `elif`, and needs stack for each link.
pub(super) const OPERATORS_MAX: usize = 2000;
const STACK_BYTES: usize = 128 << 20;

/// Variables that come from the metadata service, with their paths there.
const OF_METADATA: [(&str, &str); 4] = [
    ("availability_zone", "placement/availability-zone"),
    ("instance_id", "instance-id"),
    ("local_hostname", "local-hostname"),
    ("region", "placement/region"),
];

fn environment<'a>() -> Environment<'a> {
    let mut environment = Environment::new();
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .keep_trailing_newline(true)
        .build();
    environment.set_syntax(syntax.expect("a valid syntax"));
    environment.set_fuel(Some(FUEL));
    // cloud-init knows more about its machine, and has the methods of Python.
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    environment.set_unknown_method_callback(|_, _, _, _| Ok(Value::UNDEFINED));
    environment.set_formatter(|output, state, value| {
        if value.is_undefined() {
            return Ok(output.write_str(PLACEHOLDER)?);
        }
        minijinja::escape_formatter(output, state, value)
    });
    environment
}

/// Counts from everything that may begin a tag, so that no comment or `raw` block can hide one.
pub(super) fn is_too_long(template: &str) -> bool {
    let token_pattern = regex!(r#"(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[a-z]+|[[:punct:]]"#);
    let mut operators = 0;
    for (start, _) in template.match_indices('{') {
        let tag = template[start + 1..].strip_prefix(['{', '%']).unwrap_or("");
        let mut open_maps = 0;
        for token in token_pattern.find_iter(tag) {
            match token.as_str() {
                "}" if open_maps > 0 => open_maps -= 1,
                // The parser refuses the signs of a shell, which follow a tag that is not closed.
                "}" | "$" | "#" | "&" | ";" => break,
                "{" => (open_maps, operators) = (open_maps + 1, operators + 1),
                "and" | "elif" | "if" | "in" | "is" | "not" | "or" => operators += 1,
                sign => operators += usize::from("+-*/%~|.<>=([".contains(sign)),
            }
            if operators > OPERATORS_MAX {
                return true;
            }
        }
    }
    false
}

/// The caller's stack may be too small for the longest chain that is allowed.
fn on_large_stack<T: Send>(work: impl FnOnce() -> Option<T> + Send) -> Option<T> {
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
    std::thread::scope(|scope| thread.spawn_scoped(scope, work).ok()?.join().ok()?)
}

/// Checks the syntax of a template without its first line.
pub(super) fn check(template: &str) -> Result<(), SyntaxError> {
    let Some(error) = on_large_stack(|| environment().template_from_str(template).err()) else {
        return Ok(());
    };
    let mut line = error.line().unwrap_or(1);
    // A comment that is never closed, as in `${#list[@]}`, is only noticed at the end.
    if let Some((before, after)) = template.split_once("{#")
        && !after.contains("#}")
    {
        line = line.min(before.matches('\n').count() + 1);
    }
    let problem = error.detail().unwrap_or("invalid syntax").to_owned();
    Err(SyntaxError { line, problem })
}

/// Replaces each part that is a template with its result. One that cannot be rendered stays.
///
/// `metadata` has the texts below `meta-data/`, and `distro` the system's name, release and version.
pub fn render_templates(
    user_data: &str,
    metadata: &BTreeMap<&str, &str>,
    distro: [&str; 3],
) -> String {
    let variables = &variables(metadata, distro);
    if template_content(user_data).is_some() {
        return render(user_data, variables).unwrap_or_else(|| user_data.to_owned());
    }
    let mut sections = user_data.split("\n--").peekable();
    let mut result = sections.next().unwrap_or_default().to_owned();
    while let Some(section) = sections.next() {
        // Only the boundary ends a part, and not every line that begins with `--`.
        let boundary = section.lines().next().unwrap_or_default().trim_end();
        let mut part = section.to_owned();
        while let Some(more) = sections.next_if(|next| !next.starts_with(boundary)) {
            part = part + "\n--" + more;
        }
        result += "\n--";
        result += &render_mime_part(&part, variables).unwrap_or(part);
    }
    result
}

fn render_mime_part(part: &str, variables: &Json) -> Option<String> {
    let ends = ["\r\n\r\n", "\n\n"].map(|end| Some(part.find(end)? + end.len()));
    let (headers, body) = part.split_at(ends.into_iter().flatten().min()?);
    Some(headers.replace("text/jinja2", "text/plain") + &render(body, variables)?)
}

fn render(text: &str, variables: &Json) -> Option<String> {
    // A function of Nomad's templates for addresses. Jinja takes it for a variable of its own.
    let of_nomad = regex!(r"\bGet[A-Z]\w+");
    let template = template_content(text).filter(|template| !is_too_long(template))?;
    let mut variables = variables.clone();
    for name in of_nomad.find_iter(template).map(|name| name.as_str()) {
        variables[name] = json!(format!("CI_MISSING_JINJA_VAR/{name}"));
    }
    let rendered = on_large_stack(|| environment().render_str(template, Serde(variables)).ok())?;
    // An empty line takes the place of the header, so that the others keep their numbers.
    Some(rendered.replacen('\n', "\n\n", 1))
}

fn variables(metadata: &BTreeMap<&str, &str>, [distro, release, version]: [&str; 3]) -> Json {
    let mut variables = json!({
        "cloud_id": "aws",
        "cloud_name": "aws",
        "distro": distro,
        "distro_release": release,
        "distro_version": version,
        "platform": "ec2",
    });
    for (name, path) in OF_METADATA {
        variables[name] = json!(metadata.get(path).unwrap_or(&PLACEHOLDER));
    }
    variables["v1"] = variables.clone();
    let mut tree = Map::new();
    for (path, text) in metadata {
        insert(&mut tree, path, text);
    }
    variables["ds"] = json!({ "meta_data": tree, "meta-data": tree });
    variables
}

/// Each name also exists with `_` instead of `-`.
fn insert(tree: &mut Map<String, Json>, path: &str, text: &str) {
    let (name, rest) = path.split_once('/').unwrap_or((path, ""));
    for name in [name.to_owned(), name.replace('-', "_")] {
        if rest.is_empty() {
            tree.insert(name, json!(text));
        } else if let Json::Object(folder) = tree.entry(name).or_insert(json!({})) {
            insert(folder, rest, text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::aws::user_data::unread::UnreadPart;

    const HEADER: &str = "## template: jinja\n#!/bin/sh\n";

    fn rendered(text: &str) -> String {
        let metadata = [
            ("placement/region", "eu-west-1"),
            ("local-ipv4", "10.0.0.9"),
        ];
        render_templates(text, &metadata.into(), ["debian", "bookworm", "12"])
    }

    #[test]
    fn a_template_gets_the_data_of_its_machine() {
        for (template, expected) in [
            ("{{ v1.region }} {{region}}", "eu-west-1 eu-west-1"),
            ("{{ ds.meta_data.local_ipv4 }}", "10.0.0.9"),
            ("{{ ds['meta-data']['local-ipv4'] }}", "10.0.0.9"),
            ("{% if distro == 'debian' %}\na{% else %}b{% endif %}", "a"),
            (
                "{% raw %}{{ GetPrivateIP }}{% endraw %}",
                "{{ GetPrivateIP }}",
            ),
            ("{{ GetPrivateIP }}", "CI_MISSING_JINJA_VAR/GetPrivateIP"),
            ("{{ v1.other }} {{ region.title() }}", "stand-in stand-in"),
        ] {
            let result = rendered(&format!("{HEADER}{template}"));
            assert_eq!(result, format!("#!/bin/sh\n\n{expected}"));
        }
    }

    #[test]
    fn only_the_parts_that_are_templates_are_rendered() {
        let message = |kind: &str, part: &str| {
            format!(
                "MIME-Version: 1.0\n\n--B\nContent-Type: text/{kind}\n\n{part}\n--B\n\n#!/bin/sh\n{{{{ region }}}}\n--B--\n"
            )
        };
        let template = format!("{HEADER}a \\\n--region {{{{ region }}}}");
        assert_eq!(
            rendered(&message("jinja2", &template)),
            message("plain", "#!/bin/sh\n\na \\\n--region eu-west-1")
        );
    }

    #[test]
    fn a_chain_of_any_kind_is_rendered_up_to_the_limit_and_then_refused() {
        for (start, link, operators, end) in [
            ("{% if a %}", "{% elif b %}", 2, "{% endif %}"),
            ("{{ region", " ~ '}}'", 1, " }}"),
            ("{# {{ ' #}{{ {1: {2: 3}}", " or a", 1, " }}"),
            ("{{ region", "|lower", 1, " }}"),
            ("{{ a", ".b", 1, " }}"),
            ("{{ a", "[0]", 1, " }}"),
            ("{{ a", " is defined", 1, " }}"),
            ("{{ ", "not ", 1, "a }}"),
            ("{{ ", "1 if a else ", 1, "2 }}"),
            ("", "{% set a = [a] %}", 3, "{{ a }}"),
        ] {
            let chain = |links| format!("{HEADER}{start}{}{end}", link.repeat(links));
            assert!(
                rendered(&chain(OPERATORS_MAX / operators - 10)).starts_with("#!"),
                "{link}"
            );
            let long = chain(10_000);
            assert!(rendered(&long) == long, "{link}");
            assert_eq!(
                crate::aws::parts::read(&long).1,
                [UnreadPart::LongTemplate],
                "{link}"
            );
        }
    }

    #[test]
    fn a_template_that_cannot_be_rendered_stays() {
        for template in [
            "{{ a | unknown }}",
            "{% for a in range(9999) %}{% for b in range(9999) %}{% endfor %}{% endfor %}",
        ] {
            let text = format!("{HEADER}{template}");
            assert_eq!(rendered(&text), text);
        }
    }
}
