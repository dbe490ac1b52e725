//! Finds the variables of a script that always have the same value, e.g. `CONFIGDIR=/etc/nomad.d`.
//!
//! The script is not executed: variables that are set twice, read or computed are unknown and not replaced.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::script::commands;

/// An assignment at the beginning of a command. Parts of the value may be quoted.
static ASSIGNMENT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r#"(?:^|[;&|({]|\b(?:then|do|else)\s)\s*(?:(?:export|readonly|local|declare|typeset)\s+(?:-\w+\s+)*)?(?<name>[A-Za-z_]\w*)(?<more>\+?)=(?<value>(?:"[^"]*"|'[^']*'|[^\s;&|()"'])*)"#,
    )
    .expect("a valid pattern")
});
/// Commands that set a variable to an unknown value.
static UNKNOWN_ASSIGNMENT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\b(?:read\s+(?:-\w+\s+)*|printf\s+-v\s+|unset\s+)(?<name>[A-Za-z_]\w*)")
        .expect("a valid pattern")
});
/// A loop over words.
static LOOP: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\bfor\s+(?<name>[A-Za-z_]\w*)\s+in\s+(?<words>[^;]*)").expect("a valid pattern")
});
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$(?:\{(?<braced>[A-Za-z_]\w*)\}|(?<plain>[A-Za-z_]\w*))")
        .expect("a valid pattern")
});

/// The variables of one script.
#[derive(Debug, Default)]
pub(crate) struct Variables {
    /// Name and value; `None` if it has several values, or an unknown one.
    known: BTreeMap<String, Option<String>>,
}

/// Returns the commands of a script, one in each line. Variables with known values are replaced.
pub(crate) fn expanded_commands(script: &str) -> String {
    let commands = commands(script);
    let variables = Variables::of(commands.iter().map(|(_, command)| command.as_str()));
    let lines = commands
        .iter()
        .map(|(_, command)| variables.expand(command));
    lines.collect::<Vec<_>>().join("\n")
}

impl Variables {
    /// Finds the assignments in the commands of a script. Their order matters.
    pub(crate) fn of<'c>(commands: impl IntoIterator<Item = &'c str>) -> Self {
        let mut variables = Self::default();
        for command in commands {
            for found in ASSIGNMENT.captures_iter(command) {
                let value = found["more"].is_empty().then(|| &found["value"]);
                let value = value.and_then(|value| variables.resolve(value));
                variables.assign(&found["name"], value);
            }
            for found in LOOP.captures_iter(command) {
                let words = variables.resolve(&found["words"].replace('"', ""));
                variables.assign(&found["name"], words);
            }
            for found in UNKNOWN_ASSIGNMENT.captures_iter(command) {
                variables.assign(&found["name"], None);
            }
        }
        variables
    }

    /// Copies the variables that a command sets from `all`.
    pub(crate) fn copy_assigned(&mut self, all: &Self, command: &str) {
        for found in ASSIGNMENT.captures_iter(command) {
            let name = &found["name"];
            if let Some(known) = all.known.get(name) {
                self.known.insert(name.to_owned(), known.clone());
            }
        }
    }

    /// Returns the assigned value, if it is completely known.
    fn resolve(&self, assigned: &str) -> Option<String> {
        let literal = assigned.contains('\'') && assigned.contains('$');
        let value = self.expand(&assigned.replace(['"', '\''], ""));
        let is_unknown = literal || value.contains(['$', '`', '\\', '(']);
        (!is_unknown).then(|| value.trim().to_owned())
    }

    fn assign(&mut self, name: &str, value: Option<String>) {
        let known = self.known.entry(name.to_owned()).or_insert(value.clone());
        if *known != value {
            *known = None;
        }
    }

    /// Replaces variables that have known values.
    pub(crate) fn expand(&self, text: &str) -> String {
        let value = |found: &Captures<'_>| {
            let name = found.name("braced").or(found.name("plain"));
            let known = name.and_then(|name| self.known.get(name.as_str()));
            known
                .cloned()
                .flatten()
                .unwrap_or_else(|| found[0].to_owned())
        };
        VARIABLE.replace_all(text, value).into_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_that_are_assigned_one_constant_are_known() {
        let script = [
            "CONFIGDIR=/etc/nomad.d",
            "export FILE=\"$CONFIGDIR\"/nomad.hcl; OTHER='/srv'",
            "if true; then DATA=/a; else DATA=/b; fi",
            "HOST=$(hostname)",
            "TWICE=/a",
            "TWICE=/a",
            "LIST=a",
            "LIST+=b",
            "KEY=x",
            "read -r KEY",
            "run --with NOT=/here",
            "for file in $CONFIGDIR/a.hcl /b.hcl; do cat $file; done",
        ];
        let variables = Variables::of(script);
        for (text, expected) in [
            ("$CONFIGDIR/x", "/etc/nomad.d/x"),
            ("${FILE}", "/etc/nomad.d/nomad.hcl"),
            ("${OTHER}_x $CONFIGDIRS", "/srv_x $CONFIGDIRS"),
            ("$DATA $HOST $LIST $KEY $NOT", "$DATA $HOST $LIST $KEY $NOT"),
            ("$TWICE", "/a"),
            ("cat $file", "cat /etc/nomad.d/a.hcl /b.hcl"),
            ("${CONFIGDIR:-/x}", "${CONFIGDIR:-/x}"),
        ] {
            assert_eq!(variables.expand(text), expected);
        }
    }
}
