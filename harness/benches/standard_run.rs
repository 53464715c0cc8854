//! Measures the CPU time of the standard run, and the memory usage of many runs in one process.
//!
//! The standard run has 5 nodes, 10 clients, 5 ms ticks, partitions and crashes. It performs about 2,000 HTTP
//! operations in 30 simulated seconds. The measurement includes recording and checking the history.
//!
//! `cargo bench --bench standard_run` performs 50 runs. Set `NETSPLIT_BENCH_RUNS=1000` to check that memory usage does
//! not grow.

use std::time::Duration;

use cpu_time::ProcessTime;
use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit_core::plan::case::Case;

fn main() {
    let run_count: u64 =
        std::env::var("NETSPLIT_BENCH_RUNS").ok().and_then(|run_count| run_count.parse().ok()).unwrap_or(50);
    let mut cpu_times = Vec::new();
    let mut simulated_time = Duration::ZERO;
    let mut early_rss_kib = None;
    for seed in 0..run_count {
        let start_time = ProcessTime::now();
        simulated_time += standard_run(seed);
        cpu_times.push(start_time.elapsed());
        if seed == run_count / 10 {
            early_rss_kib = resident_kib();
        }
    }
    let total_cpu_time: Duration = cpu_times.iter().sum();
    cpu_times.sort_unstable();
    let percentile_ms = |percent: usize| cpu_times[(cpu_times.len() - 1) * percent / 100].as_secs_f64() * 1e3;
    println!("standard run, {run_count} seeds");
    println!(
        "  CPU per run     median {:.1} ms, p95 {:.1} ms, max {:.1} ms (target: 150 ms)",
        percentile_ms(50),
        percentile_ms(95),
        percentile_ms(100)
    );
    println!(
        "  simulated s per CPU s   {:.0} (target: 200)",
        simulated_time.as_secs_f64() / total_cpu_time.as_secs_f64()
    );
    if let (Some(early_kib), Some(final_kib)) = (early_rss_kib, resident_kib()) {
        println!("  resident memory {early_kib} KiB after a tenth of the runs, {final_kib} KiB at the end");
    }
}

/// Performs one run from seed to verdict, and returns its simulated duration.
fn standard_run(seed: u64) -> Duration {
    let case = Case::generate(seed, &Config::default(), &Registry::builtin()).expect("the default config is valid");
    let results = Trial::run(case).expect("embedded Redis needs no setup").results;
    assert_eq!(results.overall, Overall::Valid, "seed {seed}");
    results.simulated
}

/// Returns the resident set size of this process in KiB, or `None` if the OS does not report it.
fn resident_kib() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.split_whitespace().next()?.parse().ok()
}
