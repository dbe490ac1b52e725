//! Every lint rule must find its fault, and nothing else.
//!
//! `fixtures/lint/base` is a cluster without problems. Each `faults/RULE.edit` (or `RULE.WHAT.edit`) changes it so
//! that the rule must find a problem. Each `near/RULE.WHAT.edit` makes a change that only looks like one.
//!
//! An edit has one or more parts: a line `@ FILE`, lines with `- ` that are replaced everywhere in the file, and
//! lines with `+ ` that replace them. Without `- ` lines, the `+ ` lines are added at the end of the file, which is
//! created if needed.

use std::path::{Path, PathBuf};

use rehearse_plan::aws::AwsCluster;
use rehearse_plan::job_check::JobFileToCheck;
use rehearse_plan::lint::{self, LintFinding};
use rehearse_terraform::{VariableInputs, read, read_plan_json};

crate::tests! {
    the_base_cluster_has_no_findings: [],
    the_projects_cluster_has_no_findings: [],
    the_projects_arm64_clients_detect_their_cpu_and_can_migrate_data: [],
    a_plan_with_only_a_digest_of_the_user_data_gives_a_note: [],
    every_rule_finds_its_fault: [],
    every_fixture_belongs_to_a_rule: [],
    the_number_of_rules_in_the_documentation_is_right: [],
    changes_that_only_look_like_a_fault_are_not_found: [],
    only_a_command_that_installs_or_fetches_fails_the_gate: [],
    outgoing_rules_are_checked_like_incoming_ones: [],
    a_comment_accepts_a_finding: [],
    only_what_would_not_work_fails_the_gate_and_it_comes_first: [],
    terraform_itself_checks_the_other_arguments_if_asked: [Terraform],
    sarif_has_the_fields_that_code_hosts_read: [],
    the_option_job_adds_files_and_folders: [],
    the_user_can_tie_a_template_to_an_image: [],
    agents_that_were_not_seen_do_not_pass: [],
    a_variable_without_a_value_passes_only_if_no_rule_needs_it: [],
    null_for_raw_exec_means_the_default: [],
}

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/lint")
}

fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

pub(crate) fn findings(dir: &Path) -> Vec<LintFinding> {
    let inputs = VariableInputs {
        missing_is_unknown: true,
        ..VariableInputs::default()
    };
    let configuration =
        read(dir, &inputs).unwrap_or_else(|error| panic!("{}: {error}", dir.display()));
    let jobs = JobFileToCheck::find(dir).unwrap();
    lint::check(&configuration, &AwsCluster::of(&configuration, dir), &jobs)
}

/// Returns the findings, except those that only report an unknown value.
fn judged(dir: &Path) -> Vec<LintFinding> {
    let mut found = findings(dir);
    found.retain(|finding| !["not-evaluated", "variable-without-value"].contains(&finding.rule));
    found
}

/// Applies an edit to a copy of the base.
pub(crate) fn edited(edit: &Path) -> tempfile::TempDir {
    let scratch = tempfile::tempdir().unwrap();
    copy(&fixtures().join("base"), scratch.path());
    let text = std::fs::read_to_string(edit).unwrap();
    let mut file = PathBuf::new();
    let (mut old, mut new) = (String::new(), String::new());
    for line in text.lines().chain(["@"]) {
        if let Some(next) = line.strip_prefix('@') {
            if !(old.is_empty() && new.is_empty()) {
                apply(&scratch.path().join(&file), &old, &new, edit);
            }
            (old, new, file) = (String::new(), String::new(), PathBuf::from(next.trim()));
        } else if let Some(line) = line.strip_prefix('-') {
            old.push_str(line.strip_prefix(' ').unwrap_or(line));
            old.push('\n');
        } else if let Some(line) = line.strip_prefix('+') {
            new.push_str(line.strip_prefix(' ').unwrap_or(line));
            new.push('\n');
        } else {
            assert!(
                line.is_empty() || line.starts_with('#'),
                "{}: {line}",
                edit.display()
            );
        }
    }
    scratch
}

fn apply(file: &Path, old: &str, new: &str, edit: &Path) {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let text = if old.is_empty() {
        text + new
    } else {
        assert!(
            text.contains(old),
            "{}: not in {}:\n{old}",
            edit.display(),
            file.display()
        );
        text.replace(old, new)
    };
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, text).unwrap();
}

pub(crate) fn edits(folder: &str) -> Vec<PathBuf> {
    let mut edits: Vec<PathBuf> = std::fs::read_dir(fixtures().join(folder))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    edits.sort();
    edits
}

fn stem(path: &Path) -> String {
    path.file_name()
        .unwrap()
        .to_string_lossy()
        .split('.')
        .next()
        .unwrap()
        .to_owned()
}

fn the_base_cluster_has_no_findings() {
    let dir = fixtures().join("base");
    let found = judged(&dir);
    assert!(found.is_empty(), "{}", lint::text(&found));
    // Only AWS knows the image, so there is a note about it.
    let shown: Vec<_> = findings(&dir)
        .into_iter()
        .map(|finding| finding.message)
        .collect();
    let image = |role: &str| {
        let address = |index: usize| format!("`aws_instance.{role}[{index}].ami`");
        format!(
            "{}, {}, {} unknown: data.aws_ssm_parameter.image.insecure_value (a data source, which is read during the plan)",
            address(0),
            address(1),
            address(2)
        )
    };
    assert_eq!(shown, [image("server"), image("client")]);
}

fn the_projects_cluster_has_no_findings() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let found = judged(&dir);
    assert!(found.is_empty(), "{}", lint::text(&found));
    let all = findings(&dir);
    let missing = all
        .iter()
        .find(|finding| finding.rule == "variable-without-value");
    let shown = missing.map_or("", |finding| finding.message.as_str());
    assert!(
        shown.starts_with("variable `operator_cidrs` has no value; therefore unknown: "),
        "{}",
        lint::text(&all)
    );
}

fn the_projects_arm64_clients_detect_their_cpu_and_can_migrate_data() {
    let scratch = edited(&fixtures().join("faults/job-data-cannot-migrate.edit"));
    let jobs = JobFileToCheck::find(scratch.path()).unwrap();
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let vars = [
        ("operator_cidrs", r#"["198.51.100.7/32"]"#),
        ("architecture", "arm64"),
        ("docker", "false"),
    ];
    let inputs = VariableInputs {
        vars: vars
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .to_vec(),
        ..VariableInputs::default()
    };
    let configuration = read(&dir, &inputs).unwrap();
    let mut found = lint::check(&configuration, &AwsCluster::of(&configuration, &dir), &jobs);
    found.retain(|finding| finding.rule != "not-evaluated");
    assert!(found.is_empty(), "{}", lint::text(&found));
}

fn a_plan_with_only_a_digest_of_the_user_data_gives_a_note() {
    let plan = |user_data: &str| {
        format!(
            r#"{{ "format_version": "1.2", "terraform_version": "1.11.0",
      "planned_values": {{ "root_module": {{ "resources": [
        {{ "address": "aws_instance.server", "mode": "managed", "type": "aws_instance", "name": "server",
          "values": {{ "user_data": "{user_data}", "tags": {{ "Name": "nomad-server" }} }} }} ] }} }},
      "configuration": {{ "root_module": {{}} }} }}"#
        )
    };
    let scratch = tempfile::tempdir().unwrap();
    let path = scratch.path().join("plan.json");
    let shown = |user_data: &str| {
        std::fs::write(&path, plan(user_data)).unwrap();
        let configuration = read_plan_json(&path).unwrap();
        let found = lint::check(&configuration, &AwsCluster::of(&configuration, &path), &[]);
        let unseen = found
            .into_iter()
            .find(|finding| finding.rule == "agent-configuration-unseen");
        unseen.unwrap().message
    };
    let digest = shown("0a4d55a8d778e5022fab701977c5d840bbc486d0");
    assert!(
        digest.ends_with("contains only the SHA-1 of the user data, not its text: lint the directory of the configuration instead"),
        "{digest}"
    );
    let text = shown("#!/bin/sh");
    assert!(text.ends_with("was not found in the user data"), "{text}");
}

fn every_rule_finds_its_fault() {
    let mut missed = Vec::new();
    let faults = edits("faults");
    for rule in lint::rules() {
        let edit = fixtures().join("faults").join(format!("{}.edit", rule.id));
        if !faults.contains(&edit) {
            missed.push(format!("`{}` has no fixture {}", rule.id, edit.display()));
        }
    }
    for edit in faults {
        let id = stem(&edit);
        let Some(rule) = lint::rules().find(|rule| rule.id == id) else {
            missed.push(format!("{} is of no rule", edit.display()));
            continue;
        };
        let scratch = edited(&edit);
        let found = findings(scratch.path());
        let Some(finding) = found.iter().find(|finding| finding.rule == rule.id) else {
            missed.push(format!(
                "`{}` sees nothing in {}; seen: {:?}",
                rule.id,
                edit.display(),
                found.iter().map(|finding| finding.rule).collect::<Vec<_>>()
            ));
            continue;
        };
        assert!(
            finding.site.line >= 1 && finding.site.file.starts_with(scratch.path()),
            "`{}` is at {}",
            rule.id,
            finding.site
        );
        assert!(!rule.why.is_empty() && !rule.mend.is_empty());
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

fn every_fixture_belongs_to_a_rule() {
    let known: Vec<&str> = lint::rules().map(|rule| rule.id).collect();
    for edit in edits("faults").into_iter().chain(edits("near")) {
        assert!(known.contains(&stem(&edit).as_str()), "{}", edit.display());
    }
    let mut unique = known.clone();
    unique.sort_unstable();
    unique.dedup();
    assert_eq!(unique.len(), known.len(), "two rules have the same name");
}

fn the_number_of_rules_in_the_documentation_is_right() {
    let printed = format!("with {} rules", lint::rules().count());
    let text = std::fs::read_to_string("../README.md").unwrap();
    assert!(text.contains(&printed), "expected `{printed}`");
}

fn changes_that_only_look_like_a_fault_are_not_found() {
    for edit in edits("near") {
        let scratch = edited(&edit);
        let rule = stem(&edit);
        let found: Vec<_> = findings(scratch.path())
            .into_iter()
            .filter(|finding| finding.rule == rule)
            .collect();
        assert!(
            found.is_empty(),
            "{}: {}",
            edit.display(),
            lint::text(&found)
        );
    }
}

fn outgoing_rules_are_checked_like_incoming_ones() {
    let whole = fixtures().join("base/main.tf");
    let whole = std::fs::read_to_string(whole).unwrap();
    let anywhere = "\"0.0.0.0/0\"";
    let found = |of: &str, to: &str| -> Vec<(&str, String)> {
        let scratch = tempfile::tempdir().unwrap();
        copy(&fixtures().join("base"), scratch.path());
        let (before, after) = whole.split_once(of).unwrap();
        let changed = format!("{before}{of}{}", after.replacen(anywhere, to, 1));
        std::fs::write(scratch.path().join("main.tf"), changed).unwrap();
        let all = judged(scratch.path()).into_iter();
        all.map(|finding| (finding.rule, finding.message)).collect()
    };
    assert_eq!(found("out of servers", anywhere), []);
    // The fault: outgoing traffic is allowed only to one unrelated address.
    let servers = found("out of servers", "\"203.0.113.7/32\"");
    let rules: Vec<&str> = servers.iter().map(|(rule, _)| *rule).collect();
    assert!(
        rules.contains(&"servers-cannot-talk") && rules.contains(&"gossip-udp-closed"),
        "{servers:?}"
    );
    assert!(
        !rules.contains(&"clients-cannot-reach-servers"),
        "{servers:?}"
    );
    let clients = found("out of clients", "\"203.0.113.7/32\"");
    let text = "no outgoing rule allows 4647/tcp from clients to servers";
    assert_eq!(clients, [("clients-cannot-reach-servers", text.to_owned())]);
}

fn a_comment_accepts_a_finding() {
    let scratch = edited(&fixtures().join("faults/agent-port-open-to-world.edit"));
    let main = scratch.path().join("main.tf");
    let text = std::fs::read_to_string(&main).unwrap();
    // A comment for another rule, also one that does not exist, has no effect.
    for (rule, expected) in [
        ("agent-port-open-to-world", &[][..]),
        ("tls-off", &["agent-port-open-to-world"]),
        ("metadata-v1", &["agent-port-open-to-world"]),
    ] {
        let comment = format!("ingress {{ # rehearse:ignore {rule} a public demo");
        std::fs::write(&main, text.replacen("ingress {", &comment, 1)).unwrap();
        let found = judged(scratch.path());
        let rules = Vec::from_iter(found.iter().map(|finding| finding.rule));
        assert_eq!(rules, expected, "{rule}");
    }
}

fn sarif_has_the_fields_that_code_hosts_read() {
    let scratch = edited(&fixtures().join("faults/agent-port-open-to-world.edit"));
    let found = findings(scratch.path());
    let sarif = lint::sarif(&found);
    assert_eq!(sarif["version"], "2.1.0");
    let run = &sarif["runs"][0];
    assert_eq!(
        run["tool"]["driver"]["rules"].as_array().unwrap().len(),
        lint::rules().count()
    );
    let result = run["results"]
        .as_array()
        .unwrap()
        .iter()
        .find(|result| result["ruleId"] == "agent-port-open-to-world")
        .unwrap();
    assert_eq!(result["level"], "error");
    let place = &result["locations"][0]["physicalLocation"];
    assert!(
        place["artifactLocation"]["uri"]
            .as_str()
            .unwrap()
            .ends_with("main.tf")
    );
    assert!(place["region"]["startLine"].as_u64().unwrap() > 1);
}

fn the_option_job_adds_files_and_folders() {
    let scratch = tempfile::tempdir().unwrap();
    let job = scratch.path().join("elsewhere.nomad.hcl");
    let text = "job \"elsewhere\" {\n  group \"g\" {\n    tsk \"t\" {\n    }\n  }\n}\n";
    std::fs::write(&job, text).unwrap();
    let lint = |jobs: &[&Path]| {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
        command
            .env("REHEARSE_CONFIG", "")
            .arg("lint")
            .arg(fixtures().join("base"));
        command.args(["--format", "json"]);
        for path in jobs {
            command.arg("--job").arg(path);
        }
        command.output().unwrap()
    };
    let without = lint(&[]);
    assert_eq!(without.status.code(), Some(0), "{without:?}");
    // The file, its folder, and both, which must not check it twice.
    for jobs in [
        &[job.as_path()][..],
        &[scratch.path()],
        &[&job, scratch.path()],
    ] {
        let output = lint(jobs);
        assert_eq!(output.status.code(), Some(40), "{output:?}");
        let found: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        let found = found.as_array().unwrap().iter();
        let of_job = found.filter(|finding| finding["rule"] == "job-refused");
        let places: Vec<_> = of_job
            .map(|finding| (&finding["site"]["file"], &finding["site"]["line"]))
            .collect();
        assert_eq!(places.len(), 1, "{places:?}");
        assert_eq!(*places[0].0, job.display().to_string());
        assert_eq!(*places[0].1, 3);
    }
    let output = lint(&[&scratch.path().join("nope.nomad.hcl")]);
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    let message = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(
        message.contains("nope.nomad.hcl`: no such file"),
        "{message}"
    );
}

/// All other variables of the project refuse null, or give it a meaning.
fn null_for_raw_exec_means_the_default() {
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("x.tfvars");
    let found = |more: &str| {
        let text = format!("operator_cidrs = [\"198.51.100.7/32\"]\n{more}");
        std::fs::write(&file, text).unwrap();
        let inputs = VariableInputs {
            var_files: vec![file.clone()],
            ..VariableInputs::default()
        };
        let configuration = read(&ours, &inputs).unwrap();
        let cluster = AwsCluster::of(&configuration, &ours);
        let known = |machine: &rehearse_plan::aws::PlannedMachine| machine.user_data.text.is_some();
        assert!(cluster.machines.iter().all(known), "{more}");
        lint::check(&configuration, &cluster, &[])
    };
    assert_eq!(found("raw_exec = null\n"), found(""));
}

pub(crate) fn lint_command(dir: &Path, option: &str, path: &Path) -> (i32, String) {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_rehearse"));
    command.env("REHEARSE_CONFIG", "").env("PATH", path);
    let output = command.args(["lint", option]).arg(dir).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code().unwrap(), text.unwrap())
}

fn the_user_can_tie_a_template_to_an_image() {
    let scratch = edited(&fixtures().join("near/image-invalid.of-no-machine.edit"));
    let dir = scratch.path();
    let path = PathBuf::from(std::env::var_os("PATH").unwrap());
    let (code, text) = lint_command(dir, "--verbose", &path);
    assert_eq!(code, 0, "{text}");
    let (code, text) = lint_command(dir, "--boot-image=ami-1=archive", &path);
    assert!(code == 40 && text.contains("old.sh:3"), "{text}");
}

fn agents_that_were_not_seen_do_not_pass() {
    let scratch = tempfile::tempdir().unwrap();
    let dir = scratch.path();
    let machine = "resource \"aws_instance\" \"server\" {\n  count = 3\n  ami = \"ami-1\"\n}\n";
    let accepted =
        format!("# rehearse:ignore agent-configuration-unseen a boot checks it\n{machine}");
    for (main, exit) in [
        (machine, 31),
        ("resource \"aws_vpc\" \"a\" {}", 31),
        (&accepted, 0),
    ] {
        std::fs::write(dir.join("main.tf"), main).unwrap();
        let (code, text) = lint_command(dir, "--fail-on=broken", dir);
        assert_eq!(code, exit, "{text}");
    }
}

fn a_variable_without_a_value_passes_only_if_no_rule_needs_it() {
    for (edit, exit) in [
        ("faults/variable-without-value.edit", 31),
        ("near/variable-without-value.no-rule-needs-it.edit", 0),
    ] {
        let scratch = edited(&fixtures().join(edit));
        let (code, text) = lint_command(scratch.path(), "--fail-on=error", scratch.path());
        assert_eq!(code, exit, "{text}");
        assert_eq!(text.contains("no value"), exit == 31, "{text}");
    }
}

fn only_what_would_not_work_fails_the_gate_and_it_comes_first() {
    let scratch = edited(&fixtures().join("faults/acl-off.edit"));
    let dir = scratch.path();
    let (code, text) = lint_command(dir, "--validate", dir);
    assert!(
        code == 40 && text.contains("did not run: neither"),
        "{text}"
    );
    assert!(text.starts_with("failed: the cluster is at risk"), "{text}");
    let base = fixtures().join("base");
    let (code, text) = lint_command(&base, "--validate", dir);
    assert!(code == 31 && text.starts_with("inconclusive: "), "{text}");
    let (code, text) = lint_command(dir, "--fail-on=broken", dir);
    assert!(code == 0 && text.contains("[acl-off]"), "{text}");
    std::fs::write(
        dir.join("z.tf"),
        "resource \"aws_vpc\" \"z\" { cidr_block = [] }",
    )
    .unwrap();
    let (code, text) = lint_command(dir, "--fail-on=broken", dir);
    assert!(
        code == 40 && text.lines().nth(1).unwrap().contains("z.tf:1"),
        "{text}"
    );
}

fn terraform_itself_checks_the_other_arguments_if_asked() {
    let (scratch, terraform) = (
        tempfile::tempdir().unwrap(),
        crate::needs::find::terraform().unwrap(),
    );
    for (resource, exit, expected) in [
        (
            "\"terraform_data\" \"a\" { inptu = 1 }",
            40,
            "main.tf:1: Unsupported argument",
        ),
        (
            "\"random_pet\" \"a\" {}",
            31,
            "did not run: Missing required provider",
        ),
    ] {
        std::fs::write(
            scratch.path().join("main.tf"),
            format!("resource {resource}"),
        )
        .unwrap();
        let (code, text) = lint_command(scratch.path(), "--validate", terraform.parent().unwrap());
        assert!(code == exit && text.contains(expected), "{text}");
    }
}

/// Returns the rules that fail `--fail-on broken` if these commands replace the download of Nomad. Each rule that
/// rests on a command lacks only that: there is no way out, no licence, no `nomad.hcl`, and a key of Nomad 1.6.
fn broken_by(commands: &str) -> Vec<&'static str> {
    let scratch = edited(&fixtures().join("faults/no-way-out.edit"));
    for role in ["server", "client"] {
        let path = scratch.path().join(format!("templates/{role}.sh.tpl"));
        let text = std::fs::read_to_string(&path).unwrap();
        let download = text.lines().find(|line| line.starts_with("curl")).unwrap();
        let text = text
            .replace(download, commands)
            .replace("/nomad.hcl", "/own.hcl")
            .replace("client {", "client {\n  node_pool = \"a\"");
        std::fs::write(path, text).unwrap();
    }
    let broken = findings(scratch.path())
        .into_iter()
        .filter(LintFinding::is_broken);
    let mut rules = Vec::from_iter(broken.map(|finding| finding.rule));
    rules.dedup();
    rules
}

fn only_a_command_that_installs_or_fetches_fails_the_gate() {
    const PACKAGES: &str = "nomad-enterprise=1.4.0+ent-1 update-notifier";
    const ZIP: &str = "https://example.com/nomad_1.4.0+ent_linux_amd64.zip";
    for install in [
        "apt-get install -y",
        "apt-get install -tstable mark",
        "retry 3 dnf -x a install info",
    ] {
        let broken = broken_by(&format!("{install} {PACKAGES}"));
        for rule in [
            "enterprise-without-licence",
            "key-of-another-version",
            "no-way-out",
            "package-configuration-left",
        ] {
            assert!(broken.contains(&rule), "{install}: {broken:?}");
        }
    }
    for command in [
        "sudo apt-get -y remove",
        "retry 3 apt purge",
        "yum erase -y",
        "dnf list installed",
        "dnf versionlock add",
        "apt-mark hold",
        "apt-cache policy",
        "apt-get install --dry-run",
        "apt-get install -sqy",
        "apt-get download",
        "dnf rm -y",
        "dnf mark install",
        "yum history package-list",
        "retry 3 rpm -V",
        "xargs dpkg --purge",
        "dpkg -s",
        "rpm -qi",
        "rm -f",
        "echo apt-get install",
        "grep -e curl -e 169.254.169.254/",
    ] {
        assert_eq!(
            broken_by(&format!("{command} {PACKAGES}")),
            [""; 0],
            "{command}"
        );
    }
    for command in [
        "yum update --exclude=nomad-enterprise",
        "yum install jq -x nomad-enterprise",
        "apt-get install jq nomad-enterprise-",
        "apt-get install -y --download-only nomad-enterprise",
        "apt-get install -y nomad-autoscaler nomad-driver-podman",
        "curl -O https://example.com/nomad_1.9.7+ent_SHA256SUMS",
        &format!("curl -fsI {ZIP}"),
        &format!("wget --spider {ZIP}"),
    ] {
        assert_eq!(broken_by(command), ["no-way-out"], "{command}");
    }
    for command in [
        "apt-get install -y /opt/jq.deb",
        "pip3 install --no-index /opt/wheels/a.whl",
    ] {
        assert_eq!(broken_by(command), [""; 0], "{command}");
    }
    for mode in ["-Uvh", "-F"] {
        let broken = broken_by(&format!(
            "unset NOMAD_LICENSE; rpm {mode} nomad-enterprise.rpm"
        ));
        assert!(broken.contains(&"enterprise-without-licence"), "{broken:?}");
    }
}
