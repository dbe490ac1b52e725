//! Lets one run at a time change a cluster, from whichever computer. The lease is a variable of Nomad, which also lists
//! what its holder has yet to undo. Anybody may remove it to stop a run, so a second variable, the journal, has a copy
//! of that list. Neither contains a secret.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use futures::future::select_ok;
use rehearse_nomad::client::{Api, ApiError, Exchange, Query};
use rehearse_nomad::directory::AgentDirectory;
use rehearse_nomad::mutex::lock;
use rehearse_nomad::owner::OwnerProcess;
use rehearse_nomad::poll;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;

use super::ChangesToUndo;

/// Its path in the namespace `default`.
pub const LEASE: &str = "rehearse/lease";
/// It exists only while there is something to undo. Whoever wrote it last does that.
const JOURNAL: &str = "rehearse/journal";
const RENEW_EVERY: Duration = Duration::from_secs(5);
/// By then, the faults of a dead run have ended by themselves.
const LIFETIME: Duration = Duration::from_secs(120);
/// `heal` ends the faults, so it need not wait as long.
const LIFETIME_FOR_HEAL: Duration = Duration::from_secs(30);
/// The age of a lease includes the time without a leader, and comes from the clocks of two servers. So one that looks
/// expired is watched for two renewals before it is taken.
const WATCHED_FOR: Duration = Duration::from_secs(12);
/// How long a run waits for a change to be stored. Its own faults may have cost the leader.
const STORED_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum LeaseError {
    #[error("another run is using this cluster: {0}")]
    Held(String),
    #[error("changes of an earlier run have not been undone: {0}")]
    Leftovers(String),
    #[error("the variable `{0}` of this cluster was not written by this version of rehearse")]
    Unknown(&'static str),
    #[error(transparent)]
    Api(#[from] ApiError),
}

/// Why the lease is wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum LeasePurpose {
    Run,
    /// Only to see whether the variables can be read.
    Look,
    Heal,
}

/// The content of either variable.
#[derive(Clone, Serialize, Deserialize)]
struct Content {
    /// Who has it, and since when, for people.
    holder: String,
    /// See [`OwnerProcess`]. `None` if it has ended, and left changes.
    process: Option<String>,
    /// Makes each renewal a change.
    renewals: u64,
    changes: ChangesToUndo,
}

impl Content {
    fn has_same_holder(&self, other: &Self) -> bool {
        self.process == other.process && self.holder == other.holder
    }
}

/// A variable as the leader has it.
struct Stored {
    content: Content,
    index: u64,
    /// The time since its last renewal, by the servers' clocks.
    age: Duration,
}

impl Stored {
    async fn read(api: &Api, path: &'static str) -> Result<Option<Self>, LeaseError> {
        let answer = api
            .exchange(&Exchange::new("GET", &format!("var/{path}")))
            .await?;
        match answer.status {
            200 => {}
            404 | 501 => return Ok(None),
            status => {
                return Err(ApiError::Status {
                    body: answer.text(),
                    call: answer.call,
                    status,
                }
                .into());
            }
        }
        let variable: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let content = variable["Items"]["lease"].as_str().unwrap_or_default();
        let now = answer
            .header("date")
            .and_then(|date| OffsetDateTime::parse(date, &Rfc2822).ok());
        let now = now.unwrap_or_else(OffsetDateTime::now_utc).unix_timestamp();
        let renewed = variable["ModifyTime"].as_i64().unwrap_or(0) / 1_000_000_000;
        Ok(Some(Self {
            content: serde_json::from_str(content).map_err(|_| LeaseError::Unknown(path))?,
            index: variable["ModifyIndex"].as_u64().unwrap_or(0),
            age: Duration::from_secs((now - renewed).try_into().unwrap_or(0)),
        }))
    }

    /// Fails if the lease cannot be taken. Returns its index, and what an earlier run has left. For `heal`, it waits to
    /// see whether the holder still renews it.
    async fn read_free(
        api: &Api,
        purpose: LeasePurpose,
    ) -> Result<(u64, ChangesToUndo), LeaseError> {
        let lease = Self::read(api, LEASE).await?;
        if let Some(lease) = &lease
            && lease.is_held(api, purpose).await?
        {
            return Err(LeaseError::Held(lease.content.holder.clone()));
        }
        let index = lease.as_ref().map_or(0, |lease| lease.index);
        let left = match lease {
            Some(lease) if !lease.content.changes.is_empty() => Some(lease),
            lease => Self::read(api, JOURNAL).await?.or(lease),
        };
        match left.map(|stored| stored.content) {
            Some(left) if purpose == LeasePurpose::Run && !left.changes.is_empty() => {
                Err(LeaseError::Leftovers(left.holder))
            }
            left => Ok((index, left.map(|left| left.changes).unwrap_or_default())),
        }
    }

    async fn is_held(&self, api: &Api, purpose: LeasePurpose) -> Result<bool, LeaseError> {
        match purpose {
            _ if self.has_ended() => Ok(false),
            LeasePurpose::Heal => {
                self.is_renewed(api, LIFETIME_FOR_HEAL.saturating_sub(self.age))
                    .await
            }
            LeasePurpose::Run | LeasePurpose::Look => Ok(self.age < LIFETIME),
        }
    }

    /// Returns whether the holder's process is known to have ended.
    fn has_ended(&self) -> bool {
        self.content.process.as_ref().is_none_or(|process| {
            process
                .parse::<OwnerProcess>()
                .is_ok_and(|owner| owner.lives() == Some(false))
        })
    }

    async fn is_renewed(&self, api: &Api, within: Duration) -> Result<bool, LeaseError> {
        for _ in 0..within.as_secs() {
            poll::rest(Duration::from_secs(1)).await;
            if Self::read(api, LEASE)
                .await?
                .is_none_or(|now| now.index != self.index)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

struct State {
    content: Content,
    /// Gets a copy of the changes, because Nomad cannot store them without a leader.
    file: Option<PathBuf>,
    is_lost: bool,
    /// Whether somebody else has the journal now, or has undone what it listed.
    is_taken_over: bool,
    /// The changes that the journal has, if that is known.
    journaled: Option<Value>,
    /// Whether the journal must exist, unless somebody else has removed it.
    has_journal: bool,
}

impl State {
    fn save(&self) {
        let changes = ChangesToUndo {
            is_in_nomad: self.has_journal,
            ..self.content.changes.clone()
        };
        if let Some(file) = &self.file
            && let Err(error) = changes.save(file)
        {
            tracing::warn!("cannot write `{}`: {error}", file.display());
        }
    }
}

/// The right to change a cluster. It is renewed until it is released or dropped.
pub struct Lease {
    /// Empty if the cluster has no variables.
    servers: Vec<Api>,
    state: Mutex<State>,
    /// Lets one write end before the next begins.
    turn: tokio::sync::Mutex<()>,
}

impl Lease {
    /// Returns whether a cluster has variables, as Nomad does from 1.4 on.
    pub async fn is_possible(api: &Api) -> Result<bool, ApiError> {
        let answer = api
            .exchange(&Exchange::new("GET", &format!("vars?prefix={LEASE}")))
            .await?;
        Ok(!matches!(answer.status, 404 | 501))
    }

    /// Fails as [`Lease::take`] would, but only reads. Returns what an earlier run has left.
    pub async fn check(api: &Api, purpose: LeasePurpose) -> Result<ChangesToUndo, LeaseError> {
        let (_, changes) = Stored::read_free(api, purpose).await?;
        Ok(changes)
    }

    /// Takes the lease through `api`, with what an earlier run has left in it. `agents` are asked for the renewals.
    pub async fn take(
        api: &Api,
        agents: &AgentDirectory,
        who: &str,
        purpose: LeasePurpose,
    ) -> Result<Arc<Self>, LeaseError> {
        let (index, changes) = Stored::read_free(api, purpose).await?;
        if let Some(stored) = Stored::read(api, LEASE).await?
            && !stored.has_ended()
            && stored.is_renewed(api, WATCHED_FOR).await?
        {
            return Err(LeaseError::Held(stored.content.holder));
        }
        let content = Content {
            holder: format!("{who}, since {}", rehearse_nomad::journal::now()),
            process: Some(OwnerProcess::this().to_string()),
            renewals: 0,
            changes,
        };
        let mut servers = Vec::new();
        if Self::is_possible(api).await? {
            if let Err(error) = write(api, LEASE, &content, index).await {
                // Somebody else may have been faster.
                Stored::read_free(api, purpose).await?;
                return Err(error.into());
            }
            servers.extend(agents.servers().map(|server| server.api.clone()));
        }
        let lease = Arc::new(Self {
            servers,
            state: Mutex::new(State {
                content,
                file: None,
                is_lost: false,
                is_taken_over: false,
                journaled: None,
                has_journal: false,
            }),
            turn: tokio::sync::Mutex::default(),
        });
        if !lease.servers.is_empty() {
            // This tells an earlier run that its changes are no longer its own.
            lease.store_journal(api).await?;
        }
        tokio::spawn(keep_renewing(Arc::downgrade(&lease)));
        Ok(lease)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    pub fn changes(&self) -> ChangesToUndo {
        self.state().content.changes.clone()
    }

    /// Goes on with these changes, and from now on copies them to a file.
    pub fn continue_with(&self, changes: ChangesToUndo, file: PathBuf) {
        let mut state = self.state();
        (state.content.changes, state.file) = (changes, Some(file));
    }

    /// Returns whether somebody has removed it, or taken it over.
    pub(crate) fn is_lost(&self) -> bool {
        self.state().is_lost
    }

    /// Asks Nomad whether somebody else has begun to undo the changes.
    pub(super) async fn is_taken_over(&self) -> Result<bool, ApiError> {
        match self.store(false).await {
            Ok(()) => Ok(self.state().is_taken_over),
            Err(LeaseError::Api(error)) => Err(error),
            // Another version of rehearse has written a variable.
            Err(_) => Ok(true),
        }
    }

    /// Edits the list of changes. If Nomad cannot store it now, the next renewal does.
    pub async fn record(&self, edit: impl FnOnce(&mut ChangesToUndo)) {
        {
            let mut state = self.state();
            edit(&mut state.content.changes);
            state.save();
        }
        drop(tokio::time::timeout(STORED_WITHIN, self.store(false)).await);
    }

    /// Removes the variable, or leaves it to `heal` if there is something to undo.
    pub async fn release(&self) -> Result<(), LeaseError> {
        self.store(true).await
    }

    pub(super) async fn renew(&self) -> Result<(), LeaseError> {
        self.store(false).await
    }

    async fn store(&self, is_last: bool) -> Result<(), LeaseError> {
        let _turn = self.turn.lock().await;
        if self.servers.is_empty() {
            return Ok(());
        }
        // Some servers may hang.
        let reads = self.servers.iter().map(|api| Box::pin(read_through(api)));
        let ((api, stored), _) = select_ok(reads).await?;
        let mut content = self.state().content.clone();
        match stored.filter(|stored| stored.content.has_same_holder(&content)) {
            Some(stored) => {
                content.renewals = stored.content.renewals + 1;
                if is_last {
                    content.process = None;
                }
                write(api, LEASE, &content, stored.index).await?;
            }
            None => self.state().is_lost = true,
        }
        self.store_journal(api).await
    }

    /// Copies the changes to the journal. Without the lease, it does that only as long as the journal is still its own.
    async fn store_journal(&self, api: &Api) -> Result<(), LeaseError> {
        let mut content = self.state().content.clone();
        let changes = Some(json!(content.changes));
        let is_lost = self.is_lost();
        if !is_lost && self.state().journaled == changes {
            return Ok(());
        }
        let stored = Stored::read(api, JOURNAL).await?;
        let is_needed = !content.changes.is_empty();
        {
            let mut state = self.state();
            let is_theirs = stored.as_ref().map_or(state.has_journal, |stored| {
                !stored.content.has_same_holder(&content)
            });
            state.is_taken_over |= is_lost && is_theirs;
            if state.is_taken_over {
                return Ok(());
            }
            // The write may work although its answer is lost.
            state.journaled = None;
            state.has_journal &= is_needed;
        }
        if !is_needed {
            content.process = None;
        }
        if is_needed || stored.is_some() {
            write(
                api,
                JOURNAL,
                &content,
                stored.map_or(0, |stored| stored.index),
            )
            .await?;
        }
        let mut state = self.state();
        (state.journaled, state.has_journal) = (changes, is_needed);
        state.save();
        Ok(())
    }
}

async fn read_through(api: &Api) -> Result<(&Api, Option<Stored>), LeaseError> {
    Ok((api, Stored::read(api, LEASE).await?))
}

/// Replaces a variable if it still has this index. One without a holder and without changes is removed.
async fn write(api: &Api, path: &str, content: &Content, index: u64) -> Result<(), ApiError> {
    let path = format!("var/{path}");
    let query = Query::default()
        .param("namespace", "default")
        .param("cas", index.to_string());
    if content.process.is_none() && content.changes.is_empty() {
        return api.delete::<Value>(&path, &query).await.map(drop);
    }
    let body = json!({ "Items": { "lease": json!(content).to_string() } });
    api.put::<Value>(&path, &query, &body).await.map(drop)
}

async fn keep_renewing(lease: Weak<Lease>) {
    loop {
        poll::rest(RENEW_EVERY).await;
        match lease.upgrade() {
            // It fails while there is no leader, and then nobody else can take the lease either.
            Some(lease) if !lease.is_lost() => drop(lease.renew().await),
            _ => return,
        }
    }
}
