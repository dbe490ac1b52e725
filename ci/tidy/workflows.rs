//! Rules for the workflow files: every action is pinned to a commit, jobs have minimal permissions, and every command
//! is a script in `ci/` that also runs on a laptop.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use boon::{Compiler, Schemas, ValidationError};
use serde_json::{Value, json};
use yaml_rust2::{Yaml, YamlLoader};

use crate::{read, root, test_jobs};

fn workflows() -> Vec<(String, String)> {
    let folder = root().join(".github/workflows");
    let mut found: Vec<_> = fs::read_dir(folder)
        .expect("the folder exists")
        .map(|entry| {
            let path = entry.expect("an entry").path();
            let name = path
                .file_name()
                .expect("a name")
                .to_string_lossy()
                .into_owned();
            (name, fs::read_to_string(&path).expect("the file is text"))
        })
        .collect();
    found.sort();
    assert!(!found.is_empty());
    found
}

/// Returns all values of a key in the file. Blocks (`|`) give one value for each line.
fn values(text: &str, key: &str) -> Vec<String> {
    let mut values = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let indent = line.len() - line.trim_start().len();
        let entry = line.trim_start().trim_start_matches("- ");
        let Some(value) = entry
            .strip_prefix(key)
            .and_then(|rest| rest.strip_prefix(": "))
        else {
            continue;
        };
        if value != "|" {
            values.push(value.to_owned());
            continue;
        }
        while let Some(next) = lines
            .next_if(|next| next.trim().is_empty() || next.len() - next.trim_start().len() > indent)
        {
            values.push(next.trim().to_owned());
        }
    }
    values
}

fn to_json(yaml: &Yaml) -> Value {
    match yaml {
        Yaml::Null => Value::Null,
        Yaml::Boolean(value) => json!(value),
        Yaml::Integer(value) => json!(value),
        Yaml::Real(text) | Yaml::String(text) => json!(text),
        Yaml::Array(items) => items.iter().map(to_json).collect(),
        Yaml::Hash(entries) => entries
            .iter()
            .map(|(key, value)| (key.as_str().expect("a word").to_owned(), to_json(value)))
            .collect(),
        Yaml::Alias(_) | Yaml::BadValue => panic!("{yaml:?}"),
    }
}

/// Returns the errors of a workflow according to the schema, each with its position.
fn malformed(text: &str) -> Vec<String> {
    let schema = include_str!("workflow-schema.json");
    let schema = serde_json::from_str(schema).expect("the schema is JSON");
    let mut schemas = Schemas::new();
    let mut compiler = Compiler::new();
    compiler
        .add_resource("workflow.json", schema)
        .expect("the address is valid");
    let schema = compiler
        .compile("workflow.json", &mut schemas)
        .expect("the schema is valid");
    let documents = YamlLoader::load_from_str(text).expect("a workflow is YAML");
    let [document] = documents.as_slice() else {
        panic!("one document");
    };
    let document = to_json(document);
    match schemas.validate(&document, schema) {
        Ok(()) => Vec::new(),
        Err(error) => innermost(&error),
    }
}

/// Returns the innermost errors, each with its position in the document.
fn innermost(error: &ValidationError) -> Vec<String> {
    if error.causes.is_empty() {
        return vec![format!("{}: {}", error.instance_location, error.kind)];
    }
    error.causes.iter().flat_map(innermost).collect()
}

#[test]
fn every_workflow_matches_the_schema() {
    for (name, text) in workflows() {
        assert_eq!(malformed(&text), Vec::<String>::new(), "{name}");
    }
}

#[test]
fn an_error_in_a_workflow_is_found() {
    let good = "name: x\non:\n  pull_request:\npermissions: {}\njobs:\n  test:\n    runs-on: x\n    \
                timeout-minutes: 5\n    steps:\n      - run: ci/test.sh\n";
    assert_eq!(malformed(good), Vec::<String>::new());
    let faults = [
        ("timeout-minutes: 5", "timeout-minuets: 5"),
        ("timeout-minutes: 5", "timeout-minutes: soon"),
        (
            "- run: ci/test.sh",
            "- run: ci/test.sh\n        uses: a/b@c",
        ),
        ("permissions: {}", "permissions: {contents: all}"),
        ("  pull_request:", "  pull_requests:"),
        ("permissions: {}\n", ""),
    ];
    for (right, wrong) in faults {
        let text = good.replace(right, wrong);
        assert_ne!(text, good);
        assert!(!malformed(&text).is_empty(), "{wrong}");
    }
}

#[test]
fn actions_are_pinned_to_a_commit() {
    let own = ["ci/action.yml", ".github/actions/rust/action.yml"].map(|name| {
        (
            name.to_owned(),
            fs::read_to_string(root().join(name)).unwrap(),
        )
    });
    for (name, text) in workflows().into_iter().chain(own) {
        for action in values(&text, "uses") {
            if let Some(path) = action.strip_prefix("./") {
                assert!(root().join(path).exists(), "{name}: {action}");
                continue;
            }
            let (_, commit) = action.split_once('@').expect("ACTION@COMMIT");
            let (commit, version) = commit.split_once(" # v").expect("COMMIT # vVERSION");
            assert!(!version.is_empty(), "{name}: {action}");
            assert!(
                commit.len() == 40 && commit.bytes().all(|byte| byte.is_ascii_hexdigit()),
                "{name}: {action}"
            );
        }
    }
}

#[test]
fn every_job_runs_an_existing_script_that_works_outside_of_ci() {
    for (name, text) in workflows() {
        let commands = values(&text, "run");
        let scripts: BTreeSet<String> = commands
            .iter()
            .flat_map(|line| line.split(|c: char| " ()\"".contains(c)))
            .filter(|word| word.starts_with("ci/"))
            .map(str::to_owned)
            .collect();
        let calls: usize = values(&text, "uses")
            .iter()
            .filter(|u| u.starts_with("./"))
            .count();
        assert!(!scripts.is_empty() || calls > 0, "{name} runs nothing");
        for line in &commands {
            let ours = line.contains("ci/") || line.contains("GITHUB_OUTPUT");
            assert!(ours, "{name}: `{line}` is not a script in ci/");
            // GitHub's expressions could insert any text into a command, so scripts get such values only as
            // environment variables.
            assert!(
                !line.contains("${{"),
                "{name}: `{line}` is open to injection"
            );
        }
        for script in scripts {
            let path = root().join(&script);
            let mode = fs::metadata(&path).map(|meta| meta.permissions().mode());
            assert!(
                mode.is_ok_and(|mode| mode & 0o111 != 0),
                "{name}: `{script}`"
            );
            let text = fs::read_to_string(&path).expect("the file is text");
            assert!(
                !text.contains("GITHUB_"),
                "`{script}` wants GitHub around it"
            );
        }
    }
}

/// The jobs with write permissions: two write signed provenance, for Linux and for macOS, and one the draft of a release.
const MAY_WRITE: &[(&str, &[&str])] = &[(
    "release.yml",
    &[
        "id-token: write",
        "attestations: write",
        "id-token: write",
        "attestations: write",
        "contents: write",
    ],
)];

#[test]
fn only_listed_jobs_have_write_permissions() {
    for (name, text) in workflows() {
        assert!(
            text.contains("\npermissions:\n  contents: read\n"),
            "{name}"
        );
        let listed = MAY_WRITE.iter().find(|(file, _)| *file == name);
        let listed = listed.map_or(&[][..], |(_, rights)| rights);
        let writes: Vec<_> = text
            .lines()
            .map(str::trim)
            .filter(|line| line.ends_with(": write"))
            .collect();
        assert_eq!(writes, listed, "{name}");
        assert!(!text.contains("write-all"), "{name}");
        let checkouts = text.matches("actions/checkout@").count();
        let careful = text.matches("persist-credentials: false").count();
        assert_eq!(checkouts, careful, "{name}");
    }
}

#[test]
fn every_job_has_a_timeout() {
    for (name, text) in workflows() {
        let runs = text.matches("runs-on:").count();
        assert_eq!(runs, text.matches("timeout-minutes:").count(), "{name}");
    }
}

/// Runs a script in `ci/`. Returns exit code and output.
fn script(name: &str, args: &[&str]) -> (Option<i32>, String) {
    let output = Command::new(root().join("ci").join(name))
        .args(args)
        .output()
        .expect("it starts");
    let text = [output.stdout, output.stderr].concat();
    (
        output.status.code(),
        String::from_utf8_lossy(&text).into_owned(),
    )
}

#[test]
#[ignore = "needs GNU tools"]
fn a_release_is_published_only_if_it_is_complete_and_has_the_right_version() {
    let version = env!("CARGO_PKG_VERSION");
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path().to_str().expect("plain text");
    let tag = format!("v{version}");
    let archs = ["amd64", "arm64", "s390x"];
    let files = archs.map(|arch| ["linux", "image"].map(|kind| format!("{kind}-{arch}.tar.gz")));
    for file in files
        .concat()
        .into_iter()
        .chain(["macos-arm64.tar.gz".to_owned()])
    {
        let (_, printed) = script("release/publish.sh", &[&tag, dir, "--check"]);
        assert!(
            printed.contains(&format!("{file}` is missing")),
            "{printed}"
        );
        let name = format!("rehearse-{version}-{file}");
        fs::write(folder.path().join(&name), "x").expect("a file");
        // The SHA-256 of `x`.
        let sum = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881";
        fs::write(
            folder.path().join(format!("{name}.sha256")),
            format!("{sum}  {name}\n"),
        )
        .expect("a file");
    }
    let (code, printed) = script("release/publish.sh", &[&tag, dir, "--check"]);
    assert_eq!(code, Some(0), "{printed}");
    let (code, printed) = script("release/publish.sh", &["v9.9.9", dir, "--check"]);
    assert_eq!(code, Some(2));
    assert!(
        printed.contains("`v9.9.9` does not match version"),
        "{printed}"
    );
    let archive = format!("rehearse-{version}-linux-s390x.tar.gz");
    fs::write(folder.path().join(archive), "torn").expect("a file");
    assert_eq!(
        script("release/publish.sh", &[&tag, dir, "--check"]).0,
        Some(1)
    );
}

#[test]
fn an_unknown_architecture_is_refused_by_every_release_script() {
    for name in ["release.sh", "release/tools.sh", "tool-image.sh"] {
        let (code, text) = script(name, &["riscv64"]);
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains("amd64, arm64"), "{text}");
    }
}

fn nightly_parts() -> Vec<String> {
    let (code, listed) = script("nightly.sh", &["--list"]);
    assert_eq!(code, Some(0), "{listed}");
    listed.lines().map(str::to_owned).collect()
}

#[test]
fn the_workflow_and_the_matrix_have_all_that_the_nightly_script_runs() {
    let parts = nightly_parts();
    let workflow = include_str!("../../.github/workflows/nightly.yml");
    let workflow = to_json(&YamlLoader::load_from_str(workflow).expect("it is YAML")[0]);
    assert_eq!(
        workflow["jobs"]["test"]["strategy"]["matrix"]["part"],
        json!(parts)
    );
    let matrix = include_str!("../../ci/matrix.hcl");
    for version in parts
        .iter()
        .filter_map(|part| part.strip_prefix("scenarios-"))
    {
        assert!(matrix.contains(&format!("\"{version}\"")), "{version}");
    }
}

#[test]
fn an_unknown_version_or_part_is_refused_before_anything_runs() {
    for (name, args, expected) in [
        (
            "nomad.sh",
            &["1.8.4"][..],
            "one of: 1.6.3 1.7.7 1.9.7 1.11.3",
        ),
        ("nightly.sh", &["scenarios-1.8.4"], "unknown part"),
        (
            "nightly.sh",
            &["--nomad", "missing"],
            "needs the path of a program",
        ),
        (
            "nightly.sh",
            &["--nomad", "/bin/sh", "live"],
            "unknown part",
        ),
        ("test.sh", &["nomda"], "usage: "),
    ] {
        let (code, text) = script(name, args);
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn every_job_of_tests_runs_in_ci_with_all_its_needs() {
    let gate = read(".ci/run");
    let lists = gate
        .lines()
        .filter(|line| line.starts_with("stages=(") || line.starts_with("pool="));
    let stages =
        Vec::from_iter(lists.flat_map(|line| line.split([' ', '(', ')', '=', ',']).skip(1)));
    assert!(stages.contains(&"pool"));
    for job in test_jobs::all() {
        let is_nightly = job.provides.contains("nightly");
        let (file, key) = if is_nightly {
            ("nightly", "part")
        } else {
            ("change", "job")
        };
        let text = read(&format!(".github/workflows/{file}.yml"));
        let workflow = to_json(&YamlLoader::load_from_str(&text).unwrap()[0]);
        let listed = workflow["jobs"]["test"]["strategy"]["matrix"][key]
            .as_array()
            .unwrap();
        assert!(
            listed.contains(&json!(job.name)),
            "{file}.yml does not run `{}`",
            job.name
        );
        let required = values(&text, "REHEARSE_REQUIRE").concat();
        assert!(
            required.contains("netem") && !required.contains('-'),
            "{file}.yml skips a need: {required}"
        );
        assert!(
            stages.contains(&job.name.as_str()) || nightly_parts().contains(&job.name),
            "neither .ci/run nor ci/nightly.sh runs `{}`",
            job.name
        );
    }
}

#[test]
fn the_gate_runs_the_test_command_of_the_readme() {
    let readme = read("README.md");
    let (command, _) = readme
        .lines()
        .find_map(|line| line.split_once("# test rehearse itself"))
        .unwrap();
    let gate = read(".ci/run");
    assert!(
        gate.contains(&format!(" {} --no-fail-fast\n", command.trim())),
        "{command}"
    );
}

/// Returns the action's steps that run even if `rehearse` fails.
fn action_steps() -> Vec<Value> {
    let text = read("ci/action.yml");
    let action = to_json(&YamlLoader::load_from_str(&text).unwrap()[0]);
    let steps = action["runs"]["steps"].as_array().unwrap();
    let last = steps.iter().position(|step| step["id"] == "rehearse");
    let (before, after) = steps.split_at(last.unwrap() + 1);
    let always = after.iter().filter(|step| {
        step["if"]
            .as_str()
            .is_some_and(|condition| condition.contains("!cancelled()"))
    });
    before.iter().chain(always).cloned().collect()
}

#[test]
fn the_action_saves_its_caches_whatever_the_verdict() {
    let (mut restored, mut saved) = (Vec::new(), Vec::new());
    for mut step in action_steps() {
        match step["uses"]
            .as_str()
            .and_then(|uses| uses.split('@').next())
        {
            Some("actions/cache" | "actions/cache/restore") => {
                restored.push(step["with"]["path"].take())
            }
            Some("actions/cache/save") => saved.push(step["with"]["path"].take()),
            _ => {}
        }
    }
    assert!(!restored.is_empty());
    assert_eq!(restored, saved);
}

/// Runs the action's main step with these variables. The fake `rehearse` prints one argument per line.
fn run_action(variables: &str) -> (Option<i32>, String) {
    let step = action_steps()
        .into_iter()
        .find(|step| step["id"] == "rehearse")
        .unwrap();
    assert_eq!(step["env"]["VARS"], "${{ inputs.var }}");
    assert_eq!(step["env"]["OLD_VARS"], "${{ inputs['old-var'] }}");
    let script = format!(
        "rehearse() {{ printf '%s\\n' \"$@\"; }}\nGITHUB_BASE_REF= COMMAND=test JOBS=jobs {variables}\n{}",
        step["run"].as_str().unwrap()
    );
    let folder = tempfile::tempdir().unwrap();
    let mut bash = Command::new("bash");
    bash.args(["-ec", &script]).current_dir(folder.path());
    let output = bash.output().unwrap();
    (
        output.status.code(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

#[test]
fn the_action_passes_each_line_of_values_as_one_argument() {
    let values = "VARS='a=$(id) *\n\nb=\\n \"c\"\n' OLD_VARS='a=1 2'";
    let new = "--var=a=$(id) *\n--var=b=\\n \"c\"\n";
    for (variables, options) in [
        (String::new(), String::new()),
        (values.to_owned(), new.to_owned()),
        (
            format!("{values} QUEUE_BASE=abc"),
            format!("--since=abc\n{new}--old-var=a=1 2\n"),
        ),
    ] {
        let expected = format!("job\ntest\n{options}--report\ntarget/rehearsals\n--\njobs\n");
        assert_eq!(run_action(&variables), (Some(0), expected));
    }
}
