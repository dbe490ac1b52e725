//! Rotates keys and certificates while the cluster works.

use std::fmt;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD as BASE64;
use rehearse_nomad::client::{Api, ApiError};
use rehearse_nomad::lists::quoted;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, CertificateKind};
use serde::Serialize;

use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::fault::AgentChange;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::AgentSelector;
use crate::probe::look::{answer, answered, done_if};

/// How long an agent may take to use its new certificate. A reload takes only a moment.
const USED_WITHIN: Duration = Duration::from_secs(15);
/// How long the servers may take to agree on their keys. Each change is a gossip query to all servers, which
/// takes some seconds.
const AGREED_WITHIN: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const GOSSIP_KEY: StepSyntax = StepSyntax {
    name: "rotate_gossip_key",
    topic: Topic::Settings,
    about: "replaces the servers' gossip key: installs the new one, switches to it, removes the old \
            one, and updates their configuration",
    example: "rotate_gossip_key {}",
    build: |_| Step::RotateGossipKey(RotateGossipKey),
    ..StepSyntax::USUAL
};

pub(super) const CERTIFICATE: StepSyntax = StepSyntax {
    name: "rotate_certificate",
    topic: Topic::Settings,
    about: "gives agents new certificates from the same CA; they load them on SIGHUP, without a restart",
    args: &[ArgumentSyntax::required(
        "on",
        ArgumentType::Agents,
        "which agents",
    )],
    example: r#"rotate_certificate {
  on = leader
}"#,
    build: |statement| {
        Step::RotateCertificate(RotateCertificate {
            on: AgentSelector::of(statement.args.word("on")),
        })
    },
    ..StepSyntax::USUAL
};

pub(super) const ROOT_KEY: StepSyntax = StepSyntax {
    name: "rotate_root_key",
    topic: Topic::Settings,
    about: "makes a new root key, which signs allocations and encrypts variables; does nothing \
            before Nomad 1.4, which has no root keys",
    example: "rotate_root_key {}",
    build: |_| Step::RotateRootKey(RotateRootKey),
    ..StepSyntax::USUAL
};

/// The step `rotate_root_key`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RotateRootKey;

impl fmt::Display for RotateRootKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("rotate the root key")
    }
}

impl Action for RotateRootKey {
    const DISTURBS: bool = true;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let rotate = |api: Api| async move {
            match api.rotate_root_key().await {
                Ok(()) => Ok("a new root key is active".to_owned()),
                Err(ApiError::Status { status: 404, .. }) => {
                    Ok("this Nomad has no root keys".into())
                }
                Err(error) => Err(error),
            }
        };
        write(context, "rotating the root key", Resend::Always, rotate).await
    }
}

/// The step `rotate_gossip_key`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RotateGossipKey;

impl fmt::Display for RotateGossipKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("rotate the gossip key")
    }
}

impl Action for RotateGossipKey {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let old = context.target.local()?.gossip_key();
        let old =
            old.ok_or_else(|| StepError::inconclusive("the cluster's gossip key is unknown"))?;
        let new = BASE64.encode(rand::random::<[u8; 32]>());
        for (verb, key) in [("install", &new), ("use", &new), ("remove", &old)] {
            let what = format!("gossip key: {verb}");
            // Repeating `install` and `use` changes nothing, but a repeated `remove` fails because the key is
            // gone.
            let resend = if verb == "remove" {
                Resend::IfNotApplied
            } else {
                Resend::Always
            };
            write(context, &what, resend, |api| async move {
                api.change_gossip_keys(verb, key).await
            })
            .await?;
        }
        let seen = wait_for_new_gossip_key(context, &new).await?;
        // All regions share one gossip network.
        for server in context.everywhere().servers() {
            let name = &server.info.name;
            context
                .target
                .local()?
                .give_gossip_key(name, &new, false)
                .await?;
        }
        context.target.local()?.keep_gossip_key(&new).await?;
        Ok(seen)
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Reconfigure]
    }
}

/// Waits until all servers have only this key.
async fn wait_for_new_gossip_key(
    context: &StepContext<'_>,
    key: &str,
) -> Result<String, StepError> {
    let agents = context.untouched();
    let what = "every server has the new gossip key, and no other";
    let seen = poll::eventually(context.allowed(AGREED_WITHIN), INTERVAL, what, || async {
        let keys = agents.ask(|api| async move { api.gossip_keys().await });
        let keys = answer!(keys.await);
        // Keys are secrets, so only their number is reported.
        let (count, servers_with_key) = (keys.keys.len(), keys.keys.get(key).copied());
        let seen = format!(
            "{count} keys, {} of {} servers have the new one",
            servers_with_key.unwrap_or(0),
            keys.num_nodes
        );
        done_if(
            count == 1 && servers_with_key == Some(keys.num_nodes) && keys.num_nodes > 0,
            seen,
        )
    })
    .await?;
    Ok(seen)
}

/// The step `rotate_certificate`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RotateCertificate {
    pub on: AgentSelector,
}

impl fmt::Display for RotateCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rotate the certificate of {}", self.on)
    }
}

impl Action for RotateCertificate {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let picked = context.pick(&self.on).await?;
        renew_certificates(context, &picked).await?;
        Ok(format!("new certificates on {}", quoted(&picked)))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Reconfigure]
    }

    fn agents_mut(&mut self) -> Option<&mut AgentSelector> {
        Some(&mut self.on)
    }
}

/// Gives agents new certificates, one after the other.
pub(super) async fn renew_certificates(
    context: &StepContext<'_>,
    agents: &[AgentName],
) -> Result<(), StepError> {
    let target = context.target;
    let (shown, key) = target
        .local()?
        .caller_certificate(CertificateKind::Own)
        .await?;
    for agent in agents {
        // An agent that was just restarted may not listen yet.
        let what = format!("the certificate of {}", target.called(agent));
        let before = poll::eventually(context.allowed(USED_WITHIN), INTERVAL, &what, || async {
            answered(served_certificate(context, agent, (&shown, &key)).await)
        });
        let before = before.await.map_err(StepError::inconclusive)?;
        target
            .local()?
            .give_certificate(agent, CertificateKind::Own)
            .await?;
        context
            .ledger
            .end_faults(agent, AgentChange::NewCertificate, "a new certificate");
        target.reload(agent).await?;
        let what = format!("{} uses its new certificate", target.called(agent));
        poll::eventually(context.allowed(USED_WITHIN), INTERVAL, &what, || async {
            match served_certificate(context, agent, (&shown, &key)).await {
                Ok(now) if now != before => PollOutcome::Done(()),
                Ok(_) => PollOutcome::NotYet("it uses the old one".to_owned()),
                Err(error) => PollOutcome::failed(&error),
            }
        })
        .await?;
        context.ledger.disturb(agent);
    }
    Ok(())
}

/// Returns the certificate that an agent uses for a new connection.
async fn served_certificate(
    context: &StepContext<'_>,
    agent: &AgentName,
    shown: (&str, &str),
) -> Result<Vec<u8>, ApiError> {
    // It may be in another region than the step.
    let api = context.target.api(agent);
    api.showing(Some(shown))?.certificate_served().await
}
