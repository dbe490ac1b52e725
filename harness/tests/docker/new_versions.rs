//! What happens on versions that have never run. Each is a copy of a real program with another version number.

use std::path::Path;

use rehearse_scenario::report::{Report, Verdict};

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    a_setting_of_ours_that_nomad_itself_refuses_is_our_bug: [Docker, Nomad, Variant],
    a_job_is_not_tested_if_no_template_of_nomad_itself_can_read_consul: [Docker, Nomad, Consul, Vault, Variant],
}

const UPGRADE: &str = r#"
scenario "next" {
  description = "a client starts as the next version"
  needs {
    servers = 1
    clients = 1
  }
  upgrade { on = "client-1" }
}
"#;

/// Copies Nomad 1.11.3 so that it reports a version of the same length. Returns the copy's path.
async fn nomad_as(version: &str) -> String {
    // With the same path each time, its image replaces that of the last run.
    let copy = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("nomad-{version}"));
    std::fs::copy(find::nomad().unwrap(), &copy).unwrap();
    let mut sed = tokio::process::Command::new("sed");
    sed.env("LC_ALL", "C")
        .args(["-i", &format!(r"s/1\.11\.3/{version}/g")]);
    assert!(sed.arg(&copy).status().await.unwrap().success());
    copy.display().to_string()
}

/// Runs a command on a new cluster with one server and one client. Returns its exit code and all that it has printed.
async fn run(sandbox: &Sandbox, nomad: &Path, arguments: &[&str]) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command.current_dir(sandbox.folder.path()).args(arguments);
    command
        .args([
            "--servers=1",
            "--clients=1",
            "--engine=binary",
            "--nomad-binary",
        ])
        .arg(nomad);
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

/// The copy gets the settings for Nomad 2, which it does not know.
async fn a_setting_of_ours_that_nomad_itself_refuses_is_our_bug() {
    const OURS: &str =
        "a bug of rehearse with Nomad 2.0.99 (it has run on 2.0.5): `client-1` rejects";
    let sandbox = Sandbox::new().await;
    let (old, new) = (find::nomad().unwrap(), nomad_as("2.0.99").await);

    let (code, printed) = run(&sandbox, Path::new(&new), &["up", "refused"]).await;
    assert!(code == 20 && printed.contains(OURS), "{code}: {printed}");
    sandbox.assert_nothing_left("refused").await;

    std::fs::write(sandbox.folder.path().join("next.scenario.hcl"), UPGRADE).unwrap();
    let (code, printed) = run(
        &sandbox,
        &old,
        &["run", "next.scenario.hcl", "--upgrade-to", &new],
    )
    .await;
    assert!(code == 31 && printed.contains(OURS), "{code}: {printed}");

    let of_user = "--set=plugin.docker.config.allowed_modes.pid=[]";
    let (code, printed) = run(&sandbox, &old, &["up", "refused", of_user]).await;
    assert!(
        code == 20 && !printed.contains("bug of rehearse"),
        "{code}: {printed}"
    );
}

async fn a_job_is_not_tested_if_no_template_of_nomad_itself_can_read_consul() {
    let sandbox = Sandbox::new().await;
    let nomad = nomad_as("1.11.9").await;
    let (code, printed) = run(
        &sandbox,
        Path::new(&nomad),
        &[
            "run",
            "job-start",
            "--report=report",
            concat!(
                "--job=",
                env!("CARGO_MANIFEST_DIR"),
                "/tests/docker/companions/reader.nomad.hcl"
            ),
            concat!(
                "--job=",
                env!("CARGO_MANIFEST_DIR"),
                "/../jobs/whoami-vault.nomad.hcl"
            ),
            &crate::companions::consul(),
            &format!("--vault-binary={}", find::vault().unwrap().display()),
            // The planted fault. Vault can still be read.
            r#"--set=client.template.function_denylist=["key"]"#,
        ],
    )
    .await;
    assert_eq!(code, 31, "{printed}");
    assert!(
        printed.contains("jobs that need Consul will not be tested"),
        "{printed}"
    );
    let results = std::fs::read(sandbox.folder.path().join("report/results.json")).unwrap();
    let [report]: [Report; 1] = serde_json::from_slice(&results).unwrap();
    assert_eq!(report.verdict, Verdict::Inconclusive);
    assert!(
        report
            .reason
            .as_ref()
            .unwrap()
            .starts_with("job `reader`: not tested"),
        "{printed}"
    );
    assert!(
        report.notes().contains(&"passed: whoami".to_owned()),
        "{printed}"
    );
}
