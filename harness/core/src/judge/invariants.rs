//! Reports violations of invariants between nodes. These violations are findings even if no client observed them.
//!
//! Most invariant names come from Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus
//! Algorithm", USENIX ATC 2014, figure 3.

use netsplit_checker::{Evidence, Verdict};
use netsplit_runtime::node::monitor::{Invariant, Violation};

use crate::judge::CheckerResult;
use crate::recording::format_timestamp;

/// The name of the checker for the numbers that must never decrease.
pub const MONOTONIC_CHECKER: &str = "monotonic-numbers";

/// Explains why a node must vote only once per term.
const QUORUM_INTERSECTION_NOTE: &str = "A leader needs votes from a majority, and any two majorities share a node. A term therefore has only one \
     leader, provided that each node votes only once.";

/// Explains the possible consequence of a second vote.
const SPLIT_BRAIN_NOTE: &str = "Two nodes can now lead in the same term and commit different entries at the same index, even if that did \
     not happen in this run.";

/// Converts an invariant violation into a checker result.
#[expect(clippy::too_many_lines, reason = "the match is a table with one row for each invariant")]
pub fn violation_to_result(violation: &Violation) -> CheckerResult {
    let Violation { invariant, first, second } = violation;
    let [first_time, second_time] = [first.at, second.at].map(format_timestamp);

    // Each invariant has two observations, followed by the rule and its consequence.
    let (checker, anomaly, summary, observations, notes) = match invariant {
        Invariant::Leader(term) => (
            "election-safety",
            "two-leaders-in-one-term",
            format!("{} and {} were both leader in term {term}", first.node, second.node),
            [
                format!("{} became leader in term {term} at {first_time}.", first.node),
                format!("{} became leader in the same term at {second_time}.", second.node),
            ],
            [
                "A leader needs votes from a majority, and any two majorities share a node. Either a node voted \
                 twice in this term, or a leader did not have a majority.",
                "Each leader can overwrite the other's committed entries, because entries with the same term \
                 and index look identical.",
            ],
        ),
        Invariant::Committed(index) => (
            "state-machine-safety",
            "two-entries-at-one-index",
            if first.node == second.node {
                format!("{} committed two different entries at log index {index}", first.node)
            } else {
                format!("{} and {} committed different entries at log index {index}", first.node, second.node)
            },
            [
                format!("{} committed an entry from term {} at this index at {first_time}.", first.node, first.term),
                format!(
                    "{} committed an entry from term {} at the same index at {second_time}.",
                    second.node, second.term
                ),
            ],
            [
                "A committed entry must never change. One of these entries was treated as committed while a \
                 later leader could still replace it.",
                "A node's responses now depend on which of the two entries it applied.",
            ],
        ),
        Invariant::Vote(voter, term) => (
            "election-safety",
            "two-votes-in-one-term",
            format!("{voter} voted for both {} and {} in term {term}", first.node, second.node),
            [
                format!("{} learned at {first_time} that it had {voter}'s vote in term {term}.", first.node),
                format!("{} learned at {second_time} that it had the same vote.", second.node),
            ],
            [QUORUM_INTERSECTION_NOTE, SPLIT_BRAIN_NOTE],
        ),
        Invariant::Majority(majority_size) => (
            "election-safety",
            "leader-without-majority",
            format!("{} became leader in term {} with fewer than {majority_size} valid votes", first.node, first.term),
            [
                format!("{} became leader in term {} at {first_time}.", first.node, first.term),
                format!(
                    "At that time, fewer than {majority_size} nodes (including itself) had given it their first vote \
                     in that term. Only a node's first vote in a term is valid."
                ),
            ],
            [QUORUM_INTERSECTION_NOTE, SPLIT_BRAIN_NOTE],
        ),
        Invariant::Incarnation(node, _, incarnation) => (
            "stable-storage",
            "repeated-life",
            format!("{node} used incarnation number {incarnation} twice"),
            [
                format!("{node} started with incarnation number {incarnation} at {first_time}."),
                format!("It restarted with the same number, {incarnation}, at {second_time}."),
            ],
            [
                "The incarnation number distinguishes new versions, messages and commands from those created \
                 before a restart. Two of them can now have the same ID.",
                "A node that has seen the older ID may discard the newer item as a duplicate, even if that did \
                 not happen in this run.",
            ],
        ),
        Invariant::Memory(voter) => (
            "election-safety",
            "forgotten-vote",
            format!("{voter} forgot that it had voted for {} in term {}", first.node, first.term),
            [
                format!("{} learned at {first_time} that it had {voter}'s vote in term {}.", first.node, first.term),
                format!(
                    "{voter} restarted at {second_time} and recovered term {} as its latest term{}.",
                    second.term,
                    if second.term == first.term { ", without that vote" } else { "" }
                ),
            ],
            [QUORUM_INTERSECTION_NOTE, SPLIT_BRAIN_NOTE],
        ),
        Invariant::Removed(node, index) => (
            "state-machine-safety",
            "committed-entry-removed",
            format!("{node} removed the committed entry at index {index} from its log"),
            [
                format!(
                    "{node} stored the entry from term {} at index {index}, which was committed at {first_time}.",
                    first.term
                ),
                format!("At {second_time}, {node} no longer had the entry."),
            ],
            [
                "A committed entry is stored on a majority, so every election includes a voter that has the entry. \
                 This holds only if no node removes it.",
                "A node without the entry can now become leader, even if that did not happen in this run.",
            ],
        ),
        Invariant::Complete(index) => (
            "leader-completeness",
            "committed-entry-missing",
            format!(
                "{} became leader in term {} without the committed entry at index {index}",
                second.node, second.term
            ),
            [
                format!(
                    "{} committed the entry from term {} at index {index} at {first_time}.",
                    first.node, first.term
                ),
                format!("{} became leader in the later term {} at {second_time}.", second.node, second.term),
            ],
            [
                "A leader's log overwrites the logs of its followers. Every leader must therefore have every \
                 committed entry.",
                "Any write that was acknowledged because of this entry is lost.",
            ],
        ),
        Invariant::Agreed(subject, instance) => (
            "agreement",
            "nodes-disagree",
            format!(
                "{} reported {} for {subject} {instance}, but {} reported {}",
                first.node, first.said, second.node, second.said
            ),
            [
                format!("{} reported {} for {subject} {instance} at {first_time}.", first.node, first.said),
                format!("{} reported {} at {second_time}.", second.node, second.said),
            ],
            [
                "All nodes must agree on this value permanently, because each node acts on its own value.",
                "Clients can now see both values, even if that did not happen in this run.",
            ],
        ),
        Invariant::Inherited(node, subject, instance) => (
            "stable-storage",
            "incomplete-refill",
            format!(
                "{node} served from a new disk without the {subject} {instance}, for which a quorum counted its old disk"
            ),
            [
                format!("A write completed at {first_time}, and its quorum included the old disk of {node}."),
                format!("{node} started to serve from a new disk at {second_time}, without that write."),
            ],
            [
                "A write is safe only while a quorum has it. A new disk must therefore get every write for which its \
                 predecessor was counted.",
                "A read quorum can now miss the write, even if that did not happen in this run.",
            ],
        ),
        Invariant::VotersChanged(term) => (
            "election-safety",
            "early-change-of-voters",
            format!("{} changed the voters before it had committed an entry in term {term}", first.node),
            [
                format!(
                    "{} was the leader of term {term}, and appended a change of the voters at {first_time}.",
                    first.node
                ),
                format!("At that time, no entry of term {term} was committed."),
            ],
            [
                "An earlier leader may have appended another change, which only a commit in the new term rules out. The \
                 majorities of the two changes need not share a node.",
                "Two leaders can now commit different entries, even if that did not happen in this run.",
            ],
        ),
        Invariant::Kept(node, subject, instance) => {
            let subject = format!("{subject} {instance}");
            let subject = subject.trim_end();
            (
                "stable-storage",
                "forgotten-promise",
                format!("{node} lost its {subject} in a restart, although another node relies on it"),
                [
                    format!("By {first_time}, {node} had told another node about its {subject}."),
                    format!("{node} restarted at {second_time} and did not recover this state from its disk."),
                ],
                [
                    "A node must store such state durably before it tells another node about it, and restore it after \
                     a restart.",
                    "This is a violation even if no client noticed it in this run.",
                ],
            )
        }
    };

    let steps = [observations, notes.map(str::to_owned)].concat();
    let evidence = Evidence { anomaly: anomaly.into(), summary, steps, ..Evidence::default() };
    CheckerResult { checker: checker.into(), verdict: Verdict::Invalid(vec![evidence]) }
}
