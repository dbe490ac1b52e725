//! Records during a run the state of each agent (leader, follower, ready, down) and the deployments, for the
//! HTML report. It does not judge anything: that is done by the scenario's own probes and workloads, which
//! check more often.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::{join_all, join3};
use rehearse_job::JobName;
use rehearse_nomad::client::types::{
    Deployment, DeploymentStatus, Eligibility, NodeStatus, NodeStub,
};
use rehearse_nomad::client::{Api, Query};
use rehearse_nomad::directory::{AgentDirectory, AgentWithApi, MaybeStale};
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll;
use rehearse_nomad::spec::AgentName;
use rehearse_nomad::timeline::{
    AgentStatePeriods, ReportedAgentState, TimelineEventKind, TimelineRecorder, millis,
};
use tokio::task::JoinSet;

/// How often each server is asked for the leader. For most runs, this is more exact than the report can show.
const SERVER_INTERVAL: Duration = Duration::from_millis(250);
/// How often a server is asked for the nodes and deployments.
const NODE_INTERVAL: Duration = Duration::from_millis(500);
/// After this time, a server counts as not answering.
const ANSWER_WITHIN: Duration = Duration::from_millis(400);

/// Tasks that record the states until they are stopped.
pub(super) struct Observer {
    sampler: Sampler,
    task: JoinSet<()>,
}

impl Observer {
    pub(super) fn start(
        agents: &AgentDirectory,
        recorder: &TimelineRecorder,
        with_nodes: bool,
    ) -> Self {
        let sampler = Sampler {
            agents: agents.clone(),
            recorder: recorder.clone(),
            stretches: Arc::default(),
        };
        let mut task = JoinSet::new();
        task.spawn(sampler.clone().run(with_nodes));
        Self { sampler, task }
    }

    /// Stops, and stores the result in the timeline.
    pub(super) fn stop(mut self) {
        self.task.abort_all();
        let seen = std::mem::take(&mut *lock(&self.sampler.stretches));
        let recorder = &self.sampler.recorder;
        recorder.keep_stretches(seen.end(millis(recorder.elapsed())));
    }
}

#[derive(Clone)]
struct Sampler {
    agents: AgentDirectory,
    recorder: TimelineRecorder,
    stretches: Arc<Mutex<AgentStatePeriods>>,
}

impl Sampler {
    async fn run(self, with_nodes: bool) {
        let servers: Vec<_> = self.agents.servers().cloned().collect();
        let mut regions = self.agents.by_region();
        regions.retain(|_| with_nodes);
        let servers = join_all(servers.iter().map(|server| self.sample_server(server)));
        let nodes = join_all(regions.iter().map(|agents| self.sample_nodes(agents)));
        let deployments = join_all(regions.iter().map(|agents| self.record_deployments(agents)));
        join3(servers, nodes, deployments).await;
    }

    async fn sample_server(&self, server: &AgentWithApi) {
        let api = server.api.stale().timeout(ANSWER_WITHIN);
        loop {
            let standing = match api.leader().await {
                Ok(Some(leader)) => match self.agents.at(&leader) {
                    Some(leader) if leader.info.name == server.info.name => {
                        ReportedAgentState::Leader
                    }
                    _ => ReportedAgentState::Follower,
                },
                Ok(None) => ReportedAgentState::NoLeader,
                Err(error) if error.status().is_some() => ReportedAgentState::NoLeader,
                Err(_) => ReportedAgentState::Silent,
            };
            self.record(&server.info.name, standing);
            poll::rest(SERVER_INTERVAL).await;
        }
    }

    async fn sample_nodes(&self, agents: &AgentDirectory) {
        loop {
            let nodes = agents
                .read_or_stale(ANSWER_WITHIN, |api| async move { api.nodes().await })
                .await;
            // If no server answers, the last known states are continued.
            for node in nodes.map(MaybeStale::into_value).unwrap_or_default() {
                self.record(&AgentName(node.name.clone()), node_standing(&node));
            }
            poll::rest(NODE_INTERVAL).await;
        }
    }

    async fn record_deployments(&self, agents: &AgentDirectory) {
        let mut known: BTreeMap<String, DeploymentStatus> = BTreeMap::new();
        let mut is_first = true;
        loop {
            let read = |api: Api| async move {
                let query = Query::default();
                api.get_list::<Deployment>("deployments", &query).await
            };
            // No deployment changes without a leader, and a follower may be behind.
            if let Ok(MaybeStale::Consistent(mut all)) =
                agents.read_or_stale(ANSWER_WITHIN, read).await
            {
                all.sort_by_key(|listed| listed.create_index);
                for deployment in all {
                    let before = known.insert(deployment.id.clone(), deployment.status.clone());
                    // What happened before the run is not an event of the run.
                    if !is_first && before.as_ref() != Some(&deployment.status) {
                        let words = format!(
                            "`{}` version {}: {}",
                            JobName::new(&deployment.namespace, &deployment.job_id).label(),
                            deployment.job_version,
                            deployment.status
                        );
                        self.recorder
                            .record(TimelineEventKind::Deployment, None, words);
                    }
                }
                is_first = false;
            }
            poll::rest(NODE_INTERVAL).await;
        }
    }

    fn record(&self, agent: &AgentName, standing: ReportedAgentState) {
        let at_ms = millis(self.recorder.elapsed());
        lock(&self.stretches).enter(agent, standing, at_ms);
    }
}

fn node_standing(node: &NodeStub) -> ReportedAgentState {
    if node.status != NodeStatus::Ready {
        ReportedAgentState::Down
    } else if node.scheduling_eligibility == Eligibility::Eligible {
        ReportedAgentState::Ready
    } else {
        ReportedAgentState::Ineligible
    }
}
