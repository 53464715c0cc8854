//! A month of nights with a service whose bugs come, are accepted, are mended and come back, on shards of which some are killed or torn:
//! what each morning's summary says first is held to what is true of the service.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use netsplit_runtime::node::dice::dice;
use rand::Rng;

use super::accepted::Accepted;
use super::findings::{self, Due, Finding};
use super::folder::{RESULTS, RUNS};
use super::journal::{self, BadJournal, Journal};
use super::outcome::{Gaps, Known, Outcome};
use super::record::{Ended, Found, Numbers, RunRecord};
use super::regressions::{Kept, Regression};
use super::shard::Shard;
use super::since::Earlier;
use super::spec::{Cell, Spec};
use super::summary;
use super::tests::spec;
use crate::judge::Overall;

/// A bug of the service.
struct Bug {
    anomaly: &'static str,
    /// The fault that it needs.
    needs: Option<&'static str>,
    /// In how many of a hundred runs that have it the bug shows.
    percent: u32,
    /// The days on which it is there.
    days: Range<u32>,
    /// Those on which it is there again.
    again: Range<u32>,
}

/// Two show by the same signature; the last is so rare that most nights have no seed that shows it.
const BUGS: [Bug; 4] = [
    Bug { anomaly: "stale-read", needs: Some("partition"), percent: 60, days: 3..13, again: 20..24 },
    Bug { anomaly: "stale-read", needs: None, percent: 60, days: 8..23, again: NEVER },
    Bug { anomaly: "lost-update", needs: Some("crash"), percent: 60, days: 10..31, again: NEVER },
    Bug { anomaly: "never-written", needs: Some("crash"), percent: 2, days: 2..27, again: NEVER },
];

const NEVER: Range<u32> = 0..0;

const NEMESES: [&str; 4] = ["none", "partition", "crash", "crash,partition"];

/// The team accepts the first bug for a week, until it is mended.
const ACCEPTED: Range<u32> = 5..13;

impl Bug {
    fn is_there(&self, day: u32) -> bool {
        self.days.contains(&day) || self.again.contains(&day)
    }

    fn families(&self) -> BTreeSet<String> {
        self.needs.iter().map(|family| (*family).to_owned()).collect()
    }

    fn title(&self) -> String {
        format!("store/linearizable/{} under {}", self.anomaly, self.needs.unwrap_or("no fault"))
    }
}

/// The run of a cell with a seed, on the service as it is on that day.
fn run(number: u64, cell: &Cell, seed: u64, day: u32) -> RunRecord {
    let families: BTreeSet<String> =
        cell.nemesis.split(',').filter(|family| *family != "none").map(str::to_owned).collect();
    let mut found: BTreeMap<&str, bool> = BTreeMap::new();
    for (place, bug) in BUGS.iter().enumerate() {
        let shows = dice(seed, &format!("{place} {}", cell.nemesis)).random_range(0..100) < bug.percent;
        if bug.is_there(day) && shows && bug.families().is_subset(&families) {
            *found.entry(bug.anomaly).or_default() |= bug.needs.is_none() && !families.is_empty();
        }
    }
    let is_found = |(anomaly, without_faults): (&str, bool)| Found {
        checker: "linearizable".into(),
        anomaly: anomaly.into(),
        without_faults,
        culprit: Some("read".into()),
    };
    let numbers = Numbers {
        overall: if found.is_empty() { Overall::Valid } else { Overall::Invalid },
        digest: "0".repeat(64),
        operations: 100,
        answered: 90,
        messages: 300,
        simulated_ms: 4000,
        faults: families.len() as u64,
        effective: families.len() as u64,
        families: if found.is_empty() { BTreeSet::new() } else { families },
        found: found.into_iter().map(is_found).collect(),
        again: None,
    };
    RunRecord { number, canary: false, cell: cell.clone(), seed, ended: Ended::Judged(numbers) }
}

/// The smallest run of what was found needs the faults of the bug that it is, and leaves a capsule.
fn shrunk(due: &Due, day: u32, folder: &Path) -> Finding {
    let is_it = |bug: &&Bug| {
        bug.is_there(day) && bug.anomaly == due.signature.anomaly && bug.families().is_subset(&due.families)
    };
    let bug = BUGS.iter().find(is_it).expect("every finding comes from an active bug");
    let name = format!("findings/{}", due.folder());
    fs::create_dir_all(folder.join(&name)).unwrap();
    fs::write(folder.join(&name).join("capsule.json"), "{}").unwrap();
    Finding {
        signature: due.signature.clone(),
        families: bug.families(),
        runs: 0,
        first: due.first.clone(),
        shown_by: BTreeMap::new(),
        shrunk: None,
        not_shrunk: None,
        folder: Some(name),
    }
}

/// The runs of a night on three shards. One is killed on every fifth day, and what it was writing is torn; another is lost on every
/// seventh.
fn shards(whole: &Spec, day: u32, folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for part in 1..=3 {
        let spec = Spec { shard: Shard::new(part, 3).unwrap(), ..whole.clone() };
        let path = folder.join(format!("{part}.jsonl"));
        let mut journal = Journal::create(&path).unwrap();
        let total = spec.total().unwrap();
        for task in (0..total).filter_map(|number| spec.task(number)).filter(|task| task.cell.is_some()) {
            journal.add(&run(task.number, &task.draw.cell, task.draw.seed, day)).unwrap();
        }
        let bytes = fs::read(&path).unwrap();
        if part == 2 && day.is_multiple_of(5) {
            fs::write(&path, &bytes[..bytes.len() * 9 / 10]).unwrap();
        }
        if part != 3 || !day.is_multiple_of(7) {
            files.push(path);
        }
    }
    files
}

/// Runs an earlier run again: the service of that day shows its bug, or not.
fn replay(file: &Path, finding: &Finding, day: u32) -> Regression {
    assert!(file.exists(), "{}", file.display());
    let is_there = BUGS
        .iter()
        .any(|bug| bug.is_there(day) && bug.anomaly == finding.signature.anomaly && bug.families() == finding.families);
    Regression { file: String::new(), kept: if is_there { Kept::Broken } else { Kept::Differs }, why: String::new() }
}

/// A night's campaign, merged and compared with the last one.
fn night(day: u32, at: &Path, last: Option<&Path>) -> Outcome {
    let folder = at.join(format!("{day:02}"));
    fs::create_dir(&folder).unwrap();
    let cells = NEMESES.map(|nemesis| Cell::new("store", "register", nemesis)).to_vec();
    let whole = Spec { cells, first_seed: u64::from(day) * 1000, ..spec(1, 12) };
    let runs = folder.join(RUNS);
    journal::join(&shards(&whole, day, &folder), &runs).unwrap();
    let found: Result<_, BadJournal> =
        findings::gather(&runs, |due| Ok(due.iter().map(|one| shrunk(one, day, &folder)).collect()));
    let mut found = found.unwrap();
    let last = last.map(|last| Earlier::read(last).unwrap());
    let since = last
        .as_ref()
        .map(|last| last.compare(&whole, &folder, &mut found, |file, finding| replay(file, finding, day)).unwrap());
    let accepted = Accepted {
        signature: "store/linearizable/stale-read".into(),
        under: Some(BUGS[0].families()),
        operations: None,
        reason: "next week".into(),
        until: "2999-12-31".into(),
    };
    let accepted = if ACCEPTED.contains(&day) { vec![accepted] } else { Vec::new() };
    let known = Known { regressions: Vec::new(), accepted };
    let mut outcome = Outcome::of(&whole, &runs, found, known, Gaps::default()).unwrap();
    outcome.date = format!("2027-03-{day:02}");
    outcome.commit = None;
    outcome.remember(since, last.as_ref());
    fs::write(folder.join(RESULTS), outcome.json()).unwrap();
    outcome
}

#[test]
fn each_morning_s_first_lines_are_true() {
    let at = tempfile::tempdir().unwrap();
    let (mut last, mut known, mut has_met_rare): (Option<PathBuf>, BTreeMap<String, u32>, bool) = Default::default();
    let mut gone: BTreeMap<String, u32> = BTreeMap::new();
    for day in 1..=30 {
        let outcome = night(day, at.path(), last.as_deref());
        // What was seen stays known until it is mended, whether a seed shows it or not.
        let seen: BTreeSet<String> = outcome.findings.iter().filter(|one| one.runs > 0).map(Finding::title).collect();
        let there: BTreeSet<String> = BUGS.iter().filter(|bug| bug.is_there(day)).map(Bug::title).collect();
        assert!(seen.is_subset(&there), "{day}: {seen:?}, of {there:?}");
        let frequent = BUGS.iter().filter(|bug| bug.is_there(day) && bug.percent > 10).map(Bug::title);
        assert!(frequent.into_iter().all(|title| seen.contains(&title)), "{day}: {seen:?}");
        let on = |day: &u32| format!("2027-03-{day:02}");
        let line = |name: &str, then: &str, all: Vec<String>| match all.len() {
            0 => format!("{name:<8} none{then}"),
            number => format!("{name:<8} {number}{then}: {}", all.join("; ")),
        };
        if last.is_some() {
            let order: Vec<String> = outcome.findings.iter().map(Finding::title).collect();
            let new = order.iter().filter(|title| !known.contains_key(*title)).map(|title| match gone.get(title) {
                Some(day) => format!("{title} (reappeared after a fix on {})", on(day)),
                None => title.clone(),
            });
            let still = order.iter().filter_map(|title| Some(format!("{title} (since {})", on(known.get(title)?))));
            let mended: Vec<String> = known.keys().filter(|title| !there.contains(*title)).cloned().collect();
            let then = format!(" since {}, netsplit 0.0.0", on(&(day - 1)));
            let truth = [
                line("new", &then, new.collect()),
                line("ongoing", "", still.collect()),
                line("fixed", "", mended.clone()),
            ];
            assert_eq!(summary::changes(&outcome), truth, "on day {day}");
            for title in mended {
                known.remove(&title);
                gone.insert(title, day);
            }
        }
        for title in seen {
            known.entry(title).or_insert(day);
        }
        has_met_rare |= outcome.findings.iter().any(|one| one.runs == 0);
        let accepted = ACCEPTED.contains(&day).then(|| BUGS[0].title());
        let fails: BTreeSet<String> = outcome.new_findings().map(Finding::title).collect();
        assert!(
            known.keys().all(|title| fails.contains(title) != (Some(title) == accepted.as_ref())),
            "{day}: {fails:?}"
        );
        last = Some(at.path().join(format!("{day:02}")));
    }
    assert!(has_met_rare, "the rare bug is carried over to nights that miss it");
    assert_eq!(gone.len(), 3, "three bugs were fixed");
}
