//! A setting of a cluster, whether it comes from Nomad's API or from a configuration file: its name, and what a report
//! may store of its value.

pub mod expected;
mod names;
mod secret;

use serde_json::{Value, json};

use self::expected::{ExpectedDifference, ExpectedDifferenceScope};
pub use self::secret::is_secret_name;
use self::secret::may_contain_secret;
use crate::secrets::{MASK, password_in};

/// Is stored in place of a secret.
pub const REDACTED: &str = "set";
/// Is stored in place of a value that `--from` could not find out.
pub const UNKNOWN: &str = "(unknown)";

/// Is stored before the four digits of a checksum.
const CHECKSUM_PREFIX: &str = "a value with checksum ";

/// Stands in a shape for a part that the user has named.
const NAME: &str = "NAME";

/// Blocks whose parts have labels.
const LABELLED: &[&str] = &[
    "audit.filter",
    "audit.sink",
    "client.fingerprint",
    "client.host_network",
    "client.host_volume",
    "consuls",
    "keyring",
    "namespace",
    "node.CSIControllerPlugins",
    "node.CSINodePlugins",
    "node.Drivers",
    "node.HostVolumes",
    "node_pool",
    "plugin",
    "sentinel.import",
    "vaults",
];

/// Maps whose keys are not Nomad's fields, and may contain dots.
const MAPS: &[&str] = &[
    "*.Attributes",
    "*.Meta",
    "*.extra_claims",
    "client.chroot_env",
    "client.meta",
    "client.options",
    "http_api_response_headers",
];

/// Users may write anything here, so by default a text is stored as a checksum.
const FREE_FORM: &[&str] = &[
    "*.Description",
    "*.Meta",
    "*.args",
    "*.config",
    "*.extra_claims",
    "*_url",
    "*tags",
    "client.meta",
    "client.options",
    "http_api_response_headers",
    "server.license_path",
];

/// The free-form settings whose usual values give access to something.
const NEVER_PLAIN: &[&str] = &[
    "keyring",
    "server.license_path",
    "telemetry.circonus_submission_url",
];

/// How the values of free-form settings are stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ValueStorage {
    #[default]
    Checksums,
    /// As they are, unless they look like secrets.
    Plain,
}

/// What the next part of a path is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Next {
    /// A field that keeps its spelling.
    #[default]
    Field,
    /// A field of an agent's `config`, which has another name in files.
    ApiField,
    MapKey,
    /// A field that a plugin defines.
    PluginField,
}

/// The path of a setting. The default is the root.
#[derive(Clone, Debug, Default)]
pub struct SettingPath {
    /// As in Nomad's configuration files, or else as in its API.
    name: String,
    /// The name without the user's own words, e.g. `namespace.NAME.Quota`.
    shape: String,
    next: Next,
    is_secret: bool,
}

impl SettingPath {
    /// Reads a key of a configuration file, such as `client.cni_path`, or of an inventory: `agent.Client.CNIPath`.
    pub fn parse(dotted: &str) -> Self {
        let (mut path, mut rest) = (Self::default(), dotted);
        loop {
            let split = match path.next {
                Next::MapKey => None,
                _ if path.name == "client.host_volume" => rest.rsplit_once('.'),
                _ => rest.split_once('.'),
            };
            match split {
                Some((part, below)) => (path, rest) = (path.child(part), below),
                None => return path.child(rest),
            }
        }
    }

    /// Returns the path of a field, a labelled block or an item of a list.
    pub fn child(&self, part: &str) -> Self {
        let mut child = match self.next {
            _ if self.has_labels() => self.joined(part, NAME),
            // The API has a list for each of a plugin's blocks.
            Next::PluginField if part == "0" => self.clone(),
            Next::MapKey | Next::PluginField => self.field(part, NAME),
            Next::Field => self.field(part, part),
            Next::ApiField => {
                let name = names::of_field(part);
                self.field(&name, &name)
            }
        };
        if let Some(name) = names::of_path(&child.name) {
            (child.name, child.shape) = (name.to_owned(), name.to_owned());
            child.next = Next::ApiField;
        }
        if child.is_in_any(MAPS) {
            child.next = Next::MapKey;
        } else if child.is_in("*.config") {
            child.next = Next::PluginField;
        }
        child
    }

    fn field(&self, name: &str, shape: &str) -> Self {
        let mut field = self.joined(name, shape);
        // These say where a driver finds a registry's credentials.
        let is_reference =
            self.name.ends_with(".config.auth") && matches!(name, "config" | "helper");
        field.is_secret = (self.is_secret || is_secret_name(name)) && !is_reference;
        field
    }

    fn joined(&self, name: &str, shape: &str) -> Self {
        let dot = if self.name.is_empty() { "" } else { "." };
        Self {
            name: [self.name(), if name.is_empty() { "" } else { dot }, name].concat(),
            shape: [&self.shape, dot, shape].concat(),
            ..*self
        }
    }

    /// Returns the name that users see.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether its parts are named objects, such as namespaces or volumes.
    pub fn has_labels(&self) -> bool {
        LABELLED.contains(&self.shape.as_str())
    }

    /// Returns whether the path is a pattern's, or below it. A pattern may have one `*`, and then never matches a
    /// word that the user chose.
    pub fn is_in(&self, pattern: &str) -> bool {
        let Some((head, tail)) = pattern.split_once('*') else {
            let rest = self.name.strip_prefix(pattern);
            return rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
        };
        let rest = self.shape.strip_prefix(head);
        rest.is_some_and(|rest| prefixes(rest).any(|prefix| prefix.ends_with(tail)))
    }

    pub fn is_in_any(&self, patterns: &[&str]) -> bool {
        patterns.iter().any(|pattern| self.is_in(pattern))
    }

    /// Returns whether the field holds a secret. The label of a namespace, pool or volume never decides that.
    pub fn is_secret(&self) -> bool {
        self.is_secret
    }

    /// Returns whether only the user sets it, to anything.
    pub fn is_free_form(&self) -> bool {
        self.is_in_any(FREE_FORM)
    }

    /// Returns why it may differ between clusters that are set up alike.
    pub fn expected(&self) -> Option<&'static ExpectedDifference> {
        expected::TABLE
            .iter()
            .find(|entry| self.is_in(entry.pattern))
    }

    /// Returns whether reports contain it.
    pub fn is_stored(&self) -> bool {
        self.expected()
            .is_none_or(|entry| entry.scope != ExpectedDifferenceScope::Always)
    }

    /// Returns what a report stores of a value.
    pub fn stored_value(&self, value: &Value, storage: ValueStorage) -> Value {
        if value.is_boolean() || value.is_number() && !self.is_free_form() && !self.is_secret {
            return value.clone();
        }
        let text = as_text(value);
        if self.is_secret || password_in(&text).is_some() {
            json!(REDACTED)
        } else if self.needs_checksum(&text, storage) {
            json!(as_checksum(&text))
        } else {
            value.clone()
        }
    }

    fn needs_checksum(&self, text: &str, storage: ValueStorage) -> bool {
        if self.name.ends_with(".address") && text.contains(['@', '?']) {
            return true;
        }
        if !self.is_free_form() {
            return false;
        }
        storage == ValueStorage::Checksums
            || self.is_in_any(NEVER_PLAIN)
            || may_contain_secret(text)
            || looks_like_substitute(text)
    }
}

/// Returns whether a reader would take a text for one that is stored in place of a value.
fn looks_like_substitute(text: &str) -> bool {
    [REDACTED, UNKNOWN].contains(&text) || text.contains(MASK) || is_checksum(text)
}

/// Returns the text from which the checksum of a value is made.
pub fn as_text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns what is stored in place of a text that may hold a secret.
pub fn as_checksum(text: &str) -> String {
    format!("{CHECKSUM_PREFIX}{:04x}", checksum(text))
}

/// Returns whether a stored text comes from [`as_checksum`].
pub fn is_checksum(text: &str) -> bool {
    text.starts_with(CHECKSUM_PREFIX)
}

/// Returns a dotted key, and then the blocks that contain it, from the inside out.
pub fn prefixes(key: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(key), |key| Some(key.rsplit_once('.')?.0))
}

/// FNV-1a. Sixteen bits show a change, and are too few to recover a secret.
pub fn checksum(bytes: impl AsRef<[u8]>) -> u32 {
    let hash = bytes.as_ref().iter().fold(0x811c_9dc5_u32, |hash, &byte| {
        (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    (hash >> 16) ^ (hash & 0xffff)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_api_and_the_files_have_one_name_for_a_setting() {
        for (api, file) in [
            ("agent.Client.CNIPath", "client.cni_path"),
            (
                "agent.Client.ChrootEnv./etc/ld.so.Conf",
                "client.chroot_env./etc/ld.so.Conf",
            ),
            ("agent.Consuls.default.EnableSSL", "consul.ssl"),
            (
                "agent.Plugins.docker.Config.auth.0.helper",
                "plugin.docker.config.auth.helper",
            ),
            (
                "node.HostNetworks.Lan.ReservedPorts",
                "client.host_network.Lan.reserved_ports",
            ),
            ("node.Meta.Rack.0", "client.meta.Rack.0"),
        ] {
            assert_eq!(
                [
                    SettingPath::parse(api).name(),
                    SettingPath::parse(file).name()
                ],
                [file; 2]
            );
        }
    }

    #[test]
    fn ordinary_values_are_plain_only_on_request() {
        for (key, value) in [
            ("node.Meta.role", json!("auth")),
            ("node.Meta.owner", json!("team@example.org")),
            (
                "node.Meta.image",
                json!("example.org:5000/envoy:v1@sha256:00ff"),
            ),
            ("node.Meta.wiki", json!("https://example.org/nomad")),
            (
                "client.options.env.denylist",
                json!("CONSUL_TOKEN,VAULT_TOKEN"),
            ),
            ("namespace.web.Description", json!("The shop: all of it")),
            ("plugin.docker.config.allow_caps", json!(["kill", "chown"])),
            ("plugin.docker.config.pids_limit", json!(100)),
            (
                "plugin.own.args",
                json!(["--level=debug", "--token-file=/a"]),
            ),
        ] {
            let path = SettingPath::parse(key);
            assert_eq!(path.stored_value(&value, ValueStorage::Plain), value);
            let by_default = path.stored_value(&value, ValueStorage::default());
            assert!(is_checksum(&as_text(&by_default)), "{key}");
        }
    }

    #[test]
    fn what_looks_like_a_secret_is_never_plain() {
        for (key, value) in [
            ("node.Meta.db_password", json!("hunter2")),
            ("node.Meta.db", json!("postgres://app:hunter2@db/shop")),
            ("node.Meta.db", json!("http://a http://app:hunter2@b")),
            ("node.Meta.db", json!("app:hunter2@tcp(db)/shop")),
            ("node.Meta.db", json!("host=db password = hunter2")),
            ("node.Meta.db", json!(r#"{"apiKey": "hunter2"}"#)),
            ("node.Meta.repository", json!("https://hunter2@example.org")),
            (
                "node.Meta.download",
                json!("https://example.org/a?sig=hunter2"),
            ),
            ("node.Meta.header", json!("Bearer hunter2")),
            (
                "node.Meta.pem",
                json!("-----BEGIN EC PRIVATE KEY-----\nhunter2"),
            ),
            ("plugin.own.args", json!(["-token", "hunter2"])),
            ("plugin.own.config.env", json!(["DB_PASS=hunter2"])),
            ("plugin.own.config.auth.pin", json!("hunter2")),
            ("keyring.pkcs11.config.pin", json!("hunter2")),
            ("server.license_path", json!("hunter2")),
            (
                "agent.Telemetry.CirconusCheckSubmissionURL",
                json!("https://example.org/hunter2"),
            ),
            ("vault.address", json!("hunter2@example.org")),
        ] {
            let path = SettingPath::parse(key);
            let plain = path.stored_value(&value, ValueStorage::Plain);
            assert!(!plain.to_string().contains("hunter2"), "{value}");
            assert_eq!(plain, path.stored_value(&value, ValueStorage::Checksums));
        }
    }

    #[test]
    fn only_a_field_makes_a_secret_or_an_expected_difference() {
        for key in [
            "namespace.auth.Quota",
            "namespace.Name.Quota",
            "node_pool.secrets.NodeIdentityTTL",
            "client.host_volume.ssh.keys.read_only",
            "node.Meta.author",
            "node.Meta.Name",
            "node.Meta.cache_dir",
            "plugin.docker.config.auth.helper",
        ] {
            let path = SettingPath::parse(key);
            assert!(!path.is_secret() && path.is_stored(), "{key}");
        }
        for key in [
            "consul.auth",
            "keyring.awskms.access_key",
            "namespace.web.Meta.api_key",
            "plugin.own.config.auth.pin",
        ] {
            assert!(SettingPath::parse(key).is_secret(), "{key}");
        }
    }
}
