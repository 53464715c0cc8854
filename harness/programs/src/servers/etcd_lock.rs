//! Built-in clusters that test etcd's distributed lock, with and without fencing.

use netsplit_runtime::system::description::FailureMode;

use super::etcd::ETCD;
use super::{BuiltInServer, cite, describe};

/// Clients assume that they still hold the lock when they write, so an expired lease can cause a lost update.
pub(super) const UNFENCED_LOCK: BuiltInServer = BuiltInServer {
    name: "etcd-lock",
    about: "three etcd members; each client takes etcd's lock, reads a counter, writes the incremented value and releases the lock",
    gives_up: "mutual exclusion: the lock can expire while a client believes that it still holds the lock",
    text: include_str!("etcd-lock.toml"),
    scripts: &[("etcd_lock.py", include_str!("etcd_lock.py"))],
    promised: cite(
        "“The lock is held until Unlock is called”, or until its lease expires",
        "https://etcd.io/docs/v3.5/dev-guide/api_concurrency_reference_v3/",
    ),
    published: Some(cite(
        "two clients hold the same lock at once, and updates are lost",
        "https://jepsen.io/analyses/etcd-3.4.3",
    )),
    story: describe(
        "The lock is a key with a lease. The first client to request the lock holds it until the key is deleted or the lease expires.",
        &[FailureMode {
            anomalies: &["below-lower-bound", "inexact-final-read", "went-back"],
            remedy: "Write in a transaction that only succeeds while the lock key exists.",
            variant: Some("etcd-lock-fenced"),
            cost: "The protected data must also be stored in etcd.",
        }],
    ),
    ..ETCD
};

/// Clients write in a transaction that succeeds only while they hold the lock.
pub(super) const FENCED_LOCK: BuiltInServer = BuiltInServer {
    name: "etcd-lock-fenced",
    about: "`etcd-lock` with writes that only succeed while the client holds the lock",
    gives_up: "availability without a majority",
    instead: &[("\"etcd-lock\"", "\"etcd-lock-fenced\""), ("etcd_lock.py trusting", "etcd_lock.py fenced")],
    published: None,
    story: describe(
        "The lock is a key with a lease. Each write is a transaction that checks that the key still exists.",
        &[],
    ),
    ..UNFENCED_LOCK
};
