//! `client/fs/*` on the client that has the allocation.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderValue, Uri, header};
use axum::response::Response;
use axum::routing::get;
use serde_json::json;

use super::client_requests::query;
use super::reply::{self, ApiError, Reply};
use crate::client::Client;
use crate::client::files::{self, FileError, Logs, Origin, PieceStream, Source};

type ThisClient = State<Arc<Client>>;

pub(crate) fn routes() -> Router<Arc<Client>> {
    Router::new()
        .route("/v1/client/fs/ls/{alloc}", get(ls))
        .route("/v1/client/fs/stat/{alloc}", get(stat))
        .route("/v1/client/fs/cat/{alloc}", get(cat))
        .route("/v1/client/fs/readat/{alloc}", get(readat))
        .route("/v1/client/fs/stream/{alloc}", get(stream))
        .route("/v1/client/fs/logs/{alloc}", get(logs))
}

impl From<FileError> for ApiError {
    fn from(error: FileError) -> Self {
        match error {
            FileError::NoLogs { .. } => Self::missing(error.to_string()),
            FileError::System { ref problem, .. } if problem == "no such file or directory" => {
                Self::missing(error.to_string())
            }
            _ => Self::server(error.to_string()),
        }
    }
}

/// A request for a file or folder of an allocation.
struct FileRequest {
    root: PathBuf,
    parameters: HashMap<String, String>,
}

impl FileRequest {
    fn new(client: &Client, alloc: &str, uri: &Uri) -> Result<Self, ApiError> {
        if client.allocation(alloc).is_none() {
            return Err(ApiError::missing(format!("Unknown allocation {alloc:?}")));
        }
        Ok(Self {
            root: client.alloc_dir(alloc),
            parameters: query(uri),
        })
    }

    fn text(&self, name: &str) -> Option<&str> {
        let text = self.parameters.get(name).map(String::as_str);
        text.filter(|text| !text.is_empty())
    }

    fn path(&self) -> Result<&str, ApiError> {
        self.text("path")
            .ok_or_else(|| ApiError::bad("must provide a file name"))
    }

    fn number(&self, name: &str) -> Result<Option<u64>, ApiError> {
        let parse = |text: &str| {
            text.parse().map_err(|_| {
                ApiError::bad(format!("error parsing {name}: {text:?} is not a number"))
            })
        };
        self.text(name).map(parse).transpose()
    }

    fn truth(&self, name: &str, default: bool) -> Result<bool, ApiError> {
        match self.text(name) {
            None => Ok(default),
            Some("1" | "t" | "T" | "true" | "TRUE" | "True") => Ok(true),
            Some("0" | "f" | "F" | "false" | "FALSE" | "False") => Ok(false),
            Some(text) => Err(ApiError::bad(format!(
                "failed to parse {name} field to boolean: strconv.ParseBool: parsing {text:?}: invalid syntax"
            ))),
        }
    }

    fn origin(&self) -> Result<Origin, ApiError> {
        match self.text("origin") {
            None | Some("start") => Ok(Origin::Start),
            Some("end") => Ok(Origin::End),
            Some(_) => Err(ApiError::bad("origin must be start or end")),
        }
    }

    fn file(&self) -> Result<Source, ApiError> {
        let path = self.path()?;
        Ok(Source::File(
            files::resolve_file(&self.root, path)?,
            path.to_owned(),
        ))
    }
}

async fn ls(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let found = files::list(&request.root, request.text("path").unwrap_or("/"))?;
    Ok(reply::json(
        &json!(found),
        request.parameters.contains_key("pretty"),
    ))
}

async fn stat(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let found = files::stat(&request.root, request.path()?)?;
    Ok(reply::json(
        &json!(found),
        request.parameters.contains_key("pretty"),
    ))
}

async fn cat(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let streamed = files::follow(request.file()?, 0, Origin::Start, false, None)?;
    Ok(bytes(files::plain_body(streamed)))
}

async fn readat(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let source = request.file()?;
    let offset = request.number("offset")?;
    let offset = offset.ok_or_else(|| ApiError::bad("error parsing offset: it is missing"))?;
    // As in Nomad, a limit of 0 means no limit.
    let limit = request.number("limit")?.filter(|limit| *limit > 0);
    let streamed = files::follow(source, offset, Origin::Start, false, limit)?;
    Ok(bytes(files::plain_body(streamed)))
}

async fn stream(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let offset = request.number("offset")?.unwrap_or(0);
    let wait_for_more = request.truth("follow", true)?;
    let streamed = files::follow(
        request.file()?,
        offset,
        request.origin()?,
        wait_for_more,
        None,
    )?;
    Ok(bytes(files::framed_body(streamed)))
}

async fn logs(State(client): ThisClient, Path(alloc): Path<String>, uri: Uri) -> Reply {
    let request = FileRequest::new(&client, &alloc, &uri)?;
    let task = request.text("task");
    let task = task.ok_or_else(|| ApiError::bad("must provide task name"))?;
    let wait_for_more = request.truth("follow", false)?;
    let is_plain = request.truth("plain", false)?;
    let kind = request
        .text("type")
        .filter(|kind| matches!(*kind, "stdout" | "stderr"));
    let kind = kind.ok_or_else(|| ApiError::bad("must provide log type (stdout/stderr)"))?;
    let offset = request.number("offset")?.unwrap_or(0);
    let origin = request.origin()?;
    let view = client.allocation(&alloc).unwrap_or_default();
    let Some(state) = view.tasks.get(task) else {
        return Err(ApiError::bad(format!("unknown task name {task:?}")));
    };
    if state.started_at.is_empty() {
        let text = format!("task {task:?} not started yet. No logs available");
        return Err(ApiError::missing(text));
    }
    let source = Source::Logs(Logs {
        dir: request.root.join("alloc/logs"),
        task: task.to_owned(),
        kind: kind.to_owned(),
    });
    let streamed: PieceStream = files::follow(source, offset, origin, wait_for_more, None)?;
    Ok(bytes(if is_plain {
        files::plain_body(streamed)
    } else {
        files::framed_body(streamed)
    }))
}

/// Returns a 200 with a streaming body.
fn bytes(body: Body) -> Response {
    let mut response = Response::new(body);
    let text = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, text);
    response
}
