//! Compares every number on the page, in the plots, in the Markdown table and in the CSV files with the screen.

use std::io::Read;
use std::path::Path;
use std::process::Stdio;

use super::{Cells, oracle, read_first_table};
use crate::program::netsplit;

/// The rows that show a figure of `metrics.csv`, and any column of `compare.csv` with the same figure.
const FIGURES: [(&str, &str, Option<&str>); 8] = [
    ("Stale reads", "during.healthy.stale_age", None),
    ("Creator gets 404", "missed_new_links", None),
    ("Takedown delay", "takedown", None),
    ("One host fails", "downtime", Some("downtime_ms")),
    ("Hosts replaced", "during.replace.catch_up", None),
    ("Read (median)", "read_p50", Some("read_p50_ms")),
    ("Click (median)", "redirect_p50", Some("click_p50_ms")),
    ("Write (median)", "write_p50", Some("write_p50_ms")),
];

/// The heading of each group of plots, and its row in the table of situations.
const PLOTS: [(&str, &str); 3] = [
    ("One long partition", "A minority is cut off"),
    ("One host fails, worst host", "One host fails"),
    ("Every host is replaced in turn", "Hosts are replaced"),
];

pub(super) fn assert_files_match_screen(out_dir: &Path, screen: &Cells) {
    let read = |name: &str| std::fs::read_to_string(out_dir.join(name)).expect("the file exists");
    let page = read("compare.html").replace("&#39;", "'");
    assert_eq!(read_first_table(&page), *screen);

    let markdown = read("compare.md").replace('\\', "");
    for ((_, label), cell) in screen {
        let row = markdown.lines().find(|line| line.starts_with(&format!("| {label} ")));
        assert!(row.is_some_and(|row| row.contains(&format!("| {cell} "))), "{label}: {cell} in {markdown}");
    }

    assert_plots_quote_the_table(&page, screen);
    assert_csv_files_have_the_numbers(out_dir, screen);
}

fn assert_plots_quote_the_table(page: &str, screen: &Cells) {
    let situations = read_first_table(page.split_once("id=\"situations\"").expect("the page has situations").1);
    for (heading, label) in PLOTS {
        let group = page.split("<h3>").find(|group| group.starts_with(heading)).expect("the page has the plots");
        for ((system, _), cell) in situations.iter().filter(|((_, own_label), _)| own_label == label) {
            let caption = group.split_once(&format!("<figcaption><b>{system}</b> ")).expect("each system has a plot").1;
            assert!(caption.starts_with(&format!("{cell}.")), "{system}: {label}: {cell}");
            assert!(
                screen.get(&(system.clone(), label.into())).is_none_or(|own| cell.starts_with(own)),
                "{system}: {label}"
            );
        }
    }
}

fn assert_csv_files_have_the_numbers(out_dir: &Path, screen: &Cells) {
    let metrics = oracle::read_rows(&out_dir.join("metrics.csv"));
    let results = oracle::read_rows(&out_dir.join("compare.csv"));

    let cells = screen.iter().filter(|((_, label), _)| !["Setup", "Guarantee"].contains(&&**label));
    let mut number_count = 0;
    for ((system, label), cell) in cells {
        let Some((number, unit)) = first_number(cell) else { continue };
        let (_, metric, column) = FIGURES.iter().find(|(own, ..)| own == label).expect("every number has a figure");
        let row = metrics.iter().find(|row| row["system"] == *system && row["metric"] == *metric);
        let value: f64 = row.expect("the file has the figure")["value"].parse().expect("the value is a number");

        // A time in seconds is rounded up to a tenth.
        let (shown, error) = match unit {
            "s" => (1000.0 * number - 50.0, 50.0),
            "ms" => (number, 0.5),
            _ => (number / 100.0, 0.005),
        };
        assert!((value - shown).abs() <= error + 1e-9, "{system}: {label} is {cell}, but {metric} is {value}");

        let result = results.iter().find(|row| row["system"] == *system).expect("each system has a row");
        let other_value = column.map_or(value, |column| result[column].parse().expect("the value is a number"));
        assert!((other_value - value).abs() < 0.5, "{system}: {column:?} is {other_value}, not {value}");
        number_count += 1;
    }
    assert!(number_count >= 18, "only {number_count} numbers");
}

/// Returns the first number of a cell, with its unit.
fn first_number(cell: &str) -> Option<(f64, &str)> {
    let words: Vec<&str> = cell.split([' ', ';', ',']).collect();
    words.windows(2).find_map(|pair| match pair[0].strip_suffix('%') {
        Some(percent) => Some((percent.parse().ok()?, "%")),
        None => Some((pair[0].parse().ok()?, pair[1])),
    })
}

#[test]
fn a_reader_that_leaves_with_the_result_loses_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let mut command = netsplit();
    command.args("compare ping-pong --nodes 3 --nemeses none --out .".split(' ')).current_dir(&dir);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
    child.wait().unwrap();
    assert!(dir.path().join("compare.html").is_file() && dir.path().join("ping-pong-stale-read/report.html").is_file());
}
