//! Implements the instance metadata service, as far as discovery and scripts use it (AWS, "Use the
//! Instance Metadata Service"): tokens, the identity document, the role's keys, and properties of the
//! machine. Everything else returns 404, as on AWS.

use std::collections::BTreeMap;

use axum::http::{Method, StatusCode};
use rehearse_jobspec::clock;

use super::serve::{Answer, AwsRequest, Responder, Session};
use super::{ACCOUNT, Machine};

/// The maximum lifetime of a token in seconds (6 hours).
const TOKEN_LIFE_MAX: u32 = 21_600;
/// The reported lifetime of keys. On AWS it is also about six hours.
const KEYS_LIFE_SECS: i64 = 21_600;

const TOKEN_LIFE: &str = "x-aws-ec2-metadata-token-ttl-seconds";
const TOKEN: &str = "x-aws-ec2-metadata-token";

pub(super) fn answer(
    responder: &Responder,
    machine: &Machine,
    session: &Session,
    request: &AwsRequest,
) -> Answer {
    if !machine.metadata {
        return Answer::text(StatusCode::FORBIDDEN, "").with_log("`http_endpoint` is `disabled`");
    }
    let path = request.uri.path();
    if path == "/latest/api/token" {
        return token(responder, request);
    }
    if request.method != Method::GET {
        return Answer::text(StatusCode::METHOD_NOT_ALLOWED, "");
    }
    match request.headers.get(TOKEN).map(|value| value.to_str()) {
        Some(Ok(token)) if responder.knows_token(token) => {}
        Some(_) => {
            return Answer::text(StatusCode::UNAUTHORIZED, "")
                .with_log("the token is not from this service");
        }
        None if machine.tokens => {
            return Answer::text(StatusCode::UNAUTHORIZED, "")
                .with_log("a request of version 1, but `http_tokens` is `required`");
        }
        None => {}
    }
    match text_at(responder, machine, session, path) {
        Some(text) => Answer::text(StatusCode::OK, text),
        None => Answer::text(StatusCode::NOT_FOUND, ""),
    }
}

fn token(responder: &Responder, request: &AwsRequest) -> Answer {
    if request.method != Method::PUT {
        return Answer::text(StatusCode::METHOD_NOT_ALLOWED, "");
    }
    if request.headers.contains_key("x-forwarded-for") {
        return Answer::text(StatusCode::FORBIDDEN, "")
            .with_log("the request came through a proxy");
    }
    let life = request.headers.get(TOKEN_LIFE);
    let life = life.and_then(|value| value.to_str().ok()?.parse::<u32>().ok());
    match life.filter(|life| (1..=TOKEN_LIFE_MAX).contains(life)) {
        Some(life) => Answer {
            extra: Some((TOKEN_LIFE, life.to_string())),
            ..Answer::text(StatusCode::OK, responder.new_token())
        },
        None => Answer::text(StatusCode::BAD_REQUEST, "").with_log(format!("no `{TOKEN_LIFE}`")),
    }
}

/// Returns the text at a path.
fn text_at(
    responder: &Responder,
    machine: &Machine,
    session: &Session,
    path: &str,
) -> Option<String> {
    let path = path.strip_prefix("/latest/")?.trim_end_matches('/');
    let role = machine.role.as_deref();
    if let Some(requested) = path.strip_prefix("meta-data/iam/security-credentials/") {
        return (Some(requested) == role).then(|| keys(session));
    }
    let mut all = machine.instance_metadata(&responder.cloud.region);
    if let Some(role) = role {
        all.insert(
            format!("meta-data/iam/security-credentials/{role}"),
            String::new(),
        );
    }
    if let Some(text) = all.remove(path) {
        return Some(text);
    }
    // For a folder, return the names in it. Names of folders end with a slash.
    let below = all
        .keys()
        .filter_map(|known| known.strip_prefix(path)?.strip_prefix('/'));
    let member = |name: &str| match name.split_once('/') {
        Some((folder, _)) => format!("{folder}/"),
        _ => name.to_owned(),
    };
    let mut members: Vec<String> = below.map(member).collect();
    members.dedup();
    (!members.is_empty()).then(|| members.join("\n"))
}

impl Machine {
    /// Returns the paths below `latest/` of its metadata service with their texts, without keys.
    pub fn instance_metadata(&self, region: &str) -> BTreeMap<String, String> {
        let host = format!("ip-{}", self.address.to_string().replace('.', "-"));
        let name = match region {
            "us-east-1" => format!("{host}.ec2.internal"),
            _ => format!("{host}.{region}.compute.internal"),
        };
        let mac = self.mac();
        let interface = format!("network/interfaces/macs/{mac}");
        let address = self.address.to_string();
        // Assume a network of the usual size, because the real one may only be known to AWS.
        let [a, b, ..] = self.address.octets();
        let network = format!("{a}.{b}.0.0/16");
        let mut all: BTreeMap<String, String> = [
            ("ami-id", self.image.clone()),
            ("ami-launch-index", "0".to_owned()),
            ("hostname", name.clone()),
            ("instance-id", self.id()),
            ("instance-type", self.instance_type.clone()),
            ("local-hostname", name),
            ("local-ipv4", address.clone()),
            ("mac", mac),
            ("placement/availability-zone", self.zone.clone()),
            ("placement/region", region.to_owned()),
            ("services/domain", "amazonaws.com".to_owned()),
            (&format!("{interface}/device-number"), "0".to_owned()),
            (&format!("{interface}/local-ipv4s"), address),
            (&format!("{interface}/vpc-ipv4-cidr-block"), network.clone()),
            (&format!("{interface}/vpc-ipv4-cidr-blocks"), network),
        ]
        .into_iter()
        .map(|(path, text)| (format!("meta-data/{path}"), text))
        .collect();
        if self.shows_tags {
            let tags = self.tags.iter();
            all.extend(
                tags.map(|(key, value)| (format!("meta-data/tags/instance/{key}"), value.clone())),
            );
        }
        let document = "dynamic/instance-identity/document";
        all.insert(document.to_owned(), document_of(self, region));
        all
    }

    /// Returns the hardware address of its network interface, from the range for local use.
    fn mac(&self) -> String {
        let [a, b, c, d] = self.address.octets();
        format!("02:00:{a:02x}:{b:02x}:{c:02x}:{d:02x}")
    }
}

fn document_of(machine: &Machine, region: &str) -> String {
    let document = serde_json::json!({
        "accountId": ACCOUNT,
        "architecture": machine.architecture,
        "availabilityZone": machine.zone,
        "imageId": machine.image,
        "instanceId": machine.id(),
        "instanceType": machine.instance_type,
        "privateIp": machine.address.to_string(),
        "region": region,
        "version": "2017-09-30",
    });
    format!("{document:#}")
}

fn keys(session: &Session) -> String {
    let now = clock::now();
    let secs = |secs: i64| format!("{}Z", &clock::rfc3339(now + secs * 1_000_000_000)[..19]);
    let keys = serde_json::json!({
        "Code": "Success",
        "LastUpdated": secs(0),
        "Type": "AWS-HMAC",
        "AccessKeyId": session.id,
        "SecretAccessKey": session.secret,
        "Token": session.token,
        "Expiration": secs(KEYS_LIFE_SECS),
    });
    format!("{keys:#}")
}
