//! Prepares a job's file for parsing: converts older formats, and sets variables that have no value.

use rehearse_jobspec::hcl_text;
use rehearse_jobspec::jobspec::{self, Problem, Values};
use serde_json::Value;

use super::Difference;
use super::json::drop_nulls;

/// A job's file that can be parsed.
#[derive(Clone, Debug)]
pub struct Prepared {
    /// Its text in HCL 2.
    pub text: String,
    /// Values of its variables.
    pub values: Values,
    /// The job itself, if the file contains it in the API's format.
    pub job: Option<Value>,
    /// Differences from the file.
    pub differences: Vec<Difference>,
}

/// Prepares a file. HCL 1 is converted to HCL 2, JSON is read as a job in the API's format, and variables
/// without a value get one.
#[must_use]
pub fn prepare(text: &str, values: &Values) -> Prepared {
    let mut prepared = Prepared {
        text: rehearse_jobspec::without_mark(text).to_owned(),
        values: values.clone(),
        job: None,
        differences: Vec::new(),
    };
    if let Some(mut job) = written_api_job(text) {
        jobspec::add_missing_values(&mut job);
        prepared.job = Some(job);
        return prepared;
    }
    if !hcl_text::is_json(&prepared.text)
        && !is_hcl2(&prepared.text, values)
        && let Some(newer) = jobspec::from_hcl1(&prepared.text)
        && is_hcl2(&newer, values)
    {
        prepared.text = newer;
        prepared.add_difference(
            "the file is read as HCL 1, as `nomad job run -hcl1` does up to Nomad 1.8",
        );
    }
    let Ok(body) = hcl_text::parse_job(&prepared.text) else {
        return prepared;
    };
    for (name, value) in jobspec::placeholder_values(&body, values) {
        prepared.add_difference(format!("variable `{name}` has no value: using `{value}`"));
        prepared.values.arguments.insert(name, value);
    }
    prepared
}

/// Returns whether current versions of Nomad accept a file, except for missing values of variables.
fn is_hcl2(text: &str, values: &Values) -> bool {
    let Ok(body) = hcl_text::parse_job(text) else {
        return false;
    };
    let (_, problems) = jobspec::parse_with_errors(text, &body, values);
    let is_tolerated = |kind: &Problem| {
        let tolerated = [
            Problem::NotSimulated,
            Problem::Unevaluated,
            Problem::NoValue,
        ];
        tolerated.contains(kind)
    };
    problems.iter().all(|one| is_tolerated(&one.kind))
}

impl Prepared {
    fn add_difference(&mut self, what: impl Into<String>) {
        self.differences.push(Difference {
            place: String::new(),
            what: what.into(),
        });
    }
}

/// Parses the format of `nomad job run -json`: a job, or an object that contains one.
#[must_use]
pub fn written_api_job(text: &str) -> Option<Value> {
    let text = rehearse_jobspec::without_mark(text);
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
            let differences = prepared.differences.iter().map(ToString::to_string);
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
