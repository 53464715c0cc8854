//! `registry`: global names, each for one process of the whole cluster; whoever is asked calls the process by its name.
//!
//! A process lives on the node at which it registered, and is in its memory only. Every node has a [`crate::membership::roster`] of the
//! names that all hold, and answers whatever it can see of it: on each side of a cut a name may get a holder. When they
//! see each other again the node whose name comes first keeps it, and the other process is stopped. Source: Erlang's
//! `global`, which resolves a name that two processes have when their nodes connect. Gilbert and Lynch, "Brewer's
//! conjecture", 2002, say why it can't be both one and always there; [`consistent`] is the other choice.
//!
//! `global` differs in two ways. It registers under a lock on all connected nodes, so that without a cut a name never has two holders;
//! here two nodes may give it out at the same moment. And since OTP 25 it answers the loss of one link by dropping others
//! (`prevent_overlapping_partitions`); here a node keeps all that it reaches.
//!
//! | part | what it is |
//! |---|---|
//! | [`available`] | the registry on a roster: always there |
//! | [`consistent`] | the registry on a replicated log: never two |
//! | [`api`], [`client`] | the HTTP interface of both, and the client for it |

#[doc(hidden)]
pub mod api;
pub mod available;
pub mod consistent;

#[doc(hidden)]
pub use netsplit_runtime::clients::registry as client;

use std::future::Future;

use crate::net::call::Unavailable;

/// What came of a registration.
#[derive(Clone, Debug, PartialEq, Eq)]
enum RegistrationOutcome {
    /// The process has the name.
    Granted,
    /// Another has it.
    AlreadyHeld(String),
}

/// A way to keep names: what a node does with a request that reached it.
trait NameRegistry: Clone + Send + Sync + 'static {
    /// Starts a process at this node and gives it a name, if no other has it.
    fn register(
        &self,
        name: &str,
        process: &str,
    ) -> impl Future<Output = Result<RegistrationOutcome, Unavailable>> + Send;

    /// Calls the process of this name, wherever it is; it answers who it is. `None` if nobody has the name.
    fn call(&self, name: &str) -> impl Future<Output = Result<Option<String>, Unavailable>> + Send;
}
