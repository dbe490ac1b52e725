//! Tests with the project's own matrix and with invalid ones.

use rehearse_scenario::scenario;

use super::*;

const FILE: &str = include_str!("../../../ci/matrix.hcl");

fn names() -> Vec<String> {
    scenario::built_in().into_iter().map(|s| s.name).collect()
}

fn problems(text: &str) -> Vec<String> {
    let error = read("m.hcl", text, &names(), |_| false).expect_err("something is wrong");
    error.to_string().lines().map(str::to_owned).collect()
}

fn on(cells: &[MatrixCell], occasion: CellTrigger) -> Vec<&MatrixCell> {
    cells
        .iter()
        .filter(|cell| cell.when.contains(&occasion))
        .collect()
}

#[test]
fn the_projects_matrix_covers_each_architecture_on_every_change() {
    let matrix = read("ci/matrix.hcl", FILE, &names(), |_| false).expect("it is right");
    let cells = on(&matrix, CellTrigger::Change);
    for arch in [Arch::Amd64, Arch::Arm64, Arch::S390x] {
        assert!(cells.iter().any(|cell| cell.arch == arch), "{arch}");
    }
    let emulated: Vec<_> = cells.iter().filter(|cell| cell.emulated).collect();
    assert!(emulated.iter().all(|cell| cell.runner == "ubuntu-24.04"));
    assert!(emulated.iter().any(|cell| cell.arch == Arch::S390x));
    let nightly = on(&matrix, CellTrigger::Nightly);
    assert!(nightly.iter().any(|cell| cell.arch == Arch::S390x));
    // A job waits for ever for a runner that the repository does not have.
    let of_github = ["ubuntu-24.04", "ubuntu-24.04-arm"];
    assert!(
        nightly
            .iter()
            .all(|cell| of_github.contains(&cell.runner.as_str()))
    );
    for line in ["1.7", "1.8", "1.10", "1.11", "2.0"] {
        let of_line = |cell: &&MatrixCell| {
            let version = cell.version.as_ref().map(ToString::to_string);
            version.is_some_and(|version| version.starts_with(&format!("{line}.")))
        };
        assert!(nightly.iter().any(of_line), "{line}");
    }
}

#[test]
fn the_projects_matrix_runs_the_default_release_on_every_change() {
    let matrix = read("ci/matrix.hcl", FILE, &names(), |_| false).expect("it is right");
    let default = Some(rehearse_cluster::engine::DEFAULT_VERSION);
    assert!(
        on(&matrix, CellTrigger::Change)
            .iter()
            .any(|cell| cell.version == default)
    );
}

#[test]
fn a_group_is_the_product_of_its_versions_and_architectures() {
    let text = "runners = { amd64 = \"a\", arm64 = \"b\" }\n\
        cells \"r\" {\n  when = [\"nightly\"]\n  engine = \"release\"\n\
        \x20 versions = [\"1.7.7\", \"1.8.4\"]\n  archs = [\"amd64\", \"arm64\"]\n}\n";
    let matrix = read("m.hcl", text, &names(), |_| false).expect("it is right");
    let cells: Vec<_> = matrix
        .iter()
        .map(|cell| (cell.name.as_str(), cell.runner.as_str()))
        .collect();
    assert_eq!(
        cells,
        [
            ("r-1.7.7-amd64", "a"),
            ("r-1.7.7-arm64", "b"),
            ("r-1.8.4-amd64", "a"),
            ("r-1.8.4-arm64", "b"),
        ]
    );
    assert!(on(&matrix, CellTrigger::Change).is_empty());
    // Without `scenarios`, all of them run.
    assert_eq!(matrix[0].scenarios, names());
}

#[test]
fn all_problems_are_reported_at_once_with_their_positions() {
    let text = "runners = { amd64 = \"a\" }\n\
        cells \"x\" {\n  when = [\"weekly\"]\n  engine = \"release\"\n\
        \x20 versions = [\"1.12.0\", \"one\", \"9.9.9\"]\n  archs = [\"amd64\", \"mips\"]\n\
        \x20 scenarios = [\"leader-failover\", \"nap\"]\n  colour = 1\n}\n";
    let found = problems(text);
    let starts = [
        "m.hcl:3:11: unknown trigger `weekly`",
        "m.hcl:5:15: Nomad `1.12.0` does not exist",
        "m.hcl:5:25: invalid version `one`",
        "m.hcl:5:32: unknown Nomad release line `9.9.9`; the nearest known version is `2.1.1`",
        "m.hcl:6:21: unknown architecture `mips`",
        "m.hcl:7:35: unknown scenario `nap`",
        "m.hcl:8:3: unknown entry",
    ];
    assert_eq!(found.len(), starts.len(), "{found:#?}");
    for (line, start) in found.iter().zip(starts) {
        assert!(line.starts_with(start), "{line}");
    }
}

#[test]
fn a_version_without_a_build_for_the_architecture_is_refused() {
    let text = "runners = { s390x = \"z\" }\n\
        cells \"x\" {\n  when = [\"change\"]\n  engine = \"release\"\n\
        \x20 versions = [\"1.8.4\"]\n  archs = [\"s390x\"]\n}\n";
    let found = problems(text);
    assert_eq!(found.len(), 1, "{found:#?}");
    assert!(
        found[0].starts_with("m.hcl:5:15: ") && found[0].contains("s390x"),
        "{found:?}"
    );
}

#[test]
fn a_matrix_that_runs_nothing_or_nowhere_is_refused() {
    assert!(problems("runners = {}\n")[0].contains("nothing would run"));
    let text = "runners = {}\ncells \"x\" {\n  when = [\"change\"]\n  engine = \"simulator\"\n  archs = [\"amd64\"]\n}\n";
    assert!(problems(text)[0].contains("cell `x-amd64` has no runner"));
    assert!(problems("cells \"x\" {")[0].starts_with("m.hcl:1:"));
}

#[test]
fn cells_without_archs_are_for_amd64() {
    let text = "cells \"a\" {\n  versions = [\"1.9.7\"]\n}\n";
    let cells = read("m.hcl", text, &names(), |_| false).unwrap();
    let archs: Vec<_> = cells.iter().map(|cell| cell.arch).collect();
    assert_eq!(archs, [Arch::Amd64]);
}

#[test]
fn a_few_lines_are_enough_and_a_block_wins_over_the_defaults() {
    let text = "options = [\"--job-var=tag={arch}-{version}\"]\nversions = [\"1.9.7\"]\narchs = [\"arm64\"]\n\
                cells \"a\" {}\ncells \"b\" {\n engine = \"simulator\"\n archs = [\"s390x\"]\n}\n";
    let cells = read("m.hcl", text, &names(), |_| false).unwrap();
    assert_eq!(cells[0].options, ["--job-var=tag=arm64-1.9.7"]);
    let cells: Vec<_> = cells
        .iter()
        .map(|cell| (cell.name.as_str(), cell.runner.as_str(), cell.emulated))
        .collect();
    assert_eq!(
        cells,
        [
            ("a-1.9.7-arm64", "ubuntu-24.04-arm", false),
            ("b-s390x", "ubuntu-24.04", true)
        ]
    );
    for (option, why) in [
        ("--check=rm", "is a confirmation"),
        ("--cluster=mine", "the matrix decides"),
        ("--", "expected an option"),
    ] {
        let found = problems(&text.replace("--job-var=tag={arch}-{version}", option));
        assert!(found.len() == 1 && found[0].contains(why), "{found:?}");
    }
}
