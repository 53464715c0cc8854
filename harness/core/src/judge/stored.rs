//! Judges a stored history as its run was judged.
//!
//! The history file of ping-pong or a link shortener ends with a *label*. This event records the design's guarantees and
//! when the final reads began, so that a copy of the file can be judged without its capsule and without the design's code.

use std::borrow::Cow;
use std::time::Duration;

use netsplit_checker::{Actor, Checker, Event, History, Kind, Value};
use netsplit_runtime::system::{Claim, Level, Offer, System};
use serde::{Deserialize, Serialize};

use super::assessment::{Assessment, Assessor};
use super::availability::find_missing_writes;
use super::contract::Contract;
use super::precedence::{self, Detection, Judgment};
use super::{CheckerResult, Overall, Results, Run, sources};
use crate::model::Model;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::plan::default_mix::is_ping_pong_or_shortener;
use crate::recording::error_kinds::ErrorKinds;
use crate::registry::Registry;
use crate::system_name::{
    split_model, {self},
};

/// The actor of the last event of a stored history, which holds the [`Label`].
pub const LABEL_ACTOR: &str = "netsplit";
const LABEL_EVENT: &str = "label";

/// The facts about a run that its operations do not show.
#[derive(Serialize, Deserialize)]
pub struct Label {
    /// The name of the system, with any model that the user chose.
    system: String,
    workload: String,
    /// The model that applies if the user chose none. A preset is checked for more than its contract.
    checked_level: Level,
    contract: Contract,
    start_ms: u32,
    final_reads_ms: u32,
    /// The reason why a pass was inconclusive.
    inconclusive: Option<String>,
}

impl Label {
    /// Returns the history of a run as it is stored.
    pub fn attach<'h>(
        history: &'h History,
        case: &Case,
        results: &Results,
        assessment: &Assessment,
    ) -> Cow<'h, History> {
        if !is_ping_pong_or_shortener(case.system) {
            return Cow::Borrowed(history);
        }

        let contract = &assessment.contract;
        let implied_model = case.registry.implied_model(case.system);
        let chosen_model = case.model.filter(|model| Some(*model) != implied_model);
        let label = Label {
            system: system_name::with_model(&case.plan.system, chosen_model),
            workload: case.plan.workload.clone(),
            checked_level: if chosen_model.is_some() { case.claimed_level() } else { case.checked_level() },
            contract: contract.clone(),
            start_ms: u32::try_from(case.start_ms).unwrap_or(u32::MAX),
            final_reads_ms: u32::try_from(case.settled_ms()).unwrap_or(u32::MAX),
            inconclusive: results.vacuous.clone().filter(|_| contract.unconfirmable.is_none()),
        };

        let time = history.events().next_back().map_or_default(|event| event.time);
        let mut history = history.clone();
        history.push(Event {
            index: history.len() as u64,
            time,
            value: &Value::text(serde_json::to_string(&label).expect("a label is plain data")),
            ..Event::new(Actor::Other(LABEL_ACTOR), Kind::Info, LABEL_EVENT)
        });
        Cow::Owned(history)
    }

    /// Returns the label of a stored history, if it has one.
    pub fn read(history: &History) -> Option<Label> {
        let event = history.events().next_back().filter(|event| event.process == Actor::Other(LABEL_ACTOR))?;
        serde_json::from_str(event.value.as_text()?).ok()
    }

    /// Returns the lines of `history.jsonl` that the run recorded.
    pub fn strip(text: &str) -> &str {
        let (recorded, last_line) = text.split_at(text.trim_end().rfind('\n').map_or(0, |position| position + 1));
        let is_label =
            serde_json::from_str(last_line).is_ok_and(|event: serde_json::Value| event["process"] == LABEL_ACTOR);
        if is_label { recorded } else { text }
    }

    /// Returns a case that has the checkers and the phases of the run. Its system cannot start.
    fn stand_in(&self, registry: &Registry) -> Option<Case> {
        let workload = registry.workload(&self.workload).ok()?;
        let system = System {
            offers: [workload.needs, &[Offer::Links]].concat().leak(),
            claims: Box::leak(Box::new([Claim { level: self.checked_level, under: &["none"], weakened: false }])),
            ..System::new("the stored system", |_| unreachable!("a stored history is not run again"))
        };
        let config = Config {
            system: system.name.to_owned(),
            workload: self.workload.clone(),
            nemesis: "none".to_owned(),
            time_limit: Duration::from_secs(1),
            ..Config::default()
        };

        let registry = registry.clone().with_only_system(Box::leak(Box::new(system)));
        let mut case = Case::generate(0, &config, &registry).ok()?;
        let (variant, model) = split_model(&self.system);
        variant.clone_into(&mut case.plan.system);
        case.plan.model = model;
        case.plan.start_ms = self.start_ms.into();
        case.plan.length_ms = self.final_reads_ms.into();
        case.plan.quiet_ms = 0;
        Some(case)
    }
}

/// The run that recorded a history.
pub struct StoredRun {
    /// The case of the run, or a stand-in for it.
    pub case: Case,
    label: Option<Label>,
}

/// The verdict on a stored history.
#[non_exhaustive]
pub struct StoredVerdict {
    /// The most severe verdict.
    pub overall: Overall,
    /// The result of each checker.
    pub verdicts: Vec<CheckerResult>,
    /// The reason that a pass would be inconclusive, if any.
    pub vacuous: Option<String>,
    /// What the verdict means.
    pub assessment: Assessment,
}

impl StoredRun {
    /// Describes the run from the `case` in its capsule, or else from its label. Returns `None` if neither is usable, or
    /// if the workload cannot test `model`.
    pub fn new(case: Option<Case>, label: Option<Label>, model: Option<Model>, registry: &Registry) -> Option<Self> {
        let mut case = case.or_else(|| label.as_ref()?.stand_in(registry))?;
        if let Some(model) = model {
            if !model.is_refutable_by(case.workload) {
                return None;
            }
            case = case.with_model(model);
        }

        Some(StoredRun { case, label })
    }

    /// Checks `history`, after `configure` has adjusted the checkers.
    pub fn judge(&self, history: &History, configure: impl FnOnce(&mut [Box<dyn Checker>])) -> StoredVerdict {
        let errors = ErrorKinds::new();
        let mut run = Run::of_history(&self.case, history, &errors);
        if let Some(Label { contract, inconclusive, .. }) = &self.label {
            let Contract { level, basis, uncovered_faults, loss_reasons, surviving_writes, .. } = contract.clone();
            run.contract = Contract { level, basis, uncovered_faults, loss_reasons, surviving_writes, ..run.contract };
            run.shortfall = inconclusive.clone().or_else(|| find_missing_writes(&run));
        }

        let mut checks = run.checks_of(run.contract.model);
        configure(&mut checks.checkers);

        let findings = run.check_with(&checks).into_iter().map(Detection::Result);
        let Judgment { overall, verdicts, vacuous, .. } =
            precedence::combine(findings.chain(sources::missing_evidence(&run)));

        let assessment = Assessor::new(&run, &verdicts, overall).assess();
        StoredVerdict { overall, verdicts, vacuous, assessment }
    }
}
