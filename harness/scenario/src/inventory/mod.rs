//! Takes an [`Inventory`]: everything that Nomad's API shows of how a cluster is set up. Taking it only
//! reads.
//!
//! The keys of its `configuration` have their names from configuration files. All others are named as in the API, so a
//! new setting of Nomad needs no change here.

pub mod flatten;
mod read;
mod summary;
mod target;

use std::collections::BTreeMap;

use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::setting::ValueStorage;
use rehearse_nomad::target::Target;
use serde_json::Value;

pub use self::read::read;
pub use self::summary::InventorySummary;
use self::target::ReadableTarget;

/// Values by their dotted paths.
pub(crate) type Settings = BTreeMap<String, Value>;

/// Takes the inventory of a cluster that scenarios can run on.
pub async fn take(target: &dyn Target, storage: ValueStorage) -> Inventory {
    let cluster = ReadableTarget::list(target).await;
    let mut inventory = read(&cluster, storage).await;
    inventory.twin = target.twin_origin();
    inventory
}
