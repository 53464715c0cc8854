//! The chapters and sections of a report, in order.

use super::document::{Block, Chapter, Section};
use super::story::Story;
use super::{
    agreement, availability, clocks, frequency, glossary, headline, latency, mechanism, model, numbers, rates, tried,
    why, witness,
};

/// Returns everything below the summary. Only the first chapter and the replay command are unfolded.
pub(super) fn chapters(story: &Story<'_>) -> Vec<Chapter> {
    let verdicts = Section::new("verdicts", "Checker results", vec![Block::List(headline::because(story))]);
    let charts = Section::new("overview", "Charts of the whole run", over_time(story));
    let mut steps = witness::sections(story);
    let (mut chapters, mut details) = (Vec::new(), Vec::new());
    if let Some((_, evidence)) = story.witness() {
        // Without operations there is no timeline, so the explanation takes its place.
        let shown = if evidence.operations.is_empty() { steps.len().min(2) } else { 1 };
        let shown = steps.iter().take(shown).take_while(|section| section.id != "others").count();
        let first: Vec<Section> = steps.drain(..shown).collect();
        chapters.push(Chapter::open("what", "What happened", first));
        chapters.push(Chapter::folded("steps", "Step by step", steps));
        details.extend([verdicts, charts.folded()]);
    } else {
        chapters.push(Chapter::open("what", "What happened", vec![verdicts, charts]));
    }
    let experiments = why::blocks(story).map(|blocks| Section::new("why", "Which faults matter", blocks));
    let background = [experiments, mechanism::section(story), model::section(story)];
    let title = if story.is_broken() { "Cause and fix" } else { "Design and guarantee" };
    chapters.push(Chapter::folded("cause", title, background.into_iter().flatten().collect()));
    let replay = vec![Section::new("replay", "Replay", again(story)), frequency::section(story)];
    chapters.push(Chapter::open("reproduce", "Reproduce this run", replay));
    let limits = glossary::blind(story.case.settings().uses_engine);
    let setup = Section::new("tried", "Test setup and faults", tried::blocks(story));
    details.extend([
        Section::new("numbers", "Statistics", numbers::blocks(story)),
        if story.witness().is_some() { setup.folded() } else { setup },
        Section::new("blind", "Limitations of this test", vec![Block::List(limits)]).folded(),
        Section::new("words", "Glossary", glossary::blocks(&story.case.registry)).folded(),
    ]);
    chapters.push(Chapter::folded("details", "Statistics, setup and glossary", details));
    chapters.retain(|chapter| !chapter.sections.is_empty());
    chapters
}

fn again(story: &Story<'_>) -> Vec<Block> {
    if let Some(reason) = story.case.settings().no_replay_reason {
        return vec![Block::Text(format!("This run cannot be replayed: {reason}."))];
    }
    vec![
        Block::Text("This command replays the run exactly:".to_owned()),
        Block::Command(story.replay.to_owned()),
        Block::Note(format!("Digest (SHA-256 of the history and the message log): {}", story.results.digest)),
    ]
}

fn over_time(story: &Story<'_>) -> Vec<Block> {
    let figures = [
        rates::blocks(story),
        latency::blocks(story),
        availability::blocks(story),
        clocks::blocks(story),
        agreement::blocks(story),
    ];
    figures.into_iter().flatten().collect()
}
