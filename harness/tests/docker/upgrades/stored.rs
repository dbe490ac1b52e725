//! A step leaves the same state in the servers as the command of Nomad that it stands for. Otherwise, an upgrade would
//! be tested with a state that no real cluster has.

use rehearse_scenario::report::Verdict;
use serde_json::Value;

use super::{HERE, nomad, run};
use crate::Sandbox;

crate::tests! {
    steps_store_what_the_commands_of_nomad_itself_store: [Agents, Nomad, Variant],
    nomad_itself_gets_the_file_of_a_users_job_unless_it_is_too_large: [Agents, Nomad, Variant],
}

/// A step, its command, and the paths of the API that show its effect.
const PAIRS: [(&str, &str, &str); 7] = [
    (
        r#"submit { job = "stored.nomad.hcl" }"#,
        "job run -detach stored.nomad.hcl",
        "job/stored job/stored/submission?version=0",
    ),
    (
        "scale {\njob = \"stored\"\ngroup = \"work\"\ncount = 2\n}",
        "job scale -detach stored work 2",
        "job/stored",
    ),
    (
        "revert {\njob = \"stored\"\nversion = 0\n}",
        "job revert -detach stored 0",
        "job/stored",
    ),
    (
        r#"dispatch { job = "stored" }"#,
        "job dispatch -detach stored",
        "job/$CHILD",
    ),
    (
        "put_variable {\npath = \"shop\"\nitems = { a = \"b\" }\n}",
        "var put shop a=b",
        "var/shop",
    ),
    (
        r#"stop_job { job = "stored" }"#,
        "job stop -detach -yes stored",
        "job/stored",
    ),
    (
        "rotate_root_key {}",
        "operator root keyring rotate -now",
        "operator/keyring/keys",
    ),
];

/// Removes what differs between any two clusters, and the token that lets `dispatch` be sent again.
fn scrub(value: &mut Value) {
    let varying = ["Index", "Time", "ID", "Name", "IdempotencyToken"];
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|key, _| !varying.iter().any(|end| key.ends_with(end)));
        fields.values_mut().for_each(scrub);
    } else if let Some(items) = value.as_array_mut() {
        items.iter_mut().for_each(scrub);
        items.sort_by_key(Value::to_string);
    }
}

/// Runs steps on a new server. Returns what their commands have written to the file `state`.
async fn state_after(steps: &str) -> Vec<Value> {
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path();
    std::fs::copy(
        format!("{HERE}/stored.nomad.hcl"),
        folder.join("stored.nomad.hcl"),
    )
    .unwrap();
    let steps = steps.replace("FOLDER", folder.to_str().unwrap());
    let text = format!(
        "scenario \"stored\" {{\ndescription = \"it stores\"\ncluster {{\nservers = 1\nclients = 0\n}}\n{steps}}}\n"
    );
    let file = folder.join("stored.scenario.hcl");
    std::fs::write(&file, text).unwrap();
    let args = [file.to_str().unwrap(), "--allow-commands"];
    let _report = run(&sandbox, &nomad(), &args, Verdict::Passed).await;
    let state = std::fs::read(folder.join("state")).unwrap();
    let answers = serde_json::Deserializer::from_slice(&state).into_iter();
    let mut answers: Vec<Value> = answers.map(Result::unwrap).collect();
    answers.iter_mut().for_each(scrub);
    answers
}

fn command(line: &str) -> String {
    let line = format!("cd FOLDER && {} {line}", nomad());
    format!("check {{ command = {line:?} }}\n")
}

async fn steps_store_what_the_commands_of_nomad_itself_store() {
    let child = format!("$({} job status | grep -o '^stored/[^ ]*')", nomad());
    let (mut steps, mut commands) = (String::new(), String::new());
    for (step, line, paths) in PAIRS {
        steps += &format!("{step}\n");
        commands += &command(line);
        for path in paths.split(' ') {
            let path = path.replace("$CHILD", &child);
            let read = command(&format!("operator api -X GET /v1/{path} >>state"));
            steps += &read;
            commands += &read;
        }
    }
    let (ours, theirs) = (state_after(&steps).await, state_after(&commands).await);
    assert_eq!([ours.len(), theirs.len()], [8, 8]);
    for (ours, theirs) in ours.iter().zip(&theirs) {
        assert_eq!(ours.to_string(), theirs.to_string());
    }
}

async fn nomad_itself_gets_the_file_of_a_users_job_unless_it_is_too_large() {
    let sandbox = Sandbox::without_docker().await;
    let folder = sandbox.folder.path().display();
    let nomad = nomad();
    let job = format!("{folder}/web.nomad.hcl");
    let text = include_str!("stored.nomad.hcl")
        .replace("type = \"batch\"", "update { min_healthy_time = \"1s\" }")
        .replace("parameterized {}", "")
        .replace("\"/bin/true\"", "\"/bin/sleep\"\nargs = [\"600\"]");
    let check = format!(
        "--check={nomad} operator api -X GET /v1/job/stored/submission?version=0 >{folder}/stored || true"
    );
    let args = [
        "job-start",
        "--servers=1",
        "--clients=1",
        "--job",
        &job,
        "--job-var=colour=ultramarine",
        &check,
        "--set=server.job_max_source_size=2KB",
    ];
    for (text, is_stored) in [
        (text.clone(), true),
        (text + &"# long\n".repeat(500), false),
    ] {
        std::fs::write(&job, &text).unwrap();
        let report = run(&sandbox, &nomad, &args, Verdict::Passed).await;
        assert!(!format!("{report:?}").contains("ultramarine"));
        let stored = std::fs::read(format!("{folder}/stored")).unwrap();
        let stored: Value = serde_json::from_slice(&stored).unwrap_or_default();
        assert_eq!(stored["Source"] == text, is_stored, "{stored}");
        assert_eq!(
            stored["VariableFlags"]["colour"] == "ultramarine",
            is_stored
        );
    }
}
