//! A value with its place in the configuration.

use rehearse_hcl::source::Site;
use rehearse_hcl::value::Value;
use rehearse_terraform::Resource;
use serde::Serialize;

/// A value of a Terraform configuration: known, known only to AWS, or not set. A value that is set has its place.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "state")]
pub enum TerraformFact<T> {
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

impl<T> TerraformFact<T> {
    pub fn new(value: T, site: &Site) -> Self {
        let site = site.clone();
        Self::Known { value, site }
    }

    pub(super) fn unknown(expression: &str, site: &Site) -> Self {
        let (expression, site) = (expression.to_owned(), site.clone());
        Self::Unknown { expression, site }
    }

    /// Returns the other fact if this one is not set.
    pub(super) fn or_else(self, other: impl FnOnce() -> Self) -> Self {
        match self {
            Self::Absent => other(),
            own => own,
        }
    }

    /// Converts a field of a resource.
    pub(super) fn of(
        resource: &Resource,
        path: &str,
        convert: impl Fn(&Value) -> Option<T>,
    ) -> Self {
        Self::read(resource.field(path), &resource.site_of(path), convert)
    }

    /// Converts a value.
    pub(super) fn read(
        value: Option<&Value>,
        site: &Site,
        convert: impl Fn(&Value) -> Option<T>,
    ) -> Self {
        let Some(value) = value.filter(|value| **value != Value::Null) else {
            return Self::Absent;
        };
        match (convert(value), value.unknown("a part of it")) {
            (Some(value), _) => Self::new(value, site),
            (None, Some(unknown)) => Self::unknown(&unknown.expression, site),
            (None, None) => Self::unknown(&value.to_json().to_string(), site),
        }
    }

    /// Returns the value, if it is known.
    pub fn known(&self) -> Option<&T> {
        if let Self::Known { value, .. } = self {
            Some(value)
        } else {
            None
        }
    }

    /// Returns where it is set.
    pub fn site(&self) -> Option<&Site> {
        match self {
            Self::Known { site, .. } | Self::Unknown { site, .. } => Some(site),
            Self::Absent => None,
        }
    }
}

impl TerraformFact<String> {
    pub(super) fn text(value: Option<&Value>, site: &Site) -> Self {
        Self::read(value, site, Value::to_text)
    }

    /// Returns whether it is known to be this word.
    pub fn is(&self, word: &str) -> bool {
        self.known().is_some_and(|value| value == word)
    }

    pub fn known_or(&self, default: &str) -> String {
        self.known().map_or(default, String::as_str).to_owned()
    }
}

impl<T: std::fmt::Display> std::fmt::Display for TerraformFact<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Known { value, .. } => write!(f, "{value}"),
            Self::Unknown { expression, .. } => write!(f, "<{expression}>"),
            Self::Absent => f.write_str("-"),
        }
    }
}
