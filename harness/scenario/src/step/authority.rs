//! Replaces the authority that signs all certificates while the cluster works. First all agents trust both
//! the old and the new authority, then they get certificates from the new one, and finally they stop trusting
//! the old one.

use std::fmt;
use std::time::Duration;

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::ApiError;
use rehearse_nomad::poll::{self, PollOutcome};
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, CertificateKind, Signer};
use serde::Serialize;

use super::{Action, Step, StepContext, StepError, StepSyntax, rotate};
use crate::fault::AgentChange;
use crate::grammar::Topic;

/// How long an agent may take to trust other authorities. A reload takes only a moment.
const TRUSTED_WITHIN: Duration = Duration::from_secs(15);
const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "rotate_authority",
    topic: Topic::Settings,
    about: "replaces the CA that signs the agents' certificates, without a restart: every agent first trusts \
            the old and the new one, then gets a new certificate, and finally rejects certificates of the old one",
    example: "rotate_authority {}",
    build: |_| Step::RotateAuthority(RotateAuthority),
    ..StepSyntax::USUAL
};

/// The step `rotate_authority`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RotateAuthority;

impl fmt::Display for RotateAuthority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("replace the CA")
    }
}

impl Action for RotateAuthority {
    const DISTURBS: bool = true;
    const CAN_BE_INTERRUPTED: bool = false;

    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let target = context.target.local()?;
        let old = target.signer(CertificateKind::Own).await?;
        let new = target.signer(CertificateKind::Foreign).await?;
        let agents = crate::fault::agents_where(context.target, |_| true);
        let mut both = new.clone();
        let texts = [&new, &old].map(|pki| pki.authority.certificate.trim_end());
        both.authority.certificate = texts.join("\n") + "\n";
        for agent in &agents {
            set_trusted_authorities(context, agent, &both).await?;
            wait_for_trust(context, agent, &new, true).await?;
        }
        target.keep_authority(&both).await?;
        rotate::renew_certificates(context, &agents).await?;
        target.keep_authority(&new).await?;
        for agent in &agents {
            set_trusted_authorities(context, agent, &new).await?;
            wait_for_trust(context, agent, &old, false).await?;
        }
        context.disturb_servers();
        Ok(format!(
            "{} agents have certificates of a new CA, and reject those of the old one",
            agents.len()
        ))
    }

    fn needs(&self) -> Vec<Capability> {
        vec![Capability::Reconfigure]
    }
}

/// Gives an agent the authorities that it should trust.
pub(super) async fn set_trusted_authorities(
    context: &StepContext<'_>,
    agent: &AgentName,
    signer: &Signer,
) -> Result<(), StepError> {
    let pem = &signer.authority.certificate;
    context.target.local()?.give_authorities(agent, pem).await?;
    context
        .ledger
        .end_faults(agent, AgentChange::NewAuthorities, "a new CA file");
    Ok(context.target.reload(agent).await?)
}

/// Waits until an agent trusts an authority, or no longer trusts it.
pub(super) async fn wait_for_trust(
    context: &StepContext<'_>,
    agent: &AgentName,
    signer: &Signer,
    trusted: bool,
) -> Result<(), StepError> {
    let caller = &signer.caller;
    let entry = context.everywhere();
    let entry = entry.get(agent).expect("agents are the cluster's own");
    let verb = if trusted {
        "trusts the new"
    } else {
        "rejects the old"
    };
    let what = format!("{} {verb} CA", context.target.called(agent));
    let within = context.allowed(TRUSTED_WITHIN);
    poll::eventually(within, INTERVAL, &what, || async {
        // An existing connection does not show what the agent trusts now, so this opens a new one.
        let api = match entry.api.showing(Some((&caller.certificate, &caller.key))) {
            Ok(api) => api.stale(),
            Err(error) => return PollOutcome::Never(with_causes(&error)),
        };
        match api.leader().await {
            Ok(_) | Err(ApiError::Status { .. }) if trusted => PollOutcome::Done(()),
            Ok(_) | Err(ApiError::Status { .. }) => {
                PollOutcome::NotYet("it still trusts it".to_owned())
            }
            // An agent that has ended does not answer either.
            Err(error) if !trusted && error.is_tls_refusal() => PollOutcome::Done(()),
            Err(error) => PollOutcome::failed(&error),
        }
    })
    .await?;
    Ok(())
}
