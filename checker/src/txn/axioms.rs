//! The ordering axioms of the isolation levels that can be checked without a search (Biswas & Enea, OOPSLA 2019, figure
//! 2). Each level adds constraints to the session order and the write-read order.
//!
//! Each method calls `add_constraint(writer, reader, read)` for every `writer` that must commit before the write that
//! `read` observed.

use super::graph::{GraphBuilder, WR};
use super::session::{Read, Sessions};
use crate::Cause;

/// A session's index and its transactions that write one key, as `(position in session, transaction)`.
type SessionWrites = (usize, Vec<(u32, u32)>);

/// The sentinel for a missing transaction or read.
const NONE: u32 = u32::MAX;

impl Sessions {
    /// Applies the read committed axiom: once a transaction has read from a writer, its later reads must not return
    /// versions older than that writer's.
    pub(super) fn apply_read_committed_axiom(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) {
        // For each key, the last transaction that read it and the index of that read.
        let mut last_read = vec![(NONE, 0); self.key_count];
        // For each key, the already observed transactions that write it. Only those observed since the last read of the
        // key matter.
        let mut observed_writers: Vec<Vec<u32>> = vec![Vec::new(); self.key_count];
        let mut last_observed_by = vec![NONE; self.is_present.len()];
        for txn in self.present_txns() {
            let reads = &self.reads[txn];
            for (index, read) in reads.iter().enumerate() {
                last_read[read.key as usize] = (txn, index);
            }
            for (index, read) in reads.iter().enumerate() {
                let is_read_later = |key: u32| last_read[key as usize].0 == txn && last_read[key as usize].1 > index;
                for predecessor in observed_writers[read.key as usize].drain(..) {
                    if Some(predecessor) != read.writer {
                        add_constraint(predecessor, txn, read);
                    }
                }
                let Some(writer) = read.writer else { continue };
                if last_observed_by[writer as usize] != txn {
                    last_observed_by[writer as usize] = txn;
                    for key in self.writes[writer].iter().filter(|key| is_read_later(**key)) {
                        observed_writers[*key as usize].push(writer);
                    }
                }
                // The version that was just read must not be newer than the next version read from this key.
                observed_writers[read.key as usize].clear();
                observed_writers[read.key as usize].extend(is_read_later(read.key).then_some(writer));
            }
        }
    }

    /// Applies the read atomic axiom: a transaction must see all writes of the transactions that it reads from or
    /// follows in its session.
    pub(super) fn apply_read_atomic_axiom(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) {
        // `last_read` holds, for each key, the last transaction that read it and the index of that read.
        // `previous_read` links each read to the same transaction's previous read of that key.
        let (mut last_read, mut previous_read) = (vec![(NONE, NONE); self.key_count], Vec::new());
        // Only the session's last writer of each key is needed, because the earlier writers precede it.
        let mut last_writer = vec![(NONE, NONE); self.key_count];
        let mut last_observed_by = vec![NONE; self.is_present.len()];
        for (session, session_txns) in (0..).zip(&self.txns_by_session) {
            for txn in session_txns.iter().copied() {
                let reads = &self.reads[txn];
                previous_read.clear();
                for (index, read) in (0..).zip(reads) {
                    let (reader, previous) = std::mem::replace(&mut last_read[read.key as usize], (txn, index));
                    previous_read.push(if reader == txn { previous } else { NONE });
                }
                for writer in reads.iter().filter_map(|read| read.writer) {
                    if std::mem::replace(&mut last_observed_by[writer as usize], txn) == txn {
                        continue;
                    }
                    for key in &self.writes[writer] {
                        let (reader, mut index) = last_read[*key as usize];
                        while reader == txn && index != NONE {
                            let read = &reads[index as usize];
                            if read.writer != Some(writer) {
                                add_constraint(writer, txn, read);
                            }
                            index = previous_read[index as usize];
                        }
                    }
                }
                for read in reads {
                    let (writer_session, predecessor) = last_writer[read.key as usize];
                    if writer_session == session && read.writer != Some(predecessor) {
                        add_constraint(predecessor, txn, read);
                    }
                }
                self.writes[txn].iter().for_each(|key| last_writer[*key as usize] = (session, txn));
            }
        }
    }

    /// Applies the causal axiom: a transaction must see all writes of the transactions that happened before it. Only
    /// the last such writer of a key in each session needs a constraint, and vector clocks identify that writer.
    ///
    /// Returns an error if the vector clocks would use too much memory.
    pub(super) fn apply_causal_axiom(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) -> Result<(), Cause> {
        const MAX_CLOCK_ENTRIES: usize = 400_000_000;
        let session_count = self.txns_by_session.len();
        if session_count.saturating_mul(self.is_present.len()) > MAX_CLOCK_ENTRIES {
            return Err(Cause::Memory(MAX_CLOCK_ENTRIES as u64 * 4));
        }
        let Some(order) = self.causal_order() else { return Ok(()) };
        let mut session_position = vec![(0, 0u32); self.is_present.len()];
        let mut writers_by_key: Vec<Vec<SessionWrites>> = vec![Vec::new(); self.key_count];
        for (session, session_txns) in self.txns_by_session.iter().enumerate() {
            for (index, txn) in (1..).zip(session_txns) {
                session_position[*txn as usize] = (session, index);
                for key in &self.writes[*txn] {
                    let key_writers = &mut writers_by_key[*key as usize];
                    match key_writers.last_mut().filter(|(writer_session, _)| *writer_session == session) {
                        Some((_, session_writes)) => session_writes.push((index, *txn)),
                        None => key_writers.push((session, vec![(index, *txn)])),
                    }
                }
            }
        }
        let mut clocks = vec![0u32; session_count * self.is_present.len()];
        let mut clock = vec![0u32; session_count];
        for txn in order {
            clock.fill(0);
            for predecessor in self.causal_predecessors(txn) {
                let (session, index) = session_position[predecessor as usize];
                let source_clock = &clocks[predecessor as usize * session_count..][..session_count];
                clock
                    .iter_mut()
                    .zip(source_clock)
                    .for_each(|(entry, predecessor_entry)| *entry = (*entry).max(*predecessor_entry));
                clock[session] = clock[session].max(index);
            }
            for read in &self.reads[txn] {
                for (session, session_txns) in &writers_by_key[read.key as usize] {
                    // Transactions that happened before the observed write are already known to precede it.
                    let already_ordered =
                        read.writer.map_or(0, |source| clocks[source as usize * session_count + session]);
                    if clock[*session] <= already_ordered {
                        continue;
                    }
                    let visible_count = session_txns.partition_point(|(index, _)| *index <= clock[*session]);
                    // Session order extends the constraint to earlier writers. Skip the observed writer, which may
                    // itself be the last one.
                    let last_visible_write =
                        session_txns[..visible_count].iter().rev().find(|(_, writer)| Some(*writer) != read.writer);
                    if let Some((_, writer)) = last_visible_write.filter(|(index, _)| *index > already_ordered) {
                        add_constraint(*writer, txn, read);
                    }
                }
            }
            clocks[txn as usize * session_count..][..session_count].copy_from_slice(&clock);
        }
        Ok(())
    }

    /// Returns the transactions that `txn` read from, and its predecessor in its session.
    fn causal_predecessors(&self, txn: u32) -> impl Iterator<Item = u32> {
        self.reads[txn].iter().filter_map(|read| read.writer).chain(self.predecessors[txn as usize])
    }

    /// Returns the transactions in a topological order of the session and write-read edges, or `None` if those edges
    /// form a cycle.
    fn causal_order(&self) -> Option<Vec<u32>> {
        let mut graph = GraphBuilder::new(self.is_present.len());
        let mut in_degree = vec![0u32; self.is_present.len()];
        for txn in self.present_txns() {
            for predecessor in self.causal_predecessors(txn) {
                graph.add_edge(predecessor, txn, WR);
                in_degree[txn as usize] += 1;
            }
        }
        let graph = graph.build();
        let mut order: Vec<u32> = self.present_txns().filter(|txn| in_degree[*txn as usize] == 0).collect();
        let mut cursor = 0;
        while let Some(txn) = order.get(cursor).copied() {
            cursor += 1;
            for (next, _) in graph.outgoing(txn) {
                in_degree[*next as usize] -= 1;
                if in_degree[*next as usize] == 0 {
                    order.push(*next);
                }
            }
        }
        (order.len() == self.present_txns().count()).then_some(order)
    }
}
