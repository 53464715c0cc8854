//! The index: a page that lists runs, with links to what each left behind.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use maud::{Markup, html};

use super::course;
use super::known::Known;
use super::question::Question;
use super::runs::{FILES, REPORT, Run, Runs};
use crate::capsule;
use crate::judge::Overall;
use crate::report::count;
use crate::report::layout::{Page, TABLE_SCRIPT};
use netsplit_compare::comparison::page::ANALYSES;
use netsplit_report::table::sortable::{self, Column};

/// The name of the index as a file.
pub const FILE: &str = "index.html";

/// The columns, without the links.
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
        text: |run| run.nemesis.clone(),
        key: None,
    },
    Column {
        name: "seed",
        about: "The random seed that determines the run.",
        text: |run| run.seed.to_string(),
        key: Some(|run| Some(small(run.seed))),
    },
    Column {
        name: "verdict",
        about: "The result of checking the run.",
        text: |run| run.verdict.label().to_owned(),
        key: None,
    },
    Column { name: "anomalies", about: "The types of anomaly that the checkers found.", text: anomalies, key: None },
    Column {
        name: "operations",
        about: "The number of operations that the clients attempted.",
        text: |run| run.operations.to_string(),
        key: Some(|run| Some(small(run.operations))),
    },
    Column {
        name: "availability",
        about: "The percentage of operations that succeeded.",
        text: answered,
        key: Some(|run| run.answered_permille.map(f64::from)),
    },
    Column {
        name: "effective faults",
        about: "The number of injected faults that affected a message or a node.",
        text: |run| format!("{} of {}", run.faults.0, run.faults.1),
        key: Some(|run| Some(small(run.faults.0 as u64))),
    },
];

/// A run may have shown many anomalies: they do not push the other columns out of the window.
const STYLE: &str = include_str!("index.css");

/// A count as a number to sort by.
fn small(count: u64) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

fn anomalies(run: &Run) -> String {
    if run.anomalies.is_empty() { "–".to_owned() } else { run.anomalies.join(", ") }
}

fn answered(run: &Run) -> String {
    run.answered_permille.map_or_else(|| "–".to_owned(), |share| format!("{}.{}%", share / 10, share % 10))
}

/// What else a folder of results may hold.
const BESIDE: [(&str, &str); 6] = [
    ("matrix.html", "Comparison of the example systems"),
    ("servers.md", "Reproductions of published findings in real servers"),
    (ANALYSES, "Analyses of current server versions"),
    ("matrix.csv", "Comparison data (CSV)"),
    ("gallery/README.md", "Gallery of failing runs (Markdown)"),
    ("README.md", "Guide to these results"),
];

/// Writes the index of the runs in the folders `below` of `root` into `root`, whole or not at all.
pub fn write(root: &Path, below: &[&str]) -> io::Result<()> {
    capsule::write_whole(&root.join(FILE), text(root, below)?)
}

/// Writes the index of all runs in a folder anew, and reads only those that are new since the last time.
pub fn update(root: &Path) -> io::Result<()> {
    let mut known = Known::of(root);
    let runs = Runs::below_but(root, &[""], &mut known);
    capsule::write_whole(&root.join(FILE), page(root, &runs, None))?;
    known.keep(root)
}

/// What is written.
pub fn text(root: &Path, below: &[&str]) -> io::Result<String> {
    Ok(page(root, &Runs::below(root, below)?, None))
}

/// The index as a page; with a `question` it is one that can be asked others.
pub(super) fn page(root: &Path, runs: &Runs, question: Option<&Question>) -> String {
    let runs_and_columns = html! {
        (all_runs(runs, question))
        h2 #columns { "Column definitions" }
        (sortable::legend(COLUMNS))
    };
    let (title, header, main) = if course::is_in(root) {
        let main = html! {
            (course::section())
            h2 #runs { "More results" }
            (beside(root))
            // who asks a question wants the table
            details open[question.is_some()] { summary { "Gallery: " (count(runs.all.len(), "small failing run")) } (runs_and_columns) }
        };
        (course::TITLE, course::header(), main)
    } else {
        ("netsplit: runs", html! { h1 { "Runs" } (beside(root)) }, runs_and_columns)
    };
    let page = Page { title, style: STYLE, scripts: &[TABLE_SCRIPT], may_ask: question.is_some() };
    page.html(Some("wide"), &header, &main)
}

fn beside(root: &Path) -> Markup {
    let beside: Vec<_> = BESIDE.iter().filter(|(file, _)| root.join(file).is_file()).collect();
    html! {
        @if !beside.is_empty() {
            nav aria-label="Related pages" { ul { @for (file, what) in beside { li { a href=(file) { (what) } } } } }
        }
    }
}

fn all_runs(runs: &Runs, question: Option<&Question>) -> Markup {
    html! {
        @if runs.all.is_empty() {
            p { "There are no runs yet. Start one with " code { "netsplit run" } "." }
        } @else {
            @let (alike, others) = parted(&runs.all, question);
            (form(&others, question))
            (list(&others, question))
            (folded(&alike))
        }
        @if !runs.unreadable.is_empty() {
            h2 #unreadable { "Unreadable run directories" }
            ul { @for (folder, reason) in &runs.unreadable { li { (folder) ": " (reason) } } }
        }
    }
}

/// So many runs that end alike are read one by one.
const MOST_ALIKE: usize = 5;

/// Where many runs show nothing but that nodes did not come back from one kind of fault: those runs, and the others. Who asks a question
/// is answered by all.
fn parted<'r>(runs: &'r [Run], question: Option<&Question>) -> (Vec<&'r Run>, Vec<&'r Run>) {
    let only_stuck = |run: &Run| run.verdict == Overall::Liveness && run.anomalies.len() == 1;
    let is_alike = |run: &&Run| {
        let same = runs.iter().filter(|other| only_stuck(other) && other.nemesis == run.nemesis);
        question.is_none() && only_stuck(run) && same.count() > MOST_ALIKE
    };
    runs.iter().partition(is_alike)
}

/// Runs that end alike, each with a link to its report.
fn folded(runs: &[&Run]) -> Markup {
    let nemeses: BTreeSet<&str> = runs.iter().map(|run| run.nemesis.as_str()).collect();
    html! {
        @for nemesis in nemeses {
            @let alike: Vec<_> = runs.iter().filter(|run| run.nemesis == nemesis).collect();
            details {
                summary { (alike.len()) " more runs that failed to recover from " (nemesis) " faults" }
                ul { @for run in alike { li { a href=(format!("{}/{REPORT}", link(&run.folder))) { (run.system) } ", " (run.workload) } } }
            }
        }
    }
}

/// The fields; a file hides them until the script is there that they need, and who serves it answers them itself.
fn form(runs: &[&Run], question: Option<&Question>) -> Markup {
    let asked = question.cloned().unwrap_or_default();
    let values = |of: fn(&Run) -> Vec<&str>| runs.iter().flat_map(|run| of(run)).collect::<BTreeSet<_>>();
    let lists = [
        ("system", &asked.system, values(|run| vec![&run.system])),
        ("workload", &asked.workload, values(|run| vec![&run.workload])),
        ("nemesis", &asked.nemesis, values(|run| vec![&run.nemesis])),
        ("verdict", &asked.verdict, values(|run| vec![run.verdict.word()])),
        ("anomaly", &asked.anomaly, values(|run| run.anomalies.iter().map(String::as_str).collect())),
    ];
    html! {
        form.filters hidden[question.is_none()] role="search" {
            label { "Search " input type="search" name="search" autocomplete="off" value=(asked.search); }
            @for (name, chosen, values) in &lists {
                label {
                    (name) " "
                    select name=(name) {
                        option value="" { "any" }
                        @for value in values { option value=(value) selected[chosen.as_str() == *value] { (option_label(name, value)) } }
                    }
                }
            }
            @if question.is_some() {
                noscript {
                    label { "Sort by " select name="sort" {
                        @for column in COLUMNS { option selected[asked.sort == column.name] { (column.name) } }
                    } }
                    label { input type="checkbox" name="down" value="true" checked[asked.down]; " descending" }
                    button { "Apply" }
                }
            }
            span #count {}
        }
    }
}

/// Returns the text of a filter option. The verdict filter submits stored values, but displays the names for people.
fn option_label<'v>(filter: &str, value: &'v str) -> &'v str {
    match (filter, value) {
        ("verdict", "liveness") => Overall::Liveness.label(),
        ("verdict", "unknown") => "inconclusive (undecided)",
        ("verdict", "vacuous") => "inconclusive (vacuous)",
        _ => value,
    }
}

fn list(runs: &[&Run], question: Option<&Question>) -> Markup {
    let is_hidden = |run: &Run| question.is_some_and(|question| !question.wants(run));
    html! {
        div.scroll tabindex="0" role="group" aria-label="Runs" {
            table.numbers.sortable {
                caption { "Runs" }
                thead { tr { (sortable::heads(COLUMNS)) th.words scope="col" { "files" } } }
                tbody { @for run in runs { (row(run, is_hidden(run))) } }
            }
        }
    }
}

fn row(run: &Run, is_hidden: bool) -> Markup {
    let anomalies: Vec<String> =
        run.anomalies.iter().map(|anomaly| anomaly.replace(char::is_whitespace, "-")).collect();
    // The links to all files stand last, where a narrow window does not show them.
    let report = format!("{}/{REPORT}", link(&run.folder));
    let report = run.files.contains(&REPORT).then_some(report.as_str());
    html! {
        tr hidden[is_hidden] class=(run.verdict.word()) data-system=(run.system) data-workload=(run.workload)
            data-nemesis=(run.nemesis) data-verdict=(run.verdict.word()) data-anomaly=(anomalies.join(" ")) {
            (sortable::cells(COLUMNS, run, report))
            td.files { @for (file, name) in FILES.iter().filter(|(file, _)| run.files.contains(file)) {
                a href=(format!("{}/{file}", link(&run.folder))) download[*file == "capsule.json"] { (name) } " "
            } }
        }
    }
}

/// A folder as a relative link: what is not plain in it is encoded, so that no name becomes a scheme or a question.
pub(super) fn link(folder: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte);
    folder
        .bytes()
        .map(|byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}
