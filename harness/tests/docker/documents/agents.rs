//! The agents on which the commands in the documentation run: real Nomad, whose output the documentation shows, or
//! simulated ones.

use std::borrow::Cow;
use std::fmt;
use std::path::PathBuf;

use regex::Regex;
use semver::Version;

use super::page::Step;
use crate::needs::find;

/// The agents of a session.
pub enum Agents {
    /// Simulated ones. `time_scale` makes their timers run faster; with 1 they take as long as Nomad.
    Simulated { time_scale: u32 },
    /// Real Nomad.
    Nomad { binary: PathBuf, version: Version },
}

impl Agents {
    /// Returns the Nomad in `REHEARSE_NOMAD_BINARY`.
    pub fn nomad() -> Self {
        let binary = std::fs::canonicalize(find::nomad().unwrap());
        let binary = binary.expect("REHEARSE_NOMAD_BINARY names a file");
        let output = std::process::Command::new(&binary).arg("version").output();
        let text = output.expect("REHEARSE_NOMAD_BINARY can be run").stdout;
        let text = String::from_utf8_lossy(&text);
        let version = text.strip_prefix("Nomad v").and_then(|rest| {
            let word = rest.split_whitespace().next()?;
            Version::parse(word).ok()
        });
        let version =
            version.unwrap_or_else(|| panic!("`{}` is no Nomad: {text}", binary.display()));
        Self::Nomad { binary, version }
    }

    pub fn are_nomad(&self) -> bool {
        matches!(self, Self::Nomad { .. })
    }

    /// Returns the path of the command `nomad` for this session, if there is one.
    pub fn command(&self) -> Option<PathBuf> {
        match self {
            Self::Simulated { .. } => find::nomad().ok(),
            Self::Nomad { binary, .. } => Some(binary.clone()),
        }
    }

    /// Returns the variables that make `rehearse` use these agents.
    pub fn environment(&self) -> [(&'static str, String); 2] {
        match self {
            Self::Simulated { time_scale } => [
                ("REHEARSE_ENGINE", "simulator".to_owned()),
                ("REHEARSE_TIME_SCALE", time_scale.to_string()),
            ],
            Self::Nomad { binary, .. } => [
                ("REHEARSE_ENGINE", "binary".to_owned()),
                ("REHEARSE_NOMAD_BINARY", binary.display().to_string()),
            ],
        }
    }

    /// Returns the reason if a command cannot run on these agents.
    pub fn cannot_run(&self, step: &Step) -> Option<String> {
        let Self::Nomad { version, .. } = self else {
            return None;
        };
        let from = step.from.as_ref().filter(|from| version < from)?;
        Some(format!("Nomad {}.{} or later", from.major, from.minor))
    }

    /// Removes notes about the version of real Nomad, which the documentation does not show.
    pub fn without_notes<'t>(&self, text: &'t str) -> Cow<'t, str> {
        if !self.are_nomad() {
            return text.into();
        }
        let is_note = |line: &str| {
            let starts = ["note: Nomad ", "note: avoid Nomad ", "note: rehearse has "];
            starts.iter().any(|start| line.starts_with(start))
        };
        let lines = text.split_inclusive('\n');
        lines.filter(|line| !is_note(line)).collect()
    }

    /// Returns patterns for the engine's names in the documentation, with the names that these agents have.
    pub fn replacements(&self) -> Vec<(Regex, String)> {
        let (long_name, short_name) = match self {
            Self::Simulated { .. } => ("SIMULATED agent …".to_owned(), "SIMULATED …".to_owned()),
            Self::Nomad { version, .. } => (
                format!("Nomad {version} (binary)"),
                format!("nomad {version}"),
            ),
        };
        let pairs = [
            (r"Nomad [0-9.]+ \(binary\)", long_name),
            (r"^nomad [0-9.]+", short_name),
        ];
        pairs
            .map(|(pattern, by)| (Regex::new(pattern).expect("a constant"), by))
            .into()
    }
}

impl fmt::Display for Agents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Simulated { .. } => f.write_str("simulated agents"),
            Self::Nomad { version, .. } => write!(f, "Nomad {version}"),
        }
    }
}
