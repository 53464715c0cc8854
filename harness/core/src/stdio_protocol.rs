//! Speaking with a node's program by its standard input and output.

use std::rc::Rc;

use futures::future::LocalBoxFuture;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::NodeError;

/// How the programs of a run speak by their standard input and output.
pub trait Protocol {
    /// Begins to speak with a process that was just started on the node of this number.
    fn start_session(
        self: Rc<Self>,
        node: usize,
        input: Input,
        net: &Net,
    ) -> LocalBoxFuture<'_, Result<Rc<dyn StdioSession>, NodeError>>;
}

/// Writes to the standard input of a process.
pub type Input = Rc<dyn Fn(&[u8])>;

/// What is said with one process.
pub trait StdioSession {
    /// The program printed this; not always whole lines.
    fn on_output(&self, bytes: &[u8]);

    /// The program exited by itself with this status, or was killed by the signal `-status`.
    fn on_exit(&self, status: i32);
}
