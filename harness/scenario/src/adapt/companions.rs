//! Gives real Consul and Vault what a job's templates need and they do not have.

use rehearse_jobspec::template::{self, Call};
use rehearse_jobspec::types::Template;
use serde_json::{Map, Value, json};

use super::json::{list, text};
use super::template_data::{MADE_UP, MadeUp, known_env, made_up_key};
use super::{AdaptedJob, Notes};
use crate::companion::{Companion, Product, SecretError, Store};

/// Creates missing roles, keys and secrets, and lists the values that are made up. This can be repeated.
pub async fn fill_companions(
    adapted: &mut AdaptedJob,
    running: &[Companion],
) -> Result<(), SecretError> {
    let [consul, vault] = [Product::Consul, Product::Vault]
        .map(|product| running.iter().find(|one| one.product == product));
    let (job, mut notes) = (&adapted.job, Notes::default());
    for group in list(job, "TaskGroups")
        .iter()
        .filter(|_| !running.is_empty())
    {
        for task in list(group, "Tasks") {
            let (role, mut made_up) = (text(&task["Vault"], "Role"), MadeUp::default());
            if let Some(vault) = vault.filter(|_| !role.is_empty()) {
                vault.add_role(role).await?;
            }
            let env = known_env(task, text(job, "ID"), text(group, "Name"));
            for one in list(task, "Templates") {
                let template: Template = serde_json::from_value(one.clone()).unwrap_or_default();
                for call in
                    template::survey(&template, &|name| env.get(name).cloned()).unwrap_or_default()
                {
                    let path = call
                        .arguments
                        .first()
                        .and_then(|path| path.split(['?', '@']).next())
                        .unwrap_or_default();
                    match (call.function.as_str(), consul, vault) {
                        // Only a client knows it.
                        _ if path.is_empty() => {}
                        ("key", Some(consul), _)
                            if consul
                                .fill_key(path, &made_up_key(&call, &template))
                                .await? =>
                        {
                            made_up.keys.insert(path.to_owned());
                        }
                        ("secret", _, Some(vault)) if fill_secret(vault, path, &call).await? => {
                            made_up.secrets.insert(path.to_owned());
                        }
                        _ => {}
                    }
                }
            }
            made_up.add_notes(
                &format!("{}.{}", text(group, "Name"), text(task, "Name")),
                &mut notes,
            );
        }
    }
    adapted.differences.extend(notes.0);
    Ok(())
}

/// Adds the keys that a template reads. Returns whether one of them is made up.
async fn fill_secret(vault: &Companion, path: &str, call: &Call) -> Result<bool, SecretError> {
    let data = &call.answer["Data"];
    let (read, store) = match data.get("data") {
        Some(inner) => (inner, Some(Store::V2)),
        None => (data, data.is_object().then_some(Store::V1)),
    };
    let fill = |all: &mut Map<String, Value>| {
        // A template that goes through all keys names none.
        let named = read
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(key, _)| *key != "EXAMPLE");
        let made_up = named
            .filter(|(key, value)| all.entry(*key).or_insert((*value).clone()) == *value)
            .count();
        if all.is_empty() {
            all.insert("EXAMPLE".to_owned(), json!(MADE_UP));
        }
        made_up > 0 || all.contains_key("EXAMPLE")
    };
    vault.change_secret(path, store, fill).await
}
