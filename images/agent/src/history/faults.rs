//! Random faults of the servers, from a seed.

use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rehearse_jobspec::clock;

use super::cluster::TestCluster;

/// The number of faults in a history.
const FAULTS: usize = 4;

/// The faults of a seed, one after the other.
pub(super) struct Schedule(StdRng);

impl Schedule {
    pub(super) fn new(seed: u64) -> Self {
        Self(StdRng::seed_from_u64(seed))
    }

    /// Runs all faults. At the end, all servers are running and can be reached.
    pub(super) async fn run(mut self, cluster: &mut TestCluster) {
        self.pass(400, 900).await;
        for _ in 0..FAULTS {
            let victim = self.victim(cluster);
            match self.0.random_range(0..7) {
                0 | 1 => {
                    cluster.kill(victim).await;
                    self.pass(200, 2000).await;
                    cluster.start_again(victim).await;
                }
                2 | 3 => {
                    cluster.freeze(victim);
                    self.pass(500, 2500).await;
                    cluster.thaw(victim);
                }
                4 | 5 => {
                    cluster.cut_off(victim);
                    self.pass(500, 2500).await;
                    cluster.join(victim);
                }
                _ => {
                    for server in 0..cluster.size() {
                        cluster.kill(server).await;
                    }
                    for server in 0..cluster.size() {
                        cluster.start_again(server).await;
                    }
                }
            }
            self.pass(100, 1500).await;
        }
    }

    /// Returns the leader in half of the cases, else any server.
    fn victim(&mut self, cluster: &TestCluster) -> usize {
        let any_server = self.0.random_range(0..cluster.size());
        if self.0.random_bool(0.5) {
            cluster.leader().unwrap_or(any_server)
        } else {
            any_server
        }
    }

    async fn pass(&mut self, least: u64, most: u64) {
        let millis = self.0.random_range(least..most);
        clock::sleep(Duration::from_millis(millis)).await;
    }
}
