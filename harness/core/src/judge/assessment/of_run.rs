//! Assesses one run. Besides the model that decided its verdict, the history is checked against the design's own model
//! and for linearizability.

use std::cell::OnceCell;

use netsplit_checker::specification;
use netsplit_checker::verdict::CrossCheck;
use netsplit_runtime::system::Level;

use super::{Assessment, Check, Counts, CrossChecks, ShortenedFaults, anomalies};
use crate::judge::availability::fails_without_faults;
use crate::judge::contract::Basis;
use crate::judge::decide::{Decision, Outcome};
use crate::judge::guarantee::Guarantee;
use crate::judge::{CheckerResult, HistoryChecks, Overall, Results, Run, SETUP_CHECKER, durability, overall_verdict};
use crate::model::{self, Model};

impl Run<'_> {
    /// Interprets the `results` of the run.
    pub fn assess(&self, results: &Results) -> Assessment {
        let is_wasted = results.overall == Overall::Vacuous && !fails_without_faults(self);
        Assessment { is_wasted, ..Assessor::new(self, &results.verdicts, results.overall).assess() }
    }

    /// Like [`Run::assess`], but without the extra check for linearizability and without porcupine-rs.
    pub fn assess_anomalies(&self, results: &Results) -> Assessment {
        Assessor::new(self, &results.verdicts, results.overall).assess_verdicts()
    }

    /// Cross-checks only the verdicts in `results`.
    pub fn cross_check(&self, results: &Results) -> CrossChecks {
        CrossChecks::of_run(Assessor::new(self, &results.verdicts, results.overall).cross_check(self.contract.model))
    }
}

/// A run whose verdict is known.
pub(in crate::judge) struct Assessor<'a, 'r> {
    run: &'a Run<'r>,
    verdicts: &'a [CheckerResult],
    overall: Overall,
    /// The results under the deciding model, the design's own model and linearizability, each computed on first use.
    by_model: [(Model, OnceCell<ModelResults<'r>>); 3],
}

/// The checkers of one model and their results, apart from the result for the quiet phase.
struct ModelResults<'a> {
    checks: HistoryChecks<'a>,
    results: Vec<CheckerResult>,
}

impl<'a, 'r> Assessor<'a, 'r> {
    pub(in crate::judge) fn new(run: &'a Run<'r>, verdicts: &'a [CheckerResult], overall: Overall) -> Self {
        let models = [run.contract.model, run.contract.level.into(), Model::LINEARIZABLE];
        Assessor { run, verdicts, overall, by_model: models.map(|model| (model, OnceCell::new())) }
    }

    pub(in crate::judge) fn assess(&self) -> Assessment {
        let contract = &self.run.contract;
        let mut assessment = self.assess_verdicts();
        let mut cross_check = self.cross_check(contract.model);

        // The operations of racy clients are not atomic, whatever the store does.
        let is_decided = assessment.guarantees().contains(&Model::LINEARIZABLE.name());
        if assessment.counts.is_some() && !is_decided && contract.basis != Basis::RacyClients {
            assessment.other_checks.extend(self.linearizability());
            if contract.model != Model::LINEARIZABLE {
                cross_check = cross_check.max(self.cross_check(Model::LINEARIZABLE));
            }
        }

        assessment.porcupine = CrossChecks::of_run(cross_check);
        assessment
    }

    fn assess_verdicts(&self) -> Assessment {
        let Run { case, contract, facts, .. } = self.run;
        let mut assessment = Assessment {
            runs: 1,
            faults: case.families_in_plan().into_iter().map(str::to_owned).collect(),
            excluded_faults: contract.excluded_faults.clone(),
            uncovered_faults: contract.uncovered_faults.clone(),
            shortened_faults: ShortenedFaults::of(case),
            contract: contract.clone(),
            ..Assessment::default()
        };
        if self.was_checked() {
            assessment.anomalies = anomalies::find(self.run, self.own_verdict());
            assessment.counts =
                contract.counts_anomalies.then(|| Counts::new(facts, self.own_verdict() == Overall::Invalid));
        }

        for result in self.verdicts.iter().filter(|result| result.checker != SETUP_CHECKER) {
            self.add_deciding_check(result, &mut assessment);
        }

        // An application without rules has no checker. Its pass shows only that it kept running and responding.
        if assessment.checks.is_empty() && self.overall == Overall::Valid {
            let guarantee = "availability".to_owned();
            assessment.checks.push(Check { guarantee, basis: Basis::Configured, kept: 1, violated: 0, undecided: 0 });
        }
        if self.overall == Overall::Vacuous && contract.unconfirmable.is_some() {
            let guarantee = contract.model.name().to_owned();
            let basis = contract.basis_of(contract.model);
            assessment.checks = vec![Check { guarantee, basis, kept: 0, violated: 0, undecided: 1 }];
        }

        // A stricter model must not hide whether the design kept its own guarantee.
        if contract.basis.is_binding() && !contract.basis_of(contract.model).is_binding() {
            for result in self.own_results() {
                let guarantee = Guarantee::of_result(case, contract.level, result);
                let decision = self.run.decide(contract.level.into(), &result.verdict);
                let check = self.check(row_name(contract.level, result, &guarantee), &decision);
                if check.undecided == 0 && !assessment.guarantees().contains(&check.guarantee.as_str()) {
                    push_check(&mut assessment.other_checks, check);
                }
            }
        }
        assessment
    }

    /// Adds the guarantee that one of the deciding results is about, and whether the design had to keep it.
    fn add_deciding_check(&self, result: &CheckerResult, assessment: &mut Assessment) {
        let Run { case, contract, .. } = self.run;
        let level = case.checked_level();
        let mut guarantee = Guarantee::of_result(case, level, result);

        // A pass that cannot confirm the chosen model still speaks for the design's own model.
        let is_about_own_model = contract.unconfirmable.is_some() && !result.verdict.is_invalid();
        let model = if is_about_own_model { contract.level.into() } else { contract.model };
        let mut decision = self.run.decide(model, &result.verdict);
        let is_violated_history =
            result.verdict.is_invalid() && self.own_results().iter().any(|own| own.checker == result.checker);

        if contract.disclaimed.contains(&guarantee.name.as_str()) {
            decision.basis = Basis::NotGuaranteed;
        } else if result.checker == durability::CHECKER_NAME {
            let strictest = assessment.losses().map(|loss| loss.basis).min();
            decision.basis = strictest.unwrap_or(contract.basis_of(Model::Durable));
        } else if guarantee.level.is_none() && is_violated_history && self.own_verdict() != Overall::Invalid {
            // The model can make the checker of another guarantee stricter. Only the difference belongs to the model.
            guarantee = Guarantee::from_level(level);
        } else if guarantee.level.is_none() {
            decision.basis = contract.basis;
        }

        // The checker of a set also rejects an element that only some nodes lack, but that write is not lost.
        if is_violated_history && guarantee.name == Model::Durable.name() && assessment.rules_out_losses() {
            guarantee = Guarantee::from_level(contract.level);
        }

        if let (Overall::Valid, Outcome::Kept(untested)) = (self.overall, &decision.outcome) {
            assessment.untested = *untested;
        }
        push_check(&mut assessment.checks, self.check(row_name(level, result, &guarantee), &decision));
        assessment.by_checker.entry(result.checker.clone()).or_insert((guarantee, decision.basis));
    }

    /// Returns whether the history is linearizable, or `None` if the workload cannot prove it and did not refute it.
    fn linearizability(&self) -> Option<Check> {
        let results = &self.under(Model::LINEARIZABLE).results;
        let violation = results.iter().find(|result| result.verdict.is_invalid());
        let proof = results.iter().find(|result| model::LINEARIZABILITY_CHECKERS.contains(&result.checker.as_str()));
        Some(
            self.check(
                Model::LINEARIZABLE.name(),
                &self.run.decide(Model::LINEARIZABLE, &violation.or(proof)?.verdict),
            ),
        )
    }

    /// Returns the worst result of porcupine-rs for the verdicts on linearizability, or `None` if there are none.
    fn cross_check(&self, model: Model) -> Option<CrossCheck> {
        let ModelResults { checks, results } = self.under(model);
        checks.cross_check(results)
    }

    fn under(&self, model: Model) -> &ModelResults<'r> {
        let (_, cell) = self.by_model.iter().find(|(other, _)| *other == model).expect("no other model is checked");
        cell.get_or_init(|| {
            let checks = self.run.checks_of(model);
            let mut results = if model == self.run.contract.model { self.verdicts.to_vec() } else { checks.run() };
            results.retain(|CheckerResult { checker: name, .. }| {
                name != specification::CHECKER_NAME && checks.checkers.iter().any(|checker| checker.name() == name)
            });
            ModelResults { checks, results }
        })
    }

    fn was_checked(&self) -> bool {
        self.verdicts.iter().all(|result| result.checker != SETUP_CHECKER)
    }

    /// Returns the results under the design's own model.
    fn own_results(&self) -> &[CheckerResult] {
        if self.was_checked() { &self.under(self.run.contract.level.into()).results } else { &[] }
    }

    fn own_verdict(&self) -> Overall {
        self.own_results().iter().map(|result| overall_verdict(&result.verdict)).max().unwrap_or(Overall::Valid)
    }

    fn check(&self, guarantee: &str, decision: &Decision) -> Check {
        // Another source can make the run inconclusive, such as a mistake in the config.
        let is_kept = matches!(decision.outcome, Outcome::Kept(_)) && !self.overall.is_inconclusive();
        let is_violated = decision.outcome == Outcome::Violated;

        Check {
            guarantee: guarantee.to_owned(),
            basis: decision.basis,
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

/// Returns the name under which a result at `level` is listed. All forms of convergence are listed as eventual consistency.
fn row_name<'g>(level: Level, result: &CheckerResult, guarantee: &'g Guarantee) -> &'g str {
    if level == Level::Eventual && model::CONVERGENCE_CHECKERS.contains(&result.checker.as_str()) {
        return Level::Eventual.name();
    }
    &guarantee.name
}
