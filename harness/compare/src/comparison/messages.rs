//! What larger clusters send for each operation, when nothing fails. Nodes that all speak with one another send more with every node that
//! joins, and nobody gets more done by it.

use maud::{Markup, html};

use super::chart::{LEFT, LINE, RIGHT, WIDTH, frame};
use super::measure::Measure;
use super::{Scope, workloads};
use netsplit_campaign::NotRun;
use netsplit_campaign::cell::{Cell, Draw, RunSize};
use netsplit_campaign::jobs::{Halted, Jobs};
use netsplit_report::table::Table;

/// The name of the table beside the comparison.
pub const FILE: &str = "messages.csv";

/// How many nodes.
pub const NODES: [usize; 3] = [5, 25, 50];

/// How long each run is, in milliseconds of simulated time: what nodes say of themselves, they repeat several times a second.
const LENGTH_MS: u64 = 5000;

const COLUMNS: [&str; 4] = ["system", "nodes", "operations", "messages"];

/// The runs: each system that keeps a promise, with so many nodes.
fn draws(scope: &Scope, nodes: &[usize]) -> Vec<Draw> {
    let kept = scope.systems.iter().filter(|system| system.claims.iter().any(|claim| !claim.weakened));
    let cells = kept.filter_map(|system| {
        let workload = *workloads(system, &scope.registry).first()?;
        Some(Cell::new(system.name, workload, "none"))
    });
    let sized = |cell: Cell| {
        let draw = move |nodes: &usize| Draw {
            cell: cell.clone(),
            size: RunSize { nodes: *nodes, length_ms: LENGTH_MS, ..scope.size },
            seed: 0,
            cluster: None,
        };
        nodes.iter().map(draw).collect::<Vec<_>>()
    };
    cells.flat_map(sized).collect()
}

/// Measures each system of a comparison with so many nodes.
pub fn measure(scope: &Scope, nodes: &[usize], jobs: &Jobs<'_>) -> Result<Table, Halted<NotRun>> {
    let draws = draws(scope, nodes);
    let services = jobs.all(&draws, |draw| Ok(Measure::of(&draw.trial(&scope.registry)?).service))?;
    let mut table = Table::new(&COLUMNS);
    table.rows = draws
        .iter()
        .zip(services)
        .map(|(draw, service)| {
            let numbers = [draw.size.nodes as u64, service.answered.all, service.messages];
            std::iter::once(draw.cell.system.clone()).chain(numbers.map(|number| number.to_string())).collect()
        })
        .collect();
    Ok(table)
}

/// A system with its messages for each operation, by the number of its nodes.
struct Line {
    system: String,
    each: Vec<f64>,
}

fn lines(table: &Table) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    for row in table.rows() {
        let number = |column| row.text(column).parse::<f64>().unwrap_or_default();
        let each = number("messages") / number("operations").max(1.0);
        match lines.last_mut().filter(|line| line.system == row.text("system")) {
            Some(line) => line.each.push(each),
            None => lines.push(Line { system: row.text("system").to_owned(), each: vec![each] }),
        }
    }
    let most = |line: &Line| line.each.last().copied().unwrap_or_default();
    lines.sort_by(|one, other| most(one).total_cmp(&most(other)));
    lines
}

/// The figure; nothing where nothing was measured.
pub(super) fn chart(table: &Table) -> Markup {
    let lines = lines(table);
    let title = "Messages per operation as the cluster grows";
    let marks = html! { @for (y, line) in (LINE..).step_by(LINE as usize).zip(&lines) { (system(y, line)) } };
    html! {
        @if !lines.is_empty() {
            div.charts {
                (frame(title, &["1", "10", "100", "1,000", "10,000"], lines.len(), &marks, &html! {
                    "The dots show clusters of 5, 25 and 50 nodes at the same request rate, without faults, on a "
                    "logarithmic scale. Traffic grows quadratically when every node monitors every other node, and "
                    "linearly when a leader replicates a log."
                }))
            }
        }
    }
}

fn system(y: u32, line: &Line) -> Markup {
    let x = |each: f64| format!("{:.1}", f64::from(LEFT) + f64::from(WIDTH) * (each.max(1.0).log10() / 4.0).min(1.0));
    let middle = y - 4;
    let values: Vec<String> = line.each.iter().map(|each| format!("{each:.0}")).collect();
    html! {
        g.dot {
            text.lanelabel x=(LEFT - 10) y=(y) text-anchor="end" { (line.system) }
            @for two in line.each.windows(2) { line x1=(x(two[0])) y1=(middle) x2=(x(two[1])) y2=(middle) {} }
            @for each in &line.each { circle cx=(x(*each)) cy=(middle) r="3.5" {} }
            text.tick x=(RIGHT + 12) y=(y) { (values.join(", ")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn systems_stand_by_what_their_largest_clusters_send() {
        let csv = "system,nodes,operations,messages\nmesh,5,100,900\nmesh,50,100,90000\none,5,100,400\none,50,50,200\n";
        let table = Table::from_csv(csv).expect("it is a table");
        let page = chart(&table).into_string();
        assert!(page.find("one") < page.find("mesh") && page.contains("9, 900") && page.contains("4, 4"), "{page}");
        assert_eq!(chart(&Table::new(&COLUMNS)).into_string(), "");
    }
}
