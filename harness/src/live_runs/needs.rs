//! Decides from a scenario's steps whether it can work on a live cluster. It asks nothing itself.

use rehearse_nomad::spec::Role;
use rehearse_scenario::fault::Fault;
use rehearse_scenario::pick::AgentSelector;
use rehearse_scenario::probe::{
    AllocationsProbe, Condition, MembersProbe, NodesProbe, SameAllocationsProbe, VersionProbe,
    VotersProbe,
};
use rehearse_scenario::scenario::Scenario;
use rehearse_scenario::step::{
    ApiCallStep, ClientCertificateChoice, Dispatch, ForEach, Start, Step, TokenSent,
};
use rehearse_scenario::workload::Workload;

/// Each dispatched job keeps its folder on a client until Nomad collects it, and competes with the user's jobs.
const DISPATCHES_MAX: usize = 100;

/// What is known about the cluster.
pub(super) struct Facts {
    pub(super) region: String,
    pub(super) has_acls: bool,
    pub(super) servers: usize,
    pub(super) nodes: usize,
    /// An agent whose own API cannot be reached, with the reason.
    pub(super) unreachable_server: Option<String>,
    pub(super) unreachable_client: Option<String>,
    /// Whether an agent can be restarted without its machine.
    pub(super) restarts_services: bool,
}

/// Returns why a scenario cannot work here.
pub(super) fn obstacle(scenario: &Scenario, is_built_in: bool, facts: &Facts) -> Option<String> {
    let steps = scenario.all_steps();
    let mut calls = steps.iter().copied().filter_map(call);
    if let Some(why) = calls
        .clone()
        .find_map(|call| missing_for(call, facts.has_acls))
    {
        return Some(why.to_owned());
    }
    if let Some(region) = calls
        .clone()
        .find_map(|call| other_region_changed_by(call, &facts.region))
    {
        return Some(format!(
            "it would change the region `{region}`, and only `{}` is guarded",
            facts.region
        ));
    }
    if is_built_in
        && let Some(why) = steps
            .iter()
            .find_map(|step| unsuited(step, scenario, facts))
    {
        return Some(why);
    }
    let has_faults = !scenario.needs().is_empty();
    let needs_servers = has_faults || calls.any(|call| call.at.is_some());
    let disturbs = has_faults
        || steps
            .iter()
            .any(|step| matches!(step, Step::TransferLeadership(_) | Step::Restore(_)));
    let needs_clients = steps.iter().any(|step| asks_clients(step, disturbs));
    let agent = (facts.unreachable_server.as_ref().filter(|_| needs_servers))
        .or(facts.unreachable_client.as_ref().filter(|_| needs_clients))?;
    Some(format!(
        "it needs the API of {agent}. Allow that port from your address in the security group, or make `ssh` work"
    ))
}

/// The servers forward such a call, to a region whose mark and jobs the run does not know.
fn other_region_changed_by(call: &ApiCallStep, own: &str) -> Option<String> {
    if call.method == "GET" {
        return None;
    }

    let in_body = || {
        let body = call.body.as_ref()?;
        let region = body["Region"].as_str().or(body["Job"]["Region"].as_str())?;
        // In a job, this stands for the agent's own region.
        (region != "global").then(|| region.to_owned())
    };
    let region = call
        .parameter("region")
        .map(String::from)
        .or_else(in_body)?;
    (!region.is_empty() && region != own).then_some(region)
}

fn missing_for(call: &ApiCallStep, has_acls: bool) -> Option<&'static str> {
    if !matches!(
        call.certificate,
        ClientCertificateChoice::Own | ClientCertificateChoice::None
    ) {
        Some("it needs the key of the cluster's CA")
    } else if !has_acls && matches!(call.token, TokenSent::Revoked | TokenSent::Global) {
        Some("it creates a token, and the cluster has no ACLs")
    } else {
        None
    }
}

/// Built-in scenarios are written for a cluster that is removed afterwards. Users know for which theirs are written.
fn unsuited(step: &Step, scenario: &Scenario, facts: &Facts) -> Option<String> {
    if is_permanent(step) {
        return Some(format!("it would change your cluster for good ({step})"));
    }
    if let Step::Dispatch(Dispatch { times, .. }) = step
        && *times > DISPATCHES_MAX
    {
        return Some(format!(
            "it would start {times} jobs beside yours, and the limit on a live cluster is {DISPATCHES_MAX}"
        ));
    }
    if matches!(step, Step::Restart(restart) if restart.on == AgentSelector::All(Role::Client))
        && !facts.restarts_services
    {
        return Some(
            "only EC2 could restart the clients, and their nodes would be down by then".to_owned(),
        );
    }
    match step.condition()? {
        Condition::Nodes(NodesProbe { ready: Some(_) }) if facts.nodes != scenario.clients => {
            Some(format!(
                "it counts on exactly {} nodes, and the cluster has {}",
                scenario.clients, facts.nodes
            ))
        }
        Condition::Voters(VotersProbe { healthy: Some(_) })
        | Condition::Members(MembersProbe { alive: Some(_) })
            if facts.servers != scenario.servers =>
        {
            Some(format!(
                "it counts on exactly {} servers, and the cluster has {}",
                scenario.servers, facts.servers
            ))
        }
        _ => None,
    }
}

/// After a disturbance, a check of the nodes asks each client for its last heartbeat.
fn asks_clients(step: &Step, disturbs: bool) -> bool {
    if let Step::ForEach(ForEach { agents, steps }) = step {
        return agents.may_choose(Role::Client)
            && steps
                .iter()
                .filter_map(call)
                .any(|call| call.at == Some(AgentSelector::Each));
    }
    call(step)
        .and_then(|call| call.at.as_ref())
        .is_some_and(|pick| pick.may_choose(Role::Client))
        || (disturbs && matches!(step.condition(), Some(Condition::Nodes(_))))
}

/// Returns whether a step changes something that neither the end of the run nor `heal` undoes.
pub(super) fn is_permanent(step: &Step) -> bool {
    let Some(call) = call(step) else {
        return matches!(
            step,
            Step::Restore(_) | Step::RotateRootKey(_) | Step::PutVariable(_)
        );
    };
    let must_succeed = call.status.is_some_and(|status| status < 400);
    call.method != "GET"
        && must_succeed
        && !matches!(call.segments()[..], ["job", .., "periodic", "force"])
}

/// Returns whether a scenario only changes jobs, so that the number of agents does not matter.
pub(super) fn fits_any_size(scenario: &Scenario) -> bool {
    let counts_on_agents = scenario.all_steps().into_iter().any(|step| {
        step.injected().is_some()
            || matches!(
                step,
                Step::Drain(_) | Step::TransferLeadership(_) | Step::ForEach(_)
            )
            || matches!(
                step.condition(),
                Some(Condition::Allocations(AllocationsProbe {
                    nodes: Some(_),
                    ..
                }))
            )
    });
    scenario.needs().is_empty() && !counts_on_agents
}

pub(super) fn injects(step: &Step, wanted: Fault) -> bool {
    step.injected() == Some(wanted)
}

/// Returns whether a step chooses the node of one of the run's jobs.
pub(super) fn follows_job(step: &Step) -> bool {
    matches!(step.agents(), Some(AgentSelector::NodeRunning { .. }))
}

pub(super) fn expects_same_allocations(step: &Step) -> bool {
    matches!(step.condition(), Some(Condition::SameAllocations(_)))
}

pub(super) fn sends_requests(step: &Step) -> bool {
    matches!(
        step,
        Step::Load(_)
            | Step::Check(_)
            | Step::Start(Start {
                workload: Workload::Load { .. }
            })
    ) || matches!(
        step.condition(),
        Some(Condition::Service(_) | Condition::OwnJob(_) | Condition::Answers(_))
    )
}

/// Returns whether a step purges a job, or takes it for a new one, whose first version is 0.
pub(super) fn needs_new_job(step: &Step, id: &str) -> bool {
    matches!(step, Step::Revert(revert) if revert.job == id)
        || matches!(step, Step::StopJob(stop) if stop.purge && stop.job == id)
        || matches!(step.condition(), Some(Condition::Version(VersionProbe { job, .. }) | Condition::SameAllocations(SameAllocationsProbe { job, .. })) if job == id)
}

fn call(step: &Step) -> Option<&ApiCallStep> {
    match step {
        Step::Call(call) => Some(call),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use rehearse_scenario::scenario::built_in;

    use super::*;

    type Change = fn(&mut Facts);

    fn usual_facts() -> Facts {
        Facts {
            region: "west".to_owned(),
            has_acls: true,
            servers: 3,
            nodes: 3,
            unreachable_server: None,
            unreachable_client: None,
            restarts_services: true,
        }
    }

    #[test]
    fn no_call_changes_another_region() {
        for (method, region, is_skipped) in [
            ("DELETE", "east", true),
            ("DELETE", "west", false),
            ("GET", "east", false),
        ] {
            let text = format!(
                "scenario \"t\" {{\ndescription = \"a\"\ncall {{\nmethod = \"{method}\"\npath = \"/v1/job/a?region={region}\"\n}}\n}}"
            );
            let scenario =
                rehearse_scenario::scenario::read("t.hcl", &text, None, &Default::default());
            let why = obstacle(&scenario.unwrap(), false, &usual_facts());
            assert_eq!(why.is_some(), is_skipped, "{method} {region}: {why:?}");
        }
    }

    #[test]
    fn a_write_is_permanent_whatever_its_object_is_called() {
        for (path, expected) in [
            ("job/a/periodic/force?x=1", false),
            ("var/periodic/force", true),
        ] {
            let text = format!(
                "scenario \"t\" {{\ndescription = \"a\"\ncall {{\nmethod = \"PUT\"\npath = \"/v1/{path}\"\n}}\n}}"
            );
            let scenario =
                rehearse_scenario::scenario::read("t.hcl", &text, None, &Default::default());
            assert_eq!(is_permanent(&scenario.unwrap().steps[0]), expected);
        }
    }

    #[test]
    fn a_scenario_is_skipped_only_for_what_it_needs() {
        let cases: [(&str, Change, Option<&str>); 13] = [
            ("autopilot-cleanup", |_| {}, Some("for good")),
            ("thousand-dispatches", |_| {}, Some("1000 jobs")),
            ("batch-periodic-dispatch", |_| {}, None),
            ("acl-default-deny", |_| {}, None),
            (
                "acl-default-deny",
                |facts| facts.has_acls = false,
                Some("no ACLs"),
            ),
            ("node-drain", |facts| facts.nodes = 5, None),
            (
                "system-job-and-new-client",
                |facts| facts.nodes = 5,
                Some("exactly 3 nodes"),
            ),
            (
                "node-drain",
                |facts| facts.unreachable_client = Some("c".into()),
                None,
            ),
            (
                "leader-failover",
                |facts| facts.unreachable_client = Some("c".into()),
                None,
            ),
            (
                "client-loss",
                |facts| facts.unreachable_client = Some("c".into()),
                Some("API of c"),
            ),
            (
                "job-rollout",
                |facts| facts.unreachable_server = Some("s".into()),
                None,
            ),
            (
                "leader-failover",
                |facts| facts.unreachable_server = Some("s".into()),
                Some("API of s"),
            ),
            (
                "all-clients-restart",
                |facts| facts.restarts_services = false,
                Some("only EC2"),
            ),
        ];
        let scenarios = built_in();
        for (name, change, expected) in cases {
            let mut facts = usual_facts();
            change(&mut facts);
            let scenario = scenarios
                .iter()
                .find(|scenario| scenario.name == name)
                .unwrap();
            match (obstacle(scenario, true, &facts), expected) {
                (Some(why), Some(expected)) => assert!(why.contains(expected), "{name}: {why}"),
                (why, expected) => assert_eq!(why.as_deref(), expected, "{name}"),
            }
        }
    }
}
