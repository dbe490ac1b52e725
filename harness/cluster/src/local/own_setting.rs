//! Finds out whether an agent has ended because it refuses a setting that `rehearse` wrote. That is never the user's
//! fault, at the start of a cluster or in a scenario.

use std::collections::BTreeSet;

use rehearse_jobspec::config::{hcl, values};
use rehearse_nomad::agent_config::companions;
use rehearse_nomad::cause_of_end::{self, LINES_READ};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{AgentState, Target as _};
use semver::Version;

use super::folder::{AgentRecord, ClusterRecord};
use super::tool::last_lines;
use super::{LocalCluster, plan};
use crate::docker::{AgentRuntime, archive};
use crate::engine::tested_instead_of;

/// An agent refuses a setting that the user has not asked for.
#[derive(Debug, thiserror::Error)]
#[error(
    "this is a bug of rehearse with Nomad {version} (it has run on {}): `{agent}` rejects `{key}`, a setting that \
     rehearse wrote ({cause})",
    tested_instead_of(.version)
)]
pub struct RefusedSetting {
    agent: AgentName,
    version: Version,
    key: String,
    cause: String,
}

impl RefusedSetting {
    /// Reads the log and the files of an agent that has ended. `changed` are the keys that a scenario has set.
    pub(super) async fn find(
        docker: &dyn AgentRuntime,
        record: &ClusterRecord,
        agent: &AgentRecord,
        changed: Vec<String>,
    ) -> Option<Self> {
        let spec = &record.spec;
        if spec.adoption.is_some() {
            return None;
        }
        let log = last_lines(docker, &agent.container, LINES_READ).await;
        let cause = cause_of_end::refusal_to_start(&log)?;
        let mut written = BTreeSet::new();
        for path in [&plan::config_path(), companions::FILE] {
            if let Ok(tar) = docker.download(&agent.container, path).await
                && let Some(text) = archive::downloaded_text(&tar)
                && let Ok(file) = hcl::parse(&text)
            {
                written.extend(values::settings_of(&file).into_keys());
            }
        }
        let mut of_user = BTreeSet::from_iter(changed);
        of_user.extend(spec.set.keys().cloned());
        if let Some(for_jobs) = spec.agent_settings.get(&agent.plan.name) {
            of_user.extend(for_jobs.keys().cloned());
        }
        let next = record.next.as_ref().filter(|_| agent.upgraded);
        Some(Self {
            key: own_key_in(&cause, &written, &of_user)?.to_owned(),
            agent: agent.plan.name.clone(),
            version: next.map_or(&record.version, |next| &next.version).clone(),
            cause,
        })
    }

    pub(super) fn hint(&self) -> String {
        UserOption::NomadVersion
            .with(tested_instead_of(&self.version))
            .in_command("up")
    }
}

/// Returns the key that Nomad's message names, unless it also names one of the user's.
fn own_key_in<'k>(
    message: &str,
    written: &'k BTreeSet<String>,
    of_user: &BTreeSet<String>,
) -> Option<&'k str> {
    if of_user.iter().any(|key| named_part(key, message).is_some()) {
        return None;
    }
    written.iter().find_map(|key| named_part(key, message))
}

/// Returns a key up to its last part that a message names. Nomad rarely prints a whole key. A part such as `client` is
/// also an ordinary word, so it counts only in a list of unknown keys.
fn named_part<'k>(key: &'k str, message: &str) -> Option<&'k str> {
    let (block, last) = key.rsplit_once('.').unwrap_or(("", key));
    let searched = if last.contains('_') {
        message
    } else {
        message.split_once("unexpected keys").unwrap_or_default().1
    };
    let mut words =
        searched.split(|letter: char| !letter.is_alphanumeric() && !"_/".contains(letter));
    if words.any(|word| word == last) {
        Some(key)
    } else if block.is_empty() {
        None
    } else {
        named_part(block, message)
    }
}

impl LocalCluster {
    /// Looks at all agents that have ended.
    pub(super) async fn refused_setting(&self) -> Option<RefusedSetting> {
        // Only the file says which agents were upgraded.
        let record = self.folder.read().ok()?;
        for agent in &record.agents {
            let name = &agent.plan.name;
            if self.agent(name).is_none()
                || !matches!(
                    self.state(name).await,
                    Ok(AgentState::Exited { code: 1, .. })
                )
            {
                continue;
            }
            let changes = self.changes().get(name).cloned().unwrap_or_default();
            let changed = changes.into_keys().collect();
            let refused = RefusedSetting::find(self.docker.as_ref(), &record, agent, changed).await;
            if refused.is_some() {
                return refused;
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_ours_only_if_it_names_our_key_and_none_of_the_user() {
        const MODES: &str = "plugin.docker.config.allowed_modes";
        let pid = format!("{MODES}.pid");
        let keys = [
            &pid,
            "client.min_dynamic_port",
            "limits.http_max_conns_per_client",
            "data_dir",
        ];
        let written = BTreeSet::from(keys.map(str::to_owned));
        let of_modes = r#"cannot apply allowed_modes configuration, "*" is not a valid pid_mode"#;
        for (message, of_user, expected) in [
            (of_modes, "log_level", Some(MODES)),
            (of_modes, &pid, None),
            (
                "nomad.hcl: unexpected keys limits",
                "log_level",
                Some("limits"),
            ),
            ("client setup failed: no space left", "log_level", None),
            ("mkdir /srv/data_dir: permission denied", "log_level", None),
            (
                "min_dynamic_port=9 and max_dynamic_port=1",
                "client.max_dynamic_port",
                None,
            ),
        ] {
            let of_user = BTreeSet::from([of_user.to_owned()]);
            assert_eq!(
                own_key_in(message, &written, &of_user),
                expected,
                "{message}"
            );
        }
    }
}
