//! Replays the capsules that were recorded before a fix of `crdt`.

use netsplit_runtime::behavior::Behavior;

use super::link::Rank;
use crate::node::Node;

/// Returns the rank of a create, which is [`Rank::Initial`] in every new run.
pub(super) fn create_rank(node: &Node) -> Rank {
    if node.net.has(Behavior::CreatesRankLowest) { Rank::Initial } else { Rank::Update }
}
