//! Turns the policies that apply to a machine into patterns, against which the calls of its user data are checked.

use std::sync::LazyLock;

use regex::{Regex, regex};
use rehearse_hcl::value::Value;
use rehearse_terraform::TerraformConfiguration;
use serde_json::Value as Json;

use super::permissions::{Policies, Policy, distrusts_ec2, managed_actions};
use super::policy::{
    self, ACTION, CONDITION, EFFECT, NOT_ACTION, NOT_RESOURCE, RESOURCE, one_or_more,
};
use crate::aws::PlannedMachine;
use crate::aws::user_data::made_up;

/// A value that only AWS knows, or a variable of IAM.
static UNKNOWN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"<[^>]*>|[$&]\{[^}]*\}|stand-in").expect("a valid pattern"));

/// The lines for `policy_effects` of the shims.
struct Grants<'a> {
    configuration: &'a TerraformConfiguration,
    knows_region: bool,
    lines: String,
}

/// Returns a line `EFFECT|ACTIONS|RESOURCES` for each statement. The effect is `allow` or `deny`, after `may-` if it is not
/// certain. A list of patterns that begins with `!` is negated. The error says why the machine gets no keys.
pub(crate) fn grants(
    configuration: &TerraformConfiguration,
    machine: &PlannedMachine,
) -> Result<String, String> {
    let policies = Policies::of(configuration);
    let Some(role) = policies.role_of(machine) else {
        return Err(format!(
            "the machine has no `iam_instance_profile`  {}",
            machine.site
        ));
    };
    if let Some(site) = distrusts_ec2(configuration, machine) {
        return Err(format!(
            "the machine's role does not trust `ec2.amazonaws.com`  {site}"
        ));
    }
    let mut grants = Grants {
        configuration,
        knows_region: machine.region.known().is_some(),
        lines: String::new(),
    };
    let Ok(role) = role else {
        grants.add_unknown("*");
        return Ok(grants.lines);
    };
    for policy in policies.of_role(role) {
        match policy {
            Policy::Document(document) => grants.add_document(document, None),
            Policy::Managed(name) => {
                let (certain, possible) = managed_actions(&name).unwrap_or(("", "*"));
                grants.add("allow", certain, "*");
                grants.add("may-allow", possible, "*");
            }
            Policy::Elsewhere(_) => grants.add_unknown("*"),
        }
    }
    if policies.may_be_incomplete() {
        grants.add("may-allow", "*", "*");
    }
    if role.value.attribute("permissions_boundary").is_some() {
        grants.add("may-deny", "*", "*");
    }
    grants.add_policies_of_resources();
    Ok(grants.lines)
}

impl Grants<'_> {
    fn add(&mut self, effect: &str, actions: &str, resources: &str) {
        self.lines += &format!("{effect}|{}|{resources}\n", actions.to_lowercase());
    }

    fn add_unknown(&mut self, actions: &str) {
        self.add("may-allow", actions, "*");
        self.add("may-deny", actions, "*");
    }

    /// Buckets, keys and secrets can admit a role themselves. Buckets and keys from elsewhere often do.
    fn add_policies_of_resources(&mut self) {
        let configuration = self.configuration;
        let (mut buckets, mut keys) = ("!".to_owned(), "!".to_owned());
        for resource in configuration.managed() {
            let kind = resource.id.kind.as_str();
            let service = kind.split('_').nth(1).unwrap_or_default();
            // An endpoint lets through only what its own policy allows.
            if kind == "aws_vpc_endpoint_policy"
                || kind == "aws_vpc_endpoint" && resource.value.attribute("policy").is_some()
            {
                self.add("may-deny", "*", "*");
            }
            if !["s3", "kms", "secretsmanager"].contains(&service) {
                continue;
            }
            let actions = format!("{service}:*");
            if let Some(policy) = resource.value.attribute("policy") {
                self.add_document(Some(&policy), Some(&actions));
            }
            let acl = resource.value.attribute("acl");
            if kind == "aws_kms_grant" || acl.is_some_and(|acl| acl.as_str() != Some("private")) {
                self.add("may-allow", &actions, "*");
            }
            let arn = made_up::attribute(configuration, resource, "arn");
            match (kind, arn.map(|arn| self.pattern(&arn))) {
                ("aws_s3_bucket", Some(arn)) => buckets += &format!(" {arn} {arn}/*"),
                ("aws_kms_key", Some(arn)) => keys += &format!(" {arn}"),
                _ => {}
            }
        }
        self.add("may-allow", "s3:*", &buckets);
        self.add("may-allow", "kms:*", &keys);
    }

    /// `service` has the actions of the resource that the policy belongs to, unless that is the role.
    fn add_document(&mut self, document: Option<&Value>, service: Option<&str>) {
        match document.and_then(|document| statements(self.configuration, document)) {
            Some(statements) => {
                for statement in one_or_more(&statements) {
                    self.add_statement(statement, service.is_none());
                }
            }
            None => self.add_unknown(service.unwrap_or("*")),
        }
    }

    fn add_statement(&mut self, statement: &Json, is_of_role: bool) {
        let field = |name| policy::values(statement, name);
        let effect = match field(EFFECT).first().and_then(Json::as_str) {
            None | Some("Allow") if statement.is_object() => "allow",
            Some("Deny") => "deny",
            _ => return self.add_unknown("*"),
        };
        let actions = self.patterns(field(ACTION), field(NOT_ACTION));
        let resources = self.patterns(field(RESOURCE), field(NOT_RESOURCE));
        if is_of_role && field(CONDITION).is_empty() {
            self.add(effect, &actions.certain, &resources.certain);
        }
        self.add(
            &format!("may-{effect}"),
            &actions.possible,
            &resources.possible,
        );
    }

    fn patterns(&self, included: &[Json], excluded: &[Json]) -> Patterns {
        // The characters that AWS adds to the name of a secret.
        let secret_suffix = regex!(r"(:secret:.*)-[[:alnum:]]{6}\*?$");
        let (mut certain, mut possible) = (String::new(), String::new());
        for value in included.iter().chain(excluded) {
            let pattern = self.pattern(value.as_str().unwrap_or("<>"));
            if !UNKNOWN.is_match(&pattern) {
                certain += &format!(" {pattern}");
            }
            let pattern = UNKNOWN.replace_all(&pattern, "*");
            possible += &format!(
                " {pattern} {}",
                secret_suffix.replace(&pattern, "${1}-??????")
            );
        }
        if !excluded.is_empty() {
            (certain, possible) = (format!("!{possible}"), format!("!{certain}"));
        }
        Patterns { certain, possible }
    }

    fn pattern(&self, text: &str) -> String {
        // The partition and the account are taken to be the machine's.
        let arn_pattern = regex!(r"^arn:[^:]*:([^:]*):([^:]*):[^:]*:");
        let start = if self.knows_region {
            "arn:aws:${1}:${2}::"
        } else {
            "arn:aws:${1}:*::"
        };
        let text = UNKNOWN.replace_all(text, "<>");
        arn_pattern.replace(&text, start).replace(
            |sign: char| sign.is_whitespace() || "|[\\".contains(sign),
            "?",
        )
    }
}

/// What a part of a statement matches for certain, and what it may match.
struct Patterns {
    certain: String,
    possible: String,
}

/// Returns the statements of a policy in JSON or in a data source; `None` if they are unknown.
fn statements(configuration: &TerraformConfiguration, document: &Value) -> Option<Json> {
    if let Some(source) = policy::source(configuration, document) {
        let own = source.field("statement")?.to_json();
        return policy::inclusion(source).is_none().then_some(own);
    }
    let json: Json = serde_json::from_str(document.to_json().as_str()?).ok()?;
    json.get("Statement").cloned()
}
