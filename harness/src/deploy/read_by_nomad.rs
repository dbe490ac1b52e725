//! Lets a real Nomad read job files. Its answer stays with each job, and replaces that of our parser from then on.

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use rehearse_cluster::engine::{EngineKind, EngineRequest, NomadAnswer, NomadCall, NomadCommand};
use rehearse_cluster::local::{ClusterRequest, LocalCluster};
use rehearse_job::adapt::{ClusterFeatures, NomadReading, ParsedJob};
use rehearse_job::json::list;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::environment::Environment;
use semver::Version;
use serde_json::{Value, json};

use super::UserJob;
use crate::failure::Failure;
use crate::host::CallingProgram;

/// The first Nomad with `-json`, and the first without `-hcl1`.
const WITH_JSON: Version = Version::new(1, 3, 0);
const WITHOUT_HCL1: Version = Version::new(1, 9, 0);

/// Who finds what only Nomad's validation rejects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum JobValidation {
    /// `nomad job validate`, as far as it can without an agent.
    Command,
    /// The servers, which run already.
    Servers,
}

/// Lets the Nomad of a new cluster read the jobs. It is not even looked for if all have been read.
pub async fn read_for_new_cluster(
    jobs: &[&UserJob],
    request: &ClusterRequest,
    host: &CallingProgram<'_>,
) -> Result<(), Failure> {
    if request.engine.is_simulated() || jobs.iter().all(|job| job.file.by_nomad().is_some()) {
        return Ok(());
    }

    let mut request = request.clone();
    let engine = &request.engine;
    if !engine.names_nomad() && matches!(engine.kind, EngineKind::Auto | EngineKind::Release) {
        let why_newer = jobs.iter().find_map(|job| job.why_newer_nomad());
        request.why_newer = request.why_newer.or(why_newer);
    }
    let view = host.printer.view();
    let found = request.nomad_command::<Failure>(host.environment, (*view).as_ref());
    let nomad = Box::pin(found).await?;
    drop(view);
    match nomad {
        Some(nomad) => read_with(&nomad, jobs, JobValidation::Command).await,
        None => Ok(()),
    }
}

/// Lets the Nomad of a cluster read the jobs. The same version on this machine is faster than a container.
pub async fn read_for_cluster(
    jobs: &[&UserJob],
    cluster: &LocalCluster,
    engine: &EngineRequest,
    environment: &Environment,
) -> Result<(), Failure> {
    let Some(own) = cluster.nomad_command().filter(|_| !jobs.is_empty()) else {
        return Ok(());
    };
    let same = EngineRequest {
        version: Some(own.version.clone()),
        ..engine.clone()
    };
    let nomad = NomadCommand::at_hand(environment, &same).await;
    read_with(&nomad.unwrap_or(own), jobs, JobValidation::Servers).await
}

/// Reads the jobs that this version has not read yet, as many at once as there are processors.
pub async fn read_with(
    nomad: &NomadCommand,
    jobs: &[&UserJob],
    validation: JobValidation,
) -> Result<(), Failure> {
    let mut readings = Vec::new();
    for job in jobs {
        let earlier = job.file.by_nomad();
        if earlier.is_none_or(|reading| reading.version != nomad.version) {
            readings.push(Box::pin(job.read_by(nomad, &job.file.values, validation)));
        }
    }
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let readings = stream::iter(readings).buffer_unordered(processors);
    readings.try_collect().await
}

impl UserJob {
    pub(crate) async fn read_by(
        &self,
        nomad: &NomadCommand,
        values: &Values,
        validation: JobValidation,
    ) -> Result<(), Failure> {
        // Nomad has no limits, and would use all memory. The error of our parser stands.
        if self.is_too_large() {
            return Ok(());
        }

        let mut reading = self.parse_by(nomad, values).await?;
        if validation == JobValidation::Command {
            validate(nomad, &mut reading).await?;
        }
        if let Some(rejection) = &mut reading.rejection {
            self.secrets().hide(rejection);
        }
        self.file.set_by_nomad(reading);
        Ok(())
    }

    /// Runs `nomad job run -output` with these values.
    async fn parse_by(
        &self,
        nomad: &NomadCommand,
        values: &Values,
    ) -> Result<NomadReading, Failure> {
        let mut reading = NomadReading {
            version: nomad.version.clone(),
            printed: None,
            rejection: None,
            is_hcl1: false,
            is_validated: false,
        };
        if self.file.job.is_some() && nomad.version < WITH_JSON {
            reading.printed.clone_from(&self.file.job);
            return Ok(reading);
        }

        let mut calls = self.nomad_calls(values);
        if self.file.is_hcl1 && nomad.version < WITHOUT_HCL1 {
            calls.push(NomadCall {
                arguments: vec!["job", "run", "-output", "-hcl1"],
                job: self.source.bytes().to_vec(),
                directory: "/".into(),
                ..NomadCall::default()
            });
        }
        for call in calls {
            match nomad.run(&call).await? {
                NomadAnswer::Accepted(output) => {
                    reading.printed = Some(printed_job(&self.with_own_paths(&output))?);
                    reading.rejection = None;
                    reading.is_hcl1 = call.arguments.contains(&"-hcl1");
                    break;
                }
                NomadAnswer::Rejected(errors) => {
                    reading
                        .rejection
                        .get_or_insert(self.with_own_paths(&errors));
                }
            }
        }
        Ok(reading)
    }
}

/// A container's output also has Nomad's warnings.
fn printed_job(output: &str) -> Result<Value, Failure> {
    let start = if output.starts_with('{') {
        0
    } else {
        output.find("\n{").unwrap_or_default()
    };
    let mut values = serde_json::Deserializer::from_str(&output[start..]).into_iter::<Value>();
    match values.next() {
        Some(Ok(mut printed)) if printed["Job"].is_object() => Ok(printed["Job"].take()),
        _ => Err(Failure::environment(
            "`nomad job run -output` has printed no job",
        )),
    }
}

async fn validate(nomad: &NomadCommand, reading: &mut NomadReading) -> Result<(), Failure> {
    let Some(job) = reading.job() else {
        return Ok(());
    };
    if nomad.version < WITH_JSON || is_completed_by_servers(&job) {
        return Ok(());
    }

    let is_whole = job["Multiregion"].is_null();
    let job = ParsedJob::of(job).to_validate(&ClusterFeatures::default());
    let call = NomadCall {
        arguments: vec!["job", "validate", "-json"],
        job: json!({ "Job": job }).to_string().into_bytes(),
        directory: "/".into(),
        ..NomadCall::default()
    };
    match nomad.run(&call).await? {
        NomadAnswer::Accepted(_) => reading.is_validated = is_whole,
        NomadAnswer::Rejected(errors) => reading.rejection = Some(errors),
    }
    Ok(())
}

/// Servers add ports and tasks for Consul Connect before they validate a job, and the command does not.
fn is_completed_by_servers(job: &Value) -> bool {
    let groups = list(job, "TaskGroups").iter();
    let mut services = groups.flat_map(|group| list(group, "Services"));
    services.any(|service| !service["Connect"].is_null())
}
