//! Records the acknowledged writes, and compares them with what the cluster has stored.
//!
//! Each lane writes a counter into the metadata of its own job. It increases by one each time, and a write
//! starts only after the answer to the last one. If it is not known whether a write was stored, the lane
//! continues with a new job, so that a late write cannot overwrite a newer one. Each change of a job
//! increases its version by exactly one, starting at 0. So the version is the number of stored writes, and a
//! lost write is also found if later ones were stored.

use rehearse_nomad::client::types::Job;

/// The key of the counter in the job's metadata.
pub(super) const COUNTER: &str = "counter";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct JobWrites {
    /// The job's name.
    pub(super) job: String,
    /// The highest acknowledged counter; 0 if there is none.
    pub(super) acked: u64,
    /// The `JobModifyIndex` of that write.
    pub(super) index: u64,
    /// Whether a write with the next counter may have been stored, too.
    pub(super) next_may_be_stored: bool,
}

impl JobWrites {
    pub(super) fn new(job: String) -> Self {
        Self {
            job,
            acked: 0,
            index: 0,
            next_may_be_stored: false,
        }
    }

    /// Returns whether the job may not exist.
    pub(super) fn may_be_absent(&self) -> bool {
        self.acked == 0
    }

    /// Records an acknowledged write.
    ///
    /// Fails if its index is not higher than the last one. Raft's indexes only increase.
    pub(super) fn acknowledge(&mut self, counter: u64, index: u64) -> Result<(), String> {
        let before = self.index;
        self.acked = counter;
        self.index = index;
        if index <= before {
            return Err(format!(
                "write {counter} to `{}` was acknowledged at index {index}, the one before at \
                 {before}",
                self.job
            ));
        }
        Ok(())
    }

    /// Compares the writes with the job and its versions in the cluster, the newest version first. Returns
    /// the failures.
    pub(super) fn compare(&self, job: &Job, versions: &[Job]) -> Vec<String> {
        let name = &self.job;
        let mut broken = Vec::new();
        let Some(stored) = counter(job) else {
            return vec![format!("`{name}` has lost its counter")];
        };
        let most = self.acked + u64::from(self.next_may_be_stored);
        if stored < self.acked {
            broken.push(format!(
                "acknowledged write {} to `{name}` is lost: it came back with {stored}",
                self.acked
            ));
        }
        if stored > most {
            broken.push(format!(
                "`{name}` came back with {stored}, which was never written (at most {most} was)"
            ));
        }
        let stored_writes = job.version + 1;
        if stored_writes != stored {
            let cause = if stored_writes < stored {
                "acknowledged writes are lost"
            } else {
                "a write was stored twice"
            };
            broken.push(format!(
                "{cause}: `{name}` came back with counter {stored}, but with {stored_writes} stored writes"
            ));
        }
        if job.job_modify_index < self.index {
            broken.push(format!(
                "`{name}` came back with index {}, older than the acknowledged {}",
                job.job_modify_index, self.index
            ));
        }
        let newest = versions.first().map(|version| version.version);
        if newest != Some(job.version) {
            broken.push(format!(
                "the newest kept version of `{name}` is {newest:?}, the job's is {}",
                job.version
            ));
        }
        for pair in versions.windows(2) {
            if pair[0].version != pair[1].version + 1 {
                broken.push(format!(
                    "the stored versions of `{name}` jump from {} to {}",
                    pair[1].version, pair[0].version
                ));
            }
        }
        for version in versions {
            if counter(version) != Some(version.version + 1) {
                broken.push(format!(
                    "version {} of `{name}` has the counter {:?}",
                    version.version,
                    counter(version)
                ));
            }
        }
        broken
    }
}

fn counter(job: &Job) -> Option<u64> {
    job.meta.get(COUNTER)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(version: u64, counter: u64) -> Job {
        Job {
            id: "w".into(),
            version,
            job_modify_index: 100 + version,
            meta: [(COUNTER.to_owned(), counter.to_string())].into(),
            ..Job::default()
        }
    }

    fn history(newest: u64) -> Vec<Job> {
        (newest.saturating_sub(5)..=newest)
            .rev()
            .map(|version| stored(version, version + 1))
            .collect()
    }

    fn writes(acked: u64, next_may_be_stored: bool) -> JobWrites {
        JobWrites {
            job: "w".into(),
            acked,
            index: 99 + acked,
            next_may_be_stored,
        }
    }

    #[test]
    fn stored_acknowledged_writes_are_no_failure() {
        let broken = writes(40, false).compare(&stored(39, 40), &history(39));
        assert_eq!(broken, Vec::<String>::new());
    }

    #[test]
    fn a_lost_last_write_is_found() {
        let broken = writes(40, false).compare(&stored(38, 39), &history(38));
        assert!(broken[0].contains("write 40 to `w` is lost"), "{broken:?}");
    }

    #[test]
    fn a_write_lost_in_the_middle_is_found() {
        // 40 writes were acknowledged, but there are only 39 versions, so one write was lost.
        let mut versions = history(38);
        versions[0] = stored(38, 40);
        let broken = writes(40, false).compare(&stored(38, 40), &versions);
        let lost = "acknowledged writes are lost";
        assert!(broken[0].starts_with(lost), "{broken:?}");
    }

    #[test]
    fn a_write_with_an_unknown_result_may_be_stored_or_not() {
        let writes = writes(40, true);
        assert!(writes.compare(&stored(39, 40), &history(39)).is_empty());
        assert!(writes.compare(&stored(40, 41), &history(40)).is_empty());
        assert!(!writes.compare(&stored(41, 42), &history(41)).is_empty());
    }

    #[test]
    fn an_index_that_does_not_increase_is_found() {
        let mut writes = JobWrites::new("w".into());
        assert!(writes.acknowledge(1, 10).is_ok());
        assert!(writes.acknowledge(2, 10).is_err());
    }

    #[test]
    fn a_missing_version_is_found() {
        let mut versions = history(39);
        versions.remove(2);
        assert!(
            !writes(40, false)
                .compare(&stored(39, 40), &versions)
                .is_empty()
        );
    }
}
