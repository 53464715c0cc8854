//! The index page, which lists runs and links to their output files.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use maud::{Html, html};
use netsplit_core::judge::Overall;
use netsplit_core::output_dir;
use netsplit_core::report::layout::{Page, TABLE_SCRIPT};
use netsplit_core::report::table::sortable::{self, Column};
use netsplit_core::text::format_count;
use netsplit_learn::matrix::page::ANALYSES_PATH;

use super::cache::RunCache;
use super::course;
use super::filter::RunFilter;
use super::runs::{LINKED_FILES, REPORT_FILE, Run, Runs};

/// The file name of the index page.
pub const FILE: &str = "index.html";

/// The table's columns, excluding the column of file links.
pub(super) const COLUMNS: &[Column<Run>] = &[
    Column { name: "system", about: "The system under test.", text: |run| run.system.clone(), key: None },
    Column {
        name: "workload",
        about: "The operations that the clients ran.",
        text: |run| run.workload.clone(),
        key: None,
    },
    Column {
        name: "nemesis",
        about: "The fault families that were injected.",
        text: |run| run.nemesis.replace(',', "+"),
        key: None,
    },
    Column {
        name: "seed",
        about: "The random seed that determines the run.",
        text: |run| run.seed.to_string(),
        key: Some(|run| Some(sort_key(run.seed))),
    },
    Column {
        name: "verdict",
        about: "The result of checking the run.",
        text: |run| run.verdict.label().to_owned(),
        key: None,
    },
    Column {
        name: "anomalies",
        about: "The types of anomaly that the checkers found.",
        text: format_anomalies,
        key: None,
    },
    Column {
        name: "operations",
        about: "The number of operations that the clients attempted.",
        text: |run| run.operations.to_string(),
        key: Some(|run| Some(sort_key(run.operations))),
    },
    Column {
        name: "availability",
        about: "The percentage of operations that succeeded.",
        text: format_availability,
        key: Some(|run| run.answered_permille.map(f64::from)),
    },
    Column {
        name: "effective faults",
        about: "The number of injected faults that affected a message or a node.",
        text: |run| format!("{} of {}", run.faults.0, run.faults.1),
        key: Some(|run| Some(sort_key(run.faults.0 as u64))),
    },
];

/// CSS that keeps a long list of anomalies from pushing the other columns out of the window.
const STYLE: &str = include_str!("index.css");

/// Converts a count to a sort key, saturating at `u32::MAX`.
fn sort_key(count: u64) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

fn format_anomalies(run: &Run) -> String {
    if run.anomalies.is_empty() { "–".to_owned() } else { run.anomalies.join(", ") }
}

fn format_availability(run: &Run) -> String {
    run.answered_permille.map_or_else(|| "–".to_owned(), |permille| format!("{}.{}%", permille / 10, permille % 10))
}

/// Other files that a results directory may contain, each with its link text.
const RELATED_PAGES: [(&str, &str); 6] = [
    ("matrix.html", "Comparison of the example systems"),
    ("servers.md", "Reproductions of published findings in real servers"),
    (ANALYSES_PATH, "Analyses of current server versions"),
    ("matrix.csv", "Comparison data (CSV)"),
    ("gallery/README.md", "Gallery of failing runs (Markdown)"),
    ("README.md", "Guide to these results"),
];

/// Atomically writes an index page into `root`. The page lists the runs in the subdirectories `subdirs`.
pub fn write(root: &Path, subdirs: &[&str]) -> io::Result<()> {
    output_dir::write_file(&root.join(FILE), render_html(root, subdirs)?)
}

/// Rewrites the index of all runs under `root`. Runs that are unchanged since the last update come from the cache.
pub fn update(root: &Path) -> io::Result<()> {
    let mut cache = RunCache::load(root);
    let runs = Runs::scan_cached(root, &[""], &mut cache);
    output_dir::write_file(&root.join(FILE), render_page(root, &runs, None))?;
    cache.save(root)
}

/// Returns the HTML that [`write()`] would write.
pub fn render_html(root: &Path, subdirs: &[&str]) -> io::Result<String> {
    Ok(render_page(root, &Runs::scan(root, subdirs)?, None))
}

/// Renders the index page. `filter` is `Some` when the page is served over HTTP, which lets the form submit new
/// filters.
pub(super) fn render_page(root: &Path, runs: &Runs, filter: Option<&RunFilter>) -> String {
    let runs_and_columns = html! {
        (render_runs(runs, filter))
        h2 #columns { "Column definitions" }
        (sortable::render_legend(COLUMNS))
    };
    let (title, header, main) = if course::exists_in(root) {
        let main = html! {
            (course::render_section())
            h2 #runs { "More results" }
            (render_related_links(root))
            // A user who applies a filter wants to see the table, so expand it.
            details open[filter.is_some()] { summary { "Gallery: " (format_count(runs.all.len(), "small failing run")) } (runs_and_columns) }
        };
        (course::TITLE, course::render_header(), main)
    } else {
        ("netsplit: runs", html! { h1 { "Runs" } (render_related_links(root)) }, runs_and_columns)
    };
    let page = Page { title, style: STYLE, scripts: &[TABLE_SCRIPT], allows_forms: filter.is_some() };
    page.render(Some("wide"), &header, &main)
}

fn render_related_links(root: &Path) -> Html {
    let pages: Vec<_> = RELATED_PAGES.iter().filter(|(file, _)| root.join(file).is_file()).collect();
    html! {
        @if !pages.is_empty() {
            nav aria-label="Related pages" { ul { @for (file, label) in pages { li { a href=(file) { (label) } } } } }
        }
    }
}

fn render_runs(runs: &Runs, filter: Option<&RunFilter>) -> Html {
    html! {
        @if runs.all.is_empty() {
            p { "There are no runs yet. Start one with " code { "netsplit run" } "." }
        } @else {
            @let (collapsed_runs, listed_runs) = partition_similar(&runs.all, filter);
            (render_filter_form(&listed_runs, filter))
            (render_runs_table(&listed_runs, filter))
            (render_collapsed_groups(&collapsed_runs))
        }
        @if !runs.unreadable.is_empty() {
            h2 #unreadable { "Unreadable run directories" }
            ul { @for (dir, reason) in &runs.unreadable { li { (dir) ": " (reason) } } }
        }
    }
}

/// The maximum number of similar runs that are listed individually. Larger groups are collapsed.
const MAX_SIMILAR_RUNS: usize = 5;

/// Splits the runs into `(collapsed, listed)`.
///
/// A run is collapsed if it only failed to recover, and more than `MAX_SIMILAR_RUNS` runs with the same nemesis did so.
/// No run is collapsed when a filter is present.
fn partition_similar<'r>(runs: &'r [Run], filter: Option<&RunFilter>) -> (Vec<&'r Run>, Vec<&'r Run>) {
    let only_failed_to_recover = |run: &Run| run.verdict == Overall::Liveness && run.anomalies.len() == 1;
    let should_collapse = |run: &&Run| {
        let similar_runs =
            runs.iter().filter(|other_run| only_failed_to_recover(other_run) && other_run.nemesis == run.nemesis);
        filter.is_none() && only_failed_to_recover(run) && similar_runs.count() > MAX_SIMILAR_RUNS
    };
    runs.iter().partition(should_collapse)
}

/// Renders a collapsed group for each nemesis, with a link to each run's report.
fn render_collapsed_groups(runs: &[&Run]) -> Html {
    let nemeses: BTreeSet<&str> = runs.iter().map(|run| run.nemesis.as_str()).collect();
    html! {
        @for nemesis in nemeses {
            @let group: Vec<_> = runs.iter().filter(|run| run.nemesis == nemesis).collect();
            details {
                summary { (group.len()) " more runs that failed to recover from " (nemesis) " faults" }
                ul { @for run in group { li { a href=(file_url(run, REPORT_FILE)) { (run.system) } ", " (run.workload) } } }
            }
        }
    }
}

/// Renders the filter form. In a static file, the form stays hidden until the script that handles it loads. Over HTTP,
/// the server handles the form.
fn render_filter_form(runs: &[&Run], filter: Option<&RunFilter>) -> Html {
    let current_filter = filter.cloned().unwrap_or_default();
    let distinct_values =
        |field: fn(&Run) -> Vec<&str>| runs.iter().flat_map(|run| field(run)).collect::<BTreeSet<_>>();
    let dropdowns = [
        ("system", &current_filter.system, distinct_values(|run| vec![&run.system])),
        ("workload", &current_filter.workload, distinct_values(|run| vec![&run.workload])),
        ("nemesis", &current_filter.nemesis, distinct_values(|run| vec![&run.nemesis])),
        ("verdict", &current_filter.verdict, distinct_values(|run| vec![run.verdict.as_str()])),
        ("anomaly", &current_filter.anomaly, distinct_values(|run| run.anomalies.iter().map(String::as_str).collect())),
    ];
    html! {
        form.filters hidden[filter.is_none()] role="search" {
            label { "Search " input type="search" name="search" autocomplete="off" value=(current_filter.search); }
            @for (name, selection, distinct_values) in &dropdowns {
                label {
                    (name) " "
                    select name=(name) {
                        option value="" { "any" }
                        @for value in distinct_values { option value=(value) selected[selection.as_str() == *value] { (option_label(name, value)) } }
                    }
                }
            }
            @if filter.is_some() {
                noscript {
                    label { "Sort by " select name="sort" {
                        @for column in COLUMNS { option selected[current_filter.sort == column.name] { (column.name) } }
                    } }
                    label { input type="checkbox" name="down" value="true" checked[current_filter.down]; " descending" }
                    button { "Apply" }
                }
            }
            span #count {}
        }
    }
}

/// Returns the text of a filter option. The verdict filter submits stored values but displays human-readable labels.
fn option_label<'v>(field_name: &str, value: &'v str) -> &'v str {
    match (field_name, value) {
        ("verdict", "liveness") => Overall::Liveness.label(),
        ("verdict", "unknown") => "inconclusive (undecided)",
        ("verdict", "vacuous") => "inconclusive (vacuous)",
        _ => value,
    }
}

fn render_runs_table(runs: &[&Run], filter: Option<&RunFilter>) -> Html {
    let is_hidden = |run: &Run| filter.is_some_and(|filter| !filter.matches(run));
    html! {
        div.scroll tabindex="0" role="group" aria-label="Runs" {
            table.numbers.sortable {
                caption { "Runs" }
                thead { tr { (sortable::render_headings(COLUMNS)) th.words scope="col" { "files" } } }
                tbody { @for run in runs { (render_row(run, is_hidden(run))) } }
            }
        }
    }
}

fn render_row(run: &Run, is_hidden: bool) -> Html {
    let anomalies: Vec<String> =
        run.anomalies.iter().map(|anomaly| anomaly.replace(char::is_whitespace, "-")).collect();
    // The file links are in the last column, which a narrow window hides, so the first cell also links to the report.
    let report_url = run.files.contains(&REPORT_FILE).then(|| file_url(run, REPORT_FILE));
    html! {
        tr hidden[is_hidden] class=(run.verdict.as_str()) data-system=(run.system) data-workload=(run.workload)
            data-nemesis=(run.nemesis) data-verdict=(run.verdict.as_str()) data-anomaly=(anomalies.join(" ")) {
            (sortable::render_cells(COLUMNS, run, report_url.as_deref()))
            td.files { @for (file, link_text) in LINKED_FILES.iter().filter(|(file, _)| run.files.contains(file)) {
                a href=(file_url(run, file)) download[*file == "capsule.json"] { (link_text) } " "
                }
            }
        }
    }
}

fn file_url(run: &Run, file: &str) -> String {
    format!("{}/{file}", encode_path(&run.folder))
}

/// Converts a directory path to a relative URL. Special characters are percent-encoded, so that a name cannot be read
/// as a URL scheme or a query string.
pub(super) fn encode_path(dir: &str) -> String {
    let is_url_safe = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte);
    dir.bytes()
        .map(|byte| if is_url_safe(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}
