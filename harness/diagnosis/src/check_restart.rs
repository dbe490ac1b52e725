//! A `check_restart` that ends a task before its program is ready, so that it never becomes healthy.

use rehearse_job::GroupSetting;
use rehearse_job::json::{blocks, services};
use rehearse_nomad::finding::RunFinding;
use rehearse_scenario::failure_kind::StepFailureKind;
use rehearse_scenario::report::allocations::RestartReason;

use crate::inspect::Inspection;
use crate::instance::Instance;
use crate::{fixable, seconds};

impl Instance<'_> {
    /// Describes the first restart by `check_restart`, unless the check would also fail after a longer `grace`.
    pub(crate) fn restarted_while_starting(&self) -> Option<RunFinding> {
        let has_wrong_check = self
            .first_wrong_answer()
            .is_some_and(|(_, kind)| kind != StepFailureKind::NoAnswer);
        if self.alloc.healthy_ms.is_some() || has_wrong_check {
            return None;
        }

        let (task, after_ms) = self.tasks().find_map(|task| {
            let after_ms = task.seen.lives().iter().find_map(|attempt| {
                let request = attempt.request?;
                let is_by_check = request.restart_reason() == Some(RestartReason::CheckRestart);
                is_by_check.then_some(request.at_ms - attempt.start.at_ms)
            })?;
            Some((task, after_ms))
        })?;
        let mut text = format!(
            "`check_restart` ended {} {} after its start, before it had become healthy",
            self.title(&task),
            seconds(after_ms)
        );
        if let Some(answer) = self.inspection().and_then(Inspection::first_refused) {
            text += &format!(" ({}: {})", answer.subject, answer.summary());
        }
        let remedy = "if it needs longer to start, raise `grace`";
        Some(fixable(text, remedy, self.check_restart_place()))
    }

    /// Returns the place of a `check_restart`, preferably that of a check which fails.
    pub(crate) fn check_restart_place(&self) -> &str {
        let refused = self.inspection().and_then(Inspection::first_refused);
        let mut owners = Vec::from_iter(refused.map(|answer| answer.spot.clone()));
        for (service_path, service) in services(self.group.written(self.alloc)) {
            let checks = blocks(service, &service_path, "Checks", "check");
            owners.extend(checks.into_iter().map(|(check_path, _)| check_path));
            owners.push(service_path);
        }

        let mut paths = owners.iter().map(|owner| owner.join("check_restart"));
        match paths.find(|path| self.outline().has(path)) {
            Some(path) => self.place(&path.join("grace")),
            None => self.group.place(self.alloc, &GroupSetting::Service),
        }
    }
}
