//! Options that set the variables of a job, as for `nomad job run`.

use std::path::PathBuf;

use nomad_harness::deploy::launch::JobInputs;
use nomad_harness::deploy::read_values;
use nomad_harness::failure::Failure;
use nomad_harness::host::terraform_environment;
use rehearse_cluster::local::ClientData;
use rehearse_job::adapt::NomadVariables;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::accept::Acceptance;

use crate::options::values::{NOT_A_PAIR, pairs};

/// Options that set the variables of a job.
#[derive(clap::Args)]
pub struct JobVariableArgs {
    /// Set a variable of the job. May be repeated. Overrides `--var-file`, which overrides
    /// `NOMAD_VAR_NAME` in the environment.
    #[arg(long = "var", value_name = "NAME=VALUE")]
    pub(super) vars: Vec<String>,
    /// File with values of the job's variables. May be repeated; the last one wins.
    #[arg(long, value_name = "FILE")]
    pub(super) var_file: Vec<PathBuf>,
}

impl JobVariableArgs {
    /// Collects the values from options, files and the environment.
    pub fn values(&self) -> Result<Values, Failure> {
        values(&self.vars, &self.var_file)
    }
}

/// Collects values from `NAME=VALUE` texts, files and the environment.
pub fn values(vars: &[String], var_files: &[PathBuf]) -> Result<Values, Failure> {
    let arguments = vars.iter().map(|text| match text.split_once('=') {
        Some((name, value)) => Ok((name.trim().to_owned(), value.to_owned())),
        None => Err(Failure::input(NOT_A_PAIR)),
    });
    read_values(arguments.collect::<Result<_, _>>()?, var_files)
}

/// Parses values of Nomad variables or of secrets: `PATH:KEY=VALUE`.
pub fn values_by_path(option: &str, texts: &[String]) -> Result<NomadVariables, Failure> {
    let mut variables = NomadVariables::new();
    for text in texts {
        let parts = text.split_once(':').and_then(|(path, rest)| {
            let (key, value) = rest.split_once('=')?;
            (!path.is_empty() && !key.is_empty()).then_some((path, key, value))
        });
        // Do not print the text: it may contain a secret.
        let (path, key, value) = parts.ok_or_else(|| {
            let path = text.split_once([':', '=']).map_or("", |(path, _)| path);
            Failure::input(format!(
                "invalid `{option} {path}...`: expected `PATH:KEY=VALUE`"
            ))
        })?;
        let items = variables.entry(path.to_owned()).or_default();
        items.insert(key.to_owned(), value.to_owned());
    }
    Ok(variables)
}

/// What production gives to jobs.
#[derive(clap::Args)]
pub struct JobInputArgs {
    /// Set a key of a Nomad variable that the jobs' templates or programs read. May be repeated.
    /// Other keys that templates need get placeholders.
    #[arg(long, value_name = "PATH:KEY=VALUE")]
    nomad_var: Vec<String>,
    /// The clients that have, or get, this host volume, e.g. `data=client-1,client-2` or `data=all`. May be
    /// repeated [default: one client for a single instance, otherwise all].
    #[arg(long, value_name = "NAME=CLIENTS")]
    host_volume: Vec<String>,
    /// Copy a file or directory of yours to a path or a host volume of the clients, e.g. `/srv/docs=test/docs` or
    /// `data=test/data`. The original never changes. May be repeated [default: an empty directory].
    #[arg(long, value_name = "TARGET=PATH")]
    client_files: Vec<String>,
    /// Attach the ACL policy in this file to a job. May be repeated.
    #[arg(long, value_name = "JOB=FILE")]
    acl_policy: Vec<String>,
    /// Confirm an assumption that no run can test, e.g. `namespace=shop`. The assumption names the value. May be
    /// repeated.
    #[arg(long, value_name = "FACT")]
    fact: Vec<String>,
    /// Accept a known finding about a job or a scenario, e.g. `web:lost-requests`. The message names the entry. May
    /// be repeated.
    #[arg(long, value_name = "NAME:KIND")]
    accept: Vec<Acceptance>,
}

impl JobInputArgs {
    pub fn client_data(&self) -> Result<ClientData, Failure> {
        let mut data = ClientData::default();
        for (name, list) in pairs(&self.host_volume)? {
            data.add_volume(name, &Vec::from_iter(list.split(',')));
        }
        for (target, path) in pairs(&self.client_files)? {
            data.add_files(&target, path.into());
        }
        Ok(data)
    }

    pub fn inputs(&self, values: Values) -> Result<JobInputs, Failure> {
        let mut given = JobInputs {
            values,
            terraform_environment: terraform_environment(),
            ..JobInputs::default()
        };
        given.production.variables = values_by_path("--nomad-var", &self.nomad_var)?;
        given.add_client_data(self.client_data()?)?;
        given.production.facts.clone_from(&self.fact);
        for text in &self.acl_policy {
            let (job, file) = text.split_once('=').ok_or_else(|| {
                Failure::input(format!(
                    "invalid `--acl-policy {text}`: expected `JOB=FILE`"
                ))
            })?;
            if let Some(warning) = given.add_policy(job, file.as_ref())? {
                crate::print::output::message(&warning);
            }
        }
        Ok(given)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nomad_variable_has_a_path_and_keys() {
        let texts = ["nomad/jobs/web:user=u", "nomad/jobs/web:password=a:b=c"].map(str::to_owned);
        let read = values_by_path("--nomad-var", &texts).expect("both are right");
        assert_eq!(read["nomad/jobs/web"]["password"], "a:b=c");
        for wrong in ["nomad/jobs/web=hunter2", ":a=hunter2", "a:=hunter2"] {
            let error = format!(
                "{:?}",
                values_by_path("--nomad-var", &[wrong.to_owned()]).expect_err(wrong)
            );
            assert!(
                error.contains("PATH:KEY=VALUE") && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
