//! The fast path for Plume files (`r(key,value,session,transaction)`) in which every transaction is committed and is on
//! consecutive lines.

use std::io::BufRead;

use crate::formats::transactions::INITIAL_ZERO_WARNING;
use crate::formats::{DecompressionLimits, Format, Limits};
use crate::hash::{HashMap, HashSet};
use crate::txn::compact_sessions::{CompactSessions, Step};

/// A transaction: the index of its session in order of first appearance, and the index of its first step.
struct Txn {
    session_index: usize,
    first_step: usize,
}

#[derive(Default)]
struct Reader {
    /// The session IDs from the file, in order of first appearance.
    session_ids: Vec<u64>,
    session_indices: HashMap<u64, usize>,
    /// The session ID and transaction ID of every transaction so far.
    seen_txns: HashSet<(u64, u64)>,
    current_txn: Option<(u64, u64)>,
    txns: Vec<Txn>,
    steps: Vec<Step>,
    /// The keys to which 0 was written.
    keys_written_zero: HashSet<i64>,
    /// Whether any read returned 0.
    has_zero_read: bool,
}

/// Reads Plume sessions with the fast reader, and returns them with a warning if an assumption was made. Returns `None`
/// if the file is not plain, in which case the caller must use [`read`](crate::formats::read).
pub fn read_plain_sessions(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Option<(CompactSessions, Option<&'static str>)> {
    /// The estimated memory per step, including its copies in the checker and in the index of writes.
    const STEP_BYTES: u64 = 200;
    let (mut input, format) = super::open(bytes, format_override, limits, decompression_limits)?;
    if format != Format::Plume {
        return None;
    }
    let (mut reader, mut line_buf) = (Reader::default(), Vec::new());
    while let Some(line) = input.next_line_borrowed(&mut line_buf).ok()? {
        reader.parse_line(line)?;
        if reader.steps.len() as u64 * STEP_BYTES > limits.memory_bytes {
            return None;
        }
    }
    Some(reader.finish())
}

impl Reader {
    fn parse_line(&mut self, line: &[u8]) -> Option<()> {
        let (is_write, mut rest) = match line {
            [b'r', b'(', rest @ ..] => (false, rest),
            [b'w', b'(', rest @ ..] => (true, rest),
            _ => return None,
        };
        let [key, value, session, txn] = b",,,)".map(|terminator| parse_u64(&mut rest, terminator));
        let (key, value, session, txn) = (key?.cast_signed(), value?.cast_signed(), session?, txn?);
        if !rest.is_empty() {
            return None;
        }
        if self.current_txn != Some((session, txn)) {
            // A transaction that resumes after another transaction's lines needs a warning, so leave it to the general
            // reader.
            if !self.seen_txns.insert((session, txn)) {
                return None;
            }
            self.current_txn = Some((session, txn));
            let sessions = &mut self.session_ids;
            let session = *self.session_indices.entry(session).or_insert_with(|| {
                sessions.push(session);
                sessions.len() - 1
            });
            self.txns.push(Txn { session_index: session, first_step: self.steps.len() });
        }
        if value == 0 {
            self.has_zero_read |= !is_write;
            if is_write {
                self.keys_written_zero.insert(key);
            }
        }
        self.steps.push(Step { is_write, key, value: Some(value) });
        Some(())
    }

    fn finish(mut self) -> (CompactSessions, Option<&'static str>) {
        let mut assumed_initial_zero = false;
        if self.has_zero_read {
            for step in self.steps.iter_mut().filter(|step| !step.is_write && step.value == Some(0)) {
                if !self.keys_written_zero.contains(&step.key) {
                    (step.value, assumed_initial_zero) = (None, true);
                }
            }
        }
        let step_ends = self.txns.iter().skip(1).map(|txn| txn.first_step).chain([self.steps.len()]);
        let mut txns: Vec<(usize, usize, usize)> =
            self.txns.iter().zip(step_ends).map(|(txn, end)| (txn.session_index, txn.first_step, end)).collect();
        txns.sort_by_key(|(session, ..)| *session);
        let txns = txns.iter().map(|(session, start, end)| (self.session_ids[*session], &self.steps[*start..*end]));
        (CompactSessions::new(self.session_ids.len(), txns), assumed_initial_zero.then_some(INITIAL_ZERO_WARNING))
    }
}

/// Consumes an unsigned integer and the `terminator` byte that follows it.
fn parse_u64(rest: &mut &[u8], terminator: u8) -> Option<u64> {
    /// The maximum number of digits that always fit in an `i64`.
    const MAX_DIGITS: usize = 18;
    let length = rest.iter().position(|byte| !byte.is_ascii_digit())?;
    if length == 0 || length > MAX_DIGITS || rest[length] != terminator {
        return None;
    }
    let number = rest[..length].iter().fold(0, |number, digit| 10 * number + u64::from(digit - b'0'));
    *rest = &rest[length + 1..];
    Some(number)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fmt::Write as _;

    use super::*;
    use crate::Verdict;
    use crate::formats::read;
    use crate::history::random::{self, SplitMix};
    use crate::judge;
    use crate::linearizable::Options;

    fn read_fast(text: &str) -> Option<(CompactSessions, Option<&'static str>)> {
        read_plain_sessions(text.as_bytes(), None, Limits::default(), DecompressionLimits::default())
    }

    /// Generates sessions whose reads return an arbitrary value of their key, and occasionally a value that was never
    /// written.
    fn generate_sessions(rng: &mut SplitMix) -> String {
        let (mut text, mut written_values, mut next_value) = (String::new(), BTreeMap::<u64, Vec<u64>>::new(), 1);
        for txn in 0..3 + rng.below(6) {
            let session = rng.below(3);
            for _ in 0..=rng.below(3) {
                let key = rng.below(3);
                let values = written_values.entry(key).or_default();
                let (op_letter, value) = if rng.below(2) == 0 {
                    values.push(next_value);
                    next_value += 1;
                    ('w', next_value - 1)
                } else {
                    let index = usize::try_from(rng.below(values.len() as u64 + 1)).unwrap();
                    ('r', values.get(index).copied().unwrap_or(if rng.below(20) == 0 { 99 } else { 0 }))
                };
                writeln!(text, "{op_letter}({key},{value},{session},{txn})").unwrap();
            }
        }
        text
    }

    #[test]
    fn fast_path_matches_the_general_reader() {
        let mut verdict_counts = [0_u64; 2];
        for seed in 0..random::history_count() {
            let text = generate_sessions(&mut SplitMix(seed));
            let (sessions, warning) = read_fast(&text).unwrap();
            let imported = read(text.as_bytes(), None).unwrap();
            assert_eq!(Vec::from_iter(warning), imported.warnings, "seed {seed}: {text}");
            let model = "rw-register(session)/causal";
            let fast_result = judge::check_plain_sessions(model, None, &sessions).unwrap();
            let general_result = judge::judge(model, None, &imported.history, Options::default()).unwrap();
            let describe_levels = |levels: &BTreeMap<&str, Verdict>| {
                levels.iter().map(|(level, verdict)| format!("{level} {}", verdict.is_invalid())).collect::<Vec<_>>()
            };
            assert_eq!(
                describe_levels(&fast_result.levels),
                describe_levels(&general_result.levels),
                "seed {seed}: {text}"
            );
            verdict_counts[usize::from(general_result.verdict.is_invalid())] += 1;
        }
        assert!(
            random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 0),
            "{verdict_counts:?}"
        );
    }

    #[test]
    fn falls_back_to_the_general_reader_on_unusual_input() {
        assert!(read_fast("w(1,1,1,1)\nr(1,1,2,2)\n").is_some());
        for text in ["w(1,1,1,1)\nw(1,2,2,2)\nr(1,1,1,1)", "w(1,1,1,-1)", "w(x,1,1,1)", "w(1,1,1,1) ", "w(1,1,1)"] {
            assert!(read_fast(text).is_none(), "{text}");
        }
    }
}
