//! The firewall that a script sets up on its own machine. It does not run here, so only a port that no rule can mean
//! counts as closed, and the firewall is never listed as tested.

use rehearse_nomad::finding::RunFinding;
use rehearse_nomad::spec::{RPC_PORT, Role, SERF_PORT};
use rehearse_plan::aws::AwsCluster;

use super::agent::BootedAgent;
use crate::verdict::{BootFinding as _, problem};
use crate::{ShimCall, ShimCallKind};

/// Words of rules that let no other agent in.
const OTHER_TRAFFIC: &[&str] = &[
    "ssh", "openssh", "http", "https", "dns", "lo", "icmp", "out", "outgoing", "routed",
];

impl BootedAgent {
    pub fn has_firewall(&self) -> bool {
        let calls = &self.boot.ran.calls;
        let last = calls.iter().rfind(|call| effect(call, RPC_PORT).is_some());
        last.is_some_and(|call| call.line() != "ufw disable")
    }

    /// Returns a problem if it is a server whose firewall keeps the other agents out.
    pub fn closed_by_firewall(&self, aws: &AwsCluster) -> Option<RunFinding> {
        let needed = [
            ("ports.rpc", RPC_PORT, aws.machines.len()),
            ("ports.serf", SERF_PORT, aws.of_role(Role::Server).count()),
        ];
        let mut needed = needed
            .into_iter()
            .filter(|(_, _, agents)| self.is_server() && *agents > 1);
        needed.find_map(|(key, usual, _)| {
            let port = self
                .text(key)
                .and_then(|text| text.parse().ok())
                .unwrap_or(usual);
            let call = closing(&self.boot.ran.calls, port)?;
            let (name, line) = (&self.machine.name, call.line());
            let text = format!(
                "the firewall of `{name}` closes port {port}: `{line}`, and no rule opens it"
            );
            let mut files = self.boot.ran.files.iter().map(|file| &file.path);
            let of_firewall = regex::regex!("^/etc/.*(ufw|firewalld|iptables)");
            let file = files.find(|path| of_firewall.is_match(path));
            let doubt = self.boot.hidden_part().or(self.outside.clone());
            let doubt = doubt.or(file.map(|path| format!("the effect of {path}")));
            Some(problem(&self.machine, text, &self.lines.with(&line)).excused_by(doubt))
        })
    }
}

#[derive(PartialEq)]
enum Effect {
    Closes,
    MayOpen,
    Other,
}

fn closing(calls: &[ShimCall], port: u16) -> Option<&ShimCall> {
    let mut first_closing = None;
    for call in calls {
        match effect(call, port) {
            Some(Effect::MayOpen) => return None,
            Some(Effect::Closes) => first_closing = first_closing.or(Some(call)),
            Some(Effect::Other) | None => {}
        }
    }
    first_closing
}

/// Returns `None` for a call that is not about incoming packets.
fn effect(call: &ShimCall, port: u16) -> Option<Effect> {
    let has = |words: &[&str]| call.has_any(words);
    let (closes, opens) = match call.program.as_str() {
        "ufw" => (has(&["enable"]), has(&["allow", "limit", "disable"])),
        "iptables" if has(&["INPUT"]) => {
            let refuses = has(&["DROP", "REJECT"]);
            let is_for_answers =
                call.line().contains("ESTABLISHED") && !call.line().contains("NEW");
            (
                refuses && call.words.len() <= 4 && !has(&["-D"]),
                !refuses && !is_for_answers,
            )
        }
        "firewall-cmd" => (
            false,
            regex::regex!("--(add|set|change)-").is_match(&call.line()),
        ),
        "iptables-restore" | "nft" => return Some(Effect::MayOpen),
        _ if call.kind == ShimCallKind::Service && has(&["firewalld", "firewalld.service"]) => {
            let ends = has(&["stop", "disable", "mask"]);
            (!ends && has(&["start", "restart", "--now"]), ends)
        }
        _ if call.kind == ShimCallKind::Service
            && has(&["nftables", "iptables", "netfilter-persistent"]) =>
        {
            (false, true)
        }
        _ => return None,
    };
    Some(if closes {
        Effect::Closes
    } else if opens && may_mean(call, port) {
        Effect::MayOpen
    } else {
        Effect::Other
    })
}

/// A rule without ports is for all of them.
fn may_mean(rule: &ShimCall, port: u16) -> bool {
    // A number after these is the rule's position.
    let words = rule
        .words
        .iter()
        .take_while(|word| !word.ends_with("comment"));
    let before = std::iter::once("").chain(rule.words.iter().map(String::as_str));
    let words = words
        .zip(before)
        .filter(|(_, before)| !["INPUT", "insert"].contains(before));
    let parts = words
        .flat_map(|(word, _)| word.split([',', '=', ' ', '"']))
        .filter_map(|part| part.split('/').next());
    parts
        .filter_map(|part| covers(part, port))
        .max()
        .unwrap_or(true)
}

/// Returns `None` if this part of a rule names neither ports nor other traffic.
fn covers(part: &str, port: u16) -> Option<bool> {
    if OTHER_TRAFFIC.contains(&part.to_lowercase().as_str()) {
        return Some(false);
    }
    let (first, last) = part.split_once([':', '-']).unwrap_or((part, part));
    Some((first.parse::<u16>().ok()?..=last.parse().ok()?).contains(&port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_closed_only_if_no_rule_can_mean_it() {
        for (script, is_closed) in [
            ("ufw --force enable", true),
            (
                "ufw default allow outgoing; ufw allow OpenSSH; ufw allow 4646/tcp; ufw enable",
                true,
            ),
            ("ufw allow 4646:4648/tcp; ufw enable", false),
            ("ufw enable; ufw insert 1 allow from 10.0.0.0/16", false),
            ("ufw default allow incoming; ufw enable", false),
            ("ufw allow 22", false),
            (
                "iptables -P INPUT DROP; iptables -A INPUT -i lo -j ACCEPT; iptables -A INPUT -m state --state ESTABLISHED -j ACCEPT",
                true,
            ),
            (
                "iptables -A INPUT -p tcp -m multiport --dports 22,4647 -j ACCEPT; iptables -A INPUT -j DROP",
                false,
            ),
            ("iptables -A INPUT -p tcp --dport 23 -j DROP", false),
            (
                "systemctl enable --now firewalld; firewall-cmd --add-port=4646/tcp",
                true,
            ),
            (
                "systemctl start firewalld; firewall-cmd --add-port=4646-4648/tcp",
                false,
            ),
            ("systemctl disable --now firewalld", false),
        ] {
            let call = |line: &str| {
                let mut words: Vec<String> = line.split(' ').map(str::to_owned).collect();
                ShimCall {
                    run: 1,
                    kind: ShimCallKind::Service,
                    program: words.remove(0),
                    words,
                    times: 1,
                }
            };
            let calls: Vec<ShimCall> = script.split("; ").map(call).collect();
            assert_eq!(closing(&calls, RPC_PORT).is_some(), is_closed, "{script}");
        }
    }
}
