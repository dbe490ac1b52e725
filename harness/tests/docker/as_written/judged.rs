//! Judges each boot of `mistakes.rs` from its recording, and records it again on real Nomad.

use nomad_harness::failure::Failure;
use rehearse_first_boot::from_terraform::{ClusterDraft, FromError, FromOptions};
use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_plan::aws::AwsCluster;
use rehearse_terraform::VariableInputs;
use serde_json::Value;

use super::mistakes::{
    Case, DEBIAN, DOUBTFUL, HEALTHY, LIVE, OF_FILES, OF_JOINING, OF_SCRIPTS, UNFINISHED,
};
use super::{SIMULATED, configuration, nomad, up};
use crate::needs::{Need, Test};
use crate::{Sandbox, recordings};

pub(crate) fn tests() -> Vec<Test> {
    let mut tests = vec![
        Test::new(
            "as_written::simulated_agents_refuse_the_same_files",
            &[Need::Docker, Need::Nightly],
            || find_with_simulated_agents("stopping", OF_FILES),
        ),
        Test::new(
            "as_written::simulated_agents_form_no_cluster_either",
            &[Need::Docker, Need::Nightly],
            || find_with_simulated_agents("apart", OF_JOINING),
        ),
    ];
    for (cases, exit) in [
        (HEALTHY, 0),
        (OF_SCRIPTS, 20),
        (OF_FILES, 20),
        (OF_JOINING, 20),
        (DOUBTFUL, 31),
        (UNFINISHED, 31),
    ] {
        for case @ (name, edits, _) in cases {
            let judge_stored = move || {
                assert_verdict(
                    case,
                    exit,
                    judge(case, recordings::read(&format!("boots/{name}"))),
                )
            };
            tests.push(Test::new(
                &format!("as_written::recorded::{name}"),
                &[],
                judge_stored,
            ));
            let mut needs = vec![Need::Docker, Need::Nomad];
            if edits.contains(&DEBIAN) {
                needs.push(Need::Repositories);
            }
            if !LIVE.contains(name) {
                needs.push(Need::Nightly);
            }
            tests.push(Test::new(
                &format!("as_written::record::{name}"),
                &needs,
                move || record(case, exit),
            ));
        }
    }
    tests
}

/// Returns the exit code and the error that the command would give.
fn judge((_, edits, _): &Case, recording: Value) -> (i32, String) {
    judge_edited(edits, recording)
}

pub(super) fn judge_edited(edits: &[super::Edit<'_>], recording: Value) -> (i32, String) {
    judge_folder(configuration(edits).path(), recording)
}

pub(super) fn judge_folder(dir: &std::path::Path, recording: Value) -> (i32, String) {
    judge_with_images(dir, &[], recording)
}

pub(super) fn judge_with_images(
    dir: &std::path::Path,
    images: &[(String, String)],
    recording: Value,
) -> (i32, String) {
    let configuration = rehearse_terraform::read(dir, &VariableInputs::default()).unwrap();
    let mut aws = AwsCluster::of(&configuration, dir);
    aws.name_images(images, dir).unwrap();
    let options = FromOptions {
        dir,
        inputs: Some(VariableInputs::default()),
        leave_out: &[],
        only_region: None,
        static_join: false,
        has_consul: false,
    };
    let draft = ClusterDraft::new(configuration, aws, Vec::new(), options).unwrap();
    let recording = serde_json::from_value(recording).unwrap();
    match draft.judge(recording, &mut ClusterSpec::new("recorded", Arch::Amd64)) {
        Ok(()) => (0, String::new()),
        Err(error) => {
            let text = error.to_string();
            if let FromError::Boot(finding) | FromError::NoJoin(finding) = &error {
                let places = Vec::from_iter(finding.places.iter().map(ToString::to_string));
                for word in text
                    .split_whitespace()
                    .filter(|word| word.starts_with(dir.to_str().unwrap()))
                {
                    assert!(
                        places.iter().any(|place| word.starts_with(place)),
                        "a place is only in the text: {finding:?}"
                    );
                }
            }
            (Failure::from(error).code() as i32, text)
        }
    }
}

fn assert_verdict((name, _, parts): &Case, expected: i32, (exit, text): (i32, String)) {
    assert_eq!(exit, expected, "{name}: {text}");
    assert!(
        !text.contains("/rehearse/parts/") && !text.contains("/rehearse/shims/"),
        "{name}: a path of ours: {text}"
    );
    for part in *parts {
        assert!(text.contains(part), "{name}: no `{part}` in: {text}");
    }
}

async fn record(case @ (name, edits, _): &Case, expected: i32) {
    let sandbox = Sandbox::new().await;
    let folder = configuration(edits);
    let mut command = sandbox.rehearse();
    command.args([
        "up",
        name,
        "--strict",
        "--engine=binary",
        &nomad(),
        "--timeout=20s",
    ]);
    command.arg("--from").arg(folder.path());
    if edits.contains(&DEBIAN) {
        command.args(super::repository::serve().await);
    }
    let (exit, printed, mut recording) = recordings::record(&sandbox, command).await;
    remove_system_files(&mut recording);
    remove_private_keys(&mut recording);
    recordings::keep(&format!("boots/{name}"), &recording);
    assert_verdict(case, expected, judge(case, recording));
    assert_verdict(case, expected, (exit, printed));
    if exit == 0 {
        sandbox.run_ok(&["down", name]).await;
    }
    sandbox.assert_nothing_left(name).await;
}

/// Some scripts make keys. They protect nothing, but scanners for secrets would report them.
fn remove_private_keys(value: &mut Value) {
    match value {
        Value::String(text) if text.contains("PRIVATE KEY-----") => *text = "a key".to_owned(),
        Value::Array(items) => items.iter_mut().for_each(remove_private_keys),
        Value::Object(fields) => fields.values_mut().for_each(remove_private_keys),
        _ => {}
    }
}

/// Most of a disk is the folders and links of the image, which differ from one computer to the next.
fn remove_system_files(recording: &mut Value) {
    for machine in recording["machines"].as_object_mut().unwrap().values_mut() {
        let ran = machine.pointer_mut("/ran").unwrap();
        let is_real = ran["disk"]["entries"]
            .get("/rehearse/real-packages")
            .is_some();
        let is_needed = |path: &str| {
            [
                "nomad",
                "/rehearse/",
                "/etc/passwd",
                "/etc/group",
                "/etc/host",
            ]
            .iter()
            .any(|part| path.contains(part))
        };
        ran["disk"]["entries"]
            .as_object_mut()
            .unwrap()
            .retain(|path, entry| {
                entry["content"]["Text"].is_string() && !is_real
                    || is_needed(path)
                    || path.matches('/').count() == 1
            });
        if is_real {
            ran["texts"]
                .as_object_mut()
                .unwrap()
                .retain(|path, _| is_needed(path));
            // apt prints the mirror of this computer.
            ran["booted"]["first"]["said"]
                .as_array_mut()
                .unwrap()
                .retain(|line| !line.to_string().contains("://"));
        }
    }
}

async fn find_with_simulated_agents(cluster: &str, cases: &[Case]) {
    let sandbox = Sandbox::new().await;
    for case @ (_, edits, _) in cases {
        assert_verdict(
            case,
            20,
            up(&sandbox, cluster, edits, &[SIMULATED, "--timeout=15s"]).await,
        );
        sandbox.assert_nothing_left(cluster).await;
    }
}
