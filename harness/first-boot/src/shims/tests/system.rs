//! Tests what the shims report about the system: its name, packages, services and disks.

use super::with_shims;

#[test]
fn the_distribution_is_printed_in_the_requested_format() {
    let setup = "mkdir ../etc\n\
                 printf 'NAME=\"Ubuntu\"\\nVERSION_ID=\"24.04\"\\nVERSION_CODENAME=noble\\n' > ../etc/os-release\n";
    for (script, expected) in [
        ("lsb_release -cs", "noble\n"),
        ("lsb_release -is", "Ubuntu\n"),
        ("lsb_release -sr", "24.04\n"),
        ("lsb_release --release --short", "24.04\n"),
        ("lsb_release -c | cut -f 2", "noble\n"),
        ("lsb_release -a | grep -c :", "4\n"),
        ("rpm -E %rhel", "24\n"),
    ] {
        let output = with_shims(&format!("{setup}{script}"));
        assert_eq!(output, expected, "{script}");
    }
}

#[test]
fn only_package_queries_fail() {
    for (script, expected) in [
        ("rpm --import https://x.invalid/key", ""),
        (
            "dpkg --configure -a; dpkg --add-architecture i386; dpkg -r a",
            "",
        ),
        (
            "dpkg --compare-versions 24.04 ge 9.10 && ! dpkg --compare-versions 1.2 gt 1.2",
            "",
        ),
        ("rpm -q a || dpkg -s a || echo none", "none\n"),
    ] {
        assert_eq!(with_shims(script), expected, "{script}");
    }
}

#[test]
fn services_are_listed_with_their_files() {
    let setup =
        "mkdir -p ../etc/systemd/system; echo '[Unit]' > ../etc/systemd/system/web.service\n";
    for (script, expected) in [
        (
            "systemctl enable web; systemctl list-unit-files | grep web",
            "web.service enabled enabled\n",
        ),
        (
            "systemctl list-unit-files web.service",
            "web.service disabled enabled\n",
        ),
        (
            "systemctl list-unit-files | grep -c systemd-resolved",
            "1\n",
        ),
        ("systemctl cat web", "[Unit]\n"),
        // The package of a program that is already there adds no files.
        (
            "apt-get install -y sed=4.9; systemctl is-active sed; systemctl is-enabled sed",
            "active\nenabled\n",
        ),
        (
            "systemctl start a b; systemctl stop a b; systemctl is-active a || :",
            "inactive\n",
        ),
        (
            "systemctl enable --now a; systemctl disable --now a; systemctl is-active a || :",
            "inactive\n",
        ),
    ] {
        let output = with_shims(&format!("{setup}{script}"));
        assert_eq!(output, expected, "{script}");
    }
}

#[test]
fn a_disk_is_empty_until_it_is_formatted() {
    for (script, expected) in [
        ("blkid -p /dev/sdx || echo $?", "2\n"),
        ("file -s /dev/sdx", "/dev/sdx: data\n"),
        ("lsblk -f -n -o FSTYPE /dev/sdx", "\n"),
        (
            "mkfs.xfs /dev/sdx; blkid -s TYPE -o value /dev/sdx; lsblk -no FSTYPE /dev/sdx",
            "xfs\nxfs\n",
        ),
        (
            "mkfs.xfs /dev/sdx; blkid -s UUID -o value /dev/sdx | wc -c",
            "37\n",
        ),
        (
            "mkdir ../rehearse/nvme; echo sdf > ../rehearse/nvme/nvme1n1; lsblk | grep -c nvme1n1",
            "1\n",
        ),
    ] {
        assert_eq!(with_shims(script), expected, "{script}");
    }
}

#[test]
fn mountpoint_reflects_mount_and_umount() {
    for (script, expected) in [
        ("mountpoint -q /data || echo no", "no\n"),
        (
            "mount /dev/sdx /data/; mountpoint -q /data && echo yes",
            "yes\n",
        ),
        (
            "mkdir ../etc; echo '/dev/sdx /data ext4 defaults 0 0' > ../etc/fstab\n\
             mount -a; mountpoint -q /data && echo yes",
            "yes\n",
        ),
        (
            "mount /dev/sdx /data; umount /data; mountpoint -q /data || echo no",
            "no\n",
        ),
    ] {
        assert_eq!(with_shims(script), expected, "{script}");
    }
}

#[test]
fn wrapper_programs_run_their_command() {
    for script in [
        "nice -n 10 echo a",
        "ionice -c 2 -n 7 echo a",
        "ionice -c3 echo a",
        "sg docker -c 'echo a'",
        "sg docker 'echo a'",
        "echo 'echo a' | newgrp docker",
        "newgrp docker < /dev/null; echo a",
    ] {
        assert_eq!(with_shims(script), "a\n", "{script}");
    }
}

#[test]
fn docker_prints_the_gateway_of_its_network() {
    let output =
        with_shims("docker network inspect bridge --format '{{(index .IPAM.Config 0).Gateway}}'");
    assert_eq!(output, "172.17.0.1\n");
}

#[test]
fn ssh_keygen_creates_the_key_files() {
    let output = with_shims("ssh-keygen -q -t rsa -N '' -f key; ls; ssh-keygen -y -f key");
    assert_eq!(output, "key\nkey.pub\nssh-rsa stand-in\n");
}

#[test]
fn commands_of_other_users_run_in_their_home_folder() {
    let setup = "mkdir ../etc home; echo \"web:x:9:9::$PWD/home:/bin/sh\" > ../etc/passwd\n";
    for (script, expected) in [
        ("sudo -iu web pwd | sed 's/.*work//'", "/home\n"),
        (
            "sudo -u web sh -c 'echo $HOME' | sed 's/.*work//'",
            "/home\n",
        ),
        ("su - web -c pwd | sed 's/.*work//'", "/home\n"),
        ("su -s /bin/sh -c 'echo a' web", "a\n"),
        ("runuser -u web echo a; runuser -u web -- echo b", "a\nb\n"),
        // The shell reads commands.
        (
            "echo 'echo a' | sudo su -; echo 'echo b' | sudo -i",
            "a\nb\n",
        ),
    ] {
        let output = with_shims(&format!("{setup}{script}"));
        assert_eq!(output, expected, "{script}");
    }
}

#[test]
fn sudo_passes_on_only_the_variables_that_it_is_told_to() {
    for (command, expected) in [
        ("sudo", "\n"),
        ("sudo -E", "a\n"),
        ("sudo -HEu root", "a\n"),
        ("sudo --preserve-env=TOKEN", "a\n"),
        ("sudo TOKEN=b", "b\n"),
        (
            "mkdir ../etc; echo TOKEN=a > ../etc/environment; sudo",
            "a\n",
        ),
    ] {
        let script =
            format!(": > ../rehearse/absent; export TOKEN=a; {command} sh -c 'echo $TOKEN'");
        assert_eq!(with_shims(&script), expected, "{command}");
    }
}

#[test]
fn exported_functions_reach_the_command_of_a_wrapper() {
    let script = "bash -c 'f() { echo a; }; export -f f; timeout 600 bash -c f; nice bash -c f'";
    assert_eq!(with_shims(script), "a\na\n");
}
