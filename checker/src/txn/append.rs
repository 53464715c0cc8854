//! Analyzes transactions that append to and read lists. Each read reveals the order of all earlier appends, so the
//! dependencies between transactions can be inferred (Kingsbury & Alvaro, "Elle", VLDB 2020, section 4).

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::{Analysis, add_order_edges};
use super::append_cases as cases;
use super::cycles::Dependency;
use super::decode::{Mop, Txns};
use super::findings::TransactionAnomaly;
use super::graph::{GraphBuilder, RW, SCOPES, Traversal, WR, WW};
use super::model::Model;
use super::observations::Observations;
use crate::collect_map::CollectMap;
use crate::data::DataType;
use crate::{Checker, Evidence, History, Value, Verdict, sort};

/// Checks a history of list-append transactions against a consistency model.
#[derive(Clone, Copy, Debug)]
pub struct ListAppend {
    /// The model that the system claims to provide.
    pub expected: Model,
}

impl Default for ListAppend {
    fn default() -> ListAppend {
        ListAppend { expected: Model::StrictSerializable }
    }
}

impl Checker for ListAppend {
    fn name(&self) -> &'static str {
        "list-append"
    }

    fn data_type(&self) -> Option<DataType> {
        Some(DataType::List)
    }

    fn check(&self, history: &History) -> Verdict {
        analyze(history).verdict(self.expected)
    }
}

/// Finds the anomalies in a history of list-append transactions.
pub fn analyze(history: &History) -> Analysis {
    match Txns::decode(history, "append") {
        Ok(txns) => find_anomalies(&txns),
        Err(problem) => Analysis { problem: Some(problem), ..Analysis::default() }.finish(),
    }
}

fn find_anomalies(txns: &Txns<'_>) -> Analysis {
    let mut analysis = Analysis { vacuous: !txns.has_reads(), ..Analysis::default() };
    let lists = Lists::new(txns);
    cases::check_internal_consistency(&lists, &mut analysis);
    cases::check_lists(&lists, &mut analysis);
    super::lost_update::find_lost_updates(txns, &mut analysis, |mop| {
        let list = mop.list();
        (list.len(), list.last())
    });
    let duplicates = lists.duplicate_appends();
    if let Some((_, problem)) = duplicates.first_key_value() {
        analysis.problem = Some(problem.clone());
        // The lists without duplicate appends may still reveal an anomaly.
        let remaining_txns = txns.without_keys(&duplicates.into_keys().collect());
        analyze_dependencies(&Lists::new(&remaining_txns), &mut analysis);
    } else {
        analyze_dependencies(&lists, &mut analysis);
    }
    analysis.finish()
}

fn analyze_dependencies(lists: &Lists<'_, '_>, analysis: &mut Analysis) {
    lists.find_fractured_reads(analysis);
    analysis.fractures_sought = true;
    let mut graph = GraphBuilder::new(lists.txns.by_id.len());
    lists.add_edges(&mut graph);
    add_order_edges(lists.txns, &mut graph);
    let graph = graph.build();
    analysis.add_cycles(&graph, lists.txns, |step| lists.explain_dependency(step));
    if analysis.anomalies.is_empty() {
        return;
    }
    if analysis.reads_only_committed_versions() {
        analysis.decided = Observations::from_lists(lists).decide_levels(lists.txns, &graph);
    }
    for (scope, order_edge_kind) in SCOPES {
        let (component_ids, _) =
            graph.components(Traversal { edge_mask: WW | WR | RW | order_edge_kind, no_adjacent_rw: false });
        analysis.unordered.extend(lists.describe_unordered_appends(&component_ids).map(|reason| (scope, reason)));
    }
}

/// An append of one element.
pub(crate) struct Append<'h> {
    pub(crate) element: &'h Value,
    pub(crate) txn: u32,
    /// The element that the same transaction appended to this list just before.
    pub(crate) previous_element: Option<&'h Value>,
    /// Whether the same transaction later appended another element to this list.
    pub(crate) is_intermediate: bool,
    /// The element's position in the list, or `None` if it is not part of the known order.
    pub(crate) position: Option<u32>,
}

/// The appends, reads and inferred element order of one list.
#[derive(Default)]
pub(crate) struct List<'h> {
    /// The appends, sorted by element.
    pub(crate) appends: Vec<Append<'h>>,
    /// The completed reads, as `(transaction, elements)`.
    pub(crate) reads: Vec<(u32, &'h [Value])>,
    /// The longest read. If no element was read and only one append can have happened, this holds that append's
    /// element.
    pub(crate) longest_read: &'h [Value],
    /// The distinct elements in list order, each with the transaction that appended it, if any.
    pub(crate) element_order: Vec<(&'h Value, Option<u32>)>,
}

/// The lists of a history, indexed by key number.
pub(crate) struct Lists<'t, 'h> {
    pub(crate) txns: &'t Txns<'h>,
    /// The list of each key.
    pub(crate) by_key: Vec<List<'h>>,
}

impl<'h> List<'h> {
    /// Returns the append that added `element`, if any.
    pub(crate) fn find_append(&self, element: &Value) -> Option<&Append<'h>> {
        let index = self.appends.partition_point(|append| append.element < element);
        self.appends.get(index).filter(|append| append.element == element)
    }

    /// Returns the number of appends of `element` that may have taken effect.
    pub(crate) fn append_count(&self, element: &Value, txns: &Txns) -> usize {
        let start = self.appends.partition_point(|append| append.element < element);
        let appends = self.appends[start..].iter().take_while(|append| append.element == element);
        appends.filter(|append| !txns.is_aborted(append.txn)).count()
    }

    fn infer_order(&mut self, txns: &Txns) {
        // If an element was appended twice, sort the aborted append last so that lookups find the other one.
        self.appends.sort_by_key(|append| (append.element, txns.is_aborted(append.txn)));
        for (_, read) in &self.reads {
            if read.len() > self.longest_read.len() {
                self.longest_read = read;
            }
        }
        if self.longest_read.is_empty() {
            let mut non_aborted_appends = self.appends.iter().filter(|append| !txns.is_aborted(append.txn));
            if let (Some(only_append), None) = (non_aborted_appends.next(), non_aborted_appends.next()) {
                self.longest_read = std::slice::from_ref(only_append.element);
            }
        }
        let mut garbage_elements = BTreeSet::new();
        for element in self.longest_read {
            let index = self.appends.partition_point(|append| append.element < element);
            let position = u32::try_from(self.element_order.len()).ok();
            match self.appends.get_mut(index).filter(|append| append.element == element) {
                Some(append) if append.position.is_none() => {
                    append.position = position;
                    self.element_order.push((element, Some(append.txn)));
                }
                None if garbage_elements.insert(element) => self.element_order.push((element, None)),
                _ => {}
            }
        }
    }
}

impl<'t, 'h> Lists<'t, 'h> {
    fn new(txns: &'t Txns<'h>) -> Lists<'t, 'h> {
        let mut by_key: Vec<List<'h>> = Vec::new();
        by_key.resize_with(txns.keys.len(), List::default);
        for (txn, _) in txns.outcomes() {
            for mop in txns.mops(txn) {
                let list = &mut by_key[mop.key as usize];
                if mop.is_write {
                    let mut previous_element = None;
                    if let Some(previous) = list.appends.last_mut().filter(|append| append.txn == txn) {
                        previous.is_intermediate = true;
                        previous_element = Some(previous.element);
                    }
                    let element = mop.value;
                    list.appends.push(Append {
                        element,
                        txn,
                        previous_element,
                        is_intermediate: false,
                        position: None,
                    });
                } else {
                    list.reads.push((txn, mop.list()));
                }
            }
        }
        for list in &mut by_key {
            list.infer_order(txns);
        }
        Lists { txns, by_key }
    }

    /// Returns `txn`, or `None` if that transaction aborted.
    pub(super) fn unless_aborted(&self, txn: Option<u32>) -> Option<u32> {
        txn.filter(|txn| !self.txns.is_aborted(*txn))
    }

    /// Returns the transaction of each append to `list` that may have taken effect but is not part of the known order.
    pub(super) fn unread_writers(&self, list: &List<'_>) -> Vec<u32> {
        let unread_appends = list.appends.iter().filter(|append| append.position.is_none());
        unread_appends.map(|append| append.txn).filter(|txn| !self.txns.is_aborted(*txn)).collect()
    }

    /// Returns the original key for a key number.
    pub(crate) fn original_key(&self, key: usize) -> &Value {
        self.txns.keys[key]
    }

    /// Returns the lists to which the same element was appended twice, each with an error message. Reads cannot
    /// distinguish such appends.
    fn duplicate_appends(&self) -> BTreeMap<u32, String> {
        let find_duplicate = |(key_id, list): (u32, &List<'_>)| {
            let pair = list.appends.windows(2).find(|pair| {
                pair[0].element == pair[1].element && pair.iter().all(|append| !self.txns.is_aborted(append.txn))
            })?;
            let (first_index, second_index) =
                (self.txns.history_index(pair[0].txn), self.txns.history_index(pair[1].txn));
            let (element, key) = (pair[0].element, self.original_key(key_id as usize));
            Some((
                key_id,
                format!(
                    "#{first_index} and #{second_index} both appended {element} to {key}; appended values must be unique"
                ),
            ))
        };
        (0..).zip(&self.by_key).filter_map(find_duplicate).collect_map()
    }

    /// Describes two transactions in the same strongly connected component that both made unread appends to one list,
    /// if there is such a pair.
    fn describe_unordered_appends(&self, component_ids: &[u32]) -> Option<String> {
        self.by_key.iter().enumerate().find_map(|(key, list)| {
            let unread_appends =
                sort::unique(self.unread_writers(list).into_iter().map(|txn| (component_ids[txn as usize], txn)));
            let pair = unread_appends.windows(2).find(|pair| pair[0].0 == pair[1].0)?;
            let (first_index, second_index) = (self.txns.history_index(pair[0].1), self.txns.history_index(pair[1].1));
            Some(format!(
                "no read shows whether #{first_index} or #{second_index} appended to {} first",
                self.original_key(key)
            ))
        })
    }

    fn add_edges(&self, graph: &mut GraphBuilder) {
        for list in &self.by_key {
            let mut readers_by_length: Vec<Vec<u32>> = vec![Vec::new(); list.element_order.len() + 1];
            for (reader, read) in &list.reads {
                let Some(last_element) = read.last() else {
                    readers_by_length[0].push(*reader);
                    continue;
                };
                let Some(append) = list.find_append(last_element) else { continue };
                if let Some(writer) = self.unless_aborted(Some(append.txn)) {
                    graph.add_edge(writer, *reader, WR);
                }
                // The next element in the order is an anti-dependency only if this read is a prefix of that order. That
                // excludes reads with a different order or a repeated element.
                let is_prefix_ending_at =
                    |position: &u32| *position as usize + 1 == read.len() && list.longest_read.starts_with(read);
                if let Some(position) = append.position.filter(is_prefix_ending_at) {
                    readers_by_length[position as usize + 1].push(*reader);
                }
            }
            let mut previous_writer: Option<u32> = None;
            for (position, (_, writer)) in list.element_order.iter().enumerate() {
                let writer = self.unless_aborted(*writer);
                if let Some(writer) = writer {
                    graph.connect_all(previous_writer.as_slice(), &[writer], WW);
                    graph.connect_all(&readers_by_length[position], &[writer], RW);
                }
                previous_writer = writer;
            }
            // Unread appends come after every element that was read.
            let unread_writers = self.unread_writers(list);
            graph.connect_all(previous_writer.as_slice(), &unread_writers, WW);
            graph.connect_all(&readers_by_length[list.element_order.len()], &unread_writers, RW);
        }
    }

    /// Finds fractured reads, in which a transaction sees one append of another transaction but misses that
    /// transaction's append to a different list.
    fn find_fractured_reads(&self, analysis: &mut Analysis) {
        for reader in self.txns.committed() {
            let external_reads = self.external_reads(reader);
            for (key, read) in &external_reads {
                let Some(last_append) = read.last().and_then(|last| self.by_key[*key as usize].find_append(last))
                else {
                    continue;
                };
                let Some(writer) = self.unless_aborted(Some(last_append.txn)).filter(|writer| *writer != reader) else {
                    continue;
                };
                let is_missed_append = |mop: &&Mop<'h>| {
                    let longest = self.by_key[mop.key as usize].longest_read;
                    let other_read = external_reads
                        .get(&mop.key)
                        .filter(|other_read| mop.is_write && longest.starts_with(other_read));
                    other_read.is_some_and(|other_read| !other_read.contains(mop.value))
                };
                if let Some(missed_append) = self.txns.mops(writer).iter().find(is_missed_append) {
                    let anomaly = TransactionAnomaly::FracturedRead {
                        reader: self.txns.history_index(reader),
                        writer: self.txns.history_index(writer),
                        other_key: self.original_key(missed_append.key as usize).clone(),
                        element: missed_append.value.clone(),
                    };
                    analysis.add_typed_anomaly(self.original_key(*key as usize), anomaly);
                }
            }
        }
    }

    /// Returns the first read of each list that `txn` made before appending to that list.
    fn external_reads(&self, txn: u32) -> BTreeMap<u32, &'h [Value]> {
        let (mut reads, mut written_keys) = (BTreeMap::new(), BTreeSet::new());
        for mop in self.txns.mops(txn) {
            if mop.is_write {
                written_keys.insert(mop.key);
            } else if !written_keys.contains(&mop.key) {
                reads.entry(mop.key).or_insert_with(|| mop.list());
            }
        }
        reads
    }

    /// Describes in words why one transaction must precede another.
    fn explain_dependency(&self, dependency: Dependency) -> String {
        let (from_index, to_index) = (self.txns.history_index(dependency.from), self.txns.history_index(dependency.to));
        for mop in self.txns.mops(dependency.to) {
            let (list, key) = (&self.by_key[mop.key as usize], self.original_key(mop.key as usize));
            let last_element = mop.list().last().filter(|_| dependency.kind == WR && !mop.is_write);
            if let Some(last) =
                last_element.filter(|last| list.find_append(last).is_some_and(|w| w.txn == dependency.from))
            {
                return format!(
                    "#{to_index} read {} from {key}, and #{from_index} appended the last element, {last}",
                    mop.value
                );
            }
            if dependency.kind == WR || !mop.is_write {
                continue;
            }
            let known_position = list.find_append(mop.value).and_then(|append| append.position);
            let position = known_position.map_or(list.element_order.len(), |position| position as usize);
            let predecessor = position.checked_sub(1).map(|position| list.element_order[position]);
            if let (WW, Some((element, _))) =
                (dependency.kind, predecessor.filter(|entry| entry.1 == Some(dependency.from)))
            {
                let value = mop.value;
                return match known_position {
                    Some(_) => format!(
                        "reads show that #{to_index} appended {value} to {key} after #{from_index} appended {element}"
                    ),
                    None => format!(
                        "no read of {key} includes #{to_index}'s {value}, which therefore comes after #{from_index}'s {element}"
                    ),
                };
            }
            let is_preceding_read = |candidate: &&Mop| {
                !candidate.is_write
                    && candidate.key == mop.key
                    && candidate.list().last() == predecessor.map(|entry| entry.0)
            };
            if let (RW, Some(preceding_read)) =
                (dependency.kind, self.txns.mops(dependency.from).iter().find(is_preceding_read))
            {
                let observed_text = if preceding_read.list().is_empty() {
                    "as empty".to_owned()
                } else {
                    format!("as {}", preceding_read.value)
                };
                // If several appends were never read, it is unknown which of them came next.
                let next_suffix = if known_position.is_some() { " next" } else { "" };
                return format!(
                    "#{from_index} read {key} {observed_text}, without {}, which #{to_index} appended{next_suffix}",
                    mop.value
                );
            }
        }
        format!("#{to_index} depends on #{from_index}")
    }
}

/// Builds the evidence for an anomaly that involves individual reads and writes of one key.
pub(crate) fn key_evidence(key: &Value, summary: String, operations: Vec<u64>, culprit: u64) -> Evidence {
    Evidence { summary, operations, culprit: Some(culprit), key: key.to_string(), ..Evidence::default() }.sorted()
}
