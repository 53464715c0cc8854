//! Formats the detection results as a table with one row per bug.
//!
//! The human-readable output is derived from the machine-readable table. One bug can therefore be retested with other
//! seeds while the other rows stay unchanged.

use std::collections::BTreeSet;

use netsplit_campaign::statistics::wilson_interval;
use netsplit_core::report::table::{Row, Table, format_or_empty};

use super::bugs::{BUGS, Bug};
use super::{BugResult, ExampleSize, MAX_MEDIAN_FAULTS, MAX_MEDIAN_OPERATIONS, MedianExampleSize};
use crate::report::{escaped_for_markdown, format_count};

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
pub fn data_row(bug_result: &BugResult, example: Option<ExampleSize>) -> Vec<String> {
    let BugResult { bug, seeds, found, first, time_to_detection, alarms } = bug_result;
    let (rate_low, rate_high) = wilson_interval(*found, *seeds).unwrap_or((0.0, 1.0));
    let (seeds_needed_low, seeds_needed_high) = time_to_detection.interval.unwrap_or_default();
    let mut cells: Vec<String> = [bug.system, bug.twin, bug.workload, bug.nemesis].map(str::to_owned).to_vec();
    cells.extend([
        format_or_empty(first.as_ref().map(|(_, signature)| &signature.anomaly)),
        seeds.to_string(),
        found.to_string(),
        format!("{rate_low:.4}"),
        format!("{rate_high:.4}"),
        format_or_empty(first.as_ref().map(|(seed, _)| seed)),
        time_to_detection.block.to_string(),
        time_to_detection.blocks.to_string(),
        format_or_empty(time_to_detection.median),
        format_or_empty(seeds_needed_low),
        format_or_empty(seeds_needed_high),
        format_or_empty(example.map(|size| size.faults)),
        format_or_empty(example.map(|size| size.operations)),
        format_or_empty(example.map(|size| size.is_minimal)),
        alarms.0.to_string(),
        bug_result.passed().to_string(),
    ]);
    cells
}

/// Returns `true` if `row` is the row for `bug`.
pub fn is_row_for(row: Row<'_>, bug: &Bug) -> bool {
    [row.text("bug"), row.text("workload"), row.text("nemesis")] == [bug.system, bug.workload, bug.nemesis]
}

/// Merges two tables in the order of the bug list, preferring the rows of `new_table`. Rows for bugs that no longer
/// exist are dropped.
pub fn merge_tables(old_table: &Table, new_table: &Table) -> Table {
    let find_row = |table: &Table, bug: &Bug| {
        let index = table.rows().position(|row| is_row_for(row, bug))?;
        (table.head == COLUMNS).then(|| table.rows[index].clone())
    };
    Table {
        rows: BUGS.iter().filter_map(|bug| find_row(new_table, bug).or_else(|| find_row(old_table, bug))).collect(),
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

/// Like [`display_table`], with only the columns that fit in a terminal.
pub fn short_table(table: &Table) -> Table {
    let select = |[variant, _, _, _, found, seeds_needed, _, false_positives]: [String; 8]| {
        vec![variant, found, seeds_needed, false_positives]
    };
    Table {
        head: select(DISPLAY_COLUMNS.map(str::to_owned)),
        rows: table.rows().map(display_row).map(select).collect(),
    }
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
        format_test(row),
        format_anomaly(row),
        format!("{} of {}", row.text("found"), row.text("seeds")),
        format_seeds_needed(row),
        example,
        false_positives,
    ]
}

/// Formats the workload and the faults, and the number of nodes unless it is the default.
fn format_test(row: Row<'_>) -> String {
    let nodes = BUGS.iter().find(|bug| is_row_for(row, bug)).and_then(|bug| bug.nodes);
    let nodes = nodes.map_or_default(|count| format!(", {count} nodes"));
    format!("{}, {}{nodes}", row.text("workload"), row.text("nemesis").replace(',', "+"))
}

/// Formats the first anomaly that detected the bug, or lists the expected anomalies if the bug was missed.
fn format_anomaly(row: Row<'_>) -> String {
    if !row.text("anomaly").is_empty() {
        return row.text("anomaly").to_owned();
    }
    let expected_anomalies =
        BUGS.iter().find(|bug| is_row_for(row, bug)).map_or_else(String::new, |bug| bug.anomalies.join(" or "));
    format!("MISSED ({expected_anomalies})")
}

/// Formats the median number of seeds needed and its 95% confidence interval, as in `3 (2–5)`. The interval requires at
/// least six blocks.
fn format_seeds_needed(row: Row<'_>) -> String {
    let format_cell = |column| match row.text(column) {
        "" => format!(">{}", row.text("block")),
        seed_count => seed_count.to_owned(),
    };
    if row.number("blocks").is_some_and(|blocks| blocks >= 6.0) {
        return format!("{} ({}–{})", format_cell("wait_median"), format_cell("wait_low"), format_cell("wait_high"));
    }
    format_cell("wait_median")
}

/// Formats one bug's result as a single progress line.
pub fn progress_line(bug_result: &BugResult) -> String {
    let table = Table { rows: vec![data_row(bug_result, None)], ..empty_table() };
    let [.., anomaly, detections, _, _, false_positives] =
        table.rows().next().map(display_row).expect("the table has one row");
    let first_false_positive = bug_result
        .alarms
        .1
        .as_ref()
        .map_or_default(|(seed, signature)| format!(" (first: {signature} in seed {seed})"));
    let Bug { system, twin: correct_system, workload, nemesis, .. } = bug_result.bug;
    format!(
        "{system} ({workload}, {nemesis}): {anomaly} in {detections} seeds; false positives in {correct_system}: {false_positives}{first_false_positive}"
    )
}

/// Returns one line with the counts of detected bugs, missed bugs and false positives, and a second line with the
/// median size of the shrunk examples, if there are any.
pub fn summary_lines(table: &Table) -> Vec<String> {
    let count_rows =
        |column: &str, is_zero: bool| table.rows().filter(|row| (row.text(column) == "0") == is_zero).count();
    let (row_count, missed_count, false_positives) =
        (table.rows.len(), count_rows("found", true), count_rows("alarms", false));
    let detected_count = row_count - missed_count;
    let variants: BTreeSet<&str> = table.rows().map(|row| row.text("bug")).collect();
    let bug_count_text = format_count(variants.len(), "bug");
    // A variant has several rows if it is tested with several workloads.
    let subject =
        if variants.len() == row_count { bug_count_text } else { format!("{row_count} tests of {bug_count_text}") };
    let mut lines = vec![format!(
        "{subject}: {detected_count} found, {missed_count} missed, {false_positives} with false positives."
    )];
    let examples: Vec<ExampleSize> = table.rows().filter_map(parse_example_size).collect();
    lines.extend(MedianExampleSize::from_examples(&examples).map(|medians| {
        format!(
            "The median smallest example has {} and {}, which {} the target of at most {MAX_MEDIAN_FAULTS} faults and \
             {MAX_MEDIAN_OPERATIONS} operations. {} of {} examples are minimal.",
            format_count(medians.faults, "fault"),
            format_count(medians.operations, "operation"),
            if medians.meet_targets() { "meets" } else { "misses" },
            medians.minimal,
            medians.witnesses
        )
    }));
    lines
}

fn parse_example_size(row: Row<'_>) -> Option<ExampleSize> {
    let parse_size = |column| row.text(column).parse().ok();
    let is_minimal = row.text("witness_minimal") == "true";
    Some(ExampleSize {
        faults: parse_size("witness_faults")?,
        operations: parse_size("witness_operations")?,
        is_minimal,
    })
}

/// Renders the results as a Markdown page.
pub fn render_markdown(table: &Table, skip_messages: &[String]) -> String {
    let mut text = format!(
        "{INTRODUCTION}\n{}\n\n{}\n## Columns\n\n{METHOD_DESCRIPTION}",
        summary_lines(table).join("\n\n"),
        display_table(table).markdown(),
    );
    if !skip_messages.is_empty() {
        text.push_str("\nNot run:\n\n");
        text.extend(skip_messages.iter().map(|message| format!("- {}\n", escaped_for_markdown(message))));
    }
    text
}

/// The text above the table.
const INTRODUCTION: &str = "\
# Detection of deliberate bugs

This table shows how reliably netsplit detects bugs. Each row tests a buggy variant, which is an example system with one
deliberate bug, or a [trade-off](../harness/docs/catalog.md#trade-offs) against a stronger guarantee than it makes.
The correct implementation runs with the same seeds and must pass every run.

`netsplit planted-bugs` generates this page. Add `NAME --out results` to regenerate only the rows of one variant.
";

/// Explains how each column is measured.
const METHOD_DESCRIPTION: &str = "\
- **anomaly**: The kind of violation in the first run that detected the bug.
- **found in**: The number of seeds that detected the bug, out of all seeds run. Only the anomalies expected for that
  bug count.
- **seeds needed**: The median number of consecutive seeds needed to detect the bug, with a 95% confidence interval in
  parentheses. N seeds are split into about √N blocks, and each block contributes the position of its first detection.
  The interval uses order statistics and requires at least six blocks. `>22` means that a block of 22 seeds was not
  enough.
- **smallest example**: The size of the first failing run after shrinking. An example is minimal if removing any single
  fault or operation makes the failure disappear.
- **false positives**: The number of runs in which the correct implementation failed a check. Under faults that it does
  not claim to tolerate, only the anomalies of the bug count.
";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planted_bugs::SignaturesByCell;
    use crate::planted_bugs::bugs::BUGS;

    /// Returns one of three bugs of different variants, in the order of the list.
    fn sample_bug(index: usize) -> Bug {
        let name = ["redis-stale-cache", "cache-fill-race", "quorum-weak"][index];
        *BUGS.iter().find(|bug| bug.system == name).expect("the variant exists")
    }

    /// Returns the result for a bug that no seed detected.
    fn missed_result(bug_index: usize) -> BugResult {
        BugResult::from_runs(
            sample_bug(bug_index),
            &SignaturesByCell::from(sample_bug(bug_index).cells().map(|cell| (cell, vec![Vec::new(); 6]))),
            true,
        )
    }

    /// Returns a table of missed bugs whose examples have the given numbers of faults and operations.
    fn table_with_sizes(sizes: &[(usize, usize)]) -> Table {
        let make_row = |(bug_index, &(faults, operations))| {
            data_row(&missed_result(bug_index), Some(ExampleSize { faults, operations, is_minimal: true }))
        };
        Table { rows: sizes.iter().enumerate().map(make_row).collect(), ..empty_table() }
    }

    #[test]
    fn missed_bug_line_lists_the_expected_anomalies() {
        let expected_prefix =
            "redis-stale-cache (register, none): MISSED (stale-read or non-linearizable) in 0 of 6 seeds";
        let description = progress_line(&missed_result(0));
        assert!(
            description.starts_with(expected_prefix) && description.ends_with("; false positives in redis: none"),
            "{description}"
        );
    }

    #[test]
    fn summary_reports_missed_bugs_and_median_example_size() {
        let [counts_line, size_line] =
            summary_lines(&table_with_sizes(&[(1, 3), (2, 8), (0, 900)])).try_into().expect("there are two lines");
        assert_eq!(counts_line, "3 bugs: 0 found, 3 missed, 0 with false positives.");
        let expected_suffix = "1 fault and 8 operations, which meets the target of at most 3 faults and 8 operations. 3 of 3 examples are minimal.";
        assert_eq!(size_line, format!("The median smallest example has {expected_suffix}"));
        assert!(
            summary_lines(&table_with_sizes(&[(4, 1)]))[1]
                .contains("4 faults and 1 operation, which misses the target")
        );
        assert_eq!(
            summary_lines(&Table { rows: vec![data_row(&missed_result(0), None)], ..empty_table() }).len(),
            1,
            "nothing was shrunk"
        );
    }

    #[test]
    fn a_variant_with_two_rows_counts_as_one_bug() {
        let mut table = table_with_sizes(&[(1, 1), (2, 2), (3, 3)]);
        table.rows[1][0] = sample_bug(0).system.into();
        assert!(summary_lines(&table)[0].starts_with("3 tests of 2 bugs: "));
    }

    #[test]
    fn newer_rows_replace_only_the_rows_of_the_same_bugs() {
        let (old_table, replacement_row) =
            (table_with_sizes(&[(1, 1), (2, 2), (3, 3)]), table_with_sizes(&[(0, 0), (9, 9)]).rows.remove(1));
        let mut with_unknown_bug = old_table.clone();
        with_unknown_bug.rows[0][0] = "no bug any more".into();
        let merged_fault_counts = |old_table: &Table| {
            let table = merge_tables(old_table, &Table { rows: vec![replacement_row.clone()], ..empty_table() });
            table.rows().map(|row| row.text("witness_faults").to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(merged_fault_counts(&old_table), ["1", "9", "3"]);
        assert_eq!(merged_fault_counts(&with_unknown_bug), ["9", "3"]);
        assert_eq!(
            merged_fault_counts(&Table::new(&["bug", "workload"])),
            ["9"],
            "a table with different columns is ignored"
        );
    }
}
