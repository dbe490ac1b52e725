//! Finds out which cluster and agents a command line names. Agents are called `server-N` and `client-N`, or
//! like the machines of a Terraform configuration. Clusters and agents can be given in any order: `rehearse logs demo server-1`.

use std::sync::OnceLock;

use nomad_harness::failure::Failure;

/// The built-in default name of a cluster.
pub const DEFAULT: &str = "default";

/// The default name, if `REHEARSE_CLUSTER` or `rehearse.hcl` changes it.
static DEFAULT_CLUSTER: OnceLock<String> = OnceLock::new();

/// Changes the default name. Must be called before the command line is parsed.
pub fn set_default_cluster(name: String) {
    DEFAULT_CLUSTER.get_or_init(|| name);
}

/// Returns the cluster to use if none is named.
pub fn default_cluster() -> &'static str {
    DEFAULT_CLUSTER.get_or_init(|| DEFAULT.to_owned())
}

/// Value name of arguments that take a cluster and agents, in any order.
pub const CLUSTER_AND_AGENTS: &str = "CLUSTER] [AGENT";

/// The same, if at least one agent is required.
pub const CLUSTER_AND_SOME_AGENT: &str = "[CLUSTER] AGENT";

/// The option `--cluster`, for commands that also take the cluster as a positional argument.
#[derive(clap::Args)]
pub struct ClusterOption {
    /// The cluster. Same as the argument.
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
}

/// The only argument of a command for one cluster.
#[derive(clap::Args)]
pub struct ClusterName {
    /// The cluster.
    #[arg(default_value = default_cluster())]
    pub name: String,
    #[command(flatten)]
    pub by_option: ClusterOption,
}

/// Returns whether a positional argument takes the name of a cluster, and falls back to the default one.
pub fn is_cluster(arg: &clap::Arg) -> bool {
    let by_default = arg
        .get_default_values()
        .iter()
        .any(|value| *value == default_cluster());
    arg.is_positional() && (takes_agents(arg) || (by_default && arg.get_id() == "name"))
}

/// Returns whether an argument takes names of agents.
pub fn takes_agents(arg: &clap::Arg) -> bool {
    let names = arg.get_value_names().unwrap_or_default();
    names
        .iter()
        .any(|name| [CLUSTER_AND_AGENTS, CLUSTER_AND_SOME_AGENT].contains(&name.as_str()))
}

/// The names on a command line.
#[derive(Debug, PartialEq, Eq)]
pub struct ParsedNames {
    /// The cluster, if one is named.
    pub cluster: Option<String>,
    /// The agents.
    pub agents: Vec<String>,
}

/// The cluster and agents that a command works on.
#[derive(Debug, PartialEq, Eq)]
pub struct AgentSelection {
    /// The cluster.
    pub cluster: String,
    /// The agents. Empty means all.
    pub agents: Vec<String>,
}

/// Splits names into at most one cluster and any number of agents. `adopted` are the agents of the cluster if they
/// come from a Terraform configuration.
pub fn parse(names: &[String], adopted: &[String]) -> Result<ParsedNames, Failure> {
    let (agents, mut clusters): (Vec<_>, Vec<_>) = names.iter().cloned().partition(|name| {
        is_agent(name)
            || rehearse_nomad::companion::Product::of(name).is_some()
            || adopted.contains(name)
    });
    let examples = match adopted {
        [] => "`server-1`, `client-2`, ...".to_owned(),
        _ => rehearse_plan::lists::quoted(adopted),
    };
    if let [first, other, ..] = clusters.as_slice() {
        return Err(Failure::input(format!(
            "two clusters are named, `{first}` and `{other}`: name only one (agents are called {examples})"
        )));
    }
    let cluster = clusters.pop();
    Ok(ParsedNames { cluster, agents })
}

fn is_agent(name: &str) -> bool {
    name.strip_prefix("server-")
        .or_else(|| name.strip_prefix("client-"))
        .is_some_and(|number| !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use rehearse_cluster::engine::parse_version;

    use super::*;

    #[test]
    fn versions_may_start_with_v_and_name_enterprise() {
        for text in ["1.8.3", "v1.8.3"] {
            assert_eq!(parse_version(text), Ok(semver::Version::new(1, 8, 3)));
        }
        assert_eq!(parse_version("1.8.3+ent").unwrap().build.as_str(), "ent");
        let error = parse_version("1.8").unwrap_err();
        assert!(error.starts_with("invalid Nomad version `1.8`"), "{error}");
    }

    fn parsed(names: &[&str]) -> ParsedNames {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        parse(&names, &[]).unwrap()
    }

    #[test]
    fn agents_and_clusters_are_recognized_by_their_names() {
        assert_eq!(parsed(&[]).cluster, None);
        assert_eq!(parsed(&["server-1"]).agents, ["server-1"]);
        let both = parsed(&["demo", "client-2", "client-3"]);
        assert_eq!(both.cluster.as_deref(), Some("demo"));
        assert_eq!(both.agents, ["client-2", "client-3"]);
        let cluster = parsed(&["server-x"]).cluster;
        assert_eq!(cluster.as_deref(), Some("server-x"));
        let names = ["a".to_owned(), "b".to_owned()];
        assert!(parse(&names, &[]).is_err());
        assert_eq!(parse(&names, &names[1..]).unwrap().agents, ["b"]);
    }
}
