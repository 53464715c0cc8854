//! Tests the table of designs, which starts several runs for each design.

use netsplit::registry::Registry;
use netsplit_learn::matrix::aggregate::Aggregate;
use netsplit_learn::matrix::design_table;
use netsplit_learn::matrix::measure::Ratio;
use netsplit_report::table::Table;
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
    let count_losses = |table: &Table| -> Vec<u64> {
        let count = |cell: &str| cell.split(' ').next()?.parse().ok();
        table.rows().map(|row| count(row.text("Lost writes")).expect("the cell has a count")).collect()
    };
    let own_losses =
        count_losses(&design_table::table(&DESIGNS.map(|system| Aggregate::new(system, "none")), &registry));
    assert_eq!(
        own_losses.iter().map(|count| *count > 0).collect::<Vec<_>>(),
        [false, true, false, false, false, true],
        "the long partitions of the table count too"
    );
    assert_eq!(
        count_losses(&table).iter().zip(own_losses).map(|(all, own)| all - own).collect::<Vec<_>>(),
        [0, 2, 0, 0, 0, 7],
        "writes lost in a partition count even if the system guarantees nothing there"
    );
    assert_eq!(
        table.rows().map(|row| row.text("Stale reads")).collect::<Vec<_>>(),
        ["none", "under faults", "none", "none", "even without faults", "under faults"]
    );
    aggregates.push(Aggregate::new("mine", "partition"));
    let custom_system = System { name: "mine", ..netsplit_systems::shortener::redis::REDIS };
    let custom_table = design_table::table(&aggregates, &registry.with_system(Box::leak(Box::new(custom_system))));
    assert_eq!(custom_table.rows.last().map(|row| row[0].as_str()), Some("mine"), "a user's own system has a row");
}
