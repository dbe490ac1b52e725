//! `lint` finds an API without ACLs that the internet reaches, on each way, and only then. A way that is unknown does not pass.

use super::lint::{findings, lint_command};

crate::tests! {
    each_way_from_the_internet_to_an_api_without_acls_is_found: [],
    what_keeps_strangers_out_is_no_finding: [],
    a_way_that_was_not_read_is_neither_open_nor_closed: [],
    a_file_with_acls_excuses_only_agents_that_were_not_seen: [],
    an_open_api_comes_first_and_fails_every_gate: [],
}

const MACHINES: &str = r##"
resource "aws_security_group" "front" {
  ingress {
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["0.0.0.0/0"]
  }
}
resource "aws_security_group" "agents" {
  ingress {
    protocol        = "tcp"
    from_port       = 4646
    to_port         = 4646
    security_groups = [aws_security_group.front.id]
  }
}
locals {
  boot = <<-ALL
    #!/bin/sh
    cat > /etc/nomad.d/nomad.hcl <<END
    server { enabled = true }
    END
  ALL
}
resource "aws_instance" "server" {
  vpc_security_group_ids = [aws_security_group.agents.id]
  user_data              = local.boot
}
resource "aws_launch_template" "server" {
  vpc_security_group_ids = [aws_security_group.agents.id]
  user_data              = base64encode(local.boot)
}
resource "aws_autoscaling_group" "server" {
  name     = "servers"
  min_size = 2
  launch_template { id = aws_launch_template.server.id }
}
"##;
const BALANCER: &str = r#"
resource "aws_lb" "front" {
  security_groups = [aws_security_group.front.id]
}
resource "aws_lb_target_group" "api" { port = 4646 }
resource "aws_lb_listener" "front" {
  load_balancer_arn = aws_lb.front.arn
  port              = 443
  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.api.arn
  }
}
resource "aws_lb_target_group_attachment" "server" {
  target_group_arn = aws_lb_target_group.api.arn
  target_id        = aws_instance.server.id
}
"#;
const CLASSIC: &str = r#"
resource "aws_elb" "front" {
  name            = "front"
  security_groups = [aws_security_group.front.id]
  instances       = [aws_instance.server.id]
  listener {
    lb_port       = 443
    instance_port = 4646
  }
}
"#;

/// A text of the configuration and its replacement, in which `@` is the old text.
type Edit = (&'static str, &'static str);

const FROM_FRONT: &str = "security_groups = [aws_security_group.front.id]";
const DIRECT: Edit = (FROM_FRONT, "cidr_blocks = [\"0.0.0.0/0\"]");
const FROM_VPC: Edit = (FROM_FRONT, "cidr_blocks = [\"10.0.0.0/16\"]");
const PRIVATE: Edit = (
    "\"aws_instance\" \"server\" {",
    "@\nassociate_public_ip_address = false",
);
const NO_GROUP: Edit = ("min_size = 2", "min_size = 0");
const NETWORK: Edit = (
    "\"aws_lb\" \"front\" {\n  security_groups = [aws_security_group.front.id]",
    "\"aws_lb\" \"front\" {\nload_balancer_type = \"network\"",
);
const DETACHED: Edit = ("aws_instance.server.id", "\"i-1\"");
const UNSEEN: Edit = ("cat > /etc/nomad.d/nomad.hcl", "/opt/install-nomad");
const SETTINGS: &str = "server { enabled = true }";
const NO_DEFAULT: Edit = ("\"forward\"", "\"fixed-response\"");
const RULE: Edit = (
    "locals {",
    r#"resource "aws_alb_listener_rule" "api" {
  listener_arn = aws_lb_listener.front.arn
  condition {
    path_pattern { values = ["/*"] }
  }
  action {
    type = "forward"
    forward {
      target_group { arn = aws_lb_target_group.api.arn }
    }
  }
}
@"#,
);

const FROM_LIST: Edit = (FROM_FRONT, "prefix_list_ids = [\"pl-1\"]");
const OWN_GROUP: &str = "vpc_security_group_ids = [aws_security_group.agents.id]";
const IN_NEW_VPC: Edit = (OWN_GROUP, "subnet_id = aws_subnet.a.id");
const VPC: &str = r#"
resource "aws_vpc" "a" {}
resource "aws_subnet" "a" {
  vpc_id                  = aws_vpc.a.id
  map_public_ip_on_launch = true
}
"#;
const DEFAULT_GROUP: Edit = (
    "\"aws_security_group\" \"front\" {",
    "\"aws_default_security_group\" \"front\" {\nvpc_id = aws_vpc.a.id",
);
const TO_API: Edit = ("to_port     = 443", "to_port = 4646");
const ELSEWHERE: Edit = ("locals {", "data \"aws_ssm_parameter\" \"a\" {}\n@");
const OWN_RULE: Edit = (
    "locals {",
    r#"resource "aws_vpc_security_group_ingress_rule" "api" {
  security_group_id = aws_vpc.a.default_security_group_id
  ip_protocol       = "-1"
  cidr_ipv4         = "0.0.0.0/0"
}
@"#,
);

fn configuration(front: &str, edits: &[Edit]) -> tempfile::TempDir {
    let mut text = format!("{MACHINES}{front}");
    for (old, new) in edits {
        assert!(text.contains(old), "{old}");
        text = text.replacen(old, &new.replace('@', old), 1);
    }
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("main.tf"), text).unwrap();
    dir
}

const OPEN: &str = "api-open-without-acls";
const UNKNOWN: &str = "api-exposure-unknown";

/// Returns the rule about exposure that reports a configuration, if one does.
fn answer((front, edits): &(&str, &[Edit])) -> Option<&'static str> {
    let found = findings(configuration(front, edits).path());
    let mut rules = found.iter().map(|finding| finding.rule);
    rules.find(|rule| [OPEN, UNKNOWN].contains(rule))
}

#[rustfmt::skip]
fn each_way_from_the_internet_to_an_api_without_acls_is_found() {
    let cases: &[(&str, &[Edit])] = &[
        ("", &[DIRECT]),
        ("", &[(FROM_FRONT, "cidr_blocks = [\"0.0.0.0/1\", \"128.0.0.0/1\"]")]),
        ("", &[DIRECT, NO_GROUP, (OWN_GROUP, "security_groups = [\"own\"]"), ("\"agents\" {", "@\nname = \"own\"")]),
        (VPC, &[IN_NEW_VPC, DEFAULT_GROUP, TO_API, (FROM_FRONT, "self = true")]),
        (VPC, &[IN_NEW_VPC, OWN_RULE]),
        ("", &[(FROM_FRONT, "ipv6_cidr_blocks = [\"::/0\"]"), (PRIVATE.0, "@\nipv6_address_count = 1")]),
        (BALANCER, &[]),
        (BALANCER, &[UNSEEN]),
        (BALANCER, &[FROM_VPC, PRIVATE]),
        (BALANCER, &[NO_DEFAULT, RULE]),
        (BALANCER, &[("{ port = 4646 }", "{ port = 80 }"), ("target_id ", "port = 4646\n@")]),
        (BALANCER, &[DETACHED, ("min_size = 2", "@\ntarget_group_arns = [aws_lb_target_group.api.arn]")]),
        (BALANCER, &[DETACHED, ("locals {", "resource \"aws_autoscaling_attachment\" \"a\" {\nautoscaling_group_name = aws_autoscaling_group.server.name\nlb_target_group_arn = aws_lb_target_group.api.arn\n}\n@")]),
        (BALANCER, &[NETWORK, DIRECT, PRIVATE, NO_GROUP]),
        (BALANCER, &[NETWORK, FROM_VPC, ("{ port = 4646 }", "{\nport = 4646\npreserve_client_ip = false\n}")]),
        (CLASSIC, &[]),
        (CLASSIC, &[DETACHED, ("min_size = 2", "@\nload_balancers = [aws_elb.front.name]")]),
        (CLASSIC, &[DETACHED, ("locals {", "resource \"aws_elb_attachment\" \"a\" {\nelb = aws_elb.front.id\ninstance = aws_instance.server.id\n}\n@")]),
    ];
    let missed = Vec::from_iter(cases.iter().filter(|case| answer(case) != Some(OPEN)));
    assert!(missed.is_empty(), "{missed:#?}");
}

#[rustfmt::skip]
fn what_keeps_strangers_out_is_no_finding() {
    let cases: &[(&str, &[Edit])] = &[
        ("", &[DIRECT, PRIVATE, NO_GROUP]),
        ("", &[FROM_LIST, PRIVATE, NO_GROUP]),
        ("", &[FROM_LIST, (SETTINGS, "@\n    acl { enabled = true }")]),
        ("", &[ELSEWHERE, (FROM_FRONT, "cidr_blocks = [\"${data.aws_ssm_parameter.a.value}/32\"]")]),
        (VPC, &[IN_NEW_VPC]),
        (VPC, &[IN_NEW_VPC, DEFAULT_GROUP, (FROM_FRONT, "self = true")]),
        ("", &[(FROM_FRONT, "ipv6_cidr_blocks = [\"::/0\"]")]),
        (BALANCER, &[DETACHED]),
        (BALANCER, &[(SETTINGS, "@\n    acl { enabled = true }")]),
        (BALANCER, &[(SETTINGS, "@\n    acl { enabled = \"$${ON}\" }")]),
        (BALANCER, &[(SETTINGS, "@\n    addresses { http = \"127.0.0.1\" }")]),
        (BALANCER, &[UNSEEN, ("install-nomad", "@ --enable-acls")]),
        (BALANCER, &[("\"aws_lb\" \"front\" {", "@\ninternal = true")]),
        (BALANCER, &[("0.0.0.0/0", "198.51.100.0/24")]),
        (BALANCER, &[("port              = 443", "port = 80")]),
        (BALANCER, &[(FROM_FRONT, "self = true")]),
        (BALANCER, &[("{ port = 4646 }", "{ port = 8080 }")]),
        (BALANCER, &[("default_action {", "mutual_authentication { mode = \"verify\" }\n@")]),
        (BALANCER, &[("default_action {", "default_action { type = \"authenticate-oidc\" }\n@")]),
        (BALANCER, &[NO_DEFAULT]),
        (BALANCER, &[NO_DEFAULT, RULE, ("path_pattern { values = [\"/*\"] }", "source_ip { values = [\"198.51.100.0/24\"] }")]),
        (BALANCER, &[NETWORK, FROM_VPC]),
        (CLASSIC, &[("instances ", "internal = true\n@")]),
        (CLASSIC, &[("instance_port = 4646", "instance_port = 80")]),
    ];
    let found = Vec::from_iter(cases.iter().filter(|case| answer(case).is_some()));
    assert!(found.is_empty(), "{found:#?}");
}

#[rustfmt::skip]
fn a_way_that_was_not_read_is_neither_open_nor_closed() {
    let cases: &[(&str, &[Edit])] = &[
        ("", &[FROM_LIST]),
        ("", &[ELSEWHERE, (FROM_FRONT, "cidr_blocks = [data.aws_ssm_parameter.a.value]")]),
        ("", &[ELSEWHERE, DIRECT, ("to_port         = 4646", "to_port = data.aws_ssm_parameter.a.value")]),
        ("", &[(OWN_GROUP, "vpc_security_group_ids = [\"sg-1\"]")]),
        ("", &[(OWN_GROUP, "subnet_id = \"subnet-1\"")]),
        (VPC, &[IN_NEW_VPC, ELSEWHERE, OWN_RULE, ("\"api\" {", "@\ncount = data.aws_ssm_parameter.a.value")]),
        (BALANCER, &[ELSEWHERE, ("\"aws_lb\" \"front\" {", "@\ninternal = data.aws_ssm_parameter.a.value")]),
        (BALANCER, &[("cidr_blocks = [\"0.0.0.0/0\"]", FROM_LIST.1)]),
        (BALANCER, &[FROM_LIST, PRIVATE, NO_GROUP]),
    ];
    let judged = Vec::from_iter(cases.iter().filter(|case| answer(case) != Some(UNKNOWN)));
    assert!(judged.is_empty(), "{judged:#?}");

    let dir = super::lint::edited(std::path::Path::new("tests/fixtures/lint/faults/api-exposure-unknown.edit"));
    let (code, text) = lint_command(dir.path(), "--fail-on=broken", dir.path());
    assert!(code == 31 && text.contains("which addresses `pl-1` has"), "{text}");
}

fn a_file_with_acls_excuses_only_agents_that_were_not_seen() {
    for (edits, enabled, expected) in [
        (&[UNSEEN][..], "true", false),
        (&[UNSEEN], "false", true),
        (&[], "true", true),
    ] {
        let dir = configuration(BALANCER, edits);
        let text = format!("acl {{\n  enabled = {enabled}\n}}\n");
        std::fs::write(dir.path().join("nomad.j2"), text).unwrap();
        let modules = dir.path().join(".terraform");
        std::fs::create_dir(&modules).unwrap();
        for number in 0..600 {
            std::fs::write(modules.join(number.to_string()), "a").unwrap();
        }
        let mut found = findings(dir.path()).into_iter();
        let is_found = found.any(|finding| finding.rule == "api-open-without-acls");
        assert_eq!(is_found, expected, "{edits:?}, {enabled}");
    }
}

fn an_open_api_comes_first_and_fails_every_gate() {
    let dir = configuration(BALANCER, &[]);
    let found = findings(dir.path());
    assert_eq!(found[0].rule, "api-open-without-acls");
    assert!(found[1].is_broken(), "{found:?}");

    let dir = configuration(
        BALANCER,
        &[
            UNSEEN,
            (FROM_FRONT, "@\nself = true"),
            ("to_port         = 4646", "to_port = 4648"),
            (
                "\"agents\" {",
                "@\negress {\nprotocol = \"-1\"\nself = true\n}",
            ),
        ],
    );
    assert!(
        !findings(dir.path())
            .iter()
            .any(|finding| finding.is_broken())
    );
    let (code, text) = lint_command(dir.path(), "--fail-on=broken", dir.path());
    assert!(
        code == 40 && text.starts_with("failed: the internet reaches"),
        "{text}"
    );
    assert!(
        text.lines()
            .nth(1)
            .unwrap()
            .contains("through port 443 of `aws_lb.front`"),
        "{text}"
    );
}
