//! Reads a [`View`] from a cluster.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_job::json::{list, text};
use rehearse_nomad::client::types::{ClientStatus, Evaluation};
use rehearse_nomad::client::{Api, ApiError, Query, segment};
use rehearse_nomad::companion::{Companion, Product};
use rehearse_nomad::directory::AgentDirectory;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::feasibility::has_distinct_property;
use super::objects::{
    Alloc, Group, Presence, Registration, Scheduler, Service, SettledProbeJob, SettledProbeNode,
};
use super::view::{Fit, View};
use crate::probe::health::{AllocationCheckStatus, AllocationHealth};

const AT_ONCE: usize = 8;

/// Which jobs to read. Their children come with them.
pub(super) struct Selection {
    /// Only this one, or else all.
    pub only: Option<JobName>,
    pub without: BTreeSet<JobName>,
    /// Those that the run has submitted, and not stopped.
    pub must_exist: BTreeSet<JobName>,
    /// The names of the clients whose allocations do not count.
    pub faulty: BTreeSet<String>,
}

impl Selection {
    fn has(&self, job: &SettledProbeJob) -> bool {
        let root = job.root();
        let is_named = self
            .only
            .as_ref()
            .is_none_or(|only| *only == root || *only == job.name());
        is_named && !self.without.contains(&root)
    }
}

impl View {
    /// Nomad has no read across tables, so the result is consistent only if a second one equals it.
    pub async fn read(agents: &AgentDirectory, selection: &Selection) -> Result<Self, ApiError> {
        let mut companions = agents.companions().iter();
        let consul = companions.find(|companion| companion.product == Product::Consul);
        let read = |api: Api| async move {
            let mut view = read_tables(&api, selection).await?;
            for alloc in &mut view.allocations {
                if agents.has_ended_with_client(alloc) {
                    alloc.stub.client_status = ClientStatus::Pending;
                }
            }
            view.add_checks(&api, consul).await;
            view.add_fits(&api).await?;
            Ok(view)
        };
        Box::pin(agents.ask(read)).await
    }

    /// Adds the jobs that are not registered, but should be, or have left something behind.
    fn add_absent_jobs(&mut self, selection: &Selection) {
        let live = self.allocations.iter().filter(|alloc| alloc.is_live());
        let mut names = BTreeSet::from_iter(live.map(Alloc::job));
        names.extend(self.registrations.iter().map(Registration::job));
        names.extend(selection.must_exist.iter().cloned());
        for job in &self.jobs {
            names.remove(&job.name());
        }
        for name in names {
            let presence = if selection.must_exist.contains(&name) {
                Presence::Missing
            } else {
                Presence::Purged
            };
            let job = SettledProbeJob::absent(name, presence);
            if selection.has(&job) {
                self.jobs.push(job);
            }
        }
    }

    async fn add_own_versions(&mut self, api: &Api) -> Result<(), ApiError> {
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Whole {
            #[serde(rename = "ID")]
            id: String,
            #[serde(rename = "DeploymentID")]
            deployment_id: String,
            #[serde(rename = "Job")]
            job: SettledProbeJob,
        }
        let mut paths = Vec::new();
        for job in &self.jobs {
            for alloc in self.allocations_of(job) {
                if self.is_unknown(alloc) || alloc.is_running() && alloc.job_version != job.version
                {
                    paths.push(in_namespace(
                        "allocation",
                        &JobName::new(&alloc.namespace, &alloc.id),
                        "",
                    ));
                }
            }
        }
        let all = get_each::<Whole>(api, paths).await?.into_iter();
        let mut all = BTreeMap::from_iter(all.map(|whole| (whole.id.clone(), whole)));
        for alloc in &mut self.allocations {
            if let Some(whole) = all.remove(&alloc.id) {
                let mut groups = whole.job.task_groups.into_iter();
                alloc.own_group = groups.find(|group| group.name == alloc.task_group);
                alloc.deployment_id = Some(whole.deployment_id);
            }
        }
        Ok(())
    }

    async fn add_checks(&mut self, api: &Api, consul: Option<&Companion>) {
        let mut reads = Vec::new();
        for job in &self.jobs {
            for alloc in self.allocations_of(job) {
                if let Some(group) = alloc.group_in(job)
                    && alloc.is_running()
                    && !self.faulty.contains(&alloc.node_name)
                {
                    reads.push(async move {
                        (alloc.id.clone(), checks_of(api, consul, group, alloc).await)
                    });
                }
            }
        }
        let checks = stream::iter(reads).buffered(AT_ONCE).collect().await;
        self.checks = checks;
    }

    async fn add_fits(&mut self, api: &Api) -> Result<(), ApiError> {
        let mut fits = BTreeMap::new();
        for job in self
            .jobs
            .iter()
            .filter(|job| job.scheduler == Scheduler::System)
        {
            for group in job.wanted_groups() {
                let nodes = Vec::from_iter(self.uncovered(job, group));
                // With `distinct_property`, a node depends on those that already have the group.
                let mut beside = Vec::new();
                if has_distinct_property(job, group) {
                    let running = self
                        .allocations_in(job, group)
                        .filter(|alloc| self.runs(alloc));
                    beside.extend(running.filter_map(|alloc| self.node_of(alloc)));
                    beside.retain(|node| self.takes_work(node) && !nodes.contains(node));
                }
                // Most often, the job runs wherever it may, and one plan shows that for all nodes.
                if nodes.len() > 1 && plan(api, job, group, &nodes, &beside).await? == Fit::Filtered
                {
                    continue;
                }
                for node in nodes {
                    let key = (job.name(), group.name.clone(), node.info.id.clone());
                    fits.insert(key, plan(api, job, group, &[node], &beside).await?);
                }
            }
        }
        self.fits = fits;
        Ok(())
    }
}

async fn read_tables(api: &Api, selection: &Selection) -> Result<View, ApiError> {
    let mut view = View {
        jobs: read_jobs(api, selection).await?,
        nodes: read_nodes(api).await?,
        registrations: read_registrations(api).await?,
        deployments: api.get_list("deployments", &Query::default()).await?,
        faulty: selection.faulty.clone(),
        ..View::default()
    };
    let with_resources = Query::default().param("resources", "true");
    let everywhere = api.in_namespace("*");
    view.allocations = everywhere.get_list("allocations", &with_resources).await?;
    view.allocations.sort_by_key(|alloc| alloc.create_index);
    view.add_absent_jobs(selection);
    view.jobs
        .retain(|job| ["*", &job.namespace].contains(&api.namespace()));
    let names = BTreeSet::from_iter(view.jobs.iter().map(SettledProbeJob::name));
    view.allocations
        .retain(|alloc| alloc.is_live() || names.contains(&alloc.job()));
    view.registrations
        .retain(|service| names.contains(&service.job()));
    view.deployments
        .retain(|listed| names.contains(&JobName::new(&listed.namespace, &listed.job_id)));
    view.add_own_versions(api).await?;
    let paths = names
        .iter()
        .map(|name| in_namespace("job", name, "/evaluations"));
    view.evaluations = get_each::<Vec<Evaluation>>(api, paths.collect())
        .await?
        .concat();
    view.evaluations.sort_by_key(|eval| eval.create_index);
    Ok(view)
}

async fn read_jobs(api: &Api, selection: &Selection) -> Result<Vec<SettledProbeJob>, ApiError> {
    #[derive(Deserialize)]
    struct Stub {
        #[serde(rename = "ID")]
        id: String,
        #[serde(rename = "Namespace", default)]
        namespace: String,
        #[serde(rename = "ParentID", default)]
        parent_id: String,
        #[serde(rename = "JobSummary", default)]
        summary: Value,
    }
    let (mut paths, mut summaries) = (Vec::new(), BTreeMap::new());
    for stub in api.get_list("jobs", &Query::default()).await? {
        let Stub {
            id,
            parent_id,
            namespace,
            summary,
        } = stub;
        let job = SettledProbeJob {
            id,
            parent_id,
            namespace,
            ..SettledProbeJob::default()
        };
        if selection.has(&job) {
            paths.push(in_namespace("job", &job.name(), ""));
            summaries.insert(job.name(), summary);
        }
    }
    let mut jobs = Vec::new();
    for whole in get_each::<Value>(api, paths).await? {
        let job = SettledProbeJob::deserialize(&whole)
            .map_err(|error| ApiError::Client(Box::new(error)))?;
        let groups_with_ended =
            groups_with_ended(&summaries.remove(&job.name()).unwrap_or_default());
        jobs.push(SettledProbeJob {
            groups_with_ended,
            whole,
            ..job
        });
    }
    Ok(jobs)
}

fn groups_with_ended(summary: &Value) -> BTreeSet<String> {
    let mut groups = BTreeSet::new();
    for (group, counts) in summary["Summary"].as_object().into_iter().flatten() {
        if ["Complete", "Failed", "Lost"]
            .iter()
            .any(|status| counts[status].as_u64() > Some(0))
        {
            groups.insert(group.clone());
        }
    }
    groups
}

async fn read_nodes(api: &Api) -> Result<Vec<SettledProbeNode>, ApiError> {
    let listed = api.nodes().await?;
    let paths = listed
        .iter()
        .map(|stub| (format!("node/{}", segment(&stub.id)), Query::default()));
    let mut nodes: Vec<SettledProbeNode> = get_each(api, paths.collect()).await?;
    for node in &mut nodes {
        // On a live cluster, only the list has the agents' names.
        if let Some(stub) = listed.iter().find(|stub| stub.id == node.info.id) {
            node.info.name.clone_from(&stub.name);
        }
        // Heartbeats change these, and so does the timer of a disconnected node.
        (node.info.status_updated_at, node.info.modify_index) = (0, 0);
        node.info.events.clear();
    }
    Ok(nodes)
}

/// Reads them by service, because Nomad does not list those of a purged job.
async fn read_registrations(api: &Api) -> Result<Vec<Registration>, ApiError> {
    let listed = api
        .get::<Option<Vec<Value>>>("services", &Query::default())
        .await?;
    let mut paths = Vec::new();
    for of_namespace in listed.value.iter().flatten() {
        for service in list(of_namespace, "Services") {
            let name = JobName::new(
                text(of_namespace, "Namespace"),
                text(service, "ServiceName"),
            );
            paths.push(in_namespace("service", &name, ""));
        }
    }
    let mut all = get_each::<Vec<Registration>>(api, paths).await?.concat();
    all.sort();
    Ok(all)
}

fn in_namespace(kind: &str, name: &JobName, suffix: &str) -> (String, Query) {
    let query = Query::default().param("namespace", &name.namespace);
    (format!("{kind}/{}{suffix}", segment(&name.id)), query)
}

/// An object that was garbage collected meanwhile is left out.
async fn get_each<T: DeserializeOwned>(
    api: &Api,
    paths: Vec<(String, Query)>,
) -> Result<Vec<T>, ApiError> {
    let reads = stream::iter(paths).map(|(path, query)| async move {
        match api.get::<Option<T>>(&path, &query).await {
            Err(error) if error.status() == Some(404) => Ok(None),
            reply => reply.map(|reply| reply.value),
        }
    });
    let objects: Vec<_> = reads.buffered(AT_ONCE).try_collect().await?;
    Ok(objects.into_iter().flatten().collect())
}

/// Reads an allocation with its version of the job and its checks, and judges it. Without `consul`, the checks that are
/// registered there count as passed.
pub async fn read_health(
    api: &Api,
    consul: Option<&Companion>,
    alloc_id: &str,
) -> Result<AllocationHealth, ApiError> {
    #[derive(Deserialize)]
    struct Whole {
        #[serde(flatten)]
        alloc: Alloc,
        #[serde(rename = "Job", default)]
        job: SettledProbeJob,
    }
    let path = format!("allocation/{}", segment(alloc_id));
    let Whole { alloc, job } = api.get(&path, &Query::default()).await?.value;

    let checks = match alloc.group_in(&job) {
        Some(group) if alloc.is_running() => checks_of(api, consul, group, &alloc).await,
        _ => AllocationCheckStatus::Pass,
    };
    Ok(alloc.judge(&job, &checks))
}

/// Returns the current results of the checks that a deployment would wait for.
async fn checks_of(
    api: &Api,
    consul: Option<&Companion>,
    group: &Group,
    alloc: &Alloc,
) -> AllocationCheckStatus {
    let services = Vec::from_iter(
        group
            .services_of(alloc)
            .filter(|service| !service.checks.is_empty()),
    );
    // Nomad rejects a group whose services have different providers.
    let found = match (services.first(), consul) {
        (None, _) => Ok(None),
        (Some(service), _) if service.provider == "nomad" => failure_in_nomad(api, alloc).await,
        (Some(_), Some(consul)) => failure_in_consul(consul, &services, alloc).await,
        (Some(_), None) => return AllocationCheckStatus::OutOfReach,
    };
    match found {
        Ok(None) => AllocationCheckStatus::Pass,
        Ok(Some(why)) => AllocationCheckStatus::Fail(why),
        Err(error) => AllocationCheckStatus::Unknown(error.to_string()),
    }
}

async fn failure_in_nomad(api: &Api, alloc: &Alloc) -> Result<Option<String>, ApiError> {
    let results = api
        .in_namespace(&alloc.namespace)
        .check_results(&alloc.id)
        .await?;
    if results.is_empty() {
        return Ok(Some("has no results of its checks yet".to_owned()));
    }
    let failing = results.iter().find(|result| {
        let counts =
            result.mode != "readiness" && (result.task.is_empty() || alloc.runs_task(&result.task));
        counts && result.status != "success"
    });
    Ok(failing.map(|result| format!("does not pass its {result}")))
}

async fn failure_in_consul(
    consul: &Companion,
    services: &[&Service],
    alloc: &Alloc,
) -> Result<Option<String>, ApiError> {
    // Nomad puts the allocation's ID into that of the service.
    let filter = segment(&format!("ServiceID contains {:?}", alloc.id));
    let listed = consul
        .get(&format!("health/state/any?consistent&filter={filter}"))
        .await?;
    let results = listed.as_array().map(Vec::as_slice).unwrap_or_default();
    let declared = Vec::from_iter(services.iter().flat_map(|service| &service.checks));
    if results.is_empty() {
        return Ok(Some("has no checks in Consul yet".to_owned()));
    }
    for result in results {
        let name = text(result, "Name");
        let check = declared.iter().find(|check| check.name == name);
        match (
            text(result, "Status"),
            check.map_or("", |check| &check.on_update),
        ) {
            ("passing", _) | ("warning", "ignore_warnings") | (_, "ignore") => {}
            (status, _) => {
                return Ok(Some(format!(
                    "does not pass its check `{name}`, which is {status} in Consul"
                )));
            }
        }
    }
    Ok(None)
}

/// Asks the scheduler what it would do with one group of a system job on these nodes. It gets a job with another ID,
/// so that the answer does not depend on the allocations and the deployment that are to be judged. Those
/// `beside` them stand for the allocations that it has.
async fn plan(
    api: &Api,
    job: &SettledProbeJob,
    group: &Group,
    nodes: &[&SettledProbeNode],
    beside: &[&SettledProbeNode],
) -> Result<Fit, ApiError> {
    let ids = Vec::from_iter(nodes.iter().chain(beside).map(|node| node.info.id.as_str()));
    let mut constraints = list(&job.whole, "Constraints").to_vec();
    constraints.push(
        json!({ "LTarget": "${node.unique.id}", "Operand": "regexp", "RTarget": ids.join("|") }),
    );
    let mut groups = list(&job.whole, "TaskGroups").to_vec();
    groups.retain(|written| written["Name"] == group.name);
    for written in &mut groups {
        (written["Update"], written["Scaling"]) = (Value::Null, Value::Null);
    }
    let mut trial = job.whole.clone();
    trial["ID"] = json!(format!("{}-rehearse-plan", job.id));
    (trial["Constraints"], trial["TaskGroups"]) = (json!(constraints), json!(groups));
    (trial["Update"], trial["Version"]) = (Value::Null, json!(0));
    let plan = api.in_namespace(&job.namespace).plan(&trial).await?;
    let updates = plan.annotations.desired_tg_updates.get(&group.name);
    Ok(match plan.failed_tg_allocs.get(&group.name) {
        Some(failure) if failure["NodesExhausted"].as_u64() > Some(0) => Fit::Exhausted,
        None if updates.is_some_and(|updates| updates.place > beside.len() as u64) => Fit::Room,
        _ => Fit::Filtered,
    })
}
