//! `rehearse inventory`.

use std::path::PathBuf;
use std::process::ExitCode;

use futures::future::join_all;
use nomad_harness::failure::Failure;
use nomad_harness::runs::ReportLock;
use rehearse_compare::LastResults;
use rehearse_live::attach::ReadableCluster;
use rehearse_nomad::directory::{AgentDirectory, MaybeStale};
use rehearse_nomad::exit::Exit;
use rehearse_nomad::inventory::Inventory;
use rehearse_nomad::setting::ValueStorage;
use rehearse_scenario::inventory;

use crate::context::{Context, variable};
use crate::live::{MachineArgs, Where};
use crate::options::names;
use crate::print::output::{self, OutputFormat};

/// Read how a cluster is set up, and store that for `compare`.
///
/// It sends only GET requests to Nomad, and only describes instances on AWS, so it also accepts production. The token
/// must allow reading `agent`, `node`, `operator`, `namespace "*"` and `node_pool "*"`. If a part cannot be read, the
/// file is still written, and the exit code is 31.
#[derive(clap::Args)]
#[command(mut_arg("ssh_config", |arg| arg.help("Use `ssh` with this configuration for agents whose port is closed")))]
pub struct InventoryArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
    /// Where the cluster runs [default: aws with `--attach` or `--attach-tag`, otherwise this machine].
    #[arg(long, value_enum)]
    target: Option<Where>,
    #[command(flatten)]
    machines: MachineArgs,
    /// Directory for `inventory.json`.
    #[arg(long, value_name = "DIR", default_value = nomad_harness::runs::DEFAULT_REPORT_FOLDER)]
    report: PathBuf,
    /// Store metadata, options and the texts of plugins as they are instead of as checksums, unless they look like
    /// secrets. A secret with an innocent name is then stored, too.
    #[arg(long)]
    plain_values: bool,
}

impl InventoryArgs {
    fn storage(&self) -> ValueStorage {
        if self.plain_values {
            ValueStorage::Plain
        } else {
            ValueStorage::Checksums
        }
    }
}

/// Runs the command.
pub async fn run(args: InventoryArgs, context: &Context) -> Result<ExitCode, Failure> {
    let _lock = ReportLock::take(&args.report)?;
    LastResults::begin_inventory(&args.report).map_err(Failure::environment)?;
    let operator = args.machines.operator(context);
    let inventory = match target(&args, context) {
        Where::Aws => {
            let search = args.machines.search(false)?;
            let cluster = ReadableCluster::on_aws(&search, &operator).await?;
            inventory::read(&cluster, args.storage()).await
        }
        Where::Nomad => {
            let cluster = ReadableCluster::of_address(&operator).await?;
            inventory::read(&cluster, args.storage()).await
        }
        Where::Docker | Where::Process => read_local(&args, context).await?,
    };
    let summary = rehearse_compare::store_inventory(inventory, &args.report, context.secrets())
        .map_err(Failure::environment)?;
    match context.format {
        OutputFormat::Json => output::json(&summary),
        OutputFormat::Text => summary.lines().iter().for_each(|line| output::line(line)),
    }
    Ok(Exit::from(summary.verdict).into())
}

/// A cluster that is named on the command line wins over a `target` from the environment or `rehearse.hcl`.
fn target(args: &InventoryArgs, context: &Context) -> Where {
    let given = &context.invocation;
    if given.names_machines() {
        Where::Aws
    } else if given.is_typed("name") || given.is_typed("cluster") {
        Where::Docker
    } else {
        args.target.unwrap_or(Where::Docker)
    }
}

async fn read_local(args: &InventoryArgs, context: &Context) -> Result<Inventory, Failure> {
    let name = context.or_only_cluster(context.cluster_name(&args.cluster)?);
    match context.open(&name).await {
        Ok(cluster) => {
            wait_for_failover(&AgentDirectory::of(&cluster)).await;
            Ok(inventory::take(&cluster, args.storage()).await)
        }
        Err(failure)
            if variable("NOMAD_ADDR").is_some() && !context.root().cluster(&name).exists() =>
        {
            Err(failure
                .hint("rehearse inventory --target nomad    # reads the cluster at NOMAD_ADDR"))
        }
        Err(failure) => Err(failure),
    }
}

/// Waits until the agents have got over the loss of a server. The inventory itself says what could not be read.
async fn wait_for_failover(agents: &AgentDirectory) {
    for region in agents.by_region() {
        if let Ok(MaybeStale::Consistent(_)) = region.wait_for_server().await {
            let clients = region.clients();
            join_all(clients.map(|client| region.wait_for_client(client))).await;
        }
    }
}
