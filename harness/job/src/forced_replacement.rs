//! Nomad applies a change to `update`, to a check, or to how tasks stop, in place. No task starts with the new settings
//! then, so a mistake in them would show only in a later deployment.

use serde_json::{Value, json};

use super::named;
use crate::json::{group_and_tasks, list, list_mut, services, text};

/// The key in a group's `meta` that makes Nomad replace its allocations.
const REPLACED: &str = "rehearse_replaced";

/// Makes Nomad replace the allocations of each group of `next` in which these settings differ from `first`.
pub(super) fn replace_changed_groups(first: &Value, next: &mut Value) {
    for new in list_mut(next, "TaskGroups") {
        let old = named(list(first, "TaskGroups"), text(new, "Name"));
        if old.is_null() {
            continue;
        }

        if old["Update"] != new["Update"]
            || check_settings(old) != check_settings(new)
            || stop_settings(old) != stop_settings(new)
        {
            new["Meta"][REPLACED] = json!("true");
        }
    }
}

fn stop_settings(group: &Value) -> Vec<[&Value; 3]> {
    group_and_tasks(group)
        .map(|(_, owner)| ["ShutdownDelay", "KillSignal", "KillTimeout"].map(|name| &owner[name]))
        .collect()
}

/// Returns the settings that decide whether the checks of a group pass, and what follows if they do not.
fn check_settings(group: &Value) -> Vec<[&Value; 4]> {
    services(group)
        .map(|(_, service)| service)
        .filter(|service| !list(service, "Checks").is_empty())
        .map(|service| {
            ["Checks", "CheckRestart", "PortLabel", "AddressMode"].map(|name| &service[name])
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ScenarioJob;

    #[test]
    fn only_a_group_with_another_update_or_check_is_replaced() {
        let group = |name: &str| {
            let service = json!({ "Tags": ["a"], "Checks": [{ "Path": "/health" }] });
            json!({ "Name": name, "Count": 1, "Update": { "Canary": 0 }, "Services": [service] })
        };
        let first = json!({ "TaskGroups": [group("changed"), group("same")] });

        for (setting, value, is_replaced) in [
            ("Update/Canary", json!(1), true),
            ("Services/0/Checks/0/Path", json!("/helth"), true),
            ("Services/0/Tags", json!(["b"]), false),
            ("Count", json!(2), false),
        ] {
            let mut next = first.clone();
            let pointer = format!("/TaskGroups/0/{setting}");
            *next.pointer_mut(&pointer).unwrap() = value;
            let mut job = ScenarioJob::new(first.clone(), Some(next), &[], 1);
            job.hurry_old_version();

            let has_mark = |name| job.last().group(name)["Meta"][REPLACED].is_string();
            assert_eq!(has_mark("changed"), is_replaced, "{setting}");
            assert!(!has_mark("same"), "{setting}");
        }
    }
}
