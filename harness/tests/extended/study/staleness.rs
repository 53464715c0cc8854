//! Compares the staleness curve of partial quorums with the WARS model of Bailis et al., "Probabilistically Bounded
//! Staleness for Practical Partial Quorums" (2012).
//!
//! The paper's coordinator is not a replica. Here it is one, so its own messages take no time, and a write is visible
//! only after its sync.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Results, SYNC_MS};

const NODE_COUNT: usize = 5;
const ONE_WAY_MS: f64 = 1.0;
const JITTER_MS: f64 = 15.0;

/// The reads of one key must be sparse, because a delayed message holds up the later messages of its connection.
const STUDY: &str = r#"
systems = [
  { name = "quorum", r = 1, w = [1, 2], versions = "timestamp", read-repair = "off" },
  { name = "quorum", r = 2, w = 1, versions = "timestamp", read-repair = "off" },
]
round_trip = { local = "2ms", jitter = "15ms" }
workload = { rate = 20, reads = "100%" }
nemeses = ["none"]
seeds = 3
"#;

/// Returns whether a read that starts `wait_ms` after the acknowledgment of a write misses it.
fn is_stale(rng: &mut ChaCha8Rng, r: usize, w: usize, wait_ms: f64) -> bool {
    let [writer, reader] = [(); 2].map(|()| rng.random_range(0..NODE_COUNT));
    let mut delay =
        |from: usize, to: usize| if from == to { 0.0 } else { ONE_WAY_MS - JITTER_MS * rng.random::<f64>().ln() };
    let stored_at: Vec<f64> = (0..NODE_COUNT).map(|replica| delay(writer, replica) + SYNC_MS).collect();
    let mut acknowledged_at: Vec<f64> =
        (0..NODE_COUNT).map(|replica| stored_at[replica] + delay(replica, writer)).collect();
    acknowledged_at.sort_by(f64::total_cmp);
    // The response travels to the client, and the read travels from there to its coordinator.
    let read_start = acknowledged_at[w - 1] + 2.0 * ONE_WAY_MS + wait_ms;
    let reply = |replica: usize| {
        let read_at = read_start + delay(reader, replica);
        (read_at + delay(replica, reader), stored_at[replica] <= read_at)
    };
    let mut replies: Vec<(f64, bool)> = (0..NODE_COUNT).map(reply).collect();
    replies.sort_by(|a, b| a.0.total_cmp(&b.0));
    !replies[..r].iter().any(|(_, is_fresh)| *is_fresh)
}

#[test]
fn the_staleness_curve_agrees_with_the_model_within_the_sampling_error() {
    let results = Results::of_study(STUDY, 0);
    let mut reader = csv::Reader::from_path(results.dir.path().join("out/staleness.csv")).unwrap();
    let bins: Vec<(String, f64, f64, f64, f64)> = reader.deserialize().map(Result::unwrap).collect();
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut agrees = true;
    for (r, w) in [(1, 1), (1, 2), (2, 1)] {
        // A curve ends soon after its last stale read, so a later window could be empty.
        for window in [0.0..20.0, 20.0..100.0] {
            let (mut reads, mut stale, mut expected_stale) = (0.0, 0.0, 0.0);
            for (system, from_ms, to_ms, bin_reads, bin_stale) in &bins {
                if system.starts_with(&format!("quorum:r={r}:w={w}:")) && window.contains(from_ms) {
                    let mut trial = |_: &u32| {
                        let wait_ms = rng.random_range(*from_ms..*to_ms);
                        is_stale(&mut rng, r, w, wait_ms)
                    };
                    expected_stale += bin_reads * (0..10_000).filter(&mut trial).map(|_| 1e-4).sum::<f64>();
                    reads += bin_reads;
                    stale += bin_stale;
                }
            }
            let (actual, expected) = (stale / reads, expected_stale / reads);
            let standard_error = (expected * (1.0 - expected) / reads).sqrt();
            println!("R={r}, W={w}, {window:?} ms: {actual:.3} of {reads} reads, and {expected:.3} in the model");
            // The share of few reads moves in steps of one read.
            agrees &= (actual - expected).abs() <= 3.0 * standard_error + 1.0 / reads;
        }
    }
    assert!(agrees);
}
