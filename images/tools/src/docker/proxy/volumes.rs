//! Lets any user write to the volumes that take the place of a client's folders. The real folder belongs to the user
//! that the program runs as, and a new volume usually belongs to root.

use axum::http::{Method, StatusCode};
use rehearse_jobspec::BUILT_IN;
use serde_json::{Value, json};

use super::Proxy;
use super::create::Client;
use super::requests::Refusal;
use crate::docker::SUBSTITUTE_VOLUME;

impl Proxy {
    /// Returns the names of the substitutes in a rewritten request that do not exist yet.
    pub(super) async fn new_substitutes(&self, body: &Value, client: &Client) -> Vec<String> {
        let of_client = format!("{}-{SUBSTITUTE_VOLUME}", client.name);
        let of_cluster = format!("{}.", client.network);
        let mut names = Vec::new();
        for mount in body["HostConfig"]["Mounts"]
            .as_array()
            .into_iter()
            .flatten()
        {
            let name = mount["Source"].as_str().unwrap_or_default();
            let is_substitute = name.starts_with(&of_client) || name.starts_with(&of_cluster);
            if mount["Type"] == "volume" && is_substitute {
                let found = self.ask(&format!("/volumes/{name}")).await;
                if found.is_err_and(|error| error.is_missing()) {
                    names.push(name.to_owned());
                }
            }
        }
        names
    }

    /// The task's container must exist already: the engine gives a new volume the mode of the image's folder.
    pub(super) async fn share(&self, volumes: &[String], client: &Client) -> Result<(), Refusal> {
        if volumes.is_empty() {
            return Ok(());
        }
        let mut command = vec![BUILT_IN.to_owned(), "data".into(), "share".into()];
        let mut mounts = Vec::new();
        for (number, name) in volumes.iter().enumerate() {
            let folder = format!("/volume-{number}");
            mounts.push(json!({ "Type": "volume", "Source": name, "Target": folder }));
            command.push(folder);
        }
        let body = json!({
            "Image": self.options.image,
            "Entrypoint": command,
            "User": "0",
            "Labels": client.labels,
            "HostConfig": { "NetworkMode": "none", "CapDrop": ["ALL"], "CapAdd": ["FOWNER"], "Mounts": mounts },
        });
        let engine = &self.engine;
        let created = engine
            .ask(Method::POST, "/containers/create", Some(&body))
            .await?;
        let id = created["Id"].as_str().unwrap_or_default();
        let [start, wait] = ["start", "wait"].map(|verb| format!("/containers/{id}/{verb}"));
        let ended = match engine.ask(Method::POST, &start, None).await {
            Ok(_) => engine.ask(Method::POST, &wait, None).await,
            failed => failed,
        };
        self.remove(id).await;
        if ended?["StatusCode"] == 0 {
            return Ok(());
        }
        let why = "rehearse cannot make a volume writable";
        Err(Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, why))
    }
}
