//! Tests the table of designs, which starts several runs for each design.

use netsplit::registry::Registry;
use netsplit_compare::matrix::aggregate::Aggregate;
use netsplit_compare::matrix::design_table;
use netsplit_compare::matrix::measure::Ratio;
use netsplit_runtime::system::System;

const DESIGNS: [&str; 6] = ["redis", "redis-failover", "quorum", "raft", "crdt", "tables"];

#[test]
fn every_design_has_a_row_and_lost_writes_are_never_rounded_away() {
    let registry = Registry::builtin();
    let mut aggregates: Vec<Aggregate> = DESIGNS.iter().map(|system| Aggregate::new(system, "partition")).collect();
    aggregates[1].claim = Some((netsplit_runtime::system::Level::Linearizable, true));
    aggregates[1].lost = Ratio { hits: 2, all: 7295 };
    aggregates[5].lost = Ratio { hits: 7, all: 10 };
    let table = design_table::table(&aggregates, &registry);
    assert_eq!(table.rows.len(), DESIGNS.len());
    let lost_write_cells: Vec<&str> = table.rows().map(|row| row.text("Lost writes")).collect();
    assert_eq!(
        lost_write_cells,
        ["–", "2 of 7,295", "–", "–", "–", "7 of 10"],
        "writes lost in a partition count even if the system guarantees nothing there"
    );
    aggregates.push(Aggregate::new("mine", "partition"));
    let custom_system = System { name: "mine", ..netsplit_systems::shortener::redis::REDIS };
    let custom_table = design_table::table(&aggregates, &registry.with_system(Box::leak(Box::new(custom_system))));
    assert_eq!(custom_table.rows.last().map(|row| row[0].as_str()), Some("mine"), "a user's own system has a row");
}
