//! The conformance suite on the simulated agent, and on real Nomad.

use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_conformance::{self, CaseVerdict, ConformanceOptions};
use rehearse_nomad::target::{LocalTarget as _, Target as _};

use super::Sandbox;
use crate::needs::find;

crate::tests! {
    every_law_holds_on_the_simulator: [Agents, Variant],
    every_law_holds_on_nomad_itself: [Docker, Nomad, Variant],
    the_first_line_names_an_agent_that_ended_and_the_cause: [Agents],
}

async fn every_law_holds_on_the_simulator() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox.builder().start().await.unwrap();
    let target = cluster.target();
    let spec = &target.record().spec;
    let options = ConformanceOptions {
        parallel: 8,
        authority: target.folder().read_cli(&spec.region).unwrap().0,
        ..ConformanceOptions::default()
    };
    let version = target.engine().version.parse().unwrap();
    let cases = rehearse_conformance::cases();
    let score = rehearse_conformance::check(target, &cases, &version, &options, |_| {}).await;
    let score = score.expect("no agent has ended");
    eprintln!("{}", score.sentence());
    let broken: Vec<_> = score
        .outcomes
        .iter()
        .filter(|outcome| {
            matches!(
                outcome.kept,
                CaseVerdict::No { .. } | CaseVerdict::NotSimulated { .. }
            )
        })
        .collect();
    assert!(broken.is_empty(), "{broken:#?}");
    let left: Vec<_> = score
        .outcomes
        .iter()
        .filter(|o| !o.left.is_empty())
        .collect();
    assert!(left.is_empty(), "left behind: {left:#?}");
    cluster.tear_down().await.unwrap();
}

async fn every_law_holds_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    // A kept cluster still has its logs if a law is broken.
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    sandbox
        .run_ok(&["up", "laws", "--engine=binary", &binary])
        .await;
    let mut command = sandbox.rehearse();
    command.args(["conformance", "--cluster=laws", "--format=json"]);
    // It may take longer than the sandbox allows for other commands.
    let output = command.output().await.unwrap();
    let err = String::from_utf8_lossy(&output.stderr);
    let score = serde_json::from_slice::<serde_json::Value>(&output.stdout);
    let mut score = score.unwrap_or_else(|error| panic!("{error}\n{err}"));
    let outcomes = score["outcomes"].take();
    let outcomes = outcomes.as_array().unwrap();
    let (kept, others): (Vec<_>, Vec<_>) = outcomes
        .iter()
        .partition(|outcome| outcome["verdict"] == "yes");
    let broken = Vec::from_iter(
        others
            .iter()
            .filter(|outcome| outcome["verdict"] != "exempt"),
    );
    assert!(
        output.status.success() && broken.is_empty(),
        "{broken:#?}\n{score:#}"
    );
    assert_eq!(score["engine"]["simulated"], false);
    assert_eq!(outcomes.len(), rehearse_conformance::cases().len());
    // Only a few laws may be for other versions.
    assert!(kept.len() > 4 * others.len(), "{others:#?}");
    sandbox.run_ok(&["down", "laws"]).await;
}

async fn the_first_line_names_an_agent_that_ended_and_the_cause() {
    let sandbox = Sandbox::without_docker().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(1)
        .start()
        .await
        .unwrap();
    let target = cluster.target();
    // An agent ends if it cannot read its authority at a reload.
    let client = &target.agents()[1].name;
    target.give_authorities(client, "damaged").await.unwrap();
    target.reload(client).await.unwrap();
    let command = ["conformance", "--cluster", target.name()];
    let (code, out, err) = sandbox.run(&command).await;
    let (_, json, _) = sandbox
        .run(&[&command[..], &["--format", "json"]].concat())
        .await;
    cluster.tear_down().await.unwrap();
    assert_eq!(code, 31, "{out}\n{err}");
    let first = out.lines().next().unwrap();
    assert!(first.starts_with("inconclusive: `client-1`"), "{out}");
    assert!(
        first.contains("exit code 1") && first.contains("`ca_file`"),
        "{out}"
    );
    assert!(
        out.contains(" 0 broken") && out.lines().count() < 20,
        "{out}"
    );
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert!(
        json["not_checked"].as_array().unwrap().len() > 400,
        "{json}"
    );
}
