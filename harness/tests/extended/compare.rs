//! Tests `netsplit compare` through the command line.

mod conditions;
mod oracle;
mod outputs;

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

/// The cells of a table, by the system and the name of the figure.
type Cells = BTreeMap<(String, String), String>;

/// Reads `compare.csv`.
fn read_csv(out_dir: &Path) -> Cells {
    let mut cells = BTreeMap::new();
    for row in oracle::read_rows(&out_dir.join("compare.csv")) {
        cells.extend(row.iter().map(|(column, cell)| ((row["system"].clone(), column.clone()), cell.clone())));
    }
    cells
}

/// Runs a command that `compare` printed, and returns its JSON output. The command must report a violation.
fn run_printed_command(command: &str, dir: &Path) -> String {
    let args = shlex::split(command).expect("the command is quoted correctly");
    assert_eq!(args[0], "netsplit");
    run_expecting_exit(1, netsplit().args(&args[1..]).args(["--format", "json"]).current_dir(dir)).stdout
}

#[test]
fn the_default_comparison_equals_a_brute_force_count_and_shows_the_textbook_trade_offs() {
    let dir = tempfile::tempdir().unwrap();
    let output = run_expecting_exit(0, netsplit().arg("compare").current_dir(&dir));
    assert!(output.stdout.lines().all(|line| line.chars().count() <= 80), "{}", output.stdout);
    assert!(output.combined_output().lines().count() <= 30, "{}", output.combined_output());
    assert!(output.stderr == "Running ping-pong, redis, quorum, raft, crdt\n", "{}", output.stderr);

    let readme = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../README.md")).unwrap();
    for line in output.stdout.lines().take_while(|line| !line.starts_with("Charts")) {
        assert!(
            readme.lines().any(|readme_line| readme_line == line),
            "README.md lacks this line of the table:\n{line}"
        );
    }

    let out_dir = dir.path().join("results/compare");
    assert_matches_oracle(&out_dir, &read_detailed_table(&out_dir));
    let screen = parse_table(&output.stdout);
    assert_screen_matches_oracle(&out_dir, &screen);
    outputs::assert_files_match_screen(&out_dir, &screen);
    let sides =
        ["redis", "quorum", "raft", "crdt"].map(|system| &*screen[&(system.into(), "Up in a partition".into())]);
    assert_eq!(screen[&("crdt".into(), "Lost writes".into())], "by host loss, races, clock skew");
    for label in ["Lost writes", "Stale reads", "Alias given twice", "Creator gets 404", "Takedown delay"] {
        let cell = |system: &str| &screen[&(system.into(), label.into())];
        assert!(
            cell("redis").ends_with(" unless Redis is lost") && ["none", "never"].contains(&&**cell("raft")),
            "{label}"
        );
    }
    assert!(screen[&("crdt".into(), "Creator gets 404".into())].ends_with("% without faults"));
    assert!(screen[&("crdt".into(), "Takedown delay".into())].ends_with(" s; unbounded in a partition"));
    assert_eq!(screen[&("quorum".into(), "Takedown delay".into())], "none");
    let losses = ["redis", "quorum", "raft", "crdt"]
        .map(|system| screen[&(system.into(), "Hosts replaced".into())].split(';').next().unwrap());
    assert_eq!(losses, ["loses old writes", "no loss", "no loss", "loses new writes"]);
    let metrics = std::fs::read_to_string(out_dir.join("metrics.csv")).unwrap();
    for row in ["crdt,,during.power-loss.rpo,ms,0.000000", "redis,,during.partition.reads_served,share,0.000000"] {
        assert!(metrics.contains(row), "{row}");
    }
    assert_eq!(screen[&("redis".into(), "Setup".into())], "appendfsync always");
    assert!(output.stdout.ends_with("Try next: netsplit compare redis redis:fsync=everysec\n"), "{}", output.stdout);
    assert_eq!(sides, ["Redis's side", "majority", "majority", "all nodes"]);
    let runs = oracle::read_rows(&out_dir.join("compare-runs/runs.csv"));
    let repeats: Vec<_> =
        runs.iter().filter(|run| run["seed"] != "0").map(|run| [&run["system"], &run["scenario"]]).collect();
    assert_eq!(repeats, [["raft", "failover"]; 19]);

    let cells = read_csv(&out_dir);
    let column_values =
        |column: &str| ["ping-pong", "redis", "quorum", "crdt"].map(|system| &*cells[&(system.into(), column.into())]);
    assert_eq!(column_values("consistency"), ["eventual", "linearizable", "linearizable", "eventual"]);
    assert_eq!(column_values("runs_valid"), column_values("runs"));
    assert_eq!(column_values("writes_lost"), ["0", "0", "0", "1"]);
    assert_eq!(column_values("reads_stale").map(|count| count != "0"), [true, false, false, true]);
    assert_eq!(column_values("available_majority"), ["1.0000", "0.0000", "1.0000", "1.0000"]);
    assert_eq!(column_values("majority_best_served"), column_values("majority_best_requests"));
    assert_eq!(
        column_values("aliases_duplicated").map(|count| count.parse().ok().map(|count: u32| count > 0)),
        [None, Some(false), None, Some(true)]
    );
    assert_eq!(column_values("available_minority"), ["1.0000", "0.0000", "0.0000", "1.0000"]);
    assert_eq!(column_values("downtime_ms").map(|ms| ms == "inf"), [false, true, false, false]);

    let page = std::fs::read_to_string(out_dir.join("compare.html")).unwrap();
    let commands: Vec<&str> = page.split(['<', '>']).filter(|text| text.starts_with("netsplit explain ")).collect();
    assert_eq!(commands.len(), 4, "{commands:?}");
    for (command, anomaly) in commands.into_iter().zip(["Undercount", "Stale read", "Double claim", "Lost write"]) {
        assert!(run_printed_command(command, dir.path()).contains(anomaly), "{command}");
    }
    for (name, max_operations) in
        [("ping-pong-stale-read", 4), ("crdt-stale-read", 4), ("crdt-double-claim", 4), ("crdt-lost", 6)]
    {
        assert!(
            page.contains(&format!("href=\"{name}/report.html\"")) && out_dir.join(name).join("report.html").is_file()
        );
        run_expecting_exit(1, netsplit().arg("replay").arg(out_dir.join(name)).current_dir(&dir));
        let history = std::fs::read_to_string(out_dir.join(name).join("history.jsonl")).unwrap();
        assert!(history.matches("\"invoke\"").count() <= max_operations, "the example is not shrunk: {history}");
    }
}

/// Runs `compare`, and returns its directory and its detailed table.
fn compare(arguments: &str) -> (tempfile::TempDir, Cells) {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    run_expecting_exit(0, netsplit().args(["compare", "--out", "."]).args(arguments.split(' ')).current_dir(&dir));
    let cells = read_detailed_table(dir.path());
    (dir, cells)
}

/// Reads the table that `--detailed` prints from the page, which has it without the further runs of that flag.
fn read_detailed_table(out_dir: &Path) -> Cells {
    let page = std::fs::read_to_string(out_dir.join("compare.html")).expect("the page exists");
    read_first_table(page.split_once("id=\"figures\"").expect("the page has the table").1)
}

/// Reads the first table of some HTML, without the evidence below each cell.
fn read_first_table(html: &str) -> Cells {
    let table = html.split_once("<table>").and_then(|(_, rest)| rest.split_once("</table>"));
    let text = |cell: &str| {
        let mut texts = cell.split('<').filter_map(|tag| tag.split_once('>')).map(|(_, text)| text);
        texts.find(|text| !text.is_empty()).unwrap_or_default().to_owned()
    };
    let to_cells = |row: &str| row.split("<t").skip(1).filter(|tag| !tag.starts_with("body")).map(text).collect();
    to_cells_by_system(&table.expect("the HTML has a table").0.split("<tr>").skip(1).map(to_cells).collect::<Vec<_>>())
}

/// Reads the first table of `stdout`, and joins the lines of each cell.
fn parse_table(stdout: &str) -> Cells {
    let table = stdout.split("\n\n").nth(1).expect("there is a table");
    let lines: Vec<Vec<char>> = table.lines().map(|line| line.chars().collect()).collect();
    let starts =
        (2..lines[0].len()).filter(|index| lines[0][index - 2..*index] == [' ', ' '] && lines[0][*index] != ' ');
    let bounds: Vec<usize> = [0].into_iter().chain(starts).chain([usize::MAX]).collect();

    let mut rows: Vec<Vec<String>> = Vec::new();
    for line in &lines {
        if rows.is_empty() || line[0] != ' ' {
            rows.push(vec![String::new(); bounds.len() - 1]);
        }
        for (cell, range) in rows.last_mut().expect("a row has begun").iter_mut().zip(bounds.windows(2)) {
            let part: String = line.iter().take(range[1]).skip(range[0]).collect();
            format!("{cell} {}", part.trim()).trim().clone_into(cell);
        }
    }
    to_cells_by_system(&rows)
}

fn to_cells_by_system(rows: &[Vec<String>]) -> Cells {
    let mut cells = BTreeMap::new();
    for row in &rows[1..] {
        let entries = rows[0].iter().zip(row).skip(1);
        cells.extend(entries.map(|(system, cell)| ((system.clone(), row[0].clone()), cell.clone())));
    }
    cells
}

/// Checks the numbers of the default screen against the oracle.
fn assert_screen_matches_oracle(out_dir: &Path, screen: &Cells) {
    for system in ["redis", "quorum", "raft", "crdt"] {
        let expected = oracle::recompute(&out_dir.join("compare-runs"), system, true);
        let cell = |label: &str| &*screen[&(system.into(), label.into())];

        let absence = if system == "redis" { "none unless Redis is lost" } else { "none" };
        let tenths = expected.stale_age_ns.map(|age_ns| age_ns.div_ceil(100_000_000));
        let age = tenths.map(|tenths| format!("{}.{} s; unbounded in a partition", tenths / 10, tenths % 10));
        assert_eq!(cell("Stale reads"), age.as_deref().unwrap_or(absence), "{system}");

        let has_duplicates = expected.numbers.get("aliases_duplicated").is_some_and(|count| *count > 0.0);
        assert_eq!(cell("Alias given twice").starts_with("if claims race"), has_duplicates, "{system}");
        assert_eq!(without_stop_details(cell("One host fails")), expected.cells["One host fails"], "{system}");
        for (label, column) in [("Read (median)", "read_p50_ms"), ("Write (median)", "write_p50_ms")] {
            assert_eq!(cell(label), format!("{} ms", expected.numbers[column]), "{system}");
        }
        let click = format!("{} ms", expected.numbers["click_p50_ms"]);
        assert_eq!(cell("Click (median)"), if system == "quorum" { "not offered" } else { &click }, "{system}");
    }
}

fn without_stop_details(cell: &str) -> &str {
    if ["down", "no writes", "no reads"].iter().any(|state| cell.starts_with(state)) { oracle::STOPS } else { cell }
}

/// Checks every measured cell of the table, and the figures of the CSV file, against the oracle.
fn assert_matches_oracle(out_dir: &Path, cells: &Cells) {
    for row in oracle::read_rows(&out_dir.join("compare.csv")) {
        let system = &row["system"];
        let counts_clicks = row["service"] == "shortener" && !system.starts_with("quorum");
        let expected = oracle::recompute(&out_dir.join("compare-runs"), system, counts_clicks);
        let is_measured = |label: &str| !["Service", "Claimed guarantee"].contains(&label);
        let column: Vec<_> = cells.iter().filter(|((name, label), _)| name == system && is_measured(label)).collect();
        assert!(column.len() >= 9, "{system}: {cells:?}");
        for ((_, label), cell) in column {
            match expected.cells.get(&**label) {
                Some(text) => assert_eq!(cell.replace(',', ""), *text, "{system}: {label}"),
                None => assert_eq!(cell, "–", "{system}: {label}"),
            }
        }
        assert_eq!(row["downtime"], expected.downtime_label, "{system}");
        for (column, number) in expected.numbers {
            let cell = &row[&column];
            assert!(
                cell.parse().is_ok_and(|cell: f64| (number - 1e-4..=number + 1e-4).contains(&cell)),
                "{system}: {column} is {cell}, not {number}"
            );
        }
    }
}

fn assert_tables_with_failures_match_oracle(seed_count: u64) {
    for systems in ["redis-failover quorum-weak quorum-lww", "ping-pong-volatile two-phase-commit raft redis-cache"] {
        let (dir, cells) = compare(&format!("{systems} --nodes 3 --nemeses skew+crash --seeds 0..{seed_count}"));
        assert!(cells.iter().any(|((system, _), cell)| cell == oracle::failure_label(system)), "{cells:?}");
        assert_matches_oracle(dir.path(), &cells);
    }
}

#[test]
fn every_cell_of_a_table_with_failures_equals_a_brute_force_count() {
    assert_tables_with_failures_match_oracle(1);
}

#[test]
fn failures_of_several_seeds_add_up_to_a_brute_force_count() {
    assert_tables_with_failures_match_oracle(2);
}

/// Compares a variant with the correct quorum, and checks that only the variant fails. Returns the table.
fn assert_only_the_variant_fails(system: &str, flags: &str) -> Cells {
    let (dir, cells) = compare(&format!("quorum {system} {flags}"));
    let row = |label: &str| ["quorum", system].map(|system| &*cells[&(system.into(), label.into())]);
    let claim = if oracle::TRADE_OFFS.contains(&system) { "less than linearizable" } else { "linearizable" };
    assert_eq!(row("Claimed guarantee"), ["linearizable", claim]);
    assert_eq!(row("Observed"), ["not refuted", oracle::failure_label(system)]);
    assert_eq!(row("Stale reads, all runs").map(|cell| cell.starts_with("0 of")), [true, false]);
    assert_matches_oracle(dir.path(), &cells);
    cells
}

#[test]
fn a_quorum_that_is_one_node_too_small_is_refuted() {
    assert_only_the_variant_fails("quorum-off-by-one", "--nodes 3 --nemeses flapping --seeds 0..6");
}

#[test]
fn a_quorum_with_timestamps_is_not_linearizable_and_loses_writes() {
    let cells = assert_only_the_variant_fails("quorum-lww", "--nemeses skew --seeds 2..3");
    assert!(cells[&("quorum-lww".into(), "Lost writes".into())].starts_with(|digit| ('1'..='9').contains(&digit)));
}

#[test]
fn six_seeds_refute_only_the_buggy_quorums() {
    assert_only_the_variant_fails("quorum-no-write-back", "--nemeses loss --seeds 0..6");
    assert_only_the_variant_fails("quorum-lww", "--nemeses skew --seeds 0..6");
}

#[test]
fn an_anomaly_that_only_the_search_shows_is_not_counted_as_zero() {
    let cells = assert_only_the_variant_fails("quorum-no-write-back", "--nodes 3 --nemeses loss --seeds 0..1");
    assert!(cells[&("quorum-no-write-back".into(), "Stale reads, all runs".into())].starts_with("1 of "));
}

#[test]
fn lost_writes_are_counted_and_their_reports_show_a_loss() {
    let (dir, cells) =
        compare("redis-everysec redis-failover quorum-sloppy registry --nodes 3 --nemeses none --seeds 0..1");
    let cell = |system: &str, label: &str| &*cells[&(system.into(), label.into())];
    for system in ["redis-everysec", "redis-failover"] {
        assert!(cell(system, "Lost writes").starts_with(|digit| ('1'..='9').contains(&digit)), "{system}");
        let report = std::fs::read_to_string(dir.path().join(format!("{system}-lost/report.md"))).unwrap();
        assert!(report.starts_with("# Lost write"), "{report}");
    }
    assert_eq!(
        ["Claimed guarantee", "Observed"].map(|label| cell("quorum-sloppy", label)),
        ["less than linearizable", "fails beyond its claim"]
    );
    assert_eq!(cell("registry", "Aliases given twice"), "–");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn the_majority_of_etcd_is_fully_available_if_it_has_the_leader() {
    let (_, cells) = compare("etcd --nemeses none --duration 4s");
    assert!(cells[&("etcd".into(), "Majority availability".into())].ends_with("100%"), "{cells:?}");
}

#[test]
fn each_report_describes_its_own_anomaly_and_a_cause_that_fits_it() {
    let (dir, _) = compare("crdt raft-no-fsync tables --nemeses clock-step --seeds 0..1 --nodes 3");
    let has_line = |name: &str, start: &str, expected: &str| {
        let report = std::fs::read_to_string(dir.path().join(name).join("report.md")).unwrap();
        assert!(report.lines().any(|line| line.starts_with(start) && line.contains(expected)), "{name}: {report}");
    };
    for (name, start, expected) in [
        ("crdt-lost", "- **Cause**", "lost to the older write"),
        ("crdt-lost", " ", "but kept"),
        ("tables-lost", " ", "replaced its tables with those of"),
        ("tables-double-claim", "- **Cause**", "which lacked it"),
        ("raft-no-fsync-committed-entry-removed", "# ", "removed a committed entry"),
        ("raft-no-fsync-two-entries-at-one-index", "# ", "two different entries"),
    ] {
        has_line(name, start, expected);
    }
}

/// Runs `compare`, and returns the table on the screen.
fn screen_of(arguments: &str) -> Cells {
    let dir = tempfile::tempdir().expect("there is a temporary directory");
    parse_table(&run_expecting_exit(0, netsplit().arg("compare").args(arguments.split(' ')).current_dir(&dir)).stdout)
}

#[test]
fn the_table_shows_an_outage_of_one_shard_and_calls_no_lagging_count_a_stale_link() {
    let screen = screen_of("redis redis-ring --nodes 3 --nemeses none --seeds 0..1");
    let row = |label: &str| ["redis", "redis-ring"].map(|system| &*screen[&(system.into(), label.into())]);
    assert_eq!(row("Up in a partition"), ["Redis's side", "reads: Redis's side, writes: some requests"]);
    assert_eq!(
        row("One host fails"),
        ["down if Redis fails", "no writes and only some reads if Redis fails, else partly"]
    );
    assert!(row("Stale reads")[1].starts_with("by partition"), "{screen:?}");
}

#[test]
fn a_write_that_loses_to_a_failed_write_just_after_a_partition_is_found() {
    let screen = screen_of("quorum:r=1:w=all --nodes 3 --nemeses none --seeds 0..1");
    assert!(screen[&("quorum:r=1:w=all".into(), "Lost writes".into())].starts_with("by partition"), "{screen:?}");
}

#[test]
fn a_named_fault_hits_the_only_host_that_has_data() {
    let screen = screen_of("redis --nodes 3 --nemeses amnesia --seeds 0..1");
    assert!(screen[&("redis".into(), "amnesia".into())].contains("loses writes"), "{screen:?}");
    assert!(screen[&("redis".into(), "amnesia".into())].contains("served if it hits Redis"), "{screen:?}");
    for label in ["Lost writes", "Alias given twice"] {
        assert_eq!(screen[&("redis".into(), label.into())], "by disk loss (amnesia)");
    }
}

#[test]
fn other_seeds_move_no_median_by_more_than_five_percent() {
    let [first, other] = ["0..1", "7..8"].map(|seeds| screen_of(&format!("redis quorum raft crdt --seeds {seeds}")));
    let parse_ms = |cell: &str| cell.strip_suffix(" ms")?.parse::<f64>().ok();
    let medians: Vec<_> =
        first.iter().filter_map(|(key, cell)| Some((key, parse_ms(cell)?, parse_ms(&other[key])?))).collect();

    assert_eq!(medians.len(), 11);
    for (key, first_ms, other_ms) in medians {
        assert!((other_ms / first_ms - 1.0).abs() <= 0.05, "{key:?}: {first_ms} and {other_ms} ms");
    }
}

#[test]
fn the_detailed_output_adds_the_counts_and_the_commands_to_the_screen() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "compare redis-failover --nodes 3 --nemeses none --seeds 0..1 --detailed --out .".split(' ');
    let output = run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout;
    let (answer, details) = output.split_once("All figures").unwrap();
    assert!(answer.starts_with("A link shortener on 3 nodes"), "{output}");
    assert_eq!(parse_table(details), read_detailed_table(dir.path()));
    assert!(output.contains("async batches") && output.contains("netsplit explain "), "{output}");
    let page = std::fs::read_to_string(dir.path().join("compare.html")).unwrap();
    assert!(page.matches("class=\"mark lost-write\" d=\"M").count() > 1, "only the legend has a lost write");
}

#[test]
fn requests_on_slow_links_are_timed_throughout_the_faults() {
    let (dir, cells) = compare("redis --latency 100ms --nodes 3 --seeds 0..1");
    assert_matches_oracle(dir.path(), &cells);
}

#[test]
fn a_cache_that_serves_reads_does_not_hide_a_write_outage() {
    let (dir, _) = compare("redis-cache --nemeses none --seeds 0..1");
    let cell =
        |column: &str| read_csv(dir.path())[&("redis-cache".into(), format!("majority_writes_{column}"))].clone();
    assert_eq!([cell("worst_served"), cell("best_served")], ["0".to_owned(), cell("best_requests")]);
}

#[test]
fn the_example_of_a_duplicate_alias_has_its_claims() {
    let (dir, _) = compare("crdt --nodes 2 --nemeses amnesia --seeds 0..1");
    let report = std::fs::read_to_string(dir.path().join("crdt-double-claim/report.md")).unwrap();
    assert!(report.starts_with("# Double claim"), "{report}");
}

#[test]
fn the_example_of_a_stale_read_of_an_alias_is_no_double_claim() {
    let (dir, _) = compare("redis-failover --nodes 3 --nemeses none --seeds 0..1");
    let report = std::fs::read_to_string(dir.path().join("redis-failover-stale-read/report.md")).unwrap();
    assert!(report.starts_with("# Stale read"), "{report}");
}

#[test]
fn a_deposed_primary_that_waits_for_replicas_serves_stale_reads_but_no_writes() {
    let (dir, cells) = compare("redis-wait --nemeses none --seeds 0..2");
    let cell = |label: &str| &*cells[&("redis-wait".into(), label.into())];
    assert!(cell("Stale reads, all runs").starts_with(|digit| ('1'..='9').contains(&digit)), "{cells:?}");
    assert_eq!(read_csv(dir.path())[&("redis-wait".into(), "minority_writes_best_served".into())], "0");
}

#[test]
fn crashes_occur_at_the_same_times_on_nodes_with_and_without_storage() {
    let (dir, _) = compare("redis quorum --nemeses crash,mid-write --seeds 0..1");
    let runs_dir = dir.path().join("compare-runs");
    let runs = oracle::read_rows(&runs_dir.join("runs.csv"));
    let [redis_times, quorum_times] = ["redis", "quorum"].map(|system| {
        let runs = runs.iter().filter(|run| {
            run["system"] == system && run["scenario"] == "random-faults" && run["faulty_hosts"].is_empty()
        });
        let histories: String =
            runs.map(|run| std::fs::read_to_string(runs_dir.join(&run["history"])).unwrap()).collect();
        let events = histories.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        events.filter(|event| event["process"] == "nemesis").map(|event| event["time"].clone()).collect::<Vec<_>>()
    });
    assert!(redis_times.len() > 4);
    assert_eq!(redis_times, quorum_times);
}

#[test]
fn latencies_on_a_slow_network_equal_the_round_trips_of_each_design() {
    let (dir, _) = compare("redis quorum crdt --latency 100ms --nodes 3 --nemeses none --seeds 0..1");
    let cells = read_csv(dir.path());
    for (system, column, round_trips) in [
        ("redis", "read_p50_ms", 2.0),
        ("redis", "click_p50_ms", 3.0),
        ("redis", "write_p50_ms", 2.0),
        ("quorum", "write_p50_ms", 3.0),
        ("crdt", "read_p50_ms", 1.0),
        ("crdt", "write_p50_ms", 1.0),
    ] {
        let cell = |column: &str| &cells[&(system.into(), column.into())];
        let ms: f64 = cell(column).parse().unwrap();
        assert!((ms - 200.0 * round_trips).abs() <= 15.0, "{system}: {column} is {ms}");
    }

    // Without Redis, too few requests succeed for a conclusive run.
    for run in oracle::read_rows(&dir.path().join("compare-runs/runs.csv")) {
        assert!(["valid", ""].contains(&&*run["verdict"]) || run["faulty_hosts"] == "redis", "{run:?}");
    }
}

#[test]
fn a_read_of_the_crdt_takes_two_hops() {
    let screen = screen_of("crdt --latency 10ms --nodes 1 --nemeses none --seeds 0..1");
    assert_eq!(screen[&("crdt".into(), "Read (median)".into())], "20 ms");
}

#[test]
fn every_printed_command_shows_its_violation() {
    let dir = tempfile::tempdir().unwrap();
    let arguments =
        ["compare", "redis-failover,quorum-weak", "ping-pong-volatile", "--seeds", "0..2", "--format", "json"];
    let output = run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout;
    let documents: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let documents_of_kind =
        |kind: &str| documents.iter().filter(|document| document["kind"] == kind).collect::<Vec<_>>();
    assert_eq!(documents_of_kind("compare").len(), 3, "{output}");
    for row in documents_of_kind("compare") {
        assert!(row["consistency"] == "none" && row["runs_failed"] != "0", "{row}");
        // A weak quorum keeps each write on the node that accepted it.
        let column = if row["system"] == "quorum-weak" { "writes_unreplicated" } else { "writes_lost" };
        assert_ne!(row[column], "0", "{row}");
    }
    let violations: Vec<&Value> =
        documents_of_kind("anomaly").into_iter().filter(|entry| entry["status"] != "allowed").collect();
    assert!(violations.len() >= 6, "{output}");
    for violation in violations {
        let [command, signature] = ["command", "signature"].map(|key| violation[key].as_str().unwrap());
        assert!(
            run_printed_command(command, dir.path())
                .contains(&format!("anomaly: {}", signature.rsplit('/').next().unwrap())),
            "{violation}"
        );
    }
}

#[test]
fn the_number_of_jobs_does_not_change_the_results() {
    let run_compare = |jobs: &str| {
        let dir = tempfile::tempdir().unwrap();
        run_expecting_exit(
            0,
            netsplit()
                .args(["compare", "ping-pong", "raft", "--nodes", "3", "--nemeses", "crash", "--jobs", jobs])
                .current_dir(&dir),
        );
        ["compare.html", "compare.csv"]
            .map(|name| std::fs::read(dir.path().join("results/compare").join(name)).unwrap())
    };
    assert_eq!(run_compare("1"), run_compare("3"));
}

#[test]
fn a_single_node_has_no_partition_sides() {
    let out_dir = tempfile::tempdir().unwrap();
    run_expecting_exit(
        0,
        netsplit().args(["compare", "ping-pong", "--nodes", "1", "--nemeses", "crash", "--out"]).arg(out_dir.path()),
    );
    let cells = read_csv(out_dir.path());
    let cell_value = |column: &str| &*cells[&("ping-pong".into(), column.into())];
    assert_eq!(
        [cell_value("available_majority"), cell_value("available_minority"), cell_value("downtime_ms")],
        ["", "", "inf"]
    );
}

#[test]
fn invalid_arguments_are_reported_before_anything_runs() {
    let dir = tempfile::tempdir().unwrap();
    for (arguments, expected) in [
        (&["redis", "rafft"][..], "`raft`"),
        (&["redis", "redis"], "listed twice"),
        (&["redis", "missing.toml"], "missing.toml"),
        (&["--nemeses", "partiton"], "`partition`"),
        (&["--nodes", "0"], "nodes"),
    ] {
        let output = run_to_completion(netsplit().arg("compare").args(arguments).current_dir(&dir));
        assert!(output.code == 64 && output.stderr.contains(expected), "{arguments:?}: {}", output.combined_output());
    }
    assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 0);
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_config_file_is_compared_next_to_a_built_in_system() {
    let dir = tempfile::tempdir().unwrap();
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/python-store/netsplit.toml");
    let arguments = ["compare", "ping-pong", config, "--nemeses", "partition", "--duration", "8s", "--detailed"];
    let output = run_expecting_exit(0, netsplit().args(arguments).current_dir(&dir)).stdout;
    let cells = read_csv(&dir.path().join("results/compare"));
    let cell_value = |column: &str| &*cells[&("store".into(), column.into())];
    assert!(cell_value("consistency") != "linearizable" && cell_value("reads_stale") != "0", "{output}");
    assert_eq!(cell_value("nodes"), "3");
    let command = output.lines().find(|line| line.contains("netsplit explain ")).expect("a violation has a command");
    run_printed_command(command, dir.path());
}
