//! What the code of jobs and of Terraform says about files. Comments say nothing.

use std::collections::BTreeSet;

use hcl_edit::expr::FuncCall;
use hcl_edit::structure::Block;
use hcl_edit::visit::{self, Visit};
use hcl_edit::{Decorated, Spanned};
use rehearse_hcl::source::{Source, parse_body};

/// The parts of some files that may name other files.
#[derive(Default)]
pub(super) struct Code {
    /// The quoted texts and heredocs, cut at each interpolation.
    texts: Vec<String>,
    /// The first arguments of functions, as in `file("motd")`.
    arguments: BTreeSet<String>,
    /// Whether there is a `nomad_job` resource.
    pub(super) has_job_resource: bool,
}

impl Code {
    /// Adds a file. If it is not valid HCL, all of it counts, so that no input is missed.
    pub(super) fn add(&mut self, text: &str) {
        match parse_body(&Source::new("", rehearse_hcl::without_mark(text))) {
            Ok(body) => {
                self.has_job_resource |= body.get_blocks("resource").any(is_job_resource);
                self.visit_body(&body);
            }
            Err(_) => {
                self.has_job_resource |= text.contains("nomad_job");
                self.texts.push(text.to_owned());
            }
        }
    }

    /// Returns whether it has a path that ends like this one.
    pub(super) fn has_path(&self, path: &str) -> bool {
        self.arguments.contains(path) || self.texts.iter().any(|text| has_path(text, path))
    }
}

impl Visit for Code {
    fn visit_string(&mut self, text: &Decorated<String>) {
        self.texts.push(text.value().clone());
    }

    fn visit_literal(&mut self, text: &Spanned<String>) {
        self.texts.push(text.value().clone());
    }

    fn visit_func_call(&mut self, call: &FuncCall) {
        let first = call.args.iter().next().and_then(|first| first.as_str());
        self.arguments.extend(first.map(str::to_owned));
        visit::visit_func_call(self, call);
    }
}

fn is_job_resource(resource: &Block) -> bool {
    resource
        .labels
        .first()
        .is_some_and(|kind| kind.as_str() == "nomad_job")
}

fn has_path(text: &str, path: &str) -> bool {
    let is_in_name = |letter: char| letter.is_alphanumeric() || "_-.".contains(letter);
    text.match_indices(path).any(|(at, _)| {
        let before = &text[..at];
        let after = &text[at + path.len()..];
        // A plain word is more often something else, as in `driver = "docker"`.
        let is_path = path.contains(['.', '/']) || before.ends_with('/') || before.ends_with("(\"");
        is_path
            && !before.ends_with(is_in_name)
            && !after.starts_with(is_in_name)
            && !after.starts_with('/')
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code(text: &str) -> Code {
        let mut code = Code::default();
        code.add(text);
        code
    }

    #[test]
    fn comments_do_not_count() {
        let code = code("/*\nresource \"nomad_job\" \"a\" {}\n*/\na = 1# a.conf\n");
        assert!(!code.has_job_resource);
        assert!(!code.has_path("a.conf"));
    }

    #[test]
    fn paths_are_found_in_texts_templates_and_calls() {
        let code = code(
            "resource nomad_job a {\n  a = \"run # a.conf\"\n  b = \"${path.module}/b\"\n  \
             c = file(\"motd\")\n  d = <<E\n. d.sh\nE\n  driver = \"docker\"\n}\n",
        );
        assert!(code.has_job_resource);
        for path in ["a.conf", "b", "motd", "d.sh"] {
            assert!(code.has_path(path), "{path}");
        }
        for word in ["docker", "a.con", "path.module"] {
            assert!(!code.has_path(word), "{word}");
        }
    }

    #[test]
    fn all_of_a_broken_file_counts() {
        let code = code(
            "resource \"nomad_job\" \"a\" {\n  motd = file(\"motd\")\n  jobspec = file(\"a.nomad\"",
        );
        assert!(code.has_job_resource);
        assert!(code.has_path("a.nomad"));
        assert!(code.has_path("motd"));
    }
}
