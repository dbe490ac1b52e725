//! Why Consul or Vault does not run.

use rehearse_nomad::companion::{Product, SecretError};
use rehearse_nomad::lists::joined;
use rehearse_nomad::poll::PollError;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::AgentName;
use semver::Version;

use crate::engine::{EngineError, ReleaseError};
use crate::log_excerpt::last_text;

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CompanionError {
    #[error("Consul and Vault need real Nomad, but the agents are simulated")]
    Simulated,
    #[error("a cluster with Consul or Vault has only one region")]
    Regions,
    /// The program does not fit the request or the cluster.
    #[error("{0}")]
    Unusable(String),
    #[error("cannot use this {product}")]
    Program {
        product: Product,
        source: Box<EngineError>,
    },
    #[error("cannot get the release of {product} {version}")]
    Release {
        product: Product,
        version: Version,
        source: Box<ReleaseError>,
    },
    #[error(
        "the cluster needs {product}, and {} forbids the download of {product} {version}",
        UserOption::Pull.with("never")
    )]
    DownloadForbidden { product: Product, version: Version },
    #[error("`{name}` ended with exit code {code} while the cluster was starting{}", last_text(.name, .log))]
    Ended {
        name: AgentName,
        code: i64,
        log: String,
    },
    #[error("a task cannot use {product} with your {}", joined(.keys.iter().map(|key| UserOption::Set.with(key))))]
    Login {
        product: Product,
        keys: Vec<String>,
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    #[error(transparent)]
    NotReady(#[from] PollError),
    #[error(transparent)]
    Secret(#[from] SecretError),
}

impl CompanionError {
    pub(crate) fn hint(&self) -> Option<String> {
        match self {
            Self::Simulated => Some(format!(
                "{} --nomad-binary PATH    # or {}",
                UserOption::Engine.with("binary").in_command("up"),
                UserOption::Engine.with("release").in_hint()
            )),
            Self::Release { product, .. }
            | Self::DownloadForbidden { product, .. }
            | Self::Program { product, .. } => {
                let name = product.command();
                Some(format!(
                    "--{name}-binary PATH, or put `{name}` on your PATH; or --no-{name}, which mocks it"
                ))
            }
            Self::Login { product, .. } => {
                Some(format!("--no-{}    # to mock it", product.command()))
            }
            _ => None,
        }
    }
}
