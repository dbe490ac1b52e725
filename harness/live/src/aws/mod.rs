//! A small client for AWS, with the few calls to EC2, Systems Manager and STS that a live cluster
//! needs. It signs the requests itself (Signature Version 4). Calls that are throttled or fail on AWS's
//! side are repeated with growing pauses, up to a limit.
//!
//! AWS's own SDK is not used, because building its EC2 crate takes nine minutes and eight gigabytes.
//!
//! Not supported: FIPS and dual-stack endpoints.

mod credentials;
mod ec2;
mod error;
mod hazards;
mod shared_files;
mod ssm;
mod sts;
#[cfg(test)]
mod tests;
mod wire;

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_nomad::environment::AwsEnvironment;
use rehearse_nomad::poll;
use rehearse_tools::cloud::sign;

pub use credentials::{Credentials, CredentialsError};
pub use ec2::{Ec2Instance, InstanceState};
pub(crate) use ec2::{GROUP_TAG, STOPPED_TAG};
pub use error::AwsError;
pub(crate) use shared_files::region;
pub use ssm::SsmInvocation;
pub use sts::Caller;

use wire::{AwsResponse, Wire};

/// A service of AWS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Groups of machines.
    AutoScaling,
    /// Machines.
    Ec2,
    /// Commands on machines.
    Ssm,
    /// Identities.
    Sts,
}

impl Service {
    /// Returns its name in addresses and signatures.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::AutoScaling => "autoscaling",
            Self::Ec2 => "ec2",
            Self::Ssm => "ssm",
            Self::Sts => "sts",
        }
    }
}

/// How many times a call is tried after temporary errors, and with which pauses.
#[derive(Clone, Copy, Debug)]
pub struct AwsRetryPolicy {
    /// The maximum number of attempts.
    pub attempts: u32,
    /// The first pause. Each further one is up to twice as long.
    pub pause: Duration,
    /// The longest pause.
    pub longest: Duration,
}

impl Default for AwsRetryPolicy {
    /// AWS's own tools make 3 attempts, or more in their adaptive mode. EC2 allows new requests within
    /// seconds.
    fn default() -> Self {
        Self {
            attempts: 8,
            pause: Duration::from_millis(250),
            longest: Duration::from_secs(8),
        }
    }
}

/// The domains of AWS's other partitions, by the prefixes of their regions.
const PARTITIONS: &[(&str, &str)] = &[
    ("cn-", "amazonaws.com.cn"),
    ("eusc-", "amazonaws.eu"),
    ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"),
    ("us-isof-", "csp.hci.ic.gov"),
    ("eu-isoe-", "cloud.adc-e.uk"),
];

fn domain(region: &str) -> &'static str {
    let mut partitions = PARTITIONS.iter();
    let found = partitions.find(|(begin, _)| region.starts_with(begin));
    found.map_or("amazonaws.com", |(_, domain)| domain)
}

/// A client for AWS in one region.
pub struct AwsClient {
    wire: Wire,
    environment: AwsEnvironment,
    /// The addresses of services from the profile. The key `""` is for all others.
    configured: BTreeMap<String, String>,
    region: String,
    patience: AwsRetryPolicy,
    credentials: tokio::sync::Mutex<Option<Credentials>>,
}

impl std::fmt::Debug for AwsClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Aws")
            .field("region", &self.region)
            .finish_non_exhaustive()
    }
}

impl AwsClient {
    /// Creates a client. It does not connect yet.
    pub fn new(
        environment: &AwsEnvironment,
        region: &str,
        patience: AwsRetryPolicy,
    ) -> Result<Self, AwsError> {
        let attempts = environment.max_attempts.unwrap_or(patience.attempts);
        Ok(Self {
            wire: Wire::new(environment)?,
            environment: environment.clone(),
            configured: shared_files::endpoints(environment)?,
            region: region.to_owned(),
            patience: AwsRetryPolicy {
                attempts,
                ..patience
            },
            credentials: tokio::sync::Mutex::default(),
        })
    }

    pub(crate) fn region(&self) -> &str {
        &self.region
    }

    /// Returns the address of a service.
    pub(crate) fn endpoint(&self, service: Service) -> String {
        let word = service.word();
        let given = self.environment.endpoints.get(word);
        let given = given.or(self.environment.endpoint.as_ref());
        let given = given.or_else(|| self.configured.get(word));
        match given.or_else(|| self.configured.get("")) {
            Some(url) => url.trim_end_matches('/').to_owned(),
            None => format!("https://{word}.{}.{}", self.region, domain(&self.region)),
        }
    }

    /// Returns the credentials. They are stored, and read again when they are about to expire.
    async fn credentials(&self) -> Result<Credentials, AwsError> {
        let mut stored = self.credentials.lock().await;
        if let Some(credentials) = stored.as_ref().filter(|stored| !stored.expires_soon()) {
            return Ok(credentials.clone());
        }
        let found = credentials::find(&self.environment, &self.wire).await?;
        *stored = Some(found.clone());
        Ok(found)
    }

    async fn ec2(&self, action: &str, parameters: &[(String, String)]) -> Result<String, AwsError> {
        self.query(Service::Ec2, "2016-11-15", action, parameters)
            .await
    }

    /// Calls a service with the Query protocol (all but SSM), and returns the XML reply.
    async fn query(
        &self,
        service: Service,
        version: &str,
        action: &str,
        parameters: &[(String, String)],
    ) -> Result<String, AwsError> {
        let head = [("Action", action), ("Version", version)];
        let head = head.map(|(key, value)| (key.to_owned(), value.to_owned()));
        let body = head
            .iter()
            .chain(parameters)
            .map(|(key, value)| format!("{}={}", sign::escaped(key), sign::escaped(value)))
            .collect::<Vec<_>>()
            .join("&");
        let form = "application/x-www-form-urlencoded; charset=utf-8";
        let headers = [("content-type", form.to_owned())];
        self.call(service, action, &headers, &body).await
    }

    /// Calls Systems Manager, and returns the JSON reply.
    async fn json(
        &self,
        action: &str,
        body: &serde_json::Value,
    ) -> Result<serde_json::Value, AwsError> {
        let headers = [
            ("content-type", "application/x-amz-json-1.1".to_owned()),
            ("x-amz-target", format!("AmazonSSM.{action}")),
        ];
        let text = self
            .call(Service::Ssm, action, &headers, &body.to_string())
            .await?;
        serde_json::from_str(&text).map_err(|error| AwsError::unreadable(action, error))
    }

    /// Signs and sends a request until there is a final answer.
    async fn call(
        &self,
        service: Service,
        action: &str,
        headers: &[(&'static str, String)],
        body: &str,
    ) -> Result<String, AwsError> {
        let endpoint = self.endpoint(service);
        let mut pause = self.patience.pause;
        let mut tries = 0;
        let mut renewed = false;
        loop {
            tries += 1;
            let credentials = self.credentials().await?;
            let answered = self
                .wire
                .post(
                    &endpoint,
                    service.word(),
                    &self.region,
                    &credentials,
                    headers,
                    body,
                )
                .await;
            let error = match answered {
                Ok(AwsResponse { status, text }) if (200..300).contains(&status) => {
                    return Ok(text);
                }
                Ok(answer) => self.refusal(service, action, &answer, tries),
                Err(reason) => AwsError::Unreachable {
                    action: action.to_owned(),
                    endpoint: endpoint.clone(),
                    reason,
                    tries,
                },
            };
            // Another process may have renewed the credentials in the shared files, which do not
            // contain an expiry time.
            if error.is_of_ended_credentials() && !renewed {
                renewed = true;
                *self.credentials.lock().await = None;
                if self.credentials().await?.session_token != credentials.session_token {
                    continue;
                }
            }
            // If the answer was lost, the command may be running already.
            let was_refused = matches!(error, AwsError::Refused { status: ..500, .. });
            let may_repeat = was_refused || action != ssm::SEND_COMMAND;
            if !error.is_passing() || !may_repeat || tries >= self.patience.attempts {
                return Err(error);
            }
            tracing::debug!(%error, "trying again");
            // Pauses differ randomly, so that several clients do not repeat their calls at the same
            // time.
            let factor = 0.5 + rand::random::<f64>() / 2.0;
            poll::rest(pause.mul_f64(factor)).await;
            pause = (pause * 2).min(self.patience.longest);
        }
    }

    fn refusal(
        &self,
        service: Service,
        action: &str,
        answer: &AwsResponse,
        tries: u32,
    ) -> AwsError {
        let (code, message) = error::code_and_message(answer);
        AwsError::Refused {
            service,
            action: action.to_owned(),
            region: self.region.clone(),
            status: answer.status,
            code,
            message,
            tries,
        }
    }
}
