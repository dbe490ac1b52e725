//! Random tests with three servers that are killed, frozen and isolated while clients send requests.
//! They check whether the responses are consistent.
//!
//! Each seed creates a schedule of faults and requests. How they overlap depends on the machine, so a
//! seed that has found a problem usually finds it again, but not always. Each server runs completely on
//! its own thread: a kill drops its runtime at any point, a freeze stops its only thread including the
//! timers, and an isolated server does not receive or send anything, as in a network that loses
//! packets.
//!
//! The checks are:
//! - There is one order of all requests in which each read returns the latest write (`register`). This
//!   means that no acknowledged write is lost, no consistent read is stale, and of two check-and-set
//!   requests for one index only one succeeds. The registers are variables, which are written with
//!   check-and-set, and jobs, which are written without. A write without a response may have been
//!   executed at any later time, or never.
//! - No two servers are leader in the same term.
//! - At the end, all servers have the same state.
//!
//! Not tested: allocations and deployments, changes of the set of servers, and disk errors.

mod clients;
mod cluster;
mod faults;
mod register;

use futures::StreamExt as _;
use rehearse_tools::plant::Plant;

use cluster::TestCluster;
use faults::Schedule;

/// Environment variable to run only this seed.
const SEED: &str = "REHEARSE_HISTORY_SEED";

/// The number of histories that run at the same time. Most of the time, they wait.
const AT_ONCE: usize = 5;

/// Statistics of a history.
struct Figures {
    seed: u64,
    calls: usize,
    unknown: usize,
    terms: usize,
}

/// Runs one history, and checks it.
async fn check(seed: u64, plant: Option<Plant>) -> Result<Figures, String> {
    let mut cluster = TestCluster::start(plant).await;
    let clients = clients::start(&cluster, seed);
    Schedule::new(seed).run(&mut cluster).await;
    let calls = clients.end(&cluster).await;
    let terms = cluster.check_leaders()?;
    register::find_order(&calls)?;
    cluster.check_agreement().await?;
    Ok(Figures {
        seed,
        unknown: calls.iter().filter(|call| call.to.is_none()).count(),
        calls: calls.len(),
        terms,
    })
}

/// Runs these seeds, or the one in the environment.
async fn check_all(seeds: std::ops::Range<u64>) {
    let named = std::env::var(SEED).ok().map(|text| {
        let seed: u64 = text.parse().expect("a seed is a number");
        seed..seed + 1
    });
    let histories = futures::stream::iter(named.unwrap_or(seeds))
        .map(|seed| async move { (seed, check(seed, None).await) })
        .buffer_unordered(AT_ONCE);
    let results: Vec<_> = histories.collect().await;
    let mut broken = Vec::new();
    for (seed, outcome) in results {
        match outcome {
            Ok(figures) => figures.print(),
            Err(why) => broken.push(format!("{SEED}={seed}: {why}")),
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

impl Figures {
    fn print(&self) {
        let Self {
            seed,
            calls,
            unknown,
            terms,
        } = self;
        eprintln!("{SEED}={seed}: {calls} requests, {unknown} unanswered writes, {terms} terms");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_requests_fit_into_one_order() {
    check_all(0..5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "nightly: half an hour"]
async fn acknowledged_requests_fit_into_one_order_in_200_histories() {
    check_all(1000..1200).await;
}

/// Runs histories with a planted defect until one of them finds it. On a busy machine, a single history
/// may not send a request at the right moment.
async fn assert_found(plant: Plant) {
    for seed in 1..=5 {
        if let Err(why) = check(seed, Some(plant)).await {
            assert!(why.contains("no order"), "{why}");
            return;
        }
    }
    panic!("five histories fit into one order");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_acknowledged_write_is_found() {
    assert_found(Plant::LostWrite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stale_read_that_is_served_as_consistent_is_found() {
    assert_found(Plant::StaleReads).await;
}
