//! The statuses of Nomad's objects.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Defines an enum that is read and written as Nomad's words.
macro_rules! status {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
        #[serde(from = "String", into = "String")]
        #[non_exhaustive]
        pub enum $name {
            $($(#[$variant_doc])* $variant,)+
            /// A word of another version of Nomad. It is empty if the response has no status.
            Other(String),
        }

        impl $name {
            /// Returns Nomad's word.
            pub fn as_str(&self) -> &str {
                match self {
                    $(Self::$variant => $word,)+
                    Self::Other(word) => word,
                }
            }
        }

        impl From<String> for $name {
            fn from(word: String) -> Self {
                match word.as_str() {
                    $($word => Self::$variant,)+
                    _ => Self::Other(word),
                }
            }
        }

        impl From<$name> for String {
            fn from(status: $name) -> Self {
                status.as_str().to_owned()
            }
        }

        impl Default for $name {
            fn default() -> Self {
                Self::Other(String::new())
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.as_str())
            }
        }
    };
}

status! {
    /// The status of an allocation, as its client reports it.
    ClientStatus {
        Pending = "pending",
        Running = "running",
        Complete = "complete",
        Failed = "failed",
        Lost = "lost",
        /// Its client is disconnected.
        Unknown = "unknown",
        /// Not a status of Nomad: the servers still list it as running, but a fault has ended its tasks with their
        /// client.
        EndedWithClient = "ended with its client",
    }
}

impl ClientStatus {
    /// Returns whether the allocation runs, or is about to.
    pub fn is_active(&self) -> bool {
        matches!(self, Self::Pending | Self::Running)
    }

    /// Returns whether Nomad considers the allocation as ended.
    pub fn is_terminal(&self) -> bool {
        matches!(self, Self::Complete | Self::Failed | Self::Lost)
    }
}

status! {
    /// The status that the servers want for an allocation.
    DesiredStatus {
        Run = "run",
        Stop = "stop",
        Evict = "evict",
    }
}

status! {
    /// The status of a task.
    TaskStatus {
        Pending = "pending",
        Running = "running",
        Dead = "dead",
    }
}

status! {
    /// The status of a job.
    JobStatus {
        Pending = "pending",
        Running = "running",
        Dead = "dead",
    }
}

status! {
    /// The status of a deployment.
    DeploymentStatus {
        Initializing = "initializing",
        Pending = "pending",
        Running = "running",
        Paused = "paused",
        Blocked = "blocked",
        Unblocking = "unblocking",
        Successful = "successful",
        Failed = "failed",
        Cancelled = "cancelled",
    }
}

impl DeploymentStatus {
    /// Returns whether the deployment has ended.
    pub fn is_terminal(&self) -> bool {
        matches!(self, Self::Successful | Self::Failed | Self::Cancelled)
    }
}

status! {
    /// The status of an evaluation.
    EvalStatus {
        Pending = "pending",
        Blocked = "blocked",
        Complete = "complete",
        Failed = "failed",
        Canceled = "canceled",
    }
}

status! {
    /// The status of a node.
    NodeStatus {
        Initializing = "initializing",
        Ready = "ready",
        Down = "down",
        Disconnected = "disconnected",
    }
}

status! {
    /// Whether the scheduler may place allocations on a node.
    Eligibility {
        Eligible = "eligible",
        Ineligible = "ineligible",
    }
}

status! {
    /// The status of a server in the gossip pool.
    MemberStatus {
        Alive = "alive",
        Leaving = "leaving",
        Left = "left",
        Failed = "failed",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_status_keeps_its_word_even_if_it_is_not_known() {
        let words = json!(["ready", "sleeping"]);

        let read: Vec<NodeStatus> = serde_json::from_value(words.clone()).unwrap();

        let unknown = NodeStatus::Other("sleeping".to_owned());
        assert_eq!(read, [NodeStatus::Ready, unknown]);
        assert_eq!(json!(read), words);
    }
}
