//! Finds the jobs of Terraform's `nomad_job` resources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rehearse_hcl::functions::cleaned;
use rehearse_hcl::source::Site;
use rehearse_hcl::text;
use rehearse_hcl::value::{Cause, Value, Why};
use rehearse_jobspec::jobspec::{Values, placeholder_values};
use rehearse_terraform::{Resource, TerraformConfiguration, VariableInputs};

use super::unknown_values;
use crate::aws::secrets_of_variables;
use crate::job_check::{JobSourceText, SourceError};

impl JobSourceText {
    /// Returns the job of each `nomad_job` resource, or the place of the resource and why its job is not known.
    pub(crate) fn of_resources(
        configuration: &TerraformConfiguration,
    ) -> Vec<Result<Self, (Site, String)>> {
        configuration
            .resources_of_type("nomad_job")
            .map(|resource| Self::of_resource(configuration, resource, Cause::hint))
            .collect()
    }

    fn of_resource(
        configuration: &TerraformConfiguration,
        resource: &Resource,
        hint_for: fn(&Cause) -> String,
    ) -> Result<Self, (Site, String)> {
        let jobspec = resource.field("jobspec");
        if let Some(text) = jobspec.and_then(Value::as_str) {
            return Ok(Self::of_jobspec(configuration, resource, text));
        }

        let why = match jobspec.and_then(|value| value.unknown("jobspec")) {
            Some(unknown) => Cause::all_with_hints(&unknown.causes, hint_for),
            None => "it has no `jobspec`".to_owned(),
        };
        Err((
            resource.site_of("jobspec"),
            format!("the job of `{}` is not known: {why}", resource.address),
        ))
    }

    /// Returns the job of a resource, with variables in place of the values that only Terraform can know.
    fn with_unknown_values(
        configuration: &TerraformConfiguration,
        resource: &Resource,
    ) -> Option<Self> {
        let Some(Value::Unknown(jobspec)) = resource.field("jobspec") else {
            return None;
        };
        Some(Self {
            text: unknown_values::as_variables(jobspec)?,
            ..Self::of_jobspec(configuration, resource, jobspec.partial.as_deref()?)
        })
    }

    fn of_jobspec(configuration: &TerraformConfiguration, resource: &Resource, text: &str) -> Self {
        let mut values = Values::default();
        if let Some(variables) = resource.field("hcl2[0].vars").and_then(Value::attributes) {
            for (name, value) in variables {
                let argument = value.to_text().map(|text| (name.clone(), text));
                values.arguments.extend(argument);
            }
        }
        let site = resource.site_of("jobspec");
        let sites = configuration.provenance().of(text);
        let lines = sites.as_deref().unwrap_or_default();
        Self {
            values: Some(values),
            written_lines: Some(lines_at(configuration, lines)),
            written: Some((site, sites)),
            ..Self::of_file(&resource.address, text.to_owned())
        }
    }

    /// Gives it the user's values for those of its variables that have none.
    fn add_missing_values(&mut self, given: &Values) {
        let (Some(own), Ok(body)) = (&mut self.values, text::parse_job(&self.text)) else {
            return;
        };
        let missing = BTreeSet::from_iter(placeholder_values(&body, own).into_keys());
        let mut values = given.for_variables(&missing);
        values.environment.retain(|name, _| missing.contains(name));
        values.arguments.append(&mut own.arguments);
        *own = values;
    }
}

/// Returns the line of the configuration's files at each of these places.
fn lines_at(configuration: &TerraformConfiguration, sites: &[Option<Site>]) -> Vec<Option<String>> {
    let mut files: BTreeMap<&Path, Vec<&str>> = BTreeMap::new();
    let lines = sites.iter().map(|site| {
        let Site { file, line, .. } = site.as_ref()?;
        let lines = files.entry(file).or_insert_with(|| {
            let mut sources = configuration.sources.iter();
            let source = sources.find(|source| cleaned(&source.path) == cleaned(file));
            source.map_or_else(Vec::new, |source| source.text.lines().collect())
        });
        Some((*lines.get(line.checked_sub(1)?)?).to_owned())
    });
    lines.collect()
}

/// Reads the jobs of the configuration in a folder.
pub(crate) fn read_jobs(
    folder: &Path,
    values: &Values,
    environment: &BTreeMap<String, String>,
) -> Result<Vec<JobSourceText>, SourceError> {
    let mut inputs = VariableInputs {
        var_files: values
            .files
            .iter()
            .map(|file| PathBuf::from(&file.name))
            .collect(),
        environment: environment.clone(),
        missing_is_unknown: true,
        ..VariableInputs::default()
    };
    let mut configuration = rehearse_terraform::read(folder, &inputs)?;
    // The other values may be meant for other jobs.
    inputs.vars.extend(values.arguments.clone());
    inputs
        .vars
        .retain(|(name, _)| configuration.variables.contains_key(name));
    if !inputs.vars.is_empty() {
        configuration = rehearse_terraform::read(folder, &inputs)?;
    }
    let sources = configuration.sources.iter();
    let files: Arc<[PathBuf]> = sources.map(|source| source.path.clone()).collect();
    let secrets = secrets_of_variables(&configuration);
    let mut jobs = Vec::new();
    for resource in configuration.resources_of_type("nomad_job") {
        let mut job = match JobSourceText::with_unknown_values(&configuration, resource) {
            Some(job) => job,
            None => JobSourceText::of_resource(&configuration, resource, hint_for_variable)
                .map_err(|(site, why)| SourceError::Unknown { site, why })?,
        };
        job.add_missing_values(values);
        job.rendered_from = Arc::clone(&files);
        job.secrets = secrets.clone();
        jobs.push(job);
    }
    Ok(jobs)
}

/// The commands for jobs can set Terraform's variables, but none of its other values.
fn hint_for_variable(cause: &Cause) -> String {
    match cause.why {
        Why::NoValue => cause.hint(),
        _ => String::new(),
    }
}
