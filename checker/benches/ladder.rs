//! Measures how the CPU time of each model of `netsplit check --ladder` grows with the length of the history.
//!
//! `cargo bench -p netsplit-checker --bench ladder` prints one table for each shape of history. The target is that ten
//! times the history costs at most 12 times as much. Arguments after `--` select rows by the substrings that the shape
//! or the model must contain, as in `--bench ladder -- timeouts monotonic`.

use std::fmt::Write;
use std::time::Duration;

use cpu_time::ProcessTime;
use netsplit_checker::linearizable::Linearizable;
use netsplit_checker::models::RegisterSpec;
use netsplit_checker::registers::convergence::Convergence;
use netsplit_checker::registers::sequential::Sequential;
use netsplit_checker::registers::session::{Guarantee, Session};
use netsplit_checker::{Checker, History, Value, Verdict, formats};

const SIZES: [usize; 3] = [10_000, 100_000, 1_000_000];
const CLIENT_COUNT: usize = 3;

/// A family of histories. No history is linearizable, so `sequential` cannot take that shortcut.
struct Shape {
    name: &'static str,
    /// The number of operations for each key, or `None` if there is one key.
    operations_per_key: Option<usize>,
    /// Whether one write in 50 times out, after which its client gets a new process number. Client 0 never times out.
    has_timeouts: bool,
    ending: Ending,
    /// Whether a read returns the previous value half of the time, unless its own client wrote or saw the latest value.
    has_lag: bool,
}

/// The operations on key 0 that end a history.
#[derive(Clone, Copy)]
enum Ending {
    /// A new process reads the first value, which sequential consistency allows.
    NewProcess,
    /// Client 0 writes and reads two new values, and then reads the first value, which it also wrote. This violates
    /// every model, with a cycle that spans the history.
    StaleRead,
}

const BASE: Shape =
    Shape { name: "", operations_per_key: None, has_timeouts: false, ending: Ending::NewProcess, has_lag: false };

const SHAPES: [Shape; 7] = [
    Shape { name: "one key", ..BASE },
    Shape { name: "one key, stale read", ending: Ending::StaleRead, ..BASE },
    Shape { name: "many keys", operations_per_key: Some(100), ..BASE },
    Shape { name: "one key, lag", has_lag: true, ..BASE },
    Shape { name: "one key, lag, timeouts", has_lag: true, has_timeouts: true, ..BASE },
    Shape { name: "many keys, timeouts", operations_per_key: Some(100), has_timeouts: true, ..BASE },
    Shape {
        name: "many keys, timeouts, stale read",
        operations_per_key: Some(100),
        has_timeouts: true,
        ending: Ending::StaleRead,
        ..BASE
    },
];

/// Writes operations that do not overlap, as JSON Lines.
#[derive(Default)]
struct Recorder {
    text: String,
}

impl Recorder {
    fn record(&mut self, process: usize, outcome: &str, f: &str, key: usize, value: usize) {
        for kind in ["invoke", outcome] {
            let is_empty = value == 0 || (f == "read" && kind == "invoke");
            let value = if is_empty { "null".to_owned() } else { value.to_string() };
            writeln!(self.text, r#"{{"process":{process},"type":"{kind}","f":"{f}","key":{key},"value":{value}}}"#)
                .expect("writing to a string cannot fail");
        }
    }
}

/// Returns a deterministic random number in `0..bound`, from Knuth's MMIX generator.
fn random_below(state: &mut u64, bound: usize) -> usize {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    usize::try_from(*state >> 33).expect("31 bits fit") % bound
}

impl Shape {
    /// Generates a history in which the values of each key count up from 1.
    fn generate(&self, size: usize) -> History {
        let key_count = self.operations_per_key.map_or(1, |count| size / count);
        let mut latest = vec![0; key_count];
        let mut seen = vec![[0; CLIENT_COUNT]; key_count];
        let mut processes: [usize; CLIENT_COUNT] = std::array::from_fn(|client| client);
        let mut recorder = Recorder::default();
        let mut rng = 1;

        latest[0] = 1;
        seen[0][0] = 1;
        recorder.record(0, "ok", "write", 0, 1);
        for _ in 0..size {
            let client = random_below(&mut rng, CLIENT_COUNT);
            let key = random_below(&mut rng, key_count);
            if random_below(&mut rng, 2) == 0 {
                let lag = if self.has_lag { random_below(&mut rng, 2) } else { 0 };
                seen[key][client] = usize::saturating_sub(latest[key], lag).max(seen[key][client]);
                recorder.record(processes[client], "ok", "read", key, seen[key][client]);
                continue;
            }

            latest[key] += 1;
            seen[key][client] = latest[key];
            let times_out = self.has_timeouts && client > 0 && random_below(&mut rng, 50) == 0;
            recorder.record(processes[client], if times_out { "info" } else { "ok" }, "write", key, latest[key]);
            if times_out {
                processes[client] += CLIENT_COUNT;
            }
        }

        self.record_ending(&mut recorder, size, latest[0]);
        formats::read(recorder.text.as_bytes(), None).expect("the history is well formed").history
    }

    /// Records the ending on key 0. `new_process` is an unused process number.
    fn record_ending(&self, recorder: &mut Recorder, new_process: usize, latest: usize) {
        match self.ending {
            Ending::NewProcess => recorder.record(new_process, "ok", "read", 0, 1),
            Ending::StaleRead => {
                for value in [latest + 1, latest + 2] {
                    recorder.record(0, "ok", "write", 0, value);
                    recorder.record(0, "ok", "read", 0, value);
                }
                recorder.record(0, "ok", "read", 0, 1);
            }
        }
    }
}

fn checkers() -> Vec<Box<dyn Checker>> {
    let mut checkers: Vec<Box<dyn Checker>> = vec![
        Box::new(Linearizable::new(RegisterSpec::new(Value::Nil))),
        Box::new(Sequential::default()),
        Box::new(Convergence::default()),
    ];
    for guarantee in Guarantee::ALL {
        checkers.push(Box::new(Session::new(guarantee)));
    }
    checkers
}

/// Repeats a check for a second of CPU time. Returns the fastest time, because a busy machine only slows a check down.
fn measure(checker: &dyn Checker, history: &History) -> (Duration, Verdict) {
    let bench_start = ProcessTime::now();
    let mut fastest = Duration::MAX;
    loop {
        let start = ProcessTime::now();
        let verdict = checker.check(history);
        fastest = fastest.min(start.elapsed());
        if bench_start.elapsed() > Duration::from_secs(1) {
            return (fastest, verdict);
        }
    }
}

fn print_row(checker: &dyn Checker, histories: &[History]) {
    print!("  {:<20}", checker.name());
    let mut previous: Option<Duration> = None;
    let mut verdicts = Vec::new();
    for history in histories {
        let (time, verdict) = measure(checker, history);
        print!("{:>10.1} ms", time.as_secs_f64() * 1e3);
        if let Some(previous) = previous.replace(time) {
            print!("{:>7.1}x", time.div_duration_f64(previous));
        }
        verdicts.push(match verdict {
            Verdict::Valid { .. } => "valid",
            Verdict::Invalid(_) => "invalid",
            Verdict::Unknown(_) => "unknown",
        });
    }
    verdicts.dedup();
    println!("  {}", verdicts.join(", then "));
}

fn main() {
    // Skip flags, because cargo adds `--bench` to the arguments.
    let filters: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with("--")).collect();
    println!("CPU time for {SIZES:?} operations, and the ratio to the previous size");
    for shape in &SHAPES {
        let mut checkers = checkers();
        checkers
            .retain(|checker| filters.iter().all(|word| shape.name.contains(word) || checker.name().contains(word)));
        if checkers.is_empty() {
            continue;
        }

        println!("{}", shape.name);
        let histories = SIZES.map(|size| shape.generate(size));
        for checker in &checkers {
            print_row(checker.as_ref(), &histories);
        }
    }
}
