//! Runs one probe of TCP sockets in the simulator and on Linux, and compares both with the table of behaviors.

#![expect(clippy::unwrap_used, reason = "a failed step fails the test")]

#[cfg(target_os = "linux")]
mod linux;
mod probe;
mod simulator;
mod table;

use probe::Observation;
use table::{ROWS, Row};

/// Returns the differences between the calls that a probe made and those that the row expects.
fn differences(row: &Row, observations: &[Observation]) -> Vec<String> {
    let outcomes: Vec<&str> = observations.iter().map(|observation| observation.outcome.as_str()).collect();
    let expected: Vec<&str> = row.calls.iter().map(|(_, _, outcome)| *outcome).collect();
    if outcomes != expected {
        return vec![format!("{}: the outcomes are {outcomes:?} instead of {expected:?}", row.name)];
    }

    let end_ms = observations.last().unwrap().end_ms;
    let is_on_time = end_ms.abs_diff(row.end_ms) <= row.tolerance_ms;
    if is_on_time {
        Vec::new()
    } else {
        vec![format!("{}: ends at {end_ms} ms instead of {} ms", row.name, row.end_ms)]
    }
}

#[test]
fn simulated_sockets_behave_as_the_table_says() {
    let differences: Vec<String> = ROWS.iter().flat_map(|row| differences(row, &simulator::observe(row))).collect();
    assert!(differences.is_empty(), "{differences:#?}");
}
