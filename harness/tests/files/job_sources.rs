//! `job check` and `lint` find jobs in folders, on standard input, in Terraform's resources and in packs.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

crate::tests! {
    a_job_is_read_from_standard_input: [],
    a_mistake_in_a_resource_is_reported_where_it_was_written: [],
    a_data_source_in_a_resource_becomes_a_variable_of_its_job: [],
    a_pack_is_rendered_by_the_users_program: [],
    a_template_is_recognised: [],
    a_job_whose_task_fails_is_refused_without_a_cluster: [],
    a_broken_job_in_a_folder_is_refused: [],
    a_job_in_utf_16_is_found_in_its_folder_and_rejected: [],
    a_job_in_latin_1_is_rejected_with_its_line: [],
    other_files_in_a_folder_are_named_and_do_not_fail_it: [],
    a_job_that_terraform_does_not_use_is_named: [],
    a_folder_of_scenarios_is_read_like_one_of_jobs: [],
    a_file_without_a_job_is_not_a_deleted_job: [],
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

fn a_job_whose_task_fails_is_refused_without_a_cluster() {
    let job = JOB.replace("COUNT", "").replace("command", "comand");
    for (command, expected) in [("job check", 2), ("job test --engine simulator", 30)] {
        let line = format!("DOCKER_HOST=unix://$PWD/absent.sock rehearse {command} a.nomad");
        let (code, text) = shell(&[("a.nomad", &job)], &line);
        assert!(
            code == Some(expected) && text.contains("but the task fails"),
            "{text}"
        );
    }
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

fn a_data_source_in_a_resource_becomes_a_variable_of_its_job() {
    let main = "data \"a\" \"b\" {}\nresource \"nomad_job\" \"web\" {\n  jobspec = templatefile(\"web.tftpl\", { b = data.a.b })\n}\n";
    let settings = "count = ${b.size}\n    meta { a = \"<p>${b.tags[\"x\"]}</p>\" }";
    let files = [
        ("tf/main.tf", main),
        ("tf/web.tftpl", &JOB.replace("COUNT", settings)),
    ];
    let check = "rehearse job check tf --var data_a_b_tags_x=c --var data_a_b_size";
    let (code, text) = shell(&files, &format!("{check}=2"));
    assert_eq!(code, Some(0), "{text}");
    let (code, text) = shell(&files, &format!("{check}=-2"));
    assert!(code == Some(2) && text.contains("web.tftpl:"), "{text}");

    // With placeholders, it gets as far as Docker.
    let test = "DOCKER_HOST=unix://$PWD/absent.sock rehearse job test tf --engine simulator";
    let (code, text) = shell(&files, test);
    assert_eq!(code, Some(10), "{text}");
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
            code == Some(expected) && text.contains("--render COMMAND"),
            "{text}"
        );
    }
}

fn a_broken_job_in_a_folder_is_refused() {
    let good = JOB.replace("COUNT", "");
    let wide: String = good.chars().flat_map(|c| [c, '\0']).collect();
    for (name, broken) in [
        ("jobs/api.json", r#"{"ID": "a", "TaskGroups": [{},]}"#),
        ("jobs/api.json", "\u{feff}{\r\n\"Job\": {\"ID\": \"a\""),
        ("jobs/api.json", r#"{"Job": {"ID": "a", "Groups": []}}"#),
        ("jobs/more/api.hcl", "job api {\n"),
        ("jobs/api.hcl", &wide),
        ("jobs/api.hcl", "# a\rjob \"api\" {\r"),
    ] {
        let files = [("jobs/web.nomad", good.as_str()), (name, broken)];
        let (code, text) = shell(&files, "rehearse job check jobs");
        assert!(code == Some(2) && text.contains(name), "{broken}: {text}");
    }
}

fn a_job_in_utf_16_is_found_in_its_folder_and_rejected() {
    let good = JOB.replace("COUNT", "");
    let little: String = good.chars().flat_map(|c| [c, '\0']).collect();
    let big: String = good.chars().flat_map(|c| ['\0', c]).collect();
    for (mark, wide) in [(r"\377\376", &little), (r"\376\377", &big), ("", &little)] {
        let line = format!("printf '{mark}' | cat - wide > jobs/api.hcl; rehearse job check jobs");
        let (code, text) = shell(&[("jobs/web.nomad", &good), ("wide", wide)], &line);
        assert_eq!(code, Some(2), "{text}");
        assert!(
            text.contains("`jobs/api.hcl`: line 1 is not UTF-8"),
            "{text}"
        );
    }
}

fn a_job_in_latin_1_is_rejected_with_its_line() {
    let job = JOB.replace("COUNT", "meta { city = \"K@ln\" }");
    for (command, expected) in [
        ("job check jobs/web.nomad", 2),
        ("job check jobs", 2),
        ("job test --engine simulator jobs/web.nomad", 30),
        ("job test --engine simulator jobs", 30),
    ] {
        let line =
            format!(r"mkdir jobs; LC_ALL=C tr @ '\366' <job >jobs/web.nomad; rehearse {command}");
        let (code, text) = shell(&[("job", &job)], &line);
        assert_eq!(code, Some(expected), "{command}: {text}");
        for wanted in [
            "`jobs/web.nomad`",
            "line 3 is not UTF-8: save the file as UTF-8",
        ] {
            assert!(text.contains(wanted), "{command}: {text}");
        }
    }
}

fn other_files_in_a_folder_are_named_and_do_not_fail_it() {
    let good = JOB.replace("COUNT", "");
    let files = [
        ("jobs/web.nomad", good.as_str()),
        ("jobs/web.nomad~", "job \""),
        ("jobs/._web.nomad", "job \""),
        ("jobs/a.json", r#"{"Job": {"Name": "of another program"},}"#),
        ("jobs/b.hcl", "job = [\n"),
    ];
    let line = "ln -s gone jobs/c.hcl; ln -s . jobs/d; rehearse job check jobs";
    let (code, text) = shell(&files, line);
    let expected = "warning: left out what cannot be read: `jobs/c.hcl`\n\
                    note: left out links to directories: `jobs/d`\n\
                    note: left out files without a job: `jobs/a.json`, `jobs/b.hcl`\n\
                    ok: jobs/web.nomad";
    assert!(code == Some(0) && text.starts_with(expected), "{text}");
}

fn a_job_that_terraform_does_not_use_is_named() {
    let main = "resource \"nomad_job\" \"web\" {\n  jobspec = file(\"web.nomad\")\n}\n";
    let (web, api) = (JOB.replace("COUNT", ""), JOB.replace("COUNT", "cont = 1"));
    let files = [
        ("tf/main.tf", main),
        ("tf/web.nomad", &web),
        ("tf/api.nomad", &api),
    ];
    let (code, text) = shell(&files, "rehearse job check tf");
    let warning = "no `nomad_job` resource uses: `tf/api.nomad`\n";
    assert!(code == Some(0) && text.contains(warning), "{text}");
    let (code, text) = shell(&files, "rehearse job check tf tf/api.nomad");
    assert!(code == Some(2) && !text.contains("left out"), "{text}");
}

fn a_folder_of_scenarios_is_read_like_one_of_jobs() {
    let files = [
        ("scenarios/a.hcl", "scenario \"a\" {}"),
        ("scenarios/team/b.scenario.hcl", "scenario \"b\" {}"),
    ];
    for command in ["scenario check", "run --list"] {
        let line = format!("ln -s me@laptop 'scenarios/.#c.scenario.hcl'; rehearse {command}");
        let (code, text) = shell(&files, &line);
        assert_eq!(code, Some(0), "{text}");
        for (name, _) in files {
            assert_eq!(text.matches(name).count(), 1, "{text}");
        }
    }
}

fn a_file_without_a_job_is_not_a_deleted_job() {
    let files = [
        ("jobs/web.nomad.hcl", &*JOB.replace("COUNT", "")),
        ("jobs/pool.nomad.hcl", "node_pool \"edge\" {}\n"),
    ];
    let (code, text) = shell(&files, "rehearse job check jobs");
    assert!(code == Some(0) && text.contains("without a job"), "{text}");
    for paths in ["./jobs/", "jobs/*"] {
        let line = format!(
            "touch jobs/empty.nomad.hcl; git init -q; git add .; git -c user.name=a -c user.email=a@b.test commit -qm a; \
             rehearse job test {paths} --since HEAD --engine simulator --pull never"
        );
        let (code, text) = shell(&files, &line);
        assert!(code == Some(0) && !text.contains("deleted"), "{text}");
    }
}
