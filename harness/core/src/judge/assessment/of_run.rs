//! Assesses one run. Besides the model that decided its verdict, the history is checked against the system's own
//! guarantee and for linearizability.

use std::borrow::Cow;

use netsplit_checker::verdict::CrossCheck;
use netsplit_checker::{History, Verdict, specification};
use netsplit_runtime::system::{BASELINE_FAULTS, Level};

use super::contract::{Contract, expects_faults};
use super::{Assessment, Basis, Check, CrossChecks, Rulings, anomalies};
use crate::judge::availability::fails_without_faults;
use crate::judge::claims::intended_claims;
use crate::judge::guarantee::Guarantee;
use crate::judge::{CheckerResult, Overall, Results, SETUP_CHECKER, durability, overall_verdict, run_checkers};
use crate::model::{self, Model};
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::recording::error_kinds::ErrorKinds;

impl Assessment {
    /// Assesses a run of `case`.
    pub fn of_run(case: &Case, recording: &Recording, results: &Results) -> Assessment {
        let is_wasted = results.overall == Overall::Vacuous && !fails_without_faults(case, &recording.history);
        Assessment { is_wasted, ..Run::new(case, &Contract::of(case), recording, results).assess() }
    }

    /// Like [`Assessment::of_run`], but without the extra check for linearizability and without porcupine-rs. The
    /// anomalies are those in `history`, which is the recorded history or the clients' view of it.
    pub fn of_anomalies(case: &Case, recording: &Recording, results: &Results, history: &History) -> Assessment {
        Run { history, ..Run::new(case, &Contract::of(case), recording, results) }.assess_verdicts().0
    }
}

impl CrossChecks {
    /// Cross-checks only the verdicts in `results`.
    pub fn of_verdicts(case: &Case, recording: &Recording, results: &Results) -> CrossChecks {
        let contract = Contract::of(case);
        CrossChecks::of_run(Run::new(case, &contract, recording, results).cross_check(case, &results.verdicts))
    }
}

/// A history, its verdict, and the design's guarantees.
#[derive(Clone, Copy)]
pub(in crate::judge) struct Run<'r> {
    pub(in crate::judge) case: &'r Case,
    pub(in crate::judge) contract: &'r Contract,
    pub(in crate::judge) history: &'r History,
    pub(in crate::judge) errors: &'r ErrorKinds,
    pub(in crate::judge) verdicts: &'r [CheckerResult],
    pub(in crate::judge) overall: Overall,
}

/// The results of the history checkers under one consistency model.
struct Recheck<'r> {
    case: Cow<'r, Case>,
    verdicts: Vec<CheckerResult>,
}

impl Recheck<'_> {
    fn overall(&self) -> Overall {
        self.verdicts.iter().map(|result| overall_verdict(&result.verdict)).max().unwrap_or(Overall::Valid)
    }
}

impl<'r> Run<'r> {
    fn new(case: &'r Case, contract: &'r Contract, recording: &'r Recording, results: &'r Results) -> Run<'r> {
        let errors = &recording.contents.annotations.errors;
        Run {
            case,
            contract,
            history: &recording.history,
            errors,
            verdicts: &results.verdicts,
            overall: results.overall,
        }
    }

    pub(in crate::judge) fn assess(&self) -> Assessment {
        let (mut assessment, own) = self.assess_verdicts();
        let mut cross_check = self.cross_check(self.case, self.verdicts);

        // The operations of racy clients are not atomic, whatever the store does.
        let is_decided = assessment.guarantees().contains(&Model::LINEARIZABLE.name());
        if assessment.counts.is_some() && !is_decided && self.contract.basis != Basis::RacyClients {
            let strict =
                if self.contract.level == Level::Linearizable { own } else { self.recheck(Level::Linearizable) };
            assessment.other_checks.extend(self.linearizability(&strict));
            if self.case.checked_model() != Model::LINEARIZABLE {
                cross_check = cross_check.max(self.cross_check(&strict.case, &strict.verdicts));
            }
        }

        assessment.porcupine = CrossChecks::of_run(cross_check);
        assessment
    }

    /// Returns the assessment, and the results under the design's own model.
    fn assess_verdicts(&self) -> (Assessment, Recheck<'r>) {
        let Run { case, contract, .. } = *self;
        let mut assessment = self.scope();
        let mut own = Recheck { case: Cow::Borrowed(case), verdicts: Vec::new() };

        if self.verdicts.iter().all(|result| result.checker != SETUP_CHECKER) {
            own = self.recheck(contract.level);
            let (anomalies, counts) = anomalies::find(self, own.overall());
            assessment.anomalies = anomalies;
            assessment.counts = durability::shows_counts(case).then_some(counts);
        }

        for result in self.verdicts.iter().filter(|result| result.checker != SETUP_CHECKER) {
            let (guarantee, basis) = self.rule_on(result, &own, &assessment);
            push_check(&mut assessment.checks, self.check(row_name(case, result, &guarantee), basis, result));
            assessment.rulings.by_checker.push((result.checker.clone(), guarantee, basis));
        }

        // An application without rules has no checker. Its pass shows only that it kept running and responding.
        if assessment.checks.is_empty() && self.overall == Overall::Valid {
            let guarantee = "availability".to_owned();
            assessment.checks.push(Check { guarantee, basis: Basis::Configured, kept: 1, violated: 0, undecided: 0 });
        }
        if self.overall == Overall::Vacuous && case.has_undecidable_model() {
            let guarantee = case.checked_model().name().to_owned();
            let basis = contract.basis_of(case.checked_model());
            assessment.checks = vec![Check { guarantee, basis, kept: 0, violated: 0, undecided: 1 }];
        }

        // A stricter model must not hide whether the design kept its own guarantee.
        if contract.basis.is_binding() && !contract.basis_of(case.checked_model()).is_binding() {
            for result in &own.verdicts {
                let guarantee = guarantee_of(&own.case, result);
                let check = self.check(row_name(&own.case, result, &guarantee), contract.basis, result);
                if check.undecided == 0 && !assessment.guarantees().contains(&check.guarantee.as_str()) {
                    push_check(&mut assessment.other_checks, check);
                }
            }
        }
        (assessment, own)
    }

    /// Returns an assessment that has only the faults, and what the design guarantees under them.
    fn scope(&self) -> Assessment {
        let Run { case, contract, .. } = *self;
        let claims = intended_claims(&case.registry, case.system);
        let node_kind = case.node_kind();
        let is_excluded = |family: &&str| {
            let is_covered = *family == "none" || claims.is_empty() || claims.iter().any(|claim| claim.covers(family));
            !is_covered && node_kind.unsupported_reason(family).is_none()
        };

        Assessment {
            runs: 1,
            faults: case.families_in_plan().into_iter().map(str::to_owned).collect(),
            excluded_faults: BASELINE_FAULTS.iter().copied().filter(is_excluded).map(str::to_owned).collect(),
            uncovered_faults: contract.uncovered_faults.clone(),
            rulings: Rulings {
                by_checker: Vec::new(),
                own_basis: contract.basis,
                expects_faults: expects_faults(case),
            },
            ..Assessment::default()
        }
    }

    /// Returns the guarantee that one of the deciding results is about, and whether the design had to keep it.
    fn rule_on(&self, result: &CheckerResult, own: &Recheck<'_>, assessment: &Assessment) -> (Guarantee, Basis) {
        let Run { case, contract, .. } = *self;
        let mut guarantee = guarantee_of(case, result);
        let is_violated = result.verdict.is_invalid();
        let is_history_checker = own.verdicts.iter().any(|own_result| own_result.checker == result.checker);

        let basis = if guarantee.is_disclaimed(case) {
            Basis::NotGuaranteed
        } else if result.checker == durability::CHECKER_NAME {
            assessment.losses().map(|loss| loss.basis).min().unwrap_or(contract.basis_of(Model::Durable))
        } else if guarantee.level.is_some() {
            contract.basis_of(case.checked_model())
        } else if is_violated && is_history_checker && own.overall() != Overall::Invalid {
            // The model can make the checker of another guarantee stricter. Only the difference belongs to the model.
            guarantee = Guarantee::from_level(case.checked_level());
            contract.basis_of(case.checked_model())
        } else {
            contract.basis
        };

        // The checker of a set also rejects an element that only some nodes lack, but that write is not lost.
        if is_violated && is_history_checker && guarantee.name == Model::Durable.name() && assessment.rules_out_losses()
        {
            guarantee = Guarantee::from_level(contract.level);
        }
        (guarantee, basis)
    }

    fn recheck(&self, level: Level) -> Recheck<'r> {
        if self.case.checked_model() == level.into() {
            let checkers = self.case.deployment().history_checks(self.case, self.history, self.errors).checkers;
            let mut verdicts = self.verdicts.to_vec();
            verdicts.retain(|result| checkers.iter().any(|checker| checker.name() == result.checker));
            return Recheck { case: Cow::Borrowed(self.case), verdicts };
        }

        let mut case = self.case.with_model(level);
        // Shrinking removes the quiet period together with the final reads, and a late read must not count as final.
        if case.finale.is_empty() {
            case.plan.quiet_ms = u64::from(u32::MAX);
        }
        let mut verdicts = run_checkers(&case, self.history, self.errors);
        verdicts.retain(|result| result.checker != specification::CHECKER_NAME);
        Recheck { verdicts, case: Cow::Owned(case) }
    }

    /// Returns whether the history is linearizable, or `None` if the workload cannot prove it and did not refute it.
    fn linearizability(&self, strict: &Recheck<'_>) -> Option<Check> {
        let violation = strict.verdicts.iter().find(|result| result.verdict.is_invalid());
        let proof =
            strict.verdicts.iter().find(|result| model::LINEARIZABILITY_CHECKERS.contains(&result.checker.as_str()));
        Some(self.check(Model::LINEARIZABLE.name(), self.contract.basis_of(Model::LINEARIZABLE), violation.or(proof)?))
    }

    /// Returns the worst result of porcupine-rs for the verdicts on linearizability, or `None` if there are none.
    fn cross_check(&self, case: &Case, verdicts: &[CheckerResult]) -> Option<CrossCheck> {
        let checks = case.deployment().history_checks(case, self.history, self.errors);
        let results = checks.checkers.iter().filter_map(|checker| {
            let result = verdicts.iter().find(|result| result.checker == checker.name())?;
            checker.cross_check(&checks.history, &result.verdict)
        });
        results.max()
    }

    fn check(&self, guarantee: &str, basis: Basis, result: &CheckerResult) -> Check {
        // A checker cannot know that the faults had no effect, or that too few requests succeeded.
        let is_conclusive = !matches!(self.overall, Overall::Vacuous | Overall::Unknown);
        let is_kept = result.verdict == Verdict::VALID && is_conclusive;
        let is_violated = result.verdict.is_invalid();

        Check {
            guarantee: guarantee.to_owned(),
            basis,
            kept: u64::from(is_kept),
            violated: u64::from(is_violated),
            undecided: u64::from(!is_kept && !is_violated),
        }
    }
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

/// Returns the guarantee that a result is about. A checker that netsplit does not know gives the guarantee its name.
fn guarantee_of(case: &Case, CheckerResult { checker, verdict }: &CheckerResult) -> Guarantee {
    let anomaly = match verdict {
        Verdict::Invalid(evidence) => evidence.first().map_or("", |evidence| &evidence.anomaly),
        _ => "",
    };
    Guarantee::for_finding(case, checker, anomaly)
        .unwrap_or_else(|| Guarantee::new(checker, &format!("The history passes the {checker:.60} checker")))
}

/// Returns the name under which a result is listed. All forms of convergence are listed as eventual consistency.
fn row_name<'g>(case: &Case, result: &CheckerResult, guarantee: &'g Guarantee) -> &'g str {
    if case.checked_level() == Level::Eventual && model::CONVERGENCE_CHECKERS.contains(&result.checker.as_str()) {
        return model::name(Level::Eventual);
    }
    &guarantee.name
}
