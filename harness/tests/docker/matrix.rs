//! `rehearse matrix` in a user's folder.

use std::fs;

use rehearse_nomad::spec::Arch;

use super::Sandbox;
use crate::needs::find;

crate::tests! {
    only_a_cell_that_ran_whole_and_as_named_passes: [Agents],
    an_image_of_another_architecture_fails_its_cell: [Docker, Emulation],
}

const SCENARIO: &str = r#"
variable "least" {
  type    = number
  default = 1
}
scenario "mine" {
  description = "writes are accepted"
  needs {
    servers = 1
    clients = 1
  }
  start "writer" { rate = 20 }
  hold { lasting = "2s" }
  stop {}
  measure "writes_acknowledged" { at_least = var.least }
}
"#;

fn write_matrix(sandbox: &Sandbox, arch: Arch, scenario: &str, cells: &str) {
    let folder = sandbox.folder.path();
    fs::create_dir_all(folder.join("scenarios")).unwrap();
    fs::write(folder.join("scenarios/mine.scenario.hcl"), scenario).unwrap();
    let defaults =
        format!("engine = \"simulator\"\narchs = [\"{arch}\"]\nscenarios = [\"mine\"]\n");
    fs::write(folder.join("matrix.hcl"), defaults + cells).unwrap();
}

/// Returns what the command prints on standard output.
async fn matrix(sandbox: &Sandbox, words: &str, expected: i32) -> String {
    let mut command = sandbox.rehearse();
    command
        .current_dir(sandbox.folder.path())
        .arg("matrix")
        .args(words.split(' '));
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, expected, "{out}{err}");
    out
}

async fn only_a_cell_that_ran_whole_and_as_named_passes() {
    let (sandbox, arch) = (Sandbox::without_docker().await, Arch::host().unwrap());
    let cells = r#"
cells "good" {}
cells "bad" { options = ["--var=least=1000000"] }
cells "skips" { scenarios = ["mine", "vault-away"] }
cells "accepts" {
  scenarios = ["mine", "vault-away"]
  accept    = ["vault-away:skipped"]
}
cells "broken" { options = ["--job=none.hcl"] }
"#;
    write_matrix(&sandbox, arch, SCENARIO, cells);
    let out = matrix(&sandbox, "run -- --servers=1 --clients=1", 30).await;
    let answer = format!(
        "failed: `bad-{arch}`; inconclusive: `broken-{arch}`; skipped: `skips-{arch}`; 2 of 5 cells passed (2 SIMULATED)\n"
    );
    assert!(
        out.starts_with(&answer) && out.contains("none.hcl`: no such file"),
        "{out}"
    );
    assert_eq!(matrix(&sandbox, "merge", 30).await, out);
    let reports = sandbox.folder.path().join("target/rehearsals");
    let junit = fs::read_to_string(reports.join("junit.xml")).unwrap();
    assert!(
        junit.contains(r#"tests="7" failures="1" errors="2" skipped="1""#),
        "{junit}"
    );

    fs::rename(
        reports.join(format!("good-{arch}")),
        reports.join(format!("real-1.11.3-{arch}")),
    )
    .unwrap();
    for (cells, code, text) in [
        (
            "cells \"accepts\" { scenarios = [\"mine\", \"vault-away\"] }",
            0,
            "1 of 1 cells passed",
        ),
        ("cells \"good\" {}", 31, "its report is missing"),
        ("cells \"skips\" {}", 31, "that of other scenarios"),
        (
            "versions = [\"1.11.3\"]\ncells \"real\" { engine = \"binary\" }",
            31,
            "ran on other agents",
        ),
    ] {
        write_matrix(&sandbox, arch, SCENARIO, cells);
        let out = matrix(&sandbox, "merge", code).await;
        assert!(out.contains(text), "{out}");
    }

    // A CI job has uploaded its results, but not the folders of its runs.
    for entry in fs::read_dir(reports.join(format!("accepts-{arch}"))).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            fs::remove_dir_all(path).unwrap();
        }
    }
    let cells = "cells \"accepts\" { scenarios = [\"mine\", \"vault-away\"] }";
    write_matrix(&sandbox, arch, SCENARIO, cells);
    let out = matrix(&sandbox, "merge", 31).await;
    assert!(out.contains("its report is incomplete"), "{out}");
}

async fn an_image_of_another_architecture_fails_its_cell() {
    let mut sandbox = Sandbox::new().await;
    sandbox.environment.agent = Some(find::s390x_agent().unwrap());
    let image = format!("localhost/rehearse-test/other-arch:{}", std::process::id());
    let import = format!("head -c 1024 /dev/zero | docker import - {image}");
    assert!(
        std::process::Command::new("sh")
            .args(["-c", &import])
            .output()
            .unwrap()
            .status
            .success()
    );
    let job = format!(
        "job \"web\" {{\ngroup \"g\" {{\ntask \"t\" {{\ndriver = \"docker\"\nconfig {{ image = \"{image}\" }}\n}}\n}}\n}}\n"
    );
    fs::write(sandbox.folder.path().join("web.nomad.hcl"), job).unwrap();
    let scenario = SCENARIO.replace("stop {}", "stop {}\nsubmit { job = \"../web.nomad.hcl\" }");
    write_matrix(
        &sandbox,
        Arch::S390x,
        &scenario,
        "cells \"far\" { scenarios = [\"mine\", \"job-start\"] }",
    );
    let out = matrix(
        &sandbox,
        "run -- --servers=1 --clients=1 --job=web.nomad.hcl",
        30,
    )
    .await;
    sandbox.docker.remove_image(&image).await.unwrap();
    assert_eq!(
        out.matches("and the clients have s390x").count(),
        2,
        "{out}"
    );
    assert!(out.contains("web.nomad.hcl:5"), "{out}");
}
