//! A value with its place in the configuration.

use serde::Serialize;

use crate::terraform::source::Site;
use crate::terraform::value::Value;

/// A value of the configuration, with its place.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum Fact<T> {
    Known {
        value: T,
        /// Where it is set.
        site: Site,
    },
    /// It is set, but only AWS knows the value.
    Unknown {
        /// The expression in the configuration.
        expression: String,
        /// Where it is set.
        site: Site,
    },
    /// It is not set, so the default of AWS or of the provider applies.
    Absent,
}

impl<T> Fact<T> {
    /// Converts a value.
    pub(super) fn read(
        value: Option<&Value>,
        site: &Site,
        convert: impl Fn(&Value) -> Option<T>,
    ) -> Self {
        match value {
            None | Some(Value::Null) => Self::Absent,
            Some(value) => match convert(value) {
                Some(value) => Self::Known {
                    value,
                    site: site.clone(),
                },
                None => {
                    let expression = value
                        .unknown("a part of it")
                        .map_or_else(|| value.to_json().to_string(), |unknown| unknown.expression);
                    Self::Unknown {
                        expression,
                        site: site.clone(),
                    }
                }
            },
        }
    }

    /// Returns the value, if it is known.
    #[must_use]
    pub fn known(&self) -> Option<&T> {
        if let Self::Known { value, .. } = self {
            Some(value)
        } else {
            None
        }
    }

    /// Returns where it is set.
    #[must_use]
    pub fn site(&self) -> Option<&Site> {
        match self {
            Self::Known { site, .. } | Self::Unknown { site, .. } => Some(site),
            Self::Absent => None,
        }
    }
}

impl Fact<String> {
    pub(super) fn text(value: Option<&Value>, site: &Site) -> Self {
        Self::read(value, site, Value::to_text)
    }
}

impl<T: std::fmt::Display> std::fmt::Display for Fact<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Known { value, .. } => write!(f, "{value}"),
            Self::Unknown { expression, .. } => write!(f, "<{expression}>"),
            Self::Absent => f.write_str("-"),
        }
    }
}
