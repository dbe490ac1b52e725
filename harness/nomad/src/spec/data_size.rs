//! The size of the file systems for agents' data, if it is fixed.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A size in whole MiB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct DataSize {
    mib: u64,
}

impl DataSize {
    /// The default for scenarios that need a fixed size. A client reports the free space to Nomad, and
    /// each group of a job uses 300 MB of it by default (`DefaultEphemeralDisk`).
    pub const USUAL: Self = Self { mib: 1024 };
    /// A smaller file system would be full from the start.
    const MIB_MIN: u64 = 64;
    /// A larger one does not fit into the memory of a machine.
    const MIB_MAX: u64 = 64 * 1024;

    /// Returns the size in bytes.
    pub fn bytes(self) -> u64 {
        self.mib << 20
    }
}

impl fmt::Display for DataSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.mib % 1024 {
            0 => write!(f, "{}GiB", self.mib / 1024),
            _ => write!(f, "{}MiB", self.mib),
        }
    }
}

impl From<DataSize> for String {
    fn from(size: DataSize) -> Self {
        size.to_string()
    }
}

impl FromStr for DataSize {
    type Err = DataSizeError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        for (unit, mib_per_unit) in [("GiB", 1024), ("MiB", 1)] {
            if let Some(digits) = text.strip_suffix(unit)
                && let Ok(number) = digits.parse::<u64>()
                && let Some(mib) = number.checked_mul(mib_per_unit)
                && (Self::MIB_MIN..=Self::MIB_MAX).contains(&mib)
            {
                return Ok(Self { mib });
            }
        }
        Err(DataSizeError {
            text: text.to_owned(),
        })
    }
}

impl TryFrom<String> for DataSize {
    type Error = DataSizeError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

/// The text is not a valid size.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{text}` is not a valid size (expected 64MiB to 64GiB, e.g. 1GiB)")]
pub struct DataSizeError {
    text: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_parsed_and_formatted() {
        for text in ["64MiB", "1GiB", "1500MiB", "64GiB"] {
            assert_eq!(text.parse::<DataSize>().unwrap().to_string(), text);
        }
        assert_eq!("2GiB".parse::<DataSize>().unwrap().bytes(), 2 << 30);
        assert_eq!("2048MiB".parse::<DataSize>().unwrap().to_string(), "2GiB");
        for wrong in [
            "",
            "1",
            "1 GiB",
            "63MiB",
            "65GiB",
            "1GB",
            "-1GiB",
            "18446744073709551615GiB",
        ] {
            let error = wrong.parse::<DataSize>().unwrap_err();
            assert!(error.to_string().contains("e.g. 1GiB"), "{error}");
        }
    }
}
