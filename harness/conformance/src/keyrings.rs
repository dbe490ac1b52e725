//! Gossip keys, and the root keys that encrypt variables.

use rehearse_nomad::client::Exchange;
use rehearse_nomad::spec::Role;
use serde_json::json;

use super::acl::{AGENT_READER, denied};
use super::answer::{Expect as _, ExpectJson as _, items};
use super::case::{ConformanceCase, ConformanceResult, ensure, law};
use super::fixture::Fixture;

const SECTION: &str = "Keyrings";
/// A gossip key that no cluster uses: 32 bytes, in base64.
const SPARE: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

pub(super) const CASES: &[ConformanceCase] = &[
    law!(every_server_has_the_gossip_key),
    law!(a_gossip_key_is_installed_and_removed).alone(),
    law!(the_gossip_key_in_use_is_not_removed),
    law!(an_unknown_verb_of_the_keyring_is_404),
    law!(clients_have_no_gossip_key),
    law!(gossip_keys_need_the_right_to_change_agents),
    law!(there_is_an_active_root_key).since(1, 4, 0),
    law!(after_a_rotation_the_new_root_key_is_active)
        .since(1, 4, 0)
        .alone(),
];

async fn every_server_has_the_gossip_key(fixture: &Fixture) -> ConformanceResult {
    let ring = fixture.read("agent/keyring/list").await?;
    ring.must_have_keys(&["Messages", "Keys", "NumNodes"])?;
    let servers = fixture.directory.servers().count();
    ensure!(ring["NumNodes"] == servers, "got {}", ring["NumNodes"])?;
    let keys = ring["Keys"].as_object().into_iter().flatten();
    let everywhere = keys.clone().any(|(_, count)| *count == servers);
    ensure!(everywhere, "no key is on all {servers} servers")
}

async fn a_gossip_key_is_installed_and_removed(fixture: &Fixture) -> ConformanceResult {
    let body = json!({ "Key": SPARE });
    let remove = Exchange::new("PUT", "agent/keyring/remove").json(&body);
    fixture.write("agent/keyring/install", &body).await?;
    fixture.at_end(remove.clone());
    let servers = fixture.directory.servers().count();
    let ring = fixture.read("agent/keyring/list").await?;
    ensure!(ring["Keys"][SPARE] == servers, "it is not on all servers")?;
    fixture.ask(remove).await?.success()?;
    let ring = fixture.read("agent/keyring/list").await?;
    ensure!(ring["Keys"].get(SPARE).is_none(), "it is still there")
}

async fn the_gossip_key_in_use_is_not_removed(fixture: &Fixture) -> ConformanceResult {
    let ring = fixture.read("agent/keyring/list").await?;
    let keys = ring["Keys"].as_object();
    ensure!(
        keys.is_some_and(|keys| keys.len() == 1),
        "more than one key"
    )?;
    let key = keys.and_then(|keys| keys.keys().next());
    let body = json!({ "Key": key });
    let answer = fixture.put("agent/keyring/remove", &body).await?;
    answer.status(500).map(drop)
}

async fn an_unknown_verb_of_the_keyring_is_404(fixture: &Fixture) -> ConformanceResult {
    let answer = fixture.get("agent/keyring/nothing").await?;
    answer.refused(404, "resource not found")
}

async fn clients_have_no_gossip_key(fixture: &Fixture) -> ConformanceResult {
    let request = Exchange::new("GET", "agent/keyring/list");
    let client = fixture.first(Role::Client)?;
    client
        .api
        .exchange(&request)
        .await?
        .refused(501, "Invalid method")
}

async fn gossip_keys_need_the_right_to_change_agents(fixture: &Fixture) -> ConformanceResult {
    let reader = fixture.with_rules("reader", AGENT_READER).await?;
    denied(&reader, Exchange::new("GET", "agent/keyring/list")).await
}

async fn there_is_an_active_root_key(fixture: &Fixture) -> ConformanceResult {
    let keys = fixture.read("operator/keyring/keys").await?;
    let active = items(&keys).iter().filter(|key| key["State"] == "active");
    ensure!(active.count() == 1, "got {keys}")
}

async fn after_a_rotation_the_new_root_key_is_active(fixture: &Fixture) -> ConformanceResult {
    let reply = fixture.write("operator/keyring/rotate", &json!({})).await?;
    let id = reply["Key"]["KeyID"].as_str().unwrap_or_default();
    let path = "operator/keyring/keys";
    let active = |keys: &serde_json::Value| {
        let mut keys = items(keys).iter();
        keys.any(|key| key["KeyID"] == id && key["State"] == "active")
    };
    fixture
        .wait_for("the new key", path, active)
        .await
        .map(drop)
}
