//! Starts instances of a parameterized job.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use rehearse_nomad::client::{Query, segment};
use rehearse_nomad::poll::{self, PollOutcome};
use semver::Version;
use serde::Serialize;
use uuid::Uuid;

use super::write::{Resend, write};
use super::{Action, Step, StepContext, StepError, StepSyntax};
use crate::grammar::{ArgumentSyntax, ArgumentType, Topic};
use crate::probe::look::answer;

/// The first version that recognizes a repeated dispatch by its token.
const DEDUPLICATES_SINCE: Version = Version::new(1, 1, 3);

/// How many dispatches run at the same time. Each is a Raft entry that waits for a disk.
const MAX_CONCURRENT: usize = 8;

/// How many children of a paced dispatch may be unfinished for each processor. Nomad starts two more processes for each
/// task, so that hundreds of tasks at once leave the agents no time for their heartbeats.
const PER_PROCESSOR: usize = 2;
/// How long a paced dispatch waits for one of its children to finish.
const ROOM_WITHIN: Duration = Duration::from_secs(120);
const INTERVAL: Duration = Duration::from_millis(50);

pub(super) const FORM: StepSyntax = StepSyntax {
    name: "dispatch",
    topic: Topic::Jobs,
    about: "starts a parameterized job; the jobs this creates are removed at the end of the run",
    args: &[
        ArgumentSyntax::required("job", ArgumentType::Job, "the parameterized job"),
        ArgumentSyntax::optional(
            "meta",
            ArgumentType::Texts,
            "the `meta` values of the new job",
        ),
        ArgumentSyntax::optional("payload", ArgumentType::Text, "the payload of the new job"),
        ArgumentSyntax::optional(
            "times",
            ArgumentType::Rate,
            "how many to start at the same time; default: 1",
        ),
        ArgumentSyntax::optional(
            "paced",
            ArgumentType::Flag,
            "`true`: at most two for each CPU core of this machine are unfinished at a time, and the step waits \
             for them; default: `false`",
        ),
    ],
    example: r#"dispatch {
  job  = "whoami"
  meta = { who = "me" }
}"#,
    build: |statement| {
        Step::Dispatch(Dispatch {
            job: statement.args.text("job"),
            meta: statement.args.opt_texts("meta").unwrap_or_default(),
            payload: statement.args.opt_text("payload"),
            times: statement.args.opt_size("times").unwrap_or(1),
            paced: statement.args.is_on("paced"),
        })
    },
    ..StepSyntax::USUAL
};

/// The step `dispatch`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Dispatch {
    pub job: String,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub meta: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub payload: Option<String>,
    pub times: usize,
    /// Whether children are dispatched only as fast as they finish.
    pub paced: bool,
}

impl fmt::Display for Dispatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "dispatch `{}`", self.job)?;
        if self.times != 1 {
            write!(f, " {} times", self.times)?;
        }
        if self.paced {
            f.write_str(", as fast as they finish")?;
        }
        Ok(())
    }
}

impl Action for Dispatch {
    async fn run(&self, context: &StepContext<'_>) -> Result<String, StepError> {
        let job = &self.job;
        let payload = self.payload.as_deref();
        let what = &format!("dispatching `{job}`");
        let version = Version::parse(&context.target.engine().version);
        let resend = if version.is_ok_and(|version| version >= DEDUPLICATES_SINCE) {
            Resend::IfEnded
        } else {
            Resend::IfNotApplied
        };
        let dispatch_once = |_| async move {
            let token = &Uuid::new_v4().to_string();
            let was_sent = AtomicBool::new(false);
            write(context, what, resend, |api| {
                let repeated = was_sent.swap(true, Ordering::Relaxed);
                async move {
                    let child = api.dispatch_job(job, &self.meta, payload, token).await?;
                    // Nomad first stores the new job, then its evaluation. If the leader is lost between the two,
                    // the job is never scheduled (seen with 1.6.5).
                    if repeated {
                        api.evaluate_job(&child).await?;
                    }
                    Ok(child)
                }
            })
            .await
        };
        let mut children: Vec<String> = Vec::new();
        while children.len() < self.times {
            let mut now = self.times - children.len();
            if self.paced {
                now = now.min(wait_for_room(context, job).await?);
            }
            let dispatches = stream::iter(0..now).map(dispatch_once);
            children.extend(
                dispatches
                    .buffered(MAX_CONCURRENT)
                    .try_collect::<Vec<_>>()
                    .await?,
            );
        }
        match children.as_slice() {
            [child] => Ok(format!("`{child}` started")),
            children => Ok(format!("{} children started", children.len())),
        }
    }

    fn job_mut(&mut self) -> Option<&mut String> {
        Some(&mut self.job)
    }
}

/// Waits until this machine has room for more children of a job, and returns for how many.
async fn wait_for_room(context: &StepContext<'_>, job: &str) -> Result<usize, StepError> {
    let most = PER_PROCESSOR * std::thread::available_parallelism().map_or(1, usize::from);
    let what = format!("fewer than {most} unfinished children of `{job}`");
    let agents = context.agents_to_ask(&what)?;
    let path = &format!("job/{}/summary", segment(job));
    let room = poll::eventually(context.allowed(ROOM_WITHIN), INTERVAL, &what, || async {
        let summary = agents.ask(|api| async move { api.get_value(path, &Query::default()).await });
        let children = answer!(summary.await).value["Children"].take();
        let pending = children["Pending"].as_u64().unwrap_or(0);
        let running = children["Running"].as_u64().unwrap_or(0);
        let unfinished = usize::try_from(pending + running).unwrap_or(most);
        match most.saturating_sub(unfinished) {
            0 => PollOutcome::NotYet(format!("{unfinished} are unfinished")),
            room => PollOutcome::Done(room),
        }
    });
    Ok(room.await?)
}
