//! Tests what becomes of the settings that a client sends.

use super::*;

fn client() -> Client {
    let inspected = json!({
        "Id": "c1",
        "Name": "/rehearse-demo-client-1",
        "Config": { "Labels": {
            "rehearse.run": "r1",
            "rehearse.agent": "client-1",
            "rehearse.role": "client",
            "rehearse.origin": "image",
            "other": "x",
        } },
        "Mounts": [
            { "Type": "volume", "Destination": "/opt/nomad/data", "Source": "/var/lib/docker/volumes/v/_data" },
            { "Type": "volume", "Destination": "/run/rehearse", "Source": "/var/lib/docker/volumes/s/_data" },
        ],
    });
    Client::parse(&inspected, "rehearse-demo")
}

fn made(body: Value) -> Result<Rewritten, Refusal> {
    rewrite(body, &client(), &ResolvedPaths::new())
}

fn host(settings: &Value) -> Result<Value, Refusal> {
    Ok(made(json!({ "HostConfig": settings }))?.body["HostConfig"].take())
}

#[test]
fn containers_get_the_labels_of_their_cluster() {
    let request =
        json!({ "Labels": { "team": "red", "rehearse.run": "other", "rehearse.agent": "x" } });
    let expected = json!({
        "team": "red",
        "rehearse.run": "r1",
        "rehearse.role": "task",
        "rehearse.client": "rehearse-demo-client-1",
        "rehearse.network": "rehearse-demo",
    });
    assert_eq!(
        made(request).expect("it is allowed").body["Labels"],
        expected
    );
}

#[test]
fn only_the_clients_folders_can_be_mounted() {
    let request = json!({ "Binds": ["/opt/nomad/data/alloc/a/alloc:/alloc", "/opt/nomad/data/x:/x:ro,private", "cache:/c:ro"] });
    let host = host(&request).expect("they belong to the client");
    let at = "/var/lib/docker/volumes/v/_data";
    let expected = json!([
        format!("{at}/alloc/a/alloc:/alloc"),
        format!("{at}/x:/x:ro,rslave")
    ]);
    assert_eq!(host["Binds"], expected);
    let volume = &host["Mounts"][0];
    assert_eq!(volume["Source"], "rehearse-demo-client-1-cache");
    assert_eq!(volume["VolumeOptions"]["Labels"]["rehearse.run"], "r1");
    let shared =
        json!({ "Mounts": [{ "Type": "volume", "Source": "cluster.db", "Target": "/d" }] });
    let shared = super::tests::host(&shared).expect("it is the cluster's");
    assert_eq!(shared["Mounts"][0]["Source"], "rehearse-demo.db");
    let labels = json!({ "rehearse.run": "r1", "rehearse.role": "task" });
    assert_eq!(shared["Mounts"][0]["VolumeOptions"]["Labels"], labels);
    for path in [
        "/",
        "/etc",
        "/opt/nomad/database",
        "/opt/nomad/data/../../etc",
        "/run/rehearse",
    ] {
        for settings in [
            json!({ "Binds": [format!("{path}:/x")] }),
            json!({ "Mounts": [{ "Type": "bind", "Source": path, "Target": "/x" }] }),
        ] {
            let refusal = super::tests::host(&settings).expect_err(path);
            assert!(
                refusal
                    .message
                    .contains("can only use files below `/opt/nomad/data`"),
                "{refusal:?}"
            );
        }
    }
}

#[test]
fn links_to_files_outside_of_the_client_are_refused() {
    let link = "/opt/nomad/data/alloc/a/t/local/link";
    let body = json!({ "HostConfig": { "Binds": [format!("{link}:/x")] } });
    assert_eq!(sources(&body), [link]);
    let resolved = ResolvedPaths::from([(link.to_owned(), PathBuf::from("/"))]);
    assert!(rewrite(body.clone(), &client(), &resolved).is_err());
    let resolved = ResolvedPaths::from([(link.to_owned(), PathBuf::from("/opt/nomad/data/b"))]);
    let made = rewrite(body, &client(), &resolved).expect("it stays inside");
    assert_eq!(
        made.body["HostConfig"]["Binds"][0],
        "/var/lib/docker/volumes/v/_data/b:/x"
    );
}

#[test]
fn the_network_of_the_host_is_replaced_by_the_clients() {
    let request = json!({
        "Hostname": "h", "ExposedPorts": { "80/tcp": {} },
        "HostConfig": { "NetworkMode": "host", "Dns": ["10.0.0.1"], "PortBindings": { "80/tcp": [{ "HostIp": "10.0.0.21", "HostPort": "20001" }] } },
    });
    let made = made(request).expect("it is allowed").body;
    assert_eq!(made["HostConfig"]["NetworkMode"], "container:c1");
    for removed in [
        &made["Hostname"],
        &made["ExposedPorts"],
        &made["HostConfig"]["Dns"],
        &made["Labels"][PORTS],
    ] {
        assert_eq!(*removed, Value::Null);
    }
    for mode in ["", "default", "bridge"] {
        assert_eq!(
            host(&json!({ "NetworkMode": mode })).expect("it is the default")["NetworkMode"],
            "rehearse-demo"
        );
    }
    assert!(host(&json!({ "NetworkMode": "other" })).is_err());
    let joined = super::tests::made(
        json!({ "HostConfig": { "NetworkMode": "container:c9", "PidMode": "container:c8" } }),
    );
    assert_eq!(
        joined
            .expect("it is checked later whether they belong to the client")
            .joins,
        ["c8", "c9"]
    );
}

#[test]
fn published_ports_are_stored_in_a_label_for_the_proxy() {
    let bindings = json!({ "80/tcp": [{ "HostIp": "10.0.0.21", "HostPort": "20001" }], "80/udp": [{ "HostIp": "10.0.0.21", "HostPort": "20001" }] });
    let made = made(json!({ "HostConfig": { "PortBindings": bindings } }))
        .expect("it is allowed")
        .body;
    assert_eq!(made["HostConfig"]["PortBindings"], Value::Null);
    let label = made["Labels"][PORTS].as_str().expect("a label");
    let ports: Vec<Port> = serde_json::from_str(label).expect("it was written by `rewrite`");
    let port = |udp| Port {
        udp,
        ip: "10.0.0.21".to_owned(),
        port: 20_001,
        to: 80,
    };
    assert_eq!(ports, [port(false), port(true)]);
}

#[test]
fn settings_that_affect_the_machine_are_refused_unless_they_are_empty() {
    for settings in [
        json!({ "Privileged": true }),
        json!({ "Devices": [{ "PathOnHost": "/dev/sda" }] }),
        json!({ "DeviceRequests": [{ "Count": -1 }] }),
        json!({ "CapAdd": ["chown", "SYS_ADMIN"] }),
        json!({ "SecurityOpt": ["seccomp=unconfined"] }),
        json!({ "IpcMode": "host" }),
        json!({ "UTSMode": "host" }),
        json!({ "UsernsMode": "host" }),
        json!({ "CgroupnsMode": "host" }),
        json!({ "VolumesFrom": ["other"] }),
        json!({ "Runtime": "other" }),
        json!({ "OomScoreAdj": -1000 }),
        json!({ "Mounts": [{ "Type": "npipe" }] }),
        json!({ "Mounts": [{ "Type": "volume", "Source": "v", "VolumeOptions": { "DriverConfig": { "Options": { "device": "/etc" } } } }] }),
        json!({ "Mounts": [{ "Type": "volume", "Source": "v", "VolumeOptions": { "DriverConfig": { "Name": "nfs" } } }] }),
    ] {
        let refusal = host(&settings).expect_err("it affects the machine");
        assert!(
            refusal.message.contains("rehearsed client") || refusal.message.contains("expected"),
            "{refusal:?}"
        );
    }
    let empty = json!({
        "Privileged": false, "Devices": null, "ConsoleSize": [0, 0], "MaskedPaths": [], "OomScoreAdj": 0,
        "CapAdd": ["CAP_CHOWN", "net_raw"], "Memory": 5, "CgroupParent": "/x", "PidMode": "host",
        "RestartPolicy": { "Name": "unless-stopped" }, "LogConfig": { "Type": "syslog" },
    });
    let expected = json!({
        "ConsoleSize": [0, 0], "CapAdd": ["CAP_CHOWN", "net_raw"], "Memory": 5, "PidMode": "container:c1",
        "NetworkMode": "rehearse-demo", "Mounts": [], "LogConfig": { "Type": "json-file" },
        "Sysctls": { "net.ipv4.conf.all.rp_filter": "1" },
    });
    assert_eq!(host(&empty), Ok(expected));
}
