//! Released functions that have another name now. Other aliases stand at their old paths.

use std::path::Path;

use crate::{Configuration, PlanJsonError, read_plan_json};

/// The old name of [`read_plan_json`].
///
/// # Errors
///
/// As [`read_plan_json`].
#[deprecated(note = "use `read_plan_json`")]
pub fn read_told(path: &Path) -> Result<Configuration, PlanJsonError> {
    read_plan_json(path)
}
