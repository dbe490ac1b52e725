//! Gives files to the command `nomad` of each version.

use semver::Version;

use super::{Findings, one_line};
use crate::runner::AgentFiles;
use crate::step::{Scene, StepError};

/// Returns whether a version loads a snapshot; `None` if that cannot be tried here.
pub(super) async fn loads(scene: &Scene<'_>, is_next: bool, snapshot: &[u8]) -> Option<bool> {
    // It prints the whole state.
    let script = "nomad operator snapshot state /snapshot >/dev/null 2>&1";
    let code = scene
        .target
        .run_alone(
            is_next,
            script,
            &[("/snapshot".to_owned(), snapshot.to_vec())],
        )
        .await
        .ok()?
        .code;
    // Higher codes come from the shell, e.g. after a lack of memory.
    (code <= 2).then_some(code == 0)
}

pub(super) async fn compare(
    scene: &Scene<'_>,
    new: &Version,
    found: &mut Findings,
) -> Result<(), StepError> {
    let all = &scene.request.agent_files;
    found.not_tested.extend(
        all.is_empty()
            .then(|| "your agents' files (`--agent-config` or `--from`)".to_owned()),
    );
    for agent @ AgentFiles { name, .. } in all {
        match (
            refusal(scene, false, agent).await?,
            refusal(scene, true, agent).await?,
        ) {
            (_, None) => found
                .facts
                .push(format!("`nomad config validate` of {new} accepts `{name}`")),
            (old, Some(why)) if old.as_ref() == Some(&why) => {
                found.warnings.push(format!("the configuration of `{name}` was not tested, because both versions refuse it here: {why}"));
            }
            (_, Some(why)) => found.problems.push(format!(
                "Nomad {new} refuses the configuration of `{name}`: {why}"
            )),
        }
    }
    Ok(())
}

async fn refusal(
    scene: &Scene<'_>,
    is_next: bool,
    agent: &AgentFiles,
) -> Result<Option<String>, StepError> {
    let files =
        agent.files.iter().enumerate().map(|(number, (_, text))| {
            (format!("/files/{number:05}.hcl"), text.clone().into_bytes())
        });
    let files: Vec<_> = files.collect();
    let output = scene
        .target
        .run_alone(is_next, "nomad config validate /files/*", &files)
        .await?;
    let lines: Vec<&str> = output
        .text
        .lines()
        .filter(|line| !line.starts_with("WARNING") && *line != "Configuration is invalid")
        .collect();
    let text = files.iter().zip(&agent.files).fold(
        one_line(&lines.join("\n")),
        |text, ((here, _), (path, _))| text.replace(here, path),
    );
    Ok((output.code != 0).then_some(text))
}
