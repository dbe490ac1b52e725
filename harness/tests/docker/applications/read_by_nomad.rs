//! A cluster runs the job that Nomad itself makes of a file.

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    nomad_itself_reads_a_job_in_the_image_of_its_agents: [Docker, Nomad, Nightly],
}

const JOB: &str = r#"
variable "words" { type = list(string) }
variable "other" {}

job "once" {
  type = "batch"

  group "g" {
    restart { attempts = 0 }
    reschedule { attempts = 0 }

    task "t" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", file("scripts/test.sh"), "sh", var.words[1], var.other]
      }
    }
  }
}
"#;

/// A client turns `$${` into `${`, and fails the task if it finds an unknown `${WORD}`.
const SCRIPT: &str = "cd \"${NOMAD_TASK_DIR}\"\nWORD=\"$1 $2\"\ntest \"$${WORD}\" = 'b file'\n";

/// `job run` does not know the cluster's binary, so it has to use the image.
async fn nomad_itself_reads_a_job_in_the_image_of_its_agents() {
    let sandbox = Sandbox::new().await;
    let folder = sandbox.folder.path();
    std::fs::create_dir(folder.join("scripts")).unwrap();
    for (name, text) in [
        ("once.nomad.hcl", JOB),
        ("scripts/test.sh", SCRIPT),
        ("once.vars", "words = []\nother = \"file\"\n"),
    ] {
        std::fs::write(folder.join(name), text).unwrap();
    }
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let up = ["up", "reader", "--servers=1", "--clients=1"];
    sandbox
        .run_ok(&[&up[..], &["--engine=binary", &binary]].concat())
        .await;

    let mut command = sandbox.rehearse();
    command
        .args(["job", "run", "once.nomad.hcl", "--cluster=reader"])
        .args(["--var-file=once.vars", r#"--var=words=["a","b"]"#])
        .env("PATH", "/no/nomad")
        .current_dir(folder);
    let (code, out, err) = sandbox.texts(command).await;
    sandbox.run_ok(&["down", "reader"]).await;
    assert_eq!(code, 0, "{out}{err}");
    sandbox.assert_nothing_left("reader").await;
}
