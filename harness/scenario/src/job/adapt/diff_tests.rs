//! The diff names exactly what has changed.

use std::path::Path;

use rehearse_hcl::text;
use rehearse_nomad::listing::{self, ListingDepth};

use super::*;

/// Has what the sample jobs lack: settings that only production can run.
const DEMANDING: &str = r#"
job "demanding" {
  namespace   = "shop"
  datacenters = ["eu-1"]
  node_pool   = "edge"
  constraint {
    attribute = "${attr.kernel.version}"
    operator  = "version"
    value     = ">= 3.0"
  }
  constraint {
    attribute = "${attr.unique.hostname}"
    value     = "db"
  }
  group "app" {
    network {
      mode     = "cni/mine"
      hostname = "app"
      dns {
        servers = ["10.0.0.2"]
      }
      port "http" {
        to           = 80
        host_network = "public"
      }
    }
    volume "data" {
      type            = "csi"
      source          = "data"
      access_mode     = "multi-node-multi-writer"
      attachment_mode = "file-system"
    }
    service {
      name = "app"
      port = "http"
      meta {
        owner = "shop"
      }
      check {
        type     = "script"
        task     = "main"
        command  = "/bin/true"
        interval = "5s"
        timeout  = "2s"
      }
      check {
        type           = "http"
        path           = "/health"
        interval       = "30s"
        timeout        = "2s"
        initial_status = "passing"
      }
    }
    task "main" {
      driver = "docker"
      config {
        image        = "app:1"
        force_pull   = true
        cap_add      = ["chown", "sys_admin"]
        runtime      = "runsc"
        volumes      = ["/etc/localtime:/etc/localtime"]
        logging {
          type = "journald"
        }
        mount {
          type   = "bind"
          source = "/var/run/docker.sock"
          target = "/docker.sock"
        }
      }
      volume_mount {
        volume           = "data"
        destination      = "/data"
        propagation_mode = "private"
      }
      vault {
        role = "app"
      }
      artifact {
        source      = "https://example.test/a.tar"
        destination = "local/a"
      }
      template {
        source      = "/srv/app.tpl"
        destination = "local/app.conf"
      }
      action "flush" {
        command = "/bin/flush"
      }
    }
    task "side" {
      driver = "docker"
      config {
        image      = "side:1"
        privileged = true
      }
      env {
        LEVEL = "debug"
      }
    }
    task "tool" {
      driver = "exec"
      user   = "tool"
      config {
        command  = "/bin/sleep"
        pid_mode = "private"
      }
    }
  }
}
"#;

fn samples() -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("carried/jobs/");
    let mut texts = vec![DEMANDING.to_owned()];
    for path in listing::files(&folder, ListingDepth::All).unwrap() {
        if path.to_string_lossy().ends_with(".nomad.hcl") {
            texts.push(std::fs::read_to_string(path).unwrap());
        }
    }
    assert!(texts.len() > 20);
    texts
}

fn parsed(text: &str) -> ParsedJobFile {
    ParsedJobFile::read(text, |_| Values::default())
}

fn diff(old: &ParsedJobFile, new: &ParsedJobFile) -> JobDiff {
    let [old, new] = [old, new].map(|file| JobSettings::of(file, file, &|text| text));
    JobDiff::between(Some(&old), &new)
}

fn changed_spots(old: &str, new: &str) -> Vec<String> {
    let diff = diff(&parsed(old), &parsed(new));
    Vec::from_iter(
        diff.settings()
            .iter()
            .map(|setting| setting.spot.to_string()),
    )
}

#[test]
fn comments_and_layout_are_no_change() {
    let unknown = DEMANDING.replace("\"debug\"", "bcrypt(\"a\")");
    let random = DEMANDING.replace("\"debug\"", "\"a-${substr(uuidv4(), 0, 8)}\"");
    for text in samples().into_iter().chain([unknown, random]) {
        let body = hcl::Body::from(text::parse_job(&text).unwrap());
        let mut versions = vec![format!("# New.\n\n{}", text.replace("job \"", "job   \""))];
        // The formatter indents the lines of a heredoc.
        if !text.contains("<<") {
            versions.push(hcl::format::to_string(&body).unwrap());
            versions.push(text.replace('\n', "\r\n"));
        }
        for new in versions {
            assert_eq!(changed_spots(&text, &new), [""; 0], "{new}");
        }
    }
}

#[test]
fn a_block_that_is_added_removed_or_moved_does_not_change_the_others() {
    let job = |parts: &str| {
        format!("job \"a\" {{\n group \"g\" {{\n task \"t\" {{\n {parts}\n }}\n }}\n}}\n")
    };
    let [a, b] = ["a", "b"].map(|name| format!("KIND {{\n source = \"{name}\"\n }}\n"));
    let (ab, ba) = (format!("{a}{b}"), format!("{b}{a}"));
    for (kind, old, new, expected) in [
        ("artifact", &b, &ab, &["g.t.artifact.source"][..]),
        ("artifact", &ab, &b, &["g.t.artifact[1]"]),
        ("artifact", &ab, &ba, &[]),
        ("template", &ab, &ba, &["g.t.template[1]"]),
    ] {
        let [old, new] = [old, new].map(|parts| job(&parts.replace("KIND", kind)));
        assert_eq!(changed_spots(&old, &new), expected, "{new}");
    }
    assert_eq!(changed_spots(&job(""), &job("vault {}")), ["g.t.vault"]);
    let [block, map] = ["env { A = 1 }", "env = { A = 1 }"].map(job);
    assert_eq!(changed_spots(&block, &map), [""; 0]);
}

#[test]
fn what_cannot_be_evaluated_is_not_taken_for_equal() {
    let job = |value: &str, parts: &str| {
        format!(
            "locals {{\n a = \"{value}\"\n}}\njob \"a\" {{\n group \"g\" {{\n {parts}\n }}\n}}\n"
        )
    };
    let dynamic = "dynamic \"service\" {\n for_each = [bcrypt(local.a)]\n content {}\n }";
    for parts in ["meta { a = bcrypt(local.a) }", dynamic] {
        assert_ne!(changed_spots(&job("1", parts), &job("2", parts)), [""; 0]);
    }
    // Only Nomad up to 1.8 reads these.
    let with_comma = "job \"a\" { type = \"batch\", group \"g\" {} }";
    let without = "job \"a\" {\n type = \"batch\"\n group \"g\" {}\n}\n";
    assert_ne!(changed_spots(without, with_comma), [""; 0]);
}
