//! `rehearse env`.

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::ValueEnum;
use nomad_harness::access::{lasting_agent, nomad_variables};
use nomad_harness::failure::Failure;
use rehearse_cluster::local::LocalCluster;
use rehearse_nomad::spec::{AgentName, Role};
use rehearse_nomad::target::{AgentInfo, Target as _};

use crate::context::{Context, variable};
use crate::options::names;
use crate::print::output::{self, OutputFormat};

pub const NO_LASTING_ADDRESS: &str = "the addresses of the APIs end with this command, because Docker publishes \
     its ports on another 127.0.0.1, as in a container or with a remote daemon";

/// Print the environment variables with which `nomad`, `curl`, Terraform and `rehearse` itself use
/// the cluster.
///
/// In sh, bash and zsh: `eval "$(rehearse env)"`. In fish: `rehearse env --shell fish | source`. In
/// PowerShell: `rehearse env --shell powershell | Invoke-Expression`.
#[derive(clap::Args)]
pub struct EnvArgs {
    /// The cluster, and the agent to use [default: the last working client, which outlasts any server; else a follower].
    #[arg(value_name = names::CLUSTER_AND_AGENTS)]
    names: Vec<String>,
    #[command(flatten)]
    by_option: names::ClusterOption,
    /// Your shell.
    #[arg(long, value_enum, default_value_t = Shell::Sh)]
    shell: Shell,
}

/// A shell, which decides how variables are set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Shell {
    /// sh, bash and zsh.
    #[value(aliases = ["bash", "zsh"])]
    Sh,
    /// fish.
    Fish,
    /// PowerShell.
    Powershell,
}

/// Runs the command.
pub async fn run(args: EnvArgs, context: &Context) -> Result<ExitCode, Failure> {
    let selected = context.selection(&args.names, args.by_option.cluster.as_ref())?;
    let cluster = context.open_any(selected.cluster).await?;
    cluster.check_reach().await?;
    if cluster.is_tunnelled() {
        let hint = format!("rehearse proxy {} -- COMMAND", cluster.name());
        return Err(Failure::environment(NO_LASTING_ADDRESS).hint(hint));
    }
    let agent = match selected.agents.as_slice() {
        [] => lasting_agent(&cluster).await,
        [wanted] => {
            let names = cluster.named(std::slice::from_ref(wanted))?;
            let agent = cluster.agents().iter().find(|agent| agent.name == names[0]);
            agent.expect("`named` returns only known agents").clone()
        }
        _ => return Err(Failure::input("`env` takes only one agent")),
    };
    let variables = shell_variables(&cluster, &agent);
    match context.format {
        OutputFormat::Json => output::json(&variables),
        OutputFormat::Text => {
            let lines = variables
                .iter()
                .map(|(key, value)| args.shell.line(key, value));
            // A shell evaluates this, so it must not be escaped or coloured.
            output::bytes((lines.collect::<Vec<_>>().join("\n") + "\n").as_bytes());
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn shell_variables(cluster: &LocalCluster, agent: &AgentInfo) -> BTreeMap<&'static str, String> {
    let mut variables = nomad_variables(cluster, agent);
    // The hints link to the agent's web UI, which rejects a browser without a client certificate.
    variables.insert("NOMAD_CLI_SHOW_HINTS", "false".to_owned());
    // Makes this cluster the default for other `rehearse` commands in this shell.
    variables.insert("REHEARSE_CLUSTER", cluster.name().to_owned());
    variables
}

/// Returns the agent whose address the user's shell has.
fn agent_in_shell(cluster: &LocalCluster) -> Option<&AgentInfo> {
    let address = variable("NOMAD_ADDR")?;
    let agents = cluster.agents();
    agents.iter().find(|agent| agent.api_addr == address)
}

/// Returns the names of the variables that the user's shell has for this cluster.
pub fn variables_in_shell(cluster: &LocalCluster) -> Vec<&'static str> {
    let Some(agent) = agent_in_shell(cluster) else {
        return Vec::new();
    };
    let mut variables = shell_variables(cluster, agent);
    variables.retain(|name, value| std::env::var(name).is_ok_and(|set| set == *value));
    variables.into_keys().collect()
}

/// Says how to switch to another agent, if the user's shell has the address of one of the `affected` agents.
pub fn suggest_other_agent(cluster: &LocalCluster, affected: &[AgentName]) {
    let Some(agent) = agent_in_shell(cluster) else {
        return;
    };
    let is_other_server =
        |other: &AgentInfo| other.role == Role::Server && !affected.contains(&other.name);
    if !affected.contains(&agent.name) || !cluster.agents().iter().any(is_other_server) {
        return;
    }

    output::progress(&format!(
        "note: NOMAD_ADDR is the address of `{}`; if `nomad` gets no response, switch to another agent",
        agent.name
    ));
    output::progress(&format!(
        "  hint: eval \"$(rehearse env {})\"",
        cluster.name()
    ));
}

impl Shell {
    fn line(self, key: &str, value: &str) -> String {
        match self {
            Self::Sh => format!("export {key}='{}'", value.replace('\'', r"'\''")),
            Self::Fish => {
                let value = value.replace('\\', r"\\").replace('\'', r"\'");
                format!("set -gx {key} '{value}';")
            }
            Self::Powershell => format!("$env:{key} = '{}'", value.replace('\'', "''")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bash_and_zsh_are_accepted_as_names_for_sh() {
        for name in ["sh", "bash", "zsh"] {
            let shell = Shell::from_str(name, false).expect(name);
            assert_eq!(shell.line("K", "v"), "export K='v'", "{name}");
        }
    }

    #[test]
    fn quotes_in_values_are_escaped() {
        let path = r"/home/o'neil/a\b";
        assert_eq!(Shell::Sh.line("K", path), r"export K='/home/o'\''neil/a\b'");
        assert_eq!(
            Shell::Fish.line("K", path),
            r"set -gx K '/home/o\'neil/a\\b';"
        );
        assert_eq!(
            Shell::Powershell.line("K", path),
            r"$env:K = '/home/o''neil/a\b'"
        );
    }
}
