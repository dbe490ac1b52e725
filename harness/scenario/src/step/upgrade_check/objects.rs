//! Writes the other stored objects again, as the next `terraform apply` would.

use rehearse_job::json::text;
use rehearse_nomad::client::{Api, ApiError, Exchange, segment};
use rehearse_nomad::finding::RunFindingKind;
use serde_json::Value;

use super::refusal::{ask, without_values};
use super::{Forecast, Upgrade};

/// Each kind with the path of its list, that of one object, and the field that ends this path.
const KINDS: [[&str; 4]; 6] = [
    ["ACL policy", "acl/policies", "acl/policy", "Name"],
    ["ACL role", "acl/roles", "acl/role", "ID"],
    ["auth method", "acl/auth-methods", "acl/auth-method", "Name"],
    [
        "binding rule",
        "acl/binding-rules",
        "acl/binding-rule",
        "ID",
    ],
    ["namespace", "namespaces", "namespace", "Name"],
    ["node pool", "node/pools", "node/pool", "Name"],
];

pub(super) struct Object {
    title: String,
    path: String,
    stored: Value,
    /// Why the first version refuses it.
    refusal: Option<String>,
}

async fn refusal(api: &Api, path: &str, stored: &Value) -> Result<Option<String>, ApiError> {
    let answer = ask(api, Exchange::new("POST", path).json(stored)).await?;
    Ok(answer.err().map(|why| without_values(stored, &why)))
}

pub(super) async fn read(api: &Api) -> Result<Vec<Object>, ApiError> {
    let mut objects = Vec::new();
    for [kind, all, single, key] in KINDS {
        let listed = match api.get_value(all, &Default::default()).await {
            // Old versions lack some kinds.
            Err(error) if error.status() == Some(404) => continue,
            listed => listed?.value,
        };
        for stub in listed.as_array().cloned().unwrap_or_default() {
            let path = format!("{single}/{}", segment(text(&stub, key)));
            if ["node/pool/all", "node/pool/default"].contains(&path.as_str()) {
                continue;
            }
            let stored = api.get_value(&path, &Default::default()).await?.value;
            objects.push(Object {
                title: format!(
                    "the {kind} `{}`",
                    stub["Name"].as_str().unwrap_or(text(&stub, key))
                ),
                refusal: refusal(api, &path, &stored).await?,
                path,
                stored,
            });
        }
    }
    Ok(objects)
}

pub(super) async fn compare(
    api: &Api,
    objects: &[Object],
    upgrade: &Upgrade<'_>,
    found: &mut Forecast,
) -> Result<(), ApiError> {
    for object @ Object { title, .. } in objects {
        let Some(why) = refusal(api, &object.path, &object.stored).await? else {
            continue;
        };
        let (kind, start) = match object.refusal {
            None => (
                RunFindingKind::Problem,
                format!("Nomad {} rejects", upgrade.new),
            ),
            Some(_) => (RunFindingKind::Warning, "both versions reject".to_owned()),
        };
        found.add(kind, format!("{start} to store {title} again: {why}"));
    }
    Ok(())
}
