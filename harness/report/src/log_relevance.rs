//! Which lines of a log a reader needs first. A real server prints dozens at each start, and repeats a complaint for as long as a cut lasts:
//! the one line that tells of an election must not be left out for them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::program_log;
use crate::plan::case::Case;
use crate::recording::log;

/// Beginnings of the words by which servers tell who leads.
const OF_ROLES: &[&str] = &["elect", "failover", "leader", "master", "primary", "promot", "stepdown", "stepping"];

/// And of those by which they tell what went wrong, or what they gave up.
const OF_TROUBLE: &[&str] =
    &["corrupt", "discard", "err", "exception", "fail", "fatal", "lost", "panic", "rollback", "truncat", "warn", "wrn"];

/// What a node says in the same words more often than this is nothing new.
const REPEATS: usize = 3;

/// How much a line matters, the most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relevance {
    /// It is about who leads.
    Role,
    /// It is about something that went wrong.
    Trouble,
    /// Any other. So are all lines of nodes that are no programs: these log only what matters.
    Other,
    /// The same was logged before anything had happened: a banner, a setting.
    Routine,
}

/// A line as a report shows it.
pub(super) struct Ranked<'l> {
    pub(super) line: log::Line<'l>,
    /// See [`program_log::shown`].
    pub(super) text: Cow<'l, str>,
    pub(super) relevance: Relevance,
}

/// The lines of `log` whose time `is_wanted`.
pub(super) fn lines<'l>(case: &Case, log: &'l str, is_wanted: impl Fn(Duration) -> bool) -> Vec<Ranked<'l>> {
    let is_unstructured = case.settings().has_unstructured_logs;
    let start = Duration::from_millis(case.start_ms);
    let at_the_start = log::lines(log).filter(|line| is_unstructured && line.at < start);
    let routine: BTreeSet<String> = at_the_start.map(|line| shape(&program_log::shown(case, line.text))).collect();
    let mut times: BTreeMap<(&str, String), usize> = BTreeMap::new();
    let ranked = log::lines(log).filter(|line| is_wanted(line.at)).map(|line| {
        let text = program_log::shown(case, line.text);
        if !is_unstructured {
            return Ranked { line, text, relevance: Relevance::Other };
        }
        let shape = shape(&text);
        let is_routine = routine.contains(&shape);
        let times = times.entry((line.host, shape)).or_default();
        *times += 1;
        let relevance = match (*times <= REPEATS, is_routine) {
            // The first election is told in the words of all later ones.
            (true, _) if has_one_of(OF_ROLES, &text) => Relevance::Role,
            (_, true) => Relevance::Routine,
            (true, false) if has_one_of(OF_TROUBLE, &text) => Relevance::Trouble,
            (_, false) => Relevance::Other,
        };
        Ranked { line, text, relevance }
    });
    ranked.collect()
}

/// A line without what differs from one time to the next: its words that have no digit.
fn shape(text: &str) -> String {
    text.split_whitespace().filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect::<Vec<_>>().join(" ")
}

fn has_one_of(beginnings: &[&str], text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic());
    words.any(|word| beginnings.iter().any(|beginning| word.starts_with(beginning)))
}

#[cfg(test)]
mod tests {
    use super::Relevance::{Other, Role, Routine, Trouble};
    use super::*;
    use crate::plan::Config;
    use crate::registry::Registry;
    use netsplit_programs::cluster::ready_made::READY_MADE;

    #[test]
    fn an_election_comes_before_complaints_and_a_banner_last() {
        let registry = Registry::builtin().with_cluster(&READY_MADE[0].cluster());
        let case = Case::draw(1, &Config::first_of(&registry).expect("the server has a workload"), &registry);
        let case = case.expect("the config is valid");
        let at_the_start = ["Version: 2.1, id a81f", "warning: no swap", "became leader at term 1"];
        let later = [
            ("Version: 2.1, id 07c3", Routine),
            ("warning: no swap", Routine),
            ("failed to reach n2, try 1", Trouble),
            ("failed to reach n2, try 2", Trouble),
            ("failed to reach n2, try 3", Trouble),
            ("failed to reach n2, try 4", Other),
            ("SELECT by the postmaster", Other),
            ("became leader at term 2", Role),
        ];
        let first = at_the_start.map(|text| format!("    0.001s n1  INFO {text}\n"));
        let log = first.concat() + &later.map(|(text, _)| format!("   20.000s n1  INFO {text}\n")).concat();
        let ranked = lines(&case, &log, |at| at > Duration::from_secs(1));
        assert_eq!(ranked.iter().map(|one| (&*one.text, one.relevance)).collect::<Vec<_>>(), later);
    }
}
