//! Tests of the plan's decisions, on three servers and three clients.

use rehearse_nomad::client::types::{AllocStub, ClientStatus, DesiredStatus};

use super::*;
use crate::live_runs::protected;

/// A job's namespace and ID, its type, and the numbers of its clients.
type Placed<'a> = (&'a str, &'a str, &'a [u16]);

fn census(jobs: &[Placed<'_>]) -> ExistingJobs {
    let mut existing_jobs = ExistingJobs::default();
    for &(name, kind, clients) in jobs {
        let (namespace, id) = name.split_once('/').unwrap();
        let name = JobName {
            namespace: namespace.to_owned(),
            id: id.to_owned(),
        };
        let counted = existing_jobs.jobs.entry(name).or_default();
        kind.clone_into(&mut counted.job.job_type);
        for number in clients {
            counted.allocations.push(AllocStub {
                node_name: format!("client-{number}"),
                desired_status: DesiredStatus::Run,
                client_status: ClientStatus::Running,
                ..AllocStub::default()
            });
        }
    }
    existing_jobs
}

fn reach(steps: &str, avoided: BTreeSet<AgentName>) -> Reach {
    let text = format!(
        "scenario \"t\" {{\ndescription = \"a\"\nsubmit {{ job = builtin.whoami }}\n{steps}\n}}"
    );
    let scenario =
        rehearse_scenario::scenario::read("t.hcl", &text, None, &Default::default()).unwrap();
    let names = |role| Vec::from_iter((1..=3).map(|number| AgentName::new(role, number)));
    let agents = Agents {
        servers: names(Role::Server),
        clients: names(Role::Client),
        nodes: names(Role::Client),
        own_nodes: names(Role::Client),
        avoided,
        ..Agents::default()
    };
    Reach::of(&scenario.steps, agents)
}

/// A cluster with other people's jobs.
struct Cluster {
    abilities: MachineCapabilities,
    others: ExistingJobs,
    spared: BTreeSet<AgentName>,
    without_sticky_disk: BTreeSet<JobName>,
}

impl Cluster {
    fn new(jobs: &[Placed<'_>], is_named: bool) -> Self {
        let others = census(jobs);
        Self {
            abilities: MachineCapabilities::default(),
            spared: protected::nodes(&others, is_named),
            without_sticky_disk: others.jobs.keys().cloned().collect(),
            others,
        }
    }

    fn risk(&self, steps: &str) -> ScenarioRisk<'_> {
        ScenarioRisk {
            reach: reach(steps, self.spared.clone()),
            abilities: &self.abilities,
            settings: &[],
            others: &self.others,
            spared: &self.spared,
            without_sticky_disk: &self.without_sticky_disk,
            lever: None,
            can_spare_server: true,
        }
    }
}

const CLIENT_LOSS: &str = r#"inject "kill" { on = node_running("whoami") }"#;

#[test]
fn no_fault_that_may_be_final_costs_the_majority() {
    use LeverFault::{Reboot, Stop, Terminate};

    let mut cluster = Cluster::new(&[], true);
    for (lever, agent, can_spare_server, is_in_group, is_forbidden) in [
        (Terminate, "server-1", false, false, true),
        (Terminate, "server-1", true, false, false),
        (Terminate, "client-1", false, false, false),
        (Stop, "server-1", false, true, true),
        (Stop, "server-1", false, false, false),
        (Reboot, "server-1", false, true, false),
    ] {
        cluster.abilities.why_machines_stay_on = is_in_group.then(|| "a group".to_owned());
        let risk = ScenarioRisk {
            lever: Some(lever),
            can_spare_server,
            ..cluster.risk(&format!("inject \"stop\" {{ on = \"{agent}\" }}"))
        };
        let why = risk.why_forbidden();
        assert_eq!(why.is_some(), is_forbidden, "{:?}", risk.sentences());
    }
}

#[test]
fn without_names_only_a_node_with_nothing_but_system_jobs_is_hit() {
    let jobs: [Placed<'_>; 4] = [
        ("team/logs", "system", &[1, 2, 3]),
        ("team/db", "service", &[1]),
        ("team/once", "batch", &[3]),
        ("team/queue", "service", &[2]),
    ];
    let cluster = Cluster::new(&jobs[..3], false);
    let risk = cluster.risk(CLIENT_LOSS);
    assert_eq!(risk.why_drastic(), None);
    assert_eq!(risk.sentences()[0], "It kills the agent on client-2.");
    assert!(
        cluster
            .risk(r#"drain { on = "client-3" }"#)
            .why_drastic()
            .is_some()
    );

    let full = Cluster::new(&jobs, false);
    assert!(full.risk(CLIENT_LOSS).why_drastic().is_some());
    assert_eq!(
        full.risk(r#"inject "pause" { on = leader }"#).why_drastic(),
        None
    );
}

#[test]
fn without_names_the_only_instance_of_a_system_job_is_not_hit() {
    let cluster = Cluster::new(
        &[
            ("team/db", "service", &[1, 2]),
            ("team/ingress", "system", &[3]),
        ],
        false,
    );
    assert!(
        cluster
            .risk(r#"drain { on = "client-3" }"#)
            .why_drastic()
            .is_some()
    );
}

#[test]
fn a_health_check_that_could_not_be_read_counts_as_a_balancers() {
    let mut cluster = Cluster::new(&[("team/logs", "system", &[1, 2, 3])], false);
    for (follows_balancer, is_drastic) in [(Some(false), false), (Some(true), true), (None, true)] {
        let group = AutoscalingGroup {
            name: "workers".to_owned(),
            follows_balancer,
        };
        cluster
            .abilities
            .groups
            .insert(AgentName::new(Role::Client, 1), group);
        assert_eq!(
            cluster.risk(CLIENT_LOSS).why_drastic().is_some(),
            is_drastic
        );
    }
}

#[test]
fn the_plan_says_what_each_job_may_lose() {
    let jobs: [Placed<'_>; 4] = [
        ("a/db", "service", &[1]),
        ("a/far", "service", &[2]),
        ("a/once", "batch", &[1]),
        ("a/queue", "service", &[1, 2]),
    ];
    let mut cluster = Cluster::new(&jobs, true);
    cluster.without_sticky_disk.retain(|job| job.id != "queue");
    let sentences = cluster.risk(r#"drain { on = "client-1" }"#).sentences();
    assert_eq!(
        sentences.join("\n").replace(" (namespace `a`)", ""),
        "It drains client-1.\n\
         Up to 3 allocations would stop or move, of these other jobs: `db`, `once`, `queue`.\n\
         These may be down, because all instances of a group can be hit: `db`.\n\
         These may lose the data on a sticky disk: `queue`.\n\
         These may start again from their beginning: `once`."
    );
}

#[test]
fn nothing_is_promised_while_a_follower_is_silent() {
    let cluster = Cluster::new(&[("team/db", "service", &[1])], true);
    for (steps, is_promised) in [
        (r#"inject "kill" { on = follower }"#, true),
        (r#"inject "pause" { on = leader }"#, true),
        (r#"inject "pause" { on = follower }"#, false),
        (r#"inject "isolate" { on = "server-2" }"#, false),
    ] {
        let sentences = cluster.risk(steps).sentences().join(" ");
        assert_eq!(
            sentences.contains("No allocation"),
            is_promised,
            "{sentences}"
        );
    }
}
