//! What each level that needs no search adds to the order of sessions and reads (Biswas & Enea, OOPSLA 2019, figure 2): `force` is
//! told of each write that has to come before the one that somebody read.

use super::graph::{Builder, WR};
use super::session::{Read, Sessions};
use crate::Cause;

/// The transactions of a session that write one key, each with its place there.
type SessionWrites = (usize, Vec<(u32, u32)>);

/// No transaction, and no read.
const NONE: u32 = u32::MAX;

impl Sessions {
    /// Whoever a transaction has read from comes before what it reads later.
    pub(super) fn read_committed(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) {
        // of each key the reader that read it last, and where
        let mut last_read = vec![(NONE, 0); self.key_count];
        // for each key the writers of it among those read so far; only the newest since it was last read matter
        let mut pending: Vec<Vec<u32>> = vec![Vec::new(); self.key_count];
        let mut last_observed_by = vec![NONE; self.is_present.len()];
        for txn in self.present_txns() {
            let reads = &self.reads[txn];
            for (index, read) in reads.iter().enumerate() {
                last_read[read.key as usize] = (txn, index);
            }
            for (index, read) in reads.iter().enumerate() {
                let is_read_later = |key: u32| last_read[key as usize].0 == txn && last_read[key as usize].1 > index;
                for predecessor in pending[read.key as usize].drain(..) {
                    if Some(predecessor) != read.from {
                        add_constraint(predecessor, txn, read);
                    }
                }
                let Some(from) = read.from else { continue };
                if last_observed_by[from as usize] != txn {
                    last_observed_by[from as usize] = txn;
                    for key in self.writes[from].iter().filter(|key| is_read_later(**key)) {
                        pending[*key as usize].push(from);
                    }
                }
                // what was read now comes before what is read of this key next
                pending[read.key as usize].clear();
                pending[read.key as usize].extend(is_read_later(read.key).then_some(from));
            }
        }
    }

    /// Whoever a transaction reads from, or follows in its session, comes before what it reads of another writer.
    pub(super) fn read_atomic(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) {
        // of each key the reader that read it last, and where; and where it read the key of each of its reads before that
        let (mut last_read, mut previous_read) = (vec![(NONE, NONE); self.key_count], Vec::new());
        // the session's last writer of each key stands for those before it
        let mut last_writer = vec![(NONE, NONE); self.key_count];
        let mut last_observed_by = vec![NONE; self.is_present.len()];
        for (session, members) in (0..).zip(&self.txns_by_session) {
            for txn in members.iter().copied() {
                let reads = &self.reads[txn];
                previous_read.clear();
                for (index, read) in (0..).zip(reads) {
                    let (reader, previous) = std::mem::replace(&mut last_read[read.key as usize], (txn, index));
                    previous_read.push(if reader == txn { previous } else { NONE });
                }
                for from in reads.iter().filter_map(|read| read.from) {
                    if std::mem::replace(&mut last_observed_by[from as usize], txn) == txn {
                        continue;
                    }
                    for key in &self.writes[from] {
                        let (reader, mut index) = last_read[*key as usize];
                        while reader == txn && index != NONE {
                            let read = &reads[index as usize];
                            if read.from != Some(from) {
                                add_constraint(from, txn, read);
                            }
                            index = previous_read[index as usize];
                        }
                    }
                }
                for read in reads {
                    let (writer_session, predecessor) = last_writer[read.key as usize];
                    if writer_session == session && read.from != Some(predecessor) {
                        add_constraint(predecessor, txn, read);
                    }
                }
                self.writes[txn].iter().for_each(|key| last_writer[*key as usize] = (session, txn));
            }
        }
    }

    /// Whoever happened before a transaction comes before what it reads of another writer: for each session only its
    /// last writer of the key that happened before, found by vector clocks.
    pub(super) fn causal(&self, add_constraint: &mut impl FnMut(u32, u32, &Read)) -> Result<(), Cause> {
        const MAX_CLOCK_ENTRIES: usize = 400_000_000;
        let session_count = self.txns_by_session.len();
        if session_count.saturating_mul(self.is_present.len()) > MAX_CLOCK_ENTRIES {
            return Err(Cause::Memory(MAX_CLOCK_ENTRIES as u64 * 4));
        }
        let Some(order) = self.causal_order() else { return Ok(()) };
        let mut session_position = vec![(0, 0u32); self.is_present.len()];
        let mut writers: Vec<Vec<SessionWrites>> = vec![Vec::new(); self.key_count];
        for (session, members) in self.txns_by_session.iter().enumerate() {
            for (index, txn) in (1..).zip(members) {
                session_position[*txn as usize] = (session, index);
                for key in &self.writes[*txn] {
                    let writers = &mut writers[*key as usize];
                    match writers.last_mut().filter(|(last, _)| *last == session) {
                        Some((_, session_writes)) => session_writes.push((index, *txn)),
                        None => writers.push((session, vec![(index, *txn)])),
                    }
                }
            }
        }
        let mut clocks = vec![0u32; session_count * self.is_present.len()];
        let mut clock = vec![0u32; session_count];
        for txn in order {
            clock.fill(0);
            let from = self.reads[txn].iter().filter_map(|read| read.from);
            for predecessor in from.chain(self.predecessors[txn as usize]) {
                let (session, index) = session_position[predecessor as usize];
                let predecessor_clock = &clocks[predecessor as usize * session_count..][..session_count];
                clock
                    .iter_mut()
                    .zip(predecessor_clock)
                    .for_each(|(entry, predecessor_clock)| *entry = (*entry).max(*predecessor_clock));
                clock[session] = clock[session].max(index);
            }
            for read in &self.reads[txn] {
                for (session, members) in &writers[read.key as usize] {
                    // what happened before the write that was read is known to precede it
                    let already_ordered = read.from.map_or(0, |from| clocks[from as usize * session_count + session]);
                    if clock[*session] <= already_ordered {
                        continue;
                    }
                    let visible_count = members.partition_point(|(index, _)| *index <= clock[*session]);
                    // the session's order carries it over to earlier writers, but the one read from may be the last
                    let last = members[..visible_count].iter().rev().find(|(_, writer)| Some(*writer) != read.from);
                    if let Some((_, writer)) = last.filter(|(index, _)| *index > already_ordered) {
                        add_constraint(*writer, txn, read);
                    }
                }
            }
            clocks[txn as usize * session_count..][..session_count].copy_from_slice(&clock);
        }
        Ok(())
    }

    /// The transactions in an order that keeps sessions and reads, if there is one.
    fn causal_order(&self) -> Option<Vec<u32>> {
        let mut graph = Builder::new(self.is_present.len());
        let mut in_degree = vec![0u32; self.is_present.len()];
        for txn in self.present_txns() {
            let from = self.reads[txn].iter().filter_map(|read| read.from);
            for predecessor in from.chain(self.predecessors[txn as usize]) {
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
