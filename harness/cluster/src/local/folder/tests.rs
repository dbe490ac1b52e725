//! Tests of folders and locks.

use std::os::unix::fs::PermissionsExt as _;

use rehearse_nomad::client::Token;
use rehearse_nomad::spec::{Arch, ClusterSpec};
use rehearse_nomad::target::EngineInfo;
use rehearse_nomad::tls::CertificateAuthority;

use super::*;

#[test]
fn only_one_process_can_lock_a_name() {
    let root = tempfile::tempdir().unwrap();
    let root = StateRoot::new(root.path());
    let first = root.lock("demo").unwrap();
    let error = root.lock("demo").unwrap_err();
    let pid = std::process::id();
    assert_eq!(
        error.to_string(),
        format!("cluster `demo` is in use by another process ({pid})")
    );
    root.lock("other").unwrap();
    drop(first);
    root.lock("demo").unwrap();
}

#[test]
fn a_lock_leaves_no_file_and_stale_ones_are_removed() {
    let folder = tempfile::tempdir().unwrap();
    let root = StateRoot::new(folder.path());
    let locks = folder.path().join(".locks");
    let left = || fs::read_dir(&locks).unwrap().count();
    drop(root.lock("demo").unwrap());
    assert_eq!(left(), 0);
    fs::write(locks.join("killed.lock"), "1\n").unwrap();
    let held = root.lock("held").unwrap();
    root.remove_stale_locks();
    assert_eq!(left(), 1, "the one that is held");
    root.lock("held").unwrap_err();
    drop(held);
}

#[test]
fn several_threads_never_hold_the_same_lock() {
    let folder = tempfile::tempdir().unwrap();
    let inside = std::sync::atomic::AtomicUsize::new(0);
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                let root = StateRoot::new(folder.path());
                let mut count = 0;
                while count < 200 {
                    let Ok(lock) = root.lock("demo") else {
                        continue;
                    };
                    assert_eq!(inside.fetch_add(1, std::sync::atomic::Ordering::SeqCst), 0);
                    std::thread::yield_now();
                    inside.fetch_sub(1, std::sync::atomic::Ordering::SeqCst);
                    drop(lock);
                    count += 1;
                }
            });
        }
    });
}

#[test]
fn secrets_can_only_be_read_by_their_owner() {
    let root = tempfile::tempdir().unwrap();
    let folder = StateRoot::new(root.path().join("deep/state")).cluster("demo");
    let authority = CertificateAuthority::new("global", time::OffsetDateTime::now_utc()).unwrap();
    let cli = authority.cli_leaf().unwrap();
    folder
        .write_secrets("global", &authority, &cli, "key")
        .unwrap();
    folder.write_token(&Token::new("secret")).unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(folder.path()), 0o700);
    assert_eq!(mode(&folder.path().join("tls")), 0o700);
    let mut names = Vec::new();
    for place in [folder.path().to_owned(), folder.path().join("tls")] {
        for entry in fs::read_dir(place).unwrap() {
            let entry = entry.unwrap();
            if entry.path().is_file() {
                assert_eq!(mode(&entry.path()), 0o600, "{:?}", entry.path());
                names.push(entry.file_name().to_string_lossy().into_owned());
            }
        }
    }
    names.sort();
    assert_eq!(
        names,
        [
            "global-cli-nomad-key.pem",
            "global-cli-nomad.pem",
            "gossip.key",
            "management.token",
            "nomad-agent-ca-key.pem",
            "nomad-agent-ca.pem",
        ]
    );
    assert_eq!(folder.read_token().unwrap(), Token::new("secret"));
    folder.remove().unwrap();
    folder.remove().unwrap();
    assert!(!folder.exists());
}

#[test]
fn settings_of_adopted_agents_can_only_be_read_by_their_owner() {
    let root = tempfile::tempdir().unwrap();
    let folder = StateRoot::new(root.path()).cluster("demo");
    let mut spec = ClusterSpec::new("demo", Arch::Amd64);
    let setting = AdoptedSetting {
        key: "consul.token".to_owned(),
        value: "hush".into(),
        place: "main.tf:3".to_owned(),
    };
    spec.adoption = serde_json::from_value(serde_json::json!({
        "source": "terraform", "agents": [{"name": "web-1", "role": "server", "substitutions": []}]
    }))
    .unwrap();
    let record = serde_json::json!({
        "schema": SCHEMA, "run": "a", "owner": "b", "phase": "ready", "created": 0, "spec": spec,
        "engine": EngineInfo::default(), "version": "2.0.5", "docker": "c", "subnet": "10.1.0.0/24", "agents": []
    });
    // The files of an earlier version can be opened, and have no settings.
    private_folder(folder.path()).unwrap();
    private_file(&folder.path().join("cluster.json"), &record.to_string()).unwrap();
    let mut record = folder.read().unwrap();
    let agent =
        |record: &mut ClusterRecord| record.spec.adoption.as_mut().unwrap().agents.remove(0);
    assert_eq!(agent(&mut record.clone()).settings, []);
    record.spec.adoption.as_mut().unwrap().agents[0].settings = vec![setting.clone()];
    folder.write(&record).unwrap();
    assert_eq!(agent(&mut folder.read().unwrap()).settings, [setting]);
    let public = fs::read_to_string(folder.path().join("cluster.json")).unwrap();
    assert!(!public.contains("hush"), "{public}");
    let secret = fs::metadata(folder.path().join(SETTINGS_FILE)).unwrap();
    assert_eq!(secret.permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_record_with_another_format_is_refused() {
    let root = tempfile::tempdir().unwrap();
    let folder = StateRoot::new(root.path()).cluster("demo");
    assert!(matches!(
        folder.read(),
        Err(ClusterFolderError::Absent { .. })
    ));
    private_folder(folder.path()).unwrap();
    private_file(&folder.path().join("cluster.json"), r#"{"schema": 1}"#).unwrap();
    let error = folder.read().unwrap_err();
    assert!(
        error.to_string().ends_with("schema 1, expected 2"),
        "{error}"
    );
    assert_eq!(error.hint().unwrap(), "rehearse down demo");
}
