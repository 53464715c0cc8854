//! How often each link was followed: every incarnation of a node keeps the list of the redirects that it gave, and the nodes copy
//! what they lack of each other's lists, so that each redirect counts once, wherever it is shown.
//!
//! A redirect is on the node's disk before it is answered. An incarnation that ends without warning may have shown others more than
//! it had synced: the next incarnation keeps a list of its own, under a name of its own.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};

use crate::node::Node;
use crate::node::disk::DiskError;
use crate::node::journal::{Journal, JournalError};

/// At most this many redirects are copied at a time.
const MAX_BATCH_SIZE: usize = 500;

/// How much of each incarnation's list a node has.
pub(super) type ListLengths = BTreeMap<Arc<str>, usize>;

/// A piece of one incarnation's list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Segment {
    /// The node, and which incarnation: `n1/2`.
    #[serde(rename = "life")]
    pub(super) incarnation: Arc<str>,
    /// How many redirects come before it.
    pub(super) after: usize,
    /// The links that were followed.
    pub(super) followed: Vec<Arc<str>>,
}

/// A record of the journal.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    /// A new incarnation began.
    #[serde(rename = "Life")]
    Incarnation(Arc<str>),
    /// The present incarnation gave a redirect.
    Followed(Arc<str>),
}

/// The redirects that a node knows of; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Tally {
    incarnation: Arc<str>,
    journal: Journal<Record>,
    lists: Arc<Mutex<Lists>>,
}

#[derive(Debug, Default)]
struct Lists {
    by_incarnation: BTreeMap<Arc<str>, Vec<Arc<str>>>,
    totals: BTreeMap<Arc<str>, u64>,
}

impl Tally {
    /// Begins an incarnation of `node`, with what its earlier incarnations left on its disk.
    pub(super) async fn open(node: &Node) -> Result<Tally, JournalError> {
        let (journal, records) = Journal::open(&node.disk, "redirects")?;
        let mut lists = Lists::default();
        let mut incarnation: Arc<str> = "".into();
        for record in records {
            match record {
                Record::Incarnation(name) => incarnation = name,
                Record::Followed(code) => lists.append(&incarnation, code),
            }
        }
        let number: u64 = incarnation.rsplit('/').next().and_then(|number| number.parse().ok()).unwrap_or(0);
        let incarnation: Arc<str> = format!("{}/{}", node.id, number + 1).into();
        journal.write(&Record::Incarnation(incarnation.clone())).await?;
        node.board.begin_incarnation(&node.id, "redirects", number + 1);
        Ok(Tally { incarnation, journal, lists: Arc::new(Mutex::new(lists)) })
    }

    /// Counts one redirect of this node; it is durable when this returns.
    pub(super) async fn record_redirect(&self, code: &str) -> Result<(), DiskError> {
        let code: Arc<str> = code.into();
        // The journal first: the order on the disk is the order of the list.
        self.journal.append(&Record::Followed(code.clone()))?;
        self.lists().append(&self.incarnation, code);
        self.journal.sync().await
    }

    /// The name of this incarnation of the node.
    pub(super) fn incarnation(&self) -> &Arc<str> {
        &self.incarnation
    }

    /// How often a link was followed, as far as this node knows.
    pub(super) fn total(&self, code: &str) -> u64 {
        self.lists().totals.get(code).copied().unwrap_or(0)
    }

    /// How much this node knows.
    pub(super) fn list_lengths(&self) -> ListLengths {
        self.lists().by_incarnation.iter().map(|(incarnation, list)| (incarnation.clone(), list.len())).collect()
    }

    /// What this node knows and another, that knows so much, does not: at most [`MAX_BATCH_SIZE`] redirects of it.
    pub(super) fn missing_from(&self, peer_lengths: &ListLengths) -> Vec<Segment> {
        let lists = self.lists();
        let mut remaining = MAX_BATCH_SIZE;
        let mut segments = Vec::new();
        for (incarnation, list) in &lists.by_incarnation {
            let after = peer_lengths.get(incarnation).copied().unwrap_or(0);
            let followed: Vec<Arc<str>> = list.iter().skip(after).take(remaining).cloned().collect();
            remaining -= followed.len();
            if !followed.is_empty() {
                segments.push(Segment { incarnation: incarnation.clone(), after, followed });
            }
        }
        segments
    }

    /// Takes over what another node knew; what was known before changes nothing.
    pub(super) fn merge(&self, segments: Vec<Segment>) {
        let mut lists = self.lists();
        for Segment { incarnation, after, followed } in segments {
            let local_len = lists.by_incarnation.get(&incarnation).map_or(0, Vec::len);
            let Some(overlap) = local_len.checked_sub(after) else { continue };
            for code in followed.into_iter().skip(overlap) {
                lists.append(&incarnation, code);
            }
        }
    }

    fn lists(&self) -> MutexGuard<'_, Lists> {
        self.lists.lock().expect("the mutex is not poisoned")
    }
}

impl Lists {
    fn append(&mut self, incarnation: &Arc<str>, code: Arc<str>) {
        *self.totals.entry(code.clone()).or_default() += 1;
        self.by_incarnation.entry(incarnation.clone()).or_default().push(code);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::{ListLengths, Segment, Tally};
    use crate::node::disk::SimulatedDisk;
    use crate::test_cluster::standalone_node;

    /// The tally of a new incarnation of a node on this disk.
    fn start_incarnation(name: &str, disk: &SimulatedDisk) -> Tally {
        Tally::open(&standalone_node(name, disk))
            .now_or_never()
            .expect("the simulated disk completes immediately")
            .unwrap()
    }

    fn follow(tally: &Tally, code: &str) {
        tally.record_redirect(code).now_or_never().expect("the simulated disk completes immediately").unwrap();
    }

    #[test]
    fn duplicate_and_overlapping_segments_count_each_redirect_once() {
        let (from, to) =
            (start_incarnation("n1", &SimulatedDisk::default()), start_incarnation("n2", &SimulatedDisk::default()));
        for code in ["a", "b", "a"] {
            follow(&from, code);
        }
        let all_segments = from.missing_from(&ListLengths::new());
        let [Segment { incarnation, followed, .. }] = all_segments.as_slice() else {
            panic!("expected redirects from exactly one incarnation: {all_segments:?}")
        };
        let segment_after =
            |after: usize| Segment { incarnation: incarnation.clone(), after, followed: followed[after..].to_vec() };
        to.merge(vec![segment_after(2)]);
        assert_eq!(to.total("a"), 0, "the earlier updates have not arrived yet");
        for segments in [vec![segment_after(0)], vec![segment_after(1)], all_segments.clone(), vec![segment_after(2)]] {
            to.merge(segments);
            assert_eq!((to.total("a"), to.total("b")), (2, 1));
        }
        assert_eq!(from.missing_from(&to.list_lengths()), []);
        follow(&to, "a");
        assert_eq!((to.total("a"), from.total("a")), (3, 2));
        from.merge(to.missing_from(&from.list_lengths()));
        assert_eq!(from.total("a"), 3);
    }

    #[test]
    fn a_new_incarnation_keeps_old_counts_and_starts_a_new_list() {
        let disk = SimulatedDisk::default();
        let other = start_incarnation("n2", &SimulatedDisk::default());
        let first = start_incarnation("n1", &disk);
        follow(&first, "a");
        other.merge(first.missing_from(&other.list_lengths()));
        disk.lose_unsynced();
        let second = start_incarnation("n1", &disk);
        assert_eq!(second.total("a"), 1);
        follow(&second, "a");
        other.merge(second.missing_from(&other.list_lengths()));
        assert_eq!((second.total("a"), other.total("a")), (2, 2));
    }
}
