//! The standard input and output of programs that talk to whoever runs them.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{Read, Write};

use crate::engine::Engine;
use crate::event::Event;
use crate::program::NodeId;

/// The standard input and output of a program, as its node's engine holds them.
#[derive(Debug)]
pub(crate) struct StdioPipes {
    /// Our end of its input, until that ends.
    pub(crate) input: Option<File>,
    /// What does not fit into the pipe yet.
    pub(crate) pending_input: VecDeque<u8>,
    pub(crate) close_input_when_drained: bool,
    pub(crate) output: File,
    pub(crate) output_inode: u64,
    pub(crate) pending_output: Vec<u8>,
}

impl Engine {
    /// Adds to the standard input of a node's program. One that has ended misses it.
    pub fn write_input(&mut self, node: NodeId, bytes: &[u8]) {
        if let Some(pipes) = &mut self.nodes[node.0].talk {
            pipes.pending_input.extend(bytes);
            pipes.flush();
        }
        self.nodes[node.0].may_be_ready = true;
    }

    /// Ends the standard input of a node's program.
    pub fn end_input(&mut self, node: NodeId) {
        if let Some(pipes) = &mut self.nodes[node.0].talk {
            pipes.close_input_when_drained = true;
            pipes.flush();
        }
        self.nodes[node.0].may_be_ready = true;
    }

    /// Takes what programs have printed.
    pub(crate) fn collect_stdout(&mut self) {
        for (index, node) in self.nodes.iter_mut().enumerate().filter(|(_, node)| node.may_be_ready) {
            let Some(pipes) = &mut node.talk else { continue };
            pipes.flush();
            // The pipe holds only what came past the engine, by `sendfile`. It is empty or ends when this fails.
            let _ = pipes.output.read_to_end(&mut pipes.pending_output);
            if !pipes.pending_output.is_empty() {
                let bytes = std::mem::take(&mut pipes.pending_output);
                self.events.push(Event::Printed { node: NodeId(index), bytes });
            }
        }
    }
}

impl StdioPipes {
    /// Gives the program as much as the pipe has room for.
    fn flush(&mut self) {
        let Some(input) = &mut self.input else { return };
        while !self.pending_input.is_empty() {
            match input.write(self.pending_input.as_slices().0) {
                Ok(written) => drop(self.pending_input.drain(..written)),
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => return,
                // The program has closed it.
                Err(_) => self.pending_input.clear(),
            }
        }
        if self.close_input_when_drained {
            self.input = None;
        }
    }
}
