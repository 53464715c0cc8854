//! Checks word-count jobs. A job's result must depend only on its text, even if parts of the job were retried. An
//! accepted job must not be lost.

use std::collections::BTreeMap;

use crate::collect_map::CollectMap;
use crate::finding::processes::WordCountAnomaly;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// A checker for word-count jobs, with one job per key. `submit` takes a text. `read` returns a map from words to
/// counts, or nil if the job does not exist.
#[derive(Clone, Copy, Debug, Default)]
pub struct WordCount;

/// The number of occurrences of each word.
type WordCounts<'h> = BTreeMap<&'h str, i64>;

fn count_words(text: &str) -> WordCounts<'_> {
    let mut counts = WordCounts::new();
    for word in text.split_whitespace() {
        *counts.entry(word).or_default() += 1;
    }
    counts
}

/// Parses the counts in a read's response. Returns `None` for anything that is not a map of counts.
fn parse_counts(response: &Value) -> Option<WordCounts<'_>> {
    response.as_map()?.iter().map(|(word, count)| Some((word.as_text()?, count.as_int()?))).collect()
}

/// Finds the first word with a wrong count. Returns the word, its expected count and its actual count.
fn find_miscount<'h>(expected: &WordCounts<'h>, actual: &WordCounts<'h>) -> Option<(&'h str, i64, i64)> {
    let count_of = |counts: &WordCounts<'h>, word: &str| counts.get(word).copied().unwrap_or(0);
    let words = expected.keys().chain(actual.keys());
    words
        .map(|word| (*word, count_of(expected, word), count_of(actual, word)))
        .find(|(_, expected, actual)| expected != actual)
}

/// Checks one read, and returns the anomaly's name and details if it is invalid. `earlier_read` is an earlier read that
/// found the job.
fn check_read(
    submit: Option<&Operation<'_>>,
    earlier_read: Option<&Operation<'_>>,
    read: &Operation<'_>,
    reported_counts: Option<&WordCounts<'_>>,
) -> Option<(&'static str, WordCountAnomaly)> {
    let read_index = read.index();
    // The job did not exist if its submission failed or was invoked after the read completed.
    let submit =
        submit.filter(|submit| submit.outcome() != Outcome::Fail && Some(submit.invoked_at()) < read.completed_at());
    match (submit, reported_counts) {
        (None, None) => None,
        (None, Some(_)) => Some(("phantom", WordCountAnomaly::Phantom { read: read_index })),
        (Some(submit), None) => {
            let earlier_read = if submit.precedes(read) {
                None
            } else {
                Some(earlier_read.filter(|earlier_read| earlier_read.precedes(read))?.index())
            };
            Some(("lost", WordCountAnomaly::Lost { submit: submit.index(), earlier_read, read: read_index }))
        }
        (Some(submit), Some(reported_counts)) => {
            let text = submit.argument().as_text().unwrap_or_default();
            let (word, expected_count, actual_count) = find_miscount(&count_words(text), reported_counts)?;
            let anomaly_name = if actual_count > expected_count { "double-counted" } else { "under-counted" };
            let (submit, word) = (submit.index(), word.to_owned());
            Some((
                anomaly_name,
                WordCountAnomaly::Miscounted { submit, read: read_index, word, expected_count, actual_count },
            ))
        }
    }
}

impl Checker for WordCount {
    fn name(&self) -> &'static str {
        "word-count"
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let ops_named = |f: &'static str| operations.iter().filter(move |operation| operation.f() == f);
        let submits: BTreeMap<&Value, &Operation<'_>> = ops_named("submit").map(|op| (op.key(), op)).collect_map();
        if submits.len() < ops_named("submit").count() {
            return Verdict::undecided("a job was submitted twice; job names must be unique");
        }
        let (mut violations, mut decode_error) = (Vec::new(), None);
        let mut first_reads: BTreeMap<&Value, &Operation<'_>> = BTreeMap::new();
        for read in ops_named("read") {
            let Some(response) = read.response() else { continue };
            let counts = parse_counts(response);
            if counts.is_none() && !response.is_nil() {
                decode_error
                    .get_or_insert_with(|| format!("#{}: {response} is not a map from words to counts", read.index()));
                continue;
            }
            let (key, counts) = (read.key(), counts.as_ref());
            let (submit, earlier_read) = (submits.get(key).copied(), first_reads.get(key).copied());
            if let Some((anomaly_name, anomaly)) = check_read(submit, earlier_read, read, counts) {
                violations.push(build_evidence(anomaly_name, anomaly, submit, earlier_read, read));
            }
            if counts.is_some()
                && earlier_read.is_none_or(|earlier_read| read.completed_at() < earlier_read.completed_at())
            {
                first_reads.insert(key, read);
            }
        }
        let pass = Verdict::vacuous_if(first_reads.is_empty(), "no job's counts were read");
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

fn build_evidence(
    anomaly_name: &str,
    anomaly: WordCountAnomaly,
    submit: Option<&Operation<'_>>,
    earlier_read: Option<&Operation<'_>>,
    read: &Operation<'_>,
) -> Evidence {
    let earlier_read = earlier_read.filter(|_| matches!(anomaly, WordCountAnomaly::Lost { earlier_read: Some(_), .. }));
    let operations = submit.into_iter().chain(earlier_read).chain([read]).map(Operation::index);
    let mut evidence = Evidence::new(anomaly_name, read.key(), operations);
    evidence.operations.sort_unstable();
    evidence.with_anomaly(anomaly)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::{Event, Kind};

    /// Returns the verdict for a handwritten history in which job `x` has the text `a b a`.
    fn check(lines: &str) -> String {
        let mut history = parse_history(lines);
        for position in 0..history.len() {
            if matches!(history.event(position), Event { f: "submit", kind: Kind::Invoke, .. }) {
                history.set_value(position, &"a b a".into());
            }
        }
        match WordCount.check(&history) {
            Verdict::Valid { vacuous: None } => "valid".into(),
            Verdict::Valid { .. } => "vacuous".into(),
            Verdict::Unknown(_) => "unknown".into(),
            Verdict::Invalid(evidence) => evidence[0].anomaly.clone(),
        }
    }

    const SUBMIT_THEN_READ_PREFIX: &str = "0 invoke submit x=nil\n0 ok submit x=nil\n1 invoke read x=nil\n1 ok read x=";

    #[test]
    fn counts_must_match_the_text() {
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}{{a 2 b 1}}")), "valid");
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}{{a 4 b 1}}")), "double-counted");
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}{{a 2 b 1 c 1}}")), "double-counted");
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}{{a 2}}")), "under-counted");
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}soon")), "unknown");
        let second_read = "1 invoke read x=nil\n1 ok read x=";
        assert_eq!(
            check(&format!("{SUBMIT_THEN_READ_PREFIX}soon\n{second_read}{{a 2}}")),
            "under-counted",
            "the other response is wrong"
        );
    }

    #[test]
    fn an_accepted_job_exists_and_a_failed_job_does_not() {
        assert_eq!(check(&format!("{SUBMIT_THEN_READ_PREFIX}nil")), "lost");
        let submit_then_read = |outcome: &str| {
            format!("0 invoke submit x=nil\n0 {outcome} submit x=nil\n1 invoke read x=nil\n1 ok read x=")
        };
        assert_eq!(check(&format!("{}nil", submit_then_read("info"))), "vacuous");
        assert_eq!(check(&format!("{}{{a 2 b 1}}", submit_then_read("info"))), "valid");
        assert_eq!(check(&format!("{}{{a 2 b 1}}", submit_then_read("fail"))), "phantom");
        let observed_job = format!("{}{{a 2 b 1}}\n", submit_then_read("info"));
        assert_eq!(
            check(&format!("{observed_job}1 invoke read x=nil\n1 ok read x=nil")),
            "lost",
            "the job was already observed"
        );
        assert_eq!(
            check(&format!("2 invoke read x=nil\n{observed_job}2 ok read x=nil")),
            "valid",
            "the read started earlier"
        );
        let concurrent_reads = format!(
            "{}{{a 2 b 1}}\n2 ok read x=nil",
            submit_then_read("info").replace("1 ok", "2 invoke read x=nil\n1 ok")
        );
        assert_eq!(check(&concurrent_reads), "valid", "the reads are concurrent");
        assert_eq!(check("1 invoke read x=nil\n1 ok read x={a 2 b 1}"), "phantom");
        assert_eq!(check(&format!("{}nil", submit_then_read("ok").replace("0 ok", "0 fail"))), "vacuous");
    }
}
