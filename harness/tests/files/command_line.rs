//! Typing mistakes, and settings that are meant for other commands.

use super::job_sources::shell;

crate::tests! {
    a_typing_mistake_gets_a_suggestion: [],
    a_missing_cluster_names_those_that_exist: [Docker],
    a_broken_scenario_is_reported_after_the_list_of_the_others: [],
    a_setting_goes_to_the_commands_for_which_it_has_that_meaning: [],
    an_error_names_the_settings_in_use: [],
    a_soak_has_long_faults_if_asked_and_a_limited_length: [],
    input_beyond_a_limit_is_refused: [],
    only_the_default_report_directory_keeps_itself_out_of_git: [],
    machines_without_names_are_listed_by_their_addresses: [],
    a_policy_with_a_byte_order_mark_gets_a_warning: [],
    a_path_in_the_settings_works_from_a_subdirectory: [],
    a_very_long_text_is_aligned: [],
    the_matrix_is_the_one_that_the_manual_names: [],
}

/// Runs a line beside a `rehearse.hcl`, and checks its exit code and a part of its output.
#[track_caller]
fn expect(settings: &str, line: &str, code: i32, part: &str) {
    let files = [
        ("rehearse.hcl", settings),
        (
            "tf/main.tf",
            "locals {} # rehearse:ignore agent-configuration-unseen\n",
        ),
        ("jobs/web.nomad.hcl", "job {\n"),
    ];
    let (found, text) = shell(&files, &format!("unset REHEARSE_CONFIG; {line}"));
    assert!(
        found == Some(code) && text.contains(part),
        "{settings} {line}: {found:?} {text}"
    );
}

fn only_the_default_report_directory_keeps_itself_out_of_git() {
    let test = "rehearse job test jobs --engine simulator";
    let line = format!(
        "git init -q; {test} >/dev/null 2>&1; {test} --report kept >/dev/null 2>&1; \
         git status --short --ignored kept target"
    );
    expect("", &line, 0, "?? kept/\n!! target/\n");
}

fn a_typing_mistake_gets_a_suggestion() {
    for (line, tip) in [
        ("run --jobs jobs/", "`--job`"),
        ("run -nomad-version 1.9.7", "'--nomad-version'"),
        ("run —seed 1", "'--seed'"),
        ("run node-drain,job-rollout", "with blanks"),
        ("up --server 3", "'--servers'"),
        ("scenario new a --format json", "cannot be used"),
        ("rnu", "'run'"),
        ("lint jobs", "rehearse job check"),
        ("up --name demo", "'rehearse up NAME'"),
        ("exec client-1 ls -l", "put '--' before"),
        ("server members", "rehearse proxy -- nomad COMMAND"),
        ("job check jobs/wbe.nomad.hcl", "mean `jobs/web.nomad.hcl`"),
        ("run app --job jbos/web.nomad.hcl", "mean `jobs`"),
    ] {
        expect("", &format!("rehearse {line}"), 2, tip);
    }
    expect(
        "",
        r#"echo 'job "a" {}' >a.nomad.hcl; rehearse run a.nomad.hcl"#,
        2,
        "rehearse job test FILE",
    );
    expect("", "rehearse version", 0, env!("CARGO_PKG_VERSION"));
    expect("", "rehearse scenario list -json", 0, "\"name\":");
}

fn a_missing_cluster_names_those_that_exist() {
    let two = "export XDG_STATE_HOME=$PWD; mkdir -p rehearse/a rehearse/b";
    for (line, note) in [
        (
            "status",
            "clusters: `a`, `b`. Choose one with `--cluster NAME`",
        ),
        ("status web", "`rehearse job status JOB`"),
        ("stop leader", "agents are called `server-1`"),
        ("logs server1", "agents are called `server-1`"),
    ] {
        expect("", &format!("{two}; rehearse {line}"), 2, note);
    }
}

fn a_broken_scenario_is_reported_after_the_list_of_the_others() {
    let line = "touch scenarios; rehearse scenario list";
    expect("", line, 2, "leader-failover");
    for content in ["scenario {", r"\377\376\0"] {
        let line = format!(
            "rehearse scenario new mine >/dev/null; printf '{content}' >scenarios/a.scenario.hcl; rehearse scenario list"
        );
        let (code, text) = shell(&[], &line);
        let (list, error) = text.split_once("error: ").expect(&text);
        assert!(
            list.contains("leader-failover") && list.contains("mine "),
            "{text}"
        );
        assert!(
            code == Some(2) && error.contains("a.scenario.hcl"),
            "{text}"
        );
    }
}

fn a_setting_goes_to_the_commands_for_which_it_has_that_meaning() {
    expect("jobs = 2", "rehearse lint tf", 0, "");
    expect("", "REHEARSE_JOBS=2 rehearse lint tf", 0, "");
    expect("jobs = 2", "rehearse config show", 0, "  run, job test\n");
    let block = "lint { job = [\"jobs\"] }";
    expect(block, "rehearse lint tf", 40, "web.nomad.hcl");
    expect("", "REHEARSE_VERBOSE=1 rehearse lint tf", 0, "");
    let commands = "up, run, soak, job test\n";
    expect("keep = true", "rehearse config show", 0, commands);
}

fn an_error_names_the_settings_in_use() {
    expect(
        "lint {\n  job = 2\n}",
        "rehearse lint tf",
        2,
        "rehearse.hcl:2:3",
    );
    expect(
        "var = \"a=1\"",
        "rehearse scenario check node-drain",
        2,
        "rehearse.hcl:1:1",
    );
    expect(
        "",
        "REHEARSE_VAR_FILE=none rehearse lint tf",
        2,
        "$REHEARSE_VAR_FILE",
    );
    expect(
        "",
        "REHEARSE_SERVERS=many rehearse up",
        2,
        "$REHEARSE_SERVERS",
    );
}

fn a_soak_has_long_faults_if_asked_and_a_limited_length() {
    let soak = "rehearse soak --print --for";
    expect(
        "",
        &format!("{soak} 1s --long-faults"),
        0,
        "a client is lost",
    );
    expect("", &format!("{soak} 169h"), 2, "at most 168h");
    expect("", &format!("{soak} 1h --seeds 1001"), 2, "at most 1000h");
}

fn input_beyond_a_limit_is_refused() {
    let (text, json) = ("the limit of 32 MiB", "the limit of 512 MiB");
    for (file, command, code, part) in [
        ("a", "run node-drain --repeat 10001", 2, "at most 10000"),
        ("rehearse.hcl", "ls", 2, text),
        ("a.scenario.hcl", "scenario check a.scenario.hcl", 2, text),
        ("tf/main.tf", "plan tf", 2, text),
        ("a.json", "plan a.json", 2, json),
        ("result.json", "compare . .", 2, json),
    ] {
        // A sparse file takes no space on the disk.
        let grow = format!("dd if=/dev/null of={file} bs=1048576 seek=513 2>/dev/null");
        expect("", &format!("{grow}; rehearse {command}"), code, part);
    }
}

fn machines_without_names_are_listed_by_their_addresses() {
    let infra = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/cargo-test/infra");
    let line = format!("rehearse plan '{infra}' --user-data server");
    expect("", &line, 2, "`aws_instance.server`");
}

fn a_policy_with_a_byte_order_mark_gets_a_warning() {
    for (policy, has_mark) in [("\u{feff}node {}", true), ("node {}", false)] {
        // The job is missing, so no cluster is started.
        let line = "rehearse run app --job none.hcl --acl-policy web=policy.hcl";
        let (_, text) = shell(&[("policy.hcl", policy)], line);
        assert!(text.contains("none.hcl"), "{text}");
        assert_eq!(text.contains("byte order mark"), has_mark, "{text}");
    }
}

fn a_path_in_the_settings_works_from_a_subdirectory() {
    let check = "echo '= 1' >values; cd jobs; rehearse job check .";
    let settings = "var_file = [\"values\"]";
    expect(settings, check, 2, " ../values:1:");
    expect(
        settings,
        &format!("echo '= 1' >jobs/values; {check}"),
        2,
        " values:1:",
    );
    expect(
        "lint { job = [\"jobs\"] }",
        "cd tf; rehearse lint",
        40,
        "web.nomad.hcl",
    );
}

fn a_very_long_text_is_aligned() {
    let long = "aaa_".repeat(17_000);
    expect(
        &format!("fact = \"{long}\""),
        "rehearse config show",
        0,
        "aaa",
    );
    let files = [("a.scenario.hcl", &*format!("{long}=1\n"))];
    let (code, text) = shell(&files, "rehearse scenario fmt a.scenario.hcl");
    assert_eq!(code, Some(0), "{text}");
}

fn the_matrix_is_the_one_that_the_manual_names() {
    let (code, text) = shell(&[("ci/matrix.hcl", "")], "rehearse matrix");
    assert!(
        code == Some(2) && text.contains("cannot read `matrix.hcl`"),
        "{text}"
    );
}
