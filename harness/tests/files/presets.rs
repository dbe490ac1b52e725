//! What `rehearse.hcl` and the environment mean for the commands that need no cluster.

use std::path::Path;
use std::process::Command;

crate::tests! {
    lint_checks_the_jobs_that_the_top_of_the_file_names: [],
    job_check_uses_a_typed_nomad_although_the_engine_is_the_simulator: [],
}

fn run_in(folder: &Path, args: &[&str]) -> (i32, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_rehearse"))
        .args(args)
        .current_dir(folder)
        .env("REHEARSE_ENGINE", "simulator")
        .env_remove("REHEARSE_CONFIG")
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code().unwrap(), text.unwrap())
}

fn lint_checks_the_jobs_that_the_top_of_the_file_names() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(
        folder.path().join("broken.nomad.hcl"),
        "job \"a\" {\n  typ = 1\n}\n",
    )
    .unwrap();
    let terraform = concat!(env!("CARGO_MANIFEST_DIR"), "/../terraform");
    let (_, text) = run_in(folder.path(), &["lint", terraform]);
    assert!(!text.contains("broken.nomad.hcl"), "{text}");

    std::fs::write(
        folder.path().join("rehearse.hcl"),
        "job = [\"*.nomad.hcl\"]",
    )
    .unwrap();
    let (code, text) = run_in(folder.path(), &["lint", terraform]);
    assert!(
        code == 40 && text.contains("broken.nomad.hcl:2"),
        "{code}: {text}"
    );
}

fn job_check_uses_a_typed_nomad_although_the_engine_is_the_simulator() {
    let folder = tempfile::tempdir().unwrap();
    let job = concat!(env!("CARGO_MANIFEST_DIR"), "/../jobs/whoami.nomad.hcl");

    let (code, text) = run_in(
        folder.path(),
        &["job", "check", job, "--nomad-binary", "absent"],
    );

    assert!(code == 2 && text.contains("no such file"), "{code}: {text}");
}
