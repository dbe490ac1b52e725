//! `rehearse up --from` with configurations as other people write them: they come up here if, and only if, they would
//! on AWS.

use std::collections::BTreeMap;
use std::path::Path;

use rehearse_cluster::docker::archive::{ArchiveContent, ImageRecipe};
use rehearse_cluster::docker::{LayerPlan, labels};
use rehearse_cluster::engine::ProgramProvider;
use rehearse_cluster::progress::ProgressReporter;
use rehearse_nomad::spec::Arch;

use super::Sandbox;

crate::tests! {
    agents_that_are_both_server_and_client_come_up_without_changes: [Docker, Variant],
    servers_of_a_group_find_each_other_with_the_aws_command_and_use_the_files_of_their_image: [Docker, Variant],
    agents_that_would_not_find_each_other_on_aws_are_refused_with_the_reason: [Docker, Nightly],
}

/// The role that cloud auto-join needs, so that a machine may ask EC2.
const ROLE: &str = r##"
provider "aws" { region = "eu-west-1" }
resource "aws_iam_role" "node" {
  name               = "node"
  assume_role_policy = "{}"
  inline_policy {
    name   = "find"
    policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "ec2:DescribeInstances", Resource = "*" }] })
  }
}
resource "aws_iam_instance_profile" "node" {
  name = "node"
  role = aws_iam_role.node.name
}
"##;

/// Three agents that are both server and client and find each other by tag, and a client with the address of the
/// first one. Their scripts use typical things: the host name of the metadata service, kernel settings, common
/// programs, and a loop that waits for all servers.
const LAB: &str = r##"
resource "random_uuid" "token" {}
resource "aws_instance" "node" {
  count                = 3
  ami                  = "ami-1"
  instance_type        = "t3.small"
  iam_instance_profile = aws_iam_instance_profile.node.name
  tags                 = { Name = "Lab Node ${count.index}", join = "lab" }
  user_data            = <<-X
    #!/bin/bash
    set -e
    echo 1 > /proc/sys/net/bridge/bridge-nf-call-iptables
    echo 'a b c' | debconf-set-selections
    apt-add-repository "deb https://apt.releases.hashicorp.com jammy main"
    apt-get install -y nomad
    ADDRESS=$(curl -s http://instance-data/latest/meta-data/local-ipv4)
    cat > /etc/nomad.d/nomad.hcl <<EOF
    data_dir  = "/opt/nomad/data"
    bind_addr = "{{ GetInterfaceIP \"ens5\" }}"
    advertise {
      rpc = "$ADDRESS:4647"
    }
    server {
      enabled          = true
      bootstrap_expect = 3
      server_join {
        retry_join = ["provider=aws region=eu-west-1 tag_key=join tag_value=lab"]
      }
    }
    client {
      enabled = true
    }
    consul {
      token = "${random_uuid.token.result}"
    }
    EOF
    systemctl enable --now nomad
    until [ "$(nomad server members | grep -c alive)" -ge 3 ]; do sleep 5; done
  X
}
resource "aws_instance" "client" {
  ami           = "ami-1"
  instance_type = "t3.small"
  provisioner "file" {
    source      = "${path.module}/client.hcl"
    destination = "/tmp/client.hcl"
  }
  user_data = <<-X
    #!/bin/bash
    apt-get install -y nomad
    until [ -f /tmp/client.hcl ]; do sleep 5; done
    sed "s/SERVER/${aws_instance.node[0].private_ip}/" /tmp/client.hcl > /etc/nomad.d/nomad.hcl
    systemctl enable --now nomad
  X
}
"##;

/// A machine that installs Nomad only for its command line.
const TOOLS: &str = r##"
resource "aws_instance" "tools" {
  ami           = "ami-1"
  instance_type = "t3.small"
  user_data     = "#!/bin/sh\napt-get install -y nomad\n"
}
"##;

fn write(dir: &Path, text: &str) {
    std::fs::write(dir.join("main.tf"), format!("{ROLE}{text}")).unwrap();
    let client = "data_dir = \"/opt/nomad/data\"\nclient {\n  enabled = true\n  servers = [\"SERVER:4647\"]\n}\n";
    std::fs::write(dir.join("client.hcl"), client).unwrap();
}

async fn agents_that_are_both_server_and_client_come_up_without_changes() {
    let sandbox = Sandbox::new().await;
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &format!("{LAB}{TOOLS}"));
    let from = dir.path().to_str().unwrap();
    let out = sandbox
        .run_ok(&[
            "up",
            "lab",
            "--verbose",
            "--from",
            from,
            "--engine",
            "simulator",
        ])
        .await;
    for expected in [
        "`provider=aws` is not changed",
        "3 servers on ",
        "left out: its user data sets up no Nomad agent",
    ] {
        assert!(out.contains(expected), "{expected}\n{out}");
    }
    // All four are nodes.
    let status = sandbox.run_ok(&["status", "lab", "--format", "json"]).await;
    for name in ["lab-node-0", "lab-node-1", "lab-node-2", "client"] {
        assert!(status.contains(&format!("\"{name}\"")), "{status}");
    }
    // Commands accept these names.
    for args in [&["logs", "lab", "lab-node-1"][..], &["logs", "lab-node-1"]] {
        let log = sandbox.run_ok(args).await;
        assert!(log.contains("Server: true"), "{log}");
    }
    sandbox.run_ok(&["down", "lab"]).await;
    sandbox.assert_nothing_left("lab").await;
}

/// Servers of an autoscaling group that ask EC2 for the others. Their script is for an image that contains the rest of
/// their configuration.
const GROUP: &str = r##"
resource "aws_launch_template" "server" {
  image_id      = "ami-1"
  instance_type = "t3.small"
  iam_instance_profile { name = "nomad" }
  user_data = base64encode(<<-X
    #!/bin/bash
    set -e
    OWN=$(curl -s http://instance-data/latest/meta-data/local-ipv4)
    OTHERS=$(aws ec2 describe-instances --query 'Reservations[].Instances[].[PrivateIpAddress]' --output text | grep -v $OWN)
    echo "server { retry_join = [$(printf '"%s",' $OTHERS)] }" > /etc/nomad.d/join.hcl
    systemctl start nomad
  X
  )
}
resource "aws_autoscaling_group" "server" {
  desired_capacity = 3
  min_size         = 3
  max_size         = 3
  launch_template { id = aws_launch_template.server.id }
}
"##;

/// Creates an image for user data that also contains a file. Returns its name.
async fn image_with(sandbox: &Sandbox, path: &str, text: &str) -> String {
    let (docker, arch) = (sandbox.docker.as_ref(), Arch::host().unwrap());
    let progress = ProgressReporter::silent();
    let provider = ProgramProvider::new(&sandbox.environment, docker, &progress);
    let base = provider.workbench(None, arch).await;
    image_on(sandbox, &base.unwrap(), path, text).await
}

/// Creates an image that is another one with this file. Returns its name.
pub async fn image_on(sandbox: &Sandbox, base: &str, path: &str, text: &str) -> String {
    let (docker, arch) = (sandbox.docker.as_ref(), Arch::host().unwrap());
    let base = docker.image(base).await.unwrap().unwrap().id;
    let mut recipe = ImageRecipe::new(arch);
    recipe.base = Some(base.clone());
    recipe.file(path, 0o644, ArchiveContent::Text(text.to_owned()));
    let archive = recipe.seal("rehearse/test").unwrap();
    let plan = LayerPlan {
        name: archive.name().to_owned(),
        base,
        platform: arch.platform(),
        env: Vec::new(),
        labels: BTreeMap::new(),
        tool: labels::of_tool("baked-image"),
    };
    docker.layer_image(&plan, archive.layer()).await.unwrap();
    plan.name
}

async fn servers_of_a_group_find_each_other_with_the_aws_command_and_use_the_files_of_their_image()
{
    let sandbox = Sandbox::new().await;
    let baked =
        "data_dir = \"/opt/baked\"\nserver {\n  enabled = true\n  bootstrap_expect = 3\n}\n";
    let image = image_with(&sandbox, "/etc/nomad.d/server.hcl", baked).await;
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), GROUP);
    let from = dir.path().to_str().unwrap();
    let up = [
        "up",
        "group",
        "--from",
        from,
        "--engine",
        "simulator",
        "--verbose",
        "--boot-image",
        &image,
    ];
    let (code, out, err) = sandbox.run(&up).await;
    sandbox.docker.remove_image(&image).await.unwrap();
    assert_eq!(code, 0, "{out}{err}");
    let baked = sandbox
        .docker
        .download("rehearse-group-server-1", "/opt/baked/server");
    assert!(baked.await.is_ok(), "{out}");
    sandbox.run_ok(&["down", "group"]).await;
}

async fn agents_that_would_not_find_each_other_on_aws_are_refused_with_the_reason() {
    let sandbox = Sandbox::new().await;
    for (from, to, reason) in [
        (
            "tag_value=lab\"]",
            "tag_value=$TAG more=\"]",
            "find no other server: Nomad cannot read `provider=aws ",
        ),
        (
            "${aws_instance.node[0].private_ip}",
            "127.0.0.1",
            "`client` finds no server: `127.0.0.1:4647` is the machine itself",
        ),
        (
            "iam_instance_profile = aws_iam_instance_profile.node.name\n  tags ",
            "tags ",
            "has no `iam_instance_profile`",
        ),
        (
            "bootstrap_expect = 3",
            "bootstrap_expect = 5",
            "the servers wait for 5 servers, but there are 3",
        ),
    ] {
        let dir = tempfile::tempdir().unwrap();
        assert!(LAB.contains(from), "{from}");
        write(dir.path(), &LAB.replace(from, to));
        let path = dir.path().to_str().unwrap();
        let (code, out, err) = sandbox
            .run(&["up", "lost", "--from", path, "--engine", "simulator"])
            .await;
        assert_eq!(code, 20, "{out}{err}");
        let first = err
            .lines()
            .find(|line| line.starts_with("error: "))
            .unwrap();
        assert!(first.contains(reason), "{reason}\n{err}");
        sandbox.assert_nothing_left("lost").await;
    }
}
