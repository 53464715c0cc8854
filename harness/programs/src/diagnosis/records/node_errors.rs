//! Collects node errors that do not appear in the history, such as protocol violations and crashes.

use netsplit_core::recording::NodeFailure;
use netsplit_runtime::context::RunContext;
use netsplit_runtime::net::message_log::now;

use crate::diagnosis::exit_status::describe_status;

/// The error kind for a node that exited on its own.
pub const CRASH_ERROR_KIND: &str = "crashed";

/// The label under which a fault counts the programs that exited with status 0 after it killed a child process.
pub const SUCCESSFUL_EXIT_LABEL: &str = "programs that exited with status 0";

/// The errors of the current run.
#[derive(Default)]
struct NodeErrors(Vec<NodeFailure>);

/// Records an error by `node` at the current time. Only the first error of each kind is kept per node, because later
/// errors usually come from the same line of code.
pub fn record(node: &str, kind: &'static str, text: impl Into<String>) {
    RunContext::with_extension(|NodeErrors(errors)| {
        if !errors.iter().any(|error| error.node == node && error.kind == kind) {
            errors.push(NodeFailure { at: now(), node: node.to_owned(), kind, text: text.into() });
        }
    });
}

/// Describes the crash of a program that exited with `status`, or was killed by the signal `-status`.
pub fn describe_crash(status: i32) -> String {
    format!("crashed: it {}", describe_status(status))
}

/// Removes and returns the errors that this run has recorded.
pub fn take() -> Vec<NodeFailure> {
    RunContext::with_extension(|NodeErrors(errors)| std::mem::take(errors))
}
