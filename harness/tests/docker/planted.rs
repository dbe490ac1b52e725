//! Every defect that can be planted in the simulated agent must be found: by a law of the conformance suite, by a
//! built-in scenario, or because the cluster does not come up.
//!
//! Each of them must fail with the defect, and pass without it.

use std::collections::BTreeSet;

use futures::{StreamExt as _, stream};
use nomad_harness::Cluster;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_cluster::process;
use rehearse_conformance::{self, CaseVerdict, ConformanceCase, ConformanceOptions};
use rehearse_diagnosis::PreparedRun;
use rehearse_nomad::target::Target as _;
use rehearse_nomad::time_scale::TimeScale;
use rehearse_scenario::report::Verdict;
use rehearse_scenario::{runner, scenario};
use rehearse_tools::plant::Plant;

use super::Sandbox;

/// The check that finds a defect.
#[derive(Clone, Copy, Debug)]
enum Finder {
    /// A law of the conformance suite is broken.
    Law(&'static str),
    /// The same, for a law that takes long to fail.
    PatientLaw(&'static str),
    /// `up` fails with this message.
    BringUp(&'static str),
    /// A built-in scenario fails at this time scale.
    Scenario(&'static str, u32),
    /// A soak fails: `processes/shrink.rs` runs it.
    Soak,
}
use Finder::{BringUp, Law, PatientLaw, Scenario, Soak};

crate::tests! {
    every_defect_has_a_check: [],
    the_scenario_of_every_outage_has_a_defect_that_it_finds: [],
    laws_find_their_defects: [Agents, Variant],
    a_patient_law_finds_its_defect: [Nightly, Agents], // waits for Nomad's timers
    up_fails_with_the_defects_that_it_finds_itself: [Agents, Variant],
    a_scenario_finds_its_defect: [Nightly, Agents, Namespaces], // runs many scenarios
    a_scenario_of_an_outage_finds_a_defect: [Nightly, Agents, Namespaces], // runs long scenarios
}

/// Every defect, with the check that finds it.
const TABLE: &[(&str, Finder)] = &[
    ("no-failover", Scenario("leader-failover", 1)),
    ("lost-write", Law("six_versions_are_kept")),
    ("acl-open", BringUp("rejects calls without a token")),
    (
        "token-never-expires",
        PatientLaw("an_expired_token_is_refused"),
    ),
    (
        "no-client-certificate",
        Law("requests_without_a_certificate_are_refused"),
    ),
    ("gossip-key-ignored", Scenario("wrong-gossip-key", 10)),
    ("stale-reads", Scenario("quorum-loss-and-recovery", 1)),
    (
        "wait-ignored",
        Law("without_a_change_the_answer_comes_after_the_wait"),
    ),
    ("events-lost", PatientLaw("a_registered_job_is_an_event")),
    (
        "enforce-index-ignored",
        Law("an_enforced_index_must_be_the_jobs"),
    ),
    (
        "cas-ignored",
        Law("a_variable_is_changed_only_at_its_index"),
    ),
    (
        "restore-drops-jobs",
        Law("a_restored_snapshot_brings_back_deleted_jobs"),
    ),
    ("lost-node-kept", Scenario("client-loss", 10)),
    ("new-node-missed", Scenario("system-job-and-new-client", 10)),
    (
        "drain-leaves-one",
        Law("a_drained_node_is_empty_and_stays_ineligible"),
    ),
    (
        "blocked-for-ever",
        PatientLaw("a_waiting_allocation_is_placed_when_there_is_capacity"),
    ),
    (
        "constraints-ignored",
        Law("an_unsatisfied_constraint_leaves_the_job_waiting"),
    ),
    (
        "port-given-twice",
        Law("a_reserved_port_is_used_once_on_each_node"),
    ),
    (
        "no-auto-revert",
        PatientLaw("a_failed_deployment_goes_back_to_the_stable_version"),
    ),
    (
        "no-auto-promote",
        PatientLaw("healthy_canaries_are_promoted_with_auto_promote"),
    ),
    (
        "max-parallel-ignored",
        Law("a_changed_task_is_rolled_out_one_by_one"),
    ),
    (
        "min-healthy-time-ignored",
        Law("no_allocation_is_healthy_before_its_time"),
    ),
    (
        "progress-deadline-ignored",
        PatientLaw("without_progress_a_deployment_fails"),
    ),
    (
        "scale-count-ignored",
        Law("scaling_changes_the_count_and_the_version"),
    ),
    (
        "revert-ignored",
        Law("reverting_registers_an_old_version_again"),
    ),
    (
        "restarts-ignored",
        Law("a_failed_task_is_restarted_as_often_as_configured"),
    ),
    (
        "not-rescheduled",
        PatientLaw("a_failed_service_is_rescheduled"),
    ),
    (
        "kill-timeout-ignored",
        Law("a_stopped_task_gets_an_interrupt_and_exits_with_0"),
    ),
    (
        "service-kept",
        PatientLaw("a_stopped_jobs_services_are_gone"),
    ),
    ("write-waits-for-all", Scenario("full-disk", 1)),
    // `engine-restart` finds it, too, if the Docker engine may be restarted.
    ("writes-not-synced", Scenario("cluster-stop-start", 10)),
    ("new-leader-loses-nodes", Scenario("leader-rpc-blocked", 10)),
    (
        "silence-unnoticed",
        Scenario("client-loss-after-failover", 10),
    ),
    ("return-refused", Scenario("client-loss-after-failover", 10)),
    ("ineligible-for-ever", Soak),
    ("node-id-forgotten", Scenario("client-upgrade", 1)),
    ("launches-repeated", Scenario("periodic-over-failover", 1)),
    (
        "old-root-key-lost",
        Scenario("upgrade-keeps-everything", 10),
    ),
    (
        "identities-not-renewed",
        Scenario("identity-renewal-after-failover", 10),
    ),
    ("refused-for-ever", Scenario("clock-jumps", 10)),
    ("reload-forgotten", Scenario("broken-reload", 10)),
    ("authority-not-reloaded", Scenario("authority-replaced", 10)),
    ("old-servers-kept", Scenario("servers-replaced", 10)),
    ("peers-file-ignored", Scenario("new-addresses", 10)),
    ("search-given-up", Scenario("ec2-api-away", 10)),
];

/// The real outages that are in no row above, each with a defect that its scenario finds at this time scale.
const OUTAGES: &[(&str, &str, u32)] = &[
    ("all-clients-restart", "node-id-forgotten", 1),
    ("authority-expired", "new-leader-loses-nodes", 10),
    ("backlog-beyond-capacity", "blocked-for-ever", 2),
    ("cold-start-of-everything", "writes-not-synced", 10),
    ("disconnect-and-reconcile", "lost-node-kept", 10),
    ("follower-rpc-blocked", "new-leader-loses-nodes", 1),
    ("fresh-server-among-clients", "new-leader-loses-nodes", 10),
    ("leader-starved", "new-leader-loses-nodes", 2),
    ("one-way-line", "new-leader-loses-nodes", 10),
    ("spot-notice", "drain-leaves-one", 10),
    ("zone-loss", "lost-node-kept", 10),
];

/// They need the kernel module `netem`, so no defect was ever tried.
const NEVER_TRIED: &[&str] = &["lossy-line", "slow-line"];

/// How many small clusters run at the same time. They need little processor time.
const PARALLEL: usize = 3;

/// Returns the case with this name.
fn law(name: &str) -> ConformanceCase {
    let mut all = rehearse_conformance::cases().into_iter();
    let case = all.find(|case| case.name == name);
    case.unwrap_or_else(|| panic!("no law `{name}`"))
}

fn every_defect_has_a_check() {
    let there: BTreeSet<_> = Plant::names().collect();
    let found: BTreeSet<_> = TABLE.iter().map(|(plant, _)| *plant).collect();
    assert_eq!(
        there, found,
        "the defects of the agent, and those in the table"
    );
    assert_eq!(TABLE.len(), found.len(), "each is in the table once");
    let library = scenario::built_in();
    for (_, finder) in TABLE {
        match finder {
            Law(name) | PatientLaw(name) => {
                law(name);
            }
            Scenario(name, _) => {
                let known = library.iter().any(|scenario| scenario.name == *name);
                assert!(known, "no built-in scenario `{name}`");
            }
            BringUp(_) | Soak => {}
        }
    }
}

fn the_scenario_of_every_outage_has_a_defect_that_it_finds() {
    let library = scenario::built_in();
    let outages = library.iter().filter(|script| !script.incidents.is_empty());
    let outages: BTreeSet<&str> = outages.map(|script| script.name.as_str()).collect();
    let in_table = TABLE.iter().filter_map(|(_, finder)| match finder {
        Scenario(name, _) => Some(*name),
        _ => None,
    });
    let more = OUTAGES.iter().map(|(name, ..)| *name);
    let all: BTreeSet<&str> = in_table
        .chain(more)
        .chain(super::companions::scenarios::UNPROTECTED.map(|(name, ..)| name))
        .chain(NEVER_TRIED.iter().copied())
        .collect();
    let missing: Vec<_> = outages.difference(&all).collect();
    assert!(missing.is_empty(), "without a defect: {missing:?}");
}

/// Returns a small cluster, with or without a defect.
fn small(sandbox: &Sandbox, plant: Option<&str>) -> nomad_harness::ClusterBuilder {
    let builder = sandbox.builder().servers(1).clients(2);
    match plant {
        Some(plant) => builder.plant(plant),
        None => builder,
    }
}

/// Checks laws on a cluster. Returns the broken ones, with what was seen.
async fn broken(cluster: &Cluster, cases: &[ConformanceCase]) -> Vec<(&'static str, String)> {
    let target = cluster.target();
    let options = ConformanceOptions {
        parallel: 4,
        authority: target
            .folder()
            .read_cli(&target.record().spec.region)
            .unwrap()
            .0,
        ..ConformanceOptions::default()
    };
    let version = target.engine().version.parse().unwrap();
    let score = rehearse_conformance::check(target, cases, &version, &options, |_| {}).await;
    let score = score.unwrap_or_else(|aborted| aborted.checked);
    let seen = |outcome: rehearse_conformance::CaseOutcome| match outcome.kept {
        CaseVerdict::Yes => None,
        CaseVerdict::No { seen } => Some((outcome.name, seen)),
        // Neither of these shows that the law finds the defect.
        other => panic!("`{}` was not checked: {other:?}", outcome.name),
    };
    score.outcomes.into_iter().filter_map(seen).collect()
}

/// Returns a message if the law does not find the defect.
async fn missed_by_law(sandbox: &Sandbox, plant: &str, name: &str) -> Option<String> {
    let cluster = match small(sandbox, Some(plant)).start().await {
        Ok(cluster) => cluster,
        Err(error) => return Some(format!("{plant}: no cluster: {error}")),
    };
    let found = broken(&cluster, &[law(name)]).await;
    cluster.tear_down().await.unwrap();
    match found.first() {
        Some((_, seen)) => {
            eprintln!("{plant}: `{name}` found it: {seen:.200}");
            None
        }
        None => Some(format!("{plant}: `{name}` found nothing")),
    }
}

/// Checks that every law finds its defect, and is kept without it.
async fn assert_laws_find(laws: Vec<(&str, &str)>) {
    let sandbox = Sandbox::without_docker().await;
    assert!(!laws.is_empty());
    let sound = small(&sandbox, None).start().await.unwrap();
    let cases: Vec<ConformanceCase> = laws.iter().map(|(_, name)| law(name)).collect();
    let wrong = broken(&sound, &cases).await;
    sound.tear_down().await.unwrap();
    assert!(wrong.is_empty(), "without any defect: {wrong:#?}");
    let looks = laws
        .into_iter()
        .map(|(plant, name)| missed_by_law(&sandbox, plant, name));
    let missed: Vec<String> = stream::iter(looks)
        .buffer_unordered(PARALLEL)
        .filter_map(std::future::ready)
        .collect()
        .await;
    assert!(missed.is_empty(), "{missed:#?}");
}

async fn laws_find_their_defects() {
    let laws = TABLE.iter().filter_map(|(plant, finder)| match finder {
        Law(name) => Some((*plant, *name)),
        _ => None,
    });
    assert_laws_find(laws.collect()).await;
}

async fn a_patient_law_finds_its_defect() {
    let laws = TABLE.iter().filter_map(|(plant, finder)| match finder {
        PatientLaw(name) => Some((*plant, *name)),
        _ => None,
    });
    assert_laws_find(laws.collect()).await;
}

async fn up_fails_with_the_defects_that_it_finds_itself() {
    let sandbox = Sandbox::without_docker().await;
    for (plant, finder) in TABLE {
        let BringUp(words) = finder else { continue };
        let timeout = std::time::Duration::from_secs(10);
        let error = small(&sandbox, Some(plant)).timeout(timeout).start().await;
        let error = match error {
            Err(error) => error.to_string(),
            Ok(cluster) => {
                cluster.tear_down().await.unwrap();
                panic!("{plant}: a cluster came up");
            }
        };
        assert!(error.contains(words), "{plant}: {error}");
    }
}

/// Runs a built-in scenario on a new cluster.
async fn verdict(
    sandbox: &Sandbox,
    name: &str,
    scale: u32,
    plant: Option<&str>,
) -> (Verdict, String) {
    let library = scenario::built_in();
    let scenario = library.iter().find(|scenario| scenario.name == name);
    let builder = sandbox.builder().time_scale(TimeScale::new(scale).unwrap());
    let builder = match plant {
        Some(plant) => builder.plant(plant),
        None => builder,
    };
    let scenario = scenario.unwrap();
    let mut builder = builder.data_size(scenario.data_size());
    if scenario.needs().into_iter().any(process::needs_namespaces) {
        builder = builder.all_faults();
    }
    let cluster = builder.start().await.unwrap();
    let mut request = runner::RunRequest::with_seed(1);
    request.test.load = Some(runner::HostProblems::calm());
    let report = PreparedRun::without_jobs(scenario.clone(), request)
        .run(cluster.target())
        .await;
    cluster.tear_down().await.unwrap();
    let summary = rehearse_scenario::report::terminal_summary(std::slice::from_ref(&report), false);
    (report.verdict, summary)
}

/// Checks that each scenario fails with its defect, and passes if it has none. Names all that do not.
async fn assert_scenarios_find(runs: Vec<(&str, u32, Option<&str>)>) {
    let sandbox = Sandbox::without_docker().await;
    let mut wrong = Vec::new();
    for (name, scale, plant) in runs {
        let expected = if plant.is_some() {
            Verdict::Failed
        } else {
            Verdict::Passed
        };
        let (verdict, text) = verdict(&sandbox, name, scale, plant).await;
        eprintln!("{plant:?}: {text}");
        if verdict != expected {
            wrong.push(format!("{plant:?}: {text}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

async fn a_scenario_finds_its_defect() {
    let mut runs = Vec::new();
    for (plant, finder) in TABLE {
        if let Scenario(name, scale) = finder {
            runs.extend([(*name, *scale, Some(*plant)), (*name, *scale, None)]);
        }
    }
    assert_scenarios_find(runs).await;
}

async fn a_scenario_of_an_outage_finds_a_defect() {
    let runs = OUTAGES
        .iter()
        .map(|(name, plant, scale)| (*name, *scale, Some(*plant)));
    assert_scenarios_find(runs.collect()).await;
}
