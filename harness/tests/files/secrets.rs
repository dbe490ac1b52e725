//! Commands without a cluster keep secrets off the terminal, out of Git, and away from other sites.

use std::process::Stdio;

use rehearse_nomad::secrets::decoded_base64;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};

use super::job_sources::shell;

crate::tests! {
    config_show_prints_no_secret: [],
    a_mistake_in_the_settings_shows_no_value: [],
    a_mistake_in_an_option_does_not_repeat_its_value: [],
    a_rendered_job_is_quoted_as_its_file_has_it: [],
    a_job_of_terraform_is_quoted_as_its_file_has_it: [],
    no_form_of_plan_prints_a_secret: [],
    plan_shows_a_variable_by_its_name_whatever_is_made_of_it: [],
    plan_hides_what_a_module_or_a_state_marks_as_sensitive: [],
    scenario_show_prints_no_secret_of_an_option: [],
    git_ignores_the_keys_of_pki_create_and_nothing_else: [],
    reports_are_served_only_from_their_folder_and_under_their_own_host: [],
}

/// Returns the output of a line that succeeds. All secrets here contain `MadeUp`, which it must not have in any form.
#[track_caller]
fn without_secrets(files: &[(&str, &str)], line: &str) -> String {
    let (code, text) = shell(files, line);
    assert_eq!(code, Some(0), "{line}: {text}");
    let decoded = Vec::from_iter(decoded_base64(&text).flat_map(|(_, inside)| inside));
    let all = (text.clone() + &String::from_utf8_lossy(&decoded)).to_lowercase();
    assert!(!all.contains("madeup"), "{line}: {text}");
    text
}

fn config_show_prints_no_secret() {
    let settings = r#"
set            = ["telemetry.circonus_api_token=MadeUp1", "server.heartbeat_grace=30s", "client.meta.a=MadeUp9"]
render         = "DB_PASSWORD=MadeUp10 ./render.sh"
program        = "https://MadeUp11@files.test/MadeUp12/rehearse?checksum=sha256:0"
job_var        = ["word=MadeUp2", "count=3"]
request_header = ["Authorization: Bearer MadeUp3"]
run {
  request = ["http://web/login/MadeUp2?any=MadeUp13"]
}
plan {
  var = ["anything=MadeUp4"]
}
"#;
    let files = [("rehearse.hcl", settings)];
    let show = "unset REHEARSE_CONFIG; REHEARSE_VAULT_SECRET=kv/app:password=MadeUp5 \
        REHEARSE_RELEASES=http://ci:MadeUp6@mirror.test REHEARSE_NOMAD_VAR=app:user=MadeUp7 \
        REHEARSE_CONSUL_KEY=app/url=MadeUp8 rehearse config show --format";
    for format in ["text", "json"] {
        let text = without_secrets(&files, &format!("{show} {format}"));
        for value in [
            "telemetry.circonus_api_token=(secret), server.heartbeat_grace=30s",
            "word=(secret), count=3",
            "kv/app:password=(secret)",
            "http://mirror.test/(secret)",
            "http://web/(secret)",
        ] {
            assert!(text.contains(value), "{value}: {text}");
        }
    }
}

fn a_mistake_in_the_settings_shows_no_value() {
    for (settings, cause) in [
        (r#"nomad_vars = ["a:b=MadeUp1"]"#, "1 | nomad_vars = ..."),
        ("set = [\n  \"a=MadeUp1\" \"b\"\n]", "rehearse.hcl:2:"),
        (r#"render = "A=MadeUp1 cat""#, "--allow-commands"),
        (r#"var = ["MadeUp1"]"#, "`NAME=VALUE`"),
    ] {
        let line = "unset REHEARSE_CONFIG; rehearse job test a.nomad 2>&1; test $? = 2";
        let text = without_secrets(&[("rehearse.hcl", settings), ("a.nomad", JOB)], line);
        assert!(text.contains(cause), "{settings}: {text}");
    }
}

fn a_mistake_in_an_option_does_not_repeat_its_value() {
    let files = [
        ("main.tf", "variable \"key\" {}\n"),
        ("a.tfvars", "key = MadeUp1\n"),
        ("a.nomad", JOB),
    ];
    for (command, cause) in [
        ("plan --var MadeUp1", "`NAME=VALUE`"),
        (
            "plan --var-file a.tfvars",
            "a.tfvars:1:7: the value of `key`",
        ),
        ("up --set consul.token:MadeUp1", "`KEY=VALUE`"),
        ("job test a.nomad --nomad-var MadeUp1", "`PATH:KEY=VALUE`"),
    ] {
        let line = format!("rehearse {command} 2>&1; test $? = 2");
        let text = without_secrets(&files, &line);
        assert!(text.contains(cause), "{command}: {text}");
    }
    let line = "REHEARSE_RELEASES=ci:MadeUp1@mirror.test rehearse config show";
    assert!(without_secrets(&[], line).contains("@mirror.test"));
}

/// There is no variable `port`.
const JOB: &str = r#"job "api" {
  group "main" {
    task "main" {
      driver       = "raw_exec"
      kill_timeout = "5s"
      config {
        command = "/bin/true"
        args    = ["-k", "$KEY", "-p", lower(var.port)]
      }
    }
  }
}
"#;

fn a_rendered_job_is_quoted_as_its_file_has_it() {
    let with_duration = JOB.replace("var.port", "\"a\"").replace("5s", "$KEY");
    let line = r#"8 |         args    = ["-k", "$KEY", "-p", lower(var.port)]"#;
    #[rustfmt::skip]
    let cases = [
        (JOB, r#"sed "s/.KEY/$KEY/" a.nomad"#, 30, &["there is no `port`", line][..]),
        (JOB, r#"sed -i "s/.KEY/$KEY/" a.nomad"#, 30, &[line]),
        (&with_duration, r#"sed "s/.KEY/$KEY/" a.nomad"#, 30, &["a.nomad:5:", "(secret)"]),
        (&with_duration, r#"sed "s/.KEY/$(echo $KEY | tr a-z A-Z)/" a.nomad"#, 30, &["a.nomad:5:"]),
        (JOB, r#"OWN=MadeUp2 sh -xc "exit 3 $KEY""#, 2, &["+ exit 3 (secret)"]),
    ];
    for (job, command, code, parts) in cases {
        let line = format!(
            "DOCKER_HOST=unix://$PWD/absent.sock KEY=MadeUp-1 GITHUB_STEP_SUMMARY=step.md rehearse job test a.nomad --engine simulator --report out \
             --render '{command}' 2>&1; code=$?; cat step.md out/*.* 2>/dev/null; test $code = {code}"
        );
        let text = without_secrets(&[("a.nomad", job)], &line);
        for part in parts {
            assert!(text.contains(part), "{command}: {part}: {text}");
        }
    }
}

fn a_job_of_terraform_is_quoted_as_its_file_has_it() {
    let main = r#"variable "key" {}
resource "nomad_job" "api" {
  jobspec = templatefile("api.tpl", { key = var.key })
}"#;
    let job = JOB.replace("var.port", "\"a\"").replace("5s", "${key}");
    let files = [
        ("main.tf", main),
        ("api.tpl", &job),
        ("terraform.tfvars", "key = \"MadeUp1\""),
    ];
    for command in ["job check", "job test --engine simulator"] {
        let text = without_secrets(
            &files,
            &format!("! DOCKER_HOST=unix://$PWD/absent.sock rehearse {command} ."),
        );
        assert!(text.contains(r#"kill_timeout = "${key}""#), "{text}");
    }
}

const INFRA: &str = r#"
variable "gossip" { sensitive = true }
variable "db_pass" {}
variable "database" { default = "postgres://app:MadeUp3@db" }
variable "cluster_tag_key" { default = "MadeUp4" }
locals {
  script = <<-END
    #!/bin/bash
    cat > /etc/nomad.d/nomad.hcl <<EOF
    server {
      enabled = true
      encrypt = "${var.gossip}"
      server_join {
        retry_join = ["provider=aws tag_key=${var.cluster_tag_key} tag_value=a secret_access_key=${var.db_pass}"]
      }
    }
    consul { token = "written-out" }
    EOF
    echo ${base64encode("one ${var.gossip}")} | base64 -d > /etc/one
    echo ${base64gzip("two ${var.db_pass}")} | base64 -d | gunzip > /etc/two
    migrate ${var.database}
  END
}
resource "aws_instance" "server" {
  tags      = { Name = "plain" }
  user_data = local.script
}
resource "aws_instance" "zipped" {
  tags             = { Name = "zipped" }
  user_data_base64 = base64gzip(local.script)
}
"#;

fn no_form_of_plan_prints_a_secret() {
    let plan = |options: &str| {
        let line = format!("TF_VAR_gossip=MadeUp1 TF_VAR_db_pass=MadeUp2 rehearse plan {options}");
        without_secrets(&[("main.tf", INFRA)], &line)
    };

    for options in ["--verbose", "--format json"] {
        let text = plan(options);
        let join = "tag_key=${var.cluster_tag_key} tag_value=a secret_access_key=(secret)";
        assert!(text.contains(join), "{text}");
        assert!(
            !text.contains("written-out") && !text.contains("migrate"),
            "{text}"
        );
    }
    for machine in ["plain", "zipped"] {
        let text = plan(&format!("--user-data {machine}"));
        for line in [
            "encrypt = \"${var.gossip}\"",
            "consul { token = \"written-out\" }",
            "echo ${base64encode(var.gossip)} | base64 -d > /etc/one",
            "echo ${base64gzip(var.db_pass)} | base64 -d | gunzip > /etc/two",
            "migrate ${var.database}",
        ] {
            assert!(text.contains(line), "{line}: {text}");
        }
    }
}

fn plan_shows_a_variable_by_its_name_whatever_is_made_of_it() {
    let main = r##"
variable "name" { default = "nomad" }
variable "pin" {}
variable "login" {}
variable "users" {}
variable "config" {}
data "cloudinit_config" "all" {
  part {
    content = templatefile("boot.sh", { name = var.name, pin = var.pin, more = join("\n", [
      upper(var.login),
      split(":", var.login)[1],
      urlencode(var.login),
      jsonencode(var.users),
      jsondecode(var.config).word,
      replace(var.login, "Up", "Up-"),
    ]) })
  }
}
resource "aws_instance" "server" {
  tags             = { Name = "server", Owner = var.users[0].word }
  user_data_base64 = data.cloudinit_config.all.rendered
}"##;
    let values = r#"
pin    = 4821
login  = "robot:MadeUp 1"
users  = [{ word = "MadeUp\"2" }]
config = "{\"word\": \"MadeUp3\"}"
"#;
    let script = "#!/bin/sh\nsystemctl start nomad # ${name} ${pin}\n${more}\n";
    let files = [
        ("main.tf", main),
        ("boot.sh", script),
        ("terraform.tfvars", values),
    ];
    for command in ["plan", "plan --format json", "lint --verbose; true"] {
        without_secrets(&files, &format!("rehearse {command}"));
    }
    let expected = r#"#!/bin/sh
systemctl start nomad # ${var.name} ${var.pin}
${upper(var.login)}
${split(var.login)}
${urlencode(var.login)}
[{"word":"${var.users[0].word}"}]
${jsondecode(var.config)}
${var.login}
"#;
    let text = without_secrets(&files, "rehearse plan --user-data server");
    assert!(text.contains(expected), "{text}");
}

fn plan_hides_what_a_module_or_a_state_marks_as_sensitive() {
    let root = r#"module "nomad" {
  source = "./nomad"
  word   = "MadeUp-in-call"
}"#;
    let module = r##"variable "word" { sensitive = true }
resource "aws_instance" "server" {
  tags      = { Name = "server", Word = var.word }
  user_data = "#!/bin/bash\necho ${var.word}"
}"##;
    let state = serde_json::json!({
        "format_version": "1.0",
        "terraform_version": "1.9.0",
        "values": { "root_module": { "resources": [{
            "address": "module.nomad.aws_instance.server",
            "mode": "managed",
            "type": "aws_instance",
            "name": "server",
            "values": {
                "tags": { "Name": "server", "Word": "MadeUp-in-tag" },
                "user_data": "#!/bin/bash\necho MadeUp-in-script",
            },
            "sensitive_values": { "user_data": true, "tags": { "Word": true } },
        }] } },
    })
    .to_string();
    let files = [
        ("main.tf", root),
        ("nomad/main.tf", module),
        ("state.json", &state),
    ];

    for options in [
        "--format json",
        "--user-data server",
        "state.json --format json",
        "state.json --user-data server",
        "--against state.json; test $? = 40",
    ] {
        let text = without_secrets(&files, &format!("rehearse plan {options}"));
        assert!(text.contains("(secret)"), "{options}: {text}");
    }
}

fn scenario_show_prints_no_secret_of_an_option() {
    let scenario = r#"
variable "word" {
  type    = string
  default = "none"
}
scenario "mine" {
  description = "a"
  put_variable {
    path  = "shop"
    items = { a = var.word }
  }
}
"#;
    let files = [("scenarios/mine.scenario.hcl", scenario)];
    for (command, part) in [
        ("show", "(secret)"),
        ("show --format json", "(secret)"),
        ("check --format json", "(secret)"),
    ] {
        let line = format!("rehearse scenario {command} mine --var word=MadeUp1");
        let text = without_secrets(&files, &line);
        assert!(text.contains(part), "{command}: {text}");
    }
}

fn git_ignores_the_keys_of_pki_create_and_nothing_else() {
    let files = [("used/.gitignore", "mine\n"), ("used/notes", "")];
    let line = "git init -q . && rehearse pki create >/dev/null && ! rehearse pki create --dir used 2>/dev/null \
        && git add -A && git ls-files && cat used/.gitignore";
    let expected = "used/.gitignore\nused/notes\nmine\n".to_owned();
    assert_eq!(shell(&files, line), (Some(0), expected));
}

async fn reports_are_served_only_from_their_folder_and_under_their_own_host() {
    let above = tempfile::tempdir().unwrap();
    let (outside, root) = (above.path().join("outside"), above.path().join("reports"));
    std::fs::create_dir_all(root.join("a run")).unwrap();
    std::fs::write(&outside, "private").unwrap();
    std::fs::write(root.join("index.html"), "the page").unwrap();
    std::fs::write(root.join("a run/a.scenario.hcl"), "the script").unwrap();
    for link in ["link", "a run/index.html"] {
        std::os::unix::fs::symlink(&outside, root.join(link)).unwrap();
    }
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
    command.args(["report", "serve"]).arg(&root);
    let mut server = command
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
    let url = lines.next_line().await.unwrap().unwrap();
    let address = url.split('/').nth(2).unwrap();
    let other_site = address.replace("127.0.0.1", "other.example");
    let localhost = address.replace("127.0.0.1", "localhost");

    for (host, path, status, part) in [
        (address, "/", 200, "the page"),
        (address, "/index.html", 200, "default-src 'none'"),
        (&localhost, "/a%20run/a.scenario.hcl", 200, "text/plain"),
        (&other_site, "/index.html", 403, "only served as"),
        (address, "/../outside", 404, ""),
        (address, "/%2e%2e/outside", 404, ""),
        (address, "/link", 404, ""),
        (address, "/a%20run/", 404, ""),
    ] {
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status}")) && response.contains(part),
            "{host}{path}: {response}"
        );
    }
}
