//! Determines whether a machine runs Nomad, or only another program.

use std::collections::BTreeMap;

use rehearse_nomad::secrets::MASK;
use rehearse_shell::ScriptWords;

use super::known_programs::{Program, in_name};
use super::source::RoleSource;
use crate::aws::PlannedMachine;
use crate::aws::machines::provisioning::ProvisioningStep;
use crate::aws::roles::role_in;

pub(crate) fn contains_nomad(text: &str) -> bool {
    text.to_lowercase().contains("nomad")
}

/// Returns whether user data seems to install, configure or start Nomad. A proxy in front of Nomad only names it.
pub fn sets_up_nomad(words: &ScriptWords) -> bool {
    let ways = [
        "nomad agent",
        "/etc/nomad",
        "run-nomad",
        "systemctl",
        "service ",
        "install",
    ];
    words.mention_with("nomad", &ways)
}

/// Returns whether a name belongs to another program that is often used with Nomad, and has servers too.
pub(crate) fn names_another_program(text: &str) -> bool {
    in_name(text).contains(&Program::Neighbour) && !contains_nomad(text)
}

/// Returns the name of a machine that shows that it runs another program, if it has one.
pub(crate) fn name_of_another_program(
    resource_name: &str,
    name: Option<&String>,
    shown: &BTreeMap<String, String>,
) -> Option<RoleSource> {
    if names_another_program(resource_name) {
        return Some(RoleSource::Resource(resource_name.to_owned()));
    }
    let by_name = role_in(resource_name).is_none() && !contains_nomad(resource_name);
    name.filter(|name| by_name && names_another_program(name))?;
    Some(RoleSource::Tag {
        key: "Name".to_owned(),
        value: shown["Name"].clone(),
    })
}

/// Returns whether a name contains more than a role, e.g. `api_server_1`.
pub(crate) fn names_something_else(name: &str) -> bool {
    const GENERIC_WORDS: &[&str] = &[
        "asg", "client", "clients", "cluster", "group", "instance", "main", "node", "server",
        "servers", "this",
    ];
    // A hidden value cannot be used.
    let name = name.replace(MASK, "").to_lowercase();
    let mut words = name.split(|c: char| !c.is_ascii_alphabetic());
    words.any(|word| !word.is_empty() && !GENERIC_WORDS.contains(&word))
}

/// Returns whether anything about a machine mentions Nomad, or may do so.
pub(crate) fn mentions_nomad(machine: &PlannedMachine) -> bool {
    let data = &machine.user_data;
    // If the user data is not completely known, `server` counts as a server of Nomad, but
    // `worker-server` does not.
    let known = data.unknown.is_empty() || names_something_else(machine.role_source().name());
    let known = known && (data.text.is_some() || data.sha1.is_none());
    let tags = machine
        .tags
        .iter()
        .flat_map(|(name, value)| [name.clone(), value.clone()]);
    let texts = [
        machine.address.clone(),
        machine.name.to_string(),
        machine.image.to_string(),
        machine.profile.to_string(),
        data.words().as_str().to_owned(),
    ];
    let mut texts = texts.into_iter().chain(tags).chain(machine.groups.clone());
    !known || texts.any(|text| contains_nomad(&text))
}

impl PlannedMachine {
    /// Returns whether it may be meant for another program than Nomad: it has no role, or its address names one.
    pub fn may_run_another_program(&self) -> bool {
        self.role.is_none()
            || (!in_name(&self.address).is_empty() && !self.address.contains("nomad_"))
    }

    /// Returns whether it certainly runs no Nomad agent. This requires that it has no role and no agent
    /// configuration. In addition, either its complete user data is known and does not mention Nomad,
    /// or its name is that of another program.
    pub(crate) fn runs_another_program(&self) -> bool {
        let (agent, data) = (&self.agent, &self.user_data);
        let known = data.unknown.is_empty() && (data.text.is_some() || data.sha1.is_none());
        let resource_name = self.address.rsplit('.').next().unwrap_or_default();
        let mentions_nomad = contains_nomad(data.words().as_str())
            || self.setup.iter().any(ProvisioningStep::mentions_nomad);
        let is_both = self
            .tags
            .get("Name")
            .is_some_and(|name| contains_nomad(name));
        let is_another = (names_another_program(resource_name) && !(is_both && mentions_nomad))
            || (known && !mentions_nomad);
        self.role.is_none() && agent.is_unseen() && is_another
    }

    /// Returns whether all its user data is known, and does not mention Nomad. A machine without user data may run
    /// Nomad from its image.
    pub(crate) fn runs_without_nomad(&self) -> bool {
        let data = &self.user_data;
        data.run.is_some() && data.unknown.is_empty() && !contains_nomad(data.words().as_str())
    }
}
