//! The scripts that Systems Manager or `ssh` runs on machines as root. Each can run twice, and scripts that undo
//! something also work if nothing was done.

use std::net::Ipv4Addr;

/// Kills the agent's own process, but not its tasks, and prevents systemd from restarting it.
pub(super) const KILL: &str = include_str!("kill.sh");

/// Stops the service, as an operator does.
pub(super) const STOP: &str = "systemctl stop nomad\n";

/// Prints a word for each thing that the other scripts and the sample jobs need. It changes nothing.
pub(super) const INSPECT: &str = include_str!("inspect.sh");

/// Starts the service, and lets systemd restart it again from then on.
pub(super) const START: &str = include_str!("start.sh");

/// Freezes the agent's own process.
pub(super) const PAUSE: &str = include_str!("pause.sh");

/// Lets the process continue. This has no effect if the service is not running.
pub(super) const RESUME: &str = include_str!("resume.sh");

/// Makes the agent read its files again.
pub(super) const RELOAD: &str = include_str!("reload.sh");

/// Removes the packet filter of any kind, and fails if it still exists.
pub(super) const HEAL: &str = include_str!("heal.sh");

/// Shows the packet filters and routes, to compare them before a fault and after it was healed.
pub(super) const NETWORK: &str = include_str!("network.sh");

/// Drops packets to and from these addresses: with nftables or iptables, or, if the machine has neither
/// (Amazon Linux), with blackhole routes and the kernel's check of source addresses. Security groups
/// cannot be used, because existing connections survive a change of them.
pub(super) fn isolate(peers: &[Ipv4Addr]) -> String {
    let peers: Vec<String> = peers.iter().map(Ipv4Addr::to_string).collect();
    let (peers, heal) = (peers.join(" "), rehearse_nomad::escape::shell(HEAL));
    format!(
        "peers='{peers}'\nheal={heal}\n{}",
        include_str!("isolate.sh")
    )
}

/// Returns a script that prints the last lines of the agent's log.
pub(super) fn logs(lines: usize) -> String {
    format!("journalctl -u nomad -n {lines} --no-pager -o cat | tail -c 20000\n")
}

/// Returns a script that runs a user's command. Each word is quoted.
pub(super) fn exec(words: &[String]) -> String {
    let quoted: Vec<String> = words
        .iter()
        .map(|word| rehearse_nomad::escape::shell(word))
        .collect();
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
        let fixed = [
            KILL, STOP, INSPECT, START, PAUSE, RESUME, RELOAD, HEAL, NETWORK,
        ];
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
    fn a_pause_can_be_healed_without_a_running_service() {
        for (running, killed) in [("return 3", 0), ("return 0", 1)] {
            let systemctl = format!("[ $1 = kill ] && echo killed; {running}");
            let ended = run_with(&[("systemctl", &systemctl)], RESUME);
            assert!(ended.status.success(), "{ended:?}");
            let output = String::from_utf8_lossy(&ended.stdout);
            assert_eq!(output.lines().count(), killed, "{output}");
        }
    }
}
