//! `job test`: a job passes, fails, or is not tested, also with `--since`.

use super::assert_line;
use super::folders::{NO_RESTART, add, write};
use super::mistakes::{ARGS, BASH, Change, MORE, SINGLE};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    only_a_job_whose_programs_have_run_passes: [Agents],
    an_old_defect_counts_until_it_is_accepted: [Agents, Variant],
    an_accepted_job_fails_only_if_it_gets_less_far: [Agents, Variant],
    a_rejected_file_gets_its_result_without_a_cluster: [],
    only_a_substitute_that_the_old_version_lacked_excuses_a_change: [Agents],
    stand_ins_alone_are_only_started: [Agents],
    only_a_new_entry_accepts_that_a_job_no_longer_starts: [Agents],
    many_jobs_are_tested_in_batches: [Agents, Variant],
    an_old_version_that_crashes_after_its_check_does_not_fail_its_fix: [Agents, Nightly],
    a_distant_deadline_does_not_hold_up_the_other_jobs: [Agents, Nightly],
    processes_are_refused_if_the_network_must_be_closed: [Agents],
    a_dead_job_ends_its_own_wait: [Agents],
    nomad_itself_writes_the_templates_of_a_stand_in: [Docker, Nomad, Nightly],
    nomad_itself_need_not_call_a_group_without_updates_healthy: [Docker, Nomad, Nightly],
    var_and_var_file_set_the_variables_of_jobs: [Agents],
    on_nomad_itself_any_file_beside_an_empty_volume_is_lost_data: [Docker, Nomad, Nightly],
}

pub(super) const STAND_IN: Change = ("/usr/local/bin/rehearse-agent", "/no/such/program");
pub(super) const UPDATE: &str = "update {\n    min_healthy_time = \"1s\"\n  }";
/// It starts only if its template has written something.
const NEEDS_FILE: Change = (
    ARGS,
    r#"["-c", "grep -q '^real' local/a && exec rehearse-agent workload; echo bad file >&2; exit 1"]"#,
);
pub(super) const SIMULATED: [&str; 3] =
    ["--engine=simulator", "--time-scale=5", "--var=requests=10"];

/// Returns the exit code and all output.
pub(super) async fn job_test(sandbox: &Sandbox, options: &[&str]) -> (i32, String) {
    let mut command = sandbox.rehearse();
    command
        .args(["job", "test", "jobs", "--servers=1", "--clients=1"])
        .args(options)
        .current_dir(sandbox.folder.path())
        .env("GITHUB_ACTIONS", "true")
        .env_remove("GITHUB_WORKSPACE");
    let (code, out, err) = sandbox.texts(command).await;
    (code, out + &err)
}

async fn on_nomad(sandbox: &Sandbox) -> (i32, String) {
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    job_test(sandbox, &["--engine=binary", &binary]).await
}

pub(super) fn commit(sandbox: &Sandbox) {
    shell(
        sandbox,
        "git init -q && git add jobs && git -c user.name=a -c user.email=a@b commit -qm jobs",
    );
}

fn shell(sandbox: &Sandbox, script: &str) {
    let mut shell = std::process::Command::new("sh");
    shell
        .args(["-c", script])
        .current_dir(sandbox.folder.path());
    assert!(shell.status().unwrap().success());
}

/// Saves the block that a result has printed.
fn accept_findings(sandbox: &Sandbox, text: &str) {
    let lines = text.lines().skip_while(|line| *line != "job {");
    let block = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
    assert!(!block.is_empty(), "{text}");
    std::fs::write(sandbox.folder.path().join("rehearse.hcl"), block.join("\n")).unwrap();
}

pub(super) fn template(data: &str) -> String {
    format!(
        "template {{\n destination = \"local/a\"\n change_mode = \"noop\"\n data = \"{data}\"\n }}"
    )
}

async fn only_a_job_whose_programs_have_run_passes() {
    let sandbox = Sandbox::without_docker().await;
    let secret = template("{{ with nomadVar `nomad/jobs/tls` }}{{ .key }}{{ end }}");
    let disabled = "type = \"batch\"\n periodic {\n crons = [\"@daily\"]\n enabled = false\n }";
    add(&sandbox, "good", &[SINGLE]);
    add(&sandbox, "private", &[SINGLE, STAND_IN]);
    add(&sandbox, "purge", &[SINGLE, (UPDATE, disabled)]);
    add(
        &sandbox,
        "tls",
        &[SINGLE, NO_RESTART, BASH, NEEDS_FILE, (MORE, &secret)],
    );
    let (code, text) = job_test(&sandbox, &SIMULATED).await;
    assert_eq!(code, 31, "{text}");
    for line in [
        &["good ", "passed", "start, rollout, restart"][..],
        &["private ", "not tested", "start  ", "with 1 stand-in"],
        &["not tested: ", "`purge`", "only registered"],
        &["not tested: ", "`tls.g[0]` exited with 1", "bad file"],
        &["possible cause: ", "--nomad-var nomad/jobs/tls:KEY=VALUE"],
        &["::warning file=jobs/tls.nomad"],
        &["\"private:stand-in\","],
        &["\"purge:unfinished\","],
        &["\"tls:not-started\","],
        &["rerun: ", "rehearse job test jobs "],
        &["jobs: 1 passed, 0 failed, 3 not tested"],
    ] {
        assert_line(&text, line);
    }
    assert!(
        !text.contains("::error") && !text.contains("internet"),
        "{text}"
    );

    let settings = "job {\n test {\n skip_job = [\"good\", \"private\", \"purge\"]\n }\n}\n";
    std::fs::write(sandbox.folder.path().join("rehearse.hcl"), settings).unwrap();
    let supplied = [&SIMULATED[..], &["--nomad-var=nomad/jobs/tls:key=real"]].concat();
    let (code, text) = job_test(&sandbox, &supplied).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["jobs: 1 passed, 0 failed, 0 not tested"]);
}

async fn an_old_defect_counts_until_it_is_accepted() {
    let sandbox = Sandbox::without_docker().await;
    let upstream = template("{{ range nomadService \\\"backend\\\" }}real{{ end }}");
    // The simulated agent renews a template only while its task runs.
    let lingers = ("echo bad", "sleep 0.5; echo bad");
    let retries = (
        "network {",
        "restart {\n delay = \"1s\"\n attempts = 50\n }\n network {",
    );
    let broken = [SINGLE, NO_RESTART, BASH, (ARGS, r#"["-c", "exit 7"]"#)];
    add(&sandbox, "backend", &[SINGLE]);
    add(
        &sandbox,
        "front",
        &[
            SINGLE,
            retries,
            BASH,
            NEEDS_FILE,
            lingers,
            (MORE, &upstream),
        ],
    );
    add(&sandbox, "broken", &broken);
    commit(&sandbox);
    let since = [&SIMULATED[..], &["--since=HEAD"]].concat();

    add(
        &sandbox,
        "broken",
        &[&broken[..], &[("exit 7", "true; exit 7")]].concat(),
    );
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 30, "{text}");
    assert!(text.starts_with("failed: `broken`"), "{text}");
    assert_line(&text, &["::error file=jobs/broken.nomad", "exited with 7"]);

    accept_findings(&sandbox, &text);
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 0, "{text}");
    assert!(text.starts_with("accepted: `broken`"), "{text}");
    assert!(
        !text.contains("::error") && !text.contains("front"),
        "{text}"
    );

    // The entry must not keep the version that mends it from running.
    add(&sandbox, "broken", &[SINGLE]);
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["broken ", "passed", "stop"]);

    add(&sandbox, "broken", &broken);
    std::fs::remove_file(sandbox.folder.path().join("jobs/backend.nomad")).unwrap();
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["deleted: backend"]);
    assert_line(&text, &["::error file=jobs/front.nomad"]);
    assert_line(&text, &["jobs: 0 passed, 1 failed, 0 not tested"]);
}

async fn an_accepted_job_fails_only_if_it_gets_less_far() {
    let sandbox = Sandbox::without_docker().await;
    let once = ("spread {", "reschedule { attempts = 0 }\n spread {");
    let write_version = |ending: &str| {
        for (job, kind) in [
            ("web", &[][..]),
            ("batch", &[(UPDATE, "type = \"batch\""), once]),
        ] {
            let secret =
                format!("{{{{ with nomadVar `nomad/jobs/{job}` }}}}{{{{ .key }}}}{{{{ end }}}}");
            let block = template(&format!("{secret}{ending}"));
            let changes = [SINGLE, NO_RESTART, BASH, NEEDS_FILE, (MORE, &block)];
            add(&sandbox, job, &[&changes[..], kind].concat());
        }
    };
    write_version("");
    commit(&sandbox);
    let since = [&SIMULATED[..], &["--since=HEAD"]].concat();

    write_version(" debug");
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["web ", "not tested", "as far as `started`"]);
    assert_line(&text, &["possible cause: ", "--nomad-var nomad/jobs/web:"]);

    accept_findings(&sandbox, &text);
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["jobs: 0 passed, 2 accepted"]);

    write_version("{{ parseJSON `no JSON` }}");
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["::error file=jobs/web.nomad,line="]);
    assert_line(&text, &["before the change: it got as far as `started`"]);
    assert_line(&text, &["jobs: 0 passed, 2 failed"]);
    assert!(!text.contains("accept = ["), "{text}");
}

async fn only_a_new_entry_accepts_that_a_job_no_longer_starts() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "web", &[SINGLE, NO_RESTART]);
    commit(&sandbox);
    let secret = template("{{ with nomadVar `nomad/jobs/web` }}{{ .key }}{{ end }}");
    add(
        &sandbox,
        "web",
        &[SINGLE, NO_RESTART, BASH, NEEDS_FILE, (MORE, &secret)],
    );
    let since = [&SIMULATED[..], &["--since=HEAD"]].concat();

    let (code, text) = job_test(
        &sandbox,
        &[&since[..], &["--accept=web:not-started"]].concat(),
    )
    .await;
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &["as far as `healthy`, so `web:not-started` counts only if"],
    );

    let settings = "accept = [\"web:not-started\"]";
    std::fs::write(sandbox.folder.path().join("rehearse.hcl"), settings).unwrap();
    shell(&sandbox, "git add rehearse.hcl");
    let (code, text) = job_test(&sandbox, &since).await;
    assert_eq!(code, 0, "{text}");
}

async fn many_jobs_are_tested_in_batches() {
    let sandbox = Sandbox::without_docker().await;
    // No machine has room for two of them.
    let large = (MORE, "resources { memory = 1000000 }");
    add(
        &sandbox,
        "broken",
        &[
            SINGLE,
            large,
            NO_RESTART,
            BASH,
            (ARGS, r#"["-c", "exit 7"]"#),
        ],
    );
    add(&sandbox, "good", &[SINGLE, large]);
    let (code, text) = job_test(&sandbox, &SIMULATED).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["in 2 batches"]);
    assert_line(&text, &["good ", "passed", "start, rollout, restart"]);
    assert_line(&text, &["jobs: 1 passed, 1 failed, 0 not tested"]);
}

async fn a_rejected_file_gets_its_result_without_a_cluster() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "web", &[("count ", "cuont ")]);
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--format=json"]].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["::error file=jobs/web.nomad,line=6::", "cuont"]);
    assert_line(&text, &["\"result\": \"failed\""]);
    let read = |name| {
        std::fs::read_to_string(sandbox.folder.path().join("target/rehearsals").join(name)).unwrap()
    };
    assert_line(&read("junit.xml"), &["name=\"web\"", "<failure"]);
    assert_line(&read("summary.md"), &["| web | failed | check |"]);
    assert_eq!(read("results.json").trim(), "[]");

    let (code, text) = job_test(
        &sandbox,
        &[&SIMULATED[..], &["--accept=web:invalid"]].concat(),
    )
    .await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["accepted: `web:invalid`", "cuont"]);
    assert_line(&text, &["jobs: 0 passed, 1 accepted"]);
    assert_line(&read("junit.xml"), &["name=\"web\"", "<skipped"]);
}

async fn only_a_substitute_that_the_old_version_lacked_excuses_a_change() {
    let sandbox = Sandbox::without_docker().await;
    let version = |job: &str, items: &str, program: Change| {
        let secret = template(&format!(
            "{{{{ with nomadVar `nomad/jobs/{job}` }}}}{items}{{{{ end }}}}"
        ));
        let unset = ("job \"", "variable \"unset\" {}\njob \"");
        add(
            &sandbox,
            job,
            &[SINGLE, NO_RESTART, BASH, program, (MORE, &secret), unset],
        );
    };
    for job in ["more", "same"] {
        version(
            job,
            "{{ .user }}",
            (ARGS, r#"["-c", "exec rehearse-agent workload"]"#),
        );
    }
    commit(&sandbox);
    version("more", "{{ .user }}{{ .key }}", NEEDS_FILE);
    version("same", "{{ .user }}", NEEDS_FILE);
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--since=HEAD"]].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert!(text.starts_with("failed: `same` ("), "{text}");
    assert_line(&text, &["more ", "not tested"]);
    assert_line(&text, &["possible cause: ", "--nomad-var nomad/jobs/more:"]);
}

async fn stand_ins_alone_are_only_started() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "web", &[SINGLE, STAND_IN]);
    let (code, text) = job_test(&sandbox, &SIMULATED).await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["not tested: ", "/no/such/program"]);
    assert!(!text.contains("rollout"), "{text}");

    commit(&sandbox);
    add(&sandbox, "web", &[SINGLE, STAND_IN, ("workload", "two")]);
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--since=HEAD"]].concat()).await;
    assert_eq!(code, 31, "{text}");
    assert_line(&text, &["web ", "not tested", "start  "]);
    assert!(!text.contains("rollout"), "{text}");
}

async fn an_old_version_that_crashes_after_its_check_does_not_fail_its_fix() {
    let sandbox = Sandbox::without_docker().await;
    let usual = ("time = \"1s\"", "time = \"10s\"");
    add(
        &sandbox,
        "web",
        &[usual, (ARGS, r#"["workload", "-fail-after", "6s"]"#)],
    );
    commit(&sandbox);
    add(&sandbox, "web", &[usual]);
    let (code, text) = job_test(&sandbox, &["--engine=simulator", "--since=HEAD"]).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["the old version of `web` does not start"]);
}

async fn a_distant_deadline_does_not_hold_up_the_other_jobs() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "good", &[SINGLE]);
    add(&sandbox, "sick", &[SINGLE, ("/health", "/none")]);
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--verbose"]].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["good ", "passed", "start, rollout, restart"]);
    let position = |part: &str| text.find(part).expect(&text);
    assert!(
        position("job-rollout of good") < position("`job-start` failed"),
        "{text}"
    );
}

async fn processes_are_refused_if_the_network_must_be_closed() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "web", &[]);
    let (code, text) = job_test(
        &sandbox,
        &[
            "--engine=simulator",
            "--target=process",
            "--job-network=closed",
        ],
    )
    .await;
    assert_eq!(code, 2, "{text}");
    assert_line(&text, &["--job-network open"]);
}

async fn a_dead_job_ends_its_own_wait() {
    let sandbox = Sandbox::without_docker().await;
    for (name, script) in [("dead", "exit 1"), ("slow", "sleep 2")] {
        let config = format!("config {{\n command = \"bash\"\n args = [\"-c\", \"{script}\"]\n }}");
        let once = "restart { attempts = 0 }\n reschedule { attempts = 0 }";
        let group = format!(
            "group \"g\" {{\n {once}\n task \"t\" {{\n driver = \"raw_exec\"\n {config}\n }}\n }}"
        );
        let text = format!("job \"{name}\" {{\n type = \"batch\"\n {group}\n}}\n");
        write(&sandbox, &format!("{name}.nomad"), &text);
    }
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &["--verbose"]].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["so the run does not wait longer"]);
    assert_line(&text, &["jobs: 1 passed, 1 failed, 0 not tested"]);
}

async fn nomad_itself_writes_the_templates_of_a_stand_in() {
    let sandbox = Sandbox::new().await;
    let not_env = template("MODE: live now").replace("change_mode", "env = true\n change_mode");
    add(&sandbox, "env", &[SINGLE, STAND_IN, (MORE, &not_env)]);
    let (code, text) = on_nomad(&sandbox).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["jobs: 0 passed, 1 failed, 0 not tested"]);
}

async fn nomad_itself_need_not_call_a_group_without_updates_healthy() {
    let sandbox = Sandbox::new().await;
    let other = "group \"db\" {\n update { max_parallel = 0 }\n network {\n port \"http\" {}\n }\n \
                 service {\n provider = \"nomad\"\n port = \"http\"\n }\n task \"t\" {\n driver = \"raw_exec\"\n \
                 config {\n command = \"/usr/local/bin/rehearse-agent\"\n args = [\"workload\"]\n }\n }\n }\n group \"g\" {";
    add(&sandbox, "wiki", &[SINGLE, ("group \"g\" {", other)]);
    let (code, text) = on_nomad(&sandbox).await;
    assert_eq!(code, 0, "{text}");
}

async fn var_and_var_file_set_the_variables_of_jobs() {
    let sandbox = Sandbox::without_docker().await;
    let variables = ["a", "b", "watch", "word"]
        .map(|name| format!("variable \"{name}\" {{\n default = \"0\"\n}}\n"))
        .concat()
        + "job \"";
    let exits = r#"["-c", "test ${var.watch} = yes && exit ${var.a}${var.b}"]"#;
    add(
        &sandbox,
        "web",
        &[
            SINGLE,
            NO_RESTART,
            BASH,
            (ARGS, exits),
            ("job \"", &variables),
        ],
    );
    let directory = sandbox.folder.path();
    std::fs::write(directory.join("values"), "a = \"1\"\nb = \"2\"\n").unwrap();
    std::fs::write(directory.join("rehearse.hcl"), "job_var = [\"a=3\"]\n").unwrap();
    // A scenario has `watch`, too, with another type.
    let options = [
        "-var=a=4",
        "-var-file=values",
        "-var=watch=yes",
        "-var=word=OpenSesame",
        "-var=writes=300",
    ];
    let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &options].concat()).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["exited with 42"]);
    assert_line(
        &text,
        &["rerun: ", "word=(secret:WORD:", "--var writes=300"],
    );
    assert!(!text.contains("OpenSesame"), "{text}");

    for (option, error) in [
        (
            "-var=wort=1",
            "no job declares this variable (did you mean `word`?)",
        ),
        ("-var=writes=many", "writes"),
    ] {
        let (code, text) = job_test(&sandbox, &[&SIMULATED[..], &[option]].concat()).await;
        assert_eq!(code, 2, "{text}");
        assert_line(&text, &[error]);
    }
}

async fn on_nomad_itself_any_file_beside_an_empty_volume_is_lost_data() {
    let sandbox = Sandbox::new().await;
    let name = format!("uploads-{}", std::process::id());
    sandbox
        .run_ok(&[
            "up",
            &name,
            "--engine=simulator",
            "--servers=1",
            "--clients=1",
        ])
        .await;
    let image = crate::containers::image(&sandbox, &name).await;
    sandbox.run_ok(&["down", &name]).await;

    for (job, folder) in [
        ("uploads", "/app/uploads"),
        ("kept", "/app/upload"),
        ("cached", "/var/cache/app"),
    ] {
        let config = format!(
            "image = \"{image}\"\n ports = [\"http\"]\n entrypoint = [\"/bin/sh\", \"-c\"]\n \
             args = [\"mkdir -p {folder}; echo a > {folder}/photo.jpg; exec rehearse-agent workload\"]"
        );
        let changes = [
            ("\"raw_exec\"", "\"docker\"\n user = \"root\""),
            ("command = \"/usr/local/bin/rehearse-agent\"", ""),
            ("args    = [\"workload\"]", &config),
            (
                "network {",
                "volume \"v\" {\n type = \"host\"\n source = \"v\"\n }\n network {",
            ),
            (
                MORE,
                "volume_mount {\n volume = \"v\"\n destination = \"/app/upload\"\n }",
            ),
        ];
        let source = format!("source = \"{job}\"");
        add(
            &sandbox,
            job,
            &[&changes[..], &[("source = \"v\"", &source)]].concat(),
        );
    }
    let (code, text) = on_nomad(&sandbox).await;
    sandbox.docker.remove_image(&image).await.unwrap();
    assert_eq!(code, 30, "{text}");
    assert_line(
        &text,
        &[
            "failed: data was lost",
            "`/app/uploads/photo.jpg`",
            "stayed empty",
        ],
    );
    assert_line(&text, &["\"uploads:lost-data\","]);
    assert_line(&text, &["jobs: 2 passed, 1 failed"]);
}
