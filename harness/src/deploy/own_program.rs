//! Puts the programs that a test has built into its job.

use rehearse_cluster::local::LocalCluster;
use rehearse_job::adapt::ParsedJob;
use rehearse_nomad::causes::with_causes;

use super::UserJob;
use crate::failure::Failure;

pub(super) async fn put_into(
    draft: &mut ParsedJob,
    job: &UserJob,
    cluster: &LocalCluster,
) -> Result<(), Failure> {
    for (task, program) in &job.programs {
        let refused = |why: String| {
            Failure::input(format!(
                "{}: task `{task}` cannot run `{}`: {why}",
                job.name(),
                program.display()
            ))
        };
        for (owner, is_container) in draft.tasks_for_program(task).map_err(refused)? {
            let provided = Box::pin(cluster.provide_program(program, is_container)).await;
            let (path, image) = provided.map_err(|error| refused(with_causes(error.as_ref())))?;
            draft
                .use_program(&owner, &path, image.as_deref())
                .map_err(refused)?;
        }
    }
    Ok(())
}
