//! Tests the table of designs, which starts several runs for each design.

use netsplit::registry::Registry;
use netsplit_campaign::jobs::Jobs;
use netsplit_campaign::specification::cell::RunSize;
use netsplit_core::report::table::Table;
use netsplit_learn::matrix::Scope;
use netsplit_learn::matrix::aggregate::Aggregate;
use netsplit_learn::matrix::design_table::Designs;
use netsplit_learn::matrix::row::MatrixRow;
use netsplit_runtime::system::System;

const DESIGNS: [&str; 6] = ["redis", "redis-failover", "quorum", "raft", "crdt", "tables"];

fn measure_designs(aggregates: &[Aggregate], registry: &Registry) -> Table {
    let rows: Vec<MatrixRow> = aggregates.iter().map(MatrixRow::from).collect();
    let scope = Scope {
        registry: registry.clone(),
        systems: Vec::new(),
        nemeses: Vec::new(),
        seeds: 1,
        size: RunSize::default(),
        cluster: None,
    };
    let designs = Designs::measure_from(0, &rows, &scope, &Jobs::quiet()).expect("the designs need no real programs");
    designs.summary.table_by_system("Design")
}

#[test]
fn every_design_has_a_row_with_the_figures_of_compare() {
    let registry = Registry::builtin();
    let mut aggregates: Vec<Aggregate> = DESIGNS.iter().map(|system| Aggregate::new(system, "partition")).collect();
    let table = measure_designs(&aggregates, &registry);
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
    let custom_table = measure_designs(&aggregates, &registry.with_system(Box::leak(Box::new(custom_system))));
    assert_eq!(custom_table.rows.last().map(|row| row[0].as_str()), Some("mine"), "a user's own system has a row");
}
