//! Benchmarks the linearizability checkers on in-memory histories, and compares them with porcupine-rs in the same run.
//!
//! `cargo bench -p netsplit-checker --bench linearizable` prints a table. porcupine-rs has a time limit of ten seconds
//! per row. Arguments after `--` select rows by substring, as in `--bench linearizable -- keys stale`.

use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use netsplit_checker::linearizable::{Engine, Limits};
use netsplit_checker::models::{Options, by_name};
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
    let (mut best, bench_start) = (Duration::MAX, now());
    loop {
        let started = now();
        let verdict = checker.check(history);
        best = best.min(started.elapsed());
        if bench_start.elapsed() > Duration::from_millis(1500) {
            return (best, format_verdict(&verdict));
        }
    }
}

fn format_verdict(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Valid { .. } => "valid".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => format!("invalid, evidence of {} operations", evidence[0].operations.len()),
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
    target: &'static str,
    engine: Engine,
    limits: Limits,
    plan: HistoryConfig,
    compare_with_porcupine: bool,
}

impl Row {
    fn bench_builtin(&self) {
        let history = self.plan.generate();
        let memory_before = peak_memory();
        let (elapsed, verdict) = time_check(self.engine, self.limits, "register", "0", &history);
        let (name, target) = (self.name, self.target);
        println!(
            "{name:<50} {:>10.3} ms  {verdict} (bar {target}; peak memory {memory_before} -> {})",
            millis(elapsed),
            peak_memory()
        );
    }

    fn bench_porcupine(&self) {
        let limits = Limits { time: Duration::from_secs(10), ..self.limits };
        let (elapsed, verdict) = time_check(Engine::Porcupine, limits, "register", "0", &self.plan.generate());
        println!("porcupine-rs: {:<36} {:>10.3} ms  {verdict}", self.name, millis(elapsed));
    }
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

fn bench_etcd_logs() {
    let default_dir = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../shared/histories/public");
    let dir = std::env::var_os("NETSPLIT_HISTORIES").map_or(default_dir, PathBuf::from).join("porcupine-etcd");
    let Ok(files) = std::fs::read_dir(&dir) else {
        println!("etcd logs: skipped because they are not installed");
        return;
    };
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
        let started = now();
        let invalid_count = histories.iter().filter(|history| checker.check(history).is_invalid()).count();
        let elapsed_ms = millis(started.elapsed());
        println!("etcd logs, {} of them, {name:<28} {elapsed_ms:>10.3} ms  {invalid_count} invalid", histories.len());
    }
}

fn main() {
    let default_limits = Limits::default();
    let plan = HistoryConfig {
        operations: 1000,
        clients: 20,
        keys: 1,
        pending_permille: 0,
        stale_at: None,
        repeat_values: false,
    };
    let row =
        |name, target, engine, limits, plan| Row { name, target, engine, limits, plan, compare_with_porcupine: false };
    let with_porcupine = |row: Row| Row { compare_with_porcupine: true, ..row };
    let pending = HistoryConfig { operations: 10_000, pending_permille: 180, ..plan };
    let keys = HistoryConfig { operations: 800_000, keys: 40_000, ..plan };
    let general = HistoryConfig { operations: 100_000, clients: 5, ..plan };
    let general_stale = HistoryConfig { stale_at: Some(50_000), ..general };
    let million = HistoryConfig { operations: 1_000_000, ..plan };
    let million_stale = HistoryConfig { stale_at: Some(500_000), ..million };
    let hard = HistoryConfig { pending_permille: 400, stale_at: Some(9_000), repeat_values: true, ..pending };
    let time_limit = Limits { time: Duration::from_millis(500), ..default_limits };
    let memory_limit = Limits { bytes: 16 << 20, ..default_limits };
    let state_limit = Limits { states: 10_000, ..default_limits };
    let rows = [
        with_porcupine(row("register, 1,000 operations, 20 clients", "1 ms", Engine::Own, default_limits, plan)),
        with_porcupine(row(
            "register, 10,000 operations, 900 pending writes",
            "5 ms",
            Engine::Own,
            default_limits,
            pending,
        )),
        row("bounded by 500 ms", "600 ms", Engine::General, time_limit, hard),
        row("bounded by 16 MB", "16 MB", Engine::General, memory_limit, hard),
        row("bounded by 10,000 states", "", Engine::General, state_limit, hard),
        with_porcupine(row(
            "general, 100,000 operations, 5 clients",
            "200 ms",
            Engine::General,
            default_limits,
            general,
        )),
        with_porcupine(row("general, one stale read", "600 ms", Engine::General, default_limits, general_stale)),
        row("register, 40,000 keys of 20 operations", "100 ms", Engine::Own, default_limits, keys),
        row("register, 1,000,000 operations, 20 clients", "150 ms", Engine::Own, default_limits, million),
        row("register, one stale read", "150 ms", Engine::Own, default_limits, million_stale),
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
