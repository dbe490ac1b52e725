//! Parses job files in HCL 2 to a [`Job`]. Errors contain line and column.
//!
//! `fields.txt` lists everything that Nomad accepts, and `form.rs` compares a file with it. Something
//! that the simulator does not support is also an error. All errors of a file are reported at once,
//! except that only the first syntax error is found. `validate` finds errors that Nomad's servers
//! report later, at registration.
//!
//! Not supported: the functions that `rehearse_hcl::language` lists as not computed.

mod complete;
mod defaults;
mod dynamic;
mod eval;
pub mod fields;
mod form;
mod hcl1;
mod job;
mod kinds;
mod launch;
mod left_out;
mod line_index;
mod order;
mod policies;
mod reader;
mod services;
mod task;
mod types;
mod unsaid;
mod unset;
mod unsimulated;
mod validate;
mod values;
mod variables;
pub mod warnings;

use std::collections::BTreeMap;

use rehearse_hcl::text;

use crate::types::Job;
pub use complete::complete;
pub use defaults::canonicalize;
pub use hcl1::from_hcl1;
pub use left_out::{add_missing, fill as add_missing_values};
pub use line_index::LineIndex;
use reader::{BlockReader, Reader};
pub use types::Type;
pub use unsaid::OmittedFields;
pub use unset::{DEFAULT_TAG, placeholder_values};
pub use unsimulated::UnsimulatedPart;
pub use validate::{
    DISK_MB, JobFileBlock, escapes, located_refusals, ports, releases, stored_weight, validate,
};
pub use variables::{Values, ValuesFile};

/// An error in a job file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{line},{column}: {message}")]
pub struct JobspecError {
    /// Line, from 1.
    pub line: usize,
    /// Column, from 1.
    pub column: usize,
    pub message: String,
    pub kind: Problem,
}

/// Kinds of errors, for callers that do not treat all in the same way.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Problem {
    /// Any other error.
    Other,
    /// A name that is not allowed at this place.
    UnknownName {
        /// The surrounding block; `None` for the file itself.
        within: Option<String>,
    },
    /// The job exceeds a limit of its size.
    TooLarge,
    /// A variable has neither a value nor a default.
    NoValue,
    /// A value is set for a variable that the file does not declare, so there is no place for the error.
    Undeclared {
        /// The variable.
        name: String,
        /// The file that sets it; `None` for an argument.
        file: Option<String>,
    },
    /// Nomad supports it, but the simulator does not.
    NotSimulated(UnsimulatedPart),
    /// Nomad knows the value that this describes, but the simulator does not. Everything that depends on it is unknown.
    Unevaluated(String),
}

impl Problem {
    /// Returns whether Nomad accepts it.
    pub fn is_of_simulator(&self) -> bool {
        matches!(self, Self::NotSimulated(_) | Self::Unevaluated(_))
    }
}

impl From<text::SyntaxError> for JobspecError {
    fn from(error: text::SyntaxError) -> Self {
        Self {
            line: error.line,
            column: error.column,
            message: error.message,
            kind: Problem::Other,
        }
    }
}

/// Parses a job file. Call [`canonicalize`] to add Nomad's defaults.
///
/// Fails with all errors, in the order of the file.
pub fn parse(source: &str, variables: &BTreeMap<String, String>) -> Result<Job, Vec<JobspecError>> {
    parse_as_written(source, variables).map(|(job, _)| job)
}

/// Parses a job file, and also returns what it omits.
pub fn parse_as_written(
    source: &str,
    variables: &BTreeMap<String, String>,
) -> Result<(Job, OmittedFields), Vec<JobspecError>> {
    let source = rehearse_hcl::without_mark(source);
    let body = text::parse_job(source).map_err(|error| vec![error.into()])?;
    let values = Values {
        arguments: variables.clone(),
        ..Values::default()
    };
    match read_body(Reader::new(source), &body, &values) {
        (Some(job), omitted, errors) if errors.is_empty() => Ok((job, omitted)),
        (_, _, errors) => Err(errors),
    }
}

/// Reads a job file with valid syntax for a client, so its functions may read files. Returns the job, as
/// far as it was understood, and all errors. This is for callers that need more than [`parse`] returns.
pub fn parse_with_errors(
    source: &str,
    body: &hcl_edit::structure::Body,
    values: &Values,
) -> (Option<Job>, Vec<JobspecError>) {
    let (job, _, errors) = read_body(Reader::on_client(source), body, values);
    (job, errors)
}

/// Reads the blocks of a job file with their values, including those that are not simulated.
pub fn read_blocks(
    source: &str,
    body: &hcl_edit::structure::Body,
    values: &Values,
) -> JobFileBlock {
    let mut reader = Reader::on_client(source);
    variables::declare(&mut reader, body, values);
    let expanded = dynamic::expand(&mut reader, body);
    let mut file = validate::read_blocks(&reader, &expanded);
    file.read_files = reader.evaluator.take_read_files();
    file
}

fn read_body(
    mut reader: Reader<'_>,
    body: &hcl_edit::structure::Body,
    values: &Values,
) -> (Option<Job>, OmittedFields, Vec<JobspecError>) {
    variables::declare(&mut reader, body, values);
    let expanded = dynamic::expand(&mut reader, body);
    form::check(&reader, &expanded);
    let job = read_file(&reader, &expanded);
    (job, unsaid::omitted_fields(&expanded), reader.into_errors())
}

fn read_file(reader: &Reader<'_>, body: &hcl_edit::structure::Body) -> Option<Job> {
    let file = BlockReader::file(reader, body);
    // `variables::declare` reads these.
    file.mark_read("variable");
    file.mark_read("locals");
    file.mark_read("variables");
    let job = match file.block("job") {
        Some(block) => Some(job::read(block)),
        None => {
            file.report("'job' block not found");
            None
        }
    };
    file.finish();
    job
}

#[cfg(test)]
mod tests;
