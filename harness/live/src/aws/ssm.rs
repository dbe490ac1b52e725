//! Runs commands on machines with Systems Manager.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{AwsClient, AwsError};

/// The only action that has another effect if it is sent twice.
pub(super) const SEND_COMMAND: &str = "SendCommand";

/// The state of a Systems Manager command on one machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SsmInvocation {
    /// `Pending`, `InProgress`, `Success`, `Failed`, `TimedOut`, ...
    pub status: String,
    /// The exit code of the script; -1 while it is running.
    pub code: i64,
    /// The beginning of its standard output (24,000 characters).
    pub output: String,
    /// The beginning of its standard error.
    pub errors: String,
}

impl SsmInvocation {
    /// Returns whether it has ended, successfully or not.
    pub(crate) fn is_over(&self) -> bool {
        !["Pending", "InProgress", "Delayed", "Cancelling"].contains(&self.status.as_str())
    }
}

impl AwsClient {
    /// Returns which of these machines Systems Manager can reach now.
    pub(crate) async fn reached_by_ssm(
        &self,
        ids: &[String],
    ) -> Result<BTreeSet<String>, AwsError> {
        /// The limit of AWS for the values of a filter.
        const IDS_MAX: usize = 100;
        let mut online = BTreeSet::new();
        for some in ids.chunks(IDS_MAX) {
            online.extend(self.online_of(some).await?);
        }
        Ok(online)
    }

    async fn online_of(&self, ids: &[String]) -> Result<BTreeSet<String>, AwsError> {
        let filter = json!([{ "Key": "InstanceIds", "Values": ids }]);
        let mut body = json!({ "Filters": filter, "MaxResults": 50 });
        let mut online = BTreeSet::new();
        loop {
            let page = self.json("DescribeInstanceInformation", &body).await?;
            let listed = page["InstanceInformationList"].as_array();
            let up = listed
                .into_iter()
                .flatten()
                .filter(|instance| instance["PingStatus"] == "Online")
                .filter_map(|instance| instance["InstanceId"].as_str());
            online.extend(up.map(str::to_owned));
            match page["NextToken"].as_str() {
                Some(token) if !token.is_empty() => body["NextToken"] = token.into(),
                _ => return Ok(online),
            }
        }
    }

    /// Runs a shell script as root on a machine. Returns the ID of the command.
    pub(crate) async fn send_command(
        &self,
        id: &str,
        script: &str,
        seconds: u64,
    ) -> Result<String, AwsError> {
        self.send_to_all(&[id], script, seconds).await
    }

    /// Asks Systems Manager not to deliver a command any more. AWS does not promise that this works.
    pub(crate) async fn cancel_command(&self, command: &str) -> Result<(), AwsError> {
        self.json("CancelCommand", &json!({ "CommandId": command }))
            .await
            .map(drop)
    }

    /// Like [`AwsClient::send_command`], for up to 50 machines.
    pub(crate) async fn send_to_all(
        &self,
        ids: &[&str],
        script: &str,
        seconds: u64,
    ) -> Result<String, AwsError> {
        let body = json!({
            "InstanceIds": ids,
            "DocumentName": "AWS-RunShellScript",
            "Comment": "rehearse",
            // By default, one machine's failure keeps the command from those that have not got it yet.
            "MaxErrors": "100%",
            // The minimum. AWS tries to deliver the command for this time plus `executionTimeout`.
            "TimeoutSeconds": 30,
            "Parameters": {
                "commands": script.lines().collect::<Vec<_>>(),
                "executionTimeout": [seconds.to_string()],
            },
        });
        let answer = self.json(SEND_COMMAND, &body).await?;
        let command = answer["Command"]["CommandId"].as_str();
        command
            .map(str::to_owned)
            .ok_or_else(|| AwsError::unreadable(SEND_COMMAND, "no `CommandId`"))
    }

    /// Returns the state of a command; `None` if Systems Manager does not know it yet.
    pub(crate) async fn command(
        &self,
        command: &str,
        id: &str,
    ) -> Result<Option<SsmInvocation>, AwsError> {
        let body = json!({ "CommandId": command, "InstanceId": id });
        match self.json("GetCommandInvocation", &body).await {
            Ok(answer) => Ok(Some(invocation(&answer))),
            Err(error) if error.code() == Some("InvocationDoesNotExist") => Ok(None),
            Err(error) => Err(error),
        }
    }
}

fn invocation(answer: &Value) -> SsmInvocation {
    let text = |key: &str| answer[key].as_str().unwrap_or_default().to_owned();
    SsmInvocation {
        status: text("Status"),
        code: answer["ResponseCode"].as_i64().unwrap_or(-1),
        output: text("StandardOutputContent"),
        errors: text("StandardErrorContent"),
    }
}
