//! The settings that `rehearse` itself chooses differently for clients that are plain processes: they share the
//! ports of one machine, and must not use its Docker engine. A report does not name its target, so these
//! settings are recognised by their values. Any other value was set by the user, and is compared.

use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::spec::Role;

use super::cluster::ComparedCluster;
use super::column::Cell;
use crate::defaults::default_of;

const DRIVERS: &str = "client.options.driver.allowlist";
const DRIVERS_OF_PROCESSES: &str = "raw_exec,mock_driver";
const DRIVERS_OF_CONTAINERS: &str = "raw_exec,docker,mock_driver";
const FIRST_PORT: &str = "client.min_dynamic_port";
const LAST_PORT: &str = "client.max_dynamic_port";

/// Returns whether a client of a run has the value that `rehearse` chooses for a key that depends on the target.
pub(super) fn has_own_value(
    cluster: &ComparedCluster<'_>,
    (client, value): &Cell<'_>,
    key: &str,
) -> bool {
    let is_process = cluster.text(DRIVERS, client.index) == Some(DRIVERS_OF_PROCESSES);
    let own = match (key, is_process) {
        (DRIVERS, true) => Some(DRIVERS_OF_PROCESSES.to_owned()),
        (DRIVERS, false) => Some(DRIVERS_OF_CONTAINERS.to_owned()),
        (FIRST_PORT, true) => {
            ports_of(cluster.inventory, client.name).map(|(first, _)| first.to_string())
        }
        (LAST_PORT, true) => {
            ports_of(cluster.inventory, client.name).map(|(_, last)| last.to_string())
        }
        _ => default_of(key).map(|port| port.to_string()),
    };
    own.as_deref() == Some(value.text())
}

/// Returns the first and the last port of a client's share of Nomad's default range.
fn ports_of(inventory: &Inventory, client: &str) -> Option<(u64, u64)> {
    let clients = inventory.agents_of(Role::Client);
    let (index, _) = (0..)
        .zip(clients.clone())
        .find(|(_, agent)| agent.name.as_str() == client)?;
    let start = default_of(FIRST_PORT)?.as_u64()?;
    let each = (default_of(LAST_PORT)?.as_u64()? - start) / u64::try_from(clients.count()).ok()?;
    let first: u64 = start + index * each;
    Some((first, first + each - 1))
}
