//! The paths and names of earlier releases, and the functions that only their users call. No other code uses them.
//!
//! The crate's root offers the items of this file. A module `a::b` offers those of `in_a_b`.

#[doc(hidden)]
pub use crate::local as backend;

#[doc(hidden)]
pub use rehearse_nomad::{
    agent_config, causes, environment, escape, files, owner, poll, slowness, spec, target,
    time_scale, tls,
};

pub(crate) mod in_docker {
    #[doc(hidden)]
    pub use crate::docker::DockerErrorKind as Trouble;
    #[doc(hidden)]
    pub use crate::docker::{
        AgentRuntime as DockerEngine, ContainerExit as Death, ContainerLimits as Limits,
        ExecChunk as Output, NetworkAttachment as Attachment, RegistryLogin as Login,
        RunningExec as Running, UsedAddresses as Surroundings,
    };
}

pub(crate) mod in_docker_archive {
    #[doc(hidden)]
    pub use crate::docker::archive::{ArchiveContent as Content, ArchiveMember as Member};
}

pub(crate) mod in_docker_probe {
    #[doc(hidden)]
    pub use crate::docker::probe::TestProgram as Specimen;
    #[doc(hidden)]
    pub use crate::docker::probe::{
        TestContainerPrivilege as Privilege, TestContainerResult as Trial,
    };
}

pub(crate) mod in_doctor {
    #[doc(hidden)]
    pub use crate::doctor::{DoctorFinding as Finding, DoctorSeverity as Level};
}

pub(crate) mod in_emulation {
    use rehearse_nomad::spec::Arch;

    #[doc(hidden)]
    pub use crate::emulation::DockerHostKind as Place;
    use crate::emulation::{DockerHostKind, repair_command};
    #[doc(hidden)]
    pub use rehearse_nomad::emulation::{
        BrokenEmulation as NotWorking, EmulationFailure as Fault, EmulationProbeEnd as End,
        EmulationSpeed as Rates, WorkingEmulation as Working, fault_in_log, judge,
    };

    /// The old name of [`repair_command`].
    #[deprecated(note = "use `repair_command`")]
    #[must_use]
    pub fn mend(
        fault: &rehearse_nomad::emulation::EmulationFailure,
        arch: Arch,
        place: DockerHostKind,
    ) -> String {
        repair_command(fault, arch, place)
    }
}

pub(crate) mod in_engine {
    use std::collections::BTreeMap;

    use rehearse_nomad::environment::Environment;
    use rehearse_nomad::spec::Arch;

    use crate::docker::AgentRuntime;
    use crate::engine::{
        AgentProgram, EngineError, EngineRequest, ProgramProvider, UpgradeProgram, next_of,
    };
    #[doc(hidden)]
    pub use crate::engine::{AgentProgram as Program, UpgradeProgram as Next};
    use crate::progress::ProgressReporter;

    /// Provides the program that agents with the programs `now` can be upgraded to; `None` if none was
    /// requested and there is no default. Reports which parts of such an upgrade Nomad does not support.
    ///
    /// # Errors
    /// [`EngineError`].
    pub async fn provide_next(
        request: &EngineRequest,
        now: &BTreeMap<Arch, AgentProgram>,
        environment: &Environment,
        docker: &dyn AgentRuntime,
        progress: &ProgressReporter,
    ) -> Result<Option<UpgradeProgram>, EngineError> {
        next_of(
            &ProgramProvider::new(environment, docker, progress),
            request,
            now,
        )
        .await
    }
}

pub(crate) mod in_engine_release {
    #[doc(hidden)]
    pub use crate::engine::release::{DownloadProgress as Progress, DownloadStage as Stage};
    #[doc(hidden)]
    pub use rehearse_nomad::advisories::{cautions, is_enterprise};
}

pub(crate) mod in_local {
    #[doc(hidden)]
    pub use crate::local::recreate_hint as anew;
    #[doc(hidden)]
    pub use crate::local::{
        BringUpOptions as Options, ClusterFolder as Folder, ClusterFolderError as FolderError,
        ClusterLock as Lock, ClusterRecord as Record, LocalCluster as DockerCluster,
        LocalClusterState as Health, NotReadyError as Unready, RemovedObjects as Swept,
        StartPhase as Phase, SweepResult as Sweep,
    };
}

pub(crate) mod in_pki {
    #[doc(hidden)]
    pub use crate::pki::{PkiFinding as Finding, PkiReport as Report};
}

pub(crate) mod in_process {
    use std::sync::Arc;

    use rehearse_nomad::environment::Environment;

    use crate::docker::{AgentRuntime, ConnectError};
    #[doc(hidden)]
    pub use crate::process::ProcessRuntime as Processes;
    use crate::process::connect;

    /// What is missing in a cluster of processes, in one line.
    pub const DIFFERENCE: &str = "the agents run as processes of this machine, without containers: network, CPU, \
    memory and disk faults need root or Docker";

    /// Returns the Docker engine. If there is none and none was configured, returns an engine that runs
    /// processes, and reports that.
    ///
    /// # Errors
    /// If an engine is configured or accepts connections, but does not answer; or if this operating system cannot run
    /// agents without Docker.
    pub async fn docker_or_processes(
        environment: &Environment,
        report: &(dyn Fn(String) + Sync),
    ) -> Result<Arc<dyn AgentRuntime>, ConnectError> {
        connect(None, environment, None, report).await
    }
}

pub(crate) mod in_progress {
    use crate::progress::{ProgressEvent, ProgressReporter};
    #[doc(hidden)]
    pub use crate::progress::{ProgressEvent as Event, ProgressReporter as Progress};

    impl ProgressReporter {
        /// The old name of [`ProgressReporter::report`].
        pub fn tell(&self, event: ProgressEvent) {
            self.report(event);
        }
    }
}
