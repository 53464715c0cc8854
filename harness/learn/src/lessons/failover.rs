//! The lesson on failover: a failover loses an acknowledged write.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "failover",
    title: "Failover and lost writes",
    teaser: "The system confirms Ann’s write and then loses it, although no machine fails.",
    introduction: &[
        "Three nodes store what is for lunch. n1 is the *primary*, which handles all writes. n2 and n3 are *replicas*. The primary sends them a copy of each write, so that the data survives if the primary crashes.",
        "The primary *acknowledges* a write by telling the client that the write succeeded. To keep writes fast, n1 acknowledges each write immediately, without waiting for the replicas.",
    ],
    plan_json: include_str!("plans/failover.json"),
    start_ms: 600,
    host_positions: &[("Ann", 22, 12), ("n1", 22, 60), ("n2", 78, 42), ("n3", 78, 84)],
    scenarios: &[
        RunScript {
            name: "failover",
            label: "Original run",
            variation: Variation::None,
            opening_text: "All three nodes store soup.",
            notes: &[
                (
                    "A partition begins: n1 cannot reach n2 and n3.",
                    "A partition is a network failure that splits the nodes into groups. All three nodes are still running, but no message can cross the red line.",
                ),
                ("n1 replaces soup with pizza.", "n1 also sends the write to n2 and n3."),
                (
                    "n2 is now the primary.",
                    "n2 and n3 have not heard from n1 for a while, so they assume that it crashed. Two of three nodes are a majority, and a majority may elect a new primary. This is called a failover.",
                ),
                (
                    "n1 is now a replica of n2.",
                    "Only one node can be the primary. n2 was elected more recently, so n1 steps down.",
                ),
                (
                    "n1 replaces pizza with soup.",
                    "A replica copies its primary’s data. n1 has just overwritten the only copy of pizza.",
                ),
                (
                    "n1 answers Ann: soup.",
                    "Ann’s write was acknowledged, but it has disappeared. This is called a lost write.",
                ),
            ],
            questions: &[
                Question {
                    after_event: "n1 acknowledges Ann’s write.",
                    prompt: "Which node stores pizza now?",
                    choice_source: ChoiceSource::NodeStoring("pizza"),
                    follow_up: "The partition blocked the messages to both replicas. The acknowledgment only meant that n1 had stored the write.",
                },
                Question {
                    after_event: "The partition heals.",
                    prompt: "There are now two primaries, a situation called split brain. One stores pizza and the other stores soup. Which value will Ann read at the end?",
                    choice_source: ChoiceSource::NextRead,
                    follow_up: "The next steps show why.",
                },
            ],
        },
        RunScript {
            name: "failover-sooner",
            label: "The partition heals sooner",
            variation: Variation::FaultDurationMs(600),
            opening_text: "In this run, the partition heals before the replicas start a failover.",
            notes: &[
                (
                    "n2 and n3 replace soup with pizza.",
                    "n1 resends the write that the replicas missed. No other primary has been elected.",
                ),
                (
                    "n1 answers Ann: pizza.",
                    "The write survived by luck. The partition happened to be shorter than the failover timeout.",
                ),
            ],
            questions: &[],
        },
        RunScript {
            name: "failover-wait",
            label: "n1 waits for a majority before acknowledging",
            variation: Variation::System("redis-wait"),
            opening_text: "In this run, n1 acknowledges a write only after a majority of the nodes has stored it.",
            notes: &[
                (
                    "Ann does not learn whether the write succeeded.",
                    "No replica has confirmed the write, so n1 does not acknowledge it.",
                ),
                (
                    "n1 answers Ann: soup.",
                    "Pizza is gone in this run too. However, the write was never acknowledged, so Ann knows that she may have to retry it.",
                ),
            ],
            questions: &[],
        },
    ],
    key_points: &[
        "An acknowledged write is only as safe as the copies that exist when it is acknowledged.",
        "Acknowledging a write before the replicas have it is called *asynchronous replication*. Many databases use it by default because it is fast.",
        "Waiting for replicas is called *synchronous replication*, and it makes every write slower. During a partition, nodes that cannot reach a majority cannot acknowledge any writes.",
    ],
    ..Lesson::DEFAULT
};
