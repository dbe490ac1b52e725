//! Tests downloads, archives and installers.

use super::with_shims;
use crate::log::{self, ShimCallKind};

#[test]
fn the_url_determines_the_content_of_an_archive_even_if_it_is_renamed() {
    const URL: &str = "https://releases.hashicorp.com/nomad/1.11.3/nomad_1.11.3_linux_amd64.zip";
    for (script, version) in [
        ("curl -fsSLo n.zip URL; unzip -o n.zip -d bin", "1.11.3"),
        (
            "curl -fsSL URL -o nomad.zip; unzip nomad.zip; mkdir bin; mv nomad bin/",
            "1.11.3",
        ),
        (
            "curl -O URL; unzip -q nomad_1.11.3_linux_amd64.zip -d bin",
            "1.11.3",
        ),
        (
            "curl -fsSLO --retry-max-time 9 URL -O URL.sig; cat *.sig > /dev/null; unzip *.zip -d bin",
            "1.11.3",
        ),
        ("curl --remote-name URL; unzip *.zip -d bin", "1.11.3"),
        ("curl URL > x; mv x y.zip; unzip y.zip -d bin", "1.11.3"),
        ("wget -O n.zip URL; unzip n.zip -d bin", "1.11.3"),
        ("wget -qO n.zip URL; unzip n.zip -d bin", "1.11.3"),
        ("wget -qO- URL > n.zip; unzip n.zip -d bin", "1.11.3"),
        ("wget -q -P got URL; unzip got/*.zip -d bin", "1.11.3"),
        (
            "curl -o n.zip URL; mkdir bin; unzip -p n.zip nomad > bin/nomad; chmod +x bin/nomad",
            "1.11.3",
        ),
        (
            "aws s3 cp s3://b/nomad.zip n.zip --region us-west-2; unzip n.zip -d bin",
            "0.0.0",
        ),
        (
            "aws s3 cp s3://b/nomad_1.11.3.zip .; unzip nomad_1.11.3.zip -d bin",
            "1.11.3",
        ),
        (
            "aws s3 cp --quiet s3://b/nomad-1.11.3.tgz got/; mkdir bin; tar -xzf got/*.tgz -C bin",
            "1.11.3",
        ),
        (
            "mkdir bin; curl -fsSL https://x.invalid/nomad_1.11.3.tar.gz | tar xz -C bin",
            "1.11.3",
        ),
        // The download's URL contains no version, so the file's name is used.
        (
            "curl -o nomad_1.11.3.zip https://x.invalid/latest; unzip nomad_1.11.3.zip -d bin",
            "1.11.3",
        ),
    ] {
        let script = script.replace("URL", URL);
        let output = with_shims(&format!("({script}) > /dev/null\nbin/nomad version"));
        assert_eq!(output, format!("Nomad v{version}\n"), "{script}");
    }
}

#[test]
fn an_archive_may_contain_a_folder_with_its_own_name() {
    let get =
        "curl -O https://x.invalid/v1.8.0/node_exporter-1.8.0.linux-amd64.tar.gz; tar xzf node*.gz";
    let nested = with_shims(&format!("{get}; ls node_exporter-1.8.0.linux-amd64"));
    assert_eq!(nested, "node_exporter\n");
    // Only wget decodes a URL.
    let decoded =
        with_shims("wget -q https://x.invalid/a%2Bb.zip; curl -sO https://x.invalid/a%2Bb.zip; ls");
    assert_eq!(decoded, "a%2Bb.zip\na+b.zip\n");
    let flat = with_shims(&format!("{get} --strip-components=1; ls -d node_exporter*"));
    assert_eq!(
        flat,
        "node_exporter\nnode_exporter-1.8.0.linux-amd64.tar.gz\n"
    );
    let patterns = with_shims(
        "mkdir to; curl -O https://x.invalid/rkt-v1.0.tar.gz; tar xzf rkt-v1.0.tar.gz; mv rkt-v1.0/*.aci to; ls to | wc -l",
    );
    assert_eq!(patterns.trim(), "1");
}

#[test]
fn real_files_and_programs_are_not_replaced() {
    // Real archives are unpacked normally, also from a pipe.
    let tar = "echo a > a; /usr/bin/tar -cf a.tar a || /bin/tar -cf a.tar a; rm a; ";
    for command in [
        "tar -xf a.tar",
        "cat a.tar | tar -x",
        "cat a.tar | tar -xf -",
    ] {
        assert_eq!(with_shims(&format!("{tar}{command}; cat a")), "a\n");
    }
    let license = with_shims("mkdir a; cp $PWD/a/nomad.hclic b; cat b");
    assert_eq!(license, "stand-in for a license\n");
    // A program of the image is kept, even if another version of it is downloaded.
    let program = "mkdir bin; printf '#!/bin/sh\\necho real\\n' > bin/jq; chmod +x bin/jq\n\
                   curl -so $PWD/bin/jq https://x.invalid/jq-linux64; bin/jq";
    assert_eq!(with_shims(program), "real\n");
    // Uploading a file to a bucket does not change it.
    let upload = "echo a > a; aws s3 cp a s3://b/a > /dev/null; cat a";
    assert_eq!(with_shims(upload), "a\n");
    let installer = "curl -so awscliv2.zip https://awscli.amazonaws.com/awscli-exe-linux-x86_64.zip\n\
                     unzip -q awscliv2.zip; ./aws/install --update; [ -x ../usr/local/bin/aws ]";
    assert_eq!(with_shims(installer), "");
    let checked = "curl -fsSLO https://x.invalid/nomad_1.11.3_SHA256SUMS; head -c 8 *SUMS > /dev/null\n\
                   curl -fsSLo nomad_1.11.3_linux_amd64.zip https://x.invalid/nomad_1.11.3_linux_amd64.zip\n\
                   grep linux_amd64 *SUMS | sha256sum -c > /dev/null";
    assert_eq!(with_shims(checked), "");
}

#[test]
fn running_a_downloaded_installer_is_only_logged() {
    for script in [
        "curl -fsSL https://get.docker.com | sh",
        "curl -fsSL https://get.docker.com/ | sudo sh -s -- --version 24",
        "curl -fsSL https://get.docker.com -o get-docker.sh; sudo sh get-docker.sh",
        "wget -qO- https://get.docker.com | sh",
    ] {
        let output = with_shims(&format!("{script}; cat ../rehearse/log"));
        let calls = log::read(&output);
        let last = calls.last().unwrap();
        assert_eq!(
            (last.kind, last.line().as_str()),
            (ShimCallKind::Install, "get.docker.com docker"),
            "{script}: {output}"
        );
    }
    let runs = with_shims("curl https://get.docker.com | sh; systemctl is-active docker");
    assert_eq!(runs, "active\n");
    let output = with_shims("curl https://x.invalid/setup.sh | sh; cat ../rehearse/log");
    let calls = log::read(&output);
    assert_eq!(
        calls.last().unwrap().line(),
        "stand-in for setup.sh",
        "{output}"
    );
}

#[test]
fn a_script_can_check_whether_a_url_exists() {
    for (script, expected) in [
        (
            "wget -S --spider URL 2>&1 | grep -c 'HTTP/1.1 200 OK'; ls",
            "1\n",
        ),
        ("wget -q --spider URL && ls", ""),
        ("wget -S --spider none 2>&1 | grep 200 || echo no", "no\n"),
        ("wget -q none || echo $?; ls", "4\n"),
        ("curl -sw '%{http_code} ' none || echo $?", "000 6\n"),
        ("curl -fsSI URL | head -n 1", "HTTP/1.1 200 OK\n"),
        ("curl -si URL | tail -n 1", "stand-in for a.zip"),
        ("curl -s -w '\\n%{http_code}' URL | tail -n 1", "200"),
        (
            "curl -sw 'code:%{http_code}\\n' URL | sed 's/.*code://'",
            "200\n",
        ),
        (
            "curl -sLo /dev/null -w '%{url_effective}' https://x.invalid/releases/latest",
            "https://x.invalid/releases/tag/v0.0.0",
        ),
    ] {
        let output = with_shims(&script.replace("URL", "https://x.invalid/a.zip"));
        assert_eq!(output, expected, "{script}");
    }
}

#[test]
fn wget_does_not_overwrite_an_existing_file() {
    let twice = |options: &str| {
        with_shims(&format!(
            "for i in 1 2; do wget {options} https://x.invalid/a.zip; done; ls"
        ))
    };
    assert_eq!(twice("-q"), "a.zip\na.zip.1\n");
    for options in ["-qN", "-c", "-q -nc", "-O a.zip", "--timestamping"] {
        assert_eq!(twice(options), "a.zip\n", "{options}");
    }
}

#[test]
fn a_cloned_repository_has_the_folders_that_scripts_use() {
    let commands = "git clone https://x.invalid/a/infra.git; cd infra/nomad/server";
    let script = format!(
        "mkdir ../rehearse/parts; echo '{commands}' > ../rehearse/parts/0\n{commands}\nbasename $PWD"
    );
    assert_eq!(with_shims(&script), "server\n");
}
