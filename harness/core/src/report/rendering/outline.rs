//! Defines the chapters and sections of a report, and their order.

use super::document::{Block, Chapter, Section};
use super::figures::{availability, clocks, convergence_chart, latency, rates};
use super::sections::counterexample::TimelinePosition;
use super::sections::{counterexample, experiments, frequency, glossary, mechanism, model, run_setup, statistics};
use crate::report::facts::context::ReportContext;
use crate::report::sentences::headline;
use crate::rerun_command::Launcher;

/// Returns all chapters that follow the summary. Only the first chapter and the chapter with the replay command are
/// initially expanded.
pub(crate) fn chapters(context: &ReportContext<'_>, timeline_position: TimelinePosition) -> Vec<Chapter> {
    let verdicts_section = verdicts_section(context);
    let rule_sections = context.case.deployment.sections(context);
    let charts = [
        Some(rates::subsection(context)),
        latency::subsection(context),
        availability::subsection(context),
        clocks::subsection(context),
        convergence_chart::subsection(context),
    ];
    let charts_section = Section::new("overview", "Charts of the whole run", charts.into_iter().flatten().collect());
    let mut counterexample_sections = counterexample::sections(context, timeline_position);
    let (mut chapters, mut detail_sections) = (Vec::new(), Vec::new());
    if let Some((_, evidence)) = context.counterexample() {
        // Without operations there is no timeline, so the explanation takes its place.
        let visible_count = if evidence.operations.is_empty() { counterexample_sections.len().min(2) } else { 1 };
        let visible_count =
            counterexample_sections.iter().take(visible_count).take_while(|section| section.id != "others").count();
        let mut visible_sections: Vec<Section> = counterexample_sections.drain(..visible_count).collect();
        visible_sections.extend(context.broken_rule().and_then(|rule| rule.requests_section()));
        chapters.push(Chapter::expanded("what", "What happened", visible_sections));
        chapters.push(Chapter::collapsed("steps", "Step by step", counterexample_sections));
        detail_sections.extend(rule_sections);
        detail_sections.extend([verdicts_section, charts_section.collapsed()]);
    } else {
        let sections = [verdicts_section].into_iter().chain(rule_sections).chain([charts_section]);
        chapters.push(Chapter::expanded("what", "What happened", sections.collect()));
    }
    let experiments_section =
        experiments::blocks(context).map(|blocks| Section::new("why", "Which faults matter", blocks));
    let cause_sections = [experiments_section, mechanism::section(context), model::section(context)];
    let title = if context.has_violation() { "Cause and fix" } else { "Design and guarantee" };
    chapters.push(Chapter::collapsed("cause", title, cause_sections.into_iter().flatten().collect()));
    let replay_sections = vec![Section::new("replay", "Replay", replay_blocks(context)), frequency::section(context)];
    chapters.push(Chapter::expanded("reproduce", "Reproduce this run", replay_sections));
    let limitation_notes = glossary::limitations(context.case.deployment.limitations());
    let setup_section = Section::new("tried", "Test setup and faults", run_setup::blocks(context));
    detail_sections.extend([
        Section::new("numbers", "Statistics", statistics::blocks(context)),
        if context.counterexample().is_some() { setup_section.collapsed() } else { setup_section },
        Section::new("blind", "Limitations of this test", vec![Block::List(limitation_notes)]).collapsed(),
        Section::new("words", "Glossary", glossary::blocks(&context.case.registry)).collapsed(),
    ]);
    chapters.push(Chapter::collapsed("details", "Statistics, setup and glossary", detail_sections));
    chapters.retain(|chapter| !chapter.sections.is_empty());
    chapters
}

/// Returns the few sections that `report.md` has. The remaining sections are only on the page.
pub(super) fn main_sections(context: &ReportContext<'_>) -> Vec<Section> {
    if context.counterexample().is_none() {
        let rules = context.case.deployment.sections(context).into_iter().filter(|section| section.id == "rules");
        return std::iter::once(verdicts_section(context)).chain(rules).collect();
    }

    let mut sections = counterexample::main_sections(context);
    sections.extend(context.broken_rule().and_then(|rule| rule.requests_section()));
    sections
}

fn verdicts_section(context: &ReportContext<'_>) -> Section {
    Section::new("verdicts", "Checker results", vec![Block::List(headline::verdict_reasons(context))])
}

pub(super) fn replay_blocks(context: &ReportContext<'_>) -> Vec<Block> {
    if let Some(reason) = context.case.settings().no_replay_reason {
        return vec![Block::Text(format!("This run cannot be replayed: {reason}."))];
    }
    let mut blocks = Vec::from(Block::command("This command replays the run exactly:", context.replay_command));
    blocks
        .push(Block::Note(format!("Digest (SHA-256 of the history and the message log): {}", context.results.digest)));
    // A replay inside a `#[test]` function accepts no flags.
    let accepts_flags = matches!(Launcher::for_system(context.case.system.name), Launcher::Program(_));
    if accepts_flags
        && context.has_violation()
        && !context.replay_command.is_empty()
        && let Some(flags) = context.case.deployment.inspection_flags(context)
    {
        let command = format!("{} {flags}", context.replay_command);
        blocks.extend(Block::command(
            "This command stops the replay at the violation, so that you can inspect it:",
            command,
        ));
    }
    if let Some(capsule) = context.playground_capsule
        && context.case.fits_playground()
    {
        let command = format!("netsplit playground {}", capsule.display());
        blocks
            .extend(Block::command("This command opens the run in a browser, where you can remove a fault:", command));
    }
    blocks
}
