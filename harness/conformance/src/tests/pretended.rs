//! Runs laws on clusters that only pretend to be Nomad: no law may be kept because nothing happens.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::join_all;
use rehearse_nomad::client::{Api, ApiConfig};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::spec::{AgentName, Arch, Role};
use rehearse_nomad::target::{
    AgentInfo, AgentState, Capability, ControlError, EngineInfo, Shutdown, Target,
};
use rehearse_nomad::tls::CertificateAuthority;
use semver::Version;
use serde_json::json;
use tokio::net::TcpListener;

use super::case;
use crate::fixture::Fixture;
use crate::{CaseVerdict, ConformanceOptions, ConformanceResult, cases, check};

const VERSION: Version = Version::new(1, 11, 3);

/// A server and a client with the same address.
struct Pretended {
    agents: Vec<AgentInfo>,
    engine: EngineInfo,
    capabilities: BTreeSet<Capability>,
    authority: String,
    /// How often the server is still reported as running, and not as ended.
    reports_running: AtomicUsize,
}

impl Pretended {
    fn at(api_addr: &str) -> Self {
        let agent = |role| AgentInfo {
            name: AgentName(format!("{role}-1")),
            role,
            region: None,
            address: Ipv4Addr::LOCALHOST,
            arch: Arch::Amd64,
            emulated: false,
            api_addr: api_addr.to_owned(),
        };
        let authority =
            CertificateAuthority::new("global", time::OffsetDateTime::now_utc()).unwrap();
        Self {
            agents: vec![agent(Role::Server), agent(Role::Client)],
            engine: EngineInfo::default(),
            capabilities: BTreeSet::new(),
            authority: authority.pair().certificate.clone(),
            reports_running: AtomicUsize::new(usize::MAX),
        }
    }

    /// Returns a cluster that answers with this body while `alive` is true, and then drops all connections.
    async fn answering(
        body: &'static str,
        alive: impl Fn(&str) -> bool + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let alive = Arc::new(alive);
        let answer = move |uri: axum::http::Uri| async move {
            assert!(
                alive(uri.path()),
                "this ends the connection without a response"
            );
            body
        };
        let router = axum::Router::new().fallback(answer);
        tokio::spawn(async move { axum::serve(listener, router).await });
        Self::at(&address)
    }

    fn options(&self) -> ConformanceOptions {
        ConformanceOptions {
            authority: self.authority.clone(),
            parallel: 1,
            ..ConformanceOptions::default()
        }
    }

    /// Returns the laws that it keeps. Those that wait for something never get it.
    async fn keeps(&self) -> BTreeSet<&'static str> {
        let mut kept = BTreeSet::new();
        for some in cases().chunks(100) {
            let checks = some.iter().map(|case| async {
                let (agents, scale) = (AgentDirectory::of(self), self.engine.time_scale);
                let fixture = Fixture::new(agents, VERSION, &self.options(), scale, "x".to_owned());
                let is_expected = KEPT_BY_ANY_SUCCESS.contains(&case.name);
                let limit = Duration::from_secs(if is_expected { 60 } else { 1 });
                let checked = tokio::time::timeout(limit, (case.check)(&fixture));
                matches!(checked.await, Ok(Ok(()))).then_some(case.name)
            });
            kept.extend(join_all(checks).await.into_iter().flatten());
        }
        kept
    }
}

#[async_trait::async_trait]
impl Target for Pretended {
    fn name(&self) -> &str {
        "pretended"
    }
    fn engine(&self) -> &EngineInfo {
        &self.engine
    }
    fn agents(&self) -> &[AgentInfo] {
        &self.agents
    }
    fn capabilities(&self) -> &BTreeSet<Capability> {
        &self.capabilities
    }
    fn api(&self, _: &AgentName) -> Api {
        let config = ApiConfig {
            addr: self.agents[0].api_addr.clone(),
            ca_pem: self.authority.clone(),
            cert_pem: String::new(),
            key_pem: String::new(),
            token: None,
        };
        Api::new(config).unwrap()
    }
    async fn state(&self, agent: &AgentName) -> Result<AgentState, ControlError> {
        let is_server = *agent == self.agents[0].name;
        if is_server && self.reports_running.fetch_sub(1, Ordering::SeqCst) == 0 {
            self.reports_running.store(0, Ordering::SeqCst);
            return Ok(CRASHED);
        }
        Ok(AgentState::Running)
    }
    async fn kill(&self, _: &AgentName) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn stop(&self, _: &AgentName, _: Shutdown) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn start(&self, _: &AgentName) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn pause(&self, _: &AgentName) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn resume(&self, _: &AgentName) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn isolate(&self, _: &AgentName, _: &[AgentName]) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn heal(&self, _: &AgentName) -> Result<(), ControlError> {
        unreachable!()
    }
    async fn network_state(&self, _: &AgentName) -> Result<String, ControlError> {
        unreachable!()
    }
    async fn logs(&self, _: &AgentName, _: usize) -> Result<String, ControlError> {
        unreachable!()
    }
}

const CRASHED: AgentState = AgentState::Exited {
    code: 2,
    oom_killed: false,
};

#[tokio::test]
async fn no_law_is_kept_by_a_closed_port() {
    // It is bound, so that no other test gets it, but does not listen.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let closed = Pretended::at(&format!("https://{}", socket.local_addr().unwrap()));
    assert_eq!(closed.keeps().await, BTreeSet::new());
}

/// The laws that require nothing but a success, or that something is absent.
const KEPT_BY_ANY_SUCCESS: &[&str] = &[
    "a_bearer_token_is_accepted",
    "an_old_index_is_answered_at_once",
    "index_0_is_answered_at_once",
    "status_needs_no_token",
    "status_returns_no_index",
    "stopping_an_unknown_job_is_not_an_error",
];

#[tokio::test]
async fn an_empty_success_keeps_only_the_laws_that_require_nothing_else() {
    let mut kept = BTreeSet::new();
    for body in ["null", "{}"] {
        kept.extend(Pretended::answering(body, |_| true).await.keeps().await);
    }
    assert_eq!(Vec::from_iter(kept), KEPT_BY_ANY_SUCCESS);
}

#[tokio::test]
async fn after_an_agent_has_ended_laws_are_neither_kept_nor_broken() {
    let crashed = std::sync::atomic::AtomicBool::new(false);
    let alive = move |path: &str| {
        let crashes = path == "/v1/regions";
        !(crashed.fetch_or(crashes, Ordering::SeqCst) || crashes)
    };
    let cluster = Pretended::answering("[]", alive).await;
    // As with Docker, the end is reported some time after the port has closed.
    cluster.reports_running.store(3, Ordering::SeqCst);
    let laws = [
        "index_0_is_answered_at_once",
        "a_wrong_method_is_405",
        "the_regions_are_listed",
        "status_needs_no_token",
    ];
    let (laws, options) = (laws.map(case), cluster.options());
    let ended = check(&cluster, &laws, &VERSION, &options, |_| {}).await;
    let ended = ended.expect_err("the server has ended");
    assert_eq!(
        ended.agent,
        Some((AgentName("server-1".to_owned()), CRASHED))
    );
    let counts = ended.checked.counts();
    assert_eq!((counts.kept, counts.broken), (1, 1));
    let unchecked: Vec<_> = ended.unchecked.iter().map(|case| case.name).collect();
    assert_eq!(unchecked, [laws[2].name, laws[3].name]);
}

#[tokio::test]
async fn a_law_about_a_second_server_does_not_apply_to_a_single_one() {
    let cluster = Pretended::answering("[]", |_| true).await;
    let laws = [case("joining_a_member_again_joins_one")];
    let score = check(&cluster, &laws, &VERSION, &cluster.options(), |_| {}).await;
    let score = score.expect("no agent has ended");
    let why = "only with more than one server".to_owned();
    assert_eq!(score.outcomes[0].kept, CaseVerdict::Exempt { why });
}

/// Checks a law on a cluster of this version, in which a batch job has ended and has this version of its own.
async fn with_ended_batch_job(law: &str, version: &str, job_version: u64) -> ConformanceResult {
    let answer = move |uri: axum::http::Uri| async move {
        let body = if uri.path().ends_with("/allocations") {
            json!([{ "ClientStatus": "complete" }])
        } else {
            // The job, each reply to a write, and each evaluation.
            json!({
                "Version": job_version, "EvalID": "e",
                "Status": "complete", "Type": "batch", "TriggeredBy": "job-deregister",
            })
        };
        body.to_string()
    };
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
    let cluster = Pretended::at(&format!("http://{}", listener.local_addr().unwrap()));
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());

    let (agents, scale) = (AgentDirectory::of(&cluster), cluster.engine.time_scale);
    let version = version.parse().unwrap();
    let fixture = Fixture::new(agents, version, &cluster.options(), scale, "x".to_owned());
    (case(law).check)(&fixture).await
}

#[tokio::test]
async fn a_batch_job_that_gets_a_new_version_is_named_as_a_known_bug() {
    let law = "registering_the_same_batch_job_runs_nothing";
    let failure = with_ended_batch_job(law, "2.1.1", 1).await.unwrap_err();
    assert_eq!(
        failure.seen,
        "a known bug of Nomad from 2.1.0 on: a finished batch job runs again when it is submitted again unchanged"
    );
    assert_eq!(with_ended_batch_job(law, "2.1.1", 0).await, Ok(()));
}

#[tokio::test]
async fn a_deregistration_has_the_type_of_its_job_only_from_2_1_on() {
    let law = "a_deregistration_is_an_evaluation";
    assert_eq!(with_ended_batch_job(law, "2.1.0", 0).await, Ok(()));
    assert!(with_ended_batch_job(law, "2.0.7", 0).await.is_err());
}
