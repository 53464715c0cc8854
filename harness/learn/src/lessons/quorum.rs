//! The lesson on quorums: a quorum system that orders writes by timestamp loses a write under clock skew.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "quorum",
    title: "Quorums and clock skew",
    teaser: "Ben changes the lunch after Ann does, but Ann’s older choice wins.",
    introduction: &[
        "This system has no primary. A write goes to all three nodes and succeeds when two nodes have stored it. A read also needs responses from two nodes.",
        "Two of three nodes are a majority, also called a *quorum*. Any two majorities have a node in common, so every read reaches at least one node that has the latest write.",
        "The reader still has to decide which value is the latest. Each write carries a *timestamp* from the clock of the node that received it, and the highest timestamp wins. This rule is called *last writer wins*.",
    ],
    plan_json: include_str!("plans/quorum.json"),
    start_ms: 3400,
    host_positions: &[("Ann", 22, 12), ("Ben", 78, 12), ("n1", 50, 87), ("n2", 78, 50), ("n3", 22, 50)],
    shows_versions: true,
    clients: &["Ann", "Ben"],
    links: &[("73KupA", "")],
    values: &["soup", "pizza", "bread"],
    scenarios: &[
        RunScript {
            name: "quorum",
            label: "Original run",
            variation: Variation::None,
            opening_text: "All three nodes store bread, together with its timestamp.",
            notes: &[
                (
                    "The clock of n3 is now 2 s ahead.",
                    "Clocks on different machines never agree exactly. The difference is called clock skew. Two seconds is unusually large.",
                ),
                (
                    "n1, n2 and n3 replace bread with soup.",
                    "Compare the timestamp of soup with the time below the diagram. The timestamp is in the future.",
                ),
                (
                    "n2 answers Ben: soup.",
                    "n2 acknowledged Ben’s write, but the write is lost. No message was dropped and no node failed.",
                ),
            ],
            questions: &[Question {
                after_event: "n2 acknowledges Ben’s write.",
                prompt: "Ben’s write was acknowledged. Which node stores pizza now?",
                choice_source: ChoiceSource::NodeStoring("pizza"),
                follow_up: "Pizza has an accurate timestamp, but the timestamp of soup is higher. Every node therefore kept soup.",
            }],
        },
        RunScript {
            name: "quorum-right",
            label: "All clocks are accurate",
            variation: Variation::WithoutFault,
            opening_text: "In this run, all clocks are accurate.",
            notes: &[(
                "n2 answers Ben: pizza.",
                "The later write now has the higher timestamp. Last writer wins works as long as the clock skew is smaller than the time between two writes.",
            )],
            questions: &[],
        },
        RunScript {
            name: "quorum-count",
            label: "Writes use version numbers instead of timestamps",
            variation: Variation::System("quorum"),
            opening_text: "In this run, each write carries a version number instead of a timestamp.",
            notes: &[
                (
                    "n1, n2 and n3 replace soup with pizza.",
                    "n2 first asked a quorum for the highest version number, and then gave the write the next number.",
                ),
                ("n2 answers Ben: pizza.", "The clock of n3 is still wrong, but this design never reads it."),
            ],
            questions: &[],
        },
    ],
    key_points: &[
        "Timestamps from different machines cannot reliably show which write happened first.",
        "A *logical clock* orders writes with a counter instead of the time. A node asks a quorum for the highest version number, and then writes with a higher number.",
        "Apache Cassandra uses last writer wins, so its operators have to keep all clocks synchronized.",
    ],
    ..Lesson::DEFAULT
};
