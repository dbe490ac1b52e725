//! What the tasks of a cluster can reach.

use rehearse_cluster::engine::gateway::AllowedHost;
use rehearse_cluster::local::JobNetwork;

use crate::context::Context;

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum JobNetworkChoice {
    Closed,
    Open,
}

#[derive(clap::Args)]
pub struct NetworkArgs {
    /// Whether tasks reach only their cluster, or also the internet, your network and this computer. Images are pulled
    /// and artifacts are downloaded in both cases [default: open, with a warning; closed for `job test`].
    #[arg(
        long,
        value_enum,
        value_name = "closed|open",
        hide_possible_values = true
    )]
    pub job_network: Option<JobNetworkChoice>,
}

impl NetworkArgs {
    /// Returns the user's choice, or else the command's own, with the hosts of `--allow-host`.
    pub fn chosen(&self, default: Option<JobNetworkChoice>, context: &Context) -> JobNetwork {
        match self.job_network.or(default) {
            None => JobNetwork::Unchosen,
            Some(JobNetworkChoice::Open) => JobNetwork::Open,
            Some(JobNetworkChoice::Closed) => {
                let hosts = context.invocation.matches.get_many("allow_host");
                let hosts = hosts.into_iter().flatten();
                JobNetwork::Closed(hosts.filter_map(AllowedHost::for_tasks).collect())
            }
        }
    }
}
