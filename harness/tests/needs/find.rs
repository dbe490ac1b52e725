//! Looks for what tests need. Each error says what is missing, and how to get it.

use std::path::{Path, PathBuf};

use nix::unistd::{AccessFlags, access, geteuid};
use rehearse_cluster::docker::{self, AgentRuntime, labels};
use rehearse_cluster::emulation;
use rehearse_cluster::engine::{EngineKind, EngineRequest};
use rehearse_cluster::process::ProcessRuntime;
use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;

use super::Need;

/// The folders in the cache into which `ci/moto.sh` and `ci/terraform.sh` install.
const MOTO: &str = "moto-5.1.12";
const TERRAFORM: &str = "terraform-1.15.5-aws-6.46.0";
/// What `ci/machines.sh` installs last.
const MACHINES: &str = "terraform-tls-4.3.0-http-3.6.0";
/// The images that `ci/images.sh` builds.
pub const NGINX: &str = "localhost/rehearse-test/nginx:1";
pub const POSTGRES: &str = "localhost/rehearse-test/postgres:15";
pub const PROMETHEUS: &str = "localhost/rehearse-test/prometheus:2";
pub const REDIS: &str = "localhost/rehearse-test/redis:7";
pub const SHOP: &str = "localhost/rehearse-test/shop:1";

pub(super) async fn look_for(need: Need) -> Result<(), String> {
    match need {
        Need::Agents if ProcessRuntime::is_supported() => Ok(()),
        Need::Agents | Need::Docker => engine().await.map(drop),
        Need::Routes => routes().await,
        Need::Emulation => emulation().await,
        Need::NoReleaseImage => no_release_image().await,
        Need::Namespaces => namespaces().await,
        Need::Limits => limits(),
        Need::Netem => netem(),
        Need::Nomad => nomad().map(drop),
        Need::Versions => ["1.6.3", "1.7.7", "1.9.7", "1.11.3"]
            .iter()
            .try_for_each(|version| nomad_of(version).map(drop)),
        Need::Consul => consul().map(drop),
        Need::Vault => vault().map(drop),
        Need::Moto => moto().map(drop),
        Need::Terraform => terraform().map(drop),
        Need::Providers => providers().map(drop),
        Need::Machines => python_of_machines().map(drop),
        Need::Repositories => repositories().map(drop),
        Need::Images => images().await,
        Need::Long | Need::Variant | Need::Nightly => Ok(()),
    }
}

async fn engine() -> Result<impl AgentRuntime, String> {
    let connected = docker::connect(&Environment::of_process()).await;
    connected.map_err(|error| format!("{error} (hint: start Docker, or set DOCKER_HOST)"))
}

async fn routes() -> Result<(), String> {
    let engine = engine().await?;
    // An engine that answers with an error is not a reason to skip: the test will show what is wrong with it.
    let is_far = engine.facts().await.is_ok_and(|facts| !facts.local);
    let is_rootless = engine.report().await.is_ok_and(|report| report.rootless);
    if is_far || is_rootless {
        let why = "this machine has no route to containers (hint: use Docker Engine on Linux, not rootless)";
        return Err(why.to_owned());
    }
    Ok(())
}

/// Returns the agent program for s390x.
pub fn s390x_agent() -> Result<PathBuf, String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/static/s390x/rehearse-agent");
    let why = "there is no agent program for s390x (hint: ci/build-static.sh s390x --debug)";
    path.canonicalize().map_err(|_| why.to_owned())
}

async fn emulation() -> Result<(), String> {
    s390x_agent()?;
    let probed = emulation::probe(&engine().await?, Arch::S390x, &labels::of_tool("far")).await;
    let hinted = |error| format!("{error} (hint: sudo ci/qemu.sh s390x)");
    probed.map(drop).map_err(hinted)
}

async fn no_release_image() -> Result<(), String> {
    let arch = Arch::host().ok_or("there is no release for this architecture")?;
    let name = format!("rehearse:{}-{arch}", env!("CARGO_PKG_VERSION"));
    match engine().await?.image(&name).await {
        Ok(Some(_)) => Err(format!(
            "the test would replace the image `{name}` (hint: docker image rm {name})"
        )),
        _ => Ok(()),
    }
}

async fn images() -> Result<(), String> {
    let engine = engine().await?;
    for name in [NGINX, POSTGRES, PROMETHEUS, REDIS, SHOP] {
        if !matches!(engine.image(name).await, Ok(Some(_))) {
            return Err(format!("there is no image `{name}` (hint: ci/images.sh)"));
        }
    }
    Ok(())
}

async fn namespaces() -> Result<(), String> {
    let environment = Environment {
        agent: option_env!("CARGO_BIN_EXE_rehearse").map(PathBuf::from),
        ..Environment::of_process()
    };
    match ProcessRuntime::new(&environment).lacks_namespaces().await {
        Some(why) => Err(format!(
            "processes cannot have their own networks and disks: {why} (hint: run the tests as root on Linux)"
        )),
        None => Ok(()),
    }
}

fn limits() -> Result<(), String> {
    let top = Path::new("/sys/fs/cgroup");
    let in_v2 = std::fs::read_to_string(top.join("cgroup.controllers")).unwrap_or_default();
    for controller in ["cpu", "memory"] {
        let folder = if in_v2.split_whitespace().any(|word| word == controller) {
            top.to_owned()
        } else {
            top.join(controller)
        };
        // Root may be in a container, which cannot change them. For other users, Docker does that.
        let right = if geteuid().is_root() {
            AccessFlags::W_OK
        } else {
            AccessFlags::F_OK
        };
        access(&folder, right).map_err(|error| {
            format!(
                "cannot use control groups for `{controller}`: {error} (hint: run the tests on Linux, outside a container)"
            )
        })?;
    }
    Ok(())
}

fn netem() -> Result<(), String> {
    let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let release = read("/proc/sys/kernel/osrelease");
    let lists =
        |file| read(&format!("/lib/modules/{}/{file}", release.trim())).contains("sch_netem");
    if Path::new("/sys/module/sch_netem").exists()
        || lists("modules.builtin")
        || lists("modules.dep")
    {
        return Ok(());
    }
    Err(
        "this kernel has no module `sch_netem` (hint: install the extra modules of your kernel)"
            .to_owned(),
    )
}

/// Returns the path in a variable. It is not checked, so that a wrong one makes the tests fail.
fn named_by(variable: &str) -> Option<PathBuf> {
    let named = std::env::var_os(variable)?;
    // This fails for an empty text.
    std::path::absolute(named).ok()
}

fn cached(folder: &str, path: &str) -> Option<PathBuf> {
    let path = Environment::of_process().cache_root.join(folder).join(path);
    path.exists().then_some(path)
}

pub fn repositories() -> Result<PathBuf, String> {
    cached("repositories", "")
        .ok_or_else(|| "there is no repository with Nomad (hint: ci/repositories.sh)".to_owned())
}

/// Returns real Nomad.
pub fn nomad() -> Result<PathBuf, String> {
    let why =
        "REHEARSE_NOMAD_BINARY is not set (hint: export REHEARSE_NOMAD_BINARY=$(ci/nomad.sh))";
    named_by("REHEARSE_NOMAD_BINARY").ok_or_else(|| why.to_owned())
}

/// Returns the request for a cluster of real Nomad. Only for tests that need it.
pub fn nomad_engine() -> EngineRequest {
    let arch = Arch::host().expect("Nomad runs on this architecture");
    EngineRequest {
        kind: EngineKind::Binary,
        binaries: [(arch, nomad().unwrap())].into(),
        ..EngineRequest::default()
    }
}

/// Returns the path of this version of Nomad.
pub fn nomad_of(version: &str) -> Result<String, String> {
    let found =
        cached(&format!("nomad-{version}"), "bin/nomad").map(|path| path.display().to_string());
    found.ok_or_else(|| format!("Nomad {version} is not installed (hint: ci/nomad.sh {version})"))
}

/// Returns real Consul.
pub fn consul() -> Result<PathBuf, String> {
    let found = cached("consul-1.8.7", "usr/bin/consul")
        .or_else(|| Environment::of_process().find_program("consul"));
    found.ok_or_else(|| "Consul is not installed (hint: ci/consul.sh)".to_owned())
}

/// Returns real Vault.
pub fn vault() -> Result<PathBuf, String> {
    let found = cached("vault-1.21", "bin/vault")
        .or_else(|| Environment::of_process().find_program("vault"));
    found.ok_or_else(|| "Vault is not installed (hint: ci/vault.sh)".to_owned())
}

/// Returns moto's server.
pub fn moto() -> Result<PathBuf, String> {
    let found = named_by("REHEARSE_MOTO").or_else(|| cached(MOTO, "bin/moto_server"));
    found.ok_or_else(|| "moto is not installed (hint: ci/moto.sh)".to_owned())
}

/// Returns the command `terraform`.
pub fn terraform() -> Result<PathBuf, String> {
    let on_path = || Environment::of_process().find_program("terraform");
    let found = cached(TERRAFORM, "bin/terraform").or_else(on_path);
    found.ok_or_else(|| "Terraform is not installed (hint: ci/terraform.sh)".to_owned())
}

/// Returns a folder with the providers, for `terraform init -plugin-dir`.
pub fn providers() -> Result<PathBuf, String> {
    let found = named_by("REHEARSE_TERRAFORM_PLUGINS").or_else(|| cached(TERRAFORM, "plugins"));
    found.ok_or_else(|| "the AWS provider is not installed (hint: ci/terraform.sh)".to_owned())
}

/// Returns the Python that runs `tests/machines/machines.py`.
pub fn python_of_machines() -> Result<PathBuf, String> {
    let found = cached(MACHINES, ".").and(cached(MOTO, "bin/python"));
    found.ok_or_else(|| "the test machines are not installed (hint: ci/machines.sh)".to_owned())
}
