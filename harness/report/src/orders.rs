//! Every order in which the operations of the witness could have taken effect, and what speaks against each: the reader's own try.
//!
//! An order speaks for itself: its operations, asked one after another in it, are a history, which the checker of the run judges.

use std::time::Duration;

use maud::{Markup, html};
use netsplit_checker::{Checker, Event, Evidence, History, Operation, Outcome, Verdict};
use netsplit_runtime::system::Level;
use netsplit_workloads::Promise;

use super::document::Block;
use super::story::Story;
use super::table::captioned::CaptionedTable;
use super::words;

/// Four operations have 24 orders; more than that nobody tries.
const MOST_OPERATIONS: usize = 4;

/// These say that nobody wrote what was read. A witness need not have every write that its reads show, so here that may be false.
const OF_MISSING_WRITES: &[&str] = &["garbage-read", "never-written", "phantom", "thin-air-read", "unexpected"];

/// An order, by places in the list of operations, and what contradicts it.
struct Order {
    places: Vec<usize>,
    against: String,
}

/// The orders to be tried, and all of them as a table; `None` where the order alone does not contradict the answers.
pub(super) fn blocks(story: &Story<'_>, checker: &str, operations: &[&Operation<'_>]) -> Option<Vec<Block>> {
    let is_told = (2..=MOST_OPERATIONS).contains(&operations.len())
        && story.case.promised().level == Level::Linearizable
        && operations.iter().all(|operation| matches!(operation.outcome(), Outcome::Ok(_)));
    if !is_told {
        return None;
    }
    let promise = Promise { level: Level::Linearizable, settled_from: u64::MAX };
    let checker = (story.case.workload.checkers)(promise).into_iter().find(|known| known.name() == checker)?;
    let orders: Vec<Order> = permutations(operations.len())
        .into_iter()
        .map(|places| Some(Order { against: against(checker.as_ref(), operations, &places)?, places }))
        .collect::<Option<_>>()?;
    let mut table = CaptionedTable::words("Why each order is invalid", &["order", "problem"]);
    for order in &orders {
        let names = order.places.iter().map(|&place| format!("#{}", operations[place].index()));
        table.row([names.collect::<Vec<_>>().join(", "), order.against.clone()]);
    }
    let count = words::count(orders.len(), "order");
    Some(vec![
        Block::Figure(
            drawn(operations, &orders),
            "Use the arrows to reorder the operations. An order is valid if running the operations one at a \
             time gives the observed results, and if no operation comes before an operation that completed \
             before it started."
                .to_owned(),
        ),
        Block::More(format!("All {count}"), vec![Block::Table(table)]),
    ])
}

/// What contradicts this order; `None` if nothing does.
fn against(checker: &dyn Checker, operations: &[&Operation<'_>], places: &[usize]) -> Option<String> {
    let ordered: Vec<&Operation<'_>> = places.iter().map(|&place| operations[place]).collect();
    for (at, earlier) in ordered.iter().enumerate() {
        let had_ended = |later: &&&Operation<'_>| later.completed_at.is_some_and(|end| end < earlier.invoked_at);
        if let Some(later) = ordered[at + 1..].iter().find(had_ended) {
            let (earlier, later) = (earlier.index(), later.index());
            return Some(format!("#{later} completed before #{earlier} started, so #{earlier} cannot come first."));
        }
    }
    let Verdict::Invalid(evidence) = checker.check(&one_by_one(&ordered)) else { return None };
    evidence.iter().find_map(|evidence| contradiction(&ordered, evidence))
}

/// The history in which each was asked when the one before it had been answered.
fn one_by_one(ordered: &[&Operation<'_>]) -> History {
    let events = ordered.iter().flat_map(|operation| [Some(operation.invocation), operation.completion]).flatten();
    let number = |(index, event): (u64, &Event)| Event { index, time: Duration::from_millis(index), ..event.clone() };
    History { events: (0..).zip(events).map(number).collect() }
}

/// The evidence, in which operations have the names that they have in the run; `None` if it may be false of the run.
fn contradiction(ordered: &[&Operation<'_>], evidence: &Evidence) -> Option<String> {
    let named = |index: u64| usize::try_from(index / 2).ok().and_then(|at| ordered.get(at));
    if OF_MISSING_WRITES.contains(&evidence.anomaly.as_str()) {
        return None;
    }
    let Some(culprit) = evidence.culprit.and_then(named) else {
        return Some("In this order the operations could not have had these results.".to_owned());
    };
    let index = culprit.index();
    let add = evidence.operations.iter().filter_map(|index| named(*index)).find(|other| other.f() == "add");
    Some(match (culprit.f(), evidence.legal.first(), add) {
        ("read", Some(legal), _) => {
            let answer = words::clipped(&words::answer(culprit).unwrap_or_else(|| "ok".to_owned()));
            format!("In this order #{index} would return {}, but it returned {answer}.", words::clipped(legal))
        }
        ("read", None, Some(add)) if matches!(evidence.anomaly.as_str(), "lost" | "stale-read") => {
            let element = words::clipped(&add.invocation.value.to_string());
            format!("In this order #{index} would return {element}, but its result does not include it.")
        }
        _ => format!(
            "In this order #{index} ({}) could not have had this result.",
            words::clipped(&words::asked_and_answered(culprit))
        ),
    })
}

/// All orders of so many, beginning with the one that they have.
fn permutations(count: usize) -> Vec<Vec<usize>> {
    let mut all = vec![Vec::new()];
    for _ in 0..count {
        let longer = |order: Vec<usize>| {
            let free: Vec<usize> = (0..count).filter(|place| !order.contains(place)).collect();
            free.into_iter().map(move |place| [order.clone(), vec![place]].concat())
        };
        all = all.into_iter().flat_map(longer).collect();
    }
    all
}

/// The operations in a list whose order the reader changes; the page's script shows it.
fn drawn(operations: &[&Operation<'_>], orders: &[Order]) -> Markup {
    html! {
        div.orders hidden {
            ol {
                @for (place, operation) in operations.iter().enumerate() {
                    li data-place=(place) { "#" (operation.index()) " " (words::clipped(&words::asked_and_answered(operation))) }
                }
            }
            p.against aria-live="polite" {}
            ul hidden {
                @for order in orders {
                    @let places: Vec<String> = order.places.iter().map(usize::to_string).collect();
                    li data-order=(places.join(" ")) { (order.against) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::permutations;

    #[test]
    fn every_order_is_there_once_and_the_given_one_first() {
        let orders = permutations(4);
        assert_eq!((orders.len(), orders[0].as_slice()), (24, [0, 1, 2, 3].as_slice()));
        let distinct: std::collections::BTreeSet<_> = orders.into_iter().collect();
        assert_eq!(distinct.len(), 24);
    }
}
