//! Plans the runs of `rehearse run app`: each job gets those that test what its file promises.

use rehearse_job::StoppedGroups;
use rehearse_job::adapt::JobProfile;
use rehearse_job_test::{JobTestMode, RunPurpose};
use rehearse_scenario::scenario::{
    APP_SCENARIOS, JOB_RESTART, JOB_ROLLOUT, JOB_START, JOB_STOP, JOB_TEMPLATE, LEADER_FAILOVER,
};

use super::JobsUnderTest;
use crate::runs::ScenarioRun;

/// Repeats or leaves out the scenarios of `app`. Other scenarios follow.
pub fn plan_app(
    mut runs: Vec<ScenarioRun>,
    jobs_under_test: &JobsUnderTest,
    is_live: bool,
) -> Vec<ScenarioRun> {
    let all = jobs_under_test.profiles_to_run();
    let aimed = Vec::from_iter(all.iter().filter(|job| jobs_under_test.is_aimed_at(job)));
    let is_one_by_one = is_live || jobs_under_test.tests.has_tests();
    let parts = |part: fn(Vec<String>) -> RunPurpose, is_wanted: &dyn Fn(&JobProfile) -> bool| {
        Vec::from_iter(waves(&all, is_wanted, is_one_by_one).into_iter().map(part))
    };
    let is_stopped =
        |job: &JobProfile| job.is_service && !is_live && jobs_under_test.is_changed(&job.id);
    runs.sort_by_key(|run| (run.seed, position(run).unwrap_or(usize::MAX)));
    let mut planned = Vec::new();
    for mut run in runs {
        // `run app` answers for its runs, and is about the jobs. So too few servers only skip the failover.
        if position(&run).is_some() && jobs_under_test.mode != JobTestMode::JobTest {
            run.scenario.tolerates = None;
        }
        let parts = match run.argument.as_str() {
            _ if position(&run).is_none() => vec![RunPurpose::Alone],
            JOB_START => vec![RunPurpose::Start],
            JOB_ROLLOUT => parts(RunPurpose::Rollout, &|job| {
                jobs_under_test.is_aimed_at(job) || jobs_under_test.has_next(&job.id)
            }),
            JOB_STOP => [
                parts(
                    |jobs| RunPurpose::Stop(StoppedGroups::Redundant, jobs),
                    &|job| is_stopped(job) && job.has_several,
                ),
                parts(
                    |jobs| RunPurpose::Stop(StoppedGroups::Single, jobs),
                    &|job| is_stopped(job) && job.has_single,
                ),
            ]
            .concat(),
            JOB_RESTART => parts(RunPurpose::Restart, &|job| {
                jobs_under_test.is_aimed_at(job) && job.has_single && !is_live && !is_stopped(job)
            }),
            JOB_TEMPLATE => parts(RunPurpose::Templates, &|job| {
                jobs_under_test.is_aimed_at(job)
                    && job.follows_changes
                    && jobs_under_test.tests_templates(&job.id)
            }),
            // These would also disturb the jobs that have not changed.
            _ if aimed.is_empty() || jobs_under_test.since.is_some() => Vec::new(),
            LEADER_FAILOVER => vec![RunPurpose::Failover],
            _ => aimed
                .iter()
                .filter(|job| job.has_several)
                .map(|job| RunPurpose::NodeFault(vec![job.id.clone()]))
                .collect(),
        };
        planned.extend(parts.into_iter().map(|part| ScenarioRun {
            part,
            ..run.clone()
        }));
    }
    planned
}

fn position(run: &ScenarioRun) -> Option<usize> {
    APP_SCENARIOS.iter().position(|name| *name == run.argument)
}

/// Divides jobs into sets that can be disturbed at the same time, because none of a set needs another.
fn waves(
    all: &[JobProfile],
    is_wanted: &dyn Fn(&JobProfile) -> bool,
    is_one_by_one: bool,
) -> Vec<Vec<String>> {
    // The jobs of each set, and those that they need.
    let mut waves: Vec<(Vec<String>, Vec<String>)> = Vec::new();
    for job in all.iter().filter(|job| is_wanted(job)) {
        let needs = job.needs(all);
        match waves.iter_mut().find(|(jobs, needed)| {
            !is_one_by_one && !needed.contains(&job.id) && !needs.iter().any(|id| jobs.contains(id))
        }) {
            Some((jobs, needed)) => {
                jobs.push(job.id.clone());
                needed.extend(needs);
            }
            None => waves.push((vec![job.id.clone()], needs)),
        }
    }
    waves.into_iter().map(|(jobs, _)| jobs).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_that_need_each_other_are_not_disturbed_together() {
        let all = [("web", "api"), ("db", ""), ("api", "db"), ("wiki", "")].map(|(id, other)| {
            let task = serde_json::json!({ "Env": { "TO": format!("{other}.service.consul") } });
            JobProfile::of(&serde_json::json!({ "ID": id, "TaskGroups": [{ "Tasks": [task] }] }))
        });
        assert_eq!(
            waves(&all, &|_| true, false),
            [&["web", "wiki"][..], &["db"], &["api"]]
        );
        assert_eq!(waves(&all, &|_| true, true).len(), 4);
    }
}
