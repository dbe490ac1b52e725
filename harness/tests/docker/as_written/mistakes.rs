//! Boots with a known verdict: a name, the changes of the healthy configuration, and what the error must contain.

use super::{CLIENT, DATA, Edit, IMAGE, MAIN, SERVER, START, TLS};

pub type Case = (
    &'static str,
    &'static [Edit<'static>],
    &'static [&'static str],
);

const ENABLED: &str = "  enabled = true\n";

/// Runs a downloaded script before the server's settings are written.
const DOWNLOAD: Edit = (SERVER, "cat >", "curl -s https://a.example/a.sh | bash\n@");

/// No agent needs to start to find them.
#[rustfmt::skip]
pub const OF_SCRIPTS: &[Case] = &[
    ("only-enabled", &[(SERVER, " --now", "")], &["never starts it", "server.sh:14"]),
    ("stopped-again", &[(SERVER, STARTED, "@systemctl stop nomad\n")], &["stops Nomad", "server.sh:15"]),
    ("only-enabled-after-download", &[DOWNLOAD, (SERVER, " --now", "")], &["never starts it", "server.sh:15"]),
    ("metadata-after-download", &[DOWNLOAD, (SERVER, START, "curl -fs http://169.254.169.254/latest/meta-data/local-ipv4\n@")], &["needs a token", "server.sh:15"]),
    ("syntax-after-download", &[DOWNLOAD, (SERVER, DATA, "@datacenter = dc1\n")], &["cannot parse", "server.sh:10"]),
    ("no-repository", &[(SERVER, "echo \"deb", "# \"deb")], &["Unable to locate package nomad", "server.sh:6"]),
    ("metadata-without-token", &[(SERVER, "apt-get update", "@\ncurl -fs http://169.254.169.254/latest/meta-data/local-ipv4")], &["needs a token", "server.sh:6"]),
    ("folder-of-nothing", &[(SERVER, START, "crontab -l\ncp /etc/hosts /etc/shop/nomad.env\n@")], &["No such file", "server.sh:15"]),
    ("array-in-dash", &[(SERVER, "bash", "sh"), (SERVER, START, "names=(a b)\n@")], &["Syntax error", "server.sh:14"]),
    ("wrong-random-tag", &[BY_TAG, RANDOM_TAG, TAG_FOR_CLIENT, (MAIN, "servers-", "server-")], &["does not have the tag", "main.tf:31"]),
    ("consul-without-file", &[(SERVER, START, "apt-get install -y consul\nrm /etc/consul.d/consul.hcl\nsystemctl start consul\n@")], &["Consul does not start", "server.sh:15"]),
    ("image-step-fails", &[OWN_IMAGE, (IMAGE, "mkdir /ops", "mkdir /ops/a/b")], &["Packer does not build", "image.pkr.hcl:10"]),
    ("image-script-fails", &[OWN_IMAGE, (SERVER, START, "cp /ops/none /etc\n@")], &["Packer does not build", "server.sh:14"]),
    ("script-in-image-fails", &[OWN_IMAGE, (IMAGE, "script =", "destination = \"/ops/a\"\nsource ="), (IMAGE, "\"shell\" {\n", "\"file\" {\n"), (MAIN, "systemctl start nomad", "sudo bash /ops/a"), (SERVER, START, "cp /ops/none /etc\n@")], &["that script stops", "server.sh:14"]),
    ("no-unzip", &[(SERVER, "apt-get update", "@\nunzip a.zip")], &["unzip: command not found", "server.sh:6"]),
    ("no-licence", &[(SERVER, "nomad=1.11.3-1", "nomad-enterprise=1.11.3+ent-1")], &["without a licence"]),
    ("started-too-early", &[(CLIENT, "cat >", "systemctl start nomad\n@")], &["before it writes its configuration"]),
    ("wrong-path-in-unit", &[(CLIENT, START, "sed -i s,/usr/bin,/usr/local/bin, /lib/systemd/system/nomad.service\n@")], &["`ExecStart=/usr/local/bin/nomad`, which does not exist"]),
    ("firewall", &[(SERVER, START, "ufw allow ssh\nufw --force enable\n@")], &["closes port 4647", "server.sh:15"]),
    ("wrong-architecture", &[(SERVER, START, "curl -O https://a.example/nomad_1.11.3_linux_arm64.zip\n@")], &["downloads Nomad for `arm64`", "server.sh:14"]),
    ("unknown-user", &[(SERVER, START, "echo User=nobody2 >> /lib/systemd/system/nomad.service\n@")], &["`User=nobody2`, which does not exist"]),
    ("consul-required", &[(SERVER, START, "sed -i '1a Requires=consul.service' /lib/systemd/system/nomad.service\n@")], &["there is no such unit"]),
    ("apt-asks", &[(SERVER, START, "apt-get install docker.io\n@")], &["add `-y`", "server.sh:14"]),
    ("no-revision", &[(SERVER, "1.11.3-1", "1.11.3")], &["has a revision", "server.sh:6"]),
    ("unzip-asks", &[(SERVER, START, RELEASE), (SERVER, START, "rm nomad; unzip a.zip\n@")], &["replace LICENSE.txt", "server.sh:17"]),
    ("asks-before-start", &[(SERVER, START, "nomad acl bootstrap\n@")], &["before it starts Nomad", "server.sh:14"]),
    ("asks-consul-before-start", &[(SERVER, START, "apt-get install -y consul\nconsul kv put a b\nsystemctl start consul\n@")], &["before it starts Consul", "server.sh:15"]),
    ("no-user-data", &[OWN_IMAGE, (MAIN, "user_data = \"#!", "# "), (SERVER, "systemctl enable --now nomad", "")], &["has no user data, and its image does not enable Nomad", "main.tf:36"]),
    ("enables-another-service", &[(SERVER, "--now nomad", "nomad\nsystemctl enable ssh")], &["never starts it", "server.sh:14"]),
    ("folder-beside-docker", &[(SERVER, START, "apt-get install -y docker.io\ncp /etc/hosts /usr/local/etc/shop/hosts\n@")], &["No such file", "server.sh:15"]),
    ("acls-are-off", &[(SERVER, STARTED, "@nomad acl bootstrap\n")], &["ACL support disabled", "server.sh:15"]),
    ("invalid-namespace", &[(SERVER, STARTED, "@nomad var put a b=c\nif ! nomad namespace status 'my team'; then\nnomad namespace apply 'my team'\nfi\n")], &["invalid name \"my team\"", "server.sh:17"]),
    ("no-authority", &[(SERVER, START, "nomad tls cert create -server\n@")], &["Error reading CA", "server.sh:14"]),
    ("no-authority-after-start", &[(SERVER, STARTED, "@nomad tls cert create -server\n")], &["Error reading CA", "server.sh:15"]),
    ("name-like-an-error", &[(SERVER, STARTED, "@nomad namespace apply 'Vault not found'\n")], &["invalid name", "server.sh:15"]),
    ("refused-silently", &[(SERVER, STARTED, "@curl -sf -d '{}' localhost:4646/v1/namespace/a%20b\n")], &["HTTP/1.1 400", "server.sh:15"]),
    ("unknown-option", &[(CLIENT, STARTED, "@nomad node eligibility -self -disabled\n")], &["not defined: -disabled", "client.sh:15"]),
    ("no-folder-after-start", &[(SERVER, STARTED, "@echo a > /opt/nomad/jobs/a.hcl\n")], &["No such file", "server.sh:15"]),
    ("no-home-after-start", &[(SERVER, STARTED, "@set -u\necho a >> $HOME/.bashrc\n")], &["HOME: unbound variable", "server.sh:16"]),
    ("unknown-endpoint", &[(SERVER, STARTED, "@until curl -sf localhost:4646/v1/health; do\nsleep 1\ndone\n")], &["has no path /v1/health", "server.sh:16"]),
    ("server-has-no-node", &[(SERVER, STARTED, "@nomad node eligibility -self -disable\n")], &["is a client", "server.sh:15"]),
    ("counts-from-zero", &[(SERVER, STARTED, "@((tries++))\nnomad namespace apply a\n")], &["its value is 0", "server.sh:15"]),
    ("metadata-after-start", &[(SERVER, STARTED, "@ID=$(curl -sf 169.254.169.254/latest/meta-data/instance-id)\nhostname $ID\n")], &["needs a token", "server.sh:15"]),
    ("user-of-other-system", &[(SERVER, START, "chown ec2-user:ec2-user /srv\n@")], &["invalid user", "server.sh:14"]),
    ("sudo-drops-token", &[(SERVER, DATA, ACLS), (SERVER, STARTED, BOOTSTRAP), (SERVER, "| nomad", "| sudo nomad")], &["no token that allows it", "server.sh:19"]),
    ("plans-new-job", &[(SERVER, STARTED, "@nomad job init -short a\nnomad job plan a\nnomad job run a\n")], &["ends with 1", "server.sh:16"]),
    ("does-not-wait", &[(SERVER, DATA, ACLS), (SERVER, START, OWN_UNIT), (SERVER, STARTED, "@nomad acl bootstrap\n")], &["does not listen yet", "server.sh:17"]),
    ("token-not-exported", &[(SERVER, DATA, ACLS), (SERVER, STARTED, BOOTSTRAP), (SERVER, "export NOMAD", "NOMAD"), (SERVER, "set -e", "")], &["no token that allows it", "server.sh:19"]),
    ("waits-at-localhost", &[(SERVER, DATA, PRIVATE), (SERVER, STARTED, "@until curl -s localhost:4646/v1/status/leader; do sleep 2; done\n")], &["does not listen on this address", "server.sh:16"]),
    ("address-not-in-certificate", &[(SERVER, DATA, TLS), (SERVER, START, OWN_CERTIFICATES), (SERVER, STARTED, ASKS_PRIVATE_ADDRESS)], &["not the private address", "server.sh:26"]),
    ("plain-request", &[(SERVER, DATA, TLS), (SERVER, START, OWN_CERTIFICATES), (SERVER, STARTED, "@nomad namespace apply a\n")], &["begins with `https://`", "server.sh:25"]),
    ("renamed-archive", &[(SERVER, START, RELEASE), (SERVER, START, "curl https://a.example/nomad_1.11.3_SHA256SUMS | grep amd64 | sha256sum -c\n@")], &["list of checksums", "server.sh:17"]),
    ("tag-not-in-metadata", &[(MAIN, "user_data ", "metadata_options { http_tokens = \"optional\" }\n  @"), (SERVER, START, "curl -f 169.254.169.254/latest/meta-data/tags/instance/Name\n@")], &["instance_metadata_tags", "server.sh:14"]),
    ("open-quote", &[(SERVER, START, "curl https://a.example/a.sh | sh\necho \"a\n@")], &["unexpected EOF", "server.sh:15"]),
    ("preparation-fails", &[(SERVER, START, "echo ExecStartPre=/bin/ls /none >> /lib/systemd/system/nomad.service\n@")], &["which ends with 2", "server.sh:14"]),
    ("real-unknown-package", &[DEBIAN, ON_SERVER, ON_CLIENT, (SERVER, "-y nomad", "-y jqq nomad")], &["Unable to locate package jqq", "server.sh:6"]),
    ("real-404", &[DEBIAN, ON_SERVER, ON_CLIENT, (SERVER, "/gpg", "/key")], &["404", "server.sh:3"]),
    ("system-user-without-group", &[(SERVER, START, "adduser --system agent\necho Group=agent >> /lib/systemd/system/nomad.service\n@")], &["`Group=agent`, which does not exist", "server.sh:15"]),
    ("prepares-own-sandbox", &[(SERVER, START, "printf '%s\\n' ReadWritePaths=/srv/a 'ExecStartPre=/bin/mkdir /srv/a' >> /lib/systemd/system/nomad.service\n@")], &["`ReadWritePaths=/srv/a`, which does not exist", "server.sh:14"]),
    ("acls-by-reload", &[(SERVER, STARTED, "@echo 'acl { enabled = true }' > /etc/nomad.d/acl.hcl\nsystemctl reload nomad\nnomad acl bootstrap\n")], &["ACL support disabled", "server.sh:17"]),
    ("map-in-runcmd", &[(MAIN, "file(\"server.sh\")", r##""#cloud-config\nruncmd:\n- echo a: b\n""##)], &["starts Nomad: cloud-init does not run `runcmd`"]),
    ("no-role", &[(CLIENT, ENABLED, "")], &["no file that enables `server` or `client`"]),
    ("other-region", &[(CLIENT, DATA, "@region = \"eu\"\n")], &["the servers are in `global`", "client.sh:9"]),
    ("public-address", &[(CLIENT, "cat >", "IP=$(ec2metadata --public-ipv4)\n@"), (CLIENT, "'END'", "END\nbind_addr = \"$IP\"")], &["its public address", "client.sh:9"]),
    ("gossip-key-for-urls", &[(MAIN, "file(\"server.sh\")\n}", RANDOM_KEY), (SERVER, "server {\n", "@  encrypt = \"${key}\"\n")], &["server.sh:10", "`random_id.key.b64_url`", "main.tf:33"]),
    ("role-for-rds", &[(CLIENT, "servers = [\"${server}\"]", SEARCH), (MAIN, "resource \"aws_instance\" \"client\" {", ROLE_OF_RDS)], &["does not trust `ec2.amazonaws.com`", "main.tf:37"]),
];

const RELEASE: &str = "apt-get install -y unzip\ncurl -o a.zip https://a.example/nomad_1.11.3_linux_amd64.zip\nunzip a.zip\n@";

const OWN_UNIT: &str = "cp /lib/systemd/system/nomad.service /etc/systemd/system\n@";
const STARTED: &str = "--now nomad\n";
const ACLS: &str = "@acl { enabled = true }\n";
const PRIVATE: &str = "@bind_addr = \"{{ GetPrivateIP }}\"\n";
const BOOTSTRAP: &str = "@until curl -sf localhost:4646/v1/status/leader; do sleep 2; done
nomad acl bootstrap > /root/token
export NOMAD_TOKEN=$(awk '/Secret/ { print $4 }' /root/token)
echo 'node { policy = \"read\" }' | nomad acl policy apply read -
";
const ASKS_PRIVATE_ADDRESS: &str =
    "@export NOMAD_ADDR=https://$(hostname -I):4646 NOMAD_CACERT=ca.pem
timeout 60 sh -c 'until nomad server members; do sleep 1; done'
nomad namespace apply a
";
const ENCODED: &str = r##""#cloud-config\n${yamlencode({ runcmd = ["/a"], write_files = [
    { path = "/a", permissions = "0755", encoding = "b64", content = base64encode(@) }
  ] })}""##;
const OWN_CERTIFICATES: &str = "cd /etc/nomad.d; nomad tls ca create; nomad tls cert create -server
mv nomad-agent-ca.pem ca.pem; mv global*key.pem key.pem; mv global*nomad.pem cert.pem
@";

/// Cases with this change run with `--real-packages`.
pub const DEBIAN: Edit = (
    MAIN,
    "ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-*",
    "debian-12-amd64-*",
);
const ON_SERVER: Edit = (SERVER, "noble", "bookworm");
const ON_CLIENT: Edit = (CLIENT, "noble", "bookworm");

const APT: &str = "apt-get update\napt-get install -y nomad=1.11.3-1";
const YUM: &str =
    "names=(a b)\nyum-config-manager --add-repo https://a.example\nyum install -y nomad";

/// The server's script runs in its Packer template.
pub const OWN_IMAGE: Edit = (
    MAIN,
    "resource \"aws_instance\" \"server\" {",
    r##"data "aws_ami" "own" {
  owners = ["self"]
  filter {
    name   = "name"
    values = ["shop-*"]
  }
}
@
  ami       = data.aws_ami.own.id
  user_data = "#!/bin/bash\nset -e\nsystemctl start nomad"
}
locals {"##,
);

pub const BY_TAG: Edit = (
    CLIENT,
    "servers = [\"${server}\"]",
    "server_join { retry_join = [\"provider=aws tag_key=a tag_value=servers-${server}\"] }",
);
pub const RANDOM_TAG: Edit = (
    MAIN,
    "resource \"aws_instance\" \"server\" {",
    "resource \"random_pet\" \"a\" {}\n@\ntags = { a = \"servers-${random_pet.a.id}\" }",
);
pub const TAG_FOR_CLIENT: Edit = (
    MAIN,
    "aws_instance.server.private_ip })",
    "random_pet.a.id })\niam_instance_profile = \"a\"",
);

const RANDOM_KEY: &str = r#"templatefile("server.sh", { key = random_id.key.b64_url })
}
resource "random_id" "key" { byte_length = 32 }"#;
const SEARCH: &str = "server_join { retry_join = [\"provider=aws tag_key=a tag_value=b\"] }";
const ROLE_OF_RDS: &str = r#"resource "aws_iam_role" "a" {
  assume_role_policy = jsonencode({ Statement = [{ Principal = { Service = "rds.amazonaws.com" } }] })
}
resource "aws_iam_instance_profile" "a" { role = aws_iam_role.a.name }
@
  iam_instance_profile = aws_iam_instance_profile.a.name"#;

/// An agent ends at its start.
#[rustfmt::skip]
pub const OF_FILES: &[Case] = &[
    ("unknown-interface", &[(CLIENT, ENABLED, "@  network_interface = \"eth0\"\n")], &["does not start on `client`", "client.sh:11"]),
    ("data-of-root", &[(SERVER, START, "sed -i s/=root/=nomad/ /lib/systemd/system/nomad.service\nchown root /opt/nomad/data\n@")], &["permission denied", "server.sh:8"]),
    ("closed-folder", &[(SERVER, START, UNPRIVILEGED), (SERVER, START, "chown root /etc/nomad.d\nchmod 700 /etc/nomad.d\n@")], &["may not read /etc/nomad.d", "server.sh:17"]),
    ("jinja-takes-address", &[(SERVER, "#!/bin/bash", "## template: jinja\n@"), (SERVER, DATA, PRIVATE)], &["CI_MISSING_JINJA_VAR", "server.sh:10"]),
    ("no-data-dir", &[(SERVER, DATA, "")], &["does not start on `server`", "server.sh:7"]),
    ("unknown-key-in-image", &[OWN_IMAGE, (SERVER, DATA, "@data_center = \"a\"\n")], &["unexpected keys data_center", "server.sh:9"]),
    ("unknown-key", &[(SERVER, DATA, "@data_center = \"a\"\n")], &["unexpected keys data_center", "server.sh:9"]),
    ("in-encoded-script", &[(MAIN, "file(\"server.sh\")", ENCODED), (SERVER, DATA, "@data_center = \"a\"\n")], &["unexpected keys data_center", "server.sh:9"]),
    ("unexpanded-variable", &[(SERVER, DATA, "@advertise { rpc = \"$PRIVATE_IP\" }\n")], &["$PRIVATE_IP", "server.sh:9"]),
    ("value-after-download", &[DOWNLOAD, (SERVER, DATA, "@advertise { rpc = \"$PRIVATE_IP\" }\n")], &["$PRIVATE_IP", "server.sh:10"]),
    ("no-certificates", &[(SERVER, DATA, TLS)], &["does not start on `server`", ".pem"]),
    ("no-host-volume", &[(CLIENT, ENABLED, "@  host_volume \"db\" { path = \"/srv/db\" }\n")], &["/srv/db", "client.sh:11"]),
];

/// The agents run, but form no cluster.
#[rustfmt::skip]
pub const OF_JOINING: &[Case] = &[
    ("changed-too-late", &[(CLIENT, "${server}", "127.0.0.1"), (CLIENT, "--now nomad", "@\nsed -i s/127.0.0.1/${server}/ /etc/nomad.d/nomad.hcl")], &["after Nomad has started", "client.sh:15"]),
    // It is also the name of the server's agent.
    ("unknown-name", &[(CLIENT, "${server}", "server")], &["defines the name `server`", "client.sh:11"]),
    ("tls-on-one-side", &[(SERVER, DATA, TLS), (SERVER, START, "for f in ca cert key; do curl -o /etc/nomad.d/$f.pem https://a.example/$f; done\n@")], &["`tls.rpc` differs", "server.sh:11"]),
    ("strict-introduction", &[(SERVER, "server {\n", "@  client_introduction { enforcement = \"strict\" }\n")], &["introduction", "server.sh:10"]),
];

/// They fail here, but may work on AWS.
#[rustfmt::skip]
pub const DOUBTFUL: &[Case] = &[
    ("downloaded-script", &[(SERVER, "systemctl enable --now nomad", "curl -s https://a.example/start.sh | bash")], &["a downloaded script is missing here"]),
    ("value-before-download", &[(SERVER, START, DOWNLOAD.2), (SERVER, DATA, "@advertise { rpc = \"$PRIVATE_IP\" }\n")], &["a downloaded script is missing here"]),
    ("variable-of-download", &[(SERVER, "cat >", ". <(curl -s https://a.example/env.sh)\n@"), (SERVER, "'END'", "END\ndatacenter = $DC")], &["a downloaded script is missing here"]),
    // That version needs no `/opt/alloc_mounts`, which its user could not create.
    ("older-version", &[(SERVER, "1.11.3", "1.6.3"), (CLIENT, "1.11.3", "1.6.3"), (CLIENT, "/nomad/data", "/nomad"), (CLIENT, START, UNPRIVILEGED)], &["your version of Nomad is missing"]),
    ("real-other-host", &[DEBIAN, ON_SERVER, ON_CLIENT, (SERVER, "packages.example/gpg", "keys.example/gpg")], &["--allow-host keys.example"]),
    ("waits-after-refusal", &[(SERVER, START, "curl -sf 169.254.169.254/latest/meta-data/ami-id || true\nuntil [ -S /run/a.sock ]; do sleep 1; done\n@")], &["what it waits for is missing"]),
    ("asks-for-package", &[(SERVER, START, "dpkg-query -W nomad\n@")], &["a real response to its requests is missing"]),
    ("looks-for-disk", &[(SERVER, START, "D=$(lsblk -o MODEL | awk /Instance/)\nif [ -z \"$D\" ]; then\necho none\necho at all\nexit 1\nfi\n@")], &["a real response to its requests is missing"]),
    ("unit-with-script", &[(SERVER, "systemctl enable --now nomad", UNIT_WITH_SCRIPT)], &["is started by `/opt/start`"]),
    ("unknown-interpreter", &[OWN_IMAGE, (SERVER, "/bin/bash", "/bin/bahs"), (IMAGE, "bash '", "'")], &["`/bin/bahs` is missing here", "server.sh:1\n"]),
    ("program-in-run", &[(SERVER, START, "install /bin/true /run/a\n/run/a\n@")], &["`noexec`", "server.sh:15"]),
    ("other-interface", &[(CLIENT, ENABLED, "@  network_interface = \"wg0\"\n")], &["what `client.network_interface` names is missing"]),
];

/// The agents form a cluster, but a script leaves work undone, which may be different on AWS.
#[rustfmt::skip]
pub const UNFINISHED: &[Case] = &[
    ("reads-data-of-agent", &[(SERVER, STARTED, "@cp /opt/nomad/data/server/node-id /root\n")], &["node-id` is missing here", "server.sh:15"]),
    ("refusal-in-pipeline", &[(SERVER, STARTED, "@nomad namespace apply 'a b' | tee /var/log/a\nnomad namespace apply c\n")], &["goes on after a request", "invalid name", "server.sh:15"]),
    ("second-part-fails", &[(MAIN, "file(\"server.sh\")", TWO_PARTS), (SERVER, STARTED, "@ls /none\n")], &["a part of it fails"]),
    ("folder-of-package", &[(SERVER, STARTED, "@apt-get install -y monit\necho a > /etc/monit/conf.d/nomad\n")], &["is missing here", "server.sh:16"]),
    ("waits-for-other-service", &[(SERVER, STARTED, "@nomad acl bootstrap || echo off\nuntil [ -S /run/a.sock ]; do sleep 1; done\nnomad namespace apply a\n")], &["what it waits for", "server.sh:16"]),
];

const TWO_PARTS: &str = r#""MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=B\n\n--B\n\n${@}--B\n\n#!/bin/sh\ncp /a /b\n--B--\n""#;
const WITH_HOOK: &str = r#""MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=B\n\n--B\n\n${@}--B\n\n#cloud-boothook\n#!/bin/sh\necho $INSTANCE_ID > /etc/id\n--B--\n""#;
const VOLUME: &str = r#"templatefile("server.sh", { volume = aws_ebs_volume.a.id })
}
resource "aws_ebs_volume" "a" {}
resource "aws_volume_attachment" "a" {
  device_name = "/dev/sdf"
  volume_id   = aws_ebs_volume.a.id
  instance_id = aws_instance.server.id
}"#;
const UNIT_WITH_SCRIPT: &str =
    "printf '#!/bin/sh\\nexec nomad agent -config /etc/nomad.d' > /opt/start
printf '[Service]\\nExecStart=/opt/start' > /etc/systemd/system/agent.service
systemctl start agent";
const UNPRIVILEGED: &str =
    "sed -i s/=root/=nomad/ /lib/systemd/system/nomad.service\nchown nomad /opt/nomad\n@";

#[rustfmt::skip]
pub const HEALTHY: &[Case] = &[
    ("healthy", &[], &[]),
    ("own-image", &[OWN_IMAGE, (SERVER, "1.11.3-1", "$1-$REVISION"), (SERVER, START, "test $1$REVISION = 1.11.31\n@")], &[]),
    ("array-on-amazon-linux", &[(MAIN, DEBIAN.1, "al2023-ami-2023.*"), (SERVER, "bash", "sh"), (SERVER, APT, YUM), (CLIENT, APT, YUM)], &[]),
    ("real-healthy", &[DEBIAN, ON_SERVER, ON_CLIENT], &[]),
    ("only-prints-state", &[(SERVER, DATA, PRIVATE), (SERVER, STARTED, "@nomad server members\n")], &[]),
    ("waits-for-port", &[(SERVER, STARTED, "@until (: > /dev/tcp/127.0.0.1/4646); do sleep 1; done\nnomad namespace apply a\n")], &[]),
    ("expects-refusal", &[(SERVER, STARTED, "@set +e\nnomad acl bootstrap\n[ $? = 0 ] || echo off\n")], &[]),
    ("waits-for-variable", &[(SERVER, STARTED, "@until nomad var get ready; do sleep 1; done\nnomad namespace apply a\n"), (CLIENT, STARTED, "@nomad var put ready a=b\n")], &[]),
    ("bootstraps-acls", &[(SERVER, START, OWN_UNIT), (SERVER, DATA, ACLS), (SERVER, STARTED, BOOTSTRAP), (CLIENT, DATA, ACLS), (CLIENT, STARTED, "@NOMAD_TOKEN=of-the-server nomad node status -self\n")], &[]),
    ("other-ending", &[(SERVER, "nomad.d/nomad.hcl", "nomad.d/a.conf"), (SERVER, START, "sed -i '/^ExecStart/s,$,/a.conf,' /lib/systemd/system/nomad.service\n@")], &[]),
    ("jinja-with-blocks", &[(SERVER, "#!/bin/bash", "## template: jinja\n@"), (SERVER, DATA, "@{% raw %}bind_addr = \"{{ GetPrivateIP }}\" {% endraw %} # {{ v1.region }}\n")], &[]),
    ("credential", &[(SERVER, START, "echo a > /root/a\nprintf '%s\\n' LoadCredential=b:/root/a 'ExecStartPre=/bin/cat %d/b' >> /lib/systemd/system/nomad.service\n@")], &[]),
    ("hook-with-id", &[(MAIN, "file(\"server.sh\")", WITH_HOOK), (SERVER, START, "grep i- /etc/id\n@")], &[]),
    ("volume-by-id", &[(MAIN, "file(\"server.sh\")\n}", VOLUME), (SERVER, START, "V=${volume}\nmkfs.xfs $(readlink -e /dev/disk/by-id/*Store_$${V/-/})\ntest -b /dev/disk/by-id/*Store_$${V/-/}\n@")], &[]),
    ("removes-licence", &[(SERVER, START, RELEASE), (SERVER, START, "rm LICENSE.txt\n@")], &[]),
    ("only-options", &[(CLIENT, "nomad.d/nomad.hcl", "unused.hcl"), (CLIENT, START, "sed -i 's,-config.*,-client -data-dir=/opt/nomad/data -servers=${server} -node=%H,' /lib/systemd/system/nomad.service\n@")], &[]),
];

/// These run on real Nomad for every change: a mistake in a script, and one that only Nomad finds.
pub const LIVE: [&str; 2] = ["only-enabled", "unknown-name"];
