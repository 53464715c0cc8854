//! Lists every order in which the counterexample's operations could have taken effect, and explains why each order is
//! invalid. The reader can try the orders interactively.

use maud::{Html, html};
use netsplit_checker::{Evidence, Operation};

use crate::report::facts::account::operations::precedes;
use crate::report::facts::context::ReportContext;
use crate::report::facts::orders::{MISSING_WRITE_ANOMALIES, OrderChecker};
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting::{format_count, format_response, references, short_exchange, truncate};

/// The maximum number of operations to permute. Four operations already have 24 orders, and a reader would not try
/// more.
const MAX_OPERATIONS: usize = 4;

/// An order of the operations, given as indices into the operation list, and the reason why the order is invalid.
struct InvalidOrder {
    indices: Vec<usize>,
    reason: String,
}

/// Returns the interactive figure and a table of all orders. Returns `None` if ordering alone does not explain the
/// violation.
pub(crate) fn blocks(context: &ReportContext<'_>, checker: &str, operations: &[&Operation<'_>]) -> Option<Vec<Block>> {
    if !(2..=MAX_OPERATIONS).contains(&operations.len()) || !operations.iter().all(|operation| operation.is_ok()) {
        return None;
    }
    let checker = OrderChecker::new(context, checker)?;
    let mut orders = Vec::new();
    let mut table = CaptionedTable::new_text("Why each order is invalid", &["order", "problem"]);
    for indices in permutations(operations.len()) {
        let order: Vec<_> = indices.iter().map(|&index| operations[index]).collect();
        let reason = explain_rejection(context, &checker, &order)?;
        let labels = references(order.iter().map(|operation| operation.index()));
        table.add_row([labels.join(", "), reason.clone()]);
        orders.push(InvalidOrder { indices, reason });
    }
    let order_count_text = format_count(orders.len(), "order");
    Some(vec![
        Block::Figure(
            render_order_picker(context, operations, &orders),
            "Use the arrows to reorder the operations. An order is valid if running the operations one at a \
             time gives the observed results, and if no operation comes before an operation that completed \
             before it started."
                .to_owned(),
        ),
        Block::collapsed_table(&format!("All {order_count_text}"), table),
    ])
}

/// Returns the reason why this order is invalid, or `None` if no reason is found.
fn explain_rejection(context: &ReportContext<'_>, checker: &OrderChecker, order: &[&Operation<'_>]) -> Option<String> {
    for (position, earlier) in order.iter().enumerate() {
        if let Some(later) = order[position + 1..].iter().find(|later| precedes(later, earlier)) {
            let (earlier, later) = (earlier.index(), later.index());
            return Some(format!("#{later} completed before #{earlier} started, so #{earlier} cannot come first."));
        }
    }
    checker.check(order).iter().find_map(|evidence| describe_evidence(context, order, evidence))
}

/// Describes the evidence, using the operation indices of the original run. Returns `None` if the evidence may not
/// apply to the full run.
fn describe_evidence(
    context: &ReportContext<'_>,
    operations: &[&Operation<'_>],
    evidence: &Evidence,
) -> Option<String> {
    // Each operation has exactly two events in the sequential history.
    let original_operation = |index: u64| usize::try_from(index / 2).ok().and_then(|position| operations.get(position));
    if MISSING_WRITE_ANOMALIES.contains(&evidence.anomaly.as_str()) {
        return None;
    }
    let Some(culprit) = evidence.culprit.and_then(original_operation) else {
        return Some("In this order the operations could not have had these results.".to_owned());
    };
    let index = culprit.index();
    let add_op =
        evidence.operations.iter().filter_map(|index| original_operation(*index)).find(|other| other.f() == "add");
    Some(match (culprit.f(), evidence.legal.first(), add_op) {
        ("read", Some(legal_value), _) => {
            let response = truncate(format_response(context, culprit).as_deref().unwrap_or("ok"));
            format!("In this order #{index} would return {}, but it returned {response}.", truncate(legal_value))
        }
        ("read", None, Some(add_op)) if matches!(evidence.anomaly.as_str(), "lost" | "stale-read") => {
            let element = truncate(&add_op.argument().to_string());
            format!("In this order #{index} would return {element}, but its result does not include it.")
        }
        _ => format!("In this order #{index} ({}) could not have had this result.", short_exchange(context, culprit)),
    })
}

/// Returns all permutations of `0..count`, starting with the identity.
fn permutations(count: usize) -> Vec<Vec<usize>> {
    let mut orders: Vec<Vec<usize>> = vec![Vec::new()];
    for _ in 0..count {
        for order in std::mem::take(&mut orders) {
            let unused_indices = (0..count).filter(|index| !order.contains(index));
            orders.extend(unused_indices.map(|index| [&order[..], &[index]].concat()));
        }
    }
    orders
}

/// Renders the operations as a list that the reader can reorder. The list is hidden until the page's script shows it.
fn render_order_picker(context: &ReportContext<'_>, operations: &[&Operation<'_>], orders: &[InvalidOrder]) -> Html {
    html! {
        div.orders hidden {
            ol {
                @for (index, operation) in operations.iter().enumerate() {
                    li data-place=(index) { "#" (operation.index()) " " (short_exchange(context, operation)) }
                }
            }
            p.against aria-live="polite" {}
            ul hidden {
                @for order in orders {
                    @let indices: Vec<String> = order.indices.iter().map(usize::to_string).collect();
                    li data-order=(indices.join(" ")) { (order.reason) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::permutations;

    #[test]
    fn permutations_are_distinct_and_start_with_the_identity() {
        let orders = permutations(4);
        assert_eq!((orders.len(), orders[0].as_slice()), (24, [0, 1, 2, 3].as_slice()));
        let unique_orders: std::collections::BTreeSet<_> = orders.into_iter().collect();
        assert_eq!(unique_orders.len(), 24);
    }
}
