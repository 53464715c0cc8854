//! Assesses one run. Besides the model that decided its verdict, the history is checked against the system's own
//! guarantee and for linearizability.

use netsplit_checker::Verdict;
use netsplit_checker::verdict::CrossCheck;
use netsplit_runtime::system::{BASELINE_FAULTS, Claim, Level};

use super::{Assessment, Basis, Check, Counts, CrossChecks};
use crate::judge::claims::{has_racy_clients, intended_claims};
use crate::judge::counts::{aliases, freshness};
use crate::judge::guarantee::Guarantee;
use crate::judge::{CheckerResult, Overall, Results, SETUP_CHECKER, run_checkers};
use crate::model;
use crate::plan::case::Case;
use crate::plan::default_mix::is_ping_pong_or_shortener;
use crate::recording::Recording;

/// The checker whose pass proves linearizability. Other checkers can only refute it.
const LINEARIZABILITY_CHECKER: &str = "linearizable";

impl Assessment {
    /// Assesses a run of `case`.
    pub fn of_run(case: &Case, recording: &Recording, results: &Results) -> Assessment {
        let run = Run::new(case, recording, results);
        let mut assessment = Assessment { runs: 1, ..run.faults() };
        let mut cross_check = cross_check(case, recording, &results.verdicts);

        let own = run.check_own_guarantee();
        for result in results.verdicts.iter().filter(|result| result.checker != SETUP_CHECKER) {
            push_check(&mut assessment.checks, run.deciding_check(result, own.as_ref()));
        }
        // An application without rules has no checker. Its pass shows only that it kept running and responding.
        if assessment.checks.is_empty() && results.overall == Overall::Valid {
            let guarantee = "availability".to_owned();
            assessment.checks.push(Check { guarantee, basis: Basis::Configured, kept: 1, violated: 0, undecided: 0 });
        }
        if let Some(own) = &own {
            let basis = run.basis(own.case.checked_level());
            let checks = own.verdicts.iter().map(|result| run.check(&own.case, result, basis));
            for check in checks.filter(|check| check.undecided == 0) {
                if assessment.checks.iter().all(|deciding| deciding.guarantee != check.guarantee) {
                    push_check(&mut assessment.other_checks, check);
                }
            }
        }

        if is_ping_pong_or_shortener(case.system) && results.was_checked() {
            assessment.counts = Some(count_anomalies(case, recording));

            let is_checked = assessment.guarantees().contains(&model::name(Level::Linearizable));
            if !is_checked && let Some(strict) = run.check_for_linearizability() {
                assessment.other_checks.extend(run.linearizability(&strict));
                if case.checked_level() != Level::Linearizable {
                    cross_check = cross_check.max(self::cross_check(&strict.case, recording, &strict.verdicts));
                }
            }
        }

        assessment.porcupine = CrossChecks::of_run(cross_check);
        assessment
    }
}

impl CrossChecks {
    /// Cross-checks only the verdicts in `results`.
    pub fn of_verdicts(case: &Case, recording: &Recording, results: &Results) -> CrossChecks {
        CrossChecks::of_run(cross_check(case, recording, &results.verdicts))
    }
}

/// Returns the worst result of porcupine-rs for the verdicts on linearizability, or `None` if there are none.
fn cross_check(case: &Case, recording: &Recording, verdicts: &[CheckerResult]) -> Option<CrossCheck> {
    let checks = case.deployment().history_checks(case, &recording.history, &recording.contents.annotations.errors);
    let results = checks.checkers.iter().filter_map(|checker| {
        let result = verdicts.iter().find(|result| result.checker == checker.name())?;
        checker.cross_check(&checks.history, &result.verdict)
    });
    results.max()
}

/// Adds a check of one run. Several checkers can test one guarantee, and then the worst result counts.
fn push_check(checks: &mut Vec<Check>, check: Check) {
    let severity = |check: &Check| (check.violated, check.undecided);
    match checks.iter_mut().find(|earlier| earlier.guarantee == check.guarantee) {
        Some(earlier) if severity(&check) > severity(earlier) => *earlier = check,
        Some(_) => {}
        None => checks.push(check),
    }
}

fn count_anomalies(case: &Case, recording: &Recording) -> Counts {
    let operations = recording.history.operations().unwrap_or_default();
    let mut counts = Counts::default();

    if let Some(freshness) = freshness::measure_run(case, &operations) {
        counts.stale_reads = freshness.stale_reads.ratio.hits;
        counts.runs_with_counted_writes = 1;
        counts.counted_writes = freshness.lost_writes.ratio.all;
        counts.lost_writes = freshness.lost_writes.ratio.hits;
    }

    // An alias that was deleted can be given again.
    if operations.iter().all(|operation| operation.f() != "delete") {
        let duplicates = aliases::count_duplicates(&operations).ratio;
        counts.contested_aliases = duplicates.all;
        counts.aliases_given_twice = duplicates.hits;
    }
    counts
}

/// The results of the history checkers under another model.
struct Recheck {
    case: Case,
    verdicts: Vec<CheckerResult>,
}

impl Recheck {
    fn is_violated(&self) -> bool {
        self.verdicts.iter().any(|result| result.verdict.is_invalid())
    }
}

/// A run, and the claims of its system.
struct Run<'r> {
    case: &'r Case,
    recording: &'r Recording,
    results: &'r Results,
    claims: Vec<Claim>,
    /// The strongest of `claims` that covers the faults of the run.
    covering_claim: Option<Claim>,
}

impl<'r> Run<'r> {
    fn new(case: &'r Case, recording: &'r Recording, results: &'r Results) -> Run<'r> {
        let claims = intended_claims(&case.registry, case.system);
        let families = case.families();
        let covering_claim = claims.iter().find(|claim| families.iter().all(|family| claim.covers(family)));
        Run { case, recording, results, covering_claim: covering_claim.copied(), claims }
    }

    /// Returns an assessment that has only the faults.
    fn faults(&self) -> Assessment {
        let names =
            |families: Vec<&str>| families.into_iter().filter(|name| *name != "none").map(str::to_owned).collect();

        let node_kind = self.case.node_kind();
        let is_excluded = |family: &&str| {
            let is_covered = self.claims.is_empty() || self.claims.iter().any(|claim| claim.covers(family));
            !is_covered && node_kind.unsupported_reason(family).is_none()
        };
        let uncovered_by = |claim: &Claim| -> Vec<&str> {
            self.case.families().into_iter().filter(|family| !claim.covers(family)).collect()
        };

        Assessment {
            faults: names(self.case.families_in_plan()),
            excluded_faults: names(BASELINE_FAULTS.iter().copied().filter(is_excluded).collect()),
            uncovered_faults: names(self.claims.iter().map(uncovered_by).min_by_key(Vec::len).unwrap_or_default()),
            ..Assessment::default()
        }
    }

    /// Returns whether the system guarantees `level` in this run.
    fn basis(&self, level: Level) -> Basis {
        let promises = |claim: &Claim| model::implies(self.case.level_of(claim), level);

        if has_racy_clients(self.case.workload) {
            return Basis::RacyClients;
        }
        match &self.covering_claim {
            Some(claim) if !promises(claim) => Basis::NotGuaranteed,
            Some(claim) if claim.weakened => Basis::DeliberateBug,
            Some(_) if self.case.settings().has_known_design => Basis::Guaranteed,
            Some(_) => Basis::Configured,
            None if self.claims.iter().any(promises) => Basis::UncoveredFaults,
            None => Basis::NotGuaranteed,
        }
    }

    fn recheck(&self, level: Level) -> Recheck {
        let mut case = self.case.with_model(level);
        // Shrinking removes the quiet period together with the final reads, and a late read must not count as final.
        if case.finale.is_empty() {
            case.plan.quiet_ms = u64::from(u32::MAX);
        }

        let verdicts = run_checkers(&case, &self.recording.history, &self.recording.contents.annotations.errors);
        Recheck { case, verdicts }
    }

    /// Checks the system's own guarantee, if the run was checked for more.
    fn check_own_guarantee(&self) -> Option<Recheck> {
        let own_level = self.case.level_of(self.covering_claim.as_ref()?);
        let is_tested_for_more = !model::implies(own_level, self.case.checked_level()) && self.results.was_checked();
        is_tested_for_more.then(|| self.recheck(own_level))
    }

    /// Runs the checkers for a linearizable system, unless the workload's own operations are not atomic.
    fn check_for_linearizability(&self) -> Option<Recheck> {
        (!has_racy_clients(self.case.workload)).then(|| self.recheck(Level::Linearizable))
    }

    /// Returns whether the history is linearizable, or `None` if the workload cannot prove it and did not refute it.
    fn linearizability(&self, strict: &Recheck) -> Option<Check> {
        let violation = strict.verdicts.iter().find(|result| result.verdict.is_invalid());
        let result = violation.or(strict.verdicts.iter().find(|result| result.checker == LINEARIZABILITY_CHECKER))?;

        let guarantee = model::name(Level::Linearizable).to_owned();
        Some(Check { guarantee, ..self.check(&strict.case, result, self.basis(Level::Linearizable)) })
    }

    /// Describes one of the results that decided the verdict. `own` has the results for the system's own guarantee.
    fn deciding_check(&self, result: &CheckerResult, own: Option<&Recheck>) -> Check {
        let level = self.case.checked_level();
        let check = self.check(self.case, result, self.basis(level));
        let Some(own) = own else { return check };

        if guarantee_of(self.case, result).level.is_some() {
            return check;
        }

        // The model can make the checker of another guarantee stricter. Only the difference belongs to the model.
        let is_history_checker = own.verdicts.iter().any(|own_result| own_result.checker == result.checker);
        if check.violated > 0 && is_history_checker && !own.is_violated() {
            return Check { guarantee: model::name(level).to_owned(), ..check };
        }
        Check { basis: self.basis(own.case.checked_level()), ..check }
    }

    /// Describes a result of a checker of `case`.
    fn check(&self, case: &Case, result: &CheckerResult, basis: Basis) -> Check {
        let guarantee = guarantee_of(case, result);

        // A checker cannot know that the faults had no effect, or that too few requests succeeded.
        let is_conclusive = !matches!(self.results.overall, Overall::Vacuous | Overall::Unknown);
        let is_kept = result.verdict == Verdict::VALID && is_conclusive;
        let is_violated = result.verdict.is_invalid();

        Check {
            basis: if guarantee.is_disclaimed(case) { Basis::NotGuaranteed } else { basis },
            guarantee: guarantee.name,
            kept: u64::from(is_kept),
            violated: u64::from(is_violated),
            undecided: u64::from(!is_kept && !is_violated),
        }
    }
}

/// Returns the guarantee that a result is about. A checker that netsplit does not know gives the guarantee its name.
fn guarantee_of(case: &Case, CheckerResult { checker, verdict }: &CheckerResult) -> Guarantee {
    if case.checked_level() == Level::Eventual && model::CONVERGENCE_CHECKERS.contains(&checker.as_str()) {
        return Guarantee::from_level(Level::Eventual);
    }

    let anomaly = match verdict {
        Verdict::Invalid(evidence) => evidence.first().map_or("", |evidence| &evidence.anomaly),
        _ => "",
    };
    Guarantee::for_finding(case, checker, anomaly).unwrap_or_else(|| Guarantee::new(checker, ""))
}
