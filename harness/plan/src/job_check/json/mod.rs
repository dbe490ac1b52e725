//! Checks jobs in the API's format, as `nomad job run -json` reads them.
//!
//! The job is translated to HCL with one field in each line, so that all other checks apply. Their findings are then
//! moved to the places in the JSON text. What differs from HCL is checked here: values are never converted, and Nomad
//! ignores fields that it does not know.

mod names;
mod node;

use std::collections::BTreeSet;

use rehearse_hcl::nearest;
use rehearse_jobspec::jobspec::fields::{Field, Form};
use rehearse_jobspec::jobspec::releases::NEWEST;
use rehearse_jobspec::jobspec::{Type, Values};
use rehearse_jobspec::types::Job;
use semver::Version;

use self::names::{Meaning, Name};
use self::node::{JsonNode, quoted};
use super::versions::version;
use super::{FindingLog, JobFindingSeverity, JobFindingSubject, check_body, parse};

/// Returns whether a text is a job in the API's format, not any other JSON.
pub(crate) fn is_job(text: &str) -> bool {
    let whole = JsonNode::first(rehearse_hcl::without_mark(text));
    whole.is_some_and(|whole| unwrapped(whole).member("TaskGroups").is_some())
}

fn unwrapped(whole: JsonNode<'_>) -> JsonNode<'_> {
    whole.member("Job").unwrap_or(whole)
}

/// Returns whether a file is in HCL's own syntax for JSON: `{ "job": { "NAME": { "group": ... } } }`.
fn is_hcl(whole: JsonNode<'_>) -> bool {
    let mut members = whole.members().into_iter().flatten();
    // Only the format of the API has `ID` and `TaskGroups`.
    members.any(|(name, job)| {
        name == "job" && job.member("ID").is_none() && job.member("TaskGroups").is_none()
    })
}

/// Checks the log's text. Returns the job, as far as it was understood.
pub(super) fn check(values: &Values, log: &mut FindingLog<'_>) -> Option<Job> {
    let Some(whole) = JsonNode::first(log.text) else {
        // This reports the error in the JSON.
        parse(log);
        return None;
    };
    if is_hcl(whole) {
        let message = "this is HCL in the syntax of JSON, which rehearse does not read: convert it with `nomad job run -output`";
        log.error(0, JobFindingSubject::Rehearsal, message);
        return None;
    }
    let rest = log.text[whole.span(log.text).end..].trim_start();
    if !rest.is_empty() {
        let message = "Nomad ignores everything after the end of the job";
        log.warn(
            log.text.len() - rest.len(),
            JobFindingSubject::Names,
            message,
        );
    }
    let Translation { text, sources, .. } = Translation::of(whole, log)?;
    let mut inner = FindingLog::new(log.file, &text, log.options);
    inner.from = log.from.clone();
    let job = parse(&mut inner).and_then(|body| check_body(&body, values, &mut inner));
    log.from = inner.from;
    for finding in inner.findings {
        match finding.place.and_then(|place| sources.get(place.line - 1)) {
            // Nomad itself writes `"IOPS": 0`, so this is no use of a field.
            Some((source, _))
                if source.is_zero() && finding.severity != JobFindingSeverity::Error => {}
            Some((source, path)) => {
                let at = source.span(log.text).start;
                let message = names::with_api_names(finding.message, path);
                log.report(at, finding.severity, finding.about, message);
            }
            None => log.findings.push(finding),
        }
    }
    job
}

/// Where the label of a block comes from.
enum Label {
    None,
    /// A field of its object.
    Inside,
    /// Its key in a map.
    Key(String),
}

/// The name of a field in JSON and in HCL.
type Names<'n> = (&'n str, &'static str);

/// A job that is being translated.
struct Translation<'l, 'a> {
    log: &'l mut FindingLog<'a>,
    /// The blocks around the next line.
    path: Vec<&'static str>,
    text: String,
    /// The value that each line comes from, and the blocks that it is in or opens.
    sources: Vec<(JsonNode<'a>, Vec<&'static str>)>,
    /// Whether all values have the right type.
    is_complete: bool,
}

impl<'l, 'a> Translation<'l, 'a> {
    /// Returns `None` if a value has the wrong type.
    fn of(whole: JsonNode<'a>, log: &'l mut FindingLog<'a>) -> Option<Self> {
        let mut translation = Self {
            log,
            path: vec!["file"],
            text: String::new(),
            sources: Vec::new(),
            is_complete: true,
        };
        translation.block(("Job", "job"), Label::Inside, unwrapped(whole));
        translation.is_complete.then_some(translation)
    }

    fn line(&mut self, source: JsonNode<'a>, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
        self.sources.push((source, self.path.clone()));
    }

    fn report(
        &mut self,
        node: JsonNode<'a>,
        severity: JobFindingSeverity,
        about: JobFindingSubject,
        message: String,
    ) {
        self.log
            .report(node.span(self.log.text).start, severity, about, message);
    }

    fn wrong_type(&mut self, name: &str, node: JsonNode<'a>, why: &str) {
        self.is_complete = false;
        let message = format!("`{name}`: {why}");
        self.report(
            node,
            JobFindingSeverity::Error,
            JobFindingSubject::Values,
            message,
        );
    }

    /// Returns the members of an object. Reports a value of another type.
    fn members(&mut self, name: &str, node: JsonNode<'a>) -> Vec<(String, JsonNode<'a>)> {
        node.members().unwrap_or_else(|| {
            self.wrong_type(name, node, &node.mismatch("an object"));
            Vec::new()
        })
    }

    fn block(&mut self, (json, hcl): Names<'_>, label: Label, node: JsonNode<'a>) {
        let mut members = self.members(json, node);
        let label_field = (!matches!(label, Label::None)).then(|| names::label(hcl));
        let label = match (label, node.member(names::label(hcl))) {
            (Label::None, _) => String::new(),
            (Label::Key(key), _) => quoted(&key),
            (Label::Inside, None) => quoted(""),
            (Label::Inside, Some(label)) => self
                .value(names::label(hcl), label, Type::Text)
                .unwrap_or_default(),
        };
        self.path.push(hcl);
        self.line(node, &format!("{hcl} {label} {{"));
        let known = names::of(&self.path);
        // Names may differ only in their case, and then the last one counts.
        let mut seen = BTreeSet::new();
        members.reverse();
        members.retain(|(key, _)| seen.insert(key.to_lowercase()));
        for (key, value) in members.iter().rev() {
            let is_label = label_field.is_some_and(|name| name.eq_ignore_ascii_case(key));
            // The client chooses a dynamic port, whatever its `Value` is.
            let is_ignored = json == "DynamicPorts" && key.eq_ignore_ascii_case("Value");
            match known
                .iter()
                .find(|name| name.json.eq_ignore_ascii_case(key))
            {
                _ if is_label || is_ignored => {}
                Some(Name { json, meaning }) => match *meaning {
                    Meaning::Hcl(hcl, field) => self.field((json, hcl), field, *value),
                    Meaning::OnlyInJson(kind) => drop(self.value(json, *value, kind)),
                },
                None => self.unknown(key, *value, &known),
            }
        }
        // Only HCL has a default for it.
        if matches!(hcl, "constraint" | "affinity")
            && node.member("Operand").is_none_or(JsonNode::is_zero)
        {
            let message = format!("each of `{json}` needs an `Operand`, e.g. `=`");
            self.report(
                node,
                JobFindingSeverity::Error,
                JobFindingSubject::Values,
                message,
            );
        }
        self.path.pop();
        self.line(node, "}");
    }

    fn unknown(&mut self, key: &str, value: JsonNode<'a>, known: &[Name]) {
        if value.is_zero() {
            return;
        }
        let in_hcl = known.iter().find(
            |name| matches!(name.meaning, Meaning::Hcl(hcl, _) if hcl.eq_ignore_ascii_case(key)),
        );
        let all = known.iter().map(|name| name.json.as_str());
        let near = in_hcl
            .map(|name| name.json.as_str())
            .or_else(|| nearest(key, all));
        let hint = near.map_or(String::new(), |near| format!(" (did you mean `{near}`?)"));
        let message = format!("Nomad ignores the unknown field `{key}`{hint}");
        self.report(
            value,
            JobFindingSeverity::Warning,
            JobFindingSubject::Version,
            message,
        );
    }

    /// Returns whether the version of Nomad reads a field, and records which versions do.
    fn is_read(&mut self, name: &str, field: &Field, value: JsonNode<'a>) -> bool {
        let (first, last) = (field.first.map(version), field.last.map(version));
        let used = self.log.version.cloned().unwrap_or(NEWEST);
        let used = Version::new(used.major, used.minor, used.patch);
        let ignored = match (&first, &last) {
            (Some(first), _) if used < *first => Some(format!("before {first}")),
            (_, Some(last)) if used > *last => Some(format!("after {last}")),
            _ => None,
        };
        if value.is_zero() {
            return ignored.is_none();
        }
        if let Some(first) = first.filter(|first| *first > self.log.from) {
            self.log.from = first;
        }
        if let Some(when) = &ignored {
            let message = format!("Nomad ignores `{name}` {when}");
            self.report(
                value,
                JobFindingSeverity::Warning,
                JobFindingSubject::Version,
                message,
            );
        }
        ignored.is_none()
    }

    fn value(&mut self, name: &str, node: JsonNode<'a>, kind: Type) -> Option<String> {
        node.to_hcl(kind)
            .map_err(|why| self.wrong_type(name, node, &why))
            .ok()
    }

    fn field(&mut self, names @ (json, hcl): Names<'_>, field: &Field, node: JsonNode<'a>) {
        if !self.is_read(json, field, node) {
            return;
        }
        match field.form {
            Form::Attribute {
                value,
                nullable,
                required,
            } => {
                // Unless a field can be null, zero means that it is not set.
                let is_set = nullable || required || value == Type::Number || !node.is_zero();
                if let Some(value) = self.value(json, node, value).filter(|_| is_set) {
                    self.line(node, &format!("{hcl} = {value}"));
                }
            }
            Form::Keys { value, .. } => self.keys(names, value, node),
            Form::Block { .. } if names::is_map(hcl) => {
                for (key, member) in self.members(json, node) {
                    self.block(names, Label::Key(key), member);
                }
            }
            Form::Block {
                label,
                repeats: true,
            } if json != "Identity" => {
                let Some(elements) = node.elements() else {
                    return self.wrong_type(json, node, &node.mismatch("a list"));
                };
                for element in elements {
                    let label = if label { Label::Inside } else { Label::None };
                    self.block(names, label, element);
                }
            }
            Form::Block { .. }
                if self.path == ["file", "job"] && hcl == "update" && is_empty_update(node) => {}
            Form::Block { .. } => self.block(names, Label::None, node),
        }
    }

    /// Translates an object with any keys.
    fn keys(&mut self, (json, hcl): Names<'_>, kind: Type, node: JsonNode<'a>) {
        self.line(node, &format!("{hcl} {{"));
        for (key, member) in self.members(json, node) {
            // No check reads the keys that a block cannot have, e.g. those with a dot.
            let is_name = key.is_ascii() && hcl_edit::Ident::try_new(&key).is_ok();
            if let Some(value) = self.value(&key, member, kind).filter(|_| is_name) {
                self.line(member, &format!("{key} = {value}"));
            }
        }
        self.line(node, "}");
    }
}

/// Returns whether this is what servers return as `Update` of a job that has none. Groups do not inherit it.
fn is_empty_update(update: JsonNode<'_>) -> bool {
    let mut members = update.members().into_iter().flatten();
    update.member("HealthyDeadline").is_some() && members.all(|(_, member)| member.is_zero())
}

#[cfg(test)]
mod tests;
