//! Starts a job file on a cluster: reads it, adapts it to what the cluster offers, and registers it.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::time::Duration;

use rehearse_cluster::local::{ClientData, LocalCluster, clients_of_volumes};
use rehearse_hcl::encoding;
use rehearse_job::JobName;
use rehearse_job::adapt::{
    self, Assumption, ClusterFeatures, FittedJob, JobSettingPath, NomadVariables, ParsedJob,
    ProductionFacts, WithheldParts,
};
use rehearse_job::json::{text, text_or};
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::accept::Criteria;
use rehearse_nomad::client::types::{Job, JobRegistered};
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::companion::Product;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::escape;
use rehearse_nomad::secrets::RunSecrets;
use rehearse_nomad::spec::Pull;
use rehearse_nomad::target::Target as _;
use rehearse_plan::job_check::unrendered;
use serde_json::Value;

use super::allocations::companions_beside;
use super::pull::{Pulls, pull_images};
use super::{FittedUserJob, UserJob, UserJobFiles};
use crate::failure::Failure;
use crate::secrets::{add_texts, add_values};

/// A cluster that runs jobs.
pub struct JobCluster<'c> {
    /// The cluster itself.
    pub target: &'c LocalCluster,
    /// The agents of its first region.
    pub servers: AgentDirectory,
    /// The drivers and services that it offers.
    pub offer: ClusterFeatures,
    /// Gets a line about each long wait, e.g. for an image.
    pub(crate) progress: &'c (dyn Fn(&str) + Sync),
    pub(super) pulls: Pulls,
}

impl<'c> JobCluster<'c> {
    /// Asks a cluster what it offers to jobs. `timeout` is the limit for each request: large jobs take long.
    pub async fn look(
        cluster: &'c LocalCluster,
        timeout: Duration,
        progress: &'c (dyn Fn(&str) + Sync),
    ) -> Result<Self, Failure> {
        let servers = AgentDirectory::of(cluster)
            .of_region(None)
            .with_timeout(timeout);
        let mut offer = servers
            .ask_leader(|api| async move { ClusterFeatures::look(&api).await })
            .await
            .map_err(cluster_failure(cluster))?;
        offer.namespaces = namespaces(&servers)
            .await
            .map_err(cluster_failure(cluster))?;
        offer.leave_out_clients(cluster.hidden_clients());
        offer.is_closed = cluster.job_network().await?.is_closed();
        Ok(Self {
            target: cluster,
            servers,
            offer,
            progress,
            pulls: Pulls::default(),
        })
    }

    /// Returns what the user has chosen to mock. Simulated agents have nothing else.
    fn chosen_mocks(&self) -> Vec<Product> {
        let record = self.target.record();
        if record.engine.simulated {
            vec![Product::Consul, Product::Vault]
        } else {
            record.mocks.clone()
        }
    }

    /// Like [`Self::look`], but all jobs run in `default`, where the steps of a scenario expect them.
    pub(crate) async fn for_scenario(
        cluster: &'c LocalCluster,
        timeout: Duration,
        progress: &'c (dyn Fn(&str) + Sync),
    ) -> Result<Self, Failure> {
        let mut site = Self::look(cluster, timeout, progress).await?;
        site.offer.namespaces.clear();
        Ok(site)
    }
}

/// Returns the names of all namespaces.
pub(crate) async fn namespaces(servers: &AgentDirectory) -> Result<BTreeSet<String>, ApiError> {
    let list =
        |api: Api| async move { api.get::<Vec<Value>>("namespaces", &Query::default()).await };
    let listed = servers.ask_leader(list).await?.value;
    Ok(listed
        .iter()
        .map(|namespace| text(namespace, "Name").to_owned())
        .collect())
}

/// A registered job.
pub struct Launched {
    pub name: JobName,
    pub job: Job,
    /// The job with all its fields.
    pub(super) whole: Value,
    pub reply: JobRegistered,
}

/// What the user sets for a job, besides its file.
#[derive(Clone, Default)]
pub struct JobInputs {
    /// Values of the file's variables.
    pub values: Values,
    pub production: ProductionFacts,
    /// What the clients have got at their start.
    pub of_cluster: ClientData,
    /// Why a job that needs a stand-in is refused, as a part of the message.
    pub no_stand_ins: Option<&'static str>,
    /// For jobs that start outside of a scenario, and for those of a test.
    pub criteria: Criteria,
    /// Secrets in the values of other jobs.
    pub other_secrets: RunSecrets,
    /// The names of the services that supporting jobs register.
    pub supporting_services: Vec<String>,

    /// Values of Terraform's variables from the environment, for jobs that are resources.
    pub terraform_environment: BTreeMap<String, String>,
}

impl JobInputs {
    /// Returns the values that messages must not contain.
    pub(crate) fn secrets(&self) -> RunSecrets {
        let mut secrets = self.other_secrets.clone();
        add_values(&mut secrets, &self.values);
        add_texts(&mut secrets, &serde_json::json!(self.production.variables));
        secrets
    }

    /// Reads an ACL policy for a job. Returns a warning if Nomad's own command would refuse the file.
    pub fn add_policy(
        &mut self,
        job: &str,
        path: &std::path::Path,
    ) -> Result<Option<String>, Failure> {
        let file = path.display().to_string();
        let rules = encoding::read_bytes(path, encoding::TEXT_BYTES_MAX)
            .and_then(|bytes| Ok(encoding::decode_with_mark(&bytes)?.to_owned()))
            .map_err(|error| Failure::input(format!("cannot read the policy `{file}`: {error}")))?;
        let without_mark = rehearse_hcl::without_mark(&rules);
        let mut warning = None;
        if without_mark != rules {
            warning = Some(format!(
                "warning: the policy `{file}` begins with a byte order mark, which `nomad acl policy apply` rejects: \
                 save it as UTF-8 without one"
            ));
        }
        let policy = [job.to_owned(), file, without_mark.to_owned()];
        self.production.policies.push(policy);
        Ok(warning)
    }

    pub fn add_client_data(&mut self, data: ClientData) -> Result<(), Failure> {
        data.check_files()?;
        self.production.volume_clients.extend(data.volumes);
        self.production.files.extend(data.files);
        Ok(())
    }

    /// Returns what a cluster offers, together with what the user has said about production.
    pub(super) fn offer(&self, site: &JobCluster<'_>) -> Result<ClusterFeatures, Failure> {
        let (mut offer, spec) = (site.offer.clone(), &site.target.record().spec);
        // Agents from `--from` have no way out.
        offer.no_downloads = spec.pull == Pull::Never || spec.adoption.is_some();
        offer.spec = Some(spec.clone());
        for name in &self.supporting_services {
            offer.add_service(name);
        }
        offer.production = self.production.clone();
        let mut files = self.of_cluster.files.clone();
        files.append(&mut offer.production.files);
        offer.production.files = files;
        let clients = super::nodes(site.target).into_iter();
        let clients: Vec<String> = clients.map(|agent| agent.name.to_string()).collect();
        let mut volumes = self.of_cluster.volumes.clone();
        volumes.append(&mut offer.production.volume_clients);
        offer.production.volume_clients = clients_of_volumes(&volumes, &clients)?;
        Ok(offer)
    }
}

/// Checks a job as it is written, and then adapts it to the cluster.
pub(super) async fn fitted(
    site: &JobCluster<'_>,
    user_job: &UserJob,
    mut offer: ClusterFeatures,
) -> Result<FittedUserJob, Failure> {
    let (UserJob { source, file, .. }, is_simulated) = (user_job, site.target.engine().simulated);
    let lines = user_job.lines();
    let remarks = user_job.check(&site.target.record().version)?;
    let (name, written) = (&source.name, &source.text);
    let parsed = file.parsed();
    let mut draft = parsed.map_err(|errors| super::wrong(name, Some(source), &errors))?;
    if !is_simulated {
        validate(site, name, &draft).await?;
    }
    super::own_program::put_into(&mut draft, user_job, site.target).await?;
    offer.missing = missing_programs(site, draft.programs()).await;
    offer.withheld = Box::pin(parts_to_withhold(site, &draft, &offer)).await?;
    let artifacts = &mut offer.withheld.artifacts;
    artifacts.retain(|artifact| !super::artifacts::is_served(user_job, artifact, site.target));
    let images = draft.images(&offer.withheld);
    if offer.offers("docker") {
        pull_images(site, name, images.clone(), &mut offer).await?;
        let tools = site.target.record().tools.as_ref();
        offer.own_image = tools.map(|tools| tools.image.clone());
    } else {
        offer.no_containers = site.target.record().no_containers.clone().map(String::from);
    }
    if super::artifacts::are_all_tracked(user_job, site.target) {
        offer.no_downloads = false;
    }
    let mut fitted = draft.fitted(&offer);
    let is_named = offer.production.has_client_arch;
    super::image_arch::check_job(site.target, &images, is_named, &mut fitted).await;
    if let Some((_, what)) = unrendered::find(name, written) {
        fitted
            .changes
            .assume(JobSettingPath::default(), Assumption::Rendered, what);
    }
    Ok(FittedUserJob {
        fitted,
        lines,
        remarks,
        chosen_mocks: site.chosen_mocks(),
        has_programs_of_test: !user_job.programs.is_empty(),
    })
}

async fn parts_to_withhold(
    site: &JobCluster<'_>,
    job: &ParsedJob,
    offer: &ClusterFeatures,
) -> Result<WithheldParts, Failure> {
    let look = |api: Api| async move {
        let companions = companions_beside(&site.servers, &api);
        job.parts_to_withhold(&api, &companions, offer).await
    };
    let found = site.servers.ask_leader(look).await;
    found.map_err(cluster_failure(site.target))
}

/// Asks Nomad whether it would accept a job without our changes.
async fn validate(site: &JobCluster<'_>, file: &str, job: &ParsedJob) -> Result<(), Failure> {
    let body = &serde_json::json!({ "Job": job.to_validate(&site.offer) });
    let answer = site
        .servers
        .ask_leader(|api| async move { api.post_value("validate/job", body).await })
        .await
        .map_err(|error| unregistered(file, site.target.name(), error))?;
    match answer["Error"].as_str().unwrap_or_default() {
        "" => Ok(()),
        error => Err(Failure::input(format!(
            "{file}: Nomad rejects the job: {}",
            escape::words(error)
        ))),
    }
}

/// Attaches the user's policies to a job.
pub(super) async fn attach_policies(
    site: &JobCluster<'_>,
    fitted: &mut FittedJob,
    offer: &ClusterFeatures,
) -> Result<(), Failure> {
    let mut policies = offer.production.policies.clone();
    policies.retain(|[job, ..]| job == fitted.id());
    for (number, [_, file, rules]) in (0..).zip(policies) {
        let rules = &for_namespace_here(&rules, fitted);
        let job = &tokio::sync::Mutex::new(&mut fitted.job);
        let write = |api: Api| async move {
            adapt::write_policy(&api, *job.lock().await, number, rules).await
        };
        let written = site.servers.ask_leader(write).await;
        written.map_err(|error| {
            if error.is_retryable() {
                Failure::environment(error)
            } else {
                Failure::input(format!("Nomad rejects the policy `{file}`: {error}"))
            }
        })?;
    }
    Ok(())
}

/// Gives a job what its templates need.
pub(super) async fn provide(
    site: &JobCluster<'_>,
    fitted: &mut FittedJob,
    offer: &ClusterFeatures,
) -> Result<(), Failure> {
    let fitted = &tokio::sync::Mutex::new(fitted);
    let provide = |api: Api| async move {
        let mut fitted = fitted.lock().await;
        let companions = companions_beside(&site.servers, &api);
        adapt::fill_companions(&mut fitted, &companions, &offer.production).await?;
        adapt::provide_variables(&api, &mut fitted, offer).await
    };
    let provided = site.servers.ask_leader(provide).await;
    provided.map_err(cluster_failure(site.target))
}

/// Copies the user's files to the clients. A container mounts them from a client's data, and only a program without one
/// needs them at their own path.
pub(super) async fn provide_files(
    site: &JobCluster<'_>,
    files: &UserJobFiles,
) -> Result<(), Failure> {
    for (target, local) in &files.given.production.files {
        let mut jobs = files.jobs.iter().filter_map(|job| job.file.to_json());
        let has_programs = jobs.any(|job| !ParsedJob::of(job).programs().is_empty());
        site.target
            .provide_files(target, local, has_programs)
            .await?;
    }
    Ok(())
}

/// If a job was moved, its own namespace and the one in which it runs change places in its policy.
fn for_namespace_here(rules: &str, job: &FittedJob) -> String {
    let written = text_or(&job.written, "Namespace", job.namespace());
    let [own, here] = [written, job.namespace()].map(|name| format!("namespace \"{name}\""));
    let parts: Vec<_> = rules
        .split(&own)
        .map(|part| part.replace(&here, &own))
        .collect();
    parts.join(&here)
}

/// Creates the variables that the user has set in each of these namespaces.
pub(crate) async fn provide_given(
    cluster: &LocalCluster,
    servers: &AgentDirectory,
    namespaces: &BTreeSet<String>,
    variables: &NomadVariables,
) -> Result<(), Failure> {
    for namespace in namespaces {
        let create = |api: Api| async move {
            adapt::create_given_variables(&api.in_namespace(namespace), variables).await
        };
        servers
            .ask_leader(create)
            .await
            .map_err(cluster_failure(cluster))?;
    }
    Ok(())
}

/// Returns what turns an error of a cluster into a failure.
fn cluster_failure<E: Error + Send + Sync + 'static>(
    cluster: &LocalCluster,
) -> impl Fn(E) -> Failure {
    |error| Failure::environment(error).hint(format!("rehearse status {}", cluster.name()))
}

/// Returns the programs that clients do not have. Returns none if the clients have no shell for this check.
async fn missing_programs(site: &JobCluster<'_>, programs: BTreeSet<String>) -> BTreeSet<String> {
    const CHECK: &str = "for one do path=$one; case $one in '~/'*) path=$HOME/${one#??} ;; esac; \
                         command -v \"$path\" >/dev/null || test -e \"$path\" || printf '%s\\n' \"$one\"; done";
    if programs.is_empty() {
        return programs;
    }
    let command = ["sh", "-c", CHECK, "sh"].map(str::to_owned).into_iter();
    let command: Vec<String> = command.chain(programs).collect();
    // Tries all clients, because some may be stopped.
    for client in super::nodes(site.target) {
        if let Ok(output) = site.target.exec(&client.name, &command).await {
            return output.text.lines().map(str::to_owned).collect();
        }
    }
    BTreeSet::new()
}

/// Registers a job.
pub async fn register(
    site: &JobCluster<'_>,
    name: &str,
    FittedUserJob { fitted, lines, .. }: &FittedUserJob,
) -> Result<Launched, Failure> {
    let id = fitted.id();
    let body = &serde_json::json!({ "Job": fitted.job, "Submission": lines.submission });
    // A retry is harmless: registering the same job twice creates only one version.
    let register = |api: Api| async move {
        let api = api.in_namespace(fitted.namespace());
        Ok(Launched {
            name: JobName::new(fitted.namespace(), id),
            reply: api.register_at(body.clone(), None).await?,
            job: api.job(id).await?,
            whole: api.job_whole(id).await?,
        })
    };
    let registered = site.servers.ask_leader(register).await;
    registered.map_err(|error| unregistered(name, site.target.name(), error))
}

/// Returns the error for a job that could not be registered. It is an error of the file only if a server refused the
/// job.
fn unregistered(file: &str, cluster: &str, error: ApiError) -> Failure {
    let problem = format!("{file}: {error}");
    if let ApiError::TimedOut { .. } = error {
        let problem = format!("{problem}: the job may or may not be registered");
        Failure::environment(problem).hint(format!(
            "rehearse job run {file} --cluster {cluster} --timeout TIME    # a large job takes longer"
        ))
    } else if error.status().is_some() && !error.is_retryable() {
        Failure::input(problem).hint(format!("rehearse job check {file}"))
    } else {
        Failure::environment(problem).hint(format!("rehearse status {cluster}"))
    }
}

/// Returns the warnings of the servers, one line each.
pub fn warnings(reply: &JobRegistered) -> Vec<String> {
    let lines = reply.warnings.trim().lines().map(escape::line);
    lines.filter(|line| !line.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use rehearse_nomad::exit::Exit;

    use super::*;

    #[test]
    fn only_a_refused_job_is_an_error_of_its_file() {
        use rehearse_nomad::client::Call;
        let call = || Call {
            method: "POST",
            path: "/v1/validate/job".to_owned(),
            addr: "https://x:4646".to_owned(),
        };
        let status = |status, body: &str| ApiError::Status {
            call: call(),
            status,
            body: body.to_owned(),
        };
        let late = ApiError::TimedOut {
            call: call(),
            after: Duration::from_secs(120),
        };
        for (error, code, hint) in [
            (
                status(400, "1,2: no"),
                Exit::WrongInput,
                "rehearse job check a.hcl",
            ),
            (
                status(500, "1 error occurred"),
                Exit::WrongInput,
                "rehearse job check a.hcl",
            ),
            (
                status(500, "No cluster leader"),
                Exit::MachineProblem,
                "rehearse status demo",
            ),
            (late, Exit::MachineProblem, "--timeout TIME"),
        ] {
            let failure = unregistered("a.hcl", "demo", error);
            assert_eq!(failure.code(), code, "{failure}");
            assert!(failure.text().contains(hint), "{failure}");
        }
    }
}
