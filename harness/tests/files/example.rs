//! The page about `cargo test` shows only what ci/checks/outside.sh compiles and runs.

crate::tests! {
    all_code_of_the_page_is_in_the_example: [],
}

fn all_code_of_the_page_is_in_the_example() {
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/cargo-test");
    let manifest = std::fs::read_to_string(format!("{example}/Cargo.toml")).unwrap();
    let mut code = manifest.replace("../../harness", "../rehearse/harness");
    for path in glob::glob(&format!("{}/tests/**/*.rs", glob::Pattern::escape(example))).unwrap() {
        code.push_str(&std::fs::read_to_string(path.unwrap()).unwrap());
    }
    code.push_str(&std::fs::read_to_string(format!("{example}/jobs/shop.nomad.hcl")).unwrap());
    let mut checked = 0;
    for part in include_str!("../../../docs/cargo-test.md").split("```") {
        if let Some(("rust" | "toml" | "hcl", block)) = part.split_once('\n') {
            assert!(code.contains(block), "the example lacks:\n{block}");
            checked += 1;
        }
    }
    assert!(checked > 0);
}
