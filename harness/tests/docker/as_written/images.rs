//! What `up --from` says if a machine's image is not known, and after the user has named it.

use super::judged::{judge_edited, judge_with_images};
use super::mistakes::{DEBIAN, OF_FILES, OF_JOINING, OF_SCRIPTS, OWN_IMAGE};
use super::{Edit, IMAGE, MAIN, SERVER, SIMULATED, configuration, up};
use crate::{Sandbox, recordings};

crate::tests! {
    a_failure_is_certain_only_on_a_known_image_or_on_any: [Variant],
    a_broken_part_that_the_agents_do_not_need_is_only_a_doubt: [],
    a_machine_with_only_an_unknown_image_asks_for_its_template: [],
    a_missing_module_or_an_agent_of_ansible_is_a_doubt: [],
    an_unknown_image_is_only_named_but_a_part_that_fails_leaves_no_cluster: [Docker, Variant],
    of_two_templates_the_named_one_runs: [Docker, Nightly],
    nothing_is_said_about_a_configuration_that_is_made_up: [Docker, Nightly],
    nomad_is_not_taken_from_an_unknown_image: [Docker, Nightly],
}

const NOT_PUBLIC: Edit<'_> = (MAIN, "099720109477", "self");
const BY_ID: Edit<'_> = (MAIN, "data.aws_ami.ubuntu.id", "\"ami-1\"");
const SECOND_PART: Edit<'_> = (
    MAIN,
    "file(\"server.sh\")",
    r#""MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=B\n\n--B\n\n${@}--B\nContent-Type: text/x-shellscript\n\necho a\n--B--\n""#,
);

/// The shell, Nomad or AWS refuses what the user has written.
const ON_ANY_IMAGE: &[&str] = &[
    "gossip-key-for-urls",
    "in-encoded-script",
    "metadata-after-download",
    "open-quote",
    "public-address",
    "role-for-rds",
    "syntax-after-download",
    "unexpanded-variable",
    "unknown-key",
    "value-after-download",
    "wrong-architecture",
    "wrong-random-tag",
];

fn a_failure_is_certain_only_on_a_known_image_or_on_any() {
    let named = [(
        "data.aws_ami.ubuntu.id".to_owned(),
        "ubuntu:24.04".to_owned(),
    )];
    let mut certain = Vec::new();
    for (name, edits, _) in [OF_SCRIPTS, OF_FILES, OF_JOINING].concat() {
        if edits.contains(&OWN_IMAGE) || edits.contains(&DEBIAN) {
            continue;
        }
        let folder = configuration(&[edits, &[NOT_PUBLIC]].concat());
        let recording = recordings::read(&format!("boots/{name}"));
        match judge_with_images(folder.path(), &[], recording.clone()) {
            (20, _) => certain.push(name),
            (exit, text) => assert!(
                exit == 31 && text.contains("`--boot-image data.aws_ami.ubuntu.id=TEMPLATE`"),
                "{name}: {exit}: {text}"
            ),
        }
        let (exit, text) = judge_with_images(folder.path(), &named, recording);
        assert_eq!(exit, 20, "{name}: {text}");
    }
    certain.sort_unstable();
    assert_eq!(certain, ON_ANY_IMAGE);
}

fn a_broken_part_that_the_agents_do_not_need_is_only_a_doubt() {
    let (exit, text) = judge_edited(&[SECOND_PART], recordings::read("boots/healthy"));
    assert!(
        exit == 31 && text.contains("a part of it fails"),
        "{exit}: {text}"
    );
    let edits = [SECOND_PART, (SERVER, " --now", "")];
    let (exit, text) = judge_edited(&edits, recordings::read("boots/only-enabled"));
    assert!(
        exit == 20 && text.contains("never starts it") && text.contains("`echo a`"),
        "{exit}: {text}"
    );
}

fn first_line(text: &str) -> &str {
    text.lines()
        .find(|line| line.starts_with("cluster `"))
        .expect(text)
}

fn a_machine_with_only_an_unknown_image_asks_for_its_template() {
    let edits = [BY_ID, (MAIN, "user_data ", "# ")];
    let (exit, text) = judge_edited(&edits, recordings::read("boots/healthy"));
    assert!(
        exit == 31 && text.contains("`--boot-image ami-1=TEMPLATE`"),
        "{exit}: {text}"
    );
}

fn a_missing_module_or_an_agent_of_ansible_is_a_doubt() {
    let module = "module \"more\" {\n  source = \"example/cluster/aws\"\n}\n";
    let beside = format!("{module}@");
    let healthy = recordings::read("boots/healthy");
    let (exit, text) = judge_edited(&[(MAIN, "provider", &beside)], healthy.clone());
    assert!(
        exit == 31 && text.contains("terraform get"),
        "{exit}: {text}"
    );

    let machine = "resource \"aws_instance\" \"nomad_server\" {}\n";
    for (main, expected) in [
        (module, "terraform get"),
        (machine, "configured by Ansible"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join(".git")).unwrap();
        std::fs::write(folder.path().join(MAIN), main).unwrap();
        let playbook = "- hosts: all\n  roles:\n    - nomad\n";
        std::fs::write(folder.path().join("site.yml"), playbook).unwrap();
        let (exit, text) = judge_with_images(folder.path(), &[], healthy.clone());
        assert!(exit == 31 && text.contains(expected), "{exit}: {text}");
    }
}

async fn an_unknown_image_is_only_named_but_a_part_that_fails_leaves_no_cluster() {
    let sandbox = Sandbox::new().await;
    let edits = [BY_ID, SECOND_PART];
    let options = [SIMULATED];
    let (code, text) = up(&sandbox, "by-id", &edits, &options).await;
    assert!(code == 31 && text.contains("`echo a`"), "{code}: {text}");
    sandbox.assert_nothing_left("by-id").await;

    let (code, text) = up(&sandbox, "by-id", &edits[..1], &options).await;
    assert!(
        code == 0
            && first_line(&text).contains("but the boot did not test your image")
            && text.contains("`--boot-image ami-1=ubuntu:24.04`"),
        "{code}: {text}"
    );
    sandbox.run_ok(&["down", "by-id"]).await;
}

async fn of_two_templates_the_named_one_runs() {
    let sandbox = Sandbox::new().await;
    let other = "source \"amazon-ebs\" \"other\" {}\nbuild {\n  sources = [\"source.amazon-ebs.other\"]\n  \
                 provisioner \"shell\" { inline = [\"apt-get install -y nomad\"] }\n}\n@";
    let edits = [BY_ID, (MAIN, "user_data ", "# "), (IMAGE, "source ", other)];
    for (build, exit, expected) in [
        (None, 31, "`--boot-image ami-1=TEMPLATE`"),
        (Some("base"), 0, "is ready"),
        (Some("other"), 20, "has no user data"),
    ] {
        let option = build.map(|build| format!("--boot-image=ami-1=image.pkr.hcl:{build}"));
        let mut options = vec![SIMULATED];
        options.extend(option.as_deref());
        let (code, text) = up(&sandbox, "named", &edits, &options).await;
        assert!(
            code == exit && text.contains(expected),
            "{build:?}: {code}: {text}"
        );
        sandbox.run(&["down", "named"]).await;
    }
    sandbox.assert_nothing_left("named").await;
}

async fn nothing_is_said_about_a_configuration_that_is_made_up() {
    let sandbox = Sandbox::new().await;
    let edits = [
        BY_ID,
        (
            MAIN,
            "file(\"server.sh\")",
            r##""#!/bin/bash\nset -e\n/opt/nomad/bin/run-nomad --server --num-servers 1""##,
        ),
    ];
    let options = [SIMULATED, "--verbose", "--leave-out=aws_instance.client"];
    let (code, text) = up(&sandbox, "made-up", &edits, &options).await;
    assert!(
        code == 31
            && text.contains("cannot tell whether")
            && text.contains("--boot-image ami-1=")
            && !text.contains("default.hcl"),
        "{code}: {text}"
    );
    sandbox.assert_nothing_left("made-up").await;
}

async fn nomad_is_not_taken_from_an_unknown_image() {
    let sandbox = Sandbox::new().await;
    let configures = r##""#!/bin/bash\nset -e\ncat > /etc/nomad.d/nomad.hcl <<END\ndata_dir = \"/opt/nomad/data\"\nserver {\nenabled = true\nbootstrap_expect = 1\n}\nEND\nsystemctl restart nomad""##;
    let edits = [BY_ID, (MAIN, "file(\"server.sh\")", configures)];
    let (code, text) = up(&sandbox, "lacks", &edits, &[SIMULATED]).await;
    assert!(
        code == 31
            && text.contains("nothing that runs here installs Nomad")
            && text.contains("`--boot-image ami-1=TEMPLATE`")
            && !text.contains("ubuntu:24.04"),
        "{code}: {text}"
    );
    sandbox.assert_nothing_left("lacks").await;
}
