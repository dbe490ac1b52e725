//! Tests each requirement, both missing and fulfilled. Some checks about users are skipped for root,
//! because root can write everywhere.

use std::os::unix::fs::PermissionsExt as _;

use rehearse_jobspec::version::follow_in_this_test;

use super::*;

/// Starts with these settings, and the data in `root/nomad/data`.
fn started(root: &Path, role: &str, settings: &str) -> Result<(), String> {
    let file = root.join("nomad.hcl");
    let data = root.join("nomad/data");
    let text = format!(
        "data_dir = \"{}\"\nadvertise {{ http = \"127.0.0.1\" rpc = \"127.0.0.1\" serf = \"127.0.0.1\" }}\n\
         {role} {{ enabled = true }}\n{settings}\n",
        data.display()
    );
    fs::write(&file, text).unwrap();
    let config = crate::config::load(&[file]).map_err(|error| error.to_string())?;
    prepare(&config).map_err(|error| error.to_string())
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn a_client_creates_its_folders_as_the_followed_version_does() {
    let root = tempfile::tempdir().unwrap();
    started(root.path(), "client", "").unwrap();
    let nomad = root.path().join("nomad");
    assert_eq!(mode(&nomad.join("data/client")), 0o700);
    assert_eq!(mode(&nomad.join("data/alloc")), 0o711);
    assert_eq!(mode(&nomad.join("alloc_mounts")), 0o711);
    assert!(!nomad.join("data/server").exists());
    let path = |setting: &str, version: Version| {
        let folder = FOLDERS
            .iter()
            .find(|folder| folder.setting == setting)
            .unwrap();
        assert_eq!(folder.since, version);
        folder.path(Path::new("/opt/nomad/data"), &Block::default())
    };
    let mounts = path("client.alloc_mounts_dir", Version::new(1, 8, 0));
    assert_eq!(mounts, Path::new("/opt/nomad/alloc_mounts"));
}

#[test]
fn a_setting_moves_a_folder_and_its_subfolders() {
    let root = tempfile::tempdir().unwrap();
    let elsewhere = root.path().join("state");
    let setting = format!("server {{ data_dir = \"{}\" }}", elsewhere.display());
    started(root.path(), "server", &setting).unwrap();
    assert_eq!(mode(&elsewhere.join("keystore")), 0o700);
    assert!(elsewhere.join("raft").is_dir());
    assert!(!root.path().join("nomad/data/server").exists());
}

#[test]
fn the_error_contains_the_folder_that_cannot_be_created() {
    let root = tempfile::tempdir().unwrap();
    // A file at this path is also an error for root.
    let file = root.path().join("file");
    fs::write(&file, "").unwrap();
    let setting = format!(
        "client {{ alloc_mounts_dir = \"{}/mounts\" }}",
        file.display()
    );
    let error = started(root.path(), "client", &setting).unwrap_err();
    assert!(error.contains("file/mounts`: Not a directory"), "{error}");
    assert!(error.contains("`client.alloc_mounts_dir`"), "{error}");
}

#[test]
fn host_volumes_must_exist() {
    let root = tempfile::tempdir().unwrap();
    let volume = |path: &Path| {
        let path = path.display();
        format!("client {{ host_volume \"certs\" {{ path = \"{path}\" }} }}")
    };
    started(root.path(), "client", &volume(root.path())).unwrap();
    let missing = volume(&root.path().join("none"));
    let error = started(root.path(), "client", &missing).unwrap_err();
    assert!(
        error.starts_with("host volume `certs`: cannot use"),
        "{error}"
    );
}

#[test]
fn settings_prevent_the_start_from_the_right_version_on() {
    let root = tempfile::tempdir().unwrap();
    let many = "server { num_schedulers = 100000 }";
    let both = "server {\n raft_boltdb { no_freelist_sync = true }\n raft_logstore { backend = \"wal\" }\n}";
    let strict = "server { client_introduction { enforcement = \"strict\" } }";
    for (settings, word) in [
        (many, "num_schedulers"),
        (both, "exclude each other"),
        (strict, "introduction tokens"),
    ] {
        let error = started(root.path(), "server", settings).unwrap_err();
        assert!(error.contains(word), "{error}");
    }
    started(root.path(), "server", "server { num_schedulers = 1 }").unwrap();
    follow_in_this_test(1, 9, 7);
    started(root.path(), "server", many).unwrap();
    // In older versions, the key does not exist.
    let error = started(root.path(), "server", strict).unwrap_err();
    assert!(
        error.contains("unexpected keys client_introduction"),
        "{error}"
    );
}
