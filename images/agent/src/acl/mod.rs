//! Permissions: tokens, and the policies of client tokens.
//!
//! As in Nomad, everything is allowed if ACLs are disabled. Otherwise, only those actions are allowed
//! that are in the token's policies, or in the policy `anonymous`, and `deny` has priority over all
//! other rules. Authentication methods are not supported.

mod policy;

use std::collections::BTreeSet;
use std::sync::Arc;

use rehearse_hcl::duration::Nanos;
use rehearse_jobspec::types::{AclToken, TokenType};
use rehearse_tools::plant::{self, Plant};

use crate::state::State;
pub(crate) use policy::{Level, Policy};

/// The name of the policy for requests without a token.
const ANONYMOUS: &str = "anonymous";

/// There is no token with the secret of the request (403 `Permission denied` in Nomad's API).
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("ACL token not found")]
pub(crate) struct UnknownToken;

/// The permissions of a request.
#[derive(Clone, Debug)]
pub(crate) struct Acl {
    token: Option<Arc<AclToken>>,
    power: Power,
}

#[derive(Clone, Debug)]
enum Power {
    /// ACLs are disabled, or it is a management token.
    All,
    /// The combined rules of the policies.
    Rules(Policy),
}

impl Acl {
    /// Returns the permissions if ACLs are disabled.
    pub(crate) fn disabled() -> Self {
        Self {
            token: None,
            power: Power::All,
        }
    }

    /// Returns the permissions of the token with this `secret` at a time. Without a secret, these are
    /// the anonymous ones.
    ///
    /// Fails if there is no such token, or it has expired.
    pub(crate) fn of(state: &State, secret: &str, now: Nanos) -> Result<Self, UnknownToken> {
        if secret.is_empty() {
            return Ok(Self {
                token: None,
                power: Power::Rules(rules(state, [ANONYMOUS])),
            });
        }
        let mut tokens = state.acl_tokens.values();
        let token = tokens.find(|token| token.secret_id == secret);
        let token = Arc::clone(token.ok_or(UnknownToken)?);
        if token.has_expired(now) && !plant::is(Plant::TokenNeverExpires) {
            return Err(UnknownToken);
        }
        let power = match token.token_type {
            TokenType::Management => Power::All,
            TokenType::Client => Power::Rules(rules(state, policies_of(state, &token))),
        };
        Ok(Self {
            token: Some(token),
            power,
        })
    }

    /// Returns the token, if the request has one.
    pub(crate) fn token(&self) -> Option<&Arc<AclToken>> {
        self.token.as_ref()
    }

    /// Returns whether everything is allowed.
    pub(crate) fn is_management(&self) -> bool {
        matches!(self.power, Power::All)
    }

    /// Returns whether a capability (`read-job`, `submit-job`, ...) is allowed in a namespace.
    pub(crate) fn allows(&self, namespace: &str, capability: &str) -> bool {
        self.may(|rules| rules.holds(namespace, capability) && !rules.holds(namespace, "deny"))
    }

    /// Returns whether anything is allowed in a namespace.
    pub(crate) fn sees(&self, namespace: &str) -> bool {
        self.may(|rules| rules.names(namespace) && !rules.holds(namespace, "deny"))
    }

    /// Returns whether a capability (`list`, `read`, `write`, `destroy`) is allowed for a variable.
    pub(crate) fn variable(&self, namespace: &str, path: &str, capability: &str) -> bool {
        self.may(|rules| {
            let holds = |wanted: &str| rules.holds_variable(namespace, path, wanted);
            holds(capability) && !holds("deny")
        })
    }

    /// Returns whether a capability is allowed for any variable of a namespace.
    pub(crate) fn any_variable(&self, namespace: &str, capability: &str) -> bool {
        self.may(|rules| rules.holds_some_variable(namespace, capability))
    }

    /// Returns whether nodes may be read or changed.
    pub(crate) fn node(&self, wanted: Level) -> bool {
        self.may(|rules| rules.node >= wanted)
    }

    /// Returns whether agents may be read or changed.
    pub(crate) fn agent(&self, wanted: Level) -> bool {
        self.may(|rules| rules.agent >= wanted)
    }

    /// Returns whether the operator's endpoints may be read or used.
    pub(crate) fn operator(&self, wanted: Level) -> bool {
        self.may(|rules| rules.operator >= wanted)
    }

    fn may(&self, allowed: impl Fn(&Policy) -> bool) -> bool {
        match &self.power {
            Power::All => true,
            Power::Rules(rules) => allowed(rules),
        }
    }
}

/// Returns the names of a token's policies: its own, and those of its existing roles.
pub(crate) fn policies_of<'a>(state: &'a State, token: &'a AclToken) -> BTreeSet<&'a str> {
    let links = token.roles.iter().flatten();
    let roles = links.filter_map(|link| state.acl_roles.get(&link.id));
    let own = token.policies.iter().flatten().map(String::as_str);
    own.chain(roles.flat_map(|role| role.policy_names()))
        .collect()
}

/// Combines the rules of these policies. They were checked when they were stored.
fn rules<'a>(state: &State, names: impl IntoIterator<Item = &'a str>) -> Policy {
    let stored = names
        .into_iter()
        .filter_map(|name| state.acl_policies.get(name));
    let mut all = Policy::default();
    for policy in stored.filter_map(|policy| Policy::parse(&policy.rules).ok()) {
        all.join(policy);
    }
    all
}

#[cfg(test)]
mod tests {
    use rehearse_jobspec::types::AclPolicy;

    use super::*;

    fn state(rules: &[(&str, &str)]) -> State {
        let mut state = State::default();
        for (name, rules) in rules {
            let policy = AclPolicy {
                name: (*name).to_owned(),
                rules: (*rules).to_owned(),
                ..AclPolicy::default()
            };
            state
                .acl_policies
                .insert((*name).to_owned(), Arc::new(policy));
        }
        let token = AclToken {
            accessor_id: "a".to_owned(),
            secret_id: "s".to_owned(),
            policies: Some(rules.iter().map(|(name, _)| (*name).to_owned()).collect()),
            ..AclToken::default()
        };
        state.acl_tokens.insert("a".to_owned(), Arc::new(token));
        state
    }

    #[test]
    fn nothing_is_allowed_without_a_token_or_an_anonymous_policy() {
        let acl = Acl::of(&State::default(), "", 0).unwrap();
        assert!(!acl.allows("default", "read-job"));
        assert!(!acl.node(Level::Read));
    }

    #[test]
    fn the_anonymous_policy_is_for_requests_without_token() {
        let state = state(&[("anonymous", "node { policy = \"read\" }")]);
        let acl = Acl::of(&state, "", 0).unwrap();
        assert!(acl.node(Level::Read));
        assert!(!acl.node(Level::Write));
    }

    #[test]
    fn an_unknown_token_does_not_get_anonymous_permissions() {
        let state = state(&[("anonymous", "node { policy = \"read\" }")]);
        assert_eq!(Acl::of(&state, "x", 0).unwrap_err(), UnknownToken);
    }

    #[test]
    fn the_most_specific_rule_of_all_policies_is_used() {
        let state = state(&[
            ("all", "namespace \"*\" { policy = \"write\" }"),
            ("prod", "namespace \"prod\" { policy = \"read\" }"),
        ]);
        let acl = Acl::of(&state, "s", 0).unwrap();
        assert!(acl.allows("dev", "submit-job"));
        assert!(acl.allows("prod", "read-job") && !acl.allows("prod", "submit-job"));
    }

    #[test]
    fn rules_for_variables_and_for_jobs_are_independent() {
        let path = "path \"*\" {\n capabilities = [\"read\"]\n }";
        let all = format!("namespace \"*\" {{\n variables {{\n {path}\n }}\n }}");
        let state = state(&[
            ("all", all.as_str()),
            ("own", "namespace \"default\" { policy = \"write\" }"),
        ]);
        let acl = Acl::of(&state, "s", 0).unwrap();
        assert!(acl.variable("default", "a/b", "read"));
        assert!(!acl.variable("default", "a/b", "write"));
    }

    #[test]
    fn deny_has_priority_over_all_other_policies() {
        let state = state(&[
            (
                "rw",
                "namespace \"default\" { policy = \"write\" }\noperator { policy = \"write\" }",
            ),
            (
                "no",
                "namespace \"default\" { policy = \"deny\" }\noperator { policy = \"deny\" }",
            ),
        ]);
        let acl = Acl::of(&state, "s", 0).unwrap();
        assert!(!acl.allows("default", "read-job"));
        assert!(!acl.operator(Level::Read));
    }
}
