//! Creates the Nomad variables that a job's templates need before the job is registered, and removes them
//! after it is purged.

use std::collections::BTreeSet;

use rehearse_nomad::client::{Api, ApiError, DEFAULT_NAMESPACE, Query};
use serde_json::{Value, json};

use super::items::{self, Items};
use super::queries::{self, namespace};
use super::template_data::NomadVariables;
use super::{Assumption, ClusterFeatures, FittedJob};
use crate::json::text;

/// The key in a job's metadata that lists the variables that were created for it.
const CREATED_VARIABLES: &str = "rehearse_variables";
/// The key with the number of its policies.
const POLICIES: &str = "rehearse_policies";

fn variable_queries(job: &Value) -> Vec<queries::TemplateQuery<'_>> {
    let mut all = queries::in_namespace(job, namespace(job));
    all.retain(|query| query.call.function == "nomadVar" && !query.path().is_empty());
    all
}

/// Returns the variables that the templates of a job read, with made-up values.
#[cfg(test)]
pub(super) fn needed_variables(job: &Value) -> NomadVariables {
    let mut variables = NomadVariables::new();
    for query in variable_queries(job) {
        variables
            .entry(query.path().to_owned())
            .or_default()
            .extend(query.variable_items());
    }
    variables
}

/// Checks a job's templates against the variables that exist. What is missing is made up. This can be repeated.
pub async fn provide_variables(
    api: &Api,
    fitted: &mut FittedJob,
    features: &ClusterFeatures,
) -> Result<(), ApiError> {
    let api = &api.in_namespace(fitted.namespace());
    let FittedJob { job, changes, .. } = fitted;
    let id = text(job, "ID").to_owned();
    let (mut created, mut granted) = (BTreeSet::new(), BTreeSet::new());
    let (all, given) = (variable_queries(job), &features.production.variables);
    for query in &all {
        let path = query.path();
        let before = read_variable(api, path).await?;
        if before.is_empty() && !query.may_make_up_path(given.keys(), &all) {
            continue;
        }
        if !given.contains_key(path) && items::is_made_up(&before, &query.items()) {
            created.insert(path.to_owned());
        }
        let mut items = before.clone();
        if let Some(what) = query.complete(&mut items, given, &all, changes) {
            let what = format!("Nomad variable `{path}`: {what}");
            changes.assume(query.spot(), Assumption::Variable(path.to_owned()), what);
        }
        if items != before {
            write_variable(api, path, &items).await?;
        }
        if may_read(path, &id, query.group, query.task)
            || features
                .production
                .policies
                .iter()
                .any(|[job, ..]| *job == id)
            || !needs_policy(api, job).await?
        {
            continue;
        }
        changes.assume(
            query.spot(),
            Assumption::Policy(id.clone(), path.to_owned()),
            format!("a policy lets it read `{path}`"),
        );
        granted.insert(path.to_owned());
    }
    record_and_grant(api, job, created, &granted).await
}

/// Returns whether the cluster has ACLs, and no policy of the user for this job.
async fn needs_policy(api: &Api, job: &Value) -> Result<bool, ApiError> {
    if !has_acls(api).await? {
        return Ok(false);
    }
    let listed = get(api, "acl/policies").await?;
    for policy in listed.as_array().cloned().unwrap_or_default() {
        let name = text(&policy, "Name");
        let attached = get(api, &format!("acl/policy/{name}")).await?["JobACL"].take();
        if name != policy_name(job, 0)
            && attached["Namespace"] == namespace(job)
            && ["", text(job, "ID")].contains(&text(&attached, "JobID"))
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Lets a job read these paths, and lists in its metadata what must be removed with it.
pub(crate) async fn record_and_grant(
    api: &Api,
    job: &mut Value,
    created: BTreeSet<String>,
    granted: &BTreeSet<String>,
) -> Result<(), ApiError> {
    if !granted.is_empty() {
        let mut rules = format!("namespace {} {{\n variables {{\n ", json!(namespace(job)));
        for path in granted {
            let path = json!(path);
            rules += &format!("path {path} {{\n capabilities = [\"read\", \"list\"]\n }}\n");
        }
        rules += " }\n}\n";
        write_policy(api, job, 0, &rules).await?;
    }
    if !created.is_empty() {
        job["Meta"][CREATED_VARIABLES] = json!(Vec::from_iter(created).join(","));
    }
    Ok(())
}

/// Creates variables from the user that no template needs, because programs may read them.
pub async fn create_given_variables(api: &Api, given: &NomadVariables) -> Result<(), ApiError> {
    for (path, items) in given {
        let mut wanted = read_variable(api, path).await?;
        wanted.extend(items::of_texts(items));
        write_variable(api, path, &wanted).await?;
    }
    Ok(())
}

/// Removes the variables that were created for a job that was removed.
pub async fn remove_variables(api: &Api, job: &Value) -> Result<(), ApiError> {
    let created = job["Meta"][CREATED_VARIABLES].as_str().unwrap_or_default();
    for path in created.split(',').filter(|path| !path.is_empty()) {
        ignore_not_found(
            api.delete::<Value>(&format!("var/{path}"), &Query::default())
                .await,
        )?;
    }
    // Earlier versions did not count their one policy.
    let count = text(&job["Meta"], POLICIES)
        .parse()
        .unwrap_or(u16::from(!created.is_empty()));
    for number in 0..count {
        let policy = format!("acl/policy/{}", policy_name(job, number));
        ignore_without_acls(api, api.delete::<Value>(&policy, &Query::default()).await).await?;
    }
    Ok(())
}

pub(super) async fn get(api: &Api, path: &str) -> Result<Value, ApiError> {
    Ok(api.get_value(path, &Query::default()).await?.value)
}

fn ignore_not_found<T>(answer: Result<T, ApiError>) -> Result<(), ApiError> {
    match answer {
        Err(error) if error.status() != Some(404) => Err(error),
        _ => Ok(()),
    }
}

/// A variable that does not exist has no items.
pub(crate) async fn read_variable(api: &Api, path: &str) -> Result<Items, ApiError> {
    match get(api, &format!("var/{path}")).await {
        Ok(variable) => Ok(items::of_object(&variable["Items"])),
        Err(error) if error.status() == Some(404) => Ok(Items::new()),
        Err(error) => Err(error),
    }
}

pub(crate) async fn write_variable(api: &Api, path: &str, items: &Items) -> Result<(), ApiError> {
    let body = json!({ "Path": path, "Items": items });
    let written = api
        .put::<Value>(&format!("var/{path}"), &Query::default(), &body)
        .await;
    // Nomad before 1.4 has no variables, and its templates cannot use any.
    ignore_not_found(written)
}

/// Returns whether a task can read a path without a policy: its own, and those of its group, its job and all jobs.
fn may_read(path: &str, job: &str, group: &str, task: &Value) -> bool {
    path.starts_with("nomad/jobs")
        && format!("nomad/jobs/{job}/{group}/{}/", text(task, "Name"))
            .starts_with(&format!("{path}/"))
}

fn policy_name(job: &Value, number: u16) -> String {
    // Policies have no namespace, so their names must tell jobs with the same ID apart.
    let name = match namespace(job) {
        DEFAULT_NAMESPACE => text(job, "ID").to_owned(),
        other => format!("{other}--{}", text(job, "ID")),
    };
    let mut id = name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    id.truncate(100);
    if number == 0 {
        format!("rehearse-{id}")
    } else {
        format!("rehearse{number}-{id}")
    }
}

/// Attaches a policy to a job. They are numbered from 0, and removed with the job.
pub async fn write_policy(
    api: &Api,
    job: &mut Value,
    number: u16,
    rules: &str,
) -> Result<(), ApiError> {
    job["Meta"][POLICIES] = json!(number.saturating_add(1).to_string());
    let name = policy_name(job, number);
    let body = json!({
        "Name": name,
        "Description": "For a job that rehearse runs",
        "Rules": rules,
        "JobACL": { "Namespace": namespace(job), "JobID": job["ID"] },
    });
    ignore_without_acls(
        api,
        api.put::<Value>(&format!("acl/policy/{name}"), &Query::default(), &body)
            .await,
    )
    .await
}

/// Simulated agents let every job read everything, and so does a cluster without ACLs.
async fn ignore_without_acls<T>(api: &Api, answer: Result<T, ApiError>) -> Result<(), ApiError> {
    match answer {
        Err(error) if !matches!(error.status(), Some(404 | 501)) && has_acls(api).await? => {
            Err(error)
        }
        _ => Ok(()),
    }
}

async fn has_acls(api: &Api) -> Result<bool, ApiError> {
    Ok(api.agent_self_whole().await?["config"]["ACL"]["Enabled"] != false)
}
