//! Gives real Consul and Vault what a job's templates need, unless the user has filled them.

use rehearse_nomad::agent_config::{CLIENT_CONSUL_TOKEN, TEMPLATES_RESTRICTED};
use rehearse_nomad::client::ApiError;
use rehearse_nomad::companion::{AUDIENCE, Companion, Product, ROLE, SecretError, Store};
use serde_json::Value;

use super::items::Items;
use super::queries::{self, TemplateQuery};
use super::template_data::made_up_key;
use super::{
    Assumption, Changes, ClusterFeatures, FittedJob, JobSettingPath, NomadVariables,
    ProductionFacts,
};
use crate::json::{all_tasks, list, strings, text, text_or};

/// Adds an assumption for each template that can read Consul only because of a setting that we gave the clients.
pub(super) fn assume_consul_token(job: &Value, features: &ClusterFeatures, changes: &mut Changes) {
    let Some(spec) = &features.spec else { return };
    if !features.has_consul()
        || features.oldest_nomad() < Some(TEMPLATES_RESTRICTED)
        || features.is_given(CLIENT_CONSUL_TOKEN)
    {
        return;
    }
    let has_default_identity = spec
        .set
        .keys()
        .any(|key| key.starts_with("consul.task_identity."));
    for query in queries::of_job(job) {
        let has_consul_block = query.task["Consul"].is_object()
            || list(job, "TaskGroups")
                .iter()
                .any(|group| group["Name"] == query.group && group["Consul"].is_object());
        if query.needs_consul_token_of_client() && !(has_default_identity && has_consul_block) {
            changes.assume(query.block, Assumption::ConsulToken, "");
        }
    }
}

/// Puts the user's secrets into a store of version 2 if the jobs' templates expect that. They may read it without the
/// `data/` in the path by which the option tells the version.
pub fn place_secrets(secrets: &mut NomadVariables, jobs: &[Value]) {
    let queries = Vec::from_iter(jobs.iter().flat_map(queries::of_job));
    for (path, items) in std::mem::take(secrets) {
        let (mount, name) = path.split_once('/').unwrap_or_default();
        let own = queries.iter().filter(|query| {
            query.call.function == "secret" && query.path().split('/').next() == Some(mount)
        });
        let stores = Vec::from_iter(own.filter_map(TemplateQuery::store));
        let needs_v2 = stores.contains(&Store::V2) && !stores.contains(&Store::V1);
        let path = if needs_v2 && !name.is_empty() && !name.starts_with("data/") {
            format!("{mount}/data/{name}")
        } else {
            path
        };
        secrets.entry(path).or_default().extend(items);
    }
}

/// Creates missing roles, keys and secrets. This can be repeated.
pub async fn fill_companions(
    fitted: &mut FittedJob,
    running: &[Companion],
    production: &ProductionFacts,
) -> Result<(), ApiError> {
    let FittedJob { job, changes, .. } = fitted;
    let [consul, vault] = [Product::Consul, Product::Vault].map(|product| {
        running
            .iter()
            .find(|companion| companion.product == product)
    });
    for (setting_path, task) in Vec::from_iter(all_tasks(job)) {
        if let Some(vault) = vault
            && !task["Vault"].is_null()
        {
            allow_login(vault, task, &setting_path, changes).await?;
        }
    }
    let all = queries::in_namespace(job, queries::namespace(job));
    for query in &all {
        let path = query.path();
        match (query.call.function.as_str(), consul, vault) {
            _ if path.is_empty() || query.is_optional(path) => {}
            ("key", Some(consul), _)
                if query.may_make_up_path(&production.consul_keys, &all)
                    && consul
                        .fill_key(path, &made_up_key(&query.call, &query.template))
                        .await? =>
            {
                changes.assume(
                    query.spot(),
                    Assumption::Key(path.to_owned()),
                    format!("Consul key `{path}`: made up"),
                );
            }
            ("secret", _, Some(vault)) => {
                match fill_secret(vault, query, &all, production, changes).await {
                    Ok(()) => {}
                    Err(SecretError::Api(error)) => return Err(error),
                    Err(error) => changes.mistake(query.spot(), error.to_string()),
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Lets a task log in to Vault with the role and the audiences that it names.
async fn allow_login(
    vault: &Companion,
    task: &Value,
    task_path: &JobSettingPath,
    changes: &mut Changes,
) -> Result<(), ApiError> {
    let role = text_or(&task["Vault"], "Role", ROLE);
    let identity_name = format!("vault_{}", text_or(&task["Vault"], "Cluster", "default"));
    let mut identities = list(task, "Identities").iter();
    let identity = identities.find(|identity| identity["Name"] == identity_name);
    let audiences = strings(identity.unwrap_or(&Value::Null), "Audience");
    vault.accept_audiences(role, &audiences).await?;

    let fact = Assumption::VaultRole(role.to_owned());
    if let Some(own) = audiences.first()
        && !audiences.contains(&AUDIENCE)
    {
        let what = format!("Vault's role `{role}` accepts the audience `{own}`");
        changes.assume(task_path.with_text(own), fact, what);
    } else if !text(&task["Vault"], "Role").is_empty() {
        changes.assume(task_path.join("vault.role"), fact, "");
    }
    Ok(())
}

async fn fill_secret(
    vault: &Companion,
    query: &TemplateQuery<'_>,
    all: &[TemplateQuery<'_>],
    production: &ProductionFacts,
    changes: &mut Changes,
) -> Result<(), SecretError> {
    let (path, store) = (query.path(), query.store());
    if let Some(key) = query.items().keys().next()
        && store == Some(Store::V1)
        && path.split('/').nth(1) == Some("data")
    {
        changes.mistake(query.block.with_text(key), format!("a template reads `.Data.{key}`, but `{path}` is in a store of version 2, which has it in `.Data.data.{key}`"));
    }
    let given = &production.secrets;
    let fill = |items: &mut Items| {
        if (!items.is_empty() || query.may_make_up_path(given.keys(), all))
            && let Some(what) = query.complete(items, given, all, changes)
        {
            let what = format!("Vault secret `{path}`: {what}");
            changes.assume(query.spot(), Assumption::Secret(path.to_owned()), what);
        }
    };
    vault.change_secret(path, store, fill).await
}
