//! What a campaign came to: the file `results.json`, by the schema in `harness/schema/campaign-results.json`.
//!
//! It is a function of the finished runs, and has nothing of the machine in it that they were done on.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::accepted::{Accepted, Seen, State};
use super::canary::Canary;
use super::commits;
use super::findings::{Finding, First};
use super::journal::{self, BadJournal};
use super::record::{Ended, RunRecord};
use super::regressions::{Kept, Regression};
use super::since::{Night, Since};
use super::spec::{Cell, Spec};
use super::tally::Tally;
use crate::date;
use crate::report::count;

/// What `results.json` says that it is.
const MARK: &str = "netsplit campaign results";

/// The version of its schema.
pub const SCHEMA: u32 = 1;

/// What a campaign came to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// Says what the file is.
    pub what: String,
    /// The version of the schema.
    pub schema: u32,
    /// The campaign.
    pub campaign: Spec,
    /// In a word: the worst of all below.
    pub verdict: String,
    /// The exit code that goes with it.
    pub exit_code: u8,
    /// Why it is not green, each reason in a line.
    pub reasons: Vec<String>,
    /// All runs but the canary's.
    pub runs: Tally,
    /// The same, cell by cell.
    pub cells: Vec<CellOutcome>,
    /// How the canary fared.
    pub canary: CanaryOutcome,
    /// What two processes came to, for the runs that two did.
    pub again: Again,
    /// What was found.
    pub findings: Vec<Finding>,
    /// Runs that ended without a verdict, each kind of each system once.
    pub unfinished: Vec<Unfinished>,
    /// What the kept capsules came to.
    pub regressions: Vec<Regression>,
    /// What became of the findings that the project has accepted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accepted: Vec<Seen>,
    /// The day on which it ended.
    #[serde(default)]
    pub date: String,
    /// The commit that it tested, if its folder is in a repository of git's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// What is new since an earlier campaign, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Since>,
    /// The last thirty campaigns in a line each, this one at the end.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nights: Vec<Night>,
    /// How many runs of the campaign are not there.
    pub missing: u64,
    /// The shards whose folders were not merged, as `2/3`.
    pub missing_shards: Vec<String>,
    /// What ended before its time, and where.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cut_short: Vec<String>,
}

/// A cell of a campaign.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CellOutcome {
    /// What was run.
    #[serde(flatten)]
    pub cell: Cell,
    /// How its runs ended.
    pub runs: Tally,
    /// The most that the share of broken runs can be, at 95 %, if none was broken.
    pub bound: Option<f64>,
}

/// How the canary fared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CanaryOutcome {
    /// How many runs of it there were.
    pub runs: u64,
    /// In how many it showed.
    pub shown: u64,
    /// The fewest in which it must.
    pub least: u64,
    /// The most in which it may.
    pub most: u64,
    /// Whether it did.
    pub alive: bool,
}

impl CanaryOutcome {
    /// As a sentence.
    pub fn describe(&self) -> Canary {
        Canary { runs: self.runs, shown: self.shown }
    }
}

/// What two processes came to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Again {
    /// How many runs two processes did.
    pub runs: u64,
    /// Those in which they differ, the first few.
    pub differ: Vec<First>,
    /// How many they are.
    pub differing: u64,
}

/// Runs that ended without a verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unfinished {
    /// `hang`, `out-of-memory`, `abort` or `not-run`.
    pub kind: String,
    /// How many runs of the system.
    pub runs: u64,
    /// The first of them.
    pub first: First,
    /// What became of it.
    pub why: String,
    /// The command that does the same run.
    pub command: String,
}

/// What a project knows before a campaign begins.
#[derive(Clone, Debug, Default)]
pub struct Known {
    /// What its kept capsules came to.
    pub regressions: Vec<Regression>,
    /// The findings that it has accepted for a while.
    pub accepted: Vec<Accepted>,
}

/// What is not there of a campaign.
#[derive(Clone, Debug, Default)]
pub struct Gaps {
    /// Shards, as `2/3`.
    pub shards: Vec<String>,
    /// What ended before its time, and where.
    pub cut_short: Vec<String>,
}

/// So many runs that differ are named.
const MOST_NAMED: usize = 10;

/// What is counted over all runs.
struct Sums {
    cells: BTreeMap<Cell, Tally>,
    canary: Canary,
    again: Again,
    unfinished: BTreeMap<(String, &'static str), Unfinished>,
    runs: u64,
}

impl Outcome {
    /// Of the finished runs in a file, with the findings that were gathered from them.
    pub fn of(
        spec: &Spec,
        runs: &Path,
        findings: Vec<Finding>,
        known: Known,
        gaps: Gaps,
    ) -> Result<Outcome, BadJournal> {
        let sums = Sums::of(spec, runs)?;
        let mut all = Tally::default();
        let cell = |cell: &Cell| {
            let runs = sums.cells.get(cell).copied().unwrap_or_default();
            CellOutcome { cell: cell.clone(), runs, bound: runs.bound().filter(|_| runs.telling() > 0) }
        };
        let cells: Vec<CellOutcome> = spec.cells.iter().map(cell).collect();
        for cell in &cells {
            all.add(&cell.runs);
        }
        let (least, most) = super::canary::interval(sums.canary.runs);
        let Canary { runs, shown } = sums.canary;
        let canary = CanaryOutcome { runs, shown, least, most, alive: sums.canary.is_alive() };
        // A budget that ends a campaign leaves nothing missing: that it does so is what it is for.
        let planned = spec.own_total().filter(|_| spec.budget_seconds.is_none());
        let mut outcome = Outcome {
            what: MARK.into(),
            schema: SCHEMA,
            campaign: spec.clone(),
            verdict: String::new(),
            exit_code: 0,
            reasons: Vec::new(),
            runs: all,
            cells,
            canary,
            again: sums.again,
            accepted: known.accepted.iter().map(|one| one.seen(&findings, &date::today())).collect(),
            findings,
            unfinished: sums.unfinished.into_values().collect(),
            regressions: known.regressions,
            date: date::today(),
            commit: commits::of(Path::new(".")),
            since: None,
            nights: Vec::new(),
            missing: planned.map_or(0, |planned| planned.saturating_sub(sums.runs)),
            missing_shards: gaps.shards,
            cut_short: gaps.cut_short,
        };
        super::verdict::decide(&mut outcome);
        Ok(outcome)
    }

    /// All but the canary's, of one system.
    pub fn of_system(&self, system: &str) -> Tally {
        let mut all = Tally::default();
        for cell in self.cells.iter().filter(|cell| cell.cell.system == system) {
            all.add(&cell.runs);
        }
        all
    }

    /// The systems, in the order of the campaign, each once.
    pub fn systems(&self) -> Vec<&str> {
        let mut systems: Vec<&str> = Vec::new();
        for cell in &self.cells {
            if !systems.contains(&cell.cell.system.as_str()) {
                systems.push(&cell.cell.system);
            }
        }
        systems
    }

    /// The accepted finding that this one is, unless it is accepted no more.
    pub fn accepted(&self, finding: &Finding) -> Option<&Seen> {
        self.accepted.iter().find(|one| one.state == State::Known && one.accepted.is(finding))
    }

    /// The findings that a campaign fails by.
    pub fn new_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| self.accepted(finding).is_none())
    }

    /// The verdict, what it leaves out, and if it is not that of the whole campaign, of which part: `valid except for 1 known issue,
    /// shard 3/8`.
    pub fn describe(&self) -> String {
        let known = self.accepted.iter().filter(|one| one.state == State::Known).count();
        let verdict = super::verdict::label(&self.verdict);
        let text = if self.exit_code == 0 && known > 0 {
            format!("{verdict} except for {}", count(known, "known issue"))
        } else {
            verdict.to_owned()
        };
        let shard = self.campaign.shard;
        if shard.is_part() { format!("{text}, shard {shard}") } else { text }
    }

    /// The kept capsules of which something is to be said that is no reason to fail, by what became of them.
    pub fn remarks(&self, kept: Kept) -> impl Iterator<Item = String> {
        let all = self.regressions.iter().filter(move |one| one.kept == kept);
        all.map(|one| format!("regression test {}: {}", one.file, one.why))
    }

    /// What is to be said of kept capsules since they say nothing of the present state.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        [Kept::Unreached, Kept::Skipped].into_iter().flat_map(|kept| self.remarks(kept))
    }

    /// As the text of `results.json`.
    pub fn json(&self) -> String {
        crate::untrusted::pretty_json(self)
    }
}

impl Sums {
    fn of(spec: &Spec, runs: &Path) -> Result<Sums, BadJournal> {
        let mut sums = Sums {
            cells: BTreeMap::new(),
            canary: Canary { runs: 0, shown: 0 },
            again: Again::default(),
            unfinished: BTreeMap::new(),
            runs: 0,
        };
        for record in journal::records(runs)? {
            sums.add(spec, record?);
        }
        Ok(sums)
    }

    fn add(&mut self, spec: &Spec, record: RunRecord) {
        let RunRecord { number, canary, cell, seed, ended } = record;
        let first = First { number, cell: cell.clone(), seed };
        self.runs += 1;
        if let Some(kind) = ended.kind() {
            let draw = if canary { super::canary::draw(seed) } else { spec.draw(&cell, seed) };
            let one = || Unfinished {
                kind: kind.into(),
                runs: 0,
                first: first.clone(),
                why: ended.to_string(),
                command: draw.command(),
            };
            self.unfinished.entry((cell.system.clone(), kind)).or_insert_with(one).runs += 1;
        }
        if canary {
            self.canary.runs += 1;
        } else {
            self.cells.entry(cell).or_default().count(&ended);
        }
        let Ended::Judged(numbers) = ended else { return };
        if canary && numbers.found.iter().any(|found| super::canary::is_shown_by(&found.anomaly)) {
            self.canary.shown += 1;
        }
        self.again.runs += u64::from(numbers.again.is_some());
        if numbers.differs() {
            self.again.differing += 1;
            if self.again.differ.len() < MOST_NAMED {
                self.again.differ.push(first);
            }
        }
    }
}
