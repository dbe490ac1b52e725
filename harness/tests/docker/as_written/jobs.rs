//! Jobs run on the cluster that was booted, with its volumes and its Consul.

use super::{CLIENT, Edit, SERVER, SIMULATED, START, nomad, start_consul, up};
use crate::{Sandbox, containers};

crate::tests! {
    a_container_gets_the_users_files_whatever_the_data_directory_is: [Docker, Variant],
    a_job_reads_a_key_from_our_consul_and_from_the_users_on_nomad_itself: [Docker, Nomad, Consul, Nightly],
}

const RAW_EXEC: Edit<'_> = (
    CLIENT,
    "client {\n",
    "plugin \"raw_exec\" {\nconfig {\nenabled = true\n}\n}\n@",
);

/// Runs a batch job with one group, and returns the exit code and the output.
async fn run_job(sandbox: &Sandbox, cluster: &str, group: &str, more: &[&str]) -> (i32, String) {
    let file = sandbox.folder.path().join("once.nomad.hcl");
    let once = "restart {\nattempts = 0\n}\nreschedule {\nattempts = 0\n}";
    let job =
        format!("job \"once\" {{\ntype = \"batch\"\ngroup \"g\" {{\n{once}\n{group}\n}}\n}}\n");
    std::fs::write(&file, job).unwrap();
    let run = ["job", "run", file.to_str().unwrap(), "--cluster", cluster];
    let (code, out, err) = sandbox.run(&[&run, more].concat()).await;
    (code, out + &err)
}

async fn a_container_gets_the_users_files_whatever_the_data_directory_is() {
    let sandbox = Sandbox::new().await;
    let edits = [
        (CLIENT, "/opt/nomad/data", "/var/lib/nomad"),
        (
            CLIENT,
            "client {\n",
            "@host_volume \"db\" {\npath = \"/srv/db\"\n}\n",
        ),
        (CLIENT, START, "mkdir -p /srv/db\n@"),
    ];
    let (code, text) = up(&sandbox, "mounting", &edits, &[SIMULATED]).await;
    assert_eq!(code, 0, "{text}");

    let files = sandbox.folder.path().join("files");
    std::fs::create_dir(&files).unwrap();
    std::fs::write(files.join("given"), "b").unwrap();
    let options = ["db", "/srv/more"].map(|to| format!("--client-files={to}={}", files.display()));
    let image = containers::image(&sandbox, "mounting").await;
    let group = format!(
        r#"volume "db" {{
  type   = "host"
  source = "db"
}}
task "t" {{
  driver = "docker"
  volume_mount {{
    volume      = "db"
    destination = "/db"
  }}
  config {{
    image   = "{image}"
    entrypoint = ["bash"]
    args    = ["-c", "test -f /db/given && echo c > /db/new"]
  }}
}}"#
    );
    let (code, text) = run_job(&sandbox, "mounting", &group, &[&options[0], &options[1]]).await;
    assert_eq!(code, 0, "{text}");

    // Only the scenarios' own jobs may use a driver that the user's clients lack.
    let program = "task \"t\" {\ndriver = \"raw_exec\"\nconfig {\ncommand = \"/bin/true\"\n}\n}";
    let (code, text) = run_job(&sandbox, "mounting", program, &[]).await;
    assert!(
        code != 0 && text.contains("none of your clients enables the driver `raw_exec`"),
        "{code}: {text}"
    );
    sandbox.run_ok(&["down", "mounting"]).await;
    sandbox.assert_nothing_left("mounting").await;
}

async fn a_job_reads_a_key_from_our_consul_and_from_the_users_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let group = r#"task "t" {
  driver = "raw_exec"
  template {
    data        = "exit {{ key \"shop/code\" }}"
    destination = "local/run.sh"
  }
  config {
    command = "/bin/sh"
    args    = ["local/run.sh"]
  }
}"#;
    let server = start_consul("server = true\nbootstrap_expect = 1") + "@";
    let client = start_consul("retry_join = [\"${server}\"]") + "@";
    let with_consul = [RAW_EXEC, (SERVER, START, &server), (CLIENT, START, &client)];
    let options = [
        "--engine=binary",
        &nomad(),
        &crate::companions::consul(),
        "--consul-key=shop/code=0",
    ];
    for edits in [&with_consul[..1], &with_consul] {
        let (code, text) = up(&sandbox, "keyed", edits, &options).await;
        assert_eq!(code, 0, "{text}");
        let (code, text) = run_job(&sandbox, "keyed", group, &[]).await;
        assert!(
            code == 0 && !text.contains("mock") && !text.contains("made up"),
            "{code}: {text}"
        );
        sandbox.run_ok(&["down", "keyed"]).await;
        sandbox.assert_nothing_left("keyed").await;
    }
}
