//! Decides which requests are forwarded: those that a client's driver needs. This module does not
//! connect to the engine. Whether a container belongs to the client is checked later, before its
//! request is forwarded.

use axum::http::{Method, StatusCode};
use serde_json::{Value, json};

use crate::cloud::sign::escaped;

/// Why a request is refused. Nomad shows the message in the task's event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Refusal {
    /// The status code. Drivers depend on it.
    pub(super) status: StatusCode,
    /// What is wrong, and what is expected.
    pub(super) message: String,
}

impl Refusal {
    pub(super) fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self {
            status,
            message: message.into(),
        }
    }

    /// Returns the refusal that drivers understand as a container that does not exist.
    pub(super) fn no_container(id: &str) -> Self {
        Self::new(StatusCode::NOT_FOUND, format!("No such container: {id}"))
    }
}

/// What to do with a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action<'p> {
    /// Forward it without changes.
    Engine,
    /// It describes an image.
    Image(&'p str),
    /// Pulls an image.
    Pull,
    /// Lists containers. Only those of the client are returned.
    List,
    /// Creates a container.
    Create,
    /// Acts on one container.
    Container {
        /// Its ID or name.
        id: &'p str,
        /// `json`, `start` and others; empty to remove it.
        verb: &'p str,
    },
    /// Acts on a command in a container. The value is the ID of the command.
    Exec(&'p str),
}

/// Removes the version of the API from a path: `/v1.41/info` becomes `/info`.
pub(super) fn without_version(path: &str) -> &str {
    let rest = path.strip_prefix("/v").and_then(|rest| {
        let (version, _) = rest.split_once('/')?;
        let is_version = version.chars().all(|c| c.is_ascii_digit() || c == '.');
        is_version.then(|| &path[version.len() + 2..])
    });
    rest.unwrap_or(path)
}

/// Decides what to do with a request.
pub(super) fn classify<'p>(method: &Method, path: &'p str) -> Result<Action<'p>, Refusal> {
    let path = without_version(path);
    let image = path.strip_prefix("/images/");
    if let Some(name) = image.filter(|_| method == Method::DELETE) {
        // Nomad's driver removes images that no task uses any more. It understands this refusal as
        // "still in use", and does not try again.
        let why = format!(
            "conflict: image {name} is not removed, because it belongs to this machine's user"
        );
        return Err(Refusal::new(StatusCode::CONFLICT, why));
    }
    let inspected = image.and_then(|rest| rest.strip_suffix("/json"));
    if let Some(name) = inspected.filter(|_| method == Method::GET) {
        return Ok(Action::Image(name));
    }
    let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
    let action = match (method.as_str(), parts.as_slice()) {
        ("GET" | "HEAD", ["_ping"]) | ("GET", ["version" | "info" | "networks"]) => Action::Engine,
        ("POST", ["images", "create"]) => Action::Pull,
        ("GET", ["containers", "json"]) => Action::List,
        ("POST", ["containers", "create"]) => Action::Create,
        ("DELETE", ["containers", id]) => Action::Container { id, verb: "" },
        ("GET", ["containers", id, verb @ ("json" | "logs" | "stats")])
        | (
            "POST",
            [
                "containers",
                id,
                verb @ ("start" | "wait" | "stop" | "kill" | "exec" | "resize"),
            ],
        ) => Action::Container { id, verb },
        ("GET", ["exec", id, "json"]) | ("POST", ["exec", id, "start" | "resize"]) => {
            Action::Exec(id)
        }
        _ => {
            let why = format!(
                "the Docker request `{method} {path}` is not supported on rehearsed clients"
            );
            return Err(Refusal::new(StatusCode::FORBIDDEN, why));
        }
    };
    Ok(action)
}

/// The parameters of a query, in their order.
pub(super) type Query = Vec<(String, String)>;

/// Returns the value of a parameter.
pub(super) fn value<'q>(query: &'q Query, name: &str) -> Option<&'q str> {
    let mut found = query.iter().filter(|(key, _)| key == name);
    found.next().map(|(_, value)| value.as_str())
}

pub(super) fn format_query(query: &Query) -> String {
    let pairs = query
        .iter()
        .map(|(key, value)| format!("{key}={}", escaped(value)));
    let pairs: Vec<String> = pairs.collect();
    if pairs.is_empty() {
        String::new()
    } else {
        format!("?{}", pairs.join("&"))
    }
}

/// Adds a filter to a list request, so that it only returns containers with this label. Drivers kill
/// all containers in the list that they do not know.
pub(super) fn with_label_filter(mut query: Query, label: &str) -> Result<Query, Refusal> {
    let given = value(&query, "filters").unwrap_or("{}");
    let invalid = |_| Refusal::new(StatusCode::BAD_REQUEST, "`filters` is not valid JSON");
    let mut filters: Value = serde_json::from_str(given).map_err(invalid)?;
    let Value::Object(all) = &mut filters else {
        return Err(Refusal::new(
            StatusCode::BAD_REQUEST,
            "`filters` is not a JSON object",
        ));
    };
    // Docker's API accepts two forms: a list, and an object whose keys are the values.
    match all.entry("label").or_insert_with(|| json!([])) {
        Value::Array(labels) => labels.push(json!(label)),
        Value::Object(labels) => drop(labels.insert(label.to_owned(), json!(true))),
        other => *other = json!([label]),
    }
    query.retain(|(key, _)| key != "filters");
    query.push(("filters".to_owned(), filters.to_string()));
    Ok(query)
}

/// Returns the full name of the image that a request pulls.
pub(super) fn pulled_image(query: &Query) -> Result<String, Refusal> {
    let given = |name| value(query, name).filter(|value| !value.is_empty());
    let Some(image) = given("fromImage").filter(|_| given("fromSrc").is_none()) else {
        let why = "rehearsed clients can only pull images, not create them";
        return Err(Refusal::new(StatusCode::FORBIDDEN, why));
    };
    let has_tag = image
        .rsplit('/')
        .next()
        .is_some_and(|last| last.contains([':', '@']));
    Ok(match given("tag") {
        Some(digest) if digest.contains(':') => format!("{image}@{digest}"),
        Some(tag) => format!("{image}:{tag}"),
        None if has_tag => image.to_owned(),
        None => format!("{image}:latest"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status_of(method: &str, path: &'static str) -> Result<Action<'static>, StatusCode> {
        let method = method.parse().expect("a method");
        classify(&method, path).map_err(|refusal| refusal.status)
    }

    #[test]
    fn images_are_never_removed() {
        for path in [
            "/images/sha256:ab",
            "/v1.41/images/registry.example.com/a/b:1",
        ] {
            assert_eq!(
                status_of("DELETE", path),
                Err(StatusCode::CONFLICT),
                "{path}"
            );
        }
        let inspected = status_of("GET", "/v1.41/images/registry.example.com/a/b:1/json");
        assert_eq!(inspected, Ok(Action::Image("registry.example.com/a/b:1")));
    }

    #[test]
    fn only_the_requests_of_drivers_are_forwarded() {
        let container = |verb| Ok(Action::Container { id: "c", verb });
        for (method, path, expected) in [
            ("GET", "/v1.44/info", Ok(Action::Engine)),
            ("HEAD", "/_ping", Ok(Action::Engine)),
            ("POST", "/images/create", Ok(Action::Pull)),
            ("GET", "/v1.24/containers/json", Ok(Action::List)),
            ("POST", "/containers/create", Ok(Action::Create)),
            ("DELETE", "/containers/c", container("")),
            ("POST", "/containers/c/kill", container("kill")),
            ("GET", "/containers/c/stats", container("stats")),
            ("POST", "/v1.41/exec/e/start", Ok(Action::Exec("e"))),
        ] {
            assert_eq!(status_of(method, path), expected, "{method} {path}");
        }
        for (method, path) in [
            ("POST", "/images/load"),
            ("POST", "/images/nginx/tag"),
            ("POST", "/build"),
            ("POST", "/containers/prune"),
            ("GET", "/containers/c/export"),
            ("PUT", "/containers/c/archive"),
            ("POST", "/containers/c/update"),
            ("GET", "/events"),
            ("GET", "/volumes"),
            ("DELETE", "/volumes/v"),
            ("POST", "/networks/create"),
            ("POST", "/swarm/init"),
            ("GET", "/vx/info"),
            ("GET", "/containers/../info"),
        ] {
            assert_eq!(
                status_of(method, path),
                Err(StatusCode::FORBIDDEN),
                "{method} {path}"
            );
        }
    }

    #[test]
    fn lists_only_contain_the_clients_own_containers() {
        let query = |filters: &str| vec![("filters".to_owned(), filters.to_owned())];
        for (filters, expected) in [
            ("", r#"{"label":["l=c"]}"#),
            (r#"{"name":["a"]}"#, r#"{"label":["l=c"],"name":["a"]}"#),
            (r#"{"label":["x"]}"#, r#"{"label":["x","l=c"]}"#),
            (
                r#"{"label":{"x":true}}"#,
                r#"{"label":{"l=c":true,"x":true}}"#,
            ),
            (r#"{"label":"x"}"#, r#"{"label":["l=c"]}"#),
        ] {
            let given = match filters {
                "" => Query::new(),
                filters => query(filters),
            };
            let filtered = with_label_filter(given, "l=c").expect("it is JSON");
            let read = |text: &str| serde_json::from_str::<Value>(text).expect("JSON");
            let filters = value(&filtered, "filters").expect("it has one");
            assert_eq!(read(filters), read(expected));
        }
        assert!(with_label_filter(query("[]"), "l=c").is_err());
        assert!(with_label_filter(query("{"), "l=c").is_err());
    }

    #[test]
    fn the_tag_of_a_pulled_image_can_be_in_either_parameter() {
        let query = |image: &str, tag: &str| {
            let pairs = [("fromImage", image), ("tag", tag)];
            pairs.map(|(k, v)| (k.to_owned(), v.to_owned())).to_vec()
        };
        for (image, tag, expected) in [
            ("nginx", "1.25", "nginx:1.25"),
            ("nginx", "", "nginx:latest"),
            ("localhost:5000/nginx", "", "localhost:5000/nginx:latest"),
            ("localhost:5000/nginx:1", "", "localhost:5000/nginx:1"),
            ("nginx", "sha256:ab", "nginx@sha256:ab"),
        ] {
            assert_eq!(pulled_image(&query(image, tag)).as_deref(), Ok(expected));
        }
        let import = vec![("fromSrc".to_owned(), "-".to_owned())];
        assert!(pulled_image(&import).is_err());
    }
}
