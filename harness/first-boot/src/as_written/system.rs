//! What is known about the public images of Ubuntu, Debian and Amazon Linux.

use rehearse_plan::aws::{PackerImage, PlannedMachine, TerraformFact, steps};
use rehearse_terraform::TerraformConfiguration;

use super::doubts::OF_ACCOUNTS;
use crate::BootableMachine;
use crate::scripts::unread_keys;

/// Parts of the images' names, each with its system. The first that matches counts.
const NAMES: &[(&[&str], Family)] = &[
    (
        &["al2023-ami-20", "al2023-ami-kernel", "al2023-ami-*"],
        Family::Amazon2023,
    ),
    (&["amzn2-ami-hvm", "amzn2-ami-kernel"], Family::Amazon2),
    (&["resolute", "26.04"], Family::Ubuntu(26)),
    (&["noble", "24.04"], Family::Ubuntu(24)),
    (&["jammy", "22.04"], Family::Ubuntu(22)),
    (&["focal", "20.04", "bionic", "18.04"], Family::Ubuntu(20)),
    (&["debian-12"], Family::Debian(12)),
    (&["debian-13"], Family::Debian(13)),
];

/// Types whose network card is in PCI slot 5. Newer ones, and those that are a whole machine, differ.
const SLOT_5: &[&str] = &["t3", "t4g", "m5", "c5", "r5", "m6", "c6", "r6"];

#[derive(Clone, Copy, PartialEq)]
enum Family {
    /// With the year of its release.
    Ubuntu(u8),
    Debian(u8),
    Amazon2,
    Amazon2023,
}

impl Family {
    fn of(search: &str) -> Option<Self> {
        let (_, family) = NAMES
            .iter()
            .find(|(parts, _)| parts.iter().any(|part| search.contains(part)))?;
        Some(*family)
    }
}

/// Returns the name, release and version that cloud-init reports. The shims imitate Ubuntu if the image is unknown.
pub(crate) fn distro_of(machine: &PlannedMachine) -> [&'static str; 3] {
    match Family::of(&machine.equipment().image_search) {
        Some(Family::Ubuntu(20)) => ["ubuntu", "focal", "20.04"],
        Some(Family::Ubuntu(22)) => ["ubuntu", "jammy", "22.04"],
        Some(Family::Ubuntu(26)) => ["ubuntu", "resolute", "26.04"],
        Some(Family::Ubuntu(_)) | None => ["ubuntu", "noble", "24.04"],
        Some(Family::Debian(12)) => ["debian", "bookworm", "12"],
        Some(Family::Debian(_)) => ["debian", "trixie", "13"],
        Some(Family::Amazon2) => ["amazon", "", "2"],
        Some(Family::Amazon2023) => ["amazon", "", "2023"],
    }
}

/// Returns the programs that `sh` and `awk` are. If no name shows the system, its package manager does.
pub(crate) fn sh_and_awk(machine: &PlannedMachine, image: Option<&PackerImage>) -> &'static str {
    let mut words = vec![machine.user_data.words()];
    words.extend(image.map(PackerImage::words));
    let uses = |names| {
        words
            .iter()
            .any(|words| words.mention_with("install", names))
    };
    match Family::of(&machine.equipment().image_search).or_else(|| Family::of(&image?.base)) {
        Some(Family::Debian(_)) => "dash mawk\n",
        Some(Family::Amazon2 | Family::Amazon2023) => "bash gawk\n",
        None if uses(&["yum ", "dnf "]) && !uses(&["apt"]) => "bash gawk\n",
        Some(Family::Ubuntu(_)) | None => "dash gawk\n",
    }
}

/// What is known about the operating system of a machine with a public image.
#[derive(Clone, Copy)]
pub(crate) struct MachineSystem {
    family: Family,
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
        let kind = subject.answers.get("metadata/meta-data/instance-type")?;
        Self::new(base, kind, false).filter(|_| is_public)
    }

    fn new(search: &str, kind: &str, has_default_tokens: bool) -> Option<Self> {
        let family = Family::of(search)?;
        let is_recent = matches!(family, Family::Ubuntu(24..) | Family::Amazon2023);
        let interface = match family {
            Family::Amazon2 => Some("eth0"),
            Family::Ubuntu(..24) if kind.starts_with("t2.") => Some("eth0"),
            _ if kind.starts_with("t2.") => Some("enX0"),
            _ if kind.contains("metal") => None,
            _ => SLOT_5
                .iter()
                .any(|start| kind.starts_with(start))
                .then_some("ens5"),
        };
        Some(Self {
            family,
            interface,
            needs_tokens: is_recent && has_default_tokens,
        })
    }

    /// Returns the container image of its distribution.
    pub fn image(self) -> Option<String> {
        match self.family {
            Family::Ubuntu(..22) | Family::Amazon2 => None,
            Family::Ubuntu(year) => Some(format!("ubuntu:{year}.04")),
            Family::Debian(version) => Some(format!("debian:{version}")),
            Family::Amazon2023 => Some("amazonlinux:2023".to_owned()),
        }
    }

    pub fn has_dash(self) -> bool {
        matches!(self.family, Family::Debian(_) | Family::Ubuntu(_))
    }

    /// Returns whether the image of `--real-packages` is known to have the programs of the one on AWS.
    pub fn is_complete(self) -> bool {
        matches!(self.family, Family::Debian(_))
    }

    /// Returns the login users of the other systems.
    fn users_of_others(self) -> &'static str {
        match self.family {
            Family::Ubuntu(_) => "admin ec2-user",
            Family::Debian(_) => "ec2-user ubuntu",
            Family::Amazon2 | Family::Amazon2023 => "admin ubuntu",
        }
    }

    /// Returns the machine with shims that refuse what this system refuses.
    pub fn apply(self, subject: &BootableMachine) -> BootableMachine {
        // `packages` of cloud-init is imitated with `apt-get`, and its repositories are not read.
        let has_packages = steps(&subject.user_data)
            .iter()
            .any(|step| step.name == "packages");
        let has_sources = has_key(subject, &["apt", "apt_sources", "yum_repos"]);
        let amazon = |version| {
            format!("NAME=\"Amazon Linux\"\nID=amzn\nID_LIKE=fedora\nVERSION_ID={version}\n")
        };
        let (absent, release) = match self.family {
            Family::Ubuntu(_) => (
                "yum dnf yum-config-manager amazon-linux-extras unzip aws",
                None,
            ),
            Family::Debian(version) => {
                let name = if version == 12 { "bookworm" } else { "trixie" };
                let release = format!(
                    "NAME=\"Debian GNU/Linux\"\nID=debian\nVERSION_ID={version}\nVERSION_CODENAME={name}\n"
                );
                (
                    "yum dnf yum-config-manager amazon-linux-extras unzip jq gpg",
                    Some(release),
                )
            }
            Family::Amazon2 => ("apt apt-get dpkg", Some(amazon(2))),
            Family::Amazon2023 => ("apt apt-get dpkg amazon-linux-extras", Some(amazon(2023))),
        };
        let mut absent = if has_packages {
            absent.replace("apt-get ", "")
        } else {
            absent.to_owned()
        };
        if !has_key(subject, &OF_ACCOUNTS) {
            absent = format!("{absent} {}", self.users_of_others());
        }
        let mut subject = subject.clone();
        let answers = &mut subject.answers;
        answers.insert("absent".to_owned(), absent);
        answers.extend(release.map(|text| ("os-release".to_owned(), text)));
        if let Some(name) = self.interface {
            answers.insert("interface".to_owned(), name.to_owned());
        }
        if self.needs_tokens {
            answers.insert("tokens-required".to_owned(), String::new());
        }
        // Ubuntu had a package of its own until 20.04.
        if self.family != Family::Ubuntu(20) && !has_packages && !has_sources {
            answers.insert("needs-repository".to_owned(), String::new());
        }
        subject
    }
}

fn has_key(subject: &BootableMachine, keys: &[&str]) -> bool {
    let unread = unread_keys(&subject.user_data);
    unread.iter().any(|key| keys.contains(&key.as_str()))
}
