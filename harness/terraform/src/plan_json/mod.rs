//! Reads the output of Terraform: a plan or state in JSON (`terraform show -json`), or the lines of a
//! test (`terraform test -json -verbose`).
//!
//! Such a file contains the values, but not their places in the configuration. Each place is that of
//! the resource in the file. Values that a plan does not know are replaced with references, which the
//! plan also lists, if a reference is unambiguous. With providers before 6.0, plans and states only
//! contain the SHA-1 of user data. A test with a mocked provider contains the text.

mod error;
mod input;
mod references;
mod resources;
mod settings;

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use rehearse_hcl::encoding::{self, JSON_BYTES_MAX};
use rehearse_hcl::provenance::Provenance;
use rehearse_hcl::source::{Site, Source};
use rehearse_hcl::value::Value;
use serde_json::Value as Json;

use self::input::detect_input;
use self::references::References;
use self::settings::{outputs, providers, remarks, requirements, variables};
use super::resource::Resource;
use super::{ConfigurationInput, TerraformConfiguration, UnevaluatedPart};

pub use self::error::PlanJsonError;

/// The name of standard input in messages.
pub const STANDARD_INPUT: &str = "standard input";
/// The supported major version of the formats of plans and states.
const FORMAT: &str = "1";
/// The description of the output of a test without `-verbose`.
const WITHOUT_PLAN: &str = "the output of a test without a plan (is `-verbose` missing?)";

/// Reads a file with output of Terraform.
///
/// Fails if the file is not output of Terraform, or contains no resources.
pub fn read_plan_json(path: &Path) -> Result<TerraformConfiguration, PlanJsonError> {
    from_bytes(encoding::read_bytes(path, JSON_BYTES_MAX), path)
}

/// Reads output of Terraform from a stream, e.g. a pipe. `path` is its name in messages.
pub fn read_stream(
    stream: impl Read,
    path: &Path,
) -> Result<TerraformConfiguration, PlanJsonError> {
    from_bytes(encoding::read_to_end(stream, JSON_BYTES_MAX), path)
}

fn from_bytes(
    read: std::io::Result<Vec<u8>>,
    path: &Path,
) -> Result<TerraformConfiguration, PlanJsonError> {
    let io = |source| PlanJsonError::Io {
        path: path.to_owned(),
        source,
    };
    let bytes = read.map_err(io)?;
    if bytes.starts_with(b"PK\x03\x04") {
        return Err(PlanJsonError::Stored {
            path: path.to_owned(),
        });
    }
    let text = encoding::decode(&bytes).map_err(|error| io(error.into()))?;
    read_text(&Arc::new(Source::new(path, text)))
}

/// Reads output of Terraform. The path of `source` is its name in messages.
pub fn read_text(source: &Arc<Source>) -> Result<TerraformConfiguration, PlanJsonError> {
    let path = source.path.clone();
    let (basis, json) = detect_input(source)?;
    let mut reader = PlanReader {
        source: Arc::clone(source),
        basis,
        references: References::default(),
        unknown_after_apply: BTreeMap::new(),
        resources: Vec::new(),
        sensitive_values: Vec::new(),
        unevaluated: Vec::new(),
    };
    reader.read(&json);
    if reader.resources.is_empty() {
        return Err(PlanJsonError::Empty { path });
    }
    reader.replace_ids();
    let start = Site::start_of(&path);
    let variables = variables(&json, &start);
    let provenance = Provenance::default();
    for (name, variable) in &variables {
        let written = &provenance.written;
        written.add_value(&format!("var.{name}"), &variable.value);
    }
    Ok(TerraformConfiguration {
        basis,
        workspace: None,
        variables,
        providers: providers(&json, &start, &reader.resources),
        requirements: requirements(&json, &start),
        outputs: outputs(&json, &start),
        remarks: remarks(&json, &start),
        resources: reader.resources,
        sensitive_values: reader.sensitive_values,
        unevaluated: reader.unevaluated,
        sources: vec![Arc::clone(source)],
        provenance: Arc::new(provenance),
        index: crate::index::ResourceIndex::default(),
    })
}

struct PlanReader {
    source: Arc<Source>,
    basis: ConfigurationInput,
    references: References,
    /// For each address, the attributes that are known after apply.
    unknown_after_apply: BTreeMap<String, serde_json::Map<String, Json>>,
    resources: Vec<Resource>,
    sensitive_values: Vec<Value>,
    unevaluated: Vec<UnevaluatedPart>,
}
