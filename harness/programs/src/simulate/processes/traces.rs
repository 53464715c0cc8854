//! Connects the programs of a run to its packet capture and its system call logs.

use std::fs::File;
use std::io;

use netsplit_processes::Cluster;

use super::engine::{Programs, ProgramsState};
use crate::simulate::debug::capture;

impl Programs {
    /// Adds the programs' addresses and packets to the capture that has been started on this thread.
    pub(crate) fn start_capture(&self) {
        let ProgramsState { engine, nodes, transport, .. } = &mut *self.0.borrow_mut();
        for node in nodes {
            capture::add_host(node.address, &node.name);
        }
        transport.set_tap(capture::record_packet);
        if let Cluster::Virtual(engine) = engine {
            engine.set_loopback_tap(capture::record_packet);
        }
    }

    /// Logs a node's system calls to `file`. Returns `false` unless the node runs a program in simulated time.
    pub(crate) fn start_syscall_log(&self, node_name: &str, file: File) -> bool {
        let Some(node) = self.engine_node_id(node_name) else { return false };
        self.with_tracing_engine(|engine| engine.start_syscall_log(node, file)).is_some()
    }

    /// Ends a node's system call log, and returns the first error that occurred while writing it.
    pub(crate) fn finish_syscall_log(&self, node_name: &str) -> io::Result<()> {
        let Some(node) = self.engine_node_id(node_name) else { return Ok(()) };
        self.with_tracing_engine(|engine| engine.finish_syscall_log(node)).unwrap_or(Ok(()))
    }
}
