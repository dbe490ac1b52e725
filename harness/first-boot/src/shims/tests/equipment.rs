//! Tests what a script gets from AWS, with the answers that follow from a configuration.

use rehearse_plan::aws::AwsCluster;
use rehearse_terraform::{VariableInputs, read};

use super::with_shims;

const BASE: &str = r##"
provider "aws" { region = "eu-central-1" }
data "aws_caller_identity" "me" {}
data "aws_ami" "a" {
  owners     = ["099720109477"]
  name_regex = "ubuntu-noble"
}
resource "aws_subnet" "a" { map_public_ip_on_launch = true }
resource "aws_instance" "server" {
  ami                  = data.aws_ami.a.id
  instance_type        = "t3.small"
  subnet_id            = aws_subnet.a.id
  iam_instance_profile = aws_iam_instance_profile.a.name
  user_data            = "#!/bin/sh\nB=${aws_s3_bucket.a.id} S=${aws_secretsmanager_secret.a.arn} R=${aws_iam_role.a.id}"
  ebs_block_device { device_name = "/dev/sdy" }
}
resource "aws_iam_instance_profile" "a" { role = aws_iam_role.a.name }
resource "aws_iam_role" "a" {}
resource "aws_iam_role_policy" "a" {
  role   = aws_iam_role.a.id
  policy = jsonencode({ Statement = [{ Action = "*", Resource = "*" }] })
}
resource "random_id" "a" { byte_length = 32 }
resource "random_password" "a" { length = 20 }
resource "tls_private_key" "a" {}
resource "aws_kms_key" "a" {}
resource "aws_ssm_parameter" "a" {
  name  = "/n/key"
  type  = "SecureString"
  value = random_id.a.b64_std
}
resource "aws_secretsmanager_secret" "a" { name = "nomad-gossip" }
resource "aws_secretsmanager_secret_version" "a" {
  secret_id     = aws_secretsmanager_secret.a.id
  secret_string = jsonencode({ key = tls_private_key.a.private_key_pem })
}
resource "aws_s3_bucket" "a" { bucket_prefix = "lab-" }
resource "aws_s3_object" "a" {
  bucket  = aws_s3_bucket.a.id
  key     = "k"
  content = base64encode(random_password.a.result)
}
"##;
const ALL: &str = r#"Action = "*", Resource = "*""#;
const PARAMETER: &str =
    "aws --output text ssm get-parameter --name /n/key --with-decryption --query Parameter.Value";
const SECRET: &str = "aws secretsmanager get-secret-value --secret-id $S";
const OBJECT: &str = "aws s3 cp s3://$B/k -";

fn output(edits: &[(&str, &str)], script: &str) -> String {
    let mut text = BASE.to_owned();
    for (old, new) in edits {
        assert!(text.contains(old), "{old}");
        text = text.replacen(old, &new.replace('@', old), 1);
    }
    let scratch = tempfile::tempdir().unwrap();
    let (dir, inputs) = (scratch.path(), VariableInputs::default());
    std::fs::write(dir.join("main.tf"), text).unwrap();
    let mut cluster = AwsCluster::of(&read(dir, &inputs).unwrap(), dir);
    cluster.fill_in_placeholders(dir, &inputs);
    let subject = crate::subjects(&cluster, dir).0.remove(0).1;
    for (path, answer) in &subject.answers {
        let file = dir.join(path);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, answer.replace(" /rehearse/", " ../rehearse/")).unwrap();
    }
    let setup =
        "export HOME=$PWD; for name in $(env | grep -o '^AWS_[A-Z_]*'); do unset $name; done";
    let script = format!(
        "{setup}; /bin/cp -r {}/. ../rehearse\n{}\n{script}",
        dir.display(),
        subject.user_data
    );
    with_shims(&script).trim().to_owned()
}

/// Returns the exit code of a call, and what it has assumed.
fn outcome(edits: &[(&str, &str)], call: &str) -> String {
    output(
        edits,
        &format!("set +e; {call} > /dev/null; echo $? $(cat ../rehearse/assumed)"),
    )
}

#[test]
fn made_up_values_keep_their_length_and_encoding_wherever_they_are_stored() {
    for (script, expected) in [
        (format!("{PARAMETER} | base64 -d | wc -c"), "32"),
        (format!("{OBJECT} | base64 -d | wc -c"), "20"),
        (
            format!("{SECRET} | jq -r .SecretString | jq -r .key | grep -c ."),
            "3",
        ),
        (
            PARAMETER.replace("--with-decryption", "") + " | cut -c -6",
            "AQICAH",
        ),
    ] {
        assert_eq!(output(&[], &script), expected, "{script}");
    }
    assert_eq!(output(&[("b64_std", "b64_url")], PARAMETER).len(), 43);
    assert_eq!(output(&[("b64_std", "hex")], PARAMETER).len(), 64);
    assert_eq!(
        output(&[("random_id.a.b64_std", "\"real\"")], PARAMETER),
        "stand-in for /n/key"
    );
}

#[test]
fn a_call_needs_a_statement_for_its_action_and_resource() {
    let unsure = "0 permission ssm:GetParameter";
    #[rustfmt::skip]
    let cases = [
        (r#"Action = "ssm:GetParameters", Resource = "*""#, PARAMETER, "254"),
        (r#"Action = "SSM:get*", Resource = aws_ssm_parameter.a.arn"#, PARAMETER, "0"),
        (r#"Action = "*", Resource = "arn:aws:ssm:*:${data.aws_caller_identity.me.id}:parameter/n/*""#, PARAMETER, "0"),
        (r#"Action = "*", Resource = "arn:aws:ssm:*:*:parameter//n/*""#, PARAMETER, "254"),
        (r#"Action = "*", Resource = "arn:aws:ssm:us-east-1:*:parameter/*""#, PARAMETER, "254"),
        (r#"Action = "*", Resource = data.aws_caller_identity.me.arn"#, PARAMETER, unsure),
        (r#"@, Condition = { Bool = {} }"#, PARAMETER, unsure),
        (r#"@ }, { Effect = "Deny", @, Condition = { Bool = {} }"#, PARAMETER, unsure),
        (r#"@ }, { Effect = "Deny", NotAction = "s3:*", Resource = "*""#, PARAMETER, "254"),
        (r#"@ }, { Effect = "Deny", Action = "*", NotResource = aws_ssm_parameter.a.arn"#, PARAMETER, "0"),
        (r#"Action = "*", Resource = aws_secretsmanager_secret.a.arn"#, SECRET, "0"),
        (r#"Action = "*", Resource = "arn:aws:secretsmanager:*:*:secret:nomad-gossip""#, SECRET, "254"),
        (r#"Action = "*", Resource = "${aws_s3_bucket.a.arn}/*""#, OBJECT, "0"),
        (r#"Action = "*", Resource = aws_s3_bucket.a.arn"#, OBJECT, "1"),
        (r#"Action = "s3:GetObject", Resource = "*""#, "aws s3 sync s3://$B .", "1"),
        (r#"Action = "ssm:*", Resource = "*""#, "aws s3 cp f s3://other", "0 permission s3:PutObject"),
        (r#"Action = "ssm:*", Resource = "*""#, "aws ec2 describe-tags", "254"),
        ("@", "aws --region a route53 list-hosted-zones", "0 call aws route53 list-hosted-zones"),
    ];
    for (statement, call, expected) in cases {
        assert_eq!(outcome(&[(ALL, statement)], call), expected, "{statement}");
    }
}

#[test]
fn a_call_fails_only_if_nothing_else_may_allow_it() {
    let no_profile = [("iam_instance_profile =", "#")];
    let unsure = "0 permission ssm:GetParameter";
    assert_eq!(outcome(&no_profile, PARAMETER), "253");
    assert_eq!(outcome(&no_profile, "aws --version"), "0");
    assert_eq!(
        outcome(&no_profile, &format!("AWS_PROFILE=a {PARAMETER}")),
        unsure
    );
    assert_eq!(
        outcome(
            &[("aws_iam_instance_profile.a.name", "\"other\"")],
            PARAMETER
        ),
        unsure
    );
    let only_ssm = (ALL, r#"Action = "ssm:*", Resource = "*""#);
    let own_key = ("type  =", "key_id = aws_kms_key.a.id\n@");
    assert_eq!(outcome(&[only_ssm, own_key], PARAMETER), "254");
    let key_policy =
        format!("kms_key\" \"a\" {{ policy = jsonencode({{ Statement = {{ {ALL} }} }})");
    let edits = [only_ssm, own_key, ("kms_key\" \"a\" {", &key_policy)];
    assert_eq!(outcome(&edits, PARAMETER), "0 permission kms:Decrypt");
}

#[test]
fn a_refusal_names_the_policy_and_an_endpoint_makes_a_call_uncertain() {
    let only_s3 = (ALL, r#"Action = "s3:*", Resource = "*""#);
    let note = output(
        &[only_s3],
        &format!("{PARAMETER} || cat ../rehearse/refused"),
    );
    assert!(note.ends_with("main.tf:21"), "{note}");
    let endpoint = (
        "resource",
        "@ \"aws_vpc_endpoint\" \"a\" { policy = \"{}\" }\n@",
    );
    assert_eq!(outcome(&[endpoint], OBJECT), "0 permission s3:GetObject");
}

#[test]
fn a_folder_has_the_objects_and_parameters_of_the_configuration() {
    let nested = [("\"k\"", "\"a/b/k\"")];
    for (call, expected) in [
        ("sync s3://$B/a .", "./b/k"),
        (
            "cp s3://$B/ . --recursive --exclude '*' --include '*k'",
            "./a/b/k",
        ),
        ("cp s3://$B/ . --recursive --exclude='a/*'", ""),
    ] {
        assert_eq!(
            output(&nested, &format!("aws s3 {call}; find . -type f")),
            expected,
            "{call}"
        );
    }
    for (options, expected) in [
        ("/n", "/n/key"),
        ("/", ""),
        ("/ --recursive", "/n/key"),
        ("/m --recursive", ""),
    ] {
        let script =
            format!("aws ssm get-parameters-by-path --path {options} | jq -r '.Parameters[].Name'");
        assert_eq!(output(&[], &script), expected, "{options}");
    }
}

#[test]
fn a_public_address_is_another_one_and_needs_a_setting() {
    let script = "ec2metadata --local-ipv4 --public-ipv4";
    assert_eq!(output(&[], script), "192.0.2.10\n198.19.194.10");
    let private = ("launch = true", "launch = false");
    assert_eq!(output(&[private], script), "192.0.2.10");
    let elastic = (
        "resource",
        "@ \"aws_eip\" \"a\" { instance = aws_instance.server.id }\n@",
    );
    assert_eq!(output(&[private, elastic], script).lines().count(), 2);
}

#[test]
fn disks_have_the_names_of_the_instance_type() {
    for (instance_type, device, expected) in [
        ("t3", "nvme1n1", "0"),
        ("t3", "xvdy", "1"),
        ("t3", "nvme9n1", "1"),
        ("t2", "xvdy", "0"),
        ("t2", "sdy", "1"),
        ("m5d", "nvme9n1", "0 call mkfs.xfs /dev/nvme9n1"),
    ] {
        let call = format!("mkfs.xfs /dev/{device}");
        assert_eq!(
            outcome(&[("t3", instance_type)], &call),
            expected,
            "{instance_type} {device}"
        );
    }
    let header = ("\\nB=", "\\n# Content-Disposition: attachment@");
    assert_eq!(outcome(&[header], "mkfs.xfs /dev/nvme9n1"), "1");
}
