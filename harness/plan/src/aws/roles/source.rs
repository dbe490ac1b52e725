//! What showed the role of a machine, or why it has none.

use std::fmt;

use rehearse_nomad::spec::Role;

use crate::aws::PlannedMachine;

/// What showed the role of a machine, or why it has none. Secrets are already hidden in its texts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum RoleSource {
    /// A file of the agent enables the role.
    Enabled {
        role: Role,
        file: String,
    },
    Provisioner(Role),
    /// A command of the user data.
    Command(String),
    Tag {
        key: String,
        value: String,
    },
    Resource(String),
    /// The resource's key in `for_each`.
    Key(String),
    Module(String),
    Image(String),
    /// A name such as `worker`, which other programs use too.
    CommonName(String),
    Assumed,

    #[default]
    Nothing,
    EmptyConfiguration,
    /// Provisioners write files for both roles.
    BothProvisioned,
    /// The name in this source is that of another program.
    OtherProgram(Box<RoleSource>),
    /// The name contains a role, but nothing in the configuration mentions Nomad.
    NoNomad(String),
    /// The name contains `server`, but only the other servers have user data and mention Nomad.
    UnlikeServers(String),
    /// The name contains this role, but only the other machines with it have a configuration.
    NotConfigured(Role),
}

impl RoleSource {
    /// Returns the name from which the role was read; empty if it is not from a name.
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Tag { value: name, .. }
            | Self::Resource(name)
            | Self::Key(name)
            | Self::Module(name)
            | Self::Image(name)
            | Self::CommonName(name)
            | Self::NoNomad(name)
            | Self::UnlikeServers(name) => name,
            Self::OtherProgram(source) => source.name(),
            _ => "",
        }
    }
}

impl fmt::Display for RoleSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Enabled { role, file } => write!(f, "`{role}` is enabled in {file}"),
            Self::Provisioner(role) => write!(f, "a provisioner enables `{role}`"),
            Self::Command(command) => write!(f, "the user data contains `{command}`"),
            Self::Tag { key, value } => write!(f, "tag `{key}` is `{value}`"),
            Self::Resource(name) => write!(f, "the resource is called `{name}`"),
            Self::Key(key) => write!(f, "its key is `{key}`"),
            Self::Module(name) => write!(f, "the module is called `{name}`"),
            Self::Image(image) => write!(f, "its image is `{image}`"),
            Self::CommonName(name) => write!(f, "its name is `{name}`"),
            Self::Assumed => {
                f.write_str("its role could not be determined, so a typical one is assumed")
            }
            Self::Nothing => f.write_str("its configuration, tags and name do not show it"),
            Self::EmptyConfiguration => f.write_str("its agent's configuration is empty"),
            Self::BothProvisioned => f.write_str(
                "the script of a provisioner decides whether it is a server or a client",
            ),
            Self::OtherProgram(source) => write!(f, "{source}, which is not Nomad"),
            Self::NoNomad(name) => write!(
                f,
                "`{name}` could be any server: nothing in the configuration mentions Nomad"
            ),
            Self::UnlikeServers(name) => write!(
                f,
                "`{name}` could be any server: it has no user data, and only the other servers mention Nomad"
            ),
            Self::NotConfigured(role) => write!(
                f,
                "its name contains `{role}`, but nothing sets up Nomad on it, and the other {role}s are configured"
            ),
        }
    }
}

impl PlannedMachine {
    pub(crate) fn role_source(&self) -> &RoleSource {
        &self.role_source
    }

    pub(crate) fn set_role(&mut self, role: Option<Role>, source: RoleSource) {
        (self.role, self.role_from) = (role, source.to_string());
        self.role_source = source;
    }
}
