//! Lets one run at a time change a cluster, from whichever computer. The lease is a variable of Nomad, which also lists
//! what its holder has yet to undo. It contains no secret.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use futures::future::select_ok;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;

use super::Changes;
use crate::directory::Directory;
use crate::mutex::lock;
use crate::nomad::{Api, ApiError, Exchange, Query};
use crate::owner::Owner;
use crate::poll;

/// Its path in the namespace `default`.
pub const LEASE: &str = "rehearse/lease";
const RENEW_EVERY: Duration = Duration::from_secs(5);
/// By then, the faults of a dead run have ended by themselves.
const LIFETIME: Duration = Duration::from_secs(120);
/// `heal` ends the faults, so it need not wait as long.
const LIFETIME_FOR_HEAL: Duration = Duration::from_secs(30);
/// How long a run waits for a change to be stored. Its own faults may have cost the leader.
const STORED_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub enum LeaseError {
    #[error("another run is using this cluster: {0}")]
    Held(String),
    #[error("changes of an earlier run have not been undone: {0}")]
    Leftovers(String),
    #[error("the variable `{LEASE}` of this cluster was not written by this version of rehearse")]
    Unknown,
    #[error(transparent)]
    Api(#[from] ApiError),
}

/// Why the lease is wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    Run,
    Lever,
    Heal,
}

/// The content of the variable.
#[derive(Clone, Serialize, Deserialize)]
struct Content {
    /// Who has it, and since when, for people.
    holder: String,
    /// See [`Owner`]. `None` if it has ended, and left changes.
    process: Option<String>,
    /// Makes each renewal a change.
    renewals: u64,
    changes: Changes,
}

/// The variable as the leader has it.
struct Stored {
    content: Content,
    index: u64,
    /// The time since its last renewal, by the servers' clocks.
    age: Duration,
}

impl Stored {
    async fn read(api: &Api) -> Result<Option<Self>, LeaseError> {
        let answer = api
            .exchange(&Exchange::new("GET", &format!("var/{LEASE}")))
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
            content: serde_json::from_str(content).map_err(|_| LeaseError::Unknown)?,
            index: variable["ModifyIndex"].as_u64().unwrap_or(0),
            age: Duration::from_secs((now - renewed).try_into().unwrap_or(0)),
        }))
    }

    /// Reads it, and fails if it cannot be taken. For `heal`, it waits to see whether the holder still renews it.
    async fn read_free(api: &Api, purpose: Purpose) -> Result<Option<Self>, LeaseError> {
        let Some(stored) = Self::read(api).await? else {
            return Ok(None);
        };
        let content = &stored.content;
        let lives = content.process.as_ref().map_or(Some(false), |process| {
            process.parse::<Owner>().ok()?.lives()
        });
        let is_held = match purpose {
            _ if lives == Some(false) => false,
            Purpose::Heal => stored.is_renewed(api).await?,
            Purpose::Run | Purpose::Lever => stored.age < LIFETIME,
        };
        if is_held {
            Err(LeaseError::Held(content.holder.clone()))
        } else if purpose == Purpose::Run && !content.changes.is_empty() {
            Err(LeaseError::Leftovers(content.holder.clone()))
        } else {
            Ok(Some(stored))
        }
    }

    async fn is_renewed(&self, api: &Api) -> Result<bool, LeaseError> {
        for _ in self.age.as_secs()..LIFETIME_FOR_HEAL.as_secs() {
            poll::rest(Duration::from_secs(1)).await;
            if Self::read(api)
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
    pub async fn check(api: &Api, purpose: Purpose) -> Result<Changes, LeaseError> {
        let stored = Stored::read_free(api, purpose).await?;
        Ok(stored
            .map(|stored| stored.content.changes)
            .unwrap_or_default())
    }

    /// Takes the lease through `api`, with what an earlier run has left in it. `agents` are asked for the renewals.
    pub async fn take(
        api: &Api,
        agents: &Directory,
        who: &str,
        purpose: Purpose,
    ) -> Result<Arc<Self>, LeaseError> {
        let stored = Stored::read_free(api, purpose).await?;
        let (index, changes) = stored
            .map(|stored| (stored.index, stored.content.changes))
            .unwrap_or_default();
        let content = Content {
            holder: format!("{who}, since {}", crate::journal::now()),
            process: Some(Owner::this().to_string()),
            renewals: 0,
            changes,
        };
        let mut servers = Vec::new();
        if Self::is_possible(api).await? {
            if let Err(error) = write(api, &content, index).await {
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
            }),
            turn: tokio::sync::Mutex::default(),
        });
        tokio::spawn(keep_renewing(Arc::downgrade(&lease)));
        Ok(lease)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    pub fn changes(&self) -> Changes {
        self.state().content.changes.clone()
    }

    /// Goes on with these changes, and from now on copies them to a file.
    pub fn continue_with(&self, changes: Changes, file: PathBuf) {
        let mut state = self.state();
        (state.content.changes, state.file) = (changes, Some(file));
    }

    /// Returns whether somebody has removed it, or taken it over.
    pub fn is_lost(&self) -> bool {
        self.state().is_lost
    }

    /// Edits the list of changes. If Nomad cannot store it now, the next renewal does.
    pub async fn record(&self, edit: impl FnOnce(&mut Changes)) {
        {
            let mut state = self.state();
            edit(&mut state.content.changes);
            if let Some(file) = &state.file
                && let Err(error) = state.content.changes.save(file)
            {
                tracing::warn!("cannot write `{}`: {error}", file.display());
            }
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
        let Some(stored) = stored.filter(|stored| stored.content.process == content.process) else {
            self.state().is_lost = true;
            return Ok(());
        };
        content.renewals = stored.content.renewals + 1;
        if is_last {
            content.process = None;
        }
        Ok(write(api, &content, stored.index).await?)
    }
}

async fn read_through(api: &Api) -> Result<(&Api, Option<Stored>), LeaseError> {
    Ok((api, Stored::read(api).await?))
}

/// Replaces the variable if it still has this index. A lease without a holder and without changes is removed.
async fn write(api: &Api, content: &Content, index: u64) -> Result<(), ApiError> {
    let path = format!("var/{LEASE}");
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
