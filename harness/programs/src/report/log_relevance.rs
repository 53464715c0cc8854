//! Ranks log lines by relevance.
//!
//! A real server prints dozens of lines at every startup, and repeats the same error for as long as a partition lasts.
//! These lines must not crowd out an important line, such as the result of an election.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::log::Log;
use netsplit_core::report::{LogEntry, Relevance};

use super::log_format;

/// Prefixes of words that servers use to report leadership changes.
const LEADERSHIP_PREFIXES: &[&str] =
    &["elect", "failover", "leader", "master", "primary", "promot", "stepdown", "stepping"];

/// Prefixes of words that servers use to report errors or discarded data.
const ERROR_PREFIXES: &[&str] =
    &["corrupt", "discard", "err", "exception", "fail", "fatal", "lost", "panic", "rollback", "truncat", "warn", "wrn"];

/// A line loses its elevated rank after the same node has logged it this many times.
const MAX_REPEATS: usize = 3;

/// Ranks and returns the lines of `log` whose timestamp satisfies `should_include`.
pub(crate) fn ranked_lines<'l>(
    case: &Case,
    log: &'l Log,
    should_include: impl Fn(Duration) -> bool,
) -> Vec<LogEntry<'l>> {
    let workload_start = case.main_phase().start;
    let startup_lines = log.host_lines().filter(|line| line.time < workload_start);
    let startup_patterns: BTreeSet<String> =
        startup_lines.map(|line| line_pattern(&log_format::format_line(case, line.text))).collect();
    let mut occurrences: BTreeMap<(&str, String), usize> = BTreeMap::new();
    let entries = log.host_lines().filter(|line| should_include(line.time)).map(|line| {
        let text = log_format::format_line(case, line.text);
        let pattern = line_pattern(&text);
        let is_routine = startup_patterns.contains(&pattern);
        let occurrences = occurrences.entry((line.host, pattern)).or_default();
        *occurrences += 1;
        let relevance = match (*occurrences <= MAX_REPEATS, is_routine) {
            // Leadership lines are never routine, because the initial election uses the same wording as later
            // elections.
            (true, _) if has_word_with_prefix(LEADERSHIP_PREFIXES, &text) => Relevance::Leadership,
            (_, true) => Relevance::Routine,
            (true, false) if has_word_with_prefix(ERROR_PREFIXES, &text) => Relevance::Problem,
            (_, false) => Relevance::Other,
        };
        LogEntry { line, text: text.into(), relevance }
    });
    entries.collect()
}

/// Removes all words that contain a digit, so that repetitions of a line compare equal.
fn line_pattern(text: &str) -> String {
    text.split_whitespace().filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect::<Vec<_>>().join(" ")
}

fn has_word_with_prefix(prefixes: &[&str], text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic());
    words.any(|word| prefixes.iter().any(|prefix| word.starts_with(prefix)))
}

#[cfg(test)]
mod tests {
    use netsplit_core::plan::Config;
    use netsplit_core::recording::log::LogLine;
    use netsplit_core::registry::Registry;

    use super::Relevance::{Leadership, Other, Problem, Routine};
    use super::*;
    use crate::servers::BUILT_IN_CLUSTERS;

    #[test]
    fn ranks_elections_above_errors_and_banners_last() {
        let registry = Registry::builtin().with_cluster(&BUILT_IN_CLUSTERS[0].cluster());
        let case =
            Case::generate(1, &Config::for_first_system(&registry).expect("the server has a workload"), &registry);
        let case = case.expect("the config is valid");
        let startup_lines = ["Version: 2.1, id a81f", "warning: no swap", "became leader at term 1"];
        let later_lines = [
            ("Version: 2.1, id 07c3", Routine),
            ("warning: no swap", Routine),
            ("failed to reach n2, try 1", Problem),
            ("failed to reach n2, try 2", Problem),
            ("failed to reach n2, try 3", Problem),
            ("failed to reach n2, try 4", Other),
            ("SELECT by the postmaster", Other),
            ("became leader at term 2", Leadership),
        ];
        let line_at = |ms, text| LogLine { time: Duration::from_millis(ms), host: "n1", text };
        let startup_log = startup_lines.map(|text| line_at(1, text));
        let log = startup_log.into_iter().chain(later_lines.map(|(text, _)| line_at(20_000, text))).collect();
        let entries = ranked_lines(&case, &log, |at| at > Duration::from_secs(1));
        assert_eq!(entries.iter().map(|entry| (&*entry.text, entry.relevance)).collect::<Vec<_>>(), later_lines);
    }
}
