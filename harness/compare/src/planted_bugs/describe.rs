//! The table of planted bugs: a row a bug. Other programs read it as it is; what people read is made from it, so that a bug can be
//! looked for again, with other seeds, while the rows of the others stay.

use std::collections::BTreeSet;

use super::bugs::{BUGS, Bug};
use super::{BugResult, MOST_FAULTS, MOST_OPERATIONS, Medians, Witness};
use netsplit_campaign::statistics::wilson;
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

/// A table without rows.
pub fn empty() -> Table {
    Table::new(&COLUMNS)
}

/// How a bug fared, and its witness where one was looked for. An empty cell is not known, a wait longer than a block, or not
/// asked for.
pub fn row(bug_result: &BugResult, witness: Option<Witness>) -> Vec<String> {
    let known = |value: Option<u64>| value.map(|value| value.to_string()).unwrap_or_default();
    let bug = bug_result.bug;
    let (low, high) = wilson(bug_result.found, bug_result.seeds).unwrap_or((0.0, 1.0));
    let (from, to) = bug_result.time_to_detection.interval.unwrap_or_default();
    let first = bug_result.first.as_ref();
    let mut cells: Vec<String> = [bug.system, bug.twin, bug.workload, bug.nemesis].map(str::to_owned).to_vec();
    cells.extend([
        first.map(|(_, one)| one.anomaly.clone()).unwrap_or_default(),
        bug_result.seeds.to_string(),
        bug_result.found.to_string(),
        format!("{low:.4}"),
        format!("{high:.4}"),
        known(first.map(|(seed, _)| *seed)),
        bug_result.time_to_detection.block.to_string(),
        bug_result.time_to_detection.blocks.to_string(),
        known(bug_result.time_to_detection.median),
        known(from),
        known(to),
        known(witness.map(|one| one.faults as u64)),
        known(witness.map(|one| one.operations as u64)),
        witness.map(|one| one.is_minimal.to_string()).unwrap_or_default(),
        bug_result.alarms.0.to_string(),
        bug_result.is_right().to_string(),
    ]);
    cells
}

/// Whether a row is that of a bug.
pub fn is_of(row: Row<'_>, bug: &Bug) -> bool {
    [row.text("bug"), row.text("workload"), row.text("nemesis")] == [bug.system, bug.workload, bug.nemesis]
}

/// A table with the rows of `newer` in place of its own of the same bugs, in the order of the bugs. What is no bug any more has
/// no row.
pub fn renewed(older: &Table, newer: &Table) -> Table {
    let of = |table: &Table, bug: &Bug| {
        let at = table.rows().position(|row| is_of(row, bug))?;
        (table.head == COLUMNS).then(|| table.rows[at].clone())
    };
    Table { rows: BUGS.iter().filter_map(|bug| of(newer, bug).or_else(|| of(older, bug))).collect(), ..empty() }
}

const HEAD: [&str; 8] = [
    "buggy variant",
    "correct implementation",
    "workload, faults",
    "anomaly",
    "found in",
    "seeds needed",
    "smallest example",
    "false positives",
];

/// A table for people.
pub fn people(table: &Table) -> Table {
    Table { rows: table.rows().map(|row| person(row).to_vec()).collect(), ..Table::new(&HEAD) }
}

fn person(row: Row<'_>) -> [String; 8] {
    let witness = match [row.text("witness_faults"), row.text("witness_operations")] {
        ["", _] => "–".to_owned(),
        [faults, operations] => {
            let rest = if row.text("witness_minimal") == "true" { "" } else { ", not minimal" };
            let many = |count: &str, what: &str| format!("{count} {what}{}", if count == "1" { "" } else { "s" });
            format!("{}, {}{rest}", many(faults, "fault"), many(operations, "operation"))
        }
    };
    let alarms = match row.text("alarms") {
        "0" => "none".to_owned(),
        some => format!("FAILED in {some} of {}", row.text("seeds")),
    };
    [
        row.text("bug").into(),
        row.text("twin").into(),
        format!("{}, {}", row.text("workload"), row.text("nemesis").replace(',', "+")),
        shown(row),
        format!("{} of {}", row.text("found"), row.text("seeds")),
        waited(row),
        witness,
        alarms,
    ]
}

/// The anomaly that it was first found by.
fn shown(row: Row<'_>) -> String {
    if !row.text("anomaly").is_empty() {
        return row.text("anomaly").to_owned();
    }
    let known = BUGS.iter().find(|bug| is_of(row, bug)).map_or_else(String::new, |bug| bug.anomalies.join(" or "));
    format!("MISSED ({known})")
}

/// `3 (2–5)`: the median, and its 95 % interval, which takes six blocks.
fn waited(row: Row<'_>) -> String {
    let cell = |column| match row.text(column) {
        "" => format!(">{}", row.text("block")),
        wait => wait.to_owned(),
    };
    if row.number("blocks").is_some_and(|blocks| blocks >= 6.0) {
        return format!("{} ({}–{})", cell("wait_median"), cell("wait_low"), cell("wait_high"));
    }
    cell("wait_median")
}

/// How a bug fared, on one line, as soon as it is known.
pub fn line(bug_result: &BugResult) -> String {
    let table = Table { rows: vec![row(bug_result, None)], ..empty() };
    let [.., shown, found, _, _, alarms] = table.rows().next().map(person).expect("the table has one row");
    let first =
        bug_result.alarms.1.as_ref().map(|(seed, one)| format!(" (first: {one} in seed {seed})")).unwrap_or_default();
    let Bug { system, twin, workload, nemesis, .. } = bug_result.bug;
    format!("{system} ({workload}, {nemesis}): {shown} in {found} seeds; false positives in {twin}: {alarms}{first}")
}

/// How the bugs and their twins fared, and how large the witnesses are, a line each.
pub fn summary(table: &Table) -> Vec<String> {
    let count = |column: &str, is_zero: bool| table.rows().filter(|row| (row.text(column) == "0") == is_zero).count();
    let (all, missed, alarms) = (table.rows.len(), count("found", true), count("alarms", false));
    let found = all - missed;
    let variants: BTreeSet<&str> = table.rows().map(|row| row.text("bug")).collect();
    let bugs = crate::report::count(variants.len(), "bug");
    // A variant has several rows if it is tested with several workloads.
    let subject = if variants.len() == all { bugs } else { format!("{all} tests of {bugs}") };
    let mut lines = vec![format!("{subject}: {found} found, {missed} missed, {alarms} with false positives.")];
    let witnesses: Vec<Witness> = table.rows().filter_map(witness).collect();
    lines.extend(Medians::of(&witnesses).map(|medians| {
        format!(
            "The median smallest example has {} and {}, which {} the target of at most {MOST_FAULTS} faults and \
             {MOST_OPERATIONS} operations. {} of {} examples are minimal.",
            crate::report::count(medians.faults, "fault"),
            crate::report::count(medians.operations, "operation"),
            if medians.are_small() { "meets" } else { "misses" },
            medians.minimal,
            medians.witnesses
        )
    }));
    lines
}

fn witness(row: Row<'_>) -> Option<Witness> {
    let size = |column| row.text(column).parse().ok();
    let is_minimal = row.text("witness_minimal") == "true";
    Some(Witness { faults: size("witness_faults")?, operations: size("witness_operations")?, is_minimal })
}

/// The page for people.
pub fn markdown(table: &Table, skipped: &[String]) -> String {
    let mut text = format!(
        "{INTRODUCTION}\n{}\n\n{}\n## Columns\n\n{METHOD}",
        summary(table).join("\n\n"),
        people(table).markdown(),
    );
    if !skipped.is_empty() {
        text.push_str("\nNot run:\n\n");
        text.extend(skipped.iter().map(|one| format!("- {}\n", crate::report::escaped_for_markdown(one))));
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
    use crate::planted_bugs::Runs;
    use crate::planted_bugs::bugs::BUGS;

    /// How a bug fared that no seed found.
    fn missed(bug: usize) -> BugResult {
        BugResult::of(BUGS[bug], &Runs::from(BUGS[bug].cells().map(|cell| (cell, vec![Vec::new(); 6]))))
    }

    /// The table of so many bugs that no seed found, with witnesses of such sizes.
    fn table(sizes: &[(usize, usize)]) -> Table {
        let row =
            |(bug, &(faults, operations))| row(&missed(bug), Some(Witness { faults, operations, is_minimal: true }));
        Table { rows: sizes.iter().enumerate().map(row).collect(), ..empty() }
    }

    #[test]
    fn a_missed_bug_is_told_on_one_line_with_what_it_is_known_for() {
        let start = "redis-stale-cache (register, none): MISSED (stale-read or non-linearizable) in 0 of 6 seeds";
        let description = line(&missed(0));
        assert!(
            description.starts_with(start) && description.ends_with("; false positives in redis: none"),
            "{description}"
        );
    }

    #[test]
    fn the_summary_tells_what_was_missed_and_whether_the_median_witness_is_small() {
        let [bug_result, small] = summary(&table(&[(1, 3), (2, 8), (0, 900)])).try_into().expect("there are two lines");
        assert_eq!(bug_result, "3 bugs: 0 found, 3 missed, 0 with false positives.");
        let description = "1 fault and 8 operations, which meets the target of at most 3 faults and 8 operations. 3 of 3 examples are minimal.";
        assert_eq!(small, format!("The median smallest example has {description}"));
        assert!(summary(&table(&[(4, 1)]))[1].contains("4 faults and 1 operation, which misses the target"));
        assert_eq!(summary(&Table { rows: vec![row(&missed(0), None)], ..empty() }).len(), 1, "nothing was shrunk");
    }

    #[test]
    fn a_variant_with_two_rows_counts_as_one_bug() {
        let mut table = table(&[(1, 1), (2, 2), (3, 3)]);
        table.rows[1][0] = BUGS[0].system.into();
        assert!(summary(&table)[0].starts_with("3 tests of 2 bugs: "));
    }

    #[test]
    fn newer_rows_take_the_place_of_the_same_bugs_and_the_others_stay() {
        let (older, second) = (table(&[(1, 1), (2, 2), (3, 3)]), table(&[(0, 0), (9, 9)]).rows.remove(1));
        let mut strange = older.clone();
        strange.rows[0][0] = "no bug any more".into();
        let faults = |older: &Table| {
            let table = renewed(older, &Table { rows: vec![second.clone()], ..empty() });
            table.rows().map(|row| row.text("witness_faults").to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(faults(&older), ["1", "9", "3"]);
        assert_eq!(faults(&strange), ["9", "3"]);
        assert_eq!(faults(&Table::new(&["bug", "workload"])), ["9"], "a table with different columns is ignored");
    }
}
