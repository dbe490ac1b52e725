//! Compares a live cluster with the version of Nomad that the files of `--from` install, whichever has run locally.

use std::collections::BTreeSet;

use rehearse_nomad::finding::{RunFindingKind, RunFindingSubject};
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::setting::as_text;

use super::cluster::{ComparedCluster, Reading};

const KEY: &str = "version";

pub(super) fn of_files(inventory: &Inventory) -> Option<Reading> {
    let mut findings = inventory.findings.iter();
    let finding = findings.find(|finding| finding.kind == RunFindingKind::OriginalVersion)?;
    Some(match &finding.subjects[..] {
        [
            RunFindingSubject::Setting {
                value: Some(version),
                ..
            },
        ] => Reading::Value(as_text(version).into()),
        _ => Reading::Unknown,
    })
}

/// Changes only the setting. [`super::cluster::ComparedAgent::version`] still says whose defaults an agent has.
pub(super) fn restore(clusters: &mut [ComparedCluster<'_>; 2]) {
    let Some(live) = clusters.iter().position(|cluster| cluster.is_live) else {
        return;
    };
    let live_setting = clusters[live].settings.get(KEY);
    let live_versions = live_setting.map_or(0, |setting| {
        BTreeSet::from_iter(setting.values.values()).len()
    });

    let local = &mut clusters[1 - live];
    let Some(version) = &local.original_version else {
        return;
    };
    // Live agents that disagree are drift, whatever the files install.
    if *version == Reading::Unknown && live_versions > 1 {
        return;
    }
    if let Some(setting) = local.settings.get_mut(KEY) {
        for reading in setting.values.values_mut() {
            reading.clone_from(version);
        }
    }
}
