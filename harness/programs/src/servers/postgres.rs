//! Built-in PostgreSQL configs: a single server at two isolation levels, and a primary with standbys that serve reads.

use netsplit_runtime::system::description::{ANY_CYCLE_ANOMALY, FailureMode, STALE_READ_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

const ISOLATION_DOCS_URL: &str = "https://www.postgresql.org/docs/15/transaction-iso.html";

/// A single server with serializable isolation.
pub(super) const SERIALIZABLE: BuiltInServer = BuiltInServer {
    name: "postgres",
    about: "one PostgreSQL server with serializable transactions",
    gives_up: "transactions that cannot be serialized: they abort, and clients must retry them",
    text: include_str!("postgres.toml"),
    instead: &[],
    scripts: &[],
    server: Server {
        name: "PostgreSQL",
        version: &["postgres", "--version"],
        install: "`apt-get install postgresql`, or `micromamba install -c conda-forge postgresql=VERSION`",
    },
    promised: cite(
        "`serializable` “emulates serial transaction execution for all committed transactions”",
        ISOLATION_DOCS_URL,
    ),
    published: Some(cite("G2-item at `serializable` in 12.3", "https://jepsen.io/analyses/postgresql-12.3")),
    story: describe(
        "Every transaction reads from a snapshot. If concurrent transactions cannot be serialized, one of them aborts \
         (serializable snapshot isolation). A commit is acknowledged after it is synced to disk.",
        &[],
    ),
};

/// A single server with read committed isolation. A transaction can see only part of another transaction's writes.
pub(super) const READ_COMMITTED: BuiltInServer = BuiltInServer {
    name: "postgres-read-committed",
    about: "`postgres` with its default isolation level, read committed",
    gives_up: "isolation: other transactions can commit between the statements of a transaction",
    instead: &[("\"postgres\"", "\"postgres-read-committed\""), ("'serializable'", "'read committed'")],
    promised: cite("at `read committed` “two successive SELECT commands can see different data”", ISOLATION_DOCS_URL),
    published: Some(cite(
        "at `read committed`, the default, a transaction can see only a part of another transaction",
        ISOLATION_DOCS_URL,
    )),
    story: describe(
        "Every statement sees the transactions that committed before the statement began. The next statement can see more commits.",
        &[FailureMode {
            anomalies: &["internal", "fractured-read", "lost-update", "incompatible-order", ANY_CYCLE_ANOMALY],
            remedy: "Set `default_transaction_isolation = 'serializable'`.",
            variant: Some("postgres"),
            cost: "Some transactions abort and must be retried.",
        }],
    ),
    ..SERIALIZABLE
};

const HOT_STANDBY_DOCS_URL: &str = "https://www.postgresql.org/docs/15/hot-standby.html";

/// A standby serves a read before it has applied the latest commit.
const STALE_STANDBY: FailureMode = FailureMode {
    anomalies: STALE_READ_ANOMALIES,
    remedy: "Send reads to the primary.",
    variant: Some("postgres-primary"),
    cost: "The primary handles all of the load.",
};

/// A primary with asynchronous standbys, which can return stale values.
pub(super) const ASYNC_STANDBYS: BuiltInServer = BuiltInServer {
    name: "postgres-standby",
    about: "a PostgreSQL primary with two asynchronous standbys that serve reads",
    gives_up: "read freshness: a standby that has not applied a write yet returns the previous value",
    text: include_str!("postgres-standby.toml"),
    promised: cite("“data on the standby is eventually consistent with the primary”", HOT_STANDBY_DOCS_URL),
    published: Some(cite("a commit becomes visible on a standby after a delay", HOT_STANDBY_DOCS_URL)),
    story: describe(
        "The primary commits locally, and then sends its log to the standbys. A standby serves reads from the log that it has replayed.",
        &[STALE_STANDBY],
    ),
    ..SERIALIZABLE
};

/// A primary with synchronous standbys. An acknowledged write is visible on every node, but an unacknowledged write may
/// be visible on only some nodes.
pub(super) const SYNC_STANDBYS: BuiltInServer = BuiltInServer {
    name: "postgres-synchronous",
    about: "`postgres-standby` with commits that wait until both standbys have applied them (`remote_apply`)",
    gives_up: "write availability while a standby is down, and consistent reads of commits that are not acknowledged yet",
    instead: &[
        ("\"postgres-standby\"", "\"postgres-synchronous\""),
        ("hba_file", "synchronous_commit = remote_apply\nsynchronous_standby_names = 'ANY 2 (*)'\nhba_file"),
    ],
    published: None,
    story: describe(
        "The primary acknowledges a commit and makes it visible when both standbys have applied it. On a standby, the commit is visible as soon as that standby applies it.",
        &[STALE_STANDBY],
    ),
    ..ASYNC_STANDBYS
};

/// The primary without standbys. It serves all reads and writes.
pub(super) const PRIMARY_ONLY: BuiltInServer = BuiltInServer {
    name: "postgres-primary",
    about: "only the primary of `postgres-standby`, which serves all reads and writes",
    gives_up: "availability while the server is down or partitioned",
    instead: &[("name = \"postgres-standby\"", "name = \"postgres-primary\"\nnodes = 1")],
    published: None,
    story: describe("One server commits every write and serves every read.", &[]),
    ..ASYNC_STANDBYS
};
