//! The Docker engine, used through its HTTP API. Each error names the action and the object, which the
//! texts of the client library do not.

mod convert;
mod error;
mod guests;
mod inspect_image;
mod late_answers;
mod pull;
mod stream;

use std::collections::HashMap;
use std::time::Duration;

use async_trait::async_trait;
use bollard::errors::Error;
use bollard::{models, query_parameters as query};
use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};

use self::convert::{
    ALL_MEMORY, bare_name, death, filters, image_facts, labels, limits, network_facts, output,
    state, summary, volume_facts,
};
use self::error::{ignore_not_found, wrap_pull};
use self::inspect_image::InspectImage as _;
use self::late_answers::{retry_unknown_state, with_silence_limit};
use super::login::{RegistryLogin, UserLogins};
use super::{
    AgentRuntime, ContainerExit, ContainerFacts, ContainerPlan, DockerError, DockerErrorKind,
    EngineFacts, ExecChunk, ExecStream, ImageFacts, LabelFilter, Labels, LayerPlan, NetworkFacts,
    NetworkPlan, RunningExec, VolumeFacts,
};

pub(super) use self::error::{ask, wrap};

/// How long pulling, loading and creating an image may take, and waiting for a container's end.
const LONG_ANSWER_MAX: Duration = Duration::from_mins(10);

/// A connection to a Docker engine. Clones share it.
#[derive(Clone, Debug)]
pub struct Docker {
    pub(super) client: bollard::Docker,
    /// The same connection with a longer timeout, for images and for waiting until a container ends.
    patient: bollard::Docker,
    /// The path of the daemon's socket on the daemon's host.
    host_socket: String,
    uses_tcp: bool,
    /// Whether the engine is Podman.
    podman: bool,
    /// `None` for a connection that pulls nothing.
    logins: Option<UserLogins>,
}

impl Docker {
    /// Raises the time limits for the engine's answers, for a slow machine.
    pub fn waiting_at_least(mut self, limit: Option<Duration>) -> Self {
        for client in [&mut self.client, &mut self.patient] {
            client.set_timeout(client.timeout().max(limit.unwrap_or_default()));
        }
        self
    }

    pub(super) fn new(
        client: bollard::Docker,
        host_socket: String,
        uses_tcp: bool,
        podman: bool,
        logins: Option<UserLogins>,
    ) -> Self {
        // The query, the headers and the body may contain secrets.
        let client = client.with_request_modifier(|request| {
            tracing::debug!(target: "rehearse::docker", method = %request.method(), path = request.uri().path(), "request");
            request
        });
        Self {
            patient: client.clone().with_timeout(LONG_ANSWER_MAX),
            client,
            host_socket,
            uses_tcp,
            podman,
            logins,
        }
    }

    /// Creates a container from the body of a request, and returns its ID.
    pub(super) async fn create_from(
        &self,
        plan: &ContainerPlan,
        body: models::ContainerCreateBody,
    ) -> Result<String, DockerError> {
        let options = query::CreateContainerOptionsBuilder::new()
            .name(&plan.name)
            .platform(&plan.platform);
        let request = self.client.create_container(Some(options.build()), body);
        Ok(ask("create container", &plan.name, request).await?.id)
    }

    /// Creates a volume with options for its driver.
    async fn create_volume_with(
        &self,
        name: &str,
        labels: &Labels,
        options: Option<HashMap<String, String>>,
    ) -> Result<(), DockerError> {
        let request = models::VolumeCreateRequest {
            name: Some(name.to_owned()),
            labels: Some(labels.clone().into_iter().collect()),
            driver_opts: options,
            ..models::VolumeCreateRequest::default()
        };
        ask("create volume", name, self.client.create_volume(request)).await?;
        Ok(())
    }

    /// Copies files into a container that never ran, and creates an image from it.
    async fn fill_and_commit(
        &self,
        plan: &LayerPlan,
        id: &str,
        layer: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError> {
        let options = query::UploadToContainerOptionsBuilder::new()
            .path("/")
            .build();
        let body = bollard::body_try_stream(layer);
        let request = self.patient.upload_to_container(id, Some(options), body);
        ask("make image", &plan.name, request).await?;
        self.commit(id, plan).await
    }
}

#[async_trait]
impl AgentRuntime for Docker {
    async fn commit(&self, id: &str, plan: &LayerPlan) -> Result<(), DockerError> {
        let (repo, tag) = plan.name.rsplit_once(':').unwrap_or((&plan.name, "latest"));
        let options = query::CommitContainerOptionsBuilder::new()
            .container(id)
            .repo(repo)
            .tag(tag)
            .build();
        // The engine copies the container's labels to the image. Empty values hide them.
        let emptied = plan.tool.keys().map(|key| (key.clone(), String::new()));
        let labels = emptied.chain(plan.labels.clone()).collect();
        let config = models::ContainerConfig {
            env: Some(plan.env.clone()),
            labels: Some(labels),
            ..models::ContainerConfig::default()
        };
        let request = self.patient.commit_container(options, config);
        ask("make image", &plan.name, request).await.map(drop)
    }

    fn has_link_local_addresses(&self) -> bool {
        !self.podman
    }

    fn socket(&self) -> Option<String> {
        // This was never tested with Podman.
        (!self.podman).then(|| self.host_socket.clone())
    }

    async fn report(&self) -> Result<super::probe::EngineReport, DockerError> {
        Docker::report(self).await
    }

    async fn facts(&self) -> Result<EngineFacts, DockerError> {
        let info = ask("ask", "engine", self.client.info()).await?;
        let agreed = self.client.client_version();
        let system = info.operating_system.unwrap_or_default();
        let version = info.server_version.unwrap_or_default();
        let (id, version) = if self.podman {
            // Podman returns a new ID for each request, so its storage folder identifies it.
            let place = [info.name, info.docker_root_dir].map(Option::unwrap_or_default);
            (
                format!("podman {}", place.join(" ")),
                format!("{version} (Podman)"),
            )
        } else {
            (info.id.unwrap_or_default(), version)
        };
        Ok(EngineFacts {
            id,
            version,
            api_version: format!("{}.{}", agreed.major_version, agreed.minor_version),
            arch: info.architecture.unwrap_or_default(),
            local: !self.uses_tcp && cfg!(target_os = "linux") && system != "Docker Desktop",
        })
    }

    async fn image(&self, reference: &str) -> Result<Option<ImageFacts>, DockerError> {
        let request = bollard::Docker::inspect_image.call_without_options(&self.client, reference);
        match ask("inspect image", reference, request).await {
            Ok(image) => {
                let config = image.config.unwrap_or_default();
                Ok(Some(ImageFacts {
                    id: image.id.unwrap_or_default(),
                    arch: image.architecture.unwrap_or_default(),
                    tags: image.repo_tags.unwrap_or_default(),
                    env: config.env.unwrap_or_default(),
                    labels: labels(config.labels),
                }))
            }
            Err(error) if error.trouble == DockerErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn images(&self, filter: LabelFilter<'_>) -> Result<Vec<ImageFacts>, DockerError> {
        let options = query::ListImagesOptionsBuilder::new()
            .filters(&filters(filter))
            .build();
        let images = ask("list", "images", self.client.list_images(Some(options))).await?;
        Ok(images.into_iter().map(image_facts).collect())
    }

    async fn load_image(
        &self,
        name: &str,
        archive: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError> {
        let options = query::ImportImageOptionsBuilder::new().quiet(true).build();
        self.patient
            .import_image_stream(options, archive, None)
            .try_for_each(|_| std::future::ready(Ok(())))
            .await
            .map_err(|error| wrap("load image", name, error))
    }

    async fn layer_image(
        &self,
        plan: &LayerPlan,
        layer: BoxStream<'static, std::io::Result<Bytes>>,
    ) -> Result<(), DockerError> {
        let (_, tag) = plan.name.rsplit_once(':').unwrap_or(("", &plan.name));
        let id = self
            .create_container(&ContainerPlan {
                labels: plan.tool.clone(),
                ..ContainerPlan::alone(
                    format!("rehearse-layer-{tag}"),
                    plan.base.clone(),
                    plan.platform.clone(),
                    vec!["never-started".to_owned()],
                )
            })
            .await?;
        let made = self.fill_and_commit(plan, &id, layer).await;
        self.remove_container(&id).await?;
        made
    }

    async fn pull_image(&self, reference: &str, platform: &str) -> Result<(), DockerError> {
        let pulled = self.pull(reference, platform, None, &|_, _| {}).await;
        pulled.map_err(|error| wrap("pull image", reference, error))
    }

    async fn registry_archs(
        &self,
        reference: &str,
        login: Option<RegistryLogin>,
    ) -> Option<Vec<String>> {
        let credentials = self.credentials(login, reference).await;
        let answer = self
            .patient
            .inspect_registry_image(reference, credentials)
            .await
            .ok()?;
        let archs: Vec<String> = answer
            .platforms
            .into_iter()
            .filter_map(|platform| platform.architecture)
            .filter(|arch| arch != "unknown")
            .collect();
        (!archs.is_empty()).then_some(archs)
    }

    async fn pull_for_job(
        &self,
        reference: &str,
        login: Option<RegistryLogin>,
        progress: &(dyn Fn(u64, u64) + Send + Sync),
    ) -> Result<(), DockerError> {
        let pulled = self.pull(reference, "", login, progress).await;
        pulled.map_err(|error| wrap_pull(reference, error))
    }

    async fn remove_image(&self, reference: &str) -> Result<(), DockerError> {
        let options: Option<query::RemoveImageOptions> = None;
        let request = self.client.remove_image(reference, options, None);
        ignore_not_found(ask("remove image", reference, request).await.map(drop))
    }

    async fn networks(&self) -> Result<Vec<NetworkFacts>, DockerError> {
        let networks = ask("list", "networks", self.client.list_networks(None)).await?;
        Ok(networks.into_iter().map(network_facts).collect())
    }

    async fn create_network(&self, plan: &NetworkPlan) -> Result<String, DockerError> {
        let config = models::IpamConfig {
            subnet: Some(plan.subnet.to_string()),
            gateway: Some(plan.subnet.gateway().to_string()),
            ip_range: plan.any.map(|any| any.to_string()),
            ..models::IpamConfig::default()
        };
        let request = models::NetworkCreateRequest {
            name: plan.name.clone(),
            driver: Some("bridge".to_owned()),
            ipam: Some(models::Ipam {
                config: Some(vec![config]),
                ..models::Ipam::default()
            }),
            labels: Some(plan.labels.clone().into_iter().collect()),
            ..models::NetworkCreateRequest::default()
        };
        let request = self.client.create_network(request);
        Ok(ask("create network", &plan.name, request).await?.id)
    }

    async fn remove_network(&self, id: &str) -> Result<(), DockerError> {
        let mut outcome = self.client.remove_network(id).await;
        if outcome.is_err() && self.disconnect_guests(id).await {
            outcome = self.client.remove_network(id).await;
        }
        ignore_not_found(outcome.map_err(|error| wrap("remove network", id, error)))
    }

    async fn unsaved_paths(&self, container: &str) -> Option<Vec<String>> {
        use std::path::Path;
        let mut changed = self.changes(container).await.ok()?;
        // The folders above each file are listed, too.
        changed.sort_by(|a, b| Path::new(b).cmp(Path::new(a)));
        changed.dedup_by(|folder, inner| Path::new(inner).starts_with(folder));
        let found = self.client.inspect_container(container, None).await.ok()?;
        let mut mounts = found.mounts.unwrap_or_default();
        // A volume of the image may be inside of another one, which must not hide it.
        mounts.sort_by(|a, b| a.destination.cmp(&b.destination));
        for mount in mounts {
            let (name, folder) = (mount.name.unwrap_or_default(), mount.destination?);
            changed.retain(|path| !Path::new(path).starts_with(&folder));
            if name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit()) {
                changed.push(folder);
            }
        }
        changed.reverse();
        Some(changed)
    }

    async fn is_empty_path(&self, container: &str, path: &str) -> Option<bool> {
        // One header, and the two blocks that end an archive.
        const EMPTY_ARCHIVE: usize = 3 * 512;
        let options = query::DownloadFromContainerOptionsBuilder::new().path(path);
        let mut pieces = self
            .client
            .download_from_container(container, Some(options.build()));
        let mut size = 0;
        while size <= EMPTY_ARCHIVE
            && let Some(piece) = pieces.next().await
        {
            size += piece.ok()?.len();
        }
        Some(size <= EMPTY_ARCHIVE)
    }

    async fn address_in(
        &self,
        container: &str,
        network: &str,
    ) -> Result<Option<std::net::Ipv4Addr>, DockerError> {
        let found = self.client.inspect_container(container, None).await;
        let found = found.map_err(|error| wrap("inspect container", container, error))?;
        Ok(guests::address(found, network))
    }

    async fn volumes(&self, filter: LabelFilter<'_>) -> Result<Vec<VolumeFacts>, DockerError> {
        let options = query::ListVolumesOptionsBuilder::new()
            .filters(&filters(filter))
            .build();
        let volumes = ask("list", "volumes", self.client.list_volumes(Some(options))).await?;
        let volumes = volumes.volumes.unwrap_or_default();
        Ok(volumes.into_iter().map(volume_facts).collect())
    }

    async fn create_volume(&self, name: &str, labels: &Labels) -> Result<(), DockerError> {
        self.create_volume_with(name, labels, None).await
    }

    async fn remove_volume(&self, name: &str) -> Result<(), DockerError> {
        let options: Option<query::RemoveVolumeOptions> = None;
        let request = self.client.remove_volume(name, options);
        ignore_not_found(ask("remove volume", name, request).await)
    }

    async fn containers(
        &self,
        filter: LabelFilter<'_>,
    ) -> Result<Vec<ContainerFacts>, DockerError> {
        let options = query::ListContainersOptionsBuilder::new()
            .all(true)
            .filters(&filters(filter))
            .build();
        let request = retry_unknown_state(|| self.client.list_containers(Some(options.clone())));
        let containers = ask("list", "containers", request).await?;
        Ok(containers.into_iter().map(summary).collect())
    }

    async fn container(&self, id: &str) -> Result<ContainerFacts, DockerError> {
        let request = retry_unknown_state(|| self.client.inspect_container(id, None));
        let container = ask("inspect container", id, request).await?;
        let config = container.config.unwrap_or_default();
        Ok(ContainerFacts {
            id: container.id.unwrap_or_default(),
            name: bare_name(&container.name.unwrap_or_default()),
            labels: labels(config.labels),
            state: state(&container.state.unwrap_or_default()),
            image: config.image.unwrap_or_default(),
            limits: limits(&container.host_config.unwrap_or_default()),
        })
    }

    async fn create_container(&self, plan: &ContainerPlan) -> Result<String, DockerError> {
        if self.podman {
            // Podman would create them without labels, and then they could not be found and removed.
            for volume in &plan.volumes {
                let options = volume.size.map(super::request::in_memory);
                self.create_volume_with(&volume.name, &volume.labels, options)
                    .await?;
            }
        }
        self.create_from(plan, super::request::body(plan)).await
    }

    async fn upload(&self, id: &str, tar: Bytes) -> Result<(), DockerError> {
        let options = query::UploadToContainerOptionsBuilder::new()
            .path("/")
            .build();
        let body = bollard::body_full(tar);
        let request = self.client.upload_to_container(id, Some(options), body);
        ask("copy files into container", id, request).await
    }

    async fn changes(&self, id: &str) -> Result<Vec<String>, DockerError> {
        let request = self.client.container_changes(id);
        let found = ask("list changes of container", id, request).await?;
        let there = found
            .unwrap_or_default()
            .into_iter()
            .filter(|change| !matches!(change.kind, models::ChangeType::_2));
        Ok(there.map(|change| change.path).collect())
    }

    async fn download(&self, id: &str, path: &str) -> Result<Bytes, DockerError> {
        let options = query::DownloadFromContainerOptionsBuilder::new()
            .path(path)
            .build();
        let object = format!("{id}:{path}");
        let mut pieces = self.client.download_from_container(id, Some(options));
        let mut tar = Vec::new();
        while let Some(piece) =
            ask("copy files out of container", &object, pieces.try_next()).await?
        {
            tar.extend_from_slice(&piece);
        }
        Ok(tar.into())
    }

    async fn start_container(&self, id: &str) -> Result<(), DockerError> {
        ask("start container", id, self.client.start_container(id, None)).await?;
        Ok(())
    }

    async fn stop_container(&self, id: &str, grace_secs: u32) -> Result<(), DockerError> {
        let options = query::StopContainerOptionsBuilder::new()
            .t(i32::try_from(grace_secs).unwrap_or(i32::MAX))
            .build();
        // The engine answers when the container has ended.
        let within = self.client.timeout() + Duration::from_secs(grace_secs.into());
        let client = self.client.clone().with_timeout(within);
        let request = client.stop_container(id, Some(options));
        ask("stop container", id, request).await?;
        Ok(())
    }

    async fn signal_container(&self, id: &str, signal: &str) -> Result<(), DockerError> {
        let options = query::KillContainerOptionsBuilder::new()
            .signal(signal)
            .build();
        let request = self.client.kill_container(id, Some(options));
        ask("signal container", id, request).await
    }

    async fn limit_cpus(&self, id: &str, cpus: Option<f64>) -> Result<(), DockerError> {
        const PERIOD_MICROS: f64 = 100_000.0;
        let quota = cpus.map_or(-1, |cpus| (cpus * PERIOD_MICROS).max(1000.0) as i64);
        let body = models::ContainerUpdateBody {
            cpu_period: Some(PERIOD_MICROS as i64),
            cpu_quota: Some(quota),
            ..models::ContainerUpdateBody::default()
        };
        let request = self.client.update_container(id, body);
        ask("limit the CPU of container", id, request).await
    }

    async fn memory_held(&self, id: &str) -> Result<u64, DockerError> {
        const ACTION: &str = "read the memory of container";
        let options = query::StatsOptionsBuilder::new()
            .stream(false)
            .one_shot(true)
            .build();
        let mut stats = self.client.stats(id, Some(options)).boxed();
        let stats = ask(ACTION, id, stats.try_next()).await?;
        let memory = stats.and_then(|stats| stats.memory_stats);
        let Some((memory, usage)) = memory.and_then(|m| m.usage.map(|usage| (m, usage))) else {
            return Err(DockerErrorKind::Other.error(ACTION, id, "the engine does not report it"));
        };
        // The same calculation as in `docker stats`. The first name is from cgroup v1, the second from
        // v2.
        let stats = memory.stats.unwrap_or_default();
        let cached = ["total_inactive_file", "inactive_file"];
        let cached = cached.iter().find_map(|name| stats.get(*name)).copied();
        Ok(usage.saturating_sub(cached.unwrap_or(0)))
    }

    async fn limit_memory(&self, id: &str, bytes: Option<u64>) -> Result<(), DockerError> {
        let memory = bytes.map_or(ALL_MEMORY, |bytes| i64::try_from(bytes).unwrap_or(i64::MAX));
        let body = models::ContainerUpdateBody {
            memory: Some(memory),
            // The limit for memory and swap together. Never -1: an engine does not pass it on, and the
            // kernel refuses a memory limit above this one.
            memory_swap: Some(memory),
            ..models::ContainerUpdateBody::default()
        };
        let request = self.client.update_container(id, body);
        ask("limit the memory of container", id, request).await
    }

    async fn pause_container(&self, id: &str) -> Result<(), DockerError> {
        ask("pause container", id, self.client.pause_container(id)).await
    }

    async fn unpause_container(&self, id: &str) -> Result<(), DockerError> {
        ask("unpause container", id, self.client.unpause_container(id)).await
    }

    async fn remove_container(&self, id: &str) -> Result<(), DockerError> {
        let options = query::RemoveContainerOptionsBuilder::new()
            .force(true)
            .v(true)
            .build();
        let outcome = self.client.remove_container(id, Some(options)).await;
        ignore_not_found(outcome.map_err(|error| wrap("remove container", id, error)))
    }

    async fn wait_container(&self, id: &str) -> Result<i64, DockerError> {
        let options = query::WaitContainerOptionsBuilder::new()
            .condition("not-running")
            .build();
        let mut ends = self.patient.wait_container(id, Some(options)).boxed();
        match ends.next().await {
            Some(Ok(end)) => Ok(end.status_code),
            // The library returns an error for every exit code other than 0.
            Some(Err(Error::DockerContainerWaitError { code, .. })) => Ok(code),
            Some(Err(error)) => Err(wrap("wait for container", id, error)),
            None => {
                let why = "the engine closed the connection";
                Err(DockerErrorKind::Unreachable.error("wait for container", id, why))
            }
        }
    }

    fn logs(
        &self,
        id: &str,
        tail: Option<usize>,
        follow: bool,
    ) -> BoxStream<'static, Result<ExecChunk, DockerError>> {
        let tail = tail.map_or_else(|| "all".to_owned(), |lines| lines.to_string());
        let options = query::LogsOptionsBuilder::new()
            .stdout(true)
            .stderr(true)
            .follow(follow)
            .tail(&tail)
            .build();
        let object = id.to_owned();
        let log = self
            .client
            .logs(id, Some(options))
            .map_ok(output)
            .map_err(move |error| wrap("read the log of container", &object, error))
            .boxed();
        if follow {
            log
        } else {
            with_silence_limit(log, id.to_owned())
        }
    }

    async fn exec(&self, id: &str, command: &[String]) -> Result<RunningExec, DockerError> {
        const ACTION: &str = "run a command in container";
        let config = models::ExecConfig {
            attach_stdout: Some(true),
            attach_stderr: Some(true),
            cmd: Some(command.to_vec()),
            ..models::ExecConfig::default()
        };
        let made = ask(ACTION, id, self.client.create_exec(id, config)).await?;
        // Without options, bollard 0.22 sends one more request.
        let options = Some(bollard::exec::StartExecOptions::default());
        let started = ask(ACTION, id, self.client.start_exec(&made.id, options)).await?;
        let bollard::exec::StartExecResults::Attached { output: stream, .. } = started else {
            unreachable!("the command was not started detached");
        };
        let object = id.to_owned();
        Ok(RunningExec {
            output: stream
                .map_ok(output)
                .map_err(move |error| wrap(ACTION, &object, error))
                .boxed(),
            id: made.id,
        })
    }

    async fn exec_stream(&self, id: &str, command: &[String]) -> Result<ExecStream, DockerError> {
        self.start_with_input(id, command).await
    }

    async fn exec_code(&self, exec: &str) -> Result<i64, DockerError> {
        let found = ask("inspect command", exec, self.client.inspect_exec(exec)).await?;
        Ok(found.exit_code.unwrap_or(-1))
    }

    fn deaths(&self, filter: LabelFilter<'_>) -> BoxStream<'static, ContainerExit> {
        let mut filters = filters(filter);
        filters.insert("type".to_owned(), vec!["container".to_owned()]);
        filters.insert("event".to_owned(), vec!["die".to_owned()]);
        let options = query::EventsOptionsBuilder::new().filters(&filters).build();
        self.client
            .events(Some(options))
            .filter_map(move |event| std::future::ready(event.ok().and_then(death)))
            .boxed()
    }
}
