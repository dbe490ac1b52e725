//! Warns about `--set` options that simulated agents ignore: the user expects that they have an effect.

use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::agent_config;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::Target as _;

/// Returns a warning for each ignored setting. Empty if the agents are real Nomad, or do not answer.
pub(crate) async fn warnings(cluster: &LocalCluster) -> Vec<String> {
    let set = &cluster.record().spec.set;
    if set.is_empty() || !cluster.engine().simulated {
        return Vec::new();
    }
    let mut inert = Vec::new();
    for role in [Role::Server, Role::Client] {
        let Some(agent) = cluster.agents().iter().find(|agent| agent.role == role) else {
            continue;
        };
        let answer = cluster.api(&agent.name).agent_self_whole().await;
        let settings = answer
            .ok()
            .and_then(|answer| agent_config::parse_agent_self(&answer));
        inert.extend(settings.into_iter().flat_map(|settings| settings.inert));
    }
    let ignored = set.keys().filter(|key| is_inert(key, &inert));
    ignored
        .map(|key| format!("`--set {key}` has no effect: simulated agents ignore this key"))
        .collect()
}

/// Returns whether the list contains the key, or a block that contains the key.
fn is_inert(key: &str, inert: &[String]) -> bool {
    inert.iter().any(|known| {
        let rest = key.strip_prefix(known.as_str());
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_ignored_if_its_block_is() {
        let inert = ["client.drain_on_shutdown", "telemetry"].map(str::to_owned);
        for (key, expected) in [
            ("client.drain_on_shutdown.deadline", true),
            ("telemetry", true),
            ("telemetry_interval", false),
            ("client", false),
        ] {
            assert_eq!(is_inert(key, &inert), expected, "{key}");
        }
    }
}
