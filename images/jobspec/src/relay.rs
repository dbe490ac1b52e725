//! The answers of a cluster's relay, for the relay and for its callers.

/// The secret is right.
pub const HELLO: u8 = b'.';
pub const CONNECTED: u8 = b'+';
/// The task did not accept the connection.
pub const FAILED: u8 = b'-';
/// The address is not in the cluster.
pub const REFUSED: u8 = b'!';
