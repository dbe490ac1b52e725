//! Fatal mistakes: the changes of the healthy configuration, and what the error must contain.

use super::{CLIENT, DATA, Edit, MAIN, SERVER, START, TLS};

pub type Mistake = (&'static [Edit<'static>], &'static [&'static str]);

const ENABLED: &str = "  enabled = true\n";

/// No agent needs to start to find them.
#[rustfmt::skip]
pub const OF_SCRIPTS: &[Mistake] = &[
    (&[(SERVER, " --now", "")], &["never starts it", "server.sh:14"]),
    (&[(SERVER, "echo \"deb", "# \"deb")], &["Unable to locate package nomad", "server.sh:6"]),
    (&[(SERVER, "apt-get update", "@\ncurl -fs http://169.254.169.254/latest/meta-data/local-ipv4")], &["needs a token", "server.sh:6"]),
    (&[(SERVER, "apt-get update", "@\nunzip a.zip")], &["unzip: command not found", "server.sh:6"]),
    (&[(SERVER, "nomad=1.11.3-1", "nomad-enterprise=1.11.3+ent-1")], &["without a licence"]),
    (&[(CLIENT, "cat >", "systemctl start nomad\n@")], &["before it writes its configuration"]),
    (&[(CLIENT, START, "sed -i s,/usr/bin,/usr/local/bin, /lib/systemd/system/nomad.service\n@")], &["`ExecStart=/usr/local/bin/nomad`, which does not exist"]),
    (&[(SERVER, START, "ufw allow ssh\nufw --force enable\n@")], &["closes port 4647", "server.sh:15"]),
    (&[(SERVER, START, "curl -O https://a.example/nomad_1.11.3_linux_arm64.zip\n@")], &["downloads Nomad for `arm64`", "server.sh:14"]),
    (&[(SERVER, START, "echo User=nobody2 >> /lib/systemd/system/nomad.service\n@")], &["`User=nobody2`, which does not exist"]),
    (&[(SERVER, START, "sed -i '1a Requires=consul.service' /lib/systemd/system/nomad.service\n@")], &["Consul has no unit"]),
    (&[(CLIENT, ENABLED, "")], &["no file that enables `server` or `client`"]),
    (&[(CLIENT, DATA, "@region = \"eu\"\n")], &["the servers are in `global`", "client.sh:9"]),
    (&[(CLIENT, "cat >", "IP=$(ec2metadata --public-ipv4)\n@"), (CLIENT, "'END'", "END\nbind_addr = \"$IP\"")], &["its public address", "client.sh:9"]),
    (&[(CLIENT, "servers = [\"${server}\"]", SEARCH), (MAIN, "resource \"aws_instance\" \"client\" {", ROLE_OF_RDS)], &["does not trust `ec2.amazonaws.com`", "main.tf:37"]),
];

const SEARCH: &str = "server_join { retry_join = [\"provider=aws tag_key=a tag_value=b\"] }";
const ROLE_OF_RDS: &str = r#"resource "aws_iam_role" "a" {
  assume_role_policy = jsonencode({ Statement = [{ Principal = { Service = "rds.amazonaws.com" } }] })
}
resource "aws_iam_instance_profile" "a" { role = aws_iam_role.a.name }
@
  iam_instance_profile = aws_iam_instance_profile.a.name"#;

/// An agent ends at its start.
#[rustfmt::skip]
pub const OF_FILES: &[Mistake] = &[
    (&[(CLIENT, ENABLED, "@  network_interface = \"eth0\"\n")], &["does not start on `client`", "client.sh:11"]),
    (&[(SERVER, START, "sed -i s/=root/=nomad/ /lib/systemd/system/nomad.service\nchown root /opt/nomad/data\n@")], &["permission denied", "server.sh:8"]),
    (&[(SERVER, DATA, "")], &["does not start on `server`", "server.sh:7"]),
    (&[(SERVER, DATA, "@data_center = \"a\"\n")], &["unexpected keys data_center", "server.sh:9"]),
    (&[(SERVER, DATA, "@advertise { rpc = \"$PRIVATE_IP\" }\n")], &["$PRIVATE_IP", "server.sh:9"]),
    (&[(SERVER, DATA, TLS)], &["does not start on `server`", ".pem"]),
    (&[(CLIENT, ENABLED, "@  host_volume \"db\" { path = \"/srv/db\" }\n")], &["/srv/db", "client.sh:11"]),
];

/// The agents run, but form no cluster.
#[rustfmt::skip]
pub const OF_JOINING: &[Mistake] = &[
    (&[(CLIENT, "${server}", "127.0.0.1"), (CLIENT, "--now nomad", "@\nsed -i s/127.0.0.1/${server}/ /etc/nomad.d/nomad.hcl")], &["after Nomad has started", "client.sh:15"]),
    // It is also the name of the server's agent.
    (&[(CLIENT, "${server}", "server")], &["defines the name `server`", "client.sh:11"]),
    (&[(SERVER, DATA, TLS), (SERVER, START, "for f in ca cert key; do curl -o /etc/nomad.d/$f.pem https://a.example/$f; done\n@")], &["`tls.rpc` differs", "server.sh:11"]),
    (&[(SERVER, "server {\n", "@  client_introduction { enforcement = \"strict\" }\n")], &["introduction", "server.sh:10"]),
];
