//! Sends a signal to a task through Nomad. So a task can crash or hang while its agent works.

use super::write::{Resend, write};
use super::{Form, Scene, Step, StepError};
use crate::failure_kind::FailureKind;
use crate::grammar::{Arg, Type};

pub(super) const FORM: Form = Form {
    name: "signal",
    about: "sends a signal to the tasks of a job's first running allocation: `\"SIGKILL\"` for a \
            crash, `\"SIGSTOP\"` for a task that hangs until it gets `\"SIGCONT\"`",
    args: &[
        Arg::required("job", Type::Job, "the job"),
        Arg::required(
            "signal",
            Type::Choice(&[
                "SIGKILL", "SIGSTOP", "SIGCONT", "SIGTERM", "SIGINT", "SIGHUP", "SIGUSR1",
            ]),
            "which",
        ),
    ],
    example: r#"signal {
  job    = "whoami"
  signal = "SIGKILL"
}"#,
    build: |statement| Step::Signal {
        job: statement.args.text("job"),
        signal: statement.args.text("signal"),
    },
    ..Form::USUAL
};

pub(super) async fn run(scene: &Scene<'_>, job: &str, signal: &str) -> Result<String, StepError> {
    let what = format!("sending {signal} to a task of `{job}`");
    // A signal that may have arrived is not sent again, because the task may already have been restarted.
    let name = write(scene, &what, Resend::IfNotApplied, |api| async move {
        let mut running = api.job_allocations(job).await?;
        running.retain(|alloc| alloc.is_running());
        running.sort_by(|a, b| a.name.cmp(&b.name));
        let Some(first) = running.into_iter().next() else {
            return Ok(None);
        };
        api.signal_allocation(&first.id, signal).await?;
        Ok(Some(format!("`{}` on `{}`", first.name, first.node_name)))
    })
    .await?;
    match name {
        Some(name) => Ok(format!("{signal} to {name}")),
        None => Err(FailureKind::TooLate.error(format!(
            "no running allocation of `{job}` that could get {signal}"
        ))),
    }
}
