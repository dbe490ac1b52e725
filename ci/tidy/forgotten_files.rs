//! Finds problems that the compiler of this machine does not report: source files that no `mod` declares, tests that
//! never run or end early, and code of the crate `agent` that does not compile with Rust 1.85.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Returns the sources of all crates, with their text.
fn sources() -> Vec<(PathBuf, String)> {
    sources_in("src")
}

/// Returns the Rust files below all folders with this name, with their text.
fn sources_in(name: &str) -> Vec<(PathBuf, String)> {
    let workspace = crate::root();
    let mut found = Vec::new();
    let mut folders = vec![workspace.join("harness"), workspace.join("images")];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("the folder exists") {
            let path = entry.expect("an entry").path();
            let is_source = path.extension().is_some_and(|ext| ext == "rs");
            if path.is_dir() && !path.is_symlink() && !path.ends_with("target") {
                folders.push(path);
            } else if is_source
                && path
                    .strip_prefix(workspace)
                    .is_ok_and(|path| path.iter().any(|part| part == name))
            {
                let text = fs::read_to_string(&path).expect("the file is text");
                found.push((path, text));
            }
        }
    }
    found
}

/// Returns the source files that no other file declares as a module.
fn forgotten(sources: &[(PathBuf, String)]) -> Vec<String> {
    let is_declared = |path: &Path| {
        let stem = path.file_stem().expect("a file").to_string_lossy();
        let folder = path.parent().expect("it lies below src");
        // `x/mod.rs` is declared in the parent folder.
        let (name, above) = match stem.as_ref() {
            "lib" | "main" => return true,
            "mod" => (
                folder.file_name().expect("a folder").to_string_lossy(),
                folder.parent().expect("it lies below src"),
            ),
            _ => (stem, folder),
        };
        let declaration = format!("mod {name};");
        // A file that replaces a module on another system.
        let by_path = format!("path = \"{name}.rs\"");
        sources.iter().any(|(other, text)| {
            declares_for(other, above) && (text.contains(&declaration) || text.contains(&by_path))
        })
    };
    let paths = sources.iter().map(|(path, _)| path);
    paths
        .filter(|path| !is_declared(path))
        .map(|path| path.display().to_string())
        .collect()
}

/// Returns whether a file declares the modules in a folder.
fn declares_for(file: &Path, folder: &Path) -> bool {
    let name = file.file_name().expect("a file").to_string_lossy();
    let inside = file.parent() == Some(folder);
    (inside && ["mod.rs", "lib.rs", "main.rs"].contains(&name.as_ref()))
        || file.with_extension("") == folder
}

#[test]
fn every_source_file_is_compiled() {
    let sources = sources();
    assert!(sources.len() > 500, "{} sources", sources.len());
    assert_eq!(forgotten(&sources), Vec::<String>::new());
}

#[test]
fn a_forgotten_file_is_found() {
    let planted = [
        ("x/src/lib.rs", "mod a;\nmod b;\n"),
        ("x/src/a.rs", "mod inner;"),
        ("x/src/a/inner.rs", ""),
        ("x/src/b/mod.rs", ""),
        ("x/src/b/forgotten.rs", ""),
    ];
    let planted = planted.map(|(path, text)| (PathBuf::from(path), text.to_owned()));
    assert_eq!(forgotten(&planted), ["x/src/b/forgotten.rs"]);
}

/// Returns the files of the test programs that skip tests whose needs are missing, and so have their own harness.
fn with_own_harness() -> Vec<(PathBuf, String)> {
    let mut files = sources_in("tests");
    let programs = files
        .iter()
        .filter(|(_, text)| text.contains("\nmod needs;"));
    let places: Vec<_> = programs
        .map(|(path, _)| {
            if path.ends_with("main.rs") {
                path.with_file_name("")
            } else {
                path.clone()
            }
        })
        .collect();
    assert!(places.len() >= 5, "{places:?}");
    files.retain(|(path, _)| places.iter().any(|place| path.starts_with(place)));
    files
}

fn is_test_attribute(line: &str) -> bool {
    let line = line.trim_start();
    line == "#[test]" || line.starts_with("#[tokio::test")
}

/// Returns the lines at which a test passes before its end. With `in_every_function`, tests have no attribute.
fn early_returns(text: &str, in_every_function: bool) -> Vec<usize> {
    let mut test_indent = None;
    let mut found = Vec::new();
    for (number, line) in text.lines().enumerate() {
        let indent = line.len() - line.trim_start().len();
        let is_function = line.starts_with("fn ") || line.starts_with("async fn ");
        if is_test_attribute(line) || in_every_function && is_function {
            test_indent = Some(indent);
        } else if line.trim() == "}" && test_indent == Some(indent) {
            test_indent = None;
        } else if line.trim() == "return;" && test_indent.is_some_and(|test| indent <= test + 8) {
            // Deeper ones usually end a closure.
            found.push(number + 1);
        }
    }
    found
}

#[test]
fn no_test_is_left_out_by_the_compiler() {
    let mut files = with_own_harness();
    files.retain(|(_, text)| text.lines().any(is_test_attribute));
    let paths: Vec<_> = files.iter().map(|(path, _)| path).collect();
    assert!(
        paths.is_empty(),
        "a function with `#[test]` or `#[tokio::test]` never runs in these files: remove the attribute, and list the \
         function in `tests!`: {paths:#?}"
    );
}

#[test]
fn no_test_returns_early() {
    let mut found = BTreeSet::new();
    for (files, own) in [
        (sources(), false),
        (sources_in("tests"), false),
        (with_own_harness(), true),
    ] {
        for (path, text) in files {
            let lines = early_returns(&text, own).into_iter();
            found.extend(lines.map(|line| format!("{}:{line}", path.display())));
        }
    }
    assert!(
        found.is_empty(),
        "these tests can pass without testing: list what they need instead (see CONTRIBUTING.md): {found:#?}"
    );
}

#[test]
fn an_early_return_is_found() {
    let function = "fn a() {\n    let Some(b) = c else {\n        return;\n    };\n}\n";
    assert_eq!(early_returns(function, true), [3]);
    assert_eq!(
        early_returns(&format!("#[test]\n{function}{function}"), false),
        [4]
    );
}

/// Returns the lines with let-chains, which need Rust 1.88.
fn let_chains(text: &str) -> Vec<usize> {
    let mut in_let = false;
    let mut found = Vec::new();
    for (number, line) in text.lines().map(str::trim).enumerate() {
        let begins = line.starts_with("if let ") || line.starts_with("while let ");
        if (in_let && line.starts_with("&& ")) || line.contains("&& let ") {
            found.push(number + 1);
        }
        in_let = (begins || in_let) && !line.ends_with(['{', '}', ';']);
    }
    found
}

#[test]
fn the_agent_has_no_let_chains() {
    let sources = sources();
    let of_agent = sources.iter().filter(|(path, _)| {
        let path = path.to_string_lossy();
        path.contains("/images/")
    });
    let found: Vec<String> = of_agent
        .flat_map(|(path, text)| {
            let lines = let_chains(text).into_iter();
            lines.map(move |line| format!("{}:{line}", path.display()))
        })
        .collect();
    assert!(
        found.is_empty(),
        "Rust 1.85 does not support let-chains: {found:#?}"
    );
}

#[test]
fn let_chains_are_found() {
    let chain = "if let Some(a) = b\n    && a\n{\n}\nif a\n    && let Some(b) = c\n{\n}\n";
    assert_eq!(let_chains(chain), [2, 6]);
    assert_eq!(
        let_chains("if let Some(a) = b.filter(|b| *b && c) {\n}\nif a\n    && b\n{\n}"),
        [0; 0]
    );
}
