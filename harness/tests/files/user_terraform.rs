//! `plan`, `lint` and `run` in typical Terraform folders: workspaces, options in the environment, downloaded modules,
//! files with example values.

use std::path::Path;
use std::process::Command;

crate::tests! {
    the_last_option_wins_and_options_win_over_the_environment: [],
    the_selected_workspace_is_used: [],
    only_variables_that_matter_must_be_set_and_a_file_with_examples_is_suggested: [],
    downloaded_modules_are_read_and_missing_ones_are_reported: [],
    old_syntax_is_rejected_with_its_line_unless_terraform_accepts_it: [],
    terraform_itself_rejects_the_same_old_syntax: [Terraform],
    a_reference_to_nothing_is_found_in_provisioners_and_outputs: [],
    an_argument_that_the_provider_has_removed_is_found_unless_it_is_pinned: [],
    lint_begins_with_the_variables_that_have_no_value: [],
    a_workspace_without_values_is_one_finding: [],
    sarif_has_a_line_even_for_values_from_the_environment: [],
    a_server_with_the_packages_configuration_is_not_without_a_number_of_servers: [],
    a_number_with_infinitely_many_decimals_is_not_an_error: [],
    other_machines_addresses_and_public_keys_are_not_mistaken: [],
    a_configuration_that_is_too_large_is_an_error_before_it_is_built: [],
    removed_keys_and_unknown_versions_are_reported_by_plan_and_lint: [],
    jobs_in_json_are_checked_by_job_check_and_lint: [],
}

const MACHINES: &str = r#"
provider "aws" {
  region = { default = "us-east-1", prod = "eu-west-1" }[terraform.workspace]
}
variable "servers" {
  type    = number
  default = 1
}
resource "aws_instance" "server" {
  count = var.servers
}
"#;

fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    dir
}

/// Runs the command in a folder, without this machine's environment and without access to AWS.
fn rehearse(dir: &Path, args: &[&str], environment: &[(&str, &str)]) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_rehearse"))
        .args(args)
        .current_dir(dir)
        .env_clear()
        .env("HOME", dir)
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .env("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
        .envs(environment.iter().copied())
        .output()
        .unwrap();
    let text = [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap());
    (output.status.code(), text.concat())
}

fn planned(dir: &Path, args: &[&str], environment: &[(&str, &str)]) -> String {
    let (code, text) = rehearse(dir, &[&["plan"], args].concat(), environment);
    assert_eq!(code, Some(0), "{text}");
    text.lines().next().unwrap_or_default().to_owned()
}

fn the_last_option_wins_and_options_win_over_the_environment() {
    let dir = folder(&[("main.tf", MACHINES), ("five.tfvars", "servers = 5\n")]);
    let number = |args: &[&str], environment: &[(&str, &str)]| {
        let first = planned(dir.path(), args, environment);
        first.split(' ').next().unwrap().parse::<u32>().unwrap()
    };
    let (file, var) = (["-var-file", "five.tfvars"], ["-var", "servers=2"]);
    assert_eq!(number(&[var, file].concat(), &[]), 5);
    assert_eq!(number(&[file, var].concat(), &[]), 2);
    let all = ("TF_CLI_ARGS", "-no-color -var-file=five.tfvars");
    assert_eq!(number(&[], &[all]), 5);
    assert_eq!(number(&["--var=servers=3"], &[all]), 3);
    assert_eq!(
        number(&[], &[all, ("TF_CLI_ARGS_plan", "-var 'servers=4'")]),
        5
    );
    assert_eq!(
        number(
            &[],
            &[
                ("TF_VAR_servers", "6"),
                ("TF_CLI_ARGS_plan", "-var servers=4")
            ]
        ),
        4
    );
}

fn the_selected_workspace_is_used() {
    let dir = folder(&[("main.tf", MACHINES)]);
    let place = |environment: &[(&str, &str)]| planned(dir.path(), &[], environment);
    assert!(place(&[]).contains("us-east-1"));
    assert!(place(&[("TF_WORKSPACE", "prod")]).contains("eu-west-1"));
    std::fs::create_dir(dir.path().join(".terraform")).unwrap();
    std::fs::write(dir.path().join(".terraform/environment"), "prod").unwrap();
    assert!(place(&[]).contains("eu-west-1"));
    // The state file in the folder belongs to another workspace.
    std::fs::write(dir.path().join("terraform.tfstate"), "{}").unwrap();
    let attach = ["run", "leader-failover", "--target", "aws", "--attach", "."];
    let (code, text) = rehearse(dir.path(), &attach, &[]);
    assert_eq!(code, Some(2), "{text}");
    assert!(
        text.contains("the workspace `prod`, which is selected in `.`, has no state"),
        "{text}"
    );
    let (_, text) = rehearse(dir.path(), &attach, &[("TF_WORKSPACE", "default")]);
    assert!(
        text.contains("`./terraform.tfstate` has no `aws_instance`"),
        "{text}"
    );
}

fn only_variables_that_matter_must_be_set_and_a_file_with_examples_is_suggested() {
    let text = r#"
variable "secret_key" { description = "Secret key of the account" }
variable "servers" { type = number }
variable "region" {}
variable "image" {}
provider "aws" {
  region     = var.region
  secret_key = var.secret_key
}
resource "aws_instance" "server" {
  count = var.servers
  ami   = var.image
}
"#;
    let example = "secret_key = \"...\"\nservers = 3\nregion = \"eu-west-1\"\nimage = \"ami-1\"\n";
    let dir = folder(&[("main.tf", text), ("terraform.tfvars.example", example)]);
    let (code, printed) = rehearse(dir.path(), &["plan"], &[]);
    assert_eq!(code, Some(2), "{printed}");
    for part in [
        "variable `servers` has no value: expected `number`",
        "variable `region` has no value",
        "variable `image` has no value",
        "--var-file terraform.tfvars.example    # has all of them",
        "variables without a value, not needed here: `secret_key`",
    ] {
        assert!(printed.contains(part), "{part}\n{printed}");
    }
    assert!(
        !printed.contains("variable `secret_key` has no value"),
        "{printed}"
    );
    // A file may have another usual name. One that is not for variables is not offered.
    let others = [
        ("main.tf", text),
        ("variables.hcl.example", example),
        ("agent.hcl", "region = \"a\"\nimage = \"b\"\nservers = 1\n"),
    ];
    let (_, printed) = rehearse(folder(&others).path(), &["plan"], &[]);
    assert!(
        printed.contains("--var-file variables.hcl.example    # has all of them"),
        "{printed}"
    );
    let first = planned(dir.path(), &["--var-file", "terraform.tfvars.example"], &[]);
    assert!(first.starts_with("3 servers"), "{first}");
    let values = [
        "plan",
        "--var",
        "servers=2",
        "--var=region=eu-west-1",
        "--var=image=a",
    ];
    let (code, printed) = rehearse(dir.path(), &values, &[]);
    assert!(
        code == Some(0) && printed.contains("2 servers"),
        "{printed}"
    );
}

fn downloaded_modules_are_read_and_missing_ones_are_reported() {
    let call = r#"
provider "aws" { region = "eu-west-1" }
module "servers" {
  source   = "example/servers/aws"
  version  = "1.0.0"
  count_of = 3
}
"#;
    let dir = folder(&[("main.tf", call)]);
    let (code, printed) = rehearse(dir.path(), &["plan"], &[]);
    assert_eq!(code, Some(0));
    let expected =
        "servers and clients are unknown: `module.servers` is not downloaded: run `terraform get`";
    assert!(printed.starts_with(expected), "{printed}");
    for options in [&["lint"][..], &["lint", "--fail-on=broken", "--sarif"]] {
        assert_eq!(rehearse(dir.path(), options, &[]).0, Some(31));
    }
    let (_, printed) = rehearse(dir.path(), &["lint"], &[]);
    assert!(printed.starts_with("inconclusive: a module"), "{printed}");
    let counted = call.replace("count_of = 3", "count = var.n") + "variable \"n\" {}\n";
    let counted = folder(&[("main.tf", &counted)]);
    assert_eq!(rehearse(counted.path(), &["lint"], &[]).0, Some(31));
    assert!(
        !printed.contains("0 errors") && printed.contains("terraform get"),
        "{printed}"
    );
    let list = r#"{"Modules":[{"Key":"","Source":"","Dir":"."},
      {"Key":"servers","Source":"registry.terraform.io/example/servers/aws","Version":"1.0.0","Dir":".terraform/modules/servers"},
      {"Key":"servers.one","Source":"registry.terraform.io/example/one/aws","Version":"2.0.0","Dir":".terraform/modules/servers.one/inner"}]}"#;
    let inner = "module \"one\" {\n  source = \"example/one/aws\"\n  of     = var.count_of\n}\nvariable \"count_of\" {}\n";
    for (name, text) in [
        (".terraform/modules/modules.json", list),
        (".terraform/modules/servers/main.tf", inner),
        (
            ".terraform/modules/servers.one/inner/main.tf",
            "variable \"of\" {}\nresource \"aws_instance\" \"server\" {\n  count     = var.of\n  user_data = file(\"${path.module}/boot.sh\")\n}\n",
        ),
        (
            ".terraform/modules/servers.one/inner/boot.sh",
            "#!/bin/sh\n",
        ),
    ] {
        let path = dir.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let (_, printed) = rehearse(dir.path(), &["plan"], &[]);
    assert!(
        printed.starts_with("3 servers, 0 clients in eu-west-1"),
        "{printed}"
    );
    assert!(printed.contains("not evaluated: 0"), "{printed}");
}

/// Files in the style of Terraform 0.11, each with a part of our error about its line 2, unless it is still valid.
#[rustfmt::skip]
const OLD_SYNTAX: &[(&str, Option<&str>)] = &[
    ("variable \"a\" {\n  type = \"string\"\n  default = \"b\"\n}", Some("write `type = string` without quotes")),
    ("variable \"a\" {\n  default { b = 1 }\n}", Some("write `default = {`")),
    ("\nvariable \"a\" { type = string, default = \"${1}\" }", Some("only one argument")),
    ("\noutput \"a.b\" { value = \"${1}\" }", Some("`a.b` is not a name")),
    ("\nregion = \"a\"", Some("`region` must be in a block")),
    ("\nmodule \"a\" { source = \"net\" }", Some("write `./net`")),
    ("\nresource \"terraform_data\" \"a\" { count = \"${true}\" }", Some("must be a whole number")),
    ("\nresource \"terraform_data\" \"a\" { input = \"${list(1)}\" }", Some("unknown function `list`")),
    ("\nresource \"terraform_data\" \"a\" { input = \"${1 ? 2 : 3}\" }", Some("must be true or false")),
    ("\nresource \"terraform_data\" \"a\" { input = \"${1 - true}\" }", Some("takes numbers")),
    ("\nresource \"terraform_data\" \"a\" { input = \"${count.index}\" }", Some("`count` cannot be used here")),
    ("\nresource \"terraform_data\" \"a\" { input = \"${terraform.env}\" }", Some("`terraform.workspace`")),
    ("resource \"terraform_data\" \"a\" { count = 1 }\nresource \"terraform_data\" \"b\" { input = \"${terraform_data.a.id}\" }", Some("has no `id`")),
    ("data \"terraform_remote_state\" \"a\" {\n  config { path = \"a\" }\n  backend = \"local\"\n}", Some("write `config = {`")),
    ("variable \"a\" {\n  type = list\n  default = [1]\n}\nresource terraform_data a { input = [\"${var.a}\", \"${var.a.0}\"] }", None),
    ("resource \"terraform_data\" \"a\" {\n  provider = \"terraform\"\n  input = \"${try(list(1), 2)}\"\n  lifecycle { ignore_changes = [\"input\"] }\n}", None),
];

fn with_old_syntax(text: &str) -> tempfile::TempDir {
    folder(&[("main.tf", text), ("net/main.tf", "")])
}

fn old_syntax_is_rejected_with_its_line_unless_terraform_accepts_it() {
    for (text, error) in OLD_SYNTAX {
        let (code, printed) = rehearse(with_old_syntax(text).path(), &["lint"], &[]);
        assert_eq!(
            matches!(code, Some(2 | 40)),
            error.is_some(),
            "{text}\n{printed}"
        );
        if let Some(error) = error {
            assert!(
                printed.contains(error) && printed.contains("main.tf:2"),
                "{text}\n{printed}"
            );
        }
    }
}

fn terraform_itself_rejects_the_same_old_syntax() {
    for (text, error) in OLD_SYNTAX {
        let dir = with_old_syntax(text);
        let output = std::process::Command::new(crate::needs::find::terraform().unwrap())
            .arg("validate")
            .env("CHECKPOINT_DISABLE", "1")
            .current_dir(dir.path())
            .output()
            .unwrap();
        assert_eq!(
            output.status.success(),
            error.is_none(),
            "{text}\n{output:?}"
        );
    }
}

fn lint_begins_with_the_variables_that_have_no_value() {
    let text = "variable \"key\" {}\nvariable \"size\" {}\nresource \"aws_instance\" \"server\" {\n  instance_type = var.size\n  key_name = var.key\n}\n";
    let dir = folder(&[
        ("main.tf", text),
        ("example.tfvars", "size = \"t3.small\"\n"),
    ]);
    let (_, printed) = rehearse(dir.path(), &["lint"], &[]);
    let warning = "warning: not everything is checked, because variables have no value: `size`\n  hint: --var-file ";
    assert!(printed.contains(warning), "{printed}");
    let (_, printed) = rehearse(dir.path(), &["lint", "--var", "size=t3.small"], &[]);
    assert!(!printed.contains("not everything"), "{printed}");
}

fn a_workspace_without_values_is_one_finding() {
    let text = "variable \"a\" {\n  default = { dev = 1 }\n}\nvariable \"b\" {\n  default = { dev = \"t3.small\" }\n}\nresource \"aws_instance\" \"server\" {\n  ami           = var.a[terraform.workspace]\n  instance_type = var.b[terraform.workspace]\n}\n";
    let dir = folder(&[("main.tf", text)]);
    let (_, printed) = rehearse(dir.path(), &["lint"], &[]);
    assert!(printed.contains("`TF_WORKSPACE=dev` (1 more"), "{printed}");
    let (_, printed) = rehearse(dir.path(), &["lint"], &[("TF_WORKSPACE", "dev")]);
    assert!(!printed.contains("configuration-refused"), "{printed}");
}

fn sarif_has_a_line_even_for_values_from_the_environment() {
    let text = "variable \"nomad_version\" { type = string }\nresource \"aws_instance\" \"server\" {\n  user_data = \"#!/bin/bash\\napt-get install -y nomad=${var.nomad_version}-1\\n\"\n}\n";
    let dir = folder(&[("main.tf", text)]);
    let (_, printed) = rehearse(
        dir.path(),
        &["lint", "--sarif"],
        &[("TF_VAR_nomad_version", "1.7.0")],
    );
    let sarif: serde_json::Value = serde_json::from_str(&printed).unwrap();
    let results = sarif["runs"][0]["results"].as_array().unwrap();
    let places = results
        .iter()
        .flat_map(|result| result["locations"].as_array().unwrap());
    let places: Vec<_> = places
        .map(|location| &location["physicalLocation"])
        .collect();
    assert!(
        places
            .iter()
            .all(|place| place["region"]["startLine"].as_u64() >= Some(1)),
        "{printed}"
    );
    let version = results
        .iter()
        .find(|result| result["ruleId"] == "version-withdrawn")
        .unwrap();
    let place = &version["locations"][0]["physicalLocation"];
    assert_eq!(
        (
            &place["artifactLocation"]["uri"],
            &place["region"]["startLine"]
        ),
        (&"main.tf".into(), &1.into())
    );
}

fn a_server_with_the_packages_configuration_is_not_without_a_number_of_servers() {
    let user_data = |file: &str| {
        format!(
            r##"
resource "aws_instance" "server" {{
  user_data = <<-EOT
    #cloud-config
    packages: [nomad]
    write_files:
      - path: /etc/nomad.d/{file}
        content: |
          server {{
            enabled = true
          }}
  EOT
}}
"##
        )
    };
    let findings = |text: String| {
        let dir = folder(&[("main.tf", &text)]);
        rehearse(dir.path(), &["lint"], &[]).1
    };
    let beside = findings(user_data("server.hcl"));
    assert!(beside.contains("package-configuration-left"), "{beside}");
    assert!(!beside.contains("expect-mismatch"), "{beside}");
    let replaced = findings(user_data("nomad.hcl"));
    assert!(replaced.contains("expect-mismatch"), "{replaced}");
}

fn a_number_with_infinitely_many_decimals_is_not_an_error() {
    let text = r#"
resource "aws_instance" "server" {
  tags = { a = jsonencode(7 / 3), b = "${7 / 3}" }
}
"#;
    let dir = folder(&[("main.tf", text)]);
    let (_, lint) = rehearse(dir.path(), &["lint"], &[]);
    assert!(!lint.contains("configuration-refused"), "{lint}");
    let (code, plan) = rehearse(dir.path(), &["plan"], &[]);
    assert_eq!(code, Some(0), "{plan}");
    assert!(!plan.contains("7/3"), "{plan}");
}

fn other_machines_addresses_and_public_keys_are_not_mistaken() {
    let text = r##"
provider "aws" {
  region = "eu-west-1"
}
resource "aws_vpc" "main" {
  cidr_block = "10.0.0.0/16"
}
resource "aws_subnet" "a" {
  vpc_id = aws_vpc.main.id
}
resource "aws_route_table" "a" {
  vpc_id = aws_vpc.main.id
  route {
    ipv6_cidr_block        = "::/0"
    egress_only_gateway_id = "eigw-1"
  }
}
resource "aws_route_table_association" "a" {
  subnet_id      = aws_subnet.a.id
  route_table_id = aws_route_table.a.id
}
resource "aws_instance" "nomad_server" {
  subnet_id = aws_subnet.a.id
  user_data = "#!/bin/sh\napt-get update\n"
}
resource "aws_instance" "machine" {
  tags = { "boundary:role" = "server" }
}
"##;
    let dir = folder(&[("main.tf", text)]);
    let (_, lint) = rehearse(dir.path(), &["lint"], &[]);
    assert!(!lint.contains("no-way-out"), "{lint}");
    assert!(planned(dir.path(), &[], &[]).starts_with("1 server,"));
    let closed = text.replace("::/0", "fd00::/8");
    std::fs::write(dir.path().join("main.tf"), closed).unwrap();
    let (_, lint) = rehearse(dir.path(), &["lint"], &[]);
    assert!(lint.contains("no-way-out"), "{lint}");
    let behind_itself =
        text.replace(
            "ipv6_cidr_block        = \"::/0\"",
            "cidr_block = \"0.0.0.0/0\"",
        )
        .replace(
            "egress_only_gateway_id = \"eigw-1\"",
            "nat_gateway_id = aws_nat_gateway.a.id",
        ) + "resource \"aws_nat_gateway\" \"a\" { subnet_id = aws_subnet.a.id }\n";
    std::fs::write(dir.path().join("main.tf"), behind_itself).unwrap();
    let (_, lint) = rehearse(dir.path(), &["lint"], &[]);
    assert!(
        lint.contains("`aws_nat_gateway.a` is in `aws_subnet.a`"),
        "{lint}"
    );
}

fn a_configuration_that_is_too_large_is_an_error_before_it_is_built() {
    let product = "length(setproduct(range(1000), range(1000), range(1000)))";
    let dynamic = |inner: &str| {
        format!("dynamic \"a\" {{\nfor_each = range(1000)\ncontent {{\n{inner}\n}}\n}}")
    };
    for (body, expected) in [
        (format!("count = {product}"), "`setproduct` would create"),
        (
            format!("count = try({product}, 1)"),
            "`setproduct` would create",
        ),
        (
            "user_data = templatefile(\"a.tpl\", {})".to_owned(),
            "`setproduct` would create",
        ),
        (dynamic(&dynamic(&dynamic(""))), "`dynamic` would create"),
        (dynamic("b = indent(90000000, \"\\n\")"), "128 MB of text"),
    ] {
        let main = format!("resource \"aws_instance\" \"server\" {{\n{body}\n}}\n");
        let dir = folder(&[("main.tf", &main), ("a.tpl", &format!("a${{{product}}}"))]);
        let (code, text) = rehearse(dir.path(), &["lint", "."], &[]);
        assert_eq!(code, Some(2), "{body}: {text}");
        assert!(text.contains(expected), "{body}: {text}");
    }
}

fn removed_keys_and_unknown_versions_are_reported_by_plan_and_lint() {
    let output = |command: &str, version: &str| {
        let main = format!(
            r#"resource "aws_instance" "server" {{
  user_data = <<-EOT
    #!/bin/sh
    dnf install -y nomad={version}-1
    cat > /etc/nomad.d/nomad.hcl <<END
    server {{
      enabled    = true
      retry_join = ["10.0.0.10"]
    }}
    END
  EOT
}}
"#
        );
        rehearse(folder(&[("main.tf", &main)]).path(), &[command, "."], &[]).1
    };
    for command in ["plan", "lint"] {
        for (version, expected) in [
            ("2.0.7", [false, false]),
            ("2.1.1", [true, false]),
            ("2.2.0", [true, true]),
        ] {
            let text = output(command, version);
            let reported = ["`server.retry_join` was removed", "is newer than 2.1.1"];
            assert_eq!(
                reported.map(|phrase| text.contains(phrase)),
                expected,
                "{command} {version}: {text}"
            );
        }
    }
}

fn jobs_in_json_are_checked_by_job_check_and_lint() {
    let job = |count: &str| {
        let task = r#"{ "Name": "t", "Driver": "docker", "Config": { "image": "a" } }"#;
        format!(
            r#"{{ "Job": {{ "ID": "web", "TaskGroups": [{{ "Name": "g", "Count": {count}, "Tasks": [{task}] }}] }} }}"#
        )
    };
    for (text, code, verdict, rule) in [
        (job("1"), 0, "ok: web.json: job `web`", None),
        (job("-1"), 2, "refused: web.json", Some("[job-refused]")),
        (
            r#"{ "job": { "web": {} } }"#.to_owned(),
            2,
            "not checked: web.json",
            Some("[job-not-judged]"),
        ),
    ] {
        let dir = folder(&[("main.tf", ""), ("web.json", &text), ("package.json", "{")]);
        let (exit, shown) = rehearse(dir.path(), &["job", "check", "web.json"], &[]);
        assert!(exit == Some(code) && shown.contains(verdict), "{shown}");
        let (_, shown) = rehearse(dir.path(), &["lint", ".", "--job", "web.json"], &[]);
        assert_eq!(
            shown.contains("[job-refused]"),
            rule == Some("[job-refused]"),
            "{shown}"
        );
        assert!(rule.is_none_or(|rule| shown.contains(rule)), "{shown}");
    }
    let dir = folder(&[("main.tf", ""), ("jobs/web.json", &job("-1"))]);
    let (_, shown) = rehearse(dir.path(), &["lint", "."], &[]);
    assert!(shown.contains("[job-refused]"), "{shown}");
}

/// Returns whether `lint` reports this rule for a configuration of one file.
fn has_finding(main: &str, rule: &str) -> bool {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("main.tf"), main).unwrap();
    let found = crate::lint::findings(dir.path());
    found.iter().any(|finding| finding.rule == rule)
}

fn a_reference_to_nothing_is_found_in_provisioners_and_outputs() {
    let provisioner = "resource \"null_resource\" \"a\" {\nprovisioner \"local-exec\" {\n\
                       on_failure = continue\ncommand = \"echo ${self.id} ${VALUE}\"\n}\n}\n";
    for user in [provisioner, "output \"a\" { value = VALUE }\n"] {
        for (value, is_refused) in [
            ("data.http.here.body", false),
            ("data.http.gone.body", true),
        ] {
            let main = format!(
                "data \"http\" \"here\" {{}}\n{}",
                user.replace("VALUE", value)
            );
            assert_eq!(
                has_finding(&main, "configuration-refused"),
                is_refused,
                "{main}"
            );
        }
    }
}

fn an_argument_that_the_provider_has_removed_is_found_unless_it_is_pinned() {
    for (version, is_refused) in [("~> 5.0", false), (">= 5.0", true)] {
        let main = format!(
            "terraform {{\nrequired_providers {{\naws = {{ version = \"{version}\" }}\n}}\n}}\n\
             resource \"aws_eip\" \"a\" {{ vpc = true }}\n"
        );
        assert_eq!(
            has_finding(&main, "group-tags-refused"),
            is_refused,
            "{version}"
        );
    }
}
