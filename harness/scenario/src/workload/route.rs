//! A test's way to all instances of a service: for requests at a fixed rate, or for its own connections.

use rehearse_nomad::client::SERVER_HOLD;
use rehearse_nomad::directory::Directory;
use rehearse_nomad::target::Target;
use rehearse_nomad::timeline::Recorder;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::instances::Instances;
use super::load::{self, CONNECT_WITHIN, Loss};
use super::{Context, Load, Outcome, Running};
use crate::job::request::{Question, Request};
use crate::job::{Endpoint, JobName};
use crate::probe::http::Port;

/// Requests per second, as in the built-in scenarios.
const RATE: u32 = 50;

/// Where the requests for a service come from.
pub enum Requests {
    /// They are made here, for this path.
    Get(String),
    /// They arrive at this port, and are passed on.
    From(TcpListener),
}

/// Sends requests to the service or port with this name, in all versions of a job. Returns when it knows the instances.
pub async fn route(
    target: &dyn Target,
    job: &JobName,
    name: &str,
    requests: Requests,
) -> Result<Running, String> {
    let agents = Directory::of(target)
        .of_region(None)
        .in_namespace(&job.namespace);
    let within = target.engine().slowness.allowed(SERVER_HOLD);
    let whole = agents.read_or_stale(within, |api| async move { api.job_whole(&job.id).await });
    let whole = whole.await.map_err(|error| error.to_string())?;
    let endpoint = Endpoint::named(&whole.into_value(), name)?;
    let question = match &requests {
        Requests::Get(path) if !path.starts_with('/') || Request::get(path).build("").is_err() => {
            return Err(format!("expected a path such as `/orders`, not `{path}`"));
        }
        Requests::Get(path) => Question::Http(Request::get(path)),
        Requests::From(_) => Question::Open,
    };
    let mut load = Load::of_user(
        &endpoint,
        Some(question),
        String::new(),
        RATE,
        Loss::Nothing,
    );
    load.route = Some(name.to_owned());
    let context = Context::new(&agents, &Recorder::new(None)).at_speed_of(target);
    let spawn = |context: Context, not_ready| match requests {
        Requests::Get(_) => tokio::spawn(load::run(context, load, not_ready)),
        Requests::From(listener) => tokio::spawn(async move {
            let instances = Instances::of(&context, &load);
            instances.refresh().await;
            instances.check_new().await;
            drop(not_ready);
            tokio::join!(
                instances.keep_updated(),
                balance(&context, &instances, listener)
            );
            Outcome::default()
        }),
    };
    let mut running = Running::start(&name, context, spawn);
    running.ready().await;
    Ok(running)
}

async fn balance(context: &Context, instances: &Instances<'_>, listener: TcpListener) {
    let (mut connections, mut turn) = (JoinSet::new(), 0_usize);
    while let Ok((client, _)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        let routable = instances.routable();
        let mut ports =
            Vec::from_iter(routable.iter().map(|to| Port::of(&context.agents(), to.at)));
        ports.rotate_left(turn % routable.len().max(1));
        turn += 1;
        connections.spawn(pass_on(client, ports));
    }
}

/// Connects the client with the first port that accepts. If none does, its connection is closed.
async fn pass_on(mut client: TcpStream, ports: Vec<Port>) {
    for port in ports {
        if let Ok(Ok(mut instance)) = tokio::time::timeout(CONNECT_WITHIN, port.connect()).await {
            // Both ends see an error themselves.
            drop(tokio::io::copy_bidirectional(&mut client, &mut instance).await);
            return;
        }
    }
}
