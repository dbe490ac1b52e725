//! Finds agents that a machine starts as containers, e.g. with `docker run hashicorp/consul agent ...`.

use regex::regex;

use super::BootedMachine;

/// Returns the command line of the agent of `program` if a command starts one in a container. Paths in it are
/// converted to paths on the machine.
pub(super) fn agent_command(command: &[String], program: &str) -> Option<Vec<String>> {
    let engine = command
        .iter()
        .position(|word| matches!(word.rsplit('/').next(), Some("docker" | "podman")))?;
    let after_engine = &command[engine..];
    let words = &after_engine[after_engine.iter().position(|word| word == "run")?..];
    // The container may have the same name as its image, but only the image is followed by `agent`.
    let image = words
        .windows(2)
        .position(|pair| image_name(&pair[0]) == program && pair[1] == "agent")?;
    let volumes = volumes(&words[..image]);
    let mut on_machine = Vec::new();
    for word in &words[image + 1..] {
        let (flag, path) = word.split_at(word.find('/').unwrap_or(word.len()));
        let converted = volumes.iter().find_map(|(host_path, container_path)| {
            let rest = path.strip_prefix(container_path)?;
            (rest.is_empty() || rest.starts_with('/')).then(|| format!("{flag}{host_path}{rest}"))
        });
        on_machine.push(converted.unwrap_or_else(|| word.clone()));
    }
    Some(on_machine)
}

/// Returns the name of an image without its registry, owner and tag.
fn image_name(image: &str) -> &str {
    let last = image.rsplit('/').next().unwrap_or(image);
    let name = last.split([':', '@']).next().unwrap_or(last);
    name.strip_suffix("-enterprise").unwrap_or(name)
}

/// Returns the folders that the options of `docker run` mount: the path on the machine, and in the container.
fn volumes(options: &[String]) -> Vec<(&str, &str)> {
    let pairs = options
        .windows(2)
        .filter(|pair| pair[0] == "-v" || pair[0] == "--volume");
    let values = pairs.map(|pair| pair[1].as_str());
    let joined = options
        .iter()
        .filter_map(|word| word.strip_prefix("--volume="));
    let volumes = values.chain(joined).filter_map(|volume| {
        let mut paths = volume.split(':').map(|path| path.trim_end_matches('/'));
        paths.next().zip(paths.next())
    });
    volumes.collect()
}

/// Returns the command lines of the agents of `program` that the scripts start in containers.
pub(super) fn agent_commands(booted: &BootedMachine, program: &str) -> Vec<Vec<String>> {
    let calls = booted.calls.iter().filter(|call| call.run == 1);
    let commands = calls.map(|call| [std::slice::from_ref(&call.program), &call.words].concat());
    commands
        .filter_map(|command| agent_command(&command, program))
        .collect()
}

/// Returns whether the scripts start a Compose file with the image of `program`.
pub(super) fn is_started_by_compose(booted: &BootedMachine, program: &str) -> bool {
    let compose_image = regex!(r#"(?m)^\s*image:\s*["']?(?<image>[^\s"']+)"#);
    let starts = booted.calls.iter().any(|call| {
        call.has_word("up") && (call.program == "docker-compose" || call.has_word("compose"))
    });
    let texts = booted.files.iter().filter_map(|file| file.text.as_deref());
    let mut images = texts.flat_map(|text| compose_image.captures_iter(text));
    starts && images.any(|found| image_name(&found["image"]) == program)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(line: &str, program: &str) -> Option<String> {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        agent_command(&words, program).map(|words| words.join(" "))
    }

    #[test]
    fn container_paths_are_converted_to_paths_on_the_machine() {
        let line = "/usr/bin/docker run --name nomad -v /etc/n/:/config:ro --volume=/srv:/data \
                    hashicorp/nomad:1.6 agent -config=/config/a.hcl -data-dir /data -config /configs";
        let expected = "agent -config=/etc/n/a.hcl -data-dir /srv -config /configs";
        assert_eq!(command(line, "nomad").as_deref(), Some(expected));
    }

    #[test]
    fn other_containers_are_not_agents() {
        assert!(command("docker run docker.io/consul:1.0.1 agent", "consul").is_some());
        for line in [
            "docker pull consul",
            "docker run consul members",
            "docker run hashicorp/consul-template agent",
            "docker run --name consul vault agent",
            "echo run consul agent",
        ] {
            assert_eq!(command(line, "consul"), None, "{line}");
        }
    }
}
