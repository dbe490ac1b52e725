//! Compares runs in a test.

use std::path::{Path, PathBuf};

use rehearse_compare::{Comparison, ComparisonSide, Gate, Tolerances};
use rehearse_nomad::exit::Exit;
use rehearse_scenario::report::Report;

use super::test_host::print;
use crate::Failure;

/// One side of [`compare`]: a [`Report`], or the path of a folder that `rehearse run --report` has written.
#[derive(Clone, Debug)]
pub struct Results(Option<PathBuf>);

impl From<&Report> for Results {
    fn from(report: &Report) -> Self {
        Self(report.evidence.as_ref().map(PathBuf::from))
    }
}

impl From<&Path> for Results {
    fn from(path: &Path) -> Self {
        Self(Some(path.to_owned()))
    }
}

impl From<&str> for Results {
    fn from(path: &str) -> Self {
        Path::new(path).into()
    }
}

impl Results {
    fn read(self) -> Result<ComparisonSide, Failure> {
        let folder = self.0.ok_or_else(|| {
            Failure::input("cannot compare a report that was not written to a directory")
        })?;
        ComparisonSide::read(&folder).map_err(Failure::input)
    }
}

/// Compares two runs, as `rehearse compare --gate` does.
///
/// # Errors
/// With the whole comparison, if a scenario has failed, if they differ in what the gate covers, or if a verdict or a
/// part of an inventory is missing.
pub fn compare(
    first: impl Into<Results>,
    second: impl Into<Results>,
    gate: Gate,
) -> Result<(), Failure> {
    let sides = [first.into().read()?, second.into().read()?];
    let outcome = Comparison::of(&sides, &Tolerances::default(), gate);
    let text = outcome.to_text();
    if outcome.exit() != Exit::Passed {
        return Err(Failure::not_passed(outcome.exit(), text));
    }
    print(&text);
    Ok(())
}
