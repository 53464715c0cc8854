//! Reports violations of invariants between nodes. These violations are findings even if no client observed them.
//!
//! Most invariant names come from Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus
//! Algorithm", USENIX ATC 2014, figure 3.

use netsplit_checker::{Evidence, Verdict};
use netsplit_runtime::node::monitor::{Invariant, Observation, Violation};

use crate::judge::CheckerResult;
use crate::recording::format_timestamp;

/// Explains why a node must vote only once per term.
const QUORUM_INTERSECTION_NOTE: &str = "A leader needs votes from a majority, and any two majorities share a node. A term therefore has only one \
     leader, provided that each node votes only once.";

/// Explains the possible consequence of a second vote.
const SPLIT_BRAIN_NOTE: &str = "Two nodes can now lead in the same term and commit different entries at the same index, even if that did \
     not happen in this run.";

/// Converts an invariant violation into a checker result.
pub fn violation_to_result(violation: &Violation) -> CheckerResult {
    let Violation { invariant, first, second } = violation;
    let (checker, anomaly, summary, steps) = match invariant {
        Invariant::Leader(term) => (
            "election-safety",
            "two-leaders-in-one-term",
            format!("{} and {} were both leader in term {term}", first.node, second.node),
            [
                format!("{} became leader in term {term} at {}.", first.node, format_timestamp(first.at)),
                format!("{} became leader in the same term at {}.", second.node, format_timestamp(second.at)),
                "A leader needs votes from a majority, and any two majorities share a node. Either a node voted \
                 twice in this term, or a leader did not have a majority."
                    .to_owned(),
                "Each leader can overwrite the other's committed entries, because entries with the same term \
                 and index look identical."
                    .to_owned(),
            ],
        ),
        Invariant::Committed(index) => describe_conflicting_commits(*index, first, second),
        Invariant::Vote(voter, term) => (
            "election-safety",
            "two-votes-in-one-term",
            format!("{voter} voted for both {} and {} in term {term}", first.node, second.node),
            [
                format!(
                    "{} learned at {} that it had {voter}'s vote in term {term}.",
                    first.node,
                    format_timestamp(first.at)
                ),
                format!("{} learned at {} that it had the same vote.", second.node, format_timestamp(second.at)),
                QUORUM_INTERSECTION_NOTE.to_owned(),
                SPLIT_BRAIN_NOTE.to_owned(),
            ],
        ),
        Invariant::Majority(majority_size) => (
            "election-safety",
            "leader-without-majority",
            format!("{} became leader in term {} with fewer than {majority_size} valid votes", first.node, first.term),
            [
                format!("{} became leader in term {} at {}.", first.node, first.term, format_timestamp(first.at)),
                format!(
                    "At that time, fewer than {majority_size} nodes (including itself) had given it their first vote \
                     in that term. Only a node's first vote in a term is valid."
                ),
                QUORUM_INTERSECTION_NOTE.to_owned(),
                SPLIT_BRAIN_NOTE.to_owned(),
            ],
        ),
        Invariant::Incarnation(node, _, incarnation) => (
            "stable-storage",
            "repeated-life",
            format!("{node} used incarnation number {incarnation} twice"),
            [
                format!("{node} started with incarnation number {incarnation} at {}.", format_timestamp(first.at)),
                format!("It restarted with the same number, {incarnation}, at {}.", format_timestamp(second.at)),
                "The incarnation number distinguishes new versions, messages and commands from those created \
                 before a restart. Two of them can now have the same ID."
                    .to_owned(),
                "A node that has seen the older ID may discard the newer item as a duplicate, even if that did \
                 not happen in this run."
                    .to_owned(),
            ],
        ),
        Invariant::Memory(voter) => (
            "election-safety",
            "forgotten-vote",
            format!("{voter} forgot that it had voted for {} in term {}", first.node, first.term),
            [
                format!(
                    "{} learned at {} that it had {voter}'s vote in term {}.",
                    first.node,
                    format_timestamp(first.at),
                    first.term
                ),
                format!(
                    "{voter} restarted at {} and recovered term {} as its latest term{}.",
                    format_timestamp(second.at),
                    second.term,
                    if second.term == first.term { ", without that vote" } else { "" }
                ),
                QUORUM_INTERSECTION_NOTE.to_owned(),
                SPLIT_BRAIN_NOTE.to_owned(),
            ],
        ),
        Invariant::Removed(node, index) => describe_removed_entry(node, *index, first, second),
        Invariant::Complete(index) => describe_incomplete_leader(*index, first, second),
        Invariant::Agreed(subject, instance) => describe_disagreement(subject, instance, first, second),
        Invariant::Kept(node, subject, instance) => describe_lost_state(node, subject, instance, first, second),
    };
    let evidence = Evidence { anomaly: anomaly.into(), summary, steps: steps.to_vec(), ..Evidence::default() };
    CheckerResult { checker: checker.into(), verdict: Verdict::Invalid(vec![evidence]) }
}

/// The parts of a finding: checker name, anomaly name, summary and explanation steps.
type FindingParts = (&'static str, &'static str, String, [String; 4]);

fn describe_removed_entry(node: &str, index: u64, first: &Observation, second: &Observation) -> FindingParts {
    (
        "state-machine-safety",
        "committed-entry-removed",
        format!("{node} removed the committed entry at index {index} from its log"),
        [
            format!(
                "{node} stored the entry from term {} at index {index}, which was committed at {}.",
                first.term,
                format_timestamp(first.at)
            ),
            format!("At {}, {node} no longer had the entry.", format_timestamp(second.at)),
            "A committed entry is stored on a majority, so every election includes a voter that has the entry. \
             This holds only if no node removes it."
                .to_owned(),
            "A node without the entry can now become leader, even if that did not happen in this run.".to_owned(),
        ],
    )
}

fn describe_conflicting_commits(index: u64, first: &Observation, second: &Observation) -> FindingParts {
    (
        "state-machine-safety",
        "two-entries-at-one-index",
        if first.node == second.node {
            format!("{} committed two different entries at log index {index}", first.node)
        } else {
            format!("{} and {} committed different entries at log index {index}", first.node, second.node)
        },
        [
            format!(
                "{} committed an entry from term {} at this index at {}.",
                first.node,
                first.term,
                format_timestamp(first.at)
            ),
            format!(
                "{} committed an entry from term {} at the same index at {}.",
                second.node,
                second.term,
                format_timestamp(second.at)
            ),
            "A committed entry must never change. One of these entries was treated as committed while a \
                 later leader could still replace it."
                .to_owned(),
            "A node's responses now depend on which of the two entries it applied.".to_owned(),
        ],
    )
}

fn describe_incomplete_leader(index: u64, first: &Observation, second: &Observation) -> FindingParts {
    (
        "leader-completeness",
        "committed-entry-missing",
        format!("{} became leader in term {} without the committed entry at index {index}", second.node, second.term),
        [
            format!(
                "{} committed the entry from term {} at index {index} at {}.",
                first.node,
                first.term,
                format_timestamp(first.at)
            ),
            format!(
                "{} became leader in the later term {} at {}.",
                second.node,
                second.term,
                format_timestamp(second.at)
            ),
            "A leader's log overwrites the logs of its followers. Every leader must therefore have every \
             committed entry."
                .to_owned(),
            "Any write that was acknowledged because of this entry is lost.".to_owned(),
        ],
    )
}

fn describe_disagreement(subject: &str, instance: &str, first: &Observation, second: &Observation) -> FindingParts {
    (
        "agreement",
        "nodes-disagree",
        format!(
            "{} reported {} for {subject} {instance}, but {} reported {}",
            first.node, first.said, second.node, second.said
        ),
        [
            format!(
                "{} reported {} for {subject} {instance} at {}.",
                first.node,
                first.said,
                format_timestamp(first.at)
            ),
            format!("{} reported {} at {}.", second.node, second.said, format_timestamp(second.at)),
            "All nodes must agree on this value permanently, because each node acts on its own value.".to_owned(),
            "Clients can now see both values, even if that did not happen in this run.".to_owned(),
        ],
    )
}

fn describe_lost_state(
    node: &str,
    subject: &str,
    instance: &str,
    first: &Observation,
    second: &Observation,
) -> FindingParts {
    let subject = format!("{subject} {instance}");
    let subject = subject.trim_end();
    (
        "stable-storage",
        "forgotten-promise",
        format!("{node} lost its {subject} in a restart, although another node relies on it"),
        [
            format!("By {}, {node} had told another node about its {subject}.", format_timestamp(first.at)),
            format!(
                "{node} restarted at {} and did not recover this state from its disk.",
                format_timestamp(second.at)
            ),
            "A node must store such state durably before it tells another node about it, and restore it after a \
             restart."
                .to_owned(),
            "This is a violation even if no client noticed it in this run.".to_owned(),
        ],
    )
}
