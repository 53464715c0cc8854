//! Executes the runs of a lesson and collects the data that the page needs for each run.

use serde::Serialize;

use super::lesson::{ChoiceSource, Lesson, RunScript, Variation};
use super::playback::Playback;
use crate::capsule::Capsule;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::context::ReportContext;
use crate::report::{Report, formatting};

/// One choice of a quiz question. The run determines whether the choice is correct.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Choice {
    /// The label of the choice.
    pub(super) text: String,
    /// The feedback shown after the reader picks this choice.
    pub(super) reply: String,
    pub(super) is_right: bool,
    /// The reply without the leading "Correct." or "Incorrect."
    #[serde(skip)]
    pub(super) explanation: String,
}

impl Choice {
    /// Creates a choice whose reply states whether the choice is correct, followed by the explanation.
    fn new(text: &str, is_right: bool, explanation: &str) -> Choice {
        let reply = format!("{} {explanation}", if is_right { "Correct." } else { "Incorrect." });
        Choice { text: text.to_owned(), reply, is_right, explanation: explanation.to_owned() }
    }
}

/// A quiz question with its choices, attached to an event of the run.
#[derive(Clone, Debug, Serialize)]
pub(super) struct QuizQuestion {
    /// The index of the event after which the question is shown.
    pub(super) event: usize,
    /// The text of the question.
    pub(super) asks: &'static str,
    pub(super) choices: Vec<Choice>,
    /// The text shown after the reader has picked a choice.
    pub(super) then: &'static str,
    /// Whether the diagram must be covered because it would reveal the correct choice.
    pub(super) covers: bool,
}

/// A completed run of a lesson, with its notes and quiz questions.
pub(super) struct LessonRun {
    pub(super) scenario: &'static RunScript,
    pub(super) capsule: Capsule,
    pub(super) playback: Playback,
    /// The note for each event, if it has one, indexed like the playback's events.
    pub(super) notes: Vec<Option<&'static str>>,
    pub(super) questions: Vec<QuizQuestion>,
    /// The cause of the run's anomaly and its figure, as in a report.
    pub(super) account: Option<maud::Html>,
}

impl LessonRun {
    /// Executes the run. Returns an error if the plan cannot be run, or if a note or question refers to an event that
    /// did not occur.
    pub(super) fn execute(
        lesson: &Lesson,
        scenario: &'static RunScript,
        registry: &Registry,
    ) -> Result<LessonRun, Box<dyn std::error::Error>> {
        let plan: Plan = serde_json::from_str(lesson.plan_json)?;
        let case = Case::from_plan(apply_variation(plan, &scenario.variation), registry)?;
        let trial = Trial::run(case)?;
        let report = Report::new(&trial);
        let context = ReportContext::of_trial(&trial);
        let playback = Playback::new(lesson, &context);
        let account = report.cause_figure();
        let sentences: Vec<&str> = playback.events.iter().map(|event| event.says.as_str()).collect();
        let find_event = |search_start: usize, sentence: &str| {
            let event_index = (search_start..sentences.len()).find(|event_index| sentences[*event_index] == sentence);
            event_index.ok_or_else(|| {
                format!("the run has no event `{sentence}`. Its events are:\n  {}", sentences.join("\n  "))
            })
        };
        let mut notes = vec![None; playback.events.len()];
        let mut search_start = 0;
        for (sentence, note) in scenario.notes {
            let event_index = find_event(search_start, sentence)?;
            notes[event_index] = Some(*note);
            search_start = event_index + 1;
        }
        let mut questions = Vec::new();
        for question in scenario.questions {
            let event = find_event(0, question.after_event)?;
            questions.push(QuizQuestion {
                event,
                asks: question.prompt,
                choices: build_choices(lesson, &playback, event, &question.choice_source)?,
                then: question.follow_up,
                covers: matches!(question.choice_source, ChoiceSource::NodeStoring(_)),
            });
        }
        Ok(LessonRun {
            scenario,
            capsule: Capsule::new(&trial.case, &trial.results),
            playback,
            notes,
            questions,
            account,
        })
    }
}

/// Returns `plan` with the given change applied.
fn apply_variation(mut plan: Plan, variation: &Variation) -> Plan {
    match variation {
        Variation::None => {}
        Variation::WithoutFault => plan.schedule.clear(),
        Variation::FaultDurationMs(ms) => plan.schedule.iter_mut().for_each(|step| step.lasts_ms = *ms),
        Variation::LastRequestAtMs(ms) => {
            plan.scripts[0].last_mut().into_iter().for_each(|last_op| last_op.at_ms = *ms);
        }
        Variation::System(system) => (*system).clone_into(&mut plan.system),
    }
    plan
}

fn build_choices(
    lesson: &Lesson,
    playback: &Playback,
    event_index: usize,
    source: &ChoiceSource,
) -> Result<Vec<Choice>, String> {
    match source {
        ChoiceSource::NodeStoring(value) => Ok(node_choices(lesson, playback, event_index, value)),
        ChoiceSource::NextRead => next_read_choices(lesson, playback, event_index),
        ChoiceSource::Fixed(fixed_choices) => {
            let make_choice =
                |(index, (text, explanation)): (usize, &(&str, &str))| Choice::new(text, index == 0, explanation);
            let mut choices: Vec<Choice> = fixed_choices.iter().enumerate().map(make_choice).collect();
            choices.sort_by(|a, b| a.text.cmp(&b.text));
            Ok(choices)
        }
    }
}

/// Returns one choice per node, plus "none of them". A node is a correct choice if it stores `value` at the time of the
/// event.
fn node_choices(lesson: &Lesson, playback: &Playback, event_index: usize, value: &str) -> Vec<Choice> {
    let at_ms = playback.events[event_index].at;
    let nodes = playback.hosts.iter().map(|(name, _)| name).filter(|name| !lesson.clients.contains(&name.as_str()));
    let stores_value = |name: &str| {
        playback.view_at(name, at_ms).holds.iter().any(|stored_value| lesson.values[stored_value.value] == value)
    };
    let nodes_with_value: Vec<&String> = nodes.clone().filter(|name| stores_value(name)).collect();
    let summary = match nodes_with_value.as_slice() {
        [] => format!("No node stores {value}."),
        [only_node] => format!("Only {only_node} stores {value}."),
        nodes_with_value => format!("{} store {value}.", formatting::format_list(nodes_with_value)),
    };
    let make_choice = |name: &String| {
        let stored_text = lesson.format_values(&playback.view_at(name, at_ms).holds);
        let explanation =
            if stores_value(name) { summary.clone() } else { format!("{name} stores {stored_text}. {summary}") };
        Choice::new(name, stores_value(name), &explanation)
    };
    let none_choice = Choice::new("none of them", nodes_with_value.is_empty(), &summary);
    nodes.map(make_choice).chain([none_choice]).collect()
}

/// Returns one choice per lesson value. The correct choice is the result of the first read that completes after the
/// event.
fn next_read_choices(lesson: &Lesson, playback: &Playback, event_index: usize) -> Result<Vec<Choice>, String> {
    let read_response = playback.events[event_index..].iter().find(|event| event.read.is_some());
    let read_response = read_response.ok_or("no read completes after the question")?;
    let make_choice = |text: &str, values: &[usize]| {
        Choice::new(text, read_response.read.as_deref() == Some(values), &read_response.says)
    };
    let mut choices: Vec<Choice> =
        lesson.values.iter().enumerate().map(|(value_index, value)| make_choice(value, &[value_index])).collect();
    if let [_] = lesson.values {
        choices.push(make_choice("nothing", &[]));
    }
    Ok(choices)
}
