//! Anomalies of the set, counter, swap and auction workloads.

use super::context::{MAX_LISTED, format_indices, format_list, format_value, truncate_text};
use super::{Anomaly, Context, Title};
use crate::Value;

/// An anomaly that involves a single element of a set.
#[derive(Debug)]
pub(crate) struct SetAnomaly {
    /// The element, already formatted.
    pub(crate) element: String,
    /// The index of the read that reveals the anomaly.
    pub(crate) read: u64,
    pub(crate) problem: SetProblem,
}

/// The ways in which a read can be wrong about an element of a set.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SetProblem {
    /// The read omits the element. `confirmed_by` is the operation that completed before the read and proves that the
    /// element was stored: either `add` itself or an operation that observed the element.
    Missing { add: u64, confirmed_by: u64, reappears: bool },
    /// The read contains the element, but no client had tried to add it.
    Phantom,
    /// The read contains the element, although the operation that tried to add it failed.
    Failed { add: u64 },
    /// The read contains the element more than once.
    Duplicated,
}

impl Anomaly for SetAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self.problem {
            SetProblem::Missing { reappears: true, .. } => {
                Title::new("Missing write", "left a completed write out of a read")
            }
            SetProblem::Missing { add, confirmed_by, .. } if add == confirmed_by => {
                Title::new("Lost write", "dropped an acknowledged write")
            }
            SetProblem::Missing { .. } => Title::new("Lost write", "dropped a write that a client had already seen"),
            SetProblem::Phantom => Title::unexpected_value(),
            SetProblem::Failed { .. } => {
                Title::new("Aborted read", "applied a write that it had reported as unsuccessful")
            }
            SetProblem::Duplicated => Title::new("Duplicate", "returned the same value twice in one read"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let element = format!("{} {}", context.element_noun(), truncate_text(self.element.clone()));
        let format_set_phrase = |preposition| context.format_key_phrase(preposition, "set", key);
        let read = context.format_op(self.read);
        match self.problem {
            SetProblem::Missing { add, confirmed_by: known, reappears } => {
                let (write, destination) = (context.format_op(add), format_set_phrase("to"));
                let write_sentence = if add == known {
                    format!("Write {write} added {element}{destination} and was acknowledged")
                } else {
                    format!(
                        "Write {write} tried to add {element}{destination}, and {} showed that it was stored",
                        context.format_op(known)
                    )
                };
                let reappearance_note = if reappears { ". A read that started after that did include it" } else { "" };
                format!(
                    "{write_sentence}. Read {read} started {} but did not include it{reappearance_note}",
                    context.format_delay(known, self.read)
                )
            }
            SetProblem::Phantom => {
                format!(
                    "Read {read} returned {element}{} before any client had tried to add it",
                    format_set_phrase("from")
                )
            }
            SetProblem::Failed { add } => format!(
                "Write {} tried to add {element}{} and failed, so it should have had no effect. Read {read} returned \
                 it anyway",
                context.format_op(add),
                format_set_phrase("to")
            ),
            SetProblem::Duplicated => {
                format!("Read {read} returned {element}{} more than once", format_set_phrase("from"))
            }
        }
    }
}

/// A counter read that returned an impossible value.
#[derive(Debug)]
pub(crate) enum CounterAnomaly {
    /// `read` returned less than the lower `bound`, which is the initial value plus `updates`.
    TooLow { read: u64, value: i128, bound: i128, updates: Updates },
    /// `read` returned more than the upper `bound`, which is the initial value plus `updates`.
    TooHigh { read: u64, value: i128, bound: i128, updates: Updates },
    /// No subset of the updates with unknown outcomes gives the value of a final read.
    ImpossibleSum { read: u64, value: i128, updates: Updates },
    /// A node returned a lower value than in an earlier read, although it did not restart between the two reads.
    NonMonotonicRead { node: String, reads: [(u64, i64); 2] },
}

/// The updates that determine the lower or upper bound on the value of a read.
#[derive(Debug)]
pub(crate) struct Updates {
    pub(crate) indices: Vec<u64>,
    pub(crate) has_decrements: bool,
}

impl Updates {
    /// Formats the number of updates and their indices, such as `2 increments (#1 and #4)`.
    fn describe(&self) -> String {
        let noun = if self.has_decrements { "update" } else { "increment" };
        match self.indices.len() {
            0 => format!("no {noun}s"),
            1 => format!("1 {noun} ({})", format_indices(&self.indices)),
            count => format!("{count} {noun}s ({})", format_indices(&self.indices)),
        }
    }
}

impl Anomaly for CounterAnomaly {
    fn supporting_operations(&self) -> Vec<u64> {
        match self {
            CounterAnomaly::TooLow { updates, .. }
            | CounterAnomaly::TooHigh { updates, .. }
            | CounterAnomaly::ImpossibleSum { updates, .. } => {
                updates.indices.iter().copied().take(MAX_LISTED).collect()
            }
            CounterAnomaly::NonMonotonicRead { .. } => Vec::new(),
        }
    }

    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match self {
            CounterAnomaly::TooLow { .. } => ("Undercount", "counted less than it had acknowledged"),
            CounterAnomaly::TooHigh { .. } => ("Overcount", "counted more than clients had added"),
            CounterAnomaly::ImpossibleSum { .. } => ("Wrong count", "returned a total that no updates add up to"),
            CounterAnomaly::NonMonotonicRead { .. } => ("Non-monotonic read", "let a counter go backward"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let counter = context.format_object("counter", key);
        let describe_read =
            |read: &u64, value: &i128| format!("Read {} returned {value} for {counter}", context.format_op(*read));
        match self {
            CounterAnomaly::TooLow { read, value, bound, updates } if updates.has_decrements => format!(
                "{}. The value must be at least {bound}, even in the worst case for {}",
                describe_read(read, value),
                updates.describe()
            ),
            CounterAnomaly::TooLow { read, value, bound, updates } => format!(
                "{}. The system had acknowledged {} before the read started, so the value must be at least {bound}",
                describe_read(read, value),
                updates.describe()
            ),
            CounterAnomaly::TooHigh { read, value, bound, updates } => format!(
                "{}. By then, {} could have taken effect, so the value can be at most {bound}",
                describe_read(read, value),
                updates.describe()
            ),
            CounterAnomaly::ImpossibleSum { read, value, updates } => format!(
                "{} after the settle time. Clients had sent {}. These cannot add up to {value} if each acknowledged \
                 update counts once and each other update counts at most once",
                describe_read(read, value),
                updates.describe()
            ),
            CounterAnomaly::NonMonotonicRead { node, reads: [(first, high), (second, low)] } => format!(
                "Read #{first} at {node} returned {high} for {counter}. Read #{second} at the same node started {} but \
                 returned {low}, although {node} had not restarted",
                context.format_delay(*first, *second)
            ),
        }
    }
}

/// An invalid snapshot in a workload where clients only swap values between objects.
#[derive(Debug)]
pub(crate) enum SnapshotAnomaly {
    /// The snapshot contains a value that no client created.
    Unexpected { read: u64, value: Value },
    /// The snapshot does not contain every value exactly once.
    Torn {
        read: u64,
        /// A repeated value and the objects that hold it.
        repeated_value: Option<(Value, Vec<Value>)>,
        /// A missing value and the operation that created it.
        missing_value: Option<(Value, u64)>,
        /// A swap between the objects that hold the repeated value, and whether that swap was acknowledged.
        swap: Option<(u64, bool)>,
        /// The recent swaps that involve at least one of the objects that hold the repeated value. Only used if `swap`
        /// is `None`.
        related_swaps: Vec<u64>,
        /// The index of a later snapshot that is consistent, if there is any.
        later_consistent_read: Option<u64>,
    },
}

impl Anomaly for SnapshotAnomaly {
    fn supporting_operations(&self) -> Vec<u64> {
        let SnapshotAnomaly::Torn { swap, related_swaps, .. } = self else { return Vec::new() };
        let listed_swaps = related_swaps.iter().copied().filter(|_| related_swaps.len() <= MAX_LISTED);
        swap.iter().map(|(index, _)| *index).chain(listed_swaps).collect()
    }

    fn title(&self, context: &Context<'_>) -> Title {
        let fractured_read = || Title::new("Fractured read", "returned an inconsistent snapshot");
        match self {
            SnapshotAnomaly::Unexpected { .. } => Title::unexpected_value(),
            SnapshotAnomaly::Torn { later_consistent_read: Some(_), .. } => fractured_read(),
            // A swap that was still in progress during the snapshot may have completed correctly afterward.
            SnapshotAnomaly::Torn { read, swap: Some((swap, true)), .. } if context.are_concurrent(*read, *swap) => {
                fractured_read()
            }
            SnapshotAnomaly::Torn { repeated_value: None, .. } => Title::new("Torn swap", "lost a value"),
            SnapshotAnomaly::Torn { .. } => Title::new("Torn swap", "duplicated a value instead of swapping it"),
        }
    }

    fn describe(&self, _: &str, context: &Context<'_>) -> String {
        let (read, repeated_value, missing_value, swap, related_swaps, later_consistent_read) = match self {
            SnapshotAnomaly::Unexpected { read, value } => {
                let (read, value) = (context.format_op(*read), format_value(value));
                return format!("Snapshot {read} contains {value}, which no client had created");
            }
            SnapshotAnomaly::Torn {
                read,
                repeated_value,
                missing_value,
                swap,
                related_swaps,
                later_consistent_read,
            } => (read, repeated_value, missing_value, swap, related_swaps, later_consistent_read),
        };
        let noun = context.object_noun("key");
        let mut sentences = vec!["Clients only swap values, so every snapshot must contain each value once".to_owned()];
        let mut problems = Vec::new();
        if let Some((value, holders)) = repeated_value {
            let holders = format_list(holders.iter().map(format_value));
            problems.push(format!("shows the same value {} for {noun}s {holders}", format_value(value)));
        }
        if let Some((value, create)) = missing_value {
            problems.push(format!("is missing {}, which #{create} created", format_value(value)));
        }
        sentences.push(format!("Snapshot {} {}", context.format_op(*read), problems.join(", and ")));
        sentences.extend(swap.iter().map(|(swap, is_acknowledged)| {
            let outcome = match (is_acknowledged, context.are_concurrent(*read, *swap)) {
                (true, true) => "ran concurrently with the snapshot",
                (true, false) => "was acknowledged",
                (false, _) => "has an unknown outcome",
            };
            format!("Transaction {} was a swap between these {noun}s and {outcome}", context.format_op(*swap))
        }));
        if (1..=MAX_LISTED).contains(&related_swaps.len()) {
            let swap_noun = if related_swaps.len() == 1 { "Swap" } else { "Swaps" };
            let timing = match related_swaps[..] {
                [first, second] if context.are_concurrent(first, second) => "ran concurrently and each ",
                _ => "",
            };
            let related_swaps = context.format_ops(related_swaps);
            sentences.push(format!("{swap_noun} {related_swaps} {timing}involved at least one of these {noun}s"));
        }
        sentences.extend(
            later_consistent_read
                .iter()
                .map(|later| format!("The later snapshot {} is consistent", context.format_op(*later))),
        );
        sentences.join(". ")
    }
}

/// The index of an auction operation and the amount that the operation bid or announced.
pub(crate) type IndexedAmount = (u64, i64);

/// An auction that announced the wrong winner.
#[derive(Debug)]
pub(crate) enum AuctionAnomaly {
    /// No client had bid the announced amount.
    Phantom(IndexedAmount),
    /// Two announcements name different winners.
    TwoWinners([IndexedAmount; 2]),
    /// A lower amount won, although `bid` was acknowledged before any announcement started.
    Outbid { bid: IndexedAmount, winner: IndexedAmount },
}

impl Anomaly for AuctionAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        match self {
            AuctionAnomaly::Phantom(_) => Title::new("Unexpected winner", "announced a bid that no client had placed"),
            AuctionAnomaly::TwoWinners(_) => Title::new("Two winners", "sold the same item twice"),
            AuctionAnomaly::Outbid { .. } => Title::new("Wrong winner", "ignored a higher bid"),
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let item = context.format_object("item", key);
        let describe_announcement = |(index, amount): &IndexedAmount| {
            format!("Announcement {} named the bid of {amount} as the winner of {item}", context.format_op(*index))
        };
        match self {
            AuctionAnomaly::Phantom(winner) => {
                format!("{}, but no client had placed that bid", describe_announcement(winner))
            }
            AuctionAnomaly::TwoWinners([first, (second, amount)]) => format!(
                "{}. Announcement {} named the bid of {amount} instead. An item must have only one winner",
                describe_announcement(first),
                context.format_op(*second)
            ),
            AuctionAnomaly::Outbid { bid: (bid, amount), winner } => format!(
                "Bid {} offered {amount} and was acknowledged before any announcement started. {}, although that bid is \
                 lower",
                context.format_op(*bid),
                describe_announcement(winner)
            ),
        }
    }
}
