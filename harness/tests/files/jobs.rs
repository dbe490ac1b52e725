//! The sample jobs are valid, formatted, documented, and state the right Nomad version.

use std::path::{Path, PathBuf};

use rehearse_plan::aws::AwsCluster;
use rehearse_plan::job_check::{self, CheckOptions};
use rehearse_scenario::scenario;
use rehearse_terraform::VariableInputs;
use semver::Version;

crate::tests! {
    every_job_is_valid_and_states_the_first_version_that_accepts_it: [],
    every_job_is_formatted: [],
    the_variants_of_a_job_differ_only_in_their_driver: [],
    a_driver_that_is_not_installed_on_aws_is_reported: [],
    every_job_is_used_by_a_scenario_or_a_chapter: [],
    the_page_about_jobs_lists_all_of_them: [],
    every_job_in_a_chapter_exists: [],
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../jobs")
}

/// Returns the name and text of every job file.
fn jobs() -> Vec<(String, String)> {
    let entries = std::fs::read_dir(folder()).expect("the jobs are there");
    let files = entries.map(|entry| entry.expect("an entry").path());
    let mut found: Vec<_> = files
        .filter(|path| path.is_file())
        .map(|path| {
            let name = path.file_name().expect("a file").to_string_lossy();
            let text = std::fs::read_to_string(&path).expect("a job is text");
            (name.into_owned(), text)
        })
        .collect();
    found.sort();
    assert!(found.len() > 10, "{found:?}");
    found
}

/// Returns the version in `Takes Nomad 1.3.0 or later`.
fn stated(text: &str) -> Option<Version> {
    let head = text.split("\njob \"").next()?;
    let after = head.split("Takes Nomad ").nth(1)?;
    Version::parse(after.split(' ').next()?).ok()
}

fn every_job_is_valid_and_states_the_first_version_that_accepts_it() {
    for (name, text) in jobs() {
        let checked = job_check::check(&name, &text, &CheckOptions::default());
        assert!(!checked.is_refused(), "{:?}", checked.findings);
        assert_eq!(checked.until, None, "{name}");
        assert_eq!(stated(&text), Some(checked.from), "{name}");
    }
}

fn every_job_is_formatted() {
    for (name, text) in jobs() {
        let formatted = scenario::format(&name, &text).expect("it is HCL");
        assert_eq!(formatted, text, "{name}");
    }
}

/// Returns a job without its driver and the settings for that driver.
fn without_driver(text: &str) -> serde_json::Value {
    let job = rehearse_jobspec::jobspec::parse(text, &std::collections::BTreeMap::new());
    let mut job = job.expect("the sample jobs are valid");
    job.id = "whoami".to_owned();
    job.name = "whoami".to_owned();
    for group in &mut job.task_groups {
        for network in group.networks.iter_mut().flatten() {
            for port in network.dynamic_ports.iter_mut().flatten() {
                port.to = 0;
            }
        }
        for task in &mut group.tasks {
            task.driver.clear();
            task.config = None;
            task.templates = None;
            // Java needs more memory.
            task.resources = None;
        }
    }
    serde_json::to_value(&job).expect("plain data")
}

fn the_variants_of_a_job_differ_only_in_their_driver() {
    let jobs = jobs();
    let text = |name: &str| {
        let found = jobs
            .iter()
            .find(|(file, _)| file == &format!("{name}.nomad.hcl"));
        found.map(|(_, text)| text.as_str()).expect("it is there")
    };
    for (driver, name) in [
        ("exec", "whoami-exec"),
        ("docker", "whoami-docker"),
        ("java", "whoami-java"),
    ] {
        let checked = job_check::check(name, text(name), &CheckOptions::default());
        assert_eq!(checked.drivers, [driver]);
        assert_eq!(
            without_driver(text(name)),
            without_driver(text("whoami")),
            "{name}"
        );
    }
}

fn a_driver_that_is_not_installed_on_aws_is_reported() {
    let ours = Path::new(env!("CARGO_MANIFEST_DIR")).join("../terraform");
    let inputs = VariableInputs {
        vars: [("docker".to_owned(), "false".to_owned())].into(),
        missing_is_unknown: true,
        ..VariableInputs::default()
    };
    let configuration = rehearse_terraform::read(&ours, &inputs).expect("it is read");
    let mut aws = AwsCluster::of(&configuration, &ours);
    let missing = |driver: &str, aws: &AwsCluster| {
        let file = format!("whoami-{driver}.nomad.hcl");
        let text = std::fs::read_to_string(folder().join(&file)).expect("a job is text");
        let options = CheckOptions {
            aws: Some(aws),
            ..CheckOptions::default()
        };
        let findings = job_check::check(&file, &text, &options).findings;
        let shown = format!("the clients' user data does not install what `{driver}` needs");
        findings
            .iter()
            .any(|finding| finding.message.starts_with(&shown))
    };
    assert!(missing("docker", &aws) && missing("java", &aws));
    assert!(!missing("exec", &aws), "the agents are root there");
    for machine in &mut aws.machines {
        let text = machine.user_data.text.as_mut().expect("each has some");
        text.push_str("dnf install -y docker\n");
    }
    assert!(!missing("docker", &aws) && missing("java", &aws));
}

/// Returns the text of all scenarios and chapters.
fn users() -> String {
    let top = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let folders = [top.join("scenarios"), top.join("docs/nomad-101")];
    let entries = folders
        .iter()
        .flat_map(|folder| std::fs::read_dir(folder).expect("the folder is there"));
    let paths = entries.map(|entry| entry.expect("an entry").path());
    let files = paths.filter(|path| path.is_file());
    files
        .map(|path| std::fs::read_to_string(path).expect("it is text"))
        .collect()
}

/// Returns whether a text uses a job, by its path or as a built-in one.
fn uses(text: &str, name: &str) -> bool {
    let built_in = format!("builtin.{name}");
    let ends = |rest: &str| !rest.starts_with(|c: char| c.is_alphanumeric() || c == '-');
    let mut places = text.match_indices(&built_in);
    text.contains(&format!("jobs/{name}.nomad.hcl"))
        || places.any(|(at, _)| ends(&text[at + built_in.len()..]))
}

fn every_job_is_used_by_a_scenario_or_a_chapter() {
    let users = users();
    for (file, _) in jobs() {
        let name = file.trim_end_matches(".nomad.hcl");
        assert!(uses(&users, name), "nothing uses `{name}`");
    }
    assert!(!uses("job = builtin.whoami-v2\n", "whoami"));
}

fn the_page_about_jobs_lists_all_of_them() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/jobs.md");
    let page = std::fs::read_to_string(page).expect("the page exists");
    for (file, _) in jobs() {
        let name = file.trim_end_matches(".nomad.hcl");
        assert!(page.contains(&format!("`{name}`")), "`{name}` is missing");
    }
}

fn every_job_in_a_chapter_exists() {
    let users = users();
    for (at, _) in users.match_indices("jobs/") {
        let name = users[at + 5..]
            .split(".nomad.hcl")
            .next()
            .unwrap_or_default();
        if name.chars().all(|c| c.is_alphanumeric() || c == '-') {
            let path = folder().join(format!("{name}.nomad.hcl"));
            assert!(path.is_file(), "`{}` is named", path.display());
        }
    }
}
