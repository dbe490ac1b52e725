//! Splits a command's output into its jobs. It goes by lines, so that a syntax error stays in its own job.

use regex::regex;
use serde::de::IgnoredAny;

#[derive(Clone, Copy, PartialEq, Eq)]
enum PartKind {
    /// What follows a line such as `shop/web.nomad:`, or the start of the output.
    FileStart,
    Job,
    Variable,
    /// The block `variables`.
    Variables,
    Locals,
}

/// A top-level block, with the comments above it.
struct Part {
    kind: PartKind,
    text: String,
}

impl PartKind {
    fn starting_at(line: &str) -> Option<Self> {
        let kinds = [
            (regex!(r"^[\w.-]+(/[\w.-]+)+:\s*$"), Self::FileStart),
            (regex!(r#"^\s*job(\s*".*"|\s+[\w-]+)\s*\{"#), Self::Job),
            (
                regex!(r#"^\s*variable(\s*".*"|\s+[\w-]+)\s*\{"#),
                Self::Variable,
            ),
            (regex!(r"^\s*variables\s*\{"), Self::Variables),
            (regex!(r"^\s*locals\s*\{"), Self::Locals),
        ];
        let found = kinds.iter().find(|(start, _)| start.is_match(line));
        found.map(|(_, kind)| *kind)
    }
}

impl Part {
    /// Returns what it declares, e.g. `var.image`.
    fn references(&self) -> Vec<String> {
        let attribute = regex!(r"(?m)(?:^|\{)\s*([\w-]+)\s*=");
        let (prefix, name) = match self.kind {
            PartKind::FileStart | PartKind::Job => return Vec::new(),
            PartKind::Variable => ("var", regex!(r#"(?m)^\s*variable\s*"?([\w-]+)"#)),
            PartKind::Variables => ("var", attribute),
            PartKind::Locals => ("local", attribute),
        };
        let names = name.captures_iter(&self.text);
        Vec::from_iter(names.map(|found| format!("{prefix}.{}", &found[1])))
    }

    /// Returns whether these parts use something that only this one declares.
    fn is_needed_by(&self, parts: &[Self]) -> bool {
        let mut missing = self.references();
        for declared in parts.iter().flat_map(Self::references) {
            missing.retain(|reference| *reference != declared);
        }
        let reference = regex!(r"\b(var|local)\.[\w-]+");
        let mut used = parts
            .iter()
            .flat_map(|part| reference.find_iter(&part.text));
        used.any(|used| missing.iter().any(|name| name == used.as_str()))
    }

    /// Removes the comments and blank lines at its end, and returns them.
    fn take_last_comments(&mut self) -> String {
        let is_comment = |line: &&str| regex!(r"^\s*(#|//|$)").is_match(line);
        let comments = self.text.split_inclusive('\n').rev().take_while(is_comment);
        let length: usize = comments.map(str::len).sum();
        self.text.split_off(self.text.len() - length)
    }
}

/// Returns whether a text has a job, or at least the task of a broken one.
pub(super) fn has_job(text: &str) -> bool {
    regex!(r#"(?m)^\s*(job|task)(\s*".*"|\s+[\w-]+|\s+\[\[.*\]\])\s*\{|"TaskGroups"\s*:"#)
        .is_match(text)
}

/// Returns the text of each job. Variables between two jobs belong to the second, unless the first needs them.
pub(super) fn split(output: &str) -> Vec<String> {
    let mut texts = json_values(output).unwrap_or_else(|| hcl_files(output));
    texts.retain(|text| has_job(text));
    texts
}

fn json_values(output: &str) -> Option<Vec<String>> {
    let mut values = serde_json::Deserializer::from_str(output).into_iter::<IgnoredAny>();
    let mut texts = Vec::new();
    let mut start = 0;
    while let Some(value) = values.next() {
        value.ok()?;
        texts.push(output[start..values.byte_offset()].trim_start().to_owned());
        start = values.byte_offset();
    }
    Some(texts)
}

fn hcl_files(output: &str) -> Vec<String> {
    let parts = parts(output);
    let mut starts = vec![0];
    // Once the current file has a job: the end of the parts that certainly belong to it.
    let mut certain_end = None;
    for (index, part) in parts.iter().enumerate() {
        let start = starts[starts.len() - 1];
        match (part.kind, certain_end) {
            (PartKind::FileStart, _) => {
                starts.push(index);
                certain_end = None;
            }
            (PartKind::Job, _) => {
                starts.extend(certain_end);
                certain_end = Some(index + 1);
            }
            (_, Some(end)) if part.is_needed_by(&parts[start..end]) => {
                certain_end = Some(index + 1);
            }
            _ => {}
        }
    }
    starts.push(parts.len());

    let mut files = Vec::new();
    for bounds in starts.windows(2) {
        let own = &parts[bounds[0]..bounds[1]];
        files.push(own.iter().map(|part| part.text.as_str()).collect());
    }
    files
}

fn parts(output: &str) -> Vec<Part> {
    // A file may lack its last line break.
    let output = regex!(r"(?m)^\}(job\b|variables?\b|locals\b|# )").replace_all(output, "}\n$1");
    let mut parts = Vec::new();
    let mut current = Part {
        kind: PartKind::FileStart,
        text: String::new(),
    };
    let mut heredoc = None;
    let mut is_in_comment = false;
    for line in output.split_inclusive('\n') {
        if heredoc.is_some() {
            heredoc = heredoc.filter(|marker| *marker != line.trim());
        } else if is_in_comment || line.trim_start().starts_with("/*") {
            is_in_comment = !line.contains("*/");
        } else if let Some(kind) = PartKind::starting_at(line) {
            let text = current.take_last_comments();
            parts.push(std::mem::replace(&mut current, Part { kind, text }));
            if kind == PartKind::FileStart {
                current.text.clear();
                continue;
            }
        } else {
            let start = regex!(r"^\s*[^#/\s].*<<-?([\w-]+)\s*$").captures(line);
            heredoc = start
                .and_then(|found| found.get(1))
                .map(|marker| marker.as_str());
        }
        current.text += line;
    }
    parts.push(current);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_were_printed_in_a_row_are_told_apart() {
        let files = [
            "# The first\nvariable \"n\" {}\njob \"a\" {\n  count = var.n\n}\n",
            "# The second\nvariable \"n\" {}\njob \"b\" {\n  a = local.x\n}\nvariable \"y\" {}\nlocals {\n  x = var.y\n}\n",
            "locals {\n  x = 1\n}\njob \"c\" {\n  data = <<EOT\njob \"inner\" {\nconf/a.yml:\n  EOT\n}\n",
            "job \"broken\" {\n/*\njob \"old\" {\n*/\n",
            "job e {\n}\nvariable \"unused\" {}\n",
        ];
        assert_eq!(split(&files.concat()), files);
        assert_eq!(split("job \"a\" {\n}job \"b\" {\n}").len(), 2);
    }

    #[test]
    fn the_names_and_the_other_files_of_a_pack_are_left_out() {
        let output = "shop/web.nomad:\n\njob \"web\" {\n}\nlocals {}\n\nshop/site.yml:\n\na:\n  b: 1\nshop/db.nomad:\n\nijob \"db\" {\n task \"t\" {\n";
        let expected = [
            "\njob \"web\" {\n}\nlocals {}\n",
            "\nijob \"db\" {\n task \"t\" {\n",
        ];
        assert_eq!(split(output), expected);
    }

    #[test]
    fn jobs_may_be_json_and_a_log_has_none() {
        let job = r#"{"ID": "a", "TaskGroups": []}"#;
        assert_eq!(split(&format!("{job}\n{job}\n")), [job, job]);
        assert_eq!(split("rendering job web\njob done\n"), [""; 0]);
    }
}
