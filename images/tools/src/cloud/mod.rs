//! `cloud`: answers the agents of an adopted cluster in place of AWS, so that real Nomad can join with
//! `provider=aws ...` as on AWS. It has the instance metadata service (`imds`) and EC2's
//! `DescribeInstances` (`ec2`) for the machines of one configuration file. The simulated agent uses
//! them through `join`, which works like go-discover.
//!
//! `cloud serve FOLDER` listens on port 80 of the metadata service's address and on port 443.
//! `cloud can PROGRAM` prints whether an agent program contains go-discover's `aws`.
//!
//! Differences from AWS: all machines are always `running`, results are not split into pages, and
//! request times are not checked.

mod ec2;
mod endpoint;
mod imds;
mod join;
mod serve;
pub mod sign;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use rehearse_jobspec::version;
use semver::Version;
use serde::{Deserialize, Serialize};

use crate::plant::{self, Plant};

pub use endpoint::Endpoint;
pub use join::{ArgumentsError, Discovery, JoinError, arguments};
pub use serve::{Answer, AwsRequest, Responder};

/// The address of the metadata service on all EC2 machines (AWS, "Access instance metadata").
pub const METADATA: Ipv4Addr = Ipv4Addr::new(169, 254, 169, 254);

/// A file in the folder of `cloud serve`: the machines. The other files are its certificate for EC2's
/// names, and the key.
pub const MACHINES_FILE: &str = "machines.json";
/// See [`MACHINES_FILE`].
pub const CERTIFICATE_FILE: &str = "ec2.pem";
/// See [`MACHINES_FILE`].
pub const KEY_FILE: &str = "ec2-key.pem";
/// The certificate's authority.
pub const AUTHORITY_FILE: &str = "ca.pem";

/// The beginning of all log messages of go-discover's `aws`. All programs that include it contain this
/// text.
const LOG_PREFIX: &str = "discover-aws: ";

/// The reported account ID, which does not exist on AWS.
const ACCOUNT: &str = "000000000000";

/// From this version on, agents still search for servers after an error of a cloud (`command/agent/retry_join.go`).
const SEARCHES_ON: Version = Version::new(1, 9, 4);

/// Returns whether an agent stops asking a cloud after its first error.
pub fn gives_up() -> bool {
    version::followed() < SEARCHES_ON || plant::is(Plant::SearchGivenUp)
}

/// The configuration of `cloud serve`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cloud {
    /// The machines' region. Other regions are empty.
    pub region: String,
    pub machines: Vec<Machine>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    /// Its agent's name.
    pub name: String,
    /// Its address in the network.
    pub address: Ipv4Addr,
    /// Its address for requests to the metadata service, which identifies the machine there.
    pub link_local: Ipv4Addr,
    /// `t3.small`.
    pub instance_type: String,
    /// `ami-...`.
    pub image: String,
    /// `us-east-2a`.
    pub zone: String,
    /// `x86_64` or `arm64`.
    pub architecture: String,
    pub tags: BTreeMap<String, String>,
    /// Whether its metadata service is enabled (`http_endpoint`).
    pub metadata: bool,
    /// Whether its metadata service requires a token, as in version 2 (`http_tokens`).
    pub tokens: bool,
    /// Whether its metadata service returns its tags (`instance_metadata_tags`).
    #[serde(default)]
    pub shows_tags: bool,
    /// The role of its instance profile.
    pub role: Option<String>,
    /// Whether the role may call `ec2:DescribeInstances`.
    pub may_describe: bool,
}

impl Machine {
    /// Returns its ID, which is derived from its name.
    pub fn id(&self) -> String {
        aws_id("i", &self.name)
    }
}

/// Returns an ID in AWS's format: a prefix and 17 hexadecimal digits.
fn aws_id(prefix: &str, name: &str) -> String {
    use sha2::Digest as _;
    let digest = sha2::Sha256::digest(format!("{prefix} {name}"));
    format!("{prefix}-{}", &hex::encode(digest)[..17])
}

/// Why the command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CloudError {
    #[error("expected `cloud serve FOLDER` or `cloud can PROGRAM`, not `cloud {0}`")]
    Usage(String),
    #[error("cannot read `{}`: {source}", .path.display())]
    Read {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("`{}` is not a list of machines: {source}", .path.display())]
    Machines {
        path: PathBuf,
        source: serde_json::Error,
    },
    #[error("there is no program `{0}` on PATH")]
    NoProgram(String),
    #[error(transparent)]
    Tls(#[from] crate::connection::TlsError),
    #[error("{problem}: {source}")]
    Listen {
        problem: crate::connection::ListenerError,
        source: std::io::Error,
    },
    #[error("no runtime: {0}")]
    Runtime(std::io::Error),
}

/// Runs the command. `args` are the arguments after `cloud`.
pub(crate) fn run(args: &[String]) -> ExitCode {
    let words: Vec<&str> = args.iter().map(String::as_str).collect();
    let outcome = match words.as_slice() {
        ["serve", folder] => serve::serve(Path::new(folder)),
        ["can", program] => can(program, std::env::var_os("PATH").as_deref()),
        _ => Err(CloudError::Usage(args.join(" "))),
    };
    crate::tools::report(outcome)
}

/// Returns `yes` if the program contains the text that go-discover's `aws` logs.
fn can(program: &str, path: Option<&std::ffi::OsStr>) -> Result<String, CloudError> {
    let found = if program.contains('/') {
        Some(PathBuf::from(program))
    } else {
        let folders = path.map(|path| std::env::split_paths(path).collect::<Vec<_>>());
        let mut files = folders
            .unwrap_or_default()
            .into_iter()
            .map(|folder| folder.join(program));
        files.find(|file| file.is_file())
    };
    let file = found.ok_or_else(|| CloudError::NoProgram(program.to_owned()))?;
    let has = contains(&file, LOG_PREFIX.as_bytes()).map_err(|source| CloudError::Read {
        path: file.clone(),
        source,
    })?;
    Ok(if has { "yes\n" } else { "no\n" }.to_owned())
}

/// Returns whether a file contains a text. It is read in parts, because programs have a hundred
/// megabytes.
fn contains(file: &Path, text: &[u8]) -> std::io::Result<bool> {
    use std::io::Read as _;
    let mut file = std::fs::File::open(file)?;
    let mut buffer = vec![0; 1 << 20];
    let mut kept = 0;
    loop {
        let read = file.read(&mut buffer[kept..])?;
        if read == 0 {
            return Ok(false);
        }
        let length = kept + read;
        let first = text[0];
        let mut rest = &buffer[..length];
        while let Some(at) = rest.iter().position(|byte| *byte == first) {
            if rest[at..].starts_with(text) {
                return Ok(true);
            }
            rest = &rest[at + 1..];
        }
        // The text may be split between two parts.
        kept = length.min(text.len() - 1);
        buffer.copy_within(length - kept..length, 0);
    }
}

#[cfg(test)]
mod tests;
