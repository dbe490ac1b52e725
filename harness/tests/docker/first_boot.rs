//! `rehearse plan --run`, which executes user data.

use std::path::Path;
use std::process::Command;

use super::Sandbox;

crate::tests! {
    a_copied_file_keeps_its_mode: [Docker, Nightly],
    the_projects_user_data_succeeds_and_can_run_twice: [Docker, Variant],
    a_script_that_fails_or_loops_is_reported_with_its_line_and_output: [Docker],
    what_root_may_do_on_a_machine_also_works_in_the_container: [Docker, Variant],
    problems_of_a_second_run_are_found: [Docker, Variant],
    containers_that_cannot_start_are_the_cause_and_are_removed: [Docker, Variant],
    a_cloud_config_is_executed_like_by_cloud_init: [Docker, Variant],
    output_that_a_script_sends_to_a_log_and_ignored_errors_are_reported: [Docker, Variant],
    a_script_that_does_not_install_nomad_runs_as_if_the_image_had_it: [Docker, Variant],
    a_secret_is_neither_in_the_output_of_a_script_nor_in_the_name_of_a_file: [Docker],
}

/// Writes a configuration with one machine that has this user data.
fn configuration(dir: &Path, user_data: &str) {
    std::fs::write(dir.join("boot"), user_data).unwrap();
    let main =
        "resource \"aws_instance\" \"server\" {\n  user_data = file(\"${path.module}/boot\")\n}\n";
    std::fs::write(dir.join("main.tf"), main).unwrap();
}

impl Sandbox {
    /// Runs the user data, and returns the exit code and the result for the machine.
    async fn first_boot(&self, user_data: &str, more: &[&str]) -> (i32, serde_json::Value) {
        let dir = tempfile::tempdir().unwrap();
        configuration(dir.path(), user_data);
        let path = dir.path().to_string_lossy().into_owned();
        let mut args = vec!["plan", &path, "--run", "--format", "json"];
        args.extend_from_slice(more);
        let (code, out, err) = self.run(&args).await;
        let outcome: serde_json::Value =
            serde_json::from_str(&out).unwrap_or_else(|error| panic!("{error}: {out}\n{err}"));
        (code, outcome["booted"][0].clone())
    }
}

fn docker(arguments: &[&str]) -> String {
    let output = Command::new("docker").args(arguments).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

async fn containers_that_cannot_start_are_the_cause_and_are_removed() {
    let sandbox = Sandbox::new().await;
    let archive = sandbox.folder.path().join("empty.tar");
    std::fs::write(&archive, [0; 1024]).unwrap();
    let image = format!("localhost/rehearse-test/empty:{}", std::process::id());
    docker(&["import", archive.to_str().unwrap(), &image]);

    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let ours = ours.to_str().unwrap();
    let var = "operator_cidrs=[\"198.51.100.7/32\"]";
    for command in [["plan", "--run", ours], ["up", "--from", ours]] {
        let options = ["-var", var, "--boot-image", &image];
        let (code, out, err) = sandbox.run(&[&command[..], &options].concat()).await;
        assert!(
            code == 10 && err.contains("cannot start container"),
            "{code}: {out}{err}"
        );
        let filter = format!("--filter=ancestor={image}");
        assert_eq!(docker(&["ps", "--all", "--quiet", &filter]), "");
    }
    docker(&["image", "rm", &image]);
}

async fn the_projects_user_data_succeeds_and_can_run_twice() {
    let sandbox = Sandbox::new().await;
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let ours = ours.to_string_lossy().into_owned();
    let var = "operator_cidrs=[\"198.51.100.7/32\"]";
    let out = sandbox
        .run_ok(&["plan", &ours, "-var", var, "--run", "--format", "json"])
        .await;
    let outcome: serde_json::Value = serde_json::from_str(&out).unwrap();
    let booted = outcome["booted"].as_array().unwrap();
    assert_eq!(booted.len(), 6);
    for machine in booted {
        let name = machine["machine"].as_str().unwrap();
        assert_eq!(machine["first"]["end"]["exited"], 0, "{machine:#}");
        assert_eq!(machine["again"], "harmless", "{machine:#}");
        let file = |path: &str| {
            let files = machine["files"].as_array().unwrap();
            let found = files.iter().find(|file| file["path"] == path);
            found
                .unwrap_or_else(|| panic!("{name} has no {path}: {machine:#}"))
                .clone()
        };
        let owner = if name.starts_with("server") {
            "nomad:nomad"
        } else {
            "root:root"
        };
        let key = file("/etc/nomad.d/tls/agent-key.pem");
        assert_eq!(
            (&key["mode"], &key["owner"]),
            (&"0600".into(), &owner.into())
        );
        assert_eq!(file("/etc/nomad.d/nomad.hcl")["mode"], "0640");
        assert_eq!(file("/usr/local/bin/nomad")["program"], true);
        let calls = machine["calls"].as_array().unwrap();
        let done = |kind: &str, word: &str| {
            calls
                .iter()
                .any(|call| call["kind"] == kind && call["words"].to_string().contains(word))
        };
        assert!(
            done("service", "enable") && done("service", "restart"),
            "{calls:#?}"
        );
        assert!(
            done("cloud", "get-parameter") && done("download", "SHA256SUMS"),
            "{calls:#?}"
        );
    }
}

async fn a_script_that_fails_or_loops_is_reported_with_its_line_and_output() {
    let sandbox = Sandbox::new().await;
    let failing = "#!/bin/bash\nset -e\nmkdir -p /etc/nomad.d\necho 'region = \"eu\"' > /etc/nomad.d/a.hcl\nls /nowhere\necho never > /etc/b\n";
    let (code, booted) = sandbox.first_boot(failing, &[]).await;
    assert_eq!(code, 30);
    assert_eq!(booted["first"]["end"]["exited"], 2, "{booted:#}");
    assert_eq!(booted["first"]["line"][0], 5, "{booted:#}");
    assert_eq!(booted["first"]["line"][1], "ls /nowhere");
    let files = booted["files"].to_string();
    assert!(
        files.contains("/etc/nomad.d/a.hcl") && !files.contains("/etc/b"),
        "{files}"
    );
    assert_eq!(booted["again"], "not-tried");
    assert!(
        booted["first"]["said"].to_string().contains("/nowhere"),
        "{booted:#}"
    );

    let looping = "#!/bin/sh\ntouch /etc/before\nuntil nslookup server.example 2> /dev/null; do\n  sleep 5\ndone\n";
    let (code, booted) = sandbox.first_boot(looping, &["--timeout", "3"]).await;
    assert_eq!(code, 30);
    assert_eq!(booted["first"]["end"]["over-time"], 3, "{booted:#}");
    assert!(
        booted["first"]["line"][0]
            .as_u64()
            .is_some_and(|line| (3..=4).contains(&line)),
        "{booted:#}"
    );
    let waits: Vec<_> = booted["calls"].as_array().unwrap().iter().collect();
    assert_eq!(waits.len(), 1, "one record: {booted:#}");
    // The loop is slowed down to about 160 iterations a second.
    let times = waits[0]["times"].as_u64().unwrap();
    assert!((20..120).contains(&times), "{times}");
    assert!(
        booted["files"].to_string().contains("/etc/before"),
        "{booted:#}"
    );
}

async fn what_root_may_do_on_a_machine_also_works_in_the_container() {
    let sandbox = Sandbox::new().await;
    let script = "set -e\nulimit -n 1048576\nulimit -l unlimited\n\
        echo never > /sys/kernel/mm/transparent_hugepage/enabled\ngrep -q : /sys/class/net/ens5/address\n\
        apt-get install -y nomad\n[ \"$(which nomad)\" = /usr/bin/nomad ]\nif which missing; then exit 1; fi\n\
        mknod /dev/sdd b 7 1\necho n | fdisk /dev/sdd\n[ -b /dev/sdd1 ]\n";
    for shell in ["bash", "sh"] {
        let script = format!("#!/bin/{shell}\n{script}");
        let (code, booted) = sandbox.first_boot(&script, &["--once"]).await;
        assert_eq!(code, 0, "{shell}: {booted:#}");
    }
    // The line is also found if the script has its own trace.
    let traced = "#!/bin/bash\nset -e\nPS4='[now] '\nset -x\nulimit --wrong\ntrue\n";
    let (_, booted) = sandbox.first_boot(traced, &[]).await;
    assert_eq!(booted["first"]["line"][0], 5, "{booted:#}");
}

async fn problems_of_a_second_run_are_found() {
    let sandbox = Sandbox::new().await;
    // More output than a pipe can hold: the script ends only if the output is read.
    let keyring = "#!/bin/bash\nset -eo pipefail\ncurl -fsSL https://example.invalid/gpg | gpg --dearmor -o /usr/share/keyrings/key.gpg\n\
        head -c 200000 /dev/zero | gpg --import\n\
        head -c 200000 /dev/zero | gpg --yes --dearmor -o /etc/large.gpg\n\
        head -c 200000 /dev/zero | apt-key add -\n\
        head -c 200000 /dev/zero | chpasswd\n\
        apt-get install -y nomad=1.8.3-1\n";
    let (code, booted) = sandbox.first_boot(keyring, &[]).await;
    // The first run succeeds, and the second one decides the exit code.
    assert_eq!(code, 30, "{booted:#}");
    assert_eq!(booted["again"]["fails"]["end"]["exited"], 2, "{booted:#}");
    assert_eq!(booted["again"]["fails"]["line"][0], 3, "{booted:#}");
    let packaged = booted["files"].to_string();
    assert!(packaged.contains("/etc/nomad.d/nomad.hcl"), "{packaged}");

    let (_, booted) = sandbox
        .first_boot("#!/bin/sh\necho more >> /etc/list\n", &[])
        .await;
    assert_eq!(
        booted["again"]["changes"]["files"][0], "/etc/list",
        "{booted:#}"
    );
}

async fn a_cloud_config_is_executed_like_by_cloud_init() {
    let sandbox = Sandbox::new().await;
    let config = "#cloud-config\npackages: [nomad]\nwrite_files:\n  - path: /etc/nomad.d/server.hcl\n    permissions: '0640'\n    content: |\n      server {\n        enabled = true\n      }\nruncmd:\n  - [systemctl, enable, --now, nomad]\nusers: [default]\n";
    let (code, booted) = sandbox.first_boot(config, &[]).await;
    assert_eq!(code, 0, "{booted:#}");
    let files = booted["files"].as_array().unwrap();
    let file = files
        .iter()
        .find(|file| file["path"] == "/etc/nomad.d/server.hcl")
        .unwrap();
    assert_eq!(file["mode"], "0640");
    assert_eq!(booted["unread"][0], "`users` of `#cloud-config`");
    assert!(booted["calls"].to_string().contains("--now"), "{booted:#}");
    assert_eq!(booted["notes"], serde_json::json!([]));
    // The faults: the last command fails, cloud-init cannot make a script of the commands, or the owner of a file
    // does not exist yet.
    for last in ["\"false\"", "false", "[sh, -c, exit 3]"] {
        let config = format!(
            "#cloud-config\nwrite_files:\n  - path: /etc/a\n    owner: nomad:nomad\nruncmd:\n  - \"true\"\n  - {last}\n"
        );
        let (code, booted) = sandbox.first_boot(&config, &[]).await;
        assert_eq!(code, 30, "{last}: {booted:#}");
        let note = booted["notes"][0].as_str().unwrap();
        assert!(
            note.contains("sets the owner of `/etc/a` to `nomad`"),
            "{note}"
        );
    }
}

async fn output_that_a_script_sends_to_a_log_and_ignored_errors_are_reported() {
    let sandbox = Sandbox::new().await;
    // The line that AWS recommends for the output of user data.
    let head = "#!/bin/bash\nexec > >(tee /var/log/user-data.log|logger -t user-data -s 2>/dev/console) 2>&1\n\
        trap cleanup EXIT\ncleanup() {\n  rm -rf /tmp/x\n}\nchown ubuntu:ubuntu /home/ubuntu\n/bin/echo at $(hostname -I)\n";
    let (code, booted) = sandbox
        .first_boot(
            &format!("{head}grep -q x /etc/fstab\nls /nowhere || true\n"),
            &[],
        )
        .await;
    assert_eq!(code, 0, "{booted:#}");
    let went_on = booted["first"]["went_on"].as_array().unwrap();
    assert_eq!(went_on.len(), 1, "{booted:#}");
    assert_eq!(
        (&went_on[0]["line"], &went_on[0]["code"]),
        (&9.into(), &1.into())
    );
    assert!(
        booted["first"]["said"].to_string().contains("No such file"),
        "{booted:#}"
    );

    let (code, booted) = sandbox
        .first_boot(&format!("{head}false\nset -eu\nls /nowhere\n"), &[])
        .await;
    assert_eq!(code, 30);
    assert_eq!(booted["first"]["line"][0], 11, "{booted:#}");
    assert_eq!(booted["first"]["went_on"][0]["line"], 9, "{booted:#}");
    assert_eq!(booted["first"]["went_on"].as_array().unwrap().len(), 1);

    // The process that writes the log may still have the last lines when the script ends.
    let log = "while read -r line; do PATH=/usr/bin:/bin sleep 0.3; echo \"$line\"; done";
    let (code, booted) = sandbox
        .first_boot(
            &format!("#!/bin/bash\nexec > >({log}) 2>&1\nls /nowhere\n"),
            &[],
        )
        .await;
    assert_eq!(code, 30);
    let said = booted["first"]["said"].to_string();
    assert!(said.contains("No such file"), "{booted:#}");

    let (_, booted) = sandbox
        .first_boot("#!/bin/bash\nset -u\ntrue\necho at $ADDRESS\n", &[])
        .await;
    assert_eq!(booted["first"]["line"][0], 4, "{booted:#}");
}

async fn a_script_that_does_not_install_nomad_runs_as_if_the_image_had_it() {
    let sandbox = Sandbox::new().await;
    let script = "#!/bin/sh\nset -e\nmkdir -p /etc/nomad.d\necho 'datacenter = \"dc7\"' > /etc/nomad.d/server.hcl\n\
                  chown nomad:nomad /etc/nomad.d/server.hcl\nsystemctl restart nomad\n";
    let (_, machine) = sandbox.first_boot(script, &[]).await;
    assert_eq!(machine["first"]["end"]["exited"], 0, "{machine:#}");
    let text = machine["notes"].to_string();
    assert!(
        text.contains("runs as if the image contained Nomad"),
        "{text}"
    );
    let files = machine["files"].as_array().unwrap();
    let written = files
        .iter()
        .find(|file| file["path"] == "/etc/nomad.d/server.hcl");
    assert_eq!(written.unwrap()["owner"], "nomad:nomad", "{machine:#}");

    // But installing it after its first use is a mistake, and must fail.
    let late = script.replace("systemctl", "apt-get install -y nomad\nsystemctl");
    let (code, machine) = sandbox.first_boot(&late, &[]).await;
    assert_eq!(code, 30, "{machine:#}");
    assert_eq!(machine["first"]["line"][0], 5, "{machine:#}");
}

async fn a_secret_is_neither_in_the_output_of_a_script_nor_in_the_name_of_a_file() {
    let sandbox = Sandbox::new().await;
    let main = r##"
variable "db_pass" { default = "MadeUpOne" }
resource "aws_instance" "server" {
  user_data = "#!/bin/bash\ntouch /etc/${var.db_pass}\necho ${var.db_pass} | base64\necho got ${var.db_pass}\nexit 1\n"
}
"##;
    let dir = sandbox.folder.path();
    std::fs::write(dir.join("main.tf"), main).unwrap();

    for format in ["text", "json"] {
        let args = ["plan", dir.to_str().unwrap(), "--run", "--format", format];
        let (code, out, err) = sandbox.run(&args).await;
        assert!(
            code == 30 && out.contains("got ${var.db_pass}"),
            "{out}{err}"
        );
        // The second is its beginning in base64.
        assert!(
            !out.contains("MadeUp") && !out.contains("TWFkZVVw"),
            "{out}"
        );
    }
}

async fn a_copied_file_keeps_its_mode() {
    let sandbox = Sandbox::new().await;
    let dir = tempfile::tempdir().unwrap();
    let main = r##"resource "aws_instance" "server" {
  ami       = "ami-1"
  user_data = "#!/bin/bash\nset -e\n/ops/runs\ntest ! -x /ops/rests\n"
}"##;
    let template = r#"{"builders": [], "provisioners": [{"type": "file", "source": "ops/", "destination": "/ops"}]}"#;
    std::fs::create_dir(dir.path().join("ops")).unwrap();
    for (name, mode, text) in [
        ("main.tf", 0o644, main),
        ("image.json", 0o644, template),
        ("ops/runs", 0o755, "true\n"),
        ("ops/rests", 0o644, "#!/bin/sh\n"),
    ] {
        let path = dir.path().join(name);
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode)).unwrap();
    }
    let dir = dir.path().to_str().unwrap();
    let (code, out, err) = sandbox
        .run(&["plan", dir, "--run", "--boot-image=ami-1=image.json"])
        .await;
    assert!(
        code == 0 && out.contains("image.json` creates"),
        "{code}: {out}{err}"
    );
}
