//! Tests that every checker stays within its time and memory limits, and returns an unknown verdict with the cause when
//! it reaches one. This file has a single test, because memory is measured for the whole process.

use std::alloc::System;
use std::time::Duration;

use cap::Cap;
use cpu_time::ProcessTime;
use netsplit_checker::Limits;
use netsplit_checker::linearizable::{Engine, Linearizable};
use netsplit_checker::models::RegisterSpec;
use netsplit_checker::registers::causal::Causal;
use netsplit_checker::registers::sequential::Sequential;
use netsplit_checker::{Cause, Checker, History, Value, Verdict};

#[path = "../benches/drawn/register.rs"]
mod register;

use register::HistoryConfig;

#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

const BASE_CONFIG: HistoryConfig = HistoryConfig {
    operations: 10_000,
    clients: 20,
    keys: 1,
    pending_permille: 0,
    stale_read_after: None,
    repeat_values: false,
};

fn linearizability_checker(engine: Engine, limits: Limits) -> Box<dyn Checker> {
    Box::new(Linearizable::new(RegisterSpec::new(Value::Int(0))).engine(engine).limits(limits))
}

/// Returns each checker with a history that it cannot decide in half a second or in 16 MB.
fn hard_cases(limits: Limits) -> Vec<(&'static str, Box<dyn Checker>, History)> {
    let initial_value = Value::Int(0);
    let expensive_search =
        HistoryConfig { pending_permille: 400, stale_read_after: Some(9_000), repeat_values: true, ..BASE_CONFIG };
    let sequential_config = HistoryConfig { operations: 400, stale_read_after: Some(390), ..expensive_search };
    let many_operations = HistoryConfig { operations: 100_000, clients: 100, ..BASE_CONFIG };
    vec![
        ("general", linearizability_checker(Engine::General, limits), expensive_search.generate()),
        ("own", linearizability_checker(Engine::Own, limits), expensive_search.generate()),
        ("sequential", Box::new(Sequential { initial: initial_value.clone(), limits }), sequential_config.generate()),
        (
            "causal",
            Box::new(Causal { initial: initial_value, limits, ..Causal::default() }),
            many_operations.generate(),
        ),
    ]
}

/// Returns the verdict and the CPU time used. Unlike wall-clock time, CPU time excludes other load on the machine.
fn check_with_cpu_time(checker: &dyn Checker, history: &History) -> (Verdict, Duration) {
    let start_time = ProcessTime::now();
    (checker.check(history), start_time.elapsed())
}

/// Returns the verdict and the peak memory usage in bytes.
fn check_with_peak_memory(checker: &dyn Checker, history: &History) -> (Verdict, usize) {
    // The allocator's peak cannot be reset, so first allocate padding up to the previous peak.
    let initial_bytes = ALLOCATOR.allocated();
    let padding: Vec<u8> = Vec::with_capacity(ALLOCATOR.max_allocated().saturating_sub(initial_bytes));
    let baseline_bytes = ALLOCATOR.allocated();
    let verdict = checker.check(history);
    drop(padding);
    (verdict, ALLOCATOR.max_allocated() - baseline_bytes.min(ALLOCATOR.max_allocated()))
}

#[test]
fn checkers_return_unknown_without_exceeding_their_limits() {
    let default_limits = Limits { states: u64::MAX, ..Limits::default() };
    let max_bytes = 16 << 20;
    for (name, checker, history) in hard_cases(Limits { bytes: max_bytes, ..default_limits }) {
        let (verdict, peak_bytes) = check_with_peak_memory(&*checker, &history);
        assert_eq!(verdict, Verdict::Unknown(Cause::Memory(max_bytes)), "{name}");
        assert!(peak_bytes as u64 <= max_bytes, "{name} took {peak_bytes} bytes");
    }
    let time_limit = Duration::from_millis(500);
    for (name, checker, history) in hard_cases(Limits { time: time_limit, ..default_limits }) {
        // Take the best of three runs, because a virtual machine may count steal time as its own CPU time.
        let cpu_time = (0..3).map(|_| {
            let (verdict, cpu_time) = check_with_cpu_time(&*checker, &history);
            assert_eq!(verdict, Verdict::Unknown(Cause::Time(time_limit)), "{name}");
            cpu_time
        });
        let min_cpu_time = cpu_time.min().expect("three");
        assert!(min_cpu_time <= time_limit * 6 / 5, "{name} took {min_cpu_time:?}");
    }
    assert_evidence_takes_limited_effort();
}

/// Repeated values make a counterexample expensive to minimize. The checker must then settle for a counterexample that
/// is not minimal. Each search allocates its own states, so the total of all allocations measures the effort. Unlike the
/// CPU time, it does not depend on the speed of the machine.
fn assert_evidence_takes_limited_effort() {
    for (operations, clients, max_megabytes) in [(1_000, 16, 50), (1_000, 5, 3), (10_000, 8, 90)] {
        let config = HistoryConfig {
            operations,
            clients,
            stale_read_after: Some(operations / 2),
            repeat_values: true,
            ..BASE_CONFIG
        };
        let (checker, history) = (linearizability_checker(Engine::Own, Limits::default()), config.generate());
        let initial_bytes = ALLOCATOR.total_allocated();
        let verdict = checker.check(&history);
        let megabytes = (ALLOCATOR.total_allocated() - initial_bytes) >> 20;
        assert!(verdict.is_invalid(), "{verdict:?}");
        assert!(megabytes <= max_megabytes, "{operations} operations of {clients} clients allocated {megabytes} MB");
    }
}
