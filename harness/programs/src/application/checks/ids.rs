//! Compares the IDs that a query returned with the outcomes of an action's operations.
//!
//! The query runs concurrently with the workload, and reads the data at an unknown moment between its start and its
//! end. An ID is therefore required only if it was acknowledged before the query started. An ID is forbidden only if
//! every operation with that ID that was invoked before the query ended had failed before the query started.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::{Actor, Event, Kind};
use netsplit_core::config::application::action_record::ActionRecord;
use netsplit_core::recording::checks::{Mismatch, Sample};

/// The minimum number of missing IDs that suggests a mistake in the query, if no ID at all is found.
const MIN_MISSING_FOR_HINT: usize = 3;

/// One operation of the action. Positions are indices in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
struct IdOperation {
    /// The ID, which is unknown until the response arrives if the action captures it.
    id: Option<String>,
    invoked_at: u64,
    completion: Option<(u64, Kind)>,
}

/// The operations of one action, collected incrementally from the history.
pub(super) struct IdLedger {
    pub(super) action: String,
    operations: Vec<IdOperation>,
    /// The position in `operations` of each process's operation that has not completed.
    open_operations: BTreeMap<u64, usize>,
    event_count: usize,
}

impl IdLedger {
    pub(super) fn new(action: &str) -> IdLedger {
        IdLedger { action: action.to_owned(), operations: Vec::new(), open_operations: BTreeMap::new(), event_count: 0 }
    }

    /// Reads the events that were appended since the last call.
    pub(super) fn update(&mut self, events: &[Event]) {
        for event in events[self.event_count..].iter().filter(|event| *event.f == *self.action) {
            let Actor::Process(process) = event.process else { continue };
            let id = ActionRecord::from_event(event).and_then(|record| record.id);
            if event.kind == Kind::Invoke {
                self.open_operations.insert(process, self.operations.len());
                self.operations.push(IdOperation { id, invoked_at: event.index, completion: None });
            } else if let Some(position) = self.open_operations.remove(&process) {
                let operation = &mut self.operations[position];
                operation.id = id.or(operation.id.take());
                operation.completion = Some((event.index, event.kind));
            }
        }
        self.event_count = events.len();
    }

    /// Treats the outcomes with these sorted completion indices as unknown.
    pub(super) fn excuse(&mut self, completion_indices: &[u64]) {
        for (index, kind) in self.operations.iter_mut().filter_map(|operation| operation.completion.as_mut()) {
            if completion_indices.binary_search(index).is_ok() {
                *kind = Kind::Info;
            }
        }
    }

    /// Returns whether any operation with an ID was acknowledged.
    pub(super) fn has_acknowledged_id(&self) -> bool {
        let is_acknowledged = |operation: &IdOperation| matches!(operation.completion, Some((_, Kind::Ok)));
        self.operations.iter().any(|operation| operation.id.is_some() && is_acknowledged(operation))
    }

    /// Compares the result of a query with the operations. The history had `query_start` events when the query started,
    /// and the ledger must have been updated after the query ended. Values that are not IDs of the action are ignored.
    pub(super) fn compare(&self, query_start: u64, present: &BTreeSet<String>) -> Option<Mismatch> {
        let outcome_before_query = |operation: &IdOperation| {
            operation.completion.filter(|(completed_at, _)| *completed_at < query_start).map(|(_, kind)| kind)
        };
        let possible_ids: BTreeSet<Option<&str>> = self
            .operations
            .iter()
            .filter(|operation| outcome_before_query(operation) != Some(Kind::Fail))
            .map(|operation| operation.id.as_deref())
            .collect();
        let offending = |outcome: Kind, is_offending: &dyn Fn(&str) -> bool| -> Sample<(String, u64)> {
            let mut listed_ids = BTreeSet::new();
            let operations =
                self.operations.iter().filter(|operation| outcome_before_query(operation) == Some(outcome));
            operations
                .filter_map(|operation| Some((operation.id.as_deref()?, operation.invoked_at)))
                .filter(|(id, _)| is_offending(id) && listed_ids.insert(*id))
                .map(|(id, index)| (id.to_owned(), index))
                .collect()
        };
        let missing = offending(Kind::Ok, &|id| !present.contains(id));
        // An operation whose ID is unknown may have written any ID.
        let is_forbidden = |id: &str| !possible_ids.contains(&Some(id)) && !possible_ids.contains(&None);
        let refused = offending(Kind::Fail, &|id| present.contains(id) && is_forbidden(id));
        let has_known_id =
            || self.operations.iter().filter_map(|operation| operation.id.as_ref()).any(|id| present.contains(id));
        let unrelated_value =
            present.first().filter(|_| missing.total >= MIN_MISSING_FOR_HINT && !has_known_id()).cloned();
        (missing.total + refused.total > 0).then_some(Mismatch::Ids { missing, refused, unrelated_value })
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::Value;
    use proptest::prelude::*;

    use super::*;

    const IDS: [&str; 2] = ["a", "b"];
    const OUTCOMES: [Kind; 3] = [Kind::Ok, Kind::Fail, Kind::Info];

    /// Builds a history in which operation `n` has the ID `specs[n].0` and ends with `specs[n].1`. Each entry of
    /// `order` advances one operation.
    fn build_history(specs: &[(usize, Kind)], order: &[usize]) -> Vec<Event> {
        let (mut events, mut step_counts) = (Vec::new(), vec![0; specs.len()]);
        for position in order.iter().map(|position| position % specs.len()) {
            let (id, outcome) = specs[position];
            let Some(&kind) = [Kind::Invoke, outcome].get(step_counts[position]) else { continue };
            step_counts[position] += 1;
            events.push(Event {
                index: events.len() as u64,
                time: std::time::Duration::ZERO,
                process: Actor::Process(position as u64),
                node: None,
                kind,
                f: "add".into(),
                key: Value::Nil,
                value: ActionRecord { id: Some(IDS[id].to_owned()), ..ActionRecord::default() }.to_value(),
                error: None,
            });
        }
        events
    }

    /// Returns whether a correct store can return `present`. The oracle tries every moment at which the query may have
    /// read, and every subset of operations that may have been visible at that moment. A failed operation may be
    /// visible until it completes, because an application can undo its write.
    fn is_explainable(specs: &[(usize, Kind)], events: &[Event], start: usize, present: &BTreeSet<String>) -> bool {
        (start..=events.len()).any(|moment| {
            (0..1_u32 << specs.len()).any(|visible_set| {
                let is_visible = |position: usize| visible_set & (1 << position) != 0;
                let is_consistent = |position: usize| {
                    let last_event =
                        events[..moment].iter().rfind(|event| event.process == Actor::Process(position as u64));
                    match last_event.map(|event| event.kind) {
                        None | Some(Kind::Fail) => !is_visible(position),
                        Some(Kind::Ok) => is_visible(position),
                        Some(_) => true,
                    }
                };
                let visible_ids = (0..specs.len()).filter(|position| is_visible(*position));
                (0..specs.len()).all(is_consistent)
                    && visible_ids.map(|position| IDS[specs[position].0].to_owned()).collect::<BTreeSet<_>>()
                        == *present
            })
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2000))]

        /// The store need not offer snapshots, so each ID is explained on its own.
        #[test]
        fn agrees_with_a_brute_force_search(
            specs in prop::collection::vec((0..IDS.len(), prop::sample::select(OUTCOMES.to_vec())), 1..5),
            order in prop::collection::vec(0..12_usize, 0..12),
            query_start in 0..9_usize,
            present in prop::sample::subsequence(IDS.to_vec(), 0..=2),
        ) {
            let events = build_history(&specs, &order);
            let query_start = query_start.min(events.len());
            let present: BTreeSet<String> = present.into_iter().map(str::to_owned).collect();
            let mut ledger = IdLedger::new("add");
            ledger.update(&events[..query_start]);
            ledger.update(&events);
            let is_id_explainable = |id: &&str| {
                // An ID that no operation has used may be in the initial data.
                let is_unused = ledger.operations.iter().all(|operation| operation.id.as_deref() != Some(*id));
                let results = [vec![], vec!["a"], vec!["b"], vec!["a", "b"]];
                is_unused || results.iter().filter(|result| result.contains(id) == present.contains(*id)).any(|result| {
                    is_explainable(&specs, &events, query_start, &result.iter().map(|id| (*id).to_owned()).collect())
                })
            };
            prop_assert_eq!(ledger.compare(query_start as u64, &present).is_none(), IDS.iter().all(is_id_explainable));
        }
    }
}
