//! Each promise about live runs in `docs/aws-reference.md` names its tests in a comment, and these exist.

use crate::{read, read_all};

#[test]
fn each_promise_about_live_clusters_has_a_test() {
    let mut sources = String::new();
    for folder in [
        "src/live_runs",
        "live/src",
        "scenario/src",
        "tests/aws",
        "tests/docker/live",
    ] {
        for (_, text) in read_all(&format!("harness/{folder}/**/*.rs")) {
            sources += &text;
        }
    }
    let page = read("docs/aws-reference.md");
    let section = page
        .lines()
        .skip_while(|line| *line != "### What a run can and cannot harm")
        .skip(1)
        .take_while(|line| !line.starts_with('#'));
    let promises = Vec::from_iter(
        section.filter(|line| line.starts_with(['-', '*']) && !line.ends_with(":**")),
    );
    assert!(promises.len() >= 10, "{promises:#?}");
    for promise in promises {
        let (_, tests) = promise.split_once("<!-- tests: ").expect(promise);
        for test in tests.trim_end_matches("-->").split_whitespace() {
            assert!(sources.contains(&format!("fn {test}(")), "no test `{test}`");
        }
    }
}
