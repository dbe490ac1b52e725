//! Finds out how a version of Nomad treats a key of its configuration.

use rehearse_hcl::nearest;
use rehearse_jobspec::config::keys::{COMPLETE_UNTIL, Key};
use semver::Version;

use crate::advisories;

/// Blocks in which Nomad silently ignores unknown keys: their types in `command/agent/config.go` and
/// `nomad/structs/config` have no `unusedKeys`, or it is not checked.
const LENIENT: &[&str] = &[
    "audit.filter",
    "audit.sink",
    "client.artifact",
    "client.drain_on_shutdown",
    "client.fingerprint",
    "client.host_network",
    "client.host_volume",
    "client.template",
    "client.users",
    "consul",
    "eventlog",
    "limits",
    "plugin",
    "reporting",
    "rpc",
    "sentinel",
    "server.default_scheduler_config",
    "server.raft_boltdb",
    "server.raft_logstore",
    "server.search",
    "ui",
    "vault",
];

/// Keys that Nomad silently ignores outside of their block, because they are removed from the list of
/// unknown keys (`extraKeys` in `command/agent/config_parse.go`).
const IGNORED_AT_TOP_LEVEL: &[(&str, &str)] = &[
    ("chroot_env", "client"),
    ("datadog_tags", "telemetry"),
    ("enabled_schedulers", "server"),
    ("meta", "client"),
    ("options", "client"),
    ("retry_join", "server"),
    ("server_join", "server` or `client"),
    ("servers", "client"),
    ("start_join", "server"),
];

/// From this version on, Nomad ignores unknown keys in `consul`.
const CONSUL_LENIENT: Version = Version::new(1, 7, 0);

/// A problem with a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyFault {
    /// Why Nomad does not read it.
    pub kind: KeyFaultKind,
    /// Whether the agent refuses to start because of it. Otherwise it ignores the key.
    pub fatal: bool,
    /// A description of the problem.
    pub message: String,
}

/// Why Nomad does not read a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyFaultKind {
    /// No version of Nomad has this key.
    Unknown,
    /// Only other versions have it.
    OtherVersion,
}

/// Returns the problem with a key of an agent's configuration, e.g. `server.encrypt`, for this version;
/// for all versions if `version` is `None`. The labels of blocks are parts of the path.
pub fn fault(path: &str, version: Option<&Version>) -> Option<KeyFault> {
    let lowercase = path.to_lowercase();
    let parts: Vec<&str> = lowercase.split('.').collect();
    if let Some((name, block)) = IGNORED_AT_TOP_LEVEL
        .iter()
        .find(|(name, _)| *name == parts[0])
    {
        return Some(KeyFault {
            kind: KeyFaultKind::Unknown,
            fatal: false,
            message: format!("`{name}` is ignored outside of `{block}`"),
        });
    }
    let Some(unknown) = unknown_length(&parts) else {
        return of_version(path, &parts, version?);
    };
    // Later versions may have other keys.
    if let Some(version) = version
        && (advisories::newer_than_known(version).is_some() || doubt(path, version).is_some())
    {
        return None;
    }
    let block = parts[..unknown - 1].join(".");
    let name = parts[unknown - 1];
    let shown = path.split('.').take(unknown).collect::<Vec<_>>().join(".");
    let what = if unknown == parts.len() {
        "key"
    } else {
        "block"
    };
    Some(KeyFault {
        kind: KeyFaultKind::Unknown,
        fatal: !is_lenient(&block, version),
        message: format!(
            "no version of Nomad has the {what} `{shown}`{}",
            hint(&parts[..unknown - 1], name)
        ),
    })
}

/// Returns a note if the tables lack a key, but are not complete for this version. A key that looks like a misspelled or
/// misplaced one is a [`fault`] instead.
pub fn doubt(path: &str, version: &Version) -> Option<String> {
    let is_complete = version.cmp_precedence(&COMPLETE_UNTIL).is_le();
    // A version that is not known at all has one note for all its keys.
    if is_complete || advisories::newer_than_known(version).is_some() {
        return None;
    }
    let lowercase = path.to_lowercase();
    let parts: Vec<&str> = lowercase.split('.').collect();
    let unknown = unknown_length(&parts)?;
    let is_ignored = IGNORED_AT_TOP_LEVEL
        .iter()
        .any(|(name, _)| *name == parts[0]);
    if is_ignored || !hint(&parts[..unknown - 1], parts[unknown - 1]).is_empty() {
        return None;
    }
    let shown = parts[..unknown].join(".");
    Some(format!(
        "Nomad {COMPLETE_UNTIL} has no `{shown}`, and not all keys of {version} are known"
    ))
}

/// Returns the length of the shortest beginning of a path that no key has.
fn unknown_length(parts: &[&str]) -> Option<usize> {
    (1..=parts.len()).find(|length| !Key::all().any(|key| begins(key, &parts[..*length])))
}

fn of_version(path: &str, parts: &[&str], version: &Version) -> Option<KeyFault> {
    let named: Vec<&Key> = Key::all().filter(|key| begins(key, parts)).collect();
    if named.iter().any(|key| key.is_supported_by(version)) {
        return None;
    }
    let key = named.first()?;
    let when = match (key.first, key.last) {
        (Some((major, minor, patch)), _) => format!("was added in Nomad {major}.{minor}.{patch}"),
        (None, Some((major, minor, _))) => format!("was removed after Nomad {major}.{minor}"),
        (None, None) => return None,
    };
    let block = parts[..parts.len() - 1].join(".");
    let moved = Key::find(&format!("{block}.server_join.{}", parts[parts.len() - 1]));
    let hint = moved.map_or_else(String::new, |key| format!(": use `{}`", key.path));
    // If this version lacks the key's block, too, the block around that one decides.
    let known = (1..parts.len())
        .take_while(|&length| {
            Key::all().any(|key| key.is_supported_by(version) && begins(key, &parts[..length]))
        })
        .count();
    Some(KeyFault {
        kind: KeyFaultKind::OtherVersion,
        fatal: !is_lenient(&parts[..known].join("."), Some(version)),
        message: format!("`{path}` {when}, but this is {version}{hint}"),
    })
}

/// Returns whether a key's path begins with these parts.
fn begins(key: &Key, parts: &[&str]) -> bool {
    let mut known = key.path.split('.').peekable();
    for part in parts {
        match known.next() {
            Some("*") if known.peek().is_none() => return true,
            Some(word) if word == "*" || word == *part => {}
            _ => return false,
        }
    }
    true
}

fn is_lenient(block: &str, version: Option<&Version>) -> bool {
    let strict_consul = version.is_some_and(|version| *version < CONSUL_LENIENT);
    for &lenient in LENIENT {
        if let Some(rest) = block.strip_prefix(lenient)
            && (rest.is_empty() || rest.starts_with('.'))
        {
            return lenient != "consul" || !strict_consul;
        }
    }
    false
}

/// Suggests a name: a similar one in the same block, or the same name in another block.
fn hint(block: &[&str], name: &str) -> String {
    let siblings = Key::all()
        .filter(|key| begins(key, block))
        .filter_map(|key| key.path.split('.').nth(block.len()))
        .filter(|sibling| *sibling != "*");
    if let Some(near) = nearest(name, siblings) {
        format!(" (did you mean `{near}`?)")
    } else if let Some(elsewhere) = Key::all().find(|key| key.path.rsplit('.').next() == Some(name))
    {
        format!(" (did you mean `{}`?)", elsewhere.path)
    } else {
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fault_of(path: &str, version: &str) -> Option<(bool, String)> {
        let version: Option<Version> = version.parse().ok();
        fault(path, version.as_ref()).map(|fault| (fault.fatal, fault.message))
    }

    #[test]
    fn an_unknown_key_is_reported_with_a_suggestion() {
        for (path, message) in [
            ("bogus_key", "no version of Nomad has the key `bogus_key`"),
            (
                "acl.enabeld",
                "no version of Nomad has the key `acl.enabeld` (did you mean `enabled`?)",
            ),
            (
                "sever.enabled",
                "no version of Nomad has the block `sever` (did you mean `server`?)",
            ),
            (
                "bootstrap_expect",
                "no version of Nomad has the key `bootstrap_expect` (did you mean `server.bootstrap_expect`?)",
            ),
        ] {
            assert_eq!(fault_of(path, ""), Some((true, message.to_owned())));
        }
        let (fatal, _) = fault_of("limits.http_max_cons", "1.9.0").unwrap();
        assert!(!fatal, "Nomad does not check this block");
        assert!(
            fault_of("consul.adress", "1.6.0").unwrap().0,
            "older versions check this block"
        );
        assert!(
            !fault_of("consul.adress", "1.7.0").unwrap().0,
            "newer versions do not check this block"
        );
    }

    #[test]
    fn keys_that_nomad_reads_have_no_fault() {
        for path in [
            "server.encrypt",
            "SERVER.Enabled",
            "server.server_join",
            "client.host_volume.data.path",
            "client.options.driver.allowlist",
            "client.meta.a.b.c",
            "plugin.docker.config.auth.config",
            "keyring.awskms.kms_key_id",
            "vault.default_identity.aud",
            "consul.token",
            "telemetry.statsd_address",
        ] {
            assert_eq!(fault_of(path, ""), None, "{path}");
            assert_eq!(fault_of(path, "2.0.5"), None, "{path}");
        }
        assert_eq!(
            fault_of("new_key", "2.1.2"),
            None,
            "a later version may have it"
        );
    }

    #[test]
    fn a_key_is_unknown_only_where_the_tables_are_complete_or_it_looks_like_a_typo() {
        for (path, version, is_fault, is_doubt) in [
            ("new_key", "2.0.5+ent", true, false),
            ("new_key", "2.0.6", false, true),
            ("client.new_block.enabled", "2.1.1+ent", false, true),
            ("new_key", "2.1.2", false, false),
            ("acl.enabeld", "2.1.1", true, false),
            ("bootstrap_expect", "2.1.1", true, false),
            ("http_disable_http2", "2.0.5", true, false),
            ("http_disable_http2", "2.0.6", false, false),
            ("http_disable_websocket_origin_check", "2.1.1", false, false),
            ("client.selinux.enabled", "2.1.1", false, false),
        ] {
            let doubt = doubt(path, &version.parse().unwrap());
            let found = (fault_of(path, version).is_some(), doubt.is_some());
            assert_eq!(found, (is_fault, is_doubt), "{path} in {version}");
        }
    }

    #[test]
    fn keys_that_nomad_ignores_outside_of_their_block_are_not_fatal() {
        for path in ["server_join.retry_join", "retry_join", "meta.rack"] {
            let (fatal, message) = fault_of(path, "1.6.5").unwrap();
            assert!(!fatal, "{message}");
        }
        assert!(fault_of("retry_max", "1.6.5").unwrap().0);
    }

    #[test]
    fn a_key_is_reported_only_for_versions_that_do_not_have_it() {
        let (fatal, message) = fault_of("client.node_pool", "1.5.17").unwrap();
        assert!(fatal);
        assert_eq!(
            message,
            "`client.node_pool` was added in Nomad 1.6.0, but this is 1.5.17"
        );
        let (fatal, message) = fault_of("vault.allow_unauthenticated", "1.10.0").unwrap();
        assert!(!fatal, "{message}");
        let (fatal, message) = fault_of("server.raft_logstore.backend", "1.11.3").unwrap();
        assert!(fatal, "{message}");
        // It was also added in patches of older minor versions.
        let gc = "server.batch_eval_gc_threshold";
        assert_eq!(fault_of(gc, "1.3.10"), None);
        assert!(fault_of(gc, "1.4.4").is_some());
        assert_eq!(fault_of(gc, "1.4.5"), None);
        assert_eq!(fault_of(gc, "1.5.0"), None);
    }

    #[test]
    fn the_old_keys_for_joining_end_with_nomad_2_0() {
        for name in ["retry_interval", "retry_join", "retry_max", "start_join"] {
            let path = format!("server.{name}");
            assert_eq!(fault_of(&path, "2.0.7"), None);
            let message = format!(
                "`{path}` was removed after Nomad 2.0, but this is 2.1.0: use `server.server_join.{name}`"
            );
            assert_eq!(fault_of(&path, "2.1.0"), Some((true, message)));
        }
    }
}
