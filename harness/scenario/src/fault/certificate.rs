//! Invalid certificates. The agent is restarted with one; healing restarts it with a valid one.

use async_trait::async_trait;

use super::{FaultAction, FaultInfo};
use crate::spec::AgentName;
use crate::target::{Capability, CertificateKind, ControlError, Target};

/// Restarts an agent with another certificate.
pub(super) struct RestartWithCertificate {
    name: &'static str,
    about: &'static str,
    certificate: CertificateKind,
}

pub(super) const FOREIGN: RestartWithCertificate = RestartWithCertificate {
    name: "foreign-certificate",
    about: "restarts an agent with a certificate from another authority",
    certificate: CertificateKind::Foreign,
};

pub(super) const EXPIRED: RestartWithCertificate = RestartWithCertificate {
    name: "expired-certificate",
    about: "restarts an agent with a certificate that expired yesterday",
    certificate: CertificateKind::Expired,
};

#[async_trait]
impl FaultAction for RestartWithCertificate {
    fn info(&self) -> FaultInfo {
        FaultInfo {
            name: self.name,
            about: self.about,
            needs: Some(Capability::Reconfigure),
            // The agent is stopped before it gets the certificate, and may refuse to start with it.
            takes_down: true,
        }
    }

    async fn inject(
        &self,
        target: &dyn Target,
        agent: &AgentName,
        _: &[AgentName],
    ) -> Result<(), ControlError> {
        super::stop_if_running(target, agent).await?;
        target.give_certificate(agent, self.certificate).await?;
        target.start(agent).await
    }

    async fn heal(&self, target: &dyn Target, agent: &AgentName) -> Result<(), ControlError> {
        super::stop_if_running(target, agent).await?;
        target.give_certificate(agent, CertificateKind::Own).await?;
        target.start(agent).await
    }

    async fn trace(&self, target: &dyn Target, agent: &AgentName) -> Option<String> {
        // A client that trusts the cluster's authority refuses this certificate.
        let error = target.api(agent).stale().leader().await.err()?;
        error.certificate_problem().map(str::to_owned)
    }
}
