//! Runs with the defaults that users have. Other tests set the number of clusters, the seed and the machine's load.
//! These measure the load, so nothing runs beside them (`.config/nextest.toml`).

use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    the_scenarios_of_the_readme_pass_on_nomad_itself: [Docker, Nomad],
    real_programs_are_rolled_out_on_nomad_itself_and_a_wrong_setting_fails: [Docker, Nomad, Images, Nightly],
}

/// Returns the exit code and all output.
async fn rehearse(sandbox: &Sandbox, line: &str) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command
        .args(line.split(' '))
        .env_remove("REHEARSE_JOBS")
        .env_remove("REHEARSE_TEST_LOAD")
        .env("REHEARSE_ENGINE", "binary")
        .env("REHEARSE_NOMAD_BINARY", find::nomad().unwrap())
        .current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

async fn the_scenarios_of_the_readme_pass_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    let (code, text) = rehearse(&sandbox, "run leader-failover job-rollout").await;
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("2 passed"), "{text}");
    assert!(!text.contains("SIMULATED"), "{text}");
}

const SERVICE: &str = r#"job "NAME" {
  update {
    min_healthy_time = "1s"
  }
  group "NAME" {
    network {
      port "main" { to = NUMBER }
    }
    service {
      name     = "NAME"
      provider = "nomad"
      port     = "main"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "NAME" {
      driver = "docker"
      config {
        image = "IMAGE"
        ports = ["main"]
      }
      env {
        POSTGRES_PASSWORD = "for-tests"
      }
    }
  }
}
"#;

async fn real_programs_are_rolled_out_on_nomad_itself_and_a_wrong_setting_fails() {
    let sandbox = Sandbox::new().await;
    let file = |name: &str| sandbox.folder.path().join(format!("{name}.nomad.hcl"));
    for (name, image, port) in [
        ("nginx", find::NGINX, "80"),
        ("postgres", find::POSTGRES, "5432"),
        ("prometheus", find::PROMETHEUS, "9090"),
        ("redis", find::REDIS, "6379"),
    ] {
        let job = SERVICE.replace("NAME", name).replace("IMAGE", image);
        std::fs::write(file(name), job.replace("NUMBER", port)).unwrap();
    }
    let (code, text) = rehearse(&sandbox, "run job-rollout --job .").await;
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("1 passed"), "{text}");

    let job = std::fs::read_to_string(file("postgres")).unwrap();
    std::fs::write(file("postgres"), job.replace("_PASSWORD", "_PASS")).unwrap();
    let (code, text) = rehearse(&sandbox, "job test postgres.nomad.hcl").await;
    assert_eq!(code, 30, "{text}");
    assert!(text.contains("a new database needs a password"), "{text}");
}
