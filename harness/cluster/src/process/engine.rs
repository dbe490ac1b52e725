//! Implements [`AgentRuntime`] for plain processes.

use std::io::Read as _;
use std::net::TcpListener;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::PoisonError;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::BoxStream;
use nix::sys::signal::Signal;
use rehearse_nomad::agent_config::{CONFIG_DIR, CONFIG_FILE};
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::remedy::UserOption;
use rehearse_nomad::spec::{HTTP_PORT, RPC_PORT, Subnet};
use rehearse_tools::processes::{AgentProcess, CLUSTER, KEPT, groups};

use super::folders::AgentFolders;
use super::freeze::freeze;
use super::limits::Groups;
use super::store::{self, NETWORK, Network, StoredProcess};
use super::{ID, ProcessRuntime, io_error, namespaces, run};
use crate::docker::probe::EngineReport;
use crate::docker::{
    AgentRuntime, ContainerExit, ContainerFacts, ContainerLimits, ContainerPlan, ContainerState,
    DockerError, DockerErrorKind, EngineFacts, ExecChunk, ImageFacts, LabelFilter, Labels,
    LayerPlan, NetworkFacts, NetworkPlan, RunningExec, VolumeFacts, labels,
};

/// The error for images, limits and other things that only containers have.
fn containers_only<T>(action: &'static str, object: &str) -> Result<T, DockerError> {
    let reason = format!(
        "the agents run as processes, and this needs containers ({})",
        UserOption::Target.with("docker")
    );
    Err(DockerErrorKind::NotPermitted.error(action, object, reason))
}

fn facts(folder: &Path, plan: StoredProcess) -> ContainerFacts {
    ContainerFacts {
        id: plan.name.clone(),
        name: plan.name,
        labels: plan.labels,
        state: run::state(&AgentProcess::new(folder)),
        image: plan.image,
        limits: ContainerLimits::default(),
    }
}

/// Returns whether another process listens at the first server's address. It may be another user's
/// cluster, which is not known here.
pub(crate) fn is_taken(subnet: Subnet, port: u16) -> bool {
    subnet.gateway().is_loopback()
        && TcpListener::bind((subnet.host(rehearse_nomad::spec::SERVER_HOST_FIRST), port)).is_err()
}

/// Makes an agent's HTTP API listen where Docker would publish it. Nomad merges this file after the main one.
fn publish_api(place: &AgentFolders, port: u16) -> std::io::Result<()> {
    let directory = place.file(CONFIG_DIR).ok_or(std::io::ErrorKind::NotFound)?;
    store::private_folder(&directory)?;
    let settings = format!(
        "ports {{\n  http = {port}\n}}\naddresses {{\n  http = \"127.0.0.1\"\n}}\nadvertise {{\n  http = \"127.0.0.1:{port}\"\n}}\n"
    );
    std::fs::write(directory.join("published.hcl"), settings)
}

/// Unpacks a tar archive into an agent's folders. Paths in the configuration are translated from those
/// of a container.
fn unpack(place: &AgentFolders, tar: &[u8]) -> std::io::Result<()> {
    let mut archive = tar::Archive::new(tar);
    for entry in archive.entries()? {
        let mut entry = entry?;
        let inside = Path::new("/").join(entry.path()?);
        let inside = inside.display().to_string();
        let inside = inside.trim_end_matches('/');
        let Some(here) = place.file(inside) else {
            let reason = format!("`{inside}` exists only in containers");
            return Err(std::io::Error::other(reason));
        };
        if entry.header().entry_type().is_dir() {
            store::private_folder(&here)?;
            continue;
        }
        if let Some(folder) = here.parent() {
            store::private_folder(folder)?;
        }
        let mut content = Vec::new();
        entry.read_to_end(&mut content)?;
        if here.ends_with(CONFIG_FILE) {
            content = place.here(&String::from_utf8_lossy(&content)).into_bytes();
        }
        let new_file = here.with_extension("new");
        let mut options = std::fs::OpenOptions::new();
        options.write(true).create(true).truncate(true);
        let mut file = options.mode(entry.header().mode()?).open(&new_file)?;
        std::io::Write::write_all(&mut file, &content)?;
        std::fs::rename(&new_file, &here)?;
    }
    Ok(())
}

/// Packs a file into a tar archive, with the content that it would have in a container.
fn pack(place: &AgentFolders, inside: &str) -> std::io::Result<Bytes> {
    let here = place.file(inside).ok_or(std::io::ErrorKind::NotFound)?;
    let mut content = std::fs::read(&here)?;
    if here.ends_with(CONFIG_FILE) {
        content = place
            .inside(&String::from_utf8_lossy(&content))
            .into_bytes();
    }
    let mut header = tar::Header::new_gnu();
    header.set_size(content.len() as u64);
    header.set_mode(0o600);
    let name = here.file_name().unwrap_or_default();
    let mut tar = tar::Builder::new(Vec::new());
    tar.append_data(&mut header, name, content.as_slice())?;
    Ok(tar.into_inner()?.into())
}

impl ProcessRuntime {
    fn control_groups_of(&self, action: &'static str, id: &str) -> Result<Groups, DockerError> {
        let (folder, _) = self.agent(action, id)?;
        Ok(Groups(groups(&folder)))
    }
}

#[async_trait]
impl AgentRuntime for ProcessRuntime {
    fn processes(&self) -> Option<&ProcessRuntime> {
        Some(self)
    }

    async fn report(&self) -> Result<EngineReport, DockerError> {
        let memory = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
        let total = memory
            .lines()
            .find_map(|line| line.strip_prefix("MemTotal:"));
        let total = total.and_then(|text| text.split_whitespace().next()?.parse::<u64>().ok());
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        Ok(EngineReport {
            memory: total.unwrap_or(0) << 10,
            processors: processors as u64,
            ..EngineReport::default()
        })
    }

    async fn facts(&self) -> Result<EngineFacts, DockerError> {
        Ok(EngineFacts {
            id: ID.to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            api_version: String::new(),
            arch: std::env::consts::ARCH.to_owned(),
            local: true,
        })
    }

    async fn image(&self, reference: &str) -> Result<Option<ImageFacts>, DockerError> {
        // The path of the program is used as the name of its image.
        let found = Path::new(reference).is_file().then(|| ImageFacts {
            id: reference.to_owned(),
            arch: std::env::consts::ARCH.to_owned(),
            tags: vec![reference.to_owned()],
            env: Vec::new(),
            labels: Labels::new(),
        });
        Ok(found)
    }

    async fn images(&self, _: LabelFilter<'_>) -> Result<Vec<ImageFacts>, DockerError> {
        Ok(Vec::new())
    }

    async fn load_image(
        &self,
        name: &str,
        _: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError> {
        containers_only("load image", name)
    }

    async fn layer_image(
        &self,
        plan: &LayerPlan,
        _: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError> {
        containers_only("make image", &plan.name)
    }

    async fn pull_image(&self, reference: &str, _: &str) -> Result<(), DockerError> {
        containers_only("pull image", reference)
    }

    async fn remove_image(&self, reference: &str) -> Result<(), DockerError> {
        containers_only("remove image", reference)
    }

    async fn networks(&self) -> Result<Vec<NetworkFacts>, DockerError> {
        let mut networks = Vec::new();
        for run in self.runs() {
            if let Some(network) = store::read::<Network>(&run.join(NETWORK)) {
                networks.push(NetworkFacts {
                    id: run.display().to_string(),
                    name: network.name,
                    subnets: vec![network.subnet],
                    labels: network.labels,
                });
            }
        }
        Ok(networks)
    }

    async fn create_network(&self, plan: &NetworkPlan) -> Result<String, DockerError> {
        const ACTION: &str = "create the network of";
        let known = self.networks().await?;
        let mut known = known.iter().flat_map(|network| &network.subnets);
        if known.any(|subnet| subnet.overlaps(plan.subnet)) || is_taken(plan.subnet, RPC_PORT) {
            let reason = format!("another cluster uses {}", plan.subnet);
            return Err(DockerErrorKind::SubnetTaken.error(ACTION, &plan.name, reason));
        }
        let run = self.run_folder(&plan.labels);
        write_network(&run, plan).map_err(io_error(ACTION, &plan.name))?;
        self.install_built_in(&run)?;
        self.guard(&run)?;
        if !plan.subnet.gateway().is_loopback() {
            self.create_namespaces(&run, plan.subnet).await?;
        }
        Ok(run.display().to_string())
    }

    async fn remove_network(&self, id: &str) -> Result<(), DockerError> {
        let run = Path::new(id);
        let gone = match std::fs::remove_file(run.join(NETWORK)) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
            _ => self.remove_if_empty(run),
        };
        gone.map_err(io_error("remove the network in", id))
    }

    async fn volumes(&self, filter: LabelFilter<'_>) -> Result<Vec<VolumeFacts>, DockerError> {
        let all = self.list_volumes().into_iter();
        let all = all.filter(|(_, _, tags)| labels::matches(tags, filter));
        Ok(all
            .map(|(name, _, labels)| VolumeFacts { name, labels })
            .collect())
    }

    async fn create_volume(&self, name: &str, tags: &Labels) -> Result<(), DockerError> {
        let run = self.run_folder(tags);
        // A cluster that tests share may belong to their runner.
        let is_ours = labels::get(tags, labels::OWNER) == Some(&OwnerProcess::this().to_string());
        let outlives = !is_ours || labels::get(tags, labels::EPHEMERAL).is_none();
        if outlives && labels::get(tags, labels::READY).is_some() {
            std::fs::write(run.join(KEPT), "").map_err(io_error("keep", name))?;
        }
        self.add_volume(&run, name, tags).map(drop)
    }

    async fn remove_volume(&self, name: &str) -> Result<(), DockerError> {
        for (known, folder, _) in self.list_volumes() {
            if known == name {
                let removed = store::remove(&folder).and_then(|()| {
                    drop(std::fs::remove_file(folder.with_extension("json")));
                    folder
                        .ancestors()
                        .nth(2)
                        .map_or(Ok(()), |run| self.remove_if_empty(run))
                });
                removed.map_err(io_error("remove volume", name))?;
            }
        }
        Ok(())
    }

    async fn containers(
        &self,
        filter: LabelFilter<'_>,
    ) -> Result<Vec<ContainerFacts>, DockerError> {
        let found = self
            .agents()
            .filter(|(_, plan)| labels::matches(&plan.labels, filter));
        Ok(found.map(|(folder, plan)| facts(&folder, plan)).collect())
    }

    async fn container(&self, id: &str) -> Result<ContainerFacts, DockerError> {
        let (folder, plan) = self.agent("look at", id)?;
        let groups = Groups(groups(&folder));
        let mut facts = facts(&folder, plan);
        facts.limits = groups.limits();
        if let ContainerState::Exited { oom_killed, .. } = &mut facts.state {
            *oom_killed = groups.killed() > run::killed_before(&folder);
        }
        Ok(facts)
    }

    async fn create_container(&self, plan: &ContainerPlan) -> Result<String, DockerError> {
        if self.agent("find", &plan.name).is_ok() {
            let reason = format!("the name `{}` is in use", plan.name);
            return Err(DockerErrorKind::Conflict.error("make", &plan.name, reason));
        }
        let kept = StoredProcess::from(plan);
        let run = self.run_folder(&plan.labels);
        if let Some(agent) = &kept.beside
            && self.agent("look at", agent)?.1.address.is_none()
        {
            let reason = "it shares this machine's network, which must not be changed";
            return Err(DockerErrorKind::NotPermitted.error(
                "change the network of",
                agent,
                reason,
            ));
        }
        let mut new = Vec::new();
        for volume in &plan.volumes {
            new.extend(self.add_volume(&run, &volume.name, &volume.labels)?);
        }
        if let Some(bytes) = kept.disk {
            self.mount_disks(&run, bytes, &new).await?;
        }
        if kept.address.is_some() {
            let made = namespaces::make_groups_of(&run, &kept.name);
            made.map_err(io_error("make control groups for", &kept.name))?;
        }
        let folder = self.add_agent(&kept)?;
        self.install_programs(&folder, &kept)?;
        if let Some(api) = plan
            .ports
            .iter()
            .find(|port| port.container == HTTP_PORT && port.host != 0)
        {
            publish_api(&AgentFolders::new(&folder, &kept), api.host)
                .map_err(io_error("write files of", &kept.name))?;
        }
        Ok(plan.name.clone())
    }

    async fn upload(&self, id: &str, tar: Bytes) -> Result<(), DockerError> {
        let (folder, plan) = self.agent("write files of", id)?;
        unpack(&AgentFolders::new(&folder, &plan), &tar).map_err(io_error("write files of", id))
    }

    async fn changes(&self, id: &str) -> Result<Vec<String>, DockerError> {
        containers_only("list changes of", id)
    }

    async fn download(&self, id: &str, path: &str) -> Result<Bytes, DockerError> {
        let (folder, plan) = self.agent("read files of", id)?;
        pack(&AgentFolders::new(&folder, &plan), path).map_err(io_error("read files of", id))
    }

    async fn start_container(&self, id: &str) -> Result<(), DockerError> {
        let (folder, plan) = self.agent("start", id)?;
        self.run(&folder, &plan).await
    }

    async fn stop_container(&self, id: &str, grace_secs: u32) -> Result<(), DockerError> {
        let (folder, _) = self.agent("stop", id)?;
        let grace = Duration::from_secs(grace_secs.into());
        let stopped = run::stop(AgentProcess::new(folder), grace).await;
        stopped.map_err(io_error("stop", id))
    }

    async fn signal_container(&self, id: &str, signal: &str) -> Result<(), DockerError> {
        let (folder, _) = self.agent("signal", id)?;
        let signal: Signal = format!("SIG{signal}")
            .parse()
            .map_err(|errno| DockerErrorKind::Other.error("signal", id, errno))?;
        let sent = AgentProcess::new(folder).signal(signal);
        sent.map_err(io_error("signal", id))
    }

    async fn limit_cpus(&self, id: &str, cpus: Option<f64>) -> Result<(), DockerError> {
        const ACTION: &str = "limit the CPU of";
        let limited = self.control_groups_of(ACTION, id)?.limit_cpus(cpus);
        limited.map_err(io_error(ACTION, id))
    }

    async fn memory_held(&self, id: &str) -> Result<u64, DockerError> {
        const ACTION: &str = "read the memory of";
        let held = self.control_groups_of(ACTION, id)?.memory_held();
        held.map_err(io_error(ACTION, id))
    }

    async fn limit_memory(&self, id: &str, bytes: Option<u64>) -> Result<(), DockerError> {
        const ACTION: &str = "limit the memory of";
        let limited = self.control_groups_of(ACTION, id)?.limit_memory(bytes);
        limited.map_err(io_error(ACTION, id))
    }

    async fn pause_container(&self, id: &str) -> Result<(), DockerError> {
        let (folder, _) = self.agent("pause", id)?;
        let frozen = freeze(&AgentProcess::new(folder)).await;
        frozen.map_err(io_error("pause", id))
    }

    async fn unpause_container(&self, id: &str) -> Result<(), DockerError> {
        let (folder, _) = self.agent("resume", id)?;
        let thawed = AgentProcess::new(folder).freeze(false);
        thawed.map_err(io_error("resume", id))
    }

    async fn remove_container(&self, id: &str) -> Result<(), DockerError> {
        let Ok((folder, _)) = self.agent("remove", id) else {
            return Ok(());
        };
        let folder = store::rename_for_removal(&folder).map_err(io_error("remove", id))?;
        let held = AgentProcess::new(&folder);
        held.signal(Signal::SIGKILL).map_err(io_error("end", id))?;
        run::ended(held).await;
        let gone = store::remove(&folder).and_then(|()| {
            folder
                .parent()
                .map_or(Ok(()), |run| self.remove_if_empty(run))
        });
        gone.map_err(io_error("remove", id))
    }

    async fn wait_container(&self, id: &str) -> Result<i64, DockerError> {
        let (folder, _) = self.agent("wait for", id)?;
        Ok(run::ended(AgentProcess::new(folder)).await)
    }

    fn logs(
        &self,
        id: &str,
        tail: Option<usize>,
        follow: bool,
    ) -> BoxStream<'static, Result<ExecChunk, DockerError>> {
        match self.agent("read the log of", id) {
            Ok((folder, _)) => run::log(AgentProcess::new(folder), tail, follow),
            Err(error) => futures::stream::iter([Err(error)]).boxed(),
        }
    }

    async fn exec(&self, id: &str, command: &[String]) -> Result<RunningExec, DockerError> {
        let (folder, plan) = self.agent("run a command beside", id)?;
        self.run_beside(&folder, &plan, command)
    }

    async fn exec_code(&self, exec: &str) -> Result<i64, DockerError> {
        let codes = self.codes.lock().unwrap_or_else(PoisonError::into_inner);
        let code = codes.get(exec).copied();
        code.ok_or_else(|| DockerErrorKind::NotFound.error("look at", exec, "it has not ended"))
    }

    fn deaths(&self, filter: LabelFilter<'_>) -> BoxStream<'static, ContainerExit> {
        let filter: Vec<_> = filter
            .iter()
            .map(|(key, value)| ((*key).to_owned(), value.map(str::to_owned)))
            .collect();
        futures::stream::unfold(self.deaths.subscribe(), |mut receiver| async move {
            receiver.recv().await.ok().map(|death| (death, receiver))
        })
        .filter(move |death| {
            let filter: Vec<_> = filter
                .iter()
                .map(|(key, value)| (key.as_str(), value.as_deref()))
                .collect();
            std::future::ready(labels::matches(&death.labels, &filter))
        })
        .boxed()
    }
}

/// Creates the folder of a run, with the description of its network.
fn write_network(run: &Path, plan: &NetworkPlan) -> std::io::Result<()> {
    store::private_folder(&run.join("bin"))?;
    let cluster = labels::get(&plan.labels, labels::FOLDER).unwrap_or_default();
    std::fs::write(run.join(CLUSTER), cluster)?;
    store::write(&run.join(NETWORK), &Network::from(plan))
}
