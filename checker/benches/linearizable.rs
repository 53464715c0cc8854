//! Benchmarks the linearizability checkers on in-memory histories, and compares them with porcupine-rs in the same run.
//!
//! `cargo bench -p netsplit-checker --bench linearizable` prints a table. porcupine-rs has a time limit of ten seconds
//! per row. Arguments after `--` select rows by substring, as in `--bench linearizable -- keys stale`.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use netsplit_checker::Limits;
use netsplit_checker::linearizable::{Engine, Options, by_name};
use netsplit_checker::{History, Verdict, formats};

#[path = "drawn/register.rs"]
mod register;

use register::HistoryConfig;

#[expect(clippy::disallowed_methods, reason = "a benchmark reads the real clock")]
fn now() -> Instant {
    Instant::now()
}

/// Checks the history repeatedly for 1.5 seconds, and returns the fastest time and the verdict.
///
/// The minimum is used because the first iteration pays for page faults, and a busy machine can slow down any
/// iteration.
fn time_check(engine: Engine, limits: Limits, model: &str, init: &str, history: &History) -> (Duration, String) {
    let options = Options { engine, limits, ..Options::default() };
    let checker = by_name(model, Some(init), options).expect("a known model");
    let (mut fastest_time, bench_start) = (Duration::MAX, now());
    loop {
        let iteration_start = now();
        let verdict = checker.check(history);
        fastest_time = fastest_time.min(iteration_start.elapsed());
        if bench_start.elapsed() > Duration::from_millis(1500) {
            return (fastest_time, format_verdict(&verdict));
        }
    }
}

fn format_verdict(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Valid { .. } => "valid".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => {
            format!("invalid, counterexample with {} operations", evidence[0].operations.len())
        }
    }
}

/// Returns the peak resident memory of this process as reported by the kernel, or `?` if it is unavailable.
fn peak_memory() -> String {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.map_or_else(|| "?".to_owned(), |line| line.trim().to_owned())
}

/// A row of the results table. The porcupine-rs rows run last, because a search that times out keeps running in its
/// thread.
struct Row {
    name: &'static str,
    /// The time or memory budget for this row, as printed in the table.
    performance_target: &'static str,
    engine: Engine,
    limits: Limits,
    history_config: HistoryConfig,
    compare_with_porcupine: bool,
}

impl Row {
    fn bench_builtin(&self) {
        let history = self.history_config.generate();
        let memory_before = peak_memory();
        let (elapsed, verdict) = time_check(self.engine, self.limits, "register", "0", &history);
        let (name, performance_target) = (self.name, self.performance_target);
        println!(
            "{name:<50} {:>10.3} ms  {verdict} (target {performance_target}; peak memory {memory_before} -> {})",
            millis(elapsed),
            peak_memory()
        );
    }

    fn bench_porcupine(&self) {
        let limits = Limits { time: Duration::from_secs(10), ..self.limits };
        let (elapsed, verdict) =
            time_check(Engine::Porcupine, limits, "register", "0", &self.history_config.generate());
        println!("porcupine-rs: {:<36} {:>10.3} ms  {verdict}", self.name, millis(elapsed));
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

fn bench_etcd_logs() {
    let Some(dir) = std::env::var_os("NETSPLIT_HISTORIES").map(PathBuf::from) else {
        println!("etcd logs: skipped because NETSPLIT_HISTORIES is not set");
        return;
    };
    let files = std::fs::read_dir(dir.join("porcupine-etcd")).expect("NETSPLIT_HISTORIES contains the etcd logs");
    let mut files: Vec<PathBuf> = files.flatten().map(|file| file.path()).collect();
    files.sort();
    let histories: Vec<History> = files
        .iter()
        .filter_map(|file| Some(formats::read(BufReader::new(File::open(file).ok()?), None).ok()?.history))
        .collect();
    for (name, engine) in [("own", Engine::Own), ("porcupine-rs", Engine::Porcupine)] {
        let limits = Limits { time: Duration::from_mins(1), ..Limits::default() };
        let options = Options { engine, limits, ..Options::default() };
        let checker = by_name("cas-register", Some("nil"), options).expect("a known model");
        let start_time = now();
        let invalid_count = histories.iter().filter(|history| checker.check(history).is_invalid()).count();
        let elapsed_ms = millis(start_time.elapsed());
        println!("{} etcd logs, {name:<28} {elapsed_ms:>10.3} ms  {invalid_count} invalid", histories.len());
    }
}

fn main() {
    let default_limits = Limits::default();
    let history_config = HistoryConfig {
        operations: 1000,
        clients: 20,
        keys: 1,
        pending_permille: 0,
        stale_read_after: None,
        repeat_values: false,
    };
    let row = |name, target, engine, limits, history_config| Row {
        name,
        performance_target: target,
        engine,
        limits,
        history_config,
        compare_with_porcupine: false,
    };
    let with_porcupine = |row: Row| Row { compare_with_porcupine: true, ..row };
    let pending_writes_config = HistoryConfig { operations: 10_000, pending_permille: 180, ..history_config };
    let many_keys_config = HistoryConfig { operations: 800_000, keys: 40_000, ..history_config };
    let general_engine_config = HistoryConfig { operations: 100_000, clients: 5, ..history_config };
    let general_engine_stale_config = HistoryConfig { stale_read_after: Some(50_000), ..general_engine_config };
    let million_ops_config = HistoryConfig { operations: 1_000_000, ..history_config };
    let million_ops_stale_config = HistoryConfig { stale_read_after: Some(500_000), ..million_ops_config };
    let worst_case_config = HistoryConfig {
        pending_permille: 400,
        stale_read_after: Some(9_000),
        repeat_values: true,
        ..pending_writes_config
    };
    let time_limit = Limits { time: Duration::from_millis(500), ..default_limits };
    let memory_limit = Limits { bytes: 16 << 20, ..default_limits };
    let state_limit = Limits { states: 10_000, ..default_limits };
    let rows = [
        with_porcupine(row(
            "register, 1,000 operations, 20 clients",
            "1 ms",
            Engine::Own,
            default_limits,
            history_config,
        )),
        with_porcupine(row(
            "register, 10,000 operations, 900 pending writes",
            "5 ms",
            Engine::Own,
            default_limits,
            pending_writes_config,
        )),
        row("bounded by 500 ms", "600 ms", Engine::General, time_limit, worst_case_config),
        row("bounded by 16 MB", "16 MB", Engine::General, memory_limit, worst_case_config),
        row("bounded by 10,000 states", "", Engine::General, state_limit, worst_case_config),
        with_porcupine(row(
            "general, 100,000 operations, 5 clients",
            "200 ms",
            Engine::General,
            default_limits,
            general_engine_config,
        )),
        with_porcupine(row(
            "general, one stale read",
            "600 ms",
            Engine::General,
            default_limits,
            general_engine_stale_config,
        )),
        row("register, 40,000 keys of 20 operations", "100 ms", Engine::Own, default_limits, many_keys_config),
        row("register, 1,000,000 operations, 20 clients", "150 ms", Engine::Own, default_limits, million_ops_config),
        row("register, one stale read", "150 ms", Engine::Own, default_limits, million_ops_stale_config),
    ];
    // Skip flags, because cargo adds `--bench` to the arguments.
    let filters: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with("--")).collect();
    let is_selected = |name: &str| filters.is_empty() || filters.iter().any(|word| name.contains(word.as_str()));
    if is_selected("etcd logs") {
        bench_etcd_logs();
    }
    rows.iter().filter(|row| is_selected(row.name)).for_each(Row::bench_builtin);
    rows.iter().filter(|row| row.compare_with_porcupine && is_selected(row.name)).for_each(Row::bench_porcupine);
}
