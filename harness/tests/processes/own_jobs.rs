//! A job that runs in one command runs in all.

use super::Sandbox;
use super::needs::find;

crate::tests! {
    a_job_passes_its_new_scenario_on_nomad_itself: [Agents, Nomad],
    a_scenario_says_why_its_job_does_not_start: [Agents],
    a_job_that_is_submitted_as_written_finds_no_place: [Agents],
    job_test_runs_on_a_cluster_that_exists_and_keeps_one_that_has_failed: [Agents, Long],
}

/// Its datacenter is not the default one, and it has no page `/`.
const API: &str = r#"job "api" {
  datacenters = ["eu-west"]
  update {
    max_parallel     = 2
    min_healthy_time = "1s"
  }
  group "g" {
    count = 2
    restart { attempts = 0 }
    network {
      port "web" {}
    }
    service {
      name     = "api"
      provider = "nomad"
      port     = "web"
      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "t" {
      driver = "raw_exec"
      config {
        PROGRAM
      }
    }
  }
}"#;

const SERVER: &str = r#"command = "perl"
        args = ["-MIO::Socket::INET", "-e", <<-EOT
          my $server = IO::Socket::INET->new(LocalAddr => $ENV{NOMAD_ADDR_web}, Listen => 99, ReuseAddr => 1);
          while (my $client = $server->accept) {
            my $status = <$client> =~ m{^GET /health } ? 200 : 404;
            while (<$client>) { last if /^\s*$/ }
            print $client "HTTP/1.0 $status x\r\nContent-Length: 0\r\n\r\n";
            close $client;
          }
        EOT
        ]"#;

const CRASH: &str = r#"command = "/bin/sh"
        args    = ["-c", "echo no database >&2; exit 3"]"#;

fn sandbox_with(program: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let job = API.replace("PROGRAM", program);
    std::fs::write(sandbox.folder.path().join("api.nomad.hcl"), job).unwrap();
    sandbox
}

fn write_scenario(sandbox: &Sandbox, submit: &str, wait: &str) {
    let scenario = format!(
        r#"scenario "mine" {{
          description = "a"
          cluster {{
            servers = 1
            clients = 1
          }}
          submit {{
            job = "api.nomad.hcl"
            {submit}
          }}
          expect "deployment" {{
            job = "api"
            {wait}
          }}
        }}"#
    );
    std::fs::write(sandbox.folder.path().join("mine.scenario.hcl"), scenario).unwrap();
}

async fn a_job_passes_its_new_scenario_on_nomad_itself() {
    let sandbox = sandbox_with(SERVER);
    sandbox
        .run_ok(&["scenario", "new", "mine", "--job=api.nomad.hcl"])
        .await;
    let file = sandbox.folder.path().join("scenarios/mine.scenario.hcl");
    let check = "expect \"service\" {\njob = \"api\"\nport = \"web\"\ninstances = 2\n}\nstop {}";
    let script = std::fs::read_to_string(&file).unwrap();
    assert!(script.contains("stop {}"), "{script}");
    std::fs::write(file, script.replace("stop {}", check)).unwrap();

    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    sandbox
        .run_ok(&["run", "mine", "--engine=binary", &binary])
        .await;
    sandbox.assert_nothing_left().await;
}

async fn a_scenario_says_why_its_job_does_not_start() {
    let sandbox = sandbox_with(CRASH);
    write_scenario(&sandbox, "", "");

    let (code, out, err) = sandbox.run(&["run", "mine.scenario.hcl"]).await;

    assert_eq!(code, 30, "{out}{err}");
    assert!(
        out.contains("exited with 3") && out.contains("no database"),
        "{out}"
    );
}

async fn a_job_that_is_submitted_as_written_finds_no_place() {
    let sandbox = sandbox_with(CRASH);
    write_scenario(&sandbox, "as_written = true", r#"within = "2s""#);

    let (code, out, err) = sandbox.run(&["run", "mine.scenario.hcl"]).await;

    assert_eq!(code, 30, "{out}{err}");
    assert!(out.contains("datacenters"), "{out}");
}

async fn job_test_runs_on_a_cluster_that_exists_and_keeps_one_that_has_failed() {
    let sandbox = sandbox_with(CRASH);
    let test = ["job", "test", "api.nomad.hcl"];

    let new = ["--keep", "--servers=1", "--clients=1"];
    let (code, out, err) = sandbox.run(&[&test[..], &new].concat()).await;
    assert_eq!(code, 30, "{out}{err}");
    let mut kept = Vec::from_iter(sandbox.clusters().map(|entry| entry.file_name()));
    kept.retain(|name| name != ".processes");
    let [name] = &kept[..] else {
        panic!("{kept:?}\n{out}{err}");
    };
    let name = name.to_str().unwrap();

    let (code, out, err) = sandbox
        .run(&[&test[..], &["--cluster", name]].concat())
        .await;
    assert_eq!(code, 30, "{out}{err}");
    assert!(out.contains("no database"), "{out}{err}");

    sandbox.run_ok(&["down", name]).await;
    sandbox.assert_nothing_left().await;
}
