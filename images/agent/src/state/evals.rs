//! The table of evaluations. Each registration creates one, and each is kept for an hour, so code that
//! runs for each entry must not search through all of them.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use rehearse_jobspec::types::{EvalStatus, Evaluation};
use serde::{Deserialize, Serialize, Serializer};

use super::State;

type ById = BTreeMap<String, Arc<Evaluation>>;

/// The evaluations by ID. They can be read as a map, but only be changed by [`Evals::put`] and
/// [`Evals::remove`].
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "ById")]
pub(crate) struct Evals {
    all: ById,
    /// The evaluations by the key of their job. They are shared, so that copying the state is cheap.
    of_job: BTreeMap<String, Arc<ById>>,
    open: ById,
    /// The evaluations with the highest index.
    latest: ById,
}

impl Evals {
    /// Adds an evaluation, or replaces the one with its ID.
    pub(crate) fn put(&mut self, eval: Arc<Evaluation>) {
        let id = eval.id.clone();
        let key = State::job_key(&eval.namespace, &eval.job_id);
        let of_job = Arc::make_mut(self.of_job.entry(key).or_default());
        of_job.insert(id.clone(), Arc::clone(&eval));
        if matches!(eval.status, EvalStatus::Pending | EvalStatus::Blocked) {
            self.open.insert(id.clone(), Arc::clone(&eval));
        } else {
            self.open.remove(&id);
        }
        let latest = self.latest.values().next().map(|eval| eval.modify_index);
        if latest < Some(eval.modify_index) {
            self.latest.clear();
        }
        if latest <= Some(eval.modify_index) {
            self.latest.insert(id.clone(), Arc::clone(&eval));
        }
        self.all.insert(id, eval);
    }

    /// Removes an evaluation. Returns whether it existed.
    pub(crate) fn remove(&mut self, id: &str) -> bool {
        let Some(eval) = self.all.remove(id) else {
            return false;
        };
        let key = State::job_key(&eval.namespace, &eval.job_id);
        if let Some(of_job) = self.of_job.get_mut(&key) {
            Arc::make_mut(of_job).remove(id);
            if of_job.is_empty() {
                self.of_job.remove(&key);
            }
        }
        self.open.remove(id);
        self.latest.remove(id);
        true
    }

    /// Returns the evaluations of a job.
    pub(crate) fn of_job(
        &self,
        namespace: &str,
        id: &str,
    ) -> impl Iterator<Item = &Arc<Evaluation>> {
        let of_job = self.of_job.get(&State::job_key(namespace, id));
        of_job.into_iter().flat_map(|of_job| of_job.values())
    }

    /// Returns the evaluations that are pending or blocked.
    pub(crate) fn open(&self) -> impl Iterator<Item = &Arc<Evaluation>> {
        self.open.values()
    }

    /// Returns the evaluations that the entry with this index changed, if no later entry has changed
    /// any.
    pub(crate) fn changed_at(&self, index: u64) -> impl Iterator<Item = &Arc<Evaluation>> {
        let latest = self.latest.values();
        latest.filter(move |eval| eval.modify_index == index)
    }
}

impl Deref for Evals {
    type Target = ById;

    fn deref(&self) -> &ById {
        &self.all
    }
}

impl From<ById> for Evals {
    fn from(all: ById) -> Self {
        let mut evals = Self::default();
        for eval in all.into_values() {
            evals.put(eval);
        }
        evals
    }
}

impl Serialize for Evals {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.all.serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn eval(id: usize, job: usize, status: EvalStatus, modify_index: u64) -> Arc<Evaluation> {
        Arc::new(Evaluation {
            id: format!("e{id}"),
            job_id: format!("j{job}"),
            namespace: "default".to_owned(),
            status,
            modify_index,
            ..Evaluation::default()
        })
    }

    fn ids<'a>(evals: impl Iterator<Item = &'a Arc<Evaluation>>) -> Vec<&'a str> {
        evals.map(|eval| eval.id.as_str()).collect()
    }

    /// Compares the results with those of a search through all evaluations.
    fn assert_agrees(evals: &Evals, index: u64) {
        let found =
            |wanted: &dyn Fn(&Evaluation) -> bool| ids(evals.values().filter(|e| wanted(e)));
        for job in ["j0", "j1", "j2"] {
            let of_job = ids(evals.of_job("default", job));
            assert_eq!(of_job, found(&|e| e.job_id == job));
        }
        let is_open =
            |e: &Evaluation| [EvalStatus::Pending, EvalStatus::Blocked].contains(&e.status);
        assert_eq!(ids(evals.open()), found(&is_open));
        let changed = ids(evals.changed_at(index));
        assert_eq!(changed, found(&|e| e.modify_index == index));
    }

    #[test]
    fn all_indexes_match_the_whole_table() {
        use EvalStatus::{Blocked, Canceled, Complete, Failed, Pending};
        let mut evals = Evals::default();
        for (index, status) in [Pending, Blocked, Complete, Pending, Canceled, Failed]
            .into_iter()
            .cycle()
            .take(42)
            .enumerate()
        {
            let at = index as u64 + 1;
            evals.put(eval(index * 7 % 11, index * 7 % 11 % 3, status, at));
            evals.put(eval(index * 5 % 11, index * 5 % 11 % 3, Complete, at));
            assert_agrees(&evals, at);
            if index % 4 == 0 {
                let count = evals.len();
                assert!(evals.remove(&format!("e{}", index * 7 % 11)));
                assert_eq!(evals.len(), count - 1);
                assert_agrees(&evals, at);
            }
        }
        assert!(!evals.remove("e99"));
        let text = serde_json::to_string(&evals).unwrap();
        let back: Evals = serde_json::from_str(&text).unwrap();
        assert_eq!(*back, *evals);
        assert_agrees(&back, 42);
    }
}
