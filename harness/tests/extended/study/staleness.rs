//! Compares the staleness curve of partial quorums with the WARS model of Bailis et al., "Probabilistically Bounded
//! Staleness for Practical Partial Quorums" (2012).
//!
//! The paper's coordinator is not a replica. Here it is one, so its own messages take no time, and a write is visible
//! only after its sync.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit::checker::{History, Outcome, formats};
use netsplit::plan::{Config, Latency, Plan};
use netsplit::registry::Registry;
use netsplit::systems::shortener::short_code;
use netsplit::workloads::{Op, PlannedOp};
use netsplit_core::plan::case::Case;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Results, SYNC_MS};

const URL: &str = "https://example.com/0";
const NODE_COUNT: usize = 5;
const ONE_WAY_MS: f64 = 1.0;
const JITTER_MS: f64 = 10.0;

/// The updates are far apart, because a delayed message holds up the later messages of its connection.
const WRITE_INTERVAL_MS: u64 = 120;
const WRITE_COUNT: u64 = 2500;
const READERS: usize = 4;

/// Returns the latency of a link for a number from 0 to 1. The simulation has only whole milliseconds.
fn latency_ms(quantile: f64) -> f64 {
    (ONE_WAY_MS - JITTER_MS * (1.0 - quantile).ln()).round()
}

/// Returns whether a read that starts `wait_ms` after the acknowledgment of a write misses it.
fn is_stale(rng: &mut ChaCha8Rng, r: usize, w: usize, wait_ms: f64) -> bool {
    let [writer, reader] = [(); 2].map(|()| rng.random_range(0..NODE_COUNT));
    let mut delay = |from: usize, to: usize| if from == to { 0.0 } else { latency_ms(rng.random()) };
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

/// Updates one link again and again at random nodes, and reads it soon after each update.
fn run_quorum(rng: &mut ChaCha8Rng, r: usize, w: usize) -> History {
    let config = Config {
        system: format!("quorum:r={r}:w={w}:versions=timestamp:read-repair=off:nodes={NODE_COUNT}"),
        workload: "retarget".into(),
        nemesis: "none".into(),
        ..Config::default()
    };
    let case = Case::generate(0, &config, &Registry::builtin()).expect("the config is valid");
    let with_jitter = |link: &Latency| {
        let quantiles: Vec<f64> = if case.nodes.contains(&link.b) {
            (0..50).map(|index| (f64::from(index) + 0.5) / 50.0).collect()
        } else {
            vec![0.0]
        };
        let whole_ms = |quantile| Duration::from_secs_f64(latency_ms(quantile)).as_secs();
        Latency { ms: quantiles.into_iter().map(whole_ms).collect(), ..link.clone() }
    };
    let code = short_code(URL);
    let mut request = |client: usize, write: u64| {
        let (offset_ms, op) = match client {
            0 => (0, Op::on(&code, "write", &[&format!("{URL}/{write}")])),
            _ => (rng.random_range(10..70), Op::on(&code, "read", &[])),
        };
        let node = case.nodes[rng.random_range(0..NODE_COUNT)].clone();
        PlannedOp { at_ms: 1000 + write * WRITE_INTERVAL_MS + offset_ms, node, op }
    };
    let plan = Plan {
        tick_ms: 1,
        latencies: case.latencies.iter().map(with_jitter).collect(),
        setup: vec![Op::on(&code, "create", &[URL])],
        start_ms: 1000,
        length_ms: 1000 + WRITE_COUNT * WRITE_INTERVAL_MS,
        quiet_ms: 0,
        scripts: (0..=READERS).map(|client| (0..WRITE_COUNT).map(|write| request(client, write)).collect()).collect(),
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        ..case.plan.clone()
    };
    netsplit::simulate::run(&case.with_plan(plan).expect("the plan is valid")).expect("it runs").history
}

/// Returns the time since the last acknowledged update of its key for each read, and whether the read is stale.
fn aged_reads(history: &History) -> Vec<(f64, bool)> {
    let operations = history.operations().expect("the history is well formed");
    let mut writes_by_key = BTreeMap::<_, Vec<_>>::new();
    for write in operations.iter().filter(|operation| operation.f() == "write") {
        writes_by_key.entry(write.key()).or_default().push(write);
    }
    let reads = operations.iter().filter(|operation| operation.f() == "read");
    reads
        .filter_map(|read| {
            let Outcome::Ok(value) = read.outcome() else { return None };
            let writes = writes_by_key.get(read.key())?;
            let last = writes.iter().rposition(|write| write.completed_at() < Some(read.invoked_at()))?;
            let age = read.invocation().time.checked_sub(writes[last].completion()?.time)?;
            let is_fresh = writes[last..].iter().any(|write| write.argument() == value);
            Some(((age.as_secs_f64() * 1e6).round() / 1000.0, !is_fresh))
        })
        .collect()
}

/// Counts the reads whose age is in `window`, and the stale ones among them.
fn count(reads: &[(f64, bool)], window: &Range<f64>) -> (f64, f64) {
    let reads = reads.iter().filter(|(age_ms, _)| window.contains(age_ms));
    reads.fold((0.0, 0.0), |(all, stale), (_, is_stale)| (all + 1.0, stale + f64::from(*is_stale)))
}

#[test]
fn the_staleness_curve_is_within_three_points_of_the_model() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let mut agrees = true;
    for (r, w) in [(1, 1), (1, 2), (2, 1)] {
        let reads = aged_reads(&run_quorum(&mut rng, r, w));
        for window in [0.0..10.0, 10.0..20.0, 20.0..40.0] {
            let (all, stale) = count(&reads, &window);
            let ages = reads.iter().map(|(age_ms, _)| *age_ms).filter(|age_ms| window.contains(age_ms));
            let trials = ages.flat_map(|age_ms| [age_ms; 20]).filter(|age_ms| is_stale(&mut rng, r, w, *age_ms));
            let (actual, expected) = (stale / all, trials.map(|_| 1.0 / 20.0).sum::<f64>() / all);
            println!("R={r}, W={w}, {window:?} ms: {actual:.3} of {all} reads, and {expected:.3} in the model");
            agrees &= all > 1000.0 && (actual - expected).abs() <= 0.03;
        }
    }
    assert!(agrees);
}

/// Recomputes the curve of `system` in `staleness.csv` from the saved history, as the test above measures it.
pub(super) fn assert_curve_matches_history(results: &Results, system: &str) {
    let rows = |file: &str| {
        let mut reader = csv::Reader::from_path(results.dir.path().join("out").join(file)).expect("the file exists");
        let rows: Vec<BTreeMap<String, String>> = reader.deserialize().flatten().collect();
        rows.into_iter().filter(|row| row["system"] == system)
    };
    let run =
        rows("compare-runs/runs.csv").find(|run| run["scenario"] == "staleness").expect("the study has the probe");
    let bytes = std::fs::read(results.dir.path().join("out/compare-runs").join(&run["history"]))
        .expect("the history was saved");
    let reads = aged_reads(&formats::read(&*bytes, None).expect("the history is readable").history);
    let mut stale_in_curve = 0.0;
    for bin in rows("staleness.csv") {
        let number = |column: &str| bin[column].parse::<f64>().expect("the cell is a number");
        let window = number("from_ms")..number("to_ms");
        assert_eq!(count(&reads, &window), (number("reads"), number("reads_stale")), "{system}: {window:?}");
        stale_in_curve += number("reads_stale");
    }
    assert!(stale_in_curve > 0.0 && stale_in_curve >= count(&reads, &(0.0..f64::INFINITY)).1, "{system}");
}
