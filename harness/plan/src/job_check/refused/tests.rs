//! Tests each rule with a file that violates it, and with a similar one that does not.

use super::super::{CheckOptions, CheckedJobFile, check};
use super::*;

const JOB: &str = r#"job "a" {
  // job
  group "g" {
    // group
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
      // task
    }
  }
}
"#;

fn checked(text: &str, version: Option<Version>) -> CheckedJobFile {
    let options = CheckOptions {
        version,
        ..CheckOptions::default()
    };
    check("a.nomad.hcl", text, &options)
}

fn errors(text: &str, version: Option<Version>) -> Vec<String> {
    let findings = checked(text, version).findings.into_iter();
    findings
        .filter(|finding| finding.severity == JobFindingSeverity::Error)
        .map(|finding| finding.message)
        .collect()
}

/// Where the part is inserted, a rejected part, an accepted one, and a part of the message.
const RULES: &[(&str, &str, &str, &str)] = &[
    (
        "task",
        "resources {\n cpu = 0\n}",
        "resources {\n cpu = 0\n cores = 1\n}",
        "minimum CPU",
    ),
    ("job", "name = \"\"", "name = \"b\"", "must not be empty"),
    (
        "job",
        "multiregion {\n region \"west\" {}\n}",
        "",
        "needs Nomad Enterprise",
    ),
    (
        "job",
        "type = \"sysbatch\"\nreschedule {\n attempts = 0\n}",
        "type = \"sysbatch\"",
        "reschedule",
    ),
    (
        "job",
        "type = \"system\"\naffinity {\n attribute = \"a\"\n value = \"b\"\n}",
        "type = \"system\"",
        "affinity",
    ),
    (
        "group",
        "max_run_duration = \"1h\"",
        "",
        "this is a service job",
    ),
    (
        "group",
        "shutdown_delay = \"-1s\"",
        "shutdown_delay = \"1s\"",
        "ShutdownDelay",
    ),
    (
        "group",
        "ephemeral_disk {\n size = 9\n}",
        "ephemeral_disk {\n size = 101\n}",
        "minimum DiskMB",
    ),
    (
        "group",
        "constraint {\n attribute = \"$attr.kernel.name\"\n value = \"linux\"\n}",
        "constraint {\n attribute = \"$${attr.kernel.name}\"\n value = \"linux\"\n}",
        "write `${attr.kernel.name}`",
    ),
    (
        "group",
        "constraint {\n attribute = \"$${attr.kernel.version}\"\n operator = \"version\"\n value = \">= five\"\n}",
        "constraint {\n attribute = \"$${attr.kernel.version}\"\n operator = \"version\"\n value = \">= 5.4.0-beta, < 6\"\n}",
        "Malformed constraint",
    ),
    (
        "group",
        "consul {\n cluster = \"west\"\n}",
        "consul {\n cluster = \"default\"\n}",
        "needs Nomad Enterprise",
    ),
    // Networks.
    (
        "group",
        "network {\n port \"a\" {\n to = 80800\n }\n}",
        "network {\n port \"a\" {\n to = 8080\n }\n}",
        "greater than 65535",
    ),
    (
        "group",
        "network {\n port \"a\" {\n static = 443\n }\n port \"b\" {\n static = 443\n }\n}",
        "network {\n port \"a\" {\n static = 443\n }\n port \"b\" {\n static = 443\n host_network = \"private\"\n }\n}",
        "already reserved by taskgroup network:a",
    ),
    (
        "group",
        "network {\n port \"a\" {\n static = 443\n }\n port \"b\" {\n static = 443\n }\n}",
        "network {\n port \"a\" {\n static = 443\n }\n port \"b\" {\n static = 443\n ignore_collision = true\n }\n}",
        "already reserved",
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n port \"a\" {\n static = 443\n ignore_collision = true\n }\n}",
        "network {\n port \"a\" {\n static = 443\n ignore_collision = true\n }\n}",
        "in mode `host`",
    ),
    (
        "group",
        "network {\n hostname = \"a..b\"\n}",
        "network {\n hostname = \"a.b\"\n}",
        "host name",
    ),
    (
        "task",
        "resources {\n network {\n port \"a\" {\n static = 8080\n }\n port \"b\" {\n static = 8080\n }\n }\n}",
        "resources {\n network {\n port \"a\" {\n static = 8080\n }\n }\n}",
        "already reserved by t:a",
    ),
    // Volumes.
    (
        "group",
        "update {\n canary = 1\n}\nvolume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n per_alloc = true\n}",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n per_alloc = true\n}",
        "canaries",
    ),
    (
        "group",
        "count = 2\nvolume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n}",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n}",
        "for one allocation",
    ),
    (
        "group",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"multi-node-reader-only\"\n attachment_mode = \"file-system\"\n}",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n read_only = true\n access_mode = \"multi-node-reader-only\"\n attachment_mode = \"file-system\"\n}",
        "read_only",
    ),
    (
        "group",
        "volume \"v\" {\n type = \"host\"\n source = \"v\"\n access_mode = \"multi-node-multi-writer\"\n}",
        "volume \"v\" {\n type = \"host\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n}",
        "host volumes",
    ),
    (
        "group",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"\"\n}",
        "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n}",
        "must have an attachment mode",
    ),
    // Services and checks.
    (
        "group",
        "service {\n name = \"s\"\n address_mode = \"bridge\"\n}",
        "service {\n name = \"s\"\n address_mode = \"alloc\"\n}",
        "invalid `address_mode`",
    ),
    (
        "group",
        "service {\n name = \"s\"\n address_mode = \"driver\"\n}",
        "service {\n name = \"s\"\n address_mode = \"host\"\n}",
        "of a task",
    ),
    (
        "task",
        "service {\n name = \"s\"\n address_mode = \"alloc\"\n}",
        "service {\n name = \"s\"\n address_mode = \"driver\"\n}",
        "of a group",
    ),
    (
        "task",
        "service {\n name = \"s\"\n port = \"8080\"\n}",
        "service {\n name = \"s\"\n port = \"8080\"\n address_mode = \"driver\"\n}",
        "port label \"8080\"",
    ),
    (
        "task",
        "service {\n name = \"s\"\n check {\n type = \"script\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "service {\n name = \"s\"\n check {\n type = \"script\"\n command = \"/c\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "needs a `command`",
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"http\"\n path = \"localhost:80/\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"http\"\n path = \"/?u=http://a\"\n method = \"get\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "relative http path",
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"tcp\"\n initial_status = \"good\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"tcp\"\n initial_status = \"passing\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "initial_status",
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n on_update = \"ignore\"\n check_restart {\n limit = 1\n }\n check {\n type = \"tcp\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "service {\n name = \"s\"\n port = \"1\"\n check_restart {\n limit = 1\n }\n check {\n type = \"tcp\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "`check_restart` cannot",
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n provider = \"nomad\"\n check {\n type = \"tcp\"\n success_before_passing = 2\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"tcp\"\n success_before_passing = 2\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "Consul services only",
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"tcp\"\n interval = \"9s\"\n timeout = \"2s\"\n check_restart {\n limit = -1\n }\n }\n}",
        "service {\n name = \"s\"\n port = \"1\"\n check {\n type = \"tcp\"\n interval = \"9s\"\n timeout = \"2s\"\n check_restart {\n limit = 1\n }\n }\n}",
        "must not be less than 0",
    ),
    // Connect.
    (
        "group",
        "service {\n name = \"s\"\n port = \"9001\"\n connect {\n sidecar_service {}\n }\n}",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n sidecar_service {}\n }\n}",
        "needs exactly one `network`",
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n native = true\n sidecar_service {}\n }\n}",
        "service {\n name = \"s\"\n port = \"9001\"\n task = \"t\"\n connect {\n native = true\n }\n}",
        "needs exactly one of",
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n check {\n type = \"http\"\n path = \"/\"\n expose = true\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n sidecar_service {}\n }\n check {\n type = \"http\"\n path = \"/\"\n expose = true\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "`expose` needs",
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n sidecar_service {}\n sidecar_task {\n resources {\n cpu = -50\n }\n }\n }\n}",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n sidecar_service {}\n sidecar_task {\n resources {\n cpu = 50\n }\n }\n }\n}",
        "minimum CPU value",
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n gateway {\n ingress {}\n }\n }\n}",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"9001\"\n connect {\n gateway {\n mesh {}\n }\n }\n}",
        "needs a `listener`",
    ),
    // Tasks.
    (
        "task",
        "csi_plugin {\n id = \"p\"\n type = \"nodes\"\n}",
        "csi_plugin {\n id = \"p\"\n type = \"node\"\n}",
        "invalid type `nodes`",
    ),
    (
        "task",
        "vault {\n change_mode = \"reload\"\n}",
        "vault {\n change_mode = \"noop\"\n}",
        "`change_mode` `reload`",
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n}\ntemplate {\n data = \"b\"\n destination = \"local/a\"\n}",
        "template {\n data = \"a\"\n destination = \"local/a\"\n}\ntemplate {\n data = \"b\"\n destination = \"local/b\"\n}",
        "same destination as 1",
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n change_mode = \"script\"\n}",
        "template {\n data = \"a\"\n destination = \"local/a\"\n change_mode = \"script\"\n change_script {\n command = \"/c\"\n }\n}",
        "needs a `change_script`",
    ),
    (
        "task",
        "artifact {\n source = \"https://a.example/a\"\n options {\n checksum = \"d41d8cd98f00b204e9800998ecf8427e\"\n }\n}",
        "artifact {\n source = \"https://a.example/a\"\n options {\n checksum = \"md5:d41d8cd98f00b204e9800998ecf8427e\"\n }\n}",
        "write its type",
    ),
    (
        "task",
        "identity {\n ttl = \"1h\"\n}",
        "identity {\n name = \"a\"\n aud = [\"a\"]\n ttl = \"1h\"\n}",
        "`ttl` needs",
    ),
    (
        "task",
        "identity {\n name = \"a\"\n aud = [\"a\"]\n ttl = \"-1h\"\n}",
        "identity {\n name = \"a\"\n aud = [\"a\"]\n ttl = \"1h\"\n}",
        "`ttl` must not be less than 0",
    ),
    (
        "task",
        "vault {\n change_mode = \"signal\"\n change_signal = \"\"\n}",
        "vault {\n change_mode = \"signal\"\n change_signal = \"SIGHUP\"\n}",
        "needs a `change_signal`",
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n wait {\n min = \"10s\"\n max = \"5s\"\n }\n}",
        "template {\n data = \"a\"\n destination = \"local/a\"\n wait {\n min = \"5s\"\n max = \"10s\"\n }\n}",
        "`min` in `wait`",
    ),
    (
        "task",
        "action \"a b\" {\n command = \"/c\"\n}",
        "action \"a\" {\n command = \"/c\"\n}",
        "invalid name `a b`",
    ),
    (
        "task",
        "secret \"s\" {\n provider = \"vault\"\n path = \"p\"\n}",
        "secret \"s\" {\n provider = \"nomad\"\n path = \"p\"\n}",
        "needs a `vault` block",
    ),
    (
        "task",
        "constraint {\n distinct_hosts = true\n}",
        "constraint {\n attribute = \"$${node.class}\"\n value = \"a\"\n}",
        "at task level",
    ),
    (
        "task",
        "resources {\n numa {\n affinity = \"require\"\n }\n}",
        "resources {\n numa {\n affinity = \"none\"\n }\n}",
        "needs Nomad Enterprise",
    ),
    (
        "task",
        "resources {\n memory = 100\n secrets = 101\n}",
        "resources {\n memory = 100\n secrets = 100\n}",
        "`secrets` (101 MB)",
    ),
];

fn with(at: &str, part: &str) -> String {
    JOB.replace(&format!("// {at}\n"), &format!("{part}\n"))
}

#[test]
fn each_rule_rejects_its_wrong_example_and_accepts_the_right_one() {
    for (at, wrong, right, words) in RULES {
        let found = errors(&with(at, wrong), None);
        assert!(
            found.iter().any(|message| message.contains(words)),
            "{wrong}\nexpected {words:?}, found {found:#?}"
        );
        let found = errors(&with(at, right), None);
        assert_eq!(found, [""; 0], "{right}");
    }
}

/// The last release that accepts a part of a job, and the first one that rejects it.
#[test]
fn new_rules_apply_from_their_release_on() {
    let rules = [
        (
            with("group", "").replace("\"t\"", "\"alloc\""),
            (1, 10, 5),
            (1, 11, 0),
        ),
        (
            with(
                "group",
                "constraint {\n attribute = \"$${nod.class}\"\n value = \"a\"\n}",
            ),
            (1, 11, 1),
            (1, 11, 2),
        ),
        (
            with("task", "resources {\n cores = -1\n}"),
            (2, 0, 4),
            (2, 0, 5),
        ),
    ];
    for (text, accepting, refusing) in rules {
        let version = |(major, minor, patch)| Some(Version::new(major, minor, patch));
        assert_eq!(errors(&text, version(accepting)), [""; 0], "{text}");
        assert_eq!(errors(&text, version(refusing)).len(), 1, "{text}");
        let (major, minor, patch) = refusing;
        let since = format!("(rejected from Nomad {major}.{minor}.{patch} on)");
        let found = errors(&text, None);
        assert!(found[0].ends_with(&since), "{found:?}");
    }
}

/// Releases, and whether each reports the message.
type Releases = &'static [(&'static str, bool)];

/// A part of a job, a part of the message, and the releases around each change of the rule.
const BY_RELEASE: &[(&str, &str, &str, Releases)] = &[
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n}\nservice {\n name = \"s\"\n port = \"1\"\n}",
        "not unique",
        &[("1.3.2", false), ("1.3.3", true)],
    ),
    (
        "task",
        "kill_timeout = \"15m\"",
        "KillTimout",
        &[
            ("1.3.13", false),
            ("1.3.14", true),
            ("1.4.9", false),
            ("1.4.10", true),
        ],
    ),
    (
        "group",
        "max_client_disconnect = \"1h\"\nprevent_reschedule_on_lost = true\nreschedule {\n attempts = 1\n interval = \"1h\"\n unlimited = false\n}",
        "cannot be used with `attempts`",
        &[
            ("1.7.1", false),
            ("1.7.2", true),
            ("1.9.7", true),
            ("1.10.0", false),
        ],
    ),
    (
        "group",
        "network {\n mode = \"bridge\"\n}\nservice {\n name = \"s\"\n port = \"1\"\n connect {\n gateway {\n ingress {\n listener {\n port = 1\n protocol = \"http\"\n service {\n name = \"*\"\n hosts = [\"a\"]\n }\n }\n }\n }\n }\n}",
        "`hosts` cannot be used with",
        &[
            ("1.3.9", false),
            ("1.3.10", true),
            ("1.4.4", false),
            ("1.4.5", true),
        ],
    ),
    (
        "task",
        "service {\n name = \"s\"\n}",
        "no `shutdown_delay`",
        &[("2.0.0", false), ("2.0.1", true)],
    ),
    (
        "group",
        "network {\n hostname = \"a..b\"\n}",
        "not a valid host name",
        &[("1.1.4", false), ("1.1.5", true)],
    ),
    (
        "task",
        "resources {\n memory = 100\n memory_max = -1\n}",
        "MemoryMaxMB",
        &[
            ("1.6.10", true),
            ("1.7.2", true),
            ("1.7.3", false),
            ("1.11.3", false),
        ],
    ),
    (
        "group",
        "reschedule {\n delay = \"1s\"\n max_delay = \"2s\"\n}",
        "Delay cannot be less",
        &[("2.0.5", true), ("2.0.6", false), ("2.1.1", false)],
    ),
    (
        "group",
        "reschedule {\n delay = \"900ms\"\n}",
        "Delay cannot be less than 1s",
        &[("2.0.5", false), ("2.0.6", true)],
    ),
    (
        "group",
        "reschedule {\n delay = \"4s\"\n}",
        "keeps the scheduler busy",
        &[("2.0.5", false), ("2.0.6", true)],
    ),
    (
        "task",
        "artifact {\n source = \"a\"\n options {\n checksum = \"file:https://example.com:8/SUMS\"\n }\n}",
        "checksum",
        &[("2.0.5", true), ("2.0.6", false)],
    ),
    (
        "task",
        "lifecycle {\n hook = \"prestart\"\n}",
        "needs a task without `lifecycle`",
        &[("2.0.5", false), ("2.0.6", true), ("2.1.1", true)],
    ),
    (
        "group",
        "task \"u\" {\n driver = \"exec\"\n lifecycle {\n hook = \"prestart\"\n }\n}",
        "needs a task without `lifecycle`",
        &[("2.0.6", false)],
    ),
    (
        "group",
        "count = 50001",
        "`job_max_count`",
        &[("1.10.5", false), ("1.11.0", true)],
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n provider = \"nomad\"\n check {\n type = \"http\"\n path = \"/\"\n tls_skip_verify = true\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "`tls_skip_verify` is for",
        &[
            ("1.6.1", false),
            ("1.6.2", true),
            ("1.9.5", true),
            ("1.9.6", false),
        ],
    ),
    (
        "group",
        "service {\n name = \"s\"\n port = \"1\"\n task = \"t\"\n check {\n type = \"tcp\"\n interval = \"9s\"\n timeout = \"2s\"\n }\n}",
        "`task` is for checks",
        &[
            ("1.3.16", false),
            ("1.4.0", true),
            ("1.4.1", true),
            ("1.4.2", false),
        ],
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n change_mode = \"script\"\n}",
        "needs a `change_script`",
        &[("1.3.4", false), ("1.3.5", true)],
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n wait {\n min = \"10s\"\n max = \"5s\"\n }\n}",
        "`min` in `wait`",
        &[("1.2.3", false), ("1.2.4", true)],
    ),
    (
        "task",
        "vault {\n}",
        "needs `policies`",
        &[("1.6.5", true), ("1.7.0", false)],
    ),
    (
        "task",
        "vault {\n policies = [\"root\"]\n}",
        "must not contain `root`",
        &[("1.9.7", true), ("1.10.0", false)],
    ),
    (
        "task",
        "csi_plugin {\n id = \"p\"\n type = \"node\"\n mount_dir = \"/csi\"\n stage_publish_base_dir = \"/csi/local\"\n}",
        "must not be within `mount_dir`",
        &[("1.7.1", false), ("1.7.2", true)],
    ),
    (
        "task",
        "identity {\n}\nidentity {\n}",
        "only one identity without a name",
        &[("1.6.5", false), ("1.7.0", true)],
    ),
    (
        "task",
        "identity {\n name = \"a\"\n}",
        "without `ttl` never expires",
        &[("1.6.5", false), ("1.7.0", true)],
    ),
    (
        "group",
        "volume \"v\" {\n type = \"host\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n}",
        "cannot have `access_mode`",
        &[("1.9.7", true), ("1.10.0", false)],
    ),
    (
        "group",
        "count = 2\nvolume \"v\" {\n type = \"csi\"\n source = \"v\"\n access_mode = \"single-node-writer\"\n attachment_mode = \"file-system\"\n}",
        "for one allocation",
        &[("1.2.6", false), ("1.2.7", true)],
    ),
    (
        "group",
        "volume \"v\" {\n type = \"host\"\n source = \"v\"\n per_alloc = true\n}",
        "cannot have `per_alloc`",
        &[
            ("1.2.6", false),
            ("1.2.7", true),
            ("1.4.14", true),
            ("1.5.0", false),
        ],
    ),
    (
        "group",
        "update {\n canary = 1\n}\nvolume \"v\" {\n type = \"host\"\n source = \"v\"\n per_alloc = true\n}",
        "cannot be used with canaries",
        &[
            ("1.3.9", false),
            ("1.3.10", true),
            ("1.4.4", false),
            ("1.4.5", true),
        ],
    ),
];

/// A part that is accepted, and a part of the warning.
const WARNED: &[(&str, &str, &str)] = &[
    (
        "group",
        "count = 2\nupdate {\n max_parallel = 3\n}",
        "is more than `count`",
    ),
    (
        "group",
        "affinity {\n attribute = \"$${node.class}\"\n value = \"a\"\n weight = 300\n}",
        "Nomad would read the weight 300 as 44",
    ),
    (
        "task",
        "template {\n data = \"a\"\n destination = \"local/a\"\n vault_grace = \"5m\"\n}",
        "`vault_grace` has no effect",
    ),
    (
        "group",
        "network {\n mbits = 10\n}",
        "`mbits` has no effect",
    ),
    ("task", "resources {\n iops = 1\n}", "`iops` has no effect"),
    (
        "task",
        "identity {\n name = \"a\"\n aud = [\"a\"]\n ttl = \"1h\"\n env = true\n}",
        "needs `change_mode = \"restart\"`",
    ),
];

#[test]
fn warnings_of_servers_are_reported() {
    for (at, part, words) in WARNED {
        let found = checked(&with(at, part), None);
        assert!(!found.is_refused(), "{part}\n{:#?}", found.findings);
        let is_reported = found
            .findings
            .iter()
            .any(|finding| finding.message.contains(words));
        assert!(is_reported, "{part}\n{:#?}", found.findings);
    }
}

#[test]
fn each_release_reports_exactly_its_own_rules() {
    let mut wrong = Vec::new();
    for (at, part, words, releases) in BY_RELEASE {
        for (release, expected) in *releases {
            let found = checked(&with(at, part), Some(release.parse().unwrap())).findings;
            let is_reported = found.iter().any(|finding| finding.message.contains(words));
            if is_reported != *expected {
                wrong.push(format!("{release} {words:?}: {is_reported}, {found:#?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_job_that_only_old_releases_reject_needs_a_later_one() {
    let text = with(
        "group",
        "max_client_disconnect = \"1h\"\nstop_after_client_disconnect = \"1h\"",
    );
    let found = checked(&text, None);
    assert!(!found.is_refused(), "{:#?}", found.findings);
    assert_eq!(found.from, Version::new(1, 10, 0));
    assert_eq!(errors(&text, Some(Version::new(1, 9, 7))).len(), 1);
    assert_eq!(errors(&text, Some(Version::new(1, 10, 0))), [""; 0]);
}

#[test]
fn nomad_enterprise_accepts_its_own_features() {
    let text = with("job", "multiregion {\n region \"west\" {}\n}");
    let version = |text: &str| Some(Version::parse(text).unwrap());
    assert_eq!(errors(&text, version("2.0.5")).len(), 1);
    assert_eq!(errors(&text, version("2.0.5+ent")), [""; 0]);
}

#[test]
fn only_groups_with_a_gateway_need_no_task() {
    let gateway = "job \"a\" {\n group \"g\" {\n network {\n mode = \"bridge\"\n }\n service {\n name = \"s\"\n port = \
                   \"1\"\n connect {\n gateway {\n mesh {}\n }\n }\n }\n }\n}\n";
    assert_eq!(errors(gateway, None), [""; 0]);
    let without_network = gateway.replace("network {\n mode = \"bridge\"\n }", "");
    assert!(errors(&without_network, None).contains(&"group \"g\" has no task".to_owned()));
}

#[test]
fn gateways_get_the_defaults_of_servers() {
    let gateway = |check: &str, kind: &str| {
        with(
            "group",
            &format!(
                "network {{\n mode = \"bridge\"\n}}\nservice {{\n name = \"s\"\n check {{\n type = \"{check}\"\n \
                 interval = \"10s\"\n timeout = \"2s\"\n}}\n connect {{\n gateway {{\n {kind}\n }}\n }}\n}}"
            ),
        )
    };
    let terminating = "terminating {\n service {\n name = \"a\"\n }\n }";
    assert_eq!(errors(&gateway("tcp", terminating), None), [""; 0]);
    let ingress = "ingress {\n listener {\n port = 1\n service {\n name = \"a\"\n }\n }\n }";
    let found = errors(&gateway("tcp", ingress), None);
    assert!(found[0].contains("requires a port"), "{found:?}");
    assert_eq!(found.len(), 1, "{found:?}");
}

#[test]
fn an_unknown_port_of_a_group_service_is_only_a_warning() {
    let service = |port: &str| {
        with(
            "group",
            &format!("service {{\n name = \"s\"\n port = \"{port}\"\n}}"),
        )
    };
    for (port, warns) in [
        ("$${NOMAD_PORT_a}", false),
        ("8080", false),
        ("connect-proxy-s", false),
        ("db", true),
    ] {
        let found = checked(&service(port), None);
        assert!(!found.is_refused(), "{:#?}", found.findings);
        let warned = found.findings.iter().any(|finding| {
            finding
                .message
                .contains("no network of the group has a port")
        });
        assert_eq!(warned, warns, "{port}");
    }
}

/// Sets each number and duration of a file that contains all of them to its limits and beyond.
#[test]
fn extreme_numbers_in_job_files_are_handled() {
    let text = include_str!("numbers.nomad.hcl");
    let lines: Vec<&str> = text.lines().collect();
    let mut checked_files = 0;
    for (at, line) in lines.iter().enumerate() {
        let Some((name, value)) = line.split_once(" = ") else {
            continue;
        };
        let value = value.trim().trim_matches('"');
        if !value.starts_with(|c: char| c.is_ascii_digit()) {
            continue;
        }
        for extreme in [
            "0",
            "-1",
            "2147483648",
            "99999999",
            "9223372036854775807",
            "-9223372036854775808",
            "18446744073709551616",
            "1e400",
            "0.5",
            "\"2562047h47m16.854775807s\"",
            "\"-2562047h47m16.854775808s\"",
            "\"99999999999h\"",
        ] {
            let mut changed = lines.clone();
            let line = format!("{name} = {extreme}");
            changed[at] = &line;
            // This must end, and must not panic.
            for version in [None, Some(Version::new(1, 6, 5))] {
                checked(&changed.join("\n"), version);
            }
            checked_files += 1;
        }
    }
    assert!(checked_files > 500, "{checked_files}");
    assert_eq!(errors(text, None), [""; 0]);
}

#[test]
fn the_limit_of_the_count_applies_to_all_groups_together() {
    let warnings = |other: u32| {
        let group = format!(
            "group \"h\" {{\ncount = {other}\ntask \"t\" {{\ndriver = \"exec\"\nconfig {{ command = \"a\" }}\n}}\n}}"
        );
        let found = checked(&with("job", &group), None);
        assert!(!found.is_refused(), "{:#?}", found.findings);
        let findings = found.findings.into_iter();
        findings
            .filter(|finding| finding.message.contains("`job_max_count`"))
            .count()
    };
    assert_eq!((warnings(49_999), warnings(50_000)), (0, 1));
}

#[test]
fn the_first_version_that_accepts_a_job_does_not_depend_on_the_chosen_one() {
    let text = with("group", "reschedule {\n delay = \"1s\"\n}");
    for version in [
        None,
        Some(Version::new(2, 0, 6)),
        Some(Version::new(2, 1, 1)),
    ] {
        assert_eq!(checked(&text, version).from, Version::new(2, 0, 6));
    }
}

#[test]
fn an_error_is_reported_at_the_line_of_its_cause() {
    for (at, part) in [
        ("job", "priority = 101 # here"),
        ("job", "update {\n canary = -1 # here\n}"),
        ("group", "update { # here\n progress_deadline = \"1m\"\n}"),
        ("group", "scaling { # here\n min = 2\n max = 1\n}"),
        ("group", "disconnect {\n reconcile = \"x\" # here\n}"),
        ("group", "restart {\n mode = \"x\" # here\n}"),
        ("task", "resources {\n memory = 1 # here\n}"),
        (
            "group",
            "service { # here\n name = \"a_\"\n}\nservice {\n name = \"b\"\n}\nservice { # here\n name = \"c_\"\n}",
        ),
    ] {
        let text = with(at, part);
        let marked = (1..)
            .zip(text.lines())
            .filter(|(_, line)| line.ends_with("# here"));
        let expected: BTreeSet<usize> = marked.map(|(number, _)| number).collect();
        let mut findings = checked(&text, None).findings;
        findings.retain(|finding| finding.severity == JobFindingSeverity::Error);
        let lines = findings.iter().map(|finding| finding.place.unwrap().line);
        assert_eq!(BTreeSet::from_iter(lines), expected, "{findings:#?}");
    }
}

#[test]
fn an_unknown_port_label_of_a_check_is_rejected_at_the_check() {
    let check =
        "check {\n type = \"tcp\"\n port = \"htpp\"\n interval = \"9s\"\n timeout = \"2s\"\n }";
    let service = format!("service {{\n name = \"s\"\n port = \"http\"\n {check}\n }}");
    let text = JOB
        .replace("// group", "network {\n port \"http\" {}\n }")
        .replace("// task", &service);
    let mut lines = Vec::new();
    for finding in checked(&text, None).findings {
        if finding.severity == JobFindingSeverity::Error {
            lines.push(text.lines().nth(finding.place.unwrap().line - 1).unwrap());
        }
    }
    assert_eq!(lines, [" port = \"htpp\""]);
}
