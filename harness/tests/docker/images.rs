//! Images that are created on top of others, and the release image.

use std::path::{Path, PathBuf};

use futures::StreamExt as _;
use rehearse_cluster::cluster::ClusterInternals as _;
use rehearse_cluster::docker::archive::{ArchiveContent, ImageRecipe};
use rehearse_cluster::docker::{ContainerPlan, Labels, LayerPlan, labels};
use rehearse_nomad::spec::Arch;

use super::Sandbox;

crate::tests! {
    a_layer_with_files_does_not_change_the_base_image: [Docker],
    the_release_image_can_be_loaded_and_run: [Docker, NoReleaseImage],
}

/// Labels with which `sweep` can remove what a crashed test leaves.
fn tool() -> Labels {
    labels::of_tool("layer-test")
}

/// Runs a command in a new container. Returns exit code and output.
async fn run_in(sandbox: &Sandbox, image: &str, command: &[&str]) -> (i64, String) {
    let plan = ContainerPlan {
        user: "10001".to_owned(),
        labels: tool(),
        ..ContainerPlan::alone(
            format!("rehearse-layer-test-{}", std::process::id()),
            image.to_owned(),
            Arch::host().unwrap().platform(),
            command.iter().map(|word| (*word).to_owned()).collect(),
        )
    };
    let id = sandbox.docker.create_container(&plan).await.unwrap();
    sandbox.docker.start_container(&id).await.unwrap();
    let code = sandbox.docker.wait_container(&id).await.unwrap();
    let mut log = sandbox.docker.logs(&id, None, false);
    let mut text = Vec::new();
    while let Some(piece) = log.next().await {
        text.extend_from_slice(piece.unwrap().bytes());
    }
    sandbox.docker.remove_container(&id).await.unwrap();
    (code, String::from_utf8_lossy(&text).into_owned())
}

async fn a_layer_with_files_does_not_change_the_base_image() {
    let sandbox = Sandbox::new().await;
    let cluster = sandbox
        .builder()
        .servers(1)
        .clients(0)
        .start()
        .await
        .unwrap();
    let base = cluster.target().record().agents[0].image.clone();
    cluster.tear_down().await.unwrap();
    let arch = Arch::host().unwrap();
    let below = sandbox.docker.image(&base).await.unwrap().unwrap();

    let mut recipe = ImageRecipe::new(arch);
    recipe.base = Some(below.id.clone());
    recipe.env = vec!["LAYERED=yes".to_owned()];
    let program = PathBuf::from(env!("CARGO_BIN_EXE_rehearse"));
    recipe.file("/opt/copy", 0o755, ArchiveContent::File(program));
    let archive = recipe.seal("rehearse/test").unwrap();
    let plan = LayerPlan {
        name: archive.name().to_owned(),
        base: below.id.clone(),
        platform: arch.platform(),
        env: archive.recipe().env.clone(),
        labels: [("rehearse.test".to_owned(), "layer".to_owned())].into(),
        tool: tool(),
    };
    sandbox
        .docker
        .layer_image(&plan, archive.layer())
        .await
        .unwrap();
    let made = sandbox.docker.image(&plan.name).await.unwrap().unwrap();
    assert_ne!(made.id, below.id);
    assert_eq!(made.arch, arch.to_string());
    assert_eq!(made.labels["rehearse.test"], "layer");
    assert_eq!(
        made.labels.get("rehearse.run").map(String::as_str),
        Some("")
    );

    // The program runs with the libraries of the base image.
    let (code, text) = run_in(&sandbox, &plan.name, &["/opt/copy", "agent", "-help"]).await;
    sandbox.docker.remove_image(&plan.name).await.unwrap();
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("Usage: nomad agent"), "{text}");
    let left = sandbox
        .docker
        .containers(&[("rehearse.run", Some("layer-test"))])
        .await
        .unwrap();
    assert!(left.is_empty(), "{left:?}");
    assert!(sandbox.docker.image(&base).await.unwrap().is_some());
}

/// Packs a program into a release archive, like `ci/release.sh`.
async fn release_of(program: &Path, folder: &Path, arch: Arch) {
    let version = env!("CARGO_PKG_VERSION");
    let name = format!("rehearse-{version}-linux-{arch}");
    let inside = folder.join(&name);
    std::fs::create_dir(&inside).unwrap();
    std::fs::copy(program, inside.join("rehearse")).unwrap();
    let tree = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    for licence in ["LICENSE-MIT", "LICENSE-APACHE"] {
        std::fs::copy(tree.join(licence), inside.join(licence)).unwrap();
    }
    let packed = tokio::process::Command::new("tar")
        .args(["-czf", &format!("{name}.tar.gz"), &name])
        .current_dir(folder)
        .status();
    assert!(packed.await.unwrap().success());
}

/// Runs `ci/tool-image.sh`. Returns whether it succeeded, and its output.
async fn tool_image(arch: Arch, folder: &Path) -> (bool, String) {
    let tree = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let output = tokio::process::Command::new(tree.join("ci/tool-image.sh"))
        .arg(arch.to_string())
        .arg(folder)
        .output();
    let output = output.await.unwrap();
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text).into_owned();
    (output.status.success(), text)
}

async fn the_release_image_can_be_loaded_and_run() {
    let sandbox = Sandbox::new().await;
    let arch = Arch::host().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let (made, text) = tool_image(arch, folder.path()).await;
    assert!(
        !made && text.contains(&format!("hint: ci/release.sh {arch}")),
        "{text}"
    );

    // Uses the small static program `probe`, because the real one takes minutes to build.
    let probe = format!("../images/probe/probe-{arch}");
    let probe = Path::new(env!("CARGO_MANIFEST_DIR")).join(probe);
    release_of(&probe, folder.path(), arch).await;
    let (made, text) = tool_image(arch, folder.path()).await;
    assert!(made, "{text}");
    let version = env!("CARGO_PKG_VERSION");
    let archive = folder
        .path()
        .join(format!("rehearse-{version}-image-{arch}.tar.gz"));
    let bytes = bytes::Bytes::from(std::fs::read(&archive).unwrap());

    let name = format!("rehearse:{version}-{arch}");
    let stream = futures::stream::iter([Ok(bytes.clone())]).boxed();
    sandbox.docker.load_image(&name, stream).await.unwrap();
    let facts = sandbox.docker.image(&name).await.unwrap().unwrap();
    let (code, text) = run_in(&sandbox, &name, &["/rehearse"]).await;
    sandbox.docker.remove_image(&name).await.unwrap();
    assert_eq!(facts.arch, arch.to_string());
    assert_eq!(code, 0, "{text}");
    assert!(text.trim_end().ends_with("probe ok"), "{text}");

    let (made_again, _) = tool_image(arch, folder.path()).await;
    assert!(made_again);
    assert!(
        std::fs::read(&archive).unwrap() == bytes,
        "it is not the same twice"
    );
}
