//! Namespaces for faults of networks and disks. Each run has a user namespace, which
//! `namespaces hold FOLDER` keeps alive. It contains a bridge to which all agents' networks are
//! connected, and disks that other processes cannot see. Agents enter it when they start, and have no
//! additional privileges in it. The kernel removes everything after the last process has ended.
//!
//! `namespaces try` finds out whether this system supports it.
//! `namespaces link FOLDER NAME ADDRESS/BITS` creates an interface with this name and address on this
//! machine, so that it can reach the agents. `namespaces mount FOLDER BYTES PATH...` mounts disks of
//! this size at the paths. `namespaces in FOLDER net|data ...` runs a tool in the namespaces of the
//! process in a folder with all privileges, and `namespaces in FOLDER -- COMMAND...` runs any command
//! there without them.
//!
//! `namespaces own FOLDER -- COMMAND...` needs none of this: it runs a Nomad as root with mounts and control groups of
//! its own.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::net::Ipv4Addr;
use std::os::fd::AsFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode};

use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, setns, unshare};
use nix::unistd::{getegid, geteuid, setsid};

use super::groups::{groups_for_tasks, make_group, remove_group};
use super::{AgentProcess, ENDED, lock, note};
use crate::tools::net::NetError;
use crate::tools::net::links::{self, Bridge};

/// The name of the folder, in that of a run, for the process that keeps its namespaces alive.
pub const HOLDER: &str = "namespaces";
/// The user of agents in their namespaces, as in a container. Packet rules use it to recognize packets
/// from the agent.
const USER: u32 = 10_001;
/// The name of an agent's interface, as in a container.
const INTERFACE: &str = "eth0";
/// With strict filtering, a blocked route blocks both directions.
const FILTER: &str = "/proc/sys/net/ipv4/conf/all/rp_filter";

const HELP: &str = "\
expected `namespaces try`, `namespaces hold FOLDER`, `namespaces link FOLDER NAME ADDRESS/BITS`, `namespaces mount FOLDER BYTES \
PATH...`, `namespaces in FOLDER net|data ...` or `namespaces in|own FOLDER -- COMMAND...`
";

/// Runs this part of the program.
pub(crate) fn namespaces(args: &[String]) -> ExitCode {
    let words: Vec<&str> = args.iter().map(String::as_str).collect();
    let done = match words.as_slice() {
        ["try"] => make().and_then(|()| mount_disk("1048576", Path::new("."))),
        ["hold", folder] => hold(Path::new(folder)),
        ["link", folder, name, address] => link(&AgentProcess::new(folder), name, address),
        ["mount", folder, bytes, paths @ ..] => {
            let paths = paths.iter().map(Path::new);
            enter(&AgentProcess::new(folder)).and_then(|()| {
                paths
                    .into_iter()
                    .try_for_each(|path| mount_disk(bytes, path))
            })
        }
        ["in", folder, "--", program, words @ ..] => enter(&AgentProcess::new(folder))
            .and_then(|()| Err(Command::new(program).args(words).exec())),
        ["own", folder, "--", program, words @ ..] => {
            isolate(Path::new(folder)).and_then(|()| Err(Command::new(program).args(words).exec()))
        }
        ["in", folder, tool @ ("net" | "data"), ..] => match enter(&AgentProcess::new(folder)) {
            Ok(()) if *tool == "net" => return crate::tools::net(&args[3..]),
            Ok(()) => return crate::tools::data(&args[3..]),
            Err(error) => Err(error),
        },
        _ => return crate::usage("wrong arguments", HELP),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // If standard output is closed, there is no other place for the message.
            drop(writeln!(io::stdout(), "{error}"));
            ExitCode::FAILURE
        }
    }
}

/// As root, Nomad mounts a file system for each task's secrets, and keeps its tasks in the control group `nomad`,
/// whose name is fixed. After this, the mounts end with the agent, and no other Nomad sees its groups.
fn isolate(agent: &Path) -> io::Result<()> {
    let none = None::<&str>;
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount(none, "/", none, MsFlags::MS_REC | MsFlags::MS_PRIVATE, none)?;
    for group in groups_for_tasks(agent) {
        // The tasks of its last start have ended, but their groups would keep their cores.
        remove_group(&group)?;
        make_group(&group)?;
        let device = fs::metadata(&group)?.dev();
        let in_hierarchy = |path: &&Path| fs::metadata(path).is_ok_and(|it| it.dev() == device);
        let root = group.ancestors().take_while(in_hierarchy).last();
        mount(
            Some(&group),
            root.unwrap_or(&group),
            none,
            MsFlags::MS_BIND,
            none,
        )?;
    }
    // With cgroup v1, a Nomad that is not root would create plain folders here, beside the hierarchies.
    let top = Path::new("/sys/fs/cgroup");
    if top.join("cpuset").exists() {
        let safe = MsFlags::MS_NOSUID | MsFlags::MS_NODEV | MsFlags::MS_NOEXEC;
        let read_only = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY;
        mount(none, top, none, read_only | safe, none)?;
    }
    Ok(())
}

/// Gives this process the mounts and control groups of an agent, and a network that is connected to those of the others.
pub(super) fn join(agent: &Path, address: &str) -> io::Result<()> {
    let (address, bits) = parse(address)?;
    enter(&AgentProcess::new(agent.with_file_name(HOLDER)))?;
    isolate(agent)?;
    let bridge = Bridge::here().map_err(io::Error::other)?;
    unshare(CloneFlags::CLONE_NEWNET)?;
    let network = File::open("/proc/self/ns/net")?;
    let plug_in = || -> Result<(), NetError> {
        bridge.plug(network.as_fd(), INTERFACE, address)?;
        links::switch_on("lo")?;
        links::give_address(INTERFACE, address, bits)
    };
    plug_in().map_err(io::Error::other)?;
    fs::write(FILTER, "1")
}

fn parse(address: &str) -> io::Result<(Ipv4Addr, u8)> {
    let parsed = address.parse::<ipnet::Ipv4Net>().ok();
    let parsed = parsed.map(|network| (network.addr(), network.prefix_len()));
    parsed
        .ok_or_else(|| io::Error::other(format!("`{address}` is not valid: expected ADDRESS/BITS")))
}

/// Creates the namespaces of a run, and enters them.
fn make() -> io::Result<()> {
    let (user, group) = (geteuid(), getegid());
    let kinds = CloneFlags::CLONE_NEWUSER | CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWNS;
    unshare(kinds).map_err(|errno| {
        let errno = io::Error::from(errno);
        io::Error::new(
            errno.kind(),
            format!("cannot create a user namespace: {errno}"),
        )
    })?;
    fs::write("/proc/self/setgroups", "deny")?;
    fs::write("/proc/self/uid_map", format!("{USER} {user} 1"))?;
    fs::write("/proc/self/gid_map", format!("{USER} {group} 1"))?;
    Bridge::make().map_err(io::Error::other)
}

/// Adds [`USER`] to the lists of users and groups, in these namespaces only. From Nomad 1.9.2 on, `raw_exec` starts no
/// task if it cannot look up the agent's user.
fn add_user(folder: &Path) -> io::Result<()> {
    let lists = [
        ("passwd", format!("{USER}:{USER}::/:/sbin/nologin")),
        ("group", format!("{USER}:")),
    ];
    for (name, fields) in lists {
        let (list, copy) = (Path::new("/etc").join(name), folder.join(name));
        let added = fs::read(&list).and_then(|others| {
            fs::write(
                &copy,
                [format!("rehearse:x:{fields}\n").into_bytes(), others].concat(),
            )?;
            let none = None::<&str>;
            Ok(mount(Some(&copy), &list, none, MsFlags::MS_BIND, none)?)
        });
        added.map_err(|error| {
            let text = format!("cannot add the agents' user to a copy of `/etc/{name}`: {error}");
            io::Error::new(error.kind(), text)
        })?;
    }
    Ok(())
}

/// Keeps a run's namespaces alive until it is killed.
fn hold(folder: &Path) -> io::Result<()> {
    // Signals from the terminal are for the user's command.
    setsid()?;
    let _lock = lock(folder)?;
    make()?;
    add_user(folder)?;
    let pid = i32::try_from(std::process::id()).expect("process IDs are positive i32");
    let noted = note(folder, pid);
    // See `supervise`, which does the same for agents.
    if noted.is_err() || folder.parent().is_some_and(|run| run.join(ENDED).exists()) {
        return Ok(());
    }
    writeln!(io::stdout(), "{}", super::STARTED)?;
    loop {
        std::thread::park();
    }
}

/// Enters the namespaces of a process.
fn enter(held: &AgentProcess) -> io::Result<()> {
    let Some(pid) = held.pid() else {
        let folder = held.folder.display();
        return Err(io::Error::other(format!(
            "no process is running in `{folder}`"
        )));
    };
    let here = std::env::current_dir()?;
    let kinds = [
        ("user", CloneFlags::CLONE_NEWUSER),
        ("mnt", CloneFlags::CLONE_NEWNS),
        ("net", CloneFlags::CLONE_NEWNET),
    ];
    // Open all of them before entering the first one, because the others cannot be accessed from there.
    let open = |(name, kind)| Ok((File::open(format!("/proc/{pid}/ns/{name}"))?, kind));
    let spaces: io::Result<Vec<_>> = kinds.into_iter().map(open).collect();
    for (space, kind) in spaces? {
        setns(space, kind)?;
    }
    std::env::set_current_dir(here)
}

/// Connects this machine's own network, so that it can reach the agents.
fn link(holder: &AgentProcess, name: &str, address: &str) -> io::Result<()> {
    let (address, bits) = parse(address)?;
    let Some(pid) = holder.pid() else {
        return Err(io::Error::other("there is no process for the namespaces"));
    };
    let here = File::open("/proc/self/ns/net")?;
    setns(
        File::open(format!("/proc/{pid}/ns/net"))?,
        CloneFlags::CLONE_NEWNET,
    )?;
    let bridge = Bridge::here().map_err(io::Error::other)?;
    setns(&here, CloneFlags::CLONE_NEWNET)?;
    let plugged = bridge.plug(here.as_fd(), name, address);
    let reached = plugged.and_then(|()| links::give_address(name, address, bits));
    reached.map_err(io::Error::other)
}

/// Mounts a disk of this size, which is in memory, at a path.
fn mount_disk(bytes: &str, at: &Path) -> io::Result<()> {
    let options = format!("size={bytes},mode=0700");
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
    let put = mount(
        Some("tmpfs"),
        at,
        Some("tmpfs"),
        flags,
        Some(options.as_str()),
    );
    put.map_err(|errno| {
        let errno = io::Error::from(errno);
        io::Error::new(
            errno.kind(),
            format!("cannot mount a disk at `{}`: {errno}", at.display()),
        )
    })
}
