//! Checks timers and threads, as the runtime uses them.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

use rehearse_jobspec::clock;

use super::{Found, on_runtime, same};

/// Checks that atomics, locks and notifications work between four threads that count together.
pub(super) fn threads() -> Found {
    const TURNS: u64 = 10_000;
    let count = Arc::new(AtomicU64::new(0));
    let done = Arc::new((Mutex::new(0), Condvar::new()));
    for _ in 0..4 {
        let (count, done) = (Arc::clone(&count), Arc::clone(&done));
        std::thread::spawn(move || {
            for _ in 0..TURNS {
                count.fetch_add(1, Ordering::Relaxed);
            }
            let (ended, changed) = &*done;
            *ended.lock().expect("not poisoned") += 1;
            changed.notify_one();
        });
    }
    let (ended, changed) = &*done;
    let guard = ended.lock().expect("not poisoned");
    drop(changed.wait_while(guard, |ended| *ended < 4));
    same("count", &(4 * TURNS), &count.load(Ordering::Relaxed))?;
    Ok(format!("counted to {}", 4 * TURNS))
}

/// Checks that a timer does not end too early or never, and that clocks advance.
pub(super) fn timers() -> Found {
    const EXPECTED: Duration = Duration::from_millis(50);
    let before = clock::now();
    let begin = Instant::now();
    on_runtime(async {
        clock::sleep(EXPECTED).await;
        Ok(())
    })?;
    let took = begin.elapsed();
    if took < EXPECTED {
        return Err(format!("a timer of {EXPECTED:?} ended after {took:?}"));
    }
    if clock::now() <= before {
        return Err("the clock stood still".to_owned());
    }
    Ok(format!("expected {EXPECTED:?}, took {took:?}"))
}
