//! When options cannot take effect. The first rule that applies gives the reason.

use nomad_harness::runs::{SubmittedFiles, checks_agent_files};
use rehearse_nomad::target::Capability;
use rehearse_scenario::scenario::{APP, Scenario};
use rehearse_scenario::step::Step;

use super::Options::{AllExcept, These};
use super::{CommandInvocation, Rule};

const NEW_CLUSTERS: &[&str] = &["up", "run", "soak", "conformance", "job test"];
const TEXT_ONLY: &[&str] = &[
    "tour",
    "top",
    "ui",
    "proxy",
    "logs",
    "exec",
    "completions",
    "man",
    "report open",
    "report serve",
    "job run",
    "job logs",
    "job stop",
    "scenario new",
    "scenario fmt",
    "pki create",
    "pki rotate",
];

/// What a Terraform configuration decides about a cluster.
pub(super) const SHAPE: &str =
    "servers clients server-arch client-arch agent-arch region datacenter";
pub(super) const AGENTS: &str = "arch data-size subnet pull set";
pub(super) const PROGRAM: &str = "engine nomad-version nomad-binary releases release-key license time-scale plant upgrade-to image base-image";
pub(super) const COMPANIONS: &str = "consul consul-binary consul-version consul-key no-consul vault no-vault vault-binary vault-version vault-secret";
/// How `--from` reads a configuration and runs its user data.
const TERRAFORM: &str = "var-file assume download boot-image real-packages leave-out";
/// How `--from` starts the agents.
const BOOT: &str = "only-region static-join";
const FOR_JOBS: &str = "nomad-var acl-policy fact";
const FLEET: &str = "namespace node-pool program workers";
const ATTACH: &str = "attach attach-tag";

/// `--verbose` has no rule: it asks for more output, so nothing is untested if there is none.
pub(super) const RULES: &[Rule] = &[
    Rule {
        commands: &["run", "conformance"],
        when: |given| given.has("list"),
        options: AllExcept("list patterns var filter"),
        why: "with `--list`, which runs nothing",
    },
    Rule {
        commands: &["soak"],
        when: |given| given.has("print") && !given.has("shrink"),
        options: AllExcept("print for seed seeds without long-faults scheduler"),
        why: "with `--print`, which runs nothing",
    },
    Rule {
        commands: &["run"],
        when: |given| {
            given.is_live()
                || given.has("cluster")
                || !given.values("patterns").iter().any(|name| *name == APP)
        },
        options: These(&["since old-var"]),
        why: "here: it is for `run app` on new clusters",
    },
    Rule {
        commands: &["run"],
        when: CommandInvocation::is_live,
        options: These(&["nomad-var client-files host-volume acl-policy fact"]),
        why: "on a live cluster, where jobs run as written and get no values or volumes from rehearse",
    },
    Rule {
        commands: &["run"],
        when: |given| given.is_live() && given.is("job-network", "closed"),
        options: These(&["job-network"]),
        why: "on a live cluster, whose network rehearse does not change",
    },
    Rule {
        commands: &["run", "heal"],
        when: |given| given.is("target", "nomad"),
        options: These(&[ATTACH]),
        why: "with `--target nomad`, which finds the cluster through `NOMAD_ADDR`",
    },
    Rule {
        commands: &["run", "heal"],
        when: |given| !given.is_live(),
        options: These(&[ATTACH]),
        why: "on a local cluster: add `--target aws`",
    },
    Rule {
        commands: &["inventory"],
        when: |given| given.is_typed("target") && !given.is("target", "aws"),
        options: These(&[ATTACH]),
        why: "with this target: it is for `--target aws`",
    },
    Rule {
        commands: &["inventory"],
        when: |given| given.names_machines() || (given.is_typed("target") && given.is_live()),
        options: These(&["name cluster"]),
        why: "on a live cluster: it names a local one",
    },
    Rule {
        commands: &["up", "soak", "conformance", "tour", "job test"],
        when: CommandInvocation::is_live,
        options: These(&["target"]),
        why: "with this value: the command starts clusters on this machine, with `docker` or `process`",
    },
    Rule {
        commands: &["run"],
        when: |given| given.is_live() && (given.is_typed("target") || !given.is_typed("cluster")),
        options: These(&["cluster"]),
        why: "on a live cluster: it names a local one",
    },
    Rule {
        commands: &["run"],
        when: CommandInvocation::is_live,
        options: These(&["fleet restart-engine-with snapshot"]),
        why: "on a live cluster: it is for clusters that rehearse starts",
    },
    Rule {
        commands: &["run"],
        when: |given| given.is_live() && given.has_several_clusters(),
        options: These(&["jobs"]),
        why: "on a live cluster, where the scenarios run one after the other",
    },
    Rule {
        commands: &["run"],
        when: |given| given.has("restart-engine-with") && given.has_several_clusters(),
        options: These(&["jobs"]),
        why: "with `--restart-engine-with`, which would stop the other clusters",
    },
    Rule {
        commands: &["run"],
        when: |given| !given.is_live() && !given.has("fleet"),
        options: These(&["yes"]),
        why: "on a local cluster: it is for a live one, or for `--fleet`",
    },
    Rule {
        commands: &["run"],
        when: |given| given.has("fleet"),
        options: These(&["snapshot"]),
        why: "with `--fleet`: a snapshot stays on this machine",
    },
    Rule {
        commands: &["job test"],
        when: |given| given.has("cluster"),
        options: These(&["since old-var"]),
        why: "with `--cluster`: the old versions need a new cluster",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| given.has("fleet"),
        options: These(&["cluster"]),
        why: "with `--fleet`: its workers create their own clusters",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| given.has("fleet"),
        options: These(&["like"]),
        why: "with `--fleet`: its workers do not have the inventory",
    },
    Rule {
        commands: &["up", "run"],
        when: CommandInvocation::has_configuration,
        options: These(&["like"]),
        why: "with `--from`: only one of them can describe the cluster",
    },
    Rule {
        commands: &["up", "run"],
        when: |given| !given.has("cluster") && !given.has_configuration(),
        options: These(&["real-packages"]),
        why: "without `--from`",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| given.uses_image() || given.is("engine", "release"),
        options: These(&["nomad-binary"]),
        why: "with an image or a release: another Nomad would run",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| given.is("engine", "binary release"),
        options: These(&["image"]),
        why: "with this engine: it needs `--engine image`",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| {
            let mut hosts = given.values("allow-host").into_iter();
            !given.has("real-packages") && hosts.any(|host| host.to_string_lossy().contains('='))
        },
        options: These(&["allow-host"]),
        why: "with the URL of a mirror: only `--real-packages` uses one",
    },
    Rule {
        commands: &["plan"],
        when: |given| given.has("run"),
        options: These(&["against"]),
        why: "with `--run`: nothing would be compared",
    },
    Rule {
        commands: &["up", "run"],
        when: |given| !given.has("job"),
        options: These(&["skip-job render"]),
        why: "without `--job`",
    },
    Rule {
        commands: &["up"],
        when: |given| !given.has("job"),
        options: These(&[FOR_JOBS]),
        why: "without `--job`",
    },
    Rule {
        commands: &["run"],
        when: |given| {
            !given.has("job")
                && given.no_scenario(|scenario| !SubmittedFiles::of(scenario).is_empty())
        },
        options: These(&[FOR_JOBS]),
        why: "without `--job`, or a scenario that waits for a job file of yours",
    },
    Rule {
        commands: &["up", "run"],
        when: |given| {
            !given.has("job") && (given.has("cluster snapshot fleet") || given.has_configuration())
        },
        options: These(&["client-files host-volume"]),
        why: "without `--job`, unless rehearse starts its own clients on this machine",
    },
    Rule {
        commands: &["soak"],
        when: |given| given.has("shrink"),
        options: These(&[
            "for seed seeds without long-faults scheduler print keep fleet yes",
            FLEET,
        ]),
        why: "with `--shrink`, which repeats the steps of an earlier soak here",
    },
    Rule {
        commands: &["soak"],
        when: |given| given.has("scheduler") && !given.has("shrink"),
        options: These(&["long-faults"]),
        why: "with `--scheduler`, in which Nomad loses clients anyway",
    },
    Rule {
        commands: &["run"],
        when: CommandInvocation::is_live,
        options: These(&[
            SHAPE,
            AGENTS,
            PROGRAM,
            COMPANIONS,
            TERRAFORM,
            BOOT,
            "timeout like from agent-config allow-host job-network",
        ]),
        why: "on a live cluster: it is for clusters that rehearse starts",
    },
    Rule {
        commands: &["run", "heal"],
        when: |given| !given.is_live(),
        options: These(&["ssh-config replace-job stop-machines"]),
        why: "on a local cluster: it is for a live one, as with `--target aws`",
    },
    Rule {
        commands: &["inventory"],
        when: |given| !given.is_live() && !given.names_machines(),
        options: These(&["ssh-config"]),
        why: "on a local cluster: it is for a live one, as with `--target aws`",
    },
    Rule {
        commands: &["heal"],
        when: CommandInvocation::is_live,
        options: These(&["name cluster"]),
        why: "on a live cluster: it names a local one",
    },
    Rule {
        commands: &["run", "soak", "conformance", "job test"],
        when: |given| given.has("cluster"),
        options: These(&[
            SHAPE,
            AGENTS,
            PROGRAM,
            COMPANIONS,
            "target like jobs snapshot allow-host",
        ]),
        why: "with `--cluster`: that cluster already exists",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| !given.has("fleet"),
        options: These(&[FLEET]),
        why: "without `--fleet`",
    },
    Rule {
        commands: &["soak"],
        when: |given| !given.has("fleet"),
        options: These(&["yes"]),
        why: "without `--fleet`",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| given.has("fleet"),
        options: These(&["keep"]),
        why: "with `--fleet`: its workers create and remove their own clusters",
    },
    Rule {
        commands: &["run"],
        when: |given| !given.has_configuration(),
        options: These(&[TERRAFORM, BOOT, "from"]),
        why: "without `--from`",
    },
    Rule {
        commands: &["run"],
        when: |given| given.has("cluster fleet") && !given.scenarios.iter().all(checks_agent_files),
        options: These(&["from"]),
        why: "with `--cluster` or `--fleet`: it starts its own cluster on this machine",
    },
    Rule {
        commands: &["run"],
        when: |given| {
            given.no_scenario(|scenario| given.boots_for(scenario) || checks_agent_files(scenario))
        },
        options: These(&[TERRAFORM, "from"]),
        why: "here: these scenarios run on the servers of `--snapshot`",
    },
    Rule {
        commands: &["run"],
        when: |given| given.no_scenario(|scenario| given.boots_for(scenario)),
        options: These(&[BOOT]),
        why: "here: these scenarios only check the agents' files, and do not boot the configuration",
    },
    Rule {
        commands: &["run"],
        when: |given| given.no_scenario(|scenario| !given.boots_for(scenario)),
        options: These(&[SHAPE]),
        why: "with `--from`: the configuration decides that",
    },
    Rule {
        commands: &["run"],
        when: |given| given.no_scenario(checks_agent_files),
        options: These(&["agent-config"]),
        why: "here: only scenarios such as `cluster-upgrade` check agents' files",
    },
    Rule {
        commands: &["run"],
        when: |given| given.no_scenario(|scenario| scenario.clients == 0),
        options: These(&["snapshot"]),
        why: "here: only scenarios without clients, such as `capacity`, get the snapshot",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| given.no_scenario(|scenario| scenario.exact_cluster().clients != Some(0)),
        options: These(&["clients client-arch"]),
        why: "here: these scenarios have no clients",
    },
    Rule {
        commands: &["run", "soak"],
        when: |given| given.no_scenario(|scenario| scenario.needs().contains(&Capability::Upgrade)),
        options: These(&["upgrade-to"]),
        why: "here: none of these scenarios upgrades an agent",
    },
    Rule {
        commands: &["run"],
        when: |given| given.no_scenario(|scenario| submissions(scenario) > 1),
        options: These(&["new-version"]),
        why: "here: none of these scenarios updates a job, as `job-rollout` does",
    },
    Rule {
        commands: &["soak", "conformance", "job test"],
        when: |given| !given.has("shrink"),
        options: These(&["upgrade-to"]),
        why: "here: this command upgrades no agent",
    },
    Rule {
        commands: &["up"],
        when: |given| !given.has("from"),
        options: These(&[TERRAFORM, BOOT, "var"]),
        why: "without `--from`",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| {
            !given.has("real-packages")
                && (given.is("job-network", "open") || given.is("target", "process"))
        },
        options: These(&["allow-host"]),
        why: "in an open network, where tasks reach all hosts",
    },
    Rule {
        commands: &["up"],
        when: CommandInvocation::has_configuration,
        options: These(&[SHAPE]),
        why: "with `--from`: the configuration decides that",
    },
    Rule {
        commands: &["up"],
        when: |given| given.has("snapshot"),
        options: These(&["clients client-arch"]),
        why: "with `--snapshot`, which starts only servers",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: CommandInvocation::uses_image,
        options: These(&["base-image"]),
        why: "with an image that contains Nomad",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| given.is("engine", "simulator"),
        options: These(&["license nomad-binary image"]),
        why: "on simulated agents",
    },
    Rule {
        commands: NEW_CLUSTERS,
        when: |given| {
            given.is("engine", "simulator binary image")
                // Jobs and inventories may bring Consul or Vault with them.
                && !given.has("upgrade-to job job_files like from")
                && !given.has(COMPANIONS)
        },
        options: These(&["releases release-key"]),
        why: "with this engine, which downloads nothing",
    },
    Rule {
        commands: &["up", "plan", "lint"],
        when: CommandInvocation::reads_terraform_output,
        options: These(&["var var-file assume"]),
        why: "on Terraform's output, which already has its values",
    },
    Rule {
        commands: &["run"],
        when: CommandInvocation::reads_terraform_output,
        options: These(&["var-file assume"]),
        why: "on Terraform's output, which already has its values",
    },
    Rule {
        commands: &["plan"],
        when: |given| !given.has("run"),
        options: These(&["download"]),
        why: "without `--run`",
    },
    Rule {
        commands: &["plan"],
        when: |given| given.has("run against"),
        options: These(&["user-data"]),
        why: "with `--run` or `--against`",
    },
    Rule {
        commands: &["lint"],
        when: |given| given.has("rules"),
        options: AllExcept("rules"),
        why: "with `--rules`, which checks nothing",
    },
    Rule {
        commands: &["lint"],
        when: |_| true,
        options: These(&["download"]),
        why: "here: `lint` runs no user data",
    },
    Rule {
        commands: &["scenario show"],
        when: |given| given.has("source"),
        options: These(&["var"]),
        why: "with `--source`, which prints the file as it is",
    },
    Rule {
        commands: &["matrix"],
        when: |given| given.has("gitlab"),
        options: These(&["github"]),
        why: "with `--gitlab`",
    },
    Rule {
        commands: &["env"],
        when: CommandInvocation::is_json,
        options: These(&["shell"]),
        why: "with `--format json`",
    },
    Rule {
        commands: TEXT_ONLY,
        when: CommandInvocation::is_json,
        options: These(&["format"]),
        why: "here: this command prints only text",
    },
    Rule {
        commands: &["soak", "plan", "scenario show"],
        when: |given| given.is_json() && given.has("print user-data source"),
        options: These(&["format"]),
        why: "here: with these options, the command prints only text",
    },
    Rule {
        commands: &["lint", "matrix"],
        when: |given| !given.is_json() && given.has("sarif github gitlab"),
        options: These(&["format"]),
        why: "here: with these options, the command prints only JSON",
    },
];

fn submissions(scenario: &Scenario) -> usize {
    let mut steps = scenario.all_steps();
    steps.retain(|step| matches!(step, Step::Submit(_)));
    steps.len()
}
