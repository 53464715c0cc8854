//! Simulates a month of nightly campaigns, and checks each summary's list of changes against the ground truth.
//!
//! The service's bugs are introduced, accepted, fixed and reintroduced. Some shards are lost or truncated.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use crate::execution::directory::{JOURNAL_FILE, RESULTS_FILE};
use crate::execution::journal::{self, Journal, JournalError};
use crate::execution::record::{RunFinding, RunOutcome, RunRecord, RunSummary};
use crate::findings::changes::EarlierCampaign;
use crate::findings::known_issues::KnownIssue;
use crate::findings::outcome::{KnownBugs, MissingParts, Outcome};
use crate::findings::{self, Finding, PendingFinding};
use crate::judge::Overall;
use crate::output::summary;
use crate::regressions::{Regression, RegressionStatus};
use crate::specification::shard::Shard;
use crate::specification::spec::{Cell, Spec};
use crate::tests::test_spec;

/// A bug in the simulated service.
struct Bug {
    anomaly: &'static str,
    /// The fault family that is needed to trigger the bug, if any.
    required_fault: Option<&'static str>,
    /// The percentage of runs with that fault in which the bug appears.
    trigger_percent: u32,
    /// The days on which the bug is present.
    present_days: Range<u32>,
    /// The days on which the bug is present again after a regression.
    regression_days: Range<u32>,
}

/// The last bug is so rare that most nightly campaigns miss it.
const BUGS: [Bug; 4] = [
    Bug {
        anomaly: "stale-read",
        required_fault: Some("partition"),
        trigger_percent: 60,
        present_days: 3..13,
        regression_days: 20..24,
    },
    Bug {
        anomaly: "dirty-read",
        required_fault: None,
        trigger_percent: 60,
        present_days: 8..23,
        regression_days: NO_DAYS,
    },
    Bug {
        anomaly: "lost-update",
        required_fault: Some("crash"),
        trigger_percent: 60,
        present_days: 10..31,
        regression_days: NO_DAYS,
    },
    Bug {
        anomaly: "never-written",
        required_fault: Some("crash"),
        trigger_percent: 2,
        present_days: 2..27,
        regression_days: NO_DAYS,
    },
];

const NO_DAYS: Range<u32> = 0..0;

const NEMESES: [&str; 4] = ["none", "partition", "crash", "crash,partition"];

/// The days on which the first bug is listed as a known issue, until it is fixed.
const KNOWN_ISSUE_DAYS: Range<u32> = 5..13;

impl Bug {
    fn is_present(&self, day: u32) -> bool {
        self.present_days.contains(&day) || self.regression_days.contains(&day)
    }

    fn families(&self) -> BTreeSet<String> {
        self.required_fault.iter().map(|family| (*family).to_owned()).collect()
    }

    fn title(&self) -> String {
        format!("store/linearizable/{} under {}", self.anomaly, self.required_fault.unwrap_or("no fault"))
    }
}

/// Returns a synthetic record for one scenario and seed, given the bugs that are present on `day`.
fn fake_run(number: u64, cell: &Cell, seed: u64, day: u32) -> RunRecord {
    let families: BTreeSet<String> =
        cell.nemesis.split(',').filter(|family| *family != "none").map(str::to_owned).collect();
    let mut fault_free_by_anomaly: BTreeMap<&str, bool> = BTreeMap::new();
    for (index, bug) in BUGS.iter().enumerate() {
        let is_triggered =
            labeled_rng(seed, &format!("{index} {}", cell.nemesis)).random_range(0..100) < bug.trigger_percent;
        if bug.is_present(day) && is_triggered && bug.families().is_subset(&families) {
            *fault_free_by_anomaly.entry(bug.anomaly).or_default() |=
                bug.required_fault.is_none() && !families.is_empty();
        }
    }
    let make_anomaly = |(anomaly, without_faults): (&str, bool)| RunFinding {
        checker: "linearizable".into(),
        anomaly: anomaly.into(),
        without_faults,
        unlisted_families: BTreeSet::new(),
        culprit: Some("read".into()),
    };
    let summary = RunSummary {
        overall: if fault_free_by_anomaly.is_empty() { Overall::Valid } else { Overall::Invalid },
        digest: "0".repeat(64),
        operations: 100,
        answered: 90,
        messages: 300,
        simulated_ms: 4000,
        faults: families.len() as u64,
        effective: families.len() as u64,
        families: if fault_free_by_anomaly.is_empty() { BTreeSet::new() } else { families },
        found: fault_free_by_anomaly.into_iter().map(make_anomaly).collect(),
        again: None,
        sometimes: netsplit_programs::diagnosis::checks::goals::Goals::default(),
        guesses: Vec::new(),
    };
    RunRecord { number, canary: false, cell: cell.clone(), seed, ended: RunOutcome::Judged(summary) }
}

/// Simulates shrinking. The resulting finding needs exactly the faults of the underlying bug, and has a capsule on
/// disk.
fn fake_shrink(pending: &PendingFinding, day: u32, dir: &Path) -> Finding {
    let is_cause = |bug: &&Bug| {
        bug.is_present(day) && bug.anomaly == pending.signature.anomaly && bug.families().is_subset(&pending.families)
    };
    let bug = BUGS.iter().find(is_cause).expect("every finding comes from an active bug");
    let finding_dir = format!("findings/{}", pending.dir_name());
    fs::create_dir_all(dir.join(&finding_dir)).unwrap();
    fs::write(
        dir.join(&finding_dir).join("capsule.json"),
        r#"{"what":"netsplit capsule","plan":{"system":"store","workload":"register"}}"#,
    )
    .unwrap();
    Finding {
        signature: pending.signature.clone(),
        families: bug.families(),
        runs: 0,
        first: pending.first.clone(),
        shown_by: BTreeMap::new(),
        shrunk: None,
        not_shrunk: None,
        folder: Some(finding_dir),
    }
}

/// Writes one night's journals for three shards. Every fifth day, the second shard is killed and its journal is
/// truncated. Every seventh day, the third shard is lost.
fn write_shards(campaign_spec: &Spec, day: u32, dir: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for shard_index in 1..=3 {
        let spec = Spec { shard: Shard::new(shard_index, 3).unwrap(), ..campaign_spec.clone() };
        let path = dir.join(format!("{shard_index}.jsonl"));
        let mut journal = Journal::create(&path).unwrap();
        let total_runs = spec.total_runs().unwrap();
        for task in (0..total_runs).filter_map(|number| spec.task(number)).filter(|task| task.cell.is_some()) {
            journal.append(&fake_run(task.number, &task.draw.cell, task.draw.seed, day)).unwrap();
        }
        let bytes = fs::read(&path).unwrap();
        if shard_index == 2 && day.is_multiple_of(5) {
            fs::write(&path, &bytes[..bytes.len() * 9 / 10]).unwrap();
        }
        if shard_index != 3 || !day.is_multiple_of(7) {
            files.push(path);
        }
    }
    files
}

/// Simulates replaying an earlier finding. The replay fails if the bug is present on `day`.
fn fake_replay(file: &Path, finding: &Finding, day: u32) -> Regression {
    assert!(file.exists(), "{}", file.display());
    let is_present = BUGS.iter().any(|bug| {
        bug.is_present(day) && bug.anomaly == finding.signature.anomaly && bug.families() == finding.families
    });
    Regression {
        file: String::new(),
        kept: if is_present { RegressionStatus::Broken } else { RegressionStatus::Differs },
        why: String::new(),
        other_failures: Vec::new(),
    }
}

/// Runs one nightly campaign, merges its shards, and compares it with the previous campaign.
fn run_nightly(day: u32, root: &Path, previous: Option<&Path>) -> Outcome {
    let dir = root.join(format!("{day:02}"));
    fs::create_dir(&dir).unwrap();
    let cells = NEMESES.map(|nemesis| Cell::new("store", "register", nemesis)).to_vec();
    let campaign_spec = Spec { cells, first_seed: u64::from(day) * 1000, ..test_spec(1, 12) };
    let journal_path = dir.join(JOURNAL_FILE);
    journal::merge_journals(&write_shards(&campaign_spec, day, &dir), &journal_path).unwrap();
    let all_findings: Result<_, JournalError> = findings::find_triggers(&journal_path, &[], |pending_findings| {
        Ok(pending_findings.iter().map(|entry| fake_shrink(entry, day, &dir)).collect())
    });
    let mut all_findings = all_findings.unwrap();
    let previous = previous.map(|previous| EarlierCampaign::read(previous).unwrap());
    let changes = previous.as_ref().map(|previous| {
        previous
            .compare(&campaign_spec, &dir, &[], true, &mut all_findings, |file, finding| {
                fake_replay(file, finding, day)
            })
            .unwrap()
    });
    let known_issue = KnownIssue {
        signature: "store/linearizable/stale-read".into(),
        under: Some(BUGS[0].families()),
        operations: None,
        reason: "next week".into(),
        until: "2999-12-31".into(),
    };
    let known_issues = if KNOWN_ISSUE_DAYS.contains(&day) { vec![known_issue] } else { Vec::new() };
    let known_bugs = KnownBugs { regressions: Vec::new(), accepted: known_issues };
    let mut outcome =
        Outcome::from_journal(&campaign_spec, &journal_path, all_findings, known_bugs, MissingParts::default())
            .unwrap();
    outcome.date = format!("2027-03-{day:02}");
    outcome.commit = None;
    outcome.record_history(changes, previous.as_ref());
    fs::write(dir.join(RESULTS_FILE), crate::untrusted::pretty_json(&outcome)).unwrap();
    outcome
}

#[test]
fn nightly_summaries_report_changes_correctly() {
    let root = tempfile::tempdir().unwrap();
    let (mut previous_dir, mut first_seen_days, mut saw_carried_finding): (
        Option<PathBuf>,
        BTreeMap<String, u32>,
        bool,
    ) = Default::default();
    let mut fixed_days: BTreeMap<String, u32> = BTreeMap::new();
    for day in 1..=30 {
        let outcome = run_nightly(day, root.path(), previous_dir.as_deref());
        // A finding stays open until its bug is fixed, even on nights when no seed triggers it.
        let observed_titles: BTreeSet<String> =
            outcome.findings.iter().filter(|entry| entry.runs > 0).map(Finding::title).collect();
        let present_titles: BTreeSet<String> = BUGS.iter().filter(|bug| bug.is_present(day)).map(Bug::title).collect();
        assert!(observed_titles.is_subset(&present_titles), "{day}: {observed_titles:?}, of {present_titles:?}");
        let frequent_titles = BUGS.iter().filter(|bug| bug.is_present(day) && bug.trigger_percent > 10).map(Bug::title);
        assert!(
            frequent_titles.into_iter().all(|title| observed_titles.contains(&title)),
            "{day}: {observed_titles:?}"
        );
        let date_of = |day: &u32| format!("2027-03-{day:02}");
        let format_line = |label: &str, since_suffix: &str, titles: Vec<String>| match titles.len() {
            0 => format!("{label:<8} none{since_suffix}"),
            title_count => format!("{label:<8} {title_count}{since_suffix}: {}", titles.join("; ")),
        };
        if previous_dir.is_some() {
            let ordered_titles: Vec<String> = outcome.findings.iter().map(Finding::title).collect();
            let new_titles =
                ordered_titles.iter().filter(|title| !first_seen_days.contains_key(*title)).map(
                    |title| match fixed_days.get(title) {
                        Some(day) => format!("{title} (reappeared after a fix on {})", date_of(day)),
                        None => title.clone(),
                    },
                );
            let ongoing_titles = ordered_titles
                .iter()
                .filter_map(|title| Some(format!("{title} (since {})", date_of(first_seen_days.get(title)?))));
            let fixed_titles: Vec<String> =
                first_seen_days.keys().filter(|title| !present_titles.contains(*title)).cloned().collect();
            let page = crate::output::page::render(
                &outcome,
                &crate::findings::triggers::OtherTriggers::default(),
                &crate::findings::assessments::Assessments::default(),
                &[],
            );
            let has_reappeared = new_titles.clone().any(|title| title.contains("reappeared"));
            assert_eq!(page.contains("reappeared after a fix on"), has_reappeared, "{day}");
            let since_suffix = format!(" since {}, netsplit 0.0.0", date_of(&(day - 1)));
            let expected = [
                format_line("new", &since_suffix, new_titles.collect()),
                format_line("ongoing", "", ongoing_titles.collect()),
                format_line("fixed", "", fixed_titles.clone()),
            ];
            assert_eq!(summary::change_lines(&outcome), expected, "on day {day}");
            for title in fixed_titles {
                first_seen_days.remove(&title);
                fixed_days.insert(title, day);
            }
        }
        for title in observed_titles {
            first_seen_days.entry(title).or_insert(day);
        }
        saw_carried_finding |= outcome.findings.iter().any(|entry| entry.runs == 0);
        let known_issue_title = KNOWN_ISSUE_DAYS.contains(&day).then(|| BUGS[0].title());
        let failing_titles: BTreeSet<String> = outcome.new_findings().map(Finding::title).collect();
        assert!(
            first_seen_days
                .keys()
                .all(|title| failing_titles.contains(title) != (Some(title) == known_issue_title.as_ref())),
            "{day}: {failing_titles:?}"
        );
        previous_dir = Some(root.path().join(format!("{day:02}")));
    }
    assert!(saw_carried_finding, "the rare bug is carried over to nights that miss it");
    assert_eq!(fixed_days.len(), 3, "three bugs were fixed");
}

#[test]
fn a_finding_is_fixed_only_if_none_of_its_triggers_remains() {
    use RegressionStatus::{Broken, Differs, Unreached};
    let root = tempfile::tempdir().unwrap();
    let mut outcome = run_nightly(4, root.path(), None);
    outcome.findings.retain(|finding| finding.signature.anomaly == "stale-read");
    let second_trigger = Finding { families: ["crash".to_owned()].into(), ..outcome.findings[0].clone() };
    let dir = root.path().join("04");
    fs::write(dir.join(RESULTS_FILE), crate::untrusted::pretty_json(&outcome)).unwrap();
    fs::write(dir.join(crate::execution::directory::TRIGGERS_FILE), serde_json::to_string(&[second_trigger]).unwrap())
        .unwrap();
    for (results, ongoing_fixed_unclear) in [
        ([Differs, Differs], [0, 1, 0]),
        ([Differs, Broken], [1, 0, 0]),
        ([Broken, Broken], [1, 0, 0]),
        ([Unreached, Broken], [1, 0, 0]),
        ([Differs, Unreached], [0, 0, 1]),
    ] {
        let mut statuses = results.into_iter();
        let replay = |_: &Path, _: &Finding| Regression::new(String::new(), statuses.next().unwrap(), String::new());
        let earlier = EarlierCampaign::read(&dir).unwrap();
        let diff = earlier.compare(&outcome.campaign, root.path(), &[], true, &mut Vec::new(), replay).unwrap();
        assert_eq!([diff.still.len(), diff.gone.len(), diff.unclear.len()], ongoing_fixed_unclear, "{results:?}");
    }
}
