//! The command line of the program in the containers. Its first argument chooses a part.

use std::process::ExitCode;

use crate::{
    artifacts, cloud, docker, grants, ingress, processes, relay, selftest, stand_in, tools, usage,
    workload,
};

/// A first argument, and the function that gets the arguments after it.
pub type Part = (&'static str, fn(&[String]) -> ExitCode);

const TOOLS: &[Part] = &[
    ("workload", workload::run),
    ("stand-in", stand_in::run),
    ("ingress", ingress::run),
    ("net", tools::net),
    ("data", tools::data),
    ("client-state", tools::client_state),
    ("df", tools::df),
    ("after", tools::after),
    ("unit", tools::unit::run),
    ("cloud", cloud::run),
    ("docker", docker::run),
    ("artifacts", artifacts::run),
    ("relay", relay::run),
    ("supervise", processes::supervise),
    ("guard", processes::guard),
    ("namespaces", processes::namespaces),
    ("selftest", selftest::main),
    ("grants", |_| grants::main()),
];

/// Returns whether a first argument selects a tool.
pub fn is_tool(word: &str) -> bool {
    TOOLS.iter().any(|(name, _)| *name == word)
}

/// Runs the tool that `args` selects. They do not contain the program's name.
pub fn main(args: &[String]) -> ExitCode {
    main_with(&[], args)
}

/// Like [`main`], for a program that has more parts.
pub fn main_with(more: &[Part], args: &[String]) -> ExitCode {
    processes::end_with_supervisor();
    let (word, rest) = match args.split_first() {
        Some((word, rest)) => (word.as_str(), rest),
        None => ("", args),
    };

    let parts = [more, TOOLS].concat();
    if let Some((_, run)) = parts.iter().find(|(name, _)| *name == word) {
        return run(rest);
    }
    let names: Vec<&str> = parts.iter().map(|(name, _)| *name).collect();
    let help = format!("Parts: {}\n", names.join(", "));
    usage(&format!("unknown part `{word}`"), &help)
}
