//! The table of all sources of findings, and the rule that combines their findings into a verdict.
//!
//! One cause often has several symptoms. For example, a wrong port also makes every node miss its final reads. A source
//! is therefore *hidden* if a source with a better explanation has reported something.

use netsplit_checker::Verdict;

use super::{CheckerResult, Overall, SETUP_CHECKER, overall_verdict};
use crate::recording::StuckNode;
#[cfg_attr(not(test), expect(clippy::enum_glob_use, reason = "the table names every source"))]
use Source::*;

/// A source of findings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// The simulated Redis lacks a command that the system sent, or the network cannot deliver a multicast.
    UnsupportedFeatures,
    /// A node missed its final reads.
    StuckNodes,
    /// The results of the history checkers.
    Consistency,
    /// A panic or a limit ended the run.
    EarlyEnd,
    /// The states that nodes reported contradict each other.
    Invariants,
    /// A request got no response in a run without faults.
    Unanswered,
    /// Most requests of one type timed out in a run without faults.
    Timeouts,
    /// No fault had an effect.
    IdleFaults,
    /// The history [could not have violated](super::decide) the model.
    MissingEvidence,

    // The remaining sources apply only to real programs.
    /// A node broke its message protocol in a way that ended the run.
    FatalProtocolError,
    /// A node broke its message protocol.
    ProtocolErrors,
    /// A rule of the config cannot be evaluated.
    RuleMistake,
    /// A response exceeded the size limit.
    OversizedResponse,
    /// The responses show that the config is wrong.
    ConfigMistake,
    /// No request succeeded.
    SilentNodes,
    /// A counter that must only grow has decreased.
    Monotonic,
    /// A process crashed without a fault.
    Crashes,
    /// A process keeps exiting.
    CrashLoops,
    /// An action never succeeded.
    DeadActions,
    /// The results of the config's rules and of assertions.
    Rules,
    /// The system recovered late or only in part.
    Recovery,
    /// A service exited and stayed down.
    StoppedServices,
    /// A server error occurred before any fault.
    ServerErrors,
    /// One type of request failed too often.
    FailingActions,
}

/// Something that a source has found.
#[derive(Clone, Debug)]
pub enum Detection {
    /// The result of a checker, which may be a pass.
    Result(CheckerResult),
    /// A node missed its final reads.
    Stuck(StuckNode),
    /// The config has a mistake, so the history is not checked.
    Misconfigured(String),
    /// The nodes never worked, so no checker is expected to reach a decision.
    NeverWorked(String),
    /// The run could not have revealed a bug.
    Vacuous(String),
    /// A pass would prove little. The reason is dropped if the run fails or a checker cannot decide.
    Doubt(String),
}

/// Computes the findings of one run.
pub trait Sources {
    /// Returns what `source` finds. A source that does not apply to the run finds nothing.
    fn find(&self, source: Source) -> Vec<Detection>;
}

/// A source, and the groups of earlier sources that hide it.
struct Row(Source, &'static [&'static [Source]]);

const MISTAKES: &[Source] = &[RuleMistake, OversizedResponse, ConfigMistake];
const UNUSABLE: &[Source] = &[RuleMistake, OversizedResponse, ConfigMistake, SilentNodes];
const ABORTED: &[Source] = &[FatalProtocolError, RuleMistake, EarlyEnd];

/// The sources that hide every later source, because any finding could be an artifact of the simulation.
const UNFAITHFUL: &[Source] = &[UnsupportedFeatures];

/// The sources, in the order in which the results list their findings.
const TABLE: &[Row] = &[
    Row(UnsupportedFeatures, &[]),
    Row(FatalProtocolError, &[]),
    Row(ProtocolErrors, &[&[FatalProtocolError]]),
    Row(RuleMistake, &[]),
    Row(OversizedResponse, &[&[RuleMistake]]),
    Row(ConfigMistake, &[&[RuleMistake, OversizedResponse]]),
    Row(SilentNodes, &[MISTAKES]),
    Row(StuckNodes, &[UNUSABLE]),
    Row(Consistency, &[MISTAKES]),
    Row(Monotonic, &[UNUSABLE]),
    // A program often fails when a client abandons an oversized response.
    Row(Crashes, &[&[OversizedResponse]]),
    // The description of a mistake or of a stuck node already says why the program exits.
    Row(CrashLoops, &[UNUSABLE, &[StuckNodes, Crashes]]),
    Row(EarlyEnd, &[&[FatalProtocolError, RuleMistake]]),
    // An action that never succeeded is the reason why the rules about it see no data.
    Row(DeadActions, &[]),
    Row(Rules, &[UNUSABLE]),
    Row(Invariants, &[]),
    Row(Unanswered, &[ABORTED]),
    Row(Timeouts, &[UNUSABLE, ABORTED, &[StuckNodes, Unanswered]]),
    Row(Recovery, &[UNUSABLE]),
    Row(StoppedServices, &[UNUSABLE, &[StuckNodes, Crashes]]),
    Row(ServerErrors, &[UNUSABLE]),
    Row(IdleFaults, &[]),
    Row(FailingActions, &[]),
    Row(MissingEvidence, &[]),
];

/// The combined findings of a run.
pub(super) struct Judgment {
    pub(super) overall: Overall,
    pub(super) verdicts: Vec<CheckerResult>,
    pub(super) stuck: Vec<StuckNode>,
    pub(super) vacuous: Option<String>,
}

/// Consults all sources that are not hidden, and combines their findings.
pub(super) fn judge(sources: &dyn Sources) -> Judgment {
    combine(collect(|source| sources.find(source)).into_iter().map(|(_, finding)| finding))
}

fn collect(find: impl Fn(Source) -> Vec<Detection>) -> Vec<(Source, Detection)> {
    let mut findings: Vec<(Source, Detection)> = Vec::new();
    for Row(source, hidden_by) in TABLE {
        let hides =
            |earlier: &Source| UNFAITHFUL.contains(earlier) || hidden_by.iter().any(|group| group.contains(earlier));
        if !findings.iter().any(|(earlier, _)| hides(earlier)) {
            findings.extend(find(*source).into_iter().map(|finding| (*source, finding)));
        }
    }
    findings
}

/// Returns the most severe verdict, with the first reason for which a pass would be inconclusive.
pub(super) fn combine(findings: impl Iterator<Item = Detection>) -> Judgment {
    let mut judgment = Judgment { overall: Overall::Valid, verdicts: Vec::new(), stuck: Vec::new(), vacuous: None };
    let mut is_decidable = true;
    let mut first_reason = None;
    for finding in findings {
        is_decidable &= !matches!(finding, Detection::Misconfigured(_) | Detection::NeverWorked(_));
        let (overall, reason) = match finding {
            Detection::Result(result) => {
                let effect = match &result.verdict {
                    Verdict::Valid { vacuous: Some(reason) } => {
                        (Overall::Vacuous, Some(format!("{}: {reason}", result.checker)))
                    }
                    Verdict::Unknown(_) if !is_decidable => (Overall::Vacuous, None),
                    verdict => (overall_verdict(verdict), None),
                };
                judgment.verdicts.push(result);
                effect
            }
            Detection::Stuck(node) => {
                judgment.stuck.push(node);
                (Overall::Liveness, None)
            }
            Detection::Misconfigured(reason) => {
                let verdict = Verdict::vacuous(&reason);
                judgment.verdicts.push(CheckerResult { checker: SETUP_CHECKER.into(), verdict });
                (Overall::Vacuous, Some(reason))
            }
            Detection::NeverWorked(reason) | Detection::Vacuous(reason) => (Overall::Vacuous, Some(reason)),
            Detection::Doubt(reason) => {
                first_reason.get_or_insert(reason);
                continue;
            }
        };
        judgment.overall = judgment.overall.max(overall);
        first_reason = first_reason.or(reason.clone());
        judgment.vacuous = judgment.vacuous.or(reason);
    }
    if judgment.overall <= Overall::Vacuous && first_reason.is_some() {
        return Judgment { overall: Overall::Vacuous, vacuous: first_reason, ..judgment };
    }
    judgment
}

#[cfg(test)]
mod tests {
    use netsplit_checker::Cause;

    use super::*;

    fn visible(reporting: &[Source]) -> Vec<Source> {
        let find = |source| Vec::from_iter(reporting.contains(&source).then(|| Detection::Doubt(String::new())));
        collect(find).into_iter().map(|(source, _)| source).collect()
    }

    #[test]
    fn each_source_has_one_row_and_only_an_earlier_failure_can_hide_it() {
        let sources: Vec<Source> = TABLE.iter().map(|row| row.0).collect();
        assert_eq!(sources.len(), FailingActions as usize + 1);

        for (position, Row(source, hidden_by)) in TABLE.iter().enumerate() {
            let earlier = &sources[..position];
            assert!(!earlier.contains(source), "{source:?}");
            // These sources also report passes.
            let can_hide = |other: &Source| earlier.contains(other) && ![Consistency, Monotonic, Rules].contains(other);
            assert!(hidden_by.concat().iter().all(can_hide), "{source:?}");
        }
    }

    #[test]
    fn a_cause_hides_its_symptoms_but_no_independent_finding() {
        for (reporting, expected) in [
            (
                &[ConfigMistake, StuckNodes, Consistency, Crashes, Rules, ServerErrors][..],
                &[ConfigMistake, Crashes][..],
            ),
            (&[RuleMistake, ConfigMistake, EarlyEnd, Timeouts], &[RuleMistake]),
            (&[OversizedResponse, Crashes, CrashLoops], &[OversizedResponse]),
            (&[SilentNodes, StuckNodes, Consistency], &[SilentNodes, Consistency]),
            (&[StuckNodes, CrashLoops, Rules, Timeouts, StoppedServices], &[StuckNodes, Rules]),
            (&[Consistency, EarlyEnd, Invariants, Unanswered], &[Consistency, EarlyEnd, Invariants]),
            (&[Rules, StoppedServices, ServerErrors], &[Rules, StoppedServices, ServerErrors]),
        ] {
            assert_eq!(visible(reporting), expected);
        }
    }

    #[test]
    fn the_most_severe_finding_wins_and_a_doubt_affects_only_a_pass() {
        let result = |verdict| Detection::Result(CheckerResult { checker: "c".into(), verdict });
        let undecided = || result(Verdict::Unknown(Cause::Undecided(String::new())));
        let doubt = || Detection::Doubt("doubt".into());
        for (findings, overall, reason) in [
            ([result(Verdict::Valid { vacuous: None }), doubt()], Overall::Vacuous, Some("doubt")),
            ([doubt(), Detection::Vacuous("idle".into())], Overall::Vacuous, Some("doubt")),
            ([doubt(), result(Verdict::Invalid(Vec::new()))], Overall::Invalid, None),
            ([undecided(), Detection::Vacuous("idle".into())], Overall::Unknown, Some("idle")),
            ([Detection::NeverWorked("silent".into()), undecided()], Overall::Vacuous, Some("silent")),
        ] {
            let judgment = combine(findings.into_iter());
            assert_eq!((judgment.overall, judgment.vacuous.as_deref()), (overall, reason));
        }
    }
}
