use crate::{TerraformConfiguration, VariableInputs, read};

fn configuration(text: &str) -> TerraformConfiguration {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("main.tf"), text).unwrap();
    let template = "curl -w %{http_code} ${more}";
    std::fs::write(dir.path().join("check.tpl"), template).unwrap();
    read(dir.path(), &VariableInputs::default()).unwrap()
}

#[test]
fn syntax_of_terraform_0_11_is_accepted_and_reported() {
    let text = r##"
variable "names" {
  type    = "list"
  default = ["a", "b"]
}
resource "aws_instance" "node" {
  count = 2
  tags {
    "Name" = "${element(var.names, count.index)}"
  }
}
resource "aws_eip" "one" {
  name = "${terraform.env}-${count.index}"
}
resource "aws_elb" "all" {
  instances = ["${var.names}", "c"]
  zones     = "${list("x", "y")}"
  first     = "${aws_instance.node.tags["Name"]}"
}
data "template_file" "check" {
  template = "${file("check.tpl")}"
  vars {
    more = "d"
  }
}
output check.text { value = "${data.template_file.check.rendered}" }
"##;
    let read = configuration(text);
    let all = read.resource("aws_elb.all").unwrap();
    let field = |name: &str| all.field(name).unwrap().to_json();
    assert_eq!(field("instances"), serde_json::json!(["a", "b", "c"]));
    assert_eq!(field("zones"), serde_json::json!(["x", "y"]));
    assert_eq!(field("first"), "a");
    let one = read.resource("aws_eip.one").unwrap();
    assert_eq!(one.field("name").unwrap().to_json(), "default-0");
    let check = read.outputs["check_text"].to_text();
    assert_eq!(check.as_deref(), Some("curl -w %{http_code} d"));
    let messages: Vec<&str> = read
        .outdated
        .iter()
        .map(|problem| problem.message.as_str())
        .collect();
    for part in [
        "write `type = list` without quotes",
        "write `Name` without quotes",
        "a list in a list",
        "no function `list`",
        "write `aws_instance.node[0]`",
        "a name cannot contain a dot",
        "write `tags = {`",
        "use `terraform.workspace`",
    ] {
        assert!(
            messages.iter().any(|message| message.contains(part)),
            "{part}: {messages:#?}"
        );
    }
}

/// Reads a configuration from files, given as path and text.
fn files(all: &[(&str, &str)]) -> TerraformConfiguration {
    let dir = tempfile::tempdir().unwrap();
    for (path, text) in all {
        let path = dir.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    read(dir.path(), &VariableInputs::default()).unwrap()
}

#[test]
fn undeclared_names_are_refused_beside_outdated_syntax() {
    let text = |name: &str| {
        format!(
            "variable \"a\" {{\n  default = \"x\"\n}}\nresource \"aws_eip\" \"a\" {{\n  name = \"${{list(\"a\", \"b\")}}\"\n  size = \"${{var.{name}}}\"\n}}\n"
        )
    };
    assert!(configuration(&text("a")).refused().is_empty());
    let read = configuration(&text("b"));
    let refused = read.refused().into_iter();
    let refused: Vec<&str> = refused.map(|part| part.cause.what.as_str()).collect();
    assert_eq!(refused, ["there is no variable `b`"]);
}

#[test]
fn a_missing_argument_of_a_module_is_refused_beside_outdated_syntax() {
    let main = "module \"a\" {\n  source = \"./a\"\n  b = \"${list(1)}\"\n}\n";
    let module = "variable \"b\" {\n  type = \"list\"\n}\nvariable \"size\" {}\n";
    let other = "variable \"c\" {\n  type = \"list\"\n  default = []\n}\n";
    let read = files(&[("main.tf", main), ("c.tf", other), ("a/main.tf", module)]);
    assert!(!read.outdated.is_empty());
    let refused = read.refused();
    assert_eq!(refused.len(), 1, "{refused:?}");
    assert!(refused[0].cause.what.ends_with("`size` has no value"));
}

#[test]
fn only_terraform_0_11_converts_between_numbers_and_conditions() {
    let text = r#"
variable "on" { default = true }
variable "one" { default = 1 }
resource "aws_eip" "a" { count = "${var.on}" }
resource "aws_eip" "b" { count = "${1 - var.on}" }
resource "aws_eip" "c" { count = "${var.one ? 2 : 0}" }
"#;
    let read = configuration(text);
    let made = read
        .resources
        .iter()
        .map(|resource| resource.address.as_str());
    let expected = ["aws_eip.a[0]", "aws_eip.c[0]", "aws_eip.c[1]"];
    assert_eq!(made.collect::<Vec<_>>(), expected);
    assert_eq!(read.outdated.len(), 3, "{:?}", read.outdated);
    let current = format!("{text}locals {{\n  a = var.on\n}}\n").replace("count =", "size =");
    let current = configuration(&current);
    assert!(current.refused()[0].cause.what.contains("takes numbers"));
}

#[test]
fn a_reference_may_begin_with_the_word_resource() {
    let text = r#"
resource "aws_eip" "a" {
  name = "x"
}
output "name" { value = resource.aws_eip.a.name }
"#;
    let read = configuration(text);
    assert_eq!(read.outputs["name"].to_text().as_deref(), Some("x"));
}

#[test]
fn mistakes_in_references_are_reported_with_the_solution() {
    let text = r#"
variable "size" { default = { dev = 1, prod = 3 } }
variable "index" { default = 1 }
resource "aws_eip" "a" {
  size  = var.size[terraform.workspace]
  index = "${index}"
  name  = "${name}"
}
"#;
    let read = configuration(text);
    let all: Vec<&str> = read
        .unevaluated
        .iter()
        .map(|part| part.cause.what.as_str())
        .collect();
    for part in [
        "The workspace is `default`: select another one, e.g. with `TF_WORKSPACE=dev`",
        "there is no `index`: write `var.index`",
        "write `$${name}`",
    ] {
        assert!(
            all.iter().any(|message| message.contains(part)),
            "{part}: {all:#?}"
        );
    }
}

#[test]
fn modules_can_use_independent_values_of_each_other() {
    let main = r#"
module "net" {
  source = "./net"
  group  = local.group
}
locals {
  group = module.app.group
}
module "app" {
  source = "./app"
  vpc    = module.net.vpc
  again  = module.net.back
}
module "empty" {
  source = "./empty"
}
output "seen" {
  value = "${module.net.back} ${module.app.vpc} ${module.app.again}"
}
"#;
    let net = "variable \"group\" {}\noutput \"vpc\" {\n  value = \"v\"\n}\noutput \"back\" {\n  value = var.group\n}\n";
    let app = "variable \"vpc\" {}\nvariable \"again\" {}\noutput \"group\" {\n  value = \"g\"\n}\noutput \"vpc\" {\n  value = var.vpc\n}\noutput \"again\" {\n  value = var.again\n}\nresource \"aws_instance\" \"a\" {\n  ami = var.again\n}\n";
    let read = files(&[
        ("main.tf", main),
        ("net/main.tf", net),
        ("app/main.tf", app),
        ("empty/README.md", ""),
    ]);
    assert_eq!(read.unevaluated, [], "a module may have no files");
    assert_eq!(read.outputs["seen"].to_text().as_deref(), Some("g v g"));
    let cycle = "locals {\n  a = local.b\n  b = local.a\n}\nresource \"aws_instance\" \"a\" {\n  ami = local.a\n}\n";
    let read = files(&[("main.tf", cycle)]);
    assert!(read.unevaluated[0].cause.what.contains("depends on itself"));
}

#[test]
fn a_missing_file_may_be_beside_the_one_that_names_it() {
    let read = files(&[
        ("main.tf", "module \"a\" {\n  source = \"./a\"\n}\n"),
        (
            "a/main.tf",
            "resource \"aws_eip\" \"a\" {\n  name = file(\"b.txt\")\n}\n",
        ),
        ("a/b.txt", ""),
    ]);
    let what = &read.unevaluated[0].cause.what;
    assert!(
        what.contains("b.txt`, but there is `") && what.ends_with("a/b.txt`"),
        "{what}"
    );
}

#[test]
fn a_folder_for_terragrunt_is_named_as_such() {
    let dir = tempfile::tempdir().unwrap();
    let error = || {
        read(dir.path(), &VariableInputs::default())
            .unwrap_err()
            .to_string()
    };
    std::fs::write(dir.path().join("a.pkr.hcl"), "build {}\n").unwrap();
    assert!(error().contains("is not a Terraform configuration"));
    let text = "include \"root\" {\n  path = find_in_parent_folders()\n}\n";
    std::fs::write(dir.path().join("live.hcl"), text).unwrap();
    assert!(error().contains("run `terragrunt init`"), "{}", error());
}

#[test]
fn current_configurations_must_use_current_syntax() {
    let dir = tempfile::tempdir().unwrap();
    let text = "resource \"aws_instance\" \"a\" {\n  ami = var.a\n  \"b\" = 1\n}\n";
    std::fs::write(dir.path().join("main.tf"), text).unwrap();
    let error = read(dir.path(), &VariableInputs::default())
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("main.tf:3:3: write `b` without quotes"),
        "{error}"
    );
}
