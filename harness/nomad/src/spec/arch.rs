//! Processor architectures.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A processor architecture, with Docker's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Arch {
    /// x86-64.
    Amd64,
    /// AArch64.
    Arm64,
    /// IBM Z.
    S390x,
}

impl Arch {
    /// Returns this machine's architecture; `None` if it is not supported.
    pub fn host() -> Option<Self> {
        match std::env::consts::ARCH {
            "x86_64" => Some(Self::Amd64),
            "aarch64" => Some(Self::Arm64),
            "s390x" => Some(Self::S390x),
            _ => None,
        }
    }

    /// Returns the platform for Docker, e.g. `linux/s390x`.
    pub fn platform(self) -> String {
        format!("linux/{self}")
    }
}

impl std::str::FromStr for Arch {
    type Err = ArchError;

    /// Accepts the names of Docker, the kernel and Rust.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "amd64" | "x86_64" => Ok(Self::Amd64),
            "arm64" | "aarch64" => Ok(Self::Arm64),
            "s390x" => Ok(Self::S390x),
            _ => Err(ArchError {
                text: text.to_owned(),
            }),
        }
    }
}

/// The text is not a supported architecture.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown architecture `{text}` (expected `amd64`, `arm64` or `s390x`)")]
pub struct ArchError {
    text: String,
}

impl fmt::Display for Arch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Amd64 => "amd64",
            Self::Arm64 => "arm64",
            Self::S390x => "s390x",
        })
    }
}
