//! `rehearse ui`.

mod guard;

use std::net::Ipv4Addr;
use std::process::ExitCode;

use nomad_harness::failure::Failure;
use nomad_harness::proxy;
use rehearse_nomad::files;
use rehearse_nomad::target::Target as _;
use tokio::net::TcpListener;

use self::guard::Guard;
use crate::context::Context;
use crate::options::names;
use crate::print::{browser, output};
use crate::signals;

/// Open Nomad's web UI in your browser.
///
/// It is served on 127.0.0.1 until you press Ctrl-C, with the cluster's certificate and management
/// token. The link works once: only the browser that opens it gets access.
#[derive(clap::Args)]
pub struct UiArgs {
    #[command(flatten)]
    cluster: names::ClusterName,
    /// Only print the link.
    #[arg(long)]
    no_browser: bool,
}

/// Runs the command.
pub async fn run(args: UiArgs, context: &Context) -> Result<ExitCode, Failure> {
    let name = context.cluster_name(&args.cluster)?;
    let cluster = context.open_any(name).await?;
    if cluster.engine().simulated {
        let problem = format!(
            "cluster `{}` has no web UI, because its agents are simulated",
            cluster.name()
        );
        return Err(Failure::input(problem)
            .hint("rehearse top    # or use real Nomad: rehearse up --nomad-binary PATH"));
    }
    let servers = proxy::servers_of(&cluster);
    let token = servers
        .all()
        .first()
        .and_then(|server| server.api.token())
        .map(|token| token.secret().parse());
    let token = token.transpose().map_err(Failure::environment)?;
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        .await
        .map_err(Failure::environment)?;
    let guard = Guard::new(listener.local_addr().map_err(Failure::environment)?);
    let link = guard.link();
    output::line(&link);
    output::progress("this link works once; Ctrl-C ends the UI");
    // Other users can read the arguments of a process, so the browser gets the link in a file.
    let page = cluster
        .folder()
        .path()
        .join(format!("ui-{}.html", std::process::id()));
    let open = async {
        if !args.no_browser {
            let written = files::replace(&page, &guard::page_that_opens(&link));
            if written.is_err() || !browser::show(&page).await {
                output::message("no browser found: open the link in one");
            }
        }
        std::future::pending().await
    };
    tokio::select! {
        () = proxy::serve(listener, guard.into_filter(token), Some(guard::SCRIPT_PATH), servers) => {}
        () = signals::interrupted() => {}
        () = open => {}
    }
    drop(std::fs::remove_file(&page));
    Ok(ExitCode::SUCCESS)
}
