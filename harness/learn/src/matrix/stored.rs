//! Reconstructs aggregates from the machine-readable table, so that the page and the human-readable table can be
//! regenerated without any runs.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::measure::{Ratio, ServiceStats};
use super::model_results::ModelResults;
#[doc(hidden)]
pub use crate::compat::in_comparison_stored::*;
use crate::judge::signature::Signature;
use netsplit_report::table::{Row, Table};

const LEVELS: [Level; 7] = [
    Level::Linearizable,
    Level::Sequential,
    Level::Timeline,
    Level::Causal,
    Level::Serializable,
    Level::Eventual,
    Level::Fifo,
];

/// The denominator of a ratio in a table of an earlier release, which has fractions with four decimal places and no
/// sample sizes.
const UNKNOWN_SAMPLE_SIZE: u32 = 1_000_000_000;

/// Returns the denominator of a ratio, unless it is zero or the table did not store it.
pub(super) fn sample_size(ratio: Ratio) -> Option<u64> {
    Some(ratio.all).filter(|size| ![0, UNKNOWN_SAMPLE_SIZE.into()].contains(size))
}

/// Parses a table produced by [`data_table`](super::describe::data_table). Individual latencies cannot be recovered.
pub fn parse_aggregates(table: &Table) -> Vec<Aggregate> {
    table.rows().map(|row| parse_aggregate(&row)).collect()
}

fn parse_aggregate(row: &Row<'_>) -> Aggregate {
    let parse_count = |column: &str| row.text(column).parse::<u64>().unwrap_or_default();
    let run_count = parse_count("runs");
    let ratio_of_runs = |column: &str| Ratio { hits: parse_count(column), all: run_count };
    let level = LEVELS.into_iter().find(|level| level.description() == row.text("claim"));
    let (system, anomaly) = (row.text("system").to_owned(), row.text("anomaly").to_owned());
    let first_finding = (!anomaly.is_empty()).then(|| {
        (String::new(), parse_count("seed"), Signature { system: system.clone(), checker: String::new(), anomaly })
    });
    Aggregate {
        system,
        nemesis: row.text("nemesis").to_owned(),
        claim: level.map(|level| (level, row.text("weakened") == "true")),
        workloads: row.text("workloads").split('+').map(str::to_owned).collect(),
        broken: ratio_of_runs("broken"),
        first: first_finding,
        alike: 0,
        unknown: parse_count("unknown"),
        vacuous: ratio_of_runs("vacuous"),
        rungs: ModelResults::parse(row.text("strongest")),
        lost: Ratio { hits: parse_count("writes_lost"), all: parse_count("writes_acknowledged") },
        service: parse_service(row),
        converged: (ratio_of_runs("converged"), parse_duration(row, "converged_ms").unwrap_or_default()),
    }
}

fn parse_service(row: &Row<'_>) -> ServiceStats {
    let parse_size = |column: &str| row.number(column).unwrap_or(UNKNOWN_SAMPLE_SIZE.into());
    let parse_ratio = |column: &str, size_column: &str| {
        let size = parse_size(size_column);
        let ratio =
            row.number(column).map(|fraction| Ratio { hits: round_to_u64(fraction * size), all: round_to_u64(size) });
        ratio.unwrap_or_default()
    };
    let (p50, p99) = (parse_duration(row, "p50_ms"), parse_duration(row, "p99_ms"));
    // Construct 100 latencies whose 50th and 99th values match the percentiles in the table.
    let latencies = p50.zip(p99).map(|(p50, p99)| [vec![p50; 50], vec![p99; 50]].concat());
    ServiceStats {
        answered: parse_ratio("available", "requests"),
        majority: parse_ratio("available_majority", "requests_majority"),
        minority: parse_ratio("available_minority", "requests_minority"),
        latencies: latencies.unwrap_or_default(),
        messages: round_to_u64(row.number("messages_per_operation").unwrap_or_default() * parse_size("requests")),
    }
}

fn parse_duration(row: &Row<'_>, column: &str) -> Option<Duration> {
    Duration::try_from_secs_f64(row.number(column)? / 1000.0).ok()
}

/// Rounds to the nearest integer. Negative numbers and NaN become 0.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "table values are small, and negative values and NaN become 0"
)]
fn round_to_u64(number: f64) -> u64 {
    number.round() as u64
}

#[cfg(test)]
mod tests {
    use super::parse_aggregates;
    use crate::matrix::describe::data_table;
    use netsplit_report::table::Table;

    #[test]
    fn committed_table_round_trips() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/matrix.csv");
        let text = std::fs::read_to_string(path).expect("the repository contains the comparison");
        let table = Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes");
        let round_tripped = data_table(&parse_aggregates(&table));
        for (row, round_tripped_row) in table.rows.iter().zip(&round_tripped.rows) {
            assert_eq!(row, round_tripped_row);
        }
        assert_eq!(table.rows.len(), round_tripped.rows.len());
    }
}
