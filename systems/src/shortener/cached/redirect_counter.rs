//! Counts how often each link was followed. Every incarnation of a node keeps a list of the redirects that it served.
//! Nodes fetch the missing parts of each other's lists, so every node counts each redirect once.
//!
//! A redirect is synced to disk before the response is sent. An incarnation that crashes may have shared redirects that
//! it had not synced yet. The next incarnation therefore starts a new list under a new name. A node keeps the lists of its peers
//! only in memory, until it inherits them in a resize.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::net::call::Unavailable;
use crate::node::Node;
use crate::node::disk::DiskError;
use crate::node::journal::{Journal, JournalError};
use crate::node::lifecycle::Lifecycle;
use crate::operations::require_membership;
use crate::sync::Mutex;

/// The maximum number of redirects in one reply.
const MAX_BATCH_SIZE: usize = 500;

/// The number of entries that a node has from each incarnation's list.
pub(super) type ListLengths = BTreeMap<Arc<str>, usize>;

/// A contiguous segment of one incarnation's list of redirects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Segment {
    /// The node and its incarnation number, such as `n1/2`.
    #[serde(rename = "life")]
    pub(super) incarnation: Arc<str>,
    /// The number of redirects in the list before this segment.
    pub(super) after: usize,
    /// The codes of the links that were followed.
    pub(super) followed: Vec<Arc<str>>,
}

/// A journal record.
#[derive(Debug, Serialize, Deserialize)]
enum Record {
    /// A new incarnation began.
    #[serde(rename = "Life")]
    Incarnation(Arc<str>),
    /// The current incarnation served a redirect for this link.
    Followed(Arc<str>),
    /// The node has taken over these redirects, because their origin may leave.
    Inherited(Segment),
}

/// The redirects that a node knows about. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct RedirectCounter {
    incarnation: Arc<str>,
    journal: Journal<Record>,
    lifecycle: Lifecycle,
    lists: Arc<Mutex<RedirectLists>>,
}

#[derive(Debug, Default)]
struct RedirectLists {
    codes_by_incarnation: BTreeMap<Arc<str>, Vec<Arc<str>>>,
    counts_by_code: BTreeMap<Arc<str>, u64>,
    /// The number of entries in the journal, for the lists of other incarnations.
    stored_lengths: ListLengths,
}

impl RedirectCounter {
    /// Starts a new incarnation of `node` and loads the redirects that earlier incarnations saved to disk.
    pub(super) async fn open(node: &Node) -> Result<RedirectCounter, JournalError> {
        let (journal, records) = Journal::open(&node.disk, "redirects")?;
        let mut lists = RedirectLists::default();
        let mut incarnation: Arc<str> = "".into();
        for record in records {
            match record {
                Record::Incarnation(name) => incarnation = name,
                Record::Followed(code) => lists.append(&incarnation, code),
                Record::Inherited(segment) => lists.merge(segment),
            }
        }
        lists.stored_lengths = lists.lengths();
        let previous_incarnation_number: u64 =
            incarnation.rsplit('/').next().and_then(|number_text| number_text.parse().ok()).unwrap_or(0);
        let incarnation_number = node.next_incarnation(previous_incarnation_number);
        let incarnation: Arc<str> = format!("{}/{incarnation_number}", node.id).into();
        journal.write(&Record::Incarnation(incarnation.clone())).await?;
        node.board.begin_incarnation(&node.id, "redirects", incarnation_number);
        Ok(RedirectCounter {
            incarnation,
            journal,
            lifecycle: node.lifecycle.clone(),
            lists: Arc::new(Mutex::new(lists)),
        })
    }

    /// Counts a redirect that this node serves. The count is durable when this method returns.
    pub(super) async fn count(&self, code: &str) -> Result<(), Unavailable> {
        require_membership(&self.lifecycle)?;
        self.record_redirect(code).await.map_err(|error| Unavailable::MayTakeEffect(error.to_string()))
    }

    async fn record_redirect(&self, code: &str) -> Result<(), DiskError> {
        let code: Arc<str> = code.into();
        // Append to the journal first, so that the order on disk matches the order in the list.
        self.journal.append(&Record::Followed(code.clone()))?;
        self.lists.lock().append(&self.incarnation, code);
        self.journal.sync().await
    }

    /// Returns the name of the node's current incarnation.
    pub(super) fn incarnation(&self) -> &Arc<str> {
        &self.incarnation
    }

    /// Returns the number of redirects for a link that this node knows about.
    pub(super) fn redirect_count(&self, code: &str) -> u64 {
        self.lists.lock().counts_by_code.get(code).copied().unwrap_or(0)
    }

    /// Returns the length of each incarnation's list on this node.
    pub(super) fn list_lengths(&self) -> ListLengths {
        self.lists.lock().lengths()
    }

    /// Makes the redirects that this node has fetched from its peers durable.
    pub(super) async fn inherit(&self) -> Result<(), DiskError> {
        let mut lengths = self.lists.lock().stored_lengths.clone();
        lengths.insert(self.incarnation.clone(), usize::MAX);

        while let Some(segment) = self.segments_missing_from(&lengths).into_iter().next() {
            lengths.insert(segment.incarnation.clone(), segment.after + segment.followed.len());
            self.journal.append(&Record::Inherited(segment))?;
        }
        self.journal.sync().await?;
        self.lists.lock().stored_lengths = lengths;
        Ok(())
    }

    /// Returns up to [`MAX_BATCH_SIZE`] redirects that a peer is missing, given the lengths of the peer's lists.
    pub(super) fn segments_missing_from(&self, peer_lengths: &ListLengths) -> Vec<Segment> {
        let lists = self.lists.lock();
        let mut remaining_capacity = MAX_BATCH_SIZE;
        let mut segments = Vec::new();
        for (incarnation, list) in &lists.codes_by_incarnation {
            let start_offset = peer_lengths.get(incarnation).copied().unwrap_or(0);
            let followed_codes: Vec<Arc<str>> =
                list.iter().skip(start_offset).take(remaining_capacity).cloned().collect();
            remaining_capacity -= followed_codes.len();
            if !followed_codes.is_empty() {
                segments.push(Segment {
                    incarnation: incarnation.clone(),
                    after: start_offset,
                    followed: followed_codes,
                });
            }
        }
        segments
    }

    /// Merges segments from another node. Redirects that this node already has are ignored.
    pub(super) fn merge(&self, segments: Vec<Segment>) {
        let mut lists = self.lists.lock();
        for segment in segments {
            lists.merge(segment);
        }
    }
}

impl RedirectLists {
    fn lengths(&self) -> ListLengths {
        self.codes_by_incarnation.iter().map(|(incarnation, list)| (incarnation.clone(), list.len())).collect()
    }

    fn merge(&mut self, Segment { incarnation, after, followed }: Segment) {
        let local_len = self.codes_by_incarnation.get(&incarnation).map_or(0, Vec::len);
        let Some(overlap_len) = local_len.checked_sub(after) else { return };
        for code in followed.into_iter().skip(overlap_len) {
            self.append(&incarnation, code);
        }
    }

    fn append(&mut self, incarnation: &Arc<str>, code: Arc<str>) {
        *self.counts_by_code.entry(code.clone()).or_default() += 1;
        self.codes_by_incarnation.entry(incarnation.clone()).or_default().push(code);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::{ListLengths, RedirectCounter, Segment};
    use crate::node::disk::SimulatedDisk;
    use crate::test_cluster::standalone_node;

    /// Returns the redirect counter for a new incarnation of a node on this disk.
    fn start_incarnation(name: &str, disk: &SimulatedDisk) -> RedirectCounter {
        RedirectCounter::open(&standalone_node(name, disk))
            .now_or_never()
            .expect("the simulated disk completes immediately")
            .unwrap()
    }

    fn record_redirect(counter: &RedirectCounter, code: &str) {
        counter.record_redirect(code).now_or_never().expect("the simulated disk completes immediately").unwrap();
    }

    #[test]
    fn duplicate_and_overlapping_segments_count_each_redirect_once() {
        let (source, destination) =
            (start_incarnation("n1", &SimulatedDisk::default()), start_incarnation("n2", &SimulatedDisk::default()));
        for code in ["a", "b", "a"] {
            record_redirect(&source, code);
        }
        let all_segments = source.segments_missing_from(&ListLengths::new());
        let [Segment { incarnation, followed, .. }] = all_segments.as_slice() else {
            panic!("expected redirects from exactly one incarnation: {all_segments:?}")
        };
        let segment_from_offset = |offset: usize| Segment {
            incarnation: incarnation.clone(),
            after: offset,
            followed: followed[offset..].to_vec(),
        };
        destination.merge(vec![segment_from_offset(2)]);
        assert_eq!(destination.redirect_count("a"), 0, "the earlier updates have not arrived yet");
        for segments in [
            vec![segment_from_offset(0)],
            vec![segment_from_offset(1)],
            all_segments.clone(),
            vec![segment_from_offset(2)],
        ] {
            destination.merge(segments);
            assert_eq!((destination.redirect_count("a"), destination.redirect_count("b")), (2, 1));
        }
        assert_eq!(source.segments_missing_from(&destination.list_lengths()), []);
        record_redirect(&destination, "a");
        assert_eq!((destination.redirect_count("a"), source.redirect_count("a")), (3, 2));
        source.merge(destination.segments_missing_from(&source.list_lengths()));
        assert_eq!(source.redirect_count("a"), 3);
    }

    #[test]
    fn a_new_incarnation_keeps_old_counts_and_starts_a_new_list() {
        let disk = SimulatedDisk::default();
        let peer_counter = start_incarnation("n2", &SimulatedDisk::default());
        let first_incarnation = start_incarnation("n1", &disk);
        record_redirect(&first_incarnation, "a");
        peer_counter.merge(first_incarnation.segments_missing_from(&peer_counter.list_lengths()));
        disk.lose_unsynced();
        let second_incarnation = start_incarnation("n1", &disk);
        assert_eq!(second_incarnation.redirect_count("a"), 1);
        record_redirect(&second_incarnation, "a");
        peer_counter.merge(second_incarnation.segments_missing_from(&peer_counter.list_lengths()));
        assert_eq!((second_incarnation.redirect_count("a"), peer_counter.redirect_count("a")), (2, 2));
    }
}
