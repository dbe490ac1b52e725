//! A job stays in its namespace, and the library and the command follow it there.

use std::error::Error as _;
use std::os::unix::fs::PermissionsExt as _;

use nomad_harness::prelude::*;
use rehearse_cluster::cluster::BuilderInternals as _;
use rehearse_nomad::client::{ApiError, Query};
use rehearse_nomad::poll::{PollOutcome, eventually};
use serde_json::json;

use super::needs::find;
use super::{SOON, Sandbox, TICK};

crate::tests! {
    jobs_are_followed_into_their_namespace: [Agents],
    jobs_are_followed_into_their_namespace_on_nomad_itself: [Agents, Namespaces, Nomad, Nightly],
    a_setting_for_an_unknown_agent_or_key_is_rejected: [],
}

const WEB: &str = r#"
variable "namespace" { default = "team" }
variable "version" { default = 1 }
job "web" {
  namespace = var.namespace
  constraint {
    attribute = "${node.class}"
    value     = "gpu"
  }
  update {
    min_healthy_time = "100ms"
    canary           = 1
  }
  group "g" {
    network {
      port "http" {}
    }
    service {
      name     = "web"
      provider = "nomad"
      port     = "http"
    }
    task "t" {
      driver = "raw_exec"
      env { VERSION = var.version }
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
      template {
        destination = "local/word"
        change_mode = "noop"
        data        = "{{ with nomadVar (printf \"%s/web\" (env \"NOMAD_NAMESPACE\")) }}{{ .word }}{{ end }}"
      }
    }
  }
}"#;

const TOOL: &str = r#"
job "tool" {
  namespace = "team"
  type      = "batch"
  BLOCK
  constraint {
    attribute = "${node.class}"
    value     = "gpu"
  }
  group "g" {
    restart { attempts = 0 }
    reschedule { attempts = 0 }
    task "t" {
      driver = "raw_exec"
      config { command = "COMMAND" }
    }
  }
}"#;

/// It has a Consul service, and looks for another one.
const PEER: &str = r#"
variable "namespace" {}
variable "wanted" {}
job "ID" {
  namespace = var.namespace
  update { min_healthy_time = "100ms" }
  group "g" {
    network {
      port "http" {}
    }
    service {
      name = "ID"
      port = "http"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload"]
      }
      template {
        destination = "local/found"
        change_mode = "noop"
        data        = "{{ range service \"${var.wanted}\" }}{{ .Name }}{{ end }}"
      }
    }
  }
}"#;

async fn jobs_are_followed_into_their_namespace() {
    let sandbox = Sandbox::new();
    follow_jobs(&sandbox, sandbox.builder()).await.unwrap();
}

async fn jobs_are_followed_into_their_namespace_on_nomad_itself() {
    let sandbox = Sandbox::new();
    let builder = sandbox.builder().engine(EngineKind::Binary);
    let builder = builder.nomad_binary(find::nomad().unwrap());
    follow_jobs(&sandbox, builder).await.unwrap();
}

async fn a_setting_for_an_unknown_agent_or_key_is_rejected() {
    for (agent, key, expected) in [
        ("client-4", "client.node_class", "no agent `client-4`"),
        ("client-1", "client.node_clas", "`client.node_clas`"),
    ] {
        let builder = Cluster::builder().set_for(agent, key, "gpu");
        let error = builder.into_setup().map(drop).unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

async fn follow_jobs(sandbox: &Sandbox, builder: ClusterBuilder) -> TestResult {
    let builder = builder.servers(1).clients(2);
    let builder = builder.set_for("client-2", "client.node_class", "gpu");
    let cluster = builder.start().await?;
    let api = cluster.api().await?;
    api.post_value("namespace/team", &json!({ "Name": "team" }))
        .await?;
    let file = sandbox.folder.path().join("web.hcl");
    std::fs::write(&file, WEB)?;

    follow_a_service(&cluster, Job::file(&file)).await?;
    dispatch_a_tool(sandbox, &cluster).await?;
    use_the_command(sandbox, &cluster).await?;
    find_consul_services(sandbox, &cluster).await?;
    Ok(cluster.tear_down().await?)
}

async fn follow_a_service(cluster: &Cluster, job: Job) -> TestResult {
    let of_team = job.clone().nomad_var("team/web", "word", "one");
    assert_eq!(cluster.deploy(&of_team).await?.namespace(), "team");

    let web = cluster.job("web").await?;
    web.settled().await?;
    assert_eq!(
        web.instances().await?[0].client().name().as_str(),
        "client-2"
    );
    web.address("http").await?;
    let requests = web.traffic("web", "/health").await?.stop().await?;
    assert!(requests.answered() > 0);
    let command = ["sh", "-c", "cat local/word; echo no >&2; exit 3"];
    let output = web.exec_output("t", &command).await?;
    assert_eq!(
        (output.code(), output.stdout(), output.stderr()),
        (3, "one", "no\n")
    );

    web.roll_out(of_team.var("version", 2)).await?;
    cluster.set_nomad_var("team/web", "word", "two").await?;
    cluster
        .set_nomad_var("team/web@default", "word", "three")
        .await?;
    let rendered = eventually(3 * SOON, 10 * TICK, "the template", || async {
        match web.exec("t", &["cat", "local/word"]).await.unwrap() {
            word if word == "two" => PollOutcome::Done(()),
            word => PollOutcome::NotYet(word),
        }
    });
    rendered.await?;

    // The cluster lacks this namespace.
    let moved = cluster.deploy(job.var("namespace", "shop")).await?;
    assert_eq!((moved.id(), moved.namespace()), ("web", "default"));
    for (written, expected) in [
        ("web", "write one of `web@default`, `web@team`"),
        ("wbe", "no job `wbe` (did you mean `web`?)"),
        ("web@shop", "no job `web@shop`"),
    ] {
        let error = cluster.job(written).await.unwrap_err();
        assert_eq!(error.kind(), FailureKind::WrongInput);
        assert!(error.to_string().contains(expected), "{error}");
    }
    Ok(())
}

/// The job that looks for a service follows the one that has it.
async fn find_consul_services(sandbox: &Sandbox, cluster: &Cluster) -> TestResult {
    let api = cluster.api().await?;
    api.post_value("namespace/data", &json!({ "Name": "data" }))
        .await?;
    let deploy = async |id: &str, namespace: &str, wanted: &str| -> TestResult<_> {
        let file = sandbox.folder.path().join(format!("{id}.hcl"));
        std::fs::write(&file, PEER.replace("ID", id))?;
        let job = Job::file(&file).var("namespace", namespace);
        Ok(cluster.deploy(job.var("wanted", wanted)).await?)
    };

    let provider = deploy("db", "data", "db").await?;
    let consumer = deploy("app", "team", "db").await?;

    assert_eq!(provider.namespace(), "data");
    assert_eq!(consumer.exec("t", &["cat", "local/found"]).await?, "db");
    assert!(
        consumer
            .changes()
            .join(
                "
"
            )
            .contains("without `ClusterBuilder::consul`")
    );
    Ok(())
}

async fn dispatch_a_tool(sandbox: &Sandbox, cluster: &Cluster) -> TestResult {
    let script = sandbox.folder.path().join("my tool");
    std::fs::write(
        &script,
        "#!/bin/sh\necho out; echo err >&2; exit $NOMAD_META_code\n",
    )?;
    std::fs::set_permissions(&script, std::fs::Permissions::from_mode(0o755))?;
    let file = sandbox.folder.path().join("tool.hcl");

    // A stand-in would hide that the arguments are in the wrong place.
    std::fs::write(
        &file,
        TOOL.replace("BLOCK", "").replace("COMMAND", "/bin/sleep 1"),
    )?;
    let error = cluster
        .deploy(Job::file(&file).allow_stand_ins())
        .await
        .unwrap_err();
    assert_eq!(error.kind(), FailureKind::Failed, "{error}");
    assert!(error.to_string().contains("tool.hcl:"), "{error}");
    cluster
        .api()
        .await?
        .in_namespace("team")
        .purge_job("tool", SOON)
        .await?;

    let text = TOOL.replace("BLOCK", r#"parameterized { meta_required = ["code"] }"#);
    std::fs::write(&file, text.replace("COMMAND", &script.to_string_lossy()))?;
    // Neither the namespace nor the class is an assumption.
    let tool = cluster.deploy(Job::file(&file).strict()).await?;
    assert_eq!(tool.dispatch(&[("code", "0")], None).await?, "out\nerr\n");
    let api = cluster.api().await?.in_namespace("team");
    let children = api.jobs_with_prefix("tool/").await?;
    let child = cluster.job(&format!("{}@team", children[0])).await?;
    child.settled().await?;
    let output = tool.dispatch_output(&[("code", "7")], None).await?;
    assert_eq!(
        (output.code(), output.stdout(), output.stderr()),
        (7, "out\n", "err\n")
    );
    let rejected = tool.dispatch_output(&[], None).await.unwrap_err();
    assert!(
        rejected
            .source()
            .is_some_and(|source| source.is::<ApiError>())
    );
    Ok(())
}

async fn use_the_command(sandbox: &Sandbox, cluster: &Cluster) -> TestResult {
    let on_cluster = format!("--cluster={}", cluster.name());
    let job = async |args: &[&str]| {
        sandbox
            .run_ok(&[&["job"], args, &[&on_cluster]].concat())
            .await
    };
    let api = cluster.api().await?.in_namespace("team");
    api.delete::<serde_json::Value>("var/team/web", &Query::default())
        .await?;

    let out = job(&["run", "web.hcl", "--var=version=3"]).await;
    assert!(out.contains("rehearse job promote web@team"), "{out}");
    api.get_value("var/team/web", &Query::default()).await?;
    job(&["promote", "web@team"]).await;
    job(&["logs", "web@team"]).await;
    assert!(job(&["status"]).await.contains("web@team"));
    assert!(job(&["status", "tool"]).await.contains("job `tool@team`"));
    assert!(job(&["status", "web"]).await.contains("job `web`:"));

    job(&["stop", "web@team", "--purge"]).await;
    assert_eq!(cluster.job("web").await?.namespace(), "default");
    let made_up = api.get_value("var/team/web", &Query::default()).await;
    assert_eq!(made_up.err().and_then(|error| error.status()), Some(404));
    Ok(())
}
