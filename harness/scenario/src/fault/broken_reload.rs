//! An authority file that is broken, e.g. by a configuration tool, followed by a reload.

use std::time::Duration;

use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::target::{Capability, CertificateKind, ControlError, Target};

use super::{Effect, FaultWord, Victims};

/// The content of the broken file.
const BROKEN: &str = "<html>502 Bad Gateway</html>\n";

/// Agents that exit because of the reload do so within this time.
const ENDS_WITHIN: Duration = Duration::from_secs(1);

pub(super) const WORD: FaultWord = FaultWord {
    name: "broken-reload",
    about: "replaces an agent's CA file with one without a certificate, and makes the agent reload its \
            files (SIGHUP). Nomad 1.10.1 and later exits because of that. Healing restores the file, and starts \
            the agent if it exited",
    needs: Some(Capability::Reconfigure),
    victims: Victims::Agents,
    takes_down: true,
    inject: |target, agent, _| Box::pin(inject(target, agent)),
    heal: |target, agent| Box::pin(heal(target, agent)),
    effect: Effect::Traced(|target, agent| Box::pin(super::trace::process_state(target, agent))),
};

async fn inject(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    target.local()?.give_authorities(agent, BROKEN).await?;
    target.reload(agent).await?;
    poll::rest(ENDS_WITHIN).await;
    Ok(())
}

async fn heal(target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
    let own = target
        .local()?
        .signer(CertificateKind::Own)
        .await?
        .authority;
    target
        .local()?
        .give_authorities(agent, &own.certificate)
        .await?;
    super::start_if_ended(target, agent).await
}
