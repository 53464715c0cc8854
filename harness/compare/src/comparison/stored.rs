//! Aggregates from the table for programs. The page and the table for people are made of what these say, so that both can be made
//! again without a run.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::measure::{Service, Share};
use super::rungs::Rungs;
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

/// Shares stand in the table with four decimals.
const PARTS: f64 = 10_000.0;

/// What a table of [`programs`](super::describe::programs) says: all that it had, but for the single latencies.
pub fn aggregates(table: &Table) -> Vec<Aggregate> {
    table.rows().map(|row| aggregate(&row)).collect()
}

fn aggregate(row: &Row<'_>) -> Aggregate {
    let count = |column: &str| row.text(column).parse::<u64>().unwrap_or_default();
    let runs = count("runs");
    let of_runs = |column: &str| Share { hits: count(column), all: runs };
    let level = LEVELS.into_iter().find(|level| level.word() == row.text("claim"));
    let (system, anomaly) = (row.text("system").to_owned(), row.text("anomaly").to_owned());
    let found = (!anomaly.is_empty())
        .then(|| (String::new(), count("seed"), Signature { system: system.clone(), checker: String::new(), anomaly }));
    Aggregate {
        system,
        nemesis: row.text("nemesis").to_owned(),
        claim: level.map(|level| (level, row.text("weakened") == "true")),
        workloads: row.text("workloads").split('+').map(str::to_owned).collect(),
        broken: of_runs("broken"),
        first: found,
        alike: 0,
        unknown: count("unknown"),
        vacuous: of_runs("vacuous"),
        rungs: Rungs::described(row.text("strongest")),
        lost: Share { hits: count("writes_lost"), all: count("writes_acknowledged") },
        service: service(row),
        converged: (of_runs("converged"), time(row, "converged_ms").unwrap_or_default()),
    }
}

fn service(row: &Row<'_>) -> Service {
    let share = |column: &str| {
        let parts = row.number(column).map(|share| Share { hits: whole(share * PARTS), all: whole(PARTS) });
        parts.unwrap_or_default()
    };
    let (half, most) = (time(row, "p50_ms"), time(row, "p99_ms"));
    // of a hundred answers the fiftieth and the ninety-ninth are those that the table tells of
    let latencies = half.zip(most).map(|(half, most)| [vec![half; 50], vec![most; 50]].concat());
    Service {
        answered: share("available"),
        majority: share("available_majority"),
        minority: share("available_minority"),
        latencies: latencies.unwrap_or_default(),
        messages: whole(row.number("messages_per_operation").unwrap_or_default() * PARTS),
    }
}

fn time(row: &Row<'_>, column: &str) -> Option<Duration> {
    Duration::try_from_secs_f64(row.number(column)? / 1000.0).ok()
}

/// The nearest whole number; 0 for what is none.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a table's numbers are small, and others become 0"
)]
fn whole(number: f64) -> u64 {
    number.round() as u64
}

#[cfg(test)]
mod tests {
    use super::aggregates;
    use crate::comparison::describe::programs;
    use netsplit_report::table::Table;

    #[test]
    fn the_committed_table_is_the_same_after_it_was_read() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/matrix.csv");
        let text = std::fs::read_to_string(path).expect("the repository contains the comparison");
        let table = Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes");
        let again = programs(&aggregates(&table));
        for (row, same) in table.rows.iter().zip(&again.rows) {
            assert_eq!(row, same);
        }
        assert_eq!(table.rows.len(), again.rows.len());
    }
}
