//! Traits for communicating with a node's program over its standard input and output.

use std::rc::Rc;

use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::NodeError;

/// The protocol that the programs of a run use on their standard input and output.
pub(crate) trait StdioProtocol {
    /// Starts a session with a newly spawned process on the node with index `node_index`.
    fn start_session(
        self: Rc<Self>,
        node_index: usize,
        write_stdin: StdinWriter,
        net: &Net,
    ) -> LocalBoxFuture<'_, Result<Rc<dyn StdioSession>, NodeError>>;
}

/// Writes to the standard input of a process.
pub(crate) type StdinWriter = Rc<dyn Fn(&[u8])>;

/// A protocol session with a single process.
pub(crate) trait StdioSession {
    /// Handles output from the program. `bytes` may contain partial lines.
    fn on_output(&self, bytes: &[u8]);

    /// Handles the program's exit. A negative `status` means that the program was killed by signal `-status`.
    fn on_exit(&self, status: i32);
}
