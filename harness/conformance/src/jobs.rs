//! Registering, reading and stopping jobs.

use serde_json::json;

use super::answer::{Expect as _, ExpectJson as _, texts};
use super::case::{ConformanceCase, ConformanceResult, ensure, law};
use super::fixture::Fixture;
use super::sample_jobs;

const SECTION: &str = "Jobs";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(registering_answers_with_an_evaluation),
    law!(a_job_is_read_with_its_defaults),
    law!(missing_fields_of_a_jobs_blocks_get_defaults),
    law!(an_unknown_job_is_404),
    law!(a_listed_job_has_its_main_fields),
    law!(jobs_are_listed_by_id_prefix),
    law!(a_list_has_no_versions_in_it),
    law!(no_job_in_the_body_is_a_bad_request),
    law!(no_id_in_the_job_is_a_bad_request),
    law!(an_id_that_differs_from_the_path_is_a_bad_request),
    law!(an_invalid_job_is_500_with_all_problems),
    law!(a_groups_count_is_never_negative),
    law!(an_unknown_type_is_refused),
    law!(a_priority_must_be_between_1_and_100),
    law!(a_group_without_tasks_is_refused),
    law!(names_of_groups_must_be_unique),
    law!(the_healthy_deadline_must_be_before_the_progress_deadline),
    law!(a_batch_job_has_no_update_block),
    law!(a_system_job_has_no_reschedule_policy).until(1, 11, 0),
    law!(neither_system_nor_sysbatch_jobs_have_a_reschedule_policy).since(1, 11, 0),
    law!(a_service_without_shutdown_delay_gives_a_warning).since(2, 0, 1),
    law!(a_jobs_type_cannot_be_changed),
    law!(enforcing_index_0_means_that_the_job_must_not_exist),
    law!(an_enforced_index_must_be_the_jobs),
    law!(a_job_without_datacenters_is_refused).until(1, 5, 0),
    law!(a_job_without_datacenters_runs_in_all).since(1, 5, 0),
    law!(a_slash_in_a_jobs_id_is_part_of_it),
    law!(a_jobs_summary_counts_its_allocations),
    law!(a_stopped_job_is_dead_and_still_there),
    law!(a_purged_job_is_gone),
    law!(stopping_an_unknown_job_is_not_an_error),
    law!(purge_must_be_a_boolean),
    law!(a_stopped_jobs_allocations_complete),
    law!(a_jobs_latest_deployment_may_be_null),
    law!(evaluating_a_job_makes_an_evaluation),
    law!(evaluating_an_unknown_job_is_refused),
    law!(a_jobs_source_is_kept).since(1, 6, 0),
];

async fn registering_answers_with_an_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let reply = fixture.register(&job).await?;
    let keys = [
        "EvalID",
        "EvalCreateIndex",
        "JobModifyIndex",
        "Warnings",
        "Index",
    ];
    reply.must_have_keys_in(&reply, "the reply", &keys)?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("JobID", sample_jobs::id(&job))?;
    eval.must_have("TriggeredBy", "job-register")?;
    eval.must_have("Type", "service")?;
    eval.must_have("Priority", 50)
}

async fn a_job_is_read_with_its_defaults(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let job = fixture.read_job(&job).await?;
    for (key, expected) in [
        ("Priority", json!(50)),
        ("Region", json!("global")),
        ("Namespace", json!("default")),
        ("AllAtOnce", json!(false)),
        ("Stop", json!(false)),
        ("Stable", json!(false)),
        ("Version", json!(0)),
        ("ParentID", json!("")),
        ("Periodic", json!(null)),
        ("ParameterizedJob", json!(null)),
    ] {
        ensure!(job.get(key) == Some(&expected), "`{key}` is {}", job[key])?;
    }
    let time = job["SubmitTime"].as_i64().unwrap_or(0);
    ensure!(time > 1_600_000_000_000_000_000, "submitted at {time}")?;
    let group = &job["TaskGroups"][0];
    let disk = &group["EphemeralDisk"];
    ensure!(disk["SizeMB"] == 300, "the disk is {disk}")?;
    group["Migrate"].must_have("MaxParallel", 1)?;
    let task = &group["Tasks"][0];
    ensure!(task["KillTimeout"] == 5_000_000_000_u64, "got {task}")
}

/// The job is as the `nomad` command sends it: fields that are not in the file are `null`.
async fn missing_fields_of_a_jobs_blocks_get_defaults(fixture: &Fixture) -> ConformanceResult {
    const SECOND: i64 = 1_000_000_000;
    let mut job = sample_jobs::waiting(fixture, "web");
    let group = sample_jobs::group(&mut job);
    group["Count"] = json!(null);
    group["RestartPolicy"] = json!({ "Attempts": 1, "Mode": null });
    group["ReschedulePolicy"] = json!({ "Delay": 7 * SECOND, "MaxDelay": null });
    group["Update"] = json!({ "Canary": 1 });
    job["Update"] = json!({ "MaxParallel": 2 });
    sample_jobs::task(&mut job)["LogConfig"] = json!({ "MaxFiles": 3 });
    sample_jobs::task(&mut job)["RestartPolicy"] = json!({ "Delay": 2 * SECOND });
    fixture.register(&job).await?;
    let job = fixture.read_job(&job).await?;
    let group = &job["TaskGroups"][0];
    let task = &group["Tasks"][0];
    let (restart, reschedule) = (&group["RestartPolicy"], &group["ReschedulePolicy"]);
    let (task_restart, logs) = (&task["RestartPolicy"], &task["LogConfig"]);
    for (place, value, expected) in [
        ("Count", &group["Count"], json!(1)),
        ("restart mode", &restart["Mode"], json!("fail")),
        ("a task's attempts", &task_restart["Attempts"], json!(1)),
        ("unlimited", &reschedule["Unlimited"], json!(true)),
        ("delay", &reschedule["Delay"], json!(7 * SECOND)),
        ("MaxParallel", &group["Update"]["MaxParallel"], json!(2)),
        ("MaxFileSizeMB", &logs["MaxFileSizeMB"], json!(10)),
    ] {
        ensure!(
            *value == expected,
            "{place}: expected {expected}, got {value}"
        )?;
    }
    Ok(())
}

async fn an_unknown_job_is_404(fixture: &Fixture) -> ConformanceResult {
    let id = fixture.named("none");
    for (path, words) in [
        ("", "job not found"),
        ("/summary", "job not found"),
        ("/versions", "job versions not found"),
        ("/scale", "job not found"),
    ] {
        let path = format!("job/{id}{path}");
        fixture.get(&path).await?.refused(404, words)?;
    }
    Ok(())
}

async fn a_listed_job_has_its_main_fields(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let list = fixture.list_job(&job).await?;
    let stub = &list[0];
    let keys = [
        "ID",
        "ParentID",
        "Name",
        "Namespace",
        "Datacenters",
        "Type",
        "Priority",
        "Periodic",
        "ParameterizedJob",
        "Stop",
        "Status",
        "StatusDescription",
        "JobSummary",
        "CreateIndex",
        "ModifyIndex",
        "JobModifyIndex",
        "SubmitTime",
    ];
    stub.must_have_keys(&keys)?;
    stub.must_have("Periodic", false)?;
    let summary = &stub["JobSummary"]["Summary"]["web"];
    let keys = [
        "Queued", "Complete", "Failed", "Running", "Starting", "Lost",
    ];
    summary.must_have_keys_in(stub, "the summary", &keys)
}

async fn jobs_are_listed_by_id_prefix(fixture: &Fixture) -> ConformanceResult {
    let first = sample_jobs::waiting(fixture, "a-1");
    let other = sample_jobs::waiting(fixture, "a-2");
    let third = sample_jobs::waiting(fixture, "b");
    for job in [&first, &other, &third] {
        fixture.register(job).await?;
    }
    let list = fixture
        .read(&format!("jobs?prefix={}", fixture.named("a-")))
        .await?;
    let ids = texts(&list, "ID");
    let expected = [sample_jobs::id(&first), sample_jobs::id(&other)];
    ensure!(ids == expected, "expected {expected:?}, got {ids:?}")
}

async fn a_list_has_no_versions_in_it(fixture: &Fixture) -> ConformanceResult {
    let job = fixture.register_waiting().await?;
    let list = fixture.list_job(&job).await?;
    ensure!(list[0]["ID"] == sample_jobs::id(&job), "got {list}")?;
    ensure!(list[0].get("Version").is_none(), "got {list}")?;
    ensure!(list[0].get("TaskGroups").is_none(), "got {list}")
}

async fn no_job_in_the_body_is_a_bad_request(fixture: &Fixture) -> ConformanceResult {
    for path in ["jobs", "job/any", "job/any/plan", "validate/job"] {
        let answer = fixture.put(path, &json!({})).await?;
        answer.refused(400, "Job must be specified")?;
    }
    Ok(())
}

async fn no_id_in_the_job_is_a_bad_request(fixture: &Fixture) -> ConformanceResult {
    fixture
        .put("jobs", &json!({ "Job": { "Name": "nameless" } }))
        .await?
        .refused(400, "Job ID hasn't been provided")
}

async fn an_id_that_differs_from_the_path_is_a_bad_request(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Job": sample_jobs::waiting(fixture, "web") });
    let answer = fixture.put("job/another", &body).await?;
    answer.refused(400, "Job ID does not match name")?;
    let answer = fixture.put("job/another/plan", &body).await?;
    answer.refused(400, "Job ID does not match")
}

async fn an_invalid_job_is_500_with_all_problems(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::task(&mut job)["Driver"] = json!("");
    sample_jobs::task(&mut job)["Resources"]["CPU"] = json!(0);
    let answer = fixture.submit(&job).await?;
    let text = answer.status(500)?.text();
    for words in [
        "errors occurred",
        "Missing task driver",
        "Task group web validation failed",
    ] {
        ensure!(text.contains(words), "`{words}` is not in `{text}`")?;
    }
    Ok(())
}

async fn refused(fixture: &Fixture, job: serde_json::Value, words: &str) -> ConformanceResult {
    fixture.purge_at_end(sample_jobs::id(&job));
    fixture.submit(&job).await?.refused(500, words)
}

async fn a_groups_count_is_never_negative(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::group(&mut job)["Count"] = json!(-1);
    refused(fixture, job, "Task group count can't be negative").await
}

async fn an_unknown_type_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["Type"] = json!("nonsense");
    refused(fixture, job, "Invalid job type: \"nonsense\"").await
}

async fn a_priority_must_be_between_1_and_100(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    job["Priority"] = json!(101);
    // The beginning of this message changed in 1.5.
    refused(fixture, job, "priority must be between [1, 100]").await
}

async fn a_group_without_tasks_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::group(&mut job)["Tasks"] = json!([]);
    refused(fixture, job, "Missing tasks for task group").await
}

async fn names_of_groups_must_be_unique(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    let group = sample_jobs::group(&mut job).clone();
    job["TaskGroups"] = json!([group, group]);
    let words = "Job task group 2 redefines 'web' from group 1";
    refused(fixture, job, words).await
}

async fn the_healthy_deadline_must_be_before_the_progress_deadline(
    fixture: &Fixture,
) -> ConformanceResult {
    let mut job = sample_jobs::service(fixture, "web");
    sample_jobs::group(&mut job)["Update"]["ProgressDeadline"] = json!(1_000_000_000);
    let words = "Healthy deadline must be less than progress deadline: 30s > 1s";
    refused(fixture, job, words).await
}

async fn a_batch_job_has_no_update_block(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::batch(fixture, "once", 0);
    let update = sample_jobs::service(fixture, "web")["TaskGroups"][0]["Update"].clone();
    sample_jobs::group(&mut job)["Update"] = update;
    let words = "Job type \"batch\" does not allow update block";
    refused(fixture, job, words).await
}

async fn a_system_job_has_no_reschedule_policy(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::system(fixture, "everywhere");
    sample_jobs::group(&mut job)["ReschedulePolicy"] = json!({ "Attempts": 1 });
    let words = "System jobs should not have a reschedule policy";
    refused(fixture, job, words).await
}

async fn neither_system_nor_sysbatch_jobs_have_a_reschedule_policy(
    fixture: &Fixture,
) -> ConformanceResult {
    for kind in ["system", "sysbatch"] {
        let mut job = sample_jobs::system(fixture, kind);
        job["Type"] = json!(kind);
        sample_jobs::group(&mut job)["ReschedulePolicy"] = json!({ "Attempts": 1 });
        let words = "System or sysbatch jobs should not have a reschedule policy";
        refused(fixture, job, words).await?;
    }
    Ok(())
}

async fn a_service_without_shutdown_delay_gives_a_warning(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::group(&mut job)["Services"] =
        json!([{ "Name": "web", "Provider": "nomad", "PortLabel": "http" }]);
    let reply = fixture.register(&job).await?;
    let words = reply["Warnings"].as_str().unwrap_or_default();
    ensure!(words.contains("shutdown_delay"), "got `{words}`")
}

async fn a_jobs_type_cannot_be_changed(fixture: &Fixture) -> ConformanceResult {
    fixture.register_waiting().await?;
    let other = sample_jobs::batch(fixture, "web", 0);
    let words = "cannot update job from type \"service\" to \"batch\"";
    refused(fixture, other, words).await
}

async fn enforcing_index_0_means_that_the_job_must_not_exist(
    fixture: &Fixture,
) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    fixture.purge_at_end(sample_jobs::id(&job));
    let body = json!({ "Job": job, "EnforceIndex": true, "JobModifyIndex": 0 });
    fixture.put("jobs", &body).await?.success()?;
    let answer = fixture.put("jobs", &body).await?;
    answer.refused(500, "Enforcing job modify index 0: job already exists")
}

async fn an_enforced_index_must_be_the_jobs(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let body = json!({ "Job": job, "EnforceIndex": true, "JobModifyIndex": 7 });
    let answer = fixture.put("jobs", &body).await?;
    answer.refused(500, "Enforcing job modify index 7: job does not exist")?;
    let index = fixture.register(&job).await?["JobModifyIndex"].clone();
    let conflict = "Enforcing job modify index 7: job exists with conflicting job modify index: ";
    fixture.put("jobs", &body).await?.refused(500, conflict)?;
    job["Priority"] = json!(51);
    let body = json!({ "Job": job, "EnforceIndex": true, "JobModifyIndex": index });
    fixture.put("jobs", &body).await?.success()
}

async fn a_job_without_datacenters_is_refused(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    job["Datacenters"] = json!([]);
    refused(fixture, job, "Missing job datacenters").await
}

async fn a_job_without_datacenters_runs_in_all(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    job["Datacenters"] = json!(null);
    fixture.register(&job).await?;
    let job = fixture.read_job(&job).await?;
    let seen = &job["Datacenters"];
    ensure!(*seen == json!(["*"]), "the datacenters are {seen}")
}

async fn a_slash_in_a_jobs_id_is_part_of_it(fixture: &Fixture) -> ConformanceResult {
    let mut job = sample_jobs::waiting(fixture, "web");
    let id = format!("{}/part", sample_jobs::id(&job));
    job["ID"] = json!(id);
    fixture.register(&job).await?;
    let encoded = id.replace('/', "%2F");
    for id in [&id, &encoded] {
        let job = fixture.read(&format!("job/{id}")).await?;
        job.must_have("Version", 0)?;
    }
    let summary = fixture.read(&format!("job/{encoded}/summary")).await?;
    ensure!(summary["JobID"] == id, "got {summary}")
}

async fn a_jobs_summary_counts_its_allocations(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::services(fixture, "web", 2);
    fixture.start(&job, 2).await?;
    let path = format!("job/{}/summary", sample_jobs::id(&job));
    let running = |summary: &serde_json::Value| summary["Summary"]["web"]["Running"] == 2;
    let summary = fixture.wait_for("2 running", &path, running).await?;
    let counts = &summary["Summary"]["web"];
    for key in ["Queued", "Complete", "Failed", "Starting", "Lost"] {
        ensure!(counts[key] == 0, "`{key}` is {}", counts[key])?;
    }
    let waiting = sample_jobs::waiting(fixture, "waits");
    fixture.evaluate(&waiting).await?;
    let path = format!("job/{}/summary", sample_jobs::id(&waiting));
    let queued = |summary: &serde_json::Value| summary["Summary"]["web"]["Queued"] == 1;
    fixture.wait_for("1 queued", &path, queued).await.map(drop)
}

async fn a_stopped_job_is_dead_and_still_there(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    fixture.evaluate(&job).await?;
    let reply = fixture.stop(&job).await?.value()?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("TriggeredBy", "job-deregister")?;
    let job = fixture.wait_dead(&job).await?;
    job["Stop"].must_be(true)
}

async fn a_purged_job_is_gone(fixture: &Fixture) -> ConformanceResult {
    // Without a deployment, a job can be purged without being stopped first, and no version of Nomad crashes.
    let mut job = sample_jobs::waiting(fixture, "web");
    sample_jobs::group(&mut job)["Update"]["MaxParallel"] = json!(0);
    fixture.evaluate(&job).await?;
    let path = format!("job/{}", sample_jobs::id(&job));
    // Nomad Pack sends a priority of 0, which means the default.
    let purge = format!("{path}?purge=true&eval_priority=0");
    fixture.delete(&purge).await?.success()?;
    fixture.get(&path).await?.refused(404, "job not found")
}

async fn stopping_an_unknown_job_is_not_an_error(fixture: &Fixture) -> ConformanceResult {
    let path = format!("job/{}", fixture.named("none"));
    fixture.delete(&path).await?.success()
}

async fn purge_must_be_a_boolean(fixture: &Fixture) -> ConformanceResult {
    let path = format!("job/{}?purge=perhaps", fixture.named("none"));
    let answer = fixture.delete(&path).await?;
    answer.refused(500, "Failed to parse value of \"purge\"")
}

async fn a_stopped_jobs_allocations_complete(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::service(fixture, "web");
    fixture.start(&job, 1).await?;
    fixture.stop_when_deployed(&job).await?;
    let over = |allocs: &serde_json::Value| {
        allocs[0]["DesiredStatus"] == "stop" && allocs[0]["ClientStatus"] == "complete"
    };
    let allocs = fixture
        .wait_allocs(&job, "a complete allocation", over)
        .await?;
    let state = &allocs[0]["TaskStates"]["main"];
    state.must_have("State", "dead")?;
    state.must_have("Failed", false)
}

async fn a_jobs_latest_deployment_may_be_null(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::batch(fixture, "once", 0);
    fixture.evaluate(&job).await?;
    let latest = fixture.read_of(&job, "deployment").await?;
    ensure!(latest.is_null(), "got {latest}")?;
    let all = fixture.read_of(&job, "deployments").await?;
    all.must_have_items(0)
}

async fn evaluating_a_job_makes_an_evaluation(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let first = fixture.register(&job).await?;
    let path = format!("job/{}/evaluate", sample_jobs::id(&job));
    let reply = fixture
        .write(&path, &json!({ "JobID": sample_jobs::id(&job) }))
        .await?;
    ensure!(reply["EvalID"] != first["EvalID"], "got {reply}")?;
    let eval = fixture.wait_evaluated(&reply).await?;
    eval.must_have("JobID", sample_jobs::id(&job))
}

async fn evaluating_an_unknown_job_is_refused(fixture: &Fixture) -> ConformanceResult {
    let id = fixture.named("none");
    fixture
        .put(&format!("job/{id}/evaluate"), &json!({ "JobID": id }))
        .await?
        .refused(500, "job not found")
}

async fn a_jobs_source_is_kept(fixture: &Fixture) -> ConformanceResult {
    let job = sample_jobs::waiting(fixture, "web");
    let id = sample_jobs::id(&job);
    fixture.purge_at_end(id);
    let source = "job \"x\" {}";
    let body = json!({ "Job": job, "Submission": { "Source": source, "Format": "hcl2" } });
    fixture.put("jobs", &body).await?.success()?;
    let kept = fixture
        .read(&format!("job/{id}/submission?version=0"))
        .await?;
    ensure!(kept["Source"] == source, "got {kept}")?;
    fixture
        .get(&format!("job/{id}/submission?version=9"))
        .await?
        .refused(404, "job source not found")
}
