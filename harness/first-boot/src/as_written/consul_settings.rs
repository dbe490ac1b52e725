//! The options and files with which a machine starts Consul.

use rehearse_plan::aws::MergedAgentConfig;

use super::start;
use crate::agent::is_read;
use crate::disk::MachineDisk;

#[derive(Clone)]
pub(crate) struct ConsulSettings {
    /// From `agent` on.
    pub arguments: Vec<String>,
    pub files: Vec<String>,
    /// Keys with their values, one for each element of a list. The options come last, and are named like keys.
    values: Vec<(String, String)>,
}

impl ConsulSettings {
    /// Returns `None` if no command and no unit starts Consul.
    pub fn read(disk: &MachineDisk) -> Option<Self> {
        Some(Self::new(start::of_consul(disk)?, disk))
    }

    fn new(arguments: Vec<String>, disk: &MachineDisk) -> Self {
        let (options, mut files) = (options(&arguments), Vec::new());
        for (key, path) in &options {
            if key == "config_dir" || key == "config_file" {
                let (named, all) = (disk.resolve(path), disk.entries.keys());
                files.extend(all.filter(|path| is_read(path, &named)).cloned());
            }
        }
        let texts = files.iter().filter_map(|path| disk.text(path));
        let values = texts.flat_map(values_in).chain(options).collect();
        Self {
            arguments,
            files,
            values,
        }
    }

    pub fn values(&self, is_key: impl Fn(&str) -> bool) -> impl Iterator<Item = &str> {
        let wanted = self.values.iter().filter(move |(key, _)| is_key(key));
        wanted.map(|(_, value)| value.as_str())
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.values(|other| other == key).last()
    }

    pub fn is_server(&self) -> bool {
        self.get("server").or(self.get("dev")) == Some("true")
    }

    /// Returns a host name that it joins, which does not resolve here.
    pub fn joined_name(&self) -> Option<&str> {
        self.values(|key| ["join", "retry_join", "start_join"].contains(&key))
            .find(|join| join.starts_with(char::is_alphabetic) && !join.contains('='))
    }
}

fn options(arguments: &[String]) -> Vec<(String, String)> {
    let (mut words, mut options) = (arguments.iter().peekable(), Vec::new());
    while let Some(word) = words.find(|word| word.starts_with('-')) {
        let (name, value) = word.split_once('=').unwrap_or_else(|| {
            let next = words.next_if(|next| !next.starts_with('-'));
            (word, next.map_or("true", String::as_str))
        });
        match name.trim_start_matches('-') {
            "hcl" => options.extend(values_in(value)),
            name => options.push((name.replace('-', "_"), value.to_owned())),
        }
    }
    options
}

/// Consul has the same syntax as Nomad. Of an invalid file, the valid lines count: a broken server is still a server.
fn values_in(text: &str) -> Vec<(String, String)> {
    let mut parsed = MergedAgentConfig::of(&[(String::new(), text.to_owned())]);
    if parsed.is_empty() {
        for line in text.lines().map(|line| line.trim_end_matches([',', ' '])) {
            parsed.add(&[line.to_owned(), format!("{{{line}}}")].map(|text| (String::new(), text)));
        }
    }
    let mut values = Vec::new();
    for setting in parsed.iter() {
        let single = std::slice::from_ref(&setting.value);
        for value in setting.value.elements().unwrap_or(single) {
            values.extend(value.to_text().map(|text| (setting.key.clone(), text)));
        }
    }
    values
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(options: &str, file: &str) -> ConsulSettings {
        let mut disk = MachineDisk::default();
        disk.write("/etc/consul.d/a.hcl", 0o644, 0, file);
        let command = format!("agent {options} -config-dir /etc/consul.d");
        ConsulSettings::new(
            command.split_whitespace().map(str::to_owned).collect(),
            &disk,
        )
    }

    #[test]
    fn only_the_last_value_of_the_key_itself_makes_a_server() {
        for (options, file, is_server) in [
            ("-server", "", true),
            ("-dev", "", true),
            ("-hcl server=true", "", true),
            ("", r#"{"server": true}"#, true),
            ("", "{\n\"server\": true,\n\"bootstrap_expect\": ,\n}", true),
            ("-server=false", "server = true", false),
            ("", "node_meta { server = true }", false),
            ("", "/*\nserver = true\n*/", false),
        ] {
            assert_eq!(
                read(options, file).is_server(),
                is_server,
                "{options} {file}"
            );
        }
    }

    #[test]
    fn a_name_is_found_anywhere_in_a_list_of_joins() {
        let name = Some("consul.example");
        assert_eq!(
            read("", r#"retry_join = ["10.0.0.1", "consul.example"]"#).joined_name(),
            name
        );
        assert_eq!(read("-retry-join consul.example", "").joined_name(), name);
        assert_eq!(
            read("-rejoin", r#"retry_join = ["provider=aws", "10.0.0.1"]"#).joined_name(),
            None
        );
    }
}
