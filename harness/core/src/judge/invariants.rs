//! What nodes promise one another: findings of which no client need have heard.
//!
//! Source of most names: Diego Ongaro and John Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014,
//! figure 3.

use netsplit_checker::{Evidence, Verdict};
use netsplit_runtime::node::monitor::{Invariant, Observation, Violation};

use crate::judge::Judged;
use crate::recording::at;

/// Why a second vote matters.
const MAJORITIES_MEET: &str = "A leader needs votes from a majority, and any two majorities share a node. A term therefore has only one \
     leader, provided that each node votes only once.";

/// What a second vote can lead to.
const TWO_COULD_LEAD: &str = "Two nodes can now lead in the same term and commit different entries at the same index, even if that did \
     not happen in this run.";

/// The finding that two nodes contradict each other.
pub fn broken(contradiction: &Violation) -> Judged {
    let Violation { invariant, first, second } = contradiction;
    let (checker, anomaly, summary, steps) = match invariant {
        Invariant::Leader(term) => (
            "election-safety",
            "two-leaders-in-one-term",
            format!("{} and {} were both leader in term {term}", first.node, second.node),
            [
                format!("{} became leader in term {term} at {}.", first.node, at(first.at)),
                format!("{} became leader in the same term at {}.", second.node, at(second.at)),
                "A leader needs votes from a majority, and any two majorities share a node. Either a node voted \
                 twice in this term, or a leader did not have a majority."
                    .to_owned(),
                "Each leader can overwrite the other's committed entries, because entries with the same term \
                 and index look identical."
                    .to_owned(),
            ],
        ),
        Invariant::Committed(index) => conflicting_commits(*index, first, second),
        Invariant::Vote(voter, term) => (
            "election-safety",
            "two-votes-in-one-term",
            format!("{voter} voted for both {} and {} in term {term}", first.node, second.node),
            [
                format!("{} learned at {} that it had {voter}'s vote in term {term}.", first.node, at(first.at)),
                format!("{} learned at {} that it had the same vote.", second.node, at(second.at)),
                MAJORITIES_MEET.to_owned(),
                TWO_COULD_LEAD.to_owned(),
            ],
        ),
        Invariant::Majority(majority) => (
            "election-safety",
            "leader-without-majority",
            format!("{} became leader in term {} with fewer than {majority} votes", first.node, first.term),
            [
                format!("{} became leader in term {} at {}.", first.node, first.term, at(first.at)),
                format!("At that time, fewer than {majority} nodes (including itself) had voted for it in that term."),
                MAJORITIES_MEET.to_owned(),
                TWO_COULD_LEAD.to_owned(),
            ],
        ),
        Invariant::Incarnation(node, _, life) => (
            "stable-storage",
            "repeated-life",
            format!("{node} used incarnation number {life} twice"),
            [
                format!("{node} started with incarnation number {life} at {}.", at(first.at)),
                format!("It restarted with the same number, {life}, at {}.", at(second.at)),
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
                    at(first.at),
                    first.term
                ),
                format!(
                    "{voter} restarted at {} and recovered term {} as its latest term{}.",
                    at(second.at),
                    second.term,
                    if second.term == first.term { ", without that vote" } else { "" }
                ),
                MAJORITIES_MEET.to_owned(),
                TWO_COULD_LEAD.to_owned(),
            ],
        ),
        Invariant::Removed(node, index) => removed(node, *index, first, second),
        Invariant::Complete(index) => incomplete(*index, first, second),
        Invariant::Agreed(what, which) => disagreed(what, which, first, second),
        Invariant::Kept(node, what, which) => forgotten(node, what, which, first, second),
    };
    let evidence = Evidence { anomaly: anomaly.into(), summary, steps: steps.to_vec(), ..Evidence::default() };
    Judged { checker: checker.into(), verdict: Verdict::Invalid(vec![evidence]) }
}

/// A finding: its checker, its anomaly, a summary, and the steps.
type Told = (&'static str, &'static str, String, [String; 4]);

fn removed(node: &str, index: u64, first: &Observation, second: &Observation) -> Told {
    (
        "state-machine-safety",
        "committed-entry-removed",
        format!("{node} removed the committed entry at index {index} from its log"),
        [
            format!(
                "The entry from term {} at index {index} was committed at {}, and {node} had stored it.",
                first.term,
                at(first.at)
            ),
            format!("At {}, {node} no longer had the entry.", at(second.at)),
            "A committed entry is stored on a majority, so every election includes a voter that has the entry. \
             This holds only if no node removes it."
                .to_owned(),
            "A node without the entry can now become leader, even if that did not happen in this run.".to_owned(),
        ],
    )
}

fn conflicting_commits(index: u64, first: &Observation, second: &Observation) -> Told {
    (
        "state-machine-safety",
        "two-entries-at-one-index",
        if first.node == second.node {
            format!("{} committed two different entries at log index {index}", first.node)
        } else {
            format!("{} and {} committed different entries at log index {index}", first.node, second.node)
        },
        [
            format!("{} committed an entry from term {} at this index at {}.", first.node, first.term, at(first.at)),
            format!(
                "{} committed an entry from term {} at the same index at {}.",
                second.node,
                second.term,
                at(second.at)
            ),
            "A committed entry must never change. One of these entries was treated as committed while a \
                 later leader could still replace it."
                .to_owned(),
            "A node's responses now depend on which of the two entries it applied.".to_owned(),
        ],
    )
}

fn incomplete(index: u64, first: &Observation, second: &Observation) -> Told {
    (
        "leader-completeness",
        "committed-entry-missing",
        format!("{} became leader in term {} without the committed entry at index {index}", second.node, second.term),
        [
            format!(
                "{} committed the entry from term {} at index {index} at {}.",
                first.node,
                first.term,
                at(first.at)
            ),
            format!("{} became leader in the later term {} at {}.", second.node, second.term, at(second.at)),
            "A leader's log overwrites the logs of its followers. A voter must therefore reject a candidate \
             whose log is less up to date than its own."
                .to_owned(),
            "Any write that was acknowledged because of this entry is lost.".to_owned(),
        ],
    )
}

fn disagreed(what: &str, which: &str, first: &Observation, second: &Observation) -> Told {
    (
        "agreement",
        "nodes-disagree",
        format!(
            "{} reported {} for {what} {which}, but {} reported {}",
            first.node, first.said, second.node, second.said
        ),
        [
            format!("{} reported {} for {what} {which} at {}.", first.node, first.said, at(first.at)),
            format!("{} reported {} at {}.", second.node, second.said, at(second.at)),
            "All nodes must agree on this value permanently, because each node acts on its own value.".to_owned(),
            "Clients can now see both values, even if that did not happen in this run.".to_owned(),
        ],
    )
}

fn forgotten(node: &str, what: &str, which: &str, first: &Observation, second: &Observation) -> Told {
    let what = format!("{what} {which}");
    let what = what.trim_end();
    (
        "stable-storage",
        "forgotten-promise",
        format!("{node} lost its {what} in a restart, although another node relies on it"),
        [
            format!("By {}, {node} had told another node about its {what}.", at(first.at)),
            format!("{node} restarted at {}, and this state was missing from its disk.", at(second.at)),
            "A node must store such state durably before it tells another node about it.".to_owned(),
            "This is a violation even if no client noticed it in this run.".to_owned(),
        ],
    )
}
