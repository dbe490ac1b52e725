//! Turns what was seen into findings. It does no input or output itself, so each rule has a test.

use rehearse_nomad::emulation::EmulationFailure;
use rehearse_nomad::spec::Arch;
use rehearse_tools::grants::{Attempt, Grants};

use super::evidence::{
    Containers, Emulation, EngineEvidence, Evidence, HostEvidence, NoEngine, NomadEvidence,
    Registration, Trial,
};
use super::{DoctorFinding, DoctorSeverity};
use crate::emulation::{DockerHostKind, repair_command};

const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

/// Below this, the agents' image may not fit: it has up to 300 MB, and is stored twice while it is
/// loaded.
const DISK_MIN: u64 = GIB;
/// Below this, a few images of Nomad and the logs of one week may not fit.
const DISK_EASY: u64 = 5 * GIB;
/// Below this, the state of one cluster may not fit.
const STATE_MIN: u64 = 100 * MIB;
/// What 3 servers and 3 clients need: real Nomad uses up to 100 MiB for each agent, without jobs.
const MEMORY_EASY: u64 = GIB;
/// The most file watches that the programs of a busy cluster use. The figures are those that `kind`
/// recommends for clusters of containers.
const INOTIFY_WATCHES: u64 = 524_288;
const INOTIFY_INSTANCES: u64 = 512;

/// Returns the findings for all that was seen.
pub fn judge(evidence: &Evidence) -> Vec<DoctorFinding> {
    let mut findings = Vec::new();
    match &evidence.engine {
        Err(missing) => findings.push(
            DoctorFinding::fail("docker", missing.reason.clone())
                .cost("no cluster can start")
                .hint_of(missing),
        ),
        Ok(engine) => findings.extend(judge_engine(engine)),
    }
    findings.push(judge_state(&evidence.host));
    if let Ok(engine) = &evidence.engine {
        let registrations = evidence.host.registrations.as_deref().unwrap_or_default();
        for (arch, tried) in &engine.emulation {
            let entry = registrations.iter().find(|(of, _)| of == arch);
            // The list of this machine's kernel does not apply to an engine on another one.
            let entry = entry.filter(|_| engine.facts.local).map(|(_, entry)| entry);
            findings.push(judge_emulation(*arch, tried, entry, engine.place));
        }
    }
    findings.extend(judge_nomad(&evidence.nomad));
    findings
}

fn judge_engine(engine: &EngineEvidence) -> Vec<DoctorFinding> {
    let facts = &engine.facts;
    let place = if facts.local {
        ""
    } else {
        ", in another kernel"
    };
    let rootless = if engine.report.rootless {
        ", rootless"
    } else {
        ""
    };
    let mut findings = vec![
        DoctorFinding::ok(
            "docker",
            format!(
                "engine {}, API {}, {}{rootless}{place}",
                facts.version, facts.api_version, facts.arch
            ),
        ),
        judge_storage(&engine.report.storage_driver),
    ];
    findings.push(match &engine.subnet {
        Ok(subnet) => DoctorFinding::ok("network", format!("{subnet} is free for a cluster")),
        Err(missing) => DoctorFinding::fail("network", missing.reason.clone())
            .cost("no cluster can start")
            .hint_of(missing),
    });
    match &engine.containers {
        Ok(containers) => findings.extend(judge_containers(containers)),
        Err(missing) => findings.push(
            DoctorFinding::warn("containers", format!("not tried: {}", missing.reason))
                .cost("the simulator cannot run, and it is unknown what containers can do")
                .hint_of(missing),
        ),
    }
    findings.push(judge_memory(engine));
    if let Some(free) = engine.disk_free {
        findings.push(judge_disk("docker-disk", &engine.report.root, free));
    }
    findings
}

fn judge_storage(driver: &str) -> DoctorFinding {
    let found = format!("storage driver {driver}");
    match driver {
        "vfs" => DoctorFinding::warn("storage", found)
            .cost("each container is a full copy of its image: slow, and uses much disk space")
            .fix("echo '{\"storage-driver\":\"overlay2\"}' | sudo tee /etc/docker/daemon.json"),
        "fuse-overlayfs" => DoctorFinding::note("storage", found)
            .cost("containers start a little slower than with overlay2"),
        _ => DoctorFinding::ok("storage", found),
    }
}

fn judge_containers(containers: &Containers) -> Vec<DoctorFinding> {
    let mut findings = vec![judge_usual(&containers.usual)];
    findings.push(judge_privilege(None, &containers.privileged));
    for (name, trial) in &containers.capabilities {
        findings.push(judge_privilege(Some(name), trial));
    }
    // The container with the most privileges shows the most about the kernel.
    let able = ["NET_ADMIN", "SYS_ADMIN"].iter().find_map(|wanted| {
        let (_, trial) = containers
            .capabilities
            .iter()
            .find(|(name, _)| name == wanted)?;
        ran(trial)
    });
    if let Some(found) = able.or_else(|| ran(&containers.usual)) {
        findings.extend(judge_kernel(found));
    }
    findings
}

fn ran(trial: &Trial) -> Option<&Grants> {
    match trial {
        Trial::Ran(found) => Some(found),
        Trial::Refused(_) | Trial::Broken(_) => None,
    }
}

fn judge_usual(trial: &Trial) -> DoctorFinding {
    match trial {
        Trial::Ran(found) => {
            let cgroup = found.cgroup.map_or_else(
                || "no cgroups".to_owned(),
                |version| format!("cgroup v{version}"),
            );
            let found = format!("a test container ran: kernel {}, {cgroup}", found.kernel);
            DoctorFinding::ok("containers", found)
        }
        Trial::Refused(why) => DoctorFinding::fail(
            "containers",
            format!("the engine cannot start a container: {why}"),
        )
        .cost("no cluster can start")
        .fix("journalctl -u docker --since -5min"),
        Trial::Broken(why) => {
            DoctorFinding::fail("containers", format!("a test container started, but {why}"))
                .cost("no simulated cluster can start")
                .fix("journalctl -u docker --since -5min")
        }
    }
}

/// Judges a container with one more capability; `None` stands for a privileged one.
fn judge_privilege(capability: Option<&str>, trial: &Trial) -> DoctorFinding {
    let subject = capability.unwrap_or("privileged");
    let subject = &subject.to_lowercase().replace('_', "-");
    let what = match capability {
        Some(name) => format!("a container with {name}"),
        None => "a privileged container".to_owned(),
    };
    let level = match capability {
        Some("NET_ADMIN") => DoctorSeverity::Warn,
        _ => DoctorSeverity::Note,
    };
    let cost = match capability {
        None => {
            "real Nomad clients cannot run as root with cgroups (by default they do not run as root)"
        }
        Some("NET_ADMIN") => "scenarios that isolate agents or disturb their network are skipped",
        Some("SYS_ADMIN") => {
            "real Nomad clients cannot run tasks as root (by default they do not run as root)"
        }
        Some("SYS_RESOURCE") => {
            "limits of a container cannot be raised from inside, and --privileged fails"
        }
        Some(_) => "debuggers and tracers do not work in containers",
    };
    let lacking =
        |how: &str| DoctorFinding::new(subject, level, format!("{what} {how}")).cost(cost);
    let flag = engine_flag(capability);
    match trial {
        Trial::Ran(found)
            if capability.is_none_or(|capability| found.capabilities.contains(capability)) =>
        {
            let number = found.capabilities.len();
            DoctorFinding::ok(subject, format!("{what} runs, with {number} capabilities"))
        }
        Trial::Ran(_) => lacking("runs, but does not have the capability").fix(flag),
        Trial::Refused(why) => lacking(&format!("is rejected: {}", last_part(why))).fix(flag),
        Trial::Broken(why) => lacking(&format!("starts, but {why}")),
    }
}

/// For an engine that runs in a container: it can only grant capabilities that it has itself.
fn engine_flag(capability: Option<&str>) -> String {
    let flag = match capability {
        Some(name) => format!("--cap-add {name}"),
        None => "--privileged".to_owned(),
    };
    format!("docker run {flag} ...    # engine in a container")
}

/// Returns the last two parts of a chain of causes. Engines put the whole chain into one line, often
/// followed by `unknown`.
fn last_part(why: &str) -> &str {
    let why = why.trim().trim_end_matches(": unknown");
    let parts: Vec<&str> = why.split(": ").collect();
    let start = parts.len().saturating_sub(2);
    let kept: usize = parts[..start].iter().map(|part| part.len() + 2).sum();
    &why[kept..]
}

fn judge_kernel(found: &Grants) -> Vec<DoctorFinding> {
    let netem = match &found.netem {
        Attempt::Works => DoctorFinding::ok("netem", "packets can be delayed and lost on purpose"),
        Attempt::Missing => DoctorFinding::note("netem", "the kernel has no sch_netem")
            .cost("scenarios with delay or loss are skipped")
            .fix("sudo modprobe sch_netem"),
        Attempt::Refused => DoctorFinding::note("netem", "not tried: needs NET_ADMIN")
            .cost("scenarios with delay or loss are skipped"),
        Attempt::Failed(why) => DoctorFinding::note("netem", why.clone())
            .cost("scenarios with delay or loss are skipped"),
    };
    let filters = match (&found.nftables, &found.iptables) {
        (Attempt::Works, Attempt::Works) => DoctorFinding::ok("filters", "nftables and iptables"),
        (Attempt::Works, _) => DoctorFinding::ok("filters", "nftables"),
        (_, Attempt::Works) => DoctorFinding::ok("filters", "iptables"),
        (nftables, _) => {
            let why = match nftables {
                Attempt::Refused => "not tried: needs NET_ADMIN",
                _ => "containers have neither nftables nor iptables",
            };
            DoctorFinding::note("filters", why)
                .cost("Nomad's bridge networks (CNI) cannot be tried in containers")
                .fix("sudo modprobe -a nf_tables ip_tables")
        }
    };
    vec![
        netem,
        filters,
        // Each limit has its own finding, because each has its own command.
        judge_inotify_limit(
            "inotify-watch",
            "max_user_watches",
            found.inotify_watches,
            INOTIFY_WATCHES,
        ),
        judge_inotify_limit(
            "inotify-inst",
            "max_user_instances",
            found.inotify_instances,
            INOTIFY_INSTANCES,
        ),
    ]
}

fn judge_inotify_limit(subject: &str, key: &str, seen: Option<u64>, wanted: u64) -> DoctorFinding {
    match seen {
        None => DoctorFinding::note(subject, "the limit cannot be read"),
        Some(seen) if seen >= wanted => DoctorFinding::ok(subject, format!("{seen} for each user")),
        Some(seen) => DoctorFinding::note(
            subject,
            format!("{seen} for each user, recommended {wanted}"),
        )
        .cost("with many agents, watching files fails: `too many open files`")
        .fix(format!("sudo sysctl fs.inotify.{key}={wanted}")),
    }
}

fn judge_memory(engine: &EngineEvidence) -> DoctorFinding {
    let usual = engine.containers.as_ref().ok();
    let available = usual
        .and_then(|containers| ran(&containers.usual))
        .and_then(|found| found.memory_available);
    let whole = size(engine.report.memory);
    let Some(available) = available else {
        return DoctorFinding::note(
            "memory",
            format!("{whole} in total; free memory: not tried"),
        );
    };
    let found = format!("{} free of {whole}", size(available));
    if available >= MEMORY_EASY {
        return DoctorFinding::ok("memory", found);
    }
    DoctorFinding::warn("memory", found)
        .cost("the kernel may kill six agents of real Nomad; simulated ones need 120 MiB")
        .fix("rehearse up --servers 1 --clients 1")
}

fn judge_disk(subject: &str, folder: &str, free: u64) -> DoctorFinding {
    let found = format!("{} free at {folder}", size(free));
    let fix = "docker system df && rehearse sweep --images";
    match free {
        free if free < DISK_MIN => DoctorFinding::fail(subject, found)
            .cost("the agents' image may not fit: no cluster can start")
            .fix(fix),
        free if free < DISK_EASY => DoctorFinding::warn(subject, found)
            .cost("images of several Nomad versions may not fit")
            .fix(fix),
        _ => DoctorFinding::ok(subject, found),
    }
}

fn judge_state(host: &HostEvidence) -> DoctorFinding {
    let root = host.state_root.display();
    let cost = "the keys of clusters cannot be stored: no cluster can start";
    match (&host.state_refused, host.state_free) {
        (Some(why), _) => DoctorFinding::fail("state", format!("cannot write {why}"))
            .cost(cost)
            .fix("export XDG_STATE_HOME=DIR    # a directory that you can write to"),
        (None, Some(free)) if free < STATE_MIN => {
            DoctorFinding::fail("state", format!("{} free at {root}", size(free)))
                .cost(cost)
                .fix("export XDG_STATE_HOME=DIR    # a directory with free space")
        }
        (None, Some(free)) => DoctorFinding::ok("state", format!("{} free at {root}", size(free))),
        (None, None) => DoctorFinding::ok("state", format!("{root} is writable")),
    }
}

fn judge_emulation(
    arch: Arch,
    tried: &Result<Emulation, NoEngine>,
    entry: Option<&Registration>,
    place: DockerHostKind,
) -> DoctorFinding {
    let subject = arch.to_string();
    let why = match tried {
        Ok(Ok(_)) => {
            return DoctorFinding::ok(&subject, "an emulated test program ran as an agent would");
        }
        Ok(Err(why)) => why,
        Err(missing) => {
            let found = format!("not tried: {}", missing.reason);
            return DoctorFinding::note(&subject, found)
                .cost(format!("it is unknown whether {arch} agents run here"))
                .hint_of(missing);
        }
    };
    let off = entry.filter(|entry| !entry.enabled && why.fault == EmulationFailure::NotRegistered);
    let repair = repair_command(&why.fault, arch, place);
    let (found, fix) = match (off, entry) {
        (Some(entry), _) => (
            format!(
                "emulator `{}` ({}) is disabled",
                entry.name, entry.interpreter
            ),
            format!("echo 1 | sudo tee /proc/sys/fs/binfmt_misc/{}", entry.name),
        ),
        (None, Some(entry)) => (
            format!("{} (`{}`, {})", why.fault, entry.name, entry.interpreter),
            repair,
        ),
        (None, None) => (why.fault.to_string(), repair),
    };
    DoctorFinding::note(&subject, found)
        .cost(format!("{arch} agents cannot run here"))
        .fix(fix)
}

/// Returns the findings in the order in which `--engine auto` looks for Nomad.
fn judge_nomad(nomad: &NomadEvidence) -> Vec<DoctorFinding> {
    let path = match &nomad.on_path {
        Some(path) => DoctorFinding::ok("nomad-binary", path.display().to_string()),
        None => DoctorFinding::note("nomad-binary", "no `nomad` on PATH"),
    };
    let cached = match nomad.cached.as_slice() {
        [] => DoctorFinding::note("nomad-cached", "no release in the cache"),
        versions => {
            let listed: Vec<String> = versions.iter().map(ToString::to_string).collect();
            DoctorFinding::ok("nomad-cached", listed.join(", "))
        }
    };
    let reachable = match &nomad.unreachable {
        None => DoctorFinding::ok("nomad-release", format!("{} responds", nomad.releases)),
        Some(why) => DoctorFinding::note(
            "nomad-release",
            format!("{} does not respond: {}", nomad.releases, last_part(why)),
        )
        .cost("HashiCorp's releases cannot be downloaded")
        .fix("export REHEARSE_RELEASES=URL    # a mirror that can be reached"),
    };
    let only_simulated =
        nomad.on_path.is_none() && nomad.cached.is_empty() && nomad.unreachable.is_some();
    let simulator = if only_simulated {
        DoctorFinding::warn("simulator", "the only agent that is available here")
            .cost("every run is SIMULATED: it shows how the tool works, but not how Nomad behaves")
            .fix("rehearse up --nomad-binary PATH    # your own Nomad")
    } else {
        DoctorFinding::ok("simulator", "always available (--engine simulator)")
    };
    vec![path, cached, reachable, simulator]
}

fn size(bytes: u64) -> String {
    let (unit, name) = if bytes >= GIB {
        (GIB, "GiB")
    } else {
        (MIB, "MiB")
    };
    // One decimal is exact enough here.
    let tenths = bytes.saturating_mul(10) / unit;
    format!("{}.{} {name}", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests;
