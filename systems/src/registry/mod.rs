//! `registry`: a cluster-wide registry that maps each name to one process. Any node can call a process by its name.
//!
//! A process lives on the node where it registered and exists only in memory. Each node keeps a
//! [`crate::membership::roster`] of all registered names and responds from its local view, so each side of a partition
//! can register the same name. When the partition heals, the node whose name sorts first keeps the registration, and
//! the other process is stopped. Source: Erlang's `global`, which resolves name conflicts when nodes connect. Gilbert
//! and Lynch, "Brewer's conjecture", 2002, show that a registry cannot be both consistent and always available.
//! [`consistent`] makes the opposite trade-off.
//!
//! `global` differs in two ways. First, it registers a name under a lock on all connected nodes, so a name has two
//! holders only after a partition. Here, two connected nodes can register the same name concurrently. Second, since OTP
//! 25, `global` reacts to a lost link by dropping other links (`prevent_overlapping_partitions`). Here, a node stays
//! connected to every node that it can reach.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`available`] | An always-available registry built on a roster |
//! | [`consistent`] | A registry built on a replicated log, in which a name never has two holders |
//! | [`api`], [`client`](netsplit_runtime::clients::registry) | The HTTP API of both registries, and its client |

pub mod api;
pub mod available;
pub mod consistent;

use std::future::Future;

use crate::net::call::Unavailable;

/// The outcome of a registration.
#[derive(Clone, Debug, PartialEq, Eq)]
enum RegistrationOutcome {
    /// The process now holds the name.
    Granted,
    /// The given process already holds the name.
    AlreadyHeld(String),
}

/// The operations that a registry node provides to its clients.
trait NameRegistry: Clone + Send + Sync + 'static {
    /// Starts `process` on this node and registers it as `name`, unless another process holds the name.
    fn register(
        &self,
        name: &str,
        process: &str,
    ) -> impl Future<Output = Result<RegistrationOutcome, Unavailable>> + Send;

    /// Calls the process registered as `name` on any node and returns its identity, or `None` if the name is not
    /// registered.
    fn call(&self, name: &str) -> impl Future<Output = Result<Option<String>, Unavailable>> + Send;
}
