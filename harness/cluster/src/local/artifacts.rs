//! Lets the `artifact` blocks of a closed cluster download. A client cannot do that itself, because its way out would
//! also be that of its tasks. So this machine downloads each file, and one more container serves it to the clients.

use std::time::Duration;

use rehearse_nomad::poll::{PollOutcome, eventually};
use rehearse_tools::artifacts::{FOLDER, PORT, READY};
use reqwest::Url;
use reqwest::redirect::Policy;
use sha2::{Digest as _, Sha256};

use super::LocalCluster;
use super::tool::log_end;
use crate::docker::{ContainerPlan, NetworkAttachment, archive, labels};
use crate::engine::AGENT_USER;
use crate::engine::release::ReleaseClient;

type Error = Box<dyn std::error::Error + Send + Sync>;

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);
const LOOK_AGAIN: Duration = Duration::from_millis(50);
const BYTES_MAX: usize = 1 << 30;
/// The parameters of an address that are for Nomad, and not for the server.
const OPTIONS: [&str; 3] = ["archive", "checksum", "filename"];

/// Returns the address of the file, and Nomad's options. Returns `None` unless it is a plain download from outside of the
/// cluster.
fn parse(source: &str) -> Option<(Url, Vec<(String, String)>)> {
    let url = Url::parse(source).ok()?;
    let host = url.host_str()?;
    let is_inside = host == "localhost" || host.starts_with("127.") || host.ends_with(".consul");
    let is_plain = !source.contains("${") && !url.path().contains("//");
    if !["http", "https"].contains(&url.scheme()) || is_inside || !is_plain {
        return None;
    }
    Some(split_options(url))
}

fn split_options(mut url: Url) -> (Url, Vec<(String, String)>) {
    let (options, others): (Vec<_>, Vec<_>) = url
        .query_pairs()
        .into_owned()
        .partition(|(name, _)| OPTIONS.contains(&name.as_str()));
    // A signed address must stay exactly as it is.
    if !options.is_empty() {
        set_query(&mut url, &others);
    }
    (url, options)
}

fn set_query(url: &mut Url, pairs: &[(String, String)]) {
    url.set_query(None);
    if !pairs.is_empty() {
        url.query_pairs_mut().extend_pairs(pairs);
    }
}

impl LocalCluster {
    /// Downloads the source of an artifact, and returns the source at which clients find it. Returns `None` for a kind of
    /// source that only Nomad can get.
    pub async fn provide_artifact(&self, source: &str) -> Result<Option<String>, Error> {
        let Some((url, _)) = parse(source) else {
            return Ok(None);
        };
        let fetcher =
            ReleaseClient::with_redirects(ANSWERS_WITHIN, ANSWERS_WITHIN, Policy::default)?;
        let content = fetcher.get_small(url.as_str(), BYTES_MAX).await?;
        self.serve_artifact(source, &content).await.map(Some)
    }

    /// Returns whether [`Self::serve_artifact`] works on this cluster.
    pub fn can_serve_artifacts(&self) -> bool {
        let has_containers = self.docker.processes().is_none();
        has_containers && self.record.tools.is_some() && self.record.spec.adoption.is_none()
    }

    /// Serves this content in place of the URL `source`, and returns the source at which clients find it.
    pub async fn serve_artifact(&self, source: &str, content: &[u8]) -> Result<String, Error> {
        let (url, options) = split_options(Url::parse(source)?);
        // Other users of this machine can reach the server, but cannot guess this. Two versions of a job may get
        // different content for one URL.
        let digest = Sha256::new_with_prefix(format!("{} {url} ", self.record.run));
        let key = hex::encode(digest.chain_update(content).finalize());
        let server = self.start_artifact_server().await?;
        let path = format!("{FOLDER}/{key}");
        let tar = archive::of_files(AGENT_USER, 0o600, [(path.as_str(), content)]);
        self.docker.upload(&server, tar).await?;
        let name = url.path().rsplit('/').next().unwrap_or_default();
        let address = self.record.subnet.responder();
        let mut inside = Url::parse(&format!("http://{address}:{PORT}/{key}/{name}"))?;
        set_query(&mut inside, &options);
        Ok(inside.into())
    }

    /// Returns the name of its container. It has the address of the one that simulates AWS: such clusters download nothing.
    async fn start_artifact_server(&self) -> Result<String, Error> {
        static STARTING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let _alone = STARTING.lock().await;
        // Names of agents never contain a full stop.
        let name = format!("rehearse-{}.artifacts", self.record.spec.name);
        if self.runs(&name).await {
            return Ok(name);
        }
        if self.docker.container(&name).await.is_err() {
            let tools = self.record.tools.as_ref();
            let tools = tools.ok_or("no image here contains the server for artifacts")?;
            let mut of_cluster = self.common_of(&self.agents[0].name).await?.labels;
            of_cluster.retain(|key, _| ![labels::AGENT, labels::ENGINE].contains(&key.as_str()));
            let plan = ContainerPlan {
                network: NetworkAttachment::Network {
                    id: self.network().await?,
                    address: self.record.subnet.responder(),
                    link_local: None,
                },
                ..tools.helper(name.clone(), "artifacts", &of_cluster, &["artifacts"])
            };
            self.docker.create_container(&plan).await?;
        }
        self.docker.start_container(&name).await?;
        let what = "the server for artifacts";
        eventually(ANSWERS_WITHIN, LOOK_AGAIN, what, || async {
            match log_end(self.docker.as_ref(), &name).await {
                log if log.contains(READY) => PollOutcome::Done(()),
                log => PollOutcome::NotYet(log),
            }
        })
        .await?;
        Ok(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_downloads_are_taken_over_and_nomad_keeps_its_options() {
        let (url, options) = parse("https://a.test/b.zip?v=1&checksum=md5:0a").unwrap();
        assert_eq!(url.as_str(), "https://a.test/b.zip?v=1");
        assert_eq!(options, [("checksum".to_owned(), "md5:0a".to_owned())]);
        for source in [
            "git::https://a.test/b",
            "s3://bucket/b",
            "a.test/b",
            "https://a.test/b.zip//folder",
            "https://a.test/${meta.file}",
            "http://127.0.0.1:8500/v1/kv/a",
            "http://files.service.consul/a",
        ] {
            assert_eq!(parse(source), None, "{source}");
        }
    }
}
