//! The command line as a whole: its defaults, its checks and its help.

pub mod demonstration;
#[cfg(test)]
mod documented;
pub mod effect;
mod examples;
pub mod help;
pub mod hints;
#[cfg(test)]
mod reference;
pub mod repeat;
pub mod secrets;
pub mod settings;
pub mod stored_secrets;
pub mod tips;
