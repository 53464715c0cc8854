//! A lesson's runs, done and described: what a page needs of each.

use serde::Serialize;

use super::lesson::{Answers, Difference, Lesson, Question, Take};
use super::playback::Playback;
use crate::capsule::Capsule;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::story::Story;
use crate::report::{Report, words};

/// What can be answered to a question, as the run has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Choice {
    pub(super) text: String,
    pub(super) reply: String,
    pub(super) is_right: bool,
    /// The reply without the grade.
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

/// A question where it stands.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Asked {
    /// The place of the event after which it stands.
    pub(super) event: usize,
    pub(super) asks: &'static str,
    pub(super) choices: Vec<Choice>,
    pub(super) then: &'static str,
    /// Whether the picture would give the answer away.
    pub(super) covers: bool,
}

/// A run of a lesson that was done.
pub(super) struct Done {
    pub(super) take: &'static Take,
    pub(super) capsule: Capsule,
    pub(super) playback: Playback,
    /// What is said beside each event.
    pub(super) notes: Vec<Option<&'static str>>,
    pub(super) questions: Vec<Asked>,
}

impl Done {
    /// Runs it. What the lesson says of it has to be in the run: an `Err` names what is not.
    pub(super) fn of(lesson: &Lesson, take: &'static Take, registry: &Registry) -> Result<Done, String> {
        let wrong = |what: String| format!("lesson {}, run {}: {what}", lesson.name, take.name);
        let plan: Plan = serde_json::from_str(lesson.plan).map_err(|error| wrong(error.to_string()))?;
        let case = Case::of(changed(plan, &take.difference), registry).map_err(|error| wrong(error.to_string()))?;
        let Trial { case, recording, results } = Trial::of(case).map_err(|error| wrong(error.to_string()))?;
        let report = Report { case: &case, recording: &recording, results: &results, replay: "", frequency: None };
        let playback = Playback::of(lesson, &Story::of(&report));
        let position_of =
            |from: usize, says: &str| (from..playback.events.len()).find(|at| playback.events[*at].says == says);
        let missing = |says: &str| {
            let there: Vec<&str> = playback.events.iter().map(|event| event.says.as_str()).collect();
            wrong(format!("the run has no event `{says}`. Its events are:\n  {}", there.join("\n  ")))
        };
        let mut notes = vec![None; playback.events.len()];
        let mut from = 0;
        for (says, note) in take.notes {
            let at = position_of(from, says).ok_or_else(|| missing(says))?;
            notes[at] = Some(*note);
            from = at + 1;
        }
        let asked = |question: &'static Question| {
            let event = position_of(0, question.after).ok_or_else(|| missing(question.after))?;
            let choices = choices(lesson, &playback, event, &question.answers).map_err(wrong)?;
            let covers = matches!(question.answers, Answers::Holder(_));
            Ok(Asked { event, asks: question.asks, choices, then: question.then, covers })
        };
        let questions = take.questions.iter().map(asked).collect::<Result<Vec<Asked>, String>>()?;
        Ok(Done { take, capsule: Capsule::of(&case, &results, None), playback, notes, questions })
    }
}

fn changed(mut plan: Plan, difference: &Difference) -> Plan {
    match difference {
        Difference::None => {}
        Difference::WithoutFault => plan.schedule.clear(),
        Difference::FaultLasts(ms) => plan.schedule.iter_mut().for_each(|step| step.lasts_ms = *ms),
        Difference::LastAsksAt(ms) => plan.scripts[0].last_mut().into_iter().for_each(|last| last.at_ms = *ms),
        Difference::System(system) => (*system).clone_into(&mut plan.system),
    }
    plan
}

fn choices(lesson: &Lesson, playback: &Playback, event: usize, answers: &Answers) -> Result<Vec<Choice>, String> {
    match answers {
        Answers::Holder(value) => Ok(holders(lesson, playback, event, value)),
        Answers::NextRead => next_read(lesson, playback, event),
        Answers::Said(said) => {
            let choice = |(at, (text, reply)): (usize, &(&str, &str))| Choice::new(text, at == 0, reply);
            let mut choices: Vec<Choice> = said.iter().enumerate().map(choice).collect();
            choices.sort_by(|one, other| one.text.cmp(&other.text));
            Ok(choices)
        }
    }
}

/// Each node, with what it stores at that moment.
fn holders(lesson: &Lesson, playback: &Playback, event: usize, value: &str) -> Vec<Choice> {
    let at = playback.events[event].at;
    let nodes = playback.hosts.iter().map(|(name, _)| name).filter(|name| !lesson.clients.contains(&name.as_str()));
    let has = |name: &str| playback.view(name, at).holds.iter().any(|held| lesson.values[held.value] == value);
    let all: Vec<&String> = nodes.clone().filter(|name| has(name)).collect();
    let alone = match all.as_slice() {
        [] => format!("No node stores {value}."),
        [one] => format!("Only {one} stores {value}."),
        all => format!("{} store {value}.", words::listed(all)),
    };
    let choice = |name: &String| {
        let held = lesson.in_words(&playback.view(name, at).holds);
        let explanation = if has(name) { alone.clone() } else { format!("{name} stores {held}. {alone}") };
        Choice::new(name, has(name), &explanation)
    };
    let nobody = Choice::new("none of them", all.is_empty(), &alone);
    nodes.map(choice).chain([nobody]).collect()
}

/// Each value, with what the next read is answered.
fn next_read(lesson: &Lesson, playback: &Playback, event: usize) -> Result<Vec<Choice>, String> {
    let answer = playback.events[event..].iter().find(|event| event.read.is_some());
    let answer = answer.ok_or("no read completes after the question")?;
    let choice = |text: &str, values: &[usize]| Choice::new(text, answer.read.as_deref() == Some(values), &answer.says);
    let mut choices: Vec<Choice> = lesson.values.iter().enumerate().map(|(at, value)| choice(value, &[at])).collect();
    if let [_] = lesson.values {
        choices.push(choice("nothing", &[]));
    }
    Ok(choices)
}
