//! Compares our evaluation of Terraform configurations with that of Terraform itself. The results must be identical.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use rehearse_terraform::{VariableInputs, read};
use serde_json::Value as Json;

use crate::needs::find;

crate::tests! {
    expressions_templates_and_functions_give_the_same_values_as_terraform: [Terraform],
    the_user_data_of_the_projects_cluster_is_the_same_as_terraforms: [Terraform],
    the_projects_terraform_is_formatted: [Terraform],
    the_projects_terraform_is_valid_and_passes_its_tests: [Terraform, Providers, Variant],
    a_difference_is_found_with_its_path: [],
}

fn fixture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/terraform")
        .join(name)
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

/// Runs Terraform in a folder, without this machine's configuration. It must succeed.
fn terraform(dir: &Path, args: &[&str]) -> String {
    let cli = dir.join("cli.tfrc");
    std::fs::write(&cli, "disable_checkpoint = true\n").unwrap();
    let output = Command::new(find::terraform().unwrap())
        .args(args)
        .current_dir(dir)
        .env("TF_CLI_CONFIG_FILE", &cli)
        .env("CHECKPOINT_DISABLE", "1")
        .env("TF_IN_AUTOMATION", "1")
        .env_remove("TF_REATTACH_PROVIDERS")
        .output()
        .expect("it starts");
    assert!(
        output.status.success(),
        "terraform {args:?}:\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

fn terraform_outputs(dir: &Path) -> BTreeMap<String, Json> {
    terraform(dir, &["init", "-no-color", "-input=false"]);
    terraform(
        dir,
        &["apply", "-auto-approve", "-no-color", "-input=false"],
    );
    let outputs: BTreeMap<String, Json> =
        serde_json::from_str(&terraform(dir, &["output", "-json"])).unwrap();
    outputs
        .into_iter()
        .map(|(name, output)| (name, output["value"].clone()))
        .collect()
}

/// Collects the paths at which two values differ.
fn differences(path: &str, terraform: &Json, ours: &Json, into: &mut Vec<String>) {
    match (terraform, ours) {
        (Json::Object(left), Json::Object(right)) => {
            for name in left
                .keys()
                .chain(right.keys().filter(|name| !left.contains_key(*name)))
            {
                let at = format!("{path}.{name}");
                differences(
                    &at,
                    left.get(name).unwrap_or(&Json::Null),
                    right.get(name).unwrap_or(&Json::Null),
                    into,
                );
            }
        }
        (Json::Array(left), Json::Array(right)) if left.len() == right.len() => {
            for (index, (left, right)) in left.iter().zip(right).enumerate() {
                differences(&format!("{path}[{index}]"), left, right, into);
            }
        }
        (Json::Number(left), Json::Number(right)) if left.as_f64() == right.as_f64() => {}
        (left, right) if left == right => {}
        (left, right) => into.push(format!("{path}\n  terraform: {left}\n  ours:      {right}")),
    }
}

fn assert_same(name: &str) {
    let scratch = tempfile::tempdir().unwrap();
    copy(&fixture(name), scratch.path());
    let expected = terraform_outputs(scratch.path());
    let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
    let ours: BTreeMap<_, _> = configuration
        .outputs
        .iter()
        .map(|(name, value)| (name.clone(), value.to_json()))
        .collect();
    let mut different = Vec::new();
    for (name, expected) in &expected {
        differences(
            name,
            expected,
            ours.get(name).unwrap_or(&Json::Null),
            &mut different,
        );
    }
    assert!(
        different.is_empty(),
        "{} differences\n{}",
        different.len(),
        different.join("\n")
    );
    assert_eq!(expected.len(), ours.len());
}

fn expressions_templates_and_functions_give_the_same_values_as_terraform() {
    assert_same("expressions");
}

/// Copies the parts that need no provider: variables, locals and templates. An output then shows the user data.
fn without_resources(from: &Path, to: &Path) {
    copy(&from.join("templates"), &to.join("templates"));
    for entry in std::fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let has_locals_from_aws = ["authority.tf", "kms.tf", "outputs.tf", "zones.tf"]
            .iter()
            .any(|name| path.ends_with(name));
        if path.extension().is_some_and(|extension| extension == "tf") && !has_locals_from_aws {
            let text = std::fs::read_to_string(&path).unwrap();
            let mut kept = String::new();
            let mut keeping = false;
            for line in text.lines() {
                // In formatted files, only top-level blocks begin in the first column.
                keeping = keeping || line.starts_with("variable ") || line.starts_with("locals ");
                if keeping {
                    kept.push_str(line);
                    kept.push('\n');
                }
                keeping = keeping && line != "}";
            }
            std::fs::write(to.join(path.file_name().unwrap()), kept).unwrap();
        }
    }
    std::fs::write(
        to.join("shown.tf"),
        "output \"user_data\" {\n  value = local.user_data\n}\n",
    )
    .unwrap();
}

fn the_user_data_of_the_projects_cluster_is_the_same_as_terraforms() {
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let variants: [&[(&str, &str)]; 4] = [
        &[],
        &[
            ("architecture", "arm64"),
            ("server_count", "5"),
            ("zones", "2"),
            ("nomad_region", "eu"),
        ],
        &[
            ("nomad_edition", "enterprise"),
            ("nomad_license_file", "x.hclic"),
            ("raw_exec", "true"),
            (
                "agent_settings",
                r#"{ clients = { setup = "mkdir /a" }, client-2 = { config = "client {}", host_network_uses_role = true } }"#,
            ),
        ],
        &[
            ("name", "other"),
            ("nomad_version", "2.0.5"),
            ("datacenter", "dc-2"),
            ("client_count", "0"),
        ],
    ];
    for variant in variants {
        let scratch = tempfile::tempdir().unwrap();
        without_resources(&ours, scratch.path());
        let mut values = "operator_cidrs = [\"198.51.100.7/32\"]\n".to_owned();
        for (name, value) in variant {
            let quote = if value.starts_with('{') { "" } else { "\"" };
            values.push_str(&format!("{name} = {quote}{value}{quote}\n"));
        }
        std::fs::write(scratch.path().join("terraform.tfvars"), values).unwrap();
        let expected = terraform_outputs(scratch.path());
        let configuration = read(scratch.path(), &VariableInputs::default()).unwrap();
        let mut different = Vec::new();
        differences(
            "user_data",
            &expected["user_data"],
            &configuration.outputs["user_data"].to_json(),
            &mut different,
        );
        assert!(different.is_empty(), "{}", different.join("\n"));
        assert!(
            expected["user_data"]["server-1"]
                .as_str()
                .is_some_and(|text| text.starts_with("#!/bin/bash\n"))
        );
    }
}

fn the_projects_terraform_is_formatted() {
    let scratch = tempfile::tempdir().unwrap();
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    copy(&ours, scratch.path());
    // Terraform exits with an error and prints the files that are not formatted.
    terraform(scratch.path(), &["fmt", "-check", "-recursive", "-diff"]);
}

fn the_projects_terraform_is_valid_and_passes_its_tests() {
    let plugins = find::providers().unwrap();
    let scratch = tempfile::tempdir().unwrap();
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    copy(&ours, scratch.path());
    let mirror = format!("-plugin-dir={}", plugins.to_string_lossy());
    let dir = scratch.path();
    terraform(dir, &["init", "-no-color", "-input=false", &mirror]);
    terraform(dir, &["validate", "-no-color"]);
    let tested = terraform(dir, &["test", "-no-color"]);
    // Terraform also succeeds if it finds no test.
    let tests = include_str!("../../../terraform/tests/cluster.tftest.hcl").matches("\nrun \"");
    let all_passed = format!("Success! {} passed, 0 failed.", tests.count());
    assert!(tested.contains(&all_passed), "{tested}");
}

fn a_difference_is_found_with_its_path() {
    let mut different = Vec::new();
    let terraform = serde_json::json!({ "a": [1, "x"], "b": 1.0 });
    differences(
        "out",
        &terraform,
        &serde_json::json!({ "a": [1, "y"], "b": 1, "c": true }),
        &mut different,
    );
    let places: Vec<_> = different
        .iter()
        .map(|text| text.lines().next().unwrap())
        .collect();
    assert_eq!(places, ["out.a[1]", "out.c"]);
}
