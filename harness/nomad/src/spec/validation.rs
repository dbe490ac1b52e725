//! What a valid specification is, and all problems of one that is not.

use std::collections::BTreeSet;
use std::fmt;

use super::{AgentName, CLIENTS_MAX, ClusterSpec, Role};

/// Maximum length of a cluster's name: with `rehearse-` and `-server-1` it must be a valid label of a
/// host name.
const NAME_LEN_MAX: usize = 32;
/// Maximum number of servers in an adopted configuration: their addresses are before those of the
/// clients.
const ADOPTED_SERVERS_MAX: u16 = 9;
/// Maximum number of additional regions: the addresses of their servers must fit into the /24.
const FURTHER_REGIONS_MAX: usize = 5;
/// Maximum length of the name of an additional region. The names of its agents' containers contain it,
/// and must be valid labels of host names.
const FURTHER_REGION_LEN_MAX: usize = 12;

impl ClusterSpec {
    /// Validates the specification and reports all problems at once.
    ///
    /// Fails with all problems, in the order of the fields.
    pub fn validate(&self) -> Result<(), SpecError> {
        self.validate_as(self.adoption.is_some())
    }

    /// Like [`Self::validate`]. A copy of another cluster may have any number of servers, because its scenarios can
    /// show the consequences of a bad one.
    pub fn validate_as(&self, is_copy: bool) -> Result<(), SpecError> {
        let mut problems = Vec::new();
        self.check_name(&mut problems);
        self.check_counts(is_copy, &mut problems);
        self.check_places(&mut problems);
        self.check_archs(&mut problems);
        if problems.is_empty() {
            Ok(())
        } else {
            Err(SpecError { problems })
        }
    }

    fn check_name(&self, problems: &mut Vec<SpecProblem>) {
        if !is_lower_case_label(&self.name, NAME_LEN_MAX) {
            problems.push(SpecProblem::Name {
                name: self.name.clone(),
            });
        }
    }

    fn check_counts(&self, is_copy: bool, problems: &mut Vec<SpecProblem>) {
        let is_copied = is_copy && (1..=ADOPTED_SERVERS_MAX).contains(&self.servers);
        if !matches!(self.servers, 1 | 3 | 5) && !is_copied {
            problems.push(SpecProblem::Servers {
                servers: self.servers,
            });
        }
        let regions = u16::try_from(self.regions().count()).unwrap_or(u16::MAX);
        let clients = self.clients.saturating_mul(regions);
        if clients > CLIENTS_MAX {
            problems.push(SpecProblem::Clients { clients });
        }
    }

    fn check_archs(&self, problems: &mut Vec<SpecProblem>) {
        let known: BTreeSet<AgentName> = self
            .names(Role::Server)
            .chain(self.names(Role::Client))
            .collect();
        for agent in self.agent_archs.keys().filter(|name| !known.contains(name)) {
            problems.push(SpecProblem::NoSuchAgent {
                agent: agent.clone(),
                servers: self.servers,
                clients: self.clients,
            });
        }
    }

    fn check_places(&self, problems: &mut Vec<SpecProblem>) {
        // The region is a part of the DNS names in certificates (`server.<region>.nomad`).
        if !is_dns_label(&self.region, 63) {
            problems.push(SpecProblem::Region {
                region: self.region.clone(),
            });
        }
        self.check_further_regions(problems);
        // Nomad itself refuses `*` from 1.5.0 on. The other characters are excluded so that the name
        // can be shown everywhere.
        let is_word = self
            .datacenter
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.'));
        if !(1..=128).contains(&self.datacenter.len()) || !is_word {
            problems.push(SpecProblem::Datacenter {
                datacenter: self.datacenter.clone(),
            });
        }
    }

    fn check_further_regions(&self, problems: &mut Vec<SpecProblem>) {
        for (index, region) in self.further_regions.iter().enumerate() {
            let twice = self
                .regions()
                .take(index + 1)
                .any(|earlier| earlier == region);
            if twice || !is_lower_case_label(region, FURTHER_REGION_LEN_MAX) {
                problems.push(SpecProblem::FurtherRegion {
                    region: region.clone(),
                });
            }
        }
        let most = match self.adoption {
            Some(_) => 0,
            None => FURTHER_REGIONS_MAX,
        };
        let regions = self.further_regions.len();
        if regions > most {
            problems.push(SpecProblem::Regions { regions, most });
        }
    }
}

/// Returns whether the text has only letters, digits and dashes, with no dash at either end.
fn is_dns_label(text: &str, len_max: usize) -> bool {
    (1..=len_max).contains(&text.len())
        && !text.starts_with('-')
        && !text.ends_with('-')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

fn is_lower_case_label(text: &str, len_max: usize) -> bool {
    is_dns_label(text, len_max) && !text.chars().any(|c| c.is_ascii_uppercase())
}

/// All problems of a [`ClusterSpec`].
#[derive(Debug, PartialEq, Eq)]
pub struct SpecError {
    /// The problems. There is at least one.
    pub problems: Vec<SpecProblem>,
}

impl fmt::Display for SpecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, problem) in self.problems.iter().enumerate() {
            if index > 0 {
                f.write_str("\n")?;
            }
            write!(f, "{problem}")?;
        }
        Ok(())
    }
}

impl std::error::Error for SpecError {}

impl SpecError {
    /// Returns a command that works, if there is a single best one.
    pub fn hint(&self) -> Option<String> {
        self.problems.iter().find_map(SpecProblem::hint)
    }
}

/// A problem of a [`ClusterSpec`].
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum SpecProblem {
    /// The name is too long or has invalid characters.
    #[error(
        "invalid cluster name `{name}`: use 1 to {NAME_LEN_MAX} lower-case letters, digits and `-`, \
         but no `-` at the beginning or end"
    )]
    Name { name: String },
    /// Only odd numbers of servers are useful, because servers vote.
    #[error("invalid number of servers `{servers}`: expected 1, 3 or 5{}", why_not(*servers))]
    Servers {
        /// The number of servers.
        servers: u16,
    },
    /// There are more clients than addresses.
    #[error("invalid number of clients `{clients}`: expected at most {CLIENTS_MAX}")]
    Clients {
        /// The number of clients.
        clients: u16,
    },
    /// An architecture was set for an agent that does not exist.
    #[error(
        "cannot set the architecture of `{agent}`: there is no such agent (this cluster has {servers} \
         servers and {clients} clients)"
    )]
    NoSuchAgent {
        /// The name of the agent.
        agent: AgentName,
        /// Number of servers.
        servers: u16,
        /// Number of clients.
        clients: u16,
    },
    /// The region is not a valid part of a DNS name.
    #[error(
        "invalid region `{region}`: use 1 to 63 letters, digits and `-` \
         (it is a DNS label in certificates)"
    )]
    Region { region: String },
    /// The name of an additional region is invalid or used twice.
    #[error(
        "invalid additional region `{region}`: use 1 to {FURTHER_REGION_LEN_MAX} lower-case letters, digits and \
         `-`, but no `-` at the beginning or end, and each region only once (its agents' names begin with it)"
    )]
    FurtherRegion { region: String },
    #[error("too many regions: {regions} in addition to the first, expected at most {most}")]
    Regions {
        /// The number of additional regions.
        regions: usize,
        /// The maximum. It is 0 for an adopted configuration.
        most: usize,
    },
    /// The datacenter has characters that Nomad refuses.
    #[error(
        "invalid datacenter `{datacenter}`: use 1 to 128 letters, digits, `-`, `_` \
         and `.`"
    )]
    Datacenter { datacenter: String },
}

impl SpecProblem {
    fn hint(&self) -> Option<String> {
        match self {
            Self::Servers { servers } => {
                let odd = match servers {
                    0..2 => 1,
                    2..5 => 3,
                    _ => 5,
                };
                Some(format!("rehearse up --servers {odd}"))
            }
            _ => None,
        }
    }
}

/// Explains why a number of servers is refused.
fn why_not(servers: u16) -> &'static str {
    match servers {
        0 => " (without a server there is no cluster)",
        n if n % 2 == 0 => " (an even number tolerates no more failures than one server fewer)",
        _ => " (more voters slow every write down)",
    }
}
