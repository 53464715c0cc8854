//! Measures how the number of messages per operation grows with the cluster size, without faults.
//!
//! When every node talks to every other node, each added node increases the traffic without increasing the work done.

use maud::{Html, html};
use netsplit_campaign::SweepError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_campaign::specification::cell::{Cell, RunParams, RunSize};
use netsplit_core::report::table::Table;
use netsplit_workloads::retarget::RETARGET;

use super::chart::{PLOT_LEFT, PLOT_RIGHT, PLOT_WIDTH, ROW_HEIGHT, render_frame};
use super::measure::Measurement;
use super::{Scope, workloads};

/// The file name of the table, in the comparison's directory.
pub const CSV_FILE: &str = "messages.csv";

/// The cluster sizes to measure.
pub const CLUSTER_SIZES: [usize; 3] = [5, 25, 50];

/// The length of each run, in milliseconds of simulated time. A short run is enough because nodes repeat their
/// background messages several times per second.
const RUN_DURATION_MS: u64 = 5000;

const COLUMNS: [&str; 4] = ["system", "nodes", "operations", "messages"];

/// Returns one run per cluster size for each system that is not a buggy variant.
fn plan_runs(scope: &Scope, node_counts: &[usize]) -> Vec<RunParams> {
    let correct_systems = scope.systems.iter().filter(|system| system.claims.iter().any(|claim| !claim.weakened));
    let cells = correct_systems.filter_map(|system| {
        // All link shorteners support this workload, so they get the same requests.
        let is_shortener = scope.compared_system(system).is_shortener();
        let workload = if is_shortener { RETARGET.name } else { *workloads(system, &scope.registry).first()? };
        Some(Cell::new(system.name, workload, "none"))
    });
    let mut runs = Vec::new();
    for cell in cells {
        for &nodes in node_counts {
            let size = RunSize { nodes, length_ms: RUN_DURATION_MS, ..scope.size };
            runs.push(RunParams { cell: cell.clone(), size, seed: 0, cluster: None });
        }
    }
    runs
}

/// Measures each system in `scope` at each of the given cluster sizes.
pub fn measure(scope: &Scope, cluster_sizes: &[usize], jobs: &Jobs<'_>) -> Result<Table, JobsError<SweepError>> {
    let runs = plan_runs(scope, cluster_sizes);
    let rows = jobs.try_map(&runs, |params| {
        let service = Measurement::from_trial(&params.run(&scope.registry)?).service;
        let numbers = [params.size.nodes as u64, service.answered.all, service.messages];
        Ok(std::iter::once(params.cell.system.clone()).chain(numbers.map(|number| number.to_string())).collect())
    })?;
    Ok(Table { rows, ..Table::new(&COLUMNS) })
}

/// A system's messages per operation at each cluster size.
struct Series {
    system: String,
    messages_per_op: Vec<f64>,
}

fn parse_series(table: &Table) -> Vec<Series> {
    let mut all_series: Vec<Series> = Vec::new();
    for row in table.rows() {
        let parse_cell = |column| row.number(column).unwrap_or_default();
        let per_operation = parse_cell("messages") / parse_cell("operations").max(1.0);
        match all_series.last_mut().filter(|series| series.system == row.text("system")) {
            Some(series) => series.messages_per_op.push(per_operation),
            None => {
                all_series.push(Series { system: row.text("system").to_owned(), messages_per_op: vec![per_operation] });
            }
        }
    }
    let at_largest_size = |series: &Series| series.messages_per_op.last().copied().unwrap_or_default();
    all_series.sort_by(|a, b| at_largest_size(a).total_cmp(&at_largest_size(b)));
    all_series
}

/// Renders the chart, or nothing if the table is empty.
pub(super) fn render_chart(table: &Table) -> Html {
    let all_series = parse_series(table);
    let title = "Messages per operation as the cluster grows";
    let marks = html! { @for (y, line) in (ROW_HEIGHT..).step_by(ROW_HEIGHT as usize).zip(&all_series) { (render_series(y, line)) } };
    html! {
        @if !all_series.is_empty() {
            div.charts {
                (render_frame(title, &["1", "10", "100", "1,000", "10,000"], all_series.len(), &marks, &html! {
                    "The dots show clusters of 5, 25 and 50 nodes at the same request rate, without faults, on a "
                    "logarithmic scale. Traffic grows quadratically when every node monitors every other node, and "
                    "linearly when a leader replicates a log."
                }))
            }
        }
    }
}

fn render_series(y: u32, line: &Series) -> Html {
    let x = |per_operation: f64| {
        format!("{:.1}", f64::from(PLOT_LEFT) + f64::from(PLOT_WIDTH) * (per_operation.max(1.0).log10() / 4.0).min(1.0))
    };
    let center_y = y - 4;
    let values: Vec<String> = line.messages_per_op.iter().map(|per_operation| format!("{per_operation:.0}")).collect();
    html! {
        g.dot {
            text.lanelabel x=(PLOT_LEFT - 10) y=(y) text-anchor="end" { (line.system) }
            @for pair in line.messages_per_op.windows(2) { line x1=(x(pair[0])) y1=(center_y) x2=(x(pair[1])) y2=(center_y) {} }
            @for per_operation in &line.messages_per_op { circle cx=(x(*per_operation)) cy=(center_y) r="3.5" {} }
            text.tick x=(PLOT_RIGHT + 12) y=(y) { (values.join(", ")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorts_systems_by_traffic_at_the_largest_cluster_size() {
        let csv = "system,nodes,operations,messages\nmesh,5,100,900\nmesh,50,100,90000\none,5,100,400\none,50,50,200\n";
        let table = Table::from_csv(csv).expect("it is a table");
        let page = render_chart(&table).into_string();
        assert!(page.find("one") < page.find("mesh") && page.contains("9, 900") && page.contains("4, 4"), "{page}");
        assert_eq!(render_chart(&Table::new(&COLUMNS)).into_string(), "");
    }
}
