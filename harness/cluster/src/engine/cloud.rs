//! Finds out whether an agent program can find its servers through AWS. A program that was built
//! without it cannot.

use rehearse_nomad::environment::Environment;
use rehearse_nomad::spec::Arch;

use super::assembly::BUILT_IN;
use super::{AgentProgram, EngineError, ProgramProvider, image};
use crate::docker::AgentRuntime;
use crate::progress::ProgressReporter;

/// Returns whether a program contains the `aws` provider of go-discover; `None` if its image has no
/// tool to check that. The tool searches the program file, because the version does not say how it was
/// built.
pub(crate) async fn asks_aws(
    program: &AgentProgram,
    arch: Arch,
    environment: &Environment,
    docker: &dyn AgentRuntime,
) -> Result<Option<bool>, EngineError> {
    let (true, Some(file)) = (program.tools, program.command.first()) else {
        return Ok(None);
    };
    let silent = ProgressReporter::silent();
    let context = ProgramProvider::new(environment, docker, &silent).context(arch);
    let command = [BUILT_IN, "cloud", "can", file];
    let output = image::run_once(&context, &program.image, &command).await?;
    Ok(match output.trim() {
        "yes" => Some(true),
        "no" => Some(false),
        _ => None,
    })
}
