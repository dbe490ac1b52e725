//! `job test --since` gives each version of a rendered job the artifact of its own tree.

use super::assert_line;
use super::folders::{NO_RESTART, add, write};
use super::mistakes::{ARGS, BASH, MORE, SINGLE};
use super::results::{commit, job_test};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    nomad_itself_gives_each_version_the_artifact_of_its_tree: [Docker, Nomad, Variant],
    processes_of_nomad_itself_leave_out_an_artifact_that_they_cannot_get: [Nomad, Nightly],
}

fn add_job(sandbox: &Sandbox) {
    let artifact = "artifact {\n source = \"https://git.test/raw/main/jobs/run.sh\"\n headers { Token = \"a\" }\n }";
    let script = (ARGS, r#"["local/@SCRIPT@"]"#);
    add(
        sandbox,
        "web",
        &[SINGLE, NO_RESTART, BASH, script, (MORE, artifact)],
    );
    write(sandbox, "run.sh", "exec rehearse-agent workload\n");
    commit(sandbox);
}

async fn job_test_on_nomad(sandbox: &Sandbox, more: &[&str]) -> (i32, String) {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let render = "--render=sed s/@SCRIPT@/run.sh/ jobs/*.nomad";
    let options = ["--engine=binary", &binary, "--pull=never", render];
    job_test(sandbox, &[&options, more].concat()).await
}

async fn nomad_itself_gives_each_version_the_artifact_of_its_tree() {
    let sandbox = Sandbox::new().await;
    add_job(&sandbox);
    write(&sandbox, "run.sh", "echo the new script; exit 3\n");

    let (code, text) = job_test_on_nomad(&sandbox, &["--since=HEAD"]).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["::error file=jobs/web.nomad", "the new script"]);
    assert_line(&text, &["before the change", "`healthy`"]);
}

async fn processes_of_nomad_itself_leave_out_an_artifact_that_they_cannot_get() {
    let sandbox = Sandbox::without_docker().await;
    add_job(&sandbox);
    let options = ["--target=process"];
    let (code, text) = job_test_on_nomad(&sandbox, &options).await;
    assert_eq!(code, 31, "{text}");
    assert!(!text.contains("failed to download"), "{text}");
}
