//! With `--like`, decides whether production would place a job. It asks all nodes of the inventory, because the twin
//! has only a few of them, and lacks some of their properties. What they answer is no assumption any more.
//!
//! How many instances fit on a node is left to Nomad's scheduler: see `room.rs`.

use rehearse_nomad::client::DEFAULT_NAMESPACE;
use rehearse_nomad::lists::counted;
use rehearse_nomad::lists::{first_few, quoted};
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::twin::{NodeGroup, OriginalCluster, Twin};
use serde_json::Value;

use super::requirement::{NodeRequirement, SHOWN_VALUES, Suitability};
use super::shape::MAX_CLIENTS;
use super::sizes::{canaries, has_distinct_hosts, instances_at_once};
use super::{Assumption, Changes, JobSettingPath, ProductionFacts, queries};
use crate::json::{all_tasks, count, list, text};

/// What production's nodes say to one group of a job.
pub(super) struct Placement<'a> {
    original: &'a OriginalCluster,
    job: &'a Value,
    pub group: &'a Value,
    requirements: Vec<(JobSettingPath, NodeRequirement<'a>)>,
    /// The indexes of the node groups that may meet all requirements before `unmet`.
    pub candidates: Vec<usize>,
    /// Describes the requirements that have ruled out other nodes.
    filters: Vec<String>,
    /// The index of the first requirement that no candidate meets.
    unmet: Option<usize>,
    /// Whether an option of the user has answered a requirement, which is then not among `requirements`.
    is_overridden: bool,
}

/// Records why production would not place a job, and the assumptions that its inventory makes unnecessary.
pub(super) fn check(job: &Value, production: &ProductionFacts, changes: &mut Changes) {
    let Some(original) = production.inventory_for(job) else {
        return;
    };
    check_namespace(job, original, production, changes);

    for placement in Placement::of_job(job, original, production) {
        let mistake = placement
            .unmet_requirement()
            .or_else(|| placement.lack_of_nodes(production));
        let has_mistake = mistake.is_some();
        // A node that was not read may take it.
        if has_mistake && original.unread_clients > 0 {
            continue;
        }
        if let Some((setting_path, why)) = mistake {
            changes.mistake(setting_path, why);
        }

        for (_, requirement) in &placement.requirements {
            if has_mistake || placement.is_certain(requirement) {
                changes.known.extend(requirement.assumption());
            }
        }
        let instances = u64::try_from(count(placement.group)).unwrap_or(u64::MAX);
        changes.known.push(Assumption::Clients(instances));
    }
}

fn check_namespace(
    job: &Value,
    original: &OriginalCluster,
    production: &ProductionFacts,
    changes: &mut Changes,
) {
    let Some(namespaces) = &original.namespaces else {
        return;
    };
    let name = queries::namespace(job);
    let assumption = Assumption::Namespace(name.to_owned());
    let exists = name == DEFAULT_NAMESPACE || namespaces.contains(name);
    if !exists && !assumption.is_confirmed_by(&production.facts) {
        let why = format!(
            "`{}` has no namespace `{name}`, only {}{}",
            original.source,
            first_few(SHOWN_VALUES, namespaces.iter().map(|name| quoted([name]))),
            remedy(assumption.confirmation())
        );
        changes.mistake(JobSettingPath::new("", "namespace"), why);
    }
    changes.known.push(assumption);

    for (setting_path, task) in all_tasks(job) {
        let driver = text(task, "Driver");
        if !original.allows_driver(name, driver) {
            let source = &original.source;
            let why = format!("the namespace `{name}` of `{source}` forbids the driver `{driver}`");
            changes.mistake(setting_path.join("driver"), why);
        }
    }
}

fn remedy(fact: Option<String>) -> String {
    let advice = |fact: String| {
        format!(
            ". If that will change, add {}",
            UserOption::Fact.with_quoted(fact)
        )
    };
    fact.map(advice).unwrap_or_default()
}

impl ProductionFacts {
    /// Returns the inventory, unless the job also runs in regions that it does not cover.
    pub(super) fn inventory_for(&self, job: &Value) -> Option<&OriginalCluster> {
        let original = self.original.as_deref();
        original.filter(|_| !job["Multiregion"].is_object())
    }

    /// Returns whether an option of the user has answered a requirement. That wins over the inventory.
    fn overrides(&self, requirement: &NodeRequirement<'_>) -> bool {
        if let NodeRequirement::HostVolume { name, .. } = requirement
            && self.volume_clients.contains_key(*name)
        {
            return true;
        }
        let setting = requirement.setting();
        let assumption = requirement.assumption();
        setting.is_some_and(|key| self.agent_keys.contains(&key))
            || assumption.is_some_and(|fact| fact.is_confirmed_by(&self.facts))
    }

    /// Asks a twin for the clients on which a job can run, and for at least `least` of them if production has as many.
    pub fn ask_for_clients(&self, job: &Value, least: usize, twin: &mut Twin) {
        let Some(original) = &self.original else {
            return;
        };
        for placement in Placement::of_job(job, original, self) {
            let mut clients = least;
            if placement.why_one_per_node().is_some() {
                let wanted = placement.instances().min(usize::from(MAX_CLIENTS));
                clients = clients.max(wanted);
            }
            twin.need(placement.candidates, clients);
        }
    }
}

impl<'a> Placement<'a> {
    pub fn of_job(
        job: &'a Value,
        original: &'a OriginalCluster,
        production: &ProductionFacts,
    ) -> Vec<Self> {
        let mut all = Vec::new();
        for group in list(job, "TaskGroups") {
            if count(group) == 0 {
                continue;
            }
            let mut requirements = NodeRequirement::of_group(job, group);
            let written = requirements.len();
            requirements.retain(|(_, requirement)| !production.overrides(requirement));
            let mut placement = Self {
                original,
                job,
                group,
                is_overridden: requirements.len() < written,
                requirements,
                candidates: (0..original.groups.len()).collect(),
                filters: Vec::new(),
                unmet: None,
            };
            placement.filter_nodes();
            all.push(placement);
        }
        all
    }

    fn filter_nodes(&mut self) {
        for (index, (_, requirement)) in self.requirements.iter().enumerate() {
            let mut left = self.candidates.clone();
            left.retain(|at| {
                requirement.suitability(&self.original.groups[*at]) != Suitability::Unsuitable
            });
            if left.is_empty() {
                self.unmet = Some(index);
                return;
            }
            if left.len() < self.candidates.len() {
                self.filters.push(requirement.to_string());
            }
            self.candidates = left;
        }
    }

    pub fn nodes(&self) -> impl Iterator<Item = &NodeGroup> {
        self.candidates.iter().map(|at| &self.original.groups[*at])
    }

    /// Returns whether the candidates are known to be the nodes that can take the group, and no others. An inventory
    /// lacks their drivers only if it has nothing but their configuration.
    pub fn is_exact(&self) -> bool {
        let is_met = |(_, requirement): &(_, NodeRequirement<'_>)| {
            let is_suitable = |nodes| requirement.suitability(nodes) == Suitability::Suitable;
            matches!(requirement, NodeRequirement::Driver(_)) || self.nodes().all(is_suitable)
        };
        !self.is_overridden
            && self.unmet.is_none()
            && self.original.unread_clients == 0
            && self.requirements.iter().all(is_met)
    }

    /// Returns whether no node takes the group, so that its job is not registered.
    pub(crate) fn is_impossible(&self) -> bool {
        self.unmet.is_some() && self.original.unread_clients == 0
    }

    fn is_certain(&self, requirement: &NodeRequirement<'_>) -> bool {
        self.nodes()
            .any(|nodes| requirement.suitability(nodes) == Suitability::Suitable)
    }

    /// Returns the candidates as the subject of a sentence, e.g. ``its nodes with the driver `docker` ``.
    fn describe_nodes(&self) -> String {
        if self.filters.is_empty() {
            return "its nodes".to_owned();
        }
        format!("its nodes with {}", self.filters.join(" and "))
    }

    fn unmet_requirement(&self) -> Option<(JobSettingPath, String)> {
        let (setting_path, requirement) = &self.requirements[self.unmet?];
        let source = &self.original.source;
        if self.candidates.is_empty() {
            return Some((
                JobSettingPath::default(),
                format!("`{source}` has no clients"),
            ));
        }
        let subject = match setting_path.owner() {
            "" => "the job".to_owned(),
            _ => format!("the group `{}`", text(self.group, "Name")),
        };
        let extent = match requirement {
            NodeRequirement::Resource(..) => " for its tasks together",
            _ => "",
        };
        let why = format!(
            "no node of `{source}` takes {subject}, which needs {requirement}{extent}: {} {}{}",
            self.describe_nodes(),
            requirement.describe_offer(&Vec::from_iter(self.nodes())),
            remedy(
                requirement
                    .assumption()
                    .and_then(|fact| fact.confirmation())
            )
        );
        Some((setting_path.clone(), why))
    }

    fn instances(&self) -> usize {
        instances_at_once(self.job, self.group)
    }

    fn why_one_per_node(&self) -> Option<String> {
        if has_distinct_hosts(self.job, self.group) {
            return Some("`distinct_hosts`".to_owned());
        }
        let mut ports = list(&self.group["Networks"][0], "ReservedPorts").iter();
        let port = ports.find(|port| port["IgnoreCollision"] != true)?;
        Some(format!("the static port {}", port["Value"]))
    }

    /// Finds a group that needs a node for each instance. A twin lowers its count, so no scheduler would see that.
    fn lack_of_nodes(&self, production: &ProductionFacts) -> Option<(JobSettingPath, String)> {
        let limit = self.why_one_per_node()?;
        let room: usize = self.nodes().map(|nodes| nodes.size).sum();
        let fact = format!("instances={}", self.instances());
        if room >= self.instances() || production.facts.contains(&fact) {
            return None;
        }

        let name = text(self.group, "Name");
        let mut wanted = counted(count(self.group), "instance");
        let mut setting_path = JobSettingPath::new(name, "count");
        if room >= count(self.group) {
            wanted += &format!(" and `canary = {}`", canaries(self.group));
            let is_inherited = canaries(self.job) == canaries(self.group);
            let owner = if is_inherited { "" } else { name };
            setting_path = JobSettingPath::new(owner, "update.canary");
        }
        let why = format!(
            "`{}` cannot place {wanted} of the group `{name}`: {} have room for {room} (one on each node, because of {limit}){}",
            self.original.source,
            self.describe_nodes(),
            remedy(Some(fact))
        );
        Some((setting_path, why))
    }
}
