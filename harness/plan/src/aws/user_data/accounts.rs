//! Turns `groups` and `users` of a `#cloud-config` into commands. Passwords, keys and `sudo` are left out.

use super::cloud_config::shell_quote;
use super::yaml::YamlNode;

/// Keys of a user, with their options of `useradd`.
const OPTIONS: [(&str, &str); 4] = [
    ("homedir", "--home"),
    ("primary_group", "--gid"),
    ("shell", "--shell"),
    ("uid", "--uid"),
];

/// Returns the commands, each with its line.
pub(super) fn commands(config: &YamlNode) -> Vec<(String, usize)> {
    let mut commands = Vec::new();
    if let Some(groups) = config.get("groups") {
        for group in names(groups) {
            commands.push((add_group(&group), groups.line));
        }
    }
    let Some(users) = config.get("users") else {
        return commands;
    };
    if users.list().is_none() {
        // The older forms: names with commas between them, or a map from the names to their settings.
        for name in names(users) {
            let user = users.get(&name).unwrap_or(users);
            commands.push((add_user(&name, user, &[]), user.line));
        }
    }
    for user in users.list().unwrap_or_default() {
        let name = user.get("name").unwrap_or(user).text();
        let Some(name) = name.filter(|name| *name != "default") else {
            continue;
        };
        let groups = user.get("groups").map(names).unwrap_or_default();
        let mut created = groups.clone();
        created.extend(user.get("primary_group").map(names).unwrap_or_default());
        // The primary group is only created together with others.
        if !groups.is_empty() {
            commands.extend(created.iter().map(|group| (add_group(group), user.line)));
        }
        commands.push((add_user(name, user, &groups), user.line));
    }
    commands
}

/// Reads names with commas between them, a list, or the keys of a map.
fn names(node: &YamlNode) -> Vec<String> {
    if let Some(list) = node.list() {
        return list.iter().flat_map(names).collect();
    }
    if let Some(map) = node.map() {
        return map.iter().map(|(name, _)| name.clone()).collect();
    }
    let text = node.text().unwrap_or_default();
    let names = text.split(',').map(str::trim);
    names
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect()
}

fn add_group(name: &str) -> String {
    format!("groupadd --force {}", shell_quote(name))
}

fn add_user(name: &str, user: &YamlNode, groups: &[String]) -> String {
    let is_on = |key: &str| user.get(key).is_some_and(YamlNode::is_on);
    let mut words = vec!["useradd".to_owned(), shell_quote(name)];
    for (key, option) in OPTIONS {
        if let Some(value) = user.get(key).and_then(YamlNode::scalar_text) {
            words.push(format!("{option} {}", shell_quote(&value)));
        }
    }
    if !groups.is_empty() {
        words.push(format!("--groups {}", shell_quote(&groups.join(","))));
    }
    if is_on("no_user_group") {
        words.push("--no-user-group".to_owned());
    }
    if !is_on("system") && !is_on("no_create_home") {
        words.push("-m".to_owned());
    }
    let entry = shell_quote(&format!("^{name}:"));
    format!("grep -q {entry} /etc/passwd || {}", words.join(" "))
}

#[cfg(test)]
mod tests {
    use crate::aws::steps;

    #[test]
    fn groups_and_users_are_created_after_the_files_and_before_the_packages() {
        let steps = steps(
            "#cloud-config\npackages: [a]\nwrite_files: [{path: /a}]\ngroups: [{ops: [root]}]\nusers:\n- default\n\
             - {name: nomad, system: true, homedir: /opt/my nomad, groups: 'docker, ops'}\n- dev\n",
        );
        let names = Vec::from_iter(steps.iter().map(|step| step.name.as_str()));
        assert_eq!(names, ["write_files", "users", "packages"]);
        assert_eq!(
            steps[1].text,
            "#!/bin/sh\ngroupadd --force ops\ngroupadd --force docker\ngroupadd --force ops\n\
             grep -q '^nomad:' /etc/passwd || useradd nomad --home '/opt/my nomad' --groups docker,ops\n\
             grep -q '^dev:' /etc/passwd || useradd dev -m\n"
        );
        assert_eq!(steps[1].lines, [0, 4, 7, 7, 7, 8]);
    }
}
