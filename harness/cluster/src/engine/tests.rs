//! Tests options that only the simulator supports, with each engine. Docker is replaced by an engine in
//! memory.

use super::*;
use crate::docker::fake::FakeDocker;

/// Requests a program. Returns it and the calls to Docker.
async fn request_program(
    request: &EngineRequest,
) -> (Result<AgentProgram, EngineError>, Vec<String>) {
    let docker = FakeDocker::new();
    let cache = tempfile::tempdir().unwrap();
    let environment = Environment {
        cache_root: cache.path().to_owned(),
        // Any program of the agents' architecture, because nothing runs here.
        agent: Some(
            concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../../images/probe/probe-amd64"
            )
            .into(),
        ),
        ..Environment::default()
    };
    let silent = ProgressReporter::silent();
    let program = ProgramProvider::new(&environment, &docker, &silent)
        .provide(request, Arch::Amd64)
        .await;
    (program, docker.with(|state| state.calls.clone()))
}

fn faster(kind: EngineKind) -> EngineRequest {
    EngineRequest {
        kind,
        time_scale: TimeScale::new(10).unwrap(),
        ..EngineRequest::default()
    }
}

#[tokio::test]
async fn a_time_scale_is_refused_for_real_nomad_before_anything_is_created() {
    let named = EngineRequest {
        image: Some("hashicorp/nomad:1.8.3".to_owned()),
        ..faster(EngineKind::Auto)
    };
    for request in [
        faster(EngineKind::Binary),
        faster(EngineKind::Release),
        faster(EngineKind::Image),
        named,
    ] {
        let (program, calls) = request_program(&request).await;
        let error = program.unwrap_err();
        assert_eq!(
            error.to_string(),
            "`--time-scale 10` works only with simulated agents, not with real Nomad"
        );
        let hint = error.hint().unwrap();
        assert_eq!(hint, "rehearse up --engine simulator --time-scale 10");
        assert_eq!(calls, Vec::<String>::new());
    }
}

#[tokio::test]
async fn a_folder_given_as_program_is_reported_with_the_program_in_it() {
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path();
    let shown = folder.display();
    let given = EngineRequest {
        kind: EngineKind::Binary,
        binaries: BTreeMap::from([(Arch::Amd64, folder.to_owned())]),
        ..EngineRequest::default()
    };
    let arch = match Arch::host() {
        Some(Arch::Amd64) => "",
        _ => "amd64=",
    };
    let error = request_program(&given).await.0.unwrap_err();
    let expected = format!(
        "`{shown}` is a directory, expected the program itself, and there is no `nomad` in it"
    );
    assert_eq!(error.to_string(), expected);
    let hint = format!("rehearse up --nomad-binary {arch}PATH");
    assert_eq!(error.hint(), Some(hint));
    std::fs::write(folder.join("nomad"), "").unwrap();
    let error = request_program(&given).await.0.unwrap_err();
    let expected = format!("`{shown}` is a directory, expected the program itself");
    assert_eq!(error.to_string(), expected);
    let hint = format!("rehearse up --nomad-binary {arch}{shown}/nomad");
    assert_eq!(error.hint(), Some(hint));
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[cfg_attr(not(target_arch = "x86_64"), ignore = "needs amd64")]
async fn the_time_scale_is_set_for_all_agents_and_shown_in_all_outputs() {
    for kind in [EngineKind::Simulator, EngineKind::Auto] {
        let program = request_program(&faster(kind)).await.0.unwrap();
        let env = ["REHEARSE_FOLLOWED_VERSION=2.0.5", "REHEARSE_TIME_SCALE=10"];
        assert_eq!(program.env, env);
        for words in [
            program.info.label(),
            program.info.tag(),
            program.info.record(),
        ] {
            assert!(words.ends_with(", at time scale 10"), "{words}");
        }
    }
    let usual = EngineRequest {
        kind: EngineKind::Simulator,
        ..EngineRequest::default()
    };
    let program = request_program(&usual).await.0.unwrap();
    assert_eq!(program.env, ["REHEARSE_FOLLOWED_VERSION=2.0.5"]);
    let label = program.info.label();
    assert!(
        !label.contains("scale") && !label.contains("PLANTED"),
        "{label}"
    );
}

#[cfg(target_os = "linux")]
#[tokio::test]
#[cfg_attr(not(target_arch = "x86_64"), ignore = "needs amd64")]
async fn a_planted_defect_is_shown_in_all_outputs_and_an_unknown_one_is_refused() {
    let request = |name: &str| EngineRequest {
        kind: EngineKind::Simulator,
        plant: Some(name.to_owned()),
        ..EngineRequest::default()
    };
    let program = request_program(&request("acl-open")).await.0.unwrap();
    let env = ["REHEARSE_FOLLOWED_VERSION=2.0.5", "REHEARSE_PLANT=acl-open"];
    assert_eq!(program.env, env);
    for words in [
        program.info.label(),
        program.info.tag(),
        program.info.record(),
    ] {
        assert!(words.ends_with(", PLANTED DEFECT `acl-open`"), "{words}");
    }
    let error = request_program(&request("slow-disk"))
        .await
        .0
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("no defect `slow-disk`") && error.contains("acl-open"),
        "{error}"
    );
}
