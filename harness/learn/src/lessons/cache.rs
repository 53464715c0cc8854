//! The lesson on caching: a cache without invalidation returns stale reads.

use super::lesson::{ChoiceSource, Lesson, Question, RunScript, Variation};

pub(super) const LESSON: Lesson = Lesson {
    name: "cache",
    title: "Caching and stale reads",
    teaser: "No machine fails and no message is lost, yet Ann keeps getting an outdated answer.",
    introduction: &[
        "This system stores one fact: what is for lunch. The value is kept in Redis, a shared database. Two servers, n1 and n2, handle requests in front of Redis. Each server is called a *node*. Ann and Ben are *clients*. A client sends a *read* to get the value, or a *write* to change it.",
        "Querying Redis takes time, so n1 keeps a copy of the value and answers later reads from that copy. The copy is called a *cache*.",
    ],
    plan_json: include_str!("plans/cache.json"),
    start_ms: 450,
    host_positions: &[("Ann", 22, 12), ("Ben", 78, 12), ("n1", 22, 50), ("n2", 78, 50), ("Redis", 50, 87)],
    shows_last_received: true,
    clients: &["Ann", "Ben"],
    scenarios: &[
        RunScript {
            name: "cache",
            label: "Original run",
            variation: Variation::None,
            opening_text: "Redis stores soup. Ann and Ben have not sent any requests yet.",
            notes: &[
                (
                    "n1 answers Ann: soup.",
                    "n1 had no copy yet, so it had to query Redis. This is called a cache miss. n1 has now cached soup.",
                ),
                ("Redis replaces soup with pizza.", "The write went through n2, so n1 does not know about it."),
                (
                    "n1 answers Ann: soup.",
                    "n1 answered from its cache. A read that returns an outdated value is called a stale read. This cache never expires, so n1 will keep returning soup.",
                ),
            ],
            questions: &[Question {
                after_event: "n2 acknowledges Ben’s write.",
                prompt: "Ann is about to read from n1 again. Which value will she get?",
                choice_source: ChoiceSource::NextRead,
                follow_up: "The last value that n1 saw was soup.",
            }],
        },
        RunScript {
            name: "cache-ask",
            label: "n1 has no cache",
            variation: Variation::System("redis"),
            opening_text: "In this run, n1 has no cache and queries Redis for every read.",
            notes: &[(
                "n1 answers Ann: pizza.",
                "Without a cache, reads cannot be stale. However, every read now needs a round trip to Redis.",
            )],
            questions: &[],
        },
        RunScript {
            name: "cache-told",
            label: "Each write also updates the other caches",
            variation: Variation::System("redis-cache"),
            opening_text: "In this run, the node that handles a write sends the new value to the other nodes.",
            notes: &[
                (
                    "Redis, n1 and n2 replace soup with pizza.",
                    "n2 sent the new value to n1. Until that message arrived, n1 would still have returned soup.",
                ),
                (
                    "n1 answers Ann: pizza.",
                    "The update message could have been lost. As a fallback, n1 queries Redis whenever its cached value is more than 0.4 s old.",
                ),
            ],
            questions: &[],
        },
    ],
    key_points: &[
        "A cache needs a way to drop outdated values. With *cache invalidation*, the cache is notified when a value changes. With a *time to live* (TTL), each cached value expires after a fixed time. The safest designs use both.",
        "The TTL limits how stale a read can be. If reads must never be stale, every read has to go to the database.",
        "The internet’s Domain Name System (DNS) uses TTLs. Each DNS response says how many seconds it may be cached.",
    ],
    ..Lesson::DEFAULT
};
