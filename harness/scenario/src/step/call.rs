//! Calls the HTTP API with or without a valid token and certificate, and checks the answer, e.g. that
//! unauthorized requests are refused.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use rehearse_nomad::causes::with_causes;
use rehearse_nomad::client::{Api, Exchange, Token};
use rehearse_nomad::directory::AgentWithApi;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::poll::PollOutcome;
use rehearse_nomad::spec::Role;
use rehearse_nomad::target::CertificateKind;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::error::NOT_IMPLEMENTED;
use super::time_scale::RunTimes;
use super::write::{Resend, write};
use super::{
    Action, ParsedStepBlock, Step, StepContext, StepError, StepLimit, StepSyntax, json_path, saved,
};
use crate::failure_kind::StepFailureKind;
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::pick::{AgentSelector, agent_names};

/// How long to retry until the reason of a refusal by TLS arrives: the server closes the connection, and the
/// client may see that first.
const REFUSED_WITHIN: Duration = Duration::from_secs(10);
/// On a busy machine, the limit of a read without `within`: earlier steps may not have had their effect yet.
const READ_WITHIN: Duration = Duration::from_secs(1);
const INTERVAL: Duration = Duration::from_millis(200);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "call",
    topic: Topic::Checks,
    about: "calls the HTTP API of an agent and checks the response; tries once, unless `within` is given",
    args: &[
        ArgumentSyntax::required(
            "path",
            ArgumentType::Text,
            "the path, e.g. `/v1/jobs?prefix=w`",
        ),
        ArgumentSyntax::optional(
            "method",
            ArgumentType::Choice(&["GET", "PUT", "POST", "DELETE"]),
            "default: `\"GET\"`",
        ),
        ArgumentSyntax::optional("body", ArgumentType::Json, "the JSON to send"),
        ArgumentSyntax::optional(
            "at",
            ArgumentType::Agents,
            "which agent; default: the first server without an active fault",
        ),
        ArgumentSyntax::optional(
            "token",
            ArgumentType::Choice(&["management", "none", "unknown", "revoked", "global"]),
            "which ACL token to send: the cluster's management token, none, one that never existed, \
             one that was deleted, or a temporary one for all regions; default: `\"management\"`",
        ),
        ArgumentSyntax::optional(
            "certificate",
            ArgumentType::Choice(&["own", "none", "foreign", "expired", "other-region"]),
            "which certificate to present: the cluster's, none, one from another CA, an expired \
             one, or one for another region; default: `\"own\"`",
        ),
        ArgumentSyntax::optional(
            "status",
            ArgumentType::Count,
            "the HTTP status that the response must have; default: 200",
        ),
        ArgumentSyntax::optional(
            "refused",
            ArgumentType::Flag,
            "`true`: the TLS handshake must be rejected",
        ),
        ArgumentSyntax::optional(
            "contains",
            ArgumentType::Text,
            "text that the response must contain",
        ),
        ArgumentSyntax::optional(
            "check",
            ArgumentType::Paths,
            "values that the JSON response must have, by path",
        ),
        ArgumentSyntax::optional(
            "within",
            ArgumentType::Duration,
            "tries again for this long",
        ),
        ArgumentSyntax::optional(
            "save",
            ArgumentType::Texts,
            "names for values of the response, e.g. `{ id = \"[0].ID\" }`. Later `call` and `exec` steps use them as texts: `saved.id`",
        ),
    ],
    example: r#"call {
  path  = "/v1/operator/raft/configuration"
  check = { "Servers[*].Voter" = true }
}"#,
    build,
    ..StepSyntax::USUAL
};

/// The token to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TokenSent {
    /// The cluster's management token.
    Management,
    /// No token.
    None,
    /// A token that does not exist.
    Unknown,
    /// A token that was created and then deleted.
    Revoked,
    /// A global token, created in the first region.
    Global,
}

/// The client certificate to use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClientCertificateChoice {
    /// The certificate that the cluster's authority signed for this program.
    Own,
    /// No certificate.
    None,
    /// A certificate of another authority.
    Foreign,
    Expired,
    /// A certificate of the cluster's authority for another region.
    OtherRegion,
}

/// A call of the HTTP API, with the expected answer.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ApiCallStep {
    /// `GET`, `PUT`, `POST` or `DELETE`.
    pub method: String,
    /// The path with its query, e.g. `/v1/jobs`.
    pub path: String,
    /// The request's body.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub body: Option<Value>,
    /// The agent to call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<AgentSelector>,
    /// The token to send.
    pub token: TokenSent,
    /// The client certificate to use.
    pub certificate: ClientCertificateChoice,
    /// The expected HTTP status; `None` if TLS should refuse the connection.
    pub status: Option<u16>,
    /// A text that the answer must contain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contains: Option<String>,
    /// Paths in the JSON answer, with the values that are expected there.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub check: BTreeMap<String, Value>,
    /// How long to retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Duration>,
    /// Names for values of the answer that later steps use, and their paths.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub save: BTreeMap<String, String>,
}

impl fmt::Display for ApiCallStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{} {}`", self.method, self.path)?;
        if let Some(at) = &self.at {
            write!(f, " at {at}")?;
        }
        match self.token {
            TokenSent::Management => {}
            TokenSent::None => f.write_str(" without a token")?,
            TokenSent::Unknown => f.write_str(" with an unknown token")?,
            TokenSent::Revoked => f.write_str(" with a revoked token")?,
            TokenSent::Global => f.write_str(" with a new token for all regions")?,
        }
        match self.certificate {
            ClientCertificateChoice::Own => {}
            ClientCertificateChoice::None => f.write_str(" without a certificate")?,
            ClientCertificateChoice::Foreign => f.write_str(" with another CA's certificate")?,
            ClientCertificateChoice::Expired => f.write_str(" with an expired certificate")?,
            ClientCertificateChoice::OtherRegion => {
                f.write_str(" with another region's certificate")?
            }
        }
        match self.status {
            Some(status) => write!(f, " answers {status}"),
            None => f.write_str(" is refused by TLS"),
        }
    }
}

fn build(statement: ParsedStepBlock) -> Step {
    let args = &statement.args;
    let refused = args.is_on("refused");
    let status = args.opt_count("status").unwrap_or(200);
    Step::Call(ApiCallStep {
        method: args.opt_text("method").unwrap_or("GET".to_owned()),
        path: args.text("path"),
        body: args.opt_json("body"),
        at: args.opt_word("at").map(AgentSelector::of),
        token: args.opt_choice("token").unwrap_or(TokenSent::Management),
        certificate: args
            .opt_choice("certificate")
            .unwrap_or(ClientCertificateChoice::Own),
        status: (!refused).then(|| u16::try_from(status).unwrap_or(u16::MAX)),
        contains: args.opt_text("contains"),
        check: args.opt_paths("check").unwrap_or_default(),
        within: args.opt_duration("within"),
        save: args.opt_texts("save").unwrap_or_default(),
    })
}

impl Action for ApiCallStep {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let entry = agent_to_call(context, self).await?;
        let api = client_for_call(context, &entry.api, self).await?;
        if self.token != TokenSent::Global {
            return call_until_expected(context, &api, self).await;
        }
        let first = context.in_first_region();
        let (accessor, token) = create_token(&first, "for all regions", true).await?;
        let result = call_until_expected(context, &api.with_token(token), self).await;
        delete_token(&first, "deleting the token", &accessor).await?;
        result
    }

    fn jobs(&self) -> Vec<String> {
        self.named_jobs().into_iter().map(str::to_owned).collect()
    }

    fn adapt_times(&mut self, times: RunTimes) {
        self.within = self.within.map(|limit| times.limit(limit));
    }

    fn states_limit(&self) -> bool {
        self.within.is_some()
    }
}

/// Repeats the call until the answer is as expected, if there is a time limit; otherwise calls once.
async fn call_until_expected(
    context: &StepContext<'_>,
    api: &Api,
    call: &ApiCallStep,
) -> Result<String, StepError> {
    let what = call.to_string();
    let call = &saved::fill_call(context, call);
    if let Some(job) = call.registered_job() {
        context.lock().has_containers |= rehearse_job::adapt::has_containers(job);
    }
    // The status of the last answer.
    let last = Mutex::new(None);
    let look = || async {
        let (status, look) =
            call_once(api, call, |answer| saved::save(context, &call.save, answer)).await;
        *lock(&last) = status;
        look
    };
    let is_read = call.method == "GET";
    let is_late = || lock(&last).is_some_and(|status| can_be_late(call, status));
    let refused = call
        .status
        .is_none()
        .then_some(StepLimit::Patience(REFUSED_WITHIN));
    let outcome = match call.within.map(StepLimit::Stated).or(refused) {
        Some(limit) => {
            let polled = context.wait_for_state(limit, INTERVAL, &what, look).await;
            polled.map_err(|error| error.to_string())
        }
        None => match look().await {
            PollOutcome::Done(seen) => Ok(seen),
            PollOutcome::NotYet(_)
                if is_read
                    && is_late()
                    && !context.extra_time(READ_WITHIN, Instant::now()).is_zero() =>
            {
                let polled = context
                    .wait_for_state(StepLimit::Patience(READ_WITHIN), INTERVAL, &what, look)
                    .await;
                polled.map_err(|error| error.to_string())
            }
            PollOutcome::NotYet(seen) | PollOutcome::Silent(seen) | PollOutcome::Never(seen) => {
                Err(format!("{what}: {seen}"))
            }
        },
    };
    let status = *lock(&last);
    let kind = match status {
        None => StepFailureKind::NoAnswer,
        Some(status) if can_be_late(call, status) => StepFailureKind::TooLate,
        Some(_) => StepFailureKind::WrongAnswer,
    };
    outcome.map_err(|why| StepError::answered(context, why, status, kind))
}

/// Returns whether a slow machine can explain that an answer with this status is not the expected one. It does not make
/// a request invalid, or let a caller in who must be refused.
fn can_be_late(call: &ApiCallStep, status: u16) -> bool {
    let is_invalid = matches!(status, 400 | 405 | NOT_IMPLEMENTED);
    let is_stranger = matches!(call.token, TokenSent::None | TokenSent::Unknown);
    let is_let_in =
        call.status.is_none() || (is_stranger && call.status == Some(403) && status < 300);
    !is_invalid && !is_let_in
}

async fn agent_to_call(
    context: &StepContext<'_>,
    call: &ApiCallStep,
) -> Result<AgentWithApi, StepError> {
    let names = match &call.at {
        Some(pick) => context.pick(pick).await?,
        None => agent_names(&context.untouched(), Role::Server),
    };
    let entry = names
        .first()
        .and_then(|name| context.agents.get(name).cloned());
    entry.ok_or_else(|| StepError::inconclusive("every server has a fault, so none can be called"))
}

/// Returns a client with the certificate and token of the call.
async fn client_for_call(
    context: &StepContext<'_>,
    api: &Api,
    call: &ApiCallStep,
) -> Result<Api, StepError> {
    let kind = match call.certificate {
        ClientCertificateChoice::Own | ClientCertificateChoice::None => None,
        ClientCertificateChoice::Foreign => Some(CertificateKind::Foreign),
        ClientCertificateChoice::Expired => Some(CertificateKind::Expired),
        ClientCertificateChoice::OtherRegion => Some(CertificateKind::OtherRegion),
    };
    let api = match (kind, call.certificate) {
        (Some(kind), _) => {
            let (shown, key) = context.target.local()?.caller_certificate(kind).await?;
            api.showing(Some((&shown, &key)))
        }
        (None, ClientCertificateChoice::None) => api.showing(None),
        (None, _) => Ok(api.clone()),
    };
    let api = api.map_err(|error| StepError::inconclusive(with_causes(&error)))?;
    Ok(match call.token {
        TokenSent::Management | TokenSent::Global => api,
        TokenSent::None => api.without_token(),
        TokenSent::Unknown => api.with_token(Token::new(uuid::Uuid::new_v4().to_string())),
        TokenSent::Revoked => {
            let (accessor, token) = create_token(context, "to be revoked", false).await?;
            delete_token(context, "revoking the token", &accessor).await?;
            api.with_token(token)
        }
    })
}

/// Creates a management token. Returns its accessor and its secret.
async fn create_token(
    context: &StepContext<'_>,
    name: &str,
    is_global: bool,
) -> Result<(String, Token), StepError> {
    let create = |api: Api| async move { api.make_management_token(name, is_global).await };
    let created = write(context, "creating a token", Resend::Always, create).await?;
    Ok((created.accessor_id, created.secret_id))
}

async fn delete_token(
    context: &StepContext<'_>,
    what: &str,
    accessor: &str,
) -> Result<(), StepError> {
    let delete = |api: Api| async move { api.delete_token(accessor).await };
    write(context, what, Resend::Always, delete).await
}

/// Returns the status of the answer, if there is one, and the result.
async fn call_once(
    api: &Api,
    call: &ApiCallStep,
    save: impl Fn(&str) -> Result<(), String>,
) -> (Option<u16>, PollOutcome<String>) {
    let path = call.path.trim_start_matches("/v1/");
    let method = match call.method.as_str() {
        "PUT" => "PUT",
        "POST" => "POST",
        "DELETE" => "DELETE",
        _ => "GET",
    };
    let request = Exchange::new(method, path);
    let request = match &call.body {
        Some(body) => request.json(body),
        None => request,
    };
    match api.exchange(&request).await {
        Ok(answer) => {
            let body = String::from_utf8_lossy(&answer.body);
            let look = match evaluate(call, answer.status, &body) {
                PollOutcome::Done(seen) => {
                    save(&body).map_or_else(PollOutcome::NotYet, |()| PollOutcome::Done(seen))
                }
                other => other,
            };
            (Some(answer.status), look)
        }
        Err(error) if call.status.is_none() && error.is_tls_refusal() => {
            (None, PollOutcome::Done(error.to_string()))
        }
        Err(error) => (None, PollOutcome::failed(&error)),
    }
}

fn evaluate(call: &ApiCallStep, status: u16, body: &str) -> PollOutcome<String> {
    let shown: String = body.trim().chars().take(200).collect();
    let Some(wanted) = call.status else {
        return PollOutcome::Never(format!("it got a response: HTTP {status}: {shown}"));
    };
    if status != wanted {
        let seen = format!("returned {status}, expected {wanted}: {shown}");
        return match status {
            NOT_IMPLEMENTED => PollOutcome::Never(seen),
            _ => PollOutcome::NotYet(seen),
        };
    }
    if let Some(text) = call.contains.as_ref().filter(|text| !body.contains(*text)) {
        return PollOutcome::NotYet(format!("`{text}` is not in the response: {shown}"));
    }
    if call.check.is_empty() {
        return PollOutcome::Done(format!("HTTP {status}"));
    }
    let reply: Value = match serde_json::from_str(body) {
        Ok(reply) => reply,
        Err(error) => {
            return PollOutcome::NotYet(format!("the response is not JSON ({error}): {shown}"));
        }
    };
    let wrong: Vec<_> = call
        .check
        .iter()
        .filter_map(|(path, wanted)| json_path::compare(&reply, path, wanted).err())
        .collect();
    if wrong.is_empty() {
        PollOutcome::Done(format!("HTTP {status}, {} checks passed", call.check.len()))
    } else {
        PollOutcome::NotYet(wrong.join("; "))
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::step) fn call(status: Option<u16>) -> ApiCallStep {
        ApiCallStep {
            method: "GET".into(),
            path: "/v1/jobs".into(),
            body: None,
            at: None,
            token: TokenSent::None,
            certificate: ClientCertificateChoice::Own,
            status,
            contains: Some("denied".into()),
            check: BTreeMap::new(),
            within: None,
            save: BTreeMap::new(),
        }
    }

    #[test]
    fn the_status_and_the_text_must_match() {
        let wanted = call(Some(403));
        assert!(matches!(
            evaluate(&wanted, 403, "Permission denied"),
            PollOutcome::Done(_)
        ));
        assert!(matches!(
            evaluate(&wanted, 200, "Permission denied"),
            PollOutcome::NotYet(_)
        ));
        assert!(matches!(
            evaluate(&wanted, 403, "no"),
            PollOutcome::NotYet(_)
        ));
    }

    #[test]
    fn an_answer_to_a_call_that_must_be_refused_is_a_failure() {
        assert!(matches!(
            evaluate(&call(None), 403, "denied"),
            PollOutcome::Never(_)
        ));
    }
}
