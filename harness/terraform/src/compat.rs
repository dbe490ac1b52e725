//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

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

/// The old name of [`PlanJsonError`].
#[deprecated(note = "use `PlanJsonError`")]
pub type ToldError = PlanJsonError;

#[doc(hidden)]
pub use rehearse_hcl::eval::{self, EvalError};
#[doc(hidden)]
pub use rehearse_hcl::{Field, Number, Type, detail, functions, provenance, source, value};
