//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

#[doc(hidden)]
pub use crate::BootOptions as Terms;

#[doc(hidden)]
pub use crate::{
    BootableMachine as Subject, BootedMachine as Booted, ScriptEnd as End, ScriptRun as Run,
    ShimCall as Call, ShimCallKind as Kind,
};
