//! Why a cluster's clients cannot run containers.

use serde::{Deserialize, Serialize};

/// `cluster.json` has only the sentence. This beginning marks [`NoContainers::ProxyRefused`] there.
const PROXY_REFUSED: &str = "the engine has rejected the Docker proxy: ";

/// Each variant has the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(from = "String", into = "String")]
pub enum NoContainers {
    /// This kind of cluster never can.
    #[error("{0}")]
    Unsupported(String),
    /// Such a cluster should, but its proxy did not start.
    #[error("{PROXY_REFUSED}{0}")]
    ProxyRefused(String),
}

impl From<String> for NoContainers {
    fn from(stored: String) -> Self {
        match stored.strip_prefix(PROXY_REFUSED) {
            Some(why) => Self::ProxyRefused(why.to_owned()),
            None => Self::Unsupported(stored),
        }
    }
}

impl From<NoContainers> for String {
    fn from(why: NoContainers) -> Self {
        why.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_is_stored_as_a_sentence() {
        for (why, json) in [
            (NoContainers::Unsupported("a".to_owned()), r#""a""#),
            (
                NoContainers::ProxyRefused("a".to_owned()),
                r#""the engine has rejected the Docker proxy: a""#,
            ),
        ] {
            assert_eq!(serde_json::to_string(&why).unwrap(), json);
            assert_eq!(serde_json::from_str::<NoContainers>(json).unwrap(), why);
        }
    }
}
