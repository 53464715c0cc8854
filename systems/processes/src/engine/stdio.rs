//! Connects a program's standard input and output to the engine's caller through pipes.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{Read, Write};

use crate::engine::Engine;
use crate::{Event, NodeId};

/// The engine's ends of the pipes for a program's standard input and output.
#[derive(Debug)]
pub(crate) struct StdioPipes {
    /// The write end of the program's standard input, or `None` once it is closed.
    pub(crate) input: Option<File>,
    /// Input that does not fit into the pipe yet.
    pub(crate) pending_input: VecDeque<u8>,
    /// Whether to close standard input once all pending input has been written.
    pub(crate) close_input_when_drained: bool,
    /// The read end of the program's standard output.
    pub(crate) output: File,
    pub(crate) output_inode: u64,
    /// Output that has not been reported as an event yet.
    pub(crate) pending_output: Vec<u8>,
}

impl Engine {
    /// Writes to the standard input of a node's program. The bytes are discarded if the program has exited.
    pub fn write_input(&mut self, node: NodeId, bytes: &[u8]) {
        if let Some(pipes) = &mut self.nodes[node.0].stdio_pipes {
            pipes.pending_input.extend(bytes);
            pipes.flush();
        }
        self.nodes[node.0].needs_readiness_check = true;
    }

    /// Closes the standard input of a node's program, after any pending input has been written.
    pub fn end_input(&mut self, node: NodeId) {
        if let Some(pipes) = &mut self.nodes[node.0].stdio_pipes {
            pipes.close_input_when_drained = true;
            pipes.flush();
        }
        self.nodes[node.0].needs_readiness_check = true;
    }

    /// Reports the programs' new standard output as events.
    pub(crate) fn collect_stdout(&mut self) {
        for (index, node) in self.nodes.iter_mut().enumerate().filter(|(_, node)| node.needs_readiness_check) {
            node.execs.drain_pipes();
            let Some(pipes) = &mut node.stdio_pipes else { continue };
            pipes.flush();
            // The pipe holds only output that bypassed the engine through `sendfile`. An error means that the pipe is
            // empty or closed.
            let _ = pipes.output.read_to_end(&mut pipes.pending_output);
            if !pipes.pending_output.is_empty() {
                let bytes = std::mem::take(&mut pipes.pending_output);
                self.events.push(Event::Printed { node: NodeId(index), bytes });
            }
        }
    }
}

impl StdioPipes {
    /// Writes as much pending input as fits into the pipe.
    fn flush(&mut self) {
        let Some(input) = &mut self.input else { return };
        while !self.pending_input.is_empty() {
            match input.write(self.pending_input.as_slices().0) {
                Ok(bytes_written) => drop(self.pending_input.drain(..bytes_written)),
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => return,
                // The program has closed its standard input.
                Err(_) => self.pending_input.clear(),
            }
        }
        if self.close_input_when_drained {
            self.input = None;
        }
    }
}
