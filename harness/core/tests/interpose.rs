//! Tests the replacements of the C library's functions. They affect a whole program, so these tests have their own.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "these are what the module makes deterministic"
)]
#![expect(clippy::unwrap_used, reason = "the helpers of these tests may panic")]

use std::collections::HashSet;
use std::sync::{Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant, UNIX_EPOCH};

use self::interpose::{Clocks, has_stuck_job, simulate};

#[path = "../src/simulate/interpose/mod.rs"]
mod interpose;

const WALL_TIME: Duration = Duration::from_secs(77);

fn run<T: Send + 'static>(seed: u64, work: impl AsyncFnOnce() -> T + Send + 'static) -> T {
    let block_on = || tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(work());
    thread::spawn(move || simulate(seed, || Clocks::new(Duration::from_secs(5), WALL_TIME), block_on)).join().unwrap()
}

fn hash_order() -> Vec<u32> {
    (0..64).collect::<HashSet<_>>().into_iter().collect()
}

fn wall_time() -> Duration {
    UNIX_EPOCH.elapsed().unwrap()
}

#[test]
fn the_order_of_a_hash_set_follows_the_seed() {
    assert_eq!(run(1, async || hash_order()), run(1, async || hash_order()));
    assert_ne!(run(1, async || hash_order()), run(2, async || hash_order()));
}

#[test]
fn both_clocks_are_simulated() {
    assert_eq!(run(1, async || (Instant::now().elapsed(), wall_time())), (Duration::ZERO, WALL_TIME));
}

#[test]
fn another_thread_keeps_the_real_clock_and_random_numbers() {
    let observe = || run(1, async || thread::spawn(|| (wall_time(), hash_order())).join().unwrap());
    let earlier_time = wall_time();

    let (time, order) = observe();
    assert!(time >= earlier_time && earlier_time > WALL_TIME);
    assert_ne!(order, observe().1);
}

#[test]
fn a_blocking_job_runs_at_once_with_the_simulated_clock_and_random_numbers() {
    let run_jobs = async || {
        let mut results = Vec::new();
        for _ in 0..50 {
            let job = tokio::task::spawn_blocking(|| (wall_time(), hash_order()));
            assert!(job.is_finished());
            results.push(job.await.unwrap());
        }
        results
    };

    let results = run(1, run_jobs);
    assert!(results.iter().all(|(time, _)| *time == WALL_TIME));
    assert_eq!(results, run(1, run_jobs));
}

#[test]
fn a_blocking_job_can_wait_for_the_main_thread() {
    let received = run(1, async || {
        let (sender, receiver) = std::sync::mpsc::channel();
        let job = tokio::task::spawn_blocking(move || receiver.recv());
        assert!(!job.is_finished());

        sender.send(3).unwrap();
        assert!(job.is_finished());
        assert!(!has_stuck_job());
        job.await.unwrap()
    });
    assert_eq!(received, Ok(3));
}

#[test]
fn a_wait_with_a_timeout_does_not_end_early() {
    const TIMEOUT: Duration = Duration::from_millis(30);
    let start = Instant::now();

    assert!(run(1, async || Condvar::new()
        .wait_timeout(Mutex::new(()).lock().unwrap(), TIMEOUT)
        .unwrap()
        .1
        .timed_out()));
    assert!(start.elapsed() >= TIMEOUT);
}
