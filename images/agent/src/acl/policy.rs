//! Parses the rules of a policy, in Nomad's HCL.

use std::collections::BTreeSet;

use rehearse_hcl::text;
use rehearse_jobspec::wildcard::Wildcards;

/// A level of permission.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    /// There is no rule.
    #[default]
    None,
    /// Nothing is allowed, even if another policy allows it.
    Deny,
    /// Reading is allowed.
    Read,
    /// Reading and changing are allowed.
    Write,
}

/// The rules are not valid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("failed to parse ACL policy: {0}")]
pub(crate) struct PolicyError(String);

/// The capabilities of `policy = "read"` for a namespace (`acl/policy.go`).
const READ: &[&str] = &[
    "list-jobs",
    "parse-job",
    "read-job",
    "csi-list-volume",
    "csi-read-volume",
    "list-scaling-policies",
    "read-scaling-policy",
    "read-job-scaling",
];

/// The capabilities of `policy = "scale"` for a namespace.
const SCALE: &[&str] = &[
    "list-scaling-policies",
    "read-scaling-policy",
    "read-job-scaling",
    "scale-job",
];

/// The capabilities of `policy = "write"` for a namespace, in addition to [`READ`].
const WRITE: &[&str] = &[
    "scale-job",
    "submit-job",
    "dispatch-job",
    "read-logs",
    "read-fs",
    "alloc-exec",
    "alloc-lifecycle",
    "csi-write-volume",
    "csi-mount-volume",
    "submit-recommendation",
];

/// Capabilities that are not part of any `policy`.
const OTHER_CAPABILITIES: &[&str] = &[
    "deny",
    "alloc-node-exec",
    "csi-register-plugin",
    "sentinel-override",
];

/// Blocks that are accepted without effect, because nothing in the simulator needs them.
const IGNORED: &[&str] = &["quota", "host_volume", "plugin", "node_pool"];

/// The rules of a policy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Policy {
    /// The namespace's name or a pattern with `*`, and the allowed capabilities.
    namespaces: Vec<Namespace>,
    /// The namespace's name or pattern, the pattern of a path, and the allowed capabilities.
    variables: Vec<(String, String, BTreeSet<String>)>,
    /// `node { policy }`.
    pub node: Level,
    /// `agent { policy }`.
    pub agent: Level,
    /// `operator { policy }`.
    pub operator: Level,
}

impl Policy {
    /// Parses the rules of a policy.
    ///
    /// Fails if the text is not valid HCL, or if Nomad does not support a block, key or value.
    pub(crate) fn parse(rules: &str) -> Result<Self, PolicyError> {
        let body: hcl::Body = text::parse_body(rules)
            .map_err(|error| PolicyError(error.to_string()))?
            .into();
        if let Some(attribute) = body.attributes().next() {
            return Err(PolicyError(format!("unknown key `{}`", attribute.key())));
        }
        let mut policy = Self::default();
        for block in body.blocks() {
            match block.identifier() {
                "namespace" => {
                    let (name, held) = namespace(block)?;
                    for (path, held) in variables(block)? {
                        policy.variables.push((name.clone(), path, held));
                    }
                    policy.namespaces.push((name, held));
                }
                "node" => policy.node = level(block)?,
                "agent" => policy.agent = level(block)?,
                "operator" => policy.operator = level(block)?,
                name if IGNORED.contains(&name) => {}
                name => return Err(PolicyError(format!("unknown block `{name}`"))),
            }
        }
        Ok(policy)
    }

    /// Adds the rules of another policy. Rules for the same name are combined.
    pub(crate) fn join(&mut self, other: Self) {
        for (name, held) in other.namespaces {
            let known = self.namespaces.iter_mut().find(|known| known.0 == name);
            match known {
                Some((_, all)) => all.extend(held),
                None => self.namespaces.push((name, held)),
            }
        }
        for (name, path, held) in other.variables {
            let mut known = self.variables.iter_mut();
            match known.find(|known| known.0 == name && known.1 == path) {
                Some((.., all)) => all.extend(held),
                None => self.variables.push((name, path, held)),
            }
        }
        for (own, other_level) in [
            (&mut self.node, other.node),
            (&mut self.agent, other.agent),
            (&mut self.operator, other.operator),
        ] {
            let denied = [*own, other_level].contains(&Level::Deny);
            *own = if denied {
                Level::Deny
            } else {
                other_level.max(*own)
            };
        }
    }

    /// Returns whether `capability` is allowed in `namespace`. This is decided by the rule with this
    /// name, or by the pattern whose `*` matches the fewest characters.
    pub(crate) fn holds(&self, namespace: &str, capability: &str) -> bool {
        self.closest(namespace)
            .is_some_and(|(_, held)| held.contains(capability))
    }

    /// Returns whether `capability` is allowed for the variable at `path`. This is decided by the rule
    /// for this namespace and path, or by the patterns whose `*` match the fewest characters together.
    pub(crate) fn holds_variable(&self, namespace: &str, path: &str, capability: &str) -> bool {
        let rules = self.variables_of(namespace);
        let fitting = rules.filter(|(_, pattern, _)| Wildcards::Star.matches(pattern, path));
        let literal_length = |pattern: &str| pattern.chars().filter(|c| *c != '*').count();
        let closest = fitting.max_by_key(|(name, pattern, _)| {
            let exact = name == namespace && pattern == path;
            (exact, literal_length(name) + literal_length(pattern))
        });
        closest.is_some_and(|(_, _, held)| held.contains(capability))
    }

    /// Returns whether `capability` is allowed for any variable of a namespace.
    pub(crate) fn holds_some_variable(&self, namespace: &str, capability: &str) -> bool {
        self.variables_of(namespace)
            .any(|(_, _, held)| held.contains(capability))
    }

    fn variables_of(
        &self,
        namespace: &str,
    ) -> impl Iterator<Item = &(String, String, BTreeSet<String>)> {
        let rules = self.variables.iter();
        rules.filter(move |(name, ..)| Wildcards::Star.matches(name, namespace))
    }

    /// Returns whether there is a rule for a namespace.
    pub(crate) fn names(&self, namespace: &str) -> bool {
        self.closest(namespace).is_some()
    }

    fn closest(&self, namespace: &str) -> Option<&Namespace> {
        let exact = self.namespaces.iter().find(|(name, _)| name == namespace);
        let closest = || {
            self.namespaces
                .iter()
                .filter(|(pattern, _)| Wildcards::Star.matches(pattern, namespace))
                .max_by_key(|(pattern, _)| pattern.len())
        };
        exact.or_else(closest)
    }
}

/// Capabilities for variables. As in Nomad, tokens that may read or write may also list.
const VARIABLE: &[(&str, &[&str])] = &[
    ("list", &["list"]),
    ("read", &["read", "list"]),
    ("write", &["write", "list"]),
    ("destroy", &["destroy", "list"]),
    ("deny", &["deny"]),
];

/// Parses `variables { path "a/*" { capabilities = [...] } }` of a namespace.
fn variables(block: &hcl::Block) -> Result<Vec<(String, BTreeSet<String>)>, PolicyError> {
    let mut found = Vec::new();
    for inner in block.body().blocks() {
        if inner.identifier() != "variables" {
            let name = inner.identifier();
            return Err(PolicyError(format!(
                "unknown block `{name}` in `namespace`"
            )));
        }
        if let Some(key) = inner.body().attributes().next() {
            let key = key.key();
            return Err(PolicyError(format!("unknown key `{key}` in `variables`")));
        }
        for path in inner.body().blocks() {
            let ("path", [label]) = (path.identifier(), path.labels()) else {
                let text = "`variables` can only contain blocks `path \"a/*\" { ... }`";
                return Err(PolicyError(text.to_owned()));
            };
            found.push((label.as_str().to_owned(), variable_capabilities(path)?));
        }
    }
    Ok(found)
}

fn variable_capabilities(path: &hcl::Block) -> Result<BTreeSet<String>, PolicyError> {
    let mut held = BTreeSet::new();
    for attribute in path.body().attributes() {
        let key = attribute.key();
        let hcl::Expression::Array(items) = attribute.expr() else {
            return Err(PolicyError(format!("`{key}` of a path must be a list")));
        };
        if key != "capabilities" {
            return Err(PolicyError(format!("unknown key `{key}` in `path`")));
        }
        for item in items {
            let name = text(item)?;
            let known = VARIABLE.iter().find(|(known, _)| *known == name);
            let (_, given) = known.ok_or_else(|| {
                PolicyError(format!("invalid variable capability `{name}` in `path`"))
            })?;
            held.extend(given.iter().map(|name| (*name).to_owned()));
        }
    }
    Ok(held)
}

type Namespace = (String, BTreeSet<String>);

fn namespace(block: &hcl::Block) -> Result<Namespace, PolicyError> {
    let [label] = block.labels() else {
        return Err(PolicyError(
            "a `namespace` block needs a label, the name: `namespace \"default\" { ... }`"
                .to_owned(),
        ));
    };
    let mut held = BTreeSet::new();
    for attribute in block.body().attributes() {
        match attribute.key() {
            "policy" => held.extend(expanded(&text(attribute.expr())?)?),
            "capabilities" => {
                let hcl::Expression::Array(items) = attribute.expr() else {
                    return Err(PolicyError("`capabilities` must be a list".to_owned()));
                };
                for item in items {
                    held.insert(capability(text(item)?)?);
                }
            }
            key => return Err(PolicyError(format!("unknown key `{key}` in `namespace`"))),
        }
    }
    Ok((label.as_str().to_owned(), held))
}

fn expanded(policy: &str) -> Result<Vec<String>, PolicyError> {
    let sets: &[&[&str]] = match policy {
        "read" => &[READ],
        "write" => &[READ, WRITE],
        "scale" => &[SCALE],
        "deny" => &[&["deny"]],
        other => return Err(PolicyError(format!("invalid namespace policy `{other}`"))),
    };
    Ok(sets.concat().into_iter().map(str::to_owned).collect())
}

fn capability(name: String) -> Result<String, PolicyError> {
    let known = [READ, SCALE, WRITE, OTHER_CAPABILITIES]
        .iter()
        .any(|set| set.contains(&name.as_str()));
    if known {
        Ok(name)
    } else {
        Err(PolicyError(format!(
            "invalid namespace capability `{name}`"
        )))
    }
}

fn level(block: &hcl::Block) -> Result<Level, PolicyError> {
    let name = block.identifier();
    let mut found = Level::None;
    for attribute in block.body().attributes() {
        if attribute.key() != "policy" {
            let key = attribute.key();
            return Err(PolicyError(format!("unknown key `{key}` in `{name}`")));
        }
        found = match text(attribute.expr())?.as_str() {
            "read" => Level::Read,
            "write" => Level::Write,
            "deny" => Level::Deny,
            other => return Err(PolicyError(format!("invalid {name} policy `{other}`"))),
        };
    }
    Ok(found)
}

fn text(expression: &hcl::Expression) -> Result<String, PolicyError> {
    match expression {
        hcl::Expression::String(text) => Ok(text.clone()),
        other => Err(PolicyError(format!("expected a text, found `{other}`"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_reads_and_write_also_submits() {
        let read = Policy::parse("namespace \"default\" { policy = \"read\" }").unwrap();
        assert!(read.holds("default", "read-job"));
        assert!(!read.holds("default", "submit-job"));
        assert!(!read.holds("other", "read-job"));
        let write = Policy::parse("namespace \"default\" { policy = \"write\" }").unwrap();
        assert!(write.holds("default", "submit-job"));
    }

    #[test]
    fn capabilities_add_to_the_policy() {
        let rules = r#"namespace "a" {
            policy = "read"
            capabilities = ["alloc-lifecycle"]
        }"#;
        let policy = Policy::parse(rules).unwrap();
        assert!(policy.holds("a", "alloc-lifecycle"));
        assert!(!policy.holds("a", "alloc-exec"));
    }

    #[test]
    fn the_most_specific_pattern_is_used() {
        let rules = r#"
            namespace "*"      { policy = "write" }
            namespace "prod-*" { policy = "read" }
            namespace "prod-x" { policy = "deny" }
        "#;
        let policy = Policy::parse(rules).unwrap();
        assert!(policy.holds("dev", "submit-job"));
        assert!(!policy.holds("prod-a", "submit-job"));
        assert!(policy.holds("prod-a", "read-job"));
        assert!(policy.holds("prod-x", "deny"));
    }

    #[test]
    fn errors_name_unknown_keys_and_values() {
        for (rules, named) in [
            ("nodes { policy = \"read\" }", "`nodes`"),
            ("node { polcy = \"read\" }", "`polcy`"),
            ("node { policy = \"all\" }", "`all`"),
            ("namespace { policy = \"read\" }", "label"),
            ("namespace \"a\" { capabilities = [\"fly\"] }", "`fly`"),
        ] {
            let error = Policy::parse(rules).unwrap_err().to_string();
            assert!(error.contains(named), "{error}");
        }
    }

    #[test]
    fn variables_are_allowed_by_path() {
        let rules = r#"
            namespace "default" {
                variables {
                    path "app/*" { capabilities = ["read", "write"] }
                    path "app/secret" { capabilities = ["deny"] }
                    path "list" { capabilities = ["list"] }
                }
            }
        "#;
        let policy = Policy::parse(rules).unwrap();
        assert!(policy.holds_variable("default", "app/a", "read"));
        assert!(policy.holds_variable("default", "app/a", "list"));
        assert!(!policy.holds_variable("default", "app/a", "destroy"));
        assert!(!policy.holds_variable("default", "app/secret", "read"));
        assert!(!policy.holds_variable("default", "other", "read"));
        assert!(!policy.holds_variable("other", "app/a", "read"));
        let wrong = rules.replace("\"list\"]", "\"fly\"]");
        let error = Policy::parse(&wrong).unwrap_err().to_string();
        assert!(error.contains("`fly`"), "{error}");
    }

    #[test]
    fn json_is_not_mistaken_for_rules() {
        Policy::parse("{").unwrap_err();
    }
}
