//! `job test --since` runs the deployment that a merge will cause.

use super::assert_line;
use super::folders::{NO_RESTART, add};
use super::mistakes::{ARGS, Change, HASTY, MORE, SINGLE};
use super::results::{SIMULATED, UPDATE, commit, job_test, template};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    only_the_new_version_is_judged_by_how_it_stops: [Agents, Variant],
    on_nomad_itself_only_the_new_version_is_judged_by_how_it_stops: [Docker, Nomad, Nightly],
    each_changed_job_gets_the_runs_that_its_change_needs: [Agents],
    a_check_that_keeps_failing_is_named_before_its_deadline: [Agents, Variant],
    nomad_itself_runs_poststop_tasks_and_dispatches_only_in_a_closed_network: [Docker, Nomad, Nightly],
}

/// The replacements that make one version of a job.
type Version<'v> = &'v [(&'v str, &'v str)];

const ZERO: Change = ("count          = 2", "count = 0");
const CHANGED: Change = (MORE, "env { A = 1 }");
const FOREIGN: Change = (
    "update {",
    "constraint {\n attribute = \"${attr.kernel.name}\"\n value = \"windows\"\n }\n update {",
);

/// Returns another task for the group, with this script.
fn task(name: &str, program: &str, script: &str, more: &str) -> String {
    format!(
        "task \"{name}\" {{\n driver = \"raw_exec\"\n {more}\n config {{\n command = \"{program}\"\n \
         args = [\"-c\", \"{script}\"]\n }}\n }}\n task \"t\" {{"
    )
}

async fn only_the_new_version_is_judged_by_how_it_stops() {
    judge_stops(&Sandbox::without_docker().await, &SIMULATED).await;
}

async fn on_nomad_itself_only_the_new_version_is_judged_by_how_it_stops() {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    judge_stops(&Sandbox::new().await, &["--engine=binary", &binary]).await;
}

async fn judge_stops(sandbox: &Sandbox, engine: &[&str]) {
    let canary = ("update {", "update {\n canary = 1\n auto_promote = true");
    #[rustfmt::skip]
    let jobs: [(&str, Version<'_>, Version<'_>); 4] = [
        ("breaks", &[], &[HASTY]),
        ("canary", &[SINGLE, canary], &[SINGLE, canary, HASTY]),
        ("known", &[HASTY], &[HASTY, CHANGED]),
        ("mends", &[HASTY], &[]),
    ];
    for (name, old, _) in jobs {
        add(sandbox, name, old);
    }
    commit(sandbox);
    for (name, _, new) in jobs {
        add(sandbox, name, new);
    }

    let options = [
        "--since=HEAD",
        "--accept=known:lost-requests",
        "--var=requests=100",
        "--verbose",
    ];
    let (code, text) = job_test(sandbox, &[engine, &options].concat()).await;
    assert_eq!(code, 30, "{text}");
    for line in [
        &[
            "failed: ",
            "`breaks.g[",
            "add `shutdown_delay",
            "(jobs/breaks.nomad:5)",
        ][..],
        &["failed: ", "`canary.g[0]`", "add `shutdown_delay"],
        &["accepted: `known:lost-requests`"],
        &["mends ", "passed", "start, rollout, stop"],
        &["warning: the old version of `mends.g` loses requests when it stops"],
        &["\"breaks:lost-requests\","],
        &["jobs: 2 passed, 2 failed, 0 not tested"],
    ] {
        assert_line(&text, line);
    }
    assert!(!text.contains("HEAD:jobs"), "{text}");
}

async fn each_changed_job_gets_the_runs_that_its_change_needs() {
    let sandbox = Sandbox::without_docker().await;
    // The first stand-in would get the ports of the group.
    let last = "lifecycle {\n hook = \"poststart\"\n }";
    let stand_in = task("side", "/no/such/program", "a", last);
    let beside = ("task \"t\" {", stand_in.as_str());
    let reads = |key: &str| {
        let data = format!(
            "key: {{{{ with nomadVar `nomad/jobs/key` }}}}{{{{ .{key} }}}}{{{{ end }}}}\\n"
        );
        template(&data).replace("change_mode = \"noop\"", "splay = \"0s\"")
    };
    let (old_key, new_key) = (reads("password"), reads("pasword"));
    let keeps_key = format!("{old_key}\n env {{ A = 1 }}");
    let late = |script| task("migrate", "bash", script, last);
    let (old_late, new_late) = (late("true"), late("sleep 900; exit 4"));
    #[rustfmt::skip]
    let jobs: [(&str, Version<'_>, Version<'_>); 7] = [
        ("late", &[SINGLE, (beside.0, &old_late)], &[SINGLE, (beside.0, &new_late)]),
        ("beside", &[SINGLE, beside], &[SINGLE, beside, CHANGED]),
        ("added", &[SINGLE], &[SINGLE, FOREIGN]),
        ("key", &[SINGLE, (MORE, &old_key)], &[SINGLE, (MORE, &new_key)]),
        ("same-key", &[SINGLE, (MORE, &old_key)], &[SINGLE, (MORE, &keeps_key)]),
        ("up", &[ZERO], &[SINGLE]),
        ("down", &[], &[ZERO]),
    ];
    for (name, old, _) in jobs {
        add(&sandbox, name, old);
    }
    commit(&sandbox);
    for (name, _, new) in jobs {
        add(&sandbox, name, new);
    }

    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--since=HEAD"]].concat()).await;
    assert_eq!(code, 31, "{text}");
    for line in [
        &["not tested: `beside`"][..],
        &["::warning file=jobs/late.nomad", "its exit code is unknown"],
        &[
            "::warning file=jobs/added.nomad",
            "the change assumes",
            "--fact attr.kernel.name=windows",
        ],
        &[
            "::warning file=jobs/key.nomad",
            "the change assumes that the Nomad variable",
        ],
        &["key ", "passed", "start, rollout, stop, template"],
        &["same-key ", "passed", "start, rollout, stop  "],
        &["down ", "passed", "start, rollout  "],
        &["jobs: 6 passed, 0 failed, 1 not tested"],
    ] {
        assert_line(&text, line);
    }
}

async fn a_check_that_keeps_failing_is_named_before_its_deadline() {
    let sandbox = Sandbox::without_docker().await;
    let deadline = (
        "update {",
        "update {\n healthy_deadline = \"20s\"\n progress_deadline = \"21s\"",
    );
    // Without a deployment, Nomad never calls an instance unhealthy.
    let system = (
        "update {",
        "type = \"system\"\n update {\n max_parallel = 0",
    );
    let no_spread = (
        "spread {\n      attribute = \"${node.unique.id}\"\n    }",
        "",
    );
    let wrong_path = ("/health", "/helth");
    let slow = (ARGS, r#"["workload", "-start-delay", "11s"]"#);
    let silent = (ARGS, r#"["workload", "-start-delay", "900s"]"#);
    let system_job = [SINGLE, deadline, system, no_spread];
    add(&sandbox, "service", &[SINGLE, deadline]);
    add(&sandbox, "system", &system_job);
    add(&sandbox, "silent", &[SINGLE, deadline]);
    commit(&sandbox);
    add(&sandbox, "service", &[SINGLE, deadline, wrong_path]);
    add(&sandbox, "silent", &[SINGLE, deadline, silent]);
    add(
        &sandbox,
        "system",
        &[&system_job[..], &[slow, wrong_path]].concat(),
    );

    // Instances are inspected by this machine's clock, so the deadline must pass by that, too.
    let options = [
        "--engine=simulator",
        "--job-network=open",
        "--var=requests=10",
        "--since=HEAD",
    ];
    let (code, text) = job_test(&sandbox, &options).await;
    assert_eq!(code, 30, "{text}");
    for line in [
        &["waiting for `service.", "`GET /helth`", "HTTP 404"][..],
        &["waiting for `system.", "`GET /helth`", "HTTP 404"],
        &["waiting for `silent.", "`GET /health`", "cannot connect"],
        &["failed: ", "`GET /helth`", "service.nomad:22"],
        &["failed: ", "`GET /helth`", "system.nomad:22"],
        &["jobs: 0 passed, 3 failed"],
    ] {
        assert_line(&text, line);
    }
}

async fn nomad_itself_runs_poststop_tasks_and_dispatches_only_in_a_closed_network() {
    let sandbox = Sandbox::new().await;
    let poststop = |script| task("clean", "bash", script, "lifecycle { hook = \"poststop\" }");
    let (works, fails) = (poststop("true"), poststop("exit 3"));
    let version = |name, task: &str| {
        add(
            &sandbox,
            name,
            &[SINGLE, NO_RESTART, ("task \"t\" {", task)],
        )
    };
    let parameterized = |name, parameters: &str, program| {
        let kind = format!("type = \"batch\"\n parameterized {{\n {parameters}\n }}");
        let changes = [
            SINGLE,
            (UPDATE, &kind),
            ("/usr/local/bin/rehearse-agent", program),
        ];
        add(&sandbox, name, &changes);
    };
    version("breaks", &works);
    version("mends", &fails);
    commit(&sandbox);
    version("breaks", &fails);
    version("mends", &works);
    parameterized("plain", "", "true");
    parameterized("asks", "payload = \"required\"", "true");
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let nomad = ["--engine=binary", &binary, "--since=HEAD"];
    let (code, text) = job_test(&sandbox, &nomad).await;
    assert_eq!(code, 30, "{text}");
    for line in [
        &["failed: ", "task `clean` of `breaks.g[0]` exited with 3"][..],
        &["mends ", "passed"],
        &["plain ", "passed"],
        &["not tested: ", "`asks`", "only registered"],
    ] {
        assert_line(&text, line);
    }

    let open = [
        "--job-network=open",
        "--skip-job=breaks",
        "--skip-job=mends",
    ];
    let (code, text) = job_test(&sandbox, &[&nomad[..], &open].concat()).await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["not tested: ", "`plain`", "only registered"]);
}
