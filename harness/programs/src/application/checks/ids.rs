//! Compares the IDs that a query returned with the outcomes of an action's operations.
//!
//! The query runs concurrently with the workload, and reads the data at an unknown moment between its start and its
//! end. An ID is therefore required only if it was acknowledged before the query started. An ID is forbidden only if
//! every operation with that ID that was invoked before the query ended had failed before the query started.
//!
//! An ID is no longer required once a deletion that may come after its creation has been invoked, unless that deletion
//! has failed. It is forbidden once a deletion that certainly came after its creation has been acknowledged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netsplit_checker::{History, Kind};

use super::deletes::{Aim, Deleters};
use super::no_data;
use super::typed::canonical_id;
use crate::config_types::ActionRecord;
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::{Assumption, Inconclusive, Mismatch, Sample};

/// The minimum number of missing IDs that suggests a mistake in the query, if no ID at all is found.
const MIN_MISSING_FOR_HINT: usize = 3;

/// One operation of the action, or one deletion. Positions are indices in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
struct IdOperation {
    action: Arc<str>,
    /// The ID in this record is unknown until the response arrives if the action captures it.
    record: ActionRecord,
    /// Whether the ID was unknown at the invocation.
    captures_id: bool,
    invoked_at: u64,
    completion: Option<(u64, Kind)>,
}

impl IdOperation {
    /// Returns true if the operation was acknowledged before the event with `index`.
    fn is_ok_before(&self, index: u64) -> bool {
        self.outcome_before(index) == Some(Kind::Ok)
    }

    fn outcome_before(&self, index: u64) -> Option<Kind> {
        self.completion.filter(|(completed_at, _)| *completed_at < index).map(|(_, kind)| kind)
    }

    /// Returns whether the operation can have no effect after `index`. An abandoned attempt may take effect at any time.
    fn has_ended_before(&self, index: u64) -> bool {
        match self.outcome_before(index) {
            Some(Kind::Ok) => self.record.attempts <= 1,
            outcome => outcome == Some(Kind::Fail),
        }
    }
}

/// The operations of one action, collected incrementally from the history.
#[derive(Default)]
pub(super) struct IdLedger {
    action: String,
    deleters: Deleters,
    operations: Vec<IdOperation>,
    /// The position in `operations` of each operation that has not completed, by the position of its invocation.
    open_operations: BTreeMap<usize, usize>,
    event_count: usize,
}

impl IdLedger {
    pub(super) fn new(action: &str, deleters: Deleters) -> IdLedger {
        IdLedger { action: action.to_owned(), deleters, ..IdLedger::default() }
    }

    /// Reads the events that were appended since the last call.
    pub(super) fn update(&mut self, history: &History) {
        for position in self.event_count..history.len() {
            let Some(invoked_at) = history.operation_at(position).map(|operation| operation.invoked_at()) else {
                continue;
            };
            let event = history.event(position);
            if event.f != self.action && !self.deleters.contains(event.f) {
                continue;
            }

            let record = ActionRecord::from_event(event).unwrap_or_default();
            if event.kind == Kind::Invoke {
                self.open_operations.insert(invoked_at, self.operations.len());
                self.operations.push(IdOperation {
                    action: event.f.into(),
                    captures_id: record.id.is_none(),
                    record,
                    invoked_at: event.index,
                    completion: None,
                });
            } else if let Some(position) = self.open_operations.remove(&invoked_at) {
                let operation = &mut self.operations[position];
                operation.record = ActionRecord { id: record.id.or(operation.record.id.take()), ..record };
                operation.completion = Some((event.index, event.kind));
            }
        }
        self.event_count = history.len();
    }

    /// Treats the outcomes with these sorted completion indices as unknown.
    pub(super) fn excuse(&mut self, completion_indices: &[u64]) {
        for (index, kind) in self.operations.iter_mut().filter_map(|operation| operation.completion.as_mut()) {
            if completion_indices.binary_search(index).is_ok() {
                *kind = Kind::Info;
            }
        }
    }

    fn creations(&self) -> impl Iterator<Item = &IdOperation> {
        self.operations.iter().filter(|operation| *operation.action == *self.action)
    }

    /// Returns the deletions that had not failed before `query_start`.
    fn possible_deletions(&self, query_start: u64) -> impl Iterator<Item = &IdOperation> {
        let deletions = self.operations.iter().filter(|operation| *operation.action != *self.action);
        deletions.filter(move |deletion| deletion.outcome_before(query_start) != Some(Kind::Fail))
    }

    fn aim(&self, deletion: &IdOperation, creation: &IdOperation) -> Aim {
        self.deleters.aim(&deletion.action, &deletion.record, &creation.record)
    }

    /// Returns the constraints on the result of a query that started at `query_start`. Each constraint has an ID, and the
    /// invocation index of the operation that it follows from.
    fn constraints(&self, query_start: u64) -> Vec<(Constraint, &str, u64)> {
        let is_possible = |operation: &&IdOperation| operation.outcome_before(query_start) != Some(Kind::Fail);
        let deletions: Vec<&IdOperation> = self.possible_deletions(query_start).collect();
        let mut writers: BTreeMap<Option<&str>, Vec<&IdOperation>> = BTreeMap::new();
        for creation in self.creations().filter(is_possible) {
            writers.entry(creation.record.id.as_deref()).or_default().push(creation);
        }
        let constraints = self.creations().filter_map(|creation| {
            let id = creation.record.id.as_deref()?;
            // An operation whose ID is unknown may have written any ID.
            let writers = || [Some(id), None].into_iter().filter_map(|id| writers.get(&id)).flatten();
            let aim = |deletion: &IdOperation| self.aim(deletion, creation);
            let may_follow = |deletion: &&IdOperation| {
                matches!(aim(deletion), Aim::Certain | Aim::Possible) && !deletion.has_ended_before(creation.invoked_at)
            };
            let is_final = |deletion: &&&IdOperation| {
                self.deleters.is_explicit
                    && aim(deletion) == Aim::Certain
                    && deletion.is_ok_before(query_start)
                    && writers().all(|writer| writer.has_ended_before(deletion.invoked_at))
            };
            match creation.outcome_before(query_start)? {
                Kind::Fail if writers().next().is_none() => Some((Constraint::Refused, id, creation.invoked_at)),
                Kind::Ok if !deletions.iter().any(may_follow) => Some((Constraint::Required, id, creation.invoked_at)),
                Kind::Ok => Some((Constraint::Deleted, id, deletions.iter().find(is_final)?.invoked_at)),
                _ => None,
            }
        });
        constraints.collect()
    }

    /// Counts the deletions that may have removed one ID each, although nothing shows which.
    fn count_untraced_deletions(&self, query_start: u64) -> usize {
        let is_untraced = |deletion: &&IdOperation| {
            let aims = || self.creations().map(|creation| self.aim(deletion, creation));
            aims().any(|aim| aim == Aim::Unknown) && aims().all(|aim| aim != Aim::Certain)
        };
        self.possible_deletions(query_start).filter(is_untraced).count()
    }

    /// Returns whether the result of a query that started at `query_start` must contain any ID.
    pub(super) fn constrains_result(&self, query_start: u64) -> bool {
        self.constraints(query_start).iter().any(|(constraint, ..)| *constraint == Constraint::Required)
    }

    /// Returns the reason if the server gave one ID to several acknowledged operations. A result then cannot show whether
    /// one of them has overwritten the other.
    pub(super) fn find_repeated_id(&self) -> Option<Inconclusive> {
        let constraints = self.constraints(u64::MAX);
        let mut first_invocations = BTreeMap::new();
        for (_, id, invoked_at) in constraints.iter().filter(|(constraint, ..)| *constraint == Constraint::Required) {
            let is_from_server =
                self.creations().any(|creation| creation.invoked_at == *invoked_at && creation.captures_id);
            if let Some(first) = first_invocations.insert(id, invoked_at).filter(|_| is_from_server) {
                let reason = format!(
                    "the operations #{first} and #{invoked_at} both got the ID {}, so one may have overwritten the other. \
                     Send `{{unique}}` in the action and look for that value",
                    code(id)
                );
                return Some(no_data(reason));
            }
        }
        None
    }

    /// Explains why no result had to contain an ID.
    pub(super) fn explain_lack_of_ids(&self) -> Inconclusive {
        if !self.creations().any(|creation| creation.record.id.is_some() && creation.is_ok_before(u64::MAX)) {
            return Inconclusive::NothingAcknowledged(self.action.clone());
        }
        let reason =
            "every ID may have been deleted before the query. Lower the `weight` of the action that deletes".to_owned();
        no_data(reason)
    }

    /// Returns the acknowledged or doubtful creations whose IDs are not in `present`.
    fn absent_creations(&self, query_start: u64, present: &BTreeSet<String>) -> Vec<&IdOperation> {
        let present_ids: BTreeSet<String> = present.iter().map(|id| canonical_id(id)).collect();
        let is_absent = |creation: &&IdOperation| {
            matches!(creation.outcome_before(query_start), Some(Kind::Ok | Kind::Info))
                && creation.record.id.as_ref().is_none_or(|id| !present_ids.contains(&canonical_id(id)))
        };
        self.creations().filter(is_absent).collect()
    }

    /// Returns the actions that may have deleted an acknowledged ID that is not in `present`.
    pub(super) fn excusing_actions(&self, query_start: u64, present: &BTreeSet<String>) -> Vec<String> {
        let mut creations = self.absent_creations(query_start, present);
        creations.retain(|creation| creation.is_ok_before(query_start));
        let is_excuse =
            |deletion: &&IdOperation| creations.iter().any(|creation| self.aim(deletion, creation) == Aim::Certain);
        let actions: BTreeSet<&str> =
            self.possible_deletions(query_start).filter(is_excuse).map(|deletion| &*deletion.action).collect();
        actions.into_iter().map(str::to_owned).collect()
    }

    /// Returns the guess that a response is a success, if only the IDs that are not in `present` got responses of its form.
    pub(super) fn doubtful_acknowledgment(&self, query_start: u64, present: &BTreeSet<String>) -> Option<Assumption> {
        let absent = self.absent_creations(query_start, present);
        let acknowledged = self.creations().filter(|creation| creation.is_ok_before(query_start));
        let (missing, found): (Vec<_>, Vec<_>) =
            acknowledged.partition(|creation| absent.iter().any(|other| other.invoked_at == creation.invoked_at));
        let form = |creation: &&IdOperation| without_numbers(&creation.record.format_response().unwrap_or_default());
        let found_forms: BTreeSet<String> = found.iter().map(form).collect();
        let missing_forms: BTreeSet<String> = missing.iter().map(form).collect();
        let is_doubtful =
            !found_forms.is_empty() && missing_forms.len() == 1 && missing_forms.is_disjoint(&found_forms);
        missing_forms.into_iter().next().filter(|_| is_doubtful).map(Assumption::ResponseIsSuccess)
    }

    /// Returns the guesses without which `present` would lack an ID.
    pub(super) fn excuses(&self, query_start: u64, present: &BTreeSet<String>) -> Vec<Assumption> {
        let mut excuses = Vec::new();
        if !self.deleters.is_explicit {
            let actions = self.excusing_actions(query_start, present);
            excuses.extend((!actions.is_empty()).then_some(Assumption::Deletes(actions)));
        }
        let looked_like_failure = |IdOperation { record, .. }: &IdOperation| {
            record.is_unexpected_refusal() && !record.listed && matches!(record.status, Some(200..400))
        };
        if self.absent_creations(query_start, present).into_iter().any(looked_like_failure) {
            excuses.push(Assumption::ResponseIsFailure(self.action.clone()));
        }
        excuses
    }

    /// Compares the result of a query with the operations. The history had `query_start` events when the query started,
    /// and the ledger must have been updated after the query ended. Values that are not IDs of the action are ignored.
    pub(super) fn compare(&self, query_start: u64, present: &BTreeSet<String>) -> Option<Mismatch> {
        let constraints = self.constraints(query_start);
        let present_ids: BTreeSet<String> = present.iter().map(|id| canonical_id(id)).collect();
        let is_present = |id: &str| present_ids.contains(&canonical_id(id));
        let [missing, refused, deleted] =
            [Constraint::Required, Constraint::Refused, Constraint::Deleted].map(|kind| {
                let mut listed_ids = BTreeSet::new();
                let broken = constraints.iter().filter(|(constraint, id, _)| {
                    *constraint == kind && is_present(id) != (kind == Constraint::Required) && listed_ids.insert(*id)
                });
                broken.map(|&(_, id, index)| (id.to_owned(), index)).collect::<Sample<_>>()
            });
        if refused.total == 0 && (missing.total == 0 || missing.total <= self.count_untraced_deletions(query_start)) {
            return (deleted.total > 0).then_some(Mismatch::DeletedIds(deleted));
        }
        let has_known_id = self.creations().filter_map(|creation| creation.record.id.as_deref()).any(is_present);
        let unrelated_value =
            present.first().filter(|_| missing.total >= MIN_MISSING_FOR_HINT && !has_known_id).cloned();
        Some(Mismatch::Ids { missing, refused, unrelated_value })
    }
}

/// Replaces each word with a digit, such as an ID, with an ellipsis. The status at the start is kept.
fn without_numbers(response: &str) -> String {
    let (status, body) = response.split_at(response.find(' ').unwrap_or(response.len()));
    let is_separator = |c: char| !c.is_alphanumeric() && c != '-';
    let blank_word = |piece: &str| {
        let word = piece.trim_end_matches(is_separator);
        if word.contains(|c: char| c.is_ascii_digit()) {
            format!("…{}", &piece[word.len()..])
        } else {
            piece.to_owned()
        }
    };
    status.to_owned() + &body.split_inclusive(is_separator).map(blank_word).collect::<String>()
}

/// The reason for which an ID must be in a result, or must not be.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Constraint {
    Required,
    Refused,
    Deleted,
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event};
    use proptest::prelude::*;

    use super::*;

    const IDS: [&str; 2] = ["a", "b"];
    const OUTCOMES: [Kind; 3] = [Kind::Ok, Kind::Fail, Kind::Info];

    /// Builds a history in which operation `n` has the ID `specs[n].0` and ends with `specs[n].1`. Each entry of
    /// `order` advances one operation.
    fn build_history(specs: &[(usize, Kind)], order: &[usize]) -> History {
        let mut history = History::default();
        let mut step_counts = vec![0; specs.len()];
        for position in order.iter().map(|position| position % specs.len()) {
            let (id, outcome) = specs[position];
            let Some(&kind) = [Kind::Invoke, outcome].get(step_counts[position]) else { continue };
            step_counts[position] += 1;
            history.push(Event {
                index: history.len() as u64,
                value: &ActionRecord { id: Some(IDS[id].to_owned()), ..ActionRecord::default() }.to_value(),
                ..Event::new(Actor::Process(position as u64), kind, "add")
            });
        }
        history
    }

    /// Returns whether a correct store can return `present`. The oracle tries every moment at which the query may have
    /// read, and every subset of operations that may have been visible at that moment. A failed operation may be
    /// visible until it completes, because an application can undo its write.
    fn is_explainable(specs: &[(usize, Kind)], history: &History, start: usize, present: &BTreeSet<String>) -> bool {
        (start..=history.len()).any(|moment| {
            (0..1_u32 << specs.len()).any(|visible_set| {
                let is_visible = |position: usize| visible_set & (1 << position) != 0;
                let is_consistent = |position: usize| {
                    let last_event =
                        history.events_in(0..moment).rfind(|event| event.process == Actor::Process(position as u64));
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

    #[test]
    fn a_deletion_excuses_only_its_own_id_and_forbids_it_once_it_is_certain() {
        let application = toml::from_str("actions = { add.post = '/', remove.delete = '/' }").unwrap();
        // The expected results are whether `a` may be present, and whether it may be missing.
        for (deleted_by, deletion, order, expected) in [
            ("", (0, Kind::Ok), [0, 0, 1, 1], [true, true]),
            ("", (1, Kind::Ok), [0, 0, 1, 1], [true, false]),
            ("", (0, Kind::Fail), [0, 0, 1, 1], [true, false]),
            ("", (0, Kind::Ok), [1, 1, 0, 0], [true, false]),
            ("", (0, Kind::Info), [1, 1, 0, 0], [true, true]),
            ("deleted_by = []", (0, Kind::Ok), [0, 0, 1, 1], [true, false]),
            ("deleted_by = ['remove']", (0, Kind::Ok), [0, 0, 1, 1], [false, true]),
            ("deleted_by = ['remove']", (0, Kind::Ok), [0, 1, 0, 1], [true, true]),
            ("deleted_by = ['remove']", (0, Kind::Info), [0, 0, 1, 1], [true, true]),
        ] {
            let mut history = build_history(&[(0, Kind::Ok), deletion], &order);
            for position in 0..history.len() {
                if history.event(position).process == Actor::Process(1) {
                    history.set_f(position, "remove");
                }
            }
            let check = toml::from_str(&format!("contains = 'add'\n{deleted_by}")).unwrap();
            let mut ledger = IdLedger::new("add", Deleters::new(&check, &application));
            ledger.update(&history);
            let results = [BTreeSet::from(["a".to_owned()]), BTreeSet::new()];
            assert_eq!(
                results.map(|present| ledger.compare(4, &present).is_none()),
                expected,
                "{deleted_by} {deletion:?} {order:?}"
            );
        }
    }

    #[test]
    fn a_deletion_by_another_value_excuses_a_group_or_one_id() {
        let application = toml::from_str("actions = { add.post = '/', remove.delete = '/' }").unwrap();
        let check = toml::from_str("contains = 'add'\ndeleted_by = ['remove']").unwrap();
        // The expected results are for the results without any ID, with only `a`, and with only `b`.
        for (name, expected) in [("client", [false, false, true]), ("row", [false, true, true])] {
            let mut history = build_history(&[(0, Kind::Ok), (1, Kind::Ok), (0, Kind::Ok)], &[0, 0, 1, 1, 2, 2]);
            for (position, event) in history.clone().events().enumerate() {
                let mut record = ActionRecord::from_event(event).unwrap();
                if event.process == Actor::Process(2) {
                    history.set_f(position, "remove");
                    record = ActionRecord { id: None, values: [(name.to_owned(), 0.into())].into(), ..record };
                } else {
                    record.values.insert("client".into(), (event.index / 2).into());
                }
                history.set_value(position, &record.to_value());
            }
            let mut ledger = IdLedger::new("add", Deleters::new(&check, &application));
            ledger.update(&history);
            let results = [&[][..], &["a"], &["b"]].map(|ids| ids.iter().map(|id| (*id).to_owned()).collect());
            assert_eq!(results.map(|present| ledger.compare(6, &present).is_none()), expected, "{name}");
        }
    }

    #[test]
    fn an_id_that_the_server_issues_twice_proves_nothing() {
        for (second_id, is_captured, is_doubtful) in [(0, true, true), (1, true, false), (0, false, false)] {
            let mut history = build_history(&[(0, Kind::Ok), (second_id, Kind::Ok)], &[0, 0, 1, 1]);
            for position in 0..history.len() {
                if is_captured && history.event(position).kind == Kind::Invoke {
                    history.set_value(position, &ActionRecord::default().to_value());
                }
            }
            let mut ledger = IdLedger::new("add", Deleters::default());
            ledger.update(&history);
            assert_eq!(ledger.find_repeated_id().is_some(), is_doubtful);
        }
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
            let history = build_history(&specs, &order);
            let query_start = query_start.min(history.len());
            let present: BTreeSet<String> = present.into_iter().map(str::to_owned).collect();
            let mut ledger = IdLedger::new("add", Deleters::default());
            ledger.update(&history.events().take(query_start).collect());
            ledger.update(&history);
            let is_id_explainable = |id: &&str| {
                // An ID that no operation has used may be in the initial data.
                let is_unused = ledger.operations.iter().all(|operation| operation.record.id.as_deref() != Some(*id));
                let results = [vec![], vec!["a"], vec!["b"], vec!["a", "b"]];
                is_unused || results.iter().filter(|result| result.contains(id) == present.contains(*id)).any(|result| {
                    is_explainable(&specs, &history, query_start, &result.iter().map(|id| (*id).to_owned()).collect())
                })
            };
            prop_assert_eq!(ledger.compare(query_start as u64, &present).is_none(), IDS.iter().all(is_id_explainable));
        }
    }
}
