//! Runs with known mistakes in their jobs, and what each must report.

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
    /// For each of these, the reason or one note must have all parts.
    pub lines: &'static [&'static [&'static str]],
}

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
        lines: &[
            &["`early.g[", "first responded", "early.nomad.hcl:3"],
            &["also: `hasty.g[", "lost requests: ", "`shutdown_delay", "hasty.nomad.hcl:5"],
            &["pause: `single` paused for"],
            &["warning: `stubborn.g[", "`kill_timeout`", "stubborn.nomad.hcl:27"],
            &["warning: `writer.g[", "`alloc/data/orders`", "writer.nomad.hcl:5"],
            &["exited with 1", "`fatal: planted`", "`min_healthy_time`, crash.nomad.hcl:3"],
        ],
    },
    Case {
        name: "well-made",
        arguments: "job-rollout --request=http://good/",
        jobs: &[("good", &[])],
        next: None,
        expected: Expected::Passes,
        lines: &[],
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
        lines: &[&["a template", "of `together.g` at once", "together.nomad.hcl:32"]],
    },
    Case {
        name: LIVE,
        arguments: "job-rollout --request=http://web/orders",
        jobs: &[("web", &[])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["HTTP 404"], &["warning: ", "`/health`", "web.nomad.hcl:20", "is green"]],
    },
    Case {
        name: "no-shutdown-delay",
        arguments: "job-rollout --request=http://web/",
        jobs: &[("web", &[HASTY])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["add `shutdown_delay", "web.nomad.hcl:5"]],
    },
    Case {
        name: "short-shutdown-delay",
        arguments: "job-rollout --request=http://web/",
        jobs: &[("web", &[("\"2s\"", "\"1ms\"")])],
        next: None,
        expected: Expected::FailsIfCalm,
        lines: &[&["raise its `shutdown_delay`", "web.nomad.hcl:7"]],
    },
    Case {
        name: "all-at-once",
        arguments: "job-rollout",
        jobs: &[("web", &[SLOW, ("update {", "update {\n max_parallel = 2")])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["stopped all instances of `web.g` at once", "web.nomad.hcl:3"]],
    },
    Case {
        name: "same-file",
        arguments: "job-rollout",
        jobs: &[("web", &[])],
        next: Some(&[]),
        expected: Expected::Fails,
        lines: &[&["nothing was rolled out"]],
    },
    Case {
        name: "reverted",
        arguments: "job-rollout",
        jobs: &[("web", &[("update {", "update {\n auto_revert = true")])],
        next: Some(&[GIVES_UP_SOON, ("update {", "update {\n auto_revert = true\n canary = 1\n auto_promote = true"), ("/health", "/none"), (MORE, "env { V = 2 }")]),
        expected: Expected::Fails,
        lines: &[&["fails its check `GET /none`", "HTTP 404", "next.hcl:25"]],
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
        lines: &[&["exited with 3", "`no such table`", "broken.nomad.hcl:27"], &["Nomad restarted", "sick.nomad.hcl:23", "healthcheck"]],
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
        lines: &[
            &["the prestart task `logs` has not ended", "blocked.nomad.hcl:36"],
            &["did you mean `nomad/jobs/waits`", "waits.nomad.hcl:36"],
            &["`healthy_deadline`", "slow.nomad.hcl:3"],
            &["must keep running in the foreground", "ends.nomad.hcl:32"],
            &["its output names `local/app.conf`", "lost.nomad.hcl:32"],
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
        lines: &[&["cannot start", "failed to parse config", "invalid.nomad.hcl:"], &["waits for the variable `nodes/client-1`", "computed.nomad.hcl:36"]],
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
        lines: &[&["the program listens on", ":8099", "port.nomad.hcl:14"], &["its `timeout`", "late.nomad.hcl:24"], &["`interval`", "rare.nomad.hcl:23"], &["`min_healthy_time`", "hurried.nomad.hcl:5"]],
    },
    Case {
        name: "restarted-too-early",
        arguments: "job-start --servers=1",
        jobs: &[("web", &[SINGLE, GIVES_UP_SOON, RESTARTS, (ARGS, r#"["workload", "-start-delay", "8s"]"#), ("\"/health\"", "\"/health\"\n check_restart {\n limit = 2\n grace = \"1s\"\n }")])],
        next: None,
        expected: Expected::FailsIfCalm,
        lines: &[&["`check_restart` ended `web.g[0]`", "raise `grace`", "web.nomad.hcl:25"]],
    },
    // Nomad would apply both changes in place.
    Case {
        name: "new-check-path",
        arguments: "job-rollout --servers=1",
        jobs: &[("web", &[GIVES_UP_SOON])],
        next: Some(&[GIVES_UP_SOON, ("/health", "/none")]),
        expected: Expected::Fails,
        lines: &[&["fails its check `GET /none`", "HTTP 404", "next.hcl:22"]],
    },
    Case {
        name: "new-canary",
        arguments: "job-rollout --servers=1 --clients=1",
        jobs: &[("web", &[SINGLE, STATIC_PORT])],
        next: Some(&[SINGLE, STATIC_PORT, ("update {", "update {\n canary = 1\n auto_promote = true")]),
        expected: Expected::Fails,
        lines: &[&["finds no node for another instance of `web.g`", "`static`, next.hcl:14", "`canary`, next.hcl:3"]],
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
        lines: &[&["its output names `-verbose`", "flag.nomad.hcl:36"], &["long/end: No such file or directory`", "script.nomad.hcl:42"], &["their `leader`", "led.nomad.hcl:42"], &["a `sidecar`", "sidecar.nomad.hcl:42"]],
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
        lines: &[&["`change_signal`", "signal.nomad.hcl:37"], &["`change_script`", "script.nomad.hcl:37"]],
    },
    Case {
        name: "renamed-group",
        arguments: "job-rollout --servers=1",
        jobs: &[("web", &[])],
        next: Some(&[SLOW, ("group \"g\"", "group \"h\"")]),
        expected: Expected::Fails,
        lines: &[&["has no group `web.g`", "next.hcl:5"]],
    },
    Case {
        name: "one-instance",
        arguments: "job-rollout --servers=1 --request=http://web/",
        jobs: &[("web", &[SINGLE, SLOW])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["has one instance", "web.nomad.hcl:6"]],
    },
    Case {
        name: "batch-cannot-start",
        arguments: "job-start --servers=1",
        jobs: &[("report", &[("update {\n    min_healthy_time = \"1s\"\n  }", "type = \"batch\""), ("/usr/local/bin/rehearse-agent", "local/none")])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["cannot start", "report.nomad.hcl:27"]],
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
        lines: &[&["`kill_signal`", "killed.nomad.hcl:32"], &["to its group", "helped.nomad.hcl:38"]],
    },
    Case {
        name: "on-one-node",
        arguments: "client-loss",
        jobs: &[("web", &[(SPREAD, "constraint {\n value = \"client-1\"\n attribute = \"${node.unique.name}\"")])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["were on one node", "`constraint`", "web.nomad.hcl:8"]],
    },
    Case {
        name: "data-on-a-lost-client",
        arguments: "client-loss",
        jobs: &[("web", &[BASH, WRITES, ("\"1s\"", "\"6s\"")])],
        next: None,
        expected: Expected::Passes,
        lines: &[&["warning: `web.g[", "they were only on `client-", "web.nomad.hcl:5"]],
    },
    Case {
        name: "host-volume",
        arguments: "node-drain",
        jobs: &[("web", &[SINGLE, VOLUME, MOUNT, ("raw_exec", "exec")])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["ran nowhere", "its host volume", "web.nomad.hcl:11"]],
    },
    Case {
        name: "no-node-left",
        arguments: "job-rollout --clients=3",
        jobs: &[("web", &[GIVES_UP_SOON, ("count          = 2", "count = 3"), ("update {", "update {\n canary = 1\n auto_promote = true"), STATIC_PORT])],
        next: None,
        expected: Expected::Fails,
        lines: &[&["finds no node for another instance of `web.g`", "web.nomad.hcl:10"]],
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
