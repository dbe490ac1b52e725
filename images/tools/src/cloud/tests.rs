use std::sync::Arc;

use axum::http::StatusCode;
use tokio::task::JoinSet;

use super::serve::{Answer, AwsRequest, Responder};
use super::*;
use crate::connection::trial::Authority;
use crate::connection::{Kind, Listener, Tls};

fn machine(number: u8, tags: &[(&str, &str)]) -> Machine {
    let tags = tags
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    Machine {
        name: format!("server-{number}"),
        address: Ipv4Addr::new(10, 20, 0, 10 + number),
        link_local: Ipv4Addr::new(169, 254, 10, 10 + number),
        instance_type: "t3.small".to_owned(),
        image: "ami-0862be96e41dcbf74".to_owned(),
        zone: "us-east-2a".to_owned(),
        architecture: "x86_64".to_owned(),
        tags: tags.collect(),
        metadata: true,
        tokens: true,
        shows_tags: number == 1,
        role: Some("nomad-server".to_owned()),
        may_describe: true,
    }
}

/// Two servers with the join tag, and a client without it.
fn cloud() -> Cloud {
    let join = ("join", "a & b");
    Cloud {
        region: "us-east-2".to_owned(),
        machines: vec![
            machine(1, &[join, ("Name", "server-1")]),
            machine(2, &[join, ("Name", "server-2")]),
            machine(3, &[("Name", "client-1")]),
        ],
    }
}

fn request(method: &str, path: &str, from: [u8; 4], headers: &[(&str, &str)]) -> AwsRequest {
    AwsRequest::new(from.into(), method, path, headers, "").unwrap()
}

const FIRST: [u8; 4] = [169, 254, 10, 11];
const LIFE: (&str, &str) = ("x-aws-ec2-metadata-token-ttl-seconds", "60");

fn get_metadata(responder: &Responder, path: &str, from: [u8; 4]) -> Answer {
    let token = responder.metadata(&request("PUT", "/latest/api/token", from, &[LIFE]));
    assert_eq!(token.status, StatusCode::OK);
    let header = ("x-aws-ec2-metadata-token", token.text.as_str());
    responder.metadata(&request("GET", path, from, &[header]))
}

#[test]
fn a_machine_only_gets_its_own_metadata() {
    let responder = Responder::new(cloud());
    let document = get_metadata(
        &responder,
        "/latest/dynamic/instance-identity/document",
        FIRST,
    );
    let document: serde_json::Value = serde_json::from_str(&document.text).unwrap();
    assert_eq!(document["region"], "us-east-2");
    assert_eq!(document["privateIp"], "10.20.0.11");
    let id = get_metadata(&responder, "/latest/meta-data/instance-id", FIRST).text;
    assert_eq!(document["instanceId"], id.as_str());
    assert!(id.starts_with("i-") && id.len() == 19, "{id}");
    // With its other address, the result is the same.
    let again = get_metadata(&responder, "/latest/meta-data/instance-id", [10, 20, 0, 11]);
    assert_eq!(again.text, id);
    let other = get_metadata(
        &responder,
        "/latest/meta-data/instance-id",
        [169, 254, 10, 12],
    );
    assert_ne!(other.text, id);
    let unknown = request("PUT", "/latest/api/token", [10, 20, 0, 1], &[LIFE]);
    assert_eq!(responder.metadata(&unknown).status, StatusCode::NOT_FOUND);
    let tag = |from| get_metadata(&responder, "/latest/meta-data/tags/instance/Name", from);
    assert_eq!(tag(FIRST).text, "server-1");
    assert_eq!(tag([169, 254, 10, 12]).status, StatusCode::NOT_FOUND);
    let listed = get_metadata(&responder, "/latest/meta-data/", FIRST).text;
    assert!(
        listed.contains("\nplacement/\n") && listed.contains("iam/"),
        "{listed}"
    );
    let role = get_metadata(
        &responder,
        "/latest/meta-data/iam/security-credentials/",
        FIRST,
    );
    assert_eq!(role.text, "nomad-server");
    let absent = get_metadata(&responder, "/latest/meta-data/spot/instance-action", FIRST);
    assert_eq!(absent.status, StatusCode::NOT_FOUND);
}

#[test]
fn version_1_works_only_if_tokens_are_optional() {
    let path = "/latest/meta-data/local-ipv4";
    let plain = request("GET", path, FIRST, &[]);
    let wrong = [("x-aws-ec2-metadata-token", "mine")];
    let wrong = request("GET", path, FIRST, &wrong);
    let strict = Responder::new(cloud());
    assert_eq!(strict.metadata(&plain).status, StatusCode::UNAUTHORIZED);
    assert_eq!(strict.metadata(&wrong).status, StatusCode::UNAUTHORIZED);
    let mut cloud = cloud();
    cloud.machines[0].tokens = false;
    cloud.machines[1].metadata = false;
    let lax = Responder::new(cloud);
    assert_eq!(lax.metadata(&plain).text, "10.20.0.11");
    assert_eq!(lax.metadata(&wrong).status, StatusCode::UNAUTHORIZED);
    let off = request("PUT", "/latest/api/token", [169, 254, 10, 12], &[LIFE]);
    assert_eq!(lax.metadata(&off).status, StatusCode::FORBIDDEN);
    let without_lifetime = request("PUT", "/latest/api/token", FIRST, &[]);
    assert_eq!(
        lax.metadata(&without_lifetime).status,
        StatusCode::BAD_REQUEST
    );
    let proxied = [LIFE, ("x-forwarded-for", "10.0.0.1")];
    let proxied = request("PUT", "/latest/api/token", FIRST, &proxied);
    assert_eq!(lax.metadata(&proxied).status, StatusCode::FORBIDDEN);
}

/// Both services on other ports, with an authority.
struct TestCloud {
    discovery: Discovery,
    authority: Authority,
    _tasks: JoinSet<()>,
}

impl TestCloud {
    async fn new(cloud: Cloud) -> Self {
        let authority = Authority::new();
        let names = ["ec2.us-east-2.amazonaws.com", "ec2.us-east-1.amazonaws.com"];
        let mut settings = authority.settings("ec2", &names);
        settings.verify_https_client = false;
        let tls = Some(Arc::new(Tls::load(settings).unwrap()));
        let local = "127.0.0.1:0".parse().unwrap();
        let metadata = Listener::bind(local, Kind::Http, None).await.unwrap();
        let ec2 = Listener::bind(local, Kind::Http, tls).await.unwrap();
        // The folder with the trusted authorities also contains keys, because such folders can contain
        // any files.
        let trust = authority.folder().to_owned();
        let discovery = Discovery::at(metadata.address().unwrap(), ec2.address().unwrap(), trust);
        let responder = Arc::new(Responder::new(cloud));
        let mut tasks = JoinSet::new();
        let [one, other] = serve::routers(&responder);
        tasks.spawn(metadata.serve(one));
        tasks.spawn(ec2.serve(other));
        Self {
            discovery,
            authority,
            _tasks: tasks,
        }
    }

    async fn found(&self, text: &str) -> Result<Vec<String>, String> {
        let found = self.discovery.addresses(text).await;
        found
            .map(|all| all.iter().map(ToString::to_string).collect())
            .map_err(|error| error.to_string())
    }
}

/// Returns a cloud in which the last machine has the address 127.0.0.1, so that it is the caller.
fn cloud_with_local_caller() -> Cloud {
    let mut cloud = cloud();
    cloud.machines[2].link_local = Ipv4Addr::LOCALHOST;
    cloud
}

const JOIN: &str = "provider=aws region=us-east-2 tag_key=join tag_value=\"a & b\"";

#[tokio::test]
async fn servers_are_found_by_their_tag() {
    let site = TestCloud::new(cloud_with_local_caller()).await;
    let both = Ok(vec!["10.20.0.11".to_owned(), "10.20.0.12".to_owned()]);
    assert_eq!(site.found(JOIN).await, both);
    // The region of the identity document.
    assert_eq!(
        site.found("provider=aws tag_key=join tag_value=a*").await,
        both
    );
    // With another tag, another value or another region, no machines are found. This is not an error.
    for text in [
        "provider=aws tag_key=joint tag_value=a*",
        "provider=aws tag_key=join tag_value=a",
        &JOIN.replace("us-east-2", "us-east-1"),
    ] {
        assert_eq!(site.found(text).await, Ok(vec![]), "{text}");
    }
    assert!(site.authority.folder().exists());
}

#[tokio::test]
async fn an_endpoint_replaces_aws_and_refuses_requests_until_it_is_enabled() {
    let servers = [Ipv4Addr::new(127, 3, 4, 11), Ipv4Addr::new(127, 3, 4, 12)];
    let endpoint = Endpoint::start(&servers).await.unwrap();
    // Requests to the metadata service would also arrive here, and be counted.
    let here = endpoint.address();
    let discovery = Discovery::at(here, here, PathBuf::new());
    let text = endpoint.join_text();
    let error = discovery.addresses(&text).await.unwrap_err().to_string();
    assert!(
        error.contains("Unavailable: The server is overloaded"),
        "{error}"
    );
    assert_eq!(endpoint.refused(), 1);
    endpoint.answer(true);
    assert_eq!(discovery.addresses(&text).await.unwrap(), servers);
}

#[test]
fn from_1_9_4_on_a_search_goes_on_after_an_error() {
    assert!(!gives_up());
    version::follow_in_this_test(1, 9, 3);
    assert!(gives_up());
}

#[tokio::test]
async fn callers_without_permission_get_an_error() {
    let mut denied = cloud_with_local_caller();
    denied.machines[2].may_describe = false;
    let site = TestCloud::new(denied).await;
    let error = site.found(JOIN).await.unwrap_err();
    assert!(
        error.starts_with("discover-aws: DescribeInstancesInput failed: UnauthorizedOperation: "),
        "{error}"
    );
    assert!(error.ends_with("status code: 403"), "{error}");
    // Without a role there are no keys. Other keys are not valid.
    let mut bare = cloud_with_local_caller();
    bare.machines[2].role = None;
    let site = TestCloud::new(bare).await;
    let error = site.found(JOIN).await.unwrap_err();
    assert!(error.contains("NoCredentialProviders"), "{error}");
    let text = format!("{JOIN} access_key_id=AKIDEXAMPLE secret_access_key=x");
    let error = site.found(&text).await.unwrap_err();
    assert!(error.contains("AuthFailure"), "{error}");
    let error = site.found("provider=gce tag_value=x").await.unwrap_err();
    assert_eq!(error, "discover: unknown provider gce");
    // The certificate is not valid for this name.
    let site = TestCloud::new(cloud_with_local_caller()).await;
    let text = JOIN.replace("us-east-2", "eu-west-1");
    let error = site.found(&text).await.unwrap_err();
    assert!(error.contains("certificate"), "{error}");
}

#[tokio::test]
async fn invalid_requests_are_refused_as_by_ec2() {
    let site = TestCloud::new(cloud_with_local_caller()).await;
    let error = site.found("provider=aws tag_value=x").await.unwrap_err();
    assert!(
        error.contains("InvalidParameterValue: The filter 'tag:' is invalid"),
        "{error}"
    );
    let responder = Responder::new(cloud());
    let host = ("host", "ec2.us-east-2.amazonaws.com");
    let unsigned = responder.ec2(&request("POST", "/", FIRST, &[host]));
    assert_eq!(unsigned.status, StatusCode::UNAUTHORIZED);
    assert!(unsigned.text.contains("<Code>AuthFailure</Code>"));
    let elsewhere = ("host", "sts.us-east-2.amazonaws.com");
    let elsewhere = responder.ec2(&request("POST", "/", FIRST, &[elsewhere]));
    assert_eq!(elsewhere.status, StatusCode::BAD_REQUEST);
}

#[test]
fn join_texts_are_parsed_as_by_go_discover() {
    let parse = |text: &str| arguments(text).map(|found| found.into_iter().collect::<Vec<_>>());
    let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    assert_eq!(
        parse("provider=aws  tag_key=\"a b\" tag_value=\"say \\\"x=y\\\"\""),
        Ok(vec![
            pair("provider", "aws"),
            pair("tag_key", "a b"),
            pair("tag_value", "say \"x=y\""),
        ])
    );
    for (text, problem) in [
        ("provider", "`provider` has no `=`"),
        ("provider=", "`provider` has no value"),
        ("a=1 a=2", "`a` is there twice"),
        ("a=\"1", "a quote is not closed"),
        ("a=b=c", "must be in quotes"),
    ] {
        let error = parse(text).unwrap_err().to_string();
        assert!(error.contains(problem), "{text}: {error}");
    }
}

#[test]
fn support_for_aws_is_detected_in_the_program() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &[u8]| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    // The text is split between two parts that are read separately.
    let mut whole = vec![b'd'; (1 << 20) - 5];
    let without = file("without", &whole);
    whole.extend(LOG_PREFIX.as_bytes());
    let with = file("nomad", &whole);
    let path = Some(folder.path().as_os_str());
    assert_eq!(can(without.to_str().unwrap(), None).unwrap(), "no\n");
    assert_eq!(can(with.to_str().unwrap(), None).unwrap(), "yes\n");
    assert_eq!(can("nomad", path).unwrap(), "yes\n");
    let error = can("consul", path).unwrap_err().to_string();
    assert_eq!(error, "there is no program `consul` on PATH");
}
