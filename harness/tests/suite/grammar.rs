//! Tests that the shared arguments mean the same in every command, and that the first screens are short.

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::program::{CommandOutput, netsplit, run_expecting_exit};

const TINY: &str = "--workload register --nodes 2 --duration 1s --rate 40";

#[track_caller]
fn run_in(dir: &TempDir, exit_code: i32, arguments: &str) -> CommandOutput {
    run_expecting_exit(exit_code, netsplit().args(arguments.split_whitespace()).current_dir(dir))
}

fn read_column(path: &Path, name: &str) -> Vec<String> {
    let mut reader = csv::Reader::from_path(path).expect("the table exists");
    let index = reader.headers().expect("the table has a header").iter().position(|column| column == name).expect(name);
    reader.records().map(|row| row.expect("the row is valid")[index].to_owned()).collect()
}

#[test]
fn run_and_campaign_write_the_same_rows_for_the_same_arguments() {
    let dir = TempDir::new().unwrap();
    let arguments = format!("redis {TINY} --nemesis pause+slow --seeds 3..5 -j 1");
    assert_eq!(run_in(&dir, 0, &format!("run {arguments} -o r")).stderr, "");
    run_in(&dir, 0, &format!("campaign {arguments} --canary-runs 1 -o c"));

    let table = dir.path().join("r/runs.csv");
    assert_eq!(read_column(&table, "seed"), ["3", "4"]);
    assert_eq!(read_column(&table, "nemesis"), ["pause+slow"; 2]);
    assert_eq!(fs::read_to_string(table).unwrap(), fs::read_to_string(dir.path().join("c/runs.csv")).unwrap());
}

#[test]
fn a_count_that_the_workload_cannot_show_is_empty() {
    let dir = TempDir::new().unwrap();
    for (workload, is_counted) in [("retarget", true), ("set", false), ("lock", false)] {
        let flags = "--nemesis none --nodes 2 --duration 1s --seeds 0..2 -o o";
        run_in(&dir, 0, &format!("run redis --workload {workload} {flags}"));

        let expected = if is_counted { ["0", "0"] } else { ["", ""] };
        assert_eq!(read_column(&dir.path().join("o/runs.csv"), "stale_reads"), expected, "{workload}");
    }
}

#[test]
fn a_measurement_starts_at_the_first_seed_of_its_range() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 0, "compare redis --nodes 1 --nemeses none --duration 1s --seeds 4..5 -o o");
    let mut seeds = read_column(&dir.path().join("o/compare-runs/runs.csv"), "seed");
    seeds.dedup();
    assert_eq!(seeds, ["4"]);

    run_in(&dir, 0, "planted-bugs redis-stale-cache --quick --seeds 4..5 -o o");
    assert_eq!(read_column(&dir.path().join("o/zoo.csv"), "first_seed"), ["4"]);
}

#[test]
fn every_command_refuses_a_bare_number_of_seeds_and_shows_both_forms() {
    let dir = TempDir::new().unwrap();
    let maelstrom = "maelstrom test -w echo --bin missing";
    for command in
        ["run", "campaign", "check-determinism", "compare", "matrix", "planted-bugs", "grade a.toml", maelstrom]
    {
        let error = run_in(&dir, 64, &format!("{command} --seeds 5")).stderr;
        for form in ["--seed 5", "--seeds 0..5"] {
            assert!(error.contains(&format!("`{form}`")), "{command}: {error}");
            run_in(&dir, 0, &format!("{command} {form} --help"));
        }
    }
    assert!(run_in(&dir, 64, "run --seeds 0").stderr.contains("`--seeds 0..1`"));
}

#[test]
fn a_bare_number_in_a_campaign_file_is_one_seed() {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("c.toml"), "systems = ['redis']\nseeds = '3'").unwrap();
    run_in(&dir, 0, &format!("campaign c.toml {TINY} --nemesis none --canary-runs 1 -o o"));
    assert_eq!(read_column(&dir.path().join("o/runs.csv"), "seed"), ["3"]);
}

#[test]
fn a_comma_does_not_join_the_faults_of_one_run() {
    let error = run_in(&TempDir::new().unwrap(), 64, "plan raft --nemesis partition,crash").stderr;
    assert!(error.contains("`partition+crash`"), "{error}");
}

#[test]
fn no_flag_selects_a_system_or_a_config_file() {
    let dir = TempDir::new().unwrap();
    for command in ["run", "plan", "check-determinism", "campaign", "compare", "matrix", "planted-bugs"] {
        for flag in ["--system", "--systems", "--bugs", "--config", "--cluster"] {
            let error = run_in(&dir, 64, &format!("{command} {flag} raft")).stderr;
            assert!(error.contains(&format!("unknown option `{flag}`")), "{command}: {error}");
        }
    }
}

#[test]
fn a_timed_fault_gives_the_same_plan_as_a_schedule_file() {
    let dir = TempDir::new().unwrap();
    let schedule =
        "[[fault]]\nisolate = 'n1'\nat = '2s'\nfor = '3s'\n[[fault]]\ncrash = ['n2', 'n3']\nat = '1s'\nfor = '1s'";
    fs::write(dir.path().join("s.toml"), schedule).unwrap();

    let first = "plan raft --fault isolate=n1,at=2s,for=3s";
    let inline = run_in(&dir, 0, &format!("{first} --fault crash=[n2,n3],at=1s,for=1s"));
    assert_eq!(inline.stdout, run_in(&dir, 0, "plan raft --schedule s.toml").stdout);

    let error = run_in(&dir, 64, &format!("{first} --fault crash=n9,at=1s,for=1s")).stderr;
    assert!(error.contains("`crash=n9,at=1s,for=1s`: unknown host `n9`"), "{error}");
}

#[test]
fn fail_fast_skips_the_seeds_after_a_failure() {
    for command in ["run --no-shrink", "campaign --canary-runs 1 --candidates 0"] {
        let dir = TempDir::new().unwrap();
        run_in(
            &dir,
            1,
            &format!("{command} redis-stale-cache {TINY} --nemesis none --seeds 0..200 --fail-fast -j 1 -o o"),
        );
        let verdicts = read_column(&dir.path().join("o/runs.csv"), "verdict");
        assert_eq!(verdicts, ["invalid"], "{command}");
    }
}

#[test]
fn the_first_list_and_every_short_help_fit_on_one_screen() {
    let dir = TempDir::new().unwrap();
    let headings = include_str!("../../docs/cli.md").lines().filter_map(|line| line.strip_prefix("### `"));
    let pages: Vec<String> = headings.map(|heading| heading.replace('`', " -h")).collect();
    assert!(pages.len() > 20, "{pages:?}");

    for page in pages.iter().map(String::as_str).chain(["-h", "list"]) {
        let text = run_in(&dir, 0, page).stdout;
        assert!(text.lines().count() <= 40 && text.lines().all(|line| line.chars().count() <= 80), "{page}:\n{text}");
    }
    assert!(run_in(&dir, 0, "run --help").stdout.contains("--require-coverage"));
}

#[cfg(target_os = "linux")]
#[test]
fn a_closed_pipe_stops_the_command() {
    use std::io::{BufRead, BufReader};

    for (command, last_line) in [("run", "seed 0"), ("campaign --canary-runs 1", "output")] {
        let dir = TempDir::new().unwrap();
        let arguments = format!("{command} redis {TINY} --nemesis none --seeds 0..1000");
        let mut child = netsplit()
            .args(arguments.split(' '))
            .current_dir(&dir)
            .stdout(std::process::Stdio::piped())
            .spawn()
            .unwrap();

        assert!(BufReader::new(child.stdout.take().unwrap()).lines().any(|line| line.unwrap().starts_with(last_line)));
        assert_eq!(child.wait().unwrap().code(), Some(141), "{command}");
    }
}

#[cfg(unix)]
#[test]
fn open_passes_the_report_to_the_browser() {
    let dir = TempDir::new().unwrap();
    let arguments = format!("run redis {TINY} --nemesis none --open -o o");
    let output =
        run_expecting_exit(0, netsplit().args(arguments.split(' ')).current_dir(&dir).env("BROWSER", "/missing"));
    assert!(output.stderr.contains("/o/redis-register-none-0/report.html"), "{}", output.stderr);
}

#[test]
fn the_line_of_a_seed_names_its_anomaly_in_one_word() {
    let arguments = format!("run --no-shrink redis-stale-cache {TINY} --nemesis none --seeds 0..2 -o o");
    let output = run_in(&TempDir::new().unwrap(), 1, &arguments).stdout;

    let line = output.lines().find(|line| line.starts_with("seed 0 ")).expect("each seed has a line");
    assert!(line.contains(" stale-read · "), "{line}");
}
