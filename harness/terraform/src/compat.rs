//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

use std::path::Path;

use crate::{PlanJsonError, TerraformConfiguration, read_plan_json};

/// The old name of [`read_plan_json`].
///
/// # Errors
///
/// As [`read_plan_json`].
#[deprecated(note = "use `read_plan_json`")]
pub fn read_told(path: &Path) -> Result<TerraformConfiguration, PlanJsonError> {
    read_plan_json(path)
}

/// The old name of [`PlanJsonError`].
#[deprecated(note = "use `PlanJsonError`")]
pub type ToldError = PlanJsonError;

#[doc(hidden)]
pub use rehearse_hcl::eval::{self, EvalError};
#[doc(hidden)]
pub use rehearse_hcl::{Field, Number, Type, detail, functions, provenance, source, value};

#[doc(hidden)]
pub use crate::{
    ConfigurationInput as Basis, InstanceKey as Key, TerraformConfiguration as Configuration,
    TerraformDiagnostic as Remark, TerraformVariable as Variable, UnevaluatedPart as Unevaluated,
    VariableInputs as Inputs, VersionRequirements as Requirements,
};

pub(crate) mod in_definition {
    #[doc(hidden)]
    pub use crate::definition::{DeclaredItem as Declared, ModuleDefinition as Definition};
}

pub(crate) mod in_resource {
    #[doc(hidden)]
    pub use crate::resource::{InstanceKey as Key, ResourceLifecycle as Lifecycle};
}

pub(crate) mod in_variables {
    #[doc(hidden)]
    pub use crate::variables::{
        RootVariables as Given, TerraformVariable as Variable, VariableInputs as Inputs,
    };
}
