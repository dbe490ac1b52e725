//! What the user sees.

pub mod browser;
pub mod lists;
pub mod output;
mod paint;
pub mod terminal;
pub mod view;
mod wrapping;
