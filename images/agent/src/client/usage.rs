//! Reads the resource usage of tasks and of the machine from `/proc`.
//!
//! Nomad returns the last of its regular samples. Here, processor usage is the average since the
//! process or machine started, so no samples are needed. Memory usage is the current value.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use rehearse_jobspec::clock;
use rehearse_tools::proc::ProcessStat;
use serde_json::{Value, json};

/// On Linux, processor times have units of 1/100 second (`USER_HZ`).
const TICKS_PER_SECOND: f64 = 100.0;

/// Returns the memory of a process in bytes.
fn rss(pid: i32) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    kib_value(&text, "VmRSS") * 1024
}

/// Returns the number after a name in a list of `/proc`, e.g. `Name:   123 kB`; 0 if it is missing.
fn kib_value(text: &str, name: &str) -> u64 {
    let line = text.lines().find_map(|line| line.strip_prefix(name));
    let number = line.and_then(|l| l.trim_start_matches(':').split_whitespace().next());
    number.and_then(|kib| kib.parse().ok()).unwrap_or(0)
}

fn uptime() -> f64 {
    let text = std::fs::read_to_string("/proc/uptime").unwrap_or_default();
    let first = text.split_whitespace().next();
    first.and_then(|t| t.parse().ok()).unwrap_or(0.0)
}

fn processes_in_group(group: i32) -> Vec<(i32, ProcessStat)> {
    let mut found = ProcessStat::all();
    found.retain(|(_, stat)| stat.group == group && stat.state != 'Z');
    found.sort_unstable_by_key(|(pid, _)| *pid);
    found
}

/// The total usage of several processes.
#[derive(Clone, Copy, Debug, Default)]
struct ResourceUsage {
    rss: u64,
    user: f64,
    system: f64,
}

impl ResourceUsage {
    fn add(&mut self, other: Self) {
        self.rss += other.rss;
        self.user += other.user;
        self.system += other.system;
    }

    /// Returns Nomad's `ResourceUsage`. `mhz` is the speed of one core.
    fn json(self, mhz: f64) -> Value {
        let percent = self.user + self.system;
        json!({
            "MemoryStats": {
                "RSS": self.rss, "Cache": 0, "Swap": 0, "MappedFile": 0, "Usage": self.rss, "MaxUsage": 0,
                "KernelUsage": 0, "KernelMaxUsage": 0, "Measured": ["RSS", "Usage"],
            },
            "CpuStats": {
                "SystemMode": self.system, "UserMode": self.user, "TotalTicks": percent / 100.0 * mhz,
                "ThrottledPeriods": 0, "ThrottledTime": 0, "Percent": percent,
                "Measured": ["System Mode", "User Mode", "Percent"],
            },
            "DeviceStats": [],
        })
    }
}

#[allow(
    clippy::cast_precision_loss,
    reason = "shares are shown with few digits"
)]
fn total_usage(processes: &[(i32, ProcessStat)]) -> ResourceUsage {
    let now = uptime();
    let mut all = ResourceUsage::default();
    for (pid, stat) in processes {
        let age = (now - stat.started as f64 / TICKS_PER_SECOND).max(1.0 / TICKS_PER_SECOND);
        all.add(ResourceUsage {
            rss: rss(*pid),
            user: stat.user as f64 / TICKS_PER_SECOND / age * 100.0,
            system: stat.system as f64 / TICKS_PER_SECOND / age * 100.0,
        });
    }
    all
}

/// Converts the engine's data about a container: processor time since its start, and memory without cached files.
#[allow(
    clippy::cast_precision_loss,
    reason = "shares are shown with few digits"
)]
fn container_usage(stats: &Value) -> ResourceUsage {
    let nanos = |value: &Value| value.as_u64().unwrap_or(0) as f64;
    let read = stats["read"]
        .as_str()
        .and_then(clock::from_rfc3339)
        .unwrap_or(0);
    let started = stats["started"]
        .as_str()
        .and_then(clock::from_rfc3339)
        .unwrap_or(read);
    let age = ((read - started) as f64).max(1.0);
    let cpu = &stats["cpu_stats"]["cpu_usage"];
    let memory = &stats["memory_stats"];
    // The first name is for cgroup v1, the second for v2.
    let cached = ["total_inactive_file", "inactive_file"];
    let cached = cached
        .iter()
        .find_map(|name| memory["stats"][*name].as_u64());
    let usage = memory["usage"].as_u64().unwrap_or(0);
    ResourceUsage {
        rss: usage.saturating_sub(cached.unwrap_or(0)),
        user: nanos(&cpu["usage_in_usermode"]) / age * 100.0,
        system: nanos(&cpu["usage_in_kernelmode"]) / age * 100.0,
    }
}

/// Returns Nomad's `AllocResourceUsage`. `tasks` contains the process groups of tasks, `containers` the
/// engine's data about tasks in containers.
pub(crate) fn allocation<'a>(
    tasks: impl Iterator<Item = (&'a str, i32)>,
    containers: &BTreeMap<&str, Value>,
    mhz: f64,
) -> Value {
    let now = clock::now();
    let mut shown = serde_json::Map::new();
    let mut all = ResourceUsage::default();
    for (name, pid) in tasks {
        let processes = processes_in_group(pid);
        let used = total_usage(&processes);
        all.add(used);
        let pids: serde_json::Map<_, _> = processes
            .iter()
            .map(|(pid, stat)| {
                let usage = total_usage(&[(*pid, stat.clone())]);
                (pid.to_string(), usage.json(mhz))
            })
            .collect();
        let task = json!({ "ResourceUsage": used.json(mhz), "Timestamp": now, "Pids": pids });
        shown.insert(name.to_owned(), task);
    }
    for (name, stats) in containers {
        let used = container_usage(stats);
        all.add(used);
        let task = json!({ "ResourceUsage": used.json(mhz), "Timestamp": now, "Pids": {} });
        shown.insert((*name).to_owned(), task);
    }
    json!({ "ResourceUsage": all.json(mhz), "Tasks": shown, "Timestamp": now })
}

/// Returns Nomad's `HostStats`, with the disk that contains `data_dir`.
pub(crate) fn host(data_dir: &Path) -> Value {
    let now = clock::now();
    let seconds = Duration::from_secs_f64(uptime()).as_secs();
    let disk = disk(data_dir);
    json!({
        "Memory": memory(),
        "CPU": cpus(),
        "DiskStats": [disk],
        "AllocDirStats": disk,
        "DeviceStats": [],
        "Uptime": seconds,
        "Timestamp": now,
        "CPUTicksConsumed": 0,
    })
}

fn memory() -> Value {
    let text = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let bytes = |name: &str| kib_value(&text, name) * 1024;
    let (total, available) = (bytes("MemTotal"), bytes("MemAvailable"));
    json!({
        "Total": total,
        "Available": available,
        "Used": total.saturating_sub(available),
        "Free": bytes("MemFree"),
    })
}

/// Returns the usage of each processor since the machine started.
fn cpus() -> Vec<Value> {
    let text = std::fs::read_to_string("/proc/stat").unwrap_or_default();
    let lines = text
        .lines()
        .filter(|line| line.starts_with("cpu") && !line.starts_with("cpu "));
    lines
        .map(|line| {
            let mut fields = line.split_whitespace();
            let name = fields.next().unwrap_or_default();
            let ticks: Vec<f64> = fields.filter_map(|f| f.parse().ok()).collect();
            let at = |i: usize| ticks.get(i).copied().unwrap_or(0.0);
            let all = ticks.iter().take(8).sum::<f64>().max(1.0);
            let share = |t: f64| t / all * 100.0;
            let busy = 100.0 - share(at(3) + at(4));
            json!({
                "CPU": name,
                "User": share(at(0) + at(1)),
                "System": share(at(2)),
                "Idle": share(at(3) + at(4)),
                "TotalPercent": busy,
                "TotalTicks": 0,
            })
        })
        .collect()
}

fn disk(dir: &Path) -> Value {
    let Ok(stat) = nix::sys::statvfs::statvfs(dir) else {
        return Value::Null;
    };
    let block = stat.fragment_size();
    let size = block * crate::wide(stat.blocks());
    let available = block * crate::wide(stat.blocks_available());
    let used = size.saturating_sub(block * crate::wide(stat.blocks_free()));
    #[allow(clippy::cast_precision_loss, reason = "a share of a disk")]
    let percent = |part: u64, whole: u64| part as f64 / whole.max(1) as f64 * 100.0;
    json!({
        "Device": "",
        "Mountpoint": dir.display().to_string(),
        "Size": size,
        "Used": used,
        "Available": available,
        "UsedPercent": percent(used, size),
        "InodesUsedPercent": percent(crate::wide(stat.files()) - crate::wide(stat.files_free()), crate::wide(stat.files())),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usage_of_the_current_process_is_reported() {
        let own = i32::try_from(std::process::id()).expect("a process ID");
        let group = ProcessStat::of(own).expect("it runs").group;
        let shown = allocation([("t", group)].into_iter(), &BTreeMap::new(), 1000.0);
        let rss = &shown["Tasks"]["t"]["ResourceUsage"]["MemoryStats"]["RSS"];
        assert!(rss.as_u64() > Some(1_000_000), "{shown}");
        assert!(shown["Tasks"]["t"]["Pids"][own.to_string()].is_object());
        assert!(host(Path::new("/"))["Memory"]["Total"].as_u64() > Some(0));
    }
}
