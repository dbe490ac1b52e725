//! Reads the files that AWS's own tools share: `~/.aws/config` and `~/.aws/credentials`.

use std::collections::BTreeMap;
use std::path::Path;

use rehearse_hcl::encoding;
use rehearse_nomad::environment::AwsEnvironment;

use super::credentials::CredentialsError;

/// The settings of one section. Nested settings have keys such as `ec2.endpoint_url`.
pub(super) type Section = BTreeMap<String, String>;

/// The sections of a file with their headings, in the order of the file.
type Sections = Vec<(String, Section)>;

/// Reads a file. Like AWS's tools, it takes one that cannot be opened as empty, and rejects another encoding.
fn sections(file: Option<&Path>) -> Result<Sections, CredentialsError> {
    let Some(file) = file else {
        return Ok(Sections::new());
    };
    let bytes = std::fs::read(file).unwrap_or_default();
    match encoding::decode(&bytes) {
        Ok(text) => Ok(parse(text)),
        Err(why) => Err(CredentialsError::Encoding {
            file: file.to_owned(),
            why,
        }),
    }
}

/// The syntax is that of Python's `configparser`, which AWS's tools use.
fn parse(text: &str) -> Sections {
    let mut found = Sections::new();
    // The last key that is not nested, with its indentation.
    let mut parent: Option<(String, usize)> = None;
    for line in text.lines() {
        let trimmed = line.trim();
        if trimmed.is_empty() || trimmed.starts_with(['#', ';']) {
            continue;
        }
        if let Some(rest) = trimmed.strip_prefix('[') {
            let words = rest
                .split(']')
                .next()
                .unwrap_or_default()
                .replace(['"', '\''], "");
            let heading = Vec::from_iter(words.split_whitespace()).join(" ");
            // A heading that comes again continues its section.
            let earlier = found.iter().position(|(other, _)| *other == heading);
            let settings = earlier.map(|index| found.remove(index).1);
            found.push((heading, settings.unwrap_or_default()));
            parent = None;
            continue;
        }
        let Some((_, section)) = found.last_mut() else {
            continue;
        };
        let indentation = line.len() - line.trim_start().len();
        let (key, value) = trimmed.split_once(['=', ':']).unwrap_or((trimmed, ""));
        let mut key = key.trim().to_lowercase();
        match &parent {
            Some((outer, depth)) if indentation > *depth => match section.get_mut(outer) {
                Some(begun) if !begun.is_empty() => {
                    *begun += &format!(" {trimmed}");
                    continue;
                }
                _ => key = format!("{outer}.{key}"),
            },
            _ => parent = Some((key.clone(), indentation)),
        }
        let value = value.split(" #").next().unwrap_or_default().trim();
        section.insert(key, value.to_owned());
    }
    found
}

/// The chosen profile, as each file has it.
pub(super) struct Profile {
    pub(super) in_config: Option<Section>,
    pub(super) in_credentials: Option<Section>,
}

impl Profile {
    pub(super) fn read(environment: &AwsEnvironment) -> Result<Self, CredentialsError> {
        let name = environment.profile.as_deref().unwrap_or("default");
        let long = format!("profile {name}");
        let config = sections(environment.config_file.as_deref())?;
        let credentials = sections(environment.credentials_file.as_deref())?;
        let mut profile = Self {
            in_config: profile_in_config(&config, name),
            in_credentials: section(&credentials, name),
        };
        // AWS's tools ignore a heading in the form of the other file. It counts here only if they find no identity.
        let identities = [
            "aws_access_key_id",
            "credential_process",
            "role_arn",
            "sso_account_id",
            "login_session",
        ];
        if identities.iter().all(|key| profile.get(key).is_none()) {
            profile.in_config = profile.in_config.or(section(&config, name));
            profile.in_credentials = profile.in_credentials.or(section(&credentials, &long));
        }
        Ok(profile)
    }

    pub(super) fn get(&self, key: &str) -> Option<&String> {
        let files = [&self.in_credentials, &self.in_config];
        files
            .into_iter()
            .flatten()
            .find_map(|section| section.get(key))
    }
}

fn own_settings<'f>(file: &'f Sections, heading: &str) -> Option<&'f Section> {
    let (_, settings) = file.iter().find(|(other, _)| other == heading)?;
    Some(settings)
}

/// Returns a section with the settings of `[DEFAULT]`, which count for all.
fn section(file: &Sections, heading: &str) -> Option<Section> {
    let mut settings = own_settings(file, "DEFAULT").cloned().unwrap_or_default();
    settings.extend(own_settings(file, heading)?.clone());
    Some(settings)
}

/// Of `[default]` and `[profile default]`, botocore takes only the one that comes last.
fn profile_in_config(config: &Sections, name: &str) -> Option<Section> {
    let long = format!("profile {name}");
    let (heading, _) = config
        .iter()
        .rfind(|(heading, _)| *heading == long || name == "default" && heading == name)?;
    section(config, heading)
}

/// Returns the region of the environment, or else that of the profile.
pub(crate) fn region(environment: &AwsEnvironment) -> Result<Option<String>, CredentialsError> {
    match &environment.region {
        Some(region) => Ok(Some(region.clone())),
        None => Ok(Profile::read(environment)?.get("region").cloned()),
    }
}

/// Returns the addresses of AWS services from a profile, by the names of the services. The key `""` is
/// for all others. Profiles for replacements of AWS need them, because their keys are not valid on AWS.
pub(super) fn endpoints(
    environment: &AwsEnvironment,
) -> Result<BTreeMap<String, String>, CredentialsError> {
    let mut found = BTreeMap::new();
    let sections = sections(environment.config_file.as_deref())?;
    let name = environment.profile.as_deref().unwrap_or("default");
    let profile = profile_in_config(&sections, name).or(section(&sections, name));
    let Some(profile) = profile.filter(|_| !environment.ignore_endpoints) else {
        return Ok(found);
    };
    let ignored = profile.get("ignore_configured_endpoint_urls");
    if ignored.is_some_and(|value| value.eq_ignore_ascii_case("true")) {
        return Ok(found);
    }
    let all = profile.get("endpoint_url").cloned();
    found.extend(all.map(|url| (String::new(), url)));
    let services = profile
        .get("services")
        .map(|name| format!("services {name}"));
    let services = services.and_then(|name| own_settings(&sections, &name));
    let services = services.into_iter().flatten();
    found.extend(services.filter_map(|(key, url)| {
        let service = key.strip_suffix(".endpoint_url")?;
        Some((service.replace('_', ""), url.clone()))
    }));
    Ok(found)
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
        let found = endpoints(&environment).unwrap();
        assert_eq!(found[""], "http://127.0.0.1:4566");
        assert_eq!(found["ec2"], "http://127.0.0.1:5000");
        environment.ignore_endpoints = true;
        assert!(endpoints(&environment).unwrap().is_empty());
        environment.ignore_endpoints = false;
        environment.profile = Some("off".to_owned());
        assert!(endpoints(&environment).unwrap().is_empty());
        environment.profile = None;
        assert!(endpoints(&environment).unwrap().is_empty());
    }

    #[test]
    fn a_file_in_another_encoding_is_not_taken_as_empty() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("config");
        std::fs::write(&file, b"[default]\n# K\xf6ln\n").unwrap();
        let environment = AwsEnvironment {
            config_file: Some(file),
            ..AwsEnvironment::default()
        };
        let message = endpoints(&environment).unwrap_err().to_string();
        assert!(message.contains("line 2 is not UTF-8"), "{message}");
    }
}
