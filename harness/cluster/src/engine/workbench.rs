//! Provides an image in which shell scripts run: one that was given, or one with this machine's own
//! shell and usual programs.

use rehearse_nomad::spec::Arch;

use super::{
    EngineContext, EngineError, EngineKind, EngineRequest, ProgramProvider, assembly, binary,
    fallback, image, images, userland,
};
use crate::docker::archive::{ArchiveContent, ImageRecipe};

/// Folders that every distribution has, and that scripts write to.
const FOLDERS: &[&str] = &[
    "/etc/apt/apt.conf.d",
    "/etc/apt/keyrings",
    "/etc/apt/preferences.d",
    "/etc/apt/sources.list.d",
    "/etc/apt/trusted.gpg.d",
    "/etc/cron.d",
    "/etc/cron.daily",
    "/etc/cron.hourly",
    "/etc/cron.weekly",
    "/etc/default",
    "/etc/dhcp",
    "/etc/init",
    "/etc/init.d",
    "/etc/ld.so.conf.d",
    "/etc/logrotate.d",
    "/etc/modprobe.d",
    "/etc/modules-load.d",
    "/etc/needrestart/conf.d",
    "/etc/netplan",
    "/etc/pam.d",
    "/etc/profile.d",
    "/etc/rsyslog.d",
    "/etc/security/limits.d",
    "/etc/selinux",
    "/etc/skel",
    "/etc/ssh",
    "/etc/ssl/certs",
    "/etc/ssl/private",
    "/etc/sudoers.d",
    "/etc/sysconfig",
    "/etc/sysctl.d",
    "/etc/systemd/network",
    "/etc/systemd/resolved.conf.d",
    "/etc/systemd/system",
    "/etc/udev/rules.d",
    "/etc/update-motd.d",
    "/etc/yum.repos.d",
    "/home",
    "/mnt",
    "/opt",
    "/run",
    "/srv",
    "/usr/bin",
    "/usr/lib/systemd/system",
    "/usr/local/bin",
    "/usr/local/etc",
    "/usr/local/lib",
    "/usr/local/sbin",
    "/usr/local/share/ca-certificates",
    "/usr/local/src",
    "/usr/sbin",
    "/usr/share/ca-certificates",
    "/usr/share/keyrings",
    "/usr/src",
    "/var/cache/apt/archives",
    "/var/lib",
    "/var/lib/apt/lists",
    "/var/lib/cloud/scripts/per-boot",
    "/var/lib/cloud/scripts/per-instance",
    "/var/log",
    "/var/spool/cron",
];
/// Files that every distribution has, and that scripts append to. They are empty here.
const FILES: &[&str] = &[
    "/etc/apt/sources.list",
    "/etc/bash.bashrc",
    "/etc/crontab",
    "/etc/default/grub",
    "/etc/dhcp/dhclient.conf",
    "/etc/environment",
    "/etc/fstab",
    "/etc/localtime",
    "/etc/pam.d/common-session",
    "/etc/pam.d/sshd",
    "/etc/rsyslog.conf",
    "/etc/locale.gen",
    "/etc/modules",
    "/etc/motd",
    "/etc/needrestart/needrestart.conf",
    "/etc/profile",
    "/etc/security/limits.conf",
    "/etc/selinux/config",
    "/etc/ssh/sshd_config",
    "/etc/subgid",
    "/etc/subuid",
    "/etc/sudoers",
    "/etc/sysctl.conf",
    "/etc/systemd/journald.conf",
    "/etc/systemd/logind.conf",
    "/etc/systemd/resolved.conf",
    "/etc/systemd/system.conf",
    "/etc/systemd/timesyncd.conf",
    "/etc/systemd/user.conf",
    "/home/admin/.ssh/authorized_keys",
    "/home/ec2-user/.bashrc",
    "/home/ec2-user/.ssh/authorized_keys",
    "/home/ubuntu/.bashrc",
    "/home/ubuntu/.profile",
    "/home/ubuntu/.ssh/authorized_keys",
    "/root/.bashrc",
    "/var/log/cloud-init-output.log",
    "/var/log/cloud-init.log",
];
/// Most scripts check this name, and some refuse others.
const OS_RELEASE: &str = "\
PRETTY_NAME=\"Ubuntu 24.04 LTS\"
NAME=\"Ubuntu\"
VERSION_ID=\"24.04\"
VERSION=\"24.04 LTS (Noble Numbat)\"
VERSION_CODENAME=noble
ID=ubuntu
ID_LIKE=debian
UBUNTU_CODENAME=noble
";
/// The same as an older file, which some scripts read.
const LSB_RELEASE: &str = "\
DISTRIB_ID=Ubuntu
DISTRIB_RELEASE=24.04
DISTRIB_CODENAME=noble
DISTRIB_DESCRIPTION=\"Ubuntu 24.04 LTS\"
";
/// The default users of common images. A real machine has only one of them.
const USERS: &[(&str, u32)] = &[("ubuntu", 1000), ("ec2-user", 1001), ("admin", 1002)];
/// Accounts that own files of the system, e.g. logs.
const SYSTEM_USERS: &str = "\
www-data:x:33:33::/var/www:/sbin/nologin
syslog:x:104:104::/:/sbin/nologin
nobody:x:65534:65534::/:/sbin/nologin
";
/// Their groups, and those whose members may do more.
const SYSTEM_GROUPS: &str = "\
adm:x:4:
sudo:x:27:
www-data:x:33:
syslog:x:104:
nogroup:x:65534:
";
/// Without these programs, no script runs.
const NEEDED: &[&str] = &["sh", "bash", "cat", "grep", "sed", "head"];

/// Additional programs that most machines have.
const FOR_MACHINES: &[&str] = &[
    "bc", "bzip2", "chroot", "column", "dash", "df", "du", "envsubst", "expand", "file", "free",
    "gawk", "getopt", "lscpu", "mawk", "mknod", "numfmt", "patch", "perl", "pgrep", "printenv",
    "rev", "rsync", "truncate", "unzip", "uptime", "xxd", "xz", "yes",
];

impl ProgramProvider<'_> {
    /// See [`workbench`].
    pub async fn workbench(&self, base: Option<&str>, arch: Arch) -> Result<String, EngineError> {
        let context = self.context(arch);
        if let Some(reference) = base {
            image::get_image(&context, reference).await?;
            return Ok(reference.to_owned());
        }
        match recipe(&context) {
            Ok(recipe) => Ok(images::ensure_image(&context, recipe).await?.name),
            Err(error) => match fallback::base(&context, "usual programs").await? {
                Some(base) => {
                    let mut recipe = usual_files(arch);
                    recipe.base = Some(base.id);
                    Ok(images::ensure_image(&context, recipe).await?.name)
                }
                None => Err(error),
            },
        }
    }

    /// Returns an image that also has the real `nomad` and `curl`, where only the shims find them. There is none for
    /// simulated agents, an image of the user, or a machine whose programs do not run in containers.
    pub async fn workbench_with_nomad(
        &self,
        request: &EngineRequest,
        arch: Arch,
    ) -> Option<String> {
        if matches!(request.kind, EngineKind::Simulator | EngineKind::Image) {
            return None;
        }
        let context = self.context(arch);
        let mut recipe = recipe(&context).ok()?;
        // The start of the agents reports such an error.
        let program = self.provide(request, arch).await.ok()?;
        let path = match program.info.kind.parse().ok()? {
            EngineKind::Binary => binary::find(&context, request).await.ok()?,
            EngineKind::Release => request.releases().cached(&program.version, arch)?,
            _ => return None,
        };
        let elf = assembly::check_program(&context, &path).ok()?;
        assembly::add_program(&mut recipe, "/rehearse/real/nomad", &path, &elf).ok()?;
        userland::add_program("/rehearse/real", &mut recipe, &context, "curl");
        assembly::set_origin(&mut recipe, "workbench", &[&path]);
        match images::ensure_image(&context, recipe).await {
            Ok(image) => Some(image.name),
            Err(error) => {
                self.progress.note(format!(
                    "the scripts' requests to Nomad get mock responses: {error}"
                ));
                None
            }
        }
    }
}

fn usual_files(arch: Arch) -> ImageRecipe {
    let mut recipe = ImageRecipe::new(arch);
    recipe.env = vec!["PATH=/usr/local/bin:/usr/bin:/bin".to_owned()];
    recipe.folder("/tmp", 0o1777, 0);
    recipe.folder("/var/tmp", 0o1777, 0);
    recipe.folder("/root", 0o700, 0);
    for folder in FOLDERS {
        recipe.folder(folder, 0o755, 0);
    }
    let mut users = "root:x:0:0:root:/root:/bin/sh\n".to_owned();
    let mut groups = "root:x:0:\n".to_owned();
    for (name, id) in USERS {
        users += &format!("{name}:x:{id}:{id}::/home/{name}:/bin/bash\n");
        groups += &format!("{name}:x:{id}:\n");
    }
    recipe.file(
        "/etc/passwd",
        0o644,
        ArchiveContent::Text(users + SYSTEM_USERS),
    );
    recipe.file(
        "/etc/group",
        0o644,
        ArchiveContent::Text(groups + SYSTEM_GROUPS),
    );
    for (name, id) in USERS {
        recipe.folder(&format!("/home/{name}"), 0o755, *id);
        recipe.folder(&format!("/home/{name}/.ssh"), 0o700, *id);
    }
    for file in FILES {
        recipe.file(file, 0o644, ArchiveContent::Text(String::new()));
    }
    for (file, text) in [
        (
            "/etc/nsswitch.conf",
            "passwd: files\ngroup: files\nhosts: files dns\n",
        ),
        ("/etc/os-release", OS_RELEASE),
        ("/etc/lsb-release", LSB_RELEASE),
        // A boot changes `sh` and `awk` only in this image.
        ("/rehearse/workbench", ""),
        ("/etc/timezone", "Etc/UTC\n"),
    ] {
        recipe.file(file, 0o644, ArchiveContent::Text(text.to_owned()));
    }
    assembly::set_origin(&mut recipe, "workbench", &[]);
    recipe
}

fn recipe(context: &EngineContext<'_>) -> Result<ImageRecipe, EngineError> {
    let mut recipe = usual_files(context.arch);
    recipe.link("/lib/systemd", "/usr/lib/systemd");
    let mut missing = Vec::new();
    for name in userland::PROGRAMS.iter().chain(FOR_MACHINES) {
        let added = userland::add_program(userland::BIN, &mut recipe, context, name);
        if !added && NEEDED.contains(name) {
            missing.push(*name);
        }
    }
    if !missing.is_empty() {
        return Err(EngineError::NoWorkbench {
            missing: format!(
                "this machine has no `{}` that runs in a Linux container",
                missing.join("`, `")
            ),
        });
    }
    userland::add_scripts(&mut recipe);
    recipe.link("/bin", "usr/bin");
    recipe.link("/sbin", "usr/sbin");
    recipe.link("/var/run", "/run");
    Ok(recipe)
}

#[cfg(test)]
mod tests {
    use super::OS_RELEASE;

    #[test]
    fn the_name_of_the_system_is_found_as_scripts_do_it() {
        let line = OS_RELEASE.lines().find(|line| line.starts_with("NAME="));
        let name = line.and_then(|line| line.split('"').nth(1));
        assert_eq!(name, Some("Ubuntu"));
    }
}
