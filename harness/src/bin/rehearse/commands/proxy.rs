//! `rehearse proxy`.

use std::ffi::OsString;
use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitCode;

use nomad_harness::access::nomad_variables;
use nomad_harness::failure::Failure;
use nomad_harness::proxy::ApiProxy;
use rehearse_nomad::target::Target as _;

use crate::context::Context;
use crate::options::names;
use crate::print::output;
use crate::signals;

/// Serve the cluster's API on 127.0.0.1 without TLS, for any Nomad client.
///
/// The address follows a failover, like a load balancer. The proxy adds the client certificate, but
/// never a token. Without a command, it prints its address and runs until you press Ctrl-C.
#[derive(clap::Args)]
pub struct ProxyArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
    /// Run this with `NOMAD_ADDR` and `NOMAD_TOKEN`, and exit with its exit code. It gets the proxy's signals.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// Runs the command.
pub async fn run(args: ProxyArgs, context: &Context) -> Result<ExitCode, Failure> {
    let cluster = context
        .open_any(context.cluster_name(&args.cluster)?)
        .await?;
    cluster.check_reach().await?;
    let proxy = ApiProxy::start(&cluster)?;
    let variables = ApiProxy::variables(&cluster, proxy.address);
    output::progress(&format!(
        "proxy for `{}`, {}",
        cluster.name(),
        cluster.engine().label()
    ));
    let Some((program, arguments)) = args.command.split_first() else {
        output::line(&variables["NOMAD_ADDR"]);
        signals::interrupted().await;
        return Ok(ExitCode::SUCCESS);
    };
    let mut command = std::process::Command::new(program);
    // After `rehearse env`, the TLS settings would not fit this address.
    for name in nomad_variables(&cluster, &cluster.agents()[0])
        .keys()
        .filter(|name| name.starts_with("NOMAD_"))
    {
        command.env_remove(name);
    }
    command
        .args(arguments)
        .envs(variables)
        .env("REHEARSE_CLUSTER", cluster.name());
    // The proxy has a thread of its own.
    let status = signals::run_forwarding(command)
        .map_err(|error| Failure::input(format!("cannot run `{}`: {error}", program.display())))?;
    let code = status.code().or(status.signal().map(|signal| 128 + signal));
    Ok(code
        .and_then(|code| u8::try_from(code).ok())
        .map_or(ExitCode::FAILURE, ExitCode::from))
}
