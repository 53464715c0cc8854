//! Defines the chapters and sections of a report, and their order.

use super::document::{Block, Chapter, Section};
use super::story::ReportContext;
use super::{
    agreement, availability, clocks, counterexample, fault_analysis, frequency, glossary, headline, latency, mechanism,
    model, rates, run_setup, statistics,
};

/// Returns all chapters that follow the summary. Only the first chapter and the chapter with the replay command start
/// unfolded.
pub(super) fn chapters(story: &ReportContext<'_>) -> Vec<Chapter> {
    let verdicts = Section::new("verdicts", "Checker results", vec![Block::List(headline::verdict_reasons(story))]);
    let charts = Section::new("overview", "Charts of the whole run", chart_blocks(story));
    let mut steps = counterexample::sections(story);
    let (mut chapters, mut details) = (Vec::new(), Vec::new());
    if let Some((_, evidence)) = story.counterexample() {
        // Without operations there is no timeline, so the explanation takes its place.
        let visible_count = if evidence.operations.is_empty() { steps.len().min(2) } else { 1 };
        let visible_count = steps.iter().take(visible_count).take_while(|section| section.id != "others").count();
        let visible_sections: Vec<Section> = steps.drain(..visible_count).collect();
        chapters.push(Chapter::open("what", "What happened", visible_sections));
        chapters.push(Chapter::folded("steps", "Step by step", steps));
        details.extend([verdicts, charts.folded()]);
    } else {
        chapters.push(Chapter::open("what", "What happened", vec![verdicts, charts]));
    }
    let experiments = fault_analysis::blocks(story).map(|blocks| Section::new("why", "Which faults matter", blocks));
    let background = [experiments, mechanism::section(story), model::section(story)];
    let title = if story.has_violation() { "Cause and fix" } else { "Design and guarantee" };
    chapters.push(Chapter::folded("cause", title, background.into_iter().flatten().collect()));
    let replay = vec![Section::new("replay", "Replay", replay_blocks(story)), frequency::section(story)];
    chapters.push(Chapter::open("reproduce", "Reproduce this run", replay));
    let limitation_notes = glossary::limitations(story.case.settings().uses_engine);
    let setup = Section::new("tried", "Test setup and faults", run_setup::blocks(story));
    details.extend([
        Section::new("numbers", "Statistics", statistics::blocks(story)),
        if story.counterexample().is_some() { setup.folded() } else { setup },
        Section::new("blind", "Limitations of this test", vec![Block::List(limitation_notes)]).folded(),
        Section::new("words", "Glossary", glossary::blocks(&story.case.registry)).folded(),
    ]);
    chapters.push(Chapter::folded("details", "Statistics, setup and glossary", details));
    chapters.retain(|chapter| !chapter.sections.is_empty());
    chapters
}

fn replay_blocks(story: &ReportContext<'_>) -> Vec<Block> {
    if let Some(reason) = story.case.settings().no_replay_reason {
        return vec![Block::Text(format!("This run cannot be replayed: {reason}."))];
    }
    vec![
        Block::Text("This command replays the run exactly:".to_owned()),
        Block::Command(story.replay_command.to_owned()),
        Block::Note(format!("Digest (SHA-256 of the history and the message log): {}", story.results.digest)),
    ]
}

fn chart_blocks(story: &ReportContext<'_>) -> Vec<Block> {
    let figures = [
        rates::blocks(story),
        latency::blocks(story),
        availability::blocks(story),
        clocks::blocks(story),
        agreement::blocks(story),
    ];
    figures.into_iter().flatten().collect()
}
