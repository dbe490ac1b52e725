//! The scripts that Systems Manager or `ssh` runs on machines as root. Each can run twice, and scripts that undo
//! something also work if nothing was done.

use std::net::Ipv4Addr;
use std::time::Duration;

use rehearse_nomad::escape;

macro_rules! about_agent {
    ($file:literal) => {
        concat!(include_str!("agent.sh"), include_str!($file))
    };
}

/// Kills the agent's own process, but not its tasks, and prevents systemd from restarting it. Prints `exit CODE`.
pub(super) const KILL: &str = include_str!("kill.sh");

/// Stops the service, as an operator does. Prints `exit CODE`.
pub(super) const STOP: &str = include_str!("stop.sh");

/// Freezes the agent's own process.
pub(super) const PAUSE: &str = include_str!("pause.sh");

/// Prints a word for each thing that the other scripts and the sample jobs need, and for each fault of ours. It changes
/// nothing.
pub(super) const INSPECT: &str = about_agent!("inspect.sh");

/// Makes the agent read its files again.
pub(super) const RELOAD: &str = about_agent!("reload.sh");

/// A fault that a script makes. `permit.sh` explains the order of its commands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ScriptedFault {
    /// Also a stop of the service.
    Kill,
    Pause,
    Isolate,
}

impl ScriptedFault {
    /// Without a `lifetime`, the permit does not expire.
    pub(super) fn grant(self, token: u64, lifetime: Option<Duration>) -> String {
        let expire = self.script(&format!("has_expired || exit 0\n{}", self.undo_commands()));
        let seconds = lifetime.unwrap_or_default().as_secs();
        self.script(&format!(
            "grant {token} {seconds} {}\n",
            escape::shell(&expire)
        ))
    }

    pub(super) fn inject(self, token: u64, commands: &str) -> String {
        self.script(&format!("begin_fault {token}\n{commands}"))
    }

    pub(super) fn extend(self, token: u64, lifetime: Duration) -> String {
        self.script(&format!("extend {token} {}\n", lifetime.as_secs()))
    }

    /// The script prints `over` if the agent's process did not have the fault any more. With a `token`, it undoes only
    /// the fault that has it.
    pub(super) fn undo(self, token: Option<u64>) -> String {
        let check = token.map(|token| format!("end_unless_own {token}\n"));
        self.script(&(check.unwrap_or_default() + &self.undo_commands()))
    }

    fn undo_commands(self) -> String {
        let commands = match self {
            Self::Kill => include_str!("start.sh"),
            Self::Pause => include_str!("resume.sh"),
            Self::Isolate => HEAL,
        };
        format!("begin_undo\n{commands}end_undo\n")
    }

    fn script(self, commands: &str) -> String {
        let name = match self {
            Self::Kill => "kill",
            Self::Pause => "pause",
            Self::Isolate => "isolate",
        };
        format!("FAULT={name}\n{}{commands}", about_agent!("permit.sh"))
    }
}

/// Removes the packet filter of any kind, and fails if it still exists.
const HEAL: &str = include_str!("heal.sh");

/// Shows the packet filters and routes, to compare them before a fault and after it was healed.
pub(super) const NETWORK: &str = include_str!("network.sh");

/// Drops packets to and from these addresses: with nftables or iptables, or, if the machine has neither
/// (Amazon Linux), with blackhole routes and the kernel's check of source addresses. Security groups
/// cannot be used, because existing connections survive a change of them.
pub(super) fn isolate(peers: &[Ipv4Addr]) -> String {
    let peers: Vec<String> = peers.iter().map(Ipv4Addr::to_string).collect();
    let peers = peers.join(" ");
    format!("{HEAL}peers='{peers}'\n{}", include_str!("isolate.sh"))
}

/// Returns a script that prints the last lines of the agent's log.
pub(super) fn logs(lines: usize) -> String {
    format!("journalctl -u nomad -n {lines} --no-pager -o cat | tail -c 20000\n")
}

/// Returns a script that runs a user's command. Each word is quoted.
pub(super) fn exec(words: &[String]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| escape::shell(word)).collect();
    format!("exec {} 2>&1\n", quoted.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_have_valid_syntax() {
        let peers = [Ipv4Addr::new(10, 0, 0, 4), Ipv4Addr::new(10, 0, 0, 5)];
        let words = ["echo".to_owned(), "it's".to_owned()];
        let made = [isolate(&peers), logs(20), exec(&words)];
        let (grant, undo) = (
            ScriptedFault::Isolate.grant(1, None),
            ScriptedFault::Kill.undo(Some(1)),
        );
        let fixed = [KILL, STOP, INSPECT, PAUSE, RELOAD, NETWORK, &grant, &undo];
        for script in made.iter().map(String::as_str).chain(fixed) {
            let checked = std::process::Command::new("sh")
                .args(["-n", "-c", script])
                .output()
                .unwrap();
            assert!(checked.status.success(), "{script}\n{checked:?}");
        }
        assert!(made[0].contains("peers='10.0.0.4 10.0.0.5'"), "{}", made[0]);
        let output = std::process::Command::new("sh")
            .args(["-c", &made[2]])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "it's\n");
    }

    /// Runs a script in a shell in which functions replace programs. Only `grep` is real.
    fn run_with(programs: &[(&str, &str)], script: &str) -> std::process::Output {
        let folder = tempfile::tempdir().unwrap();
        let grep = ["/bin/grep", "/usr/bin/grep"].map(std::path::Path::new);
        let grep = grep.into_iter().find(|grep| grep.exists()).unwrap();
        std::os::unix::fs::symlink(grep, folder.path().join("grep")).unwrap();
        let functions: String = programs
            .iter()
            .map(|(name, body)| format!("{name}() {{ {body}; }}\n"))
            .collect();
        std::process::Command::new("/bin/sh")
            .args(["-c", &(functions + script)])
            .env("PATH", folder.path())
            .output()
            .unwrap()
    }

    #[test]
    fn a_filter_that_cannot_be_removed_is_an_error() {
        let (gone, stays, quiet) = ("[ $1 != list ]", "[ $1 = list ]", "return 0");
        for (nft, code) in [(gone, 0), (stays, 9)] {
            let programs = [("nft", nft), ("ip", quiet), ("systemctl", quiet)];
            let ended = run_with(&programs, HEAL);
            assert_eq!(ended.status.code(), Some(code), "{nft}: {ended:?}");
        }
        let chain = "[ $1 = -S ] && echo '-N REHEARSE'";
        let programs = [("iptables", chain), ("ip", quiet), ("systemctl", quiet)];
        assert_eq!(run_with(&programs, HEAL).status.code(), Some(9));
    }

    #[test]
    fn an_undo_with_a_token_leaves_a_fault_alone_that_is_not_its_own() {
        for (has_permit, token, expected) in [
            (true, Some("7"), "undone\n"),
            (true, None, "undone\n"),
            (true, Some("8"), "over\n"),
            (false, None, "over\n"),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let permit = folder.path().join("rehearse-kill");
            if has_permit {
                std::fs::create_dir(&permit).unwrap();
            }
            if let Some(token) = token {
                std::fs::write(permit.join("token"), token).unwrap();
            }
            let script = ScriptedFault::Kill.undo(Some(7));
            let script = script.replace("/run/", &format!("{}/", folder.path().display()));
            let programs = [
                ("flock", ":"),
                ("rm", ":"),
                ("cut", "echo 0"),
                ("systemctl", "[ $1 != start ] || echo undone"),
            ];
            let ended = run_with(&programs, &script);
            assert_eq!(
                String::from_utf8_lossy(&ended.stdout),
                expected,
                "{ended:?}"
            );
        }
    }
}
