//! What runs where, before any node is lost.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rehearse_job::JobName;
use rehearse_nomad::client::types::{DesiredStatus, EvalStatus, NodeStatus, NodeStub};
use rehearse_nomad::client::{ApiError, Query, segment};
use rehearse_nomad::lists::tally;

use super::refusal::{self, Refusal};
use super::result::GroupName;
use super::server::{AT_ONCE, SealedServer};
use super::stored::{Doubt, ListedAllocation, Room, Scheduler, StoredJob, StoredNode};

/// The allocations that have room on their nodes.
const LIVE: &str = r#"ClientStatus == "pending" or ClientStatus == "running""#;

#[derive(Default)]
pub(super) struct Census {
    /// Those that are ready, by name.
    pub nodes: Vec<Node>,
    /// By the ID of the allocation.
    pub instances: HashMap<String, Instance>,
    pub groups: BTreeMap<GroupName, Group>,
    /// What each job is called in results.
    pub labels: BTreeMap<JobName, String>,
    /// The IDs of the allocations that are told to stop, and keep their room until a client has stopped them.
    pub stopping: BTreeSet<String>,
    pub unplaced: BTreeMap<GroupName, Refusal>,
    /// The index of the last evaluation that has found no place for something.
    pub last_refusal: u64,
}

#[derive(Default)]
pub(super) struct Node {
    /// Its name, with the start of its ID if another node has the same.
    pub label: String,
    pub stored: StoredNode,
    pub used: Room,
    pub instances: Vec<Instance>,
}

#[derive(Clone)]
pub(super) struct Instance {
    pub job: JobName,
    pub group: GroupName,
    /// Whether the scheduler looks for another node if its own is lost.
    pub moves: bool,
}

#[derive(Default)]
pub(super) struct Group {
    /// How many instances its job asks for.
    pub count: usize,
    pub instances: usize,
    pub scheduler: Scheduler,
    pub doubt: Option<Doubt>,
}

/// Returns the allocations that have room on their nodes.
pub(super) async fn live_allocations(
    server: &SealedServer,
) -> Result<Vec<ListedAllocation>, ApiError> {
    let query = Query::default()
        .param("filter", LIVE)
        .param("resources", "true")
        .param("task_states", "false");
    server.list("allocations", query).await
}

impl Census {
    pub async fn take(server: &SealedServer) -> Result<Self, ApiError> {
        let mut census = Self {
            nodes: read_nodes(server).await?,
            ..Self::default()
        };
        let allocations = live_allocations(server).await?;
        let refused = refusal::read(server).await?;
        let blocked = (refused.iter()).filter(|one| one.status == EvalStatus::Blocked);

        let mut jobs = BTreeSet::from_iter(allocations.iter().map(ListedAllocation::job));
        jobs.extend(blocked.clone().map(refusal::job_of));
        for (name, job) in read_jobs(server, jobs).await? {
            census.add_job(name, &job);
        }

        census.add_allocations(allocations);
        census.unplaced = census.by_group(refusal::latest(blocked));
        census.add_given_up(refusal::latest(refused.iter()));
        census.last_refusal = refused.last().map_or(0, |last| last.create_index);
        Ok(census)
    }

    /// Adds the services that lack instances, but wait for no place since their deployment has failed.
    fn add_given_up(&mut self, refusals: BTreeMap<(JobName, String), Refusal>) {
        for (name, refusal) in self.by_group(refusals) {
            if let Some(group) = self.groups.get(&name)
                && group.scheduler == Scheduler::Service
                && let instances @ 1.. = group.count.saturating_sub(group.instances)
            {
                let refusal = Refusal {
                    instances,
                    ..refusal
                };
                self.unplaced.entry(name).or_insert(refusal);
            }
        }
    }

    fn add_job(&mut self, name: JobName, job: &StoredJob) {
        let label = match job.parent_id.as_str() {
            "" => name.label(),
            parent => JobName::new(&name.namespace, parent).label(),
        };
        for stored in &job.task_groups {
            let name = GroupName {
                job: label.clone(),
                group: stored.name.clone(),
            };
            let group = Group {
                count: if job.stop { 0 } else { stored.count },
                instances: 0,
                scheduler: job.scheduler,
                doubt: stored.doubt(),
            };
            self.groups.insert(name, group);
        }
        self.labels.insert(name, label);
    }

    fn add_allocations(&mut self, allocations: Vec<ListedAllocation>) {
        let ids = self.nodes.iter().map(|node| node.stored.id.clone());
        let positions: HashMap<String, usize> = ids.zip(0..).collect();
        for allocation in allocations {
            let Some(&position) = positions.get(&allocation.node_id) else {
                continue;
            };
            if allocation.desired_status != DesiredStatus::Run {
                self.stopping.insert(allocation.id);
                continue;
            }

            let job = allocation.job();
            let name = self.group_name(&job, &allocation.task_group);
            let group = self.groups.entry(name.clone()).or_default();
            group.instances += 1;
            if allocation.deployment_status.canary {
                group.doubt.get_or_insert(Doubt::Canary);
            }
            let instance = Instance {
                job,
                group: name,
                moves: group.scheduler != Scheduler::System,
            };

            let node = &mut self.nodes[position];
            node.used = node.used + allocation.room();
            node.instances.push(instance.clone());
            self.instances.insert(allocation.id, instance);
        }
    }

    pub fn group_name(&self, job: &JobName, group: &str) -> GroupName {
        GroupName {
            job: self.labels.get(job).cloned().unwrap_or_else(|| job.label()),
            group: group.to_owned(),
        }
    }

    pub fn by_group(
        &self,
        refusals: BTreeMap<(JobName, String), Refusal>,
    ) -> BTreeMap<GroupName, Refusal> {
        let mut all = BTreeMap::<GroupName, Refusal>::new();
        for ((job, group), refusal) in refusals {
            all.entry(self.group_name(&job, &group))
                .and_modify(|earlier| earlier.instances += refusal.instances)
                .or_insert(refusal);
        }
        all
    }

    /// Returns the instances that need another node if these are lost.
    pub fn moving(&self, nodes: &[usize]) -> impl Iterator<Item = &Instance> {
        let instances = nodes.iter().flat_map(|&node| &self.nodes[node].instances);
        instances.filter(|instance| instance.moves)
    }
}

async fn read_nodes(server: &SealedServer) -> Result<Vec<Node>, ApiError> {
    let mut listed: Vec<NodeStub> = server.list("nodes", Query::default()).await?;
    listed.retain(|node| node.status == NodeStatus::Ready);
    listed.sort_by(|one, other| (&one.name, &one.id).cmp(&(&other.name, &other.id)));
    let names = &tally(listed.iter().map(|node| node.name.clone()));

    let read = |listed: NodeStub| async move {
        let path = format!("node/{}", listed.id);
        let stored = server.api().get(&path, &Query::default()).await?.value;
        let label = match names[&listed.name] {
            1 => listed.name,
            _ => format!("{} ({:.8})", listed.name, listed.id),
        };
        Ok(Node {
            label,
            stored,
            ..Node::default()
        })
    };
    let reads = stream::iter(listed).map(read);
    reads.buffered(AT_ONCE).try_collect().await
}

async fn read_jobs(
    server: &SealedServer,
    names: BTreeSet<JobName>,
) -> Result<Vec<(JobName, StoredJob)>, ApiError> {
    let read = |name: JobName| async move {
        let path = format!("job/{}", segment(&name.id));
        match server.api_for(&name).get(&path, &Query::default()).await {
            // Its allocations may outlive a purged job.
            Err(error) if error.status() == Some(404) => Ok((name, StoredJob::default())),
            reply => Ok((name, reply?.value)),
        }
    };
    let reads = stream::iter(names).map(read);
    reads.buffered(AT_ONCE).try_collect().await
}
