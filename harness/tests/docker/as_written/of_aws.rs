//! Verdicts that follow from what the configuration says about AWS. They use the healthy recording with other files.

use rehearse_plan::aws::pem_body;
use rehearse_terraform::VariableInputs;
use serde_json::Value;

use super::judged::judge_edited;
use super::{DATA, Edit, MAIN, TLS, configuration};
use crate::recordings;

crate::tests! {
    a_machine_needs_a_fitting_image_and_its_metadata_service: [],
    a_public_address_needs_a_rule_for_the_internet: [],
    a_boot_with_another_shell_than_that_of_the_system_is_in_doubt: [],
    certificates_of_terraform_need_their_names_uses_and_issuer: [],
}

const PRIVATE: &str = "192.0.2.10";
const PUBLIC: &str = "198.19.194.10";

fn healthy() -> Value {
    recordings::read("boots/healthy")
}

fn replace(recording: &mut Value, machine: &str, old: &str, new: &str) {
    let machine = &mut recording["machines"][format!("aws_instance.{machine}")];
    let [old, new] = [old, new].map(|text| text.escape_default().to_string());
    let text = machine.to_string().replace(&old, &new.replace('@', &old));
    *machine = serde_json::from_str(&text).unwrap();
}

/// `expected` has parts of the error, separated by two spaces. It is empty if there must be none.
#[track_caller]
fn assert_error(edits: &[Edit<'_>], recording: &Value, expected: &str) {
    let (exit, text) = judge_edited(edits, recording.clone());
    let expected_exit = if expected.is_empty() { 0 } else { 20 };
    assert!(
        exit == expected_exit && expected.split("  ").all(|part| text.contains(part)),
        "expected `{expected}`, but got {exit}: {text}"
    );
}

fn a_machine_needs_a_fitting_image_and_its_metadata_service() {
    assert_error(
        &[(MAIN, "t3.", "t4g.")],
        &healthy(),
        "is for amd64  main.tf:30",
    );
    let disabled = "metadata_options { http_endpoint = \"disabled\" }\n@";
    assert_error(
        &[(MAIN, "user_data", disabled)],
        &healthy(),
        "no user data  main.tf:33",
    );
}

fn a_public_address_needs_a_rule_for_the_internet() {
    let advertise = format!("@advertise {{ rpc = \"{PUBLIC}\" }}\n");
    for (machine, old, new, expected) in [
        ("client", PRIVATE, PUBLIC, "`client` joins a public address"),
        (
            "server",
            DATA,
            &advertise,
            "`advertise.rpc` is a public address",
        ),
    ] {
        let mut recording = healthy();
        replace(&mut recording, machine, old, new);
        for (rule, expected) in [
            ("@", expected),
            ("cidr_blocks = [\"10.0.0.0/8\"]", expected),
            ("cidr_blocks = [\"0.0.0.0/0\"]", ""),
        ] {
            assert_error(&[(MAIN, "self      = true", rule)], &recording, expected);
        }
    }
}

const CERTIFICATES: &str = r#"resource "tls_private_key" "ca" {}
resource "tls_private_key" "agent" {}
resource "tls_self_signed_cert" "other" {}
resource "tls_self_signed_cert" "ca" {
  private_key_pem   = tls_private_key.ca.private_key_pem
  is_ca_certificate = true
  allowed_uses      = ["cert_signing"]
}
resource "tls_cert_request" "agent" {
  private_key_pem = tls_private_key.agent.private_key_pem
  dns_names       = ["server.global.nomad"]
}
resource "tls_locally_signed_cert" "agent" {
  cert_request_pem   = tls_cert_request.agent.cert_request_pem
  ca_private_key_pem = tls_private_key.ca.private_key_pem
  ca_cert_pem        = tls_self_signed_cert.ca.cert_pem
  allowed_uses       = ["server_auth", "client_auth"]
}
@"#;

fn certificates_of_terraform_need_their_names_uses_and_issuer() {
    let resources = (MAIN, "provider", CERTIFICATES);
    let read = rehearse_terraform::read(
        configuration(&[resources]).path(),
        &VariableInputs::default(),
    )
    .unwrap();
    let mut recording = healthy();
    for machine in ["server", "client"] {
        replace(
            &mut recording,
            machine,
            DATA,
            &TLS.replace("https_client", "server_hostname"),
        );
        let ran = &mut recording["machines"][format!("aws_instance.{machine}")]["ran"];
        let entries = &mut ran["disk"]["entries"];
        for (name, label, address) in [
            ("ca", "CERTIFICATE", "tls_self_signed_cert.ca"),
            ("cert", "CERTIFICATE", "tls_locally_signed_cert.agent"),
            ("key", "PRIVATE KEY", "tls_private_key.agent"),
        ] {
            let body = pem_body(read.resource(address).unwrap());
            let mut file = entries["/etc/nomad.d/nomad.hcl"].clone();
            file["content"]["Text"] =
                format!("-----BEGIN {label}-----\n{body}\n-----END {label}-----\n").into();
            entries[format!("/etc/nomad.d/{name}.pem")] = file;
        }
    }
    #[rustfmt::skip]
    let cases = [
        ("dns_names", "@", ""),
        ("\"server_auth\", \"client_auth\"", "", ""),
        ("server.global", "server.dc1", "lacks `server.global.nomad`  main.tf:11"),
        ("\"client_auth\"", "", "lacks `client_auth`  main.tf:17"),
        ("cert_signing", "crl_signing", "lacks `cert_signing`  main.tf:7"),
        ("certificate = true", "certificate = false", "main.tf:6"),
        ("ca.cert_pem", "other.cert_pem", "not in its `ca_file`  main.tf:16"),
        ("key.agent", "key.ca", "is for `tls_private_key.ca`  main.tf:10"),
        ("key.ca", "key.agent", "not the key of its issuer  main.tf:15"),
    ];
    for (old, new, expected) in cases {
        assert_error(&[resources, (MAIN, old, new)], &recording, expected);
    }
    replace(&mut recording, "client", "KEY-----\n", "KEY----- ");
    assert_error(&[resources], &recording, "no private key in PEM format");
}

fn a_boot_with_another_shell_than_that_of_the_system_is_in_doubt() {
    let mut recording = healthy();
    let disk = &mut recording["machines"]["aws_instance.server"]["ran"]["disk"];
    disk["entries"]["/rehearse/other-program"] =
        serde_json::json!({ "mode": 0, "user": 0, "group": 0, "content": { "Text": "dash" } });
    let (exit, text) = judge_edited(&[], recording);
    assert!(exit == 31 && text.contains("the program `dash`"), "{text}");
}
