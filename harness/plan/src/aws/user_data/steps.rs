//! Returns what cloud-init runs, in its order (`config/cloud.cfg`): hooks, early commands, files,
//! users, packages and deferred files. After that it runs all scripts, including `runcmd`, in the order of
//! their file names. If one fails, the others still run.

use std::collections::BTreeMap;

use super::cloud_config::RefusedList;
use super::parts::{Folder, ParsedPart, UserDataPart, join_commands, parse_parts};

/// A script that cloud-init runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CloudInitScript {
    /// Its name: `part-001`, `runcmd`, `write_files`.
    pub name: String,
    pub text: String,
    /// For each line of the script, the line of the user data, from 1; 0 if it does not come from there.
    pub lines: Vec<usize>,
    /// The lists that cloud-init rejects. A command of the script fails in place of each.
    refused: Vec<RefusedList>,
}

/// Returns what cloud-init runs, in its order.
pub fn steps(user_data: &str) -> Vec<CloudInitScript> {
    let all = parse_parts(user_data);
    let mut steps = Vec::new();
    for parsed in &all {
        if let UserDataPart::Hook(text) = &parsed.part {
            steps.push(unchanged_step(parsed, text));
        }
    }
    let [configured @ .., runcmd] = configured_steps(user_data);
    steps.extend(configured.into_iter().filter(CloudInitScript::has_commands));
    let mut scripts = BTreeMap::new();
    if runcmd.has_commands() {
        scripts.insert((Folder::User, "runcmd"), runcmd);
    }
    for parsed in &all {
        if let UserDataPart::Script(text) = &parsed.part {
            scripts.insert((parsed.folder, &parsed.name), unchanged_step(parsed, text));
        }
    }
    steps.extend(scripts.into_values());
    steps
}

/// Returns a step for each key of `#cloud-config`, with the commands of all parts.
fn configured_steps(user_data: &str) -> [CloudInitScript; 6] {
    let [mut early, mut files, mut users, mut install, mut late] =
        ["bootcmd", "write_files", "users", "packages", "runcmd"].map(CloudInitScript::shell);
    let mut deferred = CloudInitScript::shell("write_files (deferred)");
    let mut packages = Vec::new();
    for (config, first) in super::parts::cloud_configs(user_data) {
        for (step, commands, lines) in [
            (&mut early, &config.early, &config.early_lines),
            (&mut late, &config.commands, &config.command_lines),
        ] {
            let (text, lines) = join_commands(commands, lines);
            step.text.push_str(&text);
            step.lines.extend(lines.iter().map(|line| line + first));
            if let Some(list) = config.refused.iter().find(|list| list.key == step.name) {
                step.add(&list.command(), list.line + first);
                step.refused.push(list.clone());
            }
        }
        for file in &config.files {
            let step = if file.deferred {
                &mut deferred
            } else {
                &mut files
            };
            // If an owner does not exist, cloud-init does not write the remaining files.
            for command in file.lines() {
                step.add(&format!("{command} || exit"), file.first_line + first);
            }
        }
        for (command, line) in &config.accounts {
            users.add(command, line + first);
        }
        packages.extend(config.packages);
    }
    if !packages.is_empty() {
        install.add(&super::cloud_config::install_command(&packages), 0);
    }
    [early, files, users, install, deferred, late]
}

/// Returns a part that runs unchanged.
fn unchanged_step(part: &ParsedPart, text: &str) -> CloudInitScript {
    let lines = 1..=text.lines().count();
    CloudInitScript {
        name: part.name.clone(),
        text: text.to_owned(),
        lines: lines.map(|line| line + part.first_line).collect(),
        refused: Vec::new(),
    }
}

impl CloudInitScript {
    /// Returns an empty script for `sh`.
    fn shell(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            text: "#!/bin/sh\n".to_owned(),
            lines: vec![0],
            refused: Vec::new(),
        }
    }

    /// If one of its commands stands for a list that cloud-init rejects, returns why.
    pub fn refusal_at(&self, command: &str) -> Option<String> {
        let list = self.refused.iter().find(|list| list.command() == command)?;
        Some(list.message())
    }

    fn has_commands(&self) -> bool {
        self.lines.len() > 1
    }

    fn add(&mut self, command: &str, line: usize) {
        self.text.push_str(command);
        self.text.push('\n');
        self.lines.push(line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(user_data: &str) -> Vec<String> {
        steps(user_data).into_iter().map(|step| step.name).collect()
    }

    const PARTS: &str = "MIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=B\n\n--B\n\n#cloud-config\npackages: [nomad]\nruncmd:\n  - ls\n  - |\n    cd /\n    pwd\n--B\nContent-Disposition: attachment; filename=\"z/last.sh\"\n\n#!/bin/sh\necho z\n--B\n\n#!/bin/sh\necho 3\n--B\nContent-Type: text/cloud-boothook\n\n#cloud-boothook\n#!/bin/sh\necho early\n--B--\n";

    #[test]
    fn a_list_that_cloud_init_refuses_fails_at_its_wrong_entry() {
        let steps = steps("#cloud-config\nruncmd:\n  - echo a\n  - echo UI: 4646\n");
        assert_eq!(steps[0].lines.last(), Some(&4));
        let last = steps[0].text.lines().last().unwrap();
        assert!(steps[0].refusal_at(last).unwrap().contains("a map is not"));
        assert_eq!(steps[0].refusal_at("echo a"), None);
    }

    #[test]
    fn scripts_run_last_in_the_order_of_their_file_names() {
        let order = ["part-004", "packages", "part-003", "runcmd", "z_last.sh"];
        assert_eq!(names(PARTS), order);
        let lines: Vec<&str> = PARTS.lines().collect();
        for step in steps(PARTS) {
            for (text, line) in step
                .text
                .lines()
                .zip(&step.lines)
                .filter(|(_, line)| **line > 0)
            {
                assert_eq!(
                    lines[line - 1].trim().trim_start_matches("- "),
                    text,
                    "{}",
                    step.name
                );
            }
        }
    }

    #[test]
    fn scripts_with_a_frequency_run_before_the_others() {
        let kind = "Content-Type: text/x-shellscript-per-instance\nContent-Disposition";
        let order = ["part-004", "packages", "z_last.sh", "part-003", "runcmd"];
        assert_eq!(names(&PARTS.replace("Content-Disposition", kind)), order);
    }

    #[test]
    fn there_are_no_steps_without_commands() {
        assert_eq!(names("#cloud-config\nruncmd: []\nhostname: a\n"), [""; 0]);
        assert_eq!(names("#!/bin/sh\n"), ["part-001"]);
        let refused = steps("#cloud-config\nruncmd:\n  - false\n").remove(0);
        assert!(refused.text.ends_with(">&2; exit 1\n"), "{}", refused.text);
    }
}
