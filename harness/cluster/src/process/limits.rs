//! Control groups, which limit the processors and memory of agents that run as processes. Supports
//! cgroup v1 and v2, as the system mounts them. Creating groups requires root.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::docker::ContainerLimits;

/// The period of the processor quota, in microseconds.
const PERIOD: f64 = 100_000.0;
/// A limit of at least this many bytes means "no limit".
const NO_LIMIT: u64 = 1 << 60;

/// Returns the folders in which the groups of a run can be created: one in each hierarchy below `/sys/fs/cgroup`, where
/// Nomad looks for them. With cgroup v2 that is the root, because no other group can have both processes and limited
/// subgroups.
pub(super) fn parent_groups() -> io::Result<Vec<PathBuf>> {
    let mounts = fs::read_to_string("/proc/self/mountinfo")?;
    let groups = fs::read_to_string("/proc/self/cgroup")?;
    Ok(find_parent_groups(&mounts, &groups))
}

fn find_parent_groups(mounts: &str, own: &str) -> Vec<PathBuf> {
    let of_mount = |line: &str| {
        let (place, kind) = line.split_once(" - ")?;
        if kind.starts_with("cgroup2 ") {
            return Some(PathBuf::from(place.split(' ').nth(4)?));
        }
        let mut options = kind.strip_prefix("cgroup ")?.split(' ').nth(1)?.split(',');
        options.find_map(|controller| own_v1_group(line, own, controller))
    };
    let all = mounts.lines().filter_map(of_mount);
    all.filter(|group| group.starts_with("/sys/fs/cgroup"))
        .collect()
}

/// Returns this process's own group for a controller of cgroup v1.
fn own_v1_group(mounts: &str, own: &str, kind: &str) -> Option<PathBuf> {
    let (root, at) = mounts.lines().find_map(|line| {
        let (place, rest) = line.split_once(" - ")?;
        let mut place = place.split(' ').skip(3);
        let options = rest.strip_prefix("cgroup ")?.split(' ').nth(1)?;
        let found = options.split(',').any(|option| option == kind);
        found.then_some((place.next()?, place.next()?))
    })?;
    let path = own.lines().find_map(|line| {
        let mut parts = line.splitn(3, ':').skip(1);
        let found = parts.next()?.split(',').any(|name| name == kind);
        found.then(|| parts.next()).flatten()
    })?;
    let below = Path::new(path).strip_prefix(root).unwrap_or(Path::new(""));
    Some(Path::new(at).join(below))
}

/// The control groups of an agent.
pub(super) struct Groups(pub(super) Vec<PathBuf>);

impl Groups {
    /// Returns the file with this name from the first group that has it.
    fn file(&self, name: &str) -> Option<PathBuf> {
        let mut files = self.0.iter().map(|group| group.join(name));
        files.find(|file| file.exists())
    }

    fn text(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.file(name)?).ok()
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.text(name)?.trim().parse().ok()
    }

    /// Writes to those of the files that exist: some belong to cgroup v1, some to v2.
    fn write(&self, files: &[(&str, String)]) -> io::Result<()> {
        let found = files
            .iter()
            .filter_map(|(name, text)| Some((self.file(name)?, text)));
        let found: Vec<_> = found.collect();
        if found.is_empty() {
            let reason = "this agent has no control group of its own";
            return Err(io::Error::other(reason));
        }
        found
            .into_iter()
            .try_for_each(|(file, text)| fs::write(file, text))
    }

    pub(super) fn limit_cpus(&self, cpus: Option<f64>) -> io::Result<()> {
        #[expect(clippy::cast_possible_truncation, reason = "a small number")]
        let time = cpus.map(|cpus| (cpus * PERIOD).max(1000.0) as i64);
        let share = time.map_or("max".to_owned(), |time| time.to_string());
        self.write(&[
            ("cpu.cfs_period_us", PERIOD.to_string()),
            ("cpu.cfs_quota_us", time.unwrap_or(-1).to_string()),
            ("cpu.max", format!("{share} {PERIOD}")),
        ])
    }

    /// Returns how much memory it uses in bytes, without cached files.
    pub(super) fn memory_held(&self) -> io::Result<u64> {
        let used = self.number("memory.usage_in_bytes");
        let used = used.or_else(|| self.number("memory.current"));
        let used = used.ok_or_else(|| io::Error::other("the system does not report it"))?;
        let stat = self
            .file("memory.stat")
            .map(fs::read_to_string)
            .transpose()?;
        let stat = stat.unwrap_or_default();
        let cached =
            figure(&stat, "total_inactive_file ").or_else(|| figure(&stat, "inactive_file "));
        Ok(used.saturating_sub(cached.unwrap_or(0)))
    }

    pub(super) fn limit_memory(&self, bytes: Option<u64>) -> io::Result<()> {
        let old = bytes.map_or("-1".to_owned(), |bytes| bytes.to_string());
        let new = bytes.map_or("max".to_owned(), |bytes| bytes.to_string());
        let swap = match bytes {
            Some(_) => "0",
            None => "max",
        };
        let mut files = [
            ("memory.limit_in_bytes", old.clone()),
            // Memory and swap together. This limit must never be lower than the one for memory alone.
            ("memory.memsw.limit_in_bytes", old),
            ("memory.max", new),
            ("memory.swap.max", swap.to_owned()),
        ];
        if bytes.is_none() {
            files.swap(0, 1);
        }
        self.write(&files)
    }

    /// Returns how many of its processes the kernel killed because there was no memory left.
    pub(super) fn killed(&self) -> u64 {
        let files = ["memory.oom_control", "memory.events"];
        let text = files.iter().find_map(|name| self.text(name));
        figure(&text.unwrap_or_default(), "oom_kill ").unwrap_or(0)
    }

    /// Returns the current limits.
    pub(super) fn limits(&self) -> ContainerLimits {
        let cpus = self.cpu_quota().map(|time| time / PERIOD);
        let memory = self
            .number("memory.limit_in_bytes")
            .or_else(|| self.number("memory.max"));
        ContainerLimits {
            cpus,
            memory: memory.filter(|bytes| *bytes < NO_LIMIT),
        }
    }

    /// Returns the processor time in each period, from the file of cgroup v1 or else of v2.
    fn cpu_quota(&self) -> Option<f64> {
        if let Some(time) = self.number("cpu.cfs_quota_us") {
            return Some(time as f64);
        }
        self.text("cpu.max")?.split(' ').next()?.parse::<f64>().ok()
    }
}

/// Returns the number in the line that begins with this name.
fn figure(text: &str, name: &str) -> Option<u64> {
    text.lines()
        .find_map(|line| line.strip_prefix(name)?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "\
33 32 0:30 / /sys/fs/cgroup/cpu rw,relatime - cgroup cgroup rw,cpu,cpuacct
36 32 0:33 /box /sys/fs/cgroup/memory rw,relatime shared:3 - cgroup cgroup rw,memory
42 32 0:39 / /sys/fs/cgroup/unified rw,relatime - cgroup2 cgroup2 rw
";
    const NEW: &str = "42 32 0:39 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n";

    #[test]
    fn groups_are_created_below_the_own_group_or_at_the_root() {
        let own = "4:memory:/box/inner\n2:cpu,cpuacct:/\n0::/\n";
        let expected = ["cpu", "memory/inner", "unified"];
        let top = Path::new("/sys/fs/cgroup");
        assert_eq!(
            find_parent_groups(OLD, own),
            expected.map(|path| top.join(path))
        );
        assert_eq!(find_parent_groups(NEW, "0::/user.slice/x\n"), [top]);
        assert!(find_parent_groups("", "0::/\n").is_empty());
    }

    /// Creates a folder with the kernel's files of one version, without limits.
    fn group(files: &[(&str, &str)]) -> (tempfile::TempDir, Groups) {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            fs::write(folder.path().join(name), text).unwrap();
        }
        let groups = Groups(vec![folder.path().to_owned()]);
        (folder, groups)
    }

    #[test]
    fn limits_can_be_set_read_and_removed_with_both_versions() {
        let old = [
            ("cpu.cfs_period_us", "100000"),
            ("cpu.cfs_quota_us", "-1"),
            ("memory.limit_in_bytes", "9223372036854771712"),
            ("memory.usage_in_bytes", "5000\n"),
            ("memory.stat", "cache 4000\ntotal_inactive_file 2000\n"),
        ];
        let new = [
            ("cpu.max", "max 100000"),
            ("memory.max", "max"),
            ("memory.swap.max", "max"),
            ("memory.current", "5000\n"),
            ("memory.stat", "file 4000\ninactive_file 2000\n"),
        ];
        for files in [old, new] {
            let (_folder, groups) = group(&files);
            assert_eq!(groups.limits(), ContainerLimits::default());
            assert_eq!(groups.memory_held().unwrap(), 3000);
            groups.limit_cpus(Some(0.03)).unwrap();
            groups.limit_memory(Some(1 << 20)).unwrap();
            let limits = ContainerLimits {
                cpus: Some(0.03),
                memory: Some(1 << 20),
            };
            assert_eq!(groups.limits(), limits);
            groups.limit_cpus(None).unwrap();
            groups.limit_memory(None).unwrap();
            assert_eq!(groups.limits(), ContainerLimits::default());
        }
        let (_folder, none) = group(&[]);
        assert!(none.limit_cpus(None).is_err() && none.limit_memory(None).is_err());
    }
}
