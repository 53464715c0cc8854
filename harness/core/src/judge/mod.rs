//! Judging a run: its checkers' verdicts, whether its faults hit anything, whether every node came back.

mod accesses;
mod answered;
mod availability;
pub mod convergence;
pub mod coverage;
mod crash_loops;
pub mod crashes;
mod disturbances;
pub mod effects;
pub mod experiment;
pub mod hint;
pub mod invariants;
mod mistakes;
pub mod monotonic;
mod setup;
pub mod signature;
pub mod stack_trace;

use std::time::Duration;

use netsplit_checker::finding::Finding;
use netsplit_checker::stats::{Stats, Summary};
use netsplit_checker::verdict::caught;
use netsplit_checker::{Cause, Checker, Evidence, History, Kind, Verdict, lint};
use netsplit_runtime::net::message_log::MessageEvent;
use netsplit_workloads::Promise;
use serde::{Deserialize, Serialize};

pub use crate::judge::effects::Effect;
use crate::judge::effects::effects;
use crate::judge::experiment::Experiment;
use crate::judge::signature::Signature;
use crate::plan::case::Case;
use crate::recording::error_kinds::ErrorKinds;
use crate::recording::{EarlyEnd, Mistake, Panicked, Recording, Stuck, digest};

/// What stands in the place of all checkers where the test itself is wrong.
const SETUP: &str = "test-setup";

/// What a run shows, as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Overall {
    /// Every claim holds, and the run could have refuted them.
    Valid,
    /// Every claim holds, but nothing could have refuted one of them.
    Vacuous,
    /// A checker could not decide.
    Unknown,
    /// After the heal, a node did not answer in time.
    Liveness,
    /// A claim is contradicted, or a node panicked.
    Invalid,
}

impl Overall {
    /// The exit code of a command that ends with this.
    pub fn exit_code(self) -> u8 {
        match self {
            Overall::Valid => 0,
            Overall::Invalid => 1,
            Overall::Unknown | Overall::Vacuous => 2,
            Overall::Liveness => 3,
        }
    }

    /// Returns the name of the verdict in text for people. Two verdicts share the name `inconclusive`.
    pub fn label(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous | Overall::Unknown => "inconclusive",
            Overall::Liveness => "failed to recover",
            Overall::Invalid => "invalid",
        }
    }

    /// Returns the stable value that JSON, CSV and CSS classes use. Use [`Overall::label`] in text for people.
    pub fn word(self) -> &'static str {
        match self {
            Overall::Valid => "valid",
            Overall::Vacuous => "vacuous",
            Overall::Unknown => "unknown",
            Overall::Liveness => "liveness",
            Overall::Invalid => "invalid",
        }
    }
}

/// How many operations there were. The numbers may be from a stranger's file.
pub fn attempted(group: &Summary) -> u64 {
    group.ok.saturating_add(group.fail).saturating_add(group.info)
}

/// One checker's answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judged {
    /// The checker.
    pub checker: String,
    /// Its answer.
    #[serde(flatten)]
    pub verdict: Verdict,
}

/// The results of a run, as `results.json` holds them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Results {
    /// The worst of all below.
    pub overall: Overall,
    /// Every checker's answer.
    pub verdicts: Vec<Judged>,
    /// Why a pass means nothing, if it does.
    pub vacuous: Option<String>,
    /// Nodes that did not answer after the heal.
    pub stuck: Vec<Stuck>,
    /// What the faults hit.
    pub effects: Vec<Effect>,
    /// Availability and latency.
    pub stats: Stats,
    /// Messages that crossed the network.
    pub messages: u64,
    /// Simulated time from start to end.
    pub simulated: Duration,
    /// The digest of the history and of the record of messages.
    pub digest: String,
    /// Runs that differ from this one in one thing: they were made when it was shrunk.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub experiments: Vec<Experiment>,
}

impl Results {
    /// False if the test itself is wrong; [`Results::vacuous`] says how.
    #[doc(hidden)]
    pub fn is_judged(&self) -> bool {
        !self.verdicts.iter().any(|judged| judged.checker == SETUP)
    }

    /// All evidence, the first first.
    pub fn evidence(&self) -> impl Iterator<Item = (&str, &Evidence)> {
        self.verdicts.iter().flat_map(|judged| {
            let evidence: &[Evidence] = match &judged.verdict {
                Verdict::Invalid(evidence) => evidence,
                _ => &[],
            };
            evidence.iter().map(|evidence| (judged.checker.as_str(), evidence))
        })
    }

    /// The first evidence for a signature; none if it is not there, or if it is that of a node that did not come back.
    pub fn evidence_of(&self, signature: &Signature) -> Option<&Evidence> {
        let is_it = |checker: &str, anomaly: &str| checker == signature.checker && anomaly == signature.anomaly;
        self.evidence().find(|(checker, evidence)| is_it(checker, &evidence.anomaly)).map(|(_, evidence)| evidence)
    }
}

/// Judges `recording`, the run of `case`.
pub fn judge(case: &Case, recording: &Recording) -> Results {
    let effects = effects(case, recording);
    let mut verdicts = checked(case, &recording.history, &recording.contents.annotations.errors);
    let deployment = case.deployment();
    let (settings, protocol) = (deployment.settings(), deployment.message_protocol());
    let is_contradicted = verdicts.iter().any(|judged| judged.verdict.is_invalid());
    let crash_loops = if settings.checks_exits { crash_loops::find(case, recording) } else { Vec::new() };
    let oversized = settings.diagnoses_config.then(|| setup::oversized_response(case, recording)).flatten();
    let unusable = oversized
        .clone()
        .or_else(|| unusable(case, recording))
        .or_else(|| settings.diagnoses_config.then(|| setup::mistake(case, recording, is_contradicted))?)
        .map(|reason| match crash_loops.first() {
            Some(Mistake { node, text, .. }) => format!("{reason}. Node {node} {text}"),
            None => reason + &setup::most_frequent_complaint(&recording.log),
        });
    if let Some(reason) = unusable.as_ref().filter(|_| settings.diagnoses_config) {
        verdicts = vec![Judged { checker: SETUP.into(), verdict: Verdict::Valid { vacuous: Some(reason.clone()) } }];
    }
    if unusable.is_none() {
        verdicts.extend(monotonic::judged(&recording.readings));
    }
    if settings.checks_exits && oversized.is_none() {
        let mut crashes = if case.is_beyond() { Vec::new() } else { crashes::of(case, recording) };
        // The report of a crash or of a stuck node already shows why the program exits.
        if crashes.is_empty() && unusable.is_none() && recording.stuck.is_empty() {
            crashes = crash_loops;
        }
        let judged = mistakes::judged(&Vec::from_iter(&crashes), &recording.log);
        verdicts.extend(judged.map(|judged| Judged { checker: "no-panic".into(), ..judged }));
    }
    let last_mistake = recording.panicked.as_ref().and_then(|end| protocol?.mistake(end, recording.simulated));
    if let Some(panicked) = recording.panicked.as_ref().filter(|_| last_mistake.is_none()) {
        verdicts.push(Judged { checker: "no-panic".into(), verdict: ended_early(panicked) });
    }
    // What nodes promise one another holds under the faults that their system claims to live with.
    if !case.is_beyond() {
        verdicts.extend(recording.contradictions.iter().map(invariants::broken));
    }
    // What a panic ended left requests open, and is reported already.
    let main_phase = availability::MainPhase::of(case, &recording.history);
    if recording.panicked.is_none() {
        let mostly_unanswered = || main_phase.finding().filter(|_| unusable.is_none() && recording.stuck.is_empty());
        verdicts.extend(answered::unanswered(case, &recording.history).or_else(mostly_unanswered));
    }
    let mistakes: Vec<&Mistake> = last_mistake.iter().chain(&recording.mistakes).collect();
    verdicts.splice(0..0, mistakes::judged(&mistakes, &recording.log));
    for judged in &mut verdicts {
        if let (Verdict::Invalid(all), Some(protocol)) = (&mut judged.verdict, protocol) {
            for evidence in all {
                protocol.explain(evidence, recording);
            }
        }
    }
    let stuck = if unusable.is_some() { Vec::new() } else { recording.stuck.clone() };
    let vacuous =
        unusable.clone().or_else(|| vacuous(&verdicts, if settings.requires_effective_fault { &effects } else { &[] }));
    // Of a run without an answer no checker can know anything.
    let is_open = |verdict: &Overall| unusable.is_some() && *verdict == Overall::Unknown;
    let all = verdicts.iter().map(|judged| overall(&judged.verdict)).filter(|verdict| !is_open(verdict));
    let worst = all.max().unwrap_or(Overall::Valid);
    let liveness = if stuck.is_empty() { Overall::Valid } else { Overall::Liveness };
    let vacuous =
        vacuous.or_else(|| main_phase.inconclusive_reason().filter(|_| worst.max(liveness) == Overall::Valid));
    let emptiness = if vacuous.is_some() { Overall::Vacuous } else { Overall::Valid };
    let windows: Vec<(Duration, Duration)> = effects
        .iter()
        .map(|effect| (Duration::from_millis(effect.window_ms.0), Duration::from_millis(effect.window_ms.1)))
        .collect();
    Results {
        overall: worst.max(liveness).max(emptiness),
        verdicts,
        vacuous,
        stuck,
        stats: Stats::of(&recording.history, &windows).unwrap_or_default(),
        effects,
        messages: recording.record.messages.iter().filter(|message| message.what == MessageEvent::Send).count() as u64,
        simulated: recording.simulated,
        digest: digest::of(recording),
        experiments: Vec::new(),
    }
}

/// The checkers' answers, none of them asked about a history that does not pass the lint.
pub fn checked(case: &Case, history: &History, errors: &ErrorKinds) -> Vec<Judged> {
    if let Some(finding) = lint::own(history).errors.first() {
        let verdict = Verdict::Unknown(Cause::Undecided(format!("the history is malformed: {finding}")));
        return vec![Judged { checker: "lint".into(), verdict }];
    }
    let checkers = checkers(case, history, errors);
    let judged =
        |checker: &dyn Checker| Judged { checker: checker.name().into(), verdict: caught(|| checker.check(history)) };
    checkers.iter().map(|checker| judged(&**checker)).collect()
}

fn checkers(case: &Case, history: &History, errors: &ErrorKinds) -> Vec<Box<dyn Checker>> {
    let settled = Duration::from_millis(case.settled_ms());
    let settled_from = history.events.partition_point(|event| event.time < settled) as u64;
    case.checkers(Promise { level: case.promised().level, settled_from }, errors)
}

/// Runs the checkers that found a violation again, and returns their typed findings. [`Results`] does not store them.
pub fn findings(case: &Case, recording: &Recording, results: &Results) -> Vec<Finding> {
    let (history, mut findings) = (&recording.history, Vec::new());
    for checker in checkers(case, history, &recording.contents.annotations.errors) {
        if results.evidence().any(|(name, _)| name == checker.name()) {
            caught(|| checker.check_with_findings(history, &mut findings));
        }
    }
    findings
}

/// The exit code of a harness that failed itself.
pub const HARNESS_FAILED: u8 = 70;

/// The worst of several exit codes: the harness's own, then invalid, liveness, unknown or vacuous, valid.
pub fn worst(codes: impl Iterator<Item = u8>) -> u8 {
    const ORDER: [u8; 5] = [0, 2, 3, 1, HARNESS_FAILED];
    codes.max_by_key(|code| ORDER.iter().position(|known| known == code)).unwrap_or(0)
}

/// What one verdict alone comes to.
pub fn overall(verdict: &Verdict) -> Overall {
    match verdict {
        Verdict::Valid { vacuous: None } => Overall::Valid,
        Verdict::Valid { vacuous: Some(_) } => Overall::Vacuous,
        Verdict::Unknown(_) => Overall::Unknown,
        Verdict::Invalid(_) => Overall::Invalid,
    }
}

/// Why a run says nothing about a foreign server: it never did anything for a client, so that nobody knows whether it was set up right.
fn unusable(case: &Case, recording: &Recording) -> Option<String> {
    let answers = recording.history.events.iter().any(|event| event.kind == Kind::Ok);
    let last = recording.stuck.last().filter(|_| case.settings().may_be_misconfigured && !answers)?;
    Some(format!(
        "no request succeeded. The last request to {} failed: {}. Look for errors in log.txt, then check the \
         requests, `startup_timeout` and `request_timeout` in the config file",
        last.node,
        last.reason.trim_end()
    ))
}

/// A pass is empty if a checker had nothing to refute, or if faults were promised and none hit anything.
fn vacuous(verdicts: &[Judged], effects: &[Effect]) -> Option<String> {
    let empty = verdicts.iter().find_map(|judged| match &judged.verdict {
        Verdict::Valid { vacuous: Some(reason) } => Some(format!("{}: {reason}", judged.checker)),
        _ => None,
    });
    let missed = !effects.is_empty() && !effects.iter().any(Effect::is_effective);
    empty.or_else(|| missed.then(|| "none of the planned faults affected a message or an operation".to_owned()))
}

/// A panic is a finding. A run that was cut off without one, because it did not come to its end, decides nothing.
fn ended_early(panicked: &Panicked) -> Verdict {
    if panicked.end == EarlyEnd::CutOff {
        return Verdict::Unknown(Cause::Undecided(format!("the run was aborted: {}", panicked.message)));
    }
    if let EarlyEnd::Excess(excess) = &panicked.end {
        let summary = format!("a limit was exceeded: {excess}");
        return Verdict::Invalid(vec![Evidence { anomaly: "panic".into(), summary, ..Evidence::default() }]);
    }
    Verdict::Invalid(vec![Evidence {
        anomaly: "panic".into(),
        summary: format!("node code panicked: {}", panicked.message),
        steps: vec![format!("The panic occurred at {}. The backtrace is in log.txt.", panicked.location)],
        ..Evidence::default()
    }])
}

#[cfg(test)]
mod tests {
    use super::{EarlyEnd, Overall, Panicked, ended_early, worst};

    #[test]
    fn each_exit_code_has_one_label_and_stored_values_are_unchanged() {
        for (overall, label, stored, exit_code) in [
            (Overall::Valid, "valid", "valid", 0),
            (Overall::Invalid, "invalid", "invalid", 1),
            (Overall::Vacuous, "inconclusive", "vacuous", 2),
            (Overall::Unknown, "inconclusive", "unknown", 2),
            (Overall::Liveness, "failed to recover", "liveness", 3),
        ] {
            assert_eq!((overall.label(), overall.word(), overall.exit_code()), (label, stored, exit_code));
            assert_eq!(serde_json::to_value(overall).unwrap(), stored);
        }
    }

    #[test]
    fn a_panic_is_a_finding_and_a_run_that_was_cut_off_is_undecided() {
        let ended = |end: EarlyEnd| {
            ended_early(&Panicked { message: "why".into(), location: "where".into(), backtrace: String::new(), end })
        };
        assert!(ended(EarlyEnd::Panic).is_invalid());
        assert!(matches!(ended(EarlyEnd::CutOff), netsplit_checker::Verdict::Unknown(_)));
    }

    #[test]
    fn the_worst_exit_code_is_the_harness_s_then_invalid_then_liveness_then_unknown() {
        assert_eq!(worst([0, 2, 3, 1, 70].into_iter()), 70);
        assert_eq!(worst([0, 2, 3, 1].into_iter()), 1);
        assert_eq!(worst([0, 2, 3].into_iter()), 3);
        assert_eq!(worst([0, 2].into_iter()), 2);
        assert_eq!(worst([].into_iter()), 0);
    }
}
