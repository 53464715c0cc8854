//! Formats the results for real servers.
//!
//! The human-readable output is derived from the machine-readable table. One server can therefore be measured again
//! while the other rows stay unchanged.

use maud::{Html, html};
use netsplit_checker::escape;
use netsplit_core::report::table::{Row, Table, format_or_empty};
use netsplit_programs::servers::{BuiltInServer, Citation};

use super::{SeedResults, ServerResult};
use crate::costs;
use crate::report::layout::render_inline_code;
use crate::report::{escaped_for_markdown, format_count};
use crate::shrink::Size;

/// The file name of the machine-readable table, in the comparison's directory.
pub const TABLE_FILE: &str = "servers.csv";
/// The file name of the Markdown page, in the comparison's directory.
pub const PAGE_FILE: &str = "servers.md";

/// The names of the cost columns, in the order of [`costs::HEADINGS`].
const COST_COLUMNS: [&str; 3] = ["machines", "outage", "far_write"];

/// Returns a machine-readable table with the single row for one server. An empty cell means unknown.
pub fn single_row_table(result: &ServerResult) -> Table {
    let ServerResult { server, version, date, runs, smallest: smallest_run, holds: stronger_setting, costs } = result;
    let size = smallest_run.as_ref().map(|shrunk| Size::from_plan(&shrunk.trial.case));
    let families = smallest_run.iter().flat_map(|shrunk| &shrunk.trial.case.schedule).map(|step| step.fault.family());
    let server_cells = [
        ("system", server.name.to_owned()),
        ("version", version.clone()),
        ("date", date.clone()),
        ("faults", families.collect::<Vec<_>>().join("+")),
        ("operations", format_or_empty(size.map(|size| size.operations))),
        ("minimal", format_or_empty(smallest_run.as_ref().map(|shrunk| shrunk.is_minimal))),
        ("holds", format_or_empty(stronger_setting.as_ref().map(|(stronger_server, _)| stronger_server.name))),
    ];
    let server_cells = server_cells
        .into_iter()
        .chain(COST_COLUMNS.into_iter().zip(costs.clone()))
        .map(|(name, cell)| (name.to_owned(), cell));
    let stronger_cells = run_cells("holds_", stronger_setting.as_ref().map(|(_, runs)| runs));
    let (head, cells) = server_cells.chain(run_cells("", Some(runs))).chain(stronger_cells).unzip();
    Table { head, rows: vec![cells] }
}

fn run_cells(prefix: &str, runs: Option<&SeedResults>) -> [(String, String); 6] {
    let first_failure = runs.and_then(|runs| runs.first.as_ref());
    [
        ("judged", format_or_empty(runs.map(|runs| runs.judged))),
        ("broken", format_or_empty(runs.map(|runs| runs.broken))),
        ("first_seed", format_or_empty(first_failure.map(|(trial, _)| trial.case.seed))),
        ("anomaly", format_or_empty(first_failure.map(|(_, signature)| &signature.anomaly))),
        ("cpu_seconds", format_or_empty(runs.map(|runs| runs.cpu.as_secs_f64().ceil()))),
        ("not_run", format_or_empty(runs.and_then(|runs| runs.not_run.as_ref()))),
    ]
    .map(|(name, cell)| (format!("{prefix}{name}"), cell))
}

/// Merges two tables. A row in `new_table` replaces the row in `old_table` for the same server and version. If the
/// columns differ, `old_table` is discarded.
pub fn merge_tables(old_table: &Table, new_table: &Table) -> Table {
    if old_table.head != new_table.head {
        return new_table.clone();
    }
    let retained_rows =
        old_table.rows.iter().filter(|row| !new_table.rows.iter().any(|new_row| new_row[..2] == row[..2]));
    let mut rows: Vec<_> = retained_rows.chain(&new_table.rows).cloned().collect();
    rows.sort_by_key(|row| (super::servers_with_findings().position(|server| server.name == row[0]), row[1].clone()));
    Table { head: new_table.head.clone(), rows }
}

/// A table row together with the definition of its server.
struct ServerRow<'t> {
    row: Row<'t>,
    server: &'static BuiltInServer,
    published_finding: Citation,
}

fn server_rows(table: &Table) -> impl Iterator<Item = ServerRow<'_>> {
    table.rows().filter_map(|row| {
        let server = super::servers_with_findings().find(|server| server.name == row.text("system"))?;
        Some(ServerRow { row, server, published_finding: server.published? })
    })
}

/// The column headings for [`ServerRow::result_cells`].
const RESULT_HEADINGS: [&str; 3] = ["result", "smallest failing run", "stronger setting"];
const SOURCE_HEADINGS: [&str; 2] = ["documented guarantee", "published finding"];

const METHOD_DESCRIPTION: &str = "netsplit ran each unmodified server with the default faults, starting at seed 0, until the published anomaly \
     appeared or the CPU budget ran out. It then shrank the failing run. A stronger setting is a configuration that should prevent the \
     anomaly. It was tested with the same seeds, and with more seeds while the budget lasted. A result of “no anomaly” applies only to \
     the seeds that were tested.";

const CAVEATS: &str = "Several servers run with shorter timeouts than their defaults. `netsplit plan NAME --json` prints each \
     configuration. A simulated power loss keeps only the data that fsync(2) guarantees, and a real file system may keep more.";

/// Returns the human-readable table for the terminal.
pub fn display_table(table: &Table) -> Table {
    table_per_server(table, &RESULT_HEADINGS, |server| server.result_cells().to_vec())
}

fn table_per_server(table: &Table, headings: &[&str], cells_for: impl Fn(&ServerRow<'_>) -> Vec<String>) -> Table {
    let rows = server_rows(table).map(|server| [vec![server.display_name()], cells_for(&server)].concat()).collect();
    Table { rows, ..Table::new(&[&["server"], headings].concat()) }
}

/// Renders the Markdown page: a summary, one section for each finding, the costs and the method.
pub fn render_markdown(table: &Table) -> String {
    let summary = table_per_server(table, &["result", "seed"], |server| server.summary_cells().to_vec()).markdown();
    let findings: String = server_rows(table).map(|server| server.render_markdown_section()).collect();
    let costs = table_per_server(table, &costs::HEADINGS, |server| server.cost_cells().to_vec());
    format!(
        "# Published findings in real servers\n\n\
         This page lists known anomalies in well-known servers, and whether netsplit reproduces them.\n\
         Many of these anomalies are documented behavior rather than bugs.\n\n\
         {summary}\n{findings}## Downtime and latency\n\n{}\n{}\n\n## Method\n\n{METHOD_DESCRIPTION}\n\n{CAVEATS}\n\n\
         `netsplit matrix --servers` runs the installed servers and writes `{TABLE_FILE}` and this page.\n\
         Add `--only NAME` to measure one server, using the version on your `PATH`.\n\
         `netsplit matrix --render-only` regenerates this page from `{TABLE_FILE}` without running any server.\n",
        costs.markdown(),
        costs::METHOD_DESCRIPTION,
    )
}

/// Explains an anomaly to a reader who does not know its name.
fn explain_anomaly(anomaly: &str) -> &'static str {
    match anomaly {
        "lost" => "An acknowledged write was lost.",
        "stale-read" => "A read returned an outdated value.",
        "below-lower-bound" => "A counter lost an acknowledged increment.",
        "G2-item" => "Committed transactions have no serial order.",
        "internal" => "A read contradicted an earlier read or write in the same transaction.",
        "stuck" => "A node did not respond to the final reads.",
        _ => "The run violated a guarantee.",
    }
}

/// Renders the real-servers section of the comparison page, or nothing if no server was measured.
pub(crate) fn render_html(table: &Table) -> Html {
    html! {
        @if !table.rows.is_empty() {
            h2 #servers { "Real servers" }
            div.scroll tabindex="0" role="group" aria-label="Real servers" {
                table.choice {
                    thead { tr { @for name in [&["server"][..], &SOURCE_HEADINGS, &RESULT_HEADINGS, &costs::HEADINGS].concat() { th scope="col" { (name) } } } }
                    tbody { @for server in server_rows(table) { (server.render_html_row()) } }
                }
            }
            p.note { (render_inline_code(METHOD_DESCRIPTION)) " " (render_inline_code(CAVEATS)) " " a href=(PAGE_FILE) { "Installation and reproduction commands" } "." }
        }
    }
}

impl ServerRow<'_> {
    fn render_html_row(&self) -> Html {
        let cells =
            RESULT_HEADINGS.iter().zip(self.result_cells()).chain(costs::HEADINGS.iter().zip(self.cost_cells()));
        html! {
            tr {
                th scope="row" { (self.display_name()) }
                @for (name, source) in SOURCE_HEADINGS.iter().zip(self.sources()) { td data-name=(name) { a href=(source.link) { (render_inline_code(source.says)) } } }
                @for (name, cell) in cells { td data-name=(name) { (cell) } }
            }
        }
    }

    /// Returns the cells under [`costs::HEADINGS`].
    fn cost_cells(&self) -> [String; 3] {
        let [hosts, downtime, latency] = COST_COLUMNS.map(|column| self.row.text(column).to_owned());
        [hosts, costs::downtime_label(&downtime), latency]
    }

    /// Returns the result and the seed for the summary table.
    fn summary_cells(&self) -> [String; 2] {
        match self.row.text("anomaly") {
            "" => [format!("Not reproduced: {}.", self.format_outcome("")), "–".to_owned()],
            anomaly => [explain_anomaly(anomaly).to_owned(), self.row.text("first_seed").to_owned()],
        }
    }

    /// Renders the Markdown section of one server: the result, the command that reproduces it, and the details.
    fn render_markdown_section(&self) -> String {
        let escaped_cell = |column: &str| escaped_for_markdown(self.row.text(column));
        let result = match self.row.text("anomaly") {
            "" => format!("**Not reproduced:** {}.", escaped_for_markdown(&self.format_outcome(""))),
            anomaly => format!(
                "**{}** Seed {} reproduces this anomaly ({}).",
                explain_anomaly(anomaly),
                escaped_cell("first_seed"),
                escaped_cell("anomaly"),
            ),
        };
        let link = |Citation { says, link }: Citation| format!("[{says}]({link})");
        let [smallest_run, stronger_setting] =
            self.optional_cells().map(|cell| cell.as_deref().map(escaped_for_markdown));
        let details = [
            ("Published finding", Some(link(self.published_finding))),
            ("Documented guarantee", Some(link(self.server.promised))),
            ("Smallest failing run", smallest_run),
            ("Stronger setting", stronger_setting),
            ("Search time", Some(format!("{} s of CPU", escaped_cell("cpu_seconds")))),
            ("Installation", Some(self.server.server.install.to_owned())),
        ];
        let details = details.into_iter().filter_map(|(name, value)| Some(format!("- {name}: {}", value?)));
        format!(
            "## {}\n\n{result}\n\n```sh\n{}\n```\n\n{}\n\n",
            escaped_for_markdown(&self.display_name()),
            escape::text(&self.rerun_command(), &[]),
            details.collect::<Vec<_>>().join("\n"),
        )
    }

    fn display_name(&self) -> String {
        format!("{} {} ({})", self.server.server.name, self.row.text("version"), self.server.name)
    }

    fn sources(&self) -> [Citation; 2] {
        [self.server.promised, self.published_finding]
    }

    fn result_cells(&self) -> [String; 3] {
        let result = format!("{} ({} s of CPU)", self.format_outcome(""), self.row.text("cpu_seconds"));
        let [smallest, stronger] = self.optional_cells().map(|cell| cell.unwrap_or_else(|| "–".to_owned()));
        [result, smallest, stronger]
    }

    /// Describes the smallest failing run and the result of the stronger setting, if the row has them.
    fn optional_cells(&self) -> [Option<String>; 2] {
        let stronger_result = match self.row.text("holds") {
            "" => None,
            setting => Some(format!("{setting}: {}", self.format_outcome("holds_"))),
        };
        [self.format_smallest_run(), stronger_result]
    }

    fn format_outcome(&self, prefix: &str) -> String {
        let cell_text = |column: &str| self.row.text(&format!("{prefix}{column}"));
        let seed_count_text = format_count(cell_text("judged").parse::<usize>().unwrap_or_default(), "seed");
        match (cell_text("anomaly"), cell_text("not_run")) {
            ("", "") => format!("no anomaly in {seed_count_text}"),
            ("", reason) => format!("no anomaly in {seed_count_text} (the next seed failed to run: {reason})"),
            (anomaly, _) if prefix.is_empty() => format!("{anomaly} at seed {}", cell_text("first_seed")),
            (anomaly, _) => {
                format!(
                    "{} of {seed_count_text} failed, first with {anomaly} at seed {}",
                    cell_text("broken"),
                    cell_text("first_seed")
                )
            }
        }
    }

    fn format_smallest_run(&self) -> Option<String> {
        let operations = self.row.text("operations").parse::<usize>().ok()?;
        let faults = match self.row.text("faults").split_terminator('+').collect::<Vec<_>>().as_slice() {
            [] => "no faults".to_owned(),
            [family] => format!("1 {family} fault"),
            families => format_count(families.len(), "fault"),
        };
        let minimality_note = if self.row.text("minimal") == "true" { "" } else { " (may not be minimal)" };
        Some(format!("{faults}, {}{minimality_note}", format_count(operations, "operation")))
    }

    /// Returns the command that reproduces the result. It pins the date, because programs can read the date and may
    /// behave differently on another day.
    fn rerun_command(&self) -> String {
        let seeds = match self.row.text("first_seed") {
            "" => format!("0..{}", self.row.text("judged")),
            seed => seed.to_owned(),
        };
        format!(
            "netsplit run {} {} --date {}",
            self.server.name,
            netsplit_core::plan::seeds::flag(&seeds),
            self.row.text("date")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table_from_rows(rows: &str) -> Table {
        let header_line = "system,version,judged,first_seed,anomaly,cpu_seconds,faults,operations,minimal";
        Table::from_csv(&format!("{header_line}\n{rows}")).expect("the CSV is well formed")
    }

    #[test]
    fn each_section_starts_with_its_result_and_command() {
        let page = render_markdown(&table_from_rows("postgres,12.3,4,3,G2-item,9,,3,true\npostgres,18.6,5,,,11,,,\n"));
        for expected in [
            "| PostgreSQL 12.3 (postgres) | Committed transactions have no serial order. | 3 |",
            "## PostgreSQL 12.3 (postgres)\n\n**Committed transactions have no serial order.** Seed 3 reproduces this anomaly \
             (G2-item).\n\n```sh\nnetsplit run postgres --seed 3 ",
            "## PostgreSQL 18.6 (postgres)\n\n**Not reproduced:** no anomaly in 5 seeds.\n\n```sh\nnetsplit run postgres --seeds 0..5 ",
        ] {
            assert!(page.contains(expected), "{page}");
        }
        assert_eq!(page.matches("- Smallest failing run:").count(), 1, "{page}");
    }

    #[test]
    fn stored_downtime_is_displayed_with_its_label() {
        let table = Table::from_csv("system,version,outage\npostgres,18.6,all 15 s\n").unwrap();
        assert!(render_markdown(&table).contains("| until restart |"));
        assert!(render_html(&table).into_string().contains(">until restart</td>"));
    }

    #[test]
    fn each_version_of_a_server_keeps_its_own_row() {
        let old_table = table_from_rows("postgres,12.3,4,3,G2-item,9,,3,true\npostgres,18.6,5,,,11,,,\n");
        let displayed_table = display_table(&merge_tables(&old_table, &table_from_rows("postgres,18.6,20,,,40,,,\n")));
        assert_eq!(
            displayed_table.rows,
            [
                ["PostgreSQL 12.3 (postgres)", "G2-item at seed 3 (9 s of CPU)", "no faults, 3 operations", "–"],
                ["PostgreSQL 18.6 (postgres)", "no anomaly in 20 seeds (40 s of CPU)", "–", "–"]
            ]
        );
    }
}
