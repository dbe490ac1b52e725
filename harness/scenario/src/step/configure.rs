//! Gives running agents other settings, or the certificates of another authority.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use rehearse_nomad::agent_config::parse_agent_self;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::finding;
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, CertificateKind, Signer};
use serde::{Deserialize, Serialize};

use super::options::StopOptions;
use super::restart::Restart;
use super::{
    Action, ArgumentDependency, Step, StepContext, StepError, StepSyntax, authority, rotate,
};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;

const ANSWERS_WITHIN: Duration = Duration::from_secs(60);
const RELOADS_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "configure",
    topic: Topic::Settings,
    about: "gives agents other settings, or moves them to a second CA. Their tasks keep running. \
            This cannot be undone, so it is skipped with `--cluster`",
    args: &[
        ArgumentSyntax::required("on", ArgumentType::Agents, "which agents, all at once"),
        ArgumentSyntax::optional(
            "set",
            ArgumentType::Texts,
            "settings as for `--set`, and also `acl.enabled` and `tls.*`. An agent that has them from an earlier step is left alone",
        ),
        ArgumentSyntax::optional(
            "by",
            ArgumentType::Choice(&["restart", "reload"]),
            "how the settings take effect; default: `\"restart\"`. A reload is inconclusive unless the agent reports the change",
        ),
        ArgumentSyntax::optional(
            "trust",
            ArgumentType::Choice(&["old", "both", "new"]),
            "which CAs they trust, after a reload",
        ),
        ArgumentSyntax::optional(
            "new_certificate",
            ArgumentType::Flag,
            "`true`: then they get certificates of the new CA, which they must trust",
        ),
    ],
    choice: ArgumentDependency::AtLeastOne(&["set", "trust", "new_certificate"]),
    example: r#"configure {
  on  = follower
  set = { "server.heartbeat_grace" = "1h" }
}"#,
    build: |statement| {
        let args = &statement.args;
        Step::Configure(Reconfiguration {
            on: AgentSelector::of(args.word("on")),
            set: args.opt_texts("set").unwrap_or_default(),
            reloads: args.opt_text("by").is_some_and(|way| way == "reload"),
            trust: args.opt_choice("trust"),
            new_certificate: args.is_on("new_certificate"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `configure`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Reconfiguration {
    on: AgentSelector,
    set: BTreeMap<String, String>,
    reloads: bool,
    trust: Option<Trust>,
    new_certificate: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Trust {
    Old,
    Both,
    New,
}

/// What the earlier steps of a run have done with the authorities.
#[derive(Default)]
pub(super) struct Configured {
    /// The old and the new one.
    authorities: Option<[Signer; 2]>,
    trusting_new: BTreeSet<AgentName>,
}

impl Reconfiguration {
    /// Returns the keys of the agents' configuration that it sets.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.set.keys().map(String::as_str)
    }
}

impl fmt::Display for Reconfiguration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "configure {}", self.on)?;
        for (key, value) in &self.set {
            // Other values may be secrets.
            match value.parse::<bool>() {
                Ok(flag) => write!(f, ", `{key} = {flag}`")?,
                Err(_) => write!(f, ", `{key}`")?,
            }
        }
        f.write_str(match self.trust {
            Some(Trust::Old) => ", to trust the old CA",
            Some(Trust::Both) => ", to trust both CAs",
            Some(Trust::New) => ", to trust the new CA",
            None => "",
        })?;
        if self.new_certificate {
            f.write_str(", with a certificate of the new one")?;
        }
        Ok(())
    }
}

impl Action for Reconfiguration {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        context.record_permanent_change("agents got other settings");
        let mut changed = write_settings(context, &picked, &self.set).await?;
        if self.reloads {
            for agent in &changed {
                context
                    .unless_cut(reload(context, agent, &self.set))
                    .await?;
            }
        } else if !changed.is_empty() {
            let restart = Restart {
                on: AgentSelector::Named(changed.clone()),
                stop: StopOptions {
                    within: None,
                    keep_tasks: true,
                },
            };
            restart.run(context).await?;
            for agent in &changed {
                context.unless_cut(wait_for_answer(context, agent)).await?;
            }
        }
        if self.trust.is_some() || self.new_certificate {
            change_authority(context, &picked, self).await?;
            changed = picked;
        }
        if changed.is_empty() {
            return Ok("they have these settings already".to_owned());
        }
        Ok(format!("changed {}", quoted(&changed)))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![
            Capability::RealNomad,
            Capability::Reconfigure,
            Capability::StopStart,
            Capability::KeepTasks,
        ]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }

    fn reconfigures(&self) -> bool {
        true
    }
}

/// Returns the agents whose files have changed.
async fn write_settings(
    context: &StepContext<'_>,
    agents: &[AgentName],
    set: &BTreeMap<String, String>,
) -> Result<Vec<AgentName>, StepError> {
    let mut changed = Vec::new();
    for agent in agents {
        let before = context.lock().settings.get(agent).cloned();
        let before = before.unwrap_or_default();
        let mut after = before.clone();
        after.extend(set.clone());
        if after != before {
            context.target.local()?.give_settings(agent, &after).await?;
            context.lock().settings.insert(agent.clone(), after);
            context
                .ledger
                .record_change(agent, "its change of settings");
            Box::pin(context.mark_outputs_on(agent)).await;
            changed.push(agent.clone());
        }
    }
    warn_if_unsecured(context, set);
    Ok(changed)
}

pub(super) fn warn_if_unsecured(context: &StepContext<'_>, set: &BTreeMap<String, String>) {
    for key in ["acl.enabled", "tls.http", "tls.rpc"] {
        if set.get(key).is_some_and(|value| value == "false") {
            context.add_finding(finding::RunFindingKind::Warning.with(format!(
                "this cluster was NOT SECURED for a time: the scenario turns off `{key}`"
            )));
        }
    }
}

fn api(context: &StepContext<'_>, agent: &AgentName) -> Api {
    context
        .target
        .api(agent)
        .stale()
        .timeout(Duration::from_secs(2))
}

pub(super) async fn wait_for_answer(
    context: &StepContext<'_>,
    agent: &AgentName,
) -> Result<(), StepError> {
    let what = format!("`{agent}` responds after its start");
    context
        .wait(context.allowed(ANSWERS_WITHIN), INTERVAL, &what, || async {
            // It may not reach the other agents yet, and every real path asks them.
            match api(context, agent)
                .get_value("none", &Default::default())
                .await
            {
                Ok(_) | Err(ApiError::Status { .. }) => PollOutcome::Done(()),
                Err(error) => PollOutcome::NotYet(error.to_string()),
            }
        })
        .await?;
    Ok(())
}

/// Nomad reloads only some settings, and ignores the others without a word.
async fn reload(
    context: &StepContext<'_>,
    agent: &AgentName,
    set: &BTreeMap<String, String>,
) -> Result<(), StepError> {
    context.target.reload(agent).await?;
    context.ledger.disturb(agent);
    let what = format!("`{agent}` reports its new settings");
    context
        .wait(context.allowed(RELOADS_WITHIN), INTERVAL, &what, || {
            look_at_settings(context, agent, set)
        })
        .await
        .map_err(StepError::inconclusive)
}

async fn look_at_settings(
    context: &StepContext<'_>,
    agent: &AgentName,
    set: &BTreeMap<String, String>,
) -> PollOutcome<()> {
    let answer = api(context, agent)
        .agent_self_whole()
        .await
        .unwrap_or_default();
    let reported = parse_agent_self(&answer)
        .map(|config| config.settings)
        .unwrap_or_default();
    for (key, wanted) in set {
        let is_applied = reported.get(key).is_some_and(|value| {
            value
                .to_string()
                .trim_matches('"')
                .eq_ignore_ascii_case(wanted)
        });
        if !is_applied {
            return PollOutcome::NotYet(format!("not for `{key}`, which may need a restart"));
        }
    }
    PollOutcome::Done(())
}

async fn change_authority(
    context: &StepContext<'_>,
    agents: &[AgentName],
    change: &Reconfiguration,
) -> Result<(), StepError> {
    let target = context.target;
    let made = [
        target.local()?.signer(CertificateKind::Own).await?,
        target.local()?.signer(CertificateKind::Foreign).await?,
    ];
    let [old, new] = context
        .lock()
        .configured
        .authorities
        .get_or_insert(made)
        .clone();
    let mut both = new.clone();
    both.authority.certificate += &old.authority.certificate;
    for agent in agents {
        let Some(trust) = change.trust else { break };
        let trusted = match trust {
            Trust::Old => &old,
            Trust::Both => &both,
            Trust::New => &new,
        };
        authority::set_trusted_authorities(context, agent, trusted).await?;
        authority::wait_for_trust(context, agent, &new, trust != Trust::Old).await?;
        authority::wait_for_trust(context, agent, &old, trust != Trust::New).await?;
        let trusting_new = &mut context.lock().configured.trusting_new;
        if trust == Trust::Old {
            trusting_new.remove(agent);
        } else {
            trusting_new.insert(agent.clone());
        }
    }
    if change.new_certificate {
        target.local()?.keep_authority(&both).await?;
    }
    // We can ask every agent, also in a wrong order: only the agents shall refuse each other.
    for agent in target.agents() {
        let trusts_new = context.lock().configured.trusting_new.contains(&agent.name);
        let caller = if trusts_new { &new.caller } else { &old.caller };
        target
            .api(&agent.name)
            .believe(
                &both.authority.certificate,
                (&caller.certificate, &caller.key),
            )
            .map_err(StepError::inconclusive)?;
    }
    if change.new_certificate {
        rotate::renew_certificates(context, agents).await?;
    }
    context.disturb_servers();
    Ok(())
}
