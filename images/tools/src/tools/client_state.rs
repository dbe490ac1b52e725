//! `client-state NOMAD DIRECTORY`: prints what a client of real Nomad has stored in its state directory, and when each
//! process has started. This needs no server and no token, but the output contains secrets.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::proc::ProcessStat;

const DATABASE: &str = "state.db";
/// How often the database is read, at most, until it is the same twice in a row.
const READS_MAX: usize = 50;
/// Linux reports times in these ticks on all of our architectures.
const TICKS_PER_SECOND: u64 = 100;

pub(super) fn run(args: &[String]) -> io::Result<String> {
    let [nomad, directory] = args else {
        return Err(io::Error::other("expected `client-state NOMAD DIRECTORY`"));
    };
    let database = read_between_writes(&Path::new(directory).join(DATABASE))?;

    // The client locks its database, so Nomad's command gets a copy.
    let copy = std::env::temp_dir().join(format!("client-state-{}", uuid::Uuid::new_v4()));
    DirBuilder::new().mode(0o700).create(&copy)?;
    let state = fs::write(copy.join(DATABASE), database).and_then(|()| decode(nomad, &copy));
    fs::remove_dir_all(&copy)?;

    Ok(json!({ "State": state?, "ProcessStarts": process_starts()? }).to_string())
}

fn read_between_writes(database: &Path) -> io::Result<Vec<u8>> {
    let read = || {
        fs::read(database).map_err(|error| {
            io::Error::other(format!("cannot read `{}`: {error}", database.display()))
        })
    };
    let mut previous = read()?;
    for _ in 1..READS_MAX {
        let current = read()?;
        if current == previous {
            return Ok(current);
        }
        previous = current;
    }
    Err(io::Error::other("the client keeps changing its state"))
}

fn decode(nomad: &str, directory: &Path) -> io::Result<Value> {
    let mut command = Command::new(nomad);
    command.args(["operator", "client-state"]).arg(directory);
    let output = command.output()?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        let reason = errors.lines().next().unwrap_or_default();
        return Err(io::Error::other(format!(
            "`nomad operator client-state` has failed: {reason}"
        )));
    }

    // Nomad may print warnings before it.
    let mut lines = output.stdout.trim_ascii().rsplit(|byte| *byte == b'\n');
    Ok(serde_json::from_slice(lines.next().unwrap_or_default())?)
}

/// Returns the start of each process that has not ended, in seconds since 1970.
fn process_starts() -> io::Result<BTreeMap<i32, u64>> {
    let kernel = fs::read_to_string("/proc/stat")?;
    let boot: u64 = kernel
        .lines()
        .find_map(|line| line.strip_prefix("btime ")?.parse().ok())
        .ok_or_else(|| io::Error::other("`/proc/stat` has no `btime`"))?;

    let mut starts = BTreeMap::new();
    for (pid, stat) in ProcessStat::all() {
        if stat.state != 'Z' {
            starts.insert(pid, boot + stat.started / TICKS_PER_SECOND);
        }
    }
    Ok(starts)
}
