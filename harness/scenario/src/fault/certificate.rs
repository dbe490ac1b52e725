//! Invalid certificates. The agent is restarted with one; healing restarts it with a valid one.

use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, CertificateKind, ControlError, Target};

use super::{Effect, FaultWord, Victims};

pub(super) const FOREIGN: FaultWord = FaultWord {
    name: "foreign-certificate",
    about: "restarts an agent with a certificate from another CA",
    needs: Some(Capability::Reconfigure),
    victims: Victims::Agents,
    // The agent is stopped before it gets the certificate, and may refuse to start with it.
    takes_down: true,
    inject: |target, agent, _| Box::pin(restart_with(target, agent, CertificateKind::Foreign)),
    heal: |target, agent| Box::pin(restart_with(target, agent, CertificateKind::Own)),
    effect: Effect::Traced(|target, agent| Box::pin(trace(target, agent))),
};

pub(super) const EXPIRED: FaultWord = FaultWord {
    name: "expired-certificate",
    about: "restarts an agent with a certificate that expired yesterday",
    inject: |target, agent, _| Box::pin(restart_with(target, agent, CertificateKind::Expired)),
    ..FOREIGN
};

async fn restart_with(
    target: &dyn Target,
    agent: &AgentName,
    certificate: CertificateKind,
) -> Result<(), ControlError> {
    super::stop_if_running(target, agent).await?;
    target.local()?.give_certificate(agent, certificate).await?;
    target.start(agent).await
}

async fn trace(target: &dyn Target, agent: &AgentName) -> Option<String> {
    // A client that trusts the cluster's authority refuses this certificate.
    let error = target.api(agent).stale().leader().await.err()?;
    error.certificate_problem().map(ToString::to_string)
}
