//! Each option that the output suggests works as it is printed.

use std::collections::BTreeSet;

use super::folders::write;
use super::surroundings::{Outside, group};
use crate::needs::find;
use crate::{Sandbox, containers};

crate::tests! {
    each_suggested_option_removes_its_reason_on_nomad_itself: [Docker, Routes, Namespaces, Nomad, Consul, Vault, Nightly],
}

/// The options that supply a substitute or test an assumption. A unit test has the values of `--fact`.
const OPTIONS: &str = "--acl-policy --allow-host --client-files --clients --consul --consul-key --engine --fact --host-volume \
                       --job-var --nomad-var --pull --region --vault --vault-secret";
const TEMPLATE: &str = r#"
vault {}
template {
  destination = "local/a"
  data        = <<EOT
{{ with nomadVar "nomad/jobs/values" }}{{ .word }}{{ end }}
{{ with nomadVar "shared/a" }}{{ .word }}{{ end }}
{{ with secret "kv/reader" }}{{ .Data.data.word }}{{ end }}
{{ with secret "pki/issue/web" "common_name=a" }}{{ .Data.word }}{{ end }}
{{ key "shop/a b" }}
${var.word}
EOT
}
"#;
const POLICY: &str =
    "namespace \"default\" {\n variables {\n path \"*\" { capabilities = [\"read\"] }\n }\n}\n";

/// Writes batch jobs that fail until they have all that they need.
fn write_jobs(sandbox: &Sandbox, image: &str, host: &str) {
    let batch = |id: &str, [before, parts]: [&str; 2], groups: String| {
        let text = format!("{before}\njob \"{id}\" {{\n type = \"batch\"\n {parts}\n {groups}}}\n");
        write(sandbox, &format!("{id}.nomad"), &text);
    };
    let counts = "test $(grep -cx real local/a) = 6";
    let values = group("g", "raw_exec", ["", TEMPLATE], counts);
    batch(
        "values",
        ["variable \"word\" {}", "region = \"eu\""],
        values,
    );

    let config = format!("image = \"{image}\"\n volumes = [\"/srv/my site:/site\"]");
    let mount = "volume_mount {\n volume = \"data\"\n destination = \"/data\"\n }";
    let volume = "volume \"data\" {\n type = \"host\"\n source = \"data\"\n }\n restart {";
    let files = group("g", "docker", [&config, mount], "cat /site/page /data/page");
    batch(
        "files",
        ["", "namespace = \"shop\""],
        files.replace("restart {", volume),
    );

    let artifact = format!("artifact {{\n source = \"http://{host}/a.txt\"\n }}");
    batch(
        "download",
        ["", ""],
        group("g", "raw_exec", ["", &artifact], "cat local/a.txt"),
    );
    let config = format!("image = \"{image}\"");
    batch(
        "calls",
        ["", ""],
        group("g", "docker", [&config, ""], &format!("curl {host}")),
    );
    let apart =
        group("g", "raw_exec", ["", ""], "true").replace("restart {", "count = 4\n restart {");
    batch("apart", ["", "constraint { distinct_hosts = true }"], apart);
}

/// Returns the options that a text suggests, as they are printed.
fn suggestions(text: &str) -> BTreeSet<String> {
    let pattern = regex::Regex::new(r"(?:add|started with) `(--[^`]+)`").unwrap();
    pattern
        .captures_iter(text)
        .map(|found| found[1].to_owned())
        .collect()
}

fn filled_in(option: &str, host: &str) -> Vec<String> {
    let nomad = find::nomad().unwrap().display().to_string();
    let mut words = shlex::split(option).unwrap();
    for word in &mut words {
        for (placeholder, value) in [
            ("KEY=", "word="),
            ("=VALUE", "=real"),
            ("=CLIENTS", "=all"),
            ("=FILE", "=policy.hcl"),
            ("=PATH", "=site"),
            ("PATH", &nomad),
            ("HOST", host),
        ] {
            *word = word.replace(placeholder, value);
        }
    }
    words
}

async fn each_suggested_option_removes_its_reason_on_nomad_itself() {
    let (sandbox, outside) = (Sandbox::new().await, Outside::start());
    let [host, _] = &outside.addresses;
    sandbox
        .run_ok(&[
            "up",
            "hints",
            "--engine=simulator",
            "--servers=1",
            "--clients=1",
        ])
        .await;
    let image = containers::image(&sandbox, "hints").await;
    sandbox.run_ok(&["down", "hints"]).await;
    write_jobs(&sandbox, &image, host);
    let directory = sandbox.folder.path();
    std::fs::create_dir(directory.join("site")).unwrap();
    std::fs::write(directory.join("site/page"), "real").unwrap();
    std::fs::write(directory.join("policy.hcl"), POLICY).unwrap();
    let settings = "engine = \"simulator\"\npull = \"never\"\nservers = 1\n";
    std::fs::write(directory.join("rehearse.hcl"), settings).unwrap();

    let programs = [find::consul(), find::vault()].map(|path| path.unwrap().with_file_name(""));
    let path = std::env::var_os("PATH").unwrap();
    let path =
        std::env::join_paths(programs.into_iter().chain(std::env::split_paths(&path))).unwrap();

    let (mut followed, mut arguments) = (BTreeSet::new(), Vec::new());
    loop {
        let mut command = sandbox.rehearse();
        command
            .args(["job", "test", "jobs", "--verbose"])
            .args(&arguments)
            .current_dir(directory)
            .env("PATH", &path)
            .env_remove("REHEARSE_PULL");
        let (code, out, err) = sandbox.texts(command).await;
        let (mut new, text) = (suggestions(&out), format!("{arguments:?}\n{out}{err}"));
        // It leaves the reason as it is.
        new.retain(|option| !option.starts_with("--accept "));
        assert!(new.is_disjoint(&followed), "{new:?} after {text}");
        if new.is_empty() {
            assert_eq!(code, 0, "{text}");
            break;
        }
        for option in new {
            arguments.extend(filled_in(&option, host));
            followed.insert(option);
        }
    }
    let names = followed
        .iter()
        .filter_map(|option| option.split(' ').next());
    assert_eq!(
        BTreeSet::from_iter(names),
        OPTIONS.split_whitespace().collect()
    );
}
