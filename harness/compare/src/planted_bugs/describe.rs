//! Formats the detection results as a table with one row per bug.
//!
//! The human-readable output is derived from the machine-readable table. One bug can therefore be retested with other
//! seeds while the other rows stay unchanged.

use std::collections::BTreeSet;

use super::bugs::{BUGS, Bug};
use super::{BugResult, ExampleSize, MAX_MEDIAN_FAULTS, MAX_MEDIAN_OPERATIONS, Medians};
#[doc(hidden)]
pub use crate::compat::in_planted_bugs_describe::*;
use netsplit_campaign::statistics::wilson_interval;
use netsplit_report::table::{Row, Table};

const COLUMNS: [&str; 20] = [
    "bug",
    "twin",
    "workload",
    "nemesis",
    "anomaly",
    "seeds",
    "found",
    "found_low",
    "found_high",
    "first_seed",
    "block",
    "blocks",
    "wait_median",
    "wait_low",
    "wait_high",
    "witness_faults",
    "witness_operations",
    "witness_minimal",
    "alarms",
    "right",
];

/// Returns a table that has the column names but no rows.
pub fn empty_table() -> Table {
    Table::new(&COLUMNS)
}

/// Returns the machine-readable row for a bug, including its shrunk example if there is one.
///
/// An empty cell means that the value is unknown or was not measured, or that detection took longer than one block of
/// seeds.
pub fn row(bug_result: &BugResult, example: Option<ExampleSize>) -> Vec<String> {
    let or_empty = |value: Option<u64>| value.map(|value| value.to_string()).unwrap_or_default();
    let bug = bug_result.bug;
    let (low, high) = wilson_interval(bug_result.found, bug_result.seeds).unwrap_or((0.0, 1.0));
    let (wait_low, wait_high) = bug_result.time_to_detection.interval.unwrap_or_default();
    let first = bug_result.first.as_ref();
    let mut cells: Vec<String> = [bug.system, bug.twin, bug.workload, bug.nemesis].map(str::to_owned).to_vec();
    cells.extend([
        first.map(|(_, item)| item.anomaly.clone()).unwrap_or_default(),
        bug_result.seeds.to_string(),
        bug_result.found.to_string(),
        format!("{low:.4}"),
        format!("{high:.4}"),
        or_empty(first.map(|(seed, _)| *seed)),
        bug_result.time_to_detection.block.to_string(),
        bug_result.time_to_detection.blocks.to_string(),
        or_empty(bug_result.time_to_detection.median),
        or_empty(wait_low),
        or_empty(wait_high),
        or_empty(example.map(|item| item.faults as u64)),
        or_empty(example.map(|item| item.operations as u64)),
        example.map(|item| item.is_minimal.to_string()).unwrap_or_default(),
        bug_result.alarms.0.to_string(),
        bug_result.passed().to_string(),
    ]);
    cells
}

/// Returns `true` if `row` is the row for `bug`.
pub fn is_row_for(row: Row<'_>, bug: &Bug) -> bool {
    [row.text("bug"), row.text("workload"), row.text("nemesis")] == [bug.system, bug.workload, bug.nemesis]
}

/// Merges two tables in the order of the bug list, preferring the rows of `newer`. Rows for bugs that no longer exist
/// are dropped.
pub fn merge_tables(older: &Table, newer: &Table) -> Table {
    let find_row = |table: &Table, bug: &Bug| {
        let index = table.rows().position(|row| is_row_for(row, bug))?;
        (table.head == COLUMNS).then(|| table.rows[index].clone())
    };
    Table {
        rows: BUGS.iter().filter_map(|bug| find_row(newer, bug).or_else(|| find_row(older, bug))).collect(),
        ..empty_table()
    }
}

const DISPLAY_COLUMNS: [&str; 8] = [
    "buggy variant",
    "correct implementation",
    "workload, faults",
    "anomaly",
    "found in",
    "seeds needed",
    "smallest example",
    "false positives",
];

/// Converts the machine-readable table to a human-readable table.
pub fn display_table(table: &Table) -> Table {
    Table { rows: table.rows().map(|row| display_row(row).to_vec()).collect(), ..Table::new(&DISPLAY_COLUMNS) }
}

fn display_row(row: Row<'_>) -> [String; 8] {
    let example = match [row.text("witness_faults"), row.text("witness_operations")] {
        ["", _] => "–".to_owned(),
        [faults, operations] => {
            let minimality_note = if row.text("witness_minimal") == "true" { "" } else { ", not minimal" };
            let format_count =
                |count: &str, noun: &str| format!("{count} {noun}{}", if count == "1" { "" } else { "s" });
            format!("{}, {}{minimality_note}", format_count(faults, "fault"), format_count(operations, "operation"))
        }
    };
    let false_positives = match row.text("alarms") {
        "0" => "none".to_owned(),
        failed_runs => format!("FAILED in {failed_runs} of {}", row.text("seeds")),
    };
    [
        row.text("bug").into(),
        row.text("twin").into(),
        format!("{}, {}", row.text("workload"), row.text("nemesis").replace(',', "+")),
        format_anomaly(row),
        format!("{} of {}", row.text("found"), row.text("seeds")),
        format_seeds_needed(row),
        example,
        false_positives,
    ]
}

/// Formats the first anomaly that detected the bug, or lists the expected anomalies if the bug was missed.
fn format_anomaly(row: Row<'_>) -> String {
    if !row.text("anomaly").is_empty() {
        return row.text("anomaly").to_owned();
    }
    let expected =
        BUGS.iter().find(|bug| is_row_for(row, bug)).map_or_else(String::new, |bug| bug.anomalies.join(" or "));
    format!("MISSED ({expected})")
}

/// Formats the median number of seeds needed and its 95% confidence interval, as in `3 (2–5)`. The interval requires at
/// least six blocks.
fn format_seeds_needed(row: Row<'_>) -> String {
    let cell = |column| match row.text(column) {
        "" => format!(">{}", row.text("block")),
        wait => wait.to_owned(),
    };
    if row.number("blocks").is_some_and(|blocks| blocks >= 6.0) {
        return format!("{} ({}–{})", cell("wait_median"), cell("wait_low"), cell("wait_high"));
    }
    cell("wait_median")
}

/// Formats one bug's result as a single progress line.
pub fn progress_line(bug_result: &BugResult) -> String {
    let table = Table { rows: vec![row(bug_result, None)], ..empty_table() };
    let [.., anomaly, detections, _, _, false_positives] =
        table.rows().next().map(display_row).expect("the table has one row");
    let first_false_positive = bug_result
        .alarms
        .1
        .as_ref()
        .map(|(seed, signature)| format!(" (first: {signature} in seed {seed})"))
        .unwrap_or_default();
    let Bug { system, twin, workload, nemesis, .. } = bug_result.bug;
    format!(
        "{system} ({workload}, {nemesis}): {anomaly} in {detections} seeds; false positives in {twin}: {false_positives}{first_false_positive}"
    )
}

/// Returns one line with the counts of detected bugs, missed bugs and false positives, and a second line with the
/// median size of the shrunk examples, if there are any.
pub fn summary(table: &Table) -> Vec<String> {
    let count = |column: &str, is_zero: bool| table.rows().filter(|row| (row.text(column) == "0") == is_zero).count();
    let (total, missed, false_positives) = (table.rows.len(), count("found", true), count("alarms", false));
    let detected = total - missed;
    let variants: BTreeSet<&str> = table.rows().map(|row| row.text("bug")).collect();
    let bugs = crate::report::count(variants.len(), "bug");
    // A variant has several rows if it is tested with several workloads.
    let subject = if variants.len() == total { bugs } else { format!("{total} tests of {bugs}") };
    let mut lines =
        vec![format!("{subject}: {detected} found, {missed} missed, {false_positives} with false positives.")];
    let examples: Vec<ExampleSize> = table.rows().filter_map(parse_example_size).collect();
    lines.extend(Medians::from_examples(&examples).map(|medians| {
        format!(
            "The median smallest example has {} and {}, which {} the target of at most {MAX_MEDIAN_FAULTS} faults and \
             {MAX_MEDIAN_OPERATIONS} operations. {} of {} examples are minimal.",
            crate::report::count(medians.faults, "fault"),
            crate::report::count(medians.operations, "operation"),
            if medians.meet_targets() { "meets" } else { "misses" },
            medians.minimal,
            medians.witnesses
        )
    }));
    lines
}

fn parse_example_size(row: Row<'_>) -> Option<ExampleSize> {
    let size = |column| row.text(column).parse().ok();
    let is_minimal = row.text("witness_minimal") == "true";
    Some(ExampleSize { faults: size("witness_faults")?, operations: size("witness_operations")?, is_minimal })
}

/// Renders the results as a Markdown page.
pub fn markdown(table: &Table, skipped: &[String]) -> String {
    let mut text = format!(
        "{INTRODUCTION}\n{}\n\n{}\n## Columns\n\n{METHOD}",
        summary(table).join("\n\n"),
        display_table(table).markdown(),
    );
    if !skipped.is_empty() {
        text.push_str("\nNot run:\n\n");
        text.extend(skipped.iter().map(|message| format!("- {}\n", crate::report::escaped_for_markdown(message))));
    }
    text
}

/// The text above the table.
const INTRODUCTION: &str = "\
# Detection of deliberate bugs

This table shows how reliably netsplit detects bugs. Each row tests a buggy variant, which is an example system with one
deliberate bug. The correct implementation runs with the same seeds and must pass every run.

`netsplit planted-bugs` generates this page. Add `--bugs NAME` to regenerate only the rows of one variant.
";

/// Explains how each column is measured.
const METHOD: &str = "\
- **anomaly**: The kind of violation in the first run that detected the bug.
- **found in**: The number of seeds that detected the bug, out of all seeds run. Only the anomalies expected for that
  bug count.
- **seeds needed**: The median number of consecutive seeds needed to detect the bug, with a 95% confidence interval in
  parentheses. N seeds are split into about √N blocks, and each block contributes the position of its first detection.
  The interval uses order statistics and requires at least six blocks. `>22` means that a block of 22 seeds was not
  enough.
- **smallest example**: The size of the first failing run after shrinking. An example is minimal if removing any single
  fault or operation makes the failure disappear.
- **false positives**: The number of runs in which the correct implementation failed a check.
";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planted_bugs::SignaturesByCell;
    use crate::planted_bugs::bugs::BUGS;

    /// Returns the result for a bug that no seed detected.
    fn missed_result(bug_index: usize) -> BugResult {
        BugResult::from_runs(
            BUGS[bug_index],
            &SignaturesByCell::from(BUGS[bug_index].cells().map(|cell| (cell, vec![Vec::new(); 6]))),
        )
    }

    /// Returns a table of missed bugs whose examples have the given numbers of faults and operations.
    fn table(sizes: &[(usize, usize)]) -> Table {
        let row = |(bug, &(faults, operations))| {
            row(&missed_result(bug), Some(ExampleSize { faults, operations, is_minimal: true }))
        };
        Table { rows: sizes.iter().enumerate().map(row).collect(), ..empty_table() }
    }

    #[test]
    fn missed_bug_line_lists_the_expected_anomalies() {
        let start = "redis-stale-cache (register, none): MISSED (stale-read or non-linearizable) in 0 of 6 seeds";
        let description = progress_line(&missed_result(0));
        assert!(
            description.starts_with(start) && description.ends_with("; false positives in redis: none"),
            "{description}"
        );
    }

    #[test]
    fn summary_reports_missed_bugs_and_median_example_size() {
        let [counts_line, size_line] =
            summary(&table(&[(1, 3), (2, 8), (0, 900)])).try_into().expect("there are two lines");
        assert_eq!(counts_line, "3 bugs: 0 found, 3 missed, 0 with false positives.");
        let description = "1 fault and 8 operations, which meets the target of at most 3 faults and 8 operations. 3 of 3 examples are minimal.";
        assert_eq!(size_line, format!("The median smallest example has {description}"));
        assert!(summary(&table(&[(4, 1)]))[1].contains("4 faults and 1 operation, which misses the target"));
        assert_eq!(
            summary(&Table { rows: vec![row(&missed_result(0), None)], ..empty_table() }).len(),
            1,
            "nothing was shrunk"
        );
    }

    #[test]
    fn a_variant_with_two_rows_counts_as_one_bug() {
        let mut table = table(&[(1, 1), (2, 2), (3, 3)]);
        table.rows[1][0] = BUGS[0].system.into();
        assert!(summary(&table)[0].starts_with("3 tests of 2 bugs: "));
    }

    #[test]
    fn newer_rows_replace_only_the_rows_of_the_same_bugs() {
        let (older, second) = (table(&[(1, 1), (2, 2), (3, 3)]), table(&[(0, 0), (9, 9)]).rows.remove(1));
        let mut with_unknown_bug = older.clone();
        with_unknown_bug.rows[0][0] = "no bug any more".into();
        let faults = |older: &Table| {
            let table = merge_tables(older, &Table { rows: vec![second.clone()], ..empty_table() });
            table.rows().map(|row| row.text("witness_faults").to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(faults(&older), ["1", "9", "3"]);
        assert_eq!(faults(&with_unknown_bug), ["9", "3"]);
        assert_eq!(faults(&Table::new(&["bug", "workload"])), ["9"], "a table with different columns is ignored");
    }
}
