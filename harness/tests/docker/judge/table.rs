//! The situations in which a word of the scenario language must not pass.

use super::Row::{Invariant, Measurement, Probe};
use super::{Engines, Situation};

const WHOAMI: &str = r#"submit { job = builtin.whoami-service }"#;
const WHOAMI_RUNS: &str = r#"expect "deployment" {
  job    = "whoami"
  within = "90s"
}"#;
const TALKS: &str = r#"submit { job = "talks.nomad.hcl" }"#;
const TALKS_RUNS: &str = r#"expect "deployment" {
  job    = "talks"
  within = "90s"
}"#;
const LOAD: &str = r#"start "load" {
  job  = "whoami"
  port = "http"
  rate = 10
}"#;
const WRITER: &str = r#"start "writer" { rate = 10 }"#;
const KILL_CLIENT: &str = r#"inject "kill" { on = all(client) }"#;
const PAUSE_CLIENT: &str = r#"inject "pause" { on = all(client) }"#;
const KILL_FOLLOWERS: &str = r#"inject "kill" { on = followers }"#;
const KILL_SERVERS: &str = r#"inject "kill" { on = all(server) }"#;
const LEADER: &str = r#"expect "leader" { within = "90s" }"#;
const VOTERS: &str = r#"expect "voters" { within = "90s" }"#;
const ONE_SECOND: &str = r#"hold { lasting = "1s" }"#;
const THREE_SECONDS: &str = r#"hold { lasting = "3s" }"#;

const ONE_SERVER: Situation = Situation {
    name: "",
    engines: Engines::Both,
    servers: 1,
    before: &[],
    breaking: &[],
    rows: &[],
};

const THREE_SERVERS: Situation = Situation {
    servers: 3,
    ..ONE_SERVER
};

pub(super) const SITUATIONS: &[Situation] = &[
    Situation {
        name: "the_client_dies",
        before: &[WHOAMI, WHOAMI_RUNS],
        breaking: &[KILL_CLIENT],
        rows: &[
            Probe("allocations", r#"job = "whoami", running = 3"#),
            Probe("same_allocations", r#"job = "whoami", running = 3"#),
            Probe("service", r#"job = "whoami", port = "http", instances = 3"#),
            Probe("registered", r#"service = "whoami", instances = 3"#),
            Probe("nodes", "ready = 1"),
            Probe("task_event", r#"job = "whoami", contains = "Started""#),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "a_named_client_dies",
        engines: Engines::NomadInGate,
        before: &[TALKS, TALKS_RUNS],
        breaking: &[KILL_CLIENT],
        rows: &[
            Probe("settled", r#"job = "talks""#),
            Probe("node", r#"on = "client-1""#),
            Probe("placement", r#"job = "talks", on = "client-1""#),
            Probe(
                "client_tasks",
                r#"job = "talks", on = "client-1", running = 1"#,
            ),
            Probe(
                "log",
                r#"on = "client-1", contains = "registration complete""#,
            ),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "the_client_of_a_canary_dies",
        before: &[
            "submit { job = builtin.canary }",
            "expect \"deployment\" {\njob = \"canary\"\nwithin = \"90s\"\n}",
            "submit {\njob = builtin.canary\nvariables = { version = \"2\" }\n}",
        ],
        breaking: &[KILL_CLIENT],
        rows: &[Probe("canaries", r#"job = "canary", healthy = 1"#)],
        ..ONE_SERVER
    },
    Situation {
        name: "the_job_is_stopped",
        before: &[TALKS, TALKS_RUNS],
        breaking: &[r#"stop_job { job = "talks" }"#],
        rows: &[
            Probe("deployment", r#"job = "talks""#),
            Probe("version", r#"job = "talks", number = 0"#),
            Probe("allocations", r#"job = "talks", running = 1"#),
            Probe("same_allocations", r#"job = "talks", running = 1"#),
            Probe("task_output", r#"job = "talks", contains = "hello""#),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "the_task_is_killed",
        before: &[TALKS, TALKS_RUNS],
        breaking: &["signal {\njob = \"talks\"\nsignal = \"SIGKILL\"\n}"],
        rows: &[
            Probe("failed_allocations", r#"job = "talks", count = 0"#),
            Probe("allocations", r#"job = "talks", running = 1"#),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "a_second_batch_finds_no_node",
        before: &[
            "submit { job = builtin.parameterized }",
            "dispatch {\njob = \"parameterized\"\nmeta = { who = \"first\" }\n}",
        ],
        breaking: &[
            r#"inject "ineligible" { on = all(client) }"#,
            "dispatch {\njob = \"parameterized\"\nmeta = { who = \"second\" }\n}",
        ],
        rows: &[Probe(
            "completed",
            r#"job = "parameterized", allocations = 1"#,
        )],
        ..ONE_SERVER
    },
    Situation {
        name: "the_drain_is_undone",
        before: &["drain { on = all(client) }"],
        breaking: &[r#"heal "drain" {}"#],
        rows: &[Probe("drained", "nodes = 1")],
        ..ONE_SERVER
    },
    Situation {
        name: "the_followers_die",
        breaking: &[KILL_FOLLOWERS],
        rows: &[
            Probe("leader", ""),
            Probe("voters", "healthy = 3"),
            Probe("members", "alive = 3"),
        ],
        ..THREE_SERVERS
    },
    Situation {
        name: "a_follower_is_cut_off",
        // Simulated agents do not report their last contact with the leader.
        engines: Engines::Nomad,
        breaking: &[r#"inject "isolate" { on = follower }"#],
        rows: &[Probe("voters", "healthy = 3")],
        ..THREE_SERVERS
    },
    Situation {
        name: "the_followers_come_back",
        before: &[KILL_FOLLOWERS],
        breaking: &[r#"heal "kill" {}"#, VOTERS],
        rows: &[Probe("no_leader", "")],
        ..THREE_SERVERS
    },
    Situation {
        name: "the_only_upgraded_server_dies",
        before: &["upgrade { on = follower }", VOTERS],
        breaking: &[r#"inject "kill" { on = last }"#],
        rows: &[Probe("versions", "different = 2")],
        ..THREE_SERVERS
    },
    Situation {
        name: "most_consul_servers_die",
        engines: Engines::Nomad,
        breaking: &[r#"inject "kill" { on = consul_majority }"#],
        rows: &[Probe("consul_leader", "")],
        ..THREE_SERVERS
    },
    Situation {
        name: "the_client_of_a_consul_service_dies",
        engines: Engines::Nomad,
        before: &["submit { job = builtin.whoami-consul }", WHOAMI_RUNS],
        breaking: &[KILL_CLIENT],
        rows: &[Probe("consul_services", r#"job = "whoami""#)],
        ..ONE_SERVER
    },
    Situation {
        name: "the_server_dies_and_stays_dead",
        before: &[WRITER, r#"start "leader_watch" {}"#, ONE_SECOND],
        breaking: &[KILL_SERVERS, THREE_SECONDS],
        rows: &[
            Invariant("writer"),
            Invariant("leader_watch"),
            Measurement("leaderless_ms", r#"at_most = "2s""#),
            Measurement("write_gap_ms", r#"at_most = "2s""#),
            Measurement("writes_failed", "at_most = 0"),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "there_is_no_majority_from_the_start",
        breaking: &[
            KILL_FOLLOWERS,
            r#"expect "no_leader" { within = "90s" }"#,
            r#"start "writer" { rate = 1 }"#,
            r#"start "term_watch" {}"#,
            THREE_SECONDS,
        ],
        rows: &[
            Measurement("writes_acknowledged", "at_least = 1"),
            Measurement("write_gap_ms", r#"at_most = "2s""#),
            Measurement("write_ms_p50", "at_most = 300"),
            Measurement("write_ms_p99", "at_most = 300"),
            Measurement("terms_led", "at_least = 1"),
        ],
        ..THREE_SERVERS
    },
    Situation {
        name: "no_server_tells_its_term",
        breaking: &[KILL_SERVERS, r#"start "term_watch" {}"#, ONE_SECOND],
        rows: &[Invariant("term_watch")],
        ..ONE_SERVER
    },
    Situation {
        name: "the_leader_dies",
        before: &[r#"start "leader_watch" {}"#],
        breaking: &[r#"inject "kill" { on = leader }"#, LEADER],
        rows: &[Measurement("leader_changes", "at_most = 0")],
        ..THREE_SERVERS
    },
    Situation {
        name: "an_added_server_takes_over",
        engines: Engines::Nomad,
        before: &[r#"start "term_watch" {}"#, "add_server {}", VOTERS],
        breaking: &[
            r#"transfer_leadership { to = "server-4" }"#,
            LEADER,
            THREE_SECONDS,
        ],
        rows: &[Measurement("terms_led", "at_most = 1")],
        ..THREE_SERVERS
    },
    Situation {
        name: "the_client_hangs_and_stays_so",
        before: &[WHOAMI, WHOAMI_RUNS, LOAD, ONE_SECOND],
        breaking: &[PAUSE_CLIENT, THREE_SECONDS],
        rows: &[
            Invariant("load"),
            Measurement("requests_lost", "at_most = 0"),
            Measurement("service_gap_ms", r#"at_most = "2s""#),
            Measurement("request_ms_p99", "at_most = 1500"),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "the_client_hangs_from_the_start",
        before: &[WHOAMI, WHOAMI_RUNS],
        breaking: &[PAUSE_CLIENT, LOAD, THREE_SECONDS],
        rows: &[
            Measurement("requests_answered", "at_least = 1"),
            Measurement("request_ms_p50", "at_most = 1500"),
        ],
        ..ONE_SERVER
    },
    Situation {
        name: "a_hanging_instance_is_stopped",
        before: &[WHOAMI, WHOAMI_RUNS, LOAD],
        breaking: &[
            "signal {\njob = \"whoami\"\nsignal = \"SIGSTOP\"\n}",
            ONE_SECOND,
            r#"stop_job { job = "whoami" }"#,
            THREE_SECONDS,
        ],
        rows: &[Measurement("requests_lost", "at_most = 0")],
        ..ONE_SERVER
    },
    Situation {
        name: "a_rollout_is_followed_by_a_forced_drain",
        before: &[
            "submit { job = builtin.whoami }",
            WHOAMI_RUNS,
            r#"start "rollout_watch" { job = "whoami" }"#,
        ],
        breaking: &[
            "submit { job = builtin.whoami-v2 }",
            WHOAMI_RUNS,
            "drain {\non = all(client)\nforce = true\n}",
            "expect \"drained\" {\nnodes = 1\nwithin = \"90s\"\n}",
        ],
        rows: &[
            Invariant("rollout_watch"),
            Measurement("healthy_least", "at_least = 2"),
            Measurement("replacing_most", "at_most = 0"),
        ],
        ..ONE_SERVER
    },
];
