//! Tests with complete servers in one process, which start from their configuration files.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::http::Request;
use bytes::Bytes;
use http_body_util::BodyExt;
use rehearse_jobspec::clock;
use rehearse_tools::connection::Tls;

use super::{Server, node_id};
use crate::config::{self, AgentConfig};
use crate::consensus::Consensus;
use crate::http::AgentInfo;
use crate::rpc::Pool;
use crate::rpc::trial::Authority;
use crate::test_ports::free_port;

const TIMEOUT: Duration = Duration::from_secs(20);
const KEY: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
const OTHER_KEY: &str = "HwECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

/// The folder, the authority and the ports of a cluster.
struct TestCluster {
    authority: Authority,
    folder: tempfile::TempDir,
    ports: Vec<[u16; 3]>,
}

impl TestCluster {
    fn new(servers: usize) -> Self {
        Self {
            authority: Authority::new(),
            folder: tempfile::tempdir().unwrap(),
            ports: (0..servers)
                .map(|_| [(); 3].map(|()| free_port()))
                .collect(),
        }
    }

    fn config(&self, n: usize, key: &str) -> AgentConfig {
        let name = format!("server-{}", n + 1);
        let names = ["server.global.nomad", "localhost"];
        let tls = self.authority.settings(&name, &names);
        let [http, rpc, serf] = self.ports[n];
        let join: Vec<String> = self
            .ports
            .iter()
            .map(|p| format!("\"127.0.0.1:{}\"", p[2]))
            .collect();
        let text = format!(
            r#"
name = "{name}"
data_dir = "{folder}/{name}"
bind_addr = "127.0.0.1"
ports {{ http = {http} rpc = {rpc} serf = {serf} }}
advertise {{ http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }}
server {{
  enabled = true
  bootstrap_expect = {expect}
  encrypt = "{key}"
  server_join {{ retry_join = [{join}] }}
}}
tls {{
  http = true
  rpc = true
  verify_server_hostname = true
  verify_https_client = true
  ca_file = "{ca}"
  cert_file = "{cert}"
  key_file = "{private}"
}}
"#,
            folder = self.folder.path().display(),
            expect = self.ports.len(),
            join = join.join(", "),
            ca = tls.ca_file.display(),
            cert = tls.cert_file.display(),
            private = tls.key_file.display(),
        );
        let file = self.folder.path().join(format!("{name}.hcl"));
        std::fs::write(&file, text).unwrap();
        config::load(&[file]).unwrap()
    }

    async fn start(&self, n: usize, key: &str) -> Server {
        let config = self.config(n, key);
        let tls = Arc::new(Tls::load(config.tls.clone()).unwrap());
        let pool = Pool::new(Some(Arc::clone(&tls)));
        let info = AgentInfo {
            name: config.name.clone(),
            region: config.region.clone(),
            datacenter: config.datacenter.clone(),
            version: rehearse_jobspec::version::followed().to_string(),
            rpc_addr: config.advertise.rpc,
            bootstrap_expect: 3,
            config: serde_json::Value::Null,
            inert: Vec::new(),
            gossip_encrypted: true,
        };
        let options = config.server.clone().unwrap();
        Server::start(&config, &options, info, pool, Some(tls))
            .await
            .unwrap()
    }

    fn http(&self, n: usize) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], self.ports[n][0]))
    }

    /// Sends a request to a server's HTTPS port, with a client certificate of the cluster.
    async fn get(&self, n: usize, path: &str) -> String {
        self.send(n, "GET", path, String::new()).await
    }

    async fn send(&self, n: usize, method: &str, path: &str, body: String) -> String {
        let settings = self.authority.settings("cli", &["cli.global.nomad"]);
        let pool = Pool::new(Some(Arc::new(Tls::load(settings).unwrap())));
        let request = Request::builder().method(method).uri(path);
        let request = request.body(Bytes::from(body)).unwrap();
        let reply = pool.call(self.http(n), request).await.unwrap();
        let body = reply.into_body().collect().await.unwrap().to_bytes();
        String::from_utf8(body.to_vec()).unwrap()
    }
}

/// Waits until all servers know the same leader.
async fn agreed_leader(servers: &[Server]) -> SocketAddr {
    let look = async {
        loop {
            let known: Vec<_> = servers
                .iter()
                .map(|s| s.replica.leadership().borrow().leader)
                .collect();
            let serves = servers
                .iter()
                .any(|s| s.replica.leadership().borrow().is_self);
            if let Some(Some(first)) = known.first() {
                if serves && known.iter().all(|k| *k == Some(*first)) {
                    return *first;
                }
            }
            clock::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, look)
        .await
        .expect("one leader")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_servers_form_a_cluster_and_all_of_them_answer_requests() {
    let cluster = TestCluster::new(3);
    let mut servers = Vec::new();
    for n in 0..3 {
        servers.push(cluster.start(n, KEY).await);
    }
    let leader = agreed_leader(&servers).await;
    for (n, server) in servers.iter().enumerate() {
        assert_eq!(
            cluster.get(n, "/v1/status/leader").await,
            format!("\"{leader}\"")
        );
        let peers = server.replica.peers();
        let mut names: Vec<_> = peers.iter().map(|p| p.name.as_str()).collect();
        names.sort_unstable();
        assert_eq!(
            names,
            ["server-1.global", "server-2.global", "server-3.global"]
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_the_expected_number_of_servers_there_is_no_cluster() {
    let cluster = TestCluster::new(3);
    let mut servers = vec![
        cluster.start(0, KEY).await,
        cluster.start(1, KEY).await,
        cluster.start(2, OTHER_KEY).await,
    ];
    let mut members = servers[0].replica.members();
    let both = async {
        while members.len() < 2 {
            clock::sleep(Duration::from_millis(20)).await;
            members = servers[0].replica.members();
        }
    };
    tokio::time::timeout(TIMEOUT, both)
        .await
        .expect("two members");
    // Several times as long as the third server needs below.
    clock::sleep(Duration::from_secs(2)).await;
    for server in &servers {
        assert!(!server.replica.is_configured().await);
    }
    servers.pop().unwrap().replica.shut_down().await;
    // If the file exists, it is used, and not the configuration.
    let keyring = cluster.folder.path().join("server-3/server/serf.keyring");
    std::fs::remove_file(keyring).unwrap();
    let started = tokio::time::timeout(TIMEOUT, async {
        // Its ports and files are free after its tasks have ended.
        let data = cluster.folder.path().join("server-3/server/raft");
        while crate::raft::Store::open(&data).is_err() {
            clock::sleep(Duration::from_millis(20)).await;
        }
        cluster.start(2, KEY).await
    });
    servers.push(started.await.expect("started again"));
    agreed_leader(&servers).await;
}

#[test]
fn the_id_of_a_server_is_kept_and_a_damaged_one_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let path: PathBuf = folder.path().join("server");
    let id = node_id(&path).unwrap();
    assert_eq!(node_id(&path).unwrap(), id);
    std::fs::write(path.join("node-id"), "what").unwrap();
    let problem = node_id(&path).unwrap_err().to_string();
    assert!(
        problem.contains("node-id") && problem.contains("what"),
        "{problem}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_request_rotates_the_gossip_key_on_all_servers() {
    let cluster = TestCluster::new(3);
    let mut servers = Vec::new();
    for n in 0..3 {
        servers.push(cluster.start(n, KEY).await);
    }
    agreed_leader(&servers).await;
    let all = async {
        while servers
            .iter()
            .any(|server| server.replica.members().len() < 3)
        {
            clock::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, all)
        .await
        .expect("all members");
    let key = |key: &str| serde_json::json!({ "Key": key }).to_string();
    for (operation, body) in [
        ("install", key(OTHER_KEY)),
        ("use", key(OTHER_KEY)),
        ("remove", key(KEY)),
    ] {
        let path = format!("/v1/agent/keyring/{operation}");
        let answer = cluster.send(1, "PUT", &path, body).await;
        let answer: serde_json::Value = serde_json::from_str(&answer).unwrap();
        assert_eq!(answer["NumNodes"], 3, "{operation}");
    }
    let answer = cluster.get(0, "/v1/agent/keyring/list").await;
    let answer: serde_json::Value = serde_json::from_str(&answer).unwrap();
    assert_eq!(answer["Keys"], serde_json::json!({ OTHER_KEY: 3 }));
    for n in 1..=3 {
        let file = cluster
            .folder
            .path()
            .join(format!("server-{n}/server/serf.keyring"));
        let text = std::fs::read_to_string(file).unwrap();
        assert_eq!(text, format!("[\"{OTHER_KEY}\"]"));
    }
    let answer = cluster
        .send(2, "PUT", "/v1/agent/keyring/remove", key(OTHER_KEY))
        .await;
    assert_eq!(answer, "3/3 nodes reported failure");
}
