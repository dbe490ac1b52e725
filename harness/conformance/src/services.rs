//! Nomad's own service discovery.

use rehearse_nomad::client::Exchange;
use serde_json::{Value, json};

use super::acl::denied;
use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Services";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_running_allocation_registers_its_service).since(1, 3, 0),
    law!(a_job_and_an_allocation_list_their_services).since(1, 3, 0),
    law!(services_are_listed_by_namespace).since(1, 3, 0),
    law!(a_stopped_jobs_services_are_gone).since(1, 3, 0),
    law!(an_unknown_service_has_no_instances).since(1, 3, 0),
    law!(a_service_without_a_name_gets_one_from_its_job).since(1, 3, 0),
    law!(checks_have_their_results).since(1, 4, 0),
    law!(a_deployment_waits_for_checks).since(1, 4, 0),
    law!(a_deployment_does_not_wait_for_readiness_checks).since(1, 4, 0),
    law!(with_health_check_task_states_only_the_tasks_decide).since(1, 4, 0),
    law!(a_stopped_allocation_has_no_checks).since(1, 4, 0),
    law!(an_allocation_without_checks_lists_none).since(1, 4, 0),
    law!(an_invalid_check_is_refused).since(1, 4, 0),
    law!(reading_checks_needs_the_right_to_read_jobs).since(1, 4, 0),
];

/// Starts a job with two web servers and a service. Returns the job and the name of the service.
async fn serving(fixture: &Fixture) -> Result<(Value, String), ConformanceFailure> {
    let mut job = sample_jobs::services(fixture, "web", 2);
    let name = fixture.named("svc");
    sample_jobs::group(&mut job)["Services"] = json!([{
        "Name": name, "PortLabel": "http", "Provider": "nomad", "Tags": ["one", "two"],
    }]);
    fixture.start(&job, 2).await?;
    Ok((job, name))
}

async fn registered(
    fixture: &Fixture,
    name: &str,
    count: usize,
) -> Result<Value, ConformanceFailure> {
    let what = format!("{count} instances");
    fixture
        .wait_for(&what, &format!("service/{name}"), |found| {
            items(found).len() == count
        })
        .await
}

async fn a_running_allocation_registers_its_service(fixture: &Fixture) -> ConformanceResult {
    let (job, name) = serving(fixture).await?;
    let found = registered(fixture, &name, 2).await?;
    let keys = [
        "ID",
        "ServiceName",
        "Namespace",
        "NodeID",
        "Datacenter",
        "JobID",
        "AllocID",
        "Tags",
        "Address",
        "Port",
        "CreateIndex",
        "ModifyIndex",
    ];
    for service in items(&found) {
        service.must_have_keys(&keys)?;
        service.must_have("JobID", sample_jobs::id(&job))?;
        service.must_have("Tags", json!(["one", "two"]))?;
        let port = service["Port"].as_u64().unwrap_or(0);
        ensure!(port >= 20_000, "got {service}")?;
    }
    Ok(())
}

async fn a_job_and_an_allocation_list_their_services(fixture: &Fixture) -> ConformanceResult {
    let (job, name) = serving(fixture).await?;
    let found = registered(fixture, &name, 2).await?;
    let of_job = fixture.read_of(&job, "services").await?;
    ensure!(items(&of_job).len() == 2, "the job: {of_job}")?;
    let id = found[0]["AllocID"].as_str().unwrap_or_default();
    let of_alloc = fixture.read(&format!("allocation/{id}/services")).await?;
    ensure!(texts(&of_alloc, "AllocID") == [id], "{id}: {of_alloc}")?;
    let path = format!("job/{}/services", fixture.named("none"));
    fixture.get(&path).await?.refused(404, "job not found")
}

async fn services_are_listed_by_namespace(fixture: &Fixture) -> ConformanceResult {
    let (_, name) = serving(fixture).await?;
    registered(fixture, &name, 2).await?;
    let list = fixture.read("services").await?;
    let space = items(&list)
        .iter()
        .find(|namespace| namespace["Namespace"] == "default");
    let names = space.map(|namespace| texts(&namespace["Services"], "ServiceName"));
    let has = names
        .as_ref()
        .is_some_and(|all| all.contains(&name.as_str()));
    ensure!(has, "`{name}` is not in {list}")
}

async fn a_stopped_jobs_services_are_gone(fixture: &Fixture) -> ConformanceResult {
    let (job, name) = serving(fixture).await?;
    registered(fixture, &name, 2).await?;
    fixture.stop_when_deployed(&job).await?;
    registered(fixture, &name, 0).await.map(drop)
}

async fn an_unknown_service_has_no_instances(fixture: &Fixture) -> ConformanceResult {
    let path = format!("service/{}", fixture.named("none"));
    let found = fixture.read(&path).await?;
    found.must_be(json!([]))
}

const SECOND: i64 = 1_000_000_000;

/// Returns a web server whose health is decided by this check.
fn checked(fixture: &Fixture, check: &Value) -> Value {
    let mut job = sample_jobs::service(fixture, "web");
    let group = sample_jobs::group(&mut job);
    group["Update"]["HealthCheck"] = json!("checks");
    let mut whole = json!({ "Name": "asks", "Interval": SECOND, "Timeout": 5 * SECOND });
    for (name, value) in check.as_object().into_iter().flatten() {
        whole[name] = value.clone();
    }
    group["Services"] = json!([{
        "Name": fixture.named("svc"), "PortLabel": "http", "Provider": "nomad", "Checks": [whole],
    }]);
    job
}

/// Returns an HTTP check of a path.
fn web(path: &str) -> Value {
    json!({ "Type": "http", "Path": path })
}

/// Starts the job's only allocation. Returns its ID.
async fn started(fixture: &Fixture, job: &Value) -> Result<String, ConformanceFailure> {
    let allocs = fixture.start(job, 1).await?;
    Ok(allocs[0]["ID"].as_str().unwrap_or_default().to_owned())
}

/// Waits until the only check of an allocation has this status. Returns its result. Results from before the web
/// server listened do not count.
async fn found(fixture: &Fixture, alloc: &str, status: &str) -> Result<Value, ConformanceFailure> {
    let path = format!("client/allocation/{alloc}/checks");
    let only = |results: &Value| results.as_object()?.values().next().cloned();
    let early = |result: &Value| {
        result["Output"]
            .as_str()
            .is_some_and(|output| output.contains("refused"))
    };
    let matches = |results: &Value| {
        only(results).is_some_and(|result| result["Status"] == status && !early(&result))
    };
    let what = format!("a check that is a {status}");
    let results = fixture.wait_for(&what, &path, matches).await?;
    Ok(only(&results).unwrap_or_default())
}

async fn checks_have_their_results(fixture: &Fixture) -> ConformanceResult {
    let job = checked(fixture, &web("/health"));
    let alloc = started(fixture, &job).await?;
    let good = found(fixture, &alloc, "success").await?;
    let keys = [
        "ID",
        "Mode",
        "Output",
        "Timestamp",
        "Group",
        "Service",
        "Check",
    ];
    good.must_have_keys(&keys)?;
    good.must_have("StatusCode", 200)?;
    good.must_have("Output", "nomad: http ok")?;
    good.must_have("Mode", "healthiness")?;
    good.must_have("Check", "asks")?;
    ensure!(good["Service"] == fixture.named("svc"), "got {good}")?;
    fixture.wait_deployed(&job, "successful").await?;
    // Another job: if only the check changed, the allocation would stay, with the old result for some time.
    let mut job = checked(fixture, &json!({ "Type": "tcp" }));
    (job["ID"], job["Name"]) = (json!(fixture.named("tcp")), json!(fixture.named("tcp")));
    let alloc = started(fixture, &job).await?;
    let open = found(fixture, &alloc, "success").await?;
    open.must_have("Output", "nomad: tcp ok")?;
    open.must_have_no("StatusCode")
}

async fn a_deployment_waits_for_checks(fixture: &Fixture) -> ConformanceResult {
    let mut job = checked(fixture, &web("/nowhere"));
    sample_jobs::group(&mut job)["Update"]["HealthyDeadline"] = json!(3 * SECOND);
    sample_jobs::group(&mut job)["Update"]["ProgressDeadline"] = json!(4 * SECOND);
    sample_jobs::task(&mut job)["KillTimeout"] = json!(SECOND);
    let alloc = started(fixture, &job).await?;
    let bad = found(fixture, &alloc, "failure").await?;
    bad.must_have("StatusCode", 404)?;
    fixture.wait_deployed(&job, "failed").await?;
    // The progress deadline can pass before the client has reported the health.
    let (path, is_known) = (format!("allocation/{alloc}"), |alloc: &Value| {
        alloc["DeploymentStatus"]["Healthy"].is_boolean()
    });
    let seen = fixture.wait_for("its health", &path, is_known).await?;
    seen["DeploymentStatus"]["Healthy"].must_be_as("its health", false)?;
    seen["ClientStatus"].must_be_as("it", "running")
}

async fn a_deployment_does_not_wait_for_readiness_checks(fixture: &Fixture) -> ConformanceResult {
    let mut check = web("/nowhere");
    check["OnUpdate"] = json!("ignore");
    let job = checked(fixture, &check);
    let alloc = started(fixture, &job).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let bad = found(fixture, &alloc, "failure").await?;
    bad.must_have("Mode", "readiness")
}

async fn with_health_check_task_states_only_the_tasks_decide(
    fixture: &Fixture,
) -> ConformanceResult {
    let mut job = checked(fixture, &web("/nowhere"));
    sample_jobs::group(&mut job)["Update"]["HealthCheck"] = json!("task_states");
    let alloc = started(fixture, &job).await?;
    fixture.wait_deployed(&job, "successful").await?;
    found(fixture, &alloc, "failure").await.map(drop)
}

async fn a_stopped_allocation_has_no_checks(fixture: &Fixture) -> ConformanceResult {
    let job = checked(fixture, &web("/health"));
    let alloc = started(fixture, &job).await?;
    found(fixture, &alloc, "success").await?;
    fixture.stop_when_deployed(&job).await?;
    let path = format!("client/allocation/{alloc}/checks");
    let none = |results: &Value| results.as_object().is_none_or(serde_json::Map::is_empty);
    fixture.wait_for("no checks", &path, none).await.map(drop)
}

async fn an_allocation_without_checks_lists_none(fixture: &Fixture) -> ConformanceResult {
    let alloc = started(fixture, &sample_jobs::service(fixture, "web")).await?;
    let path = format!("client/allocation/{alloc}/checks");
    let results = fixture.read(&path).await?;
    ensure!(results.is_null(), "got {results}")?;
    let unknown = format!("client/allocation/{}/checks", uuid::Uuid::new_v4());
    let answer = fixture.get(&unknown).await?;
    answer.refused(404, "Unknown allocation")
}

async fn an_invalid_check_is_refused(fixture: &Fixture) -> ConformanceResult {
    for (check, words) in [
        (json!({ "Type": "script" }), "invalid check type"),
        (json!({ "Type": "http" }), "http type must have http path"),
        (
            json!({ "Type": "tcp", "Interval": 0 }),
            "missing required value interval",
        ),
        (
            json!({ "Type": "tcp", "Timeout": SECOND / 10 }),
            "is lower than required minimum timeout",
        ),
        (
            json!({ "Type": "tcp", "OnUpdate": "ignore_warnings" }),
            "on_update may only be set to ignore_warnings for Consul service checks",
        ),
        (
            json!({ "Type": "tcp", "TaskName": "nobody" }),
            "refers to non-existent task nobody",
        ),
    ] {
        let job = checked(fixture, &check);
        fixture.submit(&job).await?.refused(500, words)?;
    }
    Ok(())
}

async fn reading_checks_needs_the_right_to_read_jobs(fixture: &Fixture) -> ConformanceResult {
    let alloc = started(fixture, &sample_jobs::service(fixture, "web")).await?;
    let rules = "namespace \"default\" { capabilities = [\"list-jobs\"] }";
    let lister = fixture.with_rules("lister", rules).await?;
    let path = format!("client/allocation/{alloc}/checks");
    denied(&lister, Exchange::new("GET", &path)).await
}

async fn a_service_without_a_name_gets_one_from_its_job(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let nameless = json!({ "PortLabel": "http", "Provider": "nomad" });
    let named =
        json!({ "Name": "${JOB}-${TASKGROUP}-ui", "PortLabel": "http", "Provider": "nomad" });
    sample_jobs::group(&mut job)["Services"] = json!([nameless, named]);
    sample_jobs::task(&mut job)["Services"] = json!([nameless]);
    fixture.register(&job).await?;
    let id = sample_jobs::id(&job);
    let read = fixture.read(&format!("job/{id}")).await?;
    let group = &read["TaskGroups"][0];
    let of_group = texts(&group["Services"], "Name");
    let expected = [format!("{id}-web"), format!("{id}-web-ui")];
    ensure!(of_group == expected, "the group's are {of_group:?}")?;
    let of_task = texts(&group["Tasks"][0]["Services"], "Name");
    ensure!(
        of_task == [format!("{id}-web-main")],
        "the task's are {of_task:?}"
    )
}
