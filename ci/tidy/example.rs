//! The page about `cargo test` shows only what ci/checks/outside.sh compiles and runs.

use crate::{read, read_all};

#[test]
fn all_code_of_the_page_is_in_the_example() {
    let manifest = read("examples/cargo-test/Cargo.toml");
    let mut code = manifest.replace("../../harness", "../rehearse/harness");
    for (_, text) in read_all("examples/cargo-test/tests/**/*.rs") {
        code += &text;
    }
    code += &read("examples/cargo-test/jobs/shop.nomad.hcl");
    let mut checked = 0;
    for part in read("docs/cargo-test.md").split("```") {
        if let Some(("rust" | "toml" | "hcl", block)) = part.split_once('\n') {
            assert!(code.contains(block), "the example lacks:\n{block}");
            checked += 1;
        }
    }
    assert!(checked > 0);
}
