//! The lesson on two-phase commit: a participant that aborts on a timeout breaks atomicity.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "commit",
    title: "Two-phase commit and timeouts",
    teaser: "A node agrees to its part of a transaction and then loses contact. How long must it wait?",
    introduction: &[
        "n2 stores Monday’s lunch, and n3 stores Tuesday’s lunch. Ann wants to swap them. A group of changes like this is called a *transaction*. A transaction must be *atomic*: either both nodes make their change, or neither does.",
        "In *two-phase commit*, n1 is the *coordinator*, and n2 and n3 are *participants*. First, the coordinator asks each participant to *prepare*. A participant that votes yes guarantees that it can make its change. If both vote yes, the coordinator tells them to *commit*, which applies the changes. Otherwise it tells them to *abort*, which discards the changes.",
    ],
    plan_json: include_str!("plans/commit.json"),
    start_ms: 3300,
    host_positions: &[("Ann", 22, 12), ("Ben", 78, 12), ("n1", 22, 50), ("n2", 22, 87), ("n3", 78, 68)],
    clients: &["Ann", "Ben"],
    links: &[("xlUVNw", "Monday"), ("NkQ7mQ", "Tuesday")],
    values: &["soup", "pizza", "salad"],
    read_question: "what is for lunch on both days",
    message_labels: &[
        // Hide the prepare message of a read-only transaction, which has nothing to prepare.
        ("number 2 nothing nothing", ""),
        ("prepare ", "prepare"),
        ("vote Yes", "yes"),
        ("pre commit", "pre-commit"),
        ("number 1 yes", "commit"),
    ],
    log_descriptions: &[("which is silent: Abort", "times out and aborts the transaction on its own")],
    scenarios: &[
        RunScript {
            name: "commit",
            label: "Original run",
            variation: Variation::None,
            opening_text: "Monday’s lunch is pizza, and Tuesday’s lunch is salad.",
            notes: &[
                (
                    "n1 tells n2 and n3: prepare.",
                    "n1 has read both lunches. It now asks each participant whether it can store the other day’s lunch.",
                ),
                (
                    "n2 and n3 tell n1: yes.",
                    "Both participants voted yes. From now on, only the coordinator may decide the outcome.",
                ),
                (
                    "A partition begins: n3 cannot reach n1 and n2.",
                    "n3 voted yes, but the partition keeps it from learning the decision.",
                ),
                (
                    "n1 tells n3: commit.",
                    "The message arrives too late. n3 has already timed out and aborted, so it keeps salad.",
                ),
                (
                    "n1 answers Ben: salad for Monday and salad for Tuesday.",
                    "n2 committed and n3 aborted, so the transaction was not atomic. Pizza is lost.",
                ),
            ],
            questions: &[Question {
                after_event: "n1 acknowledges Ann’s transaction.",
                prompt: "n3 still has not heard from the coordinator. May it abort and leave Tuesday unchanged?",
                choice_source: ChoiceSource::Fixed(&[
                    (
                        "No, it must wait",
                        "The coordinator may already have decided to commit. Here it has, and n2 has changed Monday.",
                    ),
                    (
                        "Yes, after a timeout",
                        "n2 has already committed its change to Monday, so aborting would apply only half of the swap.",
                    ),
                    (
                        "It should commit on its own",
                        "n3 does not know how n2 voted. If n2 had voted no, the coordinator would have aborted.",
                    ),
                ]),
                follow_up: "The next steps show what n3 does in this run.",
            }],
        },
        RunScript {
            name: "commit-wait",
            label: "n3 waits for the decision",
            variation: Variation::System("two-phase-commit"),
            opening_text: "In this run, n3 waits for the coordinator’s decision, however long that takes.",
            notes: &[
                (
                    "n3 replaces salad with pizza for Tuesday.",
                    "n3 waited until the partition healed. Tuesday was locked the whole time, so no client could read or write it.",
                ),
                (
                    "n1 answers Ben: salad for Monday and pizza for Tuesday.",
                    "Both participants committed, so the transaction was atomic.",
                ),
            ],
            questions: &[],
        },
        RunScript {
            name: "commit-three",
            label: "The nodes use three-phase commit",
            variation: Variation::System("three-phase-commit"),
            opening_text: "This run uses three-phase commit, which adds a phase so that participants do not have to wait.",
            notes: &[
                (
                    "n1 tells n2: pre-commit.",
                    "The coordinator sends a pre-commit message between the vote and the commit. A participant that times out before receiving it assumes that no node has committed.",
                ),
                (
                    "n3 times out and aborts the transaction on its own.",
                    "Aborting would be safe if n1 had crashed. However, n1 is still running and has decided to commit.",
                ),
                (
                    "n1 answers Ben: salad for Monday and salad for Tuesday.",
                    "Three-phase commit tolerates crashes, but it does not tolerate partitions.",
                ),
            ],
            questions: &[],
        },
    ],
    key_points: &[
        "A participant that has voted yes cannot change its vote. It must wait for the coordinator’s decision.",
        "Two-phase commit is therefore a *blocking* protocol. Locked data stays unavailable until the coordinator is reachable again.",
        "A replicated coordinator makes blocking less likely. In Google’s Spanner, the coordinator is a group of nodes that run a consensus algorithm similar to Raft.",
    ],
    ..Lesson::DEFAULT
};
