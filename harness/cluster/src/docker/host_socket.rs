//! Finds the path of the daemon's socket on the daemon's own host, from where the Docker proxy mounts it.

use std::fs;
use std::path::{Path, PathBuf};

use rehearse_nomad::environment::{DOCKER_SOCKET, text_variable};

use super::connect::USUAL_SOCKET;

/// `used` is the socket through which this process reaches the daemon, if it does not use TCP.
pub(super) async fn find(client: &bollard::Docker, used: Option<&str>) -> String {
    if let Some(path) = text_variable(DOCKER_SOCKET) {
        return path;
    }
    // A virtual machine has its socket at the usual path, although the path on this machine differs.
    let used = used.filter(|path| cfg!(target_os = "linux") && !path.contains("/.docker/desktop/"));
    let Some(path) = used else {
        return USUAL_SOCKET.to_owned();
    };
    match mounted_from(client, path).await {
        Some(source) => source.display().to_string(),
        None => path.to_owned(),
    }
}

/// Returns where a path comes from, if this process runs in a container of this daemon, and the path is in a mount.
async fn mounted_from(client: &bollard::Docker, path: &str) -> Option<PathBuf> {
    let mountinfo = fs::read_to_string("/proc/self/mountinfo").ok()?;
    let id = own_container(&mountinfo)?;
    let container = client.inspect_container(id, None).await.ok()?;
    // `/var/run` is usually a link to `/run`.
    let mounts = container.mounts?.into_iter().filter_map(|mount| {
        let destination = fs::canonicalize(mount.destination?).ok()?;
        Some((destination, PathBuf::from(mount.source?)))
    });
    source_of(&fs::canonicalize(path).ok()?, mounts)
}

/// Docker mounts `/etc/hostname` from a directory that is named after the container. The host name may be anything.
fn own_container(mountinfo: &str) -> Option<&str> {
    mountinfo.lines().find_map(|line| {
        let mut fields = line.split(' ').skip(3);
        let (source, destination) = (fields.next()?, fields.next()?);
        let id = source.strip_suffix("/hostname")?.rsplit('/').next()?;
        (destination == "/etc/hostname" && id.len() == 64).then_some(id)
    })
}

/// Each of the `mounts` is a destination with its source.
fn source_of(path: &Path, mounts: impl Iterator<Item = (PathBuf, PathBuf)>) -> Option<PathBuf> {
    let (destination, mut source) = mounts
        .filter(|(destination, source)| path.starts_with(destination) && source.is_absolute())
        .max()?;
    source.extend(path.strip_prefix(destination).ok()?);
    Some(source)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_mount_of_the_host_name_tells_the_container() {
        let id = "5e".repeat(32);
        let line = |destination| {
            format!("71 60 8:1 /var/lib/docker/containers/{id}/hostname {destination} rw - ext4")
        };
        assert_eq!(own_container(&line("/etc/hostname")), Some(id.as_str()));
        assert_eq!(own_container(&line("/mnt/other/etc/hostname")), None);
    }

    #[test]
    fn a_socket_comes_from_its_innermost_mount() {
        let mounts = [
            ("/run/docker.sock", "/run/user/1000/docker.sock"),
            ("/run", "/srv/run"),
            ("/memory", ""),
        ];
        for (path, expected) in [
            ("/run/docker.sock", Some("/run/user/1000/docker.sock")),
            ("/run/a/docker.sock", Some("/srv/run/a/docker.sock")),
            ("/memory/docker.sock", None),
            ("/runner/docker.sock", None),
        ] {
            let mounts = mounts.map(|(destination, source)| (destination.into(), source.into()));
            let source = source_of(Path::new(path), mounts.into_iter());
            assert_eq!(source.as_deref().and_then(Path::to_str), expected, "{path}");
        }
    }
}
