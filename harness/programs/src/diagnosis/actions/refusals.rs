//! Decides whether the unexpected refusals of an action are too many for a pass.
//!
//! A 4xx status can be the right answer, as for a product that has sold out, or the symptom of a broken service. Only
//! the config can tell them apart, so such a run is inconclusive and not invalid.

use std::collections::BTreeSet;

/// The number of refused operations in a row that is unlikely for a new status, and for a status that comes and goes.
const MIN_STREAK: usize = 3;
const MIN_ROUTINE_STREAK: usize = 10;

/// The number of operations for which a share is meaningful.
const MIN_OPERATIONS: usize = 6;

/// An acknowledgment or a refusal.
#[derive(Clone, Copy, Debug)]
pub(super) struct Response {
    /// The number of the operation. The retries of a final action have the same number.
    pub(super) number: u32,
    /// The status of an unexpected refusal, which is 0 for a database. `None` for a success.
    pub(super) refusal: Option<i64>,
    /// Whether the response has status 409, and the config does not list it.
    pub(super) is_conflict: bool,
    /// The number of times that a fault has started or ended, or that a program has exited.
    pub(super) epoch: usize,
}

fn count_operations<'r>(responses: impl IntoIterator<Item = &'r Response>) -> usize {
    responses.into_iter().map(|response| response.number).collect::<BTreeSet<_>>().len()
}

/// Returns whether a node has stopped accepting the action. `responses` are the node's responses in order.
pub(super) fn is_refused_for_good(responses: &[Response]) -> bool {
    let (earlier, streak) = responses
        .split_at(responses.iter().rposition(|response| response.refusal.is_none()).map_or(0, |index| index + 1));
    let Some(last) = streak.last() else { return false };
    let is_routine = earlier
        .windows(2)
        .any(|pair| pair[0].refusal == last.refusal && pair[1].refusal.is_none() && pair[0].epoch == pair[1].epoch);
    let follows_fault = earlier.last().map_or(0, |success| success.epoch) != last.epoch;
    let min_streak = match last.refusal {
        _ if is_routine => MIN_ROUTINE_STREAK,
        // Another action may have deleted the object.
        Some(404 | 410) => MIN_STREAK,
        _ if follows_fault => 1,
        _ => MIN_STREAK,
    };
    count_operations(streak) >= min_streak
}

/// Returns whether an action never had a conflict before a fault, and has had only conflicts since, as with a stale lock.
pub(super) fn conflicts_for_good(responses: &[Response]) -> bool {
    let Some(first_conflict) = responses.iter().position(|response| response.is_conflict) else { return false };
    let (earlier, streak) = responses.split_at(first_conflict);
    earlier.last().is_some_and(|last| last.epoch != streak[0].epoch)
        && streak.iter().all(|response| response.is_conflict)
        && count_operations(streak) >= MIN_STREAK
}

/// Returns whether at least two thirds of the operations were refused. A rate limit does not count.
pub(super) fn is_mostly_refused(responses: &[Response]) -> bool {
    let refused_count =
        count_operations(responses.iter().filter(|response| !matches!(response.refusal, None | Some(429))));
    refused_count >= MIN_OPERATIONS && 3 * refused_count >= 2 * count_operations(responses)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `.` is a success, `x` is status 400, `n` is status 404, `l` is status 429, `c` is a conflict, and `|` is a fault.
    fn responses(script: &str) -> Vec<Response> {
        let letters =
            script.split('|').enumerate().flat_map(|(epoch, part)| part.chars().map(move |letter| (epoch, letter)));
        let refusal = |letter| "xnl".find(letter).map(|index| [400, 404, 429][index]);
        letters
            .zip(0..)
            .map(|((epoch, letter), number)| Response {
                number,
                refusal: refusal(letter),
                is_conflict: letter == 'c',
                epoch,
            })
            .collect()
    }

    #[test]
    fn only_a_streak_that_chance_does_not_explain_is_permanent() {
        for script in ["..|x", "..xxx", "..|nnn", ".x.|xxxxxxxxxx", ".|xx|..|x", ".n.|x"] {
            assert!(is_refused_for_good(&responses(script)), "{script}");
        }
        for script in ["", "..|xxxx.", "..xx", "..|nn", ".x.|xxxxxxxxx", ".|.x"] {
            assert!(!is_refused_for_good(&responses(script)), "{script}");
        }
    }

    #[test]
    fn conflicts_are_suspect_only_if_they_start_with_a_fault_and_never_end() {
        let scripts = ["..|ccc", "..|cc", "..|.ccc", ".c|ccc", "..|ccc.", "|ccc"];
        assert_eq!(
            scripts.map(|script| conflicts_for_good(&responses(script))),
            [true, false, false, false, false, false]
        );
    }

    #[test]
    fn two_thirds_are_too_many_refusals() {
        let results =
            ["xx.xx.xx.", "xx.xx.xx..", "xxxxx.", "llllllll."].map(|script| is_mostly_refused(&responses(script)));
        assert_eq!(results, [true, false, false, false]);
    }
}
