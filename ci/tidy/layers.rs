//! Cargo keeps the crates in their layers. This test does the same for the modules of the large crates.

use std::sync::LazyLock;

use regex::{Captures, Regex};

/// The top-level modules of each crate from the bottom up, as in docs/architecture.md.
const LAYERS: [(&str, &[&str]); 4] = [
    (
        "nomad_harness",
        &[
            "excerpt ignored_settings newer_nomad secrets",
            "failure",
            "access host mark",
            "from",
            "deploy",
            "job_test runs",
            "fleet live_runs matrix proxy settings up",
            "api",
        ],
    ),
    (
        "rehearse_scenario",
        &[
            "failure_kind files grammar",
            "fault guard pick probe scenario step workload",
            "report",
            "inventory",
            "runner shrink soak",
        ],
    ),
    (
        "rehearse_cluster",
        &[
            "docker log_excerpt pki progress",
            "emulation engine",
            "process",
            "local",
            "cluster doctor",
            "dev_agent",
        ],
    ),
    (
        "rehearse_plan",
        &["lists secret_names", "aws", "job_check", "lint"],
    ),
];

/// A file of source code, without its tests and comments.
struct SourceFile {
    path: String,
    /// The crate and the modules, e.g. `rehearse_scenario`, `step`, `capacity`.
    module: Vec<String>,
    code: String,
}

impl SourceFile {
    /// Returns the paths in the code that begin with a crate or with `super`, each with the name of its crate first.
    fn paths(&self) -> Vec<Vec<String>> {
        static PATH: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"\b(crate|super|agent|nomad_harness|rehearse_\w+)(::\w+)+").unwrap()
        });
        let code = without_braces(&self.code);

        let mut paths = Vec::new();
        for found in PATH.find_iter(&code) {
            let mut path = Vec::new();
            for segment in found.as_str().split("::") {
                match segment {
                    "crate" => path.push(self.module[0].clone()),
                    "super" => {
                        if path.is_empty() {
                            path.clone_from(&self.module);
                        }
                        path.pop();
                    }
                    name => path.push(name.to_owned()),
                }
            }
            paths.push(path);
        }
        paths
    }
}

/// Writes `a::{b, c}` as `a::b, a::c`.
fn without_braces(code: &str) -> String {
    static GROUP: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"([\w:]+)::\{([^{}]*)\}").unwrap());

    let mut code = code.to_owned();
    while GROUP.is_match(&code) {
        let expanded = GROUP.replace_all(&code, |group: &Captures<'_>| {
            let paths: Vec<String> = group[2]
                .split(',')
                .map(str::trim)
                .filter(|item| !item.is_empty())
                .map(|item| format!("{}::{item}", &group[1]))
                .collect();
            paths.join(", ")
        });
        code = expanded.into_owned();
    }
    code
}

fn source_files() -> Vec<SourceFile> {
    let mut files = Vec::new();
    for pattern in ["harness/src", "harness/*/src", "images/*/src"] {
        for (path, text) in crate::read_all(&format!("{pattern}/**/*.rs")) {
            if path.contains("tests") || path.contains("/fake") {
                continue;
            }
            let lines: Vec<&str> = text
                .lines()
                .take_while(|line| !line.ends_with("mod tests {"))
                .filter(|line| !line.trim_start().starts_with("//"))
                .collect();
            files.push(SourceFile {
                module: module_of(&path),
                path,
                code: lines.join("\n"),
            });
        }
    }
    files
}

fn module_of(path: &str) -> Vec<String> {
    let (package, file) = path.split_once("/src/").unwrap();
    let (crate_name, file) = match (package, file.strip_prefix("bin/rehearse/")) {
        ("harness", Some(file)) => ("rehearse".to_owned(), file),
        ("harness", None) => ("nomad_harness".to_owned(), file),
        ("images/agent", _) => ("agent".to_owned(), file),
        _ => {
            let (_, directory) = package.split_once('/').unwrap();
            (format!("rehearse_{}", directory.replace('-', "_")), file)
        }
    };

    let mut module = vec![crate_name];
    for name in file.trim_end_matches(".rs").split('/') {
        if !["lib", "main", "mod"].contains(&name) {
            module.push(name.to_owned());
        }
    }
    module
}

fn layer_of(layers: &[&str], module: &str) -> Option<usize> {
    layers
        .iter()
        .position(|layer| layer.split(' ').any(|name| name == module))
}

#[test]
fn no_module_imports_a_higher_layer() {
    let files = source_files();
    let mut upward_imports = Vec::new();
    for (crate_name, layers) in LAYERS {
        let mut import_count = 0;
        for file in &files {
            if file.module[0] != crate_name || file.module.len() == 1 {
                continue;
            }
            let own_layer = layer_of(layers, &file.module[1]);
            assert!(own_layer.is_some(), "{} is in no layer", file.path);

            for path in file.paths() {
                if let [first, module, ..] = &path[..]
                    && first == crate_name
                {
                    import_count += 1;
                    if layer_of(layers, module) > own_layer {
                        upward_imports.push(format!("{}: {}", file.path, path.join("::")));
                    }
                }
            }
        }
        assert!(import_count > 0, "no import was found in {crate_name}");
    }
    assert!(upward_imports.is_empty(), "{upward_imports:#?}");
}
