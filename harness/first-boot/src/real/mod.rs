//! `--real-packages`: user data runs on its machine's own distribution, under the real cloud-init.

use std::collections::BTreeMap;
use std::time::Duration;

use rehearse_cluster::docker::archive::ArchiveMember;
use rehearse_cluster::engine::ProgramProvider;
use rehearse_cluster::engine::gateway::PackageGateway;
use rehearse_nomad::causes::with_causes;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::Arch;
use rehearse_plan::aws::AwsCluster;

use crate::as_written::MachineSystem;
use crate::from_terraform::BootResults;
use crate::paths::for_container;
use crate::scripts::BootScripts;
use crate::{BootOptions, BootableMachine};

/// Long enough for an upgrade of all packages on a slow line.
const LIMIT: Duration = Duration::from_mins(15);

/// Programs that need the kernel, systemd, AWS or other machines, and those whose calls are logged.
const WITH_SHIM: &str = "apt apt-get dnf dpkg rpm yum curl wget jq unzip nomad consul vault \
    reboot shutdown poweroff systemctl service journalctl hostnamectl timedatectl resolvectl networkctl netplan loginctl \
    localectl systemd-run systemd-cat udevadm cloud-init logger crontab at snap chronyc \
    sysctl modprobe mount umount mountpoint findmnt swapon swapoff mkswap fallocate mkfs mkfs.ext4 mkfs.xfs blkid lsblk \
    fdisk sfdisk sgdisk parted partprobe wipefs growpart resize2fs chattr setcap setfacl \
    iptables ip6tables iptables-restore iptables-save nft ufw firewall-cmd netfilter-persistent \
    ip ifconfig ss netstat nc ping dig host nslookup ssh scp docker podman docker-compose \
    aws ec2-metadata ec2metadata ebsnvme-id nvme";
/// Every system has these, and the shims need them themselves.
const WRAPPED: [&str; 9] = [
    "base64", "file", "hostname", "ln", "mv", "rm", "sed", "sleep", "tar",
];

/// Why a machine cannot get its distribution.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NoDistribution {
    #[error(
        "{option} has no image for the system of `{0}`: name one of Debian, Ubuntu or Amazon Linux 2023, e.g. with `--boot-image ubuntu:24.04`",
        option = UserOption::RealPackages
    )]
    Unknown(String),
    #[error("{option}: {0}", option = UserOption::RealPackages)]
    NoImage(String),
}

pub(crate) struct RealPackages {
    pub gateway: PackageGateway,
    /// By the machines' addresses.
    images: BTreeMap<String, (String, Arch)>,
}

impl RealPackages {
    /// Returns how the user data of the machine with this address runs.
    pub fn options(&self, address: &str, quick: &BootOptions) -> BootOptions {
        let (image, arch) = &self.images[address];
        BootOptions {
            image: image.clone(),
            platform: arch.platform(),
            limit: LIMIT,
            ..quick.clone()
        }
    }
}

impl BootResults {
    /// Makes the images of the machines. `base` replaces the public images of their distributions.
    pub async fn use_real_packages(
        &mut self,
        cluster: &AwsCluster,
        base: Option<&str>,
        supply: &ProgramProvider<'_>,
        gateway: PackageGateway,
        run: &str,
    ) -> Result<(), NoDistribution> {
        let mut images = BTreeMap::new();
        for machine in &cluster.machines {
            let public = self
                .systems
                .get(&machine.address)
                .copied()
                .and_then(MachineSystem::image);
            let base = base
                .or(public.as_deref())
                .ok_or_else(|| NoDistribution::Unknown(machine.name.to_string()))?;
            let arch = machine.arch.unwrap_or(Arch::Amd64);
            let image = supply
                .with_packages(base, arch, include_str!("image.sh"), &gateway, run)
                .await;
            let image = image.map_err(|error| NoDistribution::NoImage(with_causes(&error)))?;
            images.insert(machine.address.clone(), (image, arch));
        }
        self.real = Some(RealPackages { gateway, images });
        Ok(())
    }
}

pub(crate) fn uploads(subject: &BootableMachine, scripts: &BootScripts) -> Vec<ArchiveMember> {
    let mut files = vec![
        ArchiveMember::file("/rehearse/real-packages", 0o644, WITH_SHIM),
        ArchiveMember::file(
            "/rehearse/cloud-init.sh",
            0o755,
            include_str!("cloud-init.sh"),
        ),
        ArchiveMember::file(
            "/rehearse/user-data",
            0o600,
            &for_container(&subject.user_data),
        ),
        ArchiveMember::file("/rehearse/part-names", 0o644, &scripts.names_in_cloud_init),
    ];
    files.extend(
        WRAPPED
            .map(|name| ArchiveMember::link(format!("/rehearse/shims/{name}"), "/rehearse/shim")),
    );
    files
}
