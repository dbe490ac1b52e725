//! What a message asks the user to set. The command prints it as an option, and the library as a method.

use std::fmt;

tokio::task_local! {
    /// Is set while the library works for a test.
    static IN_LIBRARY: ();
}

/// Runs work for the library, so that its messages name methods. A task that it spawns needs this again.
pub fn as_methods<F: Future>(work: F) -> impl Future<Output = F::Output> {
    IN_LIBRARY.scope((), work)
}

/// Like [`as_methods`], for work that does not wait.
pub fn as_methods_sync<T>(work: impl FnOnce() -> T) -> T {
    IN_LIBRARY.sync_scope((), work)
}

fn is_in_library() -> bool {
    IN_LIBRARY.try_with(|()| ()).is_ok()
}

/// An option of the command that the library has, too. It is displayed in backticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserOption {
    Accept,
    AclPolicy,
    Aim,
    AllowCommands,
    AllowHost,
    Assume,
    BaseImage,
    Check,
    ClientFiles,
    Clients,
    Cluster,
    Consul,
    ConsulBinary,
    ConsulKey,
    DataSize,
    Engine,
    Fact,
    From,
    HostVolume,
    Image,
    Job,
    JobNetwork,
    JobVar,
    Keep,
    LeaveOut,
    License,
    NewVersion,
    NoConsul,
    NoVault,
    NomadBinary,
    NomadVar,
    NomadVersion,
    Pull,
    RealPackages,
    Region,
    Releases,
    Request,
    Set,
    Strict,
    Target,
    Timeout,
    UpgradeTo,
    Vault,
    VaultBinary,
    VaultSecret,
}

impl UserOption {
    /// Returns its name in the command and in the library. There, `{}` stands for its value, and `{name}` for the part
    /// of that before `:` or `=`.
    #[rustfmt::skip]
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::Accept => ("accept", r#".accept("{}")"#),
            Self::AclPolicy => ("acl-policy", "Job::acl_policy"),
            Self::Aim => ("aim", "Rehearsal::aim"),
            Self::AllowCommands => ("allow-commands", "Rehearsal::allow_commands"),
            Self::AllowHost => ("allow-host", "ClusterBuilder::closed_network"),
            Self::Assume => ("assume", "Terraform::assume"),
            Self::BaseImage => ("base-image", "ClusterBuilder::base_image"),
            Self::Check => ("check", "Rehearsal::check"),
            Self::ClientFiles => ("client-files", r#".client_files("{name}", PATH)"#),
            Self::Clients => ("clients", "ClusterBuilder::clients({})"),
            Self::Cluster => ("cluster", "Rehearsal::run_on"),
            Self::Consul => ("consul", "ClusterBuilder::consul"),
            Self::ConsulBinary => ("consul-binary", "ClusterBuilder::consul"),
            Self::ConsulKey => ("consul-key", r#"ClusterBuilder::consul_key("{name}", VALUE)"#),
            Self::DataSize => ("data-size", "ClusterBuilder::data_size"),
            Self::Engine => ("engine", "REHEARSE_ENGINE={}"),
            Self::Fact => ("fact", r#"Job::fact("{}")"#),
            Self::From => ("from", "Terraform::folder"),
            Self::HostVolume => ("host-volume", r#".host_volume("{name}", CLIENTS)"#),
            Self::Image => ("image", "REHEARSE_IMAGE={}"),
            Self::Job => ("job", "Rehearsal::job"),
            Self::JobNetwork => ("job-network", "ClusterBuilder::{}_network"),
            Self::JobVar => ("job-var", r#"Job::var("{name}", VALUE)"#),
            Self::Keep => ("keep", "REHEARSE_KEEP_CLUSTER"),
            Self::LeaveOut => ("leave-out", "Terraform::leave_out"),
            Self::License => ("license", "ClusterBuilder::license"),
            Self::NewVersion => ("new-version", "Rehearsal::new_version"),
            Self::NoConsul => ("no-consul", "ClusterBuilder::no_consul"),
            Self::NoVault => ("no-vault", "ClusterBuilder::no_vault"),
            Self::NomadBinary => ("nomad-binary", "ClusterBuilder::nomad_binary"),
            Self::NomadVar => ("nomad-var", r#"Job::nomad_var("{name}", KEY, VALUE)"#),
            Self::NomadVersion => ("nomad-version", r#"ClusterBuilder::nomad_version("{}")"#),
            Self::Pull => ("pull", "REHEARSE_PULL={}"),
            Self::RealPackages => ("real-packages", "Terraform::real_packages"),
            Self::Region => ("region", r#"ClusterBuilder::region("{}")"#),
            Self::Releases => ("releases", "REHEARSE_RELEASES={}"),
            Self::Request => ("request", "Rehearsal::request"),
            Self::Set => ("set", r#"ClusterBuilder::set("{name}", VALUE)"#),
            Self::Strict => ("strict", "Job::strict"),
            Self::Target => ("target", "REHEARSE_TARGET={}"),
            Self::Timeout => ("timeout", "ClusterBuilder::timeout"),
            Self::UpgradeTo => ("upgrade-to", "ClusterBuilder::upgrade_to"),
            Self::Vault => ("vault", "ClusterBuilder::vault"),
            Self::VaultBinary => ("vault-binary", "ClusterBuilder::vault"),
            Self::VaultSecret => ("vault-secret", r#"ClusterBuilder::vault_secret("{name}", KEY, VALUE)"#),
        }
    }

    /// Returns the option with a value.
    pub fn with(self, value: impl fmt::Display) -> Remedy {
        Remedy {
            value: Some(value.to_string()),
            ..self.into()
        }
    }

    /// Like [`Self::with`], for a text of the user, which the command quotes for a shell.
    pub fn with_quoted(self, value: impl fmt::Display) -> Remedy {
        Remedy {
            is_quoted: true,
            ..self.with(value)
        }
    }

    /// See [`Remedy::in_hint`].
    pub fn in_hint(self) -> String {
        Remedy::from(self).in_hint()
    }

    /// See [`Remedy::in_command`].
    pub fn in_command(self, command: &str) -> String {
        Remedy::from(self).in_command(command)
    }
}

impl fmt::Display for UserOption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Remedy::from(*self).fmt(f)
    }
}

/// An option with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    option: UserOption,
    value: Option<String>,
    is_quoted: bool,
}

impl From<UserOption> for Remedy {
    fn from(option: UserOption) -> Self {
        Self {
            option,
            value: None,
            is_quoted: false,
        }
    }
}

impl Remedy {
    /// Leaves out the backticks of an option, because a hint is there to be copied.
    pub fn in_hint(&self) -> String {
        if is_in_library() {
            self.to_string()
        } else {
            self.as_option()
        }
    }

    /// Like [`Self::in_hint`], after a command such as `up`.
    pub fn in_command(&self, command: &str) -> String {
        if is_in_library() {
            self.to_string()
        } else {
            format!("rehearse {command} {}", self.as_option())
        }
    }

    fn as_option(&self) -> String {
        let (name, _) = self.option.names();
        match &self.value {
            Some(value) if self.is_quoted => format!("--{name} {}", crate::escape::shell(value)),
            Some(value) => format!("--{name} {value}"),
            None => format!("--{name}"),
        }
    }

    fn as_method(&self) -> String {
        let (_, call) = self.option.names();
        let Some(value) = &self.value else {
            return call.split(['(', '=']).next().unwrap_or(call).to_owned();
        };
        let name = value.split([':', '=']).next().unwrap_or(value);
        match call.split_once("{name}") {
            Some((before, after)) => format!("{before}{name}{after}"),
            None => call.replace("{}", value),
        }
    }
}

impl fmt::Display for Remedy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = if is_in_library() {
            self.as_method()
        } else {
            self.as_option()
        };
        write!(f, "`{text}`")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remedy_is_an_option_for_the_command_and_a_method_for_the_library() {
        for (remedy, option, method) in [
            (
                UserOption::Fact.with_quoted("a>=1"),
                "`--fact 'a>=1'`",
                r#"`Job::fact("a>=1")`"#,
            ),
            (
                UserOption::NomadVar.with("a/b:KEY=VALUE"),
                "`--nomad-var a/b:KEY=VALUE`",
                r#"`Job::nomad_var("a/b", KEY, VALUE)`"#,
            ),
            (UserOption::JobVar.into(), "`--job-var`", "`Job::var`"),
        ] {
            assert_eq!(remedy.to_string(), option);
            assert_eq!(as_methods_sync(|| remedy.to_string()), method);
        }
    }

    #[test]
    fn only_the_command_shows_a_command_in_a_hint() {
        let hint = || UserOption::Engine.with("simulator").in_command("up");
        assert_eq!(hint(), "rehearse up --engine simulator");
        assert_eq!(as_methods_sync(hint), "`REHEARSE_ENGINE=simulator`");
    }
}
