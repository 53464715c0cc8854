//! Plain lines of Plume, `r(key,value,session,transaction)`, whose transactions are all whole and answered.

use std::io::BufRead;

use hashbrown::{HashMap, HashSet};

use crate::formats::input::Input;
use crate::formats::transactions::BEGAN_AT_ZERO;
use crate::formats::{Format, Limits, Unpacking, detect};
use crate::hash::BuildWordHasher;
use crate::txn::plain_sessions::{PlainSessions, Step};

/// A transaction: its session, by the order in which they begin, and where its steps are.
struct Txn {
    session: usize,
    begin: usize,
}

#[derive(Default)]
struct Reader {
    /// The numbers that the file gives to its sessions.
    sessions: Vec<u64>,
    session_at: HashMap<u64, usize, BuildWordHasher>,
    seen: HashSet<(u64, u64), BuildWordHasher>,
    last: Option<(u64, u64)>,
    txns: Vec<Txn>,
    steps: Vec<Step>,
    /// Keys to which 0 was written, and whether some read showed 0.
    zeros: HashSet<i64, BuildWordHasher>,
    shows_zero: bool,
}

/// The sessions in `bytes`, if they are plain, with what was assumed of them. `None` says nothing but that [`read`](crate::formats::read) has to read them.
pub fn read_plain_sessions(
    bytes: impl BufRead,
    name: Option<Format>,
    limits: Limits,
    unpacking: Unpacking,
) -> Option<(PlainSessions, Option<&'static str>)> {
    /// What a step takes here, as one that is judged, and as a write that is looked for.
    const STEP_BYTES: u64 = 200;
    let mut input = Input::new(bytes, limits.record_bytes, unpacking).ok()?;
    if name.or(detect(input.prefix().ok()?))? != Format::Plume {
        return None;
    }
    let (mut reader, mut whole) = (Reader::default(), Vec::new());
    while let Some(line) = input.line(&mut whole).ok()? {
        reader.line(line)?;
        if reader.steps.len() as u64 * STEP_BYTES > limits.memory_bytes {
            return None;
        }
    }
    Some(reader.finish())
}

impl Reader {
    fn line(&mut self, line: &[u8]) -> Option<()> {
        let (write, mut rest) = match line {
            [b'r', b'(', rest @ ..] => (false, rest),
            [b'w', b'(', rest @ ..] => (true, rest),
            _ => return None,
        };
        let [key, value, session, txn] = [b',', b',', b',', b')'].map(|end| number(&mut rest, end));
        let (key, value, session, txn) = (key?.cast_signed(), value?.cast_signed(), session?, txn?);
        if !rest.is_empty() {
            return None;
        }
        if self.last != Some((session, txn)) {
            // one that goes on after lines of another needs a remark
            if !self.seen.insert((session, txn)) {
                return None;
            }
            self.last = Some((session, txn));
            let sessions = &mut self.sessions;
            let session = *self.session_at.entry(session).or_insert_with(|| {
                sessions.push(session);
                sessions.len() - 1
            });
            self.txns.push(Txn { session, begin: self.steps.len() });
        }
        if value == 0 {
            self.shows_zero |= !write;
            if write {
                self.zeros.insert(key);
            }
        }
        self.steps.push(Step { write, key, value: Some(value) });
        Some(())
    }

    fn finish(mut self) -> (PlainSessions, Option<&'static str>) {
        let mut begins_at_zero = false;
        if self.shows_zero {
            for step in self.steps.iter_mut().filter(|step| !step.write && step.value == Some(0)) {
                if !self.zeros.contains(&step.key) {
                    (step.value, begins_at_zero) = (None, true);
                }
            }
        }
        let ends = self.txns.iter().skip(1).map(|txn| txn.begin).chain([self.steps.len()]);
        let mut txns: Vec<(usize, usize, usize)> =
            self.txns.iter().zip(ends).map(|(txn, end)| (txn.session, txn.begin, end)).collect();
        txns.sort_by_key(|(session, ..)| *session);
        let txns = txns.iter().map(|(session, begin, end)| (self.sessions[*session], &self.steps[*begin..*end]));
        (PlainSessions::new(self.sessions.len(), txns), begins_at_zero.then_some(BEGAN_AT_ZERO))
    }
}

/// Takes a whole number without a sign, and what ends it.
fn number(rest: &mut &[u8], end: u8) -> Option<u64> {
    /// So many digits fit into a number with a sign.
    const DIGITS: usize = 18;
    let length = rest.iter().position(|byte| !byte.is_ascii_digit())?;
    if length == 0 || length > DIGITS || rest[length] != end {
        return None;
    }
    let n = rest[..length].iter().fold(0, |n, digit| 10 * n + u64::from(digit - b'0'));
    *rest = &rest[length + 1..];
    Some(n)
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
    use crate::models::Options;

    fn plain(text: &str) -> Option<(PlainSessions, Option<&'static str>)> {
        read_plain_sessions(text.as_bytes(), None, Limits::default(), Unpacking::default())
    }

    /// Sessions whose reads show any value of their key, now and then one that nobody wrote.
    fn draw(random: &mut SplitMix) -> String {
        let (mut text, mut written, mut next) = (String::new(), BTreeMap::<u64, Vec<u64>>::new(), 1);
        for txn in 0..3 + random.below(6) {
            let session = random.below(3);
            for _ in 0..=random.below(3) {
                let key = random.below(3);
                let values = written.entry(key).or_default();
                let (f, value) = if random.below(2) == 0 {
                    values.push(next);
                    next += 1;
                    ('w', next - 1)
                } else {
                    let at = usize::try_from(random.below(values.len() as u64 + 1)).unwrap();
                    ('r', values.get(at).copied().unwrap_or(if random.below(20) == 0 { 99 } else { 0 }))
                };
                writeln!(text, "{f}({key},{value},{session},{txn})").unwrap();
            }
        }
        text
    }

    #[test]
    fn the_short_way_says_what_the_long_one_says() {
        let mut counts = [0_u64; 2];
        for seed in 0..random::histories() {
            let text = draw(&mut SplitMix(seed));
            let (sessions, assumed) = plain(&text).unwrap();
            let read = read(text.as_bytes(), None).unwrap();
            assert_eq!(Vec::from_iter(assumed), read.warnings, "seed {seed}: {text}");
            let model = "rw-register(session)/causal";
            let short = judge::plain_sessions(model, None, &sessions).unwrap();
            let long = judge::judge(model, None, &read.history, Options::default()).unwrap();
            let describe = |levels: &BTreeMap<&str, Verdict>| {
                levels.iter().map(|(level, verdict)| format!("{level} {}", verdict.is_invalid())).collect::<Vec<_>>()
            };
            assert_eq!(describe(&short.levels), describe(&long.levels), "seed {seed}: {text}");
            counts[usize::from(long.verdict.is_invalid())] += 1;
        }
        assert!(random::histories() < 20_000 || counts.iter().all(|count| *count > 0), "{counts:?}");
    }

    #[test]
    fn what_needs_a_remark_is_left_to_the_long_way() {
        assert!(plain("w(1,1,1,1)\nr(1,1,2,2)\n").is_some());
        for other in ["w(1,1,1,1)\nw(1,2,2,2)\nr(1,1,1,1)", "w(1,1,1,-1)", "w(x,1,1,1)", "w(1,1,1,1) ", "w(1,1,1)"] {
            assert!(plain(other).is_none(), "{other}");
        }
    }
}
