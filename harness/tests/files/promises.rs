//! Each promise about live runs in `docs/aws-reference.md` names its tests in a comment, and these exist.

use std::path::Path;

crate::tests! {
    each_promise_about_live_clusters_has_a_test: [],
}

fn each_promise_about_live_clusters_has_a_test() {
    let harness = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut sources = String::new();
    for folder in [
        "src/live_runs",
        "live/src",
        "scenario/src",
        "tests/aws",
        "tests/docker/live",
    ] {
        let pattern = format!(
            "{}/{folder}/**/*.rs",
            glob::Pattern::escape(harness.to_str().unwrap())
        );
        for path in glob::glob(&pattern).unwrap() {
            sources += &std::fs::read_to_string(path.unwrap()).unwrap();
        }
    }
    let page = std::fs::read_to_string(harness.join("../docs/aws-reference.md")).unwrap();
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
