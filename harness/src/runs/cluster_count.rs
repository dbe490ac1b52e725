//! Decides how many clusters run at the same time.

use rehearse_cluster::docker::probe::EngineReport;

use super::{RunOptions, ScenarioRun};
use crate::job_test::JobsUnderTest;

/// Memory that one agent needs, in MiB: twice the measured use.
const SIMULATED_AGENT: u64 = 40;
const NOMAD_AGENT: u64 = 200;
/// The share of this machine's memory that clusters may use, in percent. Without free memory, the kernel kills agents.
const MEMORY_SHARE: u64 = 75;
/// Each cluster takes one of the about 30 networks that Docker has addresses for, and other programs need some, too.
const DEFAULT_MAX: usize = 8;

/// How many clusters a command may use at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterCount {
    /// As many as the machine's memory and load allow.
    Automatic,
    AtMost(usize),
}

impl From<Option<u16>> for ClusterCount {
    fn from(option: Option<u16>) -> Self {
        option.map_or(Self::Automatic, |count| Self::AtMost(count.into()))
    }
}

/// Returns how many clusters of this size the runs may use.
pub(super) async fn choose(
    options: &RunOptions<'_>,
    machine: &EngineReport,
    agents: u64,
    is_simulated: bool,
    runs: &[ScenarioRun],
) -> usize {
    // Repetitions are for times that `compare` can rely on.
    let is_repeated = runs.iter().any(|run| run.seed != runs[0].seed);
    let runs = runs.len();
    let most = max_clusters(machine, agents, is_simulated);
    match options.cluster_count {
        ClusterCount::Automatic if runs < 2 || is_repeated || needs_one_by_one(options) => 1,
        ClusterCount::Automatic => {
            let slowdown = options.host.test.slowdown().await;
            under_load(machine, slowdown).min(most).min(runs)
        }
        ClusterCount::AtMost(count) => {
            if most < count.min(runs) {
                options.reporter.message(&format!(
                    "running {most} instead of {count} clusters at the same time: the engine's machine has \
                     {} CPUs and {} MiB of memory",
                    machine.processors,
                    machine.memory >> 20
                ));
            }
            count.min(most).min(runs).max(1)
        }
    }
}

/// Returns whether runs could get in each other's way: the user's commands may share files, an engine has all clusters,
/// and `--keep` ends at the first failure.
fn needs_one_by_one(options: &RunOptions<'_>) -> bool {
    options.allow_commands
        || options.watched.is_some_and(JobsUnderTest::has_check)
        || options.restart_engine_with.is_some()
        || options.each_run.keep
}

/// Each cluster needs a core while its agents or tasks start. With more of them, the command is no faster, and makes
/// the machine so busy that its runs prove nothing about times.
fn max_clusters(machine: &EngineReport, agents: u64, is_simulated: bool) -> usize {
    let each = if is_simulated {
        SIMULATED_AGENT
    } else {
        NOMAD_AGENT
    };
    let memory = (machine.memory >> 20) * MEMORY_SHARE / 100;
    let by_memory = memory / (each * agents).max(1);
    usize::try_from(by_memory.min(machine.processors).max(1)).unwrap_or(1)
}

/// Returns how many clusters the processors have time for, if other programs make computing this much slower.
fn under_load(machine: &EngineReport, slowdown: f64) -> usize {
    let free = machine.processors as f64 / slowdown;
    (free.ceil() as usize).clamp(1, DEFAULT_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn machine(memory_gib: u64, processors: u64) -> EngineReport {
        EngineReport {
            memory: memory_gib << 30,
            processors,
            ..EngineReport::default()
        }
    }

    #[test]
    fn memory_and_processors_limit_the_clusters() {
        assert_eq!(max_clusters(&machine(64, 4), 6, false), 4);
        assert_eq!(max_clusters(&machine(4, 16), 6, false), 2);
        assert_eq!(max_clusters(&machine(4, 16), 6, true), 12);
        assert_eq!(max_clusters(&machine(0, 0), 6, true), 1);
    }

    #[test]
    fn a_busy_machine_gets_fewer_clusters() {
        let counts = [1.1, 2.0, 3.0, 20.0].map(|slowdown| under_load(&machine(8, 4), slowdown));
        assert_eq!(counts, [4, 2, 2, 1]);
        assert_eq!(under_load(&machine(64, 32), 1.0), DEFAULT_MAX);
    }
}
