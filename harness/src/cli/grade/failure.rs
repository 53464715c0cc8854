//! Explains the first failure. Each part has a line limit, so that the whole output of `grade` fits in 30 lines.

use std::path::Path;

use netsplit_campaign::exercises::{StageResult, StageScenario, StageStatus};
use netsplit_core::pipeline::Trial;
use netsplit_core::report::Report;
use textwrap::{Options, WordSplitter, wrap};

use super::exception;
use crate::cli::explain;
use crate::cli::output::{self, print_important};

/// The line width if the output is not a terminal.
const DEFAULT_COLUMNS: usize = 120;

/// The number of lines that the parts of the report's summary share.
const SUMMARY_LINES: usize = 11;

/// The parts of the report's summary to print, and the maximum number of lines of each.
const SUMMARY_PARTS: [(&str, usize); 5] =
    [("Exception", 2), ("Observed", 4), ("Error", 2), ("Cause", 6), ("Expected", 2)];

/// A longer word, such as the URL of a torn write, is shortened.
const MAX_WORD_CHARS: usize = 100;

/// Prints the cause of a failure, the rule to reread, and the path of the report. `trial` is the failed run, if any.
pub(super) fn print(result: &StageResult, trial: Option<&Trial>, config: &Path, stage_dir: &Path) {
    let stage = result.stage.name;
    print_important(&format!("\nThe first failure, in the stage {stage}:"));

    if let Some(trial) = trial {
        let report = Report::new(trial);
        let mut summary = report.summary();
        // A paragraph needs fewer lines than the numbered steps.
        summary.retain(|(label, _)| *label != "Cause");
        summary.extend(report.cause().map(|cause| ("Cause", cause)));
        let exception = exception::describe(&trial.recording.log, &exception::list_project_files(config));
        summary.extend(exception.map(|exception| ("Exception", exception)));

        let mut lines_left = SUMMARY_LINES;
        for (label, max_lines) in SUMMARY_PARTS {
            if let Some((_, text)) = summary.iter().find(|(name, _)| *name == label) {
                lines_left -= print_clipped(label, text, max_lines.min(lines_left));
            }
        }
    } else if let StageStatus::Failed(reason) = &result.status {
        print_clipped("Cause", reason, SUMMARY_LINES);
    }

    let passage = match result.scenario {
        Some(StageScenario { rule, .. }) => format!("the rule \"{}\" under the stage {}", rule.title, rule.stage),
        None => format!("the stage {stage}"),
    };
    print_clipped("Reread", &format!("README.md, {passage}"), 1);

    if let Some((run_dir, trial)) = result.run_dir.as_ref().zip(trial) {
        let dir = stage_dir.join(run_dir);
        explain::emit_report(&dir, trial);
        print_important(&format!("Report    {}", dir.join("report.html").display()));
    }
}

/// Prints at most `max_lines` lines of a labeled text, and returns their number.
pub(super) fn print_clipped(label: &str, text: &str, max_lines: usize) -> usize {
    let lines = clip(label, text, output::terminal_width().unwrap_or(DEFAULT_COLUMNS), max_lines);
    for line in &lines {
        print_important(line);
    }
    lines.len()
}

fn clip(label: &str, text: &str, columns: usize, max_lines: usize) -> Vec<String> {
    let shorten = |word: &str| netsplit_core::text::truncate(word, MAX_WORD_CHARS);
    let text = text.split_whitespace().map(shorten).collect::<Vec<_>>().join(" ");

    let label = format!("{label:<10}");
    let indent = " ".repeat(label.len());
    let options = Options::new(columns.saturating_sub(1))
        .initial_indent(&label)
        .subsequent_indent(&indent)
        .word_splitter(WordSplitter::NoHyphenation);
    let mut lines: Vec<String> = wrap(&text, options).into_iter().map(String::from).collect();

    if lines.len() > max_lines {
        lines.truncate(max_lines);
        if let Some(last_line) = lines.last_mut() {
            last_line.push('…');
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_beyond_the_line_limit_is_clipped() {
        let clip_to = |max_lines| clip("Cause", "first\nsecond", 18, max_lines);

        assert_eq!(clip_to(2), ["Cause     first", "          second"]);
        assert_eq!(clip_to(1), ["Cause     first…"]);
        assert_eq!(clip_to(0), [""; 0]);
    }
}
