//! Every option that a message suggests exists for the command that prints it.

use std::collections::BTreeSet;
use std::path::Path;

use regex::regex;
use rehearse_nomad::listing::{self, ListingDepth};

use super::job_sources::shell;

crate::tests! {
    each_option_in_the_response_to_a_bad_job_exists: [],
    each_option_in_the_messages_of_job_test_exists: [],
}

fn options_of(command: &str) -> BTreeSet<String> {
    let (_, help) = shell(&[], &format!("rehearse {command} --help"));
    let defined = regex!(r"(?m)^ {2,6}(?:-\w, )?(--[a-z-]+)").captures_iter(&help);
    defined.map(|found| found[1].to_owned()).collect()
}

/// Returns the options that a text puts at the start of a hint or of a quotation. Others follow their own command.
fn suggested(text: &str) -> BTreeSet<String> {
    let options =
        regex!(r#"(?:`|hint: |hint\((?:format!\()?\s*")(--[a-z][a-z-]*)"#).captures_iter(text);
    options.map(|found| found[1].to_owned()).collect()
}

fn each_option_in_the_response_to_a_bad_job_exists() {
    let job = |count: &str| {
        format!(
            "job \"a\" {{\n group \"g\" {{\n count = {count}\n task \"t\" {{\n drivr = \"docker\"\n }}\n }}\n}}\n"
        )
    };
    let resource = |jobspec: &str| {
        format!(
            "variable \"n\" {{}}\ndata \"http\" \"a\" {{}}\nresource \"nomad_job\" \"a\" {{\n jobspec = {jobspec}\n}}\n"
        )
    };
    let in_heredoc = |count: &str| resource(&format!("<<EOT\n{}EOT", job(count)));
    let inputs = [
        ("in/main.tf", resource("data.http.a.body")),
        ("in/main.tf", in_heredoc("${data.http.a.body}")),
        ("in/main.tf", in_heredoc("${var.n}${data.http.a.body}")),
        ("in/a.nomad", job("[[ .n ]]")),
        ("in/a.nomad", job("{{ n }}")),
        ("in/a.nomad", job("var.n") + "variable \"n\" {}\n"),
    ];
    let commands = [
        ("job check", "in"),
        ("job test", "in --engine simulator"),
        ("lint", "in"),
    ];

    let mut all = BTreeSet::new();
    for (command, arguments) in commands {
        let known = options_of(command);
        for (file, content) in &inputs {
            let line =
                format!("DOCKER_HOST=unix://$PWD/absent.sock rehearse {command} {arguments}");
            let (_, text) = shell(&[(file, content)], &line);
            let options = suggested(&text);
            assert!(options.is_subset(&known), "{command}: {text}");
            all.extend(options);
        }
    }
    assert!(all.contains("--var"), "{all:?}");
}

fn each_option_in_the_messages_of_job_test_exists() {
    const DIRECTORIES: &str =
        "src/deploy src/job_test diagnosis/src job-test/src job/src plan/src/job_check";
    /// The options in messages that `job test` never prints, each with its file and a command that does.
    const OF_OTHER_COMMANDS: &[(&str, &str, &str)] = &[("--job", "jobs_under_test.rs", "run")];

    let known = options_of("job test");
    let mut unknown = BTreeSet::new();
    for directory in DIRECTORIES.split(' ') {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory);
        for path in listing::files(&directory, ListingDepth::All).unwrap() {
            let name = path.file_name().unwrap().to_str().unwrap().to_owned();
            if !name.ends_with(".rs") || name.ends_with("tests.rs") {
                continue;
            }
            let source = std::fs::read_to_string(&path).unwrap();
            let code = regex!(r"(?m)^\s*//.*|(?s)#\[cfg\(test\)\]\nmod tests \{.*")
                .replace_all(&source, "");
            let mut options = suggested(&code);
            for found in regex!(r"UserOption::(\w+)").captures_iter(&code) {
                let words = regex!("[A-Z]").replace_all(&found[1], "-$0");
                options.insert(format!("-{}", words.to_lowercase()));
            }
            for option in options.difference(&known) {
                unknown.insert((option.clone(), name.clone()));
            }
        }
    }

    for (option, file, command) in OF_OTHER_COMMANDS {
        assert!(options_of(command).contains(*option), "{command} {option}");
        let was_found = unknown.remove(&((*option).to_owned(), (*file).to_owned()));
        assert!(was_found, "{file} does not name {option} any more");
    }
    assert!(unknown.is_empty(), "`job test` lacks {unknown:?}");
}
