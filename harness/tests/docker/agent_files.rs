//! `lint` and the simulated agent must refuse the same configuration files as `nomad config validate`.

use std::path::Path;
use std::process::Command;

use rehearse_plan::aws::AwsCluster;
use rehearse_plan::lint;
use rehearse_terraform::{VariableInputs, read};

use super::needs;

crate::tests! {
    nomad_itself_lint_and_the_simulator_refuse_the_same_files: [Nomad, Variant],
}

const GOOD: &str = r#"data_dir = "/opt/nomad"
bind_addr = "192.0.2.1"
server {
  enabled = true
  # server
}
client {
  enabled = false
  # client
}
# top
"#;

/// On each line: a part of [`GOOD`], a wrong replacement, and a similar one that is right.
const CASES: &str = r#"data_dir = "/opt/nomad" | # none | data_dir = "/"
"/opt/nomad" | "data" | "/data"
enabled = true | enabled = "yes" | enabled = "1"
enabled = true | enabled = false | enabled = "true"
# server | bootstrap_expect = "three" | bootstrap_expect = "3"
# server | server_join { retry_join = "192.0.2.2" } | server_join { retry_join = ["192.0.2.2"] }
# server | heartbeat_grace = 30 | heartbeat_grace = "30s"
# server | default_scheduler_config { scheduler_algorithm = "even" } | default_scheduler_config { scheduler_algorithm = "spread" }
# client | servers = "192.0.2.2" | meta { servers = "192.0.2.2", enabled = "yes" }
# client | servers = ["a" "b"] | servers = ["a", "b",]
# client | alloc_dir = "alloc" | alloc_dir = ""
# client | node_pool = "my pool" | node_pool = "my-pool"
# client | node_pool = "all" | node_pool = "default"
# client | reserved { reserved_ports = "22;80" } | reserved { reserved_ports = "22, 80-90" }
# client | reserved { memory = "1GB" } | reserved { memory = 1024 }
# client | min_dynamic_port = 9, max_dynamic_port = 8 | min_dynamic_port = 8, max_dynamic_port = 9
# client | host_volume "a" { read_only = true } | host_volume "a" { path = "/a", read_only = true }
# client | host_volume "a" {} | host_volume "a" { path = "/a" }
# client | preferred_address_family = "v4" | preferred_address_family = "ipv4"
# client | artifact { http_max_size = "big" } | artifact { http_max_size = "1 GiB" }
# client | gc_disk_usage_threshold = "80" | gc_disk_usage_threshold = 80
# top | acl { token_ttl = "1d" } | acl { token_ttl = "24h" }
# top | acl { token_ttl = "30" } | acl { token_ttl = "0" }
# top | datacenter = "eu-*" | datacenter = "eu-1"
# top | datacenter: "a" | datacenter = "a",
# top | keyring "kms" { active = true } | keyring "aead" { active = true }"#;

fn nomad_itself_lint_and_the_simulator_refuse_the_same_files() {
    let folder = tempfile::tempdir().unwrap();
    let (file, mut different) = (folder.path().join("agent.hcl"), Vec::new());
    for case in CASES.lines() {
        let parts: Vec<&str> = case.split(" | ").collect();
        for (replacement, is_right) in [(parts[1], false), (parts[2], true)] {
            std::fs::write(&file, GOOD.replace(parts[0], replacement)).unwrap();
            let mut nomad = Command::new(needs::find::nomad().unwrap());
            let nomad = nomad
                .args(["config", "validate"])
                .arg(&file)
                .output()
                .unwrap();
            let simulator = agent::check_config(std::slice::from_ref(&file)).err();
            let findings = refusals_of_lint(folder.path());
            if [
                nomad.status.success(),
                simulator.is_none(),
                findings.is_empty(),
            ] != [is_right; 3]
            {
                different.push(format!(
                    "{replacement}: Nomad {}, {simulator:?}, {findings:?}",
                    nomad.status
                ));
            }
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n"));
}

fn refusals_of_lint(folder: &Path) -> Vec<String> {
    const MAIN: &str = r#"resource "aws_instance" "nomad" {
  user_data = <<SCRIPT
#!/bin/sh
apt-get install -y nomad=1.11.3-1
cat > /etc/nomad.d/nomad.hcl <<'FILE'
${file("agent.hcl")}FILE
systemctl start nomad
SCRIPT
}
"#;
    std::fs::write(folder.join("main.tf"), MAIN).unwrap();
    let configuration = read(folder, &VariableInputs::default()).unwrap();
    let all = lint::check(&configuration, &AwsCluster::of(&configuration, folder), &[]).into_iter();
    let rules = [
        "value-refused",
        "value-missing",
        "agent-configuration-invalid",
    ];
    all.filter(|finding| rules.contains(&finding.rule))
        .map(|finding| finding.message)
        .collect()
}
