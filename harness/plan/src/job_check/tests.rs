//! Tests the findings for correct and incorrect files.

use super::*;

fn checked(text: &str, options: &CheckOptions<'_>) -> CheckedJobFile {
    check("a.nomad.hcl", text, options)
}

fn messages_of(text: &str, options: &CheckOptions<'_>) -> Vec<String> {
    let findings = checked(text, options).findings;
    findings.iter().map(ToString::to_string).collect()
}

const PLAIN: &str = r#"job "a" {
  datacenters = ["dc1"]

  group "g" {
    task "t" {
      driver = "raw_exec"

      config {
        command = "/bin/true"
      }
    }
  }
}
"#;

fn with(part: &str) -> String {
    PLAIN.replace("  group \"g\" {\n", &format!("  group \"g\" {{\n{part}\n"))
}

#[test]
fn a_good_file_has_no_findings() {
    let checked = checked(PLAIN, &CheckOptions::default());
    assert_eq!(checked.findings, []);
    assert_eq!(checked.from, OLDEST);
    assert_eq!(checked.drivers, ["raw_exec"]);
    assert_eq!(checked.job.as_deref(), Some("a"));
}

#[test]
fn misspelled_names_are_reported_with_their_place() {
    let options = CheckOptions::default();
    let text = PLAIN.replace("command", "comand");
    assert_eq!(
        messages_of(&text, &options)[..2],
        [
            "error: a.nomad.hcl:8:7: `raw_exec` needs `command` in `config`: Nomad accepts the job, but the task fails",
            "error: a.nomad.hcl:9:9: `raw_exec` has no option `comand` (did you mean `command`?): Nomad accepts the job, but the task fails",
        ]
    );
    // Also in a block that the simulator ignores.
    let text = with("service {\n  check {\n    intervall = \"1s\"\n  }\n}");
    let messages = messages_of(&text, &options);
    let wanted =
        "error: a.nomad.hcl:7:5: unknown `intervall` in `check` (did you mean `interval`?)";
    assert!(messages.iter().any(|line| line == wanted), "{messages:?}");
}

#[test]
fn only_a_misspelled_option_of_docker_is_reported() {
    let messages = |option: &str| {
        let text = PLAIN.replace("raw_exec", "docker");
        let text = text.replace("command", &format!("{option} = \"host\"\n image"));
        messages_of(&text, &CheckOptions::default()).join("\n")
    };
    let typo = messages("netwrok_mode");
    let wanted = "`docker` has no option `netwrok_mode` (did you mean `network_mode`?)";
    assert!(
        typo.starts_with("error: ") && typo.contains(wanted),
        "{typo}"
    );
    assert_eq!(messages("network_mode"), "");
    assert_eq!(messages("of_a_newer_nomad"), "");
}

#[test]
fn unsimulated_functions_are_notes_and_unknown_functions_are_errors() {
    let options = CheckOptions::default();
    let text = format!(
        "locals {{\n  v = bcrypt(\"a\")\n}}\n{}",
        with("meta {\n  x = log(8, 2)\n  y = local.v\n}")
    );
    assert_eq!(
        messages_of(&text, &options),
        [
            "note: a.nomad.hcl:2:7: function `bcrypt` is not simulated: Nomad accepts it, but simulated agents do not",
            "note: a.nomad.hcl:9:7: function `log` is not simulated: Nomad accepts it, but simulated agents do not",
            "note: a.nomad.hcl:10:7: what makes `local.v` is not simulated: Nomad accepts it, but simulated agents do not",
        ]
    );
    let messages = messages_of(&text.replace("log(", "lgo("), &options);
    let wanted = "error: a.nomad.hcl:9:7: unknown function `lgo`";
    assert!(messages.iter().any(|line| line == wanted), "{messages:?}");
}

#[test]
fn a_task_that_does_not_say_what_to_run_is_reported() {
    let options = CheckOptions::default();
    let without = PLAIN.replace("        command = \"/bin/true\"\n", "");
    assert_eq!(
        messages_of(&without, &options),
        [
            "error: a.nomad.hcl:8:7: `raw_exec` needs `command` in `config`: Nomad accepts the job, but the task fails"
        ]
    );
    // A `dynamic` block for something else does not hide the error.
    for (dynamic_block, warned) in [("template", true), ("config", false)] {
        let dynamic =
            format!("dynamic \"{dynamic_block}\" {{\n for_each = []\n content {{\n }}\n }}\n");
        let text = without.replace("      config", &format!("{dynamic}      config"));
        let messages = messages_of(&text, &options);
        assert_eq!(
            !messages.is_empty(),
            warned,
            "{dynamic_block}: {messages:?}"
        );
    }
    for (driver, key, good) in [
        ("docker", "imge", false),
        ("docker", "image", true),
        ("java", "class", true),
        ("java", "jar_pth", false),
        ("exec", "command", true),
        ("a-plugin", "anything", true),
    ] {
        let text = PLAIN.replace("raw_exec", driver).replace("command", key);
        let messages = messages_of(&text, &options);
        let warned = messages
            .iter()
            .any(|line| line.contains(" in `config`: Nomad accepts"));
        assert_eq!(warned, !good, "{driver} {key}: {messages:?}");
    }
}

#[test]
fn a_syntax_error_has_its_place() {
    let messages = messages_of("job \"a\" {\n  type = \n}\n", &CheckOptions::default());
    assert!(
        messages[0].starts_with("error: a.nomad.hcl:2:"),
        "{messages:?}"
    );
}

#[test]
fn fields_are_accepted_from_their_first_version_on() {
    let service = "service {\n  name     = \"a\"\n  provider = \"nomad\"\n}";
    let disconnect = "disconnect {\n  lost_after = \"1m\"\n}";
    for (part, first, before) in [
        (service, Version::new(1, 3, 0), Version::new(1, 2, 16)),
        (disconnect, Version::new(1, 8, 0), Version::new(1, 7, 7)),
    ] {
        let text = with(part);
        let at = |version: &Version| CheckOptions {
            version: Some(version.clone()),
            ..CheckOptions::default()
        };
        let checked = checked(&text, &at(&first));
        assert!(!checked.is_refused(), "{:?}", checked.findings);
        assert_eq!(checked.from, first);
        let messages = messages_of(&text, &at(&before));
        let needs = format!("needs Nomad {first} or later, but this is {before}");
        assert!(
            messages.iter().any(|line| line.contains(&needs)),
            "{messages:?}"
        );
    }
}

#[test]
fn removed_fields_are_rejected_after_their_last_version() {
    let text = PLAIN.replace("  datacenters", "  vault_token = \"x\"\n  datacenters");
    let options = CheckOptions {
        version: Some(Version::new(1, 10, 0)),
        ..CheckOptions::default()
    };
    let messages = messages_of(&text, &options);
    let wanted = "`vault_token` in `job` is not supported after Nomad 1.9.7, but this is 1.10.0";
    assert!(
        messages.iter().any(|line| line.contains(wanted)),
        "{messages:?}"
    );
}

#[test]
fn a_driver_that_no_node_offers_is_reported() {
    let text = PLAIN.replace("raw_exec", "docker");
    let text = text.replace("command", "image");
    let bare = PLAIN.replace("raw_exec", "exec");
    let note = messages_of(&bare, &CheckOptions::default());
    assert!(note[0].starts_with("note: a.nomad.hcl:6:16: "), "{note:?}");
    for (driver, has_suggestion) in [("rawexec", true), ("exec2", false), ("containerd", false)] {
        let messages = messages_of(&PLAIN.replace("raw_exec", driver), &CheckOptions::default());
        let is_suggested = messages
            .iter()
            .any(|line| line.contains("did you mean `raw_exec`?"));
        assert_eq!(is_suggested, has_suggestion, "{driver}: {messages:?}");
    }
    let options = CheckOptions {
        drivers: Some(vec!["exec".to_owned(), "java".to_owned()]),
        ..CheckOptions::default()
    };
    assert_eq!(
        messages_of(&text, &options),
        ["error: a.nomad.hcl:6:16: no node offers driver `docker` (offered: `exec`, `java`)"]
    );
}

#[test]
fn errors_of_servers_are_reported() {
    let text = PLAIN.replace("  group", "  priority = 1000\n\n  group");
    let messages = messages_of(&text, &CheckOptions::default());
    let wanted = "error: a.nomad.hcl:4:14: job priority must be between [1, 100]";
    assert!(messages.iter().any(|line| line == wanted), "{messages:?}");
}

#[test]
fn errors_of_servers_are_reported_at_the_right_group_or_task() {
    let second = "  group \"h\" {\n    count = -1\n\n    task \"u\" {\n      driver = \"raw_exec\"\n\n      \
                  resources {\n        cpu = 0\n      }\n    }\n  }\n}\n";
    let text = format!(
        "# a comment\n{}{second}",
        PLAIN.trim_end().trim_end_matches('}')
    );
    let messages = messages_of(&text, &CheckOptions::default());
    let starts = [
        "error: a.nomad.hcl:15:13: Task group count can't be negative",
        "error: a.nomad.hcl:21:15: minimum CPU value is 1; got 0",
    ];
    for wanted in starts {
        assert!(messages.iter().any(|line| line == wanted), "{messages:#?}");
    }
    // If two have the same name, the second is reported.
    let text = text.replace("\"h\"", "\"g\"");
    let messages = super::check("a.nomad.hcl", &text, &CheckOptions::default()).findings;
    let messages: Vec<String> = messages.iter().map(ToString::to_string).collect();
    let wanted = "error: a.nomad.hcl:14:3: Job task group 2 redefines 'g' from group 1";
    assert!(messages.iter().any(|line| line == wanted), "{messages:#?}");
}

#[test]
fn errors_of_servers_are_split_and_reported_at_their_fields() {
    let update = "update {\n  canary = -1\n  stagger = \"0s\"\n}";
    let text = with(update).replace("  datacenters", "  priority = 500\n  datacenters");
    assert_eq!(
        messages_of(&text, &CheckOptions::default()),
        [
            "error: a.nomad.hcl:2:14: job priority must be between [1, 100]",
            "error: a.nomad.hcl:7:12: Canary count can not be less than zero: -1 < 0",
            "error: a.nomad.hcl:8:13: Stagger must be greater than zero: 0s",
        ]
    );
    // A group inherits this from its job. Blocks with the same name are counted.
    let both = format!(
        "{update}\nconstraint {{\n  attribute = \"a\"\n  value = \"b\"\n}}\nconstraint {{\n  operator = \"foo\"\n}}"
    );
    let text = PLAIN.replace("  datacenters", &format!("{both}\n  datacenters"));
    assert_eq!(
        messages_of(&text, &CheckOptions::default()),
        [
            "error: a.nomad.hcl:3:12: Canary count can not be less than zero: -1 < 0",
            "error: a.nomad.hcl:4:13: Stagger must be greater than zero: 0s",
            "error: a.nomad.hcl:10:1: Constraint 2 validation failed: \"foo\" needs an attribute",
            "error: a.nomad.hcl:10:1: Constraint 2 validation failed: Unknown constraint type \"foo\"",
        ]
    );
    let service = "service {\n  name = \"a\"\n  provider = \"nomad\"\n}\nservice {\n  name = \"b.c\"\n  provider = \"nomad\"\n}";
    let messages = messages_of(&with(service), &CheckOptions::default());
    let wanted = "error: a.nomad.hcl:9:1: Task group service validation failed: Service[1] b.c validation failed: Service name must be";
    assert!(
        messages.iter().any(|line| line.starts_with(wanted)),
        "{messages:#?}"
    );
}

/// Returns [`PLAIN`] with another part in its task.
fn in_task(part: &str) -> String {
    PLAIN.replace("      config", &format!("      {part}\n      config"))
}

/// Returns only the errors, without the file's name.
fn errors(text: &str) -> Vec<String> {
    let messages = messages_of(text, &CheckOptions::default());
    let errors = messages
        .into_iter()
        .filter(|line| line.starts_with("error"));
    errors
        .map(|line| line.replace("error: a.nomad.hcl:", ""))
        .collect()
}

#[test]
fn blocks_that_simulated_agents_ignore_are_checked() {
    for (text, wanted) in [
        (
            with("ephemeral_disk {\n size = 1\n}"),
            vec![
                "6:9: minimum DiskMB value is 10; got 1",
                "5:1: log storage (100 MB) must be less than requested disk capacity (1 MB): `max_files` times `max_file_size` in `logs`, and `size` in `ephemeral_disk`",
            ],
        ),
        (
            in_task("logs {\n max_files = 30\n max_file_size = 10\n}"),
            vec![
                "8:7: log storage (300 MB) must be less than requested disk capacity (300 MB): `max_files` times `max_file_size` in `logs`, and `size` in `ephemeral_disk`",
            ],
        ),
        (
            in_task("artifact {\n mode = \"all\"\n destination = \"../../../etc\"\n}"),
            vec![
                "8:7: source must be specified in `artifact`",
                "9:9: invalid artifact mode \"all\"; must be one of: any, file, dir",
                "10:16: destination escapes allocation directory",
            ],
        ),
        (
            in_task("volume_mount {\n volume = \"date\"\n destination = \"/d\"\n}").replace(
                "    task",
                "    volume \"data\" {\n type = \"host\"\n}\n    task",
            ),
            vec![
                "5:5: volume has an empty source",
                "12:11: volume mount references undefined volume `date` (did you mean `data`?)",
            ],
        ),
        // Nomad ignores this volume without a message, and then rejects the mount.
        (
            in_task("volume_mount {\n volume = \"data\"\n destination = \"/d\"\n}").replace(
                "    task",
                "    volume \"data\" {\n type = \"nfs\"\n}\n    task",
            ),
            vec!["12:11: volume mount references undefined volume `data` (there is none)"],
        ),
        (
            in_task("resources {\n cores = 2\n cpu = 100\n memory_max = 100\n}"),
            vec![
                "9:10: Task can only ask for 'cpu' or 'cores' resource, not both.",
                "11:15: MemoryMaxMB value (100) should be larger than MemoryMB value (300)",
            ],
        ),
    ] {
        let mut wanted: Vec<_> = wanted.into_iter().map(str::to_owned).collect();
        let mut found = errors(&text);
        wanted.sort();
        found.sort();
        assert_eq!(found, wanted, "{text}");
    }
}

#[test]
fn valid_blocks_that_simulated_agents_ignore_have_no_errors() {
    let dropped = messages_of(
        &with("volume \"a\" {\n type = \"nfs\"\n}"),
        &CheckOptions::default(),
    );
    let wanted = "warning: a.nomad.hcl:6:9: Nomad silently ignores a volume of type \"nfs\"";
    assert!(
        dropped.iter().any(|line| line.starts_with(wanted)),
        "{dropped:?}"
    );
    for good in [
        with("ephemeral_disk {\n size = 200\n}"),
        with("ephemeral_disk {\n size = var.size\n}\n").replace(
            "job \"a\"",
            "variable \"size\" {\n default = 200\n}\njob \"a\"",
        ),
        in_task(
            "artifact {\n source = \"https://example.com/a\"\n destination = \"../alloc/a\"\n}",
        ),
        in_task("volume_mount {\n volume = \"v\"\n destination = \"/d\"\n}").replace(
            "    task",
            "    volume \"v\" {\n type = \"host\"\n source = \"v\"\n}\n    task",
        ),
        in_task("resources {\n cores = 2\n memory_max = 400\n}"),
        in_task(
            "template {\n data = \"a\"\n destination = \"local/a\"\n change_mode = \"signal\"\n}",
        ),
        in_task(
            "template {\n source = \"local/a.tpl\"\n destination = \"../alloc/a\"\n change_mode = \"script\"\n change_script {\n command = \"/c\"\n }\n}",
        ),
    ] {
        assert_eq!(errors(&good), [""; 0], "{good}");
    }
}

#[test]
fn variables_are_declared_once_and_with_exact_types() {
    let declared = |what: &str| {
        let text = format!("variable \"x\" {{\n  {what}\n  default = null\n}}\n{PLAIN}");
        messages_of(&text, &CheckOptions::default())
    };
    for good in [
        "string",
        "list(map(number))",
        "object({ a = string, b = list(bool) })",
        "tuple([string, bool])",
    ] {
        assert_eq!(declared(&format!("type = {good}")), [""; 0], "{good}");
    }
    for bad in [
        "\"string\"",
        "list",
        "strnig",
        "tuple(string)",
        "object({ a = text })",
    ] {
        let messages = declared(&format!("type = {bad}"));
        let wanted = "error: a.nomad.hcl:2:10: invalid type `";
        assert!(
            messages.len() == 1 && messages[0].starts_with(wanted),
            "{bad}: {messages:?}"
        );
        assert!(
            messages[0].contains("` of a variable: expected string, "),
            "{messages:?}"
        );
    }
    let messages = declared("sensitive = true");
    assert!(
        messages[0].contains("unknown `sensitive` in `variable`"),
        "{messages:?}"
    );
    let twice = format!(
        "variable \"x\" {{\n  default = 1\n}}\nvariable \"x\" {{\n  default = 2\n}}\n{PLAIN}"
    );
    assert_eq!(
        super::check("a", &twice, &CheckOptions::default()).findings[0].to_string(),
        "error: a:4:1: variable `x` is declared twice"
    );
}

#[test]
fn a_value_for_an_undeclared_variable_is_reported_with_a_suggestion() {
    let text = format!("variable \"count\" {{\n  default = 1\n}}\n\n{PLAIN}");
    let given = |name: &str| CheckOptions {
        variables: BTreeMap::from([(name.to_owned(), "2".to_owned())]),
        ..CheckOptions::default()
    };
    assert_eq!(
        messages_of(&text, &given("cuont")),
        [
            "error: a.nomad.hcl: `--var cuont=...`: the job does not declare this variable (did you mean `count`?)"
        ]
    );
    let json = serde_json::to_value(checked(&text, &given("cuont"))).unwrap();
    assert_eq!(json["findings"][0].get("line"), None, "{json}");
    let json = serde_json::to_value(checked("job {", &CheckOptions::default())).unwrap();
    assert_eq!(json["findings"][0]["line"], 1, "{json}");
}

#[test]
fn only_similar_names_are_suggested() {
    let messages = messages_of(&with("bogus {\n}"), &CheckOptions::default());
    assert_eq!(
        messages,
        ["error: a.nomad.hcl:5:1: unknown `bogus` in `group`"]
    );
    let text = PLAIN.replace("config {", "bogus {\n      }\n      config {");
    let messages = super::check("a", &text, &CheckOptions::default()).findings;
    let messages: Vec<&str> = messages
        .iter()
        .map(|finding| finding.message.as_str())
        .collect();
    assert_eq!(messages, ["unknown `bogus` in `task`"]);
}

#[test]
fn versions_that_are_too_old_are_rejected() {
    let options = CheckOptions {
        version: Some(Version::new(1, 0, 0)),
        ..CheckOptions::default()
    };
    let checked = check("job", PLAIN, &options);
    assert!(checked.is_refused());
    let message = checked.findings[0].to_string();
    let expected = "error: job:1:1: cannot check for Nomad 1.0.0: use 1.1.0 or later";
    assert_eq!(message, expected);
}

#[test]
fn a_byte_order_mark_is_ignored() {
    let text = include_str!("../../../../jobs/whoami.nomad.hcl");
    let marked = format!("\u{feff}{text}");
    let checked = check("job", &marked, &CheckOptions::default());
    assert_eq!(
        checked.job.as_deref(),
        Some("whoami"),
        "{:?}",
        checked.findings
    );
}

#[test]
fn unknown_blocks_and_drivers_are_reported_once() {
    let text = "job \"x\" {\n  group \"g\" {\n    task \"t\" {\n      driver = \"bogus\"\n      confg {}\n    }\n  }\n}\n";
    let checked = check("job", text, &CheckOptions::default());
    let messages: Vec<String> = checked.findings.iter().map(ToString::to_string).collect();
    let count_with = |word: &str| {
        messages
            .iter()
            .filter(|message| message.contains(word))
            .count()
    };
    assert_eq!(count_with("`confg`"), 1, "{messages:?}");
    assert_eq!(
        count_with("`bogus` is not built into Nomad"),
        1,
        "{messages:?}"
    );
}

#[test]
fn valid_jobs_are_accepted() {
    let template = "template {\n data = file(\"Cargo.toml\")\n destination = \"local/a\"\n }\n";
    let consul = "service {\n name = \"s\"\n on_update = \"ignore_warnings\"\n check {\n type = \"script\"\n task = \"t\"\n command = \"/c\"\n \
                  interval = \"9s\"\n timeout = \"2s\"\n }\n }";
    for text in [
        with("scaling {\n min = 2\n max = 5\n }"),
        with("count = 0 == 0 ? 1 : 10 % 0"),
        with(consul),
        PLAIN.replace("      config", &format!("{template}      config")),
        format!(
            "variables {{\n x = \"dc1\"\n }}\n{}",
            PLAIN.replace("\"dc1\"", "var.x")
        ),
        with(
            "volume \"v\" {\n type = \"csi\"\n source = \"v\"\n attachment_mode = \"file-system\"\n access_mode = \"single-node-writer\"\n }",
        ),
    ] {
        let checked = checked(&text, &CheckOptions::default());
        assert!(!checked.is_refused(), "{text}\n{:#?}", checked.findings);
    }
}

#[test]
fn invalid_jobs_are_rejected() {
    let options = CheckOptions::default();
    for (text, words) in [
        (
            with(
                "network {\n dynamic \"port\" {\n for_each = [\"a\"]\n labels = [port.value]\n content {\n sttic = 80\n }\n }\n }",
            ),
            "unknown `sttic` in `port`",
        ),
        (
            with("volume \"v\" {\n type = \"csi\"\n source = \"v\"\n }"),
            "must have an access mode",
        ),
        (with("count = 5 % 0"), "division by zero"),
        (with("count = 5 % length([])"), "division by zero"),
        (
            with("meta {\n a = tostring(1)\n }"),
            "unknown function `tostring`",
        ),
    ] {
        let messages = messages_of(&text, &options);
        assert!(
            messages.iter().any(|line| line.contains(words)),
            "{words}: {messages:#?}"
        );
    }
}

#[test]
fn rules_only_apply_to_the_versions_that_have_them() {
    let text = PLAIN.replace("      config", "      kill_timeout = \"15m\"\n      config");
    for (version, refused) in [((1, 1, 2), false), ((1, 8, 3), true)] {
        let options = CheckOptions {
            version: Some(Version::new(version.0, version.1, version.2)),
            ..CheckOptions::default()
        };
        assert_eq!(
            checked(&text, &options).is_refused(),
            refused,
            "{version:?}"
        );
    }
}

/// The output of `nomad job init`, and `secret` blocks outside of tasks.
#[test]
fn new_blocks_determine_the_first_version() {
    let ui = "ui {\n description = \"a\"\n link {\n label = \"Docs\"\n url = \"https://example.com\"\n }\n }";
    let secret = "secret \"s\" {\n provider = \"nomad\"\n path = \"a\"\n }";
    for (part, first) in [
        (ui, Version::new(1, 8, 0)),
        (secret, Version::new(1, 11, 0)),
    ] {
        let text = PLAIN.replace("  datacenters", &format!("{part}\n  datacenters"));
        let checked = checked(&text, &CheckOptions::default());
        assert!(!checked.is_refused(), "{:#?}", checked.findings);
        assert_eq!(checked.from, first);
    }
    assert_eq!(errors(&with(secret)), [""; 0]);
}

#[test]
fn a_large_map_is_accepted_with_a_warning() {
    let entries: String = (0..5_001).map(|key| format!("k{key} = 1\n")).collect();
    let text = format!("locals {{\nmap = {{\n{entries}}}\n}}\n{PLAIN}");
    let messages = messages_of(&text, &CheckOptions::default());
    assert_eq!(messages.len(), 1, "{messages:?}");
    let wanted = "warning: a.nomad.hcl:2:7: this map has 5001 entries";
    assert!(messages[0].starts_with(wanted), "{messages:?}");
}

#[test]
fn a_job_that_is_too_large_gets_one_error_before_it_is_built() {
    let dynamic = |name: &str, inner: &str| {
        format!("dynamic \"{name}\" {{\nfor_each = range(1000)\ncontent {{\n{inner}\n}}\n}}")
    };
    let checks = dynamic("check", &dynamic("header", ""));
    let long = "constraint {\nattribute = \"a\"\nvalue = indent(9000000, \"\\n\")\n}\n";
    for part in [
        dynamic("service", &checks),
        long.repeat(5000),
        "count = length(setproduct(range(1000), range(1000), range(1000)))".to_owned(),
        "count = try(length(setproduct(range(1000), range(1000), range(1000))), 1)".to_owned(),
    ] {
        let messages = messages_of(&with(&part), &CheckOptions::default());
        let errors: Vec<_> = messages
            .iter()
            .filter(|message| message.starts_with("error"))
            .collect();
        assert_eq!(errors.len(), 1, "{errors:?}");
        assert!(
            errors[0].contains("the job is too large to be read"),
            "{errors:?}"
        );
    }
}

/// Nomad 1.6.3 and 1.11.3 accept and refuse the same keys.
#[test]
fn a_key_with_a_dot_needs_quotes_or_parentheses() {
    let messages = |key: &str| {
        let labels = format!("labels = {{ {key} = \"web\" }}\nimage");
        let job = PLAIN
            .replace("raw_exec", "docker")
            .replace("command", &labels);
        let text = format!("{job}locals {{\n a = \"x\"\n l = [\"x\"]\n}}\n");
        messages_of(&text, &CheckOptions::default())
    };
    assert_eq!(
        messages("port.80"),
        [
            "error: a.nomad.hcl:9:18: the key `port.80` is ambiguous: write `\"port.80\"` for this text, or `(port.80)` for its value"
        ]
    );
    for key in ["port.a", "local.a", "local.l[0]", "local[\"a\"]"] {
        assert!(messages(key).concat().contains("is ambiguous"), "{key}");
    }
    for key in [
        "\"port.80\"",
        "(local.a)",
        "local.l[0 + 0]",
        "upper(local.a)",
        "[\"a\"][0]",
    ] {
        assert_eq!(messages(key), [""; 0], "{key}");
    }
}

#[test]
fn a_label_that_no_port_has_is_an_error_only_if_the_task_fails() {
    let warnings = |mode: &str, config: &str| {
        let network =
            format!("network {{\nmode = \"{mode}\"\nport \"http\" {{}}\nport \"a-b\" {{}}\n}}");
        let text = with(&network).replace("raw_exec", "docker");
        let text = text.replace("command =", &format!("{config}\nimage ="));
        let mut messages = messages_of(&text, &CheckOptions::default());
        messages.retain(|message| !message.starts_with("note"));
        messages
    };
    assert_eq!(
        warnings("host", r#"ports = ["http", "htp"]"#),
        [
            "error: a.nomad.hcl:14:17: no network of the group has a port `htp` (did you mean `http`?): Nomad accepts the job, but the task fails"
        ]
    );
    for (mode, config, end) in [
        (
            "bridge",
            r#"ports = ["htp"]"#,
            "nothing is published for it",
        ),
        (
            "host",
            "ports = [\"htp\"]\nnetwork_mode = \"container:a\"",
            "nothing is published for it",
        ),
        (
            "host",
            r#"args = ["-p", "${NOMAD_PORT_htp}"]"#,
            "does not set `NOMAD_PORT_htp`",
        ),
        (
            "host",
            "image = \"a\"\n}\nenv {\nA = \"${NOMAD_HOST_ADDR_db}\"",
            "does not set `NOMAD_HOST_ADDR_db`",
        ),
    ] {
        let found = warnings(mode, config);
        assert!(found.len() == 1 && found[0].ends_with(end), "{found:?}");
        assert!(found[0].starts_with("warning"), "{found:?}");
    }
    for config in [
        r#"ports = ["http", "a-b", "${NOMAD_META_port}"]"#,
        r#"args = ["${NOMAD_PORT_a_b}", "${NOMAD_ADDR_a-b}", "${NOMAD_UPSTREAM_PORT_db}"]"#,
    ] {
        assert_eq!(warnings("host", config), [""; 0], "{config}");
    }
}

#[test]
fn a_task_that_cannot_start_is_an_error_unless_its_nomad_is_unknown() {
    let template = |settings: &str| {
        let block = format!("template {{\ndestination = \"a\"\n{settings}\n}}\nconfig");
        PLAIN.replace("config", &block)
    };
    for text in [
        PLAIN.replace("command =", "workdir = \"a\"\ncommand ="),
        PLAIN
            .replace("raw_exec", "docker")
            .replace("command =", "ports = [\"http\"]\nimage ="),
        template("data = \"{{ if true }}\""),
        template("data = \"{{ default 1 }}\""),
    ] {
        let kinds = |options| {
            let findings = checked(&text, &options).findings.into_iter();
            let of_task = findings.filter(|finding| finding.about == JobFindingSubject::Task);
            Vec::from_iter(of_task.map(|finding| finding.severity))
        };
        assert_eq!(kinds(CheckOptions::default()), [JobFindingSeverity::Error]);
        assert_eq!(kinds(for_version("9.0.0")), [JobFindingSeverity::Warning]);
    }
    let own_marks = template("data = \"{{ a }}\"\nleft_delimiter = \"<<\"");
    assert_eq!(checked(&own_marks, &CheckOptions::default()).findings, []);
}

fn for_version(version: &str) -> CheckOptions<'static> {
    CheckOptions {
        version: Some(version.parse().unwrap()),
        ..CheckOptions::default()
    }
}

#[test]
fn inexact_types_of_variables_need_nomad_2_1() {
    for kind in ["object({ n = optional(number, 1) })", "map(any)"] {
        let text = format!("variable \"a\" {{\ntype = {kind}\ndefault = {{}}\n}}\n{PLAIN}");
        let found = checked(&text, &CheckOptions::default());
        assert_eq!(
            (found.findings, found.from),
            (vec![], Version::new(2, 1, 0))
        );
        assert_eq!(messages_of(&text, &for_version("2.1.0")), [""; 0]);
        let messages = messages_of(&text, &for_version("2.0.7"));
        assert!(
            messages[0].ends_with("needs Nomad 2.1.0 or later, but this is 2.0.7"),
            "{messages:?}"
        );
    }
    // Only attributes of objects can be optional.
    let text = format!("variable \"a\" {{\ntype = optional(number)\ndefault = 1\n}}\n{PLAIN}");
    assert!(checked(&text, &CheckOptions::default()).is_refused());
}

#[test]
fn a_version_that_is_newer_than_all_known_ones_gets_a_note() {
    for known in ["2.1.1", "2.1.1+ent"] {
        assert_eq!(messages_of(PLAIN, &for_version(known)), [""; 0]);
    }
    let note = "note: a.nomad.hcl: Nomad 2.1.2 is newer than 2.1.1, the newest version that rehearse knows: the job was checked for 2.1.1";
    assert_eq!(messages_of(PLAIN, &for_version("2.1.2")), [note]);
    assert_eq!(
        messages_of(&with("count = -1"), &for_version("2.1.2")),
        [
            note,
            "error: a.nomad.hcl:5:9: Task group count can't be negative (checked for Nomad 2.1.1)"
        ]
    );
}

#[test]
fn an_enterprise_build_accepts_the_fields_of_its_version() {
    let text = PLAIN.replace("datacenters", "vault_token = \"a\"\ndatacenters");
    assert!(!checked(&text, &for_version("1.9.7+ent")).is_refused());
    assert!(checked(&text, &for_version("1.10.0+ent")).is_refused());
}
