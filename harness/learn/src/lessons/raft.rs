//! The lesson on Raft: a follower that serves reads locally returns a stale read.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "raft",
    title: "Raft and linearizable reads",
    teaser: "The nodes agree on Ann’s write and acknowledge it. Her next read still returns the old value.",
    introduction: &[
        "*Raft* is a *consensus* algorithm: it makes nodes agree on the order of writes. One node is the *leader*, and the other nodes are *followers*. The leader appends each write to an ordered list called the *log*, and sends the new entry to the followers.",
        "A write is *committed* when a majority of the nodes has it in the log. A committed write survives the failure of any single node. Only committed writes are applied to the data and acknowledged.",
    ],
    plan_json: include_str!("plans/raft.json"),
    start_ms: 1400,
    host_positions: &[("Ann", 22, 12), ("n1", 78, 86), ("n2", 22, 60), ("n3", 78, 40)],
    scenarios: &[
        RunScript {
            name: "raft",
            label: "Original run",
            variation: Variation::None,
            opening_text: "All three nodes store soup. n3 is the leader.",
            notes: &[
                (
                    "Ann sends a write to n2: lunch is pizza.",
                    "n2 is a follower, so it forwards the write to the leader, n3.",
                ),
                (
                    "n3 replaces soup with pizza.",
                    "The followers have confirmed that pizza is in their logs. The write is now committed, so the leader applies it.",
                ),
                (
                    "n1 and n2 replace soup with pizza.",
                    "The followers have now learned that the write is committed. However, n2 has already sent its response to Ann.",
                ),
                (
                    "n2 answers Ann: soup.",
                    "This is a stale read. n2 acknowledged pizza a moment ago, and then returned the old value.",
                ),
            ],
            questions: &[Question {
                after_event: "n2 acknowledges Ann’s write.",
                prompt: "Ann immediately reads from n2, and n2 answers without contacting the leader. Which value will Ann get?",
                choice_source: ChoiceSource::NextRead,
                follow_up: "n2 has pizza in its log, but it does not know yet that the write is committed.",
            }],
        },
        RunScript {
            name: "raft-later",
            label: "Ann waits before she reads",
            variation: Variation::LastRequestAtMs(2000),
            opening_text: "In this run, Ann waits a moment before she reads.",
            notes: &[(
                "n2 answers Ann: pizza.",
                "The value is correct, but only by luck. n2 cannot know whether a newer write has been committed.",
            )],
            questions: &[],
        },
        RunScript {
            name: "raft-asks",
            label: "n2 forwards the read to the leader",
            variation: Variation::System("raft"),
            opening_text: "In this run, n2 contacts the leader before it answers a read.",
            notes: &[(
                "n2 answers Ann: pizza.",
                "The leader first replicated the read to the followers, which confirms that it is still the leader. Every read now needs these extra messages.",
            )],
            questions: &[],
        },
    ],
    key_points: &[
        "A system is *linearizable* if it behaves like a single copy of the data: every read sees all writes that were acknowledged before the read began. Consensus on writes is not enough. The node that answers a read must also know that no newer write has been committed.",
        "Even the leader has to check. During a partition, the other nodes may have elected a new leader without its knowledge.",
        "If stale reads are acceptable, any node can answer from its own copy. etcd, the database behind Kubernetes, offers both kinds of read.",
    ],
    ..Lesson::DEFAULT
};
