//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

#[doc(hidden)]
pub use rehearse_hcl::{
    nearest, percent_encode, text as hcl_text, without_mark, without_templates,
};

pub(crate) mod in_jobspec {
    #[doc(hidden)]
    pub use rehearse_hcl::duration;
}
