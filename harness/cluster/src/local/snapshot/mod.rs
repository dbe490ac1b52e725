//! Servers with the state of a real cluster. They have no clients, so none of its tasks can run, and no way out.

mod file;

use std::path::PathBuf;
use std::time::Duration;

use rehearse_nomad::agent_config::DATA_DIR;
use rehearse_nomad::client::{ApiError, Exchange, Query, segment};
use rehearse_nomad::poll::{PollError, PollOutcome, eventually};
use rehearse_nomad::spec::ClusterSpec;
use rehearse_nomad::target::Target as _;
use semver::Version;

pub use self::file::Snapshot;
use super::{LocalCluster, UpError};
use crate::engine::AgentProgram;

/// The first version with root keys. A new management token can have a chosen secret there, too.
const OLDEST: Version = Version::new(1, 4, 0);
/// The first version whose snapshots contain these keys.
const KEYS_SINCE: Version = Version::new(1, 9, 0);
const RESTORES_WITHIN: Duration = Duration::from_mins(10);
const ANSWERS_WITHIN: Duration = Duration::from_secs(60);
const LOOK_AGAIN: Duration = Duration::from_millis(200);
const SETTINGS: [(&str, &str); 6] = [
    // Otherwise, the servers would refuse every job with a `vault` block. Nothing answers there.
    ("vault.enabled", "true"),
    ("vault.address", "http://127.0.0.1:1"),
    ("vault.token", "not-a-token"),
    // These two keep the state as it is: no node is missed, and nothing is scheduled or collected as garbage.
    ("server.failover_heartbeat_ttl", "8760h"),
    ("server.num_schedulers", "0"),
    // A server logs why it refuses a job, which may quote a secret.
    ("log_level", "OFF"),
];

/// What each report says about such a cluster.
pub const NOTE: &str = "the servers have your snapshot's state. They have no clients and no way out, so none of its tasks runs";

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SnapshotError {
    #[error("cannot use the snapshot `{}`", .path.display())]
    File {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error(
        "`--snapshot` needs real Nomad {OLDEST} or later in Docker, in one region, without clients, Consul or Vault"
    )]
    Unfit,
    #[error("the snapshot is too new for Nomad {runs}: its nodes have {nodes}")]
    TooNew { runs: Version, nodes: Version },
    #[error("Nomad {0} cannot load the snapshot, which may be damaged or from a later version")]
    Refused(Version, #[source] Box<dyn std::error::Error + Send + Sync>),
    #[error(transparent)]
    NoAccess(#[from] PollError),
}

impl Snapshot {
    /// Makes a cluster fit for this state.
    pub fn shape(&self, spec: &mut ClusterSpec) {
        spec.region = self.region.clone().unwrap_or(spec.region.clone());
        for (key, value) in SETTINGS {
            spec.set.entry(key.to_owned()).or_insert(value.to_owned());
        }
    }

    pub(super) fn check(
        &self,
        spec: &ClusterSpec,
        program: &AgentProgram,
    ) -> Result<(), SnapshotError> {
        let runs = program.version.clone();
        let has_clients =
            spec.clients > 0 || spec.adoption.is_some() || spec.set.contains_key("client.enabled");
        match self.newer_nodes(&runs) {
            _ if has_clients
                || !spec.further_regions.is_empty()
                || program.info.simulated
                || !program.tools
                || runs < OLDEST =>
            {
                Err(SnapshotError::Unfit)
            }
            Some(nodes) => Err(SnapshotError::TooNew { runs, nodes }),
            None => Ok(()),
        }
    }

    /// Returns the version of its nodes, if that is a later minor version.
    pub(super) fn newer_nodes(&self, than: &Version) -> Option<Version> {
        let nodes = self.version.clone();
        nodes.filter(|nodes| (nodes.major, nodes.minor) > (than.major, than.minor))
    }
}

impl LocalCluster {
    /// Returns a note if something could not be restored.
    pub(super) async fn restore(&self, snapshot: &Snapshot) -> Result<Option<String>, UpError> {
        let api = self.first_api();
        self.load(&snapshot.bytes).await?;
        let public_keys = Exchange::at_root("GET", "/.well-known/jwks.json");
        if self.record.version >= KEYS_SINCE
            && api
                .exchange(&public_keys)
                .await
                .is_ok_and(|answer| answer.status == 200)
        {
            return Ok(None);
        }
        // A server of 1.9 or later does not start while the state lists a key that it lacks.
        let lacking = api
            .get_value("operator/keyring/keys", &Query::default())
            .await?
            .value;
        api.rotate_root_key().await?;
        for id in lacking
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|key| key["KeyID"].as_str())
        {
            api.exchange(&Exchange::new(
                "DELETE",
                &format!("operator/keyring/key/{}?force=true", segment(id)),
            ))
            .await?;
        }
        // It would still find them in the snapshot on its disk.
        self.load(&api.timeout(RESTORES_WITHIN).snapshot().await?)
            .await?;
        Ok(Some("the snapshot has no root keys that work here: its variables are listed, but cannot be read".to_owned()))
    }

    async fn load(&self, snapshot: &[u8]) -> Result<(), SnapshotError> {
        let api = self.first_api().timeout(RESTORES_WITHIN);
        api.restore(snapshot)
            .await
            .map_err(|error| SnapshotError::Refused(self.record.version.clone(), error.into()))?;
        let what = "management access to the snapshot's state";
        Ok(eventually(ANSWERS_WITHIN, LOOK_AGAIN, what, || async {
            match self.get_access().await {
                Ok(()) => PollOutcome::Done(()),
                Err(error) => PollOutcome::NotYet(error.to_string()),
            }
        })
        .await?)
    }

    /// The snapshot has replaced all tokens. This adds ours again, in Nomad's way for a token that was lost.
    async fn get_access(&self) -> Result<(), UpError> {
        let (api, token) = (self.first_api(), self.folder.read_token()?);
        if api.token_self().await.is_err()
            && let Err(ApiError::Status { body, .. }) = api.without_token().acl_bootstrap(Some(token.secret())).await
            // Nomad gives this number only in its message.
            && let Some((_, rest)) = body.split_once("reset index: ")
        {
            let index = rest
                .split(|character: char| !character.is_ascii_digit())
                .next()
                .unwrap_or_default();
            for server in &self.agents {
                let file = format!("{DATA_DIR}/server/acl-bootstrap-reset");
                self.write_file(&server.name, file, index).await?;
            }
        }
        for server in &self.agents {
            self.api(&server.name).stale().token_self().await?;
        }
        Ok(())
    }
}
