//! Creates the Nomad variables that a job's templates need before the job is registered, and removes them
//! after it is purged.

use serde_json::{Value, json};

use super::AdaptedJob;
use super::json::{list, text};
use super::template_data::{MADE_UP, Variables};
use crate::nomad::{Api, ApiError, Query};

/// The key in a job's metadata that lists the variables that were created for it.
const CREATED_VARIABLES: &str = "rehearse_variables";
/// The key that is used if no item is known, because a variable cannot be empty.
const PLACEHOLDER_KEY: &str = "EXAMPLE";

/// Creates the variables that are missing. Values in `given` are always set, also in existing variables. This
/// can be repeated.
///
/// # Errors
/// [`ApiError`].
pub async fn create_variables(
    api: &Api,
    adapted: &mut AdaptedJob,
    given: &Variables,
) -> Result<(), ApiError> {
    let mut created = Vec::new();
    for (path, items) in &adapted.variables {
        let given_items: Vec<_> = given.get(path).into_iter().flatten().collect();
        let with_given = |items: &Value| {
            let mut items = items.clone();
            for (key, value) in &given_items {
                items[key.as_str()] = json!(value);
            }
            items
        };
        let mut new_items = with_given(&json!(items));
        if new_items.as_object().is_none_or(serde_json::Map::is_empty) {
            new_items = json!({ PLACEHOLDER_KEY: MADE_UP });
        }
        let existing = read_variable(api, path).await?;
        // An existing variable with the same content was written by an earlier attempt whose answer was lost.
        let is_ours = existing
            .as_ref()
            .is_none_or(|existing| *existing == new_items);
        let wanted = existing
            .as_ref()
            .map_or_else(|| new_items.clone(), with_given);
        if existing.as_ref() != Some(&wanted) {
            write_variable(api, path, &wanted).await?;
        }
        if is_ours {
            created.push(path.clone());
        }
    }
    if created.is_empty() {
        return Ok(());
    }
    let id = text(&adapted.job, "ID").to_owned();
    let others: Vec<&String> = created
        .iter()
        .filter(|path| !is_readable_by_default(path, &adapted.job))
        .collect();
    if !others.is_empty() {
        create_policy(api, &id, &others).await?;
    }
    if !adapted.job["Meta"].is_object() {
        adapted.job["Meta"] = json!({});
    }
    adapted.job["Meta"][CREATED_VARIABLES] = json!(created.join(","));
    Ok(())
}

/// Creates variables from the user that no template needs, because programs may read them.
///
/// # Errors
/// [`ApiError`].
pub async fn create_given_variables(api: &Api, given: &Variables) -> Result<(), ApiError> {
    for (path, items) in given {
        let mut wanted = read_variable(api, path).await?.unwrap_or_else(|| json!({}));
        for (key, value) in items {
            wanted[key] = json!(value);
        }
        write_variable(api, path, &wanted).await?;
    }
    Ok(())
}

/// Removes the variables that were created for a job that was removed.
///
/// # Errors
/// [`ApiError`].
pub async fn remove_variables(api: &Api, job: &Value) -> Result<(), ApiError> {
    let created = job["Meta"][CREATED_VARIABLES].as_str().unwrap_or_default();
    for path in created.split(',').filter(|path| !path.is_empty()) {
        ignore_not_found(
            api.delete::<Value>(&format!("var/{path}"), &Query::default())
                .await,
        )?;
    }
    if created
        .split(',')
        .any(|path| !path.is_empty() && !is_readable_by_default(path, job))
    {
        let policy = format!("acl/policy/{}", policy_name(text(job, "ID")));
        ignore_not_found(api.delete::<Value>(&policy, &Query::default()).await)?;
    }
    Ok(())
}

fn ignore_not_found<T>(answer: Result<T, ApiError>) -> Result<(), ApiError> {
    match answer {
        Err(error) if error.status() != Some(404) => Err(error),
        _ => Ok(()),
    }
}

async fn read_variable(api: &Api, path: &str) -> Result<Option<Value>, ApiError> {
    match api
        .get_value(&format!("var/{path}"), &Query::default())
        .await
    {
        Ok(mut reply) => Ok(Some(reply.value["Items"].take())),
        Err(error) if error.status() == Some(404) => Ok(None),
        Err(error) => Err(error),
    }
}

async fn write_variable(api: &Api, path: &str, items: &Value) -> Result<(), ApiError> {
    let body = json!({ "Path": path, "Items": items });
    let written = api
        .put::<Value>(&format!("var/{path}"), &Query::default(), &body)
        .await;
    // Nomad before 1.4 has no variables, and its templates cannot use any.
    ignore_not_found(written)
}

/// Returns whether a job can read a path without a policy: its own path, and those of its groups and tasks.
fn is_readable_by_default(path: &str, job: &Value) -> bool {
    let id = text(job, "ID");
    if path == "nomad/jobs" || path == format!("nomad/jobs/{id}") {
        return true;
    }
    list(job, "TaskGroups").iter().any(|group| {
        let of_group = format!("nomad/jobs/{id}/{}", text(group, "Name"));
        let of_task = |task: &Value| path == format!("{of_group}/{}", text(task, "Name"));
        path == of_group || list(group, "Tasks").iter().any(of_task)
    })
}

fn policy_name(id: &str) -> String {
    let keep = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let id: String = id.chars().map(keep).take(100).collect();
    format!("rehearse-{id}")
}

/// Allows a job to read variables with other paths. Simulated agents always allow this.
async fn create_policy(api: &Api, id: &str, paths: &[&String]) -> Result<(), ApiError> {
    let rules = paths
        .iter()
        .map(|path| format!("path \"{path}\" {{\n capabilities = [\"read\", \"list\"]\n }}\n"));
    let rules: String = rules.collect();
    let name = policy_name(id);
    let body = json!({
        "Name": name,
        "Description": "Variables for the templates of a job that rehearse runs",
        "Rules": format!("namespace \"default\" {{\n variables {{\n {rules} }}\n}}\n"),
        "JobACL": { "Namespace": "default", "JobID": id },
    });
    match api
        .put::<Value>(&format!("acl/policy/{name}"), &Query::default(), &body)
        .await
    {
        Err(error) if error.status() != Some(501) => Err(error),
        _ => Ok(()),
    }
}
