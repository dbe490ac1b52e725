//! Which logins, images and artifacts are withheld. A small server has the Nomad variables.

use axum::extract::Path;
use axum::http::StatusCode;
use axum::{Json, Router, routing};
use rehearse_jobspec::SECRET_PLACEHOLDER;
use rehearse_jobspec::jobspec::Values;
use rehearse_nomad::client::{Api, ApiConfig};
use serde_json::{Value, json};

use super::tests::features_with_containers;
use super::{FittedJob, ParsedJobFile, TaskImage};

const JOB: &str = r#"
variable "unset" {}
variable "version" {}
variable "set" { default = "made-up" }
locals { derived = base64encode(upper(var.unset)) }
job "j" {
  meta {
    unset   = var.unset
    version = var.version
  }
  group "g" {
    task "t" {
      driver = "docker"
      env {
        UNSET = var.unset
        SET   = var.set
      }
      config {
        CONFIG
      }
      MORE
    }
  }
}"#;

async fn nomad() -> Api {
    let variable = async |Path(path): Path<String>| {
        let items = match path.as_str() {
            "stored" => json!({ "token": "right" }),
            "earlier" => json!({ "token": SECRET_PLACEHOLDER }),
            _ => return Err(StatusCode::NOT_FOUND),
        };
        Ok(Json(json!({ "Items": items })))
    };
    let router = Router::new().route("/v1/var/{path}", routing::get(variable));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let config = ApiConfig {
        addr: format!("http://{}", listener.local_addr().unwrap()),
        ca_pem: String::new(),
        cert_pem: String::new(),
        key_pem: String::new(),
        token: None,
    };
    tokio::spawn(async { axum::serve(listener, router).await });
    Api::new(config).unwrap()
}

/// The user has given the key `token` of the Nomad variable `given`.
async fn fit(config: &str, more: &str) -> (TaskImage, FittedJob) {
    let text = JOB.replace("CONFIG", config).replace("MORE", more);
    let file = ParsedJobFile::read(&text, |_| Values::default());
    let mut job = file.parsed().unwrap();
    // Our parser leaves out what only real Nomad uses.
    let mut path = ["job", "group", "task", "artifact"].into_iter();
    if let Some(block) = path.try_fold(file.blocks().unwrap(), |outer, name| outer.block(name)) {
        let artifact = &mut job.job["TaskGroups"][0]["Tasks"][0]["Artifacts"][0];
        artifact["GetterHeaders"] = json!(block.map("headers"));
        artifact["GetterOptions"] = json!(block.map("options"));
    }

    let mut features = features_with_containers();
    for node in &mut features.nodes {
        node.attributes.remove("rehearse.simulated");
    }
    let items = [("token".to_owned(), "right".to_owned())].into();
    features
        .production
        .variables
        .insert("given".to_owned(), items);
    features.withheld = job
        .parts_to_withhold(&nomad().await, &[], &features)
        .await
        .unwrap();
    (
        job.images(&features.withheld).remove(0),
        job.fitted(&features),
    )
}

fn task(fitted: &FittedJob) -> &Value {
    &fitted.job["TaskGroups"][0]["Tasks"][0]
}

fn with_auth(user: &str, password: &str) -> String {
    format!("image = \"a\"\n auth {{\n username = {user}\n password = {password}\n }}")
}

#[tokio::test]
async fn a_login_is_used_only_if_no_part_of_it_comes_from_a_placeholder() {
    for (user, password, is_used) in [
        (r#""robot""#, r#""right""#, true),
        // It only looks like a placeholder.
        (r#""robot""#, "var.set", true),
        (r#""robot""#, r#""${SET}""#, true),
        (r#""robot""#, "var.unset", false),
        (r#""robot""#, "var.version", false),
        (r#""robot""#, "local.derived", false),
        ("var.unset", r#""right""#, false),
        (r#""robot""#, r#""${UNSET}""#, false),
        (r#""robot""#, r#""$${upper(UNSET)}""#, false),
        (r#""${NOMAD_META_unset}""#, r#""right""#, false),
    ] {
        let (image, fitted) = fit(&with_auth(user, password), "").await;
        assert_eq!(image.login.is_some(), is_used, "{user} {password}");
        assert!(is_used || task(&fitted)["Config"]["auth"].is_null());
    }
}

#[tokio::test]
async fn a_client_gets_a_login_from_a_template_only_if_the_user_gave_its_data() {
    let token_of =
        |path: &str| format!("TOKEN={{{{ with nomadVar `{path}` }}}}{{{{ .token }}}}{{{{ end }}}}");
    let all_of = |path: &str| {
        format!(
            "{{{{ range (nomadVar `{path}`).Tuples }}}}{{{{ .K | toUpper }}}}={{{{ .V }}}}\n{{{{ end }}}}"
        )
    };
    for (data, is_used) in [
        (token_of("given"), true),
        (token_of("stored"), true),
        (all_of("stored"), true),
        (token_of("given") + "\nOTHER={{ key `missing` }}", true),
        (
            "{{ with nomadVar `given` }}\nTOKEN={{ .token }}\nOTHER={{ .other }}\n{{ end }}"
                .to_owned(),
            true,
        ),
        (token_of("missing"), false),
        (token_of("earlier"), false),
        (all_of("missing"), false),
        (token_of("given").replace(".token", ".other"), false),
        ("TOKEN={{ key `a` | base64Encode }}".to_owned(), false),
        (
            "TOKEN={{ with secret `kv/a` }}{{ .Data.token }}{{ end }}".to_owned(),
            false,
        ),
        ("TOKEN={{ env `UNSET` }}".to_owned(), false),
        ("TOKEN={{ file `local/other` }}".to_owned(), false),
        ("TOKEN=${var.unset}".to_owned(), false),
    ] {
        let template = format!(
            "template {{\n destination = \"secrets/env\"\n env = true\n data = <<EOT\n{data}\nEOT\n}}"
        );
        let (image, fitted) = fit(&with_auth(r#""robot""#, r#""${TOKEN}""#), &template).await;
        assert_eq!(image.login.is_some(), is_used, "{data}");
        assert_eq!(
            !task(&fitted)["Config"]["auth"].is_null(),
            is_used,
            "{data}"
        );
    }
}

#[tokio::test]
async fn no_registry_is_asked_for_a_made_up_name() {
    for (written, is_made_up) in [
        ("https://a.test/web:1", false),
        ("a.test/web:${var.version}", false),
        ("a.test/web:${NOMAD_META_version}", false),
        ("a.test/web:${var.unset}", true),
        ("${var.unset}/web:${var.version}", true),
        ("${UNSET}/web", true),
        ("${var.version}/web:latest", true),
    ] {
        let (image, _) = fit(&format!("image = \"{written}\""), "").await;
        assert_eq!(image.is_made_up, is_made_up, "{written}");
        assert!(!image.name.starts_with("https:"), "{}", image.name);
    }
}

#[tokio::test]
async fn an_artifact_is_left_out_if_its_request_would_contain_a_placeholder() {
    for (query, more, is_kept) in [
        (
            "${var.set}&${attr.kernel.name}",
            "options { depth = 1 }",
            true,
        ),
        ("${var.unset}", "", false),
        ("${var.version}", "", false),
        ("${UNSET}", "", false),
        (
            "",
            "headers { Authorization = \"Bearer ${local.derived}\" }",
            false,
        ),
        ("", "headers { X-Vault-Token = \"${VAULT_TOKEN}\" }", false),
        ("", "options { aws_access_key_secret = var.unset }", false),
    ] {
        let blocks = format!(
            "vault {{}}\n artifact {{\n source = \"https://a.test/a?{query}\"\n {more}\n }}\n\
             artifact {{ source = \"https://a.test/plain\" }}"
        );
        let (_, fitted) = fit("image = \"a\"", &blocks).await;
        let kept = task(&fitted)["Artifacts"].as_array().unwrap().len();
        assert_eq!(kept, 1 + usize::from(is_kept), "{query} {more}");
    }
}
