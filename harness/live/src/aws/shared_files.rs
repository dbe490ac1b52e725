//! Reads the files that AWS's own tools share: `~/.aws/config` and `~/.aws/credentials`.

use std::collections::BTreeMap;

use crate::environment::AwsEnvironment;

/// The settings of one section. Nested settings have keys such as `ec2.endpoint_url`.
pub(super) type Section = BTreeMap<String, String>;

/// Parses a file into sections. The key of a profile is its name; other sections have their complete
/// heading, e.g. `services local`.
pub(super) fn sections(text: &str) -> BTreeMap<String, Section> {
    let mut found: BTreeMap<String, Section> = BTreeMap::new();
    let mut current = None;
    let mut parent = String::new();
    for line in text.lines() {
        let trimmed = line.trim();
        if trimmed.is_empty() || trimmed.starts_with(['#', ';']) {
            continue;
        }
        if let Some(heading) = trimmed.strip_prefix('[') {
            let heading = heading.split(']').next().unwrap_or_default().trim();
            let name = match heading.split_once(char::is_whitespace) {
                Some(("profile", name)) => name.trim(),
                _ => heading,
            };
            current = Some(name.trim_matches('"').to_owned()).filter(|name| !name.is_empty());
            continue;
        }
        let (Some(section), Some((key, value))) = (&current, line.split_once('=')) else {
            continue;
        };
        let value = value.split(" #").next().unwrap_or_default().trim();
        let mut key = key.trim().to_lowercase();
        if line.starts_with(char::is_whitespace) {
            key = format!("{parent}.{key}");
        } else {
            parent.clone_from(&key);
        }
        let section = found.entry(section.clone()).or_default();
        section.insert(key, value.to_owned());
    }
    found
}

/// Returns the addresses of AWS services from a profile, by the names of the services. The key `""` is
/// for all others. Profiles for replacements of AWS need them, because their keys are not valid on AWS.
pub(super) fn endpoints(environment: &AwsEnvironment) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let text = environment
        .config_file
        .as_ref()
        .map(std::fs::read_to_string);
    let (Some(Ok(text)), false) = (text, environment.ignore_endpoints) else {
        return found;
    };
    let sections = sections(&text);
    let name = environment.profile.as_deref().unwrap_or("default");
    let Some(profile) = sections.get(name) else {
        return found;
    };
    let ignored = profile.get("ignore_configured_endpoint_urls");
    if ignored.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
        return found;
    }
    let all = profile.get("endpoint_url").cloned();
    found.extend(all.map(|url| (String::new(), url)));
    let services = profile
        .get("services")
        .map(|name| format!("services {name}"));
    let services = services.and_then(|name| sections.get(&name));
    let services = services.into_iter().flatten();
    found.extend(services.filter_map(|(key, url)| {
        let service = key.strip_suffix(".endpoint_url")?;
        Some((service.to_owned(), url.clone()))
    }));
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_addresses_of_services_are_read_from_the_profile() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("config");
        let text = "[profile local]\nendpoint_url = http://127.0.0.1:4566\nservices = here\n\n[services here]\nec2 =\n  endpoint_url = http://127.0.0.1:5000\ns3 =\n  endpoint_url = http://127.0.0.1:6000\n[profile off]\nendpoint_url = http://127.0.0.1:1\nignore_configured_endpoint_urls = true\n";
        std::fs::write(&file, text).unwrap();
        let mut environment = AwsEnvironment {
            config_file: Some(file),
            profile: Some("local".to_owned()),
            ..AwsEnvironment::default()
        };
        let found = endpoints(&environment);
        assert_eq!(found[""], "http://127.0.0.1:4566");
        assert_eq!(found["ec2"], "http://127.0.0.1:5000");
        environment.ignore_endpoints = true;
        assert!(endpoints(&environment).is_empty());
        environment.ignore_endpoints = false;
        environment.profile = Some("off".to_owned());
        assert!(endpoints(&environment).is_empty());
        environment.profile = None;
        assert!(endpoints(&environment).is_empty());
    }
}
