//! Is everything still there?

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_job::json::text;
use rehearse_nomad::client::{Api, ApiError, Query};
use rehearse_nomad::finding::RunFindingKind;
use rehearse_nomad::lists::joined;
use serde_json::Value;

use super::{AT_ONCE, Forecast, some_of};

/// Each kind with its path in the API, and the field that names one of them.
const KINDS: [(&str, &str, &str); 8] = [
    ("jobs", "jobs", "ID"),
    ("allocations", "allocations", "ID"),
    ("nodes", "nodes", "ID"),
    ("namespaces", "namespaces", "Name"),
    ("ACL policies", "acl/policies", "Name"),
    ("ACL roles", "acl/roles", "Name"),
    ("ACL tokens", "acl/tokens", "AccessorID"),
    ("variables", "vars", "Path"),
];
/// A server waits for a root key that it does not have.
const DECRYPTS_WITHIN: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct State {
    /// For each kind, the namespace and the name of each by its label.
    all: [BTreeMap<String, (String, String)>; KINDS.len()],
    /// The items of the variables, up to the first that cannot be read.
    values: BTreeMap<String, Value>,
    /// The namespace and the ID of each job that a user may submit again.
    pub live_jobs: Vec<(String, String)>,
    /// The IDs of the nodes that are not down.
    live_nodes: Vec<String>,
}

impl std::fmt::Display for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let counts = KINDS
            .iter()
            .zip(&self.all)
            .map(|((kind, ..), all)| format!("{kind} {}", all.len()));
        f.write_str(&joined(counts))
    }
}

pub(super) async fn read(api: &Api) -> Result<State, ApiError> {
    let mut state = State::default();
    let query = Query::default()
        .param("namespace", "*")
        .param("task_states", "false")
        .timeout(super::ANSWERS_WITHIN);
    for ((_, path, key), all) in KINDS.iter().zip(&mut state.all) {
        let listed = api.get_value(path, &query).await?.value;
        for entry in listed.as_array().into_iter().flatten() {
            let place = (
                text(entry, "Namespace").to_owned(),
                text(entry, key).to_owned(),
            );
            if *path == "jobs" && entry["Stop"] != true && text(entry, "ParentID").is_empty() {
                state.live_jobs.push(place.clone());
            }
            if *path == "nodes" && entry["Status"] != "down" {
                state.live_nodes.push(place.1.clone());
            }
            all.insert(JobName::new(&place.0, &place.1).label(), place);
        }
    }
    let [.., variables] = &state.all;
    let reads = stream::iter(variables.clone()).map(|(label, (namespace, path))| async move {
        let query = Query::default()
            .param("namespace", namespace)
            .timeout(DECRYPTS_WITHIN);
        let variable = api.get_value(&format!("var/{path}"), &query).await.ok()?;
        Some((label, variable.value["Items"].clone()))
    });
    state.values = reads
        .buffered(AT_ONCE)
        .scan((), |(), read| std::future::ready(read))
        .collect()
        .await;
    Ok(state)
}

/// Returns the nodes that are not down, with their attributes.
pub(super) async fn read_nodes(api: &Api, state: &State) -> Result<Vec<Value>, ApiError> {
    let reads = stream::iter(state.live_nodes.clone()).map(|id| async move {
        Ok(api
            .get_value(&format!("node/{id}"), &Query::default())
            .await?
            .value)
    });
    reads.buffered(AT_ONCE).try_collect().await
}

pub(super) fn compare(before: &State, after: &State, found: &mut Forecast) {
    for (((kind, ..), before), after) in KINDS.iter().zip(&before.all).zip(&after.all) {
        let lost: Vec<_> = before
            .keys()
            .filter(|name| !after.contains_key(*name))
            .collect();
        if !lost.is_empty() {
            found.add(
                RunFindingKind::Problem,
                format!("the upgrade has lost {kind}: {}", some_of(&lost)),
            );
        }
    }
    if let Some((name, _)) = before
        .values
        .iter()
        .find(|(name, items)| after.values.get(*name) != Some(items))
    {
        found.add(
            RunFindingKind::Problem,
            format!("variable `{name}` has changed, or can no longer be read"),
        );
    }
    if found
        .findings
        .iter()
        .all(|finding| finding.kind != RunFindingKind::Problem)
    {
        found.add(
            RunFindingKind::Note,
            format!("everything is still there: {before}"),
        );
    }
    let [.., variables] = &before.all;
    let unread = variables.len() - before.values.len();
    if unread > 0 {
        found.add(
            RunFindingKind::NotTested,
            format!(
                "the values of {unread} of {} variables, for lack of their root key",
                variables.len()
            ),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_lost_is_named_without_its_value() {
        let (mut before, mut found) = (State::default(), Forecast::default());
        before.all[7].insert("db".to_owned(), Default::default());
        before.values.insert("db".to_owned(), "sesame".into());
        compare(&before, &before, &mut found);
        assert_eq!(found.findings.remove(0).kind, RunFindingKind::Note);
        compare(&before, &State::default(), &mut found);
        assert_eq!(
            found.findings,
            [
                "the upgrade has lost variables: `db`",
                "variable `db` has changed, or can no longer be read"
            ]
            .map(|text| RunFindingKind::Problem.with(text))
        );
    }
}
