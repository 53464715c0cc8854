//! Prints the results of a comparison. The result fits on one screen, and comes before any details.

use netsplit_compare::inputs::ComparisonSettings;
use netsplit_compare::side_by_side::{self, Conclusions, ListedAnomaly, Summary, describe_change};
use netsplit_compare::study::{self, Decision};
use netsplit_compare::table::{Profile, Scorecard};
use netsplit_core::judge::assessment::CrossChecks;
use netsplit_core::report::assessment_text::describe_cross_checks;

use crate::cli::output::{print_important_verbatim, terminal_width};
use crate::cli::{print_important, print_info, wrap};

/// The width of the table and of the text around it.
const COLUMNS: usize = 80;

/// Prints the decision of a study, or else the table. Neither needs the examples, which take time to shrink.
pub(super) fn print_result(
    profiles: &[Profile],
    settings: &ComparisonSettings,
    decisions: &[Decision],
    is_detailed: bool,
) {
    let cards: Vec<Scorecard> = profiles.iter().map(Scorecard::new).collect();
    if !decisions.is_empty() {
        print_section(&side_by_side::grid_title(&cards, settings), &side_by_side::grid(&cards, decisions));
        print_paragraphs(&study::recommend(&cards, decisions));
        if is_detailed {
            print_info("");
        }
    }

    if is_detailed || decisions.is_empty() {
        print_section(&side_by_side::title(profiles, &cards, settings), &side_by_side::overview(&cards));
        print_paragraphs(&side_by_side::remarks(&cards));
    }
    for warning in side_by_side::warnings(profiles) {
        print_wrapped("", &format!("Warning: {warning}"));
    }
}

/// Prints the explanations, the changes and the details, which follow the result.
pub(super) fn print_rest(
    profiles: &[Profile],
    settings: &ComparisonSettings,
    conclusions: &Conclusions<'_>,
    is_detailed: bool,
) {
    let Conclusions { cards, anomalies, changes, .. } = *conclusions;
    print_paragraphs(&side_by_side::explanations(conclusions, settings));
    print_cross_checks(profiles);

    if let Some(changes) = changes {
        print_info("");
        print_wrapped("", &changes.sentences.join(" "));
        changes.list.iter().for_each(|change| print_wrapped("  ", &describe_change(change)));
    }

    if is_detailed {
        print_info("");
        print_section("Situations (latencies are p50 / p99)", &side_by_side::situations(cards));
        print_details(profiles, cards, settings, anomalies);
    }
}

fn print_cross_checks(profiles: &[Profile]) {
    let mut total = CrossChecks::default();
    for profile in profiles {
        total.add(profile.cross_checks());
    }

    if let Some(text) = describe_cross_checks(total, total.agreed + total.reached_bound) {
        print_wrapped("", &format!("Cross-check of linearizability: {text}."));
    }
}

fn print_details(
    profiles: &[Profile],
    cards: &[Scorecard],
    settings: &ComparisonSettings,
    anomalies: &[ListedAnomaly],
) {
    print_section("All figures", &side_by_side::summary(profiles, cards));
    for (heading, summary) in side_by_side::region_summaries(cards) {
        print_section(&heading, &summary);
    }
    print_paragraphs(&side_by_side::notes(profiles, settings));
    if !anomalies.is_empty() {
        print_info("\nAnomalies, and the commands that show them:");
    }
    for ListedAnomaly { description, command, .. } in anomalies {
        print_important(&format!("  {description}"));
        print_important_verbatim(&format!("    {command}"));
    }
    print_info("");
}

fn print_section(title: &str, table: &Summary) {
    print_wrapped("", title);
    print_info("");
    table.to_terminal_text().lines().for_each(print_important_verbatim);
    print_info("");
}

fn print_paragraphs(paragraphs: &[String]) {
    for paragraph in paragraphs {
        print_wrapped("", paragraph);
    }
}

fn print_wrapped(indent: &str, text: &str) {
    let columns = terminal_width().map_or(COLUMNS, |width| width.min(COLUMNS));
    wrap::with_indent(&format!("{indent}{text}"), columns, indent.len() + 2).lines().for_each(print_important);
}
