//! `job check` and `lint` find jobs on standard input, in Terraform's resources and in packs.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

crate::tests! {
    a_job_is_read_from_standard_input: [],
    a_mistake_in_a_resource_is_reported_where_it_was_written: [],
    a_pack_is_rendered_by_the_users_program: [],
    a_template_is_recognised: [],
}

const JOB: &str = "job \"web\" {\n  group \"g\" {\n    COUNT\n    task \"t\" {\n      driver = \"raw_exec\"\n      \
                   config { command = \"/bin/true\" }\n    }\n  }\n}\n";

/// Runs a line of the shell in a folder with these files. Returns the exit code and all output.
pub fn shell(files: &[(&str, &str)], line: &str) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    let own = Path::new(env!("CARGO_BIN_EXE_rehearse"))
        .parent()
        .unwrap()
        .display();
    let output = Command::new("/bin/sh")
        .args(["-c", &format!("{line} 2>&1")])
        .env(
            "PATH",
            format!("{}/bin:{own}:/usr/bin:/bin", folder.path().display()),
        )
        .current_dir(folder.path())
        .output()
        .unwrap();
    (
        output.status.code(),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

fn a_job_is_read_from_standard_input() {
    let (code, text) = shell(
        &[("a", &JOB.replace("COUNT", "cuont = 2"))],
        "cat a | rehearse job check -",
    );
    assert!(
        code == Some(2) && text.contains("standard input:3:5"),
        "{text}"
    );
}

fn a_mistake_in_a_resource_is_reported_where_it_was_written() {
    let main = "variable \"n\" {}\nresource \"nomad_job\" \"web\" {\n  jobspec = templatefile(\"web.tftpl\", { n = var.n })\n}\n";
    let template = JOB.replace("COUNT", "cuont = ${n}");
    let files = [("tf/main.tf", main), ("tf/web.tftpl", &template)];
    for (command, expected) in [("job check", 2), ("lint", 40)] {
        let (code, text) = shell(&files, &format!("rehearse {command} tf --var n=2"));
        assert_eq!(code, Some(expected), "{text}");
        assert!(
            text.contains("web.tftpl:3") && text.contains("`nomad_job.web`"),
            "{text}"
        );
    }
    let (code, text) = shell(&files, "rehearse job check tf");
    assert!(code == Some(2) && text.contains("is not known"), "{text}");
}

fn a_pack_is_rendered_by_the_users_program() {
    let program = "#!/bin/sh\n[ \"$1 $2 $5\" = 'render ./pack --var=n=2' ] && cp rendered \"${3#--to-dir=}/web.nomad\"\n";
    let job = JOB.replace("COUNT", "");
    let files = [
        ("pack/metadata.hcl", ""),
        ("rendered", &job),
        ("bin/nomad-pack", program),
    ];
    let (code, text) = shell(&files, "rehearse job check pack --var n=2");
    assert!(
        code == Some(0) && text.contains("ok: rendered web.nomad"),
        "{text}"
    );
    let (code, text) = shell(&files, "rehearse job check pack");
    assert!(
        code == Some(2) && text.contains("`nomad-pack render pack`"),
        "{text}"
    );
}

fn a_template_is_recognised() {
    for (count, expected) in [
        ("count = [[ .count ]]", 2),
        ("meta { a = \"[[ .a ]]\" }", 0),
    ] {
        let (code, text) = shell(
            &[("a.nomad", &JOB.replace("COUNT", count))],
            "rehearse job check a.nomad",
        );
        assert!(
            code == Some(expected) && text.contains("levant render a.nomad"),
            "{text}"
        );
    }
}
