//! What no program can answer here: the entries of Nomad's upgrade guide and changelog, from 1.7 on. A row is shown only
//! if it applies to this state or these files. docs/upgrades.md says how each entry is found.

use std::collections::BTreeSet;

use rehearse_job::adapt::queries;
use rehearse_job::json::{list, services, text, texts};
use rehearse_jobspec::config::hcl::{self, Block};
use rehearse_nomad::advisories::BATCH_JOB_RUNS_AGAIN;
use rehearse_nomad::agent_config::{CLIENT_CONSUL_TOKEN, DOCKER_MODES, TEMPLATES_RESTRICTED};
use rehearse_nomad::finding::RunFindingKind::{self, Doubt, Problem, Warning};
use semver::Version;
use serde_json::Value;

use super::clients::functions;
use super::jobs::StoredJob;
use super::{Forecast, Upgrade, some_of};

const BUILT_IN: [&str; 5] = ["docker", "exec", "java", "qemu", "raw_exec"];
const NEWLY_DENIED: [&str; 7] = [
    "AWS_METADATA_URL",
    "CONSUL_HTTP_TOKEN_FILE",
    "CONSUL_LICENSE",
    "GOOGLE_OAUTH_ACCESS_TOKEN",
    "NOMAD_LICENSE_PATH",
    "NOMAD_TOKEN",
    "VAULT_LICENSE",
];

/// From this version on, a server drops the entries that `job scale` of an older one has written into the Raft log.
const SCALING_CHECKED: Version = Version::new(2, 0, 1);

struct Row {
    since: Version,
    kind: RunFindingKind,
    /// It stands between the new version and the names of the jobs, nodes or files.
    text: &'static str,
    applies_to: Part,
}

enum Part {
    Job(fn(&StoredJob, &Upgrade<'_>) -> bool),
    /// Like `Job`, with what helps.
    JobWithAdvice(fn(&StoredJob, &Upgrade<'_>) -> bool, &'static str),
    /// Like `Job`, for what may keep tasks from starting. If the second function finds that the agents' files leave
    /// no doubt about that, it is a problem.
    JobOnAgents(
        fn(&StoredJob, &Upgrade<'_>) -> bool,
        fn(&Upgrade<'_>) -> bool,
    ),
    Group(fn(&Value) -> bool),
    Task(fn(&Value) -> bool),
    Node(fn(&Value) -> bool),
    /// The configuration of one agent.
    Agent(fn(&Block) -> bool),
}

const ROWS: &[Row] = &[
    Row {
        since: Version::new(1, 7, 0),
        kind: Warning,
        text: "needs `dmidecode` to find the speed of the CPU of",
        applies_to: Part::Node(|node| node["Attributes"]["platform.aws.instance-type"].is_string()),
    },
    Row {
        since: Version::new(1, 7, 0),
        kind: Warning,
        text: "measures CPU in another way, which may change the capacity of",
        applies_to: Part::Node(|node| node["Attributes"]["cpu.frequency"].is_string()),
    },
    Row {
        since: Version::new(1, 7, 0),
        kind: Warning,
        text: "lets a task with `cores` use no other core, in",
        applies_to: Part::Task(|task| task["Resources"]["Cores"].as_u64() > Some(0)),
    },
    Row {
        since: Version::new(1, 7, 0),
        kind: Warning,
        text: "enforces the `memory` of `raw_exec` tasks, in",
        applies_to: Part::Task(|task| task["Driver"] == "raw_exec"),
    },
    Row {
        since: Version::new(1, 7, 0),
        kind: Warning,
        text: "no longer applies `distinct_hosts` across namespaces, to",
        applies_to: Part::Job(|job, upgrade| {
            mentions(&job.stored, "distinct_hosts")
                && upgrade
                    .jobs
                    .iter()
                    .any(|other| other.stored["ID"] == job.stored["ID"] && other.label != job.label)
        }),
    },
    Row {
        since: Version::new(1, 8, 0),
        kind: Problem,
        text: "does not start with `no_cgroups`, which is in",
        applies_to: Part::Agent(|config| config.get("plugin.raw_exec.config.no_cgroups").is_some()),
    },
    Row {
        since: Version::new(1, 8, 2),
        kind: Warning,
        text: "isolates containers with Hyper-V by default, and otherwise rejects `ContainerAdmin`, on",
        applies_to: Part::Node(|node| node["Attributes"]["kernel.name"] == "windows"),
    },
    Row {
        since: Version::new(1, 8, 4),
        kind: Warning,
        text: "pulls its `infra_image` from another registry, for",
        applies_to: Part::Job(|job, upgrade| {
            !upgrade.sets("plugin.docker.config.infra_image")
                && job
                    .groups()
                    .iter()
                    .any(|group| group["Networks"][0]["Mode"] == "bridge")
                && job.tasks().any(|task| task["Driver"] == "docker")
        }),
    },
    Row {
        since: Version::new(1, 9, 4),
        kind: Problem,
        text: "denies `executeTemplate`, unless clients set `function_denylist`, in",
        applies_to: Part::Job(|job, upgrade| {
            !upgrade.sets("client.template.function_denylist")
                && functions(job).contains("executeTemplate")
        }),
    },
    Row {
        since: Version::new(1, 9, 4),
        kind: Warning,
        text: "hides more of the agent's variables (`env.denylist`) from",
        applies_to: Part::Task(|task| {
            task["Driver"] != "docker"
                && task["Identity"]["Env"] != true
                && NEWLY_DENIED
                    .iter()
                    .any(|name| task["Env"][name].is_null() && mentions(task, name))
        }),
    },
    Row {
        since: Version::new(1, 9, 5),
        kind: Warning,
        text: "needs CNI plugins 1.2.0 to restore networks after a reboot of",
        applies_to: Part::Node(|node| {
            text(&node["Attributes"], "plugins.cni.version.bridge")
                .trim_start_matches('v')
                .parse()
                .is_ok_and(|version: Version| version < Version::new(1, 2, 0))
        }),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "ignores `max_client_disconnect` in",
        applies_to: Part::Group(|group| group["MaxClientDisconnect"].is_number()),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "ignores `stop_after_client_disconnect` in",
        applies_to: Part::Group(|group| group["StopAfterClientDisconnect"].is_number()),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "ignores `prevent_reschedule_on_lost` in",
        applies_to: Part::Group(|group| group["PreventRescheduleOnLost"] == true),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "ignores `vault.policies` in",
        applies_to: Part::Task(|task| !list(&task["Vault"], "Policies").is_empty()),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "logs in to Vault only with a workload identity, and there is none in",
        applies_to: Part::Task(|task| task["Vault"].is_object() && !has_identity(task, "vault_")),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Warning,
        text: "no longer makes Vault tokens from the servers' own: tasks need `vault.default_identity`, in",
        applies_to: Part::Agent(|config| {
            config.get("vault.token").is_some()
                || config.get("vault.create_from_role").is_some()
                    && config.get("vault.default_identity").is_none()
        }),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Warning,
        text: "no longer checks the Consul token of who submits a job, despite `allow_unauthenticated` in",
        applies_to: Part::Agent(|config| config.get("consul.allow_unauthenticated").is_some()),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Warning,
        text: "gets a Consul token for Connect only with a workload identity, and there is none in",
        applies_to: Part::JobOnAgents(
            |job, _| {
                let mut all = job.groups().iter().flat_map(services);
                all.any(|(_, service)| {
                    service["Connect"].is_object() && service["Identity"].is_null()
                })
            },
            |upgrade| upgrade.sets("consul.token"),
        ),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Warning,
        text: "gives a template a Consul identity only if there is a `consul` block, in",
        applies_to: Part::Task(|task| {
            has_identity(task, "consul_")
                && task["Consul"].is_null()
                && !list(task, "Templates").is_empty()
        }),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Problem,
        text: "no longer supports the remote tasks of",
        applies_to: Part::Task(|task| task["Driver"] == "ecs"),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Doubt,
        text: "loads a driver only if clients have its `plugin` block, for",
        applies_to: Part::JobOnAgents(
            |job, upgrade| {
                job.tasks()
                    .filter_map(|task| task["Driver"].as_str())
                    .any(|driver| !BUILT_IN.contains(&driver) && !upgrade.has_plugin(driver))
            },
            |upgrade| upgrade.has_files && upgrade.sets("client"),
        ),
    },
    Row {
        since: Version::new(1, 10, 0),
        kind: Warning,
        text: "moves no allocation when you change only `affinity` or `spread`, in",
        applies_to: Part::Job(|job, _| {
            let mut wishes = job
                .on_all_levels("Affinities")
                .chain(job.on_all_levels("Spreads"));
            wishes.next().is_some()
        }),
    },
    Row {
        since: Version::new(1, 10, 1),
        kind: Warning,
        text: "ends a server that has not decrypted its keys after 30 s (`start_timeout`), with the `keyring` of",
        applies_to: Part::Agent(|config| {
            config.get("keyring").is_some() && config.get("server.start_timeout").is_none()
        }),
    },
    Row {
        since: Version::new(1, 10, 2),
        kind: Warning,
        text: "publishes metrics of allocations only with `publish_allocation_metrics`, which is not in",
        applies_to: Part::Agent(|config| {
            config.get("client").is_some()
                && config.get("telemetry").is_some()
                && config.get("telemetry.publish_allocation_metrics").is_none()
        }),
    },
    Row {
        since: Version::new(1, 11, 0),
        kind: Warning,
        text: "updates system jobs with a deployment, which waits for `min_healthy_time` and not for `stagger`, in",
        applies_to: Part::Job(|job, _| {
            job.stored["Type"] == "system"
                && job.groups().iter().any(|group| {
                    group["Update"]["Stagger"].as_u64() > group["Update"]["MinHealthyTime"].as_u64()
                })
        }),
    },
    Row {
        since: Version::new(1, 11, 0),
        kind: Warning,
        text: "labels the broker's metrics with the parent's ID, for",
        applies_to: Part::Job(|job, upgrade| {
            upgrade.sets("telemetry")
                && (job.stored["Periodic"].is_object()
                    || job.stored["ParameterizedJob"].is_object())
        }),
    },
    Row {
        since: Version::new(1, 11, 1),
        kind: Warning,
        text: "offers the whole disk to jobs, whatever is free: set `reserved.disk`, and not `disk_free_mb`, in",
        applies_to: Part::Agent(|config| {
            config.get("client.disk_free_mb").is_some()
                || config.get("client").is_some() && config.get("client.reserved.disk").is_none()
        }),
    },
    Row {
        since: Version::new(1, 11, 1),
        kind: Warning,
        text: "uses `machine_type` and your own `-smp` also with KVM, in",
        applies_to: Part::Task(|task| {
            task["Driver"] == "qemu" && task["Config"]["accelerator"] == "kvm"
        }),
    },
    Row {
        since: Version::new(1, 11, 1),
        kind: Warning,
        text: "still accepts Docker's `auth.email`, but ignores it, in",
        applies_to: Part::Task(|task| {
            task["Driver"] == "docker" && task["Config"]["auth"][0]["email"].is_string()
        }),
    },
    Row {
        since: Version::new(1, 11, 2),
        kind: Warning,
        text: "gives QEMU the host's paths in variables such as `NOMAD_TASK_DIR`, in",
        applies_to: Part::Task(|task| {
            task["Driver"] == "qemu"
                && ["NOMAD_ALLOC_DIR", "NOMAD_TASK_DIR", "NOMAD_SECRETS_DIR"]
                    .iter()
                    .any(|name| mentions(task, name))
        }),
    },
    Row {
        since: Version::new(2, 0, 0),
        kind: Warning,
        text: "wants `raft_logstore` in place of `raft_boltdb`, in",
        applies_to: Part::Agent(|config| config.get("server.raft_boltdb").is_some()),
    },
    Row {
        since: Version::new(2, 0, 1),
        kind: Warning,
        text: "makes `alloc/logs` read-only for",
        applies_to: Part::Task(|task| {
            task["Driver"] != "raw_exec"
                && (mentions(task, "alloc/logs") || mentions(task, "NOMAD_ALLOC_DIR}/logs"))
        }),
    },
    Row {
        since: Version::new(2, 0, 4),
        kind: Doubt,
        text: "allows `pid_mode` and its like only on clients with `allowed_modes` or `allow_privileged`, for",
        applies_to: Part::JobOnAgents(
            |job, upgrade| {
                !upgrade.sets("plugin.docker.config.allowed_modes")
                    && !upgrade.turns_on("plugin.docker.config.allow_privileged")
                    && job.tasks().any(shares_namespace)
            },
            |upgrade| upgrade.sets("client"),
        ),
    },
    Row {
        since: SCALING_CHECKED,
        kind: Warning,
        text: "may undo `nomad job scale` when a server replays its log, for",
        applies_to: Part::JobWithAdvice(
            |job, upgrade| {
                let has_policy = job
                    .groups()
                    .iter()
                    .any(|group| group["Scaling"].is_object());
                upgrade.old < SCALING_CHECKED && (job.was_scaled || has_policy)
            },
            "Stop all scaling, also the autoscaler. Then ask each server for `/v1/operator/snapshot?stale`, and upgrade",
        ),
    },
    Row {
        since: TEMPLATES_RESTRICTED,
        kind: Problem,
        text: "gives templates no Consul token without an identity. If Consul has ACLs, that prevents the start of",
        applies_to: Part::JobWithAdvice(
            |job, upgrade| {
                !upgrade.all_clients_turn_on(CLIENT_CONSUL_TOKEN)
                    && queries::of_job(&job.stored)
                        .iter()
                        .any(queries::TemplateQuery::needs_consul_token_of_client)
            },
            "Give the tasks a Consul identity, or set `client.template.use_client_consul_token = true` with the upgrade, \
             and give that file with `--agent-config`",
        ),
    },
    Row {
        since: BATCH_JOB_RUNS_AGAIN.since(),
        kind: Warning,
        text: "has a known bug: a finished batch job runs again when it is submitted again unchanged. That concerns",
        applies_to: Part::JobWithAdvice(
            |job, upgrade| {
                // The bug needs allocations, which a job that only creates others never has.
                let is_parent = job.stored["Periodic"].is_object()
                    || job.stored["ParameterizedJob"].is_object();
                !BATCH_JOB_RUNS_AGAIN.affects(&upgrade.old)
                    && BATCH_JOB_RUNS_AGAIN.affects(&upgrade.new)
                    && job.stored["Type"] == "batch"
                    && !is_parent
            },
            "Submit a batch job only when it is meant to run",
        ),
    },
];

fn mentions(value: &Value, word: &str) -> bool {
    texts(value).iter().any(|text| text.contains(word))
}

fn shares_namespace(task: &Value) -> bool {
    let is_set = |mode: &&str| !text(&task["Config"], mode).is_empty();
    task["Driver"] == "docker" && DOCKER_MODES.iter().any(is_set)
}

fn has_identity(task: &Value, prefix: &str) -> bool {
    list(task, "Identities")
        .iter()
        .any(|identity| text(identity, "Name").starts_with(prefix))
}

fn version_of(node: &Value) -> Option<Version> {
    let version: Version = text(&node["Attributes"], "nomad.version").parse().ok()?;
    Some(Version::new(version.major, version.minor, version.patch))
}

impl Upgrade<'_> {
    /// Returns the version from which the clients are upgraded.
    pub(super) fn oldest_client(&self) -> Version {
        self.nodes
            .iter()
            .filter_map(version_of)
            .fold(self.old.clone(), Version::min)
    }

    fn sets(&self, key: &str) -> bool {
        self.agents
            .iter()
            .any(|(_, config)| config.get(key).is_some())
    }

    fn turns_on(&self, key: &str) -> bool {
        let mut configs = self.agents.iter().map(|(_, config)| config);
        configs.any(|config| config.get(key) == Some(&hcl::Value::Bool(true)))
    }

    fn all_clients_turn_on(&self, key: &str) -> bool {
        let configs = self.agents.iter().map(|(_, config)| config);
        self.sets(key)
            && configs
                .filter(|config| config.get("client").is_some())
                .all(|config| config.get(key) == Some(&hcl::Value::Bool(true)))
    }

    fn has_plugin(&self, driver: &str) -> bool {
        [
            driver.to_owned(),
            format!("nomad-driver-{driver}"),
            format!("{driver}-driver"),
        ]
        .iter()
        .any(|name| self.sets(&format!("plugin.{name}")))
    }

    /// Adds a finding that ends with the nodes older than `version` for which `applies` holds, if there are any.
    fn about_nodes(
        &self,
        version: &Version,
        applies: fn(&Value) -> bool,
        (kind, start): (RunFindingKind, &str),
        found: &mut Forecast,
    ) {
        let older = self
            .nodes
            .iter()
            .filter(|node| version_of(node).is_some_and(|own| own < *version) && applies(node));
        let names: Vec<&str> = older.map(|node| text(node, "Name")).collect();
        if !names.is_empty() {
            found.about_machines(kind, &names, format!("{start}{}", some_of(&names)));
        }
    }
}

pub(super) fn apply(upgrade: &Upgrade<'_>, found: &mut Forecast) {
    let (oldest, new) = (upgrade.oldest_client(), &upgrade.new);
    for row in ROWS
        .iter()
        .filter(|row| oldest < row.since && row.since <= *new)
    {
        let start = format!("Nomad {new} {} ", row.text);
        let (kind, end) = match row.applies_to {
            Part::JobWithAdvice(_, advice) => (row.kind, format!(". {advice}")),
            Part::JobOnAgents(_, is_certain) if is_certain(upgrade) => (Problem, String::new()),
            Part::JobOnAgents(..) if row.kind == Doubt => {
                let advice = ". Give the files of your clients with `--agent-config`";
                (Doubt, advice.to_owned())
            }
            _ => (row.kind, String::new()),
        };
        for job in upgrade.jobs {
            let applies = match row.applies_to {
                Part::Job(applies)
                | Part::JobWithAdvice(applies, _)
                | Part::JobOnAgents(applies, _) => applies(job, upgrade),
                Part::Group(applies) => job.groups().iter().any(applies),
                Part::Task(applies) => job.tasks().any(applies),
                Part::Node(_) | Part::Agent(_) => false,
            };
            if applies {
                found.about_job(kind, &start, job, &end);
            }
        }
        if let Part::Node(applies) = row.applies_to {
            upgrade.about_nodes(&row.since, applies, (row.kind, &start), found);
        }
        // An inventory has several configurations with one name.
        let mut named = BTreeSet::new();
        for (name, config) in &upgrade.agents {
            if matches!(row.applies_to, Part::Agent(applies) if applies(config))
                && named.insert(name)
            {
                found.about_machines(row.kind, &[name], format!("{start}`{name}`"));
            }
        }
    }
    judge_versions_of_clients(upgrade, found);
}

fn judge_versions_of_clients(upgrade: &Upgrade<'_>, found: &mut Forecast) {
    let new = &upgrade.new;
    if *new >= Version::new(1, 9, 0) {
        let start = format!("servers of Nomad {new} reject clients older than 1.6: first upgrade ");
        upgrade.about_nodes(&Version::new(1, 6, 0), |_| true, (Problem, &start), found);
    }
    // Nomad works with the two lines before its own, and 2.0 follows 1.11.
    let supported = match (new.major, new.minor) {
        (2, minor @ 0..2) => Version::new(1, 10 + minor, 0),
        (major, minor) => Version::new(major, minor.saturating_sub(2), 0),
    };
    let start = format!("Nomad {new} supports only clients from {supported} on: first upgrade ");
    upgrade.about_nodes(&supported, |_| true, (Warning, &start), found);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// For each row, something that it applies to.
    const PLANTED: [&str; ROWS.len()] = [
        r#"{"Attributes":{"platform.aws.instance-type":"t3.small"}}"#,
        r#"{"Attributes":{"cpu.frequency":"1"}}"#,
        r#"{"Resources":{"Cores":1}}"#,
        r#"{"Driver":"raw_exec"}"#,
        r#"{"Constraints":[{"Operand":"distinct_hosts"}]}"#,
        r#"plugin "raw_exec" { config { no_cgroups = true } }"#,
        r#"{"Attributes":{"kernel.name":"windows"}}"#,
        r#"{"TaskGroups":[{"Networks":[{"Mode":"bridge"}],"Tasks":[{"Driver":"docker"}]}]}"#,
        r#"{"TaskGroups":[{"Tasks":[{"Templates":[{"EmbeddedTmpl":"{{ executeTemplate }}"}]}]}]}"#,
        r#"{"Config":{"args":["$VAULT_LICENSE"]}}"#,
        r#"{"Attributes":{"plugins.cni.version.bridge":"v1.1.1"}}"#,
        r#"{"MaxClientDisconnect":1}"#,
        r#"{"StopAfterClientDisconnect":1}"#,
        r#"{"PreventRescheduleOnLost":true}"#,
        r#"{"Vault":{"Policies":["a"]}}"#,
        r#"{"Vault":{}}"#,
        r#"vault { token = "a" }"#,
        r#"consul { allow_unauthenticated = false }"#,
        r#"{"TaskGroups":[{"Services":[{"Connect":{}}]}]}"#,
        r#"{"Identities":[{"Name":"consul_default"}],"Templates":[{}]}"#,
        r#"{"Driver":"ecs"}"#,
        r#"{"TaskGroups":[{"Tasks":[{"Driver":"podman"}]}]}"#,
        r#"{"Spreads":[{}]}"#,
        r#"keyring "awskms" {}"#,
        r#"client {} telemetry {}"#,
        r#"{"Type":"system","TaskGroups":[{"Update":{"Stagger":1}}]}"#,
        r#"{"Periodic":{}}"#,
        r#"client {}"#,
        r#"{"Driver":"qemu","Config":{"accelerator":"kvm"}}"#,
        r#"{"Driver":"docker","Config":{"auth":[{"email":"a@b.test"}]}}"#,
        r#"{"Driver":"qemu","Config":{"args":["${NOMAD_TASK_DIR}"]}}"#,
        r#"server { raft_boltdb {} }"#,
        r#"{"Env":{"LOG":"/alloc/logs/a"}}"#,
        r#"{"TaskGroups":[{"Tasks":[{"Driver":"docker","Config":{"pid_mode":"host"}}]}]}"#,
        r#"{"TaskGroups":[{"Scaling":{}}]}"#,
        r#"{"TaskGroups":[{"Tasks":[{"Templates":[{"EmbeddedTmpl":"{{ key `a` }}"}]}]}]}"#,
        r#"{"Type":"batch"}"#,
    ];

    fn findings(part: &Part, planted: &str, old: Version, new: Version) -> String {
        let mut value: Value = serde_json::from_str(planted).unwrap_or_default();
        let stored = match part {
            Part::Group(_) => json!({ "TaskGroups": [value] }),
            Part::Task(_) => json!({ "TaskGroups": [{ "Tasks": [value] }] }),
            _ => value.clone(),
        };
        let mut jobs = [StoredJob::of(stored.clone()), StoredJob::of(stored)];
        jobs[1].label.push_str("@other");
        if value["Attributes"]["nomad.version"].is_null() {
            value["Attributes"]["nomad.version"] = json!(old);
        }
        let config = hcl::parse(if matches!(part, Part::Agent(_)) {
            planted
        } else {
            "telemetry {}"
        })
        .unwrap();
        let (mut found, mut notes) = (Forecast::default(), Vec::new());
        apply(
            &Upgrade {
                old,
                new,
                jobs: &jobs,
                nodes: &[value],
                agents: vec![("a.hcl", config)],
                has_files: true,
            },
            &mut found,
        );
        let problem = found
            .verdict(2, &mut notes)
            .err()
            .map(|error| error.to_string());
        problem.unwrap_or_default() + &rehearse_nomad::finding::to_notes(&notes).concat()
    }

    #[test]
    fn a_row_is_shown_only_if_it_applies_and_the_upgrade_passes_its_version() {
        let (first, last) = (Version::new(1, 6, 0), Version::new(2, 1, 0));
        for (row, planted) in ROWS.iter().zip(PLANTED) {
            for (input, old, new, is_shown) in [
                (planted, &first, &row.since, true),
                ("", &first, &last, false),
                (planted, &row.since, &last, false),
                (planted, &first, &first, false),
            ] {
                let text = findings(&row.applies_to, input, old.clone(), new.clone());
                assert_eq!(text.contains(row.text), is_shown, "{}: {input}", row.text);
            }
        }
    }

    #[test]
    fn an_upgrade_after_which_tasks_may_not_start_does_not_pass() {
        use crate::report::Verdict::{Failed, Inconclusive, Passed};
        use crate::step::StepError;

        let template = json!({ "Templates": [{ "EmbeddedTmpl": "{{ key `a` }}" }] });
        let podman = json!({ "Driver": "podman" });
        let host_pids = json!({ "Driver": "docker", "Config": { "pid_mode": "host" } });
        let connect = json!({ "Services": [{ "Connect": {} }] });
        for (task, config, expected) in [
            (&template, "", Failed),
            (
                &template,
                "client { template { use_client_consul_token = true } }",
                Passed,
            ),
            (&podman, "", Inconclusive),
            (&podman, "client {}", Failed),
            (
                &podman,
                r#"client {} plugin "nomad-driver-podman" {}"#,
                Passed,
            ),
            (&host_pids, "", Inconclusive),
            (&host_pids, "client {}", Failed),
            (
                &host_pids,
                r#"client {} plugin "docker" { config { allow_privileged = true } }"#,
                Passed,
            ),
            (&connect, "client {}", Passed),
            (&connect, r#"consul { token = "a" }"#, Failed),
        ] {
            let upgrade = Upgrade {
                old: Version::new(1, 9, 7),
                new: Version::new(2, 0, 5),
                jobs: &[StoredJob::of(
                    json!({ "TaskGroups": [{ "Tasks": [task] }] }),
                )],
                nodes: &[],
                agents: vec![("a.hcl", hcl::parse(config).unwrap())],
                has_files: true,
            };
            let mut found = Forecast::default();
            apply(&upgrade, &mut found);
            let verdict = match found.verdict(1, &mut Vec::new()) {
                Ok(_) => Passed,
                Err(StepError::Failed { .. }) => Failed,
                Err(StepError::Inconclusive { .. }) => Inconclusive,
            };
            assert_eq!(verdict, expected, "{task} with `{config}`");
        }
    }

    #[test]
    fn an_upgrade_to_2_1_names_the_batch_jobs_that_would_run_again() {
        for (job, is_named) in [
            (r#"{"Type":"batch","Periodic":null}"#, true),
            (r#"{"Type":"batch","Periodic":{}}"#, false),
            (r#"{"Type":"batch","ParameterizedJob":{}}"#, false),
            (r#"{"Type":"sysbatch"}"#, false),
            (r#"{"Type":"service"}"#, false),
        ] {
            let (old, new) = (Version::new(1, 11, 3), Version::new(2, 1, 1));
            let text = findings(&Part::Job(|_, _| true), job, old, new);
            let names_them = text.contains("unchanged. That concerns jobs `web`");
            assert_eq!(names_them, is_named, "{job}: {text}");
        }
    }

    #[test]
    fn a_client_is_judged_by_its_own_version() {
        let node = r#"{"Name": "old", "Attributes": {"nomad.version": "1.5.6"}}"#;
        let text = findings(
            &Part::Node(|_| true),
            node,
            Version::new(1, 7, 7),
            Version::new(1, 9, 7),
        );
        assert!(
            text.starts_with(
                "servers of Nomad 1.9.7 reject clients older than 1.6: first upgrade `old`"
            ),
            "{text}"
        );
    }
}
