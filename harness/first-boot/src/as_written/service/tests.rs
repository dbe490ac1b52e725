//! `units.txt` has a name, a unit and maybe a drop-in file in each line. `answers.txt` has what the real systemd does
//! with them: `ci/nightly.sh units` asks it again.

use super::*;
use crate::disk::DiskEntry;

fn write(disk: &mut MachineDisk, path: &str, text: &str) {
    disk.entries.insert(
        path.to_owned(),
        DiskEntry::new(0o755, 0, DiskFileContent::Text(text.to_owned())),
    );
}

fn machine(files: &str) -> MachineDisk {
    let mut disk = MachineDisk::default();
    for folder in ["/etc/default", "/opt/nomad"] {
        disk.entries.insert(
            folder.to_owned(),
            DiskEntry::new(0o755, 0, DiskFileContent::Folder),
        );
    }
    write(&mut disk, "/usr/bin/nomad", "");
    write(&mut disk, "/etc/hostname", "laptop\n");
    write(&mut disk, "/etc/passwd", "root:x:0:0");
    write(&mut disk, "/etc/group", "root:x:0:");
    write(
        &mut disk,
        "/etc/default/nomad",
        "QUOTED=\"a b\"\nexport EXPORTED=c\n",
    );
    let files = files
        .replace("@START", "ExecStart=/usr/bin/nomad agent")
        .replace("\\n", "\n")
        .replace("\\r", "\r")
        .replace("\\\\", "\\");
    for (text, end) in files.split(" | ").zip(["", ".d/a.conf"]) {
        write(
            &mut disk,
            &format!("/etc/systemd/system/nomad.service{end}"),
            text,
        );
    }
    disk
}

#[test]
fn units_start_as_under_the_real_systemd() {
    let mut answers = include_str!("answers.txt").lines();
    for line in include_str!("units.txt").lines() {
        let (name, files) = line.split_once(" | ").unwrap();
        let mut disk = machine(files);
        let script = ServiceOnDisk::read(&disk, "nomad").unwrap().preparation();
        let output = std::process::Command::new("sh")
            .args(["-c", &script])
            .output()
            .unwrap();
        // boot.sh takes any other end for the time limit.
        assert!(output.status.success(), "{name}: {script}");
        write(
            &mut disk,
            "/rehearse/prepared",
            &String::from_utf8_lossy(&output.stdout),
        );
        let answer = match ServiceOnDisk::read(&disk, "nomad").unwrap().start(true) {
            Ok(start) if start.may_write("/opt/nomad/data") => {
                format!("runs [{}]", start.arguments.join("]["))
            }
            Ok(_) | Err(NoStart::Refused { .. }) => "fails".to_owned(),
            Err(_) => "is unknown".to_owned(),
        };
        assert_eq!(format!("{name} {answer}"), answers.next().unwrap());
    }
}

#[test]
fn only_its_own_no_block_keeps_a_unit_from_waiting_for_the_user_data() {
    use crate::as_written::start::{Moment, find};

    for (call, starts) in [("nomad", true), ("nomad.service", true), ("consul", false)] {
        let mut disk = machine("[Unit]\nAfter=cloud-final.service\n[Service]\n@START");
        write(&mut disk, "/rehearse/services/nomad", "");
        let record = ["1", "service", "systemctl", "start", "--no-block", call].join("\u{1f}");
        write(&mut disk, "/rehearse/log", &format!("{record}\u{1e}"));
        let start = find(&disk, Moment::AfterUserData);
        assert_eq!(start.is_ok(), starts, "{call}");
    }
}
