//! Compares the search with the plain loop, on made-up clusters with a made-up scheduler.

use std::sync::atomic::{AtomicUsize, Ordering};

use rand::{RngExt as _, SeedableRng as _};
use rehearse_job::JobName;

use super::super::attempt::Shortfall;
use super::super::census::{Instance, Node};
use super::super::refusal::Refusal;
use super::*;

/// Each instance takes one slot.
#[derive(Default)]
struct World {
    census: Census,
    free: Vec<usize>,
    /// The nodes that a job may use, unless it may use all.
    allowed: BTreeMap<String, Vec<usize>>,
    tries: AtomicUsize,
}

impl World {
    fn with_nodes(free: Vec<usize>) -> Self {
        let mut world = Self::default();
        world.census.nodes.resize_with(free.len(), Node::default);
        Self { free, ..world }
    }

    fn add(&mut self, job: &str, node: usize) {
        let instance = Instance {
            job: JobName::new("", job),
            group: GroupName {
                job: job.to_owned(),
                group: String::new(),
            },
            moves: true,
        };
        let group = self.census.groups.entry(instance.group.clone());
        group.or_default().instances += 1;
        self.census.nodes[node].instances.push(instance.clone());
        let id = self.census.instances.len().to_string();
        self.census.instances.insert(id, instance);
    }

    /// Returns 100 nodes, with a few jobs that have only one or two.
    fn random(seed: u64, most_free: usize) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        let free = (0..100).map(|_| rng.random_range(0..=most_free));
        let mut world = Self::with_nodes(free.collect());
        for _ in 0..600 {
            let job = format!("web-{}", rng.random_range(0..80));
            world.add(&job, rng.random_range(0..100));
        }
        for number in 0..20 {
            let nodes = Vec::from_iter((0..=number % 2).map(|_| rng.random_range(0..100)));
            world.free[*nodes.last().unwrap()] += 12;
            world.add(&format!("db-{number}"), nodes[0]);
            world.allowed.insert(format!("db-{number}"), nodes);
        }
        world
    }

    async fn search(&self, zones: &[Vec<usize>]) -> BTreeMap<usize, Vec<Attempt>> {
        let mut progress = |_| {};
        let mut search = Search::new(self, &self.census, StdRng::seed_from_u64(1), &mut progress);
        for zone in zones {
            search.together(zone).await.unwrap();
        }
        search.each_node().await.unwrap()
    }
}

impl LoseNodes for World {
    async fn lose(&self, lost: &[usize], order: &[JobName]) -> Result<Attempt, StepError> {
        self.tries.fetch_add(1, Ordering::Relaxed);
        let mut free = self.free.clone();
        let mut attempt = Attempt::default();
        for job in order {
            let allowed = self.allowed.get(&job.id).cloned();
            let mut nodes = allowed.unwrap_or_else(|| (0..free.len()).collect());
            nodes.retain(|node| !lost.contains(node));

            for instance in self.census.moving(lost).filter(|one| one.job == *job) {
                if let Some(&node) = nodes.iter().find(|&&node| free[node] > 0) {
                    free[node] -= 1;
                    continue;
                }
                let refusal = Some(Refusal {
                    instances: 1,
                    lacks_room: !nodes.is_empty(),
                    reason: String::new(),
                });
                let shortfall = Shortfall {
                    instances: 1,
                    refusal,
                };
                attempt.down.insert(instance.group.clone(), shortfall);
            }
        }
        Ok(attempt)
    }
}

fn fails(attempts: &[Attempt]) -> bool {
    attempts.iter().any(|attempt| !attempt.down.is_empty())
}

#[tokio::test]
async fn the_shortcut_gives_the_verdicts_of_the_plain_loop_in_fewer_tries() {
    let thirds = Vec::from_iter((0..3).map(|zone| Vec::from_iter((zone..100).step_by(3))));
    for seed in 0..24 {
        let world = World::random(seed, [2, 4, 12][seed as usize % 3]);
        let zones = if seed % 2 == 0 { &thirds[..] } else { &[] };
        let found = world.search(zones).await;
        let tries = world.tries.load(Ordering::Relaxed);
        assert!(tries < 150, "seed {seed}: {tries} tries");

        let mut progress = |_| {};
        let rng = StdRng::seed_from_u64(seed);
        let mut plain = Search::new(&world, &world.census, rng, &mut progress);
        let mut failed = 0;
        for node in 0..100 {
            let attempts = plain.repeat(&[node], Purpose::Case).await.unwrap();
            assert_eq!(
                fails(&found[&node]),
                fails(&attempts),
                "seed {seed}, node {node}"
            );
            failed += usize::from(fails(&attempts));
        }
        assert!(failed > 0, "seed {seed}");
    }
}

#[tokio::test]
async fn a_loss_that_fails_in_only_one_order_is_found_and_is_no_sure_failure() {
    // `web` takes the only slot that `db` could use, unless `db` comes first.
    let mut world = World::with_nodes(vec![0, 1, 1]);
    world.add("web", 0);
    world.add("db", 0);
    world.allowed.insert("db".to_owned(), vec![0, 1]);

    let attempts = &world.search(&[]).await[&0];
    let failed = attempts.iter().filter(|attempt| !attempt.down.is_empty());
    assert_eq!((failed.count(), attempts.len()), (5, TRIES_MAX));
}
