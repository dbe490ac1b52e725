//! Finds the operating system of a machine with a public image, and makes the shims imitate it.

use rehearse_plan::aws::{PackerImage, PlannedMachine, TerraformFact, steps};
use rehearse_terraform::TerraformConfiguration;

use super::distro::{Distro, Family, NOBLE};
use super::doubts::OF_ACCOUNTS;
use crate::BootableMachine;
use crate::user_data::unread_keys;

/// Returns the name, release and version that cloud-init reports. The shims imitate Ubuntu if the image is unknown.
pub(crate) fn distro_of(machine: &PlannedMachine) -> [&'static str; 3] {
    let distro = Distro::of(&machine.equipment().image_search).unwrap_or(&NOBLE);
    [distro.family.name(), distro.code_name, distro.version]
}

/// Returns the programs that `sh` and `awk` are, as the line that the shims read. If no name shows the system, its
/// package manager does.
pub(crate) fn sh_and_awk(machine: &PlannedMachine, image: Option<&PackerImage>) -> &'static str {
    let mut words = vec![machine.user_data.words()];
    words.extend(image.map(PackerImage::words));
    let uses = |names| {
        words
            .iter()
            .any(|words| words.mention_with("install", names))
    };
    let distro = Distro::of(&machine.equipment().image_search).or_else(|| Distro::of(&image?.base));
    match distro.map(|distro| distro.family) {
        Some(Family::Debian) => "dash mawk\n",
        Some(Family::Amazon) => "bash gawk\n",
        None if uses(&["yum ", "dnf "]) && !uses(&["apt"]) => "bash gawk\n",
        Some(Family::Ubuntu) | None => "dash gawk\n",
    }
}

/// What is known about the operating system of a machine with a public image.
#[derive(Clone, Copy)]
pub(crate) struct MachineSystem {
    distro: &'static Distro,
    /// `None` if it is not known for the machine's type.
    pub interface: Option<&'static str>,
    /// Whether the image asks for version 2 of the metadata service, and the configuration leaves it at that.
    needs_tokens: bool,
}

impl MachineSystem {
    pub fn of(configuration: &TerraformConfiguration, machine: &PlannedMachine) -> Option<Self> {
        let kind = machine.instance_type.known().map_or("", String::as_str);
        let has_default_tokens = machine.metadata.tokens == TerraformFact::Absent;
        if let Some(search) = machine.named_system(machine.image_id()) {
            return Self::new(search, kind, has_default_tokens);
        }
        let (TerraformFact::Unknown { expression, .. }, true) = (&machine.image, machine.is_stock)
        else {
            return None;
        };

        // The image may be any of the data sources that the expression names.
        let sources = configuration.resources.iter();
        let sources = sources.filter(|source| expression.contains(&format!("{}.", source.address)));
        let fields = sources
            .flat_map(|source| ["filter", "name", "name_regex"].map(|name| source.field(name)));
        let search: String = fields
            .flatten()
            .map(|value| value.to_json().to_string())
            .collect();
        Self::new(&search, kind, has_default_tokens)
    }

    /// Returns the system of the public image on which a machine's Packer template builds.
    pub fn of_template(subject: &BootableMachine) -> Option<Self> {
        let base = &subject.image.as_ref()?.base;
        let is_public = ["\"ubuntu/images", "\"debian-", "\"amzn2-", "\"al2023-"]
            .iter()
            .any(|start| base.contains(start));
        if !is_public {
            return None;
        }

        let kind = subject.answers.get("metadata/meta-data/instance-type")?;
        Self::new(base, kind, false)
    }

    fn new(search: &str, kind: &str, has_default_tokens: bool) -> Option<Self> {
        let distro = Distro::of(search)?;
        Some(Self {
            distro,
            interface: distro.interface(kind),
            needs_tokens: distro.asks_for_tokens && has_default_tokens,
        })
    }

    /// Returns the container image of its distribution.
    pub fn image(self) -> Option<String> {
        self.distro.image.map(str::to_owned)
    }

    pub fn has_dash(self) -> bool {
        self.distro.family != Family::Amazon
    }

    /// Returns whether the image of `--real-packages` is known to have the programs of the one on AWS.
    pub fn is_complete(self) -> bool {
        self.distro.family == Family::Debian
    }

    /// Returns the machine with shims that refuse what this system refuses.
    pub fn apply(self, subject: &BootableMachine) -> BootableMachine {
        // `packages` of cloud-init is imitated with `apt-get`, and its repositories are not read.
        let has_packages = steps(&subject.user_data)
            .iter()
            .any(|step| step.name == "packages");
        let has_sources = has_key(subject, &["apt", "apt_sources", "yum_repos"]);

        let mut absent = self.distro.lacks.to_vec();
        if has_packages {
            absent.retain(|program| *program != "apt-get");
        }
        if !has_key(subject, &OF_ACCOUNTS) {
            absent.extend(self.distro.family.users_of_others());
        }

        let mut subject = subject.clone();
        let answers = &mut subject.answers;
        answers.insert("absent".to_owned(), absent.join(" "));
        if let Some(text) = self.distro.os_release() {
            answers.insert("os-release".to_owned(), text);
        }
        if let Some(name) = self.interface {
            answers.insert("interface".to_owned(), name.to_owned());
        }
        if self.needs_tokens {
            answers.insert("tokens-required".to_owned(), String::new());
        }
        if !self.distro.has_nomad_package && !has_packages && !has_sources {
            answers.insert("needs-repository".to_owned(), String::new());
        }
        subject
    }
}

fn has_key(subject: &BootableMachine, keys: &[&str]) -> bool {
    let unread = unread_keys(&subject.user_data);
    unread.iter().any(|key| keys.contains(&key.as_str()))
}
