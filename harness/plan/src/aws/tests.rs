//! Plans, states and tests in Terraform's format, reduced to the parts that are used.

use std::sync::Arc;

use rehearse_hcl::source::Source;
use rehearse_nomad::spec::Role;
use rehearse_terraform::{ConfigurationInput, PlanJsonError, TerraformConfiguration, read_text};
use serde_json::json;

use crate::aws::{AwsCluster, RulePeer};

fn read(text: impl Into<String>) -> Result<TerraformConfiguration, PlanJsonError> {
    read_text(&Arc::new(Source::new("plan.json", text)))
}

fn cluster(json: &serde_json::Value) -> AwsCluster {
    let configuration = read(json.to_string()).unwrap();
    AwsCluster::of(&configuration, std::path::Path::new("."))
}

fn plan() -> serde_json::Value {
    let machine = |index: u32| {
        json!({
            "address": format!("aws_instance.server[{index}]"), "mode": "managed", "type": "aws_instance", "name": "server",
            "index": index,
            "values": {
                "instance_type": "t4g.small", "user_data": "d7ef7b13d7ef7b13d7ef7b13d7ef7b13d7ef7b13",
                "tags": { "Name": format!("server-{index}") },
                "tags_all": { "Name": format!("server-{index}"), "role": "server" },
                "root_block_device": [{ "volume_size": 20, "encrypted": true }],
            },
        })
    };
    let change = |address: &str, unknown: serde_json::Value| json!({ "address": address, "change": { "after_unknown": unknown } });
    // A plan of the real provider marks everything that is not configured as unknown. A state has null there.
    let unknown_attributes = || {
        json!({
            "id": true, "vpc_security_group_ids": true, "security_groups": true, "user_data_base64": true, "availability_zone": true,
            "launch_template": [], "tags": {}, "tags_all": {},
        })
    };
    json!({
        "format_version": "1.2",
        "terraform_version": "1.11.4",
        "variables": { "region": { "value": "us-east-2" } },
        "planned_values": { "root_module": {
            "resources": [
                machine(0), machine(1), machine(2),
                { "address": "aws_security_group.nomad", "mode": "managed", "type": "aws_security_group", "name": "nomad",
                  "values": { "ingress": [{ "protocol": "tcp", "from_port": 4646, "to_port": 4648, "self": true, "cidr_blocks": [] }] } },
            ],
        } },
        "resource_changes": [
            change("aws_instance.server[0]", { let mut unknown_attributes = unknown_attributes(); unknown_attributes["root_block_device"] = json!([{ "kms_key_id": true }]); unknown_attributes }),
            change("aws_instance.server[1]", unknown_attributes()),
            change("aws_instance.server[2]", unknown_attributes()),
        ],
        "configuration": {
            "provider_config": { "aws": { "name": "aws", "version_constraint": "~> 5.100", "expressions": { "region": { "references": ["var.region"] } } } },
            "root_module": { "resources": [
                { "address": "aws_instance.server", "expressions": {
                    "user_data": { "references": ["local.user_data"] },
                    "vpc_security_group_ids": { "references": ["aws_security_group.nomad.id", "aws_security_group.nomad"] } } },
            ] },
        },
    })
}

#[test]
fn machines_rules_and_digests_are_read_from_a_plan() {
    let cluster = cluster(&plan());
    assert_eq!(cluster.basis, ConfigurationInput::Plan);
    assert_eq!(cluster.region.known().unwrap(), "us-east-2");
    assert_eq!(cluster.of_role(Role::Server).count(), 3);
    let machine = &cluster.machines[0];
    assert_eq!(machine.groups, ["aws_security_group.nomad"]);
    assert_eq!(machine.tags["role"], "server", "the provider's own tags");
    assert_eq!(machine.disks[0].size_gib.known(), Some(&20));
    assert_eq!(
        machine.user_data.text, None,
        "a digest is not taken for text"
    );
    assert_eq!(
        machine.user_data.sha1.as_deref(),
        Some("d7ef7b13d7ef7b13d7ef7b13d7ef7b13d7ef7b13")
    );
    assert_eq!(
        cluster.rules[0].peer,
        RulePeer::Group("aws_security_group.nomad".to_owned())
    );
    assert!(cluster.rules_are_whole);
    assert!(machine.site.column > 1, "{:?}", machine.site);
}

#[test]
fn an_ambiguous_reference_is_reported_as_unknown() {
    let mut plan = plan();
    plan["configuration"]["root_module"]["resources"][0]["expressions"]["vpc_security_group_ids"] =
        json!({ "references": ["aws_security_group.agent", "each.value"] });
    let cluster = cluster(&plan);
    assert!(!cluster.machines[0].groups[0].starts_with("aws_security_group"));
    assert!(
        cluster
            .unevaluated
            .iter()
            .any(|part| part.address == "aws_instance.server[0].vpc_security_group_ids")
    );
}

#[test]
fn ids_in_a_state_are_replaced_with_addresses() {
    let state = json!({
        "format_version": "1.0", "terraform_version": "1.11.4",
        "values": { "outputs": { "nomad_addr": { "value": "https://198.51.100.1:4646" } }, "root_module": {
            "child_modules": [{ "address": "module.nomad", "resources": [
                { "address": "module.nomad.aws_instance.client[\"a\"]", "mode": "managed", "type": "aws_instance", "name": "client", "index": "a",
                  "values": { "id": "i-1", "instance_type": "t3.micro", "vpc_security_group_ids": ["sg-1"], "availability_zone": "eu-west-1b" } },
                { "address": "module.nomad.aws_security_group.all", "mode": "managed", "type": "aws_security_group", "name": "all",
                  "values": { "id": "sg-1", "ingress": [] } },
            ] }],
        } },
    });
    let cluster = cluster(&state);
    assert_eq!(cluster.basis, ConfigurationInput::State);
    assert_eq!(cluster.region.known().unwrap(), "eu-west-1");
    assert_eq!(
        cluster.machines[0].groups,
        ["module.nomad.aws_security_group.all"]
    );
    assert_eq!(cluster.machines[0].role, Some(Role::Client));
    assert_eq!(cluster.outputs, ["nomad_addr"]);
}

#[test]
fn the_output_of_a_test_contains_the_text_of_user_data() {
    let script =
        "#!/bin/bash\ncat > /etc/nomad.d/nomad.hcl <<EOF\nserver {\n  enabled = true\n}\nEOF\n";
    let line = json!({ "@level": "info", "type": "test_plan", "@testrun": "plan", "test_plan": {
        "plan_format_version": "1.2",
        "resource_changes": [
            { "address": "aws_instance.server", "mode": "managed", "type": "aws_instance", "name": "server",
              "change": { "actions": ["create"], "after": { "user_data": script, "vpc_security_group_ids": ["sg:all"] }, "after_unknown": { "id": true } } },
            { "address": "aws_instance.gone", "mode": "managed", "type": "aws_instance", "name": "gone",
              "change": { "actions": ["delete"], "after": null, "after_unknown": {} } },
        ],
    } });
    let text = format!(
        "{}\n{line}\n",
        json!({ "@level": "info", "type": "version" })
    );
    let configuration = read(text).unwrap();
    let cluster = AwsCluster::of(&configuration, std::path::Path::new("."));
    assert_eq!(cluster.basis, ConfigurationInput::Test);
    assert_eq!(cluster.machines.len(), 1, "what is deleted will not stand");
    assert_eq!(cluster.machines[0].role, Some(Role::Server));
    assert_eq!(cluster.machines[0].user_data.text.as_deref(), Some(script));
}

#[test]
fn files_that_are_not_output_of_terraform_are_rejected_with_a_description() {
    let error = |text: &str| read(text).unwrap_err().to_string();
    insta::assert_snapshot!(error("{\n  \"a\": 1,,\n}"), @"plan.json:2:10: key must be a string (expected the JSON of a plan, a state or a test)");
    insta::assert_snapshot!(error("{}"), @"`plan.json` is some other JSON; expected what `terraform show -json` or `terraform test -json -verbose` print");
    insta::assert_snapshot!(error("{\"format_version\":\"2.0\",\"planned_values\":{}}"), @"`plan.json` has format version `2.0`; expected 1.x");
    insta::assert_snapshot!(error("{\"format_version\":\"1.0\"}"), @"`plan.json` contains no resources: the cluster was destroyed, or never created");
    insta::assert_snapshot!(error("{\"version\":4,\"lineage\":\"x\",\"resources\":[]}"), @"`plan.json` is a state file, which only Terraform reads reliably; expected what `terraform show -json` or `terraform test -json -verbose` print");
    insta::assert_snapshot!(error("{\"@level\":\"info\",\"type\":\"test_run\"}"), @"`plan.json` is the output of a test without a plan (is `-verbose` missing?); expected what `terraform show -json` or `terraform test -json -verbose` print");
}

#[test]
fn values_that_are_unknown_on_one_side_are_neither_equal_nor_different() {
    let one = cluster(&plan());
    let mut other = plan();
    let machine = &mut other["planned_values"]["root_module"]["resources"][0]["values"];
    machine.as_object_mut().unwrap().remove("user_data");
    other["resource_changes"][0]["change"]["after_unknown"]["user_data"] = json!(true);
    other["resource_changes"][0]["change"]["after_unknown"]["tags_all"] = json!({ "role": true });
    other["planned_values"]["root_module"]["resources"][0]["values"]["tags_all"] =
        json!({ "Name": "server-0" });
    let witness = one.against(&cluster(&other));
    assert_eq!(
        (witness.alike, witness.differences.len()),
        (2, 0),
        "{witness:?}"
    );
    for (message, part) in witness
        .not_compared
        .iter()
        .zip(["user data", "the tag `role`"])
    {
        assert!(
            message.contains(part) && message.contains("unknown in Terraform's output"),
            "{message}"
        );
    }
    assert_eq!(witness.not_compared.len(), 2, "{witness:?}");
    // If one side has no value, it does not confirm the other.
    let machine = &mut other["planned_values"]["root_module"]["resources"][0]["values"];
    machine["tags_all"] = json!({ "Name": "server-0" });
    other["resource_changes"][0]["change"]["after_unknown"]["tags_all"] = json!({});
    other["configuration"]["root_module"]["resources"][0]["expressions"]
        .as_object_mut()
        .unwrap()
        .remove("user_data");
    let differences = one.against(&cluster(&other)).differences;
    assert_eq!(differences.len(), 2, "{differences:#?}");
    assert!(
        differences
            .iter()
            .all(|message| message.contains("none in Terraform's output")),
        "{differences:#?}"
    );
}

#[test]
fn null_in_a_state_means_that_nothing_is_configured() {
    let digest = "d7ef7b13d7ef7b13d7ef7b13d7ef7b13d7ef7b13";
    let state = |first: serde_json::Value, second: serde_json::Value| {
        json!({
            "format_version": "1.0",
            "values": { "root_module": { "resources": [
                { "address": "aws_instance.server", "mode": "managed", "type": "aws_instance", "name": "server",
                  "values": { "id": "i-1", "user_data": first, "user_data_base64": second, "security_groups": [], "launch_template": [] } },
            ] } },
        })
    };
    let sha1 = |first, second| {
        cluster(&state(first, second)).machines[0]
            .user_data
            .sha1
            .clone()
    };
    assert_eq!(sha1(json!(digest), json!(null)).as_deref(), Some(digest));
    let script = sha1(json!(null), json!("IyEvYmluL3NoCg=="));
    assert_eq!(
        script.as_deref(),
        Some("bd971bec88149956458a10fc9c5ecb3eb99dd452")
    );
    assert_eq!(sha1(json!(null), json!(null)), None);
}

#[test]
fn errors_for_other_files_contain_the_command_to_type() {
    let without =
        "{\"@level\":\"info\",\"type\":\"version\"}\n{\"@level\":\"info\",\"type\":\"test_run\"}\n";
    let error = read(without).unwrap_err();
    assert!(error.to_string().contains("`-verbose` missing"), "{error}");
    assert_eq!(
        error.hint().as_deref(),
        Some("terraform test -json -verbose > test.jsonl")
    );
    let scratch = tempfile::tempdir().unwrap();
    let stored = scratch.path().join("cluster.tfplan");
    std::fs::write(&stored, b"PK\x03\x04\xff\xfe").unwrap();
    let error = rehearse_terraform::read_plan_json(&stored).unwrap_err();
    let hint = error.hint().unwrap();
    assert!(
        hint.starts_with("terraform show -json ") && hint.ends_with("cluster.tfplan > plan.json"),
        "{hint}"
    );
}

#[test]
fn an_outdated_plan_is_recognised_by_its_digests() {
    let one = cluster(&plan());
    assert_eq!(one.against(&cluster(&plan())).alike, 3);
    let mut other = plan();
    other["planned_values"]["root_module"]["resources"][1]["values"]["user_data"] =
        json!("0000000000000000000000000000000000000000");
    other["planned_values"]["root_module"]["resources"]
        .as_array_mut()
        .unwrap()
        .remove(2);
    let witness = one.against(&cluster(&other));
    assert_eq!((witness.alike, witness.differences.len()), (1, 2));
    assert!(witness.differences[0].contains("sha1"), "{witness:?}");
    assert!(witness.differences[1].contains("is missing"), "{witness:?}");
}

#[test]
fn a_binary_plan_is_recognised_on_standard_input() {
    let stored = b"PK\x03\x04\xff\xfe".as_slice();
    let piped = std::path::Path::new(rehearse_terraform::STANDARD_INPUT);
    let error = rehearse_terraform::read_stream(stored, piped).unwrap_err();
    assert!(matches!(error, PlanJsonError::Stored { .. }), "{error}");
    let hint = error.hint().unwrap();
    assert!(hint.ends_with("| rehearse plan -"), "{hint}");
    let latin = b"\xff{}".as_slice();
    let error = rehearse_terraform::read_stream(latin, piped).unwrap_err();
    assert!(matches!(error, PlanJsonError::Io { .. }), "{error}");
}

#[test]
fn security_groups_in_a_plan_are_found_by_key_and_through_modules() {
    let mut plan = plan();
    let group = |address: &str, name: &str, index: &str| {
        json!({ "address": address, "mode": "managed", "type": "aws_security_group", "name": name, "index": index,
            "values": { "ingress": [] } })
    };
    let root = &mut plan["planned_values"]["root_module"];
    let machine = json!({
        "address": "module.nomad.aws_instance.client[\"a\"]", "mode": "managed", "type": "aws_instance", "name": "client", "index": "a",
        "values": { "instance_type": "t3.small" },
    });
    root["child_modules"] = json!([{ "address": "module.nomad", "resources": [
        machine,
        group("module.nomad.aws_security_group.each[\"a\"]", "each", "a"),
        group("module.nomad.aws_security_group.each[\"b\"]", "each", "b"),
    ] }]);
    let changes = plan["resource_changes"].as_array_mut().unwrap();
    changes.push(
        json!({ "address": "module.nomad.aws_instance.client[\"a\"]",
        "change": { "after_unknown": { "vpc_security_group_ids": true } } }),
    );
    let mut with = |references: serde_json::Value| {
        plan["configuration"]["root_module"]["module_calls"] = json!({ "nomad": {
            "expressions": { "groups": { "references": ["aws_security_group.nomad.id", "aws_security_group.nomad"] } },
            "module": { "resources": [{ "address": "aws_instance.client",
                "expressions": { "vpc_security_group_ids": { "references": references } } }] },
        } });
        let cluster = cluster(&plan);
        let mut clients = cluster.of_role(Role::Client);
        clients.next().unwrap().groups.clone()
    };
    assert_eq!(
        with(json!(["aws_security_group.each", "each.key"])),
        ["module.nomad.aws_security_group.each[\"a\"]"]
    );
    assert_eq!(
        with(json!([
            "var.groups",
            "aws_security_group.each[\"b\"].id",
            "aws_security_group.each[\"b\"]",
            "aws_security_group.each"
        ])),
        [
            "aws_security_group.nomad",
            "module.nomad.aws_security_group.each[\"b\"]"
        ]
    );
}
