//! Checks that every read of a counter lies between a lower and an upper bound.
//!
//! The lower bound is the sum of the increments acknowledged before the read was invoked. The upper bound is the sum of
//! the increments that did not fail and were invoked before the read completed. For a negative amount, the two rules
//! are swapped. An update that returned the counter's new value is also a read, which must include the update.
//!
//! A read invoked after the quiet period (`settled_from`) must match an exact sum. That sum includes every acknowledged
//! amount once, and every pending amount at most once. If reads may lag, two such reads can differ only by a pending
//! update that took effect between them.

use std::collections::{BTreeMap, BTreeSet};

use crate::data::{DataType, update_amount};
use crate::finding::data::{CounterAnomaly, Updates};
use crate::finding::replicas::ReplicaAnomaly;
use crate::models::counter::{CounterSpec, as_new_value};
use crate::verdict::CrossCheck;
use crate::{Checker, Event, Evidence, History, Linearizable, Operation, Outcome, Value, Verdict};

/// The maximum number of distinct sums to enumerate for pending amounts. Beyond this limit, only the bounds are
/// checked.
const MAX_SUMS: usize = 100_000;

/// The maximum number of invalid reads reported per counter. Each report lists all relevant updates.
const MAX_REPORTED_READS: usize = 8;

/// A checker for counters. It supports `read`, `add`, `inc`, `increment`, `dec` and `decrement`. The amount defaults to
/// 1.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counter {
    /// The counter's initial value.
    pub initial: i64,
    /// The history index at which the quiet period ended. Reads from this index on must reflect every acknowledged
    /// update.
    pub settled_from: Option<u64>,
    /// Whether reads before `settled_from` may be stale. A stale read may be below the lower bound, but never above the
    /// upper bound.
    pub may_lag: bool,
}

/// A read and the value that it returned.
type ObservedRead<'h> = (Operation<'h>, i64);

/// An increment or decrement that may have taken effect.
struct CounterUpdate<'h> {
    operation: Operation<'h>,
    amount: i128,
}

/// The number of updates that a read may have observed, the number that it must have observed, and the position of the
/// read if its own client's order changes either.
type UpdateCounts = (usize, usize, Option<usize>);
/// The values that a final read may return, or `None` if there are too many to enumerate.
type PossibleSums = Option<BTreeSet<i128>>;

/// Prefix sums of the updates, as `(history position, sum of positive amounts, sum of negative amounts)`.
struct PrefixSums(Vec<(usize, i128, i128)>);

impl PrefixSums {
    fn new(mut amounts: Vec<(usize, i128)>) -> PrefixSums {
        amounts.sort_unstable();
        let (mut positive_sum, mut negative_sum) = (0, 0);
        let accumulate = |(position, amount): (usize, i128)| {
            positive_sum += amount.max(0);
            negative_sum += amount.min(0);
            (position, positive_sum, negative_sum)
        };
        PrefixSums(amounts.into_iter().map(accumulate).collect())
    }

    /// Returns the number of updates before position `position`, followed by their positive and negative sums.
    fn totals_before(&self, position: usize) -> (usize, i128, i128) {
        let count = self.0.partition_point(|(update_position, ..)| *update_position < position);
        let (_, positive_sum, negative_sum) = count.checked_sub(1).map_or((0, 0, 0), |last| self.0[last]);
        (count, positive_sum, negative_sum)
    }
}

/// The updates of each client, in their order.
struct OwnUpdates<'u, 'h>(BTreeMap<u64, Vec<&'u CounterUpdate<'h>>>);

impl<'u, 'h> OwnUpdates<'u, 'h> {
    fn new(adds: &'u [CounterUpdate<'h>]) -> OwnUpdates<'u, 'h> {
        let mut by_process: BTreeMap<u64, Vec<_>> = BTreeMap::new();
        for add in adds {
            by_process.entry(add.operation.process()).or_default().push(add);
        }
        OwnUpdates(by_process)
    }

    /// Returns the amounts that overlap `read` only because the clock is coarse. Each amount comes with `true` if the read
    /// must include it, and `false` if the read cannot include it.
    fn tied_with(&self, read: &Operation<'h>) -> impl Iterator<Item = (i128, bool)> {
        let own = self.0.get(&read.process()).map_or(&[][..], Vec::as_slice);
        let (earlier, later) = own.split_at(own.partition_point(|add| add.operation.invoked_at() < read.invoked_at()));
        let earlier = earlier.iter().rev().take_while(|add| add.operation.completed_at() > Some(read.invoked_at()));
        let later = later.iter().take_while(|add| Some(add.operation.invoked_at()) < read.completed_at());

        let earlier = earlier.filter(|add| add.operation.is_ok()).map(|add| (add.amount, true));
        earlier
            .chain(later.filter(|add| add.operation.invoked_at() != read.invoked_at()).map(|add| (add.amount, false)))
    }
}

impl Counter {
    /// Returns a finding for each invalid read. Also returns the index of the first read that is within its bounds but
    /// could not be checked exactly.
    fn check_reads(
        &self,
        key: &Value,
        adds: &[CounterUpdate<'_>],
        reads: &[ObservedRead<'_>],
    ) -> (Vec<Evidence>, Option<u64>) {
        let mut violations = Vec::new();
        let mut undecided_read = None;
        let invoked_sums = PrefixSums::new(adds.iter().map(|add| (add.operation.invoked_at(), add.amount)).collect());
        let acked_updates = adds.iter().filter(|add| add.operation.is_ok());
        let acked_updates = PrefixSums::new(
            acked_updates.filter_map(|add| Some((add.operation.completed_at()?, add.amount))).collect(),
        );
        let own_updates = OwnUpdates::new(adds);
        // Reads that follow the same updates have the same possible sums, so cache the last set.
        let mut sums_cache: Option<(UpdateCounts, PossibleSums)> = None;
        for (read, read_value) in reads {
            if violations.len() == MAX_REPORTED_READS {
                break;
            }
            let read_end = read.completed_at().expect("only successful reads are checked");
            let (invoked_count, invoked_positive, invoked_negative) = invoked_sums.totals_before(read_end);
            let (acked_count, acked_positive, acked_negative) = acked_updates.totals_before(read.invoked_at());
            let initial = i128::from(self.initial);
            let own_amount = i128::from(update_amount(read).unwrap_or(0));
            let mut lower_bound = initial + acked_positive + invoked_negative + own_amount.max(0);
            let mut upper_bound = initial + acked_negative + invoked_positive + own_amount.min(0);
            let mut update_counts = (invoked_count, acked_count, None);
            for (amount, is_included) in own_updates.tied_with(read) {
                let change = if is_included { amount } else { -amount };
                lower_bound += change.max(0);
                upper_bound += change.min(0);
                update_counts.2 = Some(read.invoked_at());
            }

            let read_value = i128::from(*read_value);
            let is_final_read = self.settled_from.is_some_and(|start_index| read.index() >= start_index);
            let lower_bound = if self.may_lag && !is_final_read { i128::MIN } else { lower_bound };
            if read_value < lower_bound || read_value > upper_bound {
                let anomaly = if read_value < lower_bound { "below-lower-bound" } else { "above-upper-bound" };
                violations.push(self.build_evidence(
                    anomaly,
                    key,
                    adds,
                    read,
                    read_value,
                    &[(lower_bound, upper_bound)],
                ));
            } else if is_final_read {
                let sums = match &mut sums_cache {
                    Some((counts, sums)) if *counts == update_counts => sums,
                    sums_cache => &mut sums_cache.insert((update_counts, self.possible_sums(adds, read))).1,
                };
                match sums {
                    None => undecided_read = undecided_read.or(Some(read.index())),
                    Some(sums) if sums.contains(&read_value) => {}
                    Some(sums) => {
                        let legal_ranges: Vec<(i128, i128)> = sums.iter().take(16).map(|&sum| (sum, sum)).collect();
                        violations.push(self.build_evidence(
                            "inexact-final-read",
                            key,
                            adds,
                            read,
                            read_value,
                            &legal_ranges,
                        ));
                    }
                }
            }
        }
        (violations, undecided_read)
    }

    /// Finds a final read that differs from an earlier one, in a direction in which no unfinished update moves the counter.
    fn find_divergence(&self, key: &Value, adds: &[CounterUpdate<'_>], reads: &[ObservedRead<'_>]) -> Option<Evidence> {
        let settled_from = self.settled_from.filter(|_| self.may_lag)?;
        let final_reads = &reads[reads.partition_point(|(read, _)| read.index() < settled_from)..];
        let first = final_reads.first()?;

        let is_unfinished = |add: &&CounterUpdate<'_>| !add.operation.is_ok() || !add.operation.precedes(&first.0);
        let can_move = |sign| adds.iter().filter(is_unfinished).any(|add| add.amount.signum() == sign);
        let pair = [-1, 1].into_iter().filter(|sign| !can_move(*sign)).find_map(|sign| {
            let mut furthest = first;
            final_reads.iter().find_map(|read| {
                let change = (i128::from(read.1) - i128::from(furthest.1)).signum();
                if change == -sign {
                    furthest = read;
                }
                (change == sign && furthest.0.precedes(&read.0)).then_some([furthest, read])
            })
        })?;

        let reads = pair.map(|(read, value)| (read.index(), Value::Int(*value)));
        let evidence = Evidence::new("divergence", key, reads.iter().map(|(index, _)| *index));
        Some(evidence.with_anomaly(ReplicaAnomaly::Diverged { reads, writes: None }))
    }

    /// Returns every total formed by the acknowledged amounts plus any subset of the other amounts. Returns `None` if
    /// there are more than `MAX_SUMS` totals.
    fn possible_sums(&self, adds: &[CounterUpdate<'_>], read: &Operation<'_>) -> PossibleSums {
        let mut certain_sum = i128::from(self.initial);
        let mut uncertain_counts: BTreeMap<i128, i128> = BTreeMap::new();
        for add in adds.iter().take_while(|add| Some(add.operation.invoked_at()) < read.completed_at()) {
            if add.operation.precedes(read) {
                certain_sum += add.amount;
            } else if !read.precedes(&add.operation) {
                *uncertain_counts.entry(add.amount).or_default() += 1;
            }
        }

        let mut sums = BTreeSet::from([certain_sum]);
        for (amount, mut count) in uncertain_counts {
            // Groups of 1, 2, 4 and so on, with the rest, can form every number up to `count`.
            let mut group_size = 1;
            while count > 0 {
                let sums_with_group: Vec<i128> = sums.iter().map(|sum| sum + group_size * amount).collect();
                sums.extend(sums_with_group);
                if sums.len() > MAX_SUMS {
                    return None;
                }
                count -= group_size;
                group_size = count.min(2 * group_size);
            }
        }
        Some(sums)
    }

    fn build_evidence(
        &self,
        anomaly_name: &str,
        key: &Value,
        adds: &[CounterUpdate<'_>],
        read: &Operation<'_>,
        read_value: i128,
        legal_ranges: &[(i128, i128)],
    ) -> Evidence {
        let is_too_low = anomaly_name == "below-lower-bound";
        // The evidence lists only the updates that contribute to the violated bound.
        let affects_bound = |add: &&CounterUpdate<'_>| {
            Some(add.operation.invoked_at()) < read.completed_at()
                && !read.precedes(&add.operation)
                && (add.operation.precedes(read)
                    || add.operation.invoked_at() == read.invoked_at()
                    || anomaly_name == "inexact-final-read"
                    || (add.amount < 0) == is_too_low)
        };
        let relevant_adds: Vec<&CounterUpdate<'_>> = adds.iter().filter(affects_bound).collect();
        let updates = Updates {
            indices: relevant_adds.iter().map(|add| add.operation.index()).collect(),
            has_decrements: relevant_adds.iter().any(|add| add.amount < 0),
        };
        let (index, value) = (read.index(), read_value);
        let anomaly = match (anomaly_name, legal_ranges) {
            ("below-lower-bound", &[(bound, _)]) => CounterAnomaly::TooLow { read: index, value, bound, updates },
            ("above-upper-bound", &[(_, bound)]) => CounterAnomaly::TooHigh { read: index, value, bound, updates },
            _ => CounterAnomaly::ImpossibleSum { read: index, value, updates },
        };
        let legal_ranges: Vec<String> = legal_ranges
            .iter()
            .map(|&(from, to)| match from {
                i128::MIN => format!("at most {to}"),
                _ if from == to => from.to_string(),
                _ => format!("{from} to {to}"),
            })
            .collect();
        let describe_add = |add: &&CounterUpdate<'_>| {
            let status =
                if add.operation.precedes(read) { "was acknowledged before the read" } else { "may have been counted" };
            format!("#{} adds {} and {status}", add.operation.index(), add.amount)
        };
        let other_adds = relevant_adds.iter().map(|add| add.operation.index()).filter(|add| *add != read.index());
        let evidence = Evidence {
            steps: std::iter::once(format!("the counter starts at {}", self.initial))
                .chain(relevant_adds.iter().map(describe_add))
                .collect(),
            legal: legal_ranges,
            ..Evidence::new(anomaly_name, key, other_adds.chain([index]))
        };
        evidence.with_anomaly(anomaly).allow_stale_reads_until(self.settled_from.filter(|_| self.may_lag && is_too_low))
    }
}

impl Checker for Counter {
    fn name(&self) -> &'static str {
        "counter"
    }

    fn data_type(&self) -> Option<DataType> {
        Some(DataType::Counter)
    }

    /// A read outside its bounds refutes linearizability, but reads within their bounds do not prove it.
    fn cross_check(&self, history: &History, verdict: &Verdict) -> Option<CrossCheck> {
        if self.may_lag || !verdict.is_invalid() {
            return None;
        }

        // The model has no other operations, and needs the amount of an `add`.
        let is_modeled =
            |event: &Event<'_>| matches!(event.f, "read" | "add" | "inc" | "increment" | "dec" | "decrement");
        let mut history: History = history.events().filter(is_modeled).collect();
        history.rename("add", "inc");
        Linearizable::new(CounterSpec { initial: self.initial }).cross_check(&history, verdict)
    }

    fn check(&self, history: &History) -> Verdict {
        let operations = try_verdict!(history.operations());
        let mut ops_by_key: BTreeMap<&Value, (Vec<CounterUpdate<'_>>, Vec<ObservedRead<'_>>)> = BTreeMap::new();
        let mut decode_error = None;
        for operation in operations {
            let (adds, reads) = ops_by_key.entry(operation.key()).or_default();
            match (operation.f(), operation.outcome()) {
                (_, Outcome::Fail) => {}
                // A refused update has no effect.
                (f, _) if f != "read" && operation.is_refused() => {}
                ("read", Outcome::Ok(response)) => match response.as_refused().unwrap_or(response) {
                    Value::Int(observed) => reads.push((operation, *observed)),
                    other => {
                        let reason = format!("read #{} returned {other}, which is not an integer", operation.index());
                        decode_error = decode_error.or(Some(reason));
                    }
                },
                _ => {
                    let Some(amount) = update_amount(&operation) else { continue };
                    adds.push(CounterUpdate { operation, amount: i128::from(amount) });
                    reads.extend(operation.response().and_then(as_new_value).map(|value| (operation, value)));
                }
            }
        }
        let mut violations = Vec::new();
        let mut first_undecided_read = None;
        for (key, (adds, reads)) in &ops_by_key {
            let (key_violations, undecided_read) = self.check_reads(key, adds, reads);
            if key_violations.is_empty() {
                violations.extend(self.find_divergence(key, adds, reads));
            }
            violations.extend(key_violations);
            first_undecided_read = first_undecided_read.or(undecided_read);
        }
        let too_many_sums_message = |read| {
            format!(
                "read #{read} is within its bounds, but the additions with unknown outcomes have more than {MAX_SUMS} \
                 possible sums"
            )
        };
        let reason = decode_error.or_else(|| first_undecided_read.map(too_many_sums_message));
        let pass = Verdict::vacuous_if(ops_by_key.values().all(|(_, reads)| reads.is_empty()), "no read succeeded");
        Verdict::from_violations(violations, reason, || pass)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};

    fn check(lines: &str) -> String {
        check_and_summarize(&Counter { initial: 0, settled_from: None, may_lag: false }, lines)
    }

    fn check_settled(lines: &str) -> String {
        check_and_summarize(&Counter { initial: 0, settled_from: Some(0), may_lag: false }, lines)
    }

    #[test]
    fn later_reads_observe_an_acknowledged_increment() {
        assert_eq!(check("0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 2"), "valid");
        assert_eq!(check("0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 1"), "below-lower-bound");
        assert_eq!(check("0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 3"), "above-upper-bound");
    }

    #[test]
    fn a_stale_read_may_be_low_before_settling_but_never_high() {
        let check_with_lag =
            |lines: &str| check_and_summarize(&Counter { initial: 0, settled_from: Some(4), may_lag: true }, lines);
        assert_eq!(check_with_lag("0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 0"), "valid");
        assert_eq!(check_with_lag("0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 3"), "above-upper-bound");
        let final_read_prefix = "0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 0\n1 invoke read\n1 ok read ";
        assert_eq!(check_with_lag(&format!("{final_read_prefix}0")), "below-lower-bound");
        assert_eq!(check_with_lag(&format!("{final_read_prefix}2")), "valid");
    }

    #[test]
    fn a_pending_update_moves_the_final_reads_in_one_direction_only() {
        let check = |amount: i64, counts: [i64; 3]| {
            let reads = counts.map(|count| format!("1 invoke read\n1 ok read {count}")).join("\n");
            let counter = Counter { initial: 0, settled_from: Some(2), may_lag: true };
            check_and_summarize(&counter, &format!("0 invoke add {amount}\n0 info add {amount}\n{reads}"))
        };
        assert_eq!([check(1, [0, 1, 1]), check(-1, [0, 0, -1])], ["valid"; 2]);
        assert_eq!([check(1, [0, 1, 0]), check(-1, [0, -1, 0])], ["divergence"; 2]);
    }

    #[test]
    fn pending_increments_may_count_and_failed_ones_never() {
        assert_eq!(check("0 invoke add 2\n0 info add 2\n1 invoke read\n1 ok read 2"), "valid");
        assert_eq!(check("0 invoke add 2\n0 info add 2\n1 invoke read\n1 ok read 0"), "valid");
        assert_eq!(check("0 invoke add 2\n0 fail add 2\n1 invoke read\n1 ok read 2"), "above-upper-bound");
        assert_eq!(check("1 invoke read\n0 invoke add 2\n0 ok add 2\n1 ok read 0"), "valid");
    }

    #[test]
    fn negative_amounts_swap_the_bounds() {
        assert_eq!(check("0 invoke add -2\n0 info add -2\n1 invoke read\n1 ok read -2"), "valid");
        assert_eq!(check("0 invoke add -2\n0 ok add -2\n1 invoke read\n1 ok read 0"), "above-upper-bound");
        assert_eq!(check("0 invoke dec 2\n0 info dec 2\n1 invoke read\n1 ok read -3"), "below-lower-bound");
    }

    #[test]
    fn a_final_read_may_count_any_number_of_equal_pending_amounts() {
        for count in 0..12 {
            let pending_add = |process| format!("{process} invoke add 2\n{process} info add 2\n");
            let pending_adds: String = (1..=count).map(pending_add).collect();
            for value in 0..=2 * count + 2 {
                let is_valid = check_settled(&format!("{pending_adds}0 invoke read\n0 ok read {value}")) == "valid";
                assert_eq!(is_valid, value % 2 == 0 && value <= 2 * count, "{value} after {count}");
            }
        }
    }

    #[test]
    fn too_many_possible_sums_is_inconclusive() {
        let pending_add_lines =
            |bit: u32| [format!("{bit} invoke add {}", 1 << bit), format!("{bit} info add {}", 1 << bit)].join("\n");
        let pending_adds: Vec<String> = (1..=18).map(pending_add_lines).collect();
        assert_eq!(check_settled(&format!("{}\n0 invoke read\n0 ok read 3", pending_adds.join("\n"))), "unknown");
    }

    #[test]
    fn a_final_read_counts_each_amount_once_or_never() {
        let lines = "0 invoke add 5\n0 info add 5\n1 invoke add 1\n1 ok add 1\n2 invoke read\n2 ok read ";
        assert_eq!(check_settled(&format!("{lines}6")), "valid");
        assert_eq!(check_settled(&format!("{lines}1")), "valid");
        assert_eq!(check_settled(&format!("{lines}3")), "inexact-final-read");
        assert_eq!(check(&format!("{lines}3")), "valid");
    }

    #[test]
    fn evidence_for_a_low_read_lists_only_acknowledged_updates() {
        let history = parse_history("0 invoke add 2\n1 invoke add 9\n0 ok add 2\n2 invoke read\n2 ok read 1");
        let Verdict::Invalid(evidence) = Counter::default().check(&history) else { panic!("the read is too low") };
        assert_eq!(evidence[0].operations, [0, 3]);
        assert_eq!(evidence[0].legal, ["2 to 11"]);
    }

    #[test]
    fn scales_to_many_reads_and_updates() {
        let counter = Counter { initial: 1, ..Counter::default() };
        let lines = |n: u64| format!("0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read {n}\n");
        let valid_history: String = (2..20_002).map(lines).collect();
        assert_eq!(check_and_summarize(&counter, &valid_history), "valid");
        let invalid_history: String = (0..20_000).map(lines).collect();
        assert_eq!(
            check_and_summarize(&counter, &invalid_history),
            ["below-lower-bound"; MAX_REPORTED_READS].join(" ")
        );
        let settled_counter = Counter { settled_from: Some(0), ..counter };
        let final_reads = "0 invoke add 1\n0 ok add 1\n".repeat(2000) + &"1 invoke read\n1 ok read 2001\n".repeat(2000);
        assert_eq!(check_and_summarize(&settled_counter, &final_reads), "valid");
    }

    #[test]
    fn does_not_pass_without_a_successful_read() {
        assert_eq!(check("0 invoke add 2\n0 ok add 2"), "vacuous");
        assert_eq!(check("0 invoke read\n0 ok read soon"), "unknown");
    }

    #[test]
    fn a_non_integer_read_does_not_hide_a_violation() {
        let invalid_history = "0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read 7\n";
        assert_eq!(check(&format!("{invalid_history}1 invoke read\n1 ok read soon")), "above-upper-bound");
        assert_eq!(check(&format!("1 invoke read\n1 ok read soon\n{invalid_history}")), "above-upper-bound");
    }

    #[test]
    fn a_refused_add_has_no_effect() {
        let refused_add_prefix = "0 invoke add 2\n0 ok add {refused 0}\n1 invoke read\n1 ok read ";
        assert_eq!(check(&format!("{refused_add_prefix}0")), "valid");
        assert_eq!(check(&format!("{refused_add_prefix}2")), "above-upper-bound");
    }
}
