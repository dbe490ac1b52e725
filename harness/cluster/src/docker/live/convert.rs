//! Converts between plain data and the types of the client library.

use std::collections::HashMap;

use bollard::models;
use rehearse_nomad::spec::Subnet;

use crate::docker::{
    ContainerExit, ContainerFacts, ContainerLimits, ContainerState, ExecChunk, ImageFacts,
    LabelFilter, Labels, NetworkAttachment, NetworkFacts, VolumeFacts,
};

pub(super) fn filters(filter: LabelFilter<'_>) -> HashMap<String, Vec<String>> {
    let labels = filter
        .iter()
        .map(|(key, value)| match value {
            Some(value) => format!("{key}={value}"),
            None => (*key).to_owned(),
        })
        .collect();
    HashMap::from([("label".to_owned(), labels)])
}

pub(super) fn labels(map: Option<HashMap<String, String>>) -> Labels {
    map.unwrap_or_default().into_iter().collect()
}

pub(super) fn output(log: bollard::container::LogOutput) -> ExecChunk {
    match log {
        bollard::container::LogOutput::StdErr { message } => ExecChunk::Err(message),
        other => ExecChunk::Out(other.into_bytes()),
    }
}

pub(super) fn bare_name(name: &str) -> String {
    name.trim_start_matches('/').to_owned()
}

pub(super) fn summary(container: models::ContainerSummary) -> ContainerFacts {
    use models::ContainerSummaryStateEnum as Listed;
    let ended = ContainerState::Exited {
        code: -1,
        oom_killed: false,
    };
    let names = container.names.unwrap_or_default();
    ContainerFacts {
        id: container.id.unwrap_or_default(),
        name: bare_name(names.first().map_or("", String::as_str)),
        labels: labels(container.labels),
        state: match container.state {
            Some(Listed::CREATED) => ContainerState::Created,
            Some(Listed::RUNNING | Listed::RESTARTING) => ContainerState::Running,
            Some(Listed::PAUSED) => ContainerState::Paused,
            _ => ended,
        },
        image: container.image.unwrap_or_default(),
        limits: ContainerLimits::default(),
    }
}

pub(super) fn image_facts(image: models::ImageSummary) -> ImageFacts {
    ImageFacts {
        id: image.id,
        arch: String::new(),
        tags: image.repo_tags,
        env: Vec::new(),
        labels: image.labels.into_iter().collect(),
    }
}

pub(super) fn network_facts(network: models::Network) -> NetworkFacts {
    NetworkFacts {
        id: network.id.unwrap_or_default(),
        name: network.name.unwrap_or_default(),
        subnets: network
            .ipam
            .and_then(|ipam| ipam.config)
            .unwrap_or_default()
            .into_iter()
            .filter_map(|config| config.subnet?.parse::<Subnet>().ok())
            .collect(),
        labels: labels(network.labels),
    }
}

pub(super) fn volume_facts(volume: models::Volume) -> VolumeFacts {
    VolumeFacts {
        name: volume.name,
        labels: volume.labels.into_iter().collect(),
    }
}

pub(super) fn death(event: models::EventMessage) -> Option<ContainerExit> {
    let attributes = labels(event.actor?.attributes);
    Some(ContainerExit {
        container: attributes.get("name")?.clone(),
        code: attributes
            .get("exitCode")
            .and_then(|code| code.parse().ok())
            .unwrap_or(-1),
        labels: attributes,
    })
}

/// The value for "no memory limit", in requests and replies: engines refuse -1, and 0 changes nothing.
/// It is the kernel's highest limit, in whole pages.
pub(super) const ALL_MEMORY: i64 = i64::MAX - 4095;

pub(super) fn limits(config: &models::HostConfig) -> ContainerLimits {
    let period = config.cpu_period.filter(|period| *period > 0);
    let quota = config.cpu_quota.filter(|quota| *quota > 0);
    let memory = config.memory.filter(|bytes| *bytes < ALL_MEMORY);
    ContainerLimits {
        cpus: quota
            .zip(period)
            .map(|(quota, period)| quota as f64 / period as f64),
        memory: memory
            .and_then(|bytes| u64::try_from(bytes).ok())
            .filter(|bytes| *bytes > 0),
    }
}

pub(super) fn state(state: &models::ContainerState) -> ContainerState {
    use models::ContainerStateStatusEnum as Status;
    match state.status {
        Some(Status::CREATED) => ContainerState::Created,
        Some(Status::RUNNING | Status::RESTARTING) => ContainerState::Running,
        Some(Status::PAUSED) => ContainerState::Paused,
        _ => ContainerState::Exited {
            code: state.exit_code.unwrap_or(-1),
            oom_killed: state.oom_killed.unwrap_or(false),
        },
    }
}

/// How the client library names the attachments.
impl NetworkAttachment {
    pub(in crate::docker) fn mode(&self) -> Option<String> {
        match self {
            Self::None => Some("none".to_owned()),
            Self::Network { id, .. } => Some(id.clone()),
            Self::Shared { container } => Some(format!("container:{container}")),
        }
    }
}
