//! What is known about the public images of Ubuntu, Debian and Amazon Linux.

/// Types whose network card is in PCI slot 5. Newer ones, and those that are a whole machine, differ.
const SLOT_5: &[&str] = &["t3", "t4g", "m5", "c5", "r5", "m6", "c6", "r6"];

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Family {
    Ubuntu,
    Debian,
    Amazon,
}

impl Family {
    /// Returns its name in cloud-init.
    pub fn name(self) -> &'static str {
        match self {
            Self::Ubuntu => "ubuntu",
            Self::Debian => "debian",
            Self::Amazon => "amazon",
        }
    }

    /// Returns the login users of the other families.
    pub fn users_of_others(self) -> [&'static str; 2] {
        match self {
            Self::Ubuntu => ["admin", "ec2-user"],
            Self::Debian => ["ec2-user", "ubuntu"],
            Self::Amazon => ["admin", "ubuntu"],
        }
    }
}

/// One release of a distribution.
pub(super) struct Distro {
    pub family: Family,
    pub version: &'static str,
    pub code_name: &'static str,
    /// Parts of its images' names.
    names: &'static [&'static str],
    /// Its container image, if `--real-packages` can use it.
    pub image: Option<&'static str>,
    /// The programs that it does not have.
    pub lacks: &'static [&'static str],
    /// The beginnings of the instance types on which its network card is `eth0`.
    eth0_on: &'static [&'static str],
    /// Whether its images ask for version 2 of the metadata service.
    pub asks_for_tokens: bool,
    pub has_nomad_package: bool,
}

pub(super) const NOBLE: Distro = Distro {
    family: Family::Ubuntu,
    version: "24.04",
    code_name: "noble",
    names: &["noble", "24.04"],
    image: Some("ubuntu:24.04"),
    lacks: &[
        "yum",
        "dnf",
        "yum-config-manager",
        "amazon-linux-extras",
        "unzip",
        "aws",
    ],
    eth0_on: &[],
    asks_for_tokens: true,
    has_nomad_package: false,
};
const FOCAL: Distro = Distro {
    version: "20.04",
    code_name: "focal",
    names: &["focal", "20.04"],
    image: None,
    eth0_on: &["t2."],
    asks_for_tokens: false,
    has_nomad_package: true,
    ..NOBLE
};
const BOOKWORM: Distro = Distro {
    family: Family::Debian,
    version: "12",
    code_name: "bookworm",
    names: &["debian-12"],
    image: Some("debian:12"),
    lacks: &[
        "yum",
        "dnf",
        "yum-config-manager",
        "amazon-linux-extras",
        "unzip",
        "jq",
        "gpg",
    ],
    asks_for_tokens: false,
    ..NOBLE
};
const AMAZON_2023: Distro = Distro {
    family: Family::Amazon,
    version: "2023",
    code_name: "",
    names: &["al2023-ami-20", "al2023-ami-kernel", "al2023-ami-*"],
    image: Some("amazonlinux:2023"),
    lacks: &["apt", "apt-get", "dpkg", "amazon-linux-extras"],
    ..NOBLE
};

/// The first that matches counts.
const DISTROS: &[Distro] = &[
    AMAZON_2023,
    Distro {
        version: "2",
        names: &["amzn2-ami-hvm", "amzn2-ami-kernel"],
        image: None,
        lacks: &["apt", "apt-get", "dpkg"],
        eth0_on: &[""],
        asks_for_tokens: false,
        ..AMAZON_2023
    },
    Distro {
        version: "26.04",
        code_name: "resolute",
        names: &["resolute", "26.04"],
        image: Some("ubuntu:26.04"),
        ..NOBLE
    },
    NOBLE,
    Distro {
        version: "22.04",
        code_name: "jammy",
        names: &["jammy", "22.04"],
        image: Some("ubuntu:22.04"),
        has_nomad_package: false,
        ..FOCAL
    },
    FOCAL,
    Distro {
        version: "18.04",
        code_name: "bionic",
        names: &["bionic", "18.04"],
        ..FOCAL
    },
    BOOKWORM,
    Distro {
        version: "13",
        code_name: "trixie",
        names: &["debian-13"],
        image: Some("debian:13"),
        ..BOOKWORM
    },
];

impl Distro {
    /// `search` has the texts with which a configuration looks for an image.
    pub fn of(search: &str) -> Option<&'static Self> {
        DISTROS
            .iter()
            .find(|distro| distro.names.iter().any(|part| search.contains(part)))
    }

    /// Returns the name of the network card, if it is known for the instance type.
    pub fn interface(&self, kind: &str) -> Option<&'static str> {
        let is_among = |starts: &[&str]| starts.iter().any(|start| kind.starts_with(start));
        if is_among(self.eth0_on) {
            Some("eth0")
        } else if kind.starts_with("t2.") {
            Some("enX0")
        } else if is_among(SLOT_5) && !kind.contains("metal") {
            Some("ens5")
        } else {
            None
        }
    }

    /// Returns its `/etc/os-release`, unless it is Ubuntu, which the shims imitate anyway.
    pub fn os_release(&self) -> Option<String> {
        let Self {
            version, code_name, ..
        } = self;
        match self.family {
            Family::Ubuntu => None,
            Family::Debian => Some(format!(
                "NAME=\"Debian GNU/Linux\"\nID=debian\nVERSION_ID={version}\nVERSION_CODENAME={code_name}\n"
            )),
            Family::Amazon => Some(format!(
                "NAME=\"Amazon Linux\"\nID=amzn\nID_LIKE=fedora\nVERSION_ID={version}\n"
            )),
        }
    }
}
