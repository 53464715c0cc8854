//! Benchmarks parsing and checking a history that is already in memory:
//! `cargo bench -p netsplit-checker --bench reading`.
//!
//! Each row shows the CPU time to parse a history, to append its events to a new history, to check it, and to find the
//! evidence for a pass. Arguments after `--` select rows by substring.
//!
//! To compare two builds, set `NETSPLIT_OLD` and `NETSPLIT_NEW` to the paths of two `netsplit` binaries. The binaries
//! take turns checking the same files, and the benchmark also prints their CPU time, the speedup and their peak memory.
//! The comparison includes a list-append history, and the targets for a register that is checked without `--model`.
//! Those are relative to the old binary on JSON Lines with `--model register`: at most 1.2 times its CPU time and memory
//! for JSON Lines, and twice as much for CSV and EDN.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use cpu_time::ProcessTime;
use netsplit_checker::formats::{self, Format, Limits};
use netsplit_checker::judge::{self, Interpretation};
use netsplit_checker::linearizable::Options;
use netsplit_checker::{Actor, Event, History, Kind, Value, Verdict};

#[path = "drawn/register.rs"]
mod register;

/// The number of times that each binary checks a file. The median is printed.
const ROUNDS: usize = 5;

/// Generates a history that adds `element_count` elements to a set and then reads the whole set `read_count` times.
fn polled_set_history(element_count: i64, read_count: usize) -> History {
    let full_set = Value::list((0..element_count).map(Value::Int));
    let mut history = History::default();
    let mut push = |process, kind, f: &str, value: &Value| {
        let index = history.len() as u64;
        let time = Duration::from_micros(index);
        history.push(Event { index, time, value, ..Event::new(Actor::Process(process), kind, f) });
    };
    for element in 0..element_count {
        push(0, Kind::Invoke, "add", &Value::Int(element));
        push(0, Kind::Ok, "add", &Value::Int(element));
    }
    for _ in 0..read_count {
        push(1, Kind::Invoke, "read", &Value::Nil);
        push(1, Kind::Ok, "read", &full_set);
    }
    history
}

/// Formats the history as CSV with one row per operation, including its start and end, as a test script would.
fn to_csv_table(history: &History) -> Vec<u8> {
    let mut rows = b"start,end,client,op,key,value\n".to_vec();
    for operation in history.operations().expect("the history was generated with paired events") {
        let (start, end) = (operation.invoked_at(), operation.completed_at().expect("all operations completed"));
        let (event, result) = (operation.invocation(), history.event(end).value);
        let [key, result] = [event.key, result].map(|value| value.to_string().replace("nil", "").replace('"', ""));
        writeln!(rows, "{start},{end},{},{},{key},{result}", operation.process(), event.f)
            .expect("writing to a vector cannot fail");
    }
    rows
}

/// Generates an EDN history in which each transaction appends to a list and then reads it. The key changes every 32
/// transactions.
fn list_append_edn(txn_count: i64) -> Vec<u8> {
    let mut lines = Vec::new();
    let mut list = String::new();
    for txn_index in 0..txn_count {
        let (key, element) = (txn_index / 32, txn_index % 32);
        list = if element == 0 { "0".to_owned() } else { format!("{list} {element}") };
        for (kind, read_value) in [("invoke", "nil".to_owned()), ("ok", format!("[{list}]"))] {
            let process = txn_index % 20;
            writeln!(
                lines,
                "{{:process {process}, :type :{kind}, :f :txn, :value [[:append {key} {element}] [:r {key} {read_value}]]}}"
            )
            .expect("writing to a vector cannot fail");
        }
    }
    lines
}

fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}

/// Returns the result of `work`, and its CPU time in milliseconds.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let start_time = ProcessTime::now();
    let result = work();
    (result, millis(start_time.elapsed()))
}

fn bench_in_process(name: &str, model: &str, format: Format, bytes: &[u8]) {
    let limits = Limits { memory_bytes: u64::MAX, ..Limits::default() };
    let (imported, read_ms) = timed(|| formats::read_with_limits(bytes, Some(format), limits));
    let history = imported.expect("the history was just written").history;
    let (_, append_ms) = timed(|| history.events().collect::<History>());

    let init = (model == "register").then_some("0");
    let (judgement, check_ms) = timed(|| judge::judge(model, init, &history, Options::default()));
    assert!(matches!(judgement.expect("a known model").verdict, Verdict::Valid { .. }), "{name} is not valid");

    let interpretation = Interpretation::new(model, init, &history);
    let (_, evidence_ms) = timed(|| interpretation.facts(None).evidence().reads);
    println!(
        "{name:<42} {format:<6} read {read_ms:>6.0} ms, append {append_ms:>4.0} ms, check {check_ms:>4.0} ms, \
         evidence {evidence_ms:>4.0} ms"
    );
}

/// The CPU time and peak memory (in KiB) of a child process.
type ResourceUsage = (Duration, u64);

/// A command that checks a file.
#[derive(Clone, Copy)]
struct Check<'a> {
    program: &'a Path,
    options: &'a [&'a str],
    file: &'a Path,
}

/// Runs a check, and returns the CPU time and peak memory that it used.
fn measure_program(Check { program, options, file }: Check<'_>) -> ResourceUsage {
    let cpu_time_before = children_cpu_time();
    let mut child = Command::new(program)
        .arg("check")
        .args(options)
        .arg(file)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the environment variable names a program");
    let mut peak_kib = 0;
    while child.try_wait().expect("the output comes from this benchmark").is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        peak_kib = peak_kib.max(line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0));
        std::thread::sleep(Duration::from_millis(2));
    }
    (children_cpu_time().saturating_sub(cpu_time_before), peak_kib)
}

/// Returns the total CPU time of the child processes that have exited. The kernel reports it in hundredths of a second.
fn children_cpu_time() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    let fields = stat.rsplit_once(')').map_or("", |(_, fields)| fields).split_ascii_whitespace();
    Duration::from_millis(fields.skip(13).take(2).filter_map(|ticks| ticks.parse::<u64>().ok()).sum::<u64>() * 10)
}

/// Compares two programs that check the same file against the same model.
fn compare_programs(old: &Path, new: &Path, model: &str, file: &Path) {
    let options: &[&str] = if model == "register" { &["--model", model, "--init", "0"] } else { &["--model", model] };
    compare_checks(Check { program: old, options, file }, Check { program: new, options, file });
}

/// Compares the new program without `--model` on each format with the old program's fastest path.
fn compare_with_targets(old: &Path, new: &Path, history: &History, dir: &Path) {
    let write_file = |extension: &str, contents: Vec<u8>| {
        let file = dir.join(format!("target for {} operations.{extension}", history.size().operations));
        std::fs::write(&file, contents).expect("the file can be written");
        file
    };
    let files = [
        write_file("jsonl", serialize(Format::Jsonl, history)),
        write_file("edn", serialize(Format::Edn, history)),
        write_file("csv", to_csv_table(history)),
    ];

    let baseline = Check { program: old, options: &["--model", "register", "--init", "0"], file: &files[0] };
    for file in &files {
        compare_checks(baseline, Check { program: new, options: &["--init", "0"], file });
    }
}

fn serialize(format: Format, history: &History) -> Vec<u8> {
    let mut bytes = Vec::new();
    formats::write(format, history, &mut bytes).expect("writing to a vector cannot fail");
    bytes
}

fn compare_checks(old: Check<'_>, new: Check<'_>) {
    let median = |mut samples: Vec<f64>| {
        samples.sort_by(f64::total_cmp);
        samples[samples.len() / 2]
    };
    let samples: Vec<_> = (0..ROUNDS).map(|_| (measure_program(old), measure_program(new))).collect();
    let median_of =
        |metric: &dyn Fn(&(ResourceUsage, ResourceUsage)) -> f64| median(samples.iter().map(metric).collect());
    println!(
        "{:<42} old {:.2} s, new {:.2} s, {:.1} times as fast; peak memory {:.0} and {:.0} MiB",
        new.file.file_name().unwrap_or_default().to_string_lossy(),
        median_of(&|(old, _)| old.0.as_secs_f64()),
        median_of(&|(_, new)| new.0.as_secs_f64()),
        median_of(&|(old, new)| old.0.as_secs_f64() / new.0.as_secs_f64().max(0.01)),
        median_of(&|(old, _)| f64::from(u32::try_from(old.1 >> 10).unwrap_or(0))),
        median_of(&|(_, new)| f64::from(u32::try_from(new.1 >> 10).unwrap_or(0))),
    );
}

fn main() {
    let base_config = register::HistoryConfig {
        operations: 1_000_000,
        clients: 20,
        keys: 1,
        pending_permille: 0,
        stale_read_after: None,
        repeat_values: false,
    };
    let many_keys_config = register::HistoryConfig { keys: 5_000, ..base_config };
    let programs = ["NETSPLIT_OLD", "NETSPLIT_NEW"].map(|name| std::env::var_os(name).map(PathBuf::from));
    let dir = tempfile::tempdir().expect("the temporary directory is writable");
    let histories: [(&str, &str, &dyn Fn() -> History); 3] = [
        ("register, 1,000,000 operations", "register", &|| base_config.generate()),
        ("register, 1,000,000 ops on 5,000 keys", "register", &|| many_keys_config.generate()),
        ("set of 100,000, polled 500 times", "set-full", &|| polled_set_history(100_000, 500)),
    ];
    // Skip flags, because cargo adds `--bench` to the arguments.
    let filters: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with("--")).collect();
    let is_selected = |name: &str| filters.is_empty() || filters.iter().any(|word| name.contains(word.as_str()));
    for (name, model, generate_history) in histories.into_iter().filter(|(name, ..)| is_selected(name)) {
        for format in [Format::Jsonl, Format::Edn] {
            let file_contents = serialize(format, &generate_history());
            bench_in_process(name, model, format, &file_contents);
            if let [Some(old), Some(new)] = &programs {
                let file = dir.path().join(format!("{name}.{format}"));
                std::fs::write(&file, &file_contents).expect("the file can be written");
                drop(file_contents);
                compare_programs(old, new, model, &file);
            }
        }
    }
    let [Some(old), Some(new)] = &programs else { return };
    if is_selected("targets") {
        for operations in [100_000, 1_000_000] {
            let history = register::HistoryConfig { operations, ..many_keys_config }.generate();
            compare_with_targets(old, new, &history, dir.path());
        }
    }

    let name = "1,000,000 transactions on lists.edn";
    if is_selected(name) {
        let file = dir.path().join(name);
        std::fs::write(&file, list_append_edn(1_000_000)).expect("the file can be written");
        compare_programs(old, new, "list-append", &file);
    }
}
