//! A test's way to all instances of a service: for requests at a fixed rate, or for its own connections.

use rehearse_job::http_check::{HttpCheck, PortCheck};
use rehearse_job::{JobName, ServiceEndpoint};
use rehearse_nomad::client::SERVER_HOLD;
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::target::Target;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::instances::Instances;
use super::load::{self, AllowedRequestLoss, CONNECT_WITHIN};
use super::{HttpLoad, RunningWorkload, WorkloadContext, WorkloadOutcome};
use crate::probe::http::TaskPort;
use crate::step::StepContext;

/// Requests per second, as in the built-in scenarios.
const RATE: u32 = 50;

/// Where the requests for a service come from: this program makes them, or passes them on.
pub enum RequestOrigin {
    /// They are made here, for this path.
    Get(String),
    /// They arrive at this port, and are passed on.
    From(TcpListener),
}

/// Passes the connections that arrive at `listener` on to the service or port with this name.
pub async fn load_balancer(
    target: &dyn Target,
    job: &JobName,
    name: &str,
    listener: TcpListener,
) -> Result<RunningWorkload, String> {
    let scene = StepContext::without_run(target);
    route(&scene, job, name, RequestOrigin::From(listener)).await
}

/// Sends requests to the service or port with this name, in all versions of a job. Returns when it knows the instances.
pub async fn route(
    scene: &StepContext<'_>,
    job: &JobName,
    name: &str,
    requests: RequestOrigin,
) -> Result<RunningWorkload, String> {
    let target = scene.target;
    let agents = AgentDirectory::of(target)
        .of_region(None)
        .in_namespace(&job.namespace);
    let within = target.engine().slowness.allowed(SERVER_HOLD);
    let whole = agents.read_or_stale(within, |api| async move { api.job_whole(&job.id).await });
    let whole = whole.await.map_err(|error| error.to_string())?;
    let endpoint = ServiceEndpoint::named(&whole.into_value(), name)?;
    let question = match &requests {
        RequestOrigin::Get(path)
            if !path.starts_with('/') || HttpCheck::get(path).build("").is_err() =>
        {
            return Err(format!("expected a path such as `/orders`, not `{path}`"));
        }
        RequestOrigin::Get(path) => PortCheck::Http(HttpCheck::get(path)),
        RequestOrigin::From(_) => PortCheck::Open,
    };
    let loss = match requests {
        RequestOrigin::Get(_) => AllowedRequestLoss::Nothing,
        // Whoever sends them judges them.
        RequestOrigin::From(_) => AllowedRequestLoss::Any,
    };
    let mut load = HttpLoad::of_user(&endpoint, Some(question), String::new(), RATE, loss);
    load.route = Some(name.to_owned());
    let mut context = WorkloadContext::new(&agents, &scene.recorder).at_speed_of(target);
    context.losses = scene.losses.clone();
    let spawn = |context: WorkloadContext, not_ready| match requests {
        RequestOrigin::Get(_) => tokio::spawn(load::run(context, load, not_ready)),
        RequestOrigin::From(listener) => tokio::spawn(async move {
            let instances = Instances::of(&context, &load);
            instances.refresh().await;
            instances.check_new().await;
            drop(not_ready);
            tokio::join!(
                instances.keep_updated(),
                balance(&context, &instances, listener)
            );
            WorkloadOutcome::default()
        }),
    };
    let mut running = RunningWorkload::start(&name, context, spawn);
    running.ready().await;
    Ok(running)
}

async fn balance(context: &WorkloadContext, instances: &Instances<'_>, listener: TcpListener) {
    let (mut connections, mut turn) = (JoinSet::new(), 0_usize);
    while let Ok((client, _)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        let routable = instances.routable();
        let mut ports = Vec::from_iter(
            routable
                .iter()
                .map(|to| TaskPort::of(&context.agents(), to.at)),
        );
        ports.rotate_left(turn % routable.len().max(1));
        turn += 1;
        connections.spawn(pass_on(client, ports));
    }
}

/// Connects the client with the first port that accepts. If none does, its connection is closed.
async fn pass_on(mut client: TcpStream, ports: Vec<TaskPort>) {
    for port in ports {
        if let Ok(Ok(mut instance)) = tokio::time::timeout(CONNECT_WITHIN, port.connect()).await {
            // Both ends see an error themselves.
            drop(tokio::io::copy_bidirectional(&mut client, &mut instance).await);
            return;
        }
    }
}
