//! Cargo keeps the crates in their layers. This does the same for the modules of `harness/scenario`.

crate::tests! {
    no_module_of_the_scenario_crate_imports_a_higher_layer: [],
}

/// From the bottom up, as in docs/architecture.md.
const LAYERS: [&str; 7] = [
    "failure_kind files grammar lists mutex need plural",
    "adapt",
    "job",
    "fault guard pick probe scenario step workload",
    "inventory own_job parity report",
    "diagnosis",
    "runner shrink soak",
];

fn layer_of(module: &str) -> Option<usize> {
    LAYERS
        .iter()
        .position(|layer| layer.split(' ').any(|name| name == module))
}

fn no_module_of_the_scenario_crate_imports_a_higher_layer() {
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/scenario/src/");
    let import = regex::Regex::new(r"crate::(\w+)").unwrap();
    let (mut upward, mut imports) = (Vec::new(), 0);
    for path in glob::glob(&format!("{}**/*.rs", glob::Pattern::escape(root))).unwrap() {
        let path = path.unwrap();
        let file = path.strip_prefix(root).unwrap().to_str().unwrap();
        let module = file.split(['/', '.']).next().unwrap();
        if file.contains("tests")
            || ["lib", "fake", "former_names", "former_types"].contains(&module)
        {
            continue;
        }
        let own = layer_of(module).unwrap_or_else(|| panic!("`{module}` is in no layer"));
        let text = std::fs::read_to_string(&path).unwrap();
        for found in import.captures_iter(text.split("mod tests {").next().unwrap()) {
            imports += 1;
            if layer_of(&found[1]) > Some(own) {
                upward.push(format!("{file}: {}", &found[0]));
            }
        }
    }
    assert!(imports > 0 && upward.is_empty(), "{upward:#?}");
}
