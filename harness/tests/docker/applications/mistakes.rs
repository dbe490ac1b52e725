//! Runs with known mistakes in their jobs, and what each must report.

use rehearse_nomad::accept::ConcernKind::{
    self, Crash, FailedReload, LostRequests, NotStarted, Outage, Unhealthy, Unplaced, WrongResponse,
};

use self::Found::{Concern, Pause, Reason, Warning};

/// A text of the well-made job, and what replaces it.
pub type Change = (&'static str, &'static str);

pub struct Case {
    pub name: &'static str,
    /// The arguments of `rehearse run`, besides the jobs.
    pub arguments: &'static str,
    pub jobs: &'static [(&'static str, &'static [Change])],
    /// The changes for `--new-version` of the first job.
    pub next: Option<&'static [Change]>,
    pub expected: Expected,
    pub found: &'static [Found],
}

/// A finding that a run must have. Our own wording is in the snapshot of `judged.rs`.
#[derive(Debug)]
pub enum Found {
    Concern(JobId, ConcernKind, Places, Quotes),
    Warning(JobId, Places, Quotes),
    Pause(JobId),
    /// Words of the reason of a step that fails without a finding.
    Reason(&'static str),
}

type JobId = &'static str;
/// Each as `FILE:LINE`.
type Places = &'static [&'static str];
/// What the text must repeat from the job, from its program or from Nomad.
type Quotes = &'static [&'static str];

#[derive(Clone, Copy, PartialEq)]
pub enum Expected {
    Passes,
    /// Under any load.
    Fails,
    /// On a busy machine, it is inconclusive.
    FailsIfCalm,
}

pub const ARGS: &str = "[\"workload\"]";
pub const MORE: &str = "# more";
pub(super) const SPREAD: &str = "spread {\n      attribute = \"${node.unique.id}\"";
const SLOW: Change = (ARGS, "[\"workload\", \"-start-delay\", \"2s\"]");
pub const HASTY: Change = ("shutdown_delay = \"2s\"", "");
pub const SINGLE: Change = ("count          = 2", "count = 1");
pub const BASH: Change = ("/usr/local/bin/rehearse-agent", "bash");
const RESTARTS: Change = (MORE, "restart {\n delay = \"1s\"\n attempts = 50\n }");
pub const WRITES: Change = (
    ARGS,
    r#"["-c", "echo 1 >>$NOMAD_ALLOC_DIR/data/orders; exec rehearse-agent workload"]"#,
);
const GIVES_UP_SOON: Change = (
    "update {",
    "update {\n healthy_deadline = \"12s\"\n progress_deadline = \"13s\"",
);

/// The case that runs on real Nomad for every change.
pub const LIVE: &str = "wrong-answer";

#[rustfmt::skip]
pub const CASES: &[Case] = &[
    Case {
        name: "seven-jobs",
        arguments: "job-rollout --var=watch=5s",
        jobs: &[
            ("good", &[SLOW]),
            ("hasty", &[HASTY]),
            ("single", &[SINGLE, SLOW]),
            ("early", &[("update {", "update {\n health_check = \"task_states\""), (ARGS, r#"["workload", "-start-delay", "8s"]"#)]),
            ("stubborn", &[BASH, RESTARTS, (ARGS, r#"["-c", "trap '' INT TERM; rehearse-agent workload & sleep 600"]"#)]),
            ("writer", &[BASH, RESTARTS, WRITES]),
            ("crash", &[BASH, RESTARTS, (ARGS, r#"["-c", "[ $NOMAD_META_rehearse_rollout ] || exec rehearse-agent workload; rehearse-agent workload -fail-after 7s; echo fatal: planted >&2; exit 1"]"#)]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("early", Outage, &["early.nomad.hcl:3"], &[]),
            Concern("hasty", LostRequests, &["hasty.nomad.hcl:5"], &["shutdown_delay"]),
            Pause("single"),
            Warning("stubborn", &["stubborn.nomad.hcl:27"], &["kill_timeout"]),
            Warning("writer", &["writer.nomad.hcl:5"], &["alloc/data/orders"]),
            Concern("crash", Crash, &["crash.nomad.hcl:3"], &["fatal: planted", "min_healthy_time"]),
        ],
    },
    Case {
        name: "well-made",
        arguments: "job-rollout --request=http://good/",
        jobs: &[("good", &[])],
        next: None,
        expected: Expected::Passes,
        found: &[],
    },
    // The job with the template is not rolled out, so that all its instances run when the other one moves.
    Case {
        name: "template-restarts-all",
        arguments: "job-rollout --aim=good",
        jobs: &[
            ("good", &[]),
            ("together", &[SLOW, (MORE, "template {\n destination = \"local/a\"\n splay = \"0s\"\n data = \"{{ range nomadService \\\"good\\\" }}{{ .Port }}{{ end }}\"\n }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("together", LostRequests, &["together.nomad.hcl:32"], &[])],
    },
    Case {
        name: LIVE,
        arguments: "job-rollout --request=http://web/orders",
        jobs: &[("web", &[])],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("web", WrongResponse, &[], &["HTTP 404"]),
            Warning("web", &["web.nomad.hcl:20"], &["/health"]),
        ],
    },
    Case {
        name: "no-shutdown-delay",
        arguments: "job-rollout --request=http://web/",
        jobs: &[("web", &[HASTY])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", LostRequests, &["web.nomad.hcl:5"], &["shutdown_delay"])],
    },
    Case {
        name: "short-shutdown-delay",
        arguments: "job-rollout --request=http://web/",
        jobs: &[("web", &[("\"2s\"", "\"1ms\"")])],
        next: None,
        expected: Expected::FailsIfCalm,
        found: &[Concern("web", LostRequests, &["web.nomad.hcl:7"], &["shutdown_delay"])],
    },
    Case {
        name: "all-at-once",
        arguments: "job-rollout",
        jobs: &[("web", &[SLOW, ("update {", "update {\n max_parallel = 2")])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", Outage, &["web.nomad.hcl:3"], &["max_parallel"])],
    },
    Case {
        name: "same-file",
        arguments: "job-rollout",
        jobs: &[("web", &[])],
        next: Some(&[]),
        expected: Expected::Fails,
        found: &[Reason("nothing was rolled out")],
    },
    Case {
        name: "reverted",
        arguments: "job-rollout",
        jobs: &[("web", &[("update {", "update {\n auto_revert = true")])],
        next: Some(&[GIVES_UP_SOON, ("update {", "update {\n auto_revert = true\n canary = 1\n auto_promote = true"), ("/health", "/none"), (MORE, "env { V = 2 }")]),
        expected: Expected::Fails,
        found: &[Concern("web", Unhealthy, &["next.hcl:25"], &["GET /none", "HTTP 404"])],
    },
    Case {
        name: "never-healthy",
        arguments: "job-rollout",
        jobs: &[
            ("broken", &[GIVES_UP_SOON, BASH, (ARGS, r#"["-c", "echo no such table >&2; exit 3"]"#)]),
            ("sick", &[GIVES_UP_SOON, RESTARTS, ("\"/health\"", "\"/none\"\n check_restart { limit = 1 }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("broken", Crash, &["broken.nomad.hcl:27"], &["no such table"]),
            Warning("sick", &["sick.nomad.hcl:23"], &["healthcheck"]),
        ],
    },
    Case {
        name: "never-ready",
        arguments: "job-start --servers=1 --nomad-var=nomad/jobs/waits:a=b",
        jobs: &[
            ("blocked", &[GIVES_UP_SOON, (MORE, "}\n task \"logs\" {\n lifecycle { hook = \"prestart\" }\n driver = \"raw_exec\"\n config {\n command = \"sleep\"\n args = [\"600\"]\n }")]),
            ("waits", &[GIVES_UP_SOON, (MORE, "template {\n destination = \"local/a\"\n data = \"{{ with nomadVar `nomad/jobs/wait` }}{{ .a }}{{ end }}\"\n }")]),
            ("slow", &[GIVES_UP_SOON, (ARGS, r#"["workload", "-start-delay", "90s"]"#)]),
            ("ends", &[GIVES_UP_SOON, BASH, (ARGS, r#"["-c", "true"]"#)]),
            ("lost", &[GIVES_UP_SOON, BASH, (ARGS, r#"["-c", "cat local/app.conf"]"#), (MORE, "template {\n destination = \"local/app.cfg\"\n data = \"a\"\n }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("blocked", Unhealthy, &["blocked.nomad.hcl:36"], &["`logs`"]),
            Concern("waits", Unhealthy, &["waits.nomad.hcl:36"], &["nomad/jobs/waits"]),
            Concern("slow", Unhealthy, &["slow.nomad.hcl:3"], &["healthy_deadline"]),
            Concern("ends", Crash, &["ends.nomad.hcl:32"], &[]),
            Concern("lost", Crash, &["lost.nomad.hcl:32"], &["`local/app.conf`"]),
        ],
    },
    Case {
        name: "never-started",
        arguments: "job-start --servers=1 --clients=1",
        jobs: &[
            ("invalid", &[(ARGS, "[\"workload\"]\n oom_score_adj = \"high\"")]),
            ("computed", &[SINGLE, (MORE, "template {\n destination = \"local/a\"\n data = <<E\n{{ with nomadVar `nomad/jobs/computed` }}{{ .a }}{{ end }}\n{{ with nomadVar (print `nodes/` (env `node.unique.name`)) }}{{ .a }}{{ end }}\nE\n }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("invalid", Unhealthy, &["invalid.nomad.hcl:31"], &["failed to parse config"]),
            Concern("computed", NotStarted, &["computed.nomad.hcl:36"], &["nodes/client-1"]),
        ],
    },
    Case {
        name: "wrong-checks",
        arguments: "job-start --servers=1",
        jobs: &[
            ("good", &[SINGLE]),
            ("port", &[SINGLE, GIVES_UP_SOON, (ARGS, r#"["workload", "-port", "8099"]"#)]),
            ("late", &[SINGLE, GIVES_UP_SOON, ("/health", "/wait/2s")]),
            ("rare", &[SINGLE, GIVES_UP_SOON, SLOW, ("interval = \"1s\"", "interval = \"60s\"")]),
            ("hurried", &[SINGLE, GIVES_UP_SOON, SLOW, ("time = \"1s\"", "time = \"11s\"")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("port", Unhealthy, &["port.nomad.hcl:14"], &[":8099"]),
            Concern("late", Unhealthy, &["late.nomad.hcl:24"], &["`timeout`"]),
            Concern("rare", Unhealthy, &["rare.nomad.hcl:23"], &["`interval`"]),
            Concern("hurried", Unhealthy, &["hurried.nomad.hcl:5"], &["min_healthy_time"]),
        ],
    },
    Case {
        name: "restarted-too-early",
        arguments: "job-start --servers=1",
        jobs: &[("web", &[SINGLE, GIVES_UP_SOON, RESTARTS, (ARGS, r#"["workload", "-start-delay", "8s"]"#), ("\"/health\"", "\"/health\"\n check_restart {\n limit = 2\n grace = \"1s\"\n }")])],
        next: None,
        expected: Expected::FailsIfCalm,
        found: &[Concern("web", Unhealthy, &["web.nomad.hcl:25"], &["check_restart", "`grace`"])],
    },
    // Nomad would apply both changes in place.
    Case {
        name: "new-check-path",
        arguments: "job-rollout --servers=1",
        jobs: &[("web", &[GIVES_UP_SOON])],
        next: Some(&[GIVES_UP_SOON, ("/health", "/none")]),
        expected: Expected::Fails,
        found: &[Concern("web", Unhealthy, &["next.hcl:22"], &["GET /none", "HTTP 404"])],
    },
    Case {
        name: "new-canary",
        arguments: "job-rollout --servers=1 --clients=1",
        jobs: &[("web", &[SINGLE, STATIC_PORT])],
        next: Some(&[SINGLE, STATIC_PORT, ("update {", "update {\n canary = 1\n auto_promote = true")]),
        expected: Expected::Fails,
        found: &[Concern("web", Unplaced, &["next.hcl:14", "next.hcl:3"], &["`static`", "`canary`"])],
    },
    // The healthy job keeps the run going until Nomad has rescheduled the others.
    Case {
        name: "rescheduled",
        arguments: "job-start --servers=1",
        jobs: &[
            ("good", &[SINGLE, ("time = \"1s\"", "time = \"15s\""), ("port \"http\" {}", "port \"http\" {}\n port \"udp\" {}")]),
            ("flag", &[RESCHEDULED, (ARGS, r#"["workload", "-verbose"]"#), (MORE, "template {\n destination = \"local/a\"\n data = \"{{ if false }}a{{ end }}\"\n }")]),
            ("script", &[SINGLE, RESCHEDULED, BASH, (ARGS, r#"["local/run.sh"]"#), (MORE, "template {\n destination = \"local/run.sh\"\n data = <<E\ntrue\ncd /$(printf 'long%.0s' {1..50})/end\nE\n }")]),
            ("led", &[SINGLE, GIVES_UP_SOON, RESCHEDULED, (MORE, "}\n task \"first\" {\n leader = true\n lifecycle { hook = \"poststart\" }\n driver = \"raw_exec\"\n config { command = \"true\" }")]),
            ("sidecar", &[SINGLE, RESCHEDULED, (MORE, "}\n task \"once\" {\n lifecycle {\n hook = \"poststart\"\n sidecar = true\n }\n driver = \"raw_exec\"\n config { command = \"true\" }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("flag", Crash, &["flag.nomad.hcl:36"], &["`-verbose`"]),
            Concern("script", Crash, &["script.nomad.hcl:42"], &["long/end: No such file or directory"]),
            Concern("led", Unhealthy, &["led.nomad.hcl:42"], &["`leader`"]),
            Concern("sidecar", Crash, &["sidecar.nomad.hcl:42"], &["`sidecar`"]),
        ],
    },
    Case {
        name: "wrong-reloads",
        arguments: "job-template --servers=1",
        jobs: &[
            ("signal", &[SINGLE, (MORE, RELOADS), ("# how", "change_mode = \"signal\"\n change_signal = \"SIGKILL\"\n }\n restart {\n delay = \"1s\"")]),
            ("script", &[SINGLE, (MORE, RELOADS), ("# how", "change_mode = \"script\"\n change_script { command = \"/no/reload\" }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("signal", Crash, &["signal.nomad.hcl:37"], &["change_signal"]),
            Concern("script", FailedReload, &["script.nomad.hcl:37"], &["change_script"]),
        ],
    },
    Case {
        name: "renamed-group",
        arguments: "job-rollout --servers=1",
        jobs: &[("web", &[])],
        next: Some(&[SLOW, ("group \"g\"", "group \"h\"")]),
        expected: Expected::Fails,
        found: &[Concern("web", Outage, &["next.hcl:5"], &["web.g"])],
    },
    Case {
        name: "one-instance",
        arguments: "job-rollout --servers=1 --request=http://web/",
        jobs: &[("web", &[SINGLE, SLOW])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", Outage, &["web.nomad.hcl:6"], &["`count`"])],
    },
    Case {
        name: "batch-cannot-start",
        arguments: "job-start --servers=1",
        jobs: &[("report", &[("update {\n    min_healthy_time = \"1s\"\n  }", "type = \"batch\""), ("/usr/local/bin/rehearse-agent", "local/none")])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("report", Unhealthy, &["report.nomad.hcl:27"], &["local/none"])],
    },
    Case {
        name: "stopped-wrongly",
        arguments: "job-rollout --servers=1 --request=http://killed/ --request=http://helped/",
        jobs: &[
            ("killed", &[("\"2s\"", "\"1ms\""), (MORE, "kill_signal = \"SIGKILL\"")]),
            ("helped", &[HASTY, (MORE, "service {\n name = \"own\"\n provider = \"nomad\"\n }\n }\n task \"helper\" {\n shutdown_delay = \"2s\"\n driver = \"raw_exec\"\n config {\n command = \"sleep\"\n args = [\"600\"]\n }")]),
        ],
        next: None,
        expected: Expected::Fails,
        found: &[
            Concern("killed", LostRequests, &["killed.nomad.hcl:32"], &["kill_signal"]),
            Concern("helped", LostRequests, &["helped.nomad.hcl:38"], &["shutdown_delay"]),
        ],
    },
    Case {
        name: "on-one-node",
        arguments: "client-loss",
        jobs: &[("web", &[(SPREAD, "constraint {\n value = \"client-1\"\n attribute = \"${node.unique.name}\"")])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", Outage, &["web.nomad.hcl:8"], &["`constraint`"])],
    },
    Case {
        name: "data-on-a-lost-client",
        arguments: "client-loss",
        jobs: &[("web", &[BASH, WRITES, ("\"1s\"", "\"6s\"")])],
        next: None,
        expected: Expected::Passes,
        found: &[Warning("web", &["web.nomad.hcl:5"], &["alloc/data/orders", "`client-"])],
    },
    Case {
        name: "host-volume",
        arguments: "node-drain",
        jobs: &[("web", &[SINGLE, VOLUME, MOUNT, ("raw_exec", "exec")])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", Outage, &["web.nomad.hcl:11"], &[])],
    },
    Case {
        name: "no-node-left",
        arguments: "job-rollout --clients=3",
        jobs: &[("web", &[GIVES_UP_SOON, ("count          = 2", "count = 3"), ("update {", "update {\n canary = 1\n auto_promote = true"), STATIC_PORT])],
        next: None,
        expected: Expected::Fails,
        found: &[Concern("web", Unplaced, &["web.nomad.hcl:10"], &["port collision"])],
    },
];

const STATIC_PORT: Change = ("port \"http\" {}", "port \"http\" { static = 8080 }");
const VOLUME: Change = (
    "network {",
    "volume \"data\" {\n type = \"host\"\n source = \"data\"\n }\n network {",
);
const MOUNT: Change = (
    MORE,
    "volume_mount {\n volume = \"data\"\n destination = \"/data\"\n }",
);

const RESCHEDULED: Change = (
    "network {",
    "restart { attempts = 0 }\n reschedule {\n delay = \"5s\"\n delay_function = \"constant\"\n unlimited = true\n }\n network {",
);
const RELOADS: &str = "template {\n destination = \"local/a\"\n splay = \"0s\"\n data = \"{{ nomadVarExists `nomad/jobs` }}\"\n # how\n }";
