//! The lesson on CRDTs: a merge undoes a delete that leaves no tombstone.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "merge",
    title: "CRDTs and tombstones",
    teaser: "Ann deletes the lunch. After the nodes merge their data, the lunch is still there.",
    introduction: &[
        "In this system, every node answers requests from its own copy of the data, so it keeps working during a partition. The nodes exchange their copies in the background, and each node *merges* the copies that it receives into its own. Once writes stop, all copies become equal. This guarantee is called *eventual consistency*.",
        "A *conflict-free replicated data type* (CRDT) is a data structure whose copies end up equal, regardless of the order of the merges.",
        "Deletes make merging difficult. Suppose that one node stores soup and another node stores nothing. Was the soup just added, or was it just deleted?",
    ],
    plan_json: include_str!("plans/merge.json"),
    start_ms: 1400,
    host_positions: &[("Ann", 22, 12), ("n1", 78, 30), ("n2", 22, 64), ("n3", 78, 85)],
    values: &["soup"],
    message_labels: &[("targets nothing", "there is no lunch")],
    scenarios: &[
        RunScript {
            name: "merge",
            label: "Original run",
            variation: Variation::None,
            opening_text: "All three nodes store soup.",
            notes: &[
                ("n1 deletes soup.", "n1 keeps no record that soup ever existed."),
                ("n2 answers Ann: soup.", "The delete was acknowledged, but the merge undid it. No message was lost."),
            ],
            questions: &[Question {
                after_event: "n1 tells n2 and n3: there is no lunch.",
                prompt: "n2 stores soup and learns that n1 stores nothing. Which value will n2 return after the merge?",
                choice_source: ChoiceSource::NextRead,
                follow_up: "This merge keeps any value that either copy has, so it treats the soup as newly added.",
            }],
        },
        RunScript {
            name: "merge-seen",
            label: "Nodes remember which writes they have seen",
            variation: Variation::System("crdt"),
            opening_text: "In this run, each node remembers which writes it has seen.",
            notes: &[
                (
                    "n2 and n3 delete soup.",
                    "The message from n1 also lists the writes that n1 has seen. n1 has seen soup but no longer stores it, so soup must have been deleted.",
                ),
                (
                    "n2 answers Ann: there is no lunch.",
                    "The nodes sent the same messages at the same times. The list of writes was enough to preserve the delete.",
                ),
            ],
            questions: &[],
        },
    ],
    key_points: &[
        "In a replicated system, a delete has to leave a record, just as a write does. This record is often called a *tombstone*.",
        "Tombstones use space, so they are eventually discarded. If they are discarded too early, a node that was offline for a long time can bring deleted data back.",
        "Apache Cassandra keeps tombstones for ten days by default.",
    ],
    ..Lesson::DEFAULT
};
