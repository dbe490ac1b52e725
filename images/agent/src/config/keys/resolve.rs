//! Adds the defaults, and compares values with each other.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use rehearse_jobspec::config::hcl::Block;
use rehearse_tools::connection::TlsSettings;

use super::Raw;
use crate::config::{Addresses, AgentConfig, address};

impl Raw {
    /// Adds the defaults, and compares values with each other.
    pub(in crate::config) fn resolve(
        self,
        inert: BTreeSet<String>,
        problems: &mut Vec<String>,
    ) -> Option<AgentConfig> {
        self.check(problems);
        let name = self.name.clone().or_else(host_name);
        if name.is_none() {
            problems.push("`name`: this host has no name: set it".to_owned());
        }
        let addresses = self.addresses(problems);
        let region = self.region.unwrap_or_else(|| "global".to_owned());
        let (bind, advertise) = addresses?;
        Some(AgentConfig {
            name: name?,
            datacenter: self.datacenter.unwrap_or_else(|| "dc1".to_owned()),
            data_dir: PathBuf::from(self.data_dir.unwrap_or_default()),
            log_level: self
                .log_level
                .map_or_else(|| "INFO".to_owned(), |l| l.to_uppercase()),
            bind,
            advertise,
            server: self
                .server
                .filter(|(on, _)| *on)
                .map(|(_, options)| options),
            client: self
                .client
                .filter(|(on, _)| *on)
                .map(|(_, options)| options),
            acl_enabled: self.acl_enabled,
            tls: TlsSettings {
                region: region.clone(),
                ..self.tls
            },
            region,
            autopilot: self.autopilot,
            raw_exec: self.raw_exec,
            inert,
            shown: serde_json::Value::Null,
            files: Block::default(),
        })
    }

    fn check(&self, problems: &mut Vec<String>) {
        let mut wrong = |key: &str, problem: &str| problems.push(format!("`{key}`: {problem}"));
        if self.data_dir.as_deref().is_none_or(str::is_empty) {
            wrong("data_dir", "must be set");
        }
        let level = self.log_level.as_deref().unwrap_or("INFO").to_uppercase();
        if !matches!(
            level.as_str(),
            "TRACE" | "DEBUG" | "INFO" | "WARN" | "ERROR" | "OFF"
        ) {
            wrong(
                "log_level",
                "expected TRACE, DEBUG, INFO, WARN, ERROR or OFF",
            );
        }
        let server = self.server.as_ref().filter(|(on, _)| *on);
        let client = self.client.as_ref().filter(|(on, _)| *on);
        if server.is_none() && client.is_none() {
            wrong("server.enabled", "neither `server` nor `client` is enabled");
        }
        let expects = self
            .server
            .as_ref()
            .is_some_and(|(_, s)| s.bootstrap_expect > 0);
        if server.is_none() && expects {
            wrong("server.bootstrap_expect", "needs `server.enabled = true`");
        }
        if self.tls.http || self.tls.rpc {
            for (key, path) in [
                ("tls.ca_file", &self.tls.ca_file),
                ("tls.cert_file", &self.tls.cert_file),
                ("tls.key_file", &self.tls.key_file),
            ] {
                if path.as_os_str().is_empty() {
                    wrong(key, "must be set where TLS is on");
                }
            }
        }
    }

    fn addresses(&self, problems: &mut Vec<String>) -> Option<(Addresses, Addresses)> {
        let count = problems.len();
        let any = IpAddr::V4(Ipv4Addr::UNSPECIFIED);
        let mut ip = |key: &str, text: &Option<String>, default: IpAddr| match text {
            None => default,
            Some(text) => address::ip(text).unwrap_or_else(|problem| {
                problems.push(format!("`{key}`: {problem}"));
                default
            }),
        };
        let all = ip("bind_addr", &self.bind_addr, any);
        let bind = Addresses {
            http: (
                ip("addresses.http", &self.addresses.http, all),
                self.ports.http.unwrap_or(4646),
            )
                .into(),
            rpc: (
                ip("addresses.rpc", &self.addresses.rpc, all),
                self.ports.rpc.unwrap_or(4647),
            )
                .into(),
            serf: (
                ip("addresses.serf", &self.addresses.serf, all),
                self.ports.serf.unwrap_or(4648),
            )
                .into(),
        };
        let mut advertise = |key: &str, text: &Option<String>, bound: SocketAddr| match text {
            Some(text) => address::socket(text, bound.port()).unwrap_or_else(|problem| {
                problems.push(format!("`{key}`: {problem}"));
                bound
            }),
            None => default_advertise(bound).unwrap_or_else(|problem| {
                problems.push(format!("`{key}`: {problem}"));
                bound
            }),
        };
        let advertise = Addresses {
            http: advertise("advertise.http", &self.advertise.http, bind.http),
            rpc: advertise("advertise.rpc", &self.advertise.rpc, bind.rpc),
            serf: advertise("advertise.serf", &self.advertise.serf, bind.serf),
        };
        (problems.len() == count).then_some((bind, advertise))
    }
}

/// Returns the bound address, or this machine's private one. As in Nomad, it is never a loopback
/// address.
fn default_advertise(bound: SocketAddr) -> Result<SocketAddr, String> {
    let ip = if bound.ip().is_unspecified() {
        address::private()
            .map(IpAddr::V4)
            .ok_or("no private address found: set it")?
    } else {
        bound.ip()
    };
    if ip.is_loopback() {
        return Err("defaulting to localhost is unsafe: set it".to_owned());
    }
    Ok(SocketAddr::new(ip, bound.port()))
}

fn host_name() -> Option<String> {
    let name = nix::unistd::gethostname().ok()?.into_string().ok()?;
    (!name.is_empty()).then_some(name)
}
