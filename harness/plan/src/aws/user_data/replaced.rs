//! Finds what a later part of the user data replaces, so that cloud-init never runs it.

use std::collections::BTreeMap;

use super::cloud_config::Merge;
use super::parts::{ParsedPart, UserDataPart, add_part};

/// Removes the lists of each `#cloud-config` that another one replaces. By default, the later list wins.
pub(super) fn merge_lists(all: &mut Vec<ParsedPart>) {
    let mut ignored_parts = Vec::new();
    for later in 1..all.len() {
        let (before, rest) = all.split_at_mut(later);
        let UserDataPart::CloudConfig(config) = &mut rest[0].part else {
            continue;
        };
        let how = config.merge.or(rest[0].merge).unwrap_or(Merge::Replaces);
        let lists = config.lists.clone();
        if how == Merge::Drops {
            let what = format!(
                "`{}`: its `merge_how` contains no `dict`, so cloud-init ignores it",
                rest[0].name
            );
            for key in lists.keys() {
                config.drop_list(key);
            }
            ignored_parts.push((UserDataPart::Ignored(what), rest[0].first_line));
            continue;
        }
        for earlier in before {
            let UserDataPart::CloudConfig(other) = &mut earlier.part else {
                continue;
            };
            for (key, line) in &lists {
                let (loser, name) = match how {
                    _ if !other.lists.contains_key(key) => continue,
                    Merge::Adds => continue,
                    Merge::Replaces => (&mut *other, &earlier.name),
                    Merge::Keeps | Merge::Drops => (&mut *config, &rest[0].name),
                };
                if loser.drop_list(key) {
                    let what = format!(
                        "`{key}` of `{name}`: another part has this list, too, and cloud-init only uses one of them (`merge_how: dict(recurse_array)+list(append)` joins them)"
                    );
                    ignored_parts
                        .push((UserDataPart::Ignored(what), rest[0].first_line + line - 1));
                }
            }
        }
    }
    for (part, line) in ignored_parts {
        add_part(all, part, line);
    }
}

/// A script replaces an earlier one with the same file name.
pub(super) fn drop_replaced_scripts(all: &mut [ParsedPart]) {
    let mut later = BTreeMap::new();
    for parsed in all.iter_mut().rev() {
        let UserDataPart::Script(text) = &parsed.part else {
            continue;
        };
        let last = later
            .entry((parsed.folder, parsed.name.clone()))
            .or_insert_with(|| text.clone());
        if last != text {
            parsed.part = UserDataPart::Ignored(format!(
                "the first script `{}`: a later part has the same file name, and replaces it",
                parsed.name
            ));
        }
    }
}
