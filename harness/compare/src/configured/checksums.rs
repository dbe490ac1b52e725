//! Makes the plain values of a setting comparable with its checksums.

use std::collections::{BTreeMap, BTreeSet};

use rehearse_nomad::setting::{as_checksum, is_checksum};

use super::cluster::{ComparedCluster, Reading};

/// Gives each value one spelling on both sides: the plain one, if a side has it.
pub(super) fn resolve([here, there]: &mut [ComparedCluster<'_>; 2]) {
    for (key, setting) in &mut here.settings {
        if let Some(other) = there.settings.get_mut(key)
            && setting.path.is_free_form()
        {
            let readings = setting.values.values_mut().chain(other.values.values_mut());
            resolve_setting(readings.collect());
        }
    }
}

fn resolve_setting(readings: Vec<&mut Reading>) {
    if !readings.iter().any(|reading| is_checksum(reading.text())) {
        return;
    }

    let mut plain_by_checksum: BTreeMap<String, BTreeSet<Reading>> = BTreeMap::new();
    for reading in &readings {
        if let Reading::Value(text) = &**reading
            && !is_checksum(text)
        {
            let plain = plain_by_checksum.entry(as_checksum(text)).or_default();
            plain.insert(Reading::Value(text.clone()));
        }
    }

    let mut replacements = BTreeMap::new();
    for (checksum, plain) in plain_by_checksum {
        let checksum = Reading::Value(checksum.into());
        if plain.len() == 1 {
            replacements.extend(plain.into_iter().map(|only| (checksum.clone(), only)));
        } else {
            // The checksum does not say which of these values it stands for.
            replacements.extend(plain.into_iter().map(|one| (one, checksum.clone())));
        }
    }

    for reading in readings {
        if let Some(replacement) = replacements.get(&*reading) {
            *reading = replacement.clone();
        }
    }
}
