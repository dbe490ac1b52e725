//! `supporting_job` in `rehearse.hcl` gives the jobs under test what they need in production.

use super::assert_line;
use super::folders::{NO_RESTART, add, write};
use super::mistakes::{ARGS, BASH, Change, MORE, SINGLE, SPREAD};
use super::results::{commit, job_test, template};
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    both_versions_reach_the_supporting_job_that_a_change_adds: [Docker, Variant],
    a_wrong_supporting_job_is_refused_before_any_cluster_starts: [],
    no_fault_or_system_job_reaches_the_client_of_a_supporting_job: [Docker, Nightly],
    a_supporting_job_that_fails_is_not_blamed_on_the_others: [Docker, Nightly],
    a_program_that_needs_postgresql_is_rolled_out_on_nomad_itself: [Docker, Nomad, Images, Nightly],
}

const CLOSED: [&str; 3] = ["--engine=simulator", "--time-scale=5", "--var=requests=10"];
const BLOCK: &str = r#"supporting_job "jobs/db.nomad" { hosts = { "db.shop.test" = "db" } }"#;
const STATIC_PORT: Change = ("port \"http\" {}", "port \"http\" { static = 5432 }");
const NEEDS_DB: Change = (
    ARGS,
    r#"["-c", "curl -sf db.shop.test:5432/health && exec rehearse-agent workload"]"#,
);

fn configure(sandbox: &Sandbox, text: &str) {
    std::fs::write(sandbox.folder.path().join("rehearse.hcl"), text).unwrap();
}

async fn test_with(sandbox: &Sandbox, settings: &str, options: &[&str]) -> (i32, String) {
    configure(sandbox, settings);
    job_test(sandbox, options).await
}

async fn both_versions_reach_the_supporting_job_that_a_change_adds() {
    let sandbox = Sandbox::new().await;
    let web = [SINGLE, NO_RESTART, BASH, NEEDS_DB];
    add(&sandbox, "web", &web);
    commit(&sandbox);
    let finds_db = template("{{ range nomadService `db` }}{{ .Port }}{{ end }}");
    add(&sandbox, "web", &[&web[..], &[(MORE, &finds_db)]].concat());
    add(&sandbox, "db", &[SINGLE, STATIC_PORT]);
    commit(&sandbox);

    let options = [&CLOSED[..], &["--since=HEAD~"]].concat();
    let (code, text) = test_with(&sandbox, BLOCK, &options).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["web ", "passed", "rollout"]);
    assert_line(&text, &["jobs: 1 passed, 0 failed, 0 not tested"]);
    for unwanted in ["old version", "db.nomad", "assume"] {
        assert!(!text.contains(unwanted), "{unwanted}: {text}");
    }
}

async fn a_wrong_supporting_job_is_refused_before_any_cluster_starts() {
    let sandbox = Sandbox::without_docker().await;
    add(&sandbox, "web", &[]);
    add(&sandbox, "db", &[SINGLE, STATIC_PORT]);
    add(
        &sandbox,
        "seed",
        &[("update {", "type = \"batch\"\n update {")],
    );
    write(&sandbox, "other.txt", "job \"web\" {\n group \"g\" {}\n}\n");
    write(&sandbox, "broken.txt", "job \"broken\" {\n");
    let with = |from: &str, to: &str| BLOCK.replace(from, to);
    #[rustfmt::skip]
    let cases = [
        (with("db.nomad", "none"), "rehearse.hcl:1:1: the supporting job `jobs/none` is not a file"),
        (with("db.nomad", "broken.txt"), "jobs/broken.txt:"),
        (with("db.nomad", "seed.nomad"), "must keep running"),
        (with("\"db\"", "\"dbs\""), "has no service `dbs` (did you mean `db`?)"),
        (with("db", "web"), "needs a `static` port"),
        (with(".test", ".test:5432"), "rehearse.hcl:1:44: `db.shop.test:5432` is not the name"),
        (with("db.shop.test", "192.0.2.1"), "takes no address"),
        (with("\"db.shop.test\"", "db.shop.test"), "with quotes"),
        (with("hosts", "host"), "has only `hosts"),
        (with("\"jobs/db.nomad\"", ""), "takes one label"),
        (format!("{BLOCK}\n{}", with("shop", "SHOP")), "`db.shop.test` is set twice"),
        (format!("{BLOCK}\n{}", with("shop", "mail")), "another supporting job has the ID `db`"),
        (format!("job {{\n{BLOCK}\n}}"), "belongs outside of all blocks"),
        ("supporting_job \"jobs/other.txt\" {}".to_owned(), "as `jobs/web.nomad` has"),
        (format!("job_network = \"open\"\n{BLOCK}"), "`hosts` needs the closed network"),
    ];
    for (settings, expected) in cases {
        let (code, text) = test_with(&sandbox, &settings, &CLOSED).await;
        assert_eq!(code, 2, "{settings}: {text}");
        assert_line(&text, &[expected]);
    }
}

async fn no_fault_or_system_job_reaches_the_client_of_a_supporting_job() {
    let sandbox = Sandbox::new().await;
    add(&sandbox, "web", &[BASH, NEEDS_DB]);
    // On the client of the database, this one would not be placed.
    let system = ("update {", "type = \"system\"\n update {");
    let no_spread = format!("{SPREAD}\n    }}");
    add(
        &sandbox,
        "agent",
        &[SINGLE, system, (&no_spread, ""), STATIC_PORT],
    );
    add(&sandbox, "db", &[SINGLE, STATIC_PORT]);
    configure(&sandbox, BLOCK);

    let mut command = sandbox.rehearse();
    command.args(["job", "test", "jobs"]).args(CLOSED);
    command.current_dir(sandbox.folder.path());
    let (code, out, err) = sandbox.texts(command).await;
    assert_eq!(code, 0, "{out}{err}");
    assert_line(&out, &["web ", "passed", "drain, client-loss, failover"]);
    assert_line(&out, &["jobs: 2 passed, 0 failed, 0 not tested"]);
}

async fn a_supporting_job_that_fails_is_not_blamed_on_the_others() {
    let sandbox = Sandbox::new().await;
    // The database ends when `web` connects to it, and `web` ends soon after that.
    let ends_db = r#"["-c", "curl -s db.shop.test:5432/health; : >/dev/tcp/db.shop.test/5433; sleep 3; exit 1"]"#;
    add(
        &sandbox,
        "web",
        &[SINGLE, NO_RESTART, BASH, (ARGS, ends_db)],
    );
    let until_called = r#"["-c", "rehearse-agent workload & openssl s_server -nocert -quiet -accept 5433 -naccept 1; exit 7"]"#;
    // A replacement would work, so this shows that the run does not wait for one.
    let exits = r#"["-c", "mkdir /tmp/failed || exec rehearse-agent workload; echo no password >&2; exit 3"]"#;
    let missing = ("/usr/local/bin/rehearse-agent", "/no/such/program");
    #[rustfmt::skip]
    let cases = [
        (&[SINGLE, BASH, (ARGS, exits)][..], ["a supporting job did not start", "no password"]),
        (&[SINGLE, missing], ["a supporting job did not start", "gets no stand-in"]),
        (&[SINGLE, BASH, (ARGS, until_called)], ["`db` did not keep running", "Exit Code: 7"]),
    ];
    for (changes, expected) in cases {
        add(
            &sandbox,
            "db",
            &[&[STATIC_PORT, NO_RESTART], changes].concat(),
        );
        let (code, text) = test_with(&sandbox, BLOCK, &CLOSED).await;
        assert_eq!(code, 2, "{text}");
        for part in expected {
            assert_line(&text, &[part]);
        }
        assert!(!text.contains("failed: `web"), "{text}");
    }
}

const POSTGRES: &str = r#"job "postgres" {
  update {
    min_healthy_time = "1s"
  }
  group "postgres" {
    network {
      port "db" { static = 5432 }
    }
    service {
      name     = "postgres"
      provider = "nomad"
      port     = "db"
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "postgres" {
      driver = "docker"
      user   = "postgres"
      config {
        image   = "IMAGE"
        ports   = ["db"]
        command = "sh"
        args    = ["-ec", "initdb -N /tmp/db; echo host all all all trust >>/tmp/db/pg_hba.conf; exec postgres -D /tmp/db -k /tmp -h '*'"]
      }
    }
  }
}
"#;

async fn a_program_that_needs_postgresql_is_rolled_out_on_nomad_itself() {
    let sandbox = Sandbox::new().await;
    write(
        &sandbox,
        "postgres.nomad",
        &POSTGRES.replace("IMAGE", find::POSTGRES),
    );
    let add_shop = |sql: &str| {
        let migration = format!(
            "task \"migrate\" {{\n driver = \"docker\"\n lifecycle {{ hook = \"prestart\" }}\n config {{\n image = \"{}\"\n \
             command = \"psql\"\n args = [\"-h\", \"db.shop.test\", \"-U\", \"postgres\", \"-c\", \"{sql}\"]\n }}\n }}\n task \"t\" {{",
            find::POSTGRES
        );
        add(
            &sandbox,
            "shop",
            &[SINGLE, NO_RESTART, ("task \"t\" {", &migration)],
        );
    };
    add_shop("create table if not exists orders (id int)");
    commit(&sandbox);
    let block =
        r#"supporting_job "jobs/postgres.nomad" { hosts = { "db.shop.test" = "postgres" } }"#;
    let binary = format!("--nomad-binary={}", find::nomad().unwrap().display());
    let options = ["--engine=binary", &binary, "--since=HEAD"];

    // It works only on the table that the old version has created.
    add_shop("alter table orders add if not exists total int");
    let (code, text) = test_with(&sandbox, block, &options).await;
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["shop ", "passed", "rollout"]);

    add_shop("alter table odrers add total int");
    let (code, text) = test_with(&sandbox, block, &options).await;
    assert_eq!(code, 30, "{text}");
    assert_line(&text, &["relation \"odrers\" does not exist"]);

    // A container would get another port, which the hostname does not lead to.
    let postgres = POSTGRES.replace("IMAGE", find::POSTGRES);
    write(
        &sandbox,
        "postgres.nomad",
        &postgres.replace("5432", "4646"),
    );
    let (code, text) = test_with(&sandbox, block, &options).await;
    assert_eq!(code, 2, "{text}");
    assert_line(&text, &["cannot have the static port 4646"]);
}
