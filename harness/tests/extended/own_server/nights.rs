//! Tests that a campaign is red because of the service, and not because of the date or of random memory addresses.

use super::Project;
use crate::platforms::netsplit_without_call;
use crate::program::run_expecting_exit;

const CAMPAIGN: &str = "campaign netsplit.toml --nemeses none --duration 2s --clients 2 --rate 20 --jobs 1";

/// The number of the system call that turns off random addresses.
const PERSONALITY: u32 = 135;

fn project_with_script(change: impl Fn(&str) -> String) -> Project {
    Project::with_store_server("plain", "", "").with_file("store.py", &change(include_str!("store.py")))
}

#[test]
fn a_run_that_depends_on_random_addresses_is_only_a_warning() {
    // The length of each response depends on an address.
    let padding = "pad: {'x' * (id(values) % 3989)}\\r\\nlocation:";
    let project = project_with_script(|script| script.replace("location:", padding));

    let mut command = netsplit_without_call(PERSONALITY, "1");
    command.args(CAMPAIGN.split(' ')).args(["--seeds", "0..2", "--out", "night"]);
    command.current_dir(&project.0).env("XDG_STATE_HOME", project.0.path());
    run_expecting_exit(0, &mut command);
    assert!(project.read("night/summary.md").contains("memory addresses stay random"));
}

#[test]
fn a_finding_keeps_its_date_through_a_merge() {
    let write_that_fails_on_one_day = "values[key] = values.get(key, value) if time.gmtime().tm_mday == 4 else value";
    let project = project_with_script(|script| script.replace("values[key] = value", write_that_fails_on_one_day));

    for (shard, exit_code) in [(1, 0), (2, 1)] {
        let options = format!("--seeds 0..4 --candidates 2 --shard {shard}/2 --date 2027-01-0{}", shard + 2);
        run_expecting_exit(exit_code, &mut project.netsplit(&format!("{CAMPAIGN} {options} --out shard-{shard}")));
    }
    run_expecting_exit(1, &mut project.netsplit("merge shard-1 shard-2 --jobs 1 --out night"));

    let finding = std::fs::read_dir(project.0.path().join("night/findings")).unwrap().next().unwrap().unwrap();
    let capsule = std::fs::read_to_string(finding.path().join("capsule.json")).unwrap();
    assert!(capsule.contains("2027-01-04") && !project.read("night/summary.md").contains("--date 2027-01-03"));
}

#[test]
fn a_run_whose_service_fails_before_any_fault_is_not_replaced() {
    let project = Project::with_store_server("{seed}", "", "");
    let script = include_str!("store.py")
        .replace("if mode == \"apart\":", "if mode == '0':\n        return 503, '', ''\n    elif False:");

    let run = "run netsplit.toml --nemesis pause --duration 3s --clients 2 --rate 40 --seeds 0..2 --jobs 1";
    let output = run_expecting_exit(2, &mut project.with_file("store.py", &script).netsplit(run)).combined_output();
    assert!(output.contains("1 inconclusive") && !output.contains("replaces"), "{output}");
}
