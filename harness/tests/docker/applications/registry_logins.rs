//! A registry gets no password that the user has not given. It runs on 127.0.0.1, and knows two logins.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rehearse_nomad::spec::Arch;
use serde_json::json;

use super::assert_line;
use super::folders::write;
use crate::Sandbox;
use crate::needs::find;

crate::tests! {
    on_nomad_itself_a_registry_gets_no_placeholder: [Docker, Routes, Nomad],
}

/// The login of the jobs. That of Docker's own configuration is [`OWN_LOGIN`].
const JOB_LOGIN: &str = "robot:right";
const OWN_LOGIN: &str = "me:mine";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";

const JOB: &str = r#"variable "password" {}
job "NAME" {
  type = "batch"
  group "g" {
    task "t" {
      driver = "docker"
      config {
        image   = "IMAGE"
        command = "/bin/true"
        AUTH
      }
      template {
        destination = "secrets/env"
        env         = true
        data        = "TOKEN={{ with nomadVar `nomad/jobs/NAME` }}{{ .token }}{{ end }}"
      }
    }
  }
}
"#;

/// Has one image, with only `/bin/true`, under every name.
struct Registry {
    /// Each blob is a file that is named by its digest.
    blobs: PathBuf,
    manifest: String,
    /// The repository and the login of each request that had one.
    logins: Mutex<BTreeSet<(String, String)>>,
}

fn shell(folder: &Path, script: &str) -> String {
    let mut shell = std::process::Command::new("sh");
    let output = shell
        .args(["-ec", script])
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

impl Registry {
    fn new(folder: &Path) -> Self {
        let store = |kind: &str| {
            let size = folder.join("blob").metadata().unwrap().len();
            let digest = format!("sha256:{}", &shell(folder, "sha256sum blob")[..64]);
            std::fs::rename(folder.join("blob"), folder.join(&digest)).unwrap();
            json!({ "mediaType": format!("application/vnd.oci.image.{kind}"), "size": size, "digest": digest })
        };
        shell(
            folder,
            "for file in /bin/true $(ldd /bin/true | grep -o '/[^ ]*'); do install -D $file root$file; done
             tar -C root -cf blob .",
        );
        let layer = store("layer.v1.tar");
        let files = json!({ "type": "layers", "diff_ids": [layer["digest"]] });
        let arch = Arch::host().unwrap().to_string();
        let config = json!({ "architecture": arch, "os": "linux", "config": {}, "rootfs": files });
        std::fs::write(folder.join("blob"), config.to_string()).unwrap();
        let config = store("config.v1+json");

        let manifest = json!({ "schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer] });
        Self {
            blobs: folder.to_owned(),
            manifest: manifest.to_string(),
            logins: Mutex::default(),
        }
    }
}

async fn respond(State(registry): State<Arc<Registry>>, request: Request) -> Response {
    let parts = Vec::from_iter(request.uri().path().split('/'));
    let login = request.headers().get("authorization").map(|header| {
        let encoded = header.to_str().unwrap().trim_start_matches("Basic ");
        String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap()
    });
    if let Some(login) = &login {
        let mut logins = registry.logins.lock().unwrap();
        logins.insert((parts[2].to_owned(), login.clone()));
    }
    if !matches!(login.as_deref(), Some(JOB_LOGIN | OWN_LOGIN)) {
        let challenge = [("www-authenticate", "Basic realm=\"test\"")];
        return (StatusCode::UNAUTHORIZED, challenge).into_response();
    }
    match parts[..] {
        [.., "blobs", digest] => std::fs::read(registry.blobs.join(digest))
            .unwrap()
            .into_response(),
        _ => ([("content-type", MANIFEST)], registry.manifest.clone()).into_response(),
    }
}

async fn on_nomad_itself_a_registry_gets_no_placeholder() {
    let sandbox = Sandbox::new().await;
    let folder = sandbox.folder.path();
    let registry = Arc::new(Registry::new(folder));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    let router = Router::new().fallback(respond).with_state(registry.clone());
    tokio::spawn(async { axum::serve(listener, router).await });
    let config = json!({ "auths": { &host: { "auth": STANDARD.encode(OWN_LOGIN) } } });
    std::fs::write(folder.join("config.json"), config.to_string()).unwrap();

    let jobs = [
        ("https", "https://", None, OWN_LOGIN),
        ("variable", "", Some("var.password"), OWN_LOGIN),
        ("template", "", Some("\"${TOKEN}\""), OWN_LOGIN),
        ("given", "", Some("\"${TOKEN}\""), JOB_LOGIN),
        ("written", "", Some("\"right\""), JOB_LOGIN),
    ];
    for (name, scheme, password, _) in jobs {
        let auth = password
            .map(|password| format!("auth {{\n username = \"robot\"\n password = {password}\n }}"));
        let text = JOB
            .replace("NAME", name)
            .replace("IMAGE", &format!("{scheme}{host}/{name}:1"))
            .replace("AUTH", &auth.unwrap_or_default());
        write(&sandbox, &format!("{name}.nomad"), &text);
    }

    let mut command = sandbox.rehearse();
    command
        .args(
            "job test jobs --servers=1 --clients=1 --pull=missing --verbose --engine=binary"
                .split(' '),
        )
        .args(["--nomad-var=nomad/jobs/given:token=right", "--nomad-binary"])
        .arg(find::nomad().unwrap())
        .env("DOCKER_CONFIG", folder)
        .envs(crate::needs::MUST_PASS)
        .current_dir(folder);
    let (code, out, err) = sandbox.texts(command).await;
    for (name, ..) in jobs {
        // It is missing if the test fails.
        drop(
            sandbox
                .docker
                .remove_image(&format!("{host}/{name}:1"))
                .await,
        );
    }

    let text = out + &err;
    let mut expected =
        BTreeSet::from(jobs.map(|(name, .., login)| (name.to_owned(), login.to_owned())));
    // The image's architectures are asked for before a client knows the password.
    expected.insert(("given".to_owned(), OWN_LOGIN.to_owned()));
    assert_eq!(*registry.logins.lock().unwrap(), expected, "{text}");
    assert_eq!(code, 0, "{text}");
    assert_line(&text, &["log in as `robot`", "template.nomad"]);
}
