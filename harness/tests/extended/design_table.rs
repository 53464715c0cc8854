//! Tests the table of designs, which starts several runs for each design.

use netsplit::registry::Registry;
use netsplit_learn::matrix::aggregate::Aggregate;
use netsplit_learn::matrix::design_table;
use netsplit_runtime::system::System;

const DESIGNS: [&str; 6] = ["redis", "redis-failover", "quorum", "raft", "crdt", "tables"];

#[test]
fn every_design_has_a_row_with_the_figures_of_compare() {
    let registry = Registry::builtin();
    let mut aggregates: Vec<Aggregate> = DESIGNS.iter().map(|system| Aggregate::new(system, "partition")).collect();
    let table = design_table::table(&aggregates, &registry);
    let has_anomaly = |column| table.rows().map(|row| !row.text(column).starts_with("none")).collect::<Vec<_>>();
    assert_eq!(has_anomaly("Lost writes"), [false, true, false, false, true, true]);
    assert_eq!(has_anomaly("Stale reads"), [false, true, false, false, true, true]);

    // Another test checks that the README has the table of `netsplit compare`.
    let readme = include_str!("../../../README.md");
    for column in ["One host fails", "Read (median)", "Write (median)"] {
        let line = readme.lines().find(|line| line.starts_with(column)).unwrap();
        assert!(line.contains(table.rows().nth(3).unwrap().text(column)), "{line}");
    }

    aggregates.clear();
    aggregates.push(Aggregate::new("mine", "partition"));
    let custom_system = System { name: "mine", ..netsplit_systems::shortener::redis::REDIS };
    let custom_table = design_table::table(&aggregates, &registry.with_system(Box::leak(Box::new(custom_system))));
    assert_eq!(custom_table.rows.last().map(|row| row[0].as_str()), Some("mine"), "a user's own system has a row");
}
