//! Parses a job's file once, for all that need it: converts older formats, and sets variables that have no value. Once
//! a real Nomad has read the file, the job is Nomad's.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use hcl_edit::structure::Body;
use rehearse_hcl::{text as hcl_text, without_mark};
use rehearse_jobspec::jobspec::{self, DEFAULT_TAG, JobFileBlock, JobspecError, Problem, Values};
use rehearse_jobspec::{drop_nulls, types};
use rehearse_nomad::mutex::lock;
use serde_json::{Value, json};

use super::given_texts::{GivenTexts, JobOrigins};
use super::has_word;
use super::{
    Assumption, Changes, JobSettingPath, NomadReading, ParsedJob, canonical_json, missing_parts,
};
use crate::json::{list, text, texts};

/// A job's file, as far as it can be parsed.
#[derive(Clone)]
pub struct ParsedJobFile {
    /// Its text in HCL 2.
    pub text: String,
    /// Values of its variables.
    pub values: Values,
    /// The job itself, if the file contains it in the API's format.
    pub job: Option<Value>,
    /// The names of its variables.
    pub declared: BTreeSet<String>,
    /// Their values, without any that were made up.
    pub given: Values,
    /// Whether the file, as it is written, has a syntax error.
    pub has_syntax_error: bool,
    /// Whether only Nomad up to 1.8 can read it.
    pub is_hcl1: bool,
    has_byte_order_mark: bool,
    /// The placeholders of its variables.
    changes: Changes,
    content: Result<Arc<Content>, JobspecError>,
    /// A cluster may get another version of Nomad than the one that was expected, which then reads it again.
    by_nomad: Arc<Mutex<Option<Arc<NomadReading>>>>,
}

/// A text with valid syntax, evaluated with the values of its variables.
#[derive(Debug)]
pub(super) struct Content {
    pub(super) text: String,
    pub(super) body: Body,
    job: Option<types::Job>,
    pub(super) problems: Vec<JobspecError>,
    pub(super) blocks: JobFileBlock,
    origins: Arc<JobOrigins>,
}

impl Content {
    pub(super) fn parse(text: &str, values: &Values) -> Result<Self, JobspecError> {
        Ok(Self::evaluate(text, hcl_text::parse_job(text)?, values))
    }

    fn evaluate(text: &str, body: Body, values: &Values) -> Self {
        let (job, problems) = jobspec::parse_with_errors(text, &body, values);
        let blocks = jobspec::read_blocks(text, &body, values);
        Self {
            text: text.to_owned(),
            body,
            job,
            problems,
            blocks,
            origins: Arc::default(),
        }
    }

    /// Returns the problems for which Nomad itself would refuse the file.
    fn errors(&self) -> impl Iterator<Item = &JobspecError> {
        self.problems
            .iter()
            .filter(|problem| !problem.kind.is_of_simulator())
    }

    /// Returns whether current versions of Nomad accept the file, except for missing values of variables.
    fn is_hcl2(&self) -> bool {
        self.errors().all(|error| error.kind == Problem::NoValue)
    }

    pub(super) fn for_simulator(
        self: Arc<Self>,
        changes: Changes,
    ) -> Result<ParsedJob, Vec<JobspecError>> {
        let errors: Vec<_> = self.errors().cloned().collect();
        let mut job = match &self.job {
            Some(job) if errors.is_empty() => canonical_json(job),
            _ => return Err(errors),
        };
        missing_parts::add(&mut job, &self.blocks);
        Ok(ParsedJob {
            job,
            changes,
            origins: Arc::clone(&self.origins),
            content: Some(self),
        })
    }
}

impl ParsedJobFile {
    /// Returns whether the job exceeds a limit of its size.
    pub fn is_too_large(&self) -> bool {
        let mut problems = self.content.iter().flat_map(|content| &content.problems);
        problems.any(|problem| problem.kind == Problem::TooLarge)
    }

    /// Parses a file. HCL 1 is converted to HCL 2, JSON is read as a job in the API's format, and variables without a
    /// value get one. `values` gets the names of its variables, unless a syntax error hides them.
    pub fn read(text: &str, values: impl FnOnce(Option<&BTreeSet<String>>) -> Values) -> Self {
        let has_byte_order_mark = text != without_mark(text);
        let text = without_mark(text);
        let body = hcl_text::parse_job(text).map_err(JobspecError::from);
        let declared = body.as_ref().map(declared_variables).unwrap_or_default();
        let given = values(body.is_ok().then_some(&declared));
        let mut values = given.clone();
        let mut as_hcl2 = text.to_owned();
        let mut job = written_api_job(text);
        let has_syntax_error = body.is_err();
        let (mut changes, mut is_hcl1) = (Changes::default(), false);
        let mut content = body.map(|body| Content::evaluate(text, body, &given));
        if let Some(job) = &mut job {
            jobspec::add_missing_values(job);
        } else if !hcl_text::is_json(text)
            && !content.as_ref().is_ok_and(Content::is_hcl2)
            && let Some(newer) = jobspec::from_hcl1(text)
            && let Ok(converted) = Content::parse(&newer, &given)
            && converted.is_hcl2()
        {
            as_hcl2 = newer;
            content = Ok(converted);
            is_hcl1 = true;
        }
        let content =
            content.map(|content| Arc::new(make_up_values(content, &mut values, &mut changes)));
        Self {
            text: as_hcl2,
            values,
            job,
            declared,
            given,
            has_syntax_error,
            is_hcl1,
            has_byte_order_mark,
            changes,
            content,
            by_nomad: Arc::default(),
        }
    }

    /// Returns the job for simulated agents, or all errors for which Nomad itself would refuse the file.
    pub fn for_simulator(&self) -> Result<ParsedJob, Vec<JobspecError>> {
        let content = self.content.clone().map_err(|error| vec![error])?;
        content.for_simulator(self.changes(self.is_hcl1))
    }

    fn changes(&self, is_hcl1: bool) -> Changes {
        let mut changes = self.changes.clone();
        if is_hcl1 {
            changes.assume(
                JobSettingPath::default(),
                Assumption::Hcl1,
                "the file is read as HCL 1, as `nomad job run -hcl1` does up to Nomad 1.8",
            );
        }
        changes
    }

    pub fn by_nomad(&self) -> Option<Arc<NomadReading>> {
        lock(&self.by_nomad).clone()
    }

    pub fn set_by_nomad(&self, reading: NomadReading) {
        *lock(&self.by_nomad) = Some(Arc::new(reading));
    }

    /// Returns the job to adapt: Nomad's if it has one, or else that for simulated agents.
    pub fn parsed(&self) -> Result<ParsedJob, Vec<JobspecError>> {
        if let Some(reading) = self.by_nomad()
            && let Some(job) = reading.job()
        {
            return Ok(ParsedJob {
                changes: self.changes(reading.is_hcl1),
                origins: self
                    .content
                    .as_ref()
                    .map(|content| Arc::clone(&content.origins))
                    .unwrap_or_default(),
                ..ParsedJob::of(job)
            });
        }
        match &self.job {
            Some(job) => Ok(ParsedJob::of(job.clone())),
            None => self.for_simulator(),
        }
    }

    /// Returns the job in the API's format, unless only our parser can say what it is.
    fn api_job(&self) -> Option<Value> {
        let of_nomad = self.by_nomad().and_then(|reading| reading.job());
        of_nomad.or_else(|| self.job.clone())
    }

    pub fn id(&self) -> Option<String> {
        Some(text(&self.to_json()?, "ID").to_owned())
    }

    /// Returns the ID of the job, if it runs all the time.
    pub fn service_id(&self) -> Option<String> {
        let job = self.to_json()?;
        (!text(&job, "Type").ends_with("batch")).then(|| text(&job, "ID").to_owned())
    }

    /// Returns the job in the API's format, even if the file has errors.
    pub fn to_json(&self) -> Option<Value> {
        self.api_job().or_else(|| {
            let mut job = canonical_json(&self.job_despite_errors()?);
            missing_parts::add(&mut job, self.blocks()?);
            Some(job)
        })
    }

    /// Returns the defaults of those of its variables that are given another value.
    pub fn overridden_defaults(&self) -> BTreeMap<String, Value> {
        let given = &self.given;
        let mut defaults = BTreeMap::new();
        for variable in self
            .blocks()
            .into_iter()
            .flat_map(|file| file.blocks("variable"))
        {
            let (name, mut files) = (variable.label(), given.files.iter());
            let mut attributes = variable.attribute_values();
            if let Some((_, default)) = attributes.find(|(key, _)| *key == "default")
                && (given.arguments.contains_key(name)
                    || given.environment.contains_key(name)
                    || files.any(|file| file.to_json().get(name).is_some()))
            {
                let default = serde_json::to_value(default).unwrap_or_default();
                defaults.insert(name.to_owned(), default);
            }
        }
        defaults
    }

    /// Returns the files that its functions have read, or have tried to.
    pub fn read_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.blocks().into_iter().flat_map(|file| &file.read_files)
    }

    /// Returns whether our parser has found no error, and knows all values.
    pub fn is_understood(&self) -> bool {
        self.job.is_some()
            || self.content.as_ref().is_ok_and(|content| {
                let mut problems = content.problems.iter();
                problems.all(|problem| matches!(problem.kind, Problem::NotSimulated(_)))
                    && !has_unknown_value(&content.blocks)
            })
    }

    /// Returns what our parser has made of the file, including the parts that simulated agents ignore.
    pub fn evaluated(&self) -> Value {
        if let Some(job) = &self.job {
            return json!([job, self.has_byte_order_mark]);
        }
        let job = self.blocks().and_then(|file| file.block("job"));
        json!([job.map(block_values), self.is_hcl1])
    }

    /// Returns whether the job names a path of the clients, or has this source of a volume.
    pub fn uses_client_files(&self, target: &str) -> bool {
        let Some(job) = self.to_json() else {
            return has_word(&self.text, target);
        };
        if target.starts_with('/') {
            return texts(&job).iter().any(|text| has_word(text, target));
        }
        let groups = list(&job, "TaskGroups").iter();
        let volumes = groups.filter_map(|group| group["Volumes"].as_object());
        volumes
            .flatten()
            .any(|(_, volume)| volume["Source"] == target)
    }

    pub(crate) fn blocks(&self) -> Option<&JobFileBlock> {
        Some(&self.content.as_ref().ok()?.blocks)
    }

    /// Returns the job with all defaults, even if the file has errors.
    pub(super) fn job_despite_errors(&self) -> Option<types::Job> {
        let mut job = match self.api_job() {
            Some(job) => serde_json::from_value(job).ok()?,
            None => self.content.as_ref().ok()?.job.clone()?,
        };
        jobspec::canonicalize(&mut job);
        Some(job)
    }
}

fn block_values(block: &JobFileBlock) -> Value {
    let attributes = BTreeMap::from_iter(block.attribute_values());
    let inner = block.blocks_by_type().flatten().map(block_values);
    json!([block.name, block.labels, attributes, Vec::from_iter(inner)])
}

fn has_unknown_value(block: &JobFileBlock) -> bool {
    // The type and the conditions of a variable are no values.
    let mut inner = block.blocks_by_type().flatten();
    block.attribute_values().any(|(_, value)| value.is_none())
        || inner.any(|inner| inner.name != "variable" && has_unknown_value(inner))
}

fn declared_variables(body: &Body) -> BTreeSet<String> {
    let labels = body
        .get_blocks("variable")
        .filter_map(|block| block.labels.first());
    let several = body.get_blocks("variables");
    let attributes = several.flat_map(|block| block.body.attributes());
    let names = labels.map(|label| label.as_str());
    let names = names.chain(attributes.map(|attribute| attribute.key.as_str()));
    names.map(str::to_owned).collect()
}

fn make_up_values(content: Content, values: &mut Values, changes: &mut Changes) -> Content {
    let made_up = jobspec::placeholder_values(&content.body, values);
    if made_up.is_empty() {
        return content;
    }

    let mut with_tags = values.clone();
    let tags = made_up.iter().filter(|(_, value)| *value == DEFAULT_TAG);
    with_tags
        .arguments
        .extend(tags.map(|(name, value)| (name.clone(), value.clone())));
    let origins = JobOrigins {
        given: GivenTexts::of(&content.blocks),
        given_with_tags: GivenTexts::of(&jobspec::read_blocks(
            &content.text,
            &content.body,
            &with_tags,
        )),
    };

    for (name, value) in made_up {
        changes.assume(
            JobSettingPath::of_variable(&name),
            Assumption::JobVariable(name.clone(), value.clone()),
            format!("variable `{name}` has no value: using `{value}`"),
        );
        values.arguments.insert(name, value);
    }
    Content {
        origins: Arc::new(origins),
        ..Content::evaluate(&content.text, content.body, values)
    }
}

/// Parses the format of `nomad job run -json`: a job, or an object that contains one.
pub fn written_api_job(text: &str) -> Option<Value> {
    let text = without_mark(text);
    if !hcl_text::is_json(text) {
        return None;
    }
    // Like Nomad, this ignores everything after the first value.
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
    let mut read = values.next()?.ok()?;
    let mut job = if read["Job"].is_object() {
        read["Job"].take()
    } else {
        read
    };
    if !job["TaskGroups"].is_array() {
        return None;
    }
    drop_nulls(&mut job);
    Some(job)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prepare(text: &str, values: &Values) -> ParsedJobFile {
        ParsedJobFile::read(text, |_| values.clone())
    }

    #[test]
    fn json_hcl_1_and_missing_values_are_accepted() {
        let json = r#"{ "Job": { "ID": "a", "Name": null, "TaskGroups": [{ "Name": "g" }] } }"#;
        let job = prepare(json, &Values::default()).job.expect("it is a job");
        assert_eq!(
            (&job["ID"], &job["TaskGroups"][0]["Count"]),
            (&"a".into(), &1.into())
        );
        assert!(
            prepare(&format!("{json}}}"), &Values::default())
                .job
                .is_some()
        );
        let prepare_text = |text: &str| {
            let prepared = prepare(text, &Values::default());
            let differences = prepared.changes(prepared.is_hcl1).differences();
            let differences = differences.iter().map(ToString::to_string);
            (prepared.text.clone(), differences.collect::<Vec<String>>())
        };
        let (text, old) = prepare_text("job \"a\" { type = \"batch\", group \"g\" {} }");
        assert!(hcl_text::parse_job(&text).is_ok(), "{text}");
        assert!(old[0].contains("HCL 1"), "{old:?}");
        // HCL 2 accepts this file, but with another meaning.
        let (_, old) = prepare_text("job \"a\" {\n datacenters = \"dc1\"\n group \"g\" {}\n}\n");
        assert!(old[0].contains("HCL 1"), "{old:?}");
        let (_, unset) = prepare_text("variable \"port\" {}\njob \"a\" {}");
        assert_eq!(unset, ["variable `port` has no value: using `8080`"]);
        // A file that no version of Nomad accepts is not changed, so that its errors are reported.
        let (text, nothing) = prepare_text("job \"a\" {{");
        assert_eq!((text.as_str(), nothing.len()), ("job \"a\" {{", 0));
    }
}
