//! Tests every probe, invariant and measurement in the same way: make it true, break the cluster, ask at once, and require
//! that it does not pass. `table.rs` has the rows. Those that break the cluster alike share one.

mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use futures::future::join_all;
use nomad_harness::{Cluster, Source};
use rehearse_cluster::cluster::{BuilderInternals as _, ClusterInternals as _};
use rehearse_cluster::engine::EngineRequest;
use rehearse_cluster::process;
use rehearse_nomad::spec::Arch;
use rehearse_nomad::target::Capability;
use rehearse_nomad::timeline::TimelineRecorder;
use rehearse_scenario::probe::PROBES;
use rehearse_scenario::scenario::{self, Scenario};
use rehearse_scenario::step::{ActiveFaults, Step, StepContext, StepError, StepPosition, heal_all};
use rehearse_scenario::workload::{WORKLOADS, WorkloadOutcome};

use self::table::SITUATIONS;
use crate::Sandbox;
use crate::needs::{Need, Test, find};

/// A cluster with one client, and a way to break it.
struct Situation {
    name: &'static str,
    engines: Engines,
    servers: u16,
    /// The steps that make the rows true.
    before: &'static [&'static str],
    breaking: &'static [&'static str],
    rows: &'static [Row],
}

#[derive(Clone, Copy, PartialEq)]
enum Engines {
    /// Simulated agents, and real Nomad in the long tests.
    Both,
    /// Real Nomad, in the long tests.
    Nomad,
    NomadInGate,
}

/// A word, and its arguments with commas between them.
#[derive(Clone, Copy, Debug)]
enum Row {
    Probe(&'static str, &'static str),
    Measurement(&'static str, &'static str),
    /// A workload, which must report a violation.
    Invariant(&'static str),
}

impl Row {
    fn word(self) -> &'static str {
        let (Self::Probe(word, _) | Self::Measurement(word, _) | Self::Invariant(word)) = self;
        word
    }

    /// Returns its step. A probe gets this much time.
    fn text(self, within: &str) -> String {
        let text = match self {
            Self::Probe(word, args) => {
                format!("expect \"{word}\" {{, {args}, within = \"{within}\", }}")
            }
            Self::Measurement(word, args) => format!("measure \"{word}\" {{ {args} }}"),
            Self::Invariant(_) => r#"hold { lasting = "1ms" }"#.to_owned(),
        };
        text.replace(", ", "\n")
    }
}

impl Situation {
    /// Returns the workloads, in the order of their starts.
    fn workloads(&self) -> Vec<&'static str> {
        let steps = self.before.iter().chain(self.breaking);
        steps
            .filter_map(|step| step.strip_prefix("start \"")?.split('"').next())
            .collect()
    }

    /// Returns a scenario that ends with a step for each row.
    fn scenario(&self, within: &str) -> Scenario {
        let mut steps = [self.before, self.breaking].concat().join("\n");
        if !self.workloads().is_empty() {
            steps.push_str("\nstop {}");
        }
        let rows = Vec::from_iter(self.rows.iter().map(|row| row.text(within))).join("\n");
        let needs = format!("needs {{\nservers = {}\nclients = 1\n}}", self.servers);
        let text =
            format!("scenario \"t\" {{\ndescription = \"a\"\n{needs}\n{steps}\n{rows}\n}}\n");
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/checks");
        scenario::read("t.scenario.hcl", &text, Some(&folder), &BTreeMap::new())
            .unwrap_or_else(|error| panic!("{}: {error}", self.name))
    }

    fn steps_of_rows(&self, within: &str) -> Vec<Step> {
        let mut steps = self.scenario(within).steps;
        steps.split_off(steps.len() - self.rows.len())
    }

    fn needs_on_nomad(&self) -> Vec<Need> {
        let capabilities = self.scenario("1s").needs();
        let mut needs = vec![Need::Nomad];
        if self.engines != Engines::NomadInGate {
            needs.push(Need::Nightly);
        }
        if capabilities.contains(&Capability::Upgrade) {
            needs.extend([Need::Docker, Need::Versions]);
        } else if capabilities.contains(&Capability::Consul) {
            needs.extend([Need::Docker, Need::Consul]);
        } else if capabilities.into_iter().any(process::needs_namespaces) {
            needs.extend([Need::Agents, Need::Namespaces]);
        } else {
            needs.push(Need::Agents);
        }
        needs
    }
}

pub(crate) fn tests() -> Vec<Test> {
    let mut tests = vec![Test::new(
        "judge::every_word_has_a_row",
        &[],
        every_word_has_a_row,
    )];
    for situation in SITUATIONS {
        let name = format!("judge::nothing_passes_when_{}", situation.name);
        if situation.engines == Engines::Both {
            let needs = [Need::Agents];
            tests.push(Test::new(&name, &needs, move || run(situation, Vec::new())));
        }
        let (name, needs) = (name + "_on_nomad_itself", situation.needs_on_nomad());
        tests.push(Test::new(&name, &needs.clone(), move || {
            run(situation, needs)
        }));
    }
    tests
}

fn every_word_has_a_row() {
    let rows = SITUATIONS.iter().flat_map(|situation| situation.rows);
    let has_row: BTreeSet<_> = rows.map(|row| row.word()).collect();
    let mut words = Vec::from_iter(PROBES.iter().map(|probe| probe.name));
    for workload in WORKLOADS {
        words.push(workload.name);
        words.extend(workload.takes.iter().map(|number| number.name));
    }
    words.retain(|word| !has_row.contains(word));
    assert!(words.is_empty(), "without a row in table.rs: {words:?}");
}

async fn start(sandbox: &Sandbox, situation: &Situation, needs: &[Need]) -> Cluster {
    let mut builder = sandbox.builder().servers(situation.servers).clients(1);
    if needs.contains(&Need::Versions) {
        let old = find::nomad_of("1.9.7").unwrap().into();
        builder = builder.engine_request(EngineRequest {
            binaries: [(Arch::host().unwrap(), old)].into(),
            upgrade_to: Some(find::nomad_of("1.11.3").unwrap()),
            ..find::nomad_engine()
        });
    } else if needs.contains(&Need::Nomad) {
        builder = builder.engine_request(find::nomad_engine());
    }
    if needs.contains(&Need::Consul) {
        builder = builder.consul(Source::binary(find::consul().unwrap()));
    }
    if needs.contains(&Need::Namespaces) {
        builder = builder.all_faults();
    }
    builder.start().await.unwrap()
}

async fn play(scene: &StepContext<'_>, step: &Step) -> Result<String, StepError> {
    step.play(scene, StepPosition::new(1, 1)).await
}

async fn run(situation: &'static Situation, needs: Vec<Need>) {
    let sandbox = if needs.contains(&Need::Docker) {
        Sandbox::new().await
    } else {
        Sandbox::without_docker().await
    };
    let cluster = start(&sandbox, situation, &needs).await;
    let scene = StepContext::new(
        cluster.target(),
        TimelineRecorder::new(None),
        ActiveFaults::default(),
        1,
    );
    let wrong = wrong_rows(&scene, situation).await;
    heal_all(&scene).await;
    drop(scene);
    cluster.tear_down().await.unwrap();
    let wrong = wrong.expect("the situation can be made");
    assert!(wrong.is_empty(), "wrong rows:\n{}", wrong.join("\n"));
}

async fn wrong_rows(
    scene: &StepContext<'_>,
    situation: &Situation,
) -> Result<Vec<String>, StepError> {
    let (steps, patient, at_once) = (
        situation.scenario("1s").steps,
        situation.steps_of_rows("90s"),
        situation.steps_of_rows("1s"),
    );
    let (before, later) = steps.split_at(situation.before.len());
    for step in before {
        play(scene, step).await?;
    }
    for (row, step) in situation.rows.iter().zip(&patient) {
        if matches!(row, Row::Probe(..)) {
            let seen = play(scene, step).await?;
            assert!(!has_doubt(&seen), "{row:?} is not true at first: {seen}");
        }
    }
    for step in &later[..situation.breaking.len()] {
        play(scene, step).await?;
    }
    let outcomes = scene.stop_background().await;
    let outcomes: BTreeMap<_, _> = situation.workloads().into_iter().zip(outcomes).collect();
    let answers = join_all(at_once.iter().map(|step| play(scene, step))).await;
    let mut wrong = Vec::new();
    for (row, answer) in situation.rows.iter().zip(answers) {
        if !is_right(*row, &answer, &outcomes) {
            wrong.push(format!("{row:?}: {answer:?}"));
        }
    }
    Ok(wrong)
}

fn has_doubt(seen: &str) -> bool {
    seen.contains(", but ")
}

fn is_right(
    row: Row,
    answer: &Result<String, StepError>,
    outcomes: &BTreeMap<&str, WorkloadOutcome>,
) -> bool {
    match (row, answer) {
        (Row::Invariant(workload), _) => !outcomes[workload].breaches.is_empty(),
        (_, Ok(_) | Err(StepError::Inconclusive { .. })) => false,
        (_, Err(StepError::Failed { .. })) => true,
    }
}
