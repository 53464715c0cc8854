//! Built-in `MongoDB` replica sets that cover two write concerns and three read concerns.

use netsplit_runtime::system::description::{FailureMode, LOST_WRITE_ANOMALIES, STALE_READ_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

/// Write concern `w: 1`. The primary acknowledges a write before it is replicated.
pub(super) const WRITE_CONCERN_ONE: BuiltInServer = BuiltInServer {
    name: "mongodb",
    about: "a three-member MongoDB replica set in which the primary alone acknowledges writes (`w: 1`)",
    gives_up: "acknowledged writes that have not reached the next primary",
    text: include_str!("mongodb.toml"),
    instead: &[],
    scripts: &[("mongodb.py", include_str!("mongodb.py"))],
    server: Server {
        name: "MongoDB",
        version: &["mongod", "--version"],
        install: "`micromamba install -c conda-forge mongodb`",
    },
    promised: cite(
        "with `w: 1` “Data can be rolled back if the primary steps down”",
        "https://www.mongodb.com/docs/manual/reference/write-concern/",
    ),
    published: Some(cite(
        "a partitioned primary rolls back the writes that no other member received",
        "https://www.mongodb.com/docs/manual/core/replica-set-rollbacks/",
    )),
    story: describe(
        "The members elect a primary, which acknowledges each write immediately. The secondaries copy its log asynchronously.",
        &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            remedy: "Use `w: majority`, so that a write is acknowledged only when a majority of the members has it.",
            variant: Some("mongodb-majority"),
            cost: "Every write needs a round trip to a majority.",
        }],
    ),
};

/// Write concern `majority`. A write is acknowledged once a majority of the members has stored it.
pub(super) const WRITE_CONCERN_MAJORITY: BuiltInServer = BuiltInServer {
    name: "mongodb-majority",
    about: "`mongodb` with write concern `majority` and read concern `majority`",
    gives_up: "availability without a majority",
    instead: &[("\"mongodb\"", "\"mongodb-majority\""), ("mongodb.py 1 local", "mongodb.py majority majority")],
    published: None,
    story: describe(
        "A write is acknowledged when a majority of the members has journaled it. Every later primary has the write.",
        &[],
    ),
    ..WRITE_CONCERN_ONE
};

/// Text replacements that make the config test linearizable registers instead of an eventually consistent set.
const REQUIRE_LINEARIZABILITY: (&str, &str) = ("promises = \"eventual\"", "");
const USE_REGISTER_WORKLOAD: (&str, &str) = ("[\"set\"]", "[\"registers\"]");

/// Read concern `local`. A read returns the local state of the member that receives it.
pub(super) const LOCAL_READS: BuiltInServer = BuiltInServer {
    name: "mongodb-local-reads",
    about: "registers in `mongodb-majority`, read from any member with read concern `local`",
    gives_up: "read freshness: a member that has not applied a write yet returns the previous value",
    instead: &[
        ("\"mongodb\"", "\"mongodb-local-reads\""),
        ("1 local", "majority local"),
        REQUIRE_LINEARIZABILITY,
        USE_REGISTER_WORKLOAD,
    ],
    promised: cite(
        "reads at secondaries “may return stale data”",
        "https://www.mongodb.com/docs/manual/core/read-preference/",
    ),
    published: Some(cite(
        "stale reads in 2.6.7, even with `w: majority`",
        "https://aphyr.com/posts/322-jepsen-mongodb-stale-reads",
    )),
    story: describe(
        "A write is acknowledged when a majority of the members has it. The member that receives a read serves it from local state.",
        &[FailureMode {
            anomalies: STALE_READ_ANOMALIES,
            remedy: "Use read concern `linearizable`. The primary then confirms its role with a majority before it responds.",
            variant: Some("mongodb-linearizable"),
            cost: "Every read needs a round trip to a majority.",
        }],
    ),
    ..WRITE_CONCERN_ONE
};

/// Read concern `majority`. A read returns the latest value that the member knows to be majority-committed.
pub(super) const MAJORITY_READS: BuiltInServer = BuiltInServer {
    name: "mongodb-majority-reads",
    about: "`mongodb-local-reads` with read concern `majority`: a value that was read is never rolled back, but it can be stale",
    instead: &[
        ("\"mongodb\"", "\"mongodb-majority-reads\""),
        ("1 local", "majority majority"),
        REQUIRE_LINEARIZABILITY,
        USE_REGISTER_WORKLOAD,
    ],
    published: None,
    ..LOCAL_READS
};

/// Read concern `linearizable`. The primary confirms every read with a majority.
pub(super) const LINEARIZABLE_READS: BuiltInServer = BuiltInServer {
    name: "mongodb-linearizable",
    about: "`mongodb-local-reads` with read concern `linearizable`, served by the primary",
    instead: &[
        ("\"mongodb\"", "\"mongodb-linearizable\""),
        ("1 local", "majority linearizable"),
        REQUIRE_LINEARIZABILITY,
        USE_REGISTER_WORKLOAD,
    ],
    story: describe("The primary serves all writes and reads, and confirms each of them with a majority.", &[]),
    ..WRITE_CONCERN_MAJORITY
};
