//! The released functions that render an [`Aggregate`], on top of those that render a [`MatrixRow`].

#![expect(missing_docs, reason = "the items are hidden, and their replacements are documented")]

use maud::Html;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_report::table::Table;
use netsplit_report::table::sortable::Column;

use crate::judge::Signature;
use crate::matrix::aggregate::Aggregate;
use crate::matrix::describe::{self, DETAILED_COLUMNS};
use crate::matrix::design_table::Designs;
use crate::matrix::row::{MatrixRow, Sighting};
use crate::matrix::service_stats::{ServiceFigures, ServiceStats, SuccessRate};
use crate::matrix::{Scope, page, stored};
use crate::registry::Registry;
use netsplit_compare::experiment::MeasureError;
use netsplit_compare::statistics::{Ratio, to_f64, to_u64};

/// The denominator that [`parse_aggregates`] returns if the table has no sample size, which a [`Ratio`] cannot express.
const UNKNOWN_SAMPLE_SIZE: u64 = 1_000_000_000;

fn to_row(aggregate: &Aggregate) -> MatrixRow {
    let mut row = MatrixRow::from(aggregate);
    let ServiceFigures { availability, majority, minority, .. } = &mut row.service;
    for rate in [availability, majority, minority].into_iter().flatten() {
        if rate.requests == Some(UNKNOWN_SAMPLE_SIZE) {
            rate.requests = None;
        }
    }
    row
}

fn to_rows(aggregates: &[Aggregate]) -> Vec<MatrixRow> {
    aggregates.iter().map(to_row).collect()
}

fn to_aggregate(row: MatrixRow) -> Aggregate {
    let to_first = |Sighting { system, anomaly, seed }| {
        (String::new(), seed, Signature { system, checker: String::new(), anomaly })
    };
    Aggregate {
        system: row.system,
        nemesis: row.nemesis,
        claim: row.claim,
        workloads: row.workloads,
        broken: row.failed_runs,
        first: row.first_finding.map(to_first),
        alike: 0,
        unknown: row.undecided_runs,
        vacuous: row.vacuous_runs,
        rungs: row.models,
        lost: row.lost_writes,
        service: to_stats(&row.service),
        converged: (row.converged_runs, row.max_convergence_time),
    }
}

fn to_stats(figures: &ServiceFigures) -> ServiceStats {
    let to_ratio = |rate: SuccessRate| {
        let all = rate.requests.unwrap_or(UNKNOWN_SAMPLE_SIZE);
        Ratio { hits: to_u64(rate.fraction * to_f64(all)), all }
    };
    let answered = figures.availability.map_or_default(to_ratio);

    ServiceStats {
        answered,
        majority: figures.majority.map_or_default(to_ratio),
        minority: figures.minority.map_or_default(to_ratio),
        // By nearest rank, these two values are their own median and 99th percentile.
        latencies: figures.p50.into_iter().chain(figures.p99).collect(),
        messages: to_u64(figures.messages_per_operation.unwrap_or_default() * to_f64(answered.all)),
    }
}

pub fn parse_aggregates(table: &Table) -> Vec<Aggregate> {
    stored::parse_rows(table).into_iter().map(to_aggregate).collect()
}

/// Adapts the columns at these indexes. A column holds function pointers, which cannot capture an index.
macro_rules! columns {
    ($($index:literal)*) => {
        &[$(Column {
            name: DETAILED_COLUMNS[$index].name,
            about: DETAILED_COLUMNS[$index].about,
            text: |aggregate| (DETAILED_COLUMNS[$index].text)(&to_row(aggregate)),
            key: match DETAILED_COLUMNS[$index].key {
                Some(_) => Some(|aggregate| DETAILED_COLUMNS[$index].key?(&to_row(aggregate))),
                None => None,
            },
        }),*]
    };
}

pub const COLUMNS: &[Column<Aggregate>] = columns!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
const _: () = assert!(COLUMNS.len() == DETAILED_COLUMNS.len());

pub fn data_table(aggregates: &[Aggregate]) -> Table {
    stored::to_table(&to_rows(aggregates))
}

pub fn display_table(aggregates: &[Aggregate]) -> Table {
    describe::detailed_table(&to_rows(aggregates))
}

pub fn terminal_table(aggregates: &[Aggregate]) -> Table {
    describe::short_table(&to_rows(aggregates))
}

pub fn table(aggregates: &[Aggregate], registry: &Registry) -> Table {
    Designs::with_defaults(&to_rows(aggregates), registry).summary.table_by_system("Design")
}

pub fn render_markdown(aggregates: &[Aggregate], command: &str, registry: &Registry) -> String {
    markdown_with_designs(aggregates, &Designs::with_defaults(&to_rows(aggregates), registry), command)
}

pub fn markdown_with_designs(aggregates: &[Aggregate], designs: &Designs, command: &str) -> String {
    describe::markdown_page(&to_rows(aggregates), designs, command)
}

pub fn render_html(aggregates: &[Aggregate], command: &str, registry: &Registry) -> String {
    html_with_messages(aggregates, &Table::default(), command, registry)
}

pub fn html_with_messages(aggregates: &[Aggregate], messages: &Table, command: &str, registry: &Registry) -> String {
    html_with_servers(aggregates, messages, &Table::default(), false, command, registry)
}

pub fn html_with_servers(
    aggregates: &[Aggregate],
    messages: &Table,
    servers: &Table,
    has_analyses: bool,
    command: &str,
    registry: &Registry,
) -> String {
    html_with_designs(
        aggregates,
        &Designs::with_defaults(&to_rows(aggregates), registry),
        messages,
        servers,
        has_analyses,
        command,
    )
}

pub fn html_with_designs(
    aggregates: &[Aggregate],
    designs: &Designs,
    messages: &Table,
    servers: &Table,
    has_analyses: bool,
    command: &str,
) -> String {
    page::html_page(&to_rows(aggregates), designs, messages, servers, has_analyses, command)
}

pub fn render_row(aggregate: &Aggregate) -> Html {
    page::detailed_row(&to_row(aggregate))
}

impl Designs {
    #[doc(hidden)]
    pub fn measure(
        aggregates: &[Aggregate],
        scope: &Scope,
        jobs: &Jobs<'_>,
    ) -> Result<Designs, JobsError<MeasureError>> {
        Designs::for_rows(&to_rows(aggregates), scope, jobs)
    }
}
