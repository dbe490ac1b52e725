//! Which programs, users and folders that are missing here are missing on AWS, too.

use super::{FinishedBoot, MachineSystem};
use crate::disk::{is_in, parent};

/// Packages whose folders are imitated or in [`SYSTEM_FOLDERS`], or that scripts do not write to.
const WITHOUT_FOLDERS: &str = "apt-transport-https awscli bridge-utils ca-certificates consul containerd containerd.io \
    curl dmidecode dnsutils docker docker-buildx-plugin docker-ce docker-ce-cli docker-compose-plugin docker.io git gnupg \
    gnupg-agent gnupg2 gpg htop jq less lsb-release make net-tools nomad redis-tools rsync shadow-utils socat \
    software-properties-common tar tmux tree unzip vault vim wget yum-utils zip";

/// Places in which scripts make folders, each with those that public images or these packages may have there. A place
/// comes before those above it, and `*` is any name.
const SYSTEM_FOLDERS: &[(&str, &str)] = &[
    (
        "/etc",
        "NetworkManager alternatives amazon apparmor.d audit bash_completion.d ca-certificates chrony chrony.d cloud cni \
         containerd cron.monthly dnf dnsmasq.d docker dpkg grub.d iproute2 kernel lvm network networkd-dispatcher pki \
         polkit-1 rc.d tmpfiles.d ufw vim yum",
    ),
    ("/home/*", ".aws .cache .config .docker .local .ssh snap"),
    ("/root", ".aws .cache .config .docker .local .ssh snap"),
    ("/usr/local/etc", ""),
    (
        "/usr/local/share",
        "applications ca-certificates fonts info man",
    ),
    (
        "/usr/local",
        "aws-cli bin etc games include lib lib64 libexec man sbin share src",
    ),
    (
        "/var/lib",
        "alternatives amazon apt chrony cloud cni containerd dbus dhclient dhcp dnf docker dpkg logrotate misc nfs pam \
         polkit-1 private rpm snapd sudo systemd ucf update-notifier yum",
    ),
    (
        "/var/log",
        "amazon apt audit chrony journal landscape private sa sysstat unattended-upgrades",
    ),
    (
        "/var",
        "account adm backups cache crash db empty kerberos lib local lock log mail opt run snap spool tmp",
    ),
];

fn is_listed(name: &str, list: &str) -> bool {
    list.split_whitespace().any(|listed| listed == name)
}

/// Returns the folder of a path that is directly in one of the places of [`SYSTEM_FOLDERS`], unless a system may have it.
fn own_folder(parts: &[&str]) -> Option<String> {
    for (place, of_system) in SYSTEM_FOLDERS {
        let place = Vec::from_iter(place.split('/'));
        let is_inside = place
            .iter()
            .zip(parts)
            .all(|(name, part)| name == part || *name == "*");
        if is_inside && let Some([folder, _, ..]) = parts.get(place.len()..) {
            return (!is_listed(folder, of_system)).then(|| parts[..=place.len()].join("/"));
        }
    }
    None
}

impl FinishedBoot {
    /// Returns whether neither a public image nor an imitated package can have this program, user or file.
    pub(super) fn is_really_missing(&self, name: &str) -> bool {
        if self.is_real() && self.system.is_some_and(MachineSystem::is_complete) {
            return !is_in(
                name,
                &[
                    "/boot",
                    "/dev",
                    "/etc/default",
                    "/etc/netplan",
                    "/proc",
                    "/run",
                    "/sys",
                ],
            );
        }
        // Programs are absent, and users with their groups and homes.
        let disk = &self.ran.disk;
        let first_part = match name.strip_prefix("/home/") {
            Some(path) => path.split('/').next(),
            None => name.split(':').next(),
        };
        for absent in disk.noted("absent").split_whitespace() {
            if first_part == Some(absent) && disk.id("/etc/passwd", absent).is_none() {
                return true;
            }
        }
        let packages = self.assumed("package");
        let packages = packages
            .iter()
            .filter_map(|package| package.split('=').next());
        let others =
            Vec::from_iter(packages.filter(|package| !is_listed(package, WITHOUT_FOLDERS)));
        if others.iter().any(|package| name.contains(package)) {
            return false;
        }
        let parts = Vec::from_iter(name.split('/'));
        let is_in_new_folder = match parts[..] {
            ["", "etc" | "home" | "root" | "usr" | "var", ..] => {
                others.is_empty()
                    && own_folder(&parts).is_some_and(|folder| disk.get(&folder).is_none())
            }
            ["", "opt", folder, ..] => {
                !is_listed(folder, "aws cni containerd")
                    && !others.iter().any(|package| package.contains(folder))
            }
            ["", top, ..] => !is_listed(
                top,
                "bin boot dev lib lib64 proc rehearse run sbin snap sys",
            ),
            _ => false,
        };
        // Their own folders are missing, too. For `/etc/nginx/sites-available/nomad`, a package may bring the folder.
        if let Some((before, _)) = name.split_once("nomad").or(name.split_once("consul.d")) {
            let folder = parent(before);
            let is_of_package = is_in(folder, &["/etc", "/home", "/usr/share", "/var"]);
            return is_in_new_folder || !is_of_package || disk.get(folder).is_some();
        }
        if is_in_new_folder && self.own_image().is_none() && !self.made_up.is_in(name) {
            return true;
        }
        // It is a word of bash, in a script for `sh`.
        name == "source" && self.system.is_some_and(MachineSystem::has_dash)
    }
}

#[cfg(test)]
mod tests {
    use super::own_folder;

    #[test]
    fn only_a_folder_that_no_system_has_is_the_users_own() {
        for (path, expected) in [
            ("/etc/shop/a.env", Some("/etc/shop")),
            ("/etc/shop/", Some("/etc/shop")),
            ("/home/ubuntu/jobs/a/b.hcl", Some("/home/ubuntu/jobs")),
            ("/usr/local/etc/shop/a", Some("/usr/local/etc/shop")),
            ("/var/lib/shop/a", Some("/var/lib/shop")),
            ("/var/shop/a", Some("/var/shop")),
            ("/etc/shop.env", None),
            ("/etc/containerd/config.toml", None),
            ("/home/ubuntu/.ssh/config", None),
            ("/usr/local/etc/a", None),
            ("/var/lib/cloud/a", None),
            ("/var/lib/a", None),
        ] {
            let parts = Vec::from_iter(path.split('/'));
            assert_eq!(own_folder(&parts).as_deref(), expected, "{path}");
        }
    }
}
