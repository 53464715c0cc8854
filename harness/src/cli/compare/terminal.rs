//! Prints the results of a comparison. The conclusions come last, where they stay on the screen.

use netsplit_compare::measure::{Profile, Settings};
use netsplit_compare::side_by_side::{self, Conclusions, ListedAnomaly, Summary, describe_change, describe_finding};
use netsplit_compare::study::{self, Decision, Status};

use crate::cli::{print_important, print_info};

/// The width of the table and of the text around it.
const COLUMNS: usize = 80;

pub(super) fn print_results(profiles: &[Profile], settings: &Settings, conclusions: &Conclusions<'_>) {
    print_info(&format!("{}\n", wrap("", &side_by_side::title(profiles, settings))));
    let summary = side_by_side::summary(profiles);
    print_summary(&summary);
    for (heading, summary) in side_by_side::region_summaries(profiles) {
        print_important(&format!("\n{heading}"));
        print_summary(&summary);
    }
    for paragraphs in [side_by_side::notes(profiles, settings), side_by_side::trade_offs(profiles)] {
        print_info("");
        for paragraph in paragraphs {
            print_wrapped("", &paragraph);
        }
    }
    if !conclusions.anomalies.is_empty() {
        print_info("\nAnomalies, and the commands that show them:");
    }
    for ListedAnomaly { description, command, .. } in conclusions.anomalies {
        print_important(&format!("  {description}"));
        print_important(&format!("    {command}"));
    }
    if let Some(changes) = conclusions.changes {
        print_info("");
        print_wrapped("", &changes.sentences.join(" "));
        changes.list.iter().for_each(|change| print_wrapped("  ", &describe_change(change)));
    }
    if !conclusions.decisions.is_empty() {
        print_decisions(conclusions.decisions);
    }
}

fn print_summary(summary: &Summary) {
    let text = if summary.has_many_systems() { summary.to_terminal_rows() } else { summary.to_terminal_text() };
    text.lines().for_each(print_important);
}

fn print_decisions(decisions: &[Decision]) {
    print_info("\nRequirements:");
    for Decision { system, status, findings, .. } in decisions {
        print_important(&format!("  {system}{}", if *status == Status::Met { " meets all requirements" } else { "" }));
        for finding in findings {
            print_wrapped("    ", &describe_finding(finding));
        }
    }
    print_info("");
    print_wrapped("", &study::summarize(decisions));
}

fn print_wrapped(indent: &str, text: &str) {
    wrap(indent, text).lines().for_each(print_important);
}

fn wrap(indent: &str, text: &str) -> String {
    let hanging_indent = format!("{indent}  ");
    let options = textwrap::Options::new(COLUMNS).initial_indent(indent).subsequent_indent(&hanging_indent);
    textwrap::fill(text, options.break_words(false).word_splitter(textwrap::WordSplitter::NoHyphenation))
}
