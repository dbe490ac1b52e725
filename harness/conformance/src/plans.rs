//! Plans: what registering a job would do.

use serde_json::{Value, json};

use super::answer::{Expect as _, ExpectJson as _, items, texts};
use super::case::{ConformanceCase, ConformanceFailure, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Plans";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(a_plan_of_a_new_job_places_and_stores_nothing),
    law!(a_plan_of_the_same_job_replaces_nothing),
    law!(a_plan_of_another_count_is_in_place),
    law!(a_plan_of_fewer_stops_some),
    law!(a_plan_of_a_changed_task_replaces),
    law!(a_plan_shows_canaries),
    law!(a_plan_shows_what_does_not_fit),
    law!(a_plan_shows_the_differences_on_request),
    law!(a_plan_shows_every_changed_object),
    law!(a_plan_shows_the_effect_of_each_change),
    law!(a_plan_of_an_unchanged_job_has_no_difference),
    law!(a_plan_of_an_invalid_job_is_refused),
    law!(a_plan_returns_the_index_to_enforce),
];

async fn plan(fixture: &Fixture, job: &Value, diff: bool) -> Result<Value, ConformanceFailure> {
    let body = json!({ "Job": job, "Diff": diff });
    fixture.put_to(job, "plan", &body).await?.value()
}

/// Returns the counts of a plan's group that are not 0.
fn desired(plan: &Value) -> Value {
    let mut counts = plan["Annotations"]["DesiredTGUpdates"]["web"].clone();
    if let Some(fields) = counts.as_object_mut() {
        fields.retain(|_, count| *count != 0);
    }
    counts
}

async fn a_plan_of_a_new_job_places_and_stores_nothing(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 3);
    let plan = plan(fixture, &job, false).await?;
    let counts = desired(&plan);
    counts.must_be(json!({ "Place": 3 }))?;
    plan.must_have("JobModifyIndex", 0)?;
    let path = format!("job/{}", sample_jobs::id(&job));
    fixture.get(&path).await?.refused(404, "job not found")
}

async fn a_plan_of_the_same_job_replaces_nothing(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    fixture.start(&job, 2).await?;
    let counts = desired(&plan(fixture, &job, false).await?);
    // With ACLs, a registered job contains the submitter's token, but a job in a plan does not. Nomad then considers
    // it changed, and updates it in place.
    let nothing = [json!({ "Ignore": 2 }), json!({ "InPlaceUpdate": 2 })];
    ensure!(nothing.contains(&counts), "got {counts}")
}

async fn a_plan_of_another_count_is_in_place(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 1);
    fixture.start(&job, 1).await?;
    sample_jobs::group(&mut job)["Count"] = json!(2);
    let plan = plan(fixture, &job, false).await?;
    desired(&plan).must_be(json!({ "Place": 1, "InPlaceUpdate": 1 }))
}

async fn a_plan_of_fewer_stops_some(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 2);
    fixture.start(&job, 2).await?;
    sample_jobs::group(&mut job)["Count"] = json!(1);
    let plan = plan(fixture, &job, false).await?;
    desired(&plan).must_be(json!({ "Stop": 1, "InPlaceUpdate": 1 }))
}

async fn a_plan_of_a_changed_task_replaces(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    fixture.start(&job, 2).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let changed = sample_jobs::changed(&job, "new");
    let plan = plan(fixture, &changed, false).await?;
    desired(&plan).must_be(json!({ "Ignore": 1, "DestructiveUpdate": 1 }))
}

async fn a_plan_shows_canaries(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::services(fixture, "web", 2);
    sample_jobs::group(&mut job)["Update"]["Canary"] = json!(1);
    fixture.start(&job, 2).await?;
    fixture.wait_deployed(&job, "successful").await?;
    let changed = sample_jobs::changed(&job, "new");
    let plan = plan(fixture, &changed, false).await?;
    desired(&plan).must_be(json!({ "Ignore": 2, "Canary": 1 }))
}

async fn a_plan_shows_what_does_not_fit(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::too_large(fixture, "web");
    let plan = plan(fixture, &job, false).await?;
    let failed = &plan["FailedTGAllocs"]["web"];
    ensure!(failed["NodesEvaluated"].as_u64() > Some(0), "got {plan}")?;
    let exhausted = &failed["DimensionExhausted"]["cpu"];
    ensure!(exhausted.as_u64() > Some(0), "got {failed}")?;
    let fits = self::plan(fixture, &sample_jobs::service(fixture, "fits"), false).await?;
    let failed = &fits["FailedTGAllocs"];
    ensure!(failed.is_null(), "got {failed}")
}

async fn a_plan_shows_the_differences_on_request(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let added = plan(fixture, &job, true).await?;
    added["Diff"].must_have("Type", "Added")?;
    fixture.register(&job).await?;
    sample_jobs::group(&mut job)["Count"] = json!(4);
    let edited = plan(fixture, &job, true).await?;
    let diff = &edited["Diff"];
    diff.must_have("Type", "Edited")?;
    let group = &diff["TaskGroups"][0];
    let count = items(&group["Fields"])
        .iter()
        .find(|field| field["Name"] == "Count");
    let shown = count.is_some_and(|field| field["Old"] == "1" && field["New"] == "4");
    ensure!(shown, "the count is not shown: {diff}")?;
    let unasked = plan(fixture, &job, false).await?;
    ensure!(unasked["Diff"].is_null(), "unasked: {}", unasked["Diff"])
}

async fn a_plan_of_an_unchanged_job_has_no_difference(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let plan = plan(fixture, &job, true).await?;
    plan["Diff"].must_have("Type", "None")
}

async fn a_plan_of_an_invalid_job_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::task(&mut job)["Driver"] = json!("");
    let answer = fixture.put_to(&job, "plan", &json!({ "Job": job })).await?;
    answer.refused(500, "Missing task driver")
}

async fn a_plan_returns_the_index_to_enforce(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let plan = plan(fixture, &job, false).await?;
    plan.must_have("JobModifyIndex", &reply["JobModifyIndex"])?;
    let evals = fixture.read_of(&job, "evaluations").await?;
    let triggers = texts(&evals, "TriggeredBy");
    let planned = triggers.iter().filter(|t| **t == "job-register").count();
    ensure!(planned == 1, "the plan left an evaluation: {triggers:?}")
}

/// Returns the object with this name from a list.
fn named<'v>(list: &'v Value, name: &str) -> &'v Value {
    let mut all = items(list).iter();
    all.find(|entry| entry["Name"] == name)
        .unwrap_or(&Value::Null)
}

async fn a_plan_shows_every_changed_object(fixture: &Fixture) -> ConformanceResult {
    let mut job = fixture.register_waiting().await?;
    job["Meta"] = json!({ "mark": "1" });
    sample_jobs::group(&mut job)["RestartPolicy"]["Attempts"] = json!(1);
    let task = sample_jobs::task(&mut job);
    task["Resources"]["CPU"] = json!(30);
    task["Config"]["args"] = json!(["workload", "-version", "2"]);
    let plan = plan(fixture, &job, true).await?;
    let diff = &plan["Diff"];
    let mark = named(&diff["Fields"], "Meta[mark]");
    mark.must_have("Type", "Added")?;
    mark.must_have("New", "1")?;
    let group = &diff["TaskGroups"][0];
    let restart = named(&group["Objects"], "RestartPolicy");
    let attempts = named(&restart["Fields"], "Attempts");
    restart.must_have("Type", "Edited")?;
    attempts.must_have("Old", "0")?;
    attempts.must_have("New", "1")?;
    let delay = named(&restart["Fields"], "Delay");
    ensure!(
        delay["Type"] == "None",
        "an unchanged field is shown: {delay}"
    )?;
    let task = &group["Tasks"][0];
    task.must_have("Type", "Edited")?;
    task.must_have("Name", "main")?;
    let cpu = named(&named(&task["Objects"], "Resources")["Fields"], "CPU");
    cpu.must_have("Old", "20")?;
    cpu.must_have("New", "30")?;
    let version = named(&named(&task["Objects"], "Config")["Fields"], "args[2]");
    version.must_have("Type", "Added")?;
    version.must_have("New", "2")
}

async fn a_plan_shows_the_effect_of_each_change(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 1);
    let mut more = sample_jobs::changed(&job, "new");
    let added = plan(fixture, &job, true).await?;
    let group = &added["Diff"]["TaskGroups"][0];
    group.must_have("Updates", json!({ "create": 1 }))?;
    group["Tasks"][0]["Annotations"].must_be(json!(["forces create"]))?;
    fixture.start(&job, 1).await?;
    fixture.wait_deployed(&job, "successful").await?;
    sample_jobs::group(&mut more)["Count"] = json!(2);
    let edited = plan(fixture, &more, true).await?;
    let group = &edited["Diff"]["TaskGroups"][0];
    let count = &named(&group["Fields"], "Count")["Annotations"];
    count.must_be(json!(["forces create"]))?;
    group["Tasks"][0]["Annotations"].must_be(json!(["forces create/destroy update"]))?;
    // The missing instance counts for `max_parallel`, so the old one is not replaced yet.
    let updates = &group["Updates"];
    ensure!(
        *updates == json!({ "create": 1, "ignore": 1 }),
        "one at a time: got {updates}"
    )?;
    sample_jobs::group(&mut more)["Update"]["MaxParallel"] = json!(2);
    let edited = plan(fixture, &more, true).await?;
    let updates = &edited["Diff"]["TaskGroups"][0]["Updates"];
    ensure!(
        *updates == json!({ "create": 1, "create/destroy update": 1 }),
        "two at a time: got {updates}"
    )
}
